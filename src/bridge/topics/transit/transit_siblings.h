/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transit_siblings.h - what the bridges of a hub tell each other, and the publications that they relay.
 *
 * Only one of them takes an origin. It relays each publication to the siblings with transit rules, as it feeds a server. So they all
 * log it, as they log the publications of their cluster. A note tells the others what a bridge's partners want, and which ways it has.
 */
#ifndef BRIDGE_TOPICS_TRANSIT_TRANSIT_SIBLINGS_H
#define BRIDGE_TOPICS_TRANSIT_TRANSIT_SIBLINGS_H

#include "bridge/siblings/sibling_notes.h"

/* The label of a relay in a feed. No topic has it. */
#define RELAY_LABEL SPAN("\1")

void transit_siblings_destroy(struct bridge *bridge);

/* Before the review of demand and ways: forget the notes of processes that are gone. */
void transit_siblings_expire(struct bridge *bridge);

/* After that review: send our note if it has changed. */
void transit_siblings_share(struct bridge *bridge, struct span rerouted);

/* Whether the sibling works, so that its ways count and it gets relays. */
bool transit_sibling_is_running(const struct bridge *bridge, const struct transit_sibling *sibling);

/* Whether a running sibling has transit rules for the link's partner. */
bool transit_siblings_serve(const struct bridge *bridge, const struct link *link);

/* Whether a sibling has transit rules for a partner that no link of ours has. */
bool transit_siblings_are_divided(struct bridge *bridge);

/* A sibling's transit_siblings_share(). */
void transit_siblings_receive_note(struct bridge *bridge, const struct sibling_note *note);

/*
 * Relay a frame that the session has brought. It has its topic in our cluster, its whole path, and our token. TOPIC_NO_INTEREST: no
 * sibling needs it. TOPIC_NODE_DOWN: one has missed it whose partner has no link to this bridge.
 */
enum topic_result transit_siblings_relay(struct bridge *bridge, struct session *session,
    struct origin *origin, const struct link_publish *frame);

/* Return a reply, whose `answers` is that sibling's token, to the sibling that has taken the request. */
enum topic_result transit_siblings_return(struct bridge *bridge, struct session *session,
    struct span url, const struct link_publish *reply);

/* false: the relay is invalid. Otherwise *frame lives for the step, and relays that were lost before it are counted. */
MUST_CHECK bool transit_siblings_read_relay(
    struct bridge *bridge, const struct sibling_note *note, struct link_publish *frame);

#endif
