/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_top.c - `mpregctl top`: what a program does now. Rates are differences between two pictures. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "config/value/value.h"
#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_ledger.h"
#include "ctl/show/ctl_verdict.h"
#include "ctl/show/ctl_view.h"

#define EVENTS_SHOWN 8
#define BUSY_SHOWN   10

/* The title, the heads of three tables and the empty lines above them, "... more links", and the cursor. */
#define LINES_BESIDE_ROWS 9

/* A lower screen has no room for the verdict. */
#define VERDICT_HEIGHT_MIN 20

/* The answers of the picture before, or NULL. */
struct top {
    json_t *status;
    json_t *links;
    json_t *busy;
};

/* "12.3" a second; empty: there is nothing to compare with. */
static struct ctl_cell
rate_of(double before, double now, double seconds)
{
    double grown = now < before ? now : now - before; /* it was restarted */
    double value = seconds > 0 ? grown / seconds : 0;
    return seconds > 0 ? ctl_cell("%.*f", value < 9.95 && value > 0 ? 1 : 0, value)
                       : (struct ctl_cell){ "" };
}

/* The item of a list whose members are those of `like`. */
static const json_t *
find(const json_t *list, const json_t *like, const char *const *keys, size_t key_count)
{
    CTL_EACH (item, list) {
        size_t same = 0;
        while (same < key_count && ctl_is(item, keys[same], ctl_text(like, keys[same]))) {
            same++;
        }
        if (same == key_count) {
            return item;
        }
    }
    return NULL;
}

/* The sum of a member of both directions of topics or services. */
static double
both_ways(const json_t *link, const char *section, const char *path)
{
    const json_t *sides = ctl_at(link, section);
    return ctl_real(ctl_at(sides, "export"), path) + ctl_real(ctl_at(sides, "import"), path);
}

static void
add_link(struct ctl_table *table, const json_t *before, const json_t *link, double seconds)
{
    static const char *const keys[] = { "name", "bridge" };
    const json_t *old = find(before, link, keys, COUNT_OF(keys));
    double known = old == NULL ? 0 : seconds;
    const json_t *health = ctl_at(link, "health");
    const struct ctl_calls then = ctl_calls_of(old);
    const struct ctl_calls calls = ctl_calls_of(link);
    CTL_ROW(table, ctl_text(link, "bridge"), ctl_text(link, "name"),
        ctl_cell(
            "%s%s", ctl_text(link, "state"), ctl_flag(link, "session.silent") ? ", silent" : "")
            .text,
        ctl_cell("%.4g%%", ctl_up_percent(health, "24h")).text,
        ctl_seconds(health, "rtt_smoothed_seconds").text, rate_of(then.out, calls.out, known).text,
        rate_of(then.in, calls.in, known).text, rate_of(then.failed, calls.failed, known).text,
        rate_of(then.refused, calls.refused, known).text,
        ctl_count(link, "functions.exported").text, ctl_count(link, "functions.imported").text,
        rate_of(both_ways(old, "topics", "results.passed"),
            both_ways(link, "topics", "results.passed"), known)
            .text,
        rate_of(both_ways(old, "topics", "lost"), both_ways(link, "topics", "lost"), known).text,
        ctl_cell("%.0f", both_ways(link, "services", "passed")).text);
}

/* Links that are silent or not up come first, when there is no room for all. */
static void
print_links(const struct top *before, const struct top *now, double seconds, size_t room)
{
    static const char *const heads[] = { "BRIDGE", "LINK", "STATE", "UP 24h", "RTT", "OUT/s",
        "IN/s", "FAILED/s", "REFUSED/s", "EXPORTED", "IMPORTED", "PUB/s", "LOST/s", "SERVICES" };
    static const uint8_t ranks[] = { 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 1, 0, 0, 3 };
    struct ctl_table table;
    const json_t *links = ctl_at(now->links, "links");
    const json_t *old = ctl_at(before->links, "links");
    size_t used = 0;
    bool has_topics = false;
    CTL_EACH (link, links) {
        has_topics = has_topics || json_is_object(ctl_at(link, "topics")) ||
                     json_is_object(ctl_at(link, "services"));
    }
    room -= has_topics && room > 1; /* for the line that names hidden columns */
    ctl_table_init(&table, heads, COUNT_OF(heads) - (has_topics ? 0 : 3));
    table.clips = true;
    table.ranks = ranks;
    table.state_column = 3;
    table.omits_first = ctl_at(now->links, "bridges") == NULL;
    for (int wants_up = 0; wants_up < 2; wants_up++) {
        CTL_EACH (link, links) {
            const char *state = ctl_link_state(link);
            bool works = strcmp(state, "up") == 0 && !ctl_flag(link, "session.silent");
            if (strcmp(state, "unused") != 0 && works == (wants_up == 1) && used++ < room) {
                add_link(&table, old, link, seconds);
            }
        }
    }
    ctl_table_show(&table);
    if (room < used) {
        (void)printf("... and %zu more links\n", used - room);
    }
}

static int
compare_calls(const void *a, const void *b)
{
    double more =
        ctl_real(*(const json_t *const *)b, "calls") - ctl_real(*(const json_t *const *)a, "calls");
    return (more > 0) - (more < 0);
}

/* The bridge's name comes last, since the ledger's rows are sums of all bridges. */
static const char *const function_keys[] = { "function", "link", "direction", "bridge" };

/* `busy` is an item of /v1/busy, and `sum` the function's row in the ledger. One of them may be NULL. */
static void
add_function(struct ctl_table *table, const struct top *before, const json_t *busy,
    const json_t *sum, double seconds)
{
    const json_t *names = busy != NULL ? busy : sum;
    const json_t *old = busy == NULL ? NULL
                                     : find(ctl_at(before->busy, "functions"), busy, function_keys,
                                           COUNT_OF(function_keys));
    double known = old == NULL ? 0 : seconds;
    CTL_ROW(table, ctl_text(busy, "bridge"), ctl_latency_subject(names), ctl_text(names, "link"),
        ctl_text(names, "direction"),
        rate_of(ctl_real(old, "calls"), ctl_real(busy, "calls"), known).text,
        ctl_count(names, "calls").text, ctl_ledger_percent(sum, "success_ratio").text,
        ctl_text(sum, "state"), ctl_text(json_array_get(ctl_at(sum, "errors"), 0), "type"));
}

/* The ledger has one row for all links to a federation. `busy` is an item of /v1/busy. */
static const json_t *
find_sum(const struct top *now, const json_t *sums, const json_t *busy)
{
    const char *federation = "";
    CTL_EACH (link, ctl_at(now->links, "links")) {
        if (ctl_is(link, "name", ctl_text(busy, "link")) &&
            strcmp(ctl_text(link, "bridge"), ctl_text(busy, "bridge")) == 0) {
            federation = ctl_text(link, "federation");
        }
    }
    CTL_EACH (sum, sums) {
        if (ctl_is(sum, "federation", federation) &&
            ctl_is(sum, "function", ctl_text(busy, "function")) &&
            ctl_is(sum, "direction", ctl_text(busy, "direction"))) {
            return sum;
        }
    }
    return NULL;
}

/* The head of a column, with a mark if the screen has no room for all rows of its table. */
static struct ctl_cell
head_of(const char *head, bool is_cut)
{
    return ctl_cell("%s%s", head, is_cut ? " (not all)" : "");
}

/* A terminal also gets the ledger's columns, and first the functions that fail or are slow. */
static void
print_busy(const struct ctl *ctl, const struct top *before, const struct top *now, double seconds,
    size_t room)
{
    const size_t name_count = COUNT_OF(function_keys) - 1;
    const json_t *functions = ctl_at(now->busy, "functions");
    const json_t **list = ctl_sorted(functions, compare_calls);
    struct ctl quiet = *ctl;
    struct ctl_table table;
    quiet.quiet = true;
    json_t *ledger = ctl_screen_of(stdout).is_terminal
                         ? ctl_get(&quiet, "/v1/ledger", ctl->all ? "siblings=1" : "siblings=0")
                         : NULL;
    const json_t *sums = ctl_at(ledger, "functions");
    const struct ctl_cell head =
        head_of("FUNCTION", max_u64(json_array_size(functions), json_array_size(sums)) > room ||
                                ctl_flag(now->busy, "more"));
    const char *const heads[] = { "BRIDGE", head.text, "LINK", "DIRECTION", "CALLS/s", "CALLS",
        "SUCCESS", "STATE", "LAST ERROR" };
    ctl_table_init(&table, heads, COUNT_OF(heads) - (sums == NULL ? 3 : 0));
    table.clips = true;
    table.state_column = sums == NULL ? 0 : 8;
    table.omits_first = ctl_at(now->busy, "bridges") == NULL;
    CTL_EACH (sum, sums) {
        if (ctl_ledger_deviates(sum) && table.row_count < room) {
            add_function(
                &table, before, find(functions, sum, function_keys, name_count), sum, seconds);
        }
    }
    for (size_t i = 0; list != NULL && list[i] != NULL && table.row_count < room; i++) {
        /* The list of one bridge is in the order of recent calls already. */
        const json_t *function = table.omits_first ? json_array_get(functions, i) : list[i];
        const json_t *sum = find_sum(now, sums, function);
        if (!ctl_ledger_deviates(sum)) {
            add_function(&table, before, function, sum, seconds);
        }
    }
    free(list);
    json_decref(ledger);
    ctl_table_show_below(&table);
}

static int
compare_slowness(const void *a, const void *b)
{
    double more = ctl_real(*(const json_t *const *)b, "latency.total.p99_seconds") -
                  ctl_real(*(const json_t *const *)a, "latency.total.p99_seconds");
    return (more > 0) - (more < 0);
}

/* The slowest functions, then the slowest links in up to a third of the room. */
static void
print_slowest(const struct ctl *ctl, size_t room)
{
    static const uint8_t ranks[] = { 0, 0, 0, 1, 0, 0, 0 };
    struct ctl quiet = *ctl;
    struct ctl_table table;
    quiet.quiet = true;
    json_t *answer =
        room == 0 ? NULL : ctl_gather(&quiet, "/v1/usage/recent", "details=0&view=partners");
    size_t function_count = json_array_size(ctl_at(answer, "functions"));
    const struct ctl_cell head =
        head_of("SLOWEST 5m", function_count > room - room / 3 ||
                                  function_count + json_array_size(ctl_at(answer, "links")) > room);
    CTL_TABLE(&table, "BRIDGE", head.text, "LINK", "DIRECTION", CTL_LATENCY_HEADS);
    table.clips = true;
    table.ranks = ranks;
    table.omits_first = !ctl->all;
    for (int of_links = 0; of_links <= 1 && ctl_at(answer, "links") != NULL; of_links++) {
        const json_t *list = json_object_get(answer, of_links ? "links" : "functions");
        const json_t **items = ctl_sorted(list, compare_slowness);
        size_t end = room - (of_links ? 0 : room / 3);
        for (size_t i = 0; items != NULL && items[i] != NULL && table.row_count < end; i++) {
            const struct ctl_latency latency = ctl_latency_of(items[i]);
            CTL_ROW(&table, ctl_text(items[i], "bridge"), ctl_latency_subject(items[i]),
                ctl_latency_link(items[i]), ctl_text(items[i], "direction"), latency.cells[0],
                latency.cells[1], latency.cells[2]);
        }
        free(items);
    }
    ctl_table_show_below(&table);
    json_decref(answer);
}

static int
print_events(const struct ctl *ctl, size_t room)
{
    struct ctl_table table;
    json_t *answer = ctl_get(ctl, "/v1/events", ctl_cell("limit=%zu&fold=1", room).text);
    if (answer == NULL) {
        return APP_FAILED;
    }
    const struct ctl_cell head = head_of("EVENT", ctl_flag(answer, "more"));
    CTL_TABLE(&table, "TIME", "KIND", head.text);
    table.clips = true;
    CTL_EACH (event, ctl_at(answer, "events")) {
        ctl_event_add_row(&table, event);
    }
    ctl_table_show_below(&table);
    json_decref(answer);
    return APP_OK;
}

/* Links get their rows first, but leave up to half of the screen to the functions and events. */
static int
print_bridge(const struct ctl *ctl, const struct top *before, const struct top *now, double seconds)
{
    size_t height = ctl_screen_of(stdout).height;
    height -= height >= VERDICT_HEIGHT_MIN ? min_u64(ctl_verdict_print(now->status), height) : 0;
    (void)putchar('\n');
    size_t rows = height > LINES_BESIDE_ROWS + 3 ? height - LINES_BESIDE_ROWS : 3;
    size_t function_count = min_u64(json_array_size(ctl_at(now->busy, "functions")), BUSY_SHOWN);
    size_t reserved = max_u64(2, min_u64(rows / 2, 2 * function_count + EVENTS_SHOWN / 2));
    /* One more line may name hidden columns. */
    size_t links = min_u64(json_array_size(ctl_at(now->links, "links")) + 1, rows - reserved);
    size_t left = rows - links;
    /* The table of the slowest takes two more lines for its head. */
    bool has_slowest = left >= 8;
    size_t part = has_slowest ? (left - 2) / 3 : left / 2;
    size_t busy = min_u64(part, BUSY_SHOWN);
    size_t events = min_u64(part, EVENTS_SHOWN);
    print_links(before, now, seconds, links);
    print_busy(ctl, before, now, seconds, busy);
    print_slowest(ctl, has_slowest ? busy : 0);
    /* With --all the titles of the siblings have the room of the events. */
    return ctl->all ? APP_OK : print_events(ctl, events);
}

static void
print_head(const json_t *status)
{
    struct ctl_screen screen = ctl_screen_of(stdout);
    bool ready = ctl_flag(status, "ready");
    enum ctl_tone tone = ready ? CTL_TONE_GOOD : CTL_TONE_BAD;
    const char *name = ctl_text(status, "bridge");
    ctl_print_text(name[0] == '\0' ? ctl_text(status, "cluster.url") : name);
    (void)printf("  %s%s%s  up for %s  %.1f MiB\n", ctl_tone_begin(&screen, tone),
        ready ? "ready" : "not ready", ctl_tone_end(&screen, tone),
        ctl_duration(ctl_real(status, "uptime_seconds")).text,
        ctl_real(status, "memory.used_bytes") / 1048576.0);
}

/* ---- A node ---- */

static void
print_node(const struct top *before, const struct top *now, double seconds)
{
    static const struct {
        const char *head;
        const char *path;
    } counts[] = {
        { "REQUESTS/s", "requests.total" },
        { "FAILED/s", "requests.failed" },
        { "CALLS HERE/s", "calls.local" },
        { "SENT/s", "calls.remote" },
        { "FOR OTHERS/s", "calls.served" },
    };
    const char *heads[COUNT_OF(counts)];
    const char *row[COUNT_OF(counts)];
    struct ctl_cell rates[COUNT_OF(counts)];
    struct ctl_table table;
    for (size_t i = 0; i < COUNT_OF(counts); i++) {
        rates[i] = rate_of(ctl_real(before->status, counts[i].path),
            ctl_real(now->status, counts[i].path), seconds);
        heads[i] = counts[i].head;
        row[i] = rates[i].text;
    }
    ctl_table_init(&table, heads, COUNT_OF(counts));
    ctl_table_add(&table, row);
    ctl_table_show(&table);
}

/* ---- The picture ---- */

static void
forget(struct top *top)
{
    json_decref(top->status);
    json_decref(top->links);
    json_decref(top->busy);
    *top = (struct top){ .status = NULL };
}

static int
show(struct ctl *ctl, void *owner)
{
    struct top *before = owner;
    struct top now = { .status = ctl_get(ctl, "/v1/status", NULL) };
    bool is_bridge = ctl_at(now.status, "bridge") != NULL;
    int code = now.status == NULL ? APP_FAILED : APP_OK;
    if (is_bridge) {
        now.links = ctl_gather(ctl, "/v1/links", "view=partners");
        now.busy = ctl_gather(ctl, "/v1/busy", "view=partners");
        code = now.links == NULL || now.busy == NULL ? APP_FAILED : APP_OK;
    }
    if (code == APP_OK) {
        double grown =
            ctl_real(now.status, "uptime_seconds") - ctl_real(before->status, "uptime_seconds");
        double seconds = before->status == NULL ? 0 : grown;
        print_head(now.status);
        for (size_t i = 1; i < json_array_size(ctl->bridges); i++) {
            json_t *status =
                ctl_siblings_get(ctl, json_array_get(ctl->bridges, i), "/v1/status", NULL);
            if (status != NULL) {
                print_head(status);
            }
            json_decref(status);
        }
        if (is_bridge) {
            code = print_bridge(ctl, before, &now, seconds);
        } else {
            (void)putchar('\n');
            print_node(before, &now, seconds);
        }
    }
    forget(before);
    *before = now;
    return code;
}

static int
take_times(void *owner, const struct options *line)
{
    uint64_t *times = owner;
    return !options_is(line, "times") ||
                   (value_read_number(line->value, times) == VALUE_OK && *times > 0)
               ? APP_OK
               : options_fault(line, "--times must be a number from 1 on");
}

int
ctl_top(struct ctl *ctl)
{
    struct top before = { .status = NULL };
    uint64_t times = 0;
    if (!ctl_read(ctl, take_times, &times)) {
        return ctl->exit_code;
    }
    if (ctl->json) {
        return ctl_fail(ctl, "top has no JSON output; see status, links and events for JSON");
    }
    int code = ctl_watch(ctl, show, &before, times);
    forget(&before);
    return code;
}
