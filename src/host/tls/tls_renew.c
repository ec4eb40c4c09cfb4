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
#include "host/tls/tls_files.h"
#include "host/tls/tls_issue.h"

/* Returns the lifetime in nanoseconds. */
static uint64_t
read_dates(struct tls_renewal *renewal, const X509 *certificate)
{
    struct wall start = tls_files_time(X509_get0_notBefore(certificate));
    renewal->end = tls_files_time(X509_get0_notAfter(certificate));
    uint64_t lifetime_ns = wall_between(start, renewal->end);
    renewal->due.ns = renewal->end.ns - (int64_t)(lifetime_ns / 3);
    return lifetime_ns;
}

static bool
replace_file(const struct tls_renewal *renewal, struct span text, struct reason *reason)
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
    } else if (!whole_file_write(name, text, status.st_mode & ACCESSPERMS, true)) {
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
    bool done = pem != NULL && X509_sign(sk_X509_value(chain, 0), issuer_key, EVP_sha256()) > 0;
    for (int i = 0; done && i < sk_X509_num(chain); i++) {
        done = PEM_write_bio_X509(pem, sk_X509_value(chain, i)) == 1;
    }
    if (done) {
        done = replace_file(renewal, tls_files_content(pem), reason);
    } else {
        reason_set(reason, "key file %s cannot sign %s", renewal->ca_key_file, renewal->cert_file);
    }
    BIO_free(pem);
    return done;
}

static bool
reissue(
    struct tls_renewal *renewal, STACK_OF(X509) * chain, const X509 *issuer, struct reason *reason)
{
    char shown[32];
    X509 *certificate = sk_X509_value(chain, 0);
    uint64_t lifetime_ns = read_dates(renewal, certificate);
    /* A short certificate must not be born due. */
    const struct wall start = { .ns = renewal->now.ns -
                                      (int64_t)min_u64(TLS_ISSUE_BACKDATE_NS, lifetime_ns / 10) };
    const struct wall limit = tls_files_time(X509_get0_notAfter(issuer));
    if (limit.ns <= renewal->now.ns || limit.ns <= renewal->end.ns) {
        reason_set(reason,
            "%s cannot be extended: its authority %s ends at %s; replace the authority",
            renewal->cert_file, renewal->ca_cert_file, tls_files_show_time(limit, shown));
        return false;
    }
    const struct wall end =
        wall_after(start, min_u64(lifetime_ns, (uint64_t)(limit.ns - start.ns)));
    EVP_PKEY *issuer_key = tls_files_read_key(renewal->ca_key_file, reason);
    bool done = false;
    if (issuer_key == NULL) {
        reason_add(reason, "; if the authority is kept elsewhere, see --ca");
    } else if (X509_check_private_key(issuer, issuer_key) != 1) {
        reason_set(reason, "key file %s does not belong to authority %s", renewal->ca_key_file,
            renewal->ca_cert_file);
    } else if (!tls_issue_stamp(certificate, start, end)) {
        reason_set(reason, "no memory for the certificate");
    } else {
        done = sign_and_write(renewal, chain, issuer_key, reason);
        (void)read_dates(renewal, certificate);
    }
    EVP_PKEY_free(issuer_key);
    return done;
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
    STACK_OF(X509) *authorities =
        tls_files_read_certificates(renewal->ca_cert_file, "authority file", reason);
    if (authorities == NULL) {
        return TLS_RENEW_FAILED;
    }
    X509 *issuer = sk_X509_value(authorities, 0);
    enum tls_renew_result result = TLS_RENEW_OTHER_AUTHORITY;
    /* Without this check, whoever can write the file could have any name signed. */
    if (X509_verify(certificate, X509_get0_pubkey(issuer)) == 1) {
        struct span uris[TLS_FILES_URIS_MAX];
        GENERAL_NAMES *names = NULL;
        /* A bridge recognises its siblings by the issuer in its file. */
        if (sk_X509_num(chain) == 1 && tls_files_uris(certificate, &names, uris) > 0) {
            (void)X509_add_cert(chain, issuer, X509_ADD_FLAG_UP_REF);
        }
        GENERAL_NAMES_free(names);
        result = reissue(renewal, chain, issuer, reason) ? TLS_RENEW_DONE : TLS_RENEW_FAILED;
    }
    tls_files_free_certificates(authorities);
    return result;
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
    STACK_OF(X509) *chain = tls_files_read_certificates(name, "certificate", reason);
    enum tls_renew_result result =
        chain == NULL ? TLS_RENEW_FAILED : renew_chain(renewal, chain, reason);
    tls_files_free_certificates(chain);
    ERR_clear_error();
    return result;
}
