/* SPDX-License-Identifier: Apache-2.0 */
/* dead_subscriptions.c - see dead_subscriptions.h. */
#include "core/member/peers/dead_subscriptions.h"

#include "core/member/topics/feeds.h"

#define ULID_SIZE      26u
#define ULID_TIME_SIZE 10u

/* The instance_id of an MPREG server is a ULID, which begins with the time of its start. 0: the id is no ULID. */
static uint64_t
read_start_ms(struct span instance_id)
{
    const struct span digits = SPAN("0123456789ABCDEFGHJKMNPQRSTVWXYZ");
    uint64_t start_ms = 0;
    for (size_t i = 0; instance_id.size == ULID_SIZE && i < ULID_SIZE; i++) {
        size_t digit = span_find(digits, instance_id.data[i]);
        if (digit == digits.size) {
            return 0;
        }
        start_ms = i < ULID_TIME_SIZE ? start_ms * digits.size + digit : start_ms;
    }
    return start_ms;
}

static bool
is_of_client(const struct item_key *key)
{
    return key->kind == ITEM_TOPIC && !span_starts_with(key->name, SPAN(FEED_ID_PREFIX));
}

/* Both times are by the server's clock. A clock that was set back before the start shows nothing. */
static bool
predates_process(
    const struct member *member, const struct peer *peer, const struct catalog_item *item)
{
    const struct wall epoch = { 0 };
    uint64_t start_ms = read_start_ms(peer_text_span(&peer->instance_id));
    return wall_between(epoch, item->advertised_at) / MS_NS < start_ms &&
           start_ms <= wall_between(epoch, member_clock_of(member, item->key.node_id)) / MS_NS;
}

bool
dead_subscriptions_include(const struct member *member, const struct catalog_item *item)
{
    const struct peer *peer =
        is_of_client(&item->key) ? member_peer_of(member, item->key.node_id) : NULL;
    return peer != NULL && predates_process(member, peer, item);
}

void
dead_subscriptions_remove(struct member *member, const struct peer *peer, bool has_restarted)
{
    const struct span url = peer_text_span(&peer->url);
    const struct item *next = items_next_of_node(member->items, url, NULL);
    while (next != NULL) {
        const struct catalog_item item = next->is;
        next = items_next_of_node(member->items, url, next);
        if (is_of_client(&item.key) && (has_restarted || predates_process(member, peer, &item))) {
            (void)items_remove(member->items, &item.key);
        }
    }
}

uint64_t
server_uptime_ns(const struct member *member, const struct peer *peer)
{
    uint64_t start_ms = read_start_ms(peer_text_span(&peer->instance_id));
    uint64_t now_ms =
        wall_between((struct wall){ 0 }, member_clock_of(member, peer_text_span(&peer->url))) /
        MS_NS;
    return start_ms == 0 || start_ms > now_ms ? 0 : (now_ms - start_ms) * MS_NS;
}
