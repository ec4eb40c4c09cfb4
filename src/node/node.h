/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node.h - the ordinary node's engine: a member of its cluster that serves clients.
 *
 * Pure: one event in, actions out (core/io.h). It answers role rpc by the rules of cluster-protocol.md 5
 * (dependency levels, substitution, the built-in commands), runs its own functions through
 * ACTION_EXECUTE, calls functions of other nodes through the member, and is called by them. Calls
 * never wait for each other: many may be open on one connection, each with its own deadline.
 */
#ifndef NODE_NODE_H
#define NODE_NODE_H

#include "base/latency_bucket.h"
#include "base/log.h"
#include "core/io.h"
#include "core/member/member.h"
#include "core/wire/function_spec.h"
#include "node/discovery/discovery.h"
#include "node/discovery/namespaces.h"
#include "node/forward.h"
#include "node/topics/topics.h"

/* The reference's fixed limit for a whole request (cluster-protocol.md 5.1). */
#define NODE_REQUEST_TIMEOUT_NS (UINT64_C(30) * SEC_NS)

/*
 * A node of which nothing was heard for so long - more than two STATUS of it (MEMBER_STATUS_NS) - may be frozen or cut off: a
 * call that may be made twice goes to another one.
 */
#define NODE_SILENCE_NS (UINT64_C(12) * SEC_NS)

/* How long a call waits for a connection to a node that serves it: as long as a dial may take. */
#define NODE_CONNECT_NS MEMBER_DIAL_TIMEOUT_NS

/* How long calls under way may still take after EVENT_STOP. */
#define NODE_DRAIN_NS (UINT64_C(5) * SEC_NS)

/* Indexes of workers are below this. */
#define NODE_WORKERS_MAX 128u

/* A worker that was started again counts as up once it has run this long, or has answered a call. */
#define NODE_WORKER_PROBATION_NS SEC_NS

/* A function that a worker of the host executes. */
struct node_function {
    struct function_identity identity;
    struct text_list resources;
    struct text_list tags;
    struct span scope;                /* empty: zone */
    const struct function_spec *spec; /* what calls are held to; NULL: its worker may tell */
    uint32_t worker;                  /* index handed back in ACTION_EXECUTE */
};

/* The engine's settings that a reload changes. The keys of node.yaml fill it, and node_reconfigure() copies it whole. */
struct node_live_config {
    uint64_t leave_time_ns; /* after EVENT_STOP, serve this long if a reference server is a peer */
    uint64_t memory_max;    /* bytes that the engine may use */
};

/* All texts live as long as the node. */
struct node_config {
    struct member_config member;
    struct discovery_config discovery;
    const struct node_function *functions;
    uint32_t function_count;
    /* For node_reconfigure(), by index, or NULL: workers whose functions wait for successors. */
    const bool *replaced_workers;
    uint64_t request_timeout_ns; /* NODE_REQUEST_TIMEOUT_NS but in tests */
    struct node_live_config live;
};

struct node;

/* NULL: no memory. `seed` starts the engine's chance, hash_key its tables. */
MUST_CHECK struct node *node_create(
    const struct node_config *config, struct hash_key hash_key, uint64_t seed, struct log *log);
void node_free(struct node *node);

/*
 * Between two steps: other functions, seeds, leave_time_ns and memory_max; the rest of `config` is not looked at. Functions that are
 * gone are withdrawn, and their calls end as they would. From then on nothing of the functions and seeds before is looked
 * at. false: no memory, and nothing has changed.
 */
MUST_CHECK bool node_reconfigure(struct node *node, const struct node_config *config);

/* Between two steps: the lines that a new worker has written about its functions so far. */
void node_adopt_worker(struct node *node, uint32_t worker, struct span lines);

/* The versions that a replaced worker still offers. */
enum node_overlap {
    NODE_OVERLAP_NONE = 0,
    NODE_OVERLAP_RAISED,  /* only versions below the new ones */
    NODE_OVERLAP_LOWERED, /* a version above the new one, which callers prefer */
};

/*
 * Between two steps, after the successors were adopted: withdraw a replaced worker's functions,
 * except those that now have another version.
 */
enum node_overlap node_supersede_worker(struct node *node, uint32_t worker);

/* Between two steps: a worker that no function has any more gets no calls, and what it registered is withdrawn. */
void node_retire_worker(struct node *node, uint32_t worker);

/* The actions live until the next step. */
const struct actions *node_step(struct node *node, const struct event *event, struct now now);
struct instant node_deadline(const struct node *node, struct now now);

/* Upper bounds of the buckets of request_buckets, in microseconds; one more bucket is open. */
#define NODE_REQUEST_BUCKETS                                                                       \
    {                                                                                              \
        500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000,      \
            5000000, 10000000                                                                      \
    }
#define NODE_REQUEST_BUCKET_COUNT 14u

/* What operators see. Borrowed until the next step. */
struct node_stats {
    struct member_stats member;
    struct topics_stats topics;
    struct discovery_stats discovery;
    uint64_t requests;        /* of clients */
    uint64_t requests_failed; /* answered with an error, or a remote command has failed */
    uint64_t requests_open;   /* now */
    /* Of those that called functions and have ended: how long they took. */
    uint64_t request_buckets[NODE_REQUEST_BUCKET_COUNT + 1];
    uint64_t request_times[LATENCY_BUCKET_COUNT]; /* the same by latency_bucket() */
    uint64_t request_sum_ns;
    uint64_t calls_local;    /* functions executed here */
    uint64_t calls_remote;   /* sent to other nodes */
    uint64_t calls_repeated; /* of them and of the local ones: again, since the first node failed */
    uint64_t calls_held;     /* that waited for a connection before they could be sent, or failed */
    uint64_t calls_served;   /* of other nodes */
    uint64_t forwards[FORWARD_RESULT_COUNT]; /* calls of other nodes that are not served here */
    uint64_t functions_local;                /* offered now, built-in commands included */
    uint64_t functions_known;                /* in the catalog, ours included */
    uint64_t nodes_known;
    size_t memory_used;
    size_t memory_peak;
};
struct node_stats node_stats(const struct node *node);

/* Bytes; as in node_stats(), for those who ask all the time. */
size_t node_memory_used(const struct node *node);
struct member *node_member(struct node *node);
const struct namespaces *node_namespaces(const struct node *node);
bool node_ready(const struct node *node);

#endif
