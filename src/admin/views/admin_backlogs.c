/* SPDX-License-Identifier: Apache-2.0 */
/* admin_backlogs.c - see admin_backlogs.h. */
#include "admin/views/admin_backlogs.h"

#include <inttypes.h>

#include "admin/views/admin_topics.h"
#include "base/minmax.h"

/* A backlog that has used this much of its size or time is reported. */
#define FILLING_PERCENT 75u

/* A file that the start could not read is reported for this long. */
#define DAMAGE_SHOWN_NS (3600 * SEC_NS)

/* A younger publication may only await its confirmation. */
#define UNDER_WAY_NS (5 * SEC_NS)

#define NO_STORE_TEXT "this bridge has no state_dir"

static uint64_t
used_percent(const struct backlog_view *stream)
{
    uint64_t of_size = stream->size / max_u64(stream->size_max / 100, 1);
    uint64_t of_time = stream->oldest_ns / (stream->age_max_ns / 100);
    return min_u64(max_u64(of_size, of_time), 100);
}

static const char *
describe_state(const struct admin_link *link, const struct backlog_view *stream)
{
    if (stream->keeps && !stream->has_consent) {
        return "waits, and takes nothing new: the partner has withdrawn its consent";
    }
    switch (stream->state) {
    case KEEP_LIVE:
        return "live";
    case KEEP_CATCHING_UP:
        return "catching up";
    case KEEP_NO_CONSENT:
        return stream->has_consent       ? "live only: the sibling that sends does not keep"
               : !link->is_up            ? "live only, until the partner has consented"
               : link->stats.has_streams ? "live only: the partner's import rule has no keep"
                                         : "live only: the partner's bridge is older than 0.6.0";
    case KEEP_NO_CARRIER:
        return link->is_up ? "waits: the partner does not carry over this link"
               : link->stats.block != LINK_BLOCK_NONE
                   ? "waits, and takes nothing new: the partner is blocked"
                   : "waits: the link is not up";
    case KEEP_NO_SUBSCRIBER:
        return "waits: the partner has no subscriber";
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
        describe_state(link, stream), "waiting", admin_u64(waiting), "waiting_bytes",
        admin_u64(stream->size), "oldest_seconds",
        waiting == 0 ? json_null() : admin_seconds(stream->oldest_ns), "for_seconds",
        !stream->keeps ? json_null() : admin_seconds(stream->age_max_ns), "size_bytes",
        admin_u64(stream->size_max), "used_percent", admin_u64(used_percent(stream)),
        "done_percent", catches_up ? admin_u64((peak - waiting) * 100 / peak) : json_null(),
        "seconds_left",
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
                          "no_state_dir", "reason", "live only: " NO_STORE_TEXT));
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

/* ---- Findings ---- */

static void
report(struct admin_bridge *admin, const struct admin_link *link, struct finding finding,
    struct span rule_id)
{
    struct reason cause;
    reason_set(&cause, "link %.*s, rule %.*s: %s", SPAN_ARGS(link->stats.name), SPAN_ARGS(rule_id),
        finding.cause);
    finding.subject = finding.link = link->stats.name;
    finding.cause = cause.text;
    findings_report(admin, &finding);
}

static void
check_stream(
    struct admin_bridge *admin, const struct admin_link *link, const struct backlog_view *stream)
{
    const char *fault = stream->disk_fault;
    const struct link_interest *heard = admin_session_topics(link, POLICY_EXPORT).heard;
    struct reason cause;
    if (fault != NULL) {
        reason_set(&cause, "the backlog is not stored: %s", fault);
        report(admin, link,
            (struct finding){ FINDING_BACKLOG_NOT_STORED, .cause = cause.text,
                .remedy = "free or repair the disk of state_dir; the bridge tries again by itself, "
                          "and a restart would lose what is not stored" },
            stream->rule_id);
    }
    if (used_percent(stream) >= FILLING_PERCENT) {
        reason_set(&cause,
            "the backlog of %" PRIu64 " publications has used %" PRIu64
            " %% of keep.size or keep.for (%s)",
            stream->books.waiting, used_percent(stream), describe_state(link, stream));
        report(admin, link, (struct finding){ FINDING_BACKLOG_FILLING, .cause = cause.text },
            stream->rule_id);
    }
    if (stream->state == KEEP_YIELDING ||
        (stream->is_only_copy && stream->oldest_ns > UNDER_WAY_NS)) {
        reason_set(&cause, "only %s has some of the waiting publications",
            stream->state == KEEP_YIELDING ? "a sibling" : "this bridge");
        report(admin, link, (struct finding){ FINDING_BACKLOG_UNSHARED, .cause = cause.text },
            stream->rule_id);
    }
    if (stream->state == KEEP_NO_CONSENT && link->is_up &&
        (heard->imports || !link->stats.has_streams)) {
        reason_set(&cause, "delivery is %s", describe_state(link, stream));
        report(admin, link, (struct finding){ FINDING_KEEP_UNUSED, .cause = cause.text },
            stream->rule_id);
    }
}

static void
check_passed_over(
    struct admin_bridge *admin, const struct admin_link *link, enum policy_direction direction)
{
    uint64_t count = admin_topic_counters(link, direction).passed_over;
    struct reason cause;
    if (admin_topics_age(link, admin_topics_key(link, direction, "passed_over", SPAN("")), count) >=
        ADMIN_TOPICS_LOSS_NS) {
        return;
    }
    reason_set(&cause,
        "link %.*s: kept publications reached no subscriber %s (%" PRIu64
        " since the start), since other topics of their rule had one",
        SPAN_ARGS(link->stats.name), direction == POLICY_EXPORT ? "there" : "here", count);
    findings_report(admin, &(struct finding){ FINDING_TOPICS_BLOCKED, link->stats.name,
                               .cause = cause.text, .link = link->stats.name,
                               .remedy = "give each subscriber's topics an export rule of their "
                                         "own, and export with keep only what is read",
                               .has_ended = true });
}

void
admin_backlogs_check_link(struct admin_bridge *admin, const struct admin_link *link)
{
    const uint32_t rule_count = admin_topic_rule_count(link, POLICY_EXPORT);
    EACH_BACKLOG (link, stream) {
        check_stream(admin, link, &stream);
    }
    check_passed_over(admin, link, POLICY_EXPORT);
    check_passed_over(admin, link, POLICY_IMPORT);
    for (uint32_t i = 0; i < rule_count && !bridge_view_keep(admin->bridge).has_store; i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, POLICY_EXPORT, i);
        if (rule.keeps) {
            report(admin, link,
                (struct finding){ FINDING_KEEP_UNUSED,
                    .cause = "delivery is live only: " NO_STORE_TEXT,
                    .remedy = "set state_dir, and restart the bridge" },
                rule.id);
        }
    }
}

void
admin_backlogs_check_store(struct admin_bridge *admin, struct now now)
{
    const struct keep_view keep = bridge_view_keep(admin->bridge);
    struct reason cause;
    if (keep.damaged_files > 0 &&
        instant_between(admin->admin.started.mono, now.mono) < DAMAGE_SHOWN_NS) {
        reason_set(&cause,
            "files of backlogs that were damaged or unreadable at the start: %" PRIu32,
            keep.damaged_files);
        findings_report(admin,
            &(struct finding){ FINDING_BACKLOG_NOT_STORED, .cause = cause.text,
                .remedy = "check the disk of state_dir; keep.damaged in the log names each file",
                .has_ended = true });
    }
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
