/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_peer.h - TLS between the nodes of a cluster: checked files, strict contexts, and who the peer is.
 */
#ifndef HOST_TLS_TLS_PEER_H
#define HOST_TLS_TLS_PEER_H

#include "base/check.h"
#include "base/instant.h"
#include "base/reason.h"

struct ssl_st;     /* OpenSSL's SSL */
struct ssl_ctx_st; /* OpenSSL's SSL_CTX */
struct x509_st;
struct x509_store_ctx_st;

struct tls_peer_files {
    const char *cert_file; /* NULL: no certificate, and then no key_file either */
    const char *key_file;
    const char *ca_file; /* NULL: none */
};

/* How a server checks its clients' certificates. */
enum tls_peer_client_check {
    TLS_PEER_CLIENT_UNCHECKED = 0,
    TLS_PEER_CLIENT_OPTIONAL, /* a certificate that is sent must be trusted */
    TLS_PEER_CLIENT_REQUIRED,
};

/*
 * A context for both sides, with the files in it: TLS 1.3 only, no session tickets. NULL: *reason names the file and what
 * is wrong with it.
 *
 * A context never changes; new files get a new one. OpenSSL keeps one certificate for each key type in a context, so a
 * certificate of another type would be added beside the old one.
 */
MUST_CHECK struct ssl_ctx_st *tls_peer_context_create(
    const struct tls_peer_files *files, struct reason *reason);

/*
 * The same, but `previous` supplies the certificate or the authorities if their files are invalid, so that neither holds the other
 * back. A certificate must be valid at `now`. *fault names the invalid files, or is empty. NULL: no memory.
 */
MUST_CHECK struct ssl_ctx_st *tls_peer_context_renew(struct ssl_ctx_st *previous,
    const struct tls_peer_files *files, struct wall now, struct reason *fault);

/* Whether the own certificate is valid at `now`, and its direct issuer has begun. false: *reason names `cert_file`. */
MUST_CHECK bool tls_peer_is_valid(
    struct ssl_ctx_st *context, const char *cert_file, struct wall now, struct reason *reason);

/* Whether the files can be read and fit together, and the certificate has not expired. false: *reason says what is wrong. */
MUST_CHECK bool tls_peer_check(
    const struct tls_peer_files *files, struct wall now, struct reason *reason);

/* One more reference, which tls_peer_context_free() drops. */
struct ssl_ctx_st *tls_peer_context_ref(struct ssl_ctx_st *context);

/* NULL is allowed. Connections that use it keep it alive. */
void tls_peer_context_free(struct ssl_ctx_st *context);

/* A session for tls_stream.h. A client sends `server_name` unless it is NULL, and offers HTTP/1.1. NULL: no memory. */
MUST_CHECK struct ssl_st *tls_peer_create_server(
    struct ssl_ctx_st *context, enum tls_peer_client_check client_check);
MUST_CHECK struct ssl_st *tls_peer_create_client(
    struct ssl_ctx_st *context, const char *server_name);

/* Set *name to the subject of the verified client certificate, else its first URI or DNS name. Without one, *name stays. */
void tls_peer_name_client(const struct ssl_st *session, struct reason *name);

/* What is wrong with a certificate that OpenSSL is just judging. */
const char *tls_peer_fault(const struct x509_store_ctx_st *judged);

/* Whether a certificate is issued for `host`, a name or an address. */
bool tls_peer_names_host(struct x509_st *certificate, const char *host);

/*
 * After a handshake as a client: is the server's certificate trusted, and made out to `host`, a
 * name or an address? `host` NULL: any name does.
 *
 * false: *reason says what is wrong.
 */
MUST_CHECK bool tls_peer_accept_server(
    const struct ssl_st *ssl, const char *host, struct reason *reason);

#endif
