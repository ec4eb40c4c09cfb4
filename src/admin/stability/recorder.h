/* SPDX-License-Identifier: Apache-2.0 */
/*
 * recorder.h - writes what this bridge's engine can serve into the record.
 *
 * The RIB only names the functions that it has changed. They are evaluated a moment later, so the
 * number of their sessions, routes and steps does not matter.
 */
#ifndef ADMIN_STABILITY_RECORDER_H
#define ADMIN_STABILITY_RECORDER_H

#include "admin/stability/record.h"
#include "bridge/state/availability_view.h"

struct recorder {
    struct record *record;
    struct bridge *bridge;
    struct list touched;  /* subjects to evaluate, the oldest first */
    struct list versions; /* removed routes whose name may have stayed, likewise */
    size_t versions_size;
    struct list
        postponed; /* by in_unreported: subjects with a mark of a sibling whose clock is ahead */
    /* The callers' name of a function that our policy has just removed. Its rejection follows. */
    uint8_t rejected[NAME_SIZE_MAX];
    size_t rejected_size;
    struct instant due;
    struct instant round_due;
    struct instant expiry_due;
    uint64_t link_changes;
    bool is_cluster_unreachable;
    bool lacks_callers;
    bool awaits_siblings; /* set by the owner: marks are on their way, so nothing is reported */
    bool has_news;        /* cleared by the owner: this bridge has lost something */
};

/* After stored data is merged. The recorder must not move. */
void recorder_start(
    struct recorder *recorder, struct record *record, struct bridge *bridge, struct now now);
/* Before record_free(). A zeroed recorder is allowed. */
void recorder_stop(struct recorder *recorder);

/* After each step of the bridge, and by `due`. It does a bounded piece of work. */
void recorder_poll(struct recorder *recorder, struct now now);
/* The same without the delay of evaluations, before the record is read. */
void recorder_refresh(struct recorder *recorder, struct now now);

/* ---- recorder_functions.c ---- */

struct rib_observer recorder_observer(struct recorder *recorder);
/* Have the function evaluated. */
void recorder_touch(struct recorder *recorder, struct record_subject *subject);
/* Evaluate one function that was touched by this time. false: there is none. */
bool recorder_evaluate_next(struct recorder *recorder, int64_t touched_ms);
void recorder_drop_versions(struct recorder *recorder);

#endif
