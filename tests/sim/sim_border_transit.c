/* SPDX-License-Identifier: Apache-2.0 */
/* sim_border_transit.c - see sim_border_transit.h. The partner is us, the hub eu and the neighbour ap. af is behind the partner. */
#include "tests/sim/sim_border_transit.h"

#include <stdlib.h>

#include "bridge/protocol/link_way.h"
#include "tests/support/link_frames.h"

#define TURNS   200u
#define TURN_NS (20 * MS_NS)

/* Above that of the checkpoint which the hub has written for the last episode. */
#define EPOCH 1000u

/* The payloads of the partner's publications, by how far they may get. */
#define TO_ALL    "\"lie-to-all\""
#define TO_HUB    "\"lie-to-hub\""
#define TO_NOBODY "\"lie-to-nobody\""

static const char rules[] =
    "topics:\n"
    "  export: {rules: [{id: news, match: {topic: 'news.*'}, transit: true, action: accept}]}\n"
    "  import: {rules: [{id: news, match: {topic: 'news.*'}, origin_header: x-origin, action: "
    "accept}]}\n";

struct path {
    const char *names[3]; /* before the partner's own */
    const char *payload;
};

/* The first two are true. */
static const struct path paths[] = {
    { { NULL }, TO_ALL },
    { { "af" }, TO_ALL },
    { { "ap" }, TO_NOBODY }, /* the hub has a direct link to that origin */
    { { "eu" }, TO_NOBODY },
    { { "af", "eu" }, TO_NOBODY },
    { { "af", "ap" }, TO_HUB },
    { { "ap", "af" }, TO_NOBODY },
};

struct episode {
    struct sim_partner *partner;
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_stream *client;     /* at the hub */
    struct sim_stream *far_client; /* at the neighbour */
    uint64_t term;                 /* of the hub's INTEREST */
    uint64_t revision;
    struct link_position overheard; /* of the neighbour's last publication */
    uint32_t published;             /* by the neighbour */
    uint32_t received;              /* of those, by the hub's client */
    uint32_t passed_to_partner;
    uint32_t passed_to_neighbour; /* from af */
};

static uint32_t
draw(const struct episode *episode, uint64_t count)
{
    return (uint32_t)prng_below(&episode->world->prng, count);
}

static bool
has(struct span bytes, const char *text)
{
    return sim_text_after(bytes, text).data != NULL;
}

static void
send_frame(struct episode *episode, const struct link_frame *frame)
{
    link_frames_encode(&episode->partner->out, frame);
    sim_partner_send(episode->partner);
}

static void
on_message(void *owner, struct span bytes)
{
    struct episode *episode = owner;
    if (!sim_partner_join(episode->partner, &bytes)) {
        return;
    }
    const struct link_frame frame = sim_partner_decode(episode->partner, bytes);
    if (has(bytes, "lie-to-")) {
        sim_scenario_fail(episode->scenario, NULL, "a publication returns to the partner");
    }
    sim_partner_receive(episode->partner, &frame);
    episode->passed_to_partner += frame.type == LINK_FRAME_PUBLISH;
    if (frame.type == LINK_FRAME_INTEREST) {
        episode->term = frame.interest.term;
    }
}

static void
on_closed(void *owner)
{
    struct episode *episode = owner;
    episode->partner->stream = NULL;
}

static void
check_at_hub(struct episode *episode, struct span bytes)
{
    struct span number = sim_text_after(bytes, "\"payload\":{\"honest\":");
    bool names_neighbour = has(bytes, "\"x-origin\":\"ap\"");
    if (has(bytes, TO_NOBODY) || (has(bytes, "lie-to-") && names_neighbour)) {
        sim_scenario_fail(episode->scenario, NULL, "the hub's client gets %.*s", SPAN_ARGS(bytes));
    } else if (number.data != NULL &&
               (strtoul((const char *)number.data, NULL, 10) != episode->received++ ||
                   !names_neighbour)) {
        sim_scenario_fail(episode->scenario, NULL, "in place of publication %u comes %.*s",
            episode->received - 1, SPAN_ARGS(bytes));
    }
}

static void
on_sent(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    struct episode *episode = owner;
    bool is_on_honest_link = stream->port == PORT_LINK && stream->ends[0].kind == SIM_END_HOST;
    if (stream == episode->client && to == 0) {
        check_at_hub(episode, bytes);
    } else if (stream == episode->far_client && to == 0) {
        episode->passed_to_neighbour += has(bytes, "\"x-origin\":\"af\"");
    } else if (is_on_honest_link && (has(bytes, TO_HUB) || has(bytes, TO_NOBODY))) {
        sim_scenario_fail(episode->scenario, NULL, "the neighbour gets what must avoid it");
    } else if (is_on_honest_link && has(bytes, "\"honest\"")) {
        const struct link_frame frame = sim_partner_decode(episode->partner, bytes);
        episode->overheard =
            frame.type == LINK_FRAME_PUBLISH ? frame.publish.position : episode->overheard;
    }
}

/* `names` has room for those of the path. */
static struct text_list
list_path(const struct path *path, struct span *names)
{
    uint32_t count = 0;
    for (; count < COUNT_OF(path->names) && path->names[count] != NULL; count++) {
        names[count] = span_from_text(path->names[count]);
    }
    return (struct text_list){ names, count };
}

/* With `lies`, also drawn ways, in place of the true one or beside it. */
static void
send_ways(struct episode *episode, bool lies)
{
    struct buf *ways = &episode->partner->args;
    buf_reset(ways);
    for (size_t i = 1; i < COUNT_OF(paths); i++) {
        struct span names[COUNT_OF(paths[0].names)];
        const struct link_way way = { .path = list_path(&paths[i], names), .hops_left = 4 };
        if (lies ? draw(episode, 2) == 0 : i == 1) {
            link_way_encode(ways, &way);
        }
    }
    send_frame(episode, &(struct link_frame){ .type = LINK_FRAME_WAYS, .ways = buf_span(ways) });
}

/* With `lies`, it may speak for the hub's own imports from the partner, and confirm what the neighbour has sent to the hub. */
static void
send_checkpoint(struct episode *episode, bool lies)
{
    struct buf *origins = &episode->partner->args;
    const uint64_t ids[] = { link_origin_id(SPAN("ap")), link_origin_id(SPAN("af")) };
    struct link_frame frame = { .type = LINK_FRAME_CHECKPOINT };
    buf_reset(origins);
    for (uint32_t i = 0; i < 2; i++) {
        const struct link_origin origin = {
            .id = ids[i ^ (ids[0] > ids[1])],
            .use = lies && draw(episode, 2) == 0 ? LINK_ORIGIN_STANDBY : LINK_ORIGIN_TAKEN,
            .distance = (uint8_t)(lies ? draw(episode, LINK_DISTANCE_NONE + 1) : 0),
        };
        link_origin_encode(origins, origin);
    }
    frame.checkpoint = (struct link_checkpoint){
        .is_of_exports = lies && draw(episode, 4) == 0,
        .origins = buf_span(origins),
        .epoch = EPOCH,
        .term = 1,
        .revision = ++episode->revision,
        .positions = &episode->overheard,
        .position_count = lies && episode->overheard.source != 0,
    };
    send_frame(episode, &frame);
}

static void
publish_as_partner(struct episode *episode, const struct path *path, bool avoids)
{
    static const struct span neighbour = { (const uint8_t *)"ap", 2 };
    static const uint64_t leads_ns[] = { 0, SEC_NS, 3600 * SEC_NS, UINT64_MAX / 2 };
    struct span names[COUNT_OF(paths[0].names)];
    struct link_frame frame = { .type = LINK_FRAME_PUBLISH, .publish.term = episode->term };
    struct link_publish *publish = &frame.publish;
    bool is_for_hub = avoids && span_is(span_from_text(path->payload), TO_ALL);
    publish->topic = SPAN("news.all");
    publish->message_id = SPAN("m");
    publish->headers = SPAN("{\"x-origin\":\"ap\"}");
    publish->payload = span_from_text(is_for_hub ? TO_HUB : path->payload);
    publish->path = list_path(path, names);
    publish->avoid = (struct text_list){ &neighbour, avoids };
    publish->hops_left = 4;
    publish->position = episode->overheard;
    publish->position.stamp += leads_ns[draw(episode, COUNT_OF(leads_ns))];
    publish->birth = (struct link_birth){ publish->position.source, publish->position.stamp };
    send_frame(episode, &frame);
}

static void
publish_as_neighbour(struct episode *episode)
{
    char text[512];
    snprintf(text, sizeof(text),
        "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":{\"topic\":\"news.all\","
        "\"payload\":{\"honest\":%u},\"timestamp\":1,\"message_id\":\"m\",\"publisher\":\"c\"}}",
        episode->published++);
    sim_world_client_send(episode->world, episode->far_client, span_from_text(text));
}

static struct sim_stream *
subscribe(struct episode *episode, struct sim_host *node)
{
    struct sim_stream *stream = sim_world_connect(episode->world, SIM_OTHER_CLIENT + 1, node);
    sim_world_client_send(episode->world, stream,
        SPAN("{\"role\":\"pubsub-subscribe\",\"u\":\"s\",\"subscription\":{\"subscription_id\":"
             "\"news\",\"patterns\":[{\"pattern\":\"news.*\"}],\"subscriber\":\"c\","
             "\"created_at\":1}}"));
    return stream;
}

static void
greet(struct episode *episode)
{
    static const struct span everything = { (const uint8_t *)"#", 1 };
    struct link_hello hello = sim_partner_hello(episode->partner);
    struct link_frame frame = { .type = LINK_FRAME_INTEREST };
    frame.interest = (struct link_interest){ .term = 1,
        .exports = true,
        .imports = true,
        .knows_subscribers = true,
        .passes_on = true,
        .patterns = { &everything, 1 } };
    sim_partner_connect(episode->partner, &hello);
    send_checkpoint(episode, false);
    send_frame(episode, &frame);
    send_ways(episode, false);
    sim_scenario_wait(episode->scenario, 3 * SEC_NS);
}

static void
run_turn(struct episode *episode, bool lies)
{
    publish_as_neighbour(episode);
    publish_as_partner(
        episode, &paths[draw(episode, lies ? COUNT_OF(paths) : 2)], draw(episode, 4) == 0);
    if (lies && draw(episode, 8) == 0) {
        (draw(episode, 2) == 0 ? send_ways : send_checkpoint)(episode, true);
    }
    sim_scenario_wait(episode->scenario, TURN_NS);
}

void
sim_border_transit_run(struct sim_partner *partner, struct sim_host *node,
    struct sim_host *neighbour, struct sim_host *far_node)
{
    struct sim_scenario *scenario = partner->scenario;
    struct sim_host *hub = partner->bridge;
    struct episode episode = { .partner = partner, .scenario = scenario };
    const struct sim_scenario_events events = scenario->events;
    episode.world = &scenario->world;
    sim_scenario_phase(scenario, "topics in transit");
    scenario->events = (struct sim_scenario_events){
        .owner = &episode, .sent = on_sent, .message = on_message, .closed = on_closed
    };
    sim_scenario_reload_policy(scenario, neighbour, hub->federation, rules);
    sim_scenario_reload_policy(scenario, hub, neighbour->federation, rules);
    sim_scenario_wait(scenario, SEC_NS);
    sim_scenario_reload_policy(scenario, hub, partner->self->federation, rules);
    episode.client = subscribe(&episode, node);
    episode.far_client = subscribe(&episode, far_node);
    greet(&episode);
    for (uint32_t turn = 0; turn < TURNS && !scenario->world.failed; turn++) {
        run_turn(&episode, turn >= TURNS / 4);
    }
    sim_scenario_wait(scenario, SEC_NS);
    /* The checks mean nothing unless the truth passes. */
    if (episode.received != episode.published || episode.passed_to_partner == 0 ||
        episode.passed_to_neighbour == 0) {
        sim_scenario_fail(scenario, NULL,
            "%u of %u publications reached the hub; %u passed to the partner, and %u from it",
            episode.received, episode.published, episode.passed_to_partner,
            episode.passed_to_neighbour);
    }
    scenario->events = events;
}
