/* SPDX-License-Identifier: Apache-2.0 */
/* tls_bundle.h - the authorities and revocation lists that one or more links trust. For host/tls only. */
#ifndef HOST_TLS_TLS_BUNDLE_H
#define HOST_TLS_TLS_BUNDLE_H

#include "core/conn_cause.h"
#include "host/tls/tls_expiry.h"
#include "host/tls/tls_files.h"

/* OpenSSL's level for links: keys and signatures of at least 112 bits. */
#define TLS_SECURITY_LEVEL 2

/* Results of a pass over a whole revocation list, stored so that a handshake does not stall the loop. */
struct tls_crl_summary {
    struct tls_item item;
    X509_CRL *dates;     /* an unsigned list with the same dates and no entries */
    EVP_PKEY *signer;    /* the key that has verified the list; NULL: none yet */
    EVP_PKEY *wrong_key; /* the last key that has failed to verify it; or NULL */
    bool
        is_awaited; /* it has not begun, and its file has no valid predecessor; set by tls_bundle_inherit() */
    bool is_stand_in; /* it comes from an earlier file, and stays until an awaited list begins */
    bool has_refused; /* a peer has been refused because the list has expired */
};

struct tls_bundle {
    size_t refs;
    X509_STORE *store; /* NULL: it trusts nobody, because of */
    struct reason fault;
    enum conn_cause cause; /* of `fault` */
    struct reason
        warning; /* about a part of a file that cannot be used, although there is a store */
    bool has_wrong_signature; /* the warning is about a signature */
    STACK_OF(X509) * authorities;
    STACK_OF(X509_CRL) * crls;         /* NULL: revocation is not checked */
    struct tls_crl_summary *summaries; /* one for each of `crls`; NULL if there are none */
    X509_STORE_CTX_check_crl_fn openssl_check_crl;
    uint8_t digest[SHA256_DIGEST_LENGTH]; /* of what is in the store */
    struct wall next_start;   /* of the items that were not valid yet; .ns == INT64_MAX: none */
    struct tls_expiries last; /* when these end, no peer can be verified any more */
    /* The last list of a root or the last of an issuing authority, whichever ends first. A chain through both needs both. */
    struct tls_expiry needed_list;
};

/*
 * `crl_file` may be NULL. Without a `ca_file`, the lists are for siblings, and their expiry is no fault. Otherwise an item that has expired concerns only the peers that depend on it; it is a fault only if all of its
 * file have. NULL: no memory.
 */
MUST_CHECK struct tls_bundle *tls_bundle_read(
    const char *ca_file, const char *crl_file, struct wall now);

/* A bundle without lists, which takes over `authorities`. NULL: no memory. */
MUST_CHECK struct tls_bundle *tls_bundle_trust(STACK_OF(X509) * authorities);

/*
 * A bundle with the authorities of one and the lists of another, which came from these files. Both have a store; `authorities` is NULL for siblings.
 * It also gets what could be read of the lists of `refused`, so that a fault elsewhere in their file delays no revocation. NULL: no memory.
 */
MUST_CHECK struct tls_bundle *tls_bundle_join(const struct tls_bundle *authorities,
    const struct tls_bundle *lists, const struct tls_bundle *refused, const char *ca_file,
    const char *crl_file, struct wall now);

struct tls_bundle *tls_bundle_ref(struct tls_bundle *bundle);
/* NULL is allowed. */
void tls_bundle_unref(struct tls_bundle *bundle);

/* Let items of `previous`, which came from the same files, stand in for those that are not valid yet, and keep `has_refused`. Before first use. */
void tls_bundle_inherit(
    struct tls_bundle *bundle, const struct tls_bundle *previous, struct wall now);

/* Visit the authorities and the revocation lists. */
void tls_bundle_list(const struct tls_bundle *bundle, tls_visit visit, void *owner);

/* The list whose expiry has refused a peer, and of several the one that ended first. `end` is 0 if there is none. */
struct tls_expiry tls_bundle_refusing_list(const struct tls_bundle *bundle);

/* Whether both trust the same. NULL is allowed. */
bool tls_bundle_same(const struct tls_bundle *a, const struct tls_bundle *b);

/* Authorities that no other one in the bundle has issued. */
size_t tls_bundle_root_count(const struct tls_bundle *bundle);

/*
 * X509_V_OK, unless a list has a certificate of this verified chain, the last one included, or the list of one of its issuers
 * is damaged. No list is required, and an expired one still revokes.
 */
MUST_CHECK int tls_bundle_check_sibling(const struct tls_bundle *bundle, STACK_OF(X509) * chain);

/* What a peer has presented. */
struct tls_presented {
    X509 *certificate;
    STACK_OF(X509) * chain;
    bool is_client;
};

/*
 * Verify at `now`; NULL: ignore all dates. X509_V_OK: *expiries has what ends first in the verified chain and among its
 * revocation lists. Otherwise OpenSSL's error code.
 */
MUST_CHECK int tls_bundle_verify(const struct tls_bundle *bundle, const struct tls_presented *peer,
    const struct wall *now, struct tls_expiries *expiries);

#endif
