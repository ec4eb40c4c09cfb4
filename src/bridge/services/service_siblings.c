/* SPDX-License-Identifier: Apache-2.0 */
/* service_siblings.c - see service_siblings.h. */
#include "bridge/services/service_siblings.h"

#include "bridge/services/service_link.h"
#include "bridge/topics/interest.h"

/* The id of a claim is "mpreg-bridge:URL/services/FEDERATION". */
#define CLAIM_ID "services/"

#define RECHECK_NS (500 * MS_NS)

/* A federation of which this bridge has a current table. */
struct current {
    struct span federation;
};

bool
service_table_is_current(const struct session *session)
{
    return session->services.heard.size > 0 &&
           session->services.heard_until.ns == INSTANT_NEVER.ns &&
           session->reachability.state == REACHABILITY_WORKING;
}

static struct span
next_sibling(const struct bridge *bridge, struct span after)
{
    return member_next_bridge(bridge->member, after, MEMBER_BRIDGES_ANSWERING);
}

/* NULL: the bridge at `url` has no such claim. */
static const struct item *
find_claim(struct bridge *bridge, struct span url, struct span federation)
{
    const struct item_key key = {
        .kind = ITEM_TOPIC,
        .node_id = url,
        .name =
            ARENA_JOIN(&bridge->arena, SPAN(FEED_ID_PREFIX), url, SPAN("/" CLAIM_ID), federation),
    };
    return items_find(member_items(bridge->member), &key);
}

/* The federation of a claim. Empty: the item is no claim. */
static struct span
federation_of(const struct item *item)
{
    struct span what;
    bool is_claim = item->is.key.kind == ITEM_TOPIC && subscribers_is_of_bridge(item, &what) &&
                    span_starts_with(what, SPAN(CLAIM_ID));
    return is_claim ? span_after(what, SPAN(CLAIM_ID).size) : SPAN_NONE;
}

bool
service_siblings_is_claim(const struct item *item)
{
    return federation_of(item).size > 0;
}

/* A claim outlives the process that made it. */
static bool
is_of_instance(struct bridge *bridge, const struct item *claim, struct span instance_id)
{
    struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
    struct text_list tags;
    return claim != NULL && item_read_list(&claim->is, "tags", &scratch, &tags) &&
           text_list_has(&tags, instance_id);
}

bool
service_siblings_cover(struct bridge *bridge, const struct session *session)
{
    if (bridge->stop.phase == STOP_NONE && !rib_session_is_unreachable(bridge->rib, session->id)) {
        return false;
    }
    struct span federation = link_federation(session->link);
    for (struct span url = SPAN_NONE; (url = next_sibling(bridge, url)).size > 0;) {
        if (is_of_instance(bridge, find_claim(bridge, url, federation),
                member_instance_of(bridge->member, url))) {
            return true;
        }
    }
    return false;
}

struct instant
service_siblings_deadline(const struct bridge *bridge, const struct session *session)
{
    bool depends_on_siblings =
        session->services.heard.size > 0 &&
        (!service_table_is_current(session) || bridge->stop.phase != STOP_NONE) &&
        next_sibling(bridge, SPAN_NONE).size > 0;
    return depends_on_siblings ? instant_after(bridge->now.mono, RECHECK_NS) : INSTANT_NEVER;
}

/* Add the federation to `currents`, and advertise its claim unless the cluster has it. false: no memory. */
static bool
advertise_claim(struct bridge *bridge, struct map *currents, struct span federation)
{
    const struct member_config *own = &bridge->config.member;
    uint64_t hash = hash_bytes(&bridge->hash_key, federation);
    if (map_find(currents, hash, &federation) != NULL) {
        return true;
    }
    struct current *current = arena_take(&bridge->arena, sizeof(*current));
    if (current == NULL) {
        return false;
    }
    current->federation = federation;
    struct span tag = own->instance_id;
    uint64_t digest = 0;
    return map_insert(currents, hash, current) &&
           (is_of_instance(bridge, find_claim(bridge, own->url, federation), tag) ||
               interest_advertise(bridge, interest_own_id(bridge, SPAN(CLAIM_ID), federation),
                   &(struct text_list){ .count = 0 }, &(struct text_list){ &tag, 1 }, &digest));
}

static void
withdraw_other_claims(struct bridge *bridge, const struct map *currents)
{
    struct span url = bridge->config.member.url;
    const struct item *next = items_next_of_node(member_items(bridge->member), url, NULL);
    while (next != NULL) {
        const struct item *item = next;
        struct span federation = federation_of(item);
        next = items_next_of_node(member_items(bridge->member), url, item);
        if (federation.size > 0 &&
            map_find(currents, hash_bytes(&bridge->hash_key, federation), &federation) == NULL) {
            const struct item_key key = { .kind = ITEM_TOPIC, .name = item->is.key.name };
            (void)member_unadvertise(bridge->member, &key);
        }
    }
}

/* A bridge whose rules import none of the records cannot stand in for one that imports them. */
static bool
can_cover(const struct bridge *bridge, const struct session *session)
{
    const struct service_side *side = &session->services.sides[POLICY_IMPORT];
    return service_table_is_current(session) && bridge->stop.phase == STOP_NONE &&
           service_rules(bridge, session->id) != NULL &&
           (side->entries == NULL || side->counts[SERVICE_PASSED] > 0);
}

bool
service_siblings_advertise(struct bridge *bridge, bool is_imported)
{
    struct map currents;
    bool is_complete = true;
    map_init_by_text(&currents, &bridge->mem, offsetof(struct current, federation));
    BRIDGE_EACH_SESSION (bridge, session) {
        if (is_imported && can_cover(bridge, session)) {
            is_complete =
                advertise_claim(bridge, &currents, link_federation(session->link)) && is_complete;
        }
    }
    if (is_complete) {
        withdraw_other_claims(bridge, &currents);
    }
    map_destroy(&currents);
    return is_complete;
}
