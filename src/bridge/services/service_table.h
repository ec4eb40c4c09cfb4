/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_table.h - the copies that one session has brought.
 *
 * Frames wait, merged by id, until a pass finds that the link's pace allows them, and then take effect together. A copy of an earlier
 * session is lost until the partner confirms it, and ends when the partner says that its table is complete.
 */
#ifndef BRIDGE_SERVICES_SERVICE_TABLE_H
#define BRIDGE_SERVICES_SERVICE_TABLE_H

#include "bridge/services/service_parts.h"

void service_table_init(struct bridge *bridge, struct session *session);
void service_table_destroy(struct bridge *bridge, struct session *session);

/* A new session has been greeted: what waits is dropped, and each copy needs to be confirmed. */
void service_table_begin(struct bridge *bridge, struct session *session);

/* Whether anything is in effect or waits. */
bool service_table_is_used(const struct session *session);

/* The `records` of a SERVICES. false: no memory. */
MUST_CHECK bool service_table_receive(
    struct bridge *bridge, struct session *session, struct span records);

/* End expired copies, apply what waits, judge again if asked to, and mark the names concerned. Returns when to do so again. */
struct instant service_table_update(struct bridge *bridge, struct session *session);

/* After all sessions of the link were updated. true: whether a sibling covers the session has changed. */
bool service_table_review_standing(struct bridge *bridge, struct session *session);

#endif
