/* SPDX-License-Identifier: Apache-2.0 */
/* topics.c - see topics.h. */
#include "bridge/topics/topics.h"

#include "bridge/topics/carriers.h"
#include "bridge/topics/interest.h"
#include "bridge/topics/replies.h"
#include "bridge/topics/topic_queues.h"

/* A sibling that falls silent causes no event. */
#define REVIEW_NS SEC_NS
/* For what found no memory, or no room on a link. */
#define RETRY_NS (100 * MS_NS)

void
topics_init_bridge(struct bridge *bridge)
{
    bridge->topics.policies_changed = true;
    bridge->topics.due = INSTANT_NEVER;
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
topics_init_link(struct bridge *bridge, uint32_t link)
{
    struct link_topics *topics = &bridge->ports[link].topics;
    arena_init(&topics->rule_memory, &bridge->mem);
    arena_init(&topics->heard_memory, &bridge->mem);
    topic_side_init(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_init(bridge, &topics->sides[POLICY_IMPORT]);
    call_limits_init(&topics->limits, &bridge->mem, bridge->hash_key);
    list_init(&topics->replies);
    topics->policy_number = UINT32_MAX;
    topic_queues_init(bridge, link);
}

void
topics_destroy_link(struct bridge *bridge, uint32_t link)
{
    struct link_topics *topics = &bridge->ports[link].topics;
    if (bridge->member != NULL) {
        feeds_drop(bridge->member, &topics->feed);
    }
    bridge->ports[link].session.topic_owner.dropped = NULL; /* the session outlives the counters */
    bool assigned = carriers_assign(bridge, link, false);
    CHECK(assigned);
    replies_expire(bridge, link, INSTANT_NEVER);
    call_limits_destroy(&topics->limits);
    topic_side_destroy(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_destroy(bridge, &topics->sides[POLICY_IMPORT]);
    arena_destroy(&topics->rule_memory);
    arena_destroy(&topics->heard_memory);
}

void
topics_notice_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    struct span what;
    if (!subscribers_is_of_bridge(item, &what)) {
        interest_notice(bridge, change, item);
    } else if (!span_equal(item->is.key.node_id, bridge->config.member.url)) {
        bridge->topics.has_met_sibling = true;
        carriers_notice(bridge, interest_own_change(bridge, change, item), item, what);
    }
}

/* false: no memory. */
static bool
follow_policies(struct bridge *bridge)
{
    bool whole = true;
    bridge->topics.exporting_count = 0;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        const struct link_topics *topics = &bridge->ports[i].topics;
        if (topics->policy_number != rib_policy_number(bridge->rib, i)) {
            whole = topic_rules_load(bridge, i) && whole;
            interest_count_subscribers(bridge, i);
        }
        bool is_there = bridge->ports[i].wish != LINK_WISH_GONE;
        whole =
            carriers_assign(bridge, i, is_there && topics->sides[POLICY_IMPORT].accepts) && whole;
        if (is_there && topics->sides[POLICY_EXPORT].rule_count > 0) {
            bridge->topics.exporting[bridge->topics.exporting_count++] = i;
        }
    }
    return interest_subscribe(bridge) && whole;
}

/* false: something has to wait. */
static bool
review_link(struct bridge *bridge, uint32_t link, bool has_joined)
{
    replies_expire(bridge, link, bridge->now.mono);
    return interest_tell(bridge, link, has_joined);
}

void
topics_step(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant now = bridge->now.mono;
    if (!topics->policies_changed && !instant_reached(topics->due, now)) {
        return;
    }
    topics->policies_changed =
        topics->policies_changed && !bridge->left && !follow_policies(bridge);
    topics->due = topics->policies_changed ? instant_after(now, RETRY_NS) : INSTANT_NEVER;
    if (bridge->left || (!topics->follows_subscribers && list_empty(&topics->carriers))) {
        return;
    }
    bool has_joined = member_ready(bridge->member);
    topics->knows_cluster =
        topics->knows_cluster ||
        (has_joined && instant_reached(member_catalog_pending_until(bridge->member), now));
    struct instant due = carriers_elect(bridge, has_joined && topics->knows_cluster);
    bool is_done = topics->knows_cluster || !has_joined;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        is_done = review_link(bridge, i, has_joined) && is_done;
    }
    topics->reviewed_at = now;
    due = instant_earlier(due, instant_after(now, is_done ? REVIEW_NS : RETRY_NS));
    topics->due = instant_earlier(topics->due, due);
}

/* ---- For operators ---- */

const struct link_topics *
bridge_link_topics(const struct bridge *bridge, uint32_t link)
{
    return &bridge->ports[link].topics;
}

uint64_t
bridge_topic_count(const struct bridge *bridge, uint32_t link, enum policy_direction direction,
    enum topic_result result)
{
    return bridge->ports[link].topics.sides[direction].results[result];
}

size_t
bridge_topics_queued(const struct bridge *bridge, uint32_t link, enum policy_direction direction)
{
    const struct link_port *port = &bridge->ports[link];
    return direction == POLICY_EXPORT ? port->session.sender.queue.lanes[LINK_LANE_TOPICS].backlog
                                      : port->topics.feed.queued_size;
}

const struct topic_seen *
bridge_next_topic(const struct bridge *bridge, uint32_t link, enum policy_direction direction,
    const struct topic_seen *after)
{
    const struct list *recent = &bridge->ports[link].topics.sides[direction].recent;
    const struct list *at = after == NULL ? recent->prev : after->in_recent.prev;
    return at == recent ? NULL : CONTAINER_OF(at, const struct topic_seen, in_recent);
}
