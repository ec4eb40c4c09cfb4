/* SPDX-License-Identifier: Apache-2.0 */
/* findings_backlogs.c - findings about the streams with `keep`. */
#include <inttypes.h>

#include "admin/views/admin_backlogs.h"
#include "admin/views/admin_topics.h"

/* A backlog that has used this much of its size or time is reported. */
#define FILLING_PERCENT 75u

/* A file that the start could not read is reported for this long. */
#define DAMAGE_SHOWN_NS (3600 * SEC_NS)

/* A younger publication may only await its confirmation. */
#define UNDER_WAY_NS (5 * SEC_NS)

/* Report the finding about a rule's backlog. Its cause is `what`, and then `detail`. */
static void
report(struct admin_bridge *admin, const struct admin_link *link, struct finding finding,
    const char *what, const char *detail)
{
    finding.subject = finding.link = link->stats.name;
    findings_say(admin, &finding, "link %.*s, rule %.*s: %s%s", SPAN_ARGS(finding.link),
        SPAN_ARGS(finding.rule_id), what, detail);
}

/* A fault of the disk concerns all rules, and the link's alert names one of them. It should be one that has something to lose. */
static bool
has_publications_at_risk(const struct admin_link *link)
{
    EACH_BACKLOG (link, stream) {
        if (stream.disk_fault != NULL && stream.books.waiting > 0) {
            return true;
        }
    }
    return false;
}

/*
 * Whether the sibling's own backlog lacks a subscriber. Its `party` cannot tell: a sibling that does not send copies that, so two
 * of them would confirm each other for ever. A sibling of 0.8.0 names no rule, so its finding counts for all rules of the link.
 */
static bool
is_unread_at_sibling(const struct sibling_view *sibling, struct span link, struct span rule_id)
{
    EACH_FINDING (item, sibling->findings) {
        if (item->kind == FINDING_BACKLOG_FILLING && item->code.cause == CAUSE_NO_SUBSCRIBER &&
            span_is(link, item->subject) &&
            (item->rule_id[0] == '\0' || span_is(rule_id, item->rule_id))) {
            return true;
        }
    }
    return false;
}

bool
findings_is_backlog_unread(const struct admin_link *link, const struct backlog_view *stream)
{
    if (stream->state != KEEP_NO_CARRIER || !link->is_up) {
        return stream->state == KEEP_NO_SUBSCRIBER;
    }
    /* A partner that has lost its cluster takes nothing, and knows of no subscriber. */
    if (!admin_session_topics(link, POLICY_EXPORT).heard->knows_subscribers) {
        return true;
    }
    EACH_SIBLING (sibling, &link->admin->alerts.findings.siblings) {
        if (is_unread_at_sibling(sibling, link->stats.name, stream->rule_id)) {
            return true;
        }
    }
    return false;
}

/* A backlog stays full for a time after the repair, and keeps its party meanwhile. */
static enum finding_party
party_of_filling(struct admin_bridge *admin, const struct admin_link *link,
    const struct backlog_view *stream, bool is_unread)
{
    /* A link without a cause of its end has not been up since this bridge's start. */
    bool is_closed_here = link->stats.disabled || link->stats.drained ||
                          bridge_is_stopping(admin->bridge) ||
                          link->stats.session->last_cause == CONN_CAUSE_NONE;
    enum finding_party party = is_unread ? PARTY_PARTNER_CLUSTER
                               : !link->is_up && !is_closed_here
                                   ? findings_party_of_end(admin, &link->stats)
                                   : PARTY_OF_ROW;
    bool is_repaired = !is_unread && link->is_up &&
                       (stream->state == KEEP_CATCHING_UP || stream->state == KEEP_NO_CARRIER);
    return findings_keep_party(&admin->alerts.findings,
        FINDING_OF(FINDING_BACKLOG_FILLING, link->stats.name, .rule_id = stream->rule_id), party,
        is_repaired);
}

static void
check_stream(
    struct admin_bridge *admin, const struct admin_link *link, const struct backlog_view *stream)
{
    const char *fault = stream->disk_fault;
    const struct link_interest *heard = admin_session_topics(link, POLICY_EXPORT).heard;
    const struct span rule = stream->rule_id;
    if (fault != NULL && (stream->books.waiting > 0 || !has_publications_at_risk(link))) {
        report(admin, link,
            (struct finding){ FINDING_BACKLOG_NOT_STORED, .rule_id = rule,
                /* Publications wait in memory for a slow disk, and a loss has its own alert. */
                .alert_delay_s = stream->is_disk_slow ? FINDINGS_AFTERMATH_S : 0,
                .remedy = "free or repair the disk of state_dir; the bridge tries again by itself, "
                          "and a restart would lose what is not stored" },
            "the backlog is not stored: ", fault);
    }
    if (admin_backlog_used_percent(stream) >= FILLING_PERCENT) {
        bool is_unread = findings_is_backlog_unread(link, stream);
        /* A bridge that does not send must not use the words by which a sibling of 0.8.0 knows one that does. */
        const char *state = is_unread && stream->state == KEEP_NO_CARRIER
                                ? "waits: nobody in the partner's cluster reads it"
                                : admin_backlog_describe_state(link, stream);
        struct reason cause;
        reason_set(&cause,
            "the backlog of %" PRIu64 " publications has used %" PRIu64
            " %% of keep.size or keep.for (%s)",
            stream->books.waiting, admin_backlog_used_percent(stream), state);
        struct finding finding = { FINDING_BACKLOG_FILLING, .rule_id = rule,
            .code.cause = stream->state == KEEP_NO_SUBSCRIBER ? CAUSE_NO_SUBSCRIBER : CAUSE_OTHER,
            .alert_item = rule, .party = party_of_filling(admin, link, stream, is_unread) };
        if (is_unread) {
            finding.remedy = "unless a block keeps the topic from its readers, ask the partner to "
                             "start its subscriber, or raise keep.size and "
                             "keep.for; else the oldest publications will be lost";
        }
        report(admin, link, finding, cause.text, "");
    }
    if (stream->state == KEEP_YIELDING ||
        (stream->is_only_copy && stream->oldest_ns > UNDER_WAY_NS)) {
        report(admin, link, (struct finding){ FINDING_BACKLOG_UNSHARED, .rule_id = rule },
            "some of the waiting publications may be only on ",
            stream->state == KEEP_YIELDING ? "a sibling" : "this bridge");
    }
    if (stream->state == KEEP_NO_CONSENT && link->is_up && heard->imports) {
        report(admin, link, (struct finding){ FINDING_KEEP_UNUSED, .rule_id = rule },
            "delivery is ", admin_backlog_describe_state(link, stream));
    }
}

static void
check_passed_over(
    struct admin_bridge *admin, const struct admin_link *link, enum policy_direction direction)
{
    uint64_t count = admin_topic_counters(link, direction).passed_over;
    uint64_t age_ns =
        admin_topics_age(link, admin_topics_key(link, direction, "passed_over", SPAN("")), count);
    if (age_ns >= ADMIN_TOPICS_LOSS_NS) {
        return;
    }
    findings_say(admin,
        FINDING_OF_LINK(FINDING_TOPICS_BLOCKED, link->stats.name,
            .remedy =
                "give each subscriber's topics an export rule of their own, and export with keep "
                "only what is read",
            .has_ended = age_ns > UNDER_WAY_NS, .needs_repair = true),
        "link %.*s: kept publications reached no subscriber %s (%" PRIu64
        " since the start), since other topics of their rule had one",
        SPAN_ARGS(link->stats.name), direction == POLICY_EXPORT ? "there" : "here", count);
}

void
findings_check_backlogs(struct admin_bridge *admin, const struct admin_link *link)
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
                (struct finding){ FINDING_KEEP_UNUSED, .rule_id = rule.id,
                    .remedy = "set state_dir, and restart the bridge" },
                "delivery is live only: ", ADMIN_NO_STORE_TEXT);
        }
    }
}

void
findings_check_backlog_files(struct admin_bridge *admin)
{
    uint32_t count = bridge_view_keep(admin->bridge).damaged_files;
    if (count > 0 && findings_is_young(admin, DAMAGE_SHOWN_NS)) {
        findings_say(admin,
            FINDING_OF_BRIDGE(FINDING_BACKLOG_NOT_STORED, .has_ended = true,
                .remedy = "check the disk of state_dir; keep.damaged in the log names each file"),
            "files of backlogs that were damaged or unreadable at the start: %" PRIu32, count);
    }
}
