/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_explain.c - the naive walk: each rule in turn, each condition in turn.
 */
#include "policy/policy_explain.h"

#include "policy/pattern.h"
#include "policy/policy_rules.h"
#include "policy/policy_spelling.h"

struct walk {
    enum policy_direction direction;
    struct wall at;
    const struct advertisement *advertisement;
    struct span explicit_in; /* a namespace: only patterns that begin with it count; or empty */
    struct arena *arena;
    struct policy_step *step;
    bool out_of_memory;
};

static bool
fail(struct walk *walk, enum policy_condition condition, struct span item)
{
    walk->step->failed_on = condition;
    walk->step->item = item;
    return false;
}

static bool
patterns_hold(struct walk *walk, const struct text_list *patterns, enum policy_condition condition,
    struct span name)
{
    for (uint32_t i = 0; i < patterns->count; i++) {
        struct pattern pattern;
        if (walk->explicit_in.size > 0 &&
            !policy_pattern_is_explicit(patterns->items[i], walk->explicit_in)) {
            continue;
        }
        enum pattern_result result = pattern_compile(patterns->items[i], walk->arena, &pattern);
        if (result == PATTERN_NO_MEMORY) {
            walk->out_of_memory = true;
            return false;
        }
        CHECK(result == PATTERN_OK);
        if (pattern_match(&pattern, name, NULL)) {
            return true;
        }
    }
    return patterns->count == 0 || fail(walk, condition, SPAN_NONE);
}

/* Each of the items is in `list`, or with `is_wanted` false none is. */
static bool
each_holds(struct walk *walk, const struct text_list *items, bool is_wanted,
    enum policy_condition condition, const struct text_list *list)
{
    for (uint32_t i = 0; i < items->count; i++) {
        if (text_list_has(list, items->items[i]) != is_wanted) {
            return fail(walk, condition, items->items[i]);
        }
    }
    return true;
}

static bool
any_holds(struct walk *walk, const struct text_list *wanted, enum policy_condition condition,
    const struct text_list *list)
{
    for (uint32_t i = 0; i < wanted->count; i++) {
        if (text_list_has(list, wanted->items[i])) {
            return true;
        }
    }
    return wanted->count == 0 || fail(walk, condition, SPAN_NONE);
}

static bool
version_holds(struct walk *walk, struct span text)
{
    struct version_constraint constraint;
    if (text.size == 0) {
        return true;
    }
    bool parsed = version_constraint_parse(text, &constraint);
    CHECK(parsed);
    return version_satisfies(walk->advertisement->identity.version, &constraint) ||
           fail(walk, POLICY_CONDITION_VERSION, SPAN_NONE);
}

static bool
transit_holds(struct walk *walk, const struct policy_rule_source *rule)
{
    bool passes_through = walk->direction == POLICY_EXPORT && walk->advertisement->path.count > 1;
    bool holds = !passes_through || rule->transit || rule->action == POLICY_REJECT;
    return holds || fail(walk, POLICY_CONDITION_TRANSIT, SPAN_NONE);
}

static bool
is_one_of(struct walk *walk, const struct text_list *allowed, enum policy_condition condition,
    struct span text)
{
    return any_holds(walk, allowed, condition, &(struct text_list){ .items = &text, .count = 1 });
}

/* Does not use the columns of the table of conditions, so that tests can compare this file with the evaluator. */
static bool
condition_holds(
    struct walk *walk, const struct policy_rule_source *rule, enum policy_condition condition)
{
    const struct advertisement *in = walk->advertisement;
    switch (condition) {
    case POLICY_CONDITION_NONE:
        break;
    case POLICY_CONDITION_FUNCTION:
        return patterns_hold(walk, &rule->functions, condition, in->identity.name);
    case POLICY_CONDITION_FUNCTION_ID:
        return patterns_hold(walk, &rule->function_ids, condition, in->identity.function_id);
    case POLICY_CONDITION_VERSION:
        return version_holds(walk, rule->version);
    case POLICY_CONDITION_TAGS_ALL:
        return each_holds(walk, &rule->tags.all, true, condition, &in->tags);
    case POLICY_CONDITION_TAGS_ANY:
        return any_holds(walk, &rule->tags.any, condition, &in->tags);
    case POLICY_CONDITION_TAGS_NONE:
        return each_holds(walk, &rule->tags.none, false, condition, &in->tags);
    case POLICY_CONDITION_RESOURCES_ALL:
        return each_holds(walk, &rule->resources.all, true, condition, &in->resources);
    case POLICY_CONDITION_RESOURCES_ANY:
        return any_holds(walk, &rule->resources.any, condition, &in->resources);
    case POLICY_CONDITION_RESOURCES_NONE:
        return each_holds(walk, &rule->resources.none, false, condition, &in->resources);
    case POLICY_CONDITION_SCOPE:
        return is_one_of(walk, &rule->scopes, condition, in->scope);
    case POLICY_CONDITION_ORIGIN:
        return is_one_of(walk, &rule->origins, condition, in->origin);
    case POLICY_CONDITION_SPEC_DIGEST:
        return is_one_of(walk, &rule->spec_digests, condition, in->spec_digest);
    case POLICY_CONDITION_PATH_MAX_HOPS:
        return !rule->has_max_hops || in->path.count <= rule->max_hops ||
               fail(walk, condition, SPAN_NONE);
    case POLICY_CONDITION_PATH_INCLUDES:
        return each_holds(walk, &rule->path_includes, true, condition, &in->path);
    case POLICY_CONDITION_PATH_EXCLUDES:
        return each_holds(walk, &rule->path_excludes, false, condition, &in->path);
    case POLICY_CONDITION_TRANSIT:
        return transit_holds(walk, rule);
    case POLICY_CONDITION_VALID_FROM:
        return !rule->has_valid_from || walk->at.ns >= rule->valid_from.ns ||
               fail(walk, condition, SPAN_NONE);
    case POLICY_CONDITION_VALID_UNTIL:
        return !rule->has_valid_until || walk->at.ns < rule->valid_until.ns ||
               fail(walk, condition, SPAN_NONE);
    }
    return true;
}

static bool
rule_holds(struct walk *walk, const struct policy_rule_source *rule)
{
    bool holds = true;
    for (enum policy_condition each = 0; holds && each < POLICY_CONDITION_COUNT; each++) {
        holds = condition_holds(walk, rule, each);
    }
    return holds;
}

/* Whether the rule holds for the qualified spelling; if `must_be_explicit`, by a pattern that begins with the namespace. */
static bool
holds_qualified(struct walk *walk, const struct policy_rule_source *rule, bool must_be_explicit)
{
    const struct span namespace = walk->advertisement->namespace;
    if (namespace.size == 0) {
        return false;
    }
    struct spelling_room room;
    const struct advertisement qualified = policy_qualify(walk->advertisement, &room);
    const struct span name = qualified.identity.name;
    struct policy_step step = { .rule = walk->step->rule };
    struct walk other = *walk;
    other.advertisement = &qualified;
    other.step = &step;
    other.explicit_in = must_be_explicit ? namespace : SPAN_NONE;
    bool has_name =
        rule->functions.count > 0
            ? patterns_hold(&other, &rule->functions, POLICY_CONDITION_FUNCTION, name)
            : !must_be_explicit || (rule->function_ids.count > 0 &&
                                       span_equal(qualified.identity.function_id, name) &&
                                       patterns_hold(&other, &rule->function_ids,
                                           POLICY_CONDITION_FUNCTION_ID, name));
    other.explicit_in = SPAN_NONE;
    bool holds = has_name && rule_holds(&other, rule);
    walk->out_of_memory |= other.out_of_memory;
    /* Show the spelling that got further. */
    if (holds || (has_name && walk->step->failed_on == POLICY_CONDITION_FUNCTION)) {
        *walk->step = step;
    }
    return holds;
}

/* The first rule after `accepting` that rejects by an explicit pattern, or POLICY_NO_RULE. */
static uint32_t
find_overruling(struct walk *walk, const struct policy_source *source, uint32_t accepting)
{
    const struct policy_rule_source *rules = source->rules[walk->direction];
    struct policy_step ignored = {};
    struct walk quiet = *walk;
    quiet.step = &ignored;
    uint32_t found = POLICY_NO_RULE;
    for (uint32_t i = accepting + 1;
         i < source->rule_count[walk->direction] && found == POLICY_NO_RULE; i++) {
        found = rules[i].action == POLICY_REJECT && holds_qualified(&quiet, &rules[i], true)
                    ? i
                    : found;
    }
    walk->out_of_memory |= quiet.out_of_memory;
    return found;
}

bool
policy_explain(const struct policy_source *source, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at, struct arena *arena,
    struct policy_explanation *explanation)
{
    const struct policy_rule_source *rules = source->rules[direction];
    uint32_t count = source->rule_count[direction];
    struct policy_step *steps = arena_take(arena, count * sizeof(*steps));
    if (steps == NULL) {
        return false;
    }
    *explanation = (struct policy_explanation){
        .action = POLICY_REJECT, .rule = POLICY_NO_RULE, .steps = steps
    };
    if (!policy_is_name(advertisement->identity.name) ||
        !policy_is_name(advertisement->identity.function_id) ||
        policy_is_reserved(source->subject, advertisement->identity.name)) {
        return true;
    }
    struct walk walk = {
        .direction = direction, .at = at, .advertisement = advertisement, .arena = arena
    };
    bool found = false;
    for (uint32_t i = 0; !found && !walk.out_of_memory && i < count; i++) {
        walk.step = &steps[i];
        walk.step->rule = i;
        bool accepts = rules[i].action == POLICY_ACCEPT;
        bool holds_bare = rule_holds(&walk, &rules[i]);
        found = holds_bare || holds_qualified(&walk, &rules[i], accepts);
        explanation->step_count++;
        if (found) {
            explanation->rule = i;
            explanation->action = rules[i].action;
        }
        uint32_t later = holds_bare && accepts ? find_overruling(&walk, source, i) : POLICY_NO_RULE;
        if (later != POLICY_NO_RULE) {
            steps[explanation->step_count++] = (struct policy_step){ .rule = later };
            explanation->rule = later;
            explanation->action = POLICY_REJECT;
        }
    }
    return !walk.out_of_memory;
}
