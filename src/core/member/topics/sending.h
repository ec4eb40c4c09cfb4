/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sending.h - whether a server or node has a working connection for its publications to us. Only sending.c writes this state.
 *
 * A member sends gossip, answers and publications on one connection: its own if it has one, else ours. It repeats nothing when that
 * connection breaks. The answer to an echo proves that all has arrived which the member had sent before the question.
 */
#ifndef CORE_MEMBER_TOPICS_SENDING_H
#define CORE_MEMBER_TOPICS_SENDING_H

#include "core/io.h"

struct member;
struct peer;
struct roster_node;

struct sending {
    struct conn_id conn; /* CONN_NONE: the member does not send */
    struct instant since;
    struct instant proved_at;
    struct instant
        skipped_until;           /* its routes from the moment of SENDING_SKIPS began to age then */
    uint64_t instance;           /* a hash: of the process for which the times of its clock hold */
    struct instant hidden_until; /* the server's clock may hide our subscription from its routes */
    struct instant frozen_until; /* sending_routes_frozen_until() */
};

enum sending_change {
    SENDING_BEGINS = 0,
    SENDING_BREAKS,
    SENDING_ENDS, /* the member has stopped in order */
    SENDING_SKIPS, /* the server's clock and ours were set ahead, so it lacked our subscription for a moment */
    SENDING_IS_UNREACHED, /* the member has no connection, and its host has not answered a dial */
};

struct sending_event {
    enum sending_change change;
    struct span node_id;
    struct span instance_id;
    struct instant proved_at;     /* BREAKS: later publications may be missing */
    struct instant skipped_until; /* SKIPS: as in struct sending */
    uint64_t uptime_ns;           /* of a server; 0: unknown */
    bool is_server;
    bool is_hidden; /* BEGINS: the server's clock hides our subscription */
    bool has_held;  /* it has kept its publications since our previous process */
};

/* Up to when the member's publications have arrived. .ns 0: it does not send. */
struct instant sending_proved_at(const struct member *member, struct span node_id);

/* A server whose clock was set back ages no cached route until this time. */
struct instant sending_routes_frozen_until(const struct member *member, struct span node_id);

/* ---- For the member ---- */

/* Gossip or a fabric message has come on a connection without `is_sender_noted`. */
void sending_note_message(struct member *member, struct peer *peer);

/* The answer to a check's echo has come, and the check has not noted it yet. */
void sending_note_echo(struct member *member, const struct peer *peer);

/* The member is drained, so it has no publications to send. */
void sending_note_refusal(const struct member *member, struct roster_node *node);

/* A STATUS shows that the node's clock is `offset_ns` ahead of ours, and was set by `step_ns` since the last one. */
void sending_note_clock(struct member *member, struct roster_node *node, struct span instance_id,
    int64_t offset_ns, int64_t step_ns);

/* The last of the node's addresses has failed. Call this before its entries are dropped. */
void sending_note_failed_dial(const struct member *member, const struct roster_node *node);

void sending_note_closed(struct member *member, const struct peer *peer);

#endif
