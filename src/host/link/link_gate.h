/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_gate.h - who may begin a handshake: limits by source address first, then for all together. No I/O.
 *
 * Each source has a share, a tenth of each limit. A source within its share is let in even when others have used up the
 * limits, and what it takes is then missing for them. Beyond its share a source gets only what is idle, so many bridges
 * behind one address can use the whole. With any number of sources the total is at most twice the limits.
 * A source is an IPv4 address or an IPv6 /64.
 */
#ifndef HOST_LINK_LINK_GATE_H
#define HOST_LINK_LINK_GATE_H

#include "base/hash.h"
#include "base/token_bucket.h"
#include "host/link/link_proxy.h"

/* Sources that are remembered. One that was displaced begins with a full share. */
#define LINK_GATE_SOURCES 512u

struct link_gate_limits {
    struct rate rate;
    uint64_t burst;
    size_t open_max; /* handshakes under way */
};

struct link_gate {
    size_t open_max;
    struct hash_key key;
    struct token_bucket total;
    struct token_bucket reserve; /* for sources within their share, when `total` is empty */
    struct token_bucket full_share;
    struct link_gate_source {
        uint64_t id; /* 0: free */
        struct token_bucket share;
    } sources[LINK_GATE_SOURCES];
};

enum link_gate_result {
    LINK_GATE_OK = 0,
    LINK_GATE_LIMITED, /* the rate */
    LINK_GATE_BUSY,    /* too many under way */
};

void link_gate_init(
    struct link_gate *gate, const struct link_gate_limits *limits, struct hash_key key);

/* The id of the source that an address belongs to; never 0. */
uint64_t link_gate_source(const struct link_gate *gate, const struct link_ip *ip);

/* One more handshake, while `open` are under way, `open_of_source` of them from this source. */
MUST_CHECK enum link_gate_result link_gate_enter(struct link_gate *gate, uint64_t source,
    size_t open, size_t open_of_source, struct instant now);

#endif
