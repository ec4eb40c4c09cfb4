/* SPDX-License-Identifier: Apache-2.0 */
/* tls_verdict.c - see tls_verdict.h. The chain is verified by OpenSSL, as a peer would verify it. */
#include "host/tls/tls_verdict.h"

#include <limits.h>
#include <stdio.h>

#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/err.h>

#include "host/system/whole_file.h"
#include "host/tls/tls_cause.h"
#include "host/tls/tls_state.h"

enum chain_result {
    CHAIN_VALID = 0,
    CHAIN_UNKNOWN_ROOT,
    CHAIN_INVALID,
};

struct verification {
    const struct tls_chain *chain;
    bool is_for_links;
    int purpose; /* of a port; 0: any */
    bool checks_strength;
    struct wall now;
};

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

/* ---- The chain ---- */

static int
allow_future_start(int is_valid, X509_STORE_CTX *check)
{
    return is_valid == 1 || X509_STORE_CTX_get_error(check) == X509_V_ERR_CERT_NOT_YET_VALID;
}

static enum chain_result
explain_error(const struct tls_chain *chain, const X509_STORE_CTX *check, struct reason *reason)
{
    char end[32];
    int error = X509_STORE_CTX_get_error(check);
    X509 *culprit = X509_STORE_CTX_get_current_cert(check);
    if (tls_cause_is_unknown_issuer(error)) {
        return CHAIN_UNKNOWN_ROOT;
    }
    culprit = culprit == NULL ? chain->leaf : culprit;
    reason_set(reason, "certificate %s cannot be verified: %s ", chain->files.cert_file,
        tls_list_name(X509_get_subject_name(culprit)).text);
    if (error == X509_V_ERR_CERT_HAS_EXPIRED) {
        reason_add(reason, "has expired on %s; put a valid certificate of it into the file",
            tls_files_show_time(tls_files_time(X509_get0_notAfter(culprit)), end));
    } else if (error == X509_V_ERR_CERT_CHAIN_TOO_LONG) {
        reason_add(reason,
            "makes the chain longer than %d intermediate authorities; use an issuer nearer to the "
            "root",
            TLS_CHAIN_DEPTH_MAX);
    } else if (error == X509_V_ERR_INVALID_PURPOSE) {
        reason_add(reason, "may not issue for both ends of TLS; use an authority whose "
                           "extendedKeyUsage allows serverAuth and clientAuth");
    } else {
        reason_add(reason, "is refused (%s); ask its issuer for another",
            X509_verify_cert_error_string(error));
    }
    return CHAIN_INVALID;
}

/* `purpose` 0: any. */
static enum chain_result
verify_purpose(const struct verification *work, X509_STORE *store, STACK_OF(X509) * sent,
    int purpose, struct reason *reason)
{
    const struct tls_chain *chain = work->chain;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    enum chain_result result = CHAIN_INVALID;
    if (sent == NULL || check == NULL ||
        X509_STORE_CTX_init(check, store, chain->leaf, sent) != 1 ||
        /* Without a purpose, OpenSSL rejects an issuing authority that is trusted for TLS alone. */
        (purpose != 0 ? X509_STORE_CTX_set_purpose(check, purpose)
                      : X509_STORE_CTX_set_trust(check, X509_TRUST_SSL_SERVER)) != 1) {
        reason_set(reason, "no memory to verify %s", chain->files.cert_file);
    } else {
        X509_STORE_CTX_set_time(check, 0, (time_t)(work->now.ns / (int64_t)SEC_NS));
        if (work->is_for_links) {
            X509_STORE_CTX_set_depth(check, TLS_CHAIN_DEPTH_MAX);
        }
        if (work->checks_strength) {
            X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check), TLS_SECURITY_LEVEL);
        }
        X509_STORE_CTX_set_verify_cb(check, allow_future_start);
        result = X509_verify_cert(check) == 1 ? CHAIN_VALID : explain_error(chain, check, reason);
    }
    X509_STORE_CTX_free(check);
    return result;
}

/* Trusts `known` as a ca_file is trusted, or else only `anchor`. */
static enum chain_result
verify(const struct verification *work, STACK_OF(X509) * known, X509 *anchor, struct reason *reason)
{
    X509_STORE *store = X509_STORE_new();
    STACK_OF(X509) *issuers = tls_chain_issuers_to_send(work->chain, work->chain->useful_count);
    /* A partner reorders the issuers by what it trusts. Clients of the other ports do not. */
    STACK_OF(X509) *sent =
        issuers == NULL ? NULL : tls_chain_order_for(issuers, work->is_for_links ? known : NULL);
    enum chain_result result = CHAIN_INVALID;
    bool is_ready =
        store != NULL &&
        (anchor == NULL ? known != NULL && tls_files_trust(store, known)
                        : X509_STORE_add_cert(store, anchor) == 1 &&
                              X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1);
    if (!is_ready) {
        reason_set(reason, "no memory to verify %s", work->chain->files.cert_file);
    } else if (work->is_for_links) {
        result = verify_purpose(work, store, sent, X509_PURPOSE_SSL_SERVER, reason);
        result = result == CHAIN_VALID
                     ? verify_purpose(work, store, sent, X509_PURPOSE_SSL_CLIENT, reason)
                     : result;
    } else {
        result = verify_purpose(work, store, sent, work->purpose, reason);
    }
    sk_X509_free(sent); /* the certificates belong to the chain */
    sk_X509_free(issuers);
    X509_STORE_free(store);
    ERR_clear_error();
    return result;
}

/* If no known authority has issued the chain, it is verified up to its highest authority that has not expired. */
static enum chain_result
verify_chain(const struct verification *work, STACK_OF(X509) * known, struct reason *reason)
{
    const struct tls_chain *chain = work->chain;
    enum chain_result result = verify(work, known, NULL, reason);
    int top = chain->path_count - 1;
    while (top > 1 && tls_chain_has_expired(sk_X509_value(chain->certificates, top), work->now)) {
        top--;
    }
    if (result == CHAIN_UNKNOWN_ROOT && top > 0 &&
        verify(work, NULL, sk_X509_value(chain->certificates, top), reason) == CHAIN_INVALID) {
        return CHAIN_INVALID;
    }
    return result;
}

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
    const struct verification work = {
        .chain = chain, .is_for_links = true, .checks_strength = true, .now = bridge->now
    };
    STACK_OF(X509) *given = sk_X509_new_null();
    if (given != NULL && bridge->authority_file != NULL) {
        add_known_file(given, bridge->authority_file, bridge->now);
    } else if (given != NULL) {
        add_known(given, tls_files_parse_certificates(bridge->announced), bridge->now);
    }
    bool is_strong =
        verify(&work, sk_X509_num(given) > 0 ? given : known, NULL, reason) != CHAIN_INVALID;
    tls_files_free_certificates(given);
    return is_strong;
}

/* `company` is the path of own-authority.pem. */
static void
explain_unknown_root(
    const struct tls_chain *chain, const char *company, struct wall now, struct reason *reason)
{
    char end[32];
    X509 *top = sk_X509_value(chain->certificates, chain->path_count - 1);
    STACK_OF(X509) *own = tls_files_read_certificates(company, "authority file", reason);
    const X509 *issuer = tls_chain_find_issuer(top, own, now);
    if (issuer != NULL && tls_chain_has_expired(issuer, now)) {
        reason_set(reason,
            "certificate %s leads to %s, which has expired on %s in own-authority.pem; announce "
            "its "
            "successor with mpregctl peer update, or add that to own-authority.pem",
            chain->files.cert_file, tls_list_name(X509_get_subject_name(issuer)).text,
            tls_files_show_time(tls_files_time(X509_get0_notAfter(issuer)), end));
    } else if (own != NULL) {
        reason_set(reason,
            "certificate %s leads to no valid authority in own-authority.pem, but ends at %s. If "
            "that is an issuing authority, the file needs its certificate, with the usage "
            "keyCertSign; if it is a new root, announce it with mpregctl peer update, or add it "
            "to own-authority.pem",
            chain->files.cert_file, tls_list_name(X509_get_issuer_name(top)).text);
        tls_files_explain_format(chain->files.cert_file, "a part of certificate", reason);
    }
    tls_files_free_certificates(own);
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
    const struct verification work = { .chain = chain, .is_for_links = true, .now = bridge->now };
    STACK_OF(X509) *known = sk_X509_new_null();
    for (size_t i = 0; known != NULL && i < COUNT_OF(files); i++) {
        add_known_file(known, files[i], bridge->now);
    }
    if (known != NULL) {
        add_known(known, tls_files_parse_certificates(bridge->announced), bridge->now);
    }
    enum chain_result result = verify_chain(&work, known, reason);
    if (result == CHAIN_VALID && !check_strength(bridge, chain, known, reason)) {
        result = CHAIN_INVALID;
    }
    tls_files_free_certificates(known);
    if (result == CHAIN_UNKNOWN_ROOT && !bridge->allows_unknown_root &&
        is_file_of_init(&bridge->settings, chain->files.cert_file) && access(company, R_OK) == 0) {
        explain_unknown_root(chain, company, bridge->now, reason);
        return false;
    }
    return result != CHAIN_INVALID;
}

/* ---- Verdicts ---- */

/* Whether a bridge would load this certificate at a start or a reload. */
static bool
check_loadable(
    const struct tls_verdict_bridge *bridge, const struct tls_chain *chain, struct reason *reason)
{
    struct tls_own own = { .ssl = tls_session_make_context(), .fault = { "no memory for TLS" } };
    bool is_loadable =
        own.ssl != NULL && tls_own_use_chain(&own, &bridge->settings, chain, bridge->now);
    if (!is_loadable) {
        *reason = own.fault;
    }
    SSL_CTX_free(own.ssl);
    return is_loadable;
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

/* Faults for which a peer refuses the certificate whatever it trusts. Without a known issuer, no verification would find them. */
static bool
check_leaf_alone(const struct tls_chain *chain, struct reason *reason)
{
    int is_explicit = 0;
    if ((X509_get_extension_flags(chain->leaf) & EXFLAG_CRITICAL) != 0) {
        reason_set(reason,
            "certificate %s has an unknown critical extension; ask its issuer for one without it",
            chain->files.cert_file);
        return false;
    }
    /* OpenSSL lets this pass in a certificate that is its own trust anchor. */
    if (X509_self_signed(chain->leaf, 0) != 1 &&
        EVP_PKEY_get_int_param(X509_get0_pubkey(chain->leaf),
            OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &is_explicit) == 1 &&
        is_explicit != 0) {
        reason_set(reason,
            "the key of certificate %s has explicit ECC parameters; have a key with a named curve "
            "signed",
            chain->files.cert_file);
        return false;
    }
    return true;
}

bool
tls_verdict_for_links(const struct tls_verdict_bridge *bridge, const char *cert_file,
    const char *key_file, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .key_is_optional = bridge->key_is_optional
    };
    bool can_work = tls_chain_read(&chain, &files, bridge->now, reason) &&
                    check_loadable(bridge, &chain, reason) && check_signed(&chain, reason) &&
                    check_leaf_alone(&chain, reason) && check_link_chain(bridge, &chain, reason);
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
    struct verification work = { .chain = &chain, .is_for_links = true, .now = now };
    STACK_OF(X509) *known = parse_trusted(trusted, work.now);
    enum chain_result result = tls_chain_read(&chain, &files, work.now, reason)
                                   ? verify(&work, known, NULL, reason)
                                   : CHAIN_INVALID;
    enum tls_verdict_trust trust = TLS_VERDICT_NO_OBJECTION;
    work.checks_strength = true;
    if (result == CHAIN_UNKNOWN_ROOT) {
        trust = TLS_VERDICT_UNKNOWN;
        reason_set(reason, "%s, issued by %s, leads to no valid authority", cert_file,
            tls_list_name(X509_get_issuer_name(chain.leaf)).text);
    } else if (result == CHAIN_VALID && verify(&work, known, NULL, reason) == CHAIN_INVALID) {
        trust = TLS_VERDICT_WEAK;
    }
    tls_chain_destroy(&chain);
    tls_files_free_certificates(known);
    return trust;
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
    const struct verification work = { .chain = &chain, .now = now };
    STACK_OF(X509) *known = sk_X509_new_null();
    if (known != NULL) {
        add_known_file(known, files->ca_file, now);
    }
    bool can_work = tls_chain_read(&chain, &own, now, reason) &&
                    verify_chain(&work, known, reason) != CHAIN_INVALID;
    tls_chain_destroy(&chain);
    tls_files_free_certificates(known);
    return can_work;
}

static bool
check_usage(const struct tls_chain *chain, const struct tls_verdict_use *use, struct reason *reason)
{
    bool can_serve =
        !use->serves || X509_check_purpose(chain->leaf, X509_PURPOSE_SSL_SERVER, 0) == 1;
    bool can_dial = !use->dials || X509_check_purpose(chain->leaf, X509_PURPOSE_SSL_CLIENT, 0) == 1;
    if (!can_serve || !can_dial) {
        bool may_sign = (X509_get_key_usage(chain->leaf) & KU_DIGITAL_SIGNATURE) != 0;
        reason_set(reason,
            "certificate %s may not be used by a TLS %s, so peers refuse it; issue it with "
            "%sextendedKeyUsage %s",
            chain->files.cert_file, can_serve ? "client" : "server",
            may_sign ? "" : "keyUsage digitalSignature, and ",
            use->dials ? "serverAuth and clientAuth" : "serverAuth");
        if (X509_get_ext_by_NID(chain->leaf, NID_netscape_cert_type, -1) >= 0) {
            reason_add(reason, ", and without nsCertType");
        }
    }
    return can_serve && can_dial;
}

/* Check that the issuers allow the port's use. Other faults of the chain are left to tls_verdict_for_port(). */
static bool
check_usage_of_issuers(const struct tls_chain *chain, const struct tls_verdict_use *use,
    const char *ca_file, struct wall now, struct reason *reason)
{
    const struct verification any = { .chain = chain, .now = now };
    const struct verification server = {
        .chain = chain, .purpose = X509_PURPOSE_SSL_SERVER, .now = now
    };
    const struct verification client = {
        .chain = chain, .purpose = X509_PURPOSE_SSL_CLIENT, .now = now
    };
    STACK_OF(X509) *known = sk_X509_new_null();
    if (known != NULL) {
        add_known_file(known, ca_file, now);
    }
    bool is_allowed = verify_chain(&any, known, reason) == CHAIN_INVALID ||
                      ((!use->serves || verify_chain(&server, known, reason) != CHAIN_INVALID) &&
                          (!use->dials || verify_chain(&client, known, reason) != CHAIN_INVALID));
    tls_files_free_certificates(known);
    return is_allowed;
}

/* Whether `known`, the contents of `ca_file`, has an issuer of the chain only as an expired copy, which hides one that is sent. */
static bool
has_expired_issuer(const struct tls_chain *chain, STACK_OF(X509) * known, const char *ca_file,
    struct wall now, struct reason *reason)
{
    const X509 *issuer = NULL;
    /* The lowest certificate with an issuer in the file decides. Go on upwards there, since its root may have ended. */
    for (int i = 0; issuer == NULL && i < chain->path_count; i++) {
        X509 *below = sk_X509_value(chain->certificates, i);
        for (int depth = 0; below != NULL && depth <= TLS_CHAIN_DEPTH_MAX; depth++) {
            below = tls_chain_find_issuer(below, known, now);
            issuer = below != NULL ? below : issuer;
            below = below != NULL &&
                            (tls_chain_has_expired(below, now) || X509_self_signed(below, 0) == 1)
                        ? NULL
                        : below;
        }
    }
    bool has_expired = issuer != NULL && tls_chain_has_expired(issuer, now);
    if (has_expired) {
        reason_set(reason,
            "in authority file %s, the issuer %s has expired, so members with that file refuse %s; "
            "replace it there and at each member",
            ca_file, tls_list_name(X509_get_subject_name(issuer)).text, chain->files.cert_file);
    }
    return has_expired;
}

static bool
check_root(
    const struct tls_chain *chain, const char *ca_file, struct wall now, struct reason *reason)
{
    const struct verification work = { .chain = chain, .now = now };
    STACK_OF(X509) *known = tls_files_read_certificates(ca_file, "authority file", reason);
    bool has_valid = false;
    for (int i = 0; i < sk_X509_num(known); i++) {
        has_valid = has_valid || !tls_chain_has_expired(sk_X509_value(known, i), now);
    }
    if (known != NULL && !has_valid) {
        reason_set(reason,
            "authority file %s: every certificate in it has expired, so all members are refused; "
            "get the authority's new one",
            ca_file);
        tls_files_free_certificates(known);
        return false;
    }
    bool is_unknown = known != NULL && verify(&work, known, NULL, reason) == CHAIN_UNKNOWN_ROOT;
    bool has_ended = has_expired_issuer(chain, known, ca_file, now, reason);
    tls_files_free_certificates(known);
    if (is_unknown) {
        const X509 *top = sk_X509_value(chain->certificates, chain->path_count - 1);
        reason_set(reason,
            "certificate %s leads to no authority in ca_file, but ends at %s, so members with "
            "that ca_file refuse it. If that is an issuing authority, append its certificate to "
            "the file; if it is a root, add it to ca_file here and at each member",
            chain->files.cert_file, tls_list_name(X509_get_issuer_name(top)).text);
    }
    return !is_unknown && !has_ended;
}

/* Check that the file does not lack an intermediate authority. A certificate does not say whether its issuer is one, so look in `other_file`. */
static bool
check_issuer_is_sent(
    const struct tls_chain *chain, const char *other_file, struct wall now, struct reason *reason)
{
    if (other_file == NULL || chain->path_count > 1) {
        return true;
    }
    STACK_OF(X509) *others = tls_files_read_certificates(other_file, "certificate", reason);
    X509 *issuer = tls_chain_find_issuer(chain->leaf, others, now);
    bool is_missing = issuer != NULL && X509_self_signed(issuer, 0) != 1 &&
                      tls_files_time(X509_get0_notBefore(issuer)).ns <= now.ns;
    if (is_missing) {
        reason_set(reason,
            "certificate %s lacks its issuing authority %s, so clients that trust only the root "
            "refuse it; append that certificate, which %s has",
            chain->files.cert_file, tls_list_name(X509_get_subject_name(issuer)).text, other_file);
    }
    tls_files_free_certificates(others);
    return !is_missing;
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

static bool
check_start(const struct tls_chain *chain, struct wall now, struct reason *reason)
{
    char text[32];
    struct wall start = tls_files_time(X509_get0_notBefore(chain->leaf));
    if (start.ns > now.ns) {
        reason_set(reason,
            "certificate %s is not valid before %s, so do not restart before then, and check the "
            "clock",
            chain->files.cert_file, tls_files_show_time(start, text));
    }
    return start.ns <= now.ns;
}

/* A port refuses only a direct issuer that has not begun. A higher one may be a cross-signed root that no client needs. */
static bool
check_start_of_issuers(const struct tls_chain *chain, struct wall now, struct reason *reason)
{
    char text[32];
    for (int i = 1; i < chain->path_count; i++) {
        X509 *issuer = sk_X509_value(chain->certificates, i);
        struct wall start = tls_files_time(X509_get0_notBefore(issuer));
        if (start.ns > now.ns && X509_self_signed(issuer, 0) != 1) {
            reason_set(reason,
                "the authority %s in %s is not valid before %s; clients that need it refuse the "
                "file until then, so do not restart",
                tls_list_name(X509_get_subject_name(issuer)).text, chain->files.cert_file,
                tls_files_show_time(start, text));
            return false;
        }
    }
    return true;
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
    bool is_read = tls_chain_read(&chain, &own, now, reason);
    bool fits = is_read && check_usage(&chain, use, reason) &&
                check_usage_of_issuers(
                    &chain, use, use->shares_ca_file ? files->ca_file : NULL, now, reason) &&
                (use->address == NULL || check_address(&chain, use->address, reason)) &&
                (!use->shares_ca_file || files->ca_file == NULL ||
                    check_root(&chain, files->ca_file, now, reason));
    for (size_t i = 0; fits && i < COUNT_OF(use->other_files); i++) {
        fits = check_issuer_is_sent(&chain, use->other_files[i], now, reason);
    }
    struct reason early;
    if (is_read &&
        (!check_start(&chain, now, &early) || !check_start_of_issuers(&chain, now, &early))) {
        reason_add(&early, "%s%s", fits ? "" : "; also, ", fits ? "" : reason->text);
        *reason = early;
        fits = false;
    }
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return fits || !is_read;
}

static bool
has_all(STACK_OF(X509) * stored, STACK_OF(X509) * list)
{
    bool has_one = true;
    for (int i = 0; has_one && i < sk_X509_num(list); i++) {
        has_one = false;
        for (int j = 0; !has_one && j < sk_X509_num(stored); j++) {
            has_one = X509_cmp(sk_X509_value(list, i), sk_X509_value(stored, j)) == 0;
        }
    }
    return has_one;
}

bool
tls_verdict_for_webhook(const char *ca_file, struct reason *reason)
{
    if (whole_file_is_pipe(ca_file)) {
        reason_set(reason, "authority file %s must not be a pipe", ca_file);
        return false;
    }
    STACK_OF(X509) *list = tls_files_read_certificates(ca_file, "authority file", reason);
    X509_STORE *store = X509_STORE_new();
    STACK_OF(X509) *stored = store != NULL && X509_STORE_load_file(store, ca_file) == 1
                                 ? X509_STORE_get1_all_certs(store)
                                 : NULL;
    bool can_load = stored != NULL && has_all(stored, list);
    if (!can_load && list != NULL) {
        reason_set(reason,
            "authority file %s has a part that the webhook's client cannot read; write the "
            "file in UTF-8, with each -----BEGIN at the start of a line, and no damaged part",
            ca_file);
    }
    /* A part that we skip is lost to libcurl too, unless that has read more certificates. */
    can_load = can_load && (!has_all(list, stored) || tls_verdict_is_read_whole(ca_file, reason));
    tls_files_free_certificates(stored);
    X509_STORE_free(store);
    tls_files_free_certificates(list);
    ERR_clear_error();
    return can_load;
}

bool
tls_verdict_is_read_whole(const char *file, struct reason *reason)
{
    struct reason ignored;
    STACK_OF(X509) *list =
        file == NULL ? NULL : tls_files_read_certificates(file, "file", &ignored);
    reason->text[0] = '\0';
    if (list != NULL) {
        tls_files_explain_format(file, "a part of", reason);
    }
    tls_files_free_certificates(list);
    return reason->text[0] == '\0';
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
