/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_offer.c - what the cluster is offered: the candidates of each function, the one that is chosen, and what the cluster
 * port has to change.
 */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"

/* In no table any more. */
static void
offer_destroy(struct rib *rib, struct rib_offer *offer)
{
    kept_drop(&rib->kept, &offer->key);
    mem_give(rib->config.mem, offer, sizeof(*offer));
}

struct rib_offer *
rib_offer_ensure(struct rib *rib, const struct advertisement *out)
{
    uint64_t hash = rib_hash_identity(rib, &out->identity, &out->resources);
    map_prefetch(&rib->names, rib_hash_name(rib, out->identity.name));
    struct rib_offer *offer = map_find(&rib->offers, hash, out);
    if (offer != NULL) {
        return offer;
    }
    offer = mem_take(rib->config.mem, sizeof(*offer));
    if (offer == NULL) {
        return NULL;
    }
    struct rib_name *name =
        kept_set(&rib->kept, &offer->key, out) ? rib_name_ensure(rib, &out->identity) : NULL;
    if (name == NULL || !map_insert(&rib->offers, hash, offer)) {
        rib_name_drop_if_unused(rib, name);
        offer_destroy(rib, offer);
        return NULL;
    }
    list_init(&offer->candidates);
    list_init(&offer->change);
    list_init(&offer->transit);
    list_init(&offer->transit_change);
    offer->name = name;
    list_push(&name->offers, &offer->in_name);
    rib->counts.offers++;
    return offer;
}

static void
offer_free(struct rib *rib, struct rib_offer *offer)
{
    const struct advertisement key = kept_view(&offer->key);
    struct rib_name *name = offer->name;
    rib_transit_end(rib, offer);
    map_remove(&rib->offers, rib_hash_identity(rib, &key.identity, &key.resources), &key);
    list_remove(&offer->in_name);
    list_remove(&offer->change);
    rib->counts.offers--;
    offer_destroy(rib, offer);
    rib_name_drop_if_unused(rib, name);
}

/* `best` may be NULL: nothing yet. */
static bool
is_better(const struct rib *rib, const struct rib_import *import, const struct rib_import *best)
{
    if (best == NULL) {
        return true;
    }
    bool wins;
    struct rib_rank rank = rib_rank_of(rib, import);
    struct rib_rank other = rib_rank_of(rib, best);
    return rib_decide(&rank, &other, &wins) != 0 && wins;
}

static struct rib_import *
best_candidate(const struct rib *rib, const struct rib_offer *offer)
{
    struct rib_import *best = NULL;
    LIST_EACH (struct rib_import, import, &offer->candidates, in_offer) {
        bool wins = rib_may_offer(rib, import) && is_better(rib, import, best);
        best = wins ? import : best;
    }
    return best;
}

static bool
is_visible(const struct rib_offer *offer)
{
    return offer->state == RIB_OFFER_MADE;
}

static bool
has_idempotent_tag(const struct rib_import *import)
{
    return text_list_has(&kept_attributes(&import->out)->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* Whether a preference or a weight gives `other` calls that `import` could serve. */
static bool
takes_calls_of(const struct rib_import *other, const struct rib_import *import)
{
    uint32_t its = kept_attributes(&other->out)->preference;
    uint32_t own = kept_attributes(&import->out)->preference;
    bool is_backup = import->weight > 0 &&
                     kept_attributes(&other->out)->cost > kept_attributes(&import->out)->cost;
    bool is_steered =
        other->has_weight || import->has_weight || other->is_steered || import->is_steered;
    return its == own ? is_steered && other->weight > 0 && !is_backup : its > own;
}

bool
rib_offer_is_idempotent(const struct rib_offer *offer)
{
    uint32_t seen = 0;
    if (offer->chosen == NULL || !has_idempotent_tag(offer->chosen)) {
        return false;
    }
    LIST_EACH (const struct rib_offer, rival, &offer->name->offers, in_name) {
        LIST_EACH (const struct rib_import, other, &rival->candidates, in_offer) {
            if (++seen > RIB_CHOICE_MAX) {
                return true;
            }
            if (takes_calls_of(other, offer->chosen) && !has_idempotent_tag(other)) {
                return false;
            }
        }
    }
    return true;
}

/* Queue the offers of the name that gain or lose the tag `idempotent`. */
static void
review_idempotence(struct rib *rib, struct rib_name *name)
{
    uint32_t seen = 0;
    LIST_EACH (struct rib_offer, offer, &name->offers, in_name) {
        if (++seen > RIB_CHOICE_MAX) {
            break;
        }
        if (offer->made != NULL && offer->is_idempotent != rib_offer_is_idempotent(offer)) {
            list_move(&rib->offer_changes, &offer->change);
        }
    }
}

/* Queue the offer when what the cluster sees has to change. It may be freed. */
void
rib_offer_show(struct rib *rib, struct rib_offer *offer)
{
    if (offer->chosen != NULL && rib->config.standing != NULL) {
        offer->standing = (uint8_t)rib->config.standing(rib->config.owner, offer);
    }
    bool withdrawn = offer->standing == RIB_WITHDRAWN;
    bool waits = rib_offer_state_is_waiting(offer->state);
    bool stands = offer->made != NULL && offer->made == offer->chosen &&
                  offer->standing == offer->made_standing &&
                  offer->fallback == rib_offer_is_fallback(rib, offer);
    /* The port also sees the end of a withdrawn offer, for which calls may still arrive. */
    bool change = is_visible(offer) ? !stands
                  : withdrawn       ? list_empty(&offer->candidates)
                                    : offer->chosen != NULL && !waits;
    rib_note_reviewed(rib, offer);
    rib_transit_follow(rib, offer);
    list_remove(&offer->change);
    review_idempotence(rib, offer->name);
    if (change) {
        list_move(&rib->offer_changes, &offer->change);
    } else if (!is_visible(offer) && list_empty(&offer->candidates)) {
        offer_free(rib, offer);
    } else if (waits) {
        list_push(&rib->offers_waiting, &offer->change);
    }
}

/* Choose among all candidates. The offer may be freed. */
void
rib_offer_decide(struct rib *rib, struct rib_offer *offer)
{
    offer->chosen = best_candidate(rib, offer);
    offer->decided = rib->decision;
    rib_offer_show(rib, offer);
}

/* A further route, as from a restarted bridge of the partner, does not make a function younger. Search from the end, since a link's routes arrive together. */
static void
inherit_age(struct rib_offer *offer, struct rib_import *import)
{
    for (struct list *at = offer->candidates.prev; at != &offer->candidates; at = at->prev) {
        const struct rib_import *other = CONTAINER_OF(at, struct rib_import, in_offer);
        if (rib_import_link(other) == rib_import_link(import)) {
            import->since = instant_earlier(import->since, other->since);
            return;
        }
    }
}

void
rib_offer_add(struct rib *rib, struct rib_offer *offer, struct rib_import *import)
{
    inherit_age(offer, import);
    /* Further ways come last, so that they push no session out of the candidates that a choice sees. */
    struct list *before = &offer->candidates;
    while (!rib_import_is_further(import) && before->prev != &offer->candidates &&
           rib_import_is_further(CONTAINER_OF(before->prev, struct rib_import, in_offer))) {
        before = before->prev;
    }
    list_push(before, &import->in_offer);
    offer->lost_to_outage = false;
    offer->loss = (struct rib_loss){ .age_ms = 0 };
    rib_note_imported(rib, import);
    /* Against the best so far only: a neighbour may announce one function under any number of routes. */
    if (rib_may_offer(rib, import) && is_better(rib, import, offer->chosen)) {
        offer->chosen = import;
    }
    rib_offer_show(rib, offer);
}

void
rib_offer_remove(struct rib *rib, struct rib_import *import)
{
    struct rib_offer *offer = import->offer;
    offer->last_session = import->session;
    list_remove(&import->in_offer);
    if (offer->made == import) {
        /* The cluster still sees it; only the port can change that. */
        offer->made = NULL;
    }
    if (offer->chosen == import) {
        rib_offer_decide(rib, offer);
    } else {
        rib_offer_show(rib, offer);
    }
}

static void
decide_name(struct rib *rib, struct rib_name *name)
{
    name->pins++;
    LIST_EACH (struct rib_offer, offer, &name->offers, in_name) {
        rib_offer_decide(rib, offer);
    }
    name->pins--;
}

void
rib_reconsider_name(struct rib *rib, struct rib_name *name)
{
    struct spelling_room room;
    const struct span bare = identity_name(name->identity);
    const struct span qualified = spelling_qualified(rib->namespace, bare, &room);
    struct rib_name *literal = qualified.size == bare.size ? NULL : rib_name_find(rib, qualified);
    decide_name(rib, name);
    if (literal != NULL) {
        decide_name(rib, literal);
    }
}

void
rib_offer_again(struct rib *rib, struct rib_offer *offer)
{
    rib->changes++;
    offer->made = NULL;
    list_move(&rib->offer_changes, &offer->change);
}

uint32_t
rib_offer_decided_by(const struct rib *rib, const struct rib_offer *offer)
{
    uint32_t last = 0;
    if (offer->chosen == NULL) {
        return 0;
    }
    struct rib_rank chosen = rib_rank_of(rib, offer->chosen);
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if (rib_may_offer(rib, import)) {
            bool wins;
            struct rib_rank other = rib_rank_of(rib, import);
            uint32_t step = rib_decide(&chosen, &other, &wins);
            last = step > last ? step : last;
        }
    }
    return last;
}

struct rib_offer *
rib_next_offer(struct rib *rib)
{
    struct list *changes = &rib->offer_changes;
    return LIST_FIRST(struct rib_offer, changes, change);
}

void
rib_offer_done(struct rib *rib, struct rib_offer *offer, enum rib_offer_state state)
{
    rib->changes++;
    bool was_visible = is_visible(offer);
    const struct rib_import *before = offer->made;
    list_remove(&offer->change);
    if (state == RIB_OFFER_NO_ROOM && offer->state != state) {
        rib_note_dropped(rib, RIB_LINKS_MAX, identity_name(offer->key.identity));
    }
    if (rib_offer_state_is_waiting(offer->state) != rib_offer_state_is_waiting(state)) {
        rib_note_reviewed(rib, offer);
    }
    offer->state = state;
    offer->made_standing = offer->standing;
    offer->made = is_visible(offer) ? offer->chosen : NULL;
    if (before != NULL && before != offer->made) {
        /* It is a candidate still, or it would not have been `made` until now. */
        rib_note_pruned(rib, before, PRUNE_SUPERSEDED);
    }
    offer->is_idempotent = is_visible(offer) && rib_offer_is_idempotent(offer);
    rib->counts.fallbacks -= offer->fallback;
    offer->fallback = is_visible(offer) && rib_offer_is_fallback(rib, offer);
    rib->counts.fallbacks += offer->fallback;
    rib->counts.offers_made += is_visible(offer);
    rib->counts.offers_made -= was_visible;
    if (!is_visible(offer) && list_empty(&offer->candidates)) {
        offer_free(rib, offer);
    } else if (rib_offer_state_is_waiting(offer->state)) {
        list_push(&rib->offers_waiting, &offer->change);
    }
}

const struct rib_offer *
rib_next_conflict(const struct rib *rib, const struct rib_offer *after)
{
    const struct list *end = &rib->offers_waiting;
    for (struct list *at = after == NULL ? end->next : after->change.next; at != end;
         at = at->next) {
        const struct rib_offer *offer = CONTAINER_OF(at, struct rib_offer, change);
        if (offer->state == RIB_OFFER_CONFLICT && offer->chosen != NULL) {
            return offer;
        }
    }
    return NULL;
}

void
rib_retry_offers(struct rib *rib)
{
    rib->changes++;
    LIST_EACH (struct rib_offer, offer, &rib->offers_waiting, change) {
        if (offer->chosen != NULL) {
            list_move(&rib->offer_changes, &offer->change);
        }
    }
}

void
rib_free_offers(struct rib *rib)
{
    size_t cursor = 0;
    for (struct rib_offer *offer; (offer = map_next(&rib->offers, &cursor)) != NULL;) {
        offer_destroy(rib, offer);
    }
}
