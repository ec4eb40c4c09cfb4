/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_bridge.c - the bridge that gets a partner: its configuration, and the running program. */

#include "ctl/common/ctl_siblings.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/setup/ctl_peer.h"
#include "ctl/setup/ctl_socket.h"

struct config_bridge *
peering_load_config(const struct peering *peer)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(peer->config_file, CONFIG_LOAD_ALL, &yaml_process_environment, &errors);
    if (config == NULL) {
        yaml_errors_print(&errors, stderr);
        (void)ctl_fail(peer->ctl, "nothing was changed: the configuration has errors");
    }
    yaml_errors_destroy(&errors);
    return config;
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
    json_t *member = json_incref(json_object_get(answer, key));
    CTL_EACH (bridge, local.ctl.bridges) {
        if (json_object_get(bridge, "error") != NULL) {
            (void)json_array_append_new(member, json_deep_copy(bridge));
        }
    }
    json_decref(local.ctl.bridges);
    json_decref(answer);
    json_decref(status);
    return member;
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
    json_decref(status);
    if (!runs) {
        return PEERING_NOT_RUNNING;
    }
    json_t *answer = ctl_reload_run(&local.ctl);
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
