/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_front.h - the outer TLS between a bridge and an HTTPS front end, and the headers that the front end asks for.
 *
 * This TLS protects only those headers; the link's own TLS runs inside it. So it allows TLS 1.2, as many front ends need.
 * The files belong to the links' context (tls.h), and are read again with its certificates.
 */
#ifndef HOST_TLS_TLS_FRONT_H
#define HOST_TLS_TLS_FRONT_H

#include "host/tls/tls.h"

/* The host's file of authorities: $SSL_CERT_FILE, `built_in` (may be NULL), or that of a known distribution. NULL: none is readable. */
const char *tls_front_find_authorities(const char *built_in);

/* A session that verifies the front end `host`, a name or an address. NULL: *reason says why not. */
MUST_CHECK struct ssl_st *tls_front_create_client(
    const struct tls_context *context, struct span link, const char *host, struct reason *reason);

/* Whether the front end has asked this session for a client certificate. */
bool tls_front_wants_certificate(const struct ssl_st *ssl);

/* Whether a front end that wants a certificate has got one. */
bool tls_front_has_certificate(const struct ssl_st *ssl);

/* Whether a link's authorities, client certificate and headers for front ends are equal in both. */
bool tls_front_same(const struct tls_context *a, const struct tls_context *b, struct span link);

/* The link's secret headers, each line with its CRLF. They live as long as the context. */
struct span tls_front_headers(const struct tls_context *context, struct span link);

/* Whether any link accepts WebSockets. */
bool tls_front_is_accepted(const struct tls_context *context);

/* A session that presents the shared own certificate, and asks for none. NULL: no memory, or no link accepts WebSockets. */
MUST_CHECK struct ssl_st *tls_front_create_server(const struct tls_context *context);

#endif
