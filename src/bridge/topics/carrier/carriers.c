/* SPDX-License-Identifier: Apache-2.0 */
/* carriers.c - see carriers.h. */
#include "bridge/topics/carrier/carriers.h"

#include "base/minmax.h"
#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/coverage/silent_subscribers.h"
#include "bridge/topics/origins/origin_election.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/streams/checkpoints.h"

/* A bridge that has become able waits so long, so that siblings which became able with it have heard of each other. */
#define START_DELAY_NS (100 * MS_NS)

/* A silent link has so long to return. A change of carrier loses open replies. */
#define GRACE_NS SEC_NS
/* A broken link has the time of its first redial and handshake, yet a killed partner is replaced within 2 s. */
#define REDIAL_GRACE_NS (1600 * MS_NS)
/* After an outage of all ways, the carrier's link is probably about to resume, with what has waited for it. */
#define COMMON_OUTAGE_GRACE_NS (5 * SEC_NS)

/* Siblings learn of one event at about the same time, and their changed claims arrive within this time. */
#define CLAIM_LAG_NS (500 * MS_NS)

/* A term that closes waits this long for its last fence. Publications wait in the exporter's log meanwhile. */
#define LAST_FENCE_NS (3 * SEC_NS)
/* The closed checkpoint of a stopping bridge leaves this long before its links close. */
#define LAST_CHECKPOINT_NS (250 * MS_NS)

/* The carrier state that the siblings advertise. */
struct survey {
    struct span carrier;   /* the lowest URL, or empty */
    struct span able;      /* likewise */
    struct span preferred; /* likewise, of the able ones that are not degraded */
};

/* ---- Carriers and claims ---- */

void
carriers_init(struct bridge *bridge)
{
    list_init(&bridge->topics.carriers);
    map_init_by_text(
        &bridge->topics.carriers_by_federation, &bridge->mem, offsetof(struct carrier, federation));
}

static void
free_carrier(struct bridge *bridge, struct carrier *carrier)
{
    map_remove(&bridge->topics.carriers_by_federation,
        hash_bytes(&bridge->hash_key, carrier->federation), &carrier->federation);
    list_remove(&carrier->in_all);
    origins_forget_carrier(bridge, carrier);
    stream_receiver_destroy(bridge, &carrier->receiver);
    mem_give(&bridge->mem, carrier, sizeof(*carrier) + carrier->federation.size);
}

void
carriers_destroy(struct bridge *bridge)
{
    LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
        free_carrier(bridge, carrier);
    }
    map_destroy(&bridge->topics.carriers_by_federation);
}

/* An election frees a carrier without links. NULL: no memory. */
static struct carrier *
ensure_carrier(struct bridge *bridge, struct span federation)
{
    uint64_t hash = hash_bytes(&bridge->hash_key, federation);
    struct carrier *carrier = carriers_find(bridge, federation);
    if (carrier != NULL) {
        return carrier;
    }
    carrier =
        map_insert_new(&bridge->topics.carriers_by_federation, hash, sizeof(*carrier), federation);
    if (carrier == NULL) {
        return NULL;
    }
    buf_init(&carrier->receiver.fed_kept, &bridge->mem, SIZE_MAX / 2);
    carrier->id = link_origin_id(federation);
    carrier->able_since = INSTANT_NEVER;
    carrier->vacant_since = INSTANT_NEVER;
    list_push(&bridge->topics.carriers, &carrier->in_all);
    return carrier;
}

bool
carriers_assign(struct bridge *bridge, struct link *link, bool imports)
{
    struct link_topics *topics = &link->topics;
    struct carrier *carrier = imports ? ensure_carrier(bridge, link_federation(link)) : NULL;
    if (topics->carrier != NULL && topics->carrier != carrier && topics->carrier->session != NULL &&
        topics->carrier->session->link == link) {
        if (bridge->member != NULL) {
            feeds_end_waiting(bridge->member, &topics->carrier->session->topics.feed);
        }
        topics->carrier->session = NULL;
    }
    if (topics->carrier != NULL) {
        topics->carrier->link_count--;
    }
    if (carrier != NULL) {
        carrier->link_count++;
        carrier->checkpoint = topics->checkpoints[POLICY_IMPORT];
    }
    topics->carrier = carrier;
    return carrier != NULL || !imports;
}

/* The bridge at one end reaches less of its cluster than a sibling does, so the session is the last choice. */
static bool
is_degraded(const struct bridge *bridge, const struct session *session)
{
    return bridge->health.defers || session->topics.heard.degraded;
}

static bool
advertise(struct bridge *bridge, const struct carrier *carrier)
{
    uint32_t flags = carrier->session != NULL ? CLAIM_CARRIES | CLAIM_STREAMS : 0;
    if (carrier->able_since.ns != INSTANT_NEVER.ns) {
        flags |= is_degraded(bridge, carrier->candidate) ? CLAIM_DEGRADED : CLAIM_ABLE;
    }
    return claims_advertise(bridge, CLAIM_CARRIER, carrier->federation, flags);
}

/* Whether a sibling imports the federation's topics too. */
static bool
is_contested(const struct bridge *bridge, const struct carrier *carrier)
{
    return siblings_have_claim(bridge, CLAIM_CARRIER, carrier->federation);
}

/* ---- The election ---- */

static bool
is_below_us(const struct bridge *bridge, struct span url)
{
    return url.size > 0 && span_compare(url, bridge->config.member.url) < 0;
}

/* The lowest URL of a sibling whose claim is in force and has one of these flags; or empty. */
static struct span
first_claimant(const struct bridge *bridge, const struct carrier *carrier, uint32_t flags)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        const struct sibling_claim *claim =
            siblings_claim_in_force(bridge, sibling, CLAIM_CARRIER, carrier->federation);
        if (claim != NULL && (claim->flags & flags) != 0) {
            return sibling->url;
        }
    }
    return SPAN_NONE;
}

struct span
carriers_sibling(const struct bridge *bridge, const struct carrier *carrier)
{
    return first_claimant(bridge, carrier, CLAIM_CARRIES);
}

static bool
can_carry(const struct bridge *bridge, const struct session *session)
{
    return session->reachability.state == REACHABILITY_WORKING && session_is_enabled(session) &&
           session->topics.heard.exports && bridge->stop.phase <= STOP_MARKING;
}

/* Elections are held each second. A bridge that has missed several was stalled, and may have been replaced. */
static bool
was_stalled(const struct bridge *bridge, const struct carrier *carrier)
{
    return instant_between(bridge->topics.reviewed_at, bridge->now.mono) > LIVENESS_STALL_NS &&
           is_contested(bridge, carrier);
}

/* An exporter that drains sends its backlog, and then ends the session. No other exporter may have that backlog, or be left. */
static bool
awaits_backlog(const struct bridge *bridge, const struct carrier *carrier)
{
    const struct link_session *protocol = &carrier->session->protocol;
    return link_session_is_greeted(protocol) && protocol->far_drains && !protocol->drains &&
           bridge->stop.phase <= STOP_MARKING &&
           !link_session_is_silent(protocol, bridge->now.mono);
}

/* Whether a carrier whose session is established gives way. */
static bool
gives_way(struct bridge *bridge, struct carrier *carrier, const struct survey *survey)
{
    const struct session *session = carrier->session;
    if (can_carry(bridge, carrier->session) || awaits_backlog(bridge, carrier)) {
        carrier->handover_at = INSTANT_NEVER;
        carrier->was_alone = false;
        return is_below_us(bridge, survey->carrier);
    }
    if (survey->able.size == 0 && carrier->candidate == NULL) {
        carrier->handover_at = INSTANT_NEVER;
        carrier->was_alone = true;
        return survey->carrier.size > 0;
    }
    carrier->handover_at = instant_earlier(carrier->handover_at,
        instant_after(bridge->now.mono, carrier->was_alone ? COMMON_OUTAGE_GRACE_NS
                                        : link_session_is_suspended(&session->protocol)
                                            ? REDIAL_GRACE_NS
                                            : GRACE_NS));
    bool may_return = session->protocol.state != LINK_DRAINING && session->topics.heard.exports &&
                      bridge->stop.phase <= STOP_MARKING;
    return !may_return || survey->carrier.size > 0 ||
           instant_reached(carrier->handover_at, bridge->now.mono);
}

/* Whether a carrier's session works, but is degraded beside one that is not. */
static bool
is_outranked(struct bridge *bridge, struct carrier *carrier, const struct survey *survey)
{
    if (!is_degraded(bridge, carrier->session)) {
        carrier->outranked_at = INSTANT_NEVER;
        return false;
    }
    carrier->outranked_at =
        survey->preferred.size == 0
            ? INSTANT_NEVER
            : instant_earlier(carrier->outranked_at,
                  instant_after(bridge->now.mono, bridge->health.defers ? 0 : CLAIM_LAG_NS));
    return instant_reached(carrier->outranked_at, bridge->now.mono) ||
           (carrier->candidate != NULL && !is_degraded(bridge, carrier->candidate));
}

/* Whether this bridge, which is able, comes before all able siblings. */
static bool
is_first_choice(
    const struct bridge *bridge, const struct carrier *carrier, const struct survey *survey)
{
    return is_degraded(bridge, carrier->candidate)
               ? survey->preferred.size == 0 && !is_below_us(bridge, survey->able)
               : !is_below_us(bridge, survey->preferred);
}

static bool
is_better_candidate(const struct bridge *bridge, const struct session *a, const struct session *b)
{
    return is_degraded(bridge, a) != is_degraded(bridge, b)
               ? is_degraded(bridge, b)
               : span_compare(session_name(a), session_name(b)) < 0;
}

static void
change_session(struct bridge *bridge, struct carrier *carrier, struct session *session)
{
    bool begins = session != NULL;
    LOG_INFO(bridge->log, begins ? "topics.carrying" : "topics.not_carrying",
        LOG_SPAN("federation", carrier->federation),
        LOG_SPAN("link", session_name(begins ? session : carrier->session)));
    carrier->session = session;
    carrier->must_end = false;
    carrier->handover_at = INSTANT_NEVER;
    carrier->outranked_at = INSTANT_NEVER;
    carrier->was_alone = false;
}

/* A bridge that loses its links and a sibling together may itself be cut off. */
static void
note_isolation(const struct bridge *bridge, struct carrier *carrier)
{
    if (carrier->candidate != NULL) {
        carrier->was_isolated &=
            instant_between(carrier->able_since, bridge->now.mono) < REUNION_NS;
        return;
    }
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        carrier->was_isolated |=
            sibling->liveness.is_connected && !liveness_keeps_work(&sibling->liveness);
    }
}

/* Whether this bridge has just returned, and the partner's checkpoints show that a sibling carries. Its claim is still to come. */
static bool
was_replaced(const struct bridge *bridge, const struct carrier *carrier)
{
    const struct checkpoint *last = carrier->checkpoint;
    return carrier->was_isolated && last->version != 0 && !last->is_own &&
           last->is.state == LINK_TERM_OPEN &&
           instant_between(last->changed_at, bridge->now.mono) <
               CHECKPOINT_REFRESH_NS + SIBLINGS_HEARD_NS;
}

/* Whether the term cannot go on, whatever other ways there are. */
static bool
is_over(const struct bridge *bridge, const struct carrier *carrier)
{
    const struct session *session = carrier->session;
    const struct stream_receiver *receiver = &carrier->receiver;
    /* A new process of the partner does not know what its predecessor has sent. */
    bool is_renewed = session_generation(session) != receiver->generation;
    bool is_leaving =
        session->topics.reader.is_closing || bridge->topics.exit_at.ns != INSTANT_NEVER.ns;
    bool is_spent = receiver->intake != KEPT_TAKEN && receiver->queue.lane_count == 0;
    return !session_is_established(session) || is_renewed || is_leaving || is_spent ||
           carrier->must_end || was_replaced(bridge, carrier);
}

static struct instant
closing_deadline(const struct bridge *bridge, const struct survey *survey)
{
    /* What a replaced carrier still feeds would be late. */
    struct instant deadline =
        instant_after(bridge->now.mono, survey->carrier.size > 0 ? 0 : LAST_FENCE_NS);
    if (bridge->stopping) {
        deadline.ns = min_u64(deadline.ns, bridge->stop.phase_ends.ns - LAST_CHECKPOINT_NS);
    }
    return deadline;
}

static enum term_successor
find_successor(
    const struct bridge *bridge, const struct carrier *carrier, const struct survey *survey)
{
    if (carrier->must_end || survey->carrier.size > 0) {
        return SUCCESSOR_OTHER;
    }
    if (carrier->able_since.ns == INSTANT_NEVER.ns) {
        return survey->able.size > 0 ? SUCCESSOR_OTHER : SUCCESSOR_NONE;
    }
    return carrier->candidate == carrier->session && is_first_choice(bridge, carrier, survey)
               ? SUCCESSOR_SAME
               : SUCCESSOR_OTHER;
}

/* Returns when the term has to be looked at again. `is_fit`: this bridge has joined its cluster, and was not stalled. */
static struct instant
review_term(
    struct bridge *bridge, struct carrier *carrier, const struct survey *survey, bool is_fit)
{
    const struct stream_receiver *receiver = &carrier->receiver;
    if (stream_receiver_is_closing(receiver) || !is_fit || is_over(bridge, carrier) ||
        gives_way(bridge, carrier, survey) || is_outranked(bridge, carrier, survey)) {
        stream_receiver_close(bridge, carrier, closing_deadline(bridge, survey));
    }
    if (!stream_receiver_is_closing(receiver)) {
        stream_receiver_review(bridge, carrier);
        return instant_earlier(carrier->handover_at, carrier->outranked_at);
    }
    if (!stream_receiver_may_end(bridge, carrier)) {
        return receiver->closes_by;
    }
    enum term_successor successor = find_successor(bridge, carrier, survey);
    origins_release(bridge, carrier);
    stream_receiver_end(bridge, carrier, successor);
    change_session(bridge, carrier, NULL);
    return INSTANT_NEVER;
}

/* Whether a sibling that would come first imports the same topics, and is not yet known to be able. */
static bool
may_sibling_follow(const struct bridge *bridge, const struct carrier *carrier)
{
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        const struct sibling_claim *claim =
            siblings_claim_in_force(bridge, sibling, CLAIM_CARRIER, carrier->federation);
        if (claim != NULL && claim->flags == 0 && is_below_us(bridge, sibling->url)) {
            return true;
        }
    }
    return false;
}

/*
 * When a term may begin. Siblings that start or wake together are busy, so their claims take longer.
 * The closed checkpoint of a sibling may arrive a moment after its claim has gone.
 */
static struct instant
starts_at(const struct bridge *bridge, const struct carrier *carrier)
{
    const struct checkpoint *last = carrier->checkpoint;
    bool is_open = last->version != 0 && last->is.state == LINK_TERM_OPEN;
    bool has_returned = instant_between(carrier->unfit_at, carrier->able_since) < LIVENESS_STALL_NS;
    uint64_t wait_ns =
        has_returned && may_sibling_follow(bridge, carrier) ? CLAIM_LAG_NS : START_DELAY_NS;
    const struct instant expected_until =
        silent_subscribers_expected_until(bridge, carrier->able_since);
    return (struct instant){ max_u64(max_u64(carrier->able_since.ns + wait_ns, expected_until.ns),
        is_open ? carrier->vacant_since.ns + START_DELAY_NS : 0) };
}

/* Returns when a timer of the election ends. */
static struct instant
elect(struct bridge *bridge, struct carrier *carrier, bool has_joined)
{
    const struct survey survey = {
        .carrier = carriers_sibling(bridge, carrier),
        .able = first_claimant(bridge, carrier, CLAIM_ABLE | CLAIM_DEGRADED),
        .preferred = first_claimant(bridge, carrier, CLAIM_ABLE),
    };
    struct instant now = bridge->now.mono;
    bool stalled = was_stalled(bridge, carrier);
    bool able = carrier->candidate != NULL && has_joined && !stalled;
    struct instant due = stalled ? now : INSTANT_NEVER;
    carrier->unfit_at = has_joined && !stalled ? carrier->unfit_at : now;
    carrier->able_since = able ? instant_earlier(carrier->able_since, now) : INSTANT_NEVER;
    note_isolation(bridge, carrier);
    if (carrier->session != NULL) {
        due = instant_earlier(due, review_term(bridge, carrier, &survey, has_joined && !stalled));
    }
    carrier->was_isolated &= survey.carrier.size == 0;
    bool is_vacant = carrier->session == NULL && survey.carrier.size == 0;
    carrier->vacant_since = is_vacant ? instant_earlier(carrier->vacant_since, now) : INSTANT_NEVER;
    if (!able || !is_vacant || !is_first_choice(bridge, carrier, &survey) ||
        was_replaced(bridge, carrier)) {
        return due;
    }
    if (!instant_reached(starts_at(bridge, carrier), now)) {
        return instant_earlier(due, starts_at(bridge, carrier));
    }
    if (stream_receiver_begin(bridge, &carrier->receiver, carrier->candidate)) {
        carrier->was_isolated = false;
        change_session(bridge, carrier, carrier->candidate);
        stream_receiver_review(bridge, carrier);
    }
    return due;
}

struct instant
carriers_elect(struct bridge *bridge, bool has_joined)
{
    struct instant due = INSTANT_NEVER;
    BRIDGE_EACH_SESSION (bridge, session) {
        struct carrier *carrier = session->link->topics.carrier;
        if (carrier == NULL) {
            continue;
        }
        /* With several ways, all must notice a common outage at the same time. */
        if (link_session_is_greeted(&session->protocol) &&
            (carrier->link_count > 1 || session->link->session_count > 1 || carrier->is_watched ||
                is_contested(bridge, carrier))) {
            link_session_watch(&session->protocol, bridge->now.mono);
            work_scheduler_mark_sent(bridge, session);
        }
        if (bridge->stop.phase == STOP_NONE && can_carry(bridge, session) &&
            (carrier->candidate == NULL ||
                is_better_candidate(bridge, session, carrier->candidate))) {
            carrier->candidate = session;
        }
    }
    size_t count_before = bridge->topics.carriers_by_federation.count;
    LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
        if (carrier->link_count == 0) {
            free_carrier(bridge, carrier);
            continue;
        }
        due = instant_earlier(due, elect(bridge, carrier, has_joined));
        if (!advertise(bridge, carrier) && carrier->session != NULL &&
            is_contested(bridge, carrier)) {
            /* Siblings that do not hear of us would carry too. */
            change_session(bridge, carrier, NULL);
        }
        carrier->candidate = NULL;
        carrier->is_working =
            carrier->session != NULL && !stream_receiver_is_closing(&carrier->receiver) &&
            (can_carry(bridge, carrier->session) || awaits_backlog(bridge, carrier));
    }
    if (bridge->topics.carriers_by_federation.count < count_before) {
        claims_withdraw_others(bridge, CLAIM_CARRIER, &bridge->topics.carriers_by_federation);
    }
    return due;
}

bool
carriers_take(const struct bridge *bridge, const struct session *session, uint64_t term)
{
    const struct carrier *carrier = session->link->topics.carrier;
    /* The term ends with the next review. At a hub, what it took until then could no longer leave. */
    bool is_too_late = bridge->topics.exit_at.ns != INSTANT_NEVER.ns;
    return carrier != NULL && carrier->session == session && session->topics.term == term &&
           !is_too_late && !stream_receiver_is_closing(&carrier->receiver) &&
           !was_stalled(bridge, carrier);
}
