/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_commands_records.c - the options of those rows. ctl_records_read() knows their codes. */
#include "ctl/ctl_commands_records.h"

#include "ctl/ctl_commands.h"

const struct command_option ctl_audit_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL, "only records since then: 7d, 2026-12-01" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "the last N records (100), at most 1000" },
    { 'b', "before", "NUMBER", COMMAND_TEXT, NULL, "only records before this one" },
    { 'H', "hash", "HASH", COMMAND_TEXT, NULL,
        "verify: a hash from the log that the chain must contain" },
    { .name = NULL },
};

const struct command_option ctl_usage_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL, "calls since then: 7d, 2026-12-01 (24h)" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "only this link" },
    { 'n', "limit", "N", COMMAND_TEXT, NULL, "the N functions with the most calls (1000)" },
    CTL_SHOW_ALL_OPTION,
    { .name = NULL },
};

const struct command_option ctl_policy_diff_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL,
        "also show the recorded calls since then that it would have refused: 7d, 2026-12-01" },
    { .name = NULL },
};

const struct command_option ctl_policy_suggest_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL, "calls since then: 30d, 2026-12-01 (7d)" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "the link; needed if the bridge has several" },
    { .name = NULL },
};
