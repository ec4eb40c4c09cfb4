/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topic_health.c - why publications do not pass or are lost. mpregctl, the page and the alert all show these texts. */
#include <inttypes.h>

#include "admin/views/admin_topics.h"

#include "bridge/topics/origins/way_views.h"

/* More than waits while a connection to a server is being opened. */
#define STALLED_SIZE ((size_t)1024 * 1024)

#define NO_OBSTACLE ((struct topic_obstacle){ .kind = OBSTACLE_NONE })

/* ---- The sessions of a link ---- */

bool
admin_topics_is_carrying(const struct admin_link *link)
{
    uint32_t id = bridge_carrying_session(link->admin->bridge, link->stats.index);
    return id != SESSION_NONE &&
           (link->is_sum ? session_id_link(id) == link->stats.index : id == link->stats.session_id);
}

struct session_topics_view
admin_session_topics(const struct admin_link *link, enum policy_direction direction)
{
    const struct bridge *bridge = link->admin->bridge;
    ADMIN_EACH_PART (link, id) {
        const struct session_topics_view topics = bridge_view_session_topics(bridge, id);
        if (direction == POLICY_IMPORT
                ? id == bridge_carrying_session(bridge, link->stats.index)
                : topics.heard->term != 0 && bridge_session_stats(bridge, id).state == LINK_UP) {
            return topics;
        }
    }
    return bridge_view_session_topics(bridge, link->stats.session_id);
}

struct topic_counters
admin_topic_counters(const struct admin_link *link, enum policy_direction direction)
{
    struct topic_counters sums = { .bytes = 0 };
    ADMIN_EACH_PART (link, id) {
        const struct topic_counters *part =
            &bridge_view_session_topics(link->admin->bridge, id).counters[direction];
        sums.bytes += part->bytes;
        sums.passed_over += part->passed_over;
        for (size_t i = 0; i < TOPIC_RESULT_COUNT; i++) {
            sums.results[i] += part->results[i];
        }
    }
    return sums;
}

/* Released are those that no subscriber or policy wanted any more, and those that a sibling accounts for. */
const char *
admin_topics_outcome(enum topic_result result)
{
    if (result < TOPIC_FIRST_LOSS) {
        return result == TOPIC_PASSED ? "delivered" : "released";
    }
    return result == TOPIC_UNCERTAIN ? "uncertain" : "lost";
}

/* ---- Obstacles ---- */

static struct topic_obstacle
obstacle(enum topic_obstacle_kind kind, const char *reason, const char *remedy)
{
    struct topic_obstacle found = { .kind = kind, .remedy = remedy };
    reason_set(&found.reason, "%s", reason);
    return found;
}

struct topic_obstacle
admin_link_obstacle(const struct admin_link *link)
{
    return link->is_up ? NO_OBSTACLE : obstacle(OBSTACLE_LINK_DOWN, "the link is not up", NULL);
}

/* The link carries. */
static struct topic_obstacle
export_obstacle(const struct admin_link *link, struct session_topics_view session)
{
    const struct text_list *wanted = &session.heard->patterns;
    for (uint32_t i = 0; i < admin_topic_rule_count(link, POLICY_EXPORT); i++) {
        const struct text_list made = admin_topic_rule(link, POLICY_EXPORT, i).resulting;
        for (uint32_t k = 0; k < made.count * wanted->count; k++) {
            if (pubsub_patterns_overlap(
                    made.items[k / wanted->count], wanted->items[k % wanted->count])) {
                return NO_OBSTACLE;
            }
        }
    }
    return wanted->count == 0
               ? obstacle(OBSTACLE_NO_INTEREST, "the partner has no subscriber", NULL)
               : obstacle(OBSTACLE_NO_COMMON_TOPIC,
                     "no export rule makes a topic that the partner wants",
                     ADMIN_COMPARE_RULES_TEXT);
}

/* Likewise. */
static struct topic_obstacle
import_obstacle(const struct admin_link *link, struct session_topics_view session, bool is_hub)
{
    if (session.feed_size > STALLED_SIZE) {
        return obstacle(OBSTACLE_SLOW_SUBSCRIBER,
            "publications wait for a server or node of our cluster",
            "look for a subscriber that does not read; the log names its server "
            "(feed.interrupted)");
    }
    const struct bridge *bridge = link->admin->bridge;
    const struct span awaited = bridge_awaited_member(bridge);
    if (awaited.size > 0 &&
        bridge_topics_queued(bridge, link->stats.session_id, POLICY_IMPORT) > 0) {
        struct reason reason;
        reason_set(&reason, "publications wait for the subscribers of %.*s, which is silent",
            SPAN_ARGS(awaited));
        return obstacle(OBSTACLE_SILENT_MEMBER, reason.text, NULL);
    }
    for (uint32_t i = 0; i < admin_topic_rule_count(link, POLICY_IMPORT); i++) {
        if (admin_topic_rule(link, POLICY_IMPORT, i).is_wanted) {
            return NO_OBSTACLE;
        }
    }
    return obstacle(OBSTACLE_NO_INTEREST,
        is_hub ? "neither our cluster nor a partner asks for these topics: there is no subscriber, "
                 "or a block or a rule on the path excludes them"
               : "our cluster has no subscriber",
        NULL);
}

struct topic_obstacle
admin_topics_obstacle(const struct admin_link *link, enum policy_direction direction)
{
    const struct topics_view topics = admin_topics_of(link);
    const struct session_topics_view session = admin_session_topics(link, direction);
    struct span sibling = bridge_carrying_sibling(link->admin->bridge, link->stats.index);
    uint32_t carrying = bridge_carrying_session(link->admin->bridge, link->stats.index);
    bool is_export = direction == POLICY_EXPORT;
    bool has_carrier = carrying != SESSION_NONE || sibling.size > 0;
    if (!topics.sides[direction].accepts) {
        return obstacle(OBSTACLE_NO_RULES, "no rule accepts topics", NULL);
    }
    if (!link->is_up) {
        return admin_link_obstacle(link);
    }
    if (!is_export && has_carrier && !admin_topics_is_carrying(link)) {
        struct reason reason;
        bool is_here = carrying != SESSION_NONE;
        struct span other =
            is_here ? bridge_session_stats(link->admin->bridge, carrying).name : sibling;
        reason_set(&reason, "%s %.*s carries", is_here ? "link" : "sibling", SPAN_ARGS(other));
        return obstacle(OBSTACLE_NOT_CARRIER, reason.text, NULL);
    }
    if (!(is_export ? session.heard->imports : session.heard->exports)) {
        return obstacle(OBSTACLE_PARTNER_HAS_NO_RULES,
            is_export ? "the partner imports no topics"
                      : "the partner exports no topics, or its bridge has not joined its cluster",
            "ask the partner to run mpregctl doctor: its bridge is not ready, or its policy has no "
            "rule for these topics");
    }
    if (is_export && session.heard->term == 0) {
        return obstacle(OBSTACLE_NOT_CARRIER, "the partner does not carry over this link", NULL);
    }
    if (!is_export && !has_carrier) {
        return obstacle(OBSTACLE_NO_CARRIER, "no bridge carries the partner's topics",
            "mpregctl status --all shows whether the bridges have joined the cluster");
    }
    return is_export ? export_obstacle(link, session)
                     : import_obstacle(link, session, bridge_passes_topics(link->admin->bridge));
}

json_t *
admin_obstacle_describe(struct topic_obstacle found)
{
    static const char *const names[] = { [OBSTACLE_LINK_DOWN] = "link_down",
        [OBSTACLE_NO_INTEREST] = "no_interest",
        [OBSTACLE_NO_COMMON_TOPIC] = "no_common_topic",
        [OBSTACLE_SLOW_SUBSCRIBER] = "slow_subscriber",
        [OBSTACLE_SILENT_MEMBER] = "silent_member",
        [OBSTACLE_NO_RULES] = "no_rules",
        [OBSTACLE_NOT_CARRIER] = "not_carrier",
        [OBSTACLE_PARTNER_HAS_NO_RULES] = "partner_has_no_rules",
        [OBSTACLE_NO_CARRIER] = "no_carrier" };
    return found.kind == OBSTACLE_NONE
               ? json_null()
               : json_pack("{s:s,s:o,s:s?}", "name", names[found.kind], "reason",
                     admin_string(found.reason.text), "remedy", found.remedy);
}

/* ---- When counters grew ---- */

struct reason
admin_topics_key(const struct admin_link *link, enum policy_direction direction, const char *kind,
    struct span name)
{
    struct reason key;
    reason_set(&key, "%.*s %d %s %.*s", SPAN_ARGS(session_name_link(link->stats.name)),
        (int)direction, kind, SPAN_ARGS(name));
    return key;
}

uint64_t
admin_topics_age(const struct admin_link *link, struct reason key, uint64_t count)
{
    const struct counter_log *log = &link->admin->alerts.findings.counters;
    return counter_log_read(log, "topics", span_from_text(key.text), count, 0, link->now.mono)
        .age_ns;
}

uint64_t
admin_topics_rule_age(const struct admin_link *link, enum policy_direction direction,
    const struct topic_rule_view *rule)
{
    return admin_topics_age(link, admin_topics_key(link, direction, "rule", rule->id),
        rule->use.passed + rule->use.dropped);
}

static void
add_full_backlog(struct reason *text, const struct backlog_view *stream, enum topic_result result)
{
    if (stream->books.results[result] == 0) {
        return;
    }
    const char *limit = result == TOPIC_QUEUE_FULL ? "keep.size"
                        : stream->has_rule         ? "keep.for"
                                                   : "keep.for, or 30 s if keep was removed";
    reason_add(text, "%sthe %sbacklog of rule %.*s has reached %s",
        text->text[0] == '\0' ? "" : "; ", stream->has_rule ? "" : "former ",
        SPAN_ARGS(stream->rule_id), limit);
}

/*
 * The rules whose backlogs have dropped publications with this result at their limit, and that limit. Empty: there are none.
 * One that is live again or gone is named only if backlogs account for all `count` losses of the
 * link.
 */
static struct reason
describe_full_backlogs(const struct admin_link *link, enum topic_result result, uint64_t count)
{
    struct reason all = { "" };
    struct reason waiting = { "" };
    uint64_t of_backlogs = 0;
    if (result != TOPIC_QUEUE_FULL && result != TOPIC_EXPIRED) {
        return all;
    }
    for (enum backlog_list which = BACKLOGS_PRESENT; which <= BACKLOGS_REMOVED; which++) {
        struct backlog_view stream = { .cursor = NULL };
        while (bridge_next_backlog(
            link->admin->bridge, link->stats.index, which, link->now, &stream)) {
            of_backlogs += stream.books.results[result];
            add_full_backlog(&all, &stream, result);
            if (which == BACKLOGS_PRESENT && stream.state != KEEP_LIVE) {
                add_full_backlog(&waiting, &stream, result);
            }
        }
    }
    return of_backlogs >= count ? all : waiting;
}

bool
admin_topics_next_loss(
    const struct admin_link *link, enum policy_direction direction, struct topic_loss *loss)
{
    static const char slow[] = "publish less; mpregctl links shows a slow link, mpregctl topics a "
                               "full backlog, and the log a server whose subscriber does not "
                               "read (feed.interrupted)";
    static const char *const backlog_remedies[TOPIC_RESULT_COUNT] = {
        [TOPIC_QUEUE_FULL] = "raise keep.size; mpregctl topics shows why the backlog waits",
        [TOPIC_EXPIRED] =
            "raise keep.for on both sides; mpregctl topics shows why the backlog waits",
    };
    static const char *const remedies[TOPIC_RESULT_COUNT] = {
        [TOPIC_LINK_DOWN] = ("mpregctl links shows why the link was down; publications wait for it "
                             "for 30 s, or longer with keep, but not during a block. If it was up, "
                             "check that no other cluster has this federation's name"),
        [TOPIC_RATE_LIMITED] = "publish less, or raise limits.rate; mpregctl topics names the rule",
        [TOPIC_TOO_LARGE] = ("send smaller messages; a higher limits.size helps only below the "
                             "receiver's limits, and a link carries at most 16 MiB in a message "
                             "(docs/concepts/topics.md)"),
        [TOPIC_QUEUE_FULL] = slow,
        [TOPIC_EXPIRED] = slow,
        [TOPIC_NODE_DOWN] = ("mpregctl doctor names the server or node; for a kept "
                             "topic, the importing side has to start its subscriber"),
        [TOPIC_INVALID] = "correct the publisher; the log names the topic (topic.dropped)",
        [TOPIC_LATE_REPLY] = "reply within 60 s, and at most 64 times",
        [TOPIC_NO_MEMORY] = "raise memory_max",
        [TOPIC_DISCARDED] = ("the log says why (keep.discarded); if not, an export rule has "
                             "changed, or its valid has ended"),
        [TOPIC_DISK_FAILED] =
            "check the free space, the speed and the health of the disk of state_dir",
        [TOPIC_SERVER_DENIED] = ("allow the topic in that policy, or rename it in the import rule; "
                                 "mpregctl doctor names both rules"),
        [TOPIC_UNCERTAIN] = ("unless either side has disabled the link, look for a bridge that was "
                             "killed or stalled, a server that was cut off, or a subscriber of a "
                             "kept topic that has left; stop bridges with TERM"),
    };
    /* Losses are the partner's, and are listed once: with the link, or with the session that stands for it. */
    struct admin_link whole = *link;
    whole.is_sum = true;
    uint32_t shown = admin_topics_is_carrying(&whole)
                         ? bridge_carrying_session(link->admin->bridge, link->stats.index)
                         : bridge_link_stats(link->admin->bridge, link->stats.index).session_id;
    if (!link->is_sum && link->stats.session_id != shown) {
        return false;
    }
    const struct topic_counters counters = admin_topic_counters(&whole, direction);
    for (enum topic_result i = loss->count == 0 ? TOPIC_FIRST_LOSS : loss->result + 1;
         i < TOPIC_RESULT_COUNT; i++) {
        const char *name = topic_result_name(i);
        uint64_t count = counters.results[i];
        if (count > 0 && admin_topics_age(link, admin_topics_key(link, direction, name, SPAN("")),
                             count) < ADMIN_TOPICS_LOSS_NS) {
            const struct reason full = describe_full_backlogs(link, i, count);
            bool is_of_backlog = direction == POLICY_EXPORT && full.text[0] != '\0';
            *loss = (struct topic_loss){ i, count,
                .remedy = is_of_backlog ? backlog_remedies[i] : remedies[i] };
            reason_set(&loss->reason, "%s", is_of_backlog ? full.text : topic_result_text(i));
            return true;
        }
    }
    return false;
}

json_t *
admin_topics_losses(const struct admin_link *link, enum policy_direction direction)
{
    json_t *list = json_array();
    for (struct topic_loss loss = {}; admin_topics_next_loss(link, direction, &loss);) {
        (void)json_array_append_new(
            list, json_pack("{s:s,s:o,s:o,s:s?}", "result", topic_result_name(loss.result), "count",
                      admin_u64(loss.count), "reason", admin_string(loss.reason.text), "remedy",
                      loss.remedy));
    }
    return list;
}
