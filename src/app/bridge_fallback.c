/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_fallback.c - selects the files of a start, evaluates deferred policies, and keeps the snapshot current. */
#include "app/bridge_fallback.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "admin/store/admin_state.h"
#include "config/config_snapshot.h"

#define SNAPSHOT_NAME "last-good-files"

/* Nothing marks the end of a cluster's advertisements, so they get this long after the first member has connected. */
#define SETTLE_NS (5 * SEC_NS)

/* A link can stay deferred for days, so not every step looks at the links. */
#define POLL_NS (50 * MS_NS)

/* ---- Selecting the files ---- */

/* Mark the links whose policy a reload would refuse. An unsafe policy is removed from its links. */
static void
prove_policies(
    struct bridge_fallback *fallback, struct policy_set *set, struct policy_cluster cluster)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    for (size_t i = 0; i < set->file_count; i++) {
        enum policy_file_verdict verdict =
            policy_file_prove(set->files[i], cluster, log_sink_now().wall, &errors);
        for (size_t link = 0; link < set->bridge->link_count; link++) {
            if (set->of_link[link] == set->files[i]) {
                fallback->refused[link] = verdict == POLICY_FILE_PASSES ? NULL : set->files[i];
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

/* Whether a start from the snapshot would undo an unshare in `files`. */
static bool
undoes_unshare(const struct bridge_fallback *fallback, const struct policy_set *snapshot,
    const struct policy_set *files)
{
    for (size_t link = 0; link < files->bridge->link_count; link++) {
        const struct policy_file *refused = fallback->refused[link];
        struct policy_file *last = NULL;
        if (policy_set_find(snapshot, files->bridge, link, &last) &&
            policy_file_lacks_unshare(last, refused != NULL ? refused : files->of_link[link])) {
            return true;
        }
    }
    return false;
}

enum bridge_fallback_choice
bridge_fallback_select(struct bridge_fallback *fallback, const char *path, bool is_valid,
    struct config_bridge **config)
{
    const char *folder = getenv("MPREG_FALLBACK_DIR");
    if (is_valid) {
        prove_policies(
            fallback, &(*config)->policy_set, config_policy_cluster(&(*config)->cluster));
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
    if (is_valid && undoes_unshare(fallback, &last->policy_set, &(*config)->policy_set)) {
        config_bridge_free(last);
        return BRIDGE_FALLBACK_FILES;
    }
    memset(fallback->refused, 0, sizeof(fallback->refused)); /* they belong to *config */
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

/* The author of the reload that reports the files which a start has refused. */
#define START_AUTHOR "start"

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

/* Whether the guard of a deferred link has yet to be asked. */
static bool
awaits_guard(const struct bridge_fallback *fallback, size_t link)
{
    const struct policy_store_status *status = policy_store_status(fallback->admin->policies);
    enum policy_store_outcome outcome = status->deferred_outcomes[link];
    return status->is_deferred[link] && !fallback->uses_snapshot &&
           fallback->refused[link] == NULL &&
           (outcome == POLICY_STORE_NONE || outcome == POLICY_STORE_BLOCKED);
}

static bool
awaits_any_guard(const struct bridge_fallback *fallback)
{
    for (size_t link = 0; link < RIB_LINKS_MAX; link++) {
        if (awaits_guard(fallback, link)) {
            return true;
        }
    }
    return false;
}

/* A link has a veto while its guard has yet to decide on its file. */
static void
update_vetoes(struct bridge_fallback *fallback)
{
    const struct admin_bridge *admin = fallback->admin;
    const struct policy_set *files = fallback->files;
    fallback->has_any_veto = false;
    for (uint32_t link = 0; link < files->bridge->link_count; link++) {
        const struct policy_file *file = files->of_link[link];
        bool is_wanted = awaits_guard(fallback, link) &&
                         !admin_state_has_guarded(admin, files->bridge->links[link].name, file);
        if (is_wanted && !fallback->has_veto[link]) {
            bridge_add_veto(admin->bridge, link, file == NULL ? NULL : file->loaded->policy);
        } else if (!is_wanted && fallback->has_veto[link]) {
            bridge_remove_veto(admin->bridge, link);
        }
        fallback->has_veto[link] = is_wanted;
        fallback->has_any_veto = fallback->has_any_veto || is_wanted;
    }
}

static bool
is_starting(const struct admin_bridge *admin)
{
    return instant_between(admin->admin.started.mono, admin_now(admin).mono) < BRIDGE_STARTUP_NS;
}

bool
bridge_fallback_delays_reload(const struct bridge_fallback *fallback)
{
    return fallback->admin != NULL && is_starting(fallback->admin) && awaits_any_guard(fallback);
}

/* Why a link does not use its file. Empty: it does, or it is too early for an alert. */
static struct reason
explain_link(const struct bridge_fallback *fallback, size_t link)
{
    const struct admin_bridge *admin = fallback->admin;
    const struct policy_set *files = policy_store_files(admin->policies);
    enum policy_store_outcome outcome =
        policy_store_status(admin->policies)->deferred_outcomes[link];
    struct reason why = { "" };
    if (outcome == POLICY_STORE_INVALID ||
        (fallback->refused[link] != NULL && fallback->refused[link] != files->of_link[link])) {
        bool is_closed = policy_store_in_use(admin->policies)->set.of_link[link] == NULL;
        reason_set(&why, "a test or assert fails%s", is_closed ? ", and nothing passes" : "");
    } else if (outcome == POLICY_STORE_GUARDED) {
        reason_set(&why, "it exceeds guard.withdraw_max");
    } else if (outcome == POLICY_STORE_NO_MEMORY) {
        reason_set(&why, "no memory");
    } else if (awaits_guard(fallback, link) && !is_starting(admin)) {
        if (member_has_provider(bridge_member(admin->bridge))) {
            reason_set(&why, "its guard waits for link %s", files->bridge->links[link].name);
        } else {
            reason_set(&why, "its guard waits for a node of the cluster");
        }
    }
    return why;
}

/* Name the links that use a failing file, for lack of another stored policy. */
static void
add_failing_in_use(const struct bridge_fallback *fallback, struct reason *refusal)
{
    const struct policy_set *used = &policy_store_in_use(fallback->admin->policies)->set;
    for (size_t link = 0; link < used->bridge->link_count; link++) {
        if (fallback->refused[link] != NULL && fallback->refused[link] == used->of_link[link]) {
            reason_add(refusal, "%slink %s uses its policy file although a test or assert fails",
                refusal->text[0] == '\0' ? "" : "; ", used->bridge->links[link].name);
        }
    }
}

/* Name the links that do not use their files. The names come first, since a long text is cut. */
static void
update_refusal(struct bridge_fallback *fallback)
{
    const struct admin_bridge *admin = fallback->admin;
    const struct policy_set_bridge *bridge = policy_store_files(admin->policies)->bridge;
    struct reason refusal = { "" };
    struct reason causes = { "" };
    for (size_t link = 0; link < bridge->link_count; link++) {
        const char *name = bridge->links[link].name;
        const struct reason why = explain_link(fallback, link);
        if (why.text[0] != '\0') {
            reason_add(&refusal, "%s %s",
                refusal.text[0] == '\0' ? "the policy file is not in use on link" : ",", name);
            reason_add(&causes, "; %s: %s", name, why.text);
        }
    }
    reason_add(&refusal, "%s", causes.text);
    add_failing_in_use(fallback, &refusal);
    if (refusal.text[0] != '\0') {
        const char *of_reload = reloader_status(admin->admin.reloader)->refusal.text;
        reason_add(&refusal, "; %s",
            of_reload[0] != '\0' ? of_reload : "mpregctl reload evaluates the files now");
    }
    if (strcmp(refusal.text, fallback->refusal.text) != 0) {
        fallback->refusal = refusal;
        policy_store_set_refusal(admin->policies, &refusal);
    }
}

/* A reload gives the status its digest of the refused files, and logs their errors. */
static void
report_refused_files(struct bridge_fallback *fallback)
{
    struct reloader *reloader = fallback->admin->admin.reloader;
    /* An operator's refused reload has done that already, and its refusal must stay the operator's. */
    if (!fallback->is_reported && reloader_status(reloader)->refusal.text[0] == '\0') {
        reloader_notify(reloader, START_AUTHOR);
    }
    fallback->is_reported = true;
}

/* Each link is a change of its own, so that one that is down or refused holds up no other. */
static void
evaluate_deferred(struct bridge_fallback *fallback, struct now now)
{
    const struct admin_bridge *admin = fallback->admin;
    const struct policy_set_bridge *bridge = policy_store_files(admin->policies)->bridge;
    for (size_t link = 0; link < bridge->link_count; link++) {
        struct instant *since = &fallback->connected_at[link];
        if (!awaits_guard(fallback, link) || !member_has_provider(bridge_member(admin->bridge)) ||
            !has_table(admin, span_from_text(bridge->links[link].name))) {
            since->ns = 0;
        } else if (since->ns == 0) {
            *since = now.mono;
        } else if (instant_between(*since, now.mono) >= SETTLE_NS &&
                   bridge_reload_is_possible(admin->bridge) &&
                   policy_store_resume(admin->policies, link, now.wall) == POLICY_STORE_OK) {
            fallback->polled_at.ns = 0; /* the next link follows at once */
            return;
        }
    }
    if (policy_store_status(admin->policies)->deferred_count > 0 && !awaits_any_guard(fallback)) {
        report_refused_files(fallback);
    }
}

/* ---- Running ---- */

static void
log_closed_links(const struct bridge_fallback *fallback)
{
    const struct policy_set *used = &policy_store_in_use(fallback->admin->policies)->set;
    for (size_t i = 0; i < used->bridge->link_count; i++) {
        if (fallback->refused[i] == NULL || used->of_link[i] != NULL) {
            continue;
        }
        LOG_ERROR(fallback->admin->admin.log, "policy.refused",
            LOG_TEXT("link", used->bridge->links[i].name),
            LOG_TEXT("advice", "no earlier policy can be used, so nothing passes on the link; "
                               "correct the errors that mpregctl reload lists"));
    }
}

void
bridge_fallback_start(struct bridge_fallback *fallback, struct admin_bridge *admin,
    struct runtime *runtime, const struct config_bridge *config)
{
    fallback->admin = admin;
    fallback->runtime = runtime;
    fallback->files = &config->policy_set;
    update_vetoes(fallback);
    if (fallback->uses_snapshot) {
        LOG_ERROR(admin->admin.log, "config.fallback", LOG_TEXT("file", fallback->file),
            LOG_TEXT("advice", "the files have errors, so the last good ones are in use; "
                               "mpregctl reload --dry-run lists the errors"));
    } else {
        log_closed_links(fallback);
    }
    if (fallback->uses_snapshot || fallback->has_refused_policy) {
        report_refused_files(fallback);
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
    if (fallback->has_any_veto) {
        update_vetoes(fallback);
    }
    const struct policy_store *store = fallback->admin->policies;
    uint64_t revision = policy_store_status(store)->files_revision;
    if (revision != fallback->saved_revision && !fallback->is_saving) {
        fallback->saved_revision = revision;
        save_snapshot(fallback, config, policy_store_files(store));
    }
    /* Without the snapshot, the start has refused only policies, so a reload of those corrects it. */
    if (revision > 0 && !fallback->uses_snapshot) {
        reloader_forget_refusal(fallback->admin->admin.reloader, START_AUTHOR);
    }
    bool is_unsettled = policy_store_status(store)->deferred_count > 0 ||
                        fallback->has_refused_policy || fallback->refusal.text[0] != '\0';
    if (!is_unsettled || revision > 0 || fallback->uses_snapshot) {
        return;
    }
    const struct now now = admin_now(fallback->admin);
    if (instant_between(fallback->polled_at, now.mono) >= POLL_NS) {
        fallback->polled_at = now.mono;
        update_refusal(fallback);
        evaluate_deferred(fallback, now);
    }
}
