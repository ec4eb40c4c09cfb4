/* SPDX-License-Identifier: Apache-2.0 */
/* link_tcp.h - TCP options of a link's socket. */
#ifndef HOST_LINK_LINK_TCP_H
#define HOST_LINK_LINK_TCP_H

struct link_conn;

/* Use this congestion control algorithm if the kernel allows it. Otherwise, or if `name` is empty, nothing changes. */
void link_conn_set_congestion(struct link_conn *conn, const char *name);

#endif
