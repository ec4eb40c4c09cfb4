/* SPDX-License-Identifier: Apache-2.0 */
/* config_peers.c - see config_peers.h. */
#include "config/config_peers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <dirent.h>

#include "config/config_common.h"
#include "core/limits.h"

/* Editors and Kubernetes keep their own files under names with a dot in front. */
static int
is_peer_file(const struct dirent *entry)
{
    const char *suffix = strrchr(entry->d_name, '.');
    return entry->d_name[0] != '.' && suffix != NULL &&
           (strcmp(suffix, ".yaml") == 0 || strcmp(suffix, ".yml") == 0);
}

void
config_peers_load(struct config_peers *peers, const struct yaml_node *key, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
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
    if (peers->docs == NULL) {
        YAML_FAIL(errors, key, "peers_dir has too many files: %d", count);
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

void
config_peers_destroy(struct config_peers *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        yaml_doc_free(peers->docs[i]);
    }
}
