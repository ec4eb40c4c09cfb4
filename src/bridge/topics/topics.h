/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topics.h - publications across links (docs/concepts/topics.md): the state, and what the engine and operators ask of it.
 *
 *   topics.c        the order of work, and what a new policy changes
 *   topic_export.c  from our cluster to the links       topic_import.c  from a link to our cluster
 *   carriers.c      which bridge of our cluster takes a partner's publications, over which link
 *   interest.c      who wants what: our subscription in the cluster, and INTEREST on the links
 *   replies.c       the way back of publish_with_reply
 *   topic_rules.c   judging and counting a publication
 *   topic_queues.c  the queue in which a publication waits, and what queues drop
 */
#ifndef BRIDGE_TOPICS_TOPICS_H
#define BRIDGE_TOPICS_TOPICS_H

#include "bridge/calls/call_limits.h"
#include "bridge/link/link_codec.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/subscribers.h"

/* The result of a publication on one link. */
enum topic_result {
    TOPIC_PASSED = 0,
    TOPIC_DENIED,
    TOPIC_NO_INTEREST, /* export: the partner has not asked for it on this link; import: no subscriber */
    TOPIC_LINK_DOWN,
    TOPIC_NOT_CARRIER, /* it arrived while or after another link or a sibling carried */
    /* From here on, a subscriber misses the publication. */
    TOPIC_RATE_LIMITED,
    TOPIC_TOO_LARGE,
    TOPIC_QUEUE_FULL,
    TOPIC_EXPIRED,
    TOPIC_NODE_DOWN,
    TOPIC_INVALID,
    TOPIC_LATE_REPLY, /* its request is unknown or too old, or has had too many replies */
    TOPIC_NO_MEMORY,
};
#define TOPIC_RESULT_COUNT (TOPIC_NO_MEMORY + 1)

struct topic_use {
    uint64_t passed;
    uint64_t bytes; /* of the payloads and headers that passed */
    uint64_t dropped;
};

struct topic_rule {
    struct span id;
    struct text_list matched;   /* policy_rule_topics(); empty for a rule that rejects */
    struct text_list resulting; /* of an import rule */
    uint32_t subscribers;       /* of an import rule: subscriptions that overlap `resulting` */
    struct topic_use use;       /* since the start; a rule keeps it over a reload */
};

/* One of the last TOPICS_RECENT_MAX topics of a link and direction. */
struct topic_seen {
    struct list in_recent;
    struct span topic; /* before our rules rename it; behind the struct */
    struct topic_use use;
    bool lost_reply_to; /* the last publication asked for replies, which its rule does not allow */
    enum topic_result result; /* of the last publication, at: */
    struct instant at;
};

/* One direction of one link. */
struct topic_side {
    struct topic_rule *rules;
    uint32_t rule_count;
    bool accepts; /* some rule does */
    struct map seen;
    struct list recent; /* the newest is last */
};

struct link;
struct session;

/* The election for one far federation. */
struct carrier {
    struct list in_all;
    struct span federation;  /* behind the struct */
    struct session *session; /* that carries; NULL: this bridge does not */
    /* Private to carriers.c. */
    uint32_t link_count;         /* of ours that import topics from the federation */
    struct session *candidate;   /* a session that could carry */
    struct instant able_since;   /* INSTANT_NEVER: this bridge could not carry */
    struct instant handover_at;  /* while `session` is interrupted; INSTANT_NEVER: no timer */
    struct instant outranked_at; /* while `session` is degraded and a sibling is not; likewise */
    bool was_alone;              /* during this interruption there was no other way either */
};

struct link_topics {
    uint32_t policy_number; /* rib_policy_number() of the rules */
    struct arena rule_memory;
    struct topic_side sides[2]; /* by enum policy_direction */
    struct call_limits limits;
    struct carrier *carrier; /* NULL: the link imports no topics */
    struct instant warn_at;
    bool export_fails; /* bridge_report_export_fault() */
};

/* One direction of one session. An export that no session takes counts for the link's first one. */
struct topic_counters {
    uint64_t
        results[TOPIC_RESULT_COUNT]; /* one that passed and was then lost in a queue counts twice */
    uint64_t bytes;
};

struct session_topics {
    struct topic_counters counters[2]; /* by enum policy_direction */
    struct link_interest heard;        /* the last; it stays when the session ends */
    uint64_t barrier; /* set when its term began; what nodes sent before is not exported */
    struct instant barrier_at;
    struct arena heard_memory;
    uint64_t told_digest;   /* of our last INTEREST in this session; 0: none */
    uint64_t term;          /* see link_interest.term */
    uint32_t classified_by; /* rib_policy_number() by which queued exports have their queues, in: */
    struct policy_period classified_for;
    struct feed_account feed;
    struct list replies; /* the oldest first */
    uint32_t reply_count;
};

struct bridge_topics {
    bool policies_changed;
    struct instant due;                    /* of topics_step(); 0: at once */
    struct instant reviewed_at;            /* by the last one that had work */
    bool knows_cluster;                    /* the claims of siblings have had time to arrive */
    struct instant siblings_awaited_until; /* INSTANT_NEVER: we have not joined */
    bool follows_subscribers;
    bool has_met_sibling; /* another bridge of our cluster has had a subscription */
    uint32_t *exporting;  /* the links with export rules; room for config.link_room */
    uint32_t exporting_count;
    struct subscribers subscribers; /* but for those of bridges */
    uint64_t subscription_digest;   /* of our own; 0: there is none */
    struct list carriers;
    struct map carriers_by_federation;
    struct map replies;
    uint64_t reply_serial;
    uint64_t unknown_replies; /* of our cluster, to requests that we have forgotten */
    char reply_prefix[40];    /* of the topics on which responders answer this bridge */
};

struct bridge;

/* ---- For operators. All is borrowed until the next step. ---- */

const struct link_topics *bridge_link_topics(const struct bridge *bridge, uint32_t link);

/* The id of the session that imports the publications of the link's federation, perhaps of another link; or SESSION_NONE. */
uint32_t bridge_carrying_session(const struct bridge *bridge, uint32_t link);

/* The URL of the sibling that imports them, or empty. */
struct span bridge_carrying_sibling(const struct bridge *bridge, uint32_t link);

const struct session_topics *bridge_session_topics(const struct bridge *bridge, uint32_t session);

/* Bytes of publications that wait for the session `id`, or for our cluster. */
size_t bridge_topics_queued(
    const struct bridge *bridge, uint32_t id, enum policy_direction direction);

/* The recent topics, the newest first: start with NULL, until NULL. */
const struct topic_seen *bridge_next_topic(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, const struct topic_seen *after);

/* "rate_limited", and the same for people. */
const char *topic_result_name(uint32_t result);
const char *topic_result_text(enum topic_result result);

/* ---- For the engine ---- */

void topics_init_bridge(struct bridge *bridge);
void topics_destroy_bridge(struct bridge *bridge);
void topics_init_link(struct bridge *bridge, struct link *link);
void topics_destroy_link(struct bridge *bridge, struct link *link);
void topics_init_session(struct bridge *bridge, struct session *session);
void topics_destroy_session(struct bridge *bridge, struct session *session);

/* An ITEM_TOPIC of the cluster's catalog has changed. */
void topics_notice_item(struct bridge *bridge, enum item_change change, const struct item *item);

/* Once a step, after policies and links have changed. */
void topics_step(struct bridge *bridge);

/* For member_events.published. */
void topic_export(void *owner, const struct fabric_publication *publication, struct span from_url);
void topic_import(
    struct bridge *bridge, struct session *session, const struct link_publish *publish);

/* The next topics_step() has work. */
static inline void
topics_wake(struct bridge_topics *topics)
{
    topics->due.ns = 0;
}

#endif
