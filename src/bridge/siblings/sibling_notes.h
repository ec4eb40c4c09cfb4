/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sibling_notes.h - a few bytes from one bridge to its siblings.
 *
 * A note is a publication on a reserved topic, which bridges before 0.6.0 ignore. Its `publisher` is the subject, and its payload
 * a string of hexadecimal digits.
 */
#ifndef BRIDGE_SIBLINGS_SIBLING_NOTES_H
#define BRIDGE_SIBLINGS_SIBLING_NOTES_H

#include "bridge/state/bridge_state.h"

/* The content of bridge->out as a JSON string, which lives for the step. Empty: no memory. */
struct span sibling_notes_encode(struct bridge *bridge);

/* Send the content of bridge->out, which is then overwritten. false: a connected sibling has not got it. */
bool sibling_notes_send(struct bridge *bridge, struct span topic, struct span subject);

/* The bytes of a sibling's note on this topic, which live for the step. Empty: the message is none, or there is no memory. */
struct span sibling_notes_read(struct bridge *bridge, struct span topic,
    const struct pubsub_publish *message, struct span from_url);

#endif
