/* SPDX-License-Identifier: Apache-2.0 */
/*
 * origin_samples.h - which topics only a way on standby has.
 *
 * An exporter names a topic now and then that it has held for 30 s. If the holder of the origin has no mark of it by then,
 * the chosen way does not pass it.
 */
#ifndef BRIDGE_TOPICS_ORIGIN_SAMPLES_H
#define BRIDGE_TOPICS_ORIGIN_SAMPLES_H

#include "bridge/bridge_state.h"

/* A topic is reported as missing for this long after its last sample. */
#define ORIGIN_MISSING_NS (300 * SEC_NS)

/* The link drops a publication that it has held on standby. */
void origin_samples_send(struct bridge *bridge, struct link *link, const struct publication *held);

/* The partner's SAMPLE. */
void origin_samples_receive(
    struct bridge *bridge, struct session *session, const struct link_sample *sample);

/* A publication that is not to be exported. It counts only if a sibling has passed a sample on with it. */
void origin_samples_receive_shared(
    struct bridge *bridge, const struct pubsub_publish *message, struct span from_url);

/* Forget the missing topics that have arrived, or whose last sample was ORIGIN_MISSING_NS before `now`. */
void origin_samples_expire(struct bridge *bridge, struct origin *origin, struct instant now);

#endif
