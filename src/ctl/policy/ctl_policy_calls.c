/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_calls.c - recorded facts become advertisements again. */
#include "ctl/policy/ctl_policy_calls.h"

#include "admin/common/admin_json.h"
#include "ctl/common/ctl_siblings.h"
#include "host/loop/log_sink.h"

bool
ctl_policy_calls_fetch(
    struct ctl_policy_calls *calls, const struct ctl *ctl, const char *since, const char *link)
{
    const struct ctl_records_query query = {
        .since = since, .link = link, .limit = "50000", .details = "1"
    };
    calls->at = log_sink_now().wall;
    mem_init(&calls->mem, CTL_POLICY_MEMORY_MAX);
    arena_init(&calls->arena, &calls->mem);
    struct ctl all = *ctl;
    all.quiet = true;
    json_t *bridges = ctl_siblings_list(&all);
    all.quiet = ctl->quiet;
    all.bridges = json_array_size(bridges) > 1 ? bridges : NULL;
    calls->usage = ctl_records_get(&all, "/v1/usage", &query);
    calls->rows = ctl_at(calls->usage, "functions");
    calls->incomplete = ctl_incomplete(calls->usage, CTL_USAGE_MORE);
    CTL_EACH (bridge, all.bridges) {
        if (ctl_at(bridge, "error") != NULL) {
            (void)json_array_append_new(
                calls->incomplete, json_sprintf("the calls of sibling %s are unknown: %s",
                                       ctl_text(bridge, "bridge"), ctl_text(bridge, "error")));
        }
    }
    json_decref(bridges);
    return calls->usage != NULL;
}

void
ctl_policy_calls_destroy(struct ctl_policy_calls *calls)
{
    json_decref(calls->usage);
    json_decref(calls->incomplete);
    arena_destroy(&calls->arena);
}

void
ctl_policy_calls_drop_repeats(json_t *lines)
{
    json_t *set = json_object();
    const char *text = NULL;
    json_t *line = NULL;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        line = json_array_get(lines, i);
        (void)json_object_set(set, json_string_value(line), line);
    }
    (void)json_array_clear(lines);
    json_object_foreach(set, text, line)
    {
        (void)json_array_append(lines, line);
    }
    json_decref(set);
}

enum policy_direction
ctl_policy_calls_direction(const json_t *row)
{
    return ctl_is(row, "direction", "export") ? POLICY_EXPORT : POLICY_IMPORT;
}

const char *
ctl_policy_calls_called_name(const json_t *row)
{
    return ctl_text(
        row, ctl_policy_calls_direction(row) == POLICY_EXPORT ? "link_function" : "function");
}

const json_t *
ctl_policy_calls_facts(struct ctl_policy_calls *calls, const json_t *row)
{
    const json_t *facts = ctl_at(row, "facts");
    const char *function = ctl_text(row, "function");
    if (json_array_size(facts) == 0) {
        (void)json_array_append_new(calls->incomplete,
            json_sprintf("some calls of %s (%s, link %s) were recorded without details",
                function[0] == '\0' ? "other functions" : function, ctl_text(row, "direction"),
                ctl_text(row, "link")));
    }
    return facts;
}

bool
ctl_policy_calls_judge(struct ctl_policy_calls *calls, const struct policy *policy,
    const json_t *row, const json_t *facts, struct policy_verdict *verdict)
{
    struct advertisement in;
    *verdict = (struct policy_verdict){
        .action = POLICY_REJECT, .rule = POLICY_NO_RULE, .rule_id = SPAN("default")
    };
    arena_reset(&calls->arena);
    if (!facts_json_read(facts, &calls->lists, &in)) {
        return false;
    }
    const struct wall next =
        policy_next_change(policy, ctl_policy_calls_direction(row), &in, calls->at);
    calls->next_change = next.ns < calls->next_change.ns ? next : calls->next_change;
    return policy_evaluate(policy, ctl_policy_calls_direction(row), &in, calls->at, &calls->arena,
               verdict) == POLICY_EVALUATED &&
           verdict->action == POLICY_ACCEPT &&
           span_is(verdict->out.identity.name, ctl_policy_calls_called_name(row));
}
