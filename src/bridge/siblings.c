/* SPDX-License-Identifier: Apache-2.0 */
/* siblings.c - see siblings.h. */
#include "bridge/siblings.h"

#include "bridge/near_calls.h"

/* Reference servers use a cached route for 30 s. */
#define LOST_KEEP_NS (40 * SEC_NS)

struct lost_name {
    struct list in_order;
    struct identity *identity;
    struct instant until;
    uint32_t link;
    uint32_t policy_number; /* of the link; a later policy might refuse the name */
};

static bool
lost_same(const void *item, const void *key)
{
    return span_equal(
        identity_name(((const struct lost_name *)item)->identity), *(const struct span *)key);
}

void
siblings_init(struct bridge *bridge)
{
    map_init(&bridge->siblings.lost, &bridge->mem, lost_same);
    list_init(&bridge->siblings.lost_in_order);
}

static bool
is_import(const struct catalog_entry *entry)
{
    const struct text_list *tags = &entry->facts->tags;
    for (uint32_t i = 0; i < tags->count; i++) {
        if (span_starts_with(tags->items[i], SPAN(ADVERTISEMENT_TAG_ORIGIN))) {
            return true;
        }
    }
    return false;
}

void
siblings_note_change(struct bridge *bridge, const struct catalog_change *change)
{
    const struct catalog_entry *old = change->kind == CATALOG_CHANGED ? change->old : change->entry;
    bool before = change->kind != CATALOG_ADDED && is_import(old);
    bool after = change->kind != CATALOG_REMOVED && is_import(change->entry);
    bridge->siblings.offers += after;
    bridge->siblings.offers -= before;
    if (before || after) {
        rib_reconsider(bridge->rib, identity_name(change->entry->identity));
    }
}

static bool
is_fresh(void *owner, const struct catalog_entry *entry)
{
    const struct bridge *bridge = owner;
    struct span node_id = entry->node->descriptor.key.node_id;
    return is_import(entry) && !text_list_has(&entry->facts->tags, SPAN(SIBLINGS_TAG_STALE)) &&
           member_connected(bridge->member, node_id);
}

static bool
is_fresh_and_idempotent(void *owner, const struct catalog_entry *entry)
{
    return is_fresh(owner, entry) &&
           text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

const struct catalog_entry *
siblings_choose(struct bridge *bridge, struct catalog_query query, bool idempotent)
{
    query.local_cluster = query.target_cluster = bridge->config.member.cluster_id;
    query.except_node = bridge->config.member.url;
    query.filter_owner = bridge;
    query.filter = idempotent ? is_fresh_and_idempotent : is_fresh;
    return member_select(bridge->member, &query, bridge->now);
}

enum cover {
    COVER_NONE = 0, /* no sibling has the offer */
    COVER_STALE,
    COVER_FRESH,
};

static enum cover
cover_of(struct bridge *bridge, const struct rib_offer *offer)
{
    const struct advertisement own = kept_view(&offer->key);
    const struct catalog_entry *entry = NULL;
    enum cover cover = COVER_NONE;
    while (bridge->siblings.offers > 0 && cover != COVER_FRESH &&
           (entry = catalog_next_named(member_catalog(bridge->member), own.identity.name, entry)) !=
               NULL) {
        const struct function_key key = catalog_endpoint(entry).key;
        if (is_import(entry) && !span_equal(key.node_id, bridge->config.member.url) &&
            span_equal(key.cluster_id, bridge->config.member.cluster_id) &&
            function_identity_equal(&key.identity, &own.identity) &&
            text_list_includes(&key.resources, &own.resources)) {
            cover = is_fresh(bridge, entry) ? COVER_FRESH : COVER_STALE;
        }
    }
    return cover;
}

static bool
route_works(void *owner, const struct rib_import *import)
{
    return near_calls_route_works(owner, import);
}

enum rib_standing
siblings_standing(void *owner, const struct rib_offer *offer)
{
    struct bridge *bridge = owner;
    if (bridge->stop.phase != STOP_NONE) {
        return bridge->stop.grace_ns == 0 || cover_of(bridge, offer) == COVER_FRESH
                   ? RIB_WITHDRAWN
                   : offer->standing;
    }
    if ((bridge->siblings.offers == 0 && offer->standing == RIB_OFFERED) ||
        rib_has_route(offer, route_works, bridge)) {
        return RIB_OFFERED;
    }
    const struct link_port *port = &bridge->ports[offer->chosen->link];
    switch (cover_of(bridge, offer)) {
    case COVER_NONE:
        return offer->standing == RIB_OFFERED ? RIB_OFFERED : RIB_OFFERED_STALE;
    case COVER_STALE:
        return RIB_OFFERED_STALE;
    case COVER_FRESH:
        break;
    }
    bool waited = !port->carries && port->cover_at.ns == INSTANT_NEVER.ns;
    return waited || offer->standing == RIB_WITHDRAWN ? RIB_WITHDRAWN : RIB_OFFERED_STALE;
}

void
siblings_watch_link(struct bridge *bridge, uint32_t link, struct now now)
{
    struct link_port *port = &bridge->ports[link];
    bool changed = port->carries != bridge_port_carries(port);
    if (!changed && !instant_reached(port->cover_at, now.mono)) {
        return;
    }
    port->carries = bridge_port_carries(port);
    port->cover_at =
        changed && !port->carries ? instant_after(now.mono, SIBLINGS_COVER_NS) : INSTANT_NEVER;
    if (bridge->siblings.offers > 0) {
        rib_review_link(bridge->rib, link);
    }
}

static struct lost_name *
find_lost(const struct bridge *bridge, struct span name)
{
    return map_find(&bridge->siblings.lost, hash_bytes(&bridge->hash_key, name), &name);
}

static void
forget_lost(struct bridge *bridge, struct lost_name *lost)
{
    struct span name = identity_name(lost->identity);
    map_remove(&bridge->siblings.lost, hash_bytes(&bridge->hash_key, name), &name);
    list_remove(&lost->in_order);
    identity_release(lost->identity);
    mem_give(&bridge->mem, lost, sizeof(*lost));
}

/* A link that its operator disabled, or that a limit holds, refuses calls on purpose. */
static bool
is_blocked(const struct link_port *port)
{
    return port->held || port->wish == LINK_WISH_OFF || port->wish == LINK_WISH_GONE;
}

void
siblings_note_lost(struct bridge *bridge, const struct rib_offer *offer)
{
    if (!offer->lost_to_outage || cover_of(bridge, offer) == COVER_NONE) {
        return;
    }
    struct span name = identity_name(offer->key.identity);
    struct lost_name *lost = find_lost(bridge, name);
    if (lost != NULL) {
        forget_lost(bridge, lost);
    }
    lost = mem_take(&bridge->mem, sizeof(*lost));
    if (lost == NULL) {
        return;
    }
    lost->identity = identity_retain(offer->key.identity);
    lost->until = instant_after(bridge->now.mono, LOST_KEEP_NS);
    lost->link = offer->last_link;
    lost->policy_number = rib_policy_number(bridge->rib, lost->link);
    list_push(&bridge->siblings.lost_in_order, &lost->in_order);
    if (!map_insert(&bridge->siblings.lost, hash_bytes(&bridge->hash_key, name), lost)) {
        forget_lost(bridge, lost);
    }
}

bool
siblings_was_lost(const struct bridge *bridge, struct span name, uint32_t *link)
{
    const struct lost_name *lost = find_lost(bridge, name);
    if (lost == NULL || instant_reached(lost->until, bridge->now.mono)) {
        return false;
    }
    const struct link_port *port = &bridge->ports[lost->link];
    *link = lost->link;
    return lost->policy_number == rib_policy_number(bridge->rib, lost->link) && !is_blocked(port) &&
           port->session.state != LINK_UP;
}

void
siblings_expire(struct bridge *bridge, struct instant now)
{
    LIST_EACH (at, &bridge->siblings.lost_in_order) {
        struct lost_name *lost = CONTAINER_OF(at, struct lost_name, in_order);
        if (lost->until.ns > now.ns) {
            break;
        }
        forget_lost(bridge, lost);
    }
}
