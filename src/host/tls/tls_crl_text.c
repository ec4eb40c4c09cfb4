/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crl_text.c - see tls_crl_text.h. */
#include "host/tls/tls_crl_text.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/ascii.h"

#define BEGIN     SPAN("-----BEGIN ")
#define CRL_BEGIN SPAN("-----BEGIN X509 CRL-----")

/* The first line of `openssl crl -text`. */
#define HEADING SPAN("Certificate Revocation List (CRL):")

/* Four dashes that were appended to a file in UTF-16, as they are after its conversion to UTF-8. */
#define MISREAD_DASHES SPAN("\xe2\xb4\xad\xe2\xb4\xad")

/* Two dashes in UTF-16 of the other byte order, likewise. */
#define SWAPPED_DASHES SPAN("\xe2\xb4\x80\xe2\xb4\x80")

/* A line of PEM has 64 characters, and words are shorter. */
#define ENCODED_SIZE_MIN 60

/* A shorter line with a NUL is taken for padding. */
#define BINARY_SIZE_MIN 8

/* ---- Text between the parts ---- */

static bool
contains(struct span line, struct span part)
{
    for (size_t at = 0; at < line.size; at++) {
        if (span_starts_with(span_after(line, at), part)) {
            return true;
        }
    }
    return false;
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

/* Whether a line outside the parts has encoded or binary data, or is a cut BEGIN line. The path of a URL looks like base64. */
static bool
is_stray_data(struct span line)
{
    return (has_base64(line) && !contains(line, SPAN("://"))) || contains(line, MISREAD_DASHES) ||
           contains(line, SWAPPED_DASHES) ||
           (line.size >= BINARY_SIZE_MIN && span_find(line, '\0') < line.size) ||
           (span_starts_with(line, SPAN("-----B")) && span_starts_with(CRL_BEGIN, line));
}

/* OpenSSL takes a part without its END and the next for one, and reads only the first. */
bool
tls_crl_text_has_stray_data(struct span text)
{
    bool is_in_part = false;
    bool awaits_list = false;
    while (text.size > 0) {
        const struct span line = span_part(text, 0, span_find(text, '\n'));
        text = span_after(text, line.size + (line.size < text.size));
        if (is_in_part) {
            is_in_part = !span_starts_with(line, SPAN("-----END "));
            if (contains(line, BEGIN)) {
                return true;
            }
        } else if (span_starts_with(line, BEGIN) && contains(span_after(line, 1), SPAN("-----"))) {
            is_in_part = true;
            awaits_list = awaits_list && !span_starts_with(line, CRL_BEGIN);
        } else if (span_starts_with(line, HEADING) && !awaits_list) {
            awaits_list = true;
        } else if (!span_starts_with(line, SPAN("#")) &&
                   (span_starts_with(line, HEADING) || is_stray_data(line))) {
            return true;
        }
    }
    return awaits_list;
}

/* ---- The parts ---- */

/* The size of the SEQUENCE with which `der` begins; 0: there is none. */
static size_t
sequence_size(struct span der)
{
    const unsigned char *at = der.data;
    long size = 0;
    int tag = 0;
    int class = 0;
    bool is_sequence =
        der.size > 0 &&
        ASN1_get_object(&at, &size, &tag, &class, (long)der.size) == V_ASN1_CONSTRUCTED &&
        tag == V_ASN1_SEQUENCE && class == V_ASN1_UNIVERSAL;
    return is_sequence ? (size_t)(at - der.data) + (size_t)size : 0;
}

/* Whether `der` is a list, or PKCS #7 with a list. */
static bool
holds_list(struct span der)
{
    const unsigned char *at = der.data;
    X509_CRL *list = d2i_X509_CRL(NULL, &at, (long)der.size);
    at = der.data;
    PKCS7 *bundle = d2i_PKCS7(NULL, &at, (long)der.size);
    bool holds =
        list != NULL || (bundle != NULL && PKCS7_type_is_signed(bundle) && bundle->d.sign != NULL &&
                            sk_X509_CRL_num(bundle->d.sign->crl) > 0);
    X509_CRL_free(list);
    PKCS7_free(bundle);
    return holds;
}

/* Whether a list has another label, or a part "X509 CRL" has more than one object. */
static bool
has_unread_part(struct span text)
{
    char *label = NULL;
    char *header = NULL;
    unsigned char *data = NULL;
    long size = 0;
    BIO *pem = BIO_new_mem_buf(text.data, (int)text.size);
    bool has_one = pem == NULL;
    while (!has_one && PEM_read_bio(pem, &label, &header, &data, &size) == 1) {
        const struct span der = span_from(data, (size_t)size);
        has_one = strcmp(label, PEM_STRING_X509_CRL) == 0 ? sequence_size(der) != der.size
                                                          : holds_list(der);
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_clear_free(data, (size_t)size);
    }
    BIO_free(pem);
    return has_one;
}

bool
tls_crl_text_hides_list(struct span content)
{
    /* Skip the leading DER. A text can begin with the tag of a SEQUENCE, '0', but ASCII follows there, and not a length of 128 or more. */
    while (content.size > 1 && content.data[1] >= 0x80 && sequence_size(content) > 0) {
        content = span_after(content, sequence_size(content));
    }
    bool hides =
        content.size > 0 && (tls_crl_text_has_stray_data(content) || has_unread_part(content));
    ERR_clear_error();
    return hides;
}
