/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_calls.c - calls that we make to other nodes (cluster-protocol.md 6).
 *
 * Arguments and results are never copied or parsed here: a message is composed around them, as parts.
 */
#include "core/json/json_put.h"
#include "core/member/member_state.h"
#include "core/member/server/drain.h"
#include "core/member/topics/barrier.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/namespace_policy.h"

/* A call with nearly the default time does not name it: the difference is noise, and the message is cheaper. */
#define TIMEOUT_SLACK_MS 250u

/* What may be added to a congested connection. The total keeps the host's queue below its limit. */
#define CONGESTED_SHARE_BYTES ((size_t)1024 * 1024)
#define CONGESTED_TOTAL_BYTES ((size_t)16 * 1024 * 1024)

/* About what a message has besides its arguments. */
#define ENVELOPE_BYTES ((size_t)1024)

/* The id of the echo of member_pooled_call_lost(). The call's id follows. */
#define SURVIVAL_ID_PREFIX MEMBER_CHECK_ID_PREFIX "survived-"

struct congestion {
    size_t total;
    uint32_t by_share[RIB_LINKS_MAX + 1];
};

/* One that is too large for the connection becomes an error. */
enum member_call_result
member_transmit_response(
    struct member *member, struct conn_id conn, struct fabric_response *response)
{
    struct fabric_response_split split;
    enum member_call_result result = MEMBER_CALL_OK;
    buf_reset(&member->out);
    fabric_response_encode(&member->out, response, member->now->wall, &split);
    size_t result_size = response->success ? response->result.size : 0;
    if (member->out.overflowed ||
        member->out.size + result_size > member_size_limit(member, conn)) {
        result = MEMBER_CALL_TOO_LARGE;
        response->success = false;
        response->error =
            SPAN("{\"error\":\"result is larger than the connection to the caller allows\","
                 "\"error_type\":\"ResultTooLarge\"}");
        buf_reset(&member->out);
        fabric_response_encode(&member->out, response, member->now->wall, &split);
    }
    struct span text = member_composed(member);
    if (text.size == 0) {
        return MEMBER_CALL_TOO_MANY;
    }
    const struct span parts[] = {
        span_part(text, 0, split.head_size),
        response->success ? response->result : SPAN_NONE,
        span_after(text, split.head_size),
    };
    actions_send_parts(member->actions, conn, parts, COUNT_OF(parts));
    return result;
}

/* What a call has passed, and then we: paths as they are sent. */
struct trail {
    struct span nodes[PATH_COUNT_MAX + 1];
    struct span clusters[PATH_COUNT_MAX + 1];
};

/* Clusters are named only once a call leaves ours, or has come from another one. */
static struct fabric_headers
headers_of(const struct member *member, const struct member_call *call, struct span id,
    struct trail *trail)
{
    static const struct fabric_headers none;
    const struct fabric_headers *before = call->passed_on != NULL ? call->passed_on : &none;
    struct span own_cluster = member->config.cluster_id;
    bool within = call->passed_on == NULL &&
                  (call->target_cluster.size == 0 || span_equal(call->target_cluster, own_cluster));
    return (struct fabric_headers){
        .correlation_id = id,
        .source_cluster = before->source_cluster.size > 0 ? before->source_cluster : own_cluster,
        .target_cluster = call->target_cluster.size > 0 ? call->target_cluster : own_cluster,
        .routing_path = fabric_path_extend(trail->nodes, &before->routing_path, member->config.url),
        .federation_path =
            within ? before->federation_path
                   : fabric_path_extend(trail->clusters, &before->federation_path, own_cluster),
        .has_hop_budget = true,
        /* Leaving the cluster costs its own caller a hop, as in the reference. */
        .hop_budget =
            member_hop_budget(member, call->passed_on) - (!within && call->passed_on == NULL),
        .traceparent = call->traceparent,
        .tracestate = call->tracestate,
    };
}

static struct fabric_request
request_of(const struct member *member, const struct member_call *call, struct span id,
    struct trail *trail)
{
    const struct fabric_headers headers = headers_of(member, call, id, trail);
    return (struct fabric_request){
        .headers = headers,
        .request_id = id,
        .command = call->function,
        .resources = call->resources,
        .function_id = call->function_id,
        .version_constraint = call->version_constraint,
        .target_cluster = headers.target_cluster,
        .target_node = call->target_node,
        .reply_to = member->config.url,
    };
}

uint32_t
member_timeout_ms(struct instant deadline, struct now now)
{
    uint64_t left_ns = instant_between(now.mono, deadline);
    uint64_t left_ms = left_ns == 0 ? 1 : (left_ns - 1) / MS_NS + 1;
    return left_ms < FABRIC_TIMEOUT_MAX_MS ? (uint32_t)left_ms : FABRIC_TIMEOUT_MAX_MS;
}

static void
add_extensions(struct fabric_headers *headers, const struct member_call *call, struct now now)
{
    uint32_t ms = member_timeout_ms(call->deadline, now);
    bool usual =
        ms <= FABRIC_TIMEOUT_DEFAULT_MS && ms + TIMEOUT_SLACK_MS > FABRIC_TIMEOUT_DEFAULT_MS;
    headers->timeout_ms = usual ? 0 : ms;
    headers->federation = call->federation;
    headers->target_federation = call->target_federation;
}

/* Each link may add a little to a congested connection, so that one link cannot shut out the others. */
static bool
passes_congestion(struct member *member, struct peer *peer, const struct member_call *call)
{
    CHECK(call->share <= RIB_LINKS_MAX);
    if (call->share == 0) {
        return false;
    }
    if (peer->congestion == NULL) {
        peer->congestion = mem_take(member->mem, sizeof(*peer->congestion));
    }
    struct congestion *sent = peer->congestion;
    size_t size = call->args.size + call->kwargs.size + ENVELOPE_BYTES;
    if (sent == NULL || sent->by_share[call->share] + size > CONGESTED_SHARE_BYTES ||
        sent->total + size > CONGESTED_TOTAL_BYTES) {
        return false;
    }
    sent->by_share[call->share] += (uint32_t)size;
    sent->total += size;
    return true;
}

void
member_end_congestion(struct member *member, struct peer *peer)
{
    if (peer->congestion != NULL) {
        mem_give(member->mem, peer->congestion, sizeof(*peer->congestion));
        peer->congestion = NULL;
    }
}

/* A server only blocks on calls that it runs itself. A call whose answer may take a detour needs its routing path. */
static bool
uses_pool(const struct member *member, const struct peer *peer, const struct member_call *call)
{
    return peer->serial && peer->dialed &&
           span_equal(peer_text_span(&peer->url), call->target_node) &&
           (call->passed_on == NULL || member->config.isolation.mode == ISOLATION_STRICT);
}

static enum member_call_result
send_request(struct member *member, struct waiting_call *waiting, const struct member_call *call,
    const struct fabric_request *request)
{
    struct fabric_request_split split;
    buf_reset(&member->out);
    fabric_request_encode(&member->out, request, member->now->wall, &split);
    if (member->out.overflowed || member->out.size + call->args.size + call->kwargs.size >
                                      member_size_limit(member, waiting->conn)) {
        return MEMBER_CALL_TOO_LARGE;
    }
    struct span text = member_composed(member);
    if (text.size == 0) {
        return MEMBER_CALL_TOO_MANY;
    }
    const struct span parts[] = {
        span_part(text, 0, split.head_size),
        call->args,
        span_part(text, split.head_size, split.middle_size),
        call->kwargs,
        span_after(text, split.head_size + split.middle_size),
    };
    if (request->headers.routing_path.count == 0) {
        const struct pool_message message = { parts, COUNT_OF(parts), call->share };
        return server_pool_send(member, waiting, &message);
    }
    uint64_t lost = member->actions->lost;
    actions_send_parts(member->actions, waiting->conn, parts, COUNT_OF(parts));
    return member->actions->lost == lost ? MEMBER_CALL_OK : MEMBER_CALL_TOO_MANY;
}

/*
 * Give a call that passes other nodes an id with which its answer can return by any path. Where that fails, or the call is
 * repeated and must keep its id, the answer has only the path of the call. `id` is the counted one, to which `request` points.
 */
static void
allow_detour(struct member *member, const struct member_call *call, struct waiting_call *waiting,
    uint8_t id[CALLS_ID_SIZE], struct fabric_request *request)
{
    const struct peer *next = member_peer(member, waiting->conn);
    bool direct = span_equal(peer_text_span(&next->url), call->target_node);
    if (call->passed_on != NULL) {
        if (call->reply_to.size == 0 ||
            !calls_set_alias(&member->calls, waiting, call->request_id)) {
            return;
        }
        request->request_id = request->headers.correlation_id = call->request_id;
        request->reply_to = call->reply_to;
    } else {
        if (direct || call->again) {
            return;
        }
        calls_conceal_id(&member->calls, id);
        if (!calls_set_alias(&member->calls, waiting, request->request_id)) {
            calls_write_id(&member->calls, waiting, id);
            return;
        }
    }
    waiting->from_any_peer = !direct;
    waiting->outlives_conn = !direct && member_has_other_way(member, next, call->passed_on);
}

enum member_call_result
member_call(struct member *member, const struct member_call *call)
{
    const struct node_key to = { .cluster_id = call->target_cluster, .node_id = call->target_node };
    struct conn_id conn = member_next_hop(member, &to, call->passed_on);
    struct peer *peer = member_peer(member, conn);
    if (!peer_is_up(peer)) {
        return MEMBER_CALL_NOT_CONNECTED;
    }
    bool pooled = uses_pool(member, peer, call);
    if (peer->congested && !pooled && !passes_congestion(member, peer, call)) {
        return MEMBER_CALL_CONGESTED;
    }
    /* The pool serves links in turn, so each has a queue of its own. Our nodes admit their calls themselves. */
    uint64_t queue = pooled ? hash_fold(&member->calls.hash_key,
                                  conn.v ^ (uint64_t)call->share << 48, call->function)
                            : 0;
    if (pooled && !admission_allows(&member->admission, queue, call->deadline, member->now->mono)) {
        member->stats.pool_refused++;
        return MEMBER_CALL_OVERLOADED;
    }
    struct waiting_call *waiting = calls_add(&member->calls, call->ticket, conn, call->deadline);
    if (waiting == NULL) {
        return MEMBER_CALL_TOO_MANY;
    }
    waiting->again = call->again;
    uint8_t id[CALLS_ID_SIZE];
    calls_write_id(&member->calls, waiting, id);
    struct trail trail;
    struct fabric_request request = request_of(member, call, span_from(id, sizeof(id)), &trail);
    if (member->config.isolation.mode != ISOLATION_STRICT) {
        allow_detour(member, call, waiting, id, &request);
    }
    if (peer->extended) {
        add_extensions(&request.headers, call, *member->now);
    }
    if (pooled) {
        request.headers.routing_path.count = 0; /* see server_pool.h */
    }
    enum member_call_result result = send_request(member, waiting, call, &request);
    if (result != MEMBER_CALL_OK) {
        calls_end(&member->calls, waiting);
        return result;
    }
    if (pooled) {
        waiting->pass =
            admission_enter(&member->admission, queue, call->deadline, member->now->mono);
    }
    peer->load.open_calls++;
    peer->load.turn = ++member->turn;
    return MEMBER_CALL_OK;
}

bool
member_can_be_bypassed(const struct member *member, uint64_t ticket)
{
    const struct waiting_call *call = calls_find_ticket(&member->calls, ticket);
    return call != NULL && call->alias != NULL;
}

static void
forget_call(struct member *member, struct waiting_call *call, struct instant now)
{
    if (call->unsent) {
        admission_note_unsent(&call->pass);
    } else if (call->pass.queue != NULL) {
        admission_abandon(&member->admission, &call->pass, call->ticket.number, now);
    }
    struct peer *peer = member_peer(member, call->conn);
    if (peer != NULL) {
        peer->load.open_calls--;
    }
    if (call->queued != NULL) {
        server_pool_unqueue(member, call->queued);
    }
    calls_end(&member->calls, call);
}

void
member_cancel(struct member *member, uint64_t ticket)
{
    struct waiting_call *call = calls_find_ticket(&member->calls, ticket);
    if (call != NULL) {
        forget_call(member, call, call->pass.call.sent_at);
    }
}

void
member_abandon(struct member *member, uint64_t ticket)
{
    struct waiting_call *call = calls_find_ticket(&member->calls, ticket);
    if (call == NULL) {
        return;
    }
    const struct peer *peer = member_peer(member, call->conn);
    if (peer_is_up(peer) && peer->extended) {
        uint8_t id[CALLS_ID_SIZE];
        calls_write_id(&member->calls, call, id);
        const struct fabric_headers notice = {
            .correlation_id = call->alias != NULL ? span_from(call->alias, call->alias_size)
                                                  : span_from(id, sizeof(id)),
        };
        member_send_notice(member, call->conn, SPAN(FABRIC_TOPIC_CANCEL), &notice);
    }
    overruns_add(member, call);
    forget_call(member, call, member->now->mono);
}

void
member_take_extension(
    struct member *member, const struct peer *peer, const struct fabric_headers *notice)
{
    struct waiting_call *call = calls_find(&member->calls, notice->correlation_id);
    const struct peer *asked = call == NULL ? NULL : member_peer(member, call->conn);
    struct instant deadline = instant_after(member->now->mono, notice->timeout_ms * MS_NS);
    if (asked != NULL && asked->extended && member->events.extended != NULL &&
        peer_is_itself(peer, peer_text_span(&asked->url)) &&
        deadline.ns > (uint64_t)call->deadline.at) {
        calls_move_deadline(&member->calls, call, deadline);
        member->events.extended(member->events.owner, call->ticket.number, deadline);
    }
}

static void
end_call(
    struct member *member, struct waiting_call *call, enum member_outcome outcome, struct span body)
{
    uint64_t ticket = call->ticket.number;
    if (outcome == MEMBER_ANSWERED || (outcome == MEMBER_FAILED && !call->unsent)) {
        admission_note_answer(&call->pass, outcome == MEMBER_ANSWERED, member->now->mono);
    }
    forget_call(member, call, member->now->mono);
    member->events.answered(member->events.owner, ticket, outcome, body);
}

static void
log_late_answer(
    struct member *member, const struct peer *peer, const struct fabric_response *response)
{
    LOG_DEBUG(member->log, "call.late_answer", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_SPAN("request", response->request_id));
}

/* An answer for which we do not wait: on its way to another node, or late. */
static void
relay_response(
    struct member *member, const struct peer *peer, const struct fabric_response *response)
{
    const struct fabric_headers *before = &response->headers;
    struct conn_id conn = member_detour(member, response, before);
    if (conn.v == 0) {
        log_late_answer(member, peer, response);
        return;
    }
    struct trail trail;
    struct fabric_response next = *response;
    next.headers.routing_path =
        fabric_path_extend(trail.nodes, &before->routing_path, member->config.url);
    next.headers.federation_path =
        fabric_path_extend(trail.clusters, &before->federation_path, member->config.cluster_id);
    member->stats.answers_rerouted++;
    member_transmit_response(member, conn, &next);
}

/* false: the response is not that to the echo of member_pooled_call_lost(). */
static bool
take_survival(struct member *member, const struct peer *peer, struct span request_id)
{
    const struct span prefix = SPAN(SURVIVAL_ID_PREFIX);
    if (!span_starts_with(request_id, prefix)) {
        return false;
    }
    struct waiting_call *call = calls_find(&member->calls, span_after(request_id, prefix.size));
    const struct peer *asked = call == NULL ? NULL : member_peer(member, call->conn);
    if (asked != NULL && peer_is_itself(peer, peer_text_span(&asked->url))) {
        end_call(member, call, MEMBER_FAILED, SPAN(MEMBER_ERROR_UNREPORTED));
    }
    return true;
}

/* A response to no call of the engine. */
static void
take_unawaited_response(
    struct member *member, const struct peer *peer, const struct fabric_response *response)
{
    enum echo_purpose purpose;
    if (!echo_receive(member, peer_text_span(&peer->url), response->request_id, &purpose)) {
        if (!take_survival(member, peer, response->request_id) &&
            !namespace_policy_receive(member, peer, response) &&
            !member_check_receive(member, peer, response)) {
            relay_response(member, peer, response);
        }
        return;
    }
    drain_note_echo(member, peer_text_span(&peer->url));
    if (purpose == ECHO_CHECK) {
        sending_note_echo(member, peer);
        member_check_note_echo(member, peer);
    } else if (purpose == ECHO_BARRIER) {
        barrier_note_echo(member, peer_text_span(&peer->url));
    } else if (purpose == ECHO_FENCE) {
        feeds_note_echo(member, peer_text_span(&peer->url));
    }
}

void
member_take_response(
    struct member *member, const struct peer *peer, const struct fabric_response *response)
{
    if (!list_empty(&member->pools)) {
        server_pool_answered(member, peer, response->request_id);
    }
    struct waiting_call *call = calls_find(&member->calls, response->request_id);
    if (call == NULL) {
        uint64_t ticket;
        if (calls_read_ticket(&member->calls, response->request_id, &ticket)) {
            overruns_note_answer(member, ticket);
            admission_note_late_answer(
                &member->admission, ticket, response->success, member->now->mono);
        }
        take_unawaited_response(member, peer, response);
        return;
    }
    /* A node that was called can guess the counted ids of calls to others. */
    const struct peer *asked = call->from_any_peer ? NULL : member_peer(member, call->conn);
    bool from_other =
        asked != NULL && !span_equal(peer_text_span(&asked->url), peer_text_span(&peer->url));
    if (from_other && call->again) {
        /* Of the node that was asked first, most likely. */
        log_late_answer(member, peer, response);
        return;
    }
    if (from_other) {
        member->stats.isolation[ISOLATION_FORGED_SENDER]++;
        LOG_WARN(member->log, "call.forged_answer", LOG_SPAN("peer", peer_text_span(&peer->url)),
            LOG_SPAN("asked", peer_text_span(&asked->url)));
        return;
    }
    end_call(member, call, response->success ? MEMBER_ANSWERED : MEMBER_FAILED,
        response->success ? response->result : response->error);
}

void
member_calls_due(struct member *member)
{
    struct waiting_call *call;
    while ((call = calls_due(&member->calls, member->now->mono)) != NULL) {
        if (call->queued != NULL) {
            server_pool_report_full(member, call->queued);
            end_call(member, call, MEMBER_FAILED, SPAN(MEMBER_ERROR_POOL_FULL));
        } else {
            overruns_add(member, call);
            end_call(member, call, MEMBER_TIMED_OUT, SPAN_NONE);
        }
    }
}

void
member_call_lost(struct member *member, struct waiting_call *call)
{
    if (call->unsent) {
        end_call(member, call, MEMBER_FAILED,
            SPAN("{\"error\":\"the connection broke before the call was sent\","
                 "\"error_type\":\"ConnectionLost\",\"details\":{\"executed\":false}}"));
    } else {
        end_call(member, call, MEMBER_LOST, SPAN_NONE);
    }
}

void
member_call_refused(struct member *member, struct waiting_call *call)
{
    call->unsent = true;
    end_call(member, call, MEMBER_FAILED, SPAN(MEMBER_ERROR_DRAINED));
}

/*
 * A server that ends closes this connection too, perhaps before the others. An echo tells the two
 * apart: either it is answered, or the call is lost with the peer connection.
 */
void
member_pooled_call_lost(struct member *member, struct waiting_call *call)
{
    const struct peer *peer = member_peer(member, call->conn);
    uint8_t id[CALLS_ID_SIZE];
    calls_write_id(&member->calls, call, id);
    const struct span echo_id =
        ARENA_JOIN(member->actions->arena, SPAN(SURVIVAL_ID_PREFIX), span_from(id, sizeof(id)));
    if (peer_is_up(peer) && dialect_habits(peer->dialect)->closes_on_exception &&
        echo_id.data != NULL) {
        member_send_request(member, call->conn, BUILT_IN_ECHOS, SPAN("[]"), echo_id);
    } else {
        member_call_lost(member, call);
    }
}

void
member_calls_lost(struct member *member, struct conn_id conn)
{
    struct list gathered;
    list_init(&gathered);
    overruns_note_closed(member, conn);
    calls_gather(&member->calls, conn, &gathered);
    while (!list_empty(&gathered)) {
        struct waiting_call *call = CONTAINER_OF(gathered.next, struct waiting_call, gathered);
        member_call_lost(member, call);
    }
}

struct span
member_complete_error(struct member *member, struct span error, struct span command)
{
    if (!span_equal(error, SPAN(MEMBER_ERROR_UNREPORTED))) {
        return error;
    }
    struct json_writer writer = json_write_anew(&member->out);
    json_write_part(&writer, span_part(error, 0, error.size - 1), true);
    json_put_string(&writer, "command", command);
    json_write_part(&writer, SPAN("}"), false);
    const struct span whole = member->out.overflowed
                                  ? SPAN_NONE
                                  : arena_copy(member->actions->arena, buf_span(&member->out));
    return whole.data == NULL ? error : whole;
}

bool
member_error_did_not_run(struct member *member, struct span error)
{
    return span_equal(error, SPAN(MEMBER_ERROR_POOL_FULL)) ||
           fabric_error_did_not_run(error, &member->tape);
}
