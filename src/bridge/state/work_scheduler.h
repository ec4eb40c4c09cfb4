/* SPDX-License-Identifier: Apache-2.0 */
/*
 * work_scheduler.h - which sessions a step visits, and when the next one has work.
 *
 * A call visits only the sessions that it uses, and a tick those whose timer has expired. So with a thousand links, of which ten
 * are busy, a call costs what it costs with ten. Any other event is a full pass, which visits all sessions.
 */
#ifndef BRIDGE_STATE_WORK_SCHEDULER_H
#define BRIDGE_STATE_WORK_SCHEDULER_H

#include "base/heap.h"
#include "core/io.h"

struct bridge;
struct session;

/* Part of each session. */
struct work_entry {
    struct heap_node due;
    struct session *next_dirty;
    bool is_dirty;
};

struct work_scheduler {
    bool needs_full_pass; /* whatever the event is; stays until a step has made one */
    bool has_call;        /* this step has handled a call or a publication */
    bool has_change;      /* this step has changed more than one session */
    bool is_unordered;    /* `due` ran out of memory, so each step is a full pass */
    uint64_t rib_changes; /* rib_changes() at the end of the last full pass */
    struct heap due;      /* of work_entry.due; an entry may be too early */
    struct session *first_dirty;
    struct session **end_of_dirty;
};

/* The sessions that this step has marked, including those that it marks meanwhile. */
#define EACH_DIRTY_SESSION(bridge_, session_)                                                      \
    for (struct session *session_ = (bridge_)->scheduler.first_dirty; (session_) != NULL;          \
         (session_) = (session_)->work.next_dirty)

void work_scheduler_init(struct bridge *bridge);
void work_scheduler_destroy(struct bridge *bridge);

/* The session is about to be reset or freed. Not within a step. */
void work_scheduler_remove(struct bridge *bridge, struct session *session);

/* This step has to visit the session. */
void work_scheduler_mark(struct bridge *bridge, struct session *session);
/* The same, after sending. A step that only forwards a message does not review the session's other timers. */
void work_scheduler_mark_sent(struct bridge *bridge, struct session *session);
/* Mark the session, and visit it again by `at`, also if this step only forwards a call. */
void work_scheduler_mark_by(struct bridge *bridge, struct session *session, struct instant at);

static inline void
work_scheduler_request_full_pass(struct work_scheduler *scheduler)
{
    scheduler->needs_full_pass = true;
}

static inline void
work_scheduler_note_call(struct work_scheduler *scheduler)
{
    scheduler->has_call = true;
}

static inline void
work_scheduler_note_change(struct work_scheduler *scheduler)
{
    scheduler->has_change = true;
}

/* ---- The course of a step, for bridge.c ---- */

void work_scheduler_begin_step(struct bridge *bridge);

/* For a tick: mark the sessions whose timer has expired, or all in a full pass. */
void work_scheduler_mark_due(struct bridge *bridge, const struct event *event);

/* One of the session's timers may have expired. */
static inline bool
work_entry_is_due(const struct work_entry *entry, struct instant now)
{
    return (uint64_t)entry->due.at <= now.ns;
}

/* Whether the step concerns all sessions, as far as is known by now. */
bool work_scheduler_is_full_pass(const struct bridge *bridge, const struct event *event);

/* The step has forwarded a call or an answer over sessions that are up. Nothing else has changed, and nothing is due sooner. */
bool work_scheduler_only_forwarded(const struct bridge *bridge, const struct event *event);

/* Visit the sessions that the step concerns. */
void work_scheduler_visit(struct bridge *bridge, const struct event *event,
    void (*visit)(struct bridge *bridge, struct session *session));

/* Store the deadlines of the sessions that the step has visited. */
void work_scheduler_end_step(struct bridge *bridge, const struct event *event,
    struct instant (*deadline)(const struct bridge *bridge, const struct session *session));

/* While `is_unordered`, some sessions are missing from it. */
struct instant work_scheduler_deadline(const struct work_scheduler *scheduler, struct now now);

#endif
