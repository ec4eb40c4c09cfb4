/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_certificates.c - whose time runs out, and whether both ends of each link accept each other. */
#include <inttypes.h>
#include <string.h>

#include "ctl/common/ctl_problems.h"
#include "ctl/common/ctl_socket.h"
#include "ctl/doctor/ctl_doctor.h"
#include "host/link/link_remedy.h"
#include "host/link/link_visit.h"
#include "host/loop/log_sink.h"

/* ---- This end ---- */

static void
look_at_item(void *owner, const struct tls_item *item)
{
    struct doctor *doctor = owner;
    if (item->kind == TLS_ITEM_CERTIFICATE && !tls_context_names_itself(doctor->tls)) {
        doctor_find(doctor, DOCTOR_OK, NULL,
            "partners need one of these as the `identity` of their link: %s", item->names);
    }
}

/* "expires in 12 days" */
static struct reason
say_end(struct wall end)
{
    struct reason words = { "has expired" };
    struct wall now = log_sink_now().wall;
    int64_t days = tls_days_left(end, now);
    if (days >= 2) {
        reason_set(&words, "expires in %" PRId64 " days", days);
    } else if (days >= 0) {
        reason_set(&words, "expires in %s", ctl_duration((double)(end.ns - now.ns) / 1e9).text);
    }
    return words;
}

static const char *
remedy_of(const struct tls_expiry *item)
{
    if (item->kind == TLS_ITEM_REVOCATIONS) {
        return "fetch the authority's new list into `crl_file`; the bridge takes it by itself";
    }
    if (item->kind == TLS_ITEM_AUTHORITY && !item->of_peer) {
        return TLS_AUTHORITY_REMEDY;
    }
    return item->of_peer ? "tell the partner"
                         : "run mpregctl cert renew, or write a new one over it: a running "
                           "bridge takes it by itself (docs/tasks/certificates.md)";
}

static void
look_at_expiry(void *owner, const struct tls_expiry *item)
{
    struct doctor *doctor = owner;
    struct reason link = { "" };
    bool soon = tls_ends_soon(item->start, item->end, log_sink_now().wall, TLS_WARNING_NS);
    if (soon && doctor->has_findings) {
        return;
    }
    if (item->link != NULL) {
        reason_set(&link, "link %s: ", item->link);
    }
    doctor_find(doctor, soon ? DOCTOR_WARNING : DOCTOR_OK, soon ? remedy_of(item) : NULL,
        "%s%s %s %s", link.text, tls_item_kind_name(item->kind), item->name,
        say_end(item->end).text);
}

static void
warn_of_expiry(void *owner, const struct tls_expiry *item)
{
    if (tls_ends_soon(item->start, item->end, log_sink_now().wall, TLS_WARNING_NS)) {
        look_at_expiry(owner, item);
    }
}

/* ---- The far end ---- */

static void
report_far(
    struct doctor *doctor, const struct config_link *link, const char *bridge, struct wall end)
{
    doctor_find(doctor, DOCTOR_OK, NULL,
        "link %s: bridge %s and this one accept each other%s; its certificate %s", link->name,
        bridge, doctor->status != NULL ? " on their open connection" : "", say_end(end).text);
}

static void
visit(struct doctor *doctor, const struct config_link *link, const struct value_address *address)
{
    struct link_visited far = { .cause = CONN_CAUSE_NO_MEMORY };
    struct link_options options;
    struct reason reason = { "out of memory" };
    const struct link_target target = { .link = span_from_text(link->name),
        .host = address->host,
        .port = address->port,
        .path = address->path,
        .federation = link->federation,
        .mss = link->mss };
    bool has_options = config_link_options(link, &options);
    options.takes_many = false; /* otherwise another address could answer for this one */
    if (has_options && link_visit(doctor->tls, &options, &target, &far, &reason)) {
        report_far(doctor, link, far.bridge, far.expiries.of[TLS_ITEM_CERTIFICATE].end);
        tls_expiries_list(&far.expiries, link->name, true, warn_of_expiry, doctor);
        return;
    }
    doctor_find(doctor, DOCTOR_FAULT, link_remedy(far.cause), "link %s: no connection to %s: %s",
        link->name, ctl_socket_describe(address).text, reason.text);
}

/* The running bridge knows: a visitor with its certificate would take the place of its connection. */
static void
look_at_running(struct doctor *doctor, const struct config_link *link)
{
    struct wall end = { .ns = 0 };
    const json_t *state = doctor_link(doctor, link->name);
    if (doctor_link_is_up(doctor, link->name) &&
        value_read_time(ctl_text(state, "session.far_certificate_ends_at"), &end) == VALUE_OK) {
        report_far(doctor, link, ctl_text(state, "far_bridge"), end);
    } else if (state == NULL) {
        doctor_find(doctor, DOCTOR_FAULT, "mpregctl reload",
            "link %s is unknown to the running bridge", link->name);
    }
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
            "link %s: the partner's bridge connects to this one", link->name);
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
    doctor_check(doctor, DOCTOR_WARNING,
        (struct config_check){ config, doctor->tls, .kinds = CTL_PROBLEMS_WARNINGS });
    if (doctor->tls == NULL) {
        return;
    }
    tls_context_list(doctor->tls, look_at_item, doctor);
    tls_context_list_expiries(doctor->tls, NULL, look_at_expiry, doctor);
    for (size_t i = 0; i < config->link_count; i++) {
        look_at_far(doctor, &config->links[i]);
    }
}
