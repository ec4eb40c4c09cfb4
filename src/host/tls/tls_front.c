/* SPDX-License-Identifier: Apache-2.0 */
/* tls_front.c - see tls_front.h. */
#include "host/tls/tls_front.h"

#include <stdlib.h>
#include <unistd.h>

#include <openssl/err.h>

#include "host/system/address.h"
#include "host/system/headers_file.h"
#include "host/tls/tls_peer.h"
#include "host/tls/tls_state.h"

/* ---- Files ---- */

const char *
tls_front_find_authorities(const char *built_in)
{
    const char *const files[] = {
        getenv("SSL_CERT_FILE"), built_in,
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch, Alpine */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL, Fedora, Amazon Linux */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
    };
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        if (files[i] != NULL && access(files[i], R_OK) == 0) {
            return files[i];
        }
    }
    return NULL;
}

static SSL_CTX *
create_context(const char *ca_file, struct reason *reason)
{
    SSL_CTX *ssl = tls_peer_context_create(&(struct tls_peer_files){ .ca_file = ca_file }, reason);
    if (ssl != NULL) {
        CHECK(SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) == 1);
        (void)SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
        (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    }
    return ssl;
}

/* Links with the same authorities share them, since the system's take a megabyte. */
static SSL_CTX *
read_authorities(
    const struct tls_context *context, const struct tls_link *link, struct reason *fault)
{
    const char *file = link->settings->wss_ca_file;
    for (const struct tls_link *other = context->links; other < link; other++) {
        if (other->front != NULL && other->front->ssl != NULL &&
            tls_same_text(other->settings->wss_ca_file, file)) {
            return tls_peer_context_ref(other->front->ssl);
        }
    }
    file = file != NULL ? file : tls_front_find_authorities(NULL);
    if (file == NULL) {
        reason_set(fault, "wss_ca_file is not set, and this host trusts no authorities; install "
                          "the package ca-certificates");
        return NULL;
    }
    struct reason reason;
    SSL_CTX *ssl = create_context(file, &reason);
    if (ssl == NULL) {
        reason_set(fault, "wss_ca_file%s: %s",
            link->settings->wss_ca_file == NULL ? " is not set" : "", reason.text);
    }
    return ssl;
}

/* false: no memory. */
static bool
read_headers(const char *file, struct tls_front *front)
{
    char lines[HEADERS_FILE_SIZE_MAX + 1];
    struct reason reason;
    if (!headers_file_read(file, lines, &reason)) {
        reason_set(&front->fault, "wss_headers_file: %s (%s)", reason.text, file);
        return true;
    }
    front->headers = OPENSSL_strdup(lines);
    return front->headers != NULL;
}

bool
tls_front_read(struct tls_context *context, struct tls_link *link)
{
    const struct tls_link_settings *settings = link->settings;
    if (settings->accepts_wss && context->front_server == NULL) {
        struct reason ignored;
        context->front_server = create_context(NULL, &ignored);
        if (context->front_server == NULL) {
            return false;
        }
    }
    if (!settings->dials_wss) {
        return true;
    }
    link->front = OPENSSL_zalloc(sizeof(*link->front));
    if (link->front == NULL) {
        return false;
    }
    link->front->ssl = read_authorities(context, link, &link->front->fault);
    return settings->wss_headers_file == NULL ||
           read_headers(settings->wss_headers_file, link->front);
}

void
tls_front_free(struct tls_front *front)
{
    if (front != NULL) {
        SSL_CTX_free(front->ssl);
        OPENSSL_free(front->headers);
        OPENSSL_free(front);
    }
}

/* ---- Dialing ---- */

static const struct tls_front *
find_front(const struct tls_context *context, struct span name)
{
    const struct tls_link *link = tls_link_named(context, name);
    return link == NULL ? NULL : link->front;
}

struct span
tls_front_headers(const struct tls_context *context, struct span link)
{
    const struct tls_front *front = find_front(context, link);
    return front == NULL || front->headers == NULL ? SPAN_NONE : span_from_text(front->headers);
}

SSL *
tls_front_create_client(
    const struct tls_context *context, struct span link, const char *host, struct reason *reason)
{
    const struct tls_front *front = find_front(context, link);
    if (front == NULL || front->fault.text[0] != '\0') {
        reason_set(
            reason, "%s", front == NULL ? "the link's addresses have changed" : front->fault.text);
        return NULL;
    }
    union address address;
    bool is_numeric = address_parse(host, 0, &address);
    SSL *ssl = tls_peer_create_client(front->ssl, is_numeric ? NULL : host);
    if (ssl == NULL ||
        (is_numeric ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host)
                    : X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), host, 0)) != 1) {
        reason_set(reason, "out of memory for TLS");
        SSL_free(ssl);
        ERR_clear_error();
        return NULL;
    }
    SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    return ssl;
}

/* ---- Accepting ---- */

bool
tls_front_is_accepted(const struct tls_context *context)
{
    return context->front_server != NULL;
}

/* The certificate is set for each session, since tls_context_inherit() may have replaced the one that was read. */
SSL *
tls_front_create_server(const struct tls_context *context)
{
    SSL_CTX *own = context->own.ssl;
    STACK_OF(X509) *chain = NULL;
    SSL *ssl = context->front_server == NULL
                   ? NULL
                   : tls_peer_create_server(context->front_server, TLS_PEER_CLIENT_UNCHECKED);
    (void)SSL_CTX_get0_chain_certs(own, &chain);
    if (ssl == NULL || SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(own),
                           SSL_CTX_get0_privatekey(own), chain, 1) != 1) {
        SSL_free(ssl);
        ERR_clear_error();
        return NULL;
    }
    return ssl;
}
