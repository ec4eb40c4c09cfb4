/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_topics.c - which links carry topics. What stops them is among the bridge's findings. */
#include "ctl/doctor/ctl_doctor.h"

void
doctor_look_at_topics(struct doctor *doctor)
{
    doctor_begin(doctor, "topics");
    for (int of_topics = 1; of_topics >= 0; of_topics--) {
        if (ctl_topics_lack_transit(doctor->links, of_topics != 0)) {
            doctor_find(doctor, DOCTOR_NOTE, NULL, "%s: %s", of_topics != 0 ? "topics" : "services",
                CTL_NO_TRANSIT_TEXT);
        }
    }
    CTL_EACH (link, doctor->links) {
        if (ctl_flag(link, "topics.carrying")) {
            doctor_find(doctor, DOCTOR_OK, NULL, "link %s carries the topics of %s",
                doctor_session_label(doctor, link).text, ctl_text(link, "federation"));
        }
    }
}
