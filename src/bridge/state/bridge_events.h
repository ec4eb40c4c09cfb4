/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_events.h - what happened to links, calls, policies and clocks, for whoever is called when something does not work.
 *
 * What became of functions is in rib.h; both are numbered together. Each kind keeps its last BRIDGE_EVENTS_MAX, so that many
 * failed calls do not push out the link that went down.
 */
#ifndef BRIDGE_STATE_BRIDGE_EVENTS_H
#define BRIDGE_STATE_BRIDGE_EVENTS_H

#include "base/fifo.h"
#include "base/instant.h"
#include "bridge/rib/rib.h"
#include "bridge/state/cache_use.h"
#include "bridge/state/call_error.h"
#include "core/session_id.h"
#include "policy/policy.h"

#define BRIDGE_EVENTS_MAX 1000u

/* Failed calls in a second that get an event each, besides the first of each link. The rest are only counted. */
#define BRIDGE_CALL_EVENTS_A_SECOND 10u

enum bridge_event_kind {
    BRIDGE_EVENT_LINK = 0, /* it is up, suspended or down */
    BRIDGE_EVENT_CALL, /* one did not reach its function, or its answer did not come; or more of them */
    BRIDGE_EVENT_RELOAD, /* a change of policies has ended */
    BRIDGE_EVENT_CLOCK,  /* a far clock and ours differ, or ours was set */
};
#define BRIDGE_EVENT_KIND_COUNT (BRIDGE_EVENT_CLOCK + 1)

/* Who wanted a link to go. */
enum bridge_event_will {
    BRIDGE_WILL_NOBODY = 0, /* it broke */
    BRIDGE_WILL_HERE,       /* this bridge, its operator or its policy */
    BRIDGE_WILL_FAR,        /* the far bridge */
};

/* Lives, with its texts, until the next step. */
struct bridge_event {
    uint64_t number; /* of all kinds together, those of functions too */
    struct wall at;
    enum bridge_event_kind kind;
    uint32_t session; /* or SESSION_NONE */
    const char
        *reason; /* a literal: "down", "rate_limited", "applied", "offset"; of more calls "more" */
    struct span text; /* the same for people; may be empty */
    enum bridge_event_will will;
    /* Of a call: */
    enum policy_direction direction; /* EXPORT: of the far side, into our cluster */
    struct span function;            /* as our cluster calls it; empty: it is not known */
    struct span rule;                /* that refused it; or empty */
    struct span hop;                 /* the bridge that refused it */
    enum call_code code;
    uint64_t took_ns;
    uint64_t more; /* failed calls that are not told one by one */
};

/* What a link was when it was looked at last. */
enum bridge_event_link {
    BRIDGE_EVENT_LINK_NEW = 0,
    BRIDGE_EVENT_LINK_UP,
    BRIDGE_EVENT_LINK_SUSPENDED,
    BRIDGE_EVENT_LINK_DOWN,
};

/* A session's state as last reported in events. */
struct session_events {
    enum bridge_event_link state;
    bool clock_differs;
};

struct bridge_events {
    struct fifo kept[BRIDGE_EVENT_KIND_COUNT];
    struct instant calls_until; /* the second of failed calls that is being counted */
    uint64_t calls_told;
    uint64_t calls_more;
    uint64_t link_changes; /* bridge_link_changes() */
    bool clock_is_known;
    int64_t clock_ns; /* the wall clock when the other one was zero */
};

struct bridge;
struct session;

/* From the newest to the oldest; NULL: there is none. */
const struct bridge_event *bridge_newest_event(
    const struct bridge *bridge, enum bridge_event_kind kind);
const struct bridge_event *bridge_older_event(const struct bridge_event *event);
/* As rib_first_event_after_drop(). SESSION_NONE: of the events without a link. */
const struct bridge_event *bridge_first_event_after_drop(
    const struct bridge *bridge, enum bridge_event_kind kind, uint32_t session);

/* The host has ended a change of policies: `outcome` is a literal. Between two steps, or in one. */
void bridge_note_reload(
    struct bridge *bridge, const char *outcome, struct span author, struct wall now);

/* Keep an event of an earlier process, with its time. Before the first step. */
struct rib_event;
void bridge_restore_event(struct bridge *bridge, const struct bridge_event *event);
void bridge_restore_function_event(struct bridge *bridge, const struct rib_event *event);

/* ---- For the engine ---- */

void bridge_events_init(struct bridge *bridge);
void bridge_events_destroy(struct bridge *bridge);

/* One call that has ended. */
struct call_record {
    uint32_t session;                /* or SESSION_NONE */
    enum policy_direction direction; /* POLICY_EXPORT: the far side called */
    struct span function;            /* the name in our cluster; may be empty */
    struct instant started_at;
    uint32_t result;                /* call_result_name() */
    const struct call_error *error; /* becomes an event; or NULL */
    struct span function_error;     /* the error object of a CALL_RESULT_FAILED */
    enum call_fault fault;          /* an export has only CALL_FAULT_OWN_RULE */
    struct span fault_at;           /* the federation of that party, or empty */
    uint64_t rtt_ns;                /* of the link of an import that has failed; 0: unknown */
    uint64_t route_id;
    struct rib_rule export_rule; /* of its provider; zeroed: that of the export */
    bool is_probe;
    bool
        is_transit; /* an import that a partner has called, so the call has a record as an export too */
    size_t args_size; /* with kwargs */
    size_t result_size;
    uint32_t far_us;       /* the time that the far bridge reports for it; 0: unknown */
    uint32_t partner_hits; /* link_call.hits of a call from a link */
    struct span trace_id;  /* or empty */
    struct cache_note cached;
};

/* Is told about calls inside the step, and may read the RIB. Each callback may be NULL. */
struct call_observer {
    void *owner;
    void (*ended)(void *owner, const struct call_record *call, struct now now);
    /* A call of our cluster has arrived for an import, and asks for a version or for resources. */
    void (*required)(void *owner, struct span function, struct span version_constraint,
        const struct text_list *resources, struct now now);
};
void bridge_observe_calls(struct bridge *bridge, struct call_observer observer);

/* The index of a duration in BRIDGE_CALL_BUCKETS. */
uint32_t bridge_call_bucket(uint64_t took_ns);

/* The only place that counts the end of a call. */
void bridge_record_call(struct bridge *bridge, const struct call_record *call);

/* The session has taken a connection that the partner has dialed. */
void bridge_events_note_accepted(struct bridge *bridge, const struct session *session);

/* Once a step: what links and clocks have come to, and failed calls that are not told one by one. */
void bridge_events_watch(struct bridge *bridge, struct session *session);
void bridge_events_step(struct bridge *bridge);
struct instant bridge_events_deadline(const struct bridge *bridge);

#endif
