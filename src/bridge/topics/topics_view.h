/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topics_view.h - publications, for admin: copies of the figures, and what admin reports to the room.
 *
 * Spans and pointers in a view are borrowed until the next step. keep_view.h has the backlogs, and way_views.h the routes through hubs.
 */
#ifndef BRIDGE_TOPICS_TOPICS_VIEW_H
#define BRIDGE_TOPICS_TOPICS_VIEW_H

#include "base/reason.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/topics/topic_results.h"
#include "core/limits.h"
#include "core/member/peers/peer.h"
#include "policy/policy.h"

struct bridge;

struct topic_use {
    uint64_t passed;
    uint64_t bytes; /* of the payloads and headers that passed */
    uint64_t dropped;
};

/* One direction of one session. An export that no session takes counts for the link's first one. */
struct topic_counters {
    uint64_t
        results[TOPIC_RESULT_COUNT]; /* one that passed and was then lost in a queue counts twice */
    uint64_t bytes;
    uint64_t
        passed_over; /* kept publications that were let go, since their topics had no subscriber */
};

enum gap_cause {
    GAP_NO_EXPORTER = 0,
    GAP_CUT_OFF,        /* a member that is not known as a publisher did not send to the bridge */
    GAP_BESIDE_SIBLING, /* a sibling may have had the publications, but has not sent them */
    GAP_NEW_WAY,        /* the link's standby did not reach back to the partner's former way */
    GAP_NEW_TOPICS,     /* the servers' cached routes lacked topics that a policy had added */
    GAP_LOST_BACKLOG,   /* the only copy of a backlog has gone with a bridge's volume */
    GAP_REFUSED_WAY,    /* of imports: the hub has changed to a path that our policy refuses */
    GAP_SUBSCRIBERS_APART, /* of imports: a member with subscribers ran without a connection to the bridge */
    GAP_MEMBER_DOWN,   /* a publishing member has failed or started */
    GAP_MEMBER_SILENT, /* it has not returned yet, and may still run */
    GAP_MEMBER_APART,  /* it ran all the time, without a connection to the bridge */
    GAP_MEMBER_CLOCK,  /* a server's clock has hidden our subscription */
};

/* A link shows so many gaps. */
#define GAPS_MAX 8u

/* URLs, separated by ", ". The last is "..." if they do not fit. Empty: the whole cluster. */
struct gap_members {
    char text[160];
};

/* A time in which the partner may have missed publications that are in no books. */
struct stream_gap {
    struct wall from; /* nothing is missing before it; .ns 0: there was no gap */
    struct wall until;
    struct wall noticed_at;
    enum gap_cause cause;
    struct gap_members members;
};

/* The books of one or more streams, with the size and the age of what waits in them. */
struct stream_tally {
    struct stream_books books;
    uint64_t size;
    uint64_t oldest_ns;
};

/* ---- Links ---- */

/* The last imported publication that a server's namespace policy has dropped, or holds up. */
struct server_denial {
    struct instant at; /* .ns 0: there was none */
    struct peer_text server;
    struct peer_text topic;   /* in our cluster */
    struct peer_text rule_id; /* of the import rule; empty for a reply */
};

struct topics_view {
    struct topic_side_view {
        uint32_t rule_count;
        size_t recent_count;
        bool accepts;              /* some rule does */
        bool passes_through;       /* some rule has `transit` */
    } sides[2];                    /* by enum policy_direction */
    bool needs_carrier;            /* the link imports topics */
    const struct stream_gap *gaps; /* the newest first */
    uint32_t gap_count;
    const struct server_denial *denial; /* NULL: the link imports no topics */
    uint64_t abandoned;                 /* publications that were lost or uncertain at the exit */
    uint32_t standby_count; /* publications that wait for the partner to choose this link */
};
struct topics_view bridge_view_topics(const struct bridge *bridge, uint32_t link);

struct topic_rule_view {
    struct span id;
    struct text_list matched;   /* empty for a rule that rejects */
    struct text_list resulting; /* the same patterns after a rename */
    struct topic_use use;       /* since the start */
    uint32_t subscribers;       /* of an import rule */
    bool is_wanted;             /* an import rule has subscribers, here or beyond this hub */
    bool keeps;
    bool has_stream;               /* an export rule has a backlog, or has accepted a publication */
    struct stream_books log_books; /* of an export rule, without its backlog */
};
/* `index` is below the side's rule_count. */
struct topic_rule_view bridge_view_topic_rule(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, uint32_t index);

/* The log and the backlogs of an export rule since the start. With an empty `rule_id`, those of the whole link. */
struct stream_tally bridge_tally_streams(
    const struct bridge *bridge, uint32_t link, struct span rule_id, struct now now);

/* The log's books of an export rule that a reload has removed. */
struct former_rule_view {
    const void *cursor;
    struct span id;
    struct stream_books log_books;
};
/* Start with a NULL cursor, until false. */
bool bridge_next_former_rule(
    const struct bridge *bridge, uint32_t link, struct former_rule_view *view);

struct recent_topic {
    struct span topic; /* before our rules rename it */
    struct span way;   /* for bridge_topic_path() */
    struct topic_use use;
    struct instant at;        /* of the last publication */
    enum topic_result result; /* of the last publication */
    bool lost_reply_to; /* the last publication asked for replies, which its rule does not allow */
};

struct recent_topics {
    uint32_t count;
    struct recent_topic items[TOPICS_RECENT_MAX]; /* the newest first */
};
void bridge_view_recent_topics(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, struct recent_topics *recent);

/*
 * The URL of a connected member that has a subscriber of this topic, or empty. If the topic
 * `is_kept`, subscribers that take no backlog do not count, since it does not cross for them.
 */
struct span bridge_find_subscriber(struct bridge *bridge, struct span topic, bool is_kept);

/* The URL of a silent member for whose subscribers kept publications wait, or empty. */
struct span bridge_awaited_member(const struct bridge *bridge);

/* The id of the session that imports the publications of the link's federation, perhaps of another link; or SESSION_NONE. */
uint32_t bridge_carrying_session(const struct bridge *bridge, uint32_t link);

/* The URL of the sibling that imports them, or empty. */
struct span bridge_carrying_sibling(const struct bridge *bridge, uint32_t link);

/* For how long a sibling may still get publications that the servers do not send to this bridge; 0: it can take over. */
uint64_t bridge_topics_unready_ns(const struct bridge *bridge, struct instant now);

/* Whether all who got publications over the link now take them by another way. Without evidence it is false. */
bool bridge_exports_have_other_way(struct bridge *bridge, uint32_t link);

/* At a hub: whether all who want the publications of the link's partner take them by a way that avoids this hub. */
bool bridge_imports_have_other_way(struct bridge *bridge, uint32_t link);

/* Append the CHECKPOINT of the link's imports, if no session works and so the partner may lack it. false: there is none, or no memory. */
bool bridge_encode_unsent_checkpoint(
    const struct bridge *bridge, uint32_t link, struct instant now, struct buf *out);

/* ---- Sessions ---- */

struct session_topics_view {
    const struct topic_counters *counters; /* by enum policy_direction */
    const struct link_interest
        *heard;       /* the partner's last INTEREST; it stays when the session ends */
    size_t feed_size; /* bytes that wait for connected members of our cluster */
};
struct session_topics_view bridge_view_session_topics(
    const struct bridge *bridge, uint32_t session);

/* Bytes of publications that wait for the session `id`, or for our cluster. */
size_t bridge_topics_queued(
    const struct bridge *bridge, uint32_t id, enum policy_direction direction);

/* ---- Names ---- */

/* "rate_limited", and the same for people. */
const char *topic_result_name(uint32_t result);
const char *topic_result_text(enum topic_result result);

/* "no exporting bridge was connected" */
struct reason stream_gap_text(const struct stream_gap *gap);

/* ---- Reports to the room ---- */

/* The link was added for a partner that has never been up. So nothing counts as lost before its first INTEREST. */
void bridge_report_new_partner(struct bridge *bridge, uint32_t link);

/* Before the first step: the previous process has exported over the link. `crashed_at` is when it last ran, or 0 after an orderly stop. */
void bridge_report_former_exit(struct bridge *bridge, uint32_t link, struct wall crashed_at);

/* Before the first step: a gap that an earlier process has reported for the link; the oldest first. */
void bridge_restore_gap(struct bridge *bridge, uint32_t link, struct stream_gap gap);

/* Before the first step: a frame of bridge_encode_unsent_checkpoint(). An invalid one is ignored. */
void bridge_restore_checkpoint(
    struct bridge *bridge, uint32_t link, struct span frame, struct instant encoded_at);

/* Append the patterns of kept topics whose readers the link would await, as a filter. */
void bridge_encode_readers(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, struct buf *filter);

/* Before the first step: a filter of bridge_encode_readers(). Each reader gets a new wait. */
void bridge_restore_readers(
    struct bridge *bridge, uint32_t link, enum policy_direction direction, struct span filter);

/* Let the partner know whether its publications are lost or stopped here, which it cannot see itself. */
void bridge_report_export_fault(struct bridge *bridge, uint32_t link, bool fails);

#endif
