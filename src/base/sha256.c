/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sha256.c - see sha256.h.
 *
 * OpenSSL 3 deprecates these functions in favour of EVP. But EVP reads openssl.cnf, allocates and can fail, which an engine must not.
 */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "base/sha256.h"

#include <openssl/sha.h>

#include "base/ascii.h"

static void
digest_of(struct span first, struct span second, uint8_t digest[SHA256_SIZE])
{
    SHA256_CTX context;
    bool is_done = SHA256_Init(&context) == 1 &&
                   SHA256_Update(&context, first.data, first.size) == 1 &&
                   SHA256_Update(&context, second.data, second.size) == 1 &&
                   SHA256_Final(digest, &context) == 1;
    CHECK(is_done);
}

static void
write_digest(struct span first, struct span second, char text[SHA256_TEXT_SIZE])
{
    uint8_t digest[SHA256_SIZE];
    digest_of(first, second, digest);
    for (size_t i = 0; i < SHA256_SIZE; i++) {
        ascii_write_hex(&text[2 * i], digest[i], 2);
    }
}

void
sha256_write(struct span bytes, char text[SHA256_TEXT_SIZE])
{
    write_digest(bytes, SPAN_NONE, text);
}

void
sha256_write_hmac(struct span key, struct span bytes, char text[SHA256_TEXT_SIZE])
{
    uint8_t inner_pad[SHA256_CBLOCK] = { 0 };
    uint8_t outer_pad[SHA256_CBLOCK];
    uint8_t inner[SHA256_SIZE];
    if (key.size > sizeof(inner_pad)) {
        digest_of(key, SPAN_NONE, inner_pad);
    } else if (key.size > 0) {
        memcpy(inner_pad, key.data, key.size);
    }
    for (size_t i = 0; i < sizeof(inner_pad); i++) {
        outer_pad[i] = inner_pad[i] ^ 0x5c;
        inner_pad[i] ^= 0x36;
    }
    digest_of(span_from(inner_pad, sizeof(inner_pad)), bytes, inner);
    write_digest(span_from(outer_pad, sizeof(outer_pad)), span_from(inner, sizeof(inner)), text);
}
