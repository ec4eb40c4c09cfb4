/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_test.c - judging a test's function, and comparing with what was expected.
 */
#include "config/policy/policy_test.h"

#include <string.h>

#include "base/buf.h"
#include "config/policy/policy_yaml.h"
#include "config/value/value.h"

#define TEXT_SIZE_MAX ((size_t)1024 * 1024)

struct advertisement
policy_test_advertisement(struct span function)
{
    return (struct advertisement){
        .identity = { .name = function,
            .function_id = function,
            .version_text = SPAN("1.0.0"),
            .version = { .major = 1 } },
        .scope = SPAN("zone"),
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .preference = ADVERTISEMENT_PREFERENCE_DEFAULT,
        .ttl_ns = UINT64_MAX,
    };
}

bool
policy_test_complete_path(struct advertisement *advertisement, struct span *slot)
{
    bool has_origin = advertisement->origin.size > 0;
    if (advertisement->path.count > 0) {
        struct span first = advertisement->path.items[0];
        bool agree = !has_origin || span_equal(first, advertisement->origin);
        advertisement->origin = first;
        return agree;
    }
    if (has_origin) {
        *slot = advertisement->origin;
        advertisement->path = (struct text_list){ .items = slot, .count = 1 };
    }
    return true;
}

struct text_list
policy_test_find_exporters(
    const struct policy_yaml *loaded, enum policy_subject subject, enum policy_direction direction)
{
    if (direction == POLICY_IMPORT) {
        return loaded->link_federations;
    }
    if (loaded->federation.size > 0) {
        return (struct text_list){ .items = &loaded->federation, .count = 1 };
    }
    /* A rule without transit accepts only what the own federation serves, so its conditions name that one. */
    const struct policy_source *section = policy_source_section(&loaded->source, subject);
    for (uint32_t i = 0; i < section->rule_count[POLICY_EXPORT]; i++) {
        const struct policy_rule_source *rule = &section->rules[POLICY_EXPORT][i];
        const struct text_list named =
            rule->origins.count > 0 ? rule->origins : rule->path_includes;
        if (rule->action == POLICY_ACCEPT && !rule->transit && named.count > 0) {
            return named;
        }
    }
    return (struct text_list){ .count = 0 };
}

struct advertisement
policy_test_with_exporter(
    const struct advertisement *completed, struct span exporter, struct span slots[2])
{
    struct advertisement other = *completed;
    slots[0] = completed->origin;
    slots[completed->path.count - 1] = exporter;
    other.origin = slots[0];
    other.path.items = slots;
    return other;
}

struct text_list
policy_test_complete_route(
    struct advertisement *advertisement, struct text_list exporters, struct span slots[2])
{
    if (exporters.count == 0 || advertisement->path.count > 1 ||
        text_list_has(&exporters, advertisement->origin)) {
        return (struct text_list){ .count = 0 };
    }
    advertisement->path.count++;
    *advertisement = policy_test_with_exporter(advertisement, exporters.items[0], slots);
    return (struct text_list){ .items = &exporters.items[1], .count = exporters.count - 1 };
}

struct comparison {
    struct arena *arena;
    struct policy_test_outcome *outcome;
    bool out_of_memory;
};

static struct span
keep(struct comparison *comparison, struct span text)
{
    struct span copy = arena_copy(comparison->arena, text);
    comparison->out_of_memory = comparison->out_of_memory || copy.data == NULL;
    return copy;
}

static struct span
list_text(struct comparison *comparison, const struct text_list *list)
{
    struct buf text;
    buf_init(&text, comparison->arena->mem, TEXT_SIZE_MAX);
    buf_add_text(&text, "[");
    for (uint32_t i = 0; i < list->count; i++) {
        buf_add_text(&text, i == 0 ? "" : ", ");
        buf_add(&text, list->items[i]);
    }
    buf_add_text(&text, "]");
    struct span copy = keep(comparison, buf_span(&text));
    comparison->out_of_memory = comparison->out_of_memory || text.overflowed;
    buf_destroy(&text);
    return copy;
}

static struct span
value_text(struct comparison *comparison, enum value_kind kind, uint64_t value)
{
    struct value_text text = value_write(kind, value);
    return keep(comparison, span_from_text(text.text));
}

static void
differ(struct comparison *comparison, const char *key, struct span want, struct span got)
{
    struct policy_test_outcome *outcome = comparison->outcome;
    CHECK(outcome->mismatch_count < POLICY_TEST_EXPECTATIONS_MAX);
    outcome->mismatches[outcome->mismatch_count] =
        (struct policy_test_mismatch){ .key = key, .want = want, .got = got };
    outcome->mismatch_count++;
}

/* Texts, of which an empty one expects nothing. */
static void
compare_text(struct comparison *comparison, const char *key, struct span want, struct span got)
{
    if (want.size > 0 && !span_equal(want, got)) {
        differ(comparison, key, want, got);
    }
}

static void
compare_list(struct comparison *comparison, const char *key, const struct text_list *want,
    const struct text_list *got)
{
    if (!text_list_same(want, got)) {
        differ(comparison, key, list_text(comparison, want), list_text(comparison, got));
    }
}

static void
compare_value(struct comparison *comparison, const char *key, enum value_kind kind, uint64_t want,
    uint64_t got)
{
    if (want != got) {
        bool endless = got == UINT64_MAX;
        differ(comparison, key, value_text(comparison, kind, want),
            endless ? SPAN("as it was") : value_text(comparison, kind, got));
    }
}

static struct span
compression_text(bool uncompressed)
{
    return uncompressed ? SPAN("off") : SPAN("auto");
}

static void
compare_rewritten(struct comparison *comparison, const struct policy_test *test,
    const struct policy_verdict *verdict)
{
    const struct policy_test_expectation *expect = &test->expect;
    const struct advertisement *out = &verdict->out;
    compare_text(
        comparison, policy_subject_noun(test->subject), expect->function, out->identity.name);
    if (expect->has_replies) {
        compare_text(comparison, "replies", expect->replies ? SPAN("true") : SPAN("false"),
            verdict->replies ? SPAN("true") : SPAN("false"));
    }
    compare_text(comparison, "function_id", expect->function_id, out->identity.function_id);
    if (expect->has_tags) {
        compare_list(comparison, "tags", &expect->tags, &out->tags);
    }
    if (expect->has_resources) {
        compare_list(comparison, "resources", &expect->resources, &out->resources);
    }
    compare_text(comparison, "scope", expect->scope, out->scope);
    if (expect->has_cost) {
        compare_value(comparison, "cost", VALUE_NUMBER, expect->cost, out->cost);
    }
    if (expect->has_preference) {
        compare_value(comparison, "preference", VALUE_NUMBER, expect->preference, out->preference);
    }
    if (expect->has_weight) {
        compare_value(comparison, "weight", VALUE_NUMBER, expect->weight, verdict->weight);
    }
    if (expect->has_compression) {
        compare_text(comparison, "compression", compression_text(expect->uncompressed),
            compression_text(verdict->uncompressed));
    }
    if (expect->ttl_ns > 0) {
        compare_value(comparison, "ttl", VALUE_DURATION, expect->ttl_ns, out->ttl_ns);
    }
}

static bool
expects_rewriting(const struct policy_test_expectation *expect)
{
    return expect->function.size > 0 || expect->function_id.size > 0 || expect->has_tags ||
           expect->has_resources || expect->scope.size > 0 || expect->has_cost ||
           expect->has_preference || expect->has_weight || expect->has_compression ||
           expect->has_replies || expect->ttl_ns > 0;
}

static struct span
action_text(enum policy_action action)
{
    return action == POLICY_ACCEPT ? SPAN("accept") : SPAN("reject");
}

/* policy_test_run() for test->in alone. */
static bool
run_once(const struct policy *policy, const struct policy_test *test, struct wall now,
    struct arena *arena, struct policy_test_outcome *outcome)
{
    const struct policy_test_expectation *expect = &test->expect;
    struct comparison comparison = { .arena = arena, .outcome = outcome };
    struct policy_verdict verdict;
    enum policy_evaluation evaluation = policy_evaluate(policy_section(policy, test->subject),
        test->direction, &test->in, test->has_at ? test->at : now, arena, &verdict);
    if (evaluation == POLICY_OUT_OF_MEMORY) {
        return false;
    }
    *outcome = (struct policy_test_outcome){ .action = verdict.action, .rule = verdict.rule };
    /* Who expects a rewriting expects that it is accepted. */
    bool wants_accept =
        expect->has_action ? expect->action == POLICY_ACCEPT : expects_rewriting(expect);
    bool accepted = verdict.action == POLICY_ACCEPT;
    bool judges = expect->has_action || expects_rewriting(expect);
    if (judges && accepted != wants_accept) {
        differ(&comparison, "action", action_text(wants_accept ? POLICY_ACCEPT : POLICY_REJECT),
            action_text(verdict.action));
    }
    compare_text(&comparison, "rule", expect->rule, verdict.rule_id);
    compare_text(&comparison, "reason", expect->reason, verdict.reason);
    if (accepted && wants_accept) {
        compare_rewritten(&comparison, test, &verdict);
    }
    return !comparison.out_of_memory;
}

bool
policy_test_run(const struct policy *policy, const struct policy_test *test, struct wall now,
    struct arena *arena, struct policy_test_outcome *outcome)
{
    const struct text_list *exporters = &test->other_exporters;
    bool done = run_once(policy, test, now, arena, outcome);
    for (uint32_t i = 0; done && outcome->mismatch_count == 0 && i < exporters->count; i++) {
        struct span slots[2];
        struct policy_test other = *test;
        struct policy_test_outcome found;
        other.in = policy_test_with_exporter(&test->in, exporters->items[i], slots);
        done = run_once(policy, &other, now, arena, &found);
        if (done && found.mismatch_count > 0) {
            *outcome = found;
        }
    }
    return done;
}

bool
policy_test_run_for(const struct policy *policy, const struct policy_test *test,
    struct policy_cluster cluster, struct wall now, struct arena *arena,
    struct policy_test_outcome *outcome)
{
    struct policy_test qualified = *test;
    if (policy_cluster_may_qualify(cluster) && test->subject == POLICY_FUNCTIONS &&
        test->direction == POLICY_EXPORT) {
        qualified.in = policy_as_registered(&test->in, cluster.namespace);
    }
    if (!policy_test_run(policy, &qualified, now, arena, outcome)) {
        return false;
    }
    if (qualified.in.namespace.size == 0 || !policy_cluster_may_be_bare(cluster)) {
        return true;
    }
    struct policy_test_outcome bare;
    if (!policy_test_run(policy, test, now, arena, &bare)) {
        return false;
    }
    const bool passes = outcome->mismatch_count == 0;
    const bool differs = passes != (bare.mismatch_count == 0);
    *outcome = differs && passes ? *outcome : bare;
    outcome->fails_with = differs ? dialect_name(passes ? DIALECT_0_1 : DIALECT_0_3) : NULL;
    return true;
}

void
policy_test_report_difference(const struct policy_test *test,
    const struct policy_test_outcome *outcome, struct yaml_errors *errors)
{
    if (outcome->fails_with != NULL) {
        yaml_errors_add(errors, YAML_WARNING, test->place,
            "test '%.*s' fails with servers of MPREG %s", SPAN_ARGS(test->name),
            outcome->fails_with);
        yaml_errors_hint(errors, "see mpregctl policy test --mpreg %s", outcome->fails_with);
    }
}

/* The results of a test without `at` over the periods of its rules. */
struct test_history {
    bool has_passed;
    bool has_passed_accepted;
    bool has_failed;
};

static struct test_history
run_until(const struct policy *policy, const struct policy_test *test, struct wall end,
    struct arena *arena)
{
    const struct policy *section = policy_section(policy, test->subject);
    struct test_history history = { .has_passed = false };
    for (struct wall at = { 0 }; !test->has_at && at.ns < end.ns;
         at = policy_next_change(section, test->direction, &test->in, at)) {
        struct policy_test_outcome outcome;
        if (policy_test_run(policy, test, at, arena, &outcome)) {
            bool passes = outcome.mismatch_count == 0;
            history.has_passed |= passes;
            history.has_passed_accepted |= passes && outcome.action == POLICY_ACCEPT;
            history.has_failed |= !passes;
        }
        arena_reset(arena);
    }
    return history;
}

bool
policy_test_is_outdated(const struct policy *policy, const struct policy_test *test,
    struct wall now, struct arena *arena)
{
    return run_until(policy, test, now, arena).has_passed_accepted;
}

bool
policy_test_depends_on_time(
    const struct policy *policy, const struct policy_test *test, struct arena *arena)
{
    const struct test_history history = run_until(policy, test, POLICY_VALID_FOR_EVER, arena);
    return history.has_passed && history.has_failed;
}
