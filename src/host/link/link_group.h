/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_group.h - a link that takes several bridges of its federation. For link*.c only.
 *
 * The engine has a member for each, "eu", "eu~2" and so on, and each dials by itself. Here a member skips the addresses that
 * others are connected to. Two addresses may still lead to one bridge, or that bridge may have dialed us. The handshake shows
 * it, and the second connection ends before READY: after that the far side would let it replace the first.
 */
#ifndef HOST_LINK_LINK_GROUP_H
#define HOST_LINK_LINK_GROUP_H

#include <stdbool.h>

struct link_conn;

/* Whether a dial may try this address. If so, it is the dial's from now on. Always true outside a group. */
bool link_group_claim(struct link_conn *conn, const char *address);

/* After the peer is identified, before READY. false: the connection is not needed, and has ended. */
bool link_group_admit(struct link_conn *conn);

#endif
