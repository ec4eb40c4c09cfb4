/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_invitation.c - how a bridge makes a server dial it without staying its member (docs/internals/membership.md#invitations).
 *
 * A server dials the nodes whose descriptors it holds, and reads only connections that it dialed this way. It also counts those
 * nodes in votes and lists them to clients. So a bridge sends its descriptor only as an *invitation*, and withdraws it when the
 * server has dialed. The invitation has expired long ago: the server dials it anyway, but leaves it out of cluster maps and snapshots.
 */
#include "core/member/member_state.h"

#define INVITATION_AGE_NS (3600 * SEC_NS)
#define INVITATION_TTL_NS SEC_NS

/* A server dials within 5 s. From 20 members on, it does not dial one that is connected to it. */
#define INVITATION_WAIT_NS (30 * SEC_NS)

/* A server that could not dial gets short further invitations, so that the bridge finds out when it can. */
#define REPEAT_PAUSE_NS (30 * SEC_NS)
#define REPEAT_WAIT_NS  (6 * SEC_NS)

static struct node_key
own_key(const struct member *member)
{
    return (
        struct node_key){ .cluster_id = member->config.cluster_id, .node_id = member->config.url };
}

bool
member_is_invitation(const struct node_descriptor *descriptor)
{
    return descriptor->ttl_ns == INVITATION_TTL_NS &&
           text_list_has(&descriptor->capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
}

static bool
is_invited(const struct peer *server)
{
    return server->invited_until.ns != 0;
}

static bool
has_open_invitation(const struct member *member, const struct peer *server)
{
    return !instant_reached(server->invited_until, member->now->mono);
}

void
member_reset_invitation(struct peer *server)
{
    server->invited_until = (struct instant){ 0 };
}

/* A server compares a descriptor's expiry with the message's `sent_at` when it stores it, and with its clock when it lists it. */
static void
invite(struct member *member, struct peer *server)
{
    const struct node_descriptor self = {
        .key = own_key(member),
        .scope = SPAN("zone"),
        .capabilities = member->config.capabilities,
        .advertised_at = { .ns = member->now->wall.ns - (int64_t)INVITATION_AGE_NS },
        .ttl_ns = INVITATION_TTL_NS,
    };
    if (!has_open_invitation(member, server)) {
        server->invited_until = instant_after(
            member->now->mono, is_invited(server) ? REPEAT_WAIT_NS : INVITATION_WAIT_NS);
    }
    member_send_verbatim(member, server->conn,
        (struct delta){
            .sent_at = self.advertised_at, .has_sent_at = true, .nodes = &self, .node_count = 1 });
}

void
member_withdraw_invitation(struct member *member, struct conn_id conn)
{
    const struct node_key key = own_key(member);
    if (member_runs_bridge(member)) {
        member_send_verbatim(
            member, conn, (struct delta){ .node_removals = &key, .node_removal_count = 1 });
    }
}

static bool
has_dialed_us(const struct member *member, const struct peer *server)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer != NULL && peer->state != PEER_CLOSING &&
            member_answer_connection(member, peer) == server) {
            return true;
        }
    }
    return false;
}

/*
 * Each refresh repeats an open invitation, since the servers still gossip the removal of an earlier process with our URL, which
 * deletes it. Without an open invitation, each refresh repeats the withdrawal.
 */
void
member_update_invitation(struct member *member, const struct roster_node *node)
{
    struct peer *server = member_peer(member, node->dialed);
    if (!peer_is_up(server) || !server->serial || !member_runs_bridge(member)) {
        return;
    }
    bool is_due = !is_invited(server) ||
                  (has_open_invitation(member, server) && member->refreshes_descriptor) ||
                  (member_check_result(member, node) == MEMBER_CHECK_CANNOT_DIAL &&
                      instant_between(server->invited_until, member->now->mono) >= REPEAT_PAUSE_NS);
    if (has_dialed_us(member, server)) {
        member_reset_invitation(server);
    } else if (is_due && !member->stopping && !member->leaving) {
        invite(member, server);
    }
    if (!has_open_invitation(member, server)) {
        member_withdraw_invitation(member, server->conn);
    }
}

/* In a cluster with servers, the broadcast has a bridge entry in place of a bridge's descriptor, and the servers get invitations. */
void
member_send_descriptor(struct member *member, const struct node_descriptor *self)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        member_update_invitation(member, node);
    }
    member_tell(member, CONN_NONE, &(struct delta){ .nodes = self, .node_count = 1 });
}
