/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_files.c - reading PEM files into OpenSSL's objects.
 *
 * A file is read whole before OpenSSL sees it, so that "cannot be read" (the system's words) and
 * "is not what it should be" (ours) are told apart.
 */
#include "host/tls/tls_files.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/buf.h"
#include "host/system/whole_file.h"

static void
say_unreadable(const char *path, const char *what, int error, struct reason *reason)
{
    const char *advice = error == EACCES   ? "; let the user this process runs as read it"
                         : error == ENOENT ? "; check the path"
                                           : "";
    reason_set(
        reason, "%s %s cannot be read: %s%s", what, path, whole_file_error_text(error), advice);
}

/* It may be a key: nothing of it stays in memory. */
static void
destroy_secret(struct buf *content)
{
    if (content->data != NULL) {
        OPENSSL_cleanse(content->data, content->size);
    }
    buf_destroy(content);
}

struct source {
    const char *path;
    const char *what;
    size_t size_max;
    bool waits_for_pipe;
};

/* `content` is initialised here, and destroyed by the caller in any case. */
static bool
read_source(
    const struct source *source, struct mem *mem, struct buf *content, struct reason *reason)
{
    mem_init(mem, 4 * source->size_max);
    buf_init(content, mem, source->size_max);
    bool done = source->waits_for_pipe ? whole_file_read(source->path, content)
                                       : whole_file_read_watched(source->path, content);
    if (!done && errno == EFBIG) {
        reason_set(reason, "%s %s is larger than %zu MiB; is it the right file?", source->what,
            source->path, source->size_max / 1024 / 1024);
    } else if (!done) {
        say_unreadable(source->path, source->what, errno, reason);
    }
    return done;
}

bool
tls_files_read(
    const char *path, const char *what, size_t size_max, struct tls_pem *pem, struct reason *reason)
{
    struct mem mem;
    struct buf content;
    const bool is_read =
        read_source(&(struct source){ path, what, size_max, false }, &mem, &content, reason);
    *pem = tls_pem_parse(is_read ? buf_span(&content) : SPAN_NONE);
    destroy_secret(&content);
    return is_read;
}

/* The usual other forms, each with its conversion. */
#define FROM_UTF_16 "UTF-16: iconv -f UTF-16 -t UTF-8 FILE"
#define FROM_OTHER_FORMS                                                                           \
    "Convert DER: openssl x509 -inform DER -in FILE; PKCS #7: openssl pkcs7 -print_certs -in "     \
    "FILE; "                                                                                       \
    "PKCS #12: openssl pkcs12 -nokeys -in FILE; " FROM_UTF_16

void
tls_files_explain_unread(const char *path, const char *what, struct reason *reason)
{
    reason_set(reason,
        "%s %s has data that is not read; each part must be whole and begin a line with "
        "-----BEGIN, and a "
        "comment with #. " FROM_OTHER_FORMS,
        what, path);
}

bool
tls_files_is_read_whole(const char *path, const char *what, struct reason *reason)
{
    struct tls_pem pem;
    struct reason ignored;
    const bool has_unread = tls_files_read(path, what, TLS_FILES_SIZE_MAX, &pem, &ignored) &&
                            pem.has_unread && !pem.is_damaged && sk_X509_num(pem.certificates) > 0;
    if (has_unread) {
        tls_files_explain_unread(path, what, reason);
    }
    tls_pem_destroy(&pem);
    return !has_unread;
}

bool
tls_files_copy_other_parts(const char *path, BIO *into, struct reason *reason)
{
    struct mem mem;
    struct buf text;
    char *label = NULL;
    char *header = NULL;
    unsigned char *data = NULL;
    long size = 0;
    bool is_read =
        read_source(&(struct source){ path, "certificate file", TLS_FILES_SIZE_MAX, false }, &mem,
            &text, reason);
    BIO *pem = is_read ? BIO_new_mem_buf(text.data, (int)text.size) : NULL;
    bool done = pem != NULL;
    while (done && PEM_read_bio(pem, &label, &header, &data, &size) == 1) {
        done = strcmp(label, PEM_STRING_X509) == 0 || strcmp(label, PEM_STRING_X509_OLD) == 0 ||
               PEM_write_bio(into, label, header, data, size) > 0;
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_clear_free(data, (size_t)size);
    }
    if (is_read && !done) {
        reason_set(reason, "no memory for certificate file %s", path);
    }
    BIO_free(pem);
    destroy_secret(&text);
    return done;
}

struct span
tls_files_content(BIO *memory)
{
    char *data = NULL;
    long size = BIO_get_mem_data(memory, &data);
    return span_from(data, (size_t)size);
}

/* Destroys `pem`. NULL: it has none, or is damaged. */
static STACK_OF(X509) * take_certificates(struct tls_pem *pem)
{
    STACK_OF(X509) *list = NULL;
    if (!pem->is_damaged && sk_X509_num(pem->certificates) > 0) {
        list = pem->certificates;
        pem->certificates = NULL;
    }
    tls_pem_destroy(pem);
    return list;
}

void
tls_files_explain_no_certificate(const char *path, const char *what, struct reason *reason)
{
    reason_set(reason,
        "%s %s is not a whole PEM file; it needs a certificate, each -----BEGIN and -----END on a "
        "line of its own and not indented, and no damaged part. " FROM_OTHER_FORMS,
        what, path);
}

STACK_OF(X509) *
    tls_files_read_certificates(const char *path, const char *what, struct reason *reason)
{
    struct tls_pem pem;
    const bool is_read = tls_files_read(path, what, TLS_FILES_SIZE_MAX, &pem, reason);
    STACK_OF(X509) *list = take_certificates(&pem);
    if (is_read && list == NULL) {
        tls_files_explain_no_certificate(path, what, reason);
    }
    return list;
}

STACK_OF(X509) * tls_files_parse_certificates(struct span text)
{
    struct tls_pem pem = tls_pem_parse(text);
    return take_certificates(&pem);
}

bool
tls_files_read_crls(const char *path, STACK_OF(X509_CRL) * *lists, struct reason *reason)
{
    struct tls_pem pem;
    const bool is_read =
        tls_files_read(path, "revocation list", TLS_FILES_CRL_SIZE_MAX, &pem, reason);
    const bool has_lists = sk_X509_CRL_num(pem.lists) > 0;
    const bool is_whole = has_lists && !pem.has_unread;
    if (is_read && !is_whole) {
        reason_set(reason,
            "revocation list %s is not a whole PEM file, nor DER; each list must begin a line with "
            "-----BEGIN X509 CRL-----, and a comment with #. Convert " FROM_UTF_16,
            path);
    }
    *lists = has_lists ? pem.lists : NULL;
    pem.lists = has_lists ? NULL : pem.lists;
    tls_pem_destroy(&pem);
    return is_whole;
}

void
tls_files_free_certificates(STACK_OF(X509) * list)
{
    sk_X509_pop_free(list, X509_free);
}

/* Without this OpenSSL would ask on the terminal. */
static int
note_password(char *password, int size, int writing, void *asked)
{
    (void)password;
    (void)size;
    (void)writing;
    *(bool *)asked = true;
    return -1;
}

EVP_PKEY *
tls_files_read_key(const char *path, bool waits_for_pipe, struct reason *reason)
{
    struct mem mem;
    struct buf content;
    bool encrypted = false;
    EVP_PKEY *key = NULL;
    const struct source source = { .path = path,
        .what = "key file",
        .size_max = TLS_FILES_SIZE_MAX,
        .waits_for_pipe = waits_for_pipe };
    if (read_source(&source, &mem, &content, reason)) {
        BIO *pem = BIO_new_mem_buf(content.data, (int)content.size);
        key = pem == NULL ? NULL : PEM_read_bio_PrivateKey(pem, NULL, note_password, &encrypted);
        BIO_free(pem);
        ERR_clear_error();
        if (key == NULL && encrypted) {
            reason_set(reason,
                "key file %s is encrypted; decrypt it (openssl pkey) and protect it "
                "by its mode",
                path);
        } else if (key == NULL) {
            reason_set(reason,
                "key file %s is not a PEM private key; it needs a line -----BEGIN PRIVATE "
                "KEY-----, and no damaged part. Convert DER: openssl pkey -inform DER -in FILE; "
                "PKCS #12: openssl pkcs12 -nocerts -noenc -in FILE; " FROM_UTF_16,
                path);
        }
    }
    destroy_secret(&content);
    return key;
}

struct wall
tls_files_time(const ASN1_TIME *time)
{
    struct tm parts;
    if (time == NULL || ASN1_TIME_to_tm(time, &parts) != 1) {
        return (struct wall){ .ns = INT64_MIN };
    }
    int64_t limit = INT64_MAX / (int64_t)SEC_NS;
    int64_t seconds = (int64_t)timegm(&parts);
    seconds = seconds < -limit ? -limit : seconds;
    return (struct wall){ .ns = seconds >= limit ? INT64_MAX - 1 : seconds * (int64_t)SEC_NS };
}

struct wall
tls_files_now(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
    return (struct wall){ .ns = ((int64_t)now.tv_sec * (int64_t)SEC_NS) + now.tv_nsec };
}

const char *
tls_files_show_time(struct wall time, char text[32])
{
    time_t seconds = (time_t)(time.ns / (int64_t)SEC_NS);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == NULL ||
        strftime(text, 32, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        text[0] = '\0';
    }
    return text;
}

bool
tls_files_judge_dates(
    const X509 *certificate, const char *path, struct wall now, struct reason *reason)
{
    char text[32];
    struct wall end = tls_files_time(X509_get0_notAfter(certificate));
    struct wall start = tls_files_time(X509_get0_notBefore(certificate));
    if (end.ns <= now.ns) {
        reason_set(reason,
            "certificate %s has expired on %s; renew it (mpregctl cert renew; for a node, cert "
            "issue --force), or get a new one "
            "from its issuer. If the authority has expired too, replace that first",
            path, tls_files_show_time(end, text));
        return false;
    }
    if (start.ns > now.ns) {
        reason_set(reason,
            "certificate %s is not valid before %s; check the clock. Until then a program keeps "
            "its earlier one, if it has one, but not after a restart",
            path, tls_files_show_time(start, text));
        return false;
    }
    return true;
}

static bool
has_issuer(STACK_OF(X509) * list, X509 *certificate)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (X509_check_issued(sk_X509_value(list, i), certificate) == X509_V_OK) {
            return true;
        }
    }
    return false;
}

/* OpenSSL wants each chain to end in a self-signed certificate, but for those that are trusted by name. */
static bool
trust_alone(X509 *authority)
{
    return X509_add1_trust_object(authority, OBJ_nid2obj(NID_server_auth)) == 1 &&
           X509_add1_trust_object(authority, OBJ_nid2obj(NID_client_auth)) == 1;
}

bool
tls_files_is_later_copy(X509 *candidate, X509 *certificate)
{
    if (X509_subject_name_cmp(candidate, certificate) != 0 ||
        X509_issuer_name_cmp(candidate, certificate) != 0) {
        return false;
    }
    const ASN1_OCTET_STRING *a = X509_get0_authority_key_id(candidate);
    const ASN1_OCTET_STRING *b = X509_get0_authority_key_id(certificate);
    return (a == NULL || b == NULL || ASN1_OCTET_STRING_cmp(a, b) == 0) &&
           X509_PUBKEY_eq(X509_get_X509_PUBKEY(candidate), X509_get_X509_PUBKEY(certificate)) ==
               1 &&
           ASN1_TIME_compare(X509_get0_notAfter(candidate), X509_get0_notAfter(certificate)) > 0;
}

/*
 * OpenSSL's check of signatures and dates, which skips an anchor that is no root unless partial chains are allowed. The flag is set
 * only now: while the chain is built, it would end it at an intermediate authority whose root is trusted too.
 */
static int
verify_with_anchor(X509_STORE_CTX *check)
{
    X509_STORE_CTX *plain = X509_STORE_CTX_new();
    X509_STORE_CTX_verify_fn verify =
        plain != NULL && X509_STORE_CTX_init(plain, NULL, NULL, NULL) == 1
            ? X509_STORE_CTX_get_verify(plain)
            : NULL;
    X509_STORE_CTX_free(plain);
    if (verify == NULL) {
        X509_STORE_CTX_set_error(check, X509_V_ERR_OUT_OF_MEM);
        return 0;
    }
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    return verify(check);
}

bool
tls_files_trust(X509_STORE *store, STACK_OF(X509) * list)
{
    X509_STORE_set_verify(store, verify_with_anchor);
    for (int i = 0; i < sk_X509_num(list); i++) {
        X509 *authority = sk_X509_value(list, i);
        if ((!has_issuer(list, authority) && !trust_alone(authority)) ||
            X509_STORE_add_cert(store, authority) != 1) {
            ERR_clear_error();
            return false;
        }
    }
    return true;
}

size_t
tls_files_uris(const X509 *certificate, GENERAL_NAMES **names, struct span uris[TLS_FILES_URIS_MAX])
{
    int critical = 0;
    size_t count = 0;
    *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, &critical, NULL);
    if (*names == NULL) {
        /* -1: there is no such extension. Others: it is there twice or cannot be read. */
        return critical == -1 ? 0 : SIZE_MAX;
    }
    for (int i = 0; i < sk_GENERAL_NAME_num(*names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(*names, i);
        if (name->type != GEN_URI) {
            continue;
        }
        if (count == TLS_FILES_URIS_MAX) {
            return SIZE_MAX;
        }
        const ASN1_IA5STRING *uri = name->d.uniformResourceIdentifier;
        uris[count++] = span_from(ASN1_STRING_get0_data(uri), (size_t)ASN1_STRING_length(uri));
    }
    return count;
}

/* With an RSA exponent of any size, a partner could construct a key that fits an existing signature. */
bool
tls_files_has_issued(X509 *authority, X509 *certificate)
{
    size_t exponent = 0;
    EVP_PKEY *key = X509_get0_pubkey(authority);
    return X509_check_issued(authority, certificate) == X509_V_OK &&
           X509_verify(certificate, key) == 1 &&
           (EVP_PKEY_is_a(key, "RSA") + EVP_PKEY_is_a(key, "RSA-PSS") == 0 ||
               EVP_PKEY_get_size_t_param(key, "e", &exponent) == 1);
}
