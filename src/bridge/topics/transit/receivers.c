/* SPDX-License-Identifier: Apache-2.0 */
/* receivers.c - see receivers.h. */
#include "bridge/topics/transit/receivers.h"

#include "base/cursor.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/topic_sources.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/transit/transit_siblings.h"
#include "policy/policy_digest.h"

/* A log keeps entries a little longer than a standby. So for this time, a new way counts only for younger entries. */
#define NEW_WAY_NS (2 * SIBLINGS_HEARD_NS)

/* These bits of a listed id are a digest of the topics that the hub passes to the receiver. So only equal ways have equal ids. */
#define TOPIC_BITS UINT64_C(0xffffff)

void
receivers_init(struct link *link)
{
    link->topics.receivers = (struct link_receivers){ .partner_id = 0 };
    list_init(&link->topics.receivers.in_hubs);
}

void
receivers_destroy(struct bridge *bridge, struct link *link)
{
    list_remove(&link->topics.receivers.in_hubs);
    mem_give_copy(&bridge->mem, link->topics.receivers.behind);
    receivers_init(link);
}

/* ---- Lists ---- */

/* Only a federation's partners get its cluster's digest, so its name alone does not give the id away. */
static uint64_t
id_of(struct span federation, uint64_t cluster_digest)
{
    return hash_bytes(&(struct hash_key){ .k0 = cluster_digest }, federation) | TOPIC_BITS;
}

static void
add_entry(struct receiver_list *list, uint64_t id, enum link_receiver_state state)
{
    CHECK(list->size < sizeof(list->bytes));
    *buf_store(list->bytes + list->size, id, sizeof(id)) = (uint8_t)state;
    list->size += LINK_RECEIVER_SIZE;
}

static bool
is_listed(struct span list, uint64_t id, uint64_t ignored_bits, enum link_receiver_state state)
{
    for (struct cursor cursor = cursor_over(list); cursor.rest.size > 0;) {
        uint64_t listed = cursor_u64(&cursor);
        if (cursor_u8(&cursor) == state && (listed | ignored_bits) == (id | ignored_bits)) {
            return true;
        }
    }
    return false;
}

void
receivers_hear(struct bridge *bridge, struct session *session, const struct link_interest *interest)
{
    struct link *link = session->link;
    struct link_receivers *known = &link->topics.receivers;
    struct session_topics *topics = &session->topics;
    known->partner_id = id_of(link_federation(link), session->protocol.far.cluster);
    /* Only such an INTEREST has renewed heard_memory. */
    if (topics->heard_age != INTEREST_CURRENT) {
        return;
    }
    struct origin *origin = origins_find(bridge, link_origin_id(link_federation(link)));
    if (interest->rerouted.size > 0 && origin != NULL) {
        topics->heard.rerouted = arena_copy(&topics->heard_memory, interest->rerouted);
        origin->rerouting_link = link->index;
    }
    if (interest->receivers.size > 0) {
        topics->heard.receivers = arena_copy(&topics->heard_memory, interest->receivers);
        mem_give_copy(&bridge->mem, known->behind);
        known->behind = mem_copy(&bridge->mem, interest->receivers);
        list_move(&bridge->topics.transit.hubs, &known->in_hubs);
    }
    /* A hub that has just restarted knows no receivers. Its former list still holds for what has waited meanwhile. */
    bool has_list = false;
    LINK_EACH_SESSION (link, each) {
        has_list = has_list || (interest_is_current(each) && each->topics.heard.receivers.size > 0);
    }
    known->valid_until =
        has_list ? INSTANT_NEVER : instant_earlier(known->valid_until, bridge->now.mono);
}

/* ---- Our partners as receivers ---- */

/* By the partner's checkpoint, whichever sibling has heard it. */
static enum link_receiver_state
state_of(const struct bridge *bridge, const struct link *link, uint64_t origin_id)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    if (checkpoint == NULL || checkpoint->version == 0 ||
        instant_between(checkpoint->changed_at, bridge->now.mono) >= TERM_SILENCE_NS) {
        return LINK_RECEIVER_UNREACHED;
    }
    enum link_origin_use use = link_origins_find(checkpoint->is.origins, origin_id).use;
    bool takes = use == LINK_ORIGIN_TAKEN ||
                 (use == LINK_ORIGIN_UNLISTED && origin_id == bridge->topics.transit.own_id);
    return takes ? LINK_RECEIVER_TAKES : LINK_RECEIVER_STANDBY;
}

static bool
is_new_way(const struct bridge *bridge, const struct link *link)
{
    const struct instant taken_at = link->topics.standby.taken_at;
    return taken_at.ns != 0 && instant_between(taken_at, bridge->now.mono) < NEW_WAY_NS;
}

static bool
has_subscribers(const struct link *link)
{
    const struct topic_side *side = &link->topics.sides[POLICY_IMPORT];
    bool has_any = false;
    for (uint32_t i = 0; i < side->rule_count; i++) {
        has_any = has_any || side->rules[i].subscribers > 0;
    }
    return has_any;
}

/* The link's partner as an origin. NULL unless it has receivers beyond this hub, and all of them are known. */
static const struct origin *
find_passed_origin(struct bridge *bridge, const struct link *link)
{
    const struct bridge_transit *transit = &bridge->topics.transit;
    const struct origin *origin =
        link->topics.carrier == NULL || !transit->has_rules || transit->wants_all
            ? NULL
            : origins_find(bridge, link->topics.carrier->id);
    return origin != NULL && origin->receiver_count > 0 &&
                   origin->receiver_count + has_subscribers(link) <= LINK_RECEIVERS_MAX &&
                   !transit_siblings_are_divided(bridge)
               ? origin
               : NULL;
}

static uint64_t
digest_rules(const struct bridge *bridge, const struct link *link, enum policy_direction direction,
    const struct text_list *path)
{
    return policy_digest_names(policy_section(link_policy(bridge, link), POLICY_TOPICS), direction,
        path, bridge->now.wall);
}

/* What decides which topics pass from an origin's link to a receiver's: our rules on both, and what the receiver asks for. */
static uint64_t
digest_topics(const struct bridge *bridge, const struct link *from, const struct link *to)
{
    const struct span path[] = { link_federation(from), bridge->config.federation };
    const struct session *asking = link_best_session(to);
    LINK_EACH_SESSION (to, session) {
        asking = !interest_is_current(asking) && interest_is_current(session) ? session : asking;
    }
    return digest_rules(bridge, from, POLICY_IMPORT, &(struct text_list){ path, 1 }) +
           digest_rules(bridge, to, POLICY_EXPORT, &(struct text_list){ path, 2 }) +
           text_list_hash_set(&(struct hash_key){ .k0 = 0 }, &asking->topics.heard.patterns);
}

struct span
receivers_list(struct bridge *bridge, const struct link *link, struct receiver_list *list)
{
    const struct origin *origin = find_passed_origin(bridge, link);
    if (origin == NULL) {
        return SPAN_NONE;
    }
    list->size = 0;
    for (uint32_t i = 0; i < origin->receiver_count; i++) {
        const struct link *to = bridge_link(bridge, origin->receivers[i]);
        enum link_receiver_state state = state_of(bridge, to, origin->id);
        if (to->topics.receivers.partner_id == 0) {
            return SPAN_NONE;
        }
        if (state == LINK_RECEIVER_TAKES &&
            (origin->way.size == 0 || !provenance_may_export(bridge, to, origin->way))) {
            state = LINK_RECEIVER_STANDBY;
        } else if (state == LINK_RECEIVER_TAKES && is_new_way(bridge, to)) {
            state = LINK_RECEIVER_JOINS;
        }
        add_entry(list,
            to->topics.receivers.partner_id ^ (digest_topics(bridge, link, to) & TOPIC_BITS),
            state);
    }
    if (has_subscribers(link)) {
        add_entry(list,
            id_of(bridge->config.federation, link->sessions[0]->protocol.config.own_cluster),
            LINK_RECEIVER_STANDBY);
    }
    return span_from(list->bytes, list->size);
}

bool
bridge_imports_have_other_way(struct bridge *bridge, uint32_t link)
{
    const struct link *from = bridge_link(bridge, link);
    const struct origin *origin = find_passed_origin(bridge, from);
    bool has_way = origin != NULL && !has_subscribers(from);
    for (uint32_t i = 0; has_way && i < origin->receiver_count; i++) {
        has_way = state_of(bridge, bridge_link(bridge, origin->receivers[i]), origin->id) ==
                  LINK_RECEIVER_STANDBY;
    }
    return has_way;
}

/* ---- Other ways ---- */

/* Checkpoints and their acknowledgements cross a working session more often. */
static bool
is_heard(const struct bridge *bridge, const struct session *session)
{
    return instant_between(session->protocol.stats.heard_at, bridge->now.mono) < TERM_SILENCE_NS;
}

/* `is_skipped`: the question is about a young entry after a break. A session that the break has ended says nothing of that. */
static bool
takes_through(const struct bridge *bridge, const struct link *hub, uint64_t id, bool is_skipped)
{
    LINK_EACH_SESSION (hub, session) {
        const struct span list = session->topics.heard.receivers;
        if (is_heard(bridge, session) &&
            (!is_skipped || link_session_is_greeted(&session->protocol)) &&
            (is_listed(list, id, 0, LINK_RECEIVER_TAKES) ||
                (is_skipped && is_listed(list, id, 0, LINK_RECEIVER_JOINS)))) {
            return true;
        }
    }
    return false;
}

/* The link of another hub through which the receiver takes our publications, or NULL. */
static const struct link *
find_other_hub(const struct bridge *bridge, const struct link *link, uint64_t id, bool is_skipped)
{
    LIST_EACH (const struct link, hub, &bridge->topics.transit.hubs, topics.receivers.in_hubs) {
        if (!span_equal(link_federation(hub), link_federation(link)) &&
            takes_through(bridge, hub, id, is_skipped)) {
            return hub;
        }
    }
    return NULL;
}

/* The same, or the receiver's own link. Two ways that both claim it must not leave the counting to each other. */
static const struct link *
find_other_way(const struct bridge *bridge, const struct link *link, uint64_t id, bool is_skipped)
{
    if (takes_through(bridge, link, id, is_skipped)) {
        return NULL;
    }
    BRIDGE_EACH_LINK (bridge, direct) {
        if (direct->topics.receivers.partner_id == (id | TOPIC_BITS) &&
            state_of(bridge, direct, bridge->topics.transit.own_id) == LINK_RECEIVER_TAKES) {
            return span_equal(link_federation(direct), link_federation(link)) ||
                           is_new_way(bridge, direct)
                       ? NULL
                       : direct;
        }
    }
    return find_other_hub(bridge, link, id, is_skipped);
}

static bool
has_own_topic_other_way(struct bridge *bridge, const struct link *link,
    const struct publication *publication, bool is_skipped)
{
    const struct link_receivers *known = &link->topics.receivers;
    bool has_way = known->behind.size > 0 && publication->arrived_at.ns < known->valid_until.ns;
    for (struct cursor cursor = cursor_over(known->behind); has_way && cursor.rest.size > 0;
         (void)cursor_u8(&cursor)) {
        const struct link *other = find_other_way(bridge, link, cursor_u64(&cursor), is_skipped);
        has_way = other != NULL && topic_sources_is_sent(bridge, other, publication->topic);
    }
    return has_way;
}

/* The link on which the origin has last named rerouted receivers, or NULL. */
static const struct link *
find_rerouting_link(const struct bridge *bridge, const struct origin *origin)
{
    const struct link *from = origin->rerouting_link < bridge->config.link_count
                                  ? bridge_link(bridge, origin->rerouting_link)
                                  : NULL;
    return from == NULL || link_is_removed(from) ||
                   link_origin_id(link_federation(from)) != origin->id
               ? NULL
               : from;
}

struct span
receivers_encode_rerouted(struct bridge *bridge)
{
    struct buf *out = &bridge->out;
    buf_reset(out);
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        const struct link *from = find_rerouting_link(bridge, origin);
        if (from == NULL) {
            continue;
        }
        LINK_EACH_SESSION (from, session) {
            const struct span list = session->topics.heard.rerouted;
            if (list.size > 0 && is_heard(bridge, session)) {
                buf_add_u64(out, origin->id);
                buf_add_u32(out, (uint32_t)list.size);
                buf_add(out, list);
            }
        }
    }
    return out->size == 0 || out->overflowed ? SPAN_NONE
                                             : arena_copy(&bridge->arena, buf_span(out));
}

static bool
names_partner(struct span rerouted, const struct link *link)
{
    return is_listed(rerouted, link->topics.receivers.partner_id, TOPIC_BITS, LINK_RECEIVER_TAKES);
}

static bool
is_rerouted_at_sibling(const struct bridge *bridge, const struct link *link, uint64_t origin_id)
{
    LIST_EACH (const struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        struct cursor cursor = cursor_over(sibling->rerouted);
        while (cursor.rest.size > 0 && !cursor.failed) {
            bool is_of_origin = cursor_u64(&cursor) == origin_id;
            const struct span list = cursor_bytes(&cursor, cursor_u32(&cursor));
            if (is_of_origin && list.size % LINK_RECEIVER_SIZE == 0 && names_partner(list, link) &&
                transit_sibling_is_running(bridge, sibling)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the origin says, to this bridge or a sibling, that the link's partner takes its publications by another way. */
static bool
is_rerouted(const struct bridge *bridge, const struct link *link, struct span federation)
{
    const struct origin *origin = origins_find(bridge, link_origin_id(federation));
    const struct link *from = origin == NULL ? NULL : find_rerouting_link(bridge, origin);
    if (from != NULL) {
        LINK_EACH_SESSION (from, session) {
            if (is_heard(bridge, session) && names_partner(session->topics.heard.rerouted, link)) {
                return true;
            }
        }
    }
    return origin != NULL && is_rerouted_at_sibling(bridge, link, origin->id);
}

bool
receivers_have_other_way(
    struct bridge *bridge, const struct link *link, const struct publication *publication)
{
    return publication->way.size == 0
               ? has_own_topic_other_way(bridge, link, publication, false)
               : is_rerouted(bridge, link, provenance_origin(publication->way));
}

bool
receivers_have_skipped_by_other_way(
    struct bridge *bridge, const struct link *link, const struct publication *publication)
{
    bool is_young = instant_between(publication->arrived_at, bridge->now.mono) <
                    PUBLICATION_WAIT_MAX_NS - NEW_WAY_NS;
    return publication->way.size == 0 &&
           has_own_topic_other_way(bridge, link, publication, is_young);
}

bool
receivers_await_origin(const struct bridge *bridge, const struct publication *publication)
{
    const struct instant now = bridge->now.mono;
    const struct carrier *carrier =
        publication->way.size == 0 ? NULL
                                   : carriers_find(bridge, provenance_origin(publication->way));
    return carrier != NULL && instant_between(carrier->able_since, now) < NEW_WAY_NS &&
           instant_between(publication->arrived_at, now) < 10 * PUBLICATION_WAIT_MAX_NS;
}

static bool
is_wanted(const struct topic_seen *seen)
{
    return seen->result != TOPIC_DENIED && seen->result != TOPIC_NO_INTEREST;
}

/* Whether `other` gets each of our own topics that `link` has got lately. */
static bool
has_same_topics(struct bridge *bridge, const struct link *link, const struct link *other)
{
    LIST_EACH (
        const struct topic_seen, seen, &link->topics.sides[POLICY_EXPORT].recent, in_recent) {
        if (seen->way.size == 0 && is_wanted(seen) &&
            !topic_sources_is_sent(bridge, other, seen->topic)) {
            return false;
        }
    }
    return true;
}

struct span
receivers_list_rerouted(
    struct bridge *bridge, const struct session *session, struct receiver_list *list)
{
    const struct link *compared = NULL;
    bool is_same = false;
    list->size = 0;
    for (struct cursor cursor = cursor_over(session->topics.heard.receivers);
         cursor.rest.size > 0;) {
        uint64_t id = cursor_u64(&cursor);
        const struct link *other = cursor_u8(&cursor) == LINK_RECEIVER_UNREACHED
                                       ? find_other_hub(bridge, session->link, id, false)
                                       : NULL;
        if (other != NULL && other != compared) {
            compared = other;
            is_same = has_same_topics(bridge, session->link, other);
        }
        if (other != NULL && is_same) {
            add_entry(list, id, LINK_RECEIVER_TAKES);
        }
    }
    return list->size == 0 ? SPAN_NONE : span_from(list->bytes, list->size);
}

bool
bridge_exports_have_other_way(struct bridge *bridge, uint32_t link)
{
    const struct link *to = bridge_link(bridge, link);
    bool has_way = false;
    LIST_EACH (const struct topic_seen, seen, &to->topics.sides[POLICY_EXPORT].recent, in_recent) {
        const struct publication next = {
            .topic = seen->topic, .way = seen->way, .arrived_at = bridge->now.mono
        };
        if (is_wanted(seen) && !receivers_have_other_way(bridge, to, &next)) {
            return false;
        }
        has_way = has_way || is_wanted(seen);
    }
    return has_way;
}
