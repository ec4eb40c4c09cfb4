/* SPDX-License-Identifier: Apache-2.0 */
/* sibling_offers.c - see sibling_offers.h. */
#include "bridge/siblings/sibling_offers.h"

/* Names that are kept only to count their late calls. Calls of further ones are counted without a link. */
#define LOST_COUNTED_MAX 1000u

struct lost_name {
    struct list in_order;
    struct identity *identity;
    struct instant until;
    uint32_t session;
    uint32_t policy_number; /* of the link; a later policy might refuse the name */
    bool is_covered; /* an outage took the name, and a sibling offered it or had left it to us */
};

static bool
lost_same(const void *item, const void *key)
{
    return span_equal(
        identity_name(((const struct lost_name *)item)->identity), *(const struct span *)key);
}

void
siblings_init_offers(struct bridge *bridge)
{
    map_init(&bridge->siblings.lost, &bridge->mem, lost_same);
    list_init(&bridge->siblings.lost_in_order);
}

static bool
is_import(const struct catalog_entry *entry)
{
    return text_list_has_prefix(&entry->facts->tags, SPAN(ADVERTISEMENT_TAG_ORIGIN));
}

static bool
has_stale_tag(const struct catalog_entry *entry)
{
    return text_list_has(&entry->facts->tags, SPAN(SIBLINGS_TAG_STALE));
}

static bool
route_works(void *owner, const struct rib_import *import)
{
    const struct bridge *bridge = owner;
    return session_carries(bridge_session(bridge, import->session)) &&
           !rib_import_is_lost(bridge->rib, import);
}

/* The query for our offers of the function that a sibling offers. */
static struct catalog_query
query_for(const struct bridge *bridge, const struct catalog_entry *entry)
{
    return (
        struct catalog_query){ .function = rib_offer_name(bridge->rib, rib_namespace(bridge->rib),
                                   identity_name(entry->identity)) };
}

/* A sibling has withdrawn its stale offer. If our route works, it has left the calls to us. */
static void
note_withdrawal(struct bridge *bridge, const struct catalog_entry *entry)
{
    const struct catalog_query query = query_for(bridge, entry);
    const struct rib_offer *offer = NULL;
    while ((offer = rib_next_fitting_offer(bridge->rib, &query, false, offer)) != NULL) {
        if (offer->chosen != NULL && route_works(bridge, offer->chosen)) {
            const struct session *session = bridge_session(bridge, offer->chosen->session);
            session->link->covers_sibling_until =
                instant_after(bridge->now.mono, session->protocol.config.resume_window_ns);
        }
    }
}

/* A sibling has a new offer. Members may not have it yet, so ours must not go at once. */
static void
note_new_offer(struct bridge *bridge, const struct catalog_entry *entry)
{
    const struct catalog_query query = query_for(bridge, entry);
    const struct rib_offer *offer = NULL;
    while ((offer = rib_next_fitting_offer(bridge->rib, &query, false, offer)) != NULL) {
        if (offer->chosen != NULL && offer->standing != RIB_WITHDRAWN) {
            reachability_delay_withdrawal(bridge, bridge_session(bridge, offer->chosen->session));
        }
    }
}

void
siblings_note_change(struct bridge *bridge, const struct catalog_change *change)
{
    const struct catalog_entry *old = change->kind == CATALOG_CHANGED ? change->old : change->entry;
    bool before = change->kind != CATALOG_ADDED && is_import(old);
    bool after = change->kind != CATALOG_REMOVED && is_import(change->entry);
    bridge->siblings.offers += after;
    bridge->siblings.offers -= before;
    if (before && !after && has_stale_tag(old)) {
        note_withdrawal(bridge, old);
    } else if (after && !before) {
        note_new_offer(bridge, change->entry);
    }
    if (before || after) {
        rib_reconsider(bridge->rib, identity_name(change->entry->identity));
    }
}

bool
siblings_is_covering(const struct bridge *bridge, uint32_t session)
{
    return !instant_reached(
        bridge_session(bridge, session)->link->covers_sibling_until, bridge->now.mono);
}

/* The state of the sibling that has made the offer. SIBLING_DOWN also for an entry that is no offer. */
static enum sibling_state
state_of_offer(const struct bridge *bridge, const struct catalog_entry *entry)
{
    return is_import(entry) ? siblings_state_of(bridge, entry->node->descriptor.key.node_id)
                            : SIBLING_DOWN;
}

bool
siblings_is_fresh(const struct bridge *bridge, const struct catalog_entry *entry)
{
    return !has_stale_tag(entry) && state_of_offer(bridge, entry) == SIBLING_ALIVE;
}

bool
siblings_is_stale(const struct bridge *bridge, const struct catalog_entry *entry)
{
    return has_stale_tag(entry) && state_of_offer(bridge, entry) == SIBLING_ALIVE;
}

bool
siblings_is_expected(const struct bridge *bridge, const struct catalog_entry *entry)
{
    enum sibling_state state = state_of_offer(bridge, entry);
    return state != SIBLING_ALIVE && state != SIBLING_DOWN;
}

/* The best offer of a sibling for one of ours. */
enum cover {
    COVER_NONE = 0, /* no sibling has the offer */
    COVER_SILENT,   /* only siblings whose work is taken over have it */
    COVER_STALE,    /* it has the stale tag, or its sibling gets no calls at present */
    COVER_FRESH,
};

static enum cover
cover_of_entry(const struct bridge *bridge, const struct catalog_entry *entry)
{
    switch (state_of_offer(bridge, entry)) {
    case SIBLING_ALIVE:
        return has_stale_tag(entry) ? COVER_STALE : COVER_FRESH;
    case SIBLING_STOPPING:
    case SIBLING_SUSPECT:
    case SIBLING_RESTARTING:
        return COVER_STALE;
    case SIBLING_SILENT:
    case SIBLING_RETURNING:
    case SIBLING_DOWN:
        break;
    }
    return COVER_SILENT;
}

static enum cover
cover_of(struct bridge *bridge, const struct rib_offer *offer)
{
    const struct advertisement own = kept_view(&offer->key);
    const struct catalog_entry *entry = NULL;
    enum cover cover = COVER_NONE;
    while (bridge->siblings.offers > 0 && cover != COVER_FRESH &&
           (entry = catalog_next_named(member_catalog(bridge->member), own.identity.name, entry)) !=
               NULL) {
        struct function_key key = catalog_endpoint(entry).key;
        key.identity = spelling_rename(&key.identity, own.identity.name);
        if (is_import(entry) && !span_equal(key.node_id, bridge->config.member.url) &&
            span_equal(key.cluster_id, bridge->config.member.cluster_id) &&
            function_identity_equal(&key.identity, &own.identity) &&
            text_list_includes(&key.resources, &own.resources)) {
            enum cover of_entry = cover_of_entry(bridge, entry);
            cover = of_entry > cover ? of_entry : cover;
        }
    }
    return cover;
}

/* An offer that returns has the stale tag, so no sibling withdraws in favour of a bridge that is about to exit. */
static enum rib_standing
standing_during_restart(struct bridge *bridge, const struct rib_offer *offer)
{
    enum cover cover = cover_of(bridge, offer);
    if (cover == COVER_FRESH) {
        bool marks = bridge->stop.phase == STOP_MARKING && offer->standing != RIB_WITHDRAWN;
        return marks ? RIB_OFFERED_STALE : RIB_WITHDRAWN;
    }
    /* A running sibling may lack the offer because of a new policy, which this bridge has not loaded. */
    bool returns = offer->standing == RIB_WITHDRAWN && cover <= COVER_SILENT &&
                   bridge->stop.phase == STOP_WITHDRAWING &&
                   !siblings_any_in_state(bridge, SIBLING_ALIVE) &&
                   !siblings_any_in_state(bridge, SIBLING_SUSPECT) &&
                   rib_has_route(offer, route_works, bridge);
    /* In an outage of both, the sibling can answer from its cache after our exit. The offer stays, since that sibling may stop too. */
    bool shares_outage = cover == COVER_STALE && !rib_has_route(offer, route_works, bridge);
    bridge->stop.prefers_sibling |= returns || shares_outage;
    return returns ? RIB_OFFERED_STALE : offer->standing;
}

/* Whether a sibling has left this link's calls to us, or may have stored answers. It offers again when it sees our mark. */
static bool
sibling_awaits_mark(const struct bridge *bridge, const struct rib_import *import)
{
    return !list_empty(&bridge->siblings.table) &&
           (bridge_session(bridge, import->session)->link->covers_sibling_until.ns != 0 ||
               rib_import_out(import).cache.is_allowed);
}

enum rib_standing
siblings_standing(void *owner, const struct rib_offer *offer)
{
    struct bridge *bridge = owner;
    if (bridge->stop.phase != STOP_NONE) {
        return bridge->stop.grace_ns == 0 ? RIB_WITHDRAWN : standing_during_restart(bridge, offer);
    }
    bool needs_mark = offer->standing != RIB_OFFERED || sibling_awaits_mark(bridge, offer->chosen);
    if ((bridge->siblings.offers == 0 && !needs_mark) ||
        rib_has_route(offer, route_works, bridge)) {
        return RIB_OFFERED;
    }
    switch (cover_of(bridge, offer)) {
    case COVER_NONE:
    case COVER_SILENT:
        return needs_mark ? RIB_OFFERED_STALE : RIB_OFFERED;
    case COVER_STALE:
        return RIB_OFFERED_STALE;
    case COVER_FRESH:
        break;
    }
    bool waited =
        reachability_allows_withdrawal(bridge, bridge_session(bridge, offer->chosen->session));
    return waited || offer->standing == RIB_WITHDRAWN ? RIB_WITHDRAWN : RIB_OFFERED_STALE;
}

void
siblings_review_offers(struct bridge *bridge)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        rib_review_session(bridge->rib, session->id);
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

/* Whether an outage took the name, and no decision of ours can explain its absence since. */
static bool
is_still_lost(const struct bridge *bridge, const struct lost_name *lost)
{
    return lost->is_covered && !instant_reached(lost->until, bridge->now.mono) &&
           lost->policy_number == rib_policy_number(bridge->rib, session_id_link(lost->session)) &&
           !session_is_blocked(bridge_session(bridge, lost->session));
}

void
siblings_note_lost(struct bridge *bridge, const struct rib_offer *offer)
{
    struct span name = identity_name(offer->key.identity);
    struct lost_name *lost = find_lost(bridge, name);
    bool is_covered =
        offer->lost_to_outage && (cover_of(bridge, offer) != COVER_NONE ||
                                     siblings_is_covering(bridge, offer->last_session));
    bool has_room =
        bridge->siblings.lost.count < LOST_COUNTED_MAX && bridge->mem.used < bridge->mem.cap / 2;
    if (!is_covered && (!has_room || (lost != NULL && lost->is_covered))) {
        return;
    }
    /* When two links lose the same name, the link that has been down longer is less likely to return. */
    bool keeps_link = lost != NULL && is_still_lost(bridge, lost) &&
                      bridge_session(bridge, lost->session)->protocol.state != LINK_UP;
    uint32_t session = keeps_link ? lost->session : offer->last_session;
    if (lost != NULL) {
        forget_lost(bridge, lost);
    }
    lost = mem_take(&bridge->mem, sizeof(*lost));
    if (lost == NULL) {
        return;
    }
    lost->identity = identity_retain(offer->key.identity);
    lost->until = instant_after(bridge->now.mono, SIBLINGS_CACHE_NS);
    lost->session = session;
    lost->is_covered = is_covered;
    lost->policy_number = rib_policy_number(bridge->rib, session_id_link(lost->session));
    list_push(&bridge->siblings.lost_in_order, &lost->in_order);
    if (!map_insert(&bridge->siblings.lost, hash_bytes(&bridge->hash_key, name), lost)) {
        forget_lost(bridge, lost);
    }
}

bool
siblings_was_lost(const struct bridge *bridge, struct span name, uint32_t *session)
{
    const struct lost_name *lost = find_lost(bridge, name);
    if (lost == NULL || !is_still_lost(bridge, lost)) {
        return false;
    }
    *session = lost->session;
    return true;
}

uint32_t
siblings_last_session(const struct bridge *bridge, struct span name)
{
    const struct lost_name *lost = find_lost(bridge, name);
    return lost == NULL || link_is_removed(bridge_session(bridge, lost->session)->link)
               ? SESSION_NONE
               : lost->session;
}

void
siblings_forget_link(struct bridge *bridge, uint32_t link)
{
    LIST_EACH (struct lost_name, lost, &bridge->siblings.lost_in_order, in_order) {
        if (session_id_link(lost->session) == link) {
            forget_lost(bridge, lost);
        }
    }
}

void
siblings_expire(struct bridge *bridge, struct instant now)
{
    LIST_EACH (struct lost_name, lost, &bridge->siblings.lost_in_order, in_order) {
        if (lost->until.ns > now.ns) {
            break;
        }
        forget_lost(bridge, lost);
    }
}
