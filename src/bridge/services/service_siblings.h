/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_siblings.h - which bridges of our cluster have a current table of a federation's service records.
 *
 * A bridge that has lost its link, or stops, cannot withdraw a record when its provider goes. So it withdraws its copies while a
 * sibling has a current table. Each such bridge advertises a claim: a subscription without patterns, whose tag is its instance id.
 */
#ifndef BRIDGE_SERVICES_SERVICE_SIBLINGS_H
#define BRIDGE_SERVICES_SERVICE_SIBLINGS_H

#include "bridge/bridge_state.h"

/* The session has a table, and will hear of its changes. */
bool service_table_is_current(const struct bridge *bridge, const struct session *session);

/* Whether a connected sibling claims a current table of the federation. */
bool service_siblings_have_table(struct bridge *bridge, struct span federation);

/* When to look at the siblings' claims again, for a table that is not current. */
struct instant service_siblings_deadline(
    const struct bridge *bridge, const struct session *session);

/* Advertise and withdraw our own claims. false: no memory. */
MUST_CHECK bool service_siblings_advertise(struct bridge *bridge);

#endif
