/* SPDX-License-Identifier: Apache-2.0 */
/* standby.c - see standby.h. */
#include "bridge/topics/standby.h"

#include "bridge/topics/interest.h"
#include "bridge/topics/origin_samples.h"
#include "bridge/topics/provenance.h"

struct standby_entry {
    struct list in_standby;
    struct publication *publication;
};

/* What the partner's checkpoint says of an origin. */
enum choice {
    CHOICE_TAKEN = 0,
    CHOICE_OPEN,
    CHOICE_STANDBY,
    CHOICE_UNWANTED,
};

static enum choice
choice_of(
    const struct bridge *bridge, const struct link *link, const struct publication *publication)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    bool is_own = publication->origin_id == 0;
    if (checkpoint == NULL || checkpoint->is.origins.size == 0) {
        return is_own ? CHOICE_TAKEN : CHOICE_OPEN;
    }
    const struct link_origin listed = link_origins_find(
        checkpoint->is.origins, is_own ? bridge->topics.transit.own_id : publication->origin_id);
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

/* ---- Entries ---- */

static size_t
size_of(const struct publication *publication)
{
    return sizeof(struct standby_entry) + sizeof(*publication) + publication->text_size;
}

/* Insert before `next`. false: no memory. */
static bool
insert(struct bridge *bridge, struct standby *standby, struct list *next,
    struct publication *publication)
{
    struct standby_entry *entry = mem_take(&bridge->mem, sizeof(*entry));
    if (entry == NULL) {
        return false;
    }
    entry->publication = publication;
    publication->references++;
    list_push(next, &entry->in_standby);
    standby->size += size_of(publication);
    standby->count++;
    return true;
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
standby_destroy(struct bridge *bridge, struct link *link)
{
    LIST_EACH (struct standby_entry, entry, &link->topics.standby.entries, in_standby) {
        discard(bridge, &link->topics.standby, entry);
    }
}

/* Offer the entry to the link as a new arrival, by the present policy. With a `cause` other than TOPIC_PASSED, it counts as lost. */
static void
hand_over(
    struct bridge *bridge, struct link *link, struct standby_entry *entry, enum topic_result cause)
{
    const struct publication *held = entry->publication;
    struct stream_arrival arrival = { .borrowed = *held, .prepared = cause };
    struct crossing crossing = streams_crossing_of(link->sessions[0], held);
    arrival.borrowed.birth = provenance_birth(held);
    arrival.borrowed.birth.stamp = held->birth.stamp != 0 ? held->birth.stamp : held->stamp;
    arrival.borrowed.age_ms += instant_between(held->arrived_at, bridge->now.mono) / MS_NS;
    streams_stamp(bridge, &arrival.borrowed);
    enum topic_result result = topic_judge(bridge, &crossing);
    if (result != TOPIC_PASSED) {
        topic_count(bridge, &crossing, result);
    } else if (!keep_accept(bridge, &arrival, &crossing)) {
        (void)streams_accept(bridge, &arrival, &crossing);
    }
    if (arrival.copy != NULL) {
        publication_release(&bridge->mem, arrival.copy);
    }
    discard(bridge, &link->topics.standby, entry);
}

static void
drop(struct bridge *bridge, struct link *link, struct standby_entry *entry, enum topic_result cause)
{
    if (choice_of(bridge, link, entry->publication) <= CHOICE_OPEN) {
        hand_over(bridge, link, entry, cause);
    } else {
        discard(bridge, &link->topics.standby, entry);
    }
}

/* ---- Arrivals ---- */

/* false: no memory. */
static bool
hold(struct bridge *bridge, struct link *link, struct stream_arrival *arrival)
{
    struct standby *standby = &link->topics.standby;
    const struct session *session = streams_counting_session(link);
    if (arrival->copy == NULL) {
        arrival->copy = publication_copy(&bridge->mem, &arrival->borrowed);
    }
    while (arrival->copy != NULL && standby->count > 0 &&
           !link_session_has_topic_capacity(&session->protocol, standby->size,
               link->topics.streams.log.size, size_of(arrival->copy))) {
        drop(bridge, link, LIST_FIRST(struct standby_entry, &standby->entries, in_standby),
            TOPIC_QUEUE_FULL);
    }
    return arrival->copy != NULL && insert(bridge, standby, &standby->entries, arrival->copy);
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
    bool is_wanted = choice != CHOICE_UNWANTED &&
                     (is_behind || interest_of_link(bridge, link,
                                       crossing->verdict.out.identity.name) != INTEREST_UNWANTED);
    bool is_held = is_wanted && arrival->prepared == TOPIC_PASSED && !streams_is_disabled(link) &&
                   hold(bridge, link, arrival);
    if (is_wanted && !is_held && choice <= CHOICE_OPEN) {
        struct stream_arrival lost = { .borrowed = arrival->borrowed,
            .prepared = arrival->prepared == TOPIC_PASSED ? TOPIC_NO_MEMORY : arrival->prepared };
        return streams_accept(bridge, &lost, crossing);
    }
    if (!is_wanted || choice == CHOICE_STANDBY) {
        topic_count(bridge, crossing, is_wanted ? TOPIC_NOT_CARRIER : TOPIC_NO_INTEREST);
    }
    return is_held;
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
        if (choice == CHOICE_TAKEN) {
            hand_over(bridge, link, entry, TOPIC_PASSED);
        } else if (choice == CHOICE_UNWANTED) {
            discard(bridge, &link->topics.standby, entry);
        }
    }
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
        if (choice == CHOICE_TAKEN || entry->skip != TOPIC_PASSED || entry->is_settled ||
            (choice == CHOICE_UNWANTED && entry->is_sent)) {
            continue;
        }
        bool is_released =
            choice == CHOICE_UNWANTED || insert(bridge, standby, newer, entry->publication);
        streams_settle(bridge, streams_counting_session(link), entry,
            is_released ? TOPIC_NOT_CARRIER : TOPIC_NO_MEMORY);
    }
}

void
standby_expire(struct bridge *bridge, struct link *link, struct instant now)
{
    struct standby *standby = &link->topics.standby;
    if (standby->count == 0) {
        return;
    }
    bool is_watched = streams_active_readers(link) != 0 ||
                      streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS);
    now = streams_is_disabled(link) ? INSTANT_NEVER : now;
    LIST_EACH (struct standby_entry, entry, &standby->entries, in_standby) {
        uint64_t age_ns = instant_between(entry->publication->arrived_at, now);
        if (age_ns < (is_watched ? STANDBY_NS : PUBLICATION_WAIT_MAX_NS)) {
            break;
        }
        enum choice choice = choice_of(bridge, link, entry->publication);
        if (choice == CHOICE_STANDBY && age_ns < PUBLICATION_WAIT_MAX_NS) {
            origin_samples_send(bridge, link, entry->publication);
        }
        if (age_ns >= PUBLICATION_WAIT_MAX_NS || choice > CHOICE_OPEN) {
            drop(bridge, link, entry, TOPIC_LINK_DOWN);
        }
    }
}
