/* SPDX-License-Identifier: Apache-2.0 */
/* config_alerts.h - the keys `alerts` of bridge.yaml: what counts as wrong, and who is told of it. */
#ifndef CONFIG_CONFIG_ALERTS_H
#define CONFIG_CONFIG_ALERTS_H

#include "bridge/protocol/link_health.h"
#include "config/yaml/yaml.h"
#include "config/yaml/yaml_errors.h"
#include "config/yaml/yaml_read.h"

#define CONFIG_ALERTS_MAX 64u

/* Those of the file, and the default rules. */
#define CONFIG_RULES_IN_FORCE_MAX (CONFIG_ALERTS_MAX + 5u)

enum config_condition {
    CONDITION_LINK_DOWN = 0, /* a link that nobody has taken away is not up */
    CONDITION_AVAILABILITY,  /* a link was up for less than `limit` of `window` */
    CONDITION_DIVERGENCE,    /* the table of a link is not what the far side means */
    CONDITION_CERTIFICATE,   /* a certificate or list ends within `limit` */
    CONDITION_FAILURES, /* more than `limit` of a link's calls in `window` reached no function */
    CONDITION_PRUNES,   /* more than `limit` functions were removed in `window`, for `reasons` */
    CONDITION_SIBLINGS, /* a sibling has another policy, trust or block for a partner */
    CONDITION_SUCCESS_RATE, /* less than `limit` of a function's recent calls got a result */
    CONDITION_LATENCY,      /* the p95 of a function's recent calls is above `limit` */
};
#define CONDITION_COUNT (CONDITION_LATENCY + 1)

static inline bool
config_condition_is_of_functions(enum config_condition condition)
{
    return condition == CONDITION_SUCCESS_RATE || condition == CONDITION_LATENCY;
}

struct pattern;

struct config_alert {
    const struct yaml_node *yaml;
    const char *name;
    enum config_condition when;
    const char *limit;          /* as it is written; NULL: the condition has none */
    const char *window;         /* link_window_name(); NULL: not given */
    const char *const *reasons; /* prune_reason_name(); none: all */
    size_t reason_count;
    const char *const *links; /* none: all */
    size_t link_count;
    const char *const *functions; /* patterns; none: all */
    size_t function_count;
    uint64_t for_ns;
    const char *severity;
    /* Made by the check. */
    uint64_t limit_value; /* millionths, ns, or a number */
    enum link_window window_value;
    const struct pattern *patterns; /* `functions`, compiled */
};

enum config_webhook_format {
    CONFIG_WEBHOOK_PLAIN = 0,    /* what Alertmanager sends to its own webhooks */
    CONFIG_WEBHOOK_ALERTMANAGER, /* what it takes at /api/v2/alerts */
    CONFIG_WEBHOOK_SLACK,
};

struct config_webhook {
    const struct yaml_node *yaml;
    const char *url; /* NULL: nobody is told */
    const char *ca_file;
    enum config_webhook_format format;
    uint64_t wait_ns;
};

struct config_alerts {
    const struct yaml_node *yaml;
    bool enabled;
    struct config_webhook webhook;
    struct config_alert *rules;
    size_t rule_count;
    const char *const *disabled_rules; /* names of default rules */
    size_t disabled_rule_count;
};

extern const struct yaml_shape config_alerts_shape;

const char *config_condition_name(enum config_condition condition);

struct config_link;

/* Also adds the default rules, except those that it disables or has a rule of that name for. They live as long as `doc`. */
void config_alerts_check(struct config_alerts *alerts, const struct config_link *links,
    size_t link_count, const char *folder, struct yaml_doc *doc, struct yaml_errors *errors);

#endif
