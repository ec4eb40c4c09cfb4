/* SPDX-License-Identifier: Apache-2.0 */
/* tls_request.c - the certificate that is there says all that the request needs. */
#include "host/tls/tls_issue.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_chain.h"

/* What an authority is asked to put into the certificate; the rest it decides itself. */
static const int asked[] = { NID_subject_alt_name, NID_key_usage, NID_ext_key_usage };

static bool
add_extensions(X509_REQ *request, const X509 *certificate)
{
    STACK_OF(X509_EXTENSION) *list = sk_X509_EXTENSION_new_null();
    bool done = list != NULL;
    for (size_t i = 0; done && i < sizeof(asked) / sizeof(asked[0]); i++) {
        int place = X509_get_ext_by_NID(certificate, asked[i], -1);
        done = place < 0 || sk_X509_EXTENSION_push(list, X509_get_ext(certificate, place)) > 0;
    }
    done =
        done && (sk_X509_EXTENSION_num(list) == 0 || X509_REQ_add_extensions(request, list) == 1);
    sk_X509_EXTENSION_free(list); /* they are the certificate's */
    return done;
}

static bool
write_request(X509 *certificate, EVP_PKEY *key, struct buf *out)
{
    X509_REQ *request = X509_to_X509_REQ(certificate, NULL, NULL);
    BIO *pem = BIO_new(BIO_s_mem());
    bool done = request != NULL && pem != NULL && add_extensions(request, certificate) &&
                X509_REQ_sign(request, key, TLS_FILES_DIGEST) > 0 &&
                PEM_write_bio_X509_REQ(pem, request) == 1;
    if (done) {
        buf_add(out, tls_files_content(pem));
        done = !out->overflowed;
    }
    BIO_free(pem);
    X509_REQ_free(request);
    return done;
}

bool
tls_request_make(
    const char *cert_file, const char *key_file, struct buf *out, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = cert_file, .key_file = key_file };
    bool done = tls_chain_read(&chain, &files, tls_files_now(), reason);
    if (done && !write_request(chain.leaf, chain.key, out)) {
        reason_set(reason, "key file %s cannot sign a request", key_file);
        done = false;
    }
    ERR_clear_error();
    tls_chain_destroy(&chain);
    return done;
}
