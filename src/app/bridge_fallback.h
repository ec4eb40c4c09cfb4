/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_fallback.h - a start evaluates the files as a reload does
 * (docs/internals/runtime.md#fallback-at-a-start).
 *
 *     the files have errors         start from the snapshot of the last good files, and reload at once, which reports the errors
 *     a test or assert fails        start with the stored policy if any, and reload at once
 *     a guarded policy has changed  start with the stored policy, and ask each link's guard when it has tables. Until then
 *                                   the file is the link's veto, unless the guard has refused it before
 *
 * The snapshot needs MPREG_FALLBACK_DIR, and then also serves the second case.
 */
#ifndef APP_BRIDGE_FALLBACK_H
#define APP_BRIDGE_FALLBACK_H

#include <limits.h>

#include "admin/views/admin_bridge.h"
#include "config/config_bridge.h"

/* Starts as zero, and outlives runtime_run(). */
struct bridge_fallback {
    char file[PATH_MAX]; /* the snapshot; empty: the option is off */
    bool uses_snapshot;  /* a reload would refuse the files that the start found */
    bool has_refused_policy;
    const struct policy_file *refused[RIB_LINKS_MAX]; /* by link: it fails a test or assert */
    struct admin_bridge *admin;
    struct runtime *runtime;
    /* Deferred policies. */
    struct instant connected_at[RIB_LINKS_MAX]; /* since when link and cluster are up; or 0 */
    const struct policy_set *files; /* that the start has read; they stay until the program ends */
    bool has_veto[RIB_LINKS_MAX];
    bool has_any_veto;
    struct instant polled_at;
    struct reason refusal; /* as last given to the store */
    bool is_reported;      /* the reload that reports refused files was requested */
    /* Saving. */
    uint64_t saved_revision; /* policy_store_status.files_revision of the newest snapshot */
    bool is_saving;          /* the thread owns the next three */
    struct mem mem;
    struct buf encoded;
    int error;
};

enum bridge_fallback_choice {
    BRIDGE_FALLBACK_FILES = 0, /* *config stays, but without its unsafe policies */
    BRIDGE_FALLBACK_SNAPSHOT,  /* *config was freed, and replaced by the last good configuration */
    BRIDGE_FALLBACK_NOTHING,   /* the files are refused and there is no snapshot: do not start */
};

/* Before the start. *config is what `path` loaded to, or NULL; `is_valid`: its certificates load too. Errors go to stderr. */
MUST_CHECK enum bridge_fallback_choice bridge_fallback_select(struct bridge_fallback *fallback,
    const char *path, bool is_valid, struct config_bridge **config);

/* Which changed policies the start must leave to a reload. */
enum policy_deferral bridge_fallback_deferral(const struct bridge_fallback *fallback);

/* Once the reloader exists, before runtime_run(). */
void bridge_fallback_start(struct bridge_fallback *fallback, struct admin_bridge *admin,
    struct runtime *runtime, const struct config_bridge *config);

/* Whether a reload has to wait, since the guard would count empty tables. True for at most BRIDGE_STARTUP_NS. */
bool bridge_fallback_delays_reload(const struct bridge_fallback *fallback);

/* After each step in which no reload is half applied. `config` is in use. Cheap. */
void bridge_fallback_poll(struct bridge_fallback *fallback, const struct config_bridge *config);

#endif
