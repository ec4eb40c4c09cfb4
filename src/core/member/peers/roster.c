/* SPDX-License-Identifier: Apache-2.0 */
/* roster.c - see roster.h. */
#include "core/member/peers/roster.h"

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
    peer_text_set_cut(&node->url, url);
    addresses_set(&node->addresses, &(struct address_candidate){ .url = url }, 1);
    if (!map_insert(&roster->by_url, hash_bytes(&roster->hash_key, url), node)) {
        mem_give(roster->mem, node, sizeof(*node));
        return NULL;
    }
    list_push(&roster->nodes, &node->link);
    roster->hints[hint_of(roster, url)] = node;
    roster->count++;
    return node;
}

void
roster_forget_if_idle(struct roster *roster, struct roster_node *node, struct instant now)
{
    if (node->listing != ROSTER_UNLISTED || node->presence.state != PRESENCE_ABSENT ||
        presence_is_departed(&node->presence, SPAN_NONE, now) || roster_connection(node).v != 0 ||
        node->dialer.ticket != 0) {
        return;
    }
    struct span url = peer_text_span(&node->url);
    void *removed = map_remove(&roster->by_url, hash_bytes(&roster->hash_key, url), &url);
    CHECK(removed == node);
    roster->count--;
    node_free(roster, node);
}

bool
roster_allows_shared(const struct roster_node *node)
{
    return node->listing == ROSTER_LISTED || !presence_is_hoped_for(&node->presence);
}

const struct address *
roster_next_address(const struct roster_node *node)
{
    bool is_wanted = node->listing == ROSTER_LISTED || node->presence.state != PRESENCE_ABSENT;
    return is_wanted && node->dialer.state == DIALER_WAITING
               ? addresses_next(&node->addresses, roster_allows_shared(node))
               : NULL;
}

bool
roster_expects(const struct roster_node *node, struct instant now)
{
    return (node->dialer.ticket != 0 || roster_next_address(node) != NULL) &&
           node->dialer.failures == 0 && !presence_is_departed(&node->presence, SPAN_NONE, now);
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
