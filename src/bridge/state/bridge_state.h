/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_state.h - struct bridge, which all rooms of the engine share. Private to src/bridge.
 *
 * The bridge, each link and each session embed one struct for each higher room. This room calls none of them: it returns a
 * change (change.h).
 *
 *   link.c            what all bridges of a partner share    link_block.c    what a block covers
 *   session.h         the relation with one of them          reachability.c  whether it can carry calls
 *   probes.c          calls that test a session              penalties.c     whom its failures count against
 *   call_limits.c     the limits of rules                    call_error.c    the errors of calls
 *   bridge_events.c   the last events                        bridge_state.c  composing messages and errors
 *   work_scheduler.c  which sessions a step visits
 */
#ifndef BRIDGE_STATE_BRIDGE_STATE_H
#define BRIDGE_STATE_BRIDGE_STATE_H

#include "bridge/bridge.h"
#include "bridge/calls/call_table.h"
#include "bridge/siblings/siblings.h"
#include "bridge/state/link.h"
#include "bridge/state/link_block.h"
#include "core/member/peers/cluster_verdict.h"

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

/* The state of the queue of held calls; see calls/hold.h. */
struct hold {
    bool woken;
    bool has_tables;      /* the wait for links after the start is over */
    struct list cursor;   /* in call_table.held, while a pass is under way */
    uint64_t rib_changes; /* rib_changes() when the last pass began, at: */
    struct instant passed_at;
};

/* Spreads calls over routes that are equally good. dispatch.c advances it. */
struct round_robin {
    uint64_t counter;
    struct instant used_at; /* by the last call */
    uint32_t burst_size;    /* calls that have shared the present value */
};

/* The result of the last round of checks in the cluster. Only cluster_health.c writes it. */
struct cluster_health {
    enum cluster_verdict verdict;
    bool defers;     /* to a sibling, for topics and calls */
    bool is_cut_off; /* and no member answers, so it carries no topics at all */
    bool
        is_unreachable; /* calls of the cluster's own functions may hang; routes in transit do not need the cluster */
};

enum stop_phase {
    STOP_NONE = 0,
    STOP_MARKING,     /* siblings learn that this bridge stops; it leaves nothing to them yet */
    STOP_WITHDRAWING, /* offers that a sibling has are withdrawn; all calls are still served */
    STOP_CONFIRMING,  /* the cluster is asked to send no more calls */
    STOP_DRAINING,    /* so are the links; open calls finish. `stopping` is set from here on */
    STOP_LEAVING,     /* connections close. `left` is set from here on */
    STOP_FINISHED,
};

struct bridge_stop {
    enum stop_phase phase;
    bool at_once;          /* nothing takes over: new calls are refused from the start */
    bool told_cluster;     /* of a stop `at_once` */
    bool has_offered_late; /* an offer stood after the first withdrawals */
    bool prefers_sibling;  /* an offer stands only in case that the sibling goes */
    uint64_t grace_ns;     /* of the announced restart; 0: none */
    struct instant phase_ends;
    struct instant calls_end;     /* open calls are given up then */
    struct instant earliest_exit; /* bridge_postpone_exit() */
};

struct bridge {
    struct bridge_config config; /* without `links`: each link has its own */
    struct mem mem;
    struct arena arena; /* of one step */
    struct actions actions;
    struct prng prng;
    struct log *log;
    struct hash_key hash_key;
    struct member *member;
    struct rib *rib;
    struct link *links; /* these three have capacity for config.link_room links */
    struct span *link_names;
    struct span *link_federations;
    uint32_t session_count; /* of all links */
    struct call_table calls;
    struct hold hold;
    struct siblings siblings;
    struct repeats repeats;
    struct bridge_cache cache;
    struct call_observer observer;
    /* table_sender_flush_early(), for the calls, which stand below the sessions. */
    void (*flush_table)(struct bridge *bridge, struct session *session);
    struct fifo traces; /* of struct call_trace */
    struct round_robin round_robin;
    struct reload reload;
    struct bridge_events events;
    struct json_tape tape;
    struct buf out; /* composing */
    struct bridge_counters counters;
    struct now now; /* of this step */
    struct work_scheduler scheduler;
    uint16_t session_of_conn[BRIDGE_GUESSES]; /* a guess, by the id of a connection */
    struct bridge_specs specs;
    struct bridge_topics topics;
    struct bridge_keep keep;
    struct bridge_services services;
    struct instant started_at;
    struct instant learnt_at;            /* a node came, or told of a function that was not known */
    struct instant keeps_fallback_until; /* a fallback offer without a route is still advertised */
    bool reconfigured;                   /* the next step is due at once */
    bool has_new_blocks;                 /* of that work, the links have yet to follow the blocks */
    bool are_dials_paused;               /* bridge_note_dials_paused() */
    struct block_list block_list;
    struct overlay_source overlays; /* zeroed: there are none */
    struct blocked_names blocked;
    bool has_disabled_link; /* some link has bridge_link_config.is_disabled */
    bool names_freed;       /* offers that conflicted may have room now */
    struct cluster_health health;
    bool stopping;
    bool left;
    struct bridge_stop stop;
    struct breakers *breakers; /* the member's */
};

static inline struct link *
bridge_link(const struct bridge *bridge, uint32_t link)
{
    CHECK(link < bridge->config.link_count);
    return &bridge->links[link];
}

static inline struct session *
bridge_session(const struct bridge *bridge, uint32_t id)
{
    return bridge->links[session_id_link(id)].sessions[session_id_number(id)];
}

/* The first session of this link, or NULL behind the last link. */
static inline struct session *
bridge_first_session(const struct bridge *bridge, uint32_t link)
{
    return link < bridge->config.link_count ? bridge->links[link].sessions[0] : NULL;
}

/* Also those that are removed. */
#define BRIDGE_EACH_LINK(bridge_, link_)                                                           \
    for (struct link *link_ = (bridge_)->links;                                                    \
         (link_) < (bridge_)->links + (bridge_)->config.link_count; (link_)++)
#define BRIDGE_EACH_SESSION(bridge_, session_)                                                     \
    for (struct session *session_ = bridge_first_session(bridge_, 0); (session_) != NULL;          \
         (session_) = (session_)->next != NULL                                                     \
                          ? (session_)->next                                                       \
                          : bridge_first_session(bridge_, (session_)->link->index + 1))

/* The time that a call may take: the default, or its rule's timeout if that is longer. `limit` may be NULL. */
uint64_t bridge_call_time(const struct bridge *bridge, const struct call_limit *limit);

/* Send the INTEREST or SERVICES in bridge->out. false: the session has no room for it now. */
MUST_CHECK bool bridge_send_table(struct bridge *bridge, struct session *session);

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
