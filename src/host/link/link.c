/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link.c - the host of all links: the turn of the loop, and the calls of link.h but for listening.
 */
#include "host/link/link.h"

#include <assert.h>

#include <openssl/ssl.h>

#include "host/link/link_conn.h"

static_assert(LINK_WIRE_SIZE_MAX > 2 * LINK_WRITE_SIZE, "records are longer than what is in them");

static uint64_t
given_or(uint64_t given, uint64_t otherwise)
{
    return given > 0 ? given : otherwise;
}

static struct link_config
complete(const struct link_config *given)
{
    struct link_config config = *given;
    config.frame_size_max = given_or(given->frame_size_max, LINK_FRAME_SIZE_MAX_DEFAULT);
    config.send_queue_max = given_or(given->send_queue_max, LINK_SEND_QUEUE_MAX_DEFAULT);
    config.handshakes_max = given_or(given->handshakes_max, LINK_HANDSHAKES_MAX_DEFAULT);
    if (given->handshake_rate.count == 0) {
        config.handshake_rate.count = LINK_HANDSHAKE_RATE_DEFAULT;
        config.handshake_rate.period_ns = SEC_NS;
    }
    config.handshake_burst = given_or(given->handshake_burst, LINK_HANDSHAKE_BURST_DEFAULT);
    config.connect_timeout_ns =
        given_or(given->connect_timeout_ns, LINK_CONNECT_TIMEOUT_NS_DEFAULT);
    config.handshake_timeout_ns =
        given_or(given->handshake_timeout_ns, LINK_HANDSHAKE_TIMEOUT_NS_DEFAULT);
    config.close_timeout_ns = given_or(given->close_timeout_ns, LINK_CLOSE_TIMEOUT_NS_DEFAULT);
    config.congested_above = given_or(given->congested_above, config.send_queue_max / 4);
    config.congested_below = given_or(given->congested_below, config.congested_above / 2);
    CHECK(config.frame_size_max <= UINT32_MAX);
    CHECK(config.send_queue_max >= config.frame_size_max + LINK_PIECE_HEADER_SIZE);
    CHECK(config.send_queue_max >= LINK_PIECE_HEADER_SIZE + LINK_REFUSAL_MAX);
    CHECK(config.congested_below <= config.congested_above);
    CHECK(config.handshake_rate.period_ns > 0);
    return config;
}

/* --- the turn --- */

static void
read_some(struct list *waiting, bool at_leisure, struct yield *yield)
{
    do {
        struct link_conn *conn = CONTAINER_OF(waiting->next, struct link_conn, waiting);
        list_remove(&conn->waiting);
        link_read_rest(conn, at_leisure, yield);
    } while (!list_empty(waiting) && !yield_is_due(yield));
}

/* Some of what the peers wait for, in any case, and then of what can wait. */
static void
read_left_over(struct link_host *host)
{
    if (!list_empty(&host->waiting)) {
        struct yield turn = yield_after(LINK_TURN_NS);
        read_some(&host->waiting, false, &turn);
    }
    struct yield yield = yield_to(host->loop);
    if (!list_empty(&host->patient) && yield_may_begin(&yield, &host->patience_ns)) {
        read_some(&host->patient, true, &yield);
    }
}

static bool
has_left_over(const struct link_host *host)
{
    return !list_empty(&host->waiting) || !list_empty(&host->patient);
}

static void
take_turn(struct link_host *host)
{
    /* What a turn makes dirty again waits for the next one: others must get theirs. */
    struct list turn;
    list_init(&turn);
    list_move_all(&turn, &host->dirty);
    while (!list_empty(&turn)) {
        struct link_conn *conn = CONTAINER_OF(turn.next, struct link_conn, dirty);
        list_remove(&conn->dirty);
        link_conn_turn(conn);
    }
}

static void
on_idle(uv_idle_t *handle)
{
    (void)handle; /* that it is active keeps the loop from waiting */
}

static void
on_before_poll(uv_prepare_t *handle)
{
    struct link_host *host = handle->data;
    host->turn++;
    if (has_left_over(host)) {
        read_left_over(host);
    }
    take_turn(host);
    if (list_empty(&host->dirty) && !has_left_over(host)) {
        (void)uv_idle_stop(&host->keep_going);
    } else {
        (void)uv_idle_start(&host->keep_going, on_idle);
    }
}

static void
on_after_poll(uv_check_t *handle)
{
    take_turn(handle->data);
}

/* --- birth and end --- */

static void
start_turns(struct link_host *host)
{
    CHECK(uv_prepare_init(host->loop, &host->before_poll) == 0);
    CHECK(uv_check_init(host->loop, &host->after_poll) == 0);
    CHECK(uv_idle_init(host->loop, &host->keep_going) == 0);
    host->before_poll.data = host;
    host->after_poll.data = host;
    host->keep_going.data = host;
    names_open(&host->names, host->loop, 0);
    host->open_handles = 4;
    CHECK(uv_prepare_start(&host->before_poll, on_before_poll) == 0);
    CHECK(uv_check_start(&host->after_poll, on_after_poll) == 0);
}

struct link_host *
link_host_create(struct uv_loop_s *loop, struct mem *mem, struct tls_context *tls,
    const struct link_config *config, const struct link_callbacks *callbacks)
{
    struct link_host *host = mem_take(mem, sizeof(*host));
    if (host == NULL) {
        return NULL;
    }
    host->loop = loop;
    host->mem = mem;
    host->config = complete(config);
    host->callbacks = *callbacks;
    list_init(&host->listeners);
    list_init(&host->conns);
    list_init(&host->dirty);
    list_init(&host->waiting);
    list_init(&host->patient);
    host->tls = tls_context_ref(tls);
    link_claim_init(host);
    start_turns(host);
    return host;
}

void
link_host_free(struct link_host *host)
{
    if (host == NULL) {
        return;
    }
    CHECK(host->stopped);
    tls_context_unref(host->tls);
    buf_destroy(&host->places);
    mem_give(host->mem, host, sizeof(*host));
}

static void
on_handle_closed(uv_handle_t *handle)
{
    struct link_host *host = handle->data;
    host->open_handles--;
    if (host->open_handles == 0) {
        host->stopped = true;
        /* The callback may free the host: nothing of it is used afterwards. */
        if (host->callbacks.on_stopped != NULL) {
            host->callbacks.on_stopped(host->callbacks.owner);
        }
    }
}

void
link_host_settle(struct link_host *host)
{
    bool empty = list_empty(&host->conns) && list_empty(&host->listeners);
    uv_handle_t *first = (uv_handle_t *)&host->before_poll;
    if (!host->stopping || !empty || uv_is_closing(first) != 0) {
        return;
    }
    uv_close(first, on_handle_closed);
    uv_close((uv_handle_t *)&host->after_poll, on_handle_closed);
    uv_close((uv_handle_t *)&host->keep_going, on_handle_closed);
    names_close(&host->names, on_handle_closed, host);
}

void
link_host_stop(struct link_host *host)
{
    if (host->stopping) {
        return;
    }
    host->stopping = true;
    LIST_EACH (struct link_listener, listener, &host->listeners, link) {
        link_listener_close(listener);
    }
    LIST_EACH (struct link_conn, conn, &host->conns, link) {
        link_conn_close(conn, CONN_CAUSE_SHUTDOWN, "shutting down");
    }
    link_host_settle(host);
}

void
link_host_set_handshake_timeout(struct link_host *host, uint64_t timeout_ns)
{
    host->config.handshake_timeout_ns = given_or(timeout_ns, LINK_HANDSHAKE_TIMEOUT_NS_DEFAULT);
}

/* --- connections --- */

struct link_conn *
link_dial(struct link_host *host, const struct link_target *target)
{
    struct link_conn *conn = host->stopping ? NULL : link_conn_create(host, true);
    if (conn == NULL) {
        return NULL;
    }
    conn->user = target->user;
    conn->mss = target->mss;
    conn->connect_timeout_ns = given_or(target->connect_timeout_ns, conn->connect_timeout_ns);
    conn->handshake_timeout_ns = given_or(target->handshake_timeout_ns, conn->handshake_timeout_ns);
    const char *fault = link_setup_aim(conn, target);
    if (fault != NULL) {
        link_conn_drop(conn, CONN_CAUSE_OTHER, fault);
    } else if (host->is_paused) {
        conn->is_deferred = true;
    } else {
        link_dial_begin(conn);
    }
    return conn;
}

void
link_host_pause(struct link_host *host)
{
    host->is_paused = true;
}

void
link_host_resume(struct link_host *host)
{
    host->is_paused = false;
    LIST_EACH (struct link_conn, conn, &host->conns, link) {
        if (conn->is_deferred && conn->state == LINK_CONN_RESOLVING) {
            conn->is_deferred = false;
            link_dial_begin(conn);
        }
    }
    LIST_EACH (struct link_listener, listener, &host->listeners, link) {
        link_listener_resume(listener);
    }
}

bool
link_send(struct link_conn *conn, const struct span *parts, size_t part_count)
{
    CHECK(conn->was_open);
    if (conn->state != LINK_CONN_OPEN) {
        return false;
    }
    size_t size = span_total(parts, part_count);
    size_t queued = link_conn_queued(conn);
    struct reason reason;
    if (queued > conn->host->config.send_queue_max ||
        size > conn->host->config.send_queue_max - queued) {
        reason_set(&reason,
            "slow reader: %zu bytes wait to be sent and %zu more are over the limit", queued, size);
        link_conn_drop(conn, CONN_CAUSE_SLOW, reason.text);
        return false;
    }
    if (conn->out.size + size > conn->out.room && conn->out_used >= conn->out.size / 2) {
        /* Moving costs no more than what was sent; so at most half of the buffer is idle. */
        buf_drop(&conn->out, conn->out_used);
        conn->out_used = 0;
    }
    for (size_t i = 0; i < part_count; i++) {
        buf_add(&conn->out, parts[i]);
    }
    if (conn->out.overflowed) {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for what waits to be sent");
        return false;
    }
    link_conn_touch(conn);
    return true;
}

void
link_tell_drained(struct link_conn *conn)
{
    conn->tells_drained = true;
    conn->until_drained = conn->out.size - conn->out_used;
}

void
link_conn_limit_frames(struct link_conn *conn, size_t frame_size_max)
{
    if (frame_size_max < conn->frame_size_max) {
        conn->frame_size_max = frame_size_max;
    }
}

void
link_pause(struct link_conn *conn, uint64_t duration_ns)
{
    if (conn->state == LINK_CONN_OPEN) {
        conn->paused = true;
        conn->waits = true;
        list_remove(&conn->waiting);
        (void)uv_read_stop((uv_stream_t *)&conn->socket->tcp);
        link_conn_arm(conn, duration_ns);
    }
}

void *
link_conn_user(const struct link_conn *conn)
{
    return conn->user;
}

void
link_conn_set_user(struct link_conn *conn, void *user)
{
    conn->user = user;
}

enum conn_cause
link_conn_end_cause(const struct link_conn *conn)
{
    return conn->cause;
}

static void
note_certificate(void *owner, const struct tls_item *item)
{
    struct link_certificate *certificate = owner;
    static_assert(sizeof(certificate->serial) == sizeof(item->serial), "it is copied whole");
    memcpy(certificate->serial, item->serial, sizeof(certificate->serial));
    memcpy(certificate->fingerprint, item->fingerprint, sizeof(certificate->fingerprint));
}

struct link_peer
link_conn_peer(const struct link_conn *conn)
{
    CHECK(conn->was_open);
    struct link_peer peer = {
        .federation = span_from_text(conn->identity.federation),
        .bridge = span_from_text(conn->identity.bridge),
        .address = conn->address,
        .certificate_expiry = conn->peer_expiry,
        .dialed = conn->dialed,
    };
    tls_list_leaf(SSL_get0_peer_certificate(conn->stream.ssl), note_certificate, &peer.certificate);
    return peer;
}

struct link_stats
link_conn_stats(const struct link_conn *conn)
{
    struct link_stats stats = conn->stats;
    stats.queued = link_conn_queued(conn);
    return stats;
}

const uint64_t *
link_host_handshakes(const struct link_host *host)
{
    return host->handshakes;
}

const char *
link_handshake_name(enum link_handshake result)
{
    switch (result) {
    case LINK_HANDSHAKE_OPENED:
        return "opened";
    case LINK_HANDSHAKE_FAILED:
        return "failed";
    case LINK_HANDSHAKE_LIMITED:
        return "limited";
    case LINK_HANDSHAKE_BUSY:
        return "busy";
    case LINK_HANDSHAKE_SILENT:
        return "silent";
    case LINK_HANDSHAKE_NO_LINK:
        return "no_link";
    }
    return "unknown";
}
