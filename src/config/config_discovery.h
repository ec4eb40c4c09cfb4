/* SPDX-License-Identifier: Apache-2.0 */
/* config_discovery.h - `discovery:` of node.yaml: namespace policy, tenants, the rate limit and summaries. */
#ifndef CONFIG_CONFIG_DISCOVERY_H
#define CONFIG_CONFIG_DISCOVERY_H

#include "config/yaml/yaml_read.h"
#include "node/discovery/discovery.h"

enum config_window_summaries {
    CONFIG_WINDOW_AS_RULE = 0,
    CONFIG_WINDOW_ALLOWS,
    CONFIG_WINDOW_DENIES,
};

struct config_window {
    const struct yaml_node *yaml;
    const char *starts_at;
    const char *ends_at; /* or NULL */
    const char *const *scopes;
    size_t scope_count;
    enum config_window_summaries summaries;
};

struct config_namespace_rule {
    const struct yaml_node *yaml;
    const char *name;
    const char *const *owners;
    size_t owner_count;
    const char *const *viewers;
    size_t viewer_count;
    const char *const *tenants;
    size_t tenant_count;
    const char *const *scopes;
    size_t scope_count;
    bool allow_summaries;
    struct config_window *windows;
    size_t window_count;
    const char *version; /* or NULL */
};

struct config_namespace_policy {
    const struct yaml_node *yaml;
    bool enabled;
    bool default_allow;
    struct config_namespace_rule *rules;
    size_t rule_count;
};

struct config_tenants {
    const struct yaml_node *yaml;
    bool enabled;
    bool from_request;
    const char *fallback; /* or NULL */
};

struct config_discovery_limit {
    const struct yaml_node *yaml;
    uint32_t requests; /* 0: no limit */
    uint64_t window_ns;
};

struct config_summary_export {
    const struct yaml_node *yaml;
    bool enabled;
    bool unscoped;
    uint64_t interval_ns;
    uint64_t ttl_ns;
    uint64_t hold_down_ns;
    uint64_t backlog_ns;
    uint32_t backlog_count;
    const char *scope;
    const char *const *namespaces;
    size_t namespace_count;
};

struct config_summary_resolver {
    const struct yaml_node *yaml;
    bool enabled;
    const char *const *scopes;
    size_t scope_count;
    const char *const *namespaces;
    size_t namespace_count;
};

struct config_discovery {
    const struct yaml_node *yaml;
    struct config_namespace_policy policy;
    struct config_tenants tenants;
    struct config_discovery_limit rate_limit;
    struct config_summary_export summary_export;
    struct config_summary_resolver summary_resolver;
};

extern const struct yaml_shape config_discovery_shape;

/* A yaml_check: local, zone, region or global. */
const char *config_check_scope(const char *text);
extern const struct yaml_choice config_scopes[];

void config_discovery_check(const struct config_discovery *config, struct yaml_errors *errors);

/* For the engine; lives as long as `doc`. false: no memory. */
MUST_CHECK bool config_discovery_engine(
    const struct config_discovery *config, struct yaml_doc *doc, struct discovery_config *engine);

#endif
