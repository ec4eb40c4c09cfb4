/* SPDX-License-Identifier: Apache-2.0 */
/* siblings.c - see siblings.h. */
#include "bridge/siblings/siblings.h"

#include "bridge/state/bridge_state.h"

/* ---- The table ---- */

void
siblings_init(struct bridge *bridge)
{
    list_init(&bridge->siblings.table);
    bridge->siblings.due = INSTANT_NEVER;
}

static void
free_claim(struct bridge *bridge, struct sibling_claim *claim)
{
    mem_give(&bridge->mem, claim, sizeof(*claim) + claim->subject.size);
}

static void
free_sibling(struct bridge *bridge, struct sibling *sibling)
{
    for (enum claim_kind kind = 0; kind < CLAIM_KIND_COUNT; kind++) {
        size_t cursor = 0;
        struct sibling_claim *claim;
        while ((claim = map_next(&sibling->claims[kind], &cursor)) != NULL) {
            free_claim(bridge, claim);
        }
        map_destroy(&sibling->claims[kind]);
    }
    list_remove(&sibling->in_table);
    mem_give(&bridge->mem, sibling, sizeof(*sibling) + sibling->url.size);
}

void
siblings_destroy(struct bridge *bridge)
{
    LIST_EACH (struct sibling, sibling, &bridge->siblings.table, in_table) {
        free_sibling(bridge, sibling);
    }
}

static struct sibling *
find_sibling(const struct bridge *bridge, struct span url)
{
    LIST_EACH (struct sibling, sibling, &bridge->siblings.table, in_table) {
        if (span_equal(sibling->url, url)) {
            return sibling;
        }
    }
    return NULL;
}

/* A new sibling is DOWN until siblings_poll(). NULL: no memory; the next refresh of its descriptor or claim tries again. */
static struct sibling *
ensure_sibling(struct bridge *bridge, struct span url)
{
    struct list *before = &bridge->siblings.table;
    LIST_EACH (struct sibling, other, &bridge->siblings.table, in_table) {
        int order = span_compare(other->url, url);
        if (order == 0) {
            return other;
        }
        if (order > 0) {
            before = &other->in_table;
            break;
        }
    }
    struct sibling *sibling = mem_take(&bridge->mem, sizeof(*sibling) + url.size);
    if (sibling == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(sibling + 1, url.size);
    sibling->url = pack_text(&packer, url);
    liveness_init(&sibling->liveness);
    for (enum claim_kind kind = 0; kind < CLAIM_KIND_COUNT; kind++) {
        map_init_by_text(
            &sibling->claims[kind], &bridge->mem, offsetof(struct sibling_claim, subject));
    }
    list_push(before, &sibling->in_table);
    return sibling;
}

void
siblings_note_bridge(struct bridge *bridge, struct span url)
{
    (void)ensure_sibling(bridge, url);
}

/* ---- Claims ---- */

static struct sibling_claim *
find_claim(const struct bridge *bridge, const struct sibling *sibling, enum claim_kind kind,
    struct span subject)
{
    return map_find(&sibling->claims[kind], hash_bytes(&bridge->hash_key, subject), &subject);
}

enum change_kind
siblings_note_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    const struct member_config *own = &bridge->config.member;
    struct span url = item->is.key.node_id;
    struct sibling_claim fresh;
    if (!claims_read_id(item, &fresh) || span_equal(url, own->url)) {
        return CHANGE_NONE;
    }
    /* Bridges of other clusters can be direct peers. */
    bool exists = change != ITEM_GOES && span_equal(item->is.cluster_id, own->cluster_id);
    struct sibling *sibling = exists ? ensure_sibling(bridge, url) : find_sibling(bridge, url);
    if (sibling == NULL) {
        return CHANGE_NONE;
    }
    struct map *claims = &sibling->claims[fresh.kind];
    uint64_t hash = hash_bytes(&bridge->hash_key, fresh.subject);
    struct sibling_claim *claim = map_find(claims, hash, &fresh.subject);
    if (claim != NULL && exists && change == ITEM_REFRESHED) {
        return CHANGE_NONE;
    }
    exists = exists && claims_read_tags(bridge, item, &fresh);
    if (exists && claim == NULL) {
        claim = map_insert_new(claims, hash, sizeof(*claim), fresh.subject);
    }
    if (claim == NULL) {
        return CHANGE_NONE;
    }
    if (exists) {
        fresh.subject = claim->subject;
        *claim = fresh;
    } else {
        free_claim(bridge, map_remove(claims, hash, &fresh.subject));
    }
    return claims_change_of(fresh.kind);
}

const struct sibling_claim *
siblings_claim_in_force(const struct bridge *bridge, const struct sibling *sibling,
    enum claim_kind kind, struct span subject)
{
    const struct sibling_claim *claim =
        liveness_keeps_work(&sibling->liveness) ? find_claim(bridge, sibling, kind, subject) : NULL;
    /* A server relays the claims of a sibling that we have yet to dial. */
    return claim != NULL && (sibling->instance == 0 || claim->instance == sibling->instance) ? claim
                                                                                             : NULL;
}

bool
siblings_have_claim(const struct bridge *bridge, enum claim_kind kind, struct span subject)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        if (find_claim(bridge, sibling, kind, subject) != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- States ---- */

/* Returns whether its state or its process has changed. */
static bool
update_sibling(struct bridge *bridge, struct sibling *sibling, bool knows_cluster)
{
    const struct member_contact contact = member_contact_of(bridge->member, sibling->url);
    enum sibling_state state_before = sibling->liveness.state;
    uint64_t instance_before = sibling->instance;
    liveness_update(&sibling->liveness, &contact, bridge->now.mono);
    if (contact.is_connected) {
        sibling->instance = claims_hash_instance(bridge, contact.instance_id);
    }
    if (sibling->instance != instance_before && knows_cluster) {
        sibling->instance_since = bridge->now.mono;
    }
    if (sibling->liveness.state != state_before) {
        LOG_INFO(bridge->log, "sibling.state", LOG_SPAN("sibling", sibling->url),
            LOG_TEXT("state", sibling_state_name(sibling->liveness.state)));
    }
    return sibling->liveness.state != state_before || sibling->instance != instance_before;
}

static bool
has_left(const struct bridge *bridge, const struct sibling *sibling)
{
    size_t claim_count = 0;
    for (enum claim_kind kind = 0; kind < CLAIM_KIND_COUNT; kind++) {
        claim_count += sibling->claims[kind].count;
    }
    return sibling->liveness.state == SIBLING_DOWN && claim_count == 0 &&
           !member_is_bridge(bridge->member, sibling->url);
}

struct sibling *
siblings_poll(struct bridge *bridge, struct sibling *after, bool knows_cluster)
{
    struct siblings *siblings = &bridge->siblings;
    for (struct list *at = after == NULL ? siblings->table.next : after->in_table.next;
         at != &siblings->table; at = at->next) {
        struct sibling *sibling = CONTAINER_OF(at, struct sibling, in_table);
        if (update_sibling(bridge, sibling, knows_cluster)) {
            return sibling;
        }
    }
    siblings->due = INSTANT_NEVER;
    LIST_EACH (struct sibling, sibling, &siblings->table, in_table) {
        siblings->due = instant_earlier(siblings->due, sibling->liveness.due);
        if (has_left(bridge, sibling)) {
            free_sibling(bridge, sibling);
        }
    }
    return NULL;
}

enum sibling_state
siblings_state_of(const struct bridge *bridge, struct span url)
{
    const struct sibling *sibling = find_sibling(bridge, url);
    return sibling == NULL ? SIBLING_DOWN : sibling->liveness.state;
}

bool
siblings_any_in_state(const struct bridge *bridge, enum sibling_state state)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        if (sibling->liveness.state == state) {
            return true;
        }
    }
    return false;
}
