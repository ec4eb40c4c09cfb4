/* SPDX-License-Identifier: Apache-2.0 */
/* lost_members.c - see lost_members.h. */
#include "core/member/peers/lost_members.h"

#include "core/wire/message_fields.h"
#include "core/wire/rpc.h"

#define COMMAND  "cluster_map"
#define QUERY_ID "bridge-lost-members"

/* A member behind a firewall must not cost the server a request for ever. */
#define ROUNDS_MAX 64u

/* A server also calls a member "disconnected" when a dial to it fails, until that member's next STATUS. */
#define DISCONNECTED_MIN_NS (MEMBER_STATUS_NS + SEC_NS)

static bool
is_in_doubt(const struct member *member, const struct roster_node *node)
{
    return member_runs_bridge(member) && node->listing == ROSTER_LISTED &&
           node->presence.state == PRESENCE_ABSENT && node->dialer.failures > 0 &&
           !member_is_bridge(member, peer_text_span(&node->url));
}

void
lost_members_ask(struct member *member, const struct roster_node *node)
{
    if (!is_in_doubt(member, node) || node->dialer.failures > ROUNDS_MAX) {
        return;
    }
    const struct rpc_command command = { .function = SPAN(COMMAND), .args = SPAN("[]") };
    LIST_EACH (const struct roster_node, other, &member->roster.nodes, link) {
        const struct peer *server = member_peer(member, other->dialed);
        if (peer_is_up(server) && server->serial && !server->congested) {
            buf_reset(&member->out);
            rpc_encode(&member->out, &command, SPAN(QUERY_ID), SPAN_NONE);
            member_send(member, server->conn);
            return;
        }
    }
}

static void
judge_node(struct member *member, const struct message_reader *reader, uint32_t item,
    struct wall generated_at)
{
    struct span node_id = SPAN_NONE;
    struct span status = SPAN_NONE;
    struct wall since = { 0 };
    const struct field load[] = {
        { FIELD_TEXT("status", &status), FIELD_REQUIRED },
        { FIELD_TIME("status_timestamp", &since), FIELD_REQUIRED },
    };
    const struct field fields[] = {
        { FIELD_NAME("node_id", &node_id), FIELD_REQUIRED },
        { FIELD_GROUP("load", load), FIELD_REQUIRED },
    };
    if (message_read(reader, item, "nodes", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        !span_is(status, "disconnected") ||
        wall_between(since, generated_at) < DISCONNECTED_MIN_NS) {
        return;
    }
    struct roster_node *node = roster_find(&member->roster, node_id);
    const struct catalog_node *listed = catalog_find_node(member->catalog, node_id);
    /* A member that has advertised since then still reaches some other server. */
    if (node != NULL && is_in_doubt(member, node) && listed != NULL &&
        listed->newest.ns <= since.ns) {
        member_note_death(member, node);
        /* No STATUS has said whether it is a server, which would not dial us on its return. */
        presence_end(&node->presence, MEMBER_SERVER_AWAITED_NS, member->now->mono);
    }
}

bool
lost_members_take_answer(
    struct member *member, const struct peer *peer, const struct envelope *envelope)
{
    if (!span_is(envelope->u, QUERY_ID)) {
        return false;
    }
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct answer answer;
    struct json_doc doc;
    const struct message_reader reader = { &doc, scratch.arena, &fault };
    struct wall generated_at = { 0 };
    uint32_t nodes = 0;
    const struct field map[] = {
        { FIELD_TIME("generated_at", &generated_at), FIELD_REQUIRED },
        { FIELD_ARRAY("nodes", &nodes, MEMBER_NODES_MAX), FIELD_REQUIRED },
    };
    const struct field result[] = {
        { FIELD_GROUP(COMMAND, map), FIELD_REQUIRED },
    };
    if (peer_is_up(peer) && peer->dialed && peer->serial &&
        answer_decode(envelope, &scratch, &answer, &fault) == MESSAGE_OK && !answer.failed &&
        json_scan(answer.r, NULL, 0, scratch.tape, &doc, NULL) == JSON_OK &&
        message_read(&reader, 0, "r", result, COUNT_OF(result)) == MESSAGE_OK) {
        JSON_EACH_ITEM (&doc, nodes, item) {
            judge_node(member, &reader, item, generated_at);
        }
    }
    return true;
}
