/* SPDX-License-Identifier: Apache-2.0 */
/* stream_exporters.h - who serves a partner's streams: this link, or a sibling or another link. */
#ifndef BRIDGE_TOPICS_STREAMS_STREAM_EXPORTERS_H
#define BRIDGE_TOPICS_STREAMS_STREAM_EXPORTERS_H

#include "bridge/topics/streams/checkpoints.h"

/* A checkpoint that is younger than this shows that its term goes on. */
#define TERM_SILENCE_NS (2 * CHECKPOINT_REFRESH_NS)

/* A bit for the number of each session that reads the log, and has a connection. */
uint32_t streams_active_readers(const struct link *link);

/* Whether no other bridge or link can have exported this link's publications. */
bool streams_is_only_exporter(const struct bridge *bridge, const struct link *link);

/* Whether a sibling or another link has served the partner within the last `age_ns`, and this link does not. */
bool streams_is_served_elsewhere(
    const struct bridge *bridge, const struct link *link, uint64_t age_ns);

/* Whether this link has served the newest term, and has lost its connection before the term was closed. */
bool streams_has_lost_carrier(const struct link *link);

/* Whether an operator or a block has closed the link. */
bool streams_is_disabled(const struct link *link);

/* Whether an operator has disabled the link on this bridge, and a sibling or another hub may go on serving its partner. */
bool streams_is_left_to_others(const struct bridge *bridge, const struct link *link);

/* Results count for the session that reads the log, or else for the link's first one. */
struct session *streams_counting_session(const struct link *link);

bool streams_has_live_sibling(const struct bridge *bridge);

#endif
