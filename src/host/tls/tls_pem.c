/* SPDX-License-Identifier: Apache-2.0 */
/* tls_pem.c - see tls_pem.h. */
#include "host/tls/tls_pem.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/ascii.h"
#include "base/minmax.h"

#define BEGIN "-----B"
#define MARK  "\xef\xbb\xbf"

/* The first line of `openssl crl -text`, which may be saved without its list. */
#define HEADING "Certificate Revocation List (CRL):"

/* A line of PEM has 64 characters, and words are shorter. */
constexpr size_t ENCODED_SIZE_MIN = 60;

/* ---- What OpenSSL has passed over ---- */

/* The offset of `part`, or the size of `text`. */
static size_t
find(struct span text, const char *part)
{
    const uint8_t *at = text.size > 0 ? memmem(text.data, text.size, part, strlen(part)) : NULL;
    return at == NULL ? text.size : (size_t)(at - text.data);
}

static bool
contains(struct span text, const char *part)
{
    return find(text, part) < text.size;
}

/* Whether the line has a long run of base64. It must have both cases, which a digest in hexadecimal has not. */
static bool
has_base64(struct span line)
{
    size_t size = 0;
    bool has_upper = false;
    bool has_lower = false;
    for (size_t at = 0; at < line.size; at++) {
        uint8_t byte = line.data[at];
        bool is_upper = byte >= 'A' && byte <= 'Z';
        bool is_lower = byte >= 'a' && byte <= 'z';
        bool is_base64 = is_upper || is_lower || ascii_is_digit(byte) || byte == '+' || byte == '/';
        size = is_base64 ? size + 1 : 0;
        has_upper = is_base64 && (has_upper || is_upper);
        has_lower = is_base64 && (has_lower || is_lower);
        if (size >= ENCODED_SIZE_MIN && has_upper && has_lower) {
            return true;
        }
    }
    return false;
}

/* Whether `text` has only words and comments, in front of the part that OpenSSL has read at its end. `label` NULL: it has read none. */
static bool
is_plain(struct span text, const char *label)
{
    bool is_in_part = false;
    bool awaits_list = false;
    for (size_t at = 0; at < text.size; at++) {
        if (text.data[at] < '\t') {
            return false; /* binary, or UTF-16 */
        }
    }
    for (struct span lines = SPAN_NONE; text.size + lines.size > 0;) {
        lines = lines.size > 0 ? lines : span_take_until(&text, '\n');
        const struct span line = span_take_until(&lines, '\r');
        if (span_starts_with(line, SPAN("#"))) {
            continue;
        }
        const bool begins_part = contains(line, BEGIN);
        const bool is_heading = span_starts_with(line, SPAN(HEADING));
        /* The path of a URL looks like base64. */
        const bool is_encoded = !is_in_part && has_base64(line) && !contains(line, "://");
        if (is_encoded || (begins_part && (is_in_part || label == NULL)) ||
            (is_heading && awaits_list)) {
            return false;
        }
        is_in_part |= begins_part;
        awaits_list |= is_heading;
    }
    return !awaits_list || (label != NULL && strcmp(label, PEM_STRING_X509_CRL) == 0);
}

/* ---- The parts ---- */

/* These take one object off the front of *der. */

static bool
take_list(struct tls_pem *pem, struct span *der)
{
    const unsigned char *end = der->data;
    X509_CRL *list = der->size == 0 ? NULL : d2i_X509_CRL(NULL, &end, (long)der->size);
    if (list == NULL || sk_X509_CRL_push(pem->lists, list) <= 0) {
        X509_CRL_free(list);
        return false;
    }
    *der = span_after(*der, (size_t)(end - der->data));
    return true;
}

static bool
take_certificate(struct tls_pem *pem, struct span *der)
{
    const unsigned char *end = der->data;
    X509 *certificate = d2i_X509(NULL, &end, (long)der->size);
    if (certificate == NULL || sk_X509_push(pem->certificates, certificate) <= 0) {
        X509_free(certificate);
        return false;
    }
    *der = span_after(*der, (size_t)(end - der->data));
    return true;
}

static void
take_part(struct tls_pem *pem, const char *label, struct span der)
{
    if (strcmp(label, PEM_STRING_X509) == 0 || strcmp(label, PEM_STRING_X509_OLD) == 0) {
        pem->is_damaged |= !take_certificate(pem, &der);
    } else if (strcmp(label, PEM_STRING_X509_CRL) == 0) {
        pem->has_unread |= !take_list(pem, &der);
    } else if (strstr(label, " KEY") != NULL || strstr(label, " PARAMETERS") != NULL) {
        return;
    }
    pem->has_unread |= der.size > 0;
}

/*
 * As much of `text` as OpenSSL gets for one part. It would read a part that is cut up to the end of the next one,
 * whose revocations must apply. And it skips a UTF-8 mark only where it begins to read.
 */
static struct span
limit_to_one_part(struct span text)
{
    const bool begins =
        span_starts_with(text, SPAN(BEGIN)) || span_starts_with(text, SPAN(MARK BEGIN));
    const size_t first = begins ? 0 : min_u64(find(text, "\n" BEGIN) + 1, text.size);
    const size_t second = first + find(span_after(text, first), "\n" BEGIN);
    return span_part(text, 0, min_u64(find(span_part(text, 0, second), "\n" MARK) + 1, text.size));
}

/* Returns the number of bytes that it has used. */
static size_t
read_part(struct tls_pem *pem, struct span text)
{
    char *label = NULL;
    char *header = NULL;
    unsigned char *data = NULL;
    long size = 0;
    BIO *reader = BIO_new_mem_buf(text.data, (int)text.size);
    ERR_clear_error();
    if (reader != NULL && PEM_read_bio(reader, &label, &header, &data, &size) == 1) {
        text.size -= BIO_ctrl_pending(reader);
        take_part(pem, label, span_from(data, (size_t)size));
    } else {
        pem->is_damaged |= ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE;
    }
    pem->has_unread |= !is_plain(text, label);
    OPENSSL_free(label);
    OPENSSL_free(header);
    OPENSSL_clear_free(data, (size_t)size);
    BIO_free(reader);
    return text.size;
}

struct tls_pem
tls_pem_parse(struct span content)
{
    struct tls_pem pem = { .certificates = sk_X509_new_null(), .lists = sk_X509_CRL_new_null() };
    pem.is_damaged = pem.certificates == NULL || pem.lists == NULL;
    while (!pem.is_damaged && take_list(&pem, &content)) {
        /* What follows must be PEM. A few bytes would pass for words, but are a list that is cut. */
        pem.has_unread = content.size > 0 && !contains(content, BEGIN);
    }
    while (pem.certificates != NULL && pem.lists != NULL && content.size > 0) {
        content = span_after(content, read_part(&pem, limit_to_one_part(content)));
    }
    pem.has_unread |= pem.is_damaged;
    ERR_clear_error();
    return pem;
}

void
tls_pem_destroy(struct tls_pem *pem)
{
    sk_X509_pop_free(pem->certificates, X509_free);
    sk_X509_CRL_pop_free(pem->lists, X509_CRL_free);
    *pem = (struct tls_pem){ .certificates = NULL };
}
