/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_bridge.c - the bridge that gets a partner: its configuration, and the running program. */
#include <errno.h>
#include <string.h>

#include <fcntl.h>
#include <sys/file.h>

#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_keys.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/common/ctl_socket.h"
#include "ctl/peer/ctl_peer.h"
#include "ctl/policy/ctl_policy_change.h"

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
        is_about_file(error, admin->tls.yaml, "key_file", admin->tls.key_file) ||
        is_about_file(error, admin->yaml, "token_file", admin->token_file);
    for (size_t i = 0; !found && i < admin->token_count; i++) {
        found = is_about_file(error, admin->tokens[i].yaml, "token_file", admin->tokens[i].file);
    }
    return found;
}

/*
 * `errors` are those of a full load. Drops the ones about private keys and tokens, which a repository lacks or holds
 * encrypted. If no error is left, returns the configuration without its policies.
 */
static struct config_bridge *
load_without_secrets(const char *path, struct yaml_errors *errors)
{
    static struct yaml_errors others;
    yaml_errors_init(&others);
    struct config_bridge *config =
        config_bridge_load(path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &others);
    yaml_errors_destroy(&others);
    if (config == NULL || errors->more > 0) {
        config_bridge_free(config);
        return NULL;
    }
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_error *error = &errors->list[i];
        if (!is_about_secret(error, config)) {
            yaml_errors_add(&others, error->severity, error->place, "%s", error->message);
            yaml_errors_hint(&others, "%s", error->hint);
        }
    }
    yaml_errors_destroy(errors);
    yaml_errors_append(errors, &others);
    yaml_errors_destroy(&others);
    if (errors->error_count > 0) {
        config_bridge_free(config);
        return NULL;
    }
    return config;
}

struct config_bridge *
peering_load_config(const struct peering *peer)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(peer->config_file, CONFIG_LOAD_ALL, &yaml_process_environment, &errors);
    if (config == NULL && peer->files_only && strcmp(peer->ctl->command->name, "restore") != 0) {
        config = load_without_secrets(peer->config_file, &errors);
    }
    if (config == NULL) {
        yaml_errors_print(&errors, stderr);
        bool may_omit_secrets = !peer->files_only && !peer->has_bundle;
        struct config_bridge *rest =
            may_omit_secrets ? load_without_secrets(peer->config_file, &errors) : NULL;
        (void)ctl_fail(peer->ctl, "nothing was changed: the configuration has errors%s",
            rest == NULL ? "" : "; in a folder without keys and tokens, add --files-only");
        config_bridge_free(rest);
    }
    yaml_errors_destroy(&errors);
    return config;
}

void
peering_lock(const struct peering *peer)
{
    /* The descriptor stays open. A file that cannot be opened is reported when it is loaded. */
    int descriptor = open(peer->config_file, O_RDONLY | O_CLOEXEC);
    if (descriptor >= 0 && flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        (void)fprintf(stderr, "%s: waiting for another command that works on these files\n",
            peer->ctl->program);
        (void)flock(descriptor, LOCK_EX);
    }
}

json_t *
peering_get(const struct peering *peer, const char *path, const char *key, bool from_all)
{
    struct ctl_local local;
    if (peer->files_only || !ctl_local_init(&local, peer->ctl, &peer->config->admin)) {
        return NULL;
    }
    local.ctl.quiet = true;
    json_t *status = ctl_get(&local.ctl, "/v1/status", NULL);
    bool is_ours = ctl_local_is_ours(peer->config, status);
    local.ctl.bridges = is_ours && from_all ? ctl_siblings_list(&local.ctl) : NULL;
    json_t *answer = is_ours ? ctl_gather(&local.ctl, path, NULL) : NULL;
    json_t *member = json_incref(ctl_at(answer, key));
    CTL_EACH (bridge, local.ctl.bridges) {
        if (ctl_at(bridge, "error") != NULL) {
            (void)json_array_append_new(
                member, ctl_keys_watch_copy(json_deep_copy(bridge), bridge));
        }
    }
    json_decref(local.ctl.bridges);
    json_decref(answer);
    json_decref(status);
    return member;
}

json_t *
peering_list_siblings(const struct peering *peer)
{
    return peering_get(peer, "/v1/siblings?fresh=1", "bridges", false);
}

void
peering_print_siblings(const struct peering *peer)
{
    const struct ctl_path folder = ctl_path("%s/", peer->config->peers_dir);
    bool is_changed = false;
    CTL_EACH (change, peer->changes.log) {
        is_changed = is_changed || span_starts_with(span_from_text(ctl_text(change, "path")),
                                       span_from_text(folder.text));
    }
    if (is_changed) {
        json_t *running = peering_get(peer, "/v1/siblings", "bridges", false);
        ctl_carry_print(peer->ctl, peer->config_file, peer->config->bridge.name, running);
        json_decref(running);
    }
}

enum peering_reload
peering_apply(const struct peering *peer)
{
    struct ctl_local local;
    struct config_bridge *changed = peering_load_config(peer);
    if (changed == NULL) {
        return PEERING_REFUSED;
    }
    config_bridge_free(changed);
    if (peer->files_only || !ctl_local_init(&local, peer->ctl, &peer->config->admin) ||
        (peer->ctl->admin == NULL && ctl_socket_try_connect(&peer->config->admin.listen) != NULL)) {
        return PEERING_NOT_RUNNING;
    }
    /* A bridge that refuses our token or certificate is running all the same. */
    json_t *status = ctl_get(&local.ctl, "/v1/status", NULL);
    if (status == NULL) {
        return PEERING_REFUSED;
    }
    bool runs = ctl_local_is_ours(peer->config, status);
    if (!runs) {
        ctl_warn(peer->ctl, "%s", ctl_local_describe_other(peer->config, status).text);
    }
    json_decref(status);
    if (!runs) {
        return PEERING_NOT_RUNNING;
    }
    const struct ctl_reload_request request = { .author = peer->author != NULL ? peer->author
                                                                               : peer->ctl->program,
        .force = peer->ignores_guard };
    json_t *answer = ctl_reload_run(&local.ctl, &request);
    bool applied = ctl_is(answer, "outcome", "applied");
    (void)ctl_end_change(&local.ctl, applied ? APP_OK : APP_FAILED);
    if (answer == NULL) {
        (void)fprintf(stderr,
            "%s: the files are as before; if the bridge has read the change, mpregctl reload "
            "undoes it\n",
            peer->ctl->program);
    } else if (!applied) {
        const char *reason = ctl_text(answer, "reason");
        ctl_policy_change_print_faults(ctl_at(answer, "faults.errors"), "");
        (void)ctl_fail(peer->ctl, "nothing was changed: the bridge refuses to reload: %s",
            reason[0] == '\0' ? "its files have errors" : reason);
    }
    json_decref(answer);
    return applied ? PEERING_RELOADED : PEERING_REFUSED;
}

const char *
peering_effect_text(const struct peering *peer, enum peering_reload result)
{
    if (result == PEERING_RELOADED) {
        return "";
    }
    return peer->files_only ? "The files take effect when the bridge is started or reloaded.\n"
                            : "The bridge does not answer. The change takes effect when it is "
                              "started or reloaded.\n";
}
