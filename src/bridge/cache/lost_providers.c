/* SPDX-License-Identifier: Apache-2.0 */
/* lost_providers.c - see lost_providers.h. */
#include "bridge/cache/lost_providers.h"

#include "bridge/state/bridge_state.h"
#include "core/member/member_contact.h"

#define REVIEW_PAUSE_NS SEC_NS

/* A member that stops may withdraw its functions a moment before it says so. */
#define STOP_NOTICE_NS (500 * MS_NS)

/* The time that a member gets to advertise its functions after its return. */
#define RETURN_NS (15 * SEC_NS)

struct lost_provider {
    struct list in_all;
    struct rib_service *stand_in;
    struct instant lost_at;
    enum link_loss cause;
    struct instant
        removed_at; /* if the member runs until then, it has removed the function; INSTANT_NEVER: it does not run */
    struct span node_id; /* follows the struct */
};

static void
free_provider(struct bridge *bridge, struct lost_provider *lost)
{
    list_remove(&lost->in_all);
    mem_give(&bridge->mem, lost, sizeof(*lost) + lost->node_id.size);
}

void
lost_providers_init(struct bridge *bridge)
{
    list_init(&bridge->cache.lost_providers);
    bridge->cache.providers_due = INSTANT_NEVER;
}

void
lost_providers_destroy(struct bridge *bridge)
{
    LIST_EACH (struct lost_provider, lost, &bridge->cache.lost_providers, in_all) {
        free_provider(bridge, lost);
    }
}

void
lost_providers_wake(struct bridge *bridge)
{
    bridge->cache.providers_due = bridge->now.mono;
}

void
lost_providers_add(
    struct bridge *bridge, const struct function_endpoint *endpoint, enum prune_reason reason)
{
    struct rib_service *stand_in = rib_add_stand_in(bridge->rib, endpoint);
    if (stand_in == NULL) {
        return;
    }
    const struct span node_id = endpoint->key.node_id;
    struct lost_provider *lost = mem_take(&bridge->mem, sizeof(*lost) + node_id.size);
    if (lost == NULL) {
        rib_remove_stand_in(bridge->rib, stand_in);
        return;
    }
    struct packer packer = pack_into(lost + 1, node_id.size);
    *lost = (struct lost_provider){
        .stand_in = stand_in,
        .lost_at = bridge->now.mono,
        .cause = rib_cause_of(reason),
        .removed_at = reason == PRUNE_WITHDRAWN ? instant_after(bridge->now.mono, STOP_NOTICE_NS)
                                                : INSTANT_NEVER,
        .node_id = pack_text(&packer, node_id),
    };
    list_push(&bridge->cache.lost_providers, &lost->in_all);
    lost_providers_wake(bridge);
}

static bool
is_running(const struct bridge *bridge, struct span node_id)
{
    const struct member_contact contact = member_contact_of(bridge->member, node_id);
    return contact.is_connected && !contact.is_stopping &&
           member_is_answering(bridge->member, node_id);
}

void
lost_providers_step(struct bridge *bridge)
{
    const struct instant now = bridge->now.mono;
    struct instant *due = &bridge->cache.providers_due;
    if (!instant_reached(*due, now)) {
        return;
    }
    *due = INSTANT_NEVER;
    LIST_EACH (struct lost_provider, lost, &bridge->cache.lost_providers, in_all) {
        lost->removed_at = is_running(bridge, lost->node_id)
                               ? instant_earlier(lost->removed_at, instant_after(now, RETURN_NS))
                               : INSTANT_NEVER;
        if (instant_reached(lost->removed_at, now) ||
            instant_between(lost->lost_at, now) >=
                rib_stand_in_lifetime_ns(bridge->rib, lost->stand_in)) {
            rib_set_loss(bridge->rib, (struct rib_loss){ .cause = lost->cause });
            rib_remove_stand_in(bridge->rib, lost->stand_in);
            rib_set_loss(bridge->rib, (struct rib_loss){ .age_ms = 0 });
            free_provider(bridge, lost);
        } else {
            *due = instant_earlier(
                *due, instant_earlier(lost->removed_at, instant_after(now, REVIEW_PAUSE_NS)));
        }
    }
}
