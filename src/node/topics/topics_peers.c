/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topics_peers.c - publications between nodes (cluster-protocol.md 7).
 *
 * A real server forwards whatever it receives to every subscriber's node that is not in the routing path, and recognises no
 * duplicates. So a message leaves with a hop budget of 0, unless its receiver has to relay it to a node behind it.
 */
#include "core/member/gossip/seen.h"
#include "node/node_state.h"
#include "node/topics/held.h"

static const struct {
    const char *name;
    const char *text;
} drops[TOPICS_DROP_COUNT] = {
    [TOPICS_DROP_SLOW_CLIENT] = { "slow_client", "the subscriber does not read" },
    [TOPICS_DROP_SLOW_NODE] = { "slow_node", "the node does not read" },
    [TOPICS_DROP_NO_PATH] = { "no_path", "the node is not connected" },
    [TOPICS_DROP_TOO_LARGE] = { "too_large", "the message is too large or too deep" },
    [TOPICS_DROP_NOT_PORTABLE] = { "not_portable",
        "topic or message_id is empty, or headers is null" },
    [TOPICS_DROP_NO_MEMORY] = { "no_memory", "out of memory" },
};

const char *
topics_drop_name(enum topics_drop drop)
{
    return drops[drop].name;
}

void
topics_notice(struct node *node, enum item_change change, const struct item *item)
{
    const struct item_key *key = &item->is.key;
    struct message_scratch scratch = node_scratch(node);
    if (key->kind == ITEM_TOPIC && !span_equal(key->node_id, node->config.member.url)) {
        subscribers_notice(&node->topics.remote, change, item, &scratch, node->log);
    }
}

/* Sending. */

struct hop {
    struct hop *next;
    struct conn_id conn; /* CONN_NONE: stands for all nodes without a path */
    struct span
        node_id;     /* the first node behind it; if there is one, with a client's subscription */
    bool has_client; /* not only subscriptions of bridges lie behind it */
    bool relays;
    bool is_held; /* it is a bridge that restarts, and stands for nobody else */
};

struct outgoing {
    struct node *node;
    const struct fabric_headers *passed_on; /* NULL: it was published here */
    bool cluster_has_it;                    /* it came from a node of our cluster */
    struct fabric_publication publication;
    struct span messages[2]; /* by hop.relays; composed when first needed */
    struct hop *hops;
    struct span error;
};

static void
note_drop(struct outgoing *sending, const struct hop *hop, enum topics_drop drop)
{
    struct span node_id = hop->node_id;
    struct node *node = sending->node;
    node->stats.topics.drops[drop]++;
    LOG_WARN(node->log, "pubsub.not_forwarded",
        LOG_SPAN("topic", sending->publication.published.topic), LOG_SPAN("node", node_id),
        LOG_TEXT("reason", drops[drop].text));
    /* A bridge subscribes whether or not a partner listens, so its absence is no failure of the publisher. */
    if (!hop->has_client) {
        return;
    }
    struct span reason = span_from_text(drops[drop].text);
    struct span error = ARENA_JOIN(
        &node->arena, SPAN("not sent to the subscribers on "), node_id, SPAN(": "), reason);
    sending->error = error.size > 0 ? error : reason;
}

static bool
is_same_hop(const struct hop *a, const struct hop *b)
{
    return a->is_held == b->is_held &&
           (a->is_held ? span_equal(a->node_id, b->node_id) : conn_equal(a->conn, b->conn));
}

static void
add_hop(struct outgoing *sending, const struct node_key *to, bool has_client)
{
    struct node *node = sending->node;
    const struct fabric_headers *passed_on = sending->passed_on;
    bool own = span_equal(to->cluster_id, node->config.member.cluster_id);
    /* The first node of a cluster serves all of it, and a node before us serves what lies behind that node. */
    if ((own && sending->cluster_has_it) ||
        (passed_on != NULL && member_way_to(node->member, to, passed_on) != MEMBER_WAY_OPEN)) {
        return;
    }
    struct conn_id conn = own ? subscribers_connection(node->member, to->node_id)
                              : member_next_hop(node->member, to, passed_on);
    const struct hop fresh = {
        .conn = conn,
        .node_id = to->node_id,
        .has_client = has_client,
        .is_held = own && !has_client && held_is_waiting(node, to->node_id),
    };
    struct hop **link = &sending->hops;
    while (*link != NULL && !is_same_hop(*link, &fresh)) {
        link = &(*link)->next;
    }
    if (*link == NULL) {
        *link = arena_take(&node->arena, sizeof(**link));
        if (*link == NULL) {
            note_drop(sending, &fresh, TOPICS_DROP_NO_MEMORY);
            return;
        }
        **link = fresh;
    }
    if (has_client && !(*link)->has_client) {
        (*link)->has_client = true;
        (*link)->node_id = to->node_id;
    }
    (*link)->relays |= !own && !member_connected(node->member, to->node_id);
}

/* The envelope adds depth and values, and a peer closes the connection on a message that it cannot scan. */
static bool
can_be_scanned(struct node *node, struct span message)
{
    struct message_scratch scratch = node_scratch(node);
    struct envelope envelope;
    struct message_fault fault;
    return message.size < 2 * (size_t)JSON_DEPTH_MAX ||
           envelope_scan(message, &scratch, &envelope, &fault) == MESSAGE_OK;
}

/* .data NULL: it is too large. */
static struct span
compose(struct outgoing *sending, bool relays)
{
    struct node *node = sending->node;
    if (sending->messages[relays].data == NULL) {
        sending->publication.headers.hop_budget =
            relays ? member_hop_budget(node->member, sending->passed_on) : 0;
        buf_reset(&node->out);
        fabric_publication_encode(&node->out, &sending->publication);
        if (can_be_scanned(node, buf_span(&node->out))) {
            sending->messages[relays] = node_composed(node);
        }
    }
    return sending->messages[relays];
}

static void
send_to(struct outgoing *sending, const struct hop *hop)
{
    struct node *node = sending->node;
    if (!sending->publication.published.portable) {
        note_drop(sending, hop, TOPICS_DROP_NOT_PORTABLE);
        return;
    }
    struct span message = compose(sending, hop->relays);
    if (hop->is_held && message.data != NULL) {
        if (!held_add(node, hop->node_id, message)) {
            note_drop(sending, hop, TOPICS_DROP_NO_MEMORY);
        }
        return;
    }
    enum member_call_result result = message.data == NULL
                                         ? MEMBER_CALL_TOO_LARGE
                                         : member_post(node->member, hop->conn, message);
    switch (result) {
    case MEMBER_CALL_OK:
        node->stats.topics.sent++;
        break;
    case MEMBER_CALL_NOT_CONNECTED:
        note_drop(sending, hop, TOPICS_DROP_NO_PATH);
        break;
    case MEMBER_CALL_CONGESTED:
    case MEMBER_CALL_OVERLOADED:
        note_drop(sending, hop, TOPICS_DROP_SLOW_NODE);
        break;
    case MEMBER_CALL_TOO_LARGE:
        note_drop(sending, hop, TOPICS_DROP_TOO_LARGE);
        break;
    case MEMBER_CALL_TOO_MANY:
        note_drop(sending, hop, TOPICS_DROP_NO_MEMORY);
        break;
    }
}

/* `sending` is a copy: its paths point into this frame. */
static struct span
send_to_all(struct outgoing sending)
{
    struct node *node = sending.node;
    struct fabric_headers *headers = &sending.publication.headers;
    struct span nodes[PATH_COUNT_MAX + 1];
    struct span clusters[PATH_COUNT_MAX + 1];
    headers->has_hop_budget = true;
    headers->routing_path =
        fabric_path_extend(nodes, &headers->routing_path, node->config.member.url);
    headers->federation_path =
        fabric_path_extend(clusters, &headers->federation_path, node->config.member.cluster_id);
    const struct subscription *match =
        subscriptions_match(&node->topics.remote.table, sending.publication.published.topic);
    for (; match != NULL; match = match->next_match) {
        const struct item *item = match->owner;
        struct span what;
        add_hop(&sending, &(struct node_key){ item->is.cluster_id, item->is.key.node_id },
            !subscribers_is_of_bridge(item, &what));
    }
    for (const struct hop *hop = sending.hops; hop != NULL; hop = hop->next) {
        send_to(&sending, hop);
    }
    return sending.error;
}

struct span
topics_send(struct node *node, const struct pubsub_publish *published)
{
    /* An id of ours: clients may use theirs twice. */
    const struct fabric_headers headers = {
        .correlation_id = member_unique(node->member, &node->arena),
        .source_cluster = node->config.member.cluster_id,
    };
    return send_to_all((struct outgoing){ .node = node, .publication = { headers, *published } });
}

/* Receiving. */

/* The copy that asks for a relay need not be the first, so the two are remembered apart. */
enum duty {
    DUTY_DELIVER = 0,
    DUTY_RELAY,
};

static bool
is_first(struct node *node, const struct fabric_publication *publication, enum duty duty)
{
    const struct fabric_headers *headers = &publication->headers;
    const struct pubsub_publish *published = &publication->published;
    struct span origin =
        headers->routing_path.count > 0 ? headers->routing_path.items[0] : SPAN_NONE;
    /* A real server takes the client's id; the timestamp tells two uses of it apart. */
    bool of_client = span_equal(headers->correlation_id, published->message_id);
    uint64_t key[] = { 0, of_client ? (uint64_t)published->timestamp.ns : 0, duty };
    key[0] = hash_fold(&node->hash_key, key[0], origin);
    key[0] = hash_fold(&node->hash_key, key[0], headers->correlation_id);
    key[0] = hash_fold(&node->hash_key, key[0], published->topic);
    return seen_add(node->topics.seen, span_from(key, sizeof(key)));
}

/* false: no memory. */
static bool
ensure_seen(struct node *node)
{
    if (node->topics.seen == NULL) {
        node->topics.seen = mem_take(&node->mem, sizeof(*node->topics.seen));
        if (node->topics.seen == NULL) {
            return false;
        }
        seen_init(node->topics.seen, node->hash_key);
    }
    return true;
}

void
topics_receive(void *owner, const struct fabric_publication *publication, struct span from_url)
{
    struct node *node = owner;
    const struct member_config *own = &node->config.member;
    struct fabric_headers headers = publication->headers;
    headers.source_cluster = member_source_cluster(node->member, from_url, headers.source_cluster);
    if (!ensure_seen(node)) {
        node->stats.topics.drops[TOPICS_DROP_NO_MEMORY]++;
        return;
    }
    if (!text_list_has(&headers.routing_path, own->url) &&
        is_first(node, publication, DUTY_DELIVER)) {
        node->stats.topics.received++;
        topics_deliver(node, &publication->published);
        backlog_add(&node->topics.backlog, &publication->published, node->now.mono);
        summary_cache_take(node, &publication->published, headers.source_cluster);
    } else {
        node->stats.topics.duplicates++;
    }
    if (member_hop_budget(node->member, &headers) >= headers.routing_path.count &&
        is_first(node, publication, DUTY_RELAY)) {
        struct span peer_cluster = member_source_cluster(node->member, from_url, SPAN_NONE);
        (void)send_to_all((struct outgoing){
            .node = node,
            .passed_on = &headers,
            .cluster_has_it = span_equal(peer_cluster, own->cluster_id),
            .publication = { headers, publication->published },
        });
    }
}
