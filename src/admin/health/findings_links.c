/* SPDX-License-Identifier: Apache-2.0 */
/* findings_links.c - findings about links and their sessions. A link that its operator has closed has only that one. */
#include <inttypes.h>

#include "admin/health/findings.h"
#include "admin/health/flows.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/admin_link_stats.h"
#include "bridge/cache/cache_view.h"
#include "config/config_link.h"
#include "config/value/value.h"
#include "host/link/link_remedy.h"

/* A session flaps if it has broken more often than this, with less than the quiet time between the breaks. */
#define FLAPS_MAX      3u
#define FLAPS_QUIET_NS (600 * SEC_NS)

/* A reload can replace a link in several steps, so a removed partner stays known for this long. */
#define REMOVED_PARTNER_NS (10 * SEC_NS)

/* A damped link counts as up again once it has lasted for so long. */
#define STEADY_NS (2 * SEC_NS)

/* So long may one of a partner's bridges be away, as for a restart, before the alert about its certificate ends. */
#define BRIDGE_AWAY_NS (300 * SEC_NS)

/* A link counts as overloaded for so long after it has refused a call. */
#define OVERLOADED_NS (60 * SEC_NS)

static void
report_closed(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct span name = link->name;
    struct reason remedy = { "to reopen it, remove that line and reload" };
    const struct finding *finding =
        FINDING_OF_LINK(FINDING_LINK_CLOSED, name, .remedy = remedy.text);
    switch (link->block) {
    case LINK_BLOCK_FILES:
        findings_say(
            admin, finding, "link %.*s is disabled by enabled: false in its file", SPAN_ARGS(name));
        break;
    case LINK_BLOCK_FEDERATION:
        reason_set(&remedy, "to end the block: mpregctl link enable %.*s --all", SPAN_ARGS(name));
        findings_say(
            admin, finding, "partner %.*s is blocked on all bridges", SPAN_ARGS(link->federation));
        break;
    case LINK_BLOCK_NONE:
        reason_set(&remedy, "to reopen it: mpregctl link enable %.*s", SPAN_ARGS(name));
        findings_say(admin, finding, "link %.*s is %s on this bridge", SPAN_ARGS(name),
            link->disabled ? "disabled" : "drained");
        break;
    }
}

/* Whether the link may be down only because neither this process nor the partner has had time to dial. */
static bool
is_starting(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    return link->session->last_cause == CONN_CAUSE_NONE &&
           findings_is_young(admin, FINDINGS_PRESENT_S * SEC_NS);
}

/* The refused dial that explains a link which is down and does not dial itself, unless its session names a certificate already; or NULL. */
static const struct refused_dial *
find_refused_dial(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    return link->state == LINK_UP || link->dials ||
                   conn_cause_is_distrust(link->session->last_cause)
               ? NULL
               : refused_dials_find(&admin->refused_dials, session_name_link(link->name),
                     link->session->heard_at, admin->alerts.findings.now.mono);
}

/* Whether the previous round has found an expired list in the `crl_file` that the link uses. */
static bool
has_expired_list(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct config_link *config = admin_bridge_link_config(admin, link->index);
    bool has_own_trust = config != NULL && (config->ca_file != NULL || config->crl_file != NULL);
    return NOTED_LAST(&admin->alerts.findings, link_notes, has_own_trust ? link->name : SPAN_NONE)
        ->has_expired_list;
}

/* Why the link's own TLS files let no connection pass, as with a damaged `ca_file`; or NULL. */
static const char *
find_file_fault(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct runtime *runtime = admin->admin.runtime;
    const struct tls_context *tls = runtime == NULL ? NULL : runtime_link_certificates(runtime);
    return tls == NULL ? NULL : tls_context_link_fatal_fault(tls, session_name_link(link->name));
}

/* The result of find_file_fault(), unless it is an expired list or the session's error names it already; else NULL. */
static const char *
find_unnamed_fault(
    const struct admin_bridge *admin, const struct bridge_link_stats *link, enum conn_cause named)
{
    bool is_named = named == CONN_CAUSE_OWN_CERTIFICATE || named == CONN_CAUSE_AUTHORITY_FILE ||
                    named == CONN_CAUSE_REVOCATION_LIST;
    return has_expired_list(admin, link) || is_named ? NULL : find_file_fault(admin, link);
}

static bool
is_ended_far(const struct link_session_stats *stats)
{
    return stats->ended_far || (stats->has_dial_failed && stats->is_dial_refused_far);
}

struct finding_code
findings_code_of_end(const struct link_session_stats *stats)
{
    return finding_code_of(stats->last_cause, is_ended_far(stats));
}

/* The cause that this bridge has found itself at the session's end, or at the refused dial. `dial` may be NULL. */
static enum conn_cause
own_cause_of(const struct bridge_link_stats *link, const struct refused_dial *dial)
{
    bool is_far = dial != NULL ? dial->is_by_peer : is_ended_far(link->session);
    return is_far ? CONN_CAUSE_NONE : dial != NULL ? dial->cause : link->session->last_cause;
}

/* Add a recent dial of the partner that has failed over a certificate, and our files that are expired or unusable. Returns the code of all that. */
static struct finding_code
add_certificate_faults(struct reason *text, const struct admin_bridge *admin,
    const struct bridge_link_stats *link, const struct refused_dial *dial)
{
    struct finding_code code = dial != NULL ? finding_code_of(dial->cause, dial->is_by_peer)
                                            : findings_code_of_end(link->session);
    enum conn_cause named = own_cause_of(link, dial);
    const char *fault = find_unnamed_fault(admin, link, named);
    if (dial != NULL) {
        reason_add(text, "; at a recent dial of this bridge, in the partner's name: %s",
            dial->reason.text);
    }
    if (findings_has_expired_certificate(&admin->alerts.findings, link->name)) {
        bool is_named = code.cause == CAUSE_INVALID_CERTIFICATE && code.side == SIDE_OURS;
        reason_add(
            text, "%s", is_named ? "" : "; our certificate has expired, or its authority has");
        code = (struct finding_code){ CAUSE_INVALID_CERTIFICATE, SIDE_OURS };
    }
    if (has_expired_list(admin, link)) {
        reason_add(text, "%s",
            named == CONN_CAUSE_REVOCATION_LIST ? "" : "; a CRL in our crl_file has expired");
        /* With that list, we refuse any certificate. */
        code = code.side == SIDE_PARTNER ? (struct finding_code){} : code;
    }
    if (fault != NULL) {
        reason_add(text, "; a file of ours is unusable: %s", fault);
    }
    return code;
}

static enum finding_party
party_of_clone(const struct link_session_stats *stats)
{
    return stats->is_own_clone ? PARTY_BRIDGE : PARTY_PARTNER_BRIDGE;
}

/* Whether two processes with one name displaced each other at the session's last break. */
static bool
has_clone_broken(const struct link_session_stats *stats)
{
    return !instant_reached(stats->clone_until,
        stats->broke_at.ns == INSTANT_NEVER.ns ? stats->up_since : stats->broke_at);
}

/* A refusal counts against the bridge that refuses. Silence, a reset or a closed port may be the work of a firewall. */
enum finding_party
findings_party_of_end(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    enum conn_cause cause = link->session->last_cause;
    if (link->held || findings_has_expired_certificate(&admin->alerts.findings, link->name) ||
        find_file_fault(admin, link) != NULL) {
        return PARTY_BRIDGE;
    }
    /* A link that stays down after the clone has gone has another cause. */
    if (has_clone_broken(link->session) && cause != CONN_CAUSE_SHUTDOWN &&
        cause != CONN_CAUSE_DISABLED &&
        (link->state == LINK_UP ||
            (!link->session->has_dial_failed &&
                !instant_reached(link->session->clone_until, admin->alerts.findings.now.mono)))) {
        return party_of_clone(link->session);
    }
    if (link->session->ended_far || cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER) {
        return PARTY_PARTNER_BRIDGE;
    }
    if (cause == CONN_CAUSE_NO_MEMORY) {
        return PARTY_BRIDGE;
    }
    /* A dialer that an expired list has refused leaves no cause in the session. */
    return conn_cause_is_distrust(cause) ||
                   (has_expired_list(admin, link) && cause == CONN_CAUSE_NONE)
               ? PARTY_BRIDGE
               : PARTY_PATH;
}

const struct link_outage *
findings_last_outage(const struct findings *findings, struct span link)
{
    return NOTED_LATELY(findings, link_outage, link);
}

static void
note_outage(struct findings *findings, struct span link, struct link_outage outage)
{
    outage.refused_dial = round_notes_copy(&findings->notes, outage.refused_dial);
    *NOTE(findings, link_outage, link) = outage;
}

/* The outage stays with the connection that has ended it. A later break can pass between two rounds. */
static void
keep_outage(struct findings *findings, const struct bridge_link_stats *link)
{
    const struct link_outage *last = NOTED_LAST(findings, link_outage, link->name);
    if (last->party != PARTY_OF_ROW &&
        instant_between(last->until, link->session->up_since) <= FINDINGS_PRESENT_S * SEC_NS) {
        note_outage(findings, link->name, *last);
    }
}

bool
findings_is_link_down(const struct findings *findings, const struct bridge_link_stats *link)
{
    return link->state != LINK_UP ||
           (link->damped && !link->disabled &&
               instant_between(link->session->up_since, findings->now.mono) < STEADY_NS &&
               instant_between(NOTED_LAST(findings, link_outage, link->name)->until,
                   findings->now.mono) < STEADY_NS);
}

bool
findings_find_link(
    const struct admin_bridge *admin, struct span name, struct bridge_link_stats *link)
{
    uint32_t id = SESSION_NONE;
    if (!bridge_find_session(admin->bridge, name, &id)) {
        return false;
    }
    *link = bridge_link_stats(admin->bridge, session_id_link(id));
    return true;
}

/* The remedy of `link-down`. `dial` is the result of find_refused_dial(). */
static struct reason
choose_remedy(const struct admin_bridge *admin, const struct bridge_link_stats *link,
    const struct refused_dial *dial)
{
    enum conn_cause cause = link->session->last_cause;
    bool has_error = link->session->last_reason[0] != '\0';
    const char *prefix = "";
    const char *remedy = link_remedy(cause);
    if (bridge_is_stopping(admin->bridge)) {
        remedy = "this bridge is stopping; look again after its next start";
    } else if (bridge_link_view(link) == BRIDGE_LINK_DRAINING) {
        remedy = "wait until it is drained; mpregctl topics on the bridge that drains says what a "
                 "backlog waits for";
    } else if (find_unnamed_fault(admin, link, own_cause_of(link, NULL)) != NULL) {
        remedy = "repair that file; the bridge takes it by itself";
    } else if (dial != NULL) {
        prefix = "if the partner confirms that dial: ";
        remedy = link_remedy(dial->cause);
    } else if (!has_error && has_expired_list(admin, link)) {
        remedy = FINDING_EXPIRED_LIST_REMEDY;
    } else if (!has_error && link->dials) {
        remedy = "look again when the first dial has ended";
    } else if (!has_error && admin_partners_find_cover(admin, link) != NULL) {
        remedy = "the partner has not dialed this bridge since its start: if the bridge is new, "
                 "announce its address with mpregctl peer update; else check the firewall";
    } else if (!link->dials && cause == CONN_CAUSE_FRONT_END) {
        remedy = "check that the partner's bridge runs, and that your front end or balancer still "
                 "leads to this bridge";
    }
    struct reason text;
    reason_set(
        &text, "%s%s", prefix, remedy != NULL ? remedy : finding_row(FINDING_LINK_DOWN)->remedy);
    return text;
}

static void
report_down(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    /* A link that drains has not ended, so its last reason is that of an earlier session. */
    bool drains = bridge_link_view(link) == BRIDGE_LINK_DRAINING;
    const char *error = drains ? "it waits for its calls, or for publications that a sibling lacks"
                               : link->session->last_reason;
    struct reason cause;
    reason_set(&cause, "link %.*s is %s%s%s", SPAN_ARGS(link->name),
        link->state == LINK_UP ? "up only for moments"
                               : bridge_link_view_name(bridge_link_view(link)),
        error[0] == '\0' ? "" : ": ", error);
    const struct refused_dial *dial = find_refused_dial(admin, link);
    const struct finding_code code = add_certificate_faults(&cause, admin, link, dial);
    const char *cover = flow_ways_find_cover(admin, link);
    if (cover != NULL) {
        reason_add(&cause, "; %s carries its traffic", cover);
    }
    const struct reason remedy = choose_remedy(admin, link, dial);
    const struct span name = link->name;
    struct findings *findings = &admin->alerts.findings;
    struct link_outage outage = *NOTED_LAST(findings, link_outage, link->name);
    if (instant_between(outage.until, findings->now.mono) > FINDINGS_PRESENT_S * SEC_NS) {
        outage = (struct link_outage){ 0 };
    }
    /* This bridge's stop has ended the link, unless an earlier fault has. */
    bool is_of_stop = bridge_is_stopping(admin->bridge) &&
                      (outage.party == PARTY_OF_ROW || outage.party == PARTY_BRIDGE);
    struct reason message = cause;
    message.text[0] = 'L';
    struct finding finding = { FINDING_LINK_DOWN, name, .cause = cause.text, .code = code,
        .remedy = remedy.text, .link = name,
        .party = is_of_stop ? PARTY_BRIDGE : findings_party_of_end(admin, link),
        .is_mild = cover != NULL,
        /* The label lets Prometheus tell lost redundancy from an outage. */
        .explained_by = cover != NULL ? FINDING_COVERED : NULL,
        .is_returning =
            link->state == LINK_GREETING || link->state == LINK_SYNCING || link->state == LINK_UP,
        .alert_message = message.text,
        .origin = NOTED_LAST(findings, link_notes, link->name)->lost_origin,
        .is_of_new_partner = findings_is_new_partner(findings, link) };
    /* Nothing proves who has dialed, so that counts only where no bridge has named a cause. */
    bool is_by_dial = dial != NULL && finding.party == PARTY_PATH;
    if (is_by_dial) {
        finding.party = dial->is_by_peer ? PARTY_PARTNER_BRIDGE : PARTY_BRIDGE;
    } else if (finding.party == PARTY_PATH && is_starting(admin, link)) {
        finding.party = PARTY_BRIDGE;
        finding.code.cause = CAUSE_JUST_STARTED;
        reason_add(&cause, "; this bridge has just started");
    }
    /* Traffic is interrupted only from the time when nothing else carries it. */
    const struct instant down_at = findings_first_seen(findings, &finding, TIMER_FOUND);
    finding.since = cover != NULL ? down_at : findings_first_seen(findings, &finding, TIMER_GRAVE);
    /* A link that is returning has forgotten the refused dial. */
    if (outage.party == PARTY_OF_ROW || !finding.is_returning) {
        outage.party = finding.party;
        outage.refused_dial = is_by_dial ? span_from_text(dial->reason.text) : SPAN_NONE;
        outage.dial_code = is_by_dial ? code : (struct finding_code){};
    }
    /* A sibling's link may return just before ours. */
    outage.since = cover != NULL ? outage.since : finding.since;
    outage.until = findings->now.mono;
    note_outage(findings, link->name, outage);
    findings_report(admin, &finding);
}

/*
 * A link with max_bridges dials the addresses that have no connection. With a connection for each item of `connect`, a failure is
 * probably only that of a name's other address family.
 */
static bool
has_unconnected_address(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct config_link *config = admin_bridge_link_config(admin, link->index);
    return config != NULL && link->bridges_up < config->connect_count;
}

/* A finding about a failed dial. As in findings_party_of_end(), a refused certificate counts against the bridge that refuses. */
static struct finding
begin_dial_finding(enum finding_kind kind, struct span link, enum conn_cause cause, bool is_far)
{
    return (struct finding){ kind, link, .code = finding_code_of(cause, is_far),
        .remedy = link_remedy(cause), .link = link,
        .party = cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER ? PARTY_PARTNER_BRIDGE
                 : conn_cause_is_distrust(cause)          ? PARTY_BRIDGE
                                                          : PARTY_PATH };
}

static void
check_addresses(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct link_session_stats *search = admin_link_failed_search(admin, link->index);
    if (search == NULL) {
        return;
    }
    struct finding finding = begin_dial_finding(
        FINDING_RECONNECT_FAILING, link->name, search->last_cause, is_ended_far(search));
    if (admin_link_redial_error(admin, link) != NULL) {
        findings_say(admin, &finding, "Link %.*s will stay down after its next break: %s",
            SPAN_ARGS(link->name), search->last_reason);
    } else if (has_unconnected_address(admin, link)) {
        finding.kind = FINDING_ADDRESS_FAILING;
        findings_say(admin, &finding, "link %.*s: another of the partner's addresses fails: %s",
            SPAN_ARGS(link->name), search->last_reason);
    }
}

/* Whether an earlier session of the link fails to move with the same code. */
static bool
repeats_move(const struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    for (uint32_t id = session->index; id != SESSION_NONE && id != session->session_id;
         id = admin_bridge_session_after(admin, id)) {
        const struct bridge_link_stats earlier = bridge_session_stats(admin->bridge, id);
        if (earlier.moves &&
            earlier.session->dial_refusal_cause == session->session->dial_refusal_cause) {
            return true;
        }
    }
    return false;
}

/* A session that cannot replace its connection works only until that connection breaks. */
static void
report_move(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    const struct link_session_stats *stats = session->session;
    const char *refusal = admin_bridge_recent_alert(admin, admin->alerts.findings.now.mono);
    const struct finding finding = begin_dial_finding(FINDING_RECONNECT_FAILING,
        session_name_link(session->name), stats->dial_refusal_cause, stats->is_dial_refused_far);
    bool has_error = stats->dial_refusal[0] != '\0';
    findings_say(admin, &finding, "Link %.*s cannot replace its connection%s%s",
        SPAN_ARGS(finding.link),
        has_error            ? ": "
        : refusal[0] != '\0' ? "; the last refused handshake, perhaps of another link: "
                             : "",
        has_error ? stats->dial_refusal : refusal);
}

/*
 * Damping and the count of breaks outlast a clone or a lack of memory. They are its fault until the link breaks without it. A restart,
 * which is the usual repair, is no such break.
 */
static enum finding_party
party_of_breaks(struct findings *findings, const struct bridge_link_stats *session)
{
    const struct link_session_stats *stats = session->session;
    enum finding_party party = has_clone_broken(stats)                     ? party_of_clone(stats)
                               : stats->last_cause != CONN_CAUSE_NO_MEMORY ? PARTY_OF_ROW
                               : stats->ended_far                          ? PARTY_PARTNER_BRIDGE
                                                                           : PARTY_BRIDGE;
    bool is_restart = stats->last_cause == CONN_CAUSE_SHUTDOWN ||
                      stats->last_cause == CONN_CAUSE_DISABLED || stats->has_dial_failed;
    return findings_keep_party(findings, FINDING_OF(FINDING_LINK_FLAPS, session->name), party,
        party == PARTY_OF_ROW && is_restart);
}

static void
report_clone(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    bool is_own = session->session->is_own_clone;
    const struct span link = session_name_link(session->name);
    struct reason cause;
    reason_set(&cause,
        "Two processes%s run as one bridge: %.*s, and displace each other on link %.*s",
        is_own ? "" : " of the partner", SPAN_ARGS(is_own ? admin->name : session->last_far_bridge),
        SPAN_ARGS(link));
    /* Our own clone displaces each session of the link. */
    if (findings_mark(&admin->alerts.findings, FINDING_BRIDGE_CLONED, span_from_text(cause.text))) {
        findings_report(admin, &(struct finding){ .kind = FINDING_BRIDGE_CLONED,
                                   .cause = cause.text,
                                   .remedy = is_own ? NULL : "ask the partner to stop one of them",
                                   .party = party_of_clone(session->session),
                                   .party_link = link });
    }
}

/* "eu", or "eu (bridge eu-2)" if the link has several sessions. */
static struct reason
label_of(const struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    struct reason label;
    reason_set(&label, "%.*s", SPAN_ARGS(session_name_link(session->name)));
    if (session->last_far_bridge.size > 0 &&
        admin_bridge_session_after(admin, session->index) != SESSION_NONE) {
        reason_add(&label, " (bridge %.*s)", SPAN_ARGS(session->last_far_bridge));
    }
    return label;
}

/* A closed session's counters are read too, so that its old events are not new when it reopens. */
static void
check_counters(struct admin_bridge *admin, const struct bridge_link_stats *session, bool is_open)
{
    struct findings *findings = &admin->alerts.findings;
    const struct counter_growth flaps = counter_log_read(&findings->counters, "flaps",
        session->name, session->session->flaps, FLAPS_QUIET_NS, findings->now.mono);
    const struct counter_growth refusals = counter_log_read(&findings->counters, "refusals",
        session->name, session->session->traffic.calls_refused, OVERLOADED_NS, findings->now.mono);
    const struct span link = session_name_link(session->name);
    if (is_open && flaps.age_ns < FLAPS_QUIET_NS && flaps.burst > FLAPS_MAX) {
        findings_say(admin,
            FINDING_OF_LINK(FINDING_LINK_FLAPS, link, .party = party_of_breaks(findings, session)),
            "link %s has broken %" PRIu64 " times, the last %" PRIu64 " s ago",
            label_of(admin, session).text, flaps.burst, flaps.age_ns / SEC_NS);
    }
    if (is_open && refusals.age_ns < OVERLOADED_NS) {
        findings_say(admin, FINDING_OF_LINK(FINDING_LINK_OVERLOADED, link),
            "link %s refuses calls for lack of bandwidth or memory: %" PRIu64 " so far",
            label_of(admin, session).text, refusals.burst);
    }
}

static void
report_breaker(
    struct admin_bridge *admin, uint32_t index, const struct bridge_failing_provider *failing)
{
    const struct flow flow =
        failing->is_in_cluster
            ? (struct flow){ .direction = POLICY_EXPORT, .link = index, .name = failing->function }
            : flow_of_import(admin, index, failing->function);
    struct finding finding = flow_begin_finding(admin, &flow, FINDING_BREAKERS_OPEN);
    const struct span link = finding.link;
    const struct span function =
        failing->function.size > 0 ? failing->function : SPAN("a function");
    const struct span provider = failing->provider.size > 0 ? failing->provider : SPAN("(unknown)");
    struct reason subject;
    struct reason cause;
    reason_set(
        &subject, "%.*s:%.*s:%.*s", SPAN_ARGS(link), SPAN_ARGS(function), SPAN_ARGS(provider));
    /* A provider has a breaker for each group of callers. */
    if (!findings_mark(&admin->alerts.findings, finding.kind, span_from_text(subject.text))) {
        return;
    }
    reason_set(&cause, "%.*s keeps failing %s %.*s; calls over link %.*s prefer any other provider",
        SPAN_ARGS(function), failing->is_in_cluster ? "on member" : "behind bridge",
        SPAN_ARGS(provider), SPAN_ARGS(link));
    finding.subject = span_from_text(subject.text);
    finding.cause = cause.text;
    finding.explained_by =
        NOTED_LATELY(&admin->alerts.findings, failing_function, failing->function, .detail = link)
            ->finding_id;
    findings_report_within_quota(admin, &finding);
}

static void
check_breakers(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    struct bridge_failing_provider failing;
    size_t cursor = 0;
    while (session->counters.breakers_opened > 0 &&
           bridge_next_failing_provider(admin->bridge, session->session_id, &cursor, &failing)) {
        report_breaker(admin, session->index, &failing);
    }
}

static void
check_session(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    const struct reason label = label_of(admin, session);
    const struct span link = session_name_link(session->name);
    int64_t offset_ns = 0;
    if (session->state == LINK_UP &&
        link_health_clock_offset(&session->session->health, &offset_ns)) {
        struct reason whose;
        reason_set(&whose, "the partner's bridge of link %s", label.text);
        findings_report_clock(
            admin, (struct finding){ .subject = link, .link = link }, whose.text, offset_ns);
    }
    findings_check_path(admin, session, label.text);
    check_breakers(admin, session);
    if (session->session->stalls > 0) {
        findings_say(admin, FINDING_OF_LINK(FINDING_LINK_STALLS, link, .remedy = LINK_STALL_ADVICE),
            "link %s connects but carries nothing (%" PRIu64 " in a row), as with a wrong MTU",
            label.text, session->session->stalls);
    }
    if (session->damped) {
        findings_say(admin,
            FINDING_OF_LINK(FINDING_LINK_DAMPED, link,
                .party = party_of_breaks(&admin->alerts.findings, session)),
            "link %.*s%s is damped for %" PRIu64 " s more: it broke too often",
            SPAN_ARGS(session->is_damped_for_other ? link : span_from_text(label.text)),
            session->is_damped_for_other ? " (a bridge that is not connected)" : "",
            session->damped_for_ns / SEC_NS);
    }
    if (session->diverged_ns != 0 && !session->is_vacant) {
        findings_say(admin,
            FINDING_OF_LINK(
                FINDING_TABLE_DIVERGED, link, .value_billionths = (int64_t)session->diverged_ns),
            "The functions of link %s differ from the partner's exports", label.text);
    }
    if (session->moves && !repeats_move(admin, session)) {
        report_move(admin, session);
    }
    for (uint32_t i = 0; i < session->probe_count && !session->is_vacant; i++) {
        if (session->probes[i].failing) {
            findings_say(admin, FINDING_OF_LINK(FINDING_PROBE_FAILING, link),
                "link %s: the probe %.*s says: %s", label.text,
                SPAN_ARGS(session->probe_configs[i].function),
                probe_result_name(session->probes[i].last));
        }
    }
}

/* By the name of a federation or link that is not new. */
struct known_partner {
    struct instant until;
};

bool
findings_is_new_partner(const struct findings *findings, const struct bridge_link_stats *link)
{
    return findings->knows_partners &&
           NOTED_LATELY(findings, known_partner, link->federation)->until.ns == 0 &&
           NOTED_LATELY(findings, known_partner, link->name)->until.ns == 0;
}

/* Without memory the set is dropped. Then no partner is new, and the next round starts it again. */
void
findings_update_known_partners(struct admin_bridge *admin)
{
    struct findings *findings = &admin->alerts.findings;
    const struct instant now = findings->now.mono;
    const struct known_partner renewed = { instant_after(now, REMOVED_PARTNER_NS) };
    NOTES_EACH (known_partner, known, &findings->notes.last) {
        if (known->until.ns >= now.ns) {
            *NOTE(findings, known_partner, round_notes_key(known)->name) = *known;
        }
    }
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (!findings_is_new_partner(findings, &link) ||
            link_health_up_ns(link.availability, now) > 0) {
            *NOTE(findings, known_partner, link.federation) = renewed;
            *NOTE(findings, known_partner, link.name) = renewed;
        }
    }
    findings->knows_partners = !findings->notes.open.is_incomplete;
}

static void
check_cache(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct cache_stats stats = bridge_cache_stats(admin->bridge, link->index);
    if (stats.stale_count > 0) {
        uint64_t unit_ns = stats.stale_oldest_ns < 120 * SEC_NS ? SEC_NS : 60 * SEC_NS;
        uint64_t age_ns = (stats.stale_oldest_ns / unit_ns + 1) * unit_ns;
        findings_say(admin, FINDING_OF_LINK(FINDING_STALE_ANSWERS, link->name),
            "Stale answers of %.*s are being served, up to %s old", SPAN_ARGS(link->name),
            value_write(VALUE_DURATION, age_ns).text);
    }
}

bool
findings_is_link_heard(const struct bridge_link_stats *link)
{
    return link->state == LINK_UP && !link->is_silent;
}

void
findings_check_link(struct admin_bridge *admin, uint32_t index)
{
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, index);
    struct findings *findings = &admin->alerts.findings;
    const struct link_notes *last = NOTED_LAST(findings, link_notes, link.name);
    struct link_notes *notes = NOTE(findings, link_notes, link.name);
    bool is_one_away = link.bridges_connected < last->bridge_count &&
                       instant_between(last->bridges_seen_at, findings->now.mono) < BRIDGE_AWAY_NS;
    notes->down_at = findings_is_link_heard(&link) ? last->down_at : findings->now.mono;
    notes->bridge_count = is_one_away ? last->bridge_count : link.bridges_connected;
    notes->bridges_seen_at = is_one_away ? last->bridges_seen_at : findings->now.mono;
    if (!findings_is_link_down(findings, &link)) {
        keep_outage(findings, &link);
        check_addresses(admin, &link);
    } else if (link.disabled || link.drained) {
        report_closed(admin, &link);
    } else {
        report_down(admin, &link);
    }
    check_cache(admin, &link);
    for (uint32_t id = index; id != SESSION_NONE; id = bridge_next_session(admin->bridge, id)) {
        const struct bridge_link_stats session = bridge_session_stats(admin->bridge, id);
        if (!instant_reached(session.session->clone_until, admin->alerts.findings.now.mono)) {
            report_clone(admin, &session);
        }
        check_counters(admin, &session, !session.disabled && !session.drained);
        if (!session.disabled && !session.drained) {
            check_session(admin, &session);
        }
    }
}
