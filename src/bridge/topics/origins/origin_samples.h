/* SPDX-License-Identifier: Apache-2.0 */
/*
 * origin_samples.h - which topics only a way on standby has.
 *
 * An exporter names a topic now and then that it has held for 30 s. If the holder of the origin has not got it by then,
 * the chosen way does not pass it.
 */
#ifndef BRIDGE_TOPICS_ORIGINS_ORIGIN_SAMPLES_H
#define BRIDGE_TOPICS_ORIGINS_ORIGIN_SAMPLES_H

#include "bridge/siblings/sibling_notes.h"

#define SAMPLES_A_SECOND 8u

/* A topic is reported as missing for this long after its last sample. */
#define ORIGIN_MISSING_NS (300 * SEC_NS)

/* The partner's SAMPLE. */
void origin_samples_receive(
    struct bridge *bridge, struct session *session, const struct link_sample *sample);

/* A sibling has passed a sample on. */
void origin_samples_receive_shared(struct bridge *bridge, const struct sibling_note *note);

/* Forget the missing topics that have arrived, or whose last sample was ORIGIN_MISSING_NS before `now`. */
void origin_samples_expire(struct bridge *bridge, struct origin *origin, struct instant now);

/* Whether a link may send or take one more sample in this second. */
static inline bool
origin_samples_take_turn(const struct bridge *bridge, struct sample_pace *pace)
{
    if (instant_reached(pace->renewed_at, bridge->now.mono)) {
        *pace = (struct sample_pace){ .renewed_at = instant_after(bridge->now.mono, SEC_NS) };
    }
    return pace->count++ < SAMPLES_A_SECOND;
}

#endif
