/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crls.c - see tls_crls.h. */
#include "host/tls/tls_crls.h"

#include <string.h>

#include <openssl/x509v3.h>

#include "host/tls/tls_crl_scope.h"

static bool
is_valid(const struct tls_item *item, struct wall now)
{
    return item->start.ns <= now.ns && now.ns < item->end.ns;
}

bool
tls_crls_is_signed_by(const struct tls_bundle *bundle, int index, EVP_PKEY *key)
{
    struct tls_crl_summary *summary = &bundle->summaries[index];
    if (key != NULL && summary->signer != NULL && EVP_PKEY_eq(summary->signer, key) == 1) {
        return true;
    }
    if (key == NULL || (summary->wrong_key != NULL && EVP_PKEY_eq(summary->wrong_key, key) == 1)) {
        return false;
    }
    bool is_signed = X509_CRL_verify(sk_X509_CRL_value(bundle->crls, index), key) == 1;
    EVP_PKEY **known = is_signed ? &summary->signer : &summary->wrong_key;
    EVP_PKEY_free(*known);
    *known = EVP_PKEY_up_ref(key) == 1 ? key : NULL;
    return is_signed;
}

enum tls_key_match
tls_crls_match_key(const X509_CRL *crl, const ASN1_OCTET_STRING *key_id)
{
    AUTHORITY_KEYID *named = X509_CRL_get_ext_d2i(crl, NID_authority_key_identifier, NULL, NULL);
    enum tls_key_match match = TLS_KEY_UNKNOWN;
    if (named != NULL && named->keyid != NULL && key_id != NULL) {
        match = ASN1_OCTET_STRING_cmp(named->keyid, key_id) == 0 ? TLS_KEY_SAME : TLS_KEY_OTHER;
    }
    AUTHORITY_KEYID_free(named);
    return match;
}

/* Whether OpenSSL prefers list `a` to list `b`, which have both begun: a valid one comes first, and then the newer one. */
static bool
is_preferred(const struct tls_item *a, const struct tls_item *b, struct wall now)
{
    return is_valid(a, now) != is_valid(b, now) ? is_valid(a, now) : a->start.ns > b->start.ns;
}

/* Whether both lists name their issuer's key, and the identifiers differ. */
static bool
name_other_keys(const X509_CRL *a, const X509_CRL *b)
{
    AUTHORITY_KEYID *of_a = X509_CRL_get_ext_d2i(a, NID_authority_key_identifier, NULL, NULL);
    bool differ = of_a != NULL && tls_crls_match_key(b, of_a->keyid) == TLS_KEY_OTHER;
    AUTHORITY_KEYID_free(of_a);
    return differ;
}

int
tls_crls_find(const struct tls_bundle *bundle, const X509_NAME *issuer, EVP_PKEY *key,
    const X509_CRL *like, struct wall now)
{
    int best = -1;
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        const struct tls_item *item = &bundle->summaries[i].item;
        const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        if (X509_NAME_cmp(X509_CRL_get_issuer(crl), issuer) == 0 && item->start.ns <= now.ns &&
            (like == NULL || !tls_crl_scope_differs(like, crl)) &&
            (best < 0 || is_preferred(item, &bundle->summaries[best].item, now)) &&
            (key != NULL ? tls_crls_is_signed_by(bundle, i, key)
                         : like == NULL || !name_other_keys(like, crl))) {
            best = i;
        }
    }
    return best;
}

bool
tls_crls_is_awaited(const struct tls_bundle *bundle, int index, struct wall now)
{
    if (bundle->summaries[index].item.start.ns <= now.ns) {
        return false;
    }
    const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, index);
    int present =
        tls_crls_find(bundle, X509_CRL_get_issuer(crl), bundle->summaries[index].signer, crl, now);
    return present < 0 || bundle->summaries[present].item.end.ns <= now.ns;
}

/* ---- The lists for a certificate ---- */

/* Whether list `i` of `a` and list `j` of `b` are of one issuer and key, as far as that is known. */
static bool
are_of_one_issuer(const struct tls_bundle *a, int i, const struct tls_bundle *b, int j)
{
    const X509_CRL *of_a = sk_X509_CRL_value(a->crls, i);
    const X509_CRL *of_b = sk_X509_CRL_value(b->crls, j);
    if (X509_NAME_cmp(X509_CRL_get_issuer(of_a), X509_CRL_get_issuer(of_b)) != 0) {
        return false;
    }
    return a->summaries[i].signer != NULL   ? tls_crls_is_signed_by(b, j, a->summaries[i].signer)
           : b->summaries[j].signer != NULL ? tls_crls_is_signed_by(a, i, b->summaries[j].signer)
                                            : !name_other_keys(of_a, of_b);
}

static bool
is_list_for(const struct tls_bundle *bundle, int index, const X509_NAME *issuer, X509 *certificate)
{
    const X509_CRL *crl = sk_X509_CRL_value(bundle->crls, index);
    return X509_NAME_cmp(X509_CRL_get_issuer(crl), issuer) == 0 &&
           (certificate == NULL || tls_crl_scope_covers(crl, certificate));
}

/*
 * A stand-in yields to a valid list of the file for `certificate`, and a list that has not begun yields to any valid one. OpenSSL
 * ranks the scope above the dates.
 */
static bool
has_yielded(const struct tls_bundle *bundle, int index, X509 *certificate)
{
    const X509_NAME *issuer = X509_CRL_get_issuer(sk_X509_CRL_value(bundle->crls, index));
    struct wall now = tls_files_now();
    bool is_future = bundle->summaries[index].item.start.ns > now.ns;
    bool can_yield = is_future || bundle->summaries[index].is_stand_in;
    for (int i = 0; can_yield && i < sk_X509_CRL_num(bundle->crls); i++) {
        if ((is_future || !bundle->summaries[i].is_stand_in) &&
            is_valid(&bundle->summaries[i].item, now) &&
            is_list_for(bundle, i, issuer, certificate) &&
            are_of_one_issuer(bundle, index, bundle, i)) {
            return true;
        }
    }
    return false;
}

/* The lists of `issuer` that cover `certificate`; NULL: all of that issuer. The result is NULL without memory. */
static STACK_OF(X509_CRL) *
    collect_lists(const struct tls_bundle *bundle, const X509_NAME *issuer, X509 *certificate)
{
    STACK_OF(X509_CRL) *lists = sk_X509_CRL_new_reserve(NULL, sk_X509_CRL_num(bundle->crls));
    for (int i = 0; lists != NULL && i < sk_X509_CRL_num(bundle->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(bundle->crls, i);
        if (is_list_for(bundle, i, issuer, certificate) && !has_yielded(bundle, i, certificate)) {
            CHECK(X509_CRL_up_ref(crl) == 1 && sk_X509_CRL_push(lists, crl) > 0);
        }
    }
    return lists;
}

STACK_OF(X509_CRL) * tls_crls_offer(const X509_STORE_CTX *check, const X509_NAME *issuer)
{
    const struct tls_bundle *bundle = X509_STORE_get_ex_data(X509_STORE_CTX_get0_store(check), 0);
    X509 *certificate = X509_STORE_CTX_get_current_cert(check);
    STACK_OF(X509_CRL) *lists =
        X509_self_signed(certificate, 0) == 1 ? NULL : collect_lists(bundle, issuer, certificate);
    if (sk_X509_CRL_num(lists) > 0) {
        return lists;
    }
    sk_X509_CRL_free(lists);
    return collect_lists(bundle, issuer, NULL);
}

static bool
is_removal(const X509_REVOKED *entry)
{
    ASN1_ENUMERATED *code = X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, NULL, NULL);
    bool removes = code != NULL && ASN1_ENUMERATED_get(code) == CRL_REASON_REMOVE_FROM_CRL;
    ASN1_ENUMERATED_free(code);
    return removes;
}

bool
tls_crls_revokes(X509_CRL *crl, X509 *certificate)
{
    X509_REVOKED *first = NULL;
    int found = X509_CRL_get0_by_cert(crl, &first, certificate);
    STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(crl);
    /* 2: OpenSSL has stopped at a removal, although another entry may have the serial too. */
    for (int i = 0; found == 2 && i < sk_X509_REVOKED_num(entries); i++) {
        const X509_REVOKED *entry = sk_X509_REVOKED_value(entries, i);
        if (ASN1_INTEGER_cmp(
                X509_REVOKED_get0_serialNumber(entry), X509_get0_serialNumber(certificate)) == 0 &&
            !is_removal(entry)) {
            return true;
        }
    }
    return found == 1;
}

/* ---- Lists of an earlier file ---- */

void
tls_crls_clear_summary(struct tls_crl_summary *summary)
{
    X509_CRL_free(summary->dates);
    EVP_PKEY_free(summary->signer);
    EVP_PKEY_free(summary->wrong_key);
}

/* Append a list of `previous`. false: no memory, and nothing has changed. */
static bool
add_stand_in(struct tls_bundle *bundle, const struct tls_bundle *previous, int index)
{
    X509_CRL *crl = sk_X509_CRL_value(previous->crls, index);
    struct tls_crl_summary summary = previous->summaries[index];
    size_t count = (size_t)sk_X509_CRL_num(bundle->crls);
    struct tls_crl_summary *summaries =
        OPENSSL_realloc(bundle->summaries, (count + 1) * sizeof(summary));
    bundle->summaries = summaries != NULL ? summaries : bundle->summaries;
    if (summaries == NULL || sk_X509_CRL_push(bundle->crls, crl) <= 0) {
        return false;
    }
    CHECK(X509_CRL_up_ref(crl) == 1 && X509_CRL_up_ref(summary.dates) == 1);
    CHECK(summary.signer == NULL || EVP_PKEY_up_ref(summary.signer) == 1);
    summary.wrong_key = NULL;
    summary.is_stand_in = true;
    summaries[count] = summary;
    return true;
}

static bool
has_list(const struct tls_bundle *bundle, const struct tls_item *list)
{
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        if (strcmp(bundle->summaries[i].item.fingerprint, list->fingerprint) == 0) {
            return true;
        }
    }
    return false;
}

bool
tls_crls_copy(struct tls_bundle *bundle, const struct tls_bundle *from)
{
    bundle->crls = bundle->crls != NULL ? bundle->crls : sk_X509_CRL_new_null();
    for (int i = 0; bundle->crls != NULL && i < sk_X509_CRL_num(from->crls); i++) {
        if (has_list(bundle, &from->summaries[i].item)) {
            continue;
        }
        if (!add_stand_in(bundle, from, i)) {
            return false;
        }
        bundle->summaries[sk_X509_CRL_num(bundle->crls) - 1].is_stand_in =
            from->summaries[i].is_stand_in;
    }
    return bundle->crls != NULL;
}

/*
 * Whether the list `old` of `previous` stays: a list of its issuer is awaited, and no valid one in the file succeeds it. Any of
 * them succeeds an expired list.
 */
static bool
must_stand_in(
    const struct tls_bundle *bundle, const struct tls_bundle *previous, int old, struct wall now)
{
    const X509_CRL *crl = sk_X509_CRL_value(previous->crls, old);
    const struct tls_item *item = &previous->summaries[old].item;
    bool is_needed = false;
    for (int i = 0; i < sk_X509_CRL_num(bundle->crls); i++) {
        const struct tls_crl_summary *summary = &bundle->summaries[i];
        if (summary->is_stand_in || !are_of_one_issuer(bundle, i, previous, old)) {
            continue;
        }
        if (is_valid(&summary->item, now) &&
            (!is_valid(item, now) ||
                tls_crl_scope_is_same(crl, sk_X509_CRL_value(bundle->crls, i)))) {
            return false;
        }
        is_needed = is_needed || summary->is_awaited;
    }
    return is_needed && item->start.ns <= now.ns && !has_list(bundle, item);
}

bool
tls_crls_inherit(struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now)
{
    int count = sk_X509_CRL_num(bundle->crls);
    bool changed = false;
    for (int i = 0; i < count; i++) {
        bundle->summaries[i].is_awaited = tls_crls_is_awaited(bundle, i, now);
    }
    for (int old = 0; old < sk_X509_CRL_num(previous->crls); old++) {
        changed |= must_stand_in(bundle, previous, old, now) && add_stand_in(bundle, previous, old);
    }
    return changed;
}

void
tls_crls_inherit_refusals(
    struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now)
{
    for (int before = 0; before < sk_X509_CRL_num(previous->crls); before++) {
        const struct tls_crl_summary *known = &previous->summaries[before];
        const X509_CRL *crl = sk_X509_CRL_value(previous->crls, before);
        int newest = known->has_refused
                         ? tls_crls_find(bundle, X509_CRL_get_issuer(crl), known->signer, crl, now)
                         : -1;
        if (newest >= 0 && bundle->summaries[newest].item.end.ns <= now.ns) {
            bundle->summaries[newest].has_refused = true;
        }
    }
}
