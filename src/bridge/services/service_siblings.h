/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_siblings.h - which bridges of our cluster have a current table of a federation's service records.
 *
 * A bridge that has lost its link, or stops, cannot withdraw a record when its provider goes. So it withdraws its copies while a
 * sibling has a current table. Each such bridge advertises CLAIM_SERVICES (siblings/claims.h).
 */
#ifndef BRIDGE_SERVICES_SERVICE_SIBLINGS_H
#define BRIDGE_SERVICES_SERVICE_SIBLINGS_H

#include "bridge/bridge_state.h"

/* The session has a table, and will hear of its changes. */
bool service_table_is_current(const struct session *session);

/*
 * Whether the session's records are left to a sibling that claims a current table of its federation. That begins when this bridge
 * stops, or when the session is unreachable. Both take REACHABILITY_OUTAGE_NS, in which siblings that stop or lose their
 * links together withdraw their claims.
 */
bool service_siblings_cover(struct bridge *bridge, const struct session *session);

/* After the import, advertise and withdraw our own claims. An incomplete import makes none. false: no memory. */
MUST_CHECK bool service_siblings_advertise(struct bridge *bridge, bool is_imported);

#endif
