/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share.h - `mpregctl share` and `unshare`: what their parts have in common. Functions that return false have reported why. */
#ifndef CTL_SHARE_CTL_SHARE_H
#define CTL_SHARE_CTL_SHARE_H

#include "config/policy/policy_edit.h"
#include "ctl/peer/ctl_peer.h"

/* One pattern of the command line, or one section of a --transit. */
struct share_item {
    struct policy_scope scope;
    struct policy_edit_terms terms;
    struct reason prefix; /* the text of terms.prefix */
};

struct sharing {
    struct peering *peer;
    bool shares; /* false: the verb is unshare */
    const struct config_link *link;
    struct ctl
        *bridge; /* asks the running bridge without reporting failures; NULL: it is not asked */
    struct list files;                /* all policy files of the configuration */
    const struct policy_yaml *before; /* the link's, in `files` */
    struct policy_edit edit;
    struct share_item *items;
    size_t item_count;
    json_t *links;    /* [NAME] of the links whose policy the edit changes */
    json_t *use;      /* [{kind, direction, name, count}] of what unshare stops */
    json_t *silences; /* {"KIND NAME": body for /v1/silences/add} for the same */
    struct mem mem;
    struct arena arena;
};

/* ---- ctl_share_items.c ---- */

/* Set the items from the options. */
void share_items_read(struct sharing *sharing);

/* "export" or "import". */
const char *share_direction(const struct policy_scope *scope);

/* As on the command line: --export-topic 'orders.*' */
struct reason share_option(const struct policy_scope *scope);

/* Whether the scope has a function, topic or service with this name and origin. */
bool share_covers(struct sharing *sharing, const struct policy_scope *scope, const char *name,
    const char *origin);

/* For unshare: refuse a scope that passes only as the result of a rule's prefix, since those names would go on crossing. */
MUST_CHECK bool share_check_not_renamed(struct sharing *sharing, const struct policy_scope *scope);

/* In the partner's command, this stands for names that no pattern is known for. */
#define SHARE_UNKNOWN_NAMES "PATTERN"

/* The command that completes the change at the partner, as a JSON string; NULL: none is needed. `functions` is from share_live_list(). */
MUST_CHECK json_t *share_partner_command(struct sharing *sharing, const json_t *functions);

/* Print a line for each item, with what now holds for it. */
void share_items_print(struct sharing *sharing);

/* ---- ctl_share_files.c ---- */

/* Set `files` and `before`, and begin the edit. */
MUST_CHECK bool share_files_load(struct sharing *sharing);

/* Run the tests and asserts of each policy that the edit changes, and set `links`. Unless `allows_others`, that of another partner must not be among them. */
MUST_CHECK bool share_files_check(struct sharing *sharing, bool allows_others);

/* The paths of the files that the edit changes, as a new array. */
MUST_CHECK json_t *share_files_list(const struct sharing *sharing);

/* Append the unified diff of these files. */
void share_files_diff(const struct sharing *sharing, struct buf *out);

/* Write them, and log that in peer->changes. */
MUST_CHECK bool share_files_write(struct sharing *sharing);

/* ---- ctl_share_live.c: the running bridge. Without one, these do nothing ---- */

/* The link's rows of /v1/functions or /v1/services, as a new array. */
MUST_CHECK json_t *share_live_list(const struct sharing *sharing, enum policy_subject subject);

/* Whether the bridge uses its files, so that a reload brings no other change. */
MUST_CHECK bool share_live_is_current(const struct sharing *sharing);

/* Warn of a pattern that matches no present function, since it may be misspelt. false: unshare has got a renamed name. */
MUST_CHECK bool share_live_check_names(struct sharing *sharing);

/* Fill `use` and `silences`. Returns the period that they cover, as words; NULL: there is no bridge. */
const char *share_live_find_use(struct sharing *sharing);

/* After unshare: begin the `silences`. After share: end the silences of an earlier unshare. */
void share_live_set_silences(const struct sharing *sharing);

/* ---- ctl_share_list.c, ctl_share.c ---- */

/* `share PARTNER` without names. */
void share_list(struct sharing *sharing);

extern const struct command_option ctl_share_options[];
extern const struct command_option ctl_unshare_options[];

int ctl_share(struct ctl *ctl);

#endif
