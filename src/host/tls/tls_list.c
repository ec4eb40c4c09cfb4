/* SPDX-License-Identifier: Apache-2.0 */
/* tls_list.c - see tls_list.h. */
#include "host/tls/tls_list.h"

#include <stdio.h>
#include <string.h>

#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_bundle.h"
#include "host/tls/tls_chain.h"

#define DAY_NS ((int64_t)86400 * (int64_t)SEC_NS)

const char *
tls_item_kind_name(enum tls_item_kind kind)
{
    switch (kind) {
    case TLS_ITEM_CERTIFICATE:
        return "certificate";
    case TLS_ITEM_AUTHORITY:
        return "authority";
    case TLS_ITEM_REVOCATIONS:
        return "revocations";
    }
    return "unknown";
}

/* ---- One item ---- */

/* Take what was written into `text`, which is freed; NULL: no memory, and nothing. */
static void
take_text(BIO *text, char *out, size_t size)
{
    int count = text == NULL ? 0 : BIO_read(text, out, (int)size - 1);
    out[count > 0 ? count : 0] = '\0';
    BIO_free(text);
}

static void
show_name(const X509_NAME *name, char *out, size_t size)
{
    BIO *text = BIO_new(BIO_s_mem());
    if (text != NULL) {
        (void)X509_NAME_print_ex(text, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
    }
    take_text(text, out, size);
}

struct reason_escaped
tls_list_name(const X509_NAME *name)
{
    char text[TLS_ITEM_NAME_SIZE];
    show_name(name, text, sizeof(text));
    return reason_escape(span_from_text(text));
}

static void
show_serial(const ASN1_INTEGER *serial, char out[TLS_ITEM_SERIAL_SIZE])
{
    BIO *text = serial == NULL ? NULL : BIO_new(BIO_s_mem());
    if (text != NULL) {
        (void)i2a_ASN1_INTEGER(text, serial);
    }
    take_text(text, out, TLS_ITEM_SERIAL_SIZE);
}

static void
show_names(const X509 *certificate, char *out, size_t size)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    BIO *text = names == NULL ? NULL : BIO_new(BIO_s_mem());
    for (int i = 0; text != NULL && i < sk_GENERAL_NAME_num(names); i++) {
        (void)BIO_puts(text, i == 0 ? "" : ", ");
        (void)GENERAL_NAME_print(text, sk_GENERAL_NAME_value(names, i));
    }
    take_text(text, out, size);
    GENERAL_NAMES_free(names);
}

static void
show_digest(const unsigned char digest[EVP_MAX_MD_SIZE], char out[65])
{
    for (size_t i = 0; i < 32; i++) {
        (void)snprintf(&out[2 * i], 3, "%02x", digest[i]);
    }
}

static struct tls_item
describe_certificate(X509 *certificate)
{
    unsigned char digest[EVP_MAX_MD_SIZE] = { 0 };
    struct tls_item item = {
        .kind = X509_check_ca(certificate) != 0 ? TLS_ITEM_AUTHORITY : TLS_ITEM_CERTIFICATE,
        .start = tls_files_time(X509_get0_notBefore(certificate)),
        .end = tls_files_time(X509_get0_notAfter(certificate)),
    };
    show_serial(X509_get0_serialNumber(certificate), item.serial);
    show_name(X509_get_subject_name(certificate), item.subject, sizeof(item.subject));
    show_name(X509_get_issuer_name(certificate), item.issuer, sizeof(item.issuer));
    show_names(certificate, item.names, sizeof(item.names));
    (void)X509_digest(certificate, EVP_sha256(), digest, NULL);
    show_digest(digest, item.fingerprint);
    ERR_clear_error();
    return item;
}

void
tls_list_certificate(X509 *certificate, tls_visit visit, void *owner)
{
    const struct tls_item item = describe_certificate(certificate);
    visit(owner, &item);
}

void
tls_list_leaf(X509 *certificate, tls_visit visit, void *owner)
{
    struct tls_item item = describe_certificate(certificate);
    item.kind = TLS_ITEM_CERTIFICATE;
    visit(owner, &item);
}

void
tls_list_crl(X509_CRL *crl, tls_visit visit, void *owner)
{
    unsigned char digest[EVP_MAX_MD_SIZE] = { 0 };
    const ASN1_TIME *next = X509_CRL_get0_nextUpdate(crl);
    ASN1_INTEGER *number = X509_CRL_get_ext_d2i(crl, NID_crl_number, NULL, NULL);
    struct tls_item item = {
        .kind = TLS_ITEM_REVOCATIONS,
        .start = tls_files_time(X509_CRL_get0_lastUpdate(crl)),
        .end = next == NULL ? (struct wall){ .ns = INT64_MAX } : tls_files_time(next),
    };
    show_serial(number, item.serial);
    show_name(X509_CRL_get_issuer(crl), item.issuer, sizeof(item.issuer));
    (void)X509_CRL_digest(crl, EVP_sha256(), digest, NULL);
    show_digest(digest, item.fingerprint);
    ASN1_INTEGER_free(number);
    ERR_clear_error();
    visit(owner, &item);
}

/* ---- All items ---- */

static bool
is_duplicate(STACK_OF(X509) * list, int index)
{
    for (int i = 0; i < index; i++) {
        if (X509_cmp(sk_X509_value(list, i), sk_X509_value(list, index)) == 0) {
            return true;
        }
    }
    return false;
}

void
tls_list_all(STACK_OF(X509) * certificates, STACK_OF(X509_CRL) * crls, tls_visit visit, void *owner)
{
    struct wall now = tls_files_now();
    for (int i = 0; i < sk_X509_num(certificates); i++) {
        if (is_duplicate(certificates, i)) {
            continue;
        }
        X509 *certificate = sk_X509_value(certificates, i);
        struct tls_item item = describe_certificate(certificate);
        item.is_superseded =
            item.end.ns <= now.ns && tls_chain_is_superseded(certificate, certificates, now);
        ERR_clear_error();
        visit(owner, &item);
    }
    for (int i = 0; i < sk_X509_CRL_num(crls); i++) {
        tls_list_crl(sk_X509_CRL_value(crls, i), visit, owner);
    }
}

void
tls_list_context(SSL_CTX *context, tls_visit visit, void *owner)
{
    X509 *own = SSL_CTX_get0_certificate(context);
    STACK_OF(X509) *chain = NULL;
    STACK_OF(X509) *trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
    if (own != NULL) {
        tls_list_leaf(own, visit, owner);
    }
    (void)SSL_CTX_get0_chain_certs(context, &chain);
    tls_list_all(chain, NULL, visit, owner);
    tls_list_all(trusted, NULL, visit, owner);
    tls_files_free_certificates(trusted);
}

void
tls_list_own_chain(SSL_CTX *context, tls_visit visit, void *owner)
{
    X509 *own = SSL_CTX_get0_certificate(context);
    STACK_OF(X509) *sent = NULL;
    if (own == NULL) {
        return;
    }
    (void)SSL_CTX_get0_chain_certs(context, &sent);
    /* Without a store, OpenSSL builds as much of the chain as it can. The trusted copy of an issuer comes first, as in a handshake. */
    STACK_OF(X509) *known = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
    STACK_OF(X509) *chain = known != NULL && X509_add_certs(known, sent, X509_ADD_FLAG_UP_REF) == 1
                                ? X509_build_chain(own, known, NULL, 1, NULL, NULL)
                                : NULL;
    tls_list_leaf(own, visit, owner);
    for (int i = 1; i < sk_X509_num(chain); i++) {
        tls_list_certificate(sk_X509_value(chain, i), visit, owner);
    }
    tls_files_free_certificates(chain);
    tls_files_free_certificates(known);
    ERR_clear_error();
}

bool
tls_list_file(const char *path, tls_visit visit, void *owner, struct reason *reason)
{
    struct tls_pem pem;
    const bool is_read = tls_files_read(path, "file", TLS_FILES_CRL_SIZE_MAX, &pem, reason);
    STACK_OF(X509) *certificates = pem.certificates;
    /* As for a bridge, a skipped part makes only a file of lists invalid. */
    const bool has_lists = sk_X509_CRL_num(pem.lists) > 0;
    const bool found =
        has_lists ? !pem.has_unread : !pem.is_damaged && sk_X509_num(certificates) > 0;
    if (is_read && !found) {
        (pem.has_unread ? tls_files_explain_unread : tls_files_explain_no_certificate)(
            path, "file", reason);
    }
    for (int i = 0; found && i < sk_X509_num(certificates); i++) {
        if (is_duplicate(certificates, i)) {
            continue;
        }
        X509 *certificate = sk_X509_value(certificates, i);
        struct tls_item item = describe_certificate(certificate);
        item.is_superseded = tls_chain_is_superseded(certificate, certificates, tls_files_now());
        visit(owner, &item);
    }
    ERR_clear_error();
    tls_list_all(NULL, found ? pem.lists : NULL, visit, owner);
    tls_pem_destroy(&pem);
    return found;
}

bool
tls_list_check_trust_files(const char *ca_file, const char *crl_file, struct reason *reason)
{
    ca_file = ca_file != NULL && access(ca_file, R_OK) == 0 ? ca_file : NULL;
    if (ca_file == NULL && crl_file == NULL) {
        return true;
    }
    /* At the beginning of time nothing has expired. */
    struct tls_bundle *bundle = tls_bundle_read(ca_file, crl_file, (struct wall){ 0 });
    bool is_usable = bundle != NULL && bundle->store != NULL && !bundle->has_wrong_signature;
    if (!is_usable) {
        reason_set(reason, "%s",
            bundle == NULL          ? "out of memory for TLS"
            : bundle->store == NULL ? bundle->fault.text
                                    : bundle->warning.text);
    }
    tls_bundle_unref(bundle);
    return is_usable;
}

/* Whether `b` has each certificate of `a` that is no root and has not expired. */
static bool
has_issuers(STACK_OF(X509) * a, STACK_OF(X509) * b)
{
    bool has_all = true;
    for (int i = 0; has_all && i < sk_X509_num(a); i++) {
        has_all = X509_self_signed(sk_X509_value(a, i), 0) == 1 ||
                  tls_chain_has_expired(sk_X509_value(a, i), tls_files_now());
        for (int j = 0; !has_all && j < sk_X509_num(b); j++) {
            has_all = X509_cmp(sk_X509_value(a, i), sk_X509_value(b, j)) == 0;
        }
    }
    return has_all;
}

/* Intermediate certificates count, since the far side judges their dates too. It takes a root from its own file. */
static bool
presents(SSL_CTX *context, const X509 *leaf, STACK_OF(X509) * issuers)
{
    const X509 *own = SSL_CTX_get0_certificate(context);
    STACK_OF(X509) *chain = NULL;
    if (own == NULL || leaf == NULL) {
        return own == leaf;
    }
    (void)SSL_CTX_get0_chain_certs(context, &chain);
    return X509_cmp(own, leaf) == 0 && has_issuers(chain, issuers) && has_issuers(issuers, chain);
}

bool
tls_list_same_own(SSL_CTX *a, SSL_CTX *b)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_CTX_get0_chain_certs(b, &chain);
    return presents(a, SSL_CTX_get0_certificate(b), chain);
}

bool
tls_list_same_as_session(SSL_CTX *context, SSL *session)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_get0_chain_certs(session, &chain);
    return presents(context, SSL_get_certificate(session), chain);
}

bool
tls_list_same_trust(const SSL_CTX *a, const SSL_CTX *b)
{
    STACK_OF(X509_OBJECT) *of_a = X509_STORE_get0_objects(SSL_CTX_get_cert_store(a));
    STACK_OF(X509_OBJECT) *of_b = X509_STORE_get0_objects(SSL_CTX_get_cert_store(b));
    bool same = sk_X509_OBJECT_num(of_a) == sk_X509_OBJECT_num(of_b);
    for (int i = 0; same && i < sk_X509_OBJECT_num(of_a); i++) {
        same = X509_OBJECT_retrieve_match(of_b, sk_X509_OBJECT_value(of_a, i)) != NULL;
    }
    return same;
}

/* ---- Time ---- */

int64_t
tls_days_left(struct wall end, struct wall now)
{
    if (end.ns <= now.ns) {
        return -1 - (now.ns - end.ns) / DAY_NS;
    }
    return (end.ns - now.ns) / DAY_NS;
}
