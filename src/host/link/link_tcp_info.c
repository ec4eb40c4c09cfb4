/* SPDX-License-Identifier: Apache-2.0 */
/* link_tcp_info.c - see link_tcp_info.h. */
#include "host/link/link_tcp_info.h"

#include <linux/inet_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

struct link_tcp_rates
link_tcp_info_read(int descriptor, struct link_progress *progress)
{
    struct tcp_info info = { 0 };
    socklen_t size = sizeof(info);
    (void)getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size);
    *progress = (struct link_progress){
        .segments_sent = info.tcpi_segs_out,
        .retransmissions = info.tcpi_total_retrans,
        .queue_us = info.tcpi_rtt > info.tcpi_min_rtt ? info.tcpi_rtt - info.tcpi_min_rtt : 0,
        .round_trip_us = info.tcpi_min_rtt,
        .unacknowledged = info.tcpi_unacked,
        .busy_us = info.tcpi_busy_time,
        .send_buffer_limited_us = info.tcpi_sndbuf_limited,
        .receive_window_limited_us = info.tcpi_rwnd_limited,
    };
    size = sizeof(progress->congestion_control) - 1;
    (void)getsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, progress->congestion_control, &size);
    uint64_t window = (uint64_t)info.tcpi_snd_cwnd * info.tcpi_snd_mss;
    return (struct link_tcp_rates){
        .pacing = info.tcpi_pacing_rate,
        .window = info.tcpi_min_rtt > 0 ? window * (SEC_NS / US_NS) / info.tcpi_min_rtt : 0,
    };
}

bool
link_tcp_info_bbr_is_starting(int descriptor)
{
    const uint32_t gain_of_one = 256;
    struct tcp_bbr_info info = { 0 };
    socklen_t size = sizeof(info);
    (void)getsockopt(descriptor, IPPROTO_TCP, TCP_CC_INFO, &info, &size);
    return info.bbr_pacing_gain > 2 * gain_of_one;
}
