/* SPDX-License-Identifier: Apache-2.0 */
/* daemon.c - what both daemons do besides running their engine. */
#include "app/daemon.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "admin/admin.h"
#include "app/daemon_service.h"
#include "base/build_info.h"
#include "base/reason.h"
#include "config/options.h"
#include "core/member/peers/removed_seeds.h"
#include "host/loop/log_sink.h"
#include "host/loop/signals.h"
#include "host/system/descriptors.h"

/* For what is left of the log at the end, when nobody reads it. */
#define LOG_END_NS SEC_NS

/* ---- The command line ---- */

bool
daemon_read_options(const struct command *command, int argc, char **argv,
    struct daemon_options *options, int *exit_code)
{
    descriptors_fill_standard();
    signals_take();
    struct command_line memory;
    struct options line = command_read(command, NULL, &memory, argc, argv);
    int code = 0;
    *options = (struct daemon_options){ .check = false };
    *exit_code = APP_OK;
    while ((code = options_next(&line)) != OPTIONS_END) {
        if (options_is(&line, "config")) {
            options->config = line.value;
        } else if (options_is(&line, "check")) {
            options->check = true;
        } else if (options_is(&line, "reload")) {
            signals_give_back();
            *exit_code = daemon_service_reload(command->name, line.value);
            return false;
        } else if (options_is(&line, "version")) {
            (void)printf("%s %s (%s)\n", command->name, BUILD_INFO_VERSION, BUILD_INFO_COMPILER);
            return false;
        } else if (options_is(&line, "help")) {
            command_print_help(command, command->name, stdout);
            return false;
        } else {
            *exit_code = code == OPTIONS_ARGUMENT
                             ? options_fault(&line, "'%s' is not an option", line.value)
                             : APP_USAGE;
            return false;
        }
    }
    if (options->config == NULL) {
        *exit_code = options_fault(&line, "--config FILE is missing");
        return false;
    }
    if (options->check) {
        signals_give_back(); /* exit code 0 says that the file is right */
    }
    return true;
}

/* ---- The beginning ---- */

/* The daemon's, as soon as it is open: its reader may be the one that does not read. */
static struct log_writer *complaints;

void
daemon_complain(const char *program, const char *what)
{
    char line[REASON_SIZE + 64];
    int size = snprintf(line, sizeof(line), "%s: %s\n", program, what);
    if (complaints == NULL || size < 0 || (size_t)size >= sizeof(line)) {
        (void)fprintf(stderr, "%s: %s\n", program, what);
    } else {
        log_writer_put(complaints, span_from(line, (size_t)size));
    }
}

bool
daemon_check(const struct daemon *daemon, bool done, const struct reason *reason)
{
    if (!done) {
        daemon_complain(daemon->program, reason->text);
    }
    return done;
}

struct daemon_url
daemon_url(const char *scheme, const struct value_address *address)
{
    struct daemon_url url = { .text = "" };
    if (address->port != 0) {
        (void)snprintf(
            url.text, sizeof(url.text), "%s%s", scheme, value_write_address(address).text);
    }
    return url;
}

struct hash_key
daemon_hash_key(void)
{
    return (struct hash_key){ .k0 = runtime_entropy(), .k1 = runtime_entropy() };
}

static void
put_line(void *out, struct span line)
{
    log_writer_put(out, line);
}

static void
end_log(struct daemon *daemon)
{
    log_sink_destroy(&daemon->sink);
    (void)log_writer_close(&daemon->writer, LOG_END_NS);
}

bool
daemon_init(struct daemon *daemon, const char *program, const struct daemon_config *config)
{
    struct reason reason;
    daemon->program = program;
    daemon->config = *config;
    notify_open(&daemon->notify);
    descriptors_raise_limit();
    if (!log_writer_open(&daemon->writer, STDERR_FILENO, config->log->format)) {
        daemon_complain(program, "cannot start the log thread");
        return false;
    }
    complaints = &daemon->writer;
    log_sink_init(&daemon->sink, &(struct log_sink_config){ .out = &daemon->writer,
                                     .put = put_line,
                                     .level = config->log->level,
                                     .format = config->log->format });
    daemon->sink.for_journal = daemon_service_has_journal();
    mem_init(&daemon->mem, config->memory_max);
    (void)snprintf(daemon->instance_id, sizeof(daemon->instance_id), "%016" PRIx64 "%016" PRIx64,
        runtime_entropy(), runtime_entropy());
    daemon->runtime = runtime_create(
        &(struct runtime_config){
            .log = &daemon->sink.log,
            .log_writer = &daemon->writer,
            .mem = &daemon->mem,
        },
        &reason);
    if (daemon->runtime == NULL) {
        daemon_complain(program, reason.text);
        end_log(daemon);
        return false;
    }
    daemon->started = runtime_now(daemon->runtime);
    return true;
}

void
daemon_destroy(struct daemon *daemon)
{
    runtime_free(daemon->runtime);
    end_log(daemon);
    notify_close(&daemon->notify);
}

bool
daemon_open_cluster(struct daemon *daemon)
{
    struct reason reason;
    struct ws_tls listen;
    struct ws_tls dial;
    struct runtime_cluster_port port = config_cluster_port(daemon->config.cluster, &listen, &dial);
    port.token = daemon->tokens.cluster_secrets[DAEMON_CLUSTER_TOKEN];
    return daemon_check(daemon, runtime_open_cluster(daemon->runtime, &port, &reason), &reason);
}

/* Port 0: there is none to open. */
static bool
open_http(struct daemon *daemon, const struct http_config *config)
{
    struct reason reason;
    return daemon_check(
        daemon, config->port == 0 || runtime_open_admin(daemon->runtime, config, &reason), &reason);
}

static bool
keep_certificates(struct daemon *daemon, const struct runtime_certificates *links)
{
    struct reason reason;
    struct ws_tls listen;
    struct ws_tls dial;
    struct runtime_certificates all = *links;
    all.cluster = config_cluster_port(daemon->config.cluster, &listen, &dial).dial_tls;
    all.admin = daemon->admin_tls.cert_file == NULL ? NULL : &daemon->admin_tls;
    return daemon_check(daemon, runtime_keep_certificates(daemon->runtime, &all, &reason), &reason);
}

bool
daemon_open_admin(struct daemon *daemon, struct admin *admin, struct admin_monitor *monitor,
    http_handler serve, const struct runtime_certificates *links)
{
    const struct value_url *cluster = &daemon->config.cluster->listen;
    const struct config_admin *config = daemon->config.admin;
    const struct value_address *monitoring = &daemon->config.monitoring->listen;
    daemon->admin = admin;
    *daemon->admin = (struct admin){ .program = daemon->program,
        .started = daemon->started,
        .config = config,
        .log = &daemon->sink.log,
        .runtime = daemon->runtime,
        .source = admin_runtime_source(daemon->runtime) };
    daemon->tokens.admin = admin;
    daemon->tokens.runtime = daemon->runtime;
    daemon_tokens_configure(&daemon->tokens, config, daemon->config.cluster);
    admin_monitor_add_listener(
        monitor, "internal", cluster->secure ? "wss" : "ws", &cluster->address);
    admin_monitor_add_listener(
        monitor, "admin", config->tls.cert_file == NULL ? "http" : "https", &config->listen);
    admin_monitor_add_listener(monitor, "monitoring", "http", monitoring);
    const struct http_config admin_port = { .address = config->listen.host,
        .port = config->listen.port,
        .tls = config_admin_tls(config, &daemon->admin_tls),
        .owner = admin,
        .on_request = serve,
        .body_size_max = admin_body_size_max };
    const struct http_config monitoring_port = { .address = monitoring->host,
        .port = monitoring->port,
        .owner = admin,
        .on_request = admin_serve_monitor };
    return open_http(daemon, &admin_port) && keep_certificates(daemon, links) &&
           open_http(daemon, &monitoring_port);
}

static void
announce_reload(void *runtime, bool reloads)
{
    runtime_notify_reload(runtime, reloads);
}

struct reloader *
daemon_create_reloader(struct daemon *daemon, struct reloader_program program)
{
    const struct beside beside = daemon_beside(daemon);
    program.announce = announce_reload;
    program.listener = daemon->runtime;
    daemon->admin->reloader = reloader_create(&program, &beside, &daemon->sink.log);
    return daemon->admin->reloader;
}

static void
on_hangup(void *reloader)
{
    reloader_notify(reloader, "signal HUP");
}

bool
daemon_set_engine(struct daemon *daemon, const struct runtime_engine *engine, bool is_watching,
    void (*describe)(void *owner, struct reason *line))
{
    struct reloader *reloader = daemon->admin->reloader;
    const struct runtime_notify_config config = {
        .notify = &daemon->notify, .owner = engine->self, .describe = describe
    };
    runtime_set_engine(daemon->runtime, engine, &(struct runtime_hangup){ reloader, on_hangup });
    runtime_set_leave_time(daemon->runtime, daemon->config.leave_time_ns);
    reloader_observe(reloader, reloader, daemon_service_note_reload);
    if (is_watching) {
        runtime_notify(daemon->runtime, &config);
    } else {
        daemon_complain(daemon->program, "cannot watch its files");
    }
    return is_watching;
}

void
daemon_describe_reload(const struct admin *admin, struct reason *line)
{
    enum reloader_outcome outcome = reloader_status(admin->reloader)->outcome;
    if (outcome == RELOADER_INVALID || outcome == RELOADER_REFUSED) {
        reason_add(line, "; last reload: %s, see the log", reloader_outcome_name(outcome));
    }
}

/* ---- While it runs ---- */

void
daemon_warn_of_removed_seeds(struct daemon *daemon, const struct member *member,
    const struct config_cluster *next, struct yaml_doc *doc, bool is_dry_run)
{
    static const char advice[] = "if they are not of this cluster, see "
                                 "docs/runbook/symptoms.md#two-clusters-have-merged";
    struct yaml_errors *errors = reloader_errors(daemon->admin->reloader);
    const struct text_list *seeds = &member_config_of(member)->seeds;
    struct text_list kept;
    if (!config_url_list(doc, next->seeds, next->seed_count, &kept)) {
        return;
    }
    for (uint32_t i = 0; i < seeds->count; i++) {
        if (text_list_has(&kept, seeds->items[i])) {
            continue;
        }
        const struct reason names = removed_seeds_list_members(member, seeds->items[i], &kept);
        if (names.text[0] == '\0') {
            continue;
        }
        YAML_WARN(errors, next->yaml,
            "removing the seed %.*s closes no connection; still connected: %s",
            SPAN_ARGS(seeds->items[i]), names.text);
        yaml_errors_hint(errors, "%s", advice);
        if (is_dry_run) {
            continue;
        }
        LOG_WARN(&daemon->sink.log, "seed.removed", LOG_SPAN("seed", seeds->items[i]),
            LOG_TEXT("still_connected", names.text), LOG_TEXT("advice", advice));
    }
}

static bool
run_beside(void *owner, void *self, void (*work)(void *self), void (*done)(void *self))
{
    return runtime_work(owner, self, work, done);
}

struct beside
daemon_beside(struct daemon *daemon)
{
    return (struct beside){ .owner = daemon->runtime, .run = run_beside };
}

void
daemon_follow(struct daemon *daemon, const struct daemon_config *config, struct tls_context *tls)
{
    daemon->mem.cap = config->memory_max;
    runtime_follow_certificates(daemon->runtime, tls);
    runtime_set_leave_time(daemon->runtime, config->leave_time_ns);
    daemon->sink.log.level = config->log->level;
    daemon->sink.format = config->log->format;
    daemon_tokens_configure(&daemon->tokens, config->admin, config->cluster);
    /* A token may have changed since the reload read it. */
    daemon_tokens_refresh(&daemon->tokens);
}

void
daemon_files_add(struct daemon_files *files, const char *name)
{
    if (name != NULL && files->count < COUNT_OF(files->names)) {
        files->names[files->count++] = name;
    }
}

void
daemon_files_add_config(
    struct daemon_files *files, const char *path, const struct config_admin *admin)
{
    daemon_files_add(files, path);
    daemon_files_add(files, admin->token_file);
    for (size_t i = 0; i < admin->token_count; i++) {
        daemon_files_add(files, admin->tokens[i].file);
    }
}

static void
on_file_change(void *reloader)
{
    reloader_notify(reloader, "file change");
}

bool
daemon_watch(
    struct daemon *daemon, const struct daemon_files *files, const struct runtime_hangup *change)
{
    struct reason reason;
    const struct runtime_hangup reload = { daemon->admin->reloader, on_file_change };
    bool all = runtime_watch_files(daemon->runtime, RUNTIME_WATCH_CONFIG, files->names,
        files->count, change == NULL ? &reload : change, &reason);
    if (!all) {
        LOG_ERROR(&daemon->sink.log, "config.not_watched", LOG_TEXT("reason", reason.text));
    }
    return all;
}
