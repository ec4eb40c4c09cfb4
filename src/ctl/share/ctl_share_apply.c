/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_apply.c - puts an edit into use, and no draft of another file with it. */
#include <inttypes.h>
#include <string.h>

#include "ctl/backup/ctl_bundle.h"
#include "ctl/backup/ctl_in_use.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/share/ctl_share.h"
#include "host/loop/log_sink.h"
#include "policy/policy_unshared.h"

static bool
has_unconfirmed_change(const struct config_bridge *config)
{
    struct state_db db = { .directory = config->state_dir };
    if (db.directory == NULL || !state_db_exists(&db)) {
        return false;
    }
    json_t *pending = json_object();
    bool has = state_db_open_snapshot(&db) && bundle_read_setting(&db, "policy.pending", pending) &&
               json_object_size(pending) > 0;
    json_decref(pending);
    state_db_close(&db);
    return has;
}

/* An unshare without an edit describes the file, but a start may prefer a stored policy to that. */
static void
warn_of_stored_policy(const struct sharing *sharing, bool is_draft)
{
    const char *cause = has_unconfirmed_change(sharing->peer->config)
                            ? "an applied policy waits for its confirmation, also after a start"
                        : is_draft ? "the bridge has not used this file, and keeps its former "
                                     "policy if a guard, test or assert refuses it"
                                   : NULL;
    for (size_t i = 0; cause != NULL && i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        /* A draft with a new unshare is always used. */
        if (!is_draft || !item->before.is_unshared) {
            share_warn(sharing,
                "the names of %s may still cross: %s; repeat this command when the bridge runs",
                share_option(&item->scope).text, cause);
        }
    }
}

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
    if (is_current && !sharing->peer->files_only && !sharing->shares &&
        json_array_size(sharing->links) == 0) {
        warn_of_stored_policy(sharing, waiting.text[0] != '\0');
    } else if (is_current && !sharing->shares && waiting.text[0] != '\0') {
        share_warn(sharing,
            "the bridge has not used earlier edits of %s; its start will use them too, so check "
            "the file first",
            waiting.text);
    }
    return is_current || peering_fail(sharing->peer, "nothing was changed: %s", why.text);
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

/* Undo, in `edit`, the unshares of one section and direction that the link's files have and `used` lacks. */
static bool
undo_unread(const struct sharing *sharing, struct policy_scope scope,
    const struct policy_yaml *used, struct policy_edit *edit)
{
    const struct policy_scope_rules written = policy_scope_rules(&scope, sharing->before);
    const struct policy_scope_rules known = policy_scope_rules(&scope, used);
    bool is_undone = true;
    for (uint32_t i = 0; is_undone && i < written.count; i++) {
        const struct policy_rule_source *rule = &written.items[i];
        bool is_unread =
            policy_rule_is_unshared(rule) && rule->functions.count + rule->origins.count == 1;
        for (uint32_t k = 0; is_unread && k < known.count; k++) {
            is_unread = !span_equal(known.items[k].id, rule->id);
        }
        if (is_unread) {
            bool is_transit = rule->origins.count == 1;
            struct reason name;
            reason_set(&name, "%.*s",
                SPAN_ARGS(is_transit ? rule->origins.items[0] : rule->functions.items[0]));
            scope.origin = is_transit ? name.text : NULL;
            scope.pattern = is_transit ? NULL : name.text;
            is_undone = policy_edit_share(edit, scope, (struct policy_edit_terms){ 0 });
        }
    }
    return is_undone;
}

/* Whether the link's files differ from the policy in use only by unshares, as after one on a frozen bridge. */
static bool
lacks_only_unshares(struct sharing *sharing, const char *link)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent texts = policy_yaml_texts(sharing->before, parts);
    struct policy_scope scope = { .since = log_sink_now().wall };
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_edit edit = { .mem = &sharing->mem,
        .loaded =
            policy_yaml_load_sent(&texts, &yaml_process_environment, &sharing->mem, &errors) };
    struct policy_yaml *used =
        share_fetch_policy(sharing, sharing->bridge, link, &yaml_process_environment);
    bool lacks = used != NULL && edit.loaded != NULL;
    for (scope.direction = 0; scope.direction <= POLICY_IMPORT; scope.direction++) {
        for (scope.subject = 0; scope.subject < POLICY_SUBJECT_COUNT; scope.subject++) {
            lacks = lacks && undo_unread(sharing, scope, used, &edit);
        }
    }
    lacks = lacks && share_files_match(edit.loaded, used);
    policy_yaml_free(used);
    policy_yaml_free(edit.loaded);
    yaml_errors_destroy(&errors);
    return lacks;
}

/* Whether sending the partner's edited policy brings nothing but unshares to this link. */
static bool
can_apply_to(struct sharing *sharing, const char *link)
{
    struct reason why;
    if (uses_same_texts(sharing, link)) {
        return true;
    }
    /*
     * A rolled back unshare must stay out of use. Other partners would not get an unread one, the
     * file would replace the policy of each of its links, and check_variables() needs the rules
     * that are in use.
     */
    bool can = peering_uses_policy_files(sharing->bridge, link, &why) && !sharing->allows_others &&
               sharing->before->links.count == 1 && find_variables(sharing).all.text[0] == '\0' &&
               lacks_only_unshares(sharing, link);
    sharing->has_unread_unshare = sharing->has_unread_unshare || can;
    return can;
}

static bool
can_apply_alone(struct sharing *sharing)
{
    bool can = can_apply_to(sharing, sharing->link->name);
    CTL_EACH (link, sharing->links) {
        can = can && can_apply_to(sharing, json_string_value(link));
    }
    return can;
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
    sharing->applies_alone = !sharing->shares && can_apply_alone(sharing);
    if (sharing->applies_alone) {
        if (sharing->has_unread_unshare && json_array_size(sharing->links) == 0) {
            (void)json_array_append_new(sharing->links, json_string(link));
        }
        share_warn(sharing,
            "the files have changes or errors that the bridge has not read; see mpregctl reload "
            "--dry-run. This policy counts as applied until a reload reads the edited file");
        return true;
    }
    if (!sharing->shares) {
        reason_add(
            &why, ". To stop all of its traffic at once: mpregctl link disable %s --all", link);
    } else if (!uses_files && uses_same_texts(sharing, link)) {
        reason_set(&why,
            "link %s has an applied policy that is the same as its file; run mpregctl reload first",
            link);
    }
    return peering_fail(sharing->peer, "nothing was changed: %s", why.text);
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
           peering_fail(sharing->peer,
               "nothing was changed: the bridge uses other values for some of the policy's "
               "variables (%s); set them in this shell as the service does",
               variables.all.text);
}

/* An applied policy stays while the files are as the bridge read them last, and an edit can restore that text. */
static bool
check_start(const struct sharing *sharing)
{
    if (sharing->bridge != NULL || sharing->peer->files_only) {
        return true;
    }
    struct reason why;
    struct reason waiting = { "" };
    json_t *digests = share_files_list_digests(sharing);
    bool is_used = ctl_in_use_with_digests(sharing->peer->config, digests, &why, &waiting);
    json_decref(digests);
    return is_used || peering_fail(sharing->peer,
                          "nothing was changed: the bridge would keep its applied policy in place "
                          "of the edited file; start it, run mpregctl reload, and repeat this "
                          "command");
}

bool
share_apply_check(struct sharing *sharing)
{
    return check_texts(sharing) && check_variables(sharing) && check_start(sharing);
}

static enum peering_reload
apply_alone(const struct sharing *sharing)
{
    const struct peering *peer = sharing->peer;
    struct ctl loud = *sharing->bridge;
    loud.quiet = false;
    json_t *body = share_files_describe(sharing, false);
    (void)json_object_update_new(
        body, json_pack("{s:s,s:b}", "author", peer->author, "force", peer->ignores_guard));
    json_t *answer = ctl_policy_change_perform(&loud, "/v1/policy/apply", body);
    const struct ctl_policy_outcome outcome = ctl_policy_outcome(answer, log_sink_now().wall);
    bool is_applied = outcome.end == CTL_POLICY_APPLIED;
    if (is_applied) {
        (void)json_object_update_new(
            peer->effect, ctl_get(sharing->bridge, "/v1/policy/differences", NULL));
    } else if (answer != NULL) {
        (void)peering_fail(peer, "%s",
            outcome.end == CTL_POLICY_GUARDED ? PEERING_GUARDED_EDIT : outcome.text.text);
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

enum peering_reload
share_apply(const struct sharing *sharing)
{
    if (sharing->shares) {
        warn_of_closed_link(sharing);
    }
    return sharing->applies_alone ? apply_alone(sharing) : peering_apply(sharing->peer, NULL);
}

void
share_apply_undo(struct sharing *sharing)
{
    ctl_changes_undo(&sharing->peer->changes);
    if (sharing->bridge == NULL || sharing->applies_alone) {
        return;
    }
    json_t *status = ctl_get(sharing->bridge, "/v1/status", NULL);
    /* check_texts() has found no draft, so this reload changes nothing. It ends the alert that the refused one has raised. */
    if (ctl_text(status, "reload_refused")[0] != '\0') {
        const struct ctl_reload_request request = { .author = sharing->peer->author };
        json_decref(ctl_reload_run(sharing->bridge, &request));
        (void)ctl_end_change(sharing->bridge, APP_FAILED);
    }
    json_decref(status);
}
