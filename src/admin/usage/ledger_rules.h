/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_rules.h - the alert rules that set a success rate or a latency for functions.
 *
 * A rule that selects a function replaces the comparison with the function's own past, for its errors or for its speed.
 * So one outage raises one alert, and an operator can also allow more errors than the baseline would.
 */
#ifndef ADMIN_USAGE_LEDGER_RULES_H
#define ADMIN_USAGE_LEDGER_RULES_H

#include "admin/usage/usage_partner.h"
#include "config/config_alerts.h"

/* The next rule after `after` (NULL: the first) that has this condition and selects the row's function; or NULL. */
const struct config_alert *ledger_rules_next(const struct usage *usage, const struct usage_row *row,
    enum config_condition when, const struct config_alert *after);

/* Whether the group's recent calls miss the rule's limit. */
bool ledger_rules_is_missed(const struct config_alert *rule, const struct usage_group *group);

/* The p95 of the group's recent calls. */
uint64_t ledger_rules_p95_ns(const struct usage_group *group, enum latency_part part);

#endif
