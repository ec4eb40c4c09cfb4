/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_exports.c - compares the conditions of export rules with the functions that exist. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

#include "base/minmax.h"
#include "config/yaml/yaml_name.h"
#include "policy/pattern.h"
#include "policy/pattern_near.h"
#include "policy/policy_condition.h"

/* The texts that functions have under one key, or as the items of a list there. Each has the index of its function. */
struct column {
    struct column *next;
    const json_t *functions;
    const char *key;
    struct pattern_names names;
    struct pattern_names qualified; /* the same, with the cluster's namespace before bare names */
};

struct survey {
    struct doctor *doctor;
    const char *link;
    const struct policy_yaml *policy;
    json_t *exported; /* arrays of /v1/functions */
    json_t *denied;
    struct span namespace;  /* that the cluster gives bare names now; or empty */
    struct column *columns; /* those that a rule has needed */
    struct arena of_columns;
    struct arena arena; /* for one pattern */
};

/* One pattern, tag or resource of a rule. */
struct condition {
    struct span text;
    const struct pattern *pattern; /* NULL: the text is compared as it is */
    bool matches_qualified;        /* the pattern may match a bare name with the namespace too */
};

static size_t
count_texts(const json_t *value)
{
    return json_is_string(value) ? 1 : json_array_size(value);
}

static struct pattern_names
list_texts(struct arena *arena, const json_t *functions, const char *key, struct span namespace)
{
    size_t count = 0;
    CTL_EACH (function, functions) {
        count += count_texts(ctl_at(function, key));
    }
    struct pattern_name *room = arena_take(arena, (count + 1) * sizeof(*room));
    struct pattern_names names = { .items = arena_take(arena, (count + 1) * sizeof(void *)) };
    CHECK(room != NULL && names.items != NULL);
    CTL_EACH (function, functions) {
        const json_t *value = ctl_at(function, key);
        for (size_t i = 0; i < count_texts(value); i++) {
            struct spelling_room spelling;
            const json_t *item = json_is_string(value) ? value : json_array_get(value, i);
            const struct span text =
                spelling_qualified(namespace, span_from_text(json_string_value(item)), &spelling);
            *room = (struct pattern_name){ arena_copy(arena, text), function_at };
            names.items[names.count++] = room++;
        }
    }
    pattern_names_sort(&names);
    return names;
}

static const struct column *
column_of(struct survey *survey, const json_t *functions, const char *key)
{
    struct column *column = survey->columns;
    while (column != NULL && (column->functions != functions || strcmp(column->key, key) != 0)) {
        column = column->next;
    }
    if (column == NULL) {
        column = arena_take(&survey->of_columns, sizeof(*column));
        CHECK(column != NULL);
        *column = (struct column){ survey->columns, functions, key,
            list_texts(&survey->of_columns, functions, key, SPAN_NONE),
            list_texts(&survey->of_columns, functions, key, survey->namespace) };
        survey->columns = column;
    }
    return column;
}

/* The first function that has a text under `key` which meets the condition; or NULL. */
static const json_t *
find(struct survey *survey, const json_t *functions, const char *key,
    const struct condition *condition)
{
    const struct column *column = column_of(survey, functions, key);
    if (condition->pattern == NULL) {
        return json_array_get(functions, pattern_names_find_equal(column->names, condition->text));
    }
    size_t first = pattern_names_find_match(column->names, condition->pattern);
    if (condition->matches_qualified) {
        first = min_u64(first, pattern_names_find_match(column->qualified, condition->pattern));
    }
    return json_array_get(functions, first);
}

/* The first exported function that has a text under `key` which `joined`, or a part of it, nearly matches; or NULL. */
static const json_t *
find_near(struct survey *survey, const char *key, struct span joined)
{
    const struct column *column = column_of(survey, survey->exported, key);
    size_t first = PATTERN_NO_NAME;
    for (struct span part; (part = yaml_joined_next(&joined)).size > 0;) {
        first = min_u64(first, pattern_names_find_near(column->names, part));
    }
    return json_array_get(survey->exported, first);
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
        const struct condition condition = { texts->items[i], is_pattern ? &pattern : NULL, true };
        arena_reset(&survey->arena);
        if ((is_pattern &&
                pattern_compile(condition.text, &survey->arena, &pattern) != PATTERN_OK) ||
            find(survey, survey->denied, key, &condition) != NULL ||
            find(survey, survey->exported, source_key, &condition) != NULL) {
            continue;
        }
        const json_t *renamed = is_name ? find(survey, survey->exported, key, &condition) : NULL;
        const json_t *near =
            renamed != NULL ? renamed : find_near(survey, source_key, condition.text);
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
            policy_pattern_is_explicit(text, survey->namespace) };
        const struct reason wide = widen_wildcards(condition.text);
        arena_reset(&survey->arena);
        if (pattern_compile(condition.text, &survey->arena, &pattern) != PATTERN_OK ||
            find(survey, survey->exported, "source_name", &condition) != NULL ||
            find(survey, survey->denied, "name", &condition) != NULL ||
            pattern_compile(span_from_text(wide.text), &survey->arena, &pattern) != PATTERN_OK) {
            continue;
        }
        const json_t *missed = find(survey, survey->denied, "name", &condition);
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
    arena_init(&survey.of_columns, &mem);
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
    arena_destroy(&survey.of_columns);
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
