/* SPDX-License-Identifier: Apache-2.0 */
/* link_traffic.h - what a link carries, as operators see it. */
#ifndef BRIDGE_LINK_LINK_TRAFFIC_H
#define BRIDGE_LINK_LINK_TRAFFIC_H

#include "base/instant.h"

struct link_traffic {
    /* Totals of all sessions. */
    uint64_t bytes_sent; /* frames, without TLS */
    uint64_t bytes_received;
    uint64_t message_bytes;    /* calls, replies and table updates sent, before compression */
    uint64_t compressed_bytes; /* the same after it */
    uint64_t frames_resent;    /* after a resume */
    uint64_t retransmissions;  /* TCP segments */
    uint64_t calls_refused;    /* by admission control, in either direction */
    uint64_t messages_expired; /* dropped from the queue */
    /* Current values. Rates are in bytes a second. */
    uint64_t send_rate;
    uint64_t receive_rate;
    uint64_t path_rate; /* the path carries at least this */
    uint64_t queued_bytes;
    uint64_t queue_delay_ns; /* age of the oldest queued message */
    uint64_t window_bytes;
};

/* The totals from which the next rates are computed. */
struct link_traffic_sample {
    struct instant at;
    uint64_t bytes_sent;
    uint64_t bytes_received;
};

#endif
