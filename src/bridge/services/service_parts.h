/* SPDX-License-Identifier: Apache-2.0 */
/* service_parts.h - the tables that the files of this folder share. services.h shows how they are connected. */
#ifndef BRIDGE_SERVICES_SERVICE_PARTS_H
#define BRIDGE_SERVICES_SERVICE_PARTS_H

#include "bridge/rib/rib_path.h"
#include "bridge/services/service_record.h"

/* In service_copy.result: the copy is not in effect, and neither counted nor listed. */
#define SERVICE_HIDDEN ((uint8_t)SERVICE_RESULT_COUNT)

/* Work that failed for lack of memory is retried after this time. */
#define SERVICE_RETRY_NS SEC_NS

/* In a list of blocks, in place of names that the receiver is not told: it must pass none of the sender's records on. */
#define SERVICE_BLOCKS_HIDDEN "*"

/* One record as one session has brought it. */
struct service_copy {
    uint64_t id;
    struct service_facts *facts; /* NULL: a withdrawal that waits */
    struct session *session;   /* NULL: it has gone, and stays in its name until the next choice */
    struct service_name *name; /* NULL: the import rule has not accepted it */
    struct list in_table;
    struct list in_name;
    uint32_t epoch;          /* service_table.epoch when it was confirmed last */
    uint32_t refresh_weight; /* the cost of refreshing it, if it is short-lived; else 0 */
    uint8_t result;          /* enum service_result, or SERVICE_HIDDEN */
    uint8_t caveat;          /* enum service_caveat */
    bool merges;
    bool resolves;    /* DNS finds its name */
    bool is_new;      /* its link has yet to pay for it: service_pace_charge() */
    bool is_gone;     /* a withdrawal: the provider has gone, and not only this way to it */
    bool is_outdated; /* it is lost, and another way has reported that its provider has gone */
};

/* The first label of names. */
struct service_short_name {
    struct span text;
    uint32_t local_count; /* records of our cluster */
    struct list names;
};

/* A name after the import rules, with all that decides its advertisements. */
struct service_name {
    struct span text;
    struct service_short_name *short_name;
    struct list copies;
    struct list sightings;
    struct list routes;
    struct list in_short_name;
    struct list in_all;
    struct list in_marked;
};

enum service_sighting_kind {
    SERVICE_SIGHTING_OWN = 0,
    SERVICE_SIGHTING_SIBLING,
    SERVICE_SIGHTING_LEFTOVER, /* of our earlier process */
    SERVICE_SIGHTING_AWAITED,  /* the same, and its origin's table may still come */
};

/* A bridge of our cluster advertises a name for an origin. */
struct service_sighting {
    struct service_name *name; /* NULL: it is in none */
    struct list in_name;
    const struct item *item; /* NULL: a leftover, or the item has gone */
    struct span origin;
    enum service_sighting_kind kind;
};

/* One record that links may get: of our cluster, or the chosen copy of a record in transit. */
struct service_route {
    uint64_t id;
    struct service_facts *facts; /* as they are sent, but before the export rule's rename */
    struct list in_tier;
    struct list in_name; /* of a route in transit */
    struct list in_queue;
    uint32_t slot;
    uint32_t placed_size; /* what it counts in link_services.placed_size */
    uint32_t share_used;  /* what it counts in link_services.share_used of: */
    uint16_t share_link;
    uint16_t source_link; /* that has brought a route in transit */
    uint8_t tier;         /* enum service_tier */
    bool is_in_transit;
    bool has_ended; /* it is freed when it leaves the queue */
    bool is_gone;   /* some way has reported that its provider has gone */
    bool needs_judging;
    uint64_t placements[]; /* two bits for each link */
};

#define SERVICE_PLACEMENTS_A_WORD 32u

static inline enum service_placement
service_placement_of(const struct service_route *route, uint32_t link)
{
    uint64_t word = route->placements[link / SERVICE_PLACEMENTS_A_WORD];
    return (enum service_placement)(word >> 2 * (link % SERVICE_PLACEMENTS_A_WORD) & 3);
}

/* How many routes of this tier and the higher ones have the placement on the link. */
static inline uint32_t
service_count_placements(
    const struct link_services *link, enum service_tier first, enum service_placement placement)
{
    uint32_t count = 0;
    for (size_t tier = first; tier < SERVICE_TIER_COUNT; tier++) {
        count += link->placements[tier][placement];
    }
    return count;
}

/* Whether the link's rules are asked about the route. Otherwise no rule can send it there. */
static inline bool
service_route_is_for_rules(const struct link *link, const struct service_route *route)
{
    const struct service_facts *facts = route->facts;
    if (route->has_ended || link->services.rules.section == NULL) {
        return false;
    }
    return !route->is_in_transit ||
           (link->services.passes_through &&
               rib_path_may_enter(&facts->path, facts->hops_left, link_federation(link)) &&
               !text_list_has(&facts->avoid, link_federation(link)));
}

static inline struct span
service_origin(const struct service_facts *facts)
{
    return facts->path.items[0];
}

/* Whether the copy's way cannot report its changes now. */
static inline bool
service_copy_is_lost(const struct service_copy *copy)
{
    const struct service_standing *standing = &copy->session->services.table.standing;
    return !standing->is_working || copy->epoch != standing->epoch || copy->facts->is_lost;
}

static inline void
service_mark_name(struct bridge *bridge, struct service_name *name)
{
    list_move(&bridge->services.marked_names, &name->in_marked);
}

/* The next pass updates the tables of the link's sessions. */
static inline void
service_mark_link(struct bridge *bridge, struct link *link)
{
    list_move(&bridge->services.marked_links, &link->services.in_marked);
}

#endif
