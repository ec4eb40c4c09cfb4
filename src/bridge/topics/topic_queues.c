/* SPDX-License-Identifier: Apache-2.0 */
/* topic_queues.c - see topic_queues.h. */
#include "bridge/topics/topic_queues.h"

#define QUEUE_OF_REPLIES 0u

/* The rule that matches the topic now. One step may ask for a whole queue, so renames do not use the step's arena. */
static uint32_t
find_rule(
    struct bridge *bridge, uint32_t session, enum policy_direction direction, struct span topic)
{
    const struct policy *section =
        policy_section(rib_policy(bridge->rib, session_id_link(session)), POLICY_TOPICS);
    struct policy_verdict verdict;
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    enum policy_evaluation evaluation =
        policy_evaluate_name(section, direction, topic, bridge->now.wall, &scratch, &verdict);
    arena_destroy(&scratch);
    return evaluation == POLICY_EVALUATED ? verdict.rule : POLICY_NO_RULE;
}

static uint8_t
queue_of_rule(uint32_t rule)
{
    return (uint8_t)(QUEUE_OF_REPLIES + 1 + rule % (LINK_TOPIC_QUEUES - 1));
}

static uint8_t
classify_queued(const struct link_topic_owner *owner, struct span topic)
{
    return topic.size == 0
               ? QUEUE_OF_REPLIES
               : queue_of_rule(find_rule(owner->context, owner->link, POLICY_EXPORT, topic));
}

/*
 * A reload, or the start or end of a rule's validity, can give a topic another rule. Its queued publications move with it, so
 * that later ones do not overtake them.
 */
static void
follow_rules(struct bridge *bridge, struct session *session)
{
    struct session_topics *topics = &session->topics;
    uint32_t policy_number = rib_policy_number(bridge->rib, session->link->index);
    struct wall now = bridge->now.wall;
    if (topics->classified_by != policy_number || now.ns < topics->classified_for.from.ns ||
        now.ns >= topics->classified_for.until.ns) {
        topics->classified_by = policy_number;
        topics->classified_for = policy_period(rib_policy(bridge->rib, session->link->index), now);
        link_session_reclassify_publications(&session->protocol);
    }
}

struct link_topic_class
topic_queues_classify(struct bridge *bridge, const struct crossing *crossing)
{
    if (crossing->topic.size == 0) {
        return (struct link_topic_class){ .queue = QUEUE_OF_REPLIES };
    }
    follow_rules(bridge, crossing->session);
    return (struct link_topic_class){
        .queue = queue_of_rule(crossing->verdict.rule),
        .label = crossing->topic,
    };
}

static void
count_drops(
    struct bridge *bridge, struct crossing *crossing, enum topic_result result, uint64_t count)
{
    crossing->was_queued = true;
    crossing->verdict.rule =
        find_rule(bridge, crossing->session->id, crossing->direction, crossing->topic);
    for (uint64_t i = 0; i < count; i++) {
        topic_count(bridge, crossing, result);
    }
}

static void
on_link_drop(const struct link_topic_owner *owner, struct span topic, enum link_drop_reason reason)
{
    static const enum topic_result results[] = {
        [LINK_DROP_DISPLACED] = TOPIC_QUEUE_FULL,
        [LINK_DROP_EXPIRED] = TOPIC_EXPIRED,
        [LINK_DROP_SESSION_ENDED] = TOPIC_LINK_DOWN,
    };
    struct crossing crossing = { .session = bridge_session(owner->context, owner->link),
        .direction = POLICY_EXPORT,
        .topic = topic };
    count_drops(owner->context, &crossing, results[reason], 1);
}

static void
on_feed_drop(const struct feed_account *account, struct span topic, enum feed_drop_reason reason,
    uint64_t count)
{
    static const enum topic_result results[] = {
        [FEED_DROP_DISPLACED] = TOPIC_QUEUE_FULL,
        [FEED_DROP_EXPIRED] = TOPIC_EXPIRED,
        [FEED_DROP_DISCARDED] = TOPIC_NODE_DOWN,
    };
    struct crossing crossing = { .session = bridge_session(account->context, account->link),
        .direction = POLICY_IMPORT,
        .topic = topic };
    count_drops(account->context, &crossing, results[reason], count);
}

void
topic_queues_init(struct bridge *bridge, struct session *session)
{
    session->protocol.topic_owner = (struct link_topic_owner){
        .context = bridge, .link = session->id, .classify = classify_queued, .dropped = on_link_drop
    };
    session->topics.feed =
        (struct feed_account){ .context = bridge, .link = session->id, .dropped = on_feed_drop };
}
