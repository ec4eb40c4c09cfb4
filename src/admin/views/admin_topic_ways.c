/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topic_ways.c - publications through hubs: the ways of a link. */
#include "admin/views/admin_topics.h"
#include "bridge/topics/origins/way_views.h"

static struct reason
explain_way(const struct way_view *view)
{
    struct reason text = { "" };
    const char *by =
        span_find(view->chosen, '/') < view->chosen.size ? "by the sibling" : "through";
    switch (view->state) {
    case WAY_TAKEN:
        reason_set(&text, "taken%s", view->is_wanted ? "" : "; no subscriber wants it now");
        break;
    case WAY_STANDBY:
        reason_set(&text, "on standby: the origin is taken %s %.*s", by, SPAN_ARGS(view->chosen));
        break;
    case WAY_OPEN:
        reason_set(&text, "no path is chosen yet");
        break;
    case WAY_REFUSED:
        reason_set(&text, "refused: no import rule admits this path");
        break;
    case WAY_BLOCKED:
        reason_set(&text, "refused: the path has a blocked federation");
        break;
    case WAY_DOWN:
        reason_set(&text, "down: its link does not work");
        break;
    case WAY_BARRED:
        reason_set(&text, "not used: keep allows only one path, since a backlog would come twice");
        if (view->chosen.size > 0) {
            reason_add(&text, "; that is %s %.*s", by, SPAN_ARGS(view->chosen));
        }
        break;
    }
    return text;
}

json_t *
admin_topics_describe_ways(const struct admin_link *link)
{
    json_t *list = json_array();
    struct way_view view;
    for (uint32_t cursor = 0;
         bridge_next_way(link->admin->bridge, link->stats.session_id, &cursor, &view);) {
        (void)json_array_append_new(
            list, json_pack("{s:o,s:o,s:s,s:o}", "origin", admin_text(view.path.items[0]), "path",
                      admin_texts(&view.path), "state", way_state_name(view.state), "reason",
                      admin_string(explain_way(&view).text)));
    }
    return list;
}
