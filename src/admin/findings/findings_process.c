/* SPDX-License-Identifier: Apache-2.0 */
/* findings_process.c - findings about the bridge itself: reloads, certificates, memory and the webhook. */
#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "admin/findings/findings.h"
#include "config/policy_store.h"

/* How long a finding lasts after the last function was dropped. */
#define DROPPED_NS (UINT64_C(3600) * SEC_NS)

static void
check_reloads(struct admin_bridge *admin)
{
    const struct admin *base = &admin->admin;
    const char *of_policies =
        admin->policies == NULL ? "" : policy_store_status(admin->policies)->refusal.text;
    findings_report_error(
        admin, FINDING_RELOAD_REFUSED, "The last reload of the policies was refused", of_policies);
    if (of_policies[0] == '\0' && base->reloader != NULL) {
        findings_report_error(admin, FINDING_RELOAD_REFUSED, "The last reload was refused",
            reloader_status(base->reloader)->refusal.text);
    }
    for (enum runtime_certificate_use use = 0;
         base->runtime != NULL && use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        findings_report_error(admin, FINDING_CERTIFICATE_REFUSED,
            "New certificate files are refused", runtime_certificates_fault(base->runtime, use));
    }
}

/*
 * `mpregctl cert renew` renews when a third of the lifetime is left. Issuers of short certificates may wait longer; the rule
 * `certificate` watches those.
 */
static void
check_renewal(void *owner, const struct tls_expiry *item)
{
    struct admin_bridge *admin = owner;
    struct reason cause;
    if (item->of_peer || item->kind != TLS_ITEM_CERTIFICATE || item->end.ns <= item->start.ns) {
        return;
    }
    uint64_t lifetime_ns = (uint64_t)item->end.ns - (uint64_t)item->start.ns;
    if (lifetime_ns < TLS_WARNING_NS ||
        admin->alerts.findings.now.wall.ns < item->end.ns - (int64_t)(lifetime_ns / 4)) {
        return;
    }
    reason_set(&cause,
        "Certificate %s has not been renewed and expires at %s; run mpregctl cert renew",
        item->name, value_write_time(item->end).text);
    findings_report(
        admin, &(struct finding){ .kind = FINDING_RENEWAL_OVERDUE, .cause = cause.text });
}

static void
check_expiry(void *owner, const struct tls_expiry *item)
{
    struct admin_bridge *admin = owner;
    struct wall now = admin->alerts.findings.now.wall;
    struct reason cause;
    if (item->end.ns == INT64_MAX || !tls_ends_soon(item->start, item->end, now, TLS_WARNING_NS)) {
        return;
    }
    reason_set(&cause, "The %s %s", tls_item_kind_name(item->kind), item->name);
    if (item->link != NULL) {
        reason_add(&cause, " (link %s)", item->link);
    }
    reason_add(&cause, " %s at %s", item->end.ns < now.ns ? "expired" : "expires",
        value_write_time(item->end).text);
    findings_report(
        admin, &(struct finding){ FINDING_CERTIFICATE_ENDING, span_from_text(item->name),
                   .cause = cause.text, .remedy = item->of_peer ? "tell the partner" : NULL });
}

static void
check_certificates(struct admin_bridge *admin)
{
    const struct admin_source *source = &admin->admin.source;
    if (source->list_expiries == NULL) {
        return;
    }
    source->list_expiries(source->owner, RUNTIME_CERTIFICATE_LINKS, check_renewal, admin);
    for (enum runtime_certificate_use use = 0; use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        source->list_expiries(source->owner, use, check_expiry, admin);
    }
}

static void
check_memory(struct admin_bridge *admin)
{
    struct admin_alerts *alerts = &admin->alerts;
    struct reason cause;
    uint64_t dropped = bridge_stats(admin->bridge).functions_dropped;
    if (dropped != alerts->functions_dropped) {
        alerts->functions_dropped = dropped;
        alerts->dropped_until = instant_after(alerts->findings.now.mono, DROPPED_NS);
    }
    if (!instant_reached(alerts->dropped_until, alerts->findings.now.mono)) {
        reason_set(
            &cause, "Functions dropped for lack of memory: %" PRIu64 "; raise memory_max", dropped);
        findings_report(admin, &(struct finding){ .kind = FINDING_FUNCTIONS_DROPPED,
                                   .cause = cause.text,
                                   .value_billionths = (int64_t)(dropped * SEC_NS) });
    }
}

void
findings_check_process(struct admin_bridge *admin)
{
    const struct alert_sender *sender = &admin->alerts.sender;
    check_memory(admin);
    check_reloads(admin);
    check_certificates(admin);
    findings_report_error(admin, FINDING_WEBHOOK_FAILING, "alerts do not reach the webhook",
        sender->target.url == NULL ? NULL : sender->fault.text);
}
