/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_import.c - a publication from a link goes once to each node with a subscriber, and at a hub on to the other links.
 *
 * A server closes the connection on a message that it cannot read. So the message is composed anew from checked parts.
 */
#include "base/minmax.h"
#include "base/utf8.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/coverage/local_readers.h"
#include "bridge/topics/coverage/silent_subscribers.h"
#include "bridge/topics/origins/origin_election.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/pattern_set.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/topic_headers.h"
#include "bridge/topics/rules/topic_veto.h"
#include "bridge/topics/topic_drops.h"
#include "bridge/topics/topic_route.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/transit_demand.h"
#include "bridge/topics/transit/transit_siblings.h"
#include "core/json/json_skip.h"
#include "core/member/topics/namespace_policy.h"

/* Servers keep a message for an hour from its timestamp, so one that is further ahead becomes the present. */
#define TIMESTAMP_AHEAD_MAX_NS (60 * SEC_NS)

/* The values of a message's envelope, besides those of its payload and headers. */
#define ENVELOPE_TOKENS 128u

/* The nodes that a publication goes to. */
struct receivers {
    struct span *nodes;
    uint32_t count;
    uint32_t room;
};

static bool
is_shallow_value(struct span json)
{
    return json.size > 0 && json_skip(json.data, json.data + json.size) == json.data + json.size;
}

/* A node closes the connection on a message with more values than it can scan. */
static bool
has_few_values(struct bridge *bridge, const struct link_publish *publish)
{
    size_t others = publish->headers.size + ENVELOPE_TOKENS;
    if (publish->payload.size + others < JSON_TOKENS_MAX) {
        return true;
    }
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, &bridge->mem);
    bool fits = json_scan(publish->payload, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                doc.count + others < JSON_TOKENS_MAX;
    json_tape_destroy(&tape);
    return fits;
}

static enum topic_result
check_message(struct bridge *bridge, const struct link_publish *publish)
{
    if (publish->message_id.size == 0 || !utf8_valid(publish->message_id) ||
        !utf8_valid(publish->publisher) || !is_shallow_value(publish->payload) ||
        !is_shallow_value(publish->headers)) {
        return TOPIC_INVALID;
    }
    return has_few_values(bridge, publish) ? TOPIC_PASSED : TOPIC_TOO_LARGE;
}

/* false: no memory. */
static bool
add_receiver(struct bridge *bridge, struct receivers *receivers, struct span node_id)
{
    if (text_list_has(&(struct text_list){ receivers->nodes, receivers->count }, node_id)) {
        return true;
    }
    if (receivers->count == receivers->room) {
        receivers->room = 2 * receivers->room + 4;
        struct span *nodes = arena_take_raw(&bridge->arena, receivers->room * sizeof(*nodes));
        if (nodes == NULL) {
            return false;
        }
        for (uint32_t i = 0; i < receivers->count; i++) {
            nodes[i] = receivers->nodes[i];
        }
        receivers->nodes = nodes;
    }
    receivers->nodes[receivers->count++] = node_id;
    return true;
}

static enum topic_result
add_subscribers(struct bridge *bridge, struct receivers *receivers, struct span topic)
{
    const struct subscription *match =
        subscriptions_match(&bridge->topics.subscribers.table, topic);
    for (; match != NULL; match = match->next_match) {
        const struct item *item = match->owner;
        if (!add_receiver(bridge, receivers, item->is.key.node_id)) {
            return TOPIC_NO_MEMORY;
        }
    }
    return receivers->count > 0 ? TOPIC_PASSED : TOPIC_NO_INTEREST;
}

static bool
may_queue(const struct session *session, size_t size)
{
    return link_session_has_topic_capacity(&session->protocol, session->topics.feed.queued_size,
        session->link->topics.streams.log.size, size);
}

/* If the link's feeds are full, the longest one loses publications, so a node that is blocked does not affect the others. */
static enum member_call_result
send_to_node(struct bridge *bridge, struct session *session, struct span node_id,
    struct feed_publication *publication)
{
    struct feed_account *account = &session->topics.feed;
    size_t size = publication->message.payload.size;
    publication->may_queue = may_queue(session, size);
    enum member_call_result result = feeds_send(bridge->member, node_id, publication);
    if (result != MEMBER_CALL_CONGESTED) {
        return result;
    }
    while (!publication->may_queue && feeds_displace(bridge->member, account, node_id, size)) {
        publication->may_queue = may_queue(session, size);
    }
    return publication->may_queue ? feeds_send(bridge->member, node_id, publication) : result;
}

/* The subscriptions of a silent member have left the table. Its copies get half of the feeds' room. A drop is no known loss, unless the same process returns; that is a gap. */
static void
send_to_silent(struct bridge *bridge, const struct session *session,
    const struct receivers *receivers, struct feed_publication *publication)
{
    publication->patience = FEED_PRESUMED;
    EACH_SOURCE (bridge, source) {
        if (silent_subscribers_may_read(bridge, source, publication->message.topic) &&
            !text_list_has(
                &(struct text_list){ receivers->nodes, receivers->count }, source->url)) {
            publication->may_queue = may_queue(
                session, publication->message.payload.size + session->topics.feed.queued_size);
            enum member_call_result ignored = feeds_send(bridge->member, source->url, publication);
            (void)ignored;
        }
    }
}

/*
 * Set the header that the import rule names. An origin that can change its way also gets those of all other
 * rules, so that a second way cannot bring a forged one. A reply has no known origin, and loses them.
 */
static enum topic_result
set_origin(
    struct bridge *bridge, const struct crossing *crossing, bool is_reply, struct span *headers)
{
    const struct link *link = crossing->session->link;
    if (is_reply) {
        return topic_headers_set_origins(bridge, headers, SPAN_NONE);
    }
    const struct span name = policy_rule_origin_header(
        policy_section(link_policy(bridge, link), POLICY_TOPICS), crossing->verdict.rule);
    if (name.size == 0 && bridge->topics.transit.origin_header_count == 0) {
        return TOPIC_PASSED;
    }
    const struct span federation =
        crossing->way.size > 0 ? provenance_origin(crossing->way) : link_federation(link);
    const struct origin *origin = origins_find(bridge, link_origin_id(federation));
    struct span ignored;
    enum topic_result result =
        name.size == 0 ? TOPIC_PASSED
                       : topic_headers_replace(bridge, headers, name, federation, &ignored);
    return result == TOPIC_PASSED && origin != NULL && origin_is_indirect(bridge, origin)
               ? topic_headers_set_origins(bridge, headers, federation)
               : result;
}

/* Whether the node's namespace policy would drop the publication. That is noted for a finding. */
static bool
is_denied_by_server(
    struct bridge *bridge, const struct crossing *crossing, struct span node_id, struct span topic)
{
    struct carrier *carrier = crossing->session->link->topics.carrier;
    const bool is_denied = namespace_policy_denies(bridge->member, node_id, topic, NULL);
    if (is_denied && carrier != NULL) {
        carrier->denial.at = bridge->now.mono;
        peer_text_set_cut(&carrier->denial.server, node_id);
        peer_text_set_cut(&carrier->denial.topic, topic);
        peer_text_set_cut(&carrier->denial.rule_id, crossing->verdict.rule_id);
    }
    return is_denied;
}

/* `publish` has its topic in our cluster. If some receivers miss it, the result is that of the last of them. */
static enum topic_result
deliver(struct bridge *bridge, const struct crossing *crossing, const struct link_publish *publish,
    const struct receivers *receivers, struct span reply_to)
{
    static const enum topic_result results[] = {
        [MEMBER_CALL_OK] = TOPIC_PASSED,
        [MEMBER_CALL_NOT_CONNECTED] = TOPIC_NODE_DOWN,
        [MEMBER_CALL_CONGESTED] = TOPIC_QUEUE_FULL,
        [MEMBER_CALL_TOO_LARGE] = TOPIC_TOO_LARGE,
        [MEMBER_CALL_TOO_MANY] = TOPIC_NO_MEMORY,
        [MEMBER_CALL_OVERLOADED] = TOPIC_QUEUE_FULL,
    };
    struct session *session = crossing->session;
    bool is_ahead = publish->timestamp.ns > wall_after(bridge->now.wall, TIMESTAMP_AHEAD_MAX_NS).ns;
    struct feed_publication publication = {
        .message = {
            .topic = publish->topic,
            .message_id = publish->message_id,
            .publisher = publish->publisher,
            .timestamp = is_ahead || publish->timestamp.ns < 0 ? bridge->now.wall : publish->timestamp,
            .payload = publish->payload,
            .headers = publish->headers,
        },
        .label = link_position_is_kept(&publish->position) ? ARENA_JOIN(&bridge->arena, KEPT_LABEL_PREFIX, crossing->topic) : crossing->topic,
        .account = &session->topics.feed,
        .patience = link_position_is_kept(&publish->position) || publish->answers != 0 ? FEED_IMPATIENT : FEED_PATIENT,
    };
    struct span ignored;
    enum topic_result result = topic_headers_replace(
        bridge, &publication.message.headers, SPAN(REPLY_TO_HEADER), reply_to, &ignored);
    result = result == TOPIC_PASSED
                 ? set_origin(bridge, crossing, publish->answers != 0, &publication.message.headers)
                 : result;
    uint32_t count = result == TOPIC_PASSED ? receivers->count : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (is_denied_by_server(bridge, crossing, receivers->nodes[i], publish->topic)) {
            result = TOPIC_SERVER_DENIED;
            continue;
        }
        enum member_call_result sent =
            send_to_node(bridge, session, receivers->nodes[i], &publication);
        result = sent == MEMBER_CALL_OK ? result : results[sent];
    }
    if (!instant_reached(bridge->topics.coverage.awaited_until, bridge->now.mono) && count > 0 &&
        publication.patience == FEED_PATIENT) {
        send_to_silent(bridge, session, receivers, &publication);
    }
    return result;
}

/* The patterns of an INTEREST can cover more than their rules, so the exporter cannot always tell which consent applies. */
static bool
is_too_old(const struct crossing *crossing, const struct link_publish *publish)
{
    const struct topic_side *side = &crossing->session->link->topics.sides[POLICY_IMPORT];
    uint64_t live_ns = publish->birth.stamp != 0 ? TRANSIT_AGE_MAX_NS : 0;
    return publish->age_ms >
           max_u64(side->rules[crossing->verdict.rule].keep.for_ns, live_ns) / MS_NS;
}

/* The frame's way, with the partner at its end. */
static struct link_way
way_of(
    const struct session *session, const struct link_publish *publish, struct link_way_names *names)
{
    return provenance_extend(session->link,
        &(struct link_way){ publish->path, publish->avoid, publish->hops_left }, names);
}

/* topic_judge() with the frame's way. */
static enum topic_result
judge_frame(struct bridge *bridge, const struct link_publish *publish, struct crossing *crossing)
{
    if (publish->path.count == 0) {
        return topic_judge(bridge, crossing);
    }
    struct link_way_names names;
    const struct link_way way = way_of(crossing->session, publish, &names);
    crossing->way = provenance_store(bridge, &way);
    crossing->verdict.rule = POLICY_NO_RULE;
    if (way.path.count >= PATH_COUNT_MAX) {
        return TOPIC_DENIED;
    }
    return crossing->way.size == 0 ? TOPIC_NO_MEMORY : topic_judge(bridge, crossing);
}

/* The frame's birth, with defaults for its optional fields, since a birth in transit has no zeros. */
static struct link_birth
birth_of(const struct bridge *bridge, const struct link_publish *publish)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    struct link_birth birth = publish->birth;
    if (birth.key == 0) {
        birth.key =
            hash_fold(&open_key, hash_bytes(&open_key, publish->publisher), publish->topic) | 1;
    }
    birth.stamp = birth.stamp != 0 ? birth.stamp : publish->position.stamp;
    birth.stamp =
        birth.stamp != 0 ? birth.stamp : wall_between((struct wall){ 0 }, bridge->now.wall) | 1;
    return birth;
}

/* Give the publication to our other links and to our siblings. `publish` has our token. TOPIC_NO_INTEREST: none of them wants it. */
static enum topic_result
pass_on(struct bridge *bridge, const struct crossing *crossing, const struct link_publish *publish,
    struct origin *origin)
{
    struct link_way_names names;
    struct span ignored;
    const struct link_way way = way_of(crossing->session, publish, &names);
    const struct span stored =
        crossing->way.size > 0 ? crossing->way : provenance_store(bridge, &way);
    struct link_publish frame = *publish;
    frame.path = way.path;
    frame.hops_left = way.hops_left;
    enum topic_result result = stored.size == 0 ? TOPIC_NO_MEMORY
                                                : topic_headers_replace(bridge, &frame.headers,
                                                      SPAN(REPLY_TO_HEADER), SPAN_NONE, &ignored);
    if (result != TOPIC_PASSED) {
        return result;
    }
    result = transit_siblings_relay(bridge, crossing->session, origin, &frame);
    bool is_taken = topic_route_transit(bridge, &frame, stored, bridge->config.member.url);
    return is_taken && result == TOPIC_NO_INTEREST ? TOPIC_PASSED : result;
}

/* The publication has passed all checks. `origin` is NULL unless it is wanted beyond the hub. */
static enum topic_result
distribute(struct bridge *bridge, const struct crossing *crossing, struct link_publish *publish,
    const struct receivers *receivers, struct origin *origin)
{
    const struct reply_route route = { .session = crossing->session,
        .request_topic = crossing->topic,
        .way = crossing->way,
        .far_token = publish->token };
    bool is_request = publish->token != 0 && crossing->verdict.replies;
    publish->token = is_request ? replies_add(bridge, &route) : 0;
    const struct span reply_to =
        publish->token == 0 ? SPAN_NONE : replies_topic(bridge, publish->token);
    if (is_request && reply_to.size == 0) {
        return TOPIC_NO_MEMORY;
    }
    if (origin == NULL && link_position_is_kept(&publish->position)) {
        stream_receiver_note_fed(&crossing->session->link->topics.carrier->receiver,
            publish->position.stream, publish->topic);
    }
    enum topic_result beyond =
        origin == NULL ? TOPIC_NO_INTEREST : pass_on(bridge, crossing, publish, origin);
    enum topic_result here = receivers->count == 0
                                 ? TOPIC_NO_INTEREST
                                 : deliver(bridge, crossing, publish, receivers, reply_to);
    return here >= TOPIC_FIRST_LOSS || beyond == TOPIC_NO_INTEREST ? here : beyond;
}

/* The publisher's time, or an earlier one if the age shows that. */
static struct wall
published_at(const struct bridge *bridge, const struct link_publish *publish)
{
    uint64_t age_ns = min_u64(publish->age_ms, TRANSIT_AGE_MAX_NS / MS_NS) * MS_NS;
    const struct wall by_age = { bridge->now.wall.ns - (int64_t)age_ns };
    return by_age.ns < publish->timestamp.ns ? by_age : publish->timestamp;
}

static enum topic_result
import_publication(struct bridge *bridge, struct link_publish *publish, struct crossing *crossing)
{
    struct receivers receivers = { .count = 0 };
    struct carrier *carrier = crossing->session->link->topics.carrier;
    struct origin *origin = NULL;
    enum topic_result taken = TOPIC_NOT_CARRIER;
    /* Its position counts whatever becomes of it, so that no later term brings it again. */
    if (carriers_take(bridge, crossing->session, publish->term)) {
        taken = stream_receiver_take(bridge, carrier, publish) ? TOPIC_PASSED : TOPIC_NO_MEMORY;
    }
    enum topic_result result = judge_frame(bridge, publish, crossing);
    result = result == TOPIC_PASSED && topic_is_vetoed(bridge, crossing) ? TOPIC_DENIED : result;
    if (result == TOPIC_DENIED && taken == TOPIC_PASSED) {
        origins_note_denied(bridge, carrier, publish, birth_of(bridge, publish).stamp);
    }
    if (result != TOPIC_PASSED || taken != TOPIC_PASSED) {
        return result != TOPIC_PASSED ? result : taken;
    }
    bool is_expired = is_too_old(crossing, publish);
    publish->birth = birth_of(bridge, publish);
    publish->topic = crossing->verdict.out.identity.name;
    result = origins_admit(bridge, carrier, publish, &origin);
    if (result != TOPIC_PASSED) {
        return result;
    }
    origin = transit_demands(bridge, origin, publish->topic) ? origin : NULL;
    result = add_subscribers(bridge, &receivers, publish->topic);
    result = result == TOPIC_NO_INTEREST && origin != NULL ? TOPIC_PASSED : result;
    result = result == TOPIC_PASSED && is_expired ? TOPIC_EXPIRED : result;
    result = result == TOPIC_PASSED ? topic_admit(bridge, crossing, published_at(bridge, publish),
                                          publish->birth.stamp)
                                    : result;
    result = result == TOPIC_PASSED ? check_message(bridge, publish) : result;
    return result == TOPIC_PASSED ? distribute(bridge, crossing, publish, &receivers, origin)
                                  : result;
}

/* The request was in transit, so the reply goes to the bridge of our cluster that has imported it. */
static enum topic_result
return_reply(struct bridge *bridge, struct session *session, const struct reply_route *route,
    struct link_publish *reply)
{
    struct span ignored;
    enum topic_result result =
        topic_headers_replace(bridge, &reply->headers, SPAN(REPLY_TO_HEADER), SPAN_NONE, &ignored);
    reply->answers = replies_token(bridge, route->reply_topic);
    reply->token = 0;
    if (result != TOPIC_PASSED || reply->answers == 0) {
        return result != TOPIC_PASSED ? result : TOPIC_LATE_REPLY;
    }
    if (!span_equal(route->node_id, bridge->config.member.url)) {
        return transit_siblings_return(bridge, session, route->node_id, reply);
    }
    topic_route_reply(bridge, reply, TOPIC_PASSED);
    return TOPIC_PASSED;
}

/* The requester's subscription may be so new that only its own node knows it. */
static enum topic_result
import_reply(struct bridge *bridge, struct link_publish *publish, const struct crossing *crossing)
{
    struct reply_route *route = replies_find(bridge, publish->answers);
    if (route == NULL || route->session != crossing->session || route->far_token != 0 ||
        !replies_take(route, bridge->now.mono)) {
        return TOPIC_LATE_REPLY;
    }
    struct receivers receivers = { .count = 0 };
    publish->topic = route->reply_topic;
    enum topic_result result = topic_judge_reply(bridge, crossing, route);
    if (route->way.size > 0) {
        result = result == TOPIC_PASSED ? check_message(bridge, publish) : result;
        return result == TOPIC_PASSED ? return_reply(bridge, crossing->session, route, publish)
                                      : result;
    }
    if (result == TOPIC_PASSED) {
        result = add_receiver(bridge, &receivers, route->node_id)
                     ? add_subscribers(bridge, &receivers, publish->topic)
                     : TOPIC_NO_MEMORY;
    }
    result = result == TOPIC_PASSED ? check_message(bridge, publish) : result;
    return result == TOPIC_PASSED ? deliver(bridge, crossing, publish, &receivers, SPAN_NONE)
                                  : result;
}

static bool
has_silent_reader(const struct bridge *bridge, struct span topic)
{
    EACH_SOURCE (bridge, source) {
        if (silent_subscribers_may_read(bridge, source, topic)) {
            return true;
        }
    }
    return false;
}

/* `lacks_reader`: the publication is kept, and its reader has not returned in time. */
static void
import_frame(struct bridge *bridge, struct session *session, const struct link_publish *publish,
    bool lacks_reader)
{
    struct link_publish renamed = *publish;
    struct crossing crossing = {
        .session = session,
        .direction = POLICY_IMPORT,
        .is_request = publish->token != 0,
        .topic = publish->topic,
        .size = publish->payload.size + publish->headers.size,
    };
    work_scheduler_note_call(&bridge->scheduler);
    session->topics.counters[POLICY_IMPORT].passed_over +=
        min_u64(publish->passed_over, UINT32_MAX);
    enum topic_result result = publish->answers != 0 ? import_reply(bridge, &renamed, &crossing)
                               : publish->topic.size > 0
                                   ? import_publication(bridge, &renamed, &crossing)
                                   : TOPIC_INVALID;
    struct carrier *carrier = session->link->topics.carrier;
    bool carries = carrier != NULL && carrier->session == session;
    bool is_short = result == TOPIC_NO_MEMORY || result == TOPIC_QUEUE_FULL;
    if (is_short && carries && link_position_is_kept(&publish->position) &&
        stream_receiver_repeat_kept(bridge, &carrier->receiver)) {
        result = TOPIC_NOT_CARRIER;
    }
    /* The exporter counts such a publication as delivered, so this side has to show it. A hub routinely asks for more than is read. */
    if (result == TOPIC_NO_INTEREST && link_position_is_kept(&publish->position) &&
        (!transit_is_used(&bridge->topics.transit) || has_silent_reader(bridge, renamed.topic))) {
        session->topics.counters[POLICY_IMPORT].passed_over++;
    }
    if (lacks_reader && (result == TOPIC_NO_INTEREST || result == TOPIC_PASSED)) {
        result = result == TOPIC_PASSED ? TOPIC_UNCERTAIN : TOPIC_NODE_DOWN;
    }
    topic_count(bridge, &crossing, result);
    if (carries) {
        stream_receiver_poll(bridge, carrier);
    }
}

/* ---- Kept publications that wait for a fence, a member or a rate ---- */

/*
 * A filter can pass a kept topic that has no reader, so the importer awaits one too. It cannot see
 * what lies behind the publication. At a hub, a partner that takes the topic is a reader.
 */
static enum reader_absence
await_reader(
    struct bridge *bridge, const struct crossing *crossing, const struct link_publish *publish)
{
    struct link_topics *topics = &crossing->session->link->topics;
    const struct unread_publication unread = {
        .topic = crossing->verdict.out.identity.name,
        .age_ns = min_u64(publish->age_ms, UINT64_MAX / MS_NS) * MS_NS,
        .age_max_ns = topics->sides[POLICY_IMPORT].rules[crossing->verdict.rule].keep.for_ns,
        .holds_others = true,
    };
    if (topics->is_passed_on && patterns_match(&bridge->topics.transit.demand, unread.topic)) {
        return READER_UNKNOWN;
    }
    return former_readers_await(&topics->former_readers[POLICY_IMPORT], &unread, bridge->now.mono);
}

/* Whether the publication has to wait for the limits.rate of an import rule with `keep`. Other rules drop what exceeds it. */
static bool
awaits_rate(const struct bridge *bridge, struct import_queue *queue,
    const struct crossing *crossing, const struct link_publish *publish)
{
    const struct topic_side *side = &crossing->session->link->topics.sides[POLICY_IMPORT];
    uint64_t wait_ns = topic_rate_wait_ns(bridge, crossing);
    if (wait_ns == 0 || side->rules[crossing->verdict.rule].keep.for_ns == 0 ||
        is_too_old(crossing, publish)) {
        return false;
    }
    const struct instant at = instant_after(bridge->now.mono, wait_ns);
    queue->retry_at = queue->retry_at.ns == 0 ? at : instant_earlier(queue->retry_at, at);
    return true;
}

/*
 * Whether the carrier may take the kept publication now. If its last subscriber has left, the term ends before it, and the exporter
 * keeps it for the next subscriber. *lacks_reader is for import_frame().
 */
static bool
admit_kept(struct bridge *bridge, struct carrier *carrier, const struct link_publish *publish,
    bool *lacks_reader)
{
    struct crossing crossing = {
        .session = carrier->session, .direction = POLICY_IMPORT, .topic = publish->topic
    };
    if (!stream_receiver_may_take_kept(&carrier->receiver)) {
        return false;
    }
    enum topic_result result = judge_frame(bridge, publish, &crossing);
    if (result != TOPIC_PASSED) {
        return result == TOPIC_DENIED;
    }
    if (topic_is_vetoed(bridge, &crossing)) {
        return false;
    }
    const struct span topic = crossing.verdict.out.identity.name;
    const struct subscription *match = local_readers_match(bridge, topic);
    if (match == NULL && !interest_asks_for_kept(bridge, carrier->session, publish->topic)) {
        import_queue_clear(&carrier->receiver.queue, &bridge->mem);
        stream_receiver_refuse_kept(&carrier->receiver);
        return false;
    }
    enum reader_absence absence =
        match == NULL ? await_reader(bridge, &crossing, publish) : READER_UNKNOWN;
    *lacks_reader = absence == READER_OVERDUE;
    /* The wait for one subscriber must not let the publication expire for the others. Without others, it need only spare those behind it. */
    const struct topic_rule *rule =
        &carrier->session->link->topics.sides[POLICY_IMPORT].rules[crossing.verdict.rule];
    uint64_t tenths = match == NULL && rule->is_awaited ? 9 : 5;
    const bool may_wait = publish->age_ms < rule->keep.for_ns / MS_NS / 10 * tenths;
    if (may_wait && silent_subscribers_hold(bridge, topic, match)) {
        return false;
    }
    struct former_readers *former = &carrier->session->link->topics.former_readers[POLICY_IMPORT];
    if (absence == READER_AWAITED ||
        (match != NULL && former_readers_await_further(former, topic, bridge->now.mono))) {
        return false;
    }
    bool can_reach = match == NULL;
    for (; match != NULL && !can_reach; match = match->next_match) {
        const struct span node_id = ((const struct item *)match->owner)->is.key.node_id;
        can_reach = feeds_can_reach(bridge->member, node_id) &&
                    !(may_wait && is_denied_by_server(bridge, &crossing, node_id, topic));
    }
    return can_reach && !awaits_rate(bridge, &carrier->receiver.queue, &crossing, publish);
}

void
topic_import_poll(struct bridge *bridge, struct carrier *carrier)
{
    struct import_queue *queue = &carrier->receiver.queue;
    stream_receiver_poll(bridge, carrier);
    queue->retry_at.ns = 0;
    uint32_t waiting_count = 0; /* lanes in a row */
    while (waiting_count < queue->lane_count && stream_receiver_may_take_kept(&carrier->receiver)) {
        struct link_publish publish = import_queue_peek(queue, bridge->now.mono);
        bool lacks_reader = false;
        if (admit_kept(bridge, carrier, &publish, &lacks_reader) &&
            import_queue_pop(queue, &bridge->mem, &bridge->arena, &publish)) {
            import_frame(bridge, carrier->session, &publish, lacks_reader);
            waiting_count = 0;
        } else {
            import_queue_skip(queue);
            waiting_count++;
        }
    }
}

/* false: the publication is to be imported now. Otherwise it is queued, or left for the next term. */
static bool
defer_kept(struct bridge *bridge, struct session *session, const struct link_publish *publish,
    bool *lacks_reader)
{
    if (!link_position_is_kept(&publish->position) || publish->answers != 0 ||
        publish->topic.size == 0 || !carriers_take(bridge, session, publish->term)) {
        return false;
    }
    struct carrier *carrier = session->link->topics.carrier;
    struct stream_receiver *receiver = &carrier->receiver;
    if (receiver->intake == KEPT_TAKEN &&
        !import_queue_has_stream(&receiver->queue, publish->position.stream) &&
        admit_kept(bridge, carrier, publish, lacks_reader)) {
        return false;
    }
    struct crossing crossing = {
        .session = session, .direction = POLICY_IMPORT, .topic = publish->topic
    };
    /* The guard counts only recent topics, so it has to see those that a veto holds up. */
    if (session->link->has_veto && judge_frame(bridge, publish, &crossing) == TOPIC_PASSED) {
        topic_note_waiting(bridge, &crossing);
    }
    size_t others = session->topics.feed.queued_size + session->link->topics.streams.log.size;
    if (receiver->intake == KEPT_TAKEN &&
        !(link_session_has_topic_capacity(
              &session->protocol, receiver->queue.size, others, publish->payload.size) &&
            import_queue_push(&receiver->queue, &bridge->mem, publish, bridge->now.mono))) {
        stream_receiver_refuse_kept(receiver);
    }
    return true;
}

void
topic_import(struct bridge *bridge, struct session *session, const struct link_publish *publish)
{
    bool lacks_reader = false;
    if (!defer_kept(bridge, session, publish, &lacks_reader)) {
        import_frame(bridge, session, publish, lacks_reader);
    }
}
