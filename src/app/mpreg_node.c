/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mpreg_node.c - the ordinary node: configuration, runtime, engine, and round it goes.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/node/admin_node.h"
#include "app/daemon.h"
#include "app/daemon_certificates.h"
#include "config/config_node.h"
#include "config/config_write.h"
#include "host/loop/program.h"

#define PROGRAM "mpreg-node"

/* The running node, and the configuration that it obeys. */
struct service {
    const char *path;                  /* of node.yaml */
    const struct config_node *started; /* what the node was started with */
    struct daemon *daemon;
    struct admin_node admin;    /* has the engine */
    struct config_node *loaded; /* in use; NULL: it is still `started` */
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX]; /* by the runtime's index; or NULL */
};

/* ---- Reloads: only an error in the file refuses a configuration ---- */

static_assert(RUNTIME_WORKERS_MAX <= NODE_WORKERS_MAX, "the engine tracks each worker");

static const struct config_node *
current(const struct service *service)
{
    return service->loaded == NULL ? service->started : service->loaded;
}

static void *
load(void *self, struct yaml_errors *errors)
{
    const struct service *service = self;
    return config_node_load_file(service->path, &yaml_process_environment, errors);
}

/* What needs a restart is compared with what the node was started with. */
static void
compare(void *self, const void *next, struct config_changes *changes)
{
    const struct service *service = self;
    config_node_diff(current(service), next, YAML_LIVE, changes);
    config_node_diff(service->started, next, YAML_RESTART, changes);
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
find_worker(const struct service *service, const struct runtime_worker *worker)
{
    uint32_t index = 0;
    while (index < RUNTIME_WORKERS_MAX &&
           (service->workers[index] == NULL || !same_worker(service->workers[index], worker))) {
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

/* Workers that run already stay; `workers` is then as service.workers. false: no memory for one that does not. */
static bool
place_workers(
    const struct service *service, struct config_node *next, const struct runtime_worker **workers)
{
    uint32_t indexes[CONFIG_NODE_WORKERS_MAX] = { 0 };
    for (uint32_t i = 0; i < next->worker_count; i++) {
        const struct runtime_worker *worker = &next->workers[i];
        indexes[i] = find_worker(service, worker);
        if (indexes[i] == RUNTIME_WORKERS_MAX &&
            !runtime_add_worker(service->daemon->runtime, worker, &indexes[i])) {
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
change_engine(struct service *service, struct config_node *next)
{
    struct runtime *runtime = service->daemon->runtime;
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX] = { NULL };
    struct node_config engine;
    if (!place_workers(service, next, workers) || !config_node_engine(next, &engine) ||
        !node_reconfigure(service->admin.node, &engine)) {
        retire_workers(runtime, workers, service->workers);
        return false;
    }
    for (uint32_t i = 0; i < RUNTIME_WORKERS_MAX; i++) {
        if (service->workers[i] != NULL && workers[i] == NULL) {
            node_retire_worker(service->admin.node, i);
        }
    }
    retire_workers(runtime, service->workers, workers);
    memcpy(service->workers, workers, sizeof(service->workers));
    return true;
}

/* ---- Files that change ---- */

/* Watch the files that are in use now, if the configuration says so. false: not all of them; the log says which. */
static bool
watch_files(struct service *service)
{
    const struct config_node *config = current(service);
    struct daemon_files files = { .count = 0 };
    if (config->watch_files) {
        daemon_files_add_config(&files, service->path, &config->admin);
    }
    return daemon_watch(service->daemon, &files, NULL);
}

/* ---- Applying a configuration ---- */

static struct daemon_config
daemon_config_of(const struct config_node *config)
{
    return (struct daemon_config){ .log = &config->log,
        .cluster = &config->node,
        .admin = &config->admin,
        .monitoring = &config->monitoring,
        .memory_max = config->live.memory_max,
        .leave_time_ns = config->live.leave_time_ns,
        .workers = config->workers,
        .worker_count = config->worker_count };
}

static bool
apply(void *self, void *next)
{
    struct service *service = self;
    struct config_node *before = service->loaded;
    if (!change_engine(service, next)) {
        return false;
    }
    service->loaded = next;
    const struct daemon_config common = daemon_config_of(next);
    daemon_follow(service->daemon, &common, NULL);
    (void)watch_files(service);
    config_node_free(before);
    return true;
}

/* ---- The engine ---- */

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    struct service *service = self;
    json_memory_begin_task();
    const struct actions *actions = node_step(service->admin.node, event, now);
    admin_node_note_history(&service->admin, now.mono);
    admin_monitor_notice(&service->admin.monitor, &service->admin.admin, now);
    return actions;
}

static struct instant
deadline(void *self, struct now now)
{
    const struct service *service = self;
    return instant_earlier(node_deadline(service->admin.node, now), service->admin.history.due);
}

static size_t
memory_used(void *self)
{
    const struct service *service = self;
    return node_memory_used(service->admin.node);
}

static void
describe(void *owner, struct reason *line)
{
    const struct service *service = owner;
    struct node_stats stats = node_stats(service->admin.node);
    reason_set(line, "%" PRIu64 " nodes and %" PRIu64 " functions in the cluster",
        stats.nodes_known, stats.functions_known);
    daemon_describe_reload(&service->admin.admin, line);
}

static int
run_node(struct daemon *daemon, const struct config_node *config, struct service *service)
{
    struct log *log = &daemon->sink.log;
    const struct runtime_engine engine = {
        .self = service, .step = step, .deadline = deadline, .memory_used = memory_used
    };
    if (!daemon_set_engine(daemon, &engine, watch_files(service), describe)) {
        return APP_FAILED;
    }
    LOG_INFO(log, "node.ready", LOG_TEXT("url", config->node.advertise.text),
        LOG_TEXT("listen", config->node.listen.text),
        LOG_TEXT("cluster_id", config->node.cluster_id),
        LOG_TEXT("admin", daemon_url(config->admin.tls.cert_file == NULL ? "http://" : "https://",
                              &config->admin.listen)
                              .text),
        LOG_TEXT("monitoring", daemon_url("http://", &config->monitoring.listen).text),
        LOG_U64("functions", config->function_count), LOG_U64("workers", config->worker_count));
    return runtime_run(daemon->runtime);
}

/* false: reported. */
static bool
create_service(struct service *service)
{
    struct daemon *daemon = service->daemon;
    struct node_config engine;
    const struct reloader_program program = {
        .self = service, .load = load, .compare = compare, .apply = apply, .release = release
    };
    for (uint32_t i = 0; i < service->started->worker_count; i++) {
        service->workers[i] = &service->started->workers[i];
    }
    if (config_node_engine(service->started, &engine)) {
        engine.member.instance_id = span_from_text(daemon->instance_id);
        service->admin.node =
            node_create(&engine, daemon_hash_key(), runtime_entropy(), &daemon->sink.log);
    }
    if (service->admin.node == NULL || daemon_create_reloader(daemon, program) == NULL) {
        daemon_complain(PROGRAM, "no memory for the node");
        return false;
    }
    admin_node_begin_monitor(&service->admin);
    return true;
}

/* The ports are opened before the engine is made: it begins to work as soon as it exists. */
static int
serve(const struct config_node *config, const char *path)
{
    static struct daemon daemon;
    const struct daemon_config begin = daemon_config_of(config);
    const struct runtime_certificates no_links = { .tls = NULL };
    struct service service = { .path = path, .started = config, .daemon = &daemon };
    struct admin_node *admin = &service.admin;
    if (!daemon_init(&daemon, PROGRAM, &begin)) {
        return APP_FAILED;
    }
    bool is_open =
        daemon_open_cluster(&daemon) &&
        daemon_open_admin(&daemon, &admin->admin, &admin->monitor, admin_node_serve, &no_links);
    int code =
        is_open && create_service(&service) ? run_node(&daemon, config, &service) : APP_FAILED;
    admin_history_free(&admin->history);
    admin_monitor_free(&admin->monitor);
    node_free(admin->node);
    reloader_free(admin->admin.reloader);
    config_node_free(service.loaded);
    daemon_destroy(&daemon);
    return code;
}

/* Functions whose program cannot be started: the node runs without them, and tries again for ever. */
static void
warn_of_programs(const struct config_node *config, struct yaml_errors *errors)
{
    for (uint32_t i = 0; i < config->worker_count; i++) {
        struct program_fault fault;
        const struct runtime_worker *worker = &config->workers[i];
        if (!program_check(worker->arguments, worker->directory, &fault)) {
            YAML_WARN(errors, yaml_find(config->worker_places[i], "exec"), "%s", fault.what.text);
            yaml_errors_hint(errors, "%s", fault.advice.text);
        }
    }
}

int
main(int argc, char **argv)
{
    static struct yaml_errors errors;
    struct daemon_options options;
    int code = APP_OK;
    json_memory_init(malloc);
    if (!daemon_read_options(&daemon_node_command, argc, argv, &options, &code)) {
        return code;
    }
    yaml_errors_init(&errors);
    struct config_node *config =
        config_node_load_file(options.config, &yaml_process_environment, &errors);
    if (config != NULL) {
        warn_of_programs(config, &errors);
    }
    yaml_errors_print(&errors, stderr);
    if (config == NULL) {
        code = APP_DIFFERENT;
    } else if (options.check) {
        config_write(stdout, &config_node_shape, config);
        code = daemon_check_node_certificates(PROGRAM, &config->node, &config->admin);
    } else {
        code = serve(config, options.config);
    }
    config_node_free(config);
    yaml_errors_destroy(&errors);
    return code;
}
