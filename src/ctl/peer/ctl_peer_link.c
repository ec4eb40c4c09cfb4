/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_peer_link.c - the text of a partner's link.
 *
 * The cards decide a few keys; the rest of the file belongs to the operator. Keys are therefore replaced one by one, and only
 * while they have the value that this command last generated.
 */
#include <errno.h>
#include <string.h>

#include <unistd.h>

#include "config/yaml/yaml_edit.h"
#include "config/yaml/yaml_layout.h"
#include "ctl/peer/ctl_peer.h"

/* Two bridges, and room to replace both. */
#define BRIDGES_DEFAULT 4u

#define WSS_ACCEPT_LINE "wss_accept: true\n"

static const struct yaml_node *
value_of(const struct yaml_doc *doc, const char *key)
{
    return doc == NULL ? NULL : yaml_find(yaml_doc_root(doc), key);
}

/* Whether a key has the same value in the link `text` and in `lines`. Empty lines lack the key. */
static bool
has_value(const json_t *text, const char *key, const char *lines)
{
    struct yaml_doc *link = peering_parse_link(peering_span(text));
    struct yaml_doc *other = peering_parse_link(span_from_text(lines));
    bool is_equal = yaml_values_equal(value_of(link, key), value_of(other, key));
    yaml_doc_free(other);
    yaml_doc_free(link);
    return is_equal;
}

/* A comment on a value, as in `accept: false # by order`, makes it the operator's choice. */
static bool
has_comment(struct peering *peer, const json_t *text, const char *key)
{
    struct arena arena;
    struct yaml_doc *doc = peering_parse_link(peering_span(text));
    bool is_found = false;
    arena_init(&arena, &peer->mem);
    const struct yaml_layout *root =
        doc == NULL ? NULL : yaml_layout_read(yaml_doc_text(doc), &arena);
    for (const struct yaml_layout *node = root == NULL ? NULL : root->first; node != NULL;
         node = node->next) {
        if (node->key != NULL && span_is(node->key->text, key)) {
            size_t end = node->end + span_find(span_after(yaml_doc_text(doc), node->end), '\n');
            is_found =
                node->key->end + span_find(span_after(yaml_doc_text(doc), node->key->end), '#') <
                end;
        }
    }
    arena_destroy(&arena);
    yaml_doc_free(doc);
    return is_found;
}

/*
 * Give a key of the link in peer->text the value in `lines`, or remove it if they are empty.
 * An absent key is added first, since only a replacement takes a list in block style.
 */
static bool
set_key(struct peering *peer, const char *key, const char *lines, bool is_absent)
{
    if (lines[0] == '\0') {
        return yaml_edit_file(&peer->text, key, NULL);
    }
    return (!is_absent || yaml_edit_file(&peer->text, key, "~")) &&
           yaml_edit_file(&peer->text, key, &lines[strlen(key) + 1]);
}

static void
warn_of_replacement(const struct peering *peer, const json_t *text, const char *key)
{
    struct yaml_doc *link = peering_parse_link(peering_span(text));
    const struct yaml_node *old = value_of(link, key);
    struct reason was;
    reason_set(&was, "%s", old == NULL ? "" : old->text);
    for (const struct yaml_node *item = yaml_item(old, 0); item != NULL; item = item->next) {
        reason_add(&was, "%s%s", item->position == 0 ? "" : ", ", item->text);
    }
    ctl_warn(peer->ctl, "the link's key '%s' is replaced; it was: %s", key, was.text);
    yaml_doc_free(link);
}

/* Put the `lines` of a key into the link `text`, and return true, unless the operator has edited that key. */
static bool
merge_key(struct peering *peer, json_t *text, const char *key, const char *lines)
{
    json_t *written = ctl_at(peer->record, "written");
    const char *last = json_string_value(json_object_get(written, key));
    bool differs = !has_value(text, key, lines);
    bool is_present = !has_value(text, key, "");
    if (last != NULL && differs && (!has_value(text, key, last) || has_comment(peer, text, key))) {
        if (strcmp(last, lines) != 0) {
            (void)fprintf(stderr,
                "%s: warning: the link keeps its edited key '%s'; the partner's file asks for %s%s",
                peer->ctl->program, key, lines[0] == '\0' ? "none\n" : "this:\n", lines);
        }
        return false;
    }
    /* Without a record, an identity that the card does not need may be the operator's restriction. */
    if (last == NULL && is_present && lines[0] == '\0' && strcmp(key, "identity") == 0) {
        return false;
    }
    if (last == NULL && is_present && differs) {
        warn_of_replacement(peer, text, key);
    }
    buf_reset(&peer->text);
    buf_add(&peer->text, peering_span(text));
    if (differs && !set_key(peer, key, lines, !is_present)) {
        ctl_warn(peer->ctl, "the link's key '%s' cannot be changed; edit it", key);
        return false;
    }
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

/* Note the lines from *start to the end of `out` as those of a key, and advance *start. */
static void
note_lines(json_t *lines, const char *key, const struct buf *out, size_t *start)
{
    const struct span added = span_after(buf_span(out), *start);
    (void)json_object_set_new(lines, key, json_sprintf("%.*s", SPAN_ARGS(added)));
    *start = out->size;
}

/* The link as the cards describe it. `lines` gets the text of each key that they decide. */
static json_t *
generate(struct peering *peer, const char *name, json_t *lines)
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
    size_t start = out->size;
    add_addresses(peer);
    note_lines(lines, "connect", out, &start);
    buf_add_text(out,
        json_array_size(ctl_at(peer->own, "addresses")) > 0 ? "accept: true\n" : "accept: false\n");
    note_lines(lines, "accept", out, &start);
    buf_add_text(out, peering_card_has_wss(peer->own) ? WSS_ACCEPT_LINE : "");
    note_lines(lines, "wss_accept", out, &start);
    if (!tls_identity_matches(span_from_text(peer->config->tls.identity), span_from_text(name),
            span_from_text(identity))) {
        peering_add_line(out, "identity: ", identity, "\n");
    }
    note_lines(lines, "identity", out, &start);
    reason_set(&file, "%s.d/ca.pem", name);
    peering_add_line(out, "ca_file: ", file.text, "\n");
    note_lines(lines, "ca_file", out, &start);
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
               has_value(text, "name", "")) {
        (void)ctl_fail(peer->ctl,
            "cannot merge '%s': it is too large, or not the YAML of a link; edit or "
            "delete it",
            path);
        json_decref(text);
        return NULL;
    }
    return text;
}

/* Point a returning link at the generated policy, if the terms replace the one that it had. */
static bool
reset_policy_key(struct peering *peer, const char *name, json_t *text)
{
    struct ctl_path former;
    if (!peering_replaces_policy(peer, name) ||
        !peering_link_has_other_policy(peer, name, &former)) {
        return true;
    }
    buf_reset(&peer->text);
    peering_add_line(&peer->text, "policy: ", ctl_path("%s" PEERING_POLICY, name).text, "\n");
    json_t *lines = peering_string(&peer->text);
    buf_reset(&peer->text);
    buf_add(&peer->text, peering_span(text));
    bool done = lines != NULL &&
                set_key(peer, "policy", json_string_value(lines), has_value(text, "policy", ""));
    json_decref(lines);
    if (!done) {
        return peering_fail(peer,
            "cannot change the key 'policy' in '%s'; edit or delete that file",
            peering_path(peer, name, PEERING_REMOVED_LINK).text);
    }
    (void)fprintf(
        stderr, "%s: the options replace the former policy %s\n", peer->ctl->program, former.text);
    return json_string_setn_nocheck(text, (const char *)peer->text.data, peer->text.size) == 0;
}

bool
peering_write_link(struct peering *peer, const char *name)
{
    static const char *const keys[] = { "connect", "accept", "wss_accept", "identity", "ca_file" };
    const struct ctl_path path = peering_path(peer, name, ".yaml");
    const struct ctl_path removed = peering_path(peer, name, PEERING_REMOVED_LINK);
    json_t *lines = json_object();
    json_t *generated = generate(peer, name, lines);
    bool returns = access(removed.text, F_OK) == 0;
    if (!returns) {
        for (size_t i = 0; i < COUNT_OF(keys); i++) {
            (void)json_object_del(ctl_at(peer->record, "written"), keys[i]);
        }
    }
    json_t *text = returns ? read_link(peer, removed.text) : json_copy(generated);
    for (size_t i = 0; text != NULL && i < COUNT_OF(keys); i++) {
        (void)merge_key(peer, text, keys[i], ctl_text(lines, keys[i]));
    }
    json_decref(lines);
    bool done = text != NULL && reset_policy_key(peer, name, text);
    if (done && !json_equal(text, generated)) {
        (void)json_array_append_new(peer->kept, json_string(path.text));
        (void)fprintf(stderr, "%s: %s keeps the settings of the removed link\n", peer->ctl->program,
            path.text);
    }
    /* The link comes last, so that an interrupted command can be repeated. */
    done = done &&
           peering_write_json(peer, peering_path(peer, name, PEERING_RECORD).text, peer->record);
    if (done) {
        buf_reset(&peer->text);
        buf_add(&peer->text, peering_span(text));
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
