/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_handover.h - the connections of reference servers pass from one process of a bridge to the next
 * (docs/internals/membership.md#handover).
 */
#ifndef APP_BRIDGE_HANDOVER_H
#define APP_BRIDGE_HANDOVER_H

#include "app/daemon.h"
#include "config/config_bridge.h"
#include "host/system/handover.h"

/* After daemon_init(). The runtime uses `handover` if connections can outlive this process. */
void bridge_handover_begin(
    struct handover *handover, struct daemon *daemon, const struct config_bridge *config);

/* After daemon_destroy(). If connections were handed over, a child process keeps them. */
void bridge_handover_end(struct handover *handover, const struct config_bridge *config);

#endif
