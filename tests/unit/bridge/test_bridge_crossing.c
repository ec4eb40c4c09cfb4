/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_crossing.c - whatever a bridge accepts from its cluster, the next one decodes; bad content fails only its call. */
#include <stdlib.h>

#include "bridge/calls/calls_view.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define TRACE "-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

static struct prng prng;
static uint32_t odd_per_mille;

/* Often only `prefix`; else with characters and lengths at the limits of a link. */
static struct span
odd(const char *prefix)
{
    static const char *const characters[] = { "a", ",", "=", " ", "\t", "\n", "\x01", "\x7f",
        "\xc2\x85", "\xc3\xa9", "\"", "\\", "\xf0\x9f\x98\x80" };
    static const size_t sizes[] = { 1, 70, 255, 505, 512, 513, 3000 };
    char text[4096];
    size_t size = (size_t)snprintf(text, sizeof(text), "%s", prefix);
    if (prng_chance(&prng, odd_per_mille)) {
        const char *character = characters[prng_below(&prng, COUNT_OF(characters))];
        size_t wanted = sizes[prng_below(&prng, COUNT_OF(sizes))];
        size += (size_t)snprintf(&text[size], sizeof(text) - size, "%s", character);
        while (size < wanted) {
            text[size++] = 'x';
        }
    }
    return rig_keep(&rig, span_from(text, size));
}

static void
offer_odd_function(const struct rig_peer *server)
{
    struct span texts[LIST_COUNT_MAX + 2];
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        char name[8];
        snprintf(name, sizeof(name), "t%zu", i);
        texts[i] = i < 2 ? odd(name) : rig_keep(&rig, span_from_text(name));
    }
    struct function_endpoint endpoint =
        rig_peer_endpoint(&rig, server, (struct rib_facts){ .name = "g" });
    endpoint.key.identity.name = odd("g");
    endpoint.key.identity.function_id = odd("id");
    endpoint.key.identity.version_text = odd("1.0.0");
    endpoint.scope = odd("zone");
    endpoint.tags =
        (struct text_list){ texts, !prng_chance(&prng, odd_per_mille) ? 1 : LIST_COUNT_MAX + 1 };
    endpoint.key.resources = (struct text_list){ &texts[1],
        !prng_chance(&prng, odd_per_mille) ? 1 : LIST_COUNT_MAX + 1 };
    rig_peer_gossip(&rig, server, &(struct delta){ .functions = &endpoint, .function_count = 1 });
}

static void
call_with(struct span traceparent, struct span tracestate, struct span args)
{
    char id[32];
    snprintf(id, sizeof(id), "call-%lu", (unsigned long)++rig.numbers);
    const struct span cluster = odd("us");
    const struct fabric_request request = {
.headers = { .correlation_id = span_from_text(id), .routing_path = { &node->url, 1 }, .federation_path = { &cluster, 1 }, .traceparent = traceparent, .tracestate = tracestate, },
.request_id = odd(id), .command = SPAN("f"), .args = args, .kwargs = SPAN("{\"\\u0000\":1}"), .target_node = rig.bridges[US].config.member.url, .reply_to = node->url, };
    buf_reset(&rig.wire.out);
    wire_join_request(&rig.wire.out, &rig.wire.mem, &request, rig.now.wall);
    rig_peer_say(&rig, node);
}

TEST_LOOP(next_bridge_decodes_whatever_a_cluster_says, 0, 150)
{
    const struct span values[] = { SPAN("[]"), SPAN("[\"\\u0000\x7f\\ud800\"]"),
        SPAN("[1e999,\n{}]") };
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, all, 1, all, 1) } };
    prng.state = (uint64_t)_i;
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    struct rig_peer *server = rig_peer_join(&rig, EU, "ws://eu-node:1");
    struct rig_peer *advertiser = rig_peer_join(&rig, EU, "ws://eu-node:2");
    rig_peer_offer(&rig, server, (struct rib_facts){ .name = "f" });
    /* A peer that goes beyond the limits of a cluster is disconnected, so the first round is ordinary. */
    for (int i = 0; i < 20; i++) {
        odd_per_mille = i == 0 ? 0 : 150;
        struct span value = values[prng_below(&prng, i == 0 ? 1 : COUNT_OF(values))];
        struct span traceparent = odd("01" TRACE "-");
        if (!rig.conns[advertiser->conn].closing) {
            offer_odd_function(advertiser);
        }
        if (!rig.conns[node->conn].closing) {
            call_with(traceparent, odd("k=v"), value);
            rig_peer_answer(&rig, server, rig_peer_called(&rig, server), i % 2 == 0, value);
        }
    }
    ck_assert_uint_gt(server->call_count, 0);
    ck_assert_uint_gt(link_stats().counters.heard_announced, 1);
    for (uint32_t i = US; i <= EU; i++) {
        ck_assert_uint_eq(rig_link_stats(&rig, i, 0).session->frames_refused, 0);
        ck_assert_uint_eq(rig_link_stats(&rig, i, 0).session->flaps, 0);
    }
}

/* Released bridges send no hop record with an error. */
TEST(a_trace_has_the_far_bridge_that_refuses_without_a_record)
{
    struct link_hop hop;
    uint32_t far = open_with_far_eu();
    call_with(SPAN("00" TRACE), SPAN_NONE, SPAN("[]"));
    far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_RATE_LIMITED, SPAN("no"));
    const struct call_trace *trace = fifo_newest(bridge_traces(rig.bridges[US].bridge));
    struct span hops = trace->hops;
    ck_assert(link_hop_next(&hops, &hop) && span_is(hop.bridge, "us-1"));
    ck_assert(link_hop_next(&hops, &hop) && span_is(hop.bridge, "eu-1"));
    ck_assert_uint_eq(hops.size, 0);
}

TEST(tracestate_crosses_the_link)
{
    uint32_t far = open_with_far_eu();
    odd_per_mille = 0;
    call_with(SPAN("00" TRACE), SPAN("a=1,b=2"), SPAN("[]"));
    ck_assert(span_is(far_called(far)->tracestate, "a=1,b=2"));
}

TEST(call_that_cannot_be_decoded_fails_alone)
{
    const struct span path = SPAN("e\x01u");
    uint32_t far = open_with_far_eu();
    rig_far_send(&rig, far,
        &(struct link_frame){
            .type = LINK_FRAME_CALL, .call = { .call_id = 7, .path = { &path, 1 } } });
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_REPLY, &frame), 1);
    ck_assert_uint_eq(frame.reply.call_id, 7);
    ck_assert_uint_eq(frame.reply.code, CALL_INVALID);
    ck_assert_int_eq(link_stats().state, LINK_UP);
    ck_assert_uint_eq(link_stats().session->sequence_received, 3);
}

TEST(call_that_never_left_is_reported_as_not_executed)
{
    rig_disconnect(&rig, open_lasting(), SPAN("reset"));
    rig_run(&rig);
    struct span id = rig_peer_call(&rig, node, "f", "[]");
    rig_pass(&rig, WINDOW_NS + SEC_NS);
    expect_near_error("unsent", id, CALL_LINK_DOWN, "us-1", "near");
    struct span error = rig_peer_answered(&rig, node, id)->error;
    ck_assert_ptr_nonnull(memmem(error.data, error.size, "\"executed\":false", 16));
}

TEST(drain_waits_for_a_call_with_a_long_timeout)
{
    struct policy_rule_source slow = RULE_ALL;
    slow.limits.timeout_ns = 120 * SEC_NS;
    uint32_t far = open_with_policy(rig_policy(&rig, &slow, 1, &slow, 1));
    struct rig_far_call call = plain_call;
    call.timeout_ms = 120000;
    far_calls(far, &call);
    ck_assert_int_eq(
        bridge_link_command(rig.bridges[US].bridge, 0, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    rig_run(&rig);
    ck_assert_uint_eq(
        instant_between(rig.now.mono, rig.bridges[US].bridge->links[0].admin.drain_until),
        120 * SEC_NS);
}
