/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_apply.c - puts an edit into use, and no draft of another file with it. */
#include <inttypes.h>

#include "ctl/backup/ctl_in_use.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/share/ctl_share.h"
#include "host/loop/log_sink.h"

static bool
check_stopped(const struct sharing *sharing)
{
    struct reason why;
    struct reason waiting = { "" };
    /* The partner's link counts without an edit too: the output would describe its file. */
    json_t *links = json_pack("[s]", sharing->link->name);
    (void)json_array_extend(links, sharing->links);
    bool is_current = sharing->peer->files_only ||
                      ctl_in_use_at_start(sharing->peer->config, links, &why, &waiting);
    json_decref(links);
    return is_current || peering_fail(sharing->peer, "nothing was changed: %s", why.text);
}

static bool
uses_same_texts(struct sharing *sharing, const char *link)
{
    struct policy_yaml *used =
        share_fetch_policy(sharing, sharing->bridge, link, &yaml_process_environment);
    bool is_same = used != NULL && share_files_match(sharing, used);
    policy_yaml_free(used);
    return is_same;
}

/* Whether each link that the edit concerns uses the partner's policy files as they were before it. */
static bool
can_apply_alone(struct sharing *sharing)
{
    bool can = uses_same_texts(sharing, sharing->link->name);
    CTL_EACH (link, sharing->links) {
        can = can && uses_same_texts(sharing, json_string_value(link));
    }
    return can;
}

static bool
check_texts(struct sharing *sharing)
{
    struct reason why;
    if (sharing->bridge == NULL) {
        return check_stopped(sharing);
    }
    /* A diff needs no token, unless it is empty and so claims that the bridge needs no change. */
    bool is_only_diff = sharing->peer->is_dry && json_array_size(sharing->links) > 0;
    if (peering_uses_policy_files(sharing->bridge, sharing->link->name, &why) &&
        (is_only_diff || peering_has_no_draft(sharing->bridge, &why, NULL))) {
        return true;
    }
    if (why.text[0] == '\0') {
        return false;
    }
    sharing->applies_alone = !sharing->shares && can_apply_alone(sharing);
    if (sharing->applies_alone) {
        share_warn(sharing,
            "the files have changes or errors that the bridge has not read; see mpregctl reload "
            "--dry-run. This policy counts as applied until the next reload");
        return true;
    }
    if (!sharing->shares) {
        reason_add(&why, ". To stop all of its traffic at once: mpregctl link disable %s --all",
            sharing->link->name);
    }
    return peering_fail(sharing->peer, "nothing was changed: %s", why.text);
}

/* One of a policy's variables, for messages. One that this shell lacks is preferred. */
struct variable {
    struct reason name; /* empty: the policy has none */
    bool is_unset;
};

static const char *
note_variable(void *owner, const char *name)
{
    struct variable *variable = owner;
    const char *value = yaml_process_environment.lookup(yaml_process_environment.host, name);
    if (!variable->is_unset) {
        reason_set(&variable->name, "%s", name);
        variable->is_unset = value == NULL;
    }
    return value;
}

static struct variable
find_variable(struct sharing *sharing)
{
    struct variable variable = { .is_unset = false };
    const struct yaml_environment noting = { .lookup = note_variable, .host = &variable };
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent texts = policy_yaml_texts(sharing->before, parts);
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    policy_yaml_free(policy_yaml_load_sent(&texts, &noting, &sharing->mem, &errors));
    yaml_errors_destroy(&errors);
    return variable;
}

void
share_warn_of_default(struct sharing *sharing)
{
    const struct variable variable = find_variable(sharing);
    if (variable.is_unset) {
        share_warn(sharing,
            "this command assumes the default of %s; if the bridge has another value, set it and "
            "repeat the command",
            variable.name.text);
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
    const struct variable variable = find_variable(sharing);
    if (variable.name.text[0] == '\0') {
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
           peering_fail(sharing->peer,
               "nothing was changed: the bridge uses other values for the policy's "
               "variables, such as %s; set them in this shell as the service does",
               variable.name.text);
}

bool
share_apply_check(struct sharing *sharing)
{
    return check_texts(sharing) && check_variables(sharing);
}

static enum peering_reload
apply_alone(const struct sharing *sharing)
{
    const struct peering *peer = sharing->peer;
    struct ctl loud = *sharing->bridge;
    loud.quiet = false;
    json_t *body = share_files_describe(sharing);
    (void)json_object_update_new(
        body, json_pack("{s:s,s:b}", "author", peer->author, "force", peer->ignores_guard));
    json_t *answer = ctl_policy_change_perform(&loud, "/v1/policy/apply", body);
    const struct ctl_policy_outcome outcome = ctl_policy_outcome(answer, log_sink_now().wall);
    bool is_applied = outcome.end == CTL_POLICY_APPLIED;
    if (is_applied) {
        (void)json_object_update_new(
            peer->effect, ctl_get(sharing->bridge, "/v1/policy/differences", NULL));
    } else if (answer != NULL) {
        (void)peering_fail(peer, "%s", outcome.text.text);
    }
    (void)ctl_end_change(&loud, is_applied ? APP_OK : APP_FAILED);
    json_decref(answer);
    return is_applied ? PEERING_RELOADED : PEERING_REFUSED;
}

static void
warn_of_closed_link(const struct sharing *sharing)
{
    const char *name = sharing->link->name;
    json_t *links = peering_get(sharing->peer, "/v1/links?view=partners", "links", false);
    const json_t *link = ctl_local_link(links, name);
    if (ctl_is(link, "state", "disabled") || ctl_is(link, "state", "drained")) {
        share_warn(sharing, "link %s is %s, so nothing crosses before mpregctl link enable", name,
            ctl_text(link, "state"));
    } else if (ctl_is(link, "state", "held")) {
        share_warn(
            sharing, "link %s has exceeded import.limits, so nothing crosses while it does", name);
    }
    json_decref(links);
}

enum peering_reload
share_apply(const struct sharing *sharing)
{
    if (sharing->shares) {
        warn_of_closed_link(sharing);
    }
    return sharing->applies_alone ? apply_alone(sharing) : peering_apply(sharing->peer);
}
