/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_coverage.c - times in which a member has not sent to an exporter: gaps, and what is left to a sibling. */
#include <inttypes.h>

#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/topics.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

#define SERVER "ws://us-server:1"
#define EXPORTS(topics)                                                                            \
    "topics: {export: {rules: [{id: all, match: {topic: " topics "}, action: accept}]}}\n"

static struct rig_peer *sibling;

/* With `is_ours`, the partner takes the publications from this bridge. */
static void
begin_term(uint64_t term, bool is_ours)
{
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
            .checkpoint = {
                .epoch = term, .term = term, .revision = 1, .state = LINK_TERM_OPEN } });
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){ .term = is_ours ? term : 0,
            .imports = true,
            .knows_subscribers = true,
            .patterns = LIST(T("#")) });
}

static void
publish(const struct rig_peer *member)
{
    rig_peer_publish(
        &rig, member, (struct fabric_publication){ .published = { .topic = SPAN("a.x") } });
}

static void
open_exporter(void)
{
    open_world(EXPORTS("'a.*'"));
    pass(4 * SEC_NS);
    begin_term(1, true);
    pass(2 * SEC_NS);
}

static void
add_sibling(void)
{
    static const struct span bridge = T(MEMBER_CAPABILITY_BRIDGE);
    sibling = rig_peer_join(&rig, US, "ws://us-0:1");
    pass(SEC_NS);
    const struct node_descriptor descriptor = { .key = { .cluster_id = SPAN("us"),
                                                    .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = { &bridge, 1 },
        .advertised_at = rig.now.wall,
        .ttl_ns = 3600 * SEC_NS };
    rig_peer_gossip(&rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
    us()->topics.has_met_sibling = true;
    pass(SEC_NS);
}

/* The node's connection breaks, and it opens another after that time. */
static void
interrupt(uint64_t duration_ns)
{
    rig_disconnect(&rig, node->conn, SPAN("reset"));
    rig_run(&rig);
    rig_pass(&rig, duration_ns);
    node->conn = rig_client_connect(&rig, US);
    rig_peer_status(&rig, node);
    rig_peer_describe(&rig, node);
}

static const struct stream_gap *
gap(void)
{
    return newest_gap(bridge_link_topics(us(), TO_EU));
}

static uint32_t
exported_count(void)
{
    return rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame);
}

static void
send_note(const char *text)
{
    rig_peer_publish(&rig, sibling,
        (struct fabric_publication){ .published = { .topic = SPAN("mpreg.bridge.lapse"),
                                         .publisher = SPAN("us"),
                                         .payload = span_from_text(text) } });
}

/* The last note about a lapse that the sibling has got. Its third character is the answer. */
static char *
last_note(void)
{
    static char text[96];
    text[0] = '\0';
    for (uint32_t i = 0; i < rig.conns[sibling->conn].inbox_count; i++) {
        struct fabric_publication note;
        if (rig_read_publication(&rig, rig.conns[sibling->conn].inbox[i], &note) &&
            span_is(note.published.topic, "mpreg.bridge.lapse")) {
            (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(note.published.payload));
        }
    }
    ck_assert_str_ne(text, "");
    return text;
}

static void
answer(enum lapse_answer word)
{
    char *text = last_note();
    text[2] = (char)('0' + word);
    send_note(text);
}

/* Row 0: the node has published before. */
TEST_LOOP(a_member_that_was_cut_off_leaves_a_gap_with_its_name, 0, 2)
{
    open_exporter();
    if (_i == 0) {
        publish(node);
    }
    const struct wall last = rig.now.wall;
    interrupt(2 * SEC_NS);
    ck_assert_int_eq(gap()->cause, _i == 0 ? GAP_MEMBER_APART : GAP_CUT_OFF);
    ck_assert_str_eq(gap()->members.text, "ws://us-node:1");
    ck_assert_int_le(gap()->from.ns, last.ns);
    ck_assert_int_eq(gap()->until.ns, rig.now.wall.ns);
    ck_assert_uint_eq(bridge_view_topics(us(), TO_EU).gap_count, 1);
    ck_assert_uint_eq(bridge_view_topics(us(), TO_AP).gap_count, 0);
}

/* Row 0: it says GOODBYE. Row 1: it crashes. */
TEST_LOOP(a_member_that_does_not_return_leaves_a_gap_only_by_a_crash, 0, 2)
{
    open_exporter();
    publish(node);
    if (_i == 0) {
        rig_peer_leave(&rig, node);
    } else {
        rig_disconnect(&rig, node->conn, SPAN("reset"));
    }
    rig_pass(&rig, 12 * SEC_NS);
    ck_assert_int_eq(gap()->from.ns != 0, _i == 1);
}

TEST(a_pause_of_the_bridge_is_not_blamed_on_the_member)
{
    open_exporter();
    publish(node);
    rig.now = (struct now){ instant_after(rig.now.mono, 70 * SEC_NS),
        wall_after(rig.now.wall, 70 * SEC_NS) };
    interrupt(SEC_NS);
    ck_assert_int_eq(gap()->cause, GAP_NO_EXPORTER);
}

TEST(the_gap_of_a_silent_member_is_open_until_it_returns)
{
    open_exporter();
    publish(node);
    pass(25 * SEC_NS); /* it answers no echo */
    rig_disconnect(&rig, node->conn, SPAN("timeout"));
    rig_pass(&rig, 12 * SEC_NS);
    ck_assert_int_eq(gap()->cause, GAP_MEMBER_SILENT);
    node->conn = rig_client_connect(&rig, US);
    rig_peer_status(&rig, node);
    rig_peer_describe(&rig, node);
    ck_assert_int_eq(gap()->cause, GAP_MEMBER_APART);
    ck_assert_int_eq(gap()->until.ns, rig.now.wall.ns);
}

TEST(a_new_server_has_a_gap_for_its_cached_routes_once_it_publishes)
{
    open_exporter();
    pass(30 * SEC_NS);
    add_server(SERVER);
    rig_peer_describe(&rig, &server);
    const struct wall met = rig.now.wall;
    pass(2 * SEC_NS);
    ck_assert_int_eq(gap()->from.ns, 0);
    publish(&server);
    pass(SEC_NS);
    ck_assert_str_eq(gap()->members.text, SERVER);
    ck_assert_int_ge(gap()->until.ns, wall_after(met, 30 * SEC_NS).ns);
}

/* Row 1: it stops or crashes within its first minute. */
TEST_LOOP(a_new_server_has_a_gap_even_if_nothing_arrives, 0, 2)
{
    open_exporter();
    pass(30 * SEC_NS);
    const struct wall met = rig.now.wall;
    coverage_note_sending(us(),
        &(struct sending_event){ .node_id = SPAN(SERVER), .is_server = true, .uptime_ns = MS_NS });
    pass(8 * SEC_NS);
    if (_i == 1) {
        coverage_note_sending(us(), &(struct sending_event){ .change = SENDING_BREAKS,
                                        .node_id = SPAN(SERVER),
                                        .is_server = true,
                                        .proved_at = rig.now.mono });
    }
    pass(57 * SEC_NS);
    ck_assert_str_eq(gap()->members.text, SERVER);
    ck_assert_int_le(gap()->from.ns, met.ns);
    ck_assert_int_ge(gap()->until.ns, wall_after(met, 30 * SEC_NS).ns);
}

/* The server sends a STATUS each second, by a clock that is so far ahead of ours. */
static void
run_server(uint32_t seconds, int64_t ahead_s)
{
    char text[512];
    for (uint32_t i = 0; i < seconds; i++) {
        (void)snprintf(text, sizeof(text),
            "{\"role\":\"server\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"" SERVER
            "\",\"cluster_id\":\"us\",\"instance_id\":\"" SERVER "\",\"timestamp\":%" PRId64
            ",\"metrics\":{\"route_metrics\":{}}},\"u\":\"s\"}",
            rig.now.wall.ns / (int64_t)SEC_NS + ahead_s);
        rig_say(&rig, server.conn, span_from_text(text));
        rig_pass(&rig, SEC_NS);
        rig.conns[server.conn].inbox_count = rig.conns[node->conn].inbox_count = 0;
    }
}

#define DAY_S (24 * INT64_C(3600))

static void
open_beside_server(void)
{
    open_exporter();
    add_server(SERVER);
    rig_peer_describe(&rig, &server);
    publish(&server);
    run_server(3, 0);
    ck_assert_int_eq(gap()->from.ns, 0);
}

TEST(a_servers_clock_that_is_hours_ahead_leaves_a_gap_only_for_new_topics)
{
    open_beside_server();
    run_server(30, DAY_S - 3600);
    run_server(30, 0);
    ck_assert_int_eq(gap()->from.ns, 0);
    reload(EXPORTS("'a.**'"));
    ck_assert_int_eq(gap()->cause, GAP_MEMBER_CLOCK);
    ck_assert_uint_ge(wall_between(rig.now.wall, gap()->until) / SEC_NS, DAY_S - 3610);
    ck_assert_str_eq(gap()->members.text, SERVER);
}

/* In row 1 a policy adds topics meanwhile. */
TEST_LOOP(a_server_that_was_cut_off_has_routes_for_the_topics_of_before, 0, 2)
{
    open_exporter();
    pass(32 * SEC_NS);
    struct sending_event event = { .node_id = SPAN(SERVER), .is_server = true };
    coverage_note_sending(us(), &event);
    pass(65 * SEC_NS);
    event.change = SENDING_BREAKS;
    event.proved_at = rig.now.mono;
    coverage_note_sending(us(), &event);
    pass(SEC_NS);
    if (_i == 1) {
        reload(EXPORTS("'a.**'"));
    }
    pass(100 * SEC_NS);
    event.change = SENDING_BEGINS;
    coverage_note_sending(us(), &event);
    const struct wall returned = rig.now.wall;
    pass(SEC_NS);
    ck_assert_int_eq(gap()->until.ns, wall_after(returned, _i == 0 ? 0 : ROUTE_CACHE_NS).ns);
}

/* Row 0: the server's clock is a day ahead for a moment, and its routes then last a day. Row 1: both clocks are set ahead. */
TEST_LOOP(a_servers_clock_that_hides_our_subscription_leaves_a_gap_for_its_cached_routes, 0, 2)
{
    open_beside_server();
    rig.now.wall = wall_after(rig.now.wall, _i == 1 ? DAY_S * SEC_NS : 0);
    const struct wall stepped = rig.now.wall;
    run_server(2, _i == 0 ? DAY_S : 0);
    run_server(_i == 0 ? 200 : 0, 0);
    ck_assert_int_eq(gap()->cause, GAP_MEMBER_CLOCK);
    ck_assert_int_le(gap()->from.ns, stepped.ns);
    ck_assert_uint_ge(wall_between(stepped, gap()->until) / SEC_NS, _i == 0 ? 202 : 30);
    ck_assert_uint_le(wall_between(stepped, gap()->until) / SEC_NS, _i == 0 ? 235 : 35);
    rig.now.wall.ns -= DAY_S * (int64_t)SEC_NS;
    const struct wall noticed_at = gap()->noticed_at;
    run_server(1, 0);
    ck_assert_int_eq(gap()->noticed_at.ns != noticed_at.ns, _i == 1);
}

/* The node lists the subscription of the bridge at `url`, as a server does. */
static void
list_subscription(const char *url, uint64_t age_s)
{
    char members[160];
    struct catalog_item item = { .key = { .kind = ITEM_TOPIC, .node_id = span_from_text(url) },
        .cluster_id = SPAN("us"),
        .advertised_at = { rig.now.wall.ns - (int64_t)(age_s * SEC_NS) },
        .ttl_ns = MEMBER_EXPORTS_TTL_NS };
    (void)snprintf(members, sizeof(members),
        "{\"subscription_id\":\"mpreg-bridge:%s/exports\",\"patterns\":[\"#\"]}", url);
    buf_reset(&rig.wire.out);
    item_encode(&rig.wire.out, span_from_text(members), &item);
    item.json = rig_keep(&rig, buf_span(&rig.wire.out));
    rig_peer_gossip(&rig, node, &(struct delta){ .items = &item, .item_count = 1 });
}

TEST_LOOP(a_bridge_that_only_servers_still_list_is_no_sibling, 0, 2)
{
    open_exporter();
    list_subscription("ws://us-0:1", _i == 0 ? 100 : 130);
    ck_assert_int_eq(us()->topics.has_met_sibling, _i == 0);
}

/* Our last subscription is an hour old. The server is older (row 0), or has just started and learned it from another. */
TEST_LOOP(a_server_has_routes_to_a_returning_bridge_unless_it_is_new, 0, 2)
{
    open_exporter();
    list_subscription("ws://us-1:1", 3600);
    coverage_note_sending(us(), &(struct sending_event){ .node_id = SPAN(SERVER),
                                    .is_server = true,
                                    .uptime_ns = (_i == 0 ? 7200 : 20) * SEC_NS });
    ck_assert_uint_eq(
        instant_between(rig.now.mono, coverage_start(us())), _i == 0 ? 0 : ROUTE_CACHE_NS);
}

static const struct {
    const char *name;
    const char *policy;
    bool has_partner;
    bool has_gap;
} newcomers[] = {
    { "in a new installation", EXPORTS("'a.*'"), .has_gap = false },
    { "beside a partner", EXPORTS("'a.*'"), .has_partner = true, .has_gap = true },
    { "with keep",
        "topics: {export: {rules: [{id: all, keep: {for: 1h}, match: {topic: a.x}, "
        "action: accept}]}}\n",
        .has_gap = true },
};

TEST_LOOP(a_new_server_has_a_gap_unless_the_installation_is_new, 0, COUNT_OF(newcomers))
{
    rig.has_stores = true;
    open_world(newcomers[_i].policy);
    pass(10 * SEC_NS);
    if (newcomers[_i].has_partner) {
        begin_term(1, true);
    }
    coverage_note_sending(us(),
        &(struct sending_event){ .node_id = SPAN(SERVER), .is_server = true, .uptime_ns = MS_NS });
    pass(2 * SEC_NS);
    begin_term(1, true);
    coverage_note_publication(
        us(), &(struct publication){ .source = coverage_source_id(us(), SPAN(SERVER)) });
    pass(2 * SEC_NS);
    ck_assert_msg(
        (gap()->cause == GAP_MEMBER_DOWN) == newcomers[_i].has_gap, "%s", newcomers[_i].name);
}

static const struct {
    const char *policy;
    bool has_gap;
} edits[] = { { EXPORTS("a.x"), false }, { EXPORTS("['a.*', b]"), true },
    { EXPORTS("'a.**'"), true } };

TEST_LOOP(topics_that_a_policy_adds_have_a_gap_beside_servers, 0, COUNT_OF(edits))
{
    open_exporter();
    add_server(SERVER);
    reload(edits[_i].policy);
    ck_assert_int_eq(gap()->cause == GAP_NEW_TOPICS, edits[_i].has_gap);
}

/* The sibling has sent the oldest publication of our log in that term. */
static void
confirm_oldest(uint64_t term)
{
    const struct stream_entry *entry = LIST_FIRST(
        struct stream_entry, &bridge_link_topics(us(), TO_EU)->streams.log.entries, in_log);
    const struct link_position position = { entry->publication->source, LINK_ALL_STREAMS,
        entry->digest, entry->publication->stamp };
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
            .checkpoint = { .epoch = term,
                .term = term,
                .revision = 2,
                .state = LINK_TERM_OPEN,
                .positions = &position,
                .position_count = 1 } });
}

static const struct {
    enum lapse_answer answer;
    bool partner_changes;
    enum gap_cause cause; /* GAP_NO_EXPORTER: there is no gap */
} lapses[] = {
    { ANSWER_HAS_IT, true, GAP_NO_EXPORTER },
    { ANSWER_NONE, true, GAP_NO_EXPORTER },
    { ANSWER_HAS_IT, false, GAP_BESIDE_SIBLING },
    { ANSWER_LACKS_IT_TOO, false, GAP_MEMBER_APART },
    { ANSWER_NONE, false, GAP_MEMBER_APART },
};

TEST_LOOP(nothing_passes_a_lapse_until_a_sibling_sends_or_a_gap_is_reported, 0, COUNT_OF(lapses))
{
    open_exporter();
    add_sibling();
    interrupt(0);
    publish(node);
    ck_assert_uint_eq(exported_count(), 0);
    if (lapses[_i].answer == ANSWER_NONE) {
        pass(3 * SEC_NS);
    } else {
        answer(lapses[_i].answer);
    }
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert_int_eq(frame.interest.degraded, lapses[_i].answer != ANSWER_LACKS_IT_TOO);
    if (lapses[_i].partner_changes) {
        begin_term(2, false);
        confirm_oldest(2);
    }
    pass(5 * SEC_NS);
    ck_assert_int_eq(gap()->from.ns == 0, lapses[_i].partner_changes);
    ck_assert_int_eq(gap()->cause, lapses[_i].cause);
    ck_assert_uint_eq(exported_count(), !lapses[_i].partner_changes);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert(!frame.interest.degraded);
}

/* Row 0: the sibling gets what the server does not send to this bridge yet. */
TEST_LOOP(a_new_bridge_cannot_take_over_before_its_sibling_has_answered, 0, 2)
{
    open_exporter();
    add_sibling();
    publish(node);
    confirm_oldest(2);
    coverage_note_sending(
        us(), &(struct sending_event){ .node_id = SPAN(SERVER), .is_server = true });
    ck_assert_uint_gt(bridge_topics_unready_ns(us(), rig.now.mono), 0);
    pass(SEC_NS);
    answer(_i == 0 ? ANSWER_HAS_IT : ANSWER_LACKS_IT_TOO);
    pass(SEC_NS);
    ck_assert_int_eq(bridge_topics_unready_ns(us(), rig.now.mono) > 0, _i == 0);
    pass(ROUTE_CACHE_NS);
    ck_assert_uint_eq(bridge_topics_unready_ns(us(), rig.now.mono), 0);
}

/* The link returns with the checkpoint of a sibling's old term, open (row 0) or closed, or with that of our own next term. */
TEST_LOOP(a_checkpoint_after_an_outage_does_not_show_that_a_sibling_has_sent_a_lapse, 0, 3)
{
    open_exporter();
    add_sibling();
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){
            .imports = true, .knows_subscribers = true, .patterns = LIST(T("#")) });
    interrupt(0);
    answer(ANSWER_HAS_IT);
    if (_i == 0) {
        publish(node);
    }
    pass(5 * SEC_NS);
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
            .checkpoint = { .epoch = 2,
                .term = _i == 2 ? 3 : 2,
                .revision = _i == 2 ? 1 : 9,
                .state = _i == 1 ? LINK_TERM_CLOSED : LINK_TERM_OPEN } });
    begin_term(3, true);
    pass(5 * SEC_NS);
    ck_assert_int_eq(gap()->cause, GAP_BESIDE_SIBLING);
}

/* Another exporter's only checkpoint comes at the beginning (row 0) or at the end of the publication's wait. */
TEST_LOOP(a_publication_that_expires_at_the_edge_of_an_outage_is_counted, 0, 2)
{
    open_exporter();
    add_sibling();
    begin_term(2, false);
    publish(node);
    pass((_i == 0 ? 1 : 31) * SEC_NS);
    begin_term(3, false);
    pass((_i == 0 ? 35 : 5) * SEC_NS);
    ck_assert_uint_eq(bridge_link_topics(us(), TO_EU)->streams.books.results[TOPIC_UNCERTAIN], 1);
}

/* Row 1: there is a sibling. */
TEST_LOOP(a_disabled_link_awaits_a_siblings_word_on_what_was_under_way, 0, 2)
{
    open_exporter();
    if (_i == 1) {
        add_sibling();
    }
    publish(node);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, 3 * SEC_NS);
    ck_assert_int_eq((int)bridge_link_topics(us(), TO_EU)->streams.books.waiting, _i);
    rig_pass(&rig, 31 * SEC_NS);
    ck_assert_uint_eq(bridge_link_topics(us(), TO_EU)->streams.books.results[TOPIC_UNCERTAIN], 1);
}

/* A sibling's term is open and falls silent in row 0. In row 1, no exporter serves, and the bridge stops. */
TEST_LOOP(a_disabled_link_reports_no_fault_of_its_own, 0, 2)
{
    open_exporter();
    add_sibling();
    const struct link_streams *streams = &bridge_link_topics(us(), TO_EU)->streams;
    begin_term(2, _i == 1);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, SEC_NS);
    publish(node);
    if (_i == 0) {
        for (uint32_t i = 0; i < 34; i++) {
            rig_peer_status(&rig, sibling);
            rig_pass(&rig, SEC_NS);
        }
    } else {
        topics_exit(us(), INSTANT_NEVER);
    }
    ck_assert_uint_eq(streams->books.results[TOPIC_LINK_DOWN], 1);
    ck_assert_uint_eq(streams->abandoned, 0);
}

/* No exporter serves. In row 0 it stays so. In row 1 the link is enabled and a sibling serves, and in row 2 this bridge. */
TEST_LOOP(a_disabled_link_counts_a_loss_only_if_no_sibling_sends_in_time, 0, 3)
{
    open_exporter();
    add_sibling();
    const struct stream_books *books = &bridge_link_topics(us(), TO_EU)->streams.books;
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(&rig, 12 * SEC_NS);
    publish(node);
    ck_assert_uint_eq(books->waiting, 1);
    if (_i == 0) {
        rig_pass(&rig, 34 * SEC_NS);
    } else {
        ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_ENABLE), LINK_VERB_TAKEN);
        rig_pass(&rig, SEC_NS);
        far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-1");
        for (uint64_t revision = 1; revision <= 34; revision++) {
            rig_far_send(&rig, far[TO_EU],
                &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
                    .checkpoint = {
                        .epoch = 2, .term = 2, .revision = revision, .state = LINK_TERM_OPEN } });
            if (revision == 1) {
                begin_term(2, _i == 2);
            }
            pass(SEC_NS);
        }
        ck_assert_uint_eq(exported_count(), 0);
        ck_assert_uint_eq(
            bridge_link_topics(us(), TO_EU)->checkpoints[POLICY_EXPORT]->is.revision, 34);
        ck_assert_uint_eq(bridge_link_topics(us(), TO_EU)->streams.served_term, _i == 2 ? 2 : 1);
    }
    ck_assert_uint_eq(books->results[_i == 1 ? TOPIC_NOT_CARRIER : TOPIC_LINK_DOWN], 1);
}

/* The bridge's own question comes back as that of a sibling. In row 1, the node has published since, and in row 0 replied to the sibling. */
TEST_LOOP(a_lapse_without_publications_costs_nothing, 0, 2)
{
    char question[96];
    open_exporter();
    add_sibling();
    publish(node);
    interrupt(0);
    memcpy(question, last_note(), sizeof(question));
    answer(ANSWER_WAS_QUIET);
    if (_i == 1) {
        publish(node);
    } else {
        rig_peer_publish(&rig, node,
            (struct fabric_publication){
                .published = { .topic = SPAN("reply.mpreg-bridge.1.2") } });
    }
    ck_assert_uint_eq(exported_count(), _i == 0 ? 1 : 2);
    pass(4 * SEC_NS);
    ck_assert_int_eq(gap()->from.ns, 0);
    memset(&question[37], '0', 16); /* its age, so that it follows our own lapse */
    send_note(question);
    ck_assert_int_eq(last_note()[2] - '0', _i == 0 ? ANSWER_WAS_QUIET : ANSWER_HAS_IT);
}

/* Row 0: the member has published before it met the sibling, so it has a cached route without it. */
TEST_LOOP(a_drain_waits_until_the_servers_send_to_a_new_sibling, 0, 2)
{
    char question[96];
    open_exporter();
    if (_i == 0) {
        publish(node);
    }
    add_sibling();
    (void)snprintf(question, sizeof(question),
        "\"00%02x%016" PRIx64 "%032x%016" PRIx64 "0000000000000000\"", (unsigned)LAPSE_OF_START,
        coverage_source_id(us(), node->url), 0u, (uint64_t)(20 * SEC_NS));
    send_note(question);
    ck_assert_int_eq(last_note()[2] - '0', _i == 0 ? ANSWER_HAS_IT : ANSWER_LACKS_IT_TOO);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    pass(19 * SEC_NS);
    publish(node);
    ck_assert_uint_eq(exported_count(), _i == 0 ? 2 : 0);
    pass(10 * SEC_NS);
    ck_assert(rig.conns[far[TO_EU]].closed[0] || rig.conns[far[TO_EU]].closed[1]);
}

/* Row 0: the node has a subscriber. */
TEST_LOOP(a_carrier_reports_subscribers_that_were_cut_off, 0, 2)
{
    open_world("topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n");
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
    if (_i == 0) {
        rig_peer_subscribe(&rig, node, "x", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    }
    pass(15 * SEC_NS); /* it answers no echo */
    interrupt(0);
    ck_assert_int_eq(gap()->cause == GAP_SUBSCRIBERS_APART, _i == 0);
}

/*
 * The sibling falls silent while the link does not work. Then the partner has the checkpoints of that sibling's term. In row 1 they
 * cease. In row 2 the sibling has not fallen silent, and so its claim would be known.
 */
TEST_LOOP(a_bridge_that_was_cut_off_waits_for_the_sibling_that_has_replaced_it, 0, 3)
{
    static const uint64_t waits_s[] = { 15, 8, 1 };
    open_world("topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n");
    add_sibling();
    for (uint32_t i = 0; i < 20; i++) {
        rig.peer_count -= _i != 2; /* pass() sends no STATUS for the sibling */
        pass(SEC_NS);
        rig.peer_count += _i != 2;
    }
    uint64_t waited_s = 0;
    while (bridge_link_topics(us(), TO_EU)->carrier->session == NULL && waited_s < 30) {
        rig_far_send(&rig, far[TO_EU],
            &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
                .checkpoint = { .is_of_exports = true,
                    .epoch = 2,
                    .term = 7,
                    .revision = _i == 1 ? 1 : 1 + waited_s,
                    .state = LINK_TERM_OPEN } });
        rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = true });
        pass(SEC_NS);
        waited_s++;
    }
    ck_assert_uint_ge(waited_s, waits_s[_i]);
    ck_assert_uint_le(waited_s, waits_s[_i] + 1);
}

static void
report(int64_t from, enum gap_cause cause, const char *member)
{
    struct stream_gap added = { .from.ns = from, .until.ns = from + 5, .cause = cause };
    (void)snprintf(added.members.text, sizeof(added.members.text), "%s", member);
    gap_list_report(us(), bridge_link(us(), TO_EU), added);
}

TEST(gaps_that_overlap_are_joined_and_minor_ones_displace_no_other)
{
    open_exporter();
    report(1, GAP_MEMBER_APART, "ws://a:10");
    report(2, GAP_CUT_OFF, "ws://a:1");
    report(3, GAP_CUT_OFF, "ws://a:1");
    for (int64_t i = 1; i < 20; i++) {
        report(10 * i, GAP_CUT_OFF, "ws://b:1");
    }
    const struct stream_gap *oldest = &bridge_view_topics(us(), TO_EU).gaps[GAPS_MAX - 1];
    ck_assert(oldest->from.ns == 1 && oldest->until.ns == 8 && oldest->cause == GAP_MEMBER_APART);
    ck_assert_str_eq(oldest->members.text, "ws://a:10, ws://a:1");
    for (int i = 0; i < 30; i++) {
        report(190, GAP_CUT_OFF, (const char[]){ 'w', 's', ':', '/', '/', (char)('A' + i), '\0' });
    }
    ck_assert_str_eq(strchr(gap()->members.text, '.'), "...");
}
