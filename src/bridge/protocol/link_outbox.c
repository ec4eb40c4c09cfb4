/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_outbox.c - a queue of frames in chunks: many small frames cost few allocations, and a chunk goes whole.
 */
#include "bridge/protocol/link_outbox.h"

#define CHUNK_SIZE ((size_t)64 * 1024)
/* With its headers, the smallest block of an arena. Larger frames get a chunk each. */
#define SMALL_CHUNK_SIZE (ARENA_BLOCK_SIZE - 256)

struct chunk {
    struct list in_chunks;
    struct arena arena; /* holds this chunk alone */
    size_t room;        /* of data */
    size_t used;
    size_t frame_count;
    size_t frames_size;
    uint64_t data[];
};

static struct chunk *
chunk_of(const struct list *link)
{
    return CONTAINER_OF(link, struct chunk, in_chunks);
}

void
link_outbox_init(struct link_outbox *outbox, struct mem *mem)
{
    *outbox = (struct link_outbox){ .mem = mem };
    list_init(&outbox->chunks);
}

void
link_outbox_reset(struct link_outbox *outbox, struct arena *step)
{
    LIST_EACH (struct chunk, chunk, &outbox->chunks, in_chunks) {
        arena_adopt(step, &chunk->arena);
    }
    link_outbox_init(outbox, outbox->mem);
}

static void
free_chunk(struct chunk *chunk)
{
    struct arena arena = chunk->arena;
    list_remove(&chunk->in_chunks);
    arena_destroy(&arena);
}

void
link_outbox_trim(struct link_outbox *outbox)
{
    if (outbox->oldest == NULL && !list_empty(&outbox->chunks)) {
        free_chunk(chunk_of(outbox->chunks.next));
    }
}

static struct chunk *
chunk_for(struct link_outbox *outbox, size_t size)
{
    struct chunk *last = list_empty(&outbox->chunks) ? NULL : chunk_of(outbox->chunks.prev);
    if (last != NULL && size <= last->room - last->used) {
        return last;
    }
    /* A large chunk would stay mostly empty on a link with little in flight, and a hub has many of those. */
    size_t room = outbox->size < CHUNK_SIZE / 2 ? SMALL_CHUNK_SIZE : CHUNK_SIZE;
    room = size > SMALL_CHUNK_SIZE ? size : room;
    struct arena arena;
    arena_init(&arena, outbox->mem);
    struct chunk *chunk = arena_take_raw(&arena, sizeof(*chunk) + room);
    if (chunk == NULL) {
        return NULL;
    }
    if (last != NULL && last->frame_count == 0) {
        free_chunk(last); /* no chunk before the last is empty */
    }
    *chunk = (struct chunk){ .arena = arena, .room = room };
    list_push(&outbox->chunks, &chunk->in_chunks);
    return chunk;
}

uint8_t *
link_outbox_add(struct link_outbox *outbox, size_t size, struct instant deadline)
{
    size_t align = sizeof(uint64_t) - 1;
    size_t needed = (sizeof(struct link_kept) + size + align) & ~align;
    struct chunk *chunk = chunk_for(outbox, needed);
    if (chunk == NULL) {
        return NULL;
    }
    struct link_kept *kept = (struct link_kept *)&chunk->data[chunk->used / sizeof(uint64_t)];
    *kept = (struct link_kept){ .deadline = deadline, .size = size };
    chunk->used += needed;
    chunk->frame_count++;
    chunk->frames_size += size;
    if (outbox->oldest == NULL) {
        outbox->oldest = kept;
    } else {
        outbox->newest->next = kept;
    }
    outbox->newest = kept;
    outbox->unsent = outbox->unsent != NULL ? outbox->unsent : kept;
    outbox->size += size;
    outbox->added++;
    return kept->frame;
}

struct link_kept *
link_outbox_take(struct link_outbox *outbox)
{
    struct link_kept *kept = outbox->unsent;
    outbox->unsent = kept->next;
    outbox->in_flight += kept->size;
    return kept;
}

void
link_outbox_rewind(struct link_outbox *outbox)
{
    outbox->unsent = outbox->oldest;
    outbox->in_flight = 0;
}

/* The last chunk stays: the next frame goes there. */
static void
drop_oldest(struct link_outbox *outbox)
{
    struct link_kept *kept = outbox->oldest;
    struct chunk *chunk = chunk_of(outbox->chunks.next);
    if (outbox->unsent == kept) {
        outbox->unsent = kept->next;
    } else {
        outbox->in_flight -= kept->size;
    }
    outbox->oldest = kept->next;
    outbox->size -= kept->size;
    chunk->frames_size -= kept->size;
    if (--chunk->frame_count > 0) {
        return;
    }
    if (outbox->oldest != NULL || chunk->room > CHUNK_SIZE) {
        free_chunk(chunk);
    } else {
        chunk->used = 0;
    }
}

void
link_outbox_acknowledge(struct link_outbox *outbox, uint64_t number)
{
    CHECK(number >= outbox->acked);
    CHECK(number <= outbox->added);
    /* Whole chunks go without a look at their frames, which have left the cache by now. */
    while (outbox->unsent == NULL && outbox->chunks.next != outbox->chunks.prev &&
           chunk_of(outbox->chunks.next)->frame_count <= number - outbox->acked) {
        struct chunk *chunk = chunk_of(outbox->chunks.next);
        outbox->acked += chunk->frame_count;
        outbox->size -= chunk->frames_size;
        outbox->in_flight -= chunk->frames_size;
        outbox->oldest = (struct link_kept *)chunk_of(chunk->in_chunks.next)->data;
        free_chunk(chunk);
    }
    for (; outbox->acked < number; outbox->acked++) {
        drop_oldest(outbox);
    }
}
