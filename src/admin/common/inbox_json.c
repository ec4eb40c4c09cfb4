/* SPDX-License-Identifier: Apache-2.0 */
/* inbox_json.c - see inbox_json.h. */
#include "admin/common/inbox_json.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include <dirent.h>
#include <fnmatch.h>

#include "host/loop/runtime.h"
#include "host/system/whole_file.h"

#define PREFIX "inbox-"
#define SUFFIX ".json"

bool
inbox_write(const char *state_dir, const json_t *settings)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof(path), "%s/" PREFIX "%016" PRIx64 SUFFIX, state_dir,
            runtime_entropy()) >= sizeof(path)) {
        errno = ENAMETOOLONG;
        return false;
    }
    char *text = admin_dump_text(settings);
    /* The bridge is another user, and the mode of state_dir keeps all others out. */
    bool is_written = text != NULL && whole_file_write(path, span_from_text(text), 0644, false);
    free(text);
    return is_written;
}

json_t *
inbox_read(const char *state_dir)
{
    json_t *files = NULL;
    DIR *folder = opendir(state_dir);
    for (const struct dirent *entry; folder != NULL && (entry = readdir(folder)) != NULL;) {
        char path[PATH_MAX];
        if (fnmatch(PREFIX "*" SUFFIX, entry->d_name, 0) == 0 &&
            (size_t)snprintf(path, sizeof(path), "%s/%s", state_dir, entry->d_name) <
                sizeof(path) &&
            !whole_file_is_pipe(path)) {
            files = files == NULL ? json_object() : files;
            (void)json_object_set_new_nocheck(
                files, path, json_memory_keep(json_load_file(path, 0, NULL)));
        }
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    return files;
}
