/* SPDX-License-Identifier: Apache-2.0 */
/* way_views.c - see way_views.h. */
#include "bridge/topics/origins/way_views.h"

#include "bridge/topics/origins/origin_election.h"
#include "bridge/topics/origins/origin_offers.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/provenance.h"

static void
describe(const struct bridge *bridge, const struct carrier *carrier, struct span heard,
    struct way_view *view)
{
    const struct link *link = carrier->session->link;
    const struct origin_offer offer = origin_offers_judge(bridge, link, heard);
    struct link_way announced = { .hops_left = 0 };
    bool is_read = heard.size == 0 || link_way_next(&heard, &view->names, &announced);
    CHECK(is_read);
    view->path = provenance_extend(link, &announced, &view->names).path;
    const struct link_origin listed =
        link_origins_find(carrier->receiver.origins, link_origin_id(view->path.items[0]));
    const struct origin *origin = origins_find(bridge, listed.id);
    view->is_wanted = offer.has_listener || origin_is_passed_on(bridge, origin);
    view->chosen = SPAN_NONE;
    if (offer.is_refused || origin == NULL) {
        view->state = link_block_covers_path(bridge, &view->path) ? WAY_BLOCKED : WAY_REFUSED;
        return;
    }
    if (!carrier->is_working) {
        view->state = WAY_DOWN;
        return;
    }
    const struct carrier *chosen = origin->holder != NULL ? origin->holder : origin->pinned_to;
    view->chosen = chosen != NULL ? chosen->federation : origins_sibling(bridge, origin);
    /* A way that is wanted and admitted has no distance only while another one is pinned. */
    bool is_barred = view->is_wanted && listed.use == LINK_ORIGIN_STANDBY &&
                     listed.distance == LINK_DISTANCE_NONE;
    view->state = origin->holder == carrier ? WAY_TAKEN
                  : is_barred || (origin->pinned_to != NULL && origin->pinned_to != carrier)
                      ? WAY_BARRED
                  : view->chosen.size > 0 ? WAY_STANDBY
                                          : WAY_OPEN;
}

bool
bridge_next_way(
    const struct bridge *bridge, uint32_t session, uint32_t *cursor, struct way_view *view)
{
    const struct session *found = bridge_session(bridge, session);
    const struct session_ways *ways = &found->topics.ways;
    const struct carrier *carrier = found->link->topics.carrier;
    if (carrier == NULL || carrier->session != found) {
        return false;
    }
    const struct origin *own = origins_find(bridge, carrier->id);
    bool is_first = *cursor == 0;
    *cursor += is_first;
    if (is_first && own != NULL && origin_is_indirect(bridge, own)) {
        describe(bridge, carrier, SPAN_NONE, view);
        return true;
    }
    while (*cursor <= ways->heard_count) {
        const struct heard_way *heard = &ways->heard[(*cursor)++ - 1];
        if (heard->origin_id != carrier->id) {
            describe(bridge, carrier, heard->way, view);
            return true;
        }
    }
    return false;
}

const char *
way_state_name(enum way_state state)
{
    static const char *const names[] = {
        [WAY_TAKEN] = "taken",
        [WAY_STANDBY] = "standby",
        [WAY_OPEN] = "open",
        [WAY_DOWN] = "down",
        [WAY_REFUSED] = "refused",
        [WAY_BLOCKED] = "blocked",
        [WAY_BARRED] = "barred",
    };
    return names[state];
}

struct text_list
bridge_topic_path(const struct bridge *bridge, uint32_t link, enum policy_direction direction,
    const struct recent_topic *seen, struct link_way_names *names)
{
    return provenance_read(bridge, bridge_link(bridge, link), direction, seen->way, names).path;
}

bool
bridge_next_incomplete_origin(const struct bridge *bridge, struct incomplete_origin *view)
{
    const struct list *origins = &bridge->topics.transit.origins;
    const struct list *at = view->cursor == NULL ? origins : view->cursor;
    for (at = at->next; at != origins; at = at->next) {
        const struct origin *origin = CONTAINER_OF(at, const struct origin, in_all);
        if (origin->missing_count == 0 || origin->holder == NULL) {
            continue;
        }
        *view = (struct incomplete_origin){
            .cursor = at, .federation = origin->federation, .chosen = origin->holder->federation
        };
        LIST_EACH (const struct missing_topic, missing, &origin->missing, in_origin) {
            if (view->missing_count < COUNT_OF(view->missing)) {
                view->missing[view->missing_count].topic = missing->topic;
                view->missing[view->missing_count].partner = missing->partner;
            }
            view->missing_count++;
        }
        return true;
    }
    return false;
}

bool
bridge_passes_topics(const struct bridge *bridge)
{
    return transit_is_used(&bridge->topics.transit);
}

bool
bridge_blocks_path(const struct bridge *bridge, const struct text_list *path)
{
    return link_block_covers_path(bridge, path);
}
