/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge.c - helpers of the bridge's routes. */
#include "admin/bridge/admin_bridge.h"

bool
admin_bridge_seek_link(const struct admin_bridge *admin, uint32_t *link)
{
    uint32_t count = bridge_link_count(admin->bridge);
    while (*link < count && !bridge_link_is_there(admin->bridge, *link)) {
        (*link)++;
    }
    return *link < count;
}

bool
admin_bridge_is_unused(const struct admin_bridge *admin, uint32_t link)
{
    const struct bridge_link_stats stats = bridge_link_stats(admin->bridge, link);
    return stats.spare && !stats.suspended && stats.import_accepted == 0;
}

/* false: answered with 404. */
static bool
find_link(const struct admin_bridge *admin, const struct admin_call *call, struct span name,
    uint32_t *link)
{
    for (*link = 0; admin_bridge_seek_link(admin, link); (*link)++) {
        if (span_equal(bridge_link_stats(admin->bridge, *link).name, name)) {
            return true;
        }
    }
    return admin_reply_error(call->response, 404, "there is no link of this name; see /v1/links");
}

bool
admin_bridge_query_link(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t *link)
{
    struct span name;
    *link = ADMIN_ANY_LINK;
    return !admin_query(call, "link", &name) || find_link(admin, call, name, link);
}

bool
admin_bridge_path_link(const struct admin_bridge *admin, const struct admin_call *call,
    uint32_t *link, struct span *what)
{
    struct span rest = span_after(call->request->path, strlen("/v1/links/"));
    size_t slash = span_find(rest, '/');
    *what = slash < rest.size ? span_after(rest, slash + 1) : SPAN_NONE;
    return find_link(admin, call, span_part(rest, 0, slash), link);
}

const char *
admin_bridge_direction(enum policy_direction direction)
{
    return direction == POLICY_EXPORT ? "export" : "import";
}

uint64_t
admin_bridge_refused(const struct bridge_call_stats *calls)
{
    return admin_sum(calls->by_result, CALL_RESULT_COUNT) - calls->by_result[CALL_RESULT_OK] -
           calls->by_result[CALL_RESULT_FAILED];
}
