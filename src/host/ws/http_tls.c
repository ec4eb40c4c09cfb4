/* SPDX-License-Identifier: Apache-2.0 */
/* http_tls.c - OpenSSL between two memory BIOs. */
#include "host/ws/http_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_files.h"

SSL *
http_tls_create(SSL_CTX *context)
{
    SSL *session = SSL_new(context);
    BIO *in = BIO_new(BIO_s_mem());
    BIO *out = BIO_new(BIO_s_mem());
    if (session == NULL || in == NULL || out == NULL) {
        SSL_free(session);
        (void)BIO_free(in);
        (void)BIO_free(out);
        ERR_clear_error();
        return NULL;
    }
    SSL_set_bio(session, in, out);
    (void)SSL_clear_mode(session, SSL_MODE_ENABLE_PARTIAL_WRITE);
    SSL_set_accept_state(session);
    return session;
}

void
http_tls_free(SSL *session)
{
    SSL_free(session);
}

bool
http_tls_is_handshake(struct span bytes)
{
    return bytes.size > 0 && bytes.data[0] == SSL3_RT_HANDSHAKE;
}

bool
http_tls_decrypt(SSL *session, struct span bytes, struct buf *plain)
{
    uint8_t record[SSL3_RT_MAX_PLAIN_LENGTH];
    size_t size = 0;
    ERR_clear_error();
    bool fed = BIO_write_ex(SSL_get_rbio(session), bytes.data, bytes.size, &size) == 1;
    while (fed && SSL_read_ex(session, record, sizeof(record), &size) == 1) {
        buf_add(plain, span_from(record, size));
    }
    int error = SSL_get_error(session, 0);
    ERR_clear_error();
    /* A request may be followed by close_notify, but nothing may follow that. */
    return fed &&
           (error == SSL_ERROR_WANT_READ ||
               (error == SSL_ERROR_ZERO_RETURN && BIO_ctrl_pending(SSL_get_rbio(session)) == 0));
}

bool
http_tls_encrypt(SSL *session, struct span plain)
{
    size_t size = 0;
    bool done = plain.size == 0 || SSL_write_ex(session, plain.data, plain.size, &size) == 1;
    ERR_clear_error();
    return done;
}

void
http_tls_shutdown(SSL *session)
{
    if (SSL_is_init_finished(session) == 1) {
        (void)SSL_shutdown(session);
        ERR_clear_error();
    }
}

void
http_tls_take_output(SSL *session, struct buf *out)
{
    buf_add(out, tls_files_content(SSL_get_wbio(session)));
    (void)BIO_reset(SSL_get_wbio(session));
}

void
http_tls_name_client(const SSL *session, struct reason *name)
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
