/* SPDX-License-Identifier: Apache-2.0 */
/* topic_sources.c - see topic_sources.h. */
#include "bridge/topics/rules/topic_sources.h"

#include "bridge/topics/rules/interest.h"
#include "bridge/topics/rules/pattern_set.h"
#include "bridge/topics/rules/provenance.h"

/* The rules of one link and direction, for one path. */
struct border {
    const struct link *link;
    enum policy_direction direction;
    struct text_list path;
};

/* The name that the rules give the topic, which may be in `arena`. Empty: they deny it. */
static struct span
evaluate(const struct bridge *bridge, const struct border *border, struct span topic,
    struct arena *arena)
{
    struct policy_verdict verdict;
    bool is_accepted =
        policy_evaluate_item(policy_section(link_policy(bridge, border->link), POLICY_TOPICS),
            border->direction, (struct policy_item){ topic, &border->path }, bridge->now.wall,
            arena, &verdict) == POLICY_EVALUATED &&
        verdict.action == POLICY_ACCEPT;
    return is_accepted ? verdict.out.identity.name : SPAN_NONE;
}

/* Whether this rule can accept the topic, which has its name before the rule. */
static bool
accepts(struct bridge *bridge, const struct border *border, uint32_t index, struct span topic)
{
    const struct link *link = border->link;
    const struct text_list *matched = &link->topics.sides[border->direction].rules[index].matched;
    if (link->topics.policy_number != rib_policy_number(bridge->rib, link->index) ||
        (topic.size > 0 && !patterns_overlap(matched, topic)) ||
        !policy_rule_admits_path(policy_section(link_policy(bridge, link), POLICY_TOPICS),
            border->direction, index, &border->path)) {
        return false;
    }
    bool is_pattern =
        topic.size == 0 || span_find(topic, '*') < topic.size || span_find(topic, '#') < topic.size;
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    bool is_accepted = is_pattern || evaluate(bridge, border, topic, &scratch).size > 0;
    arena_destroy(&scratch);
    return is_accepted;
}

/* No rename is inverted. So the former name is that of a recent topic, or else the rule's own pattern. */
static struct span
name_before(const struct topic_side *side, const struct topic_rule *rule, struct span name)
{
    if (!rule->renames || name.size == 0) {
        return name;
    }
    LIST_EACH (const struct topic_seen, seen, &side->recent, in_recent) {
        if (span_equal(seen->verdict.name, name) && patterns_match(&rule->matched, seen->topic)) {
            return seen->topic;
        }
    }
    return rule->matched.count == 1 ? rule->matched.items[0] : SPAN_NONE;
}

/* Replace the name of a topic behind the rules with its name before them. false: no rule makes it. */
static bool
step_back(struct bridge *bridge, const struct border *border, struct span *name)
{
    const struct topic_side *side = &border->link->topics.sides[border->direction];
    for (uint32_t i = 0; i < side->rule_count; i++) {
        if (name->size > 0 && !patterns_overlap(&side->rules[i].resulting, *name)) {
            continue;
        }
        const struct span before = name_before(side, &side->rules[i], *name);
        if (accepts(bridge, border, i, before)) {
            *name = before;
            return true;
        }
    }
    return false;
}

/* The way of an origin over the link, with the partner at its end. false: it is not announced, and *way is the shortest possible. */
static bool
find_way(
    const struct link *link, struct span origin, struct link_way_names *names, struct link_way *way)
{
    uint64_t id = link_origin_id(origin);
    bool is_direct = span_equal(origin, link_federation(link));
    struct span announced = SPAN_NONE;
    LINK_EACH_SESSION (link, session) {
        const struct session_ways *ways = &session->topics.ways;
        for (uint32_t i = 0; i < ways->heard_count; i++) {
            announced = ways->heard[i].origin_id == id ? ways->heard[i].way : announced;
        }
    }
    struct link_way heard = { .path = { &origin, is_direct ? 0 : 1 },
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT };
    bool is_announced = announced.size > 0 && link_way_next(&announced, names, &heard);
    *way = provenance_extend(link, &heard, names);
    return is_announced || is_direct;
}

bool
topic_sources_is_exported(
    struct bridge *bridge, const struct link *link, const struct link_question *topic)
{
    const struct span path[] = { topic->origin, bridge->config.federation };
    struct span name = topic->name;
    return step_back(bridge,
        &(struct border){ link, POLICY_EXPORT, { path, span_equal(path[0], path[1]) ? 1 : 2 } },
        &name);
}

bool
topic_sources_is_rejected(
    struct bridge *bridge, const struct link *link, const struct link_question *topic)
{
    struct link_way_names names;
    struct link_way way;
    bool is_rejected =
        find_way(link, topic->origin, &names, &way) && way.path.count < PATH_COUNT_MAX;
    for (uint32_t i = 0; is_rejected && i < link->topics.sides[POLICY_IMPORT].rule_count; i++) {
        is_rejected =
            !accepts(bridge, &(struct border){ link, POLICY_IMPORT, way.path }, i, topic->name);
    }
    return is_rejected;
}

/* A checkpoint still lists an origin whose way is down. */
static bool
leads_to(const struct link *link, struct span origin)
{
    const struct topic_side *side = &link->topics.sides[POLICY_IMPORT];
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_IMPORT];
    if (span_equal(origin, link_federation(link))) {
        return side->accepts || side->seen.count > 0;
    }
    return checkpoint != NULL && checkpoint->is.origins.size > 0 &&
           link_origins_find(checkpoint->is.origins, link_origin_id(origin)).use ==
               LINK_ORIGIN_TAKEN;
}

enum topic_source
topic_sources_follow(struct bridge *bridge, const struct link *to, const struct link *from,
    const struct link_question *topic, struct span *name)
{
    struct link_way_names names;
    struct link_way way;
    if (link_is_removed(from) || !leads_to(from, topic->origin)) {
        return TOPIC_SOURCE_NONE;
    }
    (void)find_way(from, topic->origin, &names, &way);
    if (way.path.count >= PATH_COUNT_MAX || way.hops_left < 2 ||
        text_list_has(&way.path, link_federation(to)) ||
        text_list_has(&way.avoid, link_federation(to))) {
        return TOPIC_SOURCE_NONE;
    }
    names.path[way.path.count] = bridge->config.federation;
    *name = topic->name;
    if (!step_back(bridge,
            &(struct border){ to, POLICY_EXPORT, { names.path, way.path.count + 1 } }, name)) {
        return TOPIC_SOURCE_NONE;
    }
    return !link_block_covers_path(bridge, &way.path) &&
                   step_back(bridge, &(struct border){ from, POLICY_IMPORT, way.path }, name)
               ? TOPIC_SOURCE_OPEN
               : TOPIC_SOURCE_DENIED;
}

bool
topic_sources_is_sent(struct bridge *bridge, const struct link *link, struct span topic)
{
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    const struct span name =
        evaluate(bridge, &(struct border){ link, POLICY_EXPORT, { &bridge->config.federation, 1 } },
            topic, &scratch);
    bool is_sent = name.size > 0 && interest_of_link(bridge, link, name) == INTEREST_WANTED;
    arena_destroy(&scratch);
    return is_sent;
}
