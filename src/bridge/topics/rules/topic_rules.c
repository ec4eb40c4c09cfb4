/* SPDX-License-Identifier: Apache-2.0 */
/* topic_rules.c - see topic_rules.h. */
#include "bridge/topics/rules/topic_rules.h"

#include "base/minmax.h"
#include "bridge/topics/rules/provenance.h"
#include "policy/policy_overlay.h"
#include "policy/policy_unshared.h"

#define WARN_PAUSE_NS (10 * SEC_NS)

static const struct {
    const char *name;
    const char *text;
} results[TOPIC_RESULT_COUNT] = {
    [TOPIC_PASSED] = { "passed", "passed" },
    [TOPIC_DENIED] = { "denied", "the policy denies the topic" },
    [TOPIC_NO_INTEREST] = { "no_interest", "no subscriber wants it over this link" },
    [TOPIC_LINK_DOWN] = { "link_down",
        "no link carried it: the link was down, drained or disabled" },
    [TOPIC_NOT_CARRIER] = { "not_carrier",
        "another link or a sibling carries these topics, or did just before" },
    [TOPIC_RATE_LIMITED] = { "rate_limited",
        "more publications than limits.rate of the rule allows" },
    [TOPIC_TOO_LARGE] = { "too_large",
        "larger than limits.size of the rule, or than the receiver takes" },
    [TOPIC_QUEUE_FULL] = { "queue_full",
        "the queue is full: the link or a subscriber is too slow" },
    [TOPIC_EXPIRED] = { "expired", "it waited too long for a slow link or subscriber" },
    [TOPIC_NODE_DOWN] = { "node_down",
        "a subscriber, or its server or node, is not connected or is drained" },
    [TOPIC_INVALID] = { "invalid", "not a valid message, or nested too deeply" },
    [TOPIC_LATE_REPLY] = { "late_reply",
        "a reply to a request that is unknown, too old or answered too often" },
    [TOPIC_NO_MEMORY] = { "no_memory", "the bridge has reached memory_max" },
    [TOPIC_DISCARDED] = { "discarded", "its backlog was discarded: by an operator, since the "
                                       "export policy now denies it, or since the partner has "
                                       "withdrawn its consent" },
    [TOPIC_DISK_FAILED] = { "disk_failed",
        "the disk of its backlog was full, too slow, failing or damaged" },
    [TOPIC_SERVER_DENIED] = { "server_denied",
        "the namespace policy of a subscriber's server drops the topic" },
    [TOPIC_UNCERTAIN] = { "uncertain",
        "it may have arrived, but a bridge or connection failed, another bridge took over, or the "
        "link was closed, before the confirmation" },
};

const char *
topic_result_name(uint32_t result)
{
    return results[result].name;
}

const char *
topic_result_text(enum topic_result result)
{
    return results[result].text;
}

static const struct policy *
section_of(const struct bridge *bridge, const struct link *link)
{
    return policy_section(link_policy(bridge, link), POLICY_TOPICS);
}

/* ---- The rules of a link ---- */

/* Rules rarely move, so the search begins at the same place. */
static struct topic_use
former_use(const struct topic_side *old, uint32_t index, struct span id)
{
    for (uint32_t i = 0; i < old->rule_count; i++) {
        const struct topic_rule *rule = &old->rules[(index + i) % old->rule_count];
        if (span_equal(rule->id, id)) {
            return rule->use;
        }
    }
    return (struct topic_use){ .passed = 0 };
}

/* false: no memory. */
static bool
load_side(struct topic_side *side, const struct policy *section, enum policy_direction direction,
    struct arena *arena)
{
    uint32_t count = section == NULL ? 0 : policy_rule_count(section, direction);
    struct topic_rule *rules = count == 0 ? NULL : arena_take(arena, count * sizeof(*rules));
    bool whole = count == 0 || rules != NULL;
    bool has_unshare = policy_overlay_of(section) != NULL;
    side->accepts = side->keeps = side->passes_through = false;
    for (uint32_t i = 0; whole && i < count; i++) {
        struct topic_rule *rule = &rules[i];
        rule->id = arena_copy(arena, policy_rule_id(section, direction, i));
        rule->use = former_use(side, i, rule->id);
        has_unshare = has_unshare || span_starts_with(rule->id, SPAN(POLICY_UNSHARED_PREFIX));
        /* A suspended rule has no subscription and no backlog, like one that rejects. */
        if (has_unshare && rule->id.data != NULL &&
            policy_rule_is_suspended(section, direction, i, arena->mem)) {
            continue;
        }
        whole = rule->id.data != NULL &&
                policy_rule_topics(
                    section, direction, i, POLICY_TOPICS_MATCHED, arena, &rule->matched) &&
                policy_rule_topics(
                    section, direction, i, POLICY_TOPICS_RESULTING, arena, &rule->resulting);
        rule->wanted = rule->matched;
        rule->keep = policy_rule_keep(section, direction, i);
        rule->passes_through = direction == POLICY_EXPORT && policy_rule_passes_through(section, i);
        rule->renames = policy_rule_renames(section, direction, i);
        side->accepts = side->accepts || rule->matched.count > 0;
        side->keeps = side->keeps || rule->keep.for_ns > 0;
        side->passes_through = side->passes_through || rule->passes_through;
    }
    side->rules = rules;
    side->rule_count = whole ? count : 0;
    return whole;
}

bool
topic_rules_load(struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    const struct policy *section = section_of(bridge, link);
    struct arena arena;
    arena_init(&arena, &bridge->mem);
    bool has_export = load_side(&topics->sides[POLICY_EXPORT], section, POLICY_EXPORT, &arena);
    bool has_import = load_side(&topics->sides[POLICY_IMPORT], section, POLICY_IMPORT, &arena);
    arena_destroy(&topics->rule_memory);
    topics->rule_memory = arena;
    topics->wanted_until.ns = 0;
    bool whole = has_export && has_import &&
                 call_limits_replace(&topics->limits, section, topics->limits.generation + 1);
    if (whole) {
        topics->policy_number = rib_policy_number(bridge->rib, link->index);
    }
    return whole;
}

/* ---- Judging ---- */

/* Publications often come in runs of one topic, so the newest is tried first. */
struct topic_seen *
topic_find_seen(const struct bridge *bridge, const struct topic_side *side, struct span topic)
{
    if (list_empty(&side->recent)) {
        return NULL;
    }
    struct topic_seen *newest = CONTAINER_OF(side->recent.prev, struct topic_seen, in_recent);
    return span_equal(newest->topic, topic)
               ? newest
               : map_find(&side->seen, hash_bytes(&bridge->hash_key, topic), &topic);
}

/* Set crossing->verdict from a remembered one. false: it does not hold now, or there is no memory. */
static bool
recall_verdict(struct bridge *bridge, const struct topic_verdict *known, struct crossing *crossing)
{
    const struct link *link = crossing->session->link;
    if (known->policy_number != rib_policy_number(bridge->rib, link->index) ||
        bridge->now.wall.ns < known->period.from.ns ||
        bridge->now.wall.ns >= known->period.until.ns) {
        return false;
    }
    crossing->verdict.action = known->action;
    crossing->verdict.rule = known->rule;
    crossing->verdict.rule_id = known->rule_id;
    crossing->verdict.replies = known->replies;
    /* The entry may be forgotten before the step ends. */
    crossing->verdict.out.identity.name =
        known->name.size == 0 ? crossing->topic : arena_copy(&bridge->arena, known->name);
    return crossing->verdict.out.identity.name.size > 0;
}

/* false: no memory. */
static bool
set_way(struct bridge *bridge, struct topic_seen *seen, struct span way)
{
    if (!span_equal(seen->way, way)) {
        mem_give_copy(&bridge->mem, seen->way);
        seen->way = mem_copy(&bridge->mem, way);
    }
    return seen->way.size == way.size;
}

static void
remember_verdict(struct bridge *bridge, struct topic_seen *seen, const struct crossing *crossing)
{
    struct topic_verdict *known = &seen->verdict;
    const struct link *link = crossing->session->link;
    const struct policy_verdict *verdict = &crossing->verdict;
    bool renames = verdict->action == POLICY_ACCEPT &&
                   !span_equal(verdict->out.identity.name, crossing->topic);
    mem_give_copy(&bridge->mem, known->name);
    *known = (struct topic_verdict){
        .policy_number = link->topics.policy_number,
        .action = verdict->action,
        .rule = verdict->rule,
        .rule_id = verdict->rule_id,
        .name = renames ? mem_copy(&bridge->mem, verdict->out.identity.name) : SPAN_NONE,
        .replies = verdict->replies,
    };
    if (set_way(bridge, seen, crossing->way) && (!renames || known->name.size > 0)) {
        known->period = policy_period(link_policy(bridge, link), bridge->now.wall);
    }
}

static enum policy_evaluation
evaluate(const struct bridge *bridge, const struct crossing *crossing, struct arena *arena,
    struct policy_verdict *verdict)
{
    const struct link *link = crossing->session->link;
    struct link_way_names names;
    const struct link_way way =
        provenance_read(bridge, link, crossing->direction, crossing->way, &names);
    return policy_evaluate_item(section_of(bridge, link), crossing->direction,
        (struct policy_item){ crossing->topic, &way.path }, bridge->now.wall, arena, verdict);
}

enum topic_result
topic_judge(struct bridge *bridge, struct crossing *crossing)
{
    const struct link *link = crossing->session->link;
    if (crossing->way.size > 0 &&
        !provenance_allows_stored(bridge, link, crossing->direction, crossing->way)) {
        crossing->verdict =
            (struct policy_verdict){ .action = POLICY_REJECT, .rule = POLICY_NO_RULE };
        return TOPIC_DENIED;
    }
    struct topic_seen *seen =
        topic_find_seen(bridge, &link->topics.sides[crossing->direction], crossing->topic);
    if (seen != NULL && span_equal(seen->way, crossing->way) &&
        recall_verdict(bridge, &seen->verdict, crossing)) {
        return crossing->verdict.action == POLICY_ACCEPT ? TOPIC_PASSED : TOPIC_DENIED;
    }
    enum policy_evaluation evaluation =
        evaluate(bridge, crossing, &bridge->arena, &crossing->verdict);
    if (evaluation == POLICY_OUT_OF_MEMORY ||
        link->topics.policy_number != rib_policy_number(bridge->rib, link->index)) {
        crossing->verdict.rule = POLICY_NO_RULE;
        return TOPIC_NO_MEMORY;
    }
    if (seen != NULL) {
        remember_verdict(bridge, seen, crossing);
    }
    return crossing->verdict.action == POLICY_ACCEPT ? TOPIC_PASSED : TOPIC_DENIED;
}

uint32_t
topic_find_rule(struct bridge *bridge, const struct crossing *crossing, struct span *rule_id)
{
    struct policy_verdict verdict;
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    bool is_found = evaluate(bridge, crossing, &scratch, &verdict) == POLICY_EVALUATED;
    arena_destroy(&scratch);
    *rule_id = is_found ? verdict.rule_id : SPAN_NONE;
    return is_found ? verdict.rule : POLICY_NO_RULE;
}

/* NULL: the crossing's rule has no limits. */
static struct call_limit *
find_limit(const struct crossing *crossing)
{
    const struct call_limits *limits = &crossing->session->link->topics.limits;
    return limits->by_rule.count == 0
               ? NULL
               : call_limits_find(limits, crossing->direction, crossing->verdict.rule_id);
}

/* 0: the time shows no delay, or is of a clock that is plainly wrong. */
static uint64_t
delay_since(const struct bridge *bridge, struct wall time)
{
    uint64_t delay_ns = time.ns < 0 ? 0 : wall_between(time, bridge->now.wall);
    return delay_ns > 4 * TRANSIT_AGE_MAX_NS ? 0 : delay_ns;
}

/* By the first bridge's stamp. If that bridge's clock differs from ours, the delay is unknown, and may be the longest one. */
static uint64_t
delay_since_stamp(const struct bridge *bridge, uint64_t stamp)
{
    uint64_t now = wall_between((struct wall){ 0 }, bridge->now.wall);
    return stamp == 0                      ? 0
           : stamp > now + STAMP_MARGIN_NS ? TRANSIT_AGE_MAX_NS
                                           : now - min_u64(now, stamp);
}

/* The sender chooses the times. But only unused rate is given, so the average never exceeds the limit. */
static bool
take_arrears(struct call_limit *limit)
{
    struct rate_arrears *arrears = &limit->arrears;
    uint64_t step_ns = limit->bucket.step_ns + (limit->bucket.step_rest > 0);
    if (step_ns > min_u64(arrears->unused_ns, arrears->delay_ns - arrears->taken_ns)) {
        return false;
    }
    arrears->unused_ns -= step_ns;
    arrears->taken_ns += step_ns;
    return true;
}

enum topic_result
topic_admit(const struct bridge *bridge, const struct crossing *crossing, struct wall timestamp,
    uint64_t stamp)
{
    struct call_limit *limit = find_limit(crossing);
    if (topic_exceeds_size(crossing)) {
        return TOPIC_TOO_LARGE;
    }
    if (limit == NULL || limit->limits.rate == 0) {
        return TOPIC_PASSED;
    }
    uint64_t full_ns = instant_between(limit->bucket.full_at, bridge->now.mono);
    if (full_ns > 0) {
        limit->arrears = (struct rate_arrears){
            .unused_ns = min_u64(limit->arrears.unused_ns + full_ns, TRANSIT_AGE_MAX_NS)
        };
    }
    /* Delayed ones may take the last token, and the next one has no delay of its own. */
    uint64_t delay_ns = max_u64(delay_since(bridge, timestamp), delay_since_stamp(bridge, stamp));
    limit->arrears.delay_ns = max_u64(limit->arrears.delay_ns, delay_ns);
    return token_bucket_take(&limit->bucket, bridge->now.mono) || take_arrears(limit)
               ? TOPIC_PASSED
               : TOPIC_RATE_LIMITED;
}

bool
topic_exceeds_size(const struct crossing *crossing)
{
    const struct call_limit *limit = find_limit(crossing);
    return limit != NULL && limit->limits.args_size > 0 && crossing->size > limit->limits.args_size;
}

uint64_t
topic_rate_wait_ns(const struct bridge *bridge, const struct crossing *crossing)
{
    const struct call_limit *limit = find_limit(crossing);
    return limit == NULL || limit->limits.rate == 0
               ? 0
               : token_bucket_wait_ns(&limit->bucket, bridge->now.mono);
}

/* The clock of call_limit.published runs ahead, since a backlog can be older than the uptime. */
static struct instant
publication_time(const struct bridge *bridge, uint64_t age_ns)
{
    return instant_after(
        bridge->now.mono, POLICY_KEEP_FOR_MAX_NS - min_u64(age_ns, POLICY_KEEP_FOR_MAX_NS));
}

uint64_t
topic_kept_wait_ns(const struct bridge *bridge, const struct crossing *crossing, uint64_t age_ns)
{
    const struct call_limit *limit = find_limit(crossing);
    bool was_excess = limit != NULL && limit->limits.rate > 0 &&
                      token_bucket_wait_ns(&limit->published, publication_time(bridge, age_ns)) > 0;
    return was_excess ? token_bucket_wait_ns(&limit->bucket, bridge->now.mono) : 0;
}

void
topic_charge_kept(const struct bridge *bridge, const struct crossing *crossing, uint64_t age_ns)
{
    struct call_limit *limit = find_limit(crossing);
    if (limit != NULL && limit->limits.rate > 0) {
        token_bucket_spend(&limit->published, 1, publication_time(bridge, age_ns), UINT64_MAX);
        (void)token_bucket_take(&limit->bucket, bridge->now.mono);
    }
}

enum topic_result
topic_judge_reply(
    struct bridge *bridge, const struct crossing *reply, const struct reply_route *route)
{
    struct crossing request = {
        .session = reply->session,
        .direction = reply->direction == POLICY_EXPORT ? POLICY_IMPORT : POLICY_EXPORT,
        .topic = route->request_topic,
        .way = route->way,
    };
    enum topic_result result = topic_judge(bridge, &request);
    if (result != TOPIC_PASSED || !request.verdict.replies) {
        return result == TOPIC_PASSED ? TOPIC_DENIED : result;
    }
    const struct policy_call_limits *limits = policy_rule_limits(
        section_of(bridge, reply->session->link), request.direction, request.verdict.rule);
    bool fits = limits == NULL || limits->args_size == 0 || reply->size <= limits->args_size;
    return fits ? TOPIC_PASSED : TOPIC_TOO_LARGE;
}

/* ---- Counting ---- */

void
topic_side_init(struct bridge *bridge, struct topic_side *side)
{
    map_init_by_text(&side->seen, &bridge->mem, offsetof(struct topic_seen, topic));
    list_init(&side->recent);
}

static void
forget_seen(struct bridge *bridge, struct topic_side *side, struct topic_seen *seen)
{
    map_remove(&side->seen, hash_bytes(&bridge->hash_key, seen->topic), &seen->topic);
    list_remove(&seen->in_recent);
    mem_give_copy(&bridge->mem, seen->verdict.name);
    mem_give_copy(&bridge->mem, seen->way);
    mem_give(&bridge->mem, seen, sizeof(*seen) + seen->topic.size);
}

void
topic_side_destroy(struct bridge *bridge, struct topic_side *side)
{
    LIST_EACH (struct topic_seen, seen, &side->recent, in_recent) {
        forget_seen(bridge, side, seen);
    }
    map_destroy(&side->seen);
}

/* The topic's entry, which is the newest from now on. NULL: no memory. */
static struct topic_seen *
touch_seen(struct bridge *bridge, struct topic_side *side, struct span topic)
{
    struct topic_seen *seen = topic_find_seen(bridge, side, topic);
    if (seen != NULL) {
        list_remove(&seen->in_recent);
    } else {
        if (side->seen.count == TOPICS_RECENT_MAX) {
            forget_seen(bridge, side, LIST_FIRST(struct topic_seen, &side->recent, in_recent));
        }
        seen =
            map_insert_new(&side->seen, hash_bytes(&bridge->hash_key, topic), sizeof(*seen), topic);
    }
    if (seen != NULL) {
        list_push(&side->recent, &seen->in_recent);
    }
    return seen;
}

void
topic_note_waiting(struct bridge *bridge, const struct crossing *crossing)
{
    struct topic_side *side = &crossing->session->link->topics.sides[crossing->direction];
    struct topic_seen *seen = topic_find_seen(bridge, side, crossing->topic) == NULL
                                  ? touch_seen(bridge, side, crossing->topic)
                                  : NULL;
    if (seen != NULL) {
        (void)set_way(bridge, seen, crossing->way);
        seen->result = TOPIC_NOT_CARRIER;
        seen->at = bridge->now.mono;
    }
}

static void
add_use(struct topic_use *use, const struct crossing *crossing, enum topic_result result)
{
    use->passed += result == TOPIC_PASSED;
    use->bytes += result == TOPIC_PASSED ? crossing->size : 0;
    use->dropped += result == TOPIC_DENIED || result >= TOPIC_FIRST_LOSS;
}

void
topic_count(struct bridge *bridge, const struct crossing *crossing, enum topic_result result)
{
    struct link_topics *topics = &crossing->session->link->topics;
    struct topic_side *side = &topics->sides[crossing->direction];
    struct topic_counters *counters = &crossing->session->topics.counters[crossing->direction];
    counters->results[result]++;
    counters->bytes += result == TOPIC_PASSED ? crossing->size : 0;
    if (result >= TOPIC_FIRST_LOSS && instant_reached(topics->warn_at, bridge->now.mono)) {
        topics->warn_at = instant_after(bridge->now.mono, WARN_PAUSE_NS);
        LOG_WARN(bridge->log, "topic.dropped", LOG_SPAN("link", session_name(crossing->session)),
            LOG_TEXT("direction", crossing->direction == POLICY_EXPORT ? "export" : "import"),
            LOG_SPAN("topic", crossing->topic), LOG_TEXT("reason", results[result].text));
    }
    if (crossing->topic.size == 0) {
        return;
    }
    if (crossing->verdict.rule < side->rule_count) {
        add_use(&side->rules[crossing->verdict.rule].use, crossing, result);
    }
    struct topic_seen *seen = touch_seen(bridge, side, crossing->topic);
    if (seen != NULL && seen->verdict.period.until.ns == 0 && !crossing->was_queued) {
        (void)set_way(bridge, seen, crossing->way);
    }
    if (seen != NULL) {
        add_use(&seen->use, crossing, result);
        seen->result = result;
        seen->lost_reply_to = crossing->was_queued
                                  ? seen->lost_reply_to
                                  : crossing->is_request && !crossing->verdict.replies;
        seen->at = bridge->now.mono;
    }
}

void
topic_count_many(struct bridge *bridge, const struct crossing *crossing, enum topic_result result,
    uint64_t count)
{
    struct topic_side *side = &crossing->session->link->topics.sides[crossing->direction];
    topic_count(bridge, crossing, result);
    crossing->session->topics.counters[crossing->direction].results[result] += count - 1;
    if (crossing->verdict.rule < side->rule_count) {
        side->rules[crossing->verdict.rule].use.dropped += count;
    }
}
