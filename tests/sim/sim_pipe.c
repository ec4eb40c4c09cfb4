/* SPDX-License-Identifier: Apache-2.0 */
/* sim_pipe.c - rate, buffers and partial delivery of one direction of a stream. */
#include "tests/sim/sim_pipe.h"

#include <string.h>

#include "base/minmax.h"

/* Bytes arrive in bursts of BURST_NS, and of one TCP segment at least. */
#define BURST_NS     (4 * MS_NS)
#define SEGMENT_SIZE 1448u

/* The default limit of Linux. */
#define RECEIVE_WINDOW ((size_t)6 * 1024 * 1024)

static struct sim_message *
message_of(struct list *link)
{
    return CONTAINER_OF(link, struct sim_message, link);
}

void
sim_pipes_init(struct sim_stream *stream)
{
    for (uint32_t to = 0; to < 2; to++) {
        struct sim_pipe *pipe = &stream->pipes[to];
        *pipe = (struct sim_pipe){ .stream = stream, .to = to, .receive_max = MESSAGE_SIZE_MAX };
        list_init(&pipe->unsent);
        list_init(&pipe->flying);
    }
}

static void
drop_messages(
    struct sim_world *world, struct sim_pipe *pipe, struct list *messages, bool closes_too)
{
    LIST_EACH (struct sim_message, message, messages, link) {
        if (closes_too || !message->closes) {
            pipe->unsent_size -= message->unsent;
            pipe->flying_size -= message->in_flight;
            heap_remove(&world->due, &message->due.node);
            list_remove(&message->link);
            mem_give(&world->mem, message, sizeof(*message) + message->size);
        }
    }
}

void
sim_pipes_destroy(struct sim_world *world, struct sim_stream *stream)
{
    for (uint32_t to = 0; to < 2; to++) {
        struct sim_pipe *pipe = &stream->pipes[to];
        drop_messages(world, pipe, &pipe->unsent, true);
        drop_messages(world, pipe, &pipe->flying, true);
        heap_remove(&world->due, &pipe->transmit.node);
        heap_remove(&world->due, &pipe->drained.node);
    }
}

static uint64_t
partition_end(const struct sim_world *world, const struct sim_stream *stream, uint32_t to)
{
    const struct sim_end *a = &stream->ends[1 - to];
    const struct sim_end *b = &stream->ends[to];
    bool hosts = a->kind != SIM_END_CLIENT && b->kind != SIM_END_CLIENT;
    return hosts ? world->cut_until[a->host][b->host] : 0;
}

static uint64_t
blocked_until(const struct sim_world *world, const struct sim_pipe *pipe)
{
    return max_u64(
        pipe->stream->stalled_until[pipe->to], partition_end(world, pipe->stream, pipe->to));
}

static struct sim_message *
create_message(struct sim_world *world, const struct sim_pipe *pipe, size_t size)
{
    struct sim_message *message = sim_world_take(world, sizeof(*message) + size);
    message->stream = pipe->stream;
    message->to = pipe->to;
    message->size = size;
    return message;
}

/* `size` bytes arrive with `message`, not before `at`. */
static void
launch(struct sim_world *world, struct sim_pipe *pipe, struct sim_message *message, size_t size,
    uint64_t at)
{
    uint64_t *last = &pipe->stream->last_due[pipe->to];
    at = max_u64(at + sim_world_draw_delay(world), max_u64(*last, blocked_until(world, pipe)));
    *last = at + (at & 1); /* even, see sim_due */
    message->in_flight = size;
    pipe->flying_size += size;
    list_push(&pipe->flying, &message->link);
    sim_world_schedule(world, &message->due, SIM_DUE_MESSAGE, *last);
}

static void
transmit_burst(struct sim_world *world, struct sim_pipe *pipe)
{
    const struct sim_path *path = &world->path;
    bool is_slow = path->slow_sender == &world->hosts[pipe->stream->ends[1 - pipe->to].host];
    uint64_t rate = is_slow ? path->slow_rate : path->rate;
    size_t left = max_u64(SEGMENT_SIZE, rate * BURST_NS / SEC_NS);
    pipe->free_at = world->now_ns;
    while (left > 0 && !list_empty(&pipe->unsent)) {
        struct sim_message *message = message_of(pipe->unsent.next);
        size_t size = min_u64(left, message->unsent);
        left -= size;
        message->unsent -= size;
        pipe->unsent_size -= size;
        pipe->until_drained -= min_u64(size, pipe->until_drained);
        pipe->free_at += size * SEC_NS / rate;
        if (message->unsent > 0) {
            message = create_message(world, pipe, 0);
            message->partial = true;
        } else {
            list_remove(&message->link);
        }
        launch(world, pipe, message, size, pipe->free_at + path->delay_ns);
    }
}

/* TCP repeats a segment that vanishes, and delivers nothing behind it. */
static bool
meets_black_hole(const struct sim_world *world, const struct sim_pipe *pipe)
{
    size_t segment_max = world->path.segment_max[pipe->to];
    size_t mss = pipe->stream->mss > 0 ? pipe->stream->mss : SEGMENT_SIZE;
    return segment_max > 0 && min_u64(mss, pipe->unsent_size) > segment_max;
}

static void
advance(struct sim_world *world, struct sim_pipe *pipe)
{
    while (!pipe->transmitting && !list_empty(&pipe->unsent) &&
           pipe->flying_size < RECEIVE_WINDOW && !meets_black_hole(world, pipe)) {
        uint64_t at = max_u64(pipe->free_at, blocked_until(world, pipe));
        if (at <= world->now_ns) {
            transmit_burst(world, pipe);
        } else {
            pipe->transmitting = true;
            sim_world_schedule(world, &pipe->transmit, SIM_DUE_TRANSMIT, at);
        }
    }
    if (pipe->tells_drained && pipe->until_drained <= world->path.buffer_size) {
        pipe->tells_drained = false;
        sim_world_schedule(world, &pipe->drained, SIM_DUE_DRAINED, world->now_ns);
    }
}

void
sim_pipe_transmit(struct sim_world *world, struct sim_pipe *pipe)
{
    pipe->transmitting = false;
    advance(world, pipe);
}

static void
enqueue(struct sim_world *world, struct sim_pipe *pipe, struct sim_message *message)
{
    if (pipe->stream->port == PORT_CLUSTER) {
        pipe->largest = max_u64(message->size, pipe->flying_size == 0 ? 0 : pipe->largest);
        launch(world, pipe, message, message->size, world->now_ns);
        return;
    }
    message->unsent = message->size;
    pipe->unsent_size += message->size;
    list_push(&pipe->unsent, &message->link);
    advance(world, pipe);
}

struct span
sim_pipe_send(struct sim_world *world, struct sim_pipe *pipe, const struct action *send)
{
    size_t size = 0;
    for (uint32_t i = 0; i < send->part_count; i++) {
        size += send->parts[i].size;
    }
    struct sim_message *message = create_message(world, pipe, size);
    uint8_t *at = message->bytes;
    for (uint32_t i = 0; i < send->part_count; i++) {
        if (send->parts[i].size > 0) {
            memcpy(at, send->parts[i].data, send->parts[i].size);
        }
        at += send->parts[i].size;
    }
    if (send->tell_drained) {
        heap_remove(&world->due, &pipe->drained.node);
        pipe->tells_drained = true;
        pipe->until_drained = pipe->unsent_size + size;
    }
    enqueue(world, pipe, message);
    return span_from(message->bytes, size);
}

void
sim_pipe_close(struct sim_world *world, struct sim_pipe *pipe, const char *reason)
{
    struct sim_message *message = create_message(world, pipe, 0);
    message->closes = true;
    message->reason = reason;
    enqueue(world, pipe, message);
}

void
sim_pipe_discard(struct sim_world *world, struct sim_pipe *pipe)
{
    drop_messages(world, pipe, &pipe->unsent, false);
    drop_messages(world, pipe, &pipe->flying, false);
    pipe->tells_drained = false;
    advance(world, pipe);
}

void
sim_pipe_pause(struct sim_world *world, struct sim_pipe *pipe, uint64_t until)
{
    until += until & 1;
    LIST_EACH (struct sim_message, message, &pipe->flying, link) {
        if (sim_due_at(&message->due) <= until) {
            sim_world_schedule(world, &message->due, SIM_DUE_MESSAGE, until);
        }
    }
    pipe->stream->last_due[pipe->to] = max_u64(pipe->stream->last_due[pipe->to], until);
}

const struct sim_message *
sim_pipe_next(const struct sim_pipe *pipe)
{
    return message_of(pipe->flying.next);
}

void
sim_pipe_take(struct sim_world *world, struct sim_message *message)
{
    struct sim_pipe *pipe = &message->stream->pipes[message->to];
    list_remove(&message->link);
    pipe->flying_size -= message->in_flight;
    advance(world, pipe);
}

size_t
sim_pipe_backlog(const struct sim_pipe *pipe)
{
    /* As in host/ws, the largest message does not count. */
    return pipe->stream->port == PORT_LINK
               ? pipe->unsent_size
               : pipe->flying_size - min_u64(pipe->largest, pipe->flying_size);
}
