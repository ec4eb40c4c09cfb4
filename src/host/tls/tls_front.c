/* SPDX-License-Identifier: Apache-2.0 */
/* tls_front.c - see tls_front.h. */
#include "host/tls/tls_front.h"

#include <stdlib.h>
#include <unistd.h>

#include <openssl/err.h>

#include "base/hash.h"
#include "host/system/address.h"
#include "host/system/headers_file.h"
#include "host/tls/tls_files.h"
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

/* TLS 1.2, unless the host's openssl.cnf demands more. */
static long
find_lowest_version(void)
{
    SSL_CTX *plain = SSL_CTX_new(TLS_method());
    long version = plain == NULL ? TLS1_3_VERSION : SSL_CTX_get_min_proto_version(plain);
    SSL_CTX_free(plain);
    return version == TLS1_3_VERSION ? TLS1_3_VERSION : TLS1_2_VERSION;
}

static SSL_CTX *
create_context(const struct tls_peer_files *files, struct reason *reason)
{
    SSL_CTX *ssl = tls_peer_context_create(files, reason);
    if (ssl != NULL) {
        CHECK(SSL_CTX_set_min_proto_version(ssl, find_lowest_version()) == 1);
        (void)SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
        (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    }
    return ssl;
}

static void
add_to_digest(void *owner, const struct tls_item *item)
{
    struct tls_front *front = owner;
    front->digest += hash_bytes(&(struct hash_key){ .k0 = 0 }, span_from_text(item->fingerprint));
}

static bool
has_same_files(const struct tls_link_settings *a, const struct tls_link_settings *b)
{
    return tls_same_text(a->wss_ca_file, b->wss_ca_file) &&
           tls_same_text(a->wss_cert_file, b->wss_cert_file) &&
           tls_same_text(a->wss_key_file, b->wss_key_file);
}

/* tls_peer_check() would advise `cert renew`, which does not renew a front end's certificates. */
static bool
check_client_certificate(const struct tls_peer_files *files, struct wall now, struct reason *reason)
{
    SSL_CTX *ssl = tls_peer_context_create(files, reason);
    if (ssl == NULL) {
        return false;
    }
    const struct wall end = tls_files_time(X509_get0_notAfter(SSL_CTX_get0_certificate(ssl)));
    SSL_CTX_free(ssl);
    if (end.ns <= now.ns) {
        char text[32];
        reason_set(reason, "certificate %s has expired on %s; get a new one from its issuer",
            files->cert_file, tls_files_show_time(end, text));
    }
    return end.ns > now.ns;
}

/* Links with the same files share them, since the system's authorities take a megabyte. */
static void
read_certificates(const struct tls_context *context, const struct tls_link *link)
{
    const struct tls_link_settings *settings = link->settings;
    struct tls_front *front = link->front;
    for (const struct tls_link *other = context->links; other < link; other++) {
        if (other->front != NULL && other->front->ssl != NULL &&
            has_same_files(other->settings, settings)) {
            front->ssl = tls_peer_context_ref(other->front->ssl);
            front->digest = other->front->digest;
            return;
        }
    }
    struct reason reason;
    struct tls_peer_files files = { .cert_file = settings->wss_cert_file,
        .key_file = settings->wss_key_file };
    if (files.cert_file != NULL && !check_client_certificate(&files, context->read_at, &reason)) {
        reason_set(&front->fault, "wss_cert_file: %s", reason.text);
        return;
    }
    files.ca_file =
        settings->wss_ca_file != NULL ? settings->wss_ca_file : tls_front_find_authorities(NULL);
    if (files.ca_file == NULL) {
        reason_set(&front->fault, "wss_ca_file is not set, and this host trusts no authorities; "
                                  "install the package ca-certificates");
        return;
    }
    front->ssl = create_context(&files, &reason);
    if (front->ssl == NULL) {
        reason_set(&front->fault, "wss_ca_file%s: %s",
            settings->wss_ca_file == NULL ? " is not set" : "", reason.text);
        return;
    }
    tls_list_context(front->ssl, add_to_digest, front);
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
        context->front_server =
            create_context(&(struct tls_peer_files){ .ca_file = NULL }, &ignored);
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
    read_certificates(context, link);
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

bool
tls_front_same(const struct tls_context *a, const struct tls_context *b, struct span link)
{
    const struct tls_front *one = find_front(a, link);
    const struct tls_front *other = find_front(b, link);
    if (one == NULL || other == NULL) {
        return one == other;
    }
    return one->digest == other->digest && tls_same_text(one->headers, other->headers) &&
           tls_same_text(one->fault.text, other->fault.text);
}

static bool
use_certificate_of(SSL *ssl, SSL_CTX *own)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_CTX_get0_chain_certs(own, &chain);
    return SSL_use_cert_and_key(
               ssl, SSL_CTX_get0_certificate(own), SSL_CTX_get0_privatekey(own), chain, 1) == 1;
}

static bool
asks_for_issuer_of(const SSL *ssl, const X509 *certificate)
{
    const STACK_OF(X509_NAME) *names = SSL_get0_peer_CA_list(ssl);
    for (int i = 0; certificate != NULL && i < sk_X509_NAME_num(names); i++) {
        if (X509_NAME_cmp(sk_X509_NAME_value(names, i), X509_get_issuer_name(certificate)) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * The front end asks for a client certificate. It gets the link's own only if it names one of its
 * issuers, since a front end for which a certificate is optional still refuses an unknown one.
 */
static int
on_certificate_request(SSL *ssl, void *unused)
{
    STACK_OF(X509) *chain = NULL;
    (void)unused;
    (void)SSL_get0_chain_certs(ssl, &chain);
    bool is_configured = SSL_CTX_get0_certificate(SSL_get_SSL_CTX(ssl)) != NULL;
    bool is_shown = is_configured || asks_for_issuer_of(ssl, SSL_get_certificate(ssl));
    for (int i = 0; !is_shown && i < sk_X509_num(chain); i++) {
        is_shown = asks_for_issuer_of(ssl, sk_X509_value(chain, i));
    }
    if (!is_shown) {
        SSL_certs_clear(ssl);
    }
    return SSL_set_app_data(ssl, ssl); /* the mark for tls_front_wants_certificate() */
}

bool
tls_front_wants_certificate(const SSL *ssl)
{
    return SSL_get_app_data(ssl) != NULL;
}

bool
tls_front_has_certificate(const SSL *ssl)
{
    return SSL_get_certificate(ssl) != NULL;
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
    SSL_CTX *own = tls_own_of(context, tls_link_named(context, link))->ssl;
    bool offers_own = own != NULL && SSL_CTX_get0_certificate(front->ssl) == NULL;
    if (ssl == NULL || (offers_own && !use_certificate_of(ssl, own)) ||
        (is_numeric ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host)
                    : X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), host, 0)) != 1) {
        reason_set(reason, "out of memory for TLS");
        SSL_free(ssl);
        ERR_clear_error();
        return NULL;
    }
    SSL_set_cert_cb(ssl, on_certificate_request, NULL);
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
    SSL *ssl = context->front_server == NULL
                   ? NULL
                   : tls_peer_create_server(context->front_server, TLS_PEER_CLIENT_UNCHECKED);
    if (ssl == NULL || !use_certificate_of(ssl, context->own.ssl)) {
        SSL_free(ssl);
        ERR_clear_error();
        return NULL;
    }
    return ssl;
}
