/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_port.c - where the bridge meets another federation: one session, and the calls over it.
 *
 * What it is told goes to link_hear.c, what it tells comes from link_announce.c.
 */
#include "bridge/ports/link_port.h"

#include "bridge/calls/hold.h"
#include "bridge/calls/inbound.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/probe_calls.h"
#include "bridge/calls/retry.h"
#include "bridge/topics/interest.h"

/* A neighbour that announced too much is left alone for so long before it may try again. */
#define LIMIT_PAUSE_NS (60 * SEC_NS)

/*
 * A neighbour that sends more updates than it may is not heard for so long at most: its pings and calls must get through.
 * So LINK_BATCH_MAX updates come in that time, however low the rate.
 */
#define UPDATE_PAUSE_MAX_NS (500 * MS_NS)

void
link_port_init(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    *port = (struct link_port){
        .stale_until = INSTANT_NEVER,
        .diverged_since = INSTANT_NEVER,
        .unreachable_at = INSTANT_NEVER,
        .review_calls_at = INSTANT_NEVER,
    };
    link_session_init(
        &port->session, &bridge->links[link].session, &bridge->mem, bridge->log, &bridge->prng);
    arena_init(&port->reporting.heard_arena, &bridge->mem);
    call_limits_init(&port->limits, &bridge->mem, bridge->hash_key);
    topics_init_link(bridge, link);
    services_init_link(bridge, link);
    bridge_port_join_group(bridge, link);
}

void
link_port_destroy(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    heap_remove(&bridge->looking.due, &port->due);
    if (bridge->breakers != NULL) {
        breakers_forget_link(bridge->breakers, link);
    }
    topics_destroy_link(bridge, link);
    services_destroy_link(bridge, link);
    link_session_destroy(&port->session);
    call_limits_destroy(&port->limits);
    arena_destroy(&port->reporting.heard_arena);
}

/* The bucket of the policy in use; a new policy begins with a full one. The links of a group share that of the first. */
static struct token_bucket *
update_bucket(struct bridge *bridge, uint32_t member)
{
    uint32_t link = bridge_group_leader(bridge, member);
    struct link_port *port = &bridge->ports[link];
    const struct policy *policy = rib_policy(bridge->rib, link);
    if (policy_settings(policy)->import_limits.updates.rate == 0) {
        return NULL;
    }
    const struct policy_update_limit *limit = &policy_settings(policy)->import_limits.updates;
    if (port->updates_of != rib_policy_number(bridge->rib, link)) {
        port->updates_of = rib_policy_number(bridge->rib, link);
        token_bucket_init(&port->updates, limit->rate, limit->rate_per_ns, limit->burst);
    }
    return &port->updates;
}

/* So many updates came in one frame, and were taken. When that was more than the policy allows, the next wait. */
static void
slow_down(struct bridge *bridge, uint32_t link, uint32_t count)
{
    struct link_port *port = &bridge->ports[link];
    struct token_bucket *bucket = update_bucket(bridge, link);
    if (bucket == NULL) {
        return;
    }
    uint32_t batches = (count + LINK_BATCH_MAX - 1) / LINK_BATCH_MAX;
    token_bucket_spend(bucket, count, bridge->now.mono, batches * UPDATE_PAUSE_MAX_NS);
    uint64_t pause_ns = token_bucket_wait_ns(bucket, bridge->now.mono);
    if (pause_ns > 0) {
        link_session_pause(&port->session, pause_ns, &bridge->actions);
        port->stats.update_pauses++;
    }
}

/* Its connection broke, and perhaps it goes on over another one. */
static void
cut(struct bridge *bridge, uint32_t link)
{
    bridge->ports[link].congested = false;
    bridge->ports[link].interrupted = true;
    link_hear_down(bridge, link, LINK_ERROR_NONE);
    retry_link_interrupted(bridge, link);
}

void
link_port_go_down(struct bridge *bridge, uint32_t link, enum link_error_code error)
{
    bridge->ports[link].congested = false;
    bridge->ports[link].interrupted = false;
    link_hear_down(bridge, link, error);
    link_announce_end(bridge, link);
    link_report_forget(bridge, link);
    services_reset_link(bridge, link);
    topics_wake(&bridge->topics);
    retry_session_ended(bridge, link);
    hold_wake(bridge);
}

/* Another session than the last one, whose calls nobody will answer. */
static void
begin(struct bridge *bridge, uint32_t link, const struct link_hello *hello)
{
    struct link_port *port = &bridge->ports[link];
    if (port->interrupted) {
        port->interrupted = false;
        link_damping_flap(bridge, link);
    }
    link_hear_begin(bridge, link); /* first, so that no call takes a route of the old session */
    retry_session_ended(bridge, link);
    link_announce_begin(bridge, link, hello);
    link_report_again(bridge, link);
    link_report_forget(bridge, link);
    interest_hear(bridge, link, NULL);
    services_reset_link(bridge, link);
    if (bridge->stopping) {
        link_session_drain(&port->session, &bridge->actions);
    }
}

static void
resume(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    port->interrupted = false;
    link_hear_resumed(bridge, link);
    link_report_again(bridge, link);
    if (bridge->stopping || port->wish == LINK_WISH_DRAIN) {
        link_session_drain(&port->session, &bridge->actions);
    }
}

/* What a link that is to go announces would only have to be taken back. */
static bool
is_deaf_to(const struct bridge *bridge, uint32_t link, enum link_delivery_kind kind)
{
    bool of_table = kind == LINK_DELIVERS_ANNOUNCE || kind == LINK_DELIVERS_WITHDRAW ||
                    kind == LINK_DELIVERS_SYNCED || kind == LINK_DELIVERS_TABLE;
    return of_table && (bridge->stopping || bridge->ports[link].wish != LINK_WISH_ON);
}

static bool
concerns_one_link(enum link_delivery_kind kind)
{
    return kind == LINK_DELIVERS_NOTHING || kind == LINK_DELIVERS_CALL ||
           kind == LINK_DELIVERS_REPLY || kind == LINK_DELIVERS_BAD_CALL ||
           kind == LINK_DELIVERS_CANCEL || kind == LINK_DELIVERS_TABLE ||
           kind == LINK_DELIVERS_INTEREST || kind == LINK_DELIVERS_PUBLISH ||
           kind == LINK_DELIVERS_SERVICES;
}

static void
hear_services(struct bridge *bridge, uint32_t link, struct span records)
{
    if (!services_hear(bridge, link, records)) {
        link_port_break_off(
            bridge, link, LINK_ERROR_OVERLOADED, SPAN("no memory for the services"));
    }
}

static void
dispatch(struct bridge *bridge, uint32_t link, const struct link_delivery *delivery)
{
    const struct link_frame *frame = &delivery->frame;
    switch (delivery->kind) {
    case LINK_DELIVERS_NOTHING:
    case LINK_DELIVERS_DRAIN:
        break;
    case LINK_DELIVERS_GREETED:
        begin(bridge, link, &frame->hello);
        break;
    case LINK_DELIVERS_ANNOUNCE:
        link_hear_announce(bridge, link, &frame->announce);
        slow_down(bridge, link, frame->announce.route_count);
        break;
    case LINK_DELIVERS_WITHDRAW:
        link_hear_withdraw(bridge, link, &frame->withdraw);
        slow_down(bridge, link, frame->withdraw.route_count);
        break;
    case LINK_DELIVERS_SYNCED:
        link_hear_end_of_sync(bridge, link, &frame->end_of_sync);
        hold_wake(bridge);
        break;
    case LINK_DELIVERS_TABLE:
        link_hear_table(bridge, link, &frame->ping.table);
        break;
    case LINK_DELIVERS_REFRESH:
        link_announce_again(bridge, link, frame->refresh);
        break;
    case LINK_DELIVERS_REPORT:
        link_report_hear(bridge, link, &frame->report);
        break;
    case LINK_DELIVERS_CALL:
        inbound_from_link(bridge, link, &frame->call);
        break;
    case LINK_DELIVERS_BAD_CALL:
        inbound_refuse_unread(bridge, link, &frame->reply);
        break;
    case LINK_DELIVERS_CANCEL:
        inbound_cancel(bridge, link, frame->cancel);
        break;
    case LINK_DELIVERS_REPLY:
        retry_take_reply(bridge, link, &frame->reply);
        break;
    case LINK_DELIVERS_INTEREST:
        interest_hear(bridge, link, &frame->interest);
        break;
    case LINK_DELIVERS_PUBLISH:
        topic_import(bridge, link, &frame->publish);
        break;
    case LINK_DELIVERS_SERVICES:
        hear_services(bridge, link, frame->services);
        break;
    case LINK_DELIVERS_CUT:
        cut(bridge, link);
        break;
    case LINK_DELIVERS_MOVING:
        bridge->ports[link].congested = false;
        bridge->ports[link].interrupted = true;
        break;
    case LINK_DELIVERS_RESUMED:
        resume(bridge, link);
        break;
    case LINK_DELIVERS_DOWN:
        if (!delivery->announced) {
            link_damping_flap(bridge, link);
        }
        link_port_go_down(bridge, link, delivery->error);
        break;
    }
}

static void
act_on(struct bridge *bridge, uint32_t link, const struct link_delivery *delivery)
{
    bridge->looking.is_news = bridge->looking.is_news || !concerns_one_link(delivery->kind);
    if (is_deaf_to(bridge, link, delivery->kind)) {
        return;
    }
    if (delivery->stalled) {
        link_damping_flap(bridge, link);
    }
    dispatch(bridge, link, delivery);
}

void
link_port_watch(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (port->carries != bridge_port_carries(port)) {
        port->carries = !port->carries;
        topics_wake(&bridge->topics);
        hold_wake(bridge);
        if (bridge->siblings.offers > 0) {
            rib_review_link(bridge->rib, link);
        }
    }
    if (port->works != (port->carries && !link_calls_is_silent(bridge, link))) {
        port->works = !port->works;
        topics_wake(&bridge->topics);
        port->unreachable_at =
            port->works ? INSTANT_NEVER : instant_after(bridge->now.mono, LINK_PORT_OUTAGE_NS);
        rib_mark_unreachable(bridge->rib, link, false);
    } else if (instant_reached(port->unreachable_at, bridge->now.mono)) {
        port->unreachable_at = INSTANT_NEVER;
        rib_mark_unreachable(bridge->rib, link, true);
        retry_link_interrupted(bridge, link);
    }
    if (port->was_silent && port->works) {
        port->was_silent = false;
        hold_wake(bridge);
    }
    if (instant_reached(port->review_calls_at, bridge->now.mono)) {
        port->review_calls_at = INSTANT_NEVER;
        retry_routes_unreachable(bridge, link);
    }
}

void
link_port_break_off(
    struct bridge *bridge, uint32_t link, enum link_error_code error, struct span reason)
{
    struct link_delivery delivery;
    link_session_fail(
        &bridge->ports[link].session, error, reason, bridge->now, &bridge->actions, &delivery);
    act_on(bridge, link, &delivery);
}

void
link_port_flush(struct bridge *bridge, uint32_t link)
{
    struct link_session *session = &bridge->ports[link].session;
    session->link_count = bridge->config.link_count;
    session->limits_updates = update_bucket(bridge, link) != NULL;
    if (!link_announce_flush(bridge, link)) {
        /* The next session, which comes after a pause, announces everything anew. */
        link_port_break_off(
            bridge, link, LINK_ERROR_OVERLOADED, SPAN("out of memory while announcing"));
    }
    session->table = rib_announced_table(bridge->rib, link);
}

/* Limits on what comes in. */

static struct span
say_limit(enum policy_limit_kind kind)
{
    switch (kind) {
    case POLICY_LIMIT_FUNCTIONS:
        return SPAN("more functions were announced than import.limits allows");
    case POLICY_LIMIT_BYTES:
        return SPAN("the announcements need more memory than import.limits allows");
    }
    return SPAN_NONE;
}

/* The far side's table is not wanted for now, or until another policy says otherwise. */
static void
hold(struct bridge *bridge, uint32_t link, enum policy_limit_kind kind, struct instant until)
{
    struct link_port *port = &bridge->ports[link];
    link_session_stop(&port->session, LINK_ERROR_LIMIT, say_limit(kind), &bridge->actions);
    port->held = true;
    port->held_until = until;
    link_port_go_down(bridge, link, LINK_ERROR_LIMIT);
}

static void
watch_limit(struct bridge *bridge, uint32_t link, enum policy_limit_kind kind)
{
    struct link_port *port = &bridge->ports[link];
    bool was_over = port->over_limit[kind];
    port->over_limit[kind] = rib_over_limit(bridge->rib, link, kind);
    if (!port->over_limit[kind] || was_over) {
        return;
    }
    const struct policy_table_limit *limit =
        &policy_settings(rib_policy(bridge->rib, link))->import_limits.table[kind];
    LOG_WARN(bridge->log, "link.limit", LOG_SPAN("link", bridge->config.links[link].session.name),
        LOG_TEXT("of", policy_limit_kind_name(kind)), LOG_U64("max", limit->max),
        LOG_TEXT("action", policy_limit_action_name(limit->action)),
        LOG_TEXT("advice",
            "raise the limit in import.limits, or ask the partner why it exports so much"));
    switch (limit->action) {
    case POLICY_LIMIT_WARN:
    case POLICY_LIMIT_BLOCK:
        break;
    case POLICY_LIMIT_RESTART:
        hold(bridge, link, kind, instant_after(bridge->now.mono, LIMIT_PAUSE_NS));
        break;
    case POLICY_LIMIT_DISABLE:
        hold(bridge, link, kind, INSTANT_NEVER);
        break;
    }
}

static void
release(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (port->held && !bridge->stopping && instant_reached(port->held_until, bridge->now.mono)) {
        port->held = false;
        link_session_start(&port->session, bridge->now, &bridge->actions);
    }
}

struct instant
link_port_deadline(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    struct instant at = port->held && !bridge->stopping ? port->held_until : INSTANT_NEVER;
    at = instant_earlier(at, link_hear_deadline(bridge, link));
    at = instant_earlier(at, link_damping_deadline(bridge, link));
    at = instant_earlier(at, probe_calls_deadline(bridge, link));
    return instant_earlier(at, link_announce_deadline(bridge, link));
}

void
link_port_policy_changed(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    memset(port->over_limit, 0, sizeof(port->over_limit));
    port->held_until = (struct instant){ .ns = 0 };
}

void
link_port_step(struct bridge *bridge, uint32_t link, const struct event *event)
{
    struct link_port *port = &bridge->ports[link];
    struct link_delivery delivery = { .kind = LINK_DELIVERS_NOTHING };
    struct conn_id before = port->session.conn;
    bool mine = conn_equal(event->conn, before);
    if (mine && event->kind == EVENT_CONGESTED) {
        port->congested = true;
    } else if (mine && event->kind == EVENT_DRAINED) {
        port->congested = false;
    }
    port->session.stale_routes = rib_import_count(bridge->rib, link);
    link_session_step(&port->session, event, bridge->now, &bridge->actions, &delivery);
    /* Also a connection that never greeted, of which no DOWN is delivered. */
    port->congested = port->congested && conn_equal(before, port->session.conn);
    act_on(bridge, link, &delivery);
    if (bridge->looking.is_call && event->kind == EVENT_MESSAGE &&
        !bridge_port_is_due(port, bridge->now.mono)) {
        return;
    }
    link_hear_tick(bridge, link);
    link_announce_tick(bridge, link);
    link_damping_tick(bridge, link);
    probe_calls_tick(bridge, link);
    release(bridge, link);
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        watch_limit(bridge, link, (enum policy_limit_kind)kind);
    }
}
