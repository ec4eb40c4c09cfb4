/* SPDX-License-Identifier: Apache-2.0 */
/* ws_peer_uri.h - which certificate a connection's peer has shown. */
#ifndef TESTS_SUPPORT_WS_PEER_URI_H
#define TESTS_SUPPORT_WS_PEER_URI_H

#include <openssl/ssl.h>

#include "host/tls/tls_files.h"
#include "host/ws/ws_internal.h"

/* The first URI of the peer's certificate; "" without one. Lives until the next call. */
static inline const char *
ws_conn_peer_uri(const struct ws_conn *conn)
{
    static struct reason first;
    struct span uris[TLS_FILES_URIS_MAX];
    GENERAL_NAMES *names = NULL;
    const X509 *certificate =
        conn->stream.ssl == NULL ? NULL : SSL_get0_peer_certificate(conn->stream.ssl);
    bool has_uri = certificate != NULL && tls_files_uris(certificate, &names, uris) > 0;
    struct span uri = has_uri ? uris[0] : SPAN("");
    reason_set(&first, "%.*s", SPAN_ARGS(uri));
    GENERAL_NAMES_free(names);
    return first.text;
}

#endif
