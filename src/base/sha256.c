/* SPDX-License-Identifier: Apache-2.0 */
/* sha256.c - names and order of the steps are those of FIPS 180-4, section 6.2. */
#include "base/sha256.h"

#include "base/ascii.h"
#include "base/buf.h"
#include "base/cursor.h"

#define BLOCK_SIZE  64u
#define ROUND_COUNT 64u
/* Behind the message: one bit, zeros, and its size in bits in eight bytes. */
#define SIZE_AT (BLOCK_SIZE - 8)

static const uint32_t constants[ROUND_COUNT] = { 0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5,
    0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3,
    0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc,
    0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7,
    0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
    0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3,
    0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5,
    0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208,
    0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2 };

static uint32_t
rotate(uint32_t word, unsigned bits)
{
    return word >> bits | word << (32 - bits);
}

static void
expand(const uint8_t *block, uint32_t words[ROUND_COUNT])
{
    struct cursor input = cursor_over(span_from(block, BLOCK_SIZE));
    for (size_t i = 0; i < 16; i++) {
        words[i] = cursor_u32(&input);
    }
    for (size_t i = 16; i < ROUND_COUNT; i++) {
        uint32_t a = words[i - 15];
        uint32_t b = words[i - 2];
        uint32_t s0 = rotate(a, 7) ^ rotate(a, 18) ^ a >> 3;
        uint32_t s1 = rotate(b, 17) ^ rotate(b, 19) ^ b >> 10;
        words[i] = words[i - 16] + s0 + words[i - 7] + s1;
    }
}

static void
take_block(uint32_t hash[8], const uint8_t *block)
{
    uint32_t words[ROUND_COUNT];
    uint32_t state[8];
    expand(block, words);
    memcpy(state, hash, sizeof(state));
    for (size_t i = 0; i < ROUND_COUNT; i++) {
        uint32_t a = state[0];
        uint32_t e = state[4];
        uint32_t choice = (e & state[5]) ^ (~e & state[6]);
        uint32_t majority = (a & state[1]) ^ (a & state[2]) ^ (state[1] & state[2]);
        uint32_t t1 = state[7] + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + choice +
                      constants[i] + words[i];
        uint32_t t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + majority;
        memmove(&state[1], &state[0], 7 * sizeof(state[0]));
        state[4] += t1;
        state[0] = t1 + t2;
    }
    for (size_t i = 0; i < 8; i++) {
        hash[i] += state[i];
    }
}

/* What is left of the message, which is less than a block, and its end. */
static void
take_end(uint32_t hash[8], struct span rest, uint64_t size)
{
    uint8_t block[BLOCK_SIZE] = { 0 };
    if (rest.size > 0) {
        memcpy(block, rest.data, rest.size);
    }
    block[rest.size] = 0x80;
    if (rest.size >= SIZE_AT) {
        take_block(hash, block);
        memset(block, 0, sizeof(block));
    }
    (void)buf_store(&block[SIZE_AT], size * 8, 8);
    take_block(hash, block);
}

void
sha256_write(struct span bytes, char text[SHA256_TEXT_SIZE])
{
    uint32_t hash[8] = { 0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c,
        0x1f83d9ab, 0x5be0cd19 };
    size_t at = 0;
    for (; bytes.size - at >= BLOCK_SIZE; at += BLOCK_SIZE) {
        take_block(hash, &bytes.data[at]);
    }
    take_end(hash, span_after(bytes, at), bytes.size);
    for (size_t i = 0; i < COUNT_OF(hash); i++) {
        ascii_write_hex(&text[8 * i], hash[i], 8);
    }
}
