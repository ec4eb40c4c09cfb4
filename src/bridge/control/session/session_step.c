/* SPDX-License-Identifier: Apache-2.0 */
/* session_step.c - see session_step.h. */
#include "bridge/control/session/session_step.h"

#include "bridge/cache/purges.h"
#include "bridge/calls/inbound.h"
#include "bridge/calls/probe_calls.h"
#include "bridge/calls/retry.h"
#include "bridge/control/inquiry/inquiries.h"
#include "bridge/control/inquiry/questions.h"
#include "bridge/control/reactions.h"
#include "bridge/services/services.h"
#include "bridge/siblings/sibling_notes.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/ways.h"

/*
 * A partner that sends more updates than it may is not read for at most this long, since its pings and calls must get through.
 * So LINK_BATCH_MAX updates come in that time, however low the rate.
 */
#define UPDATE_PAUSE_MAX_NS (500 * MS_NS)

/* The settings of the link, with the session's name. */
static struct link_session_config
protocol_config(
    const struct bridge *bridge, struct session *session, const struct bridge_link_config *link)
{
    struct link_session_config config = link->session;
    config.name = session_name_format(&session->name, link->session.name, session->id);
    config.own_cluster = link_cluster_digest(bridge->config.member.cluster_id);
    return config;
}

static void
share_bandwidth(struct session *session, const struct bridge_link_config *config)
{
    session->protocol.shared_paid_until =
        config->max_bridges > 1 ? &session->link->bandwidth_paid_until : NULL;
}

void
session_init(struct bridge *bridge, struct session *session, struct link *link, uint32_t number)
{
    *session = (struct session){ .link = link, .id = session_id(link->index, number) };
    const struct link_session_config config = protocol_config(bridge, session, &link->config);
    link_session_init(&session->protocol, &config, &bridge->mem, bridge->log, &bridge->prng);
    share_bandwidth(session, &link->config);
    table_receiver_init(&session->receiver);
    reachability_init(&session->reachability);
    reporting_init(&session->reporting, &bridge->mem);
    list_init(&session->inquiries.questions);
    probes_start(bridge, session);
    topics_init_session(bridge, session);
    purges_init_session(bridge, session);
    services_init_session(bridge, session);
}

void
session_destroy(struct bridge *bridge, struct session *session)
{
    work_scheduler_remove(bridge, session);
    topics_destroy_session(bridge, session);
    purges_destroy_session(bridge, session);
    services_destroy_session(bridge, session);
    link_session_destroy(&session->protocol);
    questions_clear(bridge, session);
    reporting_destroy(&session->reporting);
}

void
session_reconfigure(
    struct bridge *bridge, struct session *session, const struct bridge_link_config *config)
{
    const struct link_session_config protocol = protocol_config(bridge, session, config);
    link_session_reconfigure(&session->protocol, &protocol);
    share_bandwidth(session, config);
    probes_reconfigure(bridge, session, config);
}

/* ---- Changes of the protocol's state ---- */

/* Another session than the last one, whose calls nobody will answer. */
static void
on_greeted(struct bridge *bridge, struct session *session, const struct link_hello *hello)
{
    if (session->reachability.is_interrupted) {
        reachability_end_interruption(&session->reachability);
        reachability_note_flap(bridge, session);
    }
    /* These two come first, so that no call takes a route of the old session, or one of its answers as a fresh one. */
    table_receiver_begin(bridge, session);
    purges_note_greeting(bridge, session);
    retry_session_ended(bridge, session);
    penalties_assign(bridge, session);
    table_sender_begin(bridge, session, hello);
    reporting_resend(&session->reporting);
    reporting_clear(&session->reporting);
    interest_hear(bridge, session, NULL);
    ways_reset(bridge, session);
    questions_clear(bridge, session);
    services_reset_session(bridge, session);
    if (bridge->stopping) {
        link_session_drain(&session->protocol, &bridge->actions);
    }
    purges_note_new_session(bridge, session);
}

static void
on_cut(struct bridge *bridge, struct session *session)
{
    reachability_interrupt(&session->reachability);
    table_receiver_down(bridge, session, LINK_ERROR_NONE);
    retry_link_interrupted(bridge, session);
}

static void
on_resumed(struct bridge *bridge, struct session *session)
{
    reachability_end_interruption(&session->reachability);
    table_receiver_resume(bridge, session);
    reporting_resend(&session->reporting);
    if (bridge->stopping || session->admin == LINK_ADMIN_DRAINING) {
        link_session_drain(&session->protocol, &bridge->actions);
    }
}

static void
on_ended(struct bridge *bridge, struct session *session, enum link_error_code error)
{
    reachability_set_congested(&session->reachability, false);
    reachability_end_interruption(&session->reachability);
    table_receiver_down(bridge, session, error);
    table_sender_end(bridge, session);
    reporting_clear(&session->reporting);
    services_reset_session(bridge, session);
    retry_session_ended(bridge, session);
    react(bridge, (struct change){ .kind = CHANGE_SESSION_OPEN, .session = session });
}

/* ---- Frames ---- */

/* One frame brought so many updates. If that was more than the policy allows, the next frames wait. */
static void
pace_updates(struct bridge *bridge, struct session *session, uint32_t count)
{
    struct token_bucket *bucket = link_update_bucket(bridge, session->link);
    if (bucket == NULL) {
        return;
    }
    uint32_t batches = (count + LINK_BATCH_MAX - 1) / LINK_BATCH_MAX;
    token_bucket_spend(bucket, count, bridge->now.mono, batches * UPDATE_PAUSE_MAX_NS);
    uint64_t pause_ns = token_bucket_wait_ns(bucket, bridge->now.mono);
    if (pause_ns > 0) {
        link_session_pause(&session->protocol, pause_ns, &bridge->actions);
        session->counters.update_pauses++;
    }
}

/* What a session that is about to end announces would only have to be withdrawn. */
static bool
ignores(const struct bridge *bridge, const struct session *session, enum link_delivery_kind kind)
{
    bool of_table = kind == LINK_DELIVERS_ANNOUNCE || kind == LINK_DELIVERS_WITHDRAW ||
                    kind == LINK_DELIVERS_SYNCED || kind == LINK_DELIVERS_TABLE;
    return of_table && (bridge->stopping || !session_is_enabled(session));
}

static bool
concerns_one_session(enum link_delivery_kind kind)
{
    return kind == LINK_DELIVERS_NOTHING || kind == LINK_DELIVERS_CALL ||
           kind == LINK_DELIVERS_REPLY || kind == LINK_DELIVERS_BAD_CALL ||
           kind == LINK_DELIVERS_CANCEL || kind == LINK_DELIVERS_RECALL ||
           kind == LINK_DELIVERS_TABLE || kind == LINK_DELIVERS_INTEREST ||
           kind == LINK_DELIVERS_PUBLISH || kind == LINK_DELIVERS_SERVICES ||
           kind == LINK_DELIVERS_CHECKPOINT || kind == LINK_DELIVERS_PURGE ||
           kind == LINK_DELIVERS_WAYS || kind == LINK_DELIVERS_SAMPLE ||
           kind == LINK_DELIVERS_INQUIRY;
}

static void
receive_services(struct bridge *bridge, struct session *session, struct span records)
{
    if (!services_hear(bridge, session, records)) {
        session_break_off(
            bridge, session, LINK_ERROR_OVERLOADED, SPAN("no memory for the services"));
    }
}

static void
on_down(struct bridge *bridge, struct session *session, const struct link_delivery *delivery)
{
    if (!delivery->announced) {
        reachability_note_flap(bridge, session);
    }
    on_ended(bridge, session, delivery->error);
}

static void
on_announce(struct bridge *bridge, struct session *session, const struct link_announce *announce)
{
    table_receiver_announce(bridge, session, announce);
    pace_updates(bridge, session, announce->route_count);
}

static void
on_withdraw(struct bridge *bridge, struct session *session, const struct link_withdraw *withdraw)
{
    table_receiver_withdraw(bridge, session, withdraw);
    pace_updates(bridge, session, withdraw->route_count);
}

/*
 * Pass a purge on to the siblings, as a u64 for each route. Their own copy may take a longer path,
 * and arrive after we have delivered the publication that has caused it.
 */
static void
share_purge(struct bridge *bridge, const struct session *session, const struct link_purge *purge)
{
    buf_reset(&bridge->out);
    for (uint32_t i = 0; i < purge->route_count; i++) {
        buf_add_u64(&bridge->out, purge->route_ids[i]);
    }
    (void)sibling_notes_send(bridge, SIBLING_NOTE_PURGE, link_federation(session->link));
}

static void
on_purge(struct bridge *bridge, struct session *session, const struct link_purge *purge)
{
    purges_receive(bridge, session, purge);
    if (!purge->is_soft) {
        share_purge(bridge, session, purge);
    }
    pace_updates(bridge, session, purge->route_count);
}

static void
on_synced(struct bridge *bridge, struct session *session, const struct link_frame *frame)
{
    table_receiver_end_of_sync(bridge, session, &frame->end_of_sync);
    react(bridge, (struct change){ .kind = CHANGE_SESSION_CURRENT, .session = session });
}

static void
on_topics(struct bridge *bridge, struct session *session, const struct link_frame *frame)
{
    if (!topics_take_frame(bridge, session, frame)) {
        /* The next session brings the ways again. */
        session_break_off(bridge, session, LINK_ERROR_OVERLOADED, SPAN("out of memory for ways"));
    }
}

/* These frames only inform operators. */
static void
on_diagnosis(struct bridge *bridge, struct session *session, const struct link_frame *frame)
{
    if (frame->type == LINK_FRAME_REPORT) {
        reporting_receive(&session->reporting, &frame->report, bridge->now.mono);
    } else {
        inquiries_receive(bridge, session, &frame->inquiry);
    }
}

static void
dispatch(struct bridge *bridge, struct session *session, const struct link_delivery *delivery)
{
    const struct link_frame *frame = &delivery->frame;
    switch (delivery->kind) {
    case LINK_DELIVERS_NOTHING:
    case LINK_DELIVERS_DRAIN:
        break;
    case LINK_DELIVERS_GREETED:
        on_greeted(bridge, session, &frame->hello);
        break;
    case LINK_DELIVERS_ANNOUNCE:
        on_announce(bridge, session, &frame->announce);
        break;
    case LINK_DELIVERS_WITHDRAW:
        on_withdraw(bridge, session, &frame->withdraw);
        break;
    case LINK_DELIVERS_PURGE:
        on_purge(bridge, session, &frame->purge);
        break;
    case LINK_DELIVERS_SYNCED:
        on_synced(bridge, session, frame);
        break;
    case LINK_DELIVERS_TABLE:
        table_receiver_verify(bridge, session, &frame->ping.table);
        break;
    case LINK_DELIVERS_REFRESH:
        table_sender_refresh(bridge, session, frame->refresh);
        break;
    case LINK_DELIVERS_REPORT:
    case LINK_DELIVERS_INQUIRY:
        on_diagnosis(bridge, session, frame);
        break;
    case LINK_DELIVERS_CALL:
        inbound_from_link(bridge, session, &frame->call);
        break;
    case LINK_DELIVERS_BAD_CALL:
        inbound_refuse_unread(bridge, session, &frame->reply);
        break;
    case LINK_DELIVERS_CANCEL:
        inbound_cancel(bridge, session, frame->cancel);
        break;
    case LINK_DELIVERS_RECALL:
        inbound_recall(bridge, session, frame->recall);
        break;
    case LINK_DELIVERS_REPLY:
        retry_take_reply(bridge, session, &frame->reply);
        break;
    case LINK_DELIVERS_INTEREST:
    case LINK_DELIVERS_CHECKPOINT:
    case LINK_DELIVERS_WAYS:
    case LINK_DELIVERS_SAMPLE:
    case LINK_DELIVERS_PUBLISH:
        on_topics(bridge, session, frame);
        break;
    case LINK_DELIVERS_SERVICES:
        receive_services(bridge, session, delivery->frame.services);
        break;
    case LINK_DELIVERS_CUT:
        on_cut(bridge, session);
        break;
    case LINK_DELIVERS_MOVING:
        reachability_interrupt(&session->reachability);
        break;
    case LINK_DELIVERS_RESUMED:
        on_resumed(bridge, session);
        break;
    case LINK_DELIVERS_DOWN:
        on_down(bridge, session, delivery);
        break;
    }
}

static void
deliver(struct bridge *bridge, struct session *session, const struct link_delivery *delivery)
{
    if (!concerns_one_session(delivery->kind)) {
        work_scheduler_note_change(&bridge->scheduler);
    }
    if (ignores(bridge, session, delivery->kind)) {
        return;
    }
    if (delivery->stalled) {
        reachability_note_flap(bridge, session);
    }
    dispatch(bridge, session, delivery);
}

/* ---- Steps ---- */

/* A bridge without seeds may have siblings that it never meets, so alone it reports no count. */
static struct link_site
describe_site(const struct bridge *bridge)
{
    uint64_t count = 1;
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        count += sibling->liveness.state == SIBLING_ALIVE;
    }
    return (struct link_site){
        .bridge_count = count > 1 || member_config_of(bridge->member)->seeds.count > 0 ? count : 0,
        .is_unready = cluster_verdict(bridge->member) != CLUSTER_USABLE,
    };
}

void
session_step(struct bridge *bridge, struct session *session, const struct event *event)
{
    struct link_session *protocol = &session->protocol;
    struct link_delivery delivery = { .kind = LINK_DELIVERS_NOTHING };
    struct conn_id before = protocol->conn;
    /* Silence begins without an event, so a call may be held for one that no poll has seen. */
    bool may_hold_calls =
        !list_empty(&bridge->calls.held) && link_session_is_silent(protocol, bridge->now.mono);
    if ((event->kind == EVENT_CONGESTED || event->kind == EVENT_DRAINED) &&
        conn_equal(event->conn, before)) {
        reachability_set_congested(&session->reachability, event->kind == EVENT_CONGESTED);
    }
    if (event->kind != EVENT_MESSAGE) {
        protocol->stale_routes = rib_import_count(bridge->rib, session->id);
        protocol->site = describe_site(bridge);
    }
    link_session_step(protocol, event, bridge->now, &bridge->actions, &delivery);
    /* Also a connection that never greeted, of which no DOWN is delivered. */
    if (!conn_equal(before, protocol->conn)) {
        reachability_set_congested(&session->reachability, false);
    }
    if (may_hold_calls && !link_session_is_silent(protocol, bridge->now.mono)) {
        react(bridge, (struct change){ .kind = CHANGE_SESSION_CURRENT, .session = session });
    }
    deliver(bridge, session, &delivery);
    if (bridge->scheduler.has_call && event->kind == EVENT_MESSAGE &&
        !work_entry_is_due(&session->work, bridge->now.mono)) {
        return;
    }
    table_receiver_tick(bridge, session);
    table_sender_tick(bridge, session);
    reachability_tick(bridge, session);
    probe_calls_tick(bridge, session);
}

void
session_poll(struct bridge *bridge, struct session *session)
{
    const struct reachability_changes changes = reachability_poll(bridge, session);
    for (uint32_t i = 0; i < changes.count; i++) {
        react(bridge, (struct change){ .kind = changes.kinds[i], .session = session });
    }
}

void
session_flush(struct bridge *bridge, struct session *session)
{
    struct link_session *protocol = &session->protocol;
    protocol->link_count = bridge->session_count;
    protocol->limits_updates = link_update_bucket(bridge, session->link) != NULL;
    if (!table_sender_flush(bridge, session) || !services_flush_session(bridge, session)) {
        /* The next session, which comes after a pause, announces everything anew. */
        session_break_off(
            bridge, session, LINK_ERROR_OVERLOADED, SPAN("out of memory while announcing"));
    }
    protocol->table = rib_announced_table(bridge->rib, session->id);
    purges_flush(bridge, session);
    topics_flush_session(bridge, session);
    questions_flush(bridge, session);
}

struct instant
session_deadline(const struct bridge *bridge, const struct session *session)
{
    struct instant at = link_session_deadline(&session->protocol);
    at = instant_earlier(at, table_receiver_deadline(bridge, session));
    at = instant_earlier(at, table_sender_deadline(bridge, session));
    at = instant_earlier(at, topics_session_deadline(session));
    at = instant_earlier(at, services_session_deadline(bridge, session));
    at = instant_earlier(at, reachability_deadline(bridge, session));
    at = instant_earlier(at, reporting_deadline(bridge, session));
    return instant_earlier(at, probes_deadline(bridge, session));
}

void
session_break_off(
    struct bridge *bridge, struct session *session, enum link_error_code error, struct span reason)
{
    struct link_delivery delivery;
    link_session_fail(&session->protocol, error, reason, bridge->now, &bridge->actions, &delivery);
    deliver(bridge, session, &delivery);
}

void
session_stop(struct bridge *bridge, struct session *session, enum link_error_code error,
    enum conn_cause cause, struct span reason)
{
    link_session_stop(&session->protocol, error, cause, reason, &bridge->actions);
    on_ended(bridge, session, error);
}
