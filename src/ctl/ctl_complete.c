/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_complete.c - `mpregctl complete`: names that the running bridge knows, for shells that complete a line.
 *
 * Nobody has asked for an answer: whatever goes wrong, it is silent, and soon over.
 */
#include <stdlib.h>
#include <string.h>

#include "ctl/common/ctl_http.h"

#define TIMEOUT_MS 1000L

struct question {
    const char *what;
    const char *page;
    const char *query;
    const char *list;
    const char *first; /* the key of the name; the next one when this is empty */
    const char *second;
};

/* Names of far functions come from strangers, and end on a command line: only what means nothing to a shell. */
static bool
is_harmless(const char *name)
{
    static const char harmless[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:/@+-";
    return name[0] != '\0' && name[0] != '-' && name[strspn(name, harmless)] == '\0';
}

static int
compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Sorted, each once. */
static void
print_names(const json_t *list, const struct question *question)
{
    size_t count = 0;
    size_t index = 0;
    const json_t *item = NULL;
    const char **names = calloc(json_array_size(list) + 1, sizeof(*names));
    if (names == NULL) {
        return;
    }
    json_array_foreach(list, index, item)
    {
        const char *name = ctl_text(item, question->first);
        name = name[0] == '\0' ? ctl_text(item, question->second) : name;
        if (is_harmless(name)) {
            names[count++] = name;
        }
    }
    qsort(names, count, sizeof(*names), compare);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(names[i], names[i - 1]) != 0) {
            (void)puts(names[i]);
        }
    }
    free(names);
}

static int
complete(void *ctl, const struct options *line)
{
    /* A function of the own cluster by its name there. */
    static const struct question questions[] = {
        { "links", "/v1/links", NULL, "links", "name", "name" },
        { "functions", "/v1/functions", "limit=2000", "functions", "source_name", "name" },
        { "rules", "/v1/policy/stats", NULL, "rules", "rule", "rule" },
    };
    for (size_t i = 0; i < COUNT_OF(questions); i++) {
        const struct question *question = &questions[i];
        if (strcmp(question->what, line->value) == 0) {
            json_t *answer = ctl_get(ctl, question->page, question->query);
            print_names(ctl_at(answer, question->list), question);
            json_decref(answer);
        }
    }
    return APP_OK;
}

int
ctl_complete(struct ctl *ctl)
{
    ctl->quiet = true;
    ctl->timeout_ms = TIMEOUT_MS;
    (void)ctl_read(ctl, complete, ctl);
    return APP_OK;
}
