/* SPDX-License-Identifier: Apache-2.0 */
/* identified_dial.c - see identified_dial.h. */
#include "core/member/server/identified_dial.h"

#include "base/reason.h"
#include "core/member/member_state.h"
#include "core/wire/node_url.h"
#include "core/wire/self_query.h"

struct identified_dial {
    struct list link; /* in member->identified_dials */
    uint64_t owner_ticket;
    uint64_t ticket;         /* of the present try, while it dials; else 0 */
    struct conn_id conn;     /* of the present try, while it asks; else CONN_NONE */
    struct instant asked_at; /* INSTANT_NEVER: the query is overdue, and `conn` is being closed */
    struct peer_text server_id; /* the wanted server; empty for a guarded dial */
    enum dial_purpose purpose;
    enum dialect dialect; /* of the query */
    bool is_asked_again;
    struct peer_text url;
    struct peer_text network_address;
    uint32_t try_count;
    uint32_t failure_count; /* of tries that have reached no member */
};

static struct identified_dial *
add_dial(struct member *member)
{
    struct identified_dial *dial = mem_take(member->mem, sizeof(*dial));
    if (dial != NULL) {
        list_push(&member->identified_dials, &dial->link);
    }
    return dial;
}

static void
free_dial(struct member *member, struct identified_dial *dial)
{
    list_remove(&dial->link);
    mem_give(member->mem, dial, sizeof(*dial));
}

/* After a stall of the server, all its addresses have failed. That of the peer connection is then the most likely to work. */
static const struct address *
choose_first_address(const struct member *member, const struct roster_node *node)
{
    const struct address *best = addresses_best(&node->addresses);
    const struct peer *peer = member_peer(member, node->dialed);
    const struct address *in_use =
        peer == NULL ? NULL : addresses_find(&node->addresses, peer_text_span(&peer->address));
    return best->state == ADDRESS_FAILED && in_use != NULL ? in_use : best;
}

/* false: no memory. */
static bool
try_best_address(
    struct member *member, struct identified_dial *dial, const struct roster_node *node)
{
    const struct address *address = dial->try_count == 0 ? choose_first_address(member, node)
                                                         : addresses_best(&node->addresses);
    const struct action *action = member_dial(member, peer_text_span(&address->url),
        addresses_dial_timeout_ns(&node->addresses, address));
    if (action != NULL) {
        dial->ticket = action->ticket;
        dial->conn = CONN_NONE;
        dial->url = address->url;
        dial->try_count++;
    }
    return action != NULL;
}

uint64_t
identified_dial_server(struct member *member, const struct peer *peer, enum dial_purpose purpose)
{
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    struct identified_dial *dial = node == NULL ? NULL : add_dial(member);
    if (dial == NULL) {
        return 0;
    }
    if (!try_best_address(member, dial, node)) {
        free_dial(member, dial);
        return 0;
    }
    dial->server_id = peer->url;
    dial->purpose = purpose;
    dial->owner_ticket = dial->ticket;
    return dial->owner_ticket;
}

void
identified_dial_guard(struct member *member, const struct action *action)
{
    struct identified_dial *dial = add_dial(member);
    if (dial != NULL) {
        dial->owner_ticket = action->ticket;
        dial->ticket = action->ticket;
        peer_text_set_cut(&dial->url, action->address);
    }
}

static void
succeed(struct member *member, struct identified_dial *dial, struct dial_outcome *outcome)
{
    outcome->event = (struct event){
        .kind = EVENT_OPENED,
        .port = PORT_CLUSTER,
        .conn = dial->conn,
        .ticket = dial->owner_ticket,
        .address = arena_copy(member->actions->arena, peer_text_span(&dial->network_address)),
    };
    free_dial(member, dial);
}

/* The present try has failed, and its connection is closed. */
static void
fail(struct member *member, struct identified_dial *dial, enum address_result result,
    struct span error, struct dial_outcome *outcome)
{
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&dial->server_id));
    if (node != NULL && node->dialed.v != 0 && !member->leaving) {
        addresses_note(&node->addresses, peer_text_span(&dial->url), result, error);
        dial->failure_count += result != ADDRESS_REACHED_OTHER;
        if (dial->try_count == IDENTIFIED_DIAL_TRIES_MAX) {
            addresses_revive(&node->addresses);
        } else if (dial->failure_count < node->addresses.count &&
                   try_best_address(member, dial, node)) {
            return;
        }
    }
    outcome->event = (struct event){
        .kind = EVENT_REFUSED,
        .port = PORT_CLUSTER,
        .ticket = dial->owner_ticket,
        .reason = arena_copy(member->actions->arena, error),
    };
    free_dial(member, dial);
}

/* `server` is who has answered, or NULL. */
static void
reject(struct member *member, struct identified_dial *dial, enum address_result result,
    const struct node_key *server, struct dial_outcome *outcome)
{
    struct reason error;
    reason_set(&error, "%.*s: ", SPAN_ARGS(peer_text_span(&dial->url)));
    if (server == NULL) {
        reason_add(&error, "the server does not answer %s with its id",
            dialect_label_text(BUILT_IN_CLUSTER_MAP_V2));
    } else if (result == ADDRESS_REACHED_STRANGER) {
        reason_add(&error, "leads to the cluster %s", reason_escape(server->cluster_id).text);
    } else {
        reason_add(&error, "leads to %s", reason_escape(server->node_id).text);
    }
    LOG_DEBUG(member->log, "peer.other_server", LOG_TEXT("reason", error.text));
    actions_close(member->actions, dial->conn, CLOSE_NORMAL, SPAN("not needed any more"));
    fail(member, dial, result, span_from_text(error.text), outcome);
}

/* A rate limit can withhold the answer. The connection then counts only at an address that has led to nobody else. */
static bool
is_trusted_address(const struct roster_node *node, struct span url)
{
    const struct address *address = addresses_find(&node->addresses, url);
    return address != NULL && !address->is_shared &&
           (address->state == ADDRESS_ANSWERED || span_equal(url, peer_text_span(&node->url)));
}

static void
check_server(struct member *member, struct identified_dial *dial, const struct node_key *server,
    struct dial_outcome *outcome)
{
    const struct span url = peer_text_span(&dial->url);
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&dial->server_id));
    if (node == NULL || (server == NULL && !is_trusted_address(node, url))) {
        reject(member, dial, server == NULL ? ADDRESS_WITHHOLDS_ID : ADDRESS_REACHED_NOBODY, server,
            outcome);
    } else if (server != NULL &&
               !span_equal(server->cluster_id, peer_text_span(&node->cluster_id))) {
        reject(member, dial, ADDRESS_REACHED_STRANGER, server, outcome);
    } else if (server != NULL && !span_equal(server->node_id, peer_text_span(&node->url))) {
        reject(member, dial, ADDRESS_REACHED_OTHER, server, outcome);
    } else {
        addresses_note(&node->addresses, url, ADDRESS_REACHED_MEMBER, SPAN_NONE);
        succeed(member, dial, outcome);
    }
}

/* A node or bridge refuses STATUS on a connection that has been a client's, so it is dialed again without the query. */
static void
check_guarded(struct member *member, struct identified_dial *dial, const struct node_key *server,
    struct dial_outcome *outcome)
{
    const struct roster_node *node =
        server == NULL ? NULL : roster_find(&member->roster, server->node_id);
    bool is_taken = node != NULL && node->dialer.ticket != dial->owner_ticket &&
                    (node->dialed.v != 0 || node->dialer.state == DIALER_GREETING);
    if (is_taken || (node != NULL && node->status.known && !node->status.is_server)) {
        outcome->other_server = arena_copy(member->actions->arena, server->node_id);
        reject(member, dial, ADDRESS_REACHED_OTHER, server, outcome);
    } else if (server == NULL && seeds_find(&member->seeds, peer_text_span(&dial->url)) != NULL) {
        reject(member, dial, ADDRESS_WITHHOLDS_ID, server, outcome);
    } else {
        succeed(member, dial, outcome);
    }
}

static void
ask(struct member *member, struct identified_dial *dial, enum dialect dialect)
{
    dial->dialect = dialect;
    buf_reset(&member->out);
    self_query_encode(&member->out, dialect);
    member_send(member, dial->conn);
}

static void
receive_answer(struct member *member, struct identified_dial *dial, struct span message,
    struct dial_outcome *outcome)
{
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    /* A server passes a command of the other dialect to a member that has it, which would name itself. */
    const enum dialect dialect = self_query_dialect(message, &scratch);
    if (dialect != dial->dialect && !dial->is_asked_again) {
        dial->is_asked_again = true;
        ask(member, dial, dialect);
        return;
    }
    struct node_key key;
    const struct node_key *server = self_query_decode(message, &scratch, &key) ? &key : NULL;
    if (dial->server_id.size > 0) {
        check_server(member, dial, server, outcome);
    } else {
        check_guarded(member, dial, server, outcome);
    }
}

/*
 * Whether the peer connection has identified the server at this address already. No other server of the cluster can listen at
 * a server's id, and a server of another cluster runs no call that names ours. A burst of calls thus costs no queries, which
 * would use up the server's discovery rate limit. Publications name no cluster, so their connection always asks.
 */
static bool
is_identified_by_peer(const struct member *member, const struct identified_dial *dial)
{
    const struct span id = peer_text_span(&dial->server_id);
    const struct roster_node *node = roster_find(&member->roster, id);
    const struct peer *peer = node == NULL ? NULL : member_peer(member, node->dialed);
    return dial->purpose == DIAL_FOR_CALLS && peer_is_up(peer) && !node_url_is_wildcard(id) &&
           span_equal(peer_text_span(&dial->url), id) &&
           span_equal(peer_text_span(&peer->address), id) && is_trusted_address(node, id);
}

static void
identify(struct member *member, struct identified_dial *dial, const struct event *opened,
    struct dial_outcome *outcome)
{
    dial->ticket = 0;
    dial->conn = opened->conn;
    dial->asked_at = member->now->mono;
    peer_text_set_cut(&dial->network_address, opened->address);
    if (is_identified_by_peer(member, dial)) {
        struct roster_node *node = roster_find(&member->roster, peer_text_span(&dial->server_id));
        addresses_note(
            &node->addresses, peer_text_span(&dial->url), ADDRESS_REACHED_MEMBER, SPAN_NONE);
        succeed(member, dial, outcome);
        return;
    }
    dial->is_asked_again = false;
    ask(member, dial, member_dialect_of(member, peer_text_span(&dial->server_id)));
}

static struct identified_dial *
find_dial(const struct member *member, const struct event *event)
{
    bool by_ticket = event->kind == EVENT_OPENED || event->kind == EVENT_REFUSED;
    bool by_conn = event->kind == EVENT_MESSAGE || event->kind == EVENT_CLOSED;
    LIST_EACH (struct identified_dial, dial, &member->identified_dials, link) {
        if ((by_ticket && dial->ticket == event->ticket) ||
            (by_conn && conn_equal(dial->conn, event->conn))) {
            return dial;
        }
    }
    return NULL;
}

bool
identified_dial_step(struct member *member, const struct event *event, struct dial_outcome *outcome)
{
    struct identified_dial *dial = find_dial(member, event);
    if (dial == NULL) {
        return false;
    }
    *outcome = (struct dial_outcome){ .event.kind = EVENT_TICK };
    if (event->kind == EVENT_OPENED) {
        identify(member, dial, event, outcome);
    } else if (event->kind == EVENT_MESSAGE) {
        if (dial->asked_at.ns != INSTANT_NEVER.ns) {
            receive_answer(member, dial, event->bytes, outcome);
        }
    } else {
        fail(member, dial, ADDRESS_REACHED_NOBODY, event->reason, outcome);
    }
    return true;
}

/* The EVENT_CLOSED that follows ends the try. */
void
identified_dial_sweep(struct member *member)
{
    LIST_EACH (struct identified_dial, dial, &member->identified_dials, link) {
        if (dial->conn.v != 0 &&
            instant_between(dial->asked_at, member->now->mono) >= MEMBER_DIAL_TIMEOUT_NS) {
            dial->asked_at = INSTANT_NEVER;
            actions_close(member->actions, dial->conn, CLOSE_NORMAL, SPAN("the server is silent"));
        }
    }
}

void
identified_dial_free_all(struct member *member)
{
    LIST_EACH (struct identified_dial, dial, &member->identified_dials, link) {
        free_dial(member, dial);
    }
}
