/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_verdict.h - whether a bridge's cluster can use it (docs/internals/failover.md#deferral). Readiness, the election of carriers, the routes that
 * partners get, and findings all follow this verdict.
 *
 * Each round checks all members (member_check.h). Bridges report their *coverage* to each other in STATUS: how many members
 * answer, and how many have passed. A bridge whose sibling covers more *defers* to it, and stays only as a last resort.
 */
#ifndef CORE_MEMBER_CLUSTER_VERDICT_H
#define CORE_MEMBER_CLUSTER_VERDICT_H

#include "base/instant.h"

struct member;

enum cluster_verdict {
    CLUSTER_USABLE = 0, /* by at least one member; or the cluster consists of bridges */
    CLUSTER_DEFERRED,   /* a sibling can use more members */
    CLUSTER_ISOLATED, /* no member answers, and a sibling that could use some has fallen silent too */
    CLUSTER_ONE_WAY, /* members answer, but none can call our offers */
    CLUSTER_SILENT,  /* members are connected, but none answers */
    CLUSTER_LOST,    /* no server or node is connected */
};

/* Only cluster_verdict.c writes it. */
struct cluster_rounds {
    struct instant due;
    uint64_t count;
    uint32_t coverage;        /* as siblings know it */
    uint32_t answering_count; /* of members */
    uint32_t slow_count;      /* of those, the ones that have just answered late */
    uint32_t rounds_behind;   /* in a row, in which a sibling covered more */
    struct instant usable_at; /* the last round with a usable member, or without any */
    uint32_t silent_count;    /* of members */
    uint32_t lost_count;      /* of members and siblings without a connection, and not yet dead */
    bool is_covered;          /* that sibling is present */
    bool is_unusable;
    bool had_member;
    bool has_subscription;
};

enum cluster_verdict cluster_verdict(const struct member *member);

/* As member_ready(), but a cluster that consists of bridges, as at a hub, outlasts the loss of all siblings. */
bool cluster_verdict_is_joined(const struct member *member);

/* Why the bridge is not ready; NULL for CLUSTER_USABLE. */
const char *cluster_verdict_reason(enum cluster_verdict verdict);

/* The counts of the last round. */
const struct cluster_rounds *cluster_verdict_rounds(const struct member *member);

/* The bridge calls this by cluster_verdict_deadline(). `has_subscription`: it needs the members' publications. */
void cluster_verdict_round(struct member *member, bool has_subscription);
struct instant cluster_verdict_deadline(const struct member *member);

#endif
