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
peers_json_read_identity(const struct config_bridge *config, const struct config_link *link)
{
    char path[PATH_MAX];
    struct reason identity = { "" };
    if (config->peers_dir != NULL && link->federation != NULL) {
        (void)snprintf(
            path, sizeof(path), "%s/%s" PEERS_JSON_RECORD, config->peers_dir, link->federation);
        json_t *file = json_load_file(path, 0, NULL);
        reason_set(&identity, "%s", admin_get_text(json_object_get(file, "own"), "identity"));
        json_decref(file);
    }
    return identity;
}

bool
peers_json_check_identity(const struct config_bridge *config, const struct config_link *link,
    const struct tls_context *tls, struct reason *warning)
{
    const struct reason sent = peers_json_read_identity(config, link);
    bool has_identity = sent.text[0] == '\0' ||
                        tls_context_link_has_identity(tls, span_from_text(link->name), sent.text);
    if (!has_identity) {
        reason_set(warning,
            "link '%s': the partner has got the identity %s, which %s lacks; have it issued with "
            "that name, unless the partner's link has another of its names as `identity`",
            link->name, sent.text,
            link->cert_file != NULL ? link->cert_file : config->tls.cert_file);
    }
    return has_identity;
}
