/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_siblings.h - which bridges of our cluster have a current table of a federation's service records.
 *
 * A bridge that has lost its link, or stops, cannot withdraw a record when its provider goes. So it withdraws its copies while a
 * sibling has a current table. Each such bridge advertises CLAIM_SERVICES (siblings/claims.h).
 */
#ifndef BRIDGE_SERVICES_SERVICE_SIBLINGS_H
#define BRIDGE_SERVICES_SERVICE_SIBLINGS_H

#include "bridge/state/bridge_state.h"

/* The session has all records of its partner's own federation, and will hear of their changes. */
bool service_table_is_current(const struct session *session);

/*
 * Whether the session's records are left to a sibling that claims a current table of its federation. That begins when this bridge
 * stops, or when the session is unreachable. Both take REACHABILITY_OUTAGE_NS, in which siblings that stop or lose their
 * links together withdraw their claims.
 */
bool service_siblings_cover(struct bridge *bridge, const struct session *session);

/* Whether the records of some session with this federation are left to a sibling. */
bool service_siblings_cover_partner(const struct bridge *bridge, struct span federation);

/* After the import: note whether the link's sessions can stand in for a sibling. */
void service_siblings_review_link(struct bridge *bridge, struct link *link);

/* After that, advertise and withdraw our own claims if they have changed. An incomplete import makes none. false: no memory. */
MUST_CHECK bool service_siblings_advertise(struct bridge *bridge);

#endif
