/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_conditions.c - what lasts through an outage, and a new process could not find out: when a harm began, or what came before it.
 *
 * A *condition* is stored with the flows, and ends with the first round that does not note it.
 */
#include "admin/health/flows.h"

static struct reason
key_of(const char *what, struct span name)
{
    struct reason key;
    reason_set(&key, "condition %s %.*s", what, SPAN_ARGS(name));
    return key;
}

bool
flow_conditions_has(const struct flow_round *round, const char *what, struct span name)
{
    return json_object_get(round->table->conditions, key_of(what, name).text) != NULL;
}

/* Returns the start of the condition, which is `since` for a new one. */
static struct instant
note(struct flow_round *round, const char *key, struct instant since)
{
    json_t *conditions = round->table->conditions;
    const json_t *known = json_object_get(conditions, key);
    findings_add_key(&round->admin->alerts.findings, key);
    if (known != NULL) {
        return (struct instant){ (uint64_t)json_integer_value(known) };
    }
    round->table->has_news |=
        json_object_set_new(conditions, key, json_integer((json_int_t)since.ns)) == 0;
    return since;
}

void
flow_conditions_note(struct flow_round *round, const char *what, struct span name)
{
    (void)note(round, key_of(what, name).text, round->now);
}

void
flow_conditions_date(struct flow_round *round, struct finding *finding, struct span name)
{
    struct findings *findings = &round->admin->alerts.findings;
    const struct reason key = key_of(finding_row(finding->kind)->id, name);
    bool is_restored = json_object_get(round->table->conditions, key.text) != NULL &&
                       !findings_had_key(findings, key.text);
    finding->since = note(round, key.text, finding->since.ns != 0 ? finding->since : round->now);
    if (is_restored) {
        findings_backdate(findings, finding);
    }
    (void)findings_first_seen(findings, finding, "found");
}

/* A new process needs time to find each condition again, and one that stops loses sight of them. */
void
flow_conditions_expire(struct flow_round *round)
{
    const struct admin_bridge *admin = round->admin;
    const struct findings *findings = &admin->alerts.findings;
    bool is_young =
        instant_between(admin->admin.started.mono, round->now) < FINDINGS_AFTERMATH_S * SEC_NS;
    const char *key = NULL;
    const json_t *since = NULL;
    void *next = NULL;
    if (bridge_is_stopping(admin->bridge) || json_memory_has_failed()) {
        return;
    }
    json_object_foreach_safe(round->table->conditions, next, key, since)
    {
        if (!findings_has_key(findings, key) && (!is_young || findings_had_key(findings, key))) {
            (void)json_object_del(round->table->conditions, key);
            round->table->has_news = true;
        }
    }
}
