/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_actions.c - what the engine asks for: send, close, dial, execute.
 *
 * The transports copy what they send and never call back from inside, so an action needs no care for
 * what comes of it.
 */
#include "host/loop/runtime_state.h"

#include <stdio.h>
#include <string.h>

#include "base/ascii.h"

/* ws://host:port/ -> host, port; [v6] without its brackets. */
static bool
split_address(struct span address, char *host, size_t host_room, uint16_t *port)
{
    size_t colon = address.size;
    while (colon > 0 && address.data[colon - 1] != ':') {
        colon--;
    }
    if (colon < 2) {
        return false;
    }
    struct span name = span_part(address, 0, colon - 1);
    if (name.size >= 2 && name.data[0] == '[' && name.data[name.size - 1] == ']') {
        name = span_part(name, 1, name.size - 2);
    }
    struct span digits = span_after(address, colon);
    digits.size -= address.data[address.size - 1] == '/';
    uint64_t value;
    if (!ascii_read_decimal(digits, UINT16_MAX, &value) || value == 0 || name.size == 0 ||
        name.size >= host_room) {
        return false;
    }
    memcpy(host, name.data, name.size);
    host[name.size] = '\0';
    *port = (uint16_t)value;
    return true;
}

/* Schemes have any case (RFC 3986 3.1), and other nodes write their URLs themselves. */
struct ws_dial *
runtime_dial_url(struct ws_dialer *dialer, struct span url, struct ws_dial_config config)
{
    char host[256];
    bool secure = ascii_starts_with_any_case(url, SPAN("wss://"));
    if ((!secure && !ascii_starts_with_any_case(url, SPAN("ws://"))) || dialer == NULL ||
        !split_address(span_after(url, secure ? 6 : 5), host, sizeof(host), &config.port)) {
        return NULL;
    }
    config.host = host;
    return ws_dial(dialer, &config);
}

static bool
dial_cluster(struct runtime *runtime, struct runtime_dial *dial, const struct action *action)
{
    bool secure = ascii_starts_with_any_case(action->address, SPAN("wss://"));
    const struct ws_dial_config config = {
        .after = action->after,
        .timeout_ns = action->timeout_ns,
        .withholds_token = action->withholds_token,
        .user = dial,
    };
    return runtime_dial_url(
               secure ? runtime->tls_dialer : runtime->dialer, action->address, config) != NULL;
}

/* wss://host[:port]/path -> host:port, and the path. false: it is no such address. */
static bool
split_front_end(struct span url, struct reason *address, struct reason *path)
{
    if (!span_starts_with(url, SPAN("wss://"))) {
        return false;
    }
    struct span rest = span_after(url, strlen("wss://"));
    const struct span authority = span_take_until(&rest, '/');
    reason_set(address, "%.*s", SPAN_ARGS(authority));
    const char *colon = strrchr(address->text, ':');
    if (colon == NULL || strchr(colon, ']') != NULL) {
        reason_add(address, ":443");
    }
    reason_set(path, "/%.*s", SPAN_ARGS(rest));
    return true;
}

static bool
dial_link(struct runtime *runtime, struct runtime_dial *dial, const struct action *action)
{
    char host[256];
    uint16_t port;
    struct reason front_end;
    struct reason path;
    bool has_path = split_front_end(action->address, &front_end, &path);
    const struct span address = has_path ? span_from_text(front_end.text) : action->address;
    if (runtime->links == NULL || !split_address(address, host, sizeof(host), &port)) {
        return false;
    }
    struct link_target target = {
        .link = action->link,
        .host = host,
        .port = port,
        .path = has_path ? path.text : NULL,
        .connect_timeout_ns = action->timeout_ns,
        .mss = action->mss,
        .user = dial,
    };
    return link_dial(runtime->links, &target) != NULL;
}

static void
perform_dial(struct runtime *runtime, const struct action *action)
{
    uint64_t denied = runtime->config.mem->denied;
    struct runtime_dial *dial = mem_take(&runtime->dial_mem, sizeof(*dial));
    if (dial == NULL) {
        /* The system has no memory at all. Only a new process would dial again. */
        LOG_ERROR(runtime->config.log, "dial.no_memory", LOG_SPAN("address", action->address));
        runtime->cut_off = true;
        runtime_shut_down(runtime);
        return;
    }
    dial->ticket = action->ticket;
    dial->port = action->port;
    list_push(&runtime->dials, &dial->link);
    bool begun = action->port == PORT_LINK ? dial_link(runtime, dial, action)
                                           : dial_cluster(runtime, dial, action);
    if (!begun) {
        dial->refusal = runtime->config.mem->denied > denied
                            ? "out of memory for a connection"
                            : "the address is not valid, or cannot be dialed without tls";
        list_move(&runtime->refused, &dial->link);
    }
}

static void
perform_send(struct runtime *runtime, const struct action *action)
{
    struct runtime_conn *conn = runtime_conns_find(&runtime->conns, action->conn);
    if (conn == NULL) {
        return;
    }
    if (conn->port == PORT_CLUSTER) {
        if (action->receive_max > 0) {
            ws_conn_set_message_max(conn->ws, action->receive_max);
        }
        ws_send(conn->ws, action->parts, action->part_count);
    } else if (link_send(conn->link, action->parts, action->part_count) && action->tell_drained) {
        link_tell_drained(conn->link);
    }
}

static void
perform_close(struct runtime *runtime, const struct action *action)
{
    struct runtime_conn *conn = runtime_conns_find(&runtime->conns, action->conn);
    char reason[WS_REASON_MAX + 1];
    if (conn == NULL) {
        return;
    }
    snprintf(reason, sizeof(reason), "%.*s", SPAN_ARGS(action->reason));
    if (conn->port == PORT_CLUSTER && action->keep_reading) {
        ws_close_reading(conn->ws, action->code, reason);
    } else if (conn->port == PORT_CLUSTER) {
        ws_close(conn->ws, action->code, reason);
    } else {
        link_close(conn->link, reason);
    }
}

static void
perform_pause(struct runtime *runtime, const struct action *action)
{
    const struct runtime_conn *conn = runtime_conns_find(&runtime->conns, action->conn);
    if (conn != NULL) {
        CHECK(conn->port == PORT_LINK);
        link_pause(conn->link, action->timeout_ns);
    }
}

static void
perform_resume(struct runtime *runtime, const struct action *action)
{
    const struct runtime_conn *conn = runtime_conns_find(&runtime->conns, action->conn);
    if (conn != NULL) {
        ws_conn_set_message_max(conn->ws, action->receive_max);
        ws_resume(conn->ws);
    }
}

static void
execute(struct runtime *runtime, const struct action *action)
{
    const struct worker_question question = { .ticket = action->ticket,
        .function = action->function,
        .args = action->args,
        .kwargs = action->kwargs,
        .execution = action->execution,
        .timeout_ns = action->timeout_ns,
        .traceparent = action->traceparent };
    workers_call(&runtime->workers, action->worker, &question);
}

void
runtime_perform(struct runtime *runtime, const struct actions *actions)
{
    if (actions->stop_listening) {
        runtime_close_cluster_listener(runtime);
    }
    for (uint32_t i = 0; i < actions->count && !runtime->cut_off; i++) {
        const struct action *action = &actions->list[i];
        switch (action->kind) {
        case ACTION_SEND:
            perform_send(runtime, action);
            break;
        case ACTION_CLOSE:
            perform_close(runtime, action);
            break;
        case ACTION_PAUSE:
            perform_pause(runtime, action);
            break;
        case ACTION_DIAL:
            perform_dial(runtime, action);
            break;
        case ACTION_EXECUTE:
            execute(runtime, action);
            break;
        case ACTION_HAND_OVER:
            runtime_hand_over(runtime, action);
            break;
        case ACTION_RESUME:
            perform_resume(runtime, action);
            break;
        case ACTION_FINISHED:
            runtime_shut_down(runtime);
            break;
        }
    }
    for (const struct cancellation *c = actions->cancellations; c != NULL && !runtime->finished;
         c = c->next) {
        workers_cancel(&runtime->workers, c->worker, c->ticket);
    }
}
