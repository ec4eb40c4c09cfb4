/* SPDX-License-Identifier: Apache-2.0 */
/* summary.h - one function name and how many endpoints serve it: what other clusters learn instead of a catalog. */
#ifndef NODE_SUMMARY_H
#define NODE_SUMMARY_H

#include "core/json/json_write.h"
#include "core/member/member.h"
#include "node/discovery/namespaces.h"

#define SUMMARY_TOPIC "mpreg.discovery.summary"

struct summary {
    struct span service_id; /* the function's name */
    uint64_t endpoint_count;
    uint64_t usable_count;  /* of them: member_is_usable() */
    struct span cluster_id; /* that made the summary */
    struct span json;       /* as another node wrote it; empty: it is of our catalog */
};

/* The name up to its last dot; a name without dots is its own namespace. */
struct span summary_namespace(struct span name);

/* Whether `name` is in one of these namespaces. An empty list has all. */
bool summary_is_selected(const struct text_list *namespaces, struct span name);

/* An order_compare: by namespace, name and cluster. */
int summary_compare(const void *a, const void *b);

/* Iterate over the names of the catalog: *cursor starts as 0; false at the end. */
bool summary_next(
    struct member *member, size_t *cursor, struct instant now, struct summary *summary);

/* What all summaries of one message have in common. */
struct summary_context {
    const struct namespaces *namespaces;
    struct span region; /* or empty */
    struct span scope;  /* or empty */
    struct wall now;
    uint64_t ttl_ns;
};

void summary_write(struct json_writer *writer, const struct summary *summary,
    const struct summary_context *context);

#endif
