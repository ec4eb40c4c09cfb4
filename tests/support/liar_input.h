/* SPDX-License-Identifier: Apache-2.0 */
/* liar_input.h - the parameters of one step of fuzz_liar.c. A byte of 0, or the end of the input, chooses the truth. */
#ifndef TESTS_SUPPORT_LIAR_INPUT_H
#define TESTS_SUPPORT_LIAR_INPUT_H

#include "base/cursor.h"
#include "base/minmax.h"
#include "tests/support/liar_world.h"

#define PICK(array_) ((array_)[choose(COUNT_OF(array_))])

static struct cursor input;
static struct partner *const liar = &world.partners[LIAR];

static const char *const federations[] = { "zz", "eu", "ap", "us", "yy" };

static inline uint32_t
choose(size_t count)
{
    return (uint32_t)(cursor_u8(&input) % count);
}

/* true for one byte value in `odds`, and never for 0. */
static inline bool
one_in(uint32_t odds)
{
    return choose(odds) == odds - 1;
}

/* The truth, or with one chance in `odds` a neighbour of it, a boundary of some type, or any number. */
static inline uint64_t
distort(uint64_t truth, uint32_t odds)
{
    const uint64_t lies[] = { 0, 1, truth - 1, truth + 1, truth + 1000, INT32_MAX, UINT32_MAX,
        LINK_CLOCK_MAX, INT64_MAX, (uint64_t)INT64_MAX + 1, UINT64_MAX - 1, UINT64_MAX };
    if (!one_in(odds)) {
        return truth;
    }
    return one_in(8) ? cursor_u64(&input) : PICK(lies);
}

static inline struct wall
draw_clock(void)
{
    return (struct wall){ (int64_t)distort((uint64_t)rig.now.wall.ns, 2) };
}

static inline uint64_t
draw_sequence(void)
{
    return max_u64(distort(liar->sent + 1, 32), 1);
}

/* The true path of the liar's own calls and routes is the first. */
static inline struct text_list
draw_path(void)
{
    static const uint32_t counts[] = { 1, 1, 1, 2, 2, 3, PATH_COUNT_MAX - 1, PATH_COUNT_MAX };
    uint32_t count = PICK(counts);
    struct span *items = arena_take(&rig.wire.arena, count * sizeof(*items));
    CHECK(items != NULL);
    for (uint32_t i = 0; i < count; i++) {
        items[i] = i + 3 < count ? SPAN("xx") : span_from_text(PICK(federations));
    }
    items[count - 1] = count > 1 && !one_in(4) ? SPAN("zz") : items[count - 1];
    return (struct text_list){ items, count };
}

/* Arguments or a payload as liar_world.h describes them. */
static inline struct span
draw_array(const char *sender)
{
    static const size_t sizes[] = { 24, 24, 3000, 20000 };
    size_t size = PICK(sizes);
    char *text = arena_take_raw(&rig.wire.arena, size);
    CHECK(text != NULL);
    int start = snprintf(text, size, "[\"%s\",\"%s", sender, one_in(2) ? "slow" : "");
    memset(&text[start], 'x', size - (size_t)start);
    text[size - 2] = '"';
    text[size - 1] = ']';
    return span_from(text, size);
}

static inline struct span
draw_liar_array(void)
{
    return draw_array(world.is_closed ? "denied" : "zz");
}

#endif
