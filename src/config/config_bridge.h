/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_bridge.h - bridge.yaml and the policy files that it names: reads them, checks all of them,
 * and describes the engine (docs/reference/configuration.md, docs/reference/policy.md).
 */
#ifndef CONFIG_CONFIG_BRIDGE_H
#define CONFIG_CONFIG_BRIDGE_H

#include <stdio.h>

#include "bridge/bridge.h"
#include "config/config_alerts.h"
#include "config/config_common.h"
#include "config/config_link.h"
#include "config/policy/policy_set.h"
#include "config/yaml/yaml.h"
#include "config/yaml/yaml_errors.h"
#include "host/loop/runtime.h"
#include "host/tls/tls.h"

/* In NodeDescriptor.capabilities: the cluster port of this bridge answers siblings. */
#define CONFIG_CAPABILITY_SIBLINGS "mpreg-siblings"

/* Followed by its federation, so that a partner notices it among the members of its own cluster. */
#define CONFIG_CAPABILITY_FEDERATION "mpreg-federation:"

/* From connection to the far side's HELLO. */
#define CONFIG_BRIDGE_GREETING_NS (5 * SEC_NS)

/* All versions of the policies together may take this fraction of memory_max. */
#define CONFIG_POLICY_MEMORY_DIVISOR 2

struct config_bridge_name {
    const struct yaml_node *yaml;
    const char *name;
    const char *federation;
};

/* Of the links. */
struct config_bridge_tls {
    const struct yaml_node *yaml;
    const char *cert_file;
    const char *key_file;
    const char *ca_file;  /* NULL: each link has its own */
    const char *crl_file; /* NULL: revocation is not checked */
    const char *identity;
};

/* Of those who dial us (host/link/link.h). */
struct config_link_handshakes {
    const struct yaml_node *yaml;
    struct rate rate;
    uint64_t burst;
};

struct config_breaker {
    const struct yaml_node *yaml;
    uint64_t failures;
    uint64_t open_ns;
};

/* The pauses between dials (bridge/protocol/link_retry.h). */
struct config_retry {
    const struct yaml_node *yaml;
    uint64_t base_ns;
    uint64_t cap_ns;
    uint64_t stable_ns;
};

/* See bridge/rib/damping.h. */
struct config_damping {
    const struct yaml_node *yaml;
    bool enabled;
    uint64_t half_life_ns;
    uint64_t max_suppress_ns;
    uint32_t suppress;
    uint32_t reuse;
};

struct config_dampings {
    const struct yaml_node *yaml;
    struct config_damping links;
    struct config_damping functions;
};

struct damping_config config_damping_describe(const struct config_damping *damping);

struct config_access_log {
    const struct yaml_node *yaml;
    const char *file; /* NULL: off */
    uint32_t sample;  /* one in so many successful calls */
    bool errors_only;
};

/* The files in `peers_dir`. */
struct config_peers {
    struct yaml_doc **docs; /* in the order of their file names */
    size_t count;
    bool is_missing; /* the folder */
};

struct config_bridge {
    const struct yaml_node *yaml;
    struct config_bridge_name bridge;
    struct config_cluster cluster;
    struct config_bridge_tls tls;
    struct value_address link_listen; /* port 0: no far side can dial */
    struct config_link_handshakes link_handshakes;
    const char *const *proxies; /* networks whose connections begin with a PROXY header */
    size_t proxy_count;
    const char *const *front_ends; /* networks whose X-Forwarded-For counts */
    size_t front_end_count;
    struct config_link *links;
    size_t link_count;
    const char *peers_dir; /* each *.yaml in it is a further link; NULL: none */
    uint64_t keepalive_ns;
    uint64_t resume_window_ns;
    const char *resume_buffer;      /* a size, or "auto" */
    struct bridge_live_config live; /* config_bridge_engine() adds `damping` and `breaker` */
    uint64_t dial_timeout_ns;
    struct config_retry retry;
    struct config_dampings damping;
    struct config_breaker breaker;
    const char *const *policies; /* files */
    size_t policy_count;
    bool watch_policies; /* a policy file that changes is read again */
    bool watch_files;    /* when any file changes, everything is */
    struct config_admin admin;
    struct config_monitoring monitoring;
    struct config_alerts alerts;
    struct config_log log;
    const char *state_dir; /* NULL: nothing is stored */
    uint64_t state_max;
    struct config_access_log access_log;
    bool error_messages; /* the ledger keeps one for each type of error */
    bool confine;
    /* Made by the loader. */
    struct yaml_doc *doc; /* what everything borrows from */
    struct config_peers peers;
    struct policy_set_bridge policy_bridge;
    struct policy_set policy_set; /* what the files say */
    struct list policy_files;
};

/* `mpregctl peer remove` moves the file of the link NAME to this name with NAME in front, in peers_dir. */
#define CONFIG_REMOVED_LINK ".d/removed-link.yaml"

enum config_loading {
    CONFIG_LOAD_ALL = 0,
    CONFIG_LOAD_TO_RUN, /* for a bridge that will run: after policy_file_compact(), which needs the process's environment */
    CONFIG_LOAD_SETTINGS, /* the file alone: `policies` are names of files that policy_store_follow() will read */
    CONFIG_LOAD_PARTLY, /* for a client of the bridge: the same, and despite errors, which leave their keys unset */
    CONFIG_LOAD_LENIENTLY, /* as CONFIG_LOAD_ALL, but despite errors, which the caller evaluates */
};

/* NULL: there were errors, which are in `errors` now; if loaded partly, the file is not YAML. There may be warnings in any case. */
MUST_CHECK struct config_bridge *config_bridge_load(const char *path, enum config_loading loading,
    const struct yaml_environment *environment, struct yaml_errors *errors);

/* Report a set that alone takes more than the policies' share of memory_max. */
void config_bridge_check_memory(const struct config_bridge *config, const struct policy_set *set,
    enum yaml_severity severity, struct yaml_errors *errors);

/*
 * Give each link the index that it has in the engine of `running`, if it leads to the same far side under the same name, and
 * to the others indexes that are not `used` there, of RIB_LINKS_MAX. Both are NULL at the start. false: there are not enough.
 */
MUST_CHECK bool config_bridge_align(
    struct config_bridge *config, const struct config_bridge *running, const bool *used);

/* The policies die too: no engine holds one any more. NULL is allowed. */
void config_bridge_free(struct config_bridge *config);

/*
 * What differs, of the keys with this `on_reload` (config_diff.h). The contents of policy files and certificates are not
 * looked at; those of the token's file are.
 */
void config_bridge_diff(const struct config_bridge *before, const struct config_bridge *after,
    enum yaml_on_reload on_reload, struct config_changes *changes);

/* All keys of the file. */
extern const struct yaml_shape config_bridge_shape;

/* The keys that count as absent when they have no value, as paths for yaml_prune(). */
extern const char *const config_bridge_may_be_empty[];

/* The effective configuration, as YAML that loads to the same. */
void config_bridge_print(const struct config_bridge *config, FILE *out);

/*
 * Everything of the engine's configuration but the member's instance_id. `boot` is drawn anew for each
 * start. Lives as long as `config`. false: no memory.
 */
MUST_CHECK bool config_bridge_engine(
    const struct config_bridge *config, uint64_t boot, struct bridge_config *engine);

/* What runtime_open_links() takes. Lives as long as `config`. false: no memory. */
MUST_CHECK bool config_bridge_link_port(
    const struct config_bridge *config, struct runtime_link_port *port);

/* What tls_context_create() takes; the configuration has `tls`. Lives as long as `config`. false: no memory. */
MUST_CHECK bool config_bridge_tls_settings(
    const struct config_bridge *config, struct tls_settings *settings);

/* Read the certificates of the links for the bridge `own`; the configuration has `tls`. NULL: *reason says why. */
MUST_CHECK struct tls_context *config_bridge_read_tls(const struct config_bridge *config,
    const struct config_bridge_name *own, struct reason *reason);

#endif
