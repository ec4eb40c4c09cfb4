/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_show.c - `mpregctl policy` show, versions and stats: what a bridge does with its policies.
 */
#include <stdio.h>

#include "config/value/value.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_change.h"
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
    static const struct ctl_column unshare_columns[] = { { "PARTNER", "partner", 0 },
        { "UNSHARED", "names", 0 }, { "AUTHOR", "author", 0 }, { "BRIDGE", "bridge", 0 },
        { "SINCE", "at", 0 }, { 0 } };
    struct ctl_policy_outcome outcome = ctl_policy_outcome(answer, log_sink_now().wall);
    /* An unconfirmed change has no version yet. The answer describes the one that it would return to. */
    json_t *rows = ctl_is(answer, "reload.state", "confirming")
                       ? json_pack("[{s:n,s:n,s:n,s:n,s:O}]", "version", "applied_at", "author",
                             "origin", "reload", ctl_at(answer, "reload"))
                       : json_pack("[O]", answer);
    ctl_print_rows(rows, version_columns, false);
    json_decref(rows);
    ctl_print_rows(ctl_at(answer, "policies"), columns, true);
    if (json_array_size(ctl_at(answer, "unshares")) > 0) {
        (void)putchar('\n');
        ctl_print_rows(ctl_at(answer, "unshares"), unshare_columns, false);
    }
    if (outcome.end == CTL_POLICY_UNCONFIRMED) {
        (void)printf("\n%s\n", outcome.text.text);
    }
}

/* One table for each direction of functions, topics and services. `link` is an answer of /v1/policy/rules. */
static void
print_rules(const json_t *link)
{
    static const struct ctl_column columns[] = { { "RULE", "rule", 0 }, { "MATCH", "match", 0 },
        { "ACTION", "action", 0 }, { "RENAME", "rename", 0 }, { "LIMITS, OPTIONS", "options", 0 },
        { "HITS", "hits", 0 }, { 0 } };
    const json_t *rules = ctl_at(link, "rules");
    json_t *rows = json_array();
    CTL_EACH (rule, rules) {
        if (json_is_string(ctl_at(rule, "inactive"))) {
            (void)json_object_set(
                json_array_get(rules, rule_at), "action", ctl_at(rule, "inactive"));
        }
        (void)json_array_append(rows, json_array_get(rules, rule_at));
        if (ctl_is(rule, "rule", "default")) {
            (void)putchar('\n');
            ctl_print_line("Link %s: %s of %s", ctl_text(link, "link"), ctl_text(rule, "direction"),
                ctl_text(rule, "section"));
            ctl_print_rows(rows, columns, false);
            (void)json_array_clear(rows);
        }
    }
    if (json_array_size(rules) == 0) {
        (void)putchar('\n');
        ctl_print_line("Link %s has no policy: nothing passes.", ctl_text(link, "link"));
    }
    json_decref(rows);
}

static void
print_show_with_rules(const json_t *answer)
{
    print_show(answer);
    CTL_EACH (link, ctl_at(answer, "links")) {
        print_rules(link);
    }
}

/* false: reported. */
static bool
append_rules(const struct ctl *ctl, const char *link, json_t *list)
{
    const char *const arguments[][2] = { { "link", link } };
    return json_array_append_new(list, ctl_get_query(ctl, "/v1/policy/rules", arguments,
                                           COUNT_OF(arguments), 1024, "LINK is too long")) == 0;
}

/* Add the member `links` with the rules of the named link, or of all. false: reported. */
static bool
add_rules(const struct ctl *ctl, json_t *answer)
{
    json_t *list = json_array();
    if (json_object_set_new(answer, "links", list) != 0) {
        return false;
    }
    if (ctl->argument != NULL) {
        return append_rules(ctl, ctl->argument, list);
    }
    json_t *links = ctl_get(ctl, "/v1/links", "view=partners");
    bool is_complete = links != NULL;
    CTL_EACH (link, ctl_at(links, "links")) {
        is_complete = is_complete && append_rules(ctl, ctl_text(link, "name"), list);
    }
    json_decref(links);
    return is_complete;
}

static json_t *
show_one_bridge(struct ctl *ctl, void *owner)
{
    (void)owner;
    json_t *answer = ctl_get(ctl, "/v1/policy", NULL);
    if (answer == NULL || ctl_at(answer, "error") != NULL || !add_rules(ctl, answer) ||
        json_object_get(json_array_get(ctl_at(answer, "links"), 0), "error") != NULL) {
        json_decref(answer);
        return NULL;
    }
    if (!ctl->json) {
        print_show_with_rules(answer);
    }
    return answer;
}

int
ctl_policy_show(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    if (ctl->all) {
        return ctl_siblings_show_each(ctl, show_one_bridge, NULL);
    }
    bool needs_rules = ctl_option(ctl, "rules") != NULL || ctl->argument != NULL;
    bool wants_rules = needs_rules || (!ctl->json && ctl_screen_of(stdout).is_terminal);
    json_t *answer = ctl_get(ctl, "/v1/policy", NULL);
    bool has_rules = answer != NULL && wants_rules && add_rules(ctl, answer);
    if (needs_rules && !has_rules) {
        json_decref(answer);
        return APP_FAILED;
    }
    return ctl_present(ctl, answer, NULL, has_rules ? print_show_with_rules : print_show);
}

/* ---- versions ---- */

static void
print_versions(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "VERSION", "version", 0 },
        { "APPLIED AT", "applied_at", 0 }, { "AUTHOR", "author", 0 }, { "ORIGIN", "origin", 0 },
        { "POLICIES", "policies", 0 }, { "IN USE", "current", 0 }, { 0 } };
    ctl_print_rows(ctl_at(answer, "versions"), columns, false);
}

int
ctl_policy_versions(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    json_t *answer = ctl_get(ctl, "/v1/policy/versions", NULL);
    json_t *policy = answer == NULL || ctl->json ? NULL : ctl_get(ctl, "/v1/policy", NULL);
    bool is_unconfirmed = ctl_is(policy, "reload.state", "confirming");
    if (is_unconfirmed) {
        (void)json_object_set_new(
            json_array_get(ctl_at(answer, "versions"), 0), "current", json_false());
    }
    int code = ctl_present(ctl, answer, NULL, print_versions);
    if (is_unconfirmed) {
        ctl_print_line("A change that waits for mpregctl policy confirm is in use instead. It has "
                       "no version yet.");
    }
    json_decref(policy);
    return code;
}

/* ---- stats ---- */

/* Without `since`: whether the rule has this id. Else: whether a person wrote it, and it decided nothing since then. */
static bool
is_asked(const json_t *rule, const char *id, const struct wall *since)
{
    struct wall last = { .ns = 0 };
    bool was_hit = value_read_time(ctl_text(rule, "last_hit"), &last) == VALUE_OK;
    return since == NULL ? ctl_is(rule, "rule", id)
                         : !ctl_is(rule, "rule", "default") && (!was_hit || last.ns < since->ns);
}

/* Keep the rules of `answer` that is_asked(). Returns their number. */
static size_t
select_rules(const json_t *answer, const char *id, const struct wall *since)
{
    json_t *rules = ctl_at(answer, "rules");
    for (size_t i = json_array_size(rules); i-- > 0;) {
        if (!is_asked(json_array_get(rules, i), id, since)) {
            (void)json_array_remove(rules, i);
        }
    }
    return json_array_size(rules);
}

static void
print_stats(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "POLICY", "policy", 0 }, { "LINK", "link", 0 },
        { "DIRECTION", "direction", 0 }, { "RULE", "rule", 0 }, { "HITS", "hits", 0 },
        { "LAST HIT", "last_hit", 0 }, { 0 } };
    const json_t *rules = ctl_at(answer, "rules");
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
    json_t *answer = ctl_get(ctl, "/v1/policy/stats", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (id != NULL && select_rules(answer, id, NULL) == 0) {
        json_decref(answer);
        return ctl_fail(
            ctl, "there is no rule %s; see mpregctl policy stats", value_quote(id).text);
    }
    int code = never_ns > 0 && select_rules(answer, id, &since) > 0 ? APP_DIFFERENT : APP_OK;
    (void)ctl_present(ctl, json_incref(answer), NULL, print_stats);
    if (never_ns > 0 && value_read_time(ctl_text(answer, "since"), &begun) == VALUE_OK &&
        begun.ns > since.ns) {
        (void)fprintf(stderr, "%s: hits have been counted for a shorter time only, since %s\n",
            ctl->program, ctl_text(answer, "since"));
    }
    json_decref(answer);
    return code;
}

struct question {
    const char *id;
    uint64_t never_ns;
};

static int
take_option(void *owner, const struct options *line)
{
    struct question *question = owner;
    if (!options_is(line, "never-hit")) {
        return ctl_take_argument(line, &question->id);
    }
    enum value_result result = value_read_duration(line->value, &question->never_ns);
    if (result != VALUE_OK) {
        struct value_words words = value_explain(VALUE_DURATION, result, line->value);
        return options_fault(
            line, "--never-hit: %s%s%s", words.message, HINT_GAP(words.hint), words.hint);
    }
    return question->never_ns > 0 ? APP_OK
                                  : options_fault(line, "--never-hit must be more than 0s");
}

int
ctl_policy_stats(struct ctl *ctl)
{
    struct question question = { .id = NULL };
    return ctl_read(ctl, take_option, &question) ? show_stats(ctl, question.id, question.never_ns)
                                                 : ctl->exit_code;
}
