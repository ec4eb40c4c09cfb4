/* SPDX-License-Identifier: Apache-2.0 */
/* pattern_near.c - the edit distance between a pattern and the prefixes of a name, and searches in lists of names. */
#include "policy/pattern_near.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/order.h"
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

/* ---- Lists of names ---- */

/* 0 stands for the end, so that a name comes before those that it begins. */
static uint32_t
folded_at(struct span name, size_t at)
{
    return at < name.size ? fold(name.data[at]) + 1u : 0;
}

static int
compare_names(const void *left, const void *right)
{
    const struct pattern_name *a = left;
    const struct pattern_name *b = right;
    for (size_t at = 0; at <= a->text.size; at++) {
        if (folded_at(a->text, at) != folded_at(b->text, at)) {
            return folded_at(a->text, at) < folded_at(b->text, at) ? -1 : 1;
        }
    }
    int order = span_compare(a->text, b->text);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

static struct span
text_of(const void *name)
{
    return ((const struct pattern_name *)name)->text;
}

void
pattern_names_sort(struct pattern_names *names)
{
    size_t kept = 0;
    order_sort(names->items, names->count, compare_names);
    for (size_t i = 0; i < names->count; i++) {
        if (kept == 0 || !span_equal(text_of(names->items[kept - 1]), text_of(names->items[i]))) {
            names->items[kept++] = names->items[i];
        }
    }
    names->count = kept;
}

/* The names whose first `depth` bytes fold alike. They stand together, as a subtree of a trie would. */
struct branch {
    const void **first;
    const void **end;
    size_t depth;
};

static const void **
first_from(struct branch branch, uint32_t folded)
{
    while (branch.first < branch.end) {
        const void **middle = branch.first + (branch.end - branch.first) / 2;
        if (folded_at(text_of(*middle), branch.depth) < folded) {
            branch.first = middle + 1;
        } else {
            branch.end = middle;
        }
    }
    return branch.first;
}

static struct branch
follow(struct branch branch, struct span bytes)
{
    for (size_t i = 0; i < bytes.size && branch.first < branch.end; i++, branch.depth++) {
        branch.first = first_from(branch, folded_at(bytes, i));
        branch.end = first_from(branch, folded_at(bytes, i) + 1);
    }
    return branch;
}

static struct branch
root_of(struct pattern_names names)
{
    return (struct branch){ names.items, names.items + names.count, 0 };
}

struct search {
    bool (*finds)(const struct search *search, struct span name);
    struct span text;
    const struct pattern *pattern;
    size_t lowest;
};

static void
visit(struct search *search, struct branch branch)
{
    for (; branch.first < branch.end; branch.first++) {
        const struct pattern_name *name = *branch.first;
        if (name->number < search->lowest && search->finds(search, name->text)) {
            search->lowest = name->number;
        }
    }
}

static bool
finds_equal(const struct search *search, struct span name)
{
    return span_equal(search->text, name);
}

static bool
finds_match(const struct search *search, struct span name)
{
    return pattern_match(search->pattern, name, NULL);
}

static bool
finds_near(const struct search *search, struct span name)
{
    return pattern_is_near(search->text, name);
}

size_t
pattern_names_find_equal(struct pattern_names names, struct span text)
{
    struct search search = { .finds = finds_equal, .text = text, .lowest = PATTERN_NO_NAME };
    visit(&search, follow(root_of(names), text));
    return search.lowest;
}

size_t
pattern_names_find_match(struct pattern_names names, const struct pattern *pattern)
{
    struct search search = { .finds = finds_match, .pattern = pattern, .lowest = PATTERN_NO_NAME };
    visit(&search, follow(root_of(names), pattern->prefix));
    return search.lowest;
}

/* Visit the names that go on with `rest`, but for a slip at its first byte: lost, swapped with the second, replaced or added. */
static void
visit_slips(struct search *search, struct branch branch, struct span rest)
{
    visit(search, follow(branch, span_after(rest, 1)));
    if (rest.size > 1) {
        const uint8_t swapped[] = { rest.data[1], rest.data[0] };
        visit(search, follow(follow(branch, span_from(swapped, 2)), span_after(rest, 2)));
    }
    for (branch.first = first_from(branch, 1); branch.first < branch.end;) {
        const struct branch child =
            follow(branch, span_part(text_of(*branch.first), branch.depth, 1));
        visit(search, follow(child, span_after(rest, 1)));
        visit(search, follow(child, rest));
        branch.first = child.end;
    }
}

size_t
pattern_names_find_near(struct pattern_names names, struct span pattern)
{
    struct search search = { .finds = finds_near, .text = pattern, .lowest = PATTERN_NO_NAME };
    struct folded folded;
    if (pattern.size > NAME_SIZE_MAX) {
        return PATTERN_NO_NAME;
    }
    fold_pattern(pattern, &folded);
    const struct span whole = span_from(folded.bytes, folded.size);
    const struct span head = span_part(whole, 0, span_find(whole, '*'));
    struct branch branch = root_of(names);
    for (size_t at = 0; at < head.size; at++) {
        if (folded.literals >= LITERALS_FOR_A_SLIP) {
            visit_slips(&search, branch, span_after(head, at));
        }
        branch = follow(branch, span_part(head, at, 1));
    }
    visit(&search, branch);
    return search.lowest;
}
