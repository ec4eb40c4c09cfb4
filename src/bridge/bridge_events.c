/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_events.c - keeping the last events, and noticing what nobody reports: states of links, and clocks. */
#include "bridge/bridge_events.h"

#include "base/reason.h"
#include "bridge/bridge_state.h"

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

/* Without memory it is not kept; its number shows that there was one. */
static void
note(struct bridge *bridge, const struct bridge_event *event, struct wall now)
{
    struct fifo *events = &bridge->events.kept[event->kind];
    uint64_t number = rib_take_event_number(bridge->rib);
    size_t size = event->text.size + event->function.size + event->rule.size + event->hop.size;
    uint32_t owner = event->link == BRIDGE_EVENT_NO_LINK ? 0 : event->link + 1;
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
bridge_older_event(const struct bridge_event *event)
{
    return fifo_older(event);
}

void
bridge_note_reload(struct bridge *bridge, const char *outcome, struct span author, struct wall now)
{
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_RELOAD,
        .link = BRIDGE_EVENT_NO_LINK,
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
        .link = BRIDGE_EVENT_NO_LINK,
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
    if (call->link != BRIDGE_EVENT_NO_LINK) {
        struct link_port *port = &bridge->ports[call->link];
        first_of_link = port->failure_told_until.ns != events->calls_until.ns;
        port->failure_told_until = events->calls_until;
    }
    if (events->calls_told >= BRIDGE_CALL_EVENTS_A_SECOND && !first_of_link) {
        events->calls_more++;
        return;
    }
    events->calls_told++;
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_CALL,
        .link = call->link,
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
    if (call->link == BRIDGE_EVENT_NO_LINK) {
        return;
    }
    struct bridge_link_stats *link = &bridge->ports[call->link].stats;
    struct bridge_call_stats *stats =
        call->direction == POLICY_EXPORT ? &link->from_link : &link->to_link;
    uint64_t took_ns = instant_between(call->started_at, bridge->now.mono);
    stats->by_result[call->result]++;
    stats->buckets[bridge_call_bucket(took_ns)]++;
    stats->sum_ns += took_ns;
}

/* ---- Links ---- */

/* A session that begins or drains is what it was before. */
static enum bridge_event_link
state_of(const struct link_port *port)
{
    const struct link_session *session = &port->session;
    switch (link_session_shown_state(session)) {
    case LINK_UP:
        return BRIDGE_EVENT_LINK_UP;
    case LINK_GREETING:
    case LINK_SYNCING:
    case LINK_DRAINING:
        return port->told;
    case LINK_DOWN:
        break;
    }
    if (link_session_is_suspended(session)) {
        return BRIDGE_EVENT_LINK_SUSPENDED;
    }
    /* At the start nobody has tried yet. */
    bool is_new = port->told == BRIDGE_EVENT_LINK_NEW && session->stats.last_reason[0] == '\0';
    return is_new ? BRIDGE_EVENT_LINK_NEW : BRIDGE_EVENT_LINK_DOWN;
}

static void
watch_link(struct bridge *bridge, uint32_t link)
{
    static const char *const names[] = { "new", "up", "suspended", "down" };
    struct link_port *port = &bridge->ports[link];
    const struct link_session *session = &port->session;
    enum bridge_event_link state = state_of(port);
    if (state == port->told) {
        return;
    }
    bool had_session = port->told != BRIDGE_EVENT_LINK_NEW;
    bool is_up = state == BRIDGE_EVENT_LINK_UP;
    port->told = state;
    /* An unused place of max_bridges is not a link that went down. */
    if (!had_session && !is_up && bridge_link_stats(bridge, link).spare) {
        return;
    }
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_LINK,
        .link = link,
        .reason = names[state],
        .text = is_up ? session->far.bridge : span_from_text(session->stats.last_reason),
        .will = is_up                      ? BRIDGE_WILL_NOBODY
                : session->stopping        ? BRIDGE_WILL_HERE
                : session->stats.ended_far ? BRIDGE_WILL_FAR
                                           : BRIDGE_WILL_NOBODY,
    };
    note(bridge, &event, bridge->now.wall);
}

/* ---- Clocks ---- */

static void
note_clock(struct bridge *bridge, uint32_t link, const char *reason, int64_t offset_ns)
{
    struct reason text;
    int64_t ms = (offset_ns < 0 ? -offset_ns : offset_ns) / (int64_t)MS_NS;
    bool is_far = link != BRIDGE_EVENT_NO_LINK;
    reason_set(&text, "%s %lld.%03lld s %s",
        is_far ? "the partner's clock is" : "the clock was set", (long long)ms / 1000,
        (long long)ms % 1000,
        is_far ? (offset_ns < 0 ? "behind" : "ahead") : (offset_ns < 0 ? "back" : "forward"));
    const struct bridge_event event = {
        .kind = BRIDGE_EVENT_CLOCK,
        .link = link,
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
        note_clock(bridge, BRIDGE_EVENT_NO_LINK, "set", step_ns);
    }
}

static void
watch_far_clock(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    const struct link_health *health = &port->session.stats.health;
    int64_t offset_ns = 0;
    if (health->clock_warned == port->clock_told || !link_health_clock_offset(health, &offset_ns)) {
        return;
    }
    port->clock_told = health->clock_warned;
    note_clock(bridge, link, health->clock_warned ? "offset" : "agrees", offset_ns);
}

void
bridge_events_watch(struct bridge *bridge, uint32_t link)
{
    watch_link(bridge, link);
    watch_far_clock(bridge, link);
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
