/* SPDX-License-Identifier: Apache-2.0 */
/* admin_state_parts.h - what the files of this folder share. */
#ifndef ADMIN_STORE_ADMIN_STATE_PARTS_H
#define ADMIN_STORE_ADMIN_STATE_PARTS_H

#include "admin/federation/record_exchange.h"
#include "admin/health/crashes.h"
#include "admin/health/flow_table.h"
#include "admin/ledger/requirements.h"
#include "admin/store/admin_state.h"
#include "admin/store/audit.h"
#include "admin/usage/access_log.h"
#include "admin/usage/function_uses.h"
#include "admin/usage/traffic_history.h"
#include "admin/usage/usage.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"
#include "config/config_bridge.h"

struct admin_state {
    struct admin_bridge *admin;
    struct log *log;
    struct mem mem;
    struct usage usage;
    struct function_uses uses;
    struct traffic_counts traffic;
    struct requirements requirements;
    struct map books;           /* stored_books.c */
    uint64_t backlogs_noted_ms; /* likewise: when the previous process last noted their lengths */
    json_t *backlog_notes;      /* likewise: that whole note; NULL: none */
    json_t *gaps;               /* stored_gaps.c: as they were last saved */
    struct wall gaps_saved_at;  /* likewise: the previous process's last save; .ns 0: unknown */
    bool has_checkpoints;       /* stored_checkpoints.c: the last save had some */
    bool has_readers[2];        /* stored_readers.c: likewise, by enum policy_direction */
    json_t *losses;             /* stored_losses.c; NULL: none */
    struct flow_table flows;
    struct access_log access_log;
    struct recorder recorder;
    struct record_exchange exchange;
    uint64_t saved_record; /* the revision of admin.record that was submitted */
    struct state *disk;    /* NULL: no state_dir; of the rest only `due` is used */
    const char *directory;
    uint64_t size_max;
    struct reason fault; /* as of the last round; empty: the disk works */
    struct instant due;  /* of the next round; .ns 0: after the next step */
    struct instant statistics_due;
    struct instant ledger_due;
    struct audit audit;
    struct crashes crashes;
    /* Changes are counted as they are made, handed to the disk, and known to be durable. */
    uint64_t changed;
    uint64_t submitted;
    uint64_t stored;
    json_t *disabled_links; /* {name: {federation: true}}; {name: true} is for any federation */
    /* Blocked links that are not configured. A block must outlast the absence of its link, as when peers_dir was not mounted. */
    json_t *absent_links;
    json_t *blocks;   /* the setting "partner_blocks" */
    json_t *unshares; /* admin_unshares.set at the last scan */
    struct {
        json_t *files; /* as inbox_read() has last returned them */
        bool is_busy;  /* a thread has all of these */
        bool is_merged;
        bool is_stored; /* and so they can be deleted */
    } inbox;
    json_t *acknowledged; /* {"RULE:SUBJECT": time} */
    json_t
        *awaited_alerts; /* those of them from before the start whose alert has not returned yet */
    json_t *silences;    /* a shallow copy of admin_silences.set */
    json_t *firing_alerts; /* without messages */
    json_t *siblings;      /* admin_siblings_list() */
    json_t *members;       /* stored_members_list() */
    bool is_remote;        /* state_dir is on a network file system */
    bool was_reloaded;     /* the engine gets the new links in its next step */
    bool is_stopping;      /* the last save is under way */
    bool policies_changed;
    json_t *guarded_files;   /* {link: digest} of the files that the guard has refused last */
    json_t *saved_files;     /* {digest: true} of the policy files that are stored */
    uint32_t saved_revision; /* policy_store_status.revision; another one rewrites all versions */
    uint32_t saved_version;  /* the newest of the policies that was submitted */
    uint64_t saved_event;    /* likewise */
    struct instant saved_history; /* admin_history.due at that time */
    json_t *link_indexes;         /* by name, while restoring */
    int64_t
        events_since_ms[ADMIN_EVENT_KIND_COUNT]; /* earlier ones were not restored; 0: all were */
    json_t *event_reasons;                       /* texts that restored events point to */
    json_t *policy_actor; /* who asked for the change that is under way; or NULL */
    json_t *reload_actor;
    json_t *policy_record; /* an audit record that lacks its actor; or NULL */
};

static inline int64_t
stored_time(struct wall time)
{
    return time.ns / (int64_t)MS_NS;
}

static inline struct wall
stored_wall(int64_t time_ms)
{
    bool fits = time_ms > 0 && time_ms < INT64_MAX / (int64_t)MS_NS;
    return (struct wall){ fits ? time_ms * (int64_t)MS_NS : 0 };
}

/* ---- stored_json.c ---- */

/* A member; 0 if there is none of this type. */
int64_t stored_number(const json_t *object, const char *key);

/* Set a member to the bytes in hexadecimal. Without memory, the member is left out. */
void stored_set_hex(json_t *object, struct span key, struct span bytes, struct mem *mem);
/* false: the text is not hexadecimal, or there is no memory. */
MUST_CHECK bool stored_read_hex(const json_t *text, struct buf *bytes);

/* While restoring: the index of the link with a stored name. false: it is not configured. */
MUST_CHECK bool stored_link(const struct admin_state *state, struct span name, uint32_t *link);
/* The same for a name such as "eu~2". The link may not have made that session. */
MUST_CHECK bool stored_session(
    const struct admin_state *state, struct span name, uint32_t *session);

/* Add a statement with the parameters (name, JSON). Takes `json`. */
void stored_put(
    struct state_batch *batch, enum state_statement statement, const char *name, json_t *json);

/* All rows (name, JSON) of a statement as one object. NULL: no memory, or one is not JSON. */
json_t *stored_get(struct state *disk, enum state_statement statement);

/* ---- stored_policies.c ---- */

/* Keep admin_state.guarded_files current. */
void stored_policies_note(struct admin_state *state, const struct policy_store_report *report);

/* The last part of a batch. Unless that overflows, the policies count as saved. */
void stored_policies_save(struct admin_state *state, struct state_batch *batch);
MUST_CHECK bool stored_policies_restore(
    struct admin_state *state, const json_t *settings, struct now now);

/* ---- stored_events.c, stored_history.c, stored_books.c: saving adds what is new ---- */

void stored_events_save(struct admin_state *state, struct state_batch *batch);
void stored_events_restore(struct admin_state *state);
void stored_history_save(struct admin_state *state, struct state_batch *batch);
void stored_history_restore(struct admin_state *state, struct now now);
void stored_books_init(struct admin_state *state);
void stored_books_destroy(struct admin_state *state);
void stored_books_save(struct admin_state *state, struct state_batch *batch);
void stored_books_restore(struct admin_state *state, const json_t *settings);

/* ---- stored_record.c ---- */

/* In each round, since the last save dates the beginning of a crash. */
void stored_record_submit(struct admin_state *state);
/* After stored_history_restore(), and before the recorder starts. */
void stored_record_restore(struct admin_state *state, struct now now);

/* ---- stored_readers.c ---- */

void stored_readers_save(struct admin_state *state, struct state_batch *batch);
void stored_readers_restore(struct admin_state *state, const json_t *settings);

/* ---- stored_checkpoints.c ---- */

/* After stored_gaps_save(), since a start compares their times. */
void stored_checkpoints_save(struct admin_state *state, struct state_batch *batch);
void stored_checkpoints_restore(struct admin_state *state, const json_t *settings, struct now now);

/* ---- stored_gaps.c ---- */

void stored_gaps_save(struct admin_state *state, struct state_batch *batch);
/* After stored_books_restore(). */
void stored_gaps_restore(struct admin_state *state, const json_t *settings, struct now now);

/* ---- stored_losses.c ---- */

void stored_losses_restore(struct admin_state *state, const json_t *settings);

/* `cause` names the publications, for a finding. */
void stored_losses_add(struct admin_state *state, struct state_batch *batch, struct span link,
    const char *cause, uint64_t count);

/* ---- stored_members.c ---- */

json_t *stored_members_list(const struct admin_state *state);
/* Before the engine starts. `stored` is the setting, or NULL. */
void stored_members_restore(struct admin_state *state, const json_t *stored);

/* ---- stored_uses.c, stored_usage.c ---- */

void stored_uses_write(const struct admin_state *state, struct buf *out, struct wall now);
void stored_uses_save(struct admin_state *state, struct state_batch *batch, struct now now);
/* `stored` is the setting; it may be NULL or damaged. */
void stored_uses_restore(struct admin_state *state, const json_t *stored, struct now now);
/* After stored_uses_restore(). `has_uses`: that had its setting. */
void stored_usage_restore(struct admin_state *state, bool has_uses);

/* ---- stored_inbox.c ---- */

/* Before the first step. false: no memory. */
MUST_CHECK bool stored_inbox_restore(struct admin_state *state);
/* In each round, after stored_changes_scan(). */
void stored_inbox_poll(struct admin_state *state);

/* ---- stored_changes.c ---- */

/* Add the disabled links, blocks and unshares of stored settings, before the first step. `via` is for the audit, or NULL. false: no memory. */
MUST_CHECK bool stored_decisions_merge(
    struct admin_state *state, const json_t *settings, const char *via);

/* Add a link to a stored set of links; `federation` "": any. false: no memory. */
bool stored_add_link(json_t *links, const char *name, const char *federation);

/* After all stored_decisions_merge(). */
MUST_CHECK bool stored_changes_restore(
    struct admin_state *state, const json_t *settings, struct now now);

/* `next` is about to replace the policies: hold the blocked links that it lacks. */
void stored_hold_removed_links(struct admin_state *state, const struct policy_set *next);

/* Find out whether disabled links or acknowledged alerts have changed. */
void stored_changes_scan(struct admin_state *state, struct now now);

/* Hand all changes to the disk if it is free, and update `stored`. true: waiting is pointless; *fault says why. */
bool stored_changes_submit(struct admin_state *state, struct reason *fault);
void stored_statistics_submit(struct admin_state *state, struct now now);

/* ---- audit_sources.c ---- */

/* Observe the policy store and the reloader. */
void audit_sources_attach(struct admin_state *state);

/* Record a POST that was answered. true: it changes something. */
bool audit_sources_note_request(struct admin_state *state, const struct admin_call *call);

/* Record the change of policies that has ended, if there is one. */
void audit_sources_flush(struct admin_state *state, struct now now);

/* ---- admin_state_routes.c ---- */

/* struct admin.on_answered */
void admin_state_on_answered(struct admin *admin, const struct admin_call *call);

#endif
