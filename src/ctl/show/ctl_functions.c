/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_functions.c - `mpregctl functions`: what passes over links, and what does not and why.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/reason.h"
#include "ctl/common/ctl_explanation.h"
#include "ctl/show/ctl_view.h"

/* Why it is where it is: nothing when it is where the rule wants it, and the only one. */
static void
explain(const json_t *function, size_t bridge_count, char *text, size_t size)
{
    const char *reason = ctl_text(function, "reason");
    const char *words = ctl_text(function, "text");
    const json_t *left = ctl_at(function, "damped_seconds_left");
    const char *closed = ctl_text(function, "link_closed");
    if (closed[0] != '\0') {
        (void)snprintf(text, size, "nothing is exported, because the link is %s", closed);
    } else if (json_is_number(left)) {
        (void)snprintf(
            text, size, "%s for %s: %s", reason, ctl_duration(json_number_value(left)).text, words);
    } else if (reason[0] != '\0') {
        (void)snprintf(text, size, "%s%s%s", reason, words[0] == '\0' ? "" : ": ", words);
    } else {
        const char *caveat = ctl_text(function, "caveat");
        ctl_choice_write(function, bridge_count, text, size);
        size_t used = strlen(text);
        (void)snprintf(
            &text[used], size - used, "%s%s", used > 0 && caveat[0] != '\0' ? "; " : "", caveat);
        CTL_EACH (other, ctl_at(function, "other_rules")) {
            used = strlen(text);
            (void)snprintf(&text[used], size - used, "%sother providers as %s by rule %s",
                used > 0 ? "; " : "", ctl_text(other, "name"), ctl_text(other, "rule"));
        }
    }
}

static int
compare_resources(const json_t *first, const json_t *second)
{
    const json_t *a = ctl_at(first, "resources");
    const json_t *b = ctl_at(second, "resources");
    int order =
        (json_array_size(a) > json_array_size(b)) - (json_array_size(a) < json_array_size(b));
    for (size_t i = 0; order == 0 && i < json_array_size(a); i++) {
        const char *of_a = json_string_value(json_array_get(a, i));
        const char *of_b = json_string_value(json_array_get(b, i));
        order = strcmp(of_a == NULL ? "" : of_a, of_b == NULL ? "" : of_b);
    }
    return order;
}

/* An order that does not change from call to call. One function from several bridges of a partner compares as equal. */
static int
compare(const void *a, const void *b)
{
    static const char *const keys[] = { "side", "name", "version", "node", "function_id",
        "source_name", "origin", "rule", "reason" };
    const json_t *const *first = a;
    const json_t *const *second = b;
    int order = span_compare(ctl_link_name(*first, "link"), ctl_link_name(*second, "link"));
    for (size_t i = 0; order == 0 && i < COUNT_OF(keys); i++) {
        order = strcmp(ctl_text(*first, keys[i]), ctl_text(*second, keys[i]));
    }
    return order != 0 ? order : compare_resources(*first, *second);
}

/* The entries of one function, one for each bridge of the partner that has announced it. */
struct group {
    const json_t *best; /* the chosen import, or else the healthiest one */
    size_t count;
    size_t fresh_count; /* of accepted imports that are not stale */
};

static int
rank_of(const json_t *function)
{
    return 4 * ctl_is(function, "offer", "standby") + 2 * ctl_flag(function, "stale") +
           ctl_flag(function, "doubted");
}

/* `sorted` ends with NULL. */
static struct group
first_group(const json_t *const *sorted)
{
    struct group group = { .best = sorted[0] };
    for (; sorted[group.count] != NULL && compare(sorted, &sorted[group.count]) == 0;
         group.count++) {
        const json_t *function = sorted[group.count];
        group.best = rank_of(function) < rank_of(group.best) ? function : group.best;
        group.fresh_count += ctl_is(function, "side", "imported") && !ctl_flag(function, "stale");
    }
    return group;
}

static void
add_of_bridge(struct ctl_table *table, const struct group *group)
{
    const json_t *function = group->best;
    struct span name = ctl_link_name(function, "link");
    /* --link or --limit has left out the partner's chosen import, so the row is that of one session. */
    if (ctl_is(function, "offer", "standby") &&
        span_equal(name, ctl_link_name(function, "chosen_link"))) {
        name = span_from_text(ctl_text(function, "link"));
    }
    char why[512];
    struct reason link;
    reason_set(&link, "%.*s", (int)name.size, (const char *)name.data);
    explain(function, group->count, why, sizeof(why));
    if (group->fresh_count > 1) {
        size_t used = strlen(why);
        (void)snprintf(&why[used], sizeof(why) - used, "%s%zu bridges", used > 0 ? "; " : "",
            group->fresh_count);
    }
    CTL_ROW(table, link.text,
        ctl_text(function, "link_closed")[0] != '\0' ? "withheld" : ctl_text(function, "side"),
        ctl_text(function, "name"), ctl_text(function, "version"),
        ctl_text(function, "source_name"), ctl_text(function, "origin"), ctl_text(function, "rule"),
        why);
}

static void
add_of_node(struct ctl_table *table, const json_t *function)
{
    CTL_ROW(table, ctl_text(function, "side"), ctl_text(function, "name"),
        ctl_text(function, "version"), ctl_text(function, "node"));
}

static void
print_table(const json_t *answer)
{
    static const char *const heads[] = { "LINK", "SIDE", "FUNCTION", "VERSION", "WAS", "ORIGIN",
        "RULE", "WHY" };
    static const uint8_t ranks[] = { 0, 0, 0, 0, 4, 5, 0, 0 };
    static const char *const node_heads[] = { "SIDE", "FUNCTION", "VERSION", "NODE" };
    struct ctl_table table;
    const json_t *list = ctl_at(answer, "functions");
    bool is_node = ctl_at(json_array_get(list, 0), "node") != NULL;
    const json_t **sorted = ctl_sorted(list, compare);
    ctl_table_init(
        &table, is_node ? node_heads : heads, is_node ? COUNT_OF(node_heads) : COUNT_OF(heads));
    table.ranks = is_node ? NULL : ranks;
    size_t listed = 0;
    while (sorted != NULL && listed < json_array_size(list)) {
        if (is_node) {
            add_of_node(&table, sorted[listed++]);
        } else {
            const struct group group = first_group(&sorted[listed]);
            add_of_bridge(&table, &group);
            listed += group.count;
        }
    }
    ctl_table_print(&table, stdout);
    free(sorted);
    ctl_table_destroy(&table);
    ctl_print_skipped(answer);
}

static int
show(struct ctl *ctl, void *owner)
{
    (void)owner;
    const char *const arguments[][2] = { { "link", ctl_option(ctl, "link") },
        { "side", ctl_option(ctl, "side") }, { "limit", ctl_option(ctl, "limit") },
        { "search", ctl_option(ctl, "search") } };
    json_t *answer = ctl_get_query(
        ctl, "/v1/functions", arguments, COUNT_OF(arguments), 1024, "the options are too long");
    json_int_t hidden =
        ctl_integer(answer, "total") - (json_int_t)json_array_size(ctl_at(answer, "functions"));
    /* With --all, "total" is that of the first bridge. */
    const struct ctl_cell more =
        ctl->all
            ? ctl_cell("more are left out; see --link, --side and --limit")
            : ctl_cell("%" JSON_INTEGER_FORMAT " more; see --link, --side and --limit", hidden);
    if (hidden > 0) {
        (void)json_object_set_new(answer, "more", json_true());
    }
    return ctl_present_part(ctl, answer, "functions", print_table, more.text);
}

int
ctl_functions(struct ctl *ctl)
{
    return ctl_read(ctl, NULL, NULL) ? ctl_show(ctl, show, NULL) : ctl->exit_code;
}
