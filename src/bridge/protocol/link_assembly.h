/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_assembly.h - joins SEGMENT frames into messages, and decompresses them.
 *
 * The pieces are numbered frames, so a message that is half received belongs to the session and outlives its connection.
 */
#ifndef BRIDGE_LINK_LINK_ASSEMBLY_H
#define BRIDGE_LINK_LINK_ASSEMBLY_H

#include "base/share.h"
#include "bridge/protocol/link_codec.h"
#include "core/compressor.h"

struct link_partial {
    struct arena arena; /* of `frame` */
    uint8_t *frame;     /* NULL: there was no memory, and the pieces are only counted */
    enum link_frame_type type;
    uint64_t call_id;
    size_t size;       /* 0: no message is in transit */
    size_t received;   /* after decompression */
    size_t block_size; /* bytes of an incomplete compressed block; they lie after `received` */
};

struct link_assembly {
    struct link_partial lanes[LINK_LANES];
    size_t memory;
    const struct compressor *compressor; /* NULL: compression was never offered */
};

/* What a message may take. */
struct link_assembly_limits {
    size_t payload_max;
    struct share_pool pool;
    size_t held; /* of the pool, by this link */
};

void link_assembly_init(struct link_assembly *assembly, struct mem *mem);
void link_assembly_clear(struct link_assembly *assembly);

/*
 * LINK_OK: *message is empty, or the completed frame, which lives in `step`. LINK_NO_MEMORY: the message has ended and is
 * lost. Anything else is a protocol error.
 */
MUST_CHECK enum link_result link_assembly_add(struct link_assembly *assembly,
    const struct link_segment *segment, const struct link_assembly_limits *limits,
    struct arena *step, struct span *message);

#endif
