/* SPDX-License-Identifier: Apache-2.0 */
/* test_items.c - topics, queues, services and caches: ours and others', told, kept fresh, taken back. */
#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define A "ws://a:1"
#define B "ws://b:1"
#define X "ws://x:1"

static struct rig rig;
static struct conn_id a;
static struct conn_id b;

static void
start(void)
{
    rig_init(&rig);
    rig_start(&rig);
    a = rig_peer_in(&rig, A);
    b = rig_peer_in(&rig, B);
    rig_forget(&rig);
}

static void
stop(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(start, stop)

static const char *
life(const char *node, const char *cluster, int64_t offset_ns)
{
    return rig_text(&rig,
        "\"node_id\":\"%s\",\"cluster_id\":\"%s\",\"advertised_at\":%s,\"ttl_seconds\":120", node,
        cluster, rig_seconds(&rig, offset_ns));
}

static const char *
topic(const char *id, const char *node, int64_t offset_ns)
{
    return rig_text(&rig, "\"topics\":[{\"subscription_id\":\"%s\",\"patterns\":[\"x.#\"],%s}]", id,
        life(node, RIG_CLUSTER, offset_ns));
}

static struct item_key
topic_key(const char *id, const char *node)
{
    return (struct item_key){
        .kind = ITEM_TOPIC, .name = span_from_text(id), .node_id = span_from_text(node)
    };
}

static bool
knows(struct item_key key)
{
    return items_find(member_items(rig.member), &key) != NULL;
}

static enum items_result
subscribe(const char *id)
{
    const char *members = rig_text(&rig, "{\"subscription_id\":\"%s\",\"patterns\":[\"x.#\"]}", id);
    return member_advertise(rig.member, ITEM_TOPIC, span_from_text(members), 0);
}

static void
unsubscribe(const char *id)
{
    const struct item_key key = topic_key(id, "");
    ck_assert_int_eq(member_unadvertise(rig.member, &key), ITEMS_OK);
}

/* Peers that speak now and then, while `delay_ns` passes. */
static void
run(uint64_t delay_ns)
{
    for (uint64_t passed_ns = 0; passed_ns < delay_ns; passed_ns += 10 * SEC_NS) {
        rig_status(&rig, a, A, RIG_CLUSTER, A);
        rig_status(&rig, b, B, RIG_CLUSTER, B);
        rig_run(&rig, 10 * SEC_NS);
    }
}

static const struct kind_case {
    enum item_kind kind;
    const char *members;
    const char *removal; /* as the reference writes it */
    struct item_key key;
} kind_cases[] = {
    { ITEM_TOPIC, "{\"subscription_id\":\"s1\",\"patterns\":[\"a.*\"]}",
        "\"topic_removals\":[\"s1\"]", { .name = { (const uint8_t *)"s1", 2 } } },
    { ITEM_QUEUE, "{\"queue_name\":\"q1\",\"health\":\"degraded\"}",
        "\"queue_removals\":[{\"cluster_id\":\"" RIG_CLUSTER "\",\"node_id\":\"" A
        "\",\"queue_name\":\"q1\"}]",
        { .kind = ITEM_QUEUE, .name = { (const uint8_t *)"q1", 2 } } },
    { ITEM_SERVICE, "{\"name\":\"web\",\"namespace\":\"ns\",\"protocol\":\"tcp\",\"port\":80}",
        "\"service_removals\":[{\"cluster_id\":\"" RIG_CLUSTER "\",\"node_id\":\"" A
        "\",\"namespace\":\"ns\",\"name\":\"web\",\"protocol\":\"tcp\",\"port\":80}]",
        { .kind = ITEM_SERVICE,
            .name = { (const uint8_t *)"web", 3 },
            .namespace = { (const uint8_t *)"ns", 2 },
            .protocol = { (const uint8_t *)"tcp", 3 },
            .port = 80 } },
    { ITEM_CACHE, "{\"role\":\"replica\"}",
        "\"cache_removals\":[{\"cluster_id\":\"" RIG_CLUSTER "\",\"node_id\":\"" A
        "\",\"role\":\"replica\"}]",
        { .kind = ITEM_CACHE, .name = { (const uint8_t *)"replica", 7 } } },
    { ITEM_CACHE_PROFILE, "{\"capacity_mb\":5,\"region\":\"eu\"}",
        "\"cache_profile_removals\":[{\"cluster_id\":\"" RIG_CLUSTER "\",\"node_id\":\"" A "\"}]",
        { .kind = ITEM_CACHE_PROFILE } },
};

TEST_LOOP(each_kind_comes_and_goes, 0, COUNT_OF(kind_cases))
{
    const struct kind_case *c = &kind_cases[_i];
    const struct items *items = member_items(rig.member);
    struct item_key key = c->key;
    key.node_id = SPAN(A);
    /* The member's own life is added behind what the kind has. */
    size_t size = strlen(c->members) - 1;
    rig_gossip(&rig, a, A,
        rig_text(&rig, "\"%s\":[%.*s,%s}]", item_kind_key(c->kind), (int)size, c->members,
            life(A, RIG_CLUSTER, 0)));
    const struct item *item = items_next(items, c->kind, NULL);
    ck_assert_ptr_nonnull(item);
    ck_assert_ptr_eq(item, items_find(items, &key));
    ck_assert_ptr_null(items_next(items, c->kind, item));
    ck_assert_uint_eq(items_count(items, c->kind), 1);
    ck_assert(span_is(item->is.cluster_id, RIG_CLUSTER));
    ck_assert(span_starts_with(item->is.json, span_from(c->members, size)));
    ck_assert_uint_eq(rig_count(&rig, b, c->members + 1), 0);
    ck_assert_uint_eq(rig_count(&rig, b, rig_text(&rig, "%.*s", (int)size, c->members)), 1);
    rig_gossip(&rig, a, A, c->removal);
    ck_assert_uint_eq(items_count(items, c->kind), 0);

    ck_assert_int_eq(
        member_advertise(rig.member, c->kind, span_from_text(c->members), 0), ITEMS_OK);
    rig_forget(&rig);
    rig_flush(&rig);
    ck_assert_uint_eq(rig_count(&rig, CONN_NONE, rig_text(&rig, "%.*s", (int)size, c->members)), 2);
    ck_assert_int_eq(member_unadvertise(rig.member, &c->key), ITEMS_OK);
    ck_assert_int_eq(member_unadvertise(rig.member, &c->key), ITEMS_UNKNOWN);
    rig_flush(&rig);
    const char *ours = c->kind == ITEM_TOPIC ? c->removal : item_kind_removal_key(c->kind);
    ck_assert_uint_ge(rig_count(&rig, CONN_NONE, ours), 2);
}

TEST(who_comes_hears_of_all_of_them)
{
    rig_gossip(&rig, a, A, topic("theirs", A, 0));
    for (uint32_t i = 0; i < 3 * GOSSIP_BATCH_COUNT; i++) {
        ck_assert_int_eq(subscribe(rig_text(&rig, "own%03u.", i)), ITEMS_OK);
    }
    rig_tick(&rig);
    rig_run(&rig, SEC_NS);
    rig_forget(&rig);
    struct conn_id c = rig_peer_in(&rig, X);
    rig_run(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, c, "\"theirs\""), 1);
    for (uint32_t i = 0; i < 3 * GOSSIP_BATCH_COUNT; i++) {
        ck_assert_uint_eq(rig_count(&rig, c, rig_text(&rig, "\"own%03u.\"", i)), 1);
    }
}

TEST(ours_are_kept_fresh_and_mended)
{
    ck_assert_int_eq(subscribe("mine"), ITEMS_OK);
    run(4 * MEMBER_TTL_NS);
    ck_assert(knows(topic_key("mine", RIG_URL)));
    ck_assert_uint_ge(rig_count(&rig, a, "\"mine\""), 4 * MEMBER_TTL_NS / MEMBER_REFRESH_NS);

    /* Whoever tells that it is gone, or otherwise than it is, hears better. */
    static const char *const lies[] = { "\"topic_removals\":[\"mine\"]", NULL,
        "\"node_removals\":[{\"node_id\":\"" RIG_URL "\",\"cluster_id\":\"" RIG_CLUSTER "\"}]" };
    for (size_t i = 0; i < COUNT_OF(lies); i++) {
        rig_run(&rig, SEC_NS);
        rig_forget(&rig);
        rig_gossip(&rig, a, A, lies[i] != NULL ? lies[i] : topic("mine", RIG_URL, SEC_NS));
        rig_tick(&rig);
        ck_assert_msg(rig_count(&rig, b, "\"patterns\":[\"x.#\"],\"node_id\"") == 1, "lie %zu", i);
        ck_assert(knows(topic_key("mine", RIG_URL)));
    }
    rig_begin(&rig);
    member_leave(rig.member);
    rig_perform(&rig);
    ck_assert_uint_eq(rig_count(&rig, b, "\"topic_removals\":[\"mine\"]"), 1);
}

TEST(ours_are_refreshed_in_batches_and_all_withdrawn_before_a_goodbye)
{
    const uint32_t batches = 7; /* more than a step sends */
    for (uint32_t i = 0; i < batches * GOSSIP_BATCH_COUNT; i++) {
        ck_assert_int_eq(subscribe(rig_text(&rig, "own%03u.", i)), ITEMS_OK);
    }
    run(10 * SEC_NS);
    rig_forget(&rig);
    run(MEMBER_REFRESH_NS);
    ck_assert_uint_eq(rig_count(&rig, b, "\"topics\":[{"), batches);
    rig_begin(&rig);
    member_leave(rig.member);
    rig_perform(&rig);
    ck_assert_uint_eq(rig_count(&rig, b, "\"topic_removals\":[\"own"), batches);
}

TEST(nobody_says_more_than_it_may)
{
    static const struct {
        const char *name;
        const char *node;
        const char *cluster;
        bool comes;
    } rows[] = {
        { "itself", A, RIG_CLUSTER, true },
        { "of another node", X, RIG_CLUSTER, true },
        { "of another cluster", X, "c2", false },
        { "of nobody", "", RIG_CLUSTER, false },
        { "in our name", RIG_URL, RIG_CLUSTER, false },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        rig_gossip(&rig, a, A,
            rig_text(&rig, "\"queues\":[{\"queue_name\":\"%s\",%s}]", rows[i].name,
                life(rows[i].node, rows[i].cluster, SEC_NS)));
        const struct item_key key = { .kind = ITEM_QUEUE,
            .name = span_from_text(rows[i].name),
            .node_id = span_from_text(rows[i].node) };
        ck_assert_msg(knows(key) == rows[i].comes, "%s", rows[i].name);
    }
    /* b is connected and says itself what it has; x cannot. */
    rig_gossip(&rig, b, B, topic("b", B, 0));
    rig_gossip(&rig, a, A,
        "\"queue_removals\":[{\"node_id\":\"" X "\",\"queue_name\":\"of another node\"}],"
        "\"topic_removals\":[\"b\"]");
    ck_assert(knows(topic_key("b", B)));
    ck_assert_uint_eq(items_count(member_items(rig.member), ITEM_QUEUE), 1);
    rig_gossip(&rig, b, B, "\"topic_removals\":[\"b\"]");
    ck_assert(!knows(topic_key("b", B)));
    /* What b has taken back does not return by way of a. */
    rig_gossip(&rig, b, B, rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, B, RIG_CLUSTER, 0)));
    rig_gossip(&rig, b, B, topic("b2", B, 0));
    const char *old = rig_text(&rig, "%s", topic("b2", B, 0));
    rig_gossip(&rig, b, B, "\"topic_removals\":[\"b2\"]");
    rig_gossip(&rig, a, A, old);
    ck_assert(!knows(topic_key("b2", B)));
}

/* A server answers a listing, relays gossip and announces removals in any order, and on two connections. */
TEST_LOOP(a_removed_item_returns_only_with_a_newer_advertisement, 0, 4)
{
    static const struct {
        const char *name;
        bool was_known;
        bool is_relayed;
    } rows[] = {
        { "its node repeats it", true, false },
        { "another node relays it", true, true },
        { "the removal overtakes its node's advertisement", false, false },
        { "the removal overtakes a relayed advertisement", false, true },
    };
    const char *old = rig_text(&rig, "%s", topic("s", B, -(int64_t)SEC_NS));
    if (rows[_i].was_known) {
        rig_gossip(&rig, b, B, old);
    }
    rig_gossip(&rig, b, B,
        rig_text(&rig, "\"sent_at\":%s,\"topic_removals\":[\"s\"]", rig_seconds(&rig, 0)));
    rig_gossip(&rig, rows[_i].is_relayed ? a : b, rows[_i].is_relayed ? A : B, old);
    ck_assert_msg(!knows(topic_key("s", B)), "%s", rows[_i].name);
    rig_gossip(&rig, b, B, topic("older", B, -(int64_t)(2 * SEC_NS)));
    rig_gossip(&rig, b, B, topic("s", B, MS_NS));
    ck_assert(knows(topic_key("older", B)) && knows(topic_key("s", B)));
}

TEST(only_the_latest_removals_are_remembered)
{
    for (uint32_t i = 0; i <= TOMBSTONES_MAX; i++) {
        char id[16];
        snprintf(id, sizeof(id), "s%u", i);
        const struct item_key key = topic_key(id, B);
        items_add_tombstone(member_items(rig.member), &key, rig.now.wall);
    }
    const char *kept = rig_text(&rig, "s%u", TOMBSTONES_MAX / 2);
    rig_gossip(&rig, b, B, topic("s0", B, -(int64_t)SEC_NS));
    rig_gossip(&rig, b, B, topic(kept, B, -(int64_t)SEC_NS));
    ck_assert(knows(topic_key("s0", B)) && !knows(topic_key(kept, B)));
}

TEST(a_removal_from_before_a_clock_was_set_back_hides_nothing)
{
    rig_gossip(&rig, b, B, topic("s", B, 60 * SEC_NS));
    rig_gossip(&rig, b, B, "\"topic_removals\":[\"s\"]");
    rig_gossip(&rig, b, B, topic("s", B, 0));
    ck_assert(knows(topic_key("s", B)));
}

TEST(they_go_with_their_node_and_their_time)
{
    rig_gossip(&rig, b, B, topic("b", B, 0));
    rig_gossip(&rig, a, A, topic("x", X, 0));
    rig_gossip(&rig, a, A, rig_text(&rig, "\"nodes\":[%s]", rig_node(&rig, X, RIG_CLUSTER, 0)));
    rig_gossip(&rig, a, A, "\"node_removals\":[{\"node_id\":\"" X "\"}]");
    ck_assert(!knows(topic_key("x", X)));
    rig_gossip(&rig, a, A, topic("x", X, -(int64_t)SEC_NS));
    ck_assert_msg(!knows(topic_key("x", X)), "the dead is raised");
    rig_goodbye(&rig, b, B, RIG_CLUSTER);
    ck_assert(!knows(topic_key("b", B)));
    rig_gossip(&rig, a, A, topic("late", X, SEC_NS));
    ck_assert(knows(topic_key("late", X)));
    rig_run(&rig, 122 * SEC_NS);
    ck_assert(!knows(topic_key("late", X)));
}

TEST(bad_items_of_our_own_change_nothing)
{
    static const struct {
        enum item_kind kind;
        const char *members;
    } rows[] = {
        { ITEM_TOPIC, "{\"subscription_id\":1}" },
        { ITEM_TOPIC, "{\"node_id\":\"twice\"}" },
        { ITEM_QUEUE, "{\"health\":\"fine\"}" },
        { ITEM_QUEUE, "{\"delivery_guarantees\":[\"never\"]}" },
        { ITEM_SERVICE, "{\"port\":\"80\"}" },
        { ITEM_CACHE, "{\"role\":\"king\"}" },
        { ITEM_CACHE_PROFILE, "{\"capacity_mb\":\"5\"}" },
        { ITEM_SERVICE, "{\"metadata\":{\"x\":1e999}}" },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct span members = span_from_text(rows[i].members);
        ck_assert_int_eq(member_advertise(rig.member, rows[i].kind, members, 0), ITEMS_INVALID);
        ck_assert_uint_eq(items_count(member_items(rig.member), rows[i].kind), 0);
    }
    static char large[ITEM_SIZE_MAX + 1];
    memset(large, ' ', sizeof(large));
    large[0] = '{';
    large[sizeof(large) - 1] = '}';
    struct span members = span_from(large, sizeof(large));
    ck_assert_int_eq(member_advertise(rig.member, ITEM_CACHE, members, 0), ITEMS_INVALID);
    memcpy(large, "{\"role\":\"sync\"", 14);
    ck_assert_int_eq(member_advertise(rig.member, ITEM_CACHE, members, 0), ITEMS_TOO_LARGE);
    for (size_t cap = rig.mem.used; subscribe("s") != ITEMS_OK; cap += 16) {
        rig.mem.cap = cap;
        ck_assert_uint_eq(items_count(member_items(rig.member), ITEM_TOPIC), 0);
    }
    rig.mem.cap = SIZE_MAX;
    unsubscribe("s");
}

/* The table alone. */

static struct instant
at(uint64_t ns)
{
    return (struct instant){ .ns = ns };
}

TEST(the_table_is_bounded_for_all_and_for_each_node)
{
    struct mem mem;
    mem_init(&mem, SIZE_MAX);
    const struct items_config config = { .mem = &mem, .count_max = 5, .node_count_max = 3 };
    struct items *items = items_create(&config);
    const struct catalog_hearing hearing = { .at = at(1), .clock = { 0 } };
    static const char names[] = "0123456789";
    uint32_t count = 0;
    for (size_t i = 0; i < 8; i++) {
        const struct catalog_item item = {
            .key = { .name = span_from(&names[i], 1), .node_id = span_from(&names[i / 4], 1) },
            .ttl_ns = 10 + i,
            .json = SPAN("{}"),
        };
        count += items_put(items, &item, &hearing) == ITEMS_OK;
        ck_assert_int_ne(items_put(items, &item, &hearing), ITEMS_OK);
    }
    ck_assert_uint_eq(count, 5);
    struct items_walk walk = { .at = NULL };
    items_walk_begin(items, &walk);
    ck_assert_ptr_nonnull(items_walk_next(items, &walk));
    ck_assert_uint_eq(items_deadline(items).ns, 12);
    items_expire(items, at(12)); /* the first; the second is next */
    items_expire(items, at(13));
    for (count = 0; items_walk_next(items, &walk) != NULL; count++) {
        ck_assert(walk.at != NULL);
    }
    ck_assert_uint_eq(count, 3);
    ck_assert(items_remove_node(items, SPAN("1")));
    ck_assert(!items_remove_node(items, SPAN("1")));
    ck_assert_uint_eq(items_count(items, ITEM_TOPIC), 1);
    items_free(items);
    ck_assert_uint_eq(mem.used, 0);
}

TEST(results_have_names)
{
    static const char *const names[] = { "ok", "stale", "expired", "full", "unknown", "invalid",
        "too_large" };
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        ck_assert_str_eq(items_result_name((enum items_result)i), names[i]);
    }
}
