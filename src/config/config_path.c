/* SPDX-License-Identifier: Apache-2.0 */
/* config_path.c - see config_path.h. */
#include "config/config_path.h"

#include <stdio.h>
#include <string.h>

const char *
config_path(const struct yaml_node *node, const char *folder, const char *written,
    struct yaml_errors *errors)
{
    if (written == NULL || written[0] == '/') {
        return written;
    }
    size_t size = strlen(folder) + 1 + strlen(written) + 1;
    char *joined = yaml_doc_take(node->doc, size);
    if (joined == NULL) {
        yaml_errors_add(errors, YAML_ERROR, yaml_place(node), "the file needs too much memory");
        return written;
    }
    (void)snprintf(joined, size, "%s/%s", folder, written);
    return joined;
}
