/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_addresses.c - where a member may be reached: its id, the endpoints of its descriptor, and the seeds that may lead to it.
 *
 * The id comes first, since a server lists the front ends of its clients as endpoints too. Those may need TLS that we lack, or
 * lead to any server. A wildcard id comes last, behind the hosts for which it may stand.
 */
#include "core/member/member_state.h"
#include "core/wire/node_url.h"

struct candidates {
    struct address_candidate items[2 * ADDRESSES_MAX];
    size_t count;
};

static void
add(struct candidates *candidates, struct span url, bool is_shared)
{
    if (candidates->count < COUNT_OF(candidates->items)) {
        candidates->items[candidates->count++] = (struct address_candidate){ url, is_shared };
    }
}

/* The wildcard id, with the host at the other end of `peer`. */
static void
add_on_host_of(
    struct member *member, struct candidates *candidates, struct span id, const struct peer *peer)
{
    const struct node_url parts = node_url_split(id);
    if (peer != NULL) {
        add(candidates,
            ARENA_JOIN(member->actions->arena, parts.scheme,
                node_url_split(peer_text_span(&peer->address)).host, parts.rest),
            false);
    }
}

/* Servers dial a wildcard id on their own host. So a server that has no other address shares the host of the others. */
static const struct peer *
first_dialed_server(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (node->status.is_server && node->dialed.v != 0) {
            return member_peer(member, node->dialed);
        }
    }
    return NULL;
}

/* A member with TLS never falls back from wss:// to ws://. */
static void
drop_plain(struct candidates *candidates)
{
    size_t kept = 0;
    for (size_t i = 0; i < candidates->count; i++) {
        if (node_url_is_secure(candidates->items[i].url)) {
            candidates->items[kept++] = candidates->items[i];
        }
    }
    candidates->count = kept > 0 ? kept : candidates->count;
}

static void
add_own(struct member *member, struct candidates *candidates, const struct roster_node *node,
    const struct text_list *endpoints)
{
    const struct span id = peer_text_span(&node->url);
    if (!node_url_is_wildcard(id)) {
        add(candidates, id, false);
    }
    for (uint32_t i = 0; i < endpoints->count; i++) {
        if (!node_url_is_wildcard(endpoints->items[i])) {
            add(candidates, endpoints->items[i], false);
        }
    }
    if (node_url_is_wildcard(id)) {
        add_on_host_of(member, candidates, id, member_peer(member, node->inbound));
        add_on_host_of(member, candidates, id, first_dialed_server(member));
        add(candidates, id, false);
    }
    if (member->config.dials_tls) {
        drop_plain(candidates);
    }
}

/* A seed is dialed as the configuration says, with or without TLS. */
static void
add_seeds(
    const struct member *member, struct candidates *candidates, const struct roster_node *node)
{
    const struct span id = peer_text_span(&node->url);
    bool may_be_server =
        node->status.known ? node->status.is_server : !member_is_bridge(member, id);
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        bool is_id = span_equal(peer_text_span(&seed->url), id);
        if (is_id || span_equal(peer_text_span(&seed->member_id), id) ||
            (may_be_server && seed_is_front_end(seed))) {
            add(candidates, peer_text_span(&seed->url), !is_id);
        }
    }
}

/* The addresses of its last descriptor or STATUS, or of our previous process. One place stays free for the address in use. */
static void
add_known(struct candidates *candidates, const struct roster_node *node)
{
    for (uint32_t i = 0; i < node->addresses.count && i + 1 < ADDRESSES_MAX; i++) {
        add(candidates, peer_text_span(&node->addresses.items[i].url),
            node->addresses.items[i].is_shared);
    }
}

void
member_note_advertised_urls(
    struct member *member, struct roster_node *node, const struct text_list *urls)
{
    struct span usable[NODE_ENDPOINT_URLS_MAX];
    struct text_list endpoints = { .items = usable, .count = 0 };
    for (uint32_t i = 0; i < urls->count && endpoints.count < COUNT_OF(usable); i++) {
        if (node_url_is_secure(urls->items[i]) ||
            span_equal(node_url_split(urls->items[i]).scheme, SPAN("ws://"))) {
            usable[endpoints.count++] = urls->items[i];
        }
    }
    struct candidates candidates = { .count = 0 };
    add_own(member, &candidates, node, &endpoints);
    const bool has_tls = candidates.count > 0 && node_url_is_secure(candidates.items[0].url);
    add_known(&candidates, node);
    if (has_tls && member->config.dials_tls) {
        drop_plain(&candidates);
    }
    addresses_set(&node->addresses, candidates.items, candidates.count);
}

void
member_update_addresses(struct member *member, struct roster_node *node, struct span reached_at)
{
    const struct span id = peer_text_span(&node->url);
    const struct catalog_node *listed = catalog_find_node(member->catalog, id);
    const struct peer *dialed = member_peer(member, node->dialed);
    const struct span in_use =
        reached_at.size > 0 || dialed == NULL ? reached_at : peer_text_span(&dialed->address);
    struct candidates candidates = { .count = 0 };
    const bool is_described = listed != NULL && listed->described;
    if (is_described) {
        add_own(member, &candidates, node, &listed->descriptor.endpoint_urls);
    } else {
        add_known(&candidates, node);
    }
    add(&candidates, in_use, !span_equal(in_use, id) && seeds_find(&member->seeds, in_use) != NULL);
    if (!is_described && node_url_is_secure(in_use)) {
        drop_plain(&candidates);
    }
    add_seeds(member, &candidates, node);
    addresses_set(&node->addresses, candidates.items, candidates.count);
}
