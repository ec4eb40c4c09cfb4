/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_sibling.c - which certificates belong to bridges of our own federation (docs/concepts/security.md#siblings).
 *
 * The authorities that links trust do not count here. An authority is ours only if its key has signed our own chain.
 */
#include <string.h>
#include <strings.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_state.h"

static void
trust_issuers(X509_STORE *store, X509 *certificate, STACK_OF(X509) * candidates)
{
    for (int i = 0; i < sk_X509_num(candidates); i++) {
        if (tls_files_has_issued(sk_X509_value(candidates, i), certificate)) {
            (void)X509_STORE_add_cert(store, sk_X509_value(candidates, i));
        }
    }
}

/*
 * Other files only supply the direct issuer of the chain in tls.cert_file. Going further up would be unsafe: a partner can
 * sign the name and key of our authority, and hand us that certificate together with its root.
 */
void
tls_sibling_set_trust(const struct tls_context *context, const struct tls_chain *own)
{
    /* The places where mpregctl init leaves the authority. */
    static const char *const names[] = { "authority/ca.pem", "own-authority.pem" };
    const char *path = context->settings.cert_file;
    int folder_size = strrchr(path, '/') == NULL ? 0 : (int)(strrchr(path, '/') - path) + 1;
    struct reason ignored;
    X509 *top = sk_X509_value(own->certificates, own->path_count - 1);
    X509_STORE *store = X509_STORE_new();
    /* `top` goes in first: the store takes no reference to a certificate that it has already, and the pointer must outlive `own`. */
    if (store != NULL && X509_STORE_add_cert(store, top) == 1 &&
        X509_STORE_set_ex_data(store, 0, top) == 1) {
        for (int i = 0; i + 1 < own->path_count; i++) {
            (void)X509_STORE_add_cert(store, sk_X509_value(own->certificates, i));
        }
        for (size_t i = 0; i < COUNT_OF(names); i++) {
            struct reason file;
            reason_set(&file, "%.*s%s", folder_size, path, names[i]);
            STACK_OF(X509) *list =
                tls_files_read_certificates(file.text, "authority file", &ignored);
            trust_issuers(store, top, list);
            tls_files_free_certificates(list);
        }
        (void)SSL_CTX_set1_verify_cert_store(context->own.ssl, store);
    }
    X509_STORE_free(store);
    tls_sibling_add_shared_issuer(context);
}

void
tls_sibling_add_shared_issuer(const struct tls_context *context)
{
    X509_STORE *store = NULL;
    if (context->own.ssl != NULL && context->bundle != NULL &&
        SSL_CTX_get0_verify_cert_store(context->own.ssl, &store) == 1 && store != NULL) {
        trust_issuers(store, X509_STORE_get_ex_data(store, 0), context->bundle->authorities);
    }
    ERR_clear_error();
}

static bool
names_federation(const struct tls_settings *own, X509 *certificate, struct tls_identity *identity)
{
    struct reason ignored;
    return tls_identify(own->identity, certificate, span_from_text(own->federation), identity,
               &ignored) == TLS_IDENTITY_OK;
}

static bool
is_same_name(GENERAL_NAME *a, GENERAL_NAME *b)
{
    if (a->type != GEN_DNS || b->type != GEN_DNS) {
        return GENERAL_NAME_cmp(a, b) == 0;
    }
    const struct span x =
        span_from(ASN1_STRING_get0_data(a->d.dNSName), (size_t)ASN1_STRING_length(a->d.dNSName));
    const struct span y =
        span_from(ASN1_STRING_get0_data(b->d.dNSName), (size_t)ASN1_STRING_length(b->d.dNSName));
    return x.size == y.size && memchr(x.data, 0, x.size) == NULL &&
           strncasecmp((const char *)x.data, (const char *)y.data, x.size) == 0;
}

static bool
has_all_names(const GENERAL_NAMES *names, const GENERAL_NAMES *wanted)
{
    bool has_name = true;
    for (int i = 0; has_name && i < sk_GENERAL_NAME_num(wanted); i++) {
        has_name = false;
        for (int j = 0; !has_name && j < sk_GENERAL_NAME_num(names); j++) {
            has_name =
                is_same_name(sk_GENERAL_NAME_value(wanted, i), sk_GENERAL_NAME_value(names, j));
        }
    }
    return has_name;
}

/* Whether both have the same alternative names, in any order, and at least one. */
static bool
have_same_names(const X509 *a, const X509 *b)
{
    GENERAL_NAMES *of_a = X509_get_ext_d2i(a, NID_subject_alt_name, NULL, NULL);
    GENERAL_NAMES *of_b = X509_get_ext_d2i(b, NID_subject_alt_name, NULL, NULL);
    bool is_same =
        sk_GENERAL_NAME_num(of_a) > 0 && has_all_names(of_a, of_b) && has_all_names(of_b, of_a);
    GENERAL_NAMES_free(of_a);
    GENERAL_NAMES_free(of_b);
    return is_same;
}

/* Append the known issuers of the chain's last certificate. OpenSSL stops at the first trusted one, which its own issuer may have revoked. false: no memory. */
static bool
add_issuers(X509_STORE_CTX *check, STACK_OF(X509) * chain)
{
    X509 *top = sk_X509_value(chain, sk_X509_num(chain) - 1);
    X509 *issuer = NULL;
    while (sk_X509_num(chain) <= 2 * TLS_CHAIN_DEPTH_MAX && X509_self_signed(top, 0) != 1 &&
           X509_STORE_CTX_get1_issuer(&issuer, check, top) == 1) {
        if (sk_X509_push(chain, issuer) == 0) {
            X509_free(issuer);
            return false;
        }
        top = issuer;
    }
    return true;
}

static int
check_revocation(const struct tls_context *context, X509_STORE_CTX *check)
{
    if (context->sibling_lists == NULL) {
        return X509_V_OK;
    }
    /* A list that cannot be read may revoke anyone. */
    if (context->sibling_lists->store == NULL) {
        return X509_V_ERR_UNABLE_TO_GET_CRL;
    }
    STACK_OF(X509) *chain = X509_STORE_CTX_get1_chain(check);
    int verdict = chain != NULL && add_issuers(check, chain)
                      ? tls_bundle_check_sibling(context->sibling_lists, chain)
                      : X509_V_ERR_OUT_OF_MEM;
    tls_files_free_certificates(chain);
    ERR_clear_error();
    return verdict;
}

int
tls_sibling_verify(
    const struct tls_context *context, X509_STORE_CTX *check, struct tls_identity *identity)
{
    struct tls_identity of_authority;
    X509 *peer = X509_STORE_CTX_get0_cert(check);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    if (X509_verify_cert(check) != 1) {
        int error = X509_STORE_CTX_get_error(check);
        return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error;
    }
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(check);
    int verdict = check_revocation(context, check);
    if (verdict != X509_V_OK) {
        return verdict;
    }
    /* A partner may have an intermediate authority under our root. */
    for (int i = 1; i < X509_STORE_CTX_get_num_untrusted(check); i++) {
        if (!names_federation(&context->settings, sk_X509_value(chain, i), &of_authority)) {
            return X509_V_ERR_CERT_UNTRUSTED;
        }
    }
    /* Without a federation in the own certificate, only replicas with the same names are siblings. */
    bool is_ours = context->own.is_named
                       ? names_federation(&context->settings, peer, identity)
                       : have_same_names(peer, SSL_CTX_get0_certificate(context->own.ssl));
    return is_ours ? X509_V_OK : X509_V_ERR_CERT_REJECTED;
}
