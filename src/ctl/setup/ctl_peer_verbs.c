/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_verbs.c - invite, accept, list, remove. A link's file stays only if the bridge can use the result. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <dirent.h>
#include <unistd.h>

#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_table.h"
#include "ctl/setup/ctl_peer.h"
#include "host/tls/tls_issue.h"

#define POLL_NS (100 * MS_NS)
#define NOT_RUNNING                                                                                \
    "The bridge does not answer. The change takes effect when it is started or reloaded.\n"

static bool
exists(const struct peering *peer, const char *name, const char *suffix)
{
    return access(peering_path(peer, name, suffix).text, F_OK) == 0;
}

static bool
is_new_partner(const struct peering *peer, const char *name)
{
    const struct config_bridge *config = peer->config;
    bool is_taken = exists(peer, name, ".yaml");
    if (strcmp(name, config->bridge.federation) == 0) {
        (void)ctl_fail(peer->ctl, "'%s' is this bridge's own federation", name);
        return false;
    }
    for (size_t i = 0; i < config->link_count; i++) {
        is_taken = is_taken || strcmp(config->links[i].name, name) == 0 ||
                   strcmp(config->links[i].federation, name) == 0;
    }
    if (is_taken) {
        (void)ctl_fail(peer->ctl, "%s is a partner already; to replace it, remove it first", name);
    }
    return !is_taken;
}

/* ---- invite ---- */

static struct peering_path
name_card(const struct peering *peer, const char *kind)
{
    struct peering_path path;
    if (peer->out != NULL) {
        (void)snprintf(path.text, sizeof(path.text), "%s", peer->out);
    } else {
        (void)snprintf(path.text, sizeof(path.text), "%s-to-%s.%s", ctl_text(peer->own, "from"),
            ctl_text(peer->own, "to"), kind);
    }
    return path;
}

static void
print_addresses(const json_t *card)
{
    const json_t *addresses = json_object_get(card, "addresses");
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        (void)printf("%s dials %s at %s.\n", ctl_text(card, "to"), ctl_text(card, "from"),
            json_string_value(json_array_get(addresses, i)));
    }
}

int
peering_invite(struct peering *peer)
{
    const char *name = peer->argument;
    peer->own = is_new_partner(peer, name) ? peering_card_make(peer, name) : NULL;
    if (peer->own == NULL) {
        return APP_FAILED;
    }
    const struct peering_path file = name_card(peer, "invitation");
    const struct peering_code code = peering_card_code(peer->own);
    (void)json_object_set(peer->terms, "invitation", peer->own);
    if (!peering_make_folders(peer, name) || !peering_write_json(peer, file.text, peer->own) ||
        !peering_write_json(peer, peering_path(peer, name, PEERING_PENDING).text, peer->terms)) {
        return APP_FAILED;
    }
    if (peer->ctl->json) {
        ctl_print_json(json_pack(
            "{s:b,s:s,s:s,s:s}", "ok", 1, "peer", name, "file", file.text, "code", code.text));
        return APP_OK;
    }
    print_addresses(peer->own);
    (void)printf(
        "Code of the invitation: %s\nSend %s to the operator of %s, for mpregctl peer accept.\n",
        code.text, file.text, name);
    return APP_OK;
}

/* ---- accept ---- */

static bool
is_reply(const struct peering *peer)
{
    return json_object_get(peer->far, "reply_to") != NULL;
}

/* Sets peer->own, and adds the terms that were given with the invitation. */
static bool
recall_invitation(struct peering *peer, const char *name)
{
    if (json_array_size(peer->addresses) > 0 || peer->authority != NULL || peer->out != NULL) {
        (void)ctl_fail(
            peer->ctl, "this is a reply: --address, --authority and --out belong to peer invite");
        return false;
    }
    json_t *pending = json_load_file(peering_path(peer, name, PEERING_PENDING).text, 0, NULL);
    peer->own = json_incref(json_object_get(pending, "invitation"));
    (void)json_array_extend(
        json_object_get(peer->terms, "export"), json_object_get(pending, "export"));
    (void)json_array_extend(
        json_object_get(peer->terms, "import"), json_object_get(pending, "import"));
    (void)json_object_update_missing(peer->terms, pending);
    json_decref(pending);
    if (peer->own == NULL ||
        strcmp(peering_card_code(peer->own).text, ctl_text(peer->far, "reply_to")) != 0) {
        (void)ctl_fail(peer->ctl,
            "this is not the reply to an open invitation of %s; if there is one, it was renewed, "
            "or changed on its way",
            name);
        return false;
    }
    return true;
}

/* Both cards and their code. */
static bool
match_cards(struct peering *peer, struct reason *code)
{
    const char *name = ctl_text(peer->far, "from");
    if (strcmp(ctl_text(peer->far, "to"), peer->config->bridge.federation) != 0) {
        (void)ctl_fail(peer->ctl,
            "this file is for the federation %s, but this bridge belongs to %s",
            ctl_text(peer->far, "to"), peer->config->bridge.federation);
        return false;
    }
    if (!is_new_partner(peer, name) || (is_reply(peer) && !recall_invitation(peer, name))) {
        return false;
    }
    peer->own = is_reply(peer) ? peer->own : peering_card_make(peer, name);
    if (peer->own == NULL) {
        return false;
    }
    const struct peering_code first = peering_card_code(is_reply(peer) ? peer->own : peer->far);
    reason_set(
        code, "%s-%s", first.text, peering_card_code(is_reply(peer) ? peer->far : peer->own).text);
    if (peer->code != NULL &&
        strcasecmp(peer->code, is_reply(peer) ? code->text : first.text) != 0) {
        (void)ctl_fail(
            peer->ctl, "nothing was changed: this file does not have the code that --code names");
        return false;
    }
    return true;
}

/* The link as the running bridge shows it, when it is up or the time is over; for json_decref(). NULL: unknown. */
static json_t *
await_link(const struct peering *peer, const char *name, uint64_t wait_ns)
{
    struct instant end = instant_after(log_sink_now().mono, wait_ns);
    for (;;) {
        json_t *links = peering_get_links(peer);
        json_t *link = json_deep_copy(ctl_local_link(links, name));
        json_decref(links);
        if (link == NULL || strcmp(ctl_text(link, "state"), "up") == 0 ||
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
        print_addresses(peer->far);
        print_addresses(peer->own);
        (void)printf("Policy: %s\nCode: %s\nCompare it with the operator of %s. If it differs: "
                     "mpregctl peer remove %s\n",
            peering_path(peer, name, ".d/policy.yaml").text, code, name, name);
        (void)fflush(stdout);
    }
    json_t *link = await_link(peer, name, reply == NULL ? peer->wait_ns : 0);
    const char *state = link == NULL ? "unknown" : ctl_text(link, "state");
    const char *reason = ctl_text(json_object_get(link, "session"), "last_reason");
    bool is_up = strcmp(state, "up") == 0;
    int exit_code = is_up || (link != NULL && reply != NULL) ? APP_OK : APP_DIFFERENT;
    if (peer->ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s?,s:s,s:s}", "ok", 1, "peer", name, "file", reply,
            "code", code, "state", state));
    } else if (link == NULL) {
        (void)printf(NOT_RUNNING);
    } else if (reply == NULL) {
        (void)printf("Link %s is %s%s", name, state, is_up ? "." : ": ");
        ctl_print_text(is_up ? ""
                       : reason[0] == '\0'
                           ? "the far bridge has not dialed; run mpregctl doctor there"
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
    if (peer->far == NULL || !match_cards(peer, &code)) {
        return APP_FAILED;
    }
    const char *name = ctl_text(peer->far, "from");
    const struct peering_path reply = name_card(peer, "reply");
    if (!is_reply(peer) && !peering_write_json(peer, reply.text, peer->own)) {
        return APP_FAILED;
    }
    if (!peering_write_link(peer) || peering_reload(peer) == PEERING_REFUSED) {
        if (!is_reply(peer)) {
            (void)unlink(reply.text);
        }
        (void)unlink(peering_path(peer, name, ".yaml").text);
        return APP_FAILED;
    }
    (void)unlink(peering_path(peer, name, PEERING_PENDING).text);
    return report_accepted(peer, code.text, is_reply(peer) ? NULL : reply.text);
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
                add_partner(
                    partners, name, "invited", peering_path(peer, name, PEERING_PENDING).text);
            }
        }
        free(entries[i]);
    }
    free(entries);
}

int
peering_list(struct peering *peer)
{
    static const char *const heads[] = { "PEER", "STATE", "FILE" };
    struct ctl_table table;
    json_t *partners = json_array();
    json_t *links = peering_get_links(peer);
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
    ctl_table_init(&table, heads, COUNT_OF(heads));
    for (size_t i = 0; i < json_array_size(partners); i++) {
        const json_t *partner = json_array_get(partners, i);
        const char *const row[] = { ctl_text(partner, "name"), ctl_text(partner, "state"),
            ctl_text(partner, "file") };
        ctl_table_add(&table, row);
    }
    ctl_table_print(&table, stdout);
    ctl_table_destroy(&table);
    json_decref(partners);
    return APP_OK;
}

/* ---- remove ---- */

/* The link's file moves into NAME.d, and back if the bridge refuses. */
static enum peering_reload
remove_link(const struct peering *peer, const struct config_link *link)
{
    const char *file = yaml_doc_name(link->yaml->doc);
    const struct peering_path aside = peering_path(peer, link->name, ".d/removed-link.yaml");
    if (link->yaml->doc == peer->config->doc) {
        (void)ctl_fail(peer->ctl, "the link %s is written in %s; remove it there, and reload",
            link->name, file);
        return PEERING_REFUSED;
    }
    if (!peering_make_folders(peer, link->name)) {
        return PEERING_REFUSED;
    }
    struct reason reason;
    if (!tls_issue_keep_copy(aside.text, &reason)) {
        (void)ctl_fail(peer->ctl, "%s", reason.text);
        return PEERING_REFUSED;
    }
    if (rename(file, aside.text) != 0) {
        (void)ctl_fail(peer->ctl, "cannot move '%s': %s", file, strerror(errno));
        return PEERING_REFUSED;
    }
    enum peering_reload result = peering_reload(peer);
    if (result == PEERING_REFUSED && rename(aside.text, file) != 0) {
        (void)ctl_fail(peer->ctl, "cannot move '%s' back: %s", aside.text, strerror(errno));
    }
    return result;
}

int
peering_remove(struct peering *peer)
{
    const char *name = peer->argument;
    const struct config_link *link = NULL;
    const struct peering_path folder = peering_path(peer, name, ".d");
    for (size_t i = 0; i < peer->config->link_count; i++) {
        link = strcmp(peer->config->links[i].name, name) == 0 ? &peer->config->links[i] : link;
    }
    if (link == NULL && !exists(peer, name, PEERING_PENDING)) {
        return ctl_fail(peer->ctl, "there is no partner '%s'; see mpregctl peer list", name);
    }
    enum peering_reload result = link == NULL ? PEERING_RELOADED : remove_link(peer, link);
    if (result == PEERING_REFUSED) {
        (void)fprintf(stderr, "%s: to block it at once: mpregctl link disable %s\n",
            peer->ctl->program, name);
        return APP_FAILED;
    }
    (void)unlink(peering_path(peer, name, PEERING_PENDING).text);
    if (peer->ctl->json) {
        ctl_print_json(json_pack(
            "{s:b,s:s,s:b}", "ok", 1, "peer", name, "in_effect", result == PEERING_RELOADED));
    } else {
        (void)printf("%s is removed. Its files are kept in %s.\n%s", name, folder.text,
            result == PEERING_RELOADED ? "" : NOT_RUNNING);
    }
    return result == PEERING_RELOADED ? APP_OK : APP_DIFFERENT;
}
