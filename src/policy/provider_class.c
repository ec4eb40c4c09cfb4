/* SPDX-License-Identifier: Apache-2.0 */
/* provider_class.c - see provider_class.h. */
#include "policy/provider_class.h"

#include "base/hash.h"

/* A partner reads a missing scope as the default, and must get the same id. */
static struct span
scope_of(const struct advertisement *one)
{
    return one->scope.size > 0 ? one->scope : ADVERTISEMENT_SCOPE_DEFAULT;
}

/* The flags of a further way. */
enum : uint8_t {
    WAY_DOUBTED = 1,
    WAY_UNREACHABLE = 2,
    WAY_UNCOMPRESSED = 4,
    WAY_CACHED = 8,
};

/* What follows the path of a further way: the flags, hops left, cost, timeout, and the cache's three times. */
constexpr size_t WAY_NUMBERS_SIZE = 1 + 6 * sizeof(uint32_t);

void
provider_classes_begin(struct provider_classes *classes, const struct advertisement *route)
{
    classes->one = *route;
    classes->one.other_classes = SPAN_NONE;
    classes->index = 0;
    classes->is_further = false;
    classes->is_plain = route->steering.size == 0;
    classes->cursor = cursor_over(route->other_classes);
    classes->route = route;
}

static struct span
read_text(struct cursor *cursor)
{
    return cursor_bytes(cursor, cursor_u16(cursor));
}

/* A u8 count, and so many texts. Empty if that fails. */
static struct text_list
read_list(struct cursor *cursor, struct span *items, uint32_t count_max)
{
    const uint32_t count = cursor_u8(cursor);
    cursor->failed |= count > count_max;
    for (uint32_t i = 0; !cursor->failed && i < count; i++) {
        items[i] = read_text(cursor);
    }
    return (struct text_list){ items, cursor->failed ? 0 : count };
}

static void
read_way(struct provider_classes *classes)
{
    struct cursor *cursor = &classes->cursor;
    struct advertisement *one = &classes->one;
    const struct text_list path = read_list(cursor, classes->path, PATH_COUNT_MAX);
    if (path.count == 0) {
        return;
    }
    const uint8_t flags = cursor_u8(cursor);
    classes->is_further = true;
    cursor->failed |= text_list_equal(&path, &one->path);
    one->path = path;
    one->origin = path.items[0];
    one->unreachable = (flags & WAY_UNREACHABLE) != 0;
    one->doubted = (flags & (WAY_DOUBTED | WAY_UNREACHABLE)) != 0;
    one->uncompressed = (flags & WAY_UNCOMPRESSED) != 0;
    one->hops_left = cursor_u32(cursor);
    one->cost = cursor_u32(cursor);
    one->timeout_ms = cursor_u32(cursor);
    /* Purges go only to partners that may store answers of the route itself. */
    one->cache.is_allowed &= (flags & WAY_CACHED) != 0;
    one->cache.for_ms = cursor_u32(cursor);
    one->cache.stale_ms = cursor_u32(cursor);
    one->cache.until_seconds = cursor_u32(cursor);
    one->cache = one->cache.is_allowed ? one->cache : (struct cache_terms){};
}

bool
provider_classes_next(struct provider_classes *classes)
{
    struct cursor *cursor = &classes->cursor;
    struct advertisement *one = &classes->one;
    if (cursor->rest.size == 0) {
        return false;
    }
    if (classes->is_further) {
        *one = *classes->route;
    }
    classes->index++;
    classes->is_further = false;
    one->spec = one->other_classes = one->steering = SPAN_NONE;
    one->scope = read_text(cursor);
    classes->is_plain = one->scope.size > 0;
    if (!classes->is_plain) {
        one->steering = read_text(cursor);
        read_way(classes);
        one->scope = read_text(cursor);
    }
    one->spec_digest = read_text(cursor);
    one->tags = read_list(cursor, classes->tags, LIST_COUNT_MAX);
    cursor->failed |= classes->index == PROVIDER_CLASSES_MAX;
    return !cursor->failed;
}

uint64_t
provider_classes_further(const struct advertisement *route)
{
    struct provider_classes classes;
    uint64_t further = 0;
    if (route->other_classes.size > 0) {
        provider_classes_begin(&classes, route);
        while (provider_classes_next(&classes)) {
            further |= (uint64_t)classes.is_further << classes.index;
        }
    }
    return further;
}

uint32_t
provider_classes_count(const struct advertisement *route)
{
    struct provider_classes classes;
    uint32_t count = 1;
    provider_classes_begin(&classes, route);
    while (provider_classes_next(&classes)) {
        count++;
    }
    return count;
}

static size_t
list_size(const struct text_list *list)
{
    size_t size = 1;
    for (uint32_t i = 0; i < list->count; i++) {
        size += sizeof(uint16_t) + list->items[i].size;
    }
    return size;
}

size_t
provider_class_size(const struct advertisement *one, const struct text_list *path)
{
    const bool is_further = !text_list_equal(&one->path, path);
    size_t size =
        2 * sizeof(uint16_t) + scope_of(one).size + one->spec_digest.size + list_size(&one->tags);
    if (is_further || one->steering.size > 0) {
        size += 2 * sizeof(uint16_t) + one->steering.size +
                (is_further ? list_size(&one->path) + WAY_NUMBERS_SIZE : 1);
    }
    return size;
}

static void
write_text(struct buf *out, struct span text)
{
    CHECK(text.size <= UINT16_MAX);
    buf_add_u16(out, (uint16_t)text.size);
    buf_add(out, text);
}

static void
write_list(struct buf *out, const struct text_list *list)
{
    buf_add_u8(out, (uint8_t)list->count);
    for (uint32_t i = 0; i < list->count; i++) {
        write_text(out, list->items[i]);
    }
}

static void
write_way(struct buf *out, const struct advertisement *one)
{
    write_list(out, &one->path);
    buf_add_u8(
        out, (uint8_t)(one->doubted * WAY_DOUBTED | one->unreachable * WAY_UNREACHABLE |
                       one->uncompressed * WAY_UNCOMPRESSED | one->cache.is_allowed * WAY_CACHED));
    const uint32_t numbers[] = { one->hops_left, one->cost, one->timeout_ms, one->cache.for_ms,
        one->cache.stale_ms, one->cache.until_seconds };
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        buf_add_u32(out, numbers[i]);
    }
}

void
provider_class_write_plain(struct buf *out, const struct advertisement *one)
{
    write_text(out, scope_of(one));
    write_text(out, one->spec_digest);
    write_list(out, &one->tags);
}

static void
write_class(struct buf *out, const struct advertisement *one, const struct text_list *path)
{
    const bool is_further = !text_list_equal(&one->path, path);
    if (is_further || one->steering.size > 0) {
        write_text(out, SPAN_NONE);
        write_text(out, one->steering);
        if (is_further) {
            write_way(out, one);
        } else {
            buf_add_u8(out, 0);
        }
    }
    provider_class_write_plain(out, one);
}

bool
provider_classes_encode(const struct advertisement *const *classes, uint32_t count,
    struct arena *arena, struct advertisement *route)
{
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        size += provider_class_size(classes[i], &route->path);
    }
    struct buf out = buf_over(count == 0 ? NULL : arena_take_raw(arena, size), size);
    for (uint32_t i = 0; out.data != NULL && i < count; i++) {
        write_class(&out, classes[i], &route->path);
    }
    route->other_classes = buf_span(&out);
    return out.size == size;
}

void
provider_class_write_id(uint8_t out[static PROVIDER_CLASS_ID_SIZE], uint64_t id)
{
    for (size_t i = 0; i < PROVIDER_CLASS_ID_SIZE; i++) {
        out[i] = (uint8_t)(id >> (56 - 8 * i));
    }
}

uint64_t
provider_class_id(const struct advertisement *one)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    uint8_t hashes[3][PROVIDER_CLASS_ID_SIZE];
    uint64_t tags = 0;
    for (uint32_t i = 0; i < one->tags.count; i++) {
        tags += hash_bytes(&open_key, one->tags.items[i]);
    }
    provider_class_write_id(hashes[0], hash_bytes(&open_key, scope_of(one)));
    provider_class_write_id(hashes[1], hash_bytes(&open_key, one->spec_digest));
    provider_class_write_id(hashes[2], tags);
    return hash_bytes(&open_key, span_from(hashes, sizeof(hashes)));
}

bool
provider_class_is_named(const struct advertisement *one, struct span ids)
{
    bool is_named = ids.size == 0;
    uint64_t id = is_named ? 0 : provider_class_id(one);
    for (struct cursor named = cursor_over(ids);
         !is_named && named.rest.size >= PROVIDER_CLASS_ID_SIZE;) {
        is_named = cursor_u64(&named) == id;
    }
    return is_named;
}
