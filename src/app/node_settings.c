/* SPDX-License-Identifier: Apache-2.0 */
/* node_settings.c - nothing but an error in the file can speak against a configuration. */
#include "app/node_settings.h"

#include <stdlib.h>
#include <string.h>

static_assert(RUNTIME_WORKERS_MAX <= NODE_WORKERS_MAX, "the engine tracks each worker");

struct node_settings {
    struct node_settings_config config;
    struct reloader *reloader;
    struct config_node *loaded; /* in use; NULL: it is still `started` */
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX]; /* by the runtime's index; or NULL */
};

static const struct config_node *
current(const struct node_settings *settings)
{
    return settings->loaded == NULL ? settings->config.started : settings->loaded;
}

static void *
load(void *self, struct yaml_errors *errors)
{
    const struct node_settings *settings = self;
    return config_node_load_file(settings->config.path, &yaml_process_environment, errors);
}

/* What needs a restart is compared with what the node was started with. */
static void
compare(void *self, const void *next, struct config_changes *changes)
{
    const struct node_settings *settings = self;
    config_node_diff(current(settings), next, YAML_LIVE, changes);
    config_node_diff(settings->config.started, next, YAML_RESTART, changes);
}

static void
release(void *self, void *next)
{
    (void)self;
    config_node_free(next);
}

/* ---- Workers ---- */

static bool
same_worker(const struct runtime_worker *a, const struct runtime_worker *b)
{
    size_t i = 0;
    while (a->arguments[i] != NULL && b->arguments[i] != NULL &&
           strcmp(a->arguments[i], b->arguments[i]) == 0) {
        i++;
    }
    return a->arguments[i] == b->arguments[i] && strcmp(a->directory, b->directory) == 0;
}

/* RUNTIME_WORKERS_MAX: it does not run. */
static uint32_t
find_worker(const struct node_settings *settings, const struct runtime_worker *worker)
{
    uint32_t index = 0;
    while (index < RUNTIME_WORKERS_MAX &&
           (settings->workers[index] == NULL || !same_worker(settings->workers[index], worker))) {
        index++;
    }
    return index;
}

/* Those in `from` that `other` does not have get no call any more. */
static void
retire_workers(struct runtime *runtime, const struct runtime_worker *const *from,
    const struct runtime_worker *const *other)
{
    for (uint32_t i = 0; i < RUNTIME_WORKERS_MAX; i++) {
        if (from[i] != NULL && other[i] == NULL) {
            runtime_retire_worker(runtime, i);
        }
    }
}

/* Workers that run already stay; `workers` is then as settings.workers. false: no memory for one that does not. */
static bool
place_workers(const struct node_settings *settings, struct config_node *next,
    const struct runtime_worker **workers)
{
    uint32_t indexes[CONFIG_NODE_WORKERS_MAX] = { 0 };
    for (uint32_t i = 0; i < next->worker_count; i++) {
        const struct runtime_worker *worker = &next->workers[i];
        indexes[i] = find_worker(settings, worker);
        if (indexes[i] == RUNTIME_WORKERS_MAX &&
            !runtime_add_worker(settings->config.daemon->runtime, worker, &indexes[i])) {
            return false;
        }
        workers[indexes[i]] = worker;
    }
    for (size_t i = 0; i < next->function_count; i++) {
        next->function_workers[i] = indexes[next->function_workers[i]];
    }
    return true;
}

static bool
change_engine(struct node_settings *settings, struct config_node *next)
{
    struct runtime *runtime = settings->config.daemon->runtime;
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX] = { NULL };
    struct node_config engine;
    if (!place_workers(settings, next, workers) || !config_node_engine(next, &engine) ||
        !node_reconfigure(settings->config.admin->node, &engine)) {
        retire_workers(runtime, workers, settings->workers);
        return false;
    }
    for (uint32_t i = 0; i < RUNTIME_WORKERS_MAX; i++) {
        if (settings->workers[i] != NULL && workers[i] == NULL) {
            node_retire_worker(settings->config.admin->node, i);
        }
    }
    retire_workers(runtime, settings->workers, workers);
    memcpy(settings->workers, workers, sizeof(settings->workers));
    return true;
}

/* ---- Files that change ---- */

bool
node_settings_watch(struct node_settings *settings)
{
    const struct config_node *config = current(settings);
    struct daemon_files files = { .count = 0 };
    if (config->watch_files) {
        daemon_files_add_config(&files, settings->config.path, &config->admin);
    }
    return daemon_watch(settings->config.daemon, &files, NULL);
}

/* ---- All of it ---- */

struct daemon_config
node_settings_of_daemon(const struct config_node *config)
{
    return (struct daemon_config){ .log = &config->log,
        .cluster = &config->node,
        .admin = &config->admin,
        .monitoring = &config->monitoring,
        .memory_max = config->memory_max,
        .leave_time_ns = config->leave_time_ns,
        .workers = config->workers,
        .worker_count = config->worker_count };
}

static bool
apply(void *self, void *next)
{
    struct node_settings *settings = self;
    struct config_node *before = settings->loaded;
    if (!change_engine(settings, next)) {
        return false;
    }
    settings->loaded = next;
    const struct daemon_config common = node_settings_of_daemon(next);
    daemon_follow(settings->config.daemon, &common, NULL);
    (void)node_settings_watch(settings);
    config_node_free(before);
    return true;
}

struct node_settings *
node_settings_create(const struct node_settings_config *config)
{
    struct node_settings *settings = calloc(1, sizeof(*settings));
    if (settings == NULL) {
        return NULL;
    }
    const struct reloader_program program = {
        .self = settings,
        .load = load,
        .compare = compare,
        .apply = apply,
        .release = release,
    };
    settings->config = *config;
    for (uint32_t i = 0; i < config->started->worker_count; i++) {
        settings->workers[i] = &config->started->workers[i];
    }
    settings->reloader = daemon_create_reloader(config->daemon, program);
    if (settings->reloader == NULL) {
        free(settings);
        return NULL;
    }
    return settings;
}

void
node_settings_free(struct node_settings *settings)
{
    if (settings != NULL) {
        reloader_free(settings->reloader);
        config_node_free(settings->loaded);
        free(settings);
    }
}
