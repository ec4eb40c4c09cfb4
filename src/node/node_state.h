/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_state.h - what the parts of the node's engine share. Private to src/node.
 */
#ifndef NODE_NODE_STATE_H
#define NODE_NODE_STATE_H

#include "base/arena.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/text_index.h"
#include "base/tickets.h"
#include "node/commands/commands.h"
#include "node/node.h"

/* Requests under way; what is above is refused with a name. */
#define NODE_REQUESTS_PER_CLIENT_MAX 4096u
#define NODE_REQUESTS_MAX            65536u

/* Subscriptions of clients: each is an item in the catalog of every node. */
#define NODE_SUBSCRIPTIONS_PER_CLIENT_MAX 256u
#define NODE_SUBSCRIPTIONS_MAX            16384u

/* How long goodbyes may take after the last request. */
#define NODE_LEAVE_NS (UINT64_C(1) * SEC_NS)

enum node_life {
    NODE_SERVING = 0,
    NODE_DRAINING, /* EVENT_STOP came: nothing new, what is open may end */
    NODE_LEAVING,  /* goodbyes are out */
    NODE_FINISHED, /* ACTION_FINISHED is out */
};

enum work_kind {
    WORK_COMMAND = 0, /* of a client's request */
    WORK_SERVED,      /* of another node's call */
    WORK_SPECS,       /* a question of describe.h */
};

/* Something handed out - to a worker, or to another node - whose end comes by its ticket. */
struct work {
    struct ticket ticket; /* number 0: not under way */
    enum work_kind kind;
    bool remote;    /* the member has it */
    bool executing; /* `worker` has it */
    uint32_t worker;
    struct admission_pass pass; /* while it is executing */
};

/* What stands behind a name that we offer: the context of its offer. */
struct service {
    const struct command_entry *command;  /* a built-in command, or NULL */
    const struct node_function *function; /* a function of a worker, or NULL */
    struct text_entry by_name;            /* while another configuration comes */
    bool awaits_id;                       /* it is not offered, since another name has its id */
    bool stays;                           /* while another configuration comes */
};

struct node {
    struct node_config config;
    struct mem mem;
    struct hash_key hash_key;
    struct prng prng;
    struct log *log;
    struct member *member;

    struct arena arena; /* of one step */
    struct actions actions;
    struct now now; /* of this step */
    struct json_tape tape;
    struct buf out; /* composing; what is sent is copied to the arena */

    struct namespaces namespaces; /* who may see what */

    struct service **services; /* of the configuration; commands first */
    uint32_t service_count;
    bool has_awaiting_services;
    bool may_have_free_id;      /* the catalog has lost an entry since they were last tried */
    struct list told_functions; /* that workers registered */
    uint32_t told_function_count;
    struct text_index told_by_name;
    struct text_index told_by_id;
    struct map told_specs; /* that workers described, by worker and name */
    struct list told_spec_list;
    bool has_new_specs;
    bool is_worker_recycling[NODE_WORKERS_MAX];
    struct instant worker_down_until[NODE_WORKERS_MAX]; /* .ns 0: it is up */
    struct instant worker_up_at;                        /* the earliest of them */

    struct map clients; /* connections with something open, by conn */
    struct topics topics;
    struct discovery discovery;

    struct tickets work;
    uint64_t next_ticket;
    struct heap request_deadlines;
    struct heap doubts; /* of commands that other nodes run */
    struct heap served_deadlines;
    struct list held;     /* commands that wait for a connection, in the order of held_until */
    bool look_again;      /* for them: who can be called may have changed */
    struct list requests; /* open */
    struct list ended;    /* requests whose memory the actions of this step may point to */
    struct list served;   /* open */
    struct list fetches;  /* of describe.h */

    bool reconfigured; /* the next step is due at once */
    enum node_life life;
    struct instant life_until;  /* of DRAINING and LEAVING */
    struct instant serve_until; /* of DRAINING: the end of leave_time */
    struct node_stats stats;
};

/* The content of node->out, copied. .data NULL: it did not fit, or there is no memory. */
struct span node_composed(struct node *node);

struct message_scratch node_scratch(struct node *node);

/* What a built-in command needs to run in this step. */
struct command_call node_command_call(struct node *node, struct span args, struct span kwargs);

/* Run a built-in command now, asked from this cluster; empty: from ours. */
struct command_result node_run_command(struct node *node, const struct command_entry *command,
    struct span args, struct span kwargs, struct span asked_from);

/* work.c */

/* Give `work` a ticket. */
void work_begin(struct node *node, struct work *work, enum work_kind kind);

/* It ended, or nobody waits for it any more: a call under way is cancelled. No effect on ticket 0. */
void work_end(struct node *node, struct work *work);

/* NULL: it was given up. */
struct work *work_find(const struct node *node, uint64_t ticket);

struct work_call {
    struct function_arguments arguments;
    struct span traceparent;
    struct span tracestate;
    struct span federation;
    struct instant deadline;
};

/* Its worker has answered. */
void work_executed(struct node *node, struct work *work, bool succeeded);

/* Whether the function's queue would let a call finish by its deadline. */
bool work_is_admitted(
    struct node *node, const struct node_function *function, struct instant deadline);

/* Ask the host to run a function. false: no memory for the action. */
MUST_CHECK bool work_execute(struct node *node, struct work *work,
    const struct node_function *function, const struct work_call *call);

#endif
