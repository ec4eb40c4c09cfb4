/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_network.c - compares the files with the running bridge: the congestion control of each link, and the siblings. */
#include <string.h>

#include "ctl/common/ctl_siblings.h"
#include "ctl/doctor/ctl_doctor.h"

static void
show_algorithm(struct doctor *doctor, const struct config_link *link, const json_t *socket)
{
    struct reason help;
    const char *wanted = link->congestion_control;
    const char *used = ctl_text(socket, "congestion_control");
    bool is_denied = strcmp(wanted, "system") != 0 && strcmp(wanted, used) != 0;
    reason_set(&help, CONFIG_LINK_CONGESTION_ADVICE, wanted, wanted);
    if (ctl_flag(socket, "replaces_bbr")) {
        doctor_find(doctor, DOCTOR_NOTE, NULL,
            "link %s uses the congestion control %s for now, since its acknowledgements wait in a "
            "long queue",
            link->name, used);
    } else {
        doctor_find(doctor, is_denied ? DOCTOR_NOTE : DOCTOR_OK, is_denied ? help.text : NULL,
            "link %s uses the congestion control %s", link->name, used);
    }
}

void
doctor_look_at_paths(struct doctor *doctor)
{
    doctor_begin(doctor, "network");
    for (size_t i = 0; i < doctor->config->link_count; i++) {
        const struct config_link *link = &doctor->config->links[i];
        const json_t *socket = ctl_at(doctor_link(doctor, link->name), "socket");
        if (doctor_link_is_up(doctor, link->name) &&
            ctl_text(socket, "congestion_control")[0] != '\0') {
            show_algorithm(doctor, link, socket);
        }
    }
}

void
doctor_look_at_siblings(struct doctor *doctor)
{
    json_t *bridges = ctl_at(doctor->siblings, "bridges");
    size_t known_count = json_array_size(bridges);
    doctor_begin(doctor, "siblings");
    ctl_siblings_add_unmet(doctor->path, bridges);
    CTL_EACH (bridge, bridges) {
        if (bridge_at >= known_count) {
            doctor_find(doctor, DOCTOR_WARNING,
                "if it is gone for good: mpregctl status --forget BRIDGE", "%s cannot be asked: %s",
                ctl_text(bridge, "bridge"), ctl_text(bridge, "error"));
        } else if (bridge_at > 0 && ctl_at(bridge, "error") == NULL) {
            doctor_find(doctor, DOCTOR_OK, NULL, "%s answers", ctl_text(bridge, "bridge"));
        }
    }
}
