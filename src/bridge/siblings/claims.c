/* SPDX-License-Identifier: Apache-2.0 */
/* claims.c - see claims.h. */
#include "bridge/siblings/claims.h"

#include "bridge/state/bridge_state.h"

static const char kind_ids[CLAIM_KIND_COUNT][16] = {
    [CLAIM_CARRIER] = "carrier/",
    [CLAIM_SERVICES] = "services/",
    [CLAIM_ORIGIN] = "origin/",
};

static const struct {
    enum claim_flag flag;
    char tag[32];
} flag_tags[] = {
    { CLAIM_ABLE, ADVERTISEMENT_TAG_RESERVED "able" },
    { CLAIM_DEGRADED, ADVERTISEMENT_TAG_RESERVED "degraded" },
    { CLAIM_CARRIES, ADVERTISEMENT_TAG_RESERVED "carries" },
    { CLAIM_STREAMS, ADVERTISEMENT_TAG_RESERVED "streams" },
    { CLAIM_INDIRECT, ADVERTISEMENT_TAG_RESERVED "indirect" },
    { CLAIM_PINS, ADVERTISEMENT_TAG_RESERVED "pins" },
};

uint64_t
claims_hash_instance(const struct bridge *bridge, struct span instance_id)
{
    return hash_bytes(&bridge->hash_key, instance_id) | 1;
}

bool
claims_read_id(const struct item *item, struct sibling_claim *claim)
{
    struct span rest;
    if (item->is.key.kind != ITEM_TOPIC || !subscribers_is_of_bridge(item, &rest)) {
        return false;
    }
    for (enum claim_kind kind = 0; kind < CLAIM_KIND_COUNT; kind++) {
        const struct span id = span_from_text(kind_ids[kind]);
        if (span_starts_with(rest, id) && rest.size > id.size) {
            *claim = (struct sibling_claim){ .kind = kind, .subject = span_after(rest, id.size) };
            return true;
        }
    }
    return false;
}

bool
claims_read_tags(struct bridge *bridge, const struct item *item, struct sibling_claim *claim)
{
    struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
    struct text_list tags;
    if (!item_read_list(&item->is, "tags", &scratch, &tags) || tags.count == 0) {
        return false;
    }
    for (size_t i = 0; i < COUNT_OF(flag_tags); i++) {
        if (text_list_has(&tags, span_from_text(flag_tags[i].tag))) {
            claim->flags |= flag_tags[i].flag;
        }
    }
    for (uint32_t i = 0; i < tags.count; i++) {
        if (!span_starts_with(tags.items[i], SPAN(ADVERTISEMENT_TAG_RESERVED))) {
            claim->instance = claims_hash_instance(bridge, tags.items[i]);
        }
    }
    return true;
}

/* .name is empty without memory. */
static struct item_key
key_of(struct bridge *bridge, enum claim_kind kind, struct span subject)
{
    const struct span url = bridge->config.member.url;
    return (struct item_key){
        .kind = ITEM_TOPIC,
        .node_id = url,
        .name = ARENA_JOIN(&bridge->arena, SPAN(FEED_ID_PREFIX), url, SPAN("/"),
            span_from_text(kind_ids[kind]), subject),
    };
}

bool
claims_advertise(struct bridge *bridge, enum claim_kind kind, struct span subject, uint32_t flags)
{
    const struct member_config *own = &bridge->config.member;
    const struct item_key key = key_of(bridge, kind, subject);
    if (key.name.size == 0) {
        return false;
    }
    const struct item *item = items_find(member_items(bridge->member), &key);
    struct sibling_claim known = { .flags = 0 };
    if (item != NULL && claims_read_tags(bridge, item, &known) && known.flags == flags) {
        return true;
    }
    struct span tags[1 + COUNT_OF(flag_tags)] = { own->instance_id };
    uint32_t count = 1;
    for (size_t i = 0; i < COUNT_OF(flag_tags); i++) {
        if ((flags & flag_tags[i].flag) != 0) {
            tags[count++] = span_from_text(flag_tags[i].tag);
        }
    }
    buf_reset(&bridge->out);
    subscribers_write_item(&bridge->out, key.name, &(struct text_list){ .count = 0 },
        &(struct text_list){ tags, count });
    struct span members = bridge_composed(bridge);
    return members.size > 0 && member_advertise(bridge->member, ITEM_TOPIC, members, 0) == ITEMS_OK;
}

bool
claims_withdraw(struct bridge *bridge, enum claim_kind kind, struct span subject)
{
    const struct item_key key = key_of(bridge, kind, subject);
    if (key.name.size > 0) {
        (void)member_unadvertise(bridge->member, &key);
    }
    return key.name.size > 0;
}

void
claims_withdraw_others(struct bridge *bridge, enum claim_kind kind, const struct map *kept)
{
    const struct items *items = member_items(bridge->member);
    struct span url = bridge->config.member.url;
    const struct item *next = items_next_of_node(items, url, NULL);
    while (next != NULL) {
        const struct item *item = next;
        struct sibling_claim claim;
        next = items_next_of_node(items, url, item);
        if (claims_read_id(item, &claim) && claim.kind == kind &&
            map_find(kept, hash_bytes(&bridge->hash_key, claim.subject), &claim.subject) == NULL) {
            const struct item_key key = { .kind = ITEM_TOPIC, .name = item->is.key.name };
            (void)member_unadvertise(bridge->member, &key);
        }
    }
}

enum change_kind
claims_change_of(enum claim_kind kind)
{
    switch (kind) {
    case CLAIM_CARRIER:
    case CLAIM_ORIGIN:
        break;
    case CLAIM_SERVICES:
        return CHANGE_SERVICE_CLAIM;
    }
    return CHANGE_TOPIC_CLAIM;
}
