/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_export.h - what partners tell each other of their certificates.
 *
 * An exported authority is PEM text: one authority, followed by its issuers if a partner needs that one to reach the root.
 */
#ifndef HOST_TLS_TLS_EXPORT_H
#define HOST_TLS_TLS_EXPORT_H

#include "base/buf.h"
#include "base/instant.h"
#include "base/reason.h"
#include "host/tls/tls_list.h"

struct ssl_st; /* OpenSSL's SSL */

struct tls_export {
    const char *cert_file;
    const char *key_file; /* NULL, or not readable: the leaf is found without it */
    const char *ca_file;
    struct span ca_text; /* PEM; unless it is empty, it stands for the contents of ca_file */
    /* ca_file also has authorities of partners. One of them could sign our authority, so only the direct issuer is exported. */
    bool is_shared;
    const char *federation; /* ours; NULL if the name is not needed */
    const char *pattern;    /* tls.identity; or NULL */
    struct wall now;
};

/*
 * Append the valid authority in ca_file at which the chain in cert_file ends, then its issuers in ca_file, and nothing else of
 * that file. Of several roots, the one that ends last is chosen.
 * *name is what a partner can expect: the certificate's URI of the default pattern, else its first URI or DNS name.
 * A URI of another federation is taken only if there is no other name.
 * false: *reason says why.
 */
MUST_CHECK bool tls_export_own(const struct tls_export *own, struct buf *authority,
    struct reason *name, struct reason *reason);

/* Whether the certificate's URIs name several bridges or federations. A partner's link then needs an `identity`. */
bool tls_export_is_ambiguous(const struct tls_export *own);

/* How many valid authorities with different keys in `ca_file` have no valid issuer there. 0 also if it cannot be read. */
size_t tls_export_count_roots(const char *ca_file, struct wall now);

/* If an authority's file has no certificate in PEM, set *reason to the commands that convert other forms. Otherwise *reason stays. */
void tls_export_explain_format(const char *ca_file, struct reason *reason);

/* The highest certificate of an exported authority. false: the text has none. */
MUST_CHECK bool tls_export_describe(struct span pem, struct tls_item *root);

/* Append the certificates that the peer of a session has sent, its own first. false: `out` is full, or no memory. */
MUST_CHECK bool tls_export_peer(const struct ssl_st *session, struct buf *out);

/* Whether a link that has only an exported authority trusts the result of tls_export_peer(). Dates and lists are not checked. */
bool tls_export_trusts_peer(struct span authority, struct span peer);

/* A certificate file with its key as plain PEM, the leaf first; or with `key_file` NULL all its authorities. false: *reason says why. */
MUST_CHECK bool tls_export_file(
    const char *cert_file, const char *key_file, struct buf *out, struct reason *reason);

enum tls_export_relation {
    TLS_EXPORT_UNRELATED = 0,
    TLS_EXPORT_RELATED,
    TLS_EXPORT_UNREADABLE, /* the file */
};

/* Whether a certificate of an exported authority has the key of one in `ca_file`, has issued one there, or is issued by one. */
enum tls_export_relation tls_export_relate(struct span authority, const char *ca_file);

/* Whether `key_file` has the key of the root with which an exported authority ends. */
bool tls_export_has_root_key(struct span authority, const char *key_file);

/* Append the lowest authority in `ca_file`, then its issuers there. false: *reason says why. */
MUST_CHECK bool tls_export_authority(
    const char *ca_file, struct wall now, struct buf *authority, struct reason *reason);

/*
 * Append a partner's exported authority, encoded anew and with the root first. A certificate that has not issued the one
 * before it is dropped, with all that follows. false: the first is not an authority's, or has expired.
 */
MUST_CHECK bool tls_export_far(struct span pem, struct wall now, struct buf *authority);

#endif
