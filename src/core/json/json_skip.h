/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_skip.h - validate a JSON value and find its end, without tokens: the fast path for arguments and results.
 */
#ifndef CORE_JSON_JSON_SKIP_H
#define CORE_JSON_JSON_SKIP_H

#include <stdint.h>

#define JSON_SKIP_DEPTH_MAX 63

/*
 * The end of the value that begins at `at`, before or at `end`. json_scan() accepts every value that is accepted here.
 * NULL: it is not valid, or deeper than JSON_SKIP_DEPTH_MAX; json_scan() tells which, and why.
 */
const uint8_t *json_skip(const uint8_t *at, const uint8_t *end);

#endif
