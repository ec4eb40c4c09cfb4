/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge.c - the engine: which room an event is for, and the order of a step.
 *
 * A step: the event's room acts, and what a new policy leaves to judge is done for a while; then the cluster is shown what
 * the RIB has chosen (cluster_port_settle), held calls go on (hold_step), the links are told what
 * changed (link_port_flush), then the cluster (member_flush). So whatever came in goes out in the same step; but what
 * a link brought to the cluster with the next tick, which is due at once. A step that only passes a call on
 * ends with that.
 */
#include "bridge/bridge.h"

#include "bridge/bridge_state.h"
#include "bridge/calls/hold.h"
#include "bridge/calls/probe_calls.h"
#include "bridge/looking.h"
#include "bridge/ports/cluster_port.h"
#include "bridge/ports/link_port.h"
#include "bridge/ports/siblings.h"
#include "bridge/ports/specs.h"
#include "bridge/reconfigure.h"
#include "bridge/stopping.h"
#include "core/limits.h"

/* What we compose in one piece: a batch of announcements with long names, or the head of a call. */
#define BRIDGE_COMPOSE_MAX ((size_t)4 * 1024 * 1024)

#define CLOSE_NO_LINK 0 /* links have no close codes */

/* Only an operator can help whoever no link is configured for, and each handshake costs us more than it. */
#define NOT_WANTED_PAUSE_NS (30 * SEC_NS)

/* Links may come later (reconfigure.h), and events point into ports: there is room for all from the beginning. */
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

static bool
create_links(struct bridge *bridge)
{
    struct bridge_config *config = &bridge->config;
    bridge->policies = take(bridge, sizeof(struct policy *));
    bridge->link_federations = take(bridge, sizeof(struct span));
    bridge->links = take(bridge, sizeof(struct bridge_link_config));
    bridge->ports = take(bridge, sizeof(struct link_port));
    bridge->looking.touched = take(bridge, sizeof(uint32_t));
    bridge->topics.exporting = take(bridge, sizeof(uint32_t));
    if (bridge->topics.exporting == NULL || bridge->policies == NULL ||
        bridge->link_federations == NULL || bridge->links == NULL || bridge->ports == NULL ||
        bridge->looking.touched == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < config->link_count; i++) {
        bridge->links[i] = config->links[i];
        bridge->policies[i] = config->links[i].policy;
        bridge->link_federations[i] = config->links[i].session.federation;
        link_port_init(bridge, i);
    }
    config->links = bridge->links;
    return true;
}

static bool
create_tables(struct bridge *bridge)
{
    const struct bridge_config *config = &bridge->config;
    uint32_t count = config->link_count;
    if (!create_links(bridge)) {
        return false;
    }
    struct rib_config rib = {
        .mem = &bridge->mem,
        .log = bridge->log,
        .hash_key = bridge->hash_key,
        .federation = config->federation,
        .link_count = count,
        .link_room = config->link_room,
        .policies = bridge->policies,
        .link_federations = bridge->link_federations,
        .damping = config->function_damping,
        .hold_down_ns = config->hold_down_ns,
        .advertisement_interval_ns = config->advertisement_interval_ns,
        .owner = bridge,
        .is_served = cluster_port_serves,
        .is_exact = cluster_port_is_exact,
        .standing = siblings_standing,
    };
    bridge->rib = rib_create(&rib);
    struct member_events events = cluster_port_events(bridge);
    bridge->member = member_create(
        &config->member, &bridge->mem, bridge->hash_key, &events, bridge->log, &bridge->prng);
    if (bridge->rib == NULL || bridge->member == NULL) {
        return false;
    }
    bridge->breakers = member_breakers(bridge->member);
    bridge->breakers->config = config->breaker;
    rib_use_catalog(bridge->rib, member_catalog(bridge->member));
    bool whole = true;
    for (uint32_t i = 0; i < count; i++) {
        rib_share_limits(bridge->rib, i, bridge_group_leader(bridge, i));
        whole = whole && call_limits_replace(&bridge->ports[i].limits, bridge->policies[i],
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
    mem_init(&mem, config->memory_max);
    struct bridge *bridge = mem_take(&mem, sizeof(*bridge));
    if (bridge == NULL) {
        return NULL;
    }
    bridge->config = *config;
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
    heap_init(&bridge->looking.due, &bridge->mem);
    call_table_init(&bridge->calls, &bridge->mem, hash_key);
    bridge->calls.link_count = config->link_count;
    list_init(&bridge->hold.cursor);
    siblings_init(bridge);
    topics_init_bridge(bridge);
    services_init_bridge(bridge);
    fifo_init(&bridge->traces, &bridge->mem);
    repeats_init(&bridge->repeats, &bridge->mem, hash_key);
    bridge_events_init(bridge);
    if (!create_tables(bridge) || !reload_init(bridge)) {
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
    call_table_destroy(&bridge->calls);
    repeats_destroy(&bridge->repeats);
    fifo_destroy(&bridge->traces);
    bridge_events_destroy(bridge);
    for (uint32_t i = 0; bridge->ports != NULL && i < count; i++) {
        if (bridge->ports[i].session.log != NULL) {
            link_port_destroy(bridge, i);
        }
    }
    topics_destroy_bridge(bridge);
    services_destroy_bridge(bridge);
    heap_destroy(&bridge->looking.due);
    give(bridge, bridge->topics.exporting, sizeof(uint32_t));
    give(bridge, bridge->looking.touched, sizeof(uint32_t));
    give(bridge, bridge->ports, sizeof(struct link_port));
    give(bridge, bridge->links, sizeof(struct bridge_link_config));
    give(bridge, bridge->policies, sizeof(struct policy *));
    give(bridge, bridge->link_federations, sizeof(struct span));
    buf_destroy(&bridge->out);
    json_tape_destroy(&bridge->tape);
    arena_destroy(&bridge->arena);
    struct mem mem = bridge->mem;
    CHECK(mem.used == sizeof(*bridge)); /* everything else came back */
    mem_give(&mem, bridge, sizeof(*bridge));
}

/* Which link an event is for. */

/*
 * The member of a group for a bridge that dials in: the one that has this bridge or had it last, else a free one.
 * false: all members have other bridges.
 */
static bool
find_member(const struct bridge *bridge, const struct link_identity *identity, uint32_t *link)
{
    uint32_t group = bridge->links[*link].group;
    int best = 0;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        const struct link_session *session = &bridge->ports[i].session;
        bool suspended = link_session_is_suspended(session);
        bool idle = session->conn.v == 0;
        bool known = span_equal(session->last_bridge, identity->bridge);
        bool awaited = !instant_reached(session->restart_until, bridge->now.mono);
        bool has = (known && (!idle || awaited)) ||
                   link_session_is_suspended_with(session, identity->bridge);
        int rank = has ? 4 : known ? 3 : idle ? 2 - suspended : 0;
        if (bridge->links[i].group == group && rank > best) {
            best = rank;
            *link = i;
        }
    }
    return best > 0;
}

static bool
find_link(struct bridge *bridge, const struct event *event, uint32_t *link)
{
    uint16_t *guess = &bridge->link_of_conn[event->conn.v % BRIDGE_GUESSES];
    if (*guess < bridge->config.link_count &&
        link_session_owns(&bridge->ports[*guess].session, event)) {
        *link = *guess;
        return true;
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (link_session_owns(&bridge->ports[i].session, event)) {
            *link = i;
            *guess = (uint16_t)i;
            return true;
        }
    }
    if (event->kind != EVENT_ACCEPTED) {
        return false;
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        const struct link_session_config *config = &bridge->config.links[i].session;
        if (span_equal(config->federation, event->identity.federation) &&
            (config->bridge.size == 0 || span_equal(config->bridge, event->identity.bridge))) {
            *link = i;
            return bridge->links[i].group == 0 || find_member(bridge, &event->identity, link);
        }
    }
    return false;
}

static void
refuse_link(struct bridge *bridge, const struct event *event)
{
    const char *text = "no link is configured for your federation";
    const char *advice = "no link is configured for this federation; add one or tell its owner";
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (bridge_link_is_there(bridge, i) &&
            span_equal(bridge->links[i].session.federation, event->identity.federation)) {
            text = advice = bridge->links[i].group != 0
                                ? "the link is full: all places of max_bridges are taken"
                                : "the link to this federation is for another bridge";
        }
    }
    bridge->links_refused++;
    LOG_WARN(bridge->log, "link.not_wanted", LOG_SPAN("federation", event->identity.federation),
        LOG_SPAN("bridge", event->identity.bridge), LOG_SPAN("address", event->address),
        LOG_TEXT("advice", advice));
    struct link_error error = {
        .code = LINK_ERROR_NOT_WANTED,
        .text = span_from_text(text),
        .retry_after_ns = NOT_WANTED_PAUSE_NS,
    };
    buf_reset(&bridge->out);
    link_encode_error(&bridge->out, &error);
    bridge_send_composed(bridge, event->conn);
    actions_close(&bridge->actions, event->conn, CLOSE_NO_LINK, error.text);
}

static void
step_link(struct bridge *bridge, const struct event *event)
{
    uint32_t link;
    bool found = find_link(bridge, event, &link);
    /*
     * While a dial was under way, its session may have given it up, or its bridge may have dialed in to another member.
     * Where our dial should survive such a crossing, the transport has refused the other one (link_group.c).
     */
    bool unneeded = event->kind == EVENT_OPENED &&
                    (!found || !bridge_group_may_hold(bridge, bridge->links[link].session.name,
                                   event->identity.bridge));
    if (unneeded) {
        actions_close(&bridge->actions, event->conn, CLOSE_NO_LINK, SPAN("not needed any more"));
    }
    if (found) {
        /* A refusal without a reason tells the member that it found no bridge that the group lacks. */
        const struct event spare = {
            .kind = EVENT_REFUSED, .port = PORT_LINK, .ticket = event->ticket
        };
        bridge_touch(bridge, link);
        link_port_step(bridge, link, unneeded ? &spare : event);
    } else if (event->kind == EVENT_ACCEPTED) {
        refuse_link(bridge, event);
    }
}

/* Steps. */

static void
start(struct bridge *bridge, const struct event *event)
{
    bridge->started_at = bridge->now.mono;
    member_step(bridge->member, event);
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        link_session_start(&bridge->ports[i].session, bridge->now, &bridge->actions);
        probe_calls_start(bridge, i);
    }
}

/* The first free member of a group dials, so that a partner's only bridge is at "eu" and not at "eu~4". */
static void
pass_dial_forward(struct bridge *bridge, uint32_t link)
{
    for (uint32_t i = bridge_group_leader(bridge, link); i < link; i++) {
        if (bridge->links[i].group == bridge->links[link].group &&
            link_session_pass_dial(
                &bridge->ports[link].session, &bridge->ports[i].session, bridge->now.mono)) {
            bridge_touch(bridge, i);
            return;
        }
    }
}

static void
tick(struct bridge *bridge, const struct event *event)
{
    member_step(bridge->member, event);
    looking_touch_due(bridge, event);
    for (uint32_t i = 0; i < bridge->looking.touched_count; i++) {
        pass_dial_forward(bridge, bridge->looking.touched[i]);
    }
    for (uint32_t i = 0; i < bridge->looking.touched_count && !bridge->left; i++) {
        link_port_step(bridge, bridge->looking.touched[i], event);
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

/* However the session came to its state in this step. */
static void
note_state(struct bridge *bridge, uint32_t link)
{
    struct link_session *session = &bridge->ports[link].session;
    link_health_note_state(
        &session->stats.health, link_session_shown_state(session) == LINK_UP, bridge->now.mono);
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

const struct actions *
bridge_step(struct bridge *bridge, const struct event *event, struct now now)
{
    arena_reset(&bridge->arena);
    uint64_t lost = bridge->actions.lost;
    actions_begin(&bridge->actions, &bridge->arena);
    bridge->actions.lost = lost;
    bridge->now = now;
    looking_begin(bridge);
    rib_set_time(bridge->rib, now);
    tidy_up(bridge);
    dispatch(bridge, event);
    if (looking_is_done(bridge, event)) {
        return &bridge->actions;
    }
    siblings_expire(bridge, now.mono);
    if (looking_is_at_all(bridge, event)) {
        bridge->looking.at_all = true;
        reconfigure_step(bridge);
    }
    looking_look(bridge, event, link_command_step);
    looking_look(bridge, event, link_port_watch);
    /* Such a step visits every link, so a hub does more judgements in it. */
    rib_work(bridge->rib, bridge->config.judgements_a_step * (1 + bridge->config.link_count / 16));
    reload_step(bridge);
    specs_step(bridge);
    topics_step(bridge);
    services_step(bridge);
    cluster_port_settle(bridge);
    rib_pass_on(bridge->rib);
    hold_step(bridge);
    looking_look(bridge, event, link_port_flush);
    looking_look(bridge, event, link_report_tell);
    /* A session that failed meanwhile has taken its imports along. */
    cluster_port_settle(bridge);
    looking_look(bridge, event, note_state);
    looking_look(bridge, event, bridge_events_watch);
    bridge_events_step(bridge);
    if (!tells_later(event)) {
        member_flush(bridge->member);
    }
    if (bridge->stop.phase != STOP_NONE) {
        stopping_step(bridge);
    }
    looking_end(bridge, event);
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
    at = instant_earlier(at, bridge->reload.due);
    at = instant_earlier(at, bridge_events_deadline(bridge));
    at = instant_earlier(at, reconfigure_deadline(bridge));
    at = instant_earlier(at, specs_deadline(bridge));
    at = instant_earlier(at, instant_earlier(bridge->topics.due, services_deadline(bridge)));
    at = instant_earlier(at, rib_damping_deadline(bridge->rib));
    at = instant_earlier(at, rib_has_work(bridge->rib) ? now.mono : rules_change_at(bridge, now));
    at = instant_earlier(at, bridge->stop.phase_ends);
    at = instant_earlier(at, hold_deadline(bridge));
    return instant_earlier(at, looking_deadline(bridge, now));
}
