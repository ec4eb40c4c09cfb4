/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_findings.c - findings for functions that fail more often, or are slower, than usual or than a rule allows.
 *
 * Findings go to webhooks and logs, and can be read without a token. So their cause names the type of an error, but never its message.
 */
#include <inttypes.h>
#include <math.h>

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "admin/usage/ledger_rules.h"
#include "host/link/link_remedy.h"

/* If the share of errors is so much above the usual one, doctor fails. Below, it warns. */
#define OUTAGE_SHARE 0.15

/* The share of an older deviation says little about the present, so the recent usage counts. */
#define RECENT_NS (300 * SEC_NS)

/* A run of failures counts for the siblings while its last one is this recent. A bridge lists so many runs. */
#define RUN_SHARED_NS (900 * SEC_NS)
#define RUNS_MAX      200u

/* A finding about one function, with the memory of its texts. */
struct draft {
    struct admin_bridge *admin;
    struct finding finding;
    struct reason subject;
    struct reason alert_subject;
    struct reason cause;
    struct usage_group group;
    struct flow flow; /* if the calls have a link */
    struct flow_fault fault;
};

static void
add_duration(struct reason *text, uint64_t time_us)
{
    double seconds = (double)time_us / 1e6;
    if (seconds < 1) {
        reason_add(text, "%.*f ms", seconds < 0.01, seconds * 1e3);
    } else if (seconds < 120) {
        reason_add(text, "%.*f s", seconds < 10, seconds);
    } else {
        reason_add(text, "%.0f min", seconds / 60);
    }
}

/* "4 calls over link eu in the last 2 min". Siblings carry other calls of the function, so beside them the text names this bridge. */
static void
add_calls(struct reason *cause, const struct admin_bridge *admin, uint64_t calls, struct span link,
    uint64_t period_ns)
{
    reason_add(cause, "%" PRIu64 " calls", calls);
    if (admin_siblings_exist(&admin->siblings)) {
        reason_add(cause, " that %.*s carried", SPAN_ARGS(admin->name));
    }
    reason_add(cause, "%s%.*s in the last ", link.size > 0 ? " over link " : "", SPAN_ARGS(link));
    add_duration(cause, period_ns / US_NS);
}

/* The provider of an export is in our cluster, unless this bridge is a hub that has imported the function. */
static void
begin_flow(struct draft *draft, const struct usage_row *row)
{
    struct bridge *bridge = draft->admin->bridge;
    struct flow *flow = &draft->flow;
    *flow = (struct flow){ .direction = row->direction,
        .link = session_id_link(row->last_session),
        .name = row->key.function,
        .remote_name = row->key.link_function,
        .origin = row->key.origin };
    if (row->direction == POLICY_IMPORT && !row->key.is_routed) {
        *flow = flow_of_import(draft->admin, flow->link, flow->name);
    }
    draft->finding = flow_begin_finding(draft->admin, flow, FINDING_FUNCTION_FAILING);
    const struct rib_offer *offer =
        row->direction == POLICY_IMPORT || flow->name.size == 0
            ? NULL
            : rib_next_fitting_offer(bridge_rib(bridge),
                  &(struct catalog_query){ .function = flow->name }, true, NULL);
    if (offer != NULL && offer->chosen != NULL) {
        const struct advertisement route = rib_import_in(offer->chosen);
        draft->finding.party = PARTY_PARTNER_CLUSTER;
        draft->finding.party_link = bridge_link_stats(bridge, rib_import_link(offer->chosen)).name;
        draft->finding.origin = route.origin;
        draft->finding.party_federation = route.path.count > 1 ? SPAN_NONE : route.origin;
    }
}

static bool
has_code(const struct ledger_error *error, enum call_code code)
{
    return strcmp(error->type, call_result_name(call_result_index(code))) == 0;
}

/* Who has closed or blocked the way that the error's calls took. PARTY_OF_ROW: the errors came before that. */
static enum finding_party
party_of_closing(const struct draft *draft, const struct ledger_error *error)
{
    const struct bridge_link_stats link = bridge_link_stats(draft->admin->bridge, draft->flow.link);
    const struct instant closed_at =
        findings_first_seen(&draft->admin->alerts.findings, &draft->finding, TIMER_CLOSED);
    /* A round sees the closing only after the calls that it has ended. */
    if (instant_between(error->last_at.mono, closed_at) > 2 * ADMIN_ALERTS_ROUND_NS) {
        return PARTY_OF_ROW;
    }
    /* Unless the partner has closed the link, we have, or have blocked the origin. */
    bool is_by_partner = link.state != LINK_UP && !link.disabled && !link.drained &&
                         link.session->last_error == LINK_ERROR_DISABLED;
    return is_by_partner ? PARTY_PARTNER_BRIDGE : PARTY_BRIDGE;
}

/*
 * A refusal that names no party may come from an obstacle on the path, and then ends with that obstacle. If each bridge up to the
 * origin answers, a call that gets no answer hangs in the origin's cluster.
 */
static void
ask_path(struct draft *draft, const struct ledger_error *error)
{
    struct findings *findings = &draft->admin->alerts.findings;
    struct finding *finding = &draft->finding;
    struct obstacle_notes {
        uint64_t error_at_ns; /* of the last error behind an obstacle; a further one voids it */
    };
    if (draft->flow.remote_name.size == 0 || finding->has_ended) {
        return;
    }
    draft->fault = flow_find_fault(draft->admin, &draft->flow);
    if (draft->fault.is_own_link && draft->fault.cause == LINK_CAUSE_DISABLED) {
        draft->fault.party = party_of_closing(draft, error);
        draft->fault.federation =
            draft->fault.party == PARTY_BRIDGE ? (struct reason){ "" } : draft->fault.federation;
    }
    if (draft->fault.party != PARTY_OF_ROW) {
        NOTE(findings, obstacle_notes, finding->subject)->error_at_ns = error->last_at.mono.ns;
        flow_blame(draft->admin, &draft->flow, finding, draft->fault.party,
            span_from_text(draft->fault.federation.text));
    } else if (NOTED_LAST(findings, obstacle_notes, finding->subject)->error_at_ns ==
               error->last_at.mono.ns) {
        NOTE(findings, obstacle_notes, finding->subject)->error_at_ns = error->last_at.mono.ns;
        finding->has_ended = draft->fault.cause == LINK_CAUSE_NONE;
    } else if (draft->fault.cause == LINK_CAUSE_NONE && !has_code(error, CALL_LINK_DOWN)) {
        flow_blame(draft->admin, &draft->flow, finding, PARTY_PARTNER_CLUSTER, finding->origin);
    }
}

/* An import that went with its link's file, or before this process, has no link. Only its name finds it. */
static const struct record_subject *
find_subject(const struct draft *draft)
{
    return draft->finding.link.size > 0
               ? flow_subject(draft->admin, &draft->flow)
               : record_find_import(draft->admin->record, draft->finding.function.name);
}

static bool
is_by_our_setting(const struct draft *draft, const struct ledger_error *error)
{
    return absences_was_by_setting(
        draft->admin->record, find_subject(draft), stored_time(error->last_at.wall));
}

/* By the finding's subject: the outage that has refused the function's last call. */
struct refusal_notes {
    enum finding_party party;
    struct span remark;       /* on a refused certificate; or empty */
    struct finding_code code; /* of that remark */
    uint64_t error_at_ns;     /* of that call, once the link has been up after it; else 0 */
};

/* Either end may be wrong about a certificate, so the verdict needs the link's error also after the repair. */
static struct finding_code
describe_refused_certificate(struct reason *remark, const struct link_session_stats *session,
    const struct link_outage *outage)
{
    if (conn_cause_is_distrust(session->last_cause)) {
        reason_set(remark, ", after this error of the link: %s", session->last_reason);
        return findings_code_of_end(session);
    }
    if (outage->refused_dial.size > 0) {
        reason_set(remark, ", after a refused dial in the partner's name: %.*s",
            SPAN_ARGS(outage->refused_dial));
    }
    return outage->dial_code;
}

/* Whether an error was restored from a previous process. */
static bool
is_restored(const struct draft *draft, const struct ledger_error *error)
{
    return error->last_at.mono.ns < draft->admin->admin.started.mono.ns;
}

/* Calls that an outage has refused keep its party and error after the link has returned, and through a later outage. */
static struct refusal_notes
find_outage(const struct draft *draft, const struct ledger_error *error)
{
    if (draft->finding.link.size == 0) {
        return (struct refusal_notes){ .party = PARTY_PATH };
    }
    struct findings *findings = &draft->admin->alerts.findings;
    struct refusal_notes notes = *NOTED_LAST(findings, refusal_notes, draft->finding.subject);
    struct reason remark = { "" };
    if (notes.party == PARTY_OF_ROW || notes.error_at_ns != error->last_at.mono.ns) {
        const struct bridge_link_stats link =
            bridge_link_stats(draft->admin->bridge, draft->flow.link);
        const enum finding_party party = findings_party_of_end(draft->admin, &link);
        const struct link_outage *outage = findings_last_outage(findings, link.name);
        /* An outage that began long after the last refusal says nothing about it. */
        const struct instant began = outage->since.ns != 0 ? outage->since : outage->until;
        notes.code = instant_between(error->last_at.mono, began) > FINDINGS_PRESENT_S * SEC_NS
                         ? (struct finding_code){}
                         : describe_refused_certificate(&remark, link.session, outage);
        bool is_of_outage = outage->party != PARTY_OF_ROW && !is_restored(draft, error);
        notes.party = party == PARTY_PATH && is_of_outage ? outage->party : party;
        notes.remark = span_from_text(remark.text);
        notes.error_at_ns = link.state == LINK_UP ? error->last_at.mono.ns : 0;
    }
    notes.remark = round_notes_copy(&findings->notes, notes.remark);
    *NOTE(findings, refusal_notes, draft->finding.subject) = notes;
    return notes; /* NOLINT(clang-analyzer-core.StackAddressEscape): the remark is a copy */
}

/* The first calls of an outage wait for the link, and their callers give up. So its refusals begin later than the harm. */
static void
date_from_outage(struct draft *draft)
{
    const struct link_outage *outage =
        findings_last_outage(&draft->admin->alerts.findings, draft->finding.link);
    struct instant *since = &draft->finding.since;
    if (outage->since.ns != 0 && outage->since.ns < since->ns && since->ns <= outage->until.ns) {
        *since = outage->since;
    }
}

/* A hub refuses an export with link_down when the provider's link is down. The caller's link has then stayed up. */
static bool
is_by_further_link(const struct draft *draft, const struct ledger_error *error)
{
    if (draft->flow.direction != POLICY_EXPORT || draft->finding.link.size == 0 ||
        !has_code(error, CALL_LINK_DOWN)) {
        return false;
    }
    const struct bridge_link_stats link = bridge_link_stats(draft->admin->bridge, draft->flow.link);
    return link.state == LINK_UP && link.session->up_since.ns < error->last_at.mono.ns;
}

/* Once an import is served again, its calls count for its link, so no success ends those that had none. */
static bool
has_returned(const struct draft *draft, const struct ledger_error *error)
{
    const struct rib_crossing any = { RIB_LINKS_MAX, POLICY_IMPORT, draft->finding.function.name,
        SPAN_NONE };
    /* Other refusals can recur while the import is served, so their pauses count. */
    uint64_t pause_ns = has_code(error, CALL_NOT_FOUND) ? 0 : 2 * error->baseline.longest_pause_ns;
    if (draft->finding.link.size > 0 ||
        instant_between(error->last_at.mono, draft->admin->alerts.findings.now.mono) <
            max_u64(FINDINGS_PRESENT_S * SEC_NS, pause_ns)) {
        return false;
    }
    return bridge_function_availability(draft->admin->bridge, &any).service == FUNCTION_SERVES;
}

/* Who had removed the import of a call that was refused beyond the link. PARTY_OF_ROW: the record does not tell. */
static enum finding_party
party_of_absence(const struct draft *draft, const struct ledger_error *error)
{
    struct record *record = draft->admin->record;
    int64_t at_ms = stored_time(error->last_at.wall);
    if (is_by_our_setting(draft, error)) {
        return PARTY_BRIDGE;
    }
    if (!has_code(error, CALL_NOT_FOUND)) {
        return PARTY_OF_ROW;
    }
    /* A long outage of the link prunes its imports. */
    if (absences_was_link_lost(record, find_subject(draft), at_ms)) {
        return find_outage(draft, error).party;
    }
    /* The path does not show a rule that was undone since. The record does, but cannot tell a hub's rule from the origin's. */
    return draft->fault.party == PARTY_OF_ROW && draft->flow.origin.size == 0 &&
                   absences_was_by_partners_policy(record, find_subject(draft), at_ms)
               ? PARTY_PARTNER_BRIDGE
               : PARTY_OF_ROW;
}

static void
blame_error(struct draft *draft, const struct ledger_error *error)
{
    struct finding *finding = &draft->finding;
    finding->function.error_type = error->type;
    finding->function.error_message = error->message;
    finding->has_ended |= has_returned(draft, error);
    switch (error->place) {
    case LEDGER_BEYOND_LINK:
        ask_path(draft, error);
        enum finding_party party = party_of_absence(draft, error);
        if (party == PARTY_OF_ROW) {
            return;
        }
        finding->party = party;
        break;
    case LEDGER_AT_PROVIDER:
    case LEDGER_AT_ORIGIN_BRIDGE:
        if (finding->origin.size > 0 && finding->party_federation.size == 0) {
            finding->party_link = finding->party_federation = finding->origin;
        }
        finding->party = error->place == LEDGER_AT_PROVIDER ? finding->party : PARTY_PARTNER_BRIDGE;
        finding->has_evidence = !error->is_refusal && finding->party == PARTY_PARTNER_CLUSTER;
        return;
    case LEDGER_AT_OWN_BRIDGE:
        finding->party = PARTY_BRIDGE;
        if (has_code(error, CALL_DEADLINE_EXCEEDED)) {
            finding->remedy = "our rule's limits.timeout is too short for this function: raise it; "
                              "mpregctl events --kind call names the rule";
        }
        break;
    case LEDGER_AT_PATH:
        if (is_by_our_setting(draft, error)) {
            finding->party = PARTY_BRIDGE;
        } else if (is_by_further_link(draft, error)) {
            finding->party = PARTY_PATH;
            return;
        } else {
            finding->party =
                has_code(error, CALL_LINK_DOWN) ? find_outage(draft, error).party : PARTY_PATH;
        }
        break;
    case LEDGER_AT_PARTNER_BRIDGE:
        if (error->hub[0] != '\0' && finding->link.size > 0) {
            flow_blame(draft->admin, &draft->flow, finding, PARTY_PARTNER_BRIDGE,
                span_from_text(error->hub));
            return;
        }
        finding->party = PARTY_PARTNER_BRIDGE;
        if (draft->flow.direction == POLICY_EXPORT) {
            reason_add(&draft->cause, ", as the caller's deadline is too short");
            finding->remedy =
                "ask the partner to raise the timeout of its callers or its import rule";
        }
        break;
    }
    if (has_code(error, CALL_LINK_DOWN)) {
        const struct refusal_notes outage = find_outage(draft, error);
        reason_add(&draft->cause, "%.*s", SPAN_ARGS(outage.remark));
        finding->code = outage.code;
        date_from_outage(draft);
    }
    finding->party_link = finding->party_federation = SPAN_NONE;
}

static void
describe_failures(struct draft *draft, const struct ledger_status *status)
{
    struct reason *cause = &draft->cause;
    const struct baseline *baseline = status->baseline;
    const struct ledger_error *error = status->error;
    uint64_t of_type = error == NULL ? 0 : error->baseline.deviation.bad;
    bool is_refused = of_type > 0 && error->is_refusal;
    double usual = baseline_share(baseline->usual);
    /* The count before these words includes the other types, which may be errors of the function. */
    const char *refused = of_type < baseline->deviation.bad ? " failed or were refused"
                                                            : " were refused or timed out";
    reason_add(cause, "%s", is_refused ? refused : " failed");
    if (of_type > 0) {
        const char *part = 2 * of_type > baseline->deviation.bad ? ", mostly" : ", some";
        reason_add(cause, "%s with %s", of_type < baseline->deviation.bad ? part : "", error->type);
        blame_error(draft, error);
    }
    if (baseline->usual.calls > 0) {
        reason_add(cause, "; usually %.*f %%", usual > 0 && usual < 0.1, usual * 100);
    }
    draft->finding.kind = is_refused ? FINDING_CALLS_REFUSED : FINDING_FUNCTION_FAILING;
}

static void
weigh_failures(struct finding *finding, struct reason *cause, const struct baseline *baseline,
    const struct usage_group *group, struct instant now)
{
    const struct usage_sums *recent = &group->recent;
    double excess = baseline_share(baseline->deviation) - baseline_share(baseline->usual);
    if (instant_between(baseline->since, now) > RECENT_NS && usage_sums_judged(recent) > 0) {
        double share =
            (double)(recent->failed + recent->refused) / (double)usage_sums_judged(recent);
        excess = share - baseline_share(group->rows[0]->ledger_item->entry.failures.usual);
        if (fabs(share - baseline_share(baseline->deviation)) >= 0.01) {
            reason_add(cause, "; in the last minutes %.0f %%", share * 100);
        }
    }
    finding->is_mild = excess < OUTAGE_SHARE ||
                       instant_between(baseline->since, baseline->last_bad_at) < LEDGER_RUN_NS;
}

/* Calls wait while two processes with one name displace each other on their link. That time looks like the path's. */
static bool
blame_clone(const struct admin_bridge *admin, struct finding *finding, struct reason *cause,
    const struct usage_row *row)
{
    if (finding->link.size == 0) {
        return false;
    }
    const struct bridge_link_stats link =
        bridge_link_stats(admin->bridge, session_id_link(row->last_session));
    if (link.session->clone_until.ns == 0 ||
        instant_between(link.session->clone_until, admin->alerts.findings.now.mono) > RECENT_NS) {
        return false;
    }
    reason_add(cause, ". They have waited while two processes with one name broke the link");
    finding->party = link.session->is_own_clone ? PARTY_BRIDGE : PARTY_PARTNER_BRIDGE;
    finding->remedy = "stop one of the two processes, if bridge-cloned still fires";
    return true;
}

/* Say whether the path or the provider is slow. provider_us is 0 if the partner has not told it. */
static void
blame_time(const struct admin_bridge *admin, struct finding *finding, struct reason *cause,
    const struct usage_row *row, uint64_t path_us, uint64_t provider_us)
{
    finding->kind = FINDING_FUNCTION_SLOW;
    if (row->direction == POLICY_EXPORT) {
        reason_add(cause, ". The provider behind this bridge is slow");
        finding->remedy = "ask the function's owner; mpregctl trace shows the hops of a call";
    } else if (provider_us > 0) {
        bool is_path = provider_us < path_us;
        if (is_path && blame_clone(admin, finding, cause, row)) {
            return;
        }
        /* The time of a hub includes its further links. */
        const char *rest = row->key.origin.size > 0 ? "part behind the hub" : "provider";
        reason_add(cause, ". The %s is slow: the path took ", is_path ? "path" : rest);
        add_duration(cause, path_us);
        reason_add(cause, ", and the %s ", rest);
        add_duration(cause, provider_us);
        finding->party = is_path ? PARTY_PATH : finding->party;
        finding->remedy = is_path ? "mpregctl links --wide shows the link's throughput and queue"
                                  : "the path was not slow, so ask the partner";
    }
}

static void
describe_slowness(const struct admin_bridge *admin, struct finding *finding, struct reason *cause,
    const struct usage_row *row)
{
    const struct ledger_entry *entry = &row->ledger_item->entry;
    const struct ledger_slow_time time = entry->slow_time;
    uint64_t calls = max_u64(time.calls, 1);
    reason_add(cause, " were slow, with ");
    add_duration(cause, time.total_us / calls);
    reason_add(cause, " on average; usually ");
    add_duration(cause, ledger_entry_typical_us(entry));
    blame_time(admin, finding, cause, row, (time.total_us - time.provider_us) / calls,
        time.provider_us / calls);
}

/* Calls without a link raise the alert of the link that had their import, so that it keeps its name after a restart. */
static void
name_alert(struct draft *draft)
{
    const struct record_subject *import =
        draft->group.link.size == 0 && draft->flow.direction == POLICY_IMPORT ? find_subject(draft)
                                                                              : NULL;
    if (import != NULL) {
        reason_set(
            &draft->alert_subject, "%.*s%s", SPAN_ARGS(import->link->name), draft->subject.text);
        draft->finding.alert_subject = span_from_text(draft->alert_subject.text);
    }
}

/* false: another row of the function reports, or its link is gone. */
static bool
begin_draft(struct draft *draft, struct admin_state *state, const struct usage_row *row)
{
    if (!usage_group_of(&state->usage, row, true, &draft->group) ||
        (row->key.link.size > 0 && !usage_has_link(&state->usage, row))) {
        return false;
    }
    draft->admin = state->admin;
    const struct span name = row->key.function.size > 0 ? row->key.function : SPAN("(other)");
    const char *direction = admin_bridge_direction(row->direction);
    reason_set(&draft->cause, "%.*s: ", SPAN_ARGS(name));
    reason_set(
        &draft->subject, "%.*s:%s:%.*s", SPAN_ARGS(draft->group.link), direction, SPAN_ARGS(name));
    draft->flow = (struct flow){ .direction = row->direction };
    draft->fault.party = PARTY_OF_ROW;
    draft->finding =
        (struct finding){ .party = row->direction == POLICY_EXPORT ? PARTY_CLUSTER
                                                                   : PARTY_PARTNER_CLUSTER };
    if (row->key.link.size > 0) {
        begin_flow(draft, row);
    }
    draft->finding.subject = span_from_text(draft->subject.text);
    draft->finding.cause = draft->cause.text;
    draft->finding.function = (struct finding_function){ .name = name, .direction = direction };
    name_alert(draft);
    return true;
}

/* Whether the status is that of one error type, whose counts lack calls that have failed with another. */
static bool
omits_calls(const struct ledger_entry *entry, const struct ledger_status *status)
{
    bool omits = false;
    for (const struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        omits |= error != status->error && error->last_at.mono.ns >= status->baseline->since.ns;
    }
    return omits && status->baseline != &entry->failures;
}

static const struct ledger_error *
find_last_error(const struct ledger_entry *entry)
{
    const struct ledger_error *last = entry->errors;
    for (const struct ledger_error *error = last; error != NULL; error = error->next) {
        last = error->last_at.mono.ns > last->last_at.mono.ns ? error : last;
    }
    return last;
}

/* Whether `error` is the function's last, and of an outage of its link, which has since been up for some seconds. After a restart, any working link counts. */
static bool
has_outage_ended(
    const struct draft *draft, const struct ledger_entry *entry, const struct ledger_error *error)
{
    if (draft->finding.link.size == 0 || error == NULL || error != find_last_error(entry) ||
        !has_code(error, CALL_LINK_DOWN)) {
        return false;
    }
    const struct bridge_link_stats link = bridge_link_stats(draft->admin->bridge, draft->flow.link);
    /* A new process has refused no call yet, so it need not wait for the last refusals. */
    if (is_restored(draft, error)) {
        return findings_is_link_heard(&link) || flow_ways_find_cover(draft->admin, &link) != NULL;
    }
    return findings_is_link_heard(&link) && error->last_at.mono.ns < link.session->up_since.ns &&
           instant_between(link.session->up_since, draft->admin->alerts.findings.now.mono) >=
               FINDINGS_PRESENT_S * SEC_NS;
}

static void
report_deviation(struct admin_state *state, const struct usage_row *row,
    const struct ledger_status *status, bool of_speed, struct instant now)
{
    const struct baseline *baseline = status->baseline;
    struct draft draft;
    if (status->state == BASELINE_USUAL || !begin_draft(&draft, state, row)) {
        return;
    }
    draft.finding.has_ended = status->state == BASELINE_ENDED;
    draft.finding.since = baseline->resumed_at;
    reason_add(&draft.cause, "%" PRIu64 " of ", baseline->deviation.bad);
    add_calls(&draft.cause, state->admin, baseline->deviation.calls + baseline->recovery.calls,
        draft.group.link, instant_between(baseline->since, now));
    if (of_speed) {
        describe_slowness(draft.admin, &draft.finding, &draft.cause, row);
    } else {
        describe_failures(&draft, status);
        draft.finding.has_ended |=
            has_outage_ended(&draft, &row->ledger_item->entry, status->error);
        if (omits_calls(&row->ledger_item->entry, status)) {
            reason_add(&draft.cause, "; calls with other errors are left out");
        }
        weigh_failures(&draft.finding, &draft.cause, baseline, &draft.group, now);
        draft.finding.function.is_down = ledger_entry_is_down(&row->ledger_item->entry, now);
    }
    /* The ledger is stored only every few minutes. */
    if (state->crashes.count > 0 && baseline->since.ns < state->admin->admin.started.mono.ns) {
        reason_add(&draft.cause, "; these counts can lack calls from before the bridge's crash");
    }
    findings_report_within_quota(state->admin, &draft.finding);
}

/* ---- Runs of failures that are spread over siblings ---- */

/* The latest calls of a function, which have all failed with an error that it has never had. The times are wall times. */
struct run {
    uint64_t calls;
    int64_t first_ms;
    int64_t last_ms;
};

/* NULL: the function has no recent run on this bridge. */
static const struct ledger_error *
find_run(const struct ledger_entry *entry, struct instant now)
{
    const struct ledger_error *error = entry->errors;
    while (error != NULL && (baseline_first_run_length(&error->baseline) == 0 ||
                                instant_between(error->last_at.mono, now) > RUN_SHARED_NS)) {
        error = error->next;
    }
    return error;
}

/* List this bridge's run as [calls, first_ms, last_ms], and return its sum with those that the siblings list. */
static struct run
share_run(struct admin_bridge *admin, struct span subject, const struct ledger_error *error)
{
    json_t *runs = admin->alerts.findings.next.runs;
    uint64_t length_ns = instant_between(error->baseline.since, error->last_at.mono);
    struct run sum = { .calls = baseline_first_run_length(&error->baseline),
        .first_ms = (error->last_at.wall.ns - (int64_t)length_ns) / (int64_t)MS_NS,
        .last_ms = error->last_at.wall.ns / (int64_t)MS_NS };
    struct reason key;
    reason_set(&key, "%.*s %s", SPAN_ARGS(subject), error->type);
    if (json_object_size(runs) < RUNS_MAX) {
        (void)json_object_set_new(runs, key.text,
            json_pack("[I,I,I]", (json_int_t)sum.calls, (json_int_t)sum.first_ms,
                (json_int_t)sum.last_ms));
    }
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        const json_t *run = json_object_get(sibling->runs, key.text);
        json_int_t calls = json_integer_value(json_array_get(run, 0));
        json_int_t first_ms = json_integer_value(json_array_get(run, 1));
        json_int_t last_ms = json_integer_value(json_array_get(run, 2));
        if (calls > 0 && calls <= UINT32_MAX && first_ms > 0) {
            sum.calls += (uint64_t)calls;
            sum.first_ms = first_ms < sum.first_ms ? first_ms : sum.first_ms;
            sum.last_ms = last_ms > sum.last_ms ? last_ms : sum.last_ms;
        }
    }
    return sum;
}

/* The mean pause stands for the longest one, which the siblings do not list. The run has several calls. */
static bool
has_run_ended(struct run run, struct wall now)
{
    uint64_t pause_ms = ((uint64_t)run.last_ms - (uint64_t)run.first_ms) / (run.calls - 1);
    uint64_t silence_ns = baseline_silence_ns(min_u64(pause_ms, UINT32_MAX) * MS_NS);
    return (now.ns - (int64_t)silence_ns) / (int64_t)MS_NS >= run.last_ms;
}

/* A node spreads the calls of a quiet function over the siblings, so no baseline sees enough of them. `is_reported`: this bridge's baseline does. */
static void
evaluate_run(
    struct admin_state *state, const struct usage_row *row, bool is_reported, struct instant now)
{
    const struct ledger_error *error = find_run(&row->ledger_item->entry, now);
    struct draft draft;
    if (error == NULL || !admin_siblings_exist(&state->admin->siblings) ||
        !begin_draft(&draft, state, row)) {
        return;
    }
    const struct run run = share_run(state->admin, draft.finding.subject, error);
    if (is_reported || error->baseline.is_significant || run.calls < LEDGER_RUN_CALLS ||
        run.calls == baseline_first_run_length(&error->baseline) ||
        run.last_ms - (int64_t)(LEDGER_RUN_NS / MS_NS) < run.first_ms) {
        return;
    }
    draft.finding.since = error->baseline.since;
    draft.finding.has_ended = has_run_ended(run, state->admin->alerts.findings.now.wall);
    reason_add(&draft.cause, "%" PRIu64 " calls in a row that this bridge and its siblings carried",
        run.calls);
    describe_failures(
        &draft, &(struct ledger_status){ BASELINE_DEVIATES, &error->baseline, error });
    findings_report_within_quota(state->admin, &draft.finding);
}

/* ---- Rules ---- */

/* A few failures keep the recent rate below a strict limit for minutes after they have stopped. */
static bool
has_recovered(const struct draft *draft)
{
    uint64_t bad = 0;
    for (size_t i = 0; i < draft->group.count; i++) {
        bad += draft->group.rows[i]->total.failed + draft->group.rows[i]->total.refused;
    }
    return findings_has_recovered(&draft->admin->alerts.findings, draft->finding.subject,
        draft->group.total_calls - bad, bad);
}

/* Whether all calls fail in some row, and no row's latest call of that time has succeeded. */
static bool
is_group_down(const struct usage_group *group, struct instant now)
{
    bool is_down = false;
    bool works = false;
    for (size_t i = 0; i < group->count; i++) {
        const struct ledger_item *item = group->rows[i]->ledger_item;
        if (item != NULL) {
            is_down |= ledger_entry_is_down(&item->entry, now);
            works |= item->entry.run.calls == 0 &&
                     instant_between(item->entry.run.last_at, now) < LEDGER_DOWN_NS;
        }
    }
    return is_down && !works;
}

static void
describe_success_rate(struct draft *draft, const struct config_alert *rule, uint64_t period_ns)
{
    const struct usage_sums *recent = &draft->group.recent;
    const struct ledger_error *error = find_last_error(&draft->group.rows[0]->ledger_item->entry);
    uint64_t bad = recent->failed + recent->refused;
    double rate = 1 - (double)bad / (double)usage_sums_judged(recent);
    reason_add(&draft->cause, "%" PRIu64 " of ", bad);
    add_calls(&draft->cause, draft->admin, usage_sums_judged(recent), draft->group.link, period_ns);
    reason_add(&draft->cause, " failed");
    if (error != NULL) {
        reason_add(&draft->cause, ", the last with %s", error->type);
        blame_error(draft, error);
    }
    reason_add(&draft->cause, "; rule %s demands that %s succeed", rule->name, rule->limit);
    draft->finding.kind =
        recent->refused > recent->failed ? FINDING_CALLS_REFUSED : FINDING_FUNCTION_FAILING;
    draft->finding.is_mild = (double)rule->limit_value / 1e6 - rate < OUTAGE_SHARE;
    draft->finding.has_ended = has_recovered(draft);
    draft->finding.function.is_down =
        is_group_down(&draft->group, draft->admin->alerts.findings.now.mono);
    draft->finding.value_billionths = (int64_t)(rate * 1e9);
}

static void
describe_latency(struct draft *draft, const struct config_alert *rule, uint64_t period_ns)
{
    const struct usage_group *group = &draft->group;
    uint64_t p95_ns = ledger_rules_p95_ns(group, LATENCY_TOTAL);
    uint64_t timed_count = 0; /* refused calls have no time */
    for (size_t i = 0; i < group->count; i++) {
        for (size_t period = 0; period < COUNT_OF(group->rows[i]->latency); period++) {
            timed_count += latency_calls(&group->rows[i]->latency[period]);
        }
    }
    reason_add(&draft->cause, "the p95 of ");
    add_calls(&draft->cause, draft->admin, timed_count, group->link, period_ns);
    reason_add(&draft->cause, " is ");
    add_duration(&draft->cause, p95_ns / US_NS);
    reason_add(&draft->cause, "; rule %s allows %s", rule->name, rule->limit);
    blame_time(draft->admin, &draft->finding, &draft->cause, group->rows[0],
        ledger_rules_p95_ns(group, LATENCY_PATH) / US_NS,
        ledger_rules_p95_ns(group, LATENCY_FAR) / US_NS);
    draft->finding.value_billionths = (int64_t)p95_ns;
}

/* false: the function meets the rule, or another row of it reports. */
static bool
report_rule(struct admin_state *state, const struct usage_row *row,
    const struct ledger_status *status, const struct config_alert *rule, struct instant now)
{
    uint64_t period_ns = instant_between(state->usage.period_start[0], now);
    struct draft draft;
    if (!begin_draft(&draft, state, row) || !ledger_rules_is_missed(rule, &draft.group)) {
        return false;
    }
    /* The alert has the subject that the finding would have without the rule. */
    const struct reason subject =
        draft.finding.alert_subject.size > 0 ? draft.alert_subject : draft.subject;
    if (rule->when == CONDITION_LATENCY) {
        describe_latency(&draft, rule, period_ns);
        /* The p95 stays high for minutes after the function has returned to a time that the rule allows. */
        draft.finding.has_ended =
            status->state == BASELINE_ENDED &&
            ledger_entry_typical_us(&row->ledger_item->entry) * US_NS <= rule->limit_value;
    } else {
        describe_success_rate(&draft, rule, period_ns);
    }
    /* Several rules may select one function, and each has its own finding. */
    reason_add(&draft.subject, ":%s", rule->name);
    draft.finding.subject = span_from_text(draft.subject.text);
    draft.finding.alert_subject = span_from_text(subject.text);
    draft.finding.rule = rule;
    if (status->state != BASELINE_USUAL) {
        draft.finding.since = status->baseline->resumed_at;
    }
    findings_report(state->admin, &draft.finding);
    return true;
}

/* ---- The refusals of a link ---- */

/* The link's last refusal, and the draft of its function. NULL: the ledger has none. */
static const struct ledger_error *
find_last_refusal(struct draft *draft, struct admin_state *state, struct span link)
{
    const struct ledger_error *last = NULL;
    const struct usage_row *last_row = NULL;
    LIST_EACH (struct usage_row, row, &state->usage.all, in_all) {
        if (row->ledger_item == NULL || !span_equal(session_name_link(row->key.link), link)) {
            continue;
        }
        for (const struct ledger_error *error = row->ledger_item->entry.errors; error != NULL;
             error = error->next) {
            if (error->is_refusal &&
                (last == NULL || error->last_at.mono.ns > last->last_at.mono.ns) &&
                begin_draft(draft, state, row)) {
                last = error;
                last_row = row;
            }
        }
    }
    return last != NULL && begin_draft(draft, state, last_row) ? last : NULL;
}

void
ledger_findings_report_sum(struct admin_bridge *admin, struct finding sum)
{
    /* Each search walks all rows, so an outage of many links must not cause one for each. */
    size_t count = 0;
    for (size_t i = 0; i < FINDING_SEVERITY_COUNT; i++) {
        count += admin->alerts.findings.next.counts[sum.kind][i];
    }
    struct draft draft;
    const struct ledger_error *error = admin->state != NULL && count < FINDINGS_OF_KIND_MAX
                                           ? find_last_refusal(&draft, admin->state, sum.link)
                                           : NULL;
    if (error != NULL) {
        /* The notes of the function's own finding must stay as they are. */
        draft.finding.subject = sum.subject;
        blame_error(&draft, error);
        sum.party = draft.finding.party;
        sum.party_link = draft.finding.party_link;
        sum.party_federation = draft.finding.party_federation;
        sum.origin = draft.finding.origin;
    }
    findings_report(admin, &sum);
}

/* ---- Rounds ---- */

/* The functions that each rule has named so far. A rule has its own count, so that no other fault hides its alert. */
struct named {
    uint32_t of_rules[CONFIG_RULES_IN_FORCE_MAX];
    bool has_selected[CONFIG_RULES_IN_FORCE_MAX];
};

static void
evaluate_row(struct admin_state *state, const struct usage_row *row, enum config_condition when,
    struct named *named, struct instant now)
{
    const struct ledger_entry *entry = &row->ledger_item->entry;
    bool of_speed = when == CONDITION_LATENCY;
    const struct ledger_status status =
        of_speed ? ledger_entry_speed_status(entry, now) : ledger_entry_failure_status(entry, now);
    const struct config_alert *rule = ledger_rules_next(&state->usage, row, when, NULL);
    if (rule == NULL) {
        report_deviation(state, row, &status, of_speed, now);
    }
    if (rule == NULL && !of_speed) {
        evaluate_run(state, row, status.state != BASELINE_USUAL, now);
    }
    for (; rule != NULL; rule = ledger_rules_next(&state->usage, row, when, rule)) {
        size_t index = (size_t)(rule - state->admin->alerts.config->rules);
        uint32_t *count = &named->of_rules[index];
        named->has_selected[index] = true;
        if (*count < FINDINGS_OF_KIND_MAX) {
            *count += report_rule(state, row, &status, rule, now);
        }
    }
}

/* A rule with a mistyped name, or with the partner's name of a function, would watch nothing. */
static void
report_unused_rules(struct admin_bridge *admin, const struct named *named)
{
    const struct config_alerts *config = admin->alerts.config;
    for (size_t i = 0; config != NULL && config->enabled && i < config->rule_count; i++) {
        const struct config_alert *rule = &config->rules[i];
        if (rule->function_count > 0 && !named->has_selected[i]) {
            findings_say(admin, FINDING_OF(FINDING_RULE_UNUSED, span_from_text(rule->name)),
                "alert rule %s selects no function that has been called", rule->name);
        }
    }
}

void
ledger_findings_evaluate(struct admin_state *state, struct now now)
{
    struct named named = { 0 };
    bool has_calls = false;
    LIST_EACH (struct usage_row, row, &state->usage.all, in_all) {
        if (row->ledger_item != NULL) {
            has_calls = true;
            evaluate_row(state, row, CONDITION_SUCCESS_RATE, &named, now.mono);
            evaluate_row(state, row, CONDITION_LATENCY, &named, now.mono);
        }
    }
    if (has_calls) {
        report_unused_rules(state->admin, &named);
    }
}
