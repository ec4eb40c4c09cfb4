/* SPDX-License-Identifier: Apache-2.0 */
/* admin_backlogs.c - see admin_backlogs.h. */
#include "admin/views/admin_backlogs.h"

#include <inttypes.h>

#include "admin/views/admin_topics.h"
#include "base/minmax.h"

uint64_t
admin_backlog_used_percent(const struct backlog_view *stream)
{
    uint64_t of_size = stream->size / max_u64(stream->size_max / 100, 1);
    uint64_t of_time = stream->oldest_ns / (stream->age_max_ns / 100);
    return min_u64(max_u64(of_size, of_time), 100);
}

const char *
admin_backlog_describe_state(const struct admin_link *link, const struct backlog_view *stream)
{
    if (stream->keeps && !stream->has_consent) {
        return "waits, and takes nothing new: the partner has withdrawn its consent";
    }
    switch (stream->state) {
    case KEEP_LIVE:
        return "live";
    case KEEP_CATCHING_UP:
        return stream->is_stuck
                   ? "catching up, but not shrinking; see limits.rate, and the partner's servers"
                   : "catching up";
    case KEEP_NO_CONSENT:
        return stream->has_consent
                   ? "live only: the sibling that sends does not keep, or cannot be reached"
               : !link->is_up || !stream->has_answer
                   ? "live only, until the partner has consented"
                   : "live only: the partner's import rule has no keep";
    case KEEP_NO_CARRIER:
        return link->is_up ? "waits: the partner does not carry over this link"
               : link->stats.block != LINK_BLOCK_NONE
                   ? "waits, and takes nothing new: the partner is blocked"
                   : "waits: the link is not up";
    case KEEP_NO_SUBSCRIBER:
        return ADMIN_NO_SUBSCRIBER_TEXT;
    case KEEP_YIELDING:
        break;
    }
    return "waits: a sibling has publications that this bridge has missed";
}

/* ---- /v1/topics and /v1/links ---- */

static json_t *
describe_stream(const struct admin_link *link, const struct backlog_view *stream)
{
    uint64_t waiting = stream->books.waiting;
    uint64_t peak = max_u64(stream->peak_waiting, max_u64(waiting, 1));
    bool catches_up = stream->state == KEEP_CATCHING_UP;
    return json_pack("{s:o,s:s,s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:s?}", "rule",
        admin_text(stream->rule_id), "state", keep_state_name(stream->state), "reason",
        admin_backlog_describe_state(link, stream), "waiting", admin_u64(waiting), "waiting_bytes",
        admin_u64(stream->size), "oldest_seconds",
        waiting == 0 ? json_null() : admin_seconds(stream->oldest_ns), "for_seconds",
        !stream->keeps || !stream->has_rule ? json_null() : admin_seconds(stream->age_max_ns),
        "size_bytes", admin_u64(stream->size_max), "used_percent",
        admin_u64(admin_backlog_used_percent(stream)), "done_percent",
        catches_up ? admin_u64((peak - waiting) * 100 / peak) : json_null(), "seconds_left",
        catches_up && stream->drain_rate > 0 ? admin_seconds(waiting / stream->drain_rate * SEC_NS)
                                             : json_null(),
        "disk_fault", stream->disk_fault);
}

json_t *
admin_backlogs_describe(const struct admin_link *link)
{
    const uint32_t rule_count = admin_topic_rule_count(link, POLICY_EXPORT);
    json_t *list = json_array();
    EACH_BACKLOG (link, stream) {
        (void)json_array_append_new(list, describe_stream(link, &stream));
    }
    for (uint32_t i = 0; i < rule_count && !bridge_view_keep(link->admin->bridge).has_store; i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, POLICY_EXPORT, i);
        if (rule.keeps) {
            (void)json_array_append_new(
                list, json_pack("{s:o,s:s,s:s}", "rule", admin_text(rule.id), "state",
                          "no_state_dir", "reason", "live only: " ADMIN_NO_STORE_TEXT));
        }
    }
    return list;
}

json_t *
admin_backlogs_describe_previews(const struct admin_bridge *admin)
{
    json_t *list = json_array();
    const struct keep_preview *preview = bridge_reload(admin->bridge)->discards;
    for (; preview != NULL; preview = preview->next) {
        (void)json_array_append_new(list,
            json_pack("{s:o,s:o,s:o,s:o,s:o,s:o}", "link",
                admin_text(bridge_link_stats(admin->bridge, preview->link).name), "rule",
                admin_text(preview->rule_id), "waiting", admin_u64(preview->waiting), "examined",
                admin_u64(preview->examined), "discarded", admin_u64(preview->discarded),
                "excess_bytes", admin_u64(preview->excess_size)));
    }
    return list;
}

/* ---- Discarding ---- */

void
admin_backlogs_discard(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t link)
{
    json_t *body = admin_parse(call->request->body);
    const struct span wanted = admin_get_span(body, "rule");
    uint64_t count = 0;
    bool is_found = false;
    for (struct backlog_view stream = { .cursor = NULL };
         bridge_next_backlog(admin->bridge, link, BACKLOGS_PRESENT, admin_now(admin), &stream);) {
        if (span_equal(stream.rule_id, wanted)) {
            is_found = true;
            count = bridge_discard_backlog(admin->bridge, link, wanted);
        }
    }
    if (is_found) {
        admin_reply_json(
            call->response, json_pack("{s:o,s:o,s:o}", "link",
                                admin_text(bridge_link_stats(admin->bridge, link).name), "rule",
                                admin_text(wanted), "discarded", admin_u64(count)));
    } else {
        admin_reply_error(call->response, 404,
            "the link has no backlog of this rule; mpregctl topics lists the backlogs");
    }
    json_decref(body);
}
