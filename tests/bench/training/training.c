/* SPDX-License-Identifier: Apache-2.0 */
/*
 * training.c - the training run of cmake/profile.cmake: a table, calls and publications pass the engines of two bridges.
 *
 * It reads no clock, file or random number and opens no socket, so each run counts the same. gcc optimises code for size
 * if it runs here but rarely, so whatever a bridge does in bulk must be done in bulk here.
 */
#include "core/limits.h"
#include "host/ws/ws_reader.h"
#include "tests/support/bridge_topics.h"
#include "tests/support/check_failed.h"

#define TURN_NS    (200 * US_NS)
#define SMALL_SIZE 300u
#define LARGE_SIZE 40000u
#define TEAM_COUNT 64u
#define TEAM_SIZE  128u
#define REQUEST_ID "0123456789abcdef-0123456789abcdef"

enum { US, EU };

static struct rig rig;
static struct rig_peer *nodes[2];
static struct ws_reader reader;
static uint32_t arrived_count; /* answers and publications */

static const char values[] =
    "\"Two boxes for the third floor. Ring twice and wait for a minute. If nobody opens, leave "
    "them with the neighbour on the left, and put a card into the letter box. The lift is out of "
    "order, and the street is closed to lorries before nine.\","
    "17,249.95,{\"weight\":12.5,\"carrier\":\"road-2\",\"insured\":true,\"note\":null},";

/* A message of a node passes the WebSocket reader on its way to the bridge. */
static void
say(uint32_t bridge, struct span message)
{
    static const uint8_t key[4] = { 0x37, 0xfa, 0x21, 0x3d };
    struct ws_bytes bytes = { .size = ws_frame_head_size(message.size, true) + message.size };
    struct buf frame;
    buf_init(&frame, &rig.wire.mem, bytes.size);
    bytes.data = buf_reserve(&frame, bytes.size);
    CHECK(bytes.data != NULL);
    uint8_t *payload = ws_frame_write_head(bytes.data, WS_FRAME_BINARY, message.size, key);
    (void)ws_frame_mask(payload, message.data, message.size, key, 0);
    CHECK(ws_reader_next(&reader, &bytes, &message) == WS_READING_MESSAGE);
    rig_push_event(&rig, nodes[bridge]->conn, 0,
        (struct event){ .kind = EVENT_MESSAGE, .bytes = rig_keep(&rig, message) });
    CHECK(ws_reader_next(&reader, &bytes, &message) == WS_READING_MORE);
    buf_destroy(&frame);
}

static struct fabric_headers
headers_of(uint32_t bridge, struct span correlation_id)
{
    return (struct fabric_headers){
        .correlation_id = correlation_id,
        .source_cluster = rig.bridges[bridge].config.federation,
        .target_cluster = rig.bridges[bridge].config.federation,
        .routing_path = { .items = &nodes[bridge]->url, .count = 1 },
        .has_hop_budget = true,
        .hop_budget = 5,
    };
}

static void
call(struct span arguments)
{
    const struct fabric_request request = {
        .headers = headers_of(EU, SPAN(REQUEST_ID)),
        .request_id = SPAN(REQUEST_ID),
        .command = SPAN("us.text.echo"),
        .args = arguments,
        .kwargs = SPAN("{}"),
        .function_id = catalog_endpoint(rig_peer_sees(&rig, nodes[EU], "us.text.echo"))
                           .key.identity.function_id,
        .target_cluster = SPAN("eu"),
        .target_node = rig.bridges[EU].config.member.url,
        .reply_to = nodes[EU]->url,
    };
    buf_reset(&rig.wire.out);
    wire_join_request(&rig.wire.out, &rig.wire.mem, &request, rig.now.wall);
    say(EU, buf_span(&rig.wire.out));
}

static void
answer(const struct fabric_request *request)
{
    const struct fabric_response response = {
        .headers = headers_of(US, request->request_id),
        .request_id = request->request_id,
        .success = true,
        .result = request->args,
        .responder = nodes[US]->url,
        .reply_to = request->reply_to,
    };
    buf_reset(&rig.wire.out);
    wire_join_response(&rig.wire.out, &rig.wire.mem, &response, rig.now.wall);
    say(US, buf_span(&rig.wire.out));
}

static void
publish(struct span payload)
{
    char id[16];
    snprintf(id, sizeof(id), "m%u", (unsigned)++rig.numbers);
    const struct fabric_publication publication = {
        .headers = headers_of(EU, span_from_text(id)),
        .published = { .topic = SPAN("orders.new"),
            .message_id = span_from_text(id),
            .headers = SPAN("{}") },
    };
    buf_reset(&rig.wire.out);
    fabric_publication_encode_head(&rig.wire.out, &publication);
    pubsub_message_encode_head(&rig.wire.out, &publication.published);
    buf_add(&rig.wire.out, payload);
    pubsub_message_encode_tail(&rig.wire.out, &publication.published);
    fabric_publication_encode_tail(&rig.wire.out, &publication);
    say(EU, buf_span(&rig.wire.out));
}

static void
hear(struct span message)
{
    struct decoded decoded;
    CHECK(wire_scan(&rig.wire, message) == MESSAGE_OK);
    CHECK(wire_decode(&rig.wire, rig.now.wall, &decoded) == MESSAGE_OK);
    if (rig.wire.envelope.kind != ENVELOPE_FABRIC) {
        return;
    }
    if (decoded.fabric.kind == FABRIC_REQUEST) {
        answer(&decoded.fabric.request);
    } else {
        CHECK(decoded.fabric.kind == FABRIC_PUBLICATION || decoded.fabric.response.success);
        arrived_count++;
    }
}

/* Deliver all that is under way or due, and let time pass. */
static void
turn(void)
{
    while (rig.queue_count > 0 || rig_tick_due(&rig)) {
        if (rig.queue_count == 0) {
            continue;
        }
        struct rig_delivery delivery = rig.queue[rig.queue_first];
        rig.queue_first = (rig.queue_first + 1) % RIG_QUEUE_MAX;
        rig.queue_count--;
        if (delivery.bridge == RIG_SCRIPT) {
            hear(delivery.event.bytes);
        } else {
            rig_step(&rig, delivery.bridge, &delivery.event);
        }
    }
    for (uint32_t conn = 0; conn < rig.conn_count; conn++) {
        for (uint32_t end = 0; end < 2 && rig.conns[conn].tell_drained; end++) {
            if (rig.conns[conn].bridges[end] != RIG_SCRIPT) {
                rig_push_event(&rig, conn, end, (struct event){ .kind = EVENT_DRAINED });
            }
        }
        rig.conns[conn].tell_drained = false;
    }
    rig.now.mono = instant_after(rig.now.mono, TURN_NS);
    rig.now.wall = wall_after(rig.now.wall, TURN_NS);
    arena_reset(&rig.wire.arena);
}

/* Send `count` messages of about `size` bytes of JSON, `window` at a time. */
static void
train(void (*send)(struct span), uint32_t count, uint32_t window, size_t size)
{
    struct buf body;
    buf_init(&body, &rig.wire.mem, MESSAGE_SIZE_MAX);
    buf_add(&body, SPAN("["));
    while (body.size < size) {
        buf_add(&body, span_from_text(values));
    }
    buf_add(&body, SPAN("0]"));
    for (uint32_t sent = 0; sent < count; sent += window) {
        arrived_count = 0;
        for (uint32_t i = 0; i < window; i++) {
            send(buf_span(&body));
        }
        for (uint32_t turns = 0; arrived_count < window; turns++) {
            CHECK(turns < RIG_STEPS_MAX);
            turn();
        }
    }
    buf_destroy(&body);
}

static struct policy *
make_policy(void)
{
    static const struct policy_rule_source all[] = { RULE_ALL };
    const struct policy_rule_source exports[] = {
        { .id = T("private"), .functions = LIST(T("private.**")), .action = POLICY_REJECT },
        { .id = T("prefix"),
            .functions = LIST(T("{name**}")),
            .set_function = T("us.{name}"),
            .action = POLICY_ACCEPT },
    };
    const struct policy_rule_source orders[] = {
        { .id = T("orders"), .functions = LIST(T("orders.**")), .action = POLICY_ACCEPT },
    };
    const struct policy_source topics = { .name = T("training"),
        .subject = POLICY_TOPICS,
        .rules = { orders, orders },
        .rule_count = { 1, 1 } };
    const struct policy_source source = { .name = T("training"),
        .sections = { [POLICY_TOPICS] = &topics },
        .rules = { exports, all },
        .rule_count = { COUNT_OF(exports), 1 } };
    return rig.policies[rig.policy_count++] = rib_rig_policy_with(&rig.wire.mem, &source);
}

static void
offer_table(void)
{
    for (uint32_t team = 0; team < TEAM_COUNT; team++) {
        char names[TEAM_SIZE][32];
        struct function_endpoint functions[TEAM_SIZE];
        for (uint32_t i = 0; i < TEAM_SIZE; i++) {
            snprintf(names[i], sizeof(names[i]), "team%u.operation%u", team, i);
            functions[i] =
                rig_peer_endpoint(&rig, nodes[US], (struct rib_facts){ .name = names[i] });
        }
        rig_peer_gossip(&rig, nodes[US],
            &(struct delta){ .functions = functions, .function_count = TEAM_SIZE });
    }
}

int
main(void)
{
    rig_open(&rig);
    rig.log.level = LOG_LEVEL_INFO;
    rig.resume_window_ns = 30 * SEC_NS;
    rig.breaker = (struct breakers_config){ .failures = 5, .open_ns = 10 * SEC_NS };
    rig_add_bridge(&rig, "us", &(struct rig_link){ "eu", "eu", make_policy() }, 1);
    rig_add_bridge(&rig, "eu", &(struct rig_link){ "us", NULL, make_policy() }, 1);
    rig_start(&rig);
    nodes[US] = rig_peer_join(&rig, US, "ws://us-node:1");
    nodes[EU] = rig_peer_join(&rig, EU, "ws://eu-node:1");
    rig_peer_offer(&rig, nodes[US], (struct rib_facts){ .name = "text.echo" });
    rig_peer_subscribe(
        &rig, nodes[US], "s", (struct text_list)LIST(T("orders.#")), (struct text_list){ 0 });
    offer_table();
    rig_pass(&rig, SEC_NS);
    ws_reader_init(&reader, &rig.wire.mem, MESSAGE_SIZE_MAX, true);

    train(call, 4096, 1, SMALL_SIZE);
    train(call, 32768, 64, SMALL_SIZE);
    train(call, 64, 4, LARGE_SIZE);
    train(publish, 2048, 1, SMALL_SIZE);
    train(publish, 16384, 64, SMALL_SIZE);
    train(publish, 64, 4, LARGE_SIZE);

    ws_reader_destroy(&reader);
    return rig_close(&rig) ? 0 : 1;
}
