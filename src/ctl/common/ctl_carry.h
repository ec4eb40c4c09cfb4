/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_carry.h - after a command has changed a bridge's files: which siblings differ, and how to carry the change over. */
#ifndef CTL_SETUP_CTL_CARRY_H
#define CTL_SETUP_CTL_CARRY_H

#include "ctl/common/ctl_local.h"

/* Whether the sibling gets its files from the bridge of `config_file`. */
bool ctl_carry_is_source(const char *config_file, const char *sibling);

enum ctl_carry_parts {
    CTL_CARRY_POLICIES = 0, /* and which partners there are */
    CTL_CARRY_ALL,          /* also their trust and blocks */
};

/* Ask the running siblings. Returns {NAME: true} for those that differ in `parts`, and false for those that cannot be asked. */
MUST_CHECK json_t *ctl_carry_find_differing(const struct ctl *ctl, enum ctl_carry_parts parts);

/* Print the line that advises `mpregctl sync`. */
void ctl_carry_print_command(const char *config_file, FILE *out);

/* After that line, say that `sync` would refuse, if `applied_links` (`state.policy_differs` of /v1/status, or NULL) names a link. */
void ctl_carry_print_obstacle(const json_t *applied_links, FILE *out);

/*
 * Print such names, and what to do. `config_file` is NULL for a change that is not in the files that the bridge last read.
 * With -o json the lines go to standard error. Returns whether it has advised `sync`.
 */
bool ctl_carry_print_differing(const struct ctl *ctl, const char *config_file, json_t *names);

/* The same for the keys of `names`, after a change of files that may not be in use yet. Overwrites their values. */
void ctl_carry_print_lacking(const struct ctl *ctl, const char *config_file, json_t *names);

/*
 * Name each sibling of the bridge `own`: those in the folder beside `config_file`, and those in `running`, the array of
 * /v1/siblings or NULL.
 */
void ctl_carry_print(
    const struct ctl *ctl, const char *config_file, const char *own, const json_t *running);

/* The same after `file` was written, if `backup --sibling` copies it, or if the authority of the siblings has been replaced. */
void ctl_carry_print_for_file(const struct ctl *ctl, const char *config_file, const char *file);

/* Name the siblings in the folder as possibly different, for files that they may have already. */
void ctl_carry_print_unasked(const struct ctl *ctl, const char *config_file, const char *own);

#endif
