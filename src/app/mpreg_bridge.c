/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mpreg_bridge.c - the bridge: configuration, certificates, policies, runtime, engine.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/common/config_check.h"
#include "admin/store/admin_state.h"
#include "admin/views/admin_bridge.h"
#include "app/bridge_confinement.h"
#include "app/bridge_handover.h"
#include "app/bridge_settings.h"
#include "app/daemon.h"
#include "app/daemon_certificates.h"
#include "base/ascii.h"
#include "config/config_bridge.h"
#include "config/policy_store.h"
#include "host/link/link_remedy.h"

#define PROGRAM "mpreg-bridge"

/* These parts follow the engine's state and their own deadlines, so traffic alone gives them no work. */
static void
poll_admin(struct bridge_settings *settings, struct now now)
{
    struct admin_bridge *admin = settings->admin;
    policy_store_notice(admin->policies, now.wall);
    bridge_settings_notice(settings);
    admin_bridge_note_history(admin, now.mono);
    admin_monitor_notice(&admin->monitor, &admin->admin, now);
    admin_siblings_notice(admin, now.mono);
    if (admin->blocks.is_waiting || admin->blocks.is_unconfirmed) {
        admin_blocks_poll_start(admin, now.mono);
    }
    admin_alerts_notice(admin, now);
    admin_state_notice(admin, now);
}

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    struct bridge_settings *settings = self;
    struct admin_bridge *admin = settings->admin;
    json_memory_begin_task();
    const struct actions *actions = bridge_step(admin->bridge, event, now);
    if (event->kind == EVENT_STOP) {
        alert_sender_stop(&admin->alerts.sender);
    }
    if (!actions->only_forwards) {
        poll_admin(settings, now);
    }
    backlog_store_notice(&admin->backlogs);
    return actions;
}

static struct instant
deadline(void *self, struct now now)
{
    const struct admin_bridge *admin = ((const struct bridge_settings *)self)->admin;
    struct instant due = instant_earlier(admin->history.due, admin->alerts.due);
    due = instant_earlier(due, admin->siblings.due);
    due = instant_earlier(due, admin->siblings.channel.due);
    due = instant_earlier(due, admin_state_deadline(admin));
    return instant_earlier(bridge_deadline(admin->bridge, now), due);
}

static size_t
memory_used(void *self)
{
    const struct bridge_settings *settings = self;
    return bridge_memory_used(settings->admin->bridge);
}

static void
describe(void *owner, struct reason *line)
{
    const struct admin_bridge *admin = ((const struct bridge_settings *)owner)->admin;
    uint32_t count = 0;
    uint32_t up = 0;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        count++;
        up += link.state == LINK_UP;
    }
    reason_set(line, "%u of %u links up, %" PRIu64 " functions imported", up, count,
        bridge_stats(admin->bridge).functions_offered);
    daemon_describe_reload(&admin->admin, line);
}

/* NULL in *tls: there are none. Without links, bad ones are no reason to stop. false: reported. */
static bool
read_certificates(const struct config_bridge *config, struct tls_context **tls)
{
    static struct yaml_errors warnings;
    struct reason reason;
    *tls = NULL;
    if (config->tls.yaml == NULL) {
        return true;
    }
    yaml_errors_init(&warnings);
    *tls = config_bridge_read_tls(config, &config->bridge, &reason);
    (void)config_check(&(struct config_check){ config, *tls, .kinds = PROBLEM_FILE | PROBLEM_LIST,
        .report = config_check_warn, .owner = &warnings });
    yaml_errors_print(&warnings, stderr);
    yaml_errors_destroy(&warnings);
    if (*tls == NULL) {
        daemon_complain(PROGRAM, reason.text);
    }
    return *tls != NULL || config->link_count == 0;
}

static bool
may_hold(void *owner, const char *session, const char *bridge)
{
    const struct admin_bridge *admin = owner;
    return bridge_may_keep_dial(admin->bridge, span_from_text(session), span_from_text(bridge));
}

static uint32_t
count_sought(void *owner, const char *session)
{
    const struct admin_bridge *admin = owner;
    return bridge_count_sought(admin->bridge, span_from_text(session));
}

static bool
can_serve(void *owner)
{
    const struct admin_bridge *admin = owner;
    return admin->bridge != NULL && bridge_can_serve(admin->bridge);
}

static void
try_settings(void *owner, const char *session)
{
    struct admin_bridge *admin = owner;
    bridge_try_settings(admin->bridge, span_from_text(session));
}

static void
retry_link(void *owner, const char *link)
{
    struct admin_bridge *admin = owner;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (span_is(bridge_link_stats(admin->bridge, i).name, link)) {
            bridge_retry_link(admin->bridge, i);
        }
    }
}

static bool
open_links(struct daemon *daemon, const struct config_bridge *config, struct tls_context *tls,
    struct admin_bridge *admin)
{
    struct reason reason;
    struct runtime_link_port port;
    if (tls == NULL) {
        return true;
    }
    if (!config_bridge_link_port(config, &port)) {
        daemon_complain(PROGRAM, "no memory for links");
        return false;
    }
    port.transport.may_hold = may_hold;
    port.transport.count_sought = count_sought;
    port.transport.can_serve = can_serve;
    port.transport.try_settings = try_settings;
    port.transport.retry_link = retry_link;
    port.transport.engine = admin;
    return daemon_check(daemon, runtime_open_links(daemon->runtime, tls, &port, &reason), &reason);
}

static void
on_certificates_renewed(
    void *owner, const struct tls_context *tls, const struct tls_context *before)
{
    struct admin_bridge *admin = owner;
    admin->tls = tls;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (!tls_context_same_own(tls, before, bridge_link_stats(admin->bridge, i).name)) {
            bridge_move_link(admin->bridge, i);
        }
    }
}

static void
on_peer_expired(void *owner, const char *link)
{
    struct admin_bridge *admin = owner;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (span_is(bridge_link_stats(admin->bridge, i).name, link)) {
            bridge_note_expiry(admin->bridge, i);
        }
    }
}

/* Anybody can claim a link's name. Only a certificate from the link's authority is refused for its dates. */
static void
on_peer_refused(void *owner, const struct link_failure *failure, bool dialed)
{
    struct admin_bridge *admin = owner;
    const char *named = failure->refusing_link;
    bool is_distrust = conn_cause_is_distrust(failure->cause);
    bool by_peer = failure->is_by_peer;
    /* Refusing a dialer that has no link here, such as a former partner, says nothing about this bridge. */
    if ((dialed || by_peer || named != NULL) && is_distrust) {
        admin_bridge_note_distrust(admin, admin_now(admin).mono);
    }
    if (dialed) {
        return;
    }
    /* A dialer whose handshake fails could not replace a connection that we cut. If it refuses our certificate, others may too. */
    const struct instant until = instant_after(admin_now(admin).mono, ADMIN_DISTRUST_NS);
    if (by_peer && is_distrust) {
        bridge_postpone_moves(admin->bridge, SPAN_NONE, SPAN_NONE, until);
    } else if (failure->claimed_link != NULL) {
        bridge_postpone_moves(
            admin->bridge, span_from_text(failure->claimed_link), failure->claimed_bridge, until);
    }
    bool is_before_tls =
        failure->cause == CONN_CAUSE_PROXY || failure->cause == CONN_CAUSE_NOT_A_BRIDGE;
    reason_set(&admin->last_rejection, "%s", is_before_tls ? failure->reason : "");
    if (failure->is_alert || (named != NULL && is_distrust)) {
        reason_set(&admin->last_alert, "%s", failure->reason);
        admin->last_alert_at = admin_now(admin).mono;
    }
    const char *claimed = by_peer ? failure->claimed_link : named;
    if (claimed != NULL && is_distrust) {
        struct refused_dial dial = {
            .cause = failure->cause, .is_by_peer = by_peer, .at = admin_now(admin).mono
        };
        reason_set(&dial.link, "%s", claimed);
        reason_set(&dial.reason, "%s", failure->reason);
        refused_dials_note(&admin->refused_dials, &dial);
    }
    if (named == NULL ||
        (failure->cause != CONN_CAUSE_EXPIRED && failure->cause != CONN_CAUSE_NOT_YET_VALID)) {
        return;
    }
    /* The link's own status need not repeat its name, which ends the text in parentheses. */
    struct span rest = span_from_text(failure->reason);
    const struct span text = ascii_trim(span_take_until(&rest, '('), ascii_is_blank);
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (span_is(bridge_link_stats(admin->bridge, i).name, named)) {
            bridge_note_refusal(admin->bridge, i, failure->cause, text);
        }
    }
}

static int
run_bridge(
    struct daemon *daemon, const struct config_bridge *config, struct bridge_settings *settings)
{
    struct log *log = &daemon->sink.log;
    const struct runtime_engine engine = {
        .self = settings, .step = step, .deadline = deadline, .memory_used = memory_used
    };
    daemon_tokens_attach(&daemon->tokens, bridge_member(settings->admin->bridge));
    if (!daemon_set_engine(daemon, &engine, bridge_settings_watch(settings), describe)) {
        return APP_FAILED;
    }
    LOG_INFO(log, "bridge.ready", LOG_TEXT("url", config->cluster.advertise.text),
        LOG_TEXT("listen", config->cluster.listen.text),
        LOG_TEXT("cluster_id", config->cluster.cluster_id), LOG_TEXT("bridge", config->bridge.name),
        LOG_TEXT("federation", config->bridge.federation),
        LOG_TEXT("link_listen", daemon_url("", &config->link_listen).text),
        LOG_TEXT("admin", daemon_url(config->admin.tls.cert_file == NULL ? "http://" : "https://",
                              &config->admin.listen)
                              .text),
        LOG_TEXT("monitoring", daemon_url("http://", &config->monitoring.listen).text),
        LOG_U64("links", config->link_count));
    bridge_fallback_start(settings->fallback, settings->admin, daemon->runtime, config);
    return runtime_run(daemon->runtime);
}

/* The engine, its policies, and what changes both. false: reported. */
static bool
create_service(struct bridge_settings *settings)
{
    struct admin_bridge *admin = settings->admin;
    struct daemon *daemon = settings->daemon;
    struct log *log = &daemon->sink.log;
    struct bridge_config engine;
    const struct beside beside = daemon_beside(daemon);
    if (config_bridge_engine(settings->started, settings->boot, &engine)) {
        engine.member.instance_id = span_from_text(daemon->instance_id);
        admin->bridge = bridge_create(&engine, daemon_hash_key(), runtime_entropy(), log);
    }
    if (admin->bridge != NULL) {
        admin->policies = policy_store_create(
            admin->bridge, settings->started, &beside, log, daemon->started.wall);
    }
    if (admin->policies == NULL || !bridge_settings_begin(settings) ||
        !admin_blocks_begin(admin, settings->path)) {
        daemon_complain(PROGRAM, "no memory for the bridge");
        return false;
    }
    admin_bridge_begin_monitor(admin);
    struct reason reason;
    const char *state_dir = settings->started->state_dir;
    bool has_state = admin_state_start(admin, settings->started, log, &reason) &&
                     (state_dir == NULL || backlog_store_open(&admin->backlogs, admin->bridge,
                                               state_dir, &beside, &reason));
    if (has_state) {
        policy_store_log_version(admin->policies);
        admin_state_restore_backlogs(admin);
    }
    return daemon_check(daemon, has_state, &reason);
}

/* The ports are opened before the engine is made: it begins to work as soon as it exists. */
static int
open_and_run(struct daemon *daemon, const struct config_bridge *config, const char *path,
    struct tls_context *tls, struct bridge_fallback *fallback)
{
    struct reason reason;
    struct admin_bridge admin = {
        .name = span_from_text(config->bridge.name),
        .federation = span_from_text(config->bridge.federation),
        .tls = tls,
        .deferral = bridge_fallback_deferral(fallback),
        .refused_policies = fallback->refused,
        .siblings.channel = { .admin = &admin.admin,
            .url = config->cluster.advertise.text,
            .serve = admin_bridge_serve,
            .on_news = admin_siblings_on_news,
            .on_blocks = admin_blocks_on_sibling },
    };
    const struct runtime_certificates links = {
        .tls = tls,
        .owner = &admin,
        .on_links_renewed = on_certificates_renewed,
        .on_peer_expired = on_peer_expired,
        .on_peer_refused = on_peer_refused,
        .on_peer_accepted = admin_state_note_accepted,
    };
    struct bridge_settings settings = {
        .path = path,
        .started = config,
        .boot = runtime_entropy(),
        .daemon = daemon,
        .admin = &admin,
        .fallback = fallback,
    };
    if (!daemon_open_cluster(daemon) || !open_links(daemon, config, tls, &admin) ||
        !daemon_open_admin(daemon, &admin.admin, &admin.monitor, admin_bridge_serve, &links) ||
        !daemon_check(daemon,
            sibling_channel_open(&admin.siblings.channel, daemon->runtime, &reason), &reason)) {
        return APP_FAILED;
    }
    admin_monitor_add_listener(&admin.monitor, "federation", "tls", &config->link_listen);
    const struct beside beside = daemon_beside(daemon);
    admin_alerts_begin(&admin, &config->alerts, &beside, &daemon->sink.log);
    int code = create_service(&settings) ? run_bridge(daemon, config, &settings) : APP_FAILED;
    backlog_store_close(&admin.backlogs);
    admin_state_stop(&admin);
    admin_alerts_end(&admin.alerts);
    admin_siblings_end(&admin.siblings);
    admin_history_free(&admin.history);
    admin_monitor_free(&admin.monitor);
    bridge_free(admin.bridge);
    admin_blocks_end(&admin.blocks);
    admin_unshares_end(&admin.unshares);
    policy_store_free(admin.policies);
    bridge_settings_end(&settings);
    return code;
}

/* `tls` NULL: there are no links. */
static int
serve(const struct config_bridge *config, const char *path, struct tls_context *tls,
    struct bridge_fallback *fallback)
{
    static struct daemon daemon;
    const struct daemon_config begin = bridge_settings_of_daemon(config);
    struct reason reason;
    if (!bridge_confinement_begin(config, path, fallback, &reason)) {
        daemon_complain(PROGRAM, reason.text);
        return APP_FAILED;
    }
    if (!daemon_init(&daemon, PROGRAM, &begin)) {
        return APP_FAILED;
    }
    struct handover handover;
    bridge_handover_begin(&handover, &daemon, config);
    int code = open_and_run(&daemon, config, path, tls, fallback);
    daemon_destroy(&daemon);
    bridge_confinement_end();
    bridge_handover_end(&handover, config);
    return code;
}

int
main(int argc, char **argv)
{
    static struct yaml_errors errors;
    static struct bridge_fallback fallback;
    struct daemon_options options;
    int code = APP_OK;
    json_memory_init(malloc);
    if (!daemon_read_options(&daemon_bridge_command, argc, argv, &options, &code)) {
        return code;
    }
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(options.config, CONFIG_LOAD_TO_RUN, &yaml_process_environment, &errors);
    yaml_errors_print(&errors, stderr);
    /* The certificates are a part of the configuration: what is wrong with them is found by --check too. */
    struct tls_context *tls = NULL;
    bool is_valid = config != NULL && read_certificates(config, &tls);
    enum bridge_fallback_choice choice =
        options.check ? BRIDGE_FALLBACK_FILES
                      : bridge_fallback_select(&fallback, options.config, is_valid, &config);
    if (choice == BRIDGE_FALLBACK_SNAPSHOT) {
        tls_context_unref(tls);
        is_valid = read_certificates(config, &tls);
    }
    if (!is_valid || choice == BRIDGE_FALLBACK_NOTHING) {
        code = APP_DIFFERENT;
    } else if (options.check) {
        config_bridge_print(config, stdout);
        code = daemon_check_bridge_certificates(PROGRAM, config, tls);
        /* A bridge starts despite failing tests and asserts, so they leave the exit code alone. */
        yaml_errors_destroy(&errors);
        for (size_t i = 0; i < config->policy_set.file_count; i++) {
            policy_file_prove(config->policy_set.files[i], config_policy_cluster(&config->cluster),
                log_sink_now().wall, &errors);
        }
        (void)fputs(
            errors.error_count > 0 ? "warning: a reload refuses these policies:\n" : "", stderr);
        yaml_errors_print(&errors, stderr);
    } else {
        code = serve(config, options.config, tls, &fallback);
    }
    tls_context_unref(tls);
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
    return code;
}
