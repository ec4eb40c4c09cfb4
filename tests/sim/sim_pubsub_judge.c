/* SPDX-License-Identifier: Apache-2.0 */
/* sim_pubsub_judge.c - the checks of sim_pubsub.h. */
#include <stdlib.h>
#include <string.h>

#include "bridge/topics/topics.h"
#include "tests/sim/sim_pubsub.h"
#include "tests/sim/sim_server_items.h"

/* Hosts that were apart have heard of each other again after this. */
#define REUNION_NS (200 * MS_NS)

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

/* Policies. */

/* The rules of a federation's bridges for another one. */
struct rule_set {
    const struct sim_topic_rules *items[SIM_BRIDGES_MAX * SIM_TOPIC_USES_MAX];
    uint32_t count;
};

static void
add_rules(struct rule_set *set, const struct sim_topic_uses *uses, uint64_t since)
{
    for (uint32_t i = 0; i < uses->count; i++) {
        if (uses->until[i] >= since) {
            set->items[set->count++] = &uses->rules[i];
        }
    }
}

/* Those that may have decided at `since` or later. */
static struct rule_set
rules_of(const struct sim_pubsub *pubsub, uint32_t own, uint32_t far, uint64_t since)
{
    const struct sim_federation *federation = &pubsub->world->federations[own];
    struct rule_set set = { .count = 0 };
    for (uint32_t i = 0; i < federation->bridge_count; i++) {
        add_rules(&set, &pubsub->uses[federation->bridges[i]][far], since);
    }
    return set;
}

/* Whether rules of both sides since the publication let it arrive as `topic`, and with `replies` let it be answered. */
static bool
may_arrive(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t federation, const char *topic, bool replies)
{
    uint32_t origin = federation_of(pubsub, publication->from);
    const struct rule_set exports = rules_of(pubsub, origin, federation, publication->at);
    const struct rule_set imports = rules_of(pubsub, federation, origin, publication->at);
    char crossing[SIM_TEXT_MAX];
    char arriving[SIM_TEXT_MAX];
    for (uint32_t i = 0; i < exports.count * imports.count; i++) {
        const struct sim_topic_rules *export = exports.items[i / imports.count];
        const struct sim_topic_rules *import = imports.items[i % imports.count];
        if (sim_topic_rules_pass(export, POLICY_EXPORT, publication->topic, crossing) &&
            sim_topic_rules_pass(import, POLICY_IMPORT, crossing, arriving) &&
            strcmp(arriving, topic) == 0 &&
            (!replies || (export->replies[POLICY_EXPORT] && import->replies[POLICY_IMPORT]))) {
            return true;
        }
    }
    return false;
}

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
    } else if (!may_arrive(pubsub, publication, federation, topic, false)) {
        fail(pubsub, publication, node, "gets what a policy denies");
    } else if (reply_to[0] != '\0' &&
               !(publication->asks && may_arrive(pubsub, publication, federation, topic, true) &&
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

/* Whether export rules since the publication have differed in the topics that they pass, or in their names on the link. */
static bool
have_rules_differed(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node)
{
    const struct rule_set exports = rules_of(pubsub, federation_of(pubsub, publication->from),
        federation_of(pubsub, node), publication->at);
    bool differ = false;
    for (uint32_t i = 1; i < exports.count; i++) {
        const struct sim_topic_rules *a = exports.items[0];
        const struct sim_topic_rules *b = exports.items[i];
        differ = differ || a->modes[POLICY_EXPORT] != b->modes[POLICY_EXPORT] ||
                 a->hides != b->hides || a->unwraps != b->unwraps;
    }
    return differ;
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
    for (uint32_t i = 0; i < 4; i++) {
        const struct sim_feeding *a = &early->feedings[node][i / 2];
        const struct sim_feeding *b = &late->feedings[node][i % 2];
        if (a->bridge != b->bridge && were_apart(pubsub, a->bridge, b->bridge, late->at)) {
            return SIM_EXCUSE_SIBLINGS_APART;
        }
        if (a->term != b->term && exporter_lags && origin->bridge_count > 1) {
            return SIM_EXCUSE_EXPORTER_LAGS;
        }
        if (a->term != b->term && has_restarted && origin->bridge_count > 1 &&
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
    const struct rule_set exports = rules_of(pubsub, federation_of(pubsub, publication->from),
        federation_of(pubsub, node), publication->at);
    bool unwraps = false;
    for (uint32_t i = 0; i < exports.count; i++) {
        unwraps = unwraps || exports.items[i]->unwraps;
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
        return;
    }
    const char *what = is_repeated ? "gets a duplicate" : "gets publications out of order";
    enum sim_excuse excuse =
        find_excuse(pubsub, is_repeated ? publication : last, publication, node);
    if (excuse == SIM_EXCUSE_NONE) {
        fail(pubsub, publication, node, what);
    } else if (pubsub->world->trace) {
        printf("    %s %s, with excuse %d\n", pubsub->world->hosts[node].name, what, excuse);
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
    struct rule_set set = { .count = 0 };
    add_rules(&set, &pubsub->uses[from][federation_of(pubsub, to)],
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

static void
judge_publish(
    struct sim_pubsub *pubsub, uint32_t from, uint32_t to, const struct link_publish *frame)
{
    struct sim_publication *publication = sim_pubsub_find(pubsub, frame->payload);
    struct rule_set set = { .count = 0 };
    char crossing[SIM_TEXT_MAX];
    bool is_allowed =
        publication->answers != NULL && frame->answers != 0 &&
        federation_of(pubsub, publication->answers->from) == federation_of(pubsub, to);
    publication->crossed = true;
    add_rules(&set, &pubsub->uses[from][federation_of(pubsub, to)], publication->at);
    for (uint32_t i = 0; i < set.count; i++) {
        is_allowed |=
            sim_topic_rules_pass(set.items[i], POLICY_EXPORT, publication->topic, crossing) &&
            span_is(frame->topic, crossing) &&
            (frame->token == 0 || set.items[i]->replies[POLICY_EXPORT]);
    }
    if (federation_of(pubsub, publication->from) != federation_of(pubsub, from)) {
        fail(pubsub, publication, from, "exports what its cluster has imported");
    } else if (!is_allowed || sim_text_after(frame->headers, "reply").data != NULL) {
        fail(pubsub, publication, from, "exports what its policy denies");
    } else if (frame->answers == 0 && !was_asked_for(pubsub, from, to, frame)) {
        fail(pubsub, publication, from, "exports without interest");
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
term_of(const struct sim_host *bridge, uint32_t far)
{
    uint64_t term = 1 + bridge->index + (bridge->life << 8);
    for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
        uint64_t changes = 0;
        for (uint32_t id = link; id != SESSION_NONE; id = bridge_next_session(bridge->bridge, id)) {
            changes += (bridge_session_topics(bridge->bridge, id)->term & UINT32_MAX) +
                       bridge_session_stats(bridge->bridge, id).session->sessions;
        }
        term += bridge->link_far[link] == far ? changes << 16 : 0;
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
        struct sim_feeding *feedings = publication->feedings[receiver->index];
        feedings[1] =
            (struct sim_feeding){ sender->index, term_of(sender, origin), stream->opened_at };
        feedings[0] = feedings[0].term == 0 ? feedings[1] : feedings[0];
    }
}

/* Delivery. */

/* The host of a subscriber that lacks the publication, or whose reply has not arrived; or SIM_NO_HOST. */
static uint32_t
find_loser(const struct sim_pubsub *pubsub, const struct sim_publication *publication)
{
    uint32_t origin = federation_of(pubsub, publication->from);
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        const struct sim_subscriber *subscriber = &pubsub->subscribers[i];
        const struct rule_set exports =
            rules_of(pubsub, origin, federation_of(pubsub, i), UINT64_MAX);
        const struct rule_set imports =
            rules_of(pubsub, federation_of(pubsub, i), origin, UINT64_MAX);
        char crossing[SIM_TEXT_MAX];
        char arriving[SIM_TEXT_MAX];
        if (subscriber->pattern == NULL || exports.count == 0 ||
            !sim_topic_rules_pass(exports.items[0], POLICY_EXPORT, publication->topic, crossing) ||
            !sim_topic_rules_pass(imports.items[0], POLICY_IMPORT, crossing, arriving) ||
            !sim_pattern_matches(span_from_text(subscriber->pattern), span_from_text(arriving))) {
            continue;
        }
        bool is_answered = publication->asks && exports.items[0]->replies[POLICY_EXPORT] &&
                           imports.items[0]->replies[POLICY_IMPORT];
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
