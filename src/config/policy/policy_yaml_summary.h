/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_summary.h - the rules of a policy as short texts for people.
 *
 * The texts are made from the YAML tree, so a new key of a rule appears in them without further work.
 */
#ifndef CONFIG_POLICY_POLICY_YAML_SUMMARY_H
#define CONFIG_POLICY_POLICY_YAML_SUMMARY_H

#include "config/policy/policy_yaml.h"

/* A text that the rule lacks is empty. */
struct policy_rule_summary {
    struct policy_rule_summary *next;
    enum policy_subject subject;
    enum policy_direction direction;
    uint32_t index; /* POLICY_NO_RULE: the default, which rejects the rest */
    enum policy_action action;
    struct span id;
    struct span match; /* "billing.*, pay.*; tags.any: public; transit: true" */
    struct span rename;
    struct span options; /* "rate: 500/s; cache.for: 10s" */
    struct span reason;
    struct policy_period valid;
    bool is_copy; /* of a stored unshare, so it decides nothing; for the caller to set */
};

/*
 * List all rules in the order in which they are tried. Each direction ends with its default. A direction of topics or services is
 * left out if it has no rule. `loaded` must not be compacted. The list lives in `arena`. NULL: no memory.
 */
MUST_CHECK struct policy_rule_summary *policy_yaml_summarize(
    const struct policy_yaml *loaded, struct arena *arena);

#endif
