/* SPDX-License-Identifier: Apache-2.0 */
/*
 * interest.h - who wants which publications.
 *
 * A server remembers for 30 s where a topic goes, also "nowhere". So the bridge always subscribes to all that its export rules
 * could accept, and a far subscriber waits only for the link. The importing bridge asks for the patterns of those import rules
 * whose topics have a subscriber, so no subscriber's pattern leaves the cluster. A bridge that does not carry sends
 * the patterns too, so that each exporter knows what to log. For backlogs, a filter (topic_filter.h) tells the topics within those patterns apart.
 */
#ifndef BRIDGE_TOPICS_RULES_INTEREST_H
#define BRIDGE_TOPICS_RULES_INTEREST_H

#include "bridge/state/bridge_state.h"

/* Policies have changed: renew our subscription, and begin to follow the cluster's if a link needs them. false: no memory. */
MUST_CHECK bool interest_subscribe(struct bridge *bridge);

/* member_events.former_subscription */
void interest_note_former(void *owner, const struct catalog_item *item);

/* The link has new rules. */
void interest_count_subscribers(struct bridge *bridge, struct link *link);

/* A subscription of a client has changed. */
void interest_notice(struct bridge *bridge, enum item_change change, const struct item *item);

/* The fields of link_interest that transit/receivers.h composes. */
struct interest_extras {
    struct span receivers;
    struct span rerouted;
};

/* Send INTEREST if it has changed. false: that has to wait. */
bool interest_tell(struct bridge *bridge, struct session *session, bool has_joined,
    const struct interest_extras *extras);

/* Whether an INTEREST that was sent now would ask for a kept publication of the topic, which has its name on the link. */
bool interest_asks_for_kept(
    const struct bridge *bridge, const struct session *session, struct span topic);

/* The partner's INTEREST. With NULL a new session has begun, in which neither side has sent one. */
void interest_hear(
    struct bridge *bridge, struct session *session, const struct link_interest *interest);

/* Whether the partner has asked for the topic over this session. */
bool interest_wants(const struct session_topics *topics, struct span topic);

/* The same for a backlog, which also follows the filter. */
bool interest_wants_kept(const struct session_topics *topics, struct span topic);

/* Whether the topic fails the filter of each connected bridge of the partner. */
bool interest_filters_out(const struct link *link, struct span topic);

enum interest {
    INTEREST_UNWANTED = 0,
    INTEREST_POSSIBLE, /* no bridge of the partner is connected to say so, but one may be connected to a sibling */
    INTEREST_WANTED, /* by the last INTEREST of any session. An only bridge that has heard none assumes it */
};

/* Whether the partner wants the topic, whichever of its bridges carries. */
enum interest interest_of_link(
    const struct bridge *bridge, const struct link *link, struct span topic);

/* Whether no session of the link has had an INTEREST since the start. */
static inline bool
interest_is_unknown(const struct link *link)
{
    bool is_unknown = true;
    LINK_EACH_SESSION (link, session) {
        is_unknown = is_unknown && session->topics.heard_age == INTEREST_UNKNOWN;
    }
    return is_unknown;
}

/* Whether the session is established, and its patterns are those of its last INTEREST. */
static inline bool
interest_is_current(const struct session *session)
{
    return session->topics.heard_age == INTEREST_CURRENT && session_is_established(session);
}

#endif
