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

bool
admin_bridge_find_link(const struct admin_bridge *admin, const struct admin_call *call,
    struct span name, uint32_t *link)
{
    for (*link = 0; admin_bridge_seek_link(admin, link); (*link)++) {
        if (span_equal(bridge_link_stats(admin->bridge, *link).name, name)) {
            return true;
        }
    }
    return admin_reply_error(
        call->response, 404, "there is no link of this name; see mpregctl links or /v1/links");
}

bool
admin_bridge_query_link(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t *link)
{
    struct span name;
    *link = ADMIN_ANY_LINK;
    return !admin_query(call, "link", &name) || admin_bridge_find_link(admin, call, name, link);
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
