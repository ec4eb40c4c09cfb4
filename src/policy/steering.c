/* SPDX-License-Identifier: Apache-2.0 */
/* steering.c - see steering.h. */
#include "policy/steering.h"

#include "base/buf.h"
#include "base/cursor.h"
#include "policy/policy.h"

/* A trail is a u8 count, and so many entries: place u8, weight u16, rule u16 and preference u32. */
constexpr size_t ENTRY_SIZE = 9;
constexpr uint16_t NO_WEIGHT = UINT16_MAX;

static struct span
read_trail(struct cursor *cursor)
{
    return cursor_bytes(cursor, cursor_u8(cursor) * ENTRY_SIZE);
}

static struct steering_keys
read_entry(struct cursor *trail, uint32_t *place)
{
    *place = cursor_u8(trail);
    const uint16_t weight = cursor_u16(trail);
    const uint16_t rule = cursor_u16(trail);
    return (struct steering_keys){
        .preference = cursor_u32(trail),
        .weight = weight == NO_WEIGHT ? POLICY_WEIGHT_DEFAULT : weight,
        .rule = rule,
        .has_weight = weight != NO_WEIGHT,
    };
}

bool
steering_is_valid(struct span steering, uint32_t path_count)
{
    struct cursor cursor = cursor_over(steering);
    while (cursor.rest.size > 0 && !cursor.failed) {
        uint32_t before = path_count;
        for (struct cursor trail = cursor_over(read_trail(&cursor)); trail.rest.size > 0;) {
            uint32_t place;
            (void)read_entry(&trail, &place);
            cursor.failed |= place == 0 || place >= before;
            before = place;
        }
    }
    return !cursor.failed && steering.size <= STEERING_SIZE_MAX;
}

struct span
steering_take_trail(struct span *steering)
{
    struct cursor cursor = cursor_over(*steering);
    const struct span trail = steering->size == 0 ? SPAN_NONE : read_trail(&cursor);
    *steering = cursor.rest;
    return trail;
}

struct steering_keys
steering_keys_at(struct span trail, uint32_t place)
{
    for (struct cursor cursor = cursor_over(trail); cursor.rest.size >= ENTRY_SIZE;) {
        uint32_t its_place;
        const struct steering_keys keys = read_entry(&cursor, &its_place);
        if (its_place == place) {
            return keys;
        }
    }
    return (struct steering_keys){
        .preference = ADVERTISEMENT_PREFERENCE_DEFAULT,
        .weight = POLICY_WEIGHT_DEFAULT,
        .rule = STEERING_NO_RULE,
    };
}

static bool
has_entry(struct span trail, bool (*passes)(struct steering_keys keys))
{
    bool is_found = false;
    for (struct cursor cursor = cursor_over(trail); !is_found && cursor.rest.size > 0;) {
        uint32_t place;
        is_found = passes(read_entry(&cursor, &place));
    }
    return is_found;
}

static bool
is_set(struct steering_keys keys)
{
    return keys.has_weight || keys.preference != ADVERTISEMENT_PREFERENCE_DEFAULT;
}

static bool
has_no_weight(struct steering_keys keys)
{
    return keys.weight == 0;
}

bool
steering_has_keys(struct span steering)
{
    bool has_keys = false;
    while (!has_keys && steering.size > 0) {
        has_keys = has_entry(steering_take_trail(&steering), is_set);
    }
    return has_keys;
}

bool
steering_holds_back(struct span steering)
{
    bool holds_back = steering.size > 0;
    while (holds_back && steering.size > 0) {
        holds_back = has_entry(steering_take_trail(&steering), has_no_weight);
    }
    return holds_back;
}

/* With its one trail written out. */
static struct span
spelled_out(struct span steering)
{
    static const uint8_t no_entries = 0;
    return steering.size > 0 ? steering : span_from(&no_entries, 1);
}

struct span
steering_add(struct span steering, uint32_t place, struct steering_keys keys, struct arena *arena)
{
    const uint16_t weight = keys.has_weight ? keys.weight : NO_WEIGHT;
    uint8_t room[STEERING_SIZE_MAX];
    struct buf out = buf_over(room, sizeof(room));
    for (struct span rest = spelled_out(steering); rest.size > 0;) {
        const struct span trail = steering_take_trail(&rest);
        buf_add_u8(&out, (uint8_t)(trail.size / ENTRY_SIZE + 1));
        buf_add_u8(&out, (uint8_t)place);
        buf_add_u16(&out, weight);
        buf_add_u16(&out, keys.rule);
        buf_add_u32(&out, keys.preference);
        buf_add(&out, trail);
    }
    return out.overflowed ? steering_add(SPAN_NONE, place, keys, arena)
                          : arena_copy(arena, buf_span(&out));
}

struct span
steering_join(struct span first, struct span second, struct arena *arena)
{
    if (span_equal(first, second)) {
        return first;
    }
    const struct span both = ARENA_JOIN(arena, spelled_out(first), spelled_out(second));
    return both.size > 0 && both.size <= STEERING_SIZE_MAX ? both : first;
}
