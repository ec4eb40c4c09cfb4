/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call.h - one execution of a request, from its arrival to its end.
 *
 * A call has a request, the callers that wait for its answer, and a log of its attempts at next hops, which it makes one at a time.
 * All callers of a call have the same origin. A call in transit is one whose origin and next hop are both links.
 * docs/internals/architecture.md has the table of its states.
 */
#ifndef BRIDGE_CALLS_CALL_H
#define BRIDGE_CALLS_CALL_H

#include "base/heap.h"
#include "base/tickets.h"
#include "bridge/calls/repeats.h"
#include "bridge/rib/rib.h"
#include "bridge/state/cache_use.h"
#include "bridge/state/call_error.h"
#include "bridge/state/call_limits.h"
#include "core/member/member.h"

/* The account of calls for which no link is known, and the mark of a call that is not charged yet. */
#define CALL_ACCOUNT_UNKNOWN RIB_LINKS_MAX
#define CALL_ACCOUNT_NONE    UINT32_MAX

/* Nodes or siblings that one call is offered to. */
#define CALL_NODES_MAX 4u

enum call_origin {
    CALL_FROM_CLUSTER = 0, /* a node or a sibling */
    CALL_FROM_LINK,
    CALL_FROM_PROBE,
};

enum call_state {
    CALL_IDLE = 0, /* new, or between two attempts; only within a step */
    CALL_HELD,
    CALL_AT_LINK,
    CALL_AT_NODE,
    CALL_AT_SIBLING,
    CALL_ASKING,   /* it waits for the store of a sibling (store_queries.h) */
    CALL_ANSWERED, /* its answer waits for callers that read slowly (deliveries.h) */
};

/* How an attempt stands when the call leaves it, or could leave it. */
enum attempt_outcome {
    ATTEMPT_QUEUED = 0, /* no byte of it has left */
    ATTEMPT_UNSENT,     /* its last byte has not left */
    ATTEMPT_DECLINED,   /* it did not run, since the far bridge drains or lacks a working route */
    ATTEMPT_REFUSED,    /* it did not run, for another reason */
    ATTEMPT_LOST,       /* it may have run, and this entry awaits no answer */
    ATTEMPT_OPEN,       /* it may run, and may still answer */
};

/* An entry of the log of attempts (attempts.h). */
struct attempt {
    uint64_t route_id;
    uint64_t classes; /* as in struct call_outbound */
    struct instant left_at;
    uint32_t session; /* SESSION_NONE: it went to a node or a sibling */
    uint32_t
        generation; /* session_generation(); after a new greeting the session may be tried again */
    enum attempt_outcome outcome;
    uint8_t repeats; /* these three as in struct call_outbound */
    bool had_other_way;
    bool was_recalled;
    bool is_free;         /* leaving it has used none of the call's repeats */
    bool lacked_provider; /* it was refused for that, so other routes of the session may work */
};

/* Everything that sending the call takes. */
struct call_request {
    /* From the cluster or a probe, only trace, tracestate, target, has_other_way, args and kwargs are set. */
    struct link_call message;
    /* From the cluster: */
    struct span function_id;
    struct span version_constraint;
    struct text_list resources;
    struct span request_id;
    struct span reply_to;
    /* The table entry that the call names, if it was looked up already. NULL in a copy. */
    const struct rib_offer *offer;
    const struct rib_export *exported;
};

/* The end of an attempt, which is decided on once the siblings' stores have been asked. The error's texts follow the struct. */
struct deferred_end {
    size_t size;
    enum attempt_outcome outcome;
    struct call_error error;
};

/* A request that outlives its step. Only a call that has one can be held or tried again. */
struct call_copy {
    struct list in_spent;
    size_t size;
    struct call_request request;   /* its texts follow the struct */
    struct deferred_end *deferred; /* or NULL */
    uint16_t stores_asked; /* the place of the next sibling to ask in the table of siblings */
    bool awaits_store;
    uint32_t attempt_count;
    struct attempt attempts[CALL_LINKS_MAX + 1]; /* the oldest first */
};

/* Somebody who waits for the answer of a call. A repeated copy of a call is one more caller, and so is an equal call with `cache`. */
struct caller {
    struct call *call;
    struct list in_call;
    uint32_t account; /* as in struct call. The first caller has none, since the call's covers it */
    struct instant started_at;
    struct instant deadline;
    struct member_back *back; /* CLUSTER */
    struct heap_node timer;   /* CLUSTER: its deadline, if the call is shared */
    uint32_t probe;           /* PROBE: probes_begin() */
    uint32_t session;         /* LINK, PROBE */
    /* LINK: */
    uint64_t call_id;
    uint64_t route_id;
    struct ticket
        by_id; /* number 0: not indexed. A further caller from the cluster has its ticket here */
    struct identity *exported_as; /* the function as the far side knows it; held, or NULL */
    struct call_limit *limit;     /* of the export rule; held, or NULL */
    struct call_limit *overrun;   /* replaces `limit` if the session ends while a server runs it */
    uint64_t rule_timeout_ns;     /* not 0: the deadline is that rule's */
    bool is_gone; /* it gets no answer. It stays as the only caller of a function that still runs */
    bool sampled; /* it asks for a trace */
    char trace_id[TRACE_ID_SIZE]; /* all 0: none */
};

/* The nodes or siblings that the call was offered to. A call that is held or recalled begins a new round among its siblings. */
struct call_round {
    uint32_t nodes[CALL_NODES_MAX]; /* catalog_node.number of each */
    uint8_t count;
    bool expects_route;       /* one of the last round has said that it expects a route */
    struct instant begins_at; /* no sibling is asked before */
};

/* The current attempt, or the last one. */
struct call_outbound {
    enum call_state hop; /* CALL_AT_…; CALL_IDLE: there was no attempt */
    uint32_t session;    /* that has the call or is awaited for it; or SESSION_NONE */
    uint32_t generation; /* as in struct attempt */
    uint64_t route_id;
    uint64_t classes;           /* a digest of the classes that it has named, or 0 */
    struct identity *served_as; /* the function as the next hop knows it; held, or NULL */
    struct call_limit *limit;   /* of the import rule; held, or NULL */
    uint64_t rule_timeout_ns;   /* not 0: the deadline is that rule's */
    struct instant sent_at;
    struct breaker_totals provider_totals; /* when it was sent */
    bool has_tried_link;                   /* this attempt, or an earlier one, went over a link */
    bool counted;                          /* in the in_flight of `session` */
    bool runs_on;       /* the node cannot cancel, so the call keeps its limit until the answer */
    bool has_other_way; /* the hub was told that the call has another way */
    bool is_recalled;   /* the hub was asked to return the call */
    bool may_leave_freely; /* if its route becomes unreachable, leaving it uses no repeat */
    uint8_t repeats;       /* how often the function may run again after this attempt */
};

struct call {
    struct ticket ticket; /* also its call_id on links, and its ticket in the member */
    enum call_origin origin;
    enum call_state state;
    uint32_t
        account; /* the link that is charged for it, CALL_ACCOUNT_UNKNOWN or CALL_ACCOUNT_NONE */
    struct instant started_at;
    struct instant deadline;
    struct heap_node timer; /* AT_LINK: the deadline. HELD: the end of the wait */
    struct list
        queue; /* HELD: in call_table.held. ANSWERED: in deliveries.calls. Else it may be in deliveries.for_siblings */
    struct list gathered; /* see call_table_gather() */
    struct list callers;  /* the oldest first; never empty */
    struct caller first;  /* the caller that began the call, which may have left `callers` */
    const struct call_request *request; /* borrowed in the first step; later in `copy`, or NULL */
    struct call_copy *copy;
    struct repeat *repeat;          /* LINK: the entry of its id, or NULL */
    struct shared_call *shared;     /* CLUSTER: equal calls may join it (cache/cache.h); or NULL */
    struct waiting_answer *waiting; /* ANSWERED */
    struct cache_note cached;
    uint32_t hits;               /* link_call.hits */
    struct rib_rule export_rule; /* LINK: of its provider; zeroed: that of the export */
    struct call_outbound out;
    struct call_round round;
    bool idempotent;     /* the caller was told so, and may have made the call before */
    bool has_retry_rule; /* it has taken an import whose rule has `retry` */
    bool has_failed;     /* ANSWERED: the answer is an error of the function */
    bool awaits_rule; /* LINK: its export had several rules, so none has admitted it on arrival */
    bool uncompressed;
    bool checked;        /* its arguments are JSON */
    bool from_sibling;   /* CLUSTER */
    bool is_store_query; /* CLUSTER: a sibling wants a stored answer, and no execution */
    uint8_t repeated;    /* copies of it that have come; each costs one more reply */
    uint16_t time_class; /* of the time that its first caller allows; see call_set_deadline() */
    uint32_t args_size;  /* with kwargs */
    uint32_t result_size;
    uint32_t far_us;      /* link_reply.took_us of its answer */
    struct span function; /* CLUSTER, PROBE: the name in our cluster; it follows the struct */
};

/* The oldest caller that is left. A call from a link runs by the export of this one. */
static inline struct caller *
call_caller(const struct call *call)
{
    return CONTAINER_OF(call->callers.next, struct caller, in_call);
}

static inline bool
call_has_one_caller(const struct call *call)
{
    return call->callers.next == call->callers.prev;
}

/* Whether the call is handed to a sibling, and still waits for that connection. */
static inline bool
call_awaits_handover(const struct call *call)
{
    return call->state == CALL_AT_SIBLING && !list_empty(&call->queue);
}

/* Make `call` one that has just begun, with its first caller. The memory must be zero. */
static inline void
call_init(struct call *call, enum call_origin origin, struct instant now)
{
    call->origin = origin;
    call->account = call->first.account = CALL_ACCOUNT_NONE;
    call->out.session = SESSION_NONE;
    call->started_at = call->first.started_at = now;
    call->first.call = call;
    list_init(&call->queue);
    list_init(&call->gathered);
    list_init(&call->callers);
    list_push(&call->callers, &call->first.in_call);
}

static inline void
call_begin_round(struct call *call, struct instant at)
{
    call->round.count = 0;
    call->round.begins_at = at;
}

static inline bool
call_route_is_idempotent(const struct rib_import *import)
{
    return text_list_has(&kept_attributes(&import->out)->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* Whether a hub says that its own route is broken. NULL is allowed. */
static inline bool
call_route_is_unreachable(const struct rib_import *import)
{
    return import != NULL && kept_attributes(&import->in)->unreachable;
}

/* How often a call by this import may be repeated although it may have run. */
static inline uint32_t
call_route_repeats(const struct rib_import *import)
{
    return import->retries > 0 ? import->retries : call_route_is_idempotent(import);
}

static inline void
caller_take_trace(struct caller *caller, const struct call_request *request)
{
    struct traceparent trace = traceparent_read(request->message.trace);
    if (trace.text.size > 0) {
        caller->sampled = trace.sampled;
        memcpy(caller->trace_id, trace.id.data, TRACE_ID_SIZE);
    }
}

/* Borrow the request of the first caller for this step, and keep what the call's record needs of it. */
static inline void
call_take_request(struct call *call, const struct call_request *request)
{
    call->request = request;
    call->args_size = (uint32_t)(request->message.args.size + request->message.kwargs.size);
    caller_take_trace(&call->first, request);
}

/* Calls whose callers allow at least `usual_ns` share their circuit breakers. */
static inline void
call_set_deadline(struct call *call, struct instant deadline, uint64_t usual_ns)
{
    uint64_t time_ns = instant_between(call->started_at, deadline);
    call->deadline = deadline;
    call->time_class = breakers_time_class(time_ns < usual_ns ? time_ns : usual_ns);
}

/* The circuit breaker that applies to this call for a route of a session. */
static inline struct breaker_key
call_link_breaker(const struct call *call, uint32_t session, uint64_t route_id)
{
    uint16_t caller = call->origin == CALL_FROM_LINK
                          ? (uint16_t)(session_id_link(call_caller(call)->session) + 1)
                          : 0;
    return (struct breaker_key){
        .route_id = route_id,
        .link = session,
        .group = { .link = caller, .time_class = call->time_class },
    };
}

/* The same for a node, by its catalog_node.number. The key's link is the caller's. */
static inline struct breaker_key
call_node_breaker(const struct call *call, uint32_t node)
{
    return (struct breaker_key){
        .route_id = call_caller(call)->route_id,
        .link = session_id_link(call_caller(call)->session),
        .node = node,
        .group.time_class = call->time_class,
    };
}

#endif
