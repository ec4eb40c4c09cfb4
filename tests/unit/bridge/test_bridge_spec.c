/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_bridge_spec.c - what a function takes is known wherever it goes: us.math.add in eu and eu.us.math.add in ap are
 * described as math.add is in us.
 */
#include "bridge/bridge.h"

#include <stdlib.h>
#include <string.h>

#include "core/wire/function_share.h"
#include "tests/support/bridge_peers.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define DIGEST "e013e06f712446f093329da4624fa272be4831f0bbbc224b387bdfa087bea81c"
#define OTHER  "0000000000000000000000000000000000000000000000000000000000000000"

/* As a server of the reference tells it, with what is none of the neighbours' business. */
static const char rpc_spec[] =
    "{\"identity\":{\"name\":\"math.add\",\"function_id\":\"math.add\",\"version\":\"1.0.0\"},"
    "\"namespace\":\"math\",\"doc\":{\"summary\":\"Add two numbers.\",\"description\":\"\","
    "\"param_docs\":[],\"return_doc\":\"\"},\"parameters\":[{\"name\":\"a\",\"kind\":"
    "\"positional_or_keyword\",\"type_spec\":{\"display\":\"int\",\"args\":[],\"is_optional\":"
    "false,"
    "\"module\":\"secret.module\",\"qualname\":\"int\"},\"required\":true,\"default\":{"
    "\"has_default\":false,\"encoding\":\"none\"},\"doc\":\"\"},{\"name\":\"b\",\"kind\":"
    "\"keyword_only\",\"type_spec\":{\"display\":\"Callable[[<class 'int'>], str]\"},\"default\":{"
    "\"has_default\":true,\"encoding\":\"repr\",\"repr_value\":\"<f>\"}}],\"return_spec\":{"
    "\"type_spec\":{\"display\":\"int\"},\"doc\":\"\"},\"resources\":[],\"tags\":[\"team-x\"],"
    "\"scope\":\"zone\",\"capabilities\":[\"exact\"],\"examples\":[],\"spec_version\":\"1\","
    "\"spec_digest\":\"" DIGEST "\"}";

static struct rig rig;
static struct rig_peer *us_node;
static struct rig_peer *eu_node;
static struct rig_peer *ap_node;

enum { US, EU, AP };

static const struct policy_rule_source all[] = { RULE_ALL };
static const struct policy_rule_source as_us[] = {
    { .id = T("as us"),
        .functions = LIST(T("{name**}")),
        .spec_digests = LIST(T(OTHER), T(DIGEST)),
        .set_function = T("us.{name}"),
        .remove_tags = LIST(T("team-x")),
        .action = POLICY_ACCEPT },
};
static const struct policy_rule_source through[] = {
    { .id = T("through"),
        .functions = LIST(T("{name**}")),
        .set_function = T("eu.{name}"),
        .transit = true,
        .action = POLICY_ACCEPT },
};

static void
set_up(void)
{
    rig_open(&rig);
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, as_us, 1, all, 1) } };
    const struct rig_link eu[] = {
        { "us", NULL, rig_policy(&rig, all, 1, all, 1) },
        { "ap", NULL, rig_policy(&rig, through, 1, all, 1) },
    };
    const struct rig_link ap[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 2);
    rig_add_bridge(&rig, "ap", ap, 1);
    rig_start(&rig);
    us_node = rig_peer_join(&rig, US, "ws://us-node:1");
    eu_node = rig_peer_join(&rig, EU, "ws://eu-node:1");
    ap_node = rig_peer_join(&rig, AP, "ws://ap-node:1");
}

static void
tear_down(void)
{
    ck_assert(rig_close(&rig));
}

TEST_FIXTURE(set_up, tear_down)

static void
offer_with_tag(const char *spec, const char *digest, struct span tag)
{
    const struct rib_facts add = { .name = "math.add" };
    struct function_endpoint endpoint = rig_peer_endpoint(&rig, us_node, add);
    endpoint.tags = (struct text_list){ &tag, 1 };
    endpoint.rpc_spec = span_from_text(spec);
    endpoint.spec_digest = span_from_text(digest);
    struct delta delta = { .functions = &endpoint, .function_count = 1 };
    rig_peer_gossip(&rig, us_node, &delta);
}

static void
offer(const char *spec, const char *digest)
{
    offer_with_tag(spec, digest, SPAN("team-x"));
}

static void
expect(struct span text, const char *part, bool there)
{
    char copy[4096];
    ck_assert_uint_lt(text.size, sizeof(copy));
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    ck_assert_msg((strstr(copy, part) != NULL) == there, "%s: %s", part, copy);
}

static void
expect_described(struct rig_peer *node, const char *name)
{
    char identity[128];
    const struct catalog_entry *entry = rig_peer_sees(&rig, node, name);
    ck_assert_ptr_nonnull(entry);
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    (void)snprintf(identity, sizeof(identity), "\"identity\":{\"name\":\"%s\",", name);
    ck_assert(span_is(endpoint.spec_digest, DIGEST));
    expect(endpoint.rpc_summary, identity, true);
    expect(endpoint.rpc_summary, "\"summary\":\"Add two numbers.\",\"parameter_count\":2", true);
    expect(endpoint.rpc_spec, identity, true);
    expect(endpoint.rpc_spec, "{\"name\":\"a\",\"kind\":\"positional_or_keyword\"", true);
    expect(endpoint.rpc_spec, "\"repr_value\":\"<f>\"", true);
    expect(endpoint.rpc_spec, "\"spec_digest\":\"" DIGEST "\"", true);
    expect(endpoint.rpc_spec, "\"capabilities\":[\"exact\"]", true);
    /* What policy took away does not come back in it. */
    expect(endpoint.rpc_spec, "team-x", false);
    expect(endpoint.rpc_spec, "secret", false);
}

TEST(a_spec_goes_along_under_each_name)
{
    offer(rpc_spec, DIGEST);
    expect_described(eu_node, "us.math.add");
    expect_described(ap_node, "eu.us.math.add");
    /* The call still finds its way by it. */
    (void)rig_peer_call(&rig, ap_node, "eu.us.math.add", "[1]");
    ck_assert_ptr_nonnull(rig_peer_called(&rig, us_node));
}

#define WITH_NAMESPACE(namespace)                                                                  \
    "{\"identity\":{\"name\":\"math.add\"},\"namespace\":\"" namespace "\"}"

TEST(an_explicit_namespace_gets_the_prefixes_of_its_function)
{
    offer(WITH_NAMESPACE("billing"), DIGEST);
    expect(catalog_endpoint(rig_peer_sees(&rig, eu_node, "us.math.add")).rpc_summary,
        "\"namespace\":\"us.billing\"", true);
    expect(catalog_endpoint(rig_peer_sees(&rig, ap_node, "eu.us.math.add")).rpc_spec,
        "\"namespace\":\"eu.us.billing\"", true);
    const struct span id = rig_peer_call(&rig, eu_node, "rpc_describe_local", "[{}]");
    const struct fabric_response *answer = rig_peer_answered(&rig, eu_node, id);
    ck_assert_ptr_nonnull(answer);
    expect(answer->result, "\"namespace\":\"us.billing\",\"node_id\"", true);
}

static const struct {
    const char *name;
    const char *spec;
    const char *new_name;
    const char *moved; /* the start of the shared spec */
    bool loses;
} namespaces[] = {
    { "same name", WITH_NAMESPACE("billing"), "math.add", "{\"namespace\":\"billing\",", false },
    { "prefix", WITH_NAMESPACE("billing"), "a\"b.math.add", "{\"namespace\":\"a\\\"b.billing\",",
        false },
    { "other name", WITH_NAMESPACE("billing"), "public.sum", "{\"namespace\":null,", true },
    { "follows from the name", WITH_NAMESPACE("math"), "public.sum", "{\"parameters\"", false },
};

TEST_LOOP(a_namespace_is_kept_or_its_loss_is_named, 0, COUNT_OF(namespaces))
{
    struct arena *arena = &rig.wire.arena;
    const struct span name = SPAN("math.add");
    const struct span new_name = span_from_text(namespaces[_i].new_name);
    struct span shared =
        function_share_spec(span_from_text(namespaces[_i].spec), false, &rig.wire.mem, arena);
    struct span moved = function_share_move_namespace(shared, name, new_name, arena);
    ck_assert_msg(span_starts_with(moved, span_from_text(namespaces[_i].moved)), "%s: %.*s",
        namespaces[_i].name, SPAN_ARGS(moved));
    ck_assert_int_eq(function_share_loss(shared, name, new_name) != NULL, namespaces[_i].loses);
    ck_assert_int_eq(function_share_loss(moved, new_name, new_name) != NULL, namespaces[_i].loses);
}

TEST(a_rule_pins_a_spec)
{
    offer("", DIGEST);
    const struct catalog_entry *entry = rig_peer_sees(&rig, eu_node, "us.math.add");
    ck_assert_ptr_nonnull(entry);
    ck_assert_uint_eq(catalog_endpoint(entry).rpc_spec.size, 0);
    /* It becomes known later. */
    rig_pass(&rig, SEC_NS);
    offer(rpc_spec, DIGEST);
    expect_described(eu_node, "us.math.add");
    rig_pass(&rig, SEC_NS);
    offer(rpc_spec, "1111111111111111111111111111111111111111111111111111111111111111");
    ck_assert_ptr_null(rig_peer_sees(&rig, eu_node, "us.math.add"));
    rig_pass(&rig, SEC_NS);
    offer(rpc_spec, "");
    ck_assert_ptr_null(rig_peer_sees(&rig, eu_node, "us.math.add"));
}

/* What rpc_describe_local answers, with this spec; NULL: it fails. */
static void
describe(const struct fabric_request *call, const char *spec)
{
    char items[4096];
    (void)snprintf(items, sizeof(items),
        "{\"generated_at\":1.5,\"items\":[5,{\"identity\":{\"name\":\"other\",\"function_id\":"
        "\"other\","
        "\"version\":\"1.0.0\"}},{\"identity\":{\"name\":\"math.add\",\"function_id\":\"math.add\","
        "\"version\":\"1.0.0\"},\"spec_digest\":\"" DIGEST "\",\"spec\":%s}],\"errors\":[]}",
        spec == NULL ? "{}" : spec);
    rig_peer_answer(&rig, us_node, call, spec != NULL,
        spec == NULL ? SPAN("{\"error\":\"no\"}") : span_from_text(items));
}

static const struct fabric_request *
asked_to_describe(void)
{
    const struct fabric_request *call = rig_peer_called(&rig, us_node);
    return call != NULL && span_is(call->command, "rpc_describe_local") ? call : NULL;
}

TEST(a_server_is_asked_for_the_spec_of_what_it_exports)
{
    offer("", DIGEST);
    rig_pass(&rig, SEC_NS);
    const struct fabric_request *call = asked_to_describe();
    ck_assert_ptr_nonnull(call);
    expect(call->args, "\"spec_digests\":[\"" DIGEST "\"]", true);
    describe(call, rpc_spec);
    rig_pass(&rig, SEC_NS);
    expect_described(eu_node, "us.math.add");
    /* Its next advertisements are as short as the first, and mean the same. */
    offer("", DIGEST);
    rig_pass(&rig, SEC_NS);
    expect_described(eu_node, "us.math.add");
    uint32_t calls = us_node->call_count;
    rig_pass(&rig, 60 * SEC_NS);
    ck_assert_uint_eq(us_node->call_count, calls);
}

TEST(a_function_that_wants_its_caller_gets_no_call_before_its_spec)
{
    offer_with_tag("", DIGEST, SPAN("mpreg-bridge:caller"));
    describe(asked_to_describe(), NULL);
    const struct span id = rig_peer_call(&rig, eu_node, "us.math.add", "[\"acme\"]");
    const struct fabric_response *answer = rig_peer_answered(&rig, eu_node, id);
    ck_assert_ptr_nonnull(answer);
    expect(answer->success ? answer->result : answer->error, "\"executed\":false", true);
    rig_pass(&rig, 11 * SEC_NS);
    describe(asked_to_describe(),
        "{\"parameters\":[{\"name\":\"mpreg_caller\",\"kind\":\"keyword_only\"}]}");
    (void)rig_peer_call(&rig, eu_node, "us.math.add", "[]");
    expect(rig_peer_called(&rig, us_node)->kwargs, "\"mpreg_caller\":\"eu\"", true);
}

TEST(a_server_that_connects_after_its_functions_are_known_is_asked)
{
    rig.dials_wait = true;
    struct rig_peer *late = rig_peer_absent(&rig, us_node, "ws://us-late:1");
    struct function_endpoint endpoint =
        rig_peer_endpoint(&rig, late, (struct rib_facts){ .name = "math.add" });
    endpoint.spec_digest = SPAN(DIGEST);
    const struct delta delta = { .functions = &endpoint, .function_count = 1 };
    rig_peer_gossip(&rig, us_node, &delta);
    rig_pass(&rig, SEC_NS);
    rig_peer_arrive(&rig, late);
    rig_pass(&rig, SEC_NS);
    const struct fabric_request *call = rig_peer_called(&rig, late);
    ck_assert_ptr_nonnull(call);
    ck_assert(span_is(call->command, "rpc_describe_local"));
}

TEST_LOOP(nobody_is_asked_in_vain_for_ever, 0, 2)
{
    offer("", OTHER);
    rig_pass(&rig, SEC_NS);
    describe(asked_to_describe(), _i == 0 ? NULL : rpc_spec);
    uint32_t calls = us_node->call_count;
    rig_pass(&rig, 60 * SEC_NS);
    ck_assert_uint_eq(us_node->call_count, calls);
    ck_assert_ptr_nonnull(rig_peer_sees(&rig, eu_node, "us.math.add"));
}

TEST(what_no_link_may_have_is_not_asked_for)
{
    offer("", "1111111111111111111111111111111111111111111111111111111111111111");
    rig_pass(&rig, 30 * SEC_NS);
    ck_assert_uint_eq(us_node->call_count, 0);
}

TEST_LOOP(what_is_no_spec_does_not_go_along, 0, 4)
{
    static const char *const specs[] = { "{\"parameters\":5}", "{\"parameters\":[{\"name\":\"\"}]}",
        "{\"parameters\":[{\"name\":\"a\",\"kind\":\"x\"}]}",
        "{\"return_spec\":{\"type_spec\":{\"display\":5}}}" };
    offer(specs[_i], DIGEST);
    const struct catalog_entry *entry = rig_peer_sees(&rig, eu_node, "us.math.add");
    ck_assert_ptr_nonnull(entry);
    ck_assert_uint_eq(catalog_endpoint(entry).rpc_spec.size, 0);
    (void)rig_peer_call(&rig, eu_node, "us.math.add", "[1]");
    ck_assert_ptr_nonnull(rig_peer_called(&rig, us_node));
}

TEST(a_bridge_has_no_more_to_describe)
{
    const struct span id = rig_peer_call(&rig, us_node, "rpc_describe_local", "[{}]");
    const struct fabric_response *answer = rig_peer_answered(&rig, us_node, id);
    ck_assert_ptr_nonnull(answer);
    ck_assert(answer->success);
    expect(answer->result, "\"items\":[],\"errors\":[]}", true);
}
