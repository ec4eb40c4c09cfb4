/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_card.c - invitations and replies. A partner's file is untrusted input until peering_card_read() has passed it. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <sys/random.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/decode.h"
#include "base/sha256.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/init/ctl_init.h"
#include "ctl/peer/ctl_peer.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"
#include "host/ws/http_host.h"

#define FORMAT      "mpreg-peer/1"
#define TIME_FORMAT "%Y-%m-%dT%H:%M:%SZ"

/*
 * The code of a partnership is that of each card in turn. One short digest of both would be too weak: whoever replaces both
 * files could search for a collision.
 */
struct peering_code
peering_card_code(const json_t *card)
{
    static const char letters[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    char digest[SHA256_TEXT_SIZE];
    struct peering_code code = { "XXXX-XXXX-XXXX" };
    char *text = json_dumps(card, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    CHECK(text != NULL);
    sha256_write(span_from_text(text), digest);
    free(text);
    digest[15] = '\0';
    uint64_t bits = strtoull(digest, NULL, 16);
    for (char *at = code.text; *at != '\0'; at++) {
        if (*at != '-') {
            *at = letters[bits % 32];
            bits /= 32;
        }
    }
    return code;
}

/* The letters and digits of a code, as peering_card_code() writes them. */
static struct reason
normalize_code(const char *text)
{
    struct reason code = { "" };
    for (; text[0] != '\0'; text++) {
        int letter = toupper((unsigned char)text[0]);
        if (ascii_is_word(text[0]) && text[0] != '_') {
            reason_add(&code, "%c",
                letter == 'O'                    ? '0'
                : letter == 'I' || letter == 'L' ? '1'
                                                 : letter);
        }
    }
    return code;
}

const char *
peering_code_fault(const struct peering *peer, const char *code)
{
    const struct reason typed = normalize_code(peer->code);
    const struct reason wanted = normalize_code(code);
    if (strlen(typed.text) != strlen(wanted.text)) {
        return strlen(code) < sizeof(struct peering_code)
                   ? "--code needs the 12 letters and digits that the sender of this file sees"
                   : "--code needs all 24 letters and digits that the sender of this reply sees";
    }
    return strcmp(typed.text, wanted.text) == 0
               ? NULL
               : "this file does not have the code that --code names";
}

bool
peering_card_stamp(const struct peering *peer, json_t *card)
{
    unsigned long long id[2];
    char expires[32];
    struct tm parts;
    time_t end = (time_t)(wall_after(log_sink_now().wall, peer->expires_ns).ns / (int64_t)SEC_NS);
    if (getrandom(id, sizeof(id), 0) != (ssize_t)sizeof(id)) {
        return peering_fail(peer, "cannot get random bytes: %s", strerror(errno));
    }
    CHECK(gmtime_r(&end, &parts) != NULL &&
          strftime(expires, sizeof(expires), TIME_FORMAT, &parts) > 0);
    (void)json_object_set_new(card, "id", json_sprintf("%016llx%016llx", id[0], id[1]));
    (void)json_object_set_new(card, "expires", json_string(expires));
    return true;
}

/* Unix time in seconds; -1: the field is absent or malformed. */
static time_t
read_expiry(const json_t *card)
{
    struct tm parts = { 0 };
    const char *rest = strptime(ctl_text(card, "expires"), TIME_FORMAT, &parts);
    return rest == NULL || rest[0] != '\0' ? -1 : timegm(&parts);
}

bool
peering_card_expired(const json_t *card)
{
    return ctl_at(card, "expires") != NULL &&
           read_expiry(card) <= log_sink_now().wall.ns / (int64_t)SEC_NS;
}

bool
peering_card_has_wss(const json_t *card)
{
    CTL_EACH (item, ctl_at(card, "addresses")) {
        struct value_address address;
        if (json_is_string(item) &&
            value_read_link_address(json_string_value(item), &address) == VALUE_OK &&
            address.path != NULL) {
            return true;
        }
    }
    return false;
}

bool
peering_card_reuse(struct peering *peer, json_t *earlier)
{
    json_t *content = json_deep_copy(earlier);
    (void)json_object_del(content, "id");
    (void)json_object_del(content, "serial");
    (void)json_object_del(content, "expires");
    bool is_same = json_equal(content, peer->own) && json_object_update(peer->own, earlier) == 0;
    json_decref(content);
    return is_same;
}

/* Only a warning, since a load balancer may translate. */
static void
check_reachable(const struct peering *peer, const char *text)
{
    const struct value_address *listen = &peer->config->link_listen;
    struct value_address address;
    if (value_read_address(text, &address) != VALUE_OK || !config_is_numeric(address.host)) {
        return;
    }
    if ((address.is_ipv6 != listen->is_ipv6 && strcmp(listen->host, "::") != 0) ||
        (http_host_is_loopback(span_from_text(listen->host)) &&
            !http_host_is_loopback(span_from_text(address.host)))) {
        ctl_warn(peer->ctl,
            "link_listen is on %s, so nothing answers at %s; '[::]:%u' listens on all "
            "IPv4 and IPv6 addresses",
            listen->host, text, (unsigned)listen->port);
    }
}

/* One name may stand for all bridges, so this is only a warning. */
static void
check_redundant(const struct peering *peer)
{
    json_t *bridges = peering_get(peer, "/v1/siblings", "bridges", false);
    bridges = bridges != NULL ? bridges : json_pack("[{s:s}]", "bridge", peer->config->bridge.name);
    ctl_siblings_add_unmet(peer->config_file, bridges);
    for (size_t i = 1; i < json_array_size(bridges); i++) {
        ctl_warn(peer->ctl,
            "the partner gets one address. Unless it also leads to the sibling %s, "
            "the link has no redundancy; give an --address for each bridge",
            reason_escape(span_from_text(ctl_text(json_array_get(bridges, i), "bridge"))).text);
    }
    json_decref(bridges);
}

/* We listen if the far side does not, or if --address says so. */
static bool
choose_addresses(struct peering *peer)
{
    const struct value_address *listen = &peer->config->link_listen;
    bool far_listens = json_array_size(ctl_at(peer->far, "addresses")) > 0;
    bool can_listen = listen->port != 0 && !peer->only_dials;
    char host[VALUE_HOST_SIZE_MAX + 1] = "";
    if (!can_listen && json_array_size(peer->addresses) > 0) {
        return peering_fail(
            peer, "--address needs link_listen in the configuration, and no --dial");
    }
    if (!can_listen && peer->far != NULL && !far_listens) {
        return peering_fail(peer, "the partner's bridge only dials, so this one needs link_listen");
    }
    for (size_t i = 0; i < json_array_size(peer->addresses); i++) {
        check_reachable(peer, json_string_value(json_array_get(peer->addresses, i)));
    }
    if (can_listen && !far_listens && json_array_size(peer->addresses) == 0) {
        bool is_any = strcmp(listen->host, "0.0.0.0") == 0 || strcmp(listen->host, "::") == 0;
        (void)gethostname(host, sizeof(host) - 1);
        (void)json_array_append_new(
            peer->addresses, json_sprintf(listen->is_ipv6 && !is_any ? "[%s]:%u" : "%s:%u",
                                 is_any ? host : listen->host, (unsigned)listen->port));
    }
    if (json_array_size(peer->addresses) == 1) {
        check_redundant(peer);
    }
    return true;
}

/* Takes the card. */
static json_t *
check(struct peering *peer, json_t *card, const char *what)
{
    const json_t *addresses = ctl_at(card, "addresses");
    struct value_address address;
    struct reason fault = { "" };
    bool is_update = peering_card_is_update(card);
    const struct {
        const char *key;
        yaml_check check;
    } texts[] = { { "from", ctl_init_check_name }, { "to", ctl_init_check_name },
        { "identity", config_check_identity } };
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        const char *text = json_string_value(json_array_get(addresses, i));
        if (text == NULL || i >= LINK_ADDRESSES_MAX ||
            value_read_link_address(text, &address) != VALUE_OK) {
            reason_set(&fault,
                "it may have up to %u addresses, each as HOST:PORT or wss://HOST/PATH",
                LINK_ADDRESSES_MAX);
        }
    }
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        const char *text = ctl_text(card, texts[i].key);
        if (texts[i].check(text) != NULL && !(is_update && strcmp(texts[i].key, "identity") == 0)) {
            reason_set(&fault, "%s: '%s' %s", texts[i].key,
                reason_escape(span_from_text(text)).text, texts[i].check(text));
        }
    }
    buf_reset(&peer->text);
    if ((!is_update || ctl_at(card, "authority") != NULL) &&
        !tls_export_far(
            span_from_text(ctl_text(card, "authority")), log_sink_now().wall, &peer->text)) {
        reason_set(&fault, "its authority is damaged or has expired");
    }
    if (ctl_at(card, "expires") != NULL && read_expiry(card) < 0) {
        reason_set(&fault, "expires is not a time such as 2030-01-31T12:00:00Z");
    }
    if ((!is_update && !ctl_is(card, "format", FORMAT)) || !json_is_array(addresses)) {
        reason_set(&fault, "it is not a whole invitation or reply of the format " FORMAT);
    }
    if (fault.text[0] == '\0') {
        return card;
    }
    (void)ctl_fail(peer->ctl, "%s cannot be used: %s", what, fault.text);
    json_decref(card);
    return NULL;
}

/*
 * During a replacement, a new partner gets the authority that the others were asked to trust beside the present one. That needs
 * its key: an update may also name a partner's own authority, with which that partner could act as us towards the new one.
 */
static void
add_next_authority(const struct peering *peer, json_t *card)
{
    json_t *left_out = NULL;
    const char *left_out_of = NULL;
    for (size_t i = 0; i < peer->config->link_count && ctl_at(card, "next_authority") == NULL;
         i++) {
        const char *name = peer->config->links[i].federation;
        json_t *update =
            json_load_file(peering_path(peer, name, PEERING_SENT_UPDATE).text, 0, NULL);
        json_t *next = ctl_at(update, "authority");
        bool is_next =
            ctl_flag(update, "keep_authorities") && !json_equal(next, ctl_at(card, "authority"));
        /* The authority of an expired update may be a retired one. */
        if (is_next && !peering_card_expired(update) && ctl_flag(update, PEERING_IS_OURS)) {
            (void)json_object_set(card, "next_authority", next);
            (void)fprintf(stderr,
                "%s: the partner also gets the new authority of the last update for %s\n",
                peer->ctl->program, name);
        } else if (is_next && left_out == NULL) {
            left_out = json_incref(next);
            left_out_of = name;
        }
        json_decref(update);
    }
    if (left_out != NULL && !json_equal(left_out, ctl_at(card, "next_authority"))) {
        ctl_warn(peer->ctl,
            "the partner does not get the authority of the last update for %s; if it is to "
            "see a certificate of that authority, send it mpregctl peer update too",
            left_out_of);
    }
    json_decref(left_out);
}

json_t *
peering_card_make(struct peering *peer, const char *far)
{
    struct reason name;
    if (!choose_addresses(peer) || !peering_find_authority(peer, far, &name)) {
        return NULL;
    }
    json_t *card = json_pack("{s:s,s:s,s:s,s:s,s:O,s:s,s:s%}", "format", FORMAT, "use",
        "mpregctl peer accept FILE", "from", peer->config->bridge.federation, "to", far,
        "addresses", peer->addresses, "identity", name.text, "authority",
        (const char *)peer->text.data, peer->text.size);
    add_next_authority(peer, card);
    if (peer->far != NULL) {
        (void)json_object_set_new(card, "reply_to", json_string(peering_card_code(peer->far).text));
    }
    return check(peer, card, "the file for the partner");
}

/* Whether the running bridge has a connection to this partner that was made with an earlier certificate of ours. */
static bool
uses_earlier_certificate(const struct peering *peer, const char *far)
{
    bool found = false;
    json_t *bridges = peering_get(peer, "/v1/certificates", "far_bridges", false);
    CTL_EACH (bridge, bridges) {
        for (size_t i = 0; ctl_flag(bridge, "outdated") && i < peer->config->link_count; i++) {
            const struct config_link *link = &peer->config->links[i];
            found =
                found || (ctl_is(bridge, "link", link->name) && strcmp(link->federation, far) == 0);
        }
    }
    json_decref(bridges);
    if (found) {
        (void)fprintf(stderr,
            "%s: a link to %s still runs on an earlier certificate, so the update keeps the "
            "present authorities. If either side has resume_window: 0s, restart your bridges "
            "first\n",
            peer->ctl->program, far);
    }
    return found;
}

json_t *
peering_card_make_update(struct peering *peer, const char *far, json_t *earlier)
{
    bool is_in_use = false;
    if ((json_array_size(peer->addresses) > 0 && !choose_addresses(peer)) ||
        (peer->authority != NULL && !peering_read_new_authority(peer, far, &is_in_use))) {
        return NULL;
    }
    json_t *card = json_pack("{s:s,s:s,s:s,s:s,s:O}", "format", PEERING_UPDATE_FORMAT, "use",
        "mpregctl peer accept FILE --code CODE", "from", peer->config->bridge.federation, "to", far,
        "addresses",
        json_array_size(peer->addresses) > 0 || !json_is_array(ctl_at(earlier, "addresses"))
            ? peer->addresses
            : ctl_at(earlier, "addresses"));
    if (peer->authority != NULL) {
        (void)json_object_set_new(card, "authority", peering_string(&peer->text));
        (void)json_object_set_new(card, "keep_authorities",
            json_boolean(!is_in_use || uses_earlier_certificate(peer, far)));
    } else {
        (void)json_object_set(card, "authority", ctl_at(earlier, "authority"));
        (void)json_object_set(card, "keep_authorities", ctl_at(earlier, "keep_authorities"));
    }
    return check(peer, card, "the file for the partner");
}

json_t *
peering_card_read(struct peering *peer, const char *path)
{
    struct buf decoded;
    json_error_t error;
    buf_reset(&peer->text);
    if (!whole_file_read(path, &peer->text)) {
        (void)ctl_fail_path(peer->ctl, "read", path);
        return NULL;
    }
    buf_init(&decoded, &peer->mem, DECODED_SIZE_MAX(peer->text.size));
    struct span text = decode_text(buf_span(&peer->text), &decoded);
    json_t *card = json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES, &error);
    buf_destroy(&decoded);
    if (card == NULL) {
        (void)ctl_fail(peer->ctl,
            "%s is not JSON as mpregctl peer writes it, in line %d: %s; ask for the unchanged file",
            path, error.line < 1 ? 1 : error.line, reason_escape(span_from_text(error.text)).text);
        return NULL;
    }
    return check(peer, card, path);
}
