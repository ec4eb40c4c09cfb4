/* SPDX-License-Identifier: Apache-2.0 */
/* findings_table.c - the rows of finding_kinds.def. */
#include "admin/health/findings.h"
#include "host/link/link_remedy.h"

#define CLUSTER     "the-cluster-cannot-use-a-bridge"
#define NOT_READY   "a-bridge-is-down-or-not-ready"
#define LINK        "a-link-is-down"
#define TOPICS      "a-publication-or-service-does-not-arrive"
#define CERTIFICATE "a-certificate-expires-or-is-refused"
#define MEMORY      "memory-or-connections-run-out"
#define SLOW        "calls-are-slow"
#define DIRECT_PATH "clusters-are-joined-directly"
#define VERSIONS    "the-servers-have-another-version"
#define SETTINGS    "the-servers-settings-keep-a-bridge-out"
#define STRANGERS   "strangers-connect"
#define CHECK_DISK                                                                                 \
    "check that the folder exists, its free space and its permissions; the bridge tries again by " \
    "itself"
#define RENEW              "run mpregctl cert renew, or write a new one over it; the bridge takes it by itself"
#define REMEDY(text)       .remedy = (text)
#define EXPLAINS(scope_)   .explains = SCOPE_##scope_
#define SUCCEEDS(kind_)    .succeeds = FINDING_##kind_
#define SYMPTOM            .is_symptom = true
#define SELECTED_BY(when_) .is_selectable = true, .selected_by = CONDITION_##when_
#define ALERT(condition_, severity_, after_s_)                                                     \
    .condition = (condition_), .severity = (severity_), .fires_after_s = (after_s_)

static const struct finding_row rows[FINDING_KIND_COUNT + 1] = {
#define KIND(kind_, ...) [kind_] = { __VA_ARGS__ },
#include "admin/health/finding_kinds.def"
    KIND(FINDING_UNKNOWN, "", "alerts", FINDING_WARNING, "", PARTY_BRIDGE, HARM_NONE, REMEDY(""))
};

const struct finding_row *
finding_row(enum finding_kind kind)
{
    CHECK(kind <= FINDING_UNKNOWN && rows[kind].party != PARTY_OF_ROW);
    return &rows[kind];
}

enum finding_kind
finding_kind_of(struct span id)
{
    enum finding_kind kind = 0;
    while (kind < FINDING_UNKNOWN && !span_is(id, rows[kind].id)) {
        kind++;
    }
    return kind;
}

enum finding_kind
finding_alert_kind(enum finding_kind kind)
{
    return rows[kind].alerts_as != 0 ? rows[kind].alerts_as : kind;
}

bool
finding_is_covered(const struct finding *finding)
{
    return finding->is_mild && finding_row(finding->kind)->explains != SCOPE_NONE;
}

struct finding_code
finding_code_of(enum conn_cause cause, bool is_far)
{
    enum finding_side side =
        is_far || cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER ? SIDE_OURS : SIDE_PARTNER;
    if (cause == CONN_CAUSE_UNTRUSTED || cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER) {
        return (struct finding_code){ CAUSE_UNTRUSTED, side };
    }
    return conn_cause_is_invalid_certificate(cause)
               ? (struct finding_code){ CAUSE_INVALID_CERTIFICATE, side }
               : (struct finding_code){};
}
