/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_event.c - see ctl_event.h. */
#include "ctl/show/ctl_event.h"

#include <stdio.h>
#include <string.h>

struct line {
    char text[4096];
};

static struct line
describe_function(const json_t *event)
{
    struct line line;
    const char *rule = ctl_text(event, "rule");
    const char *text = ctl_text(event, "text");
    const char *renamed_to = ctl_text(event, "renamed_to");
    bool pruned = json_is_number(json_object_get(event, "age_seconds"));
    (void)snprintf(line.text, sizeof(line.text), "%s %s %s %s%s%s%s%s%s%s%s",
        ctl_text(event, "link"), ctl_text(event, "direction"), ctl_text(event, "function"),
        renamed_to[0] == '\0' ? ctl_text(event, "reason") : "renamed to ", renamed_to,
        rule[0] == '\0' ? "" : " rule=", rule, pruned ? " age=" : "",
        pruned ? ctl_duration(ctl_real(event, "age_seconds")).text : "",
        text[0] == '\0' ? "" : ": ", text);
    return line;
}

static struct line
describe_link(const json_t *event)
{
    struct line line;
    const char *by = ctl_text(event, "by");
    const char *text = ctl_text(event, "text");
    bool is_up = ctl_is(event, "reason", "up");
    (void)snprintf(line.text, sizeof(line.text), "%s %s%s%s%s", ctl_text(event, "link"),
        ctl_text(event, "reason"),
        strcmp(by, "here") == 0  ? ", ended by this bridge"
        : strcmp(by, "far") == 0 ? ", ended by the partner's bridge"
                                 : "",
        text[0] == '\0' ? ""
        : is_up         ? " with "
                        : ": ",
        text);
    return line;
}

static struct line
describe_call(const json_t *event)
{
    struct line line;
    const char *rule = ctl_text(event, "rule");
    const char *function = ctl_text(event, "function");
    const char *link = ctl_text(event, "link");
    if (json_object_get(event, "calls") != NULL) {
        (void)snprintf(line.text, sizeof(line.text),
            "and %" JSON_INTEGER_FORMAT " more were refused in this second",
            ctl_integer(event, "calls"));
        return line;
    }
    (void)snprintf(line.text, sizeof(line.text),
        "%s %s %s %s (%" JSON_INTEGER_FORMAT ")%s%s took=%s: %s", link[0] == '\0' ? "-" : link,
        ctl_text(event, "direction"), function[0] == '\0' ? "-" : function,
        ctl_text(event, "reason"), ctl_integer(event, "code"),
        rule[0] == '\0' ? "" : " rule=", rule, ctl_duration(ctl_real(event, "seconds")).text,
        ctl_text(event, "text"));
    return line;
}

/* A reload, whose text is its author; a clock, whose text says all. */
static struct line
describe_other(const json_t *event)
{
    struct line line;
    const char *text = ctl_text(event, "text");
    const char *link = ctl_text(event, "link");
    bool is_reload = ctl_is(event, "kind", "reload");
    (void)snprintf(line.text, sizeof(line.text), "%s%s%s%s%s", link, link[0] == '\0' ? "" : " ",
        is_reload ? ctl_text(event, "reason") : "", is_reload && text[0] != '\0' ? " author=" : "",
        text);
    return line;
}

static struct line
describe(const json_t *event)
{
    const char *kind = ctl_text(event, "kind");
    return strcmp(kind, "link") == 0                                      ? describe_link(event)
           : strcmp(kind, "call") == 0                                    ? describe_call(event)
           : strcmp(kind, "rejected") == 0 || strcmp(kind, "pruned") == 0 ? describe_function(event)
                                                                          : describe_other(event);
}

void
ctl_event_add_row(struct ctl_table *table, const json_t *event)
{
    json_int_t similar = ctl_integer(event, "similar");
    struct ctl_cell count = ctl_cell(" x%" JSON_INTEGER_FORMAT, similar + 1);
    CTL_ROW(table, ctl_text(event, "at"),
        ctl_cell("%s%s", ctl_text(event, "kind"), similar > 0 ? count.text : "").text,
        describe(event).text);
}

void
ctl_event_print(const json_t *event)
{
    ctl_print_line(
        "%s %-8s %s", ctl_text(event, "at"), ctl_text(event, "kind"), describe(event).text);
}
