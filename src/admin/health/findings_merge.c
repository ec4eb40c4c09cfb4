/* SPDX-License-Identifier: Apache-2.0 */
/* findings_merge.c - the findings of all bridges of the federation, in the order of the table. */
#include "admin/health/findings.h"
#include "admin/health/verdict.h"
#include "admin/views/admin_bridge.h"

/* Two rounds of the siblings, and the time between two evaluations. */
#define MISSED_AFTER_START_NS (12 * SEC_NS)

/* The items live in the arena of `siblings`. Their texts borrow from the last round, and from the siblings' entries. */
struct merge {
    const struct admin_bridge *admin;
    struct sibling_views siblings;
    struct finding_item *by_kind[FINDING_UNKNOWN + 1];
};

static bool
is_same_on_other_bridge(const struct finding_item *listed, const struct finding_item *finding)
{
    return strcmp(listed->subject, finding->subject) == 0 &&
           strcmp(listed->topic, finding->topic) == 0 &&
           strcmp(listed->bridge, finding->bridge) != 0;
}

/* A bridge leaves its work to a sibling that reaches a member better, even if that sibling has a fault with the member too. */
static bool
would_hide_harm(const struct finding_item *listed, const struct finding_item *finding)
{
    return finding_row(finding->kind)->harm == HARM_CLUSTER &&
           finding->severity >= FINDING_SEVERITY_WARNING && listed->is_covered &&
           !finding->is_covered;
}

/* Siblings can share a gap, but only the one that sends counts a loss to a rule's limits. */
static bool
would_hide_loss(const struct finding_item *listed, const struct finding_item *finding)
{
    return listed->is_uncertain && !finding->is_uncertain;
}

/* A fault that is covered has not begun an outage, nor a gap a certain loss. */
static void
take_earlier_start(struct finding_item *original, const struct finding_item *finding)
{
    bool is_milder = finding->is_covered && !original->is_covered;
    if (!is_milder && !would_hide_loss(finding, original) && finding->since.ns != 0 &&
        finding->since.ns < original->since.ns) {
        original->since = finding->since;
    }
}

/* List `finding` as the same fault on a further bridge. A bridge that knows the cause replaces one that has just started. */
static void
join_original(struct finding_item *original, struct finding_item *finding)
{
    take_earlier_start(original, finding);
    if (original->code.cause == CAUSE_JUST_STARTED && finding->code.cause != CAUSE_JUST_STARTED &&
        !finding->is_covered) {
        const char *starting = original->bridge;
        original->bridge = finding->bridge;
        original->party = finding->party;
        original->code = finding->code;
        original->cause = finding->cause;
        original->remedy = finding->remedy;
        finding->bridge = starting;
    }
    while (original->also_on != NULL) {
        original = original->also_on;
    }
    original->also_on = finding;
}

/* The finding joins one of another bridge that has the same subject, and is at least as grave. Else it takes the start of the milder ones. */
static void
add_finding(struct merge *merge, const struct finding_item *item)
{
    struct finding_item *finding = arena_take(&merge->siblings.arena, sizeof(*finding));
    struct finding_item earliest = *item;
    if (finding == NULL) {
        json_memory_fail();
        return;
    }
    *finding = *item;
    struct finding_item **place = &merge->by_kind[finding->kind];
    for (struct finding_item *listed; (listed = *place) != NULL; place = &listed->next) {
        if (!is_same_on_other_bridge(listed, finding)) {
            continue;
        }
        if (listed->severity >= finding->severity && !would_hide_harm(listed, finding) &&
            !would_hide_loss(listed, finding)) {
            join_original(listed, finding);
            return;
        }
        take_earlier_start(&earliest, listed);
    }
    finding->since = earliest.since;
    *place = finding;
}

/* A sibling's finding is read on another host, where "this bridge" would be the wrong one. This changes only what is shown. */
static void
name_bridge(struct merge *merge, struct finding_item *finding)
{
    static const char words[] = "this bridge";
    const char *found = strstr(finding->cause, words);
    if (found != NULL) {
        const struct span text = ARENA_JOIN(&merge->siblings.arena,
            span_from(finding->cause, (size_t)(found - finding->cause)),
            span_from_text(finding->bridge), span_from_text(found + strlen(words)),
            span_from("", 1));
        finding->cause = text.data != NULL ? (const char *)text.data : finding->cause;
    }
}

/*
 * A sibling misses a restarted bridge until its next round, and that bridge hears of it a round later. It also reports a difference
 * until that round, although the answers that we have show its end.
 */
static bool
is_outdated(const struct admin_bridge *admin, const struct finding_item *finding)
{
    if (finding->kind == FINDING_SIBLING_UNREACHABLE) {
        return span_is(admin->name, finding->subject) &&
               findings_is_young(admin, MISSED_AFTER_START_NS);
    }
    return (finding->kind == FINDING_SIBLINGS_DIFFER || finding->kind == FINDING_STILL_SHARED) &&
           admin_partners_agree(admin, span_from_text(finding->subject));
}

/* Whether a sibling's failure is one here too: it harms all traffic, or this bridge has closed the link, and no other carries it. */
static bool
fails_here_too(const struct admin_bridge *admin, const struct finding_item *finding)
{
    const struct finding_row *row = finding_row(finding->kind);
    struct bridge_link_stats link;
    return finding->is_uncovered || row->impact == FINDING_TRAFFIC_FAILS ||
           (row->harm == HARM_LINK &&
               findings_find_link(admin, span_from_text(finding->link), &link) &&
               (link.disabled || link.drained) && admin_partners_find_cover(admin, &link) == NULL);
}

static void
add_sibling(struct merge *merge, const struct sibling_view *sibling)
{
    bool is_name_shared = sibling_views_count_named(
                              &merge->siblings, merge->admin, span_from_text(sibling->name)) > 1;
    EACH_FINDING (item, sibling->findings) {
        struct finding_item finding = *item;
        finding.next = NULL;
        if (finding.severity == FINDING_SEVERITY_FAILED &&
            !fails_here_too(merge->admin, &finding)) {
            finding.severity = FINDING_SEVERITY_WARNING;
        }
        finding.bridge = is_name_shared && sibling->url[0] != '\0' ? sibling->url : finding.bridge;
        name_bridge(merge, &finding);
        if (!is_outdated(merge->admin, &finding)) {
            add_finding(merge, &finding);
        }
    }
}

/* Returns the first of the list. The caller destroys merge->siblings. */
static const struct finding_item *
merge_all(struct merge *merge)
{
    sibling_views_read(&merge->siblings, merge->admin);
    FINDINGS_EACH (item, &merge->admin->alerts.findings) {
        add_finding(merge, item);
    }
    EACH_SIBLING (sibling, &merge->siblings) {
        add_sibling(merge, sibling);
    }
    struct finding_item *first = NULL;
    struct finding_item **end = &first;
    for (size_t kind = 0; kind < COUNT_OF(merge->by_kind); kind++) {
        for (*end = merge->by_kind[kind]; *end != NULL;) {
            end = &(*end)->next;
        }
    }
    return first;
}

json_t *
findings_encode_all(const struct admin_bridge *admin)
{
    struct merge merge = { .admin = admin };
    json_t *list = json_array();
    EACH_FINDING (item, merge_all(&merge)) {
        json_t *json = finding_encode(item);
        json_t *names = json_array();
        for (const struct finding_item *same = item->also_on; same != NULL; same = same->also_on) {
            (void)json_array_append_new(names, admin_string(same->bridge));
        }
        (void)json_object_set_new(json, "also_on", names);
        (void)json_array_append_new(list, json);
    }
    sibling_views_destroy(&merge.siblings);
    return list;
}

static json_t *
describe_verdict(const struct admin_bridge *admin, const struct admin_token *token,
    bool is_starting, struct wall now)
{
    struct merge merge = { .admin = admin };
    json_t *messages = NULL;
    /* A server sends its calls to one bridge, so the last error is often a sibling's. */
    if (admin_token_is_given(token) && (admin->config == NULL || admin->config->error_messages)) {
        messages = json_object();
        for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
            (void)json_object_update(messages, admin->siblings.slots[i].error_messages);
        }
        (void)json_object_update(messages, admin->alerts.findings.shown.messages);
    }
    json_t *verdict =
        verdict_describe(merge_all(&merge), messages, is_starting ? admin->name : SPAN_NONE, now);
    json_decref(messages);
    sibling_views_destroy(&merge.siblings);
    return verdict;
}

json_t *
findings_describe_verdict(
    const struct admin_bridge *admin, const struct admin_token *token, struct wall now)
{
    return describe_verdict(admin, token, false, now);
}

/* The first round precedes any answer of a link or sibling. */
json_t *
findings_describe_status(const struct admin_bridge *admin, const struct admin_call *call)
{
    bool is_starting = findings_is_young(admin, ADMIN_ALERTS_ROUND_NS) || admin->blocks.is_waiting;
    return describe_verdict(admin, call->token, is_starting, call->now.wall);
}
