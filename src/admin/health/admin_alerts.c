/* SPDX-License-Identifier: Apache-2.0 */
/* admin_alerts.c - what counts as wrong: each condition of a rule, for each link or certificate. */
#include "admin/health/admin_alerts.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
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

/* So long may one of a partner's bridges be away, as for a restart, before the alert about its certificate ends. */
#define BRIDGE_AWAY_NS (300 * SEC_NS)

#define PPM 1000000u

/* By link: how many of the partner's bridges it has lately been connected to. */
struct bridge_count_notes {
    uint32_t count;
    struct instant seen_at;
};

/* One rule in one round. */
struct round {
    struct admin_bridge *admin;
    const struct config_alert *rule;
    struct now now;
    struct span link;   /* empty: the rule concerns no single link */
    struct span item;   /* tells apart the faults of one subject; or empty */
    bool is_returning;  /* the link has a connection again, but is not up yet */
    bool has_recovered; /* the rule's window still has the fault, but the link works again */
    bool
        is_covered; /* a sibling or another way carries the link's traffic, so a critical rule only warns */
};

static PRINTF(5) void tell(const struct round *round, struct span subject, int64_t value,
    int64_t limit, const char *format, ...)
{
    char message[REASON_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    const struct alert_fault fault = { .rule = span_from_text(round->rule->name),
        .subject = subject,
        .condition = config_condition_name(round->rule->when),
        .severity = round->is_covered && strcmp(round->rule->severity, "critical") == 0
                        ? "warning"
                        : round->rule->severity,
        .for_ns = round->rule->for_ns,
        .value_billionths = value,
        .limit_billionths = limit,
        .keeps_message = round->is_returning,
        .item = round->item,
        .is_item_known = findings_may_be_restored(round->admin),
        .message = message };
    enum config_condition when = round->rule->when;
    /* The other conditions have findings of their own, whatever the rules are. */
    if (when != CONDITION_AVAILABILITY && when != CONDITION_FAILURES && when != CONDITION_PRUNES) {
        struct alert_book *book = &round->admin->alerts.book;
        /* An alert that fires already must not look resolved. */
        if (!admin_silences_cover(round->admin, (struct silence_subject){ .link = round->link }) ||
            alert_book_find_firing(book, &fault) != NULL) {
            (void)alert_book_tell(book, &fault, round->now);
        }
        return;
    }
    struct reason key;
    reason_set(&key, "%.*s:%s", SPAN_ARGS(subject), round->rule->name);
    const struct finding finding = {
        .kind = when == CONDITION_FAILURES ? FINDING_FAILURES : FINDING_RULE,
        .subject = span_from_text(key.text),
        .cause = message,
        .link = subject,
        .has_ended = round->has_recovered,
        .rule = &fault,
    };
    if (when == CONDITION_FAILURES) {
        ledger_findings_report_sum(round->admin, finding);
    } else {
        findings_report(round->admin, &finding);
    }
}

/* ---- Links ---- */

/* The rule selects the finding `link-down`, and gives it a name, a severity and a delay. */
static void
judge_state(const struct round *round, const struct bridge_link_stats *link)
{
    const struct link_notes *notes = NOTED(&round->admin->alerts.findings, link_notes, link->name);
    struct round with_state = *round;
    with_state.is_covered = notes->is_covered;
    with_state.is_returning = findings_is_link_returning(link);
    if (notes->down_cause.size > 0) {
        tell(&with_state, link->name, 0, (int64_t)SEC_NS, "L%.*s",
            SPAN_ARGS(span_after(notes->down_cause, 1)));
    }
}

static void
judge_availability(const struct round *round, const struct bridge_link_stats *link)
{
    const struct span name = link->name;
    uint32_t up_ppm = admin_state_availability_ppm(
        round->admin, link, round->rule->window_value, round->now.mono);
    if (up_ppm < round->rule->limit_value) {
        tell(round, name, (int64_t)up_ppm * 1000, (int64_t)round->rule->limit_value * 1000,
            "Link %.*s was up for %u.%02u%% of the last %s, less than %s", SPAN_ARGS(name),
            up_ppm / 10000, up_ppm / 100 % 100, link_window_name(round->rule->window_value),
            round->rule->limit);
    }
}

static uint64_t
count_refusals(const struct bridge_link_stats *link)
{
    return admin_bridge_refused(&link->counters.to_link) +
           admin_bridge_refused(&link->counters.from_link);
}

/*
 * Record the refusals of a disabled or drained link with a time so far back that they count as stopped. Otherwise the rule
 * `failures` would take them for a new fault when the link is enabled.
 */
static void
note_intended_refusals(const struct findings *findings, const struct bridge_link_stats *link)
{
    uint64_t now_ns = findings->now.mono.ns;
    (void)counter_log_read(&findings->counters, "refused calls", link->name, count_refusals(link),
        0, (struct instant){ now_ns - min_u64(now_ns, baseline_silence_ns(0)) });
}

/*
 * Whether a link's refusals have stopped. Each round must ask, whatever the rules: a reload can bring a rule, and the share also
 * rises when old successes leave the window, long after the last refusal.
 */
static bool
have_refusals_ceased(const struct findings *findings, const struct bridge_link_stats *link)
{
    uint64_t refused = count_refusals(link);
    uint64_t successes = link->counters.to_link.by_result[CALL_RESULT_OK] +
                         link->counters.from_link.by_result[CALL_RESULT_OK];
    /* A link that has become idle has no success to show its recovery, so the ledger's shortest silence counts too. */
    const struct counter_growth growth = counter_log_read(
        &findings->counters, "refused calls", link->name, refused, 0, findings->now.mono);
    /* The refusals of an outage end with that outage. The last of them are counted a round after it. */
    const struct instant down_at = NOTED_LATELY(findings, link_notes, link->name)->down_at;
    bool is_repaired =
        findings_is_link_heard(link) && down_at.ns != 0 &&
        growth.age_ns + 2 * ADMIN_ALERTS_ROUND_NS >= instant_between(down_at, findings->now.mono);
    return findings_has_recovered(findings, link->name, successes, refused) || is_repaired ||
           growth.age_ns > baseline_silence_ns(0);
}

static void
judge_calls(const struct round *round, const struct bridge_link_stats *link, bool has_recovered)
{
    const struct admin_link_past past = admin_bridge_link_past(
        round->admin, link->index, round->rule->window_value, round->now.mono);
    uint64_t limit_ppm = round->rule->limit_value;
    struct round with_state = *round;
    with_state.has_recovered = has_recovered;
    if (past.calls > 0 && past.lost * PPM > past.calls * limit_ppm) {
        tell(&with_state, link->name, (int64_t)(past.lost * SEC_NS / past.calls),
            (int64_t)limit_ppm * 1000,
            "%" PRIu64 " of %" PRIu64
            " calls over link %.*s in the last %s were refused or timed out, more than %s",
            past.lost, past.calls, SPAN_ARGS(link->name),
            link_window_name(round->rule->window_value), round->rule->limit);
    }
}

/* Whether a list of a rule has the name. An empty list has all. */
static bool
is_listed(const char *const *names, size_t count, struct span name)
{
    return count == 0 || span_is_one_of(name, names, count);
}

static void
judge_prunes(const struct round *round, const struct bridge_link_stats *link)
{
    struct reason message;
    struct record *record = round->admin->record;
    struct record_link *recorded = record_find_link(record, link->name);
    if (recorded == NULL) {
        return;
    }
    const uint64_t *prunes = prunes_count_recent(record, recorded, round->rule->window_value);
    uint64_t count = 0;
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        struct span reason = span_from_text(prune_reason_name((enum prune_reason)i));
        count += is_listed(round->rule->reasons, round->rule->reason_count, reason) ? prunes[i] : 0;
    }
    if (count <= round->rule->limit_value) {
        return;
    }
    reason_set(&message, "Functions of link %.*s removed in the last %s: %" PRIu64 ", more than %s",
        SPAN_ARGS(link->name), link_window_name(round->rule->window_value), count,
        round->rule->limit);
    if (round->rule->reason_count == 1) {
        reason_add(&message, " (%s)", round->rule->reasons[0]);
    }
    tell(round, link->name, (int64_t)(count * SEC_NS), (int64_t)(round->rule->limit_value * SEC_NS),
        "%s", message.text);
}

/* What the operator has taken away is not missed. */
static bool
is_watched(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    return !link->disabled && !link->drained &&
           !findings_is_new_partner(&admin->alerts.findings, link);
}

static void
judge_tables(const struct round *round, uint32_t link)
{
    const struct bridge *bridge = round->admin->bridge;
    for (uint32_t id = link; id != SESSION_NONE; id = bridge_next_session(bridge, id)) {
        const struct bridge_link_stats session = bridge_session_stats(bridge, id);
        if (!session.disabled && !session.drained && !session.is_vacant &&
            session.diverged_ns != 0) {
            tell(round, session_name_link(session.name), (int64_t)session.diverged_ns, 0,
                "The functions of link %.*s differ from the partner's exports",
                SPAN_ARGS(session.name));
        }
    }
}

static void
note_bridge_count(struct findings *findings, const struct bridge_link_stats *link)
{
    const struct bridge_count_notes last = *NOTED_LAST(findings, bridge_count_notes, link->name);
    bool is_one_away = link->bridges_connected < last.count &&
                       instant_between(last.seen_at, findings->now.mono) < BRIDGE_AWAY_NS;
    *NOTE(findings, bridge_count_notes, link->name) =
        is_one_away ? last
                    : (struct bridge_count_notes){ link->bridges_connected, findings->now.mono };
}

/* Apply the rules that concern single links. */
static void
judge_link(struct admin_bridge *admin, uint32_t index)
{
    const struct config_alerts *config = admin->alerts.config;
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, index);
    bool is_link_watched = is_watched(admin, &link);
    bool has_recovered = is_link_watched && have_refusals_ceased(&admin->alerts.findings, &link);
    note_bridge_count(&admin->alerts.findings, &link);
    if (!is_link_watched) {
        note_intended_refusals(&admin->alerts.findings, &link);
    }
    for (size_t i = 0; config->enabled && i < config->rule_count; i++) {
        const struct config_alert *rule = &config->rules[i];
        const struct round round = { admin, rule, .now = admin->alerts.findings.now,
            .link = link.name };
        if (!is_listed(rule->links, rule->link_count, link.name) ||
            (!is_link_watched && rule->when != CONDITION_DIVERGENCE)) {
            continue;
        }
        switch (rule->when) {
        case CONDITION_LINK_DOWN:
            judge_state(&round, &link);
            break;
        case CONDITION_AVAILABILITY:
            judge_availability(&round, &link);
            break;
        case CONDITION_DIVERGENCE:
            judge_tables(&round, index);
            break;
        case CONDITION_FAILURES:
            judge_calls(&round, &link, has_recovered);
            break;
        case CONDITION_PRUNES:
            judge_prunes(&round, &link);
            break;
        case CONDITION_CERTIFICATE:
        case CONDITION_SIBLINGS:
        case CONDITION_SUCCESS_RATE:
        case CONDITION_LATENCY:
            break; /* These concern no single link; see judge_bridge() and ledger_rules.h. */
        }
    }
}

/* ---- Certificates ---- */

struct chain_round {
    const struct round *round;
    enum runtime_certificate_use use;
};

static void
judge_expiry(void *owner, const struct tls_expiry *item)
{
    const struct chain_round *chains = owner;
    const struct round *round = chains->round;
    struct reason message;
    if (item->end.ns == INT64_MAX ||
        !tls_ends_soon(item->start, item->end, round->now.wall, round->rule->limit_value)) {
        return;
    }
    const struct reason subject = findings_subject_of_expiry(chains->use, item);
    bool is_list = item->kind == TLS_ITEM_REVOCATIONS;
    reason_set(&message, "%s%s %s at %s", is_list ? "The revocation list of " : "", item->name,
        item->end.ns < round->now.wall.ns ? "expired" : "expires",
        value_write_time(item->end).text);
    if (item->link != NULL) {
        const char *side = item->of_peer ? "the partner's side of " : "this side of ";
        /* Our operator keeps `crl_file` current, although its lists are the partner's. */
        reason_add(&message, " (%slink %s)", is_list ? "" : side, item->link);
    }
    struct round with_item = *round;
    with_item.item = span_from_text(item->name);
    tell(&with_item, span_from_text(subject.text), item->end.ns - round->now.wall.ns,
        (int64_t)round->rule->limit_value, "%s", message.text);
}

static void
judge_certificates(const struct round *round)
{
    const struct admin_source *source = &round->admin->admin.source;
    struct chain_round chains = { .round = round };
    for (; source->list_expiries != NULL && chains.use < RUNTIME_CERTIFICATE_USE_COUNT;
         chains.use++) {
        source->list_expiries(source->owner, chains.use, judge_expiry, &chains);
    }
}

static void
judge_siblings(const struct round *round)
{
    size_t index = 0;
    const json_t *item = NULL;
    json_array_foreach(round->admin->siblings.differences, index, item)
    {
        struct round with_item = *round;
        with_item.item = admin_get_span(item, "part");
        tell(&with_item, admin_get_span(item, "partner"), (int64_t)SEC_NS, 0, "%s",
            admin_get_text(item, "message"));
    }
}

/* ---- Links that are down ---- */

static void
strike_link(void *name, const struct tls_expiry *item)
{
    if (item->of_peer && !item->of_authority_file && span_is(*(struct span *)name, item->link)) {
        *(struct span *)name = SPAN_NONE;
    }
}

/* A link that looks for a new connection, as after an expiry, is up for a moment without one. */
static bool
has_far_chain(const struct admin_source *source, struct span name)
{
    for (enum runtime_certificate_use use = 0;
         source->list_expiries != NULL && use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        source->list_expiries(source->owner, use, strike_link, &name);
    }
    return name.size == 0 || source->list_expiries == NULL;
}

static bool
is_about_to_resolve(const struct alert *alert)
{
    return alert->state == ALERT_FIRING && !alert->is_found;
}

static bool
has_alert_to_resolve(const struct alert_book *book)
{
    const struct alert *alert = alert_next(&book->now, NULL);
    while (alert != NULL && !is_about_to_resolve(alert)) {
        alert = alert_next(&book->now, alert);
    }
    return alert != NULL;
}

/* A link that returns does not show at once that a function or topic is still missed. */
static uint64_t
time_to_find_again_ns(
    const struct admin_bridge *admin, const struct bridge_link_stats *link, struct span condition)
{
    if (span_is(condition, "function_lost")) {
        return LOSS_RECORDED_NS;
    }
    /* Topics that have another path are judged there. */
    return span_is(condition, "topics") &&
                   !NOTED_LATELY(&admin->alerts.findings, link_notes, link->name)->has_other_way
               ? OBSTACLE_NAMED_NS
               : 0;
}

/* A sync can take many rounds, and a break can be shorter than one. */
static uint64_t
time_up_ns(
    const struct admin_bridge *admin, const struct bridge_link_stats *link, struct instant now)
{
    const struct instant down_at =
        NOTED_LATELY(&admin->alerts.findings, link_notes, link->name)->down_at;
    return !findings_is_link_heard(link) ? 0
                                         : min_u64(instant_between(link->session->up_since, now),
                                               instant_between(down_at, now));
}

/* The certificates, connection, table and flows of a link that is down cannot be judged, so their alerts must not resolve. */
static void
keep_alerts(struct admin_bridge *admin, const struct bridge_link_stats *link, struct instant now)
{
    const struct span name = link->name;
    struct alert *alert = NULL;
    while ((alert = alert_next(&admin->alerts.book.now, alert)) != NULL) {
        if (!is_about_to_resolve(alert)) {
            continue;
        }
        /* A subject is a key: "LINK[:…]", or "USE:KIND:LINK[:peer]" from findings_subject_of_expiry(). */
        const struct span condition = span_from_text(alert->condition);
        bool is_of_certificate = span_is(condition, "certificate");
        struct span rest = span_from_text(alert->subject);
        struct span owner = span_take_until(&rest, ':');
        while (is_of_certificate && !span_equal(owner, name) && rest.size > 0) {
            owner = span_take_until(&rest, ':');
        }
        if (!span_equal(owner, name)) {
            continue;
        }
        if (is_of_certificate || span_is(condition, "connection")) {
            bool is_owner_away =
                span_is(rest, "peer") &&
                link->bridges_connected <
                    NOTED_LATELY(&admin->alerts.findings, bridge_count_notes, name)->count;
            alert->is_found = link->state != LINK_UP || is_owner_away ||
                              !has_far_chain(&admin->admin.source, name);
        } else {
            uint64_t up_ns = time_up_ns(admin, link, now);
            alert->is_found = up_ns < time_to_find_again_ns(admin, link, condition) ||
                              (link->state != LINK_UP && span_is(condition, "divergence"));
            if (alert->is_found && link->state != LINK_UP) {
                alert_add_remark(alert, "As last seen before the link was found down: ");
            }
        }
    }
}

/* ---- Rounds ---- */

/* Apply the rules that concern no single link. */
static void
judge_bridge(struct admin_bridge *admin, struct now now)
{
    const struct config_alerts *config = admin->alerts.config;
    for (size_t i = 0; config->enabled && i < config->rule_count; i++) {
        const struct round round = { admin, &config->rules[i], .now = now };
        if (round.rule->when == CONDITION_CERTIFICATE) {
            judge_certificates(&round);
        } else if (round.rule->when == CONDITION_SIBLINGS) {
            judge_siblings(&round);
        }
    }
}

static void
enter_stage(struct admin_alerts *alerts, enum alert_stage stage)
{
    alerts->stage = stage;
    alerts->next_link = 0;
}

static void
begin_round(struct admin_bridge *admin, struct now now)
{
    struct admin_alerts *alerts = &admin->alerts;
    alerts->round_began_at = now.mono;
    alerts->is_outdated = false;
    findings_begin_round(&alerts->findings, now);
    admin_silences_update(admin, now.wall);
    findings_note_sibling_outages(admin);
    findings_check_cluster(admin);
    findings_update_known_partners(admin);
    enter_stage(alerts, ALERT_STAGE_FINDINGS);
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

/* keep_alerts() must see the links in the same state as the rules for certificates, so the last slice runs both. */
static void
end_round(struct admin_bridge *admin, struct now now)
{
    struct admin_alerts *alerts = &admin->alerts;
    judge_bridge(admin, now);
    if (alerts->judge_state != NULL) {
        alerts->judge_state(admin, now);
    }
    findings_check_topics(admin, now);
    findings_report_unnamed(admin);
    findings_end_round(admin);
    if (alerts->config->enabled && has_alert_to_resolve(&alerts->book)) {
        for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
            const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
            if (is_watched(admin, &link)) {
                keep_alerts(admin, &link, now.mono);
            }
        }
    }
    alert_book_end_round(&alerts->book, now);
    alert_sender_notice(&alerts->sender, now);
    ask_siblings(admin, now.mono);
    enter_stage(alerts, ALERT_STAGE_IDLE);
}

/* false: the budget has run out before the last link. */
static bool
visit_links(struct admin_bridge *admin, void (*visit)(struct admin_bridge *admin, uint32_t index),
    uint32_t *budget)
{
    for (uint32_t *link = &admin->alerts.next_link; admin_bridge_seek_link(admin, link); ++*link) {
        if (*budget == 0) {
            return false;
        }
        --*budget;
        visit(admin, *link);
    }
    return true;
}

void
admin_alerts_run_slice(struct admin_bridge *admin, struct now now, uint32_t link_count)
{
    struct admin_alerts *alerts = &admin->alerts;
    uint32_t budget = link_count;
    if (alerts->stage == ALERT_STAGE_IDLE) {
        begin_round(admin, now);
    } else {
        findings_resume_round(&alerts->findings, now);
    }
    if (alerts->stage == ALERT_STAGE_FINDINGS && visit_links(admin, findings_check_link, &budget)) {
        findings_check_process(admin);
        findings_check_certificates(admin);
        findings_check_counters(admin);
        enter_stage(alerts, ALERT_STAGE_RULES);
    }
    if (alerts->stage == ALERT_STAGE_RULES && visit_links(admin, judge_link, &budget)) {
        end_round(admin, now);
        alerts->due = instant_after(alerts->round_began_at, ADMIN_ALERTS_ROUND_NS);
    } else {
        findings_pause_round(&alerts->findings);
        alerts->due = instant_after(now.mono, ADMIN_ALERTS_SLICE_PAUSE_NS);
    }
}

void
admin_alerts_run_round(struct admin_bridge *admin, struct now now)
{
    /*
     * An open round has old results, so a fresh one follows it. It must still visit each link, or that link's alerts would resolve.
     * A reload may have moved a link to an index that the round has passed.
     */
    if (admin->alerts.stage != ALERT_STAGE_IDLE) {
        if (admin->alerts.is_outdated) {
            enter_stage(&admin->alerts, ALERT_STAGE_FINDINGS);
        }
        admin_alerts_run_slice(admin, now, UINT32_MAX);
    }
    admin_alerts_run_slice(admin, now, UINT32_MAX);
}

void
admin_alerts_notice(struct admin_bridge *admin, struct now now)
{
    const struct admin_alerts *alerts = &admin->alerts;
    if (!instant_reached(alerts->due, now.mono)) {
        return;
    }
    /* Readers get the last result while a round is open. After a start or a reload there is no valid one. */
    if (alerts->is_outdated || !alerts->findings.shown.has_begun) {
        admin_alerts_run_round(admin, now);
    } else {
        admin_alerts_run_slice(admin, now, ADMIN_ALERTS_SLICE_LINKS);
    }
}

void
admin_alerts_refresh(struct admin_bridge *admin, struct now now)
{
    if (admin->alerts.is_outdated) {
        admin_alerts_run_round(admin, now);
    }
}

/* The first round precedes any answer of a link or sibling. */
static bool
is_first_round(const struct admin_bridge *admin)
{
    return instant_between(admin->admin.started.mono, admin->alerts.findings.now.mono) <
           ADMIN_ALERTS_ROUND_NS;
}

json_t *
admin_alerts_describe_status(const struct admin_bridge *admin, const struct admin_call *call)
{
    return findings_describe_start(
        admin, call->token, is_first_round(admin) || admin->blocks.is_waiting, call->now.wall);
}

/* ---- Life ---- */

/* Without memory, the message goes out without a verdict. So it does after the first round. */
static void
write_verdict(const struct alert_sender *sender, struct wall now, struct reason *text)
{
    const struct admin_bridge *admin = CONTAINER_OF(sender, struct admin_bridge, alerts.sender);
    if (is_first_round(admin)) {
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
