/* SPDX-License-Identifier: Apache-2.0 */
/* provenance.c - see provenance.h. */
#include "bridge/topics/rules/provenance.h"

struct link_way
provenance_extend(
    const struct link *link, const struct link_way *heard, struct link_way_names *names)
{
    struct link_way way = *heard;
    for (uint32_t i = 0; i < heard->path.count; i++) {
        names->path[i] = heard->path.items[i];
    }
    names->path[heard->path.count] = link_federation(link);
    way.path = (struct text_list){ names->path, heard->path.count + 1 };
    if (heard->path.count == 0 && heard->hops_left == 0) {
        way.hops_left = ADVERTISEMENT_HOPS_DEFAULT;
    }
    return way;
}

struct span
provenance_store(struct bridge *bridge, const struct link_way *way)
{
    size_t size = link_way_size(way);
    uint8_t *bytes = way->path.count < PATH_COUNT_MAX ? arena_take_raw(&bridge->arena, size) : NULL;
    if (bytes == NULL) {
        return SPAN_NONE;
    }
    (void)link_way_store(bytes, way);
    return span_from(bytes, size);
}

struct span
provenance_origin(struct span way)
{
    struct link_way_names names;
    struct link_way read;
    return link_way_next(&way, &names, &read) && read.path.count > 0 ? read.path.items[0]
                                                                     : SPAN_NONE;
}

struct link_way
provenance_read(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, struct span stored, struct link_way_names *names)
{
    struct link_way way = { .hops_left = ADVERTISEMENT_HOPS_DEFAULT };
    /* A way from a damaged file reaches nobody. */
    if (stored.size > 0 && !link_way_next(&stored, names, &way)) {
        way = (struct link_way){ .hops_left = 0 };
    }
    if (direction == POLICY_EXPORT || way.path.count == 0) {
        if (way.path.count > 0 && way.hops_left > 0) {
            way.hops_left--;
        }
        names->path[way.path.count] =
            direction == POLICY_EXPORT ? bridge->config.federation : link_federation(link);
        way.path = (struct text_list){ names->path, way.path.count + 1 };
    }
    return way;
}

bool
provenance_allows(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, const struct link_way *way)
{
    const struct text_list before = { way->path.items, way->path.count - 1 };
    const struct span receiver =
        direction == POLICY_EXPORT ? link_federation(link) : bridge->config.federation;
    return way->hops_left > 0 && way->path.count < PATH_COUNT_MAX &&
           !text_list_has(&before, way->path.items[before.count]) &&
           !text_list_has(&before, receiver) && !text_list_has(&way->avoid, receiver) &&
           (bridge->blocked.count == 0 || !link_block_covers_path(bridge, &way->path));
}

bool
provenance_allows_stored(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, struct span stored)
{
    struct link_way_names names;
    if (stored.size == 0) {
        return true;
    }
    const struct link_way way = provenance_read(bridge, link, direction, stored, &names);
    return provenance_allows(bridge, link, direction, &way);
}

/* false: they do not fit. */
static bool
add_own_blocks(const struct bridge *bridge, struct link_way_names *names, struct text_list *avoid)
{
    avoid->items = names->avoid;
    for (uint32_t i = 0; i < bridge->blocked.count; i++) {
        if (text_list_has(avoid, bridge->blocked.items[i])) {
            continue;
        }
        if (avoid->count == COUNT_OF(names->avoid)) {
            return false;
        }
        names->avoid[avoid->count++] = bridge->blocked.items[i];
    }
    return true;
}

struct link_way
provenance_for_session(const struct bridge *bridge, const struct session *session,
    struct span stored, struct link_way_names *names)
{
    if (stored.size == 0 && bridge->blocked.count == 0) {
        return (struct link_way){ .hops_left = 0 };
    }
    struct link_way way = provenance_read(bridge, session->link, POLICY_EXPORT, stored, names);
    way.path.count--;
    /* Only a hub learns the blocked names. Whoever does not know them must not pass the publication on. */
    if (way.avoid.count + bridge->blocked.count > 0 &&
        (!session->topics.heard.passes_on || !add_own_blocks(bridge, names, &way.avoid))) {
        way.avoid.count = 0;
        way.hops_left = 1;
    }
    return way;
}

struct link_birth
provenance_birth(const struct publication *publication)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    return publication->birth.stamp != 0
               ? publication->birth
               : (struct link_birth){
                     .key = hash_fold(&open_key, publication->source, publication->topic) | 1
                 };
}

void
provenance_write(const struct bridge *bridge, const struct session *session,
    const struct publication *publication, uint64_t waited_ns, struct link_way_names *names,
    struct link_publish *frame)
{
    const struct link_way way = provenance_for_session(bridge, session, publication->way, names);
    frame->path = way.path;
    frame->avoid = way.avoid;
    frame->hops_left = way.hops_left;
    frame->birth = provenance_birth(publication);
    if (frame->birth.stamp != 0) {
        frame->age_ms = publication->age_ms + waited_ns / MS_NS;
    }
}

bool
provenance_may_export(const struct bridge *bridge, const struct link *link, struct span stored)
{
    const struct topic_side *side = &link->topics.sides[POLICY_EXPORT];
    const struct policy *section = policy_section(link_policy(bridge, link), POLICY_TOPICS);
    struct link_way_names names;
    const struct link_way way = provenance_read(bridge, link, POLICY_EXPORT, stored, &names);
    if (link->topics.policy_number != rib_policy_number(bridge->rib, link->index) ||
        !provenance_allows(bridge, link, POLICY_EXPORT, &way)) {
        return false;
    }
    for (uint32_t i = 0; i < side->rule_count; i++) {
        if (policy_rule_admits_path(section, POLICY_EXPORT, i, &way.path)) {
            return true;
        }
    }
    return false;
}
