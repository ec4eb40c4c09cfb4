/* SPDX-License-Identifier: Apache-2.0 */
/* flows.c - see flows.h. */
#include "admin/health/flows.h"

#include "admin/ledger/requirements_codec.h"
#include "admin/store/admin_state_parts.h"

/* Long enough for a sibling to read the item, and over before that sibling takes the flow over. */
#define ACKNOWLEDGED_USE_NS (FINDINGS_PRESENT_S * SEC_NS / 2)

/* The functions of one slice take a few milliseconds, also if all are lost. */
constexpr size_t SLICE_FUNCTIONS = 1000;

/* A sibling must not inherit a loss that is acknowledged, since it would alert again. */
static uint64_t
shared_use_ns(const struct use_clock *clock)
{
    return clock->state == USE_ACKNOWLEDGED ? ACKNOWLEDGED_USE_NS : clock->left_ns;
}

static void
list_called_functions(const struct admin_bridge *admin, json_t *list, struct instant now)
{
    uint32_t counts[RIB_LINKS_MAX] = { 0 };
    LIST_EACH (const struct function_use, use, &admin->state->uses.all, in_all) {
        uint32_t link = session_id_link(use->session);
        if (use->names.direction != POLICY_IMPORT || use->calls == 0 || use->clock.left_ns == 0 ||
            use->session == SESSION_NONE || !bridge_link_is_there(admin->bridge, link) ||
            json_array_size(list) >= FLOWS_MAX || counts[link]++ >= FLOWS_OF_PARTNER_MAX) {
            continue;
        }
        const struct known_flow known = {
            .is = { .name = use->names.function,
                .remote_name = use->names.link_function,
                .origin = use->names.origin },
            .partner = bridge_link_stats(admin->bridge, link).federation,
            .pace = { .used_at = { now.ns - min_u64(use->clock.idle_ns, now.ns) },
                .in_use_until = instant_after(now, shared_use_ns(&use->clock)) },
        };
        (void)json_array_append_new(list, flow_table_write(&known, now));
    }
}

json_t *
flows_describe(const struct admin_bridge *admin, struct instant now)
{
    if (admin->state == NULL) {
        return json_object();
    }
    const struct flow_table *table = &admin->state->flows;
    json_t *list = json_array();
    LIST_EACH (const struct known_flow, known, &table->all, in_all) {
        if (known->is_own && flow_is_in_use(known, now)) {
            (void)json_array_append_new(list, flow_table_write(known, now));
        }
    }
    list_called_functions(admin, list, now);
    return json_pack("{s:o,s:O*,s:O*,s:O*,s:o*,s:o}", "list", list, "origins", table->origins,
        "taken", table->taken, "acknowledged", admin->alerts.findings.shown.acknowledged,
        "requirements", requirements_list_missed(&admin->state->requirements, &admin->state->mem),
        "stopped_exports", flow_conditions_list(table, FLOW_EXPORTS_STOPPED));
}

/* A sibling evaluates its flows while it has a working link to their partner. Each of its lists is read once. */
static void
merge_sibling(struct flow_round *round, const struct sibling_view *view)
{
    const struct admin_sibling *sibling = view->slot;
    const json_t *list = json_object_get(sibling->flows, "list");
    for (size_t i = 0; i < min_u64(json_array_size(list), FLOWS_MAX); i++) {
        struct known_flow *known = flow_table_read(round->table, json_array_get(list, i),
            instant_between(sibling->seen_at, round->now), round->now);
        if (known != NULL &&
            json_object_size(sibling_partner_of(view->partners, known->partner).working) > 0) {
            known->left_until = instant_after(round->now, FINDINGS_PRESENT_S * SEC_NS);
        }
    }
    round->admin->state->uses.has_news |= requirements_merge(&round->admin->state->requirements,
        json_object_get(sibling->flows, "requirements"), 0, round->now);
    flow_conditions_merge(
        round, FLOW_EXPORTS_STOPPED, json_object_get(sibling->flows, "stopped_exports"));
    (void)json_object_del(sibling->flows, "list");
    (void)json_object_del(sibling->flows, "stopped_exports");
    (void)json_object_del(sibling->flows, "requirements");
}

/* A sibling's function is in use here while that sibling does not evaluate it, and until a loss of that time ends. */
static void
follow_function(struct flow_round *round, const struct known_flow *known)
{
    struct session_name memory;
    struct function_use *use = function_uses_ensure(&round->admin->state->uses,
        &(struct function_names){ POLICY_IMPORT,
            bridge_session_name(round->admin->bridge, known->is.link, &memory), known->is.name,
            known->is.remote_name, known->is.origin });
    if (use == NULL) {
        return;
    }
    if (use->calls == 0) {
        use->session = known->is.link;
        use->clock.idle_ns = instant_between(known->pace.used_at, round->now);
    }
    if (!instant_reached(known->left_until, round->now)) {
        use->clock.left_ns =
            use->calls == 0 && use->clock.state == USE_SERVED ? 0 : use->clock.left_ns;
    } else if (use->clock.state < USE_SILENCED) {
        use->clock.left_ns =
            max_u64(use->clock.left_ns, instant_between(round->now, known->pace.in_use_until));
    }
}

static void
check_known(struct flow_round *round, struct known_flow *known)
{
    bool is_in_use = flow_is_in_use(known, round->now);
    /* An unused topic keeps its pace while there is room, since it may come only once a day. */
    bool stays = is_in_use || (known->is.is_topic && round->table->by_key.count < FLOWS_MAX / 2);
    if (!stays || !flow_ways_place(round, known)) {
        flow_table_remove(round->table, known);
    } else if (!known->is.is_topic) {
        follow_function(round, known);
    } else if (is_in_use) {
        flow_topics_check(round, known);
    }
}

/* Links come and go between two slices, so each finds the ways anew. */
static struct flow_round
begin_slice(struct admin_bridge *admin)
{
    const struct now now = admin->alerts.findings.now;
    struct flow_table *table = &admin->state->flows;
    struct flow_round round = { admin, table, now.mono, .links = table->links };
    if (admin->state->uses.cursor == NULL) {
        memset(table->links, 0, sizeof(table->links));
        function_uses_update(&admin->state->uses, now);
        admin->state->uses.cursor = &admin->state->uses.all;
    }
    flow_ways_begin(&round);
    return round;
}

static void
end_slice(const struct flow_round *round)
{
    json_decref(round->partners);
    json_decref(round->taken);
}

bool
flows_run_slice(struct admin_bridge *admin)
{
    if (admin->state == NULL ||
        admin->state->uses.by_names.count <= admin->state->flows.use_count + SLICE_FUNCTIONS) {
        return false;
    }
    struct flow_round round = begin_slice(admin);
    flow_functions_check(&round, SLICE_FUNCTIONS);
    end_slice(&round);
    return true;
}

void
flows_check(struct admin_bridge *admin)
{
    const struct now now = admin->alerts.findings.now;
    struct flow_round round = begin_slice(admin);
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        merge_sibling(&round, sibling);
    }
    for (uint32_t link = 0; admin_bridge_seek_link(admin, &link); link++) {
        flow_topics_note_arrivals(&round, link);
    }
    round.table->noted_at = now.mono;
    flow_functions_check(&round, SIZE_MAX);
    LIST_EACH (struct known_flow, known, &round.table->all, in_all) {
        /* Without memory, a partner may be missing from the round. */
        if (!json_memory_has_failed()) {
            check_known(&round, known);
        }
    }
    flow_versions_check(admin->state, now);
    flow_ways_end(&round);
    flow_conditions_expire(&round);
    end_slice(&round);
}
