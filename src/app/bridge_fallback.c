/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_fallback.c - selects the files of a start, evaluates deferred policies, and keeps the snapshot current. */
#include "app/bridge_fallback.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "config/config_snapshot.h"

#define SNAPSHOT_NAME "last-good-files"

/* Nothing marks the end of a cluster's advertisements, so they get this long after the first member has connected. */
#define SETTLE_NS (5 * SEC_NS)

/* ---- Selecting the files ---- */

/* Mark the links whose policy a reload would refuse. An unsafe policy is removed from its links. */
static void
prove_policies(struct bridge_fallback *fallback, struct policy_set *set)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    for (size_t i = 0; i < set->file_count; i++) {
        enum policy_file_verdict verdict =
            policy_file_prove(set->files[i], log_sink_now().wall, &errors);
        for (size_t link = 0; link < set->bridge->link_count; link++) {
            if (set->of_link[link] == set->files[i]) {
                fallback->is_refused[link] = verdict != POLICY_FILE_PASSES;
                set->of_link[link] = verdict == POLICY_FILE_UNSAFE ? NULL : set->files[i];
            }
        }
    }
    fallback->has_refused_policy = errors.error_count > 0;
    yaml_errors_print(&errors, stderr);
    yaml_errors_destroy(&errors);
}

/* NULL: there is none, or it is reported as unusable. */
static struct config_bridge *
load_snapshot(const struct bridge_fallback *fallback, const char *path)
{
    static struct yaml_errors errors;
    if (access(fallback->file, F_OK) != 0) {
        return NULL;
    }
    yaml_errors_init(&errors);
    struct config_bridge *config = config_snapshot_load(fallback->file, path, &errors);
    if (config == NULL) {
        (void)fputs("mpreg-bridge: the last good files cannot be used:\n", stderr);
        yaml_errors_print(&errors, stderr);
    }
    yaml_errors_destroy(&errors);
    return config;
}

enum bridge_fallback_choice
bridge_fallback_select(struct bridge_fallback *fallback, const char *path, bool is_valid,
    struct config_bridge **config)
{
    const char *folder = getenv("MPREG_FALLBACK_DIR");
    if (is_valid) {
        prove_policies(fallback, &(*config)->policy_set);
    }
    if (folder == NULL || folder[0] == '\0') {
        return BRIDGE_FALLBACK_FILES;
    }
    (void)mkdir(folder, 0700); /* the first save reports a failure */
    (void)snprintf(fallback->file, sizeof(fallback->file), "%s/" SNAPSHOT_NAME, folder);
    bool is_refused = !is_valid || fallback->has_refused_policy;
    if (!is_refused && !(*config)->peers.is_missing) {
        return BRIDGE_FALLBACK_FILES;
    }
    struct config_bridge *last = load_snapshot(fallback, path);
    /* A reload refuses a missing peers_dir if that would remove partners. */
    if (last == NULL || (!is_refused && last->peers.count == 0)) {
        config_bridge_free(last);
        return is_refused ? BRIDGE_FALLBACK_NOTHING : BRIDGE_FALLBACK_FILES;
    }
    config_bridge_free(*config);
    *config = last;
    fallback->uses_snapshot = true;
    return BRIDGE_FALLBACK_SNAPSHOT;
}

enum policy_deferral
bridge_fallback_deferral(const struct bridge_fallback *fallback)
{
    return fallback->uses_snapshot ? POLICY_DEFER_ALL : POLICY_DEFER_GUARDED;
}

/* ---- Saving ---- */

static void
write_snapshot(void *self)
{
    struct bridge_fallback *fallback = self;
    fallback->error = config_snapshot_write(fallback->file, &fallback->encoded) ? 0 : errno;
    if (fallback->error != 0) {
        /* An outdated snapshot could bring back a partner or an export that was removed. */
        (void)unlink(fallback->file);
    }
}

static void
on_written(void *self)
{
    struct bridge_fallback *fallback = self;
    fallback->is_saving = false;
    buf_destroy(&fallback->encoded);
    if (fallback->error != 0) {
        LOG_ERROR(fallback->admin->admin.log, "config.fallback_not_saved",
            LOG_TEXT("file", fallback->file), LOG_TEXT("reason", strerror(fallback->error)),
            LOG_TEXT("advice",
                "free space there and reload, or correct MPREG_FALLBACK_DIR and restart"));
    }
}

static void
save_snapshot(struct bridge_fallback *fallback, const struct config_bridge *config,
    const struct policy_set *policies)
{
    if (fallback->file[0] == '\0') {
        return;
    }
    mem_init(&fallback->mem, SIZE_MAX);
    buf_init(&fallback->encoded, &fallback->mem, SIZE_MAX / 2);
    config_snapshot_encode(config, policies, &fallback->encoded);
    fallback->is_saving = true;
    if (!runtime_work(fallback->runtime, fallback, write_snapshot, on_written)) {
        write_snapshot(fallback);
        on_written(fallback);
    }
}

/* ---- Deferred policies ---- */

/* A link that is up has received its partner's table. */
static bool
has_table(const struct admin_bridge *admin, struct span name)
{
    uint32_t index;
    if (!bridge_find_session(admin->bridge, name, &index)) {
        return false;
    }
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, index);
    return link.state == LINK_UP || link.disabled;
}

/* false: *missing names what the guard waits for. */
static bool
has_all_tables(const struct admin_bridge *admin, struct reason *missing)
{
    const struct policy_set_bridge *bridge = policy_store_files(admin->policies)->bridge;
    if (!member_has_provider(bridge_member(admin->bridge))) {
        reason_set(missing, "a node of the cluster");
        return false;
    }
    for (size_t i = 0; i < bridge->link_count; i++) {
        if (policy_store_status(admin->policies)->is_deferred[i] &&
            !has_table(admin, span_from_text(bridge->links[i].name))) {
            reason_set(missing, "link %s", bridge->links[i].name);
            return false;
        }
    }
    return true;
}

static bool
awaits_tables(const struct bridge_fallback *fallback)
{
    return fallback->admin != NULL && !fallback->is_evaluated &&
           policy_store_status(fallback->admin->policies)->deferred_count > 0;
}

static bool
is_starting(const struct admin_bridge *admin)
{
    return instant_between(admin->admin.started.mono, admin_now(admin).mono) < BRIDGE_STARTUP_NS;
}

bool
bridge_fallback_delays_reload(const struct bridge_fallback *fallback)
{
    return awaits_tables(fallback) && is_starting(fallback->admin);
}

static void
evaluate_deferred(struct bridge_fallback *fallback)
{
    struct admin_bridge *admin = fallback->admin;
    const struct instant now = admin_now(admin).mono;
    struct reason missing;
    struct reason refusal = { "" };
    if (!has_all_tables(admin, &missing)) {
        fallback->connected_at.ns = 0;
        if (!is_starting(admin)) {
            reason_set(&refusal,
                "a changed policy is not in use, since its guard waits for %s; mpregctl reload "
                "evaluates it now",
                missing.text);
            policy_store_set_refusal(admin->policies, &refusal);
        }
    } else if (fallback->connected_at.ns == 0) {
        fallback->connected_at = now;
    } else if (instant_between(fallback->connected_at, now) >= SETTLE_NS) {
        fallback->is_evaluated = true;
        policy_store_set_refusal(admin->policies, &refusal);
        reloader_notify(admin->admin.reloader, "start");
    }
}

/* ---- Running ---- */

static void
log_closed_links(const struct bridge_fallback *fallback)
{
    const struct policy_set *used = &policy_store_in_use(fallback->admin->policies)->set;
    for (size_t i = 0; i < used->bridge->link_count; i++) {
        if (fallback->is_refused[i] && used->of_link[i] == NULL) {
            LOG_ERROR(fallback->admin->admin.log, "policy.refused",
                LOG_TEXT("link", used->bridge->links[i].name),
                LOG_TEXT("advice", "no earlier policy can be used, so nothing passes on the link; "
                                   "correct the errors that mpregctl reload lists"));
        }
    }
}

void
bridge_fallback_start(struct bridge_fallback *fallback, struct admin_bridge *admin,
    struct runtime *runtime, const struct config_bridge *config)
{
    fallback->admin = admin;
    fallback->runtime = runtime;
    if (fallback->uses_snapshot) {
        LOG_ERROR(admin->admin.log, "config.fallback", LOG_TEXT("file", fallback->file),
            LOG_TEXT("advice", "the files have errors, so the last good ones are in use; "
                               "mpregctl reload --dry-run lists the errors"));
    } else {
        log_closed_links(fallback);
    }
    if (fallback->uses_snapshot || fallback->has_refused_policy) {
        fallback->is_evaluated = true;
        reloader_notify(admin->admin.reloader, "start");
    } else {
        save_snapshot(fallback, config, &config->policy_set);
    }
}

void
bridge_fallback_poll(struct bridge_fallback *fallback, const struct config_bridge *config)
{
    if (fallback->admin == NULL) {
        return;
    }
    const struct policy_store *store = fallback->admin->policies;
    uint64_t revision = policy_store_status(store)->files_revision;
    if (revision != fallback->saved_revision && !fallback->is_saving) {
        fallback->saved_revision = revision;
        save_snapshot(fallback, config, policy_store_files(store));
    }
    if (awaits_tables(fallback)) {
        evaluate_deferred(fallback);
    }
}
