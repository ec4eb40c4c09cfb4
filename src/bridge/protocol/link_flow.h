/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_flow.h - how much a session may send now, and the MARK frames that find it out. Private to the session.
 *
 * Three things hold frames back: the path's window, a socket that has not taken the previous frames, and pacing to the
 * path's rate or `bandwidth`.
 * Control frames are subject to none of them.
 */
#ifndef BRIDGE_LINK_LINK_FLOW_H
#define BRIDGE_LINK_LINK_FLOW_H

#include "bridge/protocol/link_session.h"

/* The LINK_FEATURE_ bits to send. From then on the session accepts them. */
uint64_t link_flow_offer_features(struct link_session *session);

/* The connection is gone. */
void link_flow_reset(struct link_session *session);

/* The size for the next piece; 0: nothing may leave now. An `urgent` frame may exceed the limits a little. */
size_t link_flow_room(struct link_session *session, bool urgent, struct instant now);

/* Send the first unsent frame of the outbox. */
void link_flow_transmit(struct link_session *session, struct instant now, struct actions *actions);

/* Send a MARK. */
void link_flow_mark(struct link_session *session, struct instant now, struct actions *actions);

/* After a run of frames: send a MARK if one is due. */
void link_flow_finish(struct link_session *session, struct instant now, struct actions *actions);

/* The far side has acknowledged further frames. This direction works then, even if a MARK still waits behind more of them. */
void link_flow_note_delivery(struct link_session *session, struct instant now);

/* false: it echoes a time that has not come yet. */
MUST_CHECK bool link_flow_receive_mark(struct link_session *session, const struct link_mark *mark,
    struct instant now, struct actions *actions);
void link_flow_receive_progress(struct link_session *session, const struct link_progress *progress);
void link_flow_receive_drained(struct link_session *session);

/* The far side should have answered on this connection by now. */
bool link_flow_is_overdue(const struct link_session *session, struct instant now);

/* The timeout of a call that arrives now, less its time in transit. */
uint32_t link_flow_remaining_ms(
    const struct link_session *session, uint32_t timeout_ms, struct instant now);

/* Refresh the current values of stats.traffic. */
void link_flow_update_traffic(struct link_session *session, struct instant now);

#endif
