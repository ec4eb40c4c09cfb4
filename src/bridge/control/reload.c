/* SPDX-License-Identifier: Apache-2.0 */
/* reload.c - policies change all together, after a look at what that does, or not at all. */
#include "bridge/control/reload.h"

#include "bridge/control/comparison.h"
#include "bridge/control/link/link_policy.h"
#include "bridge/state/bridge_state.h"
#include "bridge/topics/keep/keep_preview.h"
#include "policy/policy_overlay.h"

/* Going back needs a little memory; where there is none, it is tried again so much later. */
#define RETRY_NS (1 * SEC_NS)

#define AT_ONCE ((struct instant){ .ns = 0 })

/* Links may come later (reconfigure.h). */
static size_t
list_size(const struct bridge *bridge)
{
    return (bridge->config.link_room + (size_t)1) * sizeof(struct policy *);
}

bool
reload_init(struct bridge *bridge)
{
    bridge->reload.due = INSTANT_NEVER;
    arena_init(&bridge->reload.differences, &bridge->mem);
    bridge->reload.wanted = mem_take(&bridge->mem, list_size(bridge));
    bridge->reload.before = mem_take(&bridge->mem, list_size(bridge));
    return bridge->reload.wanted != NULL && bridge->reload.before != NULL;
}

static void
release(struct bridge *bridge, struct policy **policies)
{
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        policy_unref(policies[i]);
        policies[i] = NULL;
    }
}

static void
give_list(struct bridge *bridge, struct policy **policies)
{
    if (policies != NULL) {
        release(bridge, policies);
        mem_give(&bridge->mem, policies, list_size(bridge));
    }
}

void
reload_destroy(struct bridge *bridge)
{
    give_list(bridge, bridge->reload.wanted);
    give_list(bridge, bridge->reload.before);
    arena_destroy(&bridge->reload.differences);
    mem_refund(&bridge->mem, bridge->reload.policy_size);
}

void
bridge_count_policy_memory(struct bridge *bridge, size_t size)
{
    size_t cap = bridge->mem.cap;
    mem_refund(&bridge->mem, bridge->reload.policy_size);
    bridge->mem.cap = SIZE_MAX;
    CHECK(mem_charge(&bridge->mem, size));
    bridge->mem.cap = cap;
    bridge->reload.policy_size = size;
}

static bool
is_under_way(const struct reload *reload)
{
    switch (reload->state) {
    case RELOAD_IDLE:
    case RELOAD_SHADOWING:
        return false;
    case RELOAD_COMPARING:
    case RELOAD_APPLYING:
    case RELOAD_CONFIRMING:
    case RELOAD_REVERTING:
        return true;
    }
    return true;
}

/* ---- Ends ---- */

static void
end(struct bridge *bridge, enum reload_outcome outcome)
{
    struct reload *reload = &bridge->reload;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        rib_end_comparison(bridge->rib, i);
    }
    release(bridge, reload->wanted);
    release(bridge, reload->before);
    reload->state = RELOAD_IDLE;
    reload->outcome = outcome;
    reload->due = INSTANT_NEVER;
    LOG_INFO(bridge->log, "policy.reload_ended", LOG_TEXT("outcome", reload_outcome_name(outcome)));
}

/* ---- Comparing topics and services ---- */

static void
compare_section(struct bridge *bridge, uint32_t link, enum policy_subject subject, struct wall now)
{
    struct reload *reload = &bridge->reload;
    if (policy_section(rib_policy(bridge->rib, link), subject) ==
        policy_section(reload->wanted[link], subject)) {
        return;
    }
    if (reload->sections == NULL) {
        reload->sections = arena_take(&reload->differences,
            bridge->config.link_room * POLICY_SUBJECT_COUNT * sizeof(*reload->sections));
    }
    if (reload->sections != NULL) {
        comparison_run(bridge, link, subject, reload->wanted[link], now,
            (struct comparison_result){
                .counted = &reload->sections[link * POLICY_SUBJECT_COUNT + subject],
                .kept = &reload->differences });
    }
}

static void
forget_sections(struct bridge *bridge)
{
    arena_destroy(&bridge->reload.differences);
    bridge->reload.sections = NULL;
    bridge->reload.discards = NULL;
    bridge->reload.needs_force = false;
}

/* In one step, since a link has few recent topics and services. false: no memory. */
static bool
compare_sections(struct bridge *bridge, struct wall now)
{
    uint64_t denied = bridge->mem.denied;
    forget_sections(bridge);
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        compare_section(bridge, i, POLICY_TOPICS, now);
        compare_section(bridge, i, POLICY_SERVICES, now);
        if (bridge->reload.wanted[i] != rib_policy(bridge->rib, i)) {
            keep_preview_link(bridge, bridge_link(bridge, i), bridge->reload.wanted[i],
                &bridge->reload.differences, &bridge->reload.discards);
        }
    }
    return bridge->mem.denied == denied;
}

void
bridge_shadow_refresh(struct bridge *bridge, struct now now)
{
    if (bridge->reload.state == RELOAD_SHADOWING) {
        (void)compare_sections(bridge, now.wall); /* without memory it shows less */
    }
}

struct rib_comparison
bridge_comparison(const struct bridge *bridge, uint32_t link, enum policy_subject subject)
{
    const struct rib_comparison *sections = bridge->reload.sections;
    return subject == POLICY_FUNCTIONS ? rib_comparison(bridge->rib, link)
           : sections == NULL          ? (struct rib_comparison){ .compared = 0 }
                                       : sections[link * POLICY_SUBJECT_COUNT + subject];
}

/* ---- Comparing ---- */

static bool
all_compared(const struct bridge *bridge)
{
    bool all = true;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        struct rib_comparison comparison = rib_comparison(bridge->rib, i);
        all = all && (!comparison.is_there || comparison.whole);
    }
    return all;
}

/* The stricter of both policies holds. */
static bool
is_guarded(struct bridge *bridge, uint32_t link, enum policy_subject subject)
{
    struct rib_comparison comparison = bridge_comparison(bridge, link, subject);
    uint32_t now = policy_settings(rib_policy(bridge->rib, link))->withdraw_max_percent;
    uint32_t then = policy_settings(bridge->reload.wanted[link])->withdraw_max_percent;
    bridge->reload.guarded_percent = now < then ? now : then;
    return comparison_exceeds(
        &comparison, bridge->reload.guarded_percent, &bridge->reload.guarded_direction);
}

static bool
find_guarded(struct bridge *bridge)
{
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
            if (is_guarded(bridge, i, subject)) {
                bridge->reload.guarded_link = i;
                bridge->reload.guarded_subject = subject;
                return true;
            }
        }
    }
    return false;
}

/* ---- Applying ---- */

static bool
any_replacing(const struct bridge *bridge)
{
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (rib_replacing(bridge->rib, i)) {
            return true;
        }
    }
    return false;
}

/* false: no memory for one of them; those before it were replaced, and perhaps it, but not its limits of calls. */
static bool
replace_all(struct bridge *bridge, struct policy *const *policies)
{
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (policy_base(policies[i]) == policy_base(rib_policy(bridge->rib, i))) {
            continue;
        }
        struct link *link = bridge_link(bridge, i);
        if (!link_replace_policy(bridge, link, policies[i])) {
            return false;
        }
        table_limits_reset(&link->table_limits);
    }
    return true;
}

bool
bridge_start_with_policies(struct bridge *bridge, struct policy *const *policies, struct now now)
{
    rib_set_time(bridge->rib, now);
    return replace_all(bridge, policies); /* the tables are empty, so nothing is left to judge */
}

static void
go_back(struct bridge *bridge, enum reload_outcome outcome)
{
    bridge->reload.state = RELOAD_REVERTING;
    bridge->reload.outcome = outcome;
    bridge->reload.due = AT_ONCE;
}

static void
apply(struct bridge *bridge)
{
    struct reload *reload = &bridge->reload;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        rib_end_comparison(bridge->rib, i);
        reload->before[i] = policy_ref(rib_policy(bridge->rib, i));
    }
    reload->state = RELOAD_APPLYING;
    reload->due = AT_ONCE;
    if (!replace_all(bridge, reload->wanted)) {
        go_back(bridge, RELOAD_NO_MEMORY);
    }
}

static void
on_compared(struct bridge *bridge)
{
    struct reload *reload = &bridge->reload;
    if (!compare_sections(bridge, bridge->now.wall) && !reload->request.force) {
        end(bridge, RELOAD_NO_MEMORY);
    } else if (!reload->request.apply) {
        reload->needs_force = find_guarded(bridge);
        end(bridge, RELOAD_COMPARED);
    } else if (!reload->request.force && find_guarded(bridge)) {
        end(bridge, RELOAD_GUARDED);
    } else {
        apply(bridge);
    }
}

static void
on_applied(struct bridge *bridge)
{
    struct reload *reload = &bridge->reload;
    if (reload->request.confirm_within_ns == 0) {
        end(bridge, RELOAD_APPLIED);
        return;
    }
    reload->state = RELOAD_CONFIRMING;
    reload->due = instant_after(bridge->now.mono, reload->request.confirm_within_ns);
    LOG_INFO(bridge->log, "policy.unconfirmed",
        LOG_MS("within_ms", reload->request.confirm_within_ns),
        LOG_TEXT("advice", "confirm the change, or it is rolled back"));
}

static void
on_unconfirmed(struct bridge *bridge)
{
    LOG_WARN(bridge->log, "policy.not_confirmed",
        LOG_TEXT("advice", "the previous policies are in use again"));
    go_back(bridge, RELOAD_REVERTED);
}

static void
go_on_reverting(struct bridge *bridge)
{
    if (any_replacing(bridge)) {
        return;
    }
    if (replace_all(bridge, bridge->reload.before)) {
        end(bridge, bridge->reload.outcome);
    } else {
        bridge->reload.due = instant_after(bridge->now.mono, RETRY_NS);
    }
}

void
reload_step(struct bridge *bridge)
{
    struct reload *reload = &bridge->reload;
    switch (reload->state) {
    case RELOAD_IDLE:
    case RELOAD_SHADOWING:
        reload->due = INSTANT_NEVER;
        break;
    case RELOAD_COMPARING:
        if (all_compared(bridge) && !any_replacing(bridge)) {
            on_compared(bridge);
        }
        break;
    case RELOAD_APPLYING:
        if (!any_replacing(bridge)) {
            on_applied(bridge);
        }
        break;
    case RELOAD_CONFIRMING:
        if (instant_reached(reload->due, bridge->now.mono)) {
            on_unconfirmed(bridge);
        }
        break;
    case RELOAD_REVERTING:
        go_on_reverting(bridge);
        break;
    }
}

/* ---- What operators ask for ---- */

static void
compare_all(struct bridge *bridge, struct policy *const *policies, enum reload_state state)
{
    struct reload *reload = &bridge->reload;
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        struct policy *used = rib_policy(bridge->rib, i);
        struct policy *wanted;
        if (policy_base(policies[i]) == policy_base(used)) {
            wanted = policy_ref(used);
        } else if (!link_overlay_policy(bridge, bridge_link(bridge, i), policies[i], &wanted)) {
            wanted = policy_ref(policies[i]); /* only the comparison lacks the unshares */
        }
        policy_unref(reload->wanted[i]);
        reload->wanted[i] = wanted;
        if (wanted == used) {
            rib_forget_candidate(bridge->rib, i);
        } else {
            rib_compare_policy(bridge->rib, i, wanted);
        }
    }
    forget_sections(bridge);
    reload->state = state;
    reload->outcome = RELOAD_NONE;
    reload->due = AT_ONCE;
}

bool
bridge_reload_begin(struct bridge *bridge, const struct reload_request *request)
{
    struct reload *reload = &bridge->reload;
    if (is_under_way(reload)) {
        return false;
    }
    compare_all(bridge, request->policies, RELOAD_COMPARING);
    reload->request = *request;
    reload->request.policies = reload->wanted;
    return true;
}

bool
bridge_reload_is_possible(const struct bridge *bridge)
{
    bool idle = !bridge->reconfigured && !is_under_way(&bridge->reload) && !any_replacing(bridge);
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        bool gone = link_is_removed(bridge_link(bridge, i));
        idle = idle && (!gone || rib_policy(bridge->rib, i) == NULL);
    }
    return idle;
}

bool
bridge_shadow_begin(struct bridge *bridge, struct policy *const *policies)
{
    if (is_under_way(&bridge->reload)) {
        return false;
    }
    compare_all(bridge, policies, RELOAD_SHADOWING);
    return true;
}

bool
bridge_forget_differences(struct bridge *bridge)
{
    if (is_under_way(&bridge->reload)) {
        return false;
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        rib_forget_candidate(bridge->rib, i);
    }
    forget_sections(bridge);
    release(bridge, bridge->reload.wanted);
    bridge->reload.state = RELOAD_IDLE;
    return true;
}

bool
bridge_reload_confirm(struct bridge *bridge)
{
    if (bridge->reload.state != RELOAD_CONFIRMING) {
        return false;
    }
    end(bridge, RELOAD_APPLIED);
    return true;
}

bool
bridge_reload_revert(struct bridge *bridge)
{
    if (bridge->reload.state != RELOAD_CONFIRMING) {
        return false;
    }
    go_back(bridge, RELOAD_REVERTED);
    return true;
}

const struct reload *
bridge_reload(const struct bridge *bridge)
{
    return &bridge->reload;
}

const char *
reload_state_name(enum reload_state state)
{
    switch (state) {
    case RELOAD_IDLE:
        return "idle";
    case RELOAD_COMPARING:
        return "comparing";
    case RELOAD_APPLYING:
        return "applying";
    case RELOAD_CONFIRMING:
        return "confirming";
    case RELOAD_REVERTING:
        return "reverting";
    case RELOAD_SHADOWING:
        return "shadowing";
    }
    return "unknown";
}

const char *
reload_outcome_name(enum reload_outcome outcome)
{
    switch (outcome) {
    case RELOAD_NONE:
        return "none";
    case RELOAD_COMPARED:
        return "compared";
    case RELOAD_APPLIED:
        return "applied";
    case RELOAD_GUARDED:
        return "guarded";
    case RELOAD_REVERTED:
        return "reverted";
    case RELOAD_NO_MEMORY:
        return "no_memory";
    }
    return "unknown";
}
