/* SPDX-License-Identifier: Apache-2.0 */
/* test_policy_yaml_sections.c - the keys of topics and services reach the verdicts that a bridge asks for. */
#include <stdlib.h>

#include "config/policy/policy_file.h"
#include "tests/support/at.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define HEAD "policy: p\nlinks: eu\n"

static const char sections[] = HEAD
    "topics:\n"
    "  export:\n"
    "    rules:\n"
    "      - {id: cards, match: {topic: 'orders.secret.**'}, action: reject, reason: stays}\n"
    "      - {id: orders, match: {topic: 'orders.{t**}'}, set: {topic: 'us.orders.{t}'}, replies: "
    "true,\n"
    "         limits: {rate: 500/s, burst: 7, size: 256KiB}, action: accept}\n"
    "      - {id: strip, match: {topic: ['x.{t**}', 'y.a*.{t}', 'y.b*.{t}']}, set: {topic: '{t}'}, "
    "action: accept}\n"
    "      - {id: later, match: {topic: '**.**.z'}, valid: {from: 2200-01-01}, action: accept}\n"
    "      - {id: all, action: accept}\n"
    "  import:\n"
    "    rules: [{id: all, match: {topic: 'eu.**'}, action: accept}]\n"
    "services:\n"
    "  import:\n"
    "    rules:\n"
    "      - {id: db, match: {service: '{n}.shop'}, set: {service: 'us-{n}.shop'}, action: "
    "accept}\n"
    "      - {id: bare, match: {service: '{n}.bare'}, set: {service: '{n}'}, action: accept}\n";

static struct mem mem;
static struct arena arena;
static struct list files;

static void
set_up(void)
{
    mem_init(&mem, (size_t)1024 * 1024);
    arena_init(&arena, &mem);
    list_init(&files);
}

static void
tear_down(void)
{
    arena_destroy(&arena);
    ck_assert_uint_eq(policy_files_sweep(&files), 0);
}

TEST_FIXTURE(set_up, tear_down)

static struct policy_file *
load(const char *text)
{
    const struct policy_yaml_sent sent = { .name = "p.yaml", .text = span_from_text(text) };
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_file *file =
        policy_file_load(sent.name, &sent, &yaml_process_environment, &files, &errors);
    yaml_errors_print(&errors, stdout);
    yaml_errors_destroy(&errors);
    ck_assert_ptr_nonnull(file);
    return file;
}

static const struct {
    enum policy_subject subject;
    enum policy_direction direction;
    const char *name;
    const char *rule;
    const char *becomes; /* NULL: denied */
    bool replies;
} verdicts[] = {
    { POLICY_TOPICS, POLICY_EXPORT, "orders.new", "orders", "us.orders.new", true },
    { POLICY_TOPICS, POLICY_EXPORT, "orders.secret.visa", "cards", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "other", "all", "other", false },
    { POLICY_TOPICS, POLICY_EXPORT, "mpregs.x", "all", "mpregs.x", false },
    { POLICY_TOPICS, POLICY_EXPORT, "mpreg", "reserved", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "mpreg.discovery.delta", "reserved", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "reply.mpreg-bridge.1.2", "reserved", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "x.mpreg.discovery", "reserved", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "x.", "strip", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "", "default", NULL, false },
    { POLICY_TOPICS, POLICY_EXPORT, "a\nb", "default", NULL, false },
    { POLICY_TOPICS, POLICY_IMPORT, "eu.news", "all", "eu.news", true },
    { POLICY_TOPICS, POLICY_IMPORT, "orders.new", "default", NULL, false },
    { POLICY_SERVICES, POLICY_IMPORT, "db.shop", "db", "us-db.shop", false },
    { POLICY_SERVICES, POLICY_IMPORT, "mpreg.shop", "db", "us-mpreg.shop", false },
    { POLICY_SERVICES, POLICY_IMPORT, "db.bare", "bare", NULL, false },
    { POLICY_SERVICES, POLICY_EXPORT, "db.shop", "default", NULL, false },
};

TEST_LOOP(a_compacted_file_judges_names, 0, COUNT_OF(verdicts))
{
    struct policy_file *file = load(sections);
    struct policy_verdict verdict;
    policy_file_compact(file, SIZE_MAX);
    ck_assert_int_eq(
        policy_evaluate_name(policy_section(file->loaded->policy, verdicts[_i].subject),
            verdicts[_i].direction, span_from_text(verdicts[_i].name), AT, &arena, &verdict),
        POLICY_EVALUATED);
    ck_assert(span_is(verdict.rule_id, verdicts[_i].rule));
    ck_assert_int_eq(verdict.action == POLICY_ACCEPT, verdicts[_i].becomes != NULL);
    ck_assert(verdicts[_i].becomes == NULL
                  ? verdict.reason.size > 0
                  : span_is(verdict.out.identity.name, verdicts[_i].becomes));
    ck_assert_int_eq(verdict.replies, verdicts[_i].replies);
}

TEST(a_policy_without_rules_for_them_has_no_sections)
{
    const struct policy *policy = load(HEAD
        "export: {rules: [{id: all, action: accept}]}\ntopics:\n  export:\n    rules:\nservices:\n")
                                      ->loaded->policy;
    struct policy_verdict verdict;
    ck_assert_ptr_eq(policy_section(policy, POLICY_FUNCTIONS), policy);
    ck_assert_ptr_null(policy_section(policy, POLICY_TOPICS));
    ck_assert_ptr_null(policy_section(policy, POLICY_SERVICES));
    ck_assert_ptr_null(policy_section(NULL, POLICY_TOPICS));
    ck_assert_int_eq(policy_evaluate_name(NULL, POLICY_EXPORT, SPAN("a"), AT, &arena, &verdict),
        POLICY_EVALUATED);
    ck_assert_int_eq(verdict.action, POLICY_REJECT);
}

static const char hub[] = HEAD
    "topics:\n"
    "  export:\n"
    "    rules:\n"
    "      - {id: own, match: {topic: a}, action: accept}\n"
    "      - {id: not-x, match: {path: {includes: x}}, action: reject}\n"
    "      - {id: us, match: {origin: us, path: {max_hops: 2}}, transit: true, action: accept}\n"
    "  import:\n"
    "    rules: [{id: in, origin_header: from, action: accept}]\n";

static const struct {
    const char *path[3];
    const char *rule;
    bool is_admitted[3]; /* by each export rule */
} routes[] = {
    { { "hub" }, "own", { true, false, false } },
    { { "us" }, "own", { true, false, true } },
    { { "us", "hub" }, "us", { false, false, true } },
    { { "ap", "hub" }, "default", { false, false, false } },
    { { "us", "ap", "hub" }, "default", { false, false, false } },
    { { "us", "x" }, "not-x", { false, false, false } },
};

TEST_LOOP(topic_passes_in_transit_only_by_a_rule_for_its_path, 0, COUNT_OF(routes))
{
    const struct policy *topics = policy_section(load(hub)->loaded->policy, POLICY_TOPICS);
    struct span items[3];
    struct text_list path = { .items = items };
    struct policy_verdict verdict;
    for (; path.count < 3 && routes[_i].path[path.count] != NULL; path.count++) {
        items[path.count] = span_from_text(routes[_i].path[path.count]);
    }
    ck_assert_int_eq(policy_evaluate_item(topics, POLICY_EXPORT,
                         (struct policy_item){ SPAN("a"), &path }, AT, &arena, &verdict),
        POLICY_EVALUATED);
    ck_assert(span_is(verdict.rule_id, routes[_i].rule));
    for (uint32_t rule = 0; rule < 3; rule++) {
        ck_assert_int_eq(policy_rule_admits_path(topics, POLICY_EXPORT, rule, &path),
            routes[_i].is_admitted[rule]);
        ck_assert_int_eq(policy_rule_passes_through(topics, rule), rule == 2);
    }
    ck_assert(policy_settings(topics)->passes_through);
    ck_assert(span_is(policy_rule_origin_header(topics, 0), "from"));
}

TEST(limits_and_periods_are_kept)
{
    const struct policy *policy = load(sections)->loaded->policy;
    const struct policy *topics = policy_section(policy, POLICY_TOPICS);
    const struct policy_call_limits *limits = policy_rule_limits(topics, POLICY_EXPORT, 1);
    ck_assert_uint_eq(limits->rate, 500);
    ck_assert_uint_eq(limits->burst, 7);
    ck_assert_uint_eq(limits->args_size, 262144);
    ck_assert_int_lt(policy_period(topics, AT).until.ns, INT64_MAX);
    ck_assert_int_eq(policy_period(policy, AT).until.ns, policy_period(topics, AT).until.ns);
}

/* By export rule and enum policy_topic_side. */
static const char *const subscriptions[][2][2] = {
    { { NULL }, { NULL } },
    { { "orders.#" }, { "us.orders.#" } },
    { { "x.#", "y.*.*" }, { "#" } },
    { { "#.z" }, { "#.z" } },
    { { "#" }, { "#" } },
};

TEST_LOOP(patterns_widen_to_subscriptions, 0, 2 * (int)COUNT_OF(subscriptions))
{
    const struct policy *topics = policy_section(load(sections)->loaded->policy, POLICY_TOPICS);
    const char *const *wanted = subscriptions[_i / 2][_i % 2];
    struct text_list got;
    ck_assert(policy_rule_topics(topics, POLICY_EXPORT, (uint32_t)_i / 2,
        _i % 2 == 0 ? POLICY_TOPICS_MATCHED : POLICY_TOPICS_RESULTING, &arena, &got));
    ck_assert_int_eq(got.count, (wanted[0] != NULL) + (wanted[1] != NULL));
    for (uint32_t i = 0; i < got.count; i++) {
        ck_assert_msg(span_is(got.items[i], wanted[i]), "%.*s", SPAN_ARGS(got.items[i]));
    }
}

TEST(the_hash_of_the_rules_covers_both_sections)
{
    uint64_t none = load(HEAD)->rules_hash;
    uint64_t topics = load(HEAD "topics: {export: {rules: [{id: a, action: accept}]}}")->rules_hash;
    uint64_t services =
        load(HEAD "services: {export: {rules: [{id: a, action: accept}]}}")->rules_hash;
    ck_assert(none != topics && none != services && topics != services);
}
