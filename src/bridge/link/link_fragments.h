/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_fragments.h - a large REPLY as several FRAGMENT frames, so that small frames can go between them (link-protocol.md 4.13).
 *
 * Fragments are numbered when they are sent. So both halves belong to the session, and outlive its connection.
 */
#ifndef BRIDGE_LINK_LINK_FRAGMENTS_H
#define BRIDGE_LINK_LINK_FRAGMENTS_H

#include "base/list.h"
#include "bridge/link/link_codec.h"

/* With its header, two TLS records. */
#define LINK_FRAGMENT_SIZE ((size_t)32 * 1024 - LINK_FRAME_HEADER_SIZE)
/* The first fragment has at least the header of the REPLY and its call_id. */
#define LINK_FRAGMENT_SIZE_MIN ((size_t)LINK_FRAME_HEADER_SIZE + 8)

struct link_fragments {
    struct list waiting; /* to be sent, in order */
    size_t waiting_size;
    struct arena arena; /* of `whole` */
    uint8_t *whole;     /* the REPLY that is arriving; NULL: there was no memory for it */
    size_t whole_size;
    size_t missing; /* bytes of it; 0: none is arriving */
    uint64_t call_id;
};

void link_fragments_init(struct link_fragments *fragments, struct mem *mem);
/* Forget both halves. No memory is held after that. */
void link_fragments_reset(struct link_fragments *fragments);

/*
 * Queue the frame that is `head` and `body`, `size` bytes a fragment. false: too much waits, or no memory; nothing changed, and
 * the frame is to be sent as it is.
 */
MUST_CHECK bool link_fragments_split(
    struct link_fragments *fragments, struct span head, struct span body, size_t size);

/* The next FRAGMENT frame, which lives in `arena` from now on. Empty: none waits. */
struct span link_fragments_next(struct link_fragments *fragments, struct arena *arena);

/*
 * *frame is a FRAGMENT that has arrived. If it is the last one, *frame becomes the REPLY, which lives in `arena`; without memory
 * for the result that is an error of its call. Not LINK_OK: the fragments are no REPLY of at most `payload_max` bytes.
 */
MUST_CHECK enum link_result link_fragments_join(struct link_fragments *fragments,
    size_t payload_max, struct arena *arena, struct link_frame *frame);

#endif
