/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_edits.c - see ctl_edits.h. */
#include "ctl/backup/ctl_edits.h"

#include "host/system/whole_file.h"

/* The policy's own or included document that was read from `path`, or NULL. */
static const struct yaml_doc *
find_doc(const struct policy_file *file, const char *path)
{
    for (size_t i = 0; file != NULL && i <= file->loaded->included_count; i++) {
        const struct policy_yaml *policy = file->loaded;
        const struct yaml_doc *doc = i < policy->included_count ? policy->included[i] : policy->doc;
        if (whole_file_is_same(yaml_doc_name(doc), path)) {
            return doc;
        }
    }
    return NULL;
}

bool
ctl_edits_is_policy(const struct config_bridge *config, const char *path)
{
    bool is_found = false;
    for (size_t i = 0; !is_found && config != NULL && i < config->policy_set.file_count; i++) {
        is_found = find_doc(config->policy_set.files[i], path) != NULL;
    }
    return is_found;
}

struct config_bridge *
ctl_edits_load_present(const struct peering *peer)
{
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct config_bridge *config = config_bridge_load(
        peer->config_file, CONFIG_LOAD_LENIENTLY, &yaml_process_environment, &errors);
    yaml_errors_destroy(&errors);
    return config;
}

/* A link's file that is none of the `synced` paths, or NULL. It lives as long as `config`. */
static const char *
find_own_link(const struct config_bridge *config, const json_t *synced)
{
    for (size_t i = 0; config != NULL && i < config->peers.count; i++) {
        const char *name = yaml_doc_name(config->peers.docs[i]);
        bool is_synced = peering_has_text(synced, name);
        CTL_EACH (path, synced) {
            is_synced = is_synced || whole_file_is_same(name, json_string_value(path));
        }
        if (!is_synced) {
            return name;
        }
    }
    return NULL;
}

bool
ctl_edits_check_no_draft(
    const struct peering *peer, const char *sibling, const json_t *paths, const json_t *synced)
{
    struct peering present = *peer;
    struct ctl_local local;
    struct reason why = { "" };
    const char *edited = NULL;
    present.config = ctl_edits_load_present(peer);
    CTL_EACH (path, paths) {
        /* The file of a link, or of the bridge, can name another policy. */
        if (edited == NULL || ctl_edits_is_policy(present.config, json_string_value(path))) {
            edited = json_string_value(path);
        }
    }
    const char *own = find_own_link(present.config, synced);
    bool asks = (edited != NULL || own != NULL) && present.config != NULL &&
                present.config->bridge.name != NULL && present.config->bridge.federation != NULL;
    const struct ctl *bridge = asks ? peering_find_bridge(&present, &local) : NULL;
    bool is_clear = bridge == NULL || peering_has_no_draft(bridge, &why, NULL);
    if (!is_clear && why.text[0] != '\0') {
        (void)peering_fail(peer,
            "nothing was changed: %s %s on %s, which has not reloaded its files; reload there, or "
            "%s",
            own != NULL ? own : edited, own != NULL ? "exists only" : "was edited", sibling,
            own != NULL ? "undo what mpregctl reload --dry-run lists there"
                        : "replace the edit with --force");
    }
    config_bridge_free(present.config);
    return is_clear;
}
