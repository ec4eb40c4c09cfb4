/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_findings.c - findings for functions that fail more often, or are slower, than they usually are.
 *
 * Findings go to webhooks and logs, and can be read without a token. So their cause names the type of an error, but never its message.
 */
#include <inttypes.h>

#include "admin/state/admin_state_parts.h"
#include "admin/state/usage_partner.h"

/* Functions of a link that are named, for each of the two findings. */
#define NAMED_MAX 5u

/* If the share of errors is so much above the usual one, doctor fails. Below, it warns. */
#define OUTAGE_SHARE 0.15

/* Failures within a shorter time are only a warning, even if no call has followed them. */
#define BURST_NS (10 * SEC_NS)

/* The share of an older deviation says little about the present, so the recent usage counts. */
#define RECENT_NS (300 * SEC_NS)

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

/* "NAME: 3 of 4 calls over link eu in the last 2 min " */
static struct reason
begin_cause(struct span name, struct span link, const struct baseline *baseline, struct instant now)
{
    struct reason cause;
    reason_set(&cause, "%.*s: %" PRIu64 " of %" PRIu64 " calls%s%.*s in the last ", SPAN_ARGS(name),
        baseline->deviation.bad, baseline->deviation.calls + baseline->recovery.calls,
        link.size > 0 ? " over link " : "", SPAN_ARGS(link));
    add_duration(&cause, instant_between(baseline->since, now) / US_NS);
    return cause;
}

/* The provider of an export is in our cluster, unless this bridge is a hub that has imported the function. */
static void
blame_provider(
    const struct admin_state *state, const struct usage_row *row, struct finding *finding)
{
    struct bridge *bridge = state->admin->bridge;
    finding->party = row->direction == POLICY_EXPORT ? PARTY_CLUSTER : PARTY_PARTNER_CLUSTER;
    if (row->direction == POLICY_IMPORT || row->key.function.size == 0) {
        return;
    }
    const struct rib_offer *offer = rib_next_fitting_offer(
        bridge_rib(bridge), &(struct catalog_query){ .function = row->key.function }, true, NULL);
    if (offer != NULL && offer->chosen != NULL) {
        finding->party = PARTY_PARTNER_CLUSTER;
        finding->party_link = bridge_link_stats(bridge, rib_import_link(offer->chosen)).name;
    }
}

static void
blame_error(struct finding *finding, const struct ledger_error *error)
{
    finding->function.error_type = error->type;
    finding->function.error_message = error->message;
    switch (error->place) {
    case LEDGER_AT_PROVIDER:
        return;
    case LEDGER_AT_OWN_BRIDGE:
        finding->party = PARTY_BRIDGE;
        break;
    case LEDGER_AT_PATH:
        finding->party = PARTY_PATH;
        break;
    case LEDGER_AT_PARTNER_BRIDGE:
        finding->party = PARTY_PARTNER_BRIDGE;
        break;
    }
    finding->party_link = SPAN_NONE;
}

static void
describe_failures(struct finding *finding, struct reason *cause, const struct ledger_status *status)
{
    const struct baseline *baseline = status->baseline;
    const struct ledger_error *error = status->error;
    uint64_t of_type = error == NULL ? 0 : error->baseline.deviation.bad;
    bool is_refused = of_type > 0 && error->is_refusal;
    double usual = baseline_share(baseline->usual);
    reason_add(cause, is_refused ? " were refused or timed out" : " failed");
    if (of_type > 0) {
        reason_add(
            cause, "%s with %s", of_type < baseline->deviation.bad ? ", mostly" : "", error->type);
        blame_error(finding, error);
    }
    if (baseline->usual.calls > 0) {
        reason_add(cause, "; usually %.*f %%", usual > 0 && usual < 0.1, usual * 100);
    }
    finding->kind = is_refused ? FINDING_CALLS_REFUSED : FINDING_FUNCTION_FAILING;
}

static void
weigh_failures(struct finding *finding, struct reason *cause, const struct baseline *baseline,
    const struct usage_group *group, struct instant now)
{
    const struct usage_sums *recent = &group->recent;
    double excess = baseline_share(baseline->deviation) - baseline_share(baseline->usual);
    if (instant_between(baseline->since, now) > RECENT_NS && recent->calls > 0) {
        double share = (double)(recent->failed + recent->refused) / (double)recent->calls;
        excess = share - baseline_share(group->rows[0]->ledger_item->entry.failures.usual);
        reason_add(cause, "; in the last minutes %.0f %%", share * 100);
    }
    finding->is_mild =
        excess < OUTAGE_SHARE || instant_between(baseline->since, baseline->last_bad_at) < BURST_NS;
}

static void
describe_slowness(struct finding *finding, struct reason *cause, const struct usage_row *row)
{
    const struct ledger_entry *entry = &row->ledger_item->entry;
    const struct ledger_slow_time time = entry->slow_time;
    uint64_t calls = max_u64(time.calls, 1);
    finding->kind = FINDING_FUNCTION_SLOW;
    reason_add(cause, " were slow, with ");
    add_duration(cause, time.total_us / calls);
    reason_add(cause, " on average; usually ");
    add_duration(cause, ledger_entry_typical_us(entry));
    if (row->direction == POLICY_EXPORT) {
        reason_add(cause, ". The provider behind this bridge is slow");
        finding->remedy = "ask the function's owner; mpregctl trace shows the hops of a call";
    } else if (time.provider_us > 0) {
        bool is_path = time.provider_us < time.total_us / 2;
        reason_add(cause, ". The %s is slow: the path took ", is_path ? "path" : "provider");
        add_duration(cause, (time.total_us - time.provider_us) / calls);
        reason_add(cause, ", and the provider ");
        add_duration(cause, time.provider_us / calls);
        finding->party = is_path ? PARTY_PATH : finding->party;
        finding->remedy = is_path ? "mpregctl links --wide shows the link's throughput and queue"
                                  : "the link is fine: ask the partner";
    }
}

/* false: the function is as usual, or another row of it reports. */
static bool
report(struct admin_state *state, const struct usage_row *row, bool of_speed, struct instant now)
{
    const struct ledger_entry *entry = &row->ledger_item->entry;
    const struct ledger_status status =
        of_speed ? ledger_entry_speed_status(entry, now) : ledger_entry_failure_status(entry, now);
    struct usage_group group;
    if (status.state == BASELINE_USUAL || !usage_group_of(&state->usage, row, true, &group) ||
        (row->key.link.size > 0 && !usage_has_link(&state->usage, row))) {
        return false;
    }
    const struct span name = row->key.function.size > 0 ? row->key.function : SPAN("(other)");
    struct reason cause = begin_cause(name, group.link, status.baseline, now);
    struct reason subject;
    reason_set(&subject, "%.*s:%s:%.*s", SPAN_ARGS(group.link),
        admin_bridge_direction(row->direction), SPAN_ARGS(name));
    struct finding finding = {
        .subject = span_from_text(subject.text),
        .cause = cause.text,
        .link = group.link,
        .has_ended = status.state == BASELINE_ENDED,
        .since = status.baseline->since,
        .function = { .name = name, .direction = admin_bridge_direction(row->direction) },
    };
    blame_provider(state, row, &finding);
    if (of_speed) {
        describe_slowness(&finding, &cause, row);
    } else {
        describe_failures(&finding, &cause, &status);
        weigh_failures(&finding, &cause, status.baseline, &group, now);
    }
    findings_report(state->admin, &finding);
    return true;
}

void
ledger_findings_evaluate(struct admin_state *state, struct now now)
{
    uint32_t failing[RIB_LINKS_MAX + 1] = { 0 };
    uint32_t slow[RIB_LINKS_MAX + 1] = { 0 };
    LIST_EACH (struct usage_row, row, &state->usage.all, in_all) {
        if (row->ledger_item != NULL && failing[row->link] < NAMED_MAX) {
            failing[row->link] += report(state, row, false, now.mono);
        }
        if (row->ledger_item != NULL && slow[row->link] < NAMED_MAX) {
            slow[row->link] += report(state, row, true, now.mono);
        }
    }
}
