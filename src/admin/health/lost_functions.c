/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_functions.c - alerts for a function that was called in the last hour and is gone.
 *
 * Once it is gone, its calls fail at the callers' nodes and never reach a bridge, so no count of failures shows it.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "admin/store/admin_state_parts.h"
#include "host/link/link.h"

/* The functions of a lost member are pruned within this time. */
#define MEMBER_LOSS_NS (45 * SEC_NS)

/* A partner counts as unreachable for so long after its last lost import. */
#define UNREACHABLE_NS (15 * SEC_NS)

static bool
link_carries(const struct admin_bridge *admin, uint32_t link)
{
    return bridge_link_stats(admin->bridge, link).state == LINK_UP;
}

/* A drain is meant to leave the traffic to another link or bridge. If it takes an import away, somebody has forgotten it. */
static bool
is_drained(const struct admin_bridge *admin, uint32_t link)
{
    const struct bridge_link_stats stats = bridge_link_stats(admin->bridge, link);
    return stats.drained && !stats.disabled && !bridge_is_stopping(admin->bridge);
}

/* The far bridge names the rejected functions that its callers miss, unless its import policy has `report: none`. */
static bool
is_rejected_there(const struct bridge *bridge, uint32_t session, const struct usage_row *row)
{
    uint64_t ago_ns = 0;
    const struct link_report *report = bridge_link_told(bridge, session, &ago_ns);
    bool found = false;
    for (uint32_t i = 0; report != NULL && i < report->route_count && !found; i++) {
        found = report->routes[i].route_id == row->route_id;
    }
    return found;
}

/* An import is not lost while another link, bridge or node provides its name. */
static bool
is_lost(struct admin_state *state, struct usage_row *row)
{
    struct bridge *bridge = state->admin->bridge;
    bool is_withdrawn = usage_is_withdrawn(&state->usage, row);
    if (row->direction == POLICY_EXPORT) {
        /* The sibling that has taken over knows whether the cluster still has the function. */
        return (is_withdrawn && cluster_verdict(bridge_member(bridge)) != CLUSTER_DEFERRED) ||
               is_rejected_there(bridge, usage_session(&state->usage, row), row);
    }
    const struct rib_import *import =
        rib_route_over(bridge_rib(bridge), row->key.function, usage_session(&state->usage, row));
    return import == NULL
               ? catalog_named(member_catalog(bridge_member(bridge)), row->key.function) == NULL
               : import->offer->chosen == import && import->offer->standing != RIB_WITHDRAWN &&
                     !rib_import_is_stale(bridge_rib(bridge), import) &&
                     rib_import_is_lost(bridge_rib(bridge), import);
}

/* The search takes time in a large table, so it is repeated only when the link's rejections have changed. */
static void
tell_far_side(struct bridge *bridge, uint32_t session, struct usage_row *row)
{
    const struct rib *rib = bridge_rib(bridge);
    if (row->direction == POLICY_IMPORT && row->is_withdrawn &&
        row->reported != rib_report_version(rib, session)) {
        bridge_report_missed(bridge, session, row->key.link_function);
        row->reported = rib_report_version(rib, session);
    }
}

static const struct rib_event *
find_event(const struct rib *rib, const struct usage_row *row, enum rib_event_kind kind)
{
    struct span name = row->direction == POLICY_EXPORT ? row->key.function : row->key.link_function;
    const struct rib_event *event = rib_newest_event(rib, kind);
    while (event != NULL &&
           (session_id_link(event->session) != session_id_link(row->last_session) ||
               event->direction != row->direction || !span_equal(event->function, name))) {
        event = rib_older_event(event);
    }
    return event;
}

/* Returns the party that has withdrawn the function. `facts` are those of the row's key. */
static enum finding_party
add_withdrawal(
    struct reason *message, const struct rib_event *event, bool is_export, const json_t *facts)
{
    enum finding_party provider = is_export ? PARTY_CLUSTER : PARTY_PARTNER_CLUSTER;
    if (event == NULL) {
        reason_add(message, "it is not advertised");
        return provider;
    }
    if (event->renamed_to.size > 0) {
        reason_add(message, "renamed to %.*s", SPAN_ARGS(event->renamed_to));
        return PARTY_BRIDGE;
    }
    if (event->reason == PRUNE_WITHDRAWN && is_export &&
        json_array_size(json_object_get(facts, "path")) > 1) {
        reason_add(message, "this bridge has lost its route to it in federation %s",
            admin_get_text(facts, "origin"));
        return PARTY_PATH;
    }
    if (event->reason == PRUNE_WITHDRAWN) {
        reason_add(message,
            is_export ? "its provider has withdrawn it or is gone" : "withdrawn by the partner");
        return provider;
    }
    if (event->reason == PRUNE_POLICY_REJECTED) {
        reason_add(message, "our %s policy rejects it", is_export ? "export" : "import");
        return PARTY_BRIDGE;
    }
    reason_add(message, "%s", prune_reason_name(event->reason));
    return provider;
}

/* Name a member that was lost just before the export. The roster soon forgets it, so the rounds remember it. */
static void
add_lost_member(struct reason *message, struct admin_bridge *admin, const struct finding *finding,
    struct wall pruned_at)
{
    struct findings *findings = &admin->alerts.findings;
    struct member_node node;
    struct reason key;
    reason_set(&key, "lost member of %.*s", SPAN_ARGS(finding->subject));
    json_t *url = json_incref(json_object_get(findings->notes_before, key.text));
    for (size_t cursor = 0; url == NULL && member_next_node(bridge_member(admin->bridge), &cursor,
                                               findings->now, &node);) {
        if (!node.dialed_up && !node.inbound_up && node.lost_at.ns != 0 &&
            llabs(pruned_at.ns - node.lost_at.ns) <= (int64_t)MEMBER_LOSS_NS) {
            url = admin_text(node.url);
        }
    }
    if (url != NULL && !findings_is_silenced(admin, finding)) {
        findings_keep_member(findings, span_from_text(json_string_value(url)));
    }
    if (url != NULL) {
        reason_add(message, "; member %s was lost at that time",
            reason_escape(span_from_text(json_string_value(url))).text);
        (void)json_object_set_new_nocheck(findings->notes, key.text, url);
    }
}

/* Whether the import is announced as unreachable and has consent to caching. Its owner does that in place of a withdrawal. */
static bool
may_lack_provider(const struct rib *rib, const struct rib_import *import)
{
    return import != NULL && !rib_session_is_unreachable(rib, import->session) &&
           kept_attributes(&import->in)->unreachable &&
           kept_attributes(&import->in)->cache.is_allowed;
}

/* Also sets the finding's party, and its remedy if the usual one does not fit. The finding borrows from `key`, the row's. */
static void
add_cause(struct reason *message, struct finding *finding, struct admin_bridge *admin,
    const struct usage_row *row, const json_t *key)
{
    if (is_drained(admin, session_id_link(row->last_session))) {
        reason_add(
            message, "the link is drained on this bridge, and no other way has the function");
        finding->party = PARTY_BRIDGE;
        finding->remedy = "mpregctl link enable LINK ends the drain";
        return;
    }
    const struct bridge *bridge = admin->bridge;
    bool is_export = row->direction == POLICY_EXPORT;
    const struct rib_event *event = find_event(bridge_rib(bridge), row, RIB_EVENT_PRUNED);
    const struct rib_event *rejected = find_event(bridge_rib(bridge), row, RIB_EVENT_REJECTED);
    event =
        rejected != NULL && (event == NULL || rejected->number > event->number) ? rejected : event;
    const json_t *facts = json_array_get(json_object_get(key, "facts"), 0);
    bool is_cached = !is_export && may_lack_provider(bridge_rib(bridge),
                                       rib_route_over(bridge_rib(bridge), row->key.function,
                                           usage_session(&admin->state->usage, row)));
    finding->party = PARTY_PARTNER_BRIDGE;
    if (row->is_withdrawn) {
        finding->party = add_withdrawal(message, event, is_export, facts);
        if (event != NULL && finding->party == PARTY_CLUSTER) {
            add_lost_member(message, admin, finding, event->at);
        }
    } else if (is_export) {
        reason_add(message, "the partner rejects it");
    } else if (is_cached && json_array_size(json_object_get(facts, "path")) <= 1) {
        reason_add(message, "its provider is gone, or does not answer the partner's bridge");
        finding->party = PARTY_PARTNER_CLUSTER;
    } else if (json_array_size(json_object_get(facts, "path")) <= 1) {
        reason_add(message, "the partner's bridge is silent, or gets no answer from its cluster");
    } else {
        reason_add(message, "a link on the way to federation %s is down%s",
            admin_get_text(facts, "origin"), is_cached ? ", or its provider there is gone" : "");
        finding->party = PARTY_PATH;
    }
    if (finding->party == PARTY_PATH) {
        finding->party_link = admin_get_span(facts, "origin");
    }
    if (row->is_withdrawn && event != NULL && event->reason == PRUNE_POLICY_REJECTED) {
        finding->remedy = is_export
                              ? "mpregctl functions --side denied names the rule; correct it, or "
                                "acknowledge the alert"
                              : "mpregctl functions --side rejected names the rule; correct it, or "
                                "acknowledge the alert";
    } else if (!row->is_withdrawn && !is_export) {
        finding->remedy = "ask the partner to run mpregctl doctor";
    }
}

/* Whether the partner itself serves the import, and says that it cannot reach it. */
static bool
is_unreachable_at_partner(const struct admin_state *state, const struct usage_row *row)
{
    const struct rib_import *import =
        row->direction == POLICY_EXPORT ? NULL
                                        : rib_route_over(bridge_rib(state->admin->bridge),
                                              row->key.function, usage_session(&state->usage, row));
    return import != NULL && kept_attributes(&import->in)->path.count <= 1 &&
           !may_lack_provider(bridge_rib(state->admin->bridge), import);
}

/*
 * One finding for all of a partner's functions. It stays when the partner withdraws them all, as it does once its connections time
 * out. A sibling's offer can then hide the loss for a moment.
 */
static void
note_partner(struct admin_state *state, struct usage_row *row, struct now now)
{
    uint32_t link = session_id_link(row->last_session);
    bool is_still_gone = !instant_reached(row->unreachable_until, now.mono) &&
                         bridge_link_stats(state->admin->bridge, link).import_accepted == 0;
    if (is_still_gone || is_unreachable_at_partner(state, row)) {
        row->unreachable_until = instant_after(now.mono, UNREACHABLE_NS);
        state->unreachable_until[link] = row->unreachable_until;
    }
}

static void
report_partners(struct admin_state *state, struct now now)
{
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        uint64_t left_ns = instant_between(now.mono, state->unreachable_until[link]);
        if (left_ns == 0 || !link_carries(state->admin, link)) {
            continue;
        }
        const struct span name = bridge_link_stats(state->admin->bridge, link).name;
        struct reason cause;
        reason_set(&cause,
            "link %.*s: the partner's bridge is silent, or gets no answer from its cluster",
            SPAN_ARGS(name));
        findings_report(
            state->admin, &(struct finding){ FINDING_PARTNER_UNREACHABLE, name, .cause = cause.text,
                              .link = name, .has_ended = left_ns < UNREACHABLE_NS });
    }
}

/* A function has a row for each of its rules, versions and sessions, but one finding. */
static bool
is_first_row(struct findings *findings, const struct usage_row *row)
{
    struct reason key;
    reason_set(&key, "lost %.*s %d %.*s", SPAN_ARGS(session_name_link(row->key.link)),
        (int)row->direction, SPAN_ARGS(row->key.function));
    bool is_first = !findings_has_key(findings, key.text);
    findings_add_key(findings, key.text);
    return is_first;
}

static void
raise_alert(struct admin_state *state, const struct usage_row *row, struct now now)
{
    struct reason subject;
    struct reason message;
    struct finding finding = { .kind = FINDING_FUNCTION_LOST,
        .cause = message.text,
        .link = session_name_link(row->key.link),
        .party = row->direction == POLICY_EXPORT ? PARTY_CLUSTER : PARTY_PARTNER_CLUSTER,
        .function = {
            .name = row->key.function, .direction = admin_bridge_direction(row->direction) } };
    reason_set(&subject, "%.*s:%s:%.*s", SPAN_ARGS(finding.link), finding.function.direction,
        SPAN_ARGS(row->key.function));
    finding.subject = span_from_text(subject.text);
    if (!is_first_row(&state->admin->alerts.findings, row) ||
        !findings_may_name(state->admin, &finding)) {
        return;
    }
    json_t *key = admin_parse(row->key.text);
    uint64_t age_ns = now.mono.ns - row->parent->since_ns;
    reason_set(&message, "%s %.*s of link %.*s is gone after %" PRIu64 " call%s",
        row->direction == POLICY_EXPORT ? "Export" : "Import", SPAN_ARGS(row->key.function),
        SPAN_ARGS(finding.link), row->parent->total.calls,
        row->parent->total.calls == 1 ? "" : "s");
    /* The stored usage has only the hour of a call. */
    if (age_ns > instant_between(state->admin->admin.started.mono, now.mono)) {
        reason_add(&message, ", counting those before the restart: ");
    } else {
        reason_add(&message, " in the last %" PRIu64 " min: ", age_ns / (60 * SEC_NS) + 1);
    }
    add_cause(&message, &finding, state->admin, row, key);
    findings_report(state->admin, &finding);
    json_decref(key);
}

void
lost_functions_judge(struct admin_state *state, struct now now)
{
    struct bridge *bridge = state->admin->bridge;
    bool is_closed[RIB_LINKS_MAX] = { false };
    LIST_EACH (struct usage_row, row, &state->usage.all, in_all) {
        uint32_t link = session_id_link(row->last_session);
        if (row->level != USAGE_ROUTE || !row->key.is_routed ||
            !bridge_link_is_there(bridge, link) || is_closed[link] || !is_lost(state, row) ||
            !usage_has_link(&state->usage, row)) {
            continue;
        }
        if (link_carries(state->admin, link)) {
            note_partner(state, row, now);
            raise_alert(state, row, now);
            tell_far_side(bridge, usage_session(&state->usage, row), row);
        } else if (!is_drained(state->admin, link)) {
            is_closed[link] = true; /* a link that is down or disabled explains its losses */
        } else if (row->direction == POLICY_IMPORT) {
            raise_alert(state, row, now);
        }
    }
    report_partners(state, now);
}
