/* SPDX-License-Identifier: Apache-2.0 */
/* service_names.h - the index of names and short names, and the copies that belong to a name. */
#ifndef BRIDGE_SERVICES_SERVICE_NAMES_H
#define BRIDGE_SERVICES_SERVICE_NAMES_H

#include "bridge/services/service_parts.h"

void service_names_init(struct bridge *bridge);
/* After the sessions' tables, the locals and the routes. */
void service_names_destroy(struct bridge *bridge);

/* A new name is marked, so that the next pass frees it if nothing has come to use it. NULL: no memory. */
MUST_CHECK struct service_name *service_names_ensure(struct bridge *bridge, struct span text);
/* Free the name if it has no copy, sighting or route. */
void service_names_free_unused(struct bridge *bridge, struct service_name *name);
void service_names_mark_all(struct bridge *bridge);

/* Count a record of our cluster with this name under its short name. NULL: no memory. */
MUST_CHECK struct service_short_name *service_names_add_local(
    struct bridge *bridge, struct span service);
void service_names_remove_local(struct bridge *bridge, struct service_short_name *short_name);

/* Keep the counts of its session. `result` may be SERVICE_HIDDEN. */
void service_copy_set_result(struct bridge *bridge, struct service_copy *copy, uint8_t result);
/* The copy must not be in a table. */
void service_copy_free(struct bridge *bridge, struct service_copy *copy);

#endif
