/* SPDX-License-Identifier: Apache-2.0 */
/* origin_election.c - see origin_election.h. */
#include "bridge/topics/origins/origin_election.h"

#include "base/minmax.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/origins/origin_marks.h"
#include "bridge/topics/origins/origin_offers.h"
#include "bridge/topics/origins/origin_samples.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/topics.h"
#include "bridge/topics/transit/ways.h"

/* A way has this long to return. A change of carrier on it takes less. */
#define GRACE_NS (2 * SEC_NS)

/* A better way holds publications for this long before it takes over, so that it has what is still on the former one. */
#define SETTLE_NS (5 * SEC_NS)

/* Siblings that hear of a new origin together see each other's claims within this time. */
#define START_DELAY_NS (100 * MS_NS)

/* In origin.claim, beside the flags. */
#define ORIGIN_CLAIMED (1u << 31)

/* What the siblings claim of one origin. */
struct survey {
    struct span holder;    /* the lowest URL, or empty */
    struct span able;      /* likewise, of those with a working way */
    struct span preferred; /* likewise, if that way is direct or has `keep` */
    bool has_plain_holder; /* a direct carrier that knows of no election */
    bool pins;
};

/* ---- Claims ---- */

static struct span
lower_url(struct span first, struct span url, bool counts)
{
    return first.size == 0 && counts ? url : first;
}

static struct survey
survey_siblings(const struct bridge *bridge, const struct origin *origin)
{
    struct survey survey = { .pins = false };
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        const struct sibling_claim *claim =
            siblings_claim_in_force(bridge, sibling, CLAIM_ORIGIN, origin->federation);
        const struct sibling_claim *plain = claim == NULL ? siblings_claim_in_force(bridge, sibling,
                                                                CLAIM_CARRIER, origin->federation)
                                                          : NULL;
        uint32_t flags = claim != NULL   ? claim->flags
                         : plain != NULL ? plain->flags & CLAIM_CARRIES
                                         : 0;
        survey.holder = lower_url(survey.holder, sibling->url, (flags & CLAIM_CARRIES) != 0);
        survey.able =
            lower_url(survey.able, sibling->url, (flags & (CLAIM_ABLE | CLAIM_DEGRADED)) != 0);
        survey.preferred = lower_url(survey.preferred, sibling->url, (flags & CLAIM_ABLE) != 0);
        survey.has_plain_holder = survey.has_plain_holder || (plain != NULL && flags != 0);
        survey.pins = survey.pins || (flags & CLAIM_PINS) != 0;
    }
    return survey;
}

struct span
origins_sibling(const struct bridge *bridge, const struct origin *origin)
{
    return survey_siblings(bridge, origin).holder;
}

static bool
is_below_us(const struct bridge *bridge, struct span url)
{
    return url.size > 0 && span_compare(url, bridge->config.member.url) < 0;
}

/* 0 withdraws the claim. Without memory, the next review tries again. */
static void
advertise(struct bridge *bridge, struct origin *origin, uint32_t claim)
{
    if (claim == origin->claim) {
        return;
    }
    if (claim == 0
            ? claims_withdraw(bridge, CLAIM_ORIGIN, origin->federation)
            : claims_advertise(bridge, CLAIM_ORIGIN, origin->federation, claim & ~ORIGIN_CLAIMED)) {
        origin->claim = claim;
    }
}

static uint32_t
claim_of(const struct origin *origin)
{
    uint32_t claim = ORIGIN_CLAIMED | (origin->holder != NULL ? CLAIM_CARRIES : 0) |
                     (origin->pinned_to != NULL ? CLAIM_PINS : 0);
    for (const struct origin_offer *offer = origin->offers; offer != NULL; offer = offer->next) {
        bool is_direct = offer->carrier->id == origin->id;
        claim |= !offer->works ? 0 : offer->rank == OFFER_INDIRECT ? CLAIM_DEGRADED : CLAIM_ABLE;
        claim |=
            !is_direct && (offer->works || offer->carrier == origin->holder) ? CLAIM_INDIRECT : 0;
    }
    return claim;
}

/* ---- Offers ---- */

static struct origin_offer *
offer_of(const struct origin *origin, const struct carrier *carrier)
{
    struct origin_offer *offer = origin->offers;
    while (offer != NULL && offer->carrier != carrier) {
        offer = offer->next;
    }
    return offer;
}

static bool
is_better(const struct origin_offer *a, const struct origin_offer *b)
{
    if (a->rank != b->rank) {
        return a->rank < b->rank;
    }
    return a->length != b->length
               ? a->length < b->length
               : span_compare(a->carrier->federation, b->carrier->federation) < 0;
}

/* The best working offer beside the holder's, or NULL. */
static const struct origin_offer *
best_rival(const struct origin *origin)
{
    const struct origin_offer *best = NULL;
    for (const struct origin_offer *offer = origin->offers; offer != NULL; offer = offer->next) {
        if (offer->works && offer->carrier != origin->holder &&
            (best == NULL || is_better(offer, best))) {
            best = offer;
        }
    }
    return best;
}

/* A hub that announces one of our own partners must not displace that partner's link, or pin itself. */
static void
prefer_direct(const struct bridge *bridge, struct origin *origin, const struct carrier *direct)
{
    const struct origin_offer *own = offer_of(origin, direct);
    if (direct != NULL ? own != NULL && own->is_refused
                       : !siblings_have_claim(bridge, CLAIM_CARRIER, origin->federation)) {
        return;
    }
    for (struct origin_offer *offer = origin->offers; offer != NULL; offer = offer->next) {
        offer->rank = offer == own ? offer->rank : OFFER_INDIRECT;
    }
    origin->pinned_to = origin->pinned_to == direct ? origin->pinned_to : NULL;
}

/* A backlog that returns after another way has carried could only be dropped. So `keep` refuses the other ways. */
static void
follow_pin(const struct bridge *bridge, struct origin *origin, const struct survey *survey)
{
    struct carrier *direct = carriers_find(bridge, origin->federation);
    prefer_direct(bridge, origin, direct);
    const struct origin_offer *pinned = offer_of(origin, origin->pinned_to);
    const struct origin_offer *held = offer_of(origin, origin->holder);
    if (origin->pinned_to != NULL &&
        (!origin->pinned_to->keeps ||
            (pinned != NULL && pinned->length > 0 && pinned->rank != OFFER_KEPT))) {
        origin->pinned_to = NULL;
    }
    if (origin->pinned_to == NULL) {
        origin->pinned_to = held != NULL && held->rank == OFFER_KEPT ? origin->holder
                            : direct != NULL && direct->keeps_own    ? direct
                                                                     : NULL;
    }
    for (struct origin_offer *offer = origin->offers; offer != NULL; offer = offer->next) {
        bool may_be_pinned =
            offer->carrier->keeps && origin_offer_is_taken(offer->carrier, offer->listed);
        if (origin->pinned_to != NULL ? origin->pinned_to != offer->carrier
                                      : survey->pins && !may_be_pinned) {
            offer->is_refused = true;
            offer->works = false;
        }
    }
}

/* ---- Taking and leaving ---- */

static void
take(struct bridge *bridge, struct origin *origin, struct carrier *carrier,
    struct link_origin listed)
{
    origin->holder = carrier;
    origin->taken_at = bridge->now.mono;
    origin->is_leaving = false;
    origin->was_given_up = false;
    origin->is_doubtful =
        listed.use == LINK_ORIGIN_STANDBY ||
        (!origin_offer_is_taken(carrier, listed) && origin_marks_were_lost(bridge, origin));
    origin->outranked_since = INSTANT_NEVER;
    if (origin->last_holder != carrier->id) {
        LOG_INFO(bridge->log, "topics.way", LOG_SPAN("origin", origin->federation),
            LOG_SPAN("link", session_name(carrier->session)));
    }
    origin->last_holder = carrier->id;
}

static void
leave(struct bridge *bridge, struct origin *origin)
{
    origin->is_leaving = true;
    origin->holder->must_end = true;
    topics_wake(bridge);
}

/* Since when the origin has lacked a working holder beside a way that works. After an outage of all ways, the former one is about to return too. */
static struct instant
contested_since(const struct origin *origin)
{
    return (struct instant){ max_u64(origin->troubled_since.ns, origin->rival_since.ns) };
}

/* Nobody sends or counts an origin whose way our policy refuses. If the way has changed, and not the policy, that time is a gap. */
static void
report_refused_way(struct bridge *bridge, struct origin *origin, const struct origin_offer *held)
{
    struct link *link = held->carrier->session->link;
    uint64_t way = hash_bytes(&bridge->hash_key, held->heard) | 1;
    if (held->works) {
        origin->wanted_way = held->listed.distance == LINK_DISTANCE_NONE ? 0 : way;
    }
    if (!held->is_refused || held->length < 2 || origin->wanted_way == 0 ||
        origin->wanted_way == way || origin->rival_since.ns != INSTANT_NEVER.ns ||
        link->topics.policy_number != rib_policy_number(bridge->rib, link->index)) {
        return;
    }
    const struct stream_gap last = gap_list_newest(&link->topics);
    if (last.cause != GAP_REFUSED_WAY || last.until.ns < bridge->now.wall.ns ||
        last.noticed_at.ns == bridge->now.wall.ns) {
        /* The hub has taken up to SETTLE_NS to change its way. The next report prolongs this one. */
        gap_list_report(bridge, link,
            (struct stream_gap){
                .from.ns = coverage_wall_of(bridge, origin->troubled_since).ns - (int64_t)SETTLE_NS,
                .until = wall_after(bridge->now.wall, PUBLICATION_WAIT_MAX_NS),
                .cause = GAP_REFUSED_WAY,
                .members = gap_members_of(origin->federation) });
    }
}

/* Returns when a timer ends. */
static struct instant
review_holder(struct bridge *bridge, struct origin *origin, const struct survey *survey)
{
    struct instant now = bridge->now.mono;
    const struct origin_offer *held = offer_of(origin, origin->holder);
    const struct origin_offer *rival = best_rival(origin);
    if (held == NULL || origin->is_leaving) {
        origin->holder->must_end = origin->holder->must_end || origin->is_leaving;
        return INSTANT_NEVER;
    }
    bool is_outranked = (rival != NULL && rival->rank < held->rank) ||
                        (held->rank == OFFER_INDIRECT && survey->preferred.size > 0);
    origin->holder->is_watched =
        origin->holder->is_watched || origin->rival_since.ns != INSTANT_NEVER.ns;
    origin->troubled_since =
        held->works ? INSTANT_NEVER : instant_earlier(origin->troubled_since, now);
    origin->outranked_since =
        is_outranked ? instant_earlier(origin->outranked_since, now) : INSTANT_NEVER;
    report_refused_way(bridge, origin, held);
    struct instant fails_at = instant_after(contested_since(origin), GRACE_NS);
    struct instant yields_at = instant_after(origin->outranked_since, SETTLE_NS);
    struct instant due =
        origin->pinned_to == origin->holder ? INSTANT_NEVER : instant_earlier(fails_at, yields_at);
    bool is_doubled = is_below_us(bridge, survey->holder) || survey->has_plain_holder;
    bool is_barred = held->is_refused && (origin->pinned_to != NULL || survey->pins);
    if (is_doubled || is_barred || instant_reached(due, now)) {
        leave(bridge, origin);
        return INSTANT_NEVER;
    }
    return due;
}

/* Whether a partner with `keep` has yet to say, after our start, which origins it has brought before. */
static bool
awaits_kept_way(const struct bridge *bridge)
{
    LIST_EACH (const struct carrier, carrier, &bridge->topics.carriers, in_all) {
        if (carrier->keeps && carrier->receiver.own.term == 0) {
            return true;
        }
    }
    return false;
}

/* When the offer may take the vacant origin. The former way gets time to return, and a direct link to come up. */
static struct instant
takes_at(const struct bridge *bridge, const struct origin *origin, const struct origin_offer *offer)
{
    struct instant now = bridge->now.mono;
    bool was_released = instant_between(origin->released_at, now) < GRACE_NS;
    struct instant kept_by = instant_after(bridge->started_at, PUBLICATION_WAIT_MAX_NS);
    bool is_new = offer->listed.use == LINK_ORIGIN_UNLISTED && origin->last_holder == 0 &&
                  origin->marks.count == 0 && carriers_find(bridge, origin->federation) == NULL;
    if (origin->was_given_up && was_released) {
        return now;
    }
    if (is_new) {
        return instant_after(
            contested_since(origin), bridge->topics.has_met_sibling ? START_DELAY_NS : 0);
    }
    struct instant at = instant_after(contested_since(origin), GRACE_NS);
    return offer->listed.use == LINK_ORIGIN_STANDBY && at.ns < kept_by.ns && awaits_kept_way(bridge)
               ? kept_by
               : at;
}

/* Returns when a timer ends. */
static struct instant
fill_vacancy(struct bridge *bridge, struct origin *origin, const struct survey *survey)
{
    origin->troubled_since = instant_earlier(origin->troubled_since, bridge->now.mono);
    for (const struct origin_offer *offer = origin->offers; offer != NULL; offer = offer->next) {
        if (!offer->is_refused && origin_offer_is_taken(offer->carrier, offer->listed) &&
            !stream_receiver_is_closing(&offer->carrier->receiver)) {
            take(bridge, origin, offer->carrier, offer->listed);
            return bridge->now.mono;
        }
    }
    const struct origin_offer *best = best_rival(origin);
    if (best == NULL || (best->rank == OFFER_INDIRECT
                                ? survey->preferred.size > 0 || is_below_us(bridge, survey->able)
                                : is_below_us(bridge, survey->preferred))) {
        return INSTANT_NEVER;
    }
    struct instant at = takes_at(bridge, origin, best);
    if (instant_reached(at, bridge->now.mono)) {
        take(bridge, origin, best->carrier, best->listed);
    }
    return at;
}

/* A sibling that has gone without its marks may have delivered anything until now. */
static void
follow_sibling(struct bridge *bridge, struct origin *origin, bool holds)
{
    if (origin->is_held_by_sibling && !holds &&
        instant_between(origin->released_at, bridge->now.mono) >= GRACE_NS) {
        origin_marks_restart(bridge, origin);
    }
    /* The marks of an earlier release do not have what the new holder delivers. */
    if (holds && !origin->is_held_by_sibling) {
        origin->released_at.ns = 0;
    }
    origin->is_held_by_sibling = holds;
    if (holds && origin->holder == NULL) {
        origin->troubled_since = INSTANT_NEVER;
    }
}

/* Returns when a timer ends. */
static struct instant
elect(struct bridge *bridge, struct origin *origin)
{
    const struct survey survey = survey_siblings(bridge, origin);
    struct instant due = INSTANT_NEVER;
    follow_sibling(bridge, origin, survey.holder.size > 0);
    follow_pin(bridge, origin, &survey);
    /* The claim of a sibling that holds the origin is of that way. */
    bool has_rival =
        best_rival(origin) != NULL || (survey.able.size > 0 && survey.holder.size == 0);
    origin->rival_since =
        has_rival ? instant_earlier(origin->rival_since, bridge->now.mono) : INSTANT_NEVER;
    if (origin->holder != NULL) {
        due = review_holder(bridge, origin, &survey);
    } else if (survey.holder.size == 0) {
        due = fill_vacancy(bridge, origin, &survey);
    }
    if (origin->pinned_to != NULL && origin->pinned_to->id != origin->id) {
        origin->needed_at = origin->indirect_at = bridge->now.mono;
    }
    /* A spoke without siblings spares its cluster a claim for each origin. */
    advertise(bridge, origin, bridge->topics.has_met_sibling ? claim_of(origin) : 0);
    return due;
}

/* The origin has only its direct link, so the carrier of that link holds it. */
static void
follow_carrier(struct bridge *bridge, struct origin *origin)
{
    struct carrier *direct = carriers_find(bridge, origin->federation);
    origin->holder = offer_of(origin, direct) != NULL ? direct : NULL;
    origin->pinned_to = NULL;
    origin->is_leaving = origin->is_held_by_sibling = false;
    origin->troubled_since = INSTANT_NEVER;
    advertise(bridge, origin, 0);
}

struct instant
origins_elect(struct bridge *bridge)
{
    struct instant due = INSTANT_NEVER;
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        if (origin->holder != NULL && origin->holder->session == NULL) {
            origin->holder = NULL;
        }
        if (origin_is_indirect(bridge, origin)) {
            due = instant_earlier(due, elect(bridge, origin));
        } else {
            follow_carrier(bridge, origin);
        }
        const struct origin_offer *held = offer_of(origin, origin->holder);
        ways_set_own(bridge, origin, held != NULL && held->works ? held : NULL);
        if (held != NULL && origin_is_passed_on(bridge, origin)) {
            origin->holder->is_watched = true;
        }
        if (origin->holder != NULL) {
            origin_marks_count_doubted(bridge, origin, bridge->now.mono);
        }
        origin_samples_expire(bridge, origin, bridge->now.mono);
        origin_marks_expire(bridge, origin, bridge->now.mono);
    }
    return due;
}

void
origins_release(struct bridge *bridge, struct carrier *carrier)
{
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        if (origin->holder != carrier) {
            continue;
        }
        origin_marks_count_doubted(bridge, origin, INSTANT_NEVER);
        origin->holder = NULL;
        origin->released_at = bridge->now.mono;
        /* Without memory the origin stays listed as taken, and the next term holds it again. */
        origin->was_given_up = origin->is_leaving && origin_offers_set_use(bridge, carrier,
                                                         origin->id, LINK_ORIGIN_STANDBY);
        if (origin->claim != 0 && bridge->topics.has_met_sibling) {
            origin_marks_share(bridge, origin);
        }
        /* This claim goes before that of the carrier, so the sibling that continues the stream finds the origin vacant. */
        advertise(bridge, origin, origin->claim & ~(uint32_t)CLAIM_CARRIES);
    }
}

/* ---- Publications ---- */

/* The exporter does not wait for an election with what the checkpoint lists as taken, or with a backlog. */
static void
take_for_arrival(
    struct bridge *bridge, struct carrier *carrier, struct origin *origin, bool is_kept)
{
    const struct link_origin listed = link_origins_find(carrier->receiver.origins, origin->id);
    if ((is_kept || origin_offer_is_taken(carrier, listed)) &&
        (origin->pinned_to == NULL || origin->pinned_to == carrier) &&
        origins_sibling(bridge, origin).size == 0 &&
        origin_offers_set_use(bridge, carrier, origin->id, LINK_ORIGIN_TAKEN)) {
        take(bridge, origin, carrier, listed);
        origin->is_doubtful = false;
        stream_receiver_rewrite(bridge, carrier);
        topics_wake(bridge);
    }
}

void
origins_note_denied(struct bridge *bridge, const struct carrier *carrier,
    const struct link_publish *publish, uint64_t stamp)
{
    struct origin *origin = origins_find(
        bridge, publish->path.count == 0 ? carrier->id : link_origin_id(publish->path.items[0]));
    if (origin != NULL && origin->holder == carrier) {
        origin->marks.newest_stamp = stamp;
    }
}

enum topic_result
origins_admit(struct bridge *bridge, struct carrier *carrier, const struct link_publish *publish,
    struct origin **found)
{
    bool is_direct = publish->path.count == 0;
    bool is_kept = link_position_is_kept(&publish->position);
    struct origin *origin = is_direct ? origins_find(bridge, carrier->id)
                                      : origins_ensure(bridge, publish->path.items[0], carrier);
    *found = origin;
    if (origin == NULL || (is_direct && !origin_is_indirect(bridge, origin))) {
        return is_direct ? TOPIC_PASSED : TOPIC_NO_MEMORY;
    }
    if (!is_direct) {
        origin_offers_note_indirect(bridge, origin);
    }
    if (origin->holder == NULL) {
        take_for_arrival(bridge, carrier, origin, is_kept);
    }
    enum topic_result result =
        origin->holder == carrier ? origin_marks_admit(bridge, origin, publish) : TOPIC_NOT_CARRIER;
    /* No standby holds a publication for as long as a backlog does, so the other way may have missed it. */
    return result == TOPIC_NOT_CARRIER && is_kept &&
                   publish->age_ms > PUBLICATION_WAIT_MAX_NS / MS_NS
               ? TOPIC_UNCERTAIN
               : result;
}
