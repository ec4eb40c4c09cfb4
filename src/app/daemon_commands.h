/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_commands.h - what the daemons understand (config/command.h). */
#ifndef APP_DAEMON_COMMANDS_H
#define APP_DAEMON_COMMANDS_H

#include "config/command.h"

extern const struct command daemon_bridge_command;
extern const struct command daemon_node_command;

#endif
