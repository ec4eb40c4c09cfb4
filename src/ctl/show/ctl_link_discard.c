/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link_discard.c - `mpregctl link discard`: drop the backlog of a rule with `keep`, on one bridge or on all. */
#include "core/session_id.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_link.h"
#include "ctl/show/ctl_view.h"

static void
print_count(const char *bridge, const json_t *item)
{
    ctl_print_line("%s%slink %s, rule %s: publications discarded: %" JSON_INTEGER_FORMAT, bridge,
        bridge[0] == '\0' ? "" : ": ", ctl_text(item, "link"), ctl_text(item, "rule"),
        ctl_integer(item, "discarded"));
}

static void
print_own_count(const json_t *answer)
{
    print_count("", json_array_get(ctl_at(answer, "backlogs"), 0));
}

static void
print_counts(const json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "backlogs")) {
        print_count(ctl_text(item, "bridge"), item);
    }
}

static json_t *
describe_request(const struct ctl *ctl)
{
    char author[128];
    ctl_write_author(author, sizeof(author));
    return json_pack("{s:s*,s:s}", "author", author, "rule", ctl_option(ctl, "rule"));
}

static json_int_t
count_waiting(const json_t *topics, struct span link_name, const char *rule)
{
    CTL_EACH (link, ctl_at(topics, "links")) {
        CTL_EACH (backlog, ctl_at(link, "streams.backlogs")) {
            if (span_equal(ctl_link_name(link, "name"), link_name) &&
                ctl_is(backlog, "rule", rule)) {
                return ctl_integer(backlog, "waiting");
            }
        }
    }
    return 0;
}

/* Each sibling has its own copy of a backlog, so a discard on one bridge holds nothing back. */
static void
warn_of_copies(const struct ctl *ctl)
{
    const struct span name = session_name_link(span_from_text(ctl->argument));
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *bridges = ctl_siblings_list(&quiet);
    for (size_t i = 1; i < json_array_size(bridges); i++) {
        json_t *sibling = json_array_get(bridges, i);
        json_t *topics = ctl_siblings_get(&quiet, sibling, "/v1/topics", NULL);
        json_int_t waiting = count_waiting(topics, name, ctl_option(ctl, "rule"));
        if (topics == NULL) {
            ctl_warn(ctl, "sibling %s cannot be asked, and may still have this backlog",
                ctl_text(sibling, "bridge"));
        } else if (waiting > 0) {
            ctl_warn(ctl,
                "sibling %s can still send %" JSON_INTEGER_FORMAT
                " publications of this rule; repeat the command with --all",
                ctl_text(sibling, "bridge"), waiting);
        }
        json_decref(topics);
    }
    json_decref(bridges);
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
    if (ctl->bridges == NULL) {
        warn_of_copies(ctl);
    }
    return ctl_present(ctl, json_pack("{s:o}", "backlogs", backlogs), NULL,
        ctl->bridges == NULL ? print_own_count : print_counts);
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
