/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker_said.h - what workers say by themselves (docs/node/exec-workers.md): what their functions take, and functions that
 * come and go while the node runs. Private to src/node.
 *
 *     {"describe":[{"name":"math.add","spec":{...}}]}
 *     {"register":[{"name":"math.cube","version":"1.0.0","tags":["public"],"spec":{...}}]}
 *     {"withdraw":[{"name":"math.cube"}]}
 *
 * What cannot be done is logged item by item, as function.not_offered or function.spec_ignored; the others count.
 */
#ifndef NODE_WORKER_SAID_H
#define NODE_WORKER_SAID_H

#include "node/node_state.h"

/* What a worker said a function takes. The file's own word wins. */
struct told_spec {
    struct list link; /* in node->told_spec_list */
    uint32_t worker;
    struct span name; /* owned */
    struct function_spec *spec;
    size_t spec_size;
    bool is_former; /* the process that described it has ended */
    bool is_new;    /* the configured functions of that name are not offered with it yet */
};

struct spec_key {
    uint32_t worker;
    struct span name;
};

static inline uint64_t
hash_spec(const struct node *node, const struct spec_key *key)
{
    return hash_fold(&node->hash_key, key->worker, key->name);
}

/* Whether its worker is up again, and has not described it anew. */
static inline bool
told_spec_has_ended(const struct node *node, const struct told_spec *told)
{
    return told->is_former && node->worker_down_until[told->worker].ns == 0 &&
           !node->is_worker_recycling[told->worker];
}

/* A function that a worker has registered. */
struct told_function {
    struct list link; /* in node->told_functions */
    struct text_entry by_name;
    struct text_entry by_id;
    struct service service;
    struct node_function function; /* its texts are behind this struct, but for the spec's */
    struct function_spec *spec;    /* or NULL */
    size_t spec_size;
    size_t size;      /* of this block */
    bool is_released; /* its process is replaced, so another may take it over */
};

/* Lines, each a JSON object. */
void worker_said(struct node *node, uint32_t worker, struct span lines);

/* Its only process was recycled. What that has told stays, so that no call fails while the next one starts. */
void worker_said_recycle(struct node *node, uint32_t worker);

/* The next process has answered a call: what it has not told again ends. */
void worker_said_end_recycling(struct node *node, uint32_t worker);

/* Its process ended, or it gets no call any more: what it registered is withdrawn. `for_ever`: so is what it described. */
void worker_said_end(struct node *node, uint32_t worker, bool for_ever);

/*
 * Drop the specs that a worker, now up again, has not described anew: its new code may lack them. They stay until then, so that a
 * restart with the same code changes no advertisement.
 */
void worker_said_drop_former_specs(struct node *node);

/* The configuration has this function from now on: a worker's registration of the same goes. */
void worker_said_make_room(struct node *node, const struct node_function *function);

/* Of functions that are registered: what route.h looks for once nothing is offered any more. NULL: no more. */
const struct service *worker_said_next(const struct node *node, const struct service *service);

void worker_said_init(struct node *node);
void worker_said_free(struct node *node);

/* Keep a configured function on offer as a released one. false: it was not kept. */
MUST_CHECK bool worker_said_keep(struct node *node, const struct node_function *function);

#endif
