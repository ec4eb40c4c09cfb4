/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link_discard.c - `mpregctl link discard`: drop the backlog of a rule with `keep`, on one bridge or on all. */
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_link.h"
#include "ctl/show/ctl_view.h"

static void
print_counts(const json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "backlogs")) {
        const char *bridge = ctl_text(item, "bridge");
        ctl_print_line("%s%slink %s, rule %s: publications discarded: %" JSON_INTEGER_FORMAT,
            bridge, bridge[0] == '\0' ? "" : ": ", ctl_text(item, "link"), ctl_text(item, "rule"),
            ctl_integer(item, "discarded"));
    }
}

static json_t *
describe_request(const struct ctl *ctl)
{
    char author[128];
    ctl_write_author(author, sizeof(author));
    return json_pack("{s:s*,s:s}", "author", author, "rule", ctl_option(ctl, "rule"));
}

static int
discard(struct ctl *ctl, void *owner)
{
    const struct ctl_cell path = ctl_cell("/v1/links/%s/discard", ctl->argument);
    (void)owner;
    json_t *backlogs = json_array();
    if (ctl->bridges == NULL) {
        (void)json_array_append_new(backlogs, ctl_post(ctl, path.text, describe_request(ctl)));
    }
    for (size_t i = 0; i < json_array_size(ctl->bridges); i++) {
        json_t *bridge = json_array_get(ctl->bridges, i);
        json_t *answer = ctl_siblings_post(ctl, bridge, path.text, describe_request(ctl));
        (void)json_object_set(answer, "bridge", ctl_at(bridge, "bridge"));
        (void)json_array_append_new(backlogs, answer);
    }
    if (json_array_size(backlogs) == 0) {
        json_decref(backlogs);
        return APP_FAILED;
    }
    return ctl_present(ctl, json_pack("{s:o}", "backlogs", backlogs), NULL, print_counts);
}

int
ctl_link_discard(struct ctl *ctl)
{
    const char *name = ctl_link_read_name(ctl);
    if (name == NULL) {
        return ctl->exit_code;
    }
    if (ctl_option(ctl, "rule") == NULL) {
        return options_fault(&ctl->line, "--rule is missing; mpregctl topics lists the backlogs");
    }
    return ctl_siblings_show(ctl, discard, NULL);
}
