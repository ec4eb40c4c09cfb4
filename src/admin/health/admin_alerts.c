/* SPDX-License-Identifier: Apache-2.0 */
/* admin_alerts.c - the rounds, and the rules that set a limit to a figure of a link. */
#include "admin/health/admin_alerts.h"

#include <inttypes.h>
#include <string.h>

#include "admin/health/flows.h"
#include "admin/ledger/baseline.h"
#include "admin/stability/prunes.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "host/link/link.h"

/* So long before a message, the siblings are asked in each round of the alerts. */
#define ASK_BEFORE_NS (2 * ADMIN_ALERTS_ROUND_NS)

/* A loss is reported only after the recorder has evaluated it. The partner's rejection needs its recorder, and then a report. */
#define LOSS_RECORDED_NS (10 * ADMIN_ALERTS_ROUND_NS)

/* A hub that has just started names no obstacle, and its answer then takes a round for each link. */
#define OBSTACLE_NAMED_NS (BRIDGE_STARTUP_NS + 5 * ADMIN_ALERTS_ROUND_NS)

#define PPM 1000000u

/* ---- Links ---- */

/* Report that the link has passed the limit of the rule. `measured` has the kind, the cause and the figure. */
static void
report_limit(struct admin_bridge *admin, const struct config_alert *rule, struct span link,
    struct finding measured)
{
    struct reason subject;
    reason_set(&subject, "%.*s:%s", SPAN_ARGS(link), rule->name);
    measured.subject = span_from_text(subject.text);
    measured.link = measured.alert_subject = link;
    measured.rule = rule;
    if (measured.kind == FINDING_FAILURES) {
        ledger_findings_report_sum(admin, measured);
    } else {
        findings_report(admin, &measured);
    }
}

static void
judge_availability(struct admin_bridge *admin, const struct config_alert *rule,
    const struct bridge_link_stats *link)
{
    uint32_t up_ppm = admin_state_availability_ppm(
        admin, link, rule->window_value, admin->alerts.findings.now.mono);
    struct reason cause;
    if (up_ppm < rule->limit_value) {
        reason_set(&cause, "Link %.*s was up for %u.%02u%% of the last %s, less than %s",
            SPAN_ARGS(link->name), up_ppm / 10000, up_ppm / 100 % 100,
            link_window_name(rule->window_value), rule->limit);
        report_limit(admin, rule, link->name,
            (struct finding){
                FINDING_RULE, .cause = cause.text, .value_billionths = (int64_t)up_ppm * 1000 });
    }
}

/*
 * Whether a link's refusals have stopped. Each round must ask, whatever the rules: a reload can bring a rule, and the share also
 * rises when old successes leave the window, long after the last refusal.
 */
static bool
have_refusals_ceased(
    const struct findings *findings, const struct bridge_link_stats *link, bool is_intended)
{
    uint64_t refused = admin_bridge_refused(&link->counters.to_link) +
                       admin_bridge_refused(&link->counters.from_link);
    uint64_t successes = link->counters.to_link.by_result[CALL_RESULT_OK] +
                         link->counters.from_link.by_result[CALL_RESULT_OK];
    /* The refusals of a closed link are dated so far back that they count as stopped, or they would be a new fault when it is enabled. */
    uint64_t now_ns = findings->now.mono.ns;
    const struct counter_growth growth = counter_log_read(&findings->counters, "refused calls",
        link->name, refused, 0,
        (struct instant){ now_ns - (is_intended ? min_u64(now_ns, baseline_silence_ns(0)) : 0) });
    /* The refusals of an outage end with that outage. The last of them are counted a round after it. */
    const struct instant down_at = NOTED_LATELY(findings, link_notes, link->name)->down_at;
    bool is_repaired =
        findings_is_link_heard(link) && down_at.ns != 0 &&
        growth.age_ns + 2 * ADMIN_ALERTS_ROUND_NS >= instant_between(down_at, findings->now.mono);
    /* A link that has become idle has no success to show its recovery, so the ledger's shortest silence counts too. */
    return findings_has_recovered(findings, link->name, successes, refused) || is_repaired ||
           growth.age_ns > baseline_silence_ns(0);
}

static void
judge_calls(struct admin_bridge *admin, const struct config_alert *rule,
    const struct bridge_link_stats *link, bool has_recovered)
{
    const struct admin_link_past past = admin_bridge_link_past(
        admin, link->index, rule->window_value, admin->alerts.findings.now.mono);
    struct reason cause;
    if (past.calls > 0 && past.lost * PPM > past.calls * rule->limit_value) {
        reason_set(&cause,
            "%" PRIu64 " of %" PRIu64
            " calls over link %.*s in the last %s were refused or timed out, more than %s",
            past.lost, past.calls, SPAN_ARGS(link->name), link_window_name(rule->window_value),
            rule->limit);
        report_limit(admin, rule, link->name,
            (struct finding){ FINDING_FAILURES, .cause = cause.text, .has_ended = has_recovered,
                .value_billionths = (int64_t)(past.lost * SEC_NS / past.calls) });
    }
}

static void
judge_prunes(struct admin_bridge *admin, const struct config_alert *rule,
    const struct bridge_link_stats *link)
{
    struct reason cause;
    struct record_link *recorded = record_find_link(admin->record, link->name);
    if (recorded == NULL) {
        return;
    }
    const uint64_t *prunes = prunes_count_recent(admin->record, recorded, rule->window_value);
    uint64_t count = 0;
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        struct span reason = span_from_text(prune_reason_name((enum prune_reason)i));
        if (rule->reason_count == 0 || span_is_one_of(reason, rule->reasons, rule->reason_count)) {
            count += prunes[i];
        }
    }
    if (count <= rule->limit_value) {
        return;
    }
    reason_set(&cause, "Functions of link %.*s removed in the last %s: %" PRIu64 ", more than %s",
        SPAN_ARGS(link->name), link_window_name(rule->window_value), count, rule->limit);
    if (rule->reason_count == 1) {
        reason_add(&cause, " (%s)", rule->reasons[0]);
    }
    report_limit(admin, rule, link->name,
        (struct finding){
            FINDING_RULE, .cause = cause.text, .value_billionths = (int64_t)(count * SEC_NS) });
}

/* What the operator has taken away is not missed. */
static bool
is_watched(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    return !link->disabled && !link->drained &&
           !findings_is_new_partner(&admin->alerts.findings, link);
}

/* The other conditions select findings (findings_raise_rules()), or concern functions (ledger_findings.c). */
static void
judge_link(struct admin_bridge *admin, uint32_t index)
{
    const struct config_alerts *config = admin->alerts.config;
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, index);
    bool is_link_watched = is_watched(admin, &link);
    bool has_recovered = have_refusals_ceased(&admin->alerts.findings, &link, !is_link_watched);
    for (size_t i = 0; is_link_watched && config->enabled && i < config->rule_count; i++) {
        const struct config_alert *rule = &config->rules[i];
        if (!findings_is_link_selected(rule, link.name)) {
            continue;
        }
        if (rule->when == CONDITION_AVAILABILITY) {
            judge_availability(admin, rule, &link);
        } else if (rule->when == CONDITION_FAILURES) {
            judge_calls(admin, rule, &link, has_recovered);
        } else if (rule->when == CONDITION_PRUNES) {
            judge_prunes(admin, rule, &link);
        }
    }
}

/* ---- Links that are down ---- */

/* Whether the link may yet show the certificate or connection of an alert again. */
static bool
may_show_again(
    const struct admin_bridge *admin, const struct bridge_link_stats *link, bool is_of_peer)
{
    const struct link_notes *notes = NOTED_LAST(&admin->alerts.findings, link_notes, link->name);
    /* A link that looks for a new connection, as after an expiry, is up for a moment without one. */
    return link->state != LINK_UP ||
           (admin->admin.source.list_expiries != NULL && !notes->has_far_chain) ||
           (is_of_peer && link->bridges_connected < notes->bridge_count);
}

/* A link that returns does not show at once that a function or topic is still missed. */
static bool
may_find_again(
    const struct findings *findings, const struct bridge_link_stats *link, struct span condition)
{
    const struct link_notes *notes = NOTED_LAST(findings, link_notes, link->name);
    /* A sync can take many rounds, and a break can be shorter than one. */
    uint64_t up_ns = !findings_is_link_heard(link)
                         ? 0
                         : min_u64(instant_between(link->session->up_since, findings->now.mono),
                               instant_between(notes->down_at, findings->now.mono));
    /* Topics that have another path are judged there. */
    return (span_is(condition, "function_lost") && up_ns < LOSS_RECORDED_NS) ||
           (span_is(condition, "topics") && !notes->has_other_way && up_ns < OBSTACLE_NAMED_NS) ||
           (span_is(condition, "divergence") && link->state != LINK_UP);
}

/* The certificates, connection, table and flows of a link that is down cannot be judged, so their alerts must not resolve. */
static void
keep_alert(struct admin_bridge *admin, struct alert *alert)
{
    /* A subject is a key: "LINK[:…]", or "USE:KIND:LINK[:peer]" from findings_certificates.c. */
    const struct span condition = span_from_text(alert->condition);
    bool is_of_certificate = span_is(condition, "certificate");
    struct span rest = span_from_text(alert->subject);
    struct span name = span_take_until(&rest, ':');
    struct bridge_link_stats link;
    for (int i = 0; is_of_certificate && rest.size > 0 && i < 2; i++) {
        name = span_take_until(&rest, ':');
    }
    if (!findings_find_link(admin, name, &link) || !is_watched(admin, &link)) {
        return;
    }
    if (is_of_certificate || span_is(condition, "connection")) {
        alert->is_found = may_show_again(admin, &link, span_is(rest, "peer"));
    } else {
        alert->is_found = may_find_again(&admin->alerts.findings, &link, condition);
        if (alert->is_found && link.state != LINK_UP) {
            alert_add_remark(alert, "As last seen before the link was found down: ");
        }
    }
}

/* ---- Rounds ---- */

static void
begin_round(struct admin_bridge *admin, struct now now)
{
    struct admin_alerts *alerts = &admin->alerts;
    alerts->round_began_at = now.mono;
    alerts->is_outdated = false;
    alerts->is_round_open = true;
    alerts->next_link = 0;
    findings_begin_round(admin, now);
    admin_silences_update(admin, now.wall);
    findings_note_sibling_outages(admin);
    findings_check_cluster(admin);
    findings_update_known_partners(admin);
}

/* Ask the siblings if a message is nearly due, so that their lists are recent when it is written. */
static void
ask_siblings(struct admin_bridge *admin, struct instant now)
{
    const struct alert_sender *sender = &admin->alerts.sender;
    if (sender->due.ns != 0 && sender->message == NULL &&
        instant_between(now, sender->due) <= ASK_BEFORE_NS) {
        (void)admin_siblings_want_round(&admin->siblings);
    }
}

/* keep_alert() must see the links in the same state as the check of certificates, so the last slice runs both. */
static void
end_round(struct admin_bridge *admin, struct now now)
{
    struct admin_alerts *alerts = &admin->alerts;
    findings_check_process(admin);
    findings_check_certificates(admin);
    findings_check_counters(admin);
    if (alerts->judge_state != NULL) {
        alerts->judge_state(admin, now);
    }
    findings_check_topics(admin, now);
    findings_end_round(admin);
    LIST_EACH (struct alert, alert, &alerts->book.now, link) {
        if (alerts->config->enabled && alert->state == ALERT_FIRING && !alert->is_found) {
            keep_alert(admin, alert);
        }
    }
    alert_book_end_round(&alerts->book, now);
    alert_sender_notice(&alerts->sender, now);
    ask_siblings(admin, now.mono);
    alerts->is_round_open = false;
    alerts->rounds_ended++;
}

void
admin_alerts_run_slice(struct admin_bridge *admin, struct now now, uint32_t link_count)
{
    struct admin_alerts *alerts = &admin->alerts;
    bool is_whole = link_count == UINT32_MAX;
    if (alerts->is_round_open) {
        findings_resume_round(admin, now);
    } else {
        begin_round(admin, now);
    }
    for (; link_count > 0 && admin_bridge_seek_link(admin, &alerts->next_link); link_count--) {
        findings_check_link(admin, alerts->next_link);
        judge_link(admin, alerts->next_link++);
    }
    if (link_count > 0 && (is_whole || !flows_run_slice(admin))) {
        end_round(admin, now);
        alerts->due = instant_after(alerts->round_began_at, ADMIN_ALERTS_ROUND_NS);
    } else {
        findings_pause_round(&alerts->findings);
        /* The pause begins when the slice ends. The next one would otherwise follow a slow one before the loop polls. */
        alerts->due = instant_after(admin_now(admin).mono, ADMIN_ALERTS_SLICE_PAUSE_NS);
    }
}

void
admin_alerts_run_round(struct admin_bridge *admin, struct now now)
{
    /*
     * An open round has old results, so a fresh one follows it. It must still visit each link, or that link's alerts would resolve.
     * A reload may have moved a link to an index that the round has passed.
     */
    if (admin->alerts.is_round_open) {
        admin->alerts.next_link = admin->alerts.is_outdated ? 0 : admin->alerts.next_link;
        admin_alerts_run_slice(admin, now, UINT32_MAX);
    }
    admin_alerts_run_slice(admin, now, UINT32_MAX);
}

void
admin_alerts_advance(struct admin_bridge *admin, struct now now)
{
    const struct admin_alerts *alerts = &admin->alerts;
    /* Readers get the last result while a round is open. After a start or a reload there is no valid one. */
    if (alerts->is_outdated || !alerts->findings.shown.has_begun) {
        admin_alerts_run_round(admin, now);
    } else {
        admin_alerts_run_slice(admin, now, ADMIN_ALERTS_SLICE_LINKS);
    }
}

void
admin_alerts_notice(struct admin_bridge *admin, struct now now)
{
    if (instant_reached(admin->alerts.due, now.mono)) {
        admin_alerts_advance(admin, now);
    }
}

void
admin_alerts_refresh(struct admin_bridge *admin, struct now now)
{
    if (admin->alerts.is_outdated) {
        admin_alerts_run_round(admin, now);
    }
}

/* ---- Life ---- */

/* Without memory, the message goes out without a verdict. So it does after the first round. */
static void
write_verdict(const struct alert_sender *sender, struct wall now, struct reason *text)
{
    const struct admin_bridge *admin = CONTAINER_OF(sender, struct admin_bridge, alerts.sender);
    if (findings_is_young(admin, ADMIN_ALERTS_ROUND_NS)) {
        return;
    }
    json_t *verdict = json_memory_keep(findings_describe_verdict(admin, NULL, now));
    reason_set(text, "%.*s",
        SPAN_ARGS(printable_cut(admin_get_span(verdict, "text"), sizeof(text->text) - 1)));
    json_decref(verdict);
}

void
admin_alerts_follow(struct admin_alerts *alerts, const struct config_alerts *config)
{
    const struct alert_target target = {
        .url = config->webhook.url,
        .ca_file = config->webhook.ca_file,
        .format = config->webhook.format,
        .wait_ns = config->webhook.wait_ns,
    };
    alerts->is_outdated = alerts->config != NULL;
    alerts->config = config;
    alert_sender_change_target(&alerts->sender, &target);
}

void
admin_alerts_begin(struct admin_bridge *admin, const struct config_alerts *config,
    const struct beside *beside, struct log *log)
{
    struct admin_alerts *alerts = &admin->alerts;
    alert_book_init(&alerts->book, log);
    alerts->sender = (struct alert_sender){ .book = &alerts->book,
        .log = log,
        .beside = *beside,
        .post = http_post,
        .bridge = admin->name,
        .federation = admin->federation,
        .write_verdict = write_verdict,
        .is_sent_by_sibling = admin_alerts_is_sent_by_sibling };
    admin_silences_begin(admin);
    admin_alerts_follow(alerts, config);
}

void
admin_alerts_end(struct admin_alerts *alerts)
{
    findings_destroy(&alerts->findings);
    admin_silences_end(&alerts->silences);
    alert_sender_destroy(&alerts->sender);
    alert_book_destroy(&alerts->book);
}
