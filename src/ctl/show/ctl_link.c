/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link.c - `mpregctl link`: what an operator does to one link of a bridge that runs. */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "config/config_common.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_blocks.h"
#include "ctl/show/ctl_view.h"
#include "host/link/link.h"

/* NULL: reported, or help was wanted. */
static const char *
read_name(struct ctl *ctl)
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
    CTL_EACH (link, json_object_get(answer, "links")) {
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
    json_decref(links);
    if (!is_applied) {
        return APP_FAILED;
    }
    *output = report_link(ctl, block);
    int code = ctl_block_report(ctl, block, *output);
    return *output == NULL ? APP_FAILED : code;
}

/* The command has the name by which the bridge knows the verb. */
int
ctl_link_change(struct ctl *ctl)
{
    struct ctl_block block = { .verb = ctl->command->name, .link = read_name(ctl) };
    json_t *output = NULL;
    if (block.link == NULL) {
        return ctl->exit_code;
    }
    int code =
        ctl->all ? change_everywhere(ctl, &block, &output) : change_here(ctl, &block, &output);
    if (ctl->json && code != APP_FAILED) {
        ctl_print_json(json_incref(output));
    }
    json_decref(output);
    return code;
}

/* ---- link agree: what each end of a link has made of the other's functions ---- */

/* "2 rejected by their rule no-admin (policy_rejected)" */
static void
print_rules(const json_t *side, const char *whose)
{
    CTL_EACH (item, json_object_get(side, "rules")) {
        const char *rule = ctl_text(item, "rule");
        const struct ctl_cell count = ctl_count(item, "count");
        if (rule[0] != '\0') {
            ctl_print_line("  %s rejected by %s rule %s (%s)", count.text, whose, rule,
                ctl_text(item, "reason"));
        } else {
            ctl_print_line("  %s rejected: %s", count.text, ctl_text(item, "reason"));
        }
    }
}

static void
add_functions(struct ctl_table *table, const json_t *side, const char *direction)
{
    CTL_EACH (item, json_object_get(side, "functions")) {
        CTL_ROW(table, direction, ctl_text(item, "name"), ctl_text(item, "reason"),
            ctl_text(item, "rule"));
    }
}

static void
print_exports(const json_t *side)
{
    const json_t *ago = json_object_get(side, "told_seconds_ago");
    (void)printf("we export %" JSON_INTEGER_FORMAT, ctl_integer(side, "announced"));
    if (!json_is_number(ago)) {
        (void)fputs("; they do not report what they accept\n", stdout);
        return;
    }
    (void)printf(", they accept %" JSON_INTEGER_FORMAT ", reject %" JSON_INTEGER_FORMAT
                 " (reported %s ago)\n",
        ctl_integer(side, "accepted"), ctl_integer(side, "rejected"),
        ctl_duration(json_number_value(ago)).text);
    print_rules(side, "their");
}

static void
print_imports(const json_t *side)
{
    const char *report = ctl_text(side, "report");
    (void)printf("they export %" JSON_INTEGER_FORMAT ", we accept %" JSON_INTEGER_FORMAT
                 ", reject %" JSON_INTEGER_FORMAT "%s\n",
        ctl_integer(side, "announced"), ctl_integer(side, "accepted"),
        ctl_integer(side, "rejected"),
        strcmp(report, "none") == 0    ? ", and do not report it"
        : strcmp(report, "names") == 0 ? ", and report which"
                                       : "");
    print_rules(side, "our");
}

static void
print_agreement(const json_t *agreement)
{
    const json_t *exports = json_object_get(agreement, "export");
    const json_t *imports = json_object_get(agreement, "import");
    struct ctl_table table;
    print_exports(exports);
    print_imports(imports);
    CTL_TABLE(&table, "REJECTED", "FUNCTION", "REASON", "RULE");
    add_functions(&table, exports, "by them");
    add_functions(&table, imports, "by us");
    ctl_table_show_below(&table);
}

int
ctl_link_agreement(struct ctl *ctl)
{
    const char *name = read_name(ctl);
    if (name == NULL) {
        return ctl->exit_code;
    }
    json_t *answer = ctl_get(ctl, ctl_cell("/v1/links/%s/agreement", name).text, NULL);
    /* Nothing is rejected, as far as is known. */
    bool is_agreed =
        ctl_integer(answer, "export.rejected") == 0 && ctl_integer(answer, "import.rejected") == 0;
    int code = is_agreed ? APP_OK : APP_DIFFERENT;
    return ctl_present(ctl, answer, NULL, print_agreement) == APP_OK ? code : APP_FAILED;
}
