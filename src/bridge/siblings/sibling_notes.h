/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sibling_notes.h - a few bytes from one bridge to its siblings.
 *
 * A note is a publication on a reserved topic. Its `publisher` is the subject, and its payload a string of hexadecimal digits.
 * Bridges ignore the topics that they do not know. The sender's file documents the bytes of each kind.
 */
#ifndef BRIDGE_SIBLINGS_SIBLING_NOTES_H
#define BRIDGE_SIBLINGS_SIBLING_NOTES_H

#include "bridge/state/bridge_state.h"

/* ROW(kind, reserved topic) */
#define SIBLING_NOTE_TABLE(ROW)                                                                    \
    /* The subject is a partner's federation. */                                                   \
    ROW(CHECKPOINT, "mpreg.bridge.checkpoint") /* the newest confirmation */                       \
    ROW(GAP, "mpreg.bridge.gap")               /* a question about a gap, or its answer */         \
    ROW(BACKLOGS, "mpreg.bridge.backlogs")     /* the extent of each backlog */                    \
    ROW(PURGE, "mpreg.bridge.purge")           /* routes whose answers have ended */               \
    /* The subject is an origin. */                                                                \
    ROW(MARKS, "mpreg.bridge.marks")   /* the last deliveries of its former route */               \
    ROW(SAMPLE, "mpreg.bridge.sample") /* a topic that a route on standby has */                   \
    /* The subject is our federation. */                                                           \
    ROW(LAPSE, "mpreg.bridge.lapse")     /* whether a member has sent to a sibling */              \
    ROW(AWAITED, "mpreg.bridge.awaited") /* a silent member, with its subscriptions */             \
    ROW(TRANSIT, "mpreg.bridge.transit") /* a hub bridge's routes and demand */                    \
    ROW(RELAY, "mpreg.bridge.relay")     /* a publication in transit */

enum sibling_note_kind {
#define ROW(kind, topic) SIBLING_NOTE_##kind,
    SIBLING_NOTE_TABLE(ROW)
#undef ROW
};

/* A received note. Its spans live for the step. */
struct sibling_note {
    enum sibling_note_kind kind;
    struct span from_url;
    struct wall sent_at; /* by the sender's clock */
    struct span subject;
    struct span bytes;   /* not empty */
    struct span payload; /* of a relay */
};

/* Send the content of bridge->out, which is then overwritten. false: a connected sibling has not got it. */
bool sibling_notes_send(struct bridge *bridge, enum sibling_note_kind kind, struct span subject);

/*
 * Compose a relay with the content of bridge->out. Those bytes go into the headers, so that the payload needs no encoding.
 * The headers live for the step, and are empty if memory ran out.
 */
struct pubsub_publish sibling_notes_compose_relay(struct bridge *bridge, struct span payload);

/* false: the message is no note of a sibling, or there is no memory. */
MUST_CHECK bool sibling_notes_read(struct bridge *bridge, const struct pubsub_publish *message,
    struct span from_url, struct sibling_note *note);

#endif
