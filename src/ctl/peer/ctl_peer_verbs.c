/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_verbs.c - invite, list, remove, and what the verbs share. A link's file stays only if the bridge can use the result. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <dirent.h>
#include <unistd.h>

#include "base/shell_quote.h"
#include "ctl/common/ctl_blocks.h"
#include "ctl/common/ctl_http.h"
#include "ctl/peer/ctl_peer.h"
#include "ctl/show/ctl_view.h"

static bool
exists(const struct peering *peer, const char *name, const char *suffix)
{
    return access(peering_path(peer, name, suffix).text, F_OK) == 0;
}

bool
peering_check_new(struct peering *peer, const char *name)
{
    if (strcmp(name, peer->config->bridge.federation) == 0) {
        return peering_fail(peer, "'%s' is this bridge's own federation", name);
    }
    if (peering_is_partner(peer, name)) {
        return peering_fail(peer,
            "%s is a partner already. mpregctl share changes what crosses, and peer update an "
            "address; only a new partnership needs peer remove",
            name);
    }
    CTL_EACH (origin, ctl_at(peer->terms, "transit")) {
        const char *text = json_string_value(origin);
        /* Only a warning, since the federation may lie beyond a partner. */
        if (!peering_is_partner(peer, text) && !exists(peer, text, PEERING_PENDING)) {
            ctl_warn(peer->ctl, "--transit %s names no partner and no open invitation", text);
        }
    }
    return peering_check_room(peer);
}

struct ctl_path
peering_card_path(const struct peering *peer, const char *kind)
{
    return peer->out != NULL ? ctl_path("%s", peer->out)
                             : ctl_path("%s-to-%s.%s", ctl_text(peer->own, "from"),
                                   ctl_text(peer->own, "to"), kind);
}

bool
peering_rewrite_policy(struct peering *peer, const char *name)
{
    peering_terms_load(peer);
    return peering_write_policy(peer, name) &&
           peering_write_json(peer, peering_path(peer, name, PEERING_RECORD).text, peer->record);
}

void
peering_print_shared(struct peering *peer, const char *name)
{
    if (peering_policy_is_applied(peer, name)) {
        (void)puts("An applied or rolled back policy decides what is shared, not these options or "
                   "the file; see mpregctl share and policy diff.");
    } else if (peering_policy_is_edited(peer, name)) {
        (void)puts(
            "The edited policy decides what is shared; mpregctl share shows and changes that.");
    } else {
        peering_terms_print(peer, name);
        (void)puts("To change that, use mpregctl share and unshare.");
    }
}

void
peering_warn_of_unshares(const struct peering *peer, const char *name)
{
    json_t *unshares = peering_get(peer, "/v1/policy", "unshares", false);
    (void)fflush(stdout);
    CTL_EACH (one, unshares) {
        if (ctl_is(one, "partner", name)) {
            ctl_warn(peer->ctl,
                "the %s stays unshared for %s, whatever the policy says, until mpregctl share "
                "lifts that",
                ctl_text(one, "names"), name);
        }
    }
    json_decref(unshares);
}

void
peering_print_addresses(const json_t *card)
{
    CTL_EACH (address, ctl_at(card, "addresses")) {
        (void)printf("%s dials %s at %s.\n", ctl_text(card, "to"), ctl_text(card, "from"),
            json_string_value(address));
    }
    if (peering_card_has_wss(card)) {
        (void)printf("The front end of %s must route WebSockets to the link port "
                     "(docs/tasks/network.md).\n",
            ctl_text(card, "from"));
    }
}

/* ---- invite ---- */

/* The partner has accepted this invitation. Other terms replace those of the earlier invite, and rewrite the policy. */
static bool
correct_terms(struct peering *peer, const char *name)
{
    (void)json_object_set(peer->record, "invited", peer->terms);
    return peering_rewrite_policy(peer, name);
}

/* Sets peer->own. A repeated command gives the same invitation, so that the reply to it stays valid. */
static bool
make_invitation(struct peering *peer, const char *name, bool is_partner)
{
    const json_t *earlier = is_partner ? ctl_at(peer->record, "invited") : peer->pending;
    json_t *card = ctl_at(earlier, "invitation");
    if ((!is_partner || card == NULL) && !peering_check_new(peer, name)) {
        return false;
    }
    peer->own = peering_card_make(peer, name);
    if (peer->own == NULL) {
        return false;
    }
    bool is_reused = (is_partner || !peering_card_expired(card)) && peering_card_reuse(peer, card);
    /* A repeat without options, as after the expiry, must not drop what the open invitation shares. */
    if (!is_partner && peering_terms_are_empty(peer->terms)) {
        (void)json_object_update(peer->terms, peer->pending);
    }
    (void)json_object_set(peer->terms, "invitation", peer->own);
    if (is_partner) {
        return json_equal(peer->terms, earlier) ||
               (is_reused && !peering_terms_are_empty(peer->terms) ? correct_terms(peer, name)
                                                                   : peering_check_new(peer, name));
    }
    return (is_reused || peering_card_stamp(peer, peer->own)) && peering_make_folders(peer, name) &&
           peering_write_json(peer, peering_path(peer, name, PEERING_PENDING).text, peer->terms);
}

int
peering_invite(struct peering *peer)
{
    peering_terms_extend_transit(peer);
    const char *name = peer->argument;
    bool is_partner = peering_is_partner(peer, name);
    peering_load_partner(peer, name);
    bool done = make_invitation(peer, name, is_partner);
    bool is_corrected = is_partner && json_array_size(peer->changes.log) > 0;
    done = done && peering_write_json(peer, peering_card_path(peer, "invitation").text, peer->own);
    enum peering_reload result =
        done && is_corrected ? peering_apply(peer, name) : PEERING_RELOADED;
    if (!done || result == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
        return APP_FAILED;
    }
    const struct ctl_path file = peering_card_path(peer, "invitation");
    const struct peering_code code = peering_card_code(peer->own);
    const char *expires = json_string_value(ctl_at(peer->own, "expires"));
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s,s:s,s:s?}", "ok", 1, "peer", name, "file", file.text,
            "code", code.text, "expires", expires));
    } else if (is_corrected) {
        peering_print_shared(peer, name);
        (void)printf("%s is a partner already, and needs no new file.\n%s", name,
            peering_effect_text(peer, result));
    } else if (is_partner) {
        (void)printf("%s is a partner already; %s is the invitation of that time.\n"
                     "To change what crosses, use mpregctl share and unshare.\n",
            name, file.text);
    } else {
        peering_print_trust(peer->own);
        peering_print_addresses(peer->own);
        struct ctl_path policy;
        if (!peering_replaces_policy(peer, name) &&
            (peering_link_has_other_policy(peer, name, &policy) ||
                peering_policy_is_edited(peer, name))) {
            (void)printf("The edited policy %s will decide what is shared, not these options.\n",
                policy.text);
        } else {
            peering_terms_print(peer, name);
        }
        (void)printf("Code of the invitation: %s\nExpires: %s\n"
                     "Send %s to the operator of %s, for mpregctl peer accept.\n",
            code.text, expires == NULL ? "never" : expires, file.text, name);
    }
    peering_warn_of_unshares(peer, name);
    peering_print_siblings(peer);
    return result == PEERING_RELOADED || peer->files_only ? APP_OK : APP_DIFFERENT;
}

/* ---- list ---- */

static void
add_partner(json_t *partners, const char *name, const char *state, const char *file)
{
    (void)json_array_append_new(
        partners, json_pack("{s:s,s:s,s:s}", "name", name, "state", state, "file", file));
}

static void
add_invited(const struct peering *peer, json_t *partners)
{
    struct dirent **entries = NULL;
    int count = peer->config->peers_dir == NULL
                    ? 0
                    : scandir(peer->config->peers_dir, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        char *name = entries[i]->d_name;
        char *suffix = strrchr(name, '.');
        if (suffix != NULL && strcmp(suffix, ".d") == 0) {
            *suffix = '\0';
            if (exists(peer, name, PEERING_PENDING)) {
                const struct ctl_path file = peering_path(peer, name, PEERING_PENDING);
                json_t *pending = json_load_file(file.text, 0, NULL);
                bool expired = peering_card_expired(ctl_at(pending, "invitation"));
                add_partner(partners, name, expired ? "expired" : "invited", file.text);
                json_decref(pending);
            }
        }
        free(entries[i]);
    }
    free(entries);
}

int
peering_list(struct peering *peer)
{
    static const struct ctl_column columns[] = { { "PARTNER", "name", 0 }, { "STATE", "state", 0 },
        { "FILE", "file", 0 }, { 0 } };
    json_t *partners = json_array();
    json_t *links = peering_get(peer, "/v1/links", "links", false);
    for (size_t i = 0; i < peer->config->link_count; i++) {
        const struct config_link *link = &peer->config->links[i];
        const json_t *running = ctl_local_link(links, link->name);
        add_partner(partners, link->name, running == NULL ? "unknown" : ctl_text(running, "state"),
            yaml_doc_name(link->yaml->doc));
    }
    json_decref(links);
    add_invited(peer, partners);
    if (peer->ctl->json) {
        ctl_print_answer(peer->ctl, json_pack("{s:o}", "peers", partners), "peers");
        return APP_OK;
    }
    ctl_print_rows(partners, columns, false);
    json_decref(partners);
    return APP_OK;
}

/* ---- remove ---- */

/* The files had no error with the link, so any error now comes from its absence. */
static bool
check_files_without(const struct peering *peer, const char *link)
{
    struct config_bridge *config = peering_load_config(peer);
    if (config == NULL) {
        (void)fprintf(stderr,
            "%s: these errors arise only without the link %s. Take it out of the alert rules and "
            "policies that name it, and repeat the command\n",
            peer->ctl->program, link);
        return false;
    }
    config_bridge_free(config);
    return true;
}

/* The link's file moves into NAME.d, and back if the bridge refuses. */
static enum peering_reload
remove_link(const struct peering *peer, const struct config_link *link)
{
    const char *file = yaml_doc_name(link->yaml->doc);
    const struct ctl_path aside = peering_path(peer, link->name, PEERING_REMOVED_LINK);
    if (link->yaml->doc == peer->config->doc) {
        (void)ctl_fail(peer->ctl, "the link %s is written in %s; remove it there, and reload",
            link->name, file);
        return PEERING_REFUSED;
    }
    bool is_moved = peering_make_folders(peer, link->name) &&
                    ctl_changes_move(&peer->changes, file, aside.text);
    enum peering_reload result = is_moved && check_files_without(peer, link->name)
                                     ? peering_apply(peer, link->name)
                                     : PEERING_REFUSED;
    if (result == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
    }
    return result;
}

/* Note the partner's file in the record, so that accept refuses it from now on, and whether this is a withdrawal. */
static void
record_removal(struct peering *peer, const char *name, bool is_withdrawal)
{
    const json_t *far = ctl_at(peer->record, "far");
    /* An invitation without an id cannot be told from the partner's next one. */
    if (ctl_at(far, "id") != NULL || ctl_at(far, "reply_to") != NULL) {
        (void)json_array_append_new(
            ctl_at(peer->record, "removed"), json_string(peering_card_code(far).text));
    }
    (void)json_object_del(peer->record, "invited");
    /* The serial stays, so that the last update is refused as old. */
    (void)json_object_del(ctl_at(peer->record, "update"), "id");
    bool is_changed = is_withdrawal != ctl_flag(peer->record, "withdrawn");
    (void)json_object_set_new(peer->record, "withdrawn", json_boolean(is_withdrawal));
    bool had_card = json_object_del(peer->record, "far") == 0;
    if ((had_card || is_changed) &&
        !peering_write_json(peer, peering_path(peer, name, PEERING_RECORD).text, peer->record) &&
        had_card) {
        ctl_warn(peer->ctl, "the old invitation of %s can still be accepted", name);
    }
}

/* A link's name may differ from its federation. `federation` stays as it is if the removed link cannot be read. */
static void
read_removed_federation(const struct peering *peer, const char *name, struct reason *federation)
{
    struct yaml_doc *doc = peering_load_removed_link(peer, name);
    const struct yaml_node *value =
        yaml_find(doc == NULL ? NULL : yaml_doc_root(doc), "federation");
    if (value != NULL && value->kind == YAML_SCALAR) {
        reason_set(federation, "%s", value->text);
    }
    yaml_doc_free(doc);
}

/* `enabled: false` in each link to a federation also blocks it in transit. That ends with its last link. */
static void
warn_if_block_ends(struct peering *peer, const struct config_link *link)
{
    bool ends = link != NULL && !link->enabled && !peer->ctl->all;
    for (size_t i = 0; ends && i < peer->config->link_count; i++) {
        const struct config_link *other = &peer->config->links[i];
        ends = other == link || strcmp(other->federation, link->federation) != 0;
    }
    json_t *blocks = ends && !peer->files_only
                         ? peering_get(peer, "/v1/status", "blocked_partners", false)
                         : NULL;
    CTL_EACH (block, blocks) {
        ends = ends && !ctl_is(block, "federation", link->federation);
    }
    json_decref(blocks);
    if (ends) {
        ctl_warn(peer->ctl,
            "the block of %s by enabled: false ends with its link, so calls may pass to and from "
            "it through a hub; to keep it blocked: mpregctl peer remove %s --all",
            link->federation, shell_quote(link->name).text);
    }
}

/* As remove_link(), and names the backlogs that go with the link. */
static enum peering_reload
remove_link_and_backlogs(struct peering *peer, const struct config_link *link)
{
    json_t *links = peering_get(peer, "/v1/topics", "links", false);
    enum peering_reload result = remove_link(peer, link);
    const json_t *backlogs = NULL;
    /* Each session of a link has a row with the same backlogs. */
    CTL_EACH (row, result == PEERING_RELOADED ? links : NULL) {
        if (span_is(ctl_link_name(row, "name"), link->name)) {
            backlogs = ctl_at(row, "streams.backlogs");
        }
    }
    CTL_EACH (backlog, backlogs) {
        json_int_t waiting = json_integer_value(ctl_at(backlog, "waiting"));
        if (waiting > 0) {
            ctl_warn(peer->ctl,
                "the backlog of rule %s is discarded; publications: %" JSON_INTEGER_FORMAT,
                ctl_text(backlog, "rule"), waiting);
        }
    }
    json_decref(links);
    return result;
}

int
peering_remove(struct peering *peer)
{
    const char *name = peer->argument;
    const struct config_link *link = NULL;
    const struct ctl_path folder = peering_path(peer, name, ".d");
    for (size_t i = 0; i < peer->config->link_count; i++) {
        link = strcmp(peer->config->links[i].name, name) == 0 ? &peer->config->links[i] : link;
    }
    if (link == NULL && (!exists(peer, name, ".d") || peering_is_partner(peer, name))) {
        return ctl_fail(peer->ctl, "there is no partner '%s'; see mpregctl peer list", name);
    }
    peering_load_partner(peer, name);
    /* A repeated removal reloads too: the first one may not have reached the bridge. */
    bool is_repeat = peer->pending == NULL && exists(peer, name, PEERING_REMOVED_LINK);
    /* An invitation is named after its federation, whatever an earlier link of that name led to. */
    bool is_withdrawal =
        link == NULL && (peer->pending != NULL || ctl_flag(peer->record, "withdrawn"));
    struct ctl_block block = { .verb = "disable", .link = name, .may_be_absent = true };
    if (link != NULL) {
        reason_set(&block.federation, "%s", link->federation);
    } else if (is_withdrawal) {
        reason_set(&block.federation, "%s", name);
    } else if (is_repeat) {
        read_removed_federation(peer, name, &block.federation);
    }
    enum peering_reload result = link != NULL ? remove_link_and_backlogs(peer, link)
                                 : is_repeat  ? peering_apply(peer, name)
                                              : PEERING_RELOADED;
    if (result == PEERING_REFUSED) {
        (void)fprintf(stderr, "%s: to block it at once: mpregctl link disable %s --all\n",
            peer->ctl->program,
            shell_quote(
                link != NULL || block.federation.text[0] == '\0' ? name : block.federation.text)
                .text);
        if (peer->ctl->all) {
            ctl_block_warn_unconfirmed(peer->ctl, &block);
        }
        return APP_FAILED;
    }
    const struct ctl_path invitation = peering_path(peer, name, PEERING_PENDING);
    if (unlink(invitation.text) != 0 && link == NULL && peer->pending != NULL) {
        return ctl_fail(peer->ctl, "cannot remove '%s': %s; the invitation is still open",
            invitation.text, strerror(errno));
    }
    (void)unlink(peering_path(peer, name, PEERING_SENT_UPDATE).text);
    record_removal(peer, name, is_withdrawal);
    warn_if_block_ends(peer, link);
    json_t *output =
        json_pack("{s:b,s:s,s:b}", "ok", 1, "peer", name, "in_effect", result == PEERING_RELOADED);
    if (!peer->ctl->json) {
        (void)printf("%s is removed. Its files are kept in %s.\n%s", name, folder.text,
            peering_effect_text(peer, result));
    }
    struct ctl_local local;
    int code = peer->files_only ? APP_OK : APP_DIFFERENT;
    if (result == PEERING_RELOADED) {
        bool asks = !peer->files_only && ctl_local_init(&local, peer->ctl, &peer->config->admin);
        code = !asks                                 ? APP_OK
               : ctl_block_apply(&local.ctl, &block) ? ctl_block_report(&local.ctl, &block, output)
                                                     : APP_FAILED;
    } else if (peer->ctl->all) {
        ctl_block_warn_unconfirmed(peer->ctl, &block);
    }
    peering_print_siblings(peer);
    ctl_print_json(peer->ctl->json && code != APP_FAILED ? json_incref(output) : NULL);
    json_decref(output);
    return code;
}
