/* SPDX-License-Identifier: Apache-2.0 */
/* test_namespaces.c - policies of namespaces: what they allow, what is wrong with them, what is noted; and limits of asking. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/json/json_write.h"
#include "node/discovery/namespaces.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct mem mem;
static struct arena arena;
static struct json_tape tape;
static struct namespaces namespaces;
static const struct wall noon = { .ns = INT64_C(1700000000) * (int64_t)SEC_NS };

static void
set_up(void)
{
    const struct hash_key key = { 1, 2 };
    mem_init(&mem, (size_t)64 * 1024 * 1024);
    arena_init(&arena, &mem);
    json_tape_init(&tape, &mem);
    namespaces_init(&namespaces, &mem, key);
}

static void
tear_down(void)
{
    namespaces_destroy(&namespaces);
    json_tape_destroy(&tape);
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static enum message_result
change(const char *rules, bool applies, struct namespace_verdict *verdict)
{
    const struct namespace_change wanted = {
        .rules = span_from_text(rules), .enabled = true, .has_enabled = true, .actor = SPAN("me")
    };
    struct message_scratch scratch = { .tape = &tape, .arena = &arena };
    return namespaces_change(&namespaces, &wanted, applies, noon, &scratch, verdict);
}

static void
apply(const char *rules)
{
    struct namespace_verdict verdict;
    ck_assert_int_eq(change(rules, true, &verdict), MESSAGE_OK);
    ck_assert(verdict.valid);
}

TEST(the_longest_rule_says_who_sees_a_namespace)
{
    static const struct {
        const char *name;
        const char *cluster;
        const char *tenant;
        const char *reason;
    } rows[] = {
        { "shop", "us", "", "visibility_unrestricted" },
        { "shop.cart.add", "us", "", "visibility_unrestricted" },
        { "shop.pay", "us", "", "viewer_allowed" },
        { "shop.pay.card", "us", "", "viewer_allowed" },
        { "shop.pay.card", "eu", "", "viewer_denied" },
        { "shop.pay.card", "eu", "blue", "tenant_allowed" },
        { "shop.pay.card", "eu", "red", "viewer_denied" },
        { "shop.payment", "eu", "", "visibility_unrestricted" },
        { "shopping", "us", "", "no_policy" },
        { "", "us", "", "no_policy" },
    };
    apply(
        "[{\"namespace\":\"shop\"},"
        "{\"namespace\":\"shop.pay\",\"visibility\":[\"us\"],\"visibility_tenants\":[\"blue\"]}]");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct namespace_viewer viewer = { span_from_text(rows[i].cluster),
            span_from_text(rows[i].tenant) };
        struct namespace_decision decision =
            namespaces_decide(&namespaces, span_from_text(rows[i].name), &viewer);
        ck_assert_msg(strcmp(namespace_reason_name(decision.reason), rows[i].reason) == 0,
            "%s for %s/%s: got %s want %s", rows[i].name, rows[i].cluster, rows[i].tenant,
            namespace_reason_name(decision.reason), rows[i].reason);
        ck_assert_int_eq(decision.allowed, decision.reason != NAMESPACE_VIEWER_DENIED);
    }
}

TEST(owners_alone_may_tell_of_a_namespace)
{
    ck_assert_int_eq(namespaces_decide_source(&namespaces, SPAN("pay.card"), SPAN("eu")).reason,
        NAMESPACE_POLICY_DISABLED);
    apply("[{\"namespace\":\"pay\",\"owners\":[\"us\"]},{\"namespace\":\"cart\"}]");
    static const struct {
        const char *name;
        const char *cluster;
        const char *reason;
    } rows[] = {
        { "pay.card", "us", "owner_allowed" },
        { "pay.card", "eu", "owner_denied" },
        { "cart.add", "eu", "owners_unrestricted" },
        { "other", "eu", "no_policy" },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct namespace_decision decision = namespaces_decide_source(
            &namespaces, span_from_text(rows[i].name), span_from_text(rows[i].cluster));
        ck_assert_str_eq(namespace_reason_name(decision.reason), rows[i].reason);
        ck_assert_int_eq(decision.allowed, decision.reason != NAMESPACE_OWNER_DENIED);
    }
}

TEST(what_is_wrong_with_rules_is_said_and_nothing_changes)
{
    static const struct {
        const char *rules;
        uint32_t count;
        const char *errors;
    } rows[] = {
        { "[]", 0, "[]" },
        { "{\"namespace\":\"x\"}", 1, "[]" },
        { "[{\"owners\":[]},{\"namespace\":\" \"}]", 2,
            "[\"rules[0].namespace is empty\",\"rules[1].namespace is empty\"]" },
        { "[{\"namespace\":\"x\"},{\"namespace\":\" x \"}]", 2,
            "[\"rules[1].namespace duplicate: x\"]" },
        { "[{\"namespace\":\"x\",\"cutover_windows\":[{\"starts_at\":5,\"ends_at\":2},"
          "{\"ends_at\":9}]}]",
            1,
            "[\"rules[0].cutover_windows[0].ends_at before starts_at\","
            "\"rules[0].cutover_windows[1].starts_at invalid\"]" },
    };
    apply("[{\"namespace\":\"kept\"}]");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct namespace_verdict verdict;
        bool valid = strcmp(rows[i].errors, "[]") == 0;
        ck_assert_int_eq(change(rows[i].rules, !valid, &verdict), MESSAGE_OK);
        ck_assert_uint_eq(verdict.rule_count, rows[i].count);
        ck_assert_int_eq(verdict.valid, valid);
        ck_assert_msg(span_is(verdict.errors, rows[i].errors), "%s: got %.*s", rows[i].rules,
            (int)verdict.errors.size, (const char *)verdict.errors.data);
    }
    static const char *const unreadable[] = { "7", "[1]", "[{\"namespace\":1}]",
        "[{\"namespace\":\"x\",\"visibility\":\"us\"}]",
        "[{\"namespace\":\"x\",\"cutover_windows\":[1]}]", "{" };
    for (size_t i = 0; i < COUNT_OF(unreadable); i++) {
        struct namespace_verdict verdict;
        ck_assert_int_ne(change(unreadable[i], true, &verdict), MESSAGE_OK);
    }
    ck_assert_ptr_nonnull(namespaces_decide(
        &namespaces, SPAN("kept"), &(struct namespace_viewer){ SPAN("us"), SPAN("") })
                              .rule);
}

TEST(a_policy_is_written_as_it_was_read)
{
    static const char rule[] = "{\"namespace\":\"x\",\"owners\":[\"a\"],\"visibility\":[\"b\"],"
                               "\"visibility_tenants\":[\"c\"],"
                               "\"export_scopes\":[\"global\"],\"allow_summaries\":true,\"cutover_"
                               "windows\":[{\"starts_at\":1.5,"
                               "\"ends_at\":2.0,\"export_scopes\":[\"zone\"],\"allow_summaries\":"
                               "false},{\"starts_at\":3.0}],"
                               "\"policy_version\":\"v1\"}";
    char want[1024];
    (void)snprintf(want, sizeof(want),
        "{\"enabled\":true,\"default_allow\":true,\"rule_count\":1,\"rules\":[%s]}", rule);
    apply(rule);
    struct buf out;
    buf_init(&out, &mem, 4096);
    struct json_writer writer = json_write_into(&out);
    json_begin_object(&writer);
    namespaces_write_policy(&namespaces, &writer);
    json_end_object(&writer);
    ck_assert_msg(span_is(buf_span(&out), want), "%.*s", (int)out.size, (const char *)out.data);
    buf_destroy(&out);
}

TEST(one_viewer_asks_as_often_as_all_may)
{
    const struct namespace_viewer us = { SPAN("us"), SPAN_NONE };
    const struct namespace_viewer eu = { SPAN("eu"), SPAN_NONE };
    struct now now = { .mono = { .ns = SEC_NS }, .wall = noon };
    ck_assert(namespaces_ask(&namespaces, "catalog_query", SPAN("x"), &us, now));
    namespaces.asks_count = 2;
    namespaces.asks_period_ns = 60 * SEC_NS;
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_int_eq(namespaces_ask(&namespaces, "catalog_query", SPAN("x"), &us, now), i < 2);
    }
    ck_assert(namespaces_ask(&namespaces, "catalog_query", SPAN("y"), &us, now));
    ck_assert(namespaces_ask(&namespaces, "summary_query", SPAN("x"), &us, now));
    ck_assert(namespaces_ask(&namespaces, "catalog_query", SPAN("x"), &eu, now));
    now.mono.ns += 60 * SEC_NS;
    ck_assert(namespaces_ask(&namespaces, "catalog_query", SPAN("x"), &us, now));
    ck_assert_uint_eq(namespaces.refusals.count, 2);
    size_t size = 0;
    LIST_EACH (const struct backlog_entry, entry, &namespaces.refusals.entries, link) {
        size += entry->message.size;
    }
    ck_assert_uint_eq(namespaces.refusals.size, size);
    /* Those who ask now take the place of those who do not. */
    for (uint32_t i = 0; i < 2 * NAMESPACE_ASKERS_MAX; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "n%u", i);
        ck_assert(namespaces_ask(&namespaces, "catalog_query", span_from_text(name), &us, now));
    }
    ck_assert_uint_eq(namespaces.askers.count, NAMESPACE_ASKERS_MAX);
}

static void
journal_add(struct backlog *journal, struct span json)
{
    backlog_keep(journal, &(struct backlog_entry){ .message = json, .size = json.size });
}

TEST(a_journal_keeps_the_last_ones)
{
    struct backlog journal;
    backlog_init(&journal, &mem, &namespaces.changes.limits);
    for (uint32_t i = 0; i < JOURNAL_COUNT_MAX + 7; i++) {
        char text[16];
        (void)snprintf(text, sizeof(text), "%u", i);
        journal_add(&journal, span_from_text(text));
    }
    ck_assert_uint_eq(journal.count, JOURNAL_COUNT_MAX);
    struct buf out;
    buf_init(&out, &mem, 4096);
    struct json_writer writer = json_write_into(&out);
    namespaces_write_journal(&journal, 2, &writer);
    ck_assert(span_is(buf_span(&out), "[505,506]"));
    buf_destroy(&out);
    /* A large one makes room; one that is too large is not kept. */
    uint8_t *large = calloc(1, JOURNAL_SIZE_MAX + 1);
    ck_assert_ptr_nonnull(large);
    journal_add(&journal, span_from(large, JOURNAL_SIZE_MAX + 1));
    ck_assert_uint_eq(journal.count, JOURNAL_COUNT_MAX);
    journal_add(&journal, span_from(large, JOURNAL_SIZE_MAX));
    ck_assert_uint_eq(journal.count, 1);
    free(large);
    backlog_destroy(&journal);
}
