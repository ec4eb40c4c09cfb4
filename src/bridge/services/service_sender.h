/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_sender.h - the SERVICES frames of one session.
 *
 * A frame has the changes since the last one, and is composed only when the connection takes it.
 * Changes leave from the greeting on. Only the statement that the table is complete waits until our cluster and our other links are known.
 * Only a partner that says that it is a hub learns the names of blocked federations, so what depends on them waits for its first frame.
 */
#ifndef BRIDGE_SERVICES_SERVICE_SENDER_H
#define BRIDGE_SERVICES_SERVICE_SENDER_H

#include "bridge/services/service_parts.h"

/* The slots of routes in one struct service_marks. */
#define SERVICE_MARKED_SLOTS 64u

void service_sender_init(struct bridge *bridge, struct session *session);
void service_sender_destroy(struct bridge *bridge, struct session *session);

/* The session has ended, or a new one has been greeted and needs all that is placed on its link. */
void service_sender_reset(struct bridge *bridge, struct session *session);

/* The route is placed on the link, or has changed. */
void service_sender_announce(
    struct bridge *bridge, struct link *link, const struct service_route *route);
/* The route is no longer placed on the link. */
void service_sender_withdraw(
    struct bridge *bridge, struct link *link, const struct service_route *route);

/* This step's flush looks whether the session has something to send. */
void service_sender_wake(struct bridge *bridge, struct session *session);

#endif
