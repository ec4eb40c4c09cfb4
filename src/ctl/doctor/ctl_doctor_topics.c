/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_topics.c - which links carry topics. What stops them is among the bridge's findings. */
#include "ctl/doctor/ctl_doctor.h"

void
doctor_look_at_topics(struct doctor *doctor)
{
    doctor_begin(doctor, "topics");
    if (ctl_topics_look_like_transit(doctor->links, true) ||
        ctl_topics_look_like_transit(doctor->links, false)) {
        doctor_find(doctor, DOCTOR_OK, NULL, "%s", CTL_NO_TRANSIT_TEXT);
    }
    CTL_EACH (link, doctor->links) {
        if (ctl_flag(link, "topics.carrying")) {
            doctor_find(doctor, DOCTOR_OK, NULL, "link %s carries the topics of %s",
                doctor_session_label(doctor, link).text, ctl_text(link, "federation"));
        }
    }
}
