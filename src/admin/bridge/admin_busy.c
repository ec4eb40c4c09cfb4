/* SPDX-License-Identifier: Apache-2.0 */
/* admin_busy.c - /v1/busy: the functions that are called most over links, the busiest first. */
#include <stdlib.h>

#include "admin/bridge/admin_bridge.h"

static int
compare(const void *a, const void *b)
{
    const struct busy_function *first = a;
    const struct busy_function *second = b;
    return (second->weight > first->weight) - (second->weight < first->weight);
}

/* Its name in our cluster; empty: it is gone. */
static struct span
name_of(const struct rib *rib, const struct busy_function *function)
{
    if (function->direction == POLICY_EXPORT) {
        const struct rib_export *exported =
            rib_find_export(rib, function->link, function->route_id);
        return exported == NULL ? SPAN_NONE : rib_export_source_name(exported);
    }
    const struct rib_import *import = rib_find_import(rib, function->link, function->route_id);
    return import == NULL || import->state != RIB_IMPORT_CANDIDATE
               ? SPAN_NONE
               : identity_name(import->out.identity);
}

void
admin_bridge_serve_busy(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct busy busy = *bridge_busy(admin->bridge);
    json_t *list = json_array();
    qsort(busy.list, busy.count, sizeof(busy.list[0]), compare);
    for (uint32_t i = 0; i < busy.count; i++) {
        const struct busy_function *function = &busy.list[i];
        if (!bridge_link_is_there(admin->bridge, function->link)) {
            continue;
        }
        struct span name = name_of(bridge_rib(admin->bridge), function);
        if (name.size > 0) {
            (void)json_array_append_new(
                list, json_pack("{s:o,s:o,s:s,s:o}", "function", admin_text(name), "link",
                          admin_text(bridge_link_stats(admin->bridge, function->link).name),
                          "direction", admin_bridge_direction(function->direction), "calls",
                          admin_u64(function->calls)));
        }
    }
    admin_reply_json(call->response, json_pack("{s:o}", "functions", list));
}
