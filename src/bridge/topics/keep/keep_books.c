/* SPDX-License-Identifier: Apache-2.0 */
/* keep_books.c - see keep_books.h. */
#include "bridge/topics/keep/keep_books.h"

#include "base/minmax.h"
#include "bridge/topics/streams/streams.h"

/* The limits spare records that are sent, while the partner has confirmed something within this time. */
#define CONFIRMATION_WAIT_NS (5 * SEC_NS)

void
keep_save_within(struct bridge *bridge, struct kept_stream *stream, uint64_t delay_ns)
{
    stream->save_at = instant_earlier(stream->save_at, instant_after(bridge->now.mono, delay_ns));
    bridge->keep.store_due = instant_earlier(bridge->keep.store_due, stream->save_at);
}

static int64_t
clock_offset_ns(struct now now)
{
    return now.wall.ns - (int64_t)now.mono.ns;
}

/* The lower offset stands for both periods, so an age can become too low, but not too high. */
static void
merge_oldest_periods(struct keep_clock *clock, uint64_t head)
{
    struct keep_clock_period *periods = clock->periods;
    if (head >= periods[1].first || periods[1].offset_ns < periods[0].offset_ns) {
        periods[0].offset_ns = periods[1].offset_ns;
    }
    clock->count--;
    memmove(&periods[1], &periods[2], (clock->count - 1) * sizeof(*periods));
}

void
keep_note_clock(struct kept_stream *stream, struct now now)
{
    struct keep_clock *clock = &stream->clock;
    int64_t step_ns = clock->count == 0
                          ? INT64_MAX
                          : clock_offset_ns(now) - clock->periods[clock->count - 1].offset_ns;
    if (step_ns <= (int64_t)STAMP_MARGIN_NS && step_ns >= -(int64_t)STAMP_MARGIN_NS) {
        return;
    }
    if (clock->count == COUNT_OF(clock->periods)) {
        merge_oldest_periods(clock, stream->spool.head.place.number);
    }
    clock->periods[clock->count++] =
        (struct keep_clock_period){ stream->spool.next.number, clock_offset_ns(now) };
}

/* A record of an earlier process is in no period, since only the wall clock knows the time between the two. */
static uint64_t
age_at(const struct kept_stream *stream, uint64_t number, uint64_t stamp, struct now now)
{
    const struct keep_clock *clock = &stream->clock;
    int64_t step_ns = 0;
    for (uint32_t i = 0; i < clock->count && clock->periods[i].first <= number; i++) {
        step_ns = clock_offset_ns(now) - clock->periods[i].offset_ns;
    }
    now.wall.ns -= step_ns > (int64_t)STAMP_MARGIN_NS ? step_ns : 0;
    return wall_between((struct wall){ (int64_t)stamp }, now.wall);
}

uint64_t
keep_age_of_gap(const struct kept_stream *stream, const struct keep_gap *gap, struct now now)
{
    return age_at(stream, stream->clock.periods[0].first, gap->until, now);
}

uint64_t
keep_age_of(const struct kept_stream *stream, const struct spool_record *record, struct now now)
{
    return age_at(stream, record->number, record->publication.stamp, now);
}

uint64_t
keep_age_max_ns(const struct kept_stream *stream)
{
    return max_u64(min_u64(stream->age_max_ns, stream->consent_ns), PUBLICATION_WAIT_MAX_NS);
}

uint64_t
keep_oldest_age_ns(const struct kept_stream *stream, struct now now)
{
    struct spool_cursor head = stream->spool.head;
    struct spool_record record;
    return spool_peek(&stream->spool, &head, &record) ? keep_age_of(stream, &record, now) : 0;
}

/* ---- Counting ---- */

static struct crossing
empty_crossing(const struct kept_stream *stream)
{
    struct session *session = stream->reader.session;
    return (struct crossing){
        .session = session != NULL ? session : streams_counting_session(stream->link),
        .direction = POLICY_EXPORT,
        .verdict.rule = stream->rule,
    };
}

struct crossing
keep_crossing(const struct kept_stream *stream, const struct spool_record *record)
{
    struct crossing crossing = empty_crossing(stream);
    crossing.topic = record->publication.topic;
    crossing.way = record->publication.way;
    crossing.size = publication_size(&record->publication);
    return crossing;
}

void
keep_settle(struct bridge *bridge, struct kept_stream *stream, const struct spool_record *record,
    enum topic_result result)
{
    struct keep_reader *reader = &stream->reader;
    if (record->number < stream->spool.sending.place.number) {
        reader->unconfirmed_count--;
        reader->unconfirmed_size -= record->size;
        reader->confirmed_at = result == TOPIC_PASSED ? bridge->now.mono : reader->confirmed_at;
    }
    stream->books.waiting--;
    stream->books.results[result]++;
    /* One that this bridge has sent was counted then. */
    if (result != TOPIC_PASSED || record->number >= stream->sent_end) {
        const struct crossing crossing = keep_crossing(stream, record);
        topic_count(bridge, &crossing, result == TOPIC_PASSED ? TOPIC_NOT_CARRIER : result);
    }
    spool_settle(record);
}

void
keep_count_unread(
    struct bridge *bridge, struct kept_stream *stream, uint64_t count, enum topic_result result)
{
    stream->books.waiting -= count;
    stream->books.results[result] += count;
    if (count > 0 && stream->link != NULL) {
        const struct crossing crossing = empty_crossing(stream);
        topic_count_many(bridge, &crossing, result, count);
    }
}

void
keep_advance(struct bridge *bridge, struct kept_stream *stream)
{
    struct spool *spool = &stream->spool;
    uint64_t first = spool->head.place.number;
    spool_advance(spool);
    if (spool->head.place.number == first) {
        return;
    }
    /* A head that is saved late costs only a search after a restart. */
    keep_save_within(bridge, stream, TOPICS_REVIEW_NS);
    if (spool_window_end(spool).number < spool_stored_end(spool).number) {
        bridge->keep.store_due = bridge->now.mono; /* the window may take more from the disk */
    }
}

/* ---- Dropping ---- */

void
keep_trim(struct bridge *bridge, struct kept_stream *stream)
{
    struct spool *spool = &stream->spool;
    uint64_t age_max_ns = keep_age_max_ns(stream);
    bool spares_sent =
        stream->reader.unconfirmed_count > 0 &&
        instant_between(stream->reader.confirmed_at, bridge->now.mono) < CONFIRMATION_WAIT_NS;
    /* After a long absence of this bridge, nothing has to be read. */
    if (stream->books.waiting > 0 && !spares_sent &&
        age_at(stream, spool->next.number - 1, spool->newest_stamp, bridge->now) > age_max_ns) {
        keep_drop_all(bridge, stream, TOPIC_EXPIRED);
    }
    struct spool_cursor cursor = spares_sent ? spool->sending : spool->head;
    struct spool_record record;
    while (spool_peek(spool, &cursor, &record)) {
        bool is_full = spool_size_from(spool, cursor.place) > stream->size_max;
        if (!is_full && keep_age_of(stream, &record, bridge->now) <= age_max_ns) {
            break;
        }
        keep_settle(bridge, stream, &record,
            record.number < stream->sent_end ? TOPIC_UNCERTAIN
            : is_full                        ? TOPIC_QUEUE_FULL
                                             : TOPIC_EXPIRED);
    }
    keep_advance(bridge, stream);
}

void
keep_drop_all(struct bridge *bridge, struct kept_stream *stream, enum topic_result result)
{
    struct spool_cursor cursor = stream->spool.head;
    struct spool_record record;
    while (stream->link != NULL && spool_peek(&stream->spool, &cursor, &record)) {
        keep_settle(
            bridge, stream, &record, record.number < stream->sent_end ? TOPIC_UNCERTAIN : result);
    }
    keep_count_unread(bridge, stream, stream->books.waiting, result);
    spool_clear(&stream->spool);
    stream->reader.unconfirmed_count = 0;
    stream->reader.unconfirmed_size = 0;
    stream->needs_erasing = true;
    keep_save_within(bridge, stream, 0);
}
