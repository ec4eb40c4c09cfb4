/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_peer.h - `mpregctl peer`, `backup` and `restore`: what their parts share (docs/tasks/partners.md).
 *
 * A card is what one side tells the other, as a JSON file: an invitation, the reply to one, or an update. Functions that return false or
 * NULL have reported why.
 */
#ifndef CTL_SETUP_CTL_PEER_H
#define CTL_SETUP_CTL_PEER_H

#include <sys/types.h>

#include "admin/common/peers_json.h"
#include "config/config_bridge.h"
#include "ctl/common/ctl_changes.h"
#include "policy/policy.h"

#define PEERING_TEXT_SIZE_MAX ((size_t)256 * 1024)

struct peering {
    struct ctl *ctl;
    /* The command line. */
    const char *argument;
    const char *config_file;
    const char *authority;
    const char *out;
    const char *code;
    const char *sibling;
    const char *host; /* --address of restore */
    const char *seed;
    struct reason seed_url; /* the text of `seed`, if the option gave it */
    const char *author;     /* of a reload; NULL: the name of the command */
    bool force;
    bool ignores_guard; /* guard.withdraw_max, in a reload */
    bool only_dials;
    bool files_only;
    bool is_dry;              /* --dry-run */
    bool edits_only_policies; /* the verb is `share` or `unshare` */
    bool bridge_hangs;        /* it is treated as stopped; see peering_probe_bridge() */
    bool has_bundle;          /* the verb is `backup` or `restore` */
    FILE *sibling_errors;     /* gets the siblings' standard error; NULL: they inherit ours */
    uint64_t wait_ns;
    uint64_t expires_ns;
    unsigned bridge_max; /* max_bridges of a new link */
    json_t *addresses;   /* ours, for the far side */
    json_t *terms;       /* by option; prefix: TEXT, the others: [TEXT]; never sent */
    struct config_bridge *config;
    json_t *own; /* cards */
    json_t *far;
    json_t *pending; /* PEERING_PENDING of the partner; NULL: none */
    json_t *record;  /* PEERING_RECORD of the partner; empty: none */
    json_t *kept;    /* [PATH] of files whose edits were preserved */
    json_t *effect;  /* an object for /v1/policy/differences after a reload; or NULL */
    struct ctl_changes changes;
    struct mem mem;
    struct buf text; /* of the file that is being read or written */
};

#define peering_fail(peer_, ...) ctl_refuse((peer_)->ctl, __VA_ARGS__)

/* ---- ctl_peer_card.c ---- */

/* "K7QF-2M9X-A4TD": 60 bits of a card's digest. */
struct peering_code {
    char text[15];
};
struct peering_code peering_card_code(const json_t *card);

/*
 * Why --code does not name `code`; NULL: it does. Case, dashes and spaces do not count, and the letters O, I and L are read as
 * the digits that they resemble.
 */
const char *peering_code_fault(const struct peering *peer, const char *code);

/* Ours for the federation `far`; a reply if peer->far is set. */
MUST_CHECK json_t *peering_card_make(struct peering *peer, const char *far);

/* An update with the addresses and the authority of the command line, else with those of the `earlier` update. */
MUST_CHECK json_t *peering_card_make_update(struct peering *peer, const char *far, json_t *earlier);

/* A key of PEERING_SENT_UPDATE, and not of the update that is sent: true if its command had --authority, and the key of that root. */
#define PEERING_IS_OURS "authority_is_ours"

/* A format of its own, so that a program without updates refuses the file. */
#define PEERING_UPDATE_FORMAT "mpreg-peer-update/1"

static inline bool
peering_card_is_update(const json_t *card)
{
    return span_is(span_from_text(ctl_text(card, "format")), PEERING_UPDATE_FORMAT);
}

/* Whether one of the card's addresses is that of an HTTPS front end. */
bool peering_card_has_wss(const json_t *card);

/* If `earlier` differs from peer->own only in its id and times, it takes the place of peer->own. */
MUST_CHECK bool peering_card_reuse(struct peering *peer, json_t *earlier);

/* Give a card a random id and the time at which it expires. */
MUST_CHECK bool peering_card_stamp(const struct peering *peer, json_t *card);

/* Cards without the field `expires` do not expire. */
bool peering_card_expired(const json_t *card);

/* A partner's, with every field checked. */
MUST_CHECK json_t *peering_card_read(struct peering *peer, const char *path);

/* ---- ctl_peer_authority.c ---- */

/*
 * Put the authority of our certificate into peer->text, as tls_export_own() does. *name is the certificate's identity. `far` is
 * the partner, whose link may have a certificate of its own; NULL: the shared one.
 */
MUST_CHECK bool peering_find_authority(struct peering *peer, const char *far, struct reason *name);

/* Put the authority of --authority into peer->text. *is_in_use: it has issued the certificate that `far` sees. */
MUST_CHECK bool peering_read_new_authority(struct peering *peer, const char *far, bool *is_in_use);

/* Whether an authority in `ca_file` has issued `cert_file`; nothing is reported. Overwrites peer->text. */
bool peering_has_issued(
    struct peering *peer, const char *ca_file, const char *cert_file, const char *key_file);

/* Warn if our certificate for the partner `far` is not under the authority of peer->own, which was replaced meanwhile. Overwrites peer->text. */
void peering_warn_of_replaced_authority(struct peering *peer, const char *far);

/* Show the authorities and the identity that a card asks its receiver to trust. */
void peering_print_trust(const json_t *card);

/* ---- ctl_peer_terms.c ---- */

/* Whether an array has this string. */
bool peering_has_text(const json_t *array, const char *text);

/* Whether none of the options is given. */
bool peering_terms_are_empty(const json_t *terms);

/* Set peer->terms from peer->record: the options of accept, together with those of invite. */
void peering_terms_load(struct peering *peer);

/*
 * Let --transit cover topics if this command shares some, or if another partner's terms import some; services likewise. The terms
 * record the decision, so a policy gains nothing until its command is repeated.
 */
void peering_terms_extend_transit(struct peering *peer);

/* The patterns of --export, --import-topic and so on, or with "transit" its origins; and the text that is put before their names. */
const json_t *peering_terms_patterns(
    const struct peering *peer, enum policy_subject subject, const char *direction);
struct reason peering_terms_prefix(
    const struct peering *peer, enum policy_subject subject, const char *direction);

/* The exports and imports in peer->terms, as [{direction, kind, pattern, as, origin}]. The caller frees the array. */
MUST_CHECK json_t *peering_terms_list(const struct peering *peer);

/* Print the exports and imports for the partner `name`, one a line. */
void peering_terms_print(const struct peering *peer, const char *name);

/* Warn of an option that is probably a mistake. */
void peering_terms_warn(struct peering *peer);
/* Whether the rules of this section and direction get `replies: true`. */
bool peering_terms_allow_replies(
    const struct peering *peer, enum policy_subject subject, const char *direction);
/* The `keep.for` of the rules of this section; NULL: they have no `keep`. */
const char *peering_terms_keep(const struct peering *peer, enum policy_subject subject);

/* ---- ctl_peer_files.c ---- */

/* Our invitation and its terms, until the reply comes. */
#define PEERING_PENDING ".d/invitation.json"

/*
 * The last completed exchange. `own` and `far`: the cards. `options`: those of accept. `invited`: PEERING_PENDING at that time.
 * `written`: the generated policy and link keys, to recognize edits. `removed`: codes of the files of ended partnerships.
 * `update`: the last update that was accepted. `withdrawn`: the last `peer remove` withdrew an invitation, and removed no link.
 */
#define PEERING_RECORD PEERS_JSON_RECORD

#define PEERING_SENT_UPDATE    PEERS_JSON_UPDATE
#define PEERING_POLICY         ".d/policy.yaml"
#define PEERING_REMOVED_LINK   CONFIG_REMOVED_LINK
#define PEERING_REMOVED_POLICY ".d/removed-policy.yaml"

/* Set peer->pending and peer->record. */
void peering_load_partner(struct peering *peer, const char *name);

/* The link that `peer remove` has set aside, for yaml_doc_free(). NULL: there is none, or it is not valid YAML. */
MUST_CHECK struct yaml_doc *peering_load_removed_link(const struct peering *peer, const char *name);

/* A file or a buffer as a JSON string, for json_decref(). NULL, and nothing is reported: errno says why. */
MUST_CHECK json_t *peering_read_text(struct peering *peer, const char *path);
MUST_CHECK json_t *peering_string(const struct buf *text);

static inline struct span
peering_span(const json_t *string)
{
    return span_from(json_string_value(string), json_string_length(string));
}

/* Append `value` as a YAML scalar between two plain texts. */
void peering_add_line(struct buf *out, const char *before, const char *value, const char *after);

MUST_CHECK bool peering_make_folder(const struct peering *peer, const char *path);
MUST_CHECK bool peering_make_folders(const struct peering *peer, const char *name);
MUST_CHECK bool peering_write_json(struct peering *peer, const char *path, const json_t *json);

/* Write peer->text, with the permissions of the file `like` if that exists. A file with other contents is kept as a numbered copy. */
MUST_CHECK bool peering_write_text(struct peering *peer, const char *path, const char *like);

/* Write `text`, or remove the file if that is NULL. The old file is kept as a numbered copy. */
MUST_CHECK bool peering_replace_file(
    struct peering *peer, const char *path, const json_t *text, mode_t mode);

/* The partner's authority, from peer->far: in place of the present ones, or beside them if an update says `keep_authorities`. */
MUST_CHECK bool peering_write_authority(struct peering *peer, const char *name);

/* Whether `name` is a former partner, and there are terms for the new one. They then replace the former policy, whatever its edits. */
bool peering_replaces_policy(const struct peering *peer, const char *name);

/* The policy from the terms. Unless they replace it, an edited policy stays, and the generated one is written beside it. */
MUST_CHECK bool peering_write_policy(struct peering *peer, const char *name);

/* Whether the partner's policy is another file or text than the last generated one, so that the terms do not describe it. */
bool peering_policy_is_edited(struct peering *peer, const char *name);

/* Whether the configuration has a link with this name or federation. */
bool peering_is_partner(const struct peering *peer, const char *name);

/* A link's text as a document without expanded variables, for yaml_doc_free(). NULL: it is not YAML. */
MUST_CHECK struct yaml_doc *peering_parse_link(struct span text);

/*
 * Whether the partner's link, or its removed link, has been pointed away from the generated policy file.
 * In either case, `file` names the link's policy for a message.
 */
bool peering_link_has_other_policy(struct peering *peer, const char *name, struct ctl_path *file);

/* ---- ctl_peer_link.c ---- */

/* Whether the bridge has a place for another link. Sets peer->bridge_max. */
MUST_CHECK bool peering_check_room(struct peering *peer);

/* The record and the link, from both cards. The link of a removed partner returns with its edits; see peering_replaces_policy(). */
MUST_CHECK bool peering_write_link(struct peering *peer, const char *name);

/* Put the addresses of peer->far into the link, unless its addresses were edited. */
MUST_CHECK bool peering_write_addresses(struct peering *peer, const struct config_link *link);

/* Let the link accept dials at the addresses of peer->own, unless those keys were edited. */
MUST_CHECK bool peering_write_accept(struct peering *peer, const struct config_link *link);

/* ---- ctl_peer_config.c ---- */

/* Read the configuration and check its policies; errors are printed. `peer --files-only` needs no private key or token. */
MUST_CHECK struct config_bridge *peering_load_config(const struct peering *peer);

/* ---- ctl_peer_bridge.c ---- */

/* Wait for the lock on the configuration. Release it before waiting for a person or for ssh. */
void peering_lock(const struct peering *peer);
void peering_unlock(void);

/* Set `bridge_hangs` unless the bridge answers or refuses within seconds. */
void peering_probe_bridge(struct peering *peer);

/* The running bridge, in `local`; it reports no failures. NULL as for peering_get(). */
struct ctl *peering_find_bridge(const struct peering *peer, struct ctl_local *local);

/* Whether a link, or with NULL each link, has no applied or rolled back policy. If not, see *why. */
MUST_CHECK bool peering_uses_policy_files(
    const struct ctl *bridge, const char *link, struct reason *why);

/*
 * Whether a reload would change nothing. If not, see *why; it is empty after a reported failure.
 * Keys that wait for a restart are no draft. They are appended to `waiting`, which may be NULL.
 */
MUST_CHECK bool peering_has_no_draft(
    const struct ctl *bridge, struct reason *why, struct reason *waiting);

/*
 * A member of the running bridge's answer; `from_all` adds the siblings' lists, and an item with `bridge` and `error` for each
 * sibling that cannot be asked. NULL, and nothing is reported: the bridge does not answer, or --files-only is given.
 */
MUST_CHECK json_t *peering_get(
    const struct peering *peer, const char *path, const char *key, bool from_all);

enum peering_reload {
    PEERING_RELOADED = 0,
    PEERING_NOT_RUNNING,
    PEERING_REFUSED, /* by the check of the files, or by the bridge; reported */
};

/*
 * Check the files, and reload the bridge unless --files-only is given. Only the policy of `partner` may change by that, so that no
 * draft for another one comes into use. NULL: the caller has checked for drafts.
 */
MUST_CHECK enum peering_reload peering_apply(const struct peering *peer, const char *partner);

/* For share and unshare, which take a refused edit back, so that policy diff does not show it. */
#define PEERING_GUARDED_EDIT                                                                       \
    "nothing was changed: more names would vanish than guard.withdraw_max allows; --dry-run "      \
    "lists them, and --force passes the guard"

/* Whether the running bridge uses an applied or rolled back policy for the link. False: also unknown. */
bool peering_policy_is_applied(const struct peering *peer, const char *link);

/* The running bridge and its siblings, asked anew. NULL as for peering_get(). */
MUST_CHECK json_t *peering_list_siblings(const struct peering *peer);

/* If the command has changed files in peers_dir, name the siblings that now differ. */
void peering_print_siblings(const struct peering *peer);

/* A line that says when the change takes effect; empty if it has. */
const char *peering_effect_text(const struct peering *peer, enum peering_reload result);

/* ---- ctl_peer_verbs.c, ctl_peer_accept.c, ctl_peer_update.c ---- */

/* Whether a link to `name` can be added. */
MUST_CHECK bool peering_check_new(struct peering *peer, const char *name);

/* The file for the partner: --out, or OWN-to-FAR.KIND. */
struct ctl_path peering_card_path(const struct peering *peer, const char *kind);

void peering_print_addresses(const json_t *card);

/* Write an existing partner's policy and record, after the options in peer->record have changed. */
MUST_CHECK bool peering_rewrite_policy(struct peering *peer, const char *name);

/* Print an existing partner's exports and imports, or a notice that its policy was edited or applied. */
void peering_print_shared(struct peering *peer, const char *name);

/* Name the unshares that the running bridge has for a partner. They outlast its removal. */
void peering_warn_of_unshares(const struct peering *peer, const char *name);

/* Each verb returns the exit code. */
int peering_invite(struct peering *peer);
int peering_accept(struct peering *peer);
int peering_update(struct peering *peer);
int peering_accept_update(struct peering *peer);
int peering_list(struct peering *peer);
int peering_remove(struct peering *peer);

/* ---- ctl_peer.c ---- */

extern const struct command ctl_peer_verbs[];
extern const struct command_option ctl_backup_options[];
extern const struct command_option ctl_restore_options[];

/* Refuse --transit for the own federation, since that rule would export the whole cluster. Returns APP_OK or APP_USAGE. */
int peering_check_transit(const struct peering *peer);

/* Read the command line into a struct peering, and call `verb` with it. Returns the exit code. */
int peering_run(struct ctl *ctl, int (*verb)(struct peering *peer));

/* The verbs of `peer`, and `backup` and `restore`. */
int ctl_peer_run(struct ctl *ctl);

/* In peers_dir: NAME and SUFFIX. */
static inline struct ctl_path
peering_path(const struct peering *peer, const char *name, const char *suffix)
{
    return ctl_path("%s/%s%s", peer->config->peers_dir, name, suffix);
}

#endif
