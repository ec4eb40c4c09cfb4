/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_export.c - from the cluster to the links: providers make services, export policy makes exports.
 *
 * A service has a slot on each link that accepts it (rib_slots.c). An export whose last
 * slot left is withdrawn by each session at its next flush, and then freed; its name is free at once, for
 * those who wait for it.
 */
#include "bridge/rib/rib_path.h"
#include "bridge/rib/rib_state.h"
#include "core/wire/function_share.h"
#include "policy/policy_class_rule.h"

/* Exports. */

/* Keep what is announced. The descriptions in its spec get the exported name. */
static bool
keep_renamed(struct rib *rib, struct kept *kept, const struct advertisement *out,
    const struct rib_service *service)
{
    const struct function_identity source = identity_view(service->facts.identity);
    struct advertisement renamed = *out;
    renamed.spec = function_share_rename(out->spec, &source, &out->identity, &rib->scratch);
    if (renamed.spec.data != out->spec.data &&
        (renamed.spec.size == 0 || link_check_advertisement(&renamed) != LINK_OK)) {
        renamed.spec = SPAN("null");
    }
    return kept_set(&rib->kept, kept, &renamed);
}

/* Partners may have stored answers of a class that has no provider now, and so gets no verdict. */
static void
note_narrowing(const struct rib *rib, const struct rib_slot *slot, const struct rib_link *port)
{
    struct rib_export *exported = slot->exported;
    if (exported != NULL && slot->rule.policy_number != port->policy_number &&
        kept_attributes(&exported->out)->cache.is_allowed) {
        const struct advertisement facts = kept_view(&slot->service->facts);
        exported->restrictions +=
            policy_narrows_classes(port->old, port->policy, POLICY_EXPORT, &facts, rib->now);
    }
}

/* Store an accepting verdict in the slot. false: no memory, and nothing has changed. */
static bool
note_verdict(
    struct rib *rib, struct rib_slot *slot, uint32_t link, const struct policy_verdict *verdict)
{
    if (slot->out.identity == NULL || !rib_kept_equal(&slot->out, &verdict->out)) {
        struct kept out = { .identity = NULL };
        if (!keep_renamed(rib, &out, &verdict->out, slot->service)) {
            return false;
        }
        if (slot->exported != NULL) {
            slot->exported->restrictions +=
                provider_class_id(kept_attributes(&slot->out)) != provider_class_id(&verdict->out);
        }
        kept_drop(&rib->kept, &slot->out);
        slot->out = out;
    }
    note_narrowing(rib, slot, &rib->links[link]);
    slot->merge = verdict->merge;
    slot->rule = (struct rib_rule){ verdict->rule, rib_policy_number(rib, link) };
    slot->rule_id = verdict->rule_id;
    return true;
}

static struct rib_export *
export_create(struct rib *rib, uint32_t link, uint64_t route_id, const struct advertisement *out,
    const struct rib_service *service)
{
    struct rib_export *exported = mem_take(rib->config.mem, sizeof(*exported));
    if (exported == NULL) {
        return NULL;
    }
    const struct function_identity source = identity_view(service->facts.identity);
    exported->source = identity_hold(rib->config.mem, &source);
    if (exported->source == NULL || !kept_set(&rib->kept, &exported->out, out)) {
        rib_export_destroy(rib, exported);
        return NULL;
    }
    exported->link = (uint16_t)link;
    exported->route_id = route_id;
    exported->since = rib->mono;
    list_init(&exported->slots);
    rib_announce_init(exported);
    list_init(&exported->in_link);
    return exported;
}

/* Its number leads to `exported` from now on; `old`, to which it did, is freed. */
static void
take_route(struct rib *rib, struct rib_export *old, struct rib_export *exported)
{
    uint64_t hash = rib_hash_number(rib, exported->route_id);
    const void *replaced =
        map_replace(&rib->links[exported->link].routes, hash, &exported->route_id, exported);
    CHECK(replaced == old);
    rib_announce_replace(rib, old, exported);
}

/* In the place of `gone`, which is freed; NULL: of none. false: no memory, nothing changed. */
static bool
export_index(struct rib *rib, struct rib_export *exported, struct rib_export *gone)
{
    struct rib_link *port = &rib->links[exported->link];
    const struct advertisement out = rib_export_out(exported);
    struct rib_export_key key = { .out = &out };
    uint64_t hash = rib_hash_name(rib, out.identity.name);
    if (!map_insert(&port->exports, hash, exported)) {
        return false;
    }
    if (gone != NULL) {
        take_route(rib, gone, exported);
    } else if (!map_insert(&port->routes, rib_hash_number(rib, exported->route_id), exported)) {
        map_remove(&port->exports, hash, &key);
        return false;
    }
    list_push(&port->in_order, &exported->in_link);
    rib->links[exported->link].counts.exports++;
    rib_note_exported(rib, exported);
    return true;
}

/* In the place of `old`, which stands for the same function by the same number, and is freed. */
static void
export_replace(struct rib *rib, struct rib_export *old, struct rib_export *exported)
{
    struct rib_link *port = &rib->links[exported->link];
    const struct advertisement out = rib_export_out(exported);
    struct rib_export_key key = { .out = &out };
    uint64_t hash = rib_hash_name(rib, out.identity.name);
    const void *replaced = map_replace(&port->exports, hash, &key, exported);
    CHECK(replaced == old);
    rib_announce_unlink(rib, old);
    list_push(&port->in_order, &exported->in_link);
    take_route(rib, old, exported);
    rib_note_exported(rib, exported);
}

static struct rib_export *
find_route(const struct rib *rib, uint32_t link, uint64_t route_id)
{
    return map_find(&rib->links[link].routes, rib_hash_number(rib, route_id), &route_id);
}

/*
 * The same function has the same number over any session, restart and bridge, so that a far side that has kept it finds it
 * again. Only two numbers that happen to be the same depend on which came first, and that does no harm.
 */
static uint64_t
number_of(const struct advertisement *out)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    uint64_t resources = text_list_hash_set(&open_key, &out->resources);
    uint64_t number = hash_fold(&open_key, resources, out->identity.name);
    number = hash_fold(&open_key, number, out->identity.function_id);
    return hash_fold(&open_key, number, out->identity.version_text);
}

/*
 * The number that the export gets, its own one (number_of) or the next that is free; what is in its way was withdrawn, and
 * is the same function.
 */
static uint64_t
choose_route_id(const struct rib *rib, uint32_t link, const struct advertisement *out,
    uint64_t number, struct rib_export **gone)
{
    uint64_t route_id = number;
    struct rib_export *there;
    while ((there = find_route(rib, link, route_id)) != NULL) {
        if (rib_export_withdrawn(there) && rib_kept_is_one(&there->out, out)) {
            break;
        }
        route_id++;
    }
    *gone = there;
    return route_id;
}

static struct rib_export *
export_add(struct rib *rib, uint32_t link, const struct rib_slot *slot, uint64_t number)
{
    const struct advertisement out = kept_view(&slot->out);
    struct rib_export *gone;
    uint64_t route_id = choose_route_id(rib, link, &out, number, &gone);
    struct rib_export *exported = export_create(rib, link, route_id, &out, slot->service);
    if (exported == NULL) {
        return NULL;
    }
    exported->restrictions = gone == NULL ? 0 : gone->restrictions;
    if (!export_index(rib, exported, gone)) {
        rib_export_destroy(rib, exported);
        return NULL;
    }
    return exported;
}

/* Announce what the export's slots say now, by the same number. `old` may be freed. */
static void
export_rewrite(struct rib *rib, struct rib_export *old)
{
    const struct rib_service *first = rib_first_slot(old)->service;
    struct rib_export *exported = NULL;
    struct advertisement out;
    struct arena scratch;
    const bool was_complete = !old->omits_classes;
    rib_list_rules(old);
    arena_init(&scratch, rib->config.mem);
    if (rib_list_classes(rib, old, &scratch, &out) &&
        !(rib_kept_equal(&old->out, &out) &&
            span_equal(identity_name(old->source), identity_name(first->facts.identity)))) {
        exported = export_create(rib, old->link, old->route_id, &out, first);
    }
    arena_destroy(&scratch);
    if (was_complete && old->omits_classes) {
        rib_note_omitted_classes(rib, old);
    }
    if (exported == NULL) {
        return; /* Nothing has changed; or there is no memory, and the last announcement stays. */
    }
    LIST_EACH (struct rib_slot, slot, &old->slots, in_export) {
        slot->exported = exported;
        list_move(&exported->slots, &slot->in_export);
    }
    exported->restrictions = old->restrictions;
    exported->omits_classes = old->omits_classes;
    rib_list_rules(exported);
    /* The partner stores answers by the old terms until it hears of the change, so that cannot wait. */
    bool is_urgent = kept_attributes(&old->out)->cache.is_allowed;
    export_replace(rib, old, exported);
    rib_announce_change(rib, exported);
    RIB_EACH_SESSION (rib, exported->link, session) {
        if (is_urgent) {
            (void)rib_announce_at_once(rib, session->id, exported);
        }
    }
}

/* Slots. */

/* The far side would refuse the frame with it, and the session with that. */
static bool
fits_link(const struct policy_verdict *verdict)
{
    return link_check_advertisement(&verdict->out) == LINK_OK;
}

static void
deny(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct policy_verdict *verdict, enum prune_reason reason)
{
    const struct rib_event event = {
        .kind = RIB_EVENT_REJECTED,
        .session = session_id(link, 0),
        .direction = POLICY_EXPORT,
        .reason = reason,
        .function = identity_name(service->facts.identity),
        .rule_id = verdict->rule_id,
        .rule_reason = verdict->action == POLICY_ACCEPT && reason == PRUNE_POLICY_REJECTED
                           ? SPAN(RIB_TEXT_WITHHELD)
                           : verdict->reason,
    };
    rib_flag_set(&rib->links[link], RIB_DENIED, service, true);
    rib->links[link].counts.denied++;
    /* At each start, a bridge hears of most members before it meets them. */
    if (service->state != PROVIDER_UNMET) {
        rib_note_event(rib, &event);
    }
}

static void
forget_denial(struct rib *rib, const struct rib_service *service, uint32_t link)
{
    rib->links[link].counts.denied -= rib_flag_set(&rib->links[link], RIB_DENIED, service, false);
}

/* The oldest class of the best route, which has the spec. */
static bool
is_first_of_offer(const struct rib_service *service)
{
    return service->offer->transit.next == &service->in_offer;
}

/*
 * Calls go to nodes of our own while an export has any, so those come before what passes through: what is announced
 * has to be the way that calls take. Of what passes through the better comes first, as in rib_decide.h, so that federations
 * that merge what they pass on to each other come to rest.
 */
static bool
leads_before(const struct rib_service *service, const struct rib_service *other)
{
    const struct advertisement *a = kept_attributes(&service->facts);
    const struct advertisement *b = kept_attributes(&other->facts);
    if (rib_is_stand_in(service) || rib_is_stand_in(other)) {
        return !rib_is_stand_in(service);
    }
    if (service->import == NULL || other->import == NULL) {
        return service->import == NULL && other->import != NULL;
    }
    if (service->offer == other->offer) {
        return service->order < other->order;
    }
    if (a->unreachable != b->unreachable) {
        return b->unreachable;
    }
    if (a->doubted == b->doubted && a->path.count == b->path.count) {
        return is_first_of_offer(service) && !is_first_of_offer(other);
    }
    return a->doubted == b->doubted ? a->path.count < b->path.count : b->doubted;
}

static void
join_export(struct rib *rib, struct rib_export *exported, struct rib_slot *slot)
{
    struct list *before = &exported->slots;
    while (before->prev != &exported->slots &&
           leads_before(
               slot->service, CONTAINER_OF(before->prev, struct rib_slot, in_export)->service)) {
        before = before->prev;
    }
    slot->exported = exported;
    list_push(before, &slot->in_export);
    export_rewrite(rib, exported);
}

/* Policy accepts the slot's service: join its export, or set slot->reason. */
static void
settle_slot(
    struct rib *rib, struct rib_slot *slot, uint32_t link, const struct policy_verdict *verdict)
{
    slot->rule_id = verdict->rule_id;
    if (slot->service->state == PROVIDER_UNMET) {
        slot->reason = PRUNE_NODE_DEAD;
        return;
    }
    if (rib_twins_withhold(rib, link, slot->service)) {
        slot->reason = PRUNE_POLICY_REJECTED;
        return;
    }
    /* Both will be looked up; they come while the texts are gone through. */
    uint64_t hash = rib_hash_name(rib, verdict->out.identity.name);
    uint64_t number = number_of(&verdict->out);
    map_prefetch(&rib->links[link].exports, hash);
    map_prefetch(&rib->links[link].routes, rib_hash_number(rib, number));
    if (!fits_link(verdict)) {
        slot->reason = PRUNE_INVALID;
        return;
    }
    const struct rib_export *holder = rib_find_holder(rib, link, &verdict->out, hash);
    if (holder != NULL && rib_holder_refuses(rib, holder, verdict, slot->service, &slot->reason)) {
        slot->wanted = hash;
        list_push(&rib->links[link].waiting, &slot->in_export);
        return;
    }
    const struct rib_export_key key = { .out = &verdict->out };
    struct rib_export *exported =
        holder == NULL ? NULL : map_find(&rib->links[link].exports, hash, &key);
    if (!note_verdict(rib, slot, link, verdict)) {
        exported = NULL;
    } else if (exported == NULL) {
        exported = export_add(rib, link, slot, number);
    }
    if (exported == NULL) {
        slot->reason = PRUNE_LIMIT_EXCEEDED;
        return;
    }
    if (list_empty(&exported->slots)) {
        rib_announce_change(rib, exported);
    }
    join_export(rib, exported, slot);
}

/* What came over a link is for links that pass such things on, and did not come from there. */
static bool
is_outside(const struct rib *rib, const struct rib_service *service, uint32_t link)
{
    const struct advertisement *facts = kept_attributes(&service->facts);
    if (service->route > 0 && !rib_policy_selects_transit(rib->links[link].policy)) {
        return true;
    }
    return facts->path.count > 1 && (!policy_settings(rib->links[link].policy)->passes_through ||
                                        !rib_path_may_enter(&facts->path, facts->hops_left,
                                            rib->config.link_federations[link]));
}

/*
 * A stand-in concerns only the links whose partners may have stored its answers. A next-best route
 * concerns only those that accept it and no better one to its origin.
 */
static bool
is_needless(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct policy_verdict *verdict)
{
    if (verdict->action != POLICY_ACCEPT) {
        return rib_is_stand_in(service) || !rib_is_on_first_route(service);
    }
    return rib_is_stand_in(service) ? !verdict->out.cache.is_allowed
                                    : rib_is_outranked(rib, service, link, &verdict->out);
}

/* A reject of one service, which holds for all links with that policy. */
struct shared_verdict {
    const struct policy *policy; /* NULL: none yet */
    struct policy_verdict verdict;
    enum prune_reason reason;
};

/* Judge a service that has neither a slot nor a denial on the link. */
static void
place_service(
    struct rib *rib, struct rib_service *service, uint32_t link, struct shared_verdict *shared)
{
    const struct rib_link *port = &rib->links[link];
    if (port->retired || is_outside(rib, service, link)) {
        return;
    }
    const struct advertisement facts = kept_view(&service->facts);
    const struct policy_verdict *verdict = &shared->verdict;
    if (shared->policy == NULL || shared->policy != port->policy) {
        shared->reason = rib_judge(rib, link, POLICY_EXPORT, &facts, &shared->verdict);
        shared->policy = verdict->action == POLICY_ACCEPT ? NULL : port->policy;
    }
    if (is_needless(rib, service, link, verdict)) {
        return;
    }
    if (service->state != PROVIDER_UNMET) {
        rib_count_export_verdict(rib, link, &facts, verdict);
    }
    if (verdict->action != POLICY_ACCEPT) {
        deny(rib, service, link, verdict, shared->reason);
        return;
    }
    struct rib_slot *slot = rib_slot_add(rib, link, service);
    if (slot != NULL) {
        settle_slot(rib, slot, link, verdict);
    }
    if (slot == NULL || slot->exported == NULL) {
        enum prune_reason reason = slot == NULL ? PRUNE_LIMIT_EXCEEDED : slot->reason;
        if (reason == PRUNE_LIMIT_EXCEEDED) {
            rib_note_dropped(rib, link, facts.identity.name);
        }
        deny(rib, service, link, verdict, reason);
    }
}

static void
place_again(struct rib *rib, struct rib_service *service, uint32_t link)
{
    struct shared_verdict none = { .policy = NULL };
    place_service(rib, service, link, &none);
    rib_service_judged(rib, link, service);
}

/* The slots in this list are part of no export: free them, and judge their services again. */
static void
place_all_again(struct rib *rib, uint32_t link, struct list *slots)
{
    while (!list_empty(slots)) {
        struct rib_slot *slot = CONTAINER_OF(slots->next, struct rib_slot, in_export);
        struct rib_service *service = slot->service;
        rib_slot_free(rib, link, slot);
        forget_denial(rib, service, link);
        place_again(rib, service, link);
    }
}

/* What the verdict makes of a service is still this export, if perhaps with other tags or costs. */
static bool
keeps_export(struct rib *rib, const struct rib_export *exported,
    const struct policy_verdict *verdict, const struct rib_service *service)
{
    return verdict->action == POLICY_ACCEPT && fits_link(verdict) &&
           rib_kept_is_one(&exported->out, &verdict->out) &&
           rib_may_keep_name(rib, exported, verdict, service) &&
           !rib_twins_withhold(rib, exported->link, service) &&
           !is_needless(rib, service, exported->link, verdict);
}

/* Those who were denied this name are judged again, in the order they came. */
static void
serve_waiting(struct rib *rib, uint32_t link, uint64_t freed)
{
    struct list again;
    list_init(&again);
    LIST_EACH (struct rib_slot, slot, &rib->links[link].waiting, in_export) {
        if (slot->wanted == freed) {
            list_move(&again, &slot->in_export);
        }
    }
    place_all_again(rib, link, &again);
}

/* `renamed_to` is the name under which the function goes on; empty: it does not. */
static void
withdraw(
    struct rib *rib, struct rib_export *exported, enum prune_reason reason, struct span renamed_to)
{
    uint32_t link = exported->link;
    const struct advertisement out = rib_export_out(exported);
    const struct rib_export_key key = { .out = &out };
    uint64_t name = rib_hash_name(rib, out.identity.name);
    const void *removed = map_remove(&rib->links[link].exports, name, &key);
    CHECK(removed == exported);
    rib_announce_unlink(rib, exported);
    rib->links[link].counts.exports--;
    exported->loss = rib_loss_for(rib, reason);
    /* The export of a stand-in had its event when the provider went. */
    if (!rib_facts_lack_provider(&out)) {
        rib_note_export_pruned(rib, exported, reason, renamed_to);
    }
    bool name_is_free = rib_find_holder(rib, link, &out, name) == NULL;
    rib_announce_withdrawal(rib, exported);
    if (name_is_free) {
        serve_waiting(rib, link, name);
    }
}

/*
 * The slot that said what is announced has gone. The next one takes its place if it still belongs here: while a
 * policy is being replaced it may not. Those that do not are put into `lost`. true: one did, and the export may
 * have become another one.
 */
static bool
hand_over(struct rib *rib, struct rib_export *exported, struct list *lost)
{
    while (!list_empty(&exported->slots)) {
        struct rib_slot *heir = CONTAINER_OF(exported->slots.next, struct rib_slot, in_export);
        uint32_t link = exported->link;
        struct policy_verdict verdict;
        const struct advertisement facts = kept_view(&heir->service->facts);
        (void)rib_judge(rib, link, POLICY_EXPORT, &facts, &verdict);
        if (keeps_export(rib, exported, &verdict, heir->service) &&
            note_verdict(rib, heir, link, &verdict)) {
            rib_count_export_verdict(rib, link, &facts, &verdict);
            export_rewrite(rib, exported);
            rib_service_judged(rib, link, heir->service);
            return true;
        }
        list_move(lost, &heir->in_export);
    }
    return false;
}

/* Out of its export, for `reason`, or out of the denied ones. `renamed_to` as in withdraw(). */
static void
remove_service(struct rib *rib, const struct rib_service *service, uint32_t link,
    enum prune_reason reason, struct span renamed_to)
{
    struct rib_slot *slot = rib_slot_find(rib, link, service);
    forget_denial(rib, service, link);
    if (slot == NULL) {
        return;
    }
    struct rib_export *exported = slot->exported;
    bool was_first = exported != NULL && exported->slots.next == &slot->in_export;
    struct list lost;
    list_init(&lost);
    rib_slot_free(rib, link, slot);
    if (exported == NULL) {
        return;
    }
    exported->restrictions += reason == PRUNE_POLICY_REJECTED;
    if (!was_first) {
        export_rewrite(rib, exported);
    } else if (!hand_over(rib, exported, &lost)) {
        withdraw(rib, exported, reason, renamed_to);
    }
    place_all_again(rib, link, &lost);
}

/* Denied before, and for the same reason now: nothing that has to be counted or told again. */
static bool
stays_denied(const struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct policy_verdict *verdict, enum prune_reason reason)
{
    if (verdict->action == POLICY_ACCEPT || !rib_flag_get(&rib->links[link], RIB_DENIED, service)) {
        return false;
    }
    const struct rib_service_view before = rib_view_service(rib, link, service);
    return before.reason == reason && span_equal(before.rule_id, verdict->rule_id);
}

/*
 * The name that policy gives it now, if it lets it through under another one than before. A copy in `room`: the next
 * judgement takes the memory of this one.
 */
static struct span
new_name(const struct rib_export *exported, const struct policy_verdict *verdict,
    uint8_t room[static NAME_SIZE_MAX])
{
    struct span name = verdict->out.identity.name;
    bool renamed = exported != NULL && verdict->action == POLICY_ACCEPT && fits_link(verdict) &&
                   name.size <= NAME_SIZE_MAX &&
                   !span_equal(name, identity_name(exported->out.identity));
    return renamed ? span_from(memcpy(room, name.data, name.size), name.size) : SPAN_NONE;
}

/* The service stays rejected on `link`. Returns on how many following links the same holds. */
static uint32_t
share_reject(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct policy_verdict *verdict)
{
    const struct rib_link *first = &rib->links[link];
    const struct advertisement facts = kept_view(&service->facts);
    uint32_t next = link + 1;
    for (; next < rib->config.link_count; next++) {
        const struct rib_link *port = &rib->links[next];
        if (port->policy != first->policy || port->earlier != first->earlier ||
            port->earlier_at.ns != first->earlier_at.ns ||
            !rib_flag_get(port, RIB_UNJUDGED, service) ||
            !rib_flag_get(port, RIB_DENIED, service) || rib_slot_find(rib, next, service) != NULL) {
            break;
        }
        rib_count_export_verdict(rib, next, &facts, verdict);
        rib_service_judged(rib, next, service);
    }
    return next - link - 1;
}

static bool
is_placed(const struct rib *rib, const struct rib_service *service, uint32_t link)
{
    return rib_flag_get(&rib->links[link], RIB_DENIED, service) ||
           rib_slot_find(rib, link, service) != NULL;
}

/* Evaluate a rejected service ahead of its turn, and place it if the new policy accepts it. */
static void
place_if_accepted(struct rib *rib, struct rib_service *service, uint32_t link)
{
    if (rib_flag_get(&rib->links[link], RIB_UNJUDGED, service) &&
        rib_slot_find(rib, link, service) == NULL) {
        const struct advertisement facts = kept_view(&service->facts);
        struct policy_verdict verdict;
        (void)rib_judge(rib, link, POLICY_EXPORT, &facts, &verdict);
        if (verdict.action == POLICY_ACCEPT) {
            forget_denial(rib, service, link);
            place_again(rib, service, link);
        }
    }
}

/* Place other classes and next-best routes before a service leaves, so that its export stays up. */
static void
place_successors(struct rib *rib, const struct rib_slot *slot, uint32_t link)
{
    const struct rib_service *service = slot->service;
    if (service->offer != NULL) {
        LIST_EACH (struct rib_service, other, &service->offer->transit, in_offer) {
            (is_placed(rib, other, link) ? place_if_accepted : place_again)(rib, other, link);
        }
    } else if (slot == rib_first_slot(slot->exported)) {
        for (struct rib_service *other = service->name->services; other != NULL;
             other = other->next_of_name) {
            place_if_accepted(rib, other, link);
        }
    }
}

/* The export of `first` has begun or ceased to merge. Functions whose turn came earlier were judged by the former value. */
static void
follow_merge(struct rib *rib, const struct rib_slot *first, uint32_t link)
{
    struct list parted;
    list_init(&parted);
    LIST_EACH (struct rib_slot, slot, &first->exported->slots, in_export) {
        if (!first->merge && slot->service->name != first->service->name) {
            slot->exported = NULL;
            list_move(&parted, &slot->in_export);
        }
    }
    first->exported->restrictions += !list_empty(&parted);
    export_rewrite(rib, first->exported);
    serve_waiting(rib, link, rib_hash_name(rib, identity_name(first->exported->out.identity)));
    place_all_again(rib, link, &parted);
}

uint32_t
rib_rejudge_service(struct rib *rib, struct rib_service *service, uint32_t link)
{
    struct rib_slot *slot = rib_slot_find(rib, link, service);
    struct rib_export *exported = slot == NULL ? NULL : slot->exported;
    struct policy_verdict verdict;
    const struct advertisement facts = kept_view(&service->facts);
    enum prune_reason reason = rib_judge(rib, link, POLICY_EXPORT, &facts, &verdict);
    bool stays = slot == NULL
                     ? stays_denied(rib, service, link, &verdict, reason)
                     : exported != NULL && keeps_export(rib, exported, &verdict, service) &&
                           note_verdict(rib, slot, link, &verdict);
    if (!stays) {
        uint8_t room[NAME_SIZE_MAX];
        const struct span renamed_to = new_name(exported, &verdict, room);
        if (exported != NULL) {
            place_successors(rib, slot, link);
        }
        remove_service(rib, service, link, PRUNE_POLICY_REJECTED, renamed_to);
        place_again(rib, service, link);
        return 1;
    }
    rib_count_export_verdict(rib, link, &facts, &verdict);
    bool could_merge = exported != NULL && exported->merge;
    if (exported != NULL) {
        export_rewrite(rib, exported);
    }
    uint32_t shared = exported == NULL ? share_reject(rib, service, link, &verdict) : 0;
    rib_service_judged(rib, link, service);
    if (exported != NULL && slot->exported->merge != could_merge) {
        follow_merge(rib, rib_first_slot(slot->exported), link);
    }
    return 1 + shared;
}

/* Services. */

/* In no table any more. */
static void
service_free(struct rib *rib, struct rib_service *service)
{
    kept_drop(&rib->kept, &service->facts);
    rib_number_give(rib, service);
    mem_give(rib->config.mem, service, sizeof(*service));
}

static struct rib_service *
service_create(struct rib *rib, const struct advertisement *from, uint64_t hash)
{
    struct rib_service *service = mem_take(rib->config.mem, sizeof(*service));
    if (service == NULL) {
        return NULL;
    }
    if (!rib_number_take(rib, service)) {
        mem_give(rib->config.mem, service, sizeof(*service));
        return NULL;
    }
    if (!kept_set(&rib->kept, &service->facts, from)) {
        service_free(rib, service);
        return NULL;
    }
    /* Its name holds the same identity. */
    const struct advertisement facts = kept_view(&service->facts);
    service->name = rib_name_ensure(rib, &facts.identity);
    if (service->name == NULL || !map_insert(&rib->services, hash, service)) {
        rib_name_drop_if_unused(rib, service->name);
        service_free(rib, service);
        return NULL;
    }
    list_init(&service->in_offer);
    rib->counts.services++;
    return service;
}

struct rib_service *
rib_service_ensure(struct rib *rib, const struct advertisement *facts)
{
    uint64_t hash = rib_hash_service(rib, facts);
    map_prefetch(&rib->names, rib_hash_name(rib, facts->identity.name));
    struct rib_service *service = map_find(&rib->services, hash, facts);
    service = service != NULL ? service : service_create(rib, facts, hash);
    if (service == NULL) {
        rib_note_dropped(rib, RIB_LINKS_MAX, facts->identity.name);
    }
    return service;
}

struct rib_service *
rib_service_hold(struct rib *rib, const struct advertisement *facts)
{
    struct rib_service *service = rib_service_ensure(rib, facts);
    if (service == NULL || service->providers++ > 0) {
        return service;
    }
    if (!rib_is_stand_in(service)) {
        rib_twins_add(service);
    }
    struct shared_verdict shared = { .policy = NULL };
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        place_service(rib, service, link, &shared);
    }
    return service;
}

void
rib_service_set_state(struct rib *rib, struct rib_service *service, enum provider_state state)
{
    const enum provider_state before = service->state;
    service->state = state;
    for (uint32_t link = 0;
         state != before && service->providers > 0 && link < rib->config.link_count; link++) {
        const struct rib_slot *slot = rib_slot_find(rib, link, service);
        if (state == PROVIDER_UNMET || before == PROVIDER_UNMET) {
            remove_service(rib, service, link, PRUNE_WITHDRAWN, SPAN_NONE);
            place_again(rib, service, link);
        } else if (slot != NULL && slot->exported != NULL) {
            export_rewrite(rib, slot->exported);
        }
    }
}

void
rib_service_review(struct rib *rib, struct rib_service *service)
{
    const struct advertisement facts = kept_view(&service->facts);
    struct shared_verdict shared = { .policy = NULL };
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        struct policy_verdict verdict;
        if (!is_placed(rib, service, link)) {
            place_service(rib, service, link, &shared);
            rib_service_judged(rib, link, service);
        } else if (rib->selects_transit) {
            (void)rib_judge(rib, link, POLICY_EXPORT, &facts, &verdict);
            if (is_needless(rib, service, link, &verdict)) {
                remove_service(rib, service, link, PRUNE_WITHDRAWN, SPAN_NONE);
            }
        }
    }
}

void
rib_follow_order(struct rib *rib, const struct rib_offer *offer)
{
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        LIST_EACH (const struct rib_service, service, &offer->transit, in_offer) {
            struct rib_slot *slot = rib_slot_find(rib, link, service);
            const struct rib_service *first = slot == NULL || slot->exported == NULL
                                                  ? service
                                                  : rib_first_slot(slot->exported)->service;
            if (first->offer == offer && service->order < first->order) {
                list_move(slot->exported->slots.next, &slot->in_export);
                export_rewrite(rib, slot->exported);
            }
        }
    }
}

void
rib_service_release(struct rib *rib, struct rib_service *service)
{
    CHECK(service->providers > 0);
    service->providers--;
    if (service->providers > 0) {
        return;
    }
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        remove_service(rib, service, link, PRUNE_WITHDRAWN, SPAN_NONE);
        rib_service_judged(rib, link, service);
    }
    if (service->import == NULL && !rib_is_stand_in(service)) {
        rib_twins_remove(service);
    }
    const struct advertisement facts = kept_view(&service->facts);
    map_remove(&rib->services, rib_hash_service(rib, &facts), &facts);
    rib->counts.services--;
    service_free(rib, service);
}

/* What is known of them. */

const struct rib_export *
rib_find_export(const struct rib *rib, uint32_t session, uint64_t route_id)
{
    const struct rib_export *exported = find_route(rib, session_id_link(session), route_id);
    bool callable = exported != NULL && rib_export_announced(rib, session, exported) &&
                    !rib_export_withdrawn(exported);
    return callable ? exported : NULL;
}

const struct rib_export *
rib_link_export(const struct rib *rib, uint32_t link, uint64_t route_id)
{
    const struct rib_export *exported = find_route(rib, link, route_id);
    return exported == NULL || rib_export_withdrawn(exported) ? NULL : exported;
}

void
rib_free_exports(struct rib *rib)
{
    size_t cursor = 0;
    for (struct rib_service *service; (service = map_next(&rib->services, &cursor)) != NULL;) {
        service_free(rib, service);
    }
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        cursor = 0;
        for (struct rib_export *exported;
             (exported = map_next(&rib->links[link].routes, &cursor)) != NULL;) {
            rib_export_destroy(rib, exported);
        }
    }
}
