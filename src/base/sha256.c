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

void
sha256_write(struct span bytes, char text[SHA256_TEXT_SIZE])
{
    SHA256_CTX context;
    uint8_t digest[SHA256_SIZE];
    bool is_done = SHA256_Init(&context) == 1 &&
                   SHA256_Update(&context, bytes.data, bytes.size) == 1 &&
                   SHA256_Final(digest, &context) == 1;
    CHECK(is_done);
    for (size_t i = 0; i < SHA256_SIZE; i++) {
        ascii_write_hex(&text[2 * i], digest[i], 2);
    }
}
