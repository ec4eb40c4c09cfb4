/* SPDX-License-Identifier: Apache-2.0 */
/* topic_rules.h - what both directions do with a publication: judge it, hold it to the limits, count it. */
#ifndef BRIDGE_TOPICS_RULES_TOPIC_RULES_H
#define BRIDGE_TOPICS_RULES_TOPIC_RULES_H

#include "bridge/topics/rules/replies.h"

/* A publication may wait 30 s at its origin, and as long at hubs. An older one needs the consent of `keep`. */
#define TRANSIT_AGE_MAX_NS (2 * PUBLICATION_WAIT_MAX_NS)

/* One publication on one session. */
struct crossing {
    struct session *session;
    enum policy_direction direction;
    struct span topic; /* before our rules rename it; empty for a reply */
    struct span way;   /* as in provenance.h */
    size_t size;       /* of payload and headers */
    bool is_request;   /* it has a reply_to, or a token */
    bool was_queued;   /* it has passed, and a feed drops it now */
    struct policy_verdict verdict;
};

/* Make the link's rules those of its policy. false: no memory, and nothing passes. */
MUST_CHECK bool topic_rules_load(struct bridge *bridge, struct link *link);

void topic_side_init(struct bridge *bridge, struct topic_side *side);
void topic_side_destroy(struct bridge *bridge, struct topic_side *side);

/* NULL: the topic is not among the recent ones. */
struct topic_seen *topic_find_seen(
    const struct bridge *bridge, const struct topic_side *side, struct span topic);

/* Set the action, rule, rule_id, replies and resulting name of crossing->verdict. TOPIC_PASSED: the policy accepts it, and its way is allowed. */
enum topic_result topic_judge(struct bridge *bridge, struct crossing *crossing);

/* The index and id of the rule that matches the topic now, or POLICY_NO_RULE. It does not use the step's arena, so it suits loops. */
uint32_t topic_find_rule(
    struct bridge *bridge, const struct crossing *crossing, struct span *rule_id);

/*
 * Hold an accepted publication to its rule's limits. The sessions of a link share them. Delayed publications come as a burst, and
 * may use the rate that was unused meanwhile. The publisher's timestamp shows the delay, or the stamp of the first bridge, which may be 0.
 */
enum topic_result topic_admit(const struct bridge *bridge, const struct crossing *crossing,
    struct wall timestamp, uint64_t stamp);

/* Whether topic_admit() would refuse the publication for its size. */
bool topic_exceeds_size(const struct crossing *crossing);

/* The time until the rule's rate lets topic_admit() pass a publication; 0: at once. A kept publication waits for that. */
uint64_t topic_rate_wait_ns(const struct bridge *bridge, const struct crossing *crossing);

/*
 * Likewise for a publication that leaves a backlog, and was published `age_ns` ago. It waits only
 * if it exceeded the rate at that time, so the backlog of a publisher within the limit does not.
 */
uint64_t topic_kept_wait_ns(
    const struct bridge *bridge, const struct crossing *crossing, uint64_t age_ns);

/* Count that publication against the rate, when it first leaves. */
void topic_charge_kept(
    const struct bridge *bridge, const struct crossing *crossing, uint64_t age_ns);

/* Judge a reply by the present rule of its request, which went the other way. */
enum topic_result topic_judge_reply(
    struct bridge *bridge, const struct crossing *reply, const struct reply_route *route);

/* Make the topic a recent one without counting a publication, so that a guard sees it. */
void topic_note_waiting(struct bridge *bridge, const struct crossing *crossing);

/* The only place that counts a publication. */
void topic_count(struct bridge *bridge, const struct crossing *crossing, enum topic_result result);

/* The same for the loss of `count` > 0 publications whose topics are unknown. */
void topic_count_many(struct bridge *bridge, const struct crossing *crossing,
    enum topic_result result, uint64_t count);

#endif
