/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_conditions.c - what lasts through an outage, and a new process could not find out: when a harm began, or what came before it.
 *
 * A *condition* is stored with the flows, and ends with the first round that does not note it.
 */
#include "admin/health/flows.h"

#include "admin/store/admin_state_parts.h"
#include "base/minmax.h"

struct condition {
    struct instant since;      /* .ns 0: it does not hold */
    bool is_restored;          /* and no round has noted it since */
    struct instant held_until; /* of one that this bridge cannot check; else .ns 0 */
};

/* Returns the start of the condition, which is `since` for a new one. */
static struct instant
note(struct flow_table *table, uint32_t what, struct span name, struct instant since)
{
    const struct instant known = NOTED_LATELY(table, condition, name, .number = what)->since;
    table->has_news |= known.ns == 0;
    since = known.ns != 0 ? known : since;
    NOTE(table, condition, name, .number = what)->since = since;
    return since;
}

struct instant
flow_conditions_note(struct admin_bridge *admin, uint32_t what, struct span name)
{
    return admin->state == NULL
               ? (struct instant){ 0 }
               : note(&admin->state->flows, what, name, admin->alerts.findings.now.mono);
}

bool
flow_conditions_has(const struct admin_bridge *admin, uint32_t what, struct span name)
{
    return admin->state != NULL &&
           NOTED_LATELY(&admin->state->flows, condition, name, .number = what)->since.ns != 0;
}

void
flow_conditions_date(struct flow_round *round, struct finding *finding, struct span name)
{
    struct findings *findings = &round->admin->alerts.findings;
    finding->since = note(
        round->table, finding->kind, name, finding->since.ns != 0 ? finding->since : round->now);
    if (NOTED_LAST(round->table, condition, name, .number = finding->kind)->is_restored) {
        findings_backdate(findings, finding);
    }
    (void)findings_first_seen(findings, finding, TIMER_FOUND);
}

/* A new process needs time to find each condition again, and one that stops loses sight of them. */
void
flow_conditions_expire(struct flow_round *round)
{
    struct flow_table *table = round->table;
    bool is_young = findings_is_young(round->admin, FINDINGS_AFTERMATH_S * SEC_NS);
    bool keeps_all = bridge_is_stopping(round->admin->bridge) || json_memory_has_failed();
    NOTES_EACH (condition, last, &table->notes.last) {
        const struct note_key *key = round_notes_key(last);
        bool is_noted = NOTED(table, condition, key->name, .number = key->number)->since.ns != 0;
        if (!is_noted && (keeps_all || (is_young && last->is_restored) ||
                             !instant_reached(last->held_until, round->now))) {
            *NOTE(table, condition, key->name, .number = key->number) = *last;
        } else {
            table->has_news |= !is_noted;
        }
    }
    round_notes_end_round(&table->notes);
}

json_t *
flow_conditions_list(const struct flow_table *table, uint32_t what)
{
    json_t *names = json_array();
    NOTES_EACH (condition, condition, &table->notes.last) {
        const struct note_key *key = round_notes_key(condition);
        if (key->number == what && !condition->is_restored && condition->held_until.ns == 0) {
            (void)json_array_append_new(names, admin_text(key->name));
        }
    }
    return names;
}

void
flow_conditions_hold(struct admin_bridge *admin, uint32_t what, struct span prefix)
{
    if (admin->state == NULL) {
        return;
    }
    struct flow_table *table = &admin->state->flows;
    NOTES_EACH (condition, last, &table->notes.last) {
        const struct note_key *key = round_notes_key(last);
        if (key->number == what && span_starts_with(key->name, prefix)) {
            *NOTE(table, condition, key->name, .number = what) = (struct condition){ last->since,
                .held_until =
                    instant_after(admin->alerts.findings.now.mono, FINDINGS_AFTERMATH_S * SEC_NS) };
        }
    }
}

/* A condition that is only held is not listed again, so two siblings cannot keep it alive for each other. */
void
flow_conditions_merge(struct flow_round *round, uint32_t what, const json_t *names)
{
    for (size_t i = 0; i < min_u64(json_array_size(names), RIB_LINKS_MAX); i++) {
        const struct span name = span_from_text(json_string_value(json_array_get(names, i)));
        if (NOTED(round->table, condition, name, .number = what)->since.ns == 0) {
            (void)note(round->table, what, name, round->now);
            NOTE(round->table, condition, name, .number = what)->held_until =
                instant_after(round->now, FINDINGS_AFTERMATH_S * SEC_NS);
        }
    }
}

static struct reason
stored_key_of(uint64_t what, struct span name)
{
    static const char *const words[] = { "cut off", "was covered", "flapping", "blames its cluster",
        "exports stopped" };
    struct reason key;
    reason_set(&key, "condition %s %.*s",
        what < FLOW_CUT_OFF ? finding_row((enum finding_kind)what)->id : words[what - FLOW_CUT_OFF],
        SPAN_ARGS(name));
    return key;
}

json_t *
flow_conditions_save(const struct flow_table *table, struct instant now)
{
    json_t *ages = json_object();
    NOTES_EACH (condition, condition, &table->notes.last) {
        const struct note_key *key = round_notes_key(condition);
        (void)json_object_set_new(ages, stored_key_of(key->number, key->name).text,
            admin_u64(instant_between(condition->since, now) / MS_NS));
    }
    return ages;
}

void
flow_conditions_restore(struct flow_table *table, struct span key, struct instant since)
{
    for (uint32_t what = 0; what < FLOW_CONDITION_COUNT; what++) {
        const struct reason start = stored_key_of(what, SPAN(""));
        if (span_starts_with(key, span_from_text(start.text))) {
            *NOTE(table, condition, span_after(key, strlen(start.text)), .number = what) =
                (struct condition){ since, .is_restored = true };
        }
    }
}
