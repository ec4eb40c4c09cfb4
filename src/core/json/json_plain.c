/* SPDX-License-Identifier: Apache-2.0 */
/* json_plain.c - see json_plain.h. */
#include "core/json/json_plain.h"

const uint8_t *
json_plain_long_end(const uint8_t *at, const uint8_t *end)
{
    const size_t size = JSON_BLOCK_SIZE;
    for (; (size_t)(end - at) >= 4 * size; at += 4 * size) {
        json_block plain = json_block_plain(at) & json_block_plain(at + size) &
                           json_block_plain(at + 2 * size) & json_block_plain(at + 3 * size);
        if (json_block_run(plain) < size) {
            break;
        }
    }
    for (; (size_t)(end - at) >= size; at += size) {
        size_t run = json_block_run(json_block_plain(at));
        if (run < size) {
            return at + run;
        }
    }
    while (at < end && json_is_plain(*at)) {
        at++;
    }
    return at;
}
