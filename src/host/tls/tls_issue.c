/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_issue.c - keys and certificates made and written.
 *
 * Both entrances are at the end: prepare a certificate, sign it, put key and certificate in place.
 */
#include "host/tls/tls_issue.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/ascii.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_chain.h"

#define DAY_NS           (86400 * SEC_NS)
#define NAME_SIZE_MAX    64 /* ub-common-name of RFC 5280 */
#define DNS_SIZE_MAX     253
#define URI_SIZE_MAX     2048
#define SERIAL_BITS      127 /* positive and at most 20 bytes in DER, RFC 5280 section 4.1.2.2 */
#define ASIDE_SUFFIX     ".new"
#define PATH_SIZE_MAX    4096
#define KEY_MODE         0600
#define CERTIFICATE_MODE 0644

/* A key pair and its certificate, with what signs it; destroy_work() releases what is there. */
struct work {
    EVP_PKEY *key;
    X509 *certificate;
    EVP_PKEY *issuer_key;   /* borrowed */
    X509 *issuer;           /* borrowed */
    struct tls_chain chain; /* the issuer's files; empty for a root, which signs itself */
    bool adds_root; /* to the file, if it is the issuer: a bridge recognises its siblings by it */
    bool self_signed;
};

static void
destroy_work(struct work *work)
{
    tls_chain_destroy(&work->chain);
    EVP_PKEY_free(work->key);
    X509_free(work->certificate);
    ERR_clear_error();
}

static void
say_openssl(const char *what, struct reason *reason)
{
    const char *text = ERR_reason_error_string(ERR_peek_last_error());
    reason_set(reason, "%s failed: %s", what, text == NULL ? "out of memory" : text);
    ERR_clear_error();
}

/* Returns `done`. If it is false, *reason gets OpenSSL's error. */
static bool
check_made(bool done, struct reason *reason)
{
    if (!done) {
        say_openssl("making the certificate", reason);
    }
    return done;
}

/* Refused before any work is done, so that nobody waits for a key that is then thrown away. */
static bool
check_absent(const char *path, bool force, struct reason *reason)
{
    struct stat status;
    if (strlen(path) + sizeof(ASIDE_SUFFIX) > PATH_SIZE_MAX) {
        reason_set(
            reason, "the path of %s... is too long", reason_escape(span_from(path, 60)).text);
        return false;
    }
    if (!force && lstat(path, &status) == 0) {
        reason_set(
            reason, "%s exists already; choose another name, or use --force to replace it", path);
        return false;
    }
    return true;
}

static bool
check_request(
    const char *name, unsigned days, const struct tls_issue_files *files, struct reason *reason)
{
    size_t size = name == NULL ? 0 : strlen(name);
    if (size == 0 || size > NAME_SIZE_MAX) {
        reason_set(reason, "the name must have 1 to %d bytes, it has %zu", NAME_SIZE_MAX, size);
        return false;
    }
    if (days > TLS_ISSUE_DAYS_MAX) {
        reason_set(reason, "%u days are too long, at most %u", days, TLS_ISSUE_DAYS_MAX);
        return false;
    }
    CHECK(files->cert_file != NULL);
    CHECK(files->key_file != NULL);
    if (strcmp(files->cert_file, files->key_file) == 0) {
        reason_set(reason, "%s cannot be both certificate and key file", files->cert_file);
        return false;
    }
    return check_absent(files->key_file, files->force, reason) &&
           check_absent(files->cert_file, files->force, reason);
}

static bool
set_serial(X509 *certificate)
{
    BIGNUM *number = BN_new();
    bool done = number != NULL &&
                BN_rand(number, SERIAL_BITS, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
                BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return done;
}

static bool
set_subject(X509 *certificate, const char *name)
{
    const unsigned char *text = (const unsigned char *)name;
    return X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
               MBSTRING_UTF8, text, -1, -1, 0) == 1;
}

bool
tls_issue_stamp(X509 *certificate, struct wall start, struct wall end)
{
    time_t first = (time_t)(start.ns / (int64_t)SEC_NS);
    time_t last = (time_t)(end.ns / (int64_t)SEC_NS);
    return set_serial(certificate) &&
           ASN1_TIME_set(X509_getm_notBefore(certificate), first) != NULL &&
           ASN1_TIME_set(X509_getm_notAfter(certificate), last) != NULL;
}

/* `value` is a constant of this file, in the language of OpenSSL's configuration. */
static bool
add_extension(const struct work *work, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, work->issuer, work->certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    bool done = extension != NULL && X509_add_ext(work->certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return done;
}

static bool
prepare(
    struct work *work, const char *name, struct wall start, struct wall end, struct reason *reason)
{
    work->key = EVP_EC_gen("P-256");
    work->certificate = X509_new();
    if (work->self_signed) {
        work->issuer = work->certificate;
        work->issuer_key = work->key;
    }
    bool done = work->key != NULL && work->certificate != NULL &&
                X509_set_version(work->certificate, X509_VERSION_3) == 1 &&
                set_subject(work->certificate, name) &&
                tls_issue_stamp(work->certificate, start, end) &&
                X509_set_pubkey(work->certificate, work->key) == 1 &&
                X509_set_issuer_name(work->certificate, X509_get_subject_name(work->issuer)) == 1 &&
                add_extension(work, NID_subject_key_identifier, "hash") &&
                add_extension(work, NID_authority_key_identifier, "keyid:always");
    return check_made(done, reason);
}

static bool
name_is_dns(const char *host)
{
    size_t size = strlen(host);
    for (size_t i = 0; i < size; i++) {
        if (!ascii_is_word(host[i]) && strchr("-.*", host[i]) == NULL) {
            return false;
        }
    }
    return size > 0 && size <= DNS_SIZE_MAX;
}

static bool
text_is_uri(const char *text)
{
    for (size_t i = 0; text[i] != '\0'; i++) {
        if (text[i] <= ' ' || text[i] > '~') {
            return false;
        }
    }
    return strstr(text, "://") != NULL && strlen(text) <= URI_SIZE_MAX;
}

/* Takes `value`. */
static bool
push_name(GENERAL_NAMES *names, int type, ASN1_STRING *value)
{
    GENERAL_NAME *name = GENERAL_NAME_new();
    if (name == NULL || value == NULL) {
        GENERAL_NAME_free(name);
        ASN1_STRING_free(value);
        return false;
    }
    GENERAL_NAME_set0_value(name, type, value);
    if (sk_GENERAL_NAME_push(names, name) == 0) {
        GENERAL_NAME_free(name);
        return false;
    }
    return true;
}

static ASN1_STRING *
make_text(const char *text)
{
    ASN1_STRING *value = ASN1_STRING_type_new(V_ASN1_IA5STRING);
    if (value != NULL && ASN1_STRING_set(value, text, -1) != 1) {
        ASN1_STRING_free(value);
        return NULL;
    }
    return value;
}

static bool
push_host(GENERAL_NAMES *names, const char *host, struct reason *reason)
{
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(host);
    ERR_clear_error();
    if (address == NULL && !name_is_dns(host)) {
        reason_set(reason, "%s is neither a DNS name nor an IP address",
            reason_escape(span_from_text(host)).text);
        return false;
    }
    bool done = address != NULL ? push_name(names, GEN_IPADD, address)
                                : push_name(names, GEN_DNS, make_text(host));
    return check_made(done, reason);
}

static bool
collect_names(GENERAL_NAMES *names, const struct tls_issue_request *request, struct reason *reason)
{
    if (request->uri != NULL && !text_is_uri(request->uri)) {
        reason_set(reason, "%s is not a URI such as spiffe://example/federation/eu/bridge/eu-1",
            reason_escape(span_from_text(request->uri)).text);
        return false;
    }
    if (request->uri != NULL &&
        !check_made(push_name(names, GEN_URI, make_text(request->uri)), reason)) {
        return false;
    }
    for (size_t i = 0; i < request->host_count; i++) {
        if (!push_host(names, request->hosts[i], reason)) {
            return false;
        }
    }
    return true;
}

static bool
add_names(X509 *certificate, const struct tls_issue_request *request, struct reason *reason)
{
    if (request->uri == NULL && request->host_count == 0) {
        return true;
    }
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    bool done =
        check_made(names != NULL, reason) && collect_names(names, request, reason) &&
        check_made(X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, 0) == 1, reason);
    GENERAL_NAMES_free(names);
    return done;
}

/*
 * The program that reads the file there now can read the next one, too: owner and group stay, and whether the group may read.
 * Who may not give files away makes a new file as ever.
 */
static bool
keep_readers(const char *path, int fd, mode_t mode)
{
    struct stat status;
    if (stat(path, &status) != 0 || fchown(fd, status.st_uid, status.st_gid) != 0) {
        return true;
    }
    bool is_shared = (status.st_mode & (S_IRGRP | S_IROTH)) == S_IRGRP;
    return !is_shared || fchmod(fd, mode | S_IRGRP) == 0;
}

/* Write `content` to the path and ASIDE_SUFFIX, whose name is put into `aside`. */
static bool
write_aside(const char *path, mode_t mode, struct span content, char aside[PATH_SIZE_MAX],
    struct reason *reason)
{
    (void)snprintf(aside, PATH_SIZE_MAX, "%s" ASIDE_SUFFIX, path);
    /* Left by a process that was killed; O_EXCL below must not follow a link of somebody else. */
    (void)unlink(aside);
    int fd = open(aside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd >= 0) {
        /* The service is another user, so root's umask must not hide a certificate. Some file systems have no modes. */
        (void)fchmod(fd, mode);
    }
    bool done = fd >= 0 && keep_readers(path, fd, mode) && whole_file_write_to(fd, content);
    if (!done) {
        reason_set(reason, "%s cannot be written: %s", aside, strerror(errno));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (fd >= 0 && !done) {
        (void)unlink(aside);
    }
    return done;
}

static bool
put_in_place(const char *aside, const char *path, struct reason *reason)
{
    if (rename(aside, path) == 0) {
        return true;
    }
    reason_set(reason, "%s cannot be replaced: %s", path, strerror(errno));
    (void)unlink(aside);
    return false;
}

struct tls_issue_copy
tls_issue_next_copy(const char *path)
{
    struct tls_issue_copy copy;
    struct stat status;
    unsigned number = 0;
    do {
        (void)snprintf(
            copy.text, sizeof(copy.text), "%.*s.~%u~", (int)PATH_SIZE_MAX, path, ++number);
    } while (lstat(copy.text, &status) == 0);
    return copy;
}

bool
tls_issue_keep_copy(const char *path, struct reason *reason)
{
    const struct tls_issue_copy next = tls_issue_next_copy(path);
    const char *copy = next.text;
    if (link(path, copy) == 0 || errno == ENOENT || (errno != EEXIST && rename(path, copy) == 0)) {
        return true;
    }
    reason_set(reason, "%s cannot be kept as %s: %s", path, copy, strerror(errno));
    return false;
}

/* A folder in its place is left for put_in_place() to refuse. */
static bool
keep_file(const char *path, struct reason *reason)
{
    struct stat status;
    return lstat(path, &status) != 0 || S_ISDIR(status.st_mode) ||
           tls_issue_keep_copy(path, reason);
}

static bool
write_pair(const struct tls_issue_files *files, BIO *key, BIO *certificate, struct reason *reason)
{
    char key_aside[PATH_SIZE_MAX];
    char cert_aside[PATH_SIZE_MAX];
    if (!write_aside(files->key_file, KEY_MODE, tls_files_content(key), key_aside, reason)) {
        return false;
    }
    /* A program may read its key from the certificate's file, so a file that has one keeps one. */
    struct reason ignored;
    EVP_PKEY *former_key = tls_files_read_key(files->cert_file, false, &ignored);
    const bool is_combined = former_key != NULL;
    const struct span key_text = tls_files_content(key);
    EVP_PKEY_free(former_key);
    reason_set(reason, "no memory for %s", files->cert_file);
    if ((is_combined && BIO_write(certificate, key_text.data, (int)key_text.size) <= 0) ||
        !write_aside(files->cert_file, is_combined ? KEY_MODE : CERTIFICATE_MODE,
            tls_files_content(certificate), cert_aside, reason)) {
        (void)unlink(key_aside);
        return false;
    }
    if ((files->may_replace != NULL && !files->may_replace(files, cert_aside, key_aside, reason)) ||
        !keep_file(files->key_file, reason) || !keep_file(files->cert_file, reason) ||
        !put_in_place(key_aside, files->key_file, reason)) {
        (void)unlink(key_aside);
        (void)unlink(cert_aside);
        return false;
    }
    return put_in_place(cert_aside, files->cert_file, reason);
}

static bool
sign_and_write(const struct work *work, const struct tls_issue_files *files, struct reason *reason)
{
    BIO *key = BIO_new(BIO_s_secmem());
    BIO *certificate = BIO_new(BIO_s_mem());
    bool done = key != NULL && certificate != NULL &&
                X509_sign(work->certificate, work->issuer_key, TLS_FILES_DIGEST) > 0 &&
                PEM_write_bio_PKCS8PrivateKey(key, work->key, NULL, NULL, 0, NULL, NULL) == 1 &&
                PEM_write_bio_X509(certificate, work->certificate) == 1;
    for (int i = 0; done && i < work->chain.useful_count; i++) {
        X509 *issuer = sk_X509_value(work->chain.certificates, i);
        done = (X509_self_signed(issuer, 0) == 1 && !(i == 0 && work->adds_root)) ||
               PEM_write_bio_X509(certificate, issuer) == 1;
    }
    if (!done) {
        say_openssl("signing the certificate", reason);
    } else {
        done = write_pair(files, key, certificate, reason);
    }
    BIO_free(key);
    BIO_free(certificate);
    return done;
}

static struct wall
days_after(struct wall start, unsigned days)
{
    return wall_after(start, days * DAY_NS);
}

static struct wall
backdated(struct wall now)
{
    return (struct wall){ .ns = now.ns - (int64_t)TLS_ISSUE_BACKDATE_NS };
}

static bool
add_usage(const struct work *work, bool is_authority, struct reason *reason)
{
    const char *constraints = !is_authority       ? "critical,CA:FALSE"
                              : work->self_signed ? "critical,CA:TRUE"
                                                  : "critical,CA:TRUE,pathlen:0";
    bool done =
        add_extension(work, NID_basic_constraints, constraints) &&
        add_extension(work, NID_key_usage,
            is_authority ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature") &&
        (work->self_signed || add_extension(work, NID_ext_key_usage, "serverAuth,clientAuth"));
    return check_made(done, reason);
}

bool
tls_issue_create_ca(const struct tls_issue_ca *ca, struct reason *reason)
{
    if (!check_request(ca->name, ca->days, &ca->files, reason)) {
        return false;
    }
    struct work work = { .self_signed = true };
    struct wall end = days_after(ca->now, ca->days == 0 ? TLS_ISSUE_CA_DAYS : ca->days);
    bool done = prepare(&work, ca->name, backdated(ca->now), end, reason) &&
                add_usage(&work, true, reason) && sign_and_write(&work, &ca->files, reason);
    destroy_work(&work);
    return done;
}

static bool
read_issuer(const struct tls_issue_request *request, struct work *work, struct reason *reason)
{
    const struct tls_chain_files files = {
        .cert_file = request->ca_cert_file, .key_file = request->ca_key_file, .is_authority = true
    };
    if (!tls_chain_read(&work->chain, &files, request->now, reason)) {
        return false;
    }
    work->issuer = work->chain.leaf;
    work->issuer_key = work->chain.key;
    if (X509_check_ca(work->issuer) != 1) {
        reason_set(reason, "authority file %s is not an authority's certificate (CA:TRUE)",
            request->ca_cert_file);
        return false;
    }
    if (request->not_after.ns == 0 && tls_chain_has_expired(work->issuer, request->now)) {
        char end[32];
        reason_set(reason, "authority %s has expired on %s; replace the authority",
            request->ca_cert_file,
            tls_files_show_time(tls_files_time(X509_get0_notAfter(work->issuer)), end));
        return false;
    }
    if (request->is_authority && X509_get_pathlen(work->issuer) == 0) {
        reason_set(reason,
            "authority %s may not issue another authority; run this on the host that has the "
            "root's key",
            request->ca_cert_file);
        return false;
    }
    return true;
}

static bool
issue(const struct tls_issue_request *request, struct work *work, struct reason *reason)
{
    if (!read_issuer(request, work, reason)) {
        return false;
    }
    struct wall start = backdated(request->now);
    struct wall end = days_after(request->now, request->days == 0 ? TLS_ISSUE_DAYS : request->days);
    const struct wall limit = tls_files_time(X509_get0_notAfter(work->issuer));
    if (request->is_authority || (request->days == 0 && end.ns > limit.ns)) {
        end = limit;
    }
    if (!request->is_authority && request->not_after.ns != 0) {
        end = request->not_after;
    }
    if (end.ns <= start.ns) {
        /* Even an expired certificate was valid once. */
        start.ns = end.ns - (int64_t)DAY_NS;
    }
    if (end.ns > limit.ns) {
        reason_set(reason,
            "the certificate would outlive its authority %s; ask for fewer days or "
            "renew the authority",
            request->ca_cert_file);
        return false;
    }
    return prepare(work, request->name, start, end, reason) &&
           add_usage(work, request->is_authority, reason) &&
           add_names(work->certificate, request, reason) &&
           sign_and_write(work, &request->files, reason);
}

bool
tls_issue_create_certificate(const struct tls_issue_request *request, struct reason *reason)
{
    CHECK(request->ca_cert_file != NULL);
    CHECK(request->ca_key_file != NULL);
    if (!check_request(request->name, request->days, &request->files, reason)) {
        return false;
    }
    struct work work = { .adds_root = request->uri != NULL || request->is_for_links ||
                                      request->is_authority };
    bool done = issue(request, &work, reason);
    destroy_work(&work);
    return done;
}
