/* SPDX-License-Identifier: Apache-2.0 */
/* keep_view.h - backlogs, for admin, and the tasks of their store, for the host. Texts in a view are borrowed until the next step. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_VIEW_H
#define BRIDGE_TOPICS_KEEP_KEEP_VIEW_H

#include "base/instant.h"
#include "bridge/topics/topic_results.h"
#include "core/store_task.h"

struct bridge;

/* The state of a kept stream: how it sends, or why it waits. */
enum keep_state {
    KEEP_LIVE = 0,
    KEEP_CATCHING_UP,
    KEEP_NO_CONSENT, /* its publications go the way of a rule without `keep` */
    KEEP_NO_CARRIER, /* the link is down, or the partner takes them from a sibling */
    KEEP_NO_SUBSCRIBER,
    KEEP_YIELDING, /* a sibling has publications that this bridge has missed */
};

/* The disk_fault of a disk that is only slow. */
#define KEEP_SLOW_DISK_TEXT "the disk has not answered for more than 5 s"

#define KEEP_BLOCKERS_MAX 32u

/* The origins whose last way has blocked a backlog's partner. A full list may be incomplete. */
struct keep_blockers {
    uint64_t origin_ids[KEEP_BLOCKERS_MAX];
    uint32_t count;
};

struct backlog_view {
    const void *cursor;
    struct span rule_id;
    uint64_t key; /* of its file */
    enum keep_state state;
    bool has_rule;             /* else the rule is gone or has no `keep`, and the backlog drains */
    bool keeps;                /* else delivery is live only */
    bool is_stuck;             /* it has had a subscriber for seconds, and has not shrunk */
    bool has_answer;           /* the partner has said whether it consents */
    bool has_consent;          /* of the partner, as it was last heard */
    bool is_only_copy;         /* a running sibling lacks a part of it */
    struct stream_books books; /* publications that the start has found on disk count as accepted */
    uint64_t size;
    uint64_t size_max;
    uint64_t oldest_ns;      /* 0: it is empty, or not read from the disk yet */
    uint64_t age_max_ns;     /* the smaller of both sides' keep.for */
    uint64_t peak_waiting;   /* since it was last live */
    uint64_t drain_rate;     /* it shrinks by so many publications a second */
    uint64_t restored_stamp; /* of the file that the start has found; 0: there was none */
    uint64_t restored_count; /* publications in that file */
    uint64_t settled_stamp;  /* for bridge_restore_settled() of the next process */
    const struct keep_blockers *blockers; /* for bridge_restore_blockers() of the next process */
    const char *disk_fault;               /* or NULL */
    bool is_disk_slow;                    /* that is its fault */
};

enum backlog_list {
    BACKLOGS_PRESENT = 0,
    BACKLOGS_REMOVED, /* only their books remain */
};

/* Start with a NULL cursor, until false. */
bool bridge_next_backlog(const struct bridge *bridge, uint32_t link, enum backlog_list which,
    struct now now, struct backlog_view *view);

struct keep_view {
    bool has_store;
    bool has_backlogs;
    bool
        awaits_links; /* a start or a reload has not yet given each backlog its link, or discarded it */
    bool is_exiting;
    uint32_t damaged_files; /* that the start has found */
};
struct keep_view bridge_view_keep(const struct bridge *bridge);

/* For one backlog that would lose publications. Only its oldest ones are judged, since the others are on disk. */
struct keep_preview {
    struct keep_preview *next;
    uint32_t link;
    struct span rule_id;
    uint64_t waiting;
    uint64_t examined;
    uint64_t
        discarded; /* of those, the ones that the policy denies or keeps for less than their age */
    uint64_t excess_size; /* bytes above the new keep.size */
};

/* "no_subscriber" */
const char *keep_state_name(enum keep_state state);

/* Between two steps: drop the backlog of the link's rule with this id. Returns the number of its publications. */
uint64_t bridge_discard_backlog(struct bridge *bridge, uint32_t link, struct span rule_id);

/* ---- For the host ---- */

/* Before the first step: there is a store. Without one, rules with `keep` deliver as those without. */
void bridge_use_store(struct bridge *bridge);

/* Before the first step, for each file of the store. `fault` is NULL for an intact one; `summary` is empty for a lost one. false: no memory. */
MUST_CHECK bool bridge_restore_stream(
    struct bridge *bridge, uint64_t key, struct span summary, const char *fault);

/* Before the first step, after the last bridge_restore_stream(): add what only the journal has. `run` does a task at once. false: no memory. */
MUST_CHECK bool bridge_restore_journal(struct bridge *bridge,
    const struct store_result *(*run)(void *owner, const struct store_task *task), void *owner);

/* Before the first step, after bridge_restore_journal(). Records up to this stamp are from a file that was put back. */
void bridge_restore_settled(struct bridge *bridge, uint64_t key, uint64_t stamp);

/* Before the first step, after bridge_restore_journal(). */
void bridge_restore_blockers(
    struct bridge *bridge, uint64_t key, const struct keep_blockers *blockers);

/* After each step. NULL: there is none. It lives until bridge_finish_store_task(). */
const struct store_task *bridge_take_store_task(struct bridge *bridge);

/* Between two steps; the next one is due at once. The result is borrowed. */
void bridge_finish_store_task(struct bridge *bridge, const struct store_result *result);

#endif
