/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link.c - `mpregctl link`: what an operator does to one link of a bridge that runs. */
#include <stdio.h>
#include <string.h>

#include "config/config_common.h"
#include "ctl/show/ctl_link_agree.h"
#include "ctl/show/ctl_view.h"
#include "host/link/link.h"

/* NULL: reported, or help was wanted. */
static const char *
read_name(struct ctl *ctl, int argc, char **argv, int *exit_code)
{
    struct options line = ctl_read(ctl, argc, argv);
    const char *name = NULL;
    while (ctl_next_option(ctl, &line, exit_code)) {
        if (name != NULL) {
            *exit_code = options_fault(&line, "unexpected argument '%s'", line.value);
            return NULL;
        }
        name = line.value;
    }
    if (*exit_code != OPTIONS_END) {
        return NULL;
    }
    /* A member of a group has a number behind its link's name. */
    struct reason link;
    reason_set(&link, "%s", name == NULL ? "" : name);
    char *mark = strchr(link.text, LINK_MEMBER_MARK);
    size_t digits = mark == NULL || mark == link.text ? 0 : strspn(mark + 1, "0123456789");
    if (digits > 0 && digits <= 4 && mark[digits + 1] == '\0') {
        *mark = '\0';
    }
    const char *fault =
        name == NULL ? "is missing; see mpregctl links" : config_check_name(link.text);
    if (fault != NULL) {
        *exit_code = options_fault(&line, "NAME %s", fault);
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
            (other[size] == '\0' || other[size] == LINK_MEMBER_MARK) &&
            (found == NULL || (json_is_true(json_object_get(found, "spare")) &&
                                  !json_is_true(json_object_get(link, "spare"))))) {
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

/* Change a link of this bridge, and tell what it is now: a second connection asks after the bridge has done it. NULL: reported. */
static json_t *
change(const struct ctl *ctl, const char *verb, const char *name, struct reason *federation)
{
    json_t *taken = ctl_post_link_verb(ctl, name, verb);
    json_t *answer = taken == NULL ? NULL : ctl_get(ctl, "/v1/links", NULL);
    const json_t *link = find_link(answer, name);
    json_int_t imported = ctl_integer(json_object_get(link, "functions"), "imported");
    json_t *output = link == NULL ? NULL
                                  : json_pack("{s:b,s:s,s:s,s:I}", "ok", true, "link", name,
                                        "state", ctl_text(link, "state"), "imported", imported);
    if (link != NULL && !ctl->json) {
        (void)printf("link %s is %s, functions imported: %" JSON_INTEGER_FORMAT "\n", name,
            say_state(verb, ctl_text(link, "state")), imported);
    }
    reason_set(federation, "%s", ctl_text(link, "federation"));
    json_decref(taken);
    json_decref(answer);
    return output;
}

/* argv[0] is the verb, as the bridge knows it. With --all, the link may exist on siblings only. */
int
ctl_link_change(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    struct reason federation;
    const char *name = read_name(ctl, argc, argv, &code);
    if (name == NULL) {
        return code;
    }
    json_t *links = ctl->all ? ctl_get(ctl, "/v1/links", NULL) : NULL;
    bool is_here = links == NULL || find_link(links, name) != NULL;
    json_t *output = ctl->all && links == NULL ? NULL
                     : is_here                 ? change(ctl, argv[0], name, &federation)
                                               : json_pack("{s:b,s:s}", "ok", true, "link", name);
    const struct ctl_block block = { .verb = argv[0],
        .link = name,
        .federation = is_here ? federation.text : NULL,
        .is_done_here = is_here };
    code = output == NULL                            ? APP_FAILED
           : command_has_option(ctl->command, "all") ? ctl_siblings_block(ctl, &block, output)
                                                     : APP_OK;
    if (ctl->json && code != APP_FAILED) {
        ctl_print_json(json_incref(output));
    }
    json_decref(output);
    json_decref(links);
    return code;
}

int
ctl_link_agreement(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    const char *name = read_name(ctl, argc, argv, &code);
    if (name == NULL) {
        return code;
    }
    json_t *answer = ctl_get(ctl, ctl_cell("/v1/links/%s/agreement", name).text, NULL);
    code = ctl_link_agree(answer) ? APP_OK : APP_DIFFERENT;
    return ctl_present(ctl, answer, NULL, ctl_link_agree_print) == APP_OK ? code : APP_FAILED;
}
