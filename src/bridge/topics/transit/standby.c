/* SPDX-License-Identifier: Apache-2.0 */
/* standby.c - see standby.h. */
#include "bridge/topics/transit/standby.h"

#include "base/minmax.h"
#include "bridge/topics/origins/origin_samples.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/transit/transit_demand.h"

/* A new way repeats this much before the former way's last publication, since another rule's may have been overtaken there. */
#define OVERLAP_NS (10 * SEC_NS)

/* A SAMPLE names a topic again after this time. */
#define SAMPLE_PAUSE_NS (10 * SEC_NS)

struct standby_entry {
    struct list in_standby;
    struct publication *publication;
    bool is_spare;    /* another way had the origin when it arrived */
    bool owes_limits; /* it was held for a backlog, which applies the rule's limits itself */
};

struct standby_floor {
    uint64_t origin_id;
    uint64_t stamp;  /* of a birth */
    uint64_t needed; /* a former way that ended before this stamp has not brought all */
};

/* What the partner's checkpoint says of an origin. */
enum choice {
    CHOICE_TAKEN = 0,
    CHOICE_OPEN,
    CHOICE_STANDBY,
    CHOICE_UNWANTED,
};

static uint64_t
origin_of(const struct bridge *bridge, const struct publication *publication)
{
    return publication->origin_id == 0 ? bridge->topics.transit.own_id : publication->origin_id;
}

static uint64_t
birth_stamp_of(const struct publication *publication)
{
    return publication->birth.stamp != 0 ? publication->birth.stamp : publication->stamp;
}

static struct link_origin
find_listed(const struct link *link, uint64_t origin_id)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return checkpoint == NULL || checkpoint->is.origins.size == 0
               ? (struct link_origin){ .id = origin_id }
               : link_origins_find(checkpoint->is.origins, origin_id);
}

static enum choice
choice_of(
    const struct bridge *bridge, const struct link *link, const struct publication *publication)
{
    const struct link_origin listed = find_listed(link, origin_of(bridge, publication));
    bool is_own = publication->origin_id == 0;
    if (is_own && listed.use != LINK_ORIGIN_STANDBY) {
        return CHOICE_TAKEN;
    }
    if (listed.use == LINK_ORIGIN_UNLISTED || listed.distance == LINK_DISTANCE_NONE) {
        return listed.use == LINK_ORIGIN_UNLISTED ? CHOICE_OPEN : CHOICE_UNWANTED;
    }
    return listed.use == LINK_ORIGIN_TAKEN ? CHOICE_TAKEN : CHOICE_STANDBY;
}

static bool
has_followed(const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return checkpoint == NULL ||
           checkpoint->origins_version == link->topics.standby.origins_version;
}

/* ---- Floors ---- */

/* The link no longer has this publication of an origin on standby. Without memory, a gap goes unreported. */
static void
raise_floor(struct bridge *bridge, struct standby *standby, const struct publication *publication,
    bool has_expired)
{
    /* The last publication of a quiet origin expires too, and another sibling there may have stamped the former way's copy. */
    uint64_t stamp = birth_stamp_of(publication);
    uint64_t needed = stamp - min_u64(stamp, has_expired ? STAMP_MARGIN_NS : 0);
    uint64_t id = origin_of(bridge, publication);
    uint64_t hash = hash_number(&bridge->hash_key, id);
    struct standby_floor *floor = map_find(&standby->floors, hash, &id);
    if (floor != NULL) {
        floor->stamp = max_u64(floor->stamp, stamp);
        floor->needed = max_u64(floor->needed, needed);
        return;
    }
    floor =
        standby->floors.count < LINK_ORIGINS_MAX ? mem_take(&bridge->mem, sizeof(*floor)) : NULL;
    if (floor != NULL) {
        *floor = (struct standby_floor){ id, stamp, needed };
        if (!map_insert(&standby->floors, hash, floor)) {
            mem_give(&bridge->mem, floor, sizeof(*floor));
        }
    }
}

/* An origin is no longer on standby. If the partner has taken it, and its former way ended below the floor, publications are missing. */
static void
review_floors(struct bridge *bridge, struct link *link)
{
    struct map *floors = &link->topics.standby.floors;
    uint64_t cursor = 0;
    for (struct standby_floor *floor; (floor = map_scan(floors, &cursor)) != NULL;) {
        const struct link_origin listed = find_listed(link, floor->origin_id);
        if (listed.use == LINK_ORIGIN_STANDBY && listed.distance != LINK_DISTANCE_NONE) {
            continue;
        }
        if (listed.use == LINK_ORIGIN_TAKEN && listed.stamp != 0 && floor->stamp <= INT64_MAX &&
            floor->needed > listed.stamp) {
            stream_gaps_report(bridge, link, (struct wall){ (int64_t)listed.stamp },
                (struct wall){ (int64_t)floor->stamp }, GAP_NEW_WAY);
        }
        if (listed.use == LINK_ORIGIN_TAKEN) {
            link->topics.standby.taken_at = bridge->now.mono;
        }
        map_remove(floors, hash_number(&bridge->hash_key, floor->origin_id), &floor->origin_id);
        mem_give(&bridge->mem, floor, sizeof(*floor));
    }
}

/* ---- Entries ---- */

static size_t
size_of(const struct publication *publication)
{
    return sizeof(struct standby_entry) + sizeof(*publication) + publication->text_size;
}

/* Insert before `next`. NULL: no memory. */
static struct standby_entry *
insert(struct bridge *bridge, struct standby *standby, struct list *next,
    struct publication *publication)
{
    struct standby_entry *entry = mem_take(&bridge->mem, sizeof(*entry));
    if (entry == NULL) {
        return NULL;
    }
    entry->publication = publication;
    publication->references++;
    list_push(next, &entry->in_standby);
    standby->size += size_of(publication);
    standby->count++;
    return entry;
}

static void
discard(struct bridge *bridge, struct standby *standby, struct standby_entry *entry)
{
    standby->size -= size_of(entry->publication);
    standby->count--;
    list_remove(&entry->in_standby);
    publication_release(&bridge->mem, entry->publication);
    mem_give(&bridge->mem, entry, sizeof(*entry));
}

void
standby_init(struct bridge *bridge, struct link *link)
{
    struct standby *standby = &link->topics.standby;
    list_init(&standby->entries);
    map_init_by_number(&standby->floors, &bridge->mem, offsetof(struct standby_floor, origin_id));
}

void
standby_destroy(struct bridge *bridge, struct link *link)
{
    struct standby *standby = &link->topics.standby;
    size_t cursor = 0;
    LIST_EACH (struct standby_entry, entry, &standby->entries, in_standby) {
        discard(bridge, standby, entry);
    }
    for (struct standby_floor *floor; (floor = map_next(&standby->floors, &cursor)) != NULL;) {
        mem_give(&bridge->mem, floor, sizeof(*floor));
    }
    map_destroy(&standby->floors);
}

/* Offer the entry to the link as a new arrival, by the present policy. With a `cause` other than TOPIC_PASSED, it counts as lost. */
static void
hand_over(
    struct bridge *bridge, struct link *link, struct standby_entry *entry, enum topic_result cause)
{
    struct publication *held = entry->publication;
    struct stream_arrival arrival = {
        .borrowed = *held, .prepared = cause, .is_admitted = !entry->owes_limits
    };
    struct crossing crossing = streams_crossing_of(link->sessions[0], held);
    arrival.borrowed.birth =
        (struct link_birth){ provenance_birth(held).key, birth_stamp_of(held) };
    arrival.borrowed.age_ms += instant_between(held->arrived_at, bridge->now.mono) / MS_NS;
    streams_stamp(bridge, &arrival.borrowed);
    /* All spokes of a failed hub come at once, so their logs must share the texts as their standbys did. */
    arrival.copy = publication_borrow(&bridge->mem, &arrival.borrowed, held);
    enum topic_result result = topic_judge(bridge, &crossing);
    if (result != TOPIC_PASSED) {
        topic_count(bridge, &crossing, result);
    } else if (!keep_accept(bridge, &arrival, &crossing)) {
        (void)streams_accept(bridge, &arrival, &crossing);
    }
    publication_release(&bridge->mem, arrival.copy);
    discard(bridge, &link->topics.standby, entry);
}

static void
drop(struct bridge *bridge, struct link *link, struct standby_entry *entry, enum topic_result cause)
{
    enum choice choice = choice_of(bridge, link, entry->publication);
    if (choice <= CHOICE_OPEN) {
        hand_over(bridge, link, entry, cause);
        return;
    }
    if (choice == CHOICE_STANDBY) {
        raise_floor(bridge, &link->topics.standby, entry->publication, cause != TOPIC_QUEUE_FULL);
    }
    discard(bridge, &link->topics.standby, entry);
}

/* ---- Arrivals ---- */

/* Not TOPIC_PASSED: why the link does not hold the publication. */
static enum topic_result
hold(struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing,
    bool is_spare)
{
    struct link *link = crossing->session->link;
    struct standby *standby = &link->topics.standby;
    const struct session *session = streams_counting_session(link);
    enum topic_result result = streams_is_disabled(link) ? TOPIC_LINK_DOWN : arrival->prepared;
    bool is_kept = keep_stream_for(bridge, crossing) != NULL;
    result = result == TOPIC_PASSED && !is_kept
                 ? topic_admit(
                       bridge, crossing, arrival->borrowed.timestamp, arrival->borrowed.birth.stamp)
                 : result;
    if (result != TOPIC_PASSED) {
        return result;
    }
    if (arrival->copy == NULL) {
        arrival->copy = publication_copy(&bridge->mem, &arrival->borrowed);
    }
    while (arrival->copy != NULL && standby->count > 0 &&
           !link_session_has_topic_capacity(&session->protocol, standby->size,
               link->topics.streams.log.size, size_of(arrival->copy))) {
        drop(bridge, link, LIST_FIRST(struct standby_entry, &standby->entries, in_standby),
            TOPIC_QUEUE_FULL);
    }
    struct standby_entry *entry =
        arrival->copy == NULL ? NULL : insert(bridge, standby, &standby->entries, arrival->copy);
    if (entry == NULL) {
        return TOPIC_NO_MEMORY;
    }
    entry->is_spare = is_spare;
    entry->owes_limits = is_kept;
    return TOPIC_PASSED;
}

bool
standby_accept(
    struct bridge *bridge, struct stream_arrival *arrival, const struct crossing *crossing)
{
    struct link *link = crossing->session->link;
    enum choice choice = choice_of(bridge, link, &arrival->borrowed);
    /* What is held for a newly taken origin must not be overtaken. */
    bool is_behind = link->topics.standby.count > 0 && !has_followed(link);
    if (choice <= CHOICE_OPEN && !is_behind && keep_accept(bridge, arrival, crossing)) {
        return true;
    }
    if (choice == CHOICE_TAKEN && !is_behind) {
        return streams_accept(bridge, arrival, crossing);
    }
    if (choice == CHOICE_UNWANTED ||
        (!is_behind && interest_of_link(bridge, link, crossing->verdict.out.identity.name) ==
                           INTEREST_UNWANTED)) {
        topic_count(bridge, crossing, TOPIC_NO_INTEREST);
        return false;
    }
    enum topic_result result = hold(bridge, arrival, crossing, choice == CHOICE_STANDBY);
    if (choice == CHOICE_STANDBY) {
        topic_count(bridge, crossing, TOPIC_NOT_CARRIER);
    }
    if (result != TOPIC_PASSED && choice == CHOICE_STANDBY) {
        raise_floor(bridge, &link->topics.standby, &arrival->borrowed, false);
    } else if (result != TOPIC_PASSED) {
        (void)streams_accept(bridge,
            &(struct stream_arrival){ .borrowed = arrival->borrowed, .prepared = result },
            crossing);
    }
    return result == TOPIC_PASSED;
}

/* ---- Checkpoints ---- */

size_t
standby_release(struct bridge *bridge, struct link *link)
{
    size_t count = link->topics.standby.count + link->topics.streams.books.waiting;
    if (has_followed(link)) {
        return 0;
    }
    LIST_EACH (struct standby_entry, entry, &link->topics.standby.entries, in_standby) {
        enum choice choice = choice_of(bridge, link, entry->publication);
        uint64_t former_end = find_listed(link, origin_of(bridge, entry->publication)).stamp;
        bool has_arrived = entry->is_spare && birth_stamp_of(entry->publication) <
                                                  former_end - min_u64(former_end, OVERLAP_NS);
        if (choice == CHOICE_TAKEN && !has_arrived) {
            hand_over(bridge, link, entry, TOPIC_PASSED);
        } else if (choice == CHOICE_TAKEN || choice == CHOICE_UNWANTED) {
            discard(bridge, &link->topics.standby, entry);
        }
    }
    review_floors(bridge, link);
    return count;
}

void
standby_take_back(struct bridge *bridge, struct link *link)
{
    struct standby *standby = &link->topics.standby;
    struct list *newer = standby->entries.next;
    if (has_followed(link)) {
        return;
    }
    standby->origins_version = link->topics.checkpoints[POLICY_EXPORT]->origins_version;
    LIST_EACH (struct stream_entry, entry, &link->topics.streams.log.entries, in_log) {
        enum choice choice = choice_of(bridge, link, entry->publication);
        /* The link was disabled when the entry arrived, and the partner has taken another way. */
        bool is_rerouted = choice == CHOICE_STANDBY && streams_is_withheld(entry);
        if (choice == CHOICE_TAKEN || (entry->skip != TOPIC_PASSED && !is_rerouted) ||
            entry->is_settled || (choice == CHOICE_UNWANTED && entry->is_sent)) {
            continue;
        }
        bool is_released = is_rerouted || choice == CHOICE_UNWANTED ||
                           insert(bridge, standby, newer, entry->publication) != NULL;
        streams_settle(bridge, streams_counting_session(link), entry,
            is_released ? TOPIC_NOT_CARRIER : TOPIC_NO_MEMORY);
    }
}

/* ---- Time ---- */

/* The link drops a publication that it has held on standby (origin_samples.h). */
static void
send_sample(struct bridge *bridge, struct link *link, const struct publication *held)
{
    struct session *session = streams_counting_session(link);
    struct topic_seen *seen =
        topic_find_seen(bridge, &link->topics.sides[POLICY_EXPORT], held->topic);
    if (streams_active_readers(link) == 0 || !session_is_established(session) ||
        (seen != NULL && !instant_reached(seen->sample_at, bridge->now.mono)) ||
        !origin_samples_take_turn(bridge, &link->topics.sample_paces[POLICY_EXPORT])) {
        return;
    }
    struct crossing crossing = streams_crossing_of(session, held);
    if (topic_judge(bridge, &crossing) != TOPIC_PASSED) {
        return;
    }
    struct link_way_names names;
    const struct link_way way = provenance_for_session(bridge, session, held->way, &names);
    struct link_sample sample = { crossing.verdict.out.identity.name, way.path,
        provenance_birth(held) };
    sample.birth.stamp = birth_stamp_of(held);
    buf_reset(&bridge->out);
    link_encode_sample(&bridge->out, &sample);
    if (bridge_send_table(bridge, session) && seen != NULL) {
        seen->sample_at = instant_after(bridge->now.mono, SAMPLE_PAUSE_NS);
    }
}

void
standby_expire(struct bridge *bridge, struct link *link, struct instant now)
{
    struct standby *standby = &link->topics.standby;
    bool drops_all =
        now.ns == INSTANT_NEVER.ns || (standby->count > 0 && streams_is_disabled(link));
    LIST_EACH (struct standby_entry, entry, &standby->entries, in_standby) {
        if (!drops_all &&
            instant_between(entry->publication->arrived_at, now) < PUBLICATION_WAIT_MAX_NS) {
            break;
        }
        if (!drops_all && choice_of(bridge, link, entry->publication) == CHOICE_STANDBY) {
            send_sample(bridge, link, entry->publication);
        }
        drop(bridge, link, entry, TOPIC_LINK_DOWN);
    }
}
