/* SPDX-License-Identifier: Apache-2.0 */
/* sim_pubsub_judge.c - the checks of sim_pubsub.h. */
#include <stdlib.h>
#include <string.h>

#include "bridge/topics/topics.h"
#include "tests/sim/sim_causes.h"
#include "tests/sim/sim_routes.h"
#include "tests/sim/sim_server_items.h"
#include "tests/support/topics_inside.h"

/* A frame may wait so long for a link, and be sent again after that. */
#define QUEUED_NS (60 * SEC_NS)

struct sim_publication *
sim_pubsub_find(struct sim_pubsub *pubsub, struct span bytes)
{
    struct span rest = sim_text_after(bytes, SIM_PAYLOAD_HEAD);
    if (rest.data == NULL) {
        return NULL;
    }
    unsigned long id = strtoul((const char *)rest.data, NULL, 10);
    CHECK(id < pubsub->count);
    return &pubsub->publications[id];
}

static void
fail(struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t host,
    const char *what)
{
    const struct sim_host *hosts = pubsub->world->hosts;
    sim_scenario_fail(pubsub->scenario, NULL, "%s %s (%s %u on %s from %s at %.3f s)",
        hosts[host].name, what, publication->answers == NULL ? "publication" : "reply",
        publication->id, publication->topic, hosts[publication->from].name,
        (double)publication->at / 1e9);
}

static uint32_t
federation_of(const struct sim_pubsub *pubsub, uint32_t host)
{
    return pubsub->world->hosts[host].federation;
}

static void
trace_step(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t from, uint32_t to)
{
    const struct sim_world *world = pubsub->world;
    if (world->trace) {
        printf("      %.3f publication %u: %s > %s\n", (double)world->now_ns / 1e9, publication->id,
            world->hosts[from].name, world->hosts[to].name);
    }
}

/* Policies. */

void
sim_pubsub_judge(struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t node, const char *topic, const char *reply_to)
{
    uint32_t federation = federation_of(pubsub, node);
    char wanted[SIM_TEXT_MAX];
    if (publication->answers != NULL) {
        sim_pubsub_reply_topic(publication->answers, wanted);
        if (federation != federation_of(pubsub, publication->answers->from) ||
            strcmp(topic, wanted) != 0) {
            fail(pubsub, publication, node, "gets a reply to a request of somebody else");
        }
    } else if (!sim_routes_may_arrive(pubsub, publication, federation, topic, false)) {
        fail(pubsub, publication, node, "gets what a policy or a block denies");
    } else if (reply_to[0] != '\0' &&
               !(publication->asks &&
                   sim_routes_may_arrive(pubsub, publication, federation, topic, true) &&
                   span_starts_with(span_from_text(reply_to), SPAN("reply.mpreg-bridge.")))) {
        fail(pubsub, publication, node, "gets a reply_to that a policy denies");
    }
}

/* Duplicates and order. */

static bool
is_wrapped(const struct sim_publication *publication)
{
    return strncmp(publication->topic, "wrap.", strlen("wrap.")) == 0;
}

/* Each publication up to `last` that has overtaken `late` needs an excuse. Returns the last. */
static enum sim_excuse
excuse_disorder(const struct sim_pubsub *pubsub, const struct sim_publication *last,
    const struct sim_publication *late, uint32_t node)
{
    bool has_two_rules = sim_causes_has_two_rules(pubsub, late, node);
    for (const struct sim_publication *early = late + 1; early < last; early++) {
        if (early->from == late->from && early->answers == NULL &&
            early->receipts[node].first_at > pubsub->subscribers[node].since &&
            (is_wrapped(early) == is_wrapped(late) || !has_two_rules) &&
            sim_causes_find(pubsub, early, late, node) == SIM_EXCUSE_NONE) {
            return SIM_EXCUSE_NONE;
        }
    }
    return sim_causes_find(pubsub, last, late, node);
}

void
sim_pubsub_judge_order(
    struct sim_pubsub *pubsub, struct sim_publication *publication, uint32_t node)
{
    const struct sim_publication **newest = pubsub->subscribers[node].newest[publication->from];
    const struct sim_publication *last = newest[is_wrapped(publication)];
    const struct sim_publication *other = newest[!is_wrapped(publication)];
    if (other != NULL && (last == NULL || last->id < other->id) &&
        !sim_causes_has_two_rules(pubsub, publication, node)) {
        last = other;
    }
    struct sim_receipt *receipt = &publication->receipts[node];
    bool is_repeated = receipt->copies++ > 0;
    receipt->first_at = is_repeated ? receipt->first_at : pubsub->world->now_ns;
    publication->received |= SIM_BIT(node);
    /* Replies leave on the subscriber's connection, so they have no order with the publisher's messages. */
    if (!is_repeated && publication->answers != NULL) {
        return;
    }
    if (!is_repeated && (last == NULL || last->id < publication->id)) {
        newest[is_wrapped(publication)] = publication;
        return;
    }
    if (is_repeated && pubsub->repeats_left > 0) {
        pubsub->repeats_left--;
        sim_excuses_note(&pubsub->world->excuses, SIM_FLAW_DUPLICATE, SIM_EXCUSE_KEPT_AGAIN);
        return;
    }
    const char *what = is_repeated ? "gets a duplicate" : "gets publications out of order";
    enum sim_excuse excuse = is_repeated ? sim_causes_find(pubsub, publication, publication, node)
                                         : excuse_disorder(pubsub, last, publication, node);
    if (excuse == SIM_EXCUSE_NONE) {
        fail(pubsub, publication, node, what);
        return;
    }
    sim_excuses_note(
        &pubsub->world->excuses, is_repeated ? SIM_FLAW_DUPLICATE : SIM_FLAW_DISORDER, excuse);
    if (pubsub->world->trace) {
        printf("    %s %s, with excuse %s\n", pubsub->world->hosts[node].name, what,
            sim_excuse_name(excuse));
    }
}

/* Links. */

static void
note_interest(struct sim_pubsub *pubsub, struct sim_interest interest, struct span pattern)
{
    snprintf(interest.pattern, sizeof(interest.pattern), "%.*s", SPAN_ARGS(pattern));
    CHECK(pubsub->interest_count < SIM_INTERESTS_MAX);
    pubsub->interests[pubsub->interest_count++] = interest;
}

static void
judge_interest(
    struct sim_pubsub *pubsub, uint32_t from, uint32_t to, const struct link_interest *interest)
{
    uint64_t now_ns = pubsub->world->now_ns;
    struct sim_rule_set set = { .count = 0 };
    sim_rule_set_add(&set, &pubsub->uses[from][federation_of(pubsub, to)],
        now_ns > QUEUED_NS ? now_ns - QUEUED_NS : 0);
    for (uint32_t i = 0; i < interest->patterns.count; i++) {
        struct span pattern = interest->patterns.items[i];
        bool may_ask = false;
        for (uint32_t k = 0; k < set.count; k++) {
            may_ask = may_ask || sim_topic_rules_may_ask(set.items[k], pattern);
        }
        if (!may_ask) {
            sim_scenario_fail(pubsub->scenario, NULL,
                "%s asks for %.*s, which is in no import rule", pubsub->world->hosts[from].name,
                SPAN_ARGS(pattern));
        }
        note_interest(
            pubsub, (struct sim_interest){ from, to, interest->term, now_ns, "" }, pattern);
    }
}

static bool
was_asked_for(
    const struct sim_pubsub *pubsub, uint32_t from, uint32_t to, const struct link_publish *frame)
{
    for (uint32_t i = pubsub->interest_count; i-- > 0;) {
        const struct sim_interest *interest = &pubsub->interests[i];
        if (interest->from == to && interest->to == from &&
            (interest->term == frame->term || interest->term == UINT64_MAX) &&
            sim_pattern_matches(span_from_text(interest->pattern), frame->topic)) {
            return true;
        }
    }
    return false;
}

/* The frame's path and its sender. false: that is not the route which the publication has taken. */
static bool
read_route(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    const struct link_publish *frame, uint32_t sender, struct sim_topic_route *route)
{
    *route = (struct sim_topic_route){ .count = 0 };
    for (uint32_t i = 0; i <= frame->path.count; i++) {
        uint32_t next = i == frame->path.count ? sender : 0;
        while (i < frame->path.count && next < SIM_ROUTE_MAX &&
               !span_is(frame->path.items[i], sim_federation_names[next])) {
            next++;
        }
        if (next == SIM_ROUTE_MAX || sim_route_has(route, next) ||
            (i > 0 && !sim_publication_may_have_crossed(publication, route->items[i - 1], next))) {
            return false;
        }
        route->items[route->count++] = next;
    }
    return route->items[0] == federation_of(pubsub, publication->from);
}

static void
judge_reply(
    struct sim_pubsub *pubsub, const struct sim_publication *reply, uint32_t from, uint32_t to)
{
    const struct sim_publication *request = reply->answers;
    uint32_t sender = federation_of(pubsub, from);
    uint32_t receiver = federation_of(pubsub, to);
    bool is_direct = sender == federation_of(pubsub, reply->from) &&
                     receiver == federation_of(pubsub, request->from);
    if (pubsub->has_hubs ? !sim_publication_may_have_crossed(request, receiver, sender)
                         : !is_direct) {
        fail(pubsub, reply, from, "sends a reply where its request has not come from");
    }
}

static void
judge_publish(
    struct sim_pubsub *pubsub, uint32_t from, uint32_t to, const struct link_publish *frame)
{
    struct sim_publication *publication = sim_pubsub_find(pubsub, frame->payload);
    uint32_t receiver = federation_of(pubsub, to);
    struct sim_crossing crossing = {
        .sender = from,
        .receiver = receiver,
        .topic = frame->topic,
        .asks = frame->token != 0,
    };
    trace_step(pubsub, publication, from, to);
    publication->crossed = true;
    if (publication->senders[receiver] == 0) {
        publication->first_sender[receiver] = (uint8_t)SIM_BIT(federation_of(pubsub, from));
        publication->entered_at[receiver] = pubsub->world->now_ns;
    }
    publication->senders[receiver] |= (uint8_t)SIM_BIT(federation_of(pubsub, from));
    if (sim_text_after(frame->headers, "reply").data != NULL) {
        fail(pubsub, publication, from, "exports a reply topic");
    } else if (publication->answers != NULL && frame->answers != 0) {
        judge_reply(pubsub, publication, from, to);
    } else if (!read_route(
                   pubsub, publication, frame, federation_of(pubsub, from), &crossing.route)) {
        fail(pubsub, publication, from, "exports with a false path");
    } else if (sim_route_has(&crossing.route, receiver)) {
        fail(pubsub, publication, from, "sends a publication back to where it has been");
    } else if (!sim_routes_may_cross(pubsub, publication, &crossing)) {
        fail(pubsub, publication, from, "exports what a policy or a block denies");
    } else if (!was_asked_for(pubsub, from, to, frame)) {
        fail(pubsub, publication, from, "exports without interest");
    } else {
        pubsub->last_routes[crossing.route.items[0]][receiver] = crossing.route;
    }
}

static void
judge_frame(struct sim_pubsub *pubsub, uint32_t from, uint32_t to, struct span bytes)
{
    struct link_frame frame;
    arena_reset(&pubsub->arena);
    enum link_result result = link_decode(bytes, &pubsub->arena, &frame);
    CHECK(result == LINK_OK);
    if (frame.type == LINK_FRAME_PUBLISH) {
        judge_publish(pubsub, from, to, &frame.publish);
    } else if (frame.type == LINK_FRAME_INTEREST) {
        judge_interest(pubsub, from, to, &frame.interest);
    } else if (frame.type == LINK_FRAME_SEGMENT &&
               frame.segment.message_type == LINK_FRAME_INTEREST) {
        /* It may be compressed, so it counts as interest in everything. */
        note_interest(pubsub,
            (struct sim_interest){ from, to, UINT64_MAX, pubsub->world->now_ns, "" }, SPAN("#"));
    } else if (frame.type == LINK_FRAME_SERVICES && sim_text_after(bytes, "vault").data != NULL) {
        sim_scenario_fail(pubsub->scenario, NULL, "%s exports a service that its policy denies",
            pubsub->world->hosts[from].name);
    }
}

/* Clusters. */

/* Only the excuses rely on what the engine says here. */
static uint64_t
term_of(const struct sim_pubsub *pubsub, const struct sim_host *bridge, uint32_t far)
{
    uint64_t term = 1 + bridge->index + (bridge->life << 8);
    for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
        uint64_t changes = 0;
        for (uint32_t id = link; id != SESSION_NONE; id = bridge_next_session(bridge->bridge, id)) {
            changes += (bridge_session_topics(bridge->bridge, id)->term & UINT32_MAX) +
                       bridge_session_stats(bridge->bridge, id).session->sessions;
        }
        term += bridge->link_far[link] == far || pubsub->has_hubs ? changes << 16 : 0;
    }
    return term;
}

void
sim_pubsub_sent(
    struct sim_pubsub *pubsub, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    if (stream->ends[0].kind != SIM_END_HOST) {
        return;
    }
    const struct sim_host *sender = &pubsub->world->hosts[stream->ends[1 - to].host];
    const struct sim_host *receiver = &pubsub->world->hosts[stream->ends[to].host];
    if (stream->port == PORT_LINK) {
        judge_frame(pubsub, sender->index, receiver->index, bytes);
        return;
    }
    struct sim_publication *publication = sim_pubsub_find(pubsub, bytes);
    if (publication == NULL) {
        return;
    }
    uint32_t origin = federation_of(pubsub, publication->from);
    if (!sender->is_bridge) {
        if (sender->index == publication->from) {
            publication->connections[receiver->index] = stream->opened_at;
            publication->sent_at[receiver->index] = pubsub->world->now_ns;
        }
    } else if (origin == sender->federation) {
        fail(pubsub, publication, sender->index, "brings a publication back to its cluster");
    } else {
        trace_step(pubsub, publication, sender->index, receiver->index);
        publication->receipts[receiver->index].feeders |= SIM_BIT(sender->index);
        struct sim_feeding *feedings = publication->feedings[receiver->index];
        feedings[1] = (struct sim_feeding){ sender->index, term_of(pubsub, sender, origin),
            stream->opened_at };
        feedings[0] = feedings[0].term == 0 ? feedings[1] : feedings[0];
    }
}

/* Delivery. */

/* The host of a subscriber that lacks the publication, or whose reply has not arrived; or SIM_NO_HOST. */
static uint32_t
find_loser(const struct sim_pubsub *pubsub, const struct sim_publication *publication)
{
    struct sim_routes routes;
    sim_routes_find(pubsub, federation_of(pubsub, publication->from), &routes);
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        bool is_answered = publication->asks;
        if (pubsub->subscribers[i].pattern == NULL ||
            !sim_routes_must_bring(pubsub, &routes, publication->topic, i, &is_answered)) {
            continue;
        }
        if (((is_answered ? publication->replied : publication->received) & SIM_BIT(i)) == 0) {
            return i;
        }
    }
    return SIM_NO_HOST;
}

bool
sim_pubsub_is_lost(const struct sim_pubsub *pubsub, const struct sim_publication *publication)
{
    return find_loser(pubsub, publication) != SIM_NO_HOST;
}

void
sim_pubsub_check_delivered(struct sim_pubsub *pubsub, uint32_t first)
{
    for (uint32_t i = first; i < pubsub->count && !pubsub->world->failed; i++) {
        const struct sim_publication *publication = &pubsub->publications[i];
        uint32_t loser = find_loser(pubsub, publication);
        if (loser != SIM_NO_HOST) {
            fail(pubsub, publication, loser,
                (publication->received & SIM_BIT(loser)) != 0
                    ? "has replied in vain, although a way exists"
                    : "misses a publication, although a way exists");
        }
    }
}
