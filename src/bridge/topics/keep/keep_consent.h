/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_consent.h - whether a rule with `keep` keeps (docs/internals/keep.md).
 *
 * It needs the partner's consent. Also, the exporter that sends must keep too: no position would confirm the backlog otherwise.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_CONSENT_H
#define BRIDGE_TOPICS_KEEP_KEEP_CONSENT_H

#include "bridge/topics/keep/keep_books.h"

/* Set stream->consent_ns, after a new INTEREST and once a second. A stream that stops keeping drops its backlog. */
void keep_consent_follow(struct bridge *bridge, struct kept_stream *stream);

#endif
