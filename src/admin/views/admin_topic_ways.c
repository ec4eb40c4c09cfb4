/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topic_ways.c - publications through hubs: the ways of a link, and the findings about origins. */
#include "admin/views/admin_topics.h"
#include "bridge/topics/origins/way_views.h"

/* ---- /v1/topics ---- */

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
        reason_set(&text, "no way is chosen yet");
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
        reason_set(&text, "not used: keep allows only one way, since a backlog would come twice");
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

/* ---- Findings ---- */

static void
check_missing(struct admin_bridge *admin, const struct incomplete_origin *origin)
{
    struct reason cause;
    reason_set(&cause, "the topics of %.*s come through %.*s, which does not pass",
        SPAN_ARGS(origin->federation), SPAN_ARGS(origin->chosen));
    for (uint32_t i = 0; i < origin->missing_count && i < COUNT_OF(origin->missing); i++) {
        reason_add(&cause, "%s %s (%.*s has it)", i == 0 ? "" : ",",
            reason_escape(origin->missing[i].topic).text, SPAN_ARGS(origin->missing[i].partner));
    }
    reason_add(
        &cause, "%s", origin->missing_count > COUNT_OF(origin->missing) ? ", and others" : "");
    findings_report(
        admin, &(struct finding){ FINDING_WAYS_DIFFER, origin->federation, .cause = cause.text });
}

void
admin_topics_check_origins(struct admin_bridge *admin)
{
    struct incomplete_origin origin = { .cursor = NULL };
    while (bridge_next_incomplete_origin(admin->bridge, &origin)) {
        check_missing(admin, &origin);
    }
}

void
admin_topics_check_transit(struct admin_bridge *admin, const struct admin_link *link)
{
    const struct session_topics_view session = admin_session_topics(link, POLICY_EXPORT);
    struct reason cause;
    if (link->is_up && link->stats.has_topics && !session.has_transit &&
        admin_topics_of(link).sides[POLICY_EXPORT].passes_through) {
        reason_set(&cause,
            "link %.*s: no topic passes in transit: the partner's bridge is older than 0.6.0",
            SPAN_ARGS(link->stats.name));
        findings_report(
            admin, &(struct finding){ FINDING_TOPICS_BLOCKED, link->stats.name, .cause = cause.text,
                       .remedy = "ask the partner to upgrade; it can be an origin meanwhile",
                       .link = link->stats.name });
    }
}
