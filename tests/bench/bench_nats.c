/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_nats.c - both ends of a measurement through NATS servers (script/bench --nats): request and reply, 931 bytes each.
 *
 *   bench_nats serve PORT
 *   bench_nats load PORT CONNECTIONS DEPTH SECONDS
 */
#include "tests/bench/load.h"

static bool serves;
static uint32_t ready_count; /* of ends whose first request was answered */
static bool ready[ENDS_MAX];
static struct buf requests[ENDS_MAX];

static struct span
cut_last_word(struct span *line)
{
    const uint8_t *space = memrchr(line->data, ' ', line->size);
    CHECK(space != NULL);
    struct span word = span_after(*line, (size_t)(space + 1 - line->data));
    line->size -= word.size + 1;
    return word;
}

/* MSG SUBJECT SID [REPLY] SIZE, and the payload on the next line. */
static size_t
take(struct end *end, uint8_t *data, size_t size)
{
    struct span line = span_from(data, span_find(span_from(data, size), '\n'));
    size_t head_size = line.size + 1;
    if (head_size > size) {
        return 0;
    }
    if (span_starts_with(line, SPAN("PING"))) {
        buf_add(&end->out, SPAN("PONG\r\n"));
    }
    if (!span_starts_with(line, SPAN("MSG "))) {
        return head_size;
    }
    if (size - head_size < LOAD_CALL_SIZE + 2) {
        return 0;
    }
    struct span payload = span_from(&data[head_size], LOAD_CALL_SIZE + 2);
    if (serves) {
        (void)cut_last_word(&line);
        const uint8_t *reply = cut_last_word(&line).data;
        buf_add(&end->out, SPAN("PUB "));
        buf_add(&end->out, span_from(reply, (size_t)(payload.data - reply) + payload.size));
    } else if (payload.data[0] != 'x') {
        load_answered(end, payload.data, true);
    } else if (!ready[end->index]) {
        ready[end->index] = true;
        ready_count++;
    }
    return head_size + payload.size;
}

static void
call(struct end *end, uint32_t slot)
{
    buf_add(&end->out, buf_span(&requests[end->index]));
    load_write_slot(&end->out.data[end->out.size - LOAD_CALL_SIZE - 2], slot);
}

static void
join(int port)
{
    char subject[32] = "echo";
    char text[128];
    struct end *end = ends_connect(port, NULL);
    if (!serves) {
        snprintf(subject, sizeof(subject), "r.%d.%u", getpid(), end->index);
    }
    snprintf(text, sizeof(text), "CONNECT {\"verbose\":false}\r\nSUB %s 1\r\n", subject);
    buf_add_text(&end->out, text);
    end_flush(end);
    struct buf *request = &requests[end->index];
    buf_init(request, &ends.mem, SIZE_MAX);
    snprintf(text, sizeof(text), "PUB echo %s %u\r\n", subject, LOAD_CALL_SIZE);
    buf_add_text(request, text);
    for (uint32_t i = 0; i < LOAD_CALL_SIZE; i++) {
        buf_add_u8(request, 'x');
    }
    buf_add_text(request, "\r\n");
}

/* A request is dropped until the subscriptions have reached the other server. */
static void
await_subscriptions(void)
{
    uint64_t end_ns = ends.now_ns + LOAD_WAIT_NS;
    for (uint64_t next_ns = 0; ready_count < ends.count; ends_turn(10)) {
        if (ends.now_ns > end_ns) {
            die("nobody answers");
        }
        for (uint32_t i = 0; i < ends.count && ends.now_ns >= next_ns; i++) {
            buf_add(&ends.list[i].out, buf_span(&requests[i]));
            end_flush(&ends.list[i]);
        }
        next_ns = ends.now_ns >= next_ns ? ends.now_ns + 100 * MS_NS : next_ns;
    }
}

int
main(int argc, char **argv)
{
    serves = argc == 3 && strcmp(argv[1], "serve") == 0;
    if (!serves && (argc != 6 || strcmp(argv[1], "load") != 0)) {
        die("usage: serve PORT | load PORT CONNECTIONS DEPTH SECONDS");
    }
    ends_open(take);
    for (int i = 0; i < (serves ? 1 : (int)strtol(argv[3], NULL, 10)); i++) {
        join((int)strtol(argv[2], NULL, 10));
    }
    while (serves) {
        ends_turn(-1);
    }
    await_subscriptions();
    load.depth = (uint32_t)strtol(argv[4], NULL, 10);
    load.call = call;
    return load_run(strtod(argv[5], NULL));
}
