/* SPDX-License-Identifier: Apache-2.0 */
/* service_import.h - the records of all links become our advertisements. */
#ifndef BRIDGE_SERVICES_SERVICE_IMPORT_H
#define BRIDGE_SERVICES_SERVICE_IMPORT_H

#include "bridge/services/service_record.h"

/* `locals` are the records of our cluster. false: memory ran out, and some records are as they were. */
MUST_CHECK bool service_import_all(
    struct bridge *bridge, const struct service_record *locals, struct arena *arena);

#endif
