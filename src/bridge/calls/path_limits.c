/* SPDX-License-Identifier: Apache-2.0 */
/* path_limits.c - see path_limits.h. */
#include "bridge/calls/path_limits.h"

#include "base/minmax.h"
#include "policy/provider_class.h"

/* Sending. */

/* Lower the freedom to what the policy of the session's link allows. */
static uint8_t
freedom_on(const struct bridge *bridge, uint32_t session, uint8_t at_most)
{
    return (uint8_t)min_u64(
        policy_settings(rib_policy(bridge->rib, session_id_link(session)))->route_freedom, at_most);
}

/* Add the federations that this bridge blocks to the list. false: they do not fit into a CALL, or there is no memory. */
static bool
add_own_blocks(struct bridge *bridge, struct text_list *avoid)
{
    const struct blocked_names *blocked = &bridge->blocked;
    if (avoid->count == 0) {
        *avoid = (struct text_list){ blocked->items, blocked->count };
        return avoid->count <= LINK_CALL_AVOID_MAX;
    }
    for (uint32_t i = 0; i < blocked->count; i++) {
        if (!text_list_has(avoid, blocked->items[i])) {
            *avoid = text_list_append(&bridge->arena, avoid, blocked->items[i]);
        }
        if (avoid->items == NULL || avoid->count > LINK_CALL_AVOID_MAX) {
            return false;
        }
    }
    return true;
}

void
path_limits_write(struct bridge *bridge, const struct call *call, const struct rib_import *import,
    const struct rib_wish *wish, struct link_call *message)
{
    static const struct text_list none = { .count = 0 };
    const struct text_list *path = &kept_attributes(&import->in)->path;
    uint8_t freedom = freedom_on(bridge, import->session,
        call->origin == CALL_FROM_LINK
            ? freedom_on(bridge, call_caller(call)->session, message->freedom)
            : ROUTE_ANY_ORIGIN);
    /* Consent to caching, and the purges, belong to the announced route. */
    freedom = call->shared != NULL ? ROUTE_AS_ANNOUNCED : freedom;
    message->wish = none;
    message->wished_trail = SPAN_NONE;
    if (path->count == 1) {
        /* The neighbour serves the function itself, but may lose its provider and turn to transit before the call arrives. */
        bool is_limited = freedom != ROUTE_ANY_ORIGIN || message->target.size > 0 ||
                          message->avoid.count > 0 || bridge->blocked.count > 0;
        message->freedom = ROUTE_AS_ANNOUNCED;
        message->target = SPAN_NONE;
        message->via = is_limited ? *path : none;
        message->avoid = none;
        return;
    }
    /* The import's path has no blocked federation, so a call that must keep to it needs no list. */
    if (freedom == ROUTE_AS_ANNOUNCED || !add_own_blocks(bridge, &message->avoid)) {
        freedom = ROUTE_AS_ANNOUNCED;
        message->avoid = none;
    }
    message->freedom = freedom;
    message->via = freedom == ROUTE_AS_ANNOUNCED ? *path
                   : freedom == ROUTE_ANY_PATH   ? (struct text_list){ path->items, 1 }
                                                 : none;
    if (wish->depth > 0) {
        const uint32_t count = (uint32_t)min_u64(wish->depth, path->count - 1);
        message->wish = (struct text_list){ &path->items[path->count - 1 - count], count };
        message->wished_trail = wish->trail;
    }
}

/* Choosing a route. */

/* `path` ends with the next federation, and is empty for the own cluster. `via` has this federation at its end as well. */
static bool
fits_via(const struct bridge *bridge, const struct link_call *message, const struct text_list *path)
{
    const struct text_list *via = &message->via;
    if (via->count == 0 || message->freedom == ROUTE_ANY_ORIGIN) {
        return true;
    }
    if (message->freedom == ROUTE_ANY_PATH) {
        return span_equal(
            via->items[0], path->count > 0 ? path->items[0] : bridge->config.federation);
    }
    return text_list_equal(path, &(struct text_list){ via->items, via->count - 1 });
}

bool
path_limits_allow_path(
    const struct bridge *bridge, const struct link_call *message, const struct text_list *path)
{
    for (uint32_t i = 0; i < path->count; i++) {
        if (text_list_has(&message->avoid, path->items[i])) {
            return false;
        }
    }
    /* After a new block, the RIB takes several steps to reject the imports of a large table. */
    return !link_block_covers_path(bridge, path) && fits_via(bridge, message, path);
}

bool
path_limits_exclude_export(
    const struct bridge *bridge, const struct link_call *message, const struct rib_export *exported)
{
    struct provider_classes classes;
    bool is_allowed;
    provider_classes_begin(&classes, kept_attributes(&exported->out));
    do {
        const struct text_list *path = &classes.one.path;
        is_allowed = path_limits_allow_path(
            bridge, message, &(struct text_list){ path->items, path->count - 1 });
    } while (!is_allowed && provider_classes_next(&classes));
    return !is_allowed;
}

void
path_limits_update_caller(
    struct bridge *bridge, const struct call *call, const struct rib_export *exported)
{
    if (path_limits_exclude_export(bridge, &call->request->message, exported) &&
        rib_announce_at_once(bridge->rib, call_caller(call)->session, exported)) {
        work_scheduler_mark_by(
            bridge, bridge_session(bridge, call_caller(call)->session), bridge->now.mono);
    }
}
