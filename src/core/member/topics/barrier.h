/* SPDX-License-Identifier: Apache-2.0 */
/*
 * barrier.h - which of a node's publications it has sent before a certain moment.
 *
 * A barrier asks each connected node for an echo. A node sends its publications and that answer in order, on one connection.
 */
#ifndef CORE_MEMBER_BARRIER_H
#define CORE_MEMBER_BARRIER_H

#include "core/member/member.h"

/* An echo that has no answer by then counts as lost. */
#define BARRIER_WAIT_NS SEC_NS

/* Returns the barrier's number, which is not 0. Bridges are asked only with `asks_bridges`: those of a hub relay publications. */
uint64_t barrier_set(struct member *member, bool asks_bridges);
/* Whether the node was connected for this barrier or a later one, and has answered neither. */
bool barrier_is_pending(const struct member *member, uint64_t number, struct span node_id);
/* Whether no connected node is pending. */
bool barrier_has_passed(const struct member *member, uint64_t number);

struct roster_node;

/* For the member: ask one connected node, for a barrier whose number is from echo_mark(). */
void barrier_include(struct member *member, struct roster_node *node, uint64_t number);
/* For the member: the node has answered the echo of a barrier. */
void barrier_note_echo(struct member *member, struct span node_id);

#endif
