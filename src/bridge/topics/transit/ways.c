/* SPDX-License-Identifier: Apache-2.0 */
/* ways.c - see ways.h. */
#include "bridge/topics/transit/ways.h"

#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/transit_siblings.h"

/* A new version waits this long for each pair of an origin and a link, so a large hub spends little of its time announcing. */
#define PAUSE_PER_WAY_NS 1000u

/* The review of a WAYS waits this long for each way, since each can change a claim in our cluster. */
#define PAUSE_PER_HEARD_NS UINT64_C(250000)

/* ---- Hearing ---- */

static void
forget_heard(struct bridge *bridge, struct session_ways *ways)
{
    mem_give(&bridge->mem, ways->heard, ways->heard_size);
    ways->heard = NULL;
    ways->heard_count = 0;
    ways->heard_size = 0;
}

void
ways_reset(struct bridge *bridge, struct session *session)
{
    forget_heard(bridge, &session->topics.ways);
    session->topics.ways = (struct session_ways){ .heard = NULL };
}

bool
ways_hear(struct bridge *bridge, struct session *session, struct span ways)
{
    struct session_ways *known = &session->topics.ways;
    const struct span partner = link_federation(session->link);
    struct link_way_names names;
    struct link_way way;
    uint32_t count = 0;
    for (struct span rest = ways; link_way_next(&rest, &names, &way);) {
        count++;
    }
    topics_review_by(bridge, instant_after(bridge->topics.reviewed_at,
                                 (count + known->heard_count) * PAUSE_PER_HEARD_NS));
    forget_heard(bridge, known);
    size_t size = count * sizeof(*known->heard) + ways.size;
    known->heard = count == 0 ? NULL : mem_take(&bridge->mem, size);
    if (known->heard == NULL) {
        return count == 0;
    }
    struct packer packer = pack_into(known->heard + count, ways.size);
    struct span rest = pack_text(&packer, ways);
    uint64_t last_id = 0;
    for (struct span start = rest; link_way_next(&rest, &names, &way); start = rest) {
        uint64_t id = link_origin_id(way.path.count > 0 ? way.path.items[0] : partner);
        if (id > last_id && !text_list_has(&way.path, partner)) {
            known->heard[known->heard_count++] =
                (struct heard_way){ id, span_part(start, 0, start.size - rest.size) };
            last_id = id;
        }
    }
    known->heard_size = size;
    return true;
}

/* ---- Our ways ---- */

/* Without memory the origin has no way until the next review. */
static void
set_way(struct bridge *bridge, struct origin *origin, struct span way)
{
    if (!span_equal(origin->way, way)) {
        /* This review has computed the demand from the old way, which may have excluded a receiver. */
        if (origin->way.size > 0) {
            topics_wake(bridge);
        }
        mem_give_copy(&bridge->mem, origin->way);
        origin->way = mem_copy(&bridge->mem, way);
        bridge->topics.transit.has_new_ways = true;
        if (origin->way.size > 0) {
            keep_note_way(bridge, origin);
        }
    }
}

void
ways_set_own(struct bridge *bridge, struct origin *origin, const struct origin_offer *offer)
{
    struct link_way_names names;
    struct link_way heard = { .hops_left = 0 };
    struct span rest = offer == NULL ? SPAN_NONE : offer->heard;
    origin->has_own_way = offer != NULL && transit_is_used(&bridge->topics.transit) &&
                          (rest.size == 0 || link_way_next(&rest, &names, &heard));
    if (origin->has_own_way) {
        const struct link_way way =
            provenance_extend(offer->carrier->session->link, &heard, &names);
        set_way(bridge, origin, provenance_store(bridge, &way));
    }
    origin->has_way = origin->has_own_way;
}

static void
add_sibling_ways(struct bridge *bridge, const struct transit_sibling *sibling)
{
    struct link_way_names names;
    struct link_way way;
    struct span rest = sibling->ways;
    for (struct span start = rest; link_way_next(&rest, &names, &way); start = rest) {
        struct origin *origin =
            way.path.count == 0 ? NULL : origins_ensure(bridge, way.path.items[0], NULL);
        if (origin != NULL && !origin->has_way) {
            origin->has_way = true;
            set_way(bridge, origin, span_part(start, 0, start.size - rest.size));
        }
    }
}

void
ways_review(struct bridge *bridge)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    struct instant now = bridge->now.mono;
    LIST_EACH (const struct transit_sibling, sibling, &transit->siblings, in_all) {
        if (transit_sibling_is_running(bridge, sibling)) {
            add_sibling_ways(bridge, sibling);
        }
    }
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        if (!origin->has_way) {
            set_way(bridge, origin, SPAN_NONE);
        }
        if (origin->claim == 0 && !origin_is_indirect(bridge, origin) &&
            instant_between(origin->needed_at, now) >= ORIGIN_MEMORY_NS) {
            origins_free(bridge, origin);
        }
    }
    uint64_t blocks_digest = text_list_hash_set(
        &bridge->hash_key, &(struct text_list){ bridge->blocked.items, bridge->blocked.count });
    transit->has_new_ways = transit->has_new_ways || blocks_digest != transit->blocks_digest;
    transit->blocks_digest = blocks_digest;
    if (transit->has_new_ways && instant_reached(transit->ways_at, now)) {
        transit->has_new_ways = false;
        transit->ways_version++;
        transit->ways_at = instant_after(
            now, transit->origins_by_id.count * bridge->session_count * PAUSE_PER_WAY_NS);
    } else if (transit->has_new_ways) {
        topics_review_by(bridge, transit->ways_at);
    }
}

/* ---- Telling ---- */

/* A way beyond the limits of the frame is left out. So is our own, unless it has limits. */
static void
add_way(struct bridge *bridge, const struct session *session, struct span stored, uint32_t *count)
{
    struct link_way_names names;
    const struct link_way way = provenance_for_session(bridge, session, stored, &names);
    if (way.hops_left > 0 && *count < LINK_ORIGINS_MAX &&
        bridge->out.size + link_way_size(&way) <= LINK_WAYS_SIZE_MAX) {
        link_way_encode(&bridge->out, &way);
        ++*count;
    }
}

/* Into bridge->out, in the order of the ids. */
static void
compose_ways(struct bridge *bridge, const struct session *session)
{
    const struct topic_side *side = &session->link->topics.sides[POLICY_EXPORT];
    bool lacks_own = side->accepts;
    uint32_t count = 0;
    buf_reset(&bridge->out);
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        if (!side->passes_through) {
            break;
        }
        if (lacks_own && origin->id > bridge->topics.transit.own_id) {
            add_way(bridge, session, SPAN_NONE, &count);
            lacks_own = false;
        }
        if (origin->way.size > 0 && provenance_may_export(bridge, session->link, origin->way)) {
            add_way(bridge, session, origin->way, &count);
        }
    }
    if (lacks_own) {
        add_way(bridge, session, SPAN_NONE, &count);
    }
}

bool
ways_tell(struct bridge *bridge, struct session *session)
{
    struct session_ways *ways = &session->topics.ways;
    if (ways->told_version == bridge->topics.transit.ways_version ||
        !link_session_is_greeted(&session->protocol)) {
        return true;
    }
    if (!link_session_wants_table(&session->protocol)) {
        return false;
    }
    compose_ways(bridge, session);
    if (bridge->out.overflowed) {
        return false;
    }
    struct span composed = buf_span(&bridge->out);
    uint64_t digest = composed.size == 0 ? 0 : hash_bytes(&bridge->hash_key, composed) | 1;
    if (digest != ways->told_digest) {
        const struct span copy = mem_copy(&bridge->mem, composed);
        buf_reset(&bridge->out);
        link_encode_ways(&bridge->out, copy);
        bool is_whole = copy.size == composed.size;
        mem_give_copy(&bridge->mem, copy);
        if (!is_whole || !bridge_send_table(bridge, session)) {
            return false;
        }
    }
    ways->told_digest = digest;
    ways->told_version = bridge->topics.transit.ways_version;
    return true;
}
