/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_narrow.c - narrows a policy to the functions that were called.
 *
 * Rejecting rules stay. An accepting rule keeps its conditions, rewrites and limits, and matches only names that were called through it or a later rule.
 * Calls are first noted at the rules that carry them; then each rule is replaced.
 */
#include "ctl/policy/ctl_policy_narrow.h"

#include "admin/common/admin_json.h"
#include "ctl/policy/ctl_policy_tree.h"
#include "policy/pattern.h"

/* A temporary member of a rule: {name: {"id", "function", "function_id"}}, the last two as the rule makes them. */
#define USED "used"

struct narrowing {
    const struct policy *policy;
    struct ctl_policy_calls *calls;
    json_t *reopened;
    json_t *tests;
    json_t *seen; /* functions that have a test, and those that have a new rule */
    /* Of one direction: */
    enum policy_direction direction;
    json_t *old_rules;
    json_t *rules;
    json_t *
        inserted; /* {id of a rejecting rule, or "default": {id: a new rule that goes before it}} */
    size_t id_count;
    json_t *ids; /* of both */
};

/* Whether the set lacked this text, which is taken. */
static bool
add_new(json_t *set, json_t *text)
{
    bool is_new = json_object_get(set, json_string_value(text)) == NULL;
    (void)json_object_set_new(set, json_string_value(text), json_true());
    json_decref(text);
    return is_new;
}

static json_t *
new_id(struct narrowing *narrowing, const char *stem)
{
    for (;;) {
        json_t *id = json_sprintf("%.50s-%zu", stem, ++narrowing->id_count);
        if (add_new(narrowing->ids, json_incref(id))) {
            return id;
        }
        json_decref(id);
    }
}

/* Patterns have no escapes, and a partner may call a function "**". */
static bool
is_literal(const char *name)
{
    return strpbrk(name, "*{}") == NULL && strlen(name) <= PATTERN_SIZE_MAX;
}

/* ---- Calls ---- */

static bool
has_merging_rule(const json_t *rules)
{
    bool merges = false;
    CTL_EACH (rule, rules) {
        merges = merges || ctl_at(rule, "merge") != NULL;
    }
    return merges;
}

static void
reopen(struct narrowing *narrowing, const json_t *row, const json_t *facts, uint32_t rejected_by)
{
    const char *name = ctl_text(facts, "function");
    const char *called = ctl_policy_calls_called_name(row);
    bool is_transit =
        narrowing->direction == POLICY_EXPORT && json_array_size(ctl_at(facts, "path")) > 1;
    /* The version and the tags keep out other functions of this name, which later rules may reject. */
    json_t *match = json_pack("{s:s,s:s+,s:s*}", "function", name, "version",
        "==", ctl_text(facts, "version"), "origin", json_string_value(ctl_at(facts, "origin")));
    if (json_array_size(ctl_at(facts, "tags")) > 0) {
        (void)json_object_set(ctl_policy_tree_member(match, "tags"), "all", ctl_at(facts, "tags"));
    }
    const char *before = rejected_by == POLICY_NO_RULE
                             ? "default"
                             : ctl_text(json_array_get(narrowing->old_rules, rejected_by), "id");
    bool renames = strcmp(name, called) != 0;
    /* Another rule may still make the called name, and both rules must then say that they merge. */
    bool merges = renames && has_merging_rule(narrowing->old_rules);
    json_t *id = new_id(narrowing, "reopened");
    (void)json_object_set_new(ctl_policy_tree_member(narrowing->inserted, before),
        json_string_value(id),
        json_pack("{s:O,s:o,s:s*,s:o*,s:s*,s:s}", "id", id, "match", match, "transit",
            is_transit ? "true" : NULL, "set",
            renames ? json_pack("{s:s}", "function", called) : NULL, "merge",
            merges ? "true" : NULL, "action", "accept"));
    json_decref(id);
    (void)json_array_append_new(
        narrowing->reopened, json_sprintf("%s %s", ctl_text(row, "direction"), name));
}

static void
note_function(struct narrowing *narrowing, const json_t *row, json_t *facts, bool is_carried)
{
    const char *name = ctl_text(facts, "function");
    const char *called = ctl_policy_calls_called_name(row);
    const char *direction = ctl_text(row, "direction");
    struct policy_verdict verdict;
    if (!is_literal(name) || !is_literal(called) || !is_literal(ctl_text(facts, "function_id"))) {
        (void)json_array_append_new(narrowing->calls->incomplete,
            json_sprintf("%s %s is left out: no pattern matches it alone", direction, name));
        return;
    }
    (void)ctl_policy_calls_judge(narrowing->calls, narrowing->policy, row, facts, &verdict);
    json_t *title = json_sprintf("%s %s %s", direction, name, ctl_text(facts, "version"));
    if (verdict.action == POLICY_ACCEPT) {
        const struct function_identity *out = &verdict.out.identity;
        json_t *use = json_pack("{s:s,s:o,s:o}", "id", ctl_text(facts, "function_id"), "function",
            admin_text(out->name), "function_id", admin_text(out->function_id));
        if (!span_is(out->name, called)) {
            (void)json_array_append_new(narrowing->calls->incomplete,
                json_sprintf(
                    "%s %s was called as %s, and keeps its present name", direction, name, called));
        }
        called = ctl_text(use, "function");
        CHECK(json_object_set_new(
                  ctl_policy_tree_member(json_array_get(narrowing->old_rules, verdict.rule), USED),
                  name, use) == 0);
    } else if (is_carried) {
        json_decref(title);
        return;
    } else if (add_new(narrowing->seen, json_sprintf("rule %s", json_string_value(title)))) {
        reopen(narrowing, row, facts, verdict.rule);
    }
    if (add_new(narrowing->seen, json_incref(title))) {
        (void)json_array_append_new(
            narrowing->tests, json_pack("{s:O,s:O,s:{s:s}}", "name", title, direction, facts,
                                  "expect", "function", called));
    }
    json_decref(title);
}

/* Of a merged export, one function that still passes is enough. */
static void
note_row(struct narrowing *narrowing, const json_t *row)
{
    const json_t *facts = ctl_policy_calls_facts(narrowing->calls, row);
    struct policy_verdict verdict;
    bool is_carried = false;
    for (size_t i = 0; !is_carried && i < json_array_size(facts); i++) {
        is_carried = ctl_policy_calls_judge(
            narrowing->calls, narrowing->policy, row, json_array_get(facts, i), &verdict);
    }
    for (size_t i = 0; i < json_array_size(facts); i++) {
        note_function(narrowing, row, json_array_get(facts, i), is_carried);
    }
}

/* ---- Names that a later rule carries ---- */

/* `patterns` is a text, a list, or NULL for any name. A match adds to `captures`. */
static bool
matches(const json_t *patterns, const char *name, struct arena *arena,
    struct pattern_captures *captures)
{
    size_t count = json_is_string(patterns) ? 1 : json_array_size(patterns);
    for (size_t i = 0; i < count; i++) {
        const json_t *text = json_is_string(patterns) ? patterns : json_array_get(patterns, i);
        struct pattern pattern;
        struct pattern_captures found;
        if (pattern_compile(span_from_text(json_string_value(text)), arena, &pattern) ==
                PATTERN_OK &&
            pattern_match(&pattern, span_from_text(name), &found)) {
            pattern_captures_add(captures, &found);
            return true;
        }
    }
    return count == 0;
}

/* Empty if the rule has no such template. */
static json_t *
expand(const char *text, const struct pattern_captures *captures, struct arena *arena)
{
    struct pattern_template made;
    return pattern_template_compile(span_from_text(text), arena, &made) == PATTERN_OK
               ? admin_text(pattern_template_expand(&made, captures, arena))
               : json_string("");
}

static void
keep_name(json_t *rule, const char *name, const char *id, struct arena *arena)
{
    struct pattern_captures captures = { .count = 0 };
    if (json_object_get(json_object_get(rule, USED), name) == NULL &&
        matches(ctl_at(rule, "match.function"), name, arena, &captures) &&
        matches(ctl_at(rule, "match.function_id"), id, arena, &captures)) {
        (void)json_object_set_new(ctl_policy_tree_member(rule, USED), name,
            json_pack("{s:s,s:o,s:o}", "id", id, "function",
                expand(ctl_text(rule, "set.function"), &captures, arena), "function_id",
                expand(ctl_text(rule, "set.function_id"), &captures, arena)));
    }
}

/*
 * An accepting rule keeps the names that later rules carry. Otherwise its uncalled versions and classes
 * would pass by those rules, with their name, preference and limits.
 */
static void
keep_names_of_later_rules(struct narrowing *narrowing)
{
    json_t *later = json_object();
    struct arena arena;
    arena_init(&arena, &narrowing->calls->mem);
    for (size_t i = json_array_size(narrowing->old_rules); i-- > 0;) {
        json_t *rule = json_array_get(narrowing->old_rules, i);
        const char *name = NULL;
        const json_t *use = NULL;
        if (ctl_is(rule, "action", "reject")) {
            continue;
        }
        json_object_foreach(later, name, use)
        {
            keep_name(rule, name, ctl_text(use, "id"), &arena);
            arena_reset(&arena);
        }
        (void)json_object_update_missing(later, json_object_get(rule, USED));
    }
    arena_destroy(&arena);
    json_decref(later);
}

/* ---- Rules ---- */

static bool
uses_captures(const json_t *rule, const char *key)
{
    return strchr(ctl_text(ctl_at(rule, "set"), key), '{') != NULL;
}

/* A literal name captures nothing, so each function gets a copy of the rule with the results of its templates. */
static void
split_rule(struct narrowing *narrowing, const json_t *rule, json_t *used)
{
    static const char *const templates[] = { "function", "function_id" };
    const char *name = NULL;
    const json_t *use = NULL;
    json_object_foreach(used, name, use)
    {
        json_t *copy = json_deep_copy(rule);
        if (json_object_size(used) > 1) {
            (void)json_object_set_new(copy, "id", new_id(narrowing, ctl_text(rule, "id")));
        }
        (void)json_object_set_new(
            ctl_policy_tree_member(copy, "match"), "function", json_string(name));
        for (size_t i = 0; i < COUNT_OF(templates); i++) {
            if (uses_captures(rule, templates[i])) {
                (void)json_object_set(ctl_policy_tree_member(copy, "set"), templates[i],
                    json_object_get(use, templates[i]));
            }
        }
        (void)json_array_append_new(narrowing->rules, copy);
    }
}

static void
narrow_rule(struct narrowing *narrowing, json_t *rule, json_t *used)
{
    bool shares_limits =
        json_object_size(used) > 1 &&
        (ctl_at(rule, "limits.rate") != NULL || ctl_at(rule, "limits.in_flight") != NULL);
    bool needs_pattern = uses_captures(rule, "function") || uses_captures(rule, "function_id");
    bool needs_id_pattern =
        uses_captures(rule, "function_id") && ctl_at(rule, "match.function_id") != NULL;
    const char *name = NULL;
    const json_t *use = NULL;
    if (needs_pattern && !shares_limits) {
        split_rule(narrowing, rule, used);
        return;
    }
    /* Copies would multiply the limits, so a rule that needs its pattern is narrowed by the ids. */
    (void)json_array_append(narrowing->rules, rule);
    if (needs_id_pattern) {
        (void)json_array_append_new(narrowing->calls->incomplete,
            json_sprintf("rule %s is not narrowed: it shares limits and needs both its patterns",
                ctl_text(rule, "id")));
        return;
    }
    json_t *names = json_array();
    json_object_foreach(used, name, use)
    {
        (void)json_array_append_new(names, json_string(needs_pattern ? ctl_text(use, "id") : name));
    }
    (void)json_object_set_new(
        ctl_policy_tree_member(rule, "match"), needs_pattern ? "function_id" : "function", names);
}

static void
add_inserted(struct narrowing *narrowing, const char *before)
{
    json_t *rules = json_object_get(narrowing->inserted, before);
    const char *id = NULL;
    json_t *rule = NULL;
    json_object_foreach(rules, id, rule)
    {
        (void)json_array_append(narrowing->rules, rule);
    }
}

static void
narrow_section(struct narrowing *narrowing, json_t *section)
{
    size_t index = 0;
    json_t *item = NULL;
    narrowing->old_rules = ctl_at(section, "rules");
    narrowing->rules = json_array();
    narrowing->ids = json_object();
    narrowing->inserted = json_object();
    json_array_foreach(narrowing->old_rules, index, item)
    {
        (void)json_object_set_new(narrowing->ids, ctl_text(item, "id"), json_true());
    }
    json_array_foreach(narrowing->calls->rows, index, item)
    {
        if (ctl_policy_calls_direction(item) == narrowing->direction) {
            note_row(narrowing, item);
        }
    }
    keep_names_of_later_rules(narrowing);
    json_array_foreach(narrowing->old_rules, index, item)
    {
        json_t *used = json_incref(json_object_get(item, USED));
        (void)json_object_del(item, USED);
        add_inserted(narrowing, ctl_text(item, "id"));
        if (used != NULL) {
            narrow_rule(narrowing, item, used);
        } else if (ctl_is(item, "action", "reject")) {
            (void)json_array_append(narrowing->rules, item);
        }
        json_decref(used);
    }
    add_inserted(narrowing, "default");
    json_decref(narrowing->inserted);
    (void)json_object_set_new(section, "rules", narrowing->rules);
    json_decref(narrowing->ids);
}

json_t *
ctl_policy_narrow(
    const struct policy_yaml *loaded, struct ctl_policy_calls *calls, json_t *reopened)
{
    struct narrowing narrowing = { .policy = loaded->policy,
        .calls = calls,
        .reopened = reopened,
        .tests = json_array(),
        .seen = json_object() };
    json_t *tree = ctl_policy_tree_read(loaded);
    json_t *asserts = ctl_at(tree, "assert");
    for (; narrowing.direction <= POLICY_IMPORT; narrowing.direction++) {
        narrow_section(&narrowing,
            json_object_get(tree, policy_side_name(POLICY_FUNCTIONS, narrowing.direction)));
    }
    /* What must always pass does not hold for a narrower policy. */
    for (size_t i = json_array_size(asserts); i-- > 0;) {
        if (ctl_at(json_array_get(asserts, i), "always") != NULL) {
            (void)json_array_remove(asserts, i);
        }
    }
    (void)json_object_set_new(tree, "tests", narrowing.tests);
    json_decref(narrowing.seen);
    return tree;
}
