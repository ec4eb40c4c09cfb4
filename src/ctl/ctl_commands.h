/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_commands.h - the table of commands: all that mpregctl understands (config/command.h).
 *
 * A new verb is a row here and a function; its options are read, explained, completed and documented by that row.
 * tests/integration/test_help.py runs its examples on a bridge of us that has the partner eu.
 */
#ifndef CTL_CTL_COMMANDS_H
#define CTL_CTL_COMMANDS_H

#include "config/command.h"

#define CTL_ALL_OPTION(what)                                                                       \
    {                                                                                              \
        0, "all", NULL, COMMAND_TEXT, NULL, (what)                                                 \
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
