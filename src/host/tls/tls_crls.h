/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crls.h - which revocation lists of a bundle are in use, and which stay from an earlier file. For host/tls only. */
#ifndef HOST_TLS_TLS_CRLS_H
#define HOST_TLS_TLS_CRLS_H

#include "host/tls/tls_bundle.h"

enum tls_key_match {
    TLS_KEY_UNKNOWN = 0, /* one of the two identifiers is absent */
    TLS_KEY_SAME,
    TLS_KEY_OTHER,
};

/* Whether `key` has signed the list at `index`. The result is remembered, since the check hashes the whole list. */
bool tls_crls_is_signed_by(const struct tls_bundle *bundle, int index, EVP_PKEY *key);

/* Compare the identifier of the key that the list names with `key_id`, which may be NULL. */
enum tls_key_match tls_crls_match_key(const X509_CRL *crl, const ASN1_OCTET_STRING *key_id);

/*
 * The index of the list of this issuer that is in use. -1: none has begun. With `like`, lists of another scope do not count;
 * if `key` is NULL, `like` also tells apart issuers of one name, as far as it can.
 */
int tls_crls_find(const struct tls_bundle *bundle, const X509_NAME *issuer, EVP_PKEY *key,
    const X509_CRL *like, struct wall now);

/* Whether the list at `index` has not begun, and the bundle has no valid list of its issuer meanwhile. */
bool tls_crls_is_awaited(const struct tls_bundle *bundle, int index, struct wall now);

/*
 * The lists from which OpenSSL chooses. It would prefer a newer list of another scope to one that covers the certificate by
 * implication. It gets all lists for a root, whose scope is waived, and if none covers the certificate, so that it names that cause.
 */
STACK_OF(X509_CRL) * tls_crls_offer(const X509_STORE_CTX *check, const X509_NAME *issuer);

void tls_crls_clear_summary(struct tls_crl_summary *summary);

/* All earlier lists of an issuer stay while one is awaited, since each may revoke or cover other certificates. Returns whether any stays. */
bool tls_crls_inherit(
    struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now);

/* Keep `has_refused` of each list that has no successor, so that a reload of other files does not end its alert. */
void tls_crls_inherit_refusals(
    struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now);

/* Whether the list has an entry for the certificate with another reason than removeFromCRL. Its signature is not checked. */
bool tls_crls_revokes(X509_CRL *crl, X509 *certificate);

/* Give a bundle the lists of `from` that it lacks. false: no memory. */
MUST_CHECK bool tls_crls_copy(struct tls_bundle *bundle, const struct tls_bundle *from);

#endif
