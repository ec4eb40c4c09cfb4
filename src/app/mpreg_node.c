/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mpreg_node.c - the ordinary node: configuration, runtime, engine, and round it goes.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/common/config_check.h"
#include "admin/node/admin_node.h"
#include "app/daemon.h"
#include "app/daemon_certificates.h"
#include "app/node_deployment.h"
#include "config/config_node.h"
#include "config/config_tls_warnings.h"
#include "config/config_write.h"

#define PROGRAM "mpreg-node"

/* The running node, and the configuration that it obeys. */
struct service {
    const char *path;                  /* of node.yaml */
    const struct config_node *started; /* what the node was started with */
    struct daemon *daemon;
    struct admin_node admin;    /* has the engine */
    struct config_node *loaded; /* in use; NULL: it is still `started` */
    struct node_deployment deployment;
};

/* ---- Reloads ---- */

static const struct config_node *
current(const struct service *service)
{
    return service->loaded == NULL ? service->started : service->loaded;
}

static struct config_node *
load_file(const char *path, struct yaml_errors *errors)
{
    struct config_node *config = config_node_load_file(path, &yaml_process_environment, errors);
    if (config != NULL) {
        config_node_check_programs(config, errors);
    }
    return config;
}

static void *
load(void *self, struct yaml_errors *errors)
{
    const struct service *service = self;
    struct config_node *config = load_file(service->path, errors);
    if (config != NULL) {
        (void)config_check(&(struct config_check){ .node = &config->node,
            .admin = &config->admin,
            .kinds = PROBLEM_CAUTION,
            .report = config_check_warn,
            .owner = errors });
        config_tls_warn_of_refusal(
            errors, "node.tls", &service->started->node.tls, config->node.tls.yaml);
        config_tls_warn_of_refusal(
            errors, "admin.tls", &service->started->admin.tls, config->admin.tls.yaml);
    }
    return config;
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
prepare(void *self, void *next, const struct reloader_request *request)
{
    struct service *service = self;
    const struct config_node *config = next;
    daemon_warn_of_removed_seeds(service->daemon, node_member(service->admin.node), &config->node,
        config->doc, request->dry_run);
    node_deployment_prepare(&service->deployment, next, request);
}

static void
release(void *self, void *next)
{
    struct service *service = self;
    node_deployment_cancel(&service->deployment);
    config_node_free(next);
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
        .leave_time_ns = config->live.leave_time_ns };
}

static bool
apply(void *self, void *next)
{
    struct service *service = self;
    struct config_node *before = service->loaded;
    if (!node_deployment_apply(
            &service->deployment, service->admin.node, admin_now(&service->admin).mono)) {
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
    node_deployment_poll(&service->deployment, service->admin.node, now.mono);
    const struct actions *actions = node_step(service->admin.node, event, now);
    admin_node_note_history(&service->admin, now.mono);
    admin_monitor_notice(&service->admin.monitor, &service->admin.admin, now);
    return actions;
}

static struct instant
deadline(void *self, struct now now)
{
    const struct service *service = self;
    return instant_earlier(node_deadline(service->admin.node, now),
        instant_earlier(service->admin.history.due, service->deployment.overlap_until));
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
    daemon_tokens_attach(&daemon->tokens, node_member(service->admin.node));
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
    const struct reloader_program program = { .self = service,
        .load = load,
        .compare = compare,
        .prepare = prepare,
        .apply = apply,
        .release = release };
    service->admin.workers = service->deployment.workers = runtime_workers(daemon->runtime);
    if (config_node_engine(service->started, NULL, &engine)) {
        engine.member.instance_id = span_from_text(daemon->instance_id);
        service->admin.node =
            node_create(&engine, daemon_hash_key(), runtime_entropy(), &daemon->sink.log);
    }
    if (service->admin.node == NULL || daemon_create_reloader(daemon, program) == NULL ||
        !node_deployment_start(&service->deployment, service->started)) {
        daemon_complain(PROGRAM, "no memory for the node");
        return false;
    }
    service->deployment.reloader = daemon->admin->reloader;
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
    struct config_node *config = load_file(options.config, &errors);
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
