/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stream_receiver.h - the carrier's part of the streams: a term, and the checkpoints that it writes (docs/internals/streams.md).
 *
 *     begin ---> taking: every so often a fence, and after its answer a checkpoint with the positions before it
 *                  |
 *                close ---> closing: takes nothing, and waits for a last fence ---> end: a closed checkpoint
 */
#ifndef BRIDGE_TOPICS_CARRIER_STREAM_RECEIVER_H
#define BRIDGE_TOPICS_CARRIER_STREAM_RECEIVER_H

#include "bridge/state/bridge_state.h"

void stream_receiver_destroy(struct bridge *bridge, struct stream_receiver *receiver);

/* Give the session a new term, which continues at the newest checkpoint. false: no memory. */
MUST_CHECK bool stream_receiver_begin(
    struct bridge *bridge, struct stream_receiver *receiver, struct session *session);

/* Replace the origins that the term's next checkpoint lists. false: no memory. */
MUST_CHECK bool stream_receiver_set_origins(
    struct bridge *bridge, struct stream_receiver *receiver, struct span origins);

/* false: a kept publication has to wait for a fence, or a KILL could double too many. */
bool stream_receiver_may_take_kept(const struct stream_receiver *receiver);

/* Leave further kept publications to the next term. This one ends when its queue is empty. */
void stream_receiver_refuse_kept(struct stream_receiver *receiver);

/* A member has missed kept publications. true: the term ends, and the next one brings all unconfirmed ones again. */
bool stream_receiver_repeat_kept(struct bridge *bridge, struct stream_receiver *receiver);

/* A kept publication has gone to the subscribers of this topic, and to nobody beyond the hub. */
void stream_receiver_note_fed(struct stream_receiver *receiver, uint64_t stream, struct span topic);

/* A subscription has ended. A kept stream whose unconfirmed publications have no subscriber left brings them again in the next term. */
void stream_receiver_note_departure(struct bridge *bridge, struct carrier *carrier);

/* When topic_import_poll() has work without an event. */
struct instant stream_receiver_deadline(const struct stream_receiver *receiver);

/* The functions below are for a carrier that has a session. */

/* A publication of the term is about to be judged and fed. false: no memory, so it must not be fed. */
MUST_CHECK bool stream_receiver_take(
    struct bridge *bridge, struct carrier *carrier, const struct link_publish *publish);

/* After feeding, and whenever a fence may have been answered. */
void stream_receiver_poll(struct bridge *bridge, struct carrier *carrier);

/* Once a second: confirm what is below the size of a batch, and keep the checkpoint the newest. */
void stream_receiver_review(struct bridge *bridge, struct carrier *carrier);

/* Write the checkpoint with the present origins. */
void stream_receiver_rewrite(struct bridge *bridge, struct carrier *carrier);

/* Take no further publications. The term can end by `deadline`. */
void stream_receiver_close(struct bridge *bridge, struct carrier *carrier, struct instant deadline);

static inline bool
stream_receiver_is_closing(const struct stream_receiver *receiver)
{
    return receiver->closes_by.ns != 0;
}

/* Whether a closing term has nothing more to wait for. */
bool stream_receiver_may_end(const struct bridge *bridge, const struct carrier *carrier);

/* The session that imports a partner's publications after a term has ended. */
enum term_successor {
    SUCCESSOR_NONE = 0,
    SUCCESSOR_SAME, /* this session, at once */
    SUCCESSOR_OTHER,
};

/* Write the closed checkpoint, and drop the publications that would reach a member after those of the successor. */
void stream_receiver_end(
    struct bridge *bridge, struct carrier *carrier, enum term_successor successor);

#endif
