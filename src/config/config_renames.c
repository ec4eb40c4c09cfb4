/* SPDX-License-Identifier: Apache-2.0 */
/* config_renames.c - replaces the names of a snapshot's missing files by those in the refused configuration. */
#include "config/config_renames.h"

#include <errno.h>
#include <limits.h>

#include <unistd.h>

struct config_bridge *
config_renames_load(const char *path)
{
    static struct yaml_errors ignored;
    yaml_errors_init(&ignored);
    struct config_bridge *config =
        config_bridge_load(path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &ignored);
    yaml_errors_destroy(&ignored);
    return config;
}

static void
follow(struct config_bridge *config, const char *folder, const char **file, const char *renamed)
{
    char path[PATH_MAX];
    if (*file == NULL || renamed == NULL || access(renamed, R_OK) != 0) {
        return;
    }
    (void)snprintf(path, sizeof(path), "%s/%s", (*file)[0] == '/' ? "" : folder, *file);
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        const struct span copy = yaml_doc_copy(config->doc, span_from_text(renamed));
        *file = copy.data == NULL ? *file : (const char *)copy.data;
    }
}

static void
follow_tls(struct config_bridge *config, const char *folder, struct config_tls *tls,
    const struct config_tls *renamed)
{
    follow(config, folder, &tls->cert_file, renamed->cert_file);
    follow(config, folder, &tls->key_file, renamed->key_file);
    follow(config, folder, &tls->ca_file, renamed->ca_file);
}

void
config_renames_follow(
    struct config_bridge *config, const char *folder, const struct config_bridge *refused)
{
    if (refused == NULL) {
        return;
    }
    follow(config, folder, &config->tls.cert_file, refused->tls.cert_file);
    follow(config, folder, &config->tls.key_file, refused->tls.key_file);
    follow(config, folder, &config->tls.ca_file, refused->tls.ca_file);
    follow(config, folder, &config->tls.crl_file, refused->tls.crl_file);
    follow(config, folder, &config->alerts.webhook.ca_file, refused->alerts.webhook.ca_file);
    follow_tls(config, folder, &config->cluster.tls, &refused->cluster.tls);
    follow_tls(config, folder, &config->admin.tls, &refused->admin.tls);
}

void
config_renames_follow_links(struct config_bridge *config, const struct config_bridge *refused)
{
    for (size_t i = 0; refused != NULL && i < config->link_count; i++) {
        struct config_link *link = &config->links[i];
        for (size_t j = 0; j < refused->link_count; j++) {
            const struct config_link *renamed = &refused->links[j];
            if (config_both_equal(link->name, renamed->name) &&
                config_both_equal(link->federation, renamed->federation)) {
                follow(config, ".", &link->ca_file, renamed->ca_file);
                follow(config, ".", &link->crl_file, renamed->crl_file);
                follow(config, ".", &link->cert_file, renamed->cert_file);
                follow(config, ".", &link->key_file, renamed->key_file);
                follow(config, ".", &link->wss_ca_file, renamed->wss_ca_file);
                follow(config, ".", &link->wss_headers_file, renamed->wss_headers_file);
                follow(config, ".", &link->wss_cert_file, renamed->wss_cert_file);
                follow(config, ".", &link->wss_key_file, renamed->wss_key_file);
            }
        }
    }
}
