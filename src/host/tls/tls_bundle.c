/* SPDX-License-Identifier: Apache-2.0 */
/* tls_bundle.c - see tls_bundle.h. */
#include "host/tls/tls_bundle.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_chain.h"
#include "host/tls/tls_crl_scope.h"
#include "host/tls/tls_crls.h"

/* In bytes. A shorter serial may be a counter, which two issuers can share. */
#define RANDOM_SERIAL_SIZE_MIN 8

/* The application data of a verification. */
struct verification {
    const X509 *waived;        /* the certificate whose list covers it only by implication */
    bool is_any_list_enough;   /* OpenSSL has checked the root against a list of another scope */
    struct tls_expiries lists; /* of the lists that OpenSSL has used, the one that ends first */
};

/*
 * Waives OpenSSL's demand for a matching list where none can exist: for the trust anchor, and where tls_crl_scope_is_implied() holds. OpenSSL
 * still checks that list, and then reports it as missing.
 */
static int
waive_list(int good, X509_STORE_CTX *check)
{
    int error = X509_STORE_CTX_get_error(check);
    if (good != 0 ||
        (error != X509_V_ERR_UNABLE_TO_GET_CRL && error != X509_V_ERR_DIFFERENT_CRL_SCOPE)) {
        return good;
    }
    struct verification *work = X509_STORE_CTX_get_app_data(check);
    int last = sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1;
    X509 *certificate = X509_STORE_CTX_get_current_cert(check);
    bool is_anchor = X509_STORE_CTX_get_error_depth(check) == last &&
                     (last > 0 || (X509_get_extension_flags(certificate) & EXFLAG_SS) == 0);
    if (error == X509_V_ERR_DIFFERENT_CRL_SCOPE &&
        tls_crl_scope_is_implied(X509_STORE_CTX_get0_current_crl(check), certificate)) {
        work->waived = certificate;
    }
    work->is_any_list_enough = is_anchor;
    if (!is_anchor && work->waived != certificate) {
        return 0;
    }
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
}

/* ---- Signatures of lists ---- */

static int
waive_signature(int good, X509_STORE_CTX *check)
{
    if (good == 0 && X509_STORE_CTX_get_error(check) == X509_V_ERR_CRL_SIGNATURE_FAILURE) {
        X509_STORE_CTX_set_error(check, X509_V_OK);
        return 1;
    }
    return waive_list(good, check);
}

/*
 * OpenSSL's check of a list, without hashing the list again. If tls_crls_is_signed_by() holds, OpenSSL gets the list's dates in its
 * place, and their missing signature is waived. OpenSSL still chooses the list, and checks its scope and entries.
 */
static int
check_list(X509_STORE_CTX *check, X509_CRL *crl)
{
    const struct tls_bundle *bundle = X509_STORE_get_ex_data(X509_STORE_CTX_get0_store(check), 0);
    const X509 *issuer = X509_STORE_CTX_get0_current_issuer(check);
    /* The issuer of a trusted intermediate authority is unknown, so its list cannot be verified. It can only revoke. */
    if (X509_STORE_CTX_get_error_depth(check) ==
            sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1 &&
        X509_self_signed(X509_STORE_CTX_get_current_cert(check), 0) != 1) {
        return 1;
    }
    int index = sk_X509_CRL_find(bundle->crls, crl);
    bool is_signed = index >= 0 && issuer != NULL &&
                     tls_crls_is_signed_by(bundle, index, X509_get0_pubkey(issuer));
    struct verification *work = X509_STORE_CTX_get_app_data(check);
    work->is_any_list_enough = false;
    X509_STORE_CTX_set_verify_cb(check, is_signed ? waive_signature : waive_list);
    int good = bundle->openssl_check_crl(check, is_signed ? bundle->summaries[index].dates : crl);
    X509_STORE_CTX_set_verify_cb(check, waive_list);
    if (good == 0 && is_signed && X509_STORE_CTX_get_error(check) == X509_V_ERR_CRL_HAS_EXPIRED) {
        bundle->summaries[index].has_refused = true;
    }
    if (is_signed && !work->is_any_list_enough) {
        tls_expiries_keep_first(&work->lists, &bundle->summaries[index].item);
    }
    return good;
}

/* NULL: no memory. */
static X509_STORE_CTX_check_crl_fn
find_openssl_check(void)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    X509_STORE_CTX_check_crl_fn found =
        check != NULL && X509_STORE_CTX_init(check, NULL, NULL, NULL) == 1
            ? X509_STORE_CTX_get_check_crl(check)
            : NULL;
    X509_STORE_CTX_free(check);
    return found;
}

/* Authorities of two partners may have one name. NULL: the issuer is an intermediate one that peers send. */
static EVP_PKEY *
find_signing_key(const struct tls_bundle *bundle, int index)
{
    const X509_NAME *issuer = X509_CRL_get_issuer(sk_X509_CRL_value(bundle->crls, index));
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        X509 *authority = sk_X509_value(bundle->authorities, i);
        if (X509_NAME_cmp(X509_get_subject_name(authority), issuer) == 0 &&
            tls_crls_is_signed_by(bundle, index, X509_get0_pubkey(authority))) {
            return X509_get0_pubkey(authority);
        }
    }
    return NULL;
}

/* Whether the list names the key of `issuer` by its identifier. */
static bool
names_key_of(const X509_CRL *crl, X509 *issuer)
{
    return tls_crls_match_key(crl, X509_get0_subject_key_id(issuer)) == TLS_KEY_SAME;
}

/* Whether a list names the key of an issuer in `chain`, and that key has not signed it. It may have revoked more than it says now. */
static bool
has_damaged_list(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        for (int depth = 1; depth < sk_X509_num(chain); depth++) {
            X509 *issuer = sk_X509_value(chain, depth);
            if (names_key_of(sk_X509_CRL_value(bundle->crls, i), issuer) &&
                !tls_crls_is_signed_by(bundle, i, X509_get0_pubkey(issuer))) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the list at `index`, which no known key has signed, seems to be a current one of `authority`. An older one may be of a retired key. */
static bool
seems_current_list_of(const struct tls_bundle *bundle, int index, X509 *authority)
{
    const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, index);
    const X509_NAME *name = X509_get_subject_name(authority);
    if (X509_CRL_get_ext_by_NID(crl, NID_authority_key_identifier, -1) >= 0) {
        return names_key_of(crl, authority);
    }
    if (X509_NAME_cmp(name, X509_CRL_get_issuer(crl)) != 0) {
        return false;
    }
    int newest = tls_crls_find(bundle, name, X509_get0_pubkey(authority), NULL, tls_files_now());
    return newest < 0 ||
           bundle->summaries[newest].item.start.ns <= bundle->summaries[index].item.start.ns;
}

/* Whether a current list of an authority in the file has a wrong signature. */
static bool
has_wrong_signature(const struct tls_bundle *bundle)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        for (int j = 0; bundle->summaries[i].signer == NULL && j < sk_X509_num(bundle->authorities);
             j++) {
            if (seems_current_list_of(bundle, i, sk_X509_value(bundle->authorities, j))) {
                return true;
            }
        }
    }
    return false;
}

static void
copy_item(void *copy, const struct tls_item *item)
{
    *(struct tls_item *)copy = *item;
}

/* Do the slow work on each list while the file is read, which is not on the loop. false: no memory. */
static bool
prepare_lists(struct tls_bundle *bundle)
{
    bundle->openssl_check_crl = find_openssl_check();
    bundle->summaries =
        OPENSSL_zalloc((size_t)sk_X509_CRL_num(bundle->crls) * sizeof(*bundle->summaries));
    bool done = bundle->summaries != NULL && bundle->openssl_check_crl != NULL;
    for (int i = 0; done && i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        const ASN1_TIME *next = X509_CRL_get0_nextUpdate(crl);
        X509_CRL *dates = X509_CRL_new();
        bundle->summaries[i].dates = dates;
        done = dates != NULL &&
               X509_CRL_set1_lastUpdate(dates, X509_CRL_get0_lastUpdate(crl)) == 1 &&
               (next == NULL || X509_CRL_set1_nextUpdate(dates, next) == 1);
        tls_list_crl(crl, copy_item, &bundle->summaries[i].item);
        (void)find_signing_key(bundle, i);
        /* Otherwise the first lookup would sort them. */
        sk_X509_REVOKED_sort(X509_CRL_get_REVOKED(crl));
    }
    ERR_clear_error();
    return done;
}

void
tls_bundle_list(const struct tls_bundle *bundle, tls_visit visit, void *owner)
{
    tls_list_all(bundle->authorities, NULL, visit, owner);
    for (int i = 0; bundle->summaries != NULL && i < sk_X509_CRL_num(bundle->crls); i++) {
        visit(owner, &bundle->summaries[i].item);
    }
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

/* Whether an authority in the file has `name` as its subject or its issuer, whichever `name_of` gives. */
static bool
has_authority(
    const struct tls_bundle *bundle, X509_NAME *(*name_of)(const X509 *), const X509_NAME *name)
{
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        if (X509_NAME_cmp(name_of(sk_X509_value(bundle->authorities, i)), name) == 0) {
            return true;
        }
    }
    return false;
}

/* The last list of each level counts, since the file may still have the expired list of a replaced authority. */
static struct tls_expiry
find_needed_list(const struct tls_bundle *bundle)
{
    struct tls_expiries roots = { 0 };
    struct tls_expiries issuers = { 0 };
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        const X509_NAME *issuer = X509_CRL_get_issuer(sk_X509_CRL_value(bundle->crls, i));
        bool is_of_root = has_authority(bundle, X509_get_issuer_name, issuer);
        /* No handshake needs the list of a root that the file leaves out. */
        if (!is_of_root || has_authority(bundle, X509_get_subject_name, issuer)) {
            tls_expiries_keep_last(is_of_root ? &roots : &issuers, &bundle->summaries[i].item);
        }
    }
    const struct tls_expiries *first =
        tls_expiries_end(&issuers).ns < tls_expiries_end(&roots).ns ? &issuers : &roots;
    struct tls_expiry list = first->of[TLS_ITEM_REVOCATIONS];
    list.of_authority_file = true;
    return list;
}

struct tls_expiry
tls_bundle_refusing_list(const struct tls_bundle *bundle)
{
    struct tls_expiries refusing = { 0 };
    for (int i = 0; bundle->store != NULL && i < sk_X509_CRL_num(bundle->crls); i++) {
        if (bundle->summaries[i].has_refused) {
            tls_expiries_keep_first(&refusing, &bundle->summaries[i].item);
        }
    }
    struct tls_expiry list = refusing.of[TLS_ITEM_REVOCATIONS];
    list.of_authority_file = true;
    return list;
}

/* Fill in the digest and the dates. Returns whether a certificate is not an authority's. */
static bool
summarize_all(struct tls_bundle *bundle, struct wall now)
{
    struct summary summary = { .bundle = bundle, .now = now };
    memset(bundle->digest, 0, sizeof(bundle->digest));
    tls_bundle_list(bundle, summarize, &summary);
    bundle->needed_list = find_needed_list(bundle);
    return summary.has_leaf;
}

static void
build_store(struct tls_bundle *bundle)
{
    X509_STORE_free(bundle->store);
    bundle->store = X509_STORE_new();
    bool done = bundle->store != NULL && tls_files_trust(bundle->store, bundle->authorities) &&
                X509_STORE_set_ex_data(bundle->store, 0, bundle) == 1;
    if (!done) {
        bundle->cause = CONN_CAUSE_NO_MEMORY;
        reason_set(&bundle->fault, "out of memory for authorities and revocation lists");
        X509_STORE_free(bundle->store);
        bundle->store = NULL;
    } else if (bundle->crls != NULL) {
        (void)X509_STORE_set_flags(
            bundle->store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
        X509_STORE_set_verify_cb(bundle->store, waive_list);
        X509_STORE_set_lookup_crls(bundle->store, tls_crls_offer);
        X509_STORE_set_check_crl(bundle->store, check_list);
    }
}

static bool
is_expired_in_use(const struct tls_bundle *bundle, int index, struct wall now)
{
    const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, index);
    return bundle->summaries[index].item.end.ns <= now.ns &&
           tls_crls_find(bundle, X509_CRL_get_issuer(crl), NULL, crl, now) == index;
}

/* Set `warning` for a list with a wrong signature, for one that has not begun and has no valid predecessor in the file, or for an expired one of siblings. */
static void
warn_of_lists(struct tls_bundle *bundle, const char *crl_file, struct wall now)
{
    char text[32];
    bundle->has_wrong_signature = has_wrong_signature(bundle);
    if (bundle->has_wrong_signature) {
        reason_set(&bundle->warning,
            "revocation list %s has a list whose signature is not that of its authority; fetch it "
            "again, or remove it if that key is retired",
            crl_file);
    }
    for (int i = 0; bundle->warning.text[0] == '\0' && i < sk_X509_CRL_num(bundle->crls); i++) {
        if (tls_crls_is_awaited(bundle, i, now)) {
            reason_set(&bundle->warning,
                "revocation list %s is not valid before %s; until then a running bridge keeps its "
                "earlier list, if any, but a restart may shut that issuer out",
                crl_file, tls_files_show_time(bundle->summaries[i].item.start, text));
        } else if (bundle->authorities == NULL && is_expired_in_use(bundle, i, now)) {
            reason_set(&bundle->warning,
                "revocation list %s has expired on %s, but its entries still apply to siblings; "
                "fetch the "
                "authority's new one",
                crl_file, tls_files_show_time(bundle->summaries[i].item.end, text));
        }
    }
    ERR_clear_error();
}

static bool
has_begun(const X509 *certificate, struct wall now)
{
    return tls_files_time(X509_get0_notBefore(certificate)).ns <= now.ns;
}

/* Begin `warning` with a note if no authority is valid, and one begins later. */
static void
warn_of_start(struct tls_bundle *bundle, const char *ca_file, struct wall now)
{
    char text[32];
    struct wall first = { .ns = INT64_MAX };
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        const X509 *authority = sk_X509_value(bundle->authorities, i);
        struct wall start = tls_files_time(X509_get0_notBefore(authority));
        first = start.ns < first.ns && !tls_chain_has_expired(authority, now) ? start : first;
    }
    /* A caller that ignores dates passes the time 0. */
    if (now.ns > 0 && first.ns > now.ns && first.ns != INT64_MAX) {
        const struct reason others = bundle->warning;
        reason_set(&bundle->warning, "authority file %s has no valid authority before %s%s%s",
            ca_file, tls_files_show_time(first, text), others.text[0] == '\0' ? "" : "; ",
            others.text);
    }
}

/* Add to `warning` if a part of the file has not been read. */
static void
warn_of_format(struct tls_bundle *bundle, const char *ca_file)
{
    struct reason part;
    if (!tls_files_is_read_whole(ca_file, "authority file", &part)) {
        reason_add(
            &bundle->warning, "%s%s", bundle->warning.text[0] == '\0' ? "" : "; ", part.text);
    }
}

/* NULL: no memory. */
static struct tls_bundle *
create_bundle(void)
{
    struct tls_bundle *bundle = OPENSSL_zalloc(sizeof(*bundle));
    if (bundle != NULL) {
        bundle->refs = 1;
        bundle->next_start.ns = INT64_MAX;
    }
    return bundle;
}

static void
free_lists(struct tls_bundle *bundle)
{
    for (int i = 0; bundle->summaries != NULL && i < sk_X509_CRL_num(bundle->crls); i++) {
        tls_crls_clear_summary(&bundle->summaries[i]);
    }
    OPENSSL_free(bundle->summaries);
    sk_X509_CRL_pop_free(bundle->crls, X509_CRL_free);
    bundle->summaries = NULL;
    bundle->crls = NULL;
}

struct tls_bundle *
tls_bundle_trust(STACK_OF(X509) * authorities)
{
    struct tls_bundle *bundle = create_bundle();
    if (bundle == NULL) {
        tls_files_free_certificates(authorities);
        return NULL;
    }
    bundle->authorities = authorities;
    build_store(bundle);
    return bundle;
}

struct tls_bundle *
tls_bundle_read(const char *ca_file, const char *crl_file, struct wall now)
{
    char text[32];
    struct tls_bundle *bundle = create_bundle();
    if (bundle == NULL) {
        return NULL;
    }
    if (ca_file != NULL) {
        bundle->authorities =
            tls_files_read_certificates(ca_file, "authority file", &bundle->fault);
    }
    bool has_failed = ca_file != NULL && bundle->authorities == NULL;
    bundle->cause = has_failed ? CONN_CAUSE_AUTHORITY_FILE : CONN_CAUSE_REVOCATION_LIST;
    if (!has_failed && crl_file != NULL) {
        (void)!tls_files_read_crls(crl_file, &bundle->crls, &bundle->fault);
    }
    if (bundle->crls != NULL && !prepare_lists(bundle)) {
        bundle->cause = CONN_CAUSE_NO_MEMORY;
        reason_set(&bundle->fault, "out of memory for revocation lists");
        free_lists(bundle);
    }
    if (bundle->fault.text[0] != '\0') {
        return bundle;
    }
    bool has_leaf = summarize_all(bundle, now);
    struct wall lists_end = bundle->last.of[TLS_ITEM_REVOCATIONS].end;
    if (has_leaf) {
        bundle->cause = CONN_CAUSE_AUTHORITY_FILE;
        reason_set(&bundle->fault,
            "authority file %s has a certificate that is not an authority's "
            "(CA:TRUE is missing); was it mixed up with the own certificate?",
            ca_file);
    } else if (ca_file != NULL && bundle->last.of[TLS_ITEM_AUTHORITY].end.ns <= now.ns) {
        bundle->cause = CONN_CAUSE_AUTHORITY_FILE;
        reason_set(&bundle->fault,
            "authority file %s: every certificate in it has expired; get the authority's new one",
            ca_file);
    } else if (ca_file != NULL && crl_file != NULL && lists_end.ns <= now.ns) {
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
        warn_of_lists(bundle, crl_file, now);
        if (ca_file != NULL) {
            warn_of_start(bundle, ca_file, now);
            warn_of_format(bundle, ca_file);
        }
    }
    return bundle;
}

struct tls_bundle *
tls_bundle_join(const struct tls_bundle *authorities, const struct tls_bundle *lists,
    const struct tls_bundle *refused, const char *ca_file, const char *crl_file, struct wall now)
{
    struct tls_bundle *bundle = create_bundle();
    if (bundle == NULL) {
        return NULL;
    }
    bundle->authorities = authorities == NULL ? NULL : X509_chain_up_ref(authorities->authorities);
    bundle->openssl_check_crl = lists->openssl_check_crl;
    if ((authorities == NULL || bundle->authorities != NULL) && tls_crls_copy(bundle, lists) &&
        tls_crls_copy(bundle, refused)) {
        for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
            (void)find_signing_key(bundle, i);
        }
        (void)summarize_all(bundle, now);
        build_store(bundle);
        warn_of_lists(bundle, crl_file, now);
        warn_of_start(bundle, ca_file, now);
    }
    if (bundle->store == NULL) {
        tls_bundle_unref(bundle);
        return NULL;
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
    free_lists(bundle);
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

/* Whether the file has copies of `authority`, with its name and key, that have not begun, and no valid one. */
static bool
awaits_copy(const struct tls_bundle *bundle, X509 *authority, struct wall now)
{
    bool has_future = false;
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        X509 *copy = sk_X509_value(bundle->authorities, i);
        if (X509_subject_name_cmp(copy, authority) == 0 && !tls_chain_has_expired(copy, now) &&
            X509_PUBKEY_eq(X509_get_X509_PUBKEY(copy), X509_get_X509_PUBKEY(authority)) == 1) {
            if (has_begun(copy, now)) {
                return false;
            }
            has_future = true;
        }
    }
    return has_future;
}

void
tls_bundle_inherit(struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now)
{
    if (bundle->store == NULL || previous->store == NULL) {
        return;
    }
    tls_crls_inherit_refusals(bundle, previous, now);
    if (bundle->next_start.ns == INT64_MAX) {
        return;
    }
    bool changed = false;
    for (int i = 0; i < sk_X509_num(previous->authorities); i++) {
        X509 *authority = sk_X509_value(previous->authorities, i);
        changed |= awaits_copy(bundle, authority, now) &&
                   tls_chain_is_valid_in(authority, previous->authorities, now) &&
                   X509_add_cert(bundle->authorities, authority,
                       X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP) == 1;
    }
    changed |= tls_crls_inherit(bundle, previous, now);
    if (changed) {
        (void)summarize_all(bundle, now);
        build_store(bundle);
    }
    ERR_clear_error();
}

/* ---- Verifying ---- */

static bool
is_in_a_list(const struct tls_bundle *bundle, X509 *certificate)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        if (tls_crls_revokes(sk_X509_CRL_value(bundle->crls, i), certificate)) {
            return true;
        }
    }
    return false;
}

/*
 * The trusted copy of `authority` that ends last, and that can replace it as the issuer of `issued`. OpenSSL builds a chain with the
 * first valid copy, whose end does not end the trust.
 */
static X509 *
find_last_copy(const struct tls_bundle *bundle, X509 *authority, X509 *issued, struct wall now)
{
    for (int i = 0; i < sk_X509_num(bundle->authorities); i++) {
        X509 *copy = sk_X509_value(bundle->authorities, i);
        if (tls_files_is_later_copy(copy, authority) && has_begun(copy, now) &&
            X509_check_issued(copy, issued) == X509_V_OK && !is_in_a_list(bundle, copy)) {
            authority = copy;
        }
    }
    return authority;
}

/* Add the ends of the chain's certificates. */
static void
note_expiries(const struct tls_bundle *bundle, STACK_OF(X509) * chain, struct wall now,
    struct tls_expiries *expiries)
{
    struct tls_expiries last = { 0 };
    X509 *top = sk_X509_value(chain, 0);
    tls_list_leaf(top, tls_expiries_keep_first, expiries);
    for (int i = 1; i < sk_X509_num(chain); i++) {
        top = find_last_copy(bundle, sk_X509_value(chain, i), sk_X509_value(chain, i - 1), now);
        tls_list_certificate(top, tls_expiries_keep_first, expiries);
    }
    tls_list_certificate(top, tls_expiries_keep_first, &last);
    expiries->anchor = last.of[TLS_ITEM_AUTHORITY];
}

/* Whether a list that its issuer has not signed still revokes `certificate`. It may be damaged, and a random serial is unique. */
static bool
revokes_without_signature(const struct tls_bundle *bundle, int index, const X509 *certificate)
{
    return bundle->summaries[index].signer == NULL &&
           ASN1_STRING_length(X509_get0_serialNumber(certificate)) >= RANDOM_SERIAL_SIZE_MIN;
}

/* OpenSSL reads one list for each certificate. Another list of the same issuer must not hide a revocation. */
static bool
is_revoked(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        for (int depth = 0; depth + 1 < sk_X509_num(chain); depth++) {
            X509 *certificate = sk_X509_value(chain, depth);
            if (tls_crls_revokes(crl, certificate) &&
                (tls_crls_is_signed_by(
                     bundle, i, X509_get0_pubkey(sk_X509_value(chain, depth + 1))) ||
                    revokes_without_signature(bundle, i, certificate))) {
                return true;
            }
        }
    }
    return false;
}

/* Whether a list has the last certificate of the chain. Its issuer may be unknown, so name, serial and key identifier decide. */
static bool
is_anchor_revoked(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    X509 *anchor = sk_X509_value(chain, sk_X509_num(chain) - 1);
    const ASN1_OCTET_STRING *key = X509_get0_authority_key_id(anchor);
    bool is_listed = false;
    for (int i = 0; !is_listed && i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        is_listed = tls_crls_revokes(crl, anchor) && tls_crls_match_key(crl, key) != TLS_KEY_OTHER;
    }
    return is_listed && X509_self_signed(anchor, 0) != 1;
}

static int
check_revocation(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    return is_revoked(bundle, chain) || is_anchor_revoked(bundle, chain) ? X509_V_ERR_CERT_REVOKED
           : has_damaged_list(bundle, chain) ? X509_V_ERR_CRL_SIGNATURE_FAILURE
                                             : X509_V_OK;
}

/* Whether the valid list with the name of `issuer` has no key identifier and another signer. For a link, OpenSSL finds that. */
static bool
has_unsigned_list(const struct tls_bundle *bundle, X509 *issuer)
{
    struct wall now = tls_files_now();
    int index = tls_crls_find(bundle, X509_get_subject_name(issuer), NULL, NULL, now);
    /* A list that a known key has signed is whole, also if it is that of another authority with this name. */
    return index >= 0 && bundle->summaries[index].signer == NULL &&
           bundle->summaries[index].item.end.ns > now.ns &&
           X509_CRL_get_ext_by_NID(
               sk_X509_CRL_value(bundle->crls, index), NID_authority_key_identifier, -1) < 0 &&
           !tls_crls_is_signed_by(bundle, index, X509_get0_pubkey(issuer));
}

int
tls_bundle_check_sibling(const struct tls_bundle *bundle, STACK_OF(X509) * chain)
{
    int verdict = check_revocation(bundle, chain);
    for (int depth = 1; verdict == X509_V_OK && depth < sk_X509_num(chain); depth++) {
        verdict = has_unsigned_list(bundle, sk_X509_value(chain, depth))
                      ? X509_V_ERR_CRL_SIGNATURE_FAILURE
                      : X509_V_OK;
    }
    return verdict;
}

/* Where a chain takes an issuer from, if both have it. */
enum issuer_source {
    ISSUER_FROM_FILE = 0,
    ISSUER_FROM_PEER,
};

/* `expiries` NULL: only the chain is verified, without revocation lists. */
static int
verify_chain(const struct tls_bundle *bundle, const struct tls_presented *peer,
    enum issuer_source source, const struct wall *now, struct tls_expiries *expiries)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    struct verification work = { .waived = NULL };
    int verdict = X509_V_ERR_OUT_OF_MEM;
    if (check != NULL &&
        X509_STORE_CTX_init(check, bundle->store, peer->certificate, peer->chain) == 1 &&
        X509_STORE_CTX_set_app_data(check, &work) == 1 &&
        X509_STORE_CTX_set_default(check, peer->is_client ? "ssl_client" : "ssl_server") == 1) {
        X509_STORE_CTX_set_depth(check, TLS_CHAIN_DEPTH_MAX);
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check), TLS_SECURITY_LEVEL);
        if (now == NULL) {
            X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        } else {
            X509_STORE_CTX_set_time(check, 0, (time_t)(now->ns / (int64_t)SEC_NS));
        }
        if (source == ISSUER_FROM_PEER) {
            (void)X509_VERIFY_PARAM_clear_flags(
                X509_STORE_CTX_get0_param(check), X509_V_FLAG_TRUSTED_FIRST);
        }
        if (expiries == NULL) {
            (void)X509_VERIFY_PARAM_clear_flags(X509_STORE_CTX_get0_param(check),
                X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
        }
        bool is_verified = X509_verify_cert(check) == 1;
        if (is_verified && expiries == NULL) {
            verdict = X509_V_OK;
        } else if (is_verified) {
            STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(check);
            verdict = check_revocation(bundle, chain);
            *expiries = work.lists;
            note_expiries(
                bundle, chain, now == NULL ? (struct wall){ .ns = INT64_MAX } : *now, expiries);
        } else if (X509_STORE_CTX_get_error(check) != X509_V_OK) {
            verdict = X509_STORE_CTX_get_error(check);
        }
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return verdict;
}

/* Whether `sent` has an issuing authority with the name of one in the file, and with a later end. */
static bool
has_later_issuer(const struct tls_bundle *bundle, STACK_OF(X509) * sent)
{
    for (int i = 0; i < sk_X509_num(sent); i++) {
        for (int j = 0; j < sk_X509_num(bundle->authorities); j++) {
            X509 *issuer = sk_X509_value(sent, i);
            X509 *known = sk_X509_value(bundle->authorities, j);
            if (X509_subject_name_cmp(issuer, known) == 0 && X509_self_signed(issuer, 0) != 1 &&
                ASN1_TIME_compare(X509_get0_notAfter(issuer), X509_get0_notAfter(known)) > 0) {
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
    struct tls_presented ordered = *peer;
    ordered.chain = tls_chain_order_for(peer->chain, bundle->authorities);
    if (ordered.chain == NULL) {
        return X509_V_ERR_OUT_OF_MEM;
    }
    /* Check the chain's signatures first. OpenSSL would begin with the lists, so a forged issuer could have a whole list hashed. */
    int verdict = bundle->crls == NULL
                      ? X509_V_OK
                      : verify_chain(bundle, &ordered, ISSUER_FROM_FILE, now, NULL);
    verdict = verdict == X509_V_OK ? verify_chain(bundle, &ordered, ISSUER_FROM_FILE, now, expiries)
                                   : verdict;
    /* The file's copy of an issuer must not end the trust if a trusted root has issued it again. */
    if ((verdict == X509_V_OK || verdict == X509_V_ERR_CERT_HAS_EXPIRED) &&
        has_later_issuer(bundle, ordered.chain) &&
        verify_chain(bundle, &ordered, ISSUER_FROM_PEER, now, NULL) == X509_V_OK) {
        struct tls_expiries other = { 0 };
        int of_other = verify_chain(bundle, &ordered, ISSUER_FROM_PEER, now, &other);
        if (verdict != X509_V_OK ||
            (of_other == X509_V_OK &&
                other.of[TLS_ITEM_AUTHORITY].end.ns > expiries->of[TLS_ITEM_AUTHORITY].end.ns)) {
            *expiries = other;
            verdict = of_other;
        }
    }
    sk_X509_free(ordered.chain);
    return verdict;
}
