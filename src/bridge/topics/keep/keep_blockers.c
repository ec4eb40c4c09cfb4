/* SPDX-License-Identifier: Apache-2.0 */
/* keep_blockers.c - see keep_blockers.h. */
#include "bridge/topics/keep/keep_blockers.h"

#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/provenance.h"

/* A way that hides its blocks has no hop beyond this bridge. */
static enum keep_block
check_way(const struct bridge *bridge, const struct link *link, struct span stored)
{
    struct link_way_names names;
    const struct link_way way = provenance_read(bridge, link, POLICY_EXPORT, stored, &names);
    return text_list_has(&way.avoid, link_federation(link)) ? KEEP_BLOCK_CERTAIN
           : way.hops_left == 0                             ? KEEP_BLOCK_POSSIBLE
                                                            : KEEP_BLOCK_NONE;
}

/* Returns the count if the origin is not listed. */
static uint32_t
find_blocker(const struct keep_blockers *blockers, uint64_t origin_id)
{
    uint32_t at = 0;
    while (at < blockers->count && blockers->origin_ids[at] != origin_id) {
        at++;
    }
    return at;
}

void
keep_note_way(struct bridge *bridge, const struct origin *origin)
{
    LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
        if (stream->link == NULL || stream->books.waiting == 0) {
            continue;
        }
        struct keep_blockers *blockers = &stream->blockers;
        uint32_t at = find_blocker(blockers, origin->id);
        bool blocks = check_way(bridge, stream->link, origin->way) != KEEP_BLOCK_NONE;
        if (blocks && at == blockers->count && at < KEEP_BLOCKERS_MAX) {
            blockers->origin_ids[blockers->count++] = origin->id;
        } else if (!blocks && at < blockers->count) {
            blockers->origin_ids[at] = blockers->origin_ids[--blockers->count];
        }
    }
}

enum keep_block
keep_blockers_check(const struct bridge *bridge, const struct kept_stream *stream,
    const struct spool_record *record)
{
    if (record->publication.way.size == 0) {
        return KEEP_BLOCK_NONE;
    }
    const struct keep_blockers *blockers = &stream->blockers;
    uint64_t id = link_origin_id(provenance_origin(record->publication.way));
    const struct origin *origin = origins_find(bridge, id);
    if (origin != NULL && origin->way.size > 0) {
        return check_way(bridge, stream->link, origin->way);
    }
    return find_blocker(blockers, id) < blockers->count ? KEEP_BLOCK_CERTAIN
           : blockers->count == KEEP_BLOCKERS_MAX       ? KEEP_BLOCK_POSSIBLE
                                                        : KEEP_BLOCK_NONE;
}
