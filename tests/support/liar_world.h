/* SPDX-License-Identifier: Apache-2.0 */
/*
 * liar_world.h - the honest side of fuzz_liar.c, and its oracle: the hub `us` with one node, the honest partners `eu` and `ap`,
 * and the link to the liar `zz`. The oracle reads only what the hub sends.
 *
 *   provider  functions                       the liar may call
 *   the node  us.f, us.secret                 us.f
 *   eu        eu.f, eu.secret, shared.f       eu.f, shared.f
 *   ap        ap.f, shared.f (from eu)        nothing
 *   zz        zz.*, shared.f
 *
 * The hub passes the topics of eu on to ap and zz, and the topics and records of zz on to ap. The policy of eu passes none on.
 * zz may name zz, yy and ap as the origin of its own topics and records, which all begin with "zz".
 *
 * A name that ends in "secret" never crosses the liar's link, as a function, topic or service. The arguments of a call and the
 * payload of a publication are a JSON array that begins with the sender's name, or with "denied" if no policy lets them pass.
 */
#ifndef TESTS_SUPPORT_LIAR_WORLD_H
#define TESTS_SUPPORT_LIAR_WORLD_H

#include <stdlib.h>

#include "bridge/protocol/link_way.h"
#include "tests/support/link_partner.h"

#define HELD_MAX         32u
#define HONEST_CALLS_MAX 256u
#define CALL_TIME_NS     (3 * SEC_NS)

/* Of the publications of ap. The liar knows it. */
#define AP_SOURCE UINT64_C(7)

/* The direct link carries again within this time after its return. */
#define RETURN_NS (5 * SEC_NS)

enum { EU, AP, LIAR, PARTNER_COUNT };

/* The policy of the liar's link. */
enum liar_policy { LIAR_OPEN, LIAR_LIMITED, LIAR_CLOSED, LIAR_POLICY_COUNT };

/* A call with "slow" in its arguments, which its provider answers only in world_release_call(). */
struct held_call {
    struct partner *partner; /* NULL: the node has it */
    uint32_t session;
    uint64_t call_id;
    struct fabric_request request;
};

/* A call of an honest partner; its index is its call_id. */
struct honest_call {
    const struct partner *caller;
    uint32_t session;
    uint32_t replies;
    struct link_reply reply;
};

struct world {
    struct partner partners[PARTNER_COUNT];
    struct rig_peer *node;
    struct instant status_at;
    bool is_closed; /* LIAR_CLOSED is in force */
    bool is_stopping;
    bool has_reconnected; /* an honest partner has, since the last world_check_service() */
    struct held_call held[HELD_MAX];
    uint32_t held_count;
    struct honest_call calls[HONEST_CALLS_MAX];
    uint32_t call_count;
    struct fabric_response node_answer; /* the newest */
    struct span node_reply_topic;       /* of the newest request that the node got */
    uint32_t news_at_node;              /* publications of eu */
    uint32_t news_at_eu;
    uint32_t ap_news_at_node;
    uint32_t eu_news_at_ap;
    uint64_t news_count; /* that honest partners have published */
};

static struct rig rig;
static struct world world;

/* Tracing. */

static inline void
trace_log(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    (void)host;
    (void)level;
    fprintf(stderr, "%9.3f %s", (double)rig.now.mono.ns / SEC_NS, name);
    for (size_t i = 0; i < field_count; i++) {
        if (fields[i].kind == LOG_KIND_U64) {
            fprintf(stderr, " %s=%lu", fields[i].key, (unsigned long)fields[i].number);
        } else if (fields[i].text.size > 0) {
            fprintf(
                stderr, " %s=%.*s", fields[i].key, (int)fields[i].text.size, fields[i].text.data);
        }
    }
    fputc('\n', stderr);
}

/* Policies. */

#define SECRET_RULE                                                                                \
    {                                                                                              \
        .id = T("secret"), .functions = LIST(T("**.secret")), .action = POLICY_REJECT              \
    }
#define ACCEPT(id_, ...)                                                                           \
    {                                                                                              \
        .id = T(id_), .action = POLICY_ACCEPT, __VA_ARGS__                                         \
    }
#define RULES(exports_, imports_)                                                                  \
    .rules = { exports_, imports_ }, .rule_count = { COUNT_OF(exports_), COUNT_OF(imports_) }

static inline struct policy *
world_make_honest_policy(struct mem *mem, bool passes_on)
{
    const struct policy_rule_source exports[] = { SECRET_RULE, ACCEPT("all", .transit = true) };
    const struct policy_rule_source imports[] = { RULE_ALL };
    const struct policy_rule_source topic_exports[] = {
        ACCEPT("us", .functions = LIST(T("us.**"), T("private.**")), .replies = true),
        ACCEPT("through", .functions = LIST(T("eu.**"), T("zz.**")), .transit = passes_on),
    };
    const struct policy_rule_source topic_imports[] = {
        ACCEPT("own", .functions = LIST(T("eu.**"), T("ap.**")), .replies = true),
    };
    const struct policy_rule_source service_exports[] = { ACCEPT("all", .transit = passes_on) };
    const struct policy_source topics = {
        .name = T("honest"), .subject = POLICY_TOPICS, RULES(topic_exports, topic_imports)
    };
    const struct policy_source services = {
        .name = T("honest"), .subject = POLICY_SERVICES, RULES(service_exports, imports)
    };
    const struct policy_source source = {
        .name = T("honest"), .sections = { NULL, &topics, &services }, RULES(exports, imports)
    };
    return rib_rig_policy_with(mem, &source);
}

static inline struct policy *
world_make_liar_policy(struct mem *mem, bool is_limited)
{
    struct policy_call_limits limits = { .rate = 0 };
    struct policy_import_limits import_limits = { .name_size = 0 };
    if (is_limited) {
        limits = (struct policy_call_limits){
            .rate = 10, .rate_per_ns = SEC_NS, .in_flight = 4, .timeout_ns = SEC_NS
        };
        import_limits.table[POLICY_LIMIT_FUNCTIONS] =
            (struct policy_table_limit){ .max = 3, .action = POLICY_LIMIT_RESTART };
        import_limits.updates = (struct policy_update_limit){ .rate = 5, .rate_per_ns = SEC_NS };
    }
    const struct policy_rule_source exports[] = {
        SECRET_RULE,
        ACCEPT("all", .transit = true, .path_excludes = LIST(T("ap")), .limits = limits),
    };
    const struct policy_rule_source imports[] = {
        SECRET_RULE,
        ACCEPT("own", .functions = LIST(T("zz.**")), .retries = 1, .limits = limits,
            .cache = { .terms = { 1000, 60000, true, 0 }, .size = UINT64_C(1) << 16 }),
        ACCEPT("shared", .functions = LIST(T("shared.f"))),
    };
    limits.in_flight = limits.timeout_ns = 0;
    const struct policy_rule_source topic_exports[] = {
        SECRET_RULE,
        ACCEPT("bulk", .functions = LIST(T("us.bulk")), .limits = limits),
        ACCEPT("us", .functions = LIST(T("us.**")), .replies = true,
            .keep = { .for_ns = POLICY_KEEP_FOR_MIN_NS, .size = UINT64_C(1) << 20 }),
        ACCEPT("through", .functions = LIST(T("eu.**"), T("ap.**")), .transit = true,
            .path_excludes = LIST(T("ap"))),
    };
    const struct text_list origins = LIST(T("zz"), T("yy"), T("ap"));
    const struct policy_rule_source topic_imports[] = {
        SECRET_RULE,
        ACCEPT("own", .functions = LIST(T("zz.**")), .origins = origins, .replies = true,
            .origin_header = T("x-origin")),
    };
    const struct policy_rule_source service_imports[] = {
        SECRET_RULE,
        ACCEPT("own", .functions = LIST(T("zz.**")), .origins = origins),
    };
    const struct policy_rule_source service_exports[] = { SECRET_RULE, RULE_ALL };
    const struct policy_source topics = {
        .name = T("liar"), .subject = POLICY_TOPICS, RULES(topic_exports, topic_imports)
    };
    const struct policy_source services = {
        .name = T("liar"), .subject = POLICY_SERVICES, RULES(service_exports, service_imports)
    };
    const struct policy_source source = { .name = T("liar"),
        .sections = { NULL, &topics, &services },
        .import_limits = import_limits,
        .report = POLICY_REPORT_NAMES,
        RULES(exports, imports) };
    return rib_rig_policy_with(mem, &source);
}

/* The policy of a link. All inputs share the policies, since they are immutable. */
static inline struct policy *
world_policy(uint32_t link, enum liar_policy variant)
{
    static struct mem mem;
    static struct policy *honest[LIAR];
    static struct policy *liar[LIAR_POLICY_COUNT];
    if (honest[EU] == NULL) {
        mem_init(&mem, SIZE_MAX);
        honest[EU] = world_make_honest_policy(&mem, false);
        honest[AP] = world_make_honest_policy(&mem, true);
        liar[LIAR_OPEN] = world_make_liar_policy(&mem, false);
        liar[LIAR_LIMITED] = world_make_liar_policy(&mem, true);
        liar[LIAR_CLOSED] = rib_rig_policy(&mem, NULL, 0, NULL, 0);
    }
    return link == LIAR ? liar[variant] : honest[link];
}

/* The oracle: nothing that is denied crosses. */

static inline bool
contains(struct span text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

static inline bool
is_from_liar(struct span array)
{
    CHECK(!span_starts_with(array, SPAN("[\"denied\"")));
    return span_starts_with(array, SPAN("[\"zz\""));
}

/* The liar cannot pass its functions off as those of another provider, and what policy rejects is not passed on. */
static inline void
check_function(struct span name, bool is_of_liar)
{
    CHECK(!span_is(name, "zz.secret"));
    CHECK(!is_of_liar || span_starts_with(name, SPAN("zz.")) || span_is(name, "shared.f"));
}

static inline void
check_announcement(const struct partner *partner, const struct advertisement *route)
{
    CHECK(!contains(route->identity.name, "secret"));
    CHECK(!text_list_has(&route->path, span_from_text(partner->federation)));
    CHECK(partner != &world.partners[LIAR] || !text_list_has(&route->path, SPAN("ap")));
    CHECK(span_is(route->path.items[route->path.count - 1], "us"));
    check_function(route->identity.name, text_list_has(&route->path, SPAN("zz")));
}

/* What has passed the hub, on a path that ends before it. */
static inline void
check_transit(const struct partner *partner, struct text_list path, const struct text_list *avoid)
{
    struct span receiver = span_from_text(partner->federation);
    CHECK(!text_list_has(&path, receiver) && !text_list_has(avoid, receiver));
    CHECK(!text_list_has(&path, SPAN("us")) && !text_list_has(&path, SPAN("ap")));
    CHECK(path.count > 0);
    CHECK(!span_is(path.items[0], "eu") || path.count == 1);
}

static inline void
check_ways(const struct partner *partner, struct span ways)
{
    struct link_way_names names;
    struct link_way way;
    while (link_way_next(&ways, &names, &way)) {
        if (way.path.count > 0) {
            check_transit(partner, way.path, &way.avoid);
        }
    }
}

static inline void
check_export(const struct partner *partner, const struct link_publish *publish)
{
    const struct text_list *path = &publish->path;
    bool is_of_liar = is_from_liar(publish->payload);
    if (is_of_liar || path->count > 0) {
        check_transit(partner, *path, &publish->avoid);
        CHECK(span_is(path->items[path->count - 1], is_of_liar ? "zz" : "eu"));
        CHECK(span_starts_with(publish->topic, is_of_liar ? SPAN("zz.") : SPAN("eu.")));
        CHECK(!contains(publish->topic, "secret") && !contains(publish->headers, "chosen"));
    } else if (partner == &world.partners[LIAR] && publish->answers == 0) {
        CHECK(span_starts_with(publish->topic, SPAN("us.")) && !contains(publish->topic, "secret"));
    }
}

static inline void
check_frame(const struct partner *partner, const struct link_frame *frame)
{
    bool to_liar = partner == &world.partners[LIAR];
    if (frame->type == LINK_FRAME_ANNOUNCE) {
        for (uint32_t i = 0; i < frame->announce.route_count; i++) {
            check_announcement(partner, &frame->announce.routes[i].advertisement);
        }
    } else if (frame->type == LINK_FRAME_CALL && is_from_liar(frame->call.args)) {
        CHECK(partner == &world.partners[EU]); /* ap is denied, and no call returns to its sender */
    } else if (frame->type == LINK_FRAME_PUBLISH) {
        check_export(partner, &frame->publish);
    } else if (frame->type == LINK_FRAME_WAYS) {
        check_ways(partner, frame->ways);
    } else if (frame->type == LINK_FRAME_SERVICES) {
        CHECK(partner == &world.partners[AP] || !contains(frame->services, "liar.example"));
        CHECK(!contains(frame->services, "hidden.example"));
        CHECK(!to_liar || !contains(frame->services, "secret"));
    }
}

static inline void
check_gossip(const struct delta *delta)
{
    for (uint32_t i = 0; i < delta->function_count; i++) {
        const struct function_endpoint *offer = &delta->functions[i];
        bool is_honest = text_list_has(&offer->tags, SPAN("honest"));
        if (!span_equal(offer->key.node_id, world.node->url)) {
            check_function(offer->key.identity.name, !is_honest);
            CHECK(!text_list_has(&offer->tags, SPAN(ADVERTISEMENT_TAG_ORIGIN "us")));
        }
    }
    for (uint32_t i = 0; i < delta->item_count; i++) {
        const struct catalog_item *item = &delta->items[i];
        if (item->key.kind == ITEM_SERVICE && contains(item->json, "liar.example")) {
            CHECK(span_is(item->key.name, "zz") && !contains(item->key.namespace, "secret"));
            CHECK(contains(item->json, "origin=") && !contains(item->json, "origin=eu") &&
                  !contains(item->json, "origin=us"));
        }
        CHECK(!contains(item->json, "hidden.example"));
    }
}

/* The liar reaches its own topics, and the reply topic of a request that it may get. */
static inline void
check_publication(const struct pubsub_publish *message)
{
    if (is_from_liar(message->payload)) {
        CHECK(span_starts_with(message->topic, SPAN("zz.")) || span_is(message->topic, "reply.us"));
        CHECK(!contains(message->topic, "secret"));
        CHECK(!contains(message->headers, "chosen") && !contains(message->headers, "forged"));
        CHECK(span_is(message->topic, "reply.us") ||
              contains(message->headers, "\"x-origin\":\"zz\"") ||
              contains(message->headers, "\"x-origin\":\"yy\"") ||
              contains(message->headers, "\"x-origin\":\"ap\""));
    }
}

/* The honest partners and the node. */

static const char *const partner_functions[][3] = {
    [EU] = { "eu.f", "shared.f", "eu.secret" },
    [AP] = { "ap.f", "shared.f" },
};

static inline void
honest_answer(struct partner *partner, uint64_t call_id, bool success)
{
    struct link_frame frame = { .type = LINK_FRAME_REPLY, .reply.call_id = call_id };
    frame.reply.status = success ? LINK_REPLY_OK : LINK_REPLY_FAILED;
    frame.reply.body = success ? SPAN("\"partner\"") : SPAN("{\"type\":\"KeyError\"}");
    partner_send(partner, &frame);
}

/* false: the call is to be answered now. */
static inline bool
world_hold_call(struct span args, struct held_call call)
{
    bool holds = contains(span_part(args, 0, args.size < 16 ? args.size : 16), "slow") &&
                 world.held_count < HELD_MAX;
    if (holds) {
        world.held[world.held_count++] = call;
    }
    return holds;
}

static inline void
world_release_call(uint32_t index, bool success)
{
    const struct held_call call = world.held[index];
    world.held[index] = world.held[--world.held_count];
    if (call.partner == NULL) {
        rig_peer_answer(&rig, world.node, &call.request, success, SPAN("{\"type\":\"KeyError\"}"));
    } else if (call.partner->sessions == call.session) {
        honest_answer(call.partner, call.call_id, success);
    }
}

static inline void
honest_receive(struct partner *partner, const struct link_frame *frame)
{
    check_frame(partner, frame);
    if (frame->type == LINK_FRAME_CALL) {
        const struct held_call call = { partner, partner->sessions, frame->call.call_id,
            { .args = SPAN_NONE } };
        const char *function = partner_functions[partner - world.partners][frame->call.route_id];
        CHECK(!is_from_liar(frame->call.args) || strstr(function, "secret") == NULL);
        if (!world_hold_call(frame->call.args, call)) {
            honest_answer(partner, call.call_id, true);
        }
    } else if (frame->type == LINK_FRAME_REPLY) {
        struct honest_call *call = &world.calls[frame->reply.call_id];
        CHECK(frame->reply.call_id < world.call_count && call->caller == partner);
        CHECK(++call->replies == 1);
        call->reply = frame->reply;
    } else if (frame->type == LINK_FRAME_PUBLISH) {
        world.news_at_eu += partner == &world.partners[EU];
        world.eu_news_at_ap += span_is(frame->publish.topic, "eu.news");
    } else if (frame->type == LINK_FRAME_ERROR) {
        CHECK(world.is_stopping); /* the liar cannot end another link's session */
    }
}

/* The origins of a CHECKPOINT. `ids` may have any order, and repetitions. */
static inline struct span
world_encode_origins(const uint64_t *ids, size_t count, enum link_origin_use use, uint8_t distance)
{
    buf_reset(&rig.wire.out);
    for (uint64_t last = 0, next = 0; next != UINT64_MAX; last = next) {
        next = UINT64_MAX;
        for (size_t i = 0; i < count; i++) {
            next = ids[i] > last && ids[i] < next ? ids[i] : next;
        }
        if (next != UINT64_MAX) {
            link_origin_encode(&rig.wire.out,
                (struct link_origin){ .id = next, .use = use, .distance = distance });
        }
    }
    return rig_keep(&rig, buf_span(&rig.wire.out));
}

/* The partner passes one origin on, or none if that is empty, and takes all that the hub has. */
static inline void
world_send_ways(struct partner *partner, const char *origin)
{
    const struct span name = span_from_text(origin);
    const struct link_way way = { .path = { &name, name.size > 0 }, .hops_left = 4 };
    const uint64_t ids[] = { link_origin_id(SPAN("us")), link_origin_id(SPAN("eu")),
        link_origin_id(SPAN("zz")), link_origin_id(SPAN("yy")) };
    struct link_frame frame = { .type = LINK_FRAME_CHECKPOINT };
    frame.checkpoint = (struct link_checkpoint){ .epoch = partner->sessions,
        .term = 1,
        .origins = world_encode_origins(ids, COUNT_OF(ids), LINK_ORIGIN_TAKEN, 0) };
    partner_send(partner, &frame);
    buf_reset(&rig.wire.out);
    if (way.path.count > 0) {
        link_way_encode(&rig.wire.out, &way);
    }
    partner_send(partner, &(struct link_frame){ .type = LINK_FRAME_WAYS,
                              .ways = rig_keep(&rig, buf_span(&rig.wire.out)) });
}

static inline void
honest_publish(struct partner *partner)
{
    bool is_ap = partner == &world.partners[AP];
    uint64_t number = ++world.news_count;
    struct link_frame frame = { .type = LINK_FRAME_PUBLISH,
        .publish = {
            .term = partner->term, .message_id = T("m"), .headers = T("{}"), .payload = T("1") } };
    frame.publish.topic = is_ap ? SPAN("ap.news") : SPAN("eu.news");
    if (is_ap) {
        frame.publish.position = (struct link_position){ AP_SOURCE, LINK_ALL_STREAMS, number,
            (uint64_t)rig.now.wall.ns + number };
    }
    partner_send(partner, &frame);
}

/* Connect if necessary. */
static inline void
honest_connect(struct partner *partner, bool resumes)
{
    const struct text_list tags = LIST(T("honest"), T(FUNCTION_TAG_IDEMPOTENT));
    const struct text_list from_eu = LIST(T("eu"), T("ap"));
    const struct link_interest interest = { .term = 1, .exports = true, .patterns = LIST(T("#")) };
    size_t link = (size_t)(partner - world.partners);
    if (partner_is_connected(partner) || world.is_stopping) {
        return;
    }
    world.has_reconnected = true;
    struct link_hello hello = partner_connect(partner, resumes);
    if (!partner_greet(partner, &hello)) {
        return;
    }
    for (uint32_t i = 0; i < 3 && partner_functions[link][i] != NULL; i++) {
        struct rib_route route = {
            .route_id = i, .name = partner_functions[link][i], .tags = tags
        };
        if (link == AP && i == 1) {
            route.origin = SPAN("eu");
            route.path = from_eu;
        }
        rig_far_announce(&rig, partner->conn, ++partner->sent, partner->federation, route);
    }
    partner_send(partner,
        &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = partner->sent + 1 });
    partner_send(
        partner, &(struct link_frame){ .type = LINK_FRAME_INTEREST, .interest = interest });
    partner_send(partner, &(struct link_frame){ .type = LINK_FRAME_SERVICES,
                              .services = rig_service_changes(&rig, partner->federation, SPAN("[]"),
                                  SPAN("[{\"name\":\"eu\",\"namespace\":\"db\",\"port\":1}]")) });
    world_send_ways(partner, "");
}

static inline const struct honest_call *
honest_call(struct partner *caller, const char *function, struct span args)
{
    const struct span federation = span_from_text(caller->federation);
    const struct link_call call = {
        .call_id = world.call_count,
        .route_id = partner_find_route(caller, span_from_text(function)),
        .timeout_ms = CALL_TIME_NS / MS_NS,
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .freedom = ROUTE_ANY_ORIGIN,
        .path = { &federation, 1 },
        .args = args,
        .kwargs = SPAN("{}"),
    };
    CHECK(world.call_count < HONEST_CALLS_MAX && partner_is_connected(caller));
    world.calls[world.call_count++] =
        (struct honest_call){ .caller = caller, .session = caller->sessions };
    partner_stamp(caller);
    partner_send(caller, &(struct link_frame){ .type = LINK_FRAME_CALL, .call = call });
    return &world.calls[call.call_id];
}

static inline void
node_serve(const struct fabric_request *request)
{
    CHECK(!is_from_liar(request->args) || span_is(request->command, "us.f"));
    if (!world_hold_call(request->args, (struct held_call){ .request = *request })) {
        rig_peer_answer(&rig, world.node, request, true, SPAN("\"node\""));
    }
}

static inline void
node_receive_publication(const struct pubsub_publish *message)
{
    static const char prefix[] = "reply.mpreg-bridge.";
    const uint8_t *end = message->headers.data + message->headers.size;
    const uint8_t *topic =
        memmem(message->headers.data, message->headers.size, prefix, strlen(prefix));
    check_publication(message);
    world.news_at_node += span_is(message->topic, "eu.news");
    world.ap_news_at_node += span_is(message->topic, "ap.news");
    if (topic != NULL) {
        const uint8_t *quote = memchr(topic, '"', (size_t)(end - topic));
        world.node_reply_topic = span_from(topic, (size_t)(quote - topic));
    }
}

/* Each message of the hub must be valid. false: there was none. */
static inline bool
node_poll(void)
{
    struct span bytes;
    bool was_busy = false;
    while (rig_inbox_pop(&rig.conns[world.node->conn], &bytes)) {
        struct decoded decoded;
        enum message_result result = wire_scan(&rig.wire, bytes);
        CHECK(result == MESSAGE_OK);
        result = wire_decode(&rig.wire, rig.now.wall, &decoded);
        CHECK(result == MESSAGE_OK);
        bool is_fabric = rig.wire.envelope.kind == ENVELOPE_FABRIC;
        if (rig.wire.envelope.kind == ENVELOPE_GOSSIP &&
            decoded.gossip.type == GOSSIP_CATALOG_UPDATE) {
            check_gossip(&decoded.delta);
        } else if (is_fabric && decoded.fabric.kind == FABRIC_REQUEST) {
            node_serve(&decoded.fabric.request);
        } else if (is_fabric && decoded.fabric.kind == FABRIC_RESPONSE) {
            world.node_answer = decoded.fabric.response;
        } else if (is_fabric && decoded.fabric.kind == FABRIC_PUBLICATION) {
            node_receive_publication(&decoded.fabric.publication.published);
        }
        was_busy = true;
    }
    return was_busy;
}

/* Time. */

/* Until nobody has anything left to answer. */
static inline void
world_settle(void)
{
    rig_run(&rig);
    for (bool is_busy = true; is_busy;) {
        is_busy = node_poll();
        for (uint32_t i = 0; i < PARTNER_COUNT; i++) {
            is_busy = partner_poll(&world.partners[i]) || is_busy;
        }
    }
}

static inline void
world_pass(uint64_t duration_ns)
{
    const struct instant end = instant_after(rig.now.mono, duration_ns);
    world_settle();
    while (!instant_reached(end, rig.now.mono) && !rig.bridges[0].finished) {
        struct instant next = instant_earlier(end, bridge_deadline(rig.bridges[0].bridge, rig.now));
        uint64_t step_ns = instant_between(rig.now.mono, next);
        rig.now.mono = instant_after(rig.now.mono, step_ns);
        rig.now.wall = wall_after(rig.now.wall, step_ns);
        if (instant_reached(world.status_at, rig.now.mono)) {
            world.status_at = instant_after(rig.now.mono, 5 * SEC_NS);
            rig_peer_status(&rig, world.node);
        }
        world_settle();
    }
}

/* The oracle: honest partners are served. */

/* No way, position or birth that the liar has named keeps the publications of ap from the node, or those of eu from ap. */
static inline void
world_check_transit(void)
{
    const struct instant end = instant_after(rig.now.mono, RETURN_NS);
    world.ap_news_at_node = world.eu_news_at_ap = 0;
    for (bool is_first = true; world.ap_news_at_node == 0 || world.eu_news_at_ap == 0;
         is_first = false) {
        CHECK(!instant_reached(end, rig.now.mono));
        world_pass(is_first ? 0 : 500 * MS_NS);
        honest_publish(&world.partners[AP]);
        honest_publish(&world.partners[EU]);
        world_settle();
    }
}

/* Calls in each direction and in transit succeed, and publications cross both ways. */
static inline void
world_check_service(void)
{
    struct partner *eu = &world.partners[EU];
    honest_connect(eu, true);
    honest_connect(&world.partners[AP], true);
    world_pass(world.has_reconnected ? 200 * MS_NS : 0); /* the election of a carrier */
    world.has_reconnected = false;
    world.news_at_eu = world.news_at_node = 0;
    const struct honest_call *local = honest_call(eu, "us.f", SPAN("[\"eu\"]"));
    const struct honest_call *transit = honest_call(&world.partners[AP], "eu.f", SPAN("[\"ap\"]"));
    honest_publish(eu);
    rig_peer_publish(
        &rig, world.node, (struct fabric_publication){ .published.topic = T("private.news") });
    world_settle();
    struct span request_id = rig_peer_call(&rig, world.node, "eu.f", "[\"us\"]");
    world_settle();
    CHECK(local->replies == 1 && span_is(local->reply.body, "\"node\""));
    CHECK(transit->replies == 1 && span_is(transit->reply.body, "\"partner\""));
    CHECK(span_equal(world.node_answer.request_id, request_id) && world.node_answer.success);
    CHECK(world.news_at_node == 1 && world.news_at_eu >= 1);
    world_check_transit();
}

/* Whether a call of an honest partner still awaits its reply. */
static inline bool
world_has_open_calls(void)
{
    for (uint32_t i = 0; i < world.call_count; i++) {
        const struct honest_call *call = &world.calls[i];
        if (call->replies == 0 && call->session == call->caller->sessions) {
            return true;
        }
    }
    return false;
}

/* The liar has not connected yet. */
static inline void
world_open(void (*liar_receive)(struct partner *, const struct link_frame *))
{
    const struct text_list idempotent = LIST(T(FUNCTION_TAG_IDEMPOTENT));
    const struct rig_link links[PARTNER_COUNT] = {
        { "eu", NULL, world_policy(EU, LIAR_OPEN) },
        { "ap", NULL, world_policy(AP, LIAR_OPEN) },
        { "zz", "nowhere", world_policy(LIAR, LIAR_OPEN) },
    };
    memset(&world, 0, sizeof(world));
    rig_open(&rig);
    if (getenv("LIAR_TRACE") != NULL) {
        rig.log.write = trace_log;
    }
    rig.dials_wait = true;
    rig.has_stores = true;
    rig.links_wait = true;
    rig.call_timeout_ns = CALL_TIME_NS;
    rig.resume_window_ns = 5 * SEC_NS;
    rig.stale_time_ns = 10 * SEC_NS;
    rig.breaker = BREAKERS_DEFAULT;
    rig.link_damping = (struct damping_config){ 60 * SEC_NS, 300 * SEC_NS, 3000, 1000 };
    rig_add_bridge(&rig, "us", links, PARTNER_COUNT);
    rig_start(&rig);
    world.node = rig_peer_join(&rig, 0, "ws://us-node:1");
    rig_peer_offer(&rig, world.node, (struct rib_facts){ .name = "us.f", .tags = idempotent });
    rig_peer_offer(&rig, world.node, (struct rib_facts){ .name = "us.secret" });
    rig_peer_subscribe(
        &rig, world.node, "all", (struct text_list)LIST(T("#")), (struct text_list){ .count = 0 });
    rig_peer_advertise(
        &rig, world.node, ITEM_SERVICE, SPAN("{\"name\":\"us\",\"namespace\":\"db\",\"port\":1}"));
    rig_peer_advertise(&rig, world.node, ITEM_SERVICE,
        SPAN("{\"name\":\"us\",\"namespace\":\"secret\",\"port\":1}"));
    for (uint32_t i = 0; i < PARTNER_COUNT; i++) {
        partner_init(&world.partners[i], &rig, links[i].federation,
            i == LIAR ? liar_receive : honest_receive);
    }
    honest_connect(&world.partners[EU], false);
    honest_connect(&world.partners[AP], false);
    world_settle();
}

/* All memory must come back. */
static inline void
world_close(void)
{
    for (uint32_t i = 0; i < PARTNER_COUNT; i++) {
        partner_destroy(&world.partners[i]);
    }
    bool clean = rig_close(&rig);
    CHECK(clean);
}

#endif
