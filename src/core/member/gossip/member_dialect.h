/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_dialect.h - whether our cluster qualifies bare names (docs/internals/dialects.md).
 *
 * Each member has its own dialect, but members pass each other's advertisements on. So one server
 * of 0.3 decides how we spell our offers for all. Only member_dialect.c writes this state.
 *
 *     0.1 --- a server of 0.3 is connected or listed ---------------------------------> 0.3
 *     0.3 --- none is, one of 0.1 is connected, and the last one will not return ------> 0.1
 */
#ifndef CORE_MEMBER_MEMBER_DIALECT_H
#define CORE_MEMBER_MEMBER_DIALECT_H

#include "core/member/peers/peer.h"

struct member;

struct cluster_dialect {
    enum dialect dialect;
    struct peer_text last_server; /* the server of 0.3 that was seen last */
    struct instant last_seen_at;
};

/* After a STATUS has named a member's dialect, and every few seconds. */
void member_review_dialect(struct member *member);

/* An advertisement of another member has entered the catalog. */
void member_note_spelling(struct member *member, const struct function_endpoint *endpoint);

/*
 * Whether this is a bare name at a connected server of 0.3. Only an earlier process had it: members of 0.1 repeat such entries,
 * and a call of one would close the connection.
 */
bool member_is_misspelled(const struct member *member, const struct function_key *key);

/* Remove those entries of a node that has just connected. */
void member_drop_misspelled(struct member *member, struct span node_id);

#endif
