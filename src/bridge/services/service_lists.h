/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_lists.h - asking MPREG servers with dns_list for their service records, and for those that they list in our name.
 *
 * A server's snapshot has no services, and it repeats them only every 60 to 90 s.
 */
#ifndef BRIDGE_SERVICES_SERVICE_LISTS_H
#define BRIDGE_SERVICES_SERVICE_LISTS_H

#include "bridge/state/bridge_state.h"

/* Ask the node in the next service_lists_step(), if it is a connected server. Without rules we ask only for the records
 * of our earlier process, and only once the cluster lists us. */
void service_lists_want(struct bridge *bridge, struct span node_id);

/* Send the questions that are due. Returns when the next one is. */
struct instant service_lists_step(struct bridge *bridge);

/* false: the ticket is not one of these questions. */
bool service_lists_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body);

/* A server has sent part of our own records. Pages are counted by offset, so a removal now would hide others. */
bool service_lists_has_open_page(const struct bridge *bridge);

void service_lists_free(struct bridge *bridge);

#endif
