/* SPDX-License-Identifier: Apache-2.0 */
/* sim_handover.c - see sim_handover.h. The end that is handed over is always ends[1], the one that accepted. */
#include "tests/sim/sim_handover.h"

#include <string.h>

void
sim_handover_keep(struct sim_stream *stream, struct span message)
{
    buf_add(&stream->unread, span_from(&message.size, sizeof(message.size)));
    buf_add(&stream->unread, message);
    CHECK(!stream->unread.overflowed);
}

void
sim_handover_perform(struct sim_world *world, struct sim_host *host, struct sim_stream *stream,
    const struct action *action)
{
    if (stream == NULL || stream->closing[1]) {
        return;
    }
    host->handover_due = true;
    if (action->kind == ACTION_RESUME) {
        if (stream->handover == SIM_HANDOVER_PAUSED) {
            stream->handover = SIM_HANDOVER_RESUMING;
        }
        stream->pipes[1].receive_max = action->receive_max;
        return;
    }
    if (!host->can_hand_over || stream->ends[1].host != host->index) {
        sim_world_fail(world, "%s hands over a connection that it must close", host->name);
    }
    stream->handover = SIM_HANDOVER_LEAVING;
    stream->ends[1].life = host->life + 1;
    buf_reset(&stream->note);
    buf_add(&stream->note, action->note);
    for (uint32_t i = 0; i < action->part_count; i++) {
        sim_handover_keep(stream, action->parts[i]);
    }
}

static void
replay(struct sim_world *world, struct sim_host *host, struct sim_stream *stream)
{
    struct event event = { .kind = EVENT_MESSAGE, .conn = stream->ends[1].conn };
    stream->handover = SIM_HANDOVER_NONE;
    for (struct span rest = buf_span(&stream->unread); rest.size > 0 && !stream->closing[1];) {
        size_t size;
        memcpy(&size, rest.data, sizeof(size));
        event.bytes = span_part(rest, sizeof(size), size);
        rest = span_after(rest, sizeof(size) + size);
        sim_world_step(world, host, &event);
    }
    buf_reset(&stream->unread);
}

void
sim_handover_stepped(struct sim_world *world, struct sim_host *host)
{
    host->handover_due = false;
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        struct sim_end *end = &stream->ends[1];
        struct event event = { .kind = EVENT_CLOSED, .conn = end->conn };
        if (end->host != host->index) {
            continue;
        }
        if (stream->handover == SIM_HANDOVER_LEAVING) {
            stream->handover = SIM_HANDOVER_KEPT;
            host->conn_stream[conn_slot(end->conn)] = NULL;
            end->conn = CONN_NONE;
            sim_world_step(world, host, &event);
        } else if (stream->handover == SIM_HANDOVER_KEPT && end->life == host->life) {
            stream->handover = SIM_HANDOVER_PAUSED;
            event.kind = EVENT_ACCEPTED;
            event.conn = end->conn = sim_world_name_end(host, stream);
            event.bytes = buf_span(&stream->note);
            sim_world_step(world, host, &event);
        } else if (stream->handover == SIM_HANDOVER_RESUMING) {
            replay(world, host, stream);
        }
    }
}
