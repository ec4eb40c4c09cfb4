/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call.h - one call in the bridge, from its arrival to its end.
 *
 * A call has one origin, which waits for the answer, and makes attempts at next hops, one at a time. A call in transit is one
 * call whose origin and next hop are both links. docs/internals/architecture.md has the table of its states.
 */
#ifndef BRIDGE_CALLS_CALL_H
#define BRIDGE_CALLS_CALL_H

#include "base/heap.h"
#include "base/tickets.h"
#include "bridge/calls/call_limits.h"
#include "bridge/calls/repeats.h"
#include "bridge/rib/rib.h"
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
    CALL_JOINED, /* a duplicate, which gets the answer of the call that came first */
};

/* An earlier attempt over a session. */
struct call_tried {
    uint64_t route_id;
    uint32_t session;
    uint32_t
        generation; /* session_generation(); after a new greeting the session may be tried again */
    bool open;      /* the call has left the session, which may still answer */
    bool had_other_way; /* call_outbound.has_other_way of that attempt */
    bool may_hold;      /* a hub refused it since we had another way, and would hold it otherwise */
    struct instant
        lapses_at; /* from then on, a waiting call that has not run may try the session again */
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

/* A request that outlives its step. Only a call that has one can be held or tried again. */
struct call_copy {
    struct list in_spent;
    size_t size;
    struct call_request request; /* its texts follow the struct */
    uint32_t tried_count;
    struct call_tried tried[CALL_LINKS_MAX];
};

/* The side of the origin. */
struct call_inbound {
    struct member_back *back; /* CLUSTER */
    uint32_t probe;           /* PROBE: probes_begin() */
    uint32_t session;         /* LINK, PROBE */
    /* LINK: */
    uint64_t call_id;
    uint64_t route_id;
    struct ticket by_id;          /* number 0: not indexed */
    struct identity *exported_as; /* the function as the far side knows it; held, or NULL */
    struct call_limit *limit;     /* of the export rule; held, or NULL */
    uint64_t rule_timeout_ns;     /* not 0: the deadline is that rule's */
    struct repeat *repeat;        /* the entry of its id, or NULL */
    uint8_t duplicates;           /* that have joined it; each costs one more reply */
    bool orphaned;                /* the caller is gone, but the function still runs */
    bool checked;                 /* its arguments are JSON */
    bool from_sibling;            /* CLUSTER */
    uint16_t time_class; /* of the time that the caller allows; see call_note_callers_time() */
};

/* RECALL frames, by which the bridge has asked a hub to return the call. */
struct call_recall {
    uint8_t count;
    bool is_recent;         /* the call has made no attempt since the last RECALL */
    uint32_t session;       /* that got the last RECALL */
    struct instant next_at; /* the earliest time for the next RECALL */
};

/* The current attempt, or the last one. */
struct call_outbound {
    enum call_state hop; /* CALL_AT_…; CALL_IDLE: there was no attempt */
    uint32_t session;    /* that has the call or is awaited for it; or SESSION_NONE */
    uint32_t generation; /* as in struct call_tried */
    uint64_t route_id;
    struct identity *served_as; /* the function as the next hop knows it; held, or NULL */
    struct call_limit *limit;   /* of the import rule; held, or NULL */
    uint64_t rule_timeout_ns;   /* not 0: the deadline is that rule's */
    struct instant sent_at;
    struct breaker_totals provider_totals; /* when it was sent */
    bool has_tried_link;                   /* this attempt, or an earlier one, went over a link */
    bool counted;                          /* in the in_flight of `session` */
    bool runs_on;       /* the node cannot cancel, so the call keeps its limit until the answer */
    bool has_other_way; /* the hub was told that the call has another way */
    bool
        may_leave_freely; /* if its route becomes unreachable, a repeat does not lower `repeats_left` */
    bool sibling_expects; /* a sibling of the last round expects a way */
    uint8_t node_count;
    uint32_t nodes[CALL_NODES_MAX]; /* catalog_node.number of each that was offered the call */
    struct instant siblings_after;  /* no sibling is asked before */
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
    struct list queue;      /* HELD: in call_table.held. JOINED: in `joined` of the first call */
    struct list gathered;   /* see call_table_gather() */
    struct list joined;
    const struct call_request *request; /* borrowed in the first step; later in `copy`, or NULL */
    struct call_copy *copy;
    struct call_inbound in;
    struct call_outbound out;
    struct call_recall recall;
    bool idempotent;     /* the caller was told so, and may have made the call before */
    bool may_have_run;   /* in an earlier attempt */
    bool has_retry_rule; /* it has taken an import whose rule has `retry` */
    bool uncompressed;
    bool sampled;                 /* the caller asks for a trace */
    uint8_t repeats_left;         /* attempts that may follow one that may have run */
    char trace_id[TRACE_ID_SIZE]; /* all 0: none */
    uint32_t args_size;           /* with kwargs */
    uint32_t result_size;
    uint32_t far_us;      /* link_reply.took_us of its answer */
    struct span function; /* CLUSTER, PROBE: the name in our cluster; it follows the struct */
};

static inline bool
call_route_is_idempotent(const struct rib_import *import)
{
    return text_list_has(&kept_attributes(&import->out)->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* How often a call by this import may be repeated although it may have run. */
static inline uint32_t
call_route_repeats(const struct rib_import *import)
{
    return import->retries > 0 ? import->retries : call_route_is_idempotent(import);
}

/* Borrow the request for this step, and keep what the call's record needs of it. */
static inline void
call_take_request(struct call *call, const struct call_request *request)
{
    call->request = request;
    call->args_size = (uint32_t)(request->message.args.size + request->message.kwargs.size);
    struct traceparent trace = traceparent_read(request->message.trace);
    if (trace.text.size > 0) {
        call->sampled = trace.sampled;
        memcpy(call->trace_id, trace.id.data, TRACE_ID_SIZE);
    }
}

/* Call it once the origin has set the deadline. Callers that allow at least `usual_ns` share their circuit breakers. */
static inline void
call_note_callers_time(struct call *call, uint64_t usual_ns)
{
    uint64_t time_ns = instant_between(call->started_at, call->deadline);
    call->in.time_class = breakers_time_class(time_ns < usual_ns ? time_ns : usual_ns);
}

/* The circuit breaker that applies to this call for a route of a session. */
static inline struct breaker_key
call_link_breaker(const struct call *call, uint32_t session, uint64_t route_id)
{
    uint16_t caller =
        call->origin == CALL_FROM_LINK ? (uint16_t)(session_id_link(call->in.session) + 1) : 0;
    return (struct breaker_key){
        .route_id = route_id,
        .link = session,
        .group = { .link = caller, .time_class = call->in.time_class },
    };
}

/* The same for a node, by its catalog_node.number. The key's link is the caller's. */
static inline struct breaker_key
call_node_breaker(const struct call *call, uint32_t node)
{
    return (struct breaker_key){
        .route_id = call->in.route_id,
        .link = session_id_link(call->in.session),
        .node = node,
        .group.time_class = call->in.time_class,
    };
}

#endif
