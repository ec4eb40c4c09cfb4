/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_node.h - node.yaml: reads it, checks all of it, and describes the engine and its workers
 * (docs/reference/configuration.md).
 */
#ifndef CONFIG_CONFIG_NODE_H
#define CONFIG_CONFIG_NODE_H

#include <stdio.h>

#include "config/config_common.h"
#include "config/config_discovery.h"
#include "config/yaml/yaml.h"
#include "config/yaml/yaml_errors.h"
#include "host/loop/worker_program.h"
#include "node/node.h"

#define CONFIG_NODE_FUNCTIONS_MAX 10000u
/* Functions with the same `exec` and `directory` share one. */
#define CONFIG_NODE_WORKERS_MAX 64u

struct config_foreign_bridge {
    const struct yaml_node *yaml;
    const char *cluster_id;
    const struct value_url *allowed_nodes;
    size_t allowed_node_count;
};

/* What the node may do across clusters by itself. */
struct config_federation {
    const struct yaml_node *yaml;
    enum isolation_mode mode;
    const char *const *allowed;
    size_t allowed_count;
    struct config_foreign_bridge *bridges;
    size_t bridge_count;
    bool transit;
    uint32_t max_hops;
};

struct config_parameter {
    const struct yaml_node *yaml;
    const char *name;
    enum parameter_kind kind;
    const char *type;
    const struct yaml_node *default_value;
    const char *doc;
};

struct config_returns {
    const struct yaml_node *yaml;
    const char *type;
    const char *doc;
};

/* `spec:` of a function: what it takes and gives back. */
struct config_spec {
    const struct yaml_node *yaml; /* NULL: the file does not say */
    const char *doc;
    struct config_parameter *parameters;
    size_t parameter_count;
    struct config_returns returns;
    bool check_types;
};

struct config_function {
    const struct yaml_node *yaml;
    const char *name;
    const char *function_id; /* the name, unless the file says otherwise */
    const char *version;
    const char *const *exec;
    size_t exec_count;
    const char *directory; /* where its worker runs: the file's folder, unless it says otherwise */
    uint32_t processes;
    uint32_t concurrency; /* 0: no limit */
    const char *const *resources;
    size_t resource_count;
    const char *const *tags;
    size_t tag_count;
    const char *scope; /* NULL: zone */
    struct config_spec spec;
    const struct function_spec *takes; /* made of `spec`; NULL: the worker may tell */
};

/* A program whose functions are not in the file: it registers them while it runs. */
struct config_worker {
    const struct yaml_node *yaml;
    const char *const *exec;
    size_t exec_count;
    const char *directory; /* as of a function */
    uint32_t processes;
    uint32_t concurrency; /* 0: no limit */
};

struct config_node {
    const struct yaml_node *yaml;
    struct config_cluster node;
    struct config_federation federation;
    struct config_discovery discovery;
    struct config_function *functions;
    size_t function_count;
    struct config_worker *programs;
    size_t program_count;
    struct config_admin admin;
    struct config_monitoring monitoring;
    struct config_log log;
    struct node_live_config live;
    uint64_t hang_time_ns;
    bool watch_files; /* when any file changes, everything is read again */
    /* Made by the loader. */
    struct yaml_doc *doc; /* what everything borrows from */
    struct worker_program *workers;
    const struct yaml_node **worker_places; /* of each worker: who names it first */
    uint32_t worker_count;
    uint32_t *function_workers; /* of each function: its worker */
};

/*
 * Load a file, or a text that messages call `name` and whose files are relative to `folder`.
 *
 * NULL: there were errors, which are in `errors` now. Otherwise there were none, but perhaps warnings.
 */
MUST_CHECK struct config_node *config_node_load_file(
    const char *path, const struct yaml_environment *environment, struct yaml_errors *errors);

/* Add a warning for each worker whose program cannot be started. */
void config_node_check_programs(const struct config_node *config, struct yaml_errors *errors);

/* NULL is allowed. */
void config_node_free(struct config_node *config);

/*
 * What differs, of the keys with this `on_reload` (config_diff.h). The contents of certificates are not looked at; those
 * of the token's file are.
 */
void config_node_diff(const struct config_node *before, const struct config_node *after,
    enum yaml_on_reload on_reload, struct config_changes *changes);

/* All keys of the file. */
extern const struct yaml_shape config_node_shape;

/* The keys that count as absent when they have no value, as paths for yaml_prune(). */
extern const char *const config_node_may_be_empty[];

/* Everything of the engine's configuration but the member's instance_id. Lives as long as `config`.
 * `pools`: the index that each worker has for the engine; NULL: as in `config`. false: no memory. */
MUST_CHECK bool config_node_engine(
    const struct config_node *config, const uint32_t *pools, struct node_config *engine);

#endif
