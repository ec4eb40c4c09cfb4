/* SPDX-License-Identifier: Apache-2.0 */
/* test_stream_log.c - sets of positions, and a log's victims, cursors and search. */
#include <stdlib.h>

#include "bridge/topics/streams/stream_log.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

enum { BULK = 11, ALARM = 13 };

static struct mem mem;
static struct stream_log stream_log;
static struct positions positions;
static uint64_t stamp;

static void
set_up(void)
{
    mem_init(&mem, SIZE_MAX);
    stream_log_init(&stream_log, &mem);
    stamp = 0;
}

static void
tear_down(void)
{
    positions_destroy(&positions, &mem);
    stream_log_destroy(&stream_log);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static void
advance(uint64_t source, uint64_t stream, uint64_t at)
{
    ck_assert(
        positions_advance(&positions, &mem, &(struct link_position){ source, stream, at, at }));
}

TEST(a_position_for_all_streams_replaces_only_older_ones_of_its_source)
{
    advance(2, BULK, 1);
    advance(1, BULK, 2);
    advance(1, ALARM, 9);
    advance(1, LINK_ALL_STREAMS, 5);
    const struct link_position wanted[] = { { 1, LINK_ALL_STREAMS, 5, 5 }, { 1, ALARM, 9, 9 },
        { 2, BULK, 1, 1 } };
    ck_assert_uint_eq(positions.count, COUNT_OF(wanted));
    ck_assert_mem_eq(positions.items, wanted, sizeof(wanted));
    positions_prune(&positions, 9, 4);
    ck_assert_uint_eq(positions.count, 2);
}

TEST(a_full_set_forgets_its_oldest_position)
{
    for (uint64_t i = 1; i <= LINK_POSITIONS_MAX + 1; i++) {
        advance(5000 - i, BULK, i);
    }
    ck_assert_uint_eq(positions.count, LINK_POSITIONS_MAX);
    ck_assert_uint_eq(positions.items[0].stamp, LINK_POSITIONS_MAX + 1);
    ck_assert_uint_eq(positions.items[LINK_POSITIONS_MAX - 1].stamp, 2);
}

/* Stamps are 10, 20, 30 and so on. */
static struct stream_entry *
append(uint64_t source, uint64_t id, uint64_t digest)
{
    const struct publication original = {
        .source = source, .digest = digest, .stamp = stamp += 10
    };
    struct publication *copy = publication_copy(&mem, &original);
    struct stream_entry *entry =
        stream_log_append(&stream_log, stream_log_ensure_stream(&stream_log, id), copy, SPAN("t"));
    publication_release(&mem, copy);
    return entry;
}

static void
mark_sent(struct stream_entry *entry)
{
    stream_log_advance(entry, 0);
    stream_log_mark_sent(&stream_log, entry, true);
}

TEST(the_longest_stream_loses_its_oldest_unsent_entry)
{
    struct stream_entry *alarm = append(1, ALARM, 0);
    struct stream_entry *bulk[5];
    stream_log_add_reader(&stream_log, 0);
    for (size_t i = 0; i < COUNT_OF(bulk); i++) {
        bulk[i] = append(1, BULK, 0);
    }
    mark_sent(alarm);
    mark_sent(bulk[0]);
    ck_assert_ptr_eq(stream_log_victim(&stream_log), bulk[1]);
    stream_log_remove(&stream_log, bulk[1]);
    ck_assert_ptr_eq(bulk[0]->stream->cursors[0], bulk[2]);
    /* A partner that confirms nothing must not stop the flow. */
    mark_sent(bulk[2]);
    ck_assert_ptr_eq(stream_log_victim(&stream_log), bulk[0]);
}

static void
locate(const struct stream_entry *entry, uint64_t stream, uint64_t at, bool needs_own_stamp)
{
    size_t visited;
    const struct link_position position = { entry->publication->source, stream, entry->digest, at };
    ck_assert(positions_advance(&positions, &mem, &position));
    ck_assert(stream_log_locate(&stream_log, &positions, needs_own_stamp, &visited));
}

static enum stream_coverage
coverage(const struct stream_entry *entry)
{
    return stream_log_coverage(&stream_log, entry);
}

TEST_LOOP(a_position_covers_older_entries_of_its_source_and_stream, 0, 2)
{
    const struct stream_entry *other_source = append(2, BULK, 1);
    const struct stream_entry *other_stream = append(1, ALARM, 2);
    const struct stream_entry *older = append(1, BULK, 3);
    const struct stream_entry *named = append(1, BULK, 4);
    const struct stream_entry *newer = append(1, BULK, 5);
    locate(named, _i == 0 ? BULK : LINK_ALL_STREAMS, 99999, false);
    ck_assert_int_eq(coverage(other_source), STREAM_NOT_COVERED);
    ck_assert_int_eq(coverage(other_stream), _i == 0 ? STREAM_NOT_COVERED : STREAM_COVERED);
    ck_assert_int_eq(coverage(older), STREAM_COVERED);
    ck_assert_int_eq(coverage(named), STREAM_COVERED);
    ck_assert_int_eq(coverage(newer), STREAM_NOT_COVERED);
}

TEST_LOOP(of_equal_publications_the_nearest_in_time_is_meant, 0, 2)
{
    const struct stream_entry *first = append(1, BULK, 7);
    const struct stream_entry *second = append(1, BULK, 7);
    const struct stream_entry *third = append(1, BULK, 7);
    locate(first, BULK, 22, _i == 1);
    ck_assert_int_eq(coverage(second), _i == 0 ? STREAM_COVERED : STREAM_SEEMS_COVERED);
    ck_assert_int_eq(coverage(third), _i == 0 ? STREAM_NOT_COVERED : STREAM_SEEMS_NEWER);
}

TEST_LOOP(a_missing_position_has_a_margin_unless_it_precedes_the_start, 0, 2)
{
    stamp = 5 * SEC_NS;
    stream_log.start_stamp = _i == 0 ? 0 : stamp;
    const struct stream_entry *entry = append(1, BULK, 1);
    size_t visited;
    advance(1, BULK, stamp - 500 * MS_NS);
    ck_assert(stream_log_locate(&stream_log, &positions, false, &visited));
    ck_assert_int_eq(coverage(entry), _i == 0 ? STREAM_SEEMS_COVERED : STREAM_SEEMS_NEWER);
}

TEST(a_position_stays_found_when_its_entry_is_gone)
{
    struct stream_entry *named = append(1, BULK, 1);
    const struct stream_entry *newer = append(1, BULK, 2);
    locate(named, BULK, 99999, false);
    stream_log_remove(&stream_log, named);
    locate(append(2, BULK, 3), BULK, 99999, false);
    ck_assert_int_eq(coverage(newer), STREAM_NOT_COVERED);
}
