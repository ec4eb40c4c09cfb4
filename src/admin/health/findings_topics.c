/* SPDX-License-Identifier: Apache-2.0 */
/* findings_topics.c - the findings about the topics and services of each link. */
#include <inttypes.h>

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_backlogs.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"
#include "base/minmax.h"
#include "bridge/topics/origins/way_views.h"

/* A loss this recent is still going on. */
#define ONGOING_NS (3 * SEC_NS)

/* An outage that raises no alert hides a gap for up to a minute, and the gap's own alert then waits. */
#define GAP_JUDGED_NS ((60 + FINDINGS_TOGETHER_S) * SEC_NS + ONGOING_NS)

/* Losses that are further apart than this are separate events. */
#define RECURS_WITHIN_NS (30 * SEC_NS)

/* The partner still reports the losses of a backlog for so long after its subscriber has returned. */
#define REPORT_OUTLASTS_NS (SUBSCRIBERS_WAIT_NS + FINDINGS_PRESENT_S * SEC_NS + ONGOING_NS)

/* Uncertain publications have other causes too, so a backlog explains them only while it has used this much of a limit. */
#define AT_LIMIT_PERCENT 95u

/* By key_of_interest(). */
struct interest_notes {
    bool was_served;
};

/* By admin_topics_key() of a kind of loss. Each round carries it on while the loss is recent. */
struct loss_notes {
    struct instant since;       /* the first of those rounds that has reported it */
    struct instant intended_at; /* the last one in which the link was closed or silenced; 0: none */
    struct instant unread_at;   /* when a backlog at this limit last had no subscriber; 0: never */
    struct instant lost_at;     /* the latest loss; 0: none yet */
    uint64_t pause_ns;          /* the longest between two losses of the present event */
};

/* The link's name, and a hash of the patterns that the partner wants. */
static struct reason
key_of_interest(const struct admin_link *link)
{
    struct reason key;
    reason_set(&key, "%.*s %" PRIx64, SPAN_ARGS(session_name_link(link->stats.name)),
        text_list_fold(&(struct hash_key){ 0 }, 0,
            &admin_session_topics(link, POLICY_EXPORT).heard->patterns));
    return key;
}

/* Whether the partner still wants what it wanted when our rules last passed some of it. Each round must ask. */
static bool
is_interest_unchanged(struct findings *findings, struct span interest, bool is_open)
{
    is_open = is_open || NOTED_LAST(findings, interest_notes, interest)->was_served;
    NOTE(findings, interest_notes, interest)->was_served = is_open;
    return is_open;
}

/* The link's latest exported topic that no silence covers, or else one that is silenced. */
static struct span
find_exported_topic(const struct admin_link *link)
{
    struct recent_topics recent;
    struct span topic = SPAN_NONE;
    bridge_view_recent_topics(link->admin->bridge, link->stats.index, POLICY_EXPORT, &recent);
    for (uint32_t i = 0; i < recent.count; i++) {
        const struct recent_topic *seen = &recent.items[i];
        if (seen->use.passed > 0 && instant_between(seen->at, link->now.mono) < FLOW_IN_USE_NS &&
            (topic.size == 0 ||
                admin_silences_cover(link->admin, (struct silence_subject){ .topic = topic }))) {
            topic = seen->topic;
        }
    }
    return topic;
}

/*
 * An obstacle has a remedy if it is a fault. Only the importer knows whether a subscriber misses a topic (flow_topics.c). true: our
 * export rules have stopped all that the partner gets and still wants.
 */
static bool
check_obstacle(
    struct admin_bridge *admin, const struct admin_link *link, enum policy_direction direction)
{
    struct findings *findings = &admin->alerts.findings;
    const struct topic_obstacle obstacle = admin_topics_obstacle(link, direction);
    struct finding finding = { FINDING_TOPICS_BLOCKED, link->stats.name, .link = link->stats.name,
        .remedy = obstacle.remedy,
        .party = obstacle.kind == OBSTACLE_SLOW_SUBSCRIBER        ? PARTY_CLUSTER
                 : obstacle.kind == OBSTACLE_PARTNER_HAS_NO_RULES ? PARTY_PARTNER_BRIDGE
                                                                  : PARTY_OF_ROW };
    const struct reason key = key_of_interest(link);
    const struct span interest = span_from_text(key.text);
    /* A bridge that has started or taken over has seen no topic pass, so it goes by its predecessor. */
    bool was_stopped = flow_conditions_has(admin, FLOW_EXPORTS_STOPPED, interest);
    if (direction == POLICY_EXPORT &&
        is_interest_unchanged(findings, interest, obstacle.kind == OBSTACLE_NONE || was_stopped) &&
        (obstacle.kind == OBSTACLE_NO_COMMON_TOPIC ||
            (obstacle.kind == OBSTACLE_NO_RULES && link->is_up))) {
        finding.topic = find_exported_topic(link);
        if (finding.topic.size > 0 || was_stopped ||
            NOTED_LAST(findings, link_notes, finding.link)->has_stopped_exports) {
            finding.kind = FINDING_TOPICS_STOPPED;
            finding.remedy = ADMIN_COMPARE_RULES_TEXT;
            /* The kind is not kept for a silenced topic, or the alert would fire once the topic has gone out of use. */
            NOTE(findings, link_notes, finding.link)->has_stopped_exports =
                finding.topic.size == 0 ||
                !admin_silences_cover(admin, (struct silence_subject){ .topic = finding.topic });
        }
    }
    if (direction == POLICY_EXPORT &&
        NOTED(findings, link_notes, finding.link)->has_stopped_exports) {
        finding.since = flow_conditions_note(admin, FLOW_EXPORTS_STOPPED, interest);
    } else if (direction == POLICY_EXPORT && !link->is_up) {
        flow_conditions_hold(admin, FLOW_EXPORTS_STOPPED,
            span_from(key.text, session_name_link(link->stats.name).size + 1));
    }
    /* Rules that have never met the partner's present wishes may be wrong at either end. */
    if (finding.kind == FINDING_TOPICS_BLOCKED && obstacle.kind == OBSTACLE_NO_COMMON_TOPIC) {
        finding.party_link = link->stats.name;
    }
    if (finding.remedy != NULL) {
        findings_say(admin, &finding, "link %.*s: no topic is %sed: %s",
            SPAN_ARGS(link->stats.name), admin_bridge_direction(direction), obstacle.reason.text);
    }
    return finding.kind == FINDING_TOPICS_STOPPED && !findings_is_silenced(admin, &finding);
}

/* Whether we want nothing of the partner, although it keeps topics for us. Only those can be lost then. */
static bool
lacks_subscriber(const struct admin_link *link)
{
    bool keeps = false;
    for (uint32_t i = 0; i < admin_topic_rule_count(link, POLICY_IMPORT); i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, POLICY_IMPORT, i);
        if (rule.is_wanted) {
            return false;
        }
        keeps = keeps || rule.keeps;
    }
    return keeps;
}

static void
check_partner(struct admin_bridge *admin, const struct admin_link *link)
{
    struct findings *findings = &admin->alerts.findings;
    const struct span name = link->stats.name;
    if (!link->is_up || !admin_topics_is_carrying(link) ||
        NOTED(findings, link_notes, name)->has_stopped_topic ||
        !admin_session_topics(link, POLICY_IMPORT).heard->export_fails) {
        return;
    }
    struct finding finding = { FINDING_PARTNER_TOPICS_FAILING, name, .link = name };
    const struct link_notes *last = NOTED_LAST(findings, link_notes, name);
    /* The report names no topic. If it was there before a subscriber left, it has another cause. */
    bool is_unread =
        lacks_subscriber(link) ||
        (!last->has_partner_fault && NOTED_LATELY(findings, link_notes, name)->has_unread_topic);
    struct link_notes *notes = NOTE(findings, link_notes, name);
    notes->unread_until =
        is_unread ? instant_after(link->now.mono, REPORT_OUTLASTS_NS) : last->unread_until;
    const char *fault = "loses publications for us, or exports no topic that we want";
    if (instant_reached(notes->unread_until, link->now.mono)) {
        notes->has_partner_fault =
            findings_has_lasted(findings, &finding, TIMER_COVERED, FINDINGS_PRESENT_S);
    } else {
        fault = is_unread
                    ? "loses publications for us, and a rule with keep has no subscriber here"
                    : "has lost publications for us, and a rule with keep had no subscriber here";
        finding.has_ended = !is_unread;
        finding.party = PARTY_CLUSTER;
        finding.remedy = "start the subscriber, or take keep out of the import rule; mpregctl "
                         "topics names the rule";
    }
    findings_say(admin, &finding, "link %.*s: the partner's bridge %s", SPAN_ARGS(name), fault);
}

/* Limits, policies and memory are the bridge's, which is the party of the finding's row. */
static enum finding_party
party_of_loss(enum topic_result result, enum policy_direction direction)
{
    static const enum finding_party parties[TOPIC_RESULT_COUNT][2] = {
        [TOPIC_LINK_DOWN] = { [POLICY_EXPORT] = PARTY_PATH, [POLICY_IMPORT] = PARTY_PATH },
        [TOPIC_QUEUE_FULL] = { [POLICY_EXPORT] = PARTY_PATH, [POLICY_IMPORT] = PARTY_CLUSTER },
        [TOPIC_EXPIRED] = { [POLICY_EXPORT] = PARTY_PATH, [POLICY_IMPORT] = PARTY_CLUSTER },
        [TOPIC_UNCERTAIN] = { [POLICY_EXPORT] = PARTY_PATH, [POLICY_IMPORT] = PARTY_CLUSTER },
        [TOPIC_NODE_DOWN] = { [POLICY_EXPORT] = PARTY_PARTNER_CLUSTER,
            [POLICY_IMPORT] = PARTY_CLUSTER },
        [TOPIC_SERVER_DENIED] = { [POLICY_IMPORT] = PARTY_CLUSTER },
        [TOPIC_INVALID] = { [POLICY_EXPORT] = PARTY_CLUSTER,
            [POLICY_IMPORT] = PARTY_PARTNER_CLUSTER },
        [TOPIC_LATE_REPLY] = { [POLICY_EXPORT] = PARTY_CLUSTER,
            [POLICY_IMPORT] = PARTY_PARTNER_CLUSTER },
    };
    return parties[result][direction];
}

/*
 * Whether an operator's closing of the link explains the result. A disable does not wait for confirmations, and a drained bridge
 * cannot tell what a sibling has sent that was closed just after it.
 */
static bool
is_of_closed_link(
    const struct admin_link *link, enum policy_direction direction, enum topic_result result)
{
    enum bridge_link_view view = bridge_link_view(&link->stats);
    return (result == TOPIC_LINK_DOWN ||
               (result == TOPIC_UNCERTAIN && direction == POLICY_EXPORT)) &&
           (view == BRIDGE_LINK_DISABLED || view == BRIDGE_LINK_DRAINED);
}

/*
 * An operator who closes a link means its publications to stop. Those losses, and the losses during a silence, are not reported
 * afterwards either. They include the publications that were waiting at the end.
 */
static bool
is_intended(
    const struct admin_link *link, struct loss_notes *notes, bool is_closed, uint64_t age_ns)
{
    if (is_closed ||
        admin_silences_cover(link->admin, (struct silence_subject){ .link = link->stats.name })) {
        notes->intended_at = link->now.mono;
        return is_closed;
    }
    return notes->intended_at.ns != 0 &&
           instant_between(notes->intended_at, link->now.mono) <=
               age_ns + PUBLICATION_WAIT_MAX_NS + ONGOING_NS + ADMIN_ALERTS_ROUND_NS;
}

/* The newest recent gap that raises a finding, or NULL. One with an alert comes first. */
static const struct stream_gap *
find_gap(const struct admin_link *link)
{
    const struct topics_view topics = admin_topics_of(link);
    const struct stream_gap *found = NULL;
    for (uint32_t i = 0; i < topics.gap_count; i++) {
        const struct stream_gap *gap = &topics.gaps[i];
        if (gap->cause != GAP_CUT_OFF && gap->cause != GAP_NEW_TOPICS &&
            wall_between(gap->noticed_at, link->now.wall) < ADMIN_TOPICS_LOSS_NS &&
            (found == NULL || (found->cause == GAP_MEMBER_DOWN && gap->cause != GAP_MEMBER_DOWN))) {
            found = gap;
        }
    }
    return found;
}

/*
 * How long the alert of a gap waits. The wait outlasts a single gap in two cases: a server has restarted, which is routine; or the
 * previous process has had time to judge the gap, so that its alert is restored, or an outage has alerted in its place.
 */
static uint32_t
alert_delay_of_gap_s(const struct admin_bridge *admin, const struct stream_gap *gap)
{
    const struct now now = admin->alerts.findings.now;
    bool is_inherited = wall_between(gap->noticed_at, now.wall) >
                        instant_between(admin->admin.started.mono, now.mono);
    bool is_judged = is_inherited && admin->state != NULL &&
                     wall_between(gap->noticed_at, admin->state->gaps_saved_at) > GAP_JUDGED_NS;
    return gap->cause == GAP_MEMBER_DOWN || is_judged
               ? (uint32_t)(3 * ADMIN_TOPICS_LOSS_NS / SEC_NS)
               : FINDINGS_TOGETHER_S;
}

static void
check_gap(struct admin_bridge *admin, const struct admin_link *link)
{
    const struct stream_gap *found = find_gap(link);
    if (found == NULL) {
        return;
    }
    const struct stream_gap gap = *found;
    const struct finding finding = {
        .kind = FINDING_PUBLICATIONS_LOST,
        .subject = link->stats.name,
        .link = link->stats.name,
        .remedy =
            gap.cause == GAP_MEMBER_CLOCK ? "have them published again; correct the clocks, and "
                                            "restart that server if its clock was set back"
            : gap.cause == GAP_MEMBER_SILENT
                ? "mend its network, or stop its clients; all that they publish meanwhile is lost"
            : gap.cause >= GAP_MEMBER_DOWN
                ? "have that member's clients publish those of this time again"
            : gap.cause == GAP_SUBSCRIBERS_APART
                ? "have them published again; a kept topic has "
                  "waited unless its export rule had another subscriber"
            : gap.cause == GAP_REFUSED_WAY
                ? "have them published again; mend the hub's link to the origin, or admit the path"
            : gap.cause == GAP_LOST_BACKLOG
                ? "unless the backlog was empty when its volume went, have them published again"
            : gap.cause == GAP_NEW_WAY
                ? "have them published again; the former path was slow, or passes other topics"
            : gap.cause == GAP_BESIDE_SIBLING
                ? "have only those published again that the subscribers lack, since kept ones may "
                  "have arrived; let the partner connect to each sibling (max_bridges), and "
                  "restart siblings one at a time while the link is up"
                : "run two bridges, or see what a single one needs "
                  "(docs/concepts/topics.md#the-promise)",
        .party = gap.cause >= GAP_MEMBER_DOWN || gap.cause == GAP_SUBSCRIBERS_APART ? PARTY_CLUSTER
                                                                                    : PARTY_OF_ROW,
        .alert_delay_s = alert_delay_of_gap_s(admin, &gap),
        .since = findings_instant_of(link->now, gap.from),
        /* The end can lie ahead, since a server keeps its routes. */
        .has_ended = gap.cause != GAP_MEMBER_SILENT && gap.until.ns <= link->now.wall.ns,
        .is_mild = gap.cause != GAP_MEMBER_SILENT,
        .is_uncertain = true,
        .needs_repair = gap.cause != GAP_MEMBER_DOWN,
    };
    findings_say(admin, &finding, "link %.*s: %s, so publications between %s and %s may be missing",
        SPAN_ARGS(link->stats.name), stream_gap_text(&gap).text, log_sink_time(gap.from).text,
        log_sink_time(gap.until).text);
}

static void
check_stored_losses(struct admin_bridge *admin, struct now now)
{
    struct stored_loss loss;
    for (size_t cursor = 0; admin_state_next_loss(admin, now.wall, &cursor, &loss);) {
        findings_say(admin,
            FINDING_OF_LINK(FINDING_PUBLICATIONS_LOST, loss.link, .has_ended = true,
                .remedy =
                    "have them published again, unless you can send their file; "
                    "docs/tasks/keep-publications.md says what outlasts a restart or a change"),
            "link %.*s: %s: %" PRIu64, SPAN_ARGS(loss.link), loss.cause, loss.count);
    }
}

/* Whether the link carried well for as long as an unconfirmed publication waits. Then the partner has not confirmed it. */
static bool
has_carried_well(const struct admin_link *link, uint64_t up_ns, uint64_t age_ns)
{
    uint64_t expired_ns = admin_topics_age(link,
        admin_topics_key(link, POLICY_EXPORT, topic_result_name(TOPIC_EXPIRED), SPAN("")),
        admin_topic_counters(link, POLICY_EXPORT).results[TOPIC_EXPIRED]);
    return up_ns > age_ns + PUBLICATION_WAIT_MAX_NS && expired_ns >= ADMIN_TOPICS_LOSS_NS;
}

/* Whether a backlog that waits for a subscriber has lost publications with `result`. Those that were sent once end as uncertain. */
static bool
is_of_unread_backlog(const struct admin_link *link, enum topic_result result)
{
    if (result != TOPIC_EXPIRED && result != TOPIC_UNCERTAIN && result != TOPIC_QUEUE_FULL) {
        return false;
    }
    EACH_BACKLOG (link, stream) {
        if ((result != TOPIC_UNCERTAIN ||
                admin_backlog_used_percent(&stream) >= AT_LIMIT_PERCENT) &&
            stream.books.results[result] > 0 && findings_is_backlog_unread(link, &stream)) {
            return true;
        }
    }
    return false;
}

/* Whether the latest loss, `age_ns` ago, was one of such a backlog. The subscriber may have returned since. */
static bool
was_of_unread_backlog(const struct admin_link *link, struct loss_notes *notes,
    enum topic_result result, uint64_t age_ns)
{
    notes->unread_at = is_of_unread_backlog(link, result) ? link->now.mono : notes->unread_at;
    /* Publications also expire while the backlog waits for further subscribers. */
    return notes->unread_at.ns != 0 && instant_between(notes->unread_at, link->now.mono) <=
                                           age_ns + SUBSCRIBERS_WAIT_NS + ONGOING_NS;
}

/* By link: the last time in which an operator of either end had it disabled or drained. */
struct closing_notes {
    struct instant since;
    struct instant until;
    enum finding_party party; /* of that operator; PARTY_OF_ROW: there was no such time */
    bool is_closed;
};

static void
note_closing(struct findings *findings, const struct admin_link *link)
{
    const struct link_session_stats *session = link->stats.session;
    struct closing_notes notes = *NOTED_LAST(findings, closing_notes, link->stats.name);
    bool is_here = link->stats.disabled || link->stats.drained;
    bool is_closed = is_here || (!link->is_up && session->ended_far &&
                                    session->last_cause == CONN_CAUSE_DISABLED);
    if (is_closed) {
        notes.since = notes.is_closed ? notes.since : link->now.mono;
        notes.until = link->now.mono;
        notes.party = is_here ? PARTY_BRIDGE : PARTY_PARTNER_BRIDGE;
    }
    notes.is_closed = is_closed;
    *NOTE(findings, closing_notes, link->stats.name) = notes;
}

/* The party whose operator had the link closed at that time, as the rounds have seen it; else PARTY_OF_ROW. */
static enum finding_party
party_of_closing(const struct findings *findings, struct span link, struct instant at)
{
    const struct closing_notes *notes = NOTED_LATELY(findings, closing_notes, link);
    return at.ns >= notes->since.ns && instant_between(notes->until, at) <= ONGOING_NS
               ? notes->party
               : PARTY_OF_ROW;
}

/* A loss on the path that came, `age_ns` ago, while the link was closed or down gets the party that had closed it or caused the outage. */
static void
blame_outage(const struct findings *findings, const struct admin_link *link, uint64_t age_ns,
    struct finding *finding)
{
    const struct instant at = { link->now.mono.ns - age_ns };
    const enum finding_party party = party_of_closing(findings, link->stats.name, at);
    const struct link_outage *outage = findings_last_outage(findings, link->stats.name);
    if (finding->party != PARTY_PATH) {
        return;
    }
    if (party != PARTY_OF_ROW) {
        finding->party = party;
        finding->remedy = "the link was disabled or drained at that time. A backlog reaches its "
                          "limits then too, so enable the link sooner, or raise them";
    } else if (outage->party != PARTY_OF_ROW && outage->since.ns != 0 &&
               at.ns >= outage->since.ns && instant_between(outage->until, at) <= ONGOING_NS) {
        finding->party = outage->party;
    }
}

/* Whether the losses, the latest `age_ns` ago, have stayed away for twice their longest pause. A publisher in bursts has such pauses. */
static bool
have_losses_stopped(struct loss_notes *notes, struct instant now, uint64_t age_ns)
{
    const struct instant lost_at = { now.ns - age_ns };
    uint64_t pause_ns = instant_between(notes->lost_at, lost_at);
    notes->pause_ns = notes->lost_at.ns == 0 || pause_ns > RECURS_WITHIN_NS
                          ? 0
                          : max_u64(notes->pause_ns, pause_ns);
    notes->lost_at = lost_at;
    return age_ns > max_u64(ONGOING_NS, 2 * notes->pause_ns);
}

static struct reason
describe_loss(
    const struct admin_link *link, enum policy_direction direction, const struct topic_loss *loss)
{
    struct reason cause;
    reason_set(&cause,
        "link %.*s has lost publications on %s (%" PRIu64 " for this reason since the start): %s",
        SPAN_ARGS(link->stats.name), admin_bridge_direction(direction), loss->count,
        loss->reason.text);
    if (direction == POLICY_EXPORT) {
        admin_topics_add_books_text(&cause, link);
    }
    return cause;
}

/* All losses of a link share one alert, whose message grows in `summary`. true: one of them is recent, and not the partner's own fault. */
static bool
check_losses(struct admin_bridge *admin, const struct admin_link *link,
    enum policy_direction direction, struct reason *summary)
{
    struct findings *findings = &admin->alerts.findings;
    const struct finding *about = FINDING_OF(FINDING_PUBLICATIONS_LOST, link->stats.name);
    uint64_t up_ns =
        link->is_up
            ? instant_between(findings_first_seen(findings, about, TIMER_ENDED), link->now.mono)
            : 0;
    bool is_recent = false;
    for (struct topic_loss loss = {}; admin_topics_next_loss(link, direction, &loss);) {
        enum topic_result result = loss.result;
        struct reason message;
        const struct reason key =
            admin_topics_key(link, direction, topic_result_name(result), SPAN(""));
        struct loss_notes *notes = NOTE(findings, loss_notes, span_from_text(key.text));
        *notes = *NOTED_LAST(findings, loss_notes, span_from_text(key.text));
        uint64_t age_ns = admin_topics_age(link, key, loss.count);
        if (is_intended(link, notes, is_of_closed_link(link, direction, result), age_ns)) {
            *notes = (struct loss_notes){ .intended_at = notes->intended_at };
            continue;
        }
        notes->since = notes->since.ns != 0 ? notes->since : link->now.mono;
        reason_add(summary, "%s %s on %s", summary->text[0] == '\0' ? ":" : ",",
            topic_result_name(result), admin_bridge_direction(direction));
        reason_set(&message,
            "Link %.*s has lost publications in the last 5m%s; see mpregctl doctor",
            SPAN_ARGS(link->stats.name), summary->text);
        const struct reason cause = describe_loss(link, direction, &loss);
        struct finding finding = {
            .kind = FINDING_PUBLICATIONS_LOST,
            .subject = link->stats.name,
            .link = link->stats.name,
            .cause = cause.text,
            .remedy = loss.remedy,
            .party = party_of_loss(result, direction),
            .alert_message = message.text,
            .alert_delay_s =
                result == TOPIC_NODE_DOWN || result == TOPIC_UNCERTAIN ? FINDINGS_TOGETHER_S : 0,
            .has_ended = have_losses_stopped(notes, link->now.mono, age_ns),
            .is_uncertain = result == TOPIC_UNCERTAIN,
            .needs_repair = result == TOPIC_DISK_FAILED,
            .since = notes->since,
        };
        bool is_of_path = finding.party == PARTY_PATH;
        blame_outage(findings, link, age_ns, &finding);
        bool is_unread =
            direction == POLICY_EXPORT && was_of_unread_backlog(link, notes, result, age_ns);
        if (is_unread) {
            is_of_path = false;
            finding.party = PARTY_PARTNER_CLUSTER;
            finding.remedy =
                "ask the partner to keep its subscriber running, or raise the limits of keep";
        }
        if (direction == POLICY_EXPORT && result == TOPIC_UNCERTAIN && !is_unread &&
            has_carried_well(link, up_ns, age_ns)) {
            finding.party = PARTY_PARTNER_CLUSTER;
            finding.remedy =
                "ask the partner to run mpregctl doctor: one of its subscribers does "
                "not read, one of its servers or bridges has failed, or an import rule has changed";
        } else {
            /* The partner knows of the link's outage, so it is not told of what that has cost. */
            bool is_of_outage = is_of_path && up_ns < age_ns + ONGOING_NS;
            is_recent = is_recent || (age_ns < FINDINGS_PRESENT_S * SEC_NS && !is_of_outage);
        }
        findings_report(admin, &finding);
    }
    return is_recent;
}

static void
check_services(struct admin_bridge *admin, uint32_t index, struct now now)
{
    const struct admin_link link = admin_link_read(admin, index, now);
    const struct service_side imports =
        bridge_link_services(admin->bridge, link.stats.session_id, POLICY_IMPORT);
    const struct service_side exports =
        bridge_link_services(admin->bridge, link.stats.session_id, POLICY_EXPORT);
    uint64_t held = imports.counts[SERVICE_LOCAL_NAME] + imports.counts[SERVICE_OTHER_PARTNER];
    struct finding finding = { FINDING_SERVICES_BLOCKED, link.stats.name, .link = link.stats.name };
    if (held > 0) {
        findings_say(admin, &finding,
            "link %.*s: service records held back for a name conflict: %" PRIu64,
            SPAN_ARGS(link.stats.name), held);
    }
    if (exports.counts[SERVICE_NO_ROOM] > 0) {
        finding.remedy = "narrow the export rules: a link carries at most 4,096 records and 1 MiB";
        findings_say(admin, &finding,
            "link %.*s: service records that the link has no room for: %" PRIu64,
            SPAN_ARGS(link.stats.name), exports.counts[SERVICE_NO_ROOM]);
    }
}

static void
note_link(struct admin_bridge *admin, const struct admin_link *link)
{
    struct reason summary = { "" };
    if (findings_is_new_partner(&admin->alerts.findings, &link->stats)) {
        bridge_report_new_partner(admin->bridge, link->stats.index);
    }
    note_closing(&admin->alerts.findings, link);
    check_partner(admin, link);
    check_gap(admin, link);
    findings_check_backlogs(admin, link);
    EACH_DIRECTION (direction) {
        bool has_stopped = check_obstacle(admin, link, direction);
        bool loses = check_losses(admin, link, direction, &summary);
        if (direction == POLICY_EXPORT) {
            bridge_report_export_fault(admin->bridge, link->stats.index, has_stopped || loses);
        }
        for (uint32_t i = 0; i < admin_topic_rule_count(link, direction); i++) {
            const struct topic_rule_view rule = admin_topic_rule(link, direction, i);
            (void)admin_topics_rule_age(link, direction, &rule);
        }
    }
}

/* Topics that the chosen hub does not pass. */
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
    findings_say(admin, FINDING_OF(FINDING_WAYS_DIFFER, origin->federation), "%s%s", cause.text,
        origin->missing_count > COUNT_OF(origin->missing) ? ", and others" : "");
}

void
findings_check_topics(struct admin_bridge *admin, struct now now)
{
    findings_check_backlog_files(admin);
    check_stored_losses(admin, now);
    for (struct incomplete_origin origin = {};
         bridge_next_incomplete_origin(admin->bridge, &origin);) {
        check_missing(admin, &origin);
    }
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        struct admin_link link = {
            .admin = admin, .stats = { .index = i, .session_id = i }, .is_sum = true
        };
        if (admin_topics_is_used(&link)) {
            link = admin_link_read(admin, i, now);
            note_link(admin, &link);
        }
        if (admin_section_of(&link, POLICY_SERVICES) != NULL) {
            check_services(admin, i, now);
        }
    }
}
