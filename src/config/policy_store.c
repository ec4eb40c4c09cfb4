/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_store.c - loads, checks, hands over, and remembers.
 *
 * A change is one job. While it is loaded, the worker owns the job, the errors, the diff and the holders of all files, and
 * reads the versions, which the loop does not change meanwhile. All versions are for the links of the present configuration.
 */
#include "config/policy_store.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/printable.h"
#include "config/reloader.h"
#include "host/loop/log_sink.h"

struct job {
    struct policy_change change; /* without its author, which is in the version */
    struct policy_sent sent;     /* no files: the configuration's are read */
    struct policy_version version;
    const struct config_bridge *config; /* whose files are read, and whose links they are for */
    struct policy_set read;    /* the configuration's files; .bridge NULL: they were not read */
    struct wall confirm_until; /* .ns 0: it has not begun to wait */
    struct list files;
    struct wall now;
    struct policy_cluster cluster;
    bool is_compared;
    bool resumes; /* it changes only `deferred_link` */
    size_t deferred_link;
};

struct policy_store {
    struct bridge *bridge;
    const struct config_bridge *config;
    struct beside beside;
    struct log *log;
    struct list files;                                         /* all, but for the job's */
    struct policy_version versions[POLICY_STORE_VERSIONS_MAX]; /* the newest first */
    uint32_t version_count;
    uint32_t last_number;
    struct policy_set configured;      /* policy_store_files() */
    const struct policy_set *at_start; /* its files stay until the program ends */
    struct wall swept_at;
    struct policy_diff diff; /* of the job */
    bool keeps_applied;
    void *observer;
    void (*reported)(void *owner, const struct policy_store_report *report);
    struct job job;
    bool loading;
    bool handed_over; /* the engine is at the job */
    struct policy_store_status status;
    struct yaml_errors errors; /* of the job; the worker's while it is loading */
};

/* ---- Versions ---- */

static void
set_author(struct policy_version *version, struct span author)
{
    struct mem mem;
    struct buf text;
    size_t author_size =
        author.size < POLICY_STORE_AUTHOR_MAX ? author.size : POLICY_STORE_AUTHOR_MAX;
    mem_init(&mem, SIZE_MAX);
    buf_init(&text, &mem, (size_t)8 * POLICY_STORE_AUTHOR_MAX);
    printable_add(&text, span_part(author, 0, author_size), 0);
    size_t size = text.size < POLICY_STORE_AUTHOR_MAX ? text.size : POLICY_STORE_AUTHOR_MAX;
    if (size > 0) {
        memcpy(version->author, text.data, size);
    }
    version->author[size] = '\0';
    buf_destroy(&text);
}

static void
remember(struct policy_store *store, const struct policy_version *version, struct wall now)
{
    if (store->version_count == POLICY_STORE_VERSIONS_MAX) {
        store->version_count--;
        policy_set_destroy(&store->versions[store->version_count].set);
    }
    memmove(&store->versions[1], &store->versions[0],
        store->version_count * sizeof(store->versions[0]));
    store->versions[0] = *version;
    store->versions[0].number = ++store->last_number;
    store->versions[0].applied_at = now;
    store->version_count++;
}

void
policy_store_log_version(const struct policy_store *store)
{
    const struct policy_version *version = &store->versions[0];
    LOG_INFO(store->log, "policy.in_use", LOG_U64("version", version->number),
        LOG_TEXT("origin", policy_origin_name(version->origin)),
        LOG_TEXT("author", version->author));
}

/* Move a kept version to the links of `next`. A link that is new has its first policy in all versions. */
static void
move_version(struct policy_version *version, const struct policy_set *next)
{
    struct policy_set before = version->set;
    policy_set_restore(&version->set, &before, next);
    policy_set_destroy(&before);
}

/* Takes the version, which is in use now. If no key has changed, it only updates the newest one. */
static void
commit(struct policy_store *store, const struct policy_version *version, bool has_changes,
    struct wall now)
{
    const struct policy_set *next = &version->set;
    struct policy_set *newest = &store->versions[0].set;
    for (size_t i = 0; i < next->bridge->link_count; i++) {
        struct policy_file *replaced = NULL;
        bool is_known = policy_set_find(newest, next->bridge, i, &replaced);
        store->status.revision +=
            !policy_set_agrees(newest, next, i) && (!is_known || !has_changes);
        policy_file_compact(replaced == next->of_link[i] ? NULL : replaced, SIZE_MAX);
    }
    for (uint32_t i = store->version_count; newest->bridge != next->bridge && i-- > 0;) {
        move_version(&store->versions[i], next);
    }
    if (has_changes) {
        remember(store, version, now);
    } else {
        policy_set_destroy(newest);
        *newest = *next;
    }
}

/* Free unused files, forget old versions while the policies exceed their share of memory_max, and count the rest. */
static void
sweep(struct policy_store *store, struct wall now)
{
    size_t size_max = store->config->live.memory_max / CONFIG_POLICY_MEMORY_DIVISOR;
    size_t size = policy_set_size(store->at_start) + policy_files_sweep(&store->files);
    while (size > size_max && store->version_count > POLICY_STORE_VERSIONS_MIN) {
        struct policy_version *oldest = &store->versions[--store->version_count];
        LOG_WARN(store->log, "policy.version_dropped", LOG_U64("version", oldest->number),
            LOG_TEXT("advice", "the policies take half of memory_max; raise it to keep more"));
        policy_set_destroy(&oldest->set);
        size = policy_set_size(store->at_start) + policy_files_sweep(&store->files);
    }
    bridge_count_policy_memory(store->bridge, min_u64(size, size_max));
    store->swept_at = now;
}

const struct policy_diff *
policy_store_diff(const struct policy_store *store)
{
    return store->loading ? NULL : &store->diff;
}

const struct policy_version *
policy_store_version(const struct policy_store *store, uint32_t back)
{
    return back < store->version_count ? &store->versions[back] : NULL;
}

const struct policy_version *
policy_store_in_use(const struct policy_store *store)
{
    enum reload_state state = bridge_reload(store->bridge)->state;
    bool unconfirmed =
        store->handed_over && (state == RELOAD_APPLYING || state == RELOAD_CONFIRMING);
    return unconfirmed ? &store->job.version : &store->versions[0];
}

const struct policy_version *
policy_store_pending(const struct policy_store *store, struct wall *until)
{
    *until = store->job.confirm_until;
    return until->ns == 0 ? NULL : &store->job.version;
}

const struct policy_set *
policy_store_files(const struct policy_store *store)
{
    return &store->configured;
}

bool
policy_store_is_applied(const struct policy_store *store, size_t link)
{
    bool is_pending = store->job.confirm_until.ns != 0;
    return !policy_set_agrees(
        is_pending ? &store->job.version.set : &store->versions[0].set, &store->configured, link);
}

void
policy_store_observe(struct policy_store *store, void *owner,
    void (*reported)(void *owner, const struct policy_store_report *report))
{
    store->observer = owner;
    store->reported = reported;
}

const char *
policy_store_state(const struct policy_store *store)
{
    return store->loading ? "loading" : reload_state_name(bridge_reload(store->bridge)->state);
}

const struct policy_store_status *
policy_store_status(const struct policy_store *store)
{
    return &store->status;
}

void
policy_store_set_refusal(struct policy_store *store, const struct reason *refusal)
{
    store->status.refusal = *refusal;
    store->status.refused_at = INSTANT_NEVER;
}

struct yaml_errors *
policy_store_errors(struct policy_store *store)
{
    CHECK(!store->loading);
    return &store->errors;
}

struct policy_store *
policy_store_create(struct bridge *bridge, const struct config_bridge *config,
    const struct beside *beside, struct log *log, struct wall now)
{
    struct policy_store *store = calloc(1, sizeof(*store));
    if (store == NULL) {
        return NULL;
    }
    store->bridge = bridge;
    store->config = config;
    store->beside = *beside;
    store->log = log;
    store->at_start = &config->policy_set;
    list_init(&store->files);
    list_init(&store->job.files);
    yaml_errors_init(&store->errors);
    struct policy_version first = { .origin = POLICY_ORIGIN_START };
    policy_set_copy(&first.set, &config->policy_set);
    policy_set_copy(&store->configured, &config->policy_set);
    remember(store, &first, now);
    return store;
}

void
policy_store_free(struct policy_store *store)
{
    if (store == NULL) {
        return;
    }
    CHECK(!store->loading);
    for (uint32_t i = 0; i < store->version_count; i++) {
        policy_set_destroy(&store->versions[i].set);
    }
    policy_set_destroy(&store->job.version.set);
    policy_set_destroy(&store->job.read);
    policy_set_destroy(&store->configured);
    policy_diff_destroy(&store->diff);
    (void)policy_files_sweep(&store->files);
    CHECK(list_empty(&store->files));
    yaml_errors_destroy(&store->errors);
    free(store);
}

/* ---- Applied policies ---- */

/* The chosen links get the policy that they have in `other`. */
static void
replace_links(struct policy_set *set, const struct policy_set *other, const bool *chosen)
{
    struct policy_set before = *set;
    policy_set_init(set, before.bridge);
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        struct policy_file *file = NULL;
        (void)policy_set_find(chosen[i] ? other : &before, set->bridge, i, &file);
        policy_set_assign(set, i, file);
    }
    policy_set_destroy(&before);
}

static void
keep_applied(struct policy_store *store)
{
    struct job *job = &store->job;
    bool kept[RIB_LINKS_MAX] = { false };
    bool any = false;
    for (size_t i = 0; i < job->read.bridge->link_count; i++) {
        kept[i] = policy_set_agrees(&store->configured, &job->read, i) &&
                  !policy_set_agrees(&store->versions[0].set, &job->read, i);
        any = any || kept[i];
    }
    if (any) {
        replace_links(&job->version.set, &store->versions[0].set, kept);
    }
}

static void
warn_of_dropped(const struct policy_store *store, size_t link, const char *reason)
{
    LOG_WARN(store->log, "policy.applied_dropped",
        LOG_TEXT("link", store->configured.bridge->links[link].name), LOG_TEXT("reason", reason));
}

/* The job has come into use. */
static void
adopt_files(struct policy_store *store)
{
    struct job *job = &store->job;
    if (job->read.bridge == NULL) {
        return;
    }
    for (size_t i = 0; i < store->configured.bridge->link_count; i++) {
        struct policy_file *file = NULL;
        if (policy_store_is_applied(store, i) &&
            !policy_set_agrees(&job->version.set, &store->versions[0].set, i)) {
            warn_of_dropped(store, i,
                job->change.drops_applied ? "an operator reloaded the policies"
                : !policy_set_find(&job->read, store->configured.bridge, i, &file)
                    ? "the link was removed, or leads to another federation"
                : store->keeps_applied
                    ? "its policy files changed"
                    : "the files were read again; set state_dir to keep applied policies");
        }
    }
    if (job->resumes) {
        store->status.deferred_count--;
        store->status.is_deferred[job->deferred_link] = false;
    } else if (job->version.origin != POLICY_ORIGIN_APPLY) {
        /* A job of sent files has read only those, so it ends no refusal or deferral. */
        store->status.refusal = (struct reason){ "" };
        store->status.files_revision++;
        store->status.deferred_count = 0;
        memset(store->status.is_deferred, 0, sizeof(store->status.is_deferred));
    }
    policy_set_destroy(&store->configured);
    store->configured = job->read;
    job->read = (struct policy_set){ .bridge = NULL };
}

/* ---- The end of a change ---- */

static void
tell_observer(const struct policy_store *store, const struct policy_store_report *report)
{
    if (store->reported != NULL) {
        store->reported(store->observer, report);
    }
}

/* POLICY_STORE_NONE: the job begins to wait for its confirmation. */
static void
report_job(const struct policy_store *store, enum policy_store_outcome outcome)
{
    const struct job *job = &store->job;
    struct policy_store_report report = {
        .outcome =
            outcome == POLICY_STORE_NONE ? "unconfirmed" : policy_store_outcome_name(outcome),
        .version = &job->version,
        .before = &store->versions[0].set,
        .after = outcome == POLICY_STORE_INVALID ? NULL : &job->version.set,
    };
    if (outcome == POLICY_STORE_REVERTED) {
        report.before = &job->version.set;
        report.after = &store->versions[0].set;
    } else if (outcome == POLICY_STORE_APPLIED && job->confirm_until.ns != 0) {
        report.outcome = "confirmed";
    }
    tell_observer(store, &report);
}

/* A reload of the whole configuration reports its own refusal. */
static void
note_refusal(struct policy_store *store, enum policy_store_outcome outcome)
{
    const struct job *job = &store->job;
    if (job->change.mode == POLICY_STORE_APPLY && job->version.origin == POLICY_ORIGIN_FILE &&
        job->config == store->config && outcome != POLICY_STORE_REVERTED) {
        store->status.refusal = reload_errors_summary(&store->errors, "policy reload");
        store->status.refused_at = log_sink_now().mono;
        if (outcome == POLICY_STORE_GUARDED) {
            reason_set(&store->status.refusal, "more names would vanish than guard.withdraw_max "
                                               "allows; mpregctl policy reload lists them");
        }
    }
}

static void
end(struct policy_store *store, enum policy_store_outcome outcome, struct wall now)
{
    struct job *job = &store->job;
    store->handed_over = false;
    store->swept_at.ns = 0;
    store->status.outcome = outcome;
    store->status.counts[outcome]++;
    if (job->resumes) {
        store->status.deferred_outcomes[job->deferred_link] = outcome;
    }
    if (job->change.mode == POLICY_STORE_APPLY) {
        report_job(store, outcome);
    }
    if (outcome == POLICY_STORE_APPLIED) {
        adopt_files(store);
        store->config = job->config;
        commit(store, &job->version, store->diff.has_changes, now);
        if (store->diff.has_changes) {
            policy_store_log_version(store);
        }
    } else {
        note_refusal(store, outcome);
        policy_set_destroy(&job->version.set);
    }
    LOG_INFO(store->log, "policy.change_ended",
        LOG_TEXT("outcome", policy_store_outcome_name(outcome)),
        LOG_TEXT("author", job->version.author));
    if (job->change.mode == POLICY_STORE_APPLY) {
        bridge_note_reload(store->bridge, policy_store_outcome_name(outcome),
            span_from_text(job->version.author), now);
    }
    job->version = (struct policy_version){ .number = 0 };
    job->confirm_until.ns = 0;
    policy_set_destroy(&job->read);
    job->read.bridge = NULL;
}

static enum policy_store_outcome
outcome_of(enum reload_outcome outcome)
{
    switch (outcome) {
    case RELOAD_APPLIED:
        return POLICY_STORE_APPLIED;
    case RELOAD_COMPARED:
        return POLICY_STORE_COMPARED;
    case RELOAD_GUARDED:
        return POLICY_STORE_GUARDED;
    case RELOAD_REVERTED:
        return POLICY_STORE_REVERTED;
    case RELOAD_NONE:
    case RELOAD_NO_MEMORY:
        break;
    }
    return POLICY_STORE_NO_MEMORY;
}

void
policy_store_notice(struct policy_store *store, struct wall now)
{
    const struct reload *reload = bridge_reload(store->bridge);
    if (store->handed_over && reload->state == RELOAD_IDLE) {
        end(store, outcome_of(reload->outcome), now);
    } else if (store->handed_over && reload->state == RELOAD_CONFIRMING &&
               store->job.confirm_until.ns == 0) {
        adopt_files(store);
        store->job.confirm_until = wall_after(now, store->job.change.confirm_within_ns);
        report_job(store, POLICY_STORE_NONE);
    }
    bool is_due = now.ns < store->swept_at.ns || wall_between(store->swept_at, now) >= SEC_NS;
    if (is_due && !store->loading && !store->handed_over) {
        sweep(store, now);
    }
}

/* ---- Handing over ---- */

/*
 * What a version says of the links that the engine has. One that it does not know is about to go, and keeps its policy.
 */
static void
choose_policies(
    const struct policy_store *store, const struct policy_set *set, struct policy **policies)
{
    const struct policy_set_bridge *running = store->configured.bridge;
    for (uint32_t i = 0; i < bridge_link_count(store->bridge); i++) {
        struct policy_file *file = NULL;
        bool known = policy_set_find(set, running, i, &file) &&
                     span_is(bridge_link_stats(store->bridge, i).name, running->links[i].name);
        policies[i] = !known         ? rib_policy(bridge_rib(store->bridge), i)
                      : file == NULL ? NULL
                                     : file->loaded->policy;
    }
}

/* What the job's version says, to the engine. */
static void
hand_over(struct policy_store *store, struct wall now)
{
    const struct policy_change *change = &store->job.change;
    struct policy *policies[RIB_LINKS_MAX];
    choose_policies(store, &store->job.version.set, policies);
    const struct reload_request request = {
        .policies = policies,
        .apply = change->mode == POLICY_STORE_APPLY,
        .force = change->force,
        .confirm_within_ns = change->confirm_within_ns,
    };
    bool shadows = change->mode == POLICY_STORE_SHADOW;
    bool taken = shadows ? bridge_shadow_begin(store->bridge, policies)
                         : bridge_reload_begin(store->bridge, &request);
    if (!taken || shadows) {
        end(store, taken ? POLICY_STORE_SHADOWED : POLICY_STORE_BLOCKED, now);
        return;
    }
    store->handed_over = true;
}

/* ---- Restoring ---- */

/* Links whose files changed while the bridge was stopped get those files, as by a reload. false: no memory. */
static bool
follow_changed_files(
    struct policy_store *store, const struct policy_stored *stored, struct wall now)
{
    struct policy_version version = { .origin = POLICY_ORIGIN_START };
    bool differs = false;
    policy_set_copy(&version.set, &store->versions[0].set);
    replace_links(&version.set, &store->configured, stored->files_changed);
    for (size_t i = 0; i < version.set.bridge->link_count; i++) {
        bool is_same = policy_set_agrees(&version.set, &store->versions[0].set, i);
        differs = differs || !is_same;
        if (!is_same && stored->was_applied[i]) {
            warn_of_dropped(store, i, "its policy files changed");
        }
    }
    if (!policy_diff_compare(&store->diff, &store->versions[0].set, &version.set)) {
        policy_set_destroy(&version.set);
        return false;
    }
    const struct policy_store_report report = { .outcome = "applied",
        .version = &version,
        .before = &store->versions[0].set,
        .after = &version.set };
    if (differs) {
        tell_observer(store, &report);
    }
    commit(store, &version, store->diff.has_changes || stored->has_new_policy, now);
    policy_diff_destroy(&store->diff);
    return true;
}

/* Deferred links count as if their files had not been read yet. */
static void
defer_links(struct policy_store *store, struct policy_stored *stored)
{
    for (size_t i = 0; i < store->configured.bridge->link_count; i++) {
        store->status.is_deferred[i] = stored->is_deferred[i];
        store->status.deferred_count += stored->is_deferred[i];
    }
    if (store->status.deferred_count > 0) {
        replace_links(&store->configured, &stored->previous_files, stored->is_deferred);
    }
    policy_set_destroy(&stored->previous_files);
}

bool
policy_store_restore(struct policy_store *store, struct policy_stored *stored, struct now now)
{
    struct job *job = &store->job;
    struct policy *policies[RIB_LINKS_MAX];
    CHECK(store->version_count == 1);
    store->keeps_applied = true;
    list_move_all(&store->files, &stored->files);
    defer_links(store, stored);
    if (stored->version_count > 0) {
        policy_set_destroy(&store->versions[0].set);
        memcpy(store->versions, stored->versions, sizeof(store->versions));
        store->version_count = stored->version_count;
        store->last_number = stored->versions[0].number;
        if (!follow_changed_files(store, stored, now.wall)) {
            policy_set_destroy(&stored->pending.set);
            return false;
        }
    }
    choose_policies(store, &store->versions[0].set, policies);
    bool started = bridge_start_with_policies(store->bridge, policies, now);
    if (stored->confirm_within_ns == 0) {
        return started;
    }
    job->version = stored->pending;
    job->config = store->config;
    job->change = (struct policy_change){
        .mode = POLICY_STORE_APPLY, .force = true, .confirm_within_ns = stored->confirm_within_ns
    };
    job->confirm_until = wall_after(now.wall, stored->confirm_within_ns);
    replace_links(&job->version.set, &store->configured, stored->files_changed);
    hand_over(store, now.wall);
    return started && store->handed_over &&
           policy_diff_compare(&store->diff, &store->versions[0].set, &job->version.set);
}

/* ---- Loading ---- */

/* The file as it was last read, if that is what the disk has. */
static struct policy_file *
load_file(struct policy_store *store, const char *path)
{
    for (size_t i = 0; i < store->configured.file_count; i++) {
        struct policy_file *file = store->configured.files[i];
        if (strcmp(yaml_doc_name(file->loaded->doc), path) == 0 && policy_file_is_current(file)) {
            yaml_errors_append(&store->errors, &file->warnings);
            return file;
        }
    }
    struct policy_file *file =
        policy_file_load(path, NULL, &yaml_process_environment, &store->job.files, &store->errors);
    policy_file_compact(file, POLICY_FILE_COMPACT_MAX);
    return file;
}

static void
load_files(struct policy_store *store)
{
    struct job *job = &store->job;
    struct policy_set *set = &job->version.set;
    struct yaml_errors *errors = &store->errors;
    bool is_sent = job->sent.file_count > 0;
    for (size_t i = 0; i < (is_sent ? job->sent.file_count : job->config->policy_count); i++) {
        struct policy_file *file =
            is_sent ? policy_file_load(job->sent.files[i].name, &job->sent.files[i],
                          &yaml_process_environment, &job->files, errors)
                    : load_file(store, job->config->policies[i]);
        policy_file_compact(is_sent ? file : NULL, POLICY_FILE_COMPACT_MAX);
        if (file != NULL) {
            policy_set_add(set, file, errors);
        }
    }
    bool are_valid = errors->error_count == 0;
    for (size_t i = 0; are_valid && i < set->file_count; i++) {
        policy_file_prove(set->files[i], job->cluster, job->now, errors);
    }
    /* A sent text that stayed unread on disk would come into use at the next reload, unconfirmed. */
    if (is_sent && job->change.confirm_within_ns > 0) {
        policy_set_reread(&job->read, &store->configured, set, &job->files);
    }
    if (is_sent) {
        policy_set_inherit(set, &store->versions[0].set);
    } else {
        policy_set_copy(&job->read, set);
        if (store->keeps_applied && !job->change.drops_applied) {
            keep_applied(store);
        }
    }
    if (policy_set_size(set) > policy_set_size(&store->versions[0].set)) {
        config_bridge_check_memory(job->config, set, YAML_ERROR, errors);
    }
}

/* The file is proved again, since a period of its rules may have begun after the start. */
static void
load_deferred(struct policy_store *store)
{
    struct job *job = &store->job;
    struct policy_file *file = store->at_start->of_link[job->deferred_link];
    bool chosen[RIB_LINKS_MAX] = { false };
    chosen[job->deferred_link] = true;
    policy_set_inherit(&job->version.set, &store->versions[0].set);
    replace_links(&job->version.set, store->at_start, chosen);
    policy_set_copy(&job->read, &store->configured);
    replace_links(&job->read, store->at_start, chosen);
    if (file != NULL) {
        policy_file_prove(file, job->cluster, job->now, &store->errors);
    }
}

/* A rollback ignores tests and the guard, but brings back nothing that an assert forbids. */
static void
prove_rollback(struct policy_store *store)
{
    const struct policy_set *set = &store->job.version.set;
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        if (set->of_link[i] != NULL && !policy_set_agrees(&store->versions[0].set, set, i) &&
            policy_file_prove(set->of_link[i], store->job.cluster, store->job.now,
                &store->errors) == POLICY_FILE_UNSAFE) {
            return;
        }
        yaml_errors_destroy(&store->errors);
    }
}

/* Beside the loop. */
static void
load(void *self)
{
    struct policy_store *store = self;
    struct job *job = &store->job;
    if (job->resumes) {
        load_deferred(store);
    } else if (job->version.origin == POLICY_ORIGIN_ROLLBACK) {
        prove_rollback(store);
    } else {
        load_files(store);
    }
    job->is_compared =
        store->errors.error_count == 0 &&
        policy_diff_compare(&store->diff, &store->versions[0].set, &job->version.set);
}

/* On the loop again. */
static void
loaded(void *self)
{
    struct policy_store *store = self;
    struct job *job = &store->job;
    store->loading = false;
    list_move_all(&store->files, &job->files);
    if (job->sent.release != NULL) {
        job->sent.release(job->sent.owner);
        job->sent = (struct policy_sent){ .file_count = 0 };
    } else {
        /* Nobody waits for an answer: it is in the log or nowhere. */
        reload_errors_log(&store->errors, store->log, "policy.fault");
    }
    if (job->is_compared) {
        hand_over(store, job->now);
    } else {
        end(store, store->errors.error_count > 0 ? POLICY_STORE_INVALID : POLICY_STORE_NO_MEMORY,
            job->now);
    }
}

/* `origin`, `config` and `sent` are the job's, and so are the policies of a rollback. */
static enum policy_store_result
begin(struct policy_store *store, const struct job *begun, const struct policy_change *change,
    struct wall now)
{
    struct job *job = &store->job;
    if (store->loading || store->handed_over) {
        return POLICY_STORE_BUSY;
    }
    job->change = *change;
    job->sent = begun->sent;
    job->config = begun->config;
    job->resumes = begun->resumes;
    job->deferred_link = begun->deferred_link;
    job->now = now;
    job->cluster = bridge_policy_cluster(store->bridge);
    job->version = (struct policy_version){ .origin = begun->version.origin };
    set_author(&job->version, change->author);
    policy_set_init(&job->version.set, &job->config->policy_bridge);
    if (job->version.origin == POLICY_ORIGIN_ROLLBACK) {
        policy_set_inherit(&job->version.set, &begun->version.set);
    }
    policy_diff_destroy(&store->diff);
    yaml_errors_destroy(&store->errors);
    store->status.number++;
    store->status.previous_outcome = store->status.outcome;
    store->status.outcome = POLICY_STORE_NONE;
    store->loading = true;
    if (!store->beside.run(store->beside.owner, store, load, loaded)) {
        load(store);
        loaded(store);
    }
    return POLICY_STORE_OK;
}

enum policy_store_result
policy_store_reload(struct policy_store *store, const struct policy_change *change, struct wall now)
{
    return policy_store_follow(store, store->config, change, now);
}

enum policy_store_result
policy_store_follow(struct policy_store *store, const struct config_bridge *next,
    const struct policy_change *change, struct wall now)
{
    const struct job job = { .version = { .origin = POLICY_ORIGIN_FILE }, .config = next };
    return begin(store, &job, change, now);
}

enum policy_store_result
policy_store_resume(struct policy_store *store, size_t link, struct wall now)
{
    CHECK(store->status.is_deferred[link]);
    const struct policy_change change = { .mode = POLICY_STORE_APPLY, .author = SPAN("start") };
    const struct job job = { .version = { .origin = POLICY_ORIGIN_START },
        .config = store->config,
        .resumes = true,
        .deferred_link = link };
    return begin(store, &job, &change, now);
}

bool
policy_store_needs(const struct policy_store *store, const struct config_bridge *config)
{
    return store->config == config;
}

enum policy_store_result
policy_store_send(struct policy_store *store, const struct policy_sent *sent,
    const struct policy_change *change, struct wall now)
{
    CHECK(sent->file_count > 0);
    const struct job job = {
        .version = { .origin = POLICY_ORIGIN_APPLY }, .config = store->config, .sent = *sent
    };
    enum policy_store_result result = begin(store, &job, change, now);
    if (result != POLICY_STORE_OK) {
        sent->release(sent->owner);
    }
    return result;
}

/* How far back the version is; 0: there is none. For `number` 0 it skips those that only lack links that were added. */
static uint32_t
find_version(const struct policy_store *store, uint32_t number)
{
    for (uint32_t back = 1; back < store->version_count; back++) {
        const struct policy_version *version = &store->versions[back];
        bool is_found = version->number == number;
        for (size_t i = 0; number == 0 && !is_found && i < version->set.bridge->link_count; i++) {
            is_found = !policy_set_agrees(&store->versions[0].set, &version->set, i);
        }
        if (is_found) {
            return back;
        }
    }
    return number == 0 && store->version_count > 1;
}

enum policy_store_result
policy_store_rollback(struct policy_store *store, uint32_t number,
    const struct policy_change *change, struct wall now)
{
    if (number == 0 && bridge_reload_revert(store->bridge)) {
        return POLICY_STORE_OK;
    }
    if (store->loading || store->handed_over) {
        return POLICY_STORE_BUSY;
    }
    uint32_t back = find_version(store, number);
    const struct job job = { .config = store->config,
        .version = { .origin = POLICY_ORIGIN_ROLLBACK, .set = store->versions[back].set } };
    struct policy_change forced = *change;
    forced.mode = POLICY_STORE_APPLY;
    forced.force = true;
    return back == 0 ? POLICY_STORE_NO_VERSION : begin(store, &job, &forced, now);
}

enum policy_store_result
policy_store_confirm(struct policy_store *store, struct wall now)
{
    if (!bridge_reload_confirm(store->bridge)) {
        return POLICY_STORE_NOTHING_PENDING;
    }
    policy_store_notice(store, now);
    return POLICY_STORE_OK;
}

enum policy_store_result
policy_store_forget(struct policy_store *store)
{
    if (store->loading || store->handed_over || !bridge_forget_differences(store->bridge)) {
        return POLICY_STORE_BUSY;
    }
    policy_diff_destroy(&store->diff);
    return POLICY_STORE_OK;
}
