/* SPDX-License-Identifier: Apache-2.0 */
/* heap.c - a binary heap in an array, beside the timeline. The node at index i is not after those at 2i + 1 and 2i + 2. */
#include "base/heap.h"

#define HEAP_ROOM_MIN ((size_t)16)

void
heap_init(struct heap *heap, struct mem *mem)
{
    *heap = (struct heap){ .mem = mem };
}

void
heap_destroy(struct heap *heap)
{
    timeline_destroy(&heap->timeline, heap->mem);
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
    struct heap_node *first = timeline_first(&heap->timeline);
    bool other = heap->node_count > 0 && (first == NULL || heap->nodes[0]->at < first->at);
    return other ? heap->nodes[0] : first;
}

size_t
heap_count(const struct heap *heap)
{
    return heap->timeline.count + heap->node_count;
}
