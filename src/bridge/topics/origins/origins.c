/* SPDX-License-Identifier: Apache-2.0 */
/* origins.c - see origins.h. */
#include "bridge/topics/origins/origins.h"

#include "bridge/topics/origins/origin_marks.h"
#include "bridge/topics/origins/origin_samples.h"

void
origins_init(struct bridge *bridge)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    transit->own_id = link_origin_id(bridge->config.federation);
    list_init(&transit->origins);
    map_init_by_number(&transit->origins_by_id, &bridge->mem, offsetof(struct origin, id));
    origin_marks_init_bridge(bridge);
}

void
origins_destroy(struct bridge *bridge)
{
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origins_free(bridge, origin);
    }
    map_destroy(&bridge->topics.transit.origins_by_id);
    map_destroy(&bridge->topics.transit.marks);
}

/* NULL: no memory. */
static struct origin *
create_origin(struct bridge *bridge, struct span federation, uint64_t id)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    struct origin *origin = mem_take(&bridge->mem, sizeof(*origin) + federation.size);
    if (origin == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(origin + 1, federation.size);
    origin->id = id;
    origin->federation = pack_text(&packer, federation);
    origin->troubled_since = INSTANT_NEVER;
    origin->rival_since = INSTANT_NEVER;
    origin->outranked_since = INSTANT_NEVER;
    origin->own_distance = LINK_DISTANCE_NONE;
    origin->distance = ORIGIN_DISTANCE_UNKNOWN;
    origin->marks.known_since = instant_after(bridge->started_at, STAMP_MARGIN_NS);
    list_init(&origin->marks.all);
    list_init(&origin->missing);
    if (!map_insert(&transit->origins_by_id, hash_number(&bridge->hash_key, id), origin)) {
        mem_give(&bridge->mem, origin, sizeof(*origin) + federation.size);
        return NULL;
    }
    struct list *next = transit->origins.next;
    while (next != &transit->origins && CONTAINER_OF(next, struct origin, in_all)->id < id) {
        next = next->next;
    }
    list_push(next, &origin->in_all);
    return origin;
}

struct origin *
origins_ensure(struct bridge *bridge, struct span federation, struct carrier *sponsor)
{
    uint64_t id = link_origin_id(federation);
    struct origin *origin = origins_find(bridge, id);
    if (origin == NULL && (sponsor == NULL || sponsor->origin_count < LINK_ORIGINS_MAX)) {
        origin = create_origin(bridge, federation, id);
        if (origin != NULL && sponsor != NULL) {
            origin->sponsor = sponsor;
            sponsor->origin_count++;
        }
    }
    if (origin != NULL) {
        origin->needed_at = bridge->now.mono;
    }
    return origin;
}

void
origins_free(struct bridge *bridge, struct origin *origin)
{
    if (origin->sponsor != NULL) {
        origin->sponsor->origin_count--;
    }
    origin_samples_expire(bridge, origin, INSTANT_NEVER);
    origin_marks_expire(bridge, origin, INSTANT_NEVER);
    mem_give_copy(&bridge->mem, origin->way);
    map_remove(&bridge->topics.transit.origins_by_id, hash_number(&bridge->hash_key, origin->id),
        &origin->id);
    list_remove(&origin->in_all);
    mem_give(&bridge->mem, origin, sizeof(*origin) + origin->federation.size);
}

void
origins_forget_carrier(struct bridge *bridge, const struct carrier *carrier)
{
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origin->sponsor = origin->sponsor == carrier ? NULL : origin->sponsor;
        origin->holder = origin->holder == carrier ? NULL : origin->holder;
        origin->pinned_to = origin->pinned_to == carrier ? NULL : origin->pinned_to;
    }
}
