/* SPDX-License-Identifier: Apache-2.0 */
/* link_setup.h - what happens on a new connection before the TLS handshake. For link*.c only. */
#ifndef HOST_LINK_LINK_SETUP_H
#define HOST_LINK_LINK_SETUP_H

#include "host/link/link.h"
#include "host/link/link_gate.h"
#include "host/link/link_group.h"

enum link_setup_state {
    LINK_SETUP_DONE = 0,
    LINK_SETUP_HEADER,   /* accepted from a proxy: its PROXY header comes first */
    LINK_SETUP_RESPONSE, /* dialed to a proxy: its response to CONNECT comes first */
    LINK_SETUP_DIAL,     /* the TLS session needs its link and server name */
};

/* A member of each connection; zero at first. */
struct link_setup {
    enum link_setup_state state;
    struct link_gate *gate;      /* LINK_SETUP_HEADER: of its listener */
    uint64_t source;             /* accepted: link_gate_source() */
    char link[LINK_NAME_SIZE];   /* as configured; "": none, or not known yet */
    char member[LINK_NAME_SIZE]; /* dialed: the engine's name for it (link_group.h) */
    char server_name[256];       /* dialed; "": none */
    bool is_grouped;             /* dialed by a member of a group */
    size_t address_first;        /* of the group's addresses */
    size_t addresses_tried;
    uint64_t place;      /* a hash of the address that is dialed */
    uint64_t aliases[4]; /* other addresses that have led to the same bridge */
    size_t alias_count;
    struct instant
        expired_until; /* the peer's chain has expired: it is closed then; .ns == 0: it has not */
};

/* Set whom a new connection dials: the target, or its link's proxy. NULL, or why it cannot. */
MUST_CHECK const char *link_setup_aim(struct link_conn *conn, const struct link_target *target);

/* In a group, go on to the link's next address. false: there is none. */
MUST_CHECK bool link_setup_aim_next(struct link_conn *conn);

/*
 * Apply the handshake limits to an accepted connection from `ip`, which is counted already.
 * false: it was reset.
 */
MUST_CHECK bool link_setup_admit(
    struct link_conn *conn, struct link_gate *gate, const struct link_ip *ip);

/*
 * Call before each step of the handshake. May consume conn->arriving.
 * false: the handshake must wait for more bytes, or the connection has failed.
 */
bool link_setup_step(struct link_conn *conn);

#endif
