/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_topics.c - publications and service records that do not arrive, or arrive twice. */
#include "ctl/setup/ctl_doctor.h"

/* The bridge gives an obstacle a remedy if it is a fault. */
static void
look_at_obstacle(struct doctor *doctor, const char *link, const char *what, const json_t *owner)
{
    const json_t *obstacle = ctl_at(owner, "obstacle");
    if (ctl_text(obstacle, "remedy")[0] != '\0') {
        doctor_find(doctor, DOCTOR_WARNING, ctl_text(obstacle, "remedy"), "link %s: no %s: %s",
            link, what, ctl_text(obstacle, "reason"));
    }
}

void
doctor_look_at_topics(struct doctor *doctor)
{
    doctor_begin(doctor, "topics");
    if (ctl_topics_look_like_transit(doctor->links, true) ||
        ctl_topics_look_like_transit(doctor->links, false)) {
        doctor_find(doctor, DOCTOR_OK, NULL, "%s", CTL_NO_TRANSIT_TEXT);
    }
    CTL_EACH (link, doctor->links) {
        const struct reason label = doctor_session_label(doctor, link);
        const char *name = label.text;
        json_int_t held = ctl_integer(link, "services.import.local_name") +
                          ctl_integer(link, "services.import.other_partner");
        if (ctl_flag(link, "topics.carrying")) {
            doctor_find(doctor, DOCTOR_OK, NULL, "link %s carries the topics of %s", name,
                ctl_text(link, "federation"));
        }
        look_at_obstacle(doctor, name, "service record passes", ctl_at(link, "services"));
        if (held > 0) {
            doctor_find(doctor, DOCTOR_WARNING,
                "mpregctl services names them; rename them in the import rule, or set merge: true",
                "link %s: service records held back for a name conflict: %" JSON_INTEGER_FORMAT,
                name, held);
        }
    }
}

void
doctor_look_at_carriers(struct doctor *doctor, const json_t *sibling)
{
    static const char help[] =
        "let the bridges reach each other at cluster.listen; see mpregctl status --all";
    const char *name = ctl_text(sibling, "bridge");
    bool is_unreachable = ctl_at(sibling, "error") != NULL;
    struct reason page;
    json_t *answer = NULL;
    reason_set(&page, "/v1/siblings/%s/v1/links", ctl_text(sibling, "address"));
    CTL_EACH (link, doctor->links) {
        const char *federation = ctl_text(link, "federation");
        if (!ctl_flag(link, "topics.carrying")) {
            continue;
        }
        if (is_unreachable) {
            doctor_find(doctor, DOCTOR_WARNING, help,
                "if %s runs, it may carry the topics of %s too, and subscribers get two copies",
                name, federation);
        }
        answer = answer != NULL || is_unreachable ? answer : doctor_ask(doctor, page.text);
        CTL_EACH (other, ctl_at(answer, "links")) {
            if (ctl_flag(other, "topics.carrying") && ctl_is(other, "federation", federation)) {
                doctor_find(doctor, DOCTOR_FAULT, help,
                    "%s carries the topics of %s too, so subscribers get two copies", name,
                    federation);
            }
        }
    }
    json_decref(answer);
}
