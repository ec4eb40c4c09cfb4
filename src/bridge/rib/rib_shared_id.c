/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_shared_id.c - one id for the imports of a name that a preference or a weight steers.
 *
 * A cluster knows a name under one id, and an MPREG server keeps that until it restarts. So imports with other ids can only stand in
 * for each other as candidates of offers with that id. A rule that writes `preference` or `weight` says that they may.
 * They go on sharing it while that rule's partner is away, since that is when the spare is needed.
 */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"

static struct span
own_id(const struct rib_import *import)
{
    return identity_view(import->out.identity).function_id;
}

/* The first candidates of a name. */
struct candidates {
    struct rib_import *items[RIB_CHOICE_MAX];
    uint32_t count;
};

static void
gather(const struct rib_name *name, struct candidates *all)
{
    all->count = 0;
    LIST_EACH (const struct rib_offer, offer, &name->offers, in_name) {
        LIST_EACH (struct rib_import, import, &offer->candidates, in_offer) {
            if (all->count == RIB_CHOICE_MAX) {
                return;
            }
            all->items[all->count++] = import;
        }
    }
}

static bool
shares_id(const struct rib *rib, struct rib_name *name, const struct candidates *all)
{
    const struct rib_import *with_keys = NULL;
    bool ids_differ = false;
    for (uint32_t i = 0; i < all->count; i++) {
        with_keys = all->items[i]->has_keys ? all->items[i] : with_keys;
        ids_differ |= !span_equal(own_id(all->items[i]), own_id(all->items[0]));
    }
    if (with_keys != NULL && (ids_differ || name->sharing_policy != 0)) {
        name->sharing_link = rib_import_link(with_keys);
        name->sharing_policy = with_keys->policy_number;
    } else if (name->sharing_policy != rib_policy_number(rib, name->sharing_link)) {
        name->sharing_policy = 0;
    }
    return name->sharing_policy != 0;
}

/* The id under which the cluster has imports of the name, also those of a sibling; else that of the oldest offer. */
static struct span
find_known_id(const struct rib *rib, const struct rib_name *name)
{
    const struct span bare = identity_name(name->identity);
    struct spelling_room room;
    const struct catalog_entry *entry =
        rib->catalog == NULL ? NULL
                             : catalog_next_named(rib->catalog,
                                   spelling_qualified(rib->namespace, bare, &room), NULL);
    if (entry != NULL) {
        const struct function_endpoint known = catalog_endpoint(entry);
        const struct function_identity *identity = &known.key.identity;
        if (!rib_is_own(&known)) {
            return span_equal(identity->function_id, identity->name) ? bare : identity->function_id;
        }
    }
    return rib_offer_identity(LIST_FIRST(struct rib_offer, &name->offers, in_name)).function_id;
}

/* Without memory the import stays where it is. */
static void
move_to_id(struct rib *rib, struct rib_import *import, struct span id)
{
    struct advertisement wanted = rib_import_out(import);
    if (span_equal(rib_offer_identity(import->offer).function_id, id)) {
        return;
    }
    wanted.identity.function_id = id;
    wanted.identity.kept = NULL;
    struct rib_offer *offer = rib_offer_ensure(rib, &wanted);
    if (offer != NULL) {
        rib_offer_remove(rib, import);
        import->offer = offer;
        rib_offer_add(rib, offer, import);
    }
}

static void
review_name(struct rib *rib, struct rib_name *name)
{
    struct candidates all;
    gather(name, &all);
    const bool is_shared = shares_id(rib, name, &all);
    uint8_t room[NAME_SIZE_MAX];
    /* A copy, since the offer that has it may go. */
    struct packer packer = pack_into(room, sizeof(room));
    const struct span shared = is_shared ? pack_text(&packer, find_known_id(rib, name)) : SPAN_NONE;
    for (uint32_t i = 0; i < all.count; i++) {
        move_to_id(rib, all.items[i], is_shared ? shared : own_id(all.items[i]));
    }
}

void
rib_review_ids(struct rib *rib, const struct rib_import *import)
{
    for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE; import = import->next_part) {
        struct rib_name *name = import->offer->name;
        if (name->sharing_policy != 0 || name->offers.next != name->offers.prev) {
            review_name(rib, name);
        }
    }
}
