/* SPDX-License-Identifier: Apache-2.0 */
/* transit_demand.c - see transit_demand.h. */
#include "bridge/topics/transit/transit_demand.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/pattern_set.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/topics.h"

/* A review waits this long for each origin and pattern that the last one has looked at. */
#define PAUSE_PER_ITEM_NS 500u

struct survey {
    struct pattern_set patterns;
    bool wants_all;
    uint64_t item_count;
};

/* ---- One link ---- */

/* Whether the session's last patterns still say what the partner wants. */
static bool
patterns_count(const struct session *session)
{
    bool is_complete = false;
    LINK_EACH_SESSION (session->link, other) {
        const struct link_interest *heard = &other->topics.heard;
        is_complete = is_complete || (interest_is_current(other) &&
                                         (heard->term != 0 || heard->knows_subscribers));
    }
    return interest_is_current(session) || !is_complete;
}

/* Whether the partner has not been heard since our start, and is taken to want everything. */
static bool
is_interest_presumed(const struct bridge *bridge, const struct link *link)
{
    /* A sibling says what the partner wants of it. If it has restarted too, the origins still have their publications. */
    return interest_is_unknown(link) && !link->topics.is_new_partner &&
           (!bridge->topics.has_met_sibling ||
               instant_between(bridge->started_at, bridge->now.mono) < PUBLICATION_WAIT_MAX_NS);
}

/* No rename is inverted. Without one, the partner's pattern is the closer bound if the rule's patterns cover it. */
static bool
add_wanted(struct survey *survey, const struct topic_rule *rule, const struct text_list *asked)
{
    bool is_wanted = false;
    survey->item_count += asked->count;
    for (uint32_t i = 0; i < asked->count; i++) {
        const struct text_list one = { &asked->items[i], 1 };
        if (patterns_overlap(&rule->resulting, asked->items[i])) {
            bool is_closer = !rule->renames && patterns_match(&rule->matched, asked->items[i]);
            pattern_set_add(&survey->patterns, is_closer ? &one : &rule->matched);
            is_wanted = true;
        }
    }
    return is_wanted;
}

static void
add_origins(struct bridge *bridge, struct survey *survey, const struct link *link, struct span list)
{
    survey->item_count += link_origins_count(list);
    for (uint32_t i = 0; i < link_origins_count(list); i++) {
        const struct link_origin listed = link_origins_at(list, i);
        struct origin *origin = origins_find(bridge, listed.id);
        /* The partner's list keeps an origin whose present way we do not announce to it. */
        if (origin != NULL && listed.distance + 1 < origin->own_distance &&
            (origin->way.size == 0 || provenance_may_export(bridge, link, origin->way))) {
            origin->own_distance = listed.distance + 1;
        }
    }
}

/* A disabled link goes on asking for what its partner last wanted, so that it counts what that partner misses. */
static void
add_link(struct bridge *bridge, struct survey *survey, const struct link *link)
{
    const struct topic_side *side = &link->topics.sides[POLICY_EXPORT];
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    bool is_presumed = is_interest_presumed(bridge, link);
    bool takes_any = false;
    bool is_wanted = false;
    for (uint32_t i = 0; i < side->rule_count; i++) {
        const struct topic_rule *rule = &side->rules[i];
        if (rule->passes_through &&
            (is_presumed || (rule->kept != NULL && rule->kept->consent_ns > 0))) {
            pattern_set_add(&survey->patterns, &rule->matched);
            takes_any = true;
            continue;
        }
        LINK_EACH_SESSION (link, session) {
            is_wanted = (rule->passes_through && patterns_count(session) &&
                            add_wanted(survey, rule, &session->topics.heard.patterns)) ||
                        is_wanted;
        }
    }
    /* A partner names its origins only with its first term, a moment after its patterns. */
    if (checkpoint == NULL || checkpoint->version == 0) {
        survey->wants_all = survey->wants_all || takes_any || is_wanted;
    } else if (is_wanted || takes_any) {
        add_origins(bridge, survey, link, checkpoint->is.origins);
    }
}

/* Enter the link in origin.receivers. One that is disabled only here counts too, since a sibling serves its partner. */
static void
add_receiver(const struct bridge *bridge, const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    if (checkpoint == NULL || !link->topics.sides[POLICY_EXPORT].passes_through ||
        link->admin.block == LINK_BLOCK_FEDERATION) {
        return;
    }
    for (uint32_t i = 0; i < link_origins_count(checkpoint->is.origins); i++) {
        const struct link_origin listed = link_origins_at(checkpoint->is.origins, i);
        struct origin *origin =
            listed.distance == LINK_DISTANCE_NONE ? NULL : origins_find(bridge, listed.id);
        if (origin != NULL && origin->receiver_count++ < LINK_RECEIVERS_MAX) {
            origin->receivers[origin->receiver_count - 1] = (uint16_t)link->index;
        }
    }
}

/* ---- The review ---- */

static void
add_sibling(struct bridge *bridge, struct survey *survey, const struct transit_sibling *sibling)
{
    for (struct cursor cursor = cursor_over(sibling->patterns); cursor.rest.size > 0;) {
        const struct span pattern = cursor_bytes(&cursor, cursor_u16(&cursor));
        if (cursor.failed) {
            break;
        }
        pattern_set_add(&survey->patterns, &(struct text_list){ &pattern, 1 });
    }
    survey->wants_all = survey->wants_all || sibling->wants_all;
    for (uint32_t i = 0; i < link_origins_count(sibling->wanted); i++) {
        const struct link_origin wanted = link_origins_at(sibling->wanted, i);
        struct origin *origin = origins_find(bridge, wanted.id);
        if (origin != NULL) {
            origin->distance = (uint8_t)min_u64(origin->distance, wanted.distance);
        }
    }
}

static void
store_demand(struct bridge *bridge, const struct text_list *patterns)
{
    static const struct span everything = { (const uint8_t *)"#", 1 };
    struct bridge_transit *transit = &bridge->topics.transit;
    if (text_list_equal(&transit->demand, patterns)) {
        return;
    }
    arena_destroy(&transit->demand_memory);
    size_t size = text_list_size(patterns);
    void *memory = size == 0 ? NULL : arena_take(&transit->demand_memory, size);
    transit->demand_version++;
    if (memory == NULL) {
        transit->demand = (struct text_list){ &everything, size == 0 ? 0 : 1 };
        return;
    }
    struct packer packer = pack_into(memory, size);
    transit->demand = text_list_pack(&packer, pack_spans(&packer, patterns->count), patterns);
}

void
transit_demand_review(struct bridge *bridge)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    if (!transit_is_used(transit) && transit->demand.count == 0) {
        return;
    }
    if (!instant_reached(transit->demand_at, bridge->now.mono)) {
        topics_review_by(bridge, transit->demand_at);
        return;
    }
    struct survey survey = { .wants_all = false };
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origin->own_distance = LINK_DISTANCE_NONE;
        origin->receiver_count = 0;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.sides[POLICY_EXPORT].passes_through &&
            (!streams_is_disabled(link) || link_block_find(bridge, link) == LINK_BLOCK_NONE)) {
            add_link(bridge, &survey, link);
        }
        add_receiver(bridge, link);
    }
    transit->wants_all = survey.wants_all;
    transit->own_demand_count = survey.patterns.list.count;
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origin->distance = origin->own_distance;
    }
    LIST_EACH (const struct transit_sibling, sibling, &transit->siblings, in_all) {
        add_sibling(bridge, &survey, sibling);
    }
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        origin->distance = survey.wants_all ? 1 : origin->distance;
    }
    store_demand(bridge, &survey.patterns.list);
    transit->own_demand_count = (uint32_t)min_u64(transit->own_demand_count, transit->demand.count);
    /* A small hub needs no pause. */
    transit->demand_at = instant_after(bridge->now.mono,
        survey.item_count > LINK_ORIGINS_MAX ? survey.item_count * PAUSE_PER_ITEM_NS : 0);
}

/* ---- Questions ---- */

bool
transit_demands_partner(const struct bridge *bridge, const struct link *link)
{
    const struct carrier *carrier = link->topics.carrier;
    if (bridge->topics.transit.demand.count == 0 || carrier == NULL) {
        return false;
    }
    const struct checkpoint *checkpoint = carrier->checkpoint;
    const struct span list =
        carrier->session != NULL ? carrier->receiver.origins : checkpoint->is.origins;
    const struct link_origin own = link_origins_find(list, carrier->id);
    /* After a start, the partner's checkpoint has yet to say which origins it has brought before. */
    if (checkpoint->version == 0 ||
        (own.use == LINK_ORIGIN_UNLISTED &&
            origin_is_passed_on(bridge, origins_find(bridge, carrier->id)))) {
        return true;
    }
    for (uint32_t i = 0; i < link_origins_count(list); i++) {
        const struct link_origin listed = link_origins_at(list, i);
        const struct origin *origin = origins_find(bridge, listed.id);
        if (listed.distance != LINK_DISTANCE_NONE &&
            (origin == NULL || origin_is_passed_on(bridge, origin))) {
            return true;
        }
    }
    return false;
}

bool
transit_demands_rule(const struct bridge *bridge, struct topic_rule *rule)
{
    const struct bridge_transit *transit = &bridge->topics.transit;
    if (rule->demand_version != transit->demand_version) {
        rule->demand_version = transit->demand_version;
        rule->is_demanded = false;
        for (uint32_t i = 0; i < transit->demand.count && !rule->is_demanded; i++) {
            rule->is_demanded = patterns_overlap(&rule->resulting, transit->demand.items[i]);
        }
    }
    return rule->is_demanded;
}
