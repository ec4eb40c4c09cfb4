/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dialect.h - what differs between the versions of MPREG: built-in names, error codes and habits
 * (docs/internals/dialects.md).
 *
 * No other file spells the name of a built-in command; tools/check_dialects.py enforces that. No
 * message has a version number, so each member's dialect follows from the commands that it lists.
 */
#ifndef CORE_WIRE_DIALECT_H
#define CORE_WIRE_DIALECT_H

#include <stdint.h>

#include "base/span.h"

enum dialect : uint8_t {
    DIALECT_0_1 = 0,
    DIALECT_0_3,
};
constexpr enum dialect DIALECT_NEWEST = DIALECT_0_3;
constexpr unsigned DIALECT_COUNT = DIALECT_NEWEST + 1;

/* "0.1" or "0.3". */
const char *dialect_name(enum dialect dialect);

/* The commands that every server and node answers by itself (cluster-protocol.md 5.3). */
enum built_in : uint8_t {
    BUILT_IN_ECHO = 0,
    BUILT_IN_ECHOS,
    BUILT_IN_LIST_PEERS,
    BUILT_IN_CLUSTER_MAP,
    BUILT_IN_CLUSTER_MAP_V2,
    BUILT_IN_CATALOG_QUERY,
    BUILT_IN_CATALOG_WATCH,
    BUILT_IN_SUMMARY_QUERY,
    BUILT_IN_SUMMARY_WATCH,
    BUILT_IN_RESOLVER_STATS,
    BUILT_IN_RESOLVER_RESYNC,
    BUILT_IN_ACCESS_AUDIT,
    BUILT_IN_DNS_REGISTER,
    BUILT_IN_DNS_UNREGISTER,
    BUILT_IN_DNS_LIST,
    BUILT_IN_DNS_DESCRIBE,
    BUILT_IN_RPC_LIST,
    BUILT_IN_RPC_DESCRIBE,
    BUILT_IN_RPC_DESCRIBE_LOCAL,
    BUILT_IN_RPC_REPORT,
    BUILT_IN_NAMESPACE_STATUS,
    BUILT_IN_POLICY_VALIDATE,
    BUILT_IN_POLICY_APPLY,
    BUILT_IN_POLICY_EXPORT,
    BUILT_IN_POLICY_AUDIT,
    BUILT_IN_NONE,
};
constexpr unsigned BUILT_IN_COUNT = BUILT_IN_NONE;

/* The command's name. The text is static. */
struct span dialect_command(enum dialect dialect, enum built_in command);

/* A short name for all dialects, in labels of results, messages and audits. It is that of 0.1. */
struct span dialect_label(enum built_in command);
const char *dialect_label_text(enum built_in command);

/* The command that has this name in any dialect, or BUILT_IN_NONE. */
enum built_in dialect_find_command(struct span name);

/* Whether the name is `mpreg` or lies below it. MPREG keeps that root for itself. */
bool dialect_is_reserved(struct span name);

/* Whether a function of this name belongs to its cluster: it is reserved, or a built-in command. */
bool dialect_is_built_in(struct span name);

/* The errors that a server or node reports to a client. */
enum dialect_error : uint8_t {
    DIALECT_ERROR_FAILED = 0, /* a function has raised, or the request cannot be run */
    DIALECT_ERROR_NOT_FOUND,
    DIALECT_ERROR_NO_VERSION,
    DIALECT_ERROR_NO_CLUSTER,
    DIALECT_ERROR_TIMED_OUT,
    DIALECT_ERROR_INVALID, /* the arguments of a call make no sense */
    DIALECT_ERROR_BAD_ROLE,
    DIALECT_ERROR_UNAVAILABLE, /* nothing ran, and another node may serve the request */
    DIALECT_ERROR_REFUSED,     /* of a STATUS */
    DIALECT_ERROR_ACCESS_DENIED,
    DIALECT_ERROR_RATE_LIMITED,
};

uint16_t dialect_code(enum dialect dialect, enum dialect_error error);

/* Whether clients may repeat a request after this error. Only a dialect with `extends_responses` says so. */
bool dialect_is_retryable(enum dialect dialect, int64_t code);

struct dialect_habits {
    /* A name without a dot gets a namespace (spelling.h). In a catalog, such a name would match every name that ends in it. */
    bool qualifies_names;
    /* Most exceptions of a function that another member has called close that connection, and no answer follows. */
    bool closes_on_exception;
    /* Requests and responses have `headers` and a trace. An error has `retryable`, and its reason is in `details`. */
    bool extends_responses;
    /* The namespace policy also judges publications, and drops those that it denies without a word. */
    bool judges_publications;
};

const struct dialect_habits *dialect_habits(enum dialect dialect);

/* The dialect of a client's request or of its response, by whether it has the key `headers`. */
static inline enum dialect
dialect_of_message(bool has_headers)
{
    return has_headers ? DIALECT_0_3 : DIALECT_0_1;
}

/* Collects the names of the functions in a member's STATUS. It starts as all zero. */
struct dialect_survey {
    uint32_t seen[DIALECT_COUNT]; /* one bit for each enum built_in */
    bool has_reserved;
    bool has_names;
};

void dialect_survey_add(struct dialect_survey *survey, struct span name);

/*
 * The dialect to speak with that member. *fits: it lists every command of that dialect. A member
 * that fits none is probably newer than this program, so it gets the newest unless it shows an old name.
 */
enum dialect dialect_survey_result(const struct dialect_survey *survey, bool *fits);

#endif
