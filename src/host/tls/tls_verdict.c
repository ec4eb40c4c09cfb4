/* SPDX-License-Identifier: Apache-2.0 */
/* tls_verdict.c - see tls_verdict.h. This file chooses what a peer trusts and which faults count; tls_check.h finds them. */
#include "host/tls/tls_verdict.h"

#include <limits.h>
#include <stdio.h>

#include <unistd.h>

#include <openssl/err.h>

#include "host/system/whole_file.h"
#include "host/tls/tls_check.h"
#include "host/tls/tls_state.h"

/* ---- Known authorities ---- */

/* Add the certificates of `list` that have not expired to `known`, and free `list`. It may be NULL. */
static void
add_known(STACK_OF(X509) * known, STACK_OF(X509) * list, struct wall now)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (!tls_chain_has_expired(sk_X509_value(list, i), now)) {
            (void)X509_add_cert(known, sk_X509_value(list, i), X509_ADD_FLAG_UP_REF);
        }
    }
    tls_files_free_certificates(list);
}

static void
add_known_file(STACK_OF(X509) * known, const char *path, struct wall now)
{
    struct reason ignored;
    if (path != NULL) {
        add_known(known, tls_files_read_certificates(path, "authority file", &ignored), now);
    }
}

static const char *
path_beside(const char *file, const char *name, char path[PATH_MAX])
{
    const char *slash = strrchr(file, '/');
    (void)snprintf(
        path, PATH_MAX, "%.*s%s", slash == NULL ? 0 : (int)(slash + 1 - file), file, name);
    return path;
}

/* ---- Links ---- */

/* own-authority.pem is about the shared certificate that `mpregctl init` has requested. Other files may have any issuer. */
static bool
is_file_of_init(const struct tls_settings *settings, const char *cert_file)
{
    struct reason name;
    const char *slash = strrchr(cert_file, '/');
    reason_set(&name, "%s.pem", settings->bridge == NULL ? "" : settings->bridge);
    return tls_same_text(cert_file, settings->cert_file) &&
           strcmp(slash == NULL ? cert_file : slash + 1, name.text) == 0;
}

/* A weak root counts only if partners get it: from `authority_file`, else from earlier announcements, else as a known authority. */
static bool
check_strength(const struct tls_verdict_bridge *bridge, const struct tls_chain *chain,
    STACK_OF(X509) * known, struct reason *reason)
{
    STACK_OF(X509) *given = sk_X509_new_null();
    if (given != NULL && bridge->authority_file != NULL) {
        add_known_file(given, bridge->authority_file, bridge->now);
    } else if (given != NULL) {
        add_known(given, tls_files_parse_certificates(bridge->announced), bridge->now);
    }
    const struct tls_check check = { .chain = chain,
        .trusted = sk_X509_num(given) > 0 ? given : known,
        .roles = TLS_CHECK_LINK,
        .now = bridge->now,
        .ignored = ~TLS_FAULT_WEAK };
    bool is_strong = tls_check_passes(&check, reason);
    tls_files_free_certificates(given);
    return is_strong;
}

static bool
check_link_chain(
    const struct tls_verdict_bridge *bridge, const struct tls_chain *chain, struct reason *reason)
{
    char local[PATH_MAX];
    char company[PATH_MAX];
    const char *const files[] = { path_beside(bridge->config_file, "own-authority.pem", company),
        path_beside(bridge->config_file, "authority/ca.pem", local), bridge->settings.ca_file,
        bridge->authority_file };
    STACK_OF(X509) *known = sk_X509_new_null();
    for (size_t i = 0; known != NULL && i < COUNT_OF(files); i++) {
        add_known_file(known, files[i], bridge->now);
    }
    if (known != NULL) {
        add_known(known, tls_files_parse_certificates(bridge->announced), bridge->now);
    }
    const bool needs_root =
        !bridge->allows_unknown_root &&
        is_file_of_init(&bridge->settings,
            bridge->destination != NULL ? bridge->destination : chain->files.cert_file) &&
        access(company, R_OK) == 0;
    const struct tls_check_result result = tls_check(&(struct tls_check){ .chain = chain,
        .trusted = known,
        .roles = TLS_CHECK_LINK,
        .now = bridge->now,
        .ignored = TLS_FAULT_EARLY | TLS_FAULT_WEAK | (needs_root ? 0 : TLS_FAULT_UNKNOWN_ROOT) });
    *reason = result.reason;
    if (result.fault == TLS_FAULT_UNKNOWN_ROOT &&
        tls_files_is_read_whole(chain->files.cert_file, "certificate", reason)) {
        reason_set(reason,
            "certificate %s leads to no valid authority in own-authority.pem, but ends at %s. If "
            "that is an issuing authority, the file needs a valid certificate of it; if it is a "
            "new or extended root, announce it with mpregctl peer update, or add it "
            "to own-authority.pem",
            chain->files.cert_file, result.subject.text);
    }
    const bool can_work =
        result.fault == TLS_FAULT_NONE && check_strength(bridge, chain, known, reason);
    tls_files_free_certificates(known);
    return can_work;
}

static bool
check_signed(const struct tls_chain *chain, struct reason *reason)
{
    bool is_provisional = tls_chain_is_provisional(chain->leaf);
    if (is_provisional) {
        reason_set(reason,
            "%s is provisional: no partner accepts it; let your authority sign the .csr file "
            "beside it, and put the result in the place of this certificate; keep a key that the "
            "file holds",
            chain->files.cert_file);
    }
    return !is_provisional;
}

bool
tls_verdict_for_links(const struct tls_verdict_bridge *bridge, const char *cert_file,
    const char *key_file, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .key_is_optional = bridge->key_is_optional
    };
    struct tls_own own = { .ssl = NULL };
    bool can_work = tls_chain_read(&chain, &files, bridge->now, &own.fault) &&
                    tls_own_check(&own, &bridge->settings, &chain, bridge->now) &&
                    check_signed(&chain, &own.fault) &&
                    check_link_chain(bridge, &chain, &own.fault);
    *reason = own.fault;
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return can_work;
}

struct wall
tls_verdict_next_successor(const char *cert_file, const char *key_file, struct wall after)
{
    struct tls_chain chain;
    struct reason ignored;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .key_is_optional = true
    };
    struct wall next = { .ns = INT64_MAX };
    bool is_read = tls_chain_read(&chain, &files, after, &ignored);
    for (int i = 1; is_read && i < sk_X509_num(chain.certificates); i++) {
        const X509 *other = sk_X509_value(chain.certificates, i);
        struct wall start = tls_files_time(X509_get0_notBefore(other));
        if (start.ns > after.ns && start.ns < next.ns &&
            X509_PUBKEY_eq(X509_get_X509_PUBKEY(other), X509_get_X509_PUBKEY(chain.leaf)) == 1) {
            next = start;
        }
    }
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return next;
}

bool
tls_verdict_for_successors(const struct tls_verdict_bridge *bridge, const char *cert_file,
    const char *key_file, struct reason *warning)
{
    char start[32];
    struct reason cause;
    struct tls_verdict_bridge later = *bridge;
    while (
        (later.now = tls_verdict_next_successor(cert_file, key_file, later.now)).ns != INT64_MAX) {
        if (!tls_verdict_for_links(&later, cert_file, key_file, &cause)) {
            reason_set(warning,
                "the successor that begins on %s cannot work; a check on that day would say: %s",
                tls_files_show_time(later.now, start), cause.text);
            return false;
        }
    }
    return true;
}

bool
tls_verdict_has_identity(const struct tls_settings *own, const char *identity, struct wall now)
{
    struct tls_chain chain;
    struct tls_own judged = { .ssl = NULL };
    const struct tls_chain_files files = {
        .cert_file = own->cert_file, .key_file = own->key_file, .key_is_optional = true
    };
    bool has_identity = !tls_chain_read(&chain, &files, now, &judged.fault) ||
                        !tls_own_check_name(&judged, own, &chain) ||
                        tls_own_has_identity(&judged, own, chain.leaf, identity);
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return has_identity;
}

/* The authorities in `pem` that can end a chain at a partner, now or when all have begun. NULL: no memory. */
static STACK_OF(X509) * parse_trusted(struct span pem, struct wall now)
{
    STACK_OF(X509) *all = tls_files_parse_certificates(pem);
    STACK_OF(X509) *valid = sk_X509_new_null();
    struct wall later = now;
    for (int i = 0; i < sk_X509_num(all); i++) {
        struct wall start = tls_files_time(X509_get0_notBefore(sk_X509_value(all, i)));
        later = start.ns > later.ns ? start : later;
    }
    for (int i = 0; valid != NULL && i < sk_X509_num(all); i++) {
        if (tls_chain_is_valid_in(sk_X509_value(all, i), all, now) ||
            tls_chain_is_valid_in(sk_X509_value(all, i), all, later)) {
            (void)X509_add_cert(valid, sk_X509_value(all, i), X509_ADD_FLAG_UP_REF);
        }
    }
    tls_files_free_certificates(all);
    return valid;
}

enum tls_verdict_trust
tls_verdict_for_partner(const char *cert_file, const char *key_file, struct span trusted,
    struct wall now, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .key_is_optional = true
    };
    const struct tls_check check = { .chain = &chain,
        .trusted = parse_trusted(trusted, now),
        .roles = TLS_CHECK_LINK,
        .now = now,
        .ignored = ~(TLS_FAULT_UNKNOWN_ROOT | TLS_FAULT_WEAK) };
    enum tls_verdict_trust trust = TLS_VERDICT_NO_OBJECTION;
    if (tls_chain_read(&chain, &files, now, reason)) {
        const struct tls_check_result result = tls_check(&check);
        *reason = result.reason;
        trust = result.fault == TLS_FAULT_WEAK ? TLS_VERDICT_WEAK : trust;
        if (result.fault == TLS_FAULT_UNKNOWN_ROOT) {
            trust = TLS_VERDICT_UNKNOWN;
            reason_set(reason, "%s, issued by %s, leads to no valid authority", cert_file,
                tls_list_name(X509_get_issuer_name(chain.leaf)).text);
        }
    }
    tls_chain_destroy(&chain);
    tls_files_free_certificates(check.trusted);
    return trust;
}

/* ---- Ports ---- */

/* The faults of a port's own file that no peer forgives. */
static bool
check_port_alone(const struct tls_chain *chain, struct wall now, struct reason *reason)
{
    const struct tls_check check = { .chain = chain,
        .roles = TLS_CHECK_SERVES,
        .now = now,
        .ignored = ~(TLS_FAULT_EXPIRED | TLS_FAULT_OTHER) };
    return tls_check_passes(&check, reason);
}

bool
tls_verdict_for_port(const struct tls_peer_files *files, struct wall now, struct reason *reason)
{
    if (!tls_peer_check(files, now, reason)) {
        return false;
    }
    if (files->cert_file == NULL) {
        return true;
    }
    struct tls_chain chain;
    const struct tls_chain_files own = { .cert_file = files->cert_file,
        .key_file = files->key_file };
    bool can_work =
        tls_chain_read(&chain, &own, now, reason) && check_port_alone(&chain, now, reason);
    tls_chain_destroy(&chain);
    return can_work;
}

/* A DNS name may lead to any address, so only a certificate with addresses and no such name is judged. */
static bool
check_address(const struct tls_chain *chain, const char *address, struct reason *reason)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(chain->leaf, NID_subject_alt_name, NULL, NULL);
    bool has_address = false;
    bool has_name = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        has_address = has_address || sk_GENERAL_NAME_value(names, i)->type == GEN_IPADD;
        has_name = has_name || sk_GENERAL_NAME_value(names, i)->type == GEN_DNS;
    }
    GENERAL_NAMES_free(names);
    bool fits = !has_address || has_name || tls_peer_names_host(chain->leaf, address);
    if (!fits) {
        reason_set(reason, TLS_VERDICT_WRONG_HOST, chain->files.cert_file, address);
    }
    return fits;
}

bool
tls_verdict_for_peers(const struct tls_peer_files *files, const struct tls_verdict_use *use,
    struct wall now, struct reason *reason)
{
    if (files->cert_file == NULL) {
        return true;
    }
    struct tls_chain chain;
    const struct tls_chain_files own = {
        .cert_file = files->cert_file, .key_file = files->key_file, .key_is_optional = true
    };
    struct reason ignored;
    STACK_OF(X509) *trusted =
        use->shares_ca_file && files->ca_file != NULL
            ? tls_files_read_certificates(files->ca_file, "authority file", &ignored)
            : NULL;
    const struct tls_check check = { .chain = &chain,
        .trusted = trusted,
        .roles = (use->serves ? TLS_CHECK_SERVES : 0) | (use->dials ? TLS_CHECK_DIALS : 0),
        .now = now,
        .ignored = trusted == NULL ? TLS_FAULT_UNKNOWN_ROOT : 0 };
    const bool is_judged =
        tls_chain_read(&chain, &own, now, &ignored) && check_port_alone(&chain, now, &ignored);
    const bool is_verified = !is_judged || tls_check_passes(&check, reason);
    if (!is_verified && trusted != NULL) {
        reason_add(reason, ". It was checked against %s, which members are expected to have too",
            files->ca_file);
    }
    const bool fits = is_verified && (!is_judged || use->address == NULL ||
                                         check_address(&chain, use->address, reason));
    tls_chain_destroy(&chain);
    tls_files_free_certificates(trusted);
    return fits;
}

bool
tls_verdict_for_webhook(const char *ca_file, struct reason *reason)
{
    if (whole_file_is_pipe(ca_file)) {
        reason_set(reason, "authority file %s must not be a pipe", ca_file);
        return false;
    }
    X509_STORE *store = X509_STORE_new();
    const bool can_load = store != NULL && X509_STORE_load_file(store, ca_file) == 1;
    if (!can_load) {
        tls_files_explain_no_certificate(ca_file, "authority file", reason);
    }
    X509_STORE_free(store);
    ERR_clear_error();
    return can_load && tls_verdict_is_read_whole(ca_file, reason);
}

bool
tls_verdict_is_read_whole(const char *file, struct reason *reason)
{
    return file == NULL || tls_files_is_read_whole(file, "file", reason);
}

bool
tls_verdict_names_host(const struct tls_peer_files *files, const char *host)
{
    struct tls_chain chain;
    struct reason ignored;
    const struct tls_chain_files own = {
        .cert_file = files->cert_file, .key_file = files->key_file, .key_is_optional = true
    };
    bool is_named = !tls_chain_read(&chain, &own, tls_files_now(), &ignored) ||
                    tls_peer_names_host(chain.leaf, host);
    tls_chain_destroy(&chain);
    return is_named;
}

bool
tls_verdict_for_authority(const char *cert_file, const char *key_file, struct reason *reason)
{
    if (access(cert_file, R_OK) != 0) {
        return true;
    }
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .key_is_optional = true, .is_authority = true
    };
    bool fits = tls_chain_read(&chain, &files, tls_files_now(), reason);
    tls_chain_destroy(&chain);
    return fits;
}
