/* SPDX-License-Identifier: Apache-2.0 */
/* server_pool.c - see server_pool.h. */
#include "core/member/calls/server_pool.h"

#include "core/member/member_state.h"
#include "core/member/server/drain.h"
#include "core/member/server/identified_dial.h"

/* A server that answers after so long a pause may have been unreachable, and have missed the dials of that time. */
#define PAUSE_NS SEC_NS

enum slot_state {
    SLOT_UNUSED = 0,
    SLOT_DIALING,
    SLOT_OVERDUE, /* still dials, but no call waits for that */
    SLOT_IDLE,
    SLOT_BUSY,
};

/* Lives until a sweep finds it without calls. */
struct pool_share {
    struct list link; /* in pool->shares; the one served last is last */
    struct server_pool *pool;
    uint32_t index;
    uint32_t busy;
    struct list queue;
    uint32_t queued_count;
    size_t queued_size;
};

struct pool_call {
    struct list link; /* in share->queue */
    struct pool_share *share;
    struct waiting_call *call;
    struct instant deadline; /* the call's own, while it has the shorter one of the queue */
    size_t size;             /* of the message, which follows */
};

struct slot {
    enum slot_state state;
    uint64_t dial_ticket;
    struct conn_id conn;
    struct instant close_at;
    struct pool_share *share;          /* SLOT_BUSY */
    uint8_t request_id[CALLS_ID_SIZE]; /* SLOT_BUSY */
};

struct server_pool {
    struct list link; /* in member->pools */
    const struct peer *peer;
    struct list shares;
    size_t queued_size;
    struct instant answered_at;
    bool dial_failed;               /* since the last sweep */
    bool reported_full;             /* likewise */
    uint32_t counts[SLOT_BUSY + 1]; /* of slots, by state */
    struct slot slots[POOL_CONNECTIONS_MAX];
};

/* Connections. */

static void
set_state(struct member *member, struct server_pool *pool, struct slot *slot, enum slot_state state)
{
    if (slot->state == SLOT_BUSY) {
        slot->share->busy--;
    }
    member->stats.pool_connections -= slot->state >= SLOT_IDLE;
    member->stats.pool_connections += state >= SLOT_IDLE;
    pool->counts[slot->state]--;
    pool->counts[state]++;
    slot->state = state;
}

/* The first, so that the last ones fall idle when the load drops. */
static struct slot *
first_slot(struct server_pool *pool, enum slot_state state)
{
    CHECK(pool->counts[state] > 0);
    struct slot *slot = pool->slots;
    while (slot->state != state) {
        slot++;
    }
    return slot;
}

static void
close_slot(
    struct member *member, struct server_pool *pool, struct slot *slot, struct actions *actions)
{
    if (actions != NULL) {
        actions_close(actions, slot->conn, CLOSE_NORMAL, SPAN("not needed any more"));
    }
    set_state(member, pool, slot, SLOT_UNUSED);
}

/* false: no memory. */
static bool
dial(struct member *member, struct server_pool *pool)
{
    struct slot *slot = first_slot(pool, SLOT_UNUSED);
    slot->dial_ticket = identified_dial_server(member, pool->peer, DIAL_FOR_CALLS);
    if (slot->dial_ticket != 0) {
        set_state(member, pool, slot, SLOT_DIALING);
    }
    return slot->dial_ticket != 0;
}

/* Calls. */

/* How many more connections the share may use. */
static uint32_t
allowance(const struct pool_share *share)
{
    uint32_t limit = POOL_SHARE_FACTOR * (POOL_CONNECTIONS_MAX - share->pool->counts[SLOT_BUSY]);
    return limit > share->busy ? (limit - share->busy + POOL_SHARE_FACTOR) / (POOL_SHARE_FACTOR + 1)
                               : 0;
}

/* A server that accepts no further connection is called on the peer connection. */
static bool
has_connection(const struct server_pool *pool)
{
    return pool->counts[SLOT_IDLE] > 0 ||
           (pool->dial_failed && pool->counts[SLOT_UNUSED] == POOL_CONNECTIONS_MAX &&
               !pool->peer->congested);
}

static struct conn_id
take_connection(struct member *member, struct pool_share *share, const struct waiting_call *call)
{
    struct server_pool *pool = share->pool;
    if (pool->counts[SLOT_IDLE] == 0) {
        return pool->peer->conn;
    }
    struct slot *slot = first_slot(pool, SLOT_IDLE);
    set_state(member, pool, slot, SLOT_BUSY);
    slot->share = share;
    slot->close_at = instant_after((struct instant){ (uint64_t)call->deadline.at }, POOL_IDLE_NS);
    calls_write_id(&member->calls, call, slot->request_id);
    share->busy++;
    list_move(&pool->shares, &share->link);
    return slot->conn;
}

void
server_pool_unqueue(struct member *member, struct pool_call *queued)
{
    struct pool_share *share = queued->share;
    share->queued_count--;
    share->queued_size -= queued->size;
    share->pool->queued_size -= queued->size;
    member->stats.pool_waiting--;
    queued->call->queued = NULL;
    list_remove(&queued->link);
    mem_give(member->mem, queued, sizeof(*queued) + queued->size);
}

/* The oldest call of the share that holds the fewest connections; NULL: none may go. An overdue call is left to its timer. */
static struct pool_call *
next_call(const struct server_pool *pool, struct now now)
{
    struct pool_call *best = NULL;
    LIST_EACH (const struct pool_share, share, &pool->shares, link) {
        if (allowance(share) == 0 || (best != NULL && best->share->busy <= share->busy)) {
            continue;
        }
        LIST_EACH (struct pool_call, queued, &share->queue, link) {
            if (!instant_reached(queued->deadline, now.mono)) {
                best = queued;
                break;
            }
        }
    }
    return best;
}

static void
grow(struct member *member, struct server_pool *pool)
{
    uint32_t wanted = 0;
    LIST_EACH (const struct pool_share, share, &pool->shares, link) {
        uint32_t allowed = allowance(share);
        wanted += share->queued_count < allowed ? share->queued_count : allowed;
    }
    wanted = wanted < POOL_DIALS_MAX ? wanted : POOL_DIALS_MAX;
    while (!pool->dial_failed && pool->counts[SLOT_DIALING] < wanted &&
           pool->counts[SLOT_UNUSED] > 0) {
        pool->dial_failed = !dial(member, pool);
    }
}

/* Send waiting calls, and dial for those that remain. */
static void
dispatch(struct member *member, struct server_pool *pool)
{
    struct pool_call *queued;
    if (pool->queued_size == 0 || !peer_is_up(pool->peer)) {
        return;
    }
    while (has_connection(pool) && (queued = next_call(pool, *member->now)) != NULL) {
        struct span message =
            arena_copy(member->actions->arena, span_from(queued + 1, queued->size));
        if (message.data == NULL) {
            return;
        }
        queued->call->unsent = false;
        admission_note_forwarded(&queued->call->pass);
        calls_move_deadline(&member->calls, queued->call, queued->deadline);
        actions_send(
            member->actions, take_connection(member, queued->share, queued->call), message);
        server_pool_unqueue(member, queued);
    }
    grow(member, pool);
}

/* NULL: no memory. */
static struct pool_share *
ensure_share(struct member *member, struct peer *peer, uint32_t index)
{
    if (peer->pool == NULL) {
        peer->pool = mem_take(member->mem, sizeof(*peer->pool));
        if (peer->pool == NULL) {
            return NULL;
        }
        peer->pool->peer = peer;
        peer->pool->counts[SLOT_UNUSED] = POOL_CONNECTIONS_MAX;
        list_init(&peer->pool->shares);
        list_push(&member->pools, &peer->pool->link);
    }
    LIST_EACH (struct pool_share, share, &peer->pool->shares, link) {
        if (share->index == index) {
            return share;
        }
    }
    struct pool_share *share = mem_take(member->mem, sizeof(*share));
    if (share != NULL) {
        share->pool = peer->pool;
        share->index = index;
        list_init(&share->queue);
        list_push(&peer->pool->shares, &share->link);
    }
    return share;
}

static enum member_call_result
enqueue(struct member *member, struct pool_share *share, struct waiting_call *call,
    const struct pool_message *message)
{
    size_t size = span_total(message->parts, message->part_count);
    if (share->queued_size + size > POOL_QUEUE_MAX - share->pool->queued_size) {
        return MEMBER_CALL_CONGESTED;
    }
    struct pool_call *queued = mem_take(member->mem, sizeof(*queued) + size);
    if (queued == NULL) {
        return MEMBER_CALL_TOO_MANY;
    }
    *queued = (struct pool_call){
        .share = share,
        .call = call,
        .deadline = { (uint64_t)call->deadline.at },
        .size = size,
    };
    struct packer packer = pack_into(queued + 1, size);
    (void)pack_parts(&packer, message->parts, message->part_count);
    list_push(&share->queue, &queued->link);
    share->queued_count++;
    share->queued_size += size;
    share->pool->queued_size += size;
    member->stats.pool_waiting++;
    call->queued = queued;
    call->unsent = true;
    calls_move_deadline(&member->calls, call,
        instant_after(member->now->mono, instant_between(member->now->mono, queued->deadline) / 2));
    return MEMBER_CALL_OK;
}

enum member_call_result
server_pool_send(
    struct member *member, struct waiting_call *call, const struct pool_message *message)
{
    struct pool_share *share =
        ensure_share(member, member_peer(member, call->conn), message->share);
    if (share == NULL) {
        return MEMBER_CALL_TOO_MANY;
    }
    if (share->queued_count == 0 && allowance(share) > 0 && has_connection(share->pool)) {
        uint64_t lost = member->actions->lost;
        actions_send_parts(member->actions, take_connection(member, share, call), message->parts,
            message->part_count);
        return member->actions->lost == lost ? MEMBER_CALL_OK : MEMBER_CALL_TOO_MANY;
    }
    enum member_call_result result = enqueue(member, share, call, message);
    dispatch(member, share->pool);
    return result;
}

void
server_pool_report_full(struct member *member, const struct pool_call *queued)
{
    struct server_pool *pool = queued->share->pool;
    member->stats.pool_refused++;
    if (!pool->reported_full) {
        pool->reported_full = true;
        LOG_WARN(member->log, "pool.full", LOG_SPAN("node", peer_text_span(&pool->peer->url)),
            LOG_U64("open_calls", pool->counts[SLOT_BUSY]),
            LOG_TEXT("advice",
                pool->counts[SLOT_BUSY] == 0
                    ? "calls are refused because the server does not answer new connections; it "
                      "is frozen, or a function blocks it"
                    : "calls are refused because the server's open calls do not end; add "
                      "servers, or look for functions that wait for each other"));
    }
}

/* Events. */

static void
release(struct member *member, struct server_pool *pool, struct slot *slot)
{
    set_state(member, pool, slot, SLOT_IDLE);
    slot->close_at = instant_after(member->now->mono, POOL_IDLE_NS);
    dispatch(member, pool);
}

/* After a pause the pool may grow at once, whatever has become of the dials of that time. */
static void
note_answer(struct member *member, struct server_pool *pool, struct instant now)
{
    if (instant_between(pool->answered_at, now) >= PAUSE_NS) {
        pool->dial_failed = false;
        while (pool->counts[SLOT_DIALING] > 0) {
            set_state(member, pool, first_slot(pool, SLOT_DIALING), SLOT_OVERDUE);
        }
    }
    pool->answered_at = now;
}

void
server_pool_answered(struct member *member, const struct peer *from, struct span request_id)
{
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&from->url));
    const struct peer *peer = node == NULL ? NULL : member_peer(member, node->dialed);
    struct server_pool *pool = peer == NULL ? NULL : peer->pool;
    for (uint32_t i = 0; pool != NULL && i < POOL_CONNECTIONS_MAX; i++) {
        struct slot *slot = &pool->slots[i];
        if (slot->state == SLOT_BUSY &&
            span_equal(request_id, span_from(slot->request_id, CALLS_ID_SIZE))) {
            note_answer(member, pool, member->now->mono);
            release(member, pool, slot);
            return;
        }
    }
}

/* By its dial if `ticket` is not 0, else by its connection. */
static struct slot *
find_slot(
    const struct member *member, uint64_t ticket, struct conn_id conn, struct server_pool **pool)
{
    LIST_EACH (struct server_pool, each, &member->pools, link) {
        *pool = each;
        for (uint32_t i = 0; i < POOL_CONNECTIONS_MAX; i++) {
            struct slot *slot = &(*pool)->slots[i];
            bool dials = slot->state == SLOT_DIALING || slot->state == SLOT_OVERDUE;
            if (ticket != 0 ? dials && slot->dial_ticket == ticket
                            : slot->state >= SLOT_IDLE && conn_equal(slot->conn, conn)) {
                return slot;
            }
        }
    }
    return NULL;
}

bool
server_pool_dialed(struct member *member, const struct event *event)
{
    struct server_pool *pool;
    struct slot *slot = find_slot(member, event->ticket, CONN_NONE, &pool);
    if (slot == NULL) {
        return false;
    }
    if (event->kind == EVENT_OPENED) {
        slot->conn = event->conn;
        release(member, pool, slot);
        return true;
    }
    bool was_overdue = slot->state == SLOT_OVERDUE;
    set_state(member, pool, slot, SLOT_UNUSED);
    if (!pool->dial_failed && !was_overdue) {
        pool->dial_failed = true;
        LOG_WARN(member->log, "pool.dial_failed",
            LOG_SPAN("node", peer_text_span(&pool->peer->url)), LOG_SPAN("reason", event->reason));
    }
    dispatch(member, pool);
    return true;
}

/* NULL: nobody waits for an answer on this connection. */
static struct waiting_call *
open_call(struct member *member, const struct server_pool *pool, const struct slot *slot)
{
    struct waiting_call *call =
        slot->state == SLOT_BUSY
            ? calls_find(&member->calls, span_from(slot->request_id, CALLS_ID_SIZE))
            : NULL;
    /* A repeated call has the same id at another node. */
    return call != NULL && conn_equal(call->conn, pool->peer->conn) ? call : NULL;
}

struct waiting_call *
server_pool_closed(struct member *member, struct conn_id conn)
{
    struct server_pool *pool;
    struct slot *slot = find_slot(member, 0, conn, &pool);
    if (slot == NULL) {
        return NULL;
    }
    struct waiting_call *call = open_call(member, pool, slot);
    set_state(member, pool, slot, SLOT_UNUSED);
    dispatch(member, pool);
    return call;
}

struct waiting_call *
server_pool_refused(struct member *member, struct conn_id conn)
{
    struct server_pool *pool;
    struct slot *slot = find_slot(member, 0, conn, &pool);
    if (slot == NULL) {
        return NULL;
    }
    /* The engine may end calls when it learns of the drain, so the call is looked up after that. */
    drain_note_refusal(member, peer_text_span(&pool->peer->url));
    struct waiting_call *call = open_call(member, pool, slot);
    release(member, pool, slot);
    return call;
}

static void
free_unused_shares(struct member *member, struct server_pool *pool)
{
    LIST_EACH (struct pool_share, share, &pool->shares, link) {
        if (share->busy == 0 && share->queued_count == 0) {
            list_remove(&share->link);
            mem_give(member->mem, share, sizeof(*share));
        }
    }
}

void
server_pool_sweep(struct member *member)
{
    LIST_EACH (struct server_pool, pool, &member->pools, link) {
        for (uint32_t i = 0; i < POOL_CONNECTIONS_MAX; i++) {
            struct slot *slot = &pool->slots[i];
            if (slot->state >= SLOT_IDLE && instant_reached(slot->close_at, member->now->mono)) {
                close_slot(member, pool, slot, member->actions);
            }
        }
        pool->dial_failed = false;
        pool->reported_full = false;
        free_unused_shares(member, pool);
        dispatch(member, pool);
    }
}

void
server_pool_free(struct member *member, struct peer *peer, struct actions *actions)
{
    struct server_pool *pool = peer->pool;
    if (pool == NULL) {
        return;
    }
    for (uint32_t i = 0; i < POOL_CONNECTIONS_MAX; i++) {
        if (pool->slots[i].state >= SLOT_IDLE) {
            close_slot(member, pool, &pool->slots[i], actions);
        }
    }
    LIST_EACH (struct pool_share, share, &pool->shares, link) {
        LIST_EACH (struct pool_call, call, &share->queue, link) {
            server_pool_unqueue(member, call);
        }
    }
    free_unused_shares(member, pool);
    list_remove(&pool->link);
    mem_give(member->mem, pool, sizeof(*pool));
    peer->pool = NULL;
}
