/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_restore.c - `mpregctl restore`: all files are compared first, and the changes stay only if the bridge can use the result. */
#include <stdlib.h>
#include <string.h>

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <grp.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/common/admin_json.h"
#include "admin/common/inbox_json.h"
#include "base/sha256.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/backup/ctl_edits.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_line_diff.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/init/ctl_init.h"
#include "ctl/policy/ctl_policy_differences.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_list.h"

struct restore {
    struct peering *peer;
    struct bundle bundle;
    struct ctl_path folder;
    struct ctl_path state_dir;
    const char *sibling; /* empty: the bundle is a backup */
    bool is_update;      /* of a sibling that is installed; peer->record is its BUNDLE_RECORD */
    bool needs_signing;
    bool has_new_key;
    bool replaces_authority;
    struct ctl_token token; /* of the running sibling */
    json_t *old_links;      /* of the sibling, before the update */
    json_t *unchanged;      /* [NAME] that only get their permissions */
    json_t *edited;         /* [PATH] that differ from the bundle, and stay */
    json_t *synced;         /* [PATH] of the files that the source has, or had at the last update */
    int lock;               /* of state_dir, or -1 */
    json_t *digests;        /* {NAME: digest} for the next record */
    json_t *changes;        /* [NAME] to write, or to remove if the bundle lacks it */
    json_t *lost;           /* disabled links that the bundle lacks, and that no state will keep */
    json_t *decisions; /* this host's settings that outlast its state; NULL: that is not replaced */
    json_t *problems;  /* [TEXT] why the result cannot work */
    json_t *blocked;   /* disabled links of this host, which stay so */
};

static struct ctl_path
path_of(const struct restore *restore, const char *name)
{
    return strcmp(name, BUNDLE_CONFIG) == 0 ? ctl_path("%s", restore->peer->config_file)
           : name[0] == '/'                 ? ctl_path("%s%s", restore->state_dir.text, name)
                                            : ctl_path("%s/%s", restore->folder.text, name);
}

static json_t *
get_links(const struct config_bridge *config)
{
    json_t *links = json_object();
    for (size_t i = 0; config != NULL && i < config->link_count; i++) {
        (void)json_object_set_new(
            links, config->links[i].name, json_string(config->links[i].federation));
    }
    return links;
}

/* Note the links, the token and the admin interface of the sibling before its files change. */
static void
note_present(struct restore *restore)
{
    struct ctl quiet = *restore->peer->ctl;
    struct ctl_local local;
    const struct config_bridge *config = NULL;
    quiet.quiet = true;
    if (ctl_local_find_admin(&local, &quiet) && ctl_token_read(&local.ctl, &restore->token)) {
        restore->peer->ctl->former_token = restore->token.text;
    }
    quiet.admin = NULL;
    quiet.config_file = restore->peer->config_file;
    restore->old_links = ctl_local_find(&quiet, &config) ? get_links(config) : NULL;
    restore->peer->ctl->former_admin = config == NULL ? NULL : &config->admin;
}

/* Why an update needs --force; NULL: it does not. */
static const char *
check_source(const struct restore *restore)
{
    const json_t *head = restore->bundle.head;
    const json_t *record = restore->peer->record;
    bool is_known = false;
    CTL_EACH (made, ctl_at(head, "history")) {
        is_known = is_known || json_integer_value(made) == ctl_integer(record, "made");
    }
    return !ctl_is(head, "federation", ctl_text(record, "federation"))
               ? "these files are of another federation"
           : ctl_integer(head, "made") < ctl_integer(record, "made")
               ? "newer files were restored here"
           : !is_known && json_array_size(restore->changes) > 0
               ? "their source does not know the last update here. If it was restored from an "
                 "older backup, it may bring back a retired authority or a removed partner"
               : NULL;
}

/* An update keeps the address and seed of the last restore. */
static bool
prepare(struct restore *restore)
{
    struct peering *peer = restore->peer;
    const json_t *head = restore->bundle.head;
    const struct ctl_path folder = ctl_path_beside(peer->config_file, "");
    restore->sibling = ctl_text(head, "sibling");
    peer->record = json_load_file(ctl_path_beside(peer->config_file, BUNDLE_RECORD).text, 0, NULL);
    restore->is_update = restore->sibling[0] != '\0' &&
                         strcmp(restore->sibling, ctl_text(peer->record, "bridge")) == 0;
    if (peer->is_dry && !restore->is_update && restore->sibling[0] != '\0') {
        return peering_fail(
            peer, "--dry-run needs a backup, or the files of a sibling that is set up here");
    }
    /* A backup is restored whole or not at all, so its preview is that of --force. */
    peer->force = peer->force || (peer->is_dry && !restore->is_update);
    if (restore->is_update) {
        note_present(restore);
        peer->host =
            peer->host != NULL ? peer->host : json_string_value(ctl_at(peer->record, "address"));
        peer->seed =
            peer->seed != NULL ? peer->seed : json_string_value(ctl_at(peer->record, "seed"));
    }
    if (restore->sibling[0] != '\0' &&
        (peer->host == NULL || ctl_init_check_name(restore->sibling) != NULL)) {
        return peering_fail(peer,
            "nothing was changed: these files are for the bridge %s, and %s is not that bridge. "
            "Restore them on its host; a new host needs --address",
            reason_escape(span_from_text(restore->sibling)).text, peer->config_file);
    }
    const char *path = folder.text[0] == '\0' ? "." : folder.text;
    if (!ctl_changes_make_folder(&peer->changes, path, 0755)) {
        return false;
    }
    if (realpath(path, restore->folder.text) == NULL) {
        return ctl_fail_path(peer->ctl, "make the folder", path);
    }
    return bundle_move(peer, &restore->bundle, restore->folder.text, &restore->state_dir);
}

/* Lock the state that is to be replaced, as a bridge does, and note its blocks and unshares. */
static bool
take_state(struct restore *restore)
{
    struct state_db db = { .directory = restore->state_dir.text };
    if (restore->is_update ? db.directory[0] == '\0'
                           : json_object_get(restore->bundle.texts, BUNDLE_STATE) == NULL) {
        return true;
    }
    if (db.directory[0] == '\0') {
        return peering_fail(
            restore->peer, "nothing was changed: state_dir needs a variable that is not set");
    }
    restore->lock = restore->is_update || restore->peer->is_dry
                        ? -1
                        : open(db.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (restore->lock >= 0 && flock(restore->lock, LOCK_EX | LOCK_NB) != 0) {
        return peering_fail(restore->peer,
            "nothing was changed: a bridge runs with the state_dir %s; stop it first",
            db.directory);
    }
    restore->decisions = restore->is_update ? NULL : bundle_make_decisions();
    if (state_db_exists(&db) &&
        !(bundle_read_blocks(&db, restore->blocked) &&
            (restore->is_update || bundle_read_decisions(&db, restore->decisions)))) {
        ctl_warn(restore->peer->ctl, "the blocks and unshares here are unknown: %s", db.fault.text);
    }
    state_db_close(&db);
    return true;
}

/* Compare a file here with that in the bundle, and with the one of the last restore. The digest of an absent file is empty. */
static void
compare(struct restore *restore, const char *name)
{
    struct peering *peer = restore->peer;
    struct stat status;
    char here[SHA256_TEXT_SIZE + 1] = "";
    char wanted[SHA256_TEXT_SIZE + 1] = "";
    const struct ctl_path path = path_of(restore, name);
    const char *last =
        restore->is_update ? admin_get_text(ctl_at(peer->record, "files"), name) : "";
    const json_t *text = json_object_get(restore->bundle.texts, name);
    (void)json_array_append_new(restore->synced, json_string(path.text));
    if (text != NULL) {
        sha256_write(peering_span(text), wanted);
    }
    if (lstat(path.text, &status) == 0) {
        json_t *present = peering_read_text(peer, path.text);
        sha256_write(present == NULL ? span_from_text(path.text) : peering_span(present), here);
        json_decref(present);
    }
    /* A file that is gone at the source goes here too, edited or not: it may be the link of a removed partner. */
    bool may_change = peer->force || text == NULL || strcmp(here, last) == 0;
    bool is_kept = strcmp(here, wanted) != 0 && !may_change && strcmp(wanted, last) != 0;
    if (strcmp(here, wanted) != 0 && !may_change) {
        (void)json_array_append_new(restore->edited, json_string(path.text));
    }
    if (is_kept) {
        (void)json_array_append_new(peer->kept, json_string(path.text));
    } else if (strcmp(here, wanted) != 0 && may_change) {
        (void)json_array_append_new(restore->changes, json_string(name));
        restore->replaces_authority |= here[0] != '\0' && strcmp(name, "authority/ca.pem") == 0;
    } else if (text != NULL && strcmp(here, wanted) == 0) {
        (void)json_array_append_new(restore->unchanged, json_string(name));
    }
    if (text != NULL && name[0] != '/') {
        (void)json_object_set_new(restore->digests, name, json_string(is_kept ? last : wanted));
    }
}

/* Delete a file of the last restore that the bundle lacks, unless the source still needs it. Its loss there would stop the link here too. */
static void
plan_absent_file(struct restore *restore, const char *name, json_t *last_digest)
{
    const struct ctl_path path = path_of(restore, name);
    if (restore->peer->force || access(path.text, F_OK) != 0 ||
        !peering_has_text(ctl_at(restore->bundle.head, "missing"), name)) {
        compare(restore, name);
        return;
    }
    ctl_warn(restore->peer->ctl,
        "%s stays: %s lacks it, but its configuration names it. Copy it back there, or delete it "
        "here with --force",
        path.text, reason_escape(span_from_text(ctl_text(restore->bundle.head, "bridge"))).text);
    (void)json_object_set(restore->digests, name, last_digest);
}

/* "eu, ap", without the further members of a link, and without the links in `except`. */
static struct reason
list_links(json_t *links, const json_t *except)
{
    struct reason list = { "" };
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(links, name, value)
    {
        if (strchr(name, '~') == NULL && json_object_get(except, name) == NULL) {
            reason_add(&list, "%s%s", list.text[0] == '\0' ? "" : ", ",
                reason_escape(span_from_text(name)).text);
        }
    }
    reason_add(&list, "%s", list.text[0] == '\0' ? "none" : "");
    return list;
}

/*
 * A sibling that is set up under a new name loses the files in `folder` that its last restore wrote and the source has dropped. The new
 * record would not list them, so a later update would take them for edits.
 */
static void
plan_dropped_files(struct restore *restore, const char *folder)
{
    const struct ctl_path inside = ctl_path("%s/", folder);
    const char *name = NULL;
    const json_t *digest = NULL;
    json_object_foreach(ctl_at(restore->peer->record, "files"), name, digest)
    {
        if (span_starts_with(span_from_text(name), span_from_text(inside.text)) &&
            strstr(name, "../") == NULL && json_object_get(restore->bundle.files, name) == NULL &&
            !peering_has_text(restore->changes, name)) {
            compare(restore, name);
        }
    }
}

/*
 * A link in peers_dir that the bundle lacks is a file that differs. If it stayed, it would serve a removed partner, or use the
 * restored policy and authority of an earlier partnership. A peers_dir that is not in the bundle is left alone.
 */
static void
plan_other_links(struct restore *restore)
{
    struct ctl_path real = { "" };
    struct dirent **entries = NULL;
    const struct ctl_path inside = ctl_path("%s/", restore->folder.text);
    if (realpath(bundle_peers_dir(&restore->bundle, restore->folder.text).text, real.text) ==
            NULL ||
        !span_starts_with(span_from_text(real.text), span_from_text(inside.text))) {
        return;
    }
    const char *folder = &real.text[strlen(inside.text)];
    int count = json_object_get(restore->bundle.files, folder) == NULL
                    ? 0
                    : scandir(real.text, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        const struct ctl_path name = ctl_path("%s/%s", folder, entries[i]->d_name);
        bool is_link = fnmatch("*.yaml", entries[i]->d_name, FNM_PERIOD) == 0 ||
                       fnmatch("*.yml", entries[i]->d_name, FNM_PERIOD) == 0;
        if (is_link && json_object_get(restore->bundle.files, name.text) == NULL) {
            (void)json_array_append_new(
                restore->peer->force ? restore->changes : restore->peer->kept,
                json_string(restore->peer->force ? name.text : path_of(restore, name.text).text));
        }
        free(entries[i]);
    }
    free(entries);
    if (count > 0 && restore->sibling[0] != '\0' && restore->peer->force) {
        plan_dropped_files(restore, folder);
    }
}

/* Whether --force replaces or removes this file. */
static bool
is_replaced(const struct restore *restore, const char *path)
{
    bool is_found = false;
    CTL_EACH (name, restore->changes) {
        is_found |= whole_file_is_same(path_of(restore, json_string_value(name)).text, path);
    }
    CTL_EACH (kept, restore->peer->kept) {
        is_found |= whole_file_is_same(json_string_value(kept), path);
    }
    return is_found;
}

/* Whether --force replaces or removes a present file in peers_dir. */
static bool
replaces_link_file(const struct restore *restore)
{
    const struct ctl_path peers_dir = bundle_peers_dir(&restore->bundle, restore->folder.text);
    bool is_found = false;
    CTL_EACH (name, restore->changes) {
        const struct ctl_path path = path_of(restore, json_string_value(name));
        is_found |= access(path.text, F_OK) == 0 &&
                    whole_file_is_same(ctl_path_beside(path.text, ".").text, peers_dir.text);
    }
    return is_found;
}

/*
 * Work out which links are disabled after the restore. An `enabled: false` in a file that it replaces becomes a stored block, and is
 * lost only where no state is restored.
 */
static void
plan_blocks(struct restore *restore)
{
    json_t *blocks = ctl_at(restore->bundle.head, "blocks");
    struct config_bridge *config = ctl_edits_load_present(restore->peer);
    const char *name = NULL;
    json_t *value = NULL;
    if (config == NULL && replaces_link_file(restore)) {
        ctl_warn(restore->peer->ctl,
            "%s cannot be read, so the blocks by `enabled: false` here are unknown; look for them "
            "in the copies of the links' files",
            restore->peer->config_file);
    }
    for (size_t i = 0; config != NULL && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (!link->enabled && link->name != NULL && link->federation != NULL &&
            is_replaced(restore, yaml_doc_name(link->yaml->doc))) {
            (void)json_object_set_new(
                restore->lost, link->name, json_pack("{s:b}", link->federation, true));
        }
    }
    config_bridge_free(config);
    bundle_add_file_blocks(&restore->bundle, restore->folder.text, blocks);
    json_object_foreach(blocks, name, value)
    {
        (void)json_object_del(restore->lost, name);
    }
    if (restore->decisions != NULL) {
        (void)json_object_update(blocks, restore->blocked);
        (void)json_object_update(blocks, restore->lost);
        (void)json_object_update(ctl_at(restore->decisions, "disabled_links"), restore->lost);
        (void)json_object_clear(restore->lost);
    }
}

static bool
plan(struct restore *restore)
{
    struct peering *peer = restore->peer;
    const char *name = NULL;
    json_t *file = NULL;
    struct stat status;
    json_object_foreach(restore->bundle.files, name, file)
    {
        if (name[0] == '/' && restore->is_update) {
            continue; /* the state is the sibling's own */
        }
        if (ctl_at(file, "size") != NULL) {
            compare(restore, name);
        } else if (lstat(path_of(restore, name).text, &status) != 0) {
            (void)json_array_append_new(restore->changes, json_string(name));
        } else if (!S_ISDIR(status.st_mode) && name[0] != '/') {
            return peering_fail(peer,
                "nothing was changed: %s is a file or a symbolic link, not a folder",
                path_of(restore, name).text);
        } else {
            (void)json_array_append_new(restore->unchanged, json_string(name));
        }
    }
    json_object_foreach(restore->is_update ? ctl_at(peer->record, "files") : NULL, name, file)
    {
        if (json_object_get(restore->bundle.files, name) == NULL && strstr(name, "../") == NULL &&
            name[0] != '/') {
            plan_absent_file(restore, name, file);
        }
    }
    if (!restore->is_update) {
        plan_other_links(restore);
        plan_blocks(restore);
    }
    const char *fault = restore->is_update && !peer->force ? check_source(restore) : NULL;
    if (fault != NULL) {
        return peering_fail(
            peer, "nothing was changed: %s; --force takes these files all the same", fault);
    }
    return restore->is_update || json_array_size(peer->kept) == 0 ||
           peering_fail(peer,
               "nothing was changed: %zu %s %s; --force replaces what differs and keeps copies. "
               "Blocks that would be lost: %s",
               json_array_size(peer->kept),
               json_array_size(peer->kept) == 1 ? "file here differs:"
                                                : "files here differ, such as",
               json_string_value(json_array_get(peer->kept, 0)),
               list_links(restore->lost, NULL).text);
}

/* Only root can give files away. If this host lacks the owner, a new file belongs to root and another stays as it is. */
static bool
set_permissions(const struct peering *peer, const char *path, const json_t *file, bool is_new)
{
    const struct passwd *user = getpwnam(ctl_text(file, "user"));
    const struct group *group = getgrnam(ctl_text(file, "group"));
    uid_t uid = user != NULL ? user->pw_uid : (uid_t)ctl_integer(file, "user");
    gid_t gid = group != NULL ? group->gr_gid : (gid_t)ctl_integer(file, "group");
    if (geteuid() == 0 && ((user == NULL && ctl_text(file, "user")[0] != '\0') ||
                              (group == NULL && ctl_text(file, "group")[0] != '\0'))) {
        if (!is_new) {
            return true;
        }
        ctl_warn(peer->ctl, "this host lacks the user or group of %s; root takes its place", path);
    }
    return ctl_changes_set_permissions(
        &peer->changes, path, uid, gid, (mode_t)ctl_integer(file, "mode") & ACCESSPERMS);
}

/* With --force, a symbolic link gives way to the file. Its target is not written: it may be outside the folder. */
static bool
remove_symbolic_link(const struct peering *peer, const char *name, const char *path)
{
    struct stat status;
    if (!peer->force || name[0] == '/' || lstat(path, &status) != 0 || !S_ISLNK(status.st_mode)) {
        return true;
    }
    ctl_warn(
        peer->ctl, "the symbolic link %s is kept as a copy, and its target is not changed", path);
    return ctl_changes_remove(&peer->changes, path);
}

static bool
write_files(struct restore *restore)
{
    struct peering *peer = restore->peer;
    CTL_EACH (change, restore->changes) {
        const char *name = json_string_value(change);
        const json_t *file = json_object_get(restore->bundle.files, name);
        const json_t *text = json_object_get(restore->bundle.texts, name);
        const struct ctl_path path = path_of(restore, name);
        bool done = file != NULL && text == NULL
                        ? ctl_changes_make_folder(&peer->changes, path.text, 0700)
                        : remove_symbolic_link(peer, name, path.text) &&
                              peering_replace_file(peer, path.text, text, 0600);
        if (!done || (file != NULL && !set_permissions(peer, path.text, file, true))) {
            return false;
        }
    }
    CTL_EACH (name, restore->unchanged) {
        struct stat status;
        const struct ctl_path path = path_of(restore, json_string_value(name));
        if (lstat(path.text, &status) == 0 && !S_ISLNK(status.st_mode) &&
            (geteuid() == 0 || geteuid() == status.st_uid) &&
            !set_permissions(peer, path.text,
                json_object_get(restore->bundle.files, json_string_value(name)), false)) {
            return false;
        }
    }
    return true;
}

/* Only once the restore is certain, since the next start acts on them. */
static bool
keep_decisions(const struct restore *restore)
{
    return restore->peer->is_dry || !bundle_has_decisions(restore->decisions) ||
           inbox_write(restore->state_dir.text, restore->decisions) ||
           ctl_fail_path(restore->peer->ctl, "write into", restore->state_dir.text);
}

struct issuer_check {
    struct tls_item present; /* the first of the authority's file; an empty subject: not read yet */
    bool has_other;
};

static void
check_issuer(void *owner, const struct tls_item *item)
{
    struct issuer_check *check = owner;
    if (check->present.subject[0] == '\0') {
        check->present = *item;
    }
    check->has_other |= strcmp(item->subject, check->present.subject) == 0 &&
                        strcmp(item->fingerprint, check->present.fingerprint) != 0;
}

/* Whether the certificate's chain has an earlier intermediate authority with the name of the present one, which cannot renew it. */
static bool
has_replaced_issuer(const struct restore *restore, const char *cert_file)
{
    struct issuer_check check = { .has_other = false };
    struct reason ignored;
    bool is_read =
        tls_list_file(path_of(restore, "authority/ca.pem").text, check_issuer, &check, &ignored);
    check.has_other = false;
    return is_read && tls_list_file(cert_file, check_issuer, &check, &ignored) && check.has_other;
}

/* A sibling issues its own certificate, at first and after the root or its intermediate authority has changed. Without an authority it writes a request. */
static bool
make_certificate(struct restore *restore)
{
    struct peering *peer = restore->peer;
    const json_t *head = restore->bundle.head;
    const struct ctl_path cert = ctl_path("%s/%s.pem", restore->folder.text, restore->sibling);
    const struct ctl_path key = ctl_path("%s/%s.key", restore->folder.text, restore->sibling);
    const struct ctl_path root = path_of(restore, BUNDLE_ROOT);
    bool has_authority = json_object_get(restore->bundle.texts, "authority/ca.key") != NULL;
    const struct ctl_init init = { .own = ctl_text(head, "federation"),
        .bridge = restore->sibling,
        .identity = ctl_text(head, "identity"),
        .certificate_only = true,
        .authority = has_authority ? NULL : root.text,
        .folder = restore->folder.text,
        .force = true };
    if (restore->sibling[0] == '\0' ||
        (peering_has_issued(peer, root.text, cert.text, NULL) &&
            !(has_authority && has_replaced_issuer(restore, cert.text)))) {
        return true;
    }
    restore->needs_signing = !has_authority;
    restore->has_new_key = has_authority || access(cert.text, F_OK) != 0;
    return !restore->has_new_key ||
           (peering_replace_file(peer, cert.text, NULL, 0) &&
               peering_replace_file(peer, key.text, NULL, 0) &&
               ctl_init_make(peer->ctl, &init) == APP_OK &&
               set_permissions(peer, key.text, ctl_at(head, "key"), true) &&
               set_permissions(
                   peer, cert.text, json_object_get(restore->bundle.files, BUNDLE_ROOT), true));
}

static bool
write_record(const struct restore *restore)
{
    const struct peering *peer = restore->peer;
    const struct ctl_path path = path_of(restore, BUNDLE_RECORD);
    json_t *record =
        json_pack("{s:s,s:s,s:I,s:s,s:s*,s:O}", "bridge", restore->sibling, "federation",
            peer->config->bridge.federation, "made", ctl_integer(restore->bundle.head, "made"),
            "address", peer->host, "seed", peer->seed, "files", restore->digests);
    char *text = json_dumps(record, JSON_INDENT(2));
    bool done = (text != NULL && whole_file_write(path.text, span_from_text(text), 0600, true)) ||
                ctl_fail_path(peer->ctl, "write", path.text);
    free(text);
    json_decref(record);
    return done;
}

/* Empty the histories that the backup lacks: they are newer than the restored files. */
static void
clear_histories(const struct restore *restore)
{
    json_t *names = expected_siblings_read(restore->peer->config_file);
    const char *name = NULL;
    const json_t *value = NULL;
    json_object_foreach(names, name, value)
    {
        const struct ctl_path file = ctl_path(SIBLINGS_FOLDER "/%s", name);
        if (json_object_get(restore->bundle.files, file.text) == NULL &&
            !whole_file_write(path_of(restore, file.text).text, SPAN("[]"), 0644, true)) {
            ctl_warn(restore->peer->ctl, "cannot empty %s", file.text);
        }
    }
    json_decref(names);
}

static bool
finish(const struct restore *restore)
{
    if (restore->sibling[0] == '\0') {
        clear_histories(restore);
        return true;
    }
    if (write_record(restore)) {
        return true;
    }
    (void)fprintf(stderr, "%s: the files are restored; correct that error and repeat the command\n",
        restore->peer->ctl->program);
    return false;
}

static void
print_update(const struct restore *restore, json_t *links)
{
    CTL_EACH (change, restore->changes) {
        const char *name = json_string_value(change);
        /* This file only keeps the edits of an ended partnership; the lines below name the links. */
        if (strstr(name, PEERING_REMOVED_LINK) != NULL) {
            continue;
        }
        ctl_print_line("%s %s%s",
            json_object_get(restore->bundle.files, name) == NULL ? "Removed" : "Wrote", name,
            strcmp(name, BUNDLE_ROOT) == 0 ? ": the federation has another authority" : "");
    }
    (void)printf("%sLinks added: %s\n",
        restore->has_new_key ? "This bridge has a new key and certificate.\n" : "",
        list_links(links, restore->old_links).text);
    (void)printf("Links removed: %s\nDisabled here: %s\n",
        list_links(restore->old_links, links).text, list_links(restore->blocked, NULL).text);
    const char *link = NULL;
    const json_t *value = NULL;
    json_object_foreach(restore->blocked, link, value)
    {
        if (json_object_get(links, link) != NULL &&
            json_object_get(ctl_at(restore->bundle.head, "blocks"), link) == NULL) {
            ctl_print_line(
                "Link %s is disabled here, but was not on %s. If it should be open: mpregctl link "
                "enable %s --all",
                link, ctl_text(restore->bundle.head, "bridge"), link);
        }
    }
}

static void
print_result(const struct restore *restore, json_t *links, enum peering_reload reload)
{
    const struct peering *peer = restore->peer;
    const struct config_bridge *config = peer->config;
    const struct value_text made = value_write_time((struct wall){
        .ns = ctl_integer(restore->bundle.head, "made") / (int64_t)SEC_NS * (int64_t)SEC_NS });
    (void)printf("%s is bridge %s, as of %s.\nLinks: %s\n", peer->config_file, config->bridge.name,
        made.text, list_links(links, NULL).text);
    CTL_EACH (path, peer->kept) {
        ctl_print_line(
            "%s was edited here and stays; --force replaces it.", json_string_value(path));
    }
    if (restore->needs_signing) {
        (void)printf("Have your authority sign %s.csr (mpregctl cert renew --force writes it "
                     "anew), and save the result as %s, together with its issuing authority.\n",
            restore->sibling, config->tls.cert_file);
    }
    CTL_EACH (problem, restore->problems) {
        ctl_print_line("Cannot work: %s", json_string_value(problem));
    }
    if (restore->is_update) {
        print_update(restore, links);
        if (ctl_policy_differences_any(peer->effect)) {
            ctl_policy_differences_print(peer->effect, stdout);
        }
        (void)fputs(reload == PEERING_RELOADED ? "The bridge has reloaded.\n"
                                               : peering_effect_text(peer, reload),
            stdout);
        return;
    }
    CTL_EACH (name, restore->changes) {
        if (json_object_get(restore->bundle.files, json_string_value(name)) == NULL) {
            ctl_print_line(
                "Removed %s, which these files lack; a copy is kept.", json_string_value(name));
        }
    }
    (void)printf("Disabled links: %s\nLinks that are enabled again: %s\n%s%s\n",
        list_links(ctl_at(restore->bundle.head, "blocks"), NULL).text,
        list_links(restore->lost, NULL).text,
        restore->sibling[0] != '\0' ? ""
                                    : "Later blocks and unshares stay if this host or a sibling "
                                      "has them. Repeat the others, and "
                                      "each later removal of a partner, before the start.\nThe "
                                      "policies, the usage and the counts of "
                                      "publications are those of that time.\n",
        json_array_size(restore->problems) == 0
            ? "Start the bridge."
            : "Correct what cannot work before you start the bridge.");
    if (restore->replaces_authority && restore->sibling[0] == '\0') {
        (void)puts("The backup has another authority than this host had. Partners that trust only "
                   "that one refuse the bridge.");
    }
    if (peer->host != NULL) {
        (void)printf("A partner that dials a name needs %s under that name; one that dials an "
                     "address needs mpregctl peer update.\n",
            peer->host);
    }
}

/* Whether more than the state was written. */
static bool
has_changed_files(const struct restore *restore)
{
    CTL_EACH (name, restore->changes) {
        if (json_string_value(name)[0] != '/') {
            return true;
        }
    }
    return false;
}

static int
report(const struct restore *restore, enum peering_reload reload)
{
    const struct peering *peer = restore->peer;
    json_t *links = get_links(peer->config);
    tls_context_unref(ctl_problems_add_certificates(restore->problems, peer->config));
    if (peer->host != NULL) {
        ctl_problems_add_cluster_name(restore->problems, peer->config);
    }
    /* With --files-only the folder may be meant for another host. */
    if (!peer->files_only) {
        ctl_problems_add_addresses(restore->problems, peer->config);
    }
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:O,s:O,s:O,s:O*,s:O,s:b,s:b,s:O}", "ok", 1, "bridge",
            peer->config->bridge.name, "links", links, "changed", restore->changes, "kept",
            peer->kept, "blocks",
            restore->is_update ? restore->blocked : ctl_at(restore->bundle.head, "blocks"),
            "lost_blocks", restore->lost, "needs_signing", restore->needs_signing, "in_effect",
            reload == PEERING_RELOADED, "problems", restore->problems));
    } else {
        print_result(restore, links, reload);
    }
    if (restore->sibling[0] == '\0' && has_changed_files(restore)) {
        ctl_carry_print_unasked(peer->ctl, peer->config_file, peer->config->bridge.name);
    }
    json_decref(links);
    return restore->needs_signing || json_array_size(restore->problems) > 0 ||
                   json_array_size(peer->kept) + json_object_size(restore->lost) > 0 ||
                   (restore->is_update && reload != PEERING_RELOADED && !peer->files_only)
               ? APP_DIFFERENT
               : APP_OK;
}

/* Each `share --all` replaces a policy on the siblings, so its copies are bounded as at the source. */
static void
bound_policy_copies(const struct restore *restore)
{
    CTL_EACH (change, restore->peer->changes.log) {
        if (restore->is_update &&
            ctl_edits_is_policy(restore->peer->config, ctl_text(change, "path"))) {
            ctl_changes_bound_copies(change);
        }
    }
}

/* For --dry-run. Only policies are shown as a diff, since other files may hold secrets. */
static int
report_plan(const struct restore *restore)
{
    struct peering *peer = restore->peer;
    /* A backup may be meant to replace files that are missing or damaged. */
    peer->config = restore->is_update ? peering_load_config(peer) : ctl_edits_load_present(peer);
    CTL_EACH (path, restore->edited) {
        const char *text = json_string_value(path);
        if (ctl_edits_is_policy(peer->config, text) && !peering_has_text(peer->kept, text)) {
            (void)json_array_append_new(peer->kept, json_string(text));
        }
    }
    int code =
        json_array_size(peer->kept) + json_object_size(restore->lost) > 0 ? APP_DIFFERENT : APP_OK;
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:O,s:O,s:O,s:b}", "ok", true, "bridge",
            restore->is_update ? restore->sibling : ctl_text(restore->bundle.head, "bridge"),
            "changed", restore->changes, "kept", peer->kept, "lost_blocks", restore->lost,
            "in_effect", false));
        return code;
    }
    CTL_EACH (change, restore->changes) {
        const char *name = json_string_value(change);
        const json_t *text = json_object_get(restore->bundle.texts, name);
        const struct ctl_path path = path_of(restore, name);
        ctl_print_line("Would %s %s",
            json_object_get(restore->bundle.files, name) == NULL ? "remove" : "write",
            name[0] == '/' ? path.text : name);
        if (text != NULL && ctl_edits_is_policy(peer->config, path.text)) {
            json_t *present = peering_read_text(peer, path.text);
            struct buf diff = ctl_buf(SIZE_MAX);
            ctl_line_diff(peering_span(present), peering_span(text), &diff);
            (void)printf("%.*s", SPAN_ARGS(buf_span(&diff)));
            buf_destroy(&diff);
            json_decref(present);
        }
    }
    CTL_EACH (path, peer->kept) {
        ctl_print_line(
            "%s was edited here and would stay; --force replaces it.", json_string_value(path));
    }
    if (json_object_size(restore->lost) > 0) {
        (void)printf("Blocks that would be lost: %s\n", list_links(restore->lost, NULL).text);
    }
    (void)fputs(json_array_size(restore->changes) == 0 ? "No file would change.\n" : "", stdout);
    return code;
}

int
bundle_restore(struct peering *peer)
{
    struct restore restore = { .peer = peer,
        .bundle = { .texts = json_object() },
        .lock = -1,
        .digests = json_object(),
        .changes = json_array(),
        .unchanged = json_array(),
        .edited = json_array(),
        .synced = json_array(),
        .problems = json_array(),
        .blocked = json_object(),
        .lost = json_object() };
    int code = APP_FAILED;
    bool is_read = bundle_read(peer, &restore.bundle);
    peering_lock(peer);
    bool is_planned = is_read && prepare(&restore) && take_state(&restore) && plan(&restore) &&
                      (!restore.is_update || ctl_edits_check_no_draft(peer, restore.sibling,
                                                 restore.edited, restore.synced));
    if (is_planned && !peer->is_dry && write_files(&restore) && make_certificate(&restore)) {
        peer->config = peering_load_config(peer);
    }
    enum peering_reload reload = peer->config == NULL || !keep_decisions(&restore) ? PEERING_REFUSED
                                 : restore.is_update ? peering_apply(peer, NULL)
                                                     : PEERING_NOT_RUNNING;
    if (is_planned && peer->is_dry) {
        code = report_plan(&restore);
        ctl_changes_undo(&peer->changes); /* prepare() may have made the folder */
    } else if (reload == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
    } else if (finish(&restore)) {
        bound_policy_copies(&restore);
        code = report(&restore, reload);
    }
    if (restore.lock >= 0) {
        (void)close(restore.lock);
    }
    json_decref(restore.bundle.head);
    json_decref(restore.bundle.texts);
    json_decref(restore.digests);
    json_decref(restore.changes);
    json_decref(restore.lost);
    json_decref(restore.problems);
    json_decref(restore.blocked);
    json_decref(restore.unchanged);
    json_decref(restore.edited);
    json_decref(restore.synced);
    json_decref(restore.decisions);
    json_decref(restore.old_links);
    peer->ctl->former_token = NULL;
    peer->ctl->former_admin = NULL;
    return code;
}
