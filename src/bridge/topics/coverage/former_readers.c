/* SPDX-License-Identifier: Apache-2.0 */
/* former_readers.c - see former_readers.h. */
#include "bridge/topics/coverage/former_readers.h"

#include "base/minmax.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/rules/topic_filter.h"

struct former_reader {
    uint8_t entry[LINK_FILTER_ENTRY_SIZE];
    struct instant awaited_since; /* INSTANT_NEVER: no publication has held up others */
    struct instant returned_at;   /* INSTANT_NEVER: no reader has come since then */
};

void
former_readers_destroy(struct former_readers *readers, struct mem *mem)
{
    mem_give(mem, readers->items, readers->capacity * sizeof(*readers->items));
    *readers = (struct former_readers){ .items = NULL };
}

/* false: the table is at its limit, or there is no memory. */
static bool
grow(struct former_readers *readers, struct mem *mem)
{
    struct former_readers larger = { .count = readers->count,
        .capacity = readers->capacity == 0 ? 4 : 2 * readers->capacity };
    if (larger.capacity <= FORMER_READERS_MAX) {
        larger.items = mem_take(mem, larger.capacity * sizeof(*larger.items));
    }
    if (larger.items == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < readers->count; i++) {
        larger.items[i] = readers->items[i];
    }
    former_readers_destroy(readers, mem);
    *readers = larger;
    return true;
}

static void
add_entry(struct former_readers *readers, struct mem *mem, const uint8_t *entry)
{
    uint32_t replaced = 0;
    while (replaced < readers->count &&
           memcmp(readers->items[replaced].entry, entry, LINK_FILTER_ENTRY_SIZE) != 0) {
        replaced++;
    }
    if (replaced == readers->capacity && !grow(readers, mem)) {
        replaced = 0;
    }
    if (replaced < readers->count) {
        readers->count--;
        memmove(&readers->items[replaced], &readers->items[replaced + 1],
            (readers->count - replaced) * sizeof(*readers->items));
    }
    if (readers->count < readers->capacity) {
        struct former_reader *added = &readers->items[readers->count++];
        memcpy(added->entry, entry, sizeof(added->entry));
        added->awaited_since = added->returned_at = INSTANT_NEVER;
    }
}

void
former_readers_add_filter(struct former_readers *readers, struct mem *mem, struct span filter)
{
    for (size_t at = 0; at + LINK_FILTER_ENTRY_SIZE <= filter.size; at += LINK_FILTER_ENTRY_SIZE) {
        add_entry(readers, mem, &filter.data[at]);
    }
}

void
former_readers_add_pattern(struct former_readers *readers, struct mem *mem, struct span pattern)
{
    struct topic_filter memory;
    add_entry(readers, mem, topic_filter_encode(&(struct text_list){ &pattern, 1 }, &memory).data);
}

void
former_readers_encode(const struct former_readers *readers, struct instant now, struct buf *filter)
{
    for (uint32_t i = 0; i < readers->count; i++) {
        const struct former_reader *reader = &readers->items[i];
        if (instant_between(reader->awaited_since, now) < ABSENCE_MAX_NS) {
            buf_add(filter, span_from(reader->entry, sizeof(reader->entry)));
        }
    }
}

static bool
has_read(const struct former_reader *reader, struct span topic)
{
    return topic_filter_passes(span_from(reader->entry, sizeof(reader->entry)), topic);
}

enum reader_absence
former_readers_await(
    struct former_readers *readers, const struct unread_publication *unread, struct instant now)
{
    uint64_t waited_ns = UINT64_MAX;
    for (uint32_t i = 0; i < readers->count; i++) {
        struct former_reader *reader = &readers->items[i];
        if (has_read(reader, unread->topic)) {
            reader->awaited_since =
                instant_earlier(reader->awaited_since, unread->holds_others ? now : INSTANT_NEVER);
            waited_ns = min_u64(waited_ns, instant_between(reader->awaited_since, now));
        }
    }
    if (waited_ns >= unread->age_max_ns) {
        return READER_UNKNOWN;
    }
    /* The publications behind this one need the last quarter of their time to leave. */
    return waited_ns < min_u64(ABSENCE_MAX_NS, unread->age_max_ns / 2) &&
                   unread->age_ns < unread->age_max_ns / 4 * 3
               ? READER_AWAITED
               : READER_OVERDUE;
}

bool
former_readers_await_further(struct former_readers *readers, struct span topic, struct instant now)
{
    bool waits = false;
    for (uint32_t i = 0; i < readers->count; i++) {
        struct former_reader *reader = &readers->items[i];
        if (instant_reached(reader->awaited_since, now) &&
            instant_between(reader->awaited_since, now) < ABSENCE_MAX_NS + SUBSCRIBERS_WAIT_NS &&
            instant_between(reader->returned_at, now) < SUBSCRIBERS_WAIT_NS &&
            has_read(reader, topic)) {
            reader->returned_at = instant_earlier(reader->returned_at, now);
            waits = true;
        }
    }
    return waits;
}
