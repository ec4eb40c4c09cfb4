/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_links.c - `mpregctl links`: each link of a bridge in one row. A partner with several bridges has them beneath its sums.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/reason.h"
#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_stability.h"
#include "ctl/show/ctl_view.h"

/* "100/99.98/97.2%": of the last 5 minutes, 1 hour, 24 hours. */
static struct ctl_cell
availability_in(const json_t *health)
{
    if (!json_is_object(ctl_at(health, "availability"))) {
        return (struct ctl_cell){ "" };
    }
    return ctl_cell("%.4g/%.4g/%.4g%%", ctl_up_percent(health, "5m"), ctl_up_percent(health, "1h"),
        ctl_up_percent(health, "24h"));
}

/* "+1.2s": the far clock is ahead. */
static struct ctl_cell
offset_in(const json_t *health)
{
    const json_t *value = ctl_at(health, "clock_offset_seconds");
    double seconds = json_number_value(value);
    return json_is_number(value)
               ? ctl_cell("%c%s", seconds < 0 ? '-' : '+', ctl_duration(fabs(seconds)).text)
               : (struct ctl_cell){ "" };
}

/* "12, 1m30s left"; only the text if the member `key` is no number. */
static struct ctl_cell
with_time_left(const char *text, const json_t *object, const char *key)
{
    struct ctl_duration left = ctl_seconds(object, key);
    return left.text[0] == '\0' ? ctl_cell("%s", text) : ctl_cell("%s, %s left", text, left.text);
}

/* "suspended, 12s left"; "up, doubted, diverged 3s" */
static struct ctl_cell
state_of(const json_t *link)
{
    const json_t *session = ctl_at(link, "session");
    struct ctl_duration diverged = ctl_seconds(link, "table.diverged_seconds");
    return ctl_cell("%s%s%s%s%s%s",
        with_time_left(ctl_link_state(link), session, "suspended_seconds_left").text,
        ctl_is(link, "blocked_by", "federation") ? " (--all)"
        : ctl_is(link, "blocked_by", "files")    ? " (file)"
                                                 : "",
        ctl_flag(session, "silent") ? ", silent" : "", ctl_flag(link, "doubted") ? ", doubted" : "",
        diverged.text[0] == '\0' ? "" : ", diverged ", diverged.text);
}

/* A member of `traffic` times `factor`; empty for a bridge that does not report it. */
static struct ctl_cell
traffic_in(const json_t *link, const char *name, double factor, int decimals)
{
    const json_t *value = json_object_get(ctl_at(link, "traffic"), name);
    double shown = fmin(json_number_value(value) * factor, 1e15);
    return json_is_number(value) ? ctl_cell("%.*f", shown < 0.005 ? 0 : decimals, shown)
                                 : (struct ctl_cell){ "" };
}

static bool
has_reason_to_show(const json_t *link)
{
    return strcmp(ctl_link_state(link), "up") != 0 && !ctl_is(link, "state", "draining") &&
           ctl_text(link, "session.last_reason")[0] != '\0';
}

/* A link with one bridge has it in its own row. */
static bool
lists_bridges(const json_t *link)
{
    const json_t *bridges = ctl_at(link, "bridges");
    return json_array_size(bridges) > 1 ||
           (json_array_size(bridges) == 1 &&
               !ctl_is(json_array_get(bridges, 0), "state", ctl_text(link, "state")));
}

/* `parent` is the link of a session's row, or NULL. */
static void
add_full_row(struct ctl_table *table, const json_t *link, const json_t *parent)
{
    size_t bridge_count = json_array_size(ctl_at(link, "bridges"));
    const json_t *session = ctl_at(link, "session");
    const json_t *health = ctl_at(link, "health");
    const json_t *functions = ctl_at(link, "functions");
    const json_t *routes = ctl_at(link, "table");
    const struct ctl_calls calls = ctl_calls_of(link);
    CTL_ROW(table, ctl_text(parent == NULL ? link : parent, "bridge"),
        parent == NULL ? ctl_text(link, "name") : ctl_cell("- %s", ctl_text(link, "name")).text,
        ctl_text(link, "federation"),
        bridge_count > 1 ? ctl_cell("%zu bridges", bridge_count).text
                         : ctl_text(link, "far_bridge"),
        state_of(link).text, ctl_seconds(session, "uptime_seconds").text,
        availability_in(health).text, ctl_seconds(health, "rtt_smoothed_seconds").text,
        offset_in(health).text, ctl_count(session, "flaps").text,
        ctl_seconds(link, "damping.seconds_left").text,
        ctl_text(link, "link_closed")[0] != '\0' ? "0" : ctl_count(functions, "exported").text,
        ctl_count(functions, "denied").text, ctl_count(functions, "imported").text,
        with_time_left(ctl_count(routes, "stale").text, routes, "stale_seconds_left").text,
        ctl_count(functions, "rejected").text,
        traffic_in(link, "send_bytes_per_second", 8e-6, 2).text,
        traffic_in(link, "receive_bytes_per_second", 8e-6, 2).text,
        traffic_in(link, "queue_delay_seconds", 1e3, 0).text,
        traffic_in(link, "compression_ratio", 1, 1).text,
        traffic_in(link, "retransmissions", 1, 0).text,
        ctl_cell("%.0f", fmin(fabs(calls.failed), 1e18)).text,
        ctl_cell("%.0f", fmin(fabs(calls.refused), 1e18)).text, ctl_text(session, "last_reason"));
}

static void
add_short_row(struct ctl_table *table, const json_t *link, const json_t *parent)
{
    const struct ctl_calls calls = ctl_calls_of(link);
    const char *far_bridge = ctl_text(link, "far_bridge");
    CTL_ROW(table, ctl_text(parent == NULL ? link : parent, "bridge"),
        parent == NULL
            ? ctl_text(link, "name")
            : ctl_cell("- %s", far_bridge[0] != '\0' ? far_bridge : ctl_text(link, "name")).text,
        state_of(link).text, ctl_seconds(link, "session.uptime_seconds").text,
        ctl_cell("%.0f", fmin(fabs(calls.failed), 1e18)).text,
        ctl_cell("%.0f", fmin(fabs(calls.refused), 1e18)).text,
        ctl_text(link, "link_closed")[0] != '\0' ? "0" : ctl_count(link, "functions.exported").text,
        ctl_count(link, "functions.imported").text,
        ctl_is(link, "state", "up") ? ctl_seconds(link, "health.rtt_smoothed_seconds").text : "-",
        ctl_cell("%.4g%%", ctl_up_percent(ctl_at(link, "health"), "24h")).text,
        ctl_count(link, "session.flaps").text, ctl_seconds(link, "damping.seconds_left").text);
}

/* Why a link carries nothing, and what to do. */
static void
print_note(const json_t *link, bool is_short)
{
    const char *bridge = ctl_text(link, "bridge");
    struct reason name;
    reason_set(&name, "%s%s%s", ctl_text(link, "name"), bridge[0] == '\0' ? "" : " on ", bridge);
    if (ctl_text(link, "link_closed")[0] != '\0') {
        ctl_print_wrapped(2, "%s: nothing is exported, because the link is %s", name.text,
            ctl_text(link, "link_closed"));
        return;
    }
    if (is_short && has_reason_to_show(link)) {
        ctl_print_wrapped(2, "%s: %s", name.text, ctl_text(link, "session.last_reason"));
    }
    if (ctl_text(link, "redial_error")[0] != '\0') {
        ctl_print_wrapped(2, "%s: it will stay down after its next break: %s", name.text,
            ctl_text(link, "redial_error"));
    }
    if (ctl_text(link, "session.remedy")[0] != '\0') {
        ctl_print_wrapped(2, "%s: %s", name.text, ctl_text(link, "session.remedy"));
    } else if (ctl_is(link, "state", "down")) {
        ctl_print_wrapped(2,
            "%s: no connection so far; run mpregctl doctor here, and then at the partner",
            name.text);
    }
}

/* A link's own note is that of its best session, so it misses another that cannot dial again. */
static void
print_session_notes(const json_t *link)
{
    if (!lists_bridges(link) || ctl_text(link, "redial_error")[0] != '\0') {
        return;
    }
    const char *bridge = ctl_text(link, "bridge");
    CTL_EACH (session, ctl_at(link, "bridges")) {
        if (ctl_text(session, "redial_error")[0] != '\0') {
            ctl_print_wrapped(2, "%s%s%s: it will stay down after its next break: %s",
                ctl_text(session, "name"), bridge[0] == '\0' ? "" : " on ", bridge,
                ctl_text(session, "redial_error"));
        }
    }
}

/* Whether an earlier row, that of a sibling, has the same link with the same addresses. */
static bool
repeats_addresses(const json_t *links, const json_t *link)
{
    CTL_EACH (other, links) {
        if (ctl_is(other, "name", ctl_text(link, "name")) &&
            json_equal(ctl_at(other, "connect"), ctl_at(link, "connect"))) {
            return other != link;
        }
    }
    return false;
}

/* The addresses of HTTPS front ends that a link dials. */
static void
print_front_ends(const json_t *links, const json_t *link)
{
    CTL_EACH (address, ctl_at(link, "connect")) {
        const char *text = json_string_value(address);
        if (text != NULL && span_starts_with(span_from_text(text), SPAN("wss://")) &&
            !repeats_addresses(links, link)) {
            ctl_print_wrapped(2, "%s: dials %s", ctl_text(link, "name"), text);
        }
    }
}

/* Where a partner's bridge has dialed from, and with which certificate. */
static void
print_dialer(const json_t *link, const json_t *session)
{
    const char *bridge = ctl_text(link, "bridge");
    if (json_is_true(ctl_at(session, "connection.accepted")) && ctl_is(session, "state", "up")) {
        ctl_print_wrapped(2, "%s%s%s: accepted %s from %s, certificate %s", ctl_text(link, "name"),
            bridge[0] == '\0' ? "" : " on ", bridge, ctl_text(session, "far_bridge"),
            ctl_text(session, "connection.address"), ctl_text(session, "connection.serial"));
    }
}

static void
print_dialers(const json_t *link)
{
    if (json_array_size(ctl_at(link, "bridges")) == 0) {
        print_dialer(link, link);
    }
    CTL_EACH (session, ctl_at(link, "bridges")) {
        print_dialer(link, session);
    }
}

/* A terminal gets the main columns, and those of stability as far as they fit. --wide and pipes get all. */
static void
print_links(const json_t *answer)
{
    static const uint8_t short_ranks[] = { 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3 };
    bool is_short = ctl_screen_of(stdout).width != SIZE_MAX;
    void (*add_row)(struct ctl_table *, const json_t *, const json_t *) =
        is_short ? add_short_row : add_full_row;
    struct ctl_table table;
    if (is_short) {
        CTL_TABLE(&table, "BRIDGE", "LINK", "STATE", "FOR", "FAILED", "REFUSED", "EXPORTED",
            "IMPORTED", "RTT", "UP 24h", "FLAPS", "DAMPED");
        table.ranks = short_ranks;
    } else {
        CTL_TABLE(&table, "BRIDGE", "LINK", "FEDERATION", "PARTNER BRIDGE", "STATE", "FOR",
            "UP 5m/1h/24h", "RTT", "CLOCK", "FLAPS", "DAMPED", "EXPORTED", "DENIED", "IMPORTED",
            "STALE", "REJECTED", "OUT Mbit/s", "IN Mbit/s", "QUEUE ms", "COMPRESSION", "RETRANS",
            "FAILED", "REFUSED", "LAST END");
    }
    table.state_column = is_short ? 3 : 5;
    table.omits_first = ctl_at(answer, "bridges") == NULL;
    CTL_EACH (link, ctl_at(answer, "links")) {
        if (strcmp(ctl_link_state(link), "unused") == 0) {
            continue;
        }
        add_row(&table, link, NULL);
        CTL_EACH (session, lists_bridges(link) ? ctl_at(link, "bridges") : NULL) {
            add_row(&table, session, link);
        }
    }
    ctl_table_show(&table);
    CTL_EACH (link, ctl_at(answer, "links")) {
        if (strcmp(ctl_link_state(link), "unused") != 0) {
            print_note(link, is_short);
            print_session_notes(link);
            print_front_ends(ctl_at(answer, "links"), link);
        }
        /* Scripts expect only the table while all links are up. */
        if (ctl_screen_is_wide()) {
            print_dialers(link);
        }
    }
}

/* The link's item in /v1/stability. NULL: a bridge before 0.8.0 has only its own counts. */
static const json_t *
find_recorded(const json_t *answer, const json_t *link)
{
    CTL_EACH (recorded, ctl_at(answer, "stability.links")) {
        if (ctl_is(recorded, "link", ctl_text(link, "name"))) {
            return recorded;
        }
    }
    return NULL;
}

static struct ctl_cell
flaps_of(const json_t *recorded)
{
    json_int_t stalls = ctl_integer(recorded, "stalls");
    const struct ctl_cell flaps = ctl_count(recorded, "flaps");
    return stalls == 0 ? flaps
                       : ctl_cell("%s, stalled %" JSON_INTEGER_FORMAT "x", flaps.text, stalls);
}

static void
print_stability(const json_t *answer)
{
    struct ctl_table table;
    CTL_TABLE(&table, "BRIDGE", "LINK", "STATE", "UP 5m/1h/24h", "FLAPS", "DAMPED", "PRUNED");
    table.state_column = 3;
    table.omits_first = ctl_at(answer, "bridges") == NULL;
    CTL_EACH (link, ctl_at(answer, "links")) {
        if (strcmp(ctl_link_state(link), "unused") != 0) {
            const json_t *recorded = find_recorded(answer, link);
            CTL_ROW(&table, ctl_text(link, "bridge"), ctl_text(link, "name"), state_of(link).text,
                availability_in(ctl_at(link, "health")).text,
                (recorded == NULL ? ctl_count(link, "session.flaps") : flaps_of(recorded)).text,
                ctl_seconds(link, "damping.seconds_left").text,
                ctl_list_counts(recorded == NULL ? link : recorded, "prunes").text);
        }
    }
    ctl_table_show(&table);
}

static void
print_report(const json_t *answer)
{
    ctl_stability_print(ctl_at(answer, "stability"));
}

static bool
wants_report(const struct ctl *ctl)
{
    return ctl_option(ctl, "since") != NULL || ctl_option(ctl, "until") != NULL ||
           ctl_option(ctl, "link") != NULL || ctl_option(ctl, "function") != NULL;
}

/* Without this warning, the link's availability would pass for that of a misspelt function. */
static void
warn_of_unrecorded(const struct ctl *ctl, const json_t *report)
{
    const char *function = ctl_option(ctl, "function");
    if (report == NULL || function == NULL || ctl->json) {
        return;
    }
    CTL_EACH (link, ctl_at(report, "links")) {
        if (ctl_integer(link, "function_count") > 0) {
            return;
        }
    }
    ctl_warn(ctl,
        "no function named '%s' is recorded in this period; the figures are those of the links",
        function);
}

/* Takes `links`, an answer of /v1/links. */
static int
show_stability(const struct ctl *ctl, json_t *links)
{
    bool is_report = wants_report(ctl);
    const char *const arguments[][2] = { { "since", ctl_option(ctl, "since") },
        { "until", ctl_option(ctl, "until") }, { "link", ctl_option(ctl, "link") },
        { "function", ctl_option(ctl, "function") },
        { "functions", is_report || ctl->json ? NULL : "none" } };
    struct ctl asking = *ctl;
    asking.quiet = !is_report;
    asking.bridges = NULL;
    json_t *report = ctl_stability_get(&asking, arguments, COUNT_OF(arguments));
    warn_of_unrecorded(ctl, report);
    const char *more = is_report ? "earlier outages count, but are not listed" : NULL;
    if (is_report && (report == NULL || ctl->lines)) {
        json_decref(links);
        return ctl_present_part(ctl, report, "links", ctl_stability_print, more);
    }
    (void)json_object_set(links, "stability", report == NULL ? json_null() : report);
    int code = ctl_present(ctl, links, "links", is_report ? print_report : print_stability);
    ctl_print_incomplete(ctl, report, more);
    json_decref(report);
    return code;
}

static int
show(struct ctl *ctl, void *owner)
{
    (void)owner;
    json_t *links = ctl_gather(ctl, "/v1/links", ctl->json ? NULL : "view=partners");
    return links != NULL && ctl_option(ctl, "stability") != NULL
               ? show_stability(ctl, links)
               : ctl_present(ctl, links, "links", print_links);
}

int
ctl_links(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    return wants_report(ctl) && ctl_option(ctl, "stability") == NULL
               ? options_fault(
                     &ctl->line, "--since, --until, --link and --function go with --stability")
               : ctl_show(ctl, show, NULL);
}
