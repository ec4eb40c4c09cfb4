/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mpreg_node.c - the ordinary node: configuration, runtime, engine, and round it goes.
 */
#include <inttypes.h>
#include <stdio.h>

#include "admin/node/admin_node.h"
#include "app/daemon.h"
#include "app/node_settings.h"
#include "config/config_node.h"
#include "config/config_write.h"
#include "host/loop/program.h"

#define PROGRAM "mpreg-node"

/* The engine, and what changes its configuration. */
struct service {
    struct node *node;
    struct node_settings *settings;
    struct admin_node *admin;
};

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    const struct service *service = self;
    const struct actions *actions = node_step(service->node, event, now);
    admin_node_note_history(service->admin, now.mono);
    admin_monitor_notice(&service->admin->monitor, &service->admin->admin, now);
    return actions;
}

static struct instant
deadline(void *self, struct now now)
{
    const struct service *service = self;
    struct instant due =
        instant_earlier(service->admin->history.due, service->admin->monitor.monitor.past.due);
    return instant_earlier(node_deadline(service->node, now), due);
}

static size_t
memory_used(void *self)
{
    const struct service *service = self;
    return node_memory_used(service->node);
}

static void
describe(void *owner, struct reason *line)
{
    const struct service *service = owner;
    struct node_stats stats = node_stats(service->node);
    reason_set(line, "%" PRIu64 " nodes and %" PRIu64 " functions in the cluster",
        stats.nodes_known, stats.functions_known);
    daemon_describe_reload(&service->admin->admin, line);
}

static int
run_node(struct daemon *daemon, const struct config_node *config, struct service *service)
{
    struct log *log = &daemon->sink.log;
    const struct runtime_engine engine = {
        .self = service, .step = step, .deadline = deadline, .memory_used = memory_used
    };
    if (!daemon_set_engine(daemon, &engine, node_settings_watch(service->settings), describe)) {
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
    struct node_settings *settings = service->settings;
    struct daemon *daemon = settings->daemon;
    struct node_config engine;
    if (config_node_engine(settings->started, &engine)) {
        engine.member.instance_id = span_from_text(daemon->instance_id);
        service->node =
            node_create(&engine, daemon_hash_key(), runtime_entropy(), &daemon->sink.log);
    }
    bool is_made = service->node != NULL;
    if (is_made) {
        settings->admin->node = service->node;
        is_made = node_settings_begin(settings);
        admin_node_begin_monitor(settings->admin);
    }
    if (!is_made) {
        daemon_complain(PROGRAM, "no memory for the node");
    }
    return is_made;
}

/* The ports are opened before the engine is made: it begins to work as soon as it exists. */
static int
open_and_run(struct daemon *daemon, const struct config_node *config, const char *path)
{
    struct admin_node admin = { .node = NULL };
    const struct daemon_pages pages = { &admin.admin, &admin.monitor, admin_node_serve,
        admin_node_serve_monitor };
    struct node_settings settings = {
        .path = path, .started = config, .daemon = daemon, .admin = &admin
    };
    struct service service = { .settings = &settings, .admin = &admin };
    const struct runtime_certificates no_links = { .tls = NULL };
    if (!daemon_open_cluster(daemon) || !daemon_open_admin(daemon, &pages, &no_links)) {
        return APP_FAILED;
    }
    int code = create_service(&service) ? run_node(daemon, config, &service) : APP_FAILED;
    admin_history_free(&admin.history);
    admin_monitor_free(&admin.monitor);
    node_free(service.node);
    node_settings_end(&settings);
    return code;
}

static int
serve(const struct config_node *config, const char *path)
{
    static struct daemon daemon;
    const struct daemon_config begin = node_settings_of_daemon(config);
    if (!daemon_init(&daemon, PROGRAM, &begin)) {
        return APP_FAILED;
    }
    int code = open_and_run(&daemon, config, path);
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
    daemon_begin();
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
    } else {
        code = serve(config, options.config);
    }
    config_node_free(config);
    yaml_errors_destroy(&errors);
    return code;
}
