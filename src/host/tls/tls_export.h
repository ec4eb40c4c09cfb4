/* SPDX-License-Identifier: Apache-2.0 */
/* tls_export.h - what partners tell each other of their certificates. */
#ifndef HOST_TLS_TLS_EXPORT_H
#define HOST_TLS_TLS_EXPORT_H

#include "base/buf.h"
#include "base/instant.h"
#include "base/reason.h"

/*
 * Append, as PEM, the authority in `ca_file` at which the chain in `cert_file` ends, and nothing else of that file. *name is
 * what a partner can expect: the certificate's URI of the default pattern, else its first URI or DNS name.
 * false: *reason says why.
 */
MUST_CHECK bool tls_export_own(const char *cert_file, const char *ca_file, struct buf *authority,
    struct reason *name, struct reason *reason);

/* Append the first certificate of a partner's PEM text, encoded anew. false: it is not an authority's, or has expired. */
MUST_CHECK bool tls_export_far(struct span pem, struct wall now, struct buf *authority);

#endif
