/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_update.c - a new address or authority for an existing partner: writing the file, and accepting it. */
#include <string.h>

#include <unistd.h>

#include "ctl/common/ctl_socket.h"
#include "ctl/peer/ctl_peer.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"
#include "host/tls/tls_list.h"

/* Store peer->own at `path`, with the authorities that it leaves in place, which --check needs. */
static bool
store_update(struct peering *peer, const char *name, const char *path, bool is_ours)
{
    json_t *stored = json_copy(peer->own);
    (void)json_object_set(stored, PEERING_IS_OURS, json_boolean(is_ours));
    buf_reset(&peer->text);
    if (ctl_flag(peer->own, "keep_authorities") &&
        peers_json_read_trust(peer->config, name, &peer->text)) {
        (void)json_object_set_new(stored, PEERS_JSON_KEPT, peering_string(&peer->text));
    }
    bool done = peering_write_json(peer, path, stored);
    json_decref(stored);
    return done;
}

/* Sets peer->own. A repeated command gives the same update. */
static bool
make_update(struct peering *peer, const char *name)
{
    const struct ctl_path sent = peering_path(peer, name, PEERING_SENT_UPDATE);
    json_t *earlier = json_load_file(sent.text, 0, NULL);
    bool was_ours = ctl_flag(earlier, PEERING_IS_OURS);
    (void)json_object_del(earlier, PEERING_IS_OURS);
    (void)json_object_del(earlier, PEERS_JSON_KEPT);
    peer->own = peering_card_make_update(peer, name, earlier);
    if (peer->own == NULL) {
        json_decref(earlier);
        return false;
    }
    bool is_reused = !peering_card_expired(earlier) && peering_card_reuse(peer, earlier);
    /* The time orders the updates of several bridges; the count covers a clock that was set back. */
    json_int_t next = ctl_integer(earlier, "serial") + 1;
    json_int_t now_ms = log_sink_now().wall.ns / (int64_t)MS_NS;
    json_decref(earlier);
    bool is_ours = peer->authority != NULL &&
                   tls_export_has_root_key(span_from_text(ctl_text(peer->own, "authority")),
                       ctl_path_beside(peer->authority, "ca.key").text);
    if (is_reused) {
        return was_ours || !is_ours || store_update(peer, name, sent.text, true);
    }
    (void)json_object_set_new(peer->own, "serial", json_integer(now_ms > next ? now_ms : next));
    return peering_card_stamp(peer, peer->own) && peering_make_folders(peer, name) &&
           store_update(peer, name, sent.text, is_ours);
}

int
peering_update(struct peering *peer)
{
    const char *name = peer->argument;
    if (!peering_is_partner(peer, name)) {
        return ctl_fail(peer->ctl,
            access(peering_path(peer, name, PEERING_PENDING).text, F_OK) == 0
                ? "'%s' is only invited; accept its reply first, or repeat mpregctl peer invite"
                : "there is no partner '%s'; see mpregctl peer list",
            name);
    }
    if (json_array_size(peer->addresses) == 0 && peer->authority == NULL) {
        return ctl_fail(peer->ctl, "name what changes, with --address or --authority");
    }
    peering_load_partner(peer, name);
    bool done = make_update(peer, name);
    bool is_opened = false;
    for (size_t i = 0; done && json_array_size(peer->addresses) > 0 && i < peer->config->link_count;
         i++) {
        const struct config_link *link = &peer->config->links[i];
        bool refuses = peering_card_has_wss(peer->own)
                           ? !link->accept || !link->wss_accept
                           : !link->accept && yaml_find(link->yaml, "accept") != NULL;
        if (strcmp(link->federation, name) == 0 && refuses) {
            done = peering_write_accept(peer, link) &&
                   peering_write_json(
                       peer, peering_path(peer, name, PEERING_RECORD).text, peer->record);
            is_opened = true;
        }
    }
    if (!done || !peering_write_json(peer, peering_card_path(peer, "update").text, peer->own) ||
        (is_opened && peering_apply(peer, name) == PEERING_REFUSED)) {
        ctl_changes_undo(&peer->changes);
        return APP_FAILED;
    }
    const struct ctl_path file = peering_card_path(peer, "update");
    const struct peering_code code = peering_card_code(peer->own);
    if (peer->ctl->json) {
        ctl_print_json(json_pack(
            "{s:b,s:s,s:s,s:s}", "ok", 1, "peer", name, "file", file.text, "code", code.text));
        peering_print_siblings(peer);
        return APP_OK;
    }
    (void)fputs(is_opened ? "The link is set to accept dials.\n" : "", stdout);
    peering_print_addresses(peer->own);
    if (json_array_size(peer->addresses) == 0 &&
        json_array_size(ctl_at(peer->own, "addresses")) > 0) {
        (void)puts(
            "That repeats the last update's addresses. If they are outdated, add --address.");
    }
    peering_print_trust(peer->own);
    if (peer->authority != NULL) {
        (void)printf(
            ctl_flag(peer->own, "keep_authorities")
                ? "%s will trust this authority beside the present ones.\nWhen the partners that "
                  "are to see a certificate of it "
                  "have accepted, give each of your bridges one, unless it has one. "
                  "Then repeat this command (docs/tasks/certificates.md).\n"
                : "%s will trust this authority alone.\nIt should accept only when each of "
                  "your bridges uses a certificate under this authority.\n",
            name);
    }
    (void)printf("Code of the update: %s\nSend %s to the operator of %s, and the code over a "
                 "second channel.\n",
        code.text, file.text, name);
    peering_print_siblings(peer);
    return APP_OK;
}

/* An update repeats what earlier ones said. A part that is as in the last accepted update is not written again. */
static bool
is_news(const struct peering *peer, const char *key)
{
    const json_t *last = ctl_at(peer->record, "update");
    const json_t *value = json_object_get(peer->far, key);
    return value != NULL &&
           (ctl_at(last, "id") == NULL || !json_equal(value, json_object_get(last, key)));
}

static bool
has_new_authority(const struct peering *peer)
{
    return is_news(peer, "authority") || is_news(peer, "keep_authorities");
}

/* Whether the partner's bridges that are connected here or to a sibling all use the authority that is to be its only one. */
static bool
check_connected(struct peering *peer, const char *name)
{
    struct tls_item authority = { .serial = "" };
    if (peer->force || ctl_flag(peer->far, "keep_authorities")) {
        return true;
    }
    bool done = tls_export_describe(span_from_text(ctl_text(peer->far, "authority")), &authority) ||
                peering_fail(peer, "the authority of %s is damaged or has expired", name);
    json_t *bridges =
        peering_get(peer, ctl_path("/v1/certificates?chains=%s", name).text, "far_bridges", true);
    CTL_EACH (bridge, bridges) {
        if (done && ctl_at(bridge, "error") != NULL) {
            done = peering_fail(peer,
                "nothing was changed: sibling %s cannot be asked which authority its connections "
                "use (see mpregctl cert show --all); --force accepts without that check",
                reason_escape(span_from_text(ctl_text(bridge, "bridge"))).text);
        } else if (done && ctl_is(bridge, "link", name) &&
                   !tls_export_trusts_peer(span_from_text(ctl_text(peer->far, "authority")),
                       span_from_text(ctl_text(bridge, "chain")))) {
            done = peering_fail(peer,
                "nothing was changed: bridge %s still uses another authority (see mpregctl cert "
                "show --all); --force cuts it off",
                reason_escape(span_from_text(ctl_text(bridge, "far_bridge"))).text);
        }
    }
    json_decref(bridges);
    return done;
}

/* Why the update cannot be accepted; NULL: it can. */
static const char *
check_update(const struct peering *peer, const struct config_link *link, bool is_repeat)
{
    const struct ctl_path authority = peering_path(peer, ctl_text(peer->far, "from"), ".d/ca.pem");
    if (link == NULL || link->yaml->doc == peer->config->doc) {
        return "its sender has no link in peers_dir";
    }
    /* Anyone can write such a file, and it takes over a working link. */
    if (peer->code == NULL) {
        return "an update needs --code with the code that the partner sees; get it over a second "
               "channel";
    }
    const char *fault = peering_code_fault(peer, peering_card_code(peer->far).text);
    if (fault != NULL) {
        return fault;
    }
    if (peer->authority != NULL || peer->out != NULL || json_array_size(peer->addresses) > 0 ||
        !peering_terms_are_empty(peer->terms)) {
        return "an update takes no policy, --address, --authority or --out";
    }
    if (is_repeat) {
        return NULL;
    }
    if (peering_card_expired(peer->far) ||
        ctl_integer(peer->far, "serial") <= ctl_integer(peer->record, "update.serial")) {
        return "this update has expired, or a newer one was accepted; ask for a new one";
    }
    return has_new_authority(peer) && !whole_file_is_same(link->ca_file, authority.text)
               ? "the link has another ca_file than peer wrote; change that file by hand"
               : NULL;
}

static bool
has_address(const json_t *update, const struct value_address *wanted)
{
    CTL_EACH (text, ctl_at(update, "addresses")) {
        struct value_address address;
        if (value_read_link_address(json_string_value(text), &address) == VALUE_OK &&
            strcmp(ctl_socket_describe(&address).text, ctl_socket_describe(wanted).text) == 0) {
            return true;
        }
    }
    return false;
}

/* `link` is as before the update. */
static void
print_changes(const struct peering *peer, const struct config_link *link, bool sets_addresses,
    bool sets_authority)
{
    for (size_t i = 0; sets_addresses && i < link->connect_count; i++) {
        if (!has_address(peer->far, &link->connect[i])) {
            ctl_print_line("Former address: %s", ctl_socket_describe(&link->connect[i]).text);
        }
    }
    if (sets_addresses) {
        peering_print_addresses(peer->far);
    }
    if (sets_authority) {
        (void)puts(
            ctl_flag(peer->far, "keep_authorities")
                ? "The link trusts the authority of this update, and drops none: see mpregctl cert "
                  "show."
                : "The link trusts only the authority of this update: see mpregctl cert show.");
        peering_print_trust(peer->far);
    }
}

/* The link keeps its connection, so a wrong address would show only after the next break. */
static void
try_addresses(const struct peering *peer, const char *name)
{
    struct config_bridge *config = peering_load_config(peer);
    for (size_t i = 0; config != NULL && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        bool is_dialed = strcmp(link->name, name) == 0 && link->proxy == NULL;
        for (size_t j = 0; is_dialed && j < link->connect_count; j++) {
            const char *error = ctl_socket_try_connect(&link->connect[j]);
            if (error != NULL) {
                ctl_warn(peer->ctl,
                    "nothing answers at %s: %s. Without a working address the link stays "
                    "down after its next break; ask the operator of %s to check it",
                    ctl_socket_describe(&link->connect[j]).text, error, name);
            }
        }
    }
    config_bridge_free(config);
}

int
peering_accept_update(struct peering *peer)
{
    const char *name = ctl_text(peer->far, "from");
    const struct config_link *link = NULL;
    for (size_t i = 0; i < peer->config->link_count; i++) {
        const struct config_link *one = &peer->config->links[i];
        link = strcmp(one->name, name) == 0 && strcmp(one->federation, name) == 0 ? one : link;
    }
    bool is_repeat = json_equal(peer->far, ctl_at(peer->record, "update"));
    const char *fault = check_update(peer, link, is_repeat);
    if (fault != NULL) {
        return ctl_fail(peer->ctl, "nothing was changed: %s", fault);
    }
    bool sets_addresses =
        is_news(peer, "addresses") && json_array_size(ctl_at(peer->far, "addresses")) > 0;
    bool sets_authority = has_new_authority(peer);
    (void)json_object_set(peer->record, "update", peer->far);
    bool is_written =
        is_repeat ||
        (peering_make_folders(peer, name) &&
            (!sets_addresses || peering_write_addresses(peer, link)) &&
            (!sets_authority ||
                (check_connected(peer, name) && peering_write_authority(peer, name))) &&
            peering_write_json(peer, peering_path(peer, name, PEERING_RECORD).text, peer->record));
    enum peering_reload result = is_written ? peering_apply(peer, name) : PEERING_REFUSED;
    if (result == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
        return APP_FAILED;
    }
    if (peer->ctl->json) {
        ctl_print_json(json_pack(
            "{s:b,s:s,s:b}", "ok", 1, "peer", name, "in_effect", result == PEERING_RELOADED));
    } else {
        print_changes(peer, link, sets_addresses && !is_repeat, sets_authority && !is_repeat);
        (void)printf("%s is updated.\n%s", name, peering_effect_text(peer, result));
    }
    if (sets_addresses && result == PEERING_RELOADED) {
        try_addresses(peer, name);
    }
    peering_print_siblings(peer);
    return result == PEERING_RELOADED || peer->files_only ? APP_OK : APP_DIFFERENT;
}
