/* SPDX-License-Identifier: Apache-2.0 */
/* origin_marks.c - see origin_marks.h. */
#include "bridge/topics/origins/origin_marks.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/topic_rules.h"
#include "bridge/topics/topics.h"

/* The digest of a mark follows the publications before it within this time, if the new way has it. */
#define DOUBT_NS (3 * SEC_NS)

#define DIGESTED_SIZE ((size_t)128)

struct origin_mark {
    struct list in_origin;
    uint64_t key; /* a hash of origin, source and topic; the same on all siblings */
    uint64_t stamp;
    uint64_t digest;
    uint64_t partner; /* the id of the carrier's federation */
    struct instant written_at;
    uint64_t doubted_count; /* its part of origin_marks.doubted_count */
};

static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };

/* ---- The table ---- */

void
origin_marks_init_bridge(struct bridge *bridge)
{
    map_init_by_number(
        &bridge->topics.transit.marks, &bridge->mem, offsetof(struct origin_mark, key));
}

static struct origin_mark *
find_mark(const struct bridge *bridge, uint64_t key)
{
    return map_find(&bridge->topics.transit.marks, hash_number(&bridge->hash_key, key), &key);
}

static void
free_mark(struct bridge *bridge, struct origin *origin, struct origin_mark *mark)
{
    map_remove(
        &bridge->topics.transit.marks, hash_number(&bridge->hash_key, mark->key), &mark->key);
    list_remove(&mark->in_origin);
    origin->marks.count--;
    mem_give(&bridge->mem, mark, sizeof(*mark));
}

/* The mark has no room. The floor stands for it. */
static void
raise_floor(struct origin_marks *marks, const struct origin_mark *mark)
{
    marks->floor_stamp = marks->floor_partner == mark->partner
                             ? max_u64(marks->floor_stamp, mark->stamp)
                             : mark->stamp;
    marks->floor_partner = mark->partner;
}

/* `known` is the mark with the same key, or NULL. */
static void
write_mark(struct bridge *bridge, struct origin *origin, struct origin_mark *known,
    const struct origin_mark *fresh)
{
    struct map *all = &bridge->topics.transit.marks;
    struct origin_marks *marks = &origin->marks;
    if (known == NULL && marks->count > 0 &&
        (marks->count == ORIGIN_MARKS_MAX || all->count >= BRIDGE_MARKS_MAX)) {
        struct origin_mark *oldest = LIST_FIRST(struct origin_mark, &marks->all, in_origin);
        raise_floor(marks, oldest);
        free_mark(bridge, origin, oldest);
    }
    struct origin_mark *mark = known != NULL ? known : mem_take(&bridge->mem, sizeof(*mark));
    if (mark == NULL) {
        raise_floor(marks, fresh);
        return;
    }
    if (known != NULL) {
        list_remove(&known->in_origin);
    }
    *mark = *fresh;
    list_push(&marks->all, &mark->in_origin);
    marks->count += known == NULL;
    if (known == NULL && !map_insert(all, hash_number(&bridge->hash_key, mark->key), mark)) {
        raise_floor(marks, fresh);
        free_mark(bridge, origin, mark);
    }
}

void
origin_marks_expire(struct bridge *bridge, struct origin *origin, struct instant now)
{
    LIST_EACH (struct origin_mark, mark, &origin->marks.all, in_origin) {
        if (instant_between(mark->written_at, now) < ORIGIN_MEMORY_NS) {
            break;
        }
        free_mark(bridge, origin, mark);
    }
    if (instant_between(origin->marks.newest_at, now) >= ORIGIN_MEMORY_NS) {
        origin->marks.floor_stamp = 0;
    }
}

void
origin_marks_restart(struct bridge *bridge, struct origin *origin)
{
    origin_marks_expire(bridge, origin, INSTANT_NEVER);
    origin->marks.newest_stamp = 0;
    /* A publication's age lacks its time on the wire. */
    origin->marks.known_since = instant_after(bridge->now.mono, STAMP_MARGIN_NS);
}

bool
origin_marks_were_lost(const struct bridge *bridge, const struct origin *origin)
{
    return origin->marks.known_since.ns > instant_after(bridge->started_at, STAMP_MARGIN_NS).ns;
}

/* ---- Arrivals ---- */

/* The origin is in the key, since all origins share one map. */
static uint64_t
key_of(const struct origin *origin, struct link_birth birth)
{
    return hash_fold(&open_key, birth.key, origin->federation);
}

bool
origin_marks_cover(
    const struct bridge *bridge, const struct origin *origin, struct link_birth birth)
{
    const struct origin_mark *mark = find_mark(bridge, key_of(origin, birth));
    return birth.stamp - min_u64(birth.stamp, STAMP_MARGIN_NS) <
           (mark != NULL ? mark->stamp : origin->marks.floor_stamp);
}

static uint64_t
digest_of(const struct link_publish *publish)
{
    const struct span payload = publish->payload;
    uint64_t digest =
        hash_fold(&open_key, (uint64_t)publish->timestamp.ns + payload.size, publish->message_id);
    return hash_fold(
        &open_key, digest, span_part(payload, 0, min_u64(payload.size, DIGESTED_SIZE)));
}

/* No mark has the publication's source and topic. */
static enum topic_result
judge_unmarked(const struct bridge *bridge, const struct origin *origin,
    const struct origin_mark *fresh, uint64_t age_ms)
{
    const struct origin_marks *marks = &origin->marks;
    if (marks->floor_partner != fresh->partner && fresh->stamp <= marks->floor_stamp) {
        return marks->floor_stamp - fresh->stamp > STAMP_MARGIN_NS ? TOPIC_NOT_CARRIER
                                                                   : TOPIC_UNCERTAIN;
    }
    return origin->is_doubtful &&
                   age_ms > instant_between(marks->known_since, bridge->now.mono) / MS_NS
               ? TOPIC_UNCERTAIN
               : TOPIC_PASSED;
}

/* A reload that gives a topic another rule can reorder what a way has held. The mark's digest then comes too early. */
static bool
is_overtaken(const struct bridge *bridge, const struct origin *origin,
    const struct origin_mark *mark, const struct link_publish *publish)
{
    return origin->is_doubtful && !link_position_is_kept(&publish->position) &&
           publish->birth.stamp < mark->stamp - min_u64(mark->stamp, STAMP_MARGIN_NS) &&
           publish->age_ms > instant_between(origin->taken_at, bridge->now.mono) / MS_NS;
}

enum topic_result
origin_marks_admit(struct bridge *bridge, struct origin *origin, const struct link_publish *publish)
{
    struct origin_marks *marks = &origin->marks;
    const struct origin_mark fresh = {
        .key = key_of(origin, publish->birth),
        .stamp = publish->birth.stamp,
        .digest = digest_of(publish),
        .partner = origin->holder->id,
        .written_at = bridge->now.mono,
    };
    struct origin_mark *mark = find_mark(bridge, fresh.key);
    bool is_foreign = mark != NULL && mark->partner != fresh.partner;
    bool is_mark = is_foreign && mark->digest == fresh.digest;
    if (is_foreign && !is_mark &&
        (fresh.stamp <= mark->stamp || fresh.stamp - mark->stamp <= STAMP_MARGIN_NS)) {
        /* Two siblings of the origin may have stamped the two copies, so one that seems a little newer may be older. */
        if (fresh.stamp > mark->stamp) {
            mark->doubted_count++;
            marks->doubted_count++;
            marks->doubted_at = bridge->now.mono;
        }
        return TOPIC_NOT_CARRIER;
    }
    enum topic_result result = is_mark ? TOPIC_NOT_CARRIER
                               : mark == NULL
                                   ? judge_unmarked(bridge, origin, &fresh, publish->age_ms)
                               : is_overtaken(bridge, origin, mark, publish) ? TOPIC_UNCERTAIN
                                                                             : TOPIC_PASSED;
    if (is_mark) {
        marks->doubted_count -= min_u64(marks->doubted_count, mark->doubted_count);
    }
    if (result == TOPIC_PASSED || is_mark) {
        write_mark(bridge, origin, mark, &fresh);
        marks->newest_stamp = fresh.stamp;
        marks->newest_at = bridge->now.mono;
    }
    return result;
}

void
origin_marks_count_doubted(struct bridge *bridge, struct origin *origin, struct instant now)
{
    struct origin_marks *marks = &origin->marks;
    if (marks->doubted_count == 0 || instant_between(marks->doubted_at, now) < DOUBT_NS) {
        return;
    }
    const struct crossing crossing = { .session = origin->holder->session,
        .direction = POLICY_IMPORT,
        .verdict.rule = POLICY_NO_RULE };
    topic_count_many(bridge, &crossing, TOPIC_UNCERTAIN, marks->doubted_count);
    marks->doubted_count = 0;
}

/* ---- Between siblings ---- */

static struct instant
read_age(const struct bridge *bridge, struct cursor *cursor)
{
    return (
        struct instant){ bridge->now.mono.ns - min_u64(bridge->now.mono.ns, cursor_u64(cursor)) };
}

void
origin_marks_share(struct bridge *bridge, const struct origin *origin)
{
    const struct origin_marks *marks = &origin->marks;
    struct buf *out = &bridge->out;
    buf_reset(out);
    buf_add_u8(out, origin->was_given_up);
    buf_add_u64(out, marks->floor_stamp);
    buf_add_u64(out, marks->floor_partner);
    buf_add_u64(out, marks->newest_stamp);
    buf_add_u64(out, instant_between(marks->newest_at, bridge->now.mono));
    buf_add_u64(out, instant_between(marks->known_since, bridge->now.mono));
    LIST_EACH (const struct origin_mark, mark, &marks->all, in_origin) {
        buf_add_u64(out, mark->key);
        buf_add_u64(out, mark->stamp);
        buf_add_u64(out, mark->digest);
        buf_add_u64(out, mark->partner);
    }
    /* A sibling that misses the note doubts what a new way has held. */
    (void)sibling_notes_send(bridge, SIBLING_NOTE_MARKS, origin->federation);
}

/* With `keeps_own`, the marks that this bridge has are the newer ones. */
static void
read_marks(struct bridge *bridge, struct origin *origin, struct cursor *cursor, bool keeps_own)
{
    while (cursor->rest.size > 0) {
        struct origin_mark fresh = { .written_at = bridge->now.mono };
        fresh.key = cursor_u64(cursor);
        fresh.stamp = cursor_u64(cursor);
        fresh.digest = cursor_u64(cursor);
        fresh.partner = cursor_u64(cursor);
        if (cursor->failed) {
            return;
        }
        /* A key that another origin has is left to it. */
        if (find_mark(bridge, fresh.key) == NULL &&
            (!keeps_own || origin->marks.count < ORIGIN_MARKS_MAX)) {
            write_mark(bridge, origin, NULL, &fresh);
        }
    }
}

/* The subject of the note is the origin. */
void
origin_marks_receive_shared(struct bridge *bridge, const struct sibling_note *note)
{
    struct cursor cursor = cursor_over(note->bytes);
    struct origin_marks heard = { .count = 0 };
    bool was_given_up = cursor_u8(&cursor) != 0;
    heard.floor_stamp = cursor_u64(&cursor);
    heard.floor_partner = cursor_u64(&cursor);
    heard.newest_stamp = cursor_u64(&cursor);
    heard.newest_at = read_age(bridge, &cursor);
    heard.known_since = read_age(bridge, &cursor);
    struct origin *origin =
        cursor.failed ? NULL : origins_find(bridge, link_origin_id(note->subject));
    if (origin == NULL) {
        return;
    }
    bool keeps_own = origin->holder != NULL && origin->marks.newest_at.ns > heard.newest_at.ns;
    if (!keeps_own) {
        origin_marks_expire(bridge, origin, INSTANT_NEVER);
        origin->marks = heard;
        list_init(&origin->marks.all);
    }
    origin->marks.known_since = heard.known_since;
    origin->released_at = bridge->now.mono;
    origin->was_given_up = was_given_up;
    read_marks(bridge, origin, &cursor, keeps_own);
    topics_wake(bridge);
}
