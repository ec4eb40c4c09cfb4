/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_ways.c - one bridge as the receiver of an origin with two ways, as an exporter on standby, and as a hub. */
#include "bridge/topics/origins/way_views.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

#define RULE(more) "{rules: [{id: all, match: {topic: 'a.*'}, action: accept" more "}]}"
#define IMPORTS    "topics: {import: " RULE("") "}\n"
#define EXPORTS    "topics: {export: " RULE("") "}\n"
#define HUB        "topics: {import: " RULE("") ", export: " RULE(", transit: true") "}\n"

static uint32_t answered; /* messages of the node's inbox */
static uint64_t revision; /* of the far bridges' checkpoints */

static void
answer_echoes(void)
{
    for (; answered < rig.conns[node->conn].inbox_count; answered++) {
        struct decoded decoded;
        ck_assert_int_eq(wire_scan(&rig.wire, rig.conns[node->conn].inbox[answered]), MESSAGE_OK);
        ck_assert_int_eq(wire_decode(&rig.wire, rig.now.wall, &decoded), MESSAGE_OK);
        if (rig.wire.envelope.kind == ENVELOPE_FABRIC && decoded.fabric.kind == FABRIC_REQUEST &&
            span_is(decoded.fabric.request.command, "echos")) {
            rig_peer_answer(&rig, node, &decoded.fabric.request, true, SPAN("[]"));
        }
    }
}

static void
wait_ms(uint64_t count)
{
    for (uint64_t passed = 0; passed < count; passed += 500) {
        pass(500 * MS_NS);
        answer_echoes();
    }
}

static void
open_ways(const char *policy)
{
    answered = 0;
    revision = 0;
    open_world(policy);
    pass(2 * SEC_NS);
}

static uint64_t
count_of(uint32_t link, enum policy_direction direction, enum topic_result result)
{
    return bridge_session_topics(us(), link)->counters[direction].results[result];
}

/* ---- The receiver ---- */

/* NULL withdraws the way. */
static void
announce(uint32_t link, const char *origin)
{
    const struct span name = span_from_text(origin == NULL ? "" : origin);
    buf_reset(&rig.wire.out);
    if (origin != NULL) {
        link_way_encode(&rig.wire.out, &(struct link_way){ .path = { &name, 1 }, .hops_left = 4 });
    }
    rig_far_send(&rig, far[link],
        &(struct link_frame){
            .type = LINK_FRAME_WAYS, .ways = rig_keep(&rig, buf_span(&rig.wire.out)) });
}

static struct link_origin
listed(uint32_t link, const char *origin)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[link], LINK_FRAME_CHECKPOINT, &frame), 0);
    return link_origins_find(frame.checkpoint.origins, link_origin_id(span_from_text(origin)));
}

static void
become_carrier(void)
{
    rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.*")), NO_TEXTS);
    for (uint32_t link = 0; link < LINK_COUNT; link++) {
        rig_far_interest(&rig, far[link], (struct link_interest){ .exports = true });
    }
    wait_ms(500);
}

/* af is taken through eu, and ap is on standby. */
static void
open_two_ways(const char *policy)
{
    open_ways(policy);
    become_carrier();
    announce(TO_EU, "af");
    wait_ms(500);
    announce(TO_AP, "af");
    wait_ms(1500);
    ck_assert_int_eq(listed(TO_EU, "af").use, LINK_ORIGIN_TAKEN);
    ck_assert_int_eq(listed(TO_AP, "af").use, LINK_ORIGIN_STANDBY);
}

/* Each digit is the payload of a publication of af, which was born so many tenths of a second after `start_ms`. */
static void
import(uint32_t link, const char *digits, uint64_t start_ms)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[link], LINK_FRAME_INTEREST, &frame), 0);
    uint64_t term = frame.interest.term;
    for (const char *digit = digits; *digit != '\0'; digit++) {
        uint64_t stamp = (start_ms + 100 * (uint64_t)(*digit - '0')) * MS_NS;
        rig_far_publish(&rig, far[link],
            (struct link_publish){ .term = term,
                .topic = SPAN("a.x"),
                .payload = span_from(digit, 1),
                .path = LIST(T("af")),
                .hops_left = 4,
                .birth = { 7, stamp },
                .position = { .source = 1, .stamp = stamp } });
    }
}

static const char *
delivered(void)
{
    static char digits[64];
    size_t count = 0;
    for (uint32_t i = 0; i < rig.conns[node->conn].inbox_count; i++) {
        struct fabric_publication publication;
        if (rig_read_publication(&rig, rig.conns[node->conn].inbox[i], &publication)) {
            digits[count++] = (char)publication.published.payload.data[0];
        }
    }
    digits[count] = '\0';
    return digits;
}

TEST_LOOP(a_new_way_continues_after_the_last_publication_of_the_former, 0, 5)
{
    static const struct {
        const char *name;
        const char *held;
        uint64_t start_ms;
        const char *delivered;
        uint64_t uncertain;
    } rows[] = {
        { "the same stamps", "12345", 5000, "12345", 0 },
        { "a sibling of the origin whose clock is ahead", "12345", 5500, "12345", 0 },
        { "one whose clock is behind", "12345", 4500, "12345", 0 },
        { "a way that lacks the last one", "1245", 5000, "123", 2 },
        { "a way that begins much later", "45", 9000, "12345", 0 },
    };
    open_two_ways(IMPORTS);
    import(TO_EU, "123", 5000);
    announce(TO_EU, NULL);
    wait_ms(3000);
    ck_assert_int_eq(listed(TO_EU, "af").use, LINK_ORIGIN_STANDBY);
    ck_assert_int_eq(listed(TO_AP, "af").use, LINK_ORIGIN_TAKEN);
    ck_assert_uint_eq(listed(TO_AP, "af").stamp, 5300 * MS_NS);
    import(TO_AP, rows[_i].held, rows[_i].start_ms);
    wait_ms(5000);
    ck_assert_msg(
        strcmp(delivered(), rows[_i].delivered) == 0, "%s: %s", rows[_i].name, delivered());
    ck_assert_uint_eq(count_of(TO_AP, POLICY_IMPORT, TOPIC_UNCERTAIN), rows[_i].uncertain);
}

TEST(a_way_on_standby_delivers_nothing)
{
    open_two_ways(IMPORTS);
    import(TO_AP, "1", 5000);
    ck_assert_str_eq(delivered(), "");
    ck_assert_uint_eq(count_of(TO_AP, POLICY_IMPORT, TOPIC_NOT_CARRIER), 1);
}

TEST(after_an_outage_of_both_ways_the_former_has_time_to_return)
{
    open_two_ways(IMPORTS);
    announce(TO_EU, NULL);
    announce(TO_AP, NULL);
    wait_ms(10000);
    announce(TO_AP, "af");
    wait_ms(1000);
    announce(TO_EU, "af");
    wait_ms(3000);
    ck_assert_int_eq(listed(TO_EU, "af").use, LINK_ORIGIN_TAKEN);
}

TEST(keep_pins_the_way)
{
    open_two_ways("topics: {import: " RULE(", keep: {for: 1h}") "}\n");
    announce(TO_EU, NULL);
    wait_ms(8000);
    ck_assert_int_eq(listed(TO_EU, "af").use, LINK_ORIGIN_TAKEN);
    ck_assert_uint_eq(listed(TO_AP, "af").distance, LINK_DISTANCE_NONE);
    struct way_view view;
    uint32_t cursor = 0;
    ck_assert(bridge_next_way(us(), TO_AP, &cursor, &view) && view.state == WAY_BARRED);
}

TEST(a_hub_with_keep_does_not_displace_a_direct_link)
{
    open_ways("topics: {import: {rules: [{id: kept, match: {path: {includes: [ap]}}, keep: {for: "
              "1h}, action: accept}, "
              "{id: all, action: accept}]}}\n");
    become_carrier();
    announce(TO_AP, "eu");
    wait_ms(8000);
    ck_assert_int_ne(listed(TO_EU, "eu").use, LINK_ORIGIN_STANDBY);
    ck_assert_int_eq(listed(TO_AP, "eu").use, LINK_ORIGIN_STANDBY);
}

TEST(a_rule_that_rejects_a_path_excludes_its_way)
{
    open_ways("topics: {import: {rules: [{id: no, match: {path: {includes: [eu]}}, action: "
              "reject}, {id: all, action: accept}]}}\n");
    become_carrier();
    announce(TO_EU, "af");
    wait_ms(500);
    announce(TO_AP, "af");
    wait_ms(3000);
    ck_assert_int_eq(listed(TO_AP, "af").use, LINK_ORIGIN_TAKEN);
}

TEST(a_way_whose_rule_lacks_the_origin_header_brings_no_forged_one)
{
    struct fabric_publication publication = { .published.headers = SPAN_NONE };
    open_two_ways("topics: {import: {rules: [{id: marked, match: {path: {includes: [ap]}}, "
                  "origin_header: from, action: accept}, "
                  "{id: all, action: accept}]}}\n");
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = frame.interest.term,
            .topic = SPAN("a.x"),
            .headers = SPAN("{\"from\":\"forged\"}"),
            .path = LIST(T("af")),
            .hops_left = 4 });
    ck_assert(rig_read_publication(
        &rig, rig.conns[node->conn].inbox[rig.conns[node->conn].inbox_count - 1], &publication));
    ck_assert(span_is(publication.published.headers, "{\"from\":\"af\"}"));
}

TEST(a_sample_without_a_mark_names_a_missing_topic)
{
    open_two_ways(IMPORTS);
    wait_ms(31000);
    import(TO_EU, "1", 5000);
    for (uint64_t key = 7; key <= 9; key++) {
        const char *const topics[] = { "a.x", "a.y", "b.denied" };
        const struct link_sample sample = { span_from_text(topics[key - 7]), LIST(T("af")),
            { key, SEC_NS } };
        rig_far_send(
            &rig, far[TO_AP], &(struct link_frame){ .type = LINK_FRAME_SAMPLE, .sample = sample });
    }
    const struct origin *origin = LIST_FIRST(struct origin, bridge_origins(us()), in_all);
    const struct missing_topic *missing =
        LIST_FIRST(struct missing_topic, &origin->missing, in_origin);
    ck_assert_uint_eq(origin->missing_count, 1);
    ck_assert(span_is(missing->topic, "a.y") && span_is(missing->partner, "ap"));
}

/* ---- The exporter and the hub ---- */

/* The far bridge of the link carries, wants a.#, and lists one origin. */
static void
tell_use(uint32_t link, const char *origin, enum link_origin_use use, uint64_t stamp)
{
    buf_reset(&rig.wire.out);
    link_origin_encode(&rig.wire.out,
        (struct link_origin){ link_origin_id(span_from_text(origin)), use, 0, stamp });
    const struct link_checkpoint checkpoint = { .epoch = 1,
        .term = 5,
        .revision = ++revision,
        .break_term = 5,
        .origins = rig_keep(&rig, buf_span(&rig.wire.out)) };
    rig_far_send(&rig, far[link],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = checkpoint });
    rig_far_interest(&rig, far[link],
        (struct link_interest){
            .term = 5, .imports = true, .knows_subscribers = true, .patterns = LIST(T("a.#")) });
}

/* Returns its stamp. */
static uint64_t
publish(const char *digit)
{
    rig_peer_publish(&rig, node,
        (struct fabric_publication){
            .published = { .topic = SPAN("a.x"), .payload = span_from(digit, 1) } });
    return us()->topics.stamp;
}

static const char *
exported(uint32_t link)
{
    static char digits[64];
    size_t count = 0;
    for (uint32_t i = 0; i < rig.conns[far[link]].inbox_count; i++) {
        ck_assert_int_eq(
            link_decode(rig.conns[far[link]].inbox[i], &rig.wire.arena, &frame), LINK_OK);
        if (frame.type == LINK_FRAME_PUBLISH) {
            digits[count++] = (char)frame.publish.payload.data[0];
        }
    }
    digits[count] = '\0';
    return digits;
}

TEST_LOOP(a_standby_sends_what_follows_the_former_way_or_reports_a_gap, 0, 4)
{
    static const struct {
        uint32_t former_end; /* the publication; 0: unknown */
        const char *exported;
        bool has_gap;
    } rows[] = { { 0, "345", false }, { 1, "345", true }, { 2, "345", false }, { 4, "45", false } };
    static const uint64_t pauses_s[] = { 4, 12, 12, 8, 2 };
    uint64_t stamps[6] = { 0 };
    open_ways(EXPORTS);
    tell_use(TO_EU, "us", LINK_ORIGIN_STANDBY, 0);
    for (uint32_t i = 1; i <= 5; i++) {
        stamps[i] = publish(&"012345"[i]);
        wait_ms(1000 * pauses_s[i - 1]);
    }
    ck_assert_str_eq(exported(TO_EU), "");
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_SAMPLE, &frame), 1);
    tell_use(TO_EU, "us", LINK_ORIGIN_TAKEN, stamps[rows[_i].former_end]);
    ck_assert_str_eq(exported(TO_EU), rows[_i].exported);
    const struct stream_gap *gap = newest_gap(bridge_link_topics(us(), TO_EU));
    ck_assert_int_eq(gap->from.ns != 0 && gap->cause == GAP_NEW_WAY, rows[_i].has_gap);
}

TEST(a_standby_is_charged_to_the_rate_when_it_holds)
{
    open_ways("topics: {export: " RULE(", limits: {rate: 1/s, burst: 1}") "}\n");
    tell_use(TO_EU, "us", LINK_ORIGIN_STANDBY, 0);
    for (const char *digit = "123"; *digit != '\0'; digit++) {
        (void)publish(digit);
        wait_ms(1500);
    }
    tell_use(TO_EU, "us", LINK_ORIGIN_TAKEN, 0);
    ck_assert_str_eq(exported(TO_EU), "123");
}

TEST(what_a_standby_could_not_hold_is_a_gap)
{
    open_ways("topics: {export: " RULE(", limits: {rate: 1/s, burst: 1}") "}\n");
    tell_use(TO_EU, "us", LINK_ORIGIN_STANDBY, 0);
    uint64_t former_end = publish("1");
    (void)publish("2");
    tell_use(TO_EU, "us", LINK_ORIGIN_TAKEN, former_end);
    ck_assert_int_eq(newest_gap(bridge_link_topics(us(), TO_EU))->from.ns, (int64_t)former_end);
}

TEST_LOOP(a_hub_passes_on_only_what_its_way_allows, 0, 5)
{
    static const struct span af = T("af");
    static const struct span ap = T("ap");
    const struct {
        const char *name;
        struct link_way way;
        const char *exported;
    } rows[] = {
        { "a plain way", { .path = { &af, 1 }, .hops_left = 4 }, "1" },
        { "the last hop", { .path = { &af, 1 }, .hops_left = 1 }, "" },
        { "a blocked receiver", { { &af, 1 }, { &ap, 1 }, 4 }, "" },
        { "a receiver on the path", { .path = LIST(T("af"), T("ap")), .hops_left = 3 }, "" },
        { "a loop", { .path = LIST(T("af"), T("us")), .hops_left = 3 }, "" },
    };
    open_ways(HUB);
    rig_far_interest(
        &rig, far[TO_EU], (struct link_interest){ .exports = true, .knows_subscribers = true });
    announce(TO_EU, "af");
    tell_use(TO_AP, "af", LINK_ORIGIN_TAKEN, 0);
    wait_ms(1500);
    ck_assert_uint_eq(listed(TO_EU, "af").distance, 1);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    ck_assert_uint_eq(frame.interest.patterns.count, 1);
    rig_far_publish(&rig, far[TO_EU],
        (struct link_publish){ .term = frame.interest.term,
            .topic = SPAN("a.x"),
            .path = rows[_i].way.path,
            .avoid = rows[_i].way.avoid,
            .hops_left = rows[_i].way.hops_left });
    ck_assert_msg(strcmp(exported(TO_AP), rows[_i].exported) == 0, "%s", rows[_i].name);
    ck_assert_str_eq(exported(TO_EU), "");
    ck_assert_str_eq(delivered(), "");
}

/* ---- The end of a block ---- */

static bool is_af_blocked;

static bool
blocks_af(const void *owner, struct span federation)
{
    (void)owner;
    return is_af_blocked && span_is(federation, "af");
}

static uint32_t
list_af(const void *owner, struct span *items, uint32_t capacity)
{
    (void)owner;
    ck_assert_uint_gt(capacity, 0);
    items[0] = SPAN("af");
    return is_af_blocked;
}

/* Each change gets much less time than TOPICS_REVIEW_NS, so the periodic review cannot announce them all. */
TEST(an_origin_announces_each_change_of_its_blocks_at_once)
{
    is_af_blocked = false;
    open_ways(EXPORTS);
    bridge_use_block_list(us(), (struct block_list){ .has = blocks_af, .list = list_af });
    for (uint32_t i = 0; i < 4; i++) {
        is_af_blocked = !is_af_blocked;
        bridge_note_blocks(us());
        rig_pass(&rig, MS_NS);
        ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_WAYS, &frame), 0);
        ck_assert_int_eq(frame.ways.size > 0, is_af_blocked);
    }
}

/* The receiver's checkpoint lists the origin throughout, so no frame of that partner starts a review. */
TEST(a_hub_asks_again_at_once_when_the_origin_unblocks_a_receiver)
{
    static const struct span af = T("af");
    static const struct span ap = T("ap");
    open_ways(HUB);
    rig_far_interest(
        &rig, far[TO_EU], (struct link_interest){ .exports = true, .knows_subscribers = true });
    announce(TO_EU, "af");
    tell_use(TO_AP, "af", LINK_ORIGIN_TAKEN, 0);
    for (uint32_t i = 0; i < 2; i++) {
        buf_reset(&rig.wire.out);
        link_way_encode(&rig.wire.out, &(struct link_way){ { &af, 1 }, { &ap, 1 }, 4 });
        rig_far_send(&rig, far[TO_EU],
            &(struct link_frame){
                .type = LINK_FRAME_WAYS, .ways = rig_keep(&rig, buf_span(&rig.wire.out)) });
        wait_ms(2500);
        ck_assert_uint_eq(listed(TO_EU, "af").distance, LINK_DISTANCE_NONE);
        announce(TO_EU, "af");
        rig_pass(&rig, 10 * MS_NS);
        ck_assert_uint_eq(listed(TO_EU, "af").distance, 1);
    }
}
