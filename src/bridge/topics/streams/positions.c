/* SPDX-License-Identifier: Apache-2.0 */
/* positions.c - see positions.h. */
#include "bridge/topics/streams/positions.h"

#include "base/minmax.h"
#include "core/limits.h"

void
positions_destroy(struct positions *positions, struct mem *mem)
{
    mem_give(mem, positions->items, positions->capacity * sizeof(*positions->items));
    *positions = (struct positions){ .items = NULL };
}

/* false: no memory. */
static bool
reserve(struct positions *positions, struct mem *mem, uint32_t count)
{
    if (count <= positions->capacity) {
        return true;
    }
    uint32_t capacity = count + count / 2;
    struct link_position *items = mem_resize(
        mem, positions->items, positions->capacity * sizeof(*items), capacity * sizeof(*items));
    if (items != NULL) {
        positions->items = items;
        positions->capacity = capacity;
    }
    return items != NULL;
}

bool
positions_assign(
    struct positions *positions, struct mem *mem, const struct link_position *items, uint32_t count)
{
    if (!reserve(positions, mem, count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        positions->items[i] = items[i];
    }
    positions->count = count;
    return true;
}

uint32_t
positions_seek(const struct positions *positions, uint64_t source, uint64_t stream)
{
    const struct link_position key = { .source = source, .stream = stream };
    uint32_t low = 0;
    uint32_t high = positions->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (link_position_sorts_before(&positions->items[middle], &key)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void
remove_at(struct positions *positions, uint32_t index)
{
    positions->count--;
    memmove(&positions->items[index], &positions->items[index + 1],
        (positions->count - index) * sizeof(*positions->items));
}

static void
remove_oldest(struct positions *positions)
{
    uint32_t oldest = 0;
    for (uint32_t i = 1; i < positions->count; i++) {
        oldest = positions->items[i].stamp < positions->items[oldest].stamp ? i : oldest;
    }
    remove_at(positions, oldest);
}

/* The position at `index` is for all streams. A newer one stays, since its publication has overtaken this one. */
static void
remove_covered(struct positions *positions, uint32_t index)
{
    const struct link_position all = positions->items[index];
    uint32_t next = index + 1;
    while (next < positions->count && positions->items[next].source == all.source) {
        if (positions->items[next].stamp <= all.stamp &&
            !link_position_is_kept(&positions->items[next])) {
            remove_at(positions, next);
        } else {
            next++;
        }
    }
}

bool
positions_advance(
    struct positions *positions, struct mem *mem, const struct link_position *position)
{
    uint32_t index = positions_seek(positions, position->source, position->stream);
    if (index == positions->count ||
        link_position_sorts_before(position, &positions->items[index])) {
        if (positions->count == LINK_POSITIONS_MAX) {
            remove_oldest(positions);
            index = positions_seek(positions, position->source, position->stream);
        } else if (!reserve(positions, mem, positions->count + 1)) {
            return false;
        }
        memmove(&positions->items[index + 1], &positions->items[index],
            (positions->count - index) * sizeof(*positions->items));
        positions->count++;
    }
    positions->items[index] = *position;
    if (position->stream == LINK_ALL_STREAMS) {
        remove_covered(positions, index);
    }
    return true;
}

uint64_t
positions_sent_until(const struct positions *positions)
{
    uint64_t newest = 0;
    for (uint32_t i = 0; i < positions->count; i++) {
        const struct link_position *position = &positions->items[i];
        /* Beside the position of one stream, the other streams may be behind by the log's whole time. */
        uint64_t lag_ns = position->stream == LINK_ALL_STREAMS
                              ? 0
                              : min_u64(position->stamp, PUBLICATION_WAIT_MAX_NS);
        newest =
            link_position_is_kept(position) ? newest : max_u64(newest, position->stamp - lag_ns);
    }
    return newest;
}

void
positions_prune(struct positions *positions, uint64_t stamp, uint64_t age_ns)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < positions->count; i++) {
        if (stamp - min_u64(stamp, positions->items[i].stamp) <= age_ns ||
            link_position_is_kept(&positions->items[i])) {
            positions->items[kept++] = positions->items[i];
        }
    }
    positions->count = kept;
}
