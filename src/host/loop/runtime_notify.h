/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_notify.h - what the service manager hears of a running program (host/system/notify.h).
 *
 *      READY=1                 the loop runs, and all ports are open
 *      RELOADING=1, READY=1    a reload begins and is over
 *      STOPPING=1              no new calls
 *      STATUS=                 a line for people, with each of these and whenever it changes
 *      WATCHDOG=1              from the loop, twice in the time that the manager waits for it
 *
 * What the manager does not take at once is told again a little later.
 */
#ifndef HOST_LOOP_RUNTIME_NOTIFY_H
#define HOST_LOOP_RUNTIME_NOTIFY_H

#include "host/loop/runtime.h"
#include "host/system/notify.h"

/* How often the line is looked at. */
#define RUNTIME_NOTIFY_LOOK_NS (2 * SEC_NS)

struct runtime_notify_config {
    const struct notify *notify; /* outlives the runtime */
    void *owner;
    /* Set *line: how the program is now. No line breaks, and nothing that a peer chose. */
    void (*describe)(void *owner, struct reason *line);
};

/* Before running. Nothing happens where nobody listens. */
void runtime_notify(struct runtime *runtime, const struct runtime_notify_config *config);

/* Another configuration is being read; or it is in use, or was refused. */
void runtime_notify_reload(struct runtime *runtime, bool reloads);

#endif
