/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_events.c - `mpregctl events`: what became of functions, links, calls, policies and clocks, one by one.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/value/suggest.h"
#include "config/value/value.h"
#include "core/member/prune.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_view.h"

/* What a bridge keeps at most of functions. */
#define LIMIT_MAX     20000u
#define LIMIT_DEFAULT 100u

#define WATCH_INTERVAL_NS SEC_NS

#define QUERY_SIZE_MAX ((size_t)8 * 1024)

/* ---- The command line ---- */

static int
check_reason(const struct options *line)
{
    struct suggest suggest;
    suggest_init(&suggest, line->value);
    for (int reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
        const char *name = prune_reason_name((enum prune_reason)reason);
        suggest_offer(&suggest, name);
        if (strcmp(name, line->value) == 0) {
            return APP_OK;
        }
    }
    return options_fault(line, "%s is not a reason%s%s%s (docs/reference/metrics.md lists them)",
        value_quote(line->value).text, suggest.best == NULL ? "" : "; did you mean '",
        suggest.best == NULL ? "" : suggest.best, suggest.best == NULL ? "" : "'?");
}

static int
check_kind(const struct options *line)
{
    static const char *const kinds[] = { "rejected", "pruned", "returned", "link", "call", "reload",
        "clock" };
    if (span_is_one_of(span_from_text(line->value), kinds, COUNT_OF(kinds))) {
        return APP_OK;
    }
    return options_fault(line,
        "--kind must be rejected, pruned, returned, link, call, reload or clock, not %s",
        value_quote(line->value).text);
}

static int
take_option(void *owner, const struct options *line)
{
    uint64_t *limit = owner;
    if (options_is(line, "limit") &&
        (value_read_number(line->value, limit) != VALUE_OK || *limit == 0 || *limit > LIMIT_MAX)) {
        return options_fault(line, "--limit must be a number from 1 to %u", LIMIT_MAX);
    }
    return options_is(line, "kind")     ? check_kind(line)
           : options_is(line, "reason") ? check_reason(line)
                                        : APP_OK;
}

/* ---- Asking ---- */

static bool
has_period(const struct ctl *ctl)
{
    return ctl_option(ctl, "since") != NULL || ctl_option(ctl, "until") != NULL;
}

/* The events after number `after`. NULL: reported. */
static json_t *
ask(const struct ctl *ctl, json_int_t after, uint64_t limit)
{
    const struct ctl_cell first = ctl_cell("%" JSON_INTEGER_FORMAT, after);
    const struct ctl_cell most = ctl_cell("%" PRIu64, limit);
    const char *const arguments[][2] = { { "after", first.text }, { "limit", most.text },
        { "kind", ctl_option(ctl, "kind") }, { "reason", ctl_option(ctl, "reason") },
        { "link", ctl_option(ctl, "link") }, { "function", ctl_option(ctl, "function") },
        { "since", ctl_option(ctl, "since") }, { "until", ctl_option(ctl, "until") } };
    return ctl_get_query(ctl, "/v1/events", arguments, COUNT_OF(arguments), QUERY_SIZE_MAX,
        "the name of the link or function is too long");
}

/* ---- An event as a line for people ---- */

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
    const char *version = ctl_text(event, "version");
    const char *passed_as =
        ctl_is(event, "function", ctl_text(event, "passed_as")) ? "" : ctl_text(event, "passed_as");
    const char *party = ctl_text(event, "party");
    bool has_returned = ctl_is(event, "kind", "returned");
    const struct ctl_cell age = json_is_number(ctl_at(event, "age_seconds"))
                                    ? ctl_cell(" %s=%s", has_returned ? "away" : "age",
                                          ctl_seconds(event, "age_seconds").text)
                                    : (struct ctl_cell){ "" };
    (void)snprintf(line.text, sizeof(line.text), "%s %s %s %s%s%s%s%s%s%s%s%s%s%s%s%s",
        ctl_text(event, "link"), ctl_text(event, "direction"), ctl_text(event, "function"),
        has_returned            ? "after "
        : renamed_to[0] == '\0' ? ""
                                : "renamed to ",
        renamed_to[0] == '\0' ? ctl_text(event, "reason") : renamed_to,
        rule[0] == '\0' ? "" : " rule=", rule, age.text,
        version[0] == '\0' ? "" : " version=", version,
        passed_as[0] == '\0' ? "" : " as=", passed_as, party[0] == '\0' ? "" : " party=", party,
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
    if (ctl_at(event, "calls") != NULL) {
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
    return strcmp(kind, "link") == 0                 ? describe_link(event)
           : strcmp(kind, "call") == 0               ? describe_call(event)
           : ctl_text(event, "direction")[0] != '\0' ? describe_function(event)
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

/* ---- Telling ---- */

static void
print_event(const json_t *answer, const json_t *event, json_int_t count)
{
    const char *bridge = ctl_at(answer, "bridges") == NULL ? "" : ctl_text(event, "bridge");
    const struct ctl_cell kind =
        count > 1 ? ctl_cell("%s x%" JSON_INTEGER_FORMAT, ctl_text(event, "kind"), count)
                  : ctl_cell("%s", ctl_text(event, "kind"));
    ctl_print_wrapped(4, "%s %s%s%-8s %s", ctl_text(event, "at"), bridge,
        bridge[0] == '\0' ? "" : " ", kind.text, describe(event).text);
}

static void
print_events(const json_t *answer)
{
    CTL_EACH (item, ctl_at(answer, "events")) {
        print_event(answer, item, 1);
    }
}

/* Whether both are single calls that ended in the same way. */
static bool
are_like_calls(const json_t *a, const json_t *b)
{
    static const char *const keys[] = { "bridge", "link", "direction", "function", "reason",
        "rule" };
    bool are_like = ctl_at(a, "calls") == NULL && ctl_at(b, "calls") == NULL;
    for (size_t i = 0; are_like && i < COUNT_OF(keys); i++) {
        are_like = ctl_is(a, keys[i], ctl_text(b, keys[i]));
    }
    return are_like;
}

/* The number of calls like event `index` that follow it (step 1) or precede it (step -1), up to `most` or an event of another kind. */
static json_int_t
count_like_calls(const json_t *events, size_t index, int step, json_int_t most)
{
    const json_t *event = json_array_get(events, index);
    json_int_t count = 0;
    for (size_t i = index; count < most && ctl_is(json_array_get(events, i), "kind", "call");
         i += (size_t)step) {
        count += i != index && are_like_calls(event, json_array_get(events, i));
    }
    return count;
}

/* Between two events of other kinds, like calls get one line: the newest, with their number. */
static void
print_folded(const json_t *answer)
{
    const json_t *events = ctl_at(answer, "events");
    for (size_t i = 0; i < json_array_size(events); i++) {
        if (count_like_calls(events, i, 1, 1) == 0) {
            print_event(
                answer, json_array_get(events, i), 1 + count_like_calls(events, i, -1, LIMIT_MAX));
        }
    }
}

static int
compare_events(const void *a, const void *b)
{
    const json_t *first = *(json_t *const *)a;
    const json_t *second = *(json_t *const *)b;
    int order = strcmp(ctl_text(first, "at"), ctl_text(second, "at"));
    json_int_t distance = ctl_integer(first, "number") - ctl_integer(second, "number");
    return order != 0 ? order : (distance > 0) - (distance < 0);
}

/* Without memory the events stay grouped by bridge. */
static void
sort_by_time(json_t *events)
{
    size_t count = json_array_size(events);
    json_t **sorted = count == 0 ? NULL : calloc(count, sizeof(json_t *));
    if (sorted == NULL) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        sorted[i] = json_incref(json_array_get(events, i));
    }
    qsort(sorted, count, sizeof(json_t *), compare_events);
    for (size_t i = 0; i < count; i++) {
        (void)json_array_set_new(events, i, sorted[i]);
    }
    free(sorted);
}

/* Each sibling has the federation's prunes and returns, so those of the first one are enough. */
static void
drop_copies(json_t *events)
{
    const char *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(events); i++) {
        json_t *event = json_array_get(events, i);
        bool is_shared = ctl_text(event, "party")[0] != '\0';
        first = first == NULL && is_shared ? ctl_text(event, "bridge") : first;
        if (!is_shared || ctl_is(event, "bridge", first)) {
            (void)json_array_set(events, count++, event);
        }
    }
    while (json_array_size(events) > count) {
        (void)json_array_remove(events, json_array_size(events) - 1);
    }
}

static int
show(struct ctl *ctl, void *limit)
{
    json_t *answer = ask(ctl, 0, *(const uint64_t *)limit);
    if (ctl->all) {
        drop_copies(ctl_at(answer, "events"));
        sort_by_time(ctl_at(answer, "events"));
    }
    return ctl_present_part(ctl, answer, "events",
        ctl_option(ctl, "kind") == NULL ? print_folded : print_events,
        has_period(ctl) ? "earlier events are left out; ask for a shorter period"
                        : "earlier events are left out; see --limit");
}

/* Ends when the bridge does not answer. */
static int
watch(struct ctl *ctl, uint64_t limit)
{
    json_int_t after = 0;
    ctl->lines = ctl->json;
    for (json_t *answer; (answer = ask(ctl, after, limit)) != NULL;) {
        json_int_t last = ctl_integer(answer, "last");
        /* The first answer is only the lead-in. */
        if (after > 0) {
            ctl_print_incomplete(
                ctl, answer, "events came too fast, and some may be left out here");
        }
        (void)ctl_present(ctl, answer, "events", print_events);
        (void)fflush(stdout);
        limit = LIMIT_MAX;
        if (last < after) {
            after = 0; /* it was restarted, and counts from the start */
            continue;
        }
        after = last;
        ctl_sleep(WATCH_INTERVAL_NS);
    }
    return APP_FAILED;
}

int
ctl_events(struct ctl *ctl)
{
    uint64_t limit = LIMIT_DEFAULT;
    if (!ctl_read(ctl, take_option, &limit)) {
        return ctl->exit_code;
    }
    if (ctl->watch && ctl->all) {
        return options_fault(&ctl->line, "--watch follows one bridge, so it takes no --all");
    }
    if (ctl->watch && has_period(ctl)) {
        return options_fault(&ctl->line, "--watch takes neither --since nor --until");
    }
    limit = has_period(ctl) && ctl_option(ctl, "limit") == NULL ? LIMIT_MAX : limit;
    return ctl->watch ? watch(ctl, limit) : ctl_siblings_show(ctl, show, &limit);
}
