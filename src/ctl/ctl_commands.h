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

/* clang-format off */
/* The options that name a link's exports and imports, for `peer` and `share`. */
#define CTL_TERM_OPTIONS \
    { 0, "export", "PATTERN", COMMAND_TEXT, NULL, \
        "functions that the partner may call; repeatable (none)" }, \
    { 0, "import", "PATTERN", COMMAND_TEXT, NULL, \
        "functions to take from the partner; repeatable (none)" }, \
    { 0, "export-topic", "PATTERN", COMMAND_TEXT, NULL, \
        "topics that the partner may subscribe to; repeatable (none)" }, \
    { 0, "replies", NULL, COMMAND_TEXT, NULL, \
        "let the partner's subscribers reply to the exported topics" }, \
    { 0, "import-topic", "PATTERN", COMMAND_TEXT, NULL, \
        "topics to take from the partner; repeatable (none)" }, \
    { 0, "keep", "TIME", COMMAND_TEXT, NULL, \
        "keep the topics through an outage of this long, if the partner does too" }, \
    { 0, "export-service", "PATTERN", COMMAND_TEXT, NULL, \
        "service records (NAME.NAMESPACE) that the partner may list; repeatable (none)" }, \
    { 0, "import-service", "PATTERN", COMMAND_TEXT, NULL, \
        "service records to take from the partner; repeatable (none)" }, \
    { 0, "transit", "FEDERATION", COMMAND_LINK, NULL, \
        "also export the imports that have this origin; repeatable (none)" }, \
    { 0, "prefix", "TEXT", COMMAND_TEXT, NULL, \
        "put this before the names of imports, such as eu.; a service gets eu-" }
/* How `sync` reaches a sibling. */
#define CTL_SSH_OPTIONS \
    { 0, "ssh", "COMMAND", COMMAND_TEXT, NULL, \
        "connects to a sibling by its name ($MPREG_SSH, else ssh)" }, \
    { 0, "remote", "COMMAND", COMMAND_TEXT, NULL, \
        "runs on a sibling, such as 'sudo mpregctl' ($MPREG_REMOTE, else mpregctl)" }
/* clang-format on */

/* mpregctl itself. */
extern const struct command ctl_program;

/* What every verb takes besides its own. */
extern const struct command_option ctl_common_options[];

/* The verbs of `mpregctl policy`. */
extern const struct command ctl_policy_verbs[];

#endif
