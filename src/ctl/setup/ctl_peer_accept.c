/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_accept.c - `peer accept`: which files are accepted. The changes stay only if the bridge can use the result. */
#include <string.h>
#include <strings.h>

#include <unistd.h>

#include "ctl/setup/ctl_peer.h"

#define POLL_NS (100 * MS_NS)

static bool
is_reply(const struct peering *peer)
{
    return json_object_get(peer->far, "reply_to") != NULL;
}

static bool
has_text(const json_t *array, const char *text)
{
    CTL_EACH (item, array) {
        if (json_is_string(item) && strcmp(json_string_value(item), text) == 0) {
            return true;
        }
    }
    return false;
}

/* Add the terms that were given with our invitation. */
static void
add_invited_terms(struct peering *peer)
{
    static const char *const directions[] = { "export", "import", "transit", "export-topic",
        "import-topic", "export-service", "import-service" };
    for (size_t i = 0; i < COUNT_OF(directions); i++) {
        json_t *patterns = json_object_get(peer->terms, directions[i]);
        const json_t *invited = json_object_get(peer->pending, directions[i]);
        for (size_t k = 0; k < json_array_size(invited); k++) {
            json_t *pattern = json_array_get(invited, k);
            if (json_is_string(pattern) && !has_text(patterns, json_string_value(pattern))) {
                (void)json_array_append(patterns, pattern);
            }
        }
    }
    (void)json_object_update_missing(peer->terms, peer->pending);
    (void)json_object_set(peer->record, "invited", peer->pending);
}

/* Sets peer->own to the invitation that the reply answers. */
static bool
take_reply(struct peering *peer, const char *name)
{
    if (json_array_size(peer->addresses) > 0 || peer->authority != NULL || peer->out != NULL) {
        return peering_fail(
            peer, "this is a reply: --address, --authority and --out belong to peer invite");
    }
    peer->own = json_incref(json_object_get(peer->pending, "invitation"));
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
    add_invited_terms(peer);
    return true;
}

/* Sets peer->own to the reply. Of two crossed invitations, both sides choose that of the federation whose name sorts first. */
static bool
take_invitation(struct peering *peer, const char *name)
{
    const char *own_name = peer->config->bridge.federation;
    const json_t *crossed = json_object_get(peer->pending, "invitation");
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
            (void)json_array_extend(peer->addresses, json_object_get(crossed, "addresses"));
        }
        add_invited_terms(peer);
    }
    peer->own = peering_card_make(peer, name);
    return peer->own != NULL;
}

/* Sets peer->own. `is_repeat`: the link was made from this same file. */
static bool
take_card(struct peering *peer, const char *name, bool is_repeat)
{
    json_t *options = json_deep_copy(peer->terms);
    (void)json_object_set_new(options, "addresses", json_deep_copy(peer->addresses));
    json_t *none = json_pack("{s:[],s:[],s:[]}", "export", "import", "addresses");
    bool is_same =
        json_equal(options, json_object_get(peer->record, "options")) || json_equal(options, none);
    json_decref(none);
    (void)json_object_set_new(peer->record, "options", options);
    if (is_repeat) {
        peer->own = json_incref(json_object_get(peer->record, "own"));
        return is_same ||
               peering_fail(peer,
                   "%s is a partner already, with other options; edit %s or its link, and reload",
                   name, peering_path(peer, name, PEERING_POLICY).text);
    }
    if (!peering_check_new(peer, name)) {
        return false;
    }
    if (has_text(json_object_get(peer->record, "removed"), peering_card_code(peer->far).text)) {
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
    if (peer->code != NULL &&
        strcasecmp(peer->code, is_reply(peer) ? code->text : first.text) != 0) {
        return peering_fail(
            peer, "nothing was changed: this file does not have the code that --code names");
    }
    return true;
}

static bool
write_partner(struct peering *peer, const char *name)
{
    (void)json_object_set(peer->record, "own", peer->own);
    (void)json_object_set(peer->record, "far", peer->far);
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
        json_t *link = json_deep_copy(ctl_local_link(links, name));
        json_decref(links);
        if (link == NULL || ctl_is(link, "state", "up") ||
            instant_reached(end, log_sink_now().mono)) {
            return link;
        }
        json_decref(link);
        ctl_sleep(POLL_NS);
    }
}

/* `reply` is the file for the far side; NULL: the exchange is complete. */
static int
report_accepted(const struct peering *peer, const char *code, const char *reply)
{
    const char *name = ctl_text(peer->far, "from");
    if (!peer->ctl->json) {
        peering_print_addresses(peer->far);
        peering_print_addresses(peer->own);
        (void)printf("Policy: %s\nCode: %s\nCompare it with the operator of %s. If it differs: "
                     "mpregctl peer remove %s\n",
            peering_path(peer, name, PEERING_POLICY).text, code, name, name);
        (void)fflush(stdout);
    }
    json_t *link = await_link(peer, name, reply == NULL ? peer->wait_ns : 0);
    const char *state = link == NULL ? "unknown" : ctl_text(link, "state");
    const char *reason = ctl_text(link, "session.last_reason");
    bool is_up = strcmp(state, "up") == 0;
    int exit_code =
        is_up || peer->files_only || (link != NULL && reply != NULL) ? APP_OK : APP_DIFFERENT;
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s?,s:s,s:s,s:O}", "ok", 1, "peer", name, "file", reply,
            "code", code, "state", state, "kept", peer->kept));
    } else if (link == NULL) {
        (void)fputs(peering_effect_text(peer, PEERING_NOT_RUNNING), stdout);
    } else if (reply == NULL) {
        (void)printf("Link %s is %s%s", name, state, is_up ? "." : ": ");
        ctl_print_text(is_up ? ""
                       : reason[0] == '\0'
                           ? "the partner's bridge has not dialed; run mpregctl doctor there"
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

int
peering_accept(struct peering *peer)
{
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
    bool is_repeat = peering_is_partner(peer, name) &&
                     json_object_get(peer->record, "own") != NULL &&
                     json_equal(peer->far, json_object_get(peer->record, "far"));
    if (!take_card(peer, name, is_repeat) || !check_code(peer, &code)) {
        return APP_FAILED;
    }
    const struct ctl_path reply = peering_card_path(peer, "reply");
    if ((!is_reply(peer) && !peering_write_json(peer, reply.text, peer->own)) ||
        (!is_repeat && !write_partner(peer, name)) || peering_apply(peer) == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
        return APP_FAILED;
    }
    (void)unlink(peering_path(peer, name, PEERING_PENDING).text);
    return report_accepted(peer, code.text, is_reply(peer) ? NULL : reply.text);
}
