/* SPDX-License-Identifier: Apache-2.0 */
/* roster.c - nodes as places to dial. */
#include "core/member/peers/roster.h"

#include "base/ascii.h"
#include "core/limits.h"
#include "core/member/member.h"

#define LOAD_UNKNOWN      1000u
#define LOAD_NOT_OK       1000u
#define LOAD_OLD          500u
#define LOAD_OLD_AFTER_NS (15 * SEC_NS)

/* No clock shows such a time, and sums of two of these fit. */
#define CLOCK_MAX_NS (INT64_MAX / 4)

static bool
node_same(const void *item, const void *key)
{
    const struct roster_node *node = item;
    return span_equal(peer_text_span(&node->url), *(const struct span *)key);
}

void
roster_init(struct roster *roster, struct mem *mem, struct hash_key hash_key)
{
    *roster = (struct roster){ .mem = mem, .hash_key = hash_key };
    map_init(&roster->by_url, mem, node_same);
    list_init(&roster->nodes);
}

/* The URLs of a cluster differ near their beginning (names) or their end (addresses, ports). */
static size_t
hint_of(const struct roster *roster, struct span url)
{
    uint64_t words[2] = { 0, 0 };
    if (url.size >= sizeof(words)) {
        memcpy(&words[0], &url.data[sizeof(uint64_t)], sizeof(uint64_t));
        memcpy(&words[1], &url.data[url.size - sizeof(uint64_t)], sizeof(uint64_t));
    }
    return (
        size_t)(hash_number(&roster->hash_key, words[0] * 3 + words[1]) % COUNT_OF(roster->hints));
}

static void
node_free(struct roster *roster, struct roster_node *node)
{
    struct roster_node **hint = &roster->hints[hint_of(roster, peer_text_span(&node->url))];
    *hint = *hint == node ? NULL : *hint;
    list_remove(&node->link);
    mem_give(roster->mem, node, sizeof(*node));
}

void
roster_destroy(struct roster *roster)
{
    LIST_EACH (struct roster_node, node, &roster->nodes, link) {
        node_free(roster, node);
    }
    map_destroy(&roster->by_url);
}

struct roster_node *
roster_find(const struct roster *roster, struct span url)
{
    struct roster_node *hinted = roster->hints[hint_of(roster, url)];
    if (hinted != NULL && node_same(hinted, &url)) {
        return hinted;
    }
    return map_find(&roster->by_url, hash_bytes(&roster->hash_key, url), &url);
}

struct roster_node *
roster_ensure(struct roster *roster, struct span url)
{
    struct roster_node *node = roster_find(roster, url);
    if (node != NULL) {
        return node;
    }
    if (roster->count >= MEMBER_NODES_MAX || url.size > PEER_TEXT_MAX || url.size == 0) {
        return NULL;
    }
    node = mem_take(roster->mem, sizeof(*node));
    if (node == NULL) {
        return NULL;
    }
    bool fits = peer_text_set(&node->url, url) && peer_text_set(&node->dial_url, url);
    CHECK(fits);
    if (!map_insert(&roster->by_url, hash_bytes(&roster->hash_key, url), node)) {
        mem_give(roster->mem, node, sizeof(*node));
        return NULL;
    }
    list_push(&roster->nodes, &node->link);
    roster->hints[hint_of(roster, url)] = node;
    roster->count++;
    return node;
}

static bool
is_dialed_like_seed(const struct roster_node *node)
{
    return node->seed || node->is_awaited;
}

void
roster_forget_if_idle(struct roster *roster, struct roster_node *node, struct instant now)
{
    bool departed = roster_departed(node, SPAN_NONE, now);
    bool expected = is_dialed_like_seed(node) || node->described || node->lost || departed;
    if (expected || roster_connection(node).v != 0 || node->dial_ticket != 0) {
        return;
    }
    struct span url = peer_text_span(&node->url);
    void *removed = map_remove(&roster->by_url, hash_bytes(&roster->hash_key, url), &url);
    CHECK(removed == node);
    roster->count--;
    node_free(roster, node);
}

/* A seed by another name is dialed only while the node behind it is not connected. */
static bool
alias_is_up(const struct roster *roster, const struct roster_node *node)
{
    const struct roster_node *real =
        node->alias.size == 0 ? NULL : roster_find(roster, peer_text_span(&node->alias));
    return !node->surveying && real != NULL && real != node && real->dialed.v != 0;
}

static bool
may_be_dialed(const struct roster *roster, const struct roster_node *node)
{
    return (node->dialed.v == 0 || node->doubted) && node->dial_ticket == 0 &&
           (is_dialed_like_seed(node) || (node->described && !node->distant) ||
               roster_connection(node).v != 0 || node->lost) &&
           !alias_is_up(roster, node);
}

bool
roster_wants_dial(const struct roster *roster, const struct roster_node *node, struct instant now)
{
    bool departed = roster_departed(node, SPAN_NONE, now);
    return may_be_dialed(roster, node) && (!departed || is_dialed_like_seed(node)) &&
           instant_reached(node->dial_at, now);
}

bool
roster_expects(const struct roster *roster, const struct roster_node *node, struct instant now)
{
    bool dialed = node->dial_ticket != 0 || may_be_dialed(roster, node);
    return dialed && node->failures == 0 && !roster_departed(node, SPAN_NONE, now);
}

struct instant
roster_dial_stalls_at(const struct roster_node *node)
{
    return node->has_dialed_in && node->dial_ticket != 0 ? instant_after(node->dial_at, SEC_NS)
                                                         : INSTANT_NEVER;
}

struct instant
roster_dial_deadline(const struct roster *roster, const struct roster_node *node)
{
    if (!may_be_dialed(roster, node)) {
        return roster_dial_stalls_at(node);
    }
    return !is_dialed_like_seed(node) && node->departed_until.ns > node->dial_at.ns
               ? node->departed_until
               : node->dial_at;
}

struct span
roster_dial_url(const struct roster_node *node)
{
    return peer_text_span(node->dials_id ? &node->url : &node->dial_url);
}

static bool
is_secure(struct span url)
{
    return ascii_starts_with_any_case(url, SPAN("wss://"));
}

/*
 * A server lists the front ends of its clients as endpoints too. They may need TLS that we lack, or lead to any server, so its
 * id is dialed first. But who has TLS never falls back from wss:// to ws://.
 */
bool
roster_set_endpoint(struct roster_node *node, struct span endpoint, bool dials_tls)
{
    const struct span id = peer_text_span(&node->url);
    if (dials_tls && is_secure(id) && !is_secure(endpoint)) {
        endpoint = id;
    }
    if (span_equal(endpoint, peer_text_span(&node->dial_url))) {
        return true;
    }
    if (!peer_text_set(&node->dial_url, endpoint)) {
        return false;
    }
    node->may_dial_id = !span_equal(endpoint, id) && !(dials_tls && is_secure(endpoint));
    node->dials_id = node->may_dial_id;
    return true;
}

void
roster_back_off(struct roster_node *node, bool was_answered, struct prng *prng, struct instant now)
{
    uint64_t cap_ns =
        is_dialed_like_seed(node) && !was_answered ? MEMBER_DIAL_SEED_CAP_NS : MEMBER_DIAL_CAP_NS;
    uint64_t most =
        node->pause_ns < MEMBER_DIAL_BASE_NS ? MEMBER_DIAL_BASE_NS * 3 : node->pause_ns * 3;
    uint64_t pause = MEMBER_DIAL_BASE_NS + prng_below(prng, most - MEMBER_DIAL_BASE_NS);
    node->pause_ns = pause > cap_ns ? cap_ns : pause;
    node->pause_ns = node->restart_grace_ns > 0 ? MEMBER_DIAL_BASE_NS : node->pause_ns;
    node->dial_at = instant_after(now, node->pause_ns);
    node->failures++;
    node->dials_id = node->may_dial_id && !node->dials_id;
}

void
roster_dial_succeeded(struct roster_node *node)
{
    node->failures = 0;
    node->pause_ns = 0;
    node->lost = false;
}

void
roster_dialed_closed(struct roster_node *node, struct instant now)
{
    bool was_short = instant_between(node->dialed_since, now) < MEMBER_DIAL_SHORT_NS;
    node->dialed = CONN_NONE;
    node->short_connections = was_short ? node->short_connections + 1 : 0;
    /* The first two may be restarts. */
    uint64_t pause_ns =
        node->short_connections > 2 ? (node->short_connections - 2) * 4 * MEMBER_DIAL_BASE_NS : 0;
    node->redial_after =
        instant_after(now, pause_ns < MEMBER_DIAL_SHORT_NS ? pause_ns : MEMBER_DIAL_SHORT_NS);
    node->dial_at = node->dial_at.ns > node->redial_after.ns ? node->dial_at : node->redial_after;
}

void
roster_became_known(struct roster_node *node, struct instant now)
{
    node->failures = 0;
    node->pause_ns = 0;
    node->dial_at = instant_earlier(node->dial_at, now);
}

bool
roster_departed(const struct roster_node *node, struct span instance_id, struct instant now)
{
    if (node->departed_until.ns == 0 || instant_reached(node->departed_until, now)) {
        return false;
    }
    return instance_id.size == 0 ||
           span_equal(instance_id, peer_text_span(&node->departed_instance));
}

struct conn_id
roster_connection(const struct roster_node *node)
{
    return node->dialed.v != 0 ? node->dialed : node->inbound;
}

bool
roster_status_is_old(const struct roster_node *node, struct instant now)
{
    return instant_between(node->status.received_at, now) > LOAD_OLD_AFTER_NS;
}

uint64_t
roster_load(const struct roster_node *node, struct instant now)
{
    const struct roster_status *status = &node->status;
    if (!status->known) {
        return LOAD_UNKNOWN;
    }
    uint64_t load = status->active_clients > 0 ? (uint64_t)status->active_clients : 0;
    load += status->ok ? 0 : LOAD_NOT_OK;
    load += roster_status_is_old(node, now) ? LOAD_OLD : 0;
    return load;
}

void
roster_note_clock(struct roster_node *node, struct wall shown, struct instant now)
{
    struct roster_clock *clock = &node->clock;
    if (shown.ns > 0 && shown.ns < CLOCK_MAX_NS && now.ns < CLOCK_MAX_NS) {
        clock->ahead_ns[clock->count++ % 2] = shown.ns - (int64_t)now.ns;
    }
}

struct wall
roster_clock(const struct roster_node *node, struct now now)
{
    const struct roster_clock *clock = &node->clock;
    if (clock->count == 0 || now.mono.ns >= CLOCK_MAX_NS) {
        return now.wall;
    }
    bool second = clock->count > 1 && clock->ahead_ns[1] > clock->ahead_ns[0];
    return (struct wall){ .ns = (int64_t)now.mono.ns + clock->ahead_ns[second ? 1 : 0] };
}

int64_t
roster_clock_offset(const struct roster_node *node, struct now now)
{
    return roster_clock(node, now).ns - now.wall.ns;
}

bool
roster_clock_differs(const struct roster_node *node, struct now now)
{
    int64_t offset_ns = roster_clock_offset(node, now);
    int64_t most_ns = ROSTER_CLOCK_OFFSET_MAX_NS;
    return node->clock.count > 1 && (offset_ns > most_ns || offset_ns < -most_ns);
}
