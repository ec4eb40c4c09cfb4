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
#include <openssl/pkcs12.h>

#include "base/ascii.h"
#include "base/buf.h"
#include "base/decode.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_crl_text.h"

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

/* A SEQUENCE with a long length. No UTF-8 text begins so. */
static bool
is_der(struct span content)
{
    return content.size > 1 && content.data[0] == 0x30 && (content.data[1] & 0xf8) == 0x80;
}

#define DASHES SPAN("-----")

/* LF, CR LF, or CR alone. */
static size_t
line_end_size(struct span text)
{
    bool is_one = text.size > 0 && (text.data[0] == '\n' || text.data[0] == '\r');
    return span_starts_with(text, SPAN("\r\n")) ? 2 : is_one;
}

/* Up to the line end, or to the end of a boundary that has something behind it. */
static size_t
line_size(struct span text)
{
    size_t size = span_find(span_part(text, 0, span_find(text, '\n')), '\r');
    bool is_boundary =
        span_starts_with(text, SPAN("-----BEGIN ")) || span_starts_with(text, SPAN("-----END "));
    for (size_t at = DASHES.size; is_boundary && at + DASHES.size <= size; at++) {
        if (span_starts_with(span_after(text, at), DASHES)) {
            return at + DASHES.size;
        }
    }
    return size;
}

/*
 * Append `text` to `tidy`: lines without indentation, and each "-----BEGIN X-----" and "-----END X-----" on a line of its
 * own. A boundary behind other words stays there: it is a comment. Nothing else changes.
 *
 * OpenSSL looks for "-----BEGIN" at the start of a line and passes over all else without a word. So an indented
 * certificate, or one that was appended to a file without a line end, would be missing, and nobody would be told.
 */
static void
tidy_pem(struct span text, struct buf *tidy)
{
    while (text.size > 0) {
        /* Files that were joined have a byte order mark in the middle. */
        text = span_starts_with(text, SPAN("\xef\xbb\xbf")) ? span_after(text, 3) : text;
        while (text.size > 0 && ascii_is_blank(text.data[0])) {
            text = span_after(text, 1);
        }
        size_t size = line_size(text);
        buf_add(tidy, span_part(text, 0, size));
        buf_add_u8(tidy, '\n');
        text = span_after(text, size);
        text = span_after(text, line_end_size(text));
    }
}

struct source {
    const char *path;
    const char *what;
    size_t size_max;
    bool waits_for_pipe;
};

/* The text of a PEM file, tidied, or DER as it is. `pem` is initialised here, and destroyed by the caller in any case. */
static bool
read_source(const struct source *source, struct mem *mem, struct buf *pem, struct reason *reason)
{
    const char *path = source->path;
    const char *what = source->what;
    size_t size_max = source->size_max;
    struct buf content;
    struct buf decoded;
    mem_init(mem, 8 * size_max);
    buf_init(&content, mem, size_max);
    buf_init(pem, mem, 2 * size_max);
    bool done = source->waits_for_pipe ? whole_file_read(path, &content)
                                       : whole_file_read_watched(path, &content);
    if (!done && errno == EFBIG) {
        reason_set(reason, "%s %s is larger than %zu MiB; is it the right file?", what, path,
            size_max / 1024 / 1024);
    } else if (!done) {
        say_unreadable(path, what, errno, reason);
    } else if (is_der(buf_span(&content))) {
        buf_add(pem, buf_span(&content));
    } else {
        buf_init(&decoded, mem, DECODED_SIZE_MAX(content.size));
        tidy_pem(decode_text(buf_span(&content), &decoded), pem);
        destroy_secret(&decoded);
    }
    destroy_secret(&content);
    return done;
}

static bool
read_file(const char *path, const char *what, size_t size_max, struct mem *mem, struct buf *pem,
    struct reason *reason)
{
    const struct source source = { .path = path, .what = what, .size_max = size_max };
    return read_source(&source, mem, pem, reason);
}

/* ---- Formats that are not read ---- */

#define INLINE_BOUNDARY                                                                            \
    "has -----BEGIN behind other text, as in a table or JSON, so that part is not read; save "     \
    "only the PEM text, with each -----BEGIN at the start of a line"

/* Whether a line of tidied text has "-----BEGIN" behind other words. A line that begins with '#' is a comment. */
static bool
has_inline_boundary(struct span text)
{
    while (text.size > 0) {
        struct span line = span_part(text, 0, span_find(text, '\n'));
        for (size_t at = 1; at < line.size && line.data[0] != '#'; at++) {
            if (span_starts_with(span_after(line, at), SPAN("-----BEGIN "))) {
                return true;
            }
        }
        text = span_after(text, line.size + (line.size < text.size));
    }
    return false;
}

static bool
is_pkcs7(struct span der)
{
    const unsigned char *at = der.data;
    PKCS7 *parsed = d2i_PKCS7(NULL, &at, (long)der.size);
    bool is_parsed = parsed != NULL;
    PKCS7_free(parsed);
    return is_parsed;
}

static bool
is_pkcs12(struct span der)
{
    const unsigned char *at = der.data;
    PKCS12 *parsed = is_der(der) ? d2i_PKCS12(NULL, &at, (long)der.size) : NULL;
    bool is_parsed = parsed != NULL;
    PKCS12_free(parsed);
    ERR_clear_error();
    return is_parsed;
}

static bool
is_certificate(struct span der)
{
    const unsigned char *at = der.data;
    X509 *parsed = d2i_X509(NULL, &at, (long)der.size);
    bool is_parsed = parsed != NULL;
    X509_free(parsed);
    return is_parsed;
}

/* The problem of the first PEM part that has certificates in another format. NULL: there is none. */
static const char *
find_other_format(struct span text)
{
    const char *problem = NULL;
    char *label = NULL;
    char *header = NULL;
    unsigned char *data = NULL;
    long size = 0;
    BIO *pem = BIO_new_mem_buf(text.data, (int)text.size);
    while (
        pem != NULL && problem == NULL && PEM_read_bio(pem, &label, &header, &data, &size) == 1) {
        if (strcmp(label, PEM_STRING_X509_TRUSTED) == 0) {
            problem = "has a TRUSTED CERTIFICATE, with OpenSSL's trust settings; convert it: "
                      "openssl crl2pkcs7 -nocrl -certfile FILE | openssl pkcs7 -print_certs";
        } else if (is_pkcs7(span_from(data, (size_t)size))) {
            problem = "is PKCS #7; convert it: openssl pkcs7 -print_certs -in FILE";
        } else if (strcmp(label, PEM_STRING_X509) != 0 && strcmp(label, PEM_STRING_X509_OLD) != 0 &&
                   is_certificate(span_from(data, (size_t)size))) {
            problem = "has a certificate with another label than CERTIFICATE; correct its "
                      "-----BEGIN and -----END lines";
        }
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_clear_free(data, (size_t)size);
    }
    BIO_free(pem);
    return problem;
}

/* Without the NULs and line ends at its end. */
static struct span
without_padding(struct span text)
{
    while (
        text.size > 0 && (text.data[text.size - 1] == '\0' || text.data[text.size - 1] == '\n')) {
        text.size--;
    }
    return text;
}

static bool
has_label(struct span content, const char *label)
{
    char end[32];
    int size = snprintf(end, sizeof(end), " %s-----", label);
    return content.size > 0 && memmem(content.data, content.size, end, (size_t)size) != NULL;
}

static void
explain_format(struct span content, const char *path, const char *what, struct reason *reason)
{
    const char *problem = NULL;
    if (!is_der(content)) {
        problem = has_inline_boundary(content) ? INLINE_BOUNDARY : find_other_format(content);
        if (problem == NULL && has_label(content, "X509 CRL") &&
            !has_label(content, "CERTIFICATE")) {
            problem = TLS_FILES_ONLY_LISTS;
        }
        if (problem == NULL && tls_crl_text_has_stray_data(without_padding(content))) {
            problem = "has binary or encoded data outside whole PEM parts; each part must be in "
                      "one encoding, from its -----BEGIN line to its -----END line";
        }
    } else if (is_pkcs7(content)) {
        problem = "is PKCS #7; convert it: openssl pkcs7 -print_certs -inform DER -in FILE";
    } else if (is_pkcs12(content)) {
        problem = "is PKCS #12; convert it: openssl pkcs12 -nokeys -in FILE";
    } else {
        problem = "is binary, not PEM; if it is a certificate in DER, convert it: openssl x509 "
                  "-inform DER -in FILE";
    }
    if (problem != NULL) {
        reason_set(reason, "%s %s %s", what, path, problem);
    }
    ERR_clear_error();
}

void
tls_files_explain_format(const char *path, const char *what, struct reason *reason)
{
    struct mem mem;
    struct buf pem;
    struct reason ignored;
    if (read_file(path, what, TLS_FILES_SIZE_MAX, &mem, &pem, &ignored)) {
        explain_format(buf_span(&pem), path, what, reason);
    }
    destroy_secret(&pem);
}

/* ---- Certificates, lists and keys ---- */

bool
tls_files_copy_other_parts(const char *path, BIO *into, struct reason *reason)
{
    struct mem mem;
    struct buf text;
    char *label = NULL;
    char *header = NULL;
    unsigned char *data = NULL;
    long size = 0;
    bool is_read = read_file(path, "certificate file", TLS_FILES_SIZE_MAX, &mem, &text, reason);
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

/* What reads one PEM object and puts it into `list`; false at the end or when it is damaged. */
typedef bool (*read_object)(BIO *pem, void *list);

static bool
read_certificate(BIO *pem, void *list)
{
    X509 *certificate = PEM_read_bio_X509(pem, NULL, NULL, NULL);
    if (certificate == NULL || sk_X509_push(list, certificate) == 0) {
        X509_free(certificate);
        return false;
    }
    return true;
}

struct span
tls_files_content(BIO *memory)
{
    char *data = NULL;
    long size = BIO_get_mem_data(memory, &data);
    return span_from(data, (size_t)size);
}

static bool
read_crl(BIO *pem, void *list)
{
    X509_CRL *crl = is_der(tls_files_content(pem)) ? d2i_X509_CRL_bio(pem, NULL)
                                                   : PEM_read_bio_X509_CRL(pem, NULL, NULL, NULL);
    if (crl == NULL || sk_X509_CRL_push(list, crl) == 0) {
        X509_CRL_free(crl);
        return false;
    }
    return true;
}

static bool
parse_objects(struct span content, read_object read, void *list)
{
    BIO *pem = BIO_new_mem_buf(content.data, (int)content.size);
    if (pem == NULL) {
        return false;
    }
    ERR_clear_error();
    size_t count = 0;
    size_t left = content.size;
    while (read(pem, list)) {
        count++;
        left = BIO_ctrl_pending(pem);
    }
    BIO_free(pem);
    /* No further "-----BEGIN" is how a good PEM file ends; anything else is damage. */
    bool at_end =
        is_der(content) ? left == 0 : ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    return count > 0 && at_end;
}

static bool
read_objects(
    const char *path, const char *what, read_object read, void *list, struct reason *reason)
{
    struct mem mem;
    struct buf pem;
    if (list == NULL) {
        reason_set(reason, "out of memory");
        return false;
    }
    size_t size_max = read == read_crl ? TLS_FILES_CRL_SIZE_MAX : TLS_FILES_SIZE_MAX;
    bool done = read_file(path, what, size_max, &mem, &pem, reason);
    if (done && !parse_objects(buf_span(&pem), read, list)) {
        reason_set(reason,
            "%s %s is not a whole PEM file of this kind; it must have a part that "
            "begins with -----BEGIN %s, and no damaged part",
            what, path, read == read_crl ? "X509 CRL-----, or be DER" : "CERTIFICATE-----");
        if (read == read_certificate) {
            explain_format(buf_span(&pem), path, what, reason);
        }
        done = false;
    } else if (done && read == read_crl && tls_crl_text_hides_list(buf_span(&pem))) {
        reason_set(reason,
            "%s %s " TLS_FILES_HIDDEN_LIST
            "; each list must begin with -----BEGIN X509 CRL-----, and a comment with #",
            what, path);
        done = false;
    }
    destroy_secret(&pem);
    return done;
}

STACK_OF(X509) *
    tls_files_read_certificates(const char *path, const char *what, struct reason *reason)
{
    STACK_OF(X509) *list = sk_X509_new_null();
    if (!read_objects(path, what, read_certificate, list, reason)) {
        tls_files_free_certificates(list);
        return NULL;
    }
    return list;
}

STACK_OF(X509) * tls_files_parse_certificates(struct span pem)
{
    STACK_OF(X509) *list = pem.size == 0 ? NULL : sk_X509_new_null();
    if (list != NULL && !parse_objects(pem, read_certificate, list)) {
        tls_files_free_certificates(list);
        return NULL;
    }
    return list;
}

STACK_OF(X509_CRL) * tls_files_read_crls(const char *path, const char *what, struct reason *reason)
{
    STACK_OF(X509_CRL) *list = sk_X509_CRL_new_null();
    if (!read_objects(path, what, read_crl, list, reason)) {
        sk_X509_CRL_pop_free(list, X509_CRL_free);
        return NULL;
    }
    return list;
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
                "key file %s is not a PEM private key; it must have a part that "
                "begins with -----BEGIN PRIVATE KEY-----, and no damaged part",
                path);
            if (has_inline_boundary(buf_span(&content))) {
                reason_set(reason, "key file %s " INLINE_BOUNDARY, path);
            } else if (is_pkcs12(buf_span(&content))) {
                reason_set(reason,
                    "key file %s is PKCS #12; convert it: openssl pkcs12 -nocerts -noenc -in FILE",
                    path);
            } else if (content.size > 0 && memchr(content.data, 0, content.size) != NULL) {
                reason_set(reason,
                    "key file %s is binary, not PEM; if it is a key in DER, convert it: openssl "
                    "pkey -inform DER -in FILE",
                    path);
            }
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
