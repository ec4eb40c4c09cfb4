/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replies.h - the way back of a publication with `reply_to`.
 *
 * A partner never sees or chooses a reply topic. The exporting bridge keeps the topic and sends a token. The importing bridge
 * keeps that token and gives responders a topic of its own.
 */
#ifndef BRIDGE_TOPICS_RULES_REPLIES_H
#define BRIDGE_TOPICS_RULES_REPLIES_H

#include "bridge/state/bridge_state.h"

#define REPLIES_TOPIC_PREFIX "reply.mpreg-bridge."
#define REPLIES_WAIT_NS      (60 * SEC_NS)

struct reply_route {
    struct session *session;
    struct span request_topic; /* as our rules judged it */
    struct span way;           /* of the request, as in provenance.h */
    uint64_t far_token;        /* of a request that we imported; else 0, and: */
    struct span reply_topic;
    struct span
        node_id; /* of the requester; in transit, of the bridge that has taken the request */
    /* Set by replies_add(): */
    uint64_t token;
    uint32_t replies_left;
    struct instant expires_at;
    struct list in_session;
};

void replies_init(struct bridge *bridge);

/* Keep a copy of the route, and return its token. 0: no memory. A full session forgets its oldest route. */
uint64_t replies_add(struct bridge *bridge, const struct reply_route *route);

/* Whether the publication has a reply topic that a partner may answer. In transit it holds the token of a bridge of our cluster. */
bool replies_are_allowed(const struct publication *publication);

/* replies_add() for a request that the session exports. */
uint64_t replies_add_export(
    struct bridge *bridge, struct session *session, const struct publication *request);

/* The topic on which responders answer the request with this token. It lives for the step; empty: no memory. */
struct span replies_topic(struct bridge *bridge, uint64_t token);
/* The token in such a topic; 0: it is not one of this bridge. */
uint64_t replies_token(const struct bridge *bridge, struct span topic);

/* NULL: the token is unknown. */
struct reply_route *replies_find(const struct bridge *bridge, uint64_t token);

/* Count a reply. false: the route has expired, or has had too many. */
bool replies_take(struct reply_route *route, struct instant now);

/* Forget the session's routes that have expired by then. */
void replies_expire(struct bridge *bridge, struct session *session, struct instant now);

/* The header with a request's reply topic. */
#define REPLY_TO_HEADER "reply_to"

#endif
