/* SPDX-License-Identifier: Apache-2.0 */
/* rib_import.c - from the links to the cluster: import policy makes candidates for offers (rib_offer.c). */
#include "bridge/rib/rib_path.h"
#include "bridge/rib/rib_state.h"
#include "core/limits.h"
#include "policy/policy_class_rule.h"

/* It is in the table of its session. */
static void
import_enter(struct rib *rib, struct rib_import *import)
{
    struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    list_push(&hearing->imports, &import->in_session);
    rib_limit_note_table(rib, import, true);
    link_table_add(&hearing->table, import->digest);
    hearing->confirmed += import->epoch == hearing->epoch;
}

static void
import_leave(struct rib *rib, struct rib_import *import)
{
    struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    for (uint32_t walk = 0; walk < RIB_HEARING_WALK_COUNT; walk++) {
        if (hearing->walks[walk] == &import->in_session) {
            hearing->walks[walk] = import->in_session.next;
        }
    }
    list_remove(&import->in_session);
    rib_limit_note_table(rib, import, false);
    link_table_remove(&hearing->table, import->digest);
    hearing->confirmed -= import->epoch == hearing->epoch;
}

/* In no table any more. */
static void
import_destroy(struct rib *rib, struct rib_import *import)
{
    rib_parts_destroy(rib, import);
    rib_part_free(rib, import);
}

bool
rib_import_is_for_rules(const struct rib *rib, const struct rib_import *import)
{
    enum prune_reason reason;
    const struct advertisement in = rib_import_announced(import);
    return !import->blocked && !rib_refuses_route(rib, rib_import_link(import), &in, &reason) &&
           !rib_is_too_long(rib_link_of(rib, import->session)->policy, &in);
}

static enum prune_reason
judge(
    struct rib *rib, uint32_t session, const struct link_route *route, struct rib_verdict *verdict)
{
    const struct advertisement *in = &route->advertisement;
    uint32_t link = session_id_link(session);
    enum prune_reason reason;
    *verdict = (struct rib_verdict){ .of.rule = POLICY_NO_RULE };
    if (rib_refuses_route(rib, link, in, &reason)) {
        verdict->of.reason = reason == PRUNE_OPERATOR ? SPAN(RIB_TEXT_BLOCKED) : SPAN_NONE;
        return reason;
    }
    if (rib_is_too_long(rib->links[link].policy, in)) {
        verdict->of.reason =
            SPAN("its name, its id or a tag is longer than import.limits.name allows");
        return PRUNE_LIMIT_EXCEEDED;
    }
    reason = rib_evaluate_route(rib, link, in, verdict);
    rib_count_import_verdict(rib, session, route, &verdict->of);
    if (verdict->of.action == POLICY_ACCEPT &&
        rib_holds_back(rib, session, route->route_id, &verdict->of.reason)) {
        verdict->of.action = POLICY_REJECT;
        return PRUNE_DAMPED;
    }
    return reason;
}

/* Only functions that the rules accept count for a blocking limit, so the others displace none. */
static bool
needs_slot(struct rib *rib, uint32_t session, const struct advertisement *in)
{
    uint32_t link = session_id_link(session);
    enum prune_reason reason;
    struct rib_verdict verdict;
    if (rib_refuses_route(rib, link, in, &reason) || rib_is_too_long(rib->links[link].policy, in)) {
        return false;
    }
    (void)rib_evaluate_route(rib, link, in, &verdict);
    return verdict.of.action == POLICY_ACCEPT;
}

/* In no table yet. */
static struct rib_import *
import_create(struct rib *rib, uint32_t session, const struct link_route *route,
    const struct rib_verdict *verdict)
{
    struct rib_import *import = mem_take(rib->config.mem, sizeof(*import));
    if (import == NULL) {
        return NULL;
    }
    bool kept = rib_parts_keep(rib, import, &route->advertisement, verdict->classes);
    if (kept && verdict->of.action == POLICY_ACCEPT) {
        kept = kept_set(&rib->kept, &import->out, &verdict->of.out);
    }
    if (!kept) {
        import_destroy(rib, import);
        return NULL;
    }
    import->in_size = rib_limit_size(&route->advertisement);
    import->session = (uint16_t)session;
    import->route_id = import->announced_id = route->route_id;
    import->digest = route->digest;
    import->epoch = rib_session_at(rib, session)->hearing.epoch;
    import->since = rib->mono;
    list_init(&import->in_offer);
    list_init(&import->in_session);
    if (verdict->of.action == POLICY_ACCEPT && !rib_parts_create(rib, import, verdict)) {
        import_destroy(rib, import);
        return NULL;
    }
    rib_parts_note(rib, import, verdict);
    return import;
}

static void
reject(struct rib *rib, struct rib_import *import, enum prune_reason reason)
{
    const struct rib_event event = {
        .kind = RIB_EVENT_REJECTED,
        .session = import->session,
        .direction = POLICY_IMPORT,
        .reason = reason,
        .function = identity_name(import->in.identity),
        .rule_id = rib_import_rule_id(rib, import),
        .rule_reason = import->rule_reason,
    };
    import->state = RIB_IMPORT_REJECTED;
    import->reason = reason;
    rib_limit_note_state(rib, import, true);
    rib_report_rejected(rib, import);
    rib_note_event(rib, &event);
}

static void
become_candidate(struct rib *rib, struct rib_import *import)
{
    const struct advertisement out = rib_import_out(import);
    struct rib_offer *offer = rib_offer_ensure(rib, &out);
    if (offer == NULL) {
        rib_note_dropped(rib, rib_import_link(import), out.identity.name);
        rib_parts_destroy(rib, import);
        reject(rib, import, PRUNE_LIMIT_EXCEEDED);
        return;
    }
    import->state = RIB_IMPORT_CANDIDATE;
    import->offer = offer;
    rib_limit_note_state(rib, import, true);
    rib_session_at(rib, import->session)->reporting.changes++;
    rib_offer_add(rib, offer, import);
    rib_parts_offer(rib, import);
    rib_review_ids(rib, import);
}

static void
unblock(struct rib *rib, struct rib_import *import)
{
    import->blocked = false;
    list_remove(&import->in_offer);
    rib_limit_note_blocked(rib, import);
}

/* Take an import out of the decision. Its offer, if it had been made with it, changes. */
static void
retire(struct rib *rib, struct rib_import *import)
{
    rib_limit_note_state(rib, import, false);
    switch (import->state) {
    case RIB_IMPORT_REJECTED:
        rib_report_gone(rib, import);
        if (import->blocked) {
            unblock(rib, import);
        }
        return;
    case RIB_IMPORT_CANDIDATE:
        break;
    }
    rib_session_at(rib, import->session)->reporting.changes++;
    rib_parts_retire(rib, import);
    rib_offer_remove(rib, import);
}

/* Whether only the lifetime, the health, the steering and the further classes of the route differ. */
static bool
is_same_function(const struct kept *before, const struct kept *after)
{
    struct advertisement view = kept_view(before);
    view.ttl_ns = kept_attributes(after)->ttl_ns;
    view.doubted = kept_attributes(after)->doubted;
    view.unreachable = kept_attributes(after)->unreachable;
    view.lacks_worker = kept_attributes(after)->lacks_worker;
    view.has_classes = kept_attributes(after)->has_classes;
    view.other_classes = kept_attributes(after)->other_classes;
    view.steering = kept_attributes(after)->steering;
    view.spec = kept_view(after).spec; /* it may follow its digest */
    return rib_kept_equal(after, &view);
}

bool
rib_imports_match(const struct rib_import *a, const struct rib_import *b)
{
    return is_same_function(&a->in, &b->in) && is_same_function(&a->out, &b->out);
}

static bool
is_cached(const struct rib *rib, const struct rib_import *import)
{
    return import->out.identity != NULL && kept_attributes(&import->out)->cache.is_allowed &&
           rib->config.cached_import_changed != NULL;
}

static void
notify_cache(const struct rib *rib, const struct rib_import *import, enum rib_import_change change)
{
    if (is_cached(rib, import)) {
        rib->config.cached_import_changed(rib->config.owner, import, change);
    }
}

static void
notify_parts(const struct rib *rib, const struct rib_import *import, enum rib_import_change change)
{
    for (const struct rib_import *part = import; part != NULL; part = part->next_part) {
        notify_cache(rib, part, change);
    }
}

/* End the answers that may be those of a class which has gone, and which a new policy rejects. */
static void
notify_narrowing(const struct rib *rib, const struct rib_import *import)
{
    const struct rib_link *link = rib_link_of(rib, import->session);
    bool has_answers = false;
    for (const struct rib_import *part = import; part != NULL; part = part->next_part) {
        has_answers = has_answers || is_cached(rib, part);
    }
    if (has_answers && import->policy_number != link->policy_number) {
        const struct advertisement in = rib_import_announced(import);
        if (policy_narrows_classes(link->old, link->policy, POLICY_IMPORT, &in, rib->now)) {
            notify_parts(rib, import, RIB_IMPORT_ENDS);
        }
    }
}

/* Whether a policy, and no new announcement, has changed the classes of a part. */
static bool
is_reclassified(const struct rib_import *known, const struct rib_import *next)
{
    return known->in.attributes == next->in.attributes &&
           known->whole.attributes == next->whole.attributes &&
           (known->classes != next->classes ||
               !span_equal(kept_attributes(&known->out)->other_classes,
                   kept_attributes(&next->out)->other_classes));
}

/* Tell the owner of stored answers that the parts of `next` take the place of the part `known`. */
static void
notify_replacement(
    const struct rib *rib, const struct rib_import *known, const struct rib_import *next)
{
    if (!is_cached(rib, known)) {
        return;
    }
    while (next != NULL && next->route_id != known->route_id) {
        next = next->next_part;
    }
    if (next == NULL || next->out.identity == NULL || known->state != RIB_IMPORT_CANDIDATE ||
        !rib_imports_match(known, next) || is_reclassified(known, next)) {
        notify_cache(rib, known, RIB_IMPORT_ENDS);
        return;
    }
    notify_cache(rib, next, RIB_IMPORT_REJUDGED);
    if (kept_attributes(&known->in)->unreachable && !kept_attributes(&next->in)->unreachable) {
        notify_cache(rib, known, RIB_IMPORT_RECOVERS);
    }
}

/* Remove the import from its session and from the offers, and free it. */
static void
forget_import(struct rib *rib, struct rib_import *import, enum rib_import_change change)
{
    uint64_t hash = rib_hash_number(rib, import->route_id);
    notify_parts(rib, import, change);
    retire(rib, import);
    rib_mark_judged(rib, import);
    map_remove(&rib_session_at(rib, import->session)->imports, hash, &import->route_id);
    rib_note_departure(rib, import);
    import_leave(rib, import);
    import_destroy(rib, import);
}

/* Where its verdict puts it. */
static void
settle_import(struct rib *rib, struct rib_import *import, const struct rib_verdict *verdict,
    enum prune_reason reason)
{
    if (verdict->of.action == POLICY_ACCEPT) {
        become_candidate(rib, import);
    } else {
        reject(rib, import, reason);
    }
    rib_note_lifetime(rib, import);
}

/* The import exceeds a limit, and waits for a slot. */
static void
block(struct rib *rib, struct rib_import *import, enum policy_limit_kind kind)
{
    import->blocked = true;
    import->rule_reason = rib_limit_text(kind);
    list_push(&rib_session_at(rib, import->session)->blocked, &import->in_offer);
    rib_limit_note_blocked(rib, import);
    reject(rib, import, PRUNE_LIMIT_EXCEEDED);
}

/* The import takes the place of what was known by its route, which goes. */
static void
replace_import(struct rib *rib, struct rib_import *known, struct rib_import *import)
{
    notify_narrowing(rib, known);
    for (const struct rib_import *part = known; part != NULL; part = part->next_part) {
        notify_replacement(rib, part, import);
    }
    import->judged = known->judged;
    import->compared = known->compared;
    if (known->state == RIB_IMPORT_CANDIDATE) {
        import->since = known->since;
    }
    struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    struct list *before = known->in_session.prev;
    bool is_next[RIB_HEARING_WALK_COUNT];
    for (uint32_t walk = 0; walk < RIB_HEARING_WALK_COUNT; walk++) {
        is_next[walk] = hearing->walks[walk] == &known->in_session;
    }
    retire(rib, known);
    uint64_t hash = rib_hash_number(rib, import->route_id);
    const void *replaced = map_replace(
        &rib_session_at(rib, import->session)->imports, hash, &import->route_id, import);
    CHECK(replaced == known);
    import_leave(rib, known);
    import_destroy(rib, known);
    import_enter(rib, import);
    /* In the same place, so that no walk misses it. */
    list_remove(&import->in_session);
    list_push(before->next, &import->in_session);
    for (uint32_t walk = 0; walk < RIB_HEARING_WALK_COUNT; walk++) {
        hearing->walks[walk] = is_next[walk] ? &import->in_session : hearing->walks[walk];
    }
}

static struct link_route
route_of(const struct rib_import *import)
{
    return (struct link_route){
        .route_id = import->route_id,
        .digest = import->digest,
        .advertisement = rib_import_announced(import),
    };
}

/* The function has room now, so its copies in the link's other sessions cost nothing, wherever they are in their queues. */
static void
admit_twins(struct rib *rib, const struct rib_import *import)
{
    const struct link_route route = route_of(import);
    RIB_EACH_SESSION (rib, rib_import_link(import), other) {
        struct rib_import *twin = rib_limit_twin(rib, other, route.route_id, &route.advertisement);
        if (twin != NULL && twin->blocked) {
            rib_rejudge_import(rib, twin);
        }
    }
}

bool
rib_admit_blocked(struct rib *rib, uint32_t link)
{
    RIB_EACH_SESSION (rib, link, session) {
        struct rib_import *oldest = LIST_FIRST(struct rib_import, &session->blocked, in_offer);
        if (oldest == NULL) {
            continue;
        }
        const struct link_route route = route_of(oldest);
        enum policy_limit_kind kind;
        if (rib_limit_has_room(rib, session->id, &route, NULL, &kind)) {
            rib_rejudge_import(rib, oldest);
            return true;
        }
    }
    return false;
}

/* Unless a sweep will do it at its end, in pieces. */
static void
serve_blocked(struct rib *rib, uint32_t session)
{
    bool more = !rib_session_at(rib, session)->hearing.admits_blocked;
    while (more) {
        more = rib_admit_blocked(rib, session_id_link(session));
    }
}

void
rib_choose_again(struct rib *rib, struct rib_import *import)
{
    for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE; import = import->next_part) {
        (rib_has_choice(import->offer) ? rib_offer_decide : rib_offer_show)(rib, import->offer);
    }
}

/* Note the end of the import's name, unless some class keeps it. */
static void
note_renamed(struct rib *rib, const struct rib_import *import, const struct rib_verdict *verdict)
{
    while (import->out.identity != NULL && verdict->of.action == POLICY_ACCEPT &&
           verdict->next != NULL &&
           !span_equal(verdict->of.out.identity.name, identity_name(import->out.identity))) {
        verdict = verdict->next;
    }
    rib_note_renamed(rib, import, &verdict->of);
}

/* It was announced again as it is known. */
static void
confirm(struct rib *rib, struct rib_import *import)
{
    struct rib_hearing *hearing = &rib_session_at(rib, import->session)->hearing;
    if (import->epoch != hearing->epoch) {
        for (struct rib_import *part = import; part != NULL; part = part->next_part) {
            part->epoch = hearing->epoch;
        }
        hearing->confirmed++;
        /* It was stale when it was chosen or not, also if it is none now because a sweep is on its way to it. */
        rib_choose_again(rib, import);
    }
}

/* It is new, or says something else than what is known by its route. */
static const struct rib_import *
learn(struct rib *rib, uint32_t session, const struct link_route *route, struct rib_import *known)
{
    struct rib_verdict verdict = { .of.rule = POLICY_NO_RULE };
    enum prune_reason reason = PRUNE_LIMIT_EXCEEDED;
    enum policy_limit_kind kind;
    bool fits = rib_limit_has_room(rib, session, route, known, &kind) ||
                !needs_slot(rib, session, &route->advertisement);
    if (fits) {
        reason = judge(rib, session, route, &verdict);
    }
    uint32_t size = rib_limit_size(&route->advertisement);
    bool has_memory = (known != NULL && size <= known->in_size) ||
                      rib_limit_has_memory(rib, session_id_link(session), size);
    struct rib_import *import = has_memory ? import_create(rib, session, route, &verdict) : NULL;
    if (known != NULL && (import == NULL || verdict.of.action != POLICY_ACCEPT)) {
        rib_note_pruned(rib, known, import == NULL ? PRUNE_LIMIT_EXCEEDED : reason);
    }
    if (import != NULL && known != NULL) {
        note_renamed(rib, known, &verdict);
        replace_import(rib, known, import);
    } else if (import != NULL) {
        import->judged = rib_link_of(rib, session)->stamp;
        import->compared = rib_link_of(rib, session)->candidate.stamp;
        if (map_insert(&rib_session_at(rib, session)->imports,
                rib_hash_number(rib, import->route_id), import)) {
            import_enter(rib, import);
            rib_note_arrival(rib, import);
        } else {
            import_destroy(rib, import);
            import = NULL;
        }
    } else if (known != NULL) {
        /* What it was is not true any more. */
        forget_import(rib, known, RIB_IMPORT_ENDS);
    }
    if (import == NULL) {
        const struct rib_event event = {
            .kind = RIB_EVENT_REJECTED,
            .session = session,
            .direction = POLICY_IMPORT,
            .reason = PRUNE_LIMIT_EXCEEDED,
            .function = route->advertisement.identity.name,
        };
        rib_note_dropped(rib, session_id_link(session), event.function);
        rib_note_event(rib, &event);
        return NULL;
    }
    if (fits) {
        settle_import(rib, import, &verdict, reason);
    } else {
        block(rib, import, kind);
    }
    rib_mark_judged(rib, import);
    if (known != NULL) {
        /* What it is now may take less. It is not among those that this lets in. */
        serve_blocked(rib, session);
    }
    return import;
}

void
rib_prefetch(const struct rib *rib, uint32_t session, uint64_t route_id)
{
    map_prefetch(&rib_session_at(rib, session)->imports, rib_hash_number(rib, route_id));
}

const struct rib_import *
rib_learn(struct rib *rib, uint32_t session, const struct link_route *route)
{
    rib->changes++;
    struct rib_import *known = rib_find_import(rib, session, route->route_id);
    if (known != NULL && known->digest == route->digest &&
        rib_kept_equal(rib_import_route(known), &route->advertisement)) {
        confirm(rib, known);
        return known;
    }
    if (known != NULL) {
        rib_note_change(rib, known, &route->advertisement);
    }
    struct kept told = { .identity = NULL };
    struct link_route kept_route = *route;
    if (kept_set(&rib->kept, &told, &route->advertisement)) {
        /* What policy makes of it shares what it leaves as it is. */
        kept_route.advertisement = kept_view(&told);
    }
    const struct rib_import *import = learn(rib, session, &kept_route, known);
    kept_drop(&rib->kept, &told);
    return import;
}
/* Its verdict is what it was: accepted with the same outcome, or rejected for the same reason. */
static bool
verdict_stays(const struct rib *rib, const struct rib_import *import,
    const struct rib_verdict *verdict, enum prune_reason reason)
{
    switch (import->state) {
    case RIB_IMPORT_REJECTED:
        return verdict->of.action != POLICY_ACCEPT && !import->blocked &&
               import->reason == reason &&
               span_equal(rib_import_rule_id(rib, import), verdict->of.rule_id);
    case RIB_IMPORT_CANDIDATE:
        return verdict->of.action == POLICY_ACCEPT && rib_parts_stay(rib, import, verdict);
    }
    return false;
}

static void
block_known(struct rib *rib, struct rib_import *import, enum policy_limit_kind kind)
{
    rib_note_pruned(rib, import, PRUNE_LIMIT_EXCEEDED);
    notify_parts(rib, import->next_part, RIB_IMPORT_ENDS);
    retire(rib, import);
    rib_parts_note(rib, import, &(struct rib_verdict){ .of.rule = POLICY_NO_RULE });
    block(rib, import, kind);
}

/* A function counts against the limit until each session of the link has blocked it. */
static void
block_twins(
    struct rib *rib, uint32_t session, const struct link_route *route, enum policy_limit_kind kind)
{
    RIB_EACH_SESSION (rib, session_id_link(session), other) {
        struct rib_import *twin =
            rib_limit_twin(rib, other, route->route_id, &route->advertisement);
        if (other->id != session && twin != NULL && twin->state == RIB_IMPORT_CANDIDATE) {
            block_known(rib, twin, kind);
        }
    }
}

/* The import keeps its verdict, but the new policy may see overlap or transit in another way. */
static void
follow_policy(struct rib *rib, const struct rib_import *import)
{
    for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE; import = import->next_part) {
        notify_cache(rib, import, RIB_IMPORT_REJUDGED);
        if (import->offer->decided != rib->decision) {
            rib_offer_decide(rib, import->offer); /* once, however many candidates it has */
        } else {
            rib_offer_show(rib, import->offer); /* its weight may have changed */
        }
    }
}

void
rib_rejudge_import(struct rib *rib, struct rib_import *import)
{
    uint32_t session = import->session;
    const struct link_route route = route_of(import);
    struct rib_verdict verdict;
    enum policy_limit_kind kind;
    bool has_slot = import->state == RIB_IMPORT_CANDIDATE;
    bool is_full = has_slot ? rib_limit_is_exceeded(rib, session_id_link(session), &kind)
                            : !rib_limit_has_room(rib, session, &route, NULL, &kind);
    /* A slot may become free, or the oldest blocked import may leave the queue. */
    rib_session_at(rib, session)->hearing.admits_blocked |=
        (has_slot || is_full) &&
        rib_link_of(rib, session)->counts.table_blocked[POLICY_LIMIT_FUNCTIONS] > 0;
    if (is_full && needs_slot(rib, session, &route.advertisement)) {
        if (has_slot) {
            block_twins(rib, session, &route, kind);
        }
        block_known(rib, import, kind);
        rib_mark_judged(rib, import);
        return;
    }
    enum prune_reason reason = judge(rib, session, &route, &verdict);
    if (verdict_stays(rib, import, &verdict, reason)) {
        notify_narrowing(rib, import);
        rib_parts_note(rib, import, &verdict);
        rib_mark_judged(rib, import);
        follow_policy(rib, import);
        rib_review_ids(rib, import);
        return;
    }
    if (verdict.of.action != POLICY_ACCEPT) {
        rib_note_pruned(rib, import, reason);
    }
    struct rib_import *again = import_create(rib, session, &route, &verdict);
    if (again != NULL) {
        again->epoch = import->epoch; /* nobody has announced it */
        note_renamed(rib, import, &verdict);
        replace_import(rib, import, again);
        settle_import(rib, again, &verdict, reason);
    } else {
        again = import;
        rib_note_dropped(rib, session_id_link(session), identity_name(import->in.identity));
        if (verdict.of.action == POLICY_ACCEPT) {
            rib_note_pruned(rib, import, PRUNE_LIMIT_EXCEEDED);
        }
        notify_parts(rib, import->next_part, RIB_IMPORT_ENDS);
        retire(rib, import);
        verdict = (struct rib_verdict){ .of.rule = POLICY_NO_RULE };
        rib_parts_note(rib, import, &verdict);
        reject(rib, import, PRUNE_LIMIT_EXCEEDED);
    }
    rib_mark_judged(rib, again);
    if (!has_slot && again->state == RIB_IMPORT_CANDIDATE) {
        admit_twins(rib, again);
    }
}

void
rib_drop_import(struct rib *rib, struct rib_import *import, enum prune_reason reason)
{
    rib_note_pruned(rib, import, reason);
    /* The mark counts only once the offer has no candidate left, so the last one decides. */
    for (const struct rib_import *part = import;
         part != NULL && part->state == RIB_IMPORT_CANDIDATE &&
         (import->next_part != NULL || !rib_has_choice(import->offer));
         part = part->next_part) {
        part->offer->lost_to_outage =
            reason == PRUNE_LINK_DOWN || reason == PRUNE_STALE_TIMEOUT ||
            reason == PRUNE_OPERATOR ||
            (reason == PRUNE_WITHDRAWN && kept_attributes(&import->in)->path.count > 1);
    }
    if (reason == PRUNE_WITHDRAWN) {
        rib_note_withdrawal(rib, import);
    }
    bool lapses = rib_import_is_stale(rib, import) ||
                  import->epoch != rib_session_at(rib, import->session)->hearing.epoch;
    forget_import(rib, import, lapses ? RIB_IMPORT_LAPSES : RIB_IMPORT_ENDS);
}

bool
rib_unlearn(struct rib *rib, uint32_t session, uint64_t route_id, enum prune_reason reason)
{
    rib->changes++;
    struct rib_import *import = rib_find_import(rib, session, route_id);
    if (import == NULL) {
        return false;
    }
    rib_drop_import(rib, import, reason);
    serve_blocked(rib, session);
    return true;
}

void
rib_free_imports(struct rib *rib)
{
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        RIB_EACH_SESSION (rib, link, session) {
            size_t cursor = 0;
            for (struct rib_import *import;
                 (import = map_next(&session->imports, &cursor)) != NULL;) {
                import_destroy(rib, import);
            }
        }
    }
}

void
rib_follow_blocks(struct rib *rib, struct rib_import *import)
{
    const struct advertisement in = rib_import_announced(import);
    bool was_covered = import->state == RIB_IMPORT_REJECTED && import->reason == PRUNE_OPERATOR;
    if (was_covered != rib_passes_block(rib, &in.path) || provider_classes_further(&in) != 0) {
        rib->changes++;
        rib_rejudge_import(rib, import);
    }
}
