/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_state.h - what the files of the engine share. Private to src/bridge.
 *
 * They call each other in one direction, from the top of this list down; results go back up:
 *
 *   bridge.c         birth, the order of a step                   bridge_stats.c  what operators see
 *   reconfigure.c    other settings; links that come and go       stopping.c      the order of leaving
 *   reload.c         other policies for all links at once       
 *   ports/           the cluster and the links: advertisements in and out, link commands
 *   calls/           calls of every origin; they ask ports/siblings.c for other bridges of our cluster
 *   topics/          publications                                 services/       service records
 *   unclaimed.c      an engine of its own: calls that waited for a restart in vain
 *   bridge_events.c  the last events            bridge_state.c  ports and composing
 */
#ifndef BRIDGE_BRIDGE_STATE_H
#define BRIDGE_BRIDGE_STATE_H

#include "bridge/bridge.h"
#include "bridge/calls/call_table.h"
#include "bridge/calls/retry_budget.h"

/* What the operator wants of a link. */
enum link_wish {
    LINK_WISH_ON = 0,
    LINK_WISH_DRAIN,   /* to go when its calls have ended */
    LINK_WISH_DRAINED, /* it went so */
    LINK_WISH_OFF,
    LINK_WISH_GONE, /* the configuration has it no more; its index is free, or will be */
};

/* What the next step does with a link (reconfigure.c). */
enum link_change {
    LINK_STAYS = 0,
    LINK_COMES,
    LINK_GOES,
};

/* Verbs that wait for a step; more are refused. */
#define LINK_VERBS_WAITING_MAX 8u

/* Of REPORT: what we have told, and what the far side has. */
struct link_reporting {
    bool told;
    uint64_t told_version; /* rib_report_version() */
    struct instant next_at;
    bool has_heard;
    struct link_report heard;
    struct arena heard_arena;
    struct instant heard_at;
};

struct link_port {
    struct link_session session;
    struct call_limits limits;      /* of its policy's rules */
    struct token_bucket updates;    /* of import.limits.updates; made for this policy: */
    uint32_t updates_of;            /* rib_policy_number(); 0: none yet */
    struct bridge_link_stats stats; /* counters; the rest is filled in when asked */
    bool congested;
    bool end_of_sync_due;   /* everything is being announced */
    bool end_of_sync_waits; /* until our cluster is known */
    uint64_t again_wanted;  /* the number of a REFRESH to be answered when it is time; 0: none */
    struct instant again_at;
    uint64_t end_of_sync_refresh; /* the number of the REFRESH that it answers; 0: of none */
    struct instant stale_until;   /* what is stale goes then; INSTANT_NEVER: nothing is */
    struct instant
        diverged_since; /* our table is not the one that the far side means; INSTANT_NEVER: it is */
    bool refreshing;    /* we have asked for everything, and its END_OF_SYNC did not come yet */
    bool refresh_due;   /* as soon as the session allows it */
    uint64_t refresh_number;
    uint64_t
        refresh_pause_ns; /* between refreshes that nobody asked for; 0: the next one may be at once */
    struct instant refresh_at;
    bool interrupted; /* its connection broke, and the session has neither ended nor gone on */
    bool carries;     /* bridge_port_carries() at the last link_port_watch() */
    bool works;       /* and it was not silent */
    bool was_silent;  /* when a call was dispatched, which may be held for that reason */
    struct instant unreachable_at;  /* see LINK_PORT_OUTAGE_NS; INSTANT_NEVER: no timer */
    struct instant review_calls_at; /* since routes were announced as unreachable; likewise */
    struct instant
        group_paid_until; /* of the first link of a group: the clock of their common bandwidth */
    struct damping damping;
    bool over_limit
        [POLICY_LIMIT_KIND_COUNT];   /* more came than import.limits allows, and it was said */
    struct probe probes[PROBES_MAX]; /* one each of the configuration */
    uint32_t probes_of;              /* counts lists of probes; call_inbound.probe has it too */
    bool was_up;                     /* when probes were looked at last */
    enum bridge_event_link told;     /* by the last event */
    bool clock_told;                 /* likewise: that the far clock is wrong */
    bool held;                       /* the session was ended because of that */
    struct instant held_until;
    struct link_reporting reporting;
    struct link_topics topics;
    struct link_services services;
    struct retry_budget retry_budget;  /* of calls that fail on this link */
    struct instant failure_told_until; /* bridge_events.calls_until at its last failed call */
    enum link_wish wish;
    enum link_change change;
    struct instant drain_by; /* DRAIN: calls that have not ended by then are left */
    enum link_verb verbs[LINK_VERBS_WAITING_MAX];
    uint32_t verb_count;
    struct heap_node due; /* of looking.due */
    bool touched;         /* in looking.touched */
};

/*
 * Which links a step has to look at. Calls concern the links that they go over, ticks those that have something to do by
 * now, and both no other: with a thousand links, of which ten are busy, a call costs what it costs with ten. Everything
 * else looks at all links.
 */
struct looking {
    bool at_all;          /* whatever the event is; stays until a step has done so */
    bool is_call;         /* this step has handled a call or a publication */
    bool is_news;         /* this step has heard more of a link than calls */
    uint64_t rib_changes; /* rib_changes() at the end of the last step */
    struct heap due;      /* link_port.due: when links have something to do; may be too early */
    bool unordered;       /* there was no memory for that, and all links are asked */
    uint32_t *touched;    /* link_port.touched; room for config.link_room */
    uint32_t touched_count;
};

/* A power of two: connections are numbered by their slots. */
#define BRIDGE_GUESSES 4096u

/* A node that is asked what its functions take. */
struct specs_ask {
    uint64_t ticket;     /* 0: none */
    struct span node_id; /* owned */
};

/* Of specs.h. */
struct bridge_specs {
    struct catalog_walk walk;
    struct specs_ask asks[8];
    uint64_t asked;         /* so far */
    bool wanted;            /* some function may have a spec that is not known here */
    struct instant next_at; /* no walk begins sooner */
};

/* Of siblings.h. */
struct bridge_siblings {
    uint64_t offers; /* entries of other bridges in the catalog */
    struct map lost; /* names that an outage has taken recently */
    struct list lost_in_order;
};

/* The state of the queue of held calls; see calls/hold.h. */
struct hold {
    bool woken;
    bool has_tables;      /* the wait for links after the start is over */
    struct list cursor;   /* in call_table.held, while a pass is under way */
    uint64_t rib_changes; /* rib_changes() when the last pass began, at: */
    struct instant passed_at;
};

enum stop_phase {
    STOP_NONE = 0,
    STOP_WITHDRAWING, /* offers that a sibling has are withdrawn; all calls are still served */
    STOP_CONFIRMING,  /* the cluster is asked to send no more calls */
    STOP_DRAINING,    /* so are the links; open calls finish. `stopping` is set from here on */
    STOP_LEAVING,     /* connections close. `left` is set from here on */
    STOP_FINISHED,
};

struct bridge_stop {
    enum stop_phase phase;
    bool at_once;      /* nothing takes over: new calls are refused from the start */
    bool told_cluster; /* of a stop `at_once` */
    uint64_t grace_ns; /* of the announced restart; 0: none */
    struct instant phase_ends;
    struct instant calls_end; /* open calls are given up then */
};

struct bridge {
    struct bridge_config config;
    struct mem mem;
    struct arena arena; /* of one step */
    struct actions actions;
    struct prng prng;
    struct log *log;
    struct hash_key hash_key;
    struct member *member;
    struct rib *rib;
    struct policy **policies; /* these four have room for config.link_room links */
    struct span *link_federations;
    struct bridge_link_config *links; /* config.links */
    struct link_port *ports;
    struct call_table calls;
    struct hold hold;
    struct bridge_siblings siblings;
    struct repeats repeats;
    struct call_observer observer;
    struct fifo traces;           /* of struct call_trace */
    uint64_t turn;                /* of calls over links that are as good as each other */
    struct instant turn_taken_at; /* by the last call */
    uint32_t calls_in_turn;       /* of a burst that shares one turn */
    struct reload reload;
    struct bridge_events events;
    struct json_tape tape;
    struct buf out; /* composing */
    uint64_t links_refused;
    struct now now; /* of this step */
    struct looking looking;
    uint16_t link_of_conn[BRIDGE_GUESSES]; /* a guess, by the id of a connection */
    struct bridge_specs specs;
    struct bridge_topics topics;
    struct bridge_services services;
    struct instant started_at;
    struct instant learnt_at; /* a node came, or told of a function that was not known */
    bool reconfigured;        /* the next step is due at once */
    bool names_freed;         /* offers that conflicted may have room now */
    bool stopping;
    bool left;
    struct bridge_stop stop;
    struct breakers *breakers; /* the member's */
};

/* After its configuration has changed: pace the link together with its group, if it has one. */
void bridge_port_join_group(struct bridge *bridge, uint32_t link);

/* One of its timers may have run out. */
static inline bool
bridge_port_is_due(const struct link_port *port, struct instant now)
{
    return (uint64_t)port->due.at <= now.ns;
}

/* The link has a session that takes new calls without an outage in its way. */
static inline bool
bridge_port_carries(const struct link_port *port)
{
    return port->session.state == LINK_UP || port->session.state == LINK_SYNCING ||
           (link_session_is_moving(&port->session) && !port->session.far_drains);
}

/* The link has a session, perhaps without a connection. */
static inline bool
bridge_port_has_session(const struct link_port *port)
{
    return link_session_is_greeted(&port->session) || link_session_is_suspended(&port->session);
}

/* A link that its operator disabled, or that a limit holds, refuses calls on purpose. */
static inline bool
bridge_port_is_blocked(const struct link_port *port)
{
    return port->held || port->wish == LINK_WISH_OFF || port->wish == LINK_WISH_GONE;
}

/* The policy of some link changes. */
static inline void
bridge_note_policy(struct bridge *bridge)
{
    bridge->specs.wanted = true;
    bridge->topics.policies_changed = true;
    services_review(&bridge->services);
}

/* The first link of its group, or the link itself. */
static inline uint32_t
bridge_group_leader(const struct bridge *bridge, uint32_t link)
{
    return bridge->links[link].group == 0 ? link : bridge->links[link].group - 1;
}

/* call_limits_admit() for a call on this link. The links of a group share the limits of the first. */
enum call_limit_result bridge_admit(struct bridge *bridge, uint32_t link, struct call_rule rule,
    size_t size, struct call_limit **limit);

/* The state that bridge_admit() has for this rule; NULL: the rule has no limits. */
struct call_limit *bridge_find_limit(
    struct bridge *bridge, uint32_t link, enum policy_direction direction, struct span rule_id);

/* The time that a call may take: the default, or its rule's timeout if that is longer. `limit` may be NULL. */
uint64_t bridge_call_time(const struct bridge *bridge, const struct call_limit *limit);

/* A call went over the link, or its reply. */
void bridge_touch(struct bridge *bridge, uint32_t link);

/* bridge_touch(), after sending: a step that only passes a message on does not review the link's timers. */
void bridge_note_sent(struct bridge *bridge, uint32_t link);

/* Send the INTEREST or SERVICES in bridge->out. false: the link has no room for it now. */
MUST_CHECK bool bridge_send_table(struct bridge *bridge, uint32_t link);

/* The constraint "==X.Y.Z", in bridge->out; empty when memory ran out. */
struct span bridge_exact_version(struct bridge *bridge, struct version version);

/* The content of bridge->out, copied to the step's arena; empty when memory ran out. */
struct span bridge_composed(struct bridge *bridge);
/* Send that, unless it was lost. */
void bridge_send_composed(struct bridge *bridge, struct conn_id conn);

/* An error of this bridge. */
struct call_error bridge_call_error(
    const struct bridge *bridge, enum call_code code, const char *text);
/* A node has refused a call because of its function's queue. */
struct call_error bridge_overload_error(const struct bridge *bridge);

/* What a rule does not allow a call. `amount` as call_limit_explain() has it. The text lives as long as the step. */
struct call_error bridge_limit_error(struct bridge *bridge, const struct call_limit *limit,
    enum call_limit_result result, uint64_t amount);

/* The rule's timeout is over. Counts it. */
struct call_error bridge_timeout_error(
    struct bridge *bridge, struct call_limit *limit, uint64_t rule_timeout_ns);

#endif
