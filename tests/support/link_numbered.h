/* SPDX-License-Identifier: Apache-2.0 */
/* link_numbered.h - for tests that play the far side of a link: which frames they have to count. */
#ifndef TESTS_SUPPORT_LINK_NUMBERED_H
#define TESTS_SUPPORT_LINK_NUMBERED_H

#include "bridge/protocol/link_codec.h"

/* Frames that both ends count, so that a session can go on over another connection: they come once and in order. */
static inline bool
link_frame_is_numbered(enum link_frame_type type)
{
    switch (type) {
    case LINK_FRAME_ANNOUNCE:
    case LINK_FRAME_WITHDRAW:
    case LINK_FRAME_END_OF_SYNC:
    case LINK_FRAME_CALL:
    case LINK_FRAME_REPLY:
    case LINK_FRAME_SEGMENT:
    case LINK_FRAME_CANCEL:
    case LINK_FRAME_INTEREST:
    case LINK_FRAME_PUBLISH:
    case LINK_FRAME_SERVICES:
    case LINK_FRAME_RECALL:
    case LINK_FRAME_CHECKPOINT:
    case LINK_FRAME_PURGE:
    case LINK_FRAME_WAYS:
    case LINK_FRAME_SAMPLE:
    case LINK_FRAME_INQUIRY:
        return true;
    case LINK_FRAME_READY:
    case LINK_FRAME_HELLO:
    case LINK_FRAME_ACK:
    case LINK_FRAME_PING:
    case LINK_FRAME_PONG:
    case LINK_FRAME_DRAIN:
    case LINK_FRAME_ERROR:
    case LINK_FRAME_REFRESH:
    case LINK_FRAME_REPORT:
    case LINK_FRAME_MARK:
        return false;
    }
    return false;
}

#endif
