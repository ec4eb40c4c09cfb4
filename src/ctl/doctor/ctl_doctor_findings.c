/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_findings.c - the findings of the running bridge and of its siblings, which come before doctor's own checks. */
#include <string.h>

#include "ctl/common/ctl_local.h"
#include "ctl/doctor/ctl_doctor.h"

/* The files show why a partner's dials may not arrive. */
static void
add_listener_hint(const struct doctor *doctor, const json_t *finding, struct reason *remedy)
{
    const char *name = ctl_text(finding, "subject");
    const struct value_address *listen = &doctor->config->link_listen;
    const char *alert = ctl_text(doctor->status, "last_tls_alert");
    for (size_t i = 0; i < doctor->config->link_count; i++) {
        const struct config_link *link = &doctor->config->links[i];
        if (strcmp(link->name, name) != 0) {
            continue;
        }
        if (ctl_text(finding, "side")[0] != '\0') {
            return; /* the finding names a refused certificate already */
        }
        if (link->accept && alert[0] != '\0') {
            reason_add(remedy, "; but at a recent dial of this bridge, %s", alert);
        } else if (link->wss_accept) {
            reason_add(remedy, "; the front end must route the partner's WebSocket to port %u",
                (unsigned)listen->port);
        } else if (link->connect_count == 0 && listen->port != 0 &&
                   ctl_integer(doctor_link(doctor, name), "session.count") == 0 &&
                   config_is_numeric(listen->host) && strcmp(listen->host, "::") != 0) {
            reason_add(remedy,
                "; link_listen is on %s, so it must dial an %s address that leads there",
                listen->host, listen->is_ipv6 ? "IPv6" : "IPv4");
        }
    }
}

/* Whether the finding is the effect of an outage that is listed as a problem. */
static bool
is_symptom(const json_t *findings, const json_t *finding)
{
    CTL_EACH (other, findings) {
        if (other != finding && ctl_is(finding, "explained_by", ctl_text(other, "id")) &&
            ctl_text(other, "explained_by")[0] == '\0' &&
            (ctl_is(other, "severity", "failed") || ctl_is(other, "severity", "warning"))) {
            return true;
        }
    }
    return false;
}

static void
show_finding(struct doctor *doctor, const json_t *findings, const json_t *finding)
{
    bool is_own = ctl_is(finding, "bridge", ctl_text(doctor->status, "bridge"));
    enum doctor_state state = ctl_is(finding, "severity", "failed")         ? DOCTOR_FAULT
                              : ctl_is(finding, "severity", "acknowledged") ? DOCTOR_SKIPPED
                              : ctl_is(finding, "severity", "note")         ? DOCTOR_NOTE
                                                                            : DOCTOR_WARNING;
    /* A script may look for a symptom, so a pipe gets them all. */
    if (doctor->hides_passed && ctl_screen_of(stdout).is_terminal && state >= DOCTOR_WARNING &&
        is_symptom(findings, finding)) {
        doctor->warnings += state == DOCTOR_WARNING;
        doctor->faults += state == DOCTOR_FAULT;
        doctor->symptom_count++;
        return;
    }
    doctor->known_count += state == DOCTOR_SKIPPED;
    struct reason remedy;
    struct reason prefix = { "" };
    const char *known = ctl_is(finding, "explained_by", "silence")
                            ? "it is silenced; see mpregctl silence"
                            : "its alert is acknowledged";
    reason_set(&remedy, "%s", state == DOCTOR_SKIPPED ? known : ctl_text(finding, "remedy"));
    if (!is_own) {
        reason_set(&prefix, "on %s: ", ctl_text(finding, "bridge"));
    } else if (doctor->config != NULL && ctl_is(finding, "id", "link-down")) {
        add_listener_hint(doctor, finding, &remedy);
    }
    if (doctor->ctl->json) {
        doctor_begin(doctor, ctl_text(finding, "group"));
    }
    doctor_find(doctor, state, remedy.text, "%s%s", prefix.text, ctl_text(finding, "cause"));
}

void
doctor_show_findings(struct doctor *doctor)
{
    if (doctor->status == NULL) {
        return;
    }
    /* A frozen sibling delays a fresh round for longer than doctor waits. */
    doctor->siblings = doctor_ask(doctor, "/v1/siblings?fresh=1");
    if (doctor->siblings == NULL) {
        doctor->siblings = doctor_ask(doctor, "/v1/siblings");
    }
    json_t *answer = doctor_ask(doctor, "/v1/findings?fresh=1");
    doctor->has_findings = answer != NULL;
    doctor_begin(doctor, "findings");
    if (answer == NULL) {
        doctor_find(doctor, DOCTOR_FAULT, "see the bridge's log, and run doctor again",
            "the bridge reports no findings, so several checks are missing");
    }
    CTL_EACH (finding, ctl_at(answer, "findings")) {
        show_finding(doctor, ctl_at(answer, "findings"), finding);
    }
    doctor_begin(doctor, "findings");
    doctor->report = answer;
}

void
doctor_show_findings_without_files(struct doctor *doctor)
{
    struct ctl quiet = *doctor->ctl;
    quiet.quiet = true;
    if (!ctl_local_find(&quiet, &doctor->broken_config) ||
        (doctor->broken_config == NULL && doctor->ctl->admin == NULL)) {
        return;
    }
    const struct config_bridge *config = doctor->broken_config;
    if (config != NULL && (config->bridge.name == NULL || config->bridge.federation == NULL)) {
        return;
    }
    doctor->status = doctor_ask(doctor, "/v1/status");
    if (doctor->status != NULL && (config == NULL || ctl_local_is_ours(config, doctor->status))) {
        doctor_show_findings(doctor);
    }
}
