/* SPDX-License-Identifier: Apache-2.0 */
/* admin_link_change.c - POST /v1/links/NAME/VERB: what an operator does to a link. */
#include "admin/bridge/admin_bridge.h"

static void
reply_taken(const struct admin_bridge *admin, const struct admin_call *call, uint32_t link,
    enum link_verb verb)
{
    struct bridge_link_stats stats = bridge_link_stats(admin->bridge, link);
    struct bridge_link_stats in_use =
        bridge_link_stats(admin->bridge, bridge_link_in_use(admin->bridge, link));
    call->response->status = 202;
    admin_reply_json(call->response,
        json_pack("{s:o,s:s,s:s}", "link", admin_text(stats.name), "verb", link_verb_name(verb),
            "state_before", bridge_link_view_name(bridge_link_view(&in_use))));
}

void
admin_link_change(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    uint32_t link;
    struct span what;
    enum link_verb verb = 0;
    if (!admin_bridge_path_link(admin, call, &link, &what)) {
        return;
    }
    while (verb < LINK_VERB_COUNT && !span_is(what, link_verb_name(verb))) {
        verb++;
    }
    if (verb == LINK_VERB_COUNT) {
        admin_reply_error(call->response, 404,
            "unknown change of a link; use /v1/links/NAME/ with enable, disable, refresh, drain or "
            "forget");
        return;
    }
    switch (bridge_link_command(admin->bridge, link, verb)) {
    case LINK_VERB_TAKEN:
        reply_taken(admin, call, link, verb);
        break;
    case LINK_VERB_NOT_UP:
        admin_reply_error(
            call->response, 409, "the link is not up; a new session begins with the whole table");
        break;
    case LINK_VERB_BUSY:
        admin_reply_busy(call->response, "too many changes of this link at once; try again");
        break;
    case LINK_VERB_STOPPING:
        admin_reply_error(call->response, 409, "the bridge is stopping");
        break;
    }
}
