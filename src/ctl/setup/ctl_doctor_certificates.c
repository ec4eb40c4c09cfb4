/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_certificates.c - whose time runs out, and whether both ends of each link accept each other. */
#include <inttypes.h>
#include <string.h>

#include "ctl/setup/ctl_doctor.h"
#include "ctl/setup/ctl_init.h"
#include "host/link/link_visit.h"
#include "host/loop/log_sink.h"

/* ---- This end ---- */

static void
look_at_item(void *owner, const struct tls_item *item)
{
    struct doctor *doctor = owner;
    const char *name = item->subject[0] == '\0' ? item->issuer : item->subject;
    int64_t days = tls_days_left(item->end, log_sink_now().wall);
    if (strstr(item->issuer, CTL_INIT_PROVISIONAL) != NULL) {
        doctor_find(doctor, DOCTOR_FAULT,
            "let your authority sign the .csr file beside it, and write its certificate over this "
            "one",
            "%s is provisional: no far bridge accepts it", doctor->config->tls.cert_file);
    } else if (item->end.ns == INT64_MAX) {
        doctor_find(
            doctor, DOCTOR_OK, NULL, "%s %s never expires", tls_item_kind_name(item->kind), name);
    } else if (days < DOCTOR_DAYS_LEFT) {
        doctor_find(doctor, DOCTOR_WARNING,
            "write a new one over it: a running bridge takes it by itself (getting-started.md)",
            "%s %s expires in %" PRId64 " days", tls_item_kind_name(item->kind), name, days);
    } else {
        doctor_find(doctor, DOCTOR_OK, NULL, "%s %s expires in %" PRId64 " days",
            tls_item_kind_name(item->kind), name, days);
    }
}

/* ---- The far end ---- */

static void
report_far(
    struct doctor *doctor, const struct config_link *link, const char *bridge, struct wall end)
{
    int64_t days = tls_days_left(end, log_sink_now().wall);
    bool soon = days < DOCTOR_DAYS_LEFT;
    doctor_find(doctor, soon ? DOCTOR_WARNING : DOCTOR_OK,
        soon ? "tell the operator of the far bridge" : NULL,
        "link %s: bridge %s and this one accept each other; its certificate expires in %" PRId64
        " days",
        link->name, bridge, days);
}

/* Both refusals come as words: of the system, or of the side that did not like a certificate. */
static const char *
advise(const char *reason)
{
    return strstr(reason, "certificate") != NULL
               ? "each side needs the authority of the other one in `tls.ca_file`, and "
                 "certificates that "
                 "name its own federation: mpregctl cert show FILE"
               : "start the far bridge, and let this port through the firewalls on the way";
}

static void
visit(struct doctor *doctor, const struct config_link *link, const struct value_address *address)
{
    struct link_visited far;
    struct reason reason;
    const struct link_target target = {
        .host = address->host, .port = address->port, .federation = link->federation
    };
    if (link_visit(doctor->tls, &target, &far, &reason)) {
        report_far(doctor, link, far.bridge, far.certificate_end);
        return;
    }
    doctor_find(doctor, DOCTOR_FAULT, advise(reason.text),
        "link %s: no connection to %s port %u: %s", link->name, address->host,
        (unsigned)address->port, reason.text);
}

/* The running bridge knows: a visitor with its certificate would take the place of its connection. */
static void
look_at_running(struct doctor *doctor, const struct config_link *link)
{
    struct wall end = { .ns = 0 };
    const json_t *state = doctor_link(doctor, link->name);
    const json_t *session = json_object_get(state, "session");
    const char *reason = ctl_text(session, "last_reason");
    if (doctor_link_is_up(doctor, link->name) &&
        value_read_time(ctl_text(session, "far_certificate_ends_at"), &end) == VALUE_OK) {
        report_far(doctor, link, ctl_text(state, "far_bridge"), end);
        return;
    }
    doctor_find(doctor, DOCTOR_FAULT,
        link->connect_count > 0
            ? advise(reason)
            : "run mpregctl doctor on the far host: that side connects, and is told what is wrong",
        "link %s is %s%s%s", link->name,
        state == NULL ? "unknown to the running bridge" : ctl_text(state, "state"),
        reason[0] == '\0' ? "" : ": ", reason);
}

static void
look_at_far(struct doctor *doctor, const struct config_link *link)
{
    if (doctor->status != NULL) {
        look_at_running(doctor, link);
    } else if (doctor->is_blocked) {
        doctor_find(doctor, DOCTOR_SKIPPED, "see ports, above",
            "link %s: not tried, since this bridge may be running", link->name);
    } else if (link->connect_count == 0) {
        doctor_find(doctor, DOCTOR_SKIPPED, "start this bridge, then run this again",
            "link %s: the far bridge connects to this one", link->name);
    }
    for (size_t i = 0; doctor->status == NULL && !doctor->is_blocked && i < link->connect_count;
         i++) {
        visit(doctor, link, &link->connect[i]);
    }
}

void
doctor_look_at_certificates(struct doctor *doctor)
{
    const struct config_bridge *config = doctor->config;
    doctor_begin(doctor, "certificates");
    if (doctor->tls == NULL) {
        return;
    }
    tls_context_list(doctor->tls, look_at_item, doctor);
    for (size_t i = 0; i < config->link_count; i++) {
        look_at_far(doctor, &config->links[i]);
    }
}
