/* SPDX-License-Identifier: Apache-2.0 */
/* sim_pubsub_judge.c - the checks of sim_pubsub.h. */
#include <stdlib.h>
#include <string.h>

#include "bridge/topics/topics.h"
#include "tests/sim/sim_routes.h"
#include "tests/sim/sim_server_items.h"
#include "tests/support/topics_inside.h"

/* Hosts that were apart have heard of each other again after this. */
#define REUNION_NS (200 * MS_NS)

/* A frame may wait so long for a link, and be sent again after that. */
#define QUEUED_NS (60 * SEC_NS)

/* Ordered pairs of federations. */
#define BORDER_COUNT (SIM_PUBSUB_FEDERATIONS * SIM_PUBSUB_FEDERATIONS)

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
were_apart(const struct sim_pubsub *pubsub, uint32_t a, uint32_t b, uint64_t since)
{
    return pubsub->apart_at[a][b] + REUNION_NS >= since;
}

/* Whether the publication has come through a hub, or may have. */
static bool
has_passed_hub(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    uint64_t senders = publication->senders[federation_of(pubsub, node)];
    return pubsub->has_hubs && senders != SIM_BIT(federation_of(pubsub, publication->from));
}

/* Whether the publication has crossed this border, or may have. */
static bool
may_have_crossed(const struct sim_publication *publication, uint32_t from, uint32_t to)
{
    return publication->is_large || (publication->senders[to] & SIM_BIT(from)) != 0;
}

/* Whether the export rules of the border may have had a part in bringing the publication to the node. */
static bool
may_have_exported(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t border, uint32_t node)
{
    uint32_t from = border / SIM_PUBSUB_FEDERATIONS;
    uint32_t to = border % SIM_PUBSUB_FEDERATIONS;
    return (from == federation_of(pubsub, publication->from) &&
               to == federation_of(pubsub, node)) ||
           (pubsub->has_hubs && may_have_crossed(publication, from, to));
}

static struct sim_rule_set
rules_of_border(const struct sim_pubsub *pubsub, uint32_t border, uint64_t since)
{
    return sim_rule_set_of(
        pubsub, border / SIM_PUBSUB_FEDERATIONS, border % SIM_PUBSUB_FEDERATIONS, since);
}

/* Whether export rules since the publication have differed in the topics that they pass, or in their names on the link. */
static bool
have_rules_differed(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool differ = false;
    for (uint32_t border = 0; border < BORDER_COUNT; border++) {
        const struct sim_rule_set exports = rules_of_border(pubsub, border, publication->at);
        for (uint32_t i = 1;
             i < exports.count && may_have_exported(pubsub, publication, border, node); i++) {
            const struct sim_topic_rules *a = exports.items[0];
            const struct sim_topic_rules *b = exports.items[i];
            differ = differ || a->modes[POLICY_EXPORT] != b->modes[POLICY_EXPORT] ||
                     a->hides != b->hides || a->unwraps != b->unwraps;
        }
    }
    return differ;
}

/* Whether two siblings of a hub that the publication has entered were apart since it was made. */
static bool
was_hub_divided(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool was_divided = false;
    for (uint32_t hub = 0; hub < pubsub->world->federation_count; hub++) {
        const struct sim_federation *own = &pubsub->world->federations[hub];
        bool has_entered = hub != federation_of(pubsub, node) &&
                           hub != federation_of(pubsub, publication->from) &&
                           (publication->is_large || publication->senders[hub] != 0);
        for (uint32_t i = 0; has_entered && i < own->bridge_count * own->bridge_count; i++) {
            uint32_t a = own->bridges[i / own->bridge_count];
            uint32_t b = own->bridges[i % own->bridge_count];
            was_divided = was_divided || (a != b && were_apart(pubsub, a, b, publication->at));
        }
    }
    return was_divided;
}

/* Whether some federation has got the two from more than one partner. */
static bool
have_routes_differed(const struct sim_publication *a, const struct sim_publication *b)
{
    bool differ = a->is_large || b->is_large;
    for (uint32_t to = 0; to < SIM_PUBSUB_FEDERATIONS; to++) {
        uint32_t senders = a->senders[to] | b->senders[to];
        differ = differ || (senders & (senders - 1)) != 0;
    }
    return differ;
}

/* Whether a bridge that has got the publication on a second route may have been started since the first. */
static bool
has_importer_restarted(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool has_restarted = false;
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        uint32_t federation = federation_of(pubsub, i);
        uint32_t senders = publication->senders[federation];
        bool may_import =
            federation != federation_of(pubsub, node) || i == publication->feedings[node][1].bridge;
        has_restarted |= may_import && (publication->is_large || (senders & (senders - 1)) != 0) &&
                         pubsub->down_at[i] >= publication->at;
    }
    return has_restarted;
}

/* `late` has arrived after `early`, which may be the same publication. */
static enum sim_excuse
find_excuse(const struct sim_pubsub *pubsub, const struct sim_publication *early,
    const struct sim_publication *late, uint32_t node)
{
    const struct sim_federation *origin =
        &pubsub->world->federations[federation_of(pubsub, late->from)];
    bool exporter_lags = false;
    bool has_moved = false;
    bool has_restarted = false;
    for (uint32_t i = 0; i < origin->bridge_count; i++) {
        uint32_t exporter = origin->bridges[i];
        bool lags = were_apart(pubsub, late->from, exporter, late->at);
        exporter_lags |= lags;
        has_restarted |= pubsub->down_at[exporter] >= late->at;
        has_moved |= lags && late->connections[exporter] != 0 &&
                     early->connections[exporter] != 0 &&
                     late->connections[exporter] != early->connections[exporter];
    }
    if (pubsub->has_hubs && strcmp(early->topic, late->topic) != 0 &&
        have_routes_differed(early, late)) {
        return SIM_EXCUSE_NEW_ROUTE;
    }
    if (pubsub->has_hubs && has_importer_restarted(pubsub, late, node)) {
        return SIM_EXCUSE_ROUTE_FORGOTTEN;
    }
    /* The term that has ended may be that of a hub. */
    bool is_in_transit = has_passed_hub(pubsub, late, node);
    if (is_in_transit && was_hub_divided(pubsub, late, node)) {
        return SIM_EXCUSE_SIBLINGS_APART;
    }
    for (uint32_t i = 0; i < 4; i++) {
        const struct sim_feeding *a = &early->feedings[node][i / 2];
        const struct sim_feeding *b = &late->feedings[node][i % 2];
        bool has_changed = a->term != b->term || is_in_transit;
        if (a->bridge != b->bridge && were_apart(pubsub, a->bridge, b->bridge, late->at)) {
            return SIM_EXCUSE_SIBLINGS_APART;
        }
        if (has_changed && exporter_lags && origin->bridge_count > 1) {
            return SIM_EXCUSE_EXPORTER_LAGS;
        }
        if (has_changed && has_restarted && origin->bridge_count > 1 &&
            have_rules_differed(pubsub, late, node)) {
            return SIM_EXCUSE_RULES_DIFFER;
        }
        bool feed_lags = early != late && were_apart(pubsub, b->bridge, node, late->at);
        if (a->term != b->term && feed_lags) {
            return SIM_EXCUSE_FEED_LAGS;
        }
        if (has_moved || (a->connection != b->connection && feed_lags)) {
            return SIM_EXCUSE_NEW_CONNECTION;
        }
    }
    return SIM_EXCUSE_NONE;
}

/* Whether wrap.** may have had an export rule of its own since the publication. All other topics share one. */
static bool
has_two_rules(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    bool unwraps = false;
    for (uint32_t border = 0; border < BORDER_COUNT; border++) {
        const struct sim_rule_set exports = rules_of_border(pubsub, border, publication->at);
        for (uint32_t i = 0;
             i < exports.count && may_have_exported(pubsub, publication, border, node); i++) {
            unwraps = unwraps || exports.items[i]->unwraps;
        }
    }
    return unwraps;
}

void
sim_pubsub_judge_order(
    struct sim_pubsub *pubsub, struct sim_publication *publication, uint32_t node)
{
    const struct sim_publication **newest = pubsub->subscribers[node].newest[publication->from];
    bool is_wrapped = strncmp(publication->topic, "wrap.", strlen("wrap.")) == 0;
    const struct sim_publication *last = newest[is_wrapped];
    const struct sim_publication *other = newest[!is_wrapped];
    if (other != NULL && (last == NULL || last->id < other->id) &&
        !has_two_rules(pubsub, publication, node)) {
        last = other;
    }
    bool is_repeated = (publication->received & SIM_BIT(node)) != 0;
    publication->received |= SIM_BIT(node);
    /* Replies leave on the subscriber's connection, so they have no order with the publisher's messages. */
    if (!is_repeated && publication->answers != NULL) {
        return;
    }
    if (!is_repeated && (last == NULL || last->id < publication->id)) {
        newest[is_wrapped] = publication;
        return;
    }
    if (is_repeated && pubsub->repeats_left > 0) {
        pubsub->repeats_left--;
        sim_excuses_note(&pubsub->world->excuses, SIM_FLAW_DUPLICATE, SIM_EXCUSE_KEPT_AGAIN);
        return;
    }
    const char *what = is_repeated ? "gets a duplicate" : "gets publications out of order";
    enum sim_excuse excuse =
        find_excuse(pubsub, is_repeated ? publication : last, publication, node);
    /* That excuse must not hide a later publication of the same topic. */
    for (uint32_t i = publication->id + 1; excuse == SIM_EXCUSE_NEW_ROUTE && i < last->id; i++) {
        const struct sim_publication *later = &pubsub->publications[i];
        if (later->from == publication->from && (later->received & SIM_BIT(node)) != 0 &&
            strcmp(later->topic, publication->topic) == 0) {
            excuse = find_excuse(pubsub, later, publication, node);
        }
    }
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
        note_interest(pubsub, (struct sim_interest){ from, to, interest->term, "" }, pattern);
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
            (i > 0 && !may_have_crossed(publication, route->items[i - 1], next))) {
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
    if (pubsub->has_hubs ? !may_have_crossed(request, receiver, sender) : !is_direct) {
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
        note_interest(pubsub, (struct sim_interest){ from, to, UINT64_MAX, "" }, SPAN("#"));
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
        }
    } else if (origin == sender->federation) {
        fail(pubsub, publication, sender->index, "brings a publication back to its cluster");
    } else {
        trace_step(pubsub, publication, sender->index, receiver->index);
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
