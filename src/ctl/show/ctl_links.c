/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_links.c - `mpregctl links`: each link of a bridge in one row.
 */
#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_table.h"
#include "ctl/common/ctl_watch.h"
#include "ctl/show/ctl_figures.h"

/* A number in the object `key` of `link`. */
struct number {
    char text[24];
};

static struct number
number_in(const json_t *link, const char *key, const char *name)
{
    struct number number;
    (void)snprintf(number.text, sizeof(number.text), "%" JSON_INTEGER_FORMAT,
        ctl_integer(json_object_get(link, key), name));
    return number;
}

static struct ctl_duration
duration_in(const json_t *object, const char *name)
{
    struct ctl_duration none = { .text = "" };
    const json_t *value = json_object_get(object, name);
    return json_is_number(value) ? ctl_duration(json_number_value(value)) : none;
}

/* "100/99.98/97.2%": of the last 5 minutes, 1 hour, 24 hours. */
struct availability {
    char text[48];
};

static struct availability
availability_in(const json_t *health)
{
    static const char *const windows[] = { "5m", "1h", "24h" };
    const json_t *ratios = json_object_get(health, "availability");
    struct availability shown = { .text = "" };
    size_t used = 0;
    for (size_t i = 0; i < COUNT_OF(windows) && json_is_object(ratios); i++) {
        /* Down, never up: 100 is shown for what was never away. */
        double percent = floor(ctl_real(ratios, windows[i]) * 1e4) / 1e2;
        percent = fmin(fmax(percent, 0), 100);
        used += (size_t)snprintf(
            &shown.text[used], sizeof(shown.text) - used, "%s%.4g", i == 0 ? "" : "/", percent);
    }
    if (used > 0) {
        (void)snprintf(&shown.text[used], sizeof(shown.text) - used, "%%");
    }
    return shown;
}

/* "+1.2s": the far clock is ahead. */
struct offset {
    char text[sizeof(struct ctl_duration) + 1];
};

static struct offset
offset_in(const json_t *health)
{
    const json_t *value = json_object_get(health, "clock_offset_seconds");
    double seconds = json_number_value(value);
    struct offset shown = { .text = "" };
    if (json_is_number(value)) {
        (void)snprintf(shown.text, sizeof(shown.text), "%c%s", seconds < 0 ? '-' : '+',
            ctl_duration(fabs(seconds)).text);
    }
    return shown;
}

/* "suspended, 12s left"; "up, doubted, diverged 3s" */
struct state {
    char text[96];
};

static struct state
state_of(const json_t *link)
{
    struct state state;
    const char *name = ctl_link_state(link);
    struct ctl_duration left =
        duration_in(json_object_get(link, "session"), "suspended_seconds_left");
    struct ctl_duration diverged = duration_in(json_object_get(link, "table"), "diverged_seconds");
    (void)snprintf(state.text, sizeof(state.text), "%s%s%s%s%s%s%s", name,
        left.text[0] == '\0' ? "" : ", ", left.text, left.text[0] == '\0' ? "" : " left",
        json_is_true(json_object_get(link, "doubted")) ? ", doubted" : "",
        diverged.text[0] == '\0' ? "" : ", diverged ", diverged.text);
    return state;
}

/* "12, 1m30s left" */
static struct state
stale_of(const json_t *link)
{
    struct state stale;
    const json_t *table = json_object_get(link, "table");
    struct ctl_duration left = duration_in(table, "stale_seconds_left");
    (void)snprintf(stale.text, sizeof(stale.text), "%" JSON_INTEGER_FORMAT "%s%s%s",
        ctl_integer(table, "stale"), left.text[0] == '\0' ? "" : ", ", left.text,
        left.text[0] == '\0' ? "" : " left");
    return stale;
}

/* A member of `traffic` times `factor`; empty for a bridge that does not report it. */
static struct number
traffic_in(const json_t *link, const char *name, double factor, int decimals)
{
    struct number number = { .text = "" };
    const json_t *value = json_object_get(json_object_get(link, "traffic"), name);
    double shown = fmin(json_number_value(value) * factor, 1e15);
    if (json_is_number(value)) {
        (void)snprintf(
            number.text, sizeof(number.text), "%.*f", shown < 0.005 ? 0 : decimals, shown);
    }
    return number;
}

static bool
has_reason_to_show(const json_t *link)
{
    return strcmp(ctl_link_state(link), "up") != 0 && strcmp(ctl_link_state(link), "unused") != 0 &&
           ctl_text(json_object_get(link, "session"), "last_reason")[0] != '\0';
}

static void
add_row(struct ctl_table *table, const json_t *link)
{
    const json_t *session = json_object_get(link, "session");
    struct ctl_duration uptime = duration_in(session, "uptime_seconds");
    const json_t *health = json_object_get(link, "health");
    struct availability availability = availability_in(health);
    struct ctl_duration rtt = duration_in(health, "rtt_smoothed_seconds");
    struct offset offset = offset_in(health);
    struct ctl_duration damped = duration_in(json_object_get(link, "damping"), "seconds_left");
    struct number flaps = number_in(link, "session", "flaps");
    struct number exported = number_in(link, "functions", "exported");
    struct number denied = number_in(link, "functions", "denied");
    struct number imported = number_in(link, "functions", "imported");
    struct number rejected = number_in(link, "functions", "rejected");
    struct state state = state_of(link);
    struct state stale = stale_of(link);
    const struct number traffic[] = {
        traffic_in(link, "send_bytes_per_second", 8e-6, 2),
        traffic_in(link, "receive_bytes_per_second", 8e-6, 2),
        traffic_in(link, "queue_delay_seconds", 1e3, 0),
        traffic_in(link, "compression_ratio", 1, 1),
        traffic_in(link, "retransmissions", 1, 0),
    };
    const struct ctl_calls calls = ctl_calls_of(link);
    struct number failed;
    struct number refused;
    (void)snprintf(failed.text, sizeof(failed.text), "%.0f", fmin(fabs(calls.failed), 1e18));
    (void)snprintf(refused.text, sizeof(refused.text), "%.0f", fmin(fabs(calls.refused), 1e18));
    const char *row[] = { ctl_text(link, "name"), ctl_text(link, "federation"),
        ctl_text(link, "far_bridge"), state.text, uptime.text, availability.text, rtt.text,
        offset.text, flaps.text, damped.text, exported.text, denied.text, imported.text, stale.text,
        rejected.text, traffic[0].text, traffic[1].text, traffic[2].text, traffic[3].text,
        traffic[4].text, failed.text, refused.text, ctl_text(session, "last_reason") };
    ctl_table_add(table, row);
}

static int
show(struct ctl *ctl, void *owner)
{
    static const char *const heads[] = { "LINK", "FEDERATION", "FAR BRIDGE", "STATE", "FOR",
        "UP 5m/1h/24h", "RTT", "CLOCK", "FLAPS", "DAMPED", "EXPORTED", "DENIED", "IMPORTED",
        "STALE", "REJECTED", "OUT Mbit/s", "IN Mbit/s", "QUEUE ms", "COMPRESSION", "RETRANS",
        "FAILED", "REFUSED", "LAST END" };
    /* What an 80 column terminal keeps: name, state, availability, round trip, functions both ways. */
    uint8_t ranks[] = { 0, 11, 12, 0, 9, 1, 2, 18, 14, 13, 0, 10, 0, 4, 3, 7, 8, 6, 17, 16, 15, 5,
        15 };
    static_assert(COUNT_OF(ranks) == COUNT_OF(heads), "one a column");
    size_t index = 0;
    const json_t *link = NULL;
    struct ctl_table table;
    (void)owner;
    json_t *answer = ctl_get(ctl, "/v1/links", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (ctl->json) {
        ctl_print_answer(ctl, answer, "links");
        return APP_OK;
    }
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    table.state_column = 4;
    json_array_foreach(json_object_get(answer, "links"), index, link)
    {
        add_row(&table, link);
        if (has_reason_to_show(link)) {
            ranks[COUNT_OF(ranks) - 1] = 0;
        }
    }
    ctl_table_print(&table, stdout);
    ctl_table_destroy(&table);
    json_array_foreach(json_object_get(answer, "links"), index, link)
    {
        const char *remedy = ctl_text(json_object_get(link, "session"), "remedy");
        if (remedy[0] != '\0') {
            ctl_print_text(ctl_text(link, "name"));
            (void)fputs(": ", stdout);
            ctl_print_text(remedy);
            (void)putchar('\n');
        }
    }
    json_decref(answer);
    return APP_OK;
}

int
ctl_links(struct ctl *ctl, int argc, char **argv)
{
    int code = APP_OK;
    return ctl_read_no_arguments(ctl, argc, argv, &code) ? ctl_show(ctl, show, NULL) : code;
}
