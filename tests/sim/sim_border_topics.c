/* SPDX-License-Identifier: Apache-2.0 */
/* sim_border_topics.c - see sim_border_topics.h. */
#include "tests/sim/sim_border_topics.h"

#include "tests/support/link_frames.h"

#define TURNS 150u

/* The beginning of a record of the partner. */
#define RECORD(id)                                                                                 \
    "{\"id\":" #id ",\"provider\":" #id ",\"path\":[\"us\"],\"hops_left\":5,\"record\":"

/* Connections that calls have left idle are closed by then. */
#define IDLE_NS (60 * SEC_NS)

static const char rules[] =
    "topics:\n"
    "  export: {rules: [{id: cards, match: {topic: 'inside.cards.**'}, action: reject},\n"
    "    {id: news, match: {topic: 'inside.{t**}'}, set: {topic: 'hub.{t}'}, replies: true, "
    "action: accept}]}\n"
    "  import: {rules: [{id: own, match: {topic: 'partner.*'}, action: accept},\n"
    "    {id: plain, match: {topic: 'plain.{t}.notice'}, set: {topic: '{t}.notice'}, action: "
    "accept}]}\n"
    "services:\n"
    "  export: {rules: [{id: db, match: {service: db.shop}, action: accept}]}\n"
    "  import: {rules: [{id: own, match: {service: '*.partner'}, action: accept}]}\n";

/* No frame to the partner contains one of the first, and no message from the bridge to its cluster one of the second. */
static const char *const kept_in[] = { "inside.", "cards", "private", "vault", "mpreg.", "ws://" };
static const char *const kept_out[] = { "chosen", "mpreg.notice", "forged" };

struct episode {
    struct sim_partner *partner;
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_stream *client;
    uint64_t term;  /* of the hub's INTEREST */
    uint64_t token; /* of its last request */
    uint32_t exported;
    uint32_t imported;
    uint32_t replies;
};

static void
forbid(struct episode *episode, struct span bytes, const char *text, const char *where)
{
    struct span rest = sim_text_after(bytes, text);
    if (rest.data != NULL) {
        sim_scenario_fail(episode->scenario, NULL, "%s gets %s%.*s", where, text, SPAN_ARGS(rest));
    }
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
    for (size_t i = 0; i < COUNT_OF(kept_in); i++) {
        forbid(episode, bytes, kept_in[i], "the partner");
    }
    sim_partner_receive(episode->partner, &frame);
    if (frame.type == LINK_FRAME_INTEREST) {
        episode->term = frame.interest.term;
    } else if (frame.type == LINK_FRAME_PUBLISH) {
        episode->exported++;
        episode->token = frame.publish.token;
    }
}

static void
on_closed(void *owner)
{
    struct episode *episode = owner;
    episode->partner->stream = NULL;
}

static void
on_sent(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    struct episode *episode = owner;
    if (stream == episode->client && to == 0) {
        episode->imported += sim_text_after(bytes, "\"topic\":\"partner.").data != NULL;
        episode->replies += sim_text_after(bytes, "\"topic\":\"private.reply").data != NULL;
    }
    if (stream->port == PORT_CLUSTER && stream->ends[0].kind == SIM_END_HOST &&
        stream->ends[1 - to].host == episode->partner->bridge->index) {
        for (size_t i = 0; i < COUNT_OF(kept_out); i++) {
            forbid(episode, bytes, kept_out[i], "the cluster");
        }
    }
}

#define DRAW(episode, texts)                                                                       \
    span_from_text((texts)[prng_below(&(episode)->world->prng, COUNT_OF(texts))])

static void
publish_as_partner(struct episode *episode)
{
    static const char *const topics[] = { "partner.news", "partner.news", "partner.news", "chosen",
        "plain.mpreg.notice", "mpreg.notice", "partner.\n" };
    static const char *const headers[] = { "{}", "{}", "{\"reply_to\":\"chosen\"}",
        "{\"reply\\u005fto\":\"chosen\",\"reply_to\":\"chosen\"}", "null", "[]", "{" };
    static const char *const payloads[] = { "1", "1", "1", "{\"a\":[]}", "", "[", "\"\xff\"",
        "1,\"topic\":\"chosen\"" };
    static const char *const ids[] = { "m", "m", "m", "\xff", "" };
    struct link_frame frame = { .type = LINK_FRAME_PUBLISH, .publish.term = episode->term };
    struct link_publish *publish = &frame.publish;
    publish->topic = DRAW(episode, topics);
    publish->headers = DRAW(episode, headers);
    publish->payload = DRAW(episode, payloads);
    publish->message_id = DRAW(episode, ids);
    publish->timestamp.ns = (int64_t)prng_next(&episode->world->prng);
    publish->token = prng_below(&episode->world->prng, 2);
    if (sim_scenario_one_in(episode->scenario, 4)) {
        publish->answers = episode->token + 1;
        publish->payload = SPAN("\"forged\"");
    } else if (sim_scenario_one_in(episode->scenario, 3)) {
        publish->answers = episode->token;
    }
    send_frame(episode, &frame);
}

static void
say(struct episode *episode, const char *text)
{
    sim_world_client_send(episode->world, episode->client, span_from_text(text));
}

static void
publish_as_client(struct episode *episode)
{
    static const char *const topics[] = { "inside.news", "inside.cards.visa", "private.news",
        "mpreg.summary" };
    char text[512];
    struct span topic = DRAW(episode, topics);
    snprintf(text, sizeof(text),
        "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":{\"topic\":\"%.*s\",\"payload\":1,"
        "\"timestamp\":1,\"message_id\":\"m\",\"publisher\":\"c\","
        "\"headers\":{\"reply_to\":\"private.reply\"}}}",
        SPAN_ARGS(topic));
    say(episode, text);
}

static void
begin(struct episode *episode)
{
    static const struct span everything = { (const uint8_t *)"#", 1 };
    struct link_hello hello = sim_partner_hello(episode->partner);
    say(episode,
        "{\"role\":\"pubsub-subscribe\",\"u\":\"s\",\"subscription\":{\"subscription_id\":\"s\","
        "\"patterns\":[{\"pattern\":\"#\"}],\"subscriber\":\"c\",\"created_at\":1}}");
    say(episode, "{\"role\":\"rpc\",\"u\":\"r\",\"cmds\":[{\"name\":\"r\",\"fun\":\"dns_register\","
                 "\"args\":[{"
                 "\"name\":\"vault\",\"namespace\":\"shop\",\"protocol\":\"tcp\",\"port\":1,"
                 "\"targets\":[\"a\"]}]}]}");
    sim_partner_connect(episode->partner, &hello);
    send_frame(episode, &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT,
                            .checkpoint = { .epoch = 1, .term = 1 } });
    send_frame(
        episode, &(struct link_frame){ .type = LINK_FRAME_INTEREST,
                     .interest = { .term = 1, .exports = true, .patterns = { &everything, 1 } } });
    send_frame(episode,
        &(struct link_frame){ .type = LINK_FRAME_SERVICES,
            .services = SPAN(
                "{\"records\":[" RECORD(1) "{\"name\":\"chosen\",\"namespace\":\"shop\"}}," RECORD(
                    2) "{\"name\":\"db.partner\",\"tags\":[\"mpreg-bridge:origin=forged\"]}}"
                       "," RECORD(3) "{\"name\":\"forged.partner\",\"port\":-1}},"
                                     "5],\"complete\":\"all\"}") });
    sim_scenario_wait(episode->scenario, 2 * SEC_NS);
}

static uint32_t
count_cluster_connections(struct sim_world *world, uint64_t opened_by)
{
    uint32_t count = 0;
    LIST_EACH (const struct sim_stream, stream, &world->streams, link) {
        count += stream->port == PORT_CLUSTER && stream->opened_at <= opened_by;
    }
    return count;
}

void
sim_border_topics_run(struct sim_partner *partner, struct sim_host *node)
{
    struct sim_scenario *scenario = partner->scenario;
    struct sim_world *world = &scenario->world;
    struct episode episode = { .partner = partner, .scenario = scenario, .world = world };
    const struct sim_scenario_events events = scenario->events;
    sim_scenario_phase(scenario, "topics and services");
    sim_scenario_reload_policy(scenario, partner->bridge, partner->self->federation, rules);
    sim_scenario_wait(scenario, IDLE_NS);
    scenario->events = (struct sim_scenario_events){
        .owner = &episode, .sent = on_sent, .message = on_message, .closed = on_closed
    };
    episode.client = sim_world_connect(world, SIM_OTHER_CLIENT + 1, node);
    uint64_t began_at = world->now_ns;
    uint32_t connections = count_cluster_connections(world, began_at);
    begin(&episode);
    for (uint32_t turn = 0; turn < TURNS && !world->failed; turn++) {
        publish_as_client(&episode);
        for (uint32_t i = 0; i < 4; i++) {
            publish_as_partner(&episode);
        }
        sim_scenario_wait(scenario, 10 * MS_NS);
    }
    if (count_cluster_connections(world, began_at) != connections || partner->stream == NULL) {
        sim_scenario_fail(scenario, NULL, "a connection has closed");
    }
    /* The other checks mean nothing unless the rest passes. */
    if (episode.exported == 0 || episode.imported == 0 || episode.replies == 0) {
        sim_scenario_fail(scenario, NULL, "%u publications left, %u came, and %u replies",
            episode.exported, episode.imported, episode.replies);
    }
    scenario->events = events;
}
