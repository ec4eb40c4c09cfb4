/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_node_extremes.c - what real neighbours and clients may send, and how far one of them can go: one call, or one
 * entry of gossip, is refused, and nobody else notices.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "core/limits.h"
#include "node/node_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/expect_text.h"
#include "tests/support/node_rig.h"
#include "tests/support/test.h"

/* The reference's encoder writes so many containers in each other. */
#define REFERENCE_DEPTH 254u

#define FAR    "ws://127.0.0.1:7002"
#define PEER   50u
#define CLIENT 100u

static struct rig rig;
static struct mem mem;
static struct buf text;

static void
set_up(void)
{
    struct node_config config = rig_config(NULL, 0);
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_meet(&rig, PEER, FAR, "far");
    mem_init(&mem, SIZE_MAX);
    buf_init(&text, &mem, MESSAGE_SIZE_MAX);
}

static void
tear_down(void)
{
    buf_destroy(&text);
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

/* "[[...]]" */
static void
add_depth(uint32_t depth)
{
    for (uint32_t i = 0; i < depth; i++) {
        buf_add_u8(&text, '[');
    }
    for (uint32_t i = 0; i < depth; i++) {
        buf_add_u8(&text, ']');
    }
}

/* `item`, so many times, with commas between. */
static void
add_items(const char *item, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        buf_add_text(&text, i == 0 ? "" : ",");
        buf_add_text(&text, item);
    }
}

/* What is in `text`, ended with NUL, until the next text. */
static const char *
written(void)
{
    buf_add_u8(&text, 0);
    ck_assert(!text.overflowed);
    return (const char *)text.data;
}

static void
hear(uint64_t conn)
{
    rig_message(&rig, conn, written());
    buf_reset(&text);
}

/* The connection is open, and the next request on it is answered. */
static void
expect_service(const char *name, uint64_t conn)
{
    ck_assert_msg(rig_find(&rig, ACTION_CLOSE, 0) == NULL, "%s: a connection was closed", name);
    rig_ask(&rig, conn, "[{\"name\":\"e\",\"fun\":\"echo\",\"args\":[7]}]", "next");
    expect_part(name, rig_sent(&rig, conn), "{\"r\":{\"e\":7}");
}

static void
expect_refusal(const char *name, const char *why)
{
    expect_part(name, rig_sent(&rig, CLIENT), "{\"r\":null,\"error\":{\"code\":1003,");
    expect_part(name, rig_sent(&rig, CLIENT), why);
    expect_part(name, rig_sent(&rig, CLIENT), "\"u\":\"u1\"");
    expect_service(name, CLIENT);
}

static void
ask_with_args(const char *function, uint32_t depth)
{
    buf_add_text(&text, "{\"role\":\"rpc\",\"u\":\"u1\",\"cmds\":[{\"name\":\"x\",\"fun\":\"");
    buf_add_text(&text, function);
    buf_add_text(&text, "\",\"args\":");
    add_depth(depth);
    buf_add_text(&text, "}]}");
    hear(CLIENT);
}

TEST(arguments_may_be_as_deep_as_any_client_writes_them)
{
    const uint32_t depths[] = { 63, REFERENCE_DEPTH, JSON_DEPTH_MAX };
    for (size_t i = 0; i < COUNT_OF(depths); i++) {
        ask_with_args("far", depths[i]);
        add_depth(depths[i]);
        expect_part("the call", rig_sent(&rig, PEER), written());
        buf_reset(&text);
    }
    ask_with_args("far", JSON_DEPTH_MAX + 1);
    expect_refusal("deeper", "too-deep");
    ask_with_args("far", 100000);
    expect_refusal("far deeper", "too-deep");
}

/* The request that `far` got, kept over the next steps. */
static const char *
call_far(const char *u)
{
    static char kept[4096];
    rig_ask(&rig, CLIENT, "[{\"name\":\"x\",\"fun\":\"far\"}]", u);
    (void)snprintf(kept, sizeof(kept), "%s", rig_sent(&rig, PEER));
    return kept;
}

static void
respond(const char *request, const char *result, uint32_t depth)
{
    char id[128];
    rig_read(request, "request_id", id, sizeof(id));
    buf_add_text(&text, "{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"");
    buf_add_text(&text, id);
    buf_add_text(&text, "\",\"topic\":\"mpreg.rpc.response\",\"message_type\":\"rpc\",\"headers\":"
                        "{\"correlation_id\":\"x\",\"routing_path\":[\"" FAR "\"]},\"payload\":{"
                        "\"kind\":\"rpc-response\",\"success\":true,\"result\":");
    buf_add_text(&text, result);
    add_depth(depth);
    buf_add_text(&text, ",\"request_id\":\"");
    buf_add_text(&text, id);
    buf_add_text(&text, "\"}}}");
    hear(PEER);
}

TEST(results_may_be_as_deep_as_any_server_writes_them)
{
    const uint32_t depths[] = { 100, REFERENCE_DEPTH, JSON_DEPTH_MAX };
    for (size_t i = 0; i < COUNT_OF(depths); i++) {
        respond(call_far("u1"), "", depths[i]);
        add_depth(depths[i]);
        expect_part("the answer", rig_sent(&rig, CLIENT), written());
        buf_reset(&text);
    }
    respond(call_far("u1"), "", JSON_DEPTH_MAX + 1);
    expect_part("deeper", rig_sent(&rig, CLIENT), "too-deep");
    expect_service("deeper", CLIENT);
    expect_service("the other end", PEER);
}

/* Its receiver would drop the connection, and every other call on it. */
TEST(numbers_that_no_server_reads_are_not_passed_on)
{
    rig_ask(&rig, CLIENT, "[{\"name\":\"x\",\"fun\":\"far\",\"args\":[1e400]}]", "u1");
    ck_assert_ptr_null(rig_find(&rig, ACTION_SEND, PEER));
    expect_refusal("arguments", "number-too-large");
    rig_ask(&rig, CLIENT, "[{\"name\":\"x\",\"fun\":\"far\",\"kwargs\":{\"a\":-1e309}}]", "u1");
    expect_refusal("named arguments", "number-too-large");
    respond(call_far("u1"), "1e400", 0);
    expect_part("a result", rig_sent(&rig, CLIENT), "number-too-large");
    respond(call_far("u2"), "NaN", 0);
    expect_part("no number", rig_sent(&rig, CLIENT), "not JSON");
    expect_service("the other end", PEER);
}

TEST(a_request_may_have_many_commands)
{
    buf_add_text(&text, "{\"role\":\"rpc\",\"u\":\"u1\",\"cmds\":[");
    add_items("{\"name\":\"a\",\"fun\":\"echo\",\"args\":[1]}", COMMANDS_MAX);
    buf_add_text(&text, "]}");
    hear(CLIENT);
    expect_part("as many as can be", rig_sent(&rig, CLIENT), "{\"r\":{\"a\":1}");
    buf_add_text(&text, "{\"role\":\"rpc\",\"u\":\"u1\",\"cmds\":[");
    add_items("{\"name\":\"a\",\"fun\":\"echo\",\"args\":[1]}", COMMANDS_MAX + 1);
    buf_add_text(&text, "]}");
    hear(CLIENT);
    expect_refusal("one more", "cmds: too_large");
}

TEST(a_call_may_want_many_resources)
{
    const uint32_t counts[] = { 65, CLUSTER_LIST_COUNT_MAX, CLUSTER_LIST_COUNT_MAX + 1 };
    for (size_t i = 0; i < COUNT_OF(counts); i++) {
        buf_add_text(&text, "{\"role\":\"rpc\",\"u\":\"u1\",\"cmds\":[{\"name\":\"x\",\"fun\":"
                            "\"far\",\"locs\":[");
        add_items("\"gpu\"", counts[i]);
        buf_add_text(&text, "]}]}");
        hear(CLIENT);
        if (counts[i] <= CLUSTER_LIST_COUNT_MAX) {
            expect_part("the call", rig_sent(&rig, PEER), "\"resources\":[\"gpu\",\"gpu\"");
        } else {
            expect_refusal("one more", "locs: too_large");
        }
    }
}

/* Nothing is decided by what a STATUS lists. */
TEST(a_node_with_more_of_anything_than_we_show_can_join)
{
    const char *const lists[] = { "funs", "locs", "advertised_urls" };
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        uint64_t conn = 60 + i;
        rig_event(&rig, EVENT_ACCEPTED, conn);
        buf_add_text(&text, "{\"role\":\"server\",\"u\":\"s\",\"server\":{\"cluster_id\":"
                            "\"" RIG_CLUSTER "\",\"server_url\":\"ws://many:");
        buf_add_decimal(&text, i + 1);
        buf_add_text(&text, "\",\"");
        buf_add_text(&text, lists[i]);
        buf_add_text(&text, "\":[");
        add_items("\"x\"", CLUSTER_LIST_COUNT_MAX + 1);
        buf_add_text(&text, ",\"");
        add_items("long", NAME_SIZE_MAX);
        buf_add_text(&text, "\"]}}");
        hear(conn);
        ck_assert_msg(rig_find(&rig, ACTION_CLOSE, conn) == NULL, "%s", lists[i]);
    }
    ck_assert_uint_eq(
        node_stats(rig.node).member.connections_by_state[PEER_UP], 1 + COUNT_OF(lists));
}

static void
add_function(const char *name, uint32_t tag_count)
{
    buf_add_text(&text, "{\"identity\":{\"name\":\"");
    buf_add_text(&text, name);
    buf_add_text(&text, "\",\"function_id\":\"");
    buf_add_text(&text, name);
    buf_add_text(&text, "\",\"version\":\"1\"},\"node_id\":\"" FAR
                        "\",\"cluster_id\":\"" RIG_CLUSTER "\",\"ttl_seconds\":120,\"tags\":[");
    add_items("\"t\"", tag_count);
    buf_add_text(&text, "]}");
}

TEST(a_function_with_too_many_tags_takes_no_other_along)
{
    buf_add_text(&text,
        "{\"role\":\"fabric-gossip\",\"payload\":{\"message_id\":\"m\",\"message_type\":"
        "\"catalog_update\",\"sender_id\":\"" FAR "\",\"payload\":{\"functions\":[");
    add_function("one", 65);
    buf_add_u8(&text, ',');
    add_function("two", CLUSTER_LIST_COUNT_MAX + 1);
    buf_add_u8(&text, ',');
    add_function("three", CLUSTER_LIST_COUNT_MAX);
    buf_add_text(&text, "]}}}");
    hear(PEER);
    const struct catalog *catalog = member_catalog(node_member(rig.node));
    ck_assert_ptr_nonnull(catalog_next_named(catalog, SPAN("one"), NULL));
    ck_assert_ptr_null(catalog_next_named(catalog, SPAN("two"), NULL));
    ck_assert_ptr_nonnull(catalog_next_named(catalog, SPAN("three"), NULL));
    ck_assert_uint_eq(node_stats(rig.node).member.rejects[PRUNE_LIMIT_EXCEEDED], 1);
    expect_service("the other end", PEER);
}

TEST(a_subscription_that_goes_too_far_is_refused_with_a_reason)
{
    buf_add_text(&text, "{\"role\":\"pubsub-subscribe\",\"u\":\"u1\",\"subscription\":{"
                        "\"subscription_id\":\"s\",\"subscriber\":\"s\",\"created_at\":1,"
                        "\"patterns\":[");
    add_items("{\"pattern\":\"a\"}", CLUSTER_LIST_COUNT_MAX + 1);
    buf_add_text(&text, "]}}");
    hear(CLIENT);
    expect("acknowledgement", rig_sent(&rig, CLIENT),
        "{\"role\":\"pubsub-ack\",\"operation_id\":\"u1\",\"success\":false,\"error\":\"the "
        "request "
        "cannot be read: patterns: too_large\",\"u\":\"ack_u1\"}");
    expect_service("the client", CLIENT);
}
