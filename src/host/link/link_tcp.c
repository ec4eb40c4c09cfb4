/* SPDX-License-Identifier: Apache-2.0 */
/* link_tcp.c - see link_tcp.h. */
#include "host/link/link_tcp.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/utsname.h>

#include "base/minmax.h"
#include "host/link/link_conn.h"
#include "host/link/link_tcp_info.h"

/* Seconds of silence before the system probes; the bridge's own pings come much earlier. */
#define KEEPALIVE_SECONDS 60

#define REPORT_INTERVAL_MS  100u
#define RESTART_INTERVAL_MS 5000u
#define RESTART_IDLE_MS     250u
#define IDLE_SEGMENTS_MAX   4u /* unacknowledged */

#define STARVING_QUEUE_US 100000u

/* A long wait or a loss affects the socket's settings for so long. */
#define HOLD_MS 10000u

/* An unpaced socket passes few segments at a time to the device. So short or fast paths and long transfers stay paced. */
#define BURST_ROUND_TRIP_MIN_US 10000u
#define BURST_WINDOW_RATE_MAX   (UINT64_C(50) * 1000 * 1000)
#define BURST_MS                1000u

/* What the socket holds but has not sent yet is ahead of every later call. It need only last until the loop's next turn. */
#define UNSENT_MS  5u
#define UNSENT_MIN ((size_t)8 * 1024)
#define UNSENT_MAX LINK_WRITE_SIZE

/* A session that ends in order leaves no more than this unacknowledged. */
#define CLOSED_BACKLOG_MAX (40 * 1024)

/* -1: there is no socket. */
static int
descriptor_of(const struct link_conn *conn)
{
    uv_os_fd_t descriptor = -1;
    if (conn->socket != NULL) {
        (void)uv_fileno((const uv_handle_t *)&conn->socket->tcp, &descriptor);
    }
    return descriptor;
}

static void
limit_unsent(struct link_conn *conn, uint64_t wanted)
{
    int size = (int)min_u64(max_u64(wanted, UNSENT_MIN), UNSENT_MAX);
    if (size != conn->tcp.unsent_max) {
        conn->tcp.unsent_max = size;
        (void)setsockopt(descriptor_of(conn), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &size, sizeof(size));
    }
}

void
link_tcp_start(struct link_conn *conn)
{
    limit_unsent(conn, LINK_READ_SIZE);
    (void)uv_tcp_nodelay(&conn->socket->tcp, 1);
    (void)uv_tcp_keepalive(&conn->socket->tcp, 1, KEEPALIVE_SECONDS);
}

void
link_tcp_discard_backlog(const struct link_conn *conn)
{
    static const struct linger reset = { .l_onoff = 1, .l_linger = 0 };
    int descriptor = descriptor_of(conn);
    int backlog = 0;
    if (ioctl(descriptor, TIOCOUTQ, &backlog) == 0 && backlog > CLOSED_BACKLOG_MAX) {
        (void)setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    }
}

static bool
set_algorithm(int descriptor, const char *name)
{
    return setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name)) == 0;
}

/*
 * While the link's own window limits the rate, BBR stays in start-up, and selecting it anew has two effects
 * (docs/internals/link-sending.md#congestion-control). It resets the timer by which BBR nearly stops sending every 10 s to empty a
 * queue, which the link does itself. And BBR takes its pace from its window again, not from the little that an idle link has sent.
 * If BBR has left start-up without a loss, it has taken the link's window for the path's limit, and would grow slowly.
 */
static void
restart_bbr(
    struct link_tcp *tcp, int descriptor, const struct link_progress *progress, uint64_t now_ms)
{
    bool is_idle = progress->unacknowledged <= IDLE_SEGMENTS_MAX;
    if (now_ms >= tcp->restarted_at_ms + (is_idle ? RESTART_IDLE_MS : RESTART_INTERVAL_MS)) {
        tcp->restarted_at_ms = now_ms;
        bool has_lost = progress->retransmissions > tcp->retransmissions;
        tcp->retransmissions = progress->retransmissions;
        if ((!has_lost || link_tcp_info_bbr_is_starting(descriptor)) &&
            set_algorithm(descriptor, "reno")) {
            tcp->uses_bbr = set_algorithm(descriptor, "bbr");
        }
    }
}

bool
link_tcp_starves_bbr(struct link_tcp *tcp, const struct link_progress *progress, uint64_t now_ms)
{
    if (progress->queue_us > max_u64(2 * (uint64_t)progress->round_trip_us, STARVING_QUEUE_US)) {
        tcp->starves_until_ms = now_ms + HOLD_MS;
    }
    return now_ms < tcp->starves_until_ms;
}

void
link_tcp_tend_bbr(
    struct link_tcp *tcp, int descriptor, struct link_progress *progress, uint64_t now_ms)
{
    bool starves = link_tcp_starves_bbr(tcp, progress, now_ms);
    progress->replaces_bbr = !tcp->uses_bbr;
    if (starves && tcp->uses_bbr) {
        /* CUBIC would end its slow start at once, because of the long wait. It recovers faster from a loss, though. */
        tcp->uses_bbr = !set_algorithm(descriptor, "reno");
        tcp->retransmissions = progress->retransmissions;
    } else if (starves && progress->retransmissions > tcp->retransmissions) {
        tcp->retransmissions = progress->retransmissions;
        (void)set_algorithm(descriptor, "cubic");
    } else if (!starves && !tcp->uses_bbr) {
        tcp->uses_bbr = set_algorithm(descriptor, "bbr");
    } else if (tcp->uses_bbr) {
        restart_bbr(tcp, descriptor, progress, now_ms);
    }
}

bool
link_tcp_sends_bursts(struct link_tcp *tcp, const struct link_progress *progress,
    uint64_t window_rate, uint64_t now_ms)
{
    if (progress->retransmissions > tcp->losses) {
        tcp->losses = progress->retransmissions;
        tcp->lossy_until_ms = now_ms + HOLD_MS;
    }
    /* A steady transfer brings many echoes in each round trip. */
    if (progress->unacknowledged <= IDLE_SEGMENTS_MAX ||
        tcp->pause_ms * 1000 > progress->round_trip_us / 2) {
        tcp->idle_at_ms = now_ms;
    }
    return tcp->uses_bbr && now_ms >= tcp->lossy_until_ms && now_ms < tcp->idle_at_ms + BURST_MS &&
           progress->round_trip_us >= BURST_ROUND_TRIP_MIN_US &&
           window_rate <= BURST_WINDOW_RATE_MAX;
}

/* TCP takes a pacing rate of 0 for no pacing. Before Linux 4.20, the fq queue took it for one packet a second. */
static bool
kernel_can_unpace(void)
{
    struct utsname system;
    return uname(&system) == 0 && strtol(system.release, NULL, 10) >= 5;
}

static void
set_unpaced(struct link_tcp *tcp, int descriptor, bool is_unpaced)
{
    const unsigned long rate = is_unpaced ? 0 : ULONG_MAX;
    if (is_unpaced != tcp->is_unpaced &&
        setsockopt(descriptor, SOL_SOCKET, SO_MAX_PACING_RATE, &rate, sizeof(rate)) == 0) {
        tcp->is_unpaced = is_unpaced;
    }
}

void
link_tcp_report(struct link_conn *conn)
{
    const struct link_callbacks *callbacks = &conn->host->callbacks;
    uint64_t now_ms = uv_now(conn->host->loop);
    conn->tcp.pause_ms = now_ms - conn->tcp.heard_at_ms;
    conn->tcp.heard_at_ms = now_ms;
    if (now_ms < conn->tcp.report_at_ms || conn->state != LINK_CONN_OPEN ||
        callbacks->on_progress == NULL) {
        return;
    }
    struct link_progress progress;
    conn->tcp.report_at_ms = now_ms + REPORT_INTERVAL_MS;
    const struct link_tcp_rates rates = link_tcp_info_read(descriptor_of(conn), &progress);
    limit_unsent(conn,
        max_u64(rates.pacing, conn->tcp.is_unpaced ? 3 * rates.window : 0) / 1000 * UNSENT_MS);
    set_unpaced(&conn->tcp, descriptor_of(conn),
        conn->tcp.may_unpace && link_tcp_sends_bursts(&conn->tcp, &progress, rates.window, now_ms));
    if (conn->tcp.chose_bbr) {
        link_tcp_tend_bbr(&conn->tcp, descriptor_of(conn), &progress, now_ms);
    }
    callbacks->on_progress(callbacks->owner, conn, &progress);
}

void
link_conn_set_congestion(struct link_conn *conn, const char *name)
{
    conn->tcp.chose_bbr =
        name[0] != '\0' && set_algorithm(descriptor_of(conn), name) && strcmp(name, "bbr") == 0;
    conn->tcp.uses_bbr = conn->tcp.chose_bbr;
    conn->tcp.may_unpace = kernel_can_unpace();
}
