/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands.h - the commands that every node answers itself (cluster-protocol.md 5.3).
 *
 * All names of the reference are served. The node has no resolver's cache: its two commands
 * answer as those of a server where it is switched off. Listings are cut into
 * pages: at most COMMANDS_PAGE_MAX items, COMMANDS_PAGE_DEFAULT unless `limit` says otherwise, and a
 * page_token for the rest.
 */
#ifndef NODE_COMMANDS_H
#define NODE_COMMANDS_H

#include "base/arena.h"
#include "core/member/member.h"
#include "core/wire/rpc.h"
#include "node/discovery/discovery.h"

/* The reference's limits (its paginate_items). */
#define COMMANDS_PAGE_DEFAULT 200u
#define COMMANDS_PAGE_MAX     2000u

#define COMMANDS_VERSION_TEXT "1.0.0"

/* rpc_describe runs twice when specs have to be fetched (describe.h). The first run fills in all but `errors`. */
struct command_fetch {
    const void **entries; /* struct catalog_entry without a spec; in the arena */
    size_t count;
    int64_t node_max;
    uint64_t timeout_ns;
    struct span errors; /* for the second run: a JSON array */
};

/* One call. Everything is borrowed. */
struct command_call {
    struct member *member;
    struct namespaces *namespaces;
    const struct discovery *discovery;
    struct mem *mem;
    struct arena *arena;    /* where the result lives */
    struct json_tape *tape; /* scratch */
    struct buf *out;        /* scratch */
    struct hash_key hash_key;
    struct now now;
    struct span args;            /* a JSON array */
    struct span kwargs;          /* a JSON object */
    struct span asked_from;      /* the cluster of whoever asks; empty: the own one */
    struct command_fetch *fetch; /* NULL: the caller cannot wait for other nodes */
};

struct command_result {
    bool success;
    struct span value;      /* success: JSON, in the arena or part of the arguments */
    struct span error_type; /* otherwise, such as ValueError */
    struct span error;
    /* Any but DIALECT_ERROR_FAILED has error_type as its message, and `error` as its details. */
    enum dialect_error refusal;
};

struct command_entry;

/* The command of this name in any dialect, or NULL. */
const struct command_entry *commands_find(struct span name);

/* All of them: *cursor starts as 0; NULL at the end. */
const struct command_entry *commands_next(size_t *cursor);

/* As a cluster of 0.1 lists it: name and id are the same text, the version is COMMANDS_VERSION_TEXT. */
struct function_identity commands_identity(const struct command_entry *entry);

/* Whether what a caller demands besides the name holds for our command. */
bool commands_fits(const struct command_entry *entry, const struct catalog_query *query);

/* Whether it looks at command_call.fetch. */
bool commands_fetches(const struct command_entry *entry);

struct command_result commands_run(
    const struct command_entry *entry, const struct command_call *call);

#endif
