/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_rules.c - see ledger_rules.h. */
#include "admin/usage/ledger_rules.h"

#include "host/link/link.h"
#include "policy/pattern.h"

#define PPM 1000000u

static bool
selects(const struct config_alert *rule, const struct usage_row *row)
{
    return (rule->link_count == 0 ||
               span_is_one_of(session_name_link(row->key.link), rule->links, rule->link_count)) &&
           (rule->function_count == 0 ||
               pattern_match_any(
                   rule->patterns, (uint32_t)rule->function_count, row->key.function, NULL));
}

const struct config_alert *
ledger_rules_next(const struct usage *usage, const struct usage_row *row,
    enum config_condition when, const struct config_alert *after)
{
    const struct config_alerts *config = usage->admin->alerts.config;
    size_t count = config != NULL && config->enabled ? config->rule_count : 0;
    for (size_t i = after == NULL ? 0 : (size_t)(after - config->rules) + 1; i < count; i++) {
        if (config->rules[i].when == when && selects(&config->rules[i], row)) {
            return &config->rules[i];
        }
    }
    return NULL;
}

uint64_t
ledger_rules_p95_ns(const struct usage_group *group, enum latency_part part)
{
    struct latency periods[LINK_SESSIONS_MAX * COUNT_OF(group->rows[0]->latency)];
    size_t count = 0;
    for (size_t i = 0; i < group->count; i++) {
        for (size_t period = 0; period < COUNT_OF(group->rows[i]->latency); period++) {
            periods[count++] = group->rows[i]->latency[period];
        }
    }
    return count == 0 ? 0 : latency_percentile_ns(periods, count, part, 95);
}

bool
ledger_rules_is_missed(const struct config_alert *rule, const struct usage_group *group)
{
    const struct usage_sums *recent = &group->recent;
    if (rule->when == CONDITION_LATENCY) {
        return ledger_rules_p95_ns(group, LATENCY_TOTAL) > rule->limit_value;
    }
    return (usage_sums_judged(recent) - recent->failed - recent->refused) * PPM <
           usage_sums_judged(recent) * rule->limit_value;
}
