/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_bundle.c - writing and reading the file; see ctl_bundle.h. */
#include "ctl/backup/ctl_bundle.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "admin/common/admin_json.h"
#include "admin/common/inbox_json.h"
#include "admin/common/unshares_json.h"
#include "base/sha256.h"
#include "host/system/whole_file.h"

#define FORMAT          "mpreg-bundle/1 "
#define FIRST_LINE_SIZE (sizeof(FORMAT) + SHA256_TEXT_SIZE)

bool
bundle_write(struct peering *peer, const struct bundle *bundle)
{
    const char *path = peer->argument;
    const char *name = NULL;
    json_t *text = NULL;
    struct stat status;
    struct buf *out = &peer->text;
    char *head = json_dumps(bundle->head, JSON_COMPACT);
    json_t *lines =
        head == NULL ? NULL : json_sprintf(FORMAT "%*s\n%s\n", SHA256_TEXT_SIZE, "", head);
    buf_reset(out);
    buf_add(out, peering_span(lines));
    bool has_head = out->size > 0;
    json_decref(lines);
    free(head);
    json_object_foreach(bundle->texts, name, text)
    {
        buf_add(out, peering_span(text));
    }
    if (!has_head || out->overflowed) {
        return peering_fail(peer, "the backup does not fit into memory, or into 2 GB");
    }
    sha256_write(span_after(buf_span(out), FIRST_LINE_SIZE), (char *)&out->data[strlen(FORMAT)]);
    if (path == NULL) {
        return true;
    }
    if (strcmp(path, "-") == 0) {
        return (fwrite(out->data, out->size, 1, stdout) == 1 && fflush(stdout) == 0) ||
               peering_fail(peer, "cannot write the backup: %s", strerror(errno));
    }
    /* A replaced file keeps its owner, who must not be a stranger. */
    bool replaces = peer->force && lstat(path, &status) == 0 && S_ISREG(status.st_mode) &&
                    status.st_uid == geteuid();
    return whole_file_write(path, buf_span(out), 0600, replaces) ||
           peering_fail(peer, "cannot write '%s': %s%s", path, strerror(errno),
               errno == EEXIST ? "; --force replaces a file of your own" : "");
}

/* Whether the name stays inside the configuration's folder, and its own folder is in the bundle. */
static bool
bundle_is_inside(const struct bundle *bundle, const char *name)
{
    const char *slash = strrchr(name, '/');
    const char *last = slash == NULL ? name : slash + 1;
    const json_t *folder =
        slash == NULL ? NULL : json_object_getn(bundle->files, name, (size_t)(slash - name));
    return last[0] != '\0' && strcmp(last, ".") != 0 && strcmp(last, "..") != 0 && name[0] != '/' &&
           (slash == NULL || (folder != NULL && ctl_at(folder, "size") == NULL));
}

bool
bundle_read(struct peering *peer, struct bundle *bundle)
{
    char digest[SHA256_TEXT_SIZE];
    const char *path = peer->argument;
    const char *name = NULL;
    json_t *file = NULL;
    if (!(strcmp(path, "-") == 0 ? whole_file_read_from(STDIN_FILENO, &peer->text)
                                 : whole_file_read(path, &peer->text))) {
        return ctl_fail_path(peer->ctl, "read", path);
    }
    if (peer->text.size == 0) {
        return strcmp(path, "-") == 0
                   ? peering_fail(peer, "nothing was changed: the input is empty; see the error of "
                                        "the command before the pipe")
                   : peering_fail(peer, "nothing was changed: '%s' is empty", path);
    }
    if (peer->text.size < FIRST_LINE_SIZE ||
        !span_starts_with(buf_span(&peer->text), SPAN(FORMAT))) {
        return peering_fail(
            peer, "'%s' is not a backup of the format " FORMAT "that mpregctl backup writes", path);
    }
    struct span rest = span_after(buf_span(&peer->text), FIRST_LINE_SIZE);
    sha256_write(rest, digest);
    size_t head_size = span_find(rest, '\n');
    bundle->head = json_loadb((const char *)rest.data, head_size, JSON_REJECT_DUPLICATES, NULL);
    bundle->files = ctl_at(bundle->head, "files");
    bool is_whole = head_size < rest.size &&
                    memcmp(digest, &peer->text.data[strlen(FORMAT)], sizeof(digest)) == 0;
    rest = is_whole ? span_after(rest, head_size + 1) : SPAN_NONE;
    json_object_foreach(is_whole ? bundle->files : NULL, name, file)
    {
        uint64_t size = (uint64_t)ctl_integer(file, "size");
        if (!bundle_is_inside(bundle, name) && strcmp(name, "/") != 0 &&
            strcmp(name, BUNDLE_STATE) != 0 && strcmp(name, BUNDLE_STATE "-wal") != 0) {
            return peering_fail(peer,
                "nothing was changed: the path '%s' in the backup leaves the folder",
                reason_escape(span_from_text(name)).text);
        }
        if (is_whole && ctl_at(file, "size") != NULL) {
            is_whole =
                size <= rest.size && json_object_set_new(bundle->texts, name,
                                         json_stringn_nocheck((const char *)rest.data, size)) == 0;
            rest = span_after(rest, is_whole ? size : 0);
        }
    }
    return (is_whole && rest.size == 0 && json_object_get(bundle->texts, BUNDLE_CONFIG) != NULL) ||
           peering_fail(peer, "nothing was changed: '%s' is damaged or cut short", path);
}

struct setting {
    const char *name;
    json_t *members;
};

static void
add_members(void *owner, const struct state_value *columns)
{
    const struct setting *setting = owner;
    if (span_is(columns[0].bytes, setting->name)) {
        (void)json_object_update_new(setting->members, admin_parse(columns[1].bytes));
    }
}

bool
bundle_read_setting(struct state_db *db, const char *name, json_t *members)
{
    return state_db_run(db, &(struct state_command){ .statement = STATE_GET_SETTINGS }, add_members,
        &(struct setting){ name, members });
}

/* A blocked partner that has no link is listed by the name of its federation. */
static void
add_partners_without_link(json_t *blocks, json_t *set)
{
    const char *federation = NULL;
    const json_t *entry = NULL;
    json_object_foreach(set, federation, entry)
    {
        const char *link = NULL;
        const json_t *federations = NULL;
        bool is_listed = json_object_get(blocks, federation) != NULL;
        json_object_foreach(blocks, link, federations)
        {
            is_listed = is_listed || json_object_get(federations, federation) != NULL;
        }
        if (!is_listed && json_object_size(ctl_at(entry, "active")) > 0) {
            (void)json_object_set_new(blocks, federation, json_pack("{s:b}", federation, true));
        }
    }
}

bool
bundle_read_blocks(struct state_db *db, json_t *blocks)
{
    json_t *shared = json_object();
    bool done = state_db_open_snapshot(db) && bundle_read_setting(db, "disabled_links", blocks) &&
                bundle_read_setting(db, "partner_blocks", shared);
    add_partners_without_link(blocks, ctl_at(shared, "set"));
    json_decref(shared);
    return done;
}

static void
merge_unshares(json_t *set, const json_t *other)
{
    json_t *merged = unshares_merge(set, other);
    CHECK(merged != NULL);
    (void)json_object_clear(set);
    (void)json_object_update_new(set, merged);
}

json_t *
bundle_read_waiting_unshares(const char *state_dir)
{
    json_t *set = json_object();
    json_t *files = inbox_read(state_dir);
    UNSHARES_EACH (files, path, settings) {
        merge_unshares(set, ctl_at(settings, "unshares"));
    }
    json_decref(files);
    return set;
}

bool
bundle_read_unshares(struct state_db *db, json_t *set)
{
    json_t *stored = json_object();
    bool done = bundle_read_setting(db, "unshares", stored);
    merge_unshares(set, stored);
    json_decref(stored);
    return done;
}

json_t *
bundle_make_decisions(void)
{
    return json_pack("{s:{},s:{},s:{}}", "disabled_links", "partner_blocks", "unshares");
}

bool
bundle_read_decisions(struct state_db *db, json_t *decisions)
{
    const char *name = NULL;
    json_t *value = NULL;
    bool done = true;
    json_object_foreach(decisions, name, value)
    {
        done = done && bundle_read_setting(db, name, value);
    }
    /* A restore opens no link that its output lists as disabled. */
    json_object_foreach(ctl_at(decisions, "partner_blocks.set"), name, value)
    {
        (void)json_object_del(value, "ended");
    }
    return done;
}

bool
bundle_has_decisions(const json_t *decisions)
{
    return json_object_size(ctl_at(decisions, "disabled_links")) +
               json_object_size(ctl_at(decisions, "partner_blocks.set")) +
               json_object_size(ctl_at(decisions, "unshares")) >
           0;
}
