/* SPDX-License-Identifier: Apache-2.0 */
/* member_select.c - which node gets a call, and what we tell others for their choice. */
#include "core/member/member_state.h"

/* Widths of the parts of a score. */
#define OPEN_BITS    17u
#define TURN_BITS    32u
#define CLIENTS_BITS 12u

/*
 * roster_load() adds up to three such steps for a missing, bad or old STATUS. An open circuit breaker is worse, then a server that
 * has stalled, then a silent node, then an unavailable function.
 */
#define PENALTY_STEP        500u
#define PENALTY_FAILING     4u
#define PENALTY_STALLED     5u
#define PENALTY_SILENT      6u
#define PENALTY_UNAVAILABLE 7u

struct chooser {
    const struct member *member;
    struct span function;
    struct breaker_key breaker; /* but for its node; set only if some provider has failed */
    struct instant now;
};

static uint64_t
append(uint64_t score, uint32_t bits, uint64_t part)
{
    uint64_t most = (UINT64_C(1) << bits) - 1;
    return score << bits | (part < most ? part : most);
}

static uint32_t
node_number(const struct member *member, struct span node_id)
{
    const struct catalog_node *node = catalog_find_node(member->catalog, node_id);
    return node == NULL ? UINT32_MAX : node->number;
}

struct breaker_key
member_breaker_key(const struct member *member, struct span function, struct span node_id)
{
    return (struct breaker_key){
        .route_id = hash_bytes(&member->breakers.hash_key, function),
        .node = node_number(member, node_id),
    };
}

/* Lower is better. Each part only breaks the ties of those before it. */
static uint64_t
score_of(const struct chooser *chooser, struct span node_id, uint64_t penalty,
    struct peer_load load, uint64_t clients)
{
    const struct member *member = chooser->member;
    uint64_t open_calls = load.open_calls;
    if (member->breakers.count > 0) {
        struct breaker_key key = chooser->breaker;
        key.node = node_number(member, node_id);
        uint32_t weight = breakers_weight(&member->breakers, key, chooser->now);
        penalty = weight == UINT32_MAX && penalty < PENALTY_FAILING ? PENALTY_FAILING : penalty;
        /* After a pause of this process, all providers count as stalled until they are heard. */
        open_calls += weight == UINT32_MAX && penalty != PENALTY_STALLED ? 0 : weight;
    }
    uint64_t age = member->turn - load.turn;
    uint64_t score = append(penalty, OPEN_BITS, open_calls);
    score = append(score, TURN_BITS, age < UINT32_MAX ? UINT32_MAX - age : 0);
    return append(score, CLIENTS_BITS, clients);
}

static bool
is_unavailable(const struct chooser *chooser, const struct roster_status *status)
{
    if (status->unavailable_count == 0) {
        return false;
    }
    uint32_t hash = member_hash_function(chooser->member, chooser->function);
    bool found = status->unavailable_count == STATUS_UNAVAILABLE_MAX;
    for (uint32_t i = 0; i < status->unavailable_count; i++) {
        found |= status->unavailable[i] == hash;
    }
    return found;
}

static bool
is_unavailable_here(const struct member *member, struct span function)
{
    const struct span namespace = member->config.namespace;
    bool found = member->unavailable.count == STATUS_UNAVAILABLE_MAX;
    for (uint32_t i = 0; i < member->unavailable.count; i++) {
        found |= span_equal(spelling_bare(namespace, member->unavailable.items[i]),
            spelling_bare(namespace, function));
    }
    return found;
}

/* A server that has stopped sending STATUS and everything else. It stays in service, since a long function may be blocking it. */
static bool
has_stalled(const struct chooser *chooser, const struct roster_node *node)
{
    const struct instant since = member_stall_threshold(chooser->member, chooser->now);
    if (!node->status.known || node->status.received_at.ns >= since.ns) {
        return false;
    }
    const struct peer *dialed = member_peer(chooser->member, node->dialed);
    return dialed != NULL && !member_was_heard_since(chooser->member, dialed, since);
}

static uint64_t
load_of(void *owner, struct span node_id)
{
    static const struct roster_node unknown;
    const struct chooser *chooser = owner;
    const struct member *member = chooser->member;
    if (span_equal(node_id, member->config.url)) {
        bool down = is_unavailable_here(member, chooser->function);
        return score_of(chooser, node_id, down ? PENALTY_UNAVAILABLE : 0, member->own_load,
            member->inbound_count);
    }
    const struct roster_node *found = roster_find(&member->roster, node_id);
    const struct roster_node *node = found == NULL ? &unknown : found;
    const struct peer *peer = member_peer(member, member_connection(member, node));
    uint64_t clients = node->status.active_clients > 0 ? (uint64_t)node->status.active_clients : 0;
    uint64_t penalty = is_unavailable(chooser, &node->status)         ? PENALTY_UNAVAILABLE
                       : member_is_silent(member, node, chooser->now) ? PENALTY_SILENT
                       : has_stalled(chooser, node)
                           ? PENALTY_STALLED
                           : (roster_load(node, chooser->now) - clients) / PENALTY_STEP;
    return score_of(
        chooser, node_id, penalty, peer == NULL ? (struct peer_load){ 0 } : peer->load, clients);
}

const struct catalog_entry *
member_select(const struct member *member, const struct catalog_query *query)
{
    struct chooser chooser = {
        .member = member, .function = query->function, .now = member->now->mono
    };
    if (member->breakers.count > 0) {
        chooser.breaker.link = query->link;
        chooser.breaker.group.time_class = query->time_class;
        chooser.breaker.route_id = query->route_id != 0
                                       ? query->route_id
                                       : hash_bytes(&member->breakers.hash_key, query->function);
    }
    struct catalog_load load = {
        .owner = &chooser,
        .score = load_of,
        .out_of_service = (uint64_t)PENALTY_SILENT << (OPEN_BITS + TURN_BITS + CLIENTS_BITS),
    };
    return catalog_select(member->catalog, query, &load, member->now->mono);
}

void *
member_find_offer(const struct member *member, const struct catalog_query *query)
{
    struct catalog_query own = *query;
    own.target_node = member->config.url;
    const struct catalog_entry *entry = member_select(member, &own);
    const struct function_offer *offer = entry == NULL ? NULL : entry->context;
    return offer == NULL ? NULL : offer->context;
}

bool
member_has_worker(const struct member *member, struct span node_id, struct span function)
{
    const struct chooser chooser = { .member = member, .function = function };
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL || !is_unavailable(&chooser, &node->status);
}

bool
member_is_usable(const struct member *member, const struct catalog_entry *entry)
{
    const struct function_key key = catalog_key(entry);
    if (span_equal(key.node_id, member->config.url)) {
        return !is_unavailable_here(member, key.identity.name);
    }
    const struct node_key to = { .cluster_id = key.cluster_id, .node_id = key.node_id };
    return member_next_hop(member, &to, NULL).v != 0 &&
           member_has_worker(member, key.node_id, key.identity.name);
}

struct breakers *
member_breakers(struct member *member)
{
    return &member->breakers;
}

struct admission *
member_admission(struct member *member)
{
    return &member->admission;
}

void
member_count_local_call(struct member *member, bool begins)
{
    if (begins) {
        member->own_load.open_calls++;
        member->own_load.turn = ++member->turn;
    } else {
        member->own_load.open_calls--;
    }
}

static void
send_status_soon(struct member *member)
{
    member->status_changed = true;
    member->status_at = member->before.mono;
}

void
member_set_load_penalty(struct member *member, uint32_t penalty)
{
    if (penalty != member->load_penalty) {
        member->load_penalty = penalty;
        send_status_soon(member);
    }
}

void
member_set_degraded(struct member *member, bool is_degraded)
{
    if (is_degraded != member->is_degraded) {
        member->is_degraded = is_degraded;
        send_status_soon(member);
    }
}

void
member_set_unavailable(struct member *member, const struct text_list *names)
{
    CHECK(names->count <= STATUS_UNAVAILABLE_MAX);
    if (text_list_equal(names, &member->unavailable)) {
        return;
    }
    size_t size = text_list_size(names);
    arena_reset(&member->unavailable_memory);
    member->unavailable.count = 0;
    void *room = size == 0 ? NULL : arena_take(&member->unavailable_memory, size);
    if (room != NULL) {
        struct packer packer = pack_into(room, size);
        struct span *items = pack_spans(&packer, names->count);
        member->unavailable = text_list_pack(&packer, items, names);
    }
    send_status_soon(member);
}
