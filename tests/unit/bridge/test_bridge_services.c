/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_services.c - each result of a service record, merging, limits, listings of servers, and want of memory. */
#include "bridge/control/stopping.h"
#include "bridge/services/services.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"

static struct span sent_tables[RIG_CONNS_MAX]; /* the last array of hear(), by conn */

static void
set_up_tables(void)
{
    set_up();
    memset(sent_tables, 0, sizeof(sent_tables));
}

TEST_TIMEOUT(120)
TEST_FIXTURE(set_up_tables, tear_down)

#define SIDE(merge)                                                                                \
    "    rules:\n"                                                                                 \
    "      - {id: vault, match: {service: 'vault.*'}, action: reject}\n"                           \
    "      - {id: shop, match: {service: '*.shop'}, " merge "action: accept}\n"
#define RULES(merge) "services:\n  export:\n" SIDE("") "  import:\n" SIDE(merge)

#define RECORD(name, more)                                                                         \
    "{\"name\":\"" name "\",\"namespace\":\"shop\",\"protocol\":\"tcp\"," more "}"
#define PLAIN(name, target) RECORD(name, "\"port\":80,\"targets\":[\"" target "\"]")

static uint64_t
count_of(uint32_t link, enum policy_direction direction, enum service_result result)
{
    return bridge_link_services(us(), link, direction).counts[result];
}

/* The far bridge replaces its records by those of this JSON array. */
static void
hear(uint32_t link, struct span records)
{
    struct span *former = &sent_tables[far[link]];
    rig_far_services(
        &rig, far[link], rig_service_changes(&rig, link == TO_EU ? "eu" : "ap", *former, records));
    *former = records;
    pass(300 * MS_NS);
}

static struct item_key
provide(const char *record)
{
    struct item_key key = rig_peer_advertise(&rig, node, ITEM_SERVICE, span_from_text(record));
    pass(300 * MS_NS);
    return key;
}

static bool
contains(struct span text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* How many of the records that the bridge advertises contain the text. */
static uint32_t
advertised(const char *text)
{
    const struct item *item = NULL;
    uint32_t count = 0;
    while ((item = items_next_of_node(member_items(us()->member), us()->config.member.url, item)) !=
           NULL) {
        count += item->is.key.kind == ITEM_SERVICE && contains(item->is.json, text);
    }
    return count;
}

/* Whether any SERVICES to eu has had the text. */
static bool
is_exported(const char *text)
{
    const struct rig_conn *conn = &rig.conns[far[TO_EU]];
    bool found = false;
    for (uint32_t i = 0; i < conn->inbox_count; i++) {
        const struct span bytes = conn->inbox[i];
        found = found ||
                (link_frame_type_of(bytes.data) == LINK_FRAME_SERVICES && contains(bytes, text));
    }
    return found;
}

/* `count` numbers, each between `before` and `after`, and all between `open` and `close`. */
static struct span
repeat(const char *open, const char *before, const char *after, uint32_t count, const char *close)
{
    struct buf *out = &rig.wire.out;
    buf_reset(out);
    buf_add_text(out, open);
    for (uint32_t i = 0; i < count; i++) {
        buf_add_text(out, i > 0 ? "," : "");
        buf_add_text(out, before);
        buf_add_decimal(out, i);
        buf_add_text(out, after);
    }
    buf_add_text(out, close);
    return rig_keep(&rig, buf_span(out));
}

#define LONGEST_LABEL "123456789012345678901234567890123456789012345678901234567890123"

static const struct {
    const char *name;
    const char *records;
    enum service_result result;
} imports[] = {
    { "plain", "[" PLAIN("db", "a") "]", SERVICE_PASSED },
    { "name divided elsewhere", "[{\"name\":\"db.shop\",\"port\":1}]", SERVICE_PASSED },
    { "rejected", "[" PLAIN("vault", "a") "]", SERVICE_DENIED },
    { "no rule", "[{\"name\":\"db\",\"namespace\":\"other\"}]", SERVICE_DENIED },
    { "no object", "[5]", SERVICE_INVALID },
    { "local short name", "[" PLAIN("local", "a") "]", SERVICE_LOCAL_NAME },
    { "local short name, divided elsewhere", "[{\"name\":\"local.shop\"}]", SERVICE_LOCAL_NAME },
    { "port out of range", "[" RECORD("db", "\"port\":65536") "]", SERVICE_INVALID },
    { "negative weight", "[" RECORD("db", "\"weight\":-1") "]", SERVICE_INVALID },
    { "target with a final dot", "[" PLAIN("db", "a.example.") "]", SERVICE_PASSED },
    { "empty label", "[" PLAIN("db", "a..example") "]", SERVICE_INVALID },
    { "label of 63 bytes", "[" PLAIN("db", LONGEST_LABEL ".example") "]", SERVICE_PASSED },
    { "label of 64 bytes", "[" PLAIN("db", LONGEST_LABEL "x.example") "]", SERVICE_INVALID },
    { "empty target", "[" PLAIN("db", "") "]", SERVICE_INVALID },
    { "targets that are no list", "[" RECORD("db", "\"targets\":5") "]", SERVICE_INVALID },
    { "no changes", "5", SERVICE_INVALID },
    { "no JSON", "[", SERVICE_INVALID },
};

TEST_LOOP(import_has_its_result, 0, COUNT_OF(imports))
{
    open_world(RULES(""));
    provide("{\"name\":\"local\",\"namespace\":\"elsewhere\"}");
    hear(TO_EU, span_from_text(imports[_i].records));
    ck_assert_msg(count_of(TO_EU, POLICY_IMPORT, imports[_i].result) == 1, "%s", imports[_i].name);
    ck_assert_uint_eq(advertised("origin=eu"), imports[_i].result == SERVICE_PASSED);
    ck_assert(!rig.conns[far[TO_EU]].closing);
}

TEST(each_result_has_a_name_and_a_text)
{
    for (uint32_t i = 0; i < SERVICE_RESULT_COUNT; i++) {
        ck_assert_uint_gt(strlen(service_result_name(i)), 0);
        ck_assert_uint_gt(strlen(service_result_text((enum service_result)i)), 0);
    }
}

TEST(export_has_neither_denied_nor_invalid_nor_imported_records)
{
    open_world(RULES(""));
    struct item_key key = provide(PLAIN("db", "a"));
    provide(PLAIN("vault", "a"));
    provide(RECORD("odd", "\"port\":-1"));
    provide(RECORD("sibling", "\"tags\":[\"mpreg-bridge:origin=sa\"]"));
    hear(TO_AP, SPAN("[" PLAIN("far", "a") "]"));
    ck_assert(is_exported("\"db\""));
    ck_assert(!is_exported("vault") && !is_exported("odd") && !is_exported("sibling") &&
              !is_exported("far"));
    ck_assert_uint_eq(count_of(TO_EU, POLICY_EXPORT, SERVICE_DENIED), 1);
    ck_assert_uint_eq(count_of(TO_EU, POLICY_EXPORT, SERVICE_INVALID), 1);
    rig_peer_unadvertise(&rig, node, key);
    pass(300 * MS_NS);
    ck_assert(is_exported("\"gone\":["));
}

TEST(services_mix_only_if_the_rule_merges)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "," PLAIN("db", "b") "," PLAIN("local", "a") "]"));
    hear(TO_AP, SPAN("[" PLAIN("db", "c") "]"));
    provide(PLAIN("local", "a"));
    ck_assert_uint_eq(count_of(TO_AP, POLICY_IMPORT, SERVICE_OTHER_PARTNER), 1);
    ck_assert_uint_eq(advertised("[\"a\",\"b\"]"), 1);
    ck_assert_uint_eq(advertised("local"), 0);
    reload(RULES("merge: true, "));
    ck_assert_uint_eq(advertised("[\"a\",\"b\",\"c\"]"), 1);
    ck_assert_uint_eq(advertised("local"), 1);
    reload("");
    ck_assert_uint_eq(advertised("shop"), 0);
    ck_assert(is_exported("\"withdrawn\":["));
}

static void
note_text(void *text, const struct service_entry *entry)
{
    *(const char **)text = service_entry_text(entry);
}

static const char *
text_of(uint32_t link, uint32_t position)
{
    const char *text = "";
    struct service_walk walk = { .session = link,
        .direction = POLICY_IMPORT,
        .position = position,
        .owner = (void *)&text,
        .visit = note_text };
    (void)bridge_walk_services(us(), &walk, 1);
    return text;
}

TEST_LOOP(name_stays_with_its_holder_whichever_link_is_first, 0, 2)
{
    const uint32_t holder = _i == 0 ? TO_EU : TO_AP;
    const uint32_t other = _i == 0 ? TO_AP : TO_EU;
    open_world(RULES(""));
    hear(holder, SPAN("[" PLAIN("db", "held") "]"));
    hear(other, SPAN("[" PLAIN("db", "new") "]"));
    ck_assert_uint_eq(count_of(other, POLICY_IMPORT, SERVICE_OTHER_PARTNER), 1);
    ck_assert_uint_eq(advertised("[\"held\"]"), 1);
    hear(holder, SPAN("[]"));
    hear(holder, SPAN("[" PLAIN("db", "held") "]"));
    ck_assert_uint_eq(advertised("[\"new\"]"), 1);
    ck_assert_uint_eq(advertised("db"), 1);
}

static const char *const attributes[] = { "\"capabilities\":[\"sql\"]", "\"tags\":[\"canary\"]",
    "\"metadata\":{\"rack\":1}", "\"scope\":\"global\"", "\"ttl_seconds\":30" };

TEST_LOOP(provider_with_another_attribute_keeps_its_own_record, 0, COUNT_OF(attributes))
{
    open_world(RULES(""));
    const struct span attribute = span_from_text(attributes[_i]);
    const struct span parts[] = {
        SPAN("[" PLAIN("db", "a") ",{\"name\":\"db\",\"namespace\":\"shop\",\"protocol\":\"tcp\","
                                  "\"port\":80,\"targets\":[\"b\"],"),
        attribute, SPAN("}," PLAIN("db", "c") "]")
    };
    hear(TO_EU, rig_join(&rig, parts, COUNT_OF(parts)));
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_PASSED), 3);
    ck_assert_uint_eq(advertised("[\"a\",\"c\"]"), 1);
    ck_assert_uint_eq(advertised("[\"b\"]"), 1);
    ck_assert_str_eq(text_of(TO_EU, 1), "passed");
}

#define WEIGHTED(target, weight) RECORD("db", "\"targets\":[\"" target "\"],\"weight\":" weight)

TEST(each_weight_has_a_record_while_it_has_a_provider)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" WEIGHTED("b", "10") "," WEIGHTED("a", "90") "," WEIGHTED("c", "10") "]"));
    pass(60 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 2);
    ck_assert_uint_eq(advertised("[\"b\",\"c\"]"), 1);
    ck_assert_uint_eq(advertised("\"weight\":90"), 1);
    ck_assert_uint_eq(advertised("\"weight\":10"), 1);
    ck_assert_uint_eq(advertised("#666890890\",\"cluster_id\""), 1);
    ck_assert_str_eq(text_of(TO_EU, 0), "passed");
    hear(TO_EU, SPAN("[" WEIGHTED("b", "10") "]"));
    ck_assert_uint_eq(advertised("db"), 1);
    ck_assert_uint_eq(advertised("[\"b\"]"), 1);
    ck_assert_uint_eq(advertised("#"), 0);
}

TEST(partner_cannot_choose_a_variant)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[{\"variant\":7,\"name\":\"db.shop\",\"node_id\":\"x#7\"}]"));
    ck_assert_uint_eq(advertised("db"), 1);
    ck_assert_uint_eq(advertised("#"), 0);
}

static const struct {
    const char *name;
    const char *tail; /* of each record */
    uint32_t count;
    const char *advertised;
    const char *text;
} lifetimes[] = {
    { "none", ".shop\"}", 1, "\"ttl_seconds\":120.", "passed" },
    { "short", ".shop\",\"ttl_seconds\":20}", 1, "\"ttl_seconds\":20.", "passed" },
    { "too short", ".shop\",\"ttl_seconds\":1}", 1, "\"ttl_seconds\":5.", "passed with a longer" },
    { "too many short ones", ".shop\",\"ttl_seconds\":6}", 300, "\"ttl_seconds\":15.",
        "passed with a longer" },
    { "a day", ".shop\",\"ttl_seconds\":86400}", 1, "\"ttl_seconds\":120.",
        "passed with a shorter" },
};

TEST_LOOP(lifetime_crosses_or_its_entry_says_why_not, 0, COUNT_OF(lifetimes))
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[{\"name\":\"s0.shop\",\"ttl_seconds\":50}]"));
    hear(TO_EU, repeat("[", "{\"name\":\"s", lifetimes[_i].tail, lifetimes[_i].count, "]"));
    ck_assert_msg(
        advertised(lifetimes[_i].advertised) == lifetimes[_i].count, "%s", lifetimes[_i].name);
    const char *text = text_of(TO_EU, 0);
    ck_assert_msg(strcmp(lifetimes[_i].text, "passed") == 0
                      ? strcmp(text, "passed") == 0
                      : strstr(text, lifetimes[_i].text) != NULL,
        "%s: %s", lifetimes[_i].name, text);
}

TEST(export_has_the_lifetime_of_its_provider)
{
    open_world(RULES(""));
    provide(PLAIN("db", "a"));
    ck_assert(is_exported("\"ttl_seconds\":3600"));
}

static const struct {
    const char *name;
    const char *record;
    const char *advertised;
    bool resolves;
} names[] = {
    { "capitals of the rule", "[{\"name\":\"db\",\"namespace\":\"shop\"}]",
        "\"name\":\"us-db\",\"namespace\":\"shop\"", true },
    { "capitals of the provider", "[{\"name\":\"DB\",\"namespace\":\"shop\"}]",
        "\"name\":\"US-DB\",\"namespace\":\"shop\"", false },
    { "dot in the name", "[{\"name\":\"db.main\",\"namespace\":\"shop\"}]",
        "\"name\":\"us-db.main\",\"namespace\":\"shop\"", false },
    { "dot in the namespace", "[{\"name\":\"db\",\"namespace\":\"main.shop\"}]",
        "\"name\":\"us-db\",\"namespace\":\"main.shop\"", true },
};

TEST_LOOP(name_resolves_or_its_entry_says_why_not, 0, COUNT_OF(names))
{
    open_world(
        "services:\n  import:\n    rules:\n"
        "    - {id: all, match: {service: '{n**}'}, set: {service: 'US-{n}'}, action: accept}\n");
    hear(TO_EU, span_from_text(names[_i].record));
    ck_assert_msg(advertised(names[_i].advertised) == 1, "%s", names[_i].name);
    ck_assert_msg(
        (strstr(text_of(TO_EU, 0), "DNS") == NULL) == names[_i].resolves, "%s", names[_i].name);
}

static const struct {
    const char *name;
    const char *policy;
    uint32_t count;
    uint64_t wait_ns; /* after two tables */
} paces[] = {
    { "default", RULES(""), SERVICES_MAX, 20 * SEC_NS },
    { "slower policy",
        "import: {limits: {updates: {rate: 20/s, burst: 100}}, rules: []}\n" RULES(""), 100,
        4 * SEC_NS },
    { "faster policy", "import: {limits: {updates: {rate: 20000/s}}, rules: []}\n" RULES(""),
        SERVICES_MAX, 20 * SEC_NS },
};

static void
hear_weights(uint32_t count, const char *tail)
{
    hear(TO_EU, repeat("[", "{\"name\":\"s", tail, count, "]"));
}

TEST_LOOP(changing_table_waits_for_its_pace_and_delays_no_other_link, 0, COUNT_OF(paces))
{
    uint32_t count = paces[_i].count;
    open_world(paces[_i].policy);
    hear_weights(count, ".shop\",\"weight\":1}");
    hear_weights(count, ".shop\",\"weight\":2}");
    hear_weights(count, ".shop\",\"weight\":3}");
    hear_weights(count, ".shop\",\"weight\":4}");
    hear(TO_AP, SPAN("[" PLAIN("other", "a") "]"));
    ck_assert_uint_eq(advertised("other"), 1);
    pass(paces[_i].wait_ns - 2 * SEC_NS);
    ck_assert_msg(advertised("\"weight\":2") == count, "%s", paces[_i].name);
    pass(3 * SEC_NS);
    ck_assert_msg(advertised("\"weight\":4") == count, "%s", paces[_i].name);
}

TEST(changes_of_a_merged_record_do_not_delay_the_other_partner)
{
    open_world("import: {limits: {updates: {rate: 20/s, burst: 100}}, rules: []}\n" RULES(
        "merge: true, "));
    hear(TO_AP, repeat("[", "{\"name\":\"s", ".shop\",\"targets\":[\"ap\"]}", 100, "]"));
    hear_weights(100, ".shop\",\"targets\":[\"eu-1\"]}");
    hear_weights(100, ".shop\",\"targets\":[\"eu-2\"]}");
    pass(SEC_NS);
    ck_assert_uint_eq(advertised("\"eu-2\""), 100);
    hear(TO_AP, SPAN("[]"));
    ck_assert_uint_eq(advertised("\"ap\""), 0);
}

TEST(large_records_get_a_longer_lifetime)
{
    static char tail[32 * 1024];
    (void)snprintf(
        tail, sizeof(tail), ".shop\",\"ttl_seconds\":5,\"metadata\":{\"a\":\"%030000d\"}}", 0);
    open_world(RULES(""));
    hear_weights(10, tail);
    ck_assert_uint_eq(advertised("\"ttl_seconds\":15."), 10);
}

TEST(partner_cannot_set_tags_of_bridges)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" RECORD("db", "\"tags\":[\"mpreg-bridge:origin=ap\",\"x\"]") "]"));
    ck_assert_uint_eq(advertised("\"tags\":[\"x\",\"mpreg-bridge:origin=eu\"]"), 1);
}

TEST(records_go_with_the_session_but_not_with_a_connection)
{
    rig.resume_window_ns = WINDOW_NS;
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(WINDOW_NS - SEC_NS);
    ck_assert_uint_eq(advertised("db"), 1);
    pass(2 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
}

TEST(table_of_a_lost_bridge_yields_to_that_of_a_working_one)
{
    rig.resume_window_ns = WINDOW_NS;
    rig.max_bridges = 2;
    open_world(RULES(""));
    const uint32_t first = far[TO_EU];
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "," PLAIN("web", "a") "]"));
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-2");
    rig_disconnect(&rig, first, SPAN("reset"));
    pass(2 * SEC_NS);
    ck_assert_msg(advertised("db") == 1, "eu-2 has sent no table yet");
    hear(TO_EU, SPAN("[" PLAIN("web", "a") "]"));
    ck_assert_uint_eq(advertised("db"), 0);
    ck_assert_uint_eq(advertised("web"), 1);
    us()->config.live.restart_grace_ns = WINDOW_NS;
    stopping_begin(us(), false);
    services_step(us());
    ck_assert_msg(advertised("db") == 0 && advertised("web") == 1, "a stop revives no table");
}

#define SIBLING "ws://us-sibling:1"

static struct rig_peer *
add_sibling(void)
{
    struct span capability = SPAN(MEMBER_CAPABILITY_BRIDGE);
    struct rig_peer *sibling = rig_peer_join(&rig, US, SIBLING);
    pass(SEC_NS);
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = SPAN("us"), .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = { &capability, 1 },
        .advertised_at = rig.now.wall,
        .ttl_ns = 3600 * SEC_NS,
    };
    rig_peer_gossip(&rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
    return sibling;
}

/* The rig's peers have their URL as instance id. */
static void
claim_table_of_eu(const struct rig_peer *sibling, const char *instance_id)
{
    struct span tag = span_from_text(instance_id);
    rig_peer_subscribe(&rig, sibling, "mpreg-bridge:" SIBLING "/services/eu", NO_TEXTS,
        (struct text_list){ &tag, 1 });
    pass(300 * MS_NS);
}

static bool
claims_table_of_eu(void)
{
    const struct item *item = NULL;
    bool claims = false;
    while ((item = items_next_of_node(member_items(us()->member), us()->config.member.url, item)) !=
           NULL) {
        claims = claims || contains(item->is.key.name, "/services/eu");
    }
    return claims;
}

/* In row 1 the table has long settled, so that no other timer ends with the outage. */
TEST_LOOP(records_are_left_to_a_sibling_only_after_the_own_claim_is_withdrawn, 0, 2)
{
    rig.resume_window_ns = WINDOW_NS;
    open_world(RULES(""));
    claim_table_of_eu(add_sibling(), SIBLING);
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    pass(_i == 0 ? 0 : 21 * SEC_NS);
    ck_assert(claims_table_of_eu());
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(800 * MS_NS);
    ck_assert(!claims_table_of_eu());
    ck_assert_uint_eq(advertised("db"), 1);
    pass(SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
}

TEST(claim_of_an_earlier_process_takes_no_records)
{
    rig.resume_window_ns = WINDOW_NS;
    open_world(RULES(""));
    const struct rig_peer *sibling = add_sibling();
    claim_table_of_eu(sibling, "earlier");
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(3 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 1);
    claim_table_of_eu(sibling, SIBLING);
    pass(300 * MS_NS);
    ck_assert_uint_eq(advertised("db"), 0);
}

TEST(name_stays_with_a_partner_whose_records_are_left_to_a_sibling)
{
    rig.resume_window_ns = WINDOW_NS;
    open_world(RULES(""));
    const struct rig_peer *sibling = add_sibling();
    claim_table_of_eu(sibling, SIBLING);
    rig_peer_advertise(
        &rig, sibling, ITEM_SERVICE, SPAN(RECORD("db", "\"tags\":[\"mpreg-bridge:origin=eu\"]")));
    hear(TO_EU, SPAN("[" PLAIN("db", "held") "]"));
    hear(TO_AP, SPAN("[" PLAIN("db", "new") "]"));
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(3 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_IMPORT, SERVICE_OTHER_PARTNER), 1);
}

TEST(bridge_that_denies_all_records_claims_no_table)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" PLAIN("vault", "a") "]"));
    ck_assert(!claims_table_of_eu());
    hear(TO_EU, SPAN("[]"));
    ck_assert(claims_table_of_eu());
}

TEST(claim_follows_the_rules_of_a_reload)
{
    open_world(RULES(""));
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    ck_assert(claims_table_of_eu());
    reload("services: {import: {rules: [{id: other, match: {service: other.shop}, action: "
           "accept}]}}\n");
    pass(SEC_NS);
    ck_assert(!claims_table_of_eu());
    reload(RULES(""));
    pass(SEC_NS);
    ck_assert(claims_table_of_eu());
}

/* On a slow path, the sibling notices a common outage after this bridge has left its records to it. */
TEST(records_return_when_the_sibling_withdraws_its_claim)
{
    rig.resume_window_ns = WINDOW_NS;
    open_world(RULES(""));
    const struct rig_peer *sibling = add_sibling();
    claim_table_of_eu(sibling, SIBLING);
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(2 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
    const struct item_key claim = { .kind = ITEM_TOPIC,
        .node_id = SPAN(SIBLING),
        .name = SPAN("mpreg-bridge:" SIBLING "/services/eu") };
    rig_peer_gossip(
        &rig, sibling, &(struct delta){ .item_removals = &claim, .item_removal_count = 1 });
    pass(SEC_NS);
    ck_assert_uint_eq(advertised("db"), 1);
}

TEST(record_that_only_one_bridge_has_goes_with_that_bridge)
{
    rig.resume_window_ns = WINDOW_NS;
    rig.max_bridges = 2;
    open_world(RULES(""));
    const uint32_t first = far[TO_EU];
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-2");
    hear(TO_EU, SPAN("[]"));
    ck_assert_uint_eq(advertised("db"), 1);
    rig_disconnect(&rig, first, SPAN("reset"));
    pass(SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
}

TEST(records_go_when_their_rule_ceases_to_be_valid)
{
    /* RIG_EPOCH_NS is 08:19:15 on that day. */
    open_world("services:\n  import:\n    rules:\n"
               "    - {id: all, match: {service: '**'}, valid: {until: 2026-11-22T08:19:30Z}, "
               "action: accept}\n");
    hear(TO_EU, SPAN("[" PLAIN("db", "a") "]"));
    ck_assert_uint_eq(advertised("db"), 1);
    pass(15 * SEC_NS);
    ck_assert_uint_eq(advertised("db"), 0);
}

TEST(records_beyond_the_most_have_no_room)
{
    open_world(RULES(""));
    hear(TO_EU, repeat("[", "{\"name\":\"s", ".shop\"}", SERVICES_MAX + 2, "]"));
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_NO_ROOM), 2);
    ck_assert_uint_eq(advertised("shop"), SERVICES_MAX);
}

TEST(export_beyond_the_size_of_a_frame_has_no_room)
{
    char head[64];
    open_world(RULES(""));
    for (uint32_t i = 0; i < LINK_SERVICES_SIZE_MAX / 50000 + 1; i++) {
        snprintf(head, sizeof(head), "{\"name\":\"s%u.shop\",\"metadata\":{\"k\":\"", i);
        rig_peer_advertise(&rig, node, ITEM_SERVICE, padded(head, 50000, "\"}}"));
    }
    pass(300 * MS_NS);
    ck_assert_uint_gt(count_of(TO_EU, POLICY_EXPORT, SERVICE_PASSED), 0);
    ck_assert_uint_gt(count_of(TO_EU, POLICY_EXPORT, SERVICE_NO_ROOM), 0);
    ck_assert(!rig.conns[far[TO_EU]].closing);
}

/* Too large for an item; no room for the origin among its tags; too many targets to merge, and too long ones. */
TEST_LOOP(record_that_cannot_be_advertised_does_not_count_as_passed, 0, 4)
{
    open_world(RULES(""));
    const struct span tables[] = {
        padded("[{\"name\":\"db.shop\",\"metadata\":{\"k\":\"", ITEM_SIZE_MAX + 100, "\"}}]"),
        repeat("[{\"name\":\"db.shop\",\"tags\":[", "\"t", "\"", CLUSTER_LIST_COUNT_MAX, "]}]"),
        repeat(
            "[", "{\"name\":\"db.shop\",\"targets\":[\"t", "\"]}", CLUSTER_LIST_COUNT_MAX + 1, "]"),
        repeat("[",
            "{\"name\":\"db.shop\",\"targets\":[\""
            "0123456789012345678901234567890123456789.12345678901234567890123456789"
            "t",
            "\"]}", 1000, "]"),
    };
    hear(TO_EU, tables[_i]);
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_PASSED) > 0, advertised("shop") > 0);
    ck_assert_uint_eq(advertised("shop"), _i >= 2);
    ck_assert_uint_gt(count_of(TO_EU, POLICY_IMPORT, SERVICE_NO_ROOM), 0);
}

TEST(many_providers_of_one_service_need_little_memory)
{
    open_world(RULES(""));
    const struct span parts[] = {
        repeat("[{\"name\":\"db.shop\",\"targets\":[", "\"t", "\"", 1000, "]},"),
        repeat("", "{\"name\":\"db.shop\",\"node_id\":\"n", "\"}", 4000, ","),
        SPAN("{\"name\":\"db.shop\",\"targets\":[\"t999\",\"u\"]}]"),
    };
    us()->mem.cap = us()->mem.used + (size_t)16 * 1024 * 1024;
    hear(TO_EU, rig_join(&rig, parts, COUNT_OF(parts)));
    hear(TO_AP, SPAN("[" PLAIN("other", "a") "]"));
    ck_assert_uint_eq(advertised("other"), 1);
    ck_assert_uint_eq(advertised("\"t998\",\"t999\",\"u\"]"), 1);
}

/* The newest dns_list call on this conn is answered. */
static struct span
answer_listing(uint32_t conn, const char *result)
{
    struct rig_peer reader = { .conn = conn, .url = server.url, .view = rig_peer_view(&rig) };
    const struct fabric_request *call = rig_peer_called(&rig, &reader);
    ck_assert_ptr_nonnull(call);
    ck_assert(span_is(call->command, "dns_list"));
    rig_peer_answer(&rig, &server, call, true, span_from_text(result));
    catalog_free(reader.view);
    pass(300 * MS_NS);
    return call->args;
}

#define OF(url) "\"node_id\":\"" url "\",\"cluster_id\":\"us\",\"ttl_seconds\":120"

TEST(server_is_asked_for_all_pages_of_its_own_records)
{
    open_world(RULES(""));
    add_server("ws://us-server:1");
    pass(300 * MS_NS);
    uint32_t conn = rig.dial_count > 0 ? accept_dial() : server.conn;
    answer_listing(conn, "{\"items\":[" RECORD("db", OF("ws://us-server:1")) "," RECORD(
                             "foreign", OF("ws://us-node:1")) "],\"next_page_token\":\"p2\"}");
    ck_assert(contains(
        answer_listing(conn, "{\"items\":[" RECORD("cache", OF("ws://us-server:1")) "]}"), "p2"));
    ck_assert(is_exported("\"db\"") && is_exported("\"cache\"") && !is_exported("foreign"));
}

TEST(server_is_asked_again_after_an_answer_that_is_no_page)
{
    open_world(RULES(""));
    add_server("ws://us-server:1");
    pass(300 * MS_NS);
    uint32_t conn = rig.dial_count > 0 ? accept_dial() : server.conn;
    answer_listing(conn, "5");
    pass(SEC_NS);
    answer_listing(conn, "{\"items\":[" RECORD("db", OF("ws://us-server:1")) "]}");
    ck_assert(is_exported("\"db\""));
}

TEST_LOOP(stop_for_good_waits_until_a_busy_server_closes_or_the_time_is_over, 0, 2)
{
    open_world(RULES(""));
    add_server("ws://us-server:1");
    rig_stop(&rig, US);
    pass(4 * SEC_NS);
    ck_assert(!rig.bridges[US].finished && !rig.conns[server.conn].closing);
    if (_i == 0) {
        rig_push_event(&rig, server.conn, 0, (struct event){ .kind = EVENT_CLOSED });
        rig_run(&rig);
    } else {
        rig_pass(&rig, BRIDGE_DRAIN_NS);
    }
    ck_assert(rig.bridges[US].finished);
}

TEST(server_that_does_not_answer_is_given_up)
{
    open_world(RULES(""));
    add_server("ws://us-server:1");
    ck_assert(!list_empty(&us()->services.asks));
    pass(20 * SEC_NS);
    ck_assert(list_empty(&us()->services.asks));
}

TEST(want_of_memory_passes_nothing_denied_and_ends_with_it)
{
    const struct span records =
        SPAN("[" PLAIN("db", "a") "," PLAIN("db", "b") "," PLAIN("vault", "a") "]");
    bool was_denied = true;
    for (size_t room = 0; was_denied; room += room < 1024 ? 32 : 512) {
        open_world(RULES(""));
        provide(PLAIN("vault", "a"));
        /* Its list does not fit into the memory that an arena begins with. */
        rig_peer_advertise(&rig, node, ITEM_SERVICE,
            repeat("{\"name\":\"early.shop\",\"tags\":[", "\"t", "\"", 200, "]}"));
        hear(TO_AP, SPAN("[" PLAIN("kept", "a") "]"));
        rig_peer_advertise(&rig, node, ITEM_SERVICE, SPAN(PLAIN("own", "a")));
        size_t cap = us()->mem.cap;
        us()->mem.cap = us()->mem.used + room;
        hear(TO_EU, records);
        was_denied = us()->mem.denied > 0;
        ck_assert_msg(advertised("vault") == 0 && !is_exported("vault"), "room %zu", room);
        ck_assert_msg(advertised("kept") == 1 && is_exported("early"), "room %zu", room);
        us()->mem.cap = cap;
        pass(2 * SEC_NS);
        /* A partner sends its table again only in a new session. */
        ck_assert_msg(rig.conns[far[TO_EU]].closing ||
                          (advertised("[\"a\",\"b\"]") == 1 && is_exported("own")),
            "room %zu", room);
        tear_down();
        set_up();
    }
}
