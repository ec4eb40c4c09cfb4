/* SPDX-License-Identifier: Apache-2.0 */
/* node_settings.c - nothing but an error in the file can speak against a configuration. */
#include "app/node_settings.h"

#include <string.h>

static_assert(RUNTIME_WORKERS_MAX <= NODE_WORKERS_MAX, "the engine tracks each worker");

static const struct config_node *
current(const struct node_settings *settings)
{
    return settings->loaded == NULL ? settings->started : settings->loaded;
}

static void *
load(void *self, struct yaml_errors *errors)
{
    const struct node_settings *settings = self;
    return config_node_load_file(settings->path, &yaml_process_environment, errors);
}

/* What needs a restart is compared with what the node was started with. */
static void
compare(void *self, const void *next, struct config_changes *changes)
{
    const struct node_settings *settings = self;
    config_node_diff(current(settings), next, YAML_LIVE, changes);
    config_node_diff(settings->started, next, YAML_RESTART, changes);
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
            !runtime_add_worker(settings->daemon->runtime, worker, &indexes[i])) {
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
    struct runtime *runtime = settings->daemon->runtime;
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX] = { NULL };
    struct node_config engine;
    if (!place_workers(settings, next, workers) || !config_node_engine(next, &engine) ||
        !node_reconfigure(settings->admin->node, &engine)) {
        retire_workers(runtime, workers, settings->workers);
        return false;
    }
    for (uint32_t i = 0; i < RUNTIME_WORKERS_MAX; i++) {
        if (settings->workers[i] != NULL && workers[i] == NULL) {
            node_retire_worker(settings->admin->node, i);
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
        daemon_files_add_config(&files, settings->path, &config->admin);
    }
    return daemon_watch(settings->daemon, &files, NULL);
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
    daemon_follow(settings->daemon, &common, NULL);
    (void)node_settings_watch(settings);
    config_node_free(before);
    return true;
}

bool
node_settings_begin(struct node_settings *settings)
{
    const struct reloader_program program = {
        .self = settings,
        .load = load,
        .compare = compare,
        .apply = apply,
        .release = release,
    };
    for (uint32_t i = 0; i < settings->started->worker_count; i++) {
        settings->workers[i] = &settings->started->workers[i];
    }
    settings->reloader = daemon_create_reloader(settings->daemon, program);
    return settings->reloader != NULL;
}

void
node_settings_end(struct node_settings *settings)
{
    reloader_free(settings->reloader);
    config_node_free(settings->loaded);
}
