/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_silence.c - `mpregctl silence`: lists, adds and ends the silences of a federation. */
#include <stdio.h>

#include "core/wire/pubsub.h"
#include "ctl/common/ctl_local.h"
#include "ctl/show/ctl_stability.h"
#include "ctl/show/ctl_view.h"

static void
print_list(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "ID", "id", 0 }, { "KIND", "kind", 0 },
        { "NAME", "name", 0 }, { "UNTIL", "until", 0 }, { "AUTHOR", "author", 1 },
        { "COMMENT", "comment", 0 }, { NULL, NULL, 0 } };
    const json_t *silences = ctl_at(answer, "silences");
    if (json_array_size(silences) == 0) {
        (void)puts("no silence");
    } else {
        ctl_print_rows(silences, columns, false);
    }
}

static void
print_added(const json_t *answer)
{
    ctl_print_line("%s %s is silenced until %s", ctl_text(answer, "silence.kind"),
        ctl_text(answer, "silence.name"), ctl_text(answer, "silence.until"));
    ctl_print_line("to end it sooner: mpregctl silence --end %s", ctl_text(answer, "silence.id"));
}

static void
print_ended(const json_t *answer)
{
    ctl_print_line("the silence of %s %s has ended", ctl_text(answer, "silence.kind"),
        ctl_text(answer, "silence.name"));
}

/* A sibling that has never had a silence needs no word of its end. */
static bool
has_change(const json_t *bridge, const char *id, bool is_end)
{
    const json_t *silence = json_object_get(ctl_at(bridge, "silences"), id);
    return silence == NULL ? is_end : !is_end || json_is_true(ctl_at(silence, "ended"));
}

/* A fresh round of the siblings passes the change on. false: one of them lacks it, which is reported. */
static bool
pass_on(const struct ctl *ctl, const json_t *silence, bool is_end)
{
    const char *id = ctl_text(silence, "id");
    json_t *answer = ctl_get(ctl, "/v1/siblings", "fresh=1");
    bool is_complete = answer != NULL;
    CTL_EACH (bridge, ctl_at(answer, "bridges")) {
        if (ctl_at(bridge, "error") != NULL) {
            ctl_warn(ctl, "sibling %s cannot be asked, and learns of this when it can be again: %s",
                ctl_text(bridge, "bridge"), ctl_text(bridge, "error"));
        } else if (!has_change(bridge, id, is_end)) {
            ctl_warn(ctl,
                "sibling %s has not taken this: it has too many silences, or its clock differs",
                ctl_text(bridge, "bridge"));
        } else {
            continue;
        }
        is_complete = false;
    }
    json_decref(answer);
    return is_complete;
}

static bool
has_item(const json_t *answer, const char *list, const char *key, const char *name)
{
    CTL_EACH (item, ctl_at(answer, list)) {
        if (strcmp(ctl_text(item, key), name) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether one of the rows is of this function. `name` may confine it to a link, as LINK:DIRECTION:NAME. */
static bool
has_function(const json_t *rows, const char *name)
{
    CTL_EACH (row, rows) {
        const struct ctl_path on_link = ctl_path("%s:%s:%s", ctl_text(row, "link"),
            ctl_text(row, "direction"), ctl_text(row, "function"));
        if (ctl_is(row, "function", name) || strcmp(on_link.text, name) == 0) {
            return true;
        }
    }
    return false;
}

/* A lost function gets no calls, so only the stability record still has it. */
static bool
was_pruned(const struct ctl *ctl, const char *name)
{
    const char *direction = strstr(name, ":export:");
    direction = direction != NULL ? direction : strstr(name, ":import:");
    json_t *prunes = ctl_stability_find_prunes(
        ctl, direction != NULL ? direction + strlen(":export:") : name, NULL, NULL);
    bool is_found = has_function(prunes, name);
    json_decref(prunes);
    return is_found;
}

/* The name may be that of a function or bridge that is yet to come, so an unknown one is no error. */
static void
warn_of_unknown(const struct ctl *ctl, const char *function, const char *bridge)
{
    json_t *answer = function != NULL ? ctl_get(ctl, "/v1/ledger", "limit=1000")
                     : bridge != NULL ? ctl_get(ctl, "/v1/siblings", NULL)
                                      : NULL;
    if (answer != NULL && bridge != NULL && !has_item(answer, "bridges", "bridge", bridge)) {
        ctl_warn(
            ctl, "no bridge of this federation is named %s now; see mpregctl links --all", bridge);
    } else if (answer != NULL && function != NULL &&
               json_array_size(ctl_at(answer, "functions")) < 1000 &&
               !has_function(ctl_at(answer, "functions"), function) && !was_pruned(ctl, function)) {
        ctl_warn(ctl,
            "no function named %s has been called lately; mpregctl usage --recent lists "
            "the names that functions have in our cluster",
            function);
    }
    json_decref(answer);
}

/* Whether one of the recent `topics` has a name under `key` that matches. */
static bool
has_topic(const json_t *topics, const char *key, const char *pattern)
{
    CTL_EACH (seen, topics) {
        if (pubsub_topic_matches(
                span_from_text(pattern), span_from_text(ctl_text(seen, key)), false)) {
            return true;
        }
    }
    return false;
}

/* A sibling may carry the topic, so one that this bridge has not seen is no error. */
static void
warn_of_unknown_topic(const struct ctl *ctl, const char *pattern)
{
    json_t *answer = ctl_get(ctl, "/v1/topics", NULL);
    bool is_known = answer == NULL;
    CTL_EACH (link, ctl_at(answer, "links")) {
        is_known = is_known || has_topic(ctl_at(link, "export.topics"), "topic", pattern) ||
                   has_topic(ctl_at(link, "import.topics"), "as", pattern);
    }
    if (!is_known) {
        ctl_warn(ctl,
            "this bridge has carried no topic named %s lately; a silence takes the names that "
            "topics have in our cluster",
            pattern);
    }
    json_decref(answer);
}

/* Takes `body`. */
static int
change(const struct ctl *ctl, const char *path, json_t *body, void (*print)(const json_t *answer))
{
    char author[256];
    ctl_write_author(author, sizeof(author));
    (void)json_object_set_new(body, "author", json_string(author));
    bool is_end = ctl_at(body, "id") != NULL;
    json_t *answer = ctl_post(ctl, path, body);
    bool is_complete = answer == NULL || pass_on(ctl, ctl_at(answer, "silence"), is_end);
    int code = ctl_present(ctl, answer, NULL, print);
    return code == APP_OK && !is_complete ? APP_DIFFERENT : code;
}

int
ctl_silence(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    const char *link = ctl_option(ctl, "link");
    const char *function = ctl_option(ctl, "function");
    const char *topic = ctl_option(ctl, "topic");
    const char *bridge = ctl_option(ctl, "bridge");
    const char *duration = ctl_option(ctl, "for");
    const char *comment = ctl_option(ctl, "comment");
    const char *id = ctl_option(ctl, "end");
    int subject_count = (link != NULL) + (function != NULL) + (topic != NULL) + (bridge != NULL);
    if (subject_count == 0 && duration == NULL && comment == NULL) {
        return id == NULL
                   ? ctl_present(ctl, ctl_get(ctl, "/v1/silences", NULL), "silences", print_list)
                   : change(ctl, "/v1/silences/end", json_pack("{s:s}", "id", id), print_ended);
    }
    if (subject_count != 1 || duration == NULL || id != NULL) {
        return options_fault(&ctl->line,
            "give --for with one of --link, --function, --topic and --bridge; or only --end");
    }
    uint64_t duration_ns = 0;
    enum value_result result = value_read_duration(duration, &duration_ns);
    if (result != VALUE_OK) {
        return ctl_value_fault(&ctl->line, VALUE_DURATION, result, duration);
    }
    json_t *body = json_pack("{s:s?,s:s?,s:s?,s:s?,s:f,s:s?}", "link", link, "function", function,
        "topic", topic, "bridge", bridge, "seconds", (double)duration_ns / 1e9, "comment", comment);
    int code = change(ctl, "/v1/silences/add", body, print_added);
    if (code == APP_OK && topic != NULL) {
        warn_of_unknown_topic(ctl, topic);
    } else if (code == APP_OK) {
        warn_of_unknown(ctl, function, bridge);
    }
    return code;
}
