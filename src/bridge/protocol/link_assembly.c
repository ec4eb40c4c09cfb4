/* SPDX-License-Identifier: Apache-2.0 */
/* link_assembly.c - see link_assembly.h. */
#include "bridge/protocol/link_assembly.h"

#include "base/minmax.h"

void
link_assembly_init(struct link_assembly *assembly, struct mem *mem)
{
    *assembly = (struct link_assembly){ .memory = 0 };
    for (size_t i = 0; i < LINK_LANES; i++) {
        arena_init(&assembly->lanes[i].arena, mem);
    }
}

static void
free_frame(struct link_assembly *assembly, struct link_partial *partial)
{
    assembly->memory -= partial->frame != NULL ? partial->size : 0;
    partial->frame = NULL;
    arena_destroy(&partial->arena);
}

static void
end_message(struct link_assembly *assembly, struct link_partial *partial)
{
    free_frame(assembly, partial);
    *partial = (struct link_partial){ .arena = partial->arena };
}

void
link_assembly_clear(struct link_assembly *assembly)
{
    for (size_t i = 0; i < LINK_LANES; i++) {
        end_message(assembly, &assembly->lanes[i]);
    }
}

static enum link_result
add_data(struct link_assembly *assembly, struct link_partial *partial,
    const struct link_segment *segment, struct arena *step)
{
    bool plain = segment->kind == LINK_SEGMENT_PLAIN;
    size_t missing = partial->size - partial->received;
    size_t room = plain ? missing : min_u64(missing, LINK_BLOCK_SIZE);
    if (plain ? partial->block_size > 0 : assembly->compressor == NULL) {
        return LINK_BAD_FIELD;
    }
    if (segment->data.size > room - partial->block_size) {
        return LINK_TRAILING_BYTES;
    }
    uint8_t *place = partial->frame == NULL ? NULL : &partial->frame[partial->received];
    if (place != NULL) {
        memcpy(&place[partial->block_size], segment->data.data, segment->data.size);
    }
    if (plain) {
        partial->received += segment->data.size;
        return LINK_OK;
    }
    partial->block_size += segment->data.size;
    if (segment->kind == LINK_SEGMENT_BLOCK_PART) {
        return LINK_OK;
    }
    struct span block =
        place == NULL ? SPAN_NONE : arena_copy(step, span_from(place, partial->block_size));
    if (block.size == 0) {
        free_frame(assembly, partial);
    } else if (assembly->compressor->decompress(block, place, room) != room) {
        return LINK_BAD_FIELD;
    }
    partial->block_size = 0;
    partial->received += room;
    return LINK_OK;
}

enum link_result
link_assembly_add(struct link_assembly *assembly, const struct link_segment *segment,
    const struct link_assembly_limits *limits, struct arena *step, struct span *message)
{
    struct link_partial *partial = &assembly->lanes[segment->lane];
    *message = SPAN_NONE;
    if (partial->size == 0 && segment->kind != LINK_SEGMENT_ABORT) {
        if (segment->message_size > LINK_FRAME_HEADER_SIZE + limits->payload_max) {
            return LINK_TOO_LARGE;
        }
        partial->type = segment->message_type;
        partial->call_id = segment->call_id;
        partial->size = segment->message_size;
        /* Only a few lanes exist, so messages of one block need no share. */
        if (partial->size <= LINK_BLOCK_SIZE ||
            share_allows(limits->pool, limits->held, partial->size)) {
            partial->frame = arena_take_raw(&partial->arena, partial->size);
        }
        assembly->memory += partial->frame != NULL ? partial->size : 0;
    }
    if (partial->size != segment->message_size || partial->type != segment->message_type ||
        partial->call_id != segment->call_id) {
        return LINK_BAD_FIELD;
    }
    if (segment->kind == LINK_SEGMENT_ABORT) {
        end_message(assembly, partial);
        return LINK_OK;
    }
    enum link_result result = add_data(assembly, partial, segment, step);
    if (result != LINK_OK || partial->received < partial->size) {
        return result;
    }
    if (partial->frame == NULL) {
        result = LINK_NO_MEMORY;
    } else if (link_frame_type_of(partial->frame) != partial->type) {
        result = LINK_BAD_FIELD;
    } else {
        *message = span_from(partial->frame, partial->size);
        arena_adopt(step, &partial->arena);
    }
    end_message(assembly, partial);
    return result;
}
