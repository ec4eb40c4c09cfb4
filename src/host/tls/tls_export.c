/* SPDX-License-Identifier: Apache-2.0 */
/* tls_export.c - see tls_export.h. */
#include "host/tls/tls_export.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "host/tls/tls_chain.h"
#include "host/tls/tls_identity.h"
#include "host/tls/tls_list.h"

/* The authorities between a leaf and its root that a link verifies, and the root. */
#define AUTHORITIES_MAX 4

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

static bool
has_expired(const X509 *certificate, struct wall now)
{
    return tls_files_time(X509_get0_notAfter(certificate)).ns <= now.ns;
}

bool
tls_export_check(const struct tls_export *own, bool needs_key, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = own->cert_file, .key_file = own->key_file, .key_is_optional = !needs_key
    };
    bool is_usable = tls_chain_read(&chain, &files, own->now, reason) &&
                     tls_chain_check_for_links(&chain, own->now, reason);
    tls_chain_destroy(&chain);
    return is_usable;
}

/*
 * The authority that has issued the highest certificate of the chain; an expired one only if there is no other. *depth is the
 * number of authorities below it.
 */
static X509 *
find_anchor(
    const struct tls_chain *chain, STACK_OF(X509) * authorities, struct wall now, int *depth)
{
    X509 *expired = NULL;
    for (int i = chain->useful_count - 1; i >= 0; i--) {
        X509 *certificate = sk_X509_value(chain->certificates, i);
        X509 *issuer = i > 0 && has_expired(certificate, now)
                           ? NULL
                           : tls_chain_find_issuer(certificate, authorities, now);
        if (issuer != NULL && !has_expired(issuer, now)) {
            *depth = i < chain->path_count ? i : chain->path_count - 1;
            return issuer;
        }
        expired = issuer != NULL ? issuer : expired;
    }
    return expired;
}

/* Append `authority`, and its valid issuers in `candidates` up to a root; `count_max` limits the issuers with it. */
static bool
add_with_issuers(
    X509 *authority, STACK_OF(X509) * candidates, int count_max, struct wall now, struct buf *out)
{
    bool done = add_pem(authority, out);
    for (int count = 1; done && count < count_max && X509_self_signed(authority, 0) != 1; count++) {
        authority = tls_chain_find_issuer(authority, candidates, now);
        if (authority == NULL || has_expired(authority, now)) {
            break;
        }
        done = add_pem(authority, out);
    }
    return done;
}

static void
copy_issuer_name(void *name, const struct tls_item *item)
{
    *(struct reason_escaped *)name = reason_escape(span_from_text(item->issuer));
}

static bool
add_anchor(const struct tls_export *own, const struct tls_chain *chain,
    STACK_OF(X509) * authorities, struct buf *out, struct reason *reason)
{
    char end[32];
    int depth = 0;
    X509 *anchor = find_anchor(chain, authorities, own->now, &depth);
    if (anchor == NULL) {
        struct reason_escaped issuer;
        tls_list_certificate(
            sk_X509_value(chain->certificates, chain->path_count - 1), copy_issuer_name, &issuer);
        reason_set(reason, "no authority in %s has issued %s; add the certificate of %s to it",
            own->ca_file, own->cert_file, issuer.text);
    } else if (has_expired(anchor, own->now)) {
        reason_set(reason, "the authority in %s that has issued %s has expired on %s", own->ca_file,
            own->cert_file, tls_files_show_time(tls_files_time(X509_get0_notAfter(anchor)), end));
    } else if (!add_with_issuers(anchor, authorities, own->is_shared ? 1 : AUTHORITIES_MAX - depth,
                   own->now, out)) {
        reason_set(reason, "no memory for the authority");
    } else {
        return true;
    }
    return false;
}

bool
tls_export_own(
    const struct tls_export *own, struct buf *authority, struct reason *name, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = own->cert_file, .key_file = own->key_file, .key_is_optional = true
    };
    STACK_OF(X509) *authorities =
        tls_chain_read(&chain, &files, own->now, reason)
            ? tls_files_read_certificates(own->ca_file, "authority file", reason)
            : NULL;
    bool done = authorities != NULL && add_anchor(own, &chain, authorities, authority, reason);
    if (done) {
        choose_name(chain.leaf, name);
    }
    tls_chain_destroy(&chain);
    tls_files_free_certificates(authorities);
    ERR_clear_error();
    return done;
}

bool
tls_export_authority(
    const char *ca_file, struct wall now, struct buf *authority, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = ca_file, .is_authority = true };
    bool done = tls_chain_read(&chain, &files, now, reason);
    if (done && (X509_check_ca(chain.leaf) == 0 || has_expired(chain.leaf, now))) {
        reason_set(reason, "%s is not the certificate of an authority, or has expired", ca_file);
        done = false;
    } else if (done &&
               !add_with_issuers(chain.leaf, chain.certificates, AUTHORITIES_MAX, now, authority)) {
        reason_set(reason, "no memory for the authority");
        done = false;
    }
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return done;
}

bool
tls_export_far(struct span pem, struct wall now, struct buf *authority)
{
    char no_password[] = ""; /* without it OpenSSL could ask on the terminal */
    X509 *path[AUTHORITIES_MAX];
    size_t count = 0;
    BIO *text = BIO_new_mem_buf(pem.data, (int)pem.size);
    while (text != NULL && count < COUNT_OF(path) &&
           (count == 0 || X509_self_signed(path[count - 1], 0) != 1)) {
        X509 *next = PEM_read_bio_X509(text, NULL, NULL, no_password);
        if (next == NULL || X509_check_ca(next) == 0 || has_expired(next, now) ||
            (count > 0 && !tls_files_has_issued(next, path[count - 1]))) {
            X509_free(next);
            break;
        }
        path[count++] = next;
    }
    bool done = count > 0;
    while (count > 0) {
        count--;
        done = done && add_pem(path[count], authority);
        X509_free(path[count]);
    }
    BIO_free(text);
    ERR_clear_error();
    return done;
}
