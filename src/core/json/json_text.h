/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_text.h - runs of well-formed UTF-8 that stands for itself in a JSON string.
 *
 * json_plain.h is quicker for ASCII, so callers come here from the first byte above 0x7f.
 */
#ifndef CORE_JSON_JSON_TEXT_H
#define CORE_JSON_JSON_TEXT_H

#include <stdint.h>

/* The first quote, backslash, control byte or ill-formed character from `at` on, or `end`. */
const uint8_t *json_text_end(const uint8_t *at, const uint8_t *end);

/* The same without AVX2. */
const uint8_t *json_text_end_portable(const uint8_t *at, const uint8_t *end);

/* json_plain_end() with the widest vectors, for a string that has outlasted its first block. */
const uint8_t *json_ascii_end(const uint8_t *at, const uint8_t *end);

#endif
