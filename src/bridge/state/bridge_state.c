/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_state.c - what the files of the engine share: composing, and the errors of limits. */
#include "bridge/state/bridge_state.h"

bool
bridge_send_table(struct bridge *bridge, struct session *session)
{
    if (bridge->out.overflowed || !link_session_wants_table(&session->protocol)) {
        return false;
    }
    bool sent = link_session_send_table(
        &session->protocol, buf_span(&bridge->out), 0, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
    return sent;
}

struct span
bridge_composed(struct bridge *bridge)
{
    if (bridge->out.overflowed) {
        bridge->actions.lost++;
        return SPAN_NONE;
    }
    struct span copy = arena_copy(&bridge->arena, buf_span(&bridge->out));
    bridge->actions.lost += copy.data == NULL;
    return copy;
}

void
bridge_send_composed(struct bridge *bridge, struct conn_id conn)
{
    struct span frame = bridge_composed(bridge);
    if (frame.size > 0) {
        actions_send(&bridge->actions, conn, frame);
    }
}

struct call_error
bridge_call_error(const struct bridge *bridge, enum call_code code, const char *text)
{
    return (struct call_error){
        .code = code, .text = span_from_text(text), .hop = bridge->config.name
    };
}

struct call_error
bridge_overload_error(const struct bridge *bridge)
{
    struct call_error error = bridge_call_error(bridge, CALL_OVERLOADED, MEMBER_TEXT_OVERLOADED);
    error.not_run = true;
    return error;
}

struct call_error
bridge_limit_error(struct bridge *bridge, const struct call_limit *limit,
    enum call_limit_result result, uint64_t amount)
{
    buf_reset(&bridge->out);
    call_limit_explain(&bridge->out, limit, result, amount, bridge->now.mono);
    struct span text = bridge_composed(bridge);
    return (struct call_error){
        .code = call_limit_code(result),
        .side = limit->direction == POLICY_IMPORT ? CALL_NEAR : CALL_FAR,
        .text = text.size > 0 ? text : SPAN("more than the policy allows"),
        .hop = bridge->config.name,
        .rule = limit->rule_id,
    };
}

struct call_error
bridge_timeout_error(struct bridge *bridge, struct call_limit *limit, uint64_t rule_timeout_ns)
{
    call_limit_count_timeout(limit);
    return bridge_limit_error(bridge, limit, CALL_LIMIT_TIMEOUT, rule_timeout_ns);
}

uint64_t
bridge_call_time(const struct bridge *bridge, const struct call_limit *limit)
{
    uint64_t rule_ns = limit == NULL ? 0 : limit->limits.timeout_ns;
    return rule_ns > bridge->config.call_timeout_ns ? rule_ns : bridge->config.call_timeout_ns;
}

struct span
bridge_exact_version(struct bridge *bridge, struct version version)
{
    struct buf *out = &bridge->out;
    buf_reset(out);
    buf_add_inline(out, SPAN("=="));
    buf_add_decimal(out, version.major);
    buf_add_inline(out, SPAN("."));
    buf_add_decimal(out, version.minor);
    buf_add_inline(out, SPAN("."));
    buf_add_decimal(out, version.patch);
    return out->overflowed ? SPAN_NONE : buf_span(out);
}
