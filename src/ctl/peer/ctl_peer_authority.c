/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_authority.c - which of our certificates a partner sees, and which authority it is asked to trust. */
#include <string.h>

#include <unistd.h>

#include "admin/common/peers_json.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/peer/ctl_peer.h"
#include "host/system/whole_file.h"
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
    struct yaml_doc *doc = peering_load_removed_link(peer, far);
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

static void
note_latest_end(void *owner, const struct tls_item *item)
{
    struct wall *end = owner;
    if (item->kind == TLS_ITEM_CERTIFICATE && item->end.ns > end->ns) {
        *end = item->end;
    }
}

/*
 * When to verify the certificate. With --files-only it may never be deployed or renewed, as on Kubernetes, and only stands for
 * the name and the authority. Then an expired one is verified as of its last second.
 */
static struct wall
choose_verification_time(const struct peering *peer, const char *cert_file, struct wall now)
{
    struct wall end = { 0 };
    struct reason ignored;
    if (!peer->files_only || !tls_list_file(cert_file, note_latest_end, &end, &ignored) ||
        end.ns == 0 || end.ns > now.ns) {
        return now;
    }
    ctl_warn(peer->ctl, "certificate %s has expired on %s; renew it if a bridge uses this file",
        cert_file, value_write_time(end).text);
    return (struct wall){ end.ns - (int64_t)SEC_NS };
}

/* Sets *export, which borrows from `files`. A certificate that the bridge would refuse is an error. */
static bool
prepare_export(struct peering *peer, const struct own_files *files, struct tls_export *export)
{
    struct reason reason;
    *export = (struct tls_export){ .cert_file = files->cert.text,
        .key_file = files->key.text,
        .ca_file = peer->authority,
        .federation = peer->config->bridge.federation,
        .pattern = peer->config->tls.identity,
        .now = log_sink_now().wall };
    buf_reset(&peer->text);
    /* The caller looks for the root itself, and an update may announce a new one. */
    const struct tls_verdict_bridge options = { .authority_file = peer->authority,
        .key_is_optional = peer->files_only,
        .allows_unknown_root = true,
        .now = choose_verification_time(peer, export->cert_file, export->now) };
    return ctl_problems_check_certificate(
               peer->config, options, export->cert_file, export->key_file, &reason) ||
           peering_fail(peer, "%s", reason.text);
}

/* Try the authorities in `text`, which we have sent before. Nothing is reported. */
static bool
export_from_text(
    struct peering *peer, struct tls_export export, struct span text, struct reason *name)
{
    struct reason ignored;
    export.ca_file = "a file of mpregctl peer";
    export.ca_text = text;
    return text.size > 0 && tls_export_own(&export, &peer->text, name, &ignored);
}

/* Check that the authority in peer->text is ours, as far as the links tell: all partners have got it, and no link trusts a related one. */
static bool
check_is_ours(struct peering *peer)
{
    struct tls_item top;
    const struct config_bridge *config = peer->config;
    struct buf trusted = ctl_buf(PEERS_JSON_AUTHORITIES_SIZE_MAX);
    bool is_ours =
        tls_export_describe(buf_span(&peer->text), &top) ||
        peering_fail(peer, "the authority of an update is damaged; name yours with --authority");
    for (size_t i = 0; is_ours && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        buf_reset(&trusted);
        bool has_got = !peers_json_read_trust(config, link->federation, &trusted) ||
                       memmem(trusted.data, trusted.size, peer->text.data, peer->text.size) != NULL;
        const char *file = link->ca_file != NULL ? link->ca_file : config->tls.ca_file;
        enum tls_export_relation relation =
            file == NULL ? TLS_EXPORT_UNRELATED : tls_export_relate(buf_span(&peer->text), file);
        is_ours =
            (has_got && relation == TLS_EXPORT_UNRELATED) ||
            peering_fail(peer,
                "only an update has an authority of this bridge's certificate, %s, and that "
                "may be a partner's own, since "
                "%s %s; copy your own root to own-authority.pem, or name it with --authority",
                top.subject, link->federation,
                !has_got ? "has not got it"
                : relation == TLS_EXPORT_RELATED
                    ? "has that authority in its link's ca_file, or one directly above or below it"
                    : "has a ca_file that cannot be read");
    }
    if (is_ours) {
        ctl_warn(peer->ctl,
            "the authority %s is taken from an update, and is trusted without those above it; if "
            "it is yours, add it and your root to own-authority.pem",
            top.subject);
    }
    buf_destroy(&trusted);
    return is_ours;
}

/*
 * After a change of the root, the updates have the new one. They may also have a partner's own root that has signed ours, so
 * only the direct issuer of the bridge's file is taken.
 */
static bool
export_from_updates(struct peering *peer, struct tls_export export, struct reason *name)
{
    struct buf sent = ctl_buf(16 * PEERING_TEXT_SIZE_MAX);
    peers_json_read_authorities(peer->config->peers_dir, "update.json", &sent);
    export.is_shared = true;
    bool done = export_from_text(peer, export, buf_span(&sent), name);
    buf_destroy(&sent);
    return done;
}

/* Without --authority it is that of the earlier invitation, or where `init` has put it, or in tls.ca_file, or in an update. */
static bool
export_authority(
    struct peering *peer, const struct own_files *files, const char *far, struct reason *name)
{
    const struct ctl_path company = ctl_path_beside(peer->config_file, "own-authority.pem");
    const struct ctl_path local = ctl_path_beside(peer->config_file, "authority/ca.pem");
    const char *shared = peer->config->tls.ca_file;
    const char *const places[] = { company.text, local.text, shared };
    struct tls_export export;
    struct reason reason;
    struct reason first = { "" };
    if (!prepare_export(peer, files, &export)) {
        return false;
    }
    if (far != NULL && tls_export_is_ambiguous(&export)) {
        ctl_warn(peer->ctl,
            "%s names several federations; if the link stays down, %s must have our own URI as "
            "`identity` in its link's file",
            export.cert_file, far);
    }
    if (peer->authority != NULL) {
        export.is_shared = whole_file_is_same(shared, peer->authority);
        return tls_export_own(&export, &peer->text, name, &reason) ||
               peering_fail(peer, "%s", reason.text);
    }
    const json_t *invited = peer->pending != NULL ? peer->pending : ctl_at(peer->record, "invited");
    if (far != NULL && export_from_text(peer, export,
                           span_from_text(ctl_text(invited, "invitation.authority")), name)) {
        return true;
    }
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        export.ca_file = places[i];
        export.is_shared = whole_file_is_same(shared, places[i]);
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
    return export_from_updates(peer, export, name)
               ? check_is_ours(peer)
               : peering_fail(peer,
                     "the authority that has issued %s was not found%s; name its certificate with "
                     "--authority",
                     export.cert_file, first.text);
}

bool
peering_find_authority(struct peering *peer, const char *far, struct reason *name)
{
    const struct own_files files = find_own_files(peer, far);
    struct reason reason;
    return export_authority(peer, &files, far, name) &&
           (far == NULL ||
               tls_verdict_for_partner(files.cert.text, files.key.text, buf_span(&peer->text),
                   log_sink_now().wall, &reason) != TLS_VERDICT_WEAK ||
               peering_fail(peer, "%s", reason.text));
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
    export.is_shared = whole_file_is_same(peer->config->tls.ca_file, peer->authority);
    *is_in_use = tls_export_own(&export, &peer->text, &name, &reason);
    /* With the present and the next root in one file, either could be meant. */
    size_t roots =
        *is_in_use && export.is_shared ? 1 : tls_export_count_roots(peer->authority, export.now);
    if (roots > 1) {
        return peering_fail(peer,
            "cannot use --authority: %s has %zu roots, and an update announces one; give a file "
            "with only that root",
            peer->authority, roots);
    }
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

void
peering_warn_of_replaced_authority(struct peering *peer, const char *far)
{
    struct reason name;
    const struct own_files files = find_own_files(peer, far);
    const struct tls_export export = { .cert_file = files.cert.text, .now = log_sink_now().wall };
    buf_reset(&peer->text);
    if (!peer->files_only &&
        !export_from_text(peer, export, span_from_text(ctl_text(peer->own, "authority")), &name) &&
        !export_from_text(
            peer, export, span_from_text(ctl_text(peer->own, "next_authority")), &name)) {
        ctl_warn(peer->ctl,
            "%s trusts the authority of the invitation, which does not verify %s. If you have "
            "replaced that authority, run mpregctl peer update %s --authority FILE",
            far, export.cert_file, far);
    }
}

static void
print_authority(const json_t *card, const char *key, const char *label)
{
    struct tls_item root;
    if (tls_export_describe(span_from_text(ctl_text(card, key)), &root)) {
        ctl_print_line("%s of %s: %s, valid until %s", label, ctl_text(card, "from"), root.subject,
            value_write_time(root.end).text);
    }
}

void
peering_print_trust(const json_t *card)
{
    const char *from = ctl_text(card, "from");
    print_authority(card, "authority", "Authority");
    if (!peering_card_is_update(card)) {
        print_authority(card, "next_authority", "Next authority");
        ctl_print_line("Identity of %s: %s", from, ctl_text(card, "identity"));
    }
}
