/* SPDX-License-Identifier: Apache-2.0 */
/* calls.c - calls that wait for an answer. */
#include "core/member/calls/calls.h"

#include "base/ascii.h"
#include "core/limits.h"

#define HEX_DIGITS 16u

static bool
has_alias(const void *item, const void *key)
{
    const struct waiting_call *call = item;
    return span_equal(span_from(call->alias, call->alias_size), *(const struct span *)key);
}

void
calls_init(struct calls *calls, struct mem *mem, struct hash_key hash_key, struct prng *prng)
{
    calls->hash_key = hash_key;
    map_init(&calls->by_alias, mem, has_alias);
    ascii_write_hex(calls->prefix, prng_next(prng), HEX_DIGITS);
    calls->prefix[HEX_DIGITS] = '-';
    pool_init(&calls->pool, mem, sizeof(struct waiting_call));
    tickets_init(&calls->by_ticket, mem);
    heap_init(&calls->deadlines, mem);
}

static struct waiting_call *
call_of(const struct ticket *ticket)
{
    return ticket == NULL ? NULL : CONTAINER_OF(ticket, struct waiting_call, ticket);
}

void
calls_destroy(struct calls *calls)
{
    struct ticket *next = tickets_next(&calls->by_ticket, NULL);
    while (next != NULL) {
        struct waiting_call *call = call_of(next);
        next = tickets_next(&calls->by_ticket, next);
        calls_end(calls, call);
    }
    map_destroy(&calls->by_alias);
    heap_destroy(&calls->deadlines);
    pool_destroy(&calls->pool);
}

struct waiting_call *
calls_add(struct calls *calls, uint64_t ticket, struct conn_id conn, struct instant deadline)
{
    CHECK(ticket != 0);
    CHECK(calls_find_ticket(calls, ticket) == NULL);
    if (calls->by_ticket.count >= CALLS_IN_FLIGHT_MAX) {
        return NULL;
    }
    struct waiting_call *call = pool_take(&calls->pool, sizeof(*call));
    if (call == NULL) {
        return NULL;
    }
    *call = (struct waiting_call){ .conn = conn };
    list_init(&call->gathered);
    if (!heap_set(&calls->deadlines, &call->deadline, heap_time(deadline))) {
        pool_give(&calls->pool, call, sizeof(*call));
        return NULL;
    }
    tickets_add(&calls->by_ticket, &call->ticket, ticket);
    return call;
}

void
calls_move_deadline(struct calls *calls, struct waiting_call *call, struct instant deadline)
{
    heap_move(&calls->deadlines, &call->deadline, heap_time(deadline));
}

void
calls_write_id(
    const struct calls *calls, const struct waiting_call *call, uint8_t id[CALLS_ID_SIZE])
{
    memcpy(id, calls->prefix, sizeof(calls->prefix));
    ascii_write_hex(id + HEX_DIGITS + 1, call->ticket.number, HEX_DIGITS);
}

bool
calls_id_is_counted(struct span id)
{
    return id.size == CALLS_ID_SIZE && id.data[HEX_DIGITS] == '-';
}

void
calls_conceal_id(const struct calls *calls, uint8_t id[CALLS_ID_SIZE])
{
    ascii_write_hex(id, hash_bytes(&calls->hash_key, span_from(id, CALLS_ID_SIZE)), HEX_DIGITS);
    id[HEX_DIGITS] = '.';
}

bool
calls_set_alias(struct calls *calls, struct waiting_call *call, struct span id)
{
    CHECK(call->alias == NULL && id.size <= UINT32_MAX);
    if (id.size == 0 || calls_id_is_counted(id) || calls_find(calls, id) != NULL) {
        return false;
    }
    uint8_t *alias = mem_take(calls->pool.mem, id.size);
    if (alias == NULL) {
        return false;
    }
    if (!map_insert(&calls->by_alias, hash_bytes(&calls->hash_key, id), call)) {
        mem_give(calls->pool.mem, alias, id.size);
        return false;
    }
    call->alias = memcpy(alias, id.data, id.size);
    call->alias_size = (uint32_t)id.size;
    return true;
}

/* The ticket in an id for which calls_id_is_counted() holds. false: another process made the id. */
static inline bool
read_own_ticket(const struct calls *calls, struct span id, uint64_t *ticket)
{
    return memcmp(id.data, calls->prefix, sizeof(calls->prefix)) == 0 &&
           ascii_read_hex(span_after(id, HEX_DIGITS + 1), ticket);
}

bool
calls_read_ticket(const struct calls *calls, struct span id, uint64_t *ticket)
{
    return calls_id_is_counted(id) && read_own_ticket(calls, id, ticket);
}

struct waiting_call *
calls_find(const struct calls *calls, struct span id)
{
    uint64_t ticket;
    if (!calls_id_is_counted(id)) {
        return map_find(&calls->by_alias, hash_bytes(&calls->hash_key, id), &id);
    }
    if (!read_own_ticket(calls, id, &ticket)) {
        return NULL;
    }
    (void)tickets_prefetch(&calls->by_ticket, ticket + 1, sizeof(struct waiting_call));
    struct waiting_call *call = calls_find_ticket(calls, ticket);
    return call != NULL && call->alias == NULL ? call : NULL;
}

struct waiting_call *
calls_find_ticket(const struct calls *calls, uint64_t ticket)
{
    return call_of(tickets_find(&calls->by_ticket, ticket));
}

struct waiting_call *
calls_due(const struct calls *calls, struct instant now)
{
    struct heap_node *due = heap_due(&calls->deadlines, now);
    return due != NULL ? CONTAINER_OF(due, struct waiting_call, deadline) : NULL;
}

void
calls_gather(struct calls *calls, struct conn_id conn, struct list *gathered)
{
    for (struct ticket *at = NULL; (at = tickets_next(&calls->by_ticket, at)) != NULL;) {
        struct waiting_call *call = call_of(at);
        if (conn_equal(call->conn, conn) && !call->outlives_conn) {
            list_push(gathered, &call->gathered);
        }
    }
}

void
calls_end(struct calls *calls, struct waiting_call *call)
{
    if (call->alias != NULL) {
        const struct span id = span_from(call->alias, call->alias_size);
        (void)map_remove(&calls->by_alias, hash_bytes(&calls->hash_key, id), &id);
        mem_give(calls->pool.mem, call->alias, call->alias_size);
    }
    list_remove(&call->gathered);
    heap_remove(&calls->deadlines, &call->deadline);
    tickets_remove(&calls->by_ticket, &call->ticket);
    pool_give(&calls->pool, call, sizeof(*call));
}

struct instant
calls_deadline(const struct calls *calls)
{
    return heap_deadline(&calls->deadlines);
}

size_t
calls_count(const struct calls *calls)
{
    return calls->by_ticket.count;
}
