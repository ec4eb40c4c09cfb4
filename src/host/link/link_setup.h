/* SPDX-License-Identifier: Apache-2.0 */
/* link_setup.h - what happens on a new connection before the TLS handshake. For link*.c only. */
#ifndef HOST_LINK_LINK_SETUP_H
#define HOST_LINK_LINK_SETUP_H

#include <stdbool.h>

struct link_conn;

/* A member of each connection; zero at first. */
struct link_setup {
    bool done;
};

/*
 * Call before each step of the handshake. May consume conn->arriving and append to conn->wire.
 * false: the handshake must wait for more bytes, or the connection has failed.
 */
bool link_setup_step(struct link_conn *conn);

#endif
