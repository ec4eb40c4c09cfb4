/* SPDX-License-Identifier: Apache-2.0 */
/* config_alerts.c - rules of alerts: each condition has a limit of its own kind. */
#include "config/config_alerts.h"

#include <assert.h>
#include <string.h>

#include "config/config_common.h"
#include "config/config_link.h"
#include "config/value/suggest.h"
#include "config/yaml/yaml_load.h"
#include "core/limits.h"
#include "core/member/prune.h"
#include "policy/pattern.h"

#define PPM_A_PERCENT 10000u

static const struct yaml_choice conditions[] = {
    { "link_down", CONDITION_LINK_DOWN },
    { "availability", CONDITION_AVAILABILITY },
    { "divergence", CONDITION_DIVERGENCE },
    { "certificate", CONDITION_CERTIFICATE },
    { "failures", CONDITION_FAILURES },
    { "prunes", CONDITION_PRUNES },
    { "siblings", CONDITION_SIBLINGS },
    { "success_rate", CONDITION_SUCCESS_RATE },
    { "latency", CONDITION_LATENCY },
    { NULL, 0 },
};
static_assert(COUNT_OF(conditions) == CONDITION_COUNT + 1, "each condition has a name");

const char *
config_condition_name(enum config_condition condition)
{
    return conditions[condition].name;
}

static const struct config_alert default_rules[] = {
    { .name = "link-down",
        .when = CONDITION_LINK_DOWN,
        .for_ns = 60 * SEC_NS,
        .severity = "critical" },
    { .name = "diverged",
        .when = CONDITION_DIVERGENCE,
        .for_ns = 60 * SEC_NS,
        .severity = "error" },
    { .name = "certificate",
        .when = CONDITION_CERTIFICATE,
        .limit = "7d",
        .limit_value = 7 * 24 * 3600 * SEC_NS,
        .for_ns = 60 * SEC_NS,
        .severity = "warning" },
    { .name = "failures",
        .when = CONDITION_FAILURES,
        .limit = "5%",
        .limit_value = 5 * PPM_A_PERCENT,
        .for_ns = 300 * SEC_NS,
        .severity = "warning" },
    { .name = "siblings-differ",
        .when = CONDITION_SIBLINGS,
        .for_ns = 60 * SEC_NS,
        .severity = "warning" },
};
static_assert(CONFIG_ALERTS_MAX + COUNT_OF(default_rules) == CONFIG_RULES_IN_FORCE_MAX,
    "the limit counts the default rules");

/* ---- Keys ---- */

static const struct yaml_choice severities[] = { { .name = "critical" }, { .name = "error" },
    { .name = "warning" }, { .name = "info" }, { .name = NULL } };

static const char *
check_severity(const char *text)
{
    const struct yaml_choice *choice = severities;
    while (choice->name != NULL && strcmp(choice->name, text) != 0) {
        choice++;
    }
    return choice->name != NULL ? NULL : "is no severity; write critical, error, warning or info";
}

static const char *
check_reason(const char *text)
{
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        if (strcmp(text, prune_reason_name((enum prune_reason)i)) == 0) {
            return NULL;
        }
    }
    return "is no reason; docs/reference/metrics.md lists them";
}

static const char *
check_default_name(const char *text)
{
    for (size_t i = 0; i < COUNT_OF(default_rules); i++) {
        if (strcmp(text, default_rules[i].name) == 0) {
            return NULL;
        }
    }
    return "is no default rule; write link-down, diverged, certificate, failures or "
           "siblings-differ";
}

/* LINK_WINDOW_COUNT: there is none of this name. */
static uint32_t
find_window(const char *text)
{
    uint32_t window = 0;
    while (window < LINK_WINDOW_COUNT &&
           strcmp(text, link_window_name((enum link_window)window)) != 0) {
        window++;
    }
    return window;
}

static const char *
check_window(const char *text)
{
    return find_window(text) < LINK_WINDOW_COUNT ? NULL : "is no window; write 5m, 1h or 24h";
}

static const char *
check_url(const char *text)
{
    size_t scheme_size = strncmp(text, "http://", 7) == 0    ? 7
                         : strncmp(text, "https://", 8) == 0 ? 8
                                                             : 0;
    bool has_host = scheme_size > 0 && strchr("/?#:@", text[scheme_size]) == NULL;
    for (const char *at = text; *at != '\0'; at++) {
        has_host = has_host && *at > ' ' && *at < 0x7f;
    }
    return has_host ? NULL : "is not the address of a web server; write https://host/path";
}

static const struct yaml_key rule_keys[] = {
    YAML_TEXT(struct config_alert, name, "name", .names_item = true, .required = true,
        .check = config_check_name),
    YAML_CHOICE(struct config_alert, when, conditions, "when", .required = true),
    YAML_TEXT(struct config_alert, limit, "limit", .any_type = true),
    YAML_TEXT(struct config_alert, window, "window", .check = check_window),
    YAML_TEXTS(struct config_alert, reasons, reason_count, "reasons", .or_one = true,
        .max = PRUNE_REASON_COUNT, .check = check_reason),
    YAML_TEXTS(struct config_alert, links, link_count, "links", .or_one = true,
        .max = LIST_COUNT_MAX, .check = config_check_name),
    YAML_TEXTS(struct config_alert, functions, function_count, "functions", .or_one = true,
        .max = LIST_COUNT_MAX),
    YAML_DURATION(struct config_alert, for_ns, "for", .fallback = "1m", .max = 24 * 3600 * SEC_NS),
    YAML_TEXT(struct config_alert, severity, "severity", .fallback = "warning",
        .check = check_severity, .choices = severities),
};
static const struct yaml_shape rule_shape =
    YAML_SHAPE(struct config_alert, rule_keys, "this rule", .on_reload = YAML_LIVE);

static const struct yaml_choice formats[] = {
    { "webhook", CONFIG_WEBHOOK_PLAIN },
    { "alertmanager", CONFIG_WEBHOOK_ALERTMANAGER },
    { "slack", CONFIG_WEBHOOK_SLACK },
    { NULL, 0 },
};

static const struct yaml_key webhook_keys[] = {
    YAML_TEXT(
        struct config_webhook, url, "url", .check = check_url, .free_text = true, .secret = true),
    YAML_TEXT(struct config_webhook, ca_file, "ca_file"),
    YAML_CHOICE(struct config_webhook, format, formats, "format", .fallback = "webhook",
        .omit_absent = true),
    YAML_DURATION(struct config_webhook, wait_ns, "wait", .fallback = "10s", .max = 600 * SEC_NS),
};
static const struct yaml_shape webhook_shape = YAML_SHAPE(struct config_webhook, webhook_keys,
    "alerts.webhook", .shorthand = &webhook_keys[0], .on_reload = YAML_LIVE);

static const struct yaml_key alerts_keys[] = {
    YAML_BOOLEAN(struct config_alerts, enabled, "enabled", .fallback = "true"),
    YAML_GROUP(struct config_alerts, webhook, &webhook_shape, "webhook"),
    YAML_GROUPS(struct config_alerts, rules, rule_count, &rule_shape, "rules", .min = 1,
        .max = CONFIG_ALERTS_MAX),
    YAML_TEXTS(struct config_alerts, disabled_rules, disabled_rule_count, "disabled_rules",
        .or_one = true, .max = COUNT_OF(default_rules), .check = check_default_name),
};
const struct yaml_shape config_alerts_shape = YAML_SHAPE(struct config_alerts, alerts_keys,
    "alerts", .shorthand = &alerts_keys[0], .on_reload = YAML_LIVE);

/* ---- Limits ---- */

/* "99.9%", with up to four digits behind the point, in millionths. */
static bool
read_share(const char *text, uint64_t *ppm)
{
    uint64_t value = 0;
    uint32_t unit = PPM_A_PERCENT;
    size_t digits = strspn(text, "0123456789");
    const char *fraction = text[digits] == '.' ? &text[digits + 1] : "";
    size_t fraction_digits = strspn(fraction, "0123456789");
    const char *end = fraction[0] == '\0' ? &text[digits] : &fraction[fraction_digits];
    if (digits == 0 || digits > 3 || fraction_digits > 4 || strcmp(end, "%") != 0 ||
        (fraction[0] != '\0' && fraction_digits == 0)) {
        return false;
    }
    for (size_t i = 0; i < digits; i++) {
        value = value * 10 + (uint64_t)(text[i] - '0') * PPM_A_PERCENT;
    }
    for (size_t i = 0; i < fraction_digits; i++) {
        unit /= 10;
        value += (uint64_t)(fraction[i] - '0') * unit;
    }
    *ppm = value;
    return value <= 100 * PPM_A_PERCENT;
}

/* What a limit of this condition looks like; NULL: it has none. */
static const char *
limit_example(enum config_condition condition)
{
    switch (condition) {
    case CONDITION_AVAILABILITY:
        return "limit: 99.9%";
    case CONDITION_CERTIFICATE:
        return "limit: 7d";
    case CONDITION_FAILURES:
        return "limit: 5%";
    case CONDITION_PRUNES:
        return "limit: 100";
    case CONDITION_SUCCESS_RATE:
        return "limit: 99.5%";
    case CONDITION_LATENCY:
        return "limit: 300ms";
    case CONDITION_LINK_DOWN:
    case CONDITION_DIVERGENCE:
    case CONDITION_SIBLINGS:
        return NULL;
    }
    return NULL;
}

static bool
read_limit(struct config_alert *rule)
{
    switch (rule->when) {
    case CONDITION_AVAILABILITY:
    case CONDITION_FAILURES:
    case CONDITION_SUCCESS_RATE:
        return read_share(rule->limit, &rule->limit_value);
    case CONDITION_CERTIFICATE:
    case CONDITION_LATENCY:
        return value_read_duration(rule->limit, &rule->limit_value) == VALUE_OK;
    case CONDITION_PRUNES:
        return value_read_number(rule->limit, &rule->limit_value) == VALUE_OK;
    case CONDITION_LINK_DOWN:
    case CONDITION_DIVERGENCE:
    case CONDITION_SIBLINGS:
        return false;
    }
    return false;
}

static void
check_limit(struct config_alert *rule, struct yaml_errors *errors)
{
    const char *name = config_condition_name(rule->when);
    const char *example = limit_example(rule->when);
    const struct yaml_node *limit = yaml_find(rule->yaml, "limit");

    if (example == NULL && limit != NULL) {
        YAML_FAIL(errors, limit, "%s: %s has no limit", yaml_path(rule->yaml).text, name);
        yaml_errors_hint(errors, "say with 'for' how long it may last");
    } else if (example != NULL && limit == NULL) {
        YAML_FAIL(errors, rule->yaml, "%s: %s needs a limit", yaml_path(rule->yaml).text, name);
        yaml_errors_hint(errors, "add %s", example);
    } else if (rule->limit != NULL && !read_limit(rule)) {
        YAML_FAIL(errors, limit, "%s: %s is no limit of %s", yaml_path(rule->yaml).text,
            value_quote(rule->limit).text, name);
        yaml_errors_hint(errors, "write %s", example);
    }
}

/* ---- The rest of a rule ---- */

static void
check_links(const struct config_alert *rule, const struct config_link *links, size_t link_count,
    struct yaml_errors *errors)
{
    const struct yaml_node *list = yaml_find(rule->yaml, "links");
    for (size_t i = 0; i < rule->link_count; i++) {
        struct suggest suggest;
        bool is_there = false;
        suggest_init(&suggest, rule->links[i]);
        for (size_t j = 0; !is_there && j < link_count; j++) {
            if (links[j].name != NULL) {
                is_there = strcmp(links[j].name, rule->links[i]) == 0;
                suggest_offer(&suggest, links[j].name);
            }
        }
        if (!is_there) {
            YAML_FAIL(errors, list, "%s: there is no link %s", yaml_path(list).text,
                value_quote(rule->links[i]).text);
            yaml_errors_hint(
                errors, suggest.best == NULL ? "see links" : "did you mean '%s'?", suggest.best);
        }
    }
}

static void
compile_functions(struct config_alert *rule, struct yaml_doc *doc, struct yaml_errors *errors)
{
    const struct yaml_node *list = yaml_find(rule->yaml, "functions");
    struct pattern *patterns =
        rule->function_count == 0
            ? NULL
            : config_take(doc, rule->function_count * sizeof(*patterns), errors);
    for (size_t i = 0; patterns != NULL && i < rule->function_count; i++) {
        enum pattern_result result =
            pattern_compile(span_from_text(rule->functions[i]), &doc->arena, &patterns[i]);
        if (result != PATTERN_OK) {
            YAML_FAIL(errors, list, "%s: %s %s", yaml_path(list).text,
                value_quote(rule->functions[i]).text, pattern_result_text(result));
        }
    }
    rule->patterns = patterns;
}

/* What belongs to other conditions would be ignored in silence. */
static void
check_strays(const struct config_alert *rule, struct yaml_errors *errors)
{
    const struct {
        const char *key;
        bool fits;
    } keys[] = {
        { "reasons", rule->when == CONDITION_PRUNES },
        { "functions", config_condition_is_of_functions(rule->when) },
        { "links", rule->when != CONDITION_CERTIFICATE && rule->when != CONDITION_SIBLINGS },
        { "window", rule->when == CONDITION_AVAILABILITY || rule->when == CONDITION_FAILURES ||
                        rule->when == CONDITION_PRUNES },
    };
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        const struct yaml_node *value = yaml_find(rule->yaml, keys[i].key);
        if (value != NULL && !keys[i].fits) {
            YAML_FAIL(errors, value->key, "%s: %s has no %s", yaml_path(rule->yaml).text,
                config_condition_name(rule->when), keys[i].key);
        }
    }
}

static void
check_names(
    const struct config_alert *first, const struct config_alert *second, struct yaml_errors *errors)
{
    if (config_both_equal(first->name, second->name)) {
        struct yaml_place before = yaml_place(yaml_find(first->yaml, "name"));
        YAML_FAIL(errors, yaml_find(second->yaml, "name"),
            "rule '%s' is defined twice; the first is in line %u, column %u", second->name,
            before.line, before.column);
    }
}

/* One that could not be read was reported, and says nothing about the other keys. */
static bool
has_condition(const struct config_alert *rule)
{
    const struct yaml_node *when = yaml_find(rule->yaml, "when");
    return when != NULL && when->kind == YAML_SCALAR &&
           strcmp(when->text, config_condition_name(rule->when)) == 0;
}

/* Whether the file disables the default rule, or replaces it by a rule of that name. */
static bool
overrides_default(const struct config_alerts *alerts, const char *name)
{
    bool is_named = false;
    for (size_t i = 0; i < alerts->disabled_rule_count; i++) {
        is_named = is_named || config_both_equal(alerts->disabled_rules[i], name);
    }
    for (size_t i = 0; i < alerts->rule_count; i++) {
        is_named = is_named || config_both_equal(alerts->rules[i].name, name);
    }
    return is_named;
}

/* The default rules follow the file's last rule that is not about functions, so that rules about links stay together. */
static void
add_defaults(struct config_alerts *alerts, struct yaml_doc *doc, struct yaml_errors *errors)
{
    struct config_alert *rules =
        config_take(doc, sizeof(default_rules) + alerts->rule_count * sizeof(*rules), errors);
    if (rules == NULL) {
        return;
    }
    size_t position = alerts->rule_count;
    while (position > 0 && config_condition_is_of_functions(alerts->rules[position - 1].when)) {
        position--;
    }
    size_t added_count = 0;
    for (size_t i = 0; i < COUNT_OF(default_rules); i++) {
        if (!overrides_default(alerts, default_rules[i].name)) {
            rules[position + added_count++] = default_rules[i];
        }
    }
    for (size_t i = 0; i < alerts->rule_count; i++) {
        rules[i < position ? i : i + added_count] = alerts->rules[i];
    }
    alerts->rules = rules;
    alerts->rule_count += added_count;
}

void
config_alerts_check(struct config_alerts *alerts, const struct config_link *links,
    size_t link_count, const char *folder, struct yaml_doc *doc, struct yaml_errors *errors)
{
    config_resolve_file(alerts->webhook.yaml, "ca_file", folder, errors, &alerts->webhook.ca_file);
    for (size_t i = 0; i < alerts->rule_count; i++) {
        struct config_alert *rule = &alerts->rules[i];
        rule->window_value = rule->window == NULL ? LINK_WINDOW_5_MINUTES
                                                  : (enum link_window)find_window(rule->window);
        if (has_condition(rule)) {
            check_limit(rule, errors);
            check_strays(rule, errors);
        }
        check_links(rule, links, link_count, errors);
        compile_functions(rule, doc, errors);
        for (size_t j = 0; j < i; j++) {
            check_names(&alerts->rules[j], rule, errors);
        }
    }
    if (alerts->enabled) {
        add_defaults(alerts, doc, errors);
    }
}
