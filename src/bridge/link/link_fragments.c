/* SPDX-License-Identifier: Apache-2.0 */
/* link_fragments.c - see link_fragments.h. */
#include "bridge/link/link_fragments.h"

#include "base/cursor.h"

/* Beyond this, frames wait in the transport, which reports congestion and bounds a slow reader. */
#define WAITING_SIZE_MAX LINK_FRAME_SIZE_MAX

/* Lives in its own arena, so that the step which sends it can take it over. */
struct fragment {
    struct list in_waiting;
    struct arena arena;
    size_t size;
    uint8_t frame[];
};

void
link_fragments_init(struct link_fragments *fragments, struct mem *mem)
{
    *fragments = (struct link_fragments){ .missing = 0 };
    list_init(&fragments->waiting);
    arena_init(&fragments->arena, mem);
}

static struct fragment *
take_out(struct link_fragments *fragments, struct list *at)
{
    struct fragment *fragment = CONTAINER_OF(at, struct fragment, in_waiting);
    list_remove(at);
    fragments->waiting_size -= fragment->size;
    return fragment;
}

static void
drop_behind(struct link_fragments *fragments, const struct list *last)
{
    while (fragments->waiting.prev != last) {
        struct arena arena = take_out(fragments, fragments->waiting.prev)->arena;
        arena_destroy(&arena);
    }
}

void
link_fragments_reset(struct link_fragments *fragments)
{
    drop_behind(fragments, &fragments->waiting);
    arena_destroy(&fragments->arena);
    fragments->missing = 0;
}

/* Moves up to `room` bytes from the front of *from. Returns how many. */
static size_t
move_bytes(uint8_t *to, size_t room, struct span *from)
{
    size_t size = from->size < room ? from->size : room;
    if (size > 0) {
        memcpy(to, from->data, size);
        *from = span_after(*from, size);
    }
    return size;
}

bool
link_fragments_split(
    struct link_fragments *fragments, struct span head, struct span body, size_t size)
{
    CHECK(size >= LINK_FRAGMENT_SIZE_MIN);
    const struct list *last = fragments->waiting.prev;
    if (fragments->waiting_size + body.size > WAITING_SIZE_MAX) {
        return false;
    }
    while (head.size + body.size > 0) {
        struct arena arena;
        arena_init(&arena, fragments->arena.mem);
        struct fragment *fragment =
            arena_take_raw(&arena, sizeof(*fragment) + LINK_FRAME_HEADER_SIZE + size);
        if (fragment == NULL) {
            drop_behind(fragments, last);
            return false;
        }
        uint8_t *payload = &fragment->frame[LINK_FRAME_HEADER_SIZE];
        size_t used = move_bytes(payload, size, &head);
        used += move_bytes(payload + used, size - used, &body);
        link_encode_fragment_head(fragment->frame, used);
        fragment->arena = arena;
        fragment->size = LINK_FRAME_HEADER_SIZE + used;
        list_push(&fragments->waiting, &fragment->in_waiting);
        fragments->waiting_size += fragment->size;
    }
    return true;
}

struct span
link_fragments_next(struct link_fragments *fragments, struct arena *arena)
{
    if (list_empty(&fragments->waiting)) {
        return SPAN_NONE;
    }
    struct fragment *fragment = take_out(fragments, fragments->waiting.next);
    arena_adopt(arena, &fragment->arena);
    return span_from(fragment->frame, fragment->size);
}

static enum link_result
begin_whole(struct link_fragments *fragments, struct span first, size_t payload_max)
{
    struct cursor cursor = cursor_over(first);
    size_t payload_size = cursor_u32(&cursor);
    uint32_t type_and_zeros = cursor_u32(&cursor);
    fragments->call_id = cursor_u64(&cursor);
    if (cursor.failed) {
        return LINK_TRUNCATED;
    }
    if (type_and_zeros != (uint32_t)LINK_FRAME_REPLY << 24) {
        return LINK_BAD_FIELD;
    }
    if (payload_size > payload_max) {
        return LINK_TOO_LARGE;
    }
    fragments->missing = fragments->whole_size = LINK_FRAME_HEADER_SIZE + payload_size;
    fragments->whole = arena_take_raw(&fragments->arena, fragments->whole_size);
    return LINK_OK;
}

enum link_result
link_fragments_join(struct link_fragments *fragments, size_t payload_max, struct arena *arena,
    struct link_frame *frame)
{
    struct span bytes = frame->fragment;
    enum link_result result =
        fragments->missing > 0 ? LINK_OK : begin_whole(fragments, bytes, payload_max);
    if (result != LINK_OK || bytes.size > fragments->missing) {
        return result != LINK_OK ? result : LINK_TRAILING_BYTES;
    }
    if (fragments->whole != NULL) {
        memcpy(
            &fragments->whole[fragments->whole_size - fragments->missing], bytes.data, bytes.size);
    }
    fragments->missing -= bytes.size;
    if (fragments->missing > 0) {
        return LINK_OK;
    }
    if (fragments->whole != NULL) {
        arena_adopt(arena, &fragments->arena);
        return link_decode(span_from(fragments->whole, fragments->whole_size), arena, frame);
    }
    frame->type = LINK_FRAME_REPLY;
    frame->reply = (struct link_reply){
        .call_id = fragments->call_id,
        .status = LINK_REPLY_ERROR,
        .code = LINK_CODE_OVERLOADED,
        .body = SPAN(
            "the call was executed, but the bridge that received its result had no memory for it"),
    };
    return LINK_OK;
}
