/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws.c - the host: its turns, its time, and the way out of the loop.
 *
 * A turn ends twice: after the loop has polled, so that what was caused by the sockets leaves at once, and before it polls
 * again, for what timers and others have caused since. The latter runs behind the prepare handles of everybody who came
 * later (uv starts with the youngest), so nothing that is sent waits for the next event.
 */
#include "host/ws/ws_internal.h"

#include <signal.h>

#include <netinet/in.h>

struct buf
ws_host_lend(struct ws_host *host, size_t size_max)
{
    struct buf buf;
    if (host->spare_count == 0) {
        buf_init(&buf, host->mem, size_max);
        return buf;
    }
    buf = host->spares[--host->spare_count];
    host->spare_size_sum -= buf.room;
    buf.size_max = size_max;
    return buf;
}

void
ws_host_take_back(struct ws_host *host, struct buf *buf)
{
    bool is_wanted = buf->data != NULL && buf->room <= WS_SPARE_SIZE &&
                     host->spare_count < WS_SPARE_COUNT &&
                     host->spare_size_sum <= WS_SPARE_SIZE_SUM - buf->room;
    if (is_wanted) {
        host->spare_size_sum += buf->room;
        buf_reset(buf);
        host->spares[host->spare_count++] = *buf;
        buf_init(buf, host->mem, 0);
        return;
    }
    buf_destroy(buf);
}

/* ---- The way out ---- */

static void
on_own_handle_closed(uv_handle_t *handle)
{
    struct ws_host *host = handle->data;
    CHECK(host->open_handle_count > 0);
    host->open_handle_count--;
    if (host->open_handle_count > 0) {
        return;
    }
    host->phase = WS_PHASE_STOPPED;
    if (host->on_stopped != NULL) {
        host->on_stopped(host->owner);
    }
}

static void
close_own_handles(struct ws_host *host)
{
    host->phase = WS_PHASE_CLOSING;
    uv_close((uv_handle_t *)&host->after_poll, on_own_handle_closed);
    uv_close((uv_handle_t *)&host->before_poll, on_own_handle_closed);
    uv_close((uv_handle_t *)&host->idle, on_own_handle_closed);
    uv_close((uv_handle_t *)&host->dial_timer, on_own_handle_closed);
    uv_close((uv_handle_t *)&host->conn_timer, on_own_handle_closed);
    names_close(&host->names, on_own_handle_closed, host);
}

/* One step on the way out. */
static void
leave(struct ws_host *host)
{
    if (host->phase == WS_PHASE_STOPPING && list_empty(&host->conns) && list_empty(&host->dials)) {
        host->phase = WS_PHASE_LEAVING;
        /* Dialers stay open until here: an owner may dial again when it hears that a dial was refused. */
        LIST_EACH (struct ws_door, door, &host->doors, link) {
            if (!door->closed) {
                ws_door_close(door);
            }
        }
        ws_door_sweep(host);
    }
    if (host->phase == WS_PHASE_LEAVING && list_empty(&host->doors)) {
        close_own_handles(host);
    }
}

/* ---- Turns ---- */

static void
settle_conns(struct ws_host *host)
{
    /* What the owners send while we settle is for the next turn, or they could keep us here. */
    struct list due;
    list_init(&due);
    list_move_all(&due, &host->dirty);
    while (!list_empty(&due)) {
        struct list *link = due.next;
        list_remove(link);
        ws_conn_settle(CONTAINER_OF(link, struct ws_conn, dirty));
    }
}

static void
end_turn(struct ws_host *host)
{
    settle_conns(host);
    if (host->dials_due) {
        host->dials_due = false;
        ws_dial_advance(host);
    }
    if (host->doors_due) {
        host->doors_due = false;
        ws_door_sweep(host);
    }
}

static void
on_after_poll(uv_check_t *check)
{
    end_turn(check->data);
}

static void
on_idle(uv_idle_t *idle)
{
    (void)idle;
}

static void
on_conn_timer(uv_timer_t *timer)
{
    struct ws_host *host = timer->data;
    int64_t now = (int64_t)uv_now(host->loop);
    host->conn_timer_at = 0;
    struct heap_node *first = heap_first(&host->due);
    while (first != NULL && first->at <= now) {
        ws_conn_on_due(CONTAINER_OF(first, struct ws_conn, due));
        first = heap_first(&host->due);
    }
}

static void
arm_conn_timer(struct ws_host *host)
{
    const struct heap_node *first = heap_first(&host->due);
    if (first == NULL || first->at == INT64_MAX) {
        (void)uv_timer_stop(&host->conn_timer);
        host->conn_timer_at = 0;
    } else if (host->conn_timer_at == 0 || first->at < host->conn_timer_at) {
        int64_t now = (int64_t)uv_now(host->loop);
        uint64_t delay_ms = first->at > now ? (uint64_t)(first->at - now) : 0;
        (void)uv_timer_start(&host->conn_timer, on_conn_timer, delay_ms, 0);
        host->conn_timer_at = first->at;
    }
}

static void
on_before_poll(uv_prepare_t *prepare)
{
    struct ws_host *host = prepare->data;
    end_turn(host);
    arm_conn_timer(host);
    if (host->dials_due || host->doors_due || !list_empty(&host->dirty)) {
        (void)uv_idle_start(&host->idle, on_idle);
    } else {
        (void)uv_idle_stop(&host->idle);
    }
    if (host->phase != WS_PHASE_RUNNING) {
        leave(host);
    }
}

/* ---- Birth and death ---- */

void
ws_host_stop(struct ws_host *host)
{
    if (host->phase != WS_PHASE_RUNNING) {
        return;
    }
    host->phase = WS_PHASE_STOPPING;
    host->dials_due = true;
    LIST_EACH (struct ws_door, door, &host->doors, link) {
        if (!door->closed && door->on_stop != NULL) {
            door->on_stop(door);
        }
    }
    LIST_EACH (struct ws_conn, conn, &host->conns, link) {
        ws_close(conn, WS_CODE_GOING_AWAY, "shutting down");
        /* The answer to its upgrade may be read in this turn, and nothing would close the connection then. */
        if (conn->dial != NULL) {
            ws_dial_fail(conn->dial);
        }
        if (!conn->was_open) {
            ws_conn_give_up(conn);
        }
    }
}

void
ws_host_free(struct ws_host *host)
{
    if (host == NULL) {
        return;
    }
    CHECK(host->phase == WS_PHASE_STOPPED);
    for (size_t i = 0; i < host->spare_count; i++) {
        buf_destroy(&host->spares[i]);
    }
    heap_destroy(&host->due);
    mem_give(host->mem, host, sizeof(*host));
}

const struct ws_counters *
ws_host_counters(const struct ws_host *host)
{
    return &host->counters;
}

static void
init_handles(struct ws_host *host)
{
    CHECK(uv_check_init(host->loop, &host->after_poll) == 0);
    CHECK(uv_prepare_init(host->loop, &host->before_poll) == 0);
    CHECK(uv_idle_init(host->loop, &host->idle) == 0);
    CHECK(uv_timer_init(host->loop, &host->dial_timer) == 0);
    CHECK(uv_timer_init(host->loop, &host->conn_timer) == 0);
    names_open(&host->names, host->loop, AI_ADDRCONFIG);
    host->open_handle_count = 6;
    host->after_poll.data = host;
    host->before_poll.data = host;
    host->idle.data = host;
    host->dial_timer.data = host;
    host->conn_timer.data = host;
    CHECK(uv_check_start(&host->after_poll, on_after_poll) == 0);
    /* This one keeps the loop running until the host has stopped. */
    CHECK(uv_prepare_start(&host->before_poll, on_before_poll) == 0);
    uv_unref((uv_handle_t *)&host->after_poll);
}

static uint64_t
in_ms(uint64_t value_ns, uint64_t fallback_ns)
{
    uint64_t value_ms = (value_ns == 0 ? fallback_ns : value_ns) / MS_NS;
    return value_ms == 0 ? 1 : value_ms;
}

struct ws_host *
ws_host_create(const struct ws_host_config *config, struct reason *reason)
{
    struct ws_host *host = mem_take(config->mem, sizeof(*host));
    if (host == NULL) {
        reason_set(reason, "no memory for the WebSocket host");
        return NULL;
    }
    host->loop = config->loop;
    host->mem = config->mem;
    host->owner = config->owner;
    host->on_turned_away = config->on_turned_away;
    host->on_stopped = config->on_stopped;
    host->ping_after_ms = in_ms(config->ping_after_ns, WS_PING_AFTER_NS_DEFAULT);
    host->pong_within_ms = in_ms(config->pong_within_ns, WS_PONG_WITHIN_NS_DEFAULT);
    list_init(&host->doors);
    list_init(&host->conns);
    list_init(&host->dirty);
    list_init(&host->dials);
    heap_init(&host->due, host->mem);
    CHECK(uv_random(NULL, NULL, &host->mask_keys, sizeof(host->mask_keys), 0, NULL) == 0);
    /* OpenSSL writes to sockets that the peer may have closed. */
    (void)signal(SIGPIPE, SIG_IGN);
    init_handles(host);
    return host;
}
