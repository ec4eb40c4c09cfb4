/* SPDX-License-Identifier: Apache-2.0 */
/* config_discovery.c - the engine gets the rules as JSON, as it does from namespace_policy_apply. */
#include "config/config_discovery.h"

#include <string.h>

#include "config/config_common.h"

/* ---- Keys ---- */

const struct yaml_choice config_scopes[] = { { .name = "local" }, { .name = "zone" },
    { .name = "region" }, { .name = "global" }, { .name = NULL } };

const char *
config_check_scope(const char *text)
{
    return function_is_scope(span_from_text(text))
               ? NULL
               : "is no scope; write local, zone, region or global";
}

static const char *
check_wide_scope(const char *text)
{
    bool wide = strcmp(text, "region") == 0 || strcmp(text, "global") == 0;
    return wide ? NULL : "is no scope of a resolver; write region or global";
}

/* 0: it is NULL, or no time. */
static struct wall
read_time(const char *text)
{
    struct wall time;
    return text != NULL && value_read_time(text, &time) == VALUE_OK ? time : (struct wall){ 0 };
}

static const char *
check_time(const char *text)
{
    return read_time(text).ns > 0 ? NULL : "is not a time; write 2027-01-31T12:00:00Z";
}

static const struct yaml_choice window_summaries[] = {
    { "as_rule", CONFIG_WINDOW_AS_RULE },
    { "allow", CONFIG_WINDOW_ALLOWS },
    { "deny", CONFIG_WINDOW_DENIES },
    { NULL, 0 },
};

static const struct yaml_key window_keys[] = {
    YAML_TEXT(struct config_window, starts_at, "starts_at", .names_item = true, .required = true,
        .check = check_time, .free_text = true),
    YAML_TEXT(struct config_window, ends_at, "ends_at", .check = check_time, .free_text = true),
    YAML_TEXTS(struct config_window, scopes, scope_count, "export_scopes", .or_one = true,
        .max = LIST_COUNT_MAX, .check = config_check_scope, .choices = config_scopes),
    YAML_CHOICE(
        struct config_window, summaries, window_summaries, "summaries", .fallback = "as_rule"),
};
static const struct yaml_shape window_shape =
    YAML_SHAPE(struct config_window, window_keys, "this window", .on_reload = YAML_RESTART);

static const struct yaml_key rule_keys[] = {
    YAML_TEXT(struct config_namespace_rule, name, "namespace", .names_item = true, .required = true,
        .check = config_check_label),
    YAML_TEXTS(struct config_namespace_rule, owners, owner_count, "owners", .or_one = true,
        .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_TEXTS(struct config_namespace_rule, viewers, viewer_count, "visibility", .or_one = true,
        .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_TEXTS(struct config_namespace_rule, tenants, tenant_count, "visibility_tenants",
        .or_one = true, .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_BOOLEAN(struct config_namespace_rule, allow_summaries, "allow_summaries"),
    YAML_TEXTS(struct config_namespace_rule, scopes, scope_count, "export_scopes", .or_one = true,
        .max = LIST_COUNT_MAX, .check = config_check_scope, .choices = config_scopes),
    YAML_GROUPS(struct config_namespace_rule, windows, window_count, &window_shape,
        "cutover_windows", .max = NAMESPACE_WINDOWS_MAX),
    YAML_TEXT(struct config_namespace_rule, version, "policy_version", .check = config_check_label),
};
static const struct yaml_shape rule_shape =
    YAML_SHAPE(struct config_namespace_rule, rule_keys, "this rule", .on_reload = YAML_RESTART);

static const struct yaml_key policy_keys[] = {
    YAML_BOOLEAN(struct config_namespace_policy, enabled, "enabled"),
    YAML_BOOLEAN(
        struct config_namespace_policy, default_allow, "default_allow", .fallback = "true"),
    YAML_GROUPS(struct config_namespace_policy, rules, rule_count, &rule_shape, "rules",
        .max = NAMESPACE_RULES_MAX),
};
static const struct yaml_shape policy_shape = YAML_SHAPE(
    struct config_namespace_policy, policy_keys, "discovery.policy", .on_reload = YAML_RESTART);

#define NO_CREDENTIALS                                                                             \
    "a node does not authenticate clients; give each tenant a node with its own default"

static const struct yaml_stray tenant_strays[] = {
    { "credentials", NO_CREDENTIALS },
    { "header", NO_CREDENTIALS },
    { NULL, NULL },
};
static const struct yaml_key tenant_keys[] = {
    YAML_BOOLEAN(struct config_tenants, enabled, "enabled"),
    YAML_BOOLEAN(struct config_tenants, from_request, "from_request", .fallback = "true"),
    YAML_TEXT(struct config_tenants, fallback, "default", .check = config_check_label),
};
static const struct yaml_shape tenant_shape =
    YAML_SHAPE(struct config_tenants, tenant_keys, "discovery.tenants", .strays = tenant_strays,
        .shorthand = &tenant_keys[0], .on_reload = YAML_RESTART);

static const struct yaml_key limit_keys[] = {
    YAML_NUMBER(struct config_discovery_limit, requests, "requests", .max = 1000000),
    YAML_DURATION(struct config_discovery_limit, window_ns, "window", .fallback = "1m",
        .min = MS_NS, .max = 3600 * SEC_NS),
};
static const struct yaml_shape limit_shape = YAML_SHAPE(
    struct config_discovery_limit, limit_keys, "discovery.rate_limit", .on_reload = YAML_RESTART);

static const struct yaml_key export_keys[] = {
    YAML_BOOLEAN(struct config_summary_export, enabled, "enabled"),
    YAML_DURATION(struct config_summary_export, interval_ns, "interval", .fallback = "30s",
        .min = 10 * MS_NS),
    YAML_DURATION(struct config_summary_export, ttl_ns, "ttl", .fallback = "2m"),
    YAML_TEXT(struct config_summary_export, scope, "scope", .fallback = "global",
        .check = config_check_scope, .choices = config_scopes),
    YAML_BOOLEAN(struct config_summary_export, unscoped, "unscoped", .fallback = "true"),
    YAML_TEXTS(struct config_summary_export, namespaces, namespace_count, "namespaces",
        .or_one = true, .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_DURATION(struct config_summary_export, hold_down_ns, "hold_down"),
    YAML_DURATION(struct config_summary_export, backlog_ns, "backlog"),
    YAML_NUMBER(struct config_summary_export, backlog_count, "backlog_messages", .fallback = "100",
        .max = BACKLOG_COUNT_MAX),
};
static const struct yaml_shape export_shape = YAML_SHAPE(struct config_summary_export, export_keys,
    "discovery.summary_export", .shorthand = &export_keys[0], .on_reload = YAML_RESTART);

static const struct yaml_key resolver_keys[] = {
    YAML_BOOLEAN(struct config_summary_resolver, enabled, "enabled"),
    YAML_TEXTS(struct config_summary_resolver, scopes, scope_count, "scopes", .or_one = true,
        .check = check_wide_scope),
    YAML_TEXTS(struct config_summary_resolver, namespaces, namespace_count, "namespaces",
        .or_one = true, .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
};
static const struct yaml_shape resolver_shape =
    YAML_SHAPE(struct config_summary_resolver, resolver_keys, "discovery.summary_resolver",
        .shorthand = &resolver_keys[0], .on_reload = YAML_RESTART);

static const struct yaml_stray discovery_strays[] = {
    { "resolver",
        "a node has no resolver mode: it answers queries from its catalog, which needs no cache" },
    { "dns_gateway",
        "a node has no DNS gateway; an MPREG server in the cluster can serve its records" },
    { NULL, NULL },
};
static const struct yaml_key discovery_keys[] = {
    YAML_GROUP(struct config_discovery, policy, &policy_shape, "policy"),
    YAML_GROUP(struct config_discovery, tenants, &tenant_shape, "tenants"),
    YAML_GROUP(struct config_discovery, rate_limit, &limit_shape, "rate_limit"),
    YAML_GROUP(struct config_discovery, summary_export, &export_shape, "summary_export"),
    YAML_GROUP(struct config_discovery, summary_resolver, &resolver_shape, "summary_resolver"),
};
const struct yaml_shape config_discovery_shape =
    YAML_SHAPE(struct config_discovery, discovery_keys, "discovery", .strays = discovery_strays);

/* ---- Cross checks ---- */

static void
check_rule(const struct config_namespace_policy *policy, const struct config_namespace_rule *rule,
    struct yaml_errors *errors)
{
    for (const struct config_namespace_rule *before = policy->rules; before < rule; before++) {
        if (config_both_equal(rule->name, before->name)) {
            YAML_FAIL(errors, rule->yaml, "namespace '%s' has two rules; the first is in line %u",
                rule->name, yaml_place(before->yaml).line);
            break;
        }
    }
    for (size_t i = 0; i < rule->window_count; i++) {
        const struct config_window *window = &rule->windows[i];
        if (window->ends_at != NULL &&
            read_time(window->ends_at).ns <= read_time(window->starts_at).ns) {
            YAML_FAIL(errors, yaml_find(window->yaml, "ends_at"), "ends_at is not after starts_at");
        }
    }
}

void
config_discovery_check(const struct config_discovery *config, struct yaml_errors *errors)
{
    const struct config_namespace_policy *policy = &config->policy;
    for (size_t i = 0; i < policy->rule_count; i++) {
        check_rule(policy, &policy->rules[i], errors);
    }
    if (policy->rule_count > 0 && yaml_find(policy->yaml, "enabled") == NULL) {
        YAML_WARN(errors, policy->yaml, "discovery.policy has rules, but is not enabled");
        yaml_errors_hint(errors, "write enabled: true");
    }
    const struct config_summary_export *export = &config->summary_export;
    if (export->enabled && export->ttl_ns <= export->interval_ns) {
        YAML_FAIL(
            errors, export->yaml, "discovery.summary_export: ttl must be longer than interval");
    }
}

/* ---- For the engine ---- */

static bool
write_rule(
    struct json_writer *writer, const struct config_namespace_rule *from, struct yaml_doc *doc)
{
    struct namespace_window windows[NAMESPACE_WINDOWS_MAX];
    struct namespace_rule rule = {
        .namespace = span_from_text(from->name),
        .allow_summaries = from->allow_summaries,
        .windows = windows,
        .window_count = (uint32_t)from->window_count,
        .policy_version = span_from_text(from->version),
    };
    bool whole = yaml_doc_texts(doc, from->owners, from->owner_count, &rule.owners) &&
                 yaml_doc_texts(doc, from->viewers, from->viewer_count, &rule.visibility) &&
                 yaml_doc_texts(doc, from->tenants, from->tenant_count, &rule.visibility_tenants) &&
                 yaml_doc_texts(doc, from->scopes, from->scope_count, &rule.export_scopes);
    for (size_t i = 0; whole && i < from->window_count; i++) {
        const struct config_window *window = &from->windows[i];
        windows[i] = (struct namespace_window){
            .starts_at = read_time(window->starts_at),
            .ends_at = read_time(window->ends_at),
            .has_end = window->ends_at != NULL,
            .allow_summaries = window->summaries == CONFIG_WINDOW_ALLOWS,
            .has_allow_summaries = window->summaries != CONFIG_WINDOW_AS_RULE,
        };
        whole = yaml_doc_texts(doc, window->scopes, window->scope_count, &windows[i].export_scopes);
    }
    if (whole) {
        namespace_rule_write(writer, &rule);
    }
    return whole;
}

/* Empty: no memory. */
static struct span
write_rules(const struct config_namespace_policy *policy, struct yaml_doc *doc)
{
    struct mem mem;
    struct buf out;
    bool whole = true;
    mem_init(&mem, 2 * MESSAGE_SIZE_MAX);
    buf_init(&out, &mem, MESSAGE_SIZE_MAX);
    struct json_writer writer = json_write_into(&out);
    json_begin_array(&writer);
    for (size_t i = 0; whole && i < policy->rule_count; i++) {
        whole = write_rule(&writer, &policy->rules[i], doc);
    }
    json_end_array(&writer);
    struct span rules = whole && !out.overflowed ? yaml_doc_copy(doc, buf_span(&out)) : SPAN_NONE;
    buf_destroy(&out);
    return rules;
}

bool
config_discovery_engine(
    const struct config_discovery *config, struct yaml_doc *doc, struct discovery_config *engine)
{
    const struct config_summary_export *export = &config->summary_export;
    const struct config_summary_resolver *resolver = &config->summary_resolver;
    *engine = (struct discovery_config){
        .policy = {
            .rules = write_rules(&config->policy, doc),
            .enabled = config->policy.enabled,
            .has_enabled = true,
            .default_allow = config->policy.default_allow,
            .has_default_allow = true,
        },
        .tenants = {
            .enabled = config->tenants.enabled,
            .by_request = config->tenants.from_request,
            .tenant_id = span_from_text(config->tenants.fallback),
        },
        .rate_limit = { config->rate_limit.requests, config->rate_limit.window_ns },
        .summary_export = {
            .enabled = export->enabled,
            .unscoped = export->unscoped,
            .interval_ns = export->interval_ns,
            .ttl_ns = export->ttl_ns,
            .hold_down_ns = export->hold_down_ns,
            .backlog_ns = export->backlog_ns,
            .backlog_count = export->backlog_count,
            .scope = span_from_text(export->scope),
        },
        .summary_cache.enabled = resolver->enabled,
    };
    return engine->policy.rules.size > 0 &&
           yaml_doc_texts(doc, export->namespaces, export->namespace_count,
               &engine->summary_export.namespaces) &&
           yaml_doc_texts(
               doc, resolver->scopes, resolver->scope_count, &engine->summary_cache.scopes) &&
           yaml_doc_texts(doc, resolver->namespaces, resolver->namespace_count,
               &engine->summary_cache.namespaces);
}
