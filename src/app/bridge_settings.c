/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_settings.c - a configuration lives as long as the program or the policy store borrows from it. */
#include "app/bridge_settings.h"

#include <string.h>

#include "admin/common/config_check.h"
#include "admin/store/admin_state.h"
#include "config/config_tls_warnings.h"
#include "host/loop/memory_trim.h"

/* ---- Reading, beside the loop ---- */

/* They must fit the name that the bridge runs under, whatever the file says now: that needs a restart. */
static bool
read_certificates(struct bridge_settings *settings, const struct config_bridge *config,
    struct yaml_errors *errors)
{
    struct reason reason;
    const struct config_bridge_name *running = &settings->started->bridge;
    config_tls_warn_of_refusal(
        errors, "cluster.tls", &settings->started->cluster.tls, config->cluster.tls.yaml);
    config_tls_warn_of_refusal(
        errors, "admin.tls", &settings->started->admin.tls, config->admin.tls.yaml);
    if (config->tls.yaml != NULL) {
        settings->next_tls = config_bridge_read_tls(config, running, &reason);
    }
    (void)config_check(
        &(struct config_check){ config, config->tls.yaml != NULL ? settings->next_tls : NULL,
            .kinds = PROBLEM_CAUTION | PROBLEM_FILE | PROBLEM_LIST, .report = config_check_warn,
            .owner = errors });
    if (config->tls.yaml == NULL || settings->next_tls != NULL || config->link_count == 0) {
        return true;
    }
    YAML_FAIL(errors, config->tls.yaml, "tls: %s", reason.text);
    if (strcmp(running->name, config->bridge.name) != 0 ||
        strcmp(running->federation, config->bridge.federation) != 0) {
        yaml_errors_hint(errors, "the bridge runs as %s of %s until it is restarted", running->name,
            running->federation);
    }
    return false;
}

static void
drop_certificates(struct bridge_settings *settings)
{
    tls_context_unref(settings->next_tls);
    settings->next_tls = NULL;
}

static void *
load(void *self, struct yaml_errors *errors)
{
    struct bridge_settings *settings = self;
    struct config_bridge *config =
        config_bridge_load(settings->path, CONFIG_LOAD_SETTINGS, &yaml_process_environment, errors);
    if (config != NULL && !read_certificates(settings, config, errors)) {
        config_bridge_free(config);
        return NULL;
    }
    return config;
}

/* What needs a restart is compared with what the bridge was started with. */
static void
compare(void *self, const void *next, struct config_changes *changes)
{
    const struct bridge_settings *settings = self;
    config_bridge_diff(settings->current, next, YAML_LIVE, changes);
    config_bridge_diff(settings->started, next, YAML_RESTART, changes);
}

/* ---- Policies ---- */

static void
warn_of_busy_policies(const struct bridge_settings *settings)
{
    LOG_WARN(&settings->daemon->sink.log, "policy.not_reloaded",
        LOG_TEXT("reason", "another change is under way, or waits for its confirmation"),
        LOG_TEXT("advice", "confirm it or roll it back, then reload again"));
}

/* Policies are found by the index of their link. NULL, or what speaks against it. */
static const char *
place_links(const struct bridge_settings *settings, struct config_bridge *next)
{
    const struct bridge *bridge = settings->admin->bridge;
    bool used[RIB_LINKS_MAX];
    for (uint32_t i = 0; i < RIB_LINKS_MAX; i++) {
        used[i] = !bridge_index_is_free(bridge, i);
    }
    if (next->link_count > 0 && settings->admin->tls == NULL) {
        return "the first link needs a restart, since the bridge was started without certificates";
    }
    if (next->peers.is_missing && settings->current->peers.count > 0) {
        return "the folder of peers_dir is missing; to remove all partners, leave it empty";
    }
    if (!config_bridge_align(next, settings->current, used)) {
        return "the removed and the added links together exceed the limit; remove the old ones "
               "first, then add the new ones";
    }
    return NULL;
}

static void
begin_policies(struct bridge_settings *settings)
{
    struct config_bridge *next = settings->next;
    const struct reloader_request *request = &settings->request;
    settings->next = NULL;
    const char *fault = place_links(settings, next);
    if (fault != NULL) {
        reloader_prepared(settings->reloader, fault);
        return;
    }
    const struct policy_change change = {
        .mode = request->dry_run ? POLICY_STORE_COMPARE : POLICY_STORE_APPLY,
        .author = request->author,
        .force = request->force,
    };
    settings->waits = true;
    enum policy_store_result result =
        policy_store_follow(settings->admin->policies, next, &change, log_sink_now().wall);
    if (result != POLICY_STORE_OK) {
        settings->waits = false;
        warn_of_busy_policies(settings);
        reloader_prepared(settings->reloader,
            "another change of the policies is under way, or waits for its confirmation; confirm "
            "it or roll it back, then reload again");
    }
}

/* Wait for what ends by itself: another change, or a link that is leaving. An unconfirmed change is for an operator to end. */
static bool
is_ready(const struct bridge_settings *settings)
{
    const struct bridge *bridge = settings->admin->bridge;
    if (bridge_fallback_delays_reload(settings->fallback) &&
        (settings->next == NULL || !settings->request.force)) {
        return false;
    }
    bool loads = strcmp(policy_store_state(settings->admin->policies), "loading") == 0;
    return (!loads && bridge_reload_is_possible(bridge)) ||
           bridge_reload(bridge)->state == RELOAD_CONFIRMING;
}

static void
prepare(void *self, void *next, const struct reloader_request *request)
{
    struct bridge_settings *settings = self;
    const struct config_bridge *config = next;
    settings->next = next;
    settings->request = *request;
    daemon_warn_of_removed_seeds(settings->daemon, bridge_member(settings->admin->bridge),
        &config->cluster, config->doc, request->dry_run);
    if (is_ready(settings)) {
        begin_policies(settings);
    }
}

/* NULL: they are in use, or were compared. */
static const char *
refusal(enum policy_store_outcome outcome)
{
    switch (outcome) {
    case POLICY_STORE_APPLIED:
    case POLICY_STORE_COMPARED:
        return NULL;
    case POLICY_STORE_GUARDED:
        return "more names would vanish than guard.withdraw_max allows; see mpregctl policy diff, "
               "or repeat it with --force";
    case POLICY_STORE_INVALID:
        return "the policies have errors";
    case POLICY_STORE_NO_MEMORY:
        return "there is no memory for the policies";
    case POLICY_STORE_NONE:
    case POLICY_STORE_SHADOWED:
    case POLICY_STORE_REVERTED:
    case POLICY_STORE_BLOCKED:
        break;
    }
    return "another change of the policies came first";
}

/* What comes of it is in the log. */
static void
reload_policies(const struct bridge_settings *settings)
{
    const struct policy_change change = {
        .mode = POLICY_STORE_APPLY,
        .author = SPAN("file change"),
    };
    enum policy_store_result result =
        policy_store_reload(settings->admin->policies, &change, log_sink_now().wall);
    if (result != POLICY_STORE_OK) {
        warn_of_busy_policies(settings);
    }
}

void
bridge_settings_notice(struct bridge_settings *settings)
{
    struct policy_store *policies = settings->admin->policies;
    if (settings->next != NULL && is_ready(settings)) {
        begin_policies(settings);
    }
    if (settings->policy_file_changed && !settings->waits && is_ready(settings)) {
        settings->policy_file_changed = false;
        reload_policies(settings);
    }
    enum policy_store_outcome outcome = policy_store_status(policies)->outcome;
    if (settings->waits && outcome != POLICY_STORE_NONE) {
        settings->waits = false;
        yaml_errors_append(reloader_errors(settings->reloader), policy_store_errors(policies));
        reloader_prepared(settings->reloader, refusal(outcome));
    }
    /* While policies are loaded on a thread, that thread may change the files of the store. */
    if (!settings->waits && strcmp(policy_store_state(policies), "loading") != 0) {
        bridge_fallback_poll(settings->fallback, settings->current);
    }
}

/* ---- Everything else ---- */

static void
free_unused(struct bridge_settings *settings)
{
    size_t kept = 0;
    for (size_t i = 0; i < settings->kept_count; i++) {
        struct config_bridge *config = settings->kept[i];
        if (config == settings->current || policy_store_needs(settings->admin->policies, config)) {
            settings->kept[kept++] = config;
        } else {
            config_bridge_free(config);
        }
    }
    settings->kept_count = kept;
    memory_trim();
}

static void
keep(struct bridge_settings *settings, struct config_bridge *config)
{
    free_unused(settings);
    CHECK(settings->kept_count < BRIDGE_SETTINGS_KEPT_MAX);
    settings->kept[settings->kept_count++] = config;
}

static void
release(void *self, void *next)
{
    struct bridge_settings *settings = self;
    drop_certificates(settings);
    if (settings->reloader != NULL && policy_store_needs(settings->admin->policies, next)) {
        keep(settings, next);
    } else {
        config_bridge_free(next);
    }
}

/*
 * The engine borrows from this configuration from its next step on, and until then from the one before, which is kept until
 * the next reload for that.
 */
static bool
change_engine(struct bridge_settings *settings, struct config_bridge *next)
{
    const struct admin_bridge *admin = settings->admin;
    const struct policy_set *set = &policy_store_version(admin->policies, 0)->set;
    struct policy *policies[RIB_LINKS_MAX] = { NULL };
    struct bridge_link_config links[RIB_LINKS_MAX] = { { .policy = NULL } };
    struct bridge_config engine;
    struct runtime_link_port port;
    if (!config_bridge_engine(next, settings->boot, &engine) ||
        !config_bridge_link_port(next, &port)) {
        return false;
    }
    policy_set_policies(set, policies);
    for (uint32_t i = 0; i < engine.link_count; i++) {
        links[i] = engine.links[i];
        links[i].policy = policies[i];
        /* These two need a restart. */
        links[i].session.own_federation = admin->federation;
        links[i].session.own_bridge = admin->name;
    }
    engine.links = links;
    if (!bridge_reconfigure(admin->bridge, &engine)) {
        return false;
    }
    runtime_set_links(settings->daemon->runtime, &port.transport);
    return true;
}

/* ---- Files that change ---- */

static void
on_policy_change(void *owner)
{
    struct bridge_settings *settings = owner;
    settings->policy_file_changed = true;
    bridge_settings_notice(settings);
}

/* The policy files, and those that they include now. */
static void
add_policies(struct daemon_files *files, const struct policy_set *set)
{
    for (size_t i = 0; i < set->file_count; i++) {
        const struct policy_yaml *loaded = set->files[i]->loaded;
        daemon_files_add(files, yaml_doc_name(loaded->doc));
        for (size_t j = 0; j < loaded->included_count; j++) {
            daemon_files_add(files, yaml_doc_name(loaded->included[j]));
        }
    }
}

bool
bridge_settings_watch(struct bridge_settings *settings)
{
    const struct config_bridge *config = settings->current;
    const struct runtime_hangup policies_only = { .owner = settings, .handle = on_policy_change };
    struct daemon_files files = { .count = 0 };
    if (config->watch_files) {
        daemon_files_add_config(&files, settings->path, &config->admin);
        daemon_files_add(&files, config->peers_dir);
    }
    for (size_t i = 0; config->watch_files && i < config->peers.count; i++) {
        daemon_files_add(&files, yaml_doc_name(config->peers.docs[i]));
    }
    if (config->watch_files || config->watch_policies) {
        add_policies(&files, policy_store_files(settings->admin->policies));
    }
    return daemon_watch(settings->daemon, &files, config->watch_files ? NULL : &policies_only);
}

/* ---- All of it ---- */

struct daemon_config
bridge_settings_of_daemon(const struct config_bridge *config)
{
    return (struct daemon_config){ .log = &config->log,
        .cluster = &config->cluster,
        .admin = &config->admin,
        .monitoring = &config->monitoring,
        .memory_max = config->live.memory_max,
        .leave_time_ns = config->live.leave_time_ns };
}

static struct span
text_of(const void *config)
{
    return yaml_doc_text(((const struct config_bridge *)config)->doc);
}

static void
set_current(struct bridge_settings *settings, const struct config_bridge *config)
{
    settings->current = config;
    settings->admin->config = config;
    sha256_write(text_of(config), settings->admin->config_digest);
}

static bool
apply(void *self, void *next)
{
    struct bridge_settings *settings = self;
    struct config_bridge *config = next;
    admin_state_save_statistics(settings->admin);
    if (!change_engine(settings, config)) {
        return false;
    }
    keep(settings, config);
    set_current(settings, config);
    admin_state_follow(settings->admin, config);
    admin_alerts_follow(&settings->admin->alerts, &config->alerts);
    const struct daemon_config common = bridge_settings_of_daemon(config);
    /* In the same turn as the engine's links, so that no peer is judged by the trust of other links. */
    daemon_follow(settings->daemon, &common, settings->next_tls);
    drop_certificates(settings);
    (void)bridge_settings_watch(settings);
    return true;
}

/* ---- Birth and death ---- */

bool
bridge_settings_begin(struct bridge_settings *settings)
{
    const struct reloader_program program = {
        .self = settings,
        .load = load,
        .compare = compare,
        .prepare = prepare,
        .apply = apply,
        .release = release,
        .text = text_of,
    };
    set_current(settings, settings->started);
    settings->reloader = daemon_create_reloader(settings->daemon, program);
    return settings->reloader != NULL;
}

void
bridge_settings_end(struct bridge_settings *settings)
{
    struct reloader *reloader = settings->reloader;
    settings->reloader = NULL; /* the store is gone, so release() must not ask it */
    reloader_free(reloader);
    drop_certificates(settings);
    for (size_t i = 0; i < settings->kept_count; i++) {
        config_bridge_free(settings->kept[i]);
    }
}
