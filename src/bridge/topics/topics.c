/* SPDX-License-Identifier: Apache-2.0 */
/* topics.c - see topics.h. */
#include "bridge/topics/topics.h"

#include "bridge/topics/carriers.h"
#include "bridge/topics/interest.h"
#include "bridge/topics/replies.h"
#include "bridge/topics/topic_queues.h"

/* Each review expires replies and watches the links. A missed one shows a stall of this process. */
#define REVIEW_NS SEC_NS
/* For what found no memory, or no room on a link. */
#define RETRY_NS (100 * MS_NS)
/* A bridge that has joined waits at most so long to meet its siblings. */
#define SIBLINGS_WAIT_NS (2 * SEC_NS)

void
topics_init_bridge(struct bridge *bridge)
{
    bridge->topics.policies_changed = true;
    bridge->topics.due = INSTANT_NEVER;
    bridge->topics.siblings_awaited_until = INSTANT_NEVER;
    subscribers_init(&bridge->topics.subscribers, &bridge->mem, bridge->hash_key);
    carriers_init(bridge);
    replies_init(bridge);
}

void
topics_destroy_bridge(struct bridge *bridge)
{
    subscribers_destroy(&bridge->topics.subscribers);
    carriers_destroy(bridge);
    map_destroy(&bridge->topics.replies);
}

void
topics_init_link(struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    arena_init(&topics->rule_memory, &bridge->mem);
    topic_side_init(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_init(bridge, &topics->sides[POLICY_IMPORT]);
    call_limits_init(&topics->limits, &bridge->mem, bridge->hash_key);
    topics->policy_number = UINT32_MAX;
}

void
topics_destroy_link(struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    /* The sessions outlive the link's counters. */
    LINK_EACH_SESSION (link, session) {
        if (bridge->member != NULL) {
            feeds_drop(bridge->member, &session->topics.feed);
        }
        session->protocol.topic_owner.dropped = NULL;
    }
    bool assigned = carriers_assign(bridge, link, false);
    CHECK(assigned);
    call_limits_destroy(&topics->limits);
    topic_side_destroy(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_destroy(bridge, &topics->sides[POLICY_IMPORT]);
    arena_destroy(&topics->rule_memory);
}

void
topics_init_session(struct bridge *bridge, struct session *session)
{
    arena_init(&session->topics.heard_memory, &bridge->mem);
    list_init(&session->topics.replies);
    topic_queues_init(bridge, session);
}

void
topics_destroy_session(struct bridge *bridge, struct session *session)
{
    replies_expire(bridge, session, INSTANT_NEVER);
    arena_destroy(&session->topics.heard_memory);
}

void
topics_notice_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    struct span what;
    if (!subscribers_is_of_bridge(item, &what)) {
        interest_notice(bridge, change, item);
    } else if (!span_equal(item->is.key.node_id, bridge->config.member.url)) {
        bridge->topics.has_met_sibling = true;
    }
}

/* false: no memory. */
static bool
follow_policies(struct bridge *bridge)
{
    bool whole = true;
    bridge->topics.exporting_count = 0;
    BRIDGE_EACH_LINK (bridge, link) {
        const struct link_topics *topics = &link->topics;
        if (topics->policy_number != rib_policy_number(bridge->rib, link->index)) {
            whole = topic_rules_load(bridge, link) && whole;
            interest_count_subscribers(bridge, link);
        }
        bool is_there = !link_is_removed(link);
        whole = carriers_assign(bridge, link, is_there && topics->sides[POLICY_IMPORT].accepts) &&
                whole;
        if (is_there && topics->sides[POLICY_EXPORT].rule_count > 0) {
            bridge->topics.exporting[bridge->topics.exporting_count++] = link->index;
        }
    }
    return interest_subscribe(bridge) && whole;
}

/* false: something has to wait. */
static bool
review_session(struct bridge *bridge, struct session *session, bool has_joined)
{
    replies_expire(bridge, session, bridge->now.mono);
    return interest_tell(bridge, session, has_joined);
}

/* Wakes the election once the claims of siblings have had time to arrive. */
static void
watch_joining(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant now = bridge->now.mono;
    if (!member_ready(bridge->member)) {
        topics->siblings_awaited_until = INSTANT_NEVER;
        return;
    }
    topics->siblings_awaited_until =
        instant_earlier(topics->siblings_awaited_until, instant_after(now, SIBLINGS_WAIT_NS));
    if (instant_reached(member_catalog_pending_until(bridge->member), now) &&
        (member_has_met_bridges(bridge->member) ||
            instant_reached(topics->siblings_awaited_until, now))) {
        topics->knows_cluster = true;
        topics_wake(topics);
    }
}

void
topics_step(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant now = bridge->now.mono;
    if (!topics->knows_cluster) {
        watch_joining(bridge);
    }
    if (!topics->policies_changed && !instant_reached(topics->due, now)) {
        return;
    }
    topics->policies_changed =
        topics->policies_changed && !bridge->left && !follow_policies(bridge);
    topics->due = topics->policies_changed ? instant_after(now, RETRY_NS) : INSTANT_NEVER;
    if (bridge->left || (!topics->follows_subscribers && list_empty(&topics->carriers))) {
        return;
    }
    bool has_joined = member_ready(bridge->member) && !bridge->health.is_cut_off;
    struct instant due = carriers_elect(bridge, has_joined && topics->knows_cluster);
    bool is_done = topics->knows_cluster || !has_joined;
    BRIDGE_EACH_SESSION (bridge, session) {
        is_done = review_session(bridge, session, has_joined) && is_done;
    }
    topics->reviewed_at = now;
    due = instant_earlier(due, instant_after(now, is_done ? REVIEW_NS : RETRY_NS));
    topics->due = instant_earlier(topics->due, due);
}

/* ---- For operators ---- */

const struct link_topics *
bridge_link_topics(const struct bridge *bridge, uint32_t link)
{
    return &bridge_link(bridge, link)->topics;
}

uint32_t
bridge_carrying_session(const struct bridge *bridge, uint32_t link)
{
    const struct carrier *carrier = bridge_link(bridge, link)->topics.carrier;
    return carrier == NULL || carrier->session == NULL ? SESSION_NONE : carrier->session->id;
}

struct span
bridge_carrying_sibling(const struct bridge *bridge, uint32_t link)
{
    const struct carrier *carrier = bridge_link(bridge, link)->topics.carrier;
    return carrier == NULL ? SPAN_NONE : carriers_sibling(bridge, carrier);
}

const struct session_topics *
bridge_session_topics(const struct bridge *bridge, uint32_t session)
{
    return &bridge_session(bridge, session)->topics;
}

size_t
bridge_topics_queued(const struct bridge *bridge, uint32_t id, enum policy_direction direction)
{
    const struct session *session = bridge_session(bridge, id);
    return direction == POLICY_EXPORT
               ? session->protocol.sender.queue.lanes[LINK_LANE_TOPICS].backlog
               : session->topics.feed.queued_size;
}

const struct topic_seen *
bridge_next_topic(const struct bridge *bridge, uint32_t link, enum policy_direction direction,
    const struct topic_seen *after)
{
    const struct list *recent = &bridge_link(bridge, link)->topics.sides[direction].recent;
    const struct list *at = after == NULL ? recent->prev : after->in_recent.prev;
    return at == recent ? NULL : CONTAINER_OF(at, const struct topic_seen, in_recent);
}
