/* SPDX-License-Identifier: Apache-2.0 */
/* tls_chain.c - see tls_chain.h. The certificates are sorted in place: first the leaf, then its path, then other paths. */
#include "host/tls/tls_chain.h"

#include <string.h>

#include <openssl/err.h>

#include "host/tls/tls_issue.h"

/* Anyone can send a chain, and the work of tls_chain_order_for() grows with the cube of its length. */
#define ORDERED_COUNT_MAX (3 * TLS_CHAIN_DEPTH_MAX)

/* The best one first. */
enum validity {
    VALID_NOW = 0,
    VALID_LATER,
    VALID_NO_MORE,
};

static enum validity
validity_of(const X509 *certificate, struct wall now)
{
    return tls_files_time(X509_get0_notAfter(certificate)).ns <= now.ns   ? VALID_NO_MORE
           : tls_files_time(X509_get0_notBefore(certificate)).ns > now.ns ? VALID_LATER
                                                                          : VALID_NOW;
}

bool
tls_chain_has_expired(const X509 *certificate, struct wall now)
{
    return validity_of(certificate, now) == VALID_NO_MORE;
}

bool
tls_chain_is_provisional(const X509 *certificate)
{
    char issuer[128] = "";
    (void)X509_NAME_get_text_by_NID(
        X509_get_issuer_name(certificate), NID_commonName, issuer, sizeof(issuer));
    return strcmp(issuer, TLS_ISSUE_PROVISIONAL) == 0;
}

static bool
has_key(const X509 *certificate, const EVP_PKEY *key)
{
    const EVP_PKEY *own = X509_get0_pubkey(certificate);
    return own != NULL && key != NULL && EVP_PKEY_eq(own, key) == 1;
}

/* ---- The leaf ---- */

static bool
has_issued_another(STACK_OF(X509) * list, X509 *authority)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *other = sk_X509_value(list, i);
        if (!has_key(other, X509_get0_pubkey(authority)) &&
            tls_files_has_issued(authority, other)) {
            return true;
        }
    }
    return false;
}

/* Without a key file: prefer a certificate that is no authority, then one that has issued no other, then a valid one. */
static X509 *
guess_leaf(STACK_OF(X509) * list, bool is_authority, struct wall now)
{
    X509 *best = NULL;
    int best_rank = 0;
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *candidate = sk_X509_value(list, i);
        bool is_wrong_kind = (X509_check_ca(candidate) != 0) != is_authority;
        int rank = (is_wrong_kind ? 8 : 0) + (has_issued_another(list, candidate) ? 4 : 0) +
                   (int)validity_of(candidate, now);
        if (best == NULL || rank < best_rank) {
            best = candidate;
            best_rank = rank;
        }
    }
    return best;
}

static bool
is_better_leaf(const X509 *candidate, const X509 *best, struct wall now)
{
    if (validity_of(candidate, now) != validity_of(best, now)) {
        return validity_of(candidate, now) < validity_of(best, now);
    }
    if (tls_chain_is_provisional(candidate) != tls_chain_is_provisional(best)) {
        return tls_chain_is_provisional(best);
    }
    return ASN1_TIME_compare(X509_get0_notAfter(candidate), X509_get0_notAfter(best)) > 0;
}

/* NULL: no certificate has this key. */
static X509 *
find_leaf(STACK_OF(X509) * list, const EVP_PKEY *key, struct wall now)
{
    X509 *best = NULL;
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *candidate = sk_X509_value(list, i);
        if (has_key(candidate, key) && (best == NULL || is_better_leaf(candidate, best, now))) {
            best = candidate;
        }
    }
    return best;
}

bool
tls_chain_is_superseded(X509 *certificate, STACK_OF(X509) * list, struct wall now)
{
    /* A valid authority is in use beside a version that another issuer has signed. */
    bool needs_copy = X509_check_ca(certificate) != 0 && validity_of(certificate, now) == VALID_NOW;
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *other = sk_X509_value(list, i);
        if (has_key(other, X509_get0_pubkey(certificate)) &&
            is_better_leaf(other, certificate, now) &&
            (!needs_copy || tls_files_is_later_copy(other, certificate))) {
            return true;
        }
    }
    return false;
}

/* ---- The order ---- */

/* Move `certificate`, which is in the list at `index` or behind it, to `index`. The others keep their order. */
static void
move_to(STACK_OF(X509) * list, int index, X509 *certificate)
{
    X509 *moved = certificate;
    do {
        X509 *displaced = sk_X509_value(list, index);
        (void)sk_X509_set(list, index++, moved);
        moved = displaced;
    } while (moved != certificate);
}

/* Whether one of the first `count` certificates is the same as `certificate`. */
static bool
is_among_first(STACK_OF(X509) * list, int count, const X509 *certificate)
{
    for (int i = 0; i < count; i++) {
        if (X509_cmp(sk_X509_value(list, i), certificate) == 0) {
            return true;
        }
    }
    return false;
}

static bool
is_better_issuer(X509 *candidate, X509 *best, struct wall now)
{
    return best == NULL || validity_of(candidate, now) < validity_of(best, now) ||
           (validity_of(candidate, now) == VALID_NOW && tls_files_is_later_copy(candidate, best));
}

/* A valid issuer before others, and then the first, or its copy that ends last. Skips the first `sorted_count` certificates and their duplicates. */
static X509 *
find_unsorted_issuer(X509 *certificate, STACK_OF(X509) * list, int sorted_count, struct wall now)
{
    X509 *best = NULL;
    for (int i = sorted_count; i < sk_X509_num(list); i++) {
        X509 *candidate = sk_X509_value(list, i);
        if (is_better_issuer(candidate, best, now) &&
            !is_among_first(list, sorted_count, candidate) &&
            tls_files_has_issued(candidate, certificate)) {
            best = candidate;
        }
    }
    return best;
}

X509 *
tls_chain_find_issuer(X509 *certificate, STACK_OF(X509) * candidates, struct wall now)
{
    X509 *best = NULL;
    for (int i = 0; i < sk_X509_num(candidates); i++) {
        X509 *root = sk_X509_value(candidates, i);
        if (X509_self_signed(root, 0) == 1 && validity_of(root, now) == VALID_NOW &&
            is_better_issuer(root, best, now) && tls_files_has_issued(root, certificate)) {
            best = root;
        }
    }
    return best != NULL ? best : find_unsorted_issuer(certificate, candidates, 0, now);
}

bool
tls_chain_is_valid_in(X509 *authority, STACK_OF(X509) * list, struct wall now)
{
    for (int depth = 0; depth <= TLS_CHAIN_DEPTH_MAX && validity_of(authority, now) == VALID_NOW;
         depth++) {
        authority = X509_self_signed(authority, 0) == 1
                        ? NULL
                        : tls_chain_find_issuer(authority, list, now);
        if (authority == NULL) {
            return true;
        }
    }
    return false;
}

/* Whether one of the first `count` certificates in `list` is valid, and has the name and key identifier of the issuer of `certificate`. */
static bool
has_named_issuer(X509 *certificate, STACK_OF(X509) * list, int count)
{
    for (int i = 0; i < count; i++) {
        if (X509_check_issued(sk_X509_value(list, i), certificate) == X509_V_OK &&
            validity_of(sk_X509_value(list, i), tls_files_now()) == VALID_NOW) {
            return true;
        }
    }
    return false;
}

STACK_OF(X509) * tls_chain_order_for(STACK_OF(X509) * sent, STACK_OF(X509) * trusted)
{
    STACK_OF(X509) *list = sent == NULL ? sk_X509_new_null() : sk_X509_dup(sent);
    int count = sk_X509_num(list) <= ORDERED_COUNT_MAX ? sk_X509_num(list) : 0;
    int sorted_count = 0;
    /* The first pass takes those that a trusted authority has issued, and each further one their subordinates. */
    for (int before = -1; sorted_count > before;) {
        bool is_first = before < 0;
        before = sorted_count;
        for (int i = sorted_count; i < count; i++) {
            X509 *candidate = sk_X509_value(list, i);
            if (is_first ? has_named_issuer(candidate, trusted, sk_X509_num(trusted))
                         : has_named_issuer(candidate, list, before)) {
                move_to(list, sorted_count++, candidate);
            }
        }
    }
    return list;
}

static void
sort_certificates(struct tls_chain *chain, struct wall now)
{
    STACK_OF(X509) *list = chain->certificates;
    for (X509 *next = chain->leaf; next != NULL;) {
        move_to(list, chain->useful_count++, next);
        next = X509_self_signed(next, 0) == 1
                   ? NULL
                   : find_unsorted_issuer(next, list, chain->useful_count, now);
    }
    chain->path_count = chain->useful_count;
    for (int i = 0; i < chain->useful_count;) {
        X509 *other = find_unsorted_issuer(sk_X509_value(list, i), list, chain->useful_count, now);
        if (other != NULL && validity_of(other, now) == VALID_NOW) {
            move_to(list, chain->useful_count++, other);
        } else {
            i++;
        }
    }
}

bool
tls_chain_read(struct tls_chain *chain, const struct tls_chain_files *files, struct wall now,
    struct reason *reason)
{
    struct reason ignored;
    *chain = (struct tls_chain){ .files = *files };
    chain->certificates = tls_files_read_certificates(
        files->cert_file, files->is_authority ? "authority file" : "certificate", reason);
    if (chain->certificates == NULL) {
        return false;
    }
    if (files->key_file != NULL) {
        chain->key =
            tls_files_read_key(files->key_file, files->is_authority && !files->key_is_optional,
                files->key_is_optional ? &ignored : reason);
        if (chain->key == NULL && !files->key_is_optional) {
            return false;
        }
    }
    const EVP_PKEY *key =
        chain->key != NULL
            ? chain->key
            : X509_get0_pubkey(guess_leaf(chain->certificates, files->is_authority, now));
    chain->leaf = find_leaf(chain->certificates, key, now);
    if (chain->leaf != NULL) {
        sort_certificates(chain, now);
    } else if (chain->key == NULL) {
        reason_set(reason, "the public key in %s cannot be read", files->cert_file);
    } else {
        reason_set(reason,
            "key file %s does not belong to %s %s; use the two files that were made together",
            files->key_file, files->is_authority ? "authority" : "certificate", files->cert_file);
        (void)!tls_files_is_read_whole(
            files->cert_file, files->is_authority ? "authority file" : "certificate", reason);
    }
    ERR_clear_error();
    return chain->leaf != NULL;
}

void
tls_chain_destroy(struct tls_chain *chain)
{
    EVP_PKEY_free(chain->key);
    tls_files_free_certificates(chain->certificates);
    *chain = (struct tls_chain){ .key = NULL };
}

/* ---- Use in TLS ---- */

int
tls_chain_count_for_links(const struct tls_chain *chain)
{
    bool has_only_root =
        chain->useful_count == 2 && X509_self_signed(sk_X509_value(chain->certificates, 1), 0) == 1;
    return has_only_root ? 1 : chain->useful_count;
}

/* The first `count` certificates without the leaf, and with roots last: a peer follows the first issuer that fits, and a root would hide its cross-signed version. NULL: no memory. */
static STACK_OF(X509) * issuers_to_send(const struct tls_chain *chain, int count)
{
    STACK_OF(X509) *issuers = sk_X509_new_reserve(NULL, count);
    for (int takes_roots = 0; takes_roots <= 1; takes_roots++) {
        for (int i = 1; issuers != NULL && i < count; i++) {
            X509 *issuer = sk_X509_value(chain->certificates, i);
            if ((X509_self_signed(issuer, 0) == 1) == takes_roots) {
                (void)sk_X509_push(issuers, issuer);
            }
        }
    }
    return issuers;
}

bool
tls_chain_use(const struct tls_chain *chain, int count, SSL_CTX *context, struct reason *reason)
{
    /* RFC 8446, 4.4.2: the message has a header of 4 bytes, and 5 more for each certificate. */
    long size = 4;
    for (int i = 0; i < count; i++) {
        size += 5 + i2d_X509(sk_X509_value(chain->certificates, i), NULL);
    }
    if (size > TLS_CHAIN_SIZE_MAX) {
        reason_set(reason,
            "certificate %s has %ld bytes with its chain, and peers accept %ld; issue one with "
            "fewer names",
            chain->files.cert_file, size, TLS_CHAIN_SIZE_MAX);
        return false;
    }
    STACK_OF(X509) *issuers = issuers_to_send(chain, count);
    bool done = issuers != NULL &&
                SSL_CTX_use_cert_and_key(context, chain->leaf, chain->key, issuers, 1) == 1;
    if (!done) {
        const char *text = ERR_reason_error_string(ERR_peek_last_error());
        reason_set(reason, "certificate %s is not usable (%s); " TLS_CHAIN_STRENGTH,
            chain->files.cert_file, text == NULL ? "out of memory" : text);
    }
    sk_X509_free(issuers); /* the certificates belong to the chain */
    return done;
}
