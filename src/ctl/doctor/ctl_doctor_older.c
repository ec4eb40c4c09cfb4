/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_older.c - what doctor checks itself on a bridge or sibling before 0.5.0, which has no findings. */
#include "ctl/doctor/ctl_doctor.h"

static void
show_older_link(struct doctor *doctor, const json_t *link)
{
    if (ctl_real(link, "session.stalls") > 0) {
        doctor_find(doctor, DOCTOR_FAULT, ctl_text(link, "session.remedy"),
            "link %s connects but carries nothing, as with a wrong MTU",
            doctor_session_label(doctor, link).text);
    }
    CTL_EACH (probe, ctl_at(link, "probes")) {
        if (ctl_flag(probe, "failing") && ctl_is(link, "state", "up")) {
            doctor_find(doctor, DOCTOR_FAULT, "mpregctl events --kind call",
                "link %s: the probe %s says: %s", doctor_session_label(doctor, link).text,
                ctl_text(probe, "function"), ctl_text(probe, "result"));
        }
    }
}

void
doctor_look_at_older_bridge(struct doctor *doctor)
{
    json_t *answer = doctor_ask(doctor, "/v1/alerts");
    doctor_find(doctor, answer == NULL ? DOCTOR_FAULT : DOCTOR_WARNING,
        "if it is older than 0.5.0, upgrade and restart it, or use its own mpregctl",
        "the bridge reports no findings, so several checks are missing");
    CTL_EACH (reason, ctl_at(doctor->status, "reasons")) {
        doctor_find(doctor, DOCTOR_FAULT, NULL, "%s",
            json_is_string(reason) ? json_string_value(reason) : "");
    }
    CTL_EACH (link, doctor->links) {
        show_older_link(doctor, link);
    }
    if (ctl_flag(answer, "webhook.enabled") && ctl_text(answer, "webhook.fault")[0] != '\0') {
        doctor_find(doctor, DOCTOR_FAULT, "correct alerts.webhook, or start its receiver",
            "alerts do not reach the webhook: %s", ctl_text(answer, "webhook.fault"));
    }
    CTL_EACH (alert, ctl_at(answer, "alerts")) {
        if (ctl_is(alert, "state", "firing") && ctl_text(alert, "acknowledged_at")[0] == '\0') {
            doctor_find(doctor, ctl_is(alert, "condition", "disk") ? DOCTOR_FAULT : DOCTOR_WARNING,
                "see docs/runbook/alerts.md", "%s", ctl_text(alert, "message"));
        }
    }
    json_decref(answer);
}

static json_t *
ask_sibling(const struct doctor *doctor, const json_t *sibling, const char *path)
{
    struct reason page;
    reason_set(&page, "/v1/siblings/%s%s", ctl_text(sibling, "address"), path);
    return doctor_ask(doctor, page.text);
}

static void
look_at_carriers(struct doctor *doctor, const json_t *sibling)
{
    json_t *answer = ask_sibling(doctor, sibling, "/v1/links");
    CTL_EACH (link, doctor->links) {
        const char *federation = ctl_text(link, "federation");
        CTL_EACH (other, ctl_at(answer, "links")) {
            if (ctl_flag(link, "topics.carrying") && ctl_flag(other, "topics.carrying") &&
                ctl_is(other, "federation", federation)) {
                doctor_find(doctor, DOCTOR_FAULT,
                    "let the bridges reach each other at cluster.listen; see mpregctl status --all",
                    "%s carries the topics of %s too, so subscribers get two copies",
                    ctl_text(sibling, "bridge"), federation);
            }
        }
    }
    json_decref(answer);
}

void
doctor_look_at_older_sibling(struct doctor *doctor, const json_t *sibling)
{
    json_t *status = ask_sibling(doctor, sibling, "/v1/status");
    CTL_EACH (reason, ctl_at(status, "reasons")) {
        doctor_find(doctor, DOCTOR_WARNING, "run mpregctl doctor there", "%s is not ready: %s",
            ctl_text(sibling, "bridge"), json_is_string(reason) ? json_string_value(reason) : "");
    }
    json_decref(status);
    look_at_carriers(doctor, sibling);
}
