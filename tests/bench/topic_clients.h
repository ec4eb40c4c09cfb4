/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_clients.h - a publisher and a subscriber that speak MPREG, NATS or MQTT, for the benchmarks of publications.
 *
 * The publisher sends numbered publications on bench.topic. One has 931 bytes, or carries a line of a file of records.
 */
#ifndef TESTS_BENCH_TOPIC_CLIENTS_H
#define TESTS_BENCH_TOPIC_CLIENTS_H

#include <sched.h>

#include "host/system/whole_file.h"
#include "host/ws/ws_frame.h"
#include "tests/bench/ends.h"

#define PUBLICATION_SIZE 931u
#define DIGITS           12u
#define BODIES_MAX       4096u
#define WAIT_NS          (20 * SEC_NS)
#define NUMBER_KEY       "{\"number\":\""

enum role { PUBLISHER, SUBSCRIBER };

/* JETSTREAM is NATS with acknowledgements. MQTT has version 3.1.1 and QoS 1. */
enum protocol { MPREG, NATS, JETSTREAM, MQTT };

enum {
    MQTT_CONNECT = 0x10,
    MQTT_PUBLISH = 0x32,
    MQTT_PUBACK = 0x40,
    MQTT_SUBSCRIBE = 0x82,
    MQTT_SUBACK = 0x90,
};

static const uint8_t mask[4] = { 0x37, 0xfa, 0x21, 0x3d };
static enum protocol protocol;
static int own_port;              /* 0: the ends are clients */
static enum role roles[ENDS_MAX]; /* by the index of an end */
static bool upgraded[ENDS_MAX];
static char head[512];        /* of an MPREG publication, up to the number in its id */
static char tail[512] = "}}"; /* after its payload */
static struct span bodies[BODIES_MAX];
static size_t body_count;
static uint64_t acknowledged[2]; /* publications and subscriptions, by enum role */
static uint64_t refused;

/* The program defines it. The number is UINT64_MAX if the message has none. */
static void note_delivery(const struct end *end, uint64_t number);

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

static void
put_parts(struct end *end, const struct span *parts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_add(&end->out, parts[i]);
    }
}

/* The fixed header of a packet that has `size` more bytes. */
static void
put_mqtt_head(struct end *end, uint8_t type, size_t size)
{
    buf_add_u8(&end->out, type);
    for (; size > 127; size /= 128) {
        buf_add_u8(&end->out, (uint8_t)(size % 128 + 128));
    }
    buf_add_u8(&end->out, (uint8_t)size);
}

static void
put_mqtt_text(struct end *end, struct span text)
{
    buf_add_u16(&end->out, (uint16_t)text.size);
    buf_add(&end->out, text);
}

/* Returns the size of the publication. With `end` NULL it sends nothing. */
static size_t
put_publication(struct end *end, uint64_t number, struct span body)
{
    uint8_t digits[DIGITS];
    for (uint64_t i = DIGITS, rest = number; i > 0; i--, rest /= 10) {
        digits[i - 1] = (uint8_t)('0' + rest % 10);
    }
    const struct span parts[] = { span_from_text(head), span_from(digits, DIGITS),
        SPAN("\",\"payload\":"), SPAN(NUMBER_KEY), span_from(digits, DIGITS), SPAN("\",\"data\":"),
        body, SPAN("}"), span_from_text(tail) };
    /* The other protocols get the payload alone. */
    const struct span *own = protocol == MPREG ? parts : &parts[3];
    size_t count = protocol == MPREG ? COUNT_OF(parts) : 5;
    size_t size = size_of(own, count);
    if (end != NULL && protocol == MPREG) {
        put_frame(end, WS_FRAME_BINARY, own, count);
    } else if (end != NULL && protocol == MQTT) {
        put_mqtt_head(end, MQTT_PUBLISH, 4 + strlen("bench.topic") + size);
        put_mqtt_text(end, SPAN("bench.topic"));
        buf_add_u16(&end->out, (uint16_t)(number % UINT16_MAX + 1));
        put_parts(end, own, count);
    } else if (end != NULL) {
        buf_add_text(&end->out, protocol == NATS ? "PUB bench.topic " : "PUB bench.topic ack ");
        buf_add_decimal(&end->out, size);
        buf_add(&end->out, SPAN("\r\n"));
        put_parts(end, own, count);
        buf_add(&end->out, SPAN("\r\n"));
    }
    return size;
}

/* ---- Receiving ---- */

static const uint8_t *
find(struct span message, struct span text)
{
    return memmem(message.data, message.size, text.data, text.size);
}

static void
take_delivery(const struct end *end, struct span message)
{
    const uint8_t *key = find(message, SPAN(NUMBER_KEY));
    if (key == NULL && find(message, SPAN("\"kind\":\"rpc-request\"")) != NULL) {
        return; /* a bridge checks its members; a run ends before the answers are missed */
    }
    note_delivery(
        end, key == NULL ? UINT64_MAX : strtoull((const char *)&key[strlen(NUMBER_KEY)], NULL, 10));
}

static void
take_answer(const struct end *end, struct span message, struct span success)
{
    if (find(message, success) != NULL) {
        acknowledged[roles[end->index]]++;
    } else if (refused++ == 0) {
        fprintf(stderr, "%s: refused: %.*s\n", program_invocation_short_name, SPAN_ARGS(message));
    }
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
        take_delivery(end, message);
    } else if (own_port == 0) {
        take_answer(end, message, SPAN("\"success\":true"));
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
    acknowledged[SUBSCRIBER] += span_starts_with(line, SPAN("PONG"));
    if (!span_starts_with(line, SPAN("MSG "))) {
        return line.size + 1;
    }
    size_t payload_size = strtoul(memrchr(data, ' ', line.size), NULL, 10);
    size_t whole = line.size + 1 + payload_size + 2;
    if (size < whole) {
        return 0;
    }
    const struct span payload = span_from(&data[line.size + 1], payload_size);
    if (roles[end->index] == PUBLISHER) {
        take_answer(end, payload, SPAN("{\"stream\""));
    } else {
        take_delivery(end, payload);
    }
    return whole;
}

static size_t
take_mqtt(struct end *end, uint8_t *data, size_t size)
{
    size_t head_size = 1;
    size_t rest_size = 0;
    do {
        if (head_size == size) {
            return 0;
        }
        rest_size += (size_t)(data[head_size] & 127) << 7 * (head_size - 1);
    } while (data[head_size++] > 127);
    if (size < head_size + rest_size) {
        return 0;
    }
    const struct span rest = span_from(&data[head_size], rest_size);
    if (data[0] >> 4 == MQTT_PUBLISH >> 4) {
        put_mqtt_head(end, MQTT_PUBACK, 2);
        buf_add(&end->out, span_part(rest, 2 + rest.data[0] * (size_t)256 + rest.data[1], 2));
        take_delivery(end, rest);
    }
    acknowledged[roles[end->index]] += data[0] == MQTT_PUBACK || data[0] == MQTT_SUBACK;
    return head_size + rest_size;
}

/* ---- Setting up ---- */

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

static void
greet(struct end *end)
{
    switch (protocol) {
    case MPREG:
        buf_add_text(&end->out,
            "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n");
        break;
    case NATS:
    case JETSTREAM:
        buf_add_text(&end->out, "CONNECT {\"verbose\":false}\r\n");
        if (protocol == JETSTREAM && roles[end->index] == PUBLISHER) {
            buf_add_text(&end->out, "SUB ack 1\r\n");
        }
        break;
    case MQTT:
        /* A clean session without a client id or keep-alive. */
        put_mqtt_head(end, MQTT_CONNECT, 12);
        put_mqtt_text(end, SPAN("MQTT"));
        buf_add(&end->out, SPAN("\4\2\0\0\0\0"));
        break;
    }
    end_flush(end);
}

/* `namespace` may be NULL. */
static struct end *
join(enum role role, int port, const char *namespace)
{
    if (namespace != NULL) {
        int descriptor = open(namespace, O_RDONLY);
        if (descriptor < 0 || setns(descriptor, CLONE_NEWNET) != 0) {
            die("cannot enter the network namespace");
        }
        close(descriptor);
    }
    struct end *end = ends_connect(port, NULL);
    roles[end->index] = role;
    greet(end);
    for (uint64_t end_ns = ends.now_ns + WAIT_NS; protocol == MPREG && !upgraded[end->index];
         ends_turn(100)) {
        if (ends.now_ns > end_ns) {
            die("the node does not answer");
        }
    }
    if (own_port != 0) {
        greet_as_node(end);
    }
    return end;
}

static void
subscribe(struct end *end, const char *pattern)
{
    char text[1024];
    if (protocol == MQTT) {
        put_mqtt_head(end, MQTT_SUBSCRIBE, 5 + strlen(pattern));
        buf_add_u16(&end->out, 1);
        put_mqtt_text(end, span_from_text(pattern));
        buf_add_u8(&end->out, 1);
    } else if (protocol != MPREG) {
        snprintf(text, sizeof(text), "SUB %s 1\r\nPING\r\n", pattern);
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
            getpid(), own_port + (int)end->index, pattern, own_port + (int)end->index);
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

/* `name` is that of a protocol, or nodes:PORT. `records` may be NULL. */
static void
open_clients(const char *name, const char *records)
{
    static const char *const names[] = { "mpreg", "nats", "jetstream", "mqtt" };
    own_port = strncmp(name, "nodes:", 6) == 0 ? (int)number_of(&name[6]) : 0;
    while (own_port == 0 && strcmp(name, names[protocol]) != 0) {
        if (protocol++ == MQTT) {
            die("the protocol must be mpreg, nats, jetstream, mqtt or nodes:PORT");
        }
    }
    make_envelope();
    ends_open(protocol == MPREG ? take_mpreg : protocol == MQTT ? take_mqtt : take_nats);
    make_bodies(records);
}

#endif
