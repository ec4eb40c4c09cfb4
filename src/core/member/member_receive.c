/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_receive.c - the road of one message.
 *
 * envelope_scan -> its claim (who says it) -> peer_judge -> one handler. Nothing else reads a message before peer_judge has
 * said what it may do. A member's message that cannot be read is dropped, and never closes its connection. That of a client
 * or a stranger closes it, as in the reference, unless it is a call that breaks a limit or brings values that are not JSON. The
 * caller of an unreadable call gets an error.
 */
#include "core/json/json_write.h"
#include "core/member/gossip/member_secret.h"
#include "core/member/member_state.h"
#include "core/member/server/drain.h"
#include "core/member/topics/feeds.h"
#include "core/wire/quick.h"

struct received {
    struct span message;
    struct envelope envelope;
    struct message_fault fault; /* what is wrong with it, if something is */
    struct status status;
    struct goodbye goodbye;
    struct gossip gossip;
    struct fabric fabric;
    struct peer_claim claim;
};

/* The node that sent it on to us, and the cluster where it began. An answer may come from any cluster. */
static struct peer_claim
claim_of_fabric(const struct fabric *fabric)
{
    const struct fabric_headers *headers = &fabric->request.headers;
    struct peer_claim claim = { .kind = ENVELOPE_FABRIC, .fabric = fabric->kind };
    switch (fabric->kind) {
    case FABRIC_REQUEST:
        claim.cluster_id = headers->source_cluster;
        break;
    case FABRIC_RESPONSE:
        headers = &fabric->response.headers;
        break;
    case FABRIC_PUBLICATION:
        headers = &fabric->publication.headers;
        claim.cluster_id = headers->source_cluster;
        break;
    case FABRIC_OTHER:
        return claim;
    }
    const struct text_list *path = &headers->routing_path;
    claim.url = path->count == 0 ? SPAN_NONE : path->items[path->count - 1];
    return claim;
}

/* Decode what says who the sender is. The rest is decoded once the message is admitted. */
static enum message_result
read_claim(struct received *received, struct message_scratch *scratch, struct message_fault *fault)
{
    struct peer_claim *claim = &received->claim;
    const struct envelope *envelope = &received->envelope;
    enum message_result result = MESSAGE_OK;
    *claim = (struct peer_claim){ .kind = envelope->kind };
    switch (envelope->kind) {
    case ENVELOPE_STATUS:
        result = status_decode(envelope, scratch, &received->status, fault);
        claim->url = received->status.server_url;
        claim->cluster_id = received->status.cluster_id;
        claim->instance_id = received->status.instance_id;
        break;
    case ENVELOPE_GOODBYE:
        result = goodbye_decode(envelope, scratch, &received->goodbye, fault);
        claim->url = received->goodbye.departing_node_url;
        claim->cluster_id = received->goodbye.cluster_id;
        claim->instance_id = received->goodbye.instance_id;
        break;
    case ENVELOPE_GOSSIP:
        result = gossip_decode(envelope, scratch, &received->gossip, fault);
        claim->url = received->gossip.sender_id;
        break;
    case ENVELOPE_FABRIC:
        result = fabric_decode(envelope, scratch, &received->fabric, fault);
        *claim = claim_of_fabric(&received->fabric);
        break;
    case ENVELOPE_RPC:
    case ENVELOPE_PUBLISH:
    case ENVELOPE_SUBSCRIBE:
    case ENVELOPE_UNSUBSCRIBE:
    case ENVELOPE_CONSENSUS:
    case ENVELOPE_NOTICE:
    case ENVELOPE_RESPONSE:
    case ENVELOPE_OTHER_ROLE:
        break;
    }
    return result;
}

static bool
is_member(const struct peer *peer)
{
    return peer->state == PEER_UP || peer->state == PEER_BORROWED;
}

static void
drop_malformed(struct member *member, struct peer *peer, const struct message_fault *fault)
{
    member->stats.malformed++;
    LOG_WARN(member->log, "peer.malformed", LOG_SPAN("peer", peer_text_span(&peer->address)),
        LOG_TEXT("state", peer_state_name(peer->state)),
        LOG_TEXT("fault", message_result_name(fault->result)), LOG_TEXT("key", fault->key));
    if (!is_member(peer)) {
        member_close(
            member, peer, CLOSE_BAD_MESSAGE, span_from_text(message_result_name(fault->result)));
    }
}

static struct peer_circumstances
circumstances_of(struct member *member, const struct peer *peer, const struct peer_claim *claim)
{
    struct peer_circumstances circumstances = {
        .rules = &member->config.isolation,
        .own_url = member->config.url,
    };
    const struct roster_node *node = claim->url.size == 0 || peer->state == PEER_UP
                                         ? NULL
                                         : roster_find(&member->roster, claim->url);
    if (node == NULL) {
        return circumstances;
    }
    const struct peer *dialed = member_peer(member, node->dialed);
    const struct peer *up = member_peer(member, member_connection(member, node));
    circumstances.url_is_up = up != NULL;
    circumstances.up_instance = up == NULL ? SPAN_NONE : peer_text_span(&up->instance_id);
    circumstances.url_departed =
        presence_is_departed(&node->presence, claim->instance_id, member->now->mono);
    circumstances.url_taken = peer_is_up(dialed) && dialed->instance_id.size > 0 &&
                              !span_equal(peer_text_span(&dialed->instance_id), claim->instance_id);
    return circumstances;
}

static void
welcome(struct member *member, struct peer *peer, const struct received *received)
{
    member_send_status(member, peer->conn);
    buf_reset(&member->out);
    answer_encode(&member->out, SPAN("\"STATUS\""), received->envelope.u);
    member_send(member, peer->conn);
    member_met(member, peer, &received->status);
}

static void
heartbeat(struct member *member, struct peer *peer, const struct received *received)
{
    member_heartbeat(member, peer, &received->status);
    if (!peer->dialed && peer->state == PEER_UP) {
        /* What keeps a real server's connection to us alive (cluster-protocol.md 2). */
        buf_reset(&member->out);
        answer_encode(&member->out, SPAN("\"STATUS\""), received->envelope.u);
        member_send(member, peer->conn);
    }
}

static void
refuse_request(struct member *member, const struct peer *peer, const struct answer_to *to,
    const struct message_fault *fault)
{
    struct reason reason;
    message_fault_explain(fault, "the request", &reason);
    member->stats.malformed++;
    LOG_WARN(member->log, "client.bad_request", LOG_SPAN("peer", peer_text_span(&peer->address)),
        LOG_TEXT("reason", reason.text));
    struct json_writer writer = json_write_anew(&member->out);
    json_write_text(&writer, reason.text);
    struct span details = member_composed(member);
    buf_reset(&member->out);
    answer_encode_error(&member->out, dialect_code(to->dialect, DIALECT_ERROR_FAILED),
        SPAN("RPC execution failed"), details, to);
    member_send(member, peer->conn);
}

static void
ask(struct member *member, struct peer *peer, const struct received *received)
{
    const struct envelope *envelope = &received->envelope;
    if (envelope->kind != ENVELOPE_RPC) {
        member->events.asked_other(member->events.owner, peer->conn, envelope);
        return;
    }
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct rpc_request request;
    /* Clients of 0.3 also understand the errors of 0.1, by their text. */
    const struct answer_to to = { .u = envelope->u };
    if (received->fault.result != MESSAGE_OK) {
        refuse_request(member, peer, &to, &received->fault);
        return;
    }
    switch (rpc_decode(envelope, &scratch, &request, &fault)) {
    case MESSAGE_OK:
        member->events.asked(member->events.owner, peer->conn, &request);
        break;
    case MESSAGE_TOO_LARGE:
    case MESSAGE_NO_MEMORY:
        refuse_request(member, peer, &to, &fault);
        break;
    case MESSAGE_NOT_JSON:
    case MESSAGE_NOT_OBJECT:
    case MESSAGE_MISSING:
    case MESSAGE_BAD_TYPE:
    case MESSAGE_BAD_VALUE:
    case MESSAGE_DUPLICATE_KEY:
        drop_malformed(member, peer, &fault);
        break;
    }
}

static void
note_answer(struct member *member, struct peer *peer, const struct envelope *envelope)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct answer answer;
    if (answer_decode(envelope, &scratch, &answer, &fault) != MESSAGE_OK || !answer.failed) {
        return;
    }
    if (peer_is_up(peer) && drain_is_refusal(&answer)) {
        drain_note_refusal(member, peer_text_span(&peer->url));
    } else {
        LOG_WARN(member->log, "peer.rejected_us", LOG_SPAN("peer", peer_text_span(&peer->address)),
            LOG_U64("code", (uint64_t)answer.error_code), LOG_SPAN("message", answer.error_reason));
        member_note_refusal(member, peer, answer.error_reason);
    }
}

/* Other connections of members get this limit with the first message that we send there. */
static void
accept_large_messages(struct member *member, const struct peer *borrowed)
{
    struct action *action = actions_add(member->actions, ACTION_RESUME);
    if (action != NULL) {
        action->conn = borrowed->conn;
        action->receive_max = MEMBER_SNAPSHOT_SIZE_MAX;
    }
}

static void
take_fabric(
    struct member *member, struct peer *peer, const struct fabric *fabric, struct span message)
{
    if (!peer->is_sender_noted) {
        if (!peer->has_sent && peer->state == PEER_BORROWED) {
            accept_large_messages(member, peer);
            member->describe |= member_runs_bridge(member); /* which ends the invitation */
        }
        peer->has_sent = true;
        sending_note_message(member, peer);
    }
    /* Publications leave half of the handover's space to calls. */
    bool waits = fabric->kind == FABRIC_PUBLICATION
                     ? member->defers_publications && member->deferred_size < DEFERRED_SIZE_MAX / 2
                     : member->stopping && fabric->kind == FABRIC_REQUEST;
    if (!waits || !member_defer_call(member, peer, message, fabric->kind)) {
        member_fabric(member, peer, fabric);
    }
}

static void
handle(struct member *member, struct peer *peer, const struct received *received)
{
    enum isolation_reason reason;
    struct peer_circumstances circumstances = circumstances_of(member, peer, &received->claim);
    const struct peer_claim *claim = &received->claim;
    if (claim->kind == ENVELOPE_STATUS &&
        (peer->state == PEER_FRESH || peer->state == PEER_GREETING)) {
        if (span_equal(claim->url, member->config.url) &&
            span_equal(claim->instance_id, member->config.instance_id)) {
            member_met_self(member, peer);
            return;
        }
        /* Whoever answers our newest dial to a URL has it. */
        circumstances.url_taken =
            circumstances.url_taken &&
            !(peer->dialed &&
                roster_find(&member->roster, claim->url)->dialer.ticket == peer->dial_ticket);
    }
    switch (peer_judge(peer, &received->claim, &circumstances, &reason)) {
    case PEER_WELCOME:
        welcome(member, peer, received);
        break;
    case PEER_MET:
        member_met(member, peer, &received->status);
        member_watch_stale_dial(member, peer);
        break;
    case PEER_HEARTBEAT:
        heartbeat(member, peer, received);
        break;
    case PEER_FAREWELL:
        member_farewell(member, peer, &received->goodbye, received->envelope.u);
        break;
    case PEER_GOSSIPS:
        peer->has_sent = true;
        if (!peer->is_sender_noted) {
            sending_note_message(member, peer);
        }
        if (member_believes_gossip(member, peer, &received->envelope)) {
            member_gossip(member, peer, &received->envelope, &received->gossip);
        }
        break;
    case PEER_CALLS:
        take_fabric(member, peer, &received->fabric, received->message);
        break;
    case PEER_ASKS:
        ask(member, peer, received);
        break;
    case PEER_ANSWERS:
        member_take_probe_answer(member, peer, received->envelope.u);
        if (!member_take_bridge_list(member, peer, &received->envelope)) {
            note_answer(member, peer, &received->envelope);
        }
        break;
    case PEER_NOTHING:
        break;
    case PEER_REFUSED_MESSAGE:
        member->stats.isolation[reason]++;
        member_refuse_call(member, peer, &received->fabric);
        break;
    case PEER_REFUSED:
        if (reason == ISOLATION_URL_TAKEN) {
            member_doubt(member, claim->url, MEMBER_DIAL_TIMEOUT_NS);
        } else if (reason == ISOLATION_FOREIGN_CLUSTER && received->status.serial) {
            /* The server still takes us for a member, and may send us what is meant for our cluster. */
            member_withdraw_invitation(member, peer->conn);
        }
        member_refuse(member, peer, reason, &received->claim, received->envelope.u);
        break;
    }
}

static void
count_message(struct member *member, enum envelope_kind kind)
{
    bool server = kind == ENVELOPE_STATUS || kind == ENVELOPE_GOODBYE;
    member->stats.messages_received++;
    member->stats.server_messages += server;
    member->stats.other_messages += !server;
}

static void
report_unreadable(struct member *member, struct peer *peer, const struct fabric *fabric)
{
    enum isolation_reason reason;
    enum peer_state before = peer->state;
    const struct peer_claim claim = claim_of_fabric(fabric);
    const struct peer_circumstances circumstances = circumstances_of(member, peer, &claim);
    if (peer_judge(peer, &claim, &circumstances, &reason) != PEER_CALLS) {
        peer_undo_verdict(peer, before);
    } else if (member->events.published_unreadable != NULL) {
        member->events.published_unreadable(
            member->events.owner, &fabric->publication, peer_text_span(&peer->url));
    }
}

/*
 * The reference drops it with a warning and keeps the connection (cluster-protocol.md 6). Here whoever waits for an answer
 * is told as well, and the owner learns of a publication.
 */
static void
refuse_fabric(struct member *member, struct peer *peer, const struct envelope *envelope,
    const struct message_fault *fault)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct fabric fabric;
    fabric_salvage(envelope, &scratch, &fabric);
    member->stats.malformed++;
    LOG_WARN(member->log, "peer.bad_fabric_message", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("fault", message_result_name(fault->result)), LOG_TEXT("key", fault->key));
    if (fabric.kind == FABRIC_PUBLICATION) {
        report_unreadable(member, peer, &fabric);
    } else {
        member_refuse_fabric(member, peer, &fabric, fault);
    }
}

/* A server may open a connection for a call. If that call is unreadable, the connection is still the server's. */
static void
identify_by_call(struct member *member, struct peer *peer, const struct envelope *envelope)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct fabric fabric;
    enum isolation_reason reason;
    fabric_salvage(envelope, &scratch, &fabric);
    const struct peer_claim claim = claim_of_fabric(&fabric);
    const struct peer_circumstances circumstances = circumstances_of(member, peer, &claim);
    if (peer_judge(peer, &claim, &circumstances, &reason) != PEER_CALLS) {
        peer_undo_verdict(peer, PEER_FRESH); /* it is closed as malformed */
    } else if (peer->state == PEER_BORROWED) {
        accept_large_messages(member, peer);
    }
}

/* A message that cannot be read as a whole. */
static void
refuse_message(struct member *member, struct peer *peer, const struct received *received)
{
    const struct envelope *envelope = &received->envelope;
    if (envelope->kind == ENVELOPE_FABRIC && peer->state == PEER_FRESH) {
        identify_by_call(member, peer, envelope);
    }
    if (envelope->kind == ENVELOPE_FABRIC && is_member(peer)) {
        refuse_fabric(member, peer, envelope, &received->fault);
    } else if (envelope->kind == ENVELOPE_GOSSIP && is_member(peer)) {
        member_drop_gossip(member, peer, &received->fault);
    } else if (envelope->kind == ENVELOPE_RPC || envelope->kind == ENVELOPE_RESPONSE) {
        handle(member, peer, received);
    } else {
        drop_malformed(member, peer, &received->fault);
    }
}

static bool
is_admitted(struct member *member, struct peer *peer, const struct peer_claim *claim,
    enum peer_verdict wanted)
{
    enum isolation_reason reason;
    const struct peer_circumstances circumstances = circumstances_of(member, peer, claim);
    if (peer_judge(peer, claim, &circumstances, &reason) != wanted) {
        return false;
    }
    count_message(member, claim->kind);
    return true;
}

/* An ordinary call or answer of a known node or client (quick.h). false: it is none, and nothing was done. */
static bool
receive_call(struct member *member, struct peer *peer, struct span message)
{
    static const struct peer_claim asks = { .kind = ENVELOPE_RPC };
    struct fabric fabric;
    struct rpc_request request;
    if (peer->state == PEER_CLIENT && quick_rpc(message, member->actions->arena, &request) &&
        is_admitted(member, peer, &asks, PEER_ASKS)) {
        member->events.asked(member->events.owner, peer->conn, &request);
        return true;
    }
    if (!is_member(peer) || !quick_fabric(message, member->actions->arena, &fabric)) {
        return false;
    }
    const struct peer_claim claim = claim_of_fabric(&fabric);
    enum peer_state before = peer->state;
    if (!is_admitted(member, peer, &claim, PEER_CALLS)) {
        peer_undo_verdict(peer, before); /* it is judged again, and refused there */
        return false;
    }
    take_fabric(member, peer, &fabric, message);
    return true;
}

/* A server sends nothing but plain answers on the connections of pools and feeds. */
static void
receive_beside_peers(struct member *member, const struct event *event)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct envelope envelope;
    struct answer answer;
    if (envelope_scan(event->bytes, &scratch, &envelope, &fault) != MESSAGE_OK ||
        envelope.kind != ENVELOPE_RESPONSE ||
        answer_decode(&envelope, &scratch, &answer, &fault) != MESSAGE_OK) {
        return;
    }
    if (!drain_is_refusal(&answer)) {
        feeds_receive(member, event->conn, answer.u);
        return;
    }
    /* Noting a drain closes the feed's connection, so no answer behind the refusal confirms anything. */
    const struct peer *fed = feeds_find_peer(member, event->conn);
    if (fed != NULL) {
        drain_note_refusal(member, peer_text_span(&fed->url));
    }
    struct waiting_call *call = server_pool_refused(member, event->conn);
    if (call != NULL) {
        member_call_refused(member, call);
    }
}

bool
member_receive(struct member *member, const struct event *event)
{
    struct peer *peer = member_peer(member, event->conn);
    if (peer == NULL) {
        receive_beside_peers(member, event);
        return false;
    }
    if (peer->state == PEER_CLOSING) {
        return false;
    }
    peer_note_activity(peer, member->now->mono);
    bool oversized = event->bytes.size > MESSAGE_SIZE_MAX;
    if (!oversized && receive_call(member, peer, event->bytes)) {
        return true;
    }
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct received received = { .message = event->bytes,
        .envelope = { .kind = ENVELOPE_OTHER_ROLE } };
    struct message_fault *fault = &received.fault;
    enum message_result result = envelope_scan(event->bytes, &scratch, &received.envelope, fault);
    bool known =
        result == MESSAGE_OK || (result == MESSAGE_NOT_JSON &&
                                    envelope_salvage(event->bytes, &scratch, &received.envelope));
    received.claim.kind = received.envelope.kind;
    if (known) {
        count_message(member, received.envelope.kind);
    }
    if (oversized && !known && is_member(peer)) {
        /* Probably a snapshot. Each node's own refresh brings its functions instead. */
        member_drop_gossip(
            member, peer, &(struct message_fault){ .result = MESSAGE_TOO_LARGE, .key = "payload" });
        return false;
    }
    if (event->discarded ||
        (oversized && is_member(peer) && received.envelope.kind != ENVELOPE_GOSSIP)) {
        *fault = (struct message_fault){ .result = MESSAGE_TOO_LARGE, .key = "payload" };
        result = fault->result;
    }
    if (result == MESSAGE_OK) {
        result = read_claim(&received, &scratch, fault);
    }
    if (result == MESSAGE_OK) {
        handle(member, peer, &received);
    } else {
        refuse_message(member, peer, &received);
    }
    return false;
}
