/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_serve.c - calls that other nodes make to us (cluster-protocol.md 6).
 *
 * An answer goes over the connection that we dialed to the node it came from, whenever there is one
 * (cluster-protocol.md 6.3: what a real server opens for a call it does not read).
 */
#include "base/reason.h"
#include "core/member/member_state.h"
#include "core/member/topics/publication_hold.h"
#include "core/wire/traceparent.h"

static size_t
back_size(const struct fabric_request *request, const struct peer *peer)
{
    return sizeof(struct member_back) + text_list_size(&request->headers.routing_path) +
           request->request_id.size + request->command.size + request->reply_to.size +
           request->headers.source_cluster.size + peer->url.size;
}

static struct member_back *
back_create(struct member *member, const struct peer *peer, const struct fabric_request *request)
{
    if (member->owed_count >= CALLS_IN_FLIGHT_MAX) {
        return NULL;
    }
    size_t size = back_size(request, peer);
    struct member_back *back = pool_take(&member->backs, size);
    if (back == NULL) {
        return NULL;
    }
    const struct text_list *path = &request->headers.routing_path;
    struct packer packer = pack_into(back + 1, size - sizeof(*back));
    struct span *items = pack_spans(&packer, path->count);
    back->size = size;
    back->scanned = back->indexed = false;
    back->ticket = 0;
    back->conn = peer->conn;
    back->borrowed = peer->state == PEER_BORROWED;
    back->routing_path = text_list_pack(&packer, items, path);
    back->request_id = pack_text(&packer, request->request_id);
    back->command = pack_text(&packer, request->command);
    back->reply_to = pack_text(&packer, request->reply_to);
    back->reply_cluster = pack_text(&packer, request->headers.source_cluster);
    back->from_url = pack_text(&packer, peer_text_span(&peer->url));
    pack_done(&packer);
    list_push(&member->owed, &back->link);
    member->owed_count++;
    return back;
}

/* A peer chooses its ids, so they name a call only together with the peer. */
static bool
back_is(const void *item, const void *key)
{
    const struct member_back *a = item;
    const struct member_back *b = key;
    return span_equal(a->request_id, b->request_id) && span_equal(a->from_url, b->from_url);
}

static uint64_t
back_hash(const struct member *member, const struct member_back *back)
{
    const struct hash_key *key = &member->calls.hash_key;
    return hash_fold(key, hash_bytes(key, back->from_url), back->request_id);
}

void
member_init_owed(struct member *member)
{
    list_init(&member->owed);
    map_init(&member->owed_by_id, member->mem, back_is);
}

void
member_drop(struct member *member, struct member_back *back)
{
    if (back->indexed) {
        (void)map_remove(&member->owed_by_id, back_hash(member, back), back);
    }
    list_remove(&back->link);
    member->owed_count--;
    pool_give(&member->backs, back, back->size);
}

void
member_free_owed(struct member *member)
{
    LIST_EACH (struct member_back, back, &member->owed, link) {
        member_drop(member, back);
    }
    map_destroy(&member->owed_by_id);
}

/* Our own connection to the node; else, unless it was borrowed, the one the call came on. */
static struct conn_id
way_back(const struct member *member, const struct member_back *back)
{
    const struct roster_node *node = roster_find(&member->roster, back->from_url);
    struct conn_id best = node == NULL ? CONN_NONE : member_connection(member, node);
    if (best.v != 0 && conn_equal(best, node->dialed)) {
        return best;
    }
    const struct peer *peer = back->borrowed ? NULL : member_peer(member, back->conn);
    return peer_is_up(peer) ? back->conn : best;
}

bool
member_is_caller_congested(const struct member *member, const struct member_back *back)
{
    const struct peer *peer = member_peer(member, way_back(member, back));
    return peer != NULL && peer->congested;
}

enum dialect
member_caller_dialect(const struct member *member, const struct member_back *back)
{
    /* Our nodes pass the error on to clients, which have the cluster's dialect. */
    const struct peer *peer = member_peer(member, way_back(member, back));
    return peer != NULL && !peer->extended ? peer->dialect : member_dialect(member);
}

static enum member_call_result
send_response(struct member *member, const struct member_back *back, bool success, struct span body)
{
    struct span path[PATH_COUNT_MAX + 1];
    uint32_t count = 0;
    for (; count < back->routing_path.count && count < PATH_COUNT_MAX; count++) {
        path[count] = back->routing_path.items[count];
    }
    path[count++] = member->config.url;
    struct fabric_response response = {
        .headers = {
            .correlation_id = back->request_id,
            .source_cluster = member->config.cluster_id,
            .target_cluster = back->reply_cluster,
            .routing_path = { .items = &member->config.url, .count = 1 },
            .federation_path = { .items = &member->config.cluster_id, .count = 1 },
            .has_hop_budget = true,
            .hop_budget = count > MEMBER_HOPS_DEFAULT ? count : MEMBER_HOPS_DEFAULT,
        },
        .request_id = back->request_id,
        .success = success,
        .result = body,
        .error = success ? SPAN_NONE : body,
        .responder = member->config.url,
        .reply_to = back->reply_to,
        .reply_cluster = back->reply_cluster,
        .routing_path = { .items = path, .count = count },
    };
    struct conn_id conn = way_back(member, back);
    if (conn.v == 0 && !span_equal(back->from_url, back->reply_to)) {
        conn = member_detour(member, &response, NULL);
        member->stats.answers_rerouted += conn.v != 0;
    }
    if (conn.v == 0 || back->reply_to.size == 0) {
        LOG_DEBUG(member->log, "call.answer_undeliverable", LOG_SPAN("node", back->from_url),
            LOG_SPAN("function", back->command));
        return MEMBER_CALL_NOT_CONNECTED;
    }
    return member_transmit_response(member, conn, &response);
}

enum member_call_result
member_answer(struct member *member, struct member_back *back, bool success, struct span body)
{
    enum member_call_result result = send_response(member, back, success, body);
    member_drop(member, back);
    return result;
}

static void
send_error(struct member *member, const struct member_back *back, struct span error,
    struct span error_type)
{
    buf_reset(&member->out);
    fabric_error_encode(&member->out, error, back->command, error_type);
    struct span body = member_composed(member);
    send_response(member, back, false, body.size == 0 ? SPAN(FABRIC_ERROR_UNKNOWN) : body);
}

void
member_answer_error(
    struct member *member, struct member_back *back, struct span error, struct span error_type)
{
    send_error(member, back, error, error_type);
    member_drop(member, back);
}

/* For a call that is not taken: it needs no memory of its own, so a full account cannot silence the answer. */
static struct member_back
back_of(const struct peer *peer, const struct fabric_request *request)
{
    return (struct member_back){
        .conn = peer->conn,
        .borrowed = peer->state == PEER_BORROWED,
        .request_id = request->request_id,
        .command = request->command,
        .reply_to = request->reply_to,
        .reply_cluster = request->headers.source_cluster,
        .from_url = peer_text_span(&peer->url),
        .routing_path = request->headers.routing_path,
    };
}

void
member_refuse_fabric(struct member *member, const struct peer *peer, const struct fabric *fabric,
    const struct message_fault *fault)
{
    struct reason reason;
    message_fault_explain(
        fault, fabric->kind == FABRIC_RESPONSE ? "the answer" : "the call", &reason);
    struct span text = span_from_text(reason.text);
    if (fabric->kind == FABRIC_REQUEST) {
        const struct member_back back = back_of(peer, &fabric->request);
        send_error(member, &back, text, SPAN("ValueError"));
    } else if (fabric->kind == FABRIC_RESPONSE) {
        buf_reset(&member->out);
        fabric_error_encode(&member->out, text, SPAN_NONE, SPAN("ValueError"));
        struct fabric_response response = fabric->response;
        response.error = member_composed(member);
        member_take_response(member, peer, &response);
    }
}

static bool
meant_for_us(const struct member *member, const struct fabric_request *request)
{
    const struct member_config *own = &member->config;
    return (request->target_node.size == 0 || span_equal(request->target_node, own->url)) &&
           (request->target_cluster.size == 0 ||
               span_equal(request->target_cluster, own->cluster_id));
}

/* Only members of our cluster are believed. Clients have no way to name a federation. */
static struct span
calling_federation(
    const struct member *member, const struct peer *peer, const struct fabric_request *request)
{
    if (peer->extended) {
        return request->headers.federation.size > 0 &&
                       span_equal(peer_text_span(&peer->cluster_id), member->config.cluster_id)
                   ? request->headers.federation
                   : SPAN_NONE;
    }
    bool may_be_bridge = !peer->serial && request->version_constraint.size > 0;
    return may_be_bridge && member_is_bridge(member, peer_text_span(&peer->url))
               ? SPAN(MEMBER_FEDERATION_UNKNOWN)
               : SPAN_NONE;
}

static void
take_request(struct member *member, const struct peer *peer, const struct fabric_request *request)
{
    if (!peer->extended) {
        member->plain_call_at = member->now->mono;
    }
    struct member_back *back = back_create(member, peer, request);
    if (back == NULL) {
        member->stats.actions_lost++;
        LOG_WARN(member->log, "call.turned_away", LOG_SPAN("peer", peer_text_span(&peer->url)),
            LOG_SPAN("function", request->command),
            LOG_TEXT("reason", "too many calls are under way"));
        const struct member_back refused = back_of(peer, request);
        send_error(member, &refused, SPAN("too many calls are under way; try again later"),
            SPAN("OverloadedError"));
        return;
    }
    struct catalog_query query = {
        .function = request->command,
        .function_id = request->function_id,
        .resources = request->resources,
        .target_node = member->config.url,
        .local_cluster = member->config.cluster_id,
    };
    if (!version_constraint_parse(request->version_constraint, &query.constraint)) {
        member_answer_error(member, back, SPAN("version_constraint is none"), SPAN("ValueError"));
        return;
    }
    struct span federation = calling_federation(member, peer, request);
    uint64_t timeout_ns = request->headers.timeout_ms * MS_NS;
    bool for_us = meant_for_us(member, request);
    query.exact = federation.size > 0;
    struct member_incoming incoming = {
        .request = *request,
        .from_url = back->from_url,
        .federation = federation,
        .query = for_us ? &query : NULL,
        .context = for_us ? member_find_offer(member, &query) : NULL,
        .deadline = instant_after(
            member->now->mono, timeout_ns > 0 ? timeout_ns : member->config.call_timeout_ns),
    };
    char *trace = request->version_constraint.size == TRACE_BOUND_SIZE &&
                          request->headers.traceparent.size == 0
                      ? arena_take_raw(member->actions->arena,
                            TRACEPARENT_SIZE) /* an action may point to it */
                      : NULL;
    if (trace != NULL) {
        incoming.request.headers.traceparent =
            traceparent_from_bound(request->version_constraint, trace);
    }
    member->events.called(member->events.owner, &incoming, back);
}

/* Cancellation and longer deadlines. */

void
member_track(struct member_back *back, uint64_t ticket)
{
    back->ticket = ticket;
}

/* Calls are indexed only when a cancellation needs it, so that other calls pay nothing. New calls are at the end of the list. */
static void
index_owed(struct member *member)
{
    for (struct list *link = member->owed.prev; link != &member->owed; link = link->prev) {
        struct member_back *back = CONTAINER_OF(link, struct member_back, link);
        if (back->scanned) {
            break;
        }
        uint64_t hash = back_hash(member, back);
        back->scanned = true;
        back->indexed = map_find(&member->owed_by_id, hash, back) == NULL &&
                        map_insert(&member->owed_by_id, hash, back);
    }
}

static void
cancel(struct member *member, struct member_back *back)
{
    uint64_t ticket = back->ticket;
    if (ticket != 0 && member->events.cancelled != NULL) {
        back->ticket = 0;
        member->stats.calls_cancelled++;
        member->events.cancelled(member->events.owner, ticket);
    }
}

void
member_caller_lost(struct member *member, struct conn_id conn)
{
    /* The engine may drop any call meanwhile, so they are moved aside. Indexing first makes their order irrelevant. */
    struct list lost;
    list_init(&lost);
    index_owed(member);
    LIST_EACH (struct member_back, back, &member->owed, link) {
        /* With another kind of id, the answer may still reach the caller by a detour. */
        if (conn_equal(back->conn, conn) && calls_id_is_counted(back->request_id)) {
            list_move(&lost, &back->link);
        }
    }
    while (!list_empty(&lost)) {
        struct member_back *back = CONTAINER_OF(lost.next, struct member_back, link);
        list_move(&member->owed, &back->link);
        cancel(member, back);
    }
}

static void
take_notice(struct member *member, const struct peer *peer, const struct fabric *fabric)
{
    if (span_is(fabric->topic, FABRIC_TOPIC_EXTEND)) {
        member_take_extension(member, peer, &fabric->other);
    } else if (span_is(fabric->topic, FABRIC_TOPIC_CANCEL)) {
        const struct member_back key = {
            .request_id = fabric->other.correlation_id,
            .from_url = peer_text_span(&peer->url),
        };
        index_owed(member);
        struct member_back *back = map_find(&member->owed_by_id, back_hash(member, &key), &key);
        if (back != NULL) {
            cancel(member, back);
        }
    } else if (!publication_hold_take_notice(member, peer, fabric)) {
        member_take_stop_notice(member, peer, fabric);
    }
}

bool
member_extend(struct member *member, const struct member_back *back, struct instant deadline)
{
    const struct peer *peer = member_peer(member, way_back(member, back));
    if (peer == NULL || !peer->extended) {
        return false;
    }
    const struct fabric_headers notice = {
        .correlation_id = back->request_id,
        .timeout_ms = member_timeout_ms(deadline, *member->now),
    };
    member_send_notice(member, peer->conn, SPAN(FABRIC_TOPIC_EXTEND), &notice);
    return true;
}

/* A sibling's fence or barrier behind its relays is no call, and a bridge has no built-in that would answer it. false: it is none. */
static bool
answer_sibling_echo(
    struct member *member, const struct peer *peer, const struct fabric_request *request)
{
    bool is_echo = peer->extended &&
                   echo_is_of_publications(request->command, request->request_id) &&
                   text_list_has(&member->config.capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
    struct member_back *back = is_echo ? back_create(member, peer, request) : NULL;
    if (back != NULL) {
        member_answer(member, back, true, SPAN("[]"));
    }
    return back != NULL;
}

void
member_fabric(struct member *member, struct peer *peer, const struct fabric *fabric)
{
    switch (fabric->kind) {
    case FABRIC_REQUEST:
        if (!answer_sibling_echo(member, peer, &fabric->request)) {
            take_request(member, peer, &fabric->request);
        }
        break;
    case FABRIC_RESPONSE:
        member_take_response(member, peer, &fabric->response);
        break;
    case FABRIC_PUBLICATION:
        if (member->events.published != NULL) {
            member->events.published(
                member->events.owner, &fabric->publication, peer_text_span(&peer->url));
        }
        break;
    case FABRIC_OTHER:
        take_notice(member, peer, fabric);
        break;
    }
}

void
member_refuse_call(struct member *member, struct peer *peer, const struct fabric *fabric)
{
    if (fabric->kind == FABRIC_PUBLICATION) {
        LOG_WARN(member->log, "pubsub.refused", LOG_SPAN("peer", peer_text_span(&peer->url)),
            LOG_SPAN("topic", fabric->topic),
            LOG_SPAN("cluster", fabric->publication.headers.source_cluster));
        return;
    }
    LOG_WARN(member->log, "call.refused", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_SPAN("function", fabric->request.command),
        LOG_SPAN("cluster", fabric->request.headers.source_cluster),
        LOG_TEXT("advice", isolation_hint(ISOLATION_FOREIGN_CALL)));
    if (fabric->kind == FABRIC_REQUEST) {
        const struct member_back back = back_of(peer, &fabric->request);
        send_error(member, &back, SPAN("fabric_route_not_found"), SPAN("IsolationError"));
    }
}
