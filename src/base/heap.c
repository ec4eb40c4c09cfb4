/* SPDX-License-Identifier: Apache-2.0 */
/*
 * heap.c - a timeline for nodes that come in order, and a binary heap in an array for the others: there, the node at index
 * i is not after those at 2i + 1 and 2i + 2.
 */
#include "base/heap.h"

#define HEAP_ROOM_MIN ((size_t)16)

/* ---- The timeline ---- */

/*
 * heap_node.place is IN_TIMELINE and the number of the place. That counts up, and starts again when the ring is empty: no
 * process lives long enough for it to reach the flag.
 */
#define IN_TIMELINE (~(SIZE_MAX >> 1))

/* Whether the node is in a timeline, not in a binary heap or nowhere. */
static bool
timeline_has(const struct heap_node *node)
{
    return (node->place & IN_TIMELINE) != 0;
}

static struct heap_node **
slot(const struct timeline *timeline, size_t place)
{
    return &timeline->slots[place & (timeline->room - 1)];
}

/* Whether something due at `at` may be appended: nothing in it is due later. */
static bool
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
    if (timeline->count >= room / 2 &&
        resize(timeline, mem, room == 0 ? HEAP_ROOM_MIN : room * 2)) {
        return true;
    }
    close_gaps(timeline);
    return timeline->count < room;
}

/* false: no memory, nothing changed. After a removal there is room for one. */
static bool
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

/* At the place where it belongs, in O(n) and without memory, for when there is none. false: there is no room. */
static bool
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

static void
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
    if (timeline->room > HEAP_ROOM_MIN && timeline->count < timeline->room / 4) {
        close_gaps(timeline);
        (void)resize(timeline, mem, timeline->room / 2);
    }
}

/* ---- The heap ---- */

void
heap_init(struct heap *heap, struct mem *mem)
{
    *heap = (struct heap){ .mem = mem };
}

void
heap_destroy(struct heap *heap)
{
    mem_give(heap->mem, heap->timeline.slots, heap->timeline.room * sizeof(struct heap_node *));
    mem_give(heap->mem, heap->nodes, heap->room * sizeof(struct heap_node *));
    heap_init(heap, heap->mem);
}

static void
put(struct heap *heap, size_t index, struct heap_node *node)
{
    heap->nodes[index] = node;
    node->place = index + 1;
}

static void
move_up(struct heap *heap, size_t index)
{
    struct heap_node *node = heap->nodes[index];
    while (index > 0 && node->at < heap->nodes[(index - 1) / 2]->at) {
        put(heap, index, heap->nodes[(index - 1) / 2]);
        index = (index - 1) / 2;
    }
    put(heap, index, node);
}

static void
move_down(struct heap *heap, size_t index)
{
    struct heap_node *node = heap->nodes[index];
    for (;;) {
        size_t child = 2 * index + 1;
        if (child + 1 < heap->node_count && heap->nodes[child + 1]->at < heap->nodes[child]->at) {
            child++;
        }
        if (child >= heap->node_count || heap->nodes[child]->at >= node->at) {
            break;
        }
        put(heap, index, heap->nodes[child]);
        index = child;
    }
    put(heap, index, node);
}

/* false: no memory, nothing changed. */
static bool
resize_nodes(struct heap *heap, size_t room)
{
    struct heap_node **nodes = mem_resize(heap->mem, heap->nodes,
        heap->room * sizeof(struct heap_node *), room * sizeof(struct heap_node *));
    if (nodes != NULL) {
        heap->nodes = nodes;
        heap->room = room;
    }
    return nodes != NULL;
}

static bool
grow(struct heap *heap)
{
    size_t old_size = heap->room * sizeof(struct heap_node *);
    size_t need = heap->room < HEAP_ROOM_MIN ? HEAP_ROOM_MIN : heap->room + 1;
    size_t size = mem_size_for(heap->mem, old_size, need * sizeof(struct heap_node *), SIZE_MAX);
    return resize_nodes(heap, size / sizeof(struct heap_node *));
}

static void
set_in_heap(struct heap *heap, struct heap_node *node, int64_t at)
{
    if (node->place == 0) {
        put(heap, heap->node_count++, node);
    }
    CHECK(node->place <= heap->node_count);
    CHECK(heap->nodes[node->place - 1] == node);
    node->at = at;
    move_up(heap, node->place - 1);
    move_down(heap, node->place - 1);
}

bool
heap_set(struct heap *heap, struct heap_node *node, int64_t at)
{
    if (timeline_has(node)) {
        timeline_remove(&heap->timeline, heap->mem, node);
    }
    if (node->place == 0 && timeline_takes(&heap->timeline, at)) {
        return timeline_append(&heap->timeline, heap->mem, node, at);
    }
    if (node->place == 0 && heap->node_count == heap->room && !grow(heap)) {
        return timeline_insert(&heap->timeline, node, at);
    }
    set_in_heap(heap, node, at);
    return true;
}

void
heap_move(struct heap *heap, struct heap_node *node, int64_t at)
{
    bool moved = heap_set(heap, node, at);
    CHECK(moved);
}

void
heap_remove(struct heap *heap, struct heap_node *node)
{
    if (node->place == 0) {
        return;
    }
    if (timeline_has(node)) {
        timeline_remove(&heap->timeline, heap->mem, node);
        return;
    }
    CHECK(node->place <= heap->node_count);
    CHECK(heap->nodes[node->place - 1] == node);
    size_t index = node->place - 1;
    struct heap_node *last = heap->nodes[--heap->node_count];
    node->place = 0;
    if (last != node) {
        put(heap, index, last);
        move_up(heap, index);
        move_down(heap, last->place - 1);
    }
    /* Give back half when a quarter would do: what a flood needed is not needed for ever. */
    if (heap->room / 2 >= HEAP_ROOM_MIN && heap->node_count <= heap->room / 4) {
        (void)resize_nodes(heap, heap->room / 2);
    }
}

struct heap_node *
heap_first(const struct heap *heap)
{
    const struct timeline *timeline = &heap->timeline;
    struct heap_node *first = timeline->count == 0 ? NULL : *slot(timeline, timeline->first);
    bool other = heap->node_count > 0 && (first == NULL || heap->nodes[0]->at < first->at);
    return other ? heap->nodes[0] : first;
}

size_t
heap_count(const struct heap *heap)
{
    return heap->timeline.count + heap->node_count;
}
