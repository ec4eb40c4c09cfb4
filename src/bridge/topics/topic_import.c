/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_import.c - a publication from a link goes once to each node with a subscriber.
 *
 * A server closes the connection on a message that it cannot read. So the message is composed anew from checked parts.
 */
#include "base/utf8.h"
#include "bridge/topics/carriers.h"
#include "bridge/topics/interest.h"
#include "bridge/topics/replies.h"
#include "bridge/topics/stream_receiver.h"
#include "bridge/topics/topic_drops.h"
#include "bridge/topics/topic_rules.h"
#include "core/json/json_skip.h"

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
    };
    struct span ignored;
    enum topic_result result =
        replies_rewrite(bridge, &publication.message.headers, reply_to, &ignored);
    uint32_t count = result == TOPIC_PASSED ? receivers->count : 0;
    for (uint32_t i = 0; i < count; i++) {
        enum member_call_result sent =
            send_to_node(bridge, session, receivers->nodes[i], &publication);
        result = sent == MEMBER_CALL_OK ? result : results[sent];
    }
    return result;
}

/* The patterns of an INTEREST can cover more than their rules, so the exporter cannot always tell which consent applies. */
static bool
is_too_old(const struct crossing *crossing, const struct link_publish *publish)
{
    const struct topic_side *side = &crossing->session->link->topics.sides[POLICY_IMPORT];
    return publish->age_ms > side->rules[crossing->verdict.rule].keep.for_ns / MS_NS;
}

static enum topic_result
import_publication(struct bridge *bridge, struct link_publish *publish, struct crossing *crossing)
{
    struct receivers receivers = { .count = 0 };
    struct carrier *carrier = crossing->session->link->topics.carrier;
    enum topic_result taken = TOPIC_NOT_CARRIER;
    /* Its position counts whatever becomes of it, so that no later term brings it again. */
    if (carriers_take(bridge, crossing->session, publish->term)) {
        taken = stream_receiver_take(bridge, carrier, publish) ? TOPIC_PASSED : TOPIC_NO_MEMORY;
    }
    enum topic_result result = topic_judge(bridge, crossing);
    /* An import rule accepts only the partner's own publications. */
    result = result == TOPIC_PASSED && publish->path.count > 0 ? TOPIC_DENIED : result;
    if (result == TOPIC_PASSED) {
        publish->topic = crossing->verdict.out.identity.name;
        result =
            taken == TOPIC_PASSED ? add_subscribers(bridge, &receivers, publish->topic) : taken;
    }
    result = result == TOPIC_PASSED && is_too_old(crossing, publish) ? TOPIC_EXPIRED : result;
    result = result == TOPIC_PASSED ? topic_admit(bridge, crossing) : result;
    result = result == TOPIC_PASSED ? check_message(bridge, publish) : result;
    struct span reply_to = SPAN_NONE;
    if (result == TOPIC_PASSED && publish->token != 0 && crossing->verdict.replies) {
        const struct reply_route route = { .session = crossing->session,
            .request_topic = crossing->topic,
            .far_token = publish->token };
        uint64_t token = replies_add(bridge, &route);
        reply_to = token == 0 ? SPAN_NONE : replies_topic(bridge, token);
        result = reply_to.size == 0 ? TOPIC_NO_MEMORY : result;
    }
    return result == TOPIC_PASSED ? deliver(bridge, crossing, publish, &receivers, reply_to)
                                  : result;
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
    enum topic_result result = topic_judge_reply(bridge, crossing, route->request_topic);
    if (result == TOPIC_PASSED) {
        result = add_receiver(bridge, &receivers, route->node_id)
                     ? add_subscribers(bridge, &receivers, publish->topic)
                     : TOPIC_NO_MEMORY;
    }
    result = result == TOPIC_PASSED ? check_message(bridge, publish) : result;
    return result == TOPIC_PASSED ? deliver(bridge, crossing, publish, &receivers, SPAN_NONE)
                                  : result;
}

static void
import_frame(struct bridge *bridge, struct session *session, const struct link_publish *publish)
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
    topic_count(bridge, &crossing, result);
    if (carries) {
        stream_receiver_poll(bridge, carrier);
    }
}

/* ---- Kept publications that wait for a fence or a member ---- */

/*
 * Whether the carrier may take the kept publication now. If its last subscriber has left, the term ends before it, and the exporter
 * keeps it for the next subscriber.
 */
static bool
admit_kept(struct bridge *bridge, struct carrier *carrier, const struct link_publish *publish)
{
    struct crossing crossing = {
        .session = carrier->session, .direction = POLICY_IMPORT, .topic = publish->topic
    };
    if (!stream_receiver_may_take_kept(&carrier->receiver)) {
        return false;
    }
    enum topic_result result = topic_judge(bridge, &crossing);
    if (result != TOPIC_PASSED) {
        return result == TOPIC_DENIED;
    }
    const struct subscription *match =
        subscriptions_match(&bridge->topics.subscribers.table, crossing.verdict.out.identity.name);
    if (match == NULL && !interest_asks_for(carrier->session->link, publish->topic)) {
        import_queue_clear(&carrier->receiver.queue, &bridge->mem);
        stream_receiver_refuse_kept(&carrier->receiver);
        return false;
    }
    bool can_reach = match == NULL;
    for (; match != NULL && !can_reach; match = match->next_match) {
        const struct item *item = match->owner;
        can_reach = feeds_can_reach(bridge->member, item->is.key.node_id);
    }
    return can_reach;
}

/* false: none is queued, or there is no memory. */
static bool
import_oldest(struct bridge *bridge, struct carrier *carrier)
{
    struct link_publish publish;
    if (!import_queue_pop(&carrier->receiver.queue, &bridge->mem, &bridge->arena, &publish)) {
        return false;
    }
    import_frame(bridge, carrier->session, &publish);
    return true;
}

void
topic_import_poll(struct bridge *bridge, struct carrier *carrier)
{
    stream_receiver_poll(bridge, carrier);
    const struct link_publish *oldest;
    while ((oldest = import_queue_peek(&carrier->receiver.queue)) != NULL &&
           admit_kept(bridge, carrier, oldest) && import_oldest(bridge, carrier)) {
    }
}

/* false: the publication is to be imported now. Otherwise it is queued, or left for the next term. */
static bool
defer_kept(struct bridge *bridge, struct session *session, const struct link_publish *publish)
{
    if (!link_position_is_kept(&publish->position) || publish->answers != 0 ||
        publish->topic.size == 0 || publish->path.count > 0 ||
        !carriers_take(bridge, session, publish->term)) {
        return false;
    }
    struct carrier *carrier = session->link->topics.carrier;
    struct stream_receiver *receiver = &carrier->receiver;
    if (receiver->intake == KEPT_TAKEN && import_queue_peek(&receiver->queue) == NULL &&
        admit_kept(bridge, carrier, publish)) {
        return false;
    }
    size_t others = session->topics.feed.queued_size + session->link->topics.streams.log.size;
    if (receiver->intake == KEPT_TAKEN &&
        !(link_session_has_topic_capacity(
              &session->protocol, receiver->queue.size, others, publish->payload.size) &&
            import_queue_push(&receiver->queue, &bridge->mem, publish))) {
        stream_receiver_refuse_kept(receiver);
    }
    return true;
}

void
topic_import(struct bridge *bridge, struct session *session, const struct link_publish *publish)
{
    if (!defer_kept(bridge, session, publish)) {
        import_frame(bridge, session, publish);
    }
}
