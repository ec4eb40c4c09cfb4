/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_tcp_info.h - the kernel's statistics of a TCP socket.
 *
 * A file of its own, since <linux/tcp.h> conflicts with the C library's older copy, which libuv includes.
 */
#ifndef HOST_LINK_LINK_TCP_INFO_H
#define HOST_LINK_LINK_TCP_INFO_H

#include "core/io.h"

/* Bytes a second. */
struct link_tcp_rates {
    uint64_t pacing;
    uint64_t window; /* the congestion window in each of the shortest round trips */
};

/* Read the socket's statistics. A figure that the kernel does not report is 0. */
struct link_tcp_rates link_tcp_info_read(int descriptor, struct link_progress *progress);

/* For a socket with BBR: it is in its start-up phase, so the application has limited the rate so far. */
bool link_tcp_info_bbr_is_starting(int descriptor);

#endif
