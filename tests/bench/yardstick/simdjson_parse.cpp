// SPDX-License-Identifier: Apache-2.0
// simdjson_parse.cpp - a whole parse by simdjson, as a library that bench_text.c loads.
#include <simdjson.h>

// The text is followed by 64 readable bytes.
extern "C" bool
yardstick_parse(const uint8_t *text, size_t size)
{
    static simdjson::dom::parser parser;
    return parser.parse(text, size, false).error() == simdjson::SUCCESS;
}
