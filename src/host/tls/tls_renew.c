/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_renew.c - the old certificate gets a new serial number, new dates and a new signature. Only mpregctl calls this.
 *
 * The new certificate has the key, names, usages and lifetime of the old one. So one rename replaces it, and a program never
 * reads a key and a certificate that do not match.
 */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/minmax.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_chain.h"
#include "host/tls/tls_check.h"
#include "host/tls/tls_issue.h"

/* Returns the lifetime in nanoseconds. */
static uint64_t
read_dates(struct tls_renewal *renewal, const X509 *certificate)
{
    struct wall start = tls_files_time(X509_get0_notBefore(certificate));
    renewal->end = tls_files_time(X509_get0_notAfter(certificate));
    uint64_t lifetime_ns = wall_between(start, renewal->end);
    renewal->due.ns = renewal->end.ns - (int64_t)(lifetime_ns / 3 / SEC_NS * SEC_NS);
    return lifetime_ns;
}

static bool
replace_file(const struct tls_renewal *renewal, BIO *pem, struct reason *reason)
{
    const char *path = renewal->target;
    const char *name = strrchr(path, '/') + 1;
    struct stat status;
    struct stat key_status;
    if (lstat(name, &status) != 0) {
        reason_set(reason, "%s cannot be read: %s", renewal->cert_file, strerror(errno));
    } else if (!S_ISREG(status.st_mode)) {
        reason_set(reason, "%s is not a regular file", path);
    } else if (stat(renewal->key_file, &key_status) == 0 && key_status.st_dev == status.st_dev &&
               key_status.st_ino == status.st_ino) {
        reason_set(reason, "%s also holds the key; move the key to a file of its own", path);
    } else if (geteuid() != 0 && geteuid() != status.st_uid) {
        reason_set(reason, "%s belongs to another user; run this as that user or as root", path);
    } else if (!tls_files_copy_other_parts(name, pem, reason)) {
        return false;
    } else if (!whole_file_write(
                   name, tls_files_content(pem), status.st_mode & ACCESSPERMS, true)) {
        reason_set(reason, "%s cannot be replaced: %s", path, strerror(errno));
    } else {
        return true;
    }
    return false;
}

static bool
sign_and_write(const struct tls_renewal *renewal, STACK_OF(X509) * chain, EVP_PKEY *issuer_key,
    struct reason *reason)
{
    BIO *pem = BIO_new(BIO_s_mem());
    bool done = pem != NULL && X509_sign(sk_X509_value(chain, 0), issuer_key, TLS_FILES_DIGEST) > 0;
    for (int i = 0; done && i < sk_X509_num(chain); i++) {
        done = PEM_write_bio_X509(pem, sk_X509_value(chain, i)) == 1;
    }
    if (done) {
        done = replace_file(renewal, pem, reason);
    } else {
        reason_set(reason, "key file %s cannot sign %s", renewal->ca_key_file, renewal->cert_file);
    }
    BIO_free(pem);
    return done;
}

static bool
reissue(struct tls_renewal *renewal, STACK_OF(X509) * chain, const struct tls_chain *authority,
    struct reason *reason)
{
    char shown[32];
    X509 *certificate = sk_X509_value(chain, 0);
    uint64_t lifetime_ns = read_dates(renewal, certificate);
    /* A short certificate must not be born due. */
    const struct wall start = { .ns = renewal->now.ns -
                                      (int64_t)min_u64(TLS_ISSUE_BACKDATE_NS, lifetime_ns / 10) };
    const struct wall limit = tls_files_time(X509_get0_notAfter(authority->leaf));
    if (limit.ns <= renewal->now.ns || limit.ns <= renewal->end.ns) {
        reason_set(reason,
            "%s cannot be extended: its authority %s ends at %s; replace the authority",
            renewal->cert_file, renewal->ca_cert_file, tls_files_show_time(limit, shown));
        return false;
    }
    const struct wall end =
        wall_after(start, min_u64(lifetime_ns, (uint64_t)(limit.ns - start.ns)));
    if (!tls_issue_stamp(certificate, start, end)) {
        reason_set(reason, "no memory for the certificate");
        return false;
    }
    (void)read_dates(renewal, certificate);
    return sign_and_write(renewal, chain, authority->key, reason);
}

/* A bridge recognises its siblings by the issuer in its file. */
static void
add_issuer(STACK_OF(X509) * chain, X509 *issuer, bool is_for_links)
{
    struct span uris[TLS_FILES_URIS_MAX];
    GENERAL_NAMES *names = NULL;
    if (sk_X509_num(chain) == 1 &&
        (is_for_links || tls_files_uris(sk_X509_value(chain, 0), &names, uris) > 0)) {
        (void)X509_add_cert(chain, issuer, X509_ADD_FLAG_UP_REF);
    }
    GENERAL_NAMES_free(names);
}

static enum tls_renew_result
renew_chain(struct tls_renewal *renewal, STACK_OF(X509) * chain, struct reason *reason)
{
    X509 *certificate = sk_X509_value(chain, 0);
    (void)read_dates(renewal, certificate);
    if (!renewal->force && renewal->now.ns < renewal->due.ns) {
        return TLS_RENEW_NOT_DUE;
    }
    if (access(renewal->ca_cert_file, F_OK) != 0 && errno == ENOENT) {
        return TLS_RENEW_OTHER_AUTHORITY;
    }
    struct tls_chain authority;
    struct tls_chain_files files = {
        .cert_file = renewal->ca_cert_file, .key_file = renewal->ca_key_file, .is_authority = true
    };
    /* An error of the key matters only if this authority has issued the certificate. */
    bool is_read = tls_chain_read(&authority, &files, renewal->now, reason);
    if (!is_read) {
        tls_chain_destroy(&authority);
        files.key_file = NULL;
        is_read = tls_chain_read(&authority, &files, renewal->now, reason);
    }
    enum tls_renew_result result = TLS_RENEW_FAILED;
    /* Without this check, whoever can write the file could have any name signed. */
    if (is_read && X509_verify(certificate, X509_get0_pubkey(authority.leaf)) != 1) {
        result = TLS_RENEW_OTHER_AUTHORITY;
    } else if (authority.key != NULL) {
        add_issuer(chain, authority.leaf, renewal->is_for_links);
        result = reissue(renewal, chain, &authority, reason) ? TLS_RENEW_DONE : TLS_RENEW_FAILED;
    } else if (is_read) {
        reason_add(reason, "; if the authority is kept elsewhere, see --ca");
    }
    tls_chain_destroy(&authority);
    return result;
}

/* A renewal keeps the key, so it cannot mend that. It does replace the issuers and the signature. */
static bool
check_key(const struct tls_chain *chain, struct wall now, struct reason *reason)
{
    struct tls_chain alone = *chain;
    alone.useful_count = 1;
    const struct tls_check_result result = tls_check(&(struct tls_check){
        .chain = &alone, .roles = TLS_CHECK_SERVES, .now = now, .ignored = ~TLS_FAULT_UNUSABLE });
    *reason = result.reason;
    return result.fault == TLS_FAULT_NONE || result.code == SSL_R_CA_MD_TOO_WEAK;
}

enum tls_renew_result
tls_renew(struct tls_renewal *renewal, struct reason *reason)
{
    /* The path is resolved once, so that a link or folder changed meanwhile cannot redirect the write. */
    const char *name = realpath(renewal->cert_file, renewal->target) == NULL
                           ? NULL
                           : whole_file_enter_folder(renewal->target);
    if (name == NULL) {
        reason_set(reason, "%s cannot be read: %s", renewal->cert_file, strerror(errno));
        return TLS_RENEW_FAILED;
    }
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = name,
        .key_file = access(renewal->key_file, R_OK) == 0 ? renewal->key_file : NULL };
    enum tls_renew_result result = tls_chain_read(&chain, &files, renewal->now, reason) &&
                                           check_key(&chain, renewal->now, reason)
                                       ? renew_chain(renewal, chain.certificates, reason)
                                       : TLS_RENEW_FAILED;
    tls_chain_destroy(&chain);
    ERR_clear_error();
    return result;
}
