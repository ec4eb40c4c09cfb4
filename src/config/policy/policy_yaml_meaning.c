/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_meaning.c - keys of a rule that are right by themselves, but mean nothing in its direction, with its
 * action or beside its other keys.
 */
#include "config/policy/policy_yaml_parts.h"

/* A key that only some rules may have; each text is what is wrong and what to do, NULL: nothing. */
struct restriction {
    const char *key;
    const char *on_reject;
    const char *on_import;
    const char *on_import_hint;
};

static const struct restriction restrictions[] = {
    { "transit",
        "transit is not allowed in a rejecting rule, which applies to functions in transit anyway",
        "transit is not allowed on import: imported functions are never from the own cluster",
        "remove it; match.origin and match.path select federations" },
    { "set", "set is not allowed in a rejecting rule", NULL, NULL },
    { "merge", "merge is not allowed in a rejecting rule: rejected functions get no name",
        "merge is not allowed on import: of several functions with one name, one is used",
        "remove it; set.preference decides which" },
    { "limits", "limits are not allowed in a rejecting rule: rejected functions are not called",
        NULL, NULL },
    { "retry", "retry is not allowed in a rejecting rule: rejected functions are not called", NULL,
        NULL },
    { "cache", "cache is not allowed in a rejecting rule: rejected functions are not called", NULL,
        NULL },
    { "compression",
        "compression is not allowed in a rejecting rule: rejected functions are not called", NULL,
        NULL },
};

static void
report(struct policy_yaml_loader *loader, const struct yaml_node *node, const char *message,
    const char *hint)
{
    YAML_FAIL(loader->errors, node->key, "%s", message);
    yaml_errors_hint(loader->errors, "%s", hint);
}

/* A fault is said once, even where both the action and the direction speak against the key. */
static void
check_restrictions(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_direction direction)
{
    for (size_t i = 0; i < COUNT_OF(restrictions); i++) {
        const struct restriction *restriction = &restrictions[i];
        const struct yaml_node *node = yaml_find(rule->yaml, restriction->key);
        if (node == NULL) {
            continue;
        }
        if (restriction->on_import != NULL && direction == POLICY_IMPORT) {
            report(loader, node, restriction->on_import, restriction->on_import_hint);
        } else if (rule->action == POLICY_YAML_REJECT) {
            YAML_FAIL(loader->errors, node->key, "%s", restriction->on_reject);
            yaml_errors_hint(
                loader->errors, "remove '%s', or write action: accept", restriction->key);
        }
    }
}

/* A rule of a section has the same keys in both directions. */
static void
check_section_rule(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule)
{
    static const char *const of_accepting[] = { "set", "merge", "replies", "limits", "keep" };
    for (size_t i = 0; rule->action == POLICY_YAML_REJECT && i < COUNT_OF(of_accepting); i++) {
        const struct yaml_node *node = yaml_find(rule->yaml, of_accepting[i]);
        if (node != NULL) {
            YAML_FAIL(loader->errors, node->key, "%s is not allowed in a rejecting rule",
                of_accepting[i]);
            yaml_errors_hint(
                loader->errors, "remove '%s', or write action: accept", of_accepting[i]);
        }
    }
}

/* Check the keys of a rule that accepts functions for export. */
static void
check_exporting(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule)
{
    const struct yaml_node *merge = yaml_find(rule->yaml, "merge");
    const struct yaml_node *retry = yaml_find(rule->yaml, "retry");
    const struct yaml_node *weight = yaml_find(rule->set.yaml, "weight");
    if (merge != NULL && yaml_find(rule->set.yaml, "function") == NULL) {
        report(loader, merge,
            "merge needs set.function: without it, each function keeps its own name",
            "add set.function, or remove 'merge'");
    }
    /* Who calls tries again. */
    if (retry != NULL) {
        report(loader, retry, "retry is not allowed on export: the caller's bridge repeats calls",
            "write it into the import rules of the far side, or tag the function 'idempotent'");
    }
    if (weight != NULL) {
        report(loader, weight, "weight is not allowed on export: the caller's bridge splits calls",
            "write it into the import rules of the far side");
    }
}

static void
check_cache(struct policy_yaml_loader *loader, const struct policy_yaml_cache *cache,
    enum policy_direction direction)
{
    if (!policy_yaml_is_mapping(cache->yaml)) {
        return;
    }
    const struct yaml_node *size = yaml_find(cache->yaml, "size");
    const struct yaml_node *purge_on = yaml_find(cache->yaml, "purge_on");
    if (size != NULL && direction == POLICY_EXPORT) {
        report(loader, size,
            "cache.size is not allowed on export: the caller's bridge stores answers",
            "write it into the partner's import rule");
    }
    if (purge_on != NULL && direction == POLICY_IMPORT) {
        report(loader, purge_on,
            "cache.purge_on is not allowed on import: the function's owner knows when it changes",
            "write it into the partner's export rule");
    }
    if (cache->stale_ns > 0 && cache->stale_ns < cache->for_ns) {
        YAML_WARN(loader->errors, yaml_find(cache->yaml, "stale")->key,
            "cache.stale is shorter than cache.for, so it allows no older answer");
        yaml_errors_hint(loader->errors, "both are the whole age of an answer; raise 'stale'");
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
        report(loader, valid, "valid has neither from nor until",
            "give it at least one of them: valid: {until: 2027-01-01}");
    } else if (is_time(from, &begin) && is_time(until, &end) && end.ns <= begin.ns) {
        YAML_FAIL(loader->errors, until, "valid.until: %s is not later than valid.from, %s",
            value_quote(until->text).text, value_quote(from->text).text);
        yaml_errors_hint(loader->errors, "a rule applies from `from` on and ends at `until`");
    }
}

static void
check_limits(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_subject subject)
{
    const struct yaml_node *limits = rule->limits.yaml;
    if (!policy_yaml_is_mapping(limits)) {
        return;
    }
    const struct yaml_node *burst = yaml_find(limits, "burst");
    if (limits->count == 0) {
        report(loader, limits, "limits is empty",
            subject == POLICY_FUNCTIONS ? "add a limit, such as in_flight: 200, or remove it"
                                        : "add a limit, such as rate: 500/s, or remove it");
    } else if (burst != NULL && yaml_find(limits, "rate") == NULL) {
        report(loader, burst, "burst needs a rate",
            "add a rate, such as rate: 500/s, or remove 'burst'");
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
    static const char *const common[] = { "at", "except", "as", "action", "rule", "reason" };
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
        report(loader, limits, "import.limits is empty",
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
    if (direction == POLICY_IMPORT && rule->keep.yaml != NULL && rule->limits.rate.count > 0) {
        YAML_WARN(loader->errors, yaml_find(rule->yaml, "keep")->key,
            "limits.rate drops the publications of a backlog that arrive faster");
        yaml_errors_hint(loader->errors, "remove limits.rate: keep.rate delays them instead");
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
    if (subject == POLICY_FUNCTIONS) {
        check_restrictions(loader, rule, direction);
        check_cache(loader, &rule->cache, direction);
        if (direction == POLICY_EXPORT && rule->action == POLICY_YAML_ACCEPT) {
            check_exporting(loader, rule);
        }
    } else {
        check_section_rule(loader, rule);
    }
    check_valid(loader, rule);
    check_limits(loader, rule, subject);
    check_effect(loader, rule, direction);
}
