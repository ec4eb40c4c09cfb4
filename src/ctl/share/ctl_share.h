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
    bool is_renamed;   /* of a share: the pattern matches functions only after a rename */
    struct reason id;  /* of its stored unshare */
    bool is_unmatched; /* no present function has such a name */
    bool is_accepted;  /* of a share: the rules accept a part of the scope */
    bool is_passed_on; /* of a share: so does a rule for transit */
    bool is_held;      /* of a share: another unshare may still stop some of its names */
    bool is_partial;   /* the wish holds only for a part of the scope */
};

/* The state that a command keeps when it starts again after the operator's answer. */
struct share_dialog {
    bool has_consent;
    struct reason bypassed; /* the rules that the consent covers */
    uint64_t digest;        /* digest_before at the time of the question */
    json_t *unshares;       /* share_state.set at that time */
    json_t *warnings;       /* {text: whether it was printed} */
};

/* The stored unshares (admin/common/unshares_json.h). */
struct share_state {
    json_t *set;                    /* NULL: none can be stored, so the file has to do */
    json_t *change;                 /* by this command */
    json_t *told;                   /* {NAME: true} of the siblings that have confirmed it */
    struct policy_overlay *overlay; /* of the partner, before the change */
    bool writes_copies; /* false: new rules hold by themselves, as a sibling of 0.8.0 needs */
    bool is_unread;     /* there may be some, but they cannot be read */
    bool is_frozen;     /* a bridge that does not answer holds state_dir */
    bool is_unsaved;    /* the bridge has the change, but cannot write it to its disk */
};

struct sharing {
    struct share_state state;
    /* Why the file cannot be edited, and its details. That ends the command only if it `needs_file`. */
    struct reason obstacle;
    struct yaml_errors *errors;
    bool needs_file;
    bool knows_rules; /* false: `before` is an empty policy, since none could be loaded */
    struct policy_yaml *stand_in; /* `before`, if that is not in `files` */
    struct config_link unlisted;  /* `link`, if only the running bridge has it */
    json_t *effect;               /* in the form of /v1/policy/differences */
    struct peering *peer;
    struct share_dialog *dialog;
    struct reason bypassed; /* the rules that the edit gets around or lifts */
    uint64_t digest_before; /* rules_hash of `before` */
    const json_t *changes;  /* share_effect_list() of `effect` */
    bool allows_others;     /* --shared-file */
    bool adds_rule;         /* --add-rule */
    bool has_backlog;       /* publications wait that unshare holds back */
    bool shares;            /* false: the verb is unshare */
    const struct config_link *link;
    struct policy_cluster cluster;
    struct ctl
        *bridge; /* asks the running bridge without reporting failures; NULL: it is not asked */
    struct list files;                /* all policy files of the configuration */
    const struct policy_yaml *before; /* the link's, in `files` */
    struct policy_edit edit;
    struct share_item *items;
    size_t item_count;
    json_t *links;       /* [NAME] of the links whose policy or unshares the command changes */
    json_t *use;         /* [{kind, direction, name, count}] of what unshare stops */
    json_t *listed;      /* {"functions"|"services": rows}: what share_live_list() has fetched */
    json_t *use_by_name; /* {"KIND DIRECTION NAME": item of `use`} */
    json_t *silences;    /* {"KIND NAME": body for /v1/silences/add} for the same */
    struct mem mem;
    struct arena arena;
};

static inline bool
share_has_obstacle(const struct sharing *sharing)
{
    return sharing->obstacle.text[0] != '\0';
}

/* ---- ctl_share_notes.c ---- */

/* Note the first reason why the file cannot be edited, and return false. */
bool share_note_obstacle(struct sharing *sharing, const char *format, ...) PRINTF(2);

/* Note a warning. It is printed after the result, or before a question. */
void share_warn(const struct sharing *sharing, const char *format, ...) PRINTF(2);
void share_print_warnings(const struct sharing *sharing);

/* Whether an item is a further section of the --transit before it. */
bool share_item_continues(const struct sharing *sharing, size_t item);

/* "export" or "import". */
const char *share_direction(const struct policy_scope *scope);

/* As on the command line: --export-topic 'orders.*' */
struct reason share_option(const struct policy_scope *scope);

/* Add the links of an answer of /v1/policy/differences, which may be NULL, to `effect`. */
void share_effect_add(json_t *effect, const json_t *differences);

/* ---- ctl_share_state.c ---- */

/* Set `state`, from the running bridge or else from state_dir. */
void share_state_read(struct sharing *sharing);
void share_state_end(struct share_state *state);

/* The partner's part of the set; or NULL. */
const json_t *share_state_of_partner(const struct sharing *sharing);

/* Whether a share of the scope lifts a stored unshare, or repeats a share that has. */
bool share_state_knows(const struct sharing *sharing, const struct policy_scope *scope);

/* Whether one unshare holds back the whole scope. */
bool share_state_stops(const struct sharing *sharing, const struct policy_scope *scope);

/* Give each item its `id`. */
void share_state_name_items(struct sharing *sharing);

/* After share_files_check(): fill state.change, and add the links that it concerns to `links`. */
MUST_CHECK bool share_state_plan(struct sharing *sharing);

static inline bool
share_state_changes(const struct sharing *sharing)
{
    return json_object_size(sharing->state.change) > 0;
}

/* The running bridge's preview of the change, as a new reference; or NULL. */
MUST_CHECK json_t *share_state_preview(const struct sharing *sharing);

/* Give the change to the bridge, or leave it in state_dir. */
MUST_CHECK bool share_state_store(struct sharing *sharing);

/* Give it to an item of /v1/siblings. A failure becomes its `error`. */
void share_state_tell(struct sharing *sharing, json_t *sibling);

/* ---- ctl_share_items.c ---- */

/* Set the items from the options. */
void share_items_read(struct sharing *sharing);

/*
 * For a share that undoes an unshare which is only in the file: of the items that no rule accepts, drop those that cover
 * everything, and ask for consent to the others. An unshare leaves no rule for such items, so the
 * same options would share more than before it.
 */
void share_items_limit_to_undo(struct sharing *sharing);

/* Whether the edited policy accepts a part of the scope by a rule for transit. */
bool share_passes_on(struct sharing *sharing, const struct policy_scope *scope);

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

/* Here and in ctl_share_apply.c, false means that an obstacle is noted, or that a failed request is reported. */

/* Set `files` and `before`, and begin the edit. */
void share_files_load(struct sharing *sharing);

/* The policy that a running bridge uses for a link, for policy_yaml_free(). NULL: it is unknown. */
MUST_CHECK struct policy_yaml *share_fetch_policy(struct sharing *sharing, const struct ctl *bridge,
    const char *link, const struct yaml_environment *environment);

/* If the running bridge uses other texts than the files, put those in their place. Returns whether it has. */
bool share_files_follow_bridge(struct sharing *sharing);

/* Run the tests and asserts of each policy that the edit changes, and set `links`. Unless `allows_others`, that of another partner must not be among them. */
MUST_CHECK bool share_files_check(struct sharing *sharing);

/* Whether the edit does more than add or remove copies of stored unshares. */
bool share_files_change_rules(const struct sharing *sharing);

/* Whether two policies have the same texts. */
bool share_files_match(const struct policy_yaml *a, const struct policy_yaml *b);

/* The paths of the files that the edit changes, as a new array. */
MUST_CHECK json_t *share_files_list(const struct sharing *sharing);

/* {LINK: policy_digest() after the edit} for the `links`, as a new object. */
MUST_CHECK json_t *share_files_list_digests(const struct sharing *sharing);

/* Append the unified diff of these files. */
void share_files_diff(const struct sharing *sharing, struct buf *out);

/* The body of a request that compares the edited policies with those in use. */
MUST_CHECK json_t *share_files_describe(const struct sharing *sharing);

/* After a reload: bound the numbered copies of each file. --files-only leaves none. */
void share_files_tidy(const struct sharing *sharing);

/* Write them, and log that in peer->changes. */
MUST_CHECK bool share_files_write(struct sharing *sharing);

/* ---- ctl_share_live.c: the running bridge. Without one, these do nothing ---- */

/* The link's rows of /v1/functions or /v1/services, as a new array. The bridge is asked once before the change, and once after it. */
MUST_CHECK json_t *share_live_list(const struct sharing *sharing, enum policy_subject subject);

/* Warn of a pattern that matches no present function, since it may be misspelt. false: unshare has got a renamed name, or share an import. */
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

/* Whether the edit can come into use without any other change. */
MUST_CHECK bool share_apply_check(struct sharing *sharing);

/* Warn if the policy has a variable that this shell lacks, since the bridge may have it. */
void share_warn_of_default(struct sharing *sharing);

/* Warn if the policy has variables, since a list of its patterns then shows this shell's values. */
void share_warn_of_variables(struct sharing *sharing);

/* Write the files and reload, or leave them as they were. Without `needs_file`, a failure is an obstacle. */
enum peering_reload share_apply(struct sharing *sharing);

/* Warn if nothing crosses the link, whatever its policy. */
void share_warn_of_closed_link(const struct sharing *sharing);

/* ---- ctl_share_effect.c ---- */

/* The names in an answer of /v1/policy/differences: [{link, kind, direction, change, name, as}]. */
MUST_CHECK json_t *share_effect_list(const json_t *differences);

/* Print what the command has changed, and the present functions that share has not let cross. */
void share_effect_print(struct sharing *sharing, const json_t *functions);

/* Have the bridge compare the change. Adds what it would change to `effect`, and prints that on standard error. */
void share_effect_preview(struct sharing *sharing);

/* ---- ctl_share_siblings.c ---- */

/* For share --all: sync, unless the files of a stopped bridge could bring a draft to the siblings. */
void share_siblings_send_files(const struct sharing *sharing, json_t *results, FILE *out);

/*
 * Tell the siblings of the stored change. With --all, repeat the command where that or sync is not enough. Returns one line that
 * names the siblings which lack it, or nothing.
 * Appends {bridge, result, output} to `results`, and the details for people to `out`.
 */
struct reason share_siblings_update(struct sharing *sharing, json_t *results, FILE *out);

/* ---- ctl_share_list.c, ctl_share.c ---- */

/* `share PARTNER` without names. Returns the exit code. */
int share_list(struct sharing *sharing);

extern const struct command_option ctl_share_options[];
extern const struct command_option ctl_unshare_options[];

int ctl_share(struct ctl *ctl);

#endif
