/* SPDX-License-Identifier: Apache-2.0 */
/* probes.c - see probes.h. */
#include "bridge/state/probes.h"

#include "bridge/state/bridge_state.h"

static bool
is_up(const struct session *session)
{
    return link_session_shown_state(&session->protocol) == LINK_UP;
}

void
probes_start(struct bridge *bridge, struct session *session)
{
    const struct bridge_link_config *config = &session->link->config;
    for (uint32_t i = 0; i < config->probe_count; i++) {
        probe_init(&session->probes.list[i], &config->probes[i], bridge->now.mono);
    }
}

static bool
same_probes(const struct bridge_link_config *a, const struct bridge_link_config *b)
{
    bool same = a->probe_count == b->probe_count;
    for (uint32_t i = 0; same && i < a->probe_count; i++) {
        same = span_equal(a->probes[i].function, b->probes[i].function) &&
               span_equal(a->probes[i].args, b->probes[i].args);
    }
    return same;
}

void
probes_reconfigure(
    struct bridge *bridge, struct session *session, const struct bridge_link_config *config)
{
    bool same = same_probes(&session->link->config, config);
    session->probes.generation += !same;
    for (uint32_t i = 0; i < config->probe_count; i++) {
        struct probe *probe = &session->probes.list[i];
        struct instant next_at = instant_after(bridge->now.mono, config->probes[i].every_ns);
        if (!same) {
            probe_init(probe, &config->probes[i], bridge->now.mono);
            next_at = bridge->now.mono;
        }
        probe->next_at = instant_earlier(probe->next_at, next_at);
    }
    if (!same && session_id_number(session->id) < session->link->session_count) {
        rib_doubt_session(bridge->rib, session->id, false);
    }
}

struct instant
probes_due_at(const struct session *session, uint32_t index)
{
    const struct probe *probe = &session->probes.list[index];
    bool has_come_up = is_up(session) && !session->probes.was_up;
    if (!session_is_in_use(session)) {
        return INSTANT_NEVER;
    }
    return has_come_up && !probe->under_way ? (struct instant){ .ns = 0 } : probe_deadline(probe);
}

struct instant
probes_deadline(const struct bridge *bridge, const struct session *session)
{
    struct instant at = INSTANT_NEVER;
    for (uint32_t i = 0; i < session->link->config.probe_count && !bridge->stopping; i++) {
        at = instant_earlier(at, probes_due_at(session, i));
    }
    return at;
}

static uint32_t
number_of(const struct session *session, uint32_t index)
{
    return session->probes.generation * PROBES_MAX + index + 1;
}

uint32_t
probes_begin(struct bridge *bridge, struct session *session, uint32_t index)
{
    probe_begin(
        &session->probes.list[index], &session->link->config.probes[index], bridge->now.mono);
    return number_of(session, index);
}

void
probes_note_polled(struct session *session)
{
    session->probes.was_up = is_up(session);
}

static void
update_state(struct bridge *bridge, const struct session *session)
{
    bool failing = false;
    for (uint32_t i = 0; i < session->link->config.probe_count; i++) {
        failing = failing || session->probes.list[i].failing;
    }
    rib_doubt_session(bridge->rib, session->id, failing);
}

/* false: a reload has replaced the probe since its call began. */
static bool
find_index(const struct session *session, uint32_t number, uint32_t *index)
{
    *index = (number - 1) % PROBES_MAX;
    return number == number_of(session, *index) && *index < session->link->config.probe_count;
}

void
probes_end(struct bridge *bridge, struct session *session, uint32_t number,
    enum probe_result result, struct span text)
{
    uint32_t index;
    if (!find_index(session, number, &index)) {
        return;
    }
    const struct probe_config *config = &session->link->config.probes[index];
    struct probe *probe = &session->probes.list[index];
    /* The next call is due sooner than the timeout of this one. */
    work_scheduler_mark(bridge, session);
    switch (probe_end(probe, config, result, bridge->now.mono)) {
    case PROBE_UNCHANGED:
        return;
    case PROBE_FAILS:
        LOG_WARN(bridge->log, "link.probe_failed", LOG_SPAN("link", session_name(session)),
            LOG_SPAN("function", config->function), LOG_TEXT("result", probe_result_name(result)),
            LOG_SPAN("text", text),
            LOG_TEXT("advice",
                "other links with the same functions are preferred until the probe succeeds"));
        break;
    case PROBE_RECOVERS:
        LOG_INFO(bridge->log, "link.probe_ok", LOG_SPAN("link", session_name(session)),
            LOG_SPAN("function", config->function), LOG_MS("took_ms", probe->last_ns));
        break;
    }
    update_state(bridge, session);
}

void
probes_clear_failures(struct bridge *bridge, struct session *session)
{
    for (uint32_t i = 0; i < session->link->config.probe_count; i++) {
        probe_clear_failures(
            &session->probes.list[i], &session->link->config.probes[i], bridge->now.mono);
    }
    update_state(bridge, session);
}

void
probes_swap_failures(struct bridge *bridge, struct session *a, struct session *b)
{
    CHECK(a->link == b->link);
    for (uint32_t i = 0; i < a->link->config.probe_count; i++) {
        probe_swap_failures(&a->probes.list[i], &b->probes.list[i]);
    }
    update_state(bridge, a);
    update_state(bridge, b);
}

static enum probe_result
result_of(const struct call_error *error)
{
    switch (error->code) {
    case CALL_LINK_DOWN:
        /* Said by the far side it is another link, behind it. */
        return error->side == CALL_NEAR ? PROBE_LINK_DOWN : PROBE_FAILED;
    case CALL_DRAINING:
        return PROBE_LINK_DOWN;
    case CALL_DEADLINE_EXCEEDED:
    case CALL_TIMED_OUT:
        return PROBE_TIMEOUT;
    case CALL_NOT_FOUND:
        return PROBE_ABSENT;
    case CALL_INVALID:
    case CALL_POLICY_REJECTED:
    case CALL_RATE_LIMITED:
    case CALL_OVERLOADED:
    case CALL_PAYLOAD_TOO_LARGE:
    case CALL_LOOP:
    case CALL_BREAKER_OPEN:
    case CALL_REMOTE_FAILED:
        return PROBE_FAILED;
    }
    return PROBE_FAILED;
}

void
probes_fail(
    struct bridge *bridge, struct session *session, uint32_t number, const struct call_error *error)
{
    bool is_throttled = error->side == CALL_NEAR && error->rule.size > 0 &&
                        (error->code == CALL_RATE_LIMITED || error->code == CALL_OVERLOADED);
    uint32_t index;
    if (!is_throttled) {
        probes_end(bridge, session, number, result_of(error), error->text);
    } else if (find_index(session, number, &index)) {
        probe_end_unsent(&session->probes.list[index], bridge->now.mono);
        work_scheduler_mark(bridge, session);
    }
}
