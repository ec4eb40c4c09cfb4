/* SPDX-License-Identifier: Apache-2.0 */
/* flow_versions.c - the harm of an import that is still offered, but not with the version or resources that its callers ask for. */
#include <inttypes.h>

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"

static struct catalog_query
query_of(const struct required_function *function, const struct requirement *requirement)
{
    struct catalog_query query = { .function = function->name,
        .resources = { requirement->resources, requirement->resource_count } };
    bool is_valid = version_constraint_parse(requirement->constraint, &query.constraint);
    CHECK(is_valid); /* the member has refused others */
    return query;
}

/* The import of the first offer that fits; or NULL. */
static const struct rib_import *
find_import(const struct rib *rib, const struct catalog_query *query)
{
    const struct rib_offer *offer = rib_next_fitting_offer(rib, query, true, NULL);
    while (offer != NULL && offer->chosen == NULL) {
        offer = rib_next_fitting_offer(rib, query, true, offer);
    }
    return offer == NULL ? NULL : offer->chosen;
}

/* The search is repeated only when the RIB has changed. */
static bool
is_unmet_by_imports(const struct rib *rib, const struct required_function *function,
    struct requirement *requirement, struct instant now)
{
    if (requirement->checked_changes != rib_changes(rib)) {
        const struct catalog_query query = query_of(function, requirement);
        const struct rib_import *import = find_import(rib, &query);
        requirement->checked_changes = rib_changes(rib);
        requirement->unmet_since = requirement->is_unmet ? requirement->unmet_since : now;
        requirement->is_unmet = import == NULL;
        requirement->link = import == NULL ? requirement->link : rib_import_link(import) + 1;
    }
    return requirement->is_unmet;
}

static uint64_t
no_load(void *owner, struct span node_id)
{
    (void)owner;
    (void)node_id;
    return 0;
}

/* A server, node or sibling may provide what the link has lost. */
static bool
is_met_in_cluster(struct bridge *bridge, const struct catalog_query *query, struct instant now)
{
    const struct catalog_load load = { .score = no_load };
    return catalog_select(member_catalog(bridge_member(bridge)), query, &load, now) != NULL;
}

/* Add "version 1.0.0 with resources db, gpu", or the part of it that is not empty. */
static void
add_description(struct reason *text, struct span version, struct text_list resources)
{
    if (version.size > 0) {
        reason_add(
            text, "version %s%s", reason_escape(version).text, resources.count > 0 ? " with " : "");
    }
    for (uint32_t i = 0; i < resources.count; i++) {
        reason_add(text, "%s%s",
            i > 0                 ? ", "
            : resources.count > 1 ? "resources "
                                  : "resource ",
            reason_escape(resources.items[i]).text);
    }
}

/* By a lost version or set of resources: the link on which it was reported, which no import names once the whole function has gone. */
struct version_notes {
    uint32_t link; /* its index plus 1 */
};

/*
 * false: another finding explains the loss, as when the link is down or the whole function has gone at once. If the function goes
 * later, the finding stays, since only the sibling that has carried its calls last reports the function.
 */
static bool
report(struct admin_bridge *admin, const struct required_function *function,
    struct requirement *requirement, const char *key)
{
    const struct catalog_query query = query_of(function, requirement);
    const struct rib_import *other = find_import(
        bridge_rib(admin->bridge), &(struct catalog_query){ .function = function->name });
    struct findings *findings = &admin->alerts.findings;
    uint32_t known_link = NOTED_LAST(findings, version_notes, span_from_text(key))->link;
    if ((other == NULL && known_link == 0) ||
        is_met_in_cluster(admin->bridge, &query, findings->now.mono)) {
        return false;
    }
    /* A requirement that was unmet at its first check has no link of its own. */
    uint32_t index = requirement->link > 0 ? requirement->link - 1
                     : other != NULL       ? rib_import_link(other)
                                           : known_link - 1;
    if (!bridge_link_is_there(admin->bridge, index)) {
        return false;
    }
    bool is_up = bridge_link_stats(admin->bridge, index).state == LINK_UP;
    NOTE(findings, version_notes, span_from_text(key))->link = is_up ? index + 1 : known_link;
    if (!is_up) {
        return false;
    }
    const struct span link = bridge_link_stats(admin->bridge, index).name;
    struct reason cause;
    reason_set(&cause, "Import %.*s of link %.*s is no longer offered %s ",
        SPAN_ARGS(function->name), SPAN_ARGS(link),
        requirement->constraint.size > 0 ? "in" : "with");
    add_description(&cause, requirement->constraint, query.resources);
    reason_add(&cause, ", which %" PRIu64 " call%s asked for; it now has ", requirement->calls,
        requirement->calls == 1 ? "" : "s");
    if (other != NULL) {
        const struct advertisement offered = rib_import_out(other);
        add_description(&cause, offered.identity.version_text, offered.resources);
    } else {
        reason_add(&cause, "no provider");
    }
    const struct flow flow = flow_of_import(admin, index, function->name);
    struct finding finding = flow_begin_finding(admin, &flow, FINDING_FUNCTION_LOST);
    const struct reason subject = finding_subject_of_function(&finding);
    finding.subject = span_from_text(subject.text);
    finding.cause = cause.text;
    finding.since = absences_since(admin->record, flow_subject(admin, &flow), true);
    finding.remedy =
        other == NULL
            ? NULL
            : "these callers get \"not found\": change what they ask for, or undo the change "
              "in our import rule or at the partner; if it was intended, acknowledge the "
              "alert";
    if (requirement->clock.left_ns > 0) {
        absences_note_missed_version(admin->record, flow_subject(admin, &flow), &query.constraint);
    }
    if (flow_losses_may_report(admin, &finding, &requirement->clock, key)) {
        findings_report(admin, &finding);
    }
    return true;
}

static void
check_unmet(
    struct admin_bridge *admin, const struct required_function *function, struct requirement *slot)
{
    struct reason key;
    reason_set(&key, "%.*s ", SPAN_ARGS(function->name));
    add_description(&key, slot->constraint, query_of(function, slot).resources);
    const struct finding *left = FINDING_OF(FINDING_VERSION_LEFT, span_from_text(key.text));
    bool has_left = false;
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        has_left |= findings_find_at_sibling(sibling, left->kind, left->subject) != NULL;
    }
    /* A server sends its calls to one bridge, so only that one sees the callers move on. Its note tells the siblings. */
    if (requirement_is_replaced(function, slot)) {
        findings_say(
            admin, left, "%s is no longer offered, and its callers have moved on", key.text);
        flow_losses_set_state(admin, &slot->clock, USE_SERVED);
    } else if (has_left) {
        *slot = (struct requirement){ .calls = 0 };
        admin->state->uses.has_news = true;
    } else if (!report(admin, function, slot, key.text) && slot->clock.state < USE_SILENCED) {
        /* A missed function may return without this version. */
        bool is_missed = NOTED(&admin->alerts.findings, lost_source, function->name)->link.size > 0;
        flow_losses_set_state(admin, &slot->clock, is_missed ? USE_MISSED : USE_SERVED);
    }
}

void
flow_versions_check(struct admin_state *state, struct now now)
{
    const struct rib *rib = bridge_rib(state->admin->bridge);
    state->uses.has_news |= requirements_update(&state->requirements, now);
    LIST_EACH (struct required_function, function, &state->requirements.all, in_all) {
        for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
            struct requirement *slot = &function->slots[i];
            if (!use_clock_is_watched(&slot->clock)) {
                continue;
            }
            if (is_unmet_by_imports(rib, function, slot, now.mono)) {
                check_unmet(state->admin, function, slot);
            } else {
                flow_losses_set_state(state->admin, &slot->clock, USE_SERVED);
            }
        }
    }
}
