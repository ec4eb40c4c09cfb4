/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_streams.c - one bridge as exporter, beside a partner that has streams. */
#include <inttypes.h>

#include "bridge/topics/streams/stream_gaps.h"
#include "tests/support/check_failed.h"
#include "tests/support/stream_world.h"
#include "tests/support/test.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

static void
tell_interest(uint64_t term)
{
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){
            .term = term, .imports = true, .knows_subscribers = true, .patterns = LIST(T("a.#")) });
}

/* As a carrier does it. With `is_ours`, its session is the one with this bridge. */
static void
begin_term(uint64_t term, bool is_ours)
{
    if (told.state != LINK_TERM_CLOSED) {
        told.break_term = term;
        told.unclosed_term = told.term;
    }
    told.epoch++;
    told.term = term;
    told.state = LINK_TERM_OPEN;
    tell_checkpoint();
    tell_interest(is_ours ? term : 0);
}

/* Each character is the payload of one publication. */
static void
publish(const char *digits)
{
    for (const char *digit = digits; *digit != '\0'; digit++) {
        rig_peer_publish(&rig, node,
            (struct fabric_publication){
                .published = { .topic = SPAN("a.x"), .payload = span_from(digit, 1) } });
    }
}

/* The payloads that a far bridge has got. `position` becomes that of the last one with the payload `digit`. */
static const char *
read_exports(uint32_t link, char digit, struct link_position *position)
{
    static char digits[64];
    size_t count = 0;
    for (uint32_t i = 0; i < rig.conns[far[link]].inbox_count; i++) {
        ck_assert_int_eq(
            link_decode(rig.conns[far[link]].inbox[i], &rig.wire.arena, &frame), LINK_OK);
        if (frame.type == LINK_FRAME_PUBLISH) {
            digits[count++] = (char)frame.publish.payload.data[0];
            *position = digits[count - 1] == digit ? frame.publish.position : *position;
        }
    }
    digits[count] = '\0';
    return digits;
}

static const char *
exported(void)
{
    struct link_position ignored = { .source = 0 };
    return read_exports(TO_EU, '\0', &ignored);
}

static struct link_position
position_at(uint32_t link, char digit)
{
    struct link_position position = { .source = 0 };
    (void)read_exports(link, digit, &position);
    ck_assert_uint_ne(position.source, 0);
    return position;
}

static void
expect_books(uint64_t delivered, uint64_t waiting, enum topic_result result, uint64_t count)
{
    const struct stream_books *books = &bridge_link_topics(us(), TO_EU)->streams.books;
    ck_assert_uint_eq(books->results[TOPIC_PASSED], delivered);
    ck_assert_uint_eq(books->waiting, waiting);
    ck_assert_uint_eq(books->results[result], count);
    ck_assert_uint_eq(books->accepted, delivered + waiting + count);
}

TEST(a_new_term_continues_at_a_closed_checkpoint)
{
    open_streams(EXPORTS);
    begin_term(5, true);
    publish("123");
    confirm(position_at(TO_EU, '1'), LINK_TERM_OPEN);
    expect_books(1, 2, TOPIC_UNCERTAIN, 0);
    tell_interest(0);
    confirm(position_at(TO_EU, '2'), LINK_TERM_CLOSED);
    publish("4");
    ck_assert_str_eq(exported(), "123");
    begin_term(3, true);
    ck_assert_str_eq(exported(), "12334");
    confirm(position_at(TO_EU, '4'), LINK_TERM_OPEN);
    expect_books(4, 0, TOPIC_UNCERTAIN, 0);
}

static void
meet_sibling(void)
{
    rig_peer_subscribe(&rig, rig_peer_join(&rig, US, SIBLING), "mpreg-bridge:" SIBLING "/exports",
        NO_TEXTS, NO_TEXTS);
}

/* Alone, and beside a sibling. */
TEST_LOOP(after_an_open_checkpoint_only_unsent_publications_leave, 0, 2)
{
    open_streams(EXPORTS);
    if (_i == 1) {
        meet_sibling();
    }
    begin_term(5, true);
    answer_echoes();
    publish("123");
    confirm(position_at(TO_EU, '1'), LINK_TERM_OPEN);
    tell_interest(0);
    publish("4");
    begin_term(3, true);
    ck_assert_str_eq(exported(), "1234");
    expect_books(1, 1, TOPIC_UNCERTAIN, 2);
}

/* A sibling serves eu. The link to ap shows the positions that it would send. */
static void
serve_only_ap(void)
{
    told = (struct link_checkpoint){ .epoch = 1, .term = 1, .break_term = 1 };
    rig_far_send(&rig, far[TO_AP],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = told });
    rig_far_interest(
        &rig, far[TO_AP], (struct link_interest){ .term = 1, .patterns = LIST(T("a.#")) });
    told = (struct link_checkpoint){ .positions = &told_position };
    begin_term(5, false);
    answer_echoes();
    pass(2 * SEC_NS);
}

static void
stand_by(void)
{
    open_streams(EXPORTS);
    meet_sibling();
    serve_only_ap();
}

/* The sibling's clock is an hour ahead. */
static struct link_position
position_of_sibling(char digit)
{
    struct link_position position = position_at(TO_AP, digit);
    position.stamp += 3600 * SEC_NS;
    return position;
}

TEST(a_sibling_continues_in_its_own_log)
{
    stand_by();
    publish("1234");
    confirm(position_of_sibling('2'), LINK_TERM_CLOSED);
    begin_term(3, true);
    ck_assert_str_eq(exported(), "34");
    expect_books(2, 2, TOPIC_UNCERTAIN, 0);
}

/* Row 0: a node has given each its own id. Row 1: a server has not, so an equal one may be a repetition by the publisher. */
TEST_LOOP(an_exporter_continues_after_a_sibling_that_it_never_met, 0, 2)
{
    open_streams(EXPORTS);
    serve_only_ap();
    for (const char *digit = "1234"; *digit != '\0'; digit++) {
        rig_peer_publish(&rig, node,
            (struct fabric_publication){
                .headers.correlation_id = _i == 0 ? span_from(digit, 1) : SPAN("m"),
                .published = { .topic = SPAN("a.x"), .payload = span_from(digit, 1) } });
    }
    struct link_position position = position_at(TO_AP, '2');
    position.stamp -= 10 * SEC_NS;
    confirm(position, LINK_TERM_CLOSED);
    begin_term(3, true);
    ck_assert_str_eq(exported(), _i == 0 ? "34" : "1234");
}

TEST(a_sibling_skips_all_that_a_killed_carrier_may_have_fed)
{
    stand_by();
    publish("123");
    confirm(position_of_sibling('1'), LINK_TERM_OPEN);
    begin_term(3, true);
    publish("4");
    answer_echoes();
    publish("5");
    ck_assert_str_eq(exported(), "5");
    expect_books(1, 1, TOPIC_UNCERTAIN, 3);
}

/* The position names "3". In row 0 it arrives late, and in row 1 this bridge has missed it. */
TEST_LOOP(a_missing_position_holds_its_source_until_the_echo, 0, 2)
{
    stand_by();
    publish("03");
    struct link_position position = position_of_sibling('3');
    confirm(position, LINK_TERM_OPEN);
    publish("1");
    position.stamp++;
    confirm(position, LINK_TERM_CLOSED);
    begin_term(3, true);
    ck_assert_str_eq(exported(), "");
    publish(_i == 0 ? "34" : "");
    answer_echoes();
    publish("5");
    ck_assert_str_eq(exported(), _i == 0 ? "45" : "5");
    expect_books(_i == 0 ? 4 : 2, _i == 0 ? 2 : 1, TOPIC_UNCERTAIN, _i == 0 ? 0 : 1);
}

static void
narrow_policy(void)
{
    reload("topics: {export: " RULE("a.other") "}\n");
    begin_term(3, true);
}

static void
lose_subscriber(void)
{
    told.epoch++;
    told.term = 3;
    told.state = LINK_TERM_OPEN;
    tell_checkpoint();
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .term = 3 });
}

static void
disable_link(void)
{
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, 100 * MS_NS);
}

static void
wait_too_long(void)
{
    pass(29 * SEC_NS);
    expect_books(0, 2, TOPIC_LINK_DOWN, 0);
    pass(3 * SEC_NS);
}

static void
narrow_policy_and_wait(void)
{
    reload("topics: {export: " RULE("a.other") "}\n");
    pass(32 * SEC_NS);
}

static const struct {
    void (*happen)(void);
    enum topic_result result;
} ends[] = {
    { narrow_policy, TOPIC_DENIED },
    { narrow_policy_and_wait, TOPIC_DENIED },
    { lose_subscriber, TOPIC_NO_INTEREST },
    { disable_link, TOPIC_LINK_DOWN },
    { wait_too_long, TOPIC_LINK_DOWN },
};

TEST_LOOP(waiting_publications_that_never_leave_are_counted, 0, COUNT_OF(ends))
{
    open_streams(EXPORTS);
    begin_term(5, true);
    tell_interest(0);
    told.state = LINK_TERM_CLOSED;
    tell_checkpoint();
    publish("12");
    ends[_i].happen();
    ck_assert_str_eq(exported(), "");
    expect_books(0, 0, ends[_i].result, 2);
}

TEST(an_older_checkpoint_confirms_nothing)
{
    open_streams(EXPORTS);
    told.epoch = 7;
    begin_term(5, true);
    publish("1");
    told.epoch--;
    confirm(position_at(TO_EU, '1'), LINK_TERM_OPEN);
    expect_books(0, 1, TOPIC_UNCERTAIN, 0);
    pass(31 * SEC_NS);
    expect_books(0, 0, TOPIC_UNCERTAIN, 1);
}

TEST(a_publication_is_confirmed_also_after_the_last_rule_has_gone)
{
    open_streams(EXPORTS);
    begin_term(5, true);
    publish("1");
    reload("");
    confirm(position_at(TO_EU, '1'), LINK_TERM_OPEN);
    pass(31 * SEC_NS);
    expect_books(1, 0, TOPIC_UNCERTAIN, 0);
}

TEST(a_carrier_that_has_forgotten_the_epoch_hears_it_again)
{
    open_streams(EXPORTS);
    told.epoch = 7;
    begin_term(5, true);
    uint32_t count = rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CHECKPOINT, &frame);
    uint64_t epoch = told.epoch;
    told.epoch = 1;
    told.term = 9;
    tell_checkpoint();
    pass(2 * SEC_NS);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_CHECKPOINT, &frame), count + 1);
    ck_assert_uint_eq(frame.checkpoint.epoch, epoch);
}

/* In row 0 a sibling sends it, and in row 1 the node relays it for a client. */
TEST_LOOP(only_a_sibling_can_share_a_checkpoint, 0, 2)
{
    open_streams(EXPORTS);
    struct rig_peer *sibling = join_bridge();
    begin_term(5, false);
    pass(100 * MS_NS);
    struct fabric_publication shared = { .published.topic = SPAN_NONE };
    for (uint32_t i = 0; i < rig.conns[sibling->conn].inbox_count; i++) {
        if (!span_is(shared.published.topic, "mpreg.bridge.checkpoint")) {
            (void)rig_read_publication(&rig, rig.conns[sibling->conn].inbox[i], &shared);
        }
    }
    ck_assert(span_is(shared.published.topic, "mpreg.bridge.checkpoint"));
    /* The same checkpoint, for a partner that has sent none. */
    struct fabric_publication copy = {
        .published = { .topic = SPAN("mpreg.bridge.checkpoint"),
            .publisher = SPAN("ap"),
            .payload = rig_keep(&rig, shared.published.payload) },
    };
    const struct span relayed[] = { SPAN("ws://other:1"), node->url };
    copy.headers.routing_path = (struct text_list){ relayed, _i == 0 ? 0 : 2 };
    rig_peer_publish(&rig, _i == 0 ? sibling : node, copy);
    ck_assert_uint_eq(
        bridge_link_topics(us(), TO_AP)->checkpoints[POLICY_EXPORT]->is.term, _i == 0 ? 5 : 0);
}

TEST(a_stopping_exporter_waits_for_its_nodes_and_for_the_confirmation)
{
    open_streams(EXPORTS);
    begin_term(5, true);
    rig.bridges[US].config.live.restart_grace_ns = 10 * SEC_NS;
    ck_assert(bridge_reconfigure(us(), &rig.bridges[US].config));
    publish("1");
    rig_stop(&rig, US);
    pass(3 * SEC_NS);
    ck_assert(!rig.conns[far[TO_EU]].closing);
    confirm(position_at(TO_EU, '1'), LINK_TERM_OPEN);
    pass(100 * MS_NS);
    ck_assert(rig.conns[far[TO_EU]].closing);
}

/* The partner's last delivery was a minute before the start. Returns its time. */
static struct wall
confirm_before_start(void)
{
    const struct wall last = { rig.now.wall.ns - (int64_t)(60 * SEC_NS) };
    told = (struct link_checkpoint){ .epoch = 1, .term = 1, .positions = &told_position };
    confirm((struct link_position){ .source = 1, .stamp = (uint64_t)last.ns }, LINK_TERM_CLOSED);
    return last;
}

enum { LACKS, COVERED, WAIT, LEAVES, LEFT, IDLE, WAIT_UNLINKED };

static void
send_note(const struct rig_peer *sibling, unsigned kind, int64_t token, uint64_t age_ns)
{
    char note[48];
    snprintf(
        note, sizeof(note), "\"%02x%016" PRIx64 "%016" PRIx64 "\"", kind, (uint64_t)token, age_ns);
    rig_peer_publish(&rig, sibling,
        (struct fabric_publication){ .published = { .topic = SPAN("mpreg.bridge.gap"),
                                         .publisher = SPAN("eu"),
                                         .payload = span_from_text(note) } });
}

/* The notes about eu that the sibling has got, of this kind and with this token. */
static uint32_t
count_notes(const struct rig_peer *sibling, unsigned kind, int64_t token)
{
    char head[32];
    uint32_t count = 0;
    snprintf(head, sizeof(head), "\"%02x%016" PRIx64, kind, (uint64_t)token);
    for (uint32_t i = 0; i < rig.conns[sibling->conn].inbox_count; i++) {
        struct fabric_publication note;
        count += rig_read_publication(&rig, rig.conns[sibling->conn].inbox[i], &note) &&
                 span_is(note.published.topic, "mpreg.bridge.gap") &&
                 span_is(note.published.publisher, "eu") &&
                 span_starts_with(note.published.payload, span_from_text(head));
    }
    return count;
}

static bool
says_degraded(void)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    return frame.interest.degraded;
}

TEST(a_new_process_reports_a_gap_since_the_last_delivery)
{
    open_streams(EXPORTS);
    const struct wall last = confirm_before_start();
    begin_term(3, true);
    pass(2 * SEC_NS);
    const struct stream_gap *gap = newest_gap(bridge_link_topics(us(), TO_EU));
    ck_assert_int_eq(gap->from.ns, last.ns);
    ck_assert_int_eq(gap->until.ns, us()->topics.joined_at.ns);
}

/* In row 0 the term before has begun before the start, and in row 1 after it. */
/* Of the minute without deliveries, the process has spent 10 s or 50 s waiting for its cluster. */
TEST_LOOP(a_gap_that_was_mostly_a_wait_for_the_cluster_is_not_that_of_the_bridge, 0, 2)
{
    open_streams(EXPORTS);
    us()->started_at.ns -= (_i == 0 ? 10 : 50) * SEC_NS;
    (void)confirm_before_start();
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->cause,
        _i == 0 ? GAP_NO_EXPORTER : GAP_MEMBER_APART);
}

TEST_LOOP(a_subscriber_that_has_got_nothing_yet_has_a_gap_too, 0, 2)
{
    open_streams(EXPORTS);
    told = (struct link_checkpoint){ .epoch = 1,
        .term = 1,
        .state = LINK_TERM_CLOSED,
        .break_age_ms = _i == 0 ? 60000 : 100,
        .positions = &told_position };
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->from.ns != 0, _i == 0);
}

/* In row 0 the sibling answers the question of a third bridge, and in row 1 ours. */
TEST_LOOP(a_sibling_closes_a_gap_only_by_its_answer, 0, 2)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    const struct wall last = confirm_before_start();
    pass(2 * SEC_NS);
    ck_assert(says_degraded());
    ck_assert_uint_gt(count_notes(sibling, LACKS, us()->topics.joined_at.ns), 0);
    send_note(sibling, COVERED, _i == 0 ? last.ns : us()->topics.joined_at.ns, 0);
    ck_assert(says_degraded() == (_i == 0));
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert(!says_degraded());
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->from.ns, _i == 0 ? last.ns : 0);
}

TEST(what_a_restarted_sibling_lacks_is_not_counted_as_delivered)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    begin_term(3, true);
    publish("12");
    const struct link_position second = position_at(TO_EU, '2');
    confirm(second, LINK_TERM_CLOSED);
    begin_term(5, false);
    publish("3");
    pass(SEC_NS);
    send_note(sibling, LACKS, 8, 500 * MS_NS);
    ck_assert_uint_eq(count_notes(sibling, COVERED, 8), 0);
    ck_assert_uint_eq(count_notes(sibling, WAIT, 8), 1);
    publish("4");
    const struct stream_entry *last = CONTAINER_OF(
        bridge_link_topics(us(), TO_EU)->streams.log.entries.prev, struct stream_entry, in_log);
    confirm((struct link_position){ second.source, LINK_ALL_STREAMS, last->digest,
                last->publication->stamp },
        LINK_TERM_OPEN);
    expect_books(3, 0, TOPIC_NOT_CARRIER, 1);
    send_note(sibling, LACKS, 8, 500 * MS_NS);
    ck_assert_uint_eq(count_notes(sibling, COVERED, 8), 1);
}

/* In row 0 the sibling's entry is from before our start, and in row 1 it is not. */
TEST_LOOP(what_the_previous_process_has_left_to_a_sibling_opens_a_gap, 0, 2)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    send_note(sibling, COVERED, us()->topics.joined_at.ns, 0);
    send_note(sibling, LEFT, 0, _i == 0 ? 20 * SEC_NS : MS_NS);
    const struct wall last = confirm_before_start();
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->from.ns, _i == 0 ? last.ns : 0);
}

/* In row 0 the sibling falls silent, and in row 1 it goes on asking until our own entry is old. */
TEST_LOOP(a_first_term_waits_for_a_sibling_that_has_older_publications, 0, 2)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    (void)confirm_before_start();
    publish("1");
    send_note(sibling, WAIT, us()->topics.joined_at.ns, 0);
    begin_term(3, true);
    for (int i = 0; i < (_i == 0 ? 1 : 18); i++) {
        pass(SEC_NS);
        send_note(sibling, WAIT, _i == 0 ? 0 : us()->topics.joined_at.ns, 0);
    }
    ck_assert(says_degraded());
    ck_assert_str_eq(exported(), "");
    for (int i = 0; i < 4; i++) {
        send_note(sibling, WAIT, _i == 0 ? 0 : us()->topics.joined_at.ns, 0);
        pass(SEC_NS);
        answer_echoes();
    }
    ck_assert_str_eq(exported(), "1");
}

/* In row 0 this bridge has no session either, when the sibling answers. */
TEST_LOOP(after_a_common_outage_a_first_term_waits_a_moment_for_the_siblings_link, 0, 2)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    (void)confirm_before_start();
    publish("1");
    if (_i == 0) {
        rig_disconnect(&rig, far[TO_EU], SPAN("cut"));
        pass(SEC_NS);
    }
    send_note(sibling, WAIT_UNLINKED, us()->topics.joined_at.ns, 0);
    if (_i == 0) {
        far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-1");
    }
    begin_term(3, true);
    for (int i = 0; i < 5; i++) {
        send_note(sibling, WAIT_UNLINKED, us()->topics.joined_at.ns, 0);
        pass(SEC_NS);
        answer_echoes();
        ck_assert(i != 1 || strcmp(exported(), _i == 0 ? "" : "1") == 0);
    }
    ck_assert_str_eq(exported(), "1");
}

TEST(an_exporter_without_a_session_tells_a_new_sibling_of_its_older_publications)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    begin_term(3, true);
    pass(3 * SEC_NS);
    rig_disconnect(&rig, far[TO_EU], SPAN("cut"));
    publish("1");
    pass(SEC_NS);
    send_note(sibling, LACKS, 7, 0);
    ck_assert_uint_eq(count_notes(sibling, WAIT_UNLINKED, 7), 1);
}

/* Neither the sibling nor the partner is heard for 50 s. In row 1 the sibling's term has ended without the publication. */
TEST_LOOP(an_idle_exporter_that_is_cut_off_counts_by_the_next_checkpoint, 0, 2)
{
    stand_by();
    publish("1");
    const struct link_position sent = position_of_sibling('1');
    pass(50 * SEC_NS);
    expect_books(0, 1, TOPIC_UNCERTAIN, 0);
    confirm(_i == 0 ? sent : (struct link_position){ .source = 1 },
        _i == 0 ? LINK_TERM_OPEN : LINK_TERM_CLOSED);
    pass(SEC_NS);
    expect_books(0, 0, _i == 0 ? TOPIC_NOT_CARRIER : TOPIC_LINK_DOWN, 1);
}

TEST(a_stop_awaits_another_exporter_for_seconds_and_not_for_leave_time)
{
    stand_by();
    rig.bridges[US].config.live.leave_time_ns = 35 * SEC_NS;
    ck_assert(bridge_reconfigure(us(), &rig.bridges[US].config));
    publish("1");
    tell_checkpoint();
    rig_stop(&rig, US);
    pass(7 * SEC_NS);
    ck_assert(us()->left);
}

TEST(exporters_that_stop_together_wait_for_the_last_checkpoint)
{
    stand_by();
    publish("1");
    const struct link_position sent = position_of_sibling('1');
    rig_disconnect(&rig, far[TO_AP], SPAN("cut"));
    rig.bridges[US].config.live.restart_grace_ns = 10 * SEC_NS;
    ck_assert(bridge_reconfigure(us(), &rig.bridges[US].config));
    rig_stop(&rig, US);
    pass(3 * SEC_NS);
    ck_assert(!us()->left);
    confirm(sent, LINK_TERM_CLOSED);
    pass(100 * MS_NS);
    ck_assert(us()->left);
    expect_books(1, 0, TOPIC_UNCERTAIN, 0);
}

/* One stream has overtaken the others, whose backlog only the sibling has. */
TEST(the_position_of_one_stream_closes_no_gap)
{
    open_streams(EXPORTS);
    told = (struct link_checkpoint){ .epoch = 1, .term = 1, .positions = &told_position };
    confirm((struct link_position){ .source = 1, .stream = 3, .stamp = (uint64_t)rig.now.wall.ns },
        LINK_TERM_CLOSED);
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert_int_eq(
        newest_gap(bridge_link_topics(us(), TO_EU))->until.ns, us()->topics.joined_at.ns);
}

/* A bridge beside a sibling counts no loss before it has heard what the partner wants. */
TEST(publications_that_expire_before_the_first_interest_are_in_the_gap)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    send_note(sibling, COVERED, us()->topics.joined_at.ns, 0);
    publish("1");
    const struct wall published = rig.now.wall;
    pass(35 * SEC_NS);
    (void)confirm_before_start();
    begin_term(3, true);
    pass(2 * SEC_NS);
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->until.ns, published.ns);
}

TEST(an_exporter_that_exits_leaves_a_sibling_only_what_that_has_got)
{
    open_streams(EXPORTS);
    publish("12");
    (void)join_bridge();
    publish("3");
    rig_stop(&rig, US);
    for (uint32_t i = 0; i < 200 && !us()->left; i++) {
        pass(100 * MS_NS);
    }
    const struct stream_books *books = &bridge_link_topics(us(), TO_EU)->streams.books;
    ck_assert_uint_eq(books->results[TOPIC_LINK_DOWN], 2);
    ck_assert_uint_eq(books->results[TOPIC_NOT_CARRIER], 1);
}

static const struct {
    int64_t term;
    uint64_t last_count;
    uint64_t silence_s;
    const char *sent;
} idle_notes[] = { { 5, 2, 0, "34" }, { 4, 2, 0, "" }, { 5, 4, 0, "" }, { 5, 2, 3, "" } };

TEST_LOOP(after_a_break_a_sibling_sends_what_the_idle_exporter_has_not, 0, COUNT_OF(idle_notes))
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    serve_only_ap();
    publish("12");
    confirm(position_of_sibling('1'), LINK_TERM_OPEN);
    send_note(sibling, IDLE, idle_notes[_i].term, 2);
    pass(2 * SEC_NS);
    publish("34");
    send_note(sibling, IDLE, idle_notes[_i].term, idle_notes[_i].last_count);
    pass(idle_notes[_i].silence_s * SEC_NS);
    begin_term(3, true);
    ck_assert_str_eq(exported(), idle_notes[_i].sent);
    expect_books(1, _i == 0 ? 2 : 0, TOPIC_UNCERTAIN, _i == 0 ? 1 : 3);
}

TEST(an_exporter_that_loses_its_carrier_tells_the_sibling_and_awaits_the_checkpoint)
{
    open_streams(EXPORTS);
    const struct rig_peer *sibling = join_bridge();
    us()->topics.has_met_sibling = true;
    begin_term(5, true);
    answer_echoes();
    publish("1");
    const struct link_position position = position_at(TO_EU, '1');
    pass(2 * SEC_NS);
    ck_assert_uint_eq(count_notes(sibling, IDLE, 5), 0);
    tell_interest(0);
    pass(35 * SEC_NS);
    ck_assert_uint_gt(count_notes(sibling, IDLE, 5), 0);
    expect_books(0, 1, TOPIC_UNCERTAIN, 0);
    confirm(position, LINK_TERM_CLOSED);
    expect_books(1, 0, TOPIC_UNCERTAIN, 0);
}
