/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link.c - the verbs of `mpregctl link` that change one link of a running bridge. */
#include "ctl/show/ctl_link.h"

#include <stdio.h>
#include <string.h>

#include "config/config_common.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_blocks.h"
#include "ctl/show/ctl_view.h"
#include "host/link/link.h"

const char *
ctl_link_read_name(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return NULL;
    }
    const char *name = ctl->argument;
    /* A member of a group has a number behind its link's name. */
    struct reason link;
    reason_set(&link, "%s", name == NULL ? "" : name);
    char *mark = strchr(link.text, SESSION_NAME_MARK);
    size_t digits = mark == NULL || mark == link.text ? 0 : strspn(mark + 1, "0123456789");
    if (digits > 0 && digits <= 4 && mark[digits + 1] == '\0') {
        *mark = '\0';
    }
    const char *fault =
        name == NULL ? "is missing; see mpregctl links" : config_check_name(link.text);
    if (fault != NULL) {
        ctl->exit_code = options_fault(&ctl->line, "NAME %s", fault);
        return NULL;
    }
    return name;
}

/* If the first member of a group is unused, another one stands for the group. */
static const json_t *
find_link(const json_t *answer, const char *name)
{
    const json_t *found = NULL;
    size_t size = strlen(name);
    CTL_EACH (link, ctl_at(answer, "links")) {
        const char *other = ctl_text(link, "name");
        if (strncmp(other, name, size) == 0 &&
            (other[size] == '\0' || other[size] == SESSION_NAME_MARK) &&
            (found == NULL || (ctl_flag(found, "spare") && !ctl_flag(link, "spare")))) {
            found = link;
        }
    }
    return found;
}

/* A link that was enabled a moment ago has no connection yet, which is no fault. */
static const char *
say_state(const char *verb, const char *state)
{
    bool is_new = strcmp(verb, "enable") == 0 && strcmp(state, "down") == 0;
    return is_new ? "enabled and not connected yet" : state;
}

/* Print the link's state. This request comes after the bridge has done the verb. NULL: reported. */
static json_t *
report_link(const struct ctl *ctl, struct ctl_block *block)
{
    json_t *answer = ctl_get(ctl, "/v1/links", NULL);
    const json_t *link = find_link(answer, block->link);
    json_int_t imported = ctl_integer(link, "functions.imported");
    json_t *output =
        answer == NULL ? NULL : json_pack("{s:b,s:s}", "ok", true, "link", block->link);
    if (link != NULL) {
        (void)json_object_update_new(
            output, json_pack("{s:s,s:I}", "state", ctl_text(link, "state"), "imported", imported));
        reason_set(&block->federation, "%s", ctl_text(link, "federation"));
    }
    if (link != NULL && !ctl->json) {
        (void)printf("link %s is %s%s, functions imported: %" JSON_INTEGER_FORMAT "\n", block->link,
            say_state(block->verb, ctl_text(link, "state")),
            ctl_is(link, "blocked_by", "files") ? " by enabled: false in its file" : "", imported);
    } else if (answer != NULL && !ctl->json) {
        ctl_print_line("this bridge has no link %s", block->link);
        if (ctl->all && block->federation.text[0] != '\0') {
            ctl_print_line("federation %s is %s", block->federation.text,
                strcmp(block->verb, "disable") == 0 ? "blocked, also behind hubs" : "not blocked");
        }
    }
    json_decref(answer);
    return output;
}

static int
change_here(const struct ctl *ctl, struct ctl_block *block, json_t **output)
{
    json_t *taken = ctl_post_link_verb(ctl, block->link, block->verb);
    *output = taken == NULL ? NULL : report_link(ctl, block);
    json_decref(taken);
    if (*output == NULL) {
        return APP_FAILED;
    }
    return command_has_option(ctl->command, "all") && ctl_block_apply(ctl, block)
               ? ctl_block_report(ctl, block, *output)
               : APP_OK;
}

/* A backlog outlasts a disabled link, so an operator may expect the same of a block. */
static void
warn_if_kept(const struct ctl *ctl, const struct ctl_block *block)
{
    struct ctl asking = *ctl;
    asking.quiet = true;
    json_t *topics = ctl_get(&asking, "/v1/topics", NULL);
    bool keeps = false;
    CTL_EACH (link, ctl_at(topics, "links")) {
        keeps = keeps || (ctl_is(link, "federation", block->federation.text) &&
                             json_array_size(ctl_at(link, "streams.backlogs")) > 0);
    }
    if (keeps) {
        ctl_warn(ctl,
            "what is published for %s during the block is lost, even with keep, unless it waits in "
            "the backlog of another federation; if you only want a pause, end the block, and "
            "disable the link on each bridge without --all",
            block->federation.text);
    }
    json_decref(topics);
}

/* The link may exist on siblings only. */
static int
change_everywhere(const struct ctl *ctl, struct ctl_block *block, json_t **output)
{
    json_t *links = ctl_get(ctl, "/v1/links", NULL);
    if (strchr(block->link, SESSION_NAME_MARK) != NULL) {
        ctl_warn(ctl, "--all applies to the whole partner, not only to %s", block->link);
    }
    reason_set(&block->federation, "%s", ctl_text(find_link(links, block->link), "federation"));
    bool is_applied = links != NULL && ctl_block_apply(ctl, block);
    if (links == NULL && strcmp(block->verb, "disable") == 0) {
        ctl_block_warn_unconfirmed(ctl, block);
    }
    json_decref(links);
    if (!is_applied) {
        return APP_FAILED;
    }
    *output = report_link(ctl, block);
    if (*output == NULL && block->federation.text[0] != '\0') {
        ctl_warn(ctl, "this bridge has made the change; only its link's state could not be read");
    }
    if (*output != NULL && strcmp(block->verb, "disable") == 0) {
        warn_if_kept(ctl, block);
    }
    int code = ctl_block_report(ctl, block, *output);
    return *output == NULL ? APP_FAILED : code;
}

/* The command has the name by which the bridge knows the verb. */
int
ctl_link_change(struct ctl *ctl)
{
    struct ctl_block block = { .verb = ctl->command->name, .link = ctl_link_read_name(ctl) };
    json_t *output = NULL;
    if (block.link == NULL) {
        return ctl->exit_code;
    }
    block.may_be_absent =
        command_has_option(ctl->command, "force") && ctl_option(ctl, "force") != NULL;
    if (block.may_be_absent && !ctl->all) {
        return options_fault(&ctl->line, "--force needs --all");
    }
    int code =
        ctl->all ? change_everywhere(ctl, &block, &output) : change_here(ctl, &block, &output);
    if (ctl->json && code != APP_FAILED) {
        ctl_print_json(json_incref(output));
    }
    json_decref(output);
    return code;
}
