/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_trace.c - the hops of a traced call as a table, with the time spent in each bridge, link and node. */
#include "ctl/call/ctl_trace.h"

#include "ctl/show/ctl_view.h"

/* A bridge's time is what is left of it without that of whoever came next; the link's likewise. */
static void
add_hop(struct ctl_table *table, const json_t *hop, const json_t *next, bool is_only)
{
    double in_next = ctl_real(hop, "next_seconds");
    struct ctl_duration here = ctl_duration(ctl_real(hop, "took_seconds") - in_next);
    struct ctl_duration on_link = { .text = "" };
    struct ctl_duration in_node = { .text = "" };
    if (next != NULL) {
        on_link = ctl_duration(in_next - ctl_real(next, "took_seconds"));
    } else if (in_next > 0) {
        /* If ours is the only hop, the far bridge did not say what came behind it. */
        *(is_only ? &on_link : &in_node) = ctl_duration(in_next);
    }
    CTL_ROW(table, ctl_text(hop, "bridge"), ctl_text(hop, "rule"), here.text, on_link.text,
        in_node.text);
}

static void
print_cache(const json_t *cache)
{
    const struct ctl_duration age = ctl_duration(ctl_real(cache, "age_seconds"));
    const struct ctl_duration saved = ctl_duration(ctl_real(cache, "saved_seconds"));
    bool has_age = json_is_number(ctl_at(cache, "age_seconds"));
    bool has_saved = ctl_real(cache, "saved_seconds") > 0;
    ctl_print_line("cache: %s%s%s%s%s", ctl_text(cache, "result"), has_age ? ", age " : "",
        has_age ? age.text : "", has_saved ? ", saved " : "", has_saved ? saved.text : "");
}

static void
print_trace(const json_t *trace)
{
    struct ctl_table table;
    const json_t *hops = ctl_at(trace, "hops");
    ctl_print_line("%s: %s in %s, trace %s", ctl_text(trace, "function"), ctl_text(trace, "result"),
        ctl_duration(ctl_real(json_array_get(hops, 0), "took_seconds")).text,
        ctl_text(trace, "id"));
    if (json_is_object(ctl_at(trace, "cache"))) {
        print_cache(ctl_at(trace, "cache"));
    }
    CTL_TABLE(&table, "BRIDGE", "RULE", "IN BRIDGE", "ON LINK", "IN NODE");
    for (size_t i = 0; i < json_array_size(hops); i++) {
        add_hop(&table, json_array_get(hops, i), json_array_get(hops, i + 1),
            json_array_size(hops) == 1);
    }
    ctl_table_show(&table);
}

void
ctl_trace_print(const json_t *answer)
{
    CTL_EACH (trace, ctl_at(answer, "traces")) {
        print_trace(trace);
    }
}
