/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_state.h - what a bridge remembers (docs/reference/state.md) and records (docs/reference/audit.md, docs/reference/usage.md).
 *
 * A change takes effect in memory first. Only the answer to its request waits for the disk. All functions may be called
 * without admin_state_start().
 */
#ifndef ADMIN_STORE_ADMIN_STATE_H
#define ADMIN_STORE_ADMIN_STATE_H

#include "admin/views/admin_bridge.h"
#include "bridge/topics/topic_results.h"
#include "config/config_bridge.h"

/* After the engine, its policies and the reloader exist, and before the first step. false: the bridge must not start. */
MUST_CHECK bool admin_state_start(struct admin_bridge *admin, const struct config_bridge *config,
    struct log *log, struct reason *reason);

/* After backlog_store_open(): tell the engine how far earlier processes had emptied each backlog, and which origins block its partner. */
void admin_state_restore_backlogs(struct admin_bridge *admin);

/* Whether the guard has refused this file for the link, in this process or an earlier one. NULL: the link has no file. */
bool admin_state_has_guarded(
    const struct admin_bridge *admin, const char *link, const struct policy_file *file);

/* After the loop, while the engine and the alerts still exist. */
void admin_state_stop(struct admin_bridge *admin);

/* A reloaded configuration. Nothing is borrowed from it. */
void admin_state_follow(struct admin_bridge *admin, const struct config_bridge *config);

/* After each step of the bridge. Cheap. */
void admin_state_notice(struct admin_bridge *admin, struct now now);
struct instant admin_state_deadline(const struct admin_bridge *admin);

/* Add an accepted connection of a link to the audit. `self` is a struct admin_bridge. */
void admin_state_note_accepted(void *self, const char *link, const struct link_peer *peer);

/* "state" of /v1/status. */
json_t *admin_state_describe(const struct admin_bridge *admin);
void admin_state_add_metrics(struct admin_metrics *metrics, const struct admin_bridge *admin);

/* The metrics by function, in steps. *scrape starts zeroed. false: there are no more. */
struct admin_usage_scrape {
    uint64_t cursor;
    uint32_t family;
};
bool admin_state_add_usage_metrics(
    struct buf *out, const struct admin_bridge *admin, struct admin_usage_scrape *scrape);

/* Before a reload, which may remove links with their counters. */
void admin_state_save_statistics(struct admin_bridge *admin);

/* `self` is a struct admin_bridge. */
void admin_state_serve_audit(void *self, const struct admin_call *call);
void admin_state_serve_verify(void *self, const struct admin_call *call);
void admin_state_serve_usage(void *self, const struct admin_call *call);
void admin_state_serve_busy(void *self, const struct admin_call *call);
void admin_state_serve_recent(void *self, const struct admin_call *call);
void admin_state_serve_ledger(void *self, const struct admin_call *call);
void admin_state_serve_policy(void *self, const struct admin_call *call);

/* Bring the stability record up to date, before a request reads it. */
void admin_state_refresh(struct admin_bridge *admin);

#endif
