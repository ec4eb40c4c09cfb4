/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_policies.c - versions of the policies in the database.
 *
 * A version is a setting that maps link names to their federations and the digests of policy files, whose texts are stored once. "policy.0" to
 * "policy.9" are a ring of versions, "policy.pending" waits for confirmation, and "configured" is policy_store_files().
 * "policy.guarded" has the digests of the files that the guard has refused.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/common/policy_json.h"
#include "admin/store/admin_state_parts.h"

#define CLOCK_JITTER_NS (10 * MS_NS)

static struct reason
version_name(uint32_t number)
{
    struct reason name;
    reason_set(&name, "policy.%u", number % POLICY_STORE_VERSIONS_MAX);
    return name;
}

/* Processes with the same boot id share the monotonic clock. Empty: unknown. */
static struct reason
boot_id(void)
{
    struct reason id = { "" };
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file != NULL) {
        id.text[fread(id.text, 1, sizeof(id.text) - 1, file)] = '\0';
        (void)fclose(file);
    }
    return id;
}

/* ---- Files that the guard has refused ---- */

void
stored_policies_note(struct admin_state *state, const struct policy_store_report *report)
{
    const struct policy_set *set = report->after;
    bool is_guarded = strcmp(report->outcome, policy_store_outcome_name(POLICY_STORE_GUARDED)) == 0;
    bool is_applied = strcmp(report->outcome, policy_store_outcome_name(POLICY_STORE_APPLIED)) == 0;
    for (size_t i = 0; (is_guarded || is_applied) && i < set->bridge->link_count; i++) {
        const char *link = set->bridge->links[i].name;
        if (policy_set_agrees(report->before, set, i)) {
            continue;
        }
        if (is_applied) {
            if (admin_state_has_guarded(state->admin, link, set->of_link[i])) {
                (void)json_object_del(state->guarded_files, link);
            }
        } else if (report->version->origin != POLICY_ORIGIN_APPLY) {
            (void)json_object_set_new(
                state->guarded_files, link, json_string(policy_digest(set->of_link[i])));
        }
    }
}

bool
admin_state_has_guarded(
    const struct admin_bridge *admin, const char *link, const struct policy_file *file)
{
    const char *digest = json_string_value(
        admin->state == NULL ? NULL : json_object_get(admin->state->guarded_files, link));
    return digest != NULL && strcmp(digest, policy_digest(file)) == 0;
}

/* ---- Saving ---- */

static json_t *
describe_links(const struct policy_set *set)
{
    json_t *links = json_object();
    for (size_t i = 0; i < set->bridge->link_count; i++) {
        struct policy_file *file = set->of_link[i];
        const char *link = set->bridge->links[i].name;
        const char *name = file == NULL ? "" : yaml_doc_name(file->loaded->doc);
        if (link != NULL &&
            json_object_set_new(links, link,
                json_pack("{s:s,s:s,s:o}", "federation", set->bridge->links[i].federation, "digest",
                    policy_digest(file), "file", admin_string(name))) != 0) {
            json_decref(links);
            return NULL;
        }
    }
    return links;
}

/* `held` gets the digests of the set. Files that are neither in it nor in `saved` are written. */
static void
save_files(
    struct state_batch *batch, const struct policy_set *set, const json_t *saved, json_t *held)
{
    for (size_t i = 0; i < set->file_count; i++) {
        const char *digest = policy_digest(set->files[i]);
        if (json_object_get(held, digest) != NULL) {
            continue;
        }
        if (json_object_get(saved, digest) == NULL) {
            stored_put(
                batch, STATE_PUT_POLICY_FILE, digest, policy_source_json(set->files[i]->loaded));
        }
        (void)json_object_set_new(held, digest, json_true());
    }
}

static json_t *
describe_version(const struct policy_version *version, struct wall at)
{
    return json_pack("{s:I,s:I,s:s,s:o,s:o}", "number", (json_int_t)version->number, "at",
        (json_int_t)stored_time(at), "origin", policy_origin_name(version->origin), "author",
        admin_string(version->author), "links", describe_links(&version->set));
}

void
stored_policies_save(struct admin_state *state, struct state_batch *batch)
{
    const struct policy_store *store = state->admin->policies;
    const struct policy_version *version = NULL;
    uint32_t saved =
        state->saved_revision == policy_store_status(store)->revision ? state->saved_version : 0;
    json_t *held = json_object();
    for (uint32_t back = 0; (version = policy_store_version(store, back)) != NULL; back++) {
        save_files(batch, &version->set, state->saved_files, held);
        if (version->number > saved) {
            stored_put(batch, STATE_PUT_SETTING, version_name(version->number).text,
                describe_version(version, version->applied_at));
        }
    }
    struct wall until;
    const struct policy_version *pending = policy_store_pending(store, &until);
    json_t *json = pending == NULL ? json_object() : describe_version(pending, until);
    if (pending != NULL) {
        const struct now now = admin_now(state->admin);
        save_files(batch, &pending->set, state->saved_files, held);
        (void)json_object_update_new(
            json, json_pack("{s:s,s:I,s:I}", "boot", boot_id().text, "saved_at",
                      (json_int_t)stored_time(now.wall), "saved_ns", (json_int_t)now.mono.ns));
    }
    stored_put(batch, STATE_PUT_SETTING, "policy.pending", json);
    stored_put(batch, STATE_PUT_SETTING, "configured", describe_links(policy_store_files(store)));
    stored_put(batch, STATE_PUT_SETTING, "policy.guarded", json_incref(state->guarded_files));
    state_batch_add(batch, STATE_SWEEP_POLICY_FILES, NULL, 0);
    if (!batch->bytes.overflowed) {
        json_decref(state->saved_files);
        state->saved_files = json_incref(held);
        state->saved_version = policy_store_version(store, 0)->number;
        state->saved_revision = policy_store_status(store)->revision;
        state->policies_changed = false;
    }
    json_decref(held);
}

/* ---- Restoring ---- */

struct restoring {
    struct admin_state *state;
    const struct policy_set *configured;
    json_t *sources; /* by digest */
    json_t *links;   /* that were configured */
    struct policy_stored stored;
    struct reason fault; /* of the last file that could not be loaded */
};

static struct policy_file *
load_file(struct restoring *restoring, const char *name, const char *digest)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent sent =
        policy_source_json_read(json_object_get(restoring->sources, digest), name, parts);
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_file *file = policy_file_load(
        sent.name, &sent, &yaml_process_environment, &restoring->stored.files, &errors);
    policy_file_compact(file, POLICY_FILE_COMPACT_MAX);
    if (strcmp(policy_digest(file), digest) != 0) {
        (void)json_object_del(restoring->state->saved_files, digest);
        reason_set(&restoring->fault, "%s: %s", name,
            file == NULL && errors.count > 0 ? errors.list[0].message
                                             : "the stored text is damaged");
        file = NULL;
    }
    yaml_errors_destroy(&errors);
    return file;
}

/* The stored entry of a configured link. NULL: none, or it names another federation. Entries of 0.3.0 name no federation. */
static const json_t *
find_entry(const struct restoring *restoring, const json_t *links, size_t index)
{
    const struct policy_set_link *link = &restoring->configured->bridge->links[index];
    const json_t *entry = json_object_get(links, link->name);
    const char *federation = admin_get_text(entry, "federation");
    return federation[0] == '\0' || strcmp(federation, link->federation) == 0 ? entry : NULL;
}

/* The file that a stored entry names, loaded once for each name that its text had. NULL: restoring->fault says why. */
static struct policy_file *
find_stored_file(struct restoring *restoring, const json_t *entry)
{
    const char *digest = admin_get_text(entry, "digest");
    const char *name = admin_get_text(entry, "file");
    LIST_EACH (struct policy_file, known, &restoring->stored.files, link) {
        if (strcmp(policy_digest(known), digest) == 0 &&
            strcmp(yaml_doc_name(known->loaded->doc), name) == 0) {
            return known;
        }
    }
    return load_file(restoring, name, digest);
}

/* A link that is new, or that the version does not know, gets its configured policy. NULL: nothing passes. */
static struct policy_file *
find_file(struct restoring *restoring, const json_t *version, size_t link)
{
    const char *name = restoring->configured->bridge->links[link].name;
    const json_t *entry = find_entry(restoring, json_object_get(version, "links"), link);
    const char *digest = admin_get_text(entry, "digest");
    struct policy_file *file = restoring->configured->of_link[link];
    if (entry == NULL || find_entry(restoring, restoring->links, link) == NULL) {
        restoring->state->saved_version = 0; /* all versions are stored again, with the link */
        return file;
    }
    if (strcmp(policy_digest(file), digest) == 0) {
        return file;
    }
    if (digest[0] == '\0') {
        return NULL;
    }
    file = find_stored_file(restoring, entry);
    if (file == NULL) {
        LOG_ERROR(restoring->state->log, "policy.not_restored", LOG_TEXT("link", name),
            LOG_U64("version", (uint64_t)stored_number(version, "number")),
            LOG_TEXT("reason", restoring->fault.text),
            LOG_TEXT("advice", "in this version nothing passes on the link"));
    }
    return file;
}

static void
read_version(struct restoring *restoring, const json_t *json, struct policy_version *version)
{
    version->number = (uint32_t)stored_number(json, "number");
    version->applied_at = stored_wall(stored_number(json, "at"));
    (void)snprintf(version->author, sizeof(version->author), "%s", admin_get_text(json, "author"));
    for (enum policy_origin origin = POLICY_ORIGIN_START; origin <= POLICY_ORIGIN_ROLLBACK;
         origin++) {
        if (span_is(admin_get_span(json, "origin"), policy_origin_name(origin))) {
            version->origin = origin;
        }
    }
    policy_set_init(&version->set, restoring->configured->bridge);
    for (size_t i = 0; i < version->set.bridge->link_count; i++) {
        policy_set_assign(&version->set, i, find_file(restoring, json, i));
    }
}

/* `version` was in use. "configured" is rewritten at each start, so a link is found only once. */
static void
hold_absent_links(const struct restoring *restoring, const json_t *version)
{
    const char *name = NULL;
    const json_t *files = NULL;
    json_object_foreach(restoring->links, name, files)
    {
        const json_t *used = json_object_get(json_object_get(version, "links"), name);
        uint32_t link = 0;
        bool is_there = stored_link(restoring->state, span_from_text(name), &link) &&
                        find_entry(restoring, restoring->links, link) != NULL;
        if (used != NULL && !is_there &&
            strcmp(admin_get_text(used, "digest"), admin_get_text(files, "digest")) != 0) {
            (void)stored_add_link(
                restoring->state->absent_links, name, admin_get_text(files, "federation"));
        }
    }
}

static void
read_versions(struct restoring *restoring, const json_t *settings)
{
    struct policy_stored *stored = &restoring->stored;
    uint32_t newest = 0;
    for (uint32_t i = 0; i < POLICY_STORE_VERSIONS_MAX; i++) {
        uint32_t number =
            (uint32_t)stored_number(json_object_get(settings, version_name(i).text), "number");
        newest = number > newest ? number : newest;
    }
    restoring->state->saved_version = newest;
    for (uint32_t back = 0; back < newest && back < POLICY_STORE_VERSIONS_MAX; back++) {
        const json_t *json = json_object_get(settings, version_name(newest - back).text);
        if (json != NULL) {
            read_version(restoring, json, &stored->versions[stored->version_count++]);
        }
    }
    hold_absent_links(restoring, json_object_get(settings, version_name(newest).text));
    hold_absent_links(restoring, json_object_get(settings, "policy.pending"));
    for (size_t i = 0; i < restoring->configured->bridge->link_count; i++) {
        const json_t *entry = find_entry(restoring, restoring->links, i);
        const char *digest = admin_get_text(entry, "digest");
        stored->files_changed[i] =
            entry == NULL || strcmp(digest, policy_digest(restoring->configured->of_link[i])) != 0;
        stored->has_new_policy |= entry == NULL && restoring->configured->of_link[i] != NULL;
        stored->was_applied[i] =
            strcmp(digest, policy_digest(stored->versions[0].set.of_link[i])) != 0;
    }
}

static bool
has_guard(const struct policy_file *file)
{
    return file != NULL && policy_settings(file->loaded->policy)->withdraw_max_percent < 100;
}

/* The link's file as the last process read it. Only the texts of versions are stored, so a link with an applied policy may get that. */
static struct policy_file *
find_previous_file(struct restoring *restoring, size_t link)
{
    const json_t *entry = find_entry(restoring, restoring->links, link);
    const char *digest = admin_get_text(entry, "digest");
    if (digest[0] == '\0') {
        return NULL;
    }
    struct policy_file *file = find_stored_file(restoring, entry);
    return file != NULL ? file : restoring->stored.versions[0].set.of_link[link];
}

/* Versions up to 0.7.0 started with, and stored, a policy that breaks its asserts. */
static bool
is_unsafe(struct policy_file *file, struct policy_cluster cluster, struct wall now)
{
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    bool found =
        file != NULL && policy_file_prove(file, cluster, now, &errors) == POLICY_FILE_UNSAFE;
    yaml_errors_destroy(&errors);
    return found;
}

/* Whether a link whose files have changed keeps its stored policy until a reload accepts them. */
static bool
needs_reload(const struct restoring *restoring, size_t link, enum policy_deferral deferral)
{
    const struct admin_bridge *admin = restoring->state->admin;
    struct policy_file *used = restoring->stored.versions[0].set.of_link[link];
    const struct policy_file *refused = admin->refused_policies[link];
    const struct policy_file *file = restoring->configured->of_link[link];
    bool is_guarded = used != NULL && (has_guard(used) || has_guard(file));
    return (deferral == POLICY_DEFER_ALL || is_guarded || refused != NULL) &&
           !policy_file_lacks_unshare(used, refused != NULL ? refused : file) &&
           !is_unsafe(used, bridge_policy_cluster(admin->bridge), admin_now(admin).wall);
}

static void
defer_changed_files(struct restoring *restoring, enum policy_deferral deferral)
{
    struct policy_stored *stored = &restoring->stored;
    const struct policy_set *configured = restoring->configured;
    policy_set_init(&stored->previous_files, configured->bridge);
    if (deferral == POLICY_DEFER_NONE || stored->version_count == 0) {
        return;
    }
    for (size_t i = 0; i < configured->bridge->link_count; i++) {
        if (!stored->files_changed[i] || find_entry(restoring, restoring->links, i) == NULL ||
            !needs_reload(restoring, i, deferral)) {
            continue;
        }
        policy_set_assign(&stored->previous_files, i, find_previous_file(restoring, i));
        stored->is_deferred[i] = true;
        stored->files_changed[i] = false;
        LOG_INFO(restoring->state->log, "policy.deferred",
            LOG_TEXT("link", configured->bridge->links[i].name),
            LOG_TEXT("advice", "the stored policy stays until a reload accepts the files"));
    }
}

static void
read_pending(struct restoring *restoring, const json_t *json, struct now now)
{
    if (json_object_size(json) == 0) {
        return;
    }
    /* A wall clock that was set back must not extend the wait. After a reboot such a step has an unknown size, so the wait ends. */
    const struct wall saved_at = stored_wall(stored_number(json, "saved_at"));
    const struct instant saved = { (uint64_t)stored_number(json, "saved_ns") };
    const char *boot = admin_get_text(json, "boot");
    bool is_same_boot = boot[0] != '\0' && strcmp(boot, boot_id().text) == 0;
    const struct wall steady =
        wall_after(saved_at, is_same_boot ? instant_between(saved, now.mono) : 0);
    bool was_set_back = wall_between(now.wall, steady) > CLOCK_JITTER_NS;
    restoring->stored.confirm_within_ns = was_set_back && !is_same_boot
                                              ? 0
                                              : wall_between(was_set_back ? steady : now.wall,
                                                    stored_wall(stored_number(json, "at")));
    if (restoring->stored.confirm_within_ns > 0) {
        read_version(restoring, json, &restoring->stored.pending);
        return;
    }
    LOG_WARN(restoring->state->log, "policy.not_confirmed",
        LOG_TEXT("advice", "the previous policies are in use again"));
    audit_take(&restoring->state->audit,
        json_pack("{s:s,s:s}", "action", "policy.rollback", "outcome", "reverted"), now);
}

bool
stored_policies_restore(struct admin_state *state, const json_t *settings, struct now now)
{
    struct restoring *restoring = calloc(1, sizeof(*restoring));
    json_t *sources = stored_get(state->disk, STATE_GET_POLICY_FILES);
    state->guarded_files = json_object();
    (void)json_object_update(state->guarded_files, json_object_get(settings, "policy.guarded"));
    bool done = restoring != NULL && sources != NULL && state->guarded_files != NULL;
    if (done) {
        restoring->state = state;
        restoring->configured = policy_store_files(state->admin->policies);
        restoring->sources = sources;
        restoring->links = json_object_get(settings, "configured");
        state->saved_files = json_copy(sources);
        list_init(&restoring->stored.files);
        read_versions(restoring, settings);
        defer_changed_files(restoring, state->admin->deferral);
        read_pending(restoring, json_object_get(settings, "policy.pending"), now);
        done = policy_store_restore(state->admin->policies, &restoring->stored, now);
    }
    state->policies_changed = true;
    json_decref(sources);
    free(restoring);
    return done;
}
