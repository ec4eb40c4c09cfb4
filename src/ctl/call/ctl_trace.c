/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_trace.c - see ctl_trace.h. */
#include "ctl/call/ctl_trace.h"

#include <stdio.h>

#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_table.h"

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
    const char *row[] = { ctl_text(hop, "bridge"), ctl_text(hop, "rule"), here.text, on_link.text,
        in_node.text };
    ctl_table_add(table, row);
}

static void
print_trace(const json_t *trace)
{
    static const char *const heads[] = { "BRIDGE", "RULE", "IN BRIDGE", "ON LINK", "IN NODE" };
    struct ctl_table table;
    const json_t *hops = json_object_get(trace, "hops");
    ctl_print_text(ctl_text(trace, "function"));
    (void)printf(": %s in %s, trace %s\n", ctl_text(trace, "result"),
        ctl_duration(ctl_real(json_array_get(hops, 0), "took_seconds")).text,
        ctl_text(trace, "id"));
    ctl_table_init(&table, heads, COUNT_OF(heads));
    for (size_t i = 0; i < json_array_size(hops); i++) {
        add_hop(&table, json_array_get(hops, i), json_array_get(hops, i + 1),
            json_array_size(hops) == 1);
    }
    ctl_table_print(&table, stdout);
    ctl_table_destroy(&table);
}

int
ctl_trace_show(struct ctl *ctl, const char *trace_id)
{
    char query[64];
    size_t index = 0;
    const json_t *trace = NULL;
    (void)snprintf(query, sizeof(query), "id=%s", trace_id);
    json_t *answer = ctl_get(ctl, "/v1/traces", query);
    if (answer == NULL) {
        return APP_FAILED;
    }
    const json_t *traces = json_object_get(answer, "traces");
    bool found = json_array_size(traces) > 0;
    if (ctl->json) {
        ctl_print_answer(ctl, answer, "traces");
        return found ? APP_OK : APP_FAILED;
    }
    json_array_foreach(traces, index, trace)
    {
        print_trace(trace);
    }
    json_decref(answer);
    return found ? APP_OK
                 : ctl_fail(ctl,
                       "the bridge knows no trace %s: the call did not go over one of its "
                       "links; ask the other bridges of the cluster",
                       trace_id);
}
