/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_in_use.c - asks a running bridge, and reads the database of a stopped one. */
#include "ctl/backup/ctl_in_use.h"

#include "config/policy_store.h"
#include "ctl/backup/ctl_bundle.h"
#include "ctl/common/ctl_siblings.h"

/* The newest version of the policies in the database, as a new object. NULL: it has none. */
static json_t *
read_newest_version(struct state_db *db)
{
    json_t *newest = NULL;
    for (unsigned i = 0; i < POLICY_STORE_VERSIONS_MAX; i++) {
        json_t *version = json_object();
        bool is_newer = bundle_read_setting(db, ctl_path("policy.%u", i).text, version) &&
                        ctl_integer(version, "number") > ctl_integer(newest, "number");
        json_decref(is_newer ? newest : version);
        newest = is_newer ? version : newest;
    }
    return newest;
}

bool
ctl_in_use_with_digests(
    const struct config_bridge *config, json_t *digests, struct reason *why, struct reason *waiting)
{
    struct state_db db = { .directory = config->state_dir };
    const struct yaml_node *written = yaml_find(yaml_doc_root(config->doc), "state_dir");
    if (written != NULL && written->faulty) {
        reason_set(why, "state_dir has an undefined variable, so a rollback on the stopped bridge "
                        "cannot be ruled out; set that variable, or add --files-only");
        return false;
    }
    if (db.directory == NULL || !state_db_exists(&db)) {
        return true;
    }
    const char *link = NULL;
    const json_t *value = NULL;
    json_t *last_read = json_object();
    bool is_read = state_db_open_snapshot(&db) && bundle_read_setting(&db, "configured", last_read);
    json_t *version = is_read ? read_newest_version(&db) : NULL;
    why->text[0] = '\0';
    json_object_foreach(digests, link, value)
    {
        const char *digest = json_string_value(value);
        const json_t *used = json_object_get(ctl_at(version, "links"), link);
        if (used == NULL || ctl_is(used, "digest", digest)) {
            continue;
        }
        if (ctl_is(json_object_get(last_read, link), "digest", digest)) {
            reason_set(why,
                "link %s has an applied or rolled back policy, so its file is not in use; first "
                "correct that file",
                link);
        } else {
            reason_add(
                waiting, "%sthe policy of link %s", waiting->text[0] == '\0' ? "" : ", ", link);
        }
    }
    json_decref(version);
    json_decref(last_read);
    state_db_close(&db);
    return why->text[0] == '\0';
}

bool
ctl_in_use_at_start(const struct config_bridge *config, const json_t *links, struct reason *why,
    struct reason *waiting)
{
    const struct policy_set *files = &config->policy_set;
    json_t *digests = json_object();
    for (size_t i = 0; files->bridge != NULL && i < files->bridge->link_count; i++) {
        const char *link = files->bridge->links[i].name;
        if (links == NULL || peering_has_text(links, link)) {
            (void)json_object_set_new(digests, link, json_string(policy_digest(files->of_link[i])));
        }
    }
    bool is_in_use = ctl_in_use_with_digests(config, digests, why, waiting);
    json_decref(digests);
    return is_in_use;
}

bool
ctl_in_use_check(const struct peering *source, bool allows_draft, struct reason *why)
{
    struct ctl_local local;
    struct reason waiting = { "" };
    const struct ctl *bridge = peering_find_bridge(source, &local);
    bool is_in_use =
        (bridge == NULL || peering_uses_policy_files(bridge, NULL, why)) &&
        (bridge == NULL || allows_draft ? ctl_in_use_at_start(source->config, NULL, why, &waiting)
                                        : peering_has_no_draft(bridge, why, &waiting));
    if (is_in_use && waiting.text[0] != '\0') {
        ctl_warn(source->ctl, "the files for %s have changes that this bridge does not use yet: %s",
            source->sibling, waiting.text);
    }
    return is_in_use;
}

bool
ctl_in_use_check_stopped(const struct peering *source, struct reason *why)
{
    struct ctl_local local;
    struct reason waiting = { "" };
    if (peering_find_bridge(source, &local) != NULL ||
        !ctl_in_use_at_start(source->config, NULL, why, &waiting) || waiting.text[0] == '\0') {
        return true;
    }
    reason_set(why, "this bridge has not used the edits of %s; start it first", waiting.text);
    return false;
}

struct reason
ctl_in_use_find_applied(const struct peering *source)
{
    struct ctl_local local;
    struct reason link = { "" };
    const struct ctl *bridge = peering_find_bridge(source, &local);
    json_t *bridges = bridge == NULL ? NULL : ctl_siblings_list(bridge);
    CTL_EACH (one, bridges) {
        json_t *status =
            ctl_is(one, "bridge", source->sibling)
                ? ctl_siblings_get(bridge, json_array_get(bridges, one_at), "/v1/status", NULL)
                : NULL;
        CTL_EACH (name, ctl_at(status, "state.policy_differs")) {
            reason_set(&link, "%s", reason_escape(peering_span(name)).text);
        }
        json_decref(status);
    }
    json_decref(bridges);
    return link;
}
