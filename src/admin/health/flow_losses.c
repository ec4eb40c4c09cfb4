/* SPDX-License-Identifier: Apache-2.0 */
/* flow_losses.c - when the loss of a function or version stops being a fault, on all siblings. */
#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"

void
flow_losses_set_state(struct admin_bridge *admin, struct use_clock *clock, enum use_state state)
{
    /* A bridge that stops loses sight of its functions. */
    if (!bridge_is_stopping(admin->bridge)) {
        admin->state->uses.has_news |= use_clock_set_state(clock, state);
    }
}

/* A sibling's acknowledgement from before our last call is that of an earlier loss. */
static void
follow_siblings(struct admin_bridge *admin, struct use_clock *clock, const char *key)
{
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        const json_t *age = json_object_get(sibling->acknowledged, key);
        uint64_t age_ns = min_u64((uint64_t)json_integer_value(age), UINT32_MAX) * MS_NS +
                          instant_between(sibling->slot->seen_at, admin->alerts.findings.now.mono);
        if (age != NULL && age_ns <= clock->idle_ns && clock->state != USE_ACKNOWLEDGED) {
            flow_losses_set_state(admin, clock, USE_ACKNOWLEDGED);
            clock->acknowledged_ns = age_ns;
            clock->left_ns -= min_u64(clock->left_ns, age_ns);
        }
    }
}

bool
flow_losses_may_report(
    struct admin_bridge *admin, struct finding *finding, struct use_clock *clock, const char *key)
{
    struct findings *findings = &admin->alerts.findings;
    bool is_silenced = admin_silences_name_function(admin, finding->function.name) ||
                       admin_silences_name_function(admin, finding->subject);
    struct finding_standing standing = findings_standing_of(admin, finding);
    const struct alert *own = standing.own;
    follow_siblings(admin, clock, key);
    flow_losses_set_state(admin, clock,
        clock->left_ns == 0 || standing.is_acknowledged ? USE_ACKNOWLEDGED
        : is_silenced                                   ? USE_SILENCED
                                                        : USE_MISSED);
    finding->is_acknowledged = clock->state == USE_ACKNOWLEDGED;
    if (finding->is_acknowledged && json_object_size(findings->next.acknowledged) < FLOWS_MAX) {
        (void)json_object_set_new(
            findings->next.acknowledged, key, admin_u64(clock->acknowledged_ns / MS_NS));
    }
    if (finding->is_acknowledged && own != NULL && own->acknowledged_at.ns == 0) {
        (void)alert_book_acknowledge(
            &admin->alerts.book, span_from_text(own->id), findings->now.wall);
    }
    standing.is_acknowledged |= finding->is_acknowledged;
    /* A function may be in use under several names on the link, and in several versions. */
    return clock->left_ns > 0 && findings_mark(findings, finding->kind, finding->subject) &&
           findings_may_name(admin, finding, &standing);
}
