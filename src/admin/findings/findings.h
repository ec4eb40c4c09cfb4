/* SPDX-License-Identifier: Apache-2.0 */
/*
 * findings.h - what is wrong with a running bridge: the list that doctor, the web page, the built-in alerts and a metric show.
 *
 * Each round of the alerts builds the list anew. findings_table.c has one row for each kind. To add a kind, add its enum value and
 * its row, call findings_report() in a round, and list it in docs/runbook/alerts.md.
 */
#ifndef ADMIN_FINDINGS_FINDINGS_H
#define ADMIN_FINDINGS_FINDINGS_H

#include "admin/admin.h"
#include "admin/alerts/alert_book.h"
#include "admin/common/admin_metrics.h"

struct admin_bridge;

/* In the order in which they are shown: causes, their symptoms, and then what harms no traffic. */
enum finding_kind {
    FINDING_CLOCK_DIFFERS = 0,
    FINDING_SEED_NOT_JOINED,
    FINDING_MEMBER_DISCONNECTED,
    FINDING_MEMBER_SILENT,
    FINDING_SERVER_CANNOT_DIAL,
    FINDING_OFFERS_NOT_LISTED,
    FINDING_SERVER_NOT_DIALED,
    FINDING_CLUSTER_LOST,
    FINDING_DEFERRED,
    FINDING_SIBLING_UNREACHABLE,
    FINDING_BRIDGE_CLONED,
    FINDING_FUNCTIONS_DROPPED,
    FINDING_LINK_STALLS,
    FINDING_LINK_DOWN,
    FINDING_RECONNECT_FAILING,
    FINDING_LINK_DAMPED,
    FINDING_TABLE_DIVERGED,
    FINDING_FUNCTION_LOST,
    FINDING_FUNCTION_FAILING,
    FINDING_PROBE_FAILING,
    FINDING_TOPICS_STOPPED,
    FINDING_PUBLICATIONS_LOST,
    FINDING_TOPICS_BLOCKED,
    FINDING_RULE,
    FINDING_STATE_NOT_STORED,
    FINDING_ACCESS_LOG_FAILING,
    FINDING_WEBHOOK_FAILING,
    FINDING_RELOAD_REFUSED,
    FINDING_CERTIFICATE_REFUSED,
    FINDING_CERTIFICATE_ENDING,
    FINDING_RENEWAL_OVERDUE,
    FINDING_SIBLINGS_DIFFER,
    FINDING_POLICY_DIFFERS,
    FINDING_STATE_ON_NETWORK,
};
#define FINDING_KIND_COUNT (FINDING_STATE_ON_NETWORK + 1)

enum finding_impact {
    FINDING_WARNING = 0,
    FINDING_BRIDGE_FAILS,  /* a failure on this bridge, and a warning on its siblings */
    FINDING_TRAFFIC_FAILS, /* a failure on all bridges of the federation */
};

struct finding_row {
    const char *id;
    const char *group; /* of doctor's checks */
    enum finding_impact impact;
    const char *runbook; /* a section of docs/runbook/symptoms.md */
    const char *remedy;  /* for a finding without its own */
    /* The built-in alert with the name `id`; without a condition there is none. */
    const char *condition;
    const char *severity;
    uint32_t fires_after_s;
    uint32_t shown_after_s; /* routine work causes the condition for a moment */
    uint32_t fails_after_s; /* a warning until it has been grave for so long */
};

const struct finding_row *finding_row(enum finding_kind kind);

/* The texts are copied. */
struct finding {
    enum finding_kind kind;
    struct span subject; /* empty: this bridge */
    const char *cause;
    const char *remedy; /* NULL: that of the row */
    bool is_mild;       /* a warning whatever its row says, as when a sibling has taken over */
    const char *alert_message; /* where several findings share an alert; NULL: `cause` */
    int64_t value_billionths;  /* of the alert */
    const struct alert *alert; /* FINDING_RULE: the alert of the configured rule */
};

enum finding_severity {
    FINDING_SEVERITY_ACKNOWLEDGED = 0,
    FINDING_SEVERITY_WARNING,
    FINDING_SEVERITY_FAILED,
};
#define FINDING_SEVERITY_COUNT (FINDING_SEVERITY_FAILED + 1)

const char *finding_severity_name(enum finding_severity severity);

/* Further findings of one kind and severity are only counted. */
#define FINDINGS_OF_KIND_MAX 20u

struct findings {
    json_t *list; /* the items of /v1/findings that are about this bridge */
    uint32_t counts[FINDING_KIND_COUNT];
    uint32_t counts_by_severity[FINDING_KIND_COUNT][FINDING_SEVERITY_COUNT];
    json_t *since;        /* when each delayed finding began, in monotonic ns */
    json_t *since_before; /* the same of the previous round */
    struct now now;       /* of the round */
};

void findings_begin_round(struct findings *findings, struct now now);
void findings_report(struct admin_bridge *admin, const struct finding *finding);
/* Report "WHAT: ERROR" about this bridge, unless `error` is NULL or empty. */
void findings_report_error(
    struct admin_bridge *admin, enum finding_kind kind, const char *what, const char *error);
void findings_end_round(struct admin_bridge *admin);
void findings_destroy(struct findings *findings);

/* The checks of a round, each in the file of its name. Topics and stored state have theirs beside their data. */
void findings_check_cluster(struct admin_bridge *admin);
void findings_check_links(struct admin_bridge *admin);
void findings_check_process(struct admin_bridge *admin);

/* Report a clock that differs by more than 5 s. `whose` follows "the clock of". */
void findings_report_clock(
    struct admin_bridge *admin, struct span subject, const char *whose, int64_t offset_ns);

/* /v1/findings, with those of siblings; `self` is a struct admin_bridge. */
void findings_serve(void *self, const struct admin_call *call);
void findings_add_metrics(struct admin_metrics *metrics, const struct findings *findings);

#endif
