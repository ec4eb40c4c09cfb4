/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_dial.h - the dials of peer connections, for members (roster.h) and seeds (seeds.h). Private to the member.
 *
 * A dial goes to an address, and all dialers that wait for that address share it. Whoever answers there is met. A member that
 * wanted the dial and did not answer tries its next address.
 */
#ifndef CORE_MEMBER_MEMBER_DIAL_H
#define CORE_MEMBER_MEMBER_DIAL_H

#include "core/member/member.h"
#include "core/member/peers/roster.h"
#include "core/member/peers/seeds.h"

void member_dial_start(struct member *member);
void member_dial_due(struct member *member);
struct instant member_dial_deadline(const struct member *member);

/* The events of a dial. Each does nothing for a ticket that no dialer has, such as 0. */

/* EVENT_OPENED. Returns one of its dialers; NULL: the connection is not needed. */
const struct dialer *member_dial_open(struct member *member, const struct event *event);
/* Our STATUS was answered with this error. */
void member_dial_reject(struct member *member, uint64_t ticket, struct span error);
void member_dial_fail(struct member *member, uint64_t ticket, enum dial_end end, struct span error);
/* A guarded dial (identified_dial.h) has reached this member, which needs no connection from it. */
void member_dial_fail_at_other(struct member *member, uint64_t ticket, struct span node_id);
/* `node` has answered the STATUS on `peer`. */
void member_dial_succeed(struct member *member, struct roster_node *node, const struct peer *peer);

/* The events of a member. */

void member_dial_note_inbound(struct member *member, struct roster_node *node);
/* Our connection to it has closed. */
void member_dial_note_closed(struct member *member, struct roster_node *node, uint64_t lifetime_ns);
/* Its last connection has closed. */
void member_dial_note_lost(struct member *member, struct roster_node *node);
/* Another process may have the URL of a connected node: find out who answers there now, at most once in `pause_ns`. */
void member_doubt(struct member *member, struct span url, uint64_t pause_ns);

#endif
