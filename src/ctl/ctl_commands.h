/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_commands.h - the table of commands: all that mpregctl understands (config/command.h).
 *
 * A new verb is a row here and a function; its options are read, explained, completed and documented by that row.
 */
#ifndef CTL_CTL_COMMANDS_H
#define CTL_CTL_COMMANDS_H

#include "config/command.h"

/* Codes of options that have no letter. */
enum ctl_option {
    CTL_OPTION_VERSION = 256,
    CTL_OPTION_WIDE,
    CTL_OPTION_ALL,
    CTL_OPTION_CONFIG,
    CTL_OPTION_ADMIN_CA,
    CTL_OPTION_ADMIN_CERT,
    CTL_OPTION_ADMIN_KEY,
    CTL_OPTION_ID,
    CTL_OPTION_CA,
    CTL_OPTION_CERT,
    CTL_OPTION_KEY,
    CTL_OPTION_OUT,
    CTL_OPTION_NAME,
    CTL_OPTION_DAYS,
    CTL_OPTION_FORCE,
    CTL_OPTION_FEDERATION,
    CTL_OPTION_BRIDGE,
    CTL_OPTION_DNS,
    CTL_OPTION_IP,
    CTL_OPTION_DOMAIN,
    CTL_OPTION_FAR,
    CTL_OPTION_CONNECT,
    CTL_OPTION_CLUSTER,
    CTL_OPTION_ADDRESS,
    CTL_OPTION_SEED,
    CTL_OPTION_AUTHORITY,
};

#define CTL_ALL_OPTION(what)                                                                       \
    {                                                                                              \
        CTL_OPTION_ALL, "all", NULL, COMMAND_TEXT, NULL, (what)                                    \
    }
#define CTL_SHOW_ALL_OPTION                                                                        \
    CTL_ALL_OPTION("show all bridges of the federation; exit code 2: one cannot be asked")

/* mpregctl itself. */
extern const struct command ctl_program;

/* What every verb takes besides its own. */
extern const struct command_option ctl_common_options[];

/* The verbs of `mpregctl policy`. */
extern const struct command ctl_policy_verbs[];

#endif
