/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_lint.c - what a policy may say but can hardly mean, found by comparing its rules with each other.
 */
#include <string.h>

#include "config/policy/policy_yaml_parts.h"
#include "config/policy/policy_yaml_renames.h"
#include "policy/policy_before.h"
#include "policy/policy_collision.h"
#include "policy/policy_include.h"

struct linter {
    const struct policy_yaml *loaded;
    struct yaml_errors *errors;
    struct arena arena;   /* the views of one side */
    struct arena scratch; /* of one question */
    enum policy_subject subject;
    const struct policy *section;
    enum policy_direction direction;
    const struct policy_yaml_side *side;
    struct policy_rule_view *views;
    bool *never; /* of each rule so far: it can never match, which is said */
    uint32_t count;
    struct policy_renames renames;
    struct policy_before before;
    uint32_t collisions_looked_at;
};

static bool
make_views(struct linter *linter)
{
    const struct policy_source *source =
        policy_source_section(&linter->loaded->source, linter->subject);
    linter->count = source->rule_count[linter->direction];
    linter->views = arena_take(&linter->arena, linter->count * sizeof(*linter->views));
    linter->never = arena_take(&linter->arena, linter->count * sizeof(*linter->never));
    for (uint32_t i = 0; linter->views != NULL && linter->never != NULL && i < linter->count; i++) {
        const struct policy_rule_source *rule = &source->rules[linter->direction][i];
        if (!policy_rule_view_init(rule, linter->direction, &linter->arena, &linter->views[i])) {
            return false;
        }
    }
    return linter->views != NULL && linter->never != NULL &&
           policy_renames_init(&linter->renames, linter->views, linter->count, &linter->arena);
}

static struct yaml_place
place_of(const struct linter *linter, uint32_t rule)
{
    return policy_yaml_rule_place(linter->views[rule].source);
}

/* ---- Single rules ---- */

static void
check_contradiction(struct linter *linter, uint32_t rule)
{
    const char *key = policy_rule_contradiction(&linter->views[rule]);
    if (key != NULL) {
        yaml_errors_add(linter->errors, YAML_WARNING, place_of(linter, rule),
            "this rule can never match: the conditions of match.%s contradict each other", key);
        linter->never[rule] = true;
    }
}

static bool
has_other(const struct text_list *list, struct span text)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (!span_equal(list->items[i], text)) {
            return true;
        }
    }
    return false;
}

/* What our own cluster serves has passed one federation, which is its origin: ours, if the file says who we are. */
static bool
asks_for_others(const struct policy_rule_source *rule, struct span own)
{
    const struct text_list *includes = &rule->path_includes;
    const struct text_list *origins = &rule->origins;
    struct span passed = includes->count > 0 ? includes->items[0] : own;
    bool is_known = passed.size > 0;
    return (is_known && has_other(includes, passed)) ||
           (is_known && own.size > 0 && !span_equal(passed, own)) ||
           (is_known && origins->count > 0 && !text_list_has(origins, passed)) ||
           (is_known && text_list_has(&rule->path_excludes, passed)) ||
           (rule->has_max_hops && rule->max_hops == 0);
}

static void
check_transit(struct linter *linter, uint32_t rule)
{
    const struct policy_rule_view *view = &linter->views[rule];
    const char *subjects = policy_subject_name(linter->subject);
    if (!view->takes_transit && !linter->never[rule] &&
        asks_for_others(view->source, linter->loaded->federation)) {
        yaml_errors_add(linter->errors, YAML_WARNING, place_of(linter, rule),
            "this rule can never match: without transit it accepts only %s of the own "
            "cluster, and its conditions hold only for other federations",
            subjects);
        yaml_errors_hint(linter->errors, "to accept %s in transit, add transit: true", subjects);
        linter->never[rule] = true;
    }
}

static void
check_accept_all(struct linter *linter, uint32_t rule)
{
    const struct policy_rule_view *view = &linter->views[rule];
    struct policy_rule_view of_any_origin = *view;
    of_any_origin.takes_transit = true;
    if (view->source->action == POLICY_ACCEPT && policy_rule_is_catch_all(&of_any_origin)) {
        yaml_errors_add(linter->errors, YAML_WARNING, place_of(linter, rule),
            "this rule accepts everything%s that no rule before it rejects",
            view->takes_transit ? "" : " of the own cluster");
        yaml_errors_hint(linter->errors, "name what may pass: match: {%s: ...%s}",
            policy_subject_noun(linter->subject),
            linter->subject == POLICY_FUNCTIONS ? ", tags: {any: [...]}" : "");
    }
}

/* A pattern or template of an accepting rule that begins with a reserved topic. */
static void
check_reserved(struct linter *linter, uint32_t rule)
{
    const struct policy_rule_view *view = &linter->views[rule];
    for (uint32_t i = 0; view->source->action == POLICY_ACCEPT && i <= view->function_count; i++) {
        struct span text =
            i < view->function_count ? view->functions[i].text : view->source->set_function;
        if (policy_is_reserved(linter->subject, text)) {
            yaml_errors_add(linter->errors, YAML_WARNING, place_of(linter, rule),
                "'%.*s' is reserved for servers and bridges, and never crosses a link",
                SPAN_ARGS(text));
        }
    }
}

static bool
template_uses(const struct pattern_template *made, struct span capture)
{
    for (uint32_t i = 0; i < made->part_count; i++) {
        if (made->parts[i].kind != PATTERN_LITERAL && span_equal(made->parts[i].text, capture)) {
            return true;
        }
    }
    return false;
}

/* Captures in the pattern that was written at `node` and that none of its templates uses. */
static void
check_captures(struct linter *linter, const struct yaml_node *node, const struct pattern *pattern,
    const struct pattern_template *templates, size_t template_count)
{
    for (uint32_t i = 0; i < pattern->part_count; i++) {
        const struct pattern_part *part = &pattern->parts[i];
        bool unused = part->kind != PATTERN_LITERAL && part->text.size > 0;
        for (size_t j = 0; j < template_count; j++) {
            unused = unused && !template_uses(&templates[j], part->text);
        }
        if (unused) {
            YAML_WARN(linter->errors, node, "%s: the capture '%.*s' is not used",
                yaml_path(node).text, SPAN_ARGS(part->text));
            yaml_errors_hint(
                linter->errors, "write %s", part->kind == PATTERN_SEGMENT ? "*" : "**");
        }
    }
}

/* That of a list, which may be one text without brackets; NULL: there is no list. */
static const struct yaml_node *
first_text(const struct yaml_node *list)
{
    return list == NULL ? NULL : policy_yaml_text_node(list, 0);
}

static void
check_rule_captures(struct linter *linter, uint32_t rule)
{
    const struct policy_rule_view *view = &linter->views[rule];
    const struct yaml_node *match = linter->side->rules[rule].match.yaml;
    const struct yaml_node *functions = yaml_find(match, policy_subject_noun(linter->subject));
    const struct yaml_node *ids = yaml_find(match, "function_id");
    /* That of the name first: it uses no captures of ids. */
    struct pattern_template templates[2] = { view->set_function, { .part_count = 0 } };
    struct span text = view->source->set_function_id;
    if (text.size > 0 &&
        pattern_template_compile(text, &linter->scratch, &templates[1]) != PATTERN_OK) {
        return;
    }
    const struct yaml_node *node = first_text(functions);
    for (uint32_t i = 0; node != NULL && i < view->function_count; i++, node = node->next) {
        check_captures(linter, node, &view->functions[i], templates, 2);
    }
    node = first_text(ids);
    for (uint32_t i = 0; node != NULL && i < view->function_id_count; i++, node = node->next) {
        check_captures(linter, node, &view->function_ids[i], &templates[1], 1);
    }
    arena_reset(&linter->scratch);
}

/* ---- Rules behind others ---- */

/* The first rule that leaves nothing for `rule`, or POLICY_NO_RULE. */
static uint32_t
find_hiding(struct linter *linter, uint32_t rule)
{
    const struct policy_rule_view *view = &linter->views[rule];
    struct arena sample;
    uint32_t hiding = POLICY_NO_RULE;
    arena_init(&sample, linter->arena.mem);
    bool begun = policy_before_begin(
        &linter->before, linter->section, linter->direction, rule, view, &sample);
    bool hidden = false;
    while (begun && !hidden && (hiding = policy_before_next(&linter->before)) != POLICY_NO_RULE) {
        hidden = policy_rule_includes(&linter->views[hiding], view, &linter->scratch);
        arena_reset(&linter->scratch);
    }
    arena_destroy(&sample);
    return hiding;
}

static void
check_hidden(struct linter *linter, uint32_t rule)
{
    uint32_t hiding = find_hiding(linter, rule);
    if (hiding == POLICY_NO_RULE) {
        return;
    }
    linter->never[rule] = true;
    /* `unshare` hides rules on purpose, so that `share` can bring them back. */
    if (!policy_rule_is_unshared(linter->views[hiding].source) &&
        !policy_rule_is_catch_all(&linter->views[hiding]) && !linter->side->rules[rule].is_late) {
        struct yaml_place before = place_of(linter, hiding);
        yaml_errors_add(linter->errors, YAML_WARNING, place_of(linter, rule),
            "this rule can never match: rule '%.*s' before it matches all that it does",
            SPAN_ARGS(linter->views[hiding].source->id));
        yaml_errors_hint(
            linter->errors, "that rule is at %s:%u:%u", before.file, before.line, before.column);
    }
}

/* ---- Several functions, one name ---- */

/* A rule without any other condition that comes before takes the name for sure. */
static bool
is_taken_before(struct linter *linter, uint32_t rule, struct span name)
{
    uint32_t i = 0;
    policy_before_begin_name(&linter->before, linter->section, linter->direction, rule, name);
    while ((i = policy_before_next(&linter->before)) != POLICY_NO_RULE) {
        const struct policy_rule_view *view = &linter->views[i];
        bool matches = pattern_match_any(view->functions, view->function_count, name, NULL);
        bool takes_all = view->takes_transit || !linter->views[rule].takes_transit;
        if (matches && takes_all && policy_rule_is_unconditional(view)) {
            return true;
        }
    }
    return false;
}

/* There is a time at which both rules are valid. */
static bool
are_valid_together(const struct policy_rule_source *a, const struct policy_rule_source *b)
{
    bool a_is_over =
        a->has_valid_until && b->has_valid_from && a->valid_until.ns <= b->valid_from.ns;
    bool b_is_over =
        b->has_valid_until && a->has_valid_from && b->valid_until.ns <= a->valid_from.ns;
    return !a_is_over && !b_is_over;
}

/* Two rules, or one with itself: they say so, or at no time do both match anything. */
static bool
may_share_names(const struct linter *linter, uint32_t first, uint32_t second)
{
    const struct policy_rule_source *a = linter->views[first].source;
    const struct policy_rule_source *b = linter->views[second].source;
    return (a->merge && b->merge) || linter->never[first] || linter->never[second] ||
           !are_valid_together(a, b);
}

/* On export it is an error, since what is told under that name would be a matter of chance; on import, of links
 * that bring the same names one is chosen, and that may well be meant. */
static bool
report_collision(struct linter *linter, uint32_t first, uint32_t second,
    const struct policy_collision *collision)
{
    if (is_taken_before(linter, first, collision->from[0]) ||
        is_taken_before(linter, second, collision->from[1])) {
        return false;
    }
    bool is_export = linter->direction == POLICY_EXPORT;
    bool of_functions = linter->subject == POLICY_FUNCTIONS;
    const char *subjects = policy_subject_name(linter->subject);
    enum yaml_severity severity = is_export && of_functions ? YAML_ERROR : YAML_WARNING;
    struct yaml_place place = yaml_place(
        yaml_find(linter->side->rules[second].set.yaml, policy_subject_noun(linter->subject)));
    struct span other = linter->views[first].source->id;
    if (first == second) {
        yaml_errors_add(linter->errors, severity, place,
            "several %s get one name: '%.*s' and '%.*s' both become '%.*s'", subjects,
            SPAN_ARGS(collision->from[0]), SPAN_ARGS(collision->from[1]),
            SPAN_ARGS(collision->name));
    } else {
        yaml_errors_add(linter->errors, severity, place,
            "several %s get one name: '%.*s' by rule '%.*s' and '%.*s' by this one both "
            "become '%.*s'",
            subjects, SPAN_ARGS(collision->from[0]), SPAN_ARGS(other),
            SPAN_ARGS(collision->from[1]), SPAN_ARGS(collision->name));
    }
    yaml_errors_hint(linter->errors, "%s",
        !of_functions ? "if that is intended, add merge: true to their rules"
        : !is_export  ? "only one of them can be called under that name"
        : first == second
            ? "if they are one service, add merge: true; otherwise give them different names"
            : "if they are one service, add merge: true to both rules; otherwise give them "
              "different names");
    return true;
}

/* Patterns of one rule with patterns of a rule before it, or with those before them in itself. */
static bool
find_collision(struct linter *linter, uint32_t first, uint32_t second)
{
    const struct policy_rule_view *a = &linter->views[first];
    const struct policy_rule_view *b = &linter->views[second];
    for (uint32_t j = 0; j < b->function_count; j++) {
        uint32_t end = first == second ? j + 1 : a->function_count;
        for (uint32_t i = 0; i < end; i++) {
            struct policy_collision collision;
            if (linter->collisions_looked_at == POLICY_YAML_COLLISIONS_MAX) {
                return true;
            }
            bool collide = policy_rules_collide(a, i, b, j, &linter->scratch, &collision);
            linter->collisions_looked_at += collision.looked_closely;
            bool reported = collide && report_collision(linter, first, second, &collision);
            arena_reset(&linter->scratch);
            if (reported) {
                return true;
            }
        }
    }
    return false;
}

static void
check_collisions(struct linter *linter, uint32_t rule)
{
    if (linter->views[rule].set_function.part_count == 0 ||
        linter->collisions_looked_at == POLICY_YAML_COLLISIONS_MAX) {
        return;
    }
    uint32_t count = policy_renames_find(&linter->renames, rule);
    bool found = false;
    for (uint32_t i = 0; !found && i < count; i++) {
        uint32_t first = linter->renames.found[i];
        found = !may_share_names(linter, first, rule) && find_collision(linter, first, rule);
    }
}

/* false: no memory. */
static bool
lint_side(struct linter *linter)
{
    linter->section = policy_section(linter->loaded->policy, linter->subject);
    linter->side = &linter->loaded->file->sections[linter->subject].sides[linter->direction];
    arena_reset(&linter->arena);
    if (!make_views(linter)) {
        return false;
    }
    /* Where a warning would not be kept, it need not be found. */
    for (uint32_t i = 0; i < linter->count && linter->errors->more == 0; i++) {
        check_contradiction(linter, i);
        check_transit(linter, i);
        check_accept_all(linter, i);
        check_reserved(linter, i);
        check_rule_captures(linter, i);
        check_hidden(linter, i);
        check_collisions(linter, i);
    }
    return true;
}

void
policy_yaml_lint(const struct policy_yaml *loaded, struct mem *mem, struct yaml_errors *errors)
{
    struct linter linter = { .loaded = loaded, .errors = errors };
    arena_init(&linter.arena, mem);
    arena_init(&linter.scratch, mem);
    bool whole = true;
    for (; linter.subject < POLICY_SUBJECT_COUNT; linter.subject++) {
        for (linter.direction = POLICY_EXPORT; linter.direction <= POLICY_IMPORT;
             linter.direction++) {
            whole = whole && lint_side(&linter);
        }
    }
    if (!whole) {
        YAML_WARN(errors, yaml_doc_root(loaded->doc),
            "not all rules were compared with each other: that needs too much memory");
    }
    arena_destroy(&linter.scratch);
    arena_destroy(&linter.arena);
}
