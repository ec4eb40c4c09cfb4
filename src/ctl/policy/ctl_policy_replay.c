/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_replay.c - the files are evaluated here, so the bridge only has to read its sums. */
#include "ctl/policy/ctl_policy_replay.h"

#include "ctl/common/ctl_table.h"
#include "ctl/policy/ctl_policy_calls.h"
#include "ctl/policy/ctl_policy_differences.h"

struct replay {
    struct ctl_policy_calls calls;
    json_t *refused;
    json_int_t call_count;
    json_int_t refused_count;
    bool has_rate_limits;
};

/* Only the largest call is known, so at least one exceeded it. NULL: none is exceeded. */
static const char *
exceeded_limit(const struct policy_call_limits *limits, const json_t *row)
{
    if (limits->args_size > 0 && ctl_real(row, "max_args_bytes") > (double)limits->args_size) {
        return "some exceed limits.args";
    }
    if (limits->result_size > 0 &&
        ctl_real(row, "max_result_bytes") > (double)limits->result_size) {
        return "some exceed limits.result";
    }
    if (limits->timeout_ns > 0 &&
        ctl_real(
            row, json_object_get(row, "latency") == NULL ? "max_seconds" : "max_answered_seconds") *
                (double)SEC_NS >
            (double)limits->timeout_ns) {
        return "some exceed limits.timeout";
    }
    return NULL;
}

/* Takes `why`. */
static void
add_refused(struct replay *replay, const json_t *row, struct span rule, json_t *why)
{
    bool is_export = ctl_policy_calls_direction(row) == POLICY_EXPORT;
    (void)json_array_append_new(replay->refused,
        json_pack("{s:s,s:s,s:s?,s:s,s:s,s:I,s:o,s:o}", "link", ctl_text(row, "link"), "direction",
            ctl_text(row, "direction"), "caller", is_export ? ctl_text(row, "federation") : NULL,
            "function", ctl_text(row, "function"), "called_as", ctl_policy_calls_called_name(row),
            "calls", ctl_integer(row, "calls"), "rule", ctl_policy_json(rule), "why", why));
}

/* A call of a merged export is carried if any of its functions still passes. */
static void
replay_row(struct replay *replay, const struct policy *policy, const json_t *row)
{
    const json_t *facts = ctl_policy_calls_facts(&replay->calls, row);
    enum policy_direction direction = ctl_policy_calls_direction(row);
    struct policy_verdict verdict = { .action = POLICY_REJECT };
    bool is_carried = false;
    if (json_array_size(facts) == 0) {
        return;
    }
    for (size_t i = 0; !is_carried && i < json_array_size(facts); i++) {
        is_carried =
            ctl_policy_calls_judge(&replay->calls, policy, row, json_array_get(facts, i), &verdict);
    }
    replay->call_count += ctl_integer(row, "calls");
    if (!is_carried) {
        replay->refused_count += ctl_integer(row, "calls");
        add_refused(replay, row, verdict.rule_id,
            verdict.action == POLICY_ACCEPT
                ? json_sprintf("renamed to %.*s", SPAN_ARGS(verdict.out.identity.name))
                : json_string(direction == POLICY_EXPORT ? "denied" : "rejected"));
        return;
    }
    const struct policy_call_limits *limits = policy_rule_limits(policy, direction, verdict.rule);
    if (limits != NULL && exceeded_limit(limits, row) != NULL) {
        add_refused(replay, row, verdict.rule_id, json_string(exceeded_limit(limits, row)));
    }
    if (limits != NULL && (limits->rate > 0 || limits->in_flight > 0)) {
        replay->has_rate_limits = true;
    }
}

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
        const json_t *row = json_array_get(replay->calls.rows, i);
        if (text_list_has(&loaded->links, span_from_text(ctl_text(row, "link")))) {
            replay_row(replay, loaded->policy, row);
        }
    }
    if (!is_loaded) {
        (void)ctl_policy_refuse(ctl, &errors);
    }
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    return is_loaded;
}

static void
print_refused(const struct replay *replay)
{
    static const char *const heads[] = { "LINK", "CALLER", "FUNCTION", "CALLS", "RULE", "WHY" };
    struct ctl_table table;
    ctl_table_init(&table, heads, COUNT_OF(heads));
    for (size_t i = 0; i < json_array_size(replay->refused); i++) {
        const json_t *row = json_array_get(replay->refused, i);
        const char *caller = ctl_text(row, "caller");
        char calls[24];
        (void)snprintf(calls, sizeof(calls), "%" JSON_INTEGER_FORMAT, ctl_integer(row, "calls"));
        const char *texts[] = { ctl_text(row, "link"), caller[0] == '\0' ? "(this side)" : caller,
            ctl_text(row, "function"), calls, ctl_text(row, "rule"), ctl_text(row, "why") };
        ctl_table_add(&table, texts);
    }
    (void)printf("\n%" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT " calls since ",
        replay->refused_count, replay->call_count);
    ctl_print_text(ctl_text(replay->calls.usage, "from"));
    (void)puts(" would not have found their function");
    if (table.row_count > 0) {
        ctl_table_print(&table, stdout);
    }
    ctl_records_print_lines("incomplete: ", replay->calls.incomplete);
    ctl_table_destroy(&table);
}

static int
tell(const struct ctl *ctl, const struct replay *replay, json_t *differences)
{
    if (replay->has_rate_limits) {
        (void)json_array_append_new(
            replay->calls.incomplete, json_string("hourly sums cannot show what limits.rate and "
                                                  "limits.in_flight would have refused"));
    }
    if (ctl->json) {
        json_t *json = ctl_policy_differences_json(differences);
        (void)json_object_set_new(json, "usage",
            json_pack("{s:s,s:I,s:I,s:O,s:O}", "from", ctl_text(replay->calls.usage, "from"),
                "calls", replay->call_count, "refused_calls", replay->refused_count, "refused",
                replay->refused, "incomplete", replay->calls.incomplete));
        ctl_print_json(json);
    } else {
        ctl_policy_differences_print(differences, stdout);
        print_refused(replay);
    }
    return ctl_policy_differences_any(differences) || json_array_size(replay->refused) > 0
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
    struct replay replay = { .refused = json_array() };
    bool done = ctl_policy_calls_fetch(&replay.calls, ctl, change->since, NULL);
    for (size_t i = 0; done && i < change->argument_count; i++) {
        done = replay_file(&replay, ctl, change->arguments[i]);
    }
    int code = done ? tell(ctl, &replay, differences) : APP_FAILED;
    ctl_policy_calls_destroy(&replay.calls);
    json_decref(replay.refused);
    json_decref(differences);
    return code;
}
