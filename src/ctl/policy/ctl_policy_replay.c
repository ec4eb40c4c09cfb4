/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_replay.c - replays recorded calls against policy files. They are evaluated here, so the bridge only has to read its sums. */
#include "ctl/policy/ctl_policy_change.h"

#include <math.h>

#include "admin/common/admin_json.h"
#include "ctl/common/ctl_http.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_calls.h"
#include "ctl/policy/ctl_policy_differences.h"
#include "ctl/policy/ctl_policy_imports.h"
#include "ctl/show/ctl_view.h"

#define HOUR_NS (3600 * SEC_NS)

struct replay {
    struct ctl_policy_calls calls;
    json_t *refused;
    json_t *import_limits; /* those that are exceeded */
    json_t *by_rule;       /* the rows of each link's rule that has a rate or in_flight */
    json_int_t call_count;
    json_int_t refused_count;
    bool has_rate_limits;
};

/* Takes `why`. */
static void
add_refused(struct replay *replay, const json_t *row, struct span rule, json_t *why)
{
    bool is_export = ctl_policy_calls_direction(row) == POLICY_EXPORT;
    (void)json_array_append_new(replay->refused,
        json_pack("{s:s,s:s,s:s?,s:s,s:s,s:I,s:o,s:o}", "link", ctl_text(row, "link"), "direction",
            ctl_text(row, "direction"), "caller", is_export ? ctl_text(row, "federation") : NULL,
            "function", ctl_text(row, "function"), "called_as", ctl_policy_calls_called_name(row),
            "calls", ctl_integer(row, "calls"), "rule", admin_text(rule), "why", why));
}

/* `used` is a maximum, so at least one call exceeded the limit. `allowed` 0: there is no limit. */
static void
check_limit(struct replay *replay, const json_t *row, struct span rule, const char *key,
    double used, double allowed)
{
    if (allowed > 0 && used > allowed) {
        add_refused(replay, row, rule, json_sprintf("some exceed %s", key));
    }
}

/* A rule's rows share its limit, but their busiest hours may differ: only a function with a row that exceeds it alone is certain. */
static void
check_shared_limit(struct replay *replay, const json_t *group, struct span rule, const char *key,
    const char *column, double allowed)
{
    const json_t *rows = ctl_at(group, "rows");
    json_t *is_certain = json_object(); /* by function */
    double together = 0;
    CTL_EACH (row, rows) {
        const char *function = ctl_text(row, "function");
        bool exceeds =
            ctl_real(row, column) > allowed || json_is_true(json_object_get(is_certain, function));
        (void)json_object_set_new(is_certain, function, json_boolean(exceeds));
        together += ctl_real(row, column);
    }
    const char *others = json_object_size(is_certain) > 1 ? " with the rule's other functions" : "";
    for (size_t i = 0; allowed > 0 && together > allowed && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        /* Hits and shared calls are in the sums, but count against no limit. */
        add_refused(replay, row, rule,
            ctl_flag(group, "is_cached")
                ? json_sprintf("may exceed %s, unless the cache answers them", key)
            : json_is_true(json_object_get(is_certain, ctl_text(row, "function")))
                ? json_sprintf("some exceed %s", key)
                : json_sprintf("may exceed %s%s", key, others));
    }
    json_decref(is_certain);
}

static void
check_shared_limits(struct replay *replay, const struct policy *policy)
{
    const char *key = NULL;
    const json_t *group = NULL;
    json_object_foreach(replay->by_rule, key, group)
    {
        const json_t *rows = ctl_at(group, "rows");
        enum policy_direction direction = ctl_policy_calls_direction(json_array_get(rows, 0));
        uint32_t rule = (uint32_t)ctl_integer(group, "rule");
        const struct policy_call_limits *limits = policy_rule_limits(policy, direction, rule);
        struct span id = policy_rule_id(policy, direction, rule);
        double hourly = limits->rate == 0
                            ? 0
                            : (double)limits->rate * (double)HOUR_NS / (double)limits->rate_per_ns;
        check_shared_limit(replay, group, id, "limits.rate", "max_hour_calls",
            hourly > 0 ? hourly + (double)policy_limits_burst(limits) : 0);
        check_shared_limit(replay, group, id, "limits.in_flight", "max_hour_seconds",
            (double)limits->in_flight * 3600);
        replay->has_rate_limits = true;
    }
    (void)json_object_clear(replay->by_rule);
}

static bool
is_name_too_long(const struct policy *policy, const json_t *row)
{
    uint64_t max = policy_settings(policy)->import_limits.name_size;
    return ctl_policy_calls_direction(row) == POLICY_IMPORT && max > 0 &&
           strlen(ctl_text(row, "link_function")) > max;
}

static void
check_limits(struct replay *replay, const struct policy *policy, json_t *row,
    const struct policy_verdict *verdict)
{
    const struct policy_call_limits *limits =
        policy_rule_limits(policy, ctl_policy_calls_direction(row), verdict->rule);
    const char *slowest = ctl_at(row, "latency") == NULL ? "max_seconds" : "max_answered_seconds";
    struct span rule = verdict->rule_id;
    struct reason key;
    if (is_name_too_long(policy, row)) {
        add_refused(replay, row, rule, json_string("some exceed import.limits.name"));
    }
    if (limits == NULL) {
        return;
    }
    check_limit(replay, row, rule, "limits.args", ctl_real(row, "max_args_bytes"),
        (double)limits->args_size);
    check_limit(replay, row, rule, "limits.result", ctl_real(row, "max_result_bytes"),
        (double)limits->result_size);
    check_limit(replay, row, rule, "limits.timeout", ctl_real(row, slowest) * (double)SEC_NS,
        (double)limits->timeout_ns);
    if (limits->rate > 0 || limits->in_flight > 0) {
        /* Each sibling counts its limits by itself. */
        reason_set(&key, "%s %s %s %u", ctl_text(row, "bridge"), ctl_text(row, "link"),
            ctl_text(row, "direction"), verdict->rule);
        if (json_object_get(replay->by_rule, key.text) == NULL) {
            bool is_cached = ctl_policy_calls_direction(row) == POLICY_IMPORT &&
                             policy_rule_cache(policy, POLICY_IMPORT, verdict->rule) != NULL;
            (void)json_object_set_new(replay->by_rule, key.text,
                json_pack("{s:I,s:b,s:[]}", "rule", (json_int_t)verdict->rule, "is_cached",
                    is_cached, "rows"));
        }
        (void)json_array_append(ctl_at(json_object_get(replay->by_rule, key.text), "rows"), row);
    }
}

/* A call of a merged export is carried if any of its functions still passes. If none does, the verdict is that of the row's own. */
static bool
is_carried(struct ctl_policy_calls *calls, const struct policy *policy, const json_t *row,
    struct policy_verdict *verdict)
{
    calls->next_change = POLICY_VALID_FOR_EVER;
    CTL_EACH (facts, ctl_at(row, "facts")) {
        if (ctl_policy_calls_judge(calls, policy, row, facts, verdict)) {
            return true;
        }
    }
    CTL_EACH (facts, ctl_at(row, "facts")) {
        if (ctl_is(facts, "function", ctl_text(row, "function"))) {
            (void)ctl_policy_calls_judge(calls, policy, row, facts, verdict);
        }
    }
    return false;
}

/* An export that loses its rename gets the name that the table shows already, so the text also has the called one. */
static struct reason
describe_refusal(const json_t *row, const struct policy_verdict *verdict)
{
    struct reason why;
    if (verdict->action != POLICY_ACCEPT) {
        reason_set(
            &why, "%s", ctl_policy_calls_direction(row) == POLICY_EXPORT ? "denied" : "rejected");
    } else if (span_is(verdict->out.identity.name, ctl_text(row, "function"))) {
        reason_set(&why, "renamed to %s, but called as %s", ctl_text(row, "function"),
            ctl_policy_calls_called_name(row));
    } else {
        reason_set(&why, "renamed to %.*s", SPAN_ARGS(verdict->out.identity.name));
    }
    return why;
}

/* The row is tried now, and whenever a matching rule begins or ends. */
static void
replay_row(struct replay *replay, const struct policy *policy, json_t *row)
{
    struct ctl_policy_calls *calls = &replay->calls;
    const struct wall now = calls->at;
    struct policy_verdict verdict = { .action = POLICY_REJECT };
    if (json_array_size(ctl_policy_calls_facts(calls, row)) == 0) {
        return;
    }
    replay->call_count += ctl_integer(row, "calls");
    bool passes = is_carried(calls, policy, row, &verdict);
    if (passes) {
        check_limits(replay, policy, row, &verdict);
    }
    while (passes && calls->next_change.ns != POLICY_VALID_FOR_EVER.ns) {
        calls->at = calls->next_change;
        passes = is_carried(calls, policy, row, &verdict);
    }
    if (!passes || is_name_too_long(policy, row)) {
        replay->refused_count += ctl_integer(row, "calls");
    }
    if (!passes) {
        const struct reason why = describe_refusal(row, &verdict);
        add_refused(replay, row, verdict.rule_id,
            calls->at.ns == now.ns
                ? json_string(why.text)
                : json_sprintf("%s from %s", why.text, value_write_time(calls->at).text));
    }
    calls->at = now;
}

/* Add up the rows that read alike: usage has one for each sibling, route and version. Only JSON has the called name. */
static void
join_refused(struct replay *replay, bool is_json)
{
    json_t *by_text = json_object();
    json_t *joined = json_array();
    for (size_t i = 0; i < json_array_size(replay->refused); i++) {
        json_t *row = json_array_get(replay->refused, i);
        json_t *text = json_sprintf("%s\n%s\n%s\n%s\n%s\n%s\n%s", ctl_text(row, "link"),
            ctl_text(row, "direction"), ctl_text(row, "caller"), ctl_text(row, "function"),
            is_json ? ctl_text(row, "called_as") : "", ctl_text(row, "rule"), ctl_text(row, "why"));
        json_t *first = json_object_get(by_text, json_string_value(text));
        if (first == NULL) {
            (void)json_object_set(by_text, json_string_value(text), row);
            (void)json_array_append(joined, row);
        } else {
            (void)json_integer_set(
                ctl_at(first, "calls"), ctl_integer(first, "calls") + ctl_integer(row, "calls"));
        }
        json_decref(text);
    }
    json_decref(by_text);
    json_decref(replay->refused);
    replay->refused = joined;
}

/* ---- The verb ---- */

/* false: reported. */
static bool
replay_file(struct replay *replay, const struct ctl *ctl, const char *path)
{
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        policy_yaml_load_file(path, &yaml_process_environment, &replay->calls.mem, &errors);
    bool is_loaded = loaded != NULL;
    for (size_t i = 0; is_loaded && i < json_array_size(replay->calls.rows); i++) {
        json_t *row = json_array_get(replay->calls.rows, i);
        if (text_list_has(&loaded->links, span_from_text(ctl_text(row, "link")))) {
            replay_row(replay, loaded->policy, row);
        }
    }
    bool done = false;
    if (is_loaded) {
        check_shared_limits(replay, loaded->policy);
        done =
            ctl_policy_check_imports(ctl, loaded, replay->import_limits, replay->calls.incomplete);
    } else {
        (void)ctl_policy_refuse(ctl, &errors);
    }
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    return done;
}

static void
print_refused(const struct replay *replay)
{
    struct ctl_table table;
    CTL_TABLE(&table, "LINK", "CALLER", "FUNCTION", "CALLS", "RULE", "WHY");
    CTL_EACH (row, replay->refused) {
        const char *caller = ctl_text(row, "caller");
        CTL_ROW(&table, ctl_text(row, "link"), caller[0] == '\0' ? "(this side)" : caller,
            ctl_text(row, "function"), ctl_count(row, "calls").text, ctl_text(row, "rule"),
            ctl_text(row, "why"));
    }
    (void)printf("\n%" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT " calls since ",
        replay->refused_count, replay->call_count);
    ctl_print_text(ctl_text(replay->calls.usage, "from"));
    /* Only the rules are replayed: the usage does not record which functions a link had at the time. */
    (void)printf(" would not have found their function%s\n",
        json_array_size(replay->import_limits) > 0
            ? ", not counting those that an exceeded import limit stops"
            : "");
    ctl_table_show_rows(&table);
    for (size_t i = 0; i < json_array_size(replay->import_limits); i++) {
        (void)printf("exceeded: %s\n", ctl_text(json_array_get(replay->import_limits, i), "text"));
    }
    ctl_records_print_lines("incomplete: ", replay->calls.incomplete);
}

static int
tell(const struct ctl *ctl, const struct replay *replay, json_t *differences)
{
    if (replay->has_rate_limits) {
        (void)json_array_append_new(replay->calls.incomplete,
            json_string(
                "hourly sums do not show shorter bursts above limits.rate and limits.in_flight"));
    }
    if (ctl->json) {
        json_t *json = ctl_policy_differences_json(differences);
        (void)json_object_set_new(json, "usage",
            json_pack("{s:s,s:I,s:I,s:O,s:O,s:O}", "from", ctl_text(replay->calls.usage, "from"),
                "calls", replay->call_count, "refused_calls", replay->refused_count, "refused",
                replay->refused, "import_limits", replay->import_limits, "incomplete",
                replay->calls.incomplete));
        ctl_print_json(json);
    } else {
        ctl_policy_differences_print(differences, stdout);
        print_refused(replay);
    }
    return ctl_policy_differences_any(differences) || json_array_size(replay->refused) > 0 ||
                   json_array_size(replay->import_limits) > 0
               ? APP_DIFFERENT
               : APP_OK;
}

int
ctl_policy_replay(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    json_t *differences = ctl_get(ctl, "/v1/policy/differences", NULL);
    if (differences == NULL) {
        return APP_FAILED;
    }
    struct replay replay = {
        .refused = json_array(), .import_limits = json_array(), .by_rule = json_object()
    };
    bool done = ctl_policy_calls_fetch(&replay.calls, ctl, change->since, NULL);
    for (size_t i = 0; done && i < change->argument_count; i++) {
        done = replay_file(&replay, ctl, change->arguments[i]);
    }
    join_refused(&replay, ctl->json);
    ctl_policy_calls_drop_repeats(replay.calls.incomplete);
    int code = done ? tell(ctl, &replay, differences) : APP_FAILED;
    ctl_policy_calls_destroy(&replay.calls);
    json_decref(replay.refused);
    json_decref(replay.import_limits);
    json_decref(replay.by_rule);
    json_decref(differences);
    return code;
}
