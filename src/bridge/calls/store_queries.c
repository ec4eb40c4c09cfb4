/* SPDX-License-Identifier: Apache-2.0 */
/* store_queries.c - see store_queries.h. */
#include "bridge/calls/store_queries.h"

#include "bridge/calls/outbound.h"

/* A sibling answers from memory, so a longer wait only delays the call's other steps. */
#define QUERY_TIMEOUT_NS (2 * SEC_NS)

bool
store_queries_unwrap(struct span *target)
{
    const struct span prefix = SPAN(STORE_QUERY_PREFIX);
    bool is_query = span_starts_with(*target, prefix);
    *target = is_query ? span_after(*target, prefix.size) : *target;
    return is_query;
}

/* The next sibling that runs, from *place on; or NULL. *place moves behind it. */
static const struct sibling *
next_sibling(const struct bridge *bridge, uint16_t *place)
{
    uint16_t count = 0;
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        enum sibling_state state = sibling->liveness.state;
        /* A bridge that does not run calls exactly would ignore the target. */
        if (count++ >= *place && (state == SIBLING_ALIVE || state == SIBLING_STOPPING) &&
            member_is_bridge(bridge->member, sibling->url) &&
            member_runs_exactly(bridge->member, sibling->url)) {
            *place = count;
            return sibling;
        }
    }
    return NULL;
}

static bool
has_caching_link(const struct bridge *bridge)
{
    BRIDGE_EACH_LINK (bridge, link) {
        if (cache_is_in_policy(link_policy(bridge, link), POLICY_IMPORT)) {
            return true;
        }
    }
    return false;
}

bool
store_queries_remain(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import)
{
    uint16_t place = call->copy == NULL ? 0 : call->copy->stores_asked;
    if (place == UINT16_MAX) {
        return false;
    }
    return (call->copy != NULL && call->copy->awaits_store) ||
           (next_sibling(bridge, &place) != NULL && (import != NULL || has_caching_link(bridge)));
}

/* false: no memory. */
static bool
defer_end(struct bridge *bridge, struct call *call, const struct call_event *event)
{
    struct call_error error = *event->error;
    struct span *texts[] = { &error.text, &error.hop, &error.rule, &error.hops };
    size_t size = sizeof(struct deferred_end);
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        size += texts[i]->size;
    }
    struct deferred_end *end = mem_take(&bridge->mem, size);
    if (end == NULL) {
        return false;
    }
    struct packer packer = pack_into(end + 1, size - sizeof(*end));
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        *texts[i] = pack_text(&packer, *texts[i]);
    }
    *end = (struct deferred_end){ size, event->outcome, error };
    call->copy->deferred = end;
    return true;
}

static enum member_call_result
send_query(struct bridge *bridge, const struct call *call, const struct sibling *sibling,
    const struct rib_import *import)
{
    const struct call_request *request = call->request;
    const struct span origin =
        import == NULL ? request->message.target : kept_attributes(&import->in)->origin;
    const struct member_call query = {
        .ticket = call->ticket.number | STORE_QUERY_TICKET_BIT,
        .function = call->function,
        .function_id = request->function_id,
        .version_constraint = request->version_constraint,
        .resources = request->resources,
        .target_node = sibling->url,
        .args = request->message.args,
        .kwargs = request->message.kwargs,
        .deadline =
            instant_earlier(call->deadline, instant_after(bridge->now.mono, QUERY_TIMEOUT_NS)),
        .traceparent = request->message.trace,
        .target_federation = ARENA_JOIN(&bridge->arena, SPAN(STORE_QUERY_PREFIX), origin),
        .share = import == NULL ? 0 : rib_import_link(import) + 1,
        .again = call->copy->stores_asked > 1,
    };
    return query.target_federation.size > 0 ? outbound_call_sibling(bridge, &query)
                                            : MEMBER_CALL_TOO_MANY;
}

/* Send a query to the next sibling that takes it, unless one is open. true: the query has to wait for a later turn. */
static bool
ask_next(struct bridge *bridge, struct call *call, const struct rib_import *import)
{
    struct call_copy *copy = call->copy;
    const struct sibling *sibling;
    while (!copy->awaits_store && (sibling = next_sibling(bridge, &copy->stores_asked)) != NULL) {
        enum member_call_result result = send_query(bridge, call, sibling, import);
        if (result == MEMBER_CALL_CONGESTED &&
            call_table_set_timer(&bridge->calls, call, call->deadline)) {
            copy->stores_asked--;
            return true;
        }
        copy->awaits_store = result == MEMBER_CALL_OK;
    }
    return false;
}

static void
enter_asking(struct bridge *bridge, struct call *call, const struct rib_import *import)
{
    outbound_leave(bridge, call, false);
    if (call->copy->awaits_store) {
        heap_remove(&bridge->calls.timers, &call->timer);
    }
    call->state = CALL_ASKING;
    call_limit_release(call->out.limit);
    call->out.limit = NULL;
    call->out.rule_timeout_ns = 0;
    if (call->out.session == SESSION_NONE && import != NULL) {
        call->out.session = import->session;
        call->out.route_id = import->route_id;
    }
}

bool
store_queries_ask(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct rib_import *import)
{
    bool waits = ask_next(bridge, call, import);
    if (!(waits || call->copy->awaits_store) ||
        (event->kind == CALL_EVENT_ENDED && !defer_end(bridge, call, event))) {
        call->copy->stores_asked = UINT16_MAX;
        return false;
    }
    if (call->state != CALL_AT_LINK) {
        enter_asking(bridge, call, import);
    }
    list_remove(&call->queue);
    if (waits) {
        list_push(&bridge->calls.deliveries.for_siblings, &call->queue);
    }
    return true;
}
