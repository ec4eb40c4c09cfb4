/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share.c - the steps of share and unshare: edit in memory, check, ask, write, reload, and tell the siblings and the partner's operator. */
#include "ctl/share/ctl_share.h"

#include <strings.h>
#include <unistd.h>

#include "ctl/backup/ctl_sync.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/ctl_commands.h"
#include "ctl/peer/ctl_peer.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/show/ctl_view.h"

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
    return sharing->link != NULL ||
           peering_fail(peer, "there is no partner '%s' (partners: %s); mpregctl peer adds one",
               peer->argument, names.text[0] == '\0' ? "none" : names.text);
}

static void
warn_of_other_links(const struct sharing *sharing)
{
    const struct config_bridge *config = sharing->peer->config;
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (strcmp(link->federation, sharing->link->federation) == 0 &&
            !text_list_has(&sharing->before->links, span_from_text(link->name))) {
            ctl_warn(sharing->peer->ctl,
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
                        : sharing->item_count == 0 && (!sharing->shares || ctl->all)
                            ? "say what to change, as with --export or --import"
                            : NULL;
    return fault == NULL ? APP_OK : options_fault(&ctl->line, "%s", fault);
}

static bool
edit(struct sharing *sharing)
{
    const char *remark = sharing->edit.remark.text;
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        if (!(sharing->shares ? policy_edit_share(&sharing->edit, item->scope, item->terms)
                              : policy_edit_unshare(&sharing->edit, item->scope))) {
            return peering_fail(sharing->peer, "nothing was changed: %s: %s",
                share_option(&item->scope).text, remark);
        }
        if (!sharing->shares && !share_check_not_renamed(sharing, &item->scope)) {
            return false;
        }
        if (sharing->shares && remark[0] != '\0') {
            ctl_warn(sharing->peer->ctl, "%s: %s", share_option(&item->scope).text, remark);
        }
    }
    return true;
}

static void
show_use(struct sharing *sharing)
{
    const char *period = share_live_find_use(sharing);
    /* Standard output is left to the JSON or the diff. */
    const struct ctl *ctl = sharing->peer->ctl;
    FILE *out = ctl->json || ctl_option(ctl, "dry-run") != NULL ? stderr : stdout;
    if (period == NULL) {
        (void)fputs("The bridge does not answer, so the recent use is unknown.\n", out);
        return;
    }
    (void)fprintf(out, "%s in %s%s\n",
        json_array_size(sharing->use) > 0 ? "In use" : "No call or publication", period,
        json_array_size(sharing->use) > 0 ? ":" : ".");
    CTL_EACH (row, sharing->use) {
        json_int_t count = ctl_integer(row, "count");
        (void)fprintf(out, "    %s: %" JSON_INTEGER_FORMAT " %s%s\n",
            reason_escape(span_from_text(ctl_text(row, "name"))).text, count,
            ctl_is(row, "kind", "topic") ? "publication" : "call", count == 1 ? "" : "s");
    }
    if (json_array_size(sharing->use) > 0 && ctl_option(ctl, "yes") == NULL) {
        (void)fprintf(out,
            "The bridge of %s will raise an alert, unless it has unshared this too.\n",
            sharing->link->federation);
    }
    (void)fflush(out);
}

static bool
confirm(const struct sharing *sharing)
{
    char answer[16] = "";
    if (ctl_option(sharing->peer->ctl, "yes") != NULL) {
        return true;
    }
    if (!isatty(STDIN_FILENO)) {
        return peering_fail(sharing->peer, "nothing was changed: without a terminal, add --yes");
    }
    (void)fprintf(stderr, "Stop sharing this with %s? [y/N] ", sharing->link->name);
    (void)fflush(stderr);
    bool has_answer = fgets(answer, sizeof(answer), stdin) != NULL;
    return (has_answer && (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0)) ||
           peering_fail(sharing->peer, "nothing was changed");
}

/* Write the files and reload, or leave everything as it was. */
static enum peering_reload
commit(struct sharing *sharing)
{
    struct peering *peer = sharing->peer;
    enum peering_reload result = share_files_write(sharing) ? peering_apply(peer) : PEERING_REFUSED;
    if (result == PEERING_REFUSED) {
        ctl_changes_undo(&peer->changes);
        return result;
    }
    /* A repository has its own history, so it gets no numbered copies. */
    CTL_EACH (change, peer->files_only ? peer->changes.log : NULL) {
        (void)unlink(ctl_text(change, "old"));
    }
    share_live_set_silences(sharing);
    return result;
}

/* Carry the files over, or name the siblings that differ. Returns whether --all has missed one. */
static bool
tell_siblings(const struct sharing *sharing, bool has_changed, json_t *results)
{
    const struct peering *peer = sharing->peer;
    if (peer->ctl->all) {
        return ctl_sync_all(peer, results) != APP_OK;
    }
    if (sharing->bridge != NULL) {
        json_t *differing = ctl_carry_find_differing(sharing->bridge);
        const char *name = NULL;
        const json_t *value = NULL;
        ctl_carry_print_differing(peer->ctl, peer->config_file, differing);
        json_object_foreach(differing, name, value)
        {
            (void)json_array_append_new(results,
                json_pack("{s:s,s:s,s:s}", "bridge", name, "result", "differs", "output", ""));
        }
        json_decref(differing);
    } else if (has_changed) {
        ctl_carry_print(peer->ctl, peer->config_file, peer->config->bridge.name, NULL);
    }
    return false;
}

static void
print_result(struct sharing *sharing, const json_t *output, enum peering_reload result)
{
    share_items_print(sharing);
    CTL_EACH (path, ctl_at(output, "files")) {
        ctl_print_line("Changed %s.", json_string_value(path));
    }
    (void)fputs(json_array_size(ctl_at(output, "files")) == 0 ? "The policy says so already.\n"
                : result == PEERING_RELOADED                  ? "The bridge has reloaded.\n"
                                             : peering_effect_text(sharing->peer, result),
        stdout);
    if (json_is_string(ctl_at(output, "partner_command"))) {
        const char *command = ctl_text(output, "partner_command");
        ctl_print_line("Unless that is done, the operator of %s runs%s:", sharing->link->federation,
            strstr(command, " " SHARE_UNKNOWN_NAMES) == NULL
                ? ""
                : " this, with the names that it gets as " SHARE_UNKNOWN_NAMES);
        ctl_print_line("    %s", command);
    }
}

/* Put the checked edit into use, and complete the JSON `output`. Returns the exit code. */
static int
apply(struct sharing *sharing, json_t *output)
{
    const struct peering *peer = sharing->peer;
    bool has_changed = json_array_size(ctl_at(output, "files")) > 0;
    if (has_changed && !sharing->shares && !peer->files_only && !confirm(sharing)) {
        return APP_FAILED;
    }
    enum peering_reload result = has_changed               ? commit(sharing)
                                 : sharing->bridge != NULL ? PEERING_RELOADED
                                                           : PEERING_NOT_RUNNING;
    if (result == PEERING_REFUSED) {
        return APP_FAILED;
    }
    json_t *functions = share_live_list(sharing, POLICY_FUNCTIONS);
    (void)json_object_update_new(
        output, json_pack("{s:b,s:o?}", "in_effect", result == PEERING_RELOADED, "partner_command",
                    share_partner_command(sharing, functions)));
    json_decref(functions);
    if (!peer->ctl->json) {
        print_result(sharing, output, result);
    }
    bool has_missed = tell_siblings(sharing, has_changed, ctl_at(output, "siblings"));
    return has_missed || (result != PEERING_RELOADED && !peer->files_only) ? APP_DIFFERENT : APP_OK;
}

static int
change(struct sharing *sharing)
{
    const struct ctl *ctl = sharing->peer->ctl;
    bool is_dry = ctl_option(ctl, "dry-run") != NULL;
    if (!edit(sharing) || !share_files_check(sharing, ctl_option(ctl, "shared-file") != NULL) ||
        (!is_dry && !share_live_is_current(sharing)) || !share_live_check_names(sharing)) {
        return APP_FAILED;
    }
    struct buf diff = ctl_buf(SIZE_MAX);
    share_files_diff(sharing, &diff);
    warn_of_other_links(sharing);
    if (diff.size > 0 && !sharing->shares && !sharing->peer->files_only) {
        show_use(sharing);
    }
    json_t *output = json_pack("{s:b,s:s,s:o,s:o,s:O,s:b,s:n,s:[]}", "ok", true, "peer",
        sharing->link->name, "files", share_files_list(sharing), "diff", peering_string(&diff),
        "use", sharing->use, "in_effect", false, "partner_command", "siblings");
    int code = is_dry ? APP_OK : apply(sharing, output);
    if (ctl->json && code != APP_FAILED) {
        ctl_print_json(json_incref(output));
    } else if (is_dry) {
        (void)fputs(ctl_text(output, "diff"), stdout);
        (void)fputs(diff.size == 0 ? "The policy says so already.\n" : "", stderr);
    }
    json_decref(output);
    buf_destroy(&diff);
    return code;
}

static int
list_or_change(struct sharing *sharing)
{
    if (sharing->shares && peering_check_transit(sharing->peer) != APP_OK) {
        return APP_USAGE;
    }
    if (!find_link(sharing) || !share_files_load(sharing)) {
        return APP_FAILED;
    }
    share_items_read(sharing);
    int code = check_terms(sharing);
    if (code != APP_OK || sharing->item_count > 0) {
        return code != APP_OK ? code : change(sharing);
    }
    share_list(sharing);
    return APP_OK;
}

static int
run(struct peering *peer)
{
    static char author[CTL_POLICY_AUTHOR_SIZE_MAX + 1];
    struct ctl_local local;
    if (!peering_terms_are_empty(peer->terms) && ctl_option(peer->ctl, "dry-run") == NULL) {
        peering_lock(peer);
    }
    ctl_write_author(author, sizeof(author));
    peer->author = author;
    peer->ignores_guard = peer->force;
    peer->config = peering_load_config(peer);
    if (peer->config == NULL) {
        return APP_FAILED;
    }
    struct sharing sharing = { .peer = peer,
        .shares = strcmp(peer->ctl->command->name, "share") == 0,
        .links = json_array(),
        .use = json_array(),
        .silences = json_object() };
    json_t *running = peering_get(peer, "/v1/status", "bridge", false);
    if (running != NULL && ctl_local_init(&local, peer->ctl, &peer->config->admin)) {
        local.ctl.quiet = true;
        sharing.bridge = &local.ctl;
    }
    json_decref(running);
    list_init(&sharing.files);
    mem_init(&sharing.mem, CTL_POLICY_MEMORY_MAX);
    arena_init(&sharing.arena, &sharing.mem);
    int code = list_or_change(&sharing);
    policy_yaml_free(sharing.edit.loaded);
    (void)policy_files_sweep(&sharing.files);
    arena_destroy(&sharing.arena);
    json_decref(sharing.links);
    json_decref(sharing.use);
    json_decref(sharing.silences);
    return code;
}

int
ctl_share(struct ctl *ctl)
{
    return peering_run(ctl, run);
}

/* clang-format off */
#define EDIT_OPTIONS \
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "print the edit as a diff, and change nothing" }, \
    { 0, "files-only", NULL, COMMAND_TEXT, NULL, "edit the file, and do not contact the bridge" }, \
    { 0, "shared-file", NULL, COMMAND_TEXT, NULL, "also edit a file that other partners use" }, \
    CTL_ALL_OPTION("then carry the files to all siblings, as mpregctl sync does"), \
    CTL_SSH_OPTIONS
/* clang-format on */

const struct command_option ctl_share_options[] = {
    CTL_TERM_OPTIONS,
    { 0, "cache", "TIME", COMMAND_TEXT, NULL,
        "let the caller's bridge store answers for this long, if the partner agrees" },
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
    { 'y', "yes", NULL, COMMAND_TEXT, NULL, "do not ask" },
    { 0, "force", NULL, COMMAND_TEXT, NULL, "ignore the policy's guard.withdraw_max" },
    EDIT_OPTIONS,
    { .name = NULL },
};
