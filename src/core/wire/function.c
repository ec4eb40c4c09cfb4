/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function.c - equality of what a cluster advertises.
 */
#include "core/wire/function.h"

#include "base/order.h"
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

bool
text_list_has_prefix(const struct text_list *list, struct span prefix)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (span_starts_with(list->items[i], prefix)) {
            return true;
        }
    }
    return false;
}

/* `sorted` gets pointers to the list's texts, in their order. */
static void
sort_texts(const void *sorted[static CLUSTER_LIST_COUNT_MAX], const struct text_list *list)
{
    CHECK(list->count <= CLUSTER_LIST_COUNT_MAX);
    for (uint32_t i = 0; i < list->count; i++) {
        sorted[i] = &list->items[i];
    }
    order_sort(sorted, list->count, order_texts);
}

static bool
long_list_includes(const struct text_list *whole, const struct text_list *part)
{
    const void *a[CLUSTER_LIST_COUNT_MAX];
    const void *b[CLUSTER_LIST_COUNT_MAX];
    sort_texts(a, whole);
    sort_texts(b, part);
    uint32_t at = 0;
    for (uint32_t i = 0; i < part->count; i++) {
        int order = -1;
        while (at < whole->count && (order = order_texts(a[at], b[i])) < 0) {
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

uint64_t
text_list_hash_set(const struct hash_key *secret, const struct text_list *list)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        sum += hash_bytes(secret, list->items[i]);
    }
    return sum;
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

struct text_list
text_list_append(struct arena *arena, const struct text_list *list, struct span last)
{
    struct span *items = arena_take(arena, (list->count + 1) * sizeof(*items));
    for (uint32_t i = 0; items != NULL && i <= list->count; i++) {
        items[i] = i < list->count ? list->items[i] : last;
    }
    return (struct text_list){ .items = items, .count = list->count + 1 };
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
