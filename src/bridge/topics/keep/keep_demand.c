/* SPDX-License-Identifier: Apache-2.0 */
/* keep_demand.c - see keep_demand.h. */
#include "bridge/topics/keep/keep_demand.h"

#include "bridge/topics/keep/keep_blockers.h"
#include "bridge/topics/rules/interest.h"

struct search {
    struct bridge *bridge;
    const struct kept_stream *stream;
    struct span topic; /* of the last record, which was not wanted */
    struct span way;   /* likewise */
};

static bool
is_wanted(void *owner, const struct spool_record *record)
{
    struct search *search = owner;
    if (span_equal(record->publication.topic, search->topic) &&
        span_equal(record->publication.way, search->way)) {
        return false;
    }
    struct crossing crossing = keep_crossing(search->stream, record);
    search->topic = crossing.topic;
    search->way = crossing.way;
    return topic_judge(search->bridge, &crossing) == TOPIC_PASSED &&
           keep_blockers_check(search->bridge, search->stream, record) == KEEP_BLOCK_NONE &&
           interest_wants_kept(&crossing.session->topics, crossing.verdict.out.identity.name);
}

static uint64_t
digest_of(const struct bridge *bridge, const struct kept_stream *stream)
{
    const struct text_list *wanted = &stream->reader.session->topics.heard.patterns;
    uint64_t digest =
        hash_fold(&bridge->hash_key, rib_policy_number(bridge->rib, stream->link->index),
            stream->reader.session->topics.heard.filter);
    /* The end of an origin's block comes as a new way. */
    digest += bridge->topics.transit.ways_version;
    for (uint32_t i = 0; i < wanted->count; i++) {
        digest = hash_fold(&bridge->hash_key, digest, wanted->items[i]);
    }
    return digest;
}

bool
keep_demand_exists(struct bridge *bridge, struct kept_stream *stream, uint64_t after)
{
    struct keep_demand *demand = &stream->demand;
    uint64_t digest = digest_of(bridge, stream);
    /* Subscribers have changed, so the next one may be the first of several. */
    if (demand->digest != digest && demand->state != DEMAND_FOUND) {
        stream->reader.wanted_since = INSTANT_NEVER;
    }
    /* A search goes on after a change, and repeats its beginning later. Otherwise frequent changes would never let it end. */
    if (demand->number <= after) {
        *demand = (struct keep_demand){ .digest = digest, .number = after + 1 };
    } else if (demand->digest != digest) {
        *demand =
            (struct keep_demand){ .digest = digest, .number = demand->number, .must_repeat = true };
    }
    if (demand->state != DEMAND_NONE) {
        return demand->state == DEMAND_FOUND;
    }
    if (spool_search(&stream->spool, &demand->number, is_wanted,
            &(struct search){ .bridge = bridge, .stream = stream })) {
        demand->state = DEMAND_FOUND;
    } else if (demand->number < stream->spool.next.number) {
        demand->state = DEMAND_ON_DISK;
        bridge->keep.store_due = bridge->now.mono;
    } else if (demand->must_repeat) {
        *demand = (struct keep_demand){ .digest = digest, .number = after + 1 };
        keep_wake_at(bridge, bridge->now.mono);
    }
    return demand->state == DEMAND_FOUND;
}

void
keep_demand_continue(struct bridge *bridge, struct kept_stream *stream, uint64_t from,
    const struct store_result *result)
{
    struct keep_demand *demand = &stream->demand;
    struct search search = { .bridge = bridge, .stream = stream };
    if (!keep_demand_awaits_disk(stream) || demand->number != from) {
        return;
    }
    demand->state = DEMAND_NONE;
    if (demand->digest != digest_of(bridge, stream)) {
        return;
    }
    for (uint32_t i = 0; i < result->block_count && demand->state == DEMAND_NONE; i++) {
        demand->state =
            spool_search_block(result->blocks[i].bytes, &demand->number, is_wanted, &search)
                ? DEMAND_FOUND
                : DEMAND_NONE;
    }
    /* The disk has lost these records. The reader counts them when it gets there. */
    if (demand->state == DEMAND_NONE && demand->number == from) {
        demand->number =
            spool_seek_unsaved(&stream->spool, (struct spool_place){ .number = from }).place.number;
    }
}
