/* SPDX-License-Identifier: Apache-2.0 */
/* findings_certificates.c - findings about certificates: refused files, expiry, and a partner that refuses ours. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "config/config_bridge.h"

/* From here on, a certificate's end is worth a page. */
#define EXPIRING_NS (UINT64_C(7) * 86400 * SEC_NS)

/* So many certificates that no connection uses keep their dates, the newest first. */
#define UNSEEN_EXPIRIES_MAX 256u

bool
findings_has_expired_certificate(const struct findings *findings, struct span link)
{
    bool has_own = NOTED_LAST(findings, link_notes, link)->has_certificate;
    return NOTED_LAST(findings, link_notes, has_own ? link : SPAN_NONE)->has_expired_certificate;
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
    struct link_notes *notes =
        NOTE(&admin->alerts.findings, link_notes, span_from_text(item->link));
    notes->has_certificate = true;
    uint64_t lifetime_ns = (uint64_t)item->end.ns - (uint64_t)item->start.ns;
    if (lifetime_ns < TLS_WARNING_NS ||
        admin->alerts.findings.now.wall.ns < item->end.ns - (int64_t)(lifetime_ns / 4)) {
        return;
    }
    reason_set(&cause, "Certificate %s", item->name);
    if (item->link != NULL) {
        reason_add(&cause, " (link %s)", item->link);
    }
    reason_add(&cause,
        " is still in use and %s at %s; run mpregctl cert renew, unless a successor waits in its "
        "file",
        item->end.ns < admin->alerts.findings.now.wall.ns ? "expired" : "expires",
        value_write_time(item->end).text);
    findings_report(
        admin, &(struct finding){ .kind = FINDING_RENEWAL_OVERDUE, .cause = cause.text });
}

struct reason
findings_subject_of_expiry(enum runtime_certificate_use use, const struct tls_expiry *item)
{
    struct reason subject;
    reason_set(
        &subject, "%s:%s", runtime_certificate_use_name(use), tls_item_kind_name(item->kind));
    if (item->link != NULL) {
        reason_add(&subject, ":%s%s", item->link, item->of_peer ? ":peer" : "");
    }
    return subject;
}

/* By the cause of a finding about an end of validity. */
struct expiry_notes {
    struct instant since;
    struct instant seen_at;
};

static struct instant
note_expiry(struct findings *findings, struct span cause)
{
    const struct instant known = NOTED_LAST(findings, expiry_notes, cause)->since;
    const struct instant since = known.ns != 0 ? known : findings->now.mono;
    *NOTE(findings, expiry_notes, cause) = (struct expiry_notes){ since, findings->now.mono };
    return since;
}

/* A partner's certificate is seen only while a connection uses it, and a break must not date its finding anew. */
static void
keep_unseen_expiries(struct findings *findings)
{
    uint32_t count = 0;
    NOTES_EACH (expiry_notes, last, &findings->notes.last) {
        const struct span cause = round_notes_key(last)->name;
        if (NOTED(findings, expiry_notes, cause)->since.ns == 0 &&
            instant_between(last->seen_at, findings->now.mono) < EXPIRING_NS &&
            count++ < UNSEEN_EXPIRIES_MAX) {
            *NOTE(findings, expiry_notes, cause) = *last;
        }
    }
}

struct expiry_check {
    struct admin_bridge *admin;
    enum runtime_certificate_use use;
};

static void
check_expiry(void *owner, const struct tls_expiry *item)
{
    const struct expiry_check *check = owner;
    struct admin_bridge *admin = check->admin;
    struct wall now = admin->alerts.findings.now.wall;
    struct reason cause;
    if (item->end.ns == INT64_MAX || !tls_ends_soon(item->start, item->end, now, TLS_WARNING_NS)) {
        return;
    }
    /* Our operator keeps `crl_file` current, although its lists are the partner's. */
    bool is_list = item->kind == TLS_ITEM_REVOCATIONS;
    struct link_notes *notes =
        NOTE(&admin->alerts.findings, link_notes, span_from_text(item->link));
    if (item->end.ns < now.ns) {
        bool is_of_own_chain = !is_list && !item->of_peer && !item->of_authority_file;
        notes->has_expired_list |= is_list;
        notes->has_expired_certificate |=
            is_of_own_chain && check->use == RUNTIME_CERTIFICATE_LINKS;
        notes->has_expired_cluster_certificate |=
            is_of_own_chain && check->use == RUNTIME_CERTIFICATE_CLUSTER;
    }
    reason_set(&cause, "The %s %s", is_list ? "revocation list of" : tls_item_kind_name(item->kind),
        item->name);
    if (item->link != NULL) {
        reason_add(&cause, " (link %s)", item->link);
    }
    reason_add(&cause, " %s at %s", item->end.ns < now.ns ? "expired" : "expires",
        value_write_time(item->end).text);
    const struct reason of_alert = findings_subject_of_expiry(check->use, item);
    struct finding finding = {
        .is_acknowledged = alert_book_is_acknowledged(&admin->alerts.book,
            config_condition_name(CONDITION_CERTIFICATE), span_from_text(of_alert.text)),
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
    };
    if (item->of_peer && finding.kind == FINDING_CERTIFICATE_EXPIRING) {
        finding.since = note_expiry(&admin->alerts.findings, span_from_text(cause.text));
    }
    findings_report(admin, &finding);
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
    if (cannot_resume(owner, link, bridge)) {
        return;
    }
    struct reason cause;
    reason_set(&cause,
        "link %s: bridge %s has not accepted our new certificate, or we refuse its own, or new "
        "connections do not get through",
        link, bridge);
    findings_report(
        owner, &(struct finding){ FINDING_CERTIFICATE_NOT_ACCEPTED, span_from_text(link),
                   .cause = cause.text, .code = { CAUSE_UNTRUSTED, SIDE_OURS },
                   .link = span_from_text(link) });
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
        struct reason cause;
        if (error != NULL && (tls_context_link_has_certificate(tls, link) ||
                                 bridge_link_stats(admin->bridge, i).state == LINK_UP)) {
            reason_set(&cause, "New certificate files of link %.*s are refused: %s",
                SPAN_ARGS(link), error);
            findings_report(admin, &(struct finding){ FINDING_CERTIFICATE_REFUSED, link,
                                       .cause = cause.text, .link = link });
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
    keep_unseen_expiries(&admin->alerts.findings);
    if (runtime != NULL && runtime_link_certificates(runtime) != NULL) {
        check_own_certificates(admin, runtime_link_certificates(runtime));
    }
    if (source->list_expiries != NULL) {
        source->list_expiries(source->owner, RUNTIME_CERTIFICATE_LINKS, check_renewal, admin);
    }
    /* Without a resume window, a session never moves to a new connection. */
    if (runtime != NULL && admin->config != NULL && admin->config->resume_window_ns > 0) {
        runtime_list_outdated(runtime, report_outdated, admin);
    }
}
