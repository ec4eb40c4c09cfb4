/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_items.c - topics, queues, services and caches: checking ours, which member_offers.c sends, and applying those of others.
 */
#include "core/member/member_state.h"
#include "core/member/peers/dead_subscriptions.h"
#include "core/member/topics/feeds.h"

enum items_result
member_advertise(struct member *member, enum item_kind kind, struct span members, uint64_t ttl_ns)
{
    struct catalog_item item =
        member_compose_item(member, members, ttl_ns == 0 ? MEMBER_TTL_NS : ttl_ns);
    if (member->out.overflowed) {
        return ITEMS_TOO_LARGE;
    }
    struct json_tape tape;
    struct arena arena;
    struct json_doc doc;
    struct message_fault fault;
    json_tape_init(&tape, member->mem);
    arena_init(&arena, member->mem);
    enum json_result scanned = json_scan(item.json, NULL, 0, &tape, &doc, NULL);
    enum message_result read =
        scanned == JSON_OK ? item_decode(&doc, kind, &arena, &item, &fault) : MESSAGE_NOT_JSON;
    enum items_result result = ITEMS_INVALID;
    if (read == MESSAGE_OK) {
        result = member_offer_item(member, &item, members, ttl_ns);
    } else if (read == MESSAGE_TOO_LARGE) {
        result = ITEMS_TOO_LARGE;
    } else if (read == MESSAGE_NO_MEMORY || scanned == JSON_NO_MEMORY) {
        result = ITEMS_FULL;
    }
    arena_destroy(&arena);
    json_tape_destroy(&tape);
    return result;
}

bool
member_is_listed(const struct member *member)
{
    return member->is_listed;
}

struct items *
member_items(struct member *member)
{
    return member->items;
}

/* What others tell. */

static void
reject(struct member *member, enum prune_reason reason, const struct peer *peer,
    const struct catalog_item *item)
{
    member->stats.rejects[reason]++;
    LOG_DEBUG(member->log, "advertisement.rejected", LOG_SPAN("item", item->key.name),
        LOG_TEXT("kind", item_kind_key(item->key.kind)),
        LOG_TEXT("reason", prune_reason_name(reason)), LOG_SPAN("node", item->key.node_id),
        LOG_SPAN("cluster", item->cluster_id), LOG_SPAN("peer", peer_text_span(&peer->url)));
}

/*
 * That an item of ours is gone may be the echo of what we said before we advertised it again, or a word about another
 * node's subscription of the same id. Whoever believed it has to hear that it is there.
 */
static void
hear_own_removal(struct member *member, const struct item_key *key)
{
    struct item_key own = *key;
    own.node_id = member->config.url;
    const struct item *item = items_find(member->items, &own);
    if (item != NULL) {
        member_correct_removal(member, item->context);
    }
}

/*
 * A server's listings and relayed gossip can arrive after its removal, even if we have not had the item yet. It advertises by
 * its clock, so `sent_at` is later than whatever it removes. Nodes and bridges do not promise that.
 */
static void
remember_removal(struct member *member, const struct delta *delta, const struct item_key *key)
{
    const struct item *item = items_find(member->items, key);
    if (item != NULL) {
        items_add_tombstone(member->items, key, item->is.advertised_at);
    } else if (delta->has_sent_at && delta->sent_at.ns > 0 &&
               !member_runs_exactly(member, key->node_id)) {
        items_add_tombstone(member->items, key, (struct wall){ delta->sent_at.ns - 1 });
    }
}

bool
member_apply_item_removals(
    struct member *member, const struct peer *peer, const struct delta *delta)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->item_removal_count; i++) {
        const struct item_key *key = &delta->item_removals[i];
        if (key->kind == ITEM_TOPIC || span_equal(key->node_id, member->config.url)) {
            hear_own_removal(member, key);
        }
        const struct item *item = items_find(member->items, key);
        bool itself = peer_is_itself(peer, key->node_id);
        if (itself) {
            remember_removal(member, delta, key);
        }
        if (item == NULL || span_equal(key->node_id, member->config.url) ||
            (!itself && member_peer_of(member, key->node_id) != NULL)) {
            /* A connected node says so itself. */
            continue;
        }
        if (!itself && !member_speaks_for(member, peer, item->is.cluster_id)) {
            reject(member, PRUNE_ISOLATION, peer, &item->is);
            continue;
        }
        changed |= items_remove(member->items, key) == ITEMS_OK;
    }
    return changed;
}

/* Whether it is a bridge's subscription with MEMBER_EXPORTS_TTL_NS. */
static bool
outlives_bridge(const struct catalog_item *item)
{
    return item->key.kind == ITEM_TOPIC && item->ttl_ns == MEMBER_EXPORTS_TTL_NS &&
           span_starts_with(item->key.name, SPAN(FEED_ID_PREFIX));
}

/* One of ours that comes from outside: an echo, a record or subscription that we no longer offer, or a lie to be mended. */
static void
hear_own_item(struct member *member, const struct peer *peer, const struct catalog_item *item)
{
    const struct item *own = items_find(member->items, &item->key);
    if (own == NULL && item->key.kind == ITEM_SERVICE &&
        item->advertised_at.ns <= member->advertised_last.ns + MEMBER_ECHO_ROUNDING_NS) {
        member_note_leftover_item(member, peer, item);
    } else if (own == NULL && outlives_bridge(item)) {
        member_remove_leftover_item(member, &item->key);
    }
    if (item->key.kind == ITEM_TOPIC && member->events.former_subscription != NULL &&
        item->advertised_at.ns < member->started_wall.ns - MEMBER_ECHO_ROUNDING_NS) {
        member->events.former_subscription(member->events.owner, item);
    }
    struct wall told = own == NULL ? member->advertised_last : own->is.advertised_at;
    if (item->advertised_at.ns <= told.ns + MEMBER_ECHO_ROUNDING_NS) {
        return;
    }
    member_count_contradiction(member);
    if (own != NULL) {
        member_outbid(member, item->advertised_at);
        member_refresh_now(member, own->context);
    }
}

static bool
apply_item(struct member *member, const struct peer *peer, const struct catalog_item *item)
{
    const struct node_key node = { .cluster_id = item->cluster_id, .node_id = item->key.node_id };
    if (!member_belongs_here(member, peer, &node)) {
        reject(member, PRUNE_ISOLATION, peer, item);
        return false;
    }
    if (node.node_id.size == 0) {
        reject(member, PRUNE_INVALID, peer, item);
        return false;
    }
    if (member->events.admits_item != NULL &&
        !member->events.admits_item(member->events.owner, item)) {
        reject(member, PRUNE_POLICY_REJECTED, peer, item);
        return false;
    }
    const struct catalog_hearing hearing = member_hearing(member, peer, node.node_id);
    if (member_said_goodbye(member, node.node_id) || dead_subscriptions_include(member, item) ||
        member_check_doubts_items(member, node.node_id) ||
        catalog_is_dead(member->catalog, node.node_id, item->advertised_at, &hearing)) {
        return false;
    }
    /* Only servers need the long life. Here, a bridge that is gone would count as a sibling or subscriber for that time. */
    struct catalog_item limited = *item;
    limited.ttl_ns = outlives_bridge(item) ? MEMBER_TTL_NS : item->ttl_ns;
    switch (items_put(member->items, &limited, &hearing)) {
    case ITEMS_OK:
        return true;
    case ITEMS_EXPIRED:
        if (!outlives_bridge(item)) {
            reject(member, PRUNE_TTL_EXPIRED, peer, item);
        }
        break;
    case ITEMS_FULL:
        reject(member, PRUNE_LIMIT_EXCEEDED, peer, item);
        break;
    case ITEMS_STALE:
    case ITEMS_UNKNOWN:
    case ITEMS_INVALID:
    case ITEMS_TOO_LARGE:
        break;
    }
    return false;
}

void
member_learn_item(struct member *member, struct span source, const struct catalog_item *item)
{
    const struct peer *peer = member_peer_of(member, source);
    if (peer != NULL && span_equal(item->key.node_id, member->config.url)) {
        hear_own_item(member, peer, item);
    } else if (peer != NULL && span_equal(item->key.node_id, source)) {
        (void)apply_item(member, peer, item);
    }
}

bool
member_apply_items(struct member *member, const struct peer *peer, const struct delta *delta,
    struct member_news *news)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->item_count; i++) {
        const struct catalog_item *item = &delta->items[i];
        if (span_equal(item->key.node_id, member->config.url)) {
            hear_own_item(member, peer, item);
        } else if (apply_item(member, peer, item)) {
            changed = true;
            if (news != NULL) {
                news->items[news->item_count++] = *item;
            }
        }
    }
    return changed;
}
