/* SPDX-License-Identifier: Apache-2.0 */
/* inquiries_state.h - the part of a session that belongs to inquiries. */
#ifndef BRIDGE_CONTROL_INQUIRY_INQUIRIES_STATE_H
#define BRIDGE_CONTROL_INQUIRY_INQUIRIES_STATE_H

#include "base/list.h"
#include "core/io.h"

struct session_inquiries {
    struct list questions; /* ours, with the remote bridge's answers */
    bool has_unsent;
    struct instant counted_until; /* the end of the second in which the remote bridge has asked: */
    uint32_t heard_count;
};

#endif
