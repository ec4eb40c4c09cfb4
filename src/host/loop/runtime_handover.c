/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_handover.c - connections of the cluster go to the next process, and come from the previous one. */
#include "host/loop/runtime_state.h"

void
runtime_use_handover(struct runtime *runtime, struct handover *handover)
{
    CHECK(!runtime->started);
    runtime->handover = handover;
}

void
runtime_hand_over(struct runtime *runtime, const struct action *action)
{
    struct runtime_conn *conn = runtime_conns_find(&runtime->conns, action->conn);
    if (conn == NULL) {
        return;
    }
    runtime->handover->keep_ns = action->timeout_ns;
    conn->handed = handover_add(runtime->handover, -1);
    if (conn->handed != NULL) {
        buf_add(&conn->handed->note, action->note);
    }
    if (conn->handed == NULL || conn->handed->note.overflowed ||
        !ws_detach(conn->ws, action->parts, action->part_count)) {
        ws_close(conn->ws, WS_CODE_GOING_AWAY, "shutting down");
    }
}

void
runtime_ws_detached(void *owner, struct ws_conn *ws, int descriptor, struct buf *unread)
{
    struct handover_connection *handed = ((struct runtime_conn *)ws_conn_user(ws))->handed;
    const struct buf empty = handed->unread;
    (void)owner;
    handed->descriptor = descriptor;
    handed->unread = *unread;
    *unread = empty;
}

void
runtime_end_handover(struct runtime *runtime, const struct runtime_conn *conn, const char *reason)
{
    if (conn->handed != NULL && conn->handed->descriptor < 0) {
        LOG_WARN(runtime->config.log, "peer.not_handed_over",
            LOG_TEXT("address", ws_conn_peer(conn->ws)), LOG_TEXT("reason", reason));
        handover_remove(runtime->handover, conn->handed);
    }
}

static void
inherit(struct runtime *runtime, struct handover_connection *inherited)
{
    struct ws_conn *ws =
        ws_adopt(runtime->dialer, inherited->descriptor, buf_span(&inherited->unread));
    if (ws == NULL) {
        return;
    }
    inherited->descriptor = -1;
    struct runtime_conn *conn = runtime_conns_add(&runtime->conns, PORT_CLUSTER);
    if (conn == NULL) {
        ws_close(ws, WS_CODE_INTERNAL, "no memory for the connection");
        return;
    }
    conn->ws = ws;
    ws_conn_set_user(ws, conn);
    const struct event event = {
        .kind = EVENT_ACCEPTED,
        .port = PORT_CLUSTER,
        .conn = conn->id,
        .bytes = buf_span(&inherited->note),
        .address = span_from_text(ws_conn_peer(ws)),
        .lacks_token = runtime_lacks_token(runtime, ws),
    };
    runtime_run_event(runtime, &event);
}

void
runtime_inherit(struct runtime *runtime)
{
    struct handover_connection *inherited;
    if (runtime->handover == NULL) {
        return;
    }
    if (handover_first(runtime->handover) == NULL) {
        handover_fetch(runtime->handover);
    }
    while (!runtime->finished && (inherited = handover_first(runtime->handover)) != NULL) {
        inherit(runtime, inherited);
        handover_remove(runtime->handover, inherited);
    }
}
