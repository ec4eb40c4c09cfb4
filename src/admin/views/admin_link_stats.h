/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_link_stats.h - the statistics of a link, as one table.
 *
 * A row gives a value its member in /v1/links, its sample in /metrics and its line in docs/reference/metrics.md. To add a statistic,
 * add a row and run test_admin_link_stats with UPDATE=1.
 */
#ifndef ADMIN_VIEWS_ADMIN_LINK_STATS_H
#define ADMIN_VIEWS_ADMIN_LINK_STATS_H

#include "admin/common/admin_metrics.h"
#include "admin/views/admin_bridge.h"

/* Of a duration: null in JSON, and no sample. */
#define ADMIN_STAT_UNKNOWN INT64_MIN

/* One link, or one session, at one moment: the engine's numbers, and those derived from them. */
struct admin_link {
    const struct admin_bridge *admin;
    struct now now;
    struct bridge_link_stats stats;
    bool is_sum; /* of all sessions of the link */
    bool is_up;
    bool is_blocked;
    uint64_t state;
    const uint64_t *prunes; /* by enum prune_reason */
    uint64_t returns;
    uint64_t penalty;
    uint64_t bridges_up;
    uint64_t in_flight;
    int64_t uptime_ns;
    int64_t silence_ns;
    int64_t suspended_ns;
    int64_t damped_ns;
    int64_t stale_ns;
    int64_t diverged_ns;
    int64_t rtt_ns;
    int64_t rtt_smoothed_ns;
    int64_t clock_offset_ns;
    int64_t queue_delay_ns;
};

struct admin_link admin_link_read(const struct admin_bridge *admin, uint32_t link, struct now now);
struct admin_link admin_session_read(
    const struct admin_bridge *admin, uint32_t session, struct now now);

/* The session whose last dial for a further bridge has failed, or NULL. */
const struct link_session_stats *admin_link_failed_search(
    const struct admin_bridge *admin, uint32_t link);

/* Why a connected link could not dial its partner again after a break; or NULL. */
const char *admin_link_redial_error(
    const struct admin_bridge *admin, const struct bridge_link_stats *link);

/* The sessions that a struct admin_link covers. */
#define ADMIN_EACH_PART(link_, id_)                                                                \
    for (uint32_t id_ = (link_)->is_sum ? (link_)->stats.index : (link_)->stats.session_id;        \
         (id_) != SESSION_NONE;                                                                    \
         (id_) = (link_)->is_sum ? admin_bridge_session_after((link_)->admin, id_) : SESSION_NONE)

enum admin_stat_type {
    ADMIN_STAT_CUSTOM = 0, /* `describe` and `add_samples` read the value */
    ADMIN_STAT_COUNT,
    ADMIN_STAT_FLAG,
    ADMIN_STAT_SECONDS, /* stored as nanoseconds */
    ADMIN_STAT_REASONS, /* a pointer to one count for each prune reason */
};

struct admin_link_stat {
    const char *json;        /* the path of its member, "session.flaps"; NULL: none */
    const char *metric;      /* NULL: none. A name that ends in _total is a counter */
    const char *help;        /* NULL: the row continues the metric of the previous row */
    bool by_port;            /* the label with the link's name is `port`, not `link` */
    const char *label;       /* further labels, as documented */
    const char *label_value; /* of a single, fixed one */
    bool of_link;            /* one sample for the whole link; otherwise one for each session */
    bool is_histogram;
    bool zero_if_unknown; /* the sample is 0 instead of absent */
    enum admin_stat_type type;
    bool in_session; /* `offset` is into link_session_stats, not admin_link. A link has the sum */
    size_t offset;
    json_t *(*describe)(const struct admin_link *link);
    void (*add_samples)(struct admin_metrics *metrics, const struct admin_link *link);
    /* Samples of the same metric with port="cluster". */
    void (*add_cluster)(struct admin_metrics *metrics, struct bridge *bridge);
};

extern const struct admin_link_stat admin_link_stats[];
extern const size_t admin_link_stat_count;

void admin_link_add_samples(struct admin_metrics *metrics, const struct admin_link_stat *stat,
    const struct admin_link *link);

/* An item of /v1/links. That of a whole link has its sessions in `bridges`. */
json_t *admin_link_describe(const struct admin_link *link);

#endif
