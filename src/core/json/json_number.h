/* SPDX-License-Identifier: Apache-2.0 */
/* json_number.h - a JSON number as orjson 3.11 writes it after reading it. */
#ifndef CORE_JSON_JSON_NUMBER_H
#define CORE_JSON_JSON_NUMBER_H

#include "base/arena.h"
#include "base/buf.h"

/*
 * Append the valid number `raw`. An integer from -2^63 to 2^64 - 1 stays one. Any other number becomes the shortest
 * text that reads as the same double: `1e2` is `100.0`. `arena` is scratch; without memory `out` overflows.
 */
void json_add_reread_number(struct buf *out, struct span raw, struct arena *arena);

#endif
