/* SPDX-License-Identifier: Apache-2.0 */
/* test_json_text.c - the vector code and the portable code, against a walk by single characters. */
#include <stdlib.h>

#include "base/utf8.h"
#include "core/json/json_plain.h"
#include "core/json/json_text.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define TEXT_SIZE 70

static void
compare(struct span text)
{
    size_t at = 0;
    while (at < text.size && text.data[at] >= ' ' && text.data[at] != '"' &&
           text.data[at] != '\\' && utf8_sequence_size(text, at) > 0) {
        at += utf8_sequence_size(text, at);
    }
    CHECK(json_text_end(text.data, &text.data[text.size]) == &text.data[at]);
    CHECK(json_text_end_portable(text.data, &text.data[text.size]) == &text.data[at]);
    CHECK(json_ascii_end(text.data, &text.data[text.size]) ==
          json_plain_end(text.data, &text.data[text.size]));
    CHECK(utf8_valid(text) == utf8_valid_portable(text));
}

TEST_LOOP(each_pair_of_bytes_before_this_many_continuations, 0, 4)
{
    uint8_t text[32];
    memset(text, 'a', sizeof(text));
    memset(&text[2], 0x80, (size_t)_i);
    for (uint32_t pair = 0; pair <= UINT16_MAX; pair++) {
        text[0] = (uint8_t)(pair >> 8);
        text[1] = (uint8_t)pair;
        compare(span_from(text, sizeof(text)));
    }
}

TEST(sequences_across_the_edges_of_blocks_and_at_the_end)
{
    const struct span bytes = SPAN("a\"\x80\xa0\xc1\xc2\xed\xf0");
    const size_t edges[] = { 16, 32, 64, TEXT_SIZE - 4 };
    for (uint32_t draw = 0; draw <= UINT16_MAX; draw++) {
        uint8_t text[TEXT_SIZE];
        size_t at = edges[draw & 3] - (draw >> 2 & 3);
        memset(text, 'a', sizeof(text));
        for (uint32_t i = 0; i < 4; i++) {
            text[at + i] = bytes.data[draw >> (4 + 3 * i) & 7];
        }
        compare(span_from(text, sizeof(text)));
    }
}

TEST(each_part_of_a_mixed_text)
{
    const struct span text =
        SPAN("注文は明日の午前中に届く予定です Заказ будет доставлен 🚚🚚🚚🚚🚚\"é");
    for (size_t from = 0; from < text.size; from++) {
        for (size_t size = 0; from + size <= text.size; size++) {
            compare(span_part(text, from, size));
        }
    }
}
