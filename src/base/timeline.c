/* SPDX-License-Identifier: Apache-2.0 */
/* timeline.c - see timeline.h. */
#include "base/timeline.h"

#include "base/heap.h"

#define SLOTS_MIN ((size_t)16)

/*
 * heap_node.place is IN_TIMELINE and the number of the place. That counts up, and starts again when the ring is empty: no
 * process lives long enough for it to reach the flag.
 */
#define IN_TIMELINE (~(SIZE_MAX >> 1))

bool
timeline_has(const struct heap_node *node)
{
    return (node->place & IN_TIMELINE) != 0;
}

static struct heap_node **
slot(const struct timeline *timeline, size_t place)
{
    return &timeline->slots[place & (timeline->room - 1)];
}

bool
timeline_takes(const struct timeline *timeline, int64_t at)
{
    return timeline->count == 0 || (*slot(timeline, timeline->end - 1))->at <= at;
}

static void
close_gaps(struct timeline *timeline)
{
    size_t end = timeline->first;
    for (size_t place = timeline->first; place < timeline->end; place++) {
        struct heap_node *node = *slot(timeline, place);
        if (node != NULL) {
            node->place = IN_TIMELINE | end;
            *slot(timeline, end++) = node;
        }
    }
    timeline->end = end;
    CHECK(timeline->end - timeline->first == timeline->count);
}

/* false: no memory, nothing changed. `room` is enough for what is between the first place and the end. */
static bool
resize(struct timeline *timeline, struct mem *mem, size_t room)
{
    struct heap_node **slots = mem_take(mem, room * sizeof(struct heap_node *));
    if (slots == NULL) {
        return false;
    }
    for (size_t place = timeline->first; place < timeline->end; place++) {
        slots[place & (room - 1)] = *slot(timeline, place);
    }
    mem_give(mem, timeline->slots, timeline->room * sizeof(struct heap_node *));
    timeline->slots = slots;
    timeline->room = room;
    return true;
}

/* For one more. The ring is full, gaps included. Only without any gap may memory be missing. */
static bool
make_room(struct timeline *timeline, struct mem *mem)
{
    size_t room = timeline->room;
    if (timeline->count >= room / 2 && resize(timeline, mem, room == 0 ? SLOTS_MIN : room * 2)) {
        return true;
    }
    close_gaps(timeline);
    return timeline->count < room;
}

bool
timeline_append(struct timeline *timeline, struct mem *mem, struct heap_node *node, int64_t at)
{
    CHECK(node->place == 0);
    CHECK(timeline_takes(timeline, at));
    if (timeline->end - timeline->first == timeline->room && !make_room(timeline, mem)) {
        return false;
    }
    node->at = at;
    node->place = IN_TIMELINE | timeline->end;
    *slot(timeline, timeline->end++) = node;
    timeline->count++;
    return true;
}

bool
timeline_insert(struct timeline *timeline, struct heap_node *node, int64_t at)
{
    CHECK(node->place == 0);
    if (timeline->count == timeline->room) {
        return false;
    }
    close_gaps(timeline);
    size_t place = timeline->end++;
    for (; place > timeline->first && (*slot(timeline, place - 1))->at > at; place--) {
        struct heap_node *later = *slot(timeline, place - 1);
        later->place = IN_TIMELINE | place;
        *slot(timeline, place) = later;
    }
    node->at = at;
    node->place = IN_TIMELINE | place;
    *slot(timeline, place) = node;
    timeline->count++;
    return true;
}

void
timeline_remove(struct timeline *timeline, struct mem *mem, struct heap_node *node)
{
    size_t place = node->place & ~IN_TIMELINE;
    CHECK(place >= timeline->first);
    CHECK(place < timeline->end);
    CHECK(*slot(timeline, place) == node);
    *slot(timeline, place) = NULL;
    node->place = 0;
    timeline->count--;
    if (timeline->count == 0) {
        timeline->first = timeline->end = 0;
    } else {
        while (*slot(timeline, timeline->first) == NULL) {
            timeline->first++;
        }
        while (*slot(timeline, timeline->end - 1) == NULL) {
            timeline->end--;
        }
    }
    /* Half of it when a quarter would do: what a flood needed is not needed for ever. Without memory it stays. */
    if (timeline->room > SLOTS_MIN && timeline->count < timeline->room / 4) {
        close_gaps(timeline);
        (void)resize(timeline, mem, timeline->room / 2);
    }
}

struct heap_node *
timeline_first(const struct timeline *timeline)
{
    return timeline->count == 0 ? NULL : *slot(timeline, timeline->first);
}

void
timeline_destroy(struct timeline *timeline, struct mem *mem)
{
    mem_give(mem, timeline->slots, timeline->room * sizeof(struct heap_node *));
}
