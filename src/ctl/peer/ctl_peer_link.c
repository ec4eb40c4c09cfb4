/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_peer_link.c - the text of a partner's link.
 *
 * The cards decide a few keys; the rest of the file belongs to the operator. Keys are therefore replaced line by line, and only
 * while they hold what this command last generated.
 */
#include <errno.h>
#include <string.h>

#include <unistd.h>

#include "ctl/peer/ctl_peer.h"

/* Two bridges, and room to replace both. */
#define BRIDGES_DEFAULT 4u

#define WSS_ACCEPT_LINE "wss_accept: true\n"

/* The lines of a top-level key, with those that continue it. An absent key is the empty span at the end. */
static struct span
find_key(const char *text, const char *key)
{
    const char *start = NULL;
    const char *end = NULL;
    const char *line = text;
    while (line[0] != '\0') {
        const char *next = line + strcspn(line, "\n");
        next += next[0] == '\n';
        if (start == NULL && strncmp(line, key, strlen(key)) == 0 && line[strlen(key)] == ':') {
            start = line;
            end = next;
        } else if (start != NULL && strchr("#\r\n", line[strspn(line, " ")]) == NULL) {
            if (strchr(" -]", line[0]) == NULL) {
                break;
            }
            end = next;
        }
        line = next;
    }
    return start == NULL ? (struct span){ (const uint8_t *)line, 0 }
                         : (struct span){ (const uint8_t *)start, (size_t)(end - start) };
}

/* Put the `lines` of a key into the link `text`, and return true, unless the operator has edited that key. */
static bool
merge_key(struct peering *peer, json_t *text, const char *key, const char *lines)
{
    json_t *written = ctl_at(peer->record, "written");
    const char *last = json_string_value(json_object_get(written, key));
    const char *old = json_string_value(text);
    const struct span found = find_key(old, key);
    if (last != NULL && !span_is(found, last) && !span_is(found, lines)) {
        if (strcmp(last, lines) != 0) {
            (void)fprintf(stderr,
                "%s: warning: the link keeps its edited key '%s'; the partner's file asks for %s%s",
                peer->ctl->program, key, lines[0] == '\0' ? "none\n" : "this:\n", lines);
        }
        return false;
    }
    /* Without a record, an identity that the card does not need may be the operator's restriction. */
    if (last == NULL && found.size > 0 && lines[0] == '\0' && strcmp(key, "identity") == 0) {
        return false;
    }
    if (last == NULL && found.size > 0 && !span_is(found, lines)) {
        (void)fprintf(stderr, "%s: warning: the link's key '%s' is replaced; it was:\n%.*s",
            peer->ctl->program, key, (int)found.size, (const char *)found.data);
    }
    const char *start = (const char *)found.data;
    buf_reset(&peer->text);
    buf_add(&peer->text, (struct span){ (const uint8_t *)old, (size_t)(start - old) });
    buf_add_text(&peer->text, start > old && start[-1] != '\n' ? "\n" : "");
    buf_add_text(&peer->text, lines);
    buf_add_text(&peer->text, start + found.size);
    (void)json_object_set_new(written, key, json_string(lines));
    (void)json_string_setn_nocheck(text, (const char *)peer->text.data, peer->text.size);
    return true;
}

bool
peering_check_room(struct peering *peer)
{
    if (peer->config->link_count >= RIB_LINKS_MAX) {
        return peering_fail(
            peer, "this bridge is full: it has %u links; remove one first", RIB_LINKS_MAX);
    }
    peer->bridge_max = BRIDGES_DEFAULT;
    return true;
}

static void
add_addresses(struct peering *peer)
{
    CTL_EACH (address, ctl_at(peer->far, "addresses")) {
        peering_add_line(&peer->text, address_at == 0 ? "connect:\n  - " : "  - ",
            json_string_value(address), "\n");
    }
}

/* The link as the cards describe it. */
static json_t *
generate(struct peering *peer, const char *name)
{
    struct buf *out = &peer->text;
    struct reason file;
    const char *identity = ctl_text(peer->far, "identity");
    buf_reset(out);
    buf_add_text(
        out, "# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.\n");
    peering_add_line(out, "name: ", name, "\n");
    peering_add_line(out, "federation: ", name, "\nmax_bridges: ");
    buf_add_decimal(out, peer->bridge_max);
    buf_add_u8(out, '\n');
    add_addresses(peer);
    buf_add_text(out,
        json_array_size(ctl_at(peer->own, "addresses")) > 0 ? "accept: true\n" : "accept: false\n");
    buf_add_text(out, peering_card_has_wss(peer->own) ? WSS_ACCEPT_LINE : "");
    if (!tls_identity_matches(span_from_text(peer->config->tls.identity), span_from_text(name),
            span_from_text(identity))) {
        peering_add_line(out, "identity: ", identity, "\n");
    }
    reason_set(&file, "%s.d/ca.pem", name);
    peering_add_line(out, "ca_file: ", file.text, "\n");
    reason_set(&file, "%s" PEERING_POLICY, name);
    peering_add_line(out, "policy: ", file.text, "\n");
    return peering_string(out);
}

/* The text of a link that merge_key() can work on. */
static json_t *
read_link(struct peering *peer, const char *path)
{
    json_t *text = peering_read_text(peer, path);
    if (text == NULL) {
        (void)ctl_fail_path(peer->ctl, "read", path);
    } else if (json_string_length(text) > PEERING_TEXT_SIZE_MAX / 2 ||
               find_key(json_string_value(text), "name").size == 0) {
        (void)ctl_fail(peer->ctl,
            "cannot merge '%s': it is too large, or its keys do not start their lines; edit or "
            "delete it",
            path);
        json_decref(text);
        return NULL;
    }
    return text;
}

bool
peering_write_link(struct peering *peer, const char *name)
{
    static const char *const keys[] = { "connect", "accept", "wss_accept", "identity", "ca_file" };
    const struct ctl_path path = peering_path(peer, name, ".yaml");
    const struct ctl_path removed = peering_path(peer, name, PEERING_REMOVED_LINK);
    json_t *generated = generate(peer, name);
    bool returns = access(removed.text, F_OK) == 0;
    if (!returns) {
        for (size_t i = 0; i < COUNT_OF(keys); i++) {
            (void)json_object_del(ctl_at(peer->record, "written"), keys[i]);
        }
    }
    json_t *text = returns ? read_link(peer, removed.text) : json_copy(generated);
    for (size_t i = 0; text != NULL && i < COUNT_OF(keys); i++) {
        const struct span found = find_key(json_string_value(generated), keys[i]);
        json_t *lines = json_stringn((const char *)found.data, found.size);
        (void)merge_key(peer, text, keys[i], json_string_value(lines));
        json_decref(lines);
    }
    if (text != NULL && !json_equal(text, generated)) {
        (void)json_array_append_new(peer->kept, json_string(path.text));
        (void)fprintf(stderr, "%s: %s keeps the settings of the removed link\n", peer->ctl->program,
            path.text);
    }
    /* The link comes last, so that an interrupted command can be repeated. */
    bool done = text != NULL && peering_write_json(peer,
                                    peering_path(peer, name, PEERING_RECORD).text, peer->record);
    if (done) {
        buf_reset(&peer->text);
        buf_add_text(&peer->text, json_string_value(text));
        done = peering_write_text(peer, path.text, removed.text);
    }
    json_decref(generated);
    json_decref(text);
    return done;
}

bool
peering_write_accept(struct peering *peer, const struct config_link *link)
{
    const char *path = yaml_doc_name(link->yaml->doc);
    json_t *text = link->yaml->doc == peer->config->doc ? NULL : read_link(peer, path);
    bool has_wss = peering_card_has_wss(peer->own);
    /* The manual has the operator delete this line after leaving a front end, so its absence is no edit. */
    if (has_wss && yaml_find(link->yaml, "wss_accept") == NULL) {
        (void)json_object_del(ctl_at(peer->record, "written"), "wss_accept");
    }
    bool is_merged =
        text != NULL && (link->accept || merge_key(peer, text, "accept", "accept: true\n")) &&
        (!has_wss || link->wss_accept || merge_key(peer, text, "wss_accept", WSS_ACCEPT_LINE));
    json_decref(text);
    return is_merged
               ? peering_write_text(peer, path, path)
               : peering_fail(peer, "the link %s refuses dials; set accept: true%s in %s first",
                     link->name, has_wss ? " and wss_accept: true" : "", path);
}

bool
peering_write_addresses(struct peering *peer, const struct config_link *link)
{
    const char *path = yaml_doc_name(link->yaml->doc);
    buf_reset(&peer->text);
    add_addresses(peer);
    json_t *lines = peering_string(&peer->text);
    json_t *text = read_link(peer, path);
    bool is_merged = text != NULL && merge_key(peer, text, "connect", json_string_value(lines));
    if (text != NULL && !is_merged) {
        (void)ctl_fail(peer->ctl,
            "nothing was changed: connect was edited in %s; write these addresses there, and "
            "accept again",
            path);
    }
    /* A link of 0.3.0 lacks max_bridges, and would use one address at a time. */
    size_t count = json_array_size(ctl_at(peer->far, "addresses"));
    if (is_merged && link->bridge_max < count &&
        (yaml_find(link->yaml, "max_bridges") != NULL || yaml_find(link->yaml, "bridge") != NULL ||
            !merge_key(
                peer, text, "max_bridges", ctl_path("max_bridges: %u\n", BRIDGES_DEFAULT).text))) {
        ctl_warn(peer->ctl, "max_bridges in %s is less than the %zu addresses", path, count);
    }
    json_decref(lines);
    json_decref(text);
    /* merge_key() has left the link in peer->text. */
    return is_merged && peering_write_text(peer, path, path);
}
