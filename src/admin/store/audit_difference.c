/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_difference.c - a line diff in bounded time: after a mismatch, it continues at the nearest pair of equal lines within a
 * window. The result is correct but not always the shortest.
 */
#include "admin/store/audit.h"

#include "admin/common/admin_json.h"
#include "base/printable.h"
#include "base/reason.h"

#define WINDOW        48u
#define LINE_SIZE_MAX 400u

static bool
is_full(const json_t *lines)
{
    return lines == NULL || json_array_size(lines) > AUDIT_LINES_MAX;
}

static void
add_line(json_t *lines, const char *mark, struct span text)
{
    struct reason line;
    reason_set(&line, "%s%.*s%s", mark, SPAN_ARGS(printable_cut(text, LINE_SIZE_MAX)),
        text.size > LINE_SIZE_MAX ? "..." : "");
    if (json_array_size(lines) == AUDIT_LINES_MAX) {
        reason_set(&line, "(the rest is left out)");
    }
    if (!is_full(lines)) {
        (void)json_array_append_new(lines, admin_string(line.text));
    }
}

static size_t
peek_lines(struct span text, struct span *lines, size_t count_max)
{
    size_t count = 0;
    while (count < count_max && text.size > 0) {
        lines[count++] = span_take_until(&text, '\n');
    }
    return count;
}

/* How many lines of each text to skip. false: the windows have no line in common. */
static bool
find_common(struct span before, struct span after, size_t window, size_t *removed, size_t *added)
{
    struct span old[WINDOW];
    struct span fresh[WINDOW];
    size_t old_count = peek_lines(before, old, window);
    size_t fresh_count = peek_lines(after, fresh, window);
    *removed = old_count;
    *added = fresh_count;
    for (size_t i = 0; i < old_count; i++) {
        for (size_t j = 0; j < fresh_count && i + j < *removed + *added; j++) {
            if (span_equal(old[i], fresh[j])) {
                *removed = i;
                *added = j;
            }
        }
    }
    return *removed < old_count;
}

void
audit_difference_of_texts(json_t *lines, struct span before, struct span after)
{
    while ((before.size > 0 || after.size > 0) && !is_full(lines)) {
        size_t removed = 0;
        size_t added = 0;
        bool found = find_common(before, after, 1, &removed, &added) ||
                     find_common(before, after, WINDOW, &removed, &added);
        for (size_t i = 0; i < removed; i++) {
            add_line(lines, "-", span_take_until(&before, '\n'));
        }
        for (size_t i = 0; i < added; i++) {
            add_line(lines, "+", span_take_until(&after, '\n'));
        }
        if (found) {
            (void)span_take_until(&before, '\n');
            (void)span_take_until(&after, '\n');
        }
    }
}

/* Part 0 is the file itself; its includes follow. */
static struct span
text_of(const struct policy_file *file, size_t part)
{
    if (file == NULL || part > file->loaded->included_count) {
        return SPAN("");
    }
    return yaml_doc_text(part == 0 ? file->loaded->doc : file->loaded->included[part - 1]);
}

json_t *
audit_difference_of_policies(
    json_t *lines, const struct policy_set *before, const struct policy_set *after)
{
    struct reason links = { "" };
    size_t shown = SIZE_MAX;
    struct policy_file *old = NULL;
    for (size_t i = 0; i < after->bridge->link_count; i++) {
        const char *name = after->bridge->links[i].name;
        if (policy_set_agrees(before, after, i)) {
            continue;
        }
        const struct policy_file *shown_old = old;
        (void)policy_set_find(before, after->bridge, i, &old);
        reason_add(&links, "%s%s", shown == SIZE_MAX ? "" : ",", name);
        if (shown != SIZE_MAX && old == shown_old && after->of_link[i] == after->of_link[shown]) {
            continue;
        }
        shown = i;
        add_line(lines, "policy of link ", span_from_text(name));
        for (size_t part = 0; part <= POLICY_YAML_INCLUDES_MAX; part++) {
            audit_difference_of_texts(lines, text_of(old, part), text_of(after->of_link[i], part));
        }
    }
    return shown == SIZE_MAX ? NULL : admin_string(links.text);
}

static void
add_value(json_t *lines, const char *mark, const char *key, const char *value, const char *note)
{
    struct reason line;
    if (value != NULL) {
        reason_set(&line, "%s: %s%s", key, value, note);
        add_line(lines, mark, span_from_text(line.text));
    }
}

void
audit_difference_of_keys(json_t *lines, const struct config_changes *changes)
{
    for (size_t i = 0; i < changes->count; i++) {
        const struct config_change *change = &changes->items[i];
        add_value(lines, "-", change->key, change->before, "");
        add_value(lines, "+", change->key, change->after,
            change->on_reload == YAML_RESTART ? " (needs a restart)" : "");
    }
}
