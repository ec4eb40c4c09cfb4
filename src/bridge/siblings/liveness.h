/* SPDX-License-Identifier: Apache-2.0 */
/*
 * liveness.h - whether a sibling is alive (docs/internals/failover.md#siblings). Only liveness.c
 * writes this state.
 *
 * A sibling *responds* if it is connected, has missed fewer than three STATUS messages, and does not ignore our calls.
 *
 *     new, or responding ----- it does not respond --------------------------> SUSPECT
 *     SUSPECT ---------------- 1 s after the third missed STATUS ------------> SILENT
 *     SUSPECT ---------------- 1 s, without a connection --------------------> DOWN
 *     SILENT ----------------- no message for 15 s, or no connection --------> DOWN
 *     SILENT, DOWN ----------- it responds on a connection that has stayed --> RETURNING, for 100 ms
 *     any other -------------- it responds ----------------------------------> ALIVE, or STOPPING after its stop notice
 *     any -------------------- it does not, and has announced a restart -----> RESTARTING
 *     RESTARTING ------------- its grace ends -------------------------------> DOWN
 */
#ifndef BRIDGE_SIBLINGS_LIVENESS_H
#define BRIDGE_SIBLINGS_LIVENESS_H

#include "core/member/member_contact.h"

/*
 * Siblings may take over from a bridge that has not run for this long, and from no other that is connected. Its last STATUS is up
 * to 1 s older than the stall, and it is SILENT 4 s after that STATUS.
 */
#define LIVENESS_STALL_NS (3 * SEC_NS)

enum sibling_state {
    SIBLING_DOWN = 0,   /* nothing depends on it */
    SIBLING_ALIVE,      /* the only state in which it gets calls */
    SIBLING_STOPPING,   /* it still finishes its work */
    SIBLING_SUSPECT,    /* it may be slow, so its work is not taken over yet */
    SIBLING_SILENT,     /* its work is taken over, but a call without another route waits for it */
    SIBLING_RETURNING,  /* likewise, since its claims may still be those from before a stall */
    SIBLING_RESTARTING, /* likewise, and the cluster keeps its offers */
};

struct liveness {
    enum sibling_state state;
    bool is_connected;
    struct instant heard_at;     /* its last message */
    struct instant overdue_at;   /* of the next one; only a message moves it later */
    struct instant suspected_at; /* INSTANT_NEVER: it responds, or is new */
    struct instant due;          /* the state changes then, unless the contact changes first */
};

void liveness_init(struct liveness *liveness);

/* Follow the contact. Call it when the contact may have changed, and at `due`. */
void liveness_update(
    struct liveness *liveness, const struct member_contact *contact, struct instant now);

/* Whether other bridges leave the sibling's work to it. */
static inline bool
liveness_keeps_work(const struct liveness *liveness)
{
    return liveness->state == SIBLING_ALIVE || liveness->state == SIBLING_STOPPING ||
           liveness->state == SIBLING_SUSPECT;
}

/* "suspect" */
const char *sibling_state_name(enum sibling_state state);

#endif
