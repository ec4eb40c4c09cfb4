/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_records.c - options become query arguments of the same names. */
#include "ctl/show/ctl_records.h"

#define GAPS_SHOWN_MAX 10u

static const char **
value_of(struct ctl_records_query *query, int code)
{
    switch (code) {
    case 'S':
        return &query->since;
    case 'l':
        return &query->link;
    case 'n':
        return &query->limit;
    case 'b':
        return &query->before;
    case 'H':
        return &query->hash;
    default:
        return NULL;
    }
}

bool
ctl_records_read(
    struct ctl *ctl, int argc, char **argv, struct ctl_records_query *query, int *exit_code)
{
    struct options line = ctl_read(ctl, argc, argv);
    const char *word = ctl->command->arguments[0].words;
    while (ctl_next_option(ctl, &line, exit_code)) {
        const char **value = value_of(query, *exit_code);
        if (value != NULL) {
            *value = line.value;
        } else if (word != NULL && strcmp(word, line.value) == 0) {
            query->has_word = true;
        } else {
            *exit_code = options_fault(&line, "unexpected argument '%s'", line.value);
            return false;
        }
    }
    if (*exit_code == OPTIONS_END && query->hash != NULL &&
        (!query->has_word || query->hash[0] == '\0')) {
        *exit_code = options_fault(&line, "--hash needs a hash and the argument verify");
    }
    return *exit_code == OPTIONS_END;
}

json_t *
ctl_records_get(const struct ctl *ctl, const char *path, const struct ctl_records_query *query)
{
    const char *const arguments[][2] = { { "since", query->since }, { "link", query->link },
        { "limit", query->limit }, { "before", query->before }, { "hash", query->hash },
        { "details", query->details }, { "side", query->side } };
    json_t *answer =
        ctl_get_query(ctl, path, arguments, COUNT_OF(arguments), 1024, "an option is too long");
    if (json_object_get(answer, "error") != NULL) {
        (void)ctl_fail(ctl, "%s", ctl_text(answer, "error"));
        json_decref(answer);
        return NULL;
    }
    return answer;
}

json_t *
ctl_records_gaps(const json_t *usage)
{
    const json_t *gaps = json_object_get(usage, "gaps");
    json_t *lines = json_array();
    for (size_t i = 0; i < json_array_size(gaps) && i < GAPS_SHOWN_MAX; i++) {
        const json_t *gap = json_array_get(gaps, i);
        (void)json_array_append_new(
            lines, json_sprintf("no record%s%s from %s to %s",
                       json_object_get(gap, "bridge") == NULL ? "" : " of ",
                       ctl_text(gap, "bridge"), ctl_text(gap, "from"), ctl_text(gap, "until")));
    }
    if (json_array_size(gaps) > GAPS_SHOWN_MAX) {
        (void)json_array_append_new(lines, json_sprintf("%zu more gaps; see mpregctl -o json usage",
                                               json_array_size(gaps) - GAPS_SHOWN_MAX));
    }
    if (json_is_true(json_object_get(usage, "more"))) {
        (void)json_array_append_new(
            lines, json_string("the functions with the fewest calls are left out"));
    }
    return lines;
}

void
ctl_records_print_lines(const char *prefix, const json_t *lines)
{
    CTL_EACH (item, lines) {
        const char *line = json_string_value(item);
        ctl_print_line("%s%s", prefix, line == NULL ? "" : line);
    }
}
