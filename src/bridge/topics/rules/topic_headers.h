/* SPDX-License-Identifier: Apache-2.0 */
/* topic_headers.h - the headers that a bridge sets in a publication. */
#ifndef BRIDGE_TOPICS_RULES_TOPIC_HEADERS_H
#define BRIDGE_TOPICS_RULES_TOPIC_HEADERS_H

#include "bridge/state/bridge_state.h"

/*
 * Replace each member `name` of a JSON object by one with this text, or remove them if that is empty. *former is the old text, if
 * there was one. Both results live for the step. TOPIC_PASSED, _INVALID, _TOO_LARGE or _NO_MEMORY.
 */
enum topic_result topic_headers_replace(struct bridge *bridge, struct span *headers,
    struct span name, struct span text, struct span *former);

/* Collect the origin_header of all import rules. false: no memory. */
MUST_CHECK bool topic_headers_follow_policies(struct bridge *bridge);
void topic_headers_destroy(struct bridge *bridge);

/* Set each of those headers to `origin`, or remove them if that is empty. The result is as above. */
enum topic_result topic_headers_set_origins(
    struct bridge *bridge, struct span *headers, struct span origin);

#endif
