/* SPDX-License-Identifier: Apache-2.0 */
/* topics.c - see topics.h. */
#include "bridge/topics/topics.h"

#include "bridge/cache/purges.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/origins/origin_election.h"
#include "bridge/topics/origins/origin_offers.h"
#include "bridge/topics/origins/origin_samples.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/replies.h"
#include "bridge/topics/rules/topic_headers.h"
#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/streams/stream_sender.h"
#include "bridge/topics/streams/stream_terms.h"
#include "bridge/topics/topic_drops.h"
#include "bridge/topics/transit/receivers.h"
#include "bridge/topics/transit/standby.h"
#include "bridge/topics/transit/transit_demand.h"
#include "bridge/topics/transit/transit_siblings.h"
#include "bridge/topics/transit/ways.h"
#include "core/member/topics/barrier.h"
#include "core/member/topics/publication_hold.h"

/* The least time between two reviews, for each so many links. */
#define REVIEW_PAUSE_NS    (10 * MS_NS)
#define REVIEW_PAUSE_LINKS 64u
/* For what found no memory, or no room on a link. */
#define RETRY_NS (100 * MS_NS)
/* A bridge that has joined waits at most so long to meet its siblings. */
#define SIBLINGS_WAIT_NS (2 * SEC_NS)
/* A session that ends has this long for its backlog. */
#define CLOSING_NS (2 * SEC_NS)
/* That of a stopping bridge has longer if its partner confirms, since the log ends with the process. New calls wait meanwhile. */
#define LAST_CLOSING_NS (4 * SEC_NS)

static size_t
exporting_size(const struct bridge *bridge)
{
    return (bridge->config.link_room + (size_t)1) * sizeof(*bridge->topics.exporting);
}

bool
topics_init_bridge(struct bridge *bridge)
{
    bridge->topics.policies_changed = true;
    bridge->topics.due = INSTANT_NEVER;
    bridge->topics.siblings_awaited_until = INSTANT_NEVER;
    subscribers_init(&bridge->topics.subscribers, &bridge->mem, bridge->hash_key);
    bridge->topics.exit_at = INSTANT_NEVER;
    bridge->topics.source_seed =
        hash_bytes(&(struct hash_key){ .k0 = 0 }, bridge->config.member.cluster_id);
    list_init(&bridge->topics.transit.siblings);
    list_init(&bridge->topics.transit.hubs);
    arena_init(&bridge->topics.transit.demand_memory, &bridge->mem);
    bridge->topics.transit.ways_version = 1;
    coverage_init(bridge);
    origins_init(bridge);
    carriers_init(bridge);
    checkpoints_init(bridge);
    replies_init(bridge);
    keep_init_bridge(bridge);
    bridge->topics.exporting = mem_take(&bridge->mem, exporting_size(bridge));
    return bridge->topics.exporting != NULL;
}

void
topics_destroy_bridge(struct bridge *bridge)
{
    subscribers_destroy(&bridge->topics.subscribers);
    topic_headers_destroy(bridge);
    transit_siblings_destroy(bridge);
    arena_destroy(&bridge->topics.transit.demand_memory);
    coverage_destroy(bridge);
    origins_destroy(bridge);
    carriers_destroy(bridge);
    checkpoints_destroy(bridge);
    keep_destroy_bridge(bridge);
    map_destroy(&bridge->topics.replies);
    mem_give(&bridge->mem, bridge->topics.exporting,
        bridge->topics.exporting == NULL ? 0 : exporting_size(bridge));
}

void
topics_init_link(struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    arena_init(&topics->rule_memory, &bridge->mem);
    arena_init(&topics->wanted_memory, &bridge->mem);
    topic_side_init(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_init(bridge, &topics->sides[POLICY_IMPORT]);
    call_limits_init(&topics->limits, &bridge->mem, bridge->hash_key);
    topics->policy_number = UINT32_MAX;
    streams_init(bridge, link);
    standby_init(bridge, link);
    receivers_init(link);
    list_init(&topics->kept);
    list_init(&topics->former_kept);
}

void
topics_destroy_link(struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    /* The sessions outlive the link's counters. */
    LINK_EACH_SESSION (link, session) {
        if (bridge->member != NULL) {
            feeds_drop(bridge->member, &session->topics.feed, false);
        }
        session->protocol.topic_owner = (struct link_topic_owner){ .context = NULL };
    }
    bool assigned = carriers_assign(bridge, link, false) &&
                    checkpoints_assign(bridge, link, POLICY_EXPORT, false) &&
                    checkpoints_assign(bridge, link, POLICY_IMPORT, false);
    CHECK(assigned);
    keep_detach_link(bridge, link);
    gap_list_destroy(bridge, link);
    standby_destroy(bridge, link);
    receivers_destroy(bridge, link);
    stream_log_destroy(&topics->streams.log);
    call_limits_destroy(&topics->limits);
    topic_side_destroy(bridge, &topics->sides[POLICY_EXPORT]);
    topic_side_destroy(bridge, &topics->sides[POLICY_IMPORT]);
    arena_destroy(&topics->rule_memory);
    arena_destroy(&topics->wanted_memory);
    former_readers_destroy(&topics->former_readers[POLICY_EXPORT], &bridge->mem);
    former_readers_destroy(&topics->former_readers[POLICY_IMPORT], &bridge->mem);
}

static void
refill_lane(const struct link_topic_owner *owner)
{
    stream_sender_refill(owner);
    keep_refill(owner->context, bridge_session(owner->context, owner->session));
}

void
topics_init_session(struct bridge *bridge, struct session *session)
{
    arena_init(&session->topics.heard_memory, &bridge->mem);
    list_init(&session->topics.replies);
    session->protocol.topic_owner = (struct link_topic_owner){
        .context = bridge,
        .session = session->id,
        .refill = refill_lane,
        .dropped = topic_drops_count_export,
    };
    session->topics.feed = (struct feed_account){
        .context = bridge,
        .link = session->id,
        .dropped = topic_drops_count_imports,
    };
}

void
topics_destroy_session(struct bridge *bridge, struct session *session)
{
    replies_expire(bridge, session, INSTANT_NEVER);
    arena_destroy(&session->topics.heard_memory);
    ways_reset(bridge, session);
}

void
topics_notice_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    struct span what;
    if (!subscribers_is_of_bridge(item, &what)) {
        interest_notice(bridge, change, item);
    } else if (!span_equal(item->is.key.node_id, bridge->config.member.url)) {
        if (!bridge->topics.has_met_sibling) {
            topics_wake(bridge);
        }
        bridge->topics.has_met_sibling = true;
    }
}

bool
topics_take_frame(struct bridge *bridge, struct session *session, const struct link_frame *frame)
{
    if (frame->type == LINK_FRAME_PUBLISH) {
        topic_import(bridge, session, &frame->publish);
    } else if (frame->type == LINK_FRAME_CHECKPOINT) {
        checkpoints_receive(bridge, session, &frame->checkpoint);
    } else if (frame->type == LINK_FRAME_INTEREST) {
        interest_hear(bridge, session, &frame->interest);
        receivers_hear(bridge, session, &frame->interest);
    } else if (frame->type == LINK_FRAME_WAYS) {
        return ways_hear(bridge, session, frame->ways);
    } else {
        origin_samples_receive(bridge, session, &frame->sample);
    }
    return true;
}

/* false: no memory. */
static bool
follow_policies(struct bridge *bridge)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    bool whole = true;
    bridge->topics.exporting_count = 0;
    transit->has_rules = false;
    transit->has_new_ways = true;
    transit->demand_at.ns = 0;
    BRIDGE_EACH_LINK (bridge, link) {
        const struct link_topics *topics = &link->topics;
        if (topics->policy_number != rib_policy_number(bridge->rib, link->index)) {
            whole = topic_rules_load(bridge, link) && whole;
            streams_follow_rules(link);
            interest_count_subscribers(bridge, link);
        }
        bool imports = !link_is_removed(link) && topics->sides[POLICY_IMPORT].accepts;
        bool exports = !link_is_removed(link) && topics->sides[POLICY_EXPORT].rule_count > 0;
        /* A carrier needs its checkpoint. */
        bool has_checkpoint = checkpoints_assign(bridge, link, POLICY_IMPORT, imports);
        whole = carriers_assign(bridge, link, imports && has_checkpoint) && has_checkpoint && whole;
        /* Publications that have left under the last rule still need their confirmation. */
        bool awaits_confirmation = !link_is_removed(link) && topics->streams.books.waiting > 0;
        whole = checkpoints_assign(bridge, link, POLICY_EXPORT, exports || awaits_confirmation) &&
                whole;
        if (exports) {
            bridge->topics.exporting[bridge->topics.exporting_count++] = link->index;
            transit->has_rules = transit->has_rules || topics->sides[POLICY_EXPORT].passes_through;
        }
    }
    whole = keep_follow_policies(bridge) && whole;
    whole = topic_headers_follow_policies(bridge) && whole;
    whole = purges_follow_policies(bridge) && whole;
    return interest_subscribe(bridge) && whole;
}

/* A hub may have no servers or nodes. Its siblings are then its whole cluster, and it goes on without them. */
static bool
has_cluster(const struct bridge *bridge)
{
    struct member_known provider;
    return member_ready(bridge->member) ||
           (bridge->topics.transit.has_rules &&
               !cluster_verdict_rounds(bridge->member)->had_member &&
               !member_next_known(bridge->member, &(size_t){ 0 }, &provider) &&
               (bridge->topics.knows_cluster ||
                   instant_between(bridge->started_at, bridge->now.mono) > 2 * SIBLINGS_WAIT_NS));
}

static bool
has_joined(const struct bridge *bridge)
{
    return has_cluster(bridge) && !bridge->health.is_cut_off;
}

/* false: it has to wait. */
static bool
tell_interest(struct bridge *bridge, struct session *session)
{
    struct receiver_list receivers;
    struct receiver_list rerouted;
    const struct interest_extras extras = { receivers_list(bridge, session->link, &receivers),
        receivers_list_rerouted(bridge, session, &rerouted) };
    return interest_tell(bridge, session, has_joined(bridge), &extras);
}

/* false: something has to wait. */
static bool
review_session(struct bridge *bridge, struct session *session)
{
    const struct stream_reader *reader = &session->topics.reader;
    replies_expire(bridge, session, bridge->now.mono);
    stream_sender_run(bridge, session);
    /* A session that closes is polled again at its deadline. */
    if (reader->is_closing && !instant_reached(reader->closes_by, bridge->now.mono)) {
        topics_review_by(bridge, reader->closes_by);
    } else if (session->protocol.drains && link_session_is_greeted(&session->protocol) &&
               bridge->topics.reviewed_at.ns <
                   (reader->is_closing ? reader->closes_by : topics_needed_until(bridge, session))
                       .ns) {
        work_scheduler_request_full_pass(&bridge->scheduler);
    }
    /* An exporter needs the checkpoint of a term before the INTEREST that names it. */
    return checkpoints_send(bridge, session) && ways_tell(bridge, session) &&
           tell_interest(bridge, session);
}

/* After the carriers are elected. Returns when a timer ends. */
static struct instant
review_transit(struct bridge *bridge)
{
    transit_siblings_expire(bridge);
    origin_offers_gather(bridge);
    transit_demand_review(bridge);
    struct instant due = origins_elect(bridge);
    origin_offers_list(bridge);
    ways_review(bridge);
    transit_siblings_share(bridge, receivers_encode_rerouted(bridge));
    return due;
}

/* Wakes the election once the claims of siblings have had time to arrive. */
static void
watch_joining(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant now = bridge->now.mono;
    if (!has_cluster(bridge)) {
        topics->siblings_awaited_until = INSTANT_NEVER;
        return;
    }
    if (topics->siblings_awaited_until.ns == INSTANT_NEVER.ns) {
        topics->joined_at = bridge->now.wall;
    }
    topics->siblings_awaited_until =
        instant_earlier(topics->siblings_awaited_until, instant_after(now, SIBLINGS_WAIT_NS));
    if (instant_reached(member_catalog_pending_until(bridge->member), now) &&
        (member_has_met_bridges(bridge->member) ||
            instant_reached(topics->siblings_awaited_until, now))) {
        topics->knows_cluster = true;
        topics->coverage.known_at = now;
        topics_wake(bridge);
    }
}

static void
review(struct bridge *bridge)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant now = bridge->now.mono;
    if (!topics->knows_cluster) {
        watch_joining(bridge);
    }
    if (!topics->policies_changed && !instant_reached(topics->due, now)) {
        return;
    }
    /* A review visits all links, so a hub at which many of them change would do nothing else. */
    struct instant paused_until = instant_after(
        topics->reviewed_at, bridge->config.link_count / REVIEW_PAUSE_LINKS * REVIEW_PAUSE_NS);
    if (!topics->policies_changed && bridge->stop.phase == STOP_NONE &&
        !instant_reached(paused_until, now)) {
        topics->due = paused_until;
        return;
    }
    topics->policies_changed =
        topics->policies_changed && !bridge->left && !follow_policies(bridge);
    topics->due = topics->policies_changed ? instant_after(now, RETRY_NS) : INSTANT_NEVER;
    if (bridge->left || (!topics->follows_subscribers && list_empty(&topics->carriers))) {
        return;
    }
    struct instant due = carriers_elect(bridge, has_joined(bridge) && topics->knows_cluster);
    due = instant_earlier(due, review_transit(bridge));
    bool is_done = topics->knows_cluster || !has_joined(bridge);
    BRIDGE_EACH_LINK (bridge, link) {
        streams_review(bridge, link);
    }
    stream_gaps_review(bridge);
    lapses_review(bridge);
    coverage_share_awaited(bridge);
    BRIDGE_EACH_SESSION (bridge, session) {
        is_done = review_session(bridge, session) && is_done;
    }
    checkpoints_share(bridge);
    topics->reviewed_at = now;
    due = instant_earlier(due, instant_after(now, is_done ? TOPICS_REVIEW_NS : RETRY_NS));
    topics->due = instant_earlier(topics->due, due);
}

void
topics_step(struct bridge *bridge)
{
    review(bridge);
    keep_step(bridge);
}

struct instant
topics_deadline(const struct bridge *bridge)
{
    return instant_earlier(bridge->topics.due, keep_deadline(bridge));
}

void
topics_flush_session(struct bridge *bridge, struct session *session)
{
    if (bridge->left) {
        return;
    }
    if (carrier_on(session) != NULL) {
        topic_import_poll(bridge, carrier_on(session));
    }
    /* An exporter logs until it hears that nothing is wanted, so a bridge without topic rules answers too. */
    if (session->topics.heard.exports && session->topics.told_digest == 0 &&
        session->link->topics.carrier == NULL && checkpoints_send(bridge, session)) {
        (void)tell_interest(bridge, session);
    }
    (void)streams_follow_checkpoint(bridge, session->link, false);
    stream_sender_run(bridge, session);
    keep_flush_link(bridge, session->link);
}

struct instant
topics_session_deadline(const struct session *session)
{
    const struct carrier *carrier = carrier_on(session);
    return carrier == NULL ? INSTANT_NEVER : stream_receiver_deadline(&carrier->receiver);
}

/* ---- Draining and stopping ---- */

struct instant
topics_needed_until(const struct bridge *bridge, const struct session *session)
{
    if (session->topics.reader.term == 0 || bridge->stopping) {
        return (struct instant){ 0 };
    }
    return keep_gaps_need_session(bridge, session)
               ? instant_after(bridge->now.mono, TOPICS_REVIEW_NS)
               : topics_sibling_ready_at(bridge);
}

bool
topics_close_session(struct bridge *bridge, struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    const struct stream_reader *reader = &session->topics.reader;
    if (!link_session_is_greeted(protocol)) {
        return link_session_is_flushed(protocol);
    }
    if (!reader->is_closing &&
        !instant_reached(topics_needed_until(bridge, session), bridge->now.mono)) {
        return false;
    }
    if (!reader->is_closing && protocol->drains) {
        stream_sender_close(bridge, session,
            instant_after(bridge->now.mono, bridge->stopping ? LAST_CLOSING_NS : CLOSING_NS));
        topics_wake(bridge);
    }
    if (carrier_on(session) != NULL) {
        return false;
    }
    return (stream_sender_is_flushed(session) && keep_is_flushed(session) &&
               link_session_is_flushed(protocol)) ||
           (reader->is_closing && instant_reached(reader->closes_by, bridge->now.mono));
}

void
topics_prepare_exit(struct bridge *bridge, bool has_sibling)
{
    struct bridge_topics *topics = &bridge->topics;
    if (topics->exit_at.ns != INSTANT_NEVER.ns) {
        return;
    }
    /* A sibling that serves the partners needs no help from the next process. */
    bool is_needed = !has_sibling;
    BRIDGE_EACH_LINK (bridge, link) {
        is_needed = is_needed || streams_active_readers(link) != 0;
    }
    topics->exit_at = bridge->now.mono;
    topics->exit_barrier =
        is_needed && topics->exporting_count > 0 ? publication_hold_begin(bridge->member) : 0;
    topics_wake(bridge);
}

/* Whether a sibling still sends entries of our logs. Only its last checkpoint shows that they have arrived. */
static bool
awaits_other_exporter(const struct bridge *bridge)
{
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.streams.books.waiting > 0 &&
            streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS) &&
            link->topics.checkpoints[POLICY_EXPORT]->is.state == LINK_TERM_OPEN) {
            return true;
        }
    }
    return false;
}

bool
topics_close_sessions(struct bridge *bridge, bool has_sibling)
{
    struct bridge_topics *topics = &bridge->topics;
    struct instant held_by = instant_after(topics->exit_at, BARRIER_WAIT_NS);
    if (topics->exit_barrier != 0 && !instant_reached(held_by, bridge->now.mono) &&
        !barrier_has_passed(bridge->member, topics->exit_barrier)) {
        topics->due = instant_earlier(topics->due, held_by);
        return false;
    }
    bool may_end = true;
    BRIDGE_EACH_SESSION (bridge, session) {
        /* A term without a connection closes too: a sibling or the next process brings its checkpoint. */
        may_end = (topics_close_session(bridge, session) ||
                      !link_session_is_greeted(&session->protocol)) &&
                  carrier_on(session) == NULL && may_end;
    }
    const struct instant confirmed_by = instant_after(topics->exit_at, LAST_CLOSING_NS);
    if (!has_sibling && !bridge->stop.at_once && !instant_reached(confirmed_by, bridge->now.mono) &&
        awaits_other_exporter(bridge)) {
        topics_review_by(bridge, confirmed_by);
        return false;
    }
    return may_end;
}

void
topics_exit(struct bridge *bridge, struct instant sibling_since)
{
    BRIDGE_EACH_LINK (bridge, link) {
        streams_abandon(bridge, link, sibling_since);
    }
}
