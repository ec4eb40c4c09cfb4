/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_chain.h - a certificate file with its key. All programs read such files here, so they agree on the leaf and its chain.
 *
 * The certificates may be in any order, and the file may hold duplicates, expired copies and a successor. For host/tls only.
 */
#ifndef HOST_TLS_TLS_CHAIN_H
#define HOST_TLS_TLS_CHAIN_H

#include "host/tls/tls_files.h"

/* As OpenSSL's security level 2, by which a link verifies its peer. */
#define TLS_SECURITY_BITS_MIN 112
#define TLS_CHAIN_STRENGTH                                                                         \
    "keys need the strength of RSA with 2048 bits, and signatures that of SHA-256"

struct tls_chain_files {
    const char *cert_file;
    const char *key_file; /* NULL: the leaf is a certificate that has issued no other in the file */
    bool key_is_optional; /* a key file that cannot be read counts as NULL */
    bool is_authority;    /* changes the wording of errors; a key that is required may be a pipe */
};

struct tls_chain {
    struct tls_chain_files files;
    EVP_PKEY *key; /* NULL: it was not read */
    X509 *leaf;    /* the first of `certificates` */
    /*
     * All of the file. The first `path_count` are the leaf, its issuer, that one's issuer and so on. Up to `useful_count`
     * follow valid authorities of other paths, such as cross-signed ones. Peers have no use for the rest.
     */
    STACK_OF(X509) * certificates;
    int path_count;
    int useful_count;
};

/*
 * Of several certificates for the key, the leaf is the valid one that ends last; else one that is not valid yet; else an
 * expired one. A provisional one is the last of its group. false: *reason names the file, what is wrong and what to do. tls_chain_destroy() follows in both cases.
 */
MUST_CHECK bool tls_chain_read(struct tls_chain *chain, const struct tls_chain_files *files,
    struct wall now, struct reason *reason);

void tls_chain_destroy(struct tls_chain *chain);

/* How many certificates a link sends. A root that follows the leaf is there for tls_sibling.c; partners have no use for it. */
int tls_chain_count_for_links(const struct tls_chain *chain);

/* Make the leaf and the key those of `context`, which then sends the first `count` certificates. false: *reason and OpenSSL's queue say why. */
MUST_CHECK bool tls_chain_use(
    const struct tls_chain *chain, int count, SSL_CTX *context, struct reason *reason);

/* Whether another certificate in `list` has the same key, and is used in its place. */
bool tls_chain_is_superseded(X509 *certificate, STACK_OF(X509) * list, struct wall now);

bool tls_chain_has_expired(const X509 *certificate, struct wall now);

/* Whether `mpregctl init` has issued it, to stand in until an authority signs the request. */
bool tls_chain_is_provisional(const X509 *certificate);

/* The issuer of `certificate` in `candidates`: a valid one before others, then a root, then the first or its last copy. NULL: there is none. */
X509 *tls_chain_find_issuer(X509 *certificate, STACK_OF(X509) * candidates, struct wall now);

/* Whether `authority` is valid, and so are its issuers in `list`. Taken out of the list without an invalid issuer, it would become a trust anchor. */
bool tls_chain_is_valid_in(X509 *authority, STACK_OF(X509) * list, struct wall now);

/*
 * A copy of the list `sent`, which may be NULL, in which the certificates that lead to a valid one of `trusted` come first. OpenSSL follows
 * only the first issuer that fits, and that may be a version under another root. The order grants no trust, so signatures are not
 * checked. Free the copy with sk_X509_free(). NULL: no memory.
 */
MUST_CHECK STACK_OF(X509) * tls_chain_order_for(STACK_OF(X509) * sent, STACK_OF(X509) * trusted);

#endif
