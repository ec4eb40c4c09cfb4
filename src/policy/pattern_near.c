/* SPDX-License-Identifier: Apache-2.0 */
/* pattern_near.c - the edit distance between a pattern and the prefixes of a name, row by row. */
#include "policy/pattern_near.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "core/limits.h"

#define LITERALS_FOR_A_SLIP 5u

struct folded {
    uint8_t bytes[NAME_SIZE_MAX]; /* '*' for each wildcard */
    size_t size;
    size_t literals;
};

static uint8_t
fold(uint8_t byte)
{
    if (byte == '_' || byte == '-' || byte == '/' || byte == ':') {
        return '.';
    }
    return ascii_lower(byte);
}

static void
fold_pattern(struct span pattern, struct folded *folded)
{
    bool in_capture = false;
    folded->size = folded->literals = 0;
    for (size_t i = 0; i < pattern.size; i++) {
        uint8_t byte = pattern.data[i];
        if (!in_capture && byte != '{' && byte != '*') {
            folded->bytes[folded->size++] = fold(byte);
            folded->literals++;
        } else if (folded->size == 0 || folded->bytes[folded->size - 1] != '*') {
            folded->bytes[folded->size++] = '*';
        }
        in_capture = byte == '{' || (in_capture && byte != '}');
    }
    /* A match may end at any separator, which makes a trailing ".*" or "." redundant. */
    if (folded->size > 2 && folded->bytes[folded->size - 1] == '*' &&
        folded->bytes[folded->size - 2] == '.') {
        folded->size -= 2;
    } else if (folded->size > 1 && folded->bytes[folded->size - 1] == '.') {
        folded->size--;
    }
}

/* The distances between the first i bytes of the pattern and each prefix of the name. Returns the least of them. */
static uint32_t
fill_row(
    const struct folded *pattern, size_t i, struct span name, uint32_t rows[3][NAME_SIZE_MAX + 1])
{
    uint32_t *row = rows[i % 3];
    const uint32_t *above = rows[(i + 2) % 3];
    const uint32_t *two_above = rows[(i + 1) % 3];
    uint8_t byte = pattern->bytes[i - 1];
    uint32_t best = row[0] = above[0] + (byte != '*');
    for (size_t j = 1; j <= name.size; j++) {
        uint8_t other = fold(name.data[j - 1]);
        row[j] = (uint32_t)min_u64(above[j], row[j - 1]) + (byte != '*');
        row[j] = (uint32_t)min_u64(row[j], above[j - 1] + (byte != other));
        if (i > 1 && j > 1 && pattern->bytes[i - 2] == other && byte == fold(name.data[j - 2])) {
            row[j] = (uint32_t)min_u64(row[j], two_above[j - 2] + 1);
        }
        best = (uint32_t)min_u64(best, row[j]);
    }
    return best;
}

bool
pattern_is_near(struct span pattern, struct span name)
{
    struct folded folded;
    uint32_t rows[3][NAME_SIZE_MAX + 1] = { { 0 } };
    if (pattern.size > NAME_SIZE_MAX || name.size > NAME_SIZE_MAX) {
        return false;
    }
    fold_pattern(pattern, &folded);
    uint32_t allowed = folded.literals >= LITERALS_FOR_A_SLIP;
    for (uint32_t j = 0; j <= name.size; j++) {
        rows[0][j] = j;
    }
    for (size_t i = 1; i <= folded.size; i++) {
        if (fill_row(&folded, i, name, rows) > allowed) {
            return false;
        }
    }
    for (size_t j = 1; j <= name.size; j++) {
        if (rows[folded.size % 3][j] <= allowed && (j == name.size || fold(name.data[j]) == '.')) {
            return true;
        }
    }
    return false;
}
