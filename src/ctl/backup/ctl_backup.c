/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_backup.c - `mpregctl backup`: the files that the configuration names, the folders of partners and authority, and the state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <dirent.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/backup/ctl_bundle.h"
#include "ctl/backup/ctl_in_use.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/common/ctl_siblings.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_issue.h"
#include "host/tls/tls_list.h"
#include "host/ws/http_host.h"

/* A sibling that has missed this many bundles in a row needs --force. */
#define HISTORY_MAX 1000u

/* A witness of the stability record that is no bridge. Their ids are hashes of 48 bits. */
#define BACKUP_WITNESS 1

struct backup {
    struct peering *peer;
    struct bundle bundle;
    const char *folder;
    json_t *outside; /* [PATH] of files that are left out */
};

/* An owner goes by name, since numbers differ between hosts, unless it has none. NULL: errno says why. */
static json_t *
describe(const char *path)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return NULL;
    }
    const struct passwd *user = getpwuid(status.st_uid);
    const struct group *group = getgrgid(status.st_gid);
    return json_pack("{s:i,s:o,s:o}", "mode", (int)(status.st_mode & ACCESSPERMS), "user",
        user == NULL ? json_integer(status.st_uid) : json_string(user->pw_name), "group",
        group == NULL ? json_integer(status.st_gid) : json_string(group->gr_name));
}

/* Whether the backup would be written over this file. */
static bool
is_target(const struct peering *peer, const struct stat *file)
{
    struct stat target;
    return peer->argument != NULL && S_ISREG(file->st_mode) && stat(peer->argument, &target) == 0 &&
           target.st_dev == file->st_dev && target.st_ino == file->st_ino;
}

/* Add `name` with the permissions of `path`. Takes `text`; NULL: the contents of `path`, if that is a file. An absent path is skipped. */
static bool
add(struct backup *backup, const char *name, const char *path, json_t *text)
{
    struct stat status;
    if (json_object_get(backup->bundle.files, name) != NULL ||
        (stat(path, &status) != 0 && errno == ENOENT)) {
        json_decref(text);
        return true;
    }
    json_t *file = describe(path);
    bool done = json_object_set_new(backup->bundle.files, name, file) == 0;
    if (done && is_target(backup->peer, &status)) {
        json_decref(text);
        return peering_fail(backup->peer,
            "nothing was written: %s is one of the files to back up; name another one", path);
    }
    if (done && text == NULL && !S_ISDIR(status.st_mode) && !S_ISREG(status.st_mode)) {
        return peering_fail(backup->peer, "cannot read '%s': it is not a regular file", path);
    }
    if (done && !S_ISDIR(status.st_mode)) {
        text = text != NULL ? text : peering_read_text(backup->peer, path);
        done = json_object_set(backup->bundle.texts, name, text) == 0 &&
               json_object_set_new(
                   file, "size", json_integer((json_int_t)json_string_length(text))) == 0;
    }
    json_decref(text);
    return done || ctl_fail_path(backup->peer->ctl, "read", path);
}

/* Hidden files and numbered copies are left out. */
static int
is_wanted(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && entry->d_name[strlen(entry->d_name) - 1] != '~';
}

/* Each bridge writes its own signing requests, so a sibling would report ours as a conflict. */
static int
is_wanted_by_sibling(const struct dirent *entry)
{
    const char *suffix = strrchr(entry->d_name, '.');
    return is_wanted(entry) && (suffix == NULL || strcmp(suffix, ".csr") != 0);
}

/* Add the file or folder at an absolute path, after the folders that lead to it. */
static bool
add_tree(struct backup *backup, const char *path)
{
    size_t size = strlen(backup->folder);
    bool is_inside = strncmp(path, backup->folder, size) == 0 && path[size] == '/';
    struct ctl_path rest = ctl_path("%s", is_inside ? &path[size] : "");
    struct ctl_path name = { "" }; /* with a slash in front */
    char *next = NULL;
    bool done = true;
    for (char *part = strtok_r(rest.text, "/", &next); done && is_inside && part != NULL;
         part = strtok_r(NULL, "/", &next)) {
        if (strcmp(part, "..") == 0) {
            is_inside = name.text[0] != '\0';
            *(is_inside ? strrchr(name.text, '/') : name.text) = '\0';
        } else if (strcmp(part, ".") != 0) {
            name = ctl_path("%s/%s", name.text, part);
            if (backup->peer->sibling != NULL && strcmp(name.text, "/authority") == 0) {
                return true; /* the root's key stays here */
            }
            done =
                add(backup, &name.text[1], ctl_path("%s%s", backup->folder, name.text).text, NULL);
        }
    }
    if (!is_inside) {
        CTL_EACH (named, backup->outside) {
            if (strcmp(json_string_value(named), path) == 0) {
                return done;
            }
        }
        ctl_warn(backup->peer->ctl, "%s is outside of %s, and is left out", path, backup->folder);
        (void)json_array_append_new(backup->outside, json_string(path));
        return done;
    }
    if (name.text[0] != '\0' && json_object_get(backup->bundle.files, &name.text[1]) == NULL) {
        (void)json_array_append_new(
            ctl_at(backup->bundle.head, "missing"), json_string(&name.text[1]));
    }
    struct dirent **entries = NULL;
    int count =
        done ? scandir(path, &entries,
                   backup->peer->sibling != NULL ? is_wanted_by_sibling : is_wanted, alphasort)
             : 0;
    done = done && (count >= 0 || errno == ENOTDIR || errno == ENOENT ||
                       ctl_fail_path(backup->peer->ctl, "read", path));
    for (int i = 0; i < count; i++) {
        done = done && add_tree(backup, ctl_path("%s/%s", path, entries[i]->d_name).text);
        free(entries[i]);
    }
    free(entries);
    return done;
}

static bool
add_files(struct backup *backup)
{
    static const char *const own[] = { "authority", BUNDLE_ROOT, BUNDLE_RECORD, SIBLINGS_FOLDER };
    const struct peering *peer = backup->peer;
    for (size_t i = 0; peer->sibling != NULL && i < peer->config->link_count; i++) {
        const struct config_link *link = &peer->config->links[i];
        if (link->wss_key_file != NULL &&
            whole_file_is_same(link->wss_key_file, peer->config->tls.key_file)) {
            return peering_fail(backup->peer,
                "wss_key_file of link %s is this bridge's own key, which siblings must not get; "
                "remove it and wss_cert_file, since that is the default",
                link->name);
        }
    }
    json_t *files = ctl_local_list_files(peer->config, peer->sibling == NULL);
    bool done = add(backup, BUNDLE_CONFIG, peer->config_file, NULL);
    CTL_EACH (file, files) {
        done = done && add_tree(backup, json_string_value(file));
    }
    for (size_t i = 0; peer->sibling == NULL && i < COUNT_OF(own); i++) {
        done = done && add_tree(backup, ctl_path("%s/%s", backup->folder, own[i]).text);
    }
    json_decref(files);
    return done;
}

static void
note_uri(void *is_found, const struct tls_item *item)
{
    *(bool *)is_found |= strstr(item->names, "URI:") != NULL;
}

static bool
has_uri(const char *cert_file)
{
    bool is_found = false;
    struct reason ignored;
    return tls_list_file(cert_file, note_uri, &is_found, &ignored) && is_found;
}

/* The sibling's intermediate authority is kept in authority/NAME, so that each bundle has the same one until the root changes. */
static bool
add_sibling_authority(struct backup *backup, const char *identity)
{
    struct peering *peer = backup->peer;
    const struct config_bridge_tls *tls = &peer->config->tls;
    struct reason reason;
    const struct ctl_path root = ctl_path("%s/authority/ca.pem", backup->folder);
    const struct ctl_path root_key = ctl_path_beside(root.text, "ca.key");
    const struct ctl_path folder = ctl_path_beside(root.text, peer->sibling);
    const struct ctl_path cert = ctl_path("%s/ca.pem", folder.text);
    const struct ctl_path key = ctl_path("%s/ca.key", folder.text);
    const struct ctl_path subject = ctl_path("%s authority", peer->sibling);
    /* Siblings trust an intermediate authority only if it names their federation, which a DNS name does not. */
    bool is_dns = strchr(identity, ':') == NULL;
    const struct ctl_path uri =
        is_dns ? ctl_path(TLS_IDENTITY_URI, peer->config->bridge.federation, peer->sibling)
               : ctl_path("%s", identity);
    const struct tls_issue_request request = { .ca_cert_file = root.text,
        .ca_key_file = root_key.text,
        .name = subject.text,
        .now = log_sink_now().wall,
        .uri = uri.text,
        .is_authority = true,
        .files = { .cert_file = cert.text, .key_file = key.text, .force = true } };
    if (access(root_key.text, R_OK) != 0 && errno != ENOENT) {
        return ctl_fail_path(peer->ctl, "read", root_key.text);
    }
    /* The root's key may be kept elsewhere once the sibling has its authority. */
    bool has_root_key = access(root_key.text, F_OK) == 0;
    /* For a DNS name, 0.7.0 has issued the authority without a URI. */
    bool is_issued = peering_has_issued(peer, root.text, cert.text, key.text) &&
                     (!is_dns || !has_root_key || has_uri(cert.text));
    if ((!is_issued && !has_root_key) ||
        !peering_has_issued(peer, root.text, tls->cert_file, tls->key_file)) {
        return true; /* another authority signs the sibling's request */
    }
    if (!is_issued && peer->is_dry) {
        ctl_warn(peer->ctl, "%s would also get a new authority", peer->sibling);
        return true;
    }
    (void)mkdir(folder.text, 0700);
    if (!is_issued && !tls_issue_create_certificate(&request, &reason)) {
        (void)rmdir(folder.text);
        return peering_fail(peer, "%s", reason.text);
    }
    return add(backup, "authority", folder.text, NULL) &&
           add(backup, "authority/ca.pem", cert.text, NULL) &&
           add(backup, "authority/ca.key", key.text, NULL);
}

/* The sibling makes its key itself. Its identity is ours, with its name in place of ours at the end. */
static bool
add_sibling_identity(struct backup *backup)
{
    struct peering *peer = backup->peer;
    const struct config_bridge *config = peer->config;
    struct reason identity;
    if (config->tls.yaml == NULL || strcmp(peer->sibling, config->bridge.name) == 0) {
        return peering_fail(peer,
            "--sibling needs a bridge with a certificate, and another name than %s",
            config->bridge.name);
    }
    if (!peering_find_authority(peer, NULL, &identity)) {
        return false;
    }
    char *last = strrchr(identity.text, '/');
    if (last != NULL && strcmp(&last[1], config->bridge.name) == 0) {
        last[1] = '\0';
        reason_add(&identity, "%s", peer->sibling);
    }
    (void)json_object_update_new(
        backup->bundle.head, json_pack("{s:s,s:s,s:o*,s:[]}", "sibling", peer->sibling, "identity",
                                 identity.text, "key", describe(config->tls.key_file), "missing"));
    return add(backup, BUNDLE_ROOT, config->tls.cert_file, peering_string(&peer->text)) &&
           add_sibling_authority(backup, identity.text);
}

/* The sibling learns the names of all bridges. Its history tells it whether we were restored from an older backup. */
static bool
add_sibling_names(struct backup *backup, json_t *history)
{
    struct peering *peer = backup->peer;
    const struct ctl_path folder = ctl_path_beside(peer->config_file, SIBLINGS_FOLDER);
    json_t *names = expected_siblings_read(peer->config_file);
    json_t *earlier = json_load_file(ctl_path("%s/%s", folder.text, peer->sibling).text, 0, NULL);
    const char *name = NULL;
    const json_t *value = NULL;
    (void)json_array_extend(history, earlier);
    (void)json_array_append(history, ctl_at(backup->bundle.head, "made"));
    if (json_array_size(history) > HISTORY_MAX) {
        (void)json_array_remove(history, 0);
    }
    (void)json_object_set(backup->bundle.head, "history", history);
    (void)json_object_set_new(names, peer->sibling, json_true());
    (void)json_object_set_new(names, peer->config->bridge.name, json_true());
    const struct ctl_path own = ctl_path("%s/%s", folder.text, peer->config->bridge.name);
    buf_reset(&peer->text);
    bool done = peering_make_folder(peer, folder.text) &&
                peering_write_text(peer, own.text, own.text) &&
                add(backup, SIBLINGS_FOLDER, folder.text, NULL);
    json_object_foreach(names, name, value)
    {
        done = done &&
               add(backup, ctl_path(SIBLINGS_FOLDER "/%s", name).text, own.text, json_string(""));
    }
    json_decref(earlier);
    json_decref(names);
    return done;
}

/* From now on the sibling is expected. */
static bool
write_history(const struct backup *backup, const json_t *history)
{
    const struct ctl_path path =
        ctl_path("%s/" SIBLINGS_FOLDER "/%s", backup->folder, backup->peer->sibling);
    char *text = json_dumps(history, JSON_COMPACT);
    bool done = (text != NULL && whole_file_write(path.text, span_from_text(text), 0644, true)) ||
                ctl_fail_path(backup->peer->ctl, "write", path.text);
    free(text);
    return done;
}

static bool
is_local(const struct value_url *url)
{
    return http_host_is_loopback(
        span_from_text(ctl_path(url->address.is_ipv6 ? "[%s]" : "%s", url->address.host).text));
}

static bool
put_setting(struct state_db *db, const char *name, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    CHECK(text != NULL);
    const struct state_command put = { STATE_PUT_SETTING, 2,
        { STATE_TEXT(name), STATE_TEXT(text) } };
    bool done = state_db_run(db, &put, NULL, NULL);
    free(text);
    return done;
}

static void
note_run_end(void *owner, const struct state_value *columns)
{
    json_int_t *end_ms = owner;
    const struct span item = columns[1].bytes;
    if (item.size > 0 && item.data[0] == '[') {
        json_t *run = json_loadb((const char *)item.data, item.size, 0, NULL);
        json_int_t until_ms = json_integer_value(json_array_get(run, 2));
        *end_ms = until_ms > *end_ms ? until_ms : *end_ms;
        json_decref(run);
    }
}

/*
 * Add an empty run with `ends_record` (admin/stability/record_codec.h) to the copy of the database.
 * Otherwise a restored bridge takes all the time since the backup for its downtime. The run has
 * its own witness, since the flag on a real run would reach a sibling and end one that goes on.
 */
static bool
end_stability_record(struct state_db *db)
{
    json_int_t end_ms = 0;
    char run[64];
    const struct state_command get = { .statement = STATE_GET_STABILITY };
    if (!state_db_run(db, &get, note_run_end, &end_ms)) {
        return false;
    }
    (void)snprintf(
        run, sizeof(run), "[%d,%lld,%lld,1]", BACKUP_WITNESS, (long long)end_ms, (long long)end_ms);
    const struct state_command put = { STATE_PUT_STABILITY, 2,
        { STATE_NUMBER(end_ms), STATE_TEXT(run) } };
    return end_ms == 0 || state_db_run(db, &put, NULL, NULL);
}

static void
note_audit_head(void *number, const struct state_value *columns)
{
    *(json_int_t *)number = columns[0].number;
}

/* Note where the copy's audit ends. Its last start has no stop, which a restored bridge would take for a crash. */
static bool
mark_audit_end(struct state_db *db)
{
    json_int_t number = 0;
    const struct state_command get = { .statement = STATE_GET_AUDIT_HEAD };
    if (!state_db_run(db, &get, note_audit_head, &number)) {
        return false;
    }
    json_t *mark = json_pack("{s:I}", "audit", number);
    bool done = put_setting(db, STATE_BACKUP_SETTING, mark);
    json_decref(mark);
    return done;
}

/* A sibling starts with our disabled links, blocks and unshares, and with no other state. */
static bool
add_state(struct backup *backup)
{
    struct peering *peer = backup->peer;
    struct state_db db = { .directory = peer->config->state_dir };
    json_t *blocks = ctl_at(backup->bundle.head, "blocks");
    if (db.directory == NULL || !state_db_exists(&db)) {
        return true;
    }
    json_t *unshares = bundle_read_waiting_unshares(db.directory);
    const bool puts_unshares = peer->sibling != NULL || json_object_size(unshares) > 0;
    bool done = bundle_read_blocks(&db, blocks) && bundle_read_unshares(&db, unshares);
    if (done && peer->sibling != NULL) {
        json_t *shared = json_object();
        json_t *disabled = json_object();
        done = bundle_read_setting(&db, "partner_blocks", shared) &&
               bundle_read_setting(&db, "disabled_links", disabled);
        if (done) {
            state_db_close(&db);
            done = state_db_open_memory(&db) && put_setting(&db, "disabled_links", disabled) &&
                   put_setting(&db, "partner_blocks", shared);
        }
        json_decref(shared);
        json_decref(disabled);
    } else if (done && state_db_is_in_use(&db)) {
        done = state_db_copy_to_memory(&db) && end_stability_record(&db) && mark_audit_end(&db);
    } else if (done && puts_unshares) {
        done = state_db_copy_to_memory(&db);
    }
    done = done && (!puts_unshares || put_setting(&db, "unshares", unshares));
    json_decref(unshares);
    buf_reset(&peer->text);
    done =
        (done && state_db_serialize(&db, &peer->text)) || peering_fail(peer, "%s", db.fault.text);
    state_db_close(&db);
    /* The empty journal replaces that of another database, which SQLite would apply to this one. */
    const struct ctl_path path = ctl_path("%s" BUNDLE_STATE, db.directory);
    return done && add(backup, "/", db.directory, NULL) &&
           add(backup, BUNDLE_STATE "-wal", path.text, json_string("")) &&
           add(backup, BUNDLE_STATE, path.text, peering_string(&peer->text));
}

/* A missing database is a problem if the bridge runs. A stopped one may never have started. */
static void
check_state(const struct peering *peer, json_t *problems)
{
    struct state_db db = { .directory = peer->config->state_dir };
    struct ctl_local local;
    struct reason text;
    if (db.directory == NULL || peer->sibling != NULL || state_db_exists(&db)) {
        return;
    }
    reason_set(&text,
        "%s has no database, so the backup lacks blocks, disabled links and records; if the bridge "
        "has run, check state_dir and its variables",
        db.directory);
    if (peering_find_bridge(peer, &local) != NULL) {
        (void)json_array_append_new(problems, json_string(text.text));
    } else {
        ctl_warn(peer->ctl, "%s", text.text);
    }
}

/* The backup reads the database, and misses the changes that wait in the bridge's memory. */
static void
check_stored(struct peering *peer, json_t *problems)
{
    peering_probe_bridge(peer);
    json_t *fault = peering_get(peer, "/v1/policy", "not_stored", false);
    if (json_string_length(fault) > 0) {
        (void)json_array_append_new(problems,
            json_sprintf("the bridge cannot store its state, so the backup may lack its latest "
                         "blocks, disabled links and applied policies: %s",
                json_string_value(fault)));
    }
    json_decref(fault);
}

/* The backup is written even if the bridge cannot work with it: it may be the only copy of the other files. */
static int
report(const struct backup *backup, bool is_piped, bool is_new_sibling)
{
    const struct peering *peer = backup->peer;
    json_t *problems = json_array();
    tls_context_unref(ctl_problems_add_certificates(problems, peer->config));
    check_state(peer, problems);
    if (peer->sibling == NULL || is_new_sibling) {
        check_stored(backup->peer, problems);
    }
    if (is_new_sibling) {
        ctl_problems_add_sibling(problems, peer->config, peer->sibling);
    }
    CTL_EACH (problem, problems) {
        ctl_warn(peer->ctl, "a bridge will not work fully with this backup: %s",
            json_string_value(problem));
    }
    if (!is_piped && peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:O,s:O}", "ok", 1, "file", peer->argument, "outside",
            backup->outside, "problems", problems));
    } else if (!is_piped) {
        (void)printf(
            "%s holds keys and tokens, unencrypted, and has the mode 0600. Keep it secret.\n",
            peer->argument);
    }
    size_t count = json_array_size(backup->outside) + json_array_size(problems);
    json_decref(problems);
    return count > 0 ? APP_DIFFERENT : APP_OK;
}

int
bundle_backup(struct peering *peer)
{
    const struct config_bridge *config = peer->config;
    bool is_piped = peer->argument == NULL || strcmp(peer->argument, "-") == 0;
    if (is_piped && peer->argument != NULL && isatty(STDOUT_FILENO)) {
        return ctl_fail(peer->ctl, "a backup holds keys and is not written to a terminal");
    }
    /* `sync` gives no file name, and has made a stricter check. */
    struct reason why;
    if (peer->sibling != NULL && peer->argument != NULL && !ctl_in_use_check(peer, true, &why)) {
        return ctl_fail(peer->ctl, "nothing was written: %s", why.text);
    }
    struct backup backup = { .peer = peer,
        .folder = config_folder(config->doc, peer->config_file),
        .outside = json_array() };
    struct bundle *bundle = &backup.bundle;
    json_t *history = json_array();
    const struct config_cluster *cluster = &config->cluster;
    bool has_local_seeds = cluster->seed_count > 0;
    for (size_t i = 0; i < cluster->seed_count; i++) {
        has_local_seeds = has_local_seeds && is_local(&cluster->seeds[i]);
    }
    bundle->head = json_pack("{s:s,s:s*,s:b,s:s,s:s,s:I,s:{},s:{}}", "bridge", config->bridge.name,
        "url", is_local(&cluster->advertise) ? NULL : cluster->advertise.text, "local_seeds",
        has_local_seeds, "federation", config->bridge.federation, "folder", backup.folder, "made",
        (json_int_t)log_sink_now().wall.ns, "blocks", "files");
    bundle->files = ctl_at(bundle->head, "files");
    bundle->texts = json_object();
    bool done = (peer->sibling == NULL ||
                    (add_sibling_identity(&backup) && add_sibling_names(&backup, history))) &&
                add_files(&backup) && add_state(&backup) && bundle_write(peer, bundle) &&
                (peer->sibling == NULL || peer->is_dry || write_history(&backup, history));
    int code = done ? report(&backup, is_piped, json_array_size(history) == 1) : APP_FAILED;
    json_decref(history);
    json_decref(backup.outside);
    json_decref(bundle->head);
    json_decref(bundle->texts);
    return code;
}
