/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage.h - sums of calls by link and function: of the last minutes, and of the time since they were last saved.
 *
 * A call finds its row by its route, without looking at a name, until the RIB changes. Rows are shared among the links
 * (base/share.h), and a row stays until the hour of its last call is over. That bounds the rows that one hour can store.
 * The row of a route stays for a whole hour after its last call.
 */
#ifndef ADMIN_USAGE_USAGE_H
#define ADMIN_USAGE_USAGE_H

#include "admin/ledger/ledger.h"
#include "admin/views/admin_bridge.h"
#include "state/latency.h"
#include "state/state_batch.h"

/* Longer facts are left out. */
#define USAGE_KEY_SIZE_MAX ((size_t)4096)

struct usage_key {
    struct span text;
    size_t
        names_size; /* of the start of `text`: the opening brace and the members before "facts" */
    size_t function_size; /* likewise, up to and with "function" */
    size_t link_size;     /* likewise, before "function" */
    struct span link;     /* the name of the session */
    struct span function;
    struct span link_function;
    struct span origin; /* of a function that has passed a hub; else empty */
    bool is_routed;     /* false: the route is gone, and only the call's own name is known */
};

/* The text is in `out`; the names live until the next step. `is_named` false: the key that the link's calls share when there is no room for more. */
struct usage_key usage_key_write(struct buf *out, const struct admin_bridge *admin,
    const struct call_record *call, bool is_named);

/* The memory limit of all usage rows, about 1,300 bytes per function. The histograms have a second limit of this size. */
#define USAGE_SIZE_MAX ((size_t)20 * 1024 * 1024)

/* Functions with Prometheus series of their own. The others share those of their link. */
#define USAGE_SERIES_MAX 200u

/* "Recent" is the present period and the one before. */
#define USAGE_PERIOD_NS (150 * SEC_NS)

#define USAGE_HOUR_MS INT64_C(3600000)

struct usage_sums {
    uint64_t calls;
    uint64_t failed;  /* the function returned an error */
    uint64_t refused; /* the call did not reach it, or no answer came */
    uint64_t time_ns;
    uint64_t partner_hits; /* successes from the partner's cache, which `calls` omits */
};

/* The calls that callers have made, which is what the ledger judges. */
static inline uint64_t
usage_sums_judged(const struct usage_sums *sums)
{
    return sums->calls + sums->partner_hits;
}

/* A call counts in one row of each level. The key of a row is the start of its children's keys. */
enum usage_level {
    USAGE_ROUTE = 0, /* with rule and facts; these rows are stored */
    USAGE_FUNCTION,
    USAGE_LINK, /* and direction */
};

struct usage_series {
    struct usage_sums sums;
    uint64_t buckets[BRIDGE_CALL_BUCKET_COUNT + 1];
};

struct usage_row {
    struct list in_all;
    uint64_t hash;
    uint32_t link;         /* whose share it takes; RIB_LINKS_MAX: none */
    uint32_t last_session; /* of the last call; a reload may move a link */
    enum policy_direction direction;
    enum usage_level level;
    uint32_t child_count;
    struct usage_row *parent;
    struct usage_series *series;     /* its own, or its parent's */
    struct ledger_item *ledger_item; /* of a function, unless there was no memory; else NULL */
    int64_t hour;                    /* of the last call */
    uint32_t idle_periods;           /* whole periods since then */
    uint64_t since_ns;        /* of its first call, on the monotonic clock; it may wrap below 0 */
    uint64_t route_id;        /* of the last call */
    struct function_use *use; /* of a route, once function_uses.c has seen it */
    uint64_t followed_calls;  /* total.calls at that time */
    uint64_t checked_changes; /* rib_changes() when is_withdrawn was set */
    bool is_withdrawn;
    /* The total, and its value at earlier times. */
    struct usage_sums total;
    struct usage_sums saved;
    struct usage_sums period_start[2]; /* the previous period, the present one */
    struct {
        uint64_t args_size, result_size, args_max, result_max, time_max_ns;
        struct cache_counters cache;
    } unsaved;
    /* As period_start. A route has only [1], since the last save. */
    struct latency latency[2];
    struct usage_key key; /* its texts are behind the row */
};

struct usage {
    const struct admin_bridge *admin;
    const struct rib *rib;
    struct hash_key hash_key;
    struct mem *mem;
    struct list all;
    struct map rows;   /* by key */
    struct map routes; /* to rows */
    struct usage_route *last_route;
    struct arena route_memory;
    struct buf scratch;
    size_t size;
    size_t link_sizes[RIB_LINKS_MAX + 1];
    struct mem latency_memory;
    uint64_t past_times[LATENCY_BUCKET_COUNT]; /* of all calls before the present period */
    struct ledger ledger;
    uint32_t series_count;
    uint32_t link_series_counts[RIB_LINKS_MAX + 1];
    struct instant period_start[2];
    struct usage_sums transit;    /* the imports of calls that count as exports too */
    uint64_t transit_calls_at[2]; /* at period_start */
    int64_t hour;                 /* since 1970 */
    struct now saved;
    json_t *saved_topics; /* {admin_topics_key(): [passed, bytes, dropped]} as of then */
};

void usage_init(
    struct usage *usage, const struct admin_bridge *admin, struct mem *mem, struct now now);
void usage_destroy(struct usage *usage);

/* Count a call that ends now, also in the ledger. Returns the row that counted it; NULL: there is no memory. */
const struct usage_row *usage_count(
    struct usage *usage, const struct call_record *call, struct now now);

/* Add the row of a route whose calls an earlier process has stored. `first` has their link, direction and start. */
void usage_restore(struct usage *usage, const struct call_record *first,
    const struct usage_key *key, uint64_t calls, uint64_t idle_ns);

/* The row with this text of a key; or NULL. */
struct usage_row *usage_find(const struct usage *usage, struct span key);

/* Whether usage_turn() has work. Save before it, since it begins the next hour and frees rows. */
bool usage_is_due(const struct usage *usage, struct now now);
void usage_turn(struct usage *usage, struct now now);

void usage_save(struct usage *usage, struct state_batch *batch, struct now now);

static inline bool
usage_has_own_series(const struct usage_row *row)
{
    return row->series != NULL && (row->parent == NULL || row->series != row->parent->series);
}

/* Whether the link of its last call is still configured. */
bool usage_has_link(const struct usage *usage, const struct usage_row *row);

/* Whether that link has lost the row's function. The link must exist. */
bool usage_is_withdrawn(const struct usage *usage, struct usage_row *row);

struct usage_sums usage_recent(const struct usage_row *row);

/* The calls since the start that were answered or ran out of time, by latency_bucket(). */
void usage_read_times(const struct usage *usage, uint64_t times[LATENCY_BUCKET_COUNT]);

/* The session that calls would take now: their last one while it is up, else the link's best one. */
uint32_t usage_session(const struct usage *usage, uint32_t last_session);

/* ---- ledger_part.c ---- */

struct ledger_request {
    size_t limit; /* of the rows of each list */
    bool shows_messages;
    struct reason federation; /* whose rows are wanted; empty: all */
};

/* Builds the part that ledger_merge_add() takes, with the worst and the busiest rows. Calls may be counted between two steps. */
struct ledger_part {
    json_t *json; /* owned; complete after the last step */
    struct usage *usage;
    struct ledger_request request;
    bool is_ranked;
    uint64_t cursor; /* in the usage's rows, and then in `ranked` */
    struct mem mem;
    struct buf ranked;
    struct arena keys;
};

/* The part must not move afterwards. `usage` may be NULL. */
void ledger_part_begin(struct ledger_part *part, struct usage *usage,
    const struct ledger_request *request, struct now now);
/* Rank or describe one row. false: the part is complete. */
bool ledger_part_step(struct ledger_part *part, struct now now);
void ledger_part_end(struct ledger_part *part);

/* ---- usage_history.c ---- */

/* In each round of the history: note the calls of single functions, and the bridge's traffic. */
void admin_state_note_history(struct admin_bridge *admin, struct instant now);

/* Add a function's items to the open list of /v1/history: one for each session and direction. */
void admin_state_write_history(const struct admin_bridge *admin,
    struct admin_history_answer *answer, struct span federation, struct span function);

#endif
