/* SPDX-License-Identifier: Apache-2.0 */
/* test_policy_actions.c - each row of the table of actions works from the file to the compiled rule. */
#include "policy/policy_actions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/policy/policy_yaml.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define FILE_SIZE 512

/* A value that sets the action in a rule of each subject that may have it. */
static const struct example {
    const char *value;
    enum policy_direction direction;
} examples[POLICY_ACTION_COUNT] = {
    [POLICY_ACTION_MERGE] = { "true", POLICY_EXPORT },
    [POLICY_ACTION_REPLIES] = { "true", POLICY_EXPORT },
    [POLICY_ACTION_LIMITS] = { "{rate: 5/s}", POLICY_EXPORT },
    [POLICY_ACTION_RETRY] = { "{on: link_down}", POLICY_IMPORT },
    [POLICY_ACTION_CACHE] = { "{for: 1s, purge_on: changed}", POLICY_EXPORT },
    [POLICY_ACTION_COMPRESSION] = { "off", POLICY_EXPORT },
    [POLICY_ACTION_KEEP] = { "{for: 1h}", POLICY_EXPORT },
    [POLICY_ACTION_ORIGIN_HEADER] = { "from", POLICY_IMPORT },
};

static struct mem mem;
static struct yaml_errors errors;
static struct policy_yaml *loaded;

static void
set_up(void)
{
    mem_init(&mem, (size_t)16 * 1024 * 1024);
    yaml_errors_init(&errors);
    loaded = NULL;
}

static void
tear_down(void)
{
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

/* Each case is one action in the rules of one subject. */
static int
action_of(int test)
{
    return test / POLICY_SUBJECT_COUNT;
}

static enum policy_subject
subject_of(int test)
{
    return (enum policy_subject)(test % POLICY_SUBJECT_COUNT);
}

static bool
is_allowed(int test)
{
    return (policy_action_rows[action_of(test)].subjects >> subject_of(test) & 1) != 0;
}

/* Load a policy whose only rule has the action. */
static void
load(int test, bool accepts)
{
    const char *key = policy_action_rows[action_of(test)].key;
    const struct example *example = &examples[action_of(test)];
    const char *noun = policy_subject_noun(subject_of(test));
    char ending[FILE_SIZE / 4] = "action: reject";
    char section[FILE_SIZE / 4] = "";
    char text[FILE_SIZE];
    ck_assert_msg(example->value != NULL, "%s has no example", key);
    if (accepts) {
        (void)snprintf(ending, sizeof(ending), "set: {%s: c.d}, action: accept", noun);
    }
    if (subject_of(test) != POLICY_FUNCTIONS) {
        (void)snprintf(section, sizeof(section), "%s:\n  ", policy_subject_name(subject_of(test)));
    }
    (void)snprintf(text, sizeof(text),
        "policy: p\nlinks: [l]\n%s%s: {rules: [{id: r, match: {%s: a.b}, %s: %s, %s}]}\n", section,
        example->direction == POLICY_EXPORT ? "export" : "import", noun, key, example->value,
        ending);
    loaded = policy_yaml_load_text(
        "p.yaml", span_from_text(text), &yaml_process_environment, &mem, &errors);
}

TEST_LOOP(rule_has_this_action_and_no_other_if_its_subject_allows_it, 0,
    POLICY_ACTION_COUNT *POLICY_SUBJECT_COUNT)
{
    const struct policy_action_row *row = &policy_action_rows[action_of(_i)];
    load(_i, true);
    ck_assert_msg((loaded != NULL) == is_allowed(_i), "%s in %s: %s", row->key,
        policy_subject_name(subject_of(_i)), errors.count > 0 ? errors.list[0].message : "loads");
    if (loaded == NULL) {
        return;
    }
    const struct policy_actions *actions = policy_rule_actions(
        policy_section(loaded->policy, subject_of(_i)), examples[action_of(_i)].direction, 0);
    /* An import rule of topics allows replies by default. */
    bool has_replies =
        subject_of(_i) == POLICY_TOPICS && examples[action_of(_i)].direction == POLICY_IMPORT;
    uint32_t wanted = UINT32_C(1) << action_of(_i) | (uint32_t)has_replies << POLICY_ACTION_REPLIES;
    ck_assert_uint_eq(actions->present, wanted);
    for (int i = 0; i < POLICY_ACTION_COUNT; i++) {
        const struct policy_action_row *each = &policy_action_rows[i];
        ck_assert_msg(each->is_set((const uint8_t *)actions + each->offset) == (wanted >> i & 1),
            "%s with %s", each->key, row->key);
    }
}

/* The compiled policy outlives the file, so it must not point to a text of the file. */
TEST_LOOP(compiler_copies_the_text_of_the_action, 0, POLICY_ACTION_COUNT *POLICY_SUBJECT_COUNT)
{
    const struct policy_action_row *row = &policy_action_rows[action_of(_i)];
    const enum policy_direction direction = examples[action_of(_i)].direction;
    load(_i, true);
    if (loaded == NULL) {
        return;
    }
    const uint8_t *actions = (const void *)policy_rule_actions(
        policy_section(loaded->policy, subject_of(_i)), direction, 0);
    const uint8_t *source =
        (const void *)policy_source_section(&loaded->source, subject_of(_i))->rules[direction];
    if (row->text_offset != 0) {
        const struct span *copy = (const void *)(actions + row->text_offset);
        const struct span *text =
            (const void *)(source + row->source_offset + row->text_offset - row->offset);
        ck_assert_msg(text->size > 0, "the example of %s lacks its text", row->key);
        ck_assert(span_equal(*copy, *text) && copy->data != text->data);
    }
    if (row->texts_offset != 0) {
        const struct text_list *copy = (const void *)(actions + row->texts_offset);
        const struct text_list *texts =
            (const void *)(source + row->source_offset + row->texts_offset - row->offset);
        ck_assert_msg(texts->count > 0, "the example of %s lacks its texts", row->key);
        ck_assert(text_list_equal(copy, texts) && copy->items[0].data != texts->items[0].data);
    }
}

TEST_LOOP(rejecting_rule_may_not_have_the_action, 0, POLICY_ACTION_COUNT *POLICY_SUBJECT_COUNT)
{
    load(_i, false);
    ck_assert_ptr_null(loaded);
    ck_assert_uint_eq(errors.count, 1);
    const char *message = errors.list[0].message;
    ck_assert_msg(strstr(message, policy_action_rows[action_of(_i)].key) != NULL, "%s", message);
    ck_assert_msg((strstr(message, "not allowed in a rejecting rule") != NULL) == is_allowed(_i),
        "%s", message);
}

TEST_LOOP(reference_has_a_row_for_the_action, 0, POLICY_ACTION_COUNT)
{
    char start[FILE_SIZE];
    char line[FILE_SIZE];
    bool found = false;
    FILE *page = fopen("docs/reference/policy.md", "r");
    ck_assert_ptr_nonnull(page);
    (void)snprintf(start, sizeof(start), "| `%s", policy_action_rows[_i].key);
    while (!found && fgets(line, sizeof(line), page) != NULL) {
        found = strncmp(line, start, strlen(start)) == 0 && strspn(&line[strlen(start)], "`.") > 0;
    }
    (void)fclose(page);
    ck_assert_msg(found, "docs/reference/policy.md has no row that begins with %s", start);
}
