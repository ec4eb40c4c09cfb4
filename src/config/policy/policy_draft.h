/* SPDX-License-Identifier: Apache-2.0 */
/* policy_draft.h - writes a new rule as one line of YAML, which yaml_edit() can insert. */
#ifndef CONFIG_POLICY_POLICY_DRAFT_H
#define CONFIG_POLICY_POLICY_DRAFT_H

#include "base/reason.h"
#include "config/policy/policy_yaml.h"
#include "config/yaml/yaml_scalar.h"

/* Without `pattern` and `origin`, all of `model` is copied. Texts but the id may be NULL. */
struct policy_draft {
    enum policy_subject subject;
    const char *id;
    const char *pattern; /* without captures */
    const char *origin;  /* all names of this federation, in transit */
    const char *prefix;  /* before the names */
    const char *keep;    /* keep.for */
    bool replies;
    enum policy_action action;
    /* A rule whose other keys are copied, with variables and definitions unexpanded; or NULL. */
    const struct yaml_node *model;
};

/* Append the rule. */
void policy_draft_write(const struct policy_draft *draft, struct buf *out);

/*
 * Append any part of a policy in flow style, behind its key if it has one. `style` is for texts
 * with $ or a leading @: with YAML_STYLE_CANONICAL they remain variables and definitions.
 */
void policy_draft_write_node(const struct yaml_node *node, enum yaml_style style, struct buf *out);

/* Append a value of a rule. A leading @ is doubled, since it would name a definition. */
void policy_draft_write_text(const char *text, struct buf *out);

/* A pattern as the options take it: {x} becomes *, and {x**} becomes **. */
struct reason policy_draft_without_captures(struct span pattern);

/* math.* with the prefix eu. becomes the pattern math.{part1} and the template eu.math.{part1}. */
struct policy_renaming {
    struct reason match;
    struct reason template;
};
struct policy_renaming policy_draft_renaming(const char *pattern, const char *prefix);

/* The prefix that a rule gives each name; empty if it keeps the names. false: it renames in another way. */
MUST_CHECK bool policy_draft_find_prefix(
    const struct policy_rule_source *rule, struct reason *prefix);

/* Whether a node that was read unexpanded, or one below it, has a variable. The node may be NULL. */
bool policy_draft_has_variable(const struct yaml_node *node);

/* The same for a definition, but the node must exist. */
bool policy_draft_has_definition(const struct yaml_node *node);

#endif
