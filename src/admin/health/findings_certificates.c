/* SPDX-License-Identifier: Apache-2.0 */
/* findings_certificates.c - findings about certificates: refused files, expiry, and a partner that refuses ours. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"
#include "config/config_bridge.h"

/* From here on, a certificate's end is worth a page. */
#define EXPIRING_NS (UINT64_C(7) * 86400 * SEC_NS)

bool
findings_has_expired_certificate(const struct findings *findings, struct span link)
{
    bool has_own = NOTED_LAST(findings, link_notes, link)->has_certificate;
    return NOTED_LAST(findings, link_notes, has_own ? link : SPAN_NONE)->has_expired_certificate;
}

/* " (the partner's side of link eu)"; or "". Our operator keeps `crl_file` current, although its lists are the partner's. */
static struct reason
place_of(const struct tls_expiry *item)
{
    const char *side = item->of_peer ? "the partner's side of " : "this side of ";
    struct reason place = { "" };
    if (item->link != NULL) {
        reason_set(
            &place, " (%slink %s)", item->kind == TLS_ITEM_REVOCATIONS ? "" : side, item->link);
    }
    return place;
}

/*
 * `mpregctl cert renew` renews when a third of the lifetime is left. Issuers of short certificates may wait longer; the rule
 * `certificate` watches those.
 */
static void
check_renewal(struct admin_bridge *admin, const struct tls_expiry *item)
{
    const struct wall now = admin->alerts.findings.now.wall;
    uint64_t lifetime_ns = wall_between(item->start, item->end);
    if (lifetime_ns >= TLS_WARNING_NS && wall_between(now, item->end) <= lifetime_ns / 4) {
        findings_say(admin, FINDING_OF_BRIDGE(FINDING_RENEWAL_OVERDUE),
            "Certificate %s%s is still in use and %s at %s; run mpregctl cert renew, unless a "
            "successor waits in its file",
            item->name, place_of(item).text, item->end.ns < now.ns ? "expired" : "expires",
            value_write_time(item->end).text);
    }
}

struct expiry_check {
    struct admin_bridge *admin;
    enum runtime_certificate_use use;
};

/* A rule may warn earlier than the list does. */
static void
report_end(
    struct admin_bridge *admin, enum runtime_certificate_use use, const struct tls_expiry *item)
{
    const struct wall now = admin->alerts.findings.now.wall;
    bool is_list = item->kind == TLS_ITEM_REVOCATIONS;
    struct reason end;
    struct reason cause;
    struct reason of_alert; /* "links:certificate:eu:peer" */
    reason_set(&end, "%s %s at %s%s", item->name, item->end.ns < now.ns ? "expired" : "expires",
        value_write_time(item->end).text, place_of(item).text);
    reason_set(&cause, "The %s %s", is_list ? "revocation list of" : tls_item_kind_name(item->kind),
        end.text);
    reason_set(
        &of_alert, "%s:%s", runtime_certificate_use_name(use), tls_item_kind_name(item->kind));
    if (item->link != NULL) {
        reason_add(&of_alert, ":%s%s", item->link, item->of_peer ? ":peer" : "");
    }
    struct finding finding = {
        .kind = tls_ends_soon(item->start, item->end, now, EXPIRING_NS)
                    ? FINDING_CERTIFICATE_EXPIRING
                    : FINDING_CERTIFICATE_ENDING,
        .subject = span_from_text(item->name),
        .cause = cause.text,
        .remedy = is_list                            ? FINDING_EXPIRED_LIST_REMEDY
                  : item->of_peer                    ? "tell the partner"
                  : item->kind == TLS_ITEM_AUTHORITY ? TLS_AUTHORITY_REMEDY
                                                     : NULL,
        .link = span_from_text(item->link),
        .party = item->of_peer && !is_list ? PARTY_PARTNER_BRIDGE : PARTY_BRIDGE,
        .alert_subject = span_from_text(of_alert.text),
        /* Siblings know by this message that they have the same alert, so it must stay that of 0.8.0. */
        .alert_message = is_list ? cause.text : end.text,
        .alert_item = span_from_text(item->name),
        .value_billionths = item->end.ns - now.ns,
    };
    /* A partner's certificate is seen only while a connection uses it, so its own dates tell when its last days began. */
    if (item->of_peer && finding.kind == FINDING_CERTIFICATE_EXPIRING) {
        uint64_t last_ns = min_u64(EXPIRING_NS, wall_between(item->start, item->end) / 10);
        finding.dated_at.ns = item->end.ns - (int64_t)last_ns;
    }
    if (tls_ends_soon(item->start, item->end, now, TLS_WARNING_NS)) {
        findings_report(admin, &finding);
    } else {
        (void)findings_raise_rules(admin, &finding);
    }
}

static void
check_expiry(void *owner, const struct tls_expiry *item)
{
    const struct expiry_check *check = owner;
    struct findings *findings = &check->admin->alerts.findings;
    struct link_notes *notes = NOTE(findings, link_notes, span_from_text(item->link));
    bool is_of_links = check->use == RUNTIME_CERTIFICATE_LINKS;
    bool is_list = item->kind == TLS_ITEM_REVOCATIONS;
    notes->has_far_chain |= item->of_peer && !item->of_authority_file;
    if (item->end.ns < findings->now.wall.ns) {
        bool is_of_own_chain = !is_list && !item->of_peer && !item->of_authority_file;
        notes->has_expired_list |= is_list;
        notes->has_expired_certificate |= is_of_own_chain && is_of_links;
        notes->has_expired_cluster_certificate |=
            is_of_own_chain && check->use == RUNTIME_CERTIFICATE_CLUSTER;
    }
    if (tls_ends_soon(item->start, item->end, findings->now.wall, UINT64_MAX)) {
        report_end(check->admin, check->use, item);
    }
    if (is_of_links && !item->of_peer && item->kind == TLS_ITEM_CERTIFICATE) {
        notes->has_certificate = true;
        check_renewal(check->admin, item);
    }
}

/* Whether this bridge of the partner has no resume window, so that its session stays on its connection. */
static bool
cannot_resume(const struct admin_bridge *admin, const char *link, const char *bridge)
{
    uint32_t id = SESSION_NONE;
    if (!bridge_find_session(admin->bridge, span_from_text(link), &id)) {
        return false;
    }
    for (; id != SESSION_NONE; id = bridge_next_session(admin->bridge, id)) {
        const struct bridge_link_stats stats = bridge_session_stats(admin->bridge, id);
        if (span_is(stats.far_bridge, bridge)) {
            return stats.session->far_cannot_resume;
        }
    }
    return false;
}

static void
report_outdated(void *owner, const char *link, const char *bridge)
{
    if (!cannot_resume(owner, link, bridge)) {
        findings_say(owner,
            FINDING_OF_LINK(FINDING_CERTIFICATE_NOT_ACCEPTED, span_from_text(link),
                .code = { CAUSE_UNTRUSTED, SIDE_OURS }),
            "link %s: bridge %s has not accepted our new certificate, or we refuse its own, or new "
            "connections do not get through",
            link, bridge);
    }
}

/* Report each link whose own certificate is refused, and that has an earlier one or is up with `tls.cert_file`. Otherwise `link-down` names the file. */
static void
check_own_certificates(struct admin_bridge *admin, const struct tls_context *tls)
{
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct config_link *config = admin_bridge_link_config(admin, i);
        if (config == NULL || config->cert_file == NULL) {
            continue;
        }
        const struct span link = span_from_text(config->name);
        const char *error = tls_context_link_own_fault(tls, link);
        if (error != NULL && (tls_context_link_has_certificate(tls, link) ||
                                 bridge_link_stats(admin->bridge, i).state == LINK_UP)) {
            findings_say(admin, FINDING_OF_LINK(FINDING_CERTIFICATE_REFUSED, link),
                "New certificate files of link %.*s are refused: %s", SPAN_ARGS(link), error);
        }
    }
}

void
findings_check_certificates(struct admin_bridge *admin)
{
    const struct admin_source *source = &admin->admin.source;
    const struct runtime *runtime = admin->admin.runtime;
    for (enum runtime_certificate_use use = 0; use < RUNTIME_CERTIFICATE_USE_COUNT; use++) {
        findings_report_error(admin, FINDING_CERTIFICATE_REFUSED,
            "New certificate files are refused",
            runtime == NULL ? NULL : runtime_certificates_fault(runtime, use), NULL);
        if (source->list_expiries != NULL) {
            source->list_expiries(
                source->owner, use, check_expiry, &(struct expiry_check){ admin, use });
        }
    }
    if (runtime != NULL && runtime_link_certificates(runtime) != NULL) {
        check_own_certificates(admin, runtime_link_certificates(runtime));
    }
    /* Without a resume window, a session never moves to a new connection. */
    if (runtime != NULL && admin->config != NULL && admin->config->resume_window_ns > 0) {
        runtime_list_outdated(runtime, report_outdated, admin);
    }
}
