/* SPDX-License-Identifier: Apache-2.0 */
/* http_tls.h - the TLS session of an HTTPS connection. It works on memory; the caller moves the bytes. */
#ifndef HOST_WS_HTTP_TLS_H
#define HOST_WS_HTTP_TLS_H

#include "base/buf.h"
#include "base/reason.h"

struct ssl_ctx_st;
struct ssl_st;

/* A server session. NULL: no memory. */
MUST_CHECK struct ssl_st *http_tls_create(struct ssl_ctx_st *context);
void http_tls_free(struct ssl_st *session);

/* Whether the first bytes of a connection can be a TLS handshake. */
bool http_tls_is_handshake(struct span bytes);

/* Feed bytes from the socket, and append their plaintext. false: the session failed; its output has the alert. */
MUST_CHECK bool http_tls_decrypt(struct ssl_st *session, struct span bytes, struct buf *plain);

/* Add records, or close_notify, to the session's output. */
MUST_CHECK bool http_tls_encrypt(struct ssl_st *session, struct span plain);
void http_tls_shutdown(struct ssl_st *session);

/* Move the session's output to `out`. */
void http_tls_take_output(struct ssl_st *session, struct buf *out);

/* Set *name to the subject of the verified client certificate, else its first URI or DNS name. Without one, *name stays. */
void http_tls_name_client(const struct ssl_st *session, struct reason *name);

#endif
