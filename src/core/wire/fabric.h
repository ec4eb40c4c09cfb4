/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fabric.h - calls between servers: role "fabric-message" with an rpc-request or rpc-response (cluster-protocol.md 6).
 *
 * Encoding is in parts so that arguments and results are never copied here: the head, the caller's own span, the tail.
 */
#ifndef CORE_WIRE_FABRIC_H
#define CORE_WIRE_FABRIC_H

#include "core/limits.h"
#include "core/wire/envelope.h"
#include "core/wire/pubsub.h"
#include "core/wire/traceparent.h"

enum fabric_kind {
    FABRIC_REQUEST = 0,
    FABRIC_RESPONSE,
    FABRIC_PUBLICATION,
    FABRIC_OTHER, /* queue, cache ...: well formed, nothing for us */
};

/* The time of a call that names none, as in the reference, and the most that one may name. */
#define FABRIC_TIMEOUT_DEFAULT_MS 30000u
#define FABRIC_TIMEOUT_MAX_MS     86400000u

/* Topics of notices: FABRIC_OTHER, about the call whose id is the correlation_id, or about the sender. */
#define FABRIC_TOPIC_CANCEL   "mpreg.rpc.cancel"
#define FABRIC_TOPIC_EXTEND   "mpreg.rpc.extend"
#define FABRIC_TOPIC_STOPPING "mpreg.node.stopping"
#define FABRIC_TOPIC_CONFIRM  "mpreg.node.confirm"
#define FABRIC_TOPIC_HOLD     "mpreg.node.hold"
#define FABRIC_TOPIC_HELD     "mpreg.node.held"

/* What all kinds share. */
struct fabric_headers {
    struct span correlation_id;
    struct span source_cluster;       /* may be empty */
    struct span target_cluster;       /* may be empty */
    struct text_list routing_path;    /* node urls, the caller first */
    struct text_list federation_path; /* cluster ids */
    bool has_hop_budget;
    int64_t hop_budget;
    struct span traceparent; /* of metadata (traceparent.h); or empty */
    struct span tracestate;  /* likewise; only with a traceparent */
    /* Our extensions, also in metadata (cluster-protocol.md 11). Empty or 0: absent. */
    struct span federation;        /* a bridge calls for this one */
    struct span target_federation; /* a node asks a bridge for this one */
    uint32_t timeout_ms;           /* the time left; at most FABRIC_TIMEOUT_MAX_MS */
};

/* `path`, and `own` unless it is the last already. `items` has room for PATH_COUNT_MAX + 1. */
static inline struct text_list
fabric_path_extend(struct span *items, const struct text_list *path, struct span own)
{
    uint32_t count = path->count < PATH_COUNT_MAX ? path->count : PATH_COUNT_MAX;
    for (uint32_t i = 0; i < count; i++) {
        items[i] = path->items[i];
    }
    if (count == 0 || !span_equal(items[count - 1], own)) {
        items[count++] = own;
    }
    return (struct text_list){ .items = items, .count = count };
}

struct fabric_request {
    struct fabric_headers headers;
    struct span request_id;
    struct span command;
    struct span args;   /* raw JSON array */
    struct span kwargs; /* raw JSON object */
    struct text_list resources;
    struct span function_id;
    struct span version_constraint;
    struct span target_cluster;
    struct span target_node;
    struct span reply_to; /* empty: no answer is wanted (cluster-protocol.md 6) */
};

struct fabric_response {
    struct fabric_headers headers;
    struct span request_id;
    bool success;
    struct span result; /* raw JSON; "null" when absent */
    struct span error;  /* raw JSON object, or empty */
    struct span responder;
    struct span reply_to;
    struct span reply_cluster;
    struct text_list routing_path; /* of the payload: the request's path and the responder */
};

/* A published message on its way to the subscribers of another node (cluster-protocol.md 7). */
struct fabric_publication {
    struct fabric_headers headers;
    struct pubsub_publish published;
};

struct fabric {
    enum fabric_kind kind;
    struct span message_id;
    struct span topic;
    struct fabric_request request; /* FABRIC_REQUEST */
    union {
        struct fabric_response response;       /* FABRIC_RESPONSE */
        struct fabric_publication publication; /* FABRIC_PUBLICATION */
        struct fabric_headers other;           /* FABRIC_OTHER */
    };
};

/* What the reference drops with a warning is a fault here; the connection stays open (cluster-protocol.md 6). */
MUST_CHECK enum message_result fabric_decode(const struct envelope *envelope,
    struct message_scratch *scratch, struct fabric *fabric, struct message_fault *fault);

/*
 * Of a message that fabric_decode() refused, what can be read of whom to tell: kind and request_id, of a request also
 * command, reply_to, source_cluster and routing_path. Of a publication, what is needed to count its loss: its topic, cut to
 * NAME_SIZE_MAX, and correlation_id, source_cluster and routing_path. FABRIC_OTHER: nobody waits for it.
 */
void fabric_salvage(
    const struct envelope *envelope, struct message_scratch *scratch, struct fabric *fabric);

/*
 * Message = head, args, middle, kwargs, tail. The three written pieces go into `out` one after the other; their sizes come
 * back in *split. request->args and kwargs are not read.
 */
struct fabric_request_split {
    size_t head_size;
    size_t middle_size;
    size_t tail_size;
};
void fabric_request_encode(struct buf *out, const struct fabric_request *request, struct wall now,
    struct fabric_request_split *split);

/* Message = head, result, tail when it succeeded; with success false `result` is not there and the error object is in the head. */
struct fabric_response_split {
    size_t head_size;
    size_t tail_size;
};
void fabric_response_encode(struct buf *out, const struct fabric_response *response,
    struct wall now, struct fabric_response_split *split);

/* A whole notice, with one of the FABRIC_TOPIC_ texts. */
void fabric_notice_encode(
    struct buf *out, struct span topic, const struct fabric_headers *headers, struct wall now);

/* The whole message; its id is headers.correlation_id. */
void fabric_publication_encode(struct buf *out, const struct fabric_publication *publication);
/* The same without published.message, which goes between the two. */
void fabric_publication_encode_head(struct buf *out, const struct fabric_publication *publication);
void fabric_publication_encode_tail(struct buf *out, const struct fabric_publication *publication);

/* {"error":text,"command":command,"error_type":type}: the error object of a response. */
void fabric_error_encode(
    struct buf *out, struct span error, struct span command, struct span error_type);

/* Codes of a bridge that has no way to who serves the function, lost it, or shuts down; another bridge may have one. */
#define FABRIC_CODE_NOT_FOUND 1001
#define FABRIC_CODE_LINK_DOWN 2002
#define FABRIC_CODE_DRAINING  2010

/* The "code" of an error object, which those of bridges have; 0: none. `tape` is used for reading. */
int64_t fabric_error_code(struct span error, struct json_tape *tape);

/* The "error_type" of an error object, as it stands between the quotes; or empty. It borrows from `error`. */
struct span fabric_error_type(struct span error, struct json_tape *tape);

#define FABRIC_CODE_OVERLOADED 2005
#define FABRIC_TYPE_OVERLOADED "OverloadedError"

/* Stands in for an error object that is missing or cannot be written. Callers get errors as values, so it must read as one. */
#define FABRIC_ERROR_UNKNOWN "{\"error\":\"fabric_rpc_failed\"}"

/* Whether a node or a bridge says that it has too many calls. */
bool fabric_error_is_overload(struct span error, struct json_tape *tape);

/* Whether an error object says that the call did not run: details.executed is false, or the node had no route. */
bool fabric_error_did_not_run(struct span error, struct json_tape *tape);

#endif
