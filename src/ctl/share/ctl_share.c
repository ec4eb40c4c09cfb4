/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share.c - the steps of share and unshare: edit in memory, check, ask, store, write, reload, and tell the siblings and the partner's operator. */
#include "ctl/share/ctl_share.h"

#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "ctl/backup/ctl_sync.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/ctl_commands.h"
#include "ctl/peer/ctl_peer.h"
#include "ctl/peer/ctl_peer_config.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/show/ctl_view.h"

/* In place of an exit code: the operator has agreed, and the files must be read again. */
#define START_AGAIN (-1)

static const char *
copy_text(struct sharing *sharing, const char *text)
{
    const struct span copy = arena_copy(&sharing->arena, span_from(text, strlen(text) + 1));
    CHECK(copy.data != NULL);
    return (const char *)copy.data;
}

/* A link that the running bridge has, although the files lack it or cannot be read. */
static void
find_running_link(struct sharing *sharing)
{
    const char *wanted = sharing->peer->argument;
    json_t *links = peering_get(sharing->peer, "/v1/links?view=partners", "links", false);
    CTL_EACH (link, links) {
        if (ctl_is(link, "name", wanted) ||
            (sharing->link == NULL && ctl_is(link, "federation", wanted))) {
            sharing->unlisted.name = copy_text(sharing, ctl_text(link, "name"));
            sharing->unlisted.federation = copy_text(sharing, ctl_text(link, "federation"));
            sharing->link = &sharing->unlisted;
        }
    }
    json_decref(links);
}

/* PARTNER is the name of a link, or else that of a federation. */
static bool
find_link(struct sharing *sharing)
{
    const struct peering *peer = sharing->peer;
    struct reason names = { "" };
    for (size_t i = 0; i < peer->config->link_count; i++) {
        const struct config_link *link = &peer->config->links[i];
        reason_add(&names, "%s%s", i == 0 ? "" : ", ", link->name);
        if (strcmp(link->name, peer->argument) == 0 ||
            (sharing->link == NULL && strcmp(link->federation, peer->argument) == 0)) {
            sharing->link = link;
        }
    }
    if (sharing->link == NULL) {
        find_running_link(sharing);
    }
    if (sharing->link == NULL) {
        yaml_errors_print(sharing->errors, stderr);
    }
    return sharing->link != NULL ||
           peering_fail(peer, "there is no partner '%s' (partners: %s); mpregctl peer adds one",
               peer->argument, names.text[0] == '\0' ? "none" : names.text);
}

static void
warn_of_other_links(const struct sharing *sharing)
{
    const struct config_bridge *config = sharing->peer->config;
    for (size_t i = 0; sharing->needs_file && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (strcmp(link->federation, sharing->link->federation) == 0 &&
            !text_list_has(&sharing->before->links, span_from_text(link->name))) {
            share_warn(sharing,
                "link %s also leads to %s, and has another policy; repeat this command for it",
                link->name, link->federation);
        }
    }
}

/* An option that applies to none of the names is a mistake. Returns APP_OK or APP_USAGE. */
static int
check_terms(const struct sharing *sharing)
{
    const struct ctl *ctl = sharing->peer->ctl;
    bool lacks_import = ctl_option(ctl, "prefix") != NULL;
    bool lacks_function = ctl_option(ctl, "cache") != NULL;
    bool lacks_topic = ctl_option(ctl, "keep") != NULL;
    bool lacks_exported_topic = ctl_option(ctl, "replies") != NULL;
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct policy_edit_terms *terms = &sharing->items[i].terms;
        lacks_import = lacks_import && terms->prefix == NULL;
        lacks_function = lacks_function && terms->cache == NULL;
        lacks_topic = lacks_topic && terms->keep == NULL;
        lacks_exported_topic = lacks_exported_topic && !terms->replies;
    }
    if (peering_has_text(ctl_at(sharing->peer->terms, "transit"), sharing->link->federation)) {
        return options_fault(&ctl->line,
            "--transit takes the federation that the names come from, not the partner itself");
    }
    const char *fault = lacks_import           ? "--prefix needs an import"
                        : lacks_function       ? "--cache needs --export, --import or --transit"
                        : lacks_topic          ? "--keep needs a topic"
                        : lacks_exported_topic ? "--replies needs an exported topic"
                        : sharing->item_count == 0 && !sharing->shares
                            ? "say what to change, as with --export or --import"
                            : NULL;
    return fault == NULL ? APP_OK : options_fault(&ctl->line, "%s", fault);
}

/* Warn of what the last policy_edit_share() has done besides the request. */
static void
warn_of_side_effects(struct sharing *sharing, const char *option)
{
    const struct policy_edit *edit = &sharing->edit;
    reason_add(&sharing->bypassed, "%s%s", edit->bypassed.text, edit->lifted.text);
    if (edit->bypassed.text[0] != '\0') {
        share_warn(sharing, "%s adds a rule without the conditions and limits of %s", option,
            edit->bypassed.text);
    }
    if (edit->lifted.text[0] != '\0') {
        share_warn(sharing, "%s shares again what was stopped by %s", option, edit->lifted.text);
    }
    if (edit->copied.text[0] != '\0') {
        share_warn(sharing,
            "%s copies %s; make later edits in both rules, which count any limits separately",
            option, edit->copied.text);
    }
    if (edit->newly_cached.text[0] != '\0') {
        share_warn(sharing,
            "%s turns the cache on for %s too, without any stale or purge_on of the wider rule; "
            "to keep that exception, share its names with --cache off",
            option, edit->newly_cached.text);
    }
}

/* Edit the policy in memory. false: an obstacle is noted. */
static bool
edit(struct sharing *sharing)
{
    const char *remark = sharing->edit.remark.text;
    for (size_t i = 0; i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        const char *id = sharing->state.writes_copies ? item->id.text : NULL;
        if (!(sharing->shares ? policy_edit_share(&sharing->edit, item->scope, item->terms)
                              : policy_edit_unshare(&sharing->edit, item->scope, id))) {
            return share_note_obstacle(sharing, "%s: %s", share_option(&item->scope).text, remark);
        }
        warn_of_side_effects(sharing, share_option(&item->scope).text);
        item->requested = sharing->edit.requested;
    }
    /* A later item can complete an earlier one, so the remarks are made after all edits. */
    for (size_t i = 0; sharing->shares && sharing->knows_rules && i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        share_warn_of_transit(sharing, item);
        item->is_accepted = policy_edit_explain(&sharing->edit, item->requested);
        item->is_partial = remark[0] != '\0';
        /* To give back what the rules allow is all that the end of an unshare is for. */
        if (item->is_partial && !(item->is_accepted && item->terms.adds_no_rule)) {
            share_warn(sharing, "%s: %s", share_option(&item->scope).text, remark);
        }
        item->is_passed_on =
            item->scope.direction == POLICY_EXPORT && share_passes_on(sharing, &item->scope);
    }
    return true;
}

/* After the edit: refuse an unshare of names that the rules do not see. */
static bool
check_unshared_names(struct sharing *sharing)
{
    for (size_t i = 0; !sharing->shares && i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        if (!share_check_not_renamed(
                sharing, item, share_live_has_renamed(sharing, &item->scope)) ||
            !share_check_not_prefixed(sharing, item)) {
            return false;
        }
    }
    return true;
}

/* The use of one kind of names, under a heading with its period. */
static void
print_use(const struct sharing *sharing, enum policy_subject subject, const char *period, FILE *out)
{
    bool is_topic = subject == POLICY_TOPICS;
    size_t shown = 0;
    CTL_EACH (row, sharing->use) {
        if (!ctl_is(row, "kind", policy_subject_noun(subject))) {
            continue;
        }
        if (shown++ == 0) {
            (void)fprintf(out, "In use in %s:\n", period);
        }
        json_int_t count = ctl_integer(row, "count");
        (void)fprintf(out, "    %s: %" JSON_INTEGER_FORMAT " %s%s%s\n",
            reason_escape(span_from_text(ctl_text(row, "name"))).text, count,
            is_topic ? "publication" : "call", count == 1 ? "" : "s",
            is_topic ? " (the sum of the bridges since their starts)" : "");
    }
}

/* `period` is from share_live_find_use(). */
static void
show_use(const struct sharing *sharing, const char *period)
{
    /* Standard output is left to the JSON or the diff. */
    const struct ctl *ctl = sharing->peer->ctl;
    FILE *out = ctl->json || ctl_option(ctl, "dry-run") != NULL ? stderr : stdout;
    if (period == NULL) {
        (void)fputs("The bridge does not answer, so the recent use is unknown.\n", out);
        return;
    }
    if (json_array_size(sharing->use) == 0) {
        (void)fprintf(out, "%s no call in %s.\n",
            sharing->has_backlog
                ? "Publications wait for the partner. The bridges that answer have seen"
                : "The bridges that answer have seen no recent publication, and",
            period);
    }
    print_use(sharing, POLICY_FUNCTIONS, period, out);
    print_use(sharing, POLICY_TOPICS, "the last 2 hours", out);
    if (json_array_size(sharing->use) > 0 && ctl_option(ctl, "yes") == NULL) {
        (void)fprintf(out,
            "The bridge of %s may raise an alert, unless it has unshared this too.\n",
            sharing->allows_others ? "each partner that uses this" : sharing->link->federation);
    }
    (void)fflush(out);
}

/* Refuse a share whose rules have changed since its question, as it could lift a newer unshare. */
static bool
check_consent(const struct sharing *sharing)
{
    const struct share_dialog *dialog = sharing->dialog;
    return !sharing->shares || !dialog->has_consent ||
           (dialog->digest == sharing->digest_before &&
               (dialog->unshares == sharing->state.set ||
                   json_equal(dialog->unshares, sharing->state.set)) &&
               strcmp(dialog->bypassed.text, sharing->bypassed.text) == 0) ||
           peering_fail(sharing->peer,
               "nothing was changed: the rules for %s have changed while the question was open; "
               "see mpregctl policy show --all before you repeat the command",
               sharing->link->name);
}

static bool
needs_consent(const struct sharing *sharing)
{
    if (ctl_option(sharing->peer->ctl, "yes") != NULL || sharing->dialog->has_consent) {
        return false;
    }
    return sharing->shares ? sharing->bypassed.text[0] != '\0' : !sharing->peer->files_only;
}

/* Other commands may edit the files while the question is open. Returns START_AGAIN or APP_FAILED. */
static int
ask(struct sharing *sharing)
{
    const struct ctl *ctl = sharing->peer->ctl;
    char answer[16] = "";
    share_print_warnings(sharing);
    if (!isatty(STDIN_FILENO)) {
        return ctl_fail(ctl, "nothing was changed: without a terminal, add --yes");
    }
    share_effect_preview(sharing);
    peering_unlock();
    (void)fprintf(stderr, "%s this with %s? [y/N] ",
        sharing->shares ? "Share all of" : "Stop sharing", sharing->link->name);
    (void)fflush(stderr);
    sharing->dialog->bypassed = sharing->bypassed;
    sharing->dialog->digest = sharing->digest_before;
    sharing->dialog->unshares = json_incref(sharing->state.set);
    sharing->dialog->has_consent =
        fgets(answer, sizeof(answer), stdin) != NULL &&
        (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0);
    return sharing->dialog->has_consent ? START_AGAIN : ctl_fail(ctl, "nothing was changed");
}

/* Report the obstacle if the command cannot do without the file. Returns whether it can go on. */
static bool
can_pass_obstacle(struct sharing *sharing)
{
    if (!share_has_obstacle(sharing) || !sharing->needs_file) {
        return true;
    }
    yaml_errors_print(sharing->errors, stderr);
    struct reason advice = { "" };
    if (!sharing->shares) {
        reason_set(&advice,
            ". To stop all of the link's traffic at once: mpregctl link disable %s --all",
            sharing->link->name);
    }
    return peering_fail(
        sharing->peer, "nothing was changed: %s%s", sharing->obstacle.text, advice.text);
}

/* For a step that has returned false: whether it has met an obstacle that the command can pass. */
static bool
excuses_failure(struct sharing *sharing)
{
    return share_has_obstacle(sharing) && can_pass_obstacle(sharing);
}

static bool
has_edit(const struct sharing *sharing)
{
    return !share_has_obstacle(sharing) &&
           !share_files_match(sharing->before, sharing->edit.loaded);
}

/* Whether the edit can come into use, or is not needed. */
static bool
check_use(struct sharing *sharing)
{
    return !(sharing->needs_file || has_edit(sharing)) || share_apply_check(sharing) ||
           excuses_failure(sharing) ||
           (!sharing->needs_file &&
               !share_note_obstacle(sharing, "the bridge has not compared it"));
}

/* An unshare is stored first and lifted last, so that no failure lets more cross. */
static enum peering_reload
commit(struct sharing *sharing)
{
    enum peering_reload result = sharing->bridge != NULL ? PEERING_RELOADED : PEERING_NOT_RUNNING;
    if (sharing->shares && json_array_size(sharing->links) > 0) {
        share_warn_of_closed_link(sharing);
    }
    if (!sharing->shares && !share_state_store(sharing)) {
        return PEERING_REFUSED;
    }
    /* These checks can wait for another change, so an optional edit has them only now. */
    if ((sharing->needs_file || check_use(sharing)) && has_edit(sharing)) {
        const enum peering_reload applied = share_apply(sharing);
        if (applied == PEERING_REFUSED && !excuses_failure(sharing)) {
            return PEERING_REFUSED;
        }
        result = sharing->needs_file ? applied : result;
    }
    if (sharing->shares && !share_state_store(sharing)) {
        return PEERING_REFUSED;
    }
    if (json_array_size(sharing->links) > 0) {
        (void)json_object_clear(sharing->listed);
        share_live_set_silences(sharing);
    }
    return result;
}

static const char *
describe_result(const struct sharing *sharing, enum peering_reload result)
{
    if (json_array_size(sharing->links) == 0) {
        return "The policy says so already.\n";
    }
    if (sharing->needs_file) {
        return result == PEERING_RELOADED ? "The bridge has reloaded.\n"
                                          : peering_effect_text(sharing->peer, result);
    }
    return result != PEERING_RELOADED ? "The bridge does not answer. The change is stored, and "
                                        "takes effect when it is started or wakes up.\n"
           : sharing->shares          ? "The change is in effect.\n"
                                      : "The unshare holds until you share these names.\n";
}

static void
print_result(struct sharing *sharing, const json_t *output, enum peering_reload result,
    const json_t *functions)
{
    (void)fputs(result == PEERING_RELOADED ? ""
                : sharing->needs_file      ? "In the file only:\n"
                                           : "Once the bridge runs:\n",
        stdout);
    share_items_print(sharing);
    if (result == PEERING_RELOADED) {
        share_effect_print(sharing, functions);
    }
    CTL_EACH (path, ctl_at(output, "files")) {
        ctl_print_line("Changed %s.", json_string_value(path));
    }
    (void)fputs(describe_result(sharing, result), stdout);
    if (json_is_string(ctl_at(output, "partner_command"))) {
        ctl_print_line(
            "Ask the operator of %s to run this, if they have not yet:", sharing->link->federation);
        ctl_print_line("    %s", ctl_text(output, "partner_command"));
    }
}

/* Whether the command has done less than it was asked for. `lacking` names siblings. */
static bool
is_incomplete(const struct sharing *sharing, const struct reason *lacking, const json_t *results)
{
    bool is_short = (lacking->text[0] != '\0' && (sharing->peer->ctl->all || !sharing->shares)) ||
                    sharing->state.is_unsaved || sharing->state.is_unread ||
                    (sharing->allows_others && share_has_obstacle(sharing));
    for (size_t i = 0; !sharing->shares && i < sharing->item_count; i++) {
        is_short = is_short || sharing->items[i].is_partial;
    }
    CTL_EACH (result, sharing->peer->ctl->all ? results : NULL) {
        is_short = is_short || !ctl_is(result, "result", "done");
    }
    return is_short;
}

/* Set the members of the output that describe the edit, and warn if there is none for an obstacle. */
static void
describe_edit(const struct sharing *sharing, json_t *output)
{
    struct buf diff = ctl_buf(SIZE_MAX);
    share_files_diff(sharing, &diff);
    (void)json_object_update_new(output,
        json_pack("{s:o,s:o}", "files", share_files_list(sharing), "diff", peering_string(&diff)));
    buf_destroy(&diff);
    if (share_has_obstacle(sharing)) {
        share_warn(sharing, "the policy file is not changed, but the %s holds all the same: %s",
            sharing->peer->ctl->command->name, sharing->obstacle.text);
    }
    if (share_has_obstacle(sharing) && sharing->allows_others) {
        share_warn(sharing, "the file's other partners may lack this change; repeat it for each");
    }
}

/* A renamed function that was withheld, or listed behind another, shows only when an unshare has freed its name. */
static void
note_successors(struct sharing *sharing)
{
    for (size_t i = 0; !sharing->shares && i < sharing->item_count; i++) {
        struct share_item *item = &sharing->items[i];
        if (!item->is_partial && item->scope.subject == POLICY_FUNCTIONS &&
            item->scope.pattern != NULL) {
            item->is_partial = share_live_has_renamed(sharing, &item->scope);
        }
    }
}

/* Put the checked edit into use, and complete the JSON `output`. Returns the exit code. */
static int
apply(struct sharing *sharing, json_t *output)
{
    struct peering *peer = sharing->peer;
    bool has_changed = json_array_size(sharing->links) > 0;
    enum peering_reload result = commit(sharing);
    if (result == PEERING_REFUSED) {
        return APP_FAILED;
    }
    describe_edit(sharing, output);
    if (has_changed && result == PEERING_RELOADED) {
        note_successors(sharing);
    }
    json_t *functions = share_live_list(sharing, POLICY_FUNCTIONS);
    json_t *changes = share_effect_list(sharing->effect);
    sharing->changes = changes;
    peering_unlock();
    (void)json_object_update_new(output,
        json_pack("{s:b,s:o?,s:o}", "in_effect", result == PEERING_RELOADED, "partner_command",
            share_partner_command(sharing, functions), "changes", changes));
    /* The siblings that lack the change come first, so the details about them are buffered. */
    char *details = NULL;
    char *errors = NULL;
    size_t sizes[2] = { 0 };
    FILE *buffer = open_memstream(&details, &sizes[0]);
    FILE *out = peer->ctl->json ? stderr : stdout;
    peer->sibling_errors = open_memstream(&errors, &sizes[1]);
    CHECK(buffer != NULL && peer->sibling_errors != NULL);
    if (peer->ctl->all && (sharing->needs_file ||
                              (sharing->shares && !has_changed && !share_has_obstacle(sharing)))) {
        share_siblings_send_files(sharing, ctl_at(output, "siblings"), buffer);
    }
    const struct reason lacking =
        peer->files_only ? (struct reason){ "" }
                         : share_siblings_update(sharing, ctl_at(output, "siblings"), buffer);
    CHECK(fclose(buffer) == 0 && fclose(peer->sibling_errors) == 0);
    peer->sibling_errors = NULL;
    if (lacking.text[0] != '\0') {
        (void)fprintf(out, "%s On %s:\n", lacking.text, peer->config->bridge.name);
    }
    if (!peer->ctl->json) {
        print_result(sharing, output, result, functions);
    }
    (void)fflush(stdout);
    (void)fputs(errors, stderr);
    (void)fputs(details, out);
    if (peer->files_only && has_changed) {
        ctl_carry_print(peer->ctl, peer->config_file, peer->config->bridge.name, NULL);
    }
    free(details);
    free(errors);
    json_decref(functions);
    return is_incomplete(sharing, &lacking, ctl_at(output, "siblings")) ||
                   (result != PEERING_RELOADED && !peer->files_only)
               ? APP_DIFFERENT
               : APP_OK;
}

/* Whether the command may have to change more than the stored unshares. */
static bool
may_need_file(const struct sharing *sharing)
{
    bool may = sharing->state.set == NULL || sharing->item_count == 0;
    for (size_t i = 0; sharing->shares && i < sharing->item_count; i++) {
        const struct policy_edit_terms *terms = &sharing->items[i].terms;
        may = may || !terms->adds_no_rule || terms->keeps_reach || terms->prefix != NULL ||
              terms->cache != NULL || terms->keep != NULL || terms->replies;
    }
    return may;
}

/* Refuse a share that lifts nothing, and that no rule lets have an effect. */
static bool
check_purpose(const struct sharing *sharing)
{
    bool has = !sharing->shares || !sharing->knows_rules || share_has_obstacle(sharing) ||
               json_array_size(sharing->links) > 0;
    for (size_t i = 0; i < sharing->item_count; i++) {
        has = has || sharing->items[i].is_accepted || !sharing->items[i].terms.adds_no_rule;
    }
    return has ||
           peering_fail(sharing->peer, "nothing was changed: these names were unshared once, and "
                                       "no rule accepts them; --add-rule adds one");
}

/* Work out the edit and the change of the stored unshares. */
static bool
plan(struct sharing *sharing)
{
    if (sharing->shares) {
        share_items_limit_to_undo(sharing);
    }
    bool is_edited = edit(sharing);
    /* A share has to remove a rule that holds by itself. */
    sharing->needs_file |= sharing->shares && is_edited && share_files_change_rules(sharing);
    if (!can_pass_obstacle(sharing) || (is_edited && !check_unshared_names(sharing)) ||
        !check_consent(sharing)) {
        return false;
    }
    if (!share_has_obstacle(sharing) && !share_files_check(sharing) && !excuses_failure(sharing)) {
        return false;
    }
    return share_state_plan(sharing) && check_purpose(sharing) &&
           (!(sharing->needs_file || sharing->peer->is_dry) || check_use(sharing)) &&
           share_live_check_names(sharing);
}

static int
change(struct sharing *sharing)
{
    const struct ctl *ctl = sharing->peer->ctl;
    bool is_dry = sharing->peer->is_dry;
    if (!plan(sharing)) {
        return APP_FAILED;
    }
    warn_of_other_links(sharing);
    share_live_check_keep(sharing);
    bool has_effect = json_array_size(sharing->links) > 0;
    bool stops = has_effect && !sharing->shares && !sharing->peer->files_only;
    const char *period = stops ? share_live_find_use(sharing) : NULL;
    if (has_effect && !is_dry && needs_consent(sharing)) {
        if (stops) {
            show_use(sharing, period);
        }
        return ask(sharing);
    }
    json_t *output = json_pack("{s:b,s:s,s:n,s:n,s:O,s:b,s:n,s:[],s:[]}", "ok", true, "peer",
        sharing->link->name, "files", "diff", "use", sharing->use, "in_effect", false,
        "partner_command", "siblings", "changes");
    int code = is_dry ? APP_OK : apply(sharing, output);
    if (is_dry) {
        describe_edit(sharing, output);
    }
    if (is_dry && !ctl->json) {
        (void)fputs(ctl_text(output, "diff"), stdout);
        (void)fputs(has_effect ? "" : "The policy says so already.\n", stderr);
    }
    (void)fflush(stdout);
    if (is_dry && has_effect) {
        share_effect_preview(sharing);
        (void)json_object_set_new(output, "changes", share_effect_list(sharing->effect));
    }
    if (stops && code != APP_FAILED && !sharing->dialog->has_consent) {
        show_use(sharing, period);
    }
    if (code != APP_FAILED) {
        share_print_warnings(sharing);
        ctl_print_json(ctl->json ? json_incref(output) : NULL);
    }
    json_decref(output);
    return code;
}

static int
list_or_change(struct sharing *sharing)
{
    if (sharing->shares && peering_check_transit(sharing->peer) != APP_OK) {
        return APP_USAGE;
    }
    if (!find_link(sharing)) {
        return APP_FAILED;
    }
    share_state_read(sharing);
    share_files_load(sharing);
    share_items_read(sharing);
    int code = check_terms(sharing);
    if (code != APP_OK) {
        return code;
    }
    sharing->needs_file = may_need_file(sharing);
    if (!can_pass_obstacle(sharing)) {
        return APP_FAILED;
    }
    /* A frozen bridge would not read the file when it wakes up, and the edit would be left as a draft. */
    if (!sharing->needs_file && sharing->state.is_frozen) {
        (void)share_note_obstacle(sharing, "the bridge runs, but cannot be told to reload it");
    }
    if (!sharing->needs_file && share_files_follow_bridge(sharing)) {
        share_items_read(sharing);
    }
    return sharing->item_count > 0 ? change(sharing) : share_list(sharing);
}

static int
attempt(struct peering *peer, struct share_dialog *dialog)
{
    static struct yaml_errors errors;
    struct ctl_local local;
    struct sharing sharing = { .peer = peer,
        .dialog = dialog,
        .errors = &errors,
        .allows_others = ctl_option(peer->ctl, "shared-file") != NULL,
        .adds_rule = ctl_option(peer->ctl, "add-rule") != NULL,
        .shares = strcmp(peer->ctl->command->name, "share") == 0 };
    if (!peering_terms_are_empty(peer->terms) && !peer->is_dry) {
        peering_lock(peer);
    }
    config_bridge_free(peer->config);
    yaml_errors_init(&errors);
    peer->config = peering_load_faulty_config(peer, &errors, &sharing.obstacle);
    if (peer->config == NULL) {
        sharing.needs_file = true;
        sharing.unlisted.name = peer->argument;
        sharing.link = &sharing.unlisted;
        (void)can_pass_obstacle(&sharing);
        yaml_errors_destroy(&errors);
        return APP_FAILED;
    }
    if (!sharing.shares) {
        peering_probe_bridge(peer);
    }
    sharing.bridge = peering_find_bridge(peer, &local);
    sharing.links = json_array();
    sharing.use = json_array();
    sharing.listed = json_object();
    sharing.use_by_name = json_object();
    sharing.silences = json_object();
    sharing.effect = json_object();
    list_init(&sharing.files);
    mem_init(&sharing.mem, CTL_POLICY_MEMORY_MAX);
    arena_init(&sharing.arena, &sharing.mem);
    int code = list_or_change(&sharing);

    policy_yaml_free(sharing.edit.loaded);
    policy_yaml_free(sharing.stand_in);
    share_state_end(&sharing.state);
    (void)policy_files_sweep(&sharing.files);
    arena_destroy(&sharing.arena);
    json_decref(sharing.links);
    json_decref(sharing.use);
    json_decref(sharing.listed);
    json_decref(sharing.use_by_name);
    json_decref(sharing.silences);
    json_decref(sharing.effect);
    yaml_errors_destroy(&errors);
    return code;
}

static int
run(struct peering *peer)
{
    static char author[CTL_POLICY_AUTHOR_SIZE_MAX + 1];
    struct share_dialog dialog = { .warnings = json_object() };
    int code = START_AGAIN;
    ctl_write_author(author, sizeof(author));
    peer->author = author;
    peer->ignores_guard = peer->force;
    peer->edits_only_policies = true;
    while (code == START_AGAIN) {
        code = attempt(peer, &dialog);
    }
    json_decref(dialog.warnings);
    json_decref(dialog.unshares);
    return code;
}

int
ctl_share(struct ctl *ctl)
{
    return peering_run(ctl, run);
}

/* clang-format off */
#define EDIT_OPTIONS \
    { 'y', "yes", NULL, COMMAND_TEXT, NULL, "do not ask" }, \
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "print the edit as a diff, and change nothing" }, \
    { 0, "files-only", NULL, COMMAND_TEXT, NULL, "edit the file, store nothing, and do not contact the bridge" }, \
    { 0, "shared-file", NULL, COMMAND_TEXT, NULL, "also edit a file that other partners use" }, \
    CTL_ALL_OPTION("use ssh for siblings that lack the change, as mpregctl sync does"), \
    CTL_SSH_OPTIONS
/* clang-format on */

const struct command_option ctl_share_options[] = {
    CTL_TERM_OPTIONS,
    { 0, "cache", "TIME", COMMAND_TEXT, NULL,
        "let the caller's bridge store answers for this long, if the partner agrees" },
    { 0, "add-rule", NULL, COMMAND_TEXT, NULL,
        "add a rule also for names that were unshared or look imported" },
    { 0, "force", NULL, COMMAND_TEXT, NULL, "ignore guard.withdraw_max" },
    EDIT_OPTIONS,
    { .name = NULL },
};

const struct command_option ctl_unshare_options[] = {
    { 0, "export", "PATTERN", COMMAND_FUNCTION, NULL,
        "functions that the partner may no longer call; repeatable, like the next six" },
    { 0, "import", "PATTERN", COMMAND_TEXT, NULL, "functions of the partner to take no longer" },
    { 0, "export-topic", "PATTERN", COMMAND_TEXT, NULL, "topics to export no longer" },
    { 0, "import-topic", "PATTERN", COMMAND_TEXT, NULL, "topics to import no longer" },
    { 0, "export-service", "PATTERN", COMMAND_TEXT, NULL, "service records to export no longer" },
    { 0, "import-service", "PATTERN", COMMAND_TEXT, NULL, "service records to import no longer" },
    { 0, "transit", "FEDERATION", COMMAND_LINK, NULL, "pass on nothing of this federation" },
    { 0, "force", NULL, COMMAND_TEXT, NULL,
        "ignore guard.withdraw_max, and accept a name that looks renamed" },
    EDIT_OPTIONS,
    { .name = NULL },
};
