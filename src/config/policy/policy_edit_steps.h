/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_edit_steps.h - the single edits of a policy's text, from which policy_edit.c builds a change.
 *
 * Each step loads the policy again, so pointers to rules do not outlive one.
 */
#ifndef CONFIG_POLICY_POLICY_EDIT_STEPS_H
#define CONFIG_POLICY_POLICY_EDIT_STEPS_H

#include "config/policy/policy_edit.h"

struct editing {
    struct policy_edit *edit;
    struct policy_scope scope;
    struct policy_cluster cluster; /* of a share, whose `scope` has none */
    struct policy_edit_terms terms;
    const char *stored_id; /* of an unshare's new rule; NULL: one is chosen */
    struct arena arena;
    bool may_rename;     /* the rules in use have the wanted prefix already */
    bool keeps_comments; /* a step fails if it would remove one */
    struct buf value;    /* of the next step */
};

static inline uint32_t
rule_count(const struct editing *editing)
{
    return policy_scope_rules(&editing->scope, editing->edit->loaded).count;
}

static inline const struct policy_rule_source *
rule_at(const struct editing *editing, uint32_t rule)
{
    return &policy_scope_rules(&editing->scope, editing->edit->loaded).items[rule];
}

static inline const struct yaml_node *
node_at(const struct editing *editing, uint32_t rule)
{
    return policy_scope_rule_node(&editing->scope, editing->edit->loaded, rule);
}

/* Without a line, since the steps move rules, and their text may never be written. */
struct reason editing_name_rule(const struct policy_rule_source *rule);

void editing_list_rule(const struct editing *editing, uint32_t rule, struct reason *list);

bool editing_refuse(const struct editing *editing, uint32_t rule, const char *what);

/*
 * Apply yaml_edit() at the place of a rule, followed by the path `below`. The place rule_count() is the end of the policy's own
 * file. false: the policy is as before, and the remark says why.
 */
bool editing_step(struct editing *editing, uint32_t rule, const char *below, const char *value);

/* Apply editing_step() with editing->value. */
bool editing_step_with_value(struct editing *editing, uint32_t rule, const char *below);

/* Insert a rule for the scope at `place`. */
bool editing_insert_rule(
    struct editing *editing, uint32_t place, enum policy_action action, const char *prefix);

/* Whether the rule's conditions, as written, depend on a variable or a definition. */
bool editing_has_reference(const struct editing *editing, uint32_t rule);

/*
 * Insert a copy of a rule at `place`: for the scope and with `prefix`, or whole if that
 * is NULL. Variables and definitions stay as written, so that the copy follows their changes.
 */
bool editing_copy_rule(struct editing *editing, uint32_t rule, uint32_t place, const char *prefix);

/* Move a rule up to `place`. It is only copied if its comments, anchors or file would be lost. */
bool editing_raise_rule(struct editing *editing, uint32_t rule, uint32_t place);

#endif
