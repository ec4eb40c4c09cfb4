/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_tests.c - the tests of a policy file: what makes no sense in them, then their description.
 */
#include <string.h>

#include "base/hash.h"
#include "config/policy/policy_yaml_parts.h"
#include "config/value/suggest.h"

static enum policy_direction
direction_of(const struct policy_yaml_test *test)
{
    return test->questions[POLICY_EXPORT].yaml != NULL ? POLICY_EXPORT : POLICY_IMPORT;
}

static enum policy_subject
subject_of(const struct policy_yaml_test *test)
{
    return policy_yaml_subject_of(test->questions[direction_of(test)].yaml);
}

/* ---- Checks ---- */

static bool
same_name(const void *item, const void *key)
{
    return strcmp(((const struct policy_yaml_test *)item)->name, key) == 0;
}

static void
check_name(struct policy_yaml_loader *loader, struct policy_yaml_test *test)
{
    static const struct hash_key key = { .k0 = 0, .k1 = 0 };
    if (test->name == NULL) {
        return;
    }
    uint64_t hash = hash_bytes(&key, span_from_text(test->name));
    const struct policy_yaml_test *first = map_find(&loader->tests, hash, test->name);
    if (first != NULL) {
        YAML_FAIL(loader->errors, yaml_find(test->yaml, "name"),
            "the test name %s is used twice; the first is in line %u", value_quote(test->name).text,
            yaml_place(yaml_find(first->yaml, "name")).line);
    } else if (!map_insert(&loader->tests, hash, test)) {
        policy_yaml_report_memory(loader);
    }
}

static void
check_question(struct policy_yaml_loader *loader, const struct policy_yaml_test *test)
{
    const struct yaml_node *question = test->questions[direction_of(test)].yaml;
    policy_yaml_check_subject(loader, question, subject_of(test));
    policy_yaml_check_subject(loader, test->expect.yaml, subject_of(test));
    if (policy_yaml_is_mapping(question) &&
        yaml_find(question, policy_subject_noun(subject_of(test))) == NULL) {
        YAML_FAIL(loader->errors, question, "key 'function' is missing in %s", question->key->text);
    }
}

static void
check_path(struct policy_yaml_loader *loader, const struct policy_yaml_question *question)
{
    const char *origin = question->attributes[POLICY_ATTRIBUTE_ORIGIN].text;
    const struct policy_yaml_texts *path = &question->attributes[POLICY_ATTRIBUTE_PATH].texts;
    bool both = origin != NULL && path->count > 0;
    if (both && strcmp(origin, path->items[0]) != 0) {
        YAML_FAIL(loader->errors, yaml_find(question->yaml, "path"),
            "the path begins with %s, but the origin is %s", value_quote(path->items[0]).text,
            value_quote(origin).text);
        yaml_errors_hint(loader->errors, "a path begins with the federation that serves the "
                                         "function; one of the two keys is enough");
    }
}

static void
check_rule(struct policy_yaml_loader *loader, const struct policy_yaml_test *test)
{
    const char *id = test->expect.rule;
    enum policy_direction direction = direction_of(test);
    enum policy_subject subject = subject_of(test);
    const struct policy_yaml_side *side = &loader->file.sections[subject].sides[direction];
    struct suggest suggest;
    if (id == NULL || policy_yaml_is_builtin_id(subject, id) ||
        policy_yaml_find_rule(loader, subject, direction, id) != NULL) {
        return;
    }
    YAML_FAIL(loader->errors, yaml_find(test->expect.yaml, "rule"), "%s has no rule %s",
        policy_side_name(subject, direction), value_quote(id).text);
    suggest_init(&suggest, id);
    bool is_worth_it = loader->errors->last != NULL &&
                       loader->guess_count + side->rule_count <= POLICY_YAML_GUESSES_MAX;
    loader->guess_count += is_worth_it ? side->rule_count : 0;
    for (size_t i = 0; is_worth_it && i < side->rule_count; i++) {
        if (side->rules[i].id != NULL) {
            suggest_offer(&suggest, side->rules[i].id);
        }
    }
    if (suggest.best != NULL) {
        yaml_errors_hint(loader->errors, "did you mean '%s'?", suggest.best);
    }
}

/* Keys that speak of an accepted function only, or of a rejected one only. */
static void
check_action(struct policy_yaml_loader *loader, const struct policy_yaml_test *test)
{
    static const char *const of_accepted[] = { "function", "function_id", "tags", "resources",
        "scope", "cost", "preference", "weight", "ttl", "compression", "topic", "service",
        "replies" };
    const struct policy_yaml_expect *expect = &test->expect;
    const struct yaml_node *reason = yaml_find(expect->yaml, "reason");
    const struct yaml_node *first = NULL;
    for (size_t i = 0; first == NULL && i < COUNT_OF(of_accepted); i++) {
        first = yaml_find(expect->yaml, of_accepted[i]);
    }
    if (expect->action == POLICY_YAML_REJECT && first != NULL) {
        YAML_FAIL(loader->errors, first->key, "a test of a rejected %s cannot expect %s",
            policy_subject_noun(subject_of(test)), first->key->text);
        yaml_errors_hint(loader->errors, "remove it, or write action: accept");
    } else if (reason != NULL && (expect->action == POLICY_YAML_ACCEPT || first != NULL)) {
        YAML_FAIL(loader->errors, reason->key, "a test of an accepted %s cannot expect a reason",
            policy_subject_noun(subject_of(test)));
        yaml_errors_hint(loader->errors, "remove it, or write action: reject");
    }
}

void
policy_yaml_check_tests(struct policy_yaml_loader *loader)
{
    map_init(&loader->tests, &loader->mem, same_name);
    for (size_t i = 0; i < loader->file.test_count; i++) {
        struct policy_yaml_test *test = &loader->file.tests[i];
        const struct yaml_node *expect = test->expect.yaml;
        if (test->yaml->faulty || test->yaml->kind != YAML_MAPPING) {
            continue;
        }
        check_name(loader, test);
        policy_yaml_check_direction(
            loader, test->yaml, "test", " with a function: export: {function: a.b}");
        check_question(loader, test);
        check_path(loader, &test->questions[POLICY_EXPORT]);
        check_path(loader, &test->questions[POLICY_IMPORT]);
        check_rule(loader, test);
        check_action(loader, test);
        if (expect != NULL && expect->kind == YAML_MAPPING && expect->count == 0) {
            YAML_FAIL(loader->errors, expect, "expect is empty");
            yaml_errors_hint(loader->errors, "add at least the action: {action: reject}");
        }
    }
}

/* ---- The description ---- */

/* false: no memory, as for all of this part. */
static bool
describe_attribute(struct policy_yaml_loader *loader, const struct policy_attribute_row *attribute,
    const union policy_yaml_value *value, struct advertisement *in)
{
    if (attribute->is_list) {
        struct text_list texts;
        if (!policy_yaml_describe_texts(loader, &value->texts, &texts)) {
            return false;
        }
        policy_attribute_set(attribute, in, texts);
    } else if (value->text != NULL) {
        struct span text = span_from_text(value->text);
        policy_attribute_set(attribute, in, (struct text_list){ .items = &text, .count = 1 });
    }
    return true;
}

/* Set test->in and test->other_exporters. */
static bool
describe_question(struct policy_yaml_loader *loader, const struct policy_yaml_question *question,
    const struct policy_yaml *loaded, struct policy_test *test)
{
    struct advertisement *in = &test->in;
    struct span *slots = yaml_doc_take(loader->doc, 2 * sizeof(*slots));
    *in = policy_test_advertisement(
        span_from_text(question->names[policy_yaml_subject_of(question->yaml)]));
    if (question->function_id != NULL) {
        in->identity.function_id = span_from_text(question->function_id);
    }
    bool done = slots != NULL;
    for (size_t i = 0; done && i < POLICY_ATTRIBUTE_COUNT; i++) {
        done = describe_attribute(loader, &policy_attributes[i], &question->attributes[i], in);
    }
    if (!done) {
        return false;
    }
    bool parsed = version_parse(in->identity.version_text, &in->identity.version);
    CHECK(parsed);
    bool agree = policy_test_complete_path(in, slots);
    CHECK(agree);
    test->other_exporters = policy_test_complete_route(
        in, policy_test_find_exporters(loaded, test->subject, test->direction), slots);
    return true;
}

static bool
describe_expectation(struct policy_yaml_loader *loader, const struct policy_yaml_expect *expect,
    enum policy_subject subject, struct policy_test_expectation *made)
{
    *made = (struct policy_test_expectation){
        .has_action = expect->action != POLICY_YAML_UNKNOWN,
        .action = expect->action == POLICY_YAML_ACCEPT ? POLICY_ACCEPT : POLICY_REJECT,
        .rule = span_from_text(expect->rule),
        .reason = span_from_text(expect->reason),
        .function = span_from_text(expect->names[subject]),
        .has_replies = yaml_find(expect->yaml, "replies") != NULL,
        .replies = expect->replies,
        .function_id = span_from_text(expect->function_id),
        .has_tags = yaml_find(expect->yaml, "tags") != NULL,
        .has_resources = yaml_find(expect->yaml, "resources") != NULL,
        .scope = span_from_text(expect->scope),
        .has_cost = yaml_find(expect->yaml, "cost") != NULL,
        .cost = expect->cost,
        .has_preference = yaml_find(expect->yaml, "preference") != NULL,
        .preference = expect->preference,
        .has_weight = yaml_find(expect->yaml, "weight") != NULL,
        .weight = expect->weight,
        .has_compression = yaml_find(expect->yaml, "compression") != NULL,
        .uncompressed = expect->compression == POLICY_YAML_COMPRESSION_OFF,
        .ttl_ns = expect->ttl_ns,
    };
    return policy_yaml_describe_texts(loader, &expect->tags, &made->tags) &&
           policy_yaml_describe_texts(loader, &expect->resources, &made->resources);
}

bool
policy_yaml_describe_tests(struct policy_yaml_loader *loader, struct policy_yaml *loaded)
{
    const struct policy_yaml_file *file = &loader->file;

    struct policy_test *tests = yaml_doc_take(loader->doc, file->test_count * sizeof(*tests));
    if (tests == NULL) {
        return false;
    }
    for (size_t i = 0; i < file->test_count; i++) {
        const struct policy_yaml_test *test = &file->tests[i];
        const struct policy_yaml_question *question = &test->questions[direction_of(test)];
        tests[i].name = span_from_text(test->name);
        tests[i].place = yaml_place(test->yaml);
        tests[i].subject = subject_of(test);
        tests[i].direction = direction_of(test);
        tests[i].has_at = yaml_find(question->yaml, "at") != NULL;
        tests[i].at = question->at;
        if (!describe_question(loader, question, loaded, &tests[i]) ||
            !describe_expectation(loader, &test->expect, tests[i].subject, &tests[i].expect)) {
            return false;
        }
    }
    loaded->tests = tests;
    loaded->test_count = (uint32_t)file->test_count;
    return true;
}
