/* SPDX-License-Identifier: Apache-2.0 */
/* link_tcp.h - TCP options and statistics of a link's socket. */
#ifndef HOST_LINK_LINK_TCP_H
#define HOST_LINK_LINK_TCP_H

#include <stdbool.h>
#include <stdint.h>

struct link_conn;

struct link_tcp {
    uint64_t report_at_ms;  /* by the loop's clock */
    uint64_t restart_at_ms; /* of BBR */
    bool chose_bbr;
    int unsent_max;
};

/* The socket is connected. The options only tune; the connection works without them. */
void link_tcp_start(struct link_conn *conn);

/* Bytes have arrived: call on_progress, unless that was done a moment ago. */
void link_tcp_report(struct link_conn *conn);

/* Use this congestion control algorithm if the kernel allows it. Otherwise, or if `name` is empty, nothing changes. */
void link_conn_set_congestion(struct link_conn *conn, const char *name);

#endif
