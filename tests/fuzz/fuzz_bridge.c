/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_bridge.c - events from bytes for a bridge with two nodes, clients, a link with a policy and one
 * without, whose far sides say anything.
 *
 * After each event: nothing that policy denies is offered into the cluster, announced on a link or called on
 * a node; nothing is offered of a link that is down; each call is answered once; of each rule no more are under
 * way than it allows, and just as many as the link counts. At the end all memory came
 * back. With topics and services, nothing denied reaches a link or a node, no reply_to of a partner does, and each message to a
 * node is valid. Each event is a letter and its parameters, see the table at the end; other letters are skipped.
 */
#include <stdint.h>

#include "base/cursor.h"
#include "bridge/state/bridge_state.h"
#include "bridge/topics/rules/replies.h"
#include "tests/support/bridge_topics.h"
#include "tests/support/check_failed.h"

#define EVENTS_MAX 100u
#define PEERS      2u
#define LINKS      2u

/* Some calls are refused, and some are not. */
#define CALL_LIMITS                                                                                \
    {                                                                                              \
        .rate = 3, .rate_per_ns = SEC_NS, .burst = 5, .in_flight = 3, .timeout_ns = 7 * SEC_NS,    \
        .args_size = 12, .result_size = 6                                                          \
    }

/* Out goes what is public and not internal, as us.*; in comes in.*, unless it is internal. */
static const struct policy_rule_source exports[] = {
    { .id = T("internal"), .tags.any = LIST(T("internal")), .action = POLICY_REJECT },
    { .id = T("public"),
        .functions = LIST(T("{name**}")),
        .tags.all = LIST(T("public")),
        .version = T("<2.0.0"),
        .set_function = T("us.{name}"),
        .limits = CALL_LIMITS,
        .action = POLICY_ACCEPT },
};
static const struct policy_rule_source imports[] = {
    { .id = T("internal"), .tags.any = LIST(T("internal")), .action = POLICY_REJECT },
    { .id = T("in"),
        .functions = LIST(T("in.**")),
        .limits = CALL_LIMITS,
        .action = POLICY_ACCEPT },
};

/* Topics: t.* leaves as us.*, and raw.* without its prefix; in.* comes as it is, and eu.* without its prefix. */
static const struct policy_rule_source topic_exports[] = {
    { .id = T("secret"), .functions = LIST(T("t.secret")), .action = POLICY_REJECT },
    { .id = T("t"),
        .functions = LIST(T("t.{t**}")),
        .set_function = T("us.{t}"),
        .replies = true,
        .limits = { .rate = 3, .rate_per_ns = SEC_NS, .burst = 5, .args_size = 200 },
        .action = POLICY_ACCEPT },
    { .id = T("raw"),
        .functions = LIST(T("raw.{t**}")),
        .set_function = T("{t}"),
        .action = POLICY_ACCEPT },
};
static const struct policy_rule_source topic_imports[] = {
    { .id = T("secret"),
        .functions = LIST(T("in.secret"), T("eu.in.secret")),
        .action = POLICY_REJECT },
    { .id = T("in"), .functions = LIST(T("in.**")), .replies = true, .action = POLICY_ACCEPT },
    { .id = T("eu"),
        .functions = LIST(T("eu.{t**}")),
        .set_function = T("{t}"),
        .action = POLICY_ACCEPT },
};
static const struct policy_rule_source service_rules[] = {
    { .id = T("vault"), .functions = LIST(T("vault.**")), .action = POLICY_REJECT },
    { .id = T("merged"), .functions = LIST(T("db.shop")), .merge = true, .action = POLICY_ACCEPT },
    { .id = T("shop"), .functions = LIST(T("**.shop")), .action = POLICY_ACCEPT },
};

static const char *const topics[] = { "t.a", "t.secret", "raw.a", "raw.mpreg.a", "in.a",
    "in.secret", "eu.a", "eu.mpreg.a", "mpreg.a", "reply.1" };
static const struct text_list pattern_sets[] = { LIST(T("#")), LIST(T("in.*"), T("us.#")),
    LIST(T("*"), T("reply.*")), { .count = 0 } };
static const char *const header_sets[] = { "{}", "{\"reply_to\":\"reply.1\"}",
    "{\"a\":[1],\"reply_to\":\"mpreg.a\"}", "{\"reply_to\":null}" };
static const char *const records[] = {
    "{\"name\":\"db\",\"namespace\":\"shop\",\"targets\":[\"a\"]}",
    "{\"name\":\"web.shop\",\"port\":80}", "{\"name\":\"vault\",\"namespace\":\"shop\"}"
};

/* Its calls are among those that are counted, limited and answered by anything. */
static const struct probe_config probes[] = {
    { .function = T("in.f"),
        .args = T("[1]"),
        .every_ns = 4 * SEC_NS,
        .timeout_ns = 2 * SEC_NS,
        .fail_after = 2,
        .ok_after = 1 },
};

static const char *const names[] = { "f", "g", "in.f", "in.g", "us.f" };

static const struct text_list tag_sets[] = {
    LIST(T("public")),
    LIST(T("public"), T("fast")),
    LIST(T("public"), T("internal")),
    LIST(T("internal")),
    LIST(T("mpreg-bridge:origin=us"), T("public")),
    LIST(T("mpreg-bridge:origin=eu"), T("mpreg-bridge:x")),
    LIST(T("bad\ntext"), T("public")),
    { .count = 0 },
};

static const struct text_list paths[] = {
    LIST(T("eu")),
    LIST(T("ap"), T("eu")),
    LIST(T("us"), T("eu")),
    LIST(T("zz")),
};

static struct rig rig;
static struct cursor input;
static struct rig_peer *peers[PEERS];
static uint32_t calls_seen[PEERS];
static uint32_t far[LINKS]; /* conns */
static uint64_t sequence[LINKS];
static uint32_t client;
static uint32_t frames_seen[RIG_CONNS_MAX];

/* The newest that the bridge has sent. */
static uint64_t own_term;
static uint64_t own_token;
static struct span own_reply_topic;

static bool has_topics; /* the policy has rules for topics and services */

static const char *const federations[LINKS] = { "eu", "ap" };

static uint32_t
choose(size_t count)
{
    return (uint32_t)(cursor_u8(&input) % count);
}

static struct span
chunk(void)
{
    size_t size = cursor_u16(&input);
    return cursor_bytes(&input, size < input.rest.size ? size : input.rest.size);
}

/* Oracles. */

static bool
has_tag_under(const struct text_list *tags, struct span prefix, uint32_t *count)
{
    *count = 0;
    for (uint32_t i = 0; i < tags->count; i++) {
        *count += span_starts_with(tags->items[i], prefix);
    }
    return *count > 0;
}

static void
check_offers(struct bridge *bridge)
{
    const struct catalog *catalog = member_catalog(bridge_member(bridge));
    const struct catalog_node *self = catalog_find_node(catalog, SPAN("ws://us-1:1"));
    const struct catalog_entry *entry = NULL;
    uint64_t count = 0;
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        uint32_t reserved;
        uint32_t origins;
        CHECK(span_starts_with(endpoint.key.identity.name, SPAN("in.")));
        CHECK(!text_list_has(&endpoint.tags, SPAN("internal")));
        CHECK(has_tag_under(&endpoint.tags, SPAN(ADVERTISEMENT_TAG_RESERVED), &reserved));
        CHECK(has_tag_under(&endpoint.tags, SPAN(ADVERTISEMENT_TAG_ORIGIN), &origins));
        /* The bridge sets these two itself; no entry of tag_sets has them. */
        reserved -= text_list_has(&endpoint.tags, SPAN(FUNCTION_TAG_FALLBACK));
        reserved -= text_list_has(&endpoint.tags, SPAN(ADVERTISEMENT_TAG_RESERVED "stale"));
        CHECK(reserved == 1);
        CHECK(origins == 1);
        CHECK(!text_list_has(&endpoint.tags, SPAN("mpreg-bridge:origin=us")));
        count++;
    }
    struct bridge_link_stats link = bridge_link_stats(bridge, 0);
    CHECK(bridge_stats(bridge).functions_offered == count);
    CHECK(count <= link.import_accepted);
    CHECK(count == 0 || link.state == LINK_SYNCING || link.state == LINK_UP ||
          link.state == LINK_DRAINING);
    CHECK(bridge_link_stats(bridge, 1).import_accepted == 0);
    CHECK(bridge_link_stats(bridge, 1).exported == 0);
    CHECK(link.doubted == link.probes[0].failing);
}

/* All calls of the link are of one rule each way, so both counts are of the same calls. */
static void
check_limits(const struct bridge *bridge)
{
    struct bridge_link_stats link = bridge_link_stats(bridge, 0);
    const struct call_limit *out = bridge_call_limit(bridge, 0, POLICY_EXPORT, SPAN("public"));
    const struct call_limit *in = bridge_call_limit(bridge, 0, POLICY_IMPORT, SPAN("in"));
    CHECK(out->in_flight == link.counters.from_link.in_flight);
    CHECK(out->in_flight <= out->limits.in_flight);
    CHECK(in->in_flight == link.counters.to_link.in_flight);
    CHECK(in->in_flight <= in->limits.in_flight);
}

static void
check_announcement(const struct link_announce *announce)
{
    for (uint32_t i = 0; i < announce->route_count; i++) {
        const struct advertisement *advertisement = &announce->routes[i].advertisement;
        uint32_t reserved;
        CHECK(span_starts_with(advertisement->identity.name, SPAN("us.")));
        CHECK(advertisement->identity.version.major < 2);
        CHECK(text_list_has(&advertisement->tags, SPAN("public")));
        CHECK(!text_list_has(&advertisement->tags, SPAN("internal")));
        CHECK(!has_tag_under(&advertisement->tags, SPAN(ADVERTISEMENT_TAG_RESERVED), &reserved));
        CHECK(advertisement->path.count == 1);
        CHECK(span_is(advertisement->path.items[0], "us"));
    }
}

static bool
contains(struct span text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

static bool
is_reserved(struct span topic)
{
    return span_is(topic, "mpreg") || span_starts_with(topic, SPAN("mpreg.")) ||
           span_starts_with(topic, SPAN("reply.mpreg-bridge."));
}

/* Its reply_to, or empty. There is at most one. */
static struct span
reply_topic_of(struct span headers)
{
    struct json_doc doc;
    struct span topic = SPAN_NONE;
    uint32_t count = 0;
    enum json_result scanned = json_scan(headers, NULL, 0, &rig.wire.tape, &doc, NULL);
    CHECK(scanned == JSON_OK && json_kind_of(&doc, 0) == JSON_KIND_OBJECT);
    JSON_EACH_MEMBER (&doc, 0, key, value) {
        if (json_text_is(&doc, key, SPAN("reply_to"))) {
            CHECK(++count == 1 && json_kind_of(&doc, value) == JSON_KIND_STRING);
            topic = json_read_text(&doc, value, &rig.wire.arena);
        }
    }
    return topic;
}

static void
check_topic_frame(uint32_t link, const struct link_frame *frame)
{
    const struct link_publish *publish = &frame->publish;
    if (frame->type == LINK_FRAME_INTEREST) {
        CHECK(link == 0);
        own_term = frame->interest.term;
    } else if (frame->type == LINK_FRAME_SERVICES) {
        CHECK(link == 0 && !contains(frame->services, "{\"name\":\"vault\""));
    } else if (frame->type == LINK_FRAME_PUBLISH) {
        CHECK(
            link == 0 && !is_reserved(publish->topic) && !span_is(publish->payload, "\"denied\""));
        CHECK(reply_topic_of(publish->headers).size == 0);
        own_token = publish->token != 0 ? publish->token : own_token;
    }
}

static void
check_publications(uint32_t conn)
{
    for (uint32_t *i = &frames_seen[conn]; *i < rig.conns[conn].inbox_count; (*i)++) {
        struct fabric_publication got;
        if (rig_read_publication(&rig, rig.conns[conn].inbox[*i], &got)) {
            struct span reply_to = reply_topic_of(got.published.headers);
            CHECK(!is_reserved(got.published.topic) && !span_is(got.published.topic, "in.secret"));
            CHECK(reply_to.size == 0 || span_starts_with(reply_to, SPAN(REPLIES_TOPIC_PREFIX)));
            own_reply_topic = reply_to.size > 0 ? reply_to : own_reply_topic;
        }
    }
}

static void
check_services(struct bridge *bridge)
{
    const struct item *item = NULL;
    while ((item = items_next_of_node(
                member_items(bridge->member), bridge->config.member.url, item)) != NULL) {
        if (item->is.key.kind == ITEM_SERVICE) {
            CHECK(!span_is(item->is.key.name, "vault") && contains(item->is.key.namespace, "shop"));
            CHECK(contains(item->is.json, "\"mpreg-bridge:origin=eu\""));
        }
    }
}

static void
check_frames(uint32_t link)
{
    const struct rig_conn *conn = &rig.conns[far[link]];
    for (uint32_t *i = &frames_seen[far[link]]; *i < conn->inbox_count; (*i)++) {
        struct link_frame frame;
        enum link_result result = link_decode(conn->inbox[*i], &rig.wire.arena, &frame);
        CHECK(result == LINK_OK);
        if (frame.type == LINK_FRAME_ANNOUNCE) {
            CHECK(link == 0);
            check_announcement(&frame.announce);
        }
        check_topic_frame(link, &frame);
    }
}

/* Whatever the node may take the call to mean, policy lets it out; and it serves something of that kind. */
static void
check_call(const struct catalog *catalog, struct span url, const struct fabric_request *call)
{
    const struct catalog_node *node = catalog_find_node(catalog, url);
    const struct catalog_entry *entry = NULL;
    struct version_constraint constraint;
    uint32_t meant = 0;
    /* The bridge's own requests for specs and services. No function of `names` is called so. */
    if (span_is(call->command, "rpc_describe_local") || span_is(call->command, "dns_list")) {
        return;
    }
    /* Its own echo at a new term carries nothing of a partner. */
    if (span_starts_with(call->request_id, SPAN("barrier-"))) {
        CHECK(span_is(call->command, "echos"));
        CHECK(span_is(call->args, "[]"));
        CHECK(span_is(call->kwargs, "{}"));
        return;
    }
    CHECK(node != NULL);
    bool parsed = version_constraint_parse(call->version_constraint, &constraint);
    CHECK(parsed);
    while ((entry = catalog_next_of_node(node, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        const struct function_identity *identity = &endpoint.key.identity;
        uint32_t origins;
        if (!span_equal(identity->name, call->command) ||
            !version_satisfies(identity->version, &constraint) ||
            !text_list_same(&endpoint.key.resources, &call->resources)) {
            continue;
        }
        meant++;
        CHECK(identity->version.major < 2);
        CHECK(text_list_has(&endpoint.tags, SPAN("public")));
        CHECK(!text_list_has(&endpoint.tags, SPAN("internal")));
        CHECK(!has_tag_under(&endpoint.tags, SPAN(ADVERTISEMENT_TAG_ORIGIN), &origins));
    }
    CHECK(meant > 0);
}

static void
check_everything(void)
{
    struct bridge *bridge = rig.bridges[0].bridge;
    check_offers(bridge);
    check_limits(bridge);
    check_services(bridge);
    for (uint32_t i = 0; i < LINKS; i++) {
        check_frames(i);
        struct bridge_link_stats stats = bridge_link_stats(bridge, i);
        CHECK(stats.counters.to_link.in_flight < EVENTS_MAX);
        CHECK(stats.counters.from_link.in_flight < EVENTS_MAX);
    }
    for (uint32_t i = 0; i < PEERS; i++) {
        check_publications(peers[i]->conn);
        rig_peer_read(&rig, peers[i]);
        for (; calls_seen[i] < peers[i]->call_count; calls_seen[i]++) {
            check_call(member_catalog(bridge_member(bridge)), peers[i]->url,
                &peers[i]->calls[calls_seen[i] % RIG_CALLS_MAX]);
        }
        for (uint32_t j = 0; j < peers[i]->answer_count && j < RIG_CALLS_MAX; j++) {
            rig_peer_answered(&rig, peers[i], peers[i]->answers[j].request_id);
        }
    }
}

/* Events. */

static struct rib_facts
draw_facts(void)
{
    struct rib_facts facts = { .name = names[choose(COUNT_OF(names))] };
    facts.tags = tag_sets[choose(COUNT_OF(tag_sets))];
    facts.version = choose(4) == 0 ? "2.0.0" : NULL;
    return facts;
}

static void
offer(void)
{
    const struct rig_peer *peer = peers[choose(PEERS)];
    rig_peer_offer(&rig, peer, draw_facts());
}

static void
retract(void)
{
    const struct rig_peer *peer = peers[choose(PEERS)];
    rig_peer_retract(&rig, peer, draw_facts());
}

static void
announce(void)
{
    uint32_t link = choose(LINKS);
    struct rib_facts facts = draw_facts();
    struct rib_route route = {
        .route_id = choose(8), .name = facts.name, .version = facts.version, .tags = facts.tags
    };
    route.path = paths[choose(COUNT_OF(paths))];
    route.origin = route.path.items[0];
    route.cost = choose(3);
    if (link_check_advertisement(&(struct advertisement){
            .identity = rib_rig_identity(route.name, NULL, route.version),
            .tags = route.tags,
            .origin = route.origin,
            .path = route.path,
        }) == LINK_OK) {
        rig_far_announce(&rig, far[link], sequence[link]++, federations[link], route);
    }
}

/* In the words of a node of ours, or of a far bridge; whoever believes it tells a cluster. */
static void
describe(void)
{
    static const char digest[] = "e013e06f712446f093329da4624fa272be4831f0bbbc224b387bdfa087bea81c";
    uint32_t link = choose(LINKS);
    bool is_far = choose(2) == 0;
    struct rib_facts facts = draw_facts();
    const struct rig_peer *peer = peers[choose(PEERS)];
    struct span spec = rig_keep(&rig, chunk());
    if (is_far) {
        struct rib_rig far_names = { .federations = { span_from_text(federations[link]) } };
        struct link_route route = rib_rig_route(
            &far_names, 0, (struct rib_route){ .route_id = choose(8), .name = facts.name });
        const struct link_frame frame = {
            .type = LINK_FRAME_ANNOUNCE,
            .announce = { .sequence = sequence[link]++, .routes = &route, .route_count = 1 },
        };
        route.advertisement.spec = spec;
        route.advertisement.spec_digest = span_from_text(digest);
        rig_far_send(&rig, far[link], &frame);
        return;
    }
    struct function_endpoint endpoint = rig_peer_endpoint(&rig, peer, facts);
    struct json_tape tape;
    enum json_kind kind;
    json_tape_init(&tape, &rig.wire.mem);
    endpoint.spec_digest = span_from_text(digest);
    if (json_check(spec, &tape, &kind) == JSON_OK && kind == JSON_KIND_OBJECT) {
        endpoint.rpc_spec = spec;
    }
    json_tape_destroy(&tape);
    struct delta delta = { .functions = &endpoint, .function_count = 1 };
    rig_peer_gossip(&rig, peer, &delta);
}

static void
withdraw(void)
{
    uint32_t link = choose(LINKS);
    rig_far_withdraw(&rig, far[link], sequence[link]++, choose(8));
}

static void
far_call(void)
{
    static const char *const args[] = { "[]", "[1,{\"a\":2}]", "{}", "[" };
    uint32_t link = choose(LINKS);
    struct link_frame frame = { .type = LINK_FRAME_CALL, .call = { .kwargs = SPAN("{}") } };
    frame.call.call_id = choose(8);
    frame.call.route_id = choose(12);
    frame.call.hops_left = (uint8_t)choose(3);
    frame.call.timeout_ms = choose(3) * 1000;
    frame.call.path = paths[choose(COUNT_OF(paths))];
    frame.call.args = span_from_text(args[choose(COUNT_OF(args))]);
    rig_far_send(&rig, far[link], &frame);
}

static void
far_reply(void)
{
    static const char *const bodies[] = { "1", "{\"error\":\"no\"}", "", "{" };
    uint32_t link = choose(LINKS);
    struct link_frame frame = { .type = LINK_FRAME_REPLY };
    frame.reply.call_id = choose(12);
    frame.reply.status = (enum link_reply_status)choose(LINK_REPLY_ERROR + 1);
    frame.reply.code = frame.reply.status == LINK_REPLY_ERROR ? (uint16_t)(2000 + choose(16)) : 0;
    frame.reply.body = span_from_text(bodies[choose(COUNT_OF(bodies))]);
    rig_far_send(&rig, far[link], &frame);
}

static void
far_frame(void)
{
    static const enum link_frame_type types[] = { LINK_FRAME_DRAIN, LINK_FRAME_PING,
        LINK_FRAME_END_OF_SYNC, LINK_FRAME_READY };
    uint32_t link = choose(LINKS);
    struct link_frame frame = { .type = types[choose(COUNT_OF(types))], .sequence = 1 };
    if (frame.type == LINK_FRAME_END_OF_SYNC) {
        frame.sequence = sequence[link]++;
    }
    rig_far_send(&rig, far[link], &frame);
}

static void
far_bytes(void)
{
    rig_say(&rig, far[choose(LINKS)], chunk());
}

/* A header around any payload: past the first gate of the decoder. */
static void
far_payload(void)
{
    uint32_t link = choose(LINKS);
    uint8_t type = cursor_u8(&input);
    struct span payload = chunk();
    buf_reset(&rig.wire.out);
    buf_add_u32(&rig.wire.out, (uint32_t)payload.size);
    buf_add_u8(&rig.wire.out, type);
    buf_add_u8(&rig.wire.out, 0);
    buf_add_u16(&rig.wire.out, 0);
    buf_add(&rig.wire.out, payload);
    rig_say(&rig, far[link], buf_span(&rig.wire.out));
}

static void
join_far(void)
{
    uint32_t link = choose(LINKS);
    bool greets = choose(4) != 0;
    if (rig.conn_count == RIG_CONNS_MAX) {
        return;
    }
    check_frames(link);
    far[link] = rig_far_connect(&rig, 0, federations[link], choose(3) == 0 ? "other" : "far");
    sequence[link] = 1;
    if (greets) {
        rig_far_greet(&rig, far[link], federations[link], "far", (struct link_hello){});
    }
}

static void
disconnect(void)
{
    rig_disconnect(&rig, far[choose(LINKS)], SPAN("reset"));
    rig_run(&rig);
}

static void
congestion(void)
{
    uint32_t conn = choose(2) == 0 ? far[choose(LINKS)] : peers[choose(PEERS)]->conn;
    enum event_kind kind = choose(2) == 0 ? EVENT_CONGESTED : EVENT_DRAINED;
    rig_push_event(&rig, conn, 0, (struct event){ .kind = kind });
    rig_run(&rig);
}

static void
peer_call(void)
{
    const struct rig_peer *peer = peers[choose(PEERS)];
    rig_peer_call(&rig, peer, names[choose(COUNT_OF(names))], "[1]");
}

static void
peer_answer(void)
{
    struct rig_peer *peer = peers[choose(PEERS)];
    const struct fabric_request *call = rig_peer_called(&rig, peer);
    bool success = choose(2) == 0;
    if (call != NULL) {
        rig_peer_answer(&rig, peer, call, success, success ? SPAN("[7]") : SPAN("{\"a\":1}"));
    }
}

static void
peer_move(void)
{
    struct rig_peer *peer = peers[choose(PEERS)];
    if (choose(2) == 0) {
        rig_peer_leave(&rig, peer);
    } else {
        rig_disconnect(&rig, peer->conn, SPAN("reset"));
    }
    rig_run(&rig);
    if (rig.conn_count < RIG_CONNS_MAX && choose(2) == 0) {
        rig_peer_read(&rig, peer);
        peer->conn = rig_client_connect(&rig, 0);
        peer->read = 0;
        rig_peer_status(&rig, peer);
    }
}

static void
client_bytes(void)
{
    if (rig.conns[client].closing && rig.conn_count < RIG_CONNS_MAX) {
        client = rig_client_connect(&rig, 0);
    }
    rig_say(&rig, client, chunk());
}

/* One of `texts`, or bytes of the input. */
static struct span
draw_text(const char *const *texts, size_t count)
{
    uint32_t at = choose(count + 1);
    return at < count ? span_from_text(texts[at]) : rig_keep(&rig, chunk());
}

static void
peer_subscribe(void)
{
    static const char *const ids[] = { "a", "b", "mpreg-bridge:ws://n1:1/carrier/eu",
        "mpreg-bridge:ws://n2:1/carrier/ap" };
    const struct text_list claims[] = { LIST(T("ws://n1:1"), T("mpreg-bridge:able")),
        LIST(T("ws://n1:1"), T("mpreg-bridge:carries")), { .count = 0 } };
    const struct rig_peer *peer = peers[choose(PEERS)];
    const char *id = ids[choose(COUNT_OF(ids))];
    const struct text_list patterns = pattern_sets[choose(COUNT_OF(pattern_sets))];
    struct item_key key =
        rig_peer_subscribe(&rig, peer, id, patterns, claims[choose(COUNT_OF(claims))]);
    if (choose(4) == 0) {
        rig_peer_unadvertise(&rig, peer, key);
    }
}

static void
peer_publish(void)
{
    const struct rig_peer *peer = peers[choose(PEERS)];
    struct fabric_publication publication = { .published.topic = own_reply_topic };
    struct pubsub_publish *message = &publication.published;
    if (choose(4) != 0) {
        message->topic = draw_text(topics, COUNT_OF(topics));
        bool is_allowed = span_starts_with(message->topic, SPAN("t.")) ||
                          span_starts_with(message->topic, SPAN("raw.")) ||
                          is_reserved(message->topic);
        message->payload =
            is_allowed && !span_is(message->topic, "t.secret") ? SPAN("1") : SPAN("\"denied\"");
    }
    message->headers = span_from_text(header_sets[choose(COUNT_OF(header_sets))]);
    rig_peer_publish(&rig, peer, publication);
}

static void
peer_provide(void)
{
    const struct rig_peer *peer = peers[choose(PEERS)];
    struct span record = span_from_text(records[choose(COUNT_OF(records))]);
    struct item_key key = rig_peer_advertise(&rig, peer, ITEM_SERVICE, record);
    if (choose(4) == 0) {
        rig_peer_unadvertise(&rig, peer, key);
    }
}

static void
peer_bytes(void)
{
    uint32_t conn = peers[choose(PEERS)]->conn;
    struct span bytes = chunk();
    /* Only a publication, since the oracles take other messages of a node for true. */
    const struct span parts[] = {
        SPAN("{\"role\":\"fabric-message\",\"payload\":{\"message_id\":\"m\","
             "\"topic\":\"t.a\",\"message_type\":\"pubsub\",\"delivery\":\"broadcast\","
             "\"timestamp\":1,"),
        bytes, SPAN("}}")
    };
    if (!contains(bytes, "denied") && !contains(bytes, "message_type") &&
        !contains(bytes, "role")) {
        rig_say(&rig, conn, rig_join(&rig, parts, COUNT_OF(parts)));
    }
}

static void
far_interest(void)
{
    uint32_t link = choose(LINKS);
    struct link_interest interest = { .term = choose(3) };
    interest.exports = choose(4) != 0;
    interest.patterns = pattern_sets[choose(COUNT_OF(pattern_sets))];
    rig_far_interest(&rig, far[link], interest);
}

static void
far_publish(void)
{
    static const char *const payloads[] = { "1", "{\"a\":[]}" };
    uint32_t link = choose(LINKS);
    struct link_publish publish = { .term = own_term + (choose(8) == 0) };
    publish.token = choose(2);
    publish.answers = choose(4) == 0 ? own_token : 0;
    publish.topic = draw_text(topics, COUNT_OF(topics));
    publish.headers = draw_text(header_sets, COUNT_OF(header_sets));
    publish.payload = draw_text(payloads, COUNT_OF(payloads));
    publish.publisher = draw_text(names, COUNT_OF(names));
    if (publish.topic.size <= NAME_SIZE_MAX && publish.publisher.size <= NAME_SIZE_MAX) {
        rig_far_publish(&rig, far[link], publish);
    }
}

static void
far_services(void)
{
    uint32_t link = choose(LINKS);
    struct span parts[] = { SPAN("["), SPAN_NONE, SPAN(","), SPAN_NONE, SPAN("]") };
    parts[1] = draw_text(records, COUNT_OF(records));
    parts[3] = draw_text(records, COUNT_OF(records));
    rig_far_services(&rig, far[link],
        rig_service_changes(
            &rig, federations[link], SPAN("[]"), rig_join(&rig, parts, COUNT_OF(parts))));
}

/* Enough for an election or for the tables of services, and too short for a link to fall silent. */
static void
let_a_moment_pass(void)
{
    rig_pass(&rig, 250 * MS_NS);
}

static void
let_time_pass(void)
{
    static const uint64_t spans_ns[] = { 1, MS_NS, SEC_NS, 5 * SEC_NS, 31 * SEC_NS };
    rig_pass(&rig, spans_ns[choose(COUNT_OF(spans_ns))]);
}

static void
stop(void)
{
    if (choose(8) == 0) {
        rig_stop(&rig, 0);
    }
}

static const struct {
    char letter;
    void (*happen)(void);
} events[] = {
    { 'o', offer },
    { 'r', retract },
    { 'a', announce },
    { 'w', withdraw },
    { 'e', describe },
    { 'c', far_call },
    { 'y', far_reply },
    { 'f', far_frame },
    { 'b', far_bytes },
    { 'p', far_payload },
    { 'j', join_far },
    { 'd', disconnect },
    { 'g', congestion },
    { 'C', peer_call },
    { 'Y', peer_answer },
    { 'm', peer_move },
    { 'x', client_bytes },
    { 't', let_time_pass },
    { 's', stop },
    { 'S', peer_subscribe },
    { 'P', peer_publish },
    { 'D', peer_provide },
    { 'B', peer_bytes },
    { 'i', far_interest },
    { 'u', far_publish },
    { 'v', far_services },
    { 'T', let_a_moment_pass },
};

static struct policy *
make_policy(void)
{
    const struct policy_source topic_section = { .name = T("test"),
        .subject = POLICY_TOPICS,
        .rules = { topic_exports, topic_imports },
        .rule_count = { COUNT_OF(topic_exports), COUNT_OF(topic_imports) } };
    const struct policy_source service_section = { .name = T("test"),
        .subject = POLICY_SERVICES,
        .rules = { service_rules, service_rules },
        .rule_count = { COUNT_OF(service_rules), COUNT_OF(service_rules) } };
    struct policy_source source = { .name = T("test"),
        .rules = { exports, imports },
        .rule_count = { COUNT_OF(exports), COUNT_OF(imports) } };
    source.sections[POLICY_TOPICS] = has_topics ? &topic_section : NULL;
    source.sections[POLICY_SERVICES] = has_topics ? &service_section : NULL;
    return rig.policies[rig.policy_count++] = rib_rig_policy_with(&rig.wire.mem, &source);
}

/* The first byte chooses the memory, and whether there are topics and services. */
static void
open_world(void)
{
    static const size_t memory_max[] = { (size_t)64 * 1024 * 1024, (size_t)860 * 1024,
        (size_t)620 * 1024, (size_t)540 * 1024 };
    rig_open(&rig);
    uint8_t choice = cursor_u8(&input);
    rig.memory_max = memory_max[choice % COUNT_OF(memory_max)];
    has_topics = choice >= 128;
    own_term = own_token = 0;
    own_reply_topic = SPAN("reply.2");
    const struct rig_link links[LINKS] = {
        { federations[0], NULL, make_policy() },
        { federations[1], NULL, NULL },
    };
    rig.probes = probes;
    rig.probe_count = COUNT_OF(probes);
    rig_add_bridge(&rig, "us", links, LINKS);
    rig_start(&rig);
    memset(calls_seen, 0, sizeof(calls_seen));
    memset(frames_seen, 0, sizeof(frames_seen));
    peers[0] = rig_peer_join(&rig, 0, "ws://n1:1");
    peers[1] = rig_peer_join(&rig, 0, "ws://n2:1");
    client = rig_client_connect(&rig, 0);
    for (uint32_t i = 0; i < LINKS; i++) {
        far[i] = rig_far_join(&rig, 0, federations[i], "far");
        sequence[i] = 2;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    input = cursor_over(span_from(data, size));
    open_world();
    for (uint32_t count = 0; count < EVENTS_MAX && input.rest.size > 0; count++) {
        char letter = (char)cursor_u8(&input);
        for (size_t i = 0; i < COUNT_OF(events); i++) {
            if (events[i].letter == letter) {
                events[i].happen();
                check_everything();
            }
        }
    }
    bool clean = rig_close(&rig);
    CHECK(clean);
    return 0;
}
