/* SPDX-License-Identifier: Apache-2.0 */
/* carriers.c - see carriers.h. */
#include "bridge/topics/carriers.h"

#include "bridge/topics/interest.h"

#define CLAIM_ID    "carrier/"
#define TAG_ABLE    ADVERTISEMENT_TAG_RESERVED "able"
#define TAG_CARRIES ADVERTISEMENT_TAG_RESERVED "carries"

/* In place of TAG_ABLE, so that a sibling of 0.4.0 does not wait for such a bridge. */
#define TAG_DEGRADED ADVERTISEMENT_TAG_RESERVED "degraded"

/* A bridge that has become able waits so long, so that siblings which became able with it have heard of each other. */
#define START_DELAY_NS (100 * MS_NS)

/* A silent link, or a carrier that we have lost sight of, has so long to return. A change of carrier loses messages. */
#define GRACE_NS SEC_NS
/* A broken link has the time of its first redial and handshake, yet a killed partner is replaced within 2 s. */
#define REDIAL_GRACE_NS (1600 * MS_NS)
/* After an outage of all ways, the carrier's link is probably about to resume, with what has waited for it. */
#define COMMON_OUTAGE_GRACE_NS (5 * SEC_NS)

/* A partner's bridge tells all siblings that it is degraded, and their changed claims follow a moment later. */
#define CLAIM_LAG_NS (500 * MS_NS)

/* A silent sibling that speaks again causes no event. Until an election notices it, two bridges may carry. */
#define SILENT_CARRIER_POLL_NS (100 * MS_NS)

/* Elections are held each second. A bridge that has missed them for so long was stopped, and may have been replaced. */
#define STALL_NS (3 * SEC_NS)

struct claim {
    struct list in_carrier;
    const struct item *item;
    bool able;
    bool degraded;
    bool carries;
    uint64_t instance; /* a hash; a claim outlives the process that made it */
    struct instant absent_since;
};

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
free_claim(struct bridge *bridge, struct claim *claim)
{
    list_remove(&claim->in_carrier);
    mem_give(&bridge->mem, claim, sizeof(*claim));
}

static void
free_carrier(struct bridge *bridge, struct carrier *carrier)
{
    LIST_EACH (struct claim, claim, &carrier->claims, in_carrier) {
        free_claim(bridge, claim);
    }
    map_remove(&bridge->topics.carriers_by_federation,
        hash_bytes(&bridge->hash_key, carrier->federation), &carrier->federation);
    list_remove(&carrier->in_all);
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

/* An election frees a carrier without links and claims. NULL: no memory. */
static struct carrier *
ensure_carrier(struct bridge *bridge, struct span federation)
{
    uint64_t hash = hash_bytes(&bridge->hash_key, federation);
    struct carrier *carrier = map_find(&bridge->topics.carriers_by_federation, hash, &federation);
    if (carrier != NULL) {
        return carrier;
    }
    carrier =
        map_insert_new(&bridge->topics.carriers_by_federation, hash, sizeof(*carrier), federation);
    if (carrier == NULL) {
        return NULL;
    }
    carrier->able_since = INSTANT_NEVER;
    list_init(&carrier->claims);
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
        topics->carrier->session = NULL;
    }
    if (topics->carrier != NULL) {
        topics->carrier->link_count--;
    }
    if (carrier != NULL) {
        carrier->link_count++;
    }
    topics->carrier = carrier;
    return carrier != NULL || !imports;
}

void
carriers_notice(
    struct bridge *bridge, enum item_change change, const struct item *item, struct span what)
{
    struct carrier *carrier = span_starts_with(what, SPAN(CLAIM_ID))
                                  ? ensure_carrier(bridge, span_after(what, SPAN(CLAIM_ID).size))
                                  : NULL;
    if (carrier == NULL) {
        return;
    }
    LIST_EACH (struct claim, claim, &carrier->claims, in_carrier) {
        if (claim->item == item && change == ITEM_REFRESHED) {
            return;
        }
        if (claim->item == item) {
            free_claim(bridge, claim);
        }
    }
    carrier->sibling = SPAN_NONE;
    topics_wake(&bridge->topics);
    struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
    struct text_list tags;
    /* Without memory, the next refresh is another attempt. */
    bool is_claim =
        change != ITEM_GOES && item_read_list(&item->is, "tags", &scratch, &tags) && tags.count > 0;
    struct claim *claim = is_claim ? mem_take(&bridge->mem, sizeof(*claim)) : NULL;
    if (claim == NULL) {
        return;
    }
    *claim = (struct claim){ .item = item, .absent_since = INSTANT_NEVER };
    for (uint32_t i = 0; i < tags.count; i++) {
        claim->degraded = claim->degraded || span_is(tags.items[i], TAG_DEGRADED);
        claim->able = claim->able || claim->degraded || span_is(tags.items[i], TAG_ABLE);
        claim->carries = claim->carries || span_is(tags.items[i], TAG_CARRIES);
        if (!span_starts_with(tags.items[i], SPAN(ADVERTISEMENT_TAG_RESERVED))) {
            claim->instance = hash_bytes(&bridge->hash_key, tags.items[i]);
        }
    }
    list_push(&carrier->claims, &claim->in_carrier);
}

/* The bridge at one end reaches less of its cluster than a sibling does, so the session is the last choice. */
static bool
is_degraded(const struct bridge *bridge, const struct session *session)
{
    return bridge->health.defers || session->topics.heard.degraded;
}

static bool
advertise(struct bridge *bridge, struct carrier *carrier)
{
    struct span id = interest_own_id(bridge, SPAN(CLAIM_ID), carrier->federation);
    struct span tags[3] = { bridge->config.member.instance_id };
    uint32_t count = 1;
    if (carrier->able_since.ns != INSTANT_NEVER.ns) {
        tags[count++] =
            is_degraded(bridge, carrier->candidate) ? SPAN(TAG_DEGRADED) : SPAN(TAG_ABLE);
    }
    if (carrier->session != NULL) {
        tags[count++] = SPAN(TAG_CARRIES);
    }
    if (carrier->link_count == 0) {
        interest_withdraw(bridge, id, &carrier->told_digest);
        return true;
    }
    return interest_advertise(bridge, id, &(struct text_list){ .count = 0 },
        &(struct text_list){ tags, count }, &carrier->told_digest);
}

/* ---- The election ---- */

static void
keep_lower(struct span *lowest, struct span url)
{
    *lowest = lowest->size == 0 || span_compare(url, *lowest) < 0 ? url : *lowest;
}

static bool
is_below_us(const struct bridge *bridge, struct span url)
{
    return url.size > 0 && span_compare(url, bridge->config.member.url) < 0;
}

static struct survey
survey_siblings(struct bridge *bridge, const struct carrier *carrier, struct instant *due)
{
    struct survey survey = { .carrier = SPAN_NONE };
    LIST_EACH (struct claim, claim, &carrier->claims, in_carrier) {
        struct span url = claim->item->is.key.node_id;
        bool is_present = member_is_present(bridge->member, url);
        if (is_present && claim->instance != hash_bytes(&bridge->hash_key,
                                                 member_instance_of(bridge->member, url))) {
            continue;
        }
        claim->absent_since =
            is_present ? INSTANT_NEVER : instant_earlier(claim->absent_since, bridge->now.mono);
        struct instant counts_until =
            is_present ? INSTANT_NEVER : instant_after(claim->absent_since, GRACE_NS);
        if (claim->carries && !instant_reached(counts_until, bridge->now.mono)) {
            keep_lower(&survey.carrier, url);
            *due = instant_earlier(*due, counts_until);
        } else if (claim->carries && member_connected(bridge->member, url)) {
            *due = instant_earlier(*due, instant_after(bridge->now.mono, SILENT_CARRIER_POLL_NS));
        }
        if (claim->able && is_present) {
            keep_lower(&survey.able, url);
        }
        if (claim->able && is_present && !claim->degraded) {
            keep_lower(&survey.preferred, url);
        }
    }
    return survey;
}

static bool
can_carry(const struct bridge *bridge, const struct session *session)
{
    return session->reachability.state == REACHABILITY_WORKING && session_is_enabled(session) &&
           session->topics.heard.exports && bridge->stop.phase == STOP_NONE;
}

static bool
was_stalled(const struct bridge *bridge, const struct carrier *carrier)
{
    return instant_between(bridge->topics.reviewed_at, bridge->now.mono) > STALL_NS &&
           !list_empty(&carrier->claims);
}

/* Whether a carrier whose session is established gives way. */
static bool
gives_way(struct bridge *bridge, struct carrier *carrier, const struct survey *survey)
{
    const struct session *session = carrier->session;
    if (can_carry(bridge, carrier->session)) {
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
                      bridge->stop.phase == STOP_NONE;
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
    if (begins) {
        session->topics.term++;
    }
    carrier->session = session;
    carrier->handover_at = INSTANT_NEVER;
    carrier->outranked_at = INSTANT_NEVER;
    carrier->was_alone = false;
}

static void
elect(struct bridge *bridge, struct carrier *carrier, bool has_joined, struct instant *due)
{
    const struct survey survey = survey_siblings(bridge, carrier, due);
    bool stalled = was_stalled(bridge, carrier);
    bool able = carrier->candidate != NULL && has_joined && !stalled;
    carrier->able_since =
        able ? instant_earlier(carrier->able_since, bridge->now.mono) : INSTANT_NEVER;
    carrier->sibling = survey.carrier;
    struct session *session = carrier->session;
    if (session != NULL) {
        bool is_over = stalled || !has_joined || !session_is_established(session);
        if (is_over || gives_way(bridge, carrier, &survey) ||
            is_outranked(bridge, carrier, &survey)) {
            /* Queued publications would arrive after the next carrier's first ones. */
            if (survey.able.size > 0 || survey.carrier.size > 0 || able) {
                feeds_drop(bridge->member, &session->topics.feed);
            }
            change_session(bridge, carrier, NULL);
        }
        *due = instant_earlier(*due, instant_earlier(carrier->handover_at, carrier->outranked_at));
    }
    *due = stalled ? bridge->now.mono : *due;
    if (able && carrier->session == NULL && survey.carrier.size == 0 &&
        is_first_choice(bridge, carrier, &survey)) {
        struct instant starts_at = instant_after(carrier->able_since, START_DELAY_NS);
        if (instant_reached(starts_at, bridge->now.mono)) {
            change_session(bridge, carrier, carrier->candidate);
        } else {
            *due = instant_earlier(*due, starts_at);
        }
    }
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
            (carrier->link_count > 1 || session->link->session_count > 1 ||
                !list_empty(&carrier->claims))) {
            link_session_watch(&session->protocol, bridge->now.mono);
            work_scheduler_mark_sent(bridge, session);
        }
        if (can_carry(bridge, session) &&
            (carrier->candidate == NULL ||
                is_better_candidate(bridge, session, carrier->candidate))) {
            carrier->candidate = session;
        }
    }
    LIST_EACH (struct carrier, carrier, &bridge->topics.carriers, in_all) {
        elect(bridge, carrier, has_joined, &due);
        if (!advertise(bridge, carrier) && carrier->session != NULL &&
            !list_empty(&carrier->claims)) {
            /* Siblings that do not hear of us would carry too. */
            change_session(bridge, carrier, NULL);
        }
        carrier->candidate = NULL;
        if (carrier->link_count == 0 && list_empty(&carrier->claims)) {
            free_carrier(bridge, carrier);
        }
    }
    return due;
}

bool
carriers_take(const struct bridge *bridge, const struct session *session, uint64_t term)
{
    const struct carrier *carrier = session->link->topics.carrier;
    return carrier != NULL && carrier->session == session && session->topics.term == term &&
           !was_stalled(bridge, carrier);
}
