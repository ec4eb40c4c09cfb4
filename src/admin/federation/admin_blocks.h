/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_blocks.h - partners that are blocked on all bridges of the federation.
 *
 * Decisions come from an operator's request, from a sibling, or from state_dir. The engine asks the set for each link. A bridge that
 * starts keeps its link transport paused until its siblings have answered, for ADMIN_BLOCKS_WAIT_NS at most.
 */
#ifndef ADMIN_FEDERATION_ADMIN_BLOCKS_H
#define ADMIN_FEDERATION_ADMIN_BLOCKS_H

#include "admin/admin.h"

/* Less than a partner's default dial_timeout, so that its dial waits in the listen queue and then succeeds. */
#define ADMIN_BLOCKS_WAIT_NS (3 * SEC_NS)

struct admin_bridge;

struct admin_blocks {
    json_t *set;               /* block_set.h */
    bool is_waiting;           /* the link transport is paused */
    bool is_unconfirmed;       /* the wait ran out, and a sibling has still not answered */
    struct instant wait_until; /* .ns 0: before the first step */
    uint64_t checked_round; /* admin_siblings.rounds_ended when `is_unconfirmed` was last checked */
    /* Records and stores a change that a sibling has brought. Takes `record`. May be NULL. */
    void (*audit)(struct admin_bridge *admin, json_t *record);
};

/* After the engine is made, and before its first step. It begins the unshares too, which the same wait covers. false: no memory. */
MUST_CHECK bool admin_blocks_begin(struct admin_bridge *admin, const char *config_file);
void admin_blocks_end(struct admin_blocks *blocks);

/* After each step, while `is_waiting` or `is_unconfirmed`. */
void admin_blocks_poll_start(struct admin_bridge *admin, struct instant now);

/* The names of the siblings that have not answered since the start wait ran out, as one string; null if there are none. */
json_t *admin_blocks_describe_unconfirmed(const struct admin_bridge *admin);

/* Merge a set from the sibling `via`, or from state_dir if that is NULL. false: no memory for some of it. */
bool admin_blocks_merge(struct admin_bridge *admin, json_t *other, const char *via);
/* sibling_channel.on_blocks */
void admin_blocks_on_sibling(void *self, json_t *other, const char *via);

/* [{federation, bridge, author}] of the blocked partners. */
json_t *admin_blocks_describe(const struct admin_blocks *blocks);

/* POST /v1/partners/FEDERATION/disable and /enable; `self` is a struct admin_bridge. */
void admin_blocks_change(void *self, const struct admin_call *call);

#endif
