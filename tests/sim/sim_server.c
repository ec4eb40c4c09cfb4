/* SPDX-License-Identifier: Apache-2.0 */
/* sim_server.c - connections, gossip and calls of a simulated server. Our engines must send it nothing malformed. */
#include "tests/sim/sim_server.h"

#include <string.h>

#include "core/member/topics/subscribers.h"
#include "core/wire/self_query.h"
#include "core/wire/status.h"
#include "tests/sim/sim_server_items.h"

#define TICK_NS       SEC_NS
#define STATUS_TICKS  5u
#define REFRESH_TICKS 10u
#define ITEM_TICKS    60u

#define PUBLICATION_NS (300 * US_NS)
#define HOP_BUDGET     5

/* A message that waits behind a call. */
struct unread {
    struct list link;
    size_t size;
    uint8_t bytes[];
};

struct connection {
    struct conn_id id;
    bool dialed;
    bool is_write_only; /* dialed for a call, without STATUS */
    bool busy;          /* with a call */
    struct list unread;
};

struct server_peer {
    bool wanted;
    bool dialing;
    bool dials_for_call;
    struct conn_id dialed;
    struct conn_id accepted;
};

struct server_call {
    struct list link;
    uint64_t ticket;
    struct conn_id conn;
    uint32_t caller; /* SIM_NO_HOST: a client */
    uint32_t provider;
    char id[SIM_TEXT_MAX]; /* request_id; of a client, its u */
    struct buf request;    /* until there is a connection to the provider */
    struct instant deadline;
};

struct sim_server {
    struct sim_world *world;
    const struct sim_host *host;
    const struct member_config *config;
    struct sim_catalog catalog;
    struct sim_items items;
    struct server_peer peers[SIM_HOSTS_MAX];
    struct connection connections[SIM_STREAMS_MAX];
    int64_t accepted_count;
    struct list calls;
    uint64_t serial; /* of tickets and gossip */
    uint64_t ticks;
    struct instant tick_at;
    struct now now;
    struct arena arena;
    struct json_tape tape;
    struct json_tape item_tape;
    struct message_scratch scratch;
    struct message_fault fault;
    struct buf out;
    struct actions actions;
};

static void
require(enum message_result result)
{
    CHECK(result == MESSAGE_OK);
}

/* A copy that lives until the next step. */
static struct span
keep(struct sim_server *server, struct span bytes)
{
    void *copy = arena_take(&server->arena, bytes.size);
    CHECK(copy != NULL);
    return span_from(memcpy(copy, bytes.data, bytes.size), bytes.size);
}

static struct span
take_output(struct sim_server *server)
{
    struct span bytes = keep(server, buf_span(&server->out));
    buf_reset(&server->out);
    return bytes;
}

static void
send_output(struct sim_server *server, struct conn_id conn)
{
    actions_send(&server->actions, conn, take_output(server));
}

static struct conn_id
connection_to(const struct sim_server *server, uint32_t host)
{
    const struct server_peer *peer = &server->peers[host];
    return peer->dialed.v != 0 ? peer->dialed : peer->accepted;
}

/* Membership. */

static void
send_status(struct sim_server *server, struct conn_id conn)
{
    char text[1024];
    snprintf(text, sizeof(text),
        "{\"role\":\"server\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\","
        "\"cluster_id\":\"%.*s\",\"instance_id\":\"%s\",\"timestamp\":%.6f,"
        "\"active_clients\":%lld,\"metrics\":{\"route_metrics\":{}}},\"u\":\"status\"}",
        server->host->url, SPAN_ARGS(server->config->cluster_id), server->host->instance,
        (double)server->now.wall.ns / 1e9, (long long)server->accepted_count);
    buf_add_text(&server->out, text);
    send_output(server, conn);
}

static struct delta
begin_delta(const struct sim_server *server, struct span id)
{
    return (struct delta){ .update_id = id,
        .cluster_id = server->config->cluster_id,
        .sent_at = server->now.wall,
        .has_sent_at = true };
}

static void
write_snapshot(struct sim_server *server)
{
    struct catalog_item topics[COUNT_OF(server->items.all)];
    struct delta delta = begin_delta(server, SPAN("snapshot"));
    delta.items = topics;
    for (uint32_t i = 0; i < server->items.count; i++) {
        if (server->items.all[i].is.key.kind == ITEM_TOPIC) {
            topics[delta.item_count++] = server->items.all[i].is;
        }
    }
    sim_catalog_encode(&server->catalog, delta, &server->out);
}

/* Without `delta`, a snapshot. */
static void
write_gossip(struct sim_server *server, const struct delta *delta)
{
    char id[2 * SIM_TEXT_MAX];
    snprintf(
        id, sizeof(id), "%s:%llu", server->host->instance, (unsigned long long)++server->serial);
    const struct gossip_header header = {
        .message_id = span_from_text(id),
        .type_text = SPAN("catalog_update"),
        .sender_id = server->config->url,
        .travels = delta != NULL,
        .now = server->now.wall,
    };
    gossip_encode_begin(&server->out, &header);
    if (delta != NULL) {
        delta_encode(&server->out, delta);
    } else {
        write_snapshot(server);
        uint8_t *padding = buf_reserve(&server->out, server->host->snapshot_padding + 1);
        CHECK(padding != NULL);
        memset(padding, ' ', server->host->snapshot_padding);
        buf_commit(&server->out, server->host->snapshot_padding);
    }
    gossip_encode_end(&server->out, &header);
}

static void
broadcast_output(struct sim_server *server)
{
    struct span bytes = take_output(server);
    for (uint32_t i = 0; i < server->world->host_count; i++) {
        if (connection_to(server, i).v != 0) {
            actions_send(&server->actions, connection_to(server, i), bytes);
        }
    }
}

static void
advertise(struct sim_server *server)
{
    const struct member_config *config = server->config;
    struct function_endpoint functions[SIM_FUNCTIONS_MAX + 1];
    const struct node_descriptor node = {
        .key = { config->cluster_id, config->url },
        .scope = SPAN("zone"),
        .capabilities = config->capabilities,
        .transport_endpoints = SPAN(SIM_FRONT_END),
        .advertised_at = server->now.wall,
        .ttl_ns = MEMBER_TTL_NS,
    };
    struct delta delta = {
        .update_id = SPAN("refresh"),
        .cluster_id = config->cluster_id,
        .sent_at = server->now.wall,
        .has_sent_at = true,
        .functions = functions,
        .function_count = server->host->node_config.function_count,
        .nodes = &node,
        .node_count = 1,
    };
    for (uint32_t i = 0; i < delta.function_count; i++) {
        const struct node_function *own = &server->host->node_functions[i];
        functions[i] = (struct function_endpoint){
            .key = { config->cluster_id, config->url, own->identity, own->resources },
            .scope = node.scope,
            .tags = own->tags,
            .advertised_at = node.advertised_at,
            .ttl_ns = node.ttl_ns,
        };
    }
    functions[delta.function_count++] = (struct function_endpoint){
        .key = { .cluster_id = config->cluster_id,
            .node_id = config->url,
            .identity = { .name = SPAN("private.job"),
                .function_id = SPAN("private.job"),
                .version_text = SPAN("1.0.12345678901234567890") } },
        .scope = node.scope,
        .advertised_at = node.advertised_at,
        .ttl_ns = node.ttl_ns,
    };
    sim_catalog_apply(&server->catalog, &delta);
    write_gossip(server, &delta);
    broadcast_output(server);
}

static void
dial(struct sim_server *server, uint32_t host, bool for_call)
{
    struct server_peer *peer = &server->peers[host];
    if (host != server->host->index && !peer->dialing && peer->dialed.v == 0) {
        struct action *action = actions_add(&server->actions, ACTION_DIAL);
        CHECK(action != NULL);
        action->ticket = host;
        action->address = span_from_text(server->world->hosts[host].url);
        peer->dialing = true;
        peer->dials_for_call = for_call;
    }
}

/* An accepted connection is a peer's from now on. */
static void
adopt(struct sim_server *server, const struct connection *connection, uint32_t host)
{
    struct server_peer *peer = &server->peers[host];
    if (!connection->dialed && !conn_equal(peer->accepted, connection->id)) {
        peer->wanted = true;
        peer->accepted = connection->id;
        write_gossip(server, NULL);
        send_output(server, connection->id);
    }
}

static void
read_status(
    struct sim_server *server, const struct connection *connection, const struct envelope *envelope)
{
    struct status status;
    require(status_decode(envelope, &server->scratch, &status, &server->fault));
    uint32_t host = sim_catalog_host(&server->catalog, status.server_url);
    server->catalog.loads[host].score =
        status.active_clients + (span_is(status.status, "ok") ? 0 : 1000);
    server->catalog.loads[host].at = server->now.mono;
    if (connection->dialed) {
        return;
    }
    if (!conn_equal(server->peers[host].accepted, connection->id)) {
        send_status(server, connection->id);
    }
    answer_encode(&server->out, SPAN("\"STATUS\""), envelope->u);
    send_output(server, connection->id);
    adopt(server, connection, host);
}

static void
read_goodbye(struct sim_server *server, const struct envelope *envelope)
{
    struct goodbye goodbye;
    require(goodbye_decode(envelope, &server->scratch, &goodbye, &server->fault));
    uint32_t host = sim_catalog_host(&server->catalog, goodbye.departing_node_url);
    server->peers[host].wanted = false;
    sim_catalog_remove_node(&server->catalog, host);
    const struct conn_id conns[] = { server->peers[host].dialed, server->peers[host].accepted };
    for (size_t i = 0; i < COUNT_OF(conns); i++) {
        if (conns[i].v != 0) {
            actions_close(&server->actions, conns[i], CLOSE_NORMAL, SPAN("goodbye"));
        }
    }
}

static void
read_gossip(struct sim_server *server, const struct envelope *envelope)
{
    struct gossip gossip;
    struct delta delta;
    require(gossip_decode(envelope, &server->scratch, &gossip, &server->fault));
    if (gossip.type != GOSSIP_CATALOG_UPDATE) {
        return;
    }
    require(delta_decode(
        envelope, &gossip, server->now.wall, &server->scratch, &delta, &server->fault));
    uint32_t sender = sim_catalog_host(&server->catalog, gossip.sender_id);
    CHECK(delta.invalid_count == 0 || server->world->hosts[sender].is_server);
    /* The envelope still needs the first tape. */
    struct message_scratch scratch = { .tape = &server->item_tape, .arena = &server->arena };
    bool changed = sim_items_apply(&server->items, &delta, server->config->url, &scratch);
    if ((sim_catalog_apply(&server->catalog, &delta) || changed) &&
        gossip_may_travel(&gossip, server->config->url, server->now.wall)) {
        gossip_encode_passed_on(&server->out, envelope, &gossip, server->config->url);
        broadcast_output(server);
    }
}

/* Topics and services. */

static struct catalog_item
compose_item(struct sim_server *server, enum item_kind kind, struct span members)
{
    struct json_doc doc;
    struct catalog_item item = {
        .key.node_id = server->config->url,
        .cluster_id = server->config->cluster_id,
        .advertised_at = server->now.wall,
        .ttl_ns = MEMBER_TTL_NS,
    };
    item_encode(&server->out, members, &item);
    enum json_result scanned =
        json_scan(take_output(server), NULL, 0, &server->item_tape, &doc, NULL);
    CHECK(scanned == JSON_OK);
    require(item_decode(&doc, kind, &server->arena, &item, &server->fault));
    return item;
}

static void
advertise_item(
    struct sim_server *server, enum item_kind kind, struct span members, struct conn_id client)
{
    struct message_scratch scratch = { .tape = &server->item_tape, .arena = &server->arena };
    const struct catalog_item item = compose_item(server, kind, members);
    struct sim_item *own = sim_items_put(&server->items, &item, &scratch);
    if (own != NULL) {
        struct delta delta = begin_delta(server, SPAN("item"));
        sim_catalog_keep(&server->catalog, &members);
        own->members = members;
        own->client = client;
        delta.items = &item;
        delta.item_count = 1;
        write_gossip(server, &delta);
        broadcast_output(server);
    }
}

static void
withdraw_item(struct sim_server *server, struct sim_item *item)
{
    if (item != NULL) {
        struct delta delta = begin_delta(server, SPAN("removal"));
        delta.item_removals = &item->is.key;
        delta.item_removal_count = 1;
        write_gossip(server, &delta);
        broadcast_output(server);
        sim_items_remove(&server->items, item);
    }
}

static void
read_subscribe(struct sim_server *server, struct conn_id conn, const struct envelope *envelope)
{
    struct pubsub_subscribe wanted;
    require(pubsub_subscribe_decode(envelope, &server->scratch, &wanted, &server->fault));
    subscribers_write_item(
        &server->out, wanted.subscription_id, &wanted.patterns, &(struct text_list){ .count = 0 });
    advertise_item(server, ITEM_TOPIC, take_output(server), conn);
}

/* `publication` is a copy: its path points into this frame. */
static void
publish(struct sim_server *server, struct conn_id conn, struct fabric_publication publication)
{
    const struct pubsub_publish *message = &publication.published;
    struct fabric_headers *headers = &publication.headers;
    uint64_t takes_ns = PUBLICATION_NS;
    for (uint32_t i = 0; i < server->items.count; i++) {
        const struct sim_item *item = &server->items.all[i];
        if (item->client.v != 0 && sim_item_wants(item, message->topic)) {
            takes_ns = span_is(item->is.key.name, SIM_STUCK_ID) ? SIM_STUCK_NS : takes_ns;
            pubsub_notification_encode(
                &server->out, message->message, message->message_id, item->is.key.name);
            send_output(server, item->client);
        }
    }
    struct action *pause = actions_add(&server->actions, ACTION_PAUSE);
    CHECK(pause != NULL);
    pause->conn = conn;
    pause->timeout_ns = takes_ns;
    if (headers->has_hop_budget && headers->hop_budget < headers->routing_path.count) {
        return;
    }
    struct span path[PATH_COUNT_MAX + 1];
    uint64_t hosts = sim_items_route(&server->items, message->topic, server->now.mono);
    headers->routing_path = fabric_path_extend(path, &headers->routing_path, server->config->url);
    fabric_publication_encode(&server->out, &publication);
    struct span bytes = take_output(server);
    for (uint32_t i = 0; i < server->world->host_count; i++) {
        if ((hosts >> i & 1) != 0 && connection_to(server, i).v != 0 &&
            !text_list_has(&headers->routing_path, span_from_text(server->world->hosts[i].url))) {
            actions_send(&server->actions, connection_to(server, i), bytes);
        }
    }
}

static void
read_publish(struct sim_server *server, struct conn_id conn, const struct envelope *envelope)
{
    struct fabric_publication publication = {
        .headers = {
            .source_cluster = server->config->cluster_id,
            .federation_path = { &server->config->cluster_id, 1 },
            .has_hop_budget = true,
            .hop_budget = HOP_BUDGET,
        },
    };
    require(
        pubsub_publish_decode(envelope, &server->scratch, &publication.published, &server->fault));
    publication.headers.correlation_id = publication.published.message_id;
    publish(server, conn, publication);
}

/* The result of dns_list, dns_register or dns_unregister; empty for another function. */
static struct span
run_dns_function(struct sim_server *server, struct span function, struct span args)
{
    if (!span_starts_with(function, SPAN("dns_"))) {
        return SPAN_NONE;
    }
    struct span members = span_part(args, 1, args.size - 2);
    if (span_is(function, "dns_register")) {
        advertise_item(server, ITEM_SERVICE, members, CONN_NONE);
    } else if (span_is(function, "dns_unregister")) {
        const struct catalog_item item = compose_item(server, ITEM_SERVICE, members);
        withdraw_item(server, sim_items_find(&server->items, &item.key));
    }
    sim_items_list_services(&server->items, members, &server->out);
    return take_output(server);
}

/* Calls. */

static struct server_call *
begin_call(struct sim_server *server, struct conn_id conn, uint32_t caller, struct span id)
{
    struct server_call *call = sim_world_take(server->world, sizeof(*call));
    call->ticket = ++server->serial;
    call->conn = conn;
    call->caller = caller;
    call->deadline = caller == SIM_NO_HOST
                         ? instant_after(server->now.mono, NODE_REQUEST_TIMEOUT_NS)
                         : INSTANT_NEVER;
    CHECK(id.size < sizeof(call->id));
    memcpy(call->id, id.data, id.size);
    buf_init(&call->request, &server->world->mem, SIZE_MAX);
    list_push(&server->calls, &call->link);
    return call;
}

static void
free_call(struct sim_server *server, struct server_call *call)
{
    list_remove(&call->link);
    buf_destroy(&call->request);
    mem_give(&server->world->mem, call, sizeof(*call));
}

static struct fabric_headers
headers_of(const struct sim_server *server, const struct server_call *call)
{
    return (struct fabric_headers){
        .correlation_id = span_from_text(call->id),
        .source_cluster = server->config->cluster_id,
        .routing_path = { .items = &server->config->url, .count = 1 },
    };
}

static void
end_call(struct sim_server *server, struct server_call *call, bool success, struct span body)
{
    if (call->caller == SIM_NO_HOST) {
        answer_encode(&server->out, body, span_from_text(call->id));
        send_output(server, call->conn);
    } else {
        struct fabric_response_split split;
        const struct fabric_response response = {
            .headers = headers_of(server, call),
            .request_id = span_from_text(call->id),
            .success = success,
            .error = success ? SPAN_NONE : body,
            .responder = server->config->url,
            .reply_to = span_from_text(server->world->hosts[call->caller].url),
            .reply_cluster = server->config->cluster_id,
        };
        fabric_response_encode(&server->out, &response, server->now.wall, &split);
        struct span text = take_output(server);
        const struct span parts[] = { span_part(text, 0, split.head_size),
            success ? body : SPAN_NONE, span_after(text, split.head_size) };
        actions_send_parts(
            &server->actions, connection_to(server, call->caller), parts, COUNT_OF(parts));
    }
    free_call(server, call);
}

/* false: the call has ended already. */
static bool
execute(struct sim_server *server, struct server_call *call, const struct fabric_request *request)
{
    const struct node_function *best = NULL;
    struct span constraint = request->version_constraint;
    struct span listed = run_dns_function(server, request->command, request->args);
    if (listed.size > 0) {
        end_call(server, call, true, listed);
        return false;
    }
    CHECK(constraint.size == 0 || span_starts_with(constraint, SPAN("==")));
    for (uint32_t i = 0; i < server->host->node_config.function_count; i++) {
        const struct function_identity *own = &server->host->node_functions[i].identity;
        bool fits =
            constraint.size == 0 || span_equal(span_after(constraint, 2), own->version_text);
        if (fits && span_equal(own->name, request->command) &&
            (best == NULL || own->version.major > best->identity.version.major)) {
            best = &server->host->node_functions[i];
        }
    }
    if (best == NULL) {
        end_call(server, call, false, SPAN("{\"error\":\"fabric_route_not_found\"}"));
        return false;
    }
    struct action *action = actions_add(&server->actions, ACTION_EXECUTE);
    CHECK(action != NULL);
    action->ticket = call->ticket;
    action->worker = best->worker;
    action->function = best->identity.name;
    action->args = request->args;
    return true;
}

/* Sends the call's request if it still waits, or dials for it. */
static void
forward(struct sim_server *server, struct server_call *call)
{
    if (call->request.size == 0) {
        return;
    }
    dial(server, call->provider, server->peers[call->provider].accepted.v != 0);
    struct conn_id conn = server->peers[call->provider].dialed;
    if (conn.v != 0) {
        actions_send(&server->actions, conn, keep(server, buf_span(&call->request)));
        buf_reset(&call->request);
    }
}

static void
read_rpc(struct sim_server *server, struct conn_id conn, const struct envelope *envelope)
{
    struct rpc_request rpc;
    require(rpc_decode(envelope, &server->scratch, &rpc, &server->fault));
    const struct rpc_command *command = &rpc.commands[0];
    if (span_is(command->function, "cluster_map_v2")) {
        sim_catalog_answer_self_query(server->config, rpc.u, &server->out);
        send_output(server, conn);
        return;
    }
    if (span_is(command->function, "resolver_cache_stats")) {
        answer_encode(&server->out, SPAN("{\"resolver_cache_stats\":{\"enabled\":false}}"), rpc.u);
        send_output(server, conn);
        return;
    }
    struct server_call *call = begin_call(server, conn, SIM_NO_HOST, rpc.u);
    server->catalog.loads[server->host->index].score = server->accepted_count;
    server->catalog.loads[server->host->index].at = server->now.mono;
    call->provider = span_starts_with(command->function, SPAN("dns_"))
                         ? server->host->index
                         : sim_catalog_route(&server->catalog, command, server->now);
    if (call->provider == SIM_NO_HOST) {
        end_call(server, call, false, SPAN("\"Command not found\""));
        return;
    }
    const struct fabric_request request = {
        .headers = headers_of(server, call),
        .request_id = rpc.u,
        .command = command->function,
        .args = command->args,
        .resources = command->resources,
        .target_node = span_from_text(server->world->hosts[call->provider].url),
        .reply_to = server->config->url,
    };
    if (call->provider == server->host->index) {
        execute(server, call, &request);
        return;
    }
    struct fabric_request_split split;
    fabric_request_encode(&server->out, &request, server->now.wall, &split);
    struct span text = take_output(server);
    buf_add(&call->request, span_part(text, 0, split.head_size));
    buf_add(&call->request, command->args);
    buf_add(&call->request, span_part(text, split.head_size, split.middle_size));
    buf_add(&call->request, command->kwargs);
    buf_add(&call->request, span_after(text, split.head_size + split.middle_size));
    forward(server, call);
}

static void
read_response(struct sim_server *server, const struct fabric_response *response)
{
    LIST_EACH (struct server_call, call, &server->calls, link) {
        if (call->caller == SIM_NO_HOST && span_is(response->request_id, call->id)) {
            end_call(server, call, response->success,
                response->success ? response->result : response->error);
            return;
        }
    }
}

static void
read_fabric(
    struct sim_server *server, struct connection *connection, const struct envelope *envelope)
{
    struct fabric fabric;
    require(fabric_decode(envelope, &server->scratch, &fabric, &server->fault));
    const struct fabric_request *request = &fabric.request;
    if (fabric.kind == FABRIC_RESPONSE) {
        read_response(server, &fabric.response);
    } else if (fabric.kind == FABRIC_REQUEST) {
        uint32_t caller = sim_catalog_host(&server->catalog, request->reply_to);
        if (request->headers.routing_path.count > 0) {
            adopt(server, connection, caller);
        }
        connection->busy = execute(
            server, begin_call(server, connection->id, caller, request->request_id), request);
    } else if (fabric.kind == FABRIC_PUBLICATION) {
        const struct text_list *path = &fabric.publication.headers.routing_path;
        if (!fabric.publication.published.portable) {
            sim_world_fail(server->world, "%s closes a connection on an invalid publication",
                server->host->name);
        }
        if (path->count > 0) {
            adopt(server, connection,
                sim_catalog_host(&server->catalog, path->items[path->count - 1]));
        }
        publish(server, connection->id, fabric.publication);
    } else {
        sim_world_fail(server->world, "%s gets an extension: %.*s", server->host->name,
            SPAN_ARGS(fabric.topic));
    }
}

/* Events. */

static void
read_message(struct sim_server *server, struct connection *connection, struct span bytes)
{
    struct envelope envelope;
    require(envelope_scan(bytes, &server->scratch, &envelope, &server->fault));
    if (envelope.kind == ENVELOPE_STATUS) {
        read_status(server, connection, &envelope);
    } else if (envelope.kind == ENVELOPE_GOODBYE) {
        read_goodbye(server, &envelope);
    } else if (envelope.kind == ENVELOPE_GOSSIP) {
        read_gossip(server, &envelope);
    } else if (envelope.kind == ENVELOPE_RPC) {
        read_rpc(server, connection->id, &envelope);
    } else if (envelope.kind == ENVELOPE_FABRIC) {
        read_fabric(server, connection, &envelope);
    } else if (envelope.kind == ENVELOPE_SUBSCRIBE) {
        read_subscribe(server, connection->id, &envelope);
    } else if (envelope.kind == ENVELOPE_PUBLISH) {
        read_publish(server, connection->id, &envelope);
    }
}

static void
on_message(struct sim_server *server, struct connection *connection, struct span bytes)
{
    if (connection->dialed && bytes.size > DIALED_MESSAGE_SIZE_MAX) {
        actions_close(&server->actions, connection->id, 1009, SPAN("frame exceeds limit"));
    } else if (connection->busy) {
        struct unread *unread = sim_world_take(server->world, sizeof(*unread) + bytes.size);
        unread->size = bytes.size;
        memcpy(unread->bytes, bytes.data, bytes.size);
        list_push(&connection->unread, &unread->link);
    } else if (!connection->is_write_only) {
        read_message(server, connection, bytes);
    }
}

static struct span
take_unread(struct sim_server *server, struct connection *connection)
{
    struct unread *unread = CONTAINER_OF(connection->unread.next, struct unread, link);
    struct span bytes = keep(server, span_from(unread->bytes, unread->size));
    list_remove(&unread->link);
    mem_give(&server->world->mem, unread, sizeof(*unread) + unread->size);
    return bytes;
}

static void
on_result(struct sim_server *server, const struct event *event)
{
    LIST_EACH (struct server_call, call, &server->calls, link) {
        if (call->ticket != event->ticket) {
            continue;
        }
        struct connection *connection = &server->connections[conn_slot(call->conn)];
        connection->busy = connection->busy && !conn_equal(connection->id, call->conn);
        end_call(server, call, event->success,
            event->success ? event->bytes : SPAN("{\"error\":\"failed\"}"));
        while (!connection->busy && !list_empty(&connection->unread)) {
            read_message(server, connection, take_unread(server, connection));
        }
        return;
    }
}

static void
on_opened(struct sim_server *server, struct connection *connection, const struct event *event)
{
    *connection = (struct connection){ .id = event->conn, .dialed = event->kind == EVENT_OPENED };
    list_init(&connection->unread);
    if (!connection->dialed) {
        server->accepted_count++;
        return;
    }
    server->peers[event->ticket].dialing = false;
    server->peers[event->ticket].dialed = event->conn;
    connection->is_write_only = server->peers[event->ticket].dials_for_call;
    if (!connection->is_write_only) {
        send_status(server, event->conn);
        write_gossip(server, NULL);
        send_output(server, event->conn);
    }
    LIST_EACH (struct server_call, call, &server->calls, link) {
        forward(server, call);
    }
}

static void
on_closed(struct sim_server *server, struct connection *connection)
{
    for (uint32_t i = 0; i < server->world->host_count; i++) {
        struct conn_id *conn =
            connection->dialed ? &server->peers[i].dialed : &server->peers[i].accepted;
        *conn = conn_equal(*conn, connection->id) ? CONN_NONE : *conn;
    }
    while (!list_empty(&connection->unread)) {
        take_unread(server, connection);
    }
    server->accepted_count -= !connection->dialed;
    connection->id = CONN_NONE;
}

static void
on_tick(struct sim_server *server)
{
    if (server->ticks % REFRESH_TICKS == 0) {
        advertise(server);
    }
    sim_items_expire(&server->items, server->now.wall);
    for (uint32_t i = 0; server->ticks % ITEM_TICKS == 0 && i < server->items.count; i++) {
        const struct sim_item *item = &server->items.all[i];
        if (item->members.size > 0) {
            advertise_item(server, item->is.key.kind, item->members, item->client);
        }
    }
    for (uint32_t i = 0; i < server->world->host_count; i++) {
        bool may_dial = server->peers[i].accepted.v == 0 || server->ticks % STATUS_TICKS == 0;
        if (may_dial && (server->peers[i].wanted || server->catalog.nodes[i].ttl_ns > 0)) {
            dial(server, i, false);
        }
        if (server->peers[i].dialed.v != 0 && server->ticks % STATUS_TICKS == 0) {
            send_status(server, server->peers[i].dialed);
        }
    }
    LIST_EACH (struct server_call, call, &server->calls, link) {
        if (server->now.mono.ns >= call->deadline.ns) {
            end_call(server, call, false, SPAN("\"RPC execution timed out\""));
        } else {
            forward(server, call);
        }
    }
    server->ticks++;
    server->tick_at = instant_after(server->now.mono, TICK_NS);
}

const struct actions *
sim_server_step(struct sim_server *server, const struct event *event, struct now now)
{
    struct connection *connection = &server->connections[conn_slot(event->conn)];
    server->now = now;
    arena_reset(&server->arena);
    actions_begin(&server->actions, &server->arena);
    if (event->kind == EVENT_START || event->kind == EVENT_TICK) {
        on_tick(server);
    } else if (event->kind == EVENT_ACCEPTED || event->kind == EVENT_OPENED) {
        on_opened(server, connection, event);
    } else if (event->kind == EVENT_REFUSED) {
        server->peers[event->ticket].dialing = false;
    } else if (event->kind == EVENT_MESSAGE) {
        on_message(server, connection, event->bytes);
    } else if (event->kind == EVENT_CLOSED) {
        for (uint32_t i = server->items.count; i-- > 0;) {
            struct sim_item *item = &server->items.all[i];
            withdraw_item(server, conn_equal(item->client, event->conn) ? item : NULL);
        }
        on_closed(server, connection);
    } else if (event->kind == EVENT_RESULT) {
        on_result(server, event);
    }
    return &server->actions;
}

struct instant
sim_server_deadline(const struct sim_server *server)
{
    return server->tick_at;
}

struct sim_server *
sim_server_create(struct sim_world *world, const struct sim_host *host)
{
    struct sim_server *server = sim_world_take(world, sizeof(*server));
    server->world = world;
    server->host = host;
    server->config = &host->node_config.member;
    server->catalog.world = world;
    server->items.catalog = &server->catalog;
    server->scratch = (struct message_scratch){ .tape = &server->tape, .arena = &server->arena };
    list_init(&server->calls);
    arena_init(&server->catalog.texts, &world->mem);
    arena_init(&server->arena, &world->mem);
    json_tape_init(&server->tape, &world->mem);
    json_tape_init(&server->item_tape, &world->mem);
    buf_init(&server->out, &world->mem, SIZE_MAX);
    for (uint32_t i = 0; i < host->seed_count; i++) {
        server->peers[sim_catalog_host(&server->catalog, host->seeds[i])].wanted = true;
    }
    return server;
}

void
sim_server_free(struct sim_server *server)
{
    if (server == NULL) {
        return;
    }
    for (size_t i = 0; i < COUNT_OF(server->connections); i++) {
        if (server->connections[i].id.v != 0) {
            on_closed(server, &server->connections[i]);
        }
    }
    LIST_EACH (struct server_call, call, &server->calls, link) {
        free_call(server, call);
    }
    arena_destroy(&server->catalog.texts);
    arena_destroy(&server->arena);
    json_tape_destroy(&server->tape);
    json_tape_destroy(&server->item_tape);
    buf_destroy(&server->out);
    mem_give(&server->world->mem, server, sizeof(*server));
}
