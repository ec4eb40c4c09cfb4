/* SPDX-License-Identifier: Apache-2.0 */
/*
 * handover_note.h - what a process tells its successor about a server's connection (ACTION_HAND_OVER).
 *
 * The two processes may be of different versions. A change of this format needs a new HANDOVER_VERSION
 * (host/system/handover.c).
 */
#ifndef CORE_MEMBER_HANDOVER_NOTE_H
#define CORE_MEMBER_HANDOVER_NOTE_H

#include "base/buf.h"

struct handover_note {
    bool borrowed;           /* the server does not read the connection */
    struct span url;         /* of the server */
    struct span instance_id; /* of the server; may be empty */
};

/* The URL has at most 65,535 bytes. */
void handover_note_encode(struct buf *out, const struct handover_note *note);

/* The texts borrow from `bytes`. false: malformed. */
MUST_CHECK bool handover_note_decode(struct span bytes, struct handover_note *note);

#endif
