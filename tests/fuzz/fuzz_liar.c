/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_liar.c - one partner of a hub sends well-formed frames with false contents: paths, origins, ways, positions, ids, sequence
 * numbers and times. Between them sessions end and resume, policies and links change, and honest partners call and publish.
 *
 * The oracle (liar_world.h): no CHECK fails, nothing that is denied crosses, honest partners are served, each of their calls gets
 * one reply, the hub stops in time, and all memory comes back.
 *
 * The input is a list of steps of STEP_SIZE bytes: an index into the table of steps, then parameters. Most values of a parameter,
 * and always 0, choose the truth, so that a session lasts long enough for several lies. The engine is driven only by events and
 * by the functions of bridge.h. With LIAR_TRACE=1 in the environment, the hub's log and each frame are printed.
 */
#include "base/minmax.h"
#include "tests/support/check_failed.h"
#include "tests/support/liar_transit.h"

#define STEP_SIZE  ((size_t)32)
#define STEP_KINDS 32u

/* These keep an input within the rig's tables, and its run short. */
#define STEPS_MAX       32u
#define BURST_TOTAL_MAX 128u
#define TIME_TOTAL_NS   (100 * SEC_NS)
#define SPARE_CONNS     8u

/* A partner may delay a stop by the time for open calls and by one transfer. */
#define STOP_TIME_MAX_NS (30 * SEC_NS)

static struct {
    bool ignores_calls;
    bool sends_segments;
    uint64_t call_id;          /* of its newest call */
    uint64_t received_call_id; /* of the newest call that it got */
    struct link_position received_position;
    uint64_t epoch; /* of its last CHECKPOINT */
    uint32_t burst_total;
    uint64_t time_total_ns;
    enum liar_policy policy;
} script;

static const char *const functions[] = { "shared.f", "eu.f", "us.f", "zz.f", "zz.g", "zz.secret",
    "eu.secret", "us.secret", "ap.f" };
static const struct text_list tag_sets[] = {
    LIST(T("honest"), T(FUNCTION_TAG_IDEMPOTENT)),
    { .count = 0 },
    LIST(T(FUNCTION_TAG_IDEMPOTENT)),
    LIST(T(ADVERTISEMENT_TAG_ORIGIN "us"), T(FUNCTION_TAG_FALLBACK)),
};

/* How often to repeat a message. */
static uint32_t
draw_burst(void)
{
    static const uint32_t counts[] = { 1, 1, 6, 18 };
    uint32_t count = PICK(counts);
    count = script.burst_total + count > BURST_TOTAL_MAX ? 1 : count;
    script.burst_total += count;
    return count;
}

/*
 * Coverage of states. The code that a step runs does not show what was under way at that time. libFuzzer
 * treats the counters in this section as further coverage, and clears them before each input.
 */

enum { STATE_BITS = 5 };
static uint8_t states[STEP_KINDS + 1][1 << STATE_BITS]
    __attribute__((section("__libfuzzer_extra_counters")));

static void
note_state(uint32_t step)
{
    struct bridge_link_stats link = bridge_link_stats(rig.bridges[0].bridge, LIAR);
    uint32_t state = (uint32_t)(link.counters.to_link.in_flight > 0) |
                     (uint32_t)(link.counters.from_link.in_flight > 0) << 1 |
                     (uint32_t)(link.session->traffic.queued_bytes > 0) << 2 |
                     (uint32_t)(link.state != LINK_UP) << 3 | (uint32_t)(world.held_count > 0) << 4;
    states[step][state] = 1;
}

/* The liar's session. */

static void
liar_receive(struct partner *partner, const struct link_frame *frame)
{
    check_frame(partner, frame);
    if (frame->type == LINK_FRAME_PUBLISH) {
        script.received_position = frame->publish.position;
    }
    if (frame->type == LINK_FRAME_CALL) {
        script.received_call_id = frame->call.call_id;
        if (!script.ignores_calls) {
            honest_answer(partner, frame->call.call_id, true);
        }
    }
}

static bool
may_connect(void)
{
    return rig.conn_count + SPARE_CONNS < RIG_CONNS_MAX && !rig.bridges[0].finished;
}

/* The liar begins with a true table. */
static void
send_table(void)
{
    const struct link_interest interest = { .term = 1, .exports = true, .patterns = LIST(T("#")) };
    const struct rib_route routes[] = {
        { .route_id = 0, .name = "shared.f", .tags = tag_sets[0] },
        { .route_id = 1, .name = "zz.f" },
    };
    for (size_t i = 0; i < COUNT_OF(routes); i++) {
        rig_far_announce(&rig, liar->conn, ++liar->sent, liar->federation, routes[i]);
    }
    partner_send(
        liar, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = liar->sent + 1 });
    partner_send(liar, &(struct link_frame){ .type = LINK_FRAME_INTEREST, .interest = interest });
}

/* Connect with a true HELLO, if the last connection has ended. */
static void
ensure_session(void)
{
    if (!partner_is_connected(liar) && may_connect()) {
        const struct link_hello hello = partner_connect(liar, true);
        if (partner_greet(liar, &hello)) {
            send_table();
        }
        world_settle();
    }
}

/* link_hello.boot of a session in which the liar has sent WAYS. */
constexpr uint64_t HUB_BOOT = 2;

/* The same for a session in which the liar acts as a hub. */
static void
ensure_hub_session(void)
{
    if (!(partner_is_connected(liar) && liar->own_hello.boot == HUB_BOOT) && may_connect()) {
        struct link_hello hello = partner_connect(liar, false);
        hello.boot = HUB_BOOT;
        if (partner_greet(liar, &hello)) {
            send_table();
            world_send_ways(liar, "yy");
        }
        world_pass(200 * MS_NS);
    }
}

/* Also beside a connection that is still open. */
static void
reconnect(void)
{
    if (!may_connect()) {
        return;
    }
    struct link_hello hello = partner_connect(liar, !one_in(2));
    hello.features ^= one_in(4) ? choose(16) : 0;
    hello.session = distort(hello.session, 16);
    hello.boot = distort(hello.boot, 8);
    hello.clock = draw_clock();
    hello.keepalive_ns = distort(hello.keepalive_ns, 4);
    hello.resume = distort(hello.resume, 16);
    hello.received = distort(hello.received, 8);
    hello.stale = distort(0, 4);
    hello.frame_size_max = one_in(4) ? LINK_FRAME_SIZE_MIN : 0;
    hello.federation = one_in(32) ? SPAN("eu") : hello.federation;
    if (partner_greet(liar, &hello) && !one_in(4)) {
        send_table();
    }
}

static void
cut_connection(void)
{
    if (partner_is_connected(liar)) {
        rig_disconnect(&rig, liar->conn, SPAN("reset"));
    }
}

static void
end_session(void)
{
    struct link_frame frame = { .type = LINK_FRAME_ERROR };
    frame.error.code = (uint16_t)choose(LINK_ERROR_CODE_COUNT + 1);
    frame.error.retry_after_ns = distort(0, 4);
    partner_send(liar, &frame);
}

/* The last byte of any step can change how the liar behaves from that step on. */
static void
change_habits(uint8_t bits)
{
    if (bits < 64) {
        return;
    }
    liar->stops_acknowledging = (bits & 1) != 0;
    liar->stops_reading = (bits & 2) != 0;
    script.ignores_calls = (bits & 4) != 0;
    script.sends_segments = (bits & 24) == 24;
}

/* The liar's frames. */

/* A message goes in two segments if the liar has that habit. The second may be missing, abort it, or contradict the first. */
static void
send_message(const struct link_frame *frame, uint64_t call_id)
{
    if (!script.sends_segments) {
        partner_send(liar, frame);
        return;
    }
    buf_reset(&rig.wire.out);
    link_frames_encode(&rig.wire.out, frame);
    struct span bytes = rig_keep(&rig, buf_span(&rig.wire.out));
    struct link_frame piece = { .type = LINK_FRAME_SEGMENT };
    piece.segment = (struct link_segment){
        .call_id = distort(call_id, 8),
        .message_size = (uint32_t)distort(bytes.size, 32),
        .lane = (uint8_t)choose(LINK_LANES),
        .message_type = frame->type,
        .timeout_ms = frame->type == LINK_FRAME_CALL ? (uint32_t)distort(2000, 4) : 0,
        .data = span_part(bytes, 0, bytes.size / 2),
    };
    partner_send(liar, &piece);
    piece.segment.data = span_after(bytes, bytes.size / 2);
    if (one_in(8)) {
        piece.segment.kind = LINK_SEGMENT_ABORT;
        piece.segment.data = SPAN_NONE;
    }
    if (!one_in(16)) {
        partner_send(liar, &piece);
    }
}

static struct link_route
draw_route(void)
{
    struct link_route route = { .route_id = choose(4) };
    struct advertisement *advertisement = &route.advertisement;
    const char *name = PICK(functions);
    const char *id = one_in(8) ? PICK(functions) : name;
    advertisement->identity = rib_rig_identity(name, id, one_in(8) ? "2.0.0" : NULL);
    /* Only a function that an honest partner shares with the liar may have the honest tag; see check_gossip(). */
    advertisement->tags = tag_sets[max_u64(choose(COUNT_OF(tag_sets)), name != functions[0])];
    advertisement->scope = SPAN("zone");
    advertisement->path = draw_path();
    advertisement->origin =
        one_in(8) ? span_from_text(PICK(federations)) : advertisement->path.items[0];
    advertisement->hops_left = (uint32_t)distort(ADVERTISEMENT_HOPS_DEFAULT, 4);
    advertisement->cost = (uint32_t)distort(0, 2);
    advertisement->ttl_ns = distort(120 * SEC_NS, 4);
    advertisement->timeout_ms = (uint32_t)distort(0, 4);
    advertisement->unreachable = one_in(8);
    advertisement->doubted = one_in(8) || advertisement->unreachable;
    if (route.route_id % 2 == 1) {
        /* The times are as wrong as the numbers that were drawn above. */
        advertisement->cache =
            (struct cache_terms){ (uint32_t)advertisement->ttl_ns, advertisement->cost, true, 0 };
    }
    return route;
}

static void
announce(void)
{
    struct link_route routes[2] = { draw_route() };
    struct link_frame frame = { .type = LINK_FRAME_ANNOUNCE, .announce.routes = routes };
    frame.announce.route_count = 1;
    if (one_in(4)) {
        routes[frame.announce.route_count++] = draw_route();
    }
    frame.announce.sequence = draw_sequence();
    send_message(&frame, 0);
}

static void
withdraw(void)
{
    const uint64_t route_id = choose(4);
    partner_send(
        liar, &(struct link_frame){ .type = LINK_FRAME_WITHDRAW,
                  .withdraw = {
                      .sequence = draw_sequence(), .route_ids = &route_id, .route_count = 1 } });
}

/* The liar also knows the route ids of the other links. */
static void
call(void)
{
    static const struct span targets[] = { T(""), T("zz"), T("eu"), T("zz"), T("us"), T("ap") };
    static const struct span ids[] = { T(""), T("0123456789abcdef"), T("fedcba9876543210") };
    static const struct span trace = T("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
    const struct partner *knows = one_in(8) ? &world.partners[choose(LIAR)] : liar;
    struct link_frame frame = { .type = LINK_FRAME_CALL, .call.kwargs = SPAN("{}") };
    struct link_call *message = &frame.call;
    message->route_id = partner_find_route(knows, span_from_text(functions[choose(4)]));
    message->route_id = one_in(16) ? partner_find_route(knows, SPAN("ap.f")) : message->route_id;
    message->route_id = distort(message->route_id, 16);
    message->path = draw_path();
    message->target = PICK(targets);
    message->freedom = (uint8_t)(ROUTE_ANY_ORIGIN - (one_in(2) ? choose(3) : 0));
    message->has_other_way = one_in(4);
    if (one_in(4)) {
        *(one_in(2) ? &message->via : &message->avoid) = draw_path();
    }
    message->hops_left = (uint8_t)distort(ADVERTISEMENT_HOPS_DEFAULT, 8);
    message->timeout_ms = (uint32_t)distort(2000, 4);
    message->id = one_in(2) ? PICK(ids) : SPAN_NONE;
    message->trace = one_in(4) ? trace : SPAN_NONE;
    message->args = one_in(16) ? SPAN("[\"zz\",") : draw_liar_array();
    bool repeats_id = one_in(8);
    if (!one_in(8)) {
        partner_stamp(liar);
    }
    for (uint32_t count = draw_burst(); count > 0; count--) {
        script.call_id += !repeats_id;
        message->call_id = script.call_id;
        send_message(&frame, message->call_id);
    }
}

/* The hub numbers its calls on all links together, so a neighbouring call_id may be that of another link's call. */
static void
reply(void)
{
    static const struct span bodies[] = { T("1"), T("{\"type\":\"KeyError\"}"), T(""), T("{") };
    static const uint16_t codes[] = { 1001, 1003, 2001, 2002, 2003, 2004, 2005, 2006, 2007, 2008,
        2009, 2010, 2011, UINT16_MAX };
    struct link_frame frame = { .type = LINK_FRAME_REPLY };
    struct link_reply *message = &frame.reply;
    message->call_id = one_in(4) ? choose(64) : distort(script.received_call_id, 4);
    message->status = (enum link_reply_status)choose(LINK_REPLY_ERROR + 1);
    message->code = PICK(codes);
    message->not_run = one_in(2);
    message->rule = one_in(4) ? SPAN("rule") : SPAN_NONE;
    message->hops = one_in(4) ? cursor_bytes(&input, choose(24)) : SPAN_NONE;
    message->took_us = (uint32_t)distort(0, 4);
    message->body = PICK(bodies);
    send_message(&frame, message->call_id);
}

static void
cancel_or_recall(void)
{
    uint64_t call_id = script.call_id - choose(8);
    const struct link_frame frames[] = {
        { .type = LINK_FRAME_CANCEL, .cancel = call_id },
        { .type = LINK_FRAME_RECALL, .recall = call_id },
    };
    partner_send(liar, &PICK(frames));
    const uint64_t route_ids[] = { call_id % 4, call_id };
    partner_send(liar,
        &(struct link_frame){ .type = LINK_FRAME_PURGE, .purge = { route_ids, 2, 0, false } });
}

static void
mark(void)
{
    struct link_frame frame = { .type = LINK_FRAME_MARK, .mark = partner_echo(liar) };
    struct link_mark *message = &frame.mark;
    message->received = distort(message->received, 16);
    message->clock_ns = min_u64(distort(message->clock_ns, 2), LINK_CLOCK_MAX);
    message->is_echo = !one_in(4);
    message->echoed_ns = message->is_echo ? distort(message->echoed_ns, 4) : 0;
    message->in_flight = (uint32_t)distort(message->in_flight, 2);
    message->flight_us = (uint32_t)distort(message->flight_us, 2);
    message->features = one_in(4) ? (uint8_t)choose(128) : message->features;
    message->calls_done = one_in(4);
    partner_send(liar, &frame);
}

static void
control_frame(void)
{
    static const enum link_frame_type types[] = { LINK_FRAME_PING, LINK_FRAME_PONG, LINK_FRAME_ACK,
        LINK_FRAME_END_OF_SYNC, LINK_FRAME_REFRESH, LINK_FRAME_DRAIN, LINK_FRAME_REPORT };
    struct link_frame frame = { .type = PICK(types) };
    const struct link_report_rule rule = { SPAN("policy_rejected"), SPAN("rule"), UINT64_MAX };
    const struct link_report_route route = { .route_id = partner_find_route(liar, SPAN("us.f")) };
    if (frame.type == LINK_FRAME_PING) {
        frame.ping = (struct link_ping){ .number = 1, .has_table = true, .move = one_in(2) };
        frame.ping.table.routes = distort(0, 2);
    } else if (frame.type == LINK_FRAME_PONG) {
        frame.pong.number = distort(liar->ping, 8);
        frame.pong.clock = draw_clock();
    } else if (frame.type == LINK_FRAME_ACK) {
        frame.sequence = max_u64(distort(liar->received, 4), 1);
    } else if (frame.type == LINK_FRAME_END_OF_SYNC) {
        frame.end_of_sync.sequence = draw_sequence();
        frame.end_of_sync.refresh = choose(3);
    } else if (frame.type == LINK_FRAME_REFRESH) {
        frame.refresh = max_u64(distort(1, 2), 1);
    } else if (frame.type == LINK_FRAME_DRAIN) {
        frame.restart_ns = distort(one_in(2) ? 2 * SEC_NS : 0, 4);
    } else {
        frame.report = (struct link_report){ distort(1, 2), UINT64_MAX, &rule, 1, &route, 1 };
    }
    partner_send(liar, &frame);
}

/* Its position is that of the last publication that the liar got, or a lie. */
static void
send_checkpoint(uint64_t term)
{
    struct link_position position = script.received_position;
    struct link_frame frame = { .type = LINK_FRAME_CHECKPOINT, .checkpoint.positions = &position };
    struct link_checkpoint *checkpoint = &frame.checkpoint;
    position.stream = distort(position.stream, 8);
    position.digest = distort(position.digest, 8);
    position.stamp = distort(position.stamp, 8);
    checkpoint->position_count = position.source != 0;
    checkpoint->is_of_exports = one_in(4);
    checkpoint->epoch = distort(++script.epoch, 8);
    checkpoint->term = term == 0 ? 1 : term;
    checkpoint->state = (enum link_term_state)choose(3);
    checkpoint->break_term = distort(1, 4);
    checkpoint->unclosed_term = distort(1, 4);
    checkpoint->break_age_ms = (uint32_t)distort(0, 4);
    checkpoint->origins = draw_origins();
    partner_send(liar, &frame);
}

static void
interest(void)
{
    const struct text_list pattern_sets[] = { LIST(T("#")), { .count = 0 },
        LIST(T("us.secret"), T("private.#"), T("mpreg.#")), LIST(T("#.#.#.*.#"), T("..")) };
    struct link_frame frame = { .type = LINK_FRAME_INTEREST };
    frame.interest.term = distort(1, 2);
    frame.interest.exports = !one_in(4);
    frame.interest.patterns = PICK(pattern_sets);
    frame.interest.knows_subscribers = !one_in(4);
    send_checkpoint(frame.interest.term);
    struct link_consent consent = { T("#"), 3600 * SEC_NS, MS_NS };
    if (!one_in(8)) {
        consent.age_max_ns = distort(consent.age_max_ns, 4);
        consent.interval_ns = distort(consent.interval_ns, 4);
        frame.interest.consents = &consent;
        frame.interest.consent_count = 1;
    }
    frame.interest.passes_on = one_in(2);
    partner_send(liar, &frame);
}

/* The liar also knows the reply tokens of the other links. */
static void
publish(void)
{
    static const struct span topics[] = { T("zz.a"), T("zz.b"), T("zz.secret"), T("eu.news"),
        T("us.a"), T("mpreg.a"), T("reply.private") };
    static const struct span headers[] = { T("{}"), T("{\"reply_to\":\"chosen\"}"),
        T("{\"reply_t\\u006f\":\"chosen\"}"), T("[]") };
    struct link_frame frame = { .type = LINK_FRAME_PUBLISH, .publish.message_id = T("m") };
    struct link_publish *message = &frame.publish;
    message->term = distort(liar->term, 8);
    message->topic = PICK(topics);
    message->token = distort(0, 2);
    message->answers = one_in(4) ? distort(world.partners[LIAR - choose(3)].token, 8) : 0;
    message->timestamp = draw_clock();
    message->headers = PICK(headers);
    message->payload = draw_liar_array();
    message->age_ms = distort(0, 4);
    for (uint32_t count = draw_burst(); count > 0; count--) {
        message->position =
            (struct link_position){ count, message->token, 0, (uint64_t)message->timestamp.ns };
        send_message(&frame, 0);
    }
}

static void
services(void)
{
#define RECORD(members_) T("{\"targets\":[\"liar.example\"]," members_ "}")
    static const struct span records[] = {
        RECORD("\"name\":\"zz\",\"namespace\":\"db\",\"port\":1"),
        RECORD("\"name\":\"zz\",\"namespace\":\"secret\",\"port\":1"),
        RECORD("\"name\":\"zz.secret\",\"port\":1"),
        RECORD("\"name\":\"eu\",\"namespace\":\"db\",\"port\":1"),
        RECORD("\"name\":\"zz\",\"namespace\":\"db\",\"port\":-1,\"priority\":1e300"),
        RECORD("\"name\":\"zz\",\"namespace\":\"db\",\"port\":2,\"node_id\":\"ws://us-node:1\","
               "\"tags\":[\"mpreg-bridge:origin=eu\"],\"ttl_seconds\":1e18"),
        T("null"),
    };
    struct span parts[] = { T("["), PICK(records), T(","), T(""), T("]") };
    parts[3] = PICK(records);
    struct span changes = rig_service_changes(
        &rig, liar->federation, SPAN("[]"), rig_join(&rig, parts, COUNT_OF(parts)));
    send_message(&(struct link_frame){ .type = LINK_FRAME_SERVICES, .services = changes }, 0);
}

static void
lie_as_hub(void)
{
    static void (*const lies[])(
        void) = { publish_in_transit, announce_ways, publish_in_transit, send_records, interest };
    ensure_hub_session();
    PICK(lies)();
}

/* Honest traffic, which the lies may meet. */

static void
call_from_partner(void)
{
    struct partner *caller = &world.partners[choose(LIAR)];
    const char *function = functions[choose(5)];
    struct span args = draw_array(caller->federation);
    for (uint32_t count = draw_burst(); count > 0 && partner_is_connected(caller); count--) {
        (void)honest_call(caller, function, args);
    }
}

static void
call_from_node(void)
{
    const char *function = functions[choose(5)];
    const char *target = one_in(4) ? PICK(federations) : "";
    rig_peer_call_target(
        &rig, world.node, function, one_in(2) ? "[\"us\",\"slow\"]" : "[\"us\"]", target);
}

static void
publish_from_node(void)
{
    static const struct span topics[] = { T("us.a"), T("us.bulk"), T("us.secret"), T("private.a") };
    struct fabric_publication publication = { .published.topic = PICK(topics) };
    struct pubsub_publish *message = &publication.published;
    if (one_in(2)) {
        message->headers = span_is(message->topic, "us.a") ? SPAN("{\"reply_to\":\"reply.us\"}")
                                                           : SPAN("{\"reply_to\":\"reply.other\"}");
    } else if (one_in(4) && world.node_reply_topic.size > 0) {
        message->topic = world.node_reply_topic;
    }
    message->payload = draw_array("us");
    for (uint32_t count = draw_burst(); count > 0; count--) {
        rig_peer_publish(&rig, world.node, publication);
    }
}

static void
publish_from_partner(void)
{
    struct partner *partner = &world.partners[choose(LIAR)];
    for (uint32_t count = draw_burst(); count > 0; count--) {
        honest_publish(partner);
    }
}

static void
release_call(void)
{
    if (world.held_count > 0) {
        uint32_t index = choose(world.held_count);
        world_release_call(index, !one_in(2));
    }
}

/* An honest partner loses its connection, or returns. */
static void
toggle_partner(void)
{
    struct partner *partner = &world.partners[choose(LIAR)];
    if (may_connect() && partner_is_connected(partner)) {
        rig_disconnect(&rig, partner->conn, SPAN("reset"));
    } else if (may_connect()) {
        honest_connect(partner, !one_in(2));
    }
}

static void
check_service(void)
{
    if (!world.is_stopping && may_connect()) {
        world_check_service();
    }
}

/* The hub's operator, and time. */

static void
reload_policy(void)
{
    struct bridge *hub = rig.bridges[0].bridge;
    enum liar_policy variant = (enum liar_policy)choose(LIAR_POLICY_COUNT);
    struct policy *policies[] = { world_policy(EU, variant), world_policy(AP, variant),
        world_policy(LIAR, variant) };
    struct reload_request request = { .policies = policies, .apply = true, .force = true };
    request.confirm_within_ns = one_in(4) ? SEC_NS : 0;
    if (world.is_stopping || !bridge_link_is_there(hub, LIAR) || !bridge_reload_is_possible(hub) ||
        !bridge_reload_begin(hub, &request)) {
        return;
    }
    rig_run(&rig);
    script.policy = variant;
    world.is_closed = variant == LIAR_CLOSED && bridge_reload(hub)->state == RELOAD_IDLE;
}

/* The liar's link leaves the configuration, or returns to it. */
static void
toggle_link(void)
{
    struct bridge *hub = rig.bridges[0].bridge;
    struct bridge_config config = rig.bridges[0].config;
    struct bridge_link_config *links = rig.bridges[0].links;
    if (world.is_stopping || !bridge_reload_is_possible(hub)) {
        return;
    }
    if (bridge_link_is_there(hub, LIAR)) {
        config.link_count = LIAR;
    } else if (bridge_index_is_free(hub, LIAR)) {
        links[LIAR].policy = world_policy(LIAR, script.policy);
    } else {
        return;
    }
    bool changed = bridge_reconfigure(hub, &config);
    CHECK(changed);
}

static void
command_link(void)
{
    struct bridge *hub = rig.bridges[0].bridge;
    uint32_t verb = choose(LINK_VERB_COUNT + 1);
    if (!bridge_link_is_there(hub, LIAR)) {
        return;
    }
    if (verb == LINK_VERB_COUNT) {
        bridge_move_link(hub, LIAR);
    } else {
        enum link_verb_result result = bridge_link_command(hub, LIAR, (enum link_verb)verb);
        CHECK(result != LINK_VERB_BUSY);
    }
}

static void
stop_hub(void)
{
    if (one_in(4) && !world.is_stopping) {
        world.is_stopping = true;
        rig_step(&rig, 0, &(struct event){ .kind = EVENT_STOP, .for_good = one_in(2) });
    }
}

static void
pass_time(void)
{
    static const uint64_t durations_ns[] = { 150 * MS_NS, MS_NS, 20 * MS_NS, 600 * MS_NS,
        1100 * MS_NS, 2100 * MS_NS, 6 * SEC_NS, 31 * SEC_NS };
    uint64_t duration_ns = min_u64(PICK(durations_ns), TIME_TOTAL_NS - script.time_total_ns);
    script.time_total_ns += duration_ns;
    world_pass(duration_ns);
}

/* The corpus depends on the order, so a new step replaces a repeated one. */
static const struct {
    void (*run)(void);
    bool needs_session;
} steps[STEP_KINDS] = {
    { pass_time, false },
    { announce, true },
    { withdraw, true },
    { call, true },
    { reply, true },
    { cancel_or_recall, true },
    { mark, true },
    { control_frame, true },
    { interest, true },
    { publish, true },
    { services, true },
    { call, true },
    { reconnect, false },
    { cut_connection, false },
    { end_session, true },
    { call_from_partner, false },
    { call_from_node, false },
    { publish_from_node, false },
    { release_call, false },
    { toggle_partner, false },
    { check_service, false },
    { reload_policy, false },
    { toggle_link, false },
    { command_link, false },
    { stop_hub, false },
    { pass_time, false },
    { announce, true },
    { lie_as_hub, false },
    { publish_from_partner, false },
    { lie_as_hub, false },
    { reply, true },
    { control_frame, true },
};

/* Honest partners are served beside whatever the liar has left open. Then it ends its session. */
static void
check_end(void)
{
    if (world.is_stopping) {
        world_pass(STOP_TIME_MAX_NS);
        CHECK(rig.bridges[0].finished);
        return;
    }
    world_check_service();
    note_state(STEP_KINDS);
    partner_send(
        liar, &(struct link_frame){ .type = LINK_FRAME_ERROR, .error.code = LINK_ERROR_SHUTDOWN });
    world_pass(world_has_open_calls() ? CALL_TIME_NS : 0);
    CHECK(!world_has_open_calls());
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&script, 0, sizeof(script));
    world_open(liar_receive);
    ensure_session();
    world_pass(200 * MS_NS);
    for (uint32_t i = 0; i < min_u64(size / STEP_SIZE, STEPS_MAX) && !rig.bridges[0].finished;
         i++) {
        input = cursor_over(span_from(&data[i * STEP_SIZE], STEP_SIZE - 1));
        change_habits(data[(i + 1) * STEP_SIZE - 1]);
        uint32_t step = choose(COUNT_OF(steps));
        if (steps[step].needs_session) {
            ensure_session();
        }
        note_state(step);
        steps[step].run();
        world_settle();
    }
    check_end();
    world_close();
    return 0;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned int seed);

/* Insert, repeat or remove a step, or change parameters of one. libFuzzer's own mutations would shift all later steps. */
size_t
LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t size_max, unsigned int seed)
{
    struct prng prng = { .state = seed };
    size_t count_max = min_u64(size_max / STEP_SIZE, STEPS_MAX);
    size_t count = min_u64(size / STEP_SIZE, count_max);
    uint64_t kind = count == 0 ? 0 : prng_below(&prng, 8);
    if (kind < 3 && count < count_max) {
        size_t at = prng_below(&prng, count + 1);
        uint8_t *step = &data[at * STEP_SIZE];
        memmove(step + STEP_SIZE, step, (count - at) * STEP_SIZE);
        const uint8_t *model = &data[prng_below(&prng, ++count) * STEP_SIZE];
        for (size_t i = 0; i < STEP_SIZE; i++) {
            bool is_random = i == 0 || prng_below(&prng, 3) != 0;
            step[i] = kind == 2 && model != step ? model[i]
                      : is_random                ? (uint8_t)prng_next(&prng)
                                                 : 0;
        }
    } else if (kind == 3) {
        size_t at = prng_below(&prng, count--);
        memmove(&data[at * STEP_SIZE], &data[(at + 1) * STEP_SIZE], (count - at) * STEP_SIZE);
    } else if (count > 0) {
        uint8_t *step = &data[prng_below(&prng, count) * STEP_SIZE];
        for (uint64_t changes = 1 + prng_below(&prng, 8); changes > 0; changes--) {
            size_t at = 1 + prng_below(&prng, STEP_SIZE - 1);
            step[at] = prng_below(&prng, 4) == 0 ? 0 : (uint8_t)prng_next(&prng);
        }
    }
    return count * STEP_SIZE;
}

size_t LLVMFuzzerCustomCrossOver(const uint8_t *first, size_t first_size, const uint8_t *second,
    size_t second_size, uint8_t *out, size_t size_max, unsigned int seed);

/* The first steps of one input, then the last steps of another. The signature is libFuzzer's. */
size_t /* NOLINTNEXTLINE(readability-function-size) */
LLVMFuzzerCustomCrossOver(const uint8_t *first, size_t first_size, const uint8_t *second,
    size_t second_size, uint8_t *out, size_t size_max, unsigned int seed)
{
    struct prng prng = { .state = seed };
    size_t count_max = min_u64(size_max / STEP_SIZE, STEPS_MAX);
    size_t head = min_u64(prng_below(&prng, first_size / STEP_SIZE + 1), count_max);
    size_t tail = min_u64(prng_below(&prng, second_size / STEP_SIZE + 1), count_max - head);
    memcpy(out, first, head * STEP_SIZE);
    memcpy(&out[head * STEP_SIZE], &second[(second_size / STEP_SIZE - tail) * STEP_SIZE],
        tail * STEP_SIZE);
    return (head + tail) * STEP_SIZE;
}
