/* SPDX-License-Identifier: Apache-2.0 */
/* tls_export.c - see tls_export.h. */
#include "host/tls/tls_export.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "host/tls/tls_files.h"
#include "host/tls/tls_identity.h"

static bool
add_pem(const X509 *certificate, struct buf *out)
{
    BIO *pem = BIO_new(BIO_s_mem());
    bool done = pem != NULL && PEM_write_bio_X509(pem, certificate) == 1;
    if (done) {
        buf_add(out, tls_files_content(pem));
    }
    BIO_free(pem);
    return done && !out->overflowed;
}

static void
choose_name(const X509 *certificate, struct reason *chosen)
{
    struct tls_identity identity;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    chosen->text[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != GEN_URI && name->type != GEN_DNS) {
            continue;
        }
        struct span text =
            span_from(ASN1_STRING_get0_data(name->d.ia5), (size_t)ASN1_STRING_length(name->d.ia5));
        if (chosen->text[0] == '\0' ||
            tls_identity_federation(SPAN(TLS_IDENTITY_DEFAULT), text, &identity)) {
            reason_set(chosen, "%.*s", SPAN_ARGS(text));
        }
    }
    GENERAL_NAMES_free(names);
}

/* The far side gets only what `own` has, so intermediate authorities that it lacks must be the anchor. */
static X509 *
find_anchor(STACK_OF(X509) * own, STACK_OF(X509) * authorities)
{
    for (int i = sk_X509_num(own) - 1; i >= 0; i--) {
        for (int j = 0; j < sk_X509_num(authorities); j++) {
            X509 *authority = sk_X509_value(authorities, j);
            if (tls_files_has_issued(authority, sk_X509_value(own, i))) {
                return authority;
            }
        }
    }
    return NULL;
}

bool
tls_export_own(const char *cert_file, const char *ca_file, struct buf *authority,
    struct reason *name, struct reason *reason)
{
    STACK_OF(X509) *own = tls_files_read_certificates(cert_file, "certificate", reason);
    STACK_OF(X509) *authorities =
        own == NULL ? NULL : tls_files_read_certificates(ca_file, "authority file", reason);
    const X509 *anchor = find_anchor(own, authorities);
    bool done = anchor != NULL && add_pem(anchor, authority);
    if (done) {
        choose_name(sk_X509_value(own, 0), name);
    } else if (authorities != NULL) {
        reason_set(reason, "no authority in %s has issued %s", ca_file, cert_file);
    }
    tls_files_free_certificates(own);
    tls_files_free_certificates(authorities);
    ERR_clear_error();
    return done;
}

bool
tls_export_far(struct span pem, struct wall now, struct buf *authority)
{
    char no_password[] = ""; /* without it OpenSSL could ask on the terminal */
    BIO *text = BIO_new_mem_buf(pem.data, (int)pem.size);
    X509 *certificate = text == NULL ? NULL : PEM_read_bio_X509(text, NULL, NULL, no_password);
    bool done = certificate != NULL && X509_check_ca(certificate) != 0 &&
                tls_files_time(X509_get0_notAfter(certificate)).ns > now.ns &&
                add_pem(certificate, authority);
    X509_free(certificate);
    BIO_free(text);
    ERR_clear_error();
    return done;
}
