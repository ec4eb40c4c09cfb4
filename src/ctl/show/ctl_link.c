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

static const json_t *
find_link(const json_t *answer, const char *name)
{
    CTL_EACH (link, json_object_get(answer, "links")) {
        if (strcmp(ctl_text(link, "name"), name) == 0) {
            return link;
        }
    }
    return NULL;
}

/* A link that was enabled a moment ago has no connection yet, which is no fault. */
static const char *
say_state(const char *verb, const char *state)
{
    bool is_new = strcmp(verb, "enable") == 0 && strcmp(state, "down") == 0;
    return is_new ? "enabled and not connected yet" : state;
}

/* What the link is now. Whoever asks in a second connection asks after the bridge has done it. */
static int
show(const struct ctl *ctl, const char *verb, const char *name)
{
    json_t *answer = ctl_get(ctl, "/v1/links", NULL);
    const json_t *link = find_link(answer, name);
    if (link == NULL) {
        json_decref(answer);
        return APP_FAILED;
    }
    const json_t *functions = json_object_get(link, "functions");
    if (ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s,s:s,s:o}", "ok", true, "link", name, "state",
            ctl_text(link, "state"), "imported", json_integer(ctl_integer(functions, "imported"))));
    } else {
        (void)printf("link %s is %s, functions imported: %" JSON_INTEGER_FORMAT "\n", name,
            say_state(verb, ctl_text(link, "state")), ctl_integer(functions, "imported"));
    }
    json_decref(answer);
    return APP_OK;
}

/* argv[0] is the verb, as the bridge knows it. */
int
ctl_link_change(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    const char *name = read_name(ctl, argc, argv, &code);
    if (name == NULL) {
        return code;
    }
    json_t *answer = ctl_post(ctl, ctl_cell("/v1/links/%s/%s", name, argv[0]).text, json_object());
    if (answer == NULL) {
        return APP_FAILED;
    }
    json_decref(answer);
    return show(ctl, argv[0], name);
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
