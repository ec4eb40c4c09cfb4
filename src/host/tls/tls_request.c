/* SPDX-License-Identifier: Apache-2.0 */
/* tls_request.c - the certificate that is there says all that the request needs. */
#include "host/tls/tls_issue.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_state.h"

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

/* Replace an extension of the certificate in memory. `value` is in the language of OpenSSL's configuration. */
static bool
replace_extension(X509 *certificate, int nid, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, nid, value);
    X509_EXTENSION_free(X509_delete_ext(certificate, X509_get_ext_by_NID(certificate, nid, -1)));
    bool done = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return done;
}

/* Put a URI or DNS name in the place of all URIs. Other names stay. */
static bool
replace_uris(X509 *certificate, const char *identity)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    names = names != NULL ? names : GENERAL_NAMES_new();
    GENERAL_NAME *name = a2i_GENERAL_NAME(
        NULL, NULL, NULL, strchr(identity, ':') != NULL ? GEN_URI : GEN_DNS, identity, 0);
    for (int i = sk_GENERAL_NAME_num(names) - 1; i >= 0; i--) {
        GENERAL_NAME *old = sk_GENERAL_NAME_value(names, i);
        if (old->type == GEN_URI || GENERAL_NAME_cmp(old, name) == 0) {
            GENERAL_NAME_free(sk_GENERAL_NAME_delete(names, i));
        }
    }
    bool is_added = names != NULL && name != NULL && sk_GENERAL_NAME_push(names, name) > 0;
    bool done = is_added && X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0,
                                X509V3_ADD_REPLACE) == 1;
    GENERAL_NAME_free(is_added ? NULL : name);
    GENERAL_NAMES_free(names);
    return done;
}

static bool
correct_leaf(const struct tls_settings *settings, const char *identity,
    const struct tls_chain *chain, struct reason *reason)
{
    struct tls_own own = { .ssl = NULL };
    bool done = true;
    const char *usages = "";
    reason->text[0] = '\0';
    if (X509_check_purpose(chain->leaf, X509_PURPOSE_SSL_SERVER, 0) != 1 ||
        X509_check_purpose(chain->leaf, X509_PURPOSE_SSL_CLIENT, 0) != 1) {
        done = replace_extension(chain->leaf, NID_key_usage, "critical,digitalSignature") &&
               replace_extension(chain->leaf, NID_ext_key_usage, "serverAuth,clientAuth");
        reason_set(reason, "corrects the usages");
        usages = "corrects the usages, and ";
    }
    if (done && !tls_own_check_name(&own, settings, chain)) {
        *reason = own.fault;
        if (settings->bridge == NULL) {
            return false;
        }
        struct reason name;
        reason_set(&name, "%s", identity);
        if (identity[0] == '\0') {
            reason_set(&name, TLS_IDENTITY_URI, settings->federation, settings->bridge);
        }
        if (!replace_uris(chain->leaf, name.text) || !tls_own_check_name(&own, settings, chain)) {
            return false;
        }
        reason_set(reason, "%scorrects the name to %s", usages, name.text);
    } else if (done && identity[0] != '\0' &&
               !tls_own_has_identity(&own, settings, chain->leaf, identity)) {
        reason_set(reason,
            "%skeeps the names, and lacks %s, which a partner expects unless it has edited its "
            "link",
            usages, identity);
    }
    if (!done) {
        reason_set(reason, "no memory for the request");
    }
    return done;
}

/* `identity` NULL: nothing is corrected. */
static bool
make_request(
    const struct tls_settings *own, const char *identity, struct buf *out, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = own->cert_file, .key_file = own->key_file };
    bool done = tls_chain_read(&chain, &files, tls_files_now(), reason) &&
                (identity == NULL || correct_leaf(own, identity, &chain, reason));
    if (done && !write_request(chain.leaf, chain.key, out)) {
        reason_set(reason, "key file %s cannot sign a request", own->key_file);
        done = false;
    }
    ERR_clear_error();
    tls_chain_destroy(&chain);
    return done;
}

bool
tls_request_make(
    const char *cert_file, const char *key_file, struct buf *out, struct reason *reason)
{
    const struct tls_settings own = { .cert_file = cert_file, .key_file = key_file };
    return make_request(&own, NULL, out, reason);
}

bool
tls_request_make_for_links(
    const struct tls_settings *own, const char *identity, struct buf *out, struct reason *reason)
{
    return make_request(own, identity, out, reason);
}
