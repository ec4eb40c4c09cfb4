/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record.h - what the bridges of a federation have seen of each link and each function that crosses.
 *
 * A *witness* is one bridge. It has *runs*, the times in which its process worked, and it adds a
 * *mark* to a *subject* whenever that changes. Marks are never edited and runs only grow, so two
 * records merge as a union, in any order. timeline.h derives the federation's intervals from them.
 *
 * Times are Unix milliseconds.
 */
#ifndef ADMIN_STABILITY_RECORD_H
#define ADMIN_STABILITY_RECORD_H

#include "base/buf.h"
#include "base/hash.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"
#include "bridge/protocol/link_health.h"
#include "core/member/prune.h"

#define RECORD_DAY_MS  INT64_C(86400000)
#define RECORD_KEEP_MS (397 * RECORD_DAY_MS)

/* Beyond each of these limits, the oldest ones go. */
#define RECORD_WITNESSES_MAX 64u
#define RECORD_RUNS_MAX      4096u
#define RECORD_MARKS_MAX     16384u /* of one subject */

/* A process that does not set the time for this long has not served either. */
#define RECORD_PAUSE_MS 3000

static inline int64_t
earlier_ms(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static inline int64_t
later_ms(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct window {
    int64_t since_ms;
    int64_t until_ms; /* exclusive */
};

static inline bool
window_has(struct window window, int64_t at_ms)
{
    return at_ms >= window.since_ms && at_ms < window.until_ms;
}

static inline bool
window_includes(struct window window, struct window part)
{
    return part.since_ms >= window.since_ms && part.until_ms <= window.until_ms;
}

/* The shortest window that has both. Either may be empty. */
static inline struct window
window_join(struct window a, struct window b)
{
    if (a.since_ms >= a.until_ms || b.since_ms >= b.until_ms) {
        return b.since_ms >= b.until_ms ? a : b;
    }
    return (struct window){ earlier_ms(a.since_ms, b.since_ms), later_ms(a.until_ms, b.until_ms) };
}

/* These continue enum prune_reason. The values are stored. */
enum record_reason {
    RECORD_UP = 32,
    RECORD_STALLED,     /* the link is connected, but silent */
    RECORD_UNREACHABLE, /* the function is advertised without a working route */
    RECORD_PARTNER_STOPPED,
    RECORD_PARTNER_CLOSED, /* the partner has disabled or removed the link */
    RECORD_CUT_OFF,        /* the bridge cannot reach its own cluster */
    RECORD_BRIDGE_DOWN,
    RECORD_UNKNOWN, /* from the history of a release before 0.8.0 */
    RECORD_ABSENT,  /* neither up nor down: a removed link, or an import that another link brings */
    RECORD_RETIRED, /* likewise, by an operator's decision */
};
#define RECORD_REASON_COUNT (RECORD_RETIRED + 1)

/* The values are stored. */
enum record_party {
    RECORD_PARTY_NONE = 0,
    RECORD_PARTY_CLUSTER,
    RECORD_PARTY_BRIDGE,
    RECORD_PARTY_PATH,
    RECORD_PARTY_PARTNER_BRIDGE,
    RECORD_PARTY_PARTNER_CLUSTER,
};
#define RECORD_PARTY_COUNT (RECORD_PARTY_PARTNER_CLUSTER + 1)

struct record_state {
    uint8_t reason; /* enum prune_reason or enum record_reason */
    uint8_t party;
    bool is_gone; /* the function has left the tables; `reason` is a prune_reason then */
};

#define RECORD_STATE(reason_, party_)                                                              \
    ((struct record_state){ .reason = (reason_), .party = RECORD_PARTY_##party_ })

/* Whether a function in this state is in the tables. */
static inline bool
record_state_is_held(struct record_state state)
{
    return state.reason == RECORD_UP || state.reason == RECORD_UNREACHABLE;
}

const char *record_reason_name(uint32_t reason);
/* NULL for RECORD_PARTY_NONE. */
const char *record_party_name(uint32_t party);

struct record_mark {
    int64_t at_ms;
    uint8_t witness; /* an index into record.witnesses */
    struct record_state state;
};

struct record_run {
    int64_t since_ms;
    int64_t until_ms;
    uint64_t revision;
    uint8_t witness;
    bool ends_record; /* the time after it is unknown and no downtime, as when the clock was set */
};

/* The outage that was going on at the start of a fold. The values are stored. */
enum fold_carried { FOLD_CARRIES_NONE = 0, FOLD_CARRIES_LINKS, FOLD_CARRIES_OWN };

/* See folds.h. The counts of outages are of those that began in its time. */
struct record_fold {
    struct window time;
    int64_t recorded_ms;
    int64_t down_ms;
    uint32_t outages;
    uint32_t own_outages;
    uint32_t flaps;
    uint32_t stalls;
    uint32_t returns;
    uint32_t prunes[PRUNE_REASON_COUNT];
    uint8_t carried; /* enum fold_carried */
    uint8_t carried_reason;
};

/* The values are stored. */
enum record_kind { RECORD_LINK = 0, RECORD_IMPORT, RECORD_EXPORT };

struct record_key {
    enum record_kind kind;
    struct span link;
    struct span name;    /* the one that the function's callers use; empty for a link */
    struct span version; /* empty: any version */
};

struct record_subject {
    struct record_key key;
    struct record_link *link;
    struct span source;        /* the function's name before policy */
    struct span rule;          /* that caused its last loss, or else had let it through */
    struct span renamed_to;    /* by its last loss; or empty */
    struct span arrivals;      /* arrivals.h */
    struct record_mark *marks; /* ordered by time */
    uint32_t mark_count;
    uint32_t mark_capacity;
    int64_t floor_ms;          /* the time before it was dropped */
    struct record_fold *folds; /* of that time, in its order */
    uint32_t fold_count;
    struct window lost; /* its figures may be wrong in this time; of a link: its functions' too */
    uint32_t first_used_day; /* days since 1970 with a call; 0: none */
    uint32_t last_used_day;
    uint64_t revision;
    struct list in_revisions;
    struct list in_gone;
    struct list in_unreported;
    struct list namesakes; /* a ring of the imports with this name, of any link and version */
    /* Fields that prunes.c maintains: */
    int64_t reported_ms;
    bool is_reported_lost;
    /* Fields that the recorder maintains: */
    struct record_state loss; /* why the engine last removed a route of it */
    uint32_t loss_session;
    int64_t loss_ms;  /* when it did; 0: never */
    int64_t alive_ms; /* the provider's last sign of life before that */
    int64_t touched_ms;
    struct list in_touched;
};

/* A link's prunes in a window that ends now. The counts are valid between the two times. */
struct recent_prunes {
    uint64_t counts[PRUNE_REASON_COUNT];
    int64_t counted_ms;
    int64_t expires_ms;
};

/* What is recorded about one link. This entry lives as long as the record. */
struct record_link {
    struct span name;
    struct list in_all;
    struct record_subject *subject; /* of the link itself */
    struct map functions;
    struct map sources;  /* the newest import of each name before policy */
    struct list gone;    /* the functions that this bridge does not hold, the longest gone first */
    size_t size;         /* of its subjects, without their marks */
    bool has_overflowed; /* since the start of the process, a function found no capacity */
    struct recent_prunes recent[LINK_WINDOW_COUNT]; /* the cache of prunes_count_recent() */
    /* Fields that prunes.c maintains, since the start of the process: */
    uint64_t prunes[PRUNE_REASON_COUNT];
    uint64_t returns;
    struct list
        undecided; /* by in_unreported: functions whose fate depends on who serves the link */
    /* Fields that the recorder maintains: */
    uint32_t index; /* in the engine, if is_configured */
    bool is_configured;
    bool is_settled;   /* its tables are complete, so a function that they lack is gone */
    int64_t opened_ms; /* the last time at which an operator kept it closed */
    int64_t up_ms;     /* when it last came up in this process; 0: never */
};

struct record {
    struct mem mem;
    struct hash_key hash_key;
    size_t size_max;
    size_t subjects_size;
    size_t mark_count;
    size_t fold_count;
    uint64_t dropped; /* changes that found no capacity */
    int64_t full_ms;  /* when trimming last freed too little */
    uint64_t name_hash;
    int64_t now_ms;
    struct instant now;
    int64_t floor_ms; /* runs up to this time were dropped */
    int64_t run_since_ms;
    int64_t started_ms;
    int64_t resumed_ms;                       /* the end of this bridge's previous process, or 0 */
    uint64_t witnesses[RECORD_WITNESSES_MAX]; /* their ids; 0: the slot is free */
    int64_t seen_ms[RECORD_WITNESSES_MAX];    /* the end of the last run of each */
    uint8_t self;
    uint64_t live; /* a bit for each witness whose last run is taken to continue */
    struct record_run runs[RECORD_RUNS_MAX]; /* ordered by their start */
    uint32_t run_count;
    struct map links_by_name;
    struct list links;
    struct map imports; /* one subject of each ring of namesakes */
    uint64_t revision;
    struct list revisions;  /* all subjects, the last changed one last */
    struct list unreported; /* those whose intervals may have changed */
    bool has_trimmed;       /* marks were dropped for lack of capacity */
    bool is_stored;
    struct buf removed; /* if so, the ids of the removed subjects and runs, as uint64_t */
    /* Caches of timeline.c. A change empties them. */
    struct buf edges;
    struct buf segments;
    const struct record_link *segments_of;
};

/* `size_max` bounds its memory, and its stored form. NULL: no memory. */
MUST_CHECK struct record *record_create(
    struct span bridge, size_t size_max, struct hash_key hash_key);
void record_free(struct record *record);

/* Extend this bridge's run. The first call, after stored data is merged, begins it. */
void record_set_time(struct record *record, struct now now);

/* NULL: there is none, or `record` is NULL. */
struct record_link *record_find_link(const struct record *record, struct span name);
struct record_subject *record_find(const struct record *record, const struct record_key *key);
/* Any import with this name, or NULL. */
struct record_subject *record_find_import(const struct record *record, struct span name);
/* The import that has this name on the link, or NULL. */
struct record_subject *record_find_source(
    const struct record *record, struct span link, struct span source);
/* Find or add. It may remove a function of the link that is gone. NULL: no capacity. */
struct record_subject *record_ensure(struct record *record, const struct record_key *key);

static inline struct record_subject *
record_next_namesake(const struct record_subject *subject)
{
    return CONTAINER_OF(subject->namesakes.next, struct record_subject, namesakes);
}

/* Replace one of the subject's texts. */
void record_set_text(
    struct record *record, struct record_subject *subject, struct span *member, struct span text);

/* This bridge's last mark. Without one: RECORD_ABSENT at the time 0. */
struct record_mark record_own_mark(
    const struct record *record, const struct record_subject *subject);

/* Add a mark of this bridge if the state is new: at `at_ms`, but after its last mark. */
void record_note(struct record *record, struct record_subject *subject, struct record_state state,
    int64_t at_ms);
/* End the last time in which this bridge saw the function as up at `at_ms`, if that is earlier. */
void record_backdate(
    struct record *record, struct record_subject *subject, uint8_t party, int64_t at_ms);
void record_note_use(struct record *record, struct record_subject *subject, uint32_t day);
/* End the open interval of a lost function, for all siblings. */
void record_retire(struct record *record, struct record_subject *subject);

/* Extend the subject's `lost`. */
void record_note_loss(struct record *record, struct record_subject *subject, struct window time);
/* The time of which the subject lacks marks. Empty: it has all. */
struct window record_dropped_time(const struct record_subject *subject);

/* Drop what is older than RECORD_KEEP_MS of recorded time, so that a wrong clock drops nothing. */
void record_expire(struct record *record);

/* ---- Merging ---- */

/* The index of the witness with this id, which is not 0. */
uint8_t record_witness(struct record *record, uint64_t id);
/* Whether record_witness() would drop no other one for it. */
bool record_has_witness(const struct record *record, uint64_t id);
void record_merge_run(struct record *record, struct record_run run);
void record_merge_mark(
    struct record *record, struct record_subject *subject, struct record_mark mark);
/* Drop the subject's marks before `floor_ms`. The caller accounts for their time. */
void record_raise_floor(struct record *record, struct record_subject *subject, int64_t floor_ms);
/* The bits of the siblings that answer. */
void record_set_live(struct record *record, uint64_t siblings);

/* Keys for storage, the same in each process. */
uint64_t record_subject_id(const struct record_key *key);
uint64_t record_run_id(const struct record *record, const struct record_run *run);
/* Have the stored item with this id deleted. */
void record_note_removal(struct record *record, uint64_t id);

#endif
