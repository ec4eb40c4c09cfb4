/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_export.h - what partners tell each other of their certificates.
 *
 * An exported authority is PEM text: one authority, followed by its issuers if a partner needs that one to reach the root.
 * Releases before 0.5.0 read only the first certificate, which is enough to verify the present leaf.
 */
#ifndef HOST_TLS_TLS_EXPORT_H
#define HOST_TLS_TLS_EXPORT_H

#include "base/buf.h"
#include "base/instant.h"
#include "base/reason.h"

struct tls_export {
    const char *cert_file;
    const char *key_file; /* NULL, or not readable: the leaf is found without it */
    const char *ca_file;
    /* ca_file also has authorities of partners. One of them could sign our authority, so only the direct issuer is exported. */
    bool is_shared;
    struct wall now;
};

/* Whether the certificate can be used for links, as far as its own files show. false: *reason says why not. */
MUST_CHECK bool tls_export_check(
    const struct tls_export *own, bool needs_key, struct reason *reason);

/*
 * Append the valid authority in ca_file at which the chain in cert_file ends, then its issuers in ca_file, and nothing else of
 * that file. *name is what a partner can expect: the certificate's URI of the default pattern, else its first URI or DNS name.
 * false: *reason says why.
 */
MUST_CHECK bool tls_export_own(const struct tls_export *own, struct buf *authority,
    struct reason *name, struct reason *reason);

/* Append the lowest authority in `ca_file`, then its issuers there. false: *reason says why. */
MUST_CHECK bool tls_export_authority(
    const char *ca_file, struct wall now, struct buf *authority, struct reason *reason);

/*
 * Append a partner's exported authority, encoded anew and with the root first. A certificate that has not issued the one
 * before it is dropped, with all that follows. false: the first is not an authority's, or has expired.
 */
MUST_CHECK bool tls_export_far(struct span pem, struct wall now, struct buf *authority);

#endif
