/* SPDX-License-Identifier: Apache-2.0 */
/*
 * calls_again.c - calls that go over another link, and calls that come again.
 *
 * Out: when several links bring a function, a call takes any of those that are as good as the best. If its link
 * breaks, or its far bridge says that it did not execute it, it goes over the next one: always if it was not executed,
 * and as often as its function allows (the tag `idempotent`, or `retry` of the rule that let it in) if it may have
 * been. Over each link once at most.
 *
 * In: a call that may go again has an id that does not depend on which bridge sends it, so that two that reach one far
 * bridge by two ways are executed once (repeats.h).
 */
#include "bridge/calls_again.h"

#include "bridge/far_calls.h"
#include "bridge/link_calls.h"
#include "bridge/near_calls.h"

/* Calls of one read follow each other within this time. */
#define BURST_GAP_NS    (10 * US_NS)
#define BURST_CALLS_MAX 32u

/* What a call asks of its link. */
struct demand {
    const struct bridge *bridge;
    /* What several federations call the same need not be the same: one of them may run twice, another not. */
    bool idempotent;
    bool repeatable;
    bool healthy; /* it is not stale, and its circuit breaker is not open */
};

static bool
is_avoided(const struct bridge *bridge, const struct rib_import *import)
{
    const struct breaker_key provider = { .route_id = import->route_id, .link = import->link };
    return link_calls_is_silent(bridge, import->link) ||
           breakers_is_open(&bridge->breakers, provider, bridge->now.mono);
}

static bool
is_usable(void *owner, const struct rib_import *import)
{
    const struct demand *demand = owner;
    const struct bridge *bridge = demand->bridge;
    return link_calls_usable(bridge, import->link) &&
           (!demand->idempotent || near_calls_idempotent(import)) &&
           (!demand->repeatable || near_calls_retries(import) > 0) &&
           (!demand->healthy ||
               (!rib_import_is_stale(bridge->rib, import) && !is_avoided(bridge, import)));
}

/* Calls that arrive together go to the same bridge of a group, which then wakes once for all of them. */
static uint64_t
take_turn(struct bridge *bridge, const struct rib_offer *offer)
{
    bool in_burst = offer->chosen != NULL && bridge->links[offer->chosen->link].group != 0 &&
                    instant_between(bridge->turn_taken_at, bridge->now.mono) < BURST_GAP_NS &&
                    bridge->calls_in_turn < BURST_CALLS_MAX;
    bridge->turn_taken_at = bridge->now.mono;
    bridge->calls_in_turn = in_burst ? bridge->calls_in_turn + 1 : 1;
    bridge->turn += !in_burst;
    return bridge->turn - 1;
}

/* The best route; if its breaker is open or its link silent, the best healthy one in its place, when there is one. */
static const struct rib_import *
choose(struct bridge *bridge, const struct rib_offer *offer, struct rib_route_query query,
    struct demand demand)
{
    demand.bridge = bridge;
    query.turn = take_turn(bridge, offer);
    query.owner = &demand;
    query.usable = is_usable;
    const struct rib_import *best = rib_route(bridge->rib, offer, &query);
    if (best == NULL || !is_avoided(bridge, best)) {
        return best;
    }
    demand.healthy = true;
    const struct rib_import *other = rib_route(bridge->rib, offer, &query);
    return other != NULL ? other : best;
}

const struct rib_import *
calls_again_route(struct bridge *bridge, const struct rib_offer *offer, struct span origin)
{
    if (origin.size == 0 && !rib_has_choice(offer) && offer->made != NULL) {
        return offer->made;
    }
    /* Whoever was told that it is idempotent may have called it before, over another bridge. */
    bool told = offer->made != NULL && near_calls_idempotent(offer->made);
    const struct rib_import *import = choose(bridge, offer,
        (struct rib_route_query){ .origin = origin }, (struct demand){ .idempotent = told });
    /* The one that cannot carry it says why. */
    const struct rib_route_query any = { .origin = origin };
    return import != NULL    ? import
           : origin.size > 0 ? rib_route(bridge->rib, offer, &any)
                             : offer->chosen;
}

struct span
calls_again_id(struct bridge *bridge, const struct fabric_request *request)
{
    /* Open keys: another bridge of our federation has to come to the same. */
    static const struct hash_key keys[] = { { 1, 0 }, { 2, 0 } };
    uint8_t *id = arena_take(&bridge->arena, LINK_CALL_ID_SIZE);
    if (id == NULL) {
        return SPAN_NONE;
    }
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        uint64_t half = hash_fold(&keys[i], 0, bridge->config.federation);
        half = hash_fold(&keys[i], half, request->reply_to);
        half = hash_fold(&keys[i], half, request->request_id);
        memcpy(&id[i * sizeof(half)], &half, sizeof(half));
    }
    return span_from(id, LINK_CALL_ID_SIZE);
}

/* Another import than those it went by. NULL: there is none. */
static const struct rib_import *
next_route(struct bridge *bridge, const struct near_call *call, bool executed)
{
    const struct near_again *again = call->again;
    const struct rib_offer *offer =
        rib_find_offer(bridge->rib, again->offer_name, again->offer_mark);
    const struct rib_route_query query = {
        .tried = call->tried,
        .tried_count = call->tried_count,
        .federation = again->federation,
        .origin = again->origin,
    };
    return offer == NULL ? NULL
                         : choose(bridge, offer, query, (struct demand){ .repeatable = executed });
}

bool
calls_again_go(struct bridge *bridge, struct near_call *call, bool executed, struct now now,
    struct call_error *error)
{
    struct near_again *again = call->again;
    executed = executed && !link_calls_is_unsent(bridge, call->link, call->call_id);
    if (again == NULL || bridge->stopping || (executed && again->retries_left == 0) ||
        call->tried_count == CALL_LINKS_MAX) {
        return false;
    }
    const struct rib_import *import = next_route(bridge, call, executed);
    struct retry_budget *budget = &bridge->ports[call->link].retry_budget;
    if (import != NULL && executed && !retry_budget_allows(budget)) {
        *error = near_calls_error(bridge, CALL_BREAKER_OPEN,
            "a link went down and the retry budget is spent; the call may have been executed");
        return false;
    }
    struct call_limit *limit;
    size_t args_size = again->message.args.size + again->message.kwargs.size;
    struct call_error refusal;
    if (import == NULL || !link_calls_accepts(bridge, import->link, args_size, &refusal) ||
        near_calls_admit(bridge, import, args_size, &limit) != CALL_LIMIT_OK) {
        return false;
    }
    /* A call that may run twice is not cancelled: the repeat may join the execution that is under way. */
    if (link_calls_is_unsent(bridge, call->link, call->call_id)) {
        (void)link_calls_cancel(bridge, call->link, call->call_id);
    }
    call->may_have_run = call->may_have_run || executed;
    struct bridge_link_stats *before = &bridge->ports[call->link].stats;
    before->to_link.in_flight--;
    before->retried++;
    bridge->ports[import->link].stats.to_link.in_flight++;
    call_limit_release(call->limit);
    call->limit = limit;
    call->rule_timeout_ns = 0; /* its time is what it was; another rule has no say in that */
    call->link = import->link;
    call->route_id = import->route_id;
    call->tried[call->tried_count++] = import->link;
    again->retries_left -= executed;
    struct far_call *far =
        call->far_ticket == 0 ? NULL : forward_find_far(&bridge->forward, call->far_ticket);
    if (far != NULL) {
        far_calls_note_server(far, import->in.identity);
    }
    if (executed) {
        retry_budget_note_repeat(budget);
    }
    list_remove(&call->gathered);
    near_calls_send_message(bridge, call, import, &again->message, now);
    return true;
}

void
calls_again_leave(struct bridge *bridge, uint32_t link, struct now now)
{
    struct list near;
    struct list far;
    list_init(&near);
    list_init(&far);
    forward_gather(&bridge->forward, link, &near, &far);
    while (!list_empty(&far)) {
        list_remove(far.next);
    }
    while (!list_empty(&near)) {
        struct near_call *call = CONTAINER_OF(near.next, struct near_call, gathered);
        list_remove(&call->gathered);
        struct call_error unused; /* if it cannot go, it waits for the session to go on */
        (void)calls_again_go(bridge, call, true, now, &unused);
    }
}

/* It goes on for whoever asks now, within what the rule of that link allows. */
static void
take_over(struct bridge *bridge, struct far_call *far, const struct rib_export *exported,
    const struct link_call *call)
{
    const struct call_rule rule = {
        .direction = POLICY_EXPORT,
        .id = rib_export_rule_id(bridge->rib, exported),
        .generation = exported->policy_number,
    };
    struct call_limit *limit;
    size_t size = call->args.size + call->kwargs.size;
    enum call_limit_result result = bridge_admit(bridge, exported->link, rule, size, &limit);
    bridge->ports[far->link].stats.from_link.in_flight -= !far->orphaned;
    bridge->ports[exported->link].stats.from_link.in_flight++;
    call_limit_release(far->limit);
    /* It is being executed already: a limit that has no room for it would save nothing. */
    far->limit = result == CALL_LIMIT_OK ? limit : NULL;
    far->rule_timeout_ns = 0;
    forward_readdress_far(&bridge->forward, far, exported->link, call->call_id);
    far->route_id = call->route_id;
    far->orphaned = false;
}

struct span
calls_again_key(const struct bridge *bridge, const struct rib_export *exported, struct span id,
    uint8_t room[static LINK_CALL_ID_SIZE])
{
    const struct hash_key *secret = &bridge->hash_key;
    uint64_t scope =
        hash_fold(secret, exported->route_id, bridge->link_federations[exported->link]);
    scope = hash_fold(secret, scope, rib_export_source_name(exported));
    const uint64_t halves[] = { hash_fold(secret, scope, id), hash_fold(secret, ~scope, id) };
    return span_from(memcpy(room, halves, LINK_CALL_ID_SIZE), LINK_CALL_ID_SIZE);
}

bool
calls_again_recognise(struct bridge *bridge, const struct rib_export *exported,
    const struct link_call *call, struct now now)
{
    uint8_t key[LINK_CALL_ID_SIZE];
    struct repeat *repeat =
        repeats_find(&bridge->repeats, calls_again_key(bridge, exported, call->id, key));
    if (repeat == NULL) {
        return false;
    }
    struct far_call *far =
        repeat->ticket == 0 ? NULL : forward_find_far(&bridge->forward, repeat->ticket);
    CHECK(repeat->ticket == 0 || far != NULL);
    if (far != NULL && far->held != NULL) {
        /* Nobody executes it yet: by the route, the rule and the time that it has now, it is as good as new. */
        far_calls_end(bridge, far);
        return false;
    }
    bridge->repeats.recognised++;
    if (far != NULL) {
        take_over(bridge, far, exported, call);
        return true;
    }
    struct link_reply reply = repeat->reply;
    reply.call_id = call->call_id;
    reply.deadline = instant_after(now.mono, call->timeout_ms * MS_NS);
    reply.uncompressed = call->uncompressed || exported->uncompressed;
    struct far_call repeated = {
        .link = exported->link, .route_id = call->route_id, .started_at = now.mono
    };
    call_notes_take(&repeated.notes, call);
    far_calls_reply(bridge, &repeated, &reply, NULL);
    return true;
}
