/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_differences.c - one sorted list of what all links differ in, written in two ways. */
#include "ctl/policy/ctl_policy_differences.h"

#include <stdlib.h>
#include <string.h>

#include "base/printable.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_table.h"
#include "ctl/show/ctl_view.h"

/* The bridge's word, ours in JSON, and ours in tables; in the order in which they are shown. */
static const struct kind {
    const char *name;
    const char *key;
    const char *word;
    const char *count; /* its path in a link */
} kinds[] = {
    { "appear", "appear", "appears", "counts.appear" },
    { "vanish", "vanish", "vanishes", "counts.vanish" },
    { "rename", "change", "renamed", "counts.rename" },
    { "alter", "alter", "altered", "counts.alter" },
};

struct item {
    const char *link;
    size_t kind; /* an index of `kinds` */
    const json_t *difference;
};

struct items {
    struct item *list;
    size_t count;
};

/* COUNT_OF(kinds): a word that a newer bridge uses. */
static size_t
find_kind(const char *name)
{
    size_t kind = 0;
    while (kind < COUNT_OF(kinds) && strcmp(kinds[kind].name, name) != 0) {
        kind++;
    }
    return kind;
}

static int
compare_member(const struct item *first, const struct item *second, const char *key)
{
    return strcmp(ctl_text(first->difference, key), ctl_text(second->difference, key));
}

static int
compare(const void *a, const void *b)
{
    const struct item *first = a;
    const struct item *second = b;
    int order = strcmp(first->link, second->link);
    order = order != 0 ? order : compare_member(first, second, "section");
    order = order != 0 ? order : compare_member(first, second, "direction");
    order = order != 0 ? order : (first->kind > second->kind) - (first->kind < second->kind);
    order = order != 0 ? order : compare_member(first, second, "function");
    return order != 0 ? order : compare_member(first, second, "version");
}

/* .list, for free(), borrows from `answer`; NULL: there are none, or no memory. */
static struct items
collect(const json_t *answer)
{
    struct items items = { .count = 0 };
    const json_t *links = ctl_at(answer, "links");
    size_t room = 0;
    CTL_EACH (link, links) {
        room += json_array_size(ctl_at(link, "differences"));
    }
    items.list = room == 0 ? NULL : calloc(room, sizeof(*items.list));
    if (items.list == NULL) {
        return items;
    }
    CTL_EACH (link, links) {
        CTL_EACH (difference, ctl_at(link, "differences")) {
            size_t kind = find_kind(ctl_text(difference, "kind"));
            if (kind < COUNT_OF(kinds)) {
                items.list[items.count++] =
                    (struct item){ ctl_text(link, "link"), kind, difference };
            }
        }
    }
    qsort(items.list, items.count, sizeof(*items.list), compare);
    return items;
}

/* A number of each link, over all links. */
static json_int_t
sum(const json_t *answer, const char *path)
{
    json_int_t total = 0;
    CTL_EACH (link, ctl_at(answer, "links")) {
        total += ctl_integer(link, path);
    }
    return total;
}

static json_int_t
count_all(const json_t *answer)
{
    json_int_t total = 0;
    for (size_t kind = 0; kind < COUNT_OF(kinds); kind++) {
        total += sum(answer, kinds[kind].count);
    }
    return total;
}

bool
ctl_policy_differences_any(const json_t *answer)
{
    return count_all(answer) > 0 || json_array_size(ctl_at(answer, "keys")) > 0;
}

static void
swap_members(json_t *object, const char *a, const char *b)
{
    json_t *first = json_incref(json_object_get(object, a));
    (void)json_object_set(object, a, json_object_get(object, b));
    (void)json_object_set_new(object, b, first);
}

static void
reverse_items(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);
        bool appears = ctl_is(item, "kind", "appear");
        swap_members(item, "before", "after");
        swap_members(item, "rule_before", "rule_after");
        if (appears || ctl_is(item, "kind", "vanish")) {
            (void)json_object_set_new(item, "kind", json_string(appears ? "vanish" : "appear"));
        }
    }
}

void
ctl_policy_differences_reverse(json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "keys")) {
        reverse_items(ctl_at(item, "changes"));
    }
    CTL_EACH (item, ctl_at(answer, "links")) {
        json_t *counts = ctl_at(item, "counts");
        json_int_t gained = ctl_integer(counts, "appear") - ctl_integer(counts, "vanish");
        CTL_EACH (difference, ctl_at(item, "differences")) {
            const char *kind = ctl_at(difference, "at") == NULL ? "" : ctl_text(difference, "kind");
            gained += (strcmp(kind, "vanish") == 0) - (strcmp(kind, "appear") == 0);
        }
        (void)json_integer_set(ctl_at(item, "accepted"), ctl_integer(item, "accepted") + gained);
        swap_members(counts, "appear", "vanish");
        reverse_items(ctl_at(item, "differences"));
    }
}

/* ---- JSON ---- */

static json_t *
describe(const struct item *item)
{
    static const char *const keys[] = { "direction", "function", "before", "after", "rule_before",
        "rule_after" };
    json_t *json = json_pack("{s:s}", "link", item->link);
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        json_t *value = ctl_at(item->difference, keys[i]);
        (void)json_object_set_new(json, keys[i], value == NULL ? json_null() : json_incref(value));
    }
    (void)json_object_set(json, "version", ctl_at(item->difference, "version"));
    (void)json_object_set(json, "section", ctl_at(item->difference, "section"));
    (void)json_object_set(json, "at", ctl_at(item->difference, "at"));
    return json;
}

json_t *
ctl_policy_differences_json(const json_t *answer)
{
    struct items items = collect(answer);
    json_t *json = json_object();
    json_t *counts = json_object();
    for (size_t kind = 0; kind < COUNT_OF(kinds); kind++) {
        json_t *list = json_array();
        for (size_t i = 0; i < items.count; i++) {
            if (items.list[i].kind == kind) {
                (void)json_array_append_new(list, describe(&items.list[i]));
            }
        }
        (void)json_object_set_new(json, kinds[kind].key, list);
        (void)json_object_set_new(
            counts, kinds[kind].key, json_integer(sum(answer, kinds[kind].count)));
    }
    (void)json_object_set_new(json, "counts", counts);
    (void)json_object_set_new(json, "compared", json_integer(sum(answer, "compared")));
    (void)json_object_set_new(json, "accepted", json_integer(sum(answer, "accepted")));
    (void)json_object_set(json, "keys", ctl_at(answer, "keys"));
    free(items.list);
    return json;
}

/* ---- The table ---- */

static void
print_table(const struct items *items, FILE *out)
{
    static const char *const heads[] = { "LINK", "DIRECTION", "CHANGE", "FUNCTION", "BEFORE",
        "AFTER", "RULE BEFORE", "RULE AFTER", "VERSION" };
    static const uint8_t ranks[COUNT_OF(heads)] = { 0, 0, 0, 0, 0, 0, 2, 1, 0 };
    struct ctl_table table;
    /* Scripts rely on the released columns, so only a terminal gets the last one. */
    ctl_table_init(&table, heads, COUNT_OF(heads) - !ctl_screen_of(out).is_terminal);
    table.ranks = ranks;
    for (size_t i = 0; i < items->count; i++) {
        const struct item *item = &items->list[i];
        const json_t *difference = item->difference;
        const char *at = ctl_text(difference, "at");
        const struct ctl_cell change =
            ctl_cell("%s%s%s", kinds[item->kind].word, at[0] == '\0' ? "" : " at ", at);
        const char *section = ctl_text(difference, "section");
        const struct ctl_cell side = ctl_cell(
            "%s%s%s", section, section[0] == '\0' ? "" : ".", ctl_text(difference, "direction"));
        CTL_ROW(&table, item->link, side.text, change.text, ctl_text(difference, "function"),
            ctl_text(difference, "before"), ctl_text(difference, "after"),
            ctl_text(difference, "rule_before"), ctl_text(difference, "rule_after"),
            ctl_text(difference, "version"));
    }
    ctl_table_print(&table, out);
    ctl_table_destroy(&table);
}

/* As in a diff, so that long values are not cut to fit a table. */
static void
print_keys(const json_t *group, FILE *out)
{
    static const char *const sides[][2] = { { "\n- ", "before" }, { "\n+ ", "after" } };
    struct buf text = ctl_buf(SIZE_MAX);
    CTL_EACH (item, ctl_at(group, "links")) {
        buf_add_text(&text, text.size == 0 ? "policy of link " : ", ");
        printable_add(&text, span_from(json_string_value(item), json_string_length(item)), 0);
    }
    CTL_EACH (item, ctl_at(group, "changes")) {
        for (size_t i = 0; i < COUNT_OF(sides); i++) {
            if (json_is_string(ctl_at(item, sides[i][1]))) {
                buf_add_text(&text, sides[i][0]);
                printable_add(&text, span_from_text(ctl_text(item, "key")), 0);
                buf_add_text(&text, ": ");
                printable_add(&text, span_from_text(ctl_text(item, sides[i][1])), 0);
            }
        }
    }
    (void)fprintf(out, "%.*s\n%s", SPAN_ARGS(buf_span(&text)),
        ctl_flag(group, "more") ? "... and more keys\n" : "");
    buf_destroy(&text);
}

static void
print_discards(const json_t *item, FILE *out)
{
    (void)fprintf(out,
        "link %s: the backlog of rule %s, with %" JSON_INTEGER_FORMAT " publications, loses",
        ctl_text(item, "link"), ctl_text(item, "rule"), ctl_integer(item, "waiting"));
    if (ctl_integer(item, "discarded") > 0) {
        (void)fprintf(out, " %" JSON_INTEGER_FORMAT " of its oldest %" JSON_INTEGER_FORMAT "%s",
            ctl_integer(item, "discarded"), ctl_integer(item, "examined"),
            ctl_integer(item, "excess_bytes") > 0 ? ", and" : "");
    }
    if (ctl_integer(item, "excess_bytes") > 0) {
        (void)fprintf(out, " its oldest %s to keep.size", ctl_size(item, "excess_bytes").text);
    }
    (void)fputc('\n', out);
}

void
ctl_policy_differences_print(const json_t *answer, FILE *out)
{
    struct items items = collect(answer);
    json_int_t hidden = count_all(answer) - (json_int_t)items.count;
    CTL_EACH (group, ctl_at(answer, "keys")) {
        print_keys(group, out);
    }
    if (items.count > 0) {
        print_table(&items, out);
    }
    if (hidden > 0) {
        (void)fprintf(
            out, "... and %" JSON_INTEGER_FORMAT " more, which the bridge does not list\n", hidden);
    }
    CTL_EACH (item, ctl_at(answer, "discards")) {
        print_discards(item, out);
    }
    if (ctl_flag(answer, "needs_force")) {
        (void)fputs(CTL_POLICY_NEEDS_FORCE, out);
    }
    if (ctl_policy_differences_any(answer)) {
        for (size_t kind = 0; kind < COUNT_OF(kinds); kind++) {
            (void)fprintf(out, "%s%s %" JSON_INTEGER_FORMAT, kind == 0 ? "" : ", ", kinds[kind].key,
                sum(answer, kinds[kind].count));
        }
    } else {
        (void)fputs("no differences", out);
    }
    /* A reload does not compare a link whose policy is unchanged, so zeros would be false. */
    if (json_array_size(ctl_at(answer, "links")) > 0) {
        (void)fprintf(out,
            "; %" JSON_INTEGER_FORMAT " %s compared, %" JSON_INTEGER_FORMAT " pass today",
            sum(answer, "compared"),
            sum(answer, "compared_in_sections") > 0 ? "names" : "functions",
            sum(answer, "accepted"));
    }
    (void)fputc('\n', out);
    free(items.list);
}
