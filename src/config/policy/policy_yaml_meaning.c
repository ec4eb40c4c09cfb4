/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_meaning.c - keys of a rule that are right by themselves, but mean nothing in its direction, with its
 * action or beside its other keys.
 */
#include "config/policy/policy_yaml_parts.h"

void
policy_yaml_report_key(struct policy_yaml_loader *loader, const struct yaml_node *node,
    const char *message, const char *hint)
{
    YAML_FAIL(loader->errors, node->key, "%s", message);
    yaml_errors_hint(loader->errors, "%s", hint);
}

void
policy_yaml_report_in_reject(
    struct policy_yaml_loader *loader, const struct yaml_node *node, const char *message)
{
    if (message != NULL) {
        YAML_FAIL(loader->errors, node->key, "%s", message);
    } else {
        YAML_FAIL(
            loader->errors, node->key, "%s is not allowed in a rejecting rule", node->key->text);
    }
    yaml_errors_hint(loader->errors, "remove '%s', or write action: accept", node->key->text);
}

/* One error is reported, even where both the action and the direction speak against the key. */
static void
check_transit(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_subject subject, enum policy_direction direction)
{
    const struct yaml_node *transit = yaml_find(rule->yaml, "transit");
    if (transit != NULL && direction == POLICY_IMPORT) {
        YAML_FAIL(loader->errors, transit->key,
            "transit is not allowed on import: imported %s are never from the own cluster",
            policy_subject_name(subject));
        yaml_errors_hint(
            loader->errors, "remove it; match.origin and match.path select federations");
    } else if (transit != NULL && rule->action == POLICY_YAML_REJECT) {
        YAML_FAIL(loader->errors, transit->key,
            "transit is not allowed in a rejecting rule, which applies to %s in transit anyway",
            policy_subject_name(subject));
        yaml_errors_hint(loader->errors, "remove 'transit', or write action: accept");
    }
}

static void
check_set(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_subject subject, enum policy_direction direction)
{
    const struct yaml_node *set = yaml_find(rule->yaml, "set");
    const struct yaml_node *weight = yaml_find(rule->set.yaml, "weight");
    if (set != NULL && rule->action == POLICY_YAML_REJECT) {
        policy_yaml_report_in_reject(loader, set, NULL);
    }
    if (weight != NULL && subject == POLICY_FUNCTIONS && direction == POLICY_EXPORT &&
        rule->action == POLICY_YAML_ACCEPT) {
        policy_yaml_report_key(loader, weight,
            "weight is not allowed on export: the caller's bridge splits calls",
            "write it into the import rules of the partner");
    }
}

static bool
is_time(const struct yaml_node *node, struct wall *time)
{
    return node != NULL && node->kind == YAML_SCALAR && !node->faulty &&
           value_read_time(node->text, time) == VALUE_OK;
}

static void
check_valid(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule)
{
    const struct yaml_node *valid = rule->valid.yaml;
    if (!policy_yaml_is_mapping(valid)) {
        return;
    }
    const struct yaml_node *from = yaml_find(valid, "from");
    const struct yaml_node *until = yaml_find(valid, "until");
    struct wall begin;
    struct wall end;
    if (from == NULL && until == NULL) {
        policy_yaml_report_key(loader, valid, "valid has neither from nor until",
            "give it at least one of them: valid: {until: 2027-01-01}");
    } else if (is_time(from, &begin) && is_time(until, &end) && end.ns <= begin.ns) {
        YAML_FAIL(loader->errors, until, "valid.until: %s is not later than valid.from, %s",
            value_quote(until->text).text, value_quote(from->text).text);
        yaml_errors_hint(loader->errors, "a rule applies from `from` on and ends at `until`");
    }
}

void
policy_yaml_check_direction(struct policy_yaml_loader *loader, const struct yaml_node *node,
    const char *kind, const char *example)
{
    const struct yaml_node *exported = yaml_find(node, "export");
    const struct yaml_node *imported = yaml_find(node, "import");
    if (policy_yaml_is_mapping(node) && exported != NULL && imported != NULL) {
        YAML_FAIL(loader->errors, imported->key, "%s %s has export or import, not both",
            kind[0] == 'a' ? "an" : "a", kind);
        yaml_errors_hint(loader->errors, "write two %ss", kind);
    } else if (policy_yaml_is_mapping(node) && exported == NULL && imported == NULL) {
        YAML_FAIL(loader->errors, node, "this %s has neither export nor import", kind);
        yaml_errors_hint(loader->errors, "add one of them%s", example);
    }
}

enum policy_subject
policy_yaml_subject_of(const struct yaml_node *question)
{
    enum policy_subject subject = POLICY_SERVICES;
    while (subject != POLICY_FUNCTIONS &&
           yaml_find(question, policy_subject_noun(subject)) == NULL &&
           yaml_find(yaml_find(question, "as"), policy_subject_noun(subject)) == NULL) {
        subject--;
    }
    return subject;
}

static bool
is_key_of(const char *key, enum policy_subject subject)
{
    static const char *const common[] = { "origin", "path", "at", "except", "as", "action", "rule",
        "reason" };
    if (span_is_one_of(span_from_text(key), common, COUNT_OF(common))) {
        return true;
    }
    bool of_topics = strcmp(key, "topic") == 0 || strcmp(key, "replies") == 0;
    return subject == (of_topics                        ? POLICY_TOPICS
                          : strcmp(key, "service") == 0 ? POLICY_SERVICES
                                                        : POLICY_FUNCTIONS);
}

void
policy_yaml_check_subject(
    struct policy_yaml_loader *loader, const struct yaml_node *node, enum policy_subject subject)
{
    node = policy_yaml_is_mapping(node) ? node->first : NULL;
    for (; node != NULL; node = node->next) {
        if (!is_key_of(node->key->text, subject)) {
            YAML_FAIL(loader->errors, node->key, "%s does not apply to a %s",
                value_quote(node->key->text).text, policy_subject_noun(subject));
        }
    }
}

void
policy_yaml_check_import_limits(struct policy_yaml_loader *loader)
{
    const struct yaml_node *limits =
        loader->file.sections[POLICY_FUNCTIONS].sides[POLICY_IMPORT].limits.yaml;
    if (policy_yaml_is_mapping(limits) && limits->count == 0) {
        policy_yaml_report_key(loader, limits, "import.limits is empty",
            "add a limit, such as functions: {max: 10000}, or remove it");
    }
}

/* What is allowed, but has no effect. */
static void
check_effect(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_direction direction)
{
    const struct yaml_node *preference = yaml_find(rule->set.yaml, "preference");
    const struct yaml_node *reason = yaml_find(rule->yaml, "reason");
    if (preference != NULL && direction == POLICY_EXPORT && rule->action != POLICY_YAML_REJECT) {
        YAML_WARN(loader->errors, preference->key,
            "preference has no effect on export: it is never sent");
        yaml_errors_hint(loader->errors, "set cost, which the partner sees");
    }
    if (reason != NULL && rule->reason != NULL && rule->action == POLICY_YAML_ACCEPT) {
        YAML_WARN(loader->errors, reason->key,
            "reason has no effect in an accepting rule: it is shown when a rule rejects");
    }
}

void
policy_yaml_check_meaning(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_subject subject, enum policy_direction direction)
{
    if (!policy_yaml_is_mapping(rule->yaml)) {
        return;
    }
    check_transit(loader, rule, subject, direction);
    check_set(loader, rule, subject, direction);
    policy_yaml_check_actions(loader, rule, subject, direction);
    check_valid(loader, rule);
    check_effect(loader, rule, direction);
}
