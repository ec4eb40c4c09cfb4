/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call_error.h - why a call did not reach a function: the codes callers see (docs/concepts/calls.md, "Error codes"), and the
 * object that carries them through a cluster.
 */
#ifndef BRIDGE_STATE_CALL_ERROR_H
#define BRIDGE_STATE_CALL_ERROR_H

#include <stdint.h>

#include "bridge/protocol/link_codec.h"
#include "core/wire/dialect.h"
#include "core/wire/fabric.h"

enum call_code {
    CALL_NOT_FOUND = 1001,
    CALL_INVALID = 1003, /* the call itself makes no sense */
    CALL_TIMED_OUT = 1004,
    CALL_POLICY_REJECTED = 2001,
    CALL_LINK_DOWN = FABRIC_CODE_LINK_DOWN,
    CALL_DEADLINE_EXCEEDED = 2003,
    CALL_RATE_LIMITED = 2004,
    CALL_OVERLOADED = LINK_CODE_OVERLOADED,
    CALL_PAYLOAD_TOO_LARGE = 2006,
    CALL_LOOP = 2007,
    CALL_BREAKER_OPEN = 2008,
    CALL_REMOTE_FAILED = 2009,
    CALL_DRAINING = FABRIC_CODE_DRAINING,
};

/* Which of the two bridges refused. */
enum call_side {
    CALL_NEAR = 0, /* the caller's */
    CALL_FAR,
};

/* The party that has made a call over a link fail. */
enum call_fault {
    CALL_FAULT_NONE = 0,
    CALL_FAULT_UNKNOWN,
    CALL_FAULT_OWN_RULE,       /* a limit or the timeout of our rule */
    CALL_FAULT_OWN_BRIDGE,     /* or its link */
    CALL_FAULT_HUB,            /* its rule, its bridge or its next link */
    CALL_FAULT_ORIGIN_BRIDGE,  /* or its rule */
    CALL_FAULT_ORIGIN_CLUSTER, /* the function has raised, or its provider has failed */
};

struct call_error {
    enum call_code code;
    enum call_side side;
    uint8_t distance; /* links to the bridge that made it, or LINK_ERROR_DISTANCE_UNKNOWN */
    struct span text; /* what happened and what to do */
    struct span hop;  /* name of the bridge that refused */
    struct span rule; /* id of the policy rule, or empty */
    struct span hops; /* of a traced call: the records in a far bridge's reply, or empty */
    bool
        not_run; /* no function has seen the call, and no policy or limit refused it: it may go elsewhere */
    bool
        expects_way; /* the bridge would have held the call, but its caller has other ways to try */
    bool
        is_link_full; /* CALL_OVERLOADED of this bridge: the link lacks room, and not the bridge itself */
    bool is_provider_busy; /* likewise: the provider's node, or all connections to it */
};

/* The codes that mean that the way is closed, not that the call is refused. */
static inline bool
call_code_is_outage(enum call_code code)
{
    return code == CALL_LINK_DOWN || code == CALL_DRAINING || code == CALL_NOT_FOUND;
}

/* A code from a far bridge; one that we do not know is CALL_REMOTE_FAILED. */
enum call_code call_code_from_wire(uint16_t code);

/*
 * The error object of an rpc-response: {"error", "command", "error_type", "code", "details": {"hop",
 * "side", "reason", "rule"}}, and "executed": false among the details if not_run, "expected": true if expects_way.
 * A real server hands it to its client as it is (cluster-protocol.md 5.1).
 */
void call_error_encode(
    struct buf *out, const struct call_error *error, struct span command, enum dialect dialect);
bool call_error_expects_way(struct span object, struct json_tape *tape);

/* The text of such an object, borrowed from it. `otherwise` if it has none, or one with escapes. */
struct span call_error_text(struct span object, struct json_tape *tape, struct span otherwise);

/* Metric label and error_type, as "link_down". */
const char *call_code_name(enum call_code code);

/* Counters by how a call ended: [0] answered, [1] the function failed, then one for each code. */
#define CALL_RESULT_COUNT  15u
#define CALL_RESULT_OK     0u
#define CALL_RESULT_FAILED 1u
uint32_t call_result_index(enum call_code code);
const char *call_result_name(uint32_t index);

#endif
