/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sha256.h - SHA-256 (FIPS 180-4), for digests that name contents, and its HMAC (RFC 2104).
 */
#ifndef BASE_SHA256_H
#define BASE_SHA256_H

#include "base/span.h"

#define SHA256_SIZE      32u
#define SHA256_TEXT_SIZE (2 * SHA256_SIZE)

/* The digest of `bytes` as lower-case hex digits, without a NUL. */
void sha256_write(struct span bytes, char text[SHA256_TEXT_SIZE]);

/* The HMAC of `bytes`, in the same form. */
void sha256_write_hmac(struct span key, struct span bytes, char text[SHA256_TEXT_SIZE]);

#endif
