/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_apply.c - puts an edit into use, and no draft of another file with it. */
#include <inttypes.h>
#include <string.h>

#include "ctl/backup/ctl_in_use.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/share/ctl_share.h"

static bool
check_stopped(struct sharing *sharing)
{
    struct reason why;
    struct reason waiting = { "" };
    /* The partner's link counts without an edit too: the output would describe its file. */
    json_t *links = json_pack("[s]", sharing->link->name);
    (void)json_array_extend(links, sharing->links);
    bool is_current = sharing->peer->files_only ||
                      ctl_in_use_at_start(sharing->peer->config, links, &why, &waiting);
    json_decref(links);
    if (!is_current) {
        return share_note_obstacle(sharing, "%s", why.text);
    }
    /* A start uses a file with a new rule of `unshare` at once, and so would skip the guard for the other edits. */
    return sharing->shares || waiting.text[0] == '\0' ||
           share_note_obstacle(
               sharing, "the bridge has not used earlier edits of %s", waiting.text);
}

static bool
uses_same_texts(struct sharing *sharing, const char *link)
{
    struct policy_yaml *used =
        share_fetch_policy(sharing, sharing->bridge, link, &yaml_process_environment);
    bool is_same = used != NULL && share_files_match(sharing->before, used);
    policy_yaml_free(used);
    return is_same;
}

/* A policy's variables, as lists for messages. The bridge does not tell which of its values differ. */
struct variables {
    struct reason all;   /* empty: the policy has none */
    struct reason unset; /* in this shell */
};

static void
list_once(struct reason *list, const char *name)
{
    if (strstr(ctl_path(" %s,", list->text).text, ctl_path(" %s,", name).text) == NULL) {
        reason_add(list, "%s%s", list->text[0] == '\0' ? "" : ", ", name);
    }
}

static const char *
note_variable(void *owner, const char *name)
{
    struct variables *variables = owner;
    const char *value = yaml_process_environment.lookup(yaml_process_environment.host, name);
    list_once(&variables->all, name);
    if (value == NULL) {
        list_once(&variables->unset, name);
    }
    return value;
}

static struct variables
find_variables(struct sharing *sharing)
{
    struct variables variables = { { "" }, { "" } };
    const struct yaml_environment noting = { .lookup = note_variable, .host = &variables };
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent texts = policy_yaml_texts(sharing->before, parts);
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    policy_yaml_free(policy_yaml_load_sent(&texts, &noting, &sharing->mem, &errors));
    yaml_errors_destroy(&errors);
    return variables;
}

/* Whether the other links of the edit use their files. A changed file would replace an applied policy. */
static bool
other_links_use_files(const struct sharing *sharing, struct reason *why)
{
    bool uses = true;
    CTL_EACH (link, sharing->links) {
        uses =
            uses && (strcmp(json_string_value(link), sharing->link->name) == 0 ||
                        peering_uses_policy_files(sharing->bridge, json_string_value(link), why));
    }
    return uses;
}

static bool
check_texts(struct sharing *sharing)
{
    const char *link = sharing->link->name;
    struct reason why;
    if (sharing->bridge == NULL) {
        return check_stopped(sharing);
    }
    /* A diff needs no token, unless it is empty and so claims that the bridge needs no change. */
    bool is_only_diff = sharing->peer->is_dry && json_array_size(sharing->links) > 0;
    bool uses_files = peering_uses_policy_files(sharing->bridge, link, &why);
    if (uses_files && other_links_use_files(sharing, &why) &&
        (is_only_diff || peering_has_no_draft(sharing->bridge, &why, NULL))) {
        return true;
    }
    if (why.text[0] == '\0') {
        return false;
    }
    if (!uses_files && uses_same_texts(sharing, link)) {
        reason_set(&why,
            "link %s has an applied policy that is the same as its file; run mpregctl reload first",
            link);
    }
    return share_note_obstacle(sharing, "%s", why.text);
}

void
share_warn_of_default(struct sharing *sharing)
{
    const struct variables variables = find_variables(sharing);
    if (variables.unset.text[0] != '\0') {
        share_warn(sharing,
            "this command assumes the default of %s; if the bridge has another value, set it and "
            "repeat the command",
            variables.unset.text);
    }
}

void
share_warn_of_variables(struct sharing *sharing)
{
    const struct variables variables = find_variables(sharing);
    if (variables.all.text[0] != '\0') {
        share_warn(sharing,
            "patterns are listed with this shell's values of %s; mpregctl policy show %s has "
            "those of the bridge",
            variables.all.text, sharing->link->name);
    }
}

/*
 * The edit is proved with this shell's variables, so the bridge must have made the same rules of
 * them.
 */
static bool
check_variables(struct sharing *sharing)
{
    if (sharing->bridge == NULL) {
        share_warn_of_default(sharing);
        return true;
    }
    const struct variables variables = find_variables(sharing);
    if (variables.all.text[0] == '\0') {
        return true;
    }
    json_t *bridges = peering_get(sharing->peer, "/v1/siblings", "bridges", false);
    const json_t *partner =
        json_object_get(ctl_at(json_array_get(bridges, 0), "partners"), sharing->link->federation);
    bool is_same =
        partner == NULL || json_object_get(ctl_at(partner, "policy"),
                               ctl_path("%016" PRIx64, sharing->digest_before).text) != NULL;
    json_decref(bridges);
    /* A dry run may be of a draft, whose rules differ anyway. */
    return is_same || (sharing->peer->is_dry && !uses_same_texts(sharing, sharing->link->name)) ||
           share_note_obstacle(sharing,
               "the bridge uses other values for some of the policy's "
               "variables (%s); set them in this shell as the service does",
               variables.all.text);
}

/* An applied policy stays while the files are as the bridge read them last, and an edit can restore that text. */
static bool
check_start(struct sharing *sharing)
{
    if (sharing->bridge != NULL || sharing->peer->files_only) {
        return true;
    }
    struct reason why;
    struct reason waiting = { "" };
    json_t *digests = share_files_list_digests(sharing);
    bool is_used = ctl_in_use_with_digests(sharing->peer->config, digests, &why, &waiting);
    json_decref(digests);
    return is_used || share_note_obstacle(sharing,
                          "the bridge would keep its applied policy in place "
                          "of the edited file; start it, run mpregctl reload, and repeat this "
                          "command");
}

bool
share_apply_check(struct sharing *sharing)
{
    return check_texts(sharing) && check_variables(sharing) && check_start(sharing);
}

void
share_warn_of_closed_link(const struct sharing *sharing)
{
    const char *name = sharing->link->name;
    json_t *links = peering_get(sharing->peer, "/v1/links?view=partners", "links", false);
    const json_t *link = ctl_local_link(links, name);
    if (ctl_is(link, "blocked_by", "files")) {
        share_warn(sharing, "link %s has enabled: false in its file, so nothing crosses", name);
    } else if (ctl_is(link, "state", "disabled") || ctl_is(link, "state", "drained")) {
        share_warn(sharing, "link %s is %s, so nothing crosses before mpregctl link enable %s%s",
            name, ctl_text(link, "state"), name,
            ctl_is(link, "blocked_by", "federation") ? " --all" : "");
    } else if (ctl_is(link, "state", "held")) {
        share_warn(
            sharing, "link %s has exceeded import.limits, so nothing crosses while it does", name);
    }
    json_decref(links);
}

/* Put the former files back, and have the bridge read them. */
static void
undo(struct sharing *sharing)
{
    ctl_changes_undo(&sharing->peer->changes);
    json_t *status = sharing->bridge == NULL ? NULL : ctl_get(sharing->bridge, "/v1/status", NULL);
    /* check_texts() has found no draft, so this reload changes nothing. It ends the alert that the refused one has raised. */
    if (ctl_text(status, "reload_refused")[0] != '\0') {
        const struct ctl_reload_request request = { .author = sharing->peer->author };
        json_decref(ctl_reload_run(sharing->bridge, &request));
        (void)ctl_end_change(sharing->bridge, APP_FAILED);
    }
    json_decref(status);
}

enum peering_reload
share_apply(struct sharing *sharing)
{
    struct peering *peer = sharing->peer;
    peer->ctl->quiet = !sharing->needs_file;
    bool is_written = share_files_write(sharing);
    enum peering_reload result = is_written ? peering_apply(peer, NULL) : PEERING_REFUSED;
    peer->ctl->quiet = false;
    if (!is_written) {
        ctl_changes_undo(&peer->changes);
    } else if (result == PEERING_REFUSED) {
        undo(sharing);
    } else {
        share_files_tidy(sharing);
        share_effect_add(sharing->effect, peer->effect);
    }
    if (result == PEERING_REFUSED && !sharing->needs_file) {
        (void)share_note_obstacle(sharing, "the bridge has refused to reload it");
    }
    return result;
}
