/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_exports.c - compares the conditions of export rules with the functions that exist. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

#include "config/yaml/yaml_name.h"
#include "policy/pattern.h"
#include "policy/pattern_near.h"
#include "policy/policy_condition.h"

struct survey {
    struct doctor *doctor;
    const char *link;
    const struct policy_yaml *policy;
    json_t *exported; /* arrays of /v1/functions */
    json_t *denied;
    struct span namespace; /* that the cluster gives bare names now; or empty */
    struct arena arena;
};

/* One pattern, tag or resource of a rule. */
struct condition {
    struct span text;
    const struct pattern *pattern; /* NULL: the text is compared as it is */
    struct span namespace;         /* with which it may match a bare name too; or empty */
};

static bool
matches(const struct condition *condition, struct span text)
{
    struct spelling_room room;
    if (condition->pattern == NULL) {
        return span_equal(condition->text, text);
    }
    return pattern_match(condition->pattern, text, NULL) ||
           pattern_match(
               condition->pattern, spelling_qualified(condition->namespace, text, &room), NULL);
}

static bool
nearly_matches(const struct condition *condition, struct span text)
{
    struct span rest = condition->text;
    for (struct span part; (part = yaml_joined_next(&rest)).size > 0;) {
        if (pattern_is_near(part, text)) {
            return true;
        }
    }
    return false;
}

/* The first function whose text under `key`, or an item of its list there, passes the test; or NULL. */
static const json_t *
find(const json_t *functions, const char *key, const struct condition *condition,
    bool (*test)(const struct condition *condition, struct span text))
{
    CTL_EACH (function, functions) {
        const json_t *value = ctl_at(function, key);
        bool found =
            json_is_string(value) && test(condition, span_from_text(json_string_value(value)));
        for (size_t j = 0; !found && j < json_array_size(value); j++) {
            found = test(condition, span_from_text(json_string_value(json_array_get(value, j))));
        }
        if (found) {
            return function;
        }
    }
    return NULL;
}

static void
check_conditions(
    struct survey *survey, uint32_t rule, const struct text_list *texts, const char *key)
{
    const struct yaml_place place =
        policy_yaml_rule_place(&survey->policy->source.rules[POLICY_EXPORT][rule]);
    bool is_name = strcmp(key, "name") == 0;
    bool is_pattern = is_name || strcmp(key, "function_id") == 0;
    const char *source_key = is_name ? "source_name" : key;
    for (uint32_t i = 0; i < texts->count; i++) {
        struct pattern pattern;
        const struct condition condition = { texts->items[i], is_pattern ? &pattern : NULL,
            survey->namespace };
        arena_reset(&survey->arena);
        if ((is_pattern &&
                pattern_compile(condition.text, &survey->arena, &pattern) != PATTERN_OK) ||
            find(survey->denied, key, &condition, matches) != NULL ||
            find(survey->exported, source_key, &condition, matches) != NULL) {
            continue;
        }
        const json_t *renamed = is_name ? find(survey->exported, key, &condition, matches) : NULL;
        const json_t *near = renamed != NULL
                                 ? renamed
                                 : find(survey->exported, source_key, &condition, nearly_matches);
        if (near != NULL) {
            doctor_find(survey->doctor, DOCTOR_WARNING,
                renamed != NULL
                    ? "an export rule matches the name before set.function: write that one"
                    : "compare the spelling and the case; * stops at a dot and ** does not",
                "%s:%u: '%.*s' in rule '%.*s' matches no function, but '%s' nearly matches (%s) "
                "and is exported to %s",
                place.file, place.line, SPAN_ARGS(condition.text),
                SPAN_ARGS(survey->policy->source.rules[POLICY_EXPORT][rule].id),
                ctl_text(near, "source_name"), key, survey->link);
        }
    }
}

/* `pattern` with each wildcard `*` replaced by `**`. */
static struct reason
widen_wildcards(struct span pattern)
{
    struct reason wide = { "" };
    for (size_t i = 0; i < pattern.size; i++) {
        bool is_single = pattern.data[i] == '*' && (i == 0 || pattern.data[i - 1] != '*') &&
                         (i + 1 == pattern.size || pattern.data[i + 1] != '*');
        reason_add(&wide, "%c%s", pattern.data[i], is_single ? "*" : "");
    }
    return wide;
}

/* Warn of an accepting pattern that matches no function only because its `*` stops at a dot. */
static void
check_wildcards(struct survey *survey, const struct policy_rule_source *rule)
{
    const struct yaml_place place = policy_yaml_rule_place(rule);
    for (uint32_t i = 0; i < rule->functions.count; i++) {
        struct pattern pattern;
        const struct span text = rule->functions.items[i];
        const struct condition condition = { text, &pattern,
            policy_pattern_is_explicit(text, survey->namespace) ? survey->namespace : SPAN_NONE };
        const struct reason wide = widen_wildcards(condition.text);
        arena_reset(&survey->arena);
        if (pattern_compile(condition.text, &survey->arena, &pattern) != PATTERN_OK ||
            find(survey->exported, "source_name", &condition, matches) != NULL ||
            find(survey->denied, "name", &condition, matches) != NULL ||
            pattern_compile(span_from_text(wide.text), &survey->arena, &pattern) != PATTERN_OK) {
            continue;
        }
        const json_t *missed = find(survey->denied, "name", &condition, matches);
        if (missed != NULL) {
            struct reason help;
            reason_set(&help, "* stops at a dot; to export such names, write \"%s\"", wide.text);
            doctor_find(survey->doctor, DOCTOR_WARNING, help.text,
                "%s:%u: '%.*s' in rule '%.*s' matches no function, and '%s' is not exported to %s",
                place.file, place.line, SPAN_ARGS(condition.text), SPAN_ARGS(rule->id),
                ctl_text(missed, "name"), survey->link);
        }
    }
}

/* Check the rule's conditions that test the attribute with this comparison. */
static void
check_attribute(struct survey *survey, uint32_t rule, const struct policy_attribute_row *attribute,
    enum policy_comparison comparison)
{
    const struct policy_rule_source *source = &survey->policy->source.rules[POLICY_EXPORT][rule];
    for (size_t i = 0; i < POLICY_CONDITION_ROW_COUNT; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        union policy_operand operand;
        if (row->attribute == attribute && row->comparison == comparison &&
            policy_condition_get(row, source, &operand)) {
            check_conditions(survey, rule, &operand.texts, attribute->key);
        }
    }
}

static void
check_rules(struct survey *survey)
{
    const struct policy_source *source = &survey->policy->source;
    for (uint32_t i = 0; i < source->rule_count[POLICY_EXPORT]; i++) {
        const struct policy_rule_source *rule = &source->rules[POLICY_EXPORT][i];
        if (rule->action == POLICY_REJECT) {
            check_conditions(survey, i, &rule->functions, "name");
            check_conditions(survey, i, &rule->function_ids, "function_id");
        } else {
            check_wildcards(survey, rule);
        }
        for (size_t j = 0; j < POLICY_ATTRIBUTE_COUNT; j++) {
            const struct policy_attribute_row *attribute = &policy_attributes[j];
            if (attribute->syntax != POLICY_SYNTAX_LABEL) {
                continue; /* the loader checks the spelling of these */
            }
            if (rule->action == POLICY_ACCEPT) {
                check_attribute(survey, i, attribute, POLICY_HAS_NONE);
            } else {
                check_attribute(survey, i, attribute, POLICY_HAS_ANY);
                check_attribute(survey, i, attribute, POLICY_HAS_ALL);
            }
        }
    }
}

static void
check_scopes(const struct survey *survey)
{
    static const size_t named_max = 10;
    size_t count = 0;
    CTL_EACH (function, survey->exported) {
        if (ctl_is(function, "source_scope", "local") && count++ < named_max) {
            doctor_find(survey->doctor, DOCTOR_WARNING,
                "add scope: [zone, region, global] to the rule's match",
                "'%s' has scope: local, and rule '%s' exports it to %s",
                ctl_text(function, "source_name"), ctl_text(function, "rule"), survey->link);
        }
    }
    if (count > named_max) {
        doctor_find(survey->doctor, DOCTOR_WARNING, NULL,
            "%zu more functions with scope: local are exported to %s", count - named_max,
            survey->link);
    }
}

/* Appends the functions that have a "caller" to `with_caller`. */
static void
check_link(
    struct doctor *doctor, const char *link, const struct policy_yaml *policy, json_t *with_caller)
{
    struct mem mem;
    struct survey survey = { .doctor = doctor,
        .link = link,
        .policy = policy,
        .namespace = ctl_is(doctor->status, "cluster.names", "qualified")
                         ? span_from_text(ctl_text(doctor->status, "cluster.namespace"))
                         : SPAN_NONE,
        .exported = json_array(),
        .denied = json_array() };
    mem_init(&mem, SIZE_MAX);
    arena_init(&survey.arena, &mem);
    if (doctor_list_functions(doctor, link, "exported", survey.exported) &&
        doctor_list_functions(doctor, link, "denied", survey.denied)) {
        check_rules(&survey);
        check_scopes(&survey);
    } else {
        doctor_find(doctor, DOCTOR_SKIPPED, "see mpregctl functions",
            "the bridge does not list its exports to %s", link);
    }
    (void)json_array_extend(survey.exported, survey.denied);
    doctor_look_at_upgrade(doctor, link, survey.exported);
    CTL_EACH (function, survey.exported) {
        if (ctl_at(function, "caller") != NULL) {
            (void)json_array_append_new(with_caller, json_deep_copy(function));
        }
    }
    arena_destroy(&survey.arena);
    json_decref(survey.exported);
    json_decref(survey.denied);
}

void
doctor_look_at_exports(struct doctor *doctor)
{
    const struct config_bridge *config = doctor->config;
    const struct policy_set *set = &config->policy_set;
    json_t *with_caller = json_array();
    for (size_t file = 0; file < set->file_count; file++) {
        for (size_t i = 0; i < config->link_count; i++) {
            if (set->of_link[i] == set->files[file] &&
                doctor_link(doctor, config->links[i].name) != NULL) {
                check_link(doctor, config->links[i].name, set->files[file]->loaded, with_caller);
                break;
            }
        }
    }
    if (json_array_size(with_caller) > 0) {
        doctor_look_at_caller(doctor, with_caller);
    }
    json_decref(with_caller);
}
