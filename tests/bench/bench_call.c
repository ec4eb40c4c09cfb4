/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_call.c - calls through the engines of two bridges, without sockets: a node of eu calls a function of us, a node
 * of us answers.
 *
 *     bench_call [CALLS [LINKS]]      1024 calls, and one link of each bridge, if not said
 *
 * It prints nothing of speed: `script/bench call` runs it under callgrind, which counts the instructions of calling_step()
 * and serving_step(), the only ways into the engines while it calls. What nodes and the link itself cost is outside of
 * them. Links beyond the first are up and idle, and each is told of the function.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/limits.h"
#include "tests/support/bridge_peers.h"
#include "tests/support/check_failed.h"

#define CALLS_DEFAULT 1024u

/* Calls that are open at a time, as when some nodes call at once. Each such round is one turn of a bridge's loop. */
#define OPEN_CALLS 64u
#define TURN_NS    MS_NS

#define RESUME_NS (30 * SEC_NS)

/* Kept out of the rig, which has no room for so many. */
#define IDLE_CONN(link_, end_)                                                                     \
    ((struct conn_id){ .v = ((link_) + UINT64_C(1000)) << 32 | (2 * (link_) + 200 + (end_)) })

enum { US, EU };

static struct rig rig;
static struct rig_peer *us_node;
static struct rig_peer *eu_node;
static uint32_t answer_count;
static struct bridge_link_config links[RIB_LINKS_MAX];
static char names[RIB_LINKS_MAX][16];

static const char arguments[] =
    "[\"It was the best of times, it was the worst of times, it was the age of wisdom, it was the "
    "age of foolishness, it was "
    "the epoch of belief, it was the epoch of incredulity, it was the season of Light, it was the "
    "season of Darkness\","
    "42,3.14159,{\"threshold\":0.75,\"model\":\"resnet-50\",\"flag\":true,\"none\":null}]";

/* ---- What is measured ---- */

__attribute__((noinline)) static const struct actions *
calling_step(const struct event *event)
{
    return bridge_step(rig.bridges[EU].bridge, event, rig.now);
}

__attribute__((noinline)) static const struct actions *
serving_step(const struct event *event)
{
    return bridge_step(rig.bridges[US].bridge, event, rig.now);
}

__attribute__((noinline)) static struct instant
calling_deadline(void)
{
    return bridge_deadline(rig.bridges[EU].bridge, rig.now);
}

__attribute__((noinline)) static struct instant
serving_deadline(void)
{
    return bridge_deadline(rig.bridges[US].bridge, rig.now);
}

/* ---- What is around it ---- */

static void
step(uint32_t bridge, const struct event *event)
{
    const struct actions *actions = bridge == EU ? calling_step(event) : serving_step(event);
    for (uint32_t i = 0; i < actions->count; i++) {
        rig_act(&rig, bridge, &actions->list[i]);
    }
}

static void
serve(struct span message)
{
    struct decoded decoded;
    CHECK(wire_scan(&rig.wire, message) == MESSAGE_OK);
    CHECK(wire_decode(&rig.wire, rig.now.wall, &decoded) == MESSAGE_OK);
    CHECK(rig.wire.envelope.kind == ENVELOPE_FABRIC && decoded.fabric.kind == FABRIC_REQUEST);
    const struct fabric_request *request = &decoded.fabric.request;
    const struct fabric_response response = {
        .headers = {
            .correlation_id = request->request_id,
            .source_cluster = SPAN("us"),
            .target_cluster = SPAN("us"),
            .routing_path = { .items = &us_node->url, .count = 1 },
        },
        .request_id = request->request_id,
        .success = true,
        .result = request->args,
        .responder = us_node->url,
        .reply_to = request->reply_to,
    };
    buf_reset(&rig.wire.out);
    wire_join_response(&rig.wire.out, &rig.wire.mem, &response, rig.now.wall);
    rig_push_event(&rig, us_node->conn, 0,
        (struct event){ .kind = EVENT_MESSAGE, .bytes = rig_keep(&rig, buf_span(&rig.wire.out)) });
}

static void
take_answer(struct span message)
{
    struct decoded decoded;
    CHECK(wire_scan(&rig.wire, message) == MESSAGE_OK);
    CHECK(wire_decode(&rig.wire, rig.now.wall, &decoded) == MESSAGE_OK);
    CHECK(rig.wire.envelope.kind == ENVELOPE_FABRIC && decoded.fabric.kind == FABRIC_RESPONSE);
    CHECK(decoded.fabric.response.success && span_is(decoded.fabric.response.result, arguments));
    answer_count++;
}

static void
deliver(const struct rig_delivery *delivery)
{
    CHECK(delivery->event.kind == EVENT_MESSAGE || delivery->event.kind == EVENT_DRAINED);
    if (delivery->bridge != RIG_SCRIPT) {
        step(delivery->bridge, &delivery->event);
    } else if (delivery->conn == us_node->conn) {
        serve(delivery->event.bytes);
    } else if (delivery->conn == eu_node->conn) {
        take_answer(delivery->event.bytes);
    }
}

/* The end of a turn: whatever is due. */
static void
tick(void)
{
    static const struct event event = { .kind = EVENT_TICK };
    while (instant_reached(calling_deadline(), rig.now.mono)) {
        step(EU, &event);
    }
    while (instant_reached(serving_deadline(), rig.now.mono)) {
        step(US, &event);
    }
}

static void
call(struct span request)
{
    for (uint32_t i = 0; i < OPEN_CALLS; i++) {
        rig_push_event(
            &rig, eu_node->conn, 0, (struct event){ .kind = EVENT_MESSAGE, .bytes = request });
    }
    while (rig.queue_count > 0) {
        struct rig_delivery delivery = rig.queue[rig.queue_first];
        rig.queue_first = (rig.queue_first + 1) % RIG_QUEUE_MAX;
        rig.queue_count--;
        deliver(&delivery);
    }
    tick();
    rig.now.mono = instant_after(rig.now.mono, TURN_NS);
    rig.now.wall = wall_after(rig.now.wall, TURN_NS);
    arena_reset(&rig.wire.arena);
}

/* ---- Before it ---- */

static void
feed_idle(uint32_t bridge, uint32_t link, struct event event)
{
    event.port = PORT_LINK;
    event.conn = IDLE_CONN(link, 0);
    rig_step(&rig, bridge, &event);
}

static void
feed_idle_frame(uint32_t bridge, uint32_t link, const struct link_frame *frame)
{
    buf_reset(&rig.wire.out);
    link_frames_encode(&rig.wire.out, frame);
    feed_idle(
        bridge, link, (struct event){ .kind = EVENT_MESSAGE, .bytes = buf_span(&rig.wire.out) });
}

/* Its far bridge comes, greets, and has nothing to tell. */
static void
join_idle(uint32_t bridge, uint32_t link)
{
    struct span name = links[link].session.federation;
    const struct link_frame hello = {
        .type = LINK_FRAME_HELLO,
        .hello = {
            .version_min = LINK_VERSION,
            .version_max = LINK_VERSION,
            .features = LINK_FEATURES_REQUIRED,
            .federation = name,
            .bridge = name,
            .session = 5,
            .boot = 6,
            .keepalive_ns = RIG_KEEPALIVE_NS,
        },
    };
    const struct link_frame synced = { .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 };
    feed_idle(bridge, link,
        (struct event){
            .kind = EVENT_ACCEPTED, .identity = { .federation = name, .bridge = name } });
    feed_idle_frame(bridge, link, &hello);
    feed_idle_frame(bridge, link, &synced);
    rig_run(&rig);
    CHECK(rig_link_stats(&rig, bridge, link).state == LINK_UP);
}

static void
add_idle_links(uint32_t bridge, uint32_t count)
{
    struct bridge_config config = rig.bridges[bridge].config;
    links[0] = config.links[0];
    for (uint32_t i = 1; i < count; i++) {
        snprintf(names[i], sizeof(names[i]), "idle%u", i);
        links[i] = links[0];
        links[i].session.name = span_from_text(names[i]);
        links[i].session.federation = span_from_text(names[i]);
        links[i].session.address_count = 0;
    }
    config.links = links;
    config.link_count = count;
    CHECK(bridge_reconfigure(rig.bridges[bridge].bridge, &config));
    rig_run(&rig);
    for (uint32_t i = 1; i < count; i++) {
        join_idle(bridge, i);
    }
}

static void
open_bridges(uint32_t link_count)
{
    static const struct policy_rule_source all[] = { RULE_ALL };
    const struct policy_rule_source prefixed[] = {
        { .id = T("prefix"),
            .functions = LIST(T("{name**}")),
            .set_function = T("us.{name}"),
            .action = POLICY_ACCEPT },
    };
    rig_open(&rig);
    rig.log.level = LOG_LEVEL_INFO;
    rig.link_room = link_count;
    rig.resume_window_ns = RESUME_NS;
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, prefixed, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, all, 1, all, 1) } };
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
    us_node = rig_peer_join(&rig, US, "ws://us-node:1");
    eu_node = rig_peer_join(&rig, EU, "ws://eu-node:1");
    rig_peer_offer(&rig, us_node, (struct rib_facts){ .name = "text.echo" });
    add_idle_links(US, link_count);
    add_idle_links(EU, link_count);
}

/* What a node of eu says when it calls. */
static struct span
encode_request(struct buf *out)
{
    const struct catalog_entry *seen = rig_peer_sees(&rig, eu_node, "us.text.echo");
    CHECK(seen != NULL);
    const struct fabric_request request = {
        .headers = {
            .correlation_id = SPAN("0123456789abcdef-0123456789abcdef"),
            .source_cluster = SPAN("eu"),
            .target_cluster = SPAN("eu"),
            .routing_path = { .items = &eu_node->url, .count = 1 },
            .has_hop_budget = true,
            .hop_budget = 5,
        },
        .request_id = SPAN("0123456789abcdef-0123456789abcdef"),
        .command = SPAN("us.text.echo"),
        .args = span_from_text(arguments),
        .kwargs = SPAN("{}"),
        .function_id = catalog_endpoint(seen).key.identity.function_id,
        .target_cluster = SPAN("eu"),
        .target_node = rig.bridges[EU].config.member.url,
        .reply_to = eu_node->url,
    };
    wire_join_request(out, &rig.wire.mem, &request, rig.now.wall);
    CHECK(!out->overflowed);
    return buf_span(out);
}

static uint32_t
number(int argc, char **argv, int at, uint32_t otherwise)
{
    return argc > at ? (uint32_t)strtoul(argv[at], NULL, 10) : otherwise;
}

int
main(int argc, char **argv)
{
    uint32_t call_count = number(argc, argv, 1, CALLS_DEFAULT) / OPEN_CALLS * OPEN_CALLS;
    uint32_t link_count = number(argc, argv, 2, 1);
    if (call_count == 0 || link_count == 0 || link_count > RIB_LINKS_MAX) {
        fprintf(stderr, "bench_call [CALLS [LINKS]]: at least %u calls, 1 to %u links\n",
            OPEN_CALLS, RIB_LINKS_MAX);
        return 64;
    }
    struct buf out;
    open_bridges(link_count);
    buf_init(&out, &rig.wire.mem, MESSAGE_SIZE_MAX);
    struct span request = encode_request(&out);
    for (uint32_t i = 0; i < call_count; i += OPEN_CALLS) {
        call(request);
    }
    CHECK(answer_count == call_count);
    buf_destroy(&out);
    return rig_close(&rig) ? 0 : 1;
}
