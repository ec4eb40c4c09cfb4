/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_network.c - what the running bridge has seen of the network: limits of TCP connections, and its siblings. */
#include <string.h>

#include "ctl/common/ctl_siblings.h"
#include "ctl/setup/ctl_doctor.h"

/* Less traffic than this says nothing about the path. */
#define SEGMENTS_MIN     1000.0
#define BUSY_SECONDS_MIN 1.0
/* At this loss and 80 ms, a loss-based algorithm carries about 5 Mbit/s. */
#define LOSS_MAX 0.001
/* Of the time with data to send. */
#define LIMITED_SHARE_MAX 0.2

static void
look_at_algorithm(struct doctor *doctor, const struct config_link *link, const json_t *socket)
{
    struct reason help = { "write congestion_control: bbr in this link" };
    const char *wanted = link->congestion_control;
    const char *used = ctl_text(socket, "congestion_control");
    double segments = ctl_real(socket, "segments_sent");
    double loss = segments < SEGMENTS_MIN ? 0 : ctl_real(socket, "retransmissions") / segments;
    bool is_denied = strcmp(wanted, "system") != 0 && strcmp(wanted, used) != 0;
    if (is_denied) {
        reason_set(&help,
            "to allow %s for new connections: modprobe tcp_%s, and add it to the sysctl "
            "net.ipv4.tcp_allowed_congestion_control",
            wanted, wanted);
    }
    if (ctl_flag(socket, "replaces_bbr")) {
        doctor_find(doctor, DOCTOR_OK, NULL,
            "link %s uses the congestion control %s for now, since its acknowledgements wait in a "
            "long queue",
            link->name, used);
    } else if (loss > LOSS_MAX && strncmp(used, "bbr", 3) != 0) {
        doctor_find(doctor, DOCTOR_WARNING, help.text,
            "link %s: %.1f%% of its segments are lost, and %s slows down at each loss", link->name,
            100 * loss, used);
    } else {
        doctor_find(doctor, DOCTOR_OK, is_denied ? help.text : NULL,
            "link %s uses the congestion control %s", link->name, used);
    }
}

static void
look_at_buffers(struct doctor *doctor, const char *link, const json_t *socket)
{
    static const struct {
        const char *key;
        const char *what;
        const char *help;
    } limits[] = {
        { "send_buffer_limited_seconds", "the send buffer of this host",
            "raise the third value of the sysctl net.ipv4.tcp_wmem to twice the path's rate times "
            "its round trip" },
        { "receive_window_limited_seconds", "the receive window of the partner's host",
            "raise the third value of the sysctl net.ipv4.tcp_rmem there, unless the partner's "
            "bridge is short of CPU" },
    };
    double busy = ctl_real(socket, "busy_seconds");
    for (size_t i = 0; busy >= BUSY_SECONDS_MIN && i < COUNT_OF(limits); i++) {
        double share = ctl_real(socket, limits[i].key) / busy;
        if (share > LIMITED_SHARE_MAX) {
            doctor_find(doctor, DOCTOR_WARNING, limits[i].help,
                "link %s: %s limits it for %.0f%% of the time that it sends", link, limits[i].what,
                100 * share);
        }
    }
}

static void
look_at_mtu(struct doctor *doctor, const struct config_link *link, const json_t *state)
{
    double stalls = ctl_real(state, "session.stalls");
    double mss = ctl_real(state, "socket.mss");
    if (stalls == 0 && ctl_flag(state, "socket.mss_guessed") &&
        (link->mss == 0 || link->mss > mss)) {
        struct reason help;
        reason_set(&help, "correct the MTU of the path, or write mss: %.0f in this link", mss);
        doctor_find(doctor, DOCTOR_WARNING, help.text,
            "link %s: the path drops large packets (an MTU black hole); segments of %.0f bytes "
            "pass",
            doctor_session_label(doctor, state).text, mss);
    }
}

void
doctor_look_at_paths(struct doctor *doctor)
{
    doctor_begin(doctor, "network");
    for (size_t i = 0; i < doctor->config->link_count; i++) {
        const struct config_link *link = &doctor->config->links[i];
        const json_t *socket = json_object_get(doctor_link(doctor, link->name), "socket");
        CTL_EACH (member, doctor->links) {
            if (span_is(session_name_link(span_from_text(ctl_text(member, "name"))), link->name)) {
                look_at_mtu(doctor, link, member);
            }
        }
        if (doctor_link_is_up(doctor, link->name) &&
            ctl_text(socket, "congestion_control")[0] != '\0') {
            look_at_algorithm(doctor, link, socket);
            look_at_buffers(doctor, link->name, socket);
        }
    }
}

/* A sibling of 0.4.0 has no findings. */
static void
look_at_readiness(struct doctor *doctor, const json_t *sibling)
{
    struct reason page;
    reason_set(&page, "/v1/siblings/%s/v1/status", ctl_text(sibling, "address"));
    json_t *status = ctl_at(sibling, "findings") == NULL ? doctor_ask(doctor, page.text) : NULL;
    CTL_EACH (reason, json_object_get(status, "reasons")) {
        doctor_find(doctor, DOCTOR_WARNING, "run mpregctl doctor there", "%s is not ready: %s",
            ctl_text(sibling, "bridge"), json_is_string(reason) ? json_string_value(reason) : "");
    }
    json_decref(status);
}

void
doctor_look_at_siblings(struct doctor *doctor)
{
    json_t *bridges = json_object_get(doctor->siblings, "bridges");
    size_t known_count = json_array_size(bridges);
    doctor_begin(doctor, "siblings");
    ctl_siblings_add_unmet(doctor->path, bridges);
    CTL_EACH (bridge, bridges) {
        if (bridge_at >= known_count) {
            doctor_find(doctor, DOCTOR_WARNING,
                "if it is gone for good: mpregctl status --forget BRIDGE", "%s cannot be asked: %s",
                ctl_text(bridge, "bridge"), ctl_text(bridge, "error"));
        } else if (bridge_at > 0 && json_object_get(bridge, "error") == NULL) {
            doctor_find(doctor, DOCTOR_OK, NULL, "%s answers", ctl_text(bridge, "bridge"));
            look_at_readiness(doctor, bridge);
        }
        if (bridge_at > 0) {
            doctor_look_at_carriers(doctor, bridge);
        }
    }
}
