/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge.c - the engine: which room an event is for, and the order of a step.
 *
 * A step: the event's room acts, and what a new policy leaves to judge is done for a while; then the cluster is shown what
 * the RIB has chosen (cluster_port_settle), held calls go on (hold_step), the sessions are told what
 * changed (session_flush), then the cluster (member_flush). So whatever came in goes out in the same step; but what
 * a link brought to the cluster with the next tick, which is due at once. A step that only passes a call on
 * ends with that.
 */
#include "bridge/bridge.h"

#include "bridge/cache/cache.h"
#include "bridge/cache/lost_providers.h"
#include "bridge/cache/purges.h"
#include "bridge/calls/hold.h"
#include "bridge/control/link/link_search.h"
#include "bridge/control/link/link_sessions.h"
#include "bridge/control/ports/cluster_health.h"
#include "bridge/control/ports/cluster_port.h"
#include "bridge/control/ports/specs.h"
#include "bridge/control/reactions.h"
#include "bridge/control/reconfigure.h"
#include "bridge/control/session/session_step.h"
#include "bridge/control/session/table_sender.h"
#include "bridge/control/stopping.h"
#include "bridge/services/services.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/state/bridge_state.h"
#include "bridge/state/link_block.h"
#include "bridge/topics/topics.h"
#include "core/conn_cause_wire.h"
#include "core/limits.h"

/* What we compose in one piece: a batch of announcements with long names, or the head of a call. */
#define BRIDGE_COMPOSE_MAX ((size_t)4 * 1024 * 1024)

#define CLOSE_NO_LINK 0 /* links have no close codes */

/* Only an operator can help whoever no link is configured for, and each handshake costs us more than it. */
#define NOT_WANTED_PAUSE_NS (30 * SEC_NS)

/* Links may come later (reconfigure.h), and sessions point to them: there is room for all from the beginning. */
static void *
take(struct bridge *bridge, size_t size)
{
    return mem_take(&bridge->mem, (bridge->config.link_room + (size_t)1) * size);
}

static void
give(struct bridge *bridge, void *table, size_t size)
{
    mem_give(
        &bridge->mem, table, table == NULL ? 0 : (bridge->config.link_room + (size_t)1) * size);
}

/* false: no memory. */
static bool
create_links(struct bridge *bridge, const struct bridge_link_config *configs)
{
    bridge->links = take(bridge, sizeof(struct link));
    bridge->link_names = take(bridge, sizeof(struct span));
    bridge->link_federations = take(bridge, sizeof(struct span));
    bool is_complete =
        bridge->links != NULL && bridge->link_names != NULL && bridge->link_federations != NULL;
    for (uint32_t i = 0; is_complete && i < bridge->config.link_count; i++) {
        is_complete = link_sessions_init(bridge, i, &configs[i]);
    }
    return is_complete;
}

static bool
create_tables(struct bridge *bridge, const struct bridge_link_config *links)
{
    const struct bridge_config *config = &bridge->config;
    uint32_t count = config->link_count;
    struct policy *policies[RIB_LINKS_MAX];
    if (!create_links(bridge, links)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        policies[i] = links[i].policy;
    }
    struct rib_config rib = {
        .mem = &bridge->mem,
        .log = bridge->log,
        .hash_key = bridge->hash_key,
        .federation = config->federation,
        .link_count = count,
        .link_room = config->link_room,
        .policies = policies,
        .link_names = bridge->link_names,
        .link_federations = bridge->link_federations,
        .damping = config->live.function_damping,
        .hold_down_ns = config->live.hold_down_ns,
        .advertisement_interval_ns = config->live.advertisement_interval_ns,
        .owner = bridge,
        .is_served = cluster_port_serves,
        .is_exact = cluster_port_is_exact,
        .provider_state = cluster_port_provider_state,
        .passes_block = link_block_covers_path,
        .standing = siblings_standing,
        .cached_import_changed = purges_note_import,
    };
    bridge->rib = rib_create(&rib);
    struct member_events events = cluster_port_events(bridge);
    bridge->member = member_create(
        &config->member, &bridge->mem, bridge->hash_key, &events, bridge->log, &bridge->prng);
    if (bridge->rib == NULL || bridge->member == NULL) {
        return false;
    }
    bridge->breakers = member_breakers(bridge->member);
    bridge->breakers->config = config->live.breaker;
    rib_use_catalog(bridge->rib, member_catalog(bridge->member));
    bool whole = true;
    for (uint32_t i = 0; i < count; i++) {
        whole = whole && call_limits_replace(&bridge->links[i].call_limits, policies[i],
                             rib_policy_number(bridge->rib, i));
    }
    return whole;
}

struct bridge *
bridge_create(
    const struct bridge_config *config, struct hash_key hash_key, uint64_t seed, struct log *log)
{
    CHECK(config->link_count <= RIB_LINKS_MAX);
    CHECK(config->link_room <= RIB_LINKS_MAX);
    struct mem mem;
    mem_init(&mem, config->live.memory_max);
    struct bridge *bridge = mem_take(&mem, sizeof(*bridge));
    if (bridge == NULL) {
        return NULL;
    }
    bridge->config = *config;
    bridge->config.links = NULL;
    if (config->link_room < config->link_count) {
        bridge->config.link_room = config->link_count;
    }
    if (config->judgements_a_step == 0) {
        bridge->config.judgements_a_step = BRIDGE_JUDGEMENTS_A_STEP;
    }
    bridge->mem = mem;
    bridge->log = log;
    bridge->hash_key = hash_key;
    bridge->prng = (struct prng){ .state = seed };
    bridge->stop.phase_ends = INSTANT_NEVER;
    arena_init(&bridge->arena, &bridge->mem);
    json_tape_init(&bridge->tape, &bridge->mem);
    buf_init(&bridge->out, &bridge->mem, BRIDGE_COMPOSE_MAX);
    work_scheduler_init(bridge);
    call_table_init(&bridge->calls, &bridge->mem, hash_key);
    bridge->calls.link_count = config->link_count;
    list_init(&bridge->hold.cursor);
    siblings_init(bridge);
    siblings_init_offers(bridge);
    bool has_topics = topics_init_bridge(bridge);
    services_init_bridge(bridge);
    fifo_init(&bridge->traces, &bridge->mem);
    repeats_init(&bridge->repeats, &bridge->mem, hash_key);
    bridge->flush_table = table_sender_flush_early;
    cache_init(bridge);
    purges_init(bridge);
    lost_providers_init(bridge);
    bridge_events_init(bridge);
    if (!has_topics || !create_tables(bridge, config->links) || !reload_init(bridge)) {
        bridge_free(bridge);
        return NULL;
    }
    return bridge;
}

void
bridge_free(struct bridge *bridge)
{
    if (bridge == NULL) {
        return;
    }
    uint32_t count = bridge->config.link_count;
    /* The catalog goes without telling: the RIB is freed whole. */
    specs_free(bridge);
    member_free(bridge->member);
    bridge->member = NULL;
    bridge->breakers = NULL;
    rib_free(bridge->rib);
    reload_destroy(bridge);
    siblings_expire(bridge, INSTANT_NEVER);
    map_destroy(&bridge->siblings.lost);
    siblings_destroy(bridge);
    call_table_destroy(&bridge->calls);
    repeats_destroy(&bridge->repeats);
    fifo_destroy(&bridge->traces);
    bridge_events_destroy(bridge);
    for (uint32_t i = 0; bridge->links != NULL && i < count; i++) {
        link_sessions_destroy(bridge, &bridge->links[i]);
    }
    lost_providers_destroy(bridge);
    purges_destroy(bridge);
    cache_destroy(bridge);
    topics_destroy_bridge(bridge);
    services_destroy_bridge(bridge);
    work_scheduler_destroy(bridge);
    give(bridge, bridge->links, sizeof(struct link));
    give(bridge, bridge->link_names, sizeof(struct span));
    give(bridge, bridge->link_federations, sizeof(struct span));
    buf_destroy(&bridge->out);
    json_tape_destroy(&bridge->tape);
    arena_destroy(&bridge->arena);
    struct mem mem = bridge->mem;
    CHECK(mem.used == sizeof(*bridge)); /* everything else came back */
    mem_give(&mem, bridge, sizeof(*bridge));
}

/* Which session an event is for. */

/* The session that has the event's connection or dial, or NULL. */
static struct session *
find_owner(struct bridge *bridge, const struct event *event)
{
    uint16_t *guess = &bridge->session_of_conn[event->conn.v % BRIDGE_GUESSES];
    struct session *guessed = bridge_session(bridge, *guess);
    if (guessed != NULL && link_session_owns(&guessed->protocol, event)) {
        return guessed;
    }
    BRIDGE_EACH_SESSION (bridge, session) {
        if (link_session_owns(&session->protocol, event)) {
            *guess = (uint16_t)session->id;
            return session;
        }
    }
    return NULL;
}

/* The session for a bridge that has dialed in, or NULL. The configuration has at most one link that fits it. */
static struct session *
accept_bridge(struct bridge *bridge, const struct link_identity *identity)
{
    BRIDGE_EACH_LINK (bridge, link) {
        const struct link_session_config *config = &link->config.session;
        if (!link_is_removed(link) && span_equal(config->federation, identity->federation) &&
            (config->bridge.size == 0 || span_equal(config->bridge, identity->bridge))) {
            return link_sessions_accept(bridge, link, identity->bridge);
        }
    }
    return NULL;
}

/* Why a link of the right federation has no session for a bridge. */
static const char *
describe_refusal(const struct link *link, enum conn_cause *cause)
{
    if (link->config.max_bridges <= 1) {
        *cause = CONN_CAUSE_WRONG_BRIDGE;
        return "the link to this federation is for another bridge";
    }
    bool is_full = link->session_count >= link->config.max_bridges;
    *cause = is_full ? CONN_CAUSE_FULL : CONN_CAUSE_RECONNECTING;
    return is_full ? "the link is full: all places of max_bridges are taken"
                   : "the link takes no further bridge at present: it drains, is being changed, or "
                     "memory is short";
}

static void
refuse_link(struct bridge *bridge, const struct event *event)
{
    enum conn_cause cause = CONN_CAUSE_NO_LINK;
    const char *text = "no link is configured for your federation";
    const char *advice = "no link is configured for this federation; add one or tell its owner";
    BRIDGE_EACH_LINK (bridge, link) {
        if (!link_is_removed(link) &&
            span_equal(link_federation(link), event->identity.federation)) {
            text = advice = describe_refusal(link, &cause);
        }
    }
    bridge->counters.links_refused++;
    LOG_WARN(bridge->log, "link.not_wanted", LOG_SPAN("federation", event->identity.federation),
        LOG_SPAN("bridge", event->identity.bridge), LOG_SPAN("address", event->address),
        LOG_TEXT("advice", advice));
    struct link_error error = {
        .code = LINK_ERROR_NOT_WANTED,
        .text = span_from_text(text),
        .retry_after_ns = NOT_WANTED_PAUSE_NS,
        .cause = conn_cause_to_wire(cause),
    };
    buf_reset(&bridge->out);
    link_encode_error(&bridge->out, &error);
    bridge_send_composed(bridge, event->conn);
    actions_close(&bridge->actions, event->conn, CLOSE_NO_LINK, error.text);
}

static void
step_session(struct bridge *bridge, struct session *session, const struct event *event)
{
    work_scheduler_mark(bridge, session);
    session_step(bridge, session, event);
    if (!bridge->scheduler.has_call || work_entry_is_due(&session->work, bridge->now.mono)) {
        table_limits_poll(bridge, session->link);
    }
}

/* A dial that has reached another federation goes to its session, which refuses it with that reason. `session` may be NULL. */
static bool
is_dial_wanted(
    const struct bridge *bridge, const struct session *session, const struct link_identity *remote)
{
    return session != NULL && (!span_equal(remote->federation, link_federation(session->link)) ||
                                  link_sessions_may_keep_dial(bridge, session, remote->bridge));
}

static void
step_link(struct bridge *bridge, const struct event *event)
{
    struct session *session = event->kind == EVENT_ACCEPTED
                                  ? accept_bridge(bridge, &event->identity)
                                  : find_owner(bridge, event);
    /*
     * While a dial was under way, its session may have given it up, or its bridge may have dialed in to another session.
     * Where our dial should survive such a crossing, the transport has refused the other one (link_claim.c).
     */
    bool unneeded =
        event->kind == EVENT_OPENED && !is_dial_wanted(bridge, session, &event->identity);
    if (unneeded) {
        actions_close(&bridge->actions, event->conn, CLOSE_NO_LINK, SPAN("not needed any more"));
    }
    if (session != NULL && unneeded) {
        /* A refusal without a reason says that the dial found no further bridge. */
        step_session(bridge, session,
            &(struct event){ .kind = EVENT_REFUSED, .port = PORT_LINK, .ticket = event->ticket });
    } else if (session != NULL && event->kind == EVENT_REFUSED) {
        struct event refused = *event;
        refused.is_of_other_session = link_sessions_pass_refusal(session, event);
        step_session(bridge, session, &refused);
    } else if (session != NULL) {
        step_session(bridge, session, event);
        if (event->kind == EVENT_ACCEPTED && event->identity.certificate != NULL &&
            conn_equal(event->conn, session->protocol.conn)) {
            bridge_events_note_accepted(bridge, session);
        }
    } else if (event->kind == EVENT_ACCEPTED) {
        refuse_link(bridge, event);
    }
    if (session != NULL &&
        (unneeded || (event->kind == EVENT_REFUSED && event->reason.size == 0))) {
        link_sessions_note_unneeded_dial(bridge, session);
    }
    /* A bridge's own request for a pause says nothing about its siblings behind the same address. */
    if (session != NULL && event->kind == EVENT_REFUSED && event->retry_after_ns > 0 &&
        (event->cause == CONN_CAUSE_FRONT_BUSY || event->cause == CONN_CAUSE_FRONT_NO_BRIDGE)) {
        link_sessions_share_pause(bridge, session);
    }
}

/* Steps. */

static void
start(struct bridge *bridge, const struct event *event)
{
    bridge->started_at = bridge->now.mono;
    member_step(bridge->member, event);
    react(bridge, link_block_collect(bridge));
    BRIDGE_EACH_LINK (bridge, link) {
        link_admin_start(bridge, link);
        probes_start(bridge, link->sessions[0]);
    }
}

static void
tick(struct bridge *bridge, const struct event *event)
{
    member_step(bridge->member, event);
    cluster_health_tick(bridge);
    work_scheduler_mark_due(bridge, event);
    EACH_DIRTY_SESSION (bridge, session) {
        link_sessions_pass_dial(bridge, session);
    }
    EACH_DIRTY_SESSION (bridge, session) {
        if (!bridge->left) {
            step_session(bridge, session, event);
        }
    }
}

static void
dispatch(struct bridge *bridge, const struct event *event)
{
    switch (event->kind) {
    case EVENT_START:
        start(bridge, event);
        break;
    case EVENT_TICK:
        tick(bridge, event);
        break;
    case EVENT_ACCEPTED:
    case EVENT_OPENED:
    case EVENT_REFUSED:
    case EVENT_MESSAGE:
    case EVENT_CLOSED:
    case EVENT_CONGESTED:
    case EVENT_DRAINED:
        if (event->port == PORT_LINK) {
            step_link(bridge, event);
        } else {
            member_step(bridge->member, event);
        }
        break;
    case EVENT_STOP:
        if (event->can_hand_over) {
            member_allow_handover(bridge->member);
        }
        stopping_begin(bridge, event->for_good);
        break;
    case EVENT_RESULT:
    case EVENT_WORKER_SAID:
    case EVENT_WORKER_ENDED:
        break;
    }
}

static void
poll_session(struct bridge *bridge, struct session *session)
{
    link_admin_poll(bridge, session);
    session_poll(bridge, session);
    link_sessions_poll(bridge, session->link);
    link_search_poll(bridge, session->link);
}

/* However the session came to its state in this step. */
static void
note_state(struct bridge *bridge, struct session *session)
{
    bool link_is_up = false;
    LINK_EACH_SESSION (session->link, each) {
        link_is_up = link_is_up || link_session_shown_state(&each->protocol) == LINK_UP;
    }
    link_health_note_state(&session->link->health, link_is_up, bridge->now.mono);
    link_health_note_state(&session->protocol.stats.health,
        link_session_shown_state(&session->protocol) == LINK_UP, bridge->now.mono);
    bridge_events_watch(bridge, session);
}

/* The timers of a link count for each of its sessions. */
static struct instant
deadline_of(const struct bridge *bridge, const struct session *session)
{
    struct instant at = session_deadline(bridge, session);
    at = instant_earlier(at, link_admin_deadline(bridge, session));
    at = instant_earlier(at, table_limits_deadline(bridge, session->link));
    return instant_earlier(at, link_sessions_deadline(session->link));
}

struct instant
bridge_links_due(const struct bridge *bridge)
{
    struct instant at = INSTANT_NEVER;
    BRIDGE_EACH_SESSION (bridge, session) {
        at = instant_earlier(at, deadline_of(bridge, session));
    }
    return bridge->left ? INSTANT_NEVER : at;
}

/* More of the same table may be at hand: the tick before the next wait tells the cluster all of it in few messages. */
static bool
tells_later(const struct event *event)
{
    return event->kind == EVENT_MESSAGE && event->port == PORT_LINK;
}

/* Free what earlier steps have left. Most steps find nothing, and make no call. */
static void
tidy_up(struct bridge *bridge)
{
    if (bridge->repeats.answer_count > 0) {
        repeats_expire(&bridge->repeats, bridge->now.mono);
    }
    if (!list_empty(&bridge->calls.spent)) {
        call_table_free_spent(&bridge->calls);
    }
}

/*
 * A step that judges visits every link, so a hub does more judgements in it. Other steps leave that work to the ticks,
 * since one turn of the loop can bring a frame of each link.
 */
static uint32_t
count_judgements(const struct bridge *bridge, const struct event *event)
{
    return work_scheduler_is_full_pass(bridge, event)
               ? bridge->config.judgements_a_step * (1 + bridge->config.link_count / 16)
               : 0;
}

const struct actions *
bridge_step(struct bridge *bridge, const struct event *event, struct now now)
{
    arena_reset(&bridge->arena);
    uint64_t lost = bridge->actions.lost;
    actions_begin(&bridge->actions, &bridge->arena);
    bridge->actions.lost = lost;
    bridge->now = now;
    work_scheduler_begin_step(bridge);
    rib_set_time(bridge->rib, now);
    tidy_up(bridge);
    dispatch(bridge, event);
    if (work_scheduler_only_forwarded(bridge, event)) {
        bridge->actions.only_forwards = true;
        return &bridge->actions;
    }
    cluster_port_poll_siblings(bridge);
    siblings_expire(bridge, now.mono);
    if (work_scheduler_is_full_pass(bridge, event)) {
        work_scheduler_request_full_pass(&bridge->scheduler);
        reconfigure_step(bridge);
        BRIDGE_EACH_LINK (bridge, link) {
            link_commands_run(bridge, link);
        }
    }
    work_scheduler_visit(bridge, event, poll_session);
    rib_work(bridge->rib, count_judgements(bridge, event));
    reload_step(bridge);
    specs_step(bridge);
    topics_step(bridge);
    services_step(bridge);
    cluster_port_settle(bridge);
    rib_pass_on(bridge->rib);
    lost_providers_step(bridge);
    hold_step(bridge, event);
    cache_step(bridge);
    purges_step(bridge);
    work_scheduler_visit(bridge, event, session_flush);
    work_scheduler_visit(bridge, event, reporting_flush);
    /* A session that failed meanwhile has taken its imports along. */
    cluster_port_settle(bridge);
    work_scheduler_visit(bridge, event, note_state);
    bridge_events_step(bridge);
    if (!tells_later(event)) {
        member_flush(bridge->member);
    }
    if (bridge->stop.phase != STOP_NONE) {
        stopping_step(bridge);
    }
    work_scheduler_end_step(bridge, event, deadline_of);
    return &bridge->actions;
}

/* The wall clock may be set meanwhile: whoever is early looks again, and each step looks anyway. */
static struct instant
rules_change_at(const struct bridge *bridge, struct now now)
{
    struct wall at = rib_deadline(bridge->rib);
    if (at.ns == INT64_MAX) {
        return INSTANT_NEVER;
    }
    return instant_after(now.mono, wall_between(now.wall, at));
}

struct instant
bridge_deadline(const struct bridge *bridge, struct now now)
{
    struct instant at = member_deadline(bridge->member, now);
    at = instant_earlier(at, cluster_verdict_deadline(bridge->member));
    at = instant_earlier(at, bridge->siblings.due);
    at = instant_earlier(at, bridge->reload.due);
    at = instant_earlier(at, bridge_events_deadline(bridge));
    at = instant_earlier(at, reconfigure_deadline(bridge));
    at = instant_earlier(at, specs_deadline(bridge));
    at = instant_earlier(at, topics_deadline(bridge));
    at = instant_earlier(at, services_deadline(bridge));
    at = instant_earlier(at, rib_damping_deadline(bridge->rib));
    at = instant_earlier(at, rib_has_work(bridge->rib) ? now.mono : rules_change_at(bridge, now));
    at = instant_earlier(at, bridge->stop.phase_ends);
    at = instant_earlier(at, hold_deadline(bridge));
    at = instant_earlier(at, deliveries_deadline(&bridge->calls.deliveries));
    at = instant_earlier(at, cache_deadline(bridge));
    at = bridge->scheduler.is_unordered ? instant_earlier(at, bridge_links_due(bridge)) : at;
    return instant_earlier(at, work_scheduler_deadline(&bridge->scheduler, now));
}
