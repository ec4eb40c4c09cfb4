/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_config.c - loads the configuration without the secrets that a command does not need. */
#include "ctl/peer/ctl_peer_config.h"

#include <stdlib.h>

/* Whether `error` is about the file that `key` of `group` names. `path` is NULL if the key itself is wrong. */
static bool
is_about_file(const struct yaml_error *error, const struct yaml_node *group, const char *key,
    const char *path)
{
    if (path == NULL) {
        return false;
    }
    const struct yaml_place place = yaml_place(yaml_find(group, key));
    return place.line == error->place.line && place.column == error->place.column &&
           strcmp(place.file, error->place.file) == 0;
}

static bool
is_about_secret(const struct yaml_error *error, const struct config_bridge *config)
{
    const struct config_admin *admin = &config->admin;
    bool found =
        is_about_file(error, config->tls.yaml, "key_file", config->tls.key_file) ||
        is_about_file(error, config->cluster.tls.yaml, "key_file", config->cluster.tls.key_file) ||
        is_about_file(error, config->cluster.yaml, "token_file", config->cluster.token.file) ||
        is_about_file(error, config->cluster.yaml, "gossip_secret_file",
            config->cluster.gossip_secret.file) ||
        is_about_file(error, admin->tls.yaml, "key_file", admin->tls.key_file) ||
        is_about_file(error, admin->yaml, "token_file", admin->token_file);
    for (size_t i = 0; !found && i < admin->token_count; i++) {
        found = is_about_file(error, admin->tokens[i].yaml, "token_file", admin->tokens[i].file);
    }
    return found;
}

/* The scalar below `node` that an error is about, or NULL. */
static const struct yaml_node *
find_node(const struct yaml_node *node, struct yaml_place place)
{
    if (node->kind == YAML_SCALAR && node->line == place.line && node->column == place.column) {
        return strcmp(yaml_doc_name(node->doc), place.file) == 0 ? node : NULL;
    }
    const struct yaml_node *found = NULL;
    for (const struct yaml_node *item = node->first; found == NULL && item != NULL;
         item = item->next) {
        found = find_node(item, place);
    }
    return found;
}

/* Whether the node, or a container around it, has one of these keys. */
static bool
is_below(const struct yaml_node *node, const char *const *keys, size_t count)
{
    return node != NULL &&
           ((node->key != NULL && span_is_one_of(span_from_text(node->key->text), keys, count)) ||
               is_below(node->parent, keys, count));
}

static bool
has_token(const struct ctl *ctl, const struct config_admin *admin)
{
    bool has = admin->token != NULL || (ctl->token_file != NULL && !ctl->token_is_found) ||
               getenv("MPREG_TOKEN_FILE") != NULL || getenv("MPREG_TOKEN") != NULL;
    for (size_t i = 0; !has && i < admin->token_count; i++) {
        has = admin->tokens[i].text != NULL && admin->tokens[i].role == CONFIG_ROLE_CHANGE;
    }
    return has;
}

/* Whether the command needs this value to find the bridge, or to be admitted by it. */
static bool
is_needed_for_access(
    const struct ctl *ctl, const struct config_bridge *config, const struct yaml_node *node)
{
    static const char *const tokens[] = { "token_file", "tokens" };
    const struct yaml_node *admin = yaml_find(yaml_doc_root(config->doc), "admin");
    const struct yaml_node *tls = yaml_find(admin, "tls");
    if (node == admin || node == yaml_find(admin, "listen") || node == tls ||
        node == yaml_find(tls, "cert_file")) {
        return ctl->admin == NULL;
    }
    return is_below(node, tokens, COUNT_OF(tokens)) && !has_token(ctl, &config->admin);
}

static bool
has_all_names(const struct config_bridge *config)
{
    const struct yaml_node *links = yaml_find(yaml_doc_root(config->doc), "links");
    bool has = config->bridge.name != NULL && config->bridge.federation != NULL &&
               (links == NULL || !links->faulty);
    for (size_t i = 0; has && i < config->link_count; i++) {
        has = config->links[i].name != NULL && config->links[i].federation != NULL;
    }
    return has;
}

/*
 * Whether `error` is about a variable that only the service needs. A policy edit must find the
 * links, their policies and the bridge. Other verbs also read addresses and files.
 */
static bool
is_about_service_variable(
    const struct peering *peer, const struct yaml_error *error, const struct config_bridge *config)
{
    static const char *const needed_by_edits[] = { "name", "federation", "policy", "policies",
        "peers_dir" };
    static const char *const needed_by_none[] = { "url", "proxy", "args" };
    const struct yaml_node *node = find_node(yaml_doc_root(config->doc), error->place);
    for (size_t i = 0; node == NULL && i < config->peers.count; i++) {
        node = find_node(yaml_doc_root(config->peers.docs[i]), error->place);
    }
    if (node == NULL || strstr(error->message, YAML_UNDEFINED_TEXT) == NULL) {
        return false;
    }
    if (node->parent == NULL ||
        (!peer->files_only && is_needed_for_access(peer->ctl, config, node))) {
        return false;
    }
    if (node == yaml_find(yaml_find(yaml_doc_root(config->doc), "alerts"), "webhook")) {
        return true; /* the short form of its url */
    }
    return peer->edits_only_policies ? !is_below(node, needed_by_edits, COUNT_OF(needed_by_edits))
                                     : is_below(node, needed_by_none, COUNT_OF(needed_by_none));
}

struct config_bridge *
peering_load_faulty_config(
    const struct peering *peer, struct yaml_errors *relevant, struct reason *fault)
{
    static struct yaml_errors errors;
    /* A repository lacks the private keys and tokens, or holds them encrypted. */
    bool omits_secrets = peer->files_only && !peer->has_bundle;
    size_t secret_count = 0;
    size_t excused_count = 0;
    yaml_errors_init(&errors);
    struct config_bridge *config = config_bridge_load(
        peer->config_file, CONFIG_LOAD_LENIENTLY, &yaml_process_environment, &errors);
    for (size_t i = 0; i < errors.count; i++) {
        const struct yaml_error *error = &errors.list[i];
        bool may_excuse = config != NULL && has_all_names(config) && error->severity == YAML_ERROR;
        bool is_secret = may_excuse && is_about_secret(error, config);
        if ((is_secret && omits_secrets) ||
            (may_excuse && is_about_service_variable(peer, error, config))) {
            excused_count++;
            continue;
        }
        secret_count += is_secret;
        yaml_errors_add(relevant, error->severity, error->place, "%s", error->message);
        yaml_errors_hint(relevant, "%s", error->hint);
    }
    if (config == NULL || errors.error_count > excused_count) {
        bool lacks_only_secrets =
            !peer->has_bundle && secret_count == errors.error_count - excused_count;
        relevant->more = errors.more;
        reason_set(fault, "the configuration has errors%s",
            lacks_only_secrets ? "; in a folder without keys and tokens, add --files-only" : "");
    } else {
        yaml_errors_destroy(relevant); /* they are warnings */
    }
    yaml_errors_destroy(&errors);
    if (config != NULL && !has_all_names(config)) {
        config_bridge_free(config);
        return NULL;
    }
    return config;
}

struct config_bridge *
peering_load_config(const struct peering *peer)
{
    static struct yaml_errors errors;
    struct reason fault = { "" };
    yaml_errors_init(&errors);
    struct config_bridge *config = peering_load_faulty_config(peer, &errors, &fault);
    if (fault.text[0] != '\0') {
        yaml_errors_print(&errors, stderr);
        (void)ctl_fail(peer->ctl, "nothing was changed: %s", fault.text);
        config_bridge_free(config);
        config = NULL;
    }
    yaml_errors_destroy(&errors);
    return config;
}
