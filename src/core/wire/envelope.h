/* SPDX-License-Identifier: Apache-2.0 */
/*
 * envelope.h - the outermost object of every message on a cluster connection, and the plain answers.
 *
 * Requests have a `role`; answers have a key `r` and no role (cluster-protocol.md 1, 5).
 */
#ifndef CORE_WIRE_ENVELOPE_H
#define CORE_WIRE_ENVELOPE_H

#include "core/json/json_write.h"
#include "core/wire/dialect.h"
#include "core/wire/message.h"

enum envelope_kind {
    ENVELOPE_STATUS = 0,  /* role server, what STATUS (or absent) */
    ENVELOPE_GOODBYE,     /* role server, what GOODBYE */
    ENVELOPE_RPC,         /* role rpc: a client's request */
    ENVELOPE_GOSSIP,      /* role fabric-gossip */
    ENVELOPE_FABRIC,      /* role fabric-message */
    ENVELOPE_PUBLISH,     /* role pubsub-publish */
    ENVELOPE_SUBSCRIBE,   /* role pubsub-subscribe */
    ENVELOPE_UNSUBSCRIBE, /* role pubsub-unsubscribe */
    ENVELOPE_CONSENSUS,   /* role consensus-proposal, consensus-vote: not served, ignored */
    ENVELOPE_NOTICE,      /* role pubsub-ack, pubsub-notification: what servers send to clients */
    ENVELOPE_RESPONSE,    /* no role, a key r: an answer to something we sent */
    ENVELOPE_OTHER_ROLE,  /* a role that nobody knows */
};

struct envelope {
    enum envelope_kind kind;
    struct json_doc doc; /* of the whole message */
    struct span role;    /* decoded; empty for answers */
    struct span u;       /* decoded; empty when absent */
    uint32_t body;       /* token of `server` or `payload`; 0 when the kind has none */
};

/*
 * Scan a message and tell what it is. MESSAGE_OK: *envelope borrows from `message` and the scratch.
 * For STATUS and GOODBYE `u` and `server`, for gossip and fabric `payload` are required and are objects.
 * Otherwise *fault says why and *envelope is untouched.
 */
MUST_CHECK enum message_result envelope_scan(struct span message, struct message_scratch *scratch,
    struct envelope *envelope, struct message_fault *fault);

/*
 * Of a message that is not JSON, what tells to whom to complain. true: only values that are passed on unread are at fault
 * (arguments, results); nobody may read these, and the rest is in *envelope as envelope_scan() leaves it.
 */
MUST_CHECK bool envelope_salvage(
    struct span message, struct message_scratch *scratch, struct envelope *envelope);

/* What an answer to our STATUS, GOODBYE or call says. */
struct answer {
    struct span r;      /* raw JSON; empty when absent */
    bool failed;        /* error is an object */
    int64_t error_code; /* 0 when absent */
    struct span error_message;
    struct span error_details; /* raw JSON, or empty */
    struct span error_reason;  /* the text that says why: the message, or in 0.3 the details */
    struct span u;
    enum dialect dialect;
};

MUST_CHECK enum message_result answer_decode(const struct envelope *envelope,
    struct message_scratch *scratch, struct answer *answer, struct message_fault *fault);

/* {"r":<r>,"error":null,"u":u,"intermediate_results":[],"execution_summary":null}; r is raw JSON. */
void answer_encode(struct buf *out, struct span r, struct span u);

/* The parts of a client's request that its answer repeats, and the dialect in which to answer. */
struct answer_to {
    struct span u;
    enum dialect dialect;
    struct span traceparent; /* or empty */
    struct span tracestate;
};

/* The same with r null and an error object; `details` is raw JSON, or empty for null. */
void answer_encode_error(struct buf *out, int64_t code, struct span message, struct span details,
    const struct answer_to *to);

/* The members behind `error` that name the request: `u`, and in 0.3 its trace. */
void answer_write_request(struct json_writer *writer, const struct answer_to *to);

#endif
