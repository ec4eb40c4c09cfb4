/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_commands_records.h - the rows of the command table for the verbs that read a bridge's records. */
#ifndef CTL_CTL_COMMANDS_RECORDS_H
#define CTL_CTL_COMMANDS_RECORDS_H

#include "ctl/policy/ctl_policy_suggest.h"
#include "ctl/show/ctl_records.h"

extern const struct command_option ctl_audit_options[];
extern const struct command_option ctl_usage_options[];
extern const struct command_option ctl_policy_diff_options[];
extern const struct command_option ctl_policy_suggest_options[];

/* clang-format off */
#define CTL_AUDIT_VERB \
    { .name = "audit", \
        .usage = "[OPTION]... [verify]", \
        .summary = "who changed what, and who was refused", \
        .text = "Shows the audit records of a bridge with state_dir (docs/reference/audit.md). With " \
                "verify, checks their hash chain.\n" \
                "Exit codes: 0 success, 2 the chain is broken, 1 failure.", \
        .options = ctl_audit_options, \
        .arguments = { { "verify", COMMAND_WORD, "verify" } }, \
        .run = ctl_audit }

#define CTL_USAGE_VERB \
    { .name = "usage", \
        .usage = "[OPTION]...", \
        .summary = "calls by link and function, publications by rule", \
        .text = "Shows calls, failures, bytes and latency from the hourly sums of a bridge with " \
                "state_dir (docs/reference/usage.md).", \
        .options = ctl_usage_options, \
        .run = ctl_usage }

#define CTL_POLICY_SUGGEST_VERB \
    { .name = "suggest", \
        .usage = "[OPTION]...", \
        .summary = "the narrowest policy for the recorded calls", \
        .text = "Prints the policy of a link narrowed to the functions that were called, with " \
                "tests, and lists exports that nobody called (docs/reference/usage.md).", \
        .options = ctl_policy_suggest_options, \
        .run = ctl_policy_suggest }
/* clang-format on */

#endif
