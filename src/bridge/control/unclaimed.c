/* SPDX-License-Identifier: Apache-2.0 */
/* unclaimed.c - see unclaimed.h. A server may not read the connection that it calls on, so each gets a dialed one for answers. */
#include "bridge/control/unclaimed.h"

#include "bridge/state/call_error.h"
#include "core/limits.h"
#include "core/member/server/handover_note.h"
#include "core/wire/envelope.h"

struct pair {
    struct conn_id inherited;
    struct conn_id dialed;
};

void
unclaimed_init(struct unclaimed *unclaimed, struct mem *mem)
{
    arena_init(&unclaimed->arena, mem);
    json_tape_init(&unclaimed->tape, mem);
    buf_init(&unclaimed->out, mem, DIALED_MESSAGE_SIZE_MAX);
    buf_init(&unclaimed->pairs, mem, MEMBER_CONNECTIONS_MAX * sizeof(struct pair));
    unclaimed->ends_at = INSTANT_NEVER;
}

void
unclaimed_destroy(struct unclaimed *unclaimed)
{
    arena_destroy(&unclaimed->arena);
    json_tape_destroy(&unclaimed->tape);
    buf_destroy(&unclaimed->out);
    buf_destroy(&unclaimed->pairs);
}

static void
dial_server(struct unclaimed *unclaimed, const struct event *accepted)
{
    struct handover_note note;
    struct action *dial = handover_note_decode(accepted->bytes, &note)
                              ? actions_add(&unclaimed->actions, ACTION_DIAL)
                              : NULL;
    if (dial != NULL) {
        dial->ticket = accepted->conn.v;
        dial->address = note.url;
        dial->timeout_ns = UNCLAIMED_RUN_NS;
    }
}

static void
resume(struct unclaimed *unclaimed, const struct event *opened)
{
    const struct pair pair = { .inherited = { .v = opened->ticket }, .dialed = opened->conn };
    struct action *action = actions_add(&unclaimed->actions, ACTION_RESUME);
    if (action != NULL) {
        action->conn = pair.inherited;
    }
    buf_add(&unclaimed->pairs, span_from(&pair, sizeof(pair)));
}

static struct conn_id
answer_connection(const struct unclaimed *unclaimed, struct conn_id inherited)
{
    for (size_t at = 0; at < unclaimed->pairs.size; at += sizeof(struct pair)) {
        struct pair pair;
        memcpy(&pair, &unclaimed->pairs.data[at], sizeof(pair));
        if (conn_equal(pair.inherited, inherited)) {
            return pair.dialed;
        }
    }
    return CONN_NONE;
}

static void
refuse(struct unclaimed *unclaimed, struct conn_id conn, const struct fabric_request *request,
    struct now now)
{
    const struct call_error error = {
        .code = CALL_DRAINING,
        .text = SPAN("this bridge announced a restart and has not returned; the call did not run"),
        .hop = unclaimed->bridge_name,
        .not_run = true,
    };
    buf_reset(&unclaimed->out);
    call_error_encode(&unclaimed->out, &error, request->command, DIALECT_NEWEST);
    /* The headers name no sender, so the server does not take this connection for the bridge's. */
    const struct fabric_response response = {
        .headers = { .correlation_id = request->request_id,
            .source_cluster = unclaimed->cluster_id,
            .target_cluster = request->headers.source_cluster },
        .request_id = request->request_id,
        .error = arena_copy(&unclaimed->arena, buf_span(&unclaimed->out)),
        .responder = unclaimed->url,
        .reply_to = request->reply_to,
        .reply_cluster = request->headers.source_cluster,
    };
    if (unclaimed->out.overflowed || response.error.size == 0) {
        return;
    }
    struct fabric_response_split split;
    buf_reset(&unclaimed->out);
    fabric_response_encode(&unclaimed->out, &response, now.wall, &split);
    if (!unclaimed->out.overflowed) {
        actions_send(&unclaimed->actions, conn, buf_span(&unclaimed->out));
    }
}

static void
receive(struct unclaimed *unclaimed, const struct event *event, struct now now)
{
    struct message_scratch scratch = { .tape = &unclaimed->tape, .arena = &unclaimed->arena };
    struct conn_id conn = answer_connection(unclaimed, event->conn);
    struct message_fault fault;
    struct envelope envelope;
    struct fabric fabric;
    if (conn.v != 0 && envelope_scan(event->bytes, &scratch, &envelope, &fault) == MESSAGE_OK &&
        envelope.kind == ENVELOPE_FABRIC &&
        fabric_decode(&envelope, &scratch, &fabric, &fault) == MESSAGE_OK &&
        fabric.kind == FABRIC_REQUEST) {
        refuse(unclaimed, conn, &fabric.request, now);
    }
}

const struct actions *
unclaimed_step(struct unclaimed *unclaimed, const struct event *event, struct now now)
{
    arena_reset(&unclaimed->arena);
    actions_begin(&unclaimed->actions, &unclaimed->arena);
    if (event->kind == EVENT_START) {
        unclaimed->ends_at = instant_after(now.mono, UNCLAIMED_RUN_NS);
    } else if (event->kind == EVENT_ACCEPTED) {
        dial_server(unclaimed, event);
    } else if (event->kind == EVENT_OPENED) {
        resume(unclaimed, event);
    } else if (event->kind == EVENT_MESSAGE) {
        receive(unclaimed, event, now);
    }
    if (instant_reached(unclaimed->ends_at, now.mono)) {
        (void)actions_add(&unclaimed->actions, ACTION_FINISHED);
    }
    return &unclaimed->actions;
}
