/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_keep.c - a backlog beside changes of policy, block and link, and the importer's consent. */
#include "bridge/siblings/sibling_notes.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "tests/support/check_failed.h"
#include "tests/support/keep_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

TEST(a_publication_leaves_only_if_the_policy_accepted_it_then_and_now)
{
    open_with_backlog(EXPORTS("all", "a.x"), "xyx");
    reload(ALL);
    publish("yz");
    reload(EXPORTS("all", "a.y"));
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "y");
    confirm_all();
    expect_books(1, 0, TOPIC_DISCARDED, 3);
}

TEST(a_renamed_rule_drains_past_an_unwanted_topic_and_keeps_its_books)
{
    open_with_backlog(ALL, "yxx");
    reload(EXPORTS("renamed", "a.*"));
    tell_interest("a.x");
    ck_assert_str_eq(exported(), "xx");
    confirm_all();
    ck_assert(!list_empty(&bridge_link_topics(us(), TO_EU)->former_kept));
    expect_books(2, 0, TOPIC_NO_INTEREST, 1);
    reload(ALL);
    pass(SEC_NS);
    publish("x");
    expect_books(2, 1, TOPIC_NO_INTEREST, 1);
}

TEST(a_rule_with_an_empty_backlog_that_is_renamed_during_an_outage_goes_on_keeping)
{
    open_with_backlog(EXPORTS("former", "a.*"), "");
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, 12 * SEC_NS);
    reload(ALL);
    rig_pass(&rig, SEC_NS);
    publish("x");
    expect_books(0, 1, TOPIC_LINK_DOWN, 0);
}

/* The partner's last checkpoint is still fresh. Only row 1 has a backlog under the former id. */
TEST_LOOP(a_rule_that_is_renamed_just_after_an_outage_began_keeps_at_once, 0, 2)
{
    open_with_backlog(EXPORTS("former", "a.*"), _i == 0 ? "" : "w");
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, SEC_NS);
    reload(ALL);
    publish("x");
    rig_pass(&rig, SEC_NS);
    publish("y");
    rig_pass(&rig, 40 * SEC_NS);
    expect_books(0, 2, TOPIC_LINK_DOWN, 0);
}

TEST(a_rule_that_gets_its_former_id_back_during_an_outage_goes_on_keeping)
{
    open_with_backlog(ALL, "");
    reload(EXPORTS("other", "a.*"));
    pass(2 * SEC_NS);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, 12 * SEC_NS);
    reload(ALL);
    publish("x");
    expect_books(0, 1, TOPIC_LINK_DOWN, 0);
}

TEST(a_backlog_waits_until_somebody_wants_a_topic_that_waits_in_it)
{
    open_with_backlog(ALL, "xx");
    tell_interest("a.y");
    publish("x");
    expect_books(0, 3, TOPIC_NO_INTEREST, 0);
    publish("yx");
    pass(SUBSCRIBERS_WAIT_NS);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 1);
    ck_assert_uint_eq(frame.publish.passed_over, 3);
    confirm_all();
    expect_books(1, 1, TOPIC_NO_INTEREST, 3);
    tell_interest("a.x");
    ck_assert_str_eq(exported(), "yx");
}

TEST(a_young_backlog_leaves_at_the_rate_of_the_consent_too)
{
    const struct link_consent consent = { SPAN("a.#"), 3600 * SEC_NS, SEC_NS };
    open_with_backlog(ALL, "abcdef");
    pass(10 * SEC_NS);
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){ .term = told.term,
            .imports = true,
            .knows_subscribers = true,
            .patterns = LIST(T("a.#")),
            .consents = &consent,
            .consent_count = 1 });
    pass(SUBSCRIBERS_WAIT_NS + 1500 * MS_NS);
    ck_assert_str_eq(exported(), "ab");
    publish("gh");
    ck_assert_str_eq(exported(), "abcd");
}

TEST(a_drain_lasts_while_the_backlog_has_what_a_sibling_lacks)
{
    open_with_backlog(ALL, "x");
    struct kept_stream *stream =
        bridge_link_topics(us(), TO_EU)->sides[POLICY_EXPORT].rules[0].kept;
    stream->sibling = (struct keep_sibling){ .last_gap.until = (uint64_t)rig.now.wall.ns,
        .heard_at = instant_after(rig.now.mono, 3600 * SEC_NS) };
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    pass(20 * SEC_NS);
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "x");
    confirm_all();
    pass(6 * SEC_NS);
    ck_assert(rig.conns[far[TO_EU]].closed[0] || rig.conns[far[TO_EU]].closed[1]);
}

TEST(a_consent_does_not_shorten_the_lapse_that_siblings_hear_of)
{
    open_keep(ALL);
    const struct keep_gap lapse = { keep_now(us()), keep_now(us()) + 30 * SEC_NS,
        .is_reported = true };
    keep_note_lapse(us(), backlog()->link, lapse);
    tell_checkpoint();
    tell_interest(NULL);
    ck_assert_uint_gt(backlog()->consent_ns, 0);
    ck_assert_uint_eq(backlog()->last_gap.until, lapse.until);
}

#define NOTE_NUMBER_COUNT 9

static void
hear_note(const uint64_t numbers[NOTE_NUMBER_COUNT], bool is_unlinked)
{
    buf_reset(&rig.wire.out);
    for (size_t i = 0; i < NOTE_NUMBER_COUNT; i++) {
        buf_add_u64(&rig.wire.out, numbers[i]);
    }
    buf_add_u8(&rig.wire.out, is_unlinked);
    keep_receive_note(us(), &(struct sibling_note){ .from_url = SPAN("ws://us-0:1"),
                                .subject = SPAN("eu"),
                                .sent_at = us()->now.wall,
                                .bytes = buf_span(&rig.wire.out) });
}

/* A sibling's note: it does not send, has publications since `oldest`, and has passed over `skipped`. */
static void
hear_sibling(uint64_t oldest, struct keep_gap skipped, bool is_unlinked)
{
    const uint64_t numbers[] = { backlog()->id, oldest, 0, 0, 0, 0, 0, skipped.from,
        skipped.until };
    hear_note(numbers, is_unlinked);
}

static const struct {
    bool is_running;
    bool is_unlinked;
    uint32_t wait_s;
} holders[] = { { true, false, 20 }, { true, true, 300 }, { false, false, 300 } };

TEST_LOOP(a_gap_is_passed_only_after_a_wait_for_the_sibling_that_has_it, 0, COUNT_OF(holders))
{
    open_with_backlog(ALL, "x");
    const struct keep_gap gap = { keep_now(us()), keep_now(us()) + SEC_NS, .is_reported = _i == 1 };
    pass(10 * SEC_NS);
    keep_gaps_add(backlog(), gap);
    hear_sibling(gap.from + 1, (struct keep_gap){ 0 }, holders[_i].is_unlinked);
    publish("y");
    tell_interest("a.#");
    for (uint32_t i = 0; i <= holders[_i].wait_s; i++) {
        if (i == 20 && holders[_i].wait_s == 300) {
            /* The rig has no room for the messages of five minutes. */
            backlog()->yields_since.ns -= 270 * SEC_NS;
            i += 270;
        }
        ck_assert(i + 2 > holders[_i].wait_s || backlog()->state == KEEP_YIELDING);
        if (holders[_i].is_running) {
            hear_sibling(gap.from + 1, (struct keep_gap){ 0 }, holders[_i].is_unlinked);
        }
        pass(SEC_NS);
    }
    ck_assert_str_eq(exported(), "xy");
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->cause, GAP_BESIDE_SIBLING);
    ck_assert_uint_eq(backlog()->passed.until, gap.until);
}

TEST(siblings_that_missed_different_servers_both_send_their_part_of_that_time)
{
    open_with_backlog(ALL, "");
    const struct keep_gap gap = { keep_now(us()), keep_now(us()) + 5 * SEC_NS,
        .is_reported = true };
    pass(SEC_NS);
    publish("x");
    pass(9 * SEC_NS);
    publish("y");
    keep_gaps_add(backlog(), gap);
    hear_sibling(gap.from + 1, (struct keep_gap){ 0 }, false);
    backlog()->sibling.last_gap = gap;
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "x");
    ck_assert_int_eq(backlog()->state, KEEP_YIELDING);
    hear_sibling(0, (struct keep_gap){ 0 }, false);
    pass(SEC_NS);
    ck_assert_str_eq(exported(), "xy");
}

TEST(publications_that_a_sibling_has_passed_over_are_not_called_delivered)
{
    open_with_backlog(ALL, "xx");
    struct spool_cursor cursor = backlog()->spool.head;
    struct spool_record record;
    ck_assert(spool_peek(&backlog()->spool, &cursor, &record));
    told.term = 0;
    tell_interest("a.#");
    hear_sibling(0, (struct keep_gap){ .from = 1, .until = keep_now(us()) }, false);
    told.term = 1;
    told_position =
        (struct link_position){ record.publication.source, backlog()->id, 1, keep_now(us()) };
    confirm_all();
    expect_books(0, 0, TOPIC_UNCERTAIN, 2);
}

/* The echoes of pass() make a round trip of up to 100 ms. */
TEST(a_long_path_has_a_larger_window)
{
    char letters[LINK_KEPT_UNCONFIRMED_MAX + 11] = "";
    memset(letters, 'x', sizeof(letters) - 1);
    open_with_backlog(ALL, "");
    tell_interest("a.#");
    publish(letters);
    pass(SEC_NS);
    ck_assert_str_eq(exported(), letters);
}

TEST(equal_publications_fill_the_window_and_are_all_confirmed)
{
    char letters[LINK_KEPT_UNCONFIRMED_MAX + 11] = "";
    memset(letters, 'x', sizeof(letters) - 1);
    open_with_backlog(ALL, "");
    tell_interest("a.#");
    publish(letters);
    echo(far[TO_EU]); /* at once, so the path has no length */
    pass(SEC_NS);
    ck_assert_uint_eq(strlen(exported()), LINK_KEPT_UNCONFIRMED_MAX);
    confirm_all();
    ck_assert_str_eq(exported(), letters);
    expect_books(LINK_KEPT_UNCONFIRMED_MAX, 10, TOPIC_UNCERTAIN, 0);
}

TEST_LOOP(young_publications_leave_without_consent_also_after_a_closed_term, 0, 2)
{
    const struct span wanted = SPAN("a.#");
    struct link_interest interest = {
        .term = 1, .imports = true, .knows_subscribers = true, .patterns = { &wanted, 1 }
    };
    open_with_backlog(ALL, "xy");
    rig_far_interest(&rig, far[TO_EU], interest);
    pass(SEC_NS);
    ck_assert_str_eq(exported(), "xy");
    told.epoch = told.term = interest.term = 2;
    told.break_term = _i == 0 ? 0 : 2;
    tell_checkpoint();
    rig_far_interest(&rig, far[TO_EU], interest);
    pass(SEC_NS);
    ck_assert_str_eq(exported(), _i == 0 ? "xyxy" : "xy");
    expect_books(0, _i == 0 ? 2 : 0, TOPIC_UNCERTAIN, _i == 0 ? 0 : 2);
}

TEST(a_blocked_link_sends_nothing_and_takes_nothing)
{
    static struct bridge_link_config links[LINK_COUNT];
    open_with_backlog(ALL, "xx");
    struct bridge_config config = rig.bridges[US].config;
    memcpy(links, config.links, sizeof(links));
    config.links = links;
    links[TO_EU].is_disabled = true;
    ck_assert(bridge_reconfigure(us(), &config));
    rig_run(&rig);
    publish("y");
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert_str_eq(exported(), "");
    ck_assert(rig.conns[far[TO_EU]].closed[0] || rig.conns[far[TO_EU]].closed[1]);
    expect_books(0, 2, TOPIC_DISCARDED, 0);
}

TEST(a_link_can_go_while_the_store_has_its_task)
{
    open_with_backlog(ALL, "");
    rig.store_hangs = true;
    publish("xx");
    while (!bridge_keep(us())->has_task || bridge_keep(us())->task.block_count == 0) {
        rig_finish_store_task(us());
        pass(200 * MS_NS);
    }
    struct bridge_config without = rig.bridges[US].config;
    without.link_count = 0;
    ck_assert(bridge_reconfigure(us(), &without));
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert(!list_empty(&bridge_keep(us())->streams));
    rig.store_hangs = false;
    rig_finish_store_task(us());
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert(bridge_keep(us())->task.erases);
    ck_assert(list_empty(&bridge_keep(us())->streams));
}

TEST(a_hanging_disk_bounds_the_memory_and_counts_the_loss)
{
    static char payload[256 * 1024];
    const uint32_t count = 200;
    open_with_backlog(ALL, "");
    rig.store_hangs = true;
    memset(payload, '1', sizeof(payload));
    payload[0] = payload[sizeof(payload) - 1] = '"';
    for (uint32_t i = 0; i < count; i++) {
        rig_peer_publish(&rig, node,
            (struct fabric_publication){ .published = { .topic = SPAN("a.x"),
                                             .payload = span_from(payload, sizeof(payload)) } });
    }
    const struct stream_books books = keep_books_of(bridge_link_topics(us(), TO_EU), SPAN_NONE);
    ck_assert_uint_le(books.waiting * sizeof(payload), (size_t)33 << 20);
    expect_books(0, books.waiting, TOPIC_DISK_FAILED, count - books.waiting);
}

static const struct {
    const char *policy;
    uint64_t age_ms;
    enum topic_result result;
} ages[] = {
    { "topics: {import: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", 60000, TOPIC_PASSED },
    { "topics: {import: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", 60001, TOPIC_EXPIRED },
    { "topics: {import: " RULES_OF("all", "a.*", "") "}\n", 31000, TOPIC_EXPIRED },
};

/* The partner sends a kept publication on a.x, while our only subscriber has this pattern. */
static const struct topic_counters *
import_kept(const char *policy, struct span pattern, uint64_t age_ms)
{
    open_keep(policy);
    rig_peer_subscribe(&rig, node, "all", (struct text_list){ &pattern, 1 }, NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    pass(5 * SEC_NS);
    uint64_t term = bridge_session_topics(us(), TO_EU)->term;
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_PUBLISH,
            .publish = { .term = term,
                .topic = SPAN("a.x"),
                .message_id = SPAN("m"),
                .headers = SPAN("{}"),
                .payload = SPAN("1"),
                .position = { 1, 2, 3, 4 },
                .age_ms = age_ms } });
    return &bridge_session_topics(us(), TO_EU)->counters[POLICY_IMPORT];
}

TEST_LOOP(the_importer_takes_nothing_older_than_its_consent, 0, COUNT_OF(ages))
{
    const struct topic_counters *counters =
        import_kept(ages[_i].policy, SPAN("a.#"), ages[_i].age_ms);
    ck_assert_uint_eq(counters->results[ages[_i].result], 1);
    ck_assert_uint_eq(counters->passed_over, 0);
}

TEST(the_importer_counts_a_kept_publication_that_nobody_reads)
{
    const struct topic_counters *counters = import_kept(ages[0].policy, SPAN("a.y"), 0);
    ck_assert_uint_eq(counters->results[TOPIC_NO_INTEREST], 1);
    ck_assert_uint_eq(counters->passed_over, 1);
}

TEST(the_export_rate_delays_kept_publications)
{
    open_with_backlog(
        "topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h}, limits: {rate: 1/s}, ") "}\n",
        "abcdef");
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "ab");
    pass(4 * SEC_NS);
    ck_assert_str_eq(exported(), "abcdef");
    confirm_all();
    expect_books(6, 0, TOPIC_RATE_LIMITED, 0);
}

#define LIMITED(rate)                                                                              \
    "topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h}, limits: {rate: " rate "}, ") "}"  \
                                                                                              "\n"

TEST(the_export_rate_does_not_delay_the_backlog_of_a_publisher_within_it)
{
    open_with_backlog(LIMITED("5/s, burst: 1"), "");
    for (int i = 0; i < 40; i++) {
        publish("a");
        pass(300 * MS_NS);
    }
    tell_interest("a.#");
    ck_assert_uint_eq(strlen(exported()), 40);
    publish("bcdef");
    ck_assert_str_eq(exported() + 40, "b");
}

/* The reload leaves the limit without a past, as a restart does. */
TEST(a_burst_in_a_backlog_delays_only_until_the_publisher_is_within_the_rate_again)
{
    open_with_backlog(LIMITED("4/s, burst: 1"), "aaaa");
    for (int i = 0; i < 36; i++) {
        publish("b");
        pass(300 * MS_NS);
    }
    reload(LIMITED("5/s, burst: 1"));
    tell_interest("a.#");
    ck_assert_uint_eq(strlen(exported()), 40);
}

TEST(a_publication_that_is_sent_again_counts_once_against_the_export_rate)
{
    open_with_backlog(LIMITED("1/m"), "ab");
    tell_interest("a.#");
    told.term++;
    tell_checkpoint();
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "aa");
}

TEST(a_changed_export_rate_does_not_apply_to_the_past)
{
    open_with_backlog(LIMITED("1/s"), "abcdefghijklmnopqrstuvwxyz");
    tell_interest("a.#");
    pass(8 * SEC_NS);
    ck_assert_str_eq(exported(), "abcdefghij");
    reload(LIMITED("59/m, burst: 1"));
    pass(SEC_NS);
    ck_assert_uint_gt(strlen(exported()), 10);
    ck_assert_uint_le(strlen(exported()), 14);
}

static bool
is_shown_as_stuck(void)
{
    struct backlog_view view = { .is_stuck = false };
    ck_assert(bridge_next_backlog(us(), TO_EU, BACKLOGS_PRESENT, rig.now, &view));
    ck_assert(view.state == KEEP_CATCHING_UP && view.has_answer);
    return view.is_stuck;
}

TEST(a_backlog_is_shown_as_stuck_until_it_shrinks)
{
    open_with_backlog(
        "topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h}, limits: {rate: 1/m}, ") "}\n",
        "abcdef");
    pass(35 * SEC_NS);
    tell_interest("a.#");
    ck_assert(!is_shown_as_stuck());
    pass(8 * SEC_NS);
    ck_assert_str_ne(exported(), "");
    ck_assert(is_shown_as_stuck());
    confirm_all();
    ck_assert(!is_shown_as_stuck());
}

/* The partner says how it uses this link for our own publications. */
static void
tell_use(enum link_origin_use use)
{
    buf_reset(&rig.wire.out);
    link_origin_encode(
        &rig.wire.out, (struct link_origin){ .id = link_origin_id(SPAN("us")), .use = use });
    told.origins = rig_keep(&rig, buf_span(&rig.wire.out));
    tell_checkpoint();
}

TEST(a_standby_drops_no_kept_publication_by_the_rate)
{
    open_with_backlog(
        "topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h}, limits: {rate: 1/s}, ") "}\n",
        "");
    tell_interest("a.#");
    tell_use(LINK_ORIGIN_STANDBY);
    publish("abc");
    ck_assert_uint_eq(bridge_view_topics(us(), TO_EU).standby_count, 3);
    tell_use(LINK_ORIGIN_TAKEN);
    ck_assert_str_eq(exported(), "a");
    pass(3 * SEC_NS);
    ck_assert_str_eq(exported(), "abc");
}

/* Row 0: the clock stays ahead. Row 1: it is corrected. */
TEST_LOOP(a_step_of_the_clock_expires_nothing, 0, 2)
{
    const int64_t step_ns = (int64_t)SEC_NS * 7 * 3600;
    open_with_backlog(ALL, "a");
    rig.now.wall.ns += step_ns;
    pass(2 * SEC_NS);
    publish("b");
    rig.now.wall.ns += _i == 0 ? step_ns : -step_ns;
    publish("c");
    pass(2 * SEC_NS);
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "abc");
}

/* The clock was ahead at the last exit, and the file is older. */
TEST(a_new_publication_is_not_taken_for_one_that_was_put_back)
{
    struct spool_record record;
    open_with_backlog(ALL, "");
    bridge_restore_settled(us(), backlog()->key, keep_now(us()) + 600 * SEC_NS);
    publish("x");
    struct spool_cursor head = backlog()->spool.head;
    ck_assert(spool_peek(&backlog()->spool, &head, &record));
    ck_assert_uint_gt(record.publication.stamp, backlog()->settled_stamp);
}

/* Row 0: the record goes before the exit has completed the file. Row 1: it goes afterwards, so the next start finds it. */
TEST_LOOP(an_exit_settles_no_record_that_its_file_still_has, 0, 2)
{
    open_with_backlog(ALL, "x");
    backlog()->size_max = 1;
    ck_assert(!keep_may_exit(us()));
    if (_i == 0) {
        keep_trim(us(), backlog());
    }
    for (const struct store_task *task; (task = bridge_take_store_task(us())) != NULL;) {
        bridge_finish_store_task(
            us(), &(struct store_result){ .is_written = true, .is_erased = task->erases });
    }
    keep_trim(us(), backlog());
    ck_assert(keep_may_exit(us()));
    ck_assert_int_eq(backlog()->settled_stamp == backlog()->spool.newest_stamp, _i == 0);
}

TEST(publications_expire_in_time_after_a_step_of_the_clock)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "a");
    rig.now.wall = wall_after(rig.now.wall, 3600 * SEC_NS);
    pass(20 * SEC_NS);
    publish("b");
    pass(35 * SEC_NS);
    expect_books(0, 2, TOPIC_EXPIRED, 0);
    pass(10 * SEC_NS);
    expect_books(0, 1, TOPIC_EXPIRED, 1);
    pass(20 * SEC_NS);
    expect_books(0, 0, TOPIC_EXPIRED, 2);
    struct recent_topics recent;
    bridge_view_recent_topics(us(), TO_EU, POLICY_EXPORT, &recent);
    uint64_t dropped = 0;
    for (uint32_t i = 0; i < recent.count; i++) {
        dropped += recent.items[i].use.dropped;
    }
    ck_assert_uint_eq(dropped, 2);
}

TEST(a_clock_that_was_behind_for_a_moment_prolongs_no_older_publication)
{
    const int64_t step_ns = (int64_t)SEC_NS * 7 * 3600;
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "a");
    pass(20 * SEC_NS);
    rig.now.wall.ns -= step_ns;
    publish("b");
    rig.now.wall.ns += step_ns;
    publish("c");
    pass(45 * SEC_NS);
    expect_books(0, 2, TOPIC_EXPIRED, 1);
}

TEST(many_steps_of_the_clock_end_no_gap_and_no_publication)
{
    open_with_backlog(ALL, "a");
    struct kept_stream *stream =
        bridge_link_topics(us(), TO_EU)->sides[POLICY_EXPORT].rules[0].kept;
    stream->gap_count = 0;
    keep_gaps_add(stream, (struct keep_gap){ .from = 1, .until = (uint64_t)rig.now.wall.ns });
    for (uint32_t i = 0; i < 6; i++) {
        rig.now.wall = wall_after(rig.now.wall, 7200 * SEC_NS);
        publish("b");
        pass(2 * SEC_NS);
    }
    ck_assert_uint_eq(stream->gap_count, 1);
    expect_books(0, 7, TOPIC_EXPIRED, 0);
}

/* Row 0: each write takes 2 s. Row 1: the disk hangs. */
TEST_LOOP(a_stop_waits_while_the_disk_makes_progress, 0, 2)
{
    open_with_backlog(ALL, "");
    rig.store_hangs = true;
    publish("x");
    pass(SEC_NS);
    publish("y");
    rig_step(&rig, US, &(struct event){ .kind = EVENT_STOP, .for_good = true });
    while (!bridge_view_keep(us()).is_exiting) {
        rig_pass(&rig, 100 * MS_NS);
    }
    for (uint32_t i = 0; i < 10 && !rig.bridges[US].finished; i++) {
        if (_i == 0) {
            rig_finish_store_task(us());
        }
        rig_pass(&rig, 2 * SEC_NS);
    }
    ck_assert(rig.bridges[US].finished);
    ck_assert(bridge_keep(us())->has_task == (_i == 1));
}

/* The disk is fast in row 0, and slow in row 1. In row 2 it becomes slow with the stop. */
TEST_LOOP(a_stop_on_a_very_slow_disk_writes_only_the_journal, 0, 3)
{
    open_with_backlog(ALL, "");
    rig.store_hangs = true;
    publish("x");
    pass(_i == 1 ? 2 * SEC_NS : SEC_NS / 2);
    rig_finish_store_task(us());
    rig_step(&rig, US, &(struct event){ .kind = EVENT_STOP, .for_good = true });
    while (!bridge_view_keep(us()).is_exiting) {
        rig_finish_store_task(us());
        rig_pass(&rig, 100 * MS_NS);
    }
    rig_pass(&rig, _i == 0 ? 100 * MS_NS : 2 * SEC_NS);
    bool writes_file = false;
    while (!rig.bridges[US].finished) {
        writes_file |= bridge_keep(us())->tasked != NULL;
        rig_finish_store_task(us());
        rig_pass(&rig, 100 * MS_NS);
    }
    ck_assert(writes_file == (_i == 0));
    ck_assert((bridge_keep(us())->journal.end == 0) == (_i == 0));
}

TEST(a_backlog_does_not_wait_for_a_suspended_session_beside_a_new_carrier)
{
    rig.max_bridges = 2;
    rig.resume_window_ns = 30 * SEC_NS;
    open_with_backlog(ALL, "x");
    tell_interest("a.#");
    const struct session *former = backlog()->reader.session;
    rig_disconnect(&rig, far[TO_EU], SPAN("silent"));
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-2");
    publish("y");
    told.epoch = told.term = told.break_term = 2;
    tell_checkpoint();
    tell_interest("a.#");
    ck_assert(link_session_is_suspended(&former->protocol));
    ck_assert_str_eq(exported(), "xy");
}

TEST(a_backlog_catches_up_until_its_old_publications_are_confirmed)
{
    struct backlog_view view = { .cursor = NULL };
    open_with_backlog(ALL, "ab");
    pass(40 * SEC_NS);
    tell_interest("a.#");
    pass(4 * SEC_NS);
    ck_assert_str_eq(exported(), "ab");
    ck_assert(bridge_next_backlog(us(), TO_EU, BACKLOGS_PRESENT, rig.now, &view));
    ck_assert_int_eq(view.state, KEEP_CATCHING_UP);
    confirm_all();
    view.cursor = NULL;
    ck_assert(bridge_next_backlog(us(), TO_EU, BACKLOGS_PRESENT, rig.now, &view));
    ck_assert_int_eq(view.state, KEEP_LIVE);
}

TEST(what_the_disk_has_lost_takes_no_part_of_the_size)
{
    static char payload[256 * 1024];
    const uint32_t count = 200;
    open_with_backlog(
        "topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h, size: 40MiB}, ") "}\n", "");
    rig.store_hangs = true;
    memset(payload, '1', sizeof(payload));
    payload[0] = payload[sizeof(payload) - 1] = '"';
    for (uint32_t i = 0; i < count; i++) {
        rig_peer_publish(&rig, node,
            (struct fabric_publication){ .published = { .topic = SPAN("a.x"),
                                             .payload = span_from(payload, sizeof(payload)) } });
    }
    pass(2 * SEC_NS);
    uint64_t waiting = backlog()->books.waiting;
    expect_books(0, waiting, TOPIC_DISK_FAILED, count - waiting);
    ck_assert_uint_eq(spool_size(&backlog()->spool) / sizeof(payload), waiting);

    /* A lower limit drops records on both sides of the lost ones. */
    backlog()->size_max = 4 * sizeof(payload);
    pass(10 * SEC_NS);
    ck_assert_uint_eq(backlog()->books.waiting, 3);
    ck_assert_uint_eq(spool_size(&backlog()->spool) / sizeof(payload), 3);
}

/* The disk takes 4 MiB while 5 MiB arrive. */
TEST(a_disk_that_is_too_slow_loses_only_the_excess)
{
    static char payload[256 * 1024];
    const uint32_t count = 1000;
    open_with_backlog(ALL, "");
    rig.store_hangs = true;
    memset(payload, '1', sizeof(payload));
    payload[0] = payload[sizeof(payload) - 1] = '"';
    for (uint32_t i = 0; i < count; i++) {
        if (i % 20 == 0 || bridge_keep(us())->tasked == NULL) {
            rig_finish_store_task(us());
        }
        rig_peer_publish(&rig, node,
            (struct fabric_publication){ .published = { .topic = SPAN("a.x"),
                                             .payload = span_from(payload, sizeof(payload)) } });
    }
    const struct stream_books books = keep_books_of(bridge_link_topics(us(), TO_EU), SPAN_NONE);
    ck_assert_uint_ge(books.waiting, count * 4 / 5);
    ck_assert_uint_lt(books.waiting, count);
    expect_books(0, books.waiting, TOPIC_DISK_FAILED, count - books.waiting);
}

/* Row 0: the first session resumes and repeats its own frames. Row 1: its term has changed. */
TEST_LOOP(a_term_gets_no_publication_twice_when_the_reader_returns_to_it, 0, 2)
{
    rig.max_bridges = 2;
    open_with_backlog(ALL, "x");
    tell_interest("a.#");
    struct session *first = backlog()->reader.session;
    const uint32_t first_conn = far[TO_EU];
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-2");
    told.epoch = told.term = 2;
    tell_checkpoint();
    tell_interest("a.#");
    /* The rig's partner cannot resume. This flag interrupts the reader as a suspension does. */
    first->topics.lacks_consents = true;
    pass(SEC_NS);
    ck_assert_ptr_ne(backlog()->reader.session, first);
    told.term = 0;
    tell_interest("a.#");
    far[TO_EU] = first_conn;
    told.epoch = 3;
    told.term = _i == 0 ? 1 : 3;
    tell_checkpoint();
    tell_interest("a.#");
    publish("y");
    ck_assert_str_eq(exported(), _i == 0 ? "xy" : "xxy");
    confirm_all();
    expect_books(2, 0, TOPIC_UNCERTAIN, 0);
}

static const struct {
    const char *name;
    uint64_t consent_stamp;
    bool begins_to_keep;
    bool has_gap;
} emptied[] = {
    { "it has sent the backlog", 1, false, false },
    { "a new volume, before the consent", 0, false, true },
    { "a new volume, after the consent", 1, true, true },
};

static void
hear_sibling_state(uint64_t oldest, uint64_t keeps_since, uint64_t consent_stamp)
{
    const uint64_t numbers[] = { backlog()->id, oldest, 0, keeps_since, 0, consent_stamp, 0, 0, 0 };
    hear_note(numbers, false);
}

TEST_LOOP(a_sibling_that_returns_without_the_only_copy_leaves_a_gap, 0, COUNT_OF(emptied))
{
    open_keep(ALL);
    const uint64_t oldest = keep_now(us()) - 60 * SEC_NS;
    tell_checkpoint();
    tell_interest(NULL);
    const uint64_t until = backlog()->last_gap.until;
    hear_sibling_state(oldest, oldest - SEC_NS, 1);
    pass(10 * SEC_NS);
    hear_sibling_state(0, emptied[_i].begins_to_keep ? keep_now(us()) : oldest - SEC_NS,
        emptied[_i].consent_stamp);
    const struct stream_gap *gap = newest_gap(bridge_link_topics(us(), TO_EU));
    ck_assert_msg(((uint64_t)gap->from.ns <= oldest && (uint64_t)gap->until.ns >= until) ==
                      emptied[_i].has_gap,
        "%s", emptied[_i].name);
    ck_assert_int_eq(
        strstr(stream_gap_text(gap).text, "without its backlog") != NULL, emptied[_i].has_gap);
}

TEST(an_only_exporter_without_its_former_backlog_reports_a_gap_from_the_last_position)
{
    open_keep(ALL);
    const uint64_t confirmed = keep_now(us()) - 600 * SEC_NS;
    backlog()->link->topics.streams.lacks_until = 0; /* as after a handover */
    told_position = (struct link_position){ 1, backlog()->id, 1, confirmed };
    told.position_count = 1;
    tell_checkpoint();
    tell_interest(NULL);
    pass(5 * SEC_NS);
    const struct stream_gap *gap = newest_gap(bridge_link_topics(us(), TO_EU));
    ck_assert_uint_eq((uint64_t)gap->from.ns, confirmed);
    ck_assert(strstr(stream_gap_text(gap).text, "without its backlog") != NULL);
}

static const struct {
    const char *policy;
    bool sends;    /* the sibling */
    bool has_them; /* in its backlog */
    bool has_missed_them;
    uint64_t waiting;
    enum topic_result result;
} withheld[] = {
    { EXPORTS("all", "a.y"), true, false, false, 0, TOPIC_DENIED },
    { EXPORTS("other", "a.y"), true, false, false, 0, TOPIC_DENIED },
    { EXPORTS("all", "a.y"), true, false, true, 0, TOPIC_DISCARDED },
    { EXPORTS("all", "a.y"), true, true, false, 2, TOPIC_DENIED },
    { EXPORTS("all", "a.y"), false, false, false, 2, TOPIC_DENIED },
    { ALL, true, false, false, 2, TOPIC_DENIED },
};

TEST_LOOP(denied_copies_go_when_the_sending_sibling_has_passed_them, 0, COUNT_OF(withheld))
{
    open_with_backlog(ALL, "xx");
    const uint64_t numbers[] = { backlog()->id, withheld[_i].has_them, 0,
        withheld[_i].has_missed_them ? keep_now(us()) : 0, 0, 0, withheld[_i].sends, 0, 0 };
    told.term = 0;
    tell_interest("a.#");
    reload(withheld[_i].policy);
    hear_note(numbers, false);
    pass(2 * SEC_NS);
    expect_books(0, withheld[_i].waiting, withheld[_i].result, 2 - withheld[_i].waiting);
}

/* The sibling sends from a backlog in row 1, and without keeping in row 0. Its note has only the former id yet. */
TEST_LOOP(a_renamed_rule_keeps_at_once_beside_a_sibling_that_keeps, 0, 2)
{
    open_with_backlog(EXPORTS("former", "a.*"), "");
    const uint64_t numbers[] = { backlog()->id, 0, 0, 0, 0, 0, _i == 1, 0, 0 };
    told.term = 0;
    tell_interest("a.#");
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
            .checkpoint = { .epoch = 2, .term = 2, .revision = 1, .state = LINK_TERM_OPEN } });
    hear_note(numbers, false);
    reload(ALL);
    pass(100 * MS_NS);
    const struct topic_side *side = &bridge_link_topics(us(), TO_EU)->sides[POLICY_EXPORT];
    ck_assert_int_eq(side->rules[0].kept->consent_ns > 0, _i == 1);
}

TEST(a_shrinking_backlog_is_not_shown_as_stuck_when_it_stops_being_live)
{
    open_with_backlog(LIMITED("1/s"), "abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyz");
    tell_interest("a.#");
    while (keep_oldest_age_ns(backlog(), rig.now) < 27 * SEC_NS) {
        confirm_all();
    }
    while (backlog()->state == KEEP_LIVE) {
        pass(100 * MS_NS);
    }
    ck_assert(!is_shown_as_stuck());
}

TEST(a_denied_copy_stays_while_the_sibling_has_it_with_a_slightly_later_stamp)
{
    open_with_backlog(ALL, "x");
    const uint64_t numbers[] = { backlog()->id, backlog()->spool.newest_stamp + MS_NS, 0, 0, 0, 0,
        true, 0, 0 };
    told.term = 0;
    tell_interest("a.#");
    reload(EXPORTS("all", "a.y"));
    hear_note(numbers, false);
    pass(2 * SEC_NS);
    expect_books(0, 1, TOPIC_DENIED, 0);
}

/* Row 0: this bridge serves the next term. Row 1: a sibling does. */
TEST_LOOP(an_unconfirmed_publication_whose_repeat_is_denied_is_uncertain, 0, 2)
{
    open_with_backlog(ALL, "x");
    const uint64_t numbers[] = { backlog()->id, 0, 0, 0, 0, 0, _i == 1, 0, 0 };
    tell_interest("a.#");
    reload(EXPORTS("all", "a.y"));
    told.term++;
    tell_checkpoint();
    told.term = _i == 0 ? told.term : 0;
    hear_note(numbers, false);
    tell_interest("a.#");
    ck_assert_str_eq(exported(), "x");
    expect_books(0, 0, TOPIC_UNCERTAIN, 1);
}
