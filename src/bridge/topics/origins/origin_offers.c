/* SPDX-License-Identifier: Apache-2.0 */
/* origin_offers.c - see origin_offers.h. */
#include "bridge/topics/origins/origin_offers.h"

#include "base/minmax.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/origins/origin_marks.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/provenance.h"

/* ---- One offer ---- */

struct origin_offer
origin_offers_judge(const struct bridge *bridge, const struct link *link, struct span heard)
{
    const struct topic_side *side = &link->topics.sides[POLICY_IMPORT];
    const struct policy *section = policy_section(link_policy(bridge, link), POLICY_TOPICS);
    struct link_way_names names;
    struct link_way announced = { .hops_left = 0 };
    struct span rest = heard;
    bool is_read = heard.size == 0 || link_way_next(&rest, &names, &announced);
    CHECK(is_read);
    const struct link_way way = provenance_extend(link, &announced, &names);
    bool is_current = link->topics.policy_number == rib_policy_number(bridge->rib, link->index);
    bool is_allowed = is_current && provenance_allows(bridge, link, POLICY_IMPORT, &way);
    struct origin_offer offer = {
        .heard = heard,
        .length = way.path.count,
        .rank = way.path.count == 1 ? OFFER_DIRECT : OFFER_INDIRECT,
        .is_refused = true,
    };
    for (uint32_t i = 0; is_allowed && i < side->rule_count; i++) {
        if (policy_rule_admits_path(section, POLICY_IMPORT, i, &way.path)) {
            bool keeps = side->rules[i].keep.for_ns > 0;
            offer.is_refused = false;
            offer.has_listener = offer.has_listener || keeps || side->rules[i].subscribers > 0;
            offer.rank = keeps ? OFFER_KEPT : offer.rank;
        }
    }
    return offer;
}

void
origin_offers_note_indirect(struct bridge *bridge, struct origin *origin)
{
    struct carrier *direct =
        origin_is_indirect(bridge, origin) ? NULL : carriers_find(bridge, origin->federation);
    /* The direct link has delivered without an election, and without marks. */
    if (direct != NULL) {
        origin_marks_restart(bridge, origin);
    }
    bool is_up = direct != NULL && direct->session != NULL;
    if (is_up && origin_offers_judge(bridge, direct->session->link, SPAN_NONE).is_refused) {
        /* Beside such a holder, the hub that has carried the origin would go on standby. */
        origin->holder = NULL;
    } else if (is_up &&
               link_origins_find(direct->receiver.origins, origin->id).use != LINK_ORIGIN_STANDBY) {
        origin->holder = direct;
        origin->last_holder = direct->id;
        origin->taken_at = bridge->now.mono;
    }
    origin->indirect_at = bridge->now.mono;
}

/* The checkpoint lists an origin that the partner does not announce now. Its path is unknown, so any rule may admit it. */
static struct origin_offer
presume_offer(const struct carrier *carrier)
{
    const struct topic_side *side = &carrier->session->link->topics.sides[POLICY_IMPORT];
    struct origin_offer offer = { .rank = OFFER_INDIRECT, .has_listener = carrier->keeps };
    for (uint32_t i = 0; i < side->rule_count; i++) {
        offer.has_listener = offer.has_listener || side->rules[i].subscribers > 0;
    }
    return offer;
}

/* `heard` is NULL if the partner does not announce the origin. */
static void
add_offer(struct bridge *bridge, struct carrier *carrier, struct link_origin listed,
    const struct heard_way *heard)
{
    struct origin_offer *offer = &carrier->offers[carrier->offer_count++];
    bool is_direct = listed.id == carrier->id;
    *offer = heard == NULL && !is_direct ? presume_offer(carrier)
                                         : origin_offers_judge(bridge, carrier->session->link,
                                               heard == NULL ? SPAN_NONE : heard->way);
    offer->carrier = carrier;
    offer->listed = listed;
    offer->works = offer->length > 0 && !offer->is_refused && carrier->is_working;
    /* A partner that is on standby for its own origin has had a rival, which may be gone. */
    bool is_indirect = is_direct ? listed.use == LINK_ORIGIN_STANDBY && !offer->is_refused
                                 : heard != NULL && !offer->is_refused;
    offer->origin =
        is_indirect ? origins_ensure(bridge,
                          is_direct ? carrier->federation : provenance_origin(heard->way), carrier)
                    : origins_find(bridge, listed.id);
    if (offer->origin != NULL) {
        offer->next = offer->origin->offers;
        offer->origin->offers = offer;
        if (is_indirect && (!is_direct || !origin_is_indirect(bridge, offer->origin))) {
            origin_offers_note_indirect(bridge, offer->origin);
        }
    }
}

/* ---- The offers of a carrier ---- */

/* The union of the announced ways, the listed origins and the partner itself, by their ids. Without memory the carrier has none. */
static void
gather_carrier(struct bridge *bridge, struct carrier *carrier)
{
    const struct session_ways *ways = &carrier->session->topics.ways;
    const struct span list = carrier->receiver.origins;
    uint32_t listed_count = link_origins_count(list);
    if (ways->heard_count + listed_count == 0 && origins_find(bridge, carrier->id) == NULL) {
        return;
    }
    carrier->offers = arena_take_raw(
        &bridge->arena, (ways->heard_count + listed_count + 1) * sizeof(*carrier->offers));
    uint32_t heard_at = 0;
    uint32_t listed_at = 0;
    bool has_own = false;
    while (carrier->offers != NULL &&
           (heard_at < ways->heard_count || listed_at < listed_count || !has_own)) {
        const struct heard_way *heard =
            heard_at < ways->heard_count ? &ways->heard[heard_at] : NULL;
        struct link_origin listed = listed_at < listed_count
                                        ? link_origins_at(list, listed_at)
                                        : (struct link_origin){ .id = UINT64_MAX };
        uint64_t id = min_u64(min_u64(heard == NULL ? UINT64_MAX : heard->origin_id, listed.id),
            has_own ? UINT64_MAX : carrier->id);
        bool is_listed = listed_at < listed_count && listed.id == id;
        heard = heard != NULL && heard->origin_id == id ? heard : NULL;
        add_offer(bridge, carrier, is_listed ? listed : (struct link_origin){ .id = id }, heard);
        heard_at += heard != NULL;
        listed_at += is_listed;
        has_own = has_own || id == carrier->id;
    }
}

static void
note_kept_imports(struct bridge *bridge)
{
    BRIDGE_EACH_LINK (bridge, link) {
        struct carrier *carrier = link->topics.carrier;
        if (carrier != NULL && link->topics.sides[POLICY_IMPORT].keeps) {
            carrier->keeps = true;
            carrier->keeps_own = carrier->keeps_own ||
                                 origin_offers_judge(bridge, link, SPAN_NONE).rank == OFFER_KEPT;
        }
    }
}

/* A sibling that takes an origin through a hub, or could, needs our claim for it. */
static void
add_claimed_origins(struct bridge *bridge)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        size_t cursor = 0;
        const struct sibling_claim *claim;
        while ((claim = map_next(&sibling->claims[CLAIM_ORIGIN], &cursor)) != NULL) {
            struct origin *origin =
                (claim->flags & CLAIM_INDIRECT) != 0 && liveness_keeps_work(&sibling->liveness)
                    ? origins_ensure(bridge, claim->subject, NULL)
                    : NULL;
            if (origin != NULL) {
                origin_offers_note_indirect(bridge, origin);
            }
        }
    }
}

void
origin_offers_gather(struct bridge *bridge)
{
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origin->offers = NULL;
    }
    LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
        carrier->offers = NULL;
        carrier->offer_count = 0;
        carrier->keeps = carrier->keeps_own = carrier->is_watched = false;
        if (transit_is_used(&bridge->topics.transit)) {
            (void)origins_ensure(bridge, carrier->federation, NULL);
        }
    }
    note_kept_imports(bridge);
    add_claimed_origins(bridge);
    /* Hubs come first, since they put the origins into the table that direct partners may be. */
    for (int pass = 0; pass < 2; pass++) {
        LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
            if (carrier->session != NULL &&
                (carrier->session->topics.ways.heard_count > 0) == (pass == 0)) {
                gather_carrier(bridge, carrier);
            }
        }
    }
}

/* ---- The list ---- */

static uint8_t
distance_of(const struct bridge *bridge, const struct origin_offer *offer)
{
    const struct origin *origin = offer->origin;
    if (offer->is_refused || offer->has_listener) {
        return offer->is_refused ? LINK_DISTANCE_NONE : 0;
    }
    if (!transit_is_used(&bridge->topics.transit)) {
        return LINK_DISTANCE_NONE;
    }
    if (origin == NULL || origin->distance == ORIGIN_DISTANCE_UNKNOWN) {
        return offer->listed.use == LINK_ORIGIN_UNLISTED ? LINK_DISTANCE_NONE
                                                         : offer->listed.distance;
    }
    return origin->distance;
}

/* An origin stays unlisted while the election is open, so that its exporter counts what it loses. */
static enum link_origin_use
use_of(const struct bridge *bridge, const struct origin_offer *offer)
{
    const struct origin *origin = offer->origin;
    bool is_direct = offer->listed.id == offer->carrier->id;
    if (origin != NULL && origin->holder == offer->carrier) {
        return is_direct && offer->listed.use == LINK_ORIGIN_UNLISTED ? LINK_ORIGIN_UNLISTED
                                                                      : LINK_ORIGIN_TAKEN;
    }
    if (origin == NULL || !origin_is_indirect(bridge, origin)) {
        bool is_shut_out =
            !is_direct && offer->length > 0 && offer->listed.use != LINK_ORIGIN_TAKEN;
        return is_shut_out ? LINK_ORIGIN_STANDBY : offer->listed.use;
    }
    return origin->holder != NULL || origin->is_held_by_sibling || offer->is_refused
               ? LINK_ORIGIN_STANDBY
               : offer->listed.use;
}

/* A full list forgets origins that are no longer announced. */
static void
list_carrier(struct bridge *bridge, struct carrier *carrier)
{
    uint32_t excess =
        carrier->offer_count - (uint32_t)min_u64(carrier->offer_count, LINK_ORIGINS_MAX);
    buf_reset(&bridge->out);
    for (uint32_t i = 0; i < carrier->offer_count; i++) {
        const struct origin_offer *offer = &carrier->offers[i];
        struct link_origin entry = { offer->listed.id, use_of(bridge, offer),
            distance_of(bridge, offer), offer->listed.stamp };
        if (entry.use != offer->listed.use) {
            entry.stamp = entry.use == LINK_ORIGIN_TAKEN ? offer->origin->marks.newest_stamp : 0;
        }
        if (excess > 0 && offer->length == 0) {
            excess--;
        } else if (entry.use != LINK_ORIGIN_UNLISTED &&
                   link_origins_count(buf_span(&bridge->out)) < LINK_ORIGINS_MAX) {
            link_origin_encode(&bridge->out, entry);
        }
    }
    if (!bridge->out.overflowed && !span_equal(buf_span(&bridge->out), carrier->receiver.origins) &&
        stream_receiver_set_origins(bridge, &carrier->receiver, buf_span(&bridge->out))) {
        stream_receiver_rewrite(bridge, carrier);
    }
}

void
origin_offers_list(struct bridge *bridge)
{
    LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
        if (carrier->offers != NULL && !stream_receiver_is_closing(&carrier->receiver)) {
            list_carrier(bridge, carrier);
        }
    }
}

bool
origin_offers_set_use(
    struct bridge *bridge, struct carrier *carrier, uint64_t id, enum link_origin_use use)
{
    const struct span list = carrier->receiver.origins;
    struct link_origin entry = link_origins_find(list, id);
    uint32_t before = 0;
    while (before < link_origins_count(list) && link_origins_at(list, before).id < id) {
        before++;
    }
    const struct span rest =
        span_after(list, (before + (entry.use != LINK_ORIGIN_UNLISTED)) * LINK_ORIGIN_SIZE);
    entry.stamp = entry.use == use ? entry.stamp : 0;
    entry.use = use;
    buf_reset(&bridge->out);
    buf_add(&bridge->out, span_part(list, 0, before * LINK_ORIGIN_SIZE));
    link_origin_encode(&bridge->out, entry);
    buf_add(&bridge->out, rest);
    return !bridge->out.overflowed &&
           link_origins_count(buf_span(&bridge->out)) <= LINK_ORIGINS_MAX &&
           stream_receiver_set_origins(bridge, &carrier->receiver, buf_span(&bridge->out));
}
