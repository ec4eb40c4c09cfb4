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
    struct policy_edit_state before;
    struct policy_scope requested; /* see struct policy_edit */
    bool lacks_transit;            /* the names look imported, but no rule passes them on */
    bool is_renamed; /* of a share: the pattern matches functions only after a rename */
    bool is_partial; /* the wish holds only for a part of the scope */
};

/* The state that a command keeps when it starts again after the operator's answer. */
struct share_dialog {
    bool has_consent;
    struct reason bypassed; /* the rules that the consent covers */
    uint64_t digest;        /* digest_before at the time of the question */
    json_t *warnings;       /* {text: whether it was printed} */
};

struct sharing {
    struct peering *peer;
    struct share_dialog *dialog;
    struct reason bypassed;  /* the rules that the edit gets around or lifts */
    uint64_t digest_before;  /* rules_hash of `before` */
    const json_t *changes;   /* share_effect_list() of the reload */
    bool allows_others;      /* --shared-file */
    bool has_backlog;        /* publications wait that unshare holds back */
    bool applies_alone;      /* other files have drafts, so the policy is sent without a reload */
    bool has_unread_unshare; /* the link's files have an unshare that the bridge does not use */
    bool has_broken_policy;  /* a policy of another link does not load */
    bool has_absent_sibling;
    bool shares; /* false: the verb is unshare */
    const struct config_link *link;
    struct policy_cluster cluster;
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

/* Note a warning. It is printed after the result, or before a question. */
void share_warn(const struct sharing *sharing, const char *format, ...) PRINTF(2);
void share_print_warnings(const struct sharing *sharing);

/* Set the items from the options. */
void share_items_read(struct sharing *sharing);

/*
 * For a share that undoes an unshare: of the items that no rule accepts, drop those that cover
 * everything, and ask for consent to the others. An unshare leaves no rule for such items, so the
 * same options would share more than before it.
 */
void share_items_limit_to_undo(struct sharing *sharing);

/* "export" or "import". */
const char *share_direction(const struct policy_scope *scope);

/* As on the command line: --export-topic 'orders.*' */
struct reason share_option(const struct policy_scope *scope);

/* Whether a rule with `merge` decided names of the scope before the edit. */
bool share_is_merged(struct sharing *sharing, const struct policy_scope *scope);

/* Whether the scope has a function, topic or service with this name and origin. */
bool share_covers(struct sharing *sharing, const struct policy_scope *scope, const char *name,
    const char *origin);

/*
 * After unshare: report names that a rename still makes match the pattern. false: it is refused.
 * `is_known` is from share_live_has_renamed().
 */
MUST_CHECK bool share_check_not_renamed(
    struct sharing *sharing, struct share_item *item, bool is_known);

/* The same for an export in transit that is given without the prefix of its import. */
MUST_CHECK bool share_check_not_prefixed(struct sharing *sharing, const struct share_item *item);

/* After share: set item->lacks_transit, and warn of it. */
void share_warn_of_transit(struct sharing *sharing, struct share_item *item);

/* The item's names behind our rules, as a pattern; empty if these rename in another way than by a prefix. false: none passes. */
bool share_find_resulting(
    struct sharing *sharing, const struct share_item *item, struct reason *pattern);

/* ---- ctl_share_words.c ---- */

/* The command that completes the change at the partner, as a JSON string; NULL: none is needed. `functions` is from share_live_list(). */
MUST_CHECK json_t *share_partner_command(struct sharing *sharing, const json_t *functions);

/* Print a line for each item, with what now holds for it. */
void share_items_print(struct sharing *sharing);

/* ---- ctl_share_files.c ---- */

/* Set `files` and `before`, and begin the edit. */
MUST_CHECK bool share_files_load(struct sharing *sharing);

/* Run the tests and asserts of each policy that the edit changes, and set `links`. Unless `allows_others`, that of another partner must not be among them. */
MUST_CHECK bool share_files_check(struct sharing *sharing);

/* Whether two policies have the same texts. */
bool share_files_match(const struct policy_yaml *a, const struct policy_yaml *b);

/* The paths of the files that the edit changes, as a new array. */
MUST_CHECK json_t *share_files_list(const struct sharing *sharing);

/* {LINK: policy_digest() after the edit} for the `links`, as a new object. */
MUST_CHECK json_t *share_files_list_digests(const struct sharing *sharing);

/* Append the unified diff of these files. */
void share_files_diff(const struct sharing *sharing, struct buf *out);

/* The body of a request that compares the edited policies with those in use. `with_others`: also the policies that include an edited file. */
MUST_CHECK json_t *share_files_describe(const struct sharing *sharing, bool with_others);

/* After a reload: bound the numbered copies of each file. --files-only leaves none. */
void share_files_tidy(const struct sharing *sharing);

/* Write them, and log that in peer->changes. */
MUST_CHECK bool share_files_write(struct sharing *sharing);

/* ---- ctl_share_live.c: the running bridge. Without one, these do nothing ---- */

/* The link's rows of /v1/functions or /v1/services, as a new array. */
MUST_CHECK json_t *share_live_list(const struct sharing *sharing, enum policy_subject subject);

/* Warn of a pattern that matches no present function, since it may be misspelt. false: unshare has got a renamed name. */
MUST_CHECK bool share_live_check_names(struct sharing *sharing);

/* Whether a known name, which no item covers, crosses under a new name inside the scope. */
bool share_live_has_renamed(struct sharing *sharing, const struct policy_scope *scope);

/* Fill `use` and `silences`. Returns the period of the calls, as words; NULL: there is no bridge. */
const char *share_live_find_use(struct sharing *sharing);

/* Warn if --keep shortens the time of publications that are waiting. */
void share_live_check_keep(struct sharing *sharing);

/* After unshare: begin the `silences`. After share: end the silences of an earlier unshare. */
void share_live_set_silences(struct sharing *sharing);

/* ---- ctl_share_apply.c ---- */

/* Whether the edit can come into use without any other change. Sets `applies_alone` and `has_unread_unshare`. */
MUST_CHECK bool share_apply_check(struct sharing *sharing);

/* Warn if the policy has a variable that this shell lacks, since the bridge may have it. */
void share_warn_of_default(struct sharing *sharing);

/* Warn if the policy has variables, since a list of its patterns then shows this shell's values. */
void share_warn_of_variables(struct sharing *sharing);

/* Have the bridge use the written files. */
enum peering_reload share_apply(const struct sharing *sharing);

/* After a refusal: put the former files back, and have the bridge read them. */
void share_apply_undo(struct sharing *sharing);

/* ---- ctl_share_effect.c ---- */

/* The names in an answer of /v1/policy/differences: [{link, kind, direction, change, name, as}]. */
MUST_CHECK json_t *share_effect_list(const json_t *differences);

/* Print what the reload has changed, and the present functions that share has not let cross. */
void share_effect_print(struct sharing *sharing, const json_t *functions);

/* Have the bridge compare the edit, and print on standard error what it would change. */
void share_effect_preview(const struct sharing *sharing);

/* ---- ctl_share_siblings.c ---- */

/* For share --all: an item that only a sibling has unshared is an undo, and adds no rule here. */
void share_siblings_find_undos(struct sharing *sharing);

/* For unshare: whether a sibling may still accept some of the names, as one that cannot be asked may. */
bool share_siblings_still_share(struct sharing *sharing);

/* For --all: sync, unless the files of a stopped bridge could bring a draft to the siblings. */
void share_siblings_send_files(const struct sharing *sharing, json_t *results, FILE *out);

/*
 * With --all, repeat the command where sync has not brought the change. Returns one line that
 * names the siblings which lack it, or nothing.
 * Appends {bridge, result, output} to `results`, and the details for people to `out`.
 */
struct reason share_siblings_update(struct sharing *sharing, json_t *results, FILE *out);

/* The policy that a running bridge uses for a link, for policy_yaml_free(). NULL: it is unknown. */
MUST_CHECK struct policy_yaml *share_fetch_policy(struct sharing *sharing, const struct ctl *bridge,
    const char *link, const struct yaml_environment *environment);

/* ---- ctl_share_list.c, ctl_share.c ---- */

/* `share PARTNER` without names. Returns the exit code. */
int share_list(struct sharing *sharing);

extern const struct command_option ctl_share_options[];
extern const struct command_option ctl_unshare_options[];

int ctl_share(struct ctl *ctl);

#endif
