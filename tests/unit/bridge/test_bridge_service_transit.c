/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_service_transit.c - service records as changes: paths, the choice among them, blocks, restarts and limits. */
#include "bridge/control/stopping.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"

TEST_TIMEOUT(120)
TEST_FIXTURE(set_up, tear_down)

#define RULES(export_keys)                                                                         \
    "services:\n"                                                                                  \
    "  export: {rules: [{id: out, " export_keys "action: accept}]}\n"                              \
    "  import: {rules: [{id: in, match: {service: '*.shop'}, action: accept}]}\n"
#define SPOKE RULES("")
#define HUB   RULES("transit: true, ")

#define RECORD(name, target)                                                                       \
    "{\"name\":\"" name "\",\"namespace\":\"shop\",\"targets\":[\"" target "\"]}"
#define WAY(id, path, more)                                                                        \
    "{\"id\":" #id ",\"provider\":" #id ",\"path\":[" path "]," more ",\"record\":"
#define CHANGE(id, path, name, target) WAY(id, path, "\"hops_left\":4") RECORD(name, target) "}"
#define RECORDS(list)                  "{\"records\":[" list "]}"

#define PASSES_ON "{\"passes_on\":true}"

#define EU    "\"eu\""
#define AP    "\"ap\""
#define SA_EU "\"sa\",\"eu\""
#define SA_AP "\"sa\",\"ap\""

static uint32_t read_count[RIG_CONNS_MAX]; /* frames of each inbox that sent_to() has returned */

static void
open_with(const char *sections)
{
    memset(read_count, 0, sizeof(read_count));
    open_world(sections);
}

static void
hear(uint32_t link, const char *changes)
{
    rig_far_services(&rig, far[link], span_from_text(changes));
    pass(300 * MS_NS);
}

static void
come_back(uint32_t link)
{
    const char *const names[][2] = { [TO_EU] = { "eu", "eu-1" }, [TO_AP] = { "ap", "ap-1" } };
    rig_disconnect(&rig, far[link], SPAN("reset"));
    far[link] = rig_far_join(&rig, US, names[link][0], names[link][1]);
    pass(300 * MS_NS);
}

/* The SERVICES frames since the last call, one after the other. */
static const char *
sent_to(uint32_t link)
{
    static char text[64 * 1024];
    const uint32_t conn = far[link];
    size_t size = 0;
    for (; read_count[conn] < rig.conns[conn].inbox_count; read_count[conn]++) {
        struct span bytes = rig.conns[conn].inbox[read_count[conn]];
        ck_assert_int_eq(link_decode(bytes, &rig.wire.arena, &frame), LINK_OK);
        if (frame.type == LINK_FRAME_SERVICES && size + frame.services.size < sizeof(text)) {
            memcpy(&text[size], frame.services.data, frame.services.size);
            size += frame.services.size;
        }
    }
    text[size] = '\0';
    return text;
}

static bool
has(const char *text, const char *part)
{
    return strstr(text, part) != NULL;
}

/* How many of the records that the bridge advertises contain the text. */
static uint32_t
advertised(const char *text)
{
    const struct item *item = NULL;
    uint32_t count = 0;
    while ((item = items_next_of_node(member_items(us()->member), us()->config.member.url, item)) !=
           NULL) {
        count += item->is.key.kind == ITEM_SERVICE &&
                 memmem(item->is.json.data, item->is.json.size, text, strlen(text)) != NULL;
    }
    return count;
}

static uint64_t
count_of(uint32_t link, enum policy_direction direction, enum service_result result)
{
    return bridge_link_services(us(), link, direction).counts[result];
}

/* Records of sa with the ids from `first` on. */
static void
hear_many(uint32_t first, uint32_t count)
{
    struct buf *out = &rig.wire.out;
    char item[160];
    buf_reset(out);
    buf_add_text(out, "{\"records\":[");
    for (uint32_t id = first; id < first + count; id++) {
        (void)snprintf(item, sizeof(item),
            "%s{\"id\":%u,\"provider\":1,\"path\":[" SA_EU "],\"hops_left\":4,"
            "\"record\":{\"name\":\"s%u.shop\"}}",
            id > first ? "," : "", id, id);
        buf_add_text(out, item);
    }
    buf_add_text(out, "]}");
    rig_far_services(&rig, far[TO_EU], rig_keep(&rig, buf_span(out)));
    pass(300 * MS_NS);
}

#define ONE(path, more) RECORDS(WAY(1, path, more) RECORD("db", "a") "}")
#define HOPS            "\"hops_left\":4"

static const struct {
    const char *name;
    const char *changes;
    enum service_result result;
} imports[] = {
    { "direct", ONE(EU, HOPS), SERVICE_PASSED },
    { "in transit", ONE(SA_EU, HOPS), SERVICE_PASSED },
    { "unknown keys", ONE(SA_EU, HOPS ",\"later\":1"), SERVICE_PASSED },
    { "our own", ONE("\"us\",\"eu\"", HOPS), SERVICE_BAD_PATH },
    { "through us", ONE("\"sa\",\"us\",\"eu\"", HOPS), SERVICE_BAD_PATH },
    { "another sender", ONE(SA_AP, HOPS), SERVICE_BAD_PATH },
    { "no hop left", ONE(SA_EU, "\"hops_left\":0"), SERVICE_BAD_PATH },
    { "its origin blocks us", ONE(SA_EU, HOPS ",\"avoid\":[\"us\"]"), SERVICE_BLOCKED },
    { "empty path", ONE("", HOPS), SERVICE_INVALID },
    { "empty origin", ONE("\"\",\"eu\"", HOPS), SERVICE_INVALID },
    { "control character in the origin", ONE("\"s\\n\",\"eu\"", HOPS), SERVICE_INVALID },
    { "negative hops", ONE(EU, "\"hops_left\":-1"), SERVICE_INVALID },
    { "too many hops", ONE(EU, "\"hops_left\":256"), SERVICE_INVALID },
    { "negative id", RECORDS(CHANGE(-1, EU, "db", "a")), SERVICE_INVALID },
    { "no record", RECORDS(WAY(1, EU, HOPS) "5}"), SERVICE_INVALID },
    { "no object", RECORDS("5"), SERVICE_INVALID },
    { "no array", "{\"records\":5}", SERVICE_INVALID },
    { "block without a name", "{\"blocks\":[\"\"]}", SERVICE_INVALID },
    { "role that is no flag", "{\"passes_on\":[]}", SERVICE_INVALID },
    { "no JSON", "{", SERVICE_INVALID },
    { "an array", "[" RECORD("db", "a") "]", SERVICE_INVALID },
};

TEST_LOOP(change_has_its_result, 0, COUNT_OF(imports))
{
    open_with(HUB);
    hear(TO_EU, imports[_i].changes);
    bool passes = imports[_i].result == SERVICE_PASSED;
    ck_assert_msg(count_of(TO_EU, POLICY_IMPORT, imports[_i].result) == 1, "%s", imports[_i].name);
    ck_assert_uint_eq(advertised("db"), passes);
    ck_assert(has(sent_to(TO_AP), "\"db\"") == passes);
    ck_assert(!has(sent_to(TO_EU), "\"db\""));
    ck_assert(!rig.conns[far[TO_EU]].closing);
}

TEST(hub_adds_itself_to_the_path_and_the_tag_names_the_origin)
{
    open_with(HUB);
    ck_assert_str_eq(sent_to(TO_AP), "{\"passes_on\":true,\"blocks\":[],\"complete\":\"all\"}");
    hear(TO_EU, ONE(SA_EU, HOPS));
    ck_assert_uint_eq(advertised("mpreg-bridge:origin=sa"), 1);
    /* The id is part of the protocol: another process must get the same. */
    ck_assert_str_eq(sent_to(TO_AP),
        "{\"records\":[{\"id\":2002264908403325,\"provider\":1,"
        "\"path\":[\"sa\",\"eu\",\"us\"],\"hops_left\":3,"
        "\"record\":{\"name\":\"db\",\"namespace\":\"shop\",\"protocol\":\"\",\"port\":0,"
        "\"targets\":[\"a\"],\"scope\":\"zone\",\"tags\":[],\"capabilities\":[],\"metadata\":{},"
        "\"priority\":0,\"weight\":0}}]}");
}

static const struct {
    const char *name;
    const char *policy;
    const char *changes;
} kept_back[] = {
    { "no transit", SPOKE, ONE(SA_EU, HOPS) },
    { "another origin", RULES("match: {origin: af}, transit: true, "), ONE(SA_EU, HOPS) },
    { "its last hop", HUB, ONE(SA_EU, "\"hops_left\":1") },
    { "it has been there", HUB, ONE("\"ap\",\"eu\"", HOPS) },
    { "its origin blocks the partner", HUB, ONE(SA_EU, HOPS ",\"avoid\":[\"ap\"]") },
    { "its sender hides whom it blocks", HUB,
        "{\"blocks\":[\"*\"],\"records\":[" CHANGE(1, EU, "db", "a") "]}" },
    { "its sender blocks the partner", HUB,
        "{\"blocks\":[\"ap\"],\"records\":[" CHANGE(1, EU, "db", "a") "]}" },
};

TEST_LOOP(record_is_imported_but_not_passed_on, 0, COUNT_OF(kept_back))
{
    open_with(kept_back[_i].policy);
    hear(TO_EU, kept_back[_i].changes);
    ck_assert_uint_eq(advertised("db"), 1);
    ck_assert_msg(!has(sent_to(TO_AP), "db"), "%s", kept_back[_i].name);
}

TEST(one_change_sends_one_record)
{
    open_with(HUB);
    hear(TO_EU, RECORDS(CHANGE(1, EU, "db", "a") "," CHANGE(2, EU, "web", "a")));
    (void)sent_to(TO_AP);
    hear(TO_EU, RECORDS(CHANGE(1, EU, "db", "b") "," CHANGE(2, EU, "web", "a")));
    const char *sent = sent_to(TO_AP);
    ck_assert(has(sent, "[\"b\"]") && !has(sent, "web"));
    hear(TO_EU, "{\"gone\":[1,77,\"x\"]}");
    ck_assert(has(sent_to(TO_AP), "{\"gone\":["));
    hear(TO_EU, "{\"withdrawn\":[2]}");
    ck_assert(has(sent_to(TO_AP), "{\"withdrawn\":["));
    ck_assert_uint_eq(advertised("shop"), 0);
}

TEST(reload_sends_only_what_it_changes)
{
    open_with(SPOKE);
    hear(TO_EU, ONE(EU, HOPS));
    reload(HUB);
    pass(300 * MS_NS);
    ck_assert(has(sent_to(TO_AP), "\"db\""));
    reload(HUB);
    pass(300 * MS_NS);
    ck_assert_str_eq(sent_to(TO_AP), "");
    reload(RULES("match: {service: '{n}.shop'}, set: {service: 'x-{n}.shop'}, transit: true, "));
    pass(300 * MS_NS);
    ck_assert(has(sent_to(TO_AP), "\"x-db\""));
    reload("");
    pass(300 * MS_NS);
    ck_assert(has(sent_to(TO_AP), "withdrawn"));
}

TEST(shortest_path_supplies_all_providers_of_an_origin)
{
    open_with(SPOKE);
    hear(TO_AP, RECORDS(CHANGE(1, "\"eu\",\"ap\"", "db", "a") "," CHANGE(
                    2, "\"eu\",\"ap\"", "db", "other")));
    ck_assert_uint_eq(advertised("[\"a\",\"other\"]"), 1);
    hear(TO_EU, ONE(EU, HOPS));
    ck_assert_uint_eq(advertised("[\"a\"]"), 1);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_IMPORT, SERVICE_OTHER_PATH), 2);
}

TEST(names_conflict_by_origin_and_not_by_hub)
{
    open_with(HUB);
    hear(TO_EU, ONE(SA_EU, HOPS));
    hear(TO_AP, ONE(SA_AP, HOPS));
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_OTHER_PATH), 1);
    hear(TO_EU, RECORDS(CHANGE(2, "\"af\",\"eu\"", "db", "b")));
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_OTHER_PARTNER), 1);
    ck_assert(advertised("db") == 1 && advertised("origin=sa") == 1);
    ck_assert_msg(has(sent_to(TO_AP), "\"af\""), "each receiver judges the conflict itself");
}

TEST_LOOP(working_path_replaces_a_lost_one_and_its_withdrawal_decides, 0, 2)
{
    rig.resume_window_ns = WINDOW_NS;
    open_with(SPOKE);
    hear(TO_EU, RECORDS(CHANGE(1, SA_EU, "db", "old")));
    hear(TO_AP, RECORDS(CHANGE(1, "\"sa\",\"af\",\"ap\"", "db", "new")));
    ck_assert_uint_eq(advertised("old"), 1);
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(300 * MS_NS);
    ck_assert_uint_eq(advertised("new"), 1);
    hear(TO_AP, _i == 0 ? "{\"gone\":[1]}" : "{\"withdrawn\":[1]}");
    ck_assert_uint_eq(advertised("old"), _i == 0 ? 0 : 1);
}

TEST(loss_travels_and_withdraws_nothing)
{
    rig.resume_window_ns = WINDOW_NS;
    open_with(HUB);
    hear(TO_EU, ONE(EU, HOPS));
    (void)sent_to(TO_AP);
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(2 * SEC_NS);
    const char *sent = sent_to(TO_AP);
    ck_assert(has(sent, "\"lost\":true") && !has(sent, "withdrawn"));
    pass(WINDOW_NS);
    ck_assert(has(sent_to(TO_AP), "withdrawn"));
}

TEST(copies_of_an_earlier_session_stay_until_their_extent_is_complete)
{
    rig.resume_window_ns = WINDOW_NS;
    open_with(SPOKE);
    hear(TO_EU, RECORDS(CHANGE(1, EU, "own", "a") "," CHANGE(2, SA_EU, "far", "a") "," CHANGE(
                    3, SA_EU, "kept", "a") "," CHANGE(4, EU, "early", "a")));
    come_back(TO_EU);
    hear(TO_EU, "{\"gone\":[4],\"records\":[" CHANGE(3, SA_EU, "kept", "a") "]}");
    pass(20 * SEC_NS);
    ck_assert(advertised("shop") == 3 && advertised("early") == 0);
    hear(TO_EU, "{\"complete\":\"own\"}");
    ck_assert(advertised("shop") == 2 && advertised("\"own\"") == 0);
    hear(TO_EU, "{\"complete\":\"all\"}");
    ck_assert(advertised("shop") == 1 && advertised("kept") == 1);
}

/* In row 1 the other link stays incomplete. */
TEST_LOOP(started_hub_is_complete_when_its_other_links_are, 0, 2)
{
    open_with(HUB);
    us()->config.live.restart_grace_ns = 20 * SEC_NS;
    hear(TO_EU, "{}");
    come_back(TO_AP);
    const char *sent = sent_to(TO_AP);
    ck_assert_msg(has(sent, "\"complete\":\"own\"") && !has(sent, "\"all\""), "%s", sent);
    if (_i == 0) {
        hear(TO_EU, "{\"complete\":\"all\"}");
    } else {
        pass(20 * SEC_NS);
    }
    ck_assert(has(sent_to(TO_AP), "\"complete\":\"all\""));
}

TEST(stopping_hub_withdraws_nothing)
{
    open_with(HUB);
    us()->config.live.restart_grace_ns = WINDOW_NS;
    hear(TO_EU, ONE(EU, HOPS));
    (void)sent_to(TO_AP);
    stopping_begin(us(), false);
    while (!us()->stopping) {
        rig_pass(&rig, 100 * MS_NS);
    }
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    rig_pass(&rig, 300 * MS_NS);
    ck_assert_str_eq(sent_to(TO_AP), "");
}

static bool
blocks_sa(const void *owner, struct span federation)
{
    (void)owner;
    return span_is(federation, "sa");
}

static uint32_t
list_sa(const void *owner, struct span *items, uint32_t capacity)
{
    (void)owner;
    ck_assert_uint_gt(capacity, 0);
    items[0] = SPAN("sa");
    return 1;
}

static void
block_sa(void)
{
    bridge_use_block_list(us(), (struct block_list){ .has = blocks_sa, .list = list_sa });
    bridge_note_blocks(us());
    pass(100 * MS_NS);
}

TEST(own_block_ends_records_that_passed_it_and_is_sent_to_hubs)
{
    open_with(HUB);
    hear(TO_AP, PASSES_ON);
    hear(TO_EU, ONE("\"af\",\"sa\",\"eu\"", HOPS));
    (void)sent_to(TO_AP);
    block_sa();
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_BLOCKED), 1);
    ck_assert_uint_eq(advertised("db"), 0);
    const char *sent = sent_to(TO_AP);
    ck_assert(has(sent, "\"blocks\":[\"sa\"]") && has(sent, "withdrawn"));
}

TEST(only_a_hub_learns_whom_we_block)
{
    open_with(SPOKE);
    hear(TO_AP, "{}");
    (void)rig_peer_advertise(&rig, node, ITEM_SERVICE, SPAN(RECORD("own", "a")));
    pass(300 * MS_NS);
    ck_assert(has(sent_to(TO_AP), "\"own\""));
    block_sa();
    ck_assert_str_eq(sent_to(TO_AP), "{\"blocks\":[\"*\"]}");
    hear(TO_AP, PASSES_ON);
    ck_assert_str_eq(sent_to(TO_AP), "{\"blocks\":[\"sa\"]}");
    hear(TO_AP, "{\"passes_on\":false}");
    ck_assert_str_eq(sent_to(TO_AP), "{\"blocks\":[\"*\"]}");
}

TEST(only_a_hub_learns_whom_the_path_blocks)
{
    open_with(HUB);
    hear(TO_AP, "{}");
    hear(TO_EU, ONE(SA_EU, HOPS ",\"avoid\":[\"x\"]"));
    const char *sent = sent_to(TO_AP);
    ck_assert(has(sent, "\"hops_left\":1,") && !has(sent, "avoid"));
    hear(TO_AP, PASSES_ON);
    ck_assert(has(sent_to(TO_AP), "\"hops_left\":3,\"avoid\":[\"x\"]"));
}

/* The block is ours in row 0, and the origin's in row 1. */
TEST_LOOP(record_under_a_block_waits_for_the_role_in_each_session, 0, 2)
{
    open_with(HUB);
    hear(TO_AP, PASSES_ON);
    hear(TO_EU, _i == 0 ? ONE(EU, HOPS) : ONE(EU, HOPS ",\"avoid\":[\"sa\"]"));
    if (_i == 0) {
        block_sa();
    }
    come_back(TO_AP);
    const char *sent = sent_to(TO_AP);
    ck_assert_msg(has(sent, "passes_on") && !has(sent, "db") && !has(sent, "complete"), "%s", sent);
    ck_assert(!has(sent, "\"sa\"") && !has(sent, "*"));
    hear(TO_AP, PASSES_ON);
    sent = sent_to(TO_AP);
    ck_assert(has(sent, "[\"sa\"]") && has(sent, "\"hops_left\":3,") && has(sent, "complete"));
}

TEST(partner_hears_when_we_begin_and_cease_to_pass_records_on)
{
    open_with(SPOKE);
    ck_assert(has(sent_to(TO_AP), "\"passes_on\":false"));
    reload(HUB);
    pass(300 * MS_NS);
    ck_assert_str_eq(sent_to(TO_AP), PASSES_ON);
    reload(SPOKE);
    pass(300 * MS_NS);
    ck_assert_str_eq(sent_to(TO_AP), "{\"passes_on\":false}");
}

TEST(partners_block_follows_its_records)
{
    open_with(HUB);
    hear(TO_AP, PASSES_ON);
    hear(TO_EU, ONE(SA_EU, HOPS ",\"avoid\":[\"x\"]"));
    hear(TO_EU, "{\"blocks\":[\"y\",\"x\"]}");
    ck_assert(has(sent_to(TO_AP), "\"avoid\":[\"x\",\"y\"]"));
    hear(TO_EU, "{\"blocks\":[\"ap\"]}");
    ck_assert(has(sent_to(TO_AP), "withdrawn"));
    hear(TO_EU, "{\"blocks\":[]}");
    ck_assert(has(sent_to(TO_AP), "\"db\""));
}

TEST(full_link_prefers_own_records_and_fills_room_that_becomes_free)
{
    open_with(HUB);
    hear_many(0, SERVICES_MAX + 1);
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_NO_ROOM), 1);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_PASSED), SERVICES_MAX);
    struct item_key key = rig_peer_advertise(&rig, node, ITEM_SERVICE, SPAN(RECORD("own", "a")));
    pass(300 * MS_NS);
    ck_assert_uint_eq(
        bridge_link(us(), TO_AP)->services.placements[SERVICE_TIER_OWN][SERVICE_PLACED], 1);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_NO_ROOM), 1);
    rig_peer_unadvertise(&rig, node, key);
    pass(300 * MS_NS);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_PASSED), SERVICES_MAX);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_NO_ROOM), 0);
}

/* A hub with a further link, which is down. Returns its index. */
static uint32_t
open_with_third_link(void)
{
    struct policy *policy = load_policy(HUB);
    const struct rig_link links[] = { { "eu", NULL, policy }, { "ap", NULL, policy },
        { "af", NULL, policy } };
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-1");
    far[TO_AP] = rig_far_join(&rig, US, "ap", "ap-1");
    pass(SEC_NS);
    return COUNT_OF(links) - 1;
}

static void
note_result_of_db(void *result, const struct service_entry *entry)
{
    if (span_is(entry->service, "db.shop")) {
        *(enum service_result *)result = entry->result;
    }
}

TEST(partner_that_fills_a_link_keeps_no_other_from_it)
{
    enum service_result result = SERVICE_DENIED;
    struct service_walk walk = {
        .session = open_with_third_link(), .owner = &result, .visit = note_result_of_db
    };
    hear_many(0, SERVICES_MAX);
    hear(TO_AP, ONE(AP, HOPS));
    ck_assert(!bridge_walk_services(us(), &walk, UINT32_MAX));
    ck_assert_int_eq(result, SERVICE_PASSED);
    ck_assert_uint_eq(count_of(walk.session, POLICY_EXPORT, SERVICE_NO_ROOM), 1);
    hear(TO_AP, "{\"gone\":[1]}");
    ck_assert_uint_eq(count_of(walk.session, POLICY_EXPORT, SERVICE_PASSED), SERVICES_MAX);
}

/* Otherwise the receiver would drop records that the hub takes for sent. */
TEST(long_paths_count_against_the_room_of_a_link)
{
    static char origin[NAME_SIZE_MAX - 32];
    char item[2 * NAME_SIZE_MAX];
    memset(origin, 'x', sizeof(origin) - 1);
    open_with(HUB);
    for (uint32_t id = 0; id < 2000; id++) {
        (void)snprintf(item, sizeof(item),
            "{\"records\":[{\"id\":%u,\"provider\":1,\"path\":[\"%s\",\"eu\"],\"hops_left\":255,"
            "\"record\":{\"name\":\"s%u.shop\"}}]}",
            id, origin, id);
        rig_far_services(&rig, far[TO_EU], span_from_text(item));
    }
    pass(300 * MS_NS);
    ck_assert_uint_eq(count_of(TO_EU, POLICY_IMPORT, SERVICE_PASSED), 2000);
    ck_assert_uint_gt(count_of(TO_AP, POLICY_EXPORT, SERVICE_NO_ROOM), 0);
}

TEST(partner_cannot_give_a_record_more_hops)
{
    open_with(HUB);
    hear(TO_EU, ONE(EU, "\"hops_left\":255"));
    ck_assert(has(sent_to(TO_AP), "\"hops_left\":4,"));
}

TEST(block_holds_at_once_and_its_end_waits_for_the_pace)
{
    open_with("import: {limits: {updates: {rate: 1/s, burst: 1}}, rules: []}\n" HUB);
    hear_many(0, 32);
    hear(TO_EU, "{\"blocks\":[\"ap\"]}");
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_PASSED), 0);
    hear(TO_EU, "{\"blocks\":[]}");
    pass(2 * SEC_NS);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_PASSED), 0);
    pass(3 * SEC_NS);
    ck_assert_uint_eq(count_of(TO_AP, POLICY_EXPORT, SERVICE_PASSED), 32);
}

TEST(report_of_an_unused_path_does_not_make_a_later_withdrawal_final)
{
    open_with(HUB);
    hear(TO_EU, RECORDS(CHANGE(1, EU, "db", "a")));
    hear(TO_EU, RECORDS("{\"id\":2,\"provider\":1,\"path\":[" EU "]," HOPS
                        ",\"record\":" RECORD("db", "a") "}"));
    hear(TO_EU, "{\"gone\":[2]}");
    hear(TO_EU, "{\"withdrawn\":[1]}");
    const char *sent = sent_to(TO_AP);
    ck_assert(has(sent, "withdrawn") && !has(sent, "gone"));
}

TEST(confirmed_record_displaces_one_of_an_earlier_session)
{
    rig.resume_window_ns = WINDOW_NS;
    open_with(SPOKE);
    hear_many(0, SERVICES_MAX);
    come_back(TO_EU);
    hear_many(SERVICES_MAX, 1);
    ck_assert_uint_eq(advertised("s4096"), 1);
    ck_assert_uint_eq(advertised("shop"), SERVICES_MAX);
}

TEST(want_of_memory_ends_with_the_record_passed_on_or_with_a_session)
{
    bool was_denied = true;
    for (size_t room = 0; was_denied; room += room < 2048 ? 64 : 1024) {
        open_with(HUB);
        size_t cap = us()->mem.cap;
        us()->mem.cap = us()->mem.used + room;
        hear(TO_EU, RECORDS(CHANGE(1, SA_EU, "db", "a") "," CHANGE(2, EU, "web", "a")));
        was_denied = us()->mem.denied > 0;
        us()->mem.cap = cap;
        pass(2 * SEC_NS);
        const char *sent = sent_to(TO_AP);
        ck_assert_msg(rig.conns[far[TO_EU]].closing || rig.conns[far[TO_AP]].closing ||
                          (advertised("shop") == 2 && has(sent, "db") && has(sent, "web")),
            "room %zu", room);
        tear_down();
        set_up();
    }
}
