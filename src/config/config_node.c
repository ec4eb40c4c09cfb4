/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_node.c - the keys of node.yaml, what must hold between them, and what the engine gets.
 */
#include "config/config_node.h"

#include <string.h>

#include "base/hash.h"
#include "base/map.h"
#include "config/config_spec.h"
#include "config/config_write.h"
#include "core/limits.h"
#include "core/wire/function_type.h"
#include "host/loop/program.h"
#include "node/commands/commands.h"

/* ---- Keys ---- */

static const char *
check_version(const char *text)
{
    struct version version;
    return version_parse(span_from_text(text), &version) ? NULL : "is not a version; write 1.2.3";
}

static const struct yaml_choice modes[] = {
    { "strict", ISOLATION_STRICT },
    { "bridging", ISOLATION_BRIDGING },
    { "open", ISOLATION_OPEN },
    { NULL, 0 },
};

static const struct yaml_key bridge_keys[] = {
    YAML_TEXT(struct config_foreign_bridge, cluster_id, "cluster_id", .names_item = true,
        .required = true, .check = config_check_cluster),
    YAML_URLS(struct config_foreign_bridge, allowed_nodes, allowed_node_count, "allowed_nodes",
        .or_one = true),
};
static const struct yaml_shape bridge_shape =
    YAML_SHAPE(struct config_foreign_bridge, bridge_keys, "this bridge", .on_reload = YAML_RESTART);

static const struct yaml_key federation_keys[] = {
    YAML_CHOICE(struct config_federation, mode, modes, "mode", .fallback = "strict"),
    YAML_TEXTS(struct config_federation, allowed, allowed_count, "allowed_foreign_cluster_ids",
        .or_one = true, .check = config_check_cluster),
    YAML_GROUPS(struct config_federation, bridges, bridge_count, &bridge_shape, "bridges"),
    YAML_BOOLEAN(struct config_federation, transit, "transit"),
    YAML_NUMBER(struct config_federation, max_hops, "max_hops", .fallback = "5", .min = 1,
        .max = PATH_COUNT_MAX / 2),
};
static const struct yaml_shape federation_shape =
    YAML_SHAPE(struct config_federation, federation_keys, "federation", .on_reload = YAML_RESTART);

static const char *
check_type(const char *text)
{
    return function_type_fault(span_from_text(text));
}

static const struct yaml_choice parameter_kinds[] = {
    { "positional_or_keyword", PARAMETER_ORDINARY },
    { "positional_only", PARAMETER_PLACED },
    { "var_positional", PARAMETER_REST },
    { "keyword_only", PARAMETER_NAMED },
    { "var_keyword", PARAMETER_OTHERS },
    { NULL, 0 },
};

static const struct yaml_key parameter_keys[] = {
    YAML_TEXT(struct config_parameter, name, "name", .names_item = true, .required = true),
    YAML_CHOICE(struct config_parameter, kind, parameter_kinds, "kind",
        .fallback = "positional_or_keyword"),
    YAML_TEXT(struct config_parameter, type, "type", .check = check_type, .free_text = true),
    YAML_NODE(struct config_parameter, default_value, "default"),
    YAML_TEXT(struct config_parameter, doc, "doc"),
};
static const struct yaml_shape parameter_shape = YAML_SHAPE(struct config_parameter, parameter_keys,
    "this parameter", .shorthand = &parameter_keys[0], .on_reload = YAML_LIVE);

static const struct yaml_key returns_keys[] = {
    YAML_TEXT(struct config_returns, type, "type", .required = true, .check = check_type,
        .free_text = true),
    YAML_TEXT(struct config_returns, doc, "doc"),
};
static const struct yaml_shape returns_shape = YAML_SHAPE(struct config_returns, returns_keys,
    "returns", .shorthand = &returns_keys[0], .on_reload = YAML_LIVE);

static const struct yaml_key spec_keys[] = {
    YAML_TEXT(struct config_spec, doc, "doc"),
    YAML_GROUPS(struct config_spec, parameters, parameter_count, &parameter_shape, "parameters",
        .required = true, .max = FUNCTION_PARAMETERS_MAX),
    YAML_GROUP(struct config_spec, returns, &returns_shape, "returns"),
    YAML_BOOLEAN(struct config_spec, check_types, "check_types", .fallback = "true"),
};
static const struct yaml_shape spec_shape =
    YAML_SHAPE(struct config_spec, spec_keys, "spec", .on_reload = YAML_LIVE);

static const struct yaml_key function_keys[] = {
    YAML_TEXT(struct config_function, name, "name", .names_item = true, .required = true,
        .check = config_check_label),
    YAML_TEXT(struct config_function, function_id, "function_id", .check = config_check_label),
    YAML_TEXT(struct config_function, version, "version", .names_item = true, .fallback = "1.0.0",
        .check = check_version),
    YAML_TEXTS(struct config_function, exec, exec_count, "exec", .required = true, .or_one = true,
        .min = 1, .max = 256),
    YAML_TEXT(struct config_function, directory, "directory"),
    YAML_NUMBER(struct config_function, processes, "processes", .fallback = "1", .min = 1,
        .max = WORKER_PROCESSES_MAX),
    YAML_NUMBER(struct config_function, concurrency, "concurrency", .min = 1,
        .max = WORKER_CONCURRENCY_MAX, .omit_absent = true),
    YAML_TEXTS(struct config_function, resources, resource_count, "resources", .names_item = true,
        .or_one = true, .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_TEXTS(struct config_function, tags, tag_count, "tags", .or_one = true,
        .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label),
    YAML_TEXT(struct config_function, scope, "scope", .check = config_check_scope,
        .choices = config_scopes),
    YAML_GROUP(struct config_function, spec, &spec_shape, "spec", .on_reload = YAML_LIVE),
};
static const struct yaml_shape function_shape =
    YAML_SHAPE(struct config_function, function_keys, "this function", .on_reload = YAML_LIVE);

static const struct yaml_key worker_keys[] = {
    YAML_TEXTS(struct config_worker, exec, exec_count, "exec", .names_item = true, .required = true,
        .or_one = true, .min = 1, .max = 256),
    YAML_TEXT(struct config_worker, directory, "directory", .names_item = true),
    YAML_NUMBER(struct config_worker, processes, "processes", .fallback = "1", .min = 1,
        .max = WORKER_PROCESSES_MAX),
    YAML_NUMBER(struct config_worker, concurrency, "concurrency", .min = 1,
        .max = WORKER_CONCURRENCY_MAX, .omit_absent = true),
};
static const struct yaml_shape worker_shape =
    YAML_SHAPE(struct config_worker, worker_keys, "this worker", .on_reload = YAML_LIVE);

static const struct yaml_key file_keys[] = {
    YAML_GROUP(struct config_node, node, &config_node_cluster_shape, "node", .required = true),
    YAML_GROUP(struct config_node, federation, &federation_shape, "federation"),
    YAML_GROUP(struct config_node, discovery, &config_discovery_shape, "discovery"),
    YAML_GROUPS(struct config_node, functions, function_count, &function_shape, "functions",
        .max = CONFIG_NODE_FUNCTIONS_MAX),
    YAML_GROUPS(struct config_node, programs, program_count, &worker_shape, "workers",
        .max = CONFIG_NODE_WORKERS_MAX),
    YAML_GROUP(struct config_node, admin, &config_admin_shape, "admin"),
    YAML_GROUP(struct config_node, monitoring, &config_monitoring_shape, "monitoring"),
    YAML_GROUP(struct config_node, log, &config_log_shape, "log"),
    YAML_SIZE(struct config_node, live.memory_max, "memory_max",
        .fallback = CONFIG_MEMORY_DEFAULT_TEXT, .min = CONFIG_MEMORY_MIN),
    YAML_DURATION(struct config_node, live.leave_time_ns, "leave_time", .fallback = "35s",
        .max = 600 * SEC_NS),
    YAML_DURATION(
        struct config_node, hang_time_ns, "hang_time", .fallback = "0s", .max = 86400 * SEC_NS),
    YAML_BOOLEAN(struct config_node, watch_files, "watch_files"),
};
static const struct yaml_stray file_strays[] = {
    { "bridge", "this is a bridge's file; use mpreg-bridge --check" },
    { "queues", "a node hosts no queues; run them on an MPREG server in the cluster" },
    { "cache", "a node hosts no cache; run it on an MPREG server in the cluster" },
    { "persistence", "a node keeps nothing on disk; it learns the catalog from the other members" },
    { NULL, NULL },
};
const struct yaml_shape config_node_shape = YAML_SHAPE(
    struct config_node, file_keys, "this file", .strays = file_strays, .on_reload = YAML_LIVE);

/* ---- Cross checks ---- */

static void
check_foreign(const struct config_node *config, const struct yaml_node *node,
    const char *cluster_id, struct yaml_errors *errors)
{
    const char *own = config->node.cluster_id;
    if (node != NULL && config_both_equal(cluster_id, own)) {
        YAML_FAIL(errors, node, "%s: '%s' is the node's own cluster", yaml_path(node).text, own);
        yaml_errors_hint(errors, "name other clusters only");
    }
}

static bool
admits_all(const struct config_foreign_bridge *bridge)
{
    return yaml_find(bridge->yaml, "allowed_nodes") == NULL;
}

static bool
admits_none(const struct config_foreign_bridge *bridge)
{
    const struct yaml_node *nodes = yaml_find(bridge->yaml, "allowed_nodes");
    return nodes != NULL && nodes->kind == YAML_SEQUENCE && nodes->count == 0;
}

/* Warn of a list of nodes that admits none, or that another entry for its cluster voids. */
static void
check_allowed_nodes(const struct config_federation *federation,
    const struct config_foreign_bridge *bridge, struct yaml_errors *errors)
{
    const struct yaml_node *nodes = yaml_find(bridge->yaml, "allowed_nodes");
    if (nodes == NULL || bridge->cluster_id == NULL) {
        return;
    }
    for (size_t i = 0; i < federation->bridge_count; i++) {
        const struct config_foreign_bridge *other = &federation->bridges[i];
        if (admits_all(other) && config_both_equal(other->cluster_id, bridge->cluster_id)) {
            YAML_WARN(errors, nodes,
                "%s has no effect: the entry in line %u admits all nodes of '%s'",
                yaml_path(nodes).text, yaml_place(other->yaml).line, bridge->cluster_id);
            yaml_errors_hint(errors, "remove one of the two entries");
            return;
        }
    }
    if (admits_none(bridge)) {
        YAML_WARN(errors, nodes, "%s is empty, so this entry admits no node of '%s'",
            yaml_path(nodes).text, bridge->cluster_id);
        yaml_errors_hint(errors, "to admit all its nodes, leave the key out");
    }
}

static void
check_federation(const struct config_node *config, struct yaml_errors *errors)
{
    const struct config_federation *federation = &config->federation;
    const struct yaml_node *node = federation->yaml;
    const struct yaml_node *allowed = yaml_find(node, "allowed_foreign_cluster_ids");
    const struct yaml_node *bridges = yaml_find(node, "bridges");
    bool lists = federation->allowed_count + federation->bridge_count > 0;
    if (lists && federation->mode != ISOLATION_BRIDGING) {
        const struct yaml_node *given = federation->allowed_count > 0 ? allowed : bridges;
        YAML_FAIL(errors, given->key, "%s requires mode: bridging", yaml_path(given).text);
        yaml_errors_hint(errors, "write mode: bridging, or remove the key");
    }
    if (federation->transit && federation->mode != ISOLATION_BRIDGING) {
        YAML_FAIL(errors, yaml_find(node, "transit"), "federation.transit requires mode: bridging");
        yaml_errors_hint(errors, "strict admits no other cluster, and open admits all of them");
    }
    if (federation->mode == ISOLATION_BRIDGING && !lists) {
        YAML_WARN(errors, yaml_find(node, "mode"),
            "federation.mode: bridging without allowed_foreign_cluster_ids or bridges is the same "
            "as strict");
    }
    if (federation->mode == ISOLATION_OPEN) {
        YAML_WARN(errors, yaml_find(node, "mode"),
            "federation.mode: open admits nodes of every cluster; all their functions share one "
            "catalog");
        yaml_errors_hint(errors, "use a bridge between federations");
    }
    config_check_unique(node, "allowed_foreign_cluster_ids", errors);
    bool is_list = allowed != NULL && allowed->kind == YAML_SEQUENCE;
    const struct yaml_node *item = is_list ? allowed->first : allowed;
    for (size_t i = 0; i < federation->allowed_count; i++) {
        check_foreign(config, item, federation->allowed[i], errors);
        item = item->next;
    }
    for (size_t i = 0; i < federation->bridge_count; i++) {
        const struct config_foreign_bridge *bridge = &federation->bridges[i];
        check_foreign(config, yaml_find(bridge->yaml, "cluster_id"), bridge->cluster_id, errors);
        check_allowed_nodes(federation, bridge, errors);
    }
}

static bool
has_empty_entry(const struct config_federation *federation, const char *cluster_id)
{
    for (size_t i = 0; i < federation->bridge_count; i++) {
        const struct config_foreign_bridge *bridge = &federation->bridges[i];
        if (admits_none(bridge) && strcmp(bridge->cluster_id, cluster_id) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * Remove each entry with an empty `allowed_nodes`, and remove its cluster from `allowed_foreign_cluster_ids`, over which
 * an entry takes precedence. The engine, --check and a reload would take the empty list for an absent one, which admits
 * every node.
 */
static void
remove_empty_entries(struct config_node *config, struct yaml_errors *errors)
{
    struct config_federation *federation = &config->federation;
    const char **allowed =
        config_take(config->doc, (federation->allowed_count + 1) * sizeof(*allowed), errors);
    if (allowed == NULL) {
        return;
    }
    size_t count = 0;
    for (size_t i = 0; i < federation->allowed_count; i++) {
        if (!has_empty_entry(federation, federation->allowed[i])) {
            allowed[count++] = federation->allowed[i];
        }
    }
    federation->allowed = allowed;
    federation->allowed_count = count;
    count = 0;
    for (size_t i = 0; i < federation->bridge_count; i++) {
        if (!admits_none(&federation->bridges[i])) {
            federation->bridges[count++] = federation->bridges[i];
        }
    }
    federation->bridge_count = count;
}

/* The same set; each list names a text once, which is checked apart. */
static bool
same_resources(const struct config_function *a, const struct config_function *b)
{
    size_t found = 0;
    for (size_t i = 0; i < a->resource_count; i++) {
        for (size_t j = 0; j < b->resource_count; j++) {
            found += strcmp(a->resources[i], b->resources[j]) == 0;
        }
    }
    return a->resource_count == b->resource_count && found == a->resource_count;
}

static bool
same_version(const struct config_function *a, const struct config_function *b)
{
    struct version a_version = { .major = 0 };
    struct version b_version = { .major = 0 };
    return version_parse(span_from_text(a->version), &a_version) &&
           version_parse(span_from_text(b->version), &b_version) &&
           version_compare(a_version, b_version) == 0;
}

static bool
same_name(const void *a, const void *b)
{
    return strcmp(((const struct config_function *)a)->name,
               ((const struct config_function *)b)->name) == 0;
}

static bool
same_id(const void *a, const void *b)
{
    return strcmp(((const struct config_function *)a)->function_id,
               ((const struct config_function *)b)->function_id) == 0;
}

static bool
same_key(const void *a, const void *b)
{
    return same_name(a, b) && same_id(a, b) && same_version(a, b) && same_resources(a, b);
}

/* The first function of each name, of each id, and of each key. */
struct function_index {
    struct map by_name;
    struct map by_id;
    struct map by_key;
    bool lacks_memory;
};

/* The earlier function that equals `function` in this map. If there is none, `function` is added and returned. */
static const struct config_function *
find_or_add(
    struct function_index *index, struct map *map, uint64_t hash, struct config_function *function)
{
    const struct config_function *first = map_find(map, hash, function);
    if (first == NULL && !map_insert(map, hash, function)) {
        index->lacks_memory = true;
    }
    return first == NULL ? function : first;
}

static uint64_t
hash_text(const char *text)
{
    static const struct hash_key key = { .k0 = 0, .k1 = 0 };
    return hash_bytes(&key, span_from_text(text));
}

/* The earlier function with the same name, id, version and resources, or else `function`. */
static const struct config_function *
find_duplicate(struct function_index *index, struct config_function *function)
{
    struct version version;
    if (!version_parse(span_from_text(function->version), &version)) {
        return function;
    }
    /* A sum, because the order of resources does not matter. */
    uint64_t hash = hash_text(function->name) + 3 * hash_text(function->function_id);
    for (size_t i = 0; i < function->resource_count; i++) {
        hash += 5 * hash_text(function->resources[i]);
    }
    const uint64_t parts[] = { hash, version.major, version.minor, version.patch };
    hash = hash_bytes(&(struct hash_key){ 0 }, span_from(parts, sizeof(parts)));
    return find_or_add(index, &index->by_key, hash, function);
}

/* The functions of a node differ in their keys, and name and id go together 1:1 (cluster-protocol.md 4.2). */
static void
check_against_earlier(
    struct function_index *index, struct config_function *function, struct yaml_errors *errors)
{
    const struct config_function *named =
        find_or_add(index, &index->by_name, hash_text(function->name), function);
    const struct config_function *identified =
        find_or_add(index, &index->by_id, hash_text(function->function_id), function);
    const struct config_function *duplicate = find_duplicate(index, function);
    const struct config_function *other = same_id(named, function) ? identified : named;
    struct yaml_place place = yaml_place(yaml_find(function->yaml, "name"));
    if (same_name(other, function) != same_id(other, function)) {
        yaml_errors_add(errors, YAML_ERROR, place,
            "function '%s' has the id '%s', but '%s' in line %u has the id '%s'", function->name,
            function->function_id, other->name, yaml_place(yaml_find(other->yaml, "name")).line,
            other->function_id);
        yaml_errors_hint(errors, "in a cluster each name has one id, and each id one name");
    }
    if (duplicate != function) {
        struct yaml_place before = yaml_place(yaml_find(duplicate->yaml, "name"));
        yaml_errors_add(errors, YAML_ERROR, place,
            "function '%s' %s is defined twice; the first is in line %u, column %u", function->name,
            function->version, before.line, before.column);
        yaml_errors_hint(errors, "give one of them another version or other resources");
    }
}

/* The engine refuses such a function. It is only a warning, since the node serves its other functions. */
static void
check_not_built_in(const struct config_function *function, struct yaml_errors *errors)
{
    bool by_name = commands_find(span_from_text(function->name)) != NULL;
    if (by_name || commands_find(span_from_text(function->function_id)) != NULL) {
        YAML_WARN(errors, yaml_find(function->yaml, by_name ? "name" : "function_id"),
            "function '%s' is not offered: a built-in command has this %s", function->name,
            by_name ? "name" : "id");
        yaml_errors_hint(errors, "choose another");
    }
}

static void
resolve_directory(const struct yaml_node *node, const char *folder, struct yaml_errors *errors,
    const char **directory)
{
    if (*directory == NULL) {
        *directory = folder;
    } else {
        config_resolve_file(node, "directory", folder, errors, directory);
    }
}

static void
check_functions(struct config_node *config, const char *folder, struct yaml_errors *errors)
{
    struct mem mem;
    struct function_index index = { .lacks_memory = false };
    mem_init(&mem, YAML_MEMORY_MAX);
    map_init(&index.by_name, &mem, same_name);
    map_init(&index.by_id, &mem, same_id);
    map_init(&index.by_key, &mem, same_key);
    for (size_t i = 0; i < config->function_count; i++) {
        struct config_function *function = &config->functions[i];
        config_check_unique(function->yaml, "resources", errors);
        config_check_unique(function->yaml, "tags", errors);
        if (function->function_id == NULL && yaml_find(function->yaml, "function_id") == NULL) {
            function->function_id = function->name;
        }
        function->takes = config_spec_make(&function->spec, errors);
        resolve_directory(function->yaml, folder, errors, &function->directory);
        if (function->name != NULL && function->function_id != NULL) {
            check_against_earlier(&index, function, errors);
            check_not_built_in(function, errors);
        }
    }
    if (index.lacks_memory) {
        YAML_FAIL(errors, yaml_doc_root(config->doc), "the configuration needs too much memory");
    }
    map_destroy(&index.by_name);
    map_destroy(&index.by_id);
    map_destroy(&index.by_key);
}

/* ---- Workers ---- */

static bool
runs(const struct worker_program *worker, const struct config_worker *program)
{
    size_t same = 0;
    while (same < program->exec_count && worker->arguments[same] != NULL &&
           strcmp(worker->arguments[same], program->exec[same]) == 0) {
        same++;
    }
    return same == program->exec_count && worker->arguments[same] == NULL &&
           strcmp(worker->directory, program->directory) == 0;
}

/* The file name of its script or program, with a number if an earlier worker has that name. */
static void
name_worker(struct worker_program *workers, uint32_t index)
{
    char *name = workers[index].name;
    const char *script = program_script(workers[index].arguments);
    const char *path = script == NULL ? workers[index].arguments[0] : script;
    const char *slash = strrchr(path, '/');
    const struct reason_escaped file =
        reason_escape(span_from_text(slash == NULL ? path : slash + 1));
    uint32_t number = 1;
    (void)snprintf(name, WORKER_NAME_SIZE, "%.80s", file.text);
    for (uint32_t i = 0; i < index;) {
        if (strcmp(workers[i++].name, name) == 0) {
            (void)snprintf(name, WORKER_NAME_SIZE, "%.80s#%u", file.text, ++number);
            i = 0;
        }
    }
}

/* Of the entries that share a worker, the most processes and the lowest concurrency apply. */
static void
grow_pool(struct worker_program *worker, const struct config_worker *program)
{
    if (program->processes > worker->process_count) {
        worker->process_count = program->processes;
    }
    if (program->concurrency > 0 &&
        (worker->concurrency == 0 || program->concurrency < worker->concurrency)) {
        worker->concurrency = program->concurrency;
    }
}

/* Its worker, which may be that of others. false: reported. */
static bool
find_worker(struct config_node *config, const struct config_worker *program,
    struct yaml_errors *errors, uint32_t *index)
{
    *index = 0;
    while (*index < config->worker_count && !runs(&config->workers[*index], program)) {
        (*index)++;
    }
    if (*index < config->worker_count) {
        grow_pool(&config->workers[*index], program);
        return true;
    }
    if (config->worker_count == CONFIG_NODE_WORKERS_MAX) {
        YAML_FAIL(errors, yaml_find(program->yaml, "exec"),
            "there are more than %u different workers", CONFIG_NODE_WORKERS_MAX);
        yaml_errors_hint(errors, "functions with the same exec share one process");
        return false;
    }
    /* NULL-terminated. */
    const char **arguments =
        config_take(config->doc, (program->exec_count + 1) * sizeof(*arguments), errors);
    if (arguments == NULL) {
        return false;
    }
    memcpy(arguments, program->exec, program->exec_count * sizeof(*arguments));
    config->workers[config->worker_count] = (struct worker_program){ .arguments = arguments,
        .directory = program->directory,
        .process_count = program->processes,
        .concurrency = program->concurrency,
        .stamp = program_stamp(arguments, program->directory) };
    name_worker(config->workers, config->worker_count);
    config->worker_places[config->worker_count++] = program->yaml;
    return true;
}

static void
find_workers(struct config_node *config, struct yaml_errors *errors)
{
    size_t count = config->function_count;
    uint32_t index;
    config->function_workers = yaml_doc_take(config->doc, (count + 1) * sizeof(uint32_t));
    config->workers =
        yaml_doc_take(config->doc, CONFIG_NODE_WORKERS_MAX * sizeof(struct worker_program));
    config->worker_places =
        yaml_doc_take(config->doc, CONFIG_NODE_WORKERS_MAX * sizeof(*config->worker_places));
    if (config->function_workers == NULL || config->workers == NULL ||
        config->worker_places == NULL) {
        YAML_FAIL(errors, yaml_doc_root(config->doc), "the configuration needs too much memory");
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const struct config_function *function = &config->functions[i];
        const struct config_worker program = { function->yaml, function->exec, function->exec_count,
            function->directory, function->processes, function->concurrency };
        if (!find_worker(config, &program, errors, &config->function_workers[i])) {
            return;
        }
    }
    for (size_t i = 0; i < config->program_count; i++) {
        if (!find_worker(config, &config->programs[i], errors, &index)) {
            return;
        }
    }
}

void
config_node_check_programs(const struct config_node *config, struct yaml_errors *errors)
{
    for (uint32_t i = 0; i < config->worker_count; i++) {
        struct program_fault fault;
        const struct worker_program *worker = &config->workers[i];
        if (!program_check(worker->arguments, worker->directory, &fault)) {
            YAML_WARN(errors, yaml_find(config->worker_places[i], "exec"), "%s", fault.what.text);
            yaml_errors_hint(errors, "%s", fault.advice.text);
        }
    }
}

/* ---- Loading ---- */

/* Keys that may stand without a value, as templates leave them: their absence opens nothing. */
const char *const config_node_may_be_empty[] = { "node.seeds", "node.resources", "node.tags",
    "node.allowed_origins", "federation", "federation.allowed_foreign_cluster_ids",
    "federation.bridges", "functions", "functions.tags", "functions.resources", "workers", "admin",
    "admin.allowed_hosts", "monitoring", "log", NULL };

struct config_node *
config_node_load_file(
    const char *path, const struct yaml_environment *environment, struct yaml_errors *errors)
{
    size_t error_count = errors->error_count;
    struct yaml_doc *doc = yaml_load_file(path, environment, errors);
    if (doc == NULL) {
        return NULL;
    }
    const char *folder = config_folder(doc, path);
    struct config_node *config = config_take(doc, sizeof(*config), errors);
    if (config == NULL) {
        yaml_doc_free(doc);
        return NULL;
    }
    yaml_prune(doc, config_node_may_be_empty);
    yaml_read_mapping(yaml_doc_root(doc), &config_node_shape, errors, config);
    config->doc = doc;
    config_cluster_check(&config->node, folder, errors);
    check_federation(config, errors);
    config_discovery_check(&config->discovery, errors);
    check_functions(config, folder, errors);
    for (size_t i = 0; i < config->program_count; i++) {
        struct config_worker *worker = &config->programs[i];
        resolve_directory(worker->yaml, folder, errors, &worker->directory);
    }
    config_admin_check(&config->admin, folder, errors);
    config_monitoring_check(&config->monitoring, errors);
    if (errors->error_count == error_count) {
        remove_empty_entries(config, errors);
        find_workers(config, errors);
    }
    if (errors->error_count > error_count) {
        yaml_doc_free(doc);
        return NULL;
    }
    return config;
}

void
config_node_free(struct config_node *config)
{
    if (config != NULL) {
        yaml_doc_free(config->doc);
    }
}

void
config_node_diff(const struct config_node *before, const struct config_node *after,
    enum yaml_on_reload on_reload, struct config_changes *changes)
{
    config_diff(&config_node_shape, before, after, on_reload, changes);
    config_admin_diff(&before->admin, &after->admin, on_reload, changes);
}

/* ---- For the engine ---- */

static bool
describe_isolation(const struct config_node *config, struct isolation_rules *rules)
{
    const struct config_federation *federation = &config->federation;
    *rules = (struct isolation_rules){ .mode = federation->mode,
        .cluster_id = span_from_text(config->node.cluster_id),
        .bridge_count = (uint32_t)federation->bridge_count,
        .transit = federation->transit };
    struct isolation_bridge *bridges =
        yaml_doc_take(config->doc, (federation->bridge_count + 1) * sizeof(*bridges));
    if (bridges == NULL) {
        return false;
    }
    for (size_t i = 0; i < federation->bridge_count; i++) {
        const struct config_foreign_bridge *from = &federation->bridges[i];
        bridges[i].cluster_id = span_from_text(from->cluster_id);
        if (!config_url_list(config->doc, from->allowed_nodes, from->allowed_node_count,
                &bridges[i].allowed_nodes)) {
            return false;
        }
    }
    rules->bridges = bridges;
    return yaml_doc_texts(
        config->doc, federation->allowed, federation->allowed_count, &rules->allowed_clusters);
}

static bool
describe_function(const struct config_node *config, size_t index, struct node_function *function)
{
    const struct config_function *from = &config->functions[index];
    *function = (struct node_function){
        .identity = { .name = span_from_text(from->name),
            .function_id = span_from_text(from->function_id),
            .version_text = span_from_text(from->version) },
        .scope = span_from_text(from->scope),
        .spec = from->takes,
        .worker = config->function_workers[index],
    };
    return version_parse(function->identity.version_text, &function->identity.version) &&
           yaml_doc_texts(
               config->doc, from->resources, from->resource_count, &function->resources) &&
           yaml_doc_texts(config->doc, from->tags, from->tag_count, &function->tags);
}

bool
config_node_engine(
    const struct config_node *config, const uint32_t *pools, struct node_config *engine)
{
    static const struct span capabilities[] = { { (const uint8_t *)"rpc", 3 } };
    struct node_function *functions =
        yaml_doc_take(config->doc, (config->function_count + 1) * sizeof(*functions));
    *engine = (struct node_config){
        .functions = functions,
        .function_count = (uint32_t)config->function_count,
        .request_timeout_ns = NODE_REQUEST_TIMEOUT_NS,
        .live = config->live,
    };
    if (functions == NULL || !config_cluster_member(&config->node, config->doc, &engine->member) ||
        !config_discovery_engine(&config->discovery, config->doc, &engine->discovery) ||
        !describe_isolation(config, &engine->member.isolation)) {
        return false;
    }
    engine->member.hops_max = config->federation.max_hops;
    engine->member.capabilities = (struct text_list){ capabilities, COUNT_OF(capabilities) };
    for (size_t i = 0; i < config->function_count; i++) {
        if (!describe_function(config, i, &functions[i])) {
            return false;
        }
        if (pools != NULL) {
            functions[i].worker = pools[functions[i].worker];
        }
    }
    return true;
}
