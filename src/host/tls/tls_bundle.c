/* SPDX-License-Identifier: Apache-2.0 */
/* tls_bundle.c - see tls_bundle.h. */
#include "host/tls/tls_bundle.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

/* A chain of leaf, two intermediate authorities and a root; more is a mistake or an attack. */
#define VERIFY_DEPTH 3
/* Keys and signatures of at least 112 bits. */
#define SECURITY_LEVEL 2

/* A certificate that names no distribution point belongs to each list of its issuer for its kind of certificate. */
static bool
is_in_scope(X509 *certificate, const X509_CRL *crl)
{
    ISSUING_DIST_POINT *point =
        X509_CRL_get_ext_d2i(crl, NID_issuing_distribution_point, NULL, NULL);
    bool is_covered = point != NULL && point->onlyattr <= 0 &&
                      (X509_check_ca(certificate) != 0 ? point->onlyuser : point->onlyCA) <= 0 &&
                      X509_get_ext_by_NID(certificate, NID_crl_distribution_points, -1) < 0;
    ISSUING_DIST_POINT_free(point);
    return is_covered;
}

/*
 * Waives OpenSSL's demand for a matching list where none can exist: for the trust anchor, and where is_in_scope() holds. OpenSSL
 * still checks that list, and then reports it as missing; the application data names the certificate for that second report.
 */
static int
waive_list(int good, X509_STORE_CTX *check)
{
    int error = X509_STORE_CTX_get_error(check);
    if (good != 0 ||
        (error != X509_V_ERR_UNABLE_TO_GET_CRL && error != X509_V_ERR_DIFFERENT_CRL_SCOPE)) {
        return good;
    }
    int last = sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1;
    X509 *certificate = X509_STORE_CTX_get_current_cert(check);
    bool is_anchor = X509_STORE_CTX_get_error_depth(check) == last &&
                     (last > 0 || (X509_get_extension_flags(certificate) & EXFLAG_SS) == 0);
    if (error == X509_V_ERR_DIFFERENT_CRL_SCOPE &&
        is_in_scope(certificate, X509_STORE_CTX_get0_current_crl(check))) {
        (void)X509_STORE_CTX_set_app_data(check, certificate);
    }
    if (!is_anchor && X509_STORE_CTX_get_app_data(check) != certificate) {
        return 0;
    }
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
}

/* OpenSSL would take a delta list for a complete one, and skip the other two kinds. NULL: all lists are complete. */
static const char *
find_partial_list(const struct tls_bundle *bundle)
{
    const char *kind = NULL;
    for (int i = 0; kind == NULL && i < sk_X509_CRL_num(bundle->crls); i++) {
        const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        ISSUING_DIST_POINT *point =
            X509_CRL_get_ext_d2i(crl, NID_issuing_distribution_point, NULL, NULL);
        kind = X509_CRL_get_ext_by_NID(crl, NID_delta_crl, -1) >= 0 ? "a delta list"
               : point != NULL && point->indirectCRL > 0            ? "an indirect list"
               : point != NULL && point->onlysomereasons != NULL    ? "a list for some reasons only"
                                                                    : NULL;
        ISSUING_DIST_POINT_free(point);
    }
    return kind;
}

/* ---- Reading ---- */

struct summary {
    struct tls_bundle *bundle;
    struct wall now;
    bool has_leaf;
};

static void
summarize(void *owner, const struct tls_item *item)
{
    struct summary *summary = owner;
    struct tls_bundle *bundle = summary->bundle;
    uint8_t both[sizeof(bundle->digest) + sizeof(item->fingerprint)];
    memcpy(both, bundle->digest, sizeof(bundle->digest));
    memcpy(&both[sizeof(bundle->digest)], item->fingerprint, sizeof(item->fingerprint));
    (void)SHA256(both, sizeof(both), bundle->digest);
    tls_expiries_keep_last(&bundle->last, item);
    bundle->last.of[item->kind].of_authority_file = true;
    summary->has_leaf = summary->has_leaf || item->kind == TLS_ITEM_CERTIFICATE;
    if (item->start.ns > summary->now.ns && item->start.ns < bundle->next_start.ns) {
        bundle->next_start = item->start;
    }
}

static void
build_store(struct tls_bundle *bundle)
{
    X509_STORE_free(bundle->store);
    bundle->store = X509_STORE_new();
    bool done = bundle->store != NULL && tls_files_trust(bundle->store, bundle->authorities);
    for (int i = 0; done && i < sk_X509_CRL_num(bundle->crls); i++) {
        done = X509_STORE_add_crl(bundle->store, sk_X509_CRL_value(bundle->crls, i)) == 1;
    }
    if (!done) {
        reason_set(&bundle->fault, "out of memory for authorities and revocation lists");
        X509_STORE_free(bundle->store);
        bundle->store = NULL;
    } else if (bundle->crls != NULL) {
        (void)X509_STORE_set_flags(
            bundle->store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
        X509_STORE_set_verify_cb(bundle->store, waive_list);
    }
}

struct tls_bundle *
tls_bundle_read(const char *ca_file, const char *crl_file, struct wall now)
{
    char text[32];
    struct tls_bundle *bundle = OPENSSL_zalloc(sizeof(*bundle));
    if (bundle == NULL) {
        return NULL;
    }
    bundle->refs = 1;
    bundle->next_start.ns = INT64_MAX;
    bundle->authorities = tls_files_read_certificates(ca_file, "authority file", &bundle->fault);
    if (bundle->authorities != NULL && crl_file != NULL) {
        bundle->crls = tls_files_read_crls(crl_file, "revocation list", &bundle->fault);
    }
    if (bundle->fault.text[0] != '\0') {
        return bundle;
    }
    struct summary summary = { .bundle = bundle, .now = now };
    tls_list_all(bundle->authorities, bundle->crls, summarize, &summary);
    struct wall lists_end = bundle->last.of[TLS_ITEM_REVOCATIONS].end;
    if (summary.has_leaf) {
        reason_set(&bundle->fault,
            "authority file %s has a certificate that is not an authority's "
            "(CA:TRUE is missing); was it mixed up with the own certificate?",
            ca_file);
    } else if (bundle->last.of[TLS_ITEM_AUTHORITY].end.ns <= now.ns) {
        reason_set(&bundle->fault,
            "authority file %s: every certificate in it has expired; get the authority's new one",
            ca_file);
    } else if (crl_file != NULL && lists_end.ns <= now.ns) {
        reason_set(&bundle->fault,
            "revocation list %s has expired on %s; fetch the authority's new one", crl_file,
            tls_files_show_time(lists_end, text));
    } else if (find_partial_list(bundle) != NULL) {
        reason_set(&bundle->fault,
            "revocation list %s contains %s, which is not supported; use the authority's "
            "complete list alone",
            crl_file, find_partial_list(bundle));
    } else {
        build_store(bundle);
    }
    return bundle;
}

struct tls_bundle *
tls_bundle_ref(struct tls_bundle *bundle)
{
    bundle->refs++;
    return bundle;
}

void
tls_bundle_unref(struct tls_bundle *bundle)
{
    if (bundle == NULL || --bundle->refs > 0) {
        return;
    }
    X509_STORE_free(bundle->store);
    tls_files_free_certificates(bundle->authorities);
    sk_X509_CRL_pop_free(bundle->crls, X509_CRL_free);
    OPENSSL_free(bundle);
}

bool
tls_bundle_same(const struct tls_bundle *a, const struct tls_bundle *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    return (a->store == NULL) == (b->store == NULL) &&
           memcmp(a->digest, b->digest, sizeof(a->digest)) == 0;
}

size_t
tls_bundle_root_count(const struct tls_bundle *bundle)
{
    size_t count = 0;
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        X509 *authority = sk_X509_value(bundle->authorities, i);
        bool is_root = true;
        for (int j = 0; is_root && j < sk_X509_num(bundle->authorities); j++) {
            X509 *other = sk_X509_value(bundle->authorities, j);
            is_root = X509_cmp(other, authority) == 0
                          ? j >= i
                          : X509_self_signed(authority, 0) == 1 ||
                                X509_check_issued(other, authority) != X509_V_OK;
        }
        count += is_root;
    }
    return count;
}

/* ---- Items that are not valid yet ---- */

static struct wall
crl_start(const X509_CRL *crl)
{
    return tls_files_time(X509_CRL_get0_lastUpdate(crl));
}

/* The newest list of this issuer that has begun; `key` NULL: by name alone. NULL: there is none. */
static X509_CRL *
find_crl(const struct tls_bundle *bundle, const X509_NAME *issuer, EVP_PKEY *key, struct wall now)
{
    X509_CRL *newest = NULL;
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        if (X509_NAME_cmp(X509_CRL_get_issuer(crl), issuer) == 0 && crl_start(crl).ns <= now.ns &&
            (newest == NULL || crl_start(crl).ns > crl_start(newest).ns) &&
            (key == NULL || X509_CRL_verify(crl, key) == 1)) {
            newest = crl;
        }
    }
    return newest;
}

/* Authorities of two partners may have one name. NULL: the issuer is an intermediate one that peers send. */
static EVP_PKEY *
find_signing_key(const struct tls_bundle *bundle, X509_CRL *crl)
{
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        X509 *authority = sk_X509_value(bundle->authorities, i);
        if (X509_NAME_cmp(X509_get_subject_name(authority), X509_CRL_get_issuer(crl)) == 0 &&
            X509_CRL_verify(crl, X509_get0_pubkey(authority)) == 1) {
            return X509_get0_pubkey(authority);
        }
    }
    return NULL;
}

static bool
has_begun_authority(const struct tls_bundle *bundle, struct wall now)
{
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        if (tls_files_time(X509_get0_notBefore(sk_X509_value(bundle->authorities, i))).ns <=
            now.ns) {
            return true;
        }
    }
    return false;
}

void
tls_bundle_inherit(struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now)
{
    if (bundle->store == NULL || previous->store == NULL || bundle->next_start.ns == INT64_MAX) {
        return;
    }
    bool changed = !has_begun_authority(bundle, now) && has_begun_authority(previous, now) &&
                   X509_add_certs(bundle->authorities, previous->authorities,
                       X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP) == 1;
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        X509_CRL *older = crl_start(crl).ns <= now.ns ? NULL
                                                      : find_crl(previous, X509_CRL_get_issuer(crl),
                                                            find_signing_key(bundle, crl), now);
        if (older != NULL && X509_CRL_up_ref(older) == 1) {
            (void)sk_X509_CRL_set(bundle->crls, i, older);
            X509_CRL_free(crl);
            changed = true;
        }
    }
    if (changed) {
        memset(bundle->digest, 0, sizeof(bundle->digest));
        tls_list_all(bundle->authorities, bundle->crls, summarize,
            &(struct summary){ .bundle = bundle, .now = now });
        build_store(bundle);
    }
    ERR_clear_error();
}

/* ---- Verifying ---- */

static void
note_expiries(const struct tls_bundle *bundle, STACK_OF(X509) * chain, struct wall now,
    struct tls_expiries *expiries)
{
    struct tls_expiries last = { 0 };
    tls_list_certificate(
        sk_X509_value(chain, sk_X509_num(chain) - 1), tls_expiries_keep_first, &last);
    *expiries = (struct tls_expiries){ .anchor = last.of[TLS_ITEM_AUTHORITY] };
    for (int i = 0; i < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        X509_CRL *crl = find_crl(
            bundle, X509_get_subject_name(certificate), X509_get0_pubkey(certificate), now);
        tls_list_certificate(certificate, tls_expiries_keep_first, expiries);
        if (crl != NULL) {
            tls_list_crl(crl, tls_expiries_keep_first, expiries);
        }
    }
}

/* OpenSSL reads one list for each certificate. Another list of the same issuer must not hide a revocation. */
bool
tls_bundle_revokes(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        X509_REVOKED *entry = NULL;
        for (int depth = 0; depth + 1 < sk_X509_num(chain); depth++) {
            if (X509_CRL_get0_by_cert(crl, &entry, sk_X509_value(chain, depth)) == 1 &&
                X509_CRL_verify(crl, X509_get0_pubkey(sk_X509_value(chain, depth + 1))) == 1) {
                return true;
            }
        }
    }
    return false;
}

int
tls_bundle_verify(const struct tls_bundle *bundle, const struct tls_presented *peer,
    const struct wall *now, struct tls_expiries *expiries)
{
    if (bundle == NULL || bundle->store == NULL) {
        return X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    }
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int verdict = X509_V_ERR_OUT_OF_MEM;
    if (check != NULL &&
        X509_STORE_CTX_init(check, bundle->store, peer->certificate, peer->chain) == 1 &&
        X509_STORE_CTX_set_default(check, peer->is_client ? "ssl_client" : "ssl_server") == 1) {
        X509_STORE_CTX_set_depth(check, VERIFY_DEPTH);
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check), SECURITY_LEVEL);
        if (now == NULL) {
            X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        } else {
            X509_STORE_CTX_set_time(check, 0, (time_t)(now->ns / (int64_t)SEC_NS));
        }
        if (X509_verify_cert(check) == 1) {
            bool revoked = tls_bundle_revokes(bundle, X509_STORE_CTX_get0_chain(check));
            verdict = revoked ? X509_V_ERR_CERT_REVOKED : X509_V_OK;
            note_expiries(bundle, X509_STORE_CTX_get0_chain(check),
                now == NULL ? (struct wall){ .ns = INT64_MAX } : *now, expiries);
        } else if (X509_STORE_CTX_get_error(check) != X509_V_OK) {
            verdict = X509_STORE_CTX_get_error(check);
        }
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return verdict;
}
