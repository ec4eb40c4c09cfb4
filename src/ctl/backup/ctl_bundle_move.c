/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_bundle_move.c - a configuration for another host. Values are replaced in its text, so that comments and variables stay. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fnmatch.h>

#include "base/sha256.h"
#include "config/yaml/yaml_edit.h"
#include "ctl/backup/ctl_bundle.h"
#include "host/system/whole_file.h"
#include "host/ws/http_host.h"

/* The text need not be UTF-8. */
static void
replace_part(json_t *text, const char *at, size_t size, const char *replacement)
{
    const char *start = json_string_value(text);
    char *changed = NULL;
    CHECK(asprintf(&changed, "%.*s%s%s", (int)(at - start), start, replacement, at + size) >= 0);
    CHECK(json_string_set_nocheck(text, changed) == 0);
    free(changed);
}

struct value {
    struct ctl_path text; /* empty: the key is absent */
    bool is_item;         /* of a list */
};

/* The value of SECTION.KEY, or the first item of a list. `section` may be NULL. */
static struct value
find(const json_t *text, const char *section, const char *key,
    const struct yaml_environment *environment)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_text(BUNDLE_CONFIG, peering_span(text), environment, &errors);
    const struct yaml_node *node = doc == NULL ? NULL : yaml_doc_root(doc);
    node = yaml_find(section == NULL ? node : yaml_find(node, section), key);
    node = node != NULL && node->kind == YAML_SEQUENCE ? node->first : node;
    const struct value value = { ctl_path("%s", node == NULL || node->no_value ? "" : node->text),
        node != NULL && node->key == NULL };
    yaml_doc_free(doc);
    yaml_errors_destroy(&errors);
    return value;
}

/* Replace the value of a key that must be there. */
static bool
set(const struct peering *peer, json_t *text, const char *section, const char *key,
    const char *replacement)
{
    const struct value value = find(text, section, key, NULL);
    const struct ctl_path path = ctl_path("%s%s%s%s", section == NULL ? "" : section,
        section == NULL ? "" : ".", key, value.is_item ? ".0." : "");
    struct buf file = ctl_buf(SIZE_MAX);
    struct buf scalar = ctl_buf(SIZE_MAX);
    buf_add(&file, peering_span(text));
    /* The replacement may contain variables of the old value, which must stay variables. */
    yaml_write_styled(replacement,
        strchr(replacement, '$') != NULL                               ? YAML_STYLE_CANONICAL
        : yaml_has_special_characters(replacement, YAML_STYLE_LISTING) ? YAML_STYLE_FILE
                                                                       : YAML_STYLE_LISTING,
        &scalar);
    buf_add_u8(&scalar, '\0');
    bool done = value.text.text[0] != '\0' && !scalar.overflowed &&
                yaml_edit_file(&file, path.text, (const char *)scalar.data) &&
                json_string_setn_nocheck(text, (const char *)file.data, file.size) == 0;
    buf_destroy(&scalar);
    buf_destroy(&file);
    return done ||
           peering_fail(peer,
               "nothing was changed: cannot set %s; the saved configuration needs that key", key);
}

/* Wildcards and variables stay, and no port but the cluster's is opened to the network if it was on loopback. */
static bool
move_address(const struct peering *peer, json_t *text, const char *section, const char *key)
{
    const struct value value = find(text, section, key, NULL);
    const char *old = value.text.text;
    const char *scheme = strstr(old, "://");
    const char *host = scheme == NULL ? old : &scheme[3];
    const char *port = strrchr(host, ':');
    if (port == NULL || memchr(host, '$', (size_t)(port - host)) != NULL ||
        strncmp(host, "0.0.0.0:", 8) == 0 || strncmp(host, "[::]:", 5) == 0 ||
        (scheme == NULL && http_host_is_loopback(span_from_text(host)) &&
            !http_host_is_loopback(span_from_text(peer->host)))) {
        return true;
    }
    port = host + strcspn(host, host[0] == '[' ? "]" : ":") + (host[0] == '[');
    return set(peer, text, section, key,
        ctl_path(strchr(peer->host, ':') == NULL ? "%.*s%s%s" : "%.*s[%s]%s", (int)(host - old),
            old, peer->host, port)
            .text);
}

/* The sibling's certificate has the names that `init` gives, and so has its state_dir if that ends with the bridge's name. */
static bool
rename_bridge(const struct peering *peer, json_t *text, const char *old, const char *name)
{
    const struct value state = find(text, NULL, "state_dir", NULL);
    const char *last = strrchr(state.text.text, '/');
    const struct ctl_path heading = ctl_path("# Bridge %s of ", old);
    if (span_starts_with(peering_span(text), span_from_text(heading.text))) {
        replace_part(text, json_string_value(text), strlen(heading.text),
            ctl_path("# Bridge %s of ", name).text);
    }
    return set(peer, text, "bridge", "name", name) &&
           set(peer, text, "tls", "cert_file", ctl_path("%s.pem", name).text) &&
           set(peer, text, "tls", "key_file", ctl_path("%s.key", name).text) &&
           (last == NULL || strcmp(&last[1], old) != 0 ||
               set(peer, text, NULL, "state_dir", ctl_path_beside(state.text.text, name).text));
}

/* Absolute paths into the old folder lead into the new one. */
static void
move_folder(json_t *text, const char *old, const char *folder)
{
    const struct ctl_path wanted = ctl_path("%s/", old);
    const char *at = json_string_value(text);
    while (old[0] == '/' && (at = strstr(at, wanted.text)) != NULL) {
        size_t offset = (size_t)(at - json_string_value(text));
        bool starts_path = offset > 0 && strchr(" '\"[,", at[-1]) != NULL;
        replace_part(text, at, starts_path ? strlen(old) : 0, starts_path ? folder : "");
        at = json_string_value(text) + offset + 1 + (starts_path ? strlen(folder) : 0);
    }
}

/* On another host, a seed on loopback is a node of another cluster. A sibling joins through the first bridge instead. */
static bool
move_seed(const struct peering *peer, const json_t *head, json_t *text)
{
    const char *sibling = ctl_text(head, "sibling");
    const char *url = ctl_text(head, "url");
    if (peer->seed != NULL) {
        return set(peer, text, "cluster", "seeds", peer->seed);
    }
    const struct value seed = find(text, "cluster", "seeds", NULL);
    if (peer->host == NULL || !ctl_flag(head, "local_seeds") ||
        strchr(seed.text.text, '$') != NULL ||
        http_host_is_loopback(span_from_text(
            ctl_path(strchr(peer->host, ':') == NULL ? "%s" : "[%s]", peer->host).text))) {
        return true;
    }
    if (sibling[0] != '\0' && url[0] == '\0' &&
        strcmp(sibling, ctl_text(peer->record, "bridge")) != 0) {
        return peering_fail(peer,
            "nothing was changed: %s and its seeds are on loopback, so %s could never meet it. "
            "Stop that bridge, run "
            "'mpregctl backup FILE' and 'mpregctl restore FILE --address ITS-IP --force' there, "
            "start it, and repeat this command",
            ctl_text(head, "bridge"), sibling);
    }
    bool is_replaced = sibling[0] != '\0' && url[0] != '\0';
    ctl_warn(peer->ctl,
        "the seed %s is on loopback, so this bridge joins %s; --seed URL names "
        "another node",
        reason_escape(span_from_text(seed.text.text)).text,
        is_replaced ? "through the first bridge" : "the node on this host");
    return !is_replaced || set(peer, text, "cluster", "seeds", url);
}

/*
 * Give the BUNDLE_RECORD of a moved sibling its new address and seed, which later updates apply.
 * The move is no edit of the configuration, whose digest was `before`.
 */
static void
move_record(const struct peering *peer, const struct bundle *bundle, const char *before)
{
    json_t *text = json_object_get(bundle->texts, BUNDLE_RECORD);
    json_t *record = text == NULL ? NULL : json_loads(json_string_value(text), 0, NULL);
    json_t *digest = json_object_get(ctl_at(record, "files"), BUNDLE_CONFIG);
    if (json_is_string(digest) && strcmp(json_string_value(digest), before) == 0) {
        char after[SHA256_TEXT_SIZE + 1] = "";
        sha256_write(peering_span(json_object_get(bundle->texts, BUNDLE_CONFIG)), after);
        (void)json_string_set(digest, after);
    }
    (void)json_object_update_new(
        record, json_pack("{s:s*,s:s*}", "address", peer->host, "seed", peer->seed));
    char *moved = record == NULL ? NULL : json_dumps(record, JSON_INDENT(2));
    if (moved != NULL) {
        (void)json_string_set(text, moved);
    }
    free(moved);
    json_decref(record);
}

bool
bundle_move(const struct peering *peer, const struct bundle *bundle, const char *folder,
    struct ctl_path *state_dir)
{
    static const char *const addresses[][2] = { { "cluster", "listen" }, { "cluster", "advertise" },
        { NULL, "link_listen" }, { "admin", "listen" }, { "monitoring", "listen" } };
    const char *sibling = ctl_text(bundle->head, "sibling");
    const char *name = NULL;
    json_t *text = NULL;
    char before[SHA256_TEXT_SIZE + 1] = "";
    sha256_write(peering_span(json_object_get(bundle->texts, BUNDLE_CONFIG)), before);
    json_object_foreach(bundle->texts, name, text)
    {
        const char *suffix = strrchr(name, '.');
        if (suffix != NULL && (strcmp(suffix, ".yaml") == 0 || strcmp(suffix, ".yml") == 0)) {
            move_folder(text, ctl_text(bundle->head, "folder"), folder);
        }
    }
    text = json_object_get(bundle->texts, BUNDLE_CONFIG);
    bool done = (sibling[0] == '\0' ||
                    rename_bridge(peer, text, ctl_text(bundle->head, "bridge"), sibling)) &&
                move_seed(peer, bundle->head, text);
    for (size_t i = 0; peer->host != NULL && i < COUNT_OF(addresses); i++) {
        done = done && move_address(peer, text, addresses[i][0], addresses[i][1]);
    }
    if (peer->host != NULL || peer->seed != NULL) {
        move_record(peer, bundle, before);
    }
    *state_dir = find(text, NULL, "state_dir", &yaml_process_environment).text;
    if (state_dir->text[0] != '\0' && state_dir->text[0] != '/') {
        *state_dir = ctl_path("%s/%s", folder, state_dir->text);
    }
    return done;
}

struct ctl_path
bundle_peers_dir(const struct bundle *bundle, const char *folder)
{
    const json_t *text = json_object_get(bundle->texts, BUNDLE_CONFIG);
    const struct ctl_path path = find(text, NULL, "peers_dir", &yaml_process_environment).text;
    return path.text[0] == '\0' || path.text[0] == '/' ? path
                                                       : ctl_path("%s/%s", folder, path.text);
}

static void
add_if_disabled(const struct yaml_node *link, json_t *blocks)
{
    const struct yaml_node *name = yaml_find(link, "name");
    const struct yaml_node *federation = yaml_find(link, "federation");
    const struct yaml_node *enabled = yaml_find(link, "enabled");
    bool is_enabled = true;
    if (name != NULL && federation != NULL && enabled != NULL &&
        value_read_boolean(enabled->text, &is_enabled) == VALUE_OK && !is_enabled) {
        (void)json_object_set_new(blocks, name->text, json_pack("{s:b}", federation->text, true));
    }
}

/* Whether the file would be a link in `peers_dir`. */
static bool
is_link_file(const char *path, const char *peers_dir)
{
    const struct ctl_path folder = ctl_path_beside(path, ".");
    const char *name = strrchr(path, '/') + 1;
    return (fnmatch("*.yaml", name, FNM_PERIOD) == 0 || fnmatch("*.yml", name, FNM_PERIOD) == 0) &&
           (strcmp(folder.text, ctl_path("%s/.", peers_dir).text) == 0 ||
               whole_file_is_same(folder.text, peers_dir));
}

void
bundle_add_file_blocks(const struct bundle *bundle, const char *folder, json_t *blocks)
{
    static struct yaml_errors errors;
    const struct ctl_path peers_dir = bundle_peers_dir(bundle, folder);
    const char *name = NULL;
    const json_t *text = NULL;
    json_object_foreach(bundle->texts, name, text)
    {
        bool is_config = strcmp(name, BUNDLE_CONFIG) == 0;
        if (!is_config && !is_link_file(ctl_path("%s/%s", folder, name).text, peers_dir.text)) {
            continue;
        }
        yaml_errors_init(&errors);
        struct yaml_doc *doc =
            yaml_load_text(name, peering_span(text), &yaml_process_environment, &errors);
        const struct yaml_node *root = doc == NULL ? NULL : yaml_doc_root(doc);
        const struct yaml_node *links = yaml_find(root, "links");
        const struct yaml_node *link = !is_config ? root : links == NULL ? NULL : links->first;
        for (; link != NULL; link = link->next) {
            add_if_disabled(link, blocks);
        }
        yaml_doc_free(doc);
        yaml_errors_destroy(&errors);
    }
}
