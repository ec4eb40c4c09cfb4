/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_peer.c - checked files, strict contexts, and who the peer is.
 */
#include "host/tls/tls_peer.h"

#include <stdio.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_check.h"
#include "host/tls/tls_list.h"

static bool
use_certificate(SSL_CTX *context, const struct tls_peer_files *files, struct reason *reason)
{
    if (files->key_file == NULL) {
        reason_set(reason, "%s: a certificate needs its key_file", files->cert_file);
        return false;
    }
    struct tls_chain chain;
    const struct tls_chain_files own = { .cert_file = files->cert_file,
        .key_file = files->key_file };
    /* What depends on the peers or the date is left to tls_verdict.h and tls_peer_is_valid(). */
    const struct tls_check check = { .chain = &chain,
        .roles = TLS_CHECK_SERVES,
        .now = tls_files_now(),
        .ignored = TLS_FAULT_UNKNOWN_ROOT | TLS_FAULT_EARLY | TLS_FAULT_EXPIRED | TLS_FAULT_USAGE,
        .is_leaf_only = true };
    bool done = tls_chain_read(&chain, &own, check.now, reason) &&
                tls_check_passes(&check, reason) &&
                tls_chain_use(&chain, chain.useful_count, context, reason);
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return done;
}

static bool
use_authorities(SSL_CTX *context, const char *ca_file, struct reason *reason)
{
    STACK_OF(X509) *list = tls_files_read_certificates(ca_file, "authority file", reason);
    if (list == NULL) {
        return false;
    }
    bool done = tls_files_trust(SSL_CTX_get_cert_store(context), list);
    if (!done) {
        reason_set(reason, "authority file %s cannot be used: out of memory", ca_file);
    }
    tls_files_free_certificates(list);
    return done;
}

/* Choose HTTP/1.1 from the client's ALPN list. A client that lacks it gets no protocol. */
static int
choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_size,
    const unsigned char *in, unsigned int in_size, void *unused)
{
    static const unsigned char http_1_1[] = "http/1.1";
    (void)ssl;
    (void)unused;
    for (unsigned int at = 0; at < in_size && in[at] < in_size - at; at += 1u + in[at]) {
        if (span_is(span_from(&in[at + 1], in[at]), "http/1.1")) {
            *out = http_1_1;
            *out_size = sizeof(http_1_1) - 1;
            return SSL_TLSEXT_ERR_OK;
        }
    }
    return SSL_TLSEXT_ERR_NOACK;
}

/* One without files. NULL: *reason says so. */
static SSL_CTX *
make_context(struct reason *reason)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (context == NULL) {
        reason_set(reason, "no memory for TLS");
        return NULL;
    }
    CHECK(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
    CHECK(SSL_CTX_set_num_tickets(context, 0) == 1);
    (void)SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    (void)SSL_CTX_set_max_cert_list(context, TLS_CHAIN_SIZE_MAX);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, NULL);
    ERR_clear_error();
    return context;
}

SSL_CTX *
tls_peer_context_create(const struct tls_peer_files *files, struct reason *reason)
{
    SSL_CTX *context = make_context(reason);
    if (context == NULL || (files->cert_file != NULL && !use_certificate(context, files, reason)) ||
        (files->ca_file != NULL && !use_authorities(context, files->ca_file, reason))) {
        SSL_CTX_free(context);
        return NULL;
    }
    return context;
}

/* A context with the certificate of `own` and the authorities of `trusting`. NULL: no memory. */
static SSL_CTX *
join(SSL_CTX *own, const SSL_CTX *trusting, struct reason *reason)
{
    STACK_OF(X509) *issuers = NULL;
    X509 *certificate = SSL_CTX_get0_certificate(own);
    SSL_CTX *context = make_context(reason);
    (void)SSL_CTX_get0_chain_certs(own, &issuers);
    if (context == NULL ||
        (certificate != NULL && SSL_CTX_use_cert_and_key(context, certificate,
                                    SSL_CTX_get0_privatekey(own), issuers, 1) != 1)) {
        reason_set(reason, "no memory for TLS");
        SSL_CTX_free(context);
        ERR_clear_error();
        return NULL;
    }
    SSL_CTX_set1_cert_store(context, SSL_CTX_get_cert_store(trusting));
    return context;
}

SSL_CTX *
tls_peer_context_renew(
    SSL_CTX *previous, const struct tls_peer_files *files, struct wall now, struct reason *fault)
{
    struct reason of_authorities = { "" };
    const struct tls_peer_files own_files = { .cert_file = files->cert_file,
        .key_file = files->key_file };
    const struct tls_peer_files trust_files = { .ca_file = files->ca_file };
    SSL_CTX *own = tls_peer_context_create(&own_files, fault);
    SSL_CTX *trusting = tls_peer_context_create(&trust_files, &of_authorities);
    bool is_own_good = own != NULL && tls_peer_is_valid(own, files->cert_file, now, fault);
    if (is_own_good) {
        *fault = of_authorities;
    } else if (trusting == NULL) {
        reason_add(fault, "; %s", of_authorities.text);
    }
    SSL_CTX *context =
        join(is_own_good ? own : previous, trusting != NULL ? trusting : previous, fault);
    SSL_CTX_free(own);
    SSL_CTX_free(trusting);
    return context;
}

SSL_CTX *
tls_peer_context_ref(SSL_CTX *context)
{
    CHECK(SSL_CTX_up_ref(context) == 1);
    return context;
}

/* Whether a leaf's direct issuer has begun. NULL passes, and so does a root, since a peer uses its own copy. */
static bool
check_issuer_start(X509 *issuer, const char *cert_file, struct wall now, struct reason *reason)
{
    struct reason which;
    if (issuer == NULL || tls_files_time(X509_get0_notBefore(issuer)).ns <= now.ns ||
        X509_self_signed(issuer, 0) == 1) {
        return true;
    }
    reason_set(&which, "of the authority %s in %s",
        tls_list_name(X509_get_subject_name(issuer)).text, cert_file);
    return tls_files_judge_dates(issuer, which.text, now, reason);
}

bool
tls_peer_is_valid(SSL_CTX *context, const char *cert_file, struct wall now, struct reason *reason)
{
    const X509 *own = SSL_CTX_get0_certificate(context);
    STACK_OF(X509) *sent = NULL;
    (void)SSL_CTX_get0_chain_certs(context, &sent);
    return own == NULL || (tls_files_judge_dates(own, cert_file, now, reason) &&
                              check_issuer_start(sk_X509_value(sent, 0), cert_file, now, reason));
}

bool
tls_peer_check(const struct tls_peer_files *files, struct wall now, struct reason *reason)
{
    SSL_CTX *context = tls_peer_context_create(files, reason);
    const X509 *own = context == NULL ? NULL : SSL_CTX_get0_certificate(context);
    bool has_expired = own != NULL && tls_chain_has_expired(own, now);
    bool is_usable = context != NULL &&
                     (!has_expired || tls_files_judge_dates(own, files->cert_file, now, reason));
    SSL_CTX_free(context);
    return is_usable;
}

void
tls_peer_context_free(SSL_CTX *context)
{
    SSL_CTX_free(context);
}

const char *
tls_peer_fault(const X509_STORE_CTX *judged)
{
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(judged));
}

/* An address is compared with addresses, a name with names; neither stands for the other. */
bool
tls_peer_names_host(X509 *certificate, const char *host)
{
    int by_address = X509_check_ip_asc(certificate, host, 0);
    return by_address == 1 ||
           (by_address == -2 && X509_check_host(certificate, host, strlen(host),
                                    X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, NULL) == 1);
}

bool
tls_peer_accept_server(const SSL *ssl, const char *host, struct reason *reason)
{
    X509 *certificate = SSL_get0_peer_certificate(ssl);
    if (certificate == NULL) {
        reason_set(reason, "the server sent no certificate");
        return false;
    }
    long verdict = SSL_get_verify_result(ssl);
    if (verdict != X509_V_OK) {
        reason_set(reason, "the server's certificate is not trusted: %s",
            X509_verify_cert_error_string(verdict));
        return false;
    }
    bool named = host == NULL || tls_peer_names_host(certificate, host);
    if (!named) {
        reason_set(reason, "the server's certificate is not issued for '%s'", host);
    }
    return named;
}

SSL *
tls_peer_create_server(SSL_CTX *context, enum tls_peer_client_check client_check)
{
    static const int modes[] = {
        [TLS_PEER_CLIENT_UNCHECKED] = SSL_VERIFY_NONE,
        [TLS_PEER_CLIENT_OPTIONAL] = SSL_VERIFY_PEER,
        [TLS_PEER_CLIENT_REQUIRED] = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
    };
    SSL *ssl = SSL_new(context);
    if (ssl != NULL) {
        SSL_set_verify(ssl, modes[client_check], NULL);
        SSL_set_accept_state(ssl);
    }
    return ssl;
}

SSL *
tls_peer_create_client(SSL_CTX *context, const char *server_name)
{
    static const uint8_t http_1_1[] = "\x08http/1.1";
    char name[TLSEXT_MAXLEN_host_name + 1]; /* OpenSSL's macro takes no const text */
    SSL *ssl = SSL_new(context);
    bool is_named =
        server_name == NULL ||
        (ssl != NULL && (size_t)snprintf(name, sizeof(name), "%s", server_name) < sizeof(name) &&
            SSL_set_tlsext_host_name(ssl, name) == 1);
    if (ssl == NULL || !is_named || SSL_set_alpn_protos(ssl, http_1_1, sizeof(http_1_1) - 1) != 0) {
        SSL_free(ssl);
        return NULL;
    }
    SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_set_connect_state(ssl);
    return ssl;
}

void
tls_peer_name_client(const SSL *session, struct reason *name)
{
    char subject[REASON_SIZE] = "";
    const X509 *certificate = SSL_get0_peer_certificate(session);
    if (SSL_is_init_finished(session) != 1 || certificate == NULL ||
        SSL_get_verify_result(session) != X509_V_OK) {
        return;
    }
    (void)X509_NAME_oneline(X509_get_subject_name(certificate), subject, sizeof(subject));
    reason_set(name, "%s", subject[0] == '\0' ? "unnamed" : &subject[1]);
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; subject[0] == '\0' && i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *other = sk_GENERAL_NAME_value(names, i);
        if (other->type == GEN_URI || other->type == GEN_DNS) {
            reason_set(name, "%.*s", ASN1_STRING_length(other->d.ia5),
                (const char *)ASN1_STRING_get0_data(other->d.ia5));
            break;
        }
    }
    GENERAL_NAMES_free(names);
}
