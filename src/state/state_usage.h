/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state_usage.h - adds up stored usage, with memory for each function rather than for each of its hours.
 *
 * `usage` and `usage_latency` have a row for each hour and key. `usage_days` is a cache of their sums for past days; a day that
 * it lacks is read by the hour. Results are SQLite's codes.
 */
#ifndef STATE_STATE_USAGE_H
#define STATE_STATE_USAGE_H

#include <stdint.h>

struct sqlite3;

/* Define the SQL functions latency_add(BLOB, BLOB) and the aggregate latency_json(BLOB). */
int state_usage_define(struct sqlite3 *handle);

/* Add the tables to a database of version 0.3.0. */
int state_usage_migrate(struct sqlite3 *handle);

/* false: no writer from 0.6.0 on has migrated the database yet. */
bool state_usage_has_streams(struct sqlite3 *handle);

/* Begin a transaction, and fill the table temp.sums with the usage of the hours from `from_ms` and before `until_ms`. */
int state_usage_sum(struct sqlite3 *handle, int64_t from_ms, int64_t until_ms);

/* Cache one day that has ended before `now_ms`. *found false: all are cached. */
int state_usage_cache_day(struct sqlite3 *handle, int64_t now_ms, bool *found);

#endif
