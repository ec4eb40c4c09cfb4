/* SPDX-License-Identifier: Apache-2.0 */
/* providers.c - see providers.h. */
#include "bridge/calls/providers.h"

static struct breaker_key
key_of(const struct call *call)
{
    return call->out.hop == CALL_AT_NODE
               ? call_node_breaker(call, call->round.nodes[call->round.count - 1])
               : call_link_breaker(call, call->out.session, call->out.route_id);
}

static struct span
find_node_id(const struct bridge *bridge, struct span function, uint32_t node)
{
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(member_catalog(bridge->member), function, entry)) != NULL) {
        if (entry->node->number == node) {
            return entry->node->descriptor.key.node_id;
        }
    }
    return SPAN_NONE;
}

bool
bridge_next_failing_provider(const struct bridge *bridge, uint32_t session, size_t *cursor,
    struct bridge_failing_provider *failing)
{
    const struct breaker *breaker =
        breakers_next_tripped(bridge->breakers, session, bridge->now.mono, cursor);
    if (breaker == NULL) {
        return false;
    }
    const struct breaker_key key = breaker->key;
    *failing = (struct bridge_failing_provider){ .is_in_cluster = key.node != 0 };
    if (key.node == 0) {
        const struct rib_import *import = rib_find_import(bridge->rib, session, key.route_id);
        bool is_accepted = import != NULL && import->state == RIB_IMPORT_CANDIDATE;
        failing->function = is_accepted ? identity_name(import->out.identity) : SPAN_NONE;
        failing->provider = bridge_session(bridge, session)->protocol.far.bridge;
    } else {
        const struct rib_export *exported = rib_find_export(bridge->rib, session, key.route_id);
        failing->function = exported == NULL ? SPAN_NONE : identity_name(exported->source);
        failing->provider = find_node_id(bridge, failing->function, key.node);
    }
    return true;
}

static void
log_change(struct bridge *bridge, const struct call *call, bool opened)
{
    const struct breaker_key key = key_of(call);
    struct session *session =
        bridge_session(bridge, key.node == 0 ? call->out.session : call_caller(call)->session);
    const struct rib_import *import =
        key.node == 0 ? rib_find_import(bridge->rib, key.link, key.route_id) : NULL;
    const struct identity *served_as = import != NULL ? import->in.identity : call->out.served_as;
    struct span function = served_as == NULL ? call->function : identity_name(served_as);
    function = key.node == 0 ? function : spelling_bare(rib_namespace(bridge->rib), function);
    struct span provider =
        key.node == 0 ? session->protocol.far.bridge : find_node_id(bridge, function, key.node);
    if (opened) {
        session->counters.breakers_opened++;
        LOG_WARN(bridge->log, "breaker.opened", LOG_SPAN("link", session_name(session)),
            LOG_SPAN("function", function), LOG_SPAN("provider", provider),
            LOG_U64("failures", bridge->breakers->config.failures));
    } else {
        LOG_INFO(bridge->log, "breaker.closed", LOG_SPAN("link", session_name(session)),
            LOG_SPAN("function", function), LOG_SPAN("provider", provider));
    }
}

void
providers_note_result(
    struct bridge *bridge, const struct call *call, const struct link_reply *result)
{
    bool ok = result->status == LINK_REPLY_OK;
    if (call->out.hop == CALL_AT_SIBLING) {
        return;
    }
    /* Links take turns. The skipped turn keeps a caller that alternates good and bad arguments from hitting one of them. */
    bridge->round_robin.counter += !ok;
    if (!ok && call->hits > 0) {
        breakers_note_hits(bridge->breakers, key_of(call), call->hits, bridge->now.mono);
    }
    if (ok ? breakers_note_success(bridge->breakers, key_of(call), bridge->now.mono)
           : breakers_note_error(bridge->breakers, key_of(call),
                 fabric_error_type(result->body, &bridge->tape), bridge->now.mono)) {
        log_change(bridge, call, !ok);
    }
}

void
providers_note_error(struct bridge *bridge, const struct call *call, enum call_code code)
{
    switch (code) {
    case CALL_TIMED_OUT:
    case CALL_DEADLINE_EXCEEDED:
        if (call->out.hop != CALL_AT_SIBLING &&
            breakers_note_timeout(
                bridge->breakers, key_of(call), call->out.provider_totals, bridge->now.mono)) {
            log_change(bridge, call, true);
        }
        break;
    case CALL_REMOTE_FAILED:
    case CALL_LINK_DOWN:
    case CALL_BREAKER_OPEN:
        if (call->out.hop != CALL_AT_SIBLING &&
            breakers_note_failure(bridge->breakers, key_of(call), bridge->now.mono)) {
            log_change(bridge, call, true);
        }
        break;
    case CALL_NOT_FOUND:  /* its withdrawal is under way */
    case CALL_OVERLOADED: /* refused before it ran */
    case CALL_DRAINING:
    case CALL_INVALID:
    case CALL_POLICY_REJECTED:
    case CALL_RATE_LIMITED:
    case CALL_PAYLOAD_TOO_LARGE:
    case CALL_LOOP:
        break;
    }
}
