/* SPDX-License-Identifier: Apache-2.0 */
/* service_import.h - what the cluster sees of the links' records. */
#ifndef BRIDGE_SERVICES_SERVICE_IMPORT_H
#define BRIDGE_SERVICES_SERVICE_IMPORT_H

#include "bridge/services/service_parts.h"

/* Choose for each marked name, update its advertisements, and sweep the leftovers. false: memory or room ran out. */
MUST_CHECK bool service_import_marked(struct bridge *bridge);

#endif
