/* SPDX-License-Identifier: Apache-2.0 */
/* peers_json.c - see peers_json.h. */
#include "admin/common/peers_json.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>

#include "admin/common/admin_json.h"

void
peers_json_read_authorities(const char *peers_dir, const char *pattern, struct buf *out)
{
    char paths[PATH_MAX];
    glob_t files = { 0 };
    if (peers_dir == NULL) {
        return;
    }
    (void)snprintf(paths, sizeof(paths), "%s/*.d/%s", peers_dir, pattern);
    bool found = glob(paths, 0, NULL, &files) == 0;
    for (size_t i = 0; found && i < files.gl_pathc; i++) {
        json_t *file = json_load_file(files.gl_pathv[i], 0, NULL);
        /* An update, a completed exchange, or an open invitation. */
        buf_add_text(out, admin_get_text(file, "authority"));
        buf_add_text(out, admin_get_text(json_object_get(file, "own"), "authority"));
        buf_add_text(out, admin_get_text(json_object_get(file, "invitation"), "authority"));
        json_decref(file);
    }
    globfree(&files);
}

struct reason
peers_json_read_identity(const char *peers_dir, const char *partner)
{
    char path[PATH_MAX];
    struct reason identity = { "" };
    if (peers_dir != NULL) {
        (void)snprintf(path, sizeof(path), "%s/%s" PEERS_JSON_RECORD, peers_dir, partner);
        json_t *file = json_load_file(path, 0, NULL);
        reason_set(&identity, "%s", admin_get_text(json_object_get(file, "own"), "identity"));
        json_decref(file);
    }
    return identity;
}
