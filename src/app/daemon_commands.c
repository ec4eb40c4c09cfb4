/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_commands.c - both take the same options. */
#include "app/daemon_commands.h"

#define SIGNALS_AND_CODES                                                                          \
    "TERM\tleave the cluster in order, as for a restart; open calls get 5 s to end\n"              \
    "INT\tstop for good, without leave_time\n"                                                     \
    "HUP\tread FILE again\n"                                                                       \
    "Exit codes: 0 stopped by a signal, 1 failed, 2 the configuration is wrong, 64 the command "   \
    "line is wrong."

static const struct command_option options[] = {
    { 'c', "config", "FILE", COMMAND_FILE, NULL, "configuration file; required" },
    { 0, "check", NULL, COMMAND_TEXT, NULL,
        "check FILE, print the effective configuration and exit" },
    { 0, "reload", "PID", COMMAND_TEXT, NULL,
        "for systemd: make that process reload, and fail if it does not; both need the same "
        "$RUNTIME_DIRECTORY" },
    { 0, "version", NULL, COMMAND_TEXT, NULL, "print the version" },
    { 'h', "help", NULL, COMMAND_TEXT, NULL, "print this" },
    { .name = NULL },
};

const struct command daemon_bridge_command = {
    .name = "mpreg-bridge",
    .usage = "--config FILE [--check]",
    .summary = "gateway between federations of MPREG clusters",
    .text =
        "Connects to the servers of its own cluster, holds links to bridges of other "
        "federations, and passes on the functions that policy allows. mpregctl init writes a "
        "first FILE. With the environment variable MPREG_FALLBACK_DIR, it keeps a copy of its last "
        "good files in that folder, and starts with them if a reload would refuse "
        "FILE.\n" SIGNALS_AND_CODES,
    .files = "bridge.yaml\tthe usual name of FILE: the cluster, certificates, links and policies. "
             "docs/reference/configuration.md has every key",
    .options = options,
};

const struct command daemon_node_command = {
    .name = "mpreg-node",
    .usage = "--config FILE [--check]",
    .summary = "ordinary node of an MPREG cluster",
    .text = "Serves functions, which are programs of your own, and calls those of its cluster for "
            "clients.\n" SIGNALS_AND_CODES,
    .files = "node.yaml\tthe usual name of FILE: the cluster and the functions. "
             "docs/node/configuration.md has every key",
    .options = options,
};
