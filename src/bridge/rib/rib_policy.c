/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_policy.c - who judges: the policy of each link, the period in which its verdicts hold, how often each rule
 * decided, and what another policy would have said.
 */
#include "bridge/rib/rib_path.h"
#include "bridge/rib/rib_state.h"

/* ---- The policy in use ---- */

/* Bytes of rib_link.uses. */
static size_t
uses_size(const struct policy *policy)
{
    return policy == NULL ? 0
                          : ((size_t)policy_rule_count(policy, POLICY_EXPORT) +
                                policy_rule_count(policy, POLICY_IMPORT) + 2) *
                                sizeof(struct rib_rule_use);
}

/* Replace the link's counters by those for the policy that it gets next. false: no memory, nothing changed. */
static bool
renew_uses(struct rib *rib, struct rib_link *port, const struct policy *policy)
{
    struct rib_rule_use *uses =
        policy == NULL ? NULL : mem_take(rib->config.mem, uses_size(policy));
    if (policy != NULL && uses == NULL) {
        return false;
    }
    mem_give(rib->config.mem, port->uses, uses_size(port->policy));
    port->uses = uses;
    return true;
}

static void
begin_period(struct rib *rib, struct rib_link *port)
{
    const struct policy_period for_ever = { .from = POLICY_VALID_FROM_EVER,
        .until = POLICY_VALID_FOR_EVER };
    port->period = port->policy == NULL ? for_ever : policy_period(port->policy, rib->now);
    port->stamp++;
    port->period_at = rib->now;
}

bool
rib_policy_selects_transit(const struct policy *policy)
{
    const struct policy_settings *settings = policy_settings(policy);
    return settings->passes_through &&
           (settings->route_freedom != ROUTE_ANY_ORIGIN || settings->tests_classes[POLICY_EXPORT]);
}

/* Find which imports the policies need as services. true: that has changed. */
static bool
update_transit(struct rib *rib)
{
    bool passes = false;
    bool selects = false;
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        passes = passes || policy_settings(rib->links[i].policy)->passes_through;
        selects = selects || rib_policy_selects_transit(rib->links[i].policy);
    }
    bool has_changed = passes != rib->passes_through || selects != rib->selects_transit;
    rib->passes_through = passes;
    rib->selects_transit = selects;
    return has_changed;
}

void
rib_policies_init_link(struct rib *rib, uint32_t link)
{
    struct rib_link *port = &rib->links[link];
    arena_init(&port->candidate.arena, rib->config.mem);
    port->policy_number = port->judged_number = 1;
    begin_period(rib, port);
}

bool
rib_policies_init(struct rib *rib)
{
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        struct rib_link *port = &rib->links[i];
        struct policy *policy = rib->config.policies[i];
        if (!renew_uses(rib, port, policy)) {
            return false;
        }
        port->policy = policy_ref(policy);
        begin_period(rib, port);
    }
    (void)update_transit(rib);
    return true;
}

void
rib_policies_destroy(struct rib *rib)
{
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        struct rib_link *port = &rib->links[i];
        rib_forget_candidate(rib, i);
        mem_give(rib->config.mem, port->uses, uses_size(port->policy));
        policy_unref(port->policy);
        policy_unref(port->old);
    }
}

static uint64_t
count_known(const struct rib *rib, const struct rib_link *port)
{
    return (uint64_t)rib->services.count + port->counts.table[POLICY_LIMIT_FUNCTIONS];
}

/* Once everything is judged again. */
static void
release_old_policy(struct rib_link *port)
{
    if (port->left == 0) {
        policy_unref(port->old);
        port->old = NULL;
    }
}

/* Everything of the link is to be judged again. */
static void
rib_judge_again(struct rib *rib, uint32_t link)
{
    struct rib_link *port = &rib->links[link];
    rib->changes++;
    rib->decision++;
    if (port->left == 0) {
        port->earlier = port->judged_number == port->policy_number ? port->policy : port->old;
        port->earlier_at = port->period_at;
    }
    port->judged_number = port->policy_number;
    rib_flag_set_all(port, RIB_UNJUDGED);
    begin_period(rib, port);
    port->left = count_known(rib, port);
    port->judging = (struct rib_walk){ .cursor = 0 };
    release_old_policy(port);
}

bool
rib_replacing(const struct rib *rib, uint32_t link)
{
    return rib->links[link].old != NULL;
}

bool
rib_replace_policy(struct rib *rib, uint32_t link, struct policy *policy)
{
    rib->changes++;
    struct rib_link *port = &rib->links[link];
    if (port->old != NULL || !renew_uses(rib, port, policy)) {
        return false;
    }
    /* What it judged speaks of its rules until it is judged again. */
    port->old = port->policy;
    port->policy = policy_ref(policy);
    port->policy_number++;
    port->since = rib->now;
    bool changes_transit = update_transit(rib);
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        /* What comes over the others is passed on only while somebody wants it. A link that is gone gets nothing. */
        bool others = changes_transit && !rib->links[i].retired;
        if (i == link || others) {
            rib_judge_again(rib, i);
        }
    }
    return true;
}

uint32_t
rib_policy_number(const struct rib *rib, uint32_t link)
{
    return rib->links[link].policy_number;
}

struct wall
rib_policy_since(const struct rib *rib, uint32_t link)
{
    return rib->links[link].since;
}

struct policy *
rib_policy(const struct rib *rib, uint32_t link)
{
    CHECK(link < rib->config.link_count);
    return rib->links[link].policy;
}

/* ---- Time ---- */

__attribute__((noinline)) static void
follow_periods(struct rib *rib, struct wall wall)
{
    rib->period =
        (struct policy_period){ .from = POLICY_VALID_FROM_EVER, .until = POLICY_VALID_FOR_EVER };
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        struct policy_period period = rib->links[i].period;
        if (rib->links[i].since.ns == 0) {
            rib->links[i].since = wall;
        }
        /* Also back: a wall clock may be set. */
        if (wall.ns >= period.until.ns || wall.ns < period.from.ns) {
            rib_judge_again(rib, i);
            period = rib->links[i].period;
        }
        rib->period.from.ns =
            period.from.ns > rib->period.from.ns ? period.from.ns : rib->period.from.ns;
        rib->period.until.ns =
            period.until.ns < rib->period.until.ns ? period.until.ns : rib->period.until.ns;
    }
    rib->period_of = rib->changes;
}

void
rib_set_time(struct rib *rib, struct now now)
{
    struct wall wall = now.wall;
    rib->mono = now.mono;
    rib->now = wall;
    if (rib->period_of == rib->changes && wall.ns >= rib->period.from.ns &&
        wall.ns < rib->period.until.ns) {
        return;
    }
    follow_periods(rib, wall);
}

struct wall
rib_deadline(const struct rib *rib)
{
    if (rib->period_of == rib->changes) {
        return rib->period.until;
    }
    struct wall first = POLICY_VALID_FOR_EVER;
    for (uint32_t i = 0; i < rib->config.link_count; i++) {
        struct wall until = rib->links[i].period.until;
        first = until.ns < first.ns ? until : first;
    }
    return first;
}

/* ---- Judging ---- */

static enum prune_reason
evaluate_now(struct rib *rib, struct policy *policy, enum policy_direction direction,
    const struct advertisement *facts, struct policy_verdict *verdict)
{
    arena_reset(&rib->scratch);
    return rib_evaluate(rib->now, policy, direction, facts, &rib->scratch, verdict);
}

static struct rib_rule_use *
find_use(const struct rib_link *port, enum policy_direction direction, uint32_t rule)
{
    if (port->policy == NULL) {
        return NULL;
    }
    uint32_t count = policy_rule_count(port->policy, direction);
    CHECK(rule == POLICY_NO_RULE || rule < count);
    uint32_t first =
        direction == POLICY_EXPORT ? 0 : policy_rule_count(port->policy, POLICY_EXPORT) + 1;
    return &port->uses[first + (rule == POLICY_NO_RULE ? count : rule)];
}

struct rib_rule_use
rib_rule_use(const struct rib *rib, uint32_t link, enum policy_direction direction, uint32_t rule)
{
    const struct rib_rule_use *use = find_use(&rib->links[link], direction, rule);
    return use == NULL ? (struct rib_rule_use){ .hits = 0 } : *use;
}

/* ---- The candidate ---- */

/* The `rule_after` of a function that a limit removes. */
#define BY_LIMITS SPAN("import.limits")

static bool
is_comparing(const struct rib_candidate *candidate)
{
    return candidate->is_there && !candidate->ended;
}

/* false: they agree. */
static bool
differ(const struct policy_verdict *today, const struct policy_verdict *then,
    enum rib_difference_kind *kind)
{
    bool accepted = today->action == POLICY_ACCEPT;
    if (accepted != (then->action == POLICY_ACCEPT)) {
        *kind = accepted ? RIB_VANISHES : RIB_APPEARS;
        return true;
    }
    if (!accepted ||
        (rib_advertisement_equal(&today->out, &then->out) && today->weight == then->weight &&
            today->has_weight == then->has_weight && today->uncompressed == then->uncompressed &&
            today->replies == then->replies)) {
        return false;
    }
    bool same_name = span_equal(today->out.identity.name, then->out.identity.name);
    *kind = same_name ? RIB_ALTERED : RIB_RENAMED;
    return true;
}

struct rib_difference
rib_find_difference(const struct rib_comparer *comparer, const struct advertisement *facts,
    const struct policy_verdict *today)
{
    enum policy_direction direction = comparer->direction;
    struct rib_difference found = { .function = SPAN_NONE };
    struct policy_verdict before = *today;
    struct policy_verdict after;
    for (struct wall at = comparer->now;;) {
        enum rib_difference_kind kind = RIB_ALTERED;
        (void)rib_evaluate(at, comparer->wanted, direction, facts, comparer->scratch, &after);
        bool differs = differ(&before, &after, &kind) &&
                       (today->action == POLICY_ACCEPT || kind == RIB_APPEARS);
        bool is_loss = differs && (kind == RIB_VANISHES || kind == RIB_RENAMED);
        bool is_first =
            found.function.size == 0 || (kind == RIB_APPEARS && found.kind == RIB_ALTERED);
        if (is_loss || (differs && is_first)) {
            found = (struct rib_difference){ .kind = kind,
                .direction = direction,
                .function = facts->identity.name,
                .version = facts->identity.version_text,
                .before = before.action == POLICY_ACCEPT ? before.out.identity.name : SPAN_NONE,
                .after = after.action == POLICY_ACCEPT ? after.out.identity.name : SPAN_NONE,
                .rule_before = before.rule_id,
                .rule_after = after.rule_id,
                .at.ns = at.ns == comparer->now.ns ? 0 : at.ns };
        }
        const struct wall next = policy_next_change(comparer->in_use, direction, facts, at);
        at = policy_next_change(comparer->wanted, direction, facts, at);
        at = next.ns < at.ns ? next : at;
        if (is_loss || at.ns == POLICY_VALID_FOR_EVER.ns) {
            return found;
        }
        (void)rib_evaluate(at, comparer->in_use, direction, facts, comparer->scratch, &before);
    }
}

void
rib_count_difference(struct rib_comparison *counted, struct arena *kept,
    enum policy_direction direction, const struct policy_verdict *today,
    struct rib_difference found)
{
    counted->compared++;
    counted->accepted += today->action == POLICY_ACCEPT;
    counted->losses[direction].accepted += today->action == POLICY_ACCEPT;
    if (found.function.size == 0) {
        return;
    }
    counted->counts[found.kind]++;
    counted->losses[direction].gone += found.kind == RIB_VANISHES || found.kind == RIB_RENAMED;
    if (counted->items == NULL) {
        counted->items = arena_take(kept, RIB_DIFFERENCES_MAX * sizeof(found));
    }
    struct span *texts[] = { &found.function, &found.version, &found.before, &found.after,
        &found.rule_before, &found.rule_after };
    bool fits = counted->items != NULL && counted->item_count < RIB_DIFFERENCES_MAX;
    for (size_t i = 0; fits && i < COUNT_OF(texts); i++) {
        *texts[i] = arena_copy(kept, *texts[i]);
        fits = texts[i]->data != NULL;
    }
    if (fits) {
        counted->items[counted->item_count++] = found;
    }
}

static void
count_for_link(struct rib_link *link, enum policy_direction direction,
    const struct policy_verdict *today, struct rib_difference found)
{
    found.rule_after = link->candidate.closes_link ? BY_LIMITS : found.rule_after;
    if (!link->candidate.is_measuring) {
        rib_count_difference(
            &link->candidate.counted, &link->candidate.arena, direction, today, found);
    }
}

/* No rule can send a function in transit to a federation that it has passed, or beyond its last hop. */
static bool
can_reach(const struct rib *rib, uint32_t link, const struct advertisement *facts)
{
    return facts->path.count <= 1 ||
           rib_path_may_enter(&facts->path, facts->hops_left, rib->config.link_federations[link]);
}

/* Whether the candidate exports this other provider of the same version and resources under the lost name. */
static bool
keeps_name(const struct rib_comparer *comparer, const struct rib_service *one,
    const struct advertisement *facts, const struct rib_difference *loss)
{
    const struct advertisement other = kept_view(&one->facts);
    struct policy_verdict then;
    if (rib_is_stand_in(one) ||
        version_compare(other.identity.version, facts->identity.version) != 0 ||
        !text_list_equal(&other.resources, &facts->resources)) {
        return false;
    }
    (void)rib_evaluate(loss->at.ns == 0 ? comparer->now : loss->at, comparer->wanted, POLICY_EXPORT,
        &other, comparer->scratch, &then);
    return then.action == POLICY_ACCEPT && span_equal(then.out.identity.name, loss->before);
}

/* Whether another class of our cluster, or another origin, keeps the name that the candidate takes from `facts`. */
static bool
remains_exported(const struct rib *rib, uint32_t link, const struct rib_comparer *comparer,
    const struct advertisement *facts, const struct rib_difference *loss)
{
    const struct rib_name *name = rib_name_find(rib, facts->identity.name);
    if (name == NULL) {
        return false;
    }
    const bool may_differ =
        facts->path.count > 1 || policy_settings(comparer->wanted)->tests_classes[POLICY_EXPORT];
    bool remains = false;
    for (const struct rib_service *one = name->services; may_differ && one != NULL;
         one = one->next_of_name) {
        remains = remains || keeps_name(comparer, one, facts, loss);
    }
    LIST_EACH (const struct rib_offer, offer, &name->offers, in_name) {
        LIST_EACH (const struct rib_service, one, &offer->transit, in_offer) {
            const struct advertisement *other = kept_attributes(&one->facts);
            remains = remains ||
                      (!span_equal(other->origin, facts->origin) && can_reach(rib, link, other) &&
                          keeps_name(comparer, one, facts, loss));
        }
    }
    return remains;
}

static struct rib_difference
find_difference(struct rib *rib, const struct rib_link *port, enum policy_direction direction,
    const struct advertisement *facts, const struct policy_verdict *today)
{
    const struct rib_comparer comparer = { port->policy, port->candidate.policy, direction,
        rib->now, &rib->candidate_scratch };
    arena_reset(&rib->candidate_scratch);
    struct rib_difference found = rib_find_difference(&comparer, facts, today);
    if (found.kind == RIB_VANISHES &&
        remains_exported(rib, (uint32_t)(port - rib->links), &comparer, facts, &found)) {
        found.kind = RIB_ALTERED;
        found.after = found.before;
    }
    return found;
}

static void
rib_service_compared(struct rib *rib, uint32_t link, const struct rib_service *service)
{
    struct rib_link *port = &rib->links[link];
    if (is_comparing(&port->candidate)) {
        port->candidate.left -= rib_flag_set(port, RIB_UNCOMPARED, service, false);
    }
}

bool
rib_candidate_needs_routes(const struct rib *rib, uint32_t link)
{
    const struct rib_candidate *candidate = &rib->links[link].candidate;
    return is_comparing(candidate) &&
           (rib->passes_through
                   ? !rib->selects_transit && rib_policy_selects_transit(candidate->policy)
                   : policy_settings(candidate->policy)->passes_through);
}

/* Note the name that the candidate gives a route. false: an earlier route of the offer has got it, and so outranks this one. */
static bool
claim_name(struct rib *rib, const struct rib_link *port, const struct advertisement *facts,
    struct rib_claims *claims)
{
    struct policy_verdict then;
    (void)evaluate_now(rib, port->candidate.policy, POLICY_EXPORT, facts, &then);
    if (then.action != POLICY_ACCEPT) {
        return true;
    }
    uint64_t hash = rib_hash_name(rib, then.out.identity.name);
    for (uint32_t i = 0; i < claims->count; i++) {
        if (claims->hashes[i] == hash) {
            return false;
        }
    }
    if (claims->count < COUNT_OF(claims->hashes)) {
        claims->hashes[claims->count++] = hash;
    }
    return true;
}

void
rib_compare_transit(struct rib *rib, uint32_t link, const struct advertisement *facts, bool is_best,
    struct rib_claims *claims)
{
    struct rib_link *port = &rib->links[link];
    if (!can_reach(rib, link, facts)) {
        return;
    }
    bool is_free = claim_name(rib, port, facts, claims);
    if (is_best ? rib->passes_through
                : !is_free || !rib_policy_selects_transit(port->candidate.policy)) {
        return;
    }
    struct policy_verdict today;
    (void)evaluate_now(rib, port->policy, POLICY_EXPORT, facts, &today);
    const struct rib_difference found =
        rib_heed_holder(rib, link, facts, find_difference(rib, port, POLICY_EXPORT, facts, &today));
    if (is_best || (found.function.size > 0 && found.kind == RIB_APPEARS)) {
        rib_count_difference(
            &port->candidate.counted, &port->candidate.arena, POLICY_EXPORT, &today, found);
    }
}

static bool
may_have_other_origin(const struct rib_service *service)
{
    const struct rib_offer *offer = service->offer;
    return offer == NULL ? !list_empty(&service->name->offers)
                         : service->name->services != NULL ||
                               offer->candidates.next != offer->candidates.prev;
}

uint32_t
rib_compare_service(struct rib *rib, uint32_t link, const struct rib_service *service)
{
    const struct rib_link *first = &rib->links[link];
    const struct advertisement facts = kept_view(&service->facts);
    struct policy_verdict today;
    (void)evaluate_now(rib, first->policy, POLICY_EXPORT, &facts, &today);
    const struct rib_difference found = find_difference(rib, first, POLICY_EXPORT, &facts, &today);
    uint32_t next = link;
    for (; next < rib->config.link_count; next++) {
        struct rib_link *port = &rib->links[next];
        /* Which other origins reach a link depends on its partner. */
        if (port->policy != first->policy || port->candidate.policy != first->candidate.policy ||
            (next > link && found.function.size > 0 && may_have_other_origin(service)) ||
            !is_comparing(&port->candidate) || !rib_flag_get(port, RIB_UNCOMPARED, service)) {
            break;
        }
        /* A next-best route counts only for a link that has it, or that may get it. */
        if (can_reach(rib, next, &facts) &&
            (rib_is_on_first_route(service) || rib_slot_find(rib, next, service) != NULL ||
                (found.function.size > 0 && found.kind == RIB_APPEARS))) {
            count_for_link(port, POLICY_EXPORT, &today, rib_heed_holder(rib, next, &facts, found));
        }
        rib_service_compared(rib, next, service);
    }
    return next - link;
}

enum prune_reason
rib_judge(struct rib *rib, uint32_t link, enum policy_direction direction,
    const struct advertisement *facts, struct policy_verdict *verdict)
{
    arena_reset(&rib->scratch);
    return rib_evaluate_further(rib, link, direction, facts, verdict);
}

enum prune_reason
rib_evaluate_further(struct rib *rib, uint32_t link, enum policy_direction direction,
    const struct advertisement *facts, struct policy_verdict *verdict)
{
    uint64_t denied = rib->config.mem->denied;
    enum prune_reason reason =
        rib_evaluate(rib->now, rib->links[link].policy, direction, facts, &rib->scratch, verdict);
    if (reason == PRUNE_LIMIT_EXCEEDED && rib->config.mem->denied != denied) {
        rib_note_dropped(rib, link, facts->identity.name);
    }
    return reason;
}

static void
count_hit(struct rib *rib, struct rib_link *link, enum policy_direction direction, uint32_t rule)
{
    struct rib_rule_use *use = find_use(link, direction, rule);
    if (use != NULL) {
        use->hits++;
        use->last_hit = rib->now;
    }
}

void
rib_count_export_verdict(struct rib *rib, uint32_t link, const struct advertisement *facts,
    const struct policy_verdict *verdict)
{
    struct rib_link *port = &rib->links[link];
    count_hit(rib, port, POLICY_EXPORT, verdict->rule);
    if (is_comparing(&port->candidate)) {
        count_for_link(port, POLICY_EXPORT, verdict,
            rib_heed_holder(
                rib, link, facts, find_difference(rib, port, POLICY_EXPORT, facts, verdict)));
    }
}

/* What has been done already for the same announcement in another session of the link. */
struct duplicate {
    bool is_evaluated;
    bool is_compared;
};

static struct duplicate
find_duplicate(const struct rib *rib, uint32_t session, uint64_t route_id, uint64_t digest,
    const struct advertisement *in)
{
    const struct rib_link *link = rib_link_of(rib, session);
    struct duplicate found = { .is_evaluated = false };
    RIB_EACH_SESSION (rib, session_id_link(session), other) {
        const struct rib_import *same =
            other->id == session ? NULL : rib_find_import(rib, other->id, route_id);
        if (same != NULL && !same->blocked &&
            (same->digest == digest || rib_equals_for_rules(rib_import_route(same), in))) {
            found.is_evaluated = found.is_evaluated || same->judged == link->stamp;
            found.is_compared = found.is_compared || same->compared == link->candidate.stamp;
        }
    }
    return found;
}

/* The decisions of the policy in use and of the candidate on each class of a route. */
struct class_outcomes {
    struct rib_difference differences[PROVIDER_CLASSES_MAX];
    struct span before[PROVIDER_CLASSES_MAX]; /* its name; empty: rejected */
    struct span after[PROVIDER_CLASSES_MAX];
    uint32_t count;
};

/* The first loss of a name, else the first difference. A name that another class keeps is altered. */
static struct rib_difference
summarize_classes(const struct class_outcomes *outcomes)
{
    const struct text_list before = { outcomes->before, outcomes->count };
    const struct text_list after = { outcomes->after, outcomes->count };
    struct rib_difference first = { .function = SPAN_NONE };
    for (uint32_t i = 0; i < outcomes->count; i++) {
        struct rib_difference found = outcomes->differences[i];
        if (found.function.size == 0) {
            continue;
        }
        if (found.kind == RIB_VANISHES && text_list_has(&after, found.before)) {
            found.kind = RIB_ALTERED;
            found.after = found.before;
        } else if (found.kind == RIB_RENAMED && text_list_has(&after, found.before)) {
            found.kind = RIB_APPEARS;
            found.before = SPAN_NONE;
        }
        if (found.kind == RIB_APPEARS && found.at.ns == 0 && text_list_has(&before, found.after)) {
            found.kind = RIB_ALTERED;
            found.before = found.after;
        }
        if (found.kind == RIB_VANISHES || found.kind == RIB_RENAMED) {
            return found;
        }
        first = first.function.size == 0 ? found : first;
    }
    return first;
}

/* NULL if the policy's limit of names rejects this class. The first class decides for the whole route instead. */
static const struct policy *
policy_for_class(const struct policy *policy, const struct provider_classes *classes)
{
    return classes->index > 0 && rib_is_too_long(policy, &classes->one) ? NULL : policy;
}

/* A route counts once, so that the guard's share does not depend on the number of classes. */
static void
compare_route(struct rib *rib, struct rib_link *link, const struct advertisement *in)
{
    struct policy_verdict any = { .action = POLICY_REJECT };
    bool stays = false;
    struct class_outcomes outcomes;
    struct provider_classes classes;
    arena_reset(&rib->candidate_scratch);
    provider_classes_begin(&classes, in);
    do {
        enum prune_reason reason;
        const bool is_refused =
            rib_refuses_way(rib, (uint32_t)(link - rib->links), &classes.one, &reason);
        const struct rib_comparer comparer = {
            is_refused ? NULL : policy_for_class(link->policy, &classes),
            is_refused ? NULL : policy_for_class(link->candidate.policy, &classes), POLICY_IMPORT,
            rib->now, &rib->candidate_scratch
        };
        struct policy_verdict today;
        (void)rib_evaluate(
            rib->now, comparer.in_use, POLICY_IMPORT, &classes.one, comparer.scratch, &today);
        struct rib_difference found = rib_find_difference(&comparer, &classes.one, &today);
        found.rule_after = comparer.wanted == link->candidate.policy ? found.rule_after : BY_LIMITS;
        const struct span name =
            today.action == POLICY_ACCEPT ? today.out.identity.name : SPAN_NONE;
        any = name.size > 0 ? today : any;
        stays |= name.size > 0 && (found.kind != RIB_VANISHES || found.at.ns != 0);
        outcomes.differences[classes.index] = found;
        outcomes.before[classes.index] = name;
        outcomes.after[classes.index] = found.function.size > 0 ? found.after : name;
        outcomes.count = classes.index + 1;
    } while (provider_classes_next(&classes));
    struct rib_difference summary = summarize_classes(&outcomes);
    if (stays && rib_limit_preview(&link->candidate, in)) {
        summary = (struct rib_difference){ .kind = RIB_VANISHES,
            .direction = POLICY_IMPORT,
            .function = in->identity.name,
            .version = in->identity.version_text,
            .before = any.out.identity.name,
            .rule_before = any.rule_id,
            .rule_after = BY_LIMITS };
    }
    count_for_link(link, POLICY_IMPORT, &any, summary);
}

/* One hit for each rule that decides on some class of the route. */
static void
count_class_hits(struct rib *rib, struct rib_link *link, const struct advertisement *in)
{
    uint32_t rules[PROVIDER_CLASSES_MAX] = { 0 };
    struct provider_classes classes;
    provider_classes_begin(&classes, in);
    do {
        struct policy_verdict verdict;
        (void)rib_evaluate(
            rib->now, link->policy, POLICY_IMPORT, &classes.one, &rib->scratch, &verdict);
        bool is_new = true;
        for (uint32_t i = 0; i < classes.index; i++) {
            is_new = is_new && rules[i] != verdict.rule;
        }
        rules[classes.index] = verdict.rule;
        if (is_new) {
            count_hit(rib, link, POLICY_IMPORT, verdict.rule);
        }
    } while (provider_classes_next(&classes));
}

void
rib_count_import_verdict(struct rib *rib, uint32_t session, const struct link_route *route,
    const struct policy_verdict *verdict)
{
    struct rib_link *link = rib_link_of(rib, session);
    const struct duplicate duplicate =
        find_duplicate(rib, session, route->route_id, route->digest, &route->advertisement);
    if (!duplicate.is_evaluated && route->advertisement.other_classes.size > 0) {
        count_class_hits(rib, link, &route->advertisement);
    } else if (!duplicate.is_evaluated) {
        count_hit(rib, link, POLICY_IMPORT, verdict->rule);
    }
    if (!duplicate.is_compared && is_comparing(&link->candidate)) {
        compare_route(rib, link, &route->advertisement);
    }
}

void
rib_compare_import(struct rib *rib, const struct rib_import *import)
{
    const struct advertisement in = rib_import_announced(import);
    if (!find_duplicate(rib, import->session, import->route_id, import->digest, &in).is_compared) {
        compare_route(rib, rib_link_of(rib, import->session), &in);
    }
}

void
rib_begin_comparison(struct rib *rib, struct rib_link *link)
{
    link->candidate.stamp++;
    rib_flag_set_all(link, RIB_UNCOMPARED);
    link->candidate.left = count_known(rib, link);
    link->comparing = (struct rib_walk){ .cursor = 0 };
}

void
rib_compare_policy(struct rib *rib, uint32_t link, struct policy *candidate)
{
    struct rib_link *port = &rib->links[link];
    struct rib_candidate *made = &port->candidate;
    rib->changes++;
    policy_ref(candidate);
    rib_forget_candidate(rib, link);
    made->is_there = true;
    rib_limit_begin_preview(port, candidate);
    made->policy = made->closes_link ? NULL : policy_ref(candidate);
    policy_unref(candidate);
    rib_begin_comparison(rib, port);
    for (uint32_t i = 0; i < rib->config.link_count && rib_candidate_needs_routes(rib, link); i++) {
        RIB_EACH_SESSION (rib, i, session) {
            session->hearing.walks[RIB_PREVIEWS] = session->hearing.imports.next;
        }
    }
}

static bool
awaits_routes(const struct rib *rib, uint32_t link)
{
    for (uint32_t i = 0; i < rib->config.link_count && rib_candidate_needs_routes(rib, link); i++) {
        RIB_EACH_SESSION (rib, i, session) {
            if (session->hearing.walks[RIB_PREVIEWS] != NULL) {
                return true;
            }
        }
    }
    return false;
}

void
rib_end_comparison(struct rib *rib, uint32_t link)
{
    struct rib_candidate *candidate = &rib->links[link].candidate;
    candidate->ended = candidate->is_there;
    candidate->left = 0;
    candidate->is_measuring = false;
    policy_unref(candidate->policy);
    candidate->policy = NULL;
}

void
rib_forget_candidate(struct rib *rib, uint32_t link)
{
    struct rib_candidate *candidate = &rib->links[link].candidate;
    policy_unref(candidate->policy);
    arena_destroy(&candidate->arena);
    *candidate = (struct rib_candidate){ .stamp = candidate->stamp };
    arena_init(&candidate->arena, rib->config.mem);
}

struct rib_comparison
rib_comparison(const struct rib *rib, uint32_t link)
{
    const struct rib_candidate *candidate = &rib->links[link].candidate;
    struct rib_comparison comparison = candidate->counted;
    comparison.is_there = candidate->is_there;
    comparison.whole = candidate->is_there && candidate->left == 0 && !candidate->is_measuring &&
                       !awaits_routes(rib, link);
    return comparison;
}

const char *
rib_difference_kind_name(enum rib_difference_kind kind)
{
    switch (kind) {
    case RIB_APPEARS:
        return "appear";
    case RIB_VANISHES:
        return "vanish";
    case RIB_RENAMED:
        return "rename";
    case RIB_ALTERED:
        return "alter";
    }
    return "unknown";
}

/* ---- What is left to do ---- */

static void
mark(uint64_t *left, uint32_t stamp, uint32_t *item)
{
    if (*item != stamp) {
        CHECK(*left > 0);
        (*left)--;
        *item = stamp;
    }
}

void
rib_mark_compared(struct rib *rib, struct rib_import *import)
{
    struct rib_candidate *candidate = &rib_link_of(rib, import->session)->candidate;
    if (is_comparing(candidate)) {
        mark(&candidate->left, candidate->stamp, &import->compared);
    }
}

void
rib_mark_judged(struct rib *rib, struct rib_import *import)
{
    struct rib_link *port = rib_link_of(rib, import->session);
    mark(&port->left, port->stamp, &import->judged);
    rib_mark_compared(rib, import);
    release_old_policy(port);
}

void
rib_service_judged(struct rib *rib, uint32_t link, const struct rib_service *service)
{
    struct rib_link *port = &rib->links[link];
    port->left -= rib_flag_set(port, RIB_UNJUDGED, service, false);
    rib_service_compared(rib, link, service);
    release_old_policy(port);
}
