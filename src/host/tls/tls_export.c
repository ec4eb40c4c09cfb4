/* SPDX-License-Identifier: Apache-2.0 */
/* tls_export.c - see tls_export.h. */
#include "host/tls/tls_export.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "host/tls/tls_chain.h"
#include "host/tls/tls_identity.h"
#include "host/tls/tls_state.h"

/* Issuers of a partner's trust anchor are sent only up to this chain length, which tls_export_far() accepts. */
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

/* How well a name of the certificate serves as this bridge's identity. The best one is last. */
enum fitness {
    FITNESS_NONE = 0,
    FITNESS_FOREIGN, /* it names another federation, whose certificates have it too */
    FITNESS_PLAIN,
    FITNESS_DEFAULT_URI, /* of the default pattern, which is not ours */
    FITNESS_OWN_URI,
};

static enum fitness
fitness_of(const struct tls_export *own, struct span name)
{
    struct tls_identity identity;
    bool is_default = tls_identity_federation(SPAN(TLS_IDENTITY_DEFAULT), name, &identity);
    /* If both patterns match, ours says which federation is meant. */
    bool is_custom = own->pattern != NULL &&
                     tls_identity_federation(span_from_text(own->pattern), name, &identity);
    if ((is_default || is_custom) && own->federation != NULL &&
        strcmp(identity.federation, own->federation) != 0) {
        return FITNESS_FOREIGN;
    }
    return !is_default ? FITNESS_PLAIN : is_custom ? FITNESS_OWN_URI : FITNESS_DEFAULT_URI;
}

static void
choose_name(const struct tls_export *own, const X509 *certificate, struct reason *chosen)
{
    enum fitness best = FITNESS_NONE;
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    chosen->text[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != GEN_URI && name->type != GEN_DNS) {
            continue;
        }
        struct span text =
            span_from(ASN1_STRING_get0_data(name->d.ia5), (size_t)ASN1_STRING_length(name->d.ia5));
        enum fitness fitness = fitness_of(own, text);
        if (fitness > best || (fitness == best && fitness > FITNESS_PLAIN)) {
            best = fitness;
            reason_set(chosen, "%.*s", SPAN_ARGS(text));
        }
    }
    GENERAL_NAMES_free(names);
}

static bool
is_later_root(X509 *candidate, X509 *best)
{
    return X509_self_signed(candidate, 0) == 1 &&
           (X509_self_signed(best, 0) != 1 ||
               ASN1_TIME_compare(X509_get0_notAfter(candidate), X509_get0_notAfter(best)) > 0);
}

/*
 * The root that ends last among the issuers of the chain, else the authority that has issued its highest certificate; an expired
 * one only if there is no other. *depth is the number of authorities below it.
 */
static X509 *
find_anchor(const struct tls_export *own, const struct tls_chain *chain,
    STACK_OF(X509) * authorities, int *depth)
{
    X509 *best = NULL;
    X509 *expired = NULL;
    for (int i = chain->useful_count - 1; i >= 0; i--) {
        X509 *certificate = sk_X509_value(chain->certificates, i);
        X509 *issuer = i > 0 && tls_chain_has_expired(certificate, own->now)
                           ? NULL
                           : tls_chain_find_issuer(certificate, authorities, own->now);
        if (issuer != NULL && tls_chain_has_expired(issuer, own->now)) {
            expired = issuer;
        } else if (issuer != NULL &&
                   (best == NULL || (!own->is_shared && is_later_root(issuer, best)))) {
            *depth = i < chain->path_count ? i : chain->path_count - 1;
            best = issuer;
        }
    }
    return best != NULL ? best : expired;
}

/* Append `authority`, and its valid issuers in `candidates` up to a root; `count_max` limits the issuers with it. */
static bool
add_with_issuers(
    X509 *authority, STACK_OF(X509) * candidates, int count_max, struct wall now, struct buf *out)
{
    bool done = add_pem(authority, out);
    for (int count = 1; done && count < count_max && X509_self_signed(authority, 0) != 1; count++) {
        authority = tls_chain_find_issuer(authority, candidates, now);
        if (authority == NULL || tls_chain_has_expired(authority, now)) {
            break;
        }
        done = add_pem(authority, out);
    }
    return done;
}

static bool
add_anchor(const struct tls_export *own, const struct tls_chain *chain,
    STACK_OF(X509) * authorities, struct buf *out, struct reason *reason)
{
    char end[32];
    int depth = 0;
    X509 *anchor = find_anchor(own, chain, authorities, &depth);
    if (anchor == NULL) {
        const struct reason_escaped issuer = tls_list_name(
            X509_get_issuer_name(sk_X509_value(chain->certificates, chain->path_count - 1)));
        reason_set(reason,
            "no authority in %s has issued %s; add its issuing authority to %s, or the "
            "certificate of %s",
            own->ca_file, own->cert_file, own->ca_file, issuer.text);
    } else if (tls_chain_has_expired(anchor, own->now)) {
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
    STACK_OF(X509) *authorities = NULL;
    if (tls_chain_read(&chain, &files, own->now, reason)) {
        reason_set(reason, "%s has no authority that can be read", own->ca_file);
        authorities = own->ca_text.size > 0
                          ? tls_files_parse_certificates(own->ca_text)
                          : tls_files_read_certificates(own->ca_file, "authority file", reason);
    }
    bool done = authorities != NULL && add_anchor(own, &chain, authorities, authority, reason);
    if (done) {
        choose_name(own, chain.leaf, name);
    }
    tls_chain_destroy(&chain);
    tls_files_free_certificates(authorities);
    ERR_clear_error();
    return done;
}

bool
tls_export_is_ambiguous(const struct tls_export *own)
{
    struct tls_chain chain;
    struct tls_identity identity;
    struct reason ignored;
    const struct tls_chain_files files = {
        .cert_file = own->cert_file, .key_file = own->key_file, .key_is_optional = true
    };
    bool is_ambiguous = tls_chain_read(&chain, &files, own->now, &ignored) &&
                        tls_identify(own->pattern != NULL ? own->pattern : TLS_IDENTITY_DEFAULT,
                            chain.leaf, SPAN_NONE, &identity, &ignored) == TLS_IDENTITY_AMBIGUOUS;
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return is_ambiguous;
}

static bool
is_valid_authority(X509 *certificate, struct wall now)
{
    return X509_check_ca(certificate) != 0 && !tls_chain_has_expired(certificate, now);
}

/* Whether list[index] is a valid authority with no valid issuer in the list, and the first such certificate for its key. */
static bool
is_new_root(STACK_OF(X509) * list, int index, struct wall now)
{
    X509 *candidate = sk_X509_value(list, index);
    bool is_root = is_valid_authority(candidate, now);
    for (int i = 0; is_root && i < sk_X509_num(list); i++) {
        X509 *other = sk_X509_value(list, i);
        if (i != index && is_valid_authority(other, now)) {
            is_root =
                X509_PUBKEY_eq(X509_get_X509_PUBKEY(other), X509_get_X509_PUBKEY(candidate)) == 1
                    ? i > index
                    : !tls_files_has_issued(other, candidate);
        }
    }
    return is_root;
}

void
tls_export_explain_format(const char *ca_file, struct reason *reason)
{
    tls_files_free_certificates(tls_files_read_certificates(ca_file, "authority file", reason));
}

size_t
tls_export_count_roots(const char *ca_file, struct wall now)
{
    struct reason ignored;
    size_t count = 0;
    STACK_OF(X509) *list = tls_files_read_certificates(ca_file, "authority file", &ignored);
    for (int i = 0; i < sk_X509_num(list); i++) {
        count += is_new_root(list, i, now);
    }
    tls_files_free_certificates(list);
    ERR_clear_error();
    return count;
}

static void
copy_item(void *copy, const struct tls_item *item)
{
    *(struct tls_item *)copy = *item;
}

/* The certificates that tls_export_far() would keep, since the rest of a partner's text is not trusted. NULL: there are none. */
static STACK_OF(X509) * parse_far(struct span pem)
{
    struct mem mem;
    struct buf kept;
    mem_init(&mem, 4 * TLS_FILES_SIZE_MAX);
    buf_init(&kept, &mem, TLS_FILES_SIZE_MAX);
    STACK_OF(X509) *list = tls_export_far(pem, tls_files_now(), &kept)
                               ? tls_files_parse_certificates(buf_span(&kept))
                               : NULL;
    buf_destroy(&kept);
    return list;
}

bool
tls_export_describe(struct span pem, struct tls_item *root)
{
    STACK_OF(X509) *list = parse_far(pem);
    bool found = list != NULL;
    if (found) {
        tls_list_certificate(sk_X509_value(list, 0), copy_item, root);
    }
    tls_files_free_certificates(list);
    return found;
}

bool
tls_export_peer(const struct ssl_st *session, struct buf *out)
{
    const X509 *own = SSL_get0_peer_certificate(session);
    STACK_OF(X509) *sent = SSL_get_peer_cert_chain(session);
    bool done = own != NULL && add_pem(own, out);
    /* Only a dialer's list has the peer's own certificate. */
    for (int i = 0; done && i < sk_X509_num(sent); i++) {
        done = X509_cmp(sk_X509_value(sent, i), own) == 0 || add_pem(sk_X509_value(sent, i), out);
    }
    return done;
}

bool
tls_export_trusts_peer(struct span authority, struct span peer)
{
    struct tls_expiries expiries = { 0 };
    struct tls_bundle *bundle = tls_bundle_trust(parse_far(authority));
    STACK_OF(X509) *sent = tls_files_parse_certificates(peer);
    const struct tls_presented presented = { .certificate = sk_X509_value(sent, 0), .chain = sent };
    const bool is_trusted =
        sent != NULL && tls_bundle_verify(bundle, &presented, NULL, &expiries) == X509_V_OK;
    tls_files_free_certificates(sent);
    tls_bundle_unref(bundle);
    return is_trusted;
}

static bool
add_key(const EVP_PKEY *key, struct buf *out)
{
    BIO *pem = BIO_new(BIO_s_secmem());
    bool done =
        pem != NULL && PEM_write_bio_PKCS8PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL) == 1;
    if (done) {
        buf_add(out, tls_files_content(pem));
    }
    BIO_free(pem);
    return done && !out->overflowed;
}

bool
tls_export_file(const char *cert_file, const char *key_file, struct buf *out, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = {
        .cert_file = cert_file, .key_file = key_file, .is_authority = key_file == NULL
    };
    bool is_read = tls_chain_read(&chain, &files, tls_files_now(), reason);
    bool done = is_read;
    int count = key_file == NULL ? sk_X509_num(chain.certificates) : chain.useful_count;
    for (int i = 0; done && i < count; i++) {
        done = add_pem(sk_X509_value(chain.certificates, i), out);
    }
    done = done && (key_file == NULL || add_key(chain.key, out));
    if (is_read && !done) {
        reason_set(reason, "no memory for %s", cert_file);
    }
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return done;
}

enum tls_export_relation
tls_export_relate(struct span authority, const char *ca_file)
{
    struct reason ignored;
    STACK_OF(X509) *exported = tls_files_parse_certificates(authority);
    STACK_OF(X509) *trusted = tls_files_read_certificates(ca_file, "authority file", &ignored);
    enum tls_export_relation relation =
        trusted == NULL ? TLS_EXPORT_UNREADABLE : TLS_EXPORT_UNRELATED;
    for (int i = 0; i < sk_X509_num(exported); i++) {
        for (int j = 0; j < sk_X509_num(trusted); j++) {
            X509 *ours = sk_X509_value(exported, i);
            X509 *theirs = sk_X509_value(trusted, j);
            if (X509_PUBKEY_eq(X509_get_X509_PUBKEY(ours), X509_get_X509_PUBKEY(theirs)) == 1 ||
                tls_files_has_issued(ours, theirs) || tls_files_has_issued(theirs, ours)) {
                relation = TLS_EXPORT_RELATED;
            }
        }
    }
    tls_files_free_certificates(exported);
    tls_files_free_certificates(trusted);
    ERR_clear_error();
    return relation;
}

bool
tls_export_has_root_key(struct span authority, const char *key_file)
{
    struct reason ignored;
    STACK_OF(X509) *list = tls_files_parse_certificates(authority);
    EVP_PKEY *key = list == NULL ? NULL : tls_files_read_key(key_file, false, &ignored);
    X509 *top = key == NULL ? NULL : sk_X509_value(list, sk_X509_num(list) - 1);
    bool has_key =
        top != NULL && X509_self_signed(top, 1) == 1 && X509_check_private_key(top, key) == 1;
    EVP_PKEY_free(key);
    tls_files_free_certificates(list);
    ERR_clear_error();
    return has_key;
}

static bool
has_weak_key(const struct tls_chain *chain)
{
    for (int i = 0; i < chain->path_count; i++) {
        const EVP_PKEY *key = X509_get0_pubkey(sk_X509_value(chain->certificates, i));
        if (key != NULL && EVP_PKEY_get_security_bits(key) < TLS_SECURITY_BITS_MIN) {
            return true;
        }
    }
    return false;
}

bool
tls_export_authority(
    const char *ca_file, struct wall now, struct buf *authority, struct reason *reason)
{
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = ca_file, .is_authority = true };
    bool done = tls_chain_read(&chain, &files, now, reason);
    if (done && (X509_check_ca(chain.leaf) == 0 || tls_chain_has_expired(chain.leaf, now))) {
        reason_set(reason, "%s is not the certificate of an authority, or has expired", ca_file);
        done = false;
    } else if (done && has_weak_key(&chain)) {
        reason_set(
            reason, "%s has an authority whose key is too short; RSA needs 2048 bits", ca_file);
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
        if (next == NULL || X509_check_ca(next) == 0 || tls_chain_has_expired(next, now) ||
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
