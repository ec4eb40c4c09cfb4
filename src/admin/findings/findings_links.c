/* SPDX-License-Identifier: Apache-2.0 */
/* findings_links.c - findings about links and their sessions. A link that its operator has closed has none. */
#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "admin/bridge/admin_link_stats.h"
#include "admin/findings/findings.h"
#include "host/link/link_remedy.h"

static void
report(struct admin_bridge *admin, enum finding_kind kind, const struct bridge_link_stats *link,
    const char *cause, const char *remedy)
{
    findings_report(admin,
        &(struct finding){ kind, session_name_link(link->name), .cause = cause, .remedy = remedy });
}

static void
report_down(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const char *error = link->session->last_reason;
    struct reason cause;
    reason_set(&cause, "link %.*s is %s%s%s", SPAN_ARGS(link->name),
        bridge_link_view_name(bridge_link_view(link)), error[0] == '\0' ? "" : ": ", error);
    report(admin, FINDING_LINK_DOWN, link, cause.text,
        error[0] == '\0' && link->dials ? "look again when the first dial has ended"
                                        : link_remedy(error));
}

static void
check_addresses(struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const char *error = admin_link_redial_error(admin, link);
    struct reason cause;
    if (error != NULL) {
        reason_set(&cause, "Link %.*s will stay down after its next break: %s",
            SPAN_ARGS(link->name), error);
        report(admin, FINDING_RECONNECT_FAILING, link, cause.text, link_remedy(error));
    }
}

/* A session that cannot replace its connection works only until that connection breaks. */
static void
report_move(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    const char *error = session->session->dial_refusal;
    const char *refusal = admin_bridge_recent_alert(admin, admin->alerts.findings.now.mono);
    struct reason cause;
    reason_set(&cause, "Link %.*s cannot replace its connection", SPAN_ARGS(session->name));
    if (error[0] != '\0') {
        reason_add(&cause, ": %s", error);
    } else if (refusal[0] != '\0') {
        reason_add(&cause, "; the last refused handshake, perhaps of another link: %s", refusal);
    }
    report(admin, FINDING_RECONNECT_FAILING, session, cause.text, link_remedy(error));
}

static void
report_clone(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    bool is_own = session->session->is_own_clone;
    struct reason error;
    reason_set(&error, "%.*s, %s bridge of link %.*s; give each its own name and certificate",
        SPAN_ARGS(is_own ? admin->name : session->last_far_bridge),
        is_own ? "this" : "the partner's", SPAN_ARGS(session->name));
    findings_report_error(admin, FINDING_BRIDGE_CLONED,
        "Two processes displace each other as one bridge", error.text);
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

static void
check_session(struct admin_bridge *admin, const struct bridge_link_stats *session)
{
    const struct reason label = label_of(admin, session);
    struct reason cause;
    int64_t offset_ns = 0;
    if (session->state == LINK_UP &&
        link_health_clock_offset(&session->session->health, &offset_ns)) {
        reason_set(&cause, "the partner's bridge of link %s", label.text);
        findings_report_clock(admin, session_name_link(session->name), cause.text, offset_ns);
    }
    if (session->session->stalls > 0) {
        reason_set(&cause,
            "link %s connects but carries nothing (%" PRIu64 " in a row), as with a wrong MTU",
            label.text, session->session->stalls);
        report(admin, FINDING_LINK_STALLS, session, cause.text, LINK_STALL_ADVICE);
    }
    if (session->damped) {
        reason_set(&cause, "link %s is damped for %" PRIu64 " s: it broke too often", label.text,
            session->damped_for_ns / SEC_NS);
        report(admin, FINDING_LINK_DAMPED, session, cause.text, NULL);
    }
    if (session->diverged_ns != 0) {
        reason_set(&cause, "The functions of link %s differ from the partner's table", label.text);
        report(admin, FINDING_TABLE_DIVERGED, session, cause.text, NULL);
    }
    if (session->moves) {
        report_move(admin, session);
    }
    for (uint32_t i = 0; i < session->probe_count && !session->is_vacant; i++) {
        if (session->probes[i].failing) {
            reason_set(&cause, "link %s: the probe %.*s says: %s", label.text,
                SPAN_ARGS(session->probe_configs[i].function),
                probe_result_name(session->probes[i].last));
            report(admin, FINDING_PROBE_FAILING, session, cause.text, NULL);
        }
    }
}

void
findings_check_links(struct admin_bridge *admin)
{
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (link.state == LINK_UP) {
            check_addresses(admin, &link);
        } else if (!link.disabled && !link.drained) {
            report_down(admin, &link);
        }
    }
    ADMIN_EACH_SESSION (admin, id) {
        const struct bridge_link_stats session = bridge_session_stats(admin->bridge, id);
        if (!instant_reached(session.session->clone_until, admin->alerts.findings.now.mono)) {
            report_clone(admin, &session);
        }
        if (!session.disabled && !session.drained) {
            check_session(admin, &session);
        }
    }
}
