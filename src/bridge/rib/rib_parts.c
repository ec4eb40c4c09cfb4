/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_parts.c - the import policy evaluates each class of a route, and the classes that it treats
 * alike, and that have one path, form one part of the import (struct rib_import). The first part has the highest preference,
 * and then the earliest rule.
 */
#include "bridge/rib/rib_state.h"
#include "core/wire/dialect.h"
#include "policy/policy_class_rule.h"
#include "policy/steering.h"

/* Verdicts. */

bool
rib_refuses_route(
    const struct rib *rib, uint32_t link, const struct advertisement *in, enum prune_reason *reason)
{
    if (!rib_refuses_way(rib, link, in, reason)) {
        return false;
    }
    struct provider_classes classes;
    provider_classes_begin(&classes, in);
    while (provider_classes_next(&classes)) {
        enum prune_reason its;
        if (classes.is_further && !rib_refuses_way(rib, link, &classes.one, &its)) {
            return false;
        }
    }
    return true;
}

/* Whether everybody in the cluster can read its tags when ours is among them. */
static bool
has_room_for_origin(const struct advertisement *out)
{
    size_t tag_size = SPAN(ADVERTISEMENT_TAG_ORIGIN).size + out->origin.size;
    return out->tags.count < LIST_COUNT_MAX && tag_size <= NAME_SIZE_MAX;
}

/* Turn an accept that is of no use in the cluster into a reject. Returns the reason of that. */
static enum prune_reason
judge_accepted(struct policy_verdict *verdict)
{
    if (dialect_is_built_in(verdict->out.identity.name)) {
        verdict->action = POLICY_REJECT;
        verdict->reason = SPAN("every node answers this command by itself");
        return PRUNE_FUNCTION_ID_CONFLICT;
    }
    if (!has_room_for_origin(&verdict->out)) {
        verdict->action = POLICY_REJECT;
        verdict->reason = SPAN("with the tag of its origin it is too large for a cluster");
    }
    return PRUNE_LIMIT_EXCEEDED;
}

static enum prune_reason
evaluate_class(
    struct rib *rib, uint32_t link, const struct advertisement *one, struct policy_verdict *verdict)
{
    enum prune_reason reason = rib_evaluate_further(rib, link, POLICY_IMPORT, one, verdict);
    return verdict->action == POLICY_ACCEPT ? judge_accepted(verdict) : reason;
}

/* The same for one of several classes, whose way may be refused although the route is not. */
static enum prune_reason
evaluate_way(
    struct rib *rib, uint32_t link, const struct advertisement *one, struct policy_verdict *verdict)
{
    enum prune_reason reason;
    if (!rib_refuses_way(rib, link, one, &reason)) {
        return evaluate_class(rib, link, one, verdict);
    }
    *verdict = (struct policy_verdict){ .rule = POLICY_NO_RULE,
        .reason = reason == PRUNE_OPERATOR ? SPAN(RIB_TEXT_BLOCKED) : SPAN_NONE };
    return reason;
}

/* Whether two rules set the same bounds, and neither counts the calls that are its own. */
static bool
can_share_calls(const struct policy *policy, uint32_t rule, uint32_t other)
{
    const struct policy_actions *a = policy_rule_actions(policy, POLICY_IMPORT, rule);
    const struct policy_actions *b = policy_rule_actions(policy, POLICY_IMPORT, other);
    return a->cache.size == b->cache.size && policy_limits_are_shareable(&a->limits, &b->limits);
}

/* Rules with the same effect share a part, so that the owner still spreads their calls by load. */
static bool
is_treated_alike(
    const struct policy *policy, const struct policy_verdict *a, const struct policy_verdict *b)
{
    struct advertisement rest = b->out;
    rest.tags = a->out.tags;
    rest.scope = a->out.scope;
    rest.spec_digest = a->out.spec_digest;
    rest.spec = a->out.spec;
    rest.steering = a->out.steering;
    return (a->rule == b->rule && text_list_equal(&a->out.path, &b->out.path)) ||
           (!a->has_weight && !b->has_weight && can_share_calls(policy, a->rule, b->rule) &&
               a->retries == b->retries && rib_advertisement_equal(&a->out, &rest));
}

/* Move the classes that are treated like the first of `verdicts` into it. false: no memory. */
static bool
gather_part(struct rib *rib, uint32_t link, struct rib_verdict *verdicts, uint32_t count)
{
    const struct advertisement *others[PROVIDER_CLASSES_MAX];
    uint32_t other_count = 0;
    for (uint32_t i = 1; i < count; i++) {
        if (verdicts[i].classes != 0 &&
            is_treated_alike(rib->links[link].policy, &verdicts->of, &verdicts[i].of)) {
            others[other_count++] = &verdicts[i].of.out;
            verdicts->classes |= verdicts[i].classes;
            verdicts->of.has_preference |= verdicts[i].of.has_preference;
            verdicts[i].classes = 0;
        }
    }
    return provider_classes_encode(others, other_count, &rib->scratch, &verdicts->of.out);
}

static bool
precedes(const struct policy_verdict *a, const struct policy_verdict *b)
{
    return a->out.preference == b->out.preference ? a->rule < b->rule
                                                  : a->out.preference > b->out.preference;
}

/* The texts stay borrowed. false: no memory. */
static bool
copy_list(struct arena *arena, struct text_list *list)
{
    const struct span items = span_from(list->items, list->count * sizeof(struct span));
    struct span *copy = items.size == 0 ? NULL : arena_take(arena, items.size);
    if (copy != NULL) {
        list->items = memcpy(copy, items.data, items.size);
    }
    return items.size == 0 || copy != NULL;
}

/* *verdict is that on the first class, and becomes the first part. false: no memory. */
static bool
evaluate_others(
    struct rib *rib, uint32_t link, const struct advertisement *in, struct rib_verdict *verdict)
{
    uint32_t count = provider_classes_count(in);
    struct rib_verdict *verdicts = arena_take(&rib->scratch, count * sizeof(*verdicts));
    if (verdicts == NULL) {
        return false;
    }
    struct provider_classes classes;
    verdicts[0] = *verdict;
    provider_classes_begin(&classes, in);
    while (provider_classes_next(&classes)) {
        struct rib_verdict *its = &verdicts[classes.index];
        /* The verdict borrows the lists, which the iterator reuses. */
        struct advertisement one = classes.one;
        if (!copy_list(&rib->scratch, &one.tags) || !copy_list(&rib->scratch, &one.path)) {
            return false;
        }
        (void)evaluate_way(rib, link, &one, &its->of);
        if (its->of.action == POLICY_ACCEPT &&
            !rib_is_too_long(rib->links[link].policy, &classes.one)) {
            its->classes = UINT64_C(1) << classes.index;
        }
    }
    struct rib_verdict *first = NULL;
    for (uint32_t i = 0; i < count; i++) {
        if (verdicts[i].classes == 0) {
            continue;
        }
        if (!gather_part(rib, link, &verdicts[i], count - i)) {
            return false;
        }
        struct rib_verdict **at = &first;
        while (*at != NULL && !precedes(&verdicts[i].of, &(*at)->of)) {
            at = &(*at)->next;
        }
        verdicts[i].next = *at;
        *at = &verdicts[i];
    }
    *verdict = first != NULL ? *first : *verdict;
    return true;
}

enum prune_reason
rib_evaluate_route(
    struct rib *rib, uint32_t link, const struct advertisement *in, struct rib_verdict *verdict)
{
    struct advertisement first = *in;
    first.other_classes = SPAN_NONE;
    arena_reset(&rib->scratch);
    enum prune_reason reason = (in->other_classes.size > 0 ? evaluate_way : evaluate_class)(
        rib, link, &first, &verdict->of);
    verdict->classes = verdict->of.action == POLICY_ACCEPT;
    verdict->next = NULL;
    if (in->other_classes.size > 0 && !evaluate_others(rib, link, in, verdict)) {
        rib_note_dropped(rib, link, in->identity.name);
        *verdict = (struct rib_verdict){ .of.rule = POLICY_NO_RULE };
        return PRUNE_LIMIT_EXCEEDED;
    }
    return reason;
}

/* Parts. */

/* The hash has a secret, so a partner cannot name a part in an ANNOUNCE or WITHDRAW. */
static uint64_t
part_id(const struct rib *rib, const struct rib_import *import, const struct rib_verdict *verdict)
{
    const struct hash_key *secret = &rib->config.hash_key;
    return text_list_fold(secret, hash_fold(secret, import->announced_id, verdict->of.rule_id),
        &verdict->of.out.path);
}

bool
rib_parts_keep(
    struct rib *rib, struct rib_import *import, const struct advertisement *route, uint64_t classes)
{
    if (classes <= 1) {
        return kept_set(&rib->kept, &import->in, route);
    }
    struct provider_classes first;
    provider_classes_begin(&first, route);
    while ((classes >> first.index & 1) == 0 && provider_classes_next(&first)) {
    }
    return kept_set(&rib->kept, &import->in, first.is_further ? &first.one : route) &&
           (!first.is_further || kept_set(&rib->kept, &import->whole, route));
}

void
rib_part_free(struct rib *rib, struct rib_import *part)
{
    kept_drop(&rib->kept, &part->in);
    kept_drop(&rib->kept, &part->whole);
    kept_drop(&rib->kept, &part->out);
    mem_give(rib->config.mem, part, sizeof(*part));
}

bool
rib_parts_create(struct rib *rib, struct rib_import *import, const struct rib_verdict *verdict)
{
    for (struct rib_import *last = import; (verdict = verdict->next) != NULL;
         last = last->next_part) {
        const struct advertisement in = rib_import_announced(import);
        struct rib_import *part = last->next_part = mem_take(rib->config.mem, sizeof(*part));
        if (part == NULL || !rib_parts_keep(rib, part, &in, verdict->classes) ||
            !kept_set(&rib->kept, &part->out, &verdict->of.out)) {
            return false;
        }
        part->route_id = part_id(rib, import, verdict);
        part->announced_id = import->announced_id;
        part->session = import->session;
        list_init(&part->in_offer);
        list_init(&part->in_session);
    }
    return true;
}

void
rib_parts_destroy(struct rib *rib, struct rib_import *import)
{
    for (struct rib_import *part; (part = import->next_part) != NULL;) {
        import->next_part = part->next_part;
        rib_part_free(rib, part);
    }
}

static void
note_steering(struct rib_import *part, const struct advertisement *out)
{
    bool hubs_hold_back = steering_holds_back(out->steering);
    part->is_steered = steering_has_keys(out->steering);
    if (out->other_classes.size > 0) {
        struct provider_classes classes;
        provider_classes_begin(&classes, out);
        while (provider_classes_next(&classes)) {
            hubs_hold_back &= steering_holds_back(classes.one.steering);
            part->is_steered |= steering_has_keys(classes.one.steering);
        }
    }
    part->is_held_back = part->weight == 0 || hubs_hold_back;
}

void
rib_parts_note(const struct rib *rib, struct rib_import *import, const struct rib_verdict *verdict)
{
    const struct rib_link *link = rib_link_of(rib, import->session);
    const struct advertisement *in = kept_attributes(rib_import_route(import));
    /* A call without a list reaches these. It names them if rules test classes, since a new one may be on its way. */
    const uint64_t unnamed = UINT64_MAX >> (PROVIDER_CLASSES_MAX - provider_classes_count(in)) &
                             ~provider_classes_further(in);
    const bool tests_classes = policy_settings(link->policy)->tests_classes[POLICY_IMPORT];
    for (; import != NULL && verdict != NULL; import = import->next_part, verdict = verdict->next) {
        import->rule = verdict->of.rule;
        import->retries = verdict->of.action == POLICY_ACCEPT ? (uint8_t)verdict->of.retries : 0;
        import->weight = (uint16_t)verdict->of.weight;
        import->has_weight = verdict->of.has_weight;
        import->classes = verdict->classes;
        import->has_keys = verdict->of.has_weight || verdict->of.has_preference;
        import->names_classes = in->has_classes && (tests_classes || verdict->classes != unnamed);
        if (verdict->of.action == POLICY_ACCEPT) {
            note_steering(import, &verdict->of.out);
        }
        import->asked = verdict->of.rule_id.size > 0;
        import->rule_reason = verdict->of.reason;
        import->policy_number = link->policy_number;
    }
}

bool
rib_parts_stay(
    const struct rib *rib, const struct rib_import *import, const struct rib_verdict *verdict)
{
    const struct rib_import *part = import;
    while (part != NULL && verdict != NULL && part->classes == verdict->classes &&
           rib_kept_equal(&part->out, &verdict->of.out) &&
           (part == import || part->route_id == part_id(rib, import, verdict))) {
        part = part->next_part;
        verdict = verdict->next;
    }
    return part == NULL && verdict == NULL;
}

void
rib_parts_offer(struct rib *rib, struct rib_import *import)
{
    struct map *parts = &rib_session_at(rib, import->session)->parts;
    for (struct rib_import *last = import, *part; (part = last->next_part) != NULL; last = part) {
        const struct advertisement out = rib_import_out(part);
        uint64_t hash = rib_hash_number(rib, part->route_id);
        part->offer = map_insert(parts, hash, part) ? rib_offer_ensure(rib, &out) : NULL;
        if (part->offer == NULL) {
            map_remove(parts, hash, &part->route_id);
            rib_note_dropped(rib, rib_import_link(import), out.identity.name);
            rib_parts_destroy(rib, last);
            return;
        }
        part->state = RIB_IMPORT_CANDIDATE;
        part->epoch = import->epoch;
        part->since = import->since;
        rib_offer_add(rib, part->offer, part);
    }
}

void
rib_parts_retire(struct rib *rib, struct rib_import *import)
{
    struct map *parts = &rib_session_at(rib, import->session)->parts;
    for (struct rib_import *part = import->next_part; part != NULL; part = part->next_part) {
        map_remove(parts, rib_hash_number(rib, part->route_id), &part->route_id);
        rib_offer_remove(rib, part);
    }
    rib_parts_destroy(rib, import);
}
