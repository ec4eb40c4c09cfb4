/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dialer.h - the dials of one member or one seed: whether one is under way, and when the next is due. Only dialer.c writes this state.
 *
 *     WAITING ---- begin ----> CONNECTING ---- open ----> GREETING ---- connect ----> CONNECTED
 *                                  |                         |
 *                                  | overtake                | reject
 *                                  v                         v
 *                              OVERTAKEN                  REJECTED
 *
 *     a dial under way ---- fail, retry ---------> WAITING
 *     CONNECTED ----------- disconnect, recheck -> WAITING
 *     any ----------------- connect -------------> CONNECTED
 *
 * Dialers that wait for the same address share one dial, and so its ticket (member_dial.c).
 */
#ifndef CORE_MEMBER_DIALER_H
#define CORE_MEMBER_DIALER_H

#include "base/prng.h"
#include "core/member/peers/peer.h"

enum dialer_state {
    DIALER_WAITING = 0,
    DIALER_CONNECTING,
    DIALER_OVERTAKEN, /* the server has dialed us meanwhile, so our dial may hang from an earlier outage */
    DIALER_GREETING, /* the connection is open, and our STATUS has no answer yet */
    DIALER_REJECTED, /* the answer was an error, and the connection is about to close */
    DIALER_CONNECTED,
};

struct dialer {
    enum dialer_state state;
    struct instant at;          /* WAITING: the next dial is due; else: the last dial began */
    uint64_t ticket;            /* of the dial under way; else 0 */
    struct peer_text address;   /* of the last dial */
    struct peer_text error;     /* of the last dial that failed */
    uint32_t failures;          /* rounds since the last success; a round tries each address */
    uint64_t pause_ns;          /* after the last of them */
    uint32_t short_connections; /* in a row: see MEMBER_DIAL_SHORT_NS */
    struct instant recheck_after;
};

/* When dialer_is_due() or dialer_is_stalled() becomes true; INSTANT_NEVER: not by time alone. */
struct instant dialer_deadline(const struct dialer *dialer, bool is_wanted);
bool dialer_is_due(const struct dialer *dialer, struct instant now);

/* An overtaken dial has had its time. Without our own connection, the server runs our calls one at a time. */
bool dialer_is_stalled(const struct dialer *dialer, struct instant now);

void dialer_begin(struct dialer *dialer, uint64_t ticket, struct span address, struct instant now);

/* A waiting dialer takes part in the dial that `other` has under way. */
void dialer_share(struct dialer *dialer, const struct dialer *other);

void dialer_overtake(struct dialer *dialer);
void dialer_open(struct dialer *dialer);
void dialer_reject(struct dialer *dialer, struct span error);

/* A connection of ours is up, by this dial or another. A dial under way is given up. */
void dialer_connect(struct dialer *dialer);

/* Record why the dial has ended. The error of a rejection stays, since a server then closes without a reason. */
void dialer_note_error(struct dialer *dialer, struct span error);

/* Whether the dial that is failing has waited for an answer. A host that runs refuses a closed port at once. */
bool dialer_has_met_silence(const struct dialer *dialer, struct instant now);

/* The round has failed: pause with decorrelated jitter, for `cap_ns` at most. */
void dialer_fail(struct dialer *dialer, uint64_t cap_ns, struct prng *prng, struct instant now);

/* Give up the dial without counting a failure, and dial again at `at`. */
void dialer_retry(struct dialer *dialer, struct instant at);

/* Our connection has closed. Each new one costs a server a snapshot, so short-lived ones delay the next dial. */
void dialer_disconnect(struct dialer *dialer, uint64_t lifetime_ns, struct instant now);

/* The member's last connection has closed: a waiting dialer forgets its pause, and dials within MEMBER_DIAL_BASE_NS. */
void dialer_hurry(struct dialer *dialer, struct prng *prng, struct instant now);

/* The cluster has just named the member: earlier failures say nothing, and a dial is due at once. */
void dialer_reset(struct dialer *dialer, struct instant now);

/* Dial now, also beside a connection, to find out who answers. Does nothing within `pause_ns` of the last recheck. */
void dialer_recheck(struct dialer *dialer, uint64_t pause_ns, struct instant now);
void dialer_allow_recheck(struct dialer *dialer);

#endif
