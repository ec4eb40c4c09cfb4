/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_accept.c - `peer accept`: which files are accepted. The changes stay only if the bridge can use the result. */
#include <string.h>

#include <unistd.h>

#include "ctl/common/ctl_keys.h"
#include "ctl/peer/ctl_peer.h"

#define POLL_NS (100 * MS_NS)

static bool
is_reply(const struct peering *peer)
{
    return ctl_at(peer->far, "reply_to") != NULL;
}

/* Sets peer->own to the invitation that the reply answers. */
static bool
take_reply(struct peering *peer, const char *name)
{
    if (json_array_size(peer->addresses) > 0 || peer->authority != NULL || peer->out != NULL) {
        return peering_fail(
            peer, "this is a reply: --address, --authority and --out belong to peer invite");
    }
    peer->own = json_incref(ctl_at(peer->pending, "invitation"));
    if (peer->own == NULL ||
        strcmp(peering_card_code(peer->own).text, ctl_text(peer->far, "reply_to")) != 0) {
        return peering_fail(peer,
            "this is not the reply to an open invitation of %s; if there is one, it was renewed, "
            "or changed on its way",
            name);
    }
    if (peering_card_expired(peer->own)) {
        return peering_fail(peer,
            "the invitation expired at %s; send a new one with mpregctl peer invite %s, "
            "which %s accepts after mpregctl peer remove %s",
            ctl_text(peer->own, "expires"), name, name, peer->config->bridge.federation);
    }
    (void)json_object_set(peer->record, "invited", peer->pending);
    return true;
}

/* Sets peer->own to the reply. Of two crossed invitations, both sides choose that of the federation whose name sorts first. */
static bool
take_invitation(struct peering *peer, const char *name)
{
    const char *own_name = peer->config->bridge.federation;
    const json_t *crossed = ctl_at(peer->pending, "invitation");
    if (peering_card_expired(peer->far)) {
        return peering_fail(peer, "this invitation expired at %s; ask %s for a new one",
            reason_escape(span_from_text(ctl_text(peer->far, "expires"))).text, name);
    }
    if (crossed != NULL && !peering_card_expired(crossed)) {
        if (strcmp(own_name, name) < 0) {
            return peering_fail(peer,
                "%s and %s have invited each other; have %s accept your invitation, then accept "
                "its reply. "
                "To use this file instead, withdraw yours first: mpregctl peer remove %s",
                own_name, name, name, name);
        }
        /* The partner may dial the addresses of our invitation, so the link must accept. */
        if (json_array_size(peer->addresses) == 0) {
            (void)json_array_extend(peer->addresses, ctl_at(crossed, "addresses"));
        }
        (void)json_object_set(peer->record, "invited", peer->pending);
    }
    peer->own = peering_card_make(peer, name);
    return peer->own != NULL;
}

/* The options of this command, as the record has them. */
static json_t *
describe_options(const struct peering *peer, const json_t *addresses)
{
    json_t *options = json_deep_copy(peer->terms);
    (void)json_object_set_new(
        options, "addresses", addresses == NULL ? json_array() : json_deep_copy(addresses));
    return options;
}

/* The link was made from this same file. Other terms replace those of the earlier accept, and rewrite the policy. */
static bool
repeat_accept(struct peering *peer, const char *name)
{
    const json_t *addresses = ctl_at(peer->record, "options.addresses");
    if (json_array_size(peer->addresses) > 0 && !json_equal(peer->addresses, addresses)) {
        return peering_fail(peer,
            "%s is a partner already, and was given other addresses; announce new ones with "
            "mpregctl peer update %s --address HOST:PORT",
            name, name);
    }
    json_t *options = describe_options(peer, addresses);
    if (peering_terms_are_empty(options) || json_equal(options, ctl_at(peer->record, "options"))) {
        json_decref(options);
        peering_terms_load(peer);
        return true;
    }
    (void)json_object_set_new(peer->record, "options", options);
    return peering_rewrite_policy(peer, name);
}

/* Sets peer->own. `is_repeat`: the link was made from this same file. */
static bool
take_card(struct peering *peer, const char *name, bool is_repeat)
{
    if (is_repeat) {
        peer->own = json_incref(ctl_at(peer->record, "own"));
        return true;
    }
    (void)json_object_set_new(peer->record, "options", describe_options(peer, peer->addresses));
    if (!peering_check_new(peer, name)) {
        return false;
    }
    if (peering_has_text(ctl_at(peer->record, "removed"), peering_card_code(peer->far).text)) {
        return peering_fail(peer,
            "%s was removed after this file was accepted; to restore it, start with a new "
            "invitation",
            name);
    }
    (void)json_object_del(peer->record, "invited");
    return is_reply(peer) ? take_reply(peer, name) : take_invitation(peer, name);
}

/* The code of both cards, compared with --code. */
static bool
check_code(const struct peering *peer, struct reason *code)
{
    const struct peering_code first = peering_card_code(is_reply(peer) ? peer->own : peer->far);
    reason_set(
        code, "%s-%s", first.text, peering_card_code(is_reply(peer) ? peer->far : peer->own).text);
    const char *fault = peer->code == NULL
                            ? NULL
                            : peering_code_fault(peer, is_reply(peer) ? code->text : first.text);
    return fault == NULL || peering_fail(peer, "nothing was changed: %s", fault);
}

static bool
write_partner(struct peering *peer, const char *name)
{
    (void)json_object_set(peer->record, "own", peer->own);
    (void)json_object_set(peer->record, "far", peer->far);
    peering_terms_load(peer);
    return peering_make_folders(peer, name) && peering_write_authority(peer, name) &&
           peering_write_policy(peer, name) && peering_write_link(peer, name);
}

/* The link as the running bridge shows it, when it is up or the time is over; for json_decref(). NULL: unknown. */
static json_t *
await_link(const struct peering *peer, const char *name, uint64_t wait_ns)
{
    struct instant end = instant_after(log_sink_now().mono, wait_ns);
    for (;;) {
        json_t *links = peering_get(peer, "/v1/links", "links", false);
        const json_t *listed = ctl_local_link(links, name);
        json_t *link = ctl_keys_watch_copy(json_deep_copy(listed), listed);
        json_decref(links);
        if (link == NULL || ctl_is(link, "state", "up") || ctl_is(link, "state", "disabled") ||
            instant_reached(end, log_sink_now().mono)) {
            return link;
        }
        json_decref(link);
        ctl_sleep(POLL_NS);
    }
}

/* `reply` is the file for the far side; NULL: the exchange is complete. */
static int
report_accepted(struct peering *peer, const char *code, const char *reply)
{
    const char *name = ctl_text(peer->far, "from");
    if (!peer->ctl->json) {
        peering_print_trust(peer->far);
        peering_print_trust(peer->own);
        peering_print_addresses(peer->far);
        peering_print_addresses(peer->own);
        if (ctl_at(peer->record, "update.id") != NULL ||
            access(peering_path(peer, name, PEERING_SENT_UPDATE).text, F_OK) == 0) {
            (void)puts("That is what the first exchange said. Later updates stay in effect: see "
                       "mpregctl cert show.");
        }
        peering_print_shared(peer, name);
        struct ctl_path policy;
        (void)peering_link_has_other_policy(peer, name, &policy);
        (void)printf("Policy: %s\nCode: %s\nCompare it with the operator of %s. If it differs: "
                     "mpregctl peer remove %s\n",
            policy.text, code, name, name);
        (void)fflush(stdout);
    }
    json_t *link = await_link(peer, name, reply == NULL ? peer->wait_ns : 0);
    const char *state = link == NULL ? "unknown" : ctl_text(link, "state");
    const char *reason = ctl_text(link, "session.last_reason");
    bool is_up = strcmp(state, "up") == 0;
    int exit_code =
        is_up || peer->files_only || (link != NULL && reply != NULL) ? APP_OK : APP_DIFFERENT;
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s?,s:s,s:s,s:O,s:o?}", "ok", 1, "peer", name, "file",
            reply, "code", code, "state", state, "kept", peer->kept, "shared",
            peering_policy_is_edited(peer, name) || peering_policy_is_applied(peer, name)
                ? NULL
                : peering_terms_list(peer)));
    } else if (link == NULL) {
        (void)fputs(peering_effect_text(peer, PEERING_NOT_RUNNING), stdout);
    } else if (reply == NULL) {
        bool needs_reason = !is_up && strcmp(state, "disabled") != 0;
        (void)printf("Link %s is %s%s", name, state, needs_reason ? ": " : ".");
        ctl_print_text(
            !needs_reason ? ""
            : reason[0] == '\0'
                ? "the partner's bridge has not connected; run mpregctl doctor here, and then there"
                : reason);
        (void)putchar('\n');
    }
    if (!peer->ctl->json && reply != NULL) {
        (void)printf(
            "Send %s to the operator of %s. The link comes up when it is accepted there.\n", reply,
            name);
    }
    json_decref(link);
    return exit_code;
}

/*
 * A block of the partner, as by `peer remove --all`, is not ended from here: until the new files are carried over, a sibling would
 * trust the authority of the ended partnership.
 */
static void
print_blocks(const struct peering *peer, const char *name)
{
    FILE *out = peer->ctl->json ? stderr : stdout;
    json_t *bridges = peering_list_siblings(peer);
    const json_t *block = json_object_get(ctl_at(json_array_get(bridges, 0), "blocks"), name);
    bool is_blocked = json_object_size(ctl_at(block, "active")) > 0;
    if (is_blocked) {
        (void)fprintf(out,
            "%s is still blocked on all bridges. %s: mpregctl link enable %s --all\n", name,
            json_array_size(bridges) > 1 ? "When all siblings have the new files" : "To end that",
            name);
    }
    json_t *links = peering_get(peer, "/v1/links", "links", false);
    bool is_disabled_by_file = ctl_is(ctl_local_link(links, name), "blocked_by", "files");
    json_decref(links);
    if (is_disabled_by_file) {
        (void)fprintf(out,
            "Link %s stays disabled by enabled: false in its file. To end that, remove that line "
            "and reload.\n",
            name);
    }
    CTL_EACH (bridge, is_blocked || is_disabled_by_file ? NULL : bridges) {
        const json_t *partner = json_object_get(ctl_at(bridge, "partners"), name);
        if (bridge_at > 0 && ctl_flag(partner, "blocked")) {
            (void)fprintf(out,
                "Sibling %s still blocks %s. When it has the new files: mpregctl link enable %s "
                "--all\n",
                reason_escape(span_from_text(ctl_text(bridge, "bridge"))).text, name, name);
        }
    }
    json_decref(bridges);
}

int
peering_accept(struct peering *peer)
{
    peering_terms_extend_transit(peer);
    struct reason code;
    peer->far = peering_card_read(peer, peer->argument);
    if (peer->far == NULL) {
        return APP_FAILED;
    }
    if (!ctl_is(peer->far, "to", peer->config->bridge.federation)) {
        return ctl_fail(peer->ctl,
            "this file is for the federation %s, but this bridge belongs to %s",
            ctl_text(peer->far, "to"), peer->config->bridge.federation);
    }
    const char *name = ctl_text(peer->far, "from");
    peering_load_partner(peer, name);
    if (peering_card_is_update(peer->far)) {
        return peering_accept_update(peer);
    }
    bool is_repeat = peering_is_partner(peer, name) && ctl_at(peer->record, "own") != NULL &&
                     json_equal(peer->far, ctl_at(peer->record, "far"));
    if (!take_card(peer, name, is_repeat) || !check_code(peer, &code)) {
        return APP_FAILED;
    }
    const struct ctl_path reply = peering_card_path(peer, "reply");
    if ((!is_reply(peer) && !peering_write_json(peer, reply.text, peer->own)) ||
        !(is_repeat ? repeat_accept(peer, name) : write_partner(peer, name)) ||
        peering_apply(peer, name) == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
        return APP_FAILED;
    }
    (void)unlink(peering_path(peer, name, PEERING_PENDING).text);
    if (is_reply(peer) && !is_repeat) {
        peering_warn_of_replaced_authority(peer, name);
    }
    int exit_code = report_accepted(peer, code.text, is_reply(peer) ? NULL : reply.text);
    peering_warn_of_unshares(peer, name);
    peering_print_siblings(peer);
    print_blocks(peer, name);
    return exit_code;
}
