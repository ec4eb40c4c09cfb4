/* SPDX-License-Identifier: Apache-2.0 */
/* config_peers.c - lists and loads the files in peers_dir, from the disk or from a snapshot. */
#include "config/config_peers.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/config_common.h"

/* Editors and Kubernetes keep their own files under names with a dot in front. */
static bool
is_peer_name(const char *name)
{
    const char *suffix = strrchr(name, '.');
    return name[0] != '.' && suffix != NULL &&
           (strcmp(suffix, ".yaml") == 0 || strcmp(suffix, ".yml") == 0);
}

static int
is_peer_file(const struct dirent *entry)
{
    return is_peer_name(entry->d_name);
}

bool
config_is_snapshot(const struct yaml_environment *environment)
{
    return environment != NULL && environment->file_count > 0;
}

/* Whether `mpregctl peer remove` has moved this peer file aside. */
static bool
was_removed(const struct yaml_doc *doc, const char *folder)
{
    char aside[PATH_MAX];
    const struct yaml_node *name = yaml_find(yaml_doc_root(doc), "name");
    if (name == NULL || name->kind != YAML_SCALAR || access(yaml_doc_name(doc), F_OK) == 0) {
        return false;
    }
    (void)snprintf(aside, sizeof(aside), "%s/%s" CONFIG_REMOVED_LINK, folder, name->text);
    return access(aside, F_OK) == 0;
}

/* The files of a snapshot replace the folder's listing, so a partner that was added since stays out. */
static void
load_snapshot_peers(struct config_peers *peers, const struct yaml_node *key, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
    size_t size = strlen(folder);
    peers->docs = config_take(key->doc, environment->file_count * sizeof(*peers->docs), errors);
    for (size_t i = 0; peers->docs != NULL && i < environment->file_count; i++) {
        const char *path = environment->files[i].path;
        if (strncmp(path, folder, size) == 0 && strrchr(path, '/') == &path[size] &&
            is_peer_name(&path[size + 1])) {
            struct yaml_doc *doc = yaml_load_file(path, environment, errors);
            if (doc == NULL || was_removed(doc, folder)) {
                yaml_doc_free(doc);
            } else {
                peers->docs[peers->count++] = doc;
            }
        }
    }
}

void
config_peers_load(struct config_peers *peers, const struct yaml_node *key, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
    if (config_is_snapshot(environment)) {
        load_snapshot_peers(peers, key, folder, environment, errors);
        return;
    }
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_peer_file, alphasort);
    if (count < 0) {
        peers->is_missing = errno == ENOENT;
        yaml_errors_add(errors, peers->is_missing ? YAML_WARNING : YAML_ERROR, yaml_place(key),
            "peers_dir: cannot read '%s': %s", folder, strerror(errno));
        return;
    }
    peers->docs = (size_t)count > RIB_LINKS_MAX
                      ? NULL
                      : yaml_doc_take(key->doc, ((size_t)count + 1) * sizeof(*peers->docs));
    if ((size_t)count > RIB_LINKS_MAX) {
        YAML_FAIL(errors, key,
            "peers_dir has too many files: %d, and a bridge has at most %zu links", count,
            (size_t)RIB_LINKS_MAX);
        yaml_errors_hint(errors, "remove partners, or give some of them to another bridge");
    } else if (peers->docs == NULL) {
        YAML_FAIL(errors, key, "no memory for the files of peers_dir");
    }
    for (int i = 0; i < count; i++) {
        if (peers->docs != NULL) {
            peers->docs[peers->count] = yaml_load_file(
                config_path(key, folder, entries[i]->d_name, errors), environment, errors);
            peers->count += peers->docs[peers->count] != NULL;
        }
        free(entries[i]);
    }
    free(entries);
}
