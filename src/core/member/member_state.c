/* SPDX-License-Identifier: Apache-2.0 */
/* member_state.c - what all parts of the member use: peer lookup, sending, ids and advertising times. */
#include "core/member/member_state.h"

#include "base/ascii.h"
#include "core/wire/node_url.h"

struct conn_id
member_connection(const struct member *member, const struct roster_node *node)
{
    if (peer_is_up(member_peer(member, node->dialed))) {
        return node->dialed;
    }
    return peer_is_up(member_peer(member, node->inbound)) ? node->inbound : CONN_NONE;
}

const struct peer *
member_peer_of(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL ? NULL : member_peer(member, member_connection(member, node));
}

const struct peer *
member_answer_connection(const struct member *member, const struct peer *peer)
{
    const struct roster_node *node = peer->dialed || peer->url.size == 0
                                         ? NULL
                                         : roster_find(&member->roster, peer_text_span(&peer->url));
    return node == NULL ? NULL : member_peer(member, node->dialed);
}

bool
member_is_server_connection(const struct member *member, const struct peer *peer)
{
    const struct peer *own = member_answer_connection(member, peer);
    return peer->state != PEER_CLOSING && peer_is_up(own) && own->serial;
}

size_t
member_size_limit(const struct member *member, struct conn_id conn)
{
    const struct peer *peer = member_peer(member, conn);
    /* On a connection that the far side dialed it accepts 1 MiB and closes on more. */
    return peer != NULL && peer->dialed ? MESSAGE_SIZE_MAX : DIALED_MESSAGE_SIZE_MAX;
}

struct span
member_composed(struct member *member)
{
    struct span copy = SPAN_NONE;
    if (!member->out.overflowed) {
        copy = arena_copy(member->actions->arena, buf_span(&member->out));
    }
    member->stats.actions_lost += copy.data == NULL;
    return copy;
}

void
member_send(struct member *member, struct conn_id conn)
{
    struct span message = member_composed(member);
    if (message.size > 0) {
        actions_send(member->actions, conn, message);
    }
}

/* A server with TLS has an id of ws:// all the same. Where all seeds have TLS, the token must not go there in clear text. */
static bool
withholds_token(const struct member *member, struct span url)
{
    bool has_plain_seed = list_empty(&member->seeds);
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        has_plain_seed |= !node_url_is_secure(peer_text_span(&seed->url));
    }
    return !has_plain_seed && !node_url_is_secure(url);
}

struct action *
member_dial(struct member *member, struct span url, uint64_t timeout_ns)
{
    struct span address = arena_copy(member->actions->arena, url);
    struct action *dial = address.data == NULL ? NULL : actions_add(member->actions, ACTION_DIAL);
    if (dial != NULL) {
        dial->port = PORT_CLUSTER;
        dial->ticket = member->next_ticket++;
        dial->timeout_ns = timeout_ns;
        dial->address = address;
        dial->withholds_token = withholds_token(member, url);
    }
    return dial;
}

void
member_close(struct member *member, struct peer *peer, uint16_t code, struct span reason)
{
    peer_close(peer);
    actions_close(member->actions, peer->conn, code, reason);
}

struct span
member_unique(struct member *member, struct arena *arena)
{
    uint8_t id[32];
    ascii_write_hex(id, prng_next(&member->ids), 16);
    ascii_write_hex(&id[16], prng_next(&member->ids), 16);
    struct span copy = arena_copy(arena, span_from(id, sizeof(id)));
    return copy.data == NULL ? SPAN("00000000000000000000000000000000") : copy;
}

struct wall
member_advertising_time(struct member *member)
{
    /* Whole microseconds: these come through a real server's floating point as they went in. */
    int64_t now_ns = member->now->wall.ns - member->now->wall.ns % (int64_t)US_NS;
    bool later = now_ns > member->advertised_last.ns;
    member->advertised_last.ns = later ? now_ns : member->advertised_last.ns + (int64_t)US_NS;
    return member->advertised_last;
}

void
member_outbid(struct member *member, struct wall forged_at)
{
    bool near = forged_at.ns <= wall_after(member->now->wall, MEMBER_TTL_NS).ns;
    if (near && forged_at.ns > member->advertised_last.ns) {
        member->advertised_last.ns = forged_at.ns - forged_at.ns % (int64_t)US_NS;
    }
}

struct wall
member_clock_of(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL ? member->now->wall : roster_clock(node, *member->now);
}

struct catalog_hearing
member_hearing(const struct member *member, const struct peer *peer, struct span node_id)
{
    return (struct catalog_hearing){
        .at = member->now->mono,
        .clock = member_clock_of(member, node_id),
        .first_hand = peer_is_itself(peer, node_id),
        .instance_id = peer == NULL ? SPAN_NONE : peer_text_span(&peer->instance_id),
    };
}

struct catalog_hearing
member_own_hearing(struct now now)
{
    return (struct catalog_hearing){ .at = now.mono, .clock = now.wall };
}

void
member_tell_reached(struct member *member, const struct roster_node *node)
{
    if (member->events.reached != NULL) {
        member->events.reached(member->events.owner, peer_text_span(&node->url));
    }
}

void
member_send_notice(struct member *member, struct conn_id conn, struct span topic,
    const struct fabric_headers *notice)
{
    buf_reset(&member->out);
    fabric_notice_encode(&member->out, topic, notice, member->now->wall);
    member_send(member, conn);
}

void
member_send_request(struct member *member, struct conn_id conn, enum built_in command,
    struct span args, struct span request_id)
{
    const struct fabric_request request = {
        .headers = { .correlation_id = request_id, .source_cluster = member->config.cluster_id },
        .request_id = request_id,
        .command = dialect_command(member_peer(member, conn)->dialect, command),
        .reply_to = member->config.url,
    };
    struct fabric_request_split split;
    buf_reset(&member->out);
    fabric_request_encode(&member->out, &request, member->now->wall, &split);
    struct span text = member_composed(member);
    if (text.size > 0) {
        const struct span parts[] = { span_part(text, 0, split.head_size), args,
            span_part(text, split.head_size, split.middle_size), SPAN("{}"),
            span_after(text, split.head_size + split.middle_size) };
        actions_send_parts(member->actions, conn, parts, COUNT_OF(parts));
    }
}

/* A member whose id is a seed stays in the roster, so that tools show it as lost. */
void
member_forget_if_idle(struct member *member, struct roster_node *node)
{
    if (node->presence.state == PRESENCE_ABSENT &&
        seeds_find(&member->seeds, peer_text_span(&node->url)) == NULL) {
        roster_forget_if_idle(&member->roster, node, member->now->mono);
    }
}

enum dialect
member_dialect(const struct member *member)
{
    return member->cluster_dialect.dialect;
}

enum dialect
member_dialect_of(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->status.known ? node->status.dialect : member_dialect(member);
}

bool
member_is_bridge(const struct member *member, struct span node_id)
{
    const struct catalog_node *node = catalog_find_node(member->catalog, node_id);
    return node != NULL &&
           text_list_has(&node->descriptor.capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
}

bool
member_was_heard_since(const struct member *member, const struct peer *dialed, struct instant since)
{
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&dialed->url));
    const struct peer *inbound = node == NULL ? NULL : member_peer(member, node->inbound);
    return dialed->heard_at.ns >= since.ns || (inbound != NULL && inbound->heard_at.ns >= since.ns);
}

bool
member_ignores_calls(const struct member *member, const struct roster_node *node)
{
    const struct peer *dialed = member_peer(member, node->dialed);
    /* The checks stop with the last open call, so a later message must end the doubt. */
    return dialed != NULL && dialed->silent_checks >= SILENT_CHECKS_DOUBT &&
           !member_was_heard_since(member, dialed, member->calls_watched_at);
}

bool
member_is_silent(const struct member *member, const struct roster_node *node, struct instant now)
{
    return member_ignores_calls(member, node) ||
           (node->status.extended && roster_status_is_old(node, now));
}
