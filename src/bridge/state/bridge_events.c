/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_events.c - keeping the last events, and noticing what nobody reports: states of links, and clocks. */
#include "bridge/state/bridge_events.h"

#include "base/reason.h"
#include "bridge/state/bridge_state.h"

/* The wall clock may be slewed, and is read a moment after the other one. */
#define CLOCK_STEP_MIN_NS (2 * (int64_t)SEC_NS)

void
bridge_events_init(struct bridge *bridge)
{
    for (int kind = 0; kind < BRIDGE_EVENT_KIND_COUNT; kind++) {
        fifo_init(&bridge->events.kept[kind], &bridge->mem);
    }
}

void
bridge_events_destroy(struct bridge *bridge)
{
    for (int kind = 0; kind < BRIDGE_EVENT_KIND_COUNT; kind++) {
        fifo_destroy(&bridge->events.kept[kind]);
    }
}

static uint32_t
owner_of(uint32_t session)
{
    return session == SESSION_NONE ? 0 : session_id_link(session) + 1;
}

/* Without memory it is not kept; its number shows that there was one. */
static void
note(struct bridge *bridge, const struct bridge_event *event, struct wall now)
{
    struct fifo *events = &bridge->events.kept[event->kind];
    uint64_t number = rib_take_event_number(bridge->rib);
    size_t size = event->text.size + event->function.size + event->rule.size + event->hop.size;
    uint32_t owner = owner_of(event->session);
    if (events->count == BRIDGE_EVENTS_MAX) {
        fifo_pop(events, owner);
    }
    struct bridge_event *kept = fifo_push(events, owner, sizeof(*kept) + size);
    if (kept == NULL) {
        return;
    }
    struct packer packer = pack_into(kept + 1, size);
    *kept = *event;
    kept->number = number;
    kept->at = now;
    kept->text = pack_text(&packer, event->text);
    kept->function = pack_text(&packer, event->function);
    kept->rule = pack_text(&packer, event->rule);
    kept->hop = pack_text(&packer, event->hop);
    pack_done(&packer);
}

const struct bridge_event *
bridge_newest_event(const struct bridge *bridge, enum bridge_event_kind kind)
{
    return fifo_newest(&bridge->events.kept[kind]);
}

const struct bridge_event *
bridge_first_event_after_drop(
    const struct bridge *bridge, enum bridge_event_kind kind, uint32_t session)
{
    return fifo_first_after_drop(&bridge->events.kept[kind], owner_of(session));
}

const struct bridge_event *
bridge_older_event(const struct bridge_event *event)
{
    return fifo_older(event);
}

void
bridge_note_reload(struct bridge *bridge, const char *outcome, struct span author, struct wall now)
{
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_RELOAD,
        .session = SESSION_NONE,
        .reason = outcome,
        .text = author,
    };
    note(bridge, &event, now);
}

void
bridge_restore_event(struct bridge *bridge, const struct bridge_event *event)
{
    note(bridge, event, event->at);
}

void
bridge_restore_function_event(struct bridge *bridge, const struct rib_event *event)
{
    rib_restore_event(bridge->rib, event);
}

void
bridge_observe_calls(struct bridge *bridge, struct call_observer observer)
{
    bridge->observer = observer;
}

/* ---- Failed calls ---- */

/* The second is over, and so many failed that were not told. */
static void
tell_more_calls(struct bridge *bridge)
{
    struct bridge_events *events = &bridge->events;
    if (!instant_reached(events->calls_until, bridge->now.mono)) {
        return;
    }
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_CALL,
        .session = SESSION_NONE,
        .reason = "more",
        .more = events->calls_more,
    };
    if (event.more > 0) {
        note(bridge, &event, bridge->now.wall);
    }
    events->calls_told = 0;
    events->calls_more = 0;
}

static void
note_failed_call(struct bridge *bridge, const struct call_record *call)
{
    const struct call_error *error = call->error;
    struct bridge_events *events = &bridge->events;
    tell_more_calls(bridge);
    if (events->calls_told == 0) {
        events->calls_until = instant_after(bridge->now.mono, SEC_NS);
    }
    bool first_of_link = false;
    if (call->session != SESSION_NONE) {
        struct link *link = bridge_session(bridge, call->session)->link;
        first_of_link = link->failure_logged_until.ns != events->calls_until.ns;
        link->failure_logged_until = events->calls_until;
    }
    if (events->calls_told >= BRIDGE_CALL_EVENTS_A_SECOND && !first_of_link) {
        events->calls_more++;
        return;
    }
    events->calls_told++;
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_CALL,
        .session = call->session,
        .reason = call_code_name(error->code),
        .text = error->text,
        .direction = call->direction,
        .function = call->function,
        .rule = error->rule,
        .hop = error->hop,
        .code = error->code,
        .took_ns = instant_between(call->started_at, bridge->now.mono),
    };
    note(bridge, &event, bridge->now.wall);
}

uint32_t
bridge_call_bucket(uint64_t took_ns)
{
    static const uint64_t bounds_us[] = BRIDGE_CALL_BUCKETS;
    uint32_t bucket = 0;
    while (bucket < BRIDGE_CALL_BUCKET_COUNT && took_ns > bounds_us[bucket] * US_NS) {
        bucket++;
    }
    return bucket;
}

void
bridge_record_call(struct bridge *bridge, const struct call_record *call)
{
    if (bridge->observer.ended != NULL) {
        bridge->observer.ended(bridge->observer.owner, call, bridge->now);
    }
    if (call->error != NULL) {
        note_failed_call(bridge, call);
    }
    if (call->session == SESSION_NONE) {
        return;
    }
    struct link_counters *counters = &bridge_session(bridge, call->session)->counters;
    struct bridge_call_stats *stats =
        call->direction == POLICY_EXPORT ? &counters->from_link : &counters->to_link;
    uint64_t took_ns = instant_between(call->started_at, bridge->now.mono);
    stats->by_result[call->result]++;
    stats->buckets[bridge_call_bucket(took_ns)]++;
    stats->sum_ns += took_ns;
    if (call->cached.use != CACHE_UNUSED) {
        cache_counters_add(&counters->cache, &call->cached);
    }
}

/* ---- Links ---- */

/* A session that begins or drains is what it was before. */
static enum bridge_event_link
state_of(const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    switch (link_session_shown_state(protocol)) {
    case LINK_UP:
        return BRIDGE_EVENT_LINK_UP;
    case LINK_GREETING:
    case LINK_SYNCING:
    case LINK_DRAINING:
        return session->events.state;
    case LINK_DOWN:
        break;
    }
    if (link_session_is_suspended(protocol)) {
        return BRIDGE_EVENT_LINK_SUSPENDED;
    }
    /* At the start nobody has tried yet. */
    bool is_new =
        session->events.state == BRIDGE_EVENT_LINK_NEW && protocol->stats.last_reason[0] == '\0';
    return is_new ? BRIDGE_EVENT_LINK_NEW : BRIDGE_EVENT_LINK_DOWN;
}

static void
watch_link(struct bridge *bridge, struct session *session)
{
    static const char *const names[] = { "new", "up", "suspended", "down" };
    const struct link_session *protocol = &session->protocol;
    enum bridge_event_link state = state_of(session);
    if (state == session->events.state) {
        return;
    }
    bool had_session = session->events.state != BRIDGE_EVENT_LINK_NEW;
    bool is_up = state == BRIDGE_EVENT_LINK_UP;
    session->events.state = state;
    bridge->events.link_changes++;
    /* A session that never had a bridge is not a link that went down. */
    if (!had_session && !is_up && session_is_vacant(session)) {
        return;
    }
    struct reason text;
    reason_set(&text, "%s",
        state == BRIDGE_EVENT_LINK_SUSPENDED ? protocol->greeted_end.reason
                                             : protocol->stats.last_reason);
    if (session->link->config.max_bridges > 1 && protocol->last_bridge.size > 0) {
        reason_add(&text, " (bridge %.*s)", SPAN_ARGS(protocol->last_bridge));
    }
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_LINK,
        .session = session->id,
        .reason = names[state],
        .text = is_up ? protocol->far.bridge : span_from_text(text.text),
        .will = is_up                       ? BRIDGE_WILL_NOBODY
                : protocol->stopping        ? BRIDGE_WILL_HERE
                : protocol->stats.ended_far ? BRIDGE_WILL_FAR
                                            : BRIDGE_WILL_NOBODY,
    };
    note(bridge, &event, bridge->now.wall);
}

void
bridge_events_note_accepted(struct bridge *bridge, const struct session *session)
{
    const struct link_endpoint *remote = &session->protocol.stats.far_endpoint;
    struct reason text;
    reason_set(&text, "%.*s from %s, certificate %s", SPAN_ARGS(session->protocol.far.bridge),
        remote->address, remote->certificate.serial);
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_LINK,
        .session = session->id,
        .reason = "accepted",
        .text = span_from_text(text.text),
    };
    note(bridge, &event, bridge->now.wall);
}

/* ---- Clocks ---- */

static void
note_clock(struct bridge *bridge, uint32_t session, const char *reason, int64_t offset_ns)
{
    struct reason text;
    int64_t ms = (offset_ns < 0 ? -offset_ns : offset_ns) / (int64_t)MS_NS;
    bool is_far = session != SESSION_NONE;
    reason_set(&text, "%s %lld.%03lld s %s",
        is_far ? "the partner's clock is" : "the clock was set", (long long)ms / 1000,
        (long long)ms % 1000,
        is_far ? (offset_ns < 0 ? "behind" : "ahead") : (offset_ns < 0 ? "back" : "forward"));
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_CLOCK,
        .session = session,
        .reason = reason,
        .text = span_from_text(text.text),
    };
    note(bridge, &event, bridge->now.wall);
}

/* The other clock runs evenly, so the distance between both changes only when the wall clock is set. */
static void
watch_own_clock(struct bridge *bridge)
{
    struct bridge_events *events = &bridge->events;
    int64_t clock_ns = bridge->now.wall.ns - (int64_t)bridge->now.mono.ns;
    int64_t step_ns = events->clock_is_known ? clock_ns - events->clock_ns : 0;
    events->clock_is_known = true;
    events->clock_ns = clock_ns;
    if (step_ns > CLOCK_STEP_MIN_NS || step_ns < -CLOCK_STEP_MIN_NS) {
        note_clock(bridge, SESSION_NONE, "set", step_ns);
    }
}

static void
watch_far_clock(struct bridge *bridge, struct session *session)
{
    const struct link_health *health = &session->protocol.stats.health;
    int64_t offset_ns = 0;
    if (health->clock_warned == session->events.clock_differs ||
        !link_health_clock_offset(health, &offset_ns)) {
        return;
    }
    session->events.clock_differs = health->clock_warned;
    note_clock(bridge, session->id, health->clock_warned ? "offset" : "agrees", offset_ns);
}

void
bridge_events_watch(struct bridge *bridge, struct session *session)
{
    watch_link(bridge, session);
    watch_far_clock(bridge, session);
}

void
bridge_events_step(struct bridge *bridge)
{
    watch_own_clock(bridge);
    if (bridge->events.calls_more > 0) {
        tell_more_calls(bridge);
    }
}

struct instant
bridge_events_deadline(const struct bridge *bridge)
{
    return bridge->events.calls_more > 0 ? bridge->events.calls_until : INSTANT_NEVER;
}
