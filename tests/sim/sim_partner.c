/* SPDX-License-Identifier: Apache-2.0 */
/* sim_partner.c - the frames of a scripted far bridge. */
#include "tests/sim/sim_partner.h"

#include <string.h>

#include "tests/support/link_numbered.h"

constexpr uint64_t FEATURES = LINK_FEATURES_REQUIRED | LINK_FEATURE_LARGE_BATCHES;

void
sim_partner_init(struct sim_partner *partner, struct sim_scenario *scenario,
    const struct sim_host *self, struct sim_host *bridge)
{
    *partner = (struct sim_partner){ .scenario = scenario, .self = self, .bridge = bridge };
    buf_init(&partner->out, &scenario->world.mem, SIZE_MAX);
    buf_init(&partner->args, &scenario->world.mem, SIZE_MAX);
    arena_init(&partner->arena, &scenario->world.mem);
    arena_init(&partner->joined, &scenario->world.mem);
    link_assembly_init(&partner->assembly, &scenario->world.mem);
}

void
sim_partner_destroy(struct sim_partner *partner)
{
    buf_destroy(&partner->out);
    buf_destroy(&partner->args);
    arena_destroy(&partner->arena);
    arena_destroy(&partner->joined);
    link_assembly_clear(&partner->assembly);
}

void
sim_partner_send(struct sim_partner *partner)
{
    CHECK(!partner->out.overflowed);
    partner->sent += link_frame_is_numbered((enum link_frame_type)partner->out.data[4]);
    if (partner->stream != NULL) {
        sim_world_client_send(&partner->scenario->world, partner->stream, buf_span(&partner->out));
    }
    buf_reset(&partner->out);
}

static struct text_list
own_path(const struct sim_partner *partner)
{
    return (struct text_list){ .items = &partner->self->bridge_config.federation, .count = 1 };
}

struct link_hello
sim_partner_hello(struct sim_partner *partner)
{
    struct sim_world *world = &partner->scenario->world;
    return (struct link_hello){
        .version_min = LINK_VERSION,
        .version_max = LINK_VERSION,
        .features = FEATURES,
        .federation = partner->self->bridge_config.federation,
        .bridge = partner->self->bridge_config.name,
        .session = prng_next(&world->prng) | 1,
        .boot = 1,
        .clock = sim_world_now(world, partner->self).wall,
        .keepalive_ns = LINK_KEEPALIVE_MAX_NS,
    };
}

void
sim_partner_connect(struct sim_partner *partner, const struct link_hello *hello)
{
    struct sim_world *world = &partner->scenario->world;
    if (partner->stream != NULL) {
        sim_world_reset(world, partner->stream);
    }
    while (partner->stream != NULL) {
        sim_scenario_wait(partner->scenario, 20 * MS_NS);
    }
    partner->stream =
        sim_world_connect_link(world, SIM_OTHER_CLIENT, partner->self, partner->bridge);
    partner->acknowledges = true;
    partner->sent = 0;
    partner->received = partner->acknowledged = 0;
    partner->route_count = 0;
    link_assembly_clear(&partner->assembly);
    link_encode_hello(&partner->out, hello);
    sim_partner_send(partner);
    link_encode_end_of_sync(&partner->out, &(struct link_end_of_sync){ .sequence = 1 });
    sim_partner_send(partner);
}

struct link_frame
sim_partner_decode(struct sim_partner *partner, struct span bytes)
{
    struct link_frame frame;
    arena_reset(&partner->arena);
    enum link_result result = link_decode_joined(bytes, &partner->arena, &frame);
    CHECK(result == LINK_OK);
    return frame;
}

bool
sim_partner_join(struct sim_partner *partner, struct span *bytes)
{
    const struct link_assembly_limits limits = { .payload_max = LINK_FRAME_SIZE_MAX,
        .pool = { .capacity = UINT32_MAX } };
    const struct link_frame frame = sim_partner_decode(partner, *bytes);
    if (frame.type != LINK_FRAME_SEGMENT) {
        return true;
    }
    arena_destroy(&partner->joined);
    enum link_result result =
        link_assembly_add(&partner->assembly, &frame.segment, &limits, &partner->joined, bytes);
    CHECK(result == LINK_OK);
    if (bytes->size == 0) {
        sim_partner_receive(partner, &frame);
    }
    return bytes->size > 0;
}

static void
send_mark(struct sim_partner *partner, struct link_mark mark)
{
    uint8_t bytes[LINK_MARK_SIZE];
    mark.received = partner->acknowledged;
    mark.clock_ns = partner->scenario->world.now_ns;
    mark.features = (uint8_t)FEATURES;
    link_encode_mark(bytes, &mark);
    buf_add(&partner->out, span_from(bytes, sizeof(bytes)));
    sim_partner_send(partner);
}

void
sim_partner_receive(struct sim_partner *partner, const struct link_frame *frame)
{
    bool numbered = link_frame_is_numbered(frame->type);
    partner->received += numbered;
    for (uint32_t i = 0; frame->type == LINK_FRAME_ANNOUNCE && i < frame->announce.route_count;
         i++) {
        const struct link_route *route = &frame->announce.routes[i];
        CHECK(partner->route_count < SIM_PARTNER_ROUTES_MAX);
        partner->routes[partner->route_count].id = route->route_id;
        snprintf(partner->routes[partner->route_count++].name, SIM_TEXT_MAX, "%.*s",
            SPAN_ARGS(route->advertisement.identity.name));
    }
    if (frame->type == LINK_FRAME_PING) {
        link_encode_pong(&partner->out, &(struct link_pong){ .number = frame->ping.number });
        sim_partner_send(partner);
    }
    if (partner->acknowledges &&
        (frame->type == LINK_FRAME_PING || (numbered && partner->received % 8 == 0))) {
        partner->acknowledged = partner->received;
        link_encode_ack(&partner->out, partner->received);
        sim_partner_send(partner);
    }
    if (partner->acknowledges && frame->type == LINK_FRAME_MARK && !frame->mark.is_echo) {
        partner->acknowledged = partner->received;
        send_mark(partner, (struct link_mark){ .is_echo = true,
                               .echoed_ns = frame->mark.clock_ns,
                               .in_flight = frame->mark.in_flight,
                               .flight_us = frame->mark.flight_us });
    }
}

uint64_t
sim_partner_route(const struct sim_partner *partner, const char *name)
{
    for (uint32_t i = partner->route_count; i-- > 0;) {
        if (strcmp(partner->routes[i].name, name) == 0) {
            return partner->routes[i].id;
        }
    }
    return 0;
}

const struct sim_request *
sim_partner_call(struct sim_partner *partner, struct sim_request request, struct link_call call)
{
    request.from = partner->self;
    const struct sim_request *made = sim_scenario_record(partner->scenario, &request);
    buf_reset(&partner->args);
    sim_request_write_args(&partner->args, made);
    call.call_id = call.call_id != 0 ? call.call_id : UINT32_MAX + (uint64_t)made->id;
    call.route_id = call.route_id != 0 ? call.route_id : sim_partner_route(partner, made->function);
    call.timeout_ms = call.timeout_ms != 0 ? call.timeout_ms : SIM_CALL_TIMEOUT_NS / MS_NS;
    call.path = call.path.count != 0 ? call.path : own_path(partner);
    call.hops_left = ADVERTISEMENT_HOPS_DEFAULT;
    call.args = buf_span(&partner->args);
    call.kwargs = SPAN("{}");
    send_mark(partner, (struct link_mark){}); /* it tells the age of the call */
    link_encode_call_head(&partner->out, &call);
    buf_add(&partner->out, call.args);
    buf_add(&partner->out, call.kwargs);
    sim_partner_send(partner);
    return made;
}

void
sim_partner_cancel(struct sim_partner *partner, uint64_t call_id)
{
    link_encode_cancel(&partner->out, call_id);
    sim_partner_send(partner);
}

void
sim_partner_reply(struct sim_partner *partner, const struct link_reply *reply)
{
    link_encode_reply_head(&partner->out, reply);
    buf_add(&partner->out, reply->body);
    sim_partner_send(partner);
}

void
sim_partner_announce(struct sim_partner *partner, uint64_t route_id, const char *name)
{
    const struct advertisement advertisement = {
        .identity = { span_from_text(name), span_from_text(name), SPAN("1.0.0"), { .major = 1 },
            NULL },
        .origin = partner->self->bridge_config.federation,
        .path = own_path(partner),
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .ttl_ns = 120 * SEC_NS,
        .has_classes = true,
    };
    const struct link_route route = { .route_id = route_id, .advertisement = advertisement };
    link_encode_announce(&partner->out,
        &(struct link_announce){
            .sequence = partner->sent + 1, .routes = &route, .route_count = 1 },
        NULL);
    sim_partner_send(partner);
}

void
sim_partner_withdraw(struct sim_partner *partner, uint64_t route_id)
{
    link_encode_withdraw(&partner->out,
        &(struct link_withdraw){
            .sequence = partner->sent + 1, .route_ids = &route_id, .route_count = 1 });
    sim_partner_send(partner);
}
