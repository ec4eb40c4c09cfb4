/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lapses.h - what becomes of a time in which a member has not sent to this bridge (docs/internals/streams.md).
 *
 *     lapse --> ask the siblings --+-- they lack it too --> a gap
 *                                  +-- the member was quiet: nothing is lost
 *                                  +-- else --> leave it to them --+-- the partner changes to a sibling: nothing is lost
 *                                                                  +-- it stays with this bridge --> a gap
 */
#ifndef BRIDGE_TOPICS_COVERAGE_LAPSES_H
#define BRIDGE_TOPICS_COVERAGE_LAPSES_H

#include "bridge/siblings/sibling_notes.h"
#include "bridge/topics/coverage/coverage.h"

/* In each review of the topics. */
void lapses_review(struct bridge *bridge);

/* A sibling's question, or its answer. */
void lapses_receive_note(struct bridge *bridge, const struct sibling_note *note);

/* The link's rules add topics to our subscription, which the servers' cached routes lack. */
void lapses_note_new_topics(struct bridge *bridge, struct link *link);

/* Whether the link holds this source's publications back. The position of one after a lapse would cover the sibling's copies of those in it. */
static inline bool
lapses_hold(const struct bridge *bridge, const struct link *link, uint64_t source_id)
{
    const struct coverage *coverage = &bridge->topics.coverage;
    bool is_left = link->topics.streams.leaves_lapse;
    const struct source *source =
        coverage->awaits_siblings || is_left ? coverage_find(bridge, source_id) : NULL;
    if (source == NULL) {
        return is_left; /* an origin in transit */
    }
    return source->lapse == LAPSE_OF_BREAK ||
           (is_left && source->covered_since.ns >= coverage->left.from.ns);
}

/* A hub's sibling has imported since that time, and could not relay the publications to this bridge. */
void lapses_note_missed_term(struct bridge *bridge, struct instant since);

#endif
