/* SPDX-License-Identifier: Apache-2.0 */
/* expected_siblings.c - see expected_siblings.h. */
#include "admin/common/expected_siblings.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include <dirent.h>

json_t *
expected_siblings_read(const char *config_file)
{
    const char *slash = strrchr(config_file, '/');
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%.*s" SIBLINGS_FOLDER,
        slash == NULL ? 0 : (int)(slash + 1 - config_file), config_file);
    json_t *names = json_object();
    DIR *folder = opendir(path);
    for (const struct dirent *entry = NULL; folder != NULL && (entry = readdir(folder)) != NULL;) {
        if (entry->d_name[0] != '.' && strchr(entry->d_name, '~') == NULL) {
            (void)json_object_set_new(names, entry->d_name, json_true());
        }
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    return names;
}
