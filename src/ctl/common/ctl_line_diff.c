/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_line_diff.c - behind each difference, looks for the nearest place where the texts agree again. */
#include "ctl/common/ctl_line_diff.h"

#include "base/arena.h"
#include "base/minmax.h"
#include "base/reason.h"

#define CONTEXT_LINES ((size_t)2)

struct lines {
    struct span *items; /* each with its line break */
    size_t count;
    size_t at; /* the next one to compare */
};

static struct lines
split(struct span text, struct arena *arena)
{
    struct lines lines = { .count = 0 };
    for (struct span rest = text; rest.size > 0; lines.count++) {
        (void)span_take_until(&rest, '\n');
    }
    lines.items = arena_take(arena, lines.count * sizeof(*lines.items));
    CHECK(lines.items != NULL);
    for (size_t i = 0; i < lines.count; i++) {
        lines.items[i] = span_part(text, 0, min_u64(span_find(text, '\n') + 1, text.size));
        text = span_after(text, lines.items[i].size);
    }
    return lines;
}

/* Whether the texts agree for `count` lines behind the skipped ones, or up to their common end. */
static bool
agree(const struct lines sides[2], const size_t skipped[2], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        size_t a = sides[0].at + skipped[0] + i;
        size_t b = sides[1].at + skipped[1] + i;
        if (a >= sides[0].count || b >= sides[1].count) {
            return a == sides[0].count && b == sides[1].count;
        }
        if (!span_equal(sides[0].items[a], sides[1].items[b])) {
            return false;
        }
    }
    return true;
}

static void
add_lines(struct buf *out, const char *sign, struct lines *side, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct span line = side->items[side->at++];
        buf_add_text(out, sign);
        buf_add(out, line);
        buf_add_text(
            out, span_find(line, '\n') < line.size ? "" : "\n\\ No newline at end of file\n");
    }
}

/* Write the fewest removed and added lines behind which the texts agree. */
static void
add_change(struct buf *out, struct lines sides[2])
{
    size_t skipped[2] = { 0, 0 };
    while (!agree(sides, skipped, CONTEXT_LINES)) {
        size_t sum = skipped[0] + skipped[1] + (skipped[1] == 0);
        skipped[0] = skipped[1] == 0 ? 0 : skipped[0] + 1;
        skipped[1] = sum - skipped[0];
    }
    add_lines(out, "-", &sides[0], skipped[0]);
    add_lines(out, "+", &sides[1], skipped[1]);
}

static void
add_context(struct buf *out, struct lines sides[2], size_t count)
{
    count = min_u64(count, sides[0].count - sides[0].at);
    add_lines(out, " ", &sides[0], count);
    sides[1].at += count;
}

static void
add_hunk(struct buf *out, struct lines sides[2])
{
    static const size_t none[2];
    const size_t starts[2] = { sides[0].at, sides[1].at };
    struct reason head;
    struct buf body;
    buf_init(&body, out->mem, out->size_max);
    while (!agree(sides, none, 2 * CONTEXT_LINES)) {
        if (agree(sides, none, 1)) {
            add_context(&body, sides, 1);
        } else {
            add_change(&body, sides);
        }
    }
    add_context(&body, sides, CONTEXT_LINES);
    reason_set(&head, "@@ -%zu,%zu +%zu,%zu @@\n", starts[0] + 1, sides[0].at - starts[0],
        starts[1] + 1, sides[1].at - starts[1]);
    buf_add_text(out, head.text);
    buf_add(out, buf_span(&body));
    buf_destroy(&body);
}

void
ctl_line_diff(struct span before, struct span after, struct buf *out)
{
    static const size_t none[2];
    struct arena arena;
    arena_init(&arena, out->mem);
    struct lines sides[2] = { split(before, &arena), split(after, &arena) };
    while (sides[0].at < sides[0].count || sides[1].at < sides[1].count) {
        if (agree(sides, none, CONTEXT_LINES + 1)) {
            sides[0].at++;
            sides[1].at++;
        } else {
            add_hunk(out, sides);
        }
    }
    arena_destroy(&arena);
}
