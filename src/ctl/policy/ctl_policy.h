/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy.h - the verbs of `mpregctl policy`, and what they share.
 */
#ifndef CTL_CTL_POLICY_H
#define CTL_CTL_POLICY_H

#include "config/policy/policy_files.h"
#include "config/policy/policy_yaml.h"
#include "ctl/common/ctl.h"

/* Of one run: a thousand files of 10,000 rules fit. */
#define CTL_POLICY_MEMORY_MAX ((size_t)4 * 1024 * 1024 * 1024)

/* The policy files of one run, and the memory for what a verb makes of them. */
struct ctl_policy_files {
    struct mem mem;
    struct arena arena;
    struct yaml_errors errors;
    struct policy_yaml **loaded; /* those without errors */
    size_t count;
    size_t tried_count;
    struct policy_cluster cluster; /* by --mpreg and --namespace */
};

/* Call a verb with empty files, which have room for all its arguments, and free them afterwards. Returns its exit code. */
int ctl_policy_with_files(
    struct ctl *ctl, int (*verb)(struct ctl *ctl, struct ctl_policy_files *files));

/* Takes --mpreg or --namespace. APP_OK, or the exit code. */
int ctl_policy_take_cluster(struct ctl_policy_files *files, const struct options *line);

/* The result belongs to `files`. NULL: files->errors says why. */
struct policy_yaml *ctl_policy_files_load(struct ctl_policy_files *files, const char *path);

/* The files have errors: say them, on stdout with -o json, else on stderr. Returns APP_FAILED. */
int ctl_policy_refuse(const struct ctl *ctl, struct yaml_errors *errors);

/* The content with a NUL behind it; other words when it was too long. */
const char *ctl_policy_text(struct buf *buf);

/* Of files alone. */
int ctl_policy_check(struct ctl *ctl);
int ctl_policy_explain(struct ctl *ctl);
int ctl_policy_fmt(struct ctl *ctl);
int ctl_policy_prove(struct ctl *ctl);
int ctl_policy_test(struct ctl *ctl);

/* Of a bridge that runs. */
int ctl_policy_show(struct ctl *ctl);
int ctl_policy_versions(struct ctl *ctl);
int ctl_policy_stats(struct ctl *ctl);
int ctl_policy_apply(struct ctl *ctl); /* also diff */
int ctl_policy_reload(struct ctl *ctl);
int ctl_policy_confirm(struct ctl *ctl);
int ctl_policy_rollback(struct ctl *ctl);
int ctl_policy_shadow(struct ctl *ctl);
int ctl_policy_suggest(struct ctl *ctl);

/* What can reach whom by the policies of several federations. On stdout: a table, or with -o json a line for each way. */
void ctl_policy_print_network(
    const struct ctl *ctl, const struct policy_files *files, struct arena *arena);

/* Print what follows from the rule that a federation takes an origin's topics over one way. false: the files are refused. */
MUST_CHECK bool ctl_policy_print_routes(
    const struct ctl *ctl, const struct policy_files *files, struct arena *arena);

#endif
