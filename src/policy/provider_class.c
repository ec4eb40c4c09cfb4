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

void
provider_classes_begin(struct provider_classes *classes, const struct advertisement *route)
{
    classes->one = *route;
    classes->one.other_classes = SPAN_NONE;
    classes->index = 0;
    classes->cursor = cursor_over(route->other_classes);
}

static struct span
read_text(struct cursor *cursor)
{
    return cursor_bytes(cursor, cursor_u16(cursor));
}

bool
provider_classes_next(struct provider_classes *classes)
{
    struct cursor *cursor = &classes->cursor;
    if (cursor->rest.size == 0) {
        return false;
    }
    classes->index++;
    classes->one.spec = SPAN_NONE;
    classes->one.scope = read_text(cursor);
    classes->one.spec_digest = read_text(cursor);
    classes->one.tags = (struct text_list){ classes->tags, cursor_u8(cursor) };
    cursor->failed |=
        classes->one.tags.count > LIST_COUNT_MAX || classes->index == PROVIDER_CLASSES_MAX;
    for (uint32_t i = 0; !cursor->failed && i < classes->one.tags.count; i++) {
        classes->tags[i] = read_text(cursor);
    }
    return !cursor->failed;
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

size_t
provider_class_size(const struct advertisement *one)
{
    size_t size = 2 * sizeof(uint16_t) + scope_of(one).size + one->spec_digest.size + 1;
    for (uint32_t i = 0; i < one->tags.count; i++) {
        size += sizeof(uint16_t) + one->tags.items[i].size;
    }
    return size;
}

static uint8_t *
write_text(uint8_t *out, struct span text)
{
    CHECK(text.size <= UINT16_MAX);
    *out++ = (uint8_t)(text.size >> 8);
    *out++ = (uint8_t)text.size;
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    return out + text.size;
}

bool
provider_classes_encode(const struct advertisement *const *classes, uint32_t count,
    struct arena *arena, struct span *list)
{
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        size += provider_class_size(classes[i]);
    }
    uint8_t *out = count == 0 ? NULL : arena_take_raw(arena, size);
    *list = out == NULL ? SPAN_NONE : span_from(out, size);
    for (uint32_t i = 0; out != NULL && i < count; i++) {
        out = write_text(out, scope_of(classes[i]));
        out = write_text(out, classes[i]->spec_digest);
        *out++ = (uint8_t)classes[i]->tags.count;
        for (uint32_t tag = 0; tag < classes[i]->tags.count; tag++) {
            out = write_text(out, classes[i]->tags.items[tag]);
        }
    }
    return list->size == size;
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
