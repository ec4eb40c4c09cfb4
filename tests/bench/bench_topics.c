/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_topics.c - a publisher and a subscriber, as clients of MPREG nodes or of NATS servers (script/bench topics).
 *
 *   bench_topics mpreg|nats PUBLISHER_PORT SUBSCRIBER_PORT PATTERN WINDOW WARM_SECONDS SECONDS
 *                [RECORDS_FILE PUBLISHER_NAMESPACE SUBSCRIBER_NAMESPACE]
 *   bench_topics nodes:OWN_PORT US_BRIDGE_PORT EU_BRIDGE_PORT PATTERN WINDOW WARM_SECONDS SECONDS
 *       Both ends are nodes, named by OWN_PORT and the next one, so that only the bridges are measured.
 *
 * It publishes on bench.topic, and keeps WINDOW messages undelivered. So both ends are in one process. A publication has
 * 931 bytes, or carries one line of RECORDS_FILE. The namespaces are files for setns().
 *
 * It prints the delivered rate as one line of JSON. Exit 1 when a message was lost, repeated, out of order or refused.
 */
#include <sched.h>

#include "host/system/whole_file.h"
#include "host/ws/ws_frame.h"
#include "tests/bench/ends.h"

#define PUBLICATION_SIZE 931u
#define DIGITS           12u
#define BODIES_MAX       4096u
#define PROBE_NS         (100 * MS_NS)
#define WAIT_NS          (20 * SEC_NS)
#define NUMBER_KEY       "{\"number\":\""

enum { PUBLISHER, SUBSCRIBER };

static const uint8_t mask[4] = { 0x37, 0xfa, 0x21, 0x3d };
static bool is_nats;
static int own_port; /* 0: the ends are clients */
static bool upgraded[2];
static char head[512];        /* of an MPREG publication, up to the number in its id */
static char tail[512] = "}}"; /* after its payload */
static struct span bodies[BODIES_MAX];
static size_t body_count;

static struct {
    uint64_t window; /* 0: it publishes no more */
    uint64_t sent;
    uint64_t expected; /* the next number; 0: no probe has arrived */
    uint64_t first;    /* the first number that is no probe */
    uint64_t delivered;
    uint64_t bytes; /* of the delivered bodies */
    uint64_t lost;
    uint64_t failed;
} flow = { .first = UINT64_MAX };

/* ---- Publishing ---- */

static size_t
size_of(const struct span *parts, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += parts[i].size;
    }
    return size;
}

static void
put_frame(struct end *end, uint8_t opcode, const struct span *parts, size_t count)
{
    size_t size = size_of(parts, count);
    size_t whole = ws_frame_head_size(size, true) + size;
    uint8_t *place = buf_reserve(&end->out, whole);
    CHECK(place != NULL);
    uint8_t *payload = place = ws_frame_write_head(place, opcode, size, mask);
    for (size_t i = 0; i < count; i++) {
        place = mempcpy(place, parts[i].data, parts[i].size);
    }
    (void)ws_frame_mask(payload, payload, size, mask, 0);
    buf_commit(&end->out, whole);
}

/* Returns the size of the publication. With `end` NULL it sends nothing. */
static size_t
put_publication(struct end *end, uint64_t number, struct span body)
{
    uint8_t digits[DIGITS];
    for (size_t i = DIGITS; i > 0; i--, number /= 10) {
        digits[i - 1] = (uint8_t)('0' + number % 10);
    }
    const struct span parts[] = { span_from_text(head), span_from(digits, DIGITS),
        SPAN("\",\"payload\":"), SPAN(NUMBER_KEY), span_from(digits, DIGITS), SPAN("\",\"data\":"),
        body, SPAN("}"), span_from_text(tail) };
    /* NATS gets the payload alone. */
    const struct span *own = is_nats ? &parts[3] : parts;
    size_t count = is_nats ? 5 : COUNT_OF(parts);
    if (end != NULL && is_nats) {
        buf_add(&end->out, SPAN("PUB bench.topic "));
        buf_add_decimal(&end->out, size_of(own, count));
        buf_add(&end->out, SPAN("\r\n"));
        for (size_t i = 0; i < count; i++) {
            buf_add(&end->out, own[i]);
        }
        buf_add(&end->out, SPAN("\r\n"));
    } else if (end != NULL) {
        put_frame(end, WS_FRAME_BINARY, own, count);
    }
    return size_of(own, count);
}

static void
publish(void)
{
    (void)put_publication(&ends.list[PUBLISHER], flow.sent, bodies[flow.sent % body_count]);
    flow.sent++;
}

static void
fill_window(void)
{
    while (flow.sent - flow.expected < flow.window) {
        publish();
    }
}

/* ---- Receiving ---- */

static const uint8_t *
find(struct span message, struct span text)
{
    return memmem(message.data, message.size, text.data, text.size);
}

static void
take_delivery(struct span message)
{
    const uint8_t *key = find(message, SPAN(NUMBER_KEY));
    if (key == NULL && find(message, SPAN("\"kind\":\"rpc-request\"")) != NULL) {
        return; /* a bridge checks its members; a run ends before the answers are missed */
    }
    uint64_t number =
        key == NULL ? UINT64_MAX : strtoull((const char *)&key[strlen(NUMBER_KEY)], NULL, 10);
    if (number < flow.expected || number >= flow.sent) {
        flow.failed++;
        return;
    }
    if (number >= flow.first) {
        flow.lost += number - (flow.expected > flow.first ? flow.expected : flow.first);
        flow.delivered++;
        flow.bytes += bodies[number % body_count].size;
    }
    flow.expected = number + 1;
    fill_window();
}

static size_t
take_mpreg(struct end *end, uint8_t *data, size_t size)
{
    struct span bytes = span_from(data, size);
    struct ws_frame frame;
    if (!upgraded[end->index]) {
        const uint8_t *last = find(bytes, SPAN("\r\n\r\n"));
        upgraded[end->index] = last != NULL;
        return last == NULL ? 0 : (size_t)(last - data) + 4;
    }
    if (ws_frame_read(bytes, &frame) != WS_FRAME_OK || size - frame.head_size < frame.size) {
        return 0;
    }
    struct span message = span_part(bytes, frame.head_size, frame.size);
    if (frame.opcode == WS_FRAME_PING) {
        put_frame(end, WS_FRAME_PONG, &message, 1);
    } else if (span_starts_with(message, SPAN("{\"role\":\"pubsub-notification\"")) ||
               span_starts_with(message, SPAN("{\"role\":\"fabric-message\""))) {
        take_delivery(message);
    } else if (own_port == 0 && find(message, SPAN("\"success\":true")) == NULL &&
               flow.window > 0 && flow.failed++ == 0) {
        fprintf(stderr, "bench_topics: the node says: %.*s\n", SPAN_ARGS(message));
    }
    return frame.head_size + message.size;
}

/* MSG SUBJECT SID SIZE, and the payload on the next line. */
static size_t
take_nats(struct end *end, uint8_t *data, size_t size)
{
    struct span line = span_from(data, span_find(span_from(data, size), '\n'));
    if (line.size == size) {
        return 0;
    }
    if (span_starts_with(line, SPAN("PING"))) {
        buf_add(&end->out, SPAN("PONG\r\n"));
    }
    if (!span_starts_with(line, SPAN("MSG "))) {
        return line.size + 1;
    }
    size_t payload_size = strtoul(memrchr(data, ' ', line.size), NULL, 10);
    size_t whole = line.size + 1 + payload_size + 2;
    if (size < whole) {
        return 0;
    }
    take_delivery(span_from(&data[line.size + 1], payload_size));
    return whole;
}

/* ---- The run ---- */

static void
put_text(struct end *end, const char *text)
{
    const struct span message = span_from_text(text);
    put_frame(end, WS_FRAME_BINARY, &message, 1);
    end_flush(end);
}

static void
greet_as_node(struct end *end)
{
    char text[1024];
    snprintf(text, sizeof(text),
        "{\"role\":\"server\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"ws://127.0.0.1:%d\","
        "\"cluster_id\":\"%s\",\"instance_id\":\"bench-%d\",\"timestamp\":%.6f,\"status\":\"ok\"},"
        "\"u\":\"bench\"}",
        own_port + (int)end->index, end->index == PUBLISHER ? "us" : "eu", getpid(),
        (double)ends_clock(CLOCK_REALTIME) / 1e9);
    put_text(end, text);
}

/* `namespace` may be NULL. */
static void
join(int port, const char *namespace)
{
    if (namespace != NULL) {
        int descriptor = open(namespace, O_RDONLY);
        if (descriptor < 0 || setns(descriptor, CLONE_NEWNET) != 0) {
            die("cannot enter the network namespace");
        }
        close(descriptor);
    }
    struct end *end = ends_connect(port, NULL);
    buf_add_text(&end->out,
        is_nats
            ? "CONNECT {\"verbose\":false}\r\n"
            : "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
              "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n");
    end_flush(end);
    for (uint64_t end_ns = ends.now_ns + WAIT_NS; !is_nats && !upgraded[end->index];
         ends_turn(100)) {
        if (ends.now_ns > end_ns) {
            die("the node does not answer");
        }
    }
    if (own_port != 0) {
        greet_as_node(end);
    }
}

/* Publications are dropped until the subscription has reached the publisher's side, so it probes until one arrives. */
static void
subscribe(const char *pattern)
{
    char text[1024];
    struct end *end = &ends.list[SUBSCRIBER];
    if (is_nats) {
        snprintf(text, sizeof(text), "SUB %s 1\r\n", pattern);
        buf_add_text(&end->out, text);
    } else if (own_port != 0) {
        snprintf(text, sizeof(text),
            "{\"role\":\"fabric-gossip\",\"payload\":{\"message_id\":\"%d\",\"message_type\":"
            "\"catalog_update\","
            "\"sender_id\":\"ws://"
            "127.0.0.1:%d\",\"payload\":{\"topics\":[{\"subscription_id\":\"bench\",\"patterns\":["
            "\"%s\"],"
            "\"node_id\":\"ws://"
            "127.0.0.1:%d\",\"cluster_id\":\"eu\",\"ttl_seconds\":120.0}]},\"ttl\":0,\"max_hops\":"
            "0}}",
            getpid(), own_port + SUBSCRIBER, pattern, own_port + SUBSCRIBER);
        put_text(end, text);
    } else {
        snprintf(text, sizeof(text),
            "{\"role\":\"pubsub-subscribe\",\"u\":\"s\",\"subscription\":{\"subscription_id\":"
            "\"bench-%d\","
            "\"patterns\":[{\"pattern\":\"%s\"}],\"subscriber\":\"bench\",\"created_at\":0,\"get_"
            "backlog\":false}}",
            getpid(), pattern);
        put_text(end, text);
    }
    end_flush(end);
    uint64_t end_ns = ends.now_ns + WAIT_NS;
    for (uint64_t next_ns = 0; flow.expected == 0; ends_turn(10)) {
        if (ends.now_ns > end_ns) {
            die("no publication arrives");
        }
        if (ends.now_ns >= next_ns) {
            next_ns = ends.now_ns + PROBE_NS;
            publish();
            end_flush(&ends.list[PUBLISHER]);
        }
    }
}

/* `path` may be NULL. */
static void
make_bodies(const char *path)
{
    static struct buf text;
    buf_init(&text, &ends.mem, SIZE_MAX);
    if (path == NULL) {
        buf_add_u8(&text, '"');
        while (put_publication(NULL, 0, buf_span(&text)) < PUBLICATION_SIZE - 1) {
            buf_add_u8(&text, 'x');
        }
        buf_add_text(&text, "\"\n");
    } else if (!whole_file_read(path, &text)) {
        die("cannot read the records");
    }
    struct span rest = buf_span(&text);
    for (size_t size; body_count < BODIES_MAX && (size = span_find(rest, '\n')) < rest.size;
         rest = span_after(rest, size + 1)) {
        bodies[body_count++] = span_part(rest, 0, size);
    }
    if (body_count == 0) {
        die("the records have no line");
    }
}

static void
run_for(double seconds)
{
    for (uint64_t end_ns = ends.now_ns + (uint64_t)(seconds * 1e9); ends.now_ns < end_ns;) {
        ends_turn(10);
    }
}

/* Returns the exit code. */
static int
measure(uint64_t window, double warm_seconds, double seconds)
{
    flow.window = window;
    flow.first = flow.sent;
    fill_window();
    end_flush(&ends.list[PUBLISHER]);
    run_for(warm_seconds);
    uint64_t began_ns = ends.now_ns;
    uint64_t delivered = flow.delivered;
    uint64_t bytes = flow.bytes;
    run_for(seconds);
    seconds = (double)(ends.now_ns - began_ns) / 1e9;
    delivered = flow.delivered - delivered;
    bytes = flow.bytes - bytes;
    flow.window = 0;
    for (uint64_t end_ns = ends.now_ns + WAIT_NS;
         flow.expected < flow.sent && ends.now_ns < end_ns;) {
        ends_turn(100);
    }
    flow.lost += flow.sent - flow.expected;
    printf("{\"calls\":%lu,\"lost\":%lu,\"failed\":%lu,\"rate\":%.0f,\"mbit\":%.2f}\n",
        (unsigned long)flow.delivered, (unsigned long)flow.lost, (unsigned long)flow.failed,
        (double)delivered / seconds, (double)bytes * 8 / 1e6 / seconds);
    return flow.lost == 0 && flow.failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static void
make_envelope(void)
{
    double now = (double)ends_clock(CLOCK_REALTIME) / 1e9;
    snprintf(head, sizeof(head),
        "%s{\"topic\":\"bench.topic\",\"timestamp\":%.6f,\"publisher\":\"bench\",\"headers\":{},"
        "\"message_id\":\"%d-",
        own_port == 0 ? "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":"
                      : "{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"m\",\"topic\":"
                        "\"bench.topic\","
                        "\"message_type\":\"pubsub\",\"delivery\":\"broadcast\",\"payload\":",
        now, getpid());
    if (own_port != 0) {
        snprintf(tail, sizeof(tail),
            "},\"headers\":{\"correlation_id\":\"m\",\"source_cluster\":\"us\",\"routing_path\":["
            "\"ws://127.0.0.1:%d\"],"
            "\"federation_path\":[\"us\"],\"hop_budget\":5},\"timestamp\":%.6f}}",
            own_port, now);
    }
}

static double
number_of(const char *text)
{
    char *end;
    double number = strtod(text, &end);
    if (end == text || *end != '\0' || !(number >= 0 && number <= 1e9)) {
        die("ports, window and seconds must be numbers");
    }
    return number;
}

int
main(int argc, char **argv)
{
    bool is_wide = argc == 11;
    is_nats = argc > 1 && strcmp(argv[1], "nats") == 0;
    own_port = argc > 1 && strncmp(argv[1], "nodes:", 6) == 0 ? (int)number_of(&argv[1][6]) : 0;
    if ((argc != 8 && !is_wide) || (!is_nats && own_port == 0 && strcmp(argv[1], "mpreg") != 0) ||
        number_of(argv[5]) < 1) {
        die("usage: mpreg|nats|nodes:PORT PORT PORT PATTERN WINDOW WARM_SECONDS SECONDS [RECORDS "
            "NAMESPACE "
            "NAMESPACE]");
    }
    make_envelope();
    ends_open(is_nats ? take_nats : take_mpreg);
    make_bodies(is_wide ? argv[8] : NULL);
    join((int)number_of(argv[2]), is_wide ? argv[9] : NULL);
    join((int)number_of(argv[3]), is_wide ? argv[10] : NULL);
    subscribe(argv[4]);
    return measure((uint64_t)number_of(argv[5]), number_of(argv[6]), number_of(argv[7]));
}
