/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function.c - equality of what a cluster advertises.
 */
#include "core/wire/function.h"

#include "core/limits.h"

/* Peers send lists in any order: from this size on they are sorted first, as far as a peer may make them grow. */
#define LONG_COUNT_MIN 16u

bool
function_is_scope(struct span text)
{
    return span_is(text, "local") || span_is(text, "zone") || span_is(text, "region") ||
           span_is(text, "global");
}

bool
text_list_has(const struct text_list *list, struct span text)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (span_equal(list->items[i], text)) {
            return true;
        }
    }
    return false;
}

/* A list in order, by index. */
struct sorted {
    const struct text_list *list;
    uint16_t order[CLUSTER_LIST_COUNT_MAX];
};

static_assert(CLUSTER_LIST_COUNT_MAX <= UINT16_MAX, "an index must fit");

static struct span
sorted_text(const struct sorted *sorted, uint32_t at)
{
    return sorted->list->items[sorted->order[at]];
}

/* Heap sort: what stands at `at` goes down until it is above nothing greater. */
static void
sift(struct sorted *sorted, uint32_t at, uint32_t count)
{
    uint16_t moved = sorted->order[at];
    for (uint32_t child = 2 * at + 1; child < count; child = 2 * at + 1) {
        bool right = child + 1 < count &&
                     span_compare(sorted_text(sorted, child), sorted_text(sorted, child + 1)) < 0;
        child += right;
        if (span_compare(sorted->list->items[moved], sorted_text(sorted, child)) >= 0) {
            break;
        }
        sorted->order[at] = sorted->order[child];
        at = child;
    }
    sorted->order[at] = moved;
}

static void
sort_texts(struct sorted *sorted, const struct text_list *list)
{
    CHECK(list->count <= CLUSTER_LIST_COUNT_MAX);
    sorted->list = list;
    for (uint32_t i = 0; i < list->count; i++) {
        sorted->order[i] = (uint16_t)i;
    }
    for (uint32_t i = list->count / 2; i > 0; i--) {
        sift(sorted, i - 1, list->count);
    }
    for (uint32_t left = list->count; left > 1; left--) {
        uint16_t greatest = sorted->order[0];
        sorted->order[0] = sorted->order[left - 1];
        sorted->order[left - 1] = greatest;
        sift(sorted, 0, left - 1);
    }
}

static bool
long_list_includes(const struct text_list *whole, const struct text_list *part)
{
    struct sorted a;
    struct sorted b;
    sort_texts(&a, whole);
    sort_texts(&b, part);
    uint32_t at = 0;
    for (uint32_t i = 0; i < part->count; i++) {
        int order = -1;
        while (at < whole->count &&
               (order = span_compare(sorted_text(&a, at), sorted_text(&b, i))) < 0) {
            at++;
        }
        if (order != 0) {
            return false;
        }
    }
    return true;
}

static bool
is_long(const struct text_list *list)
{
    return list->count >= LONG_COUNT_MIN && list->count <= CLUSTER_LIST_COUNT_MAX;
}

bool
text_list_includes(const struct text_list *whole, const struct text_list *part)
{
    if (is_long(whole) && is_long(part)) {
        return long_list_includes(whole, part);
    }
    for (uint32_t i = 0; i < part->count; i++) {
        if (!text_list_has(whole, part->items[i])) {
            return false;
        }
    }
    return true;
}

bool
text_list_equal(const struct text_list *a, const struct text_list *b)
{
    bool equal = a->count == b->count;
    for (uint32_t i = 0; equal && i < a->count; i++) {
        equal = span_equal(a->items[i], b->items[i]);
    }
    return equal;
}

bool
text_list_same(const struct text_list *a, const struct text_list *b)
{
    return text_list_equal(a, b) || (text_list_includes(a, b) && text_list_includes(b, a));
}

uint64_t
text_list_fold(const struct hash_key *secret, uint64_t hash, const struct text_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        hash = hash_fold(secret, hash, list->items[i]);
    }
    return hash + list->count;
}

size_t
text_list_text_size(const struct text_list *list)
{
    return span_total(list->items, list->count);
}

size_t
text_list_size(const struct text_list *list)
{
    return list->count * sizeof(struct span) + text_list_text_size(list);
}

struct text_list
text_list_pack(struct packer *packer, struct span *spans, const struct text_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        spans[i] = pack_text(packer, list->items[i]);
    }
    return (struct text_list){ .items = spans, .count = list->count };
}

bool
function_identity_equal(const struct function_identity *a, const struct function_identity *b)
{
    return span_equal(a->name, b->name) && span_equal(a->function_id, b->function_id) &&
           version_compare(a->version, b->version) == 0;
}

bool
function_key_equal(const struct function_key *a, const struct function_key *b)
{
    return span_equal(a->cluster_id, b->cluster_id) && span_equal(a->node_id, b->node_id) &&
           function_identity_equal(&a->identity, &b->identity) &&
           text_list_same(&a->resources, &b->resources);
}

struct span
function_namespace(struct span function)
{
    size_t end = function.size;
    while (end > 0 && function.data[end - 1] != '.') {
        end--;
    }
    return end == 0 ? SPAN_NONE : span_part(function, 0, end - 1);
}
