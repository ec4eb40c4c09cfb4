/* SPDX-License-Identifier: Apache-2.0 */
/* state_sql.h - the schema of the database, and its statements by name. Times are Unix milliseconds. */
#ifndef STATE_STATE_SQL_H
#define STATE_STATE_SQL_H

#define STATE_SCHEMA_VERSION 1
#define STATE_APPLICATION_ID 0x4d505247 /* "MPRG" */

/* Events of each kind that are stored. */
#define STATE_EVENTS_MAX 1000

/* The setting {"audit": number of the newest record} in the backup of a running bridge. */
#define STATE_BACKUP_SETTING "backup"

/* Each comment lists the parameters, and after the arrow the columns. */
enum state_statement {
    STATE_PUT_SETTING = 0,    /* name, JSON */
    STATE_GET_SETTINGS,       /* -> name, JSON */
    STATE_PUT_POLICY_FILE,    /* digest, JSON */
    STATE_GET_POLICY_FILES,   /* -> digest, JSON */
    STATE_SWEEP_POLICY_FILES, /* deletes those that no version names */
    STATE_PUT_AUDIT,          /* number, JSON, hash */
    STATE_PUT_AUDIT_HEAD,     /* number, hash */
    STATE_GET_AUDIT_HEAD,     /* -> number, hash */
    STATE_GET_OPEN_STARTS, /* -> time of each start in the audit since its last stop or backup, the newest first */
    STATE_PUT_EVENT,        /* kind, time, JSON */
    STATE_TRIM_EVENTS,      /* kind, how many stay */
    STATE_GET_EVENT_FLOORS, /* -> kind, or "" for all; the time before which events were deleted */
    STATE_GET_EVENTS,       /* -> kind, time, JSON */
    STATE_PUT_HISTORY,      /* length of the slot, its start, link, cells */
    STATE_DROP_SESSION_SLOTS, /* length of the slot, its start */
    STATE_TRIM_HISTORY,       /* length of the slots, the start of the oldest one that stays */
    STATE_GET_HISTORY,        /* -> as STATE_PUT_HISTORY */
    STATE_PUT_STABILITY,      /* id, JSON */
    STATE_DROP_STABILITY,     /* id */
    STATE_GET_STABILITY,      /* -> id, JSON */
    STATE_PUT_USAGE_KEY,      /* JSON */
    STATE_ADD_USAGE,          /* that JSON, hour, and the sums in the order of the table */
    STATE_ADD_LATENCY,        /* that JSON, hour, latency_encode() */
    STATE_ADD_TOPIC_USAGE,    /* hour, link, member, direction, rule, passed, bytes, dropped */
    STATE_ADD_STREAM_USAGE,   /* hour, link, rule, result, outcome, count */
    STATE_ADD_CACHE_USAGE,    /* hour, link, function, hits, stale, shared, misses, saved us */
    STATE_ADD_NOT_STORED,     /* hour, link, function, reason, count */
    STATE_GET_STREAM_USAGE,   /* -> link, rule, result, count of all hours */
    STATE_GET_RECENT_USAGE, /* -> JSON, calls of this hour and the last, ms since their first hour began and their last ended, all hours that "in_use" may lack, their calls */
    STATE_ADD_RECORDED,     /* from, until */
    /* The rows of each of these, joined, are one JSON text. */
    STATE_QUERY_AUDIT,  /* since (RFC 3339), before this number, limit, with configuration? */
    STATE_QUERY_VERIFY, /* two hashes that the chain must contain; each may be empty */
    /* from, until, link or empty, limit, with details?, sessions added up?, the first hour that does not count */
    STATE_QUERY_USAGE,
};
#define STATE_STATEMENT_COUNT (STATE_QUERY_USAGE + 1)

extern const char state_schema[];
extern const char *const state_statements[STATE_STATEMENT_COUNT];

#endif
