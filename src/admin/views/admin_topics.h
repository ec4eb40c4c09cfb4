/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topics.h - topics and services of the links: /v1/topics, /v1/services, and their rows of the link statistics. */
#ifndef ADMIN_VIEWS_ADMIN_TOPICS_H
#define ADMIN_VIEWS_ADMIN_TOPICS_H

#include "admin/views/admin_link_stats.h"
#include "bridge/services/services_view.h"
#include "bridge/topics/keep/keep_view.h"
#include "bridge/topics/topics_view.h"

#define EACH_DIRECTION(direction_)                                                                 \
    for (enum policy_direction direction_ = POLICY_EXPORT; (direction_) <= POLICY_IMPORT;          \
         (direction_)++)

#define EACH_BACKLOG(link_, view_)                                                                 \
    for (struct backlog_view view_ = { .cursor = NULL };                                           \
         bridge_next_backlog((link_)->admin->bridge, (link_)->stats.index, BACKLOGS_PRESENT,       \
             (link_)->now, &(view_));)

static inline struct topics_view
admin_topics_of(const struct admin_link *link)
{
    return bridge_view_topics(link->admin->bridge, link->stats.index);
}

static inline uint32_t
admin_topic_rule_count(const struct admin_link *link, enum policy_direction direction)
{
    return admin_topics_of(link).sides[direction].rule_count;
}

static inline struct topic_rule_view
admin_topic_rule(const struct admin_link *link, enum policy_direction direction, uint32_t index)
{
    return bridge_view_topic_rule(link->admin->bridge, link->stats.index, direction, index);
}

/* A session's topic state. For a whole link, the carrier in this direction is used, or else the best session. */
struct session_topics_view admin_session_topics(
    const struct admin_link *link, enum policy_direction direction);
struct topic_counters admin_topic_counters(
    const struct admin_link *link, enum policy_direction direction);

static inline const struct policy *
admin_section_of(const struct admin_link *link, enum policy_subject subject)
{
    return policy_section(rib_policy(bridge_rib(link->admin->bridge), link->stats.index), subject);
}

/* Whether either side of the link has rules for topics, or had. */
static inline bool
admin_topics_is_used(const struct admin_link *link)
{
    const struct topics_view topics = admin_topics_of(link);
    const struct link_interest *heard = admin_session_topics(link, POLICY_EXPORT).heard;
    return admin_section_of(link, POLICY_TOPICS) != NULL || heard->exports || heard->imports ||
           topics.sides[POLICY_EXPORT].recent_count + topics.sides[POLICY_IMPORT].recent_count > 0;
}

#define ADMIN_COMPARE_RULES_TEXT "compare the rules with PARTNER WANTS in mpregctl topics"

void admin_topics_serve(void *self, const struct admin_call *call);
void admin_services_serve(void *self, const struct admin_call *call);

/* admin_topic_stats.c */

/* Whether the link, or the session, imports the publications of its federation. */
bool admin_topics_is_carrying(const struct admin_link *link);

/* Null, and no samples, for a link that has neither rules nor traffic of that kind. */
json_t *admin_topics_describe(const struct admin_link *link);
json_t *admin_services_describe(const struct admin_link *link);
void admin_topics_add_results(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_bytes(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_queued(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_books(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_waiting(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_oldest(struct admin_metrics *metrics, const struct admin_link *link);
void admin_topics_add_carrying(struct admin_metrics *metrics, const struct admin_link *link);
void admin_services_add_counts(struct admin_metrics *metrics, const struct admin_link *link);

/* The books of an export rule, with those of earlier processes. Null: it has accepted nothing. */
json_t *admin_topics_describe_stream(
    const struct admin_link *link, const struct topic_rule_view *rule);

/* Add the books of the whole link to a text. */
void admin_topics_add_books_text(struct reason *text, const struct admin_link *link);

/* admin_topic_health.c */

/* A loss is reported for this long. */
#define ADMIN_TOPICS_LOSS_NS (300 * SEC_NS)

/* The column of the books that counts the result: "delivered", "lost", "uncertain" or "released". */
const char *admin_topics_outcome(enum topic_result result);

enum topic_obstacle_kind {
    OBSTACLE_NONE = 0,
    OBSTACLE_LINK_DOWN,
    OBSTACLE_NO_INTEREST,
    OBSTACLE_NO_COMMON_TOPIC,
    OBSTACLE_SLOW_SUBSCRIBER,
    OBSTACLE_SILENT_MEMBER,
    OBSTACLE_NO_RULES,
    OBSTACLE_NOT_CARRIER,
    OBSTACLE_PARTNER_HAS_NO_RULES,
    OBSTACLE_NO_CARRIER,
};

struct topic_obstacle {
    enum topic_obstacle_kind kind;
    struct reason reason;
    const char *remedy; /* NULL for a state that is normal, or that is reported elsewhere */
};

/* Why nothing passes now. The first also applies to service records. */
struct topic_obstacle admin_link_obstacle(const struct admin_link *link);
struct topic_obstacle admin_topics_obstacle(
    const struct admin_link *link, enum policy_direction direction);
/* {name, reason, remedy}, or null. */
json_t *admin_obstacle_describe(struct topic_obstacle found);

struct reason admin_topics_key(const struct admin_link *link, enum policy_direction direction,
    const char *kind, struct span name);
/* The time since the counter with this key last changed; UINT64_MAX if it is 0. */
uint64_t admin_topics_age(const struct admin_link *link, struct reason key, uint64_t count);

struct topic_loss {
    enum topic_result result;
    uint64_t count; /* since the start */
    struct reason reason;
    const char *remedy; /* or NULL */
};

/* The next kind of loss of the last 5 minutes; begin with a zeroed one. false: there is none. */
bool admin_topics_next_loss(
    const struct admin_link *link, enum policy_direction direction, struct topic_loss *loss);

/* Those losses as a list; the time since a rule's last publication, or UINT64_MAX. */
json_t *admin_topics_losses(const struct admin_link *link, enum policy_direction direction);
uint64_t admin_topics_rule_age(const struct admin_link *link, enum policy_direction direction,
    const struct topic_rule_view *rule);

/* admin_topic_ways.c */

/* The ways of a session that carries: {origin, path, state, reason} for each. */
json_t *admin_topics_describe_ways(const struct admin_link *link);

#endif
