/* SPDX-License-Identifier: Apache-2.0 */
/* clients.c - clients and their subscriptions. */
#include "node/clients.h"

#include "core/wire/pubsub.h"
#include "node/request/reply.h"

static uint64_t
hash_conn(const struct node *node, struct conn_id conn)
{
    return hash_bytes(&node->hash_key, span_from(&conn.v, sizeof(conn.v)));
}

struct client *
clients_find(const struct node *node, struct conn_id conn)
{
    return map_find(&node->clients, hash_conn(node, conn), &conn);
}

struct client *
clients_ensure(struct node *node, struct conn_id conn)
{
    struct client *client = clients_find(node, conn);
    if (client != NULL) {
        return client;
    }
    client = mem_take(&node->mem, sizeof(*client));
    if (client == NULL || !map_insert(&node->clients, hash_conn(node, conn), client)) {
        mem_give(&node->mem, client, client == NULL ? 0 : sizeof(*client));
        return NULL;
    }
    client->conn = conn;
    list_init(&client->requests);
    list_init(&client->subscriptions);
    return client;
}

void
clients_forget_if_idle(struct node *node, struct client *client)
{
    if (client->request_count > 0 || client->subscription_count > 0) {
        return;
    }
    map_remove(&node->clients, hash_conn(node, client->conn), &client->conn);
    mem_give(&node->mem, client, sizeof(*client));
}

void
clients_remove(struct node *node, struct client *client)
{
    CHECK(client->request_count == 0);
    LIST_EACH (struct subscription, subscription, &client->subscriptions, of_owner) {
        topics_unsubscribe(node, subscription);
    }
    client->subscription_count = 0;
    clients_forget_if_idle(node, client);
}

void
clients_free_all(struct node *node)
{
    size_t cursor = 0;
    struct client *client;
    while ((client = map_next(&node->clients, &cursor)) != NULL) {
        CHECK(client->request_count == 0);
        LIST_EACH (struct subscription, subscription, &client->subscriptions, of_owner) {
            subscriptions_remove(&node->topics.local, subscription);
        }
        mem_give(&node->mem, client, sizeof(*client));
    }
    map_destroy(&node->clients);
}

static void
acknowledge(struct node *node, struct conn_id conn, struct span error, struct span u)
{
    buf_reset(&node->out);
    pubsub_ack_encode(&node->out, error.size == 0, error, u);
    struct span text = node_composed(node);
    if (text.data == NULL) {
        node->actions.lost++;
        return;
    }
    actions_send(&node->actions, conn, text);
}

static struct subscription *
find_subscription(const struct client *client, struct span id)
{
    LIST_EACH (struct subscription, subscription, &client->subscriptions, of_owner) {
        if (span_equal(subscription->id, id)) {
            return subscription;
        }
    }
    return NULL;
}

/* NULL: *error says why not. */
static struct subscription *
add_subscription(struct node *node, struct client *client, const struct pubsub_subscribe *request,
    struct span *error)
{
    struct subscription *old = find_subscription(client, request->subscription_id);
    bool is_new = old == NULL;
    if (is_new && (client->subscription_count >= NODE_SUBSCRIPTIONS_PER_CLIENT_MAX ||
                      node->topics.local.count >= NODE_SUBSCRIPTIONS_MAX)) {
        *error = SPAN("too many subscriptions");
        return NULL;
    }
    struct subscription *subscription = topics_subscribe(node, client, request, old, error);
    if (subscription != NULL) {
        list_push(&client->subscriptions, &subscription->of_owner);
        client->subscription_count += is_new;
    }
    return subscription;
}

static void
subscribe(struct node *node, struct conn_id conn, const struct pubsub_subscribe *request)
{
    struct span error = SPAN_NONE;
    struct client *client = clients_ensure(node, conn);
    if (client == NULL) {
        acknowledge(node, conn, SPAN("out of memory"), request->u);
        return;
    }
    const struct subscription *subscription = add_subscription(node, client, request, &error);
    acknowledge(node, conn, error, request->u);
    if (subscription == NULL) {
        clients_forget_if_idle(node, client);
        return;
    }
    topics_replay(node, subscription, &node->topics.backlog, request->backlog_ns);
    topics_replay(node, subscription, &node->discovery.summary_export.backlog, request->backlog_ns);
}

static struct span
unsubscribe(struct node *node, struct conn_id conn, struct span id)
{
    struct client *client = clients_find(node, conn);
    struct subscription *subscription = client == NULL ? NULL : find_subscription(client, id);
    if (subscription == NULL) {
        return SPAN("no such subscription on this connection");
    }
    topics_unsubscribe(node, subscription);
    client->subscription_count--;
    clients_forget_if_idle(node, client);
    return SPAN_NONE;
}

/* The publisher's own notification comes before the acknowledgement (cluster-protocol.md 7). */
static void
publish(struct node *node, struct conn_id conn, const struct pubsub_publish *published)
{
    node->stats.topics.published++;
    topics_deliver(node, published);
    backlog_add(&node->topics.backlog, published, node->now.mono);
    acknowledge(node, conn, topics_send(node, published), published->u);
}

static void
close_malformed(struct node *node, struct conn_id conn, const struct envelope *envelope,
    const struct message_fault *fault)
{
    LOG_WARN(node->log, "client.malformed", LOG_U64("connection", conn.v),
        LOG_SPAN("role", envelope->role), LOG_TEXT("fault", message_result_name(fault->result)),
        LOG_TEXT("key", fault->key));
    actions_close(&node->actions, conn, CLOSE_BAD_MESSAGE,
        span_from_text(message_result_name(fault->result)));
}

static void
refuse_role(struct node *node, struct conn_id conn, const struct envelope *envelope)
{
    struct reply_failure failure = {
        .error = DIALECT_ERROR_BAD_ROLE,
        .message = ARENA_JOIN(&node->arena, SPAN("Invalid RPC request role: "), envelope->role),
    };
    struct span u = envelope->u.size == 0 ? SPAN("unknown") : envelope->u;
    reply_error(node, conn, &(struct answer_to){ .u = u }, &failure);
}

void
clients_hear(void *owner, struct conn_id conn, const struct envelope *envelope)
{
    struct node *node = owner;
    struct message_scratch scratch = node_scratch(node);
    struct message_fault fault;
    struct pubsub_publish publication;
    struct pubsub_subscribe subscription;
    struct pubsub_unsubscribe end;
    enum message_result result = MESSAGE_OK;
    switch (envelope->kind) {
    case ENVELOPE_PUBLISH:
        result = pubsub_publish_decode(envelope, &scratch, &publication, &fault);
        if (result == MESSAGE_OK) {
            publish(node, conn, &publication);
        }
        break;
    case ENVELOPE_SUBSCRIBE:
        result = pubsub_subscribe_decode(envelope, &scratch, &subscription, &fault);
        if (result == MESSAGE_OK) {
            subscribe(node, conn, &subscription);
        }
        break;
    case ENVELOPE_UNSUBSCRIBE:
        result = pubsub_unsubscribe_decode(envelope, &scratch, &end, &fault);
        if (result == MESSAGE_OK) {
            acknowledge(node, conn, unsubscribe(node, conn, end.subscription_id), end.u);
        }
        break;
    case ENVELOPE_OTHER_ROLE:
        refuse_role(node, conn, envelope);
        break;
    case ENVELOPE_STATUS:
    case ENVELOPE_GOODBYE:
    case ENVELOPE_RPC:
    case ENVELOPE_GOSSIP:
    case ENVELOPE_FABRIC:
    case ENVELOPE_CONSENSUS:
    case ENVELOPE_NOTICE:
    case ENVELOPE_RESPONSE:
        /* Never for the engine: the member keeps them. */
        break;
    }
    if (result == MESSAGE_TOO_LARGE) {
        struct reason reason;
        message_fault_explain(&fault, "the request", &reason);
        acknowledge(node, conn, span_from_text(reason.text), envelope->u);
    } else if (result != MESSAGE_OK) {
        close_malformed(node, conn, envelope, &fault);
    }
}
