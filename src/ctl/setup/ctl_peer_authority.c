/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_authority.c - which of our certificates a partner sees, and which authority it is asked to trust. */
#include <string.h>

#include <unistd.h>

#include "ctl/setup/ctl_peer.h"
#include "host/tls/tls_export.h"

struct own_files {
    struct ctl_path cert;
    struct ctl_path key;
};

/* A removed link returns with its certificate. Its paths are relative to peers_dir. */
static void
read_removed_link(const struct peering *peer, const char *far, struct own_files *files)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_file(
        peering_path(peer, far, PEERING_REMOVED_LINK).text, &yaml_process_environment, &errors);
    const struct yaml_node *link = doc == NULL ? NULL : yaml_doc_root(doc);
    const struct yaml_node *cert = yaml_find(link, "cert_file");
    const struct yaml_node *key = yaml_find(link, "key_file");
    if (cert != NULL && key != NULL && cert->kind == YAML_SCALAR && key->kind == YAML_SCALAR) {
        const char *folder = peer->config->peers_dir;
        files->cert = ctl_path("%s", config_path(cert, folder, cert->text, &errors));
        files->key = ctl_path("%s", config_path(key, folder, key->text, &errors));
    }
    yaml_doc_free(doc);
    yaml_errors_destroy(&errors);
}

static struct own_files
find_own_files(const struct peering *peer, const char *far)
{
    const struct config_bridge *config = peer->config;
    struct own_files files = { ctl_path("%s", config->tls.cert_file),
        ctl_path("%s", config->tls.key_file) };
    for (size_t i = 0; far != NULL && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (strcmp(link->federation, far) == 0) {
            return link->cert_file == NULL ? files
                                           : (struct own_files){ ctl_path("%s", link->cert_file),
                                                 ctl_path("%s", link->key_file) };
        }
    }
    if (far != NULL) {
        read_removed_link(peer, far, &files);
    }
    return files;
}

/* Sets *export, which borrows from `files`. A certificate that the bridge would refuse is an error. */
static bool
prepare_export(struct peering *peer, const struct own_files *files, struct tls_export *export)
{
    struct reason reason;
    *export = (struct tls_export){ .cert_file = files->cert.text,
        .key_file = files->key.text,
        .ca_file = peer->authority,
        .now = log_sink_now().wall };
    buf_reset(&peer->text);
    return tls_export_check(export, !peer->files_only, &reason) ||
           peering_fail(peer, "%s", reason.text);
}

/* Without --authority it is where `init` has put it, or in tls.ca_file. */
bool
peering_find_authority(struct peering *peer, const char *far, struct reason *name)
{
    const struct ctl_path company = ctl_path_beside(peer->config_file, "own-authority.pem");
    const struct ctl_path local = ctl_path_beside(peer->config_file, "authority/ca.pem");
    const char *shared = peer->config->tls.ca_file;
    const char *const places[] = { company.text, local.text, shared };
    const struct own_files files = find_own_files(peer, far);
    struct tls_export export;
    struct reason reason;
    struct reason first = { "" };
    if (!prepare_export(peer, &files, &export)) {
        return false;
    }
    if (peer->authority != NULL) {
        export.is_shared = ctl_is_same_file(shared, peer->authority);
        return tls_export_own(&export, &peer->text, name, &reason) ||
               peering_fail(peer, "%s", reason.text);
    }
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        export.ca_file = places[i];
        export.is_shared = ctl_is_same_file(shared, places[i]);
        if (places[i] == NULL || access(places[i], F_OK) != 0) {
            continue;
        }
        if (tls_export_own(&export, &peer->text, name, &reason)) {
            return true;
        }
        if (first.text[0] == '\0') {
            reason_set(&first, " (%s)", reason.text);
        }
    }
    return peering_fail(peer,
        "the authority that has issued %s was not found%s; name its certificate with --authority",
        export.cert_file, first.text);
}

bool
peering_read_new_authority(struct peering *peer, const char *far, bool *is_in_use)
{
    const struct own_files files = find_own_files(peer, far);
    struct tls_export export;
    struct reason name;
    struct reason reason;
    if (!prepare_export(peer, &files, &export)) {
        return false;
    }
    export.is_shared = ctl_is_same_file(peer->config->tls.ca_file, peer->authority);
    *is_in_use = tls_export_own(&export, &peer->text, &name, &reason);
    return *is_in_use || tls_export_authority(peer->authority, export.now, &peer->text, &reason) ||
           peering_fail(peer, "cannot use --authority: %s", reason.text);
}

bool
peering_has_issued(
    struct peering *peer, const char *ca_file, const char *cert_file, const char *key_file)
{
    struct reason name;
    struct reason reason;
    const struct tls_export export = {
        .cert_file = cert_file, .key_file = key_file, .ca_file = ca_file, .now = log_sink_now().wall
    };
    buf_reset(&peer->text);
    return tls_export_own(&export, &peer->text, &name, &reason);
}
