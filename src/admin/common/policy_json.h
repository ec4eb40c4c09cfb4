/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_json.h - what there is to say of policies, as JSON: for mpregctl and for the admin interface alike.
 */
#ifndef ADMIN_POLICY_JSON_H
#define ADMIN_POLICY_JSON_H

#include <jansson.h>

#include "config/policy/policy_yaml_summary.h"
#include "policy/policy_explain.h"

/* {"errors": [{"file", "line", "column", "message", "hint"}], "warnings": [...]}, sorted. */
json_t *policy_json_errors(struct yaml_errors *errors);

/* {"function", "function_id", "version", "tags", ..., "ttl_seconds": null when no rule limits it}. */
json_t *policy_json_advertisement(const struct advertisement *out);

/* {"section", "direction", "rule", "match", "action", "rename", "options", "reason"}. */
json_t *policy_json_rule(const struct policy_rule_summary *rule);

struct policy_json_question {
    const struct policy_yaml *loaded;
    enum policy_subject subject;
    enum policy_direction direction;
    const struct advertisement
        *in; /* of a topic or service: as policy_test_advertisement() makes it */
    struct wall at;
    const json_t *unshares; /* the stored ones of the link's partner (unshares_json.h); or NULL */
    bool
        is_of_bridge; /* a copy whose unshare is not among those decides; else none does, as in a test */
};

/* The verdict and the rules that were tried, as ctl/common/ctl_explanation.h describes them. NULL: no memory. */
json_t *policy_json_explain(const struct policy_json_question *question, struct arena *arena);

/* The same, but "trace" replaces the text of `trace`. It has an item for each rule, and a tree of 10,000 would hold up a bridge. */
json_t *policy_json_explain_apart(
    const struct policy_json_question *question, struct arena *arena, struct buf *trace);

/* The texts of a policy file as {"text", "includes": [{"path", "text"}]}. */
json_t *policy_source_json(const struct policy_yaml *loaded);

/* Borrows from all three. What is missing is empty. */
struct policy_yaml_sent policy_source_json_read(const json_t *source, const char *name,
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX]);

#endif
