/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_figures.c - see ctl_figures.h. */
#include "ctl/show/ctl_figures.h"

#include <math.h>
#include <stdio.h>

struct ctl_latency
ctl_latency_of(const json_t *row)
{
    static const char *const parts[] = { "total", "path", "far" };
    static const char *const keys[] = { "p50_seconds", "p95_seconds", "p99_seconds" };
    struct ctl_latency shown = { { "" } };
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        const json_t *part = json_object_get(ctl_at(row, "latency"), parts[i]);
        size_t used = 0;
        for (size_t j = 0; json_is_object(part) && j < COUNT_OF(keys); j++) {
            double ms = fmin(fabs(ctl_real(part, keys[j])) * 1e3, 1e9);
            used += (size_t)snprintf(&shown.cells[i][used], sizeof(shown.cells[i]) - used, "%s%.*f",
                j == 0 ? "" : "/", (ms < 10) + (ms < 1), ms);
        }
    }
    return shown;
}

const char *
ctl_latency_link(const json_t *row)
{
    return ctl_text(row, json_is_string(ctl_at(row, "member")) ? "member" : "link");
}

const char *
ctl_latency_subject(const json_t *row)
{
    const json_t *function = ctl_at(row, "function");
    return function == NULL           ? "(all)"
           : json_is_string(function) ? json_string_value(function)
                                      : "(other)";
}

struct ctl_calls
ctl_calls_of(const json_t *link)
{
    struct ctl_calls calls = { 0 };
    for (int in = 0; in <= 1; in++) {
        const char *name = NULL;
        json_t *count = NULL;
        json_t *side = json_object_get(ctl_at(link, "calls"), in ? "from_link" : "to_link");
        json_t *results = ctl_at(side, "results");
        json_object_foreach(results, name, count)
        {
            *(in ? &calls.in : &calls.out) += json_number_value(count);
        }
        calls.failed += ctl_real(results, "failed");
        calls.refused -= ctl_real(results, "failed") + ctl_real(results, "ok");
    }
    calls.refused += calls.in + calls.out;
    return calls;
}

double
ctl_up_percent(const json_t *health, const char *window)
{
    double ratio = ctl_real(ctl_at(health, "availability"), window);
    return fmin(fmax(floor(ratio * 1e4) / 1e2, 0), 100);
}

const char *
ctl_link_state(const json_t *link)
{
    const char *state = ctl_text(link, "state");
    return ctl_flag(link, "spare") && strcmp(state, "down") == 0 ? "unused" : state;
}

struct reason
ctl_list_counts(const json_t *row, const char *key)
{
    struct reason list = { "" };
    const char *reason;
    json_t *count;
    json_t *counts = ctl_at(row, key);
    json_object_foreach(counts, reason, count)
    {
        reason_add(
            &list, "%s%.0f %s", list.text[0] == '\0' ? "" : ", ", json_number_value(count), reason);
    }
    return list;
}
