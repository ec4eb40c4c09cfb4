/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_world.c - hosts and streams in virtual time.
 *
 * One heap holds everything that is due: messages, dials, finished work. Engines' deadlines are looked at
 * beside it. What is due first happens first; ties go by the heap's order, which the seed determines.
 */
#include "tests/sim/sim_world.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_group.h"
#include "tests/sim/sim_handover.h"
#include "tests/sim/sim_pipe.h"
#include "tests/sim/sim_reload.h"
#include "tests/sim/sim_server.h"

/* A bridge that has work left is not at once at it again: others had their turn. */
#define WORK_PAUSE_NS (3 * MS_NS)

/* Calls under way are waited for, then the farewells. */
#define STOPS_WITHIN_NS (BRIDGE_DRAIN_NS + 3 * SEC_NS)

/* A real host closes a connection that has more waiting. */
#define SEND_QUEUE_MAX ((size_t)64 * 1024 * 1024)

#define CLOSE_TIMEOUT_NS (2 * SEC_NS)
#define DIAL_TIMEOUT_NS  (5 * SEC_NS)

/* A key of the heap is a time with the order of arrival behind it. */
#define DUE_ORDER_BITS  22
#define SIM_TIME_MAX_NS (2000 * SEC_NS)

void
sim_world_fail(struct sim_world *world, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fprintf(stderr, "seed %llu at %.3f s: ", (unsigned long long)world->seed,
        (double)world->now_ns / 1e9);
    if (world->scenario != NULL) {
        fprintf(stderr, "%s: ", world->scenario);
    }
    vfprintf(stderr, format, arguments);
    fputc('\n', stderr);
    va_end(arguments);
    world->failed = true;
}

static void
note(struct sim_world *world, uint64_t value)
{
    world->hash = (world->hash ^ value) * UINT64_C(0x100000001b3);
    world->hash ^= world->hash >> 29;
}

static void
note_bytes(struct sim_world *world, struct span bytes)
{
    uint64_t hash = bytes.size;
    size_t i = 0;
    for (uint64_t word; i + sizeof(word) <= bytes.size; i += sizeof(word)) {
        memcpy(&word, &bytes.data[i], sizeof(word));
        hash = (hash ^ hash >> 32 ^ word) * UINT64_C(0x100000001b3);
    }
    for (; i < bytes.size; i++) {
        hash = (hash ^ bytes.data[i]) * UINT64_C(0x100000001b3);
    }
    note(world, hash);
}

struct now
sim_world_now(const struct sim_world *world, const struct sim_host *host)
{
    return (struct now){
        .mono = { .ns = world->now_ns + SEC_NS },
        .wall = { .ns = SIM_EPOCH_NS + (int64_t)world->now_ns + host->skew_ns +
                        (int64_t)(world->now_ns / 1000000) * host->drift_ppm },
    };
}

uint64_t
sim_world_draw_delay(struct sim_world *world)
{
    return 50 * US_NS + prng_below(&world->timing, world->faults.delay_max_ns);
}

void *
sim_world_take(struct sim_world *world, size_t size)
{
    void *memory = mem_take(&world->mem, size);
    CHECK(memory != NULL);
    return memory;
}

static_assert(SIM_TIME_MAX_NS < INT64_MAX >> DUE_ORDER_BITS, "time and order fit into one key");

void
sim_world_schedule(
    struct sim_world *world, struct sim_due *due, enum sim_due_kind kind, uint64_t at)
{
    CHECK(at < SIM_TIME_MAX_NS);
    uint64_t order = world->due_count++ & ((UINT64_C(1) << DUE_ORDER_BITS) - 1);
    due->kind = kind;
    bool put = heap_set(&world->due, &due->node, (int64_t)(at << DUE_ORDER_BITS | order));
    CHECK(put);
}

uint64_t
sim_due_at(const struct sim_due *due)
{
    return (uint64_t)due->node.at >> DUE_ORDER_BITS;
}

/* Engines. */

static void perform(struct sim_world *world, struct sim_host *host, const struct actions *actions);

static struct instant
deadline_of(struct sim_world *world, struct sim_host *host, struct now now)
{
    if (!host->is_bridge) {
        return host->is_server ? sim_server_deadline(host->server) : node_deadline(host->node, now);
    }
    if (rib_has_work(bridge_rib(host->bridge))) {
        return instant_after(now.mono, prng_below(&world->timing, WORK_PAUSE_NS));
    }
    struct instant due = sim_disk_deadline(host, now);
    /* No link is forgotten, whichever of them the last step has looked at. */
    CHECK(due.ns <= now.mono.ns || due.ns <= bridge_links_due(host->bridge).ns);
    return due;
}

void
sim_world_step(struct sim_world *world, struct sim_host *host, const struct event *event)
{
    struct now now = sim_world_now(world, host);
    world->steps++;
    note(world, world->now_ns);
    note(world, (uint64_t)host->index << 8 | (uint64_t)event->kind);
    note_bytes(world, event->bytes);
    const struct actions *actions = host->is_bridge   ? sim_disk_step(world, host, event, now)
                                    : host->is_server ? sim_server_step(host->server, event, now)
                                                      : node_step(host->node, event, now);
    perform(world, host, actions);
    struct instant deadline = deadline_of(world, host, now);
    host->deadline = deadline.ns == INSTANT_NEVER.ns ? UINT64_MAX
                     : deadline.ns < now.mono.ns     ? world->now_ns
                                                     : deadline.ns - SEC_NS;
    host->deadline = host->finished ? world->now_ns : host->deadline;
    host->stepped_at = now.wall;
    if (host->is_bridge && world->scenario == NULL) {
        sim_reload_stepped(world, host);
    }
    if (host->handover_due) {
        sim_handover_stepped(world, host);
    }
}

bool
sim_world_is_idle(const struct sim_world *world, const struct sim_host *host)
{
    return !rib_has_work(bridge_rib(host->bridge)) && host->frozen_until <= world->now_ns &&
           host->deadline > world->now_ns;
}

void
sim_world_wake(struct sim_world *world, struct sim_host *host)
{
    sim_world_step(world, host, &(struct event){ .kind = EVENT_TICK });
}

uint32_t
sim_world_link_to(const struct sim_host *host, const struct sim_host *far)
{
    uint32_t link = 0;
    while (host->link_host[link] != far->index) {
        link++;
        CHECK(link < host->bridge_config.link_count);
    }
    return link;
}

static bool
end_is_live(const struct sim_world *world, const struct sim_end *end)
{
    if (end->kind == SIM_END_CLIENT) {
        return true;
    }
    const struct sim_host *host = &world->hosts[end->host];
    return host->alive && host->life == end->life;
}

static struct sim_stream *
find_stream(const struct sim_host *host, struct conn_id conn, uint32_t *end)
{
    uint32_t slot = conn_slot(conn);
    struct sim_stream *stream = slot < SIM_STREAMS_MAX ? host->conn_stream[slot] : NULL;
    for (uint32_t i = 0; stream != NULL && i < 2; i++) {
        const struct sim_end *mine = &stream->ends[i];
        if (mine->kind == SIM_END_HOST && mine->host == host->index &&
            conn_equal(mine->conn, conn)) {
            *end = i;
            return stream;
        }
    }
    return NULL;
}

struct conn_id
sim_world_name_end(struct sim_host *host, struct sim_stream *stream)
{
    uint32_t slot = 0;
    while (slot < SIM_STREAMS_MAX && host->conn_stream[slot] != NULL) {
        slot++;
    }
    CHECK(slot < SIM_STREAMS_MAX);
    host->conn_stream[slot] = stream;
    host->conn_generation[slot]++;
    return (struct conn_id){ .v = (uint64_t)host->conn_generation[slot] << 32 | slot };
}

/* Streams. */

static struct sim_stream *
open_stream(struct sim_world *world, enum port_kind port)
{
    struct sim_stream *stream = sim_world_take(world, sizeof(*stream));
    stream->port = port;
    stream->opened_at = world->now_ns;
    sim_pipes_init(stream);
    buf_init(&stream->note, &world->mem, SIZE_MAX);
    buf_init(&stream->unread, &world->mem, SIZE_MAX);
    list_push(&world->streams, &stream->link);
    world->stream_count++;
    return stream;
}

static void
free_stream(struct sim_world *world, struct sim_stream *stream)
{
    sim_pipes_destroy(world, stream);
    buf_destroy(&stream->note);
    buf_destroy(&stream->unread);
    for (uint32_t i = 0; i < 2; i++) {
        const struct sim_end *end = &stream->ends[i];
        if (end->kind == SIM_END_HOST && end->conn.v != 0) {
            struct sim_host *host = &world->hosts[end->host];
            if (host->conn_stream[conn_slot(end->conn)] == stream) {
                host->conn_stream[conn_slot(end->conn)] = NULL;
            }
        }
    }
    list_remove(&stream->link);
    world->stream_count--;
    mem_give(&world->mem, stream, sizeof(*stream));
}

static void
tell_congestion(struct sim_world *world, struct sim_stream *stream, uint32_t to, bool congested)
{
    const struct sim_end *sender = &stream->ends[1 - to];
    stream->congested[1 - to] = congested;
    if (sender->kind == SIM_END_HOST && end_is_live(world, sender) && !stream->closing[1 - to]) {
        struct event event = {
            .kind = congested ? EVENT_CONGESTED : EVENT_DRAINED,
            .port = stream->port,
            .conn = sender->conn,
        };
        sim_world_step(world, &world->hosts[sender->host], &event);
    }
}

static void
send_on(struct sim_world *world, struct sim_stream *stream, uint32_t to, const struct action *send)
{
    struct sim_pipe *pipe = &stream->pipes[to];
    if (send->receive_max > 0) {
        stream->pipes[1 - to].receive_max = send->receive_max;
    }
    struct span bytes = sim_pipe_send(world, pipe, send);
    if (world->clients.sent != NULL) {
        world->clients.sent(world->clients.owner, stream, to, bytes);
    }
    if (pipe->unsent_size > SEND_QUEUE_MAX) {
        sim_world_reset(world, stream);
    }
}

void
sim_world_reset(struct sim_world *world, struct sim_stream *stream)
{
    for (uint32_t i = 0; i < 2; i++) {
        sim_pipe_discard(world, &stream->pipes[i]);
        if (!stream->closing[i]) {
            stream->closing[i] = true;
            sim_pipe_close(world, &stream->pipes[i], "connection reset");
        }
    }
}

/* Actions. */

int32_t
sim_world_find_listener(const struct sim_world *world, enum port_kind port, struct span address)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        const struct sim_host *host = &world->hosts[i];
        const char *own = port == PORT_LINK ? host->link_address : host->url;
        if (own[0] != '\0' && span_is(address, own)) {
            return (int32_t)i;
        }
    }
    return -1;
}

static void
perform_dial(struct sim_world *world, struct sim_host *host, const struct action *action)
{
    struct sim_dial *dial = sim_world_take(world, sizeof(*dial));
    *dial = (struct sim_dial){ .host = host->index, .life = host->life, .ticket = action->ticket };
    dial->port = action->port;
    dial->mss = action->mss;
    dial->target = sim_world_find_listener(world, action->port, action->address);
    dial->unneeded = sim_group_begin(host, dial, action) && !sim_group_aim_next(world, dial);
    dial->gives_up_at = world->now_ns + DIAL_TIMEOUT_NS;
    list_push(&world->dials, &dial->link);
    sim_world_schedule(
        world, &dial->due, SIM_DUE_DIAL, world->now_ns + sim_world_draw_delay(world));
}

static void
perform_close(struct sim_world *world, struct sim_host *host, const struct action *action)
{
    uint32_t end;
    struct sim_stream *stream = find_stream(host, action->conn, &end);
    if (stream == NULL || stream->closing[end]) {
        return;
    }
    stream->closing[end] = true;
    sim_pipe_close(world, &stream->pipes[1 - end], "closed by the other end");
    stream->lingering[end] = action->keep_reading;
    if (action->keep_reading) {
        return;
    }
    /* A real host waits for the peer's end, which comes when the peer has read everything. */
    uint64_t read_at = min_u64(stream->last_due[1 - end], world->now_ns + CLOSE_TIMEOUT_NS);
    stream->last_due[end] = max_u64(stream->last_due[end], read_at + 2);
    sim_pipe_close(world, &stream->pipes[end], "closed here");
}

static void
perform_pause(struct sim_world *world, const struct sim_host *host, const struct action *action)
{
    uint32_t end;
    struct sim_stream *stream = find_stream(host, action->conn, &end);
    if (stream != NULL && !stream->closing[end]) {
        sim_pipe_pause(world, &stream->pipes[end], world->now_ns + action->timeout_ns);
    }
}

static void
perform_send(struct sim_world *world, struct sim_host *host, const struct action *action)
{
    uint32_t end;
    struct sim_stream *stream = find_stream(host, action->conn, &end);
    if (stream != NULL && !stream->closing[end] &&
        !sim_unread_takes(world, host, stream, end, action)) {
        send_on(world, stream, 1 - end, action);
    }
}

static void
perform(struct sim_world *world, struct sim_host *host, const struct actions *actions)
{
    host->listens = host->listens && !actions->stop_listening;
    for (uint32_t i = 0; i < actions->count; i++) {
        const struct action *action = &actions->list[i];
        uint32_t end;
        switch (action->kind) {
        case ACTION_SEND:
            perform_send(world, host, action);
            break;
        case ACTION_CLOSE:
            perform_close(world, host, action);
            break;
        case ACTION_PAUSE:
            perform_pause(world, host, action);
            break;
        case ACTION_DIAL:
            perform_dial(world, host, action);
            break;
        case ACTION_EXECUTE:
            sim_work_begin(world, host, action);
            break;
        case ACTION_HAND_OVER:
        case ACTION_RESUME:
            sim_handover_perform(world, host, find_stream(host, action->conn, &end), action);
            break;
        case ACTION_FINISHED:
            host->finished = true;
            break;
        }
    }
    if (actions->lost > 0) {
        sim_world_fail(world, "%s lost %llu actions for want of memory", host->name,
            (unsigned long long)actions->lost);
    }
}

/* What comes due. */

/* Renames the key by which a STATUS offers extensions, on all connections of a released node. */
static void
hide_extensions(const struct sim_world *world, struct sim_message *message)
{
    static const char key[] = "\"mpreg_bridge\":{";
    const struct sim_end *ends = message->stream->ends;
    if ((world->hosts[ends[0].host].is_released || world->hosts[ends[1].host].is_released) &&
        span_starts_with(span_from(message->bytes, message->size), SPAN("{\"role\":\"server\""))) {
        char *found = memmem(message->bytes, message->size, key, strlen(key));
        if (found != NULL) {
            found[1] = '_';
        }
    }
}

static void
give_message(struct sim_world *world, struct sim_stream *stream, struct sim_message *message)
{
    const struct sim_end *end = &stream->ends[message->to];
    struct span bytes = span_from(message->bytes, message->size);
    static const struct link_progress progress = { .retransmissions = 0 };
    if (message->partial && end->kind != SIM_END_HOST) {
        return;
    }
    if (end->kind == SIM_END_CLIENT) {
        note_bytes(world, bytes);
        world->clients.message(world->clients.owner, end->client, bytes);
        return;
    }
    if (end->kind == SIM_END_UNREAD) {
        sim_unread_hears(world, stream, bytes);
        return;
    }
    if (bytes.size > stream->pipes[message->to].receive_max) {
        sim_world_fail(world, "%s does not accept a message of %zu bytes",
            world->hosts[end->host].name, bytes.size);
        return;
    }
    hide_extensions(world, message);
    struct event event = {
        .kind = EVENT_MESSAGE,
        .port = stream->port,
        .conn = end->conn,
        .bytes = bytes,
        .progress = message->partial ? &progress : NULL,
    };
    sim_world_step(world, &world->hosts[end->host], &event);
}

static void
give_close(struct sim_world *world, struct sim_stream *stream, const struct sim_message *message)
{
    struct sim_end *end = &stream->ends[message->to];
    if (end->kind == SIM_END_CLIENT) {
        world->clients.closed(world->clients.owner, end->client);
    } else if (end->kind == SIM_END_HOST && end_is_live(world, end)) {
        struct sim_host *host = &world->hosts[end->host];
        struct event event = {
            .kind = EVENT_CLOSED,
            .port = stream->port,
            .conn = end->conn,
            .reason = span_from_text(message->reason),
        };
        host->conn_stream[conn_slot(end->conn)] = NULL;
        sim_world_step(world, host, &event);
        end->conn = CONN_NONE;
    }
    end->life = UINT64_MAX; /* nothing more comes to this end */
}

static bool
both_ends_are_done(const struct sim_stream *stream)
{
    return stream->ends[0].life == UINT64_MAX && stream->ends[1].life == UINT64_MAX;
}

static void
deliver(struct sim_world *world, struct sim_message *message)
{
    struct sim_stream *stream = message->stream;
    uint32_t to = message->to;
    struct sim_end *end = &stream->ends[to];
    struct sim_pipe *pipe = &stream->pipes[to];
    sim_pipe_take(world, message);
    bool heard = end->life != UINT64_MAX && end_is_live(world, end);
    if (message->closes) {
        stream->closing[to] = true;
        if (stream->lingering[1 - to] && end->life != UINT64_MAX) {
            sim_pipe_close(world, &stream->pipes[1 - to], "closed here");
        }
        give_close(world, stream, message);
    } else if (to == 1 && stream->handover != SIM_HANDOVER_NONE) {
        sim_handover_keep(stream, span_from(message->bytes, message->size));
    } else if (heard && (!stream->closing[to] || stream->lingering[to])) {
        give_message(world, stream, message);
    }

    mem_give(&world->mem, message, sizeof(*message) + message->size);
    if (both_ends_are_done(stream)) {
        free_stream(world, stream);
        return;
    }
    size_t above = world->congested_above[stream->port];
    if (stream->congested[1 - to] && sim_pipe_backlog(pipe) < above / 2) {
        tell_congestion(world, stream, to, false);
    } else if (!stream->congested[1 - to] && sim_pipe_backlog(pipe) > above) {
        tell_congestion(world, stream, to, true);
    }
}

static void
refuse_dial(struct sim_world *world, const struct sim_dial *dial, const char *reason)
{
    struct sim_host *host = &world->hosts[dial->host];
    if (host->alive && host->life == dial->life) {
        struct event event = {
            .kind = EVENT_REFUSED,
            .port = dial->port,
            .ticket = dial->ticket,
            .reason = span_from_text(reason),
        };
        sim_world_step(world, host, &event);
    }
}

static void
tell_opened(struct sim_world *world, struct sim_stream *stream, uint32_t end, uint64_t ticket)
{
    struct sim_end *mine = &stream->ends[end];
    struct sim_host *host = &world->hosts[mine->host];
    const struct sim_host *other = &world->hosts[stream->ends[1 - end].host];
    if (!end_is_live(world, mine)) {
        return;
    }
    struct event event = {
        .kind = end == 0 ? EVENT_OPENED : EVENT_ACCEPTED,
        .port = stream->port,
        .conn = mine->conn,
        .ticket = ticket,
        .address = span_from_text(other->name),
    };
    if (stream->port == PORT_LINK) {
        event.identity.federation = span_from_text(world->federations[other->federation].name);
        event.identity.bridge = span_from_text(other->name);
    }
    sim_world_step(world, host, &event);
}

static void
connect_hosts(struct sim_world *world, const struct sim_dial *dial, struct sim_host *target)
{
    struct sim_host *host = &world->hosts[dial->host];
    struct sim_stream *stream = open_stream(world, dial->port);
    stream->member = dial->member;
    stream->mss = dial->mss;
    stream->ends[0] = (struct sim_end){ .host = host->index, .life = host->life };
    stream->ends[1] = (struct sim_end){ .host = target->index, .life = target->life };
    stream->ends[0].conn = sim_world_name_end(host, stream);
    stream->ends[1].conn = sim_world_name_end(target, stream);
    tell_opened(world, stream, 1, 0);
    tell_opened(world, stream, 0, dial->ticket);
}

static void
finish_dial(struct sim_world *world, struct sim_dial *dial)
{
    struct sim_host *host = &world->hosts[dial->host];
    struct sim_host *target = dial->target < 0 ? NULL : &world->hosts[dial->target];
    bool ours = host->alive && host->life == dial->life;
    bool cut = target != NULL && (world->cut_until[host->index][target->index] > world->now_ns ||
                                     world->cut_until[target->index][host->index] > world->now_ns);
    bool silent = cut || (target != NULL && target->frozen_until > world->now_ns);
    bool refused = target == NULL || !target->alive ||
                   (dial->port == PORT_CLUSTER && !target->listens) ||
                   world->refused_until[host->index][target->index] > world->now_ns;
    if (ours && silent && !dial->unneeded && world->now_ns < dial->gives_up_at) {
        sim_world_schedule(world, &dial->due, SIM_DUE_DIAL, dial->gives_up_at);
        return;
    }
    if (ours && (refused || silent) && sim_group_aim_next(world, dial)) {
        dial->gives_up_at = world->now_ns + DIAL_TIMEOUT_NS;
        sim_world_schedule(
            world, &dial->due, SIM_DUE_DIAL, world->now_ns + sim_world_draw_delay(world));
        return;
    }
    list_remove(&dial->link);
    if (!ours) {
        /* whoever dialed is gone */
    } else if (dial->unneeded || (!refused && !silent && !sim_group_admits(world, dial))) {
        refuse_dial(world, dial, "");
    } else if (refused) {
        refuse_dial(world, dial, "connection refused");
    } else if (silent) {
        refuse_dial(world, dial, "timed out");
    } else {
        connect_hosts(world, dial, target);
    }
    mem_give(&world->mem, dial, sizeof(*dial));
}

/* Which host it is for; NULL: a client, or nobody any more. */
static const struct sim_host *
host_of(const struct sim_world *world, struct sim_due *due)
{
    switch (due->kind) {
    case SIM_DUE_MESSAGE: {
        const struct sim_message *message = (const struct sim_message *)(void *)due;
        const struct sim_end *end = &message->stream->ends[message->to];
        bool host = end->kind == SIM_END_HOST && end->life != UINT64_MAX;
        return host ? &world->hosts[end->host] : NULL;
    }
    case SIM_DUE_DIAL:
        return &world->hosts[((const struct sim_dial *)(void *)due)->host];
    case SIM_DUE_WORK:
        return &world->hosts[((const struct sim_work *)(void *)due)->host];
    case SIM_DUE_TRANSMIT:
        return NULL;
    case SIM_DUE_DRAINED: {
        const struct sim_pipe *pipe = CONTAINER_OF(due, struct sim_pipe, drained);
        return &world->hosts[pipe->stream->ends[1 - pipe->to].host];
    }
    }
    return NULL;
}

static void
happen(struct sim_world *world, struct sim_due *due)
{
    const struct sim_host *host = host_of(world, due);
    heap_remove(&world->due, &due->node);
    if (due->kind == SIM_DUE_MESSAGE) {
        const struct sim_message *message = (const struct sim_message *)(void *)due;
        /* A thaw that comes early must not change the order. */
        const struct sim_message *oldest = sim_pipe_next(&message->stream->pipes[message->to]);
        if (oldest != message) {
            sim_world_schedule(world, due, due->kind, sim_due_at(&oldest->due));
            return;
        }
    }
    if (host != NULL && host->frozen_until > world->now_ns) {
        /* A frozen process gets nothing until it thaws. */
        sim_world_schedule(world, due, due->kind, host->frozen_until);
        return;
    }
    switch (due->kind) {
    case SIM_DUE_MESSAGE:
        deliver(world, (struct sim_message *)(void *)due);
        break;
    case SIM_DUE_DIAL:
        finish_dial(world, (struct sim_dial *)(void *)due);
        break;
    case SIM_DUE_WORK:
        sim_work_finish(world, (struct sim_work *)(void *)due);
        break;
    case SIM_DUE_TRANSMIT:
        sim_pipe_transmit(world, CONTAINER_OF(due, struct sim_pipe, transmit));
        break;
    case SIM_DUE_DRAINED: {
        const struct sim_pipe *pipe = CONTAINER_OF(due, struct sim_pipe, drained);
        if (!pipe->stream->congested[1 - pipe->to]) {
            tell_congestion(world, pipe->stream, pipe->to, false);
        }
        break;
    }
    }
}

static struct sim_host *
next_host(struct sim_world *world, uint64_t *at)
{
    struct sim_host *first = NULL;
    *at = UINT64_MAX;
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_host *host = &world->hosts[i];
        uint64_t due = host->alive ? host->deadline : host->restart_at;
        due = host->alive && due < host->frozen_until ? host->frozen_until : due;
        if (due < *at) {
            *at = due;
            first = host;
        }
    }
    return first;
}

static void
wake(struct sim_world *world, struct sim_host *host)
{
    if (!host->alive) {
        sim_world_start(world, host);
    } else if (host->finished) {
        sim_world_crash(world, host);
        if (world->scenario == NULL) {
            host->restart_at = world->now_ns + prng_below(&world->timing, 10 * SEC_NS);
        }
    } else {
        sim_world_wake(world, host);
    }
}

void
sim_world_run(struct sim_world *world, uint64_t until_ns)
{
    uint64_t still = 0; /* steps without time passing: an engine that never comes to rest */
    for (;;) {
        uint64_t host_at;
        struct sim_host *host = next_host(world, &host_at);
        struct heap_node *first = heap_first(&world->due);
        struct sim_due *due = first == NULL ? NULL : CONTAINER_OF(first, struct sim_due, node);
        uint64_t at = due == NULL ? UINT64_MAX : sim_due_at(due);
        bool host_first = host_at < at;
        at = host_first ? host_at : at;
        if (at > until_ns) {
            break;
        }
        still = at > world->now_ns ? 0 : still + 1;
        if (still > 1000000) {
            sim_world_fail(world, "a million steps at one instant");
            return;
        }
        world->now_ns = at > world->now_ns ? at : world->now_ns;
        if (host_first) {
            wake(world, host);
        } else {
            happen(world, due);
        }
    }
    world->now_ns = until_ns;
}

/* Clients. */

struct sim_stream *
sim_world_connect(struct sim_world *world, uint32_t client, struct sim_host *host)
{
    if (!host->alive || !host->listens) {
        return NULL;
    }
    struct sim_stream *stream = open_stream(world, PORT_CLUSTER);
    stream->ends[0] = (struct sim_end){ .kind = SIM_END_CLIENT, .client = client };
    stream->ends[1] = (struct sim_end){ .host = host->index, .life = host->life };
    stream->ends[1].conn = sim_world_name_end(host, stream);
    struct event event = {
        .kind = EVENT_ACCEPTED,
        .port = PORT_CLUSTER,
        .conn = stream->ends[1].conn,
        .address = SPAN("client"),
    };
    sim_world_step(world, host, &event);
    return stream;
}

struct sim_stream *
sim_world_connect_link(
    struct sim_world *world, uint32_t client, const struct sim_host *owner, struct sim_host *host)
{
    struct sim_stream *stream = open_stream(world, PORT_LINK);
    stream->ends[0] =
        (struct sim_end){ .kind = SIM_END_CLIENT, .host = owner->index, .client = client };
    stream->ends[1] = (struct sim_end){ .host = host->index, .life = host->life };
    stream->ends[1].conn = sim_world_name_end(host, stream);
    tell_opened(world, stream, 1, 0);
    return stream;
}

void
sim_world_client_send(struct sim_world *world, struct sim_stream *stream, struct span bytes)
{
    if (!stream->closing[0]) {
        send_on(world, stream, 1, &(struct action){ .parts = &bytes, .part_count = 1 });
    }
}

/* Life and death of a host. */

void
sim_world_crash(struct sim_world *world, struct sim_host *host)
{
    CHECK(host->alive);
    if (world->on_end != NULL) {
        world->on_end(world->on_end_owner, host);
    }
    host->alive = false;
    host->deadline = UINT64_MAX;
    node_free(host->node);
    sim_server_free(host->server);
    bridge_free(host->bridge);
    if (host->is_bridge && world->scenario == NULL) {
        sim_reload_died(world, host);
    }
    host->node = NULL;
    host->server = NULL;
    host->bridge = NULL;
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        for (uint32_t i = 0; i < 2; i++) {
            struct sim_end *end = &stream->ends[i];
            if (end->kind == SIM_END_CLIENT || end->host != host->index ||
                end->life != host->life) {
                continue;
            }
            if (end->kind == SIM_END_HOST) {
                host->conn_stream[conn_slot(end->conn)] = NULL;
                end->conn = CONN_NONE;
            }
            sim_world_reset(world, stream);
        }
    }
}

void
sim_world_stop(struct sim_world *world, struct sim_host *host, bool for_good)
{
    struct event stop = { .kind = EVENT_STOP, .for_good = for_good };
    stop.can_hand_over = host->can_hand_over;
    host->stops_until = world->now_ns + STOPS_WITHIN_NS;
    sim_world_step(world, host, &stop);
}

void
sim_world_start(struct sim_world *world, struct sim_host *host)
{
    CHECK(!host->alive);
    host->alive = true;
    host->listens = true;
    host->life++;
    memset(host->asked, 0, sizeof(host->asked));
    memset(host->gone, 0, sizeof(host->gone));
    host->restart_at = UINT64_MAX;
    host->frozen_until = 0;
    host->stops_until = 0;
    host->finished = false;
    host->handover_due = host->can_hand_over;
    snprintf(host->instance, sizeof(host->instance), "%.64s-%llu", host->name,
        (unsigned long long)host->life);
    struct hash_key key = { prng_next(&world->timing), prng_next(&world->timing) };
    uint64_t seed = prng_next(&world->timing);
    if (host->is_bridge) {
        host->bridge_config.member.instance_id = span_from_text(host->instance);
        for (uint32_t i = 0; i < host->bridge_config.link_count; i++) {
            host->links[i].session.boot = seed;
        }
        host->bridge = bridge_create(&host->bridge_config, key, seed, &host->log);
        CHECK(host->bridge != NULL);
        bridge_use_block_list(host->bridge, host->block_list);
        if (world->scenario == NULL) {
            sim_reload_started(world, host);
        }
    } else if (host->is_server) {
        host->server = sim_server_create(world, host);
    } else {
        host->node_config.member.instance_id = span_from_text(host->instance);
        host->node = node_create(&host->node_config, key, seed, &host->log);
        CHECK(host->node != NULL);
    }
    struct event start = { .kind = EVENT_START };
    sim_world_step(world, host, &start);
}

void
sim_world_destroy(struct sim_world *world)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        if (world->hosts[i].alive) {
            sim_world_crash(world, &world->hosts[i]);
        }
        for (uint32_t link = 0; link < world->hosts[i].bridge_config.link_count; link++) {
            policy_unref(world->hosts[i].policies[link]);
            mem_give(&world->mem, world->hosts[i].uses[link],
                SIM_USES_MAX * sizeof(struct sim_policy_use));
        }
    }
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        free_stream(world, stream);
    }
    LIST_EACH (struct sim_dial, gone, &world->dials, link) {
        mem_give(&world->mem, gone, sizeof(*gone));
    }
    LIST_EACH (struct sim_work, gone, &world->works, link) {
        mem_give(&world->mem, gone, sizeof(*gone) + gone->size);
    }
    heap_destroy(&world->due);
    CHECK(world->mem.used == 0);
}
