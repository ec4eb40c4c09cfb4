/* SPDX-License-Identifier: Apache-2.0 */
/* link_commands.h - what the host asks of links between two steps (bridge.h). Verbs wait for the next step, in their order. */
#ifndef BRIDGE_CONTROL_LINK_LINK_COMMANDS_H
#define BRIDGE_CONTROL_LINK_LINK_COMMANDS_H

#include "bridge/bridge.h"

/* Further verbs for one link are refused until the next step. */
#define LINK_COMMANDS_WAITING_MAX LINK_SESSIONS_MAX

struct link;

struct link_commands {
    uint32_t count;
    struct link_command {
        enum link_verb verb;
        uint32_t session; /* or SESSION_NONE, for the whole link */
    } list[LINK_COMMANDS_WAITING_MAX];
};

/* Do the verbs that wait. */
void link_commands_run(struct bridge *bridge, struct link *link);

#endif
