/* SPDX-License-Identifier: Apache-2.0 */
/* peers_json.c - see peers_json.h. */
#include "admin/common/peers_json.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "host/tls/tls_identity.h"
#include "host/tls/tls_verdict.h"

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

/* NULL: it cannot be read. */
static json_t *
load_record(const struct config_bridge *config, const char *federation, const char *suffix)
{
    char path[PATH_MAX];
    if (config->peers_dir == NULL || federation == NULL) {
        return NULL;
    }
    (void)snprintf(path, sizeof(path), "%s/%s%s", config->peers_dir, federation, suffix);
    return json_load_file(path, 0, NULL);
}

static bool
fits_pattern(const struct config_bridge *config, const char *uri)
{
    const char *pattern =
        config->tls.identity == NULL ? TLS_IDENTITY_DEFAULT : config->tls.identity;
    return config->bridge.federation != NULL &&
           tls_identity_matches(span_from_text(pattern), span_from_text(config->bridge.federation),
               span_from_text(uri));
}

struct reason
peers_json_read_identity(const struct config_bridge *config, const struct config_link *link)
{
    struct reason identity;
    json_t *file = load_record(config, link->federation, PEERS_JSON_RECORD);
    reason_set(&identity, "%s", admin_get_text(json_object_get(file, "own"), "identity"));
    json_decref(file);
    /* The record may be a sibling's. A partner with our pattern accepts any bridge as the last segment. */
    struct reason own;
    const char *slash = strrchr(identity.text, '/');
    if (slash != NULL && config->bridge.name != NULL && fits_pattern(config, identity.text)) {
        reason_set(
            &own, "%.*s/%s", (int)(slash - identity.text), identity.text, config->bridge.name);
        identity = fits_pattern(config, own.text) ? own : identity;
    }
    return identity;
}

bool
peers_json_read_trust(const struct config_bridge *config, const char *federation, struct buf *out)
{
    json_t *update = load_record(config, federation, PEERS_JSON_UPDATE);
    json_t *record = load_record(config, federation, PEERS_JSON_RECORD);
    const json_t *own = json_object_get(record, "own");
    const char *last = admin_get_text(update, "authority");
    const char *others = admin_get_text(update, PEERS_JSON_KEPT);
    /* Releases before 0.8.0 have not noted what an update keeps. */
    bool is_known = others[0] != '\0' || !json_is_true(json_object_get(update, "keep_authorities"));
    if (last[0] == '\0') {
        last = admin_get_text(own, "authority");
        others = admin_get_text(own, "next_authority");
    }
    buf_add_text(out, others);
    buf_add_text(out, strstr(others, last) == NULL ? last : "");
    is_known = is_known && last[0] != '\0' && !out->overflowed;
    json_decref(record);
    json_decref(update);
    return is_known;
}

/* `own` has the link's certificate. false: *warning says what the partner refuses at `now`. */
static bool
check_at(const struct config_bridge *config, const struct config_link *link,
    const struct tls_settings *own, struct wall now, struct reason *warning)
{
    struct mem mem;
    struct buf trusted;
    struct reason cause;
    mem_init(&mem, 4 * PEERS_JSON_AUTHORITIES_SIZE_MAX);
    buf_init(&trusted, &mem, PEERS_JSON_AUTHORITIES_SIZE_MAX);
    bool is_trusted = !peers_json_read_trust(config, link->federation, &trusted) ||
                      tls_verdict_for_partner(own->cert_file, own->key_file, buf_span(&trusted),
                          now, &cause) != TLS_VERDICT_UNKNOWN;
    if (!is_trusted) {
        reason_set(warning,
            "%s that the partner trusts by the records in peers_dir; append a missing "
            "issuing authority to the file, or run mpregctl peer update %s --authority FILE. If "
            "that was done on a sibling, repeat it here, or run mpregctl sync at the source",
            cause.text, link->federation);
    }
    buf_destroy(&trusted);
    /* The identity comes last, since its warning stays after the partner has changed its link. */
    const struct reason identity = peers_json_read_identity(config, link);
    if (is_trusted && identity.text[0] != '\0' &&
        !tls_verdict_has_identity(own, identity.text, now)) {
        reason_set(warning,
            "the partner expects the identity %s, which %s lacks; have it issued with "
            "that name, unless the partner's link has another name as `identity`, as it may if the "
            "partner has another tls.identity",
            identity.text, own->cert_file);
        return false;
    }
    return is_trusted;
}

bool
peers_json_check_certificate(const struct config_bridge *config, const struct config_link *link,
    struct wall now, struct reason *warning)
{
    struct reason cause;
    const struct tls_settings own = { .cert_file = link->cert_file != NULL ? link->cert_file
                                                                           : config->tls.cert_file,
        .key_file = link->cert_file != NULL ? link->key_file : config->tls.key_file,
        .identity = config->tls.identity,
        .federation = config->bridge.federation,
        .bridge = config->bridge.name };
    if (config->peers_dir == NULL) {
        return true;
    }
    for (struct wall at = now; at.ns != INT64_MAX;
         at = tls_verdict_next_successor(own.cert_file, own.key_file, at)) {
        if (!check_at(config, link, &own, at, &cause)) {
            reason_set(warning, "link '%s': ", link->name);
            if (at.ns != now.ns) {
                reason_add(
                    warning, "with the successor that begins on %s, ", value_write_time(at).text);
            }
            reason_add(warning, "%s", cause.text);
            return false;
        }
    }
    return true;
}
