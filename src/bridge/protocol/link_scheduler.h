/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_scheduler.h - takes messages from a session's queue as flow control allows, and makes numbered frames of them.
 * Private to the session.
 *
 * Compression, cutting and numbering happen when a message leaves, so until then it can be cancelled or expire.
 */
#ifndef BRIDGE_LINK_LINK_SCHEDULER_H
#define BRIDGE_LINK_LINK_SCHEDULER_H

#include "bridge/protocol/link_session.h"

/* Forget all messages. `step` takes the memory that actions may point to. */
void link_scheduler_reset(struct link_session *session, struct arena *step);

/* Whether messages are being compressed. */
bool link_scheduler_compresses(const struct link_session *session, struct instant now);

/* Send the message, or queue it. false: no memory. */
MUST_CHECK bool link_scheduler_submit(struct link_session *session,
    const struct link_outgoing *outgoing, struct instant now, struct actions *actions);

/* The same, but a queued message waits for the next link_scheduler_run(). */
MUST_CHECK bool link_scheduler_offer(struct link_session *session,
    const struct link_outgoing *outgoing, struct instant now, struct actions *actions);

/* Remove a queued message. false: it must be sent to its end. link_scheduler_run() must follow. */
bool link_scheduler_drop(struct link_session *session, struct link_message *message);

/* Queue an error in the place of a result. link_scheduler_run() must follow. */
void link_scheduler_queue_error(struct link_session *session, uint64_t call_id, uint16_t code,
    struct span text, struct instant now);

/* Send what may leave now, and do what is due. In any state. */
void link_scheduler_run(struct link_session *session, struct instant now, struct actions *actions);

/* The memory that links share, and how much of it this one holds. */
struct share_pool link_scheduler_pool(const struct link_session *session);
size_t link_scheduler_memory(const struct link_session *session);

#endif
