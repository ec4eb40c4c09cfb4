/* SPDX-License-Identifier: Apache-2.0 */
/* findings_path.c - findings about the TCP connection of a session: its MTU, its losses and its buffers. */
#include <inttypes.h>
#include <string.h>

#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

/* Less traffic than this says nothing about the path. */
#define SEGMENTS_MIN 1000u
#define BUSY_US_MIN  1000000u

/* At this loss and 80 ms, a loss-based algorithm carries about 5 Mbit/s. */
#define LOSS_MAX 0.001

/* A buffer that limits a connection for more than this share of its sending time is a finding. */
#define LIMITED_SHARE_MAX 0.2

#define PATH_FINDING(session_, remedy_)                                                            \
    FINDING_OF_LINK(FINDING_PATH_LIMITED, session_name_link((session_)->name), .remedy = (remedy_))

static void
check_mtu(struct admin_bridge *admin, const struct bridge_link_stats *session, const char *label)
{
    const struct link_session_stats *stats = session->session;
    if (stats->stalls > 0 || !stats->mss_guessed) {
        return;
    }
    const struct config_link *config = admin_bridge_link_config(admin, session->index);
    struct reason remedy;
    if (config == NULL || config->mss == 0 || config->mss > stats->mss) {
        reason_set(&remedy, "correct the MTU of the path, or write mss: %" PRIu32 " in this link",
            stats->mss);
        findings_say(admin, PATH_FINDING(session, remedy.text),
            "link %s: the path drops large packets (an MTU black hole); segments of %" PRIu32
            " bytes pass",
            label, stats->mss);
    }
}

static void
check_losses(struct admin_bridge *admin, const struct bridge_link_stats *session, const char *label)
{
    const struct link_progress *socket = &session->session->socket;
    const char *used = socket->congestion_control;
    if (socket->segments_sent < SEGMENTS_MIN || socket->replaces_bbr ||
        strncmp(used, "bbr", 3) == 0) {
        return;
    }
    double loss = (double)socket->retransmissions / (double)socket->segments_sent;
    if (loss <= LOSS_MAX) {
        return;
    }
    const struct config_link *config = admin_bridge_link_config(admin, session->index);
    const char *wanted = config == NULL ? "bbr" : config->congestion_control;
    struct reason remedy = { "write congestion_control: bbr in this link" };
    if (strcmp(wanted, "system") != 0 && strcmp(wanted, used) != 0) {
        reason_set(&remedy, CONFIG_LINK_CONGESTION_ADVICE, wanted, wanted);
    }
    findings_say(admin, PATH_FINDING(session, remedy.text),
        "link %s: %.1f%% of its segments are lost, and %s slows down at each loss", label,
        100 * loss, used);
}

static void
check_buffers(
    struct admin_bridge *admin, const struct bridge_link_stats *session, const char *label)
{
    const struct link_progress *socket = &session->session->socket;
    const struct {
        uint64_t limited_us;
        const char *what;
        const char *remedy;
    } limits[] = {
        { socket->send_buffer_limited_us, "the send buffer of this host",
            "raise the third value of the sysctl net.ipv4.tcp_wmem to twice the path's rate times "
            "its round trip" },
        { socket->receive_window_limited_us, "the receive window of the partner's host",
            "raise the third value of the sysctl net.ipv4.tcp_rmem there, unless the partner's "
            "bridge is short of CPU" },
    };
    for (size_t i = 0; socket->busy_us >= BUSY_US_MIN && i < COUNT_OF(limits); i++) {
        double share = (double)limits[i].limited_us / (double)socket->busy_us;
        if (share > LIMITED_SHARE_MAX) {
            findings_say(admin, PATH_FINDING(session, limits[i].remedy),
                "link %s: %s limits it for %.0f%% of the time that it sends", label, limits[i].what,
                100 * share);
        }
    }
}

void
findings_check_path(
    struct admin_bridge *admin, const struct bridge_link_stats *session, const char *label)
{
    check_mtu(admin, session, label);
    if (session->state == LINK_UP) {
        check_losses(admin, session, label);
        check_buffers(admin, session, label);
    }
}
