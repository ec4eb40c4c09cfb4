/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_records.c - options become query arguments of the same names. */
#include "ctl/show/ctl_records.h"

static int
check_word(void *owner, const struct options *line)
{
    const struct ctl *ctl = owner;
    const char *word = ctl->command->arguments[0].words;
    return line->name != NULL || (word != NULL && strcmp(word, line->value) == 0)
               ? APP_OK
               : options_fault(line, "unexpected argument '%s'", line->value);
}

bool
ctl_records_read(struct ctl *ctl, struct ctl_records_query *query)
{
    bool is_read = ctl_read(ctl, check_word, ctl);
    *query = (struct ctl_records_query){ .since = ctl_option(ctl, "since"),
        .until = ctl_option(ctl, "until"),
        .link = ctl_option(ctl, "link"),
        .limit = ctl_option(ctl, "limit"),
        .before = ctl_option(ctl, "before"),
        .hash = ctl_option(ctl, "hash"),
        .has_word = ctl->argument != NULL };
    if (is_read && query->hash != NULL && (!query->has_word || query->hash[0] == '\0')) {
        ctl->exit_code = options_fault(&ctl->line, "--hash needs a hash and the argument verify");
        return false;
    }
    return is_read;
}

json_t *
ctl_records_get(const struct ctl *ctl, const char *path, const struct ctl_records_query *query)
{
    const char *const arguments[][2] = { { "since", query->since }, { "until", query->until },
        { "link", query->link }, { "limit", query->limit }, { "before", query->before },
        { "hash", query->hash }, { "details", query->details }, { "side", query->side },
        { "view", query->view } };
    json_t *answer =
        ctl_get_query(ctl, path, arguments, COUNT_OF(arguments), 1024, "an option is too long");
    if (ctl_at(answer, "error") != NULL) {
        (void)ctl_fail(ctl, "%s", ctl_text(answer, "error"));
        json_decref(answer);
        return NULL;
    }
    return answer;
}

void
ctl_records_print_lines(const char *prefix, const json_t *lines)
{
    CTL_EACH (item, lines) {
        const char *line = json_string_value(item);
        ctl_print_line("%s%s", prefix, line == NULL ? "" : line);
    }
}
