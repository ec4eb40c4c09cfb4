/* SPDX-License-Identifier: Apache-2.0 */
/*
 * origin_marks.h - the last publication of each source and topic of an origin, and the partner that has brought it.
 *
 * A new way begins with what it has held. Each way keeps the order of one source and topic, so everything up to the mark is a copy.
 */
#ifndef BRIDGE_TOPICS_ORIGINS_ORIGIN_MARKS_H
#define BRIDGE_TOPICS_ORIGINS_ORIGIN_MARKS_H

#include "bridge/siblings/sibling_notes.h"

void origin_marks_init_bridge(struct bridge *bridge);

/* Forget the marks that were written ORIGIN_MEMORY_NS before `now`. */
void origin_marks_expire(struct bridge *bridge, struct origin *origin, struct instant now);

/* Publications may have been delivered until now without a mark here. */
void origin_marks_restart(struct bridge *bridge, struct origin *origin);

/* Whether the marks begin later than this process, so that a sibling may have delivered publications without them. */
bool origin_marks_were_lost(const struct bridge *bridge, const struct origin *origin);

/*
 * The holder has received a publication, which has its birth. TOPIC_PASSED: it is new, and is the mark
 * from now on. TOPIC_NOT_CARRIER: another way has brought it. TOPIC_UNCERTAIN: another way may have.
 */
enum topic_result origin_marks_admit(
    struct bridge *bridge, struct origin *origin, const struct link_publish *publish);

/* Count as uncertain what was dropped as a copy some time before `now`, without proof. The origin has a holder with a session. */
void origin_marks_count_doubted(struct bridge *bridge, struct origin *origin, struct instant now);

/* Whether this publication or a later one of its source and topic has arrived, or may have. */
bool origin_marks_cover(
    const struct bridge *bridge, const struct origin *origin, struct link_birth birth);

/* Tell the siblings the marks, and whether the way was given up. */
void origin_marks_share(struct bridge *bridge, const struct origin *origin);

/* A sibling's origin_marks_share(). */
void origin_marks_receive_shared(struct bridge *bridge, const struct sibling_note *note);

#endif
