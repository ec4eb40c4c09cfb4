/* SPDX-License-Identifier: Apache-2.0 */
/* availability_view.c - see availability_view.h. */
#include "bridge/state/availability_view.h"

#include "base/minmax.h"
#include "bridge/state/bridge_state.h"
#include "core/member/member_contact.h"

static enum link_service
service_of(const struct bridge *bridge, const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    enum link_error_code error = protocol->stats.last_error;
    if (!session_is_enabled(session)) {
        return LINK_CLOSED_HERE;
    }
    if (session->link->table_limits.is_held) {
        return LINK_OVER_LIMIT;
    }
    switch (link_session_shown_state(protocol)) {
    case LINK_UP:
        return rib_session_is_unreachable(bridge->rib, session->id) ? LINK_STALLS : LINK_SERVES;
    case LINK_SYNCING:
        return LINK_SYNCS;
    case LINK_DRAINING:
        return LINK_PARTNER_STOPPED;
    case LINK_GREETING:
    case LINK_DOWN:
        break;
    }
    if (protocol->stats.ended_far &&
        (error == LINK_ERROR_DISABLED || error == LINK_ERROR_NOT_WANTED ||
            error == LINK_ERROR_LIMIT)) {
        return LINK_PARTNER_CLOSED;
    }
    return protocol->greeted_end.error == LINK_ERROR_SHUTDOWN || protocol->restart_until.ns != 0
               ? LINK_PARTNER_STOPPED
               : LINK_BROKEN;
}

struct link_availability
bridge_link_availability(const struct bridge *bridge, uint32_t index)
{
    const struct link *link = bridge_link(bridge, index);
    const struct session *last = link->sessions[0];
    struct link_availability found = { .name = link_name(link), .service = LINK_STOPS_HERE };
    if (bridge->stopping) {
        return found;
    }
    LINK_EACH_SESSION (link, session) {
        if (service_of(bridge, session) == LINK_SERVES) {
            found.service = bridge->health.is_cut_off ? LINK_CUT_OFF : LINK_SERVES;
            return found;
        }
        last =
            session->reachability.worked_at.ns > last->reachability.worked_at.ns ? session : last;
    }
    found.service = service_of(bridge, last);
    found.cause = last->protocol.stats.last_cause;
    found.ended_far = last->protocol.stats.ended_far;
    /* A bridge that reaches neither the partner nor its own cluster cannot blame the path. */
    const struct cluster_rounds *rounds = cluster_verdict_rounds(bridge->member);
    bool has_never_joined = !member_ready(bridge->member) && last->reachability.worked_at.ns == 0;
    if ((found.service == LINK_STALLS || found.service == LINK_BROKEN) &&
        (rounds->had_member ? rounds->answering_count == 0 : has_never_joined)) {
        found.service = LINK_CUT_OFF;
    }
    if (last->reachability.state != REACHABILITY_WORKING && found.service != LINK_CLOSED_HERE) {
        found.lost_ns = instant_between(last->reachability.worked_at, bridge->now.mono);
    }
    return found;
}

uint64_t
bridge_link_changes(const struct bridge *bridge)
{
    return bridge->events.link_changes;
}

static uint64_t
import_lost_ns(const struct bridge *bridge, const struct rib_import *import)
{
    const struct reachability *own = &bridge_session(bridge, import->session)->reachability;
    return instant_between(
        kept_attributes(&import->in)->unreachable ? own->routes_worked_at : own->worked_at,
        bridge->now.mono);
}

uint64_t
bridge_export_lost_ns(const struct bridge *bridge, const struct rib_export *exported)
{
    const struct rib_import *import = rib_export_import(exported);
    if (import != NULL) {
        return import_lost_ns(bridge, import);
    }
    const struct span name = rib_export_source_name(exported);
    const struct catalog_entry *entry = NULL;
    uint64_t lost_ns = UINT64_MAX;
    while ((entry = catalog_next_named(member_catalog(bridge->member), name, entry)) != NULL) {
        lost_ns = min_u64(
            lost_ns, member_lifeless_ns(bridge->member, catalog_endpoint(entry).key.node_id));
    }
    return lost_ns == UINT64_MAX ? 0 : lost_ns;
}

static bool
import_lacks_provider(const struct bridge *bridge, const struct rib_import *import)
{
    const struct advertisement *in = kept_attributes(&import->in);
    return in->unreachable &&
           (in->path.count == 1 ||
               bridge_session(bridge, import->session)->reachability.route_lacks_provider);
}

bool
bridge_export_lacks_provider(const struct bridge *bridge, const struct rib_export *exported)
{
    const struct rib_import *import = rib_export_import(exported);
    return import == NULL || import_lacks_provider(bridge, import);
}

static enum function_service
service_of_import(const struct rib *rib, const struct rib_import *import)
{
    if (rib_import_is_stale(rib, import) || rib_session_is_unreachable(rib, import->session)) {
        return FUNCTION_STALE;
    }
    if (rib_import_is_displaced(rib, import)) {
        return FUNCTION_DISPLACED;
    }
    if (rib_offer_state_is_waiting(import->offer->state)) {
        return import->offer->state == RIB_OFFER_CONFLICT ? FUNCTION_CONFLICTS
                                                          : FUNCTION_OVER_LIMIT;
    }
    const struct advertisement *in = kept_attributes(&import->in);
    return in->unreachable    ? FUNCTION_UNREACHABLE
           : in->lacks_worker ? FUNCTION_LACKS_WORKER
                              : FUNCTION_SERVES;
}

static struct function_availability
describe_export(const struct bridge *bridge, const struct rib_export *exported)
{
    const struct advertisement *out = kept_attributes(&exported->out);
    bool is_in_transit = out->path.count > 1;
    bool is_lost = out->unreachable || (!is_in_transit && bridge->health.is_unreachable);
    return (struct function_availability){ is_lost             ? FUNCTION_UNREACHABLE
                                           : out->lacks_worker ? FUNCTION_LACKS_WORKER
                                                               : FUNCTION_SERVES,
        bridge_export_lacks_provider(bridge, exported),
        is_lost ? bridge_export_lost_ns(bridge, exported) : 0 };
}

struct function_availability
bridge_function_availability(const struct bridge *bridge, const struct rib_crossing *crossing)
{
    struct function_availability best = { .service = FUNCTION_ABSENT };
    if (crossing->direction == POLICY_EXPORT) {
        const struct rib_export *exported = rib_best_export(bridge->rib, crossing);
        return exported == NULL ? best : describe_export(bridge, exported);
    }
    const struct rib_import *import = NULL;
    while (best.service != FUNCTION_SERVES &&
           (import = rib_next_candidate(bridge->rib, crossing, import)) != NULL) {
        enum function_service service = service_of_import(bridge->rib, import);
        if (service > best.service) {
            best = (struct function_availability){ service, import_lacks_provider(bridge, import),
                import_lost_ns(bridge, import) };
        }
    }
    return best;
}

bool
bridge_cluster_is_unreachable(const struct bridge *bridge)
{
    return bridge->health.is_unreachable;
}

bool
bridge_ends_links(const struct bridge *bridge)
{
    return bridge->stopping;
}

bool
bridge_lacks_callers(const struct bridge *bridge)
{
    return cluster_verdict_rounds(bridge->member)->is_unusable ||
           cluster_verdict(bridge->member) == CLUSTER_LOST;
}

uint64_t
bridge_callers_lost_ns(const struct bridge *bridge)
{
    return instant_between(cluster_verdict_rounds(bridge->member)->usable_at, bridge->now.mono);
}

void
bridge_observe_functions(struct bridge *bridge, struct rib_observer observer)
{
    rib_observe(bridge->rib, observer);
}

struct instant
bridge_step_time(const struct bridge *bridge)
{
    return bridge->now.mono;
}

struct span
bridge_link_name(const struct bridge *bridge, uint32_t index)
{
    const struct link *link = bridge_link(bridge, index);
    return link_is_removed(link) ? SPAN_NONE : link_name(link);
}
