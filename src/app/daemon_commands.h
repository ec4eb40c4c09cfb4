/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_commands.h - what the daemons understand (config/command.h). */
#ifndef APP_DAEMON_COMMANDS_H
#define APP_DAEMON_COMMANDS_H

#include "config/command.h"

/* Codes of options that have no letter. */
enum daemon_option {
    DAEMON_OPTION_CHECK = 256,
    DAEMON_OPTION_VERSION,
    DAEMON_OPTION_RELOAD,
};

extern const struct command daemon_bridge_command;
extern const struct command daemon_node_command;

#endif
