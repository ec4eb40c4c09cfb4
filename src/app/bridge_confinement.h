/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_confinement.h - what a running bridge may write (docs/concepts/security.md#confinement). */
#ifndef APP_BRIDGE_CONFINEMENT_H
#define APP_BRIDGE_CONFINEMENT_H

#include "app/bridge_fallback.h"
#include "config/config_bridge.h"

/* Confine the process, unless the configuration at `path` turns that off. Call it before the first thread. false: *reason says why. */
MUST_CHECK bool bridge_confinement_begin(const struct config_bridge *config, const char *path,
    const struct bridge_fallback *fallback, struct reason *reason);

/* After the last line of the access log. The process stays confined. */
void bridge_confinement_end(void);

#endif
