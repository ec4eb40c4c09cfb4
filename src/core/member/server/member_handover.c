/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_handover.c - the connections of reference servers outlive a restart (docs/internals/membership.md#handover).
 *
 * The old process reads them to the end, since answers come there too, and sets new calls and publications aside. The new process
 * inherits each connection with those in front, and reads it once it has a connection of its own to that server.
 */
#include "core/member/member_state.h"
#include "core/member/server/handover_note.h"

/* A server closes a connection on which a ping has no answer for 20 s. */
#define KEEP_MAX_NS (20 * SEC_NS)

/* A server gives up a call after this time. */
#define SERVER_TIMEOUT_NS (30 * SEC_NS)

struct deferred_call {
    struct list link; /* in member->deferred */
    struct conn_id conn;
    struct instant arrived_at;
    bool is_publication;
    size_t size;
    uint8_t message[];
};

/* The old process. */

void
member_allow_handover(struct member *member)
{
    member->may_hand_over = true;
}

bool
member_hands_over(const struct member *member, const struct peer *peer)
{
    return member->may_hand_over && member->restart_grace_ns > 0 &&
           (peer->handover != HANDOVER_NONE || member_is_server_connection(member, peer));
}

bool
member_defer_call(
    struct member *member, struct peer *peer, struct span message, enum fabric_kind kind)
{
    if (!member_hands_over(member, peer) ||
        message.size > DEFERRED_SIZE_MAX - member->deferred_size) {
        return false;
    }
    struct deferred_call *call = mem_take(member->mem, sizeof(*call) + message.size);
    if (call == NULL) {
        return false;
    }
    call->conn = peer->conn;
    call->arrived_at = member->now->mono;
    call->is_publication = kind == FABRIC_PUBLICATION;
    call->size = message.size;
    memcpy(call->message, message.data, message.size);
    list_push(&member->deferred, &call->link);
    member->deferred_size += message.size;
    member->deferred_count++;
    peer->handover = HANDOVER_HOLDS_CALLS;
    return true;
}

void
member_hand_over(struct member *member, const struct peer *peer)
{
    const struct handover_note note = {
        .borrowed = peer->state == PEER_BORROWED || peer->handover == HANDOVER_INHERITED_BORROWED,
        .url = peer_text_span(&peer->url),
        .instance_id = peer_text_span(&peer->instance_id),
    };
    buf_reset(&member->out);
    handover_note_encode(&member->out, &note);
    struct span bytes = member_composed(member);
    struct span *calls =
        arena_take(member->actions->arena, (member->deferred_count + 1) * sizeof(*calls));
    struct action *action =
        bytes.size == 0 || calls == NULL ? NULL : actions_add(member->actions, ACTION_HAND_OVER);
    if (action == NULL) {
        return;
    }
    action->conn = peer->conn;
    action->note = bytes;
    action->parts = calls;
    action->timeout_ns =
        member->restart_grace_ns < KEEP_MAX_NS ? member->restart_grace_ns : KEEP_MAX_NS;
    uint32_t publication_count = 0;
    LIST_EACH (const struct deferred_call, call, &member->deferred, link) {
        if (conn_equal(call->conn, peer->conn) &&
            instant_between(call->arrived_at, member->now->mono) < SERVER_TIMEOUT_NS) {
            calls[action->part_count++] = span_from(call->message, call->size);
            publication_count += call->is_publication;
        }
    }
    LOG_INFO(member->log, "peer.handed_over", LOG_SPAN("peer", note.url),
        LOG_U64("calls", action->part_count - publication_count),
        LOG_U64("publications", publication_count));
}

void
member_free_deferred(struct member *member)
{
    LIST_EACH (struct deferred_call, call, &member->deferred, link) {
        list_remove(&call->link);
        mem_give(member->mem, call, sizeof(*call) + call->size);
    }
}

/* The new process. */

static void
drop_inherited(struct member *member, struct peer *peer, struct span reason)
{
    peer->handover = HANDOVER_NONE;
    member_close(member, peer, CLOSE_NORMAL, reason);
}

/* `dialed` has passed this process's isolation rules; the inherited connection gets no more than it has. */
static void
resume(
    struct member *member, struct roster_node *node, struct peer *peer, const struct peer *dialed)
{
    struct span instance_id = peer_text_span(&peer->instance_id);
    if (instance_id.size > 0 && !span_equal(instance_id, peer_text_span(&dialed->instance_id))) {
        drop_inherited(member, peer, SPAN("another process has this URL now"));
        return;
    }
    struct action *action = actions_add(member->actions, ACTION_RESUME);
    if (action == NULL) {
        return;
    }
    action->conn = peer->conn;
    action->receive_max = MEMBER_SNAPSHOT_SIZE_MAX;
    peer_resume(
        peer, dialed, peer->handover == HANDOVER_INHERITED_BORROWED ? PEER_BORROWED : PEER_UP);
    peer->handover = HANDOVER_NONE;
    stop_notice_note_held(&node->stop);
    if (peer->state == PEER_UP) {
        node->inbound = node->inbound.v == 0 ? peer->conn : node->inbound;
    }
    LOG_INFO(member->log, "peer.inherited", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("state", peer_state_name(peer->state)));
}

void
member_resume_inherited(struct member *member, struct roster_node *node)
{
    const struct peer *dialed = member_peer(member, node->dialed);
    for (uint32_t slot = 0; peer_is_up(dialed) && slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL && peer->handover != HANDOVER_NONE && peer->state == PEER_FRESH &&
            span_equal(peer_text_span(&peer->url), peer_text_span(&node->url))) {
            resume(member, node, peer, dialed);
        }
    }
}

void
member_inherit(struct member *member, struct peer *peer, struct span bytes)
{
    struct handover_note note;
    bool valid =
        handover_note_decode(bytes, &note) && peer_inherit(peer, note.url, note.instance_id);
    struct roster_node *node = valid ? roster_ensure(&member->roster, note.url) : NULL;
    if (node == NULL) {
        drop_inherited(member, peer, SPAN("cannot take this connection over"));
        return;
    }
    peer->handover = note.borrowed ? HANDOVER_INHERITED_BORROWED : HANDOVER_INHERITED;
    if (roster_connection(node).v == 0) {
        /* The server will not dial, and it may be no seed. A lost node is dialed. */
        presence_inherit(&node->presence, *member->now);
    }
    member_resume_inherited(member, node);
}
