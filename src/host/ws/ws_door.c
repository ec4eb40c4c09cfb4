/* SPDX-License-Identifier: Apache-2.0 */
/* ws_door.c - doors: who is in them, and the certificates that they show. */
#include "host/tls/tls_peer.h"
#include "host/ws/ws_internal.h"

static bool
has_files(const struct ws_tls *tls, bool listens, struct reason *reason)
{
    if (listens && (tls->cert_file == NULL || tls->key_file == NULL)) {
        reason_set(reason, "a listener with TLS needs cert_file and key_file");
        return false;
    }
    if (listens && tls->require_client_cert && tls->ca_file == NULL) {
        reason_set(reason, "to require client certificates needs a ca_file to verify them");
        return false;
    }
    if (!listens && tls->ca_file == NULL) {
        reason_set(reason, "to dial with TLS needs a ca_file to verify the servers");
        return false;
    }
    return true;
}

static bool
read_tls(struct ws_door *door, const struct ws_tls *tls, bool listens, struct reason *reason)
{
    if (!has_files(tls, listens, reason)) {
        return false;
    }
    const struct tls_peer_files files = {
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    door->tls = tls_peer_context_create(&files, reason);
    if (door->tls == NULL) {
        return false;
    }
    if (listens && tls->ca_file != NULL) {
        door->client_check =
            tls->require_client_cert ? TLS_PEER_CLIENT_REQUIRED : TLS_PEER_CLIENT_OPTIONAL;
    }
    return true;
}

void *
ws_door_create(struct ws_host *host, size_t size, const struct ws_tls *tls,
    void (*on_stop)(struct ws_door *door), struct reason *reason)
{
    CHECK(host->phase == WS_PHASE_RUNNING);
    struct ws_door *door = mem_take(host->mem, size);
    bool listens = on_stop != NULL;
    if (door == NULL) {
        reason_set(reason, "no memory for a %s", listens ? "listener" : "dialer");
        return NULL;
    }
    *door = (struct ws_door){ .host = host, .size = size, .on_stop = on_stop };
    if (tls != NULL && !read_tls(door, tls, listens, reason)) {
        mem_give(host->mem, door, size);
        return NULL;
    }
    list_push(&host->doors, &door->link);
    return door;
}

void
ws_door_configure(
    struct ws_door *door, const struct ws_limits *limits, const struct ws_events *events)
{
    door->events = *events;
    door->limits = *limits;
    if (limits->message_size_max == 0) {
        door->limits.message_size_max = WS_MESSAGE_SIZE_MAX_DEFAULT;
    }
    if (limits->send_queue_max == 0) {
        door->limits.send_queue_max = WS_SEND_QUEUE_MAX_DEFAULT;
    }
    if (limits->congested_above == 0) {
        door->limits.congested_above = WS_CONGESTED_ABOVE_DEFAULT;
    }
    if (limits->connection_count_max == 0) {
        door->limits.connection_count_max = WS_CONNECTION_COUNT_MAX_DEFAULT;
    }
}

void
ws_door_renew(struct ws_door *door, struct ssl_ctx_st *fresh)
{
    struct ssl_ctx_st *previous = door->tls;
    CHECK(previous != NULL);
    door->tls = tls_peer_context_ref(fresh);
    tls_peer_context_free(previous);
}

void
ws_door_enter(struct ws_door *door)
{
    door->guest_count++;
}

void
ws_door_leave(struct ws_door *door)
{
    CHECK(door->guest_count > 0);
    door->guest_count--;
    door->host->doors_due = true;
}

void
ws_door_close(struct ws_door *door)
{
    CHECK(!door->closed);
    door->closed = true;
    door->host->doors_due = true;
}

void
ws_door_sweep(struct ws_host *host)
{
    LIST_EACH (struct ws_door, door, &host->doors, link) {
        if (door->closed && door->guest_count == 0 && door->handle_count == 0) {
            list_remove(&door->link);
            tls_peer_context_free(door->tls);
            mem_give(host->mem, door, door->size);
        }
    }
}
