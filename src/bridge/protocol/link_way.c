/* SPDX-License-Identifier: Apache-2.0 */
/* link_way.c - see link_way.h. */
#include "bridge/protocol/link_way.h"

#include "base/cursor.h"
#include "bridge/protocol/link_field.h"

#define WAY_HEAD_SIZE ((size_t)3)

/* ---- Ways ---- */

size_t
link_way_size(const struct link_way *way)
{
    return WAY_HEAD_SIZE + sizeof(uint16_t) * (way->path.count + way->avoid.count) +
           text_list_text_size(&way->path) + text_list_text_size(&way->avoid);
}

static uint8_t *
store_names(uint8_t *place, const struct text_list *names)
{
    for (uint32_t i = 0; i < names->count; i++) {
        const struct span name = names->items[i];
        CHECK(name.size > 0 && name.size <= NAME_SIZE_MAX);
        place = buf_store(place, name.size, sizeof(uint16_t));
        memcpy(place, name.data, name.size);
        place += name.size;
    }
    return place;
}

uint8_t *
link_way_store(uint8_t *place, const struct link_way *way)
{
    CHECK(way->path.count <= PATH_COUNT_MAX && way->avoid.count <= LINK_CALL_AVOID_MAX);
    place[0] = way->hops_left;
    place[1] = (uint8_t)way->path.count;
    place[2] = (uint8_t)way->avoid.count;
    return store_names(store_names(place + WAY_HEAD_SIZE, &way->path), &way->avoid);
}

void
link_way_encode(struct buf *out, const struct link_way *way)
{
    uint8_t *place = buf_reserve(out, link_way_size(way));
    if (place != NULL) {
        buf_commit(out, (size_t)(link_way_store(place, way) - place));
    }
}

static struct text_list
read_names(struct cursor *cursor, struct span *names, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        names[i] = cursor_bytes(cursor, cursor_u16(cursor));
    }
    return (struct text_list){ names, count };
}

bool
link_way_next(struct span *bytes, struct link_way_names *names, struct link_way *way)
{
    struct cursor cursor = cursor_over(*bytes);
    uint8_t hops_left = cursor_u8(&cursor);
    uint8_t path_count = cursor_u8(&cursor);
    uint8_t avoid_count = cursor_u8(&cursor);
    if (cursor.failed || path_count > PATH_COUNT_MAX || avoid_count > LINK_CALL_AVOID_MAX) {
        return false;
    }
    way->hops_left = hops_left;
    way->path = read_names(&cursor, names->path, path_count);
    way->avoid = read_names(&cursor, names->avoid, avoid_count);
    *bytes = cursor.failed ? *bytes : cursor.rest;
    return !cursor.failed;
}

static enum link_result
check_names(const struct text_list *names)
{
    enum link_result result = LINK_OK;
    for (uint32_t i = 0; i < names->count && result == LINK_OK; i++) {
        result = link_check_text(names->items[i], LINK_TEXT_NOT_EMPTY);
    }
    return result;
}

enum link_result
link_ways_check(struct span bytes)
{
    struct link_way_names names;
    struct link_way way;
    enum link_result result = bytes.size > LINK_WAYS_SIZE_MAX ? LINK_TOO_LARGE : LINK_OK;
    for (uint32_t count = 0; bytes.size > 0 && result == LINK_OK; count++) {
        if (count == LINK_ORIGINS_MAX) {
            return LINK_TOO_LARGE;
        }
        if (!link_way_next(&bytes, &names, &way)) {
            return LINK_BAD_FIELD;
        }
        result = check_names(&way.path);
        result = result == LINK_OK ? check_names(&way.avoid) : result;
    }
    return result;
}

/* ---- The origins of a checkpoint ---- */

uint64_t
link_origin_id(struct span federation)
{
    return hash_bytes(&(struct hash_key){ .k0 = 0 }, federation) | 1;
}

struct link_origin
link_origins_at(struct span origins, uint32_t index)
{
    struct cursor cursor =
        cursor_over(span_part(origins, index * LINK_ORIGIN_SIZE, LINK_ORIGIN_SIZE));
    struct link_origin origin = { .id = cursor_u64(&cursor) };
    uint8_t use = cursor_u8(&cursor);
    origin.use = use <= LINK_ORIGIN_STANDBY ? (enum link_origin_use)use : LINK_ORIGIN_UNLISTED;
    origin.distance = cursor_u8(&cursor);
    origin.stamp = cursor_u64(&cursor);
    return origin;
}

struct link_origin
link_origins_find(struct span origins, uint64_t id)
{
    uint32_t low = 0;
    uint32_t high = link_origins_count(origins);
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const struct link_origin origin = link_origins_at(origins, middle);
        if (origin.id == id) {
            return origin;
        }
        low = origin.id < id ? middle + 1 : low;
        high = origin.id < id ? high : middle;
    }
    return (struct link_origin){ .id = id };
}

void
link_origin_encode(struct buf *out, struct link_origin origin)
{
    buf_add_u64(out, origin.id);
    buf_add_u8(out, (uint8_t)origin.use);
    buf_add_u8(out, origin.distance);
    buf_add_u64(out, origin.stamp);
}

enum link_result
link_origins_check(struct span origins, uint32_t count_max)
{
    uint64_t last_id = 0;
    if (origins.size > count_max * LINK_ORIGIN_SIZE) {
        return LINK_TOO_LARGE;
    }
    for (uint32_t i = 0; i < link_origins_count(origins); i++) {
        const struct link_origin origin = link_origins_at(origins, i);
        if (origin.id <= last_id || origin.use == LINK_ORIGIN_UNLISTED ||
            origin.distance > LINK_DISTANCE_NONE) {
            return LINK_BAD_FIELD;
        }
        last_id = origin.id;
    }
    return origins.size % LINK_ORIGIN_SIZE == 0 ? LINK_OK : LINK_BAD_FIELD;
}
