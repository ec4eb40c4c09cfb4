/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_show.c - `mpregctl policy` show, versions and stats: what a bridge does with its policies.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/value/value.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_outcome.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"

/* ---- show ---- */

static void
print_show(const json_t *answer)
{
    static const struct ctl_column version_columns[] = { { "VERSION", "version", 0 },
        { "IN USE SINCE", "applied_at", 0 }, { "AUTHOR", "author", 0 }, { "ORIGIN", "origin", 0 },
        { "CHANGE", "reload.state", 0 }, { 0 } };
    static const struct ctl_column columns[] = { { "POLICY", "policy", 0 }, { "FILE", "file", 0 },
        { "LINKS", "links", 0 }, { "EXPORT RULES", "rules.export", 0 },
        { "IMPORT RULES", "rules.import", 0 }, { 0 } };
    struct ctl_policy_outcome outcome = ctl_policy_outcome(answer, log_sink_now().wall);
    json_t *rows = json_pack("[O]", answer);
    ctl_print_rows(rows, version_columns, false);
    json_decref(rows);
    ctl_print_rows(json_object_get(answer, "policies"), columns, true);
    if (outcome.end == CTL_POLICY_UNCONFIRMED) {
        (void)printf("\n%s\n", outcome.text.text);
    }
}

int
ctl_policy_show(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    return ctl_read_no_arguments(ctl, argc, argv, &code)
               ? ctl_present(ctl, ctl_get(ctl, "/v1/policy", NULL), NULL, print_show)
               : code;
}

/* ---- versions ---- */

static void
print_versions(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "VERSION", "version", 0 },
        { "APPLIED AT", "applied_at", 0 }, { "AUTHOR", "author", 0 }, { "ORIGIN", "origin", 0 },
        { "POLICIES", "policies", 0 }, { "IN USE", "current", 0 }, { 0 } };
    ctl_print_rows(json_object_get(answer, "versions"), columns, false);
}

int
ctl_policy_versions(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    return ctl_read_no_arguments(ctl, argc, argv, &code)
               ? ctl_present(ctl, ctl_get(ctl, "/v1/policy/versions", NULL), NULL, print_versions)
               : code;
}

/* ---- stats ---- */

/* The rules of `answer` with this id. */
static json_t *
only_rule(const json_t *answer, const char *id)
{
    json_t *found = json_array();
    size_t index = 0;
    json_t *rule = NULL;
    json_array_foreach(json_object_get(answer, "rules"), index, rule)
    {
        if (strcmp(ctl_text(rule, "rule"), id) == 0) {
            (void)json_array_append(found, rule);
        }
    }
    return found;
}

/* The rules of `answer` that a person wrote and that decided nothing since `since`. */
static json_t *
without_hit(const json_t *answer, struct wall since)
{
    json_t *found = json_array();
    size_t index = 0;
    json_t *rule = NULL;
    json_array_foreach(json_object_get(answer, "rules"), index, rule)
    {
        struct wall last = { .ns = 0 };
        bool was_hit = value_read_time(ctl_text(rule, "last_hit"), &last) == VALUE_OK;
        bool is_default = strcmp(ctl_text(rule, "rule"), "default") == 0;
        if (!is_default && (!was_hit || last.ns < since.ns)) {
            (void)json_array_append(found, rule);
        }
    }
    return found;
}

static void
print_stats(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "POLICY", "policy", 0 }, { "LINK", "link", 0 },
        { "DIRECTION", "direction", 0 }, { "RULE", "rule", 0 }, { "HITS", "hits", 0 },
        { "LAST HIT", "last_hit", 0 }, { 0 } };
    const json_t *rules = json_object_get(answer, "rules");
    CTL_EACH (rule, rules) {
        const char *section = ctl_text(rule, "section");
        (void)json_object_set_new(json_array_get(rules, rule_at), "direction",
            json_sprintf(
                "%s%s%s", section, section[0] == '\0' ? "" : ".", ctl_text(rule, "direction")));
    }
    ctl_print_rows(rules, columns, false);
    (void)printf("counted since %s\n", ctl_text(answer, "since"));
}

/* `id` NULL: any rule. `never_ns` 0: also those that were hit. */
static int
show_stats(const struct ctl *ctl, const char *id, uint64_t never_ns)
{
    int64_t now_ns = log_sink_now().wall.ns;
    struct wall since = { .ns = never_ns < (uint64_t)now_ns ? now_ns - (int64_t)never_ns : 0 };
    struct wall begun = { .ns = 0 };
    int code = APP_OK;
    json_t *answer = ctl_get(ctl, "/v1/policy/stats", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (id != NULL) {
        (void)json_object_set_new(answer, "rules", only_rule(answer, id));
    }
    if (id != NULL && json_array_size(json_object_get(answer, "rules")) == 0) {
        json_decref(answer);
        return ctl_fail(
            ctl, "there is no rule %s; see mpregctl policy stats", value_quote(id).text);
    }
    if (never_ns > 0) {
        json_t *found = without_hit(answer, since);
        code = json_array_size(found) > 0 ? APP_DIFFERENT : APP_OK;
        (void)json_object_set_new(answer, "rules", found);
    }
    if (ctl->json) {
        ctl_print_json(json_incref(answer));
    } else {
        print_stats(answer);
    }
    if (never_ns > 0 && value_read_time(ctl_text(answer, "since"), &begun) == VALUE_OK &&
        begun.ns > since.ns) {
        (void)fprintf(stderr, "%s: hits have been counted for a shorter time only, since %s\n",
            ctl->program, ctl_text(answer, "since"));
    }
    json_decref(answer);
    return code;
}

static bool
take_never_hit(const struct options *line, uint64_t *never_ns)
{
    enum value_result result = value_read_duration(line->value, never_ns);
    if (result != VALUE_OK) {
        struct value_words words = value_explain(VALUE_DURATION, result, line->value);
        (void)options_fault(line, "--never-hit: %s; %s", words.message, words.hint);
    } else if (*never_ns == 0) {
        (void)options_fault(line, "--never-hit must be more than 0s");
    }
    return result == VALUE_OK && *never_ns > 0;
}

int
ctl_policy_stats(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    const char *id = NULL;
    uint64_t never_ns = 0;
    int code = 0;
    while (ctl_next_option(ctl, &line, &code)) {
        if (code == OPTIONS_ARGUMENT && id != NULL) {
            return options_fault(&line, "unexpected argument '%s'", line.value);
        }
        if (code == OPTIONS_ARGUMENT) {
            id = line.value;
        } else if (!take_never_hit(&line, &never_ns)) {
            return APP_USAGE;
        }
    }
    return code == OPTIONS_END ? show_stats(ctl, id, never_ns) : code;
}
