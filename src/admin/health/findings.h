/* SPDX-License-Identifier: Apache-2.0 */
/*
 * findings.h - what is wrong with a running bridge: the list that doctor, the web page, the built-in alerts, the monitoring pages
 * and Prometheus show.
 *
 *     checks -> struct finding -> struct finding_item -> verdict, JSON, metric, alert
 *
 * Each round of the alerts builds the list anew. Readers see it once the round has ended. Decisions go by codes; texts are only shown.
 * finding_kinds.def has one row for each kind. To add a kind, add
 * its row, call findings_report() in a round, and list it in docs/reference/findings.md. To page for it, add it to a rule of
 * deploy/prometheus/alerts.yaml.
 */
#ifndef ADMIN_HEALTH_FINDINGS_H
#define ADMIN_HEALTH_FINDINGS_H

#include "admin/admin.h"
#include "admin/alerts/alert_book.h"
#include "admin/common/admin_metrics.h"
#include "admin/common/counter_log.h"
#include "config/config_alerts.h"
#include "core/conn_cause.h"

struct admin_bridge;
struct admin_link;
struct admin_sibling;
struct admin_state;
struct backlog_view;
struct bridge_link_stats;
struct link_session_stats;

/* Harm that is more recent than this still goes on. */
#define FINDINGS_PRESENT_S 10u

/* The findings of one event appear within this time. */
#define FINDINGS_TOGETHER_S 30u

/* An event still has effects for this long, for instance through a server's route cache. */
#define FINDINGS_AFTERMATH_S 45u

enum finding_kind {
#define KIND(kind_, ...) kind_,
#include "admin/health/finding_kinds.def"
#undef KIND
    FINDING_KIND_COUNT
};

/* The kind of a sibling's finding whose id comes from a later version. Its row is that of a plain warning. */
#define FINDING_UNKNOWN FINDING_KIND_COUNT

enum finding_impact {
    FINDING_NOTE = 0, /* worth knowing, but nothing is harmed */
    FINDING_WARNING,
    FINDING_BRIDGE_FAILS, /* a failure on this bridge, and on siblings that cannot take over; else a warning */
    FINDING_TRAFFIC_FAILS, /* a failure on all bridges of the federation */
};

/* The party that is responsible for a finding, in the order in which a call to a partner passes them. */
enum finding_party {
    PARTY_OF_ROW = 0, /* in a finding: its row's party applies */
    PARTY_CLUSTER,
    PARTY_BRIDGE,
    PARTY_PATH, /* also a partner's host that is silent, which looks the same from here */
    PARTY_PARTNER_BRIDGE,
    PARTY_PARTNER_CLUSTER,
};

const char *finding_party_name(enum finding_party party);

/* The causes that bear on who has the fault. */
enum finding_cause {
    CAUSE_OTHER = 0,
    CAUSE_UNTRUSTED,           /* one end does not trust the authority of a certificate */
    CAUSE_INVALID_CERTIFICATE, /* it has expired, is not valid yet, or is revoked */
    CAUSE_JUST_STARTED,        /* the link may only wait for its first dial */
    CAUSE_NO_SUBSCRIBER,       /* the partner has told this bridge that it has none for a backlog */
};

/* Whose certificate was refused. The end that refuses it may be wrong too, and neither end can tell. */
enum finding_side {
    SIDE_NONE = 0,
    SIDE_OURS,
    SIDE_PARTNER,
};

struct finding_code {
    enum finding_cause cause;
    enum finding_side side;
};

/* The code of a failed connection. `is_far`: the far side has refused or ended it. */
struct finding_code finding_code_of(enum conn_cause cause, bool is_far);

/* The symptoms that an outage explains: those in this part of the traffic. */
enum finding_scope {
    SCOPE_NONE = 0, /* it is no outage */
    SCOPE_LINK,     /* of its link, or without a link of all */
    SCOPE_PARTNER,  /* likewise, and also what the partner's cluster has shown itself */
    SCOPE_FUNCTION, /* of its function; without a name, of the functions beyond the quota */
    /* No row has these two. finding_causes.c derives them from the others. */
    SCOPE_SOME_FUNCTIONS,
    SCOPE_ANY_LINK,
};

/* The traffic that a finding affects, as the verdict names it. */
enum finding_harm {
    HARM_NONE = 0,
    HARM_CLUSTER, /* the traffic between the bridge and a member */
    HARM_LINK,    /* all traffic of a link */
    HARM_CALLS,
    HARM_SPEED,
    HARM_TOPICS,
};

/* The `explained_by` of a link that is down: it has not been up yet, or a sibling carries its traffic. */
#define FINDING_NEW_PARTNER "new-partner"
#define FINDING_COVERED     "covered"

/* The `explained_by` of any finding that a silence covers. */
#define FINDING_SILENCED "silence"

/* For a revocation list that has expired, or soon will. */
#define FINDING_EXPIRED_LIST_REMEDY                                                                \
    "fetch the authority's new list into `crl_file`, or remove the list of a retired authority"

struct finding_row {
    const char *id;
    const char *group; /* of doctor's checks */
    enum finding_impact impact;
    const char *runbook; /* a section of docs/runbook/symptoms.md */
    enum finding_party party;
    enum finding_harm harm;
    const char *remedy; /* for a finding without its own */
    /* A symptom raises no alert while an outage of an earlier kind explains it (finding_causes.c). */
    enum finding_scope explains;
    bool is_symptom;
    bool explains_breaker; /* of its function */
    /* The fault may be that of this kind in another form, so that alert stays while its own is pending. 0: none. */
    enum finding_kind succeeds;
    /* For the verdict. */
    const char *headline; /* in place of a harm; or NULL */
    const char *effect;   /* what the harmed traffic is; NULL: the usual word of its harm */
    bool is_urgent;       /* lost redundancy must not hide it, although it is only a warning */
    bool impairs_link;
    bool is_about_bridge; /* its subject is the bridge that has the fault, which may be a sibling */
    bool is_about_member; /* its subject is a member that has failed a check */
    /* The configured rules with this condition give it an alert. */
    bool is_selectable;
    enum config_condition selected_by;
    /* The built-in alert; without a condition there is none. */
    enum finding_kind alerts_as; /* 0: it has the name of its own kind */
    const char *of_several;      /* what the functions that share the alert do */
    const char *condition;
    const char *severity;
    uint32_t fires_after_s;
    uint32_t shown_after_s; /* routine work causes the condition for a moment */
    uint32_t fails_after_s; /* a warning until it has been grave for so long */
};

const struct finding_row *finding_row(enum finding_kind kind);
/* FINDING_UNKNOWN: no kind has this id. */
enum finding_kind finding_kind_of(struct span id);
/* The kind whose id is the name of this kind's built-in alert. */
enum finding_kind finding_alert_kind(enum finding_kind kind);

/* How long a new process can need to find the fault of a built-in alert. 0: no longer than its links need to come up. */
uint64_t findings_time_to_find_ns(struct span alert_name);

/* The function that a finding is about. */
struct finding_function {
    struct span name;          /* empty: the finding is about none */
    const char *direction;     /* admin_bridge_direction() */
    const char *error_type;    /* or NULL */
    const char *error_message; /* or NULL. It may hold users' data, so it stays out of the list */
    uint32_t count; /* of the functions, for a finding about more than can be named; else 0 */
    bool is_down;   /* ledger_entry_is_down(): its alert fires at once */
};

/* The texts are copied. */
struct finding {
    enum finding_kind kind;
    struct span subject; /* empty: this bridge */
    const char *cause;   /* in words */
    struct finding_code code;
    struct span rule_id;    /* of its backlog; or empty */
    const char *remedy;     /* NULL: that of the row */
    struct span link;       /* empty: it concerns no single link */
    bool is_mild;           /* a warning whatever its row says, as when a sibling has taken over */
    bool is_acknowledged;   /* on a sibling or earlier, whatever its alert says */
    bool is_uncovered;      /* the siblings cannot take over, so a failure is one on them too */
    bool is_of_new_partner; /* findings_is_new_partner(); it raises no alert */
    const char *explained_by; /* if its check knows that; a silence or an outage goes first */
    bool is_returning; /* its link has a connection again, so its alert keeps the last message */
    bool has_ended;    /* it counts the last minutes, but the harm has stopped */
    bool is_uncertain; /* the bridge cannot tell whether the harm has happened */
    bool needs_repair; /* it warns even then, and even if an outage has had the alert */
    uint32_t alert_delay_s;    /* added to that of the row, when an outage may yet explain it */
    struct span alert_subject; /* empty: `subject` */
    const char *alert_message; /* where several findings share an alert; NULL: `cause` */
    struct span alert_item;    /* its news for an alert that it shares; empty: `topic` */
    int64_t value_billionths;  /* of the alert */
    const struct config_alert *rule; /* whose limit it has passed; its alert replaces the row's */
    enum finding_party party;
    struct span party_link;       /* the party's link, federation or sibling; empty: `link` */
    struct span party_federation; /* of a party beyond our bridge; empty: ours, or unknown */
    struct span origin;           /* of the harmed function or topic; or empty */
    bool has_evidence; /* the party itself has shown the fault, so no nearer outage explains it */
    struct instant since; /* .ns 0: the first round that has found it */
    struct wall
        dated_at; /* replaces `since` for a date, which can lie before the host's boot; or 0 */
    struct finding_function function;
    struct span topic; /* or pattern, as our cluster names it; empty: it is about none */
};

/* A finding for findings_say(). Further members may follow, by name. */
#define FINDING_OF(kind_, subject_, ...)                                                           \
    (&(struct finding){ .kind = (kind_), .subject = (subject_), __VA_ARGS__ })
#define FINDING_OF_BRIDGE(kind_, ...)      FINDING_OF(kind_, SPAN_NONE, __VA_ARGS__)
#define FINDING_OF_LINK(kind_, link_, ...) FINDING_OF(kind_, link_, .link = (link_), __VA_ARGS__)

/* Whether it is an outage whose traffic a sibling or another path carries. */
bool finding_is_covered(const struct finding *finding);

enum finding_severity {
    FINDING_SEVERITY_NOTE = 0,
    FINDING_SEVERITY_ACKNOWLEDGED,
    FINDING_SEVERITY_WARNING,
    FINDING_SEVERITY_FAILED,
};
#define FINDING_SEVERITY_COUNT (FINDING_SEVERITY_FAILED + 1)

const char *finding_severity_name(enum finding_severity severity);

/* A finding as it is listed, by this bridge or a sibling. The members are those of /v1/findings. An absent text is "". */
struct finding_item {
    enum finding_kind kind;
    enum finding_severity severity;
    enum finding_party party;
    struct finding_code code;
    struct wall since; /* .ns 0: unknown */
    const char *id, *bridge, *subject, *link, *party_link, *party_federation, *origin, *topic;
    const char *function, *direction, *error_type, *rule_id, *alert, *explained_by;
    const char *cause, *remedy, *group, *runbook; /* only for display */
    uint32_t function_count;
    bool is_covered, is_uncovered, is_uncertain, has_stopped;
    /* In a merged list: the next finding, and the chain of the same one on further bridges. */
    struct finding_item *next, *also_on;
};

/* Visit this bridge's findings of the last round. */
#define FINDINGS_EACH(item_, findings_) NOTES_EACH (finding_item, item_, findings_shown(findings_))

/* Further findings of one kind and severity are only counted. */
#define FINDINGS_OF_KIND_MAX 20u

/* The result of one round. */
struct finding_results {
    uint32_t item_count;  /* of the notes of the type finding_item */
    json_t *messages;     /* {subject: {error type: message}} of the listed functions */
    json_t *runs;         /* for the siblings; admin/health/ledger_findings.c */
    json_t *acknowledged; /* for the siblings: {key of a loss: for how many ms}; flow_losses.c */
    uint32_t counts[FINDING_KIND_COUNT][FINDING_SEVERITY_COUNT];
    bool has_begun;
    bool is_incomplete; /* the round has lacked memory */
};

/* The timers of a finding. Each runs for as long as every round reads it. */
enum finding_timer {
    TIMER_FOUND = 0,
    TIMER_GRAVE,
    TIMER_ENDED,
    TIMER_GROUP,
    TIMER_OUTAGE,
    TIMER_SYMPTOM,
    TIMER_AFTERMATH,
    TIMER_COVERED,
    TIMER_CLOSED,
    TIMER_COUNT,
};

/* The notes (round_notes.h) that several files share. This one is by subject and kind. */
struct finding_notes {
    struct instant timers[TIMER_COUNT]; /* .ns 0: it does not run */
    enum finding_party party;           /* findings_keep_party() */
    bool is_marked;                     /* findings_mark() */
    bool shares_alert;                  /* with its group, in the next round */
    bool has_info_series;
};

/* By the link's name. The certificate of all links has the empty name. */
struct link_notes {
    bool has_certificate;
    bool has_expired_certificate;         /* or an expired authority in its chain */
    bool has_expired_cluster_certificate; /* likewise of `cluster.tls`; only with the empty name */
    bool has_expired_list;                /* in its `crl_file` */
    bool has_failures_rule;               /* that alerts for its refused calls */
    bool has_stopped_topic;
    bool has_unread_topic;       /* a kept one has lost its subscribers */
    bool has_partner_fault;      /* it reports losses that no missing subscriber explains */
    bool has_stopped_exports;    /* of topics, by our rules */
    bool has_other_way;          /* it has failed, and its flows take another link */
    struct instant unread_until; /* the partner's reported losses are for our missing subscriber */
    struct span lost_origin;     /* of such flows, once it is cut off there too */
    struct instant down_at;      /* the last round in which it was down or silent */
    bool has_far_chain;          /* a connection shows the partner's certificate */
    uint32_t bridge_count;       /* of the partner, that it has lately been connected to */
    struct instant bridges_seen_at;
};

/* By the member's URL. */
struct member_notes {
    bool has_failed;
    enum finding_kind kind; /* of that failure */
    bool is_missed;         /* an export or subscriber went with it, so its finding stays */
    bool is_outlived; /* the cluster has worked on without it, so a later loss is another event */
};

/* A known sibling, decoded from its entry. It borrows from that until the next step. An absent text is "". */
struct sibling_view {
    const struct sibling_view *next;
    const struct admin_sibling *slot;
    const char *name, *url, *error;
    const char *partner; /* whose bridge it is, if it is no sibling */
    bool lists_findings, has_provider;
    const struct finding_item *findings;
    /* Maps; or NULL. The first three are by partner, and one that has answered has the first. */
    const json_t *partners, *carries, *unshares, *sends, *runs, *acknowledged;
    json_t *taken, *origins;
};

struct sibling_views {
    struct mem mem;
    struct arena arena;
    const struct sibling_view *first;
};

#define EACH_SIBLING(view_, views_)                                                                \
    for (const struct sibling_view *view_ = (views_)->first; (view_) != NULL;                      \
         (view_) = (view_)->next)
#define EACH_FINDING(item_, first_)                                                                \
    for (const struct finding_item *item_ = (first_); (item_) != NULL; (item_) = (item_)->next)

struct findings {
    struct sibling_views siblings; /* as of the round's latest slice */
    struct finding_results shown;  /* of the last round that has ended */
    struct finding_results next;   /* of the open round */
    struct round_notes notes;
    bool knows_partners; /* false: no partner is new */
    struct {
        bool has_tried_to_join;
        bool is_lost;
        bool is_back; /* for a few seconds after a loss */
        bool is_in_crash_loop;
    } cluster;
    struct counter_log counters;
    struct now now; /* of the round's latest slice */
};

void findings_begin_round(struct admin_bridge *admin, struct now now);
/* Other work may run between these two calls, while the round stays open. */
void findings_pause_round(struct findings *findings);
void findings_resume_round(struct admin_bridge *admin, struct now now);

/* Whether this process started less than so long before the round. */
bool findings_is_young(const struct admin_bridge *admin, uint64_t age_ns);

void findings_report(struct admin_bridge *admin, const struct finding *finding);
/* Report the finding with this cause. */
void findings_say(
    struct admin_bridge *admin, const struct finding *finding, const char *format, ...) PRINTF(3);
/* Raise the alerts of the rules that select the finding, without listing it. true: some fire, and all of those are acknowledged. */
bool findings_raise_rules(struct admin_bridge *admin, const struct finding *finding);
/* Whether a rule applies to this link. */
bool findings_is_link_selected(const struct config_alert *rule, struct span link);

/* The alerts that fire for a finding, and whether it is silenced or acknowledged. */
struct finding_standing {
    /* Alerts that fire; or NULL. */
    const struct alert *own;
    const struct alert *of_group; /* of its function's group, also if it does not share that */
    const struct alert *firing;   /* of_group if it shares that; else own */
    bool shares_alert, is_silenced, is_acknowledged;
};

struct finding_standing findings_standing_of(
    const struct admin_bridge *admin, const struct finding *finding);
/* Whether the alert that the finding's function would share with others is acknowledged. That must cover no function that comes later. */
bool findings_is_group_acknowledged(const struct admin_bridge *admin, const struct finding *finding,
    const struct finding_standing *standing);
bool findings_is_silenced(const struct admin_bridge *admin, const struct finding *finding);

/* finding_groups.c: whether to report this finding about one function. If not, the end of the round counts it. */
bool findings_may_name(struct admin_bridge *admin, const struct finding *finding,
    const struct finding_standing *standing);
void findings_report_within_quota(struct admin_bridge *admin, const struct finding *finding);
/* Pass on one finding for the functions of each group that are beyond its quota. */
void finding_groups_visit_unnamed(struct admin_bridge *admin,
    void (*report)(struct admin_bridge *admin, const struct finding *finding));

/* Whether the finding shares its group's alert in this round. */
bool finding_group_is_sharing(const struct findings *findings, const struct finding *finding);
/* "LINK" or "LINK:export". */
struct reason finding_group_subject(const struct finding *finding);
/* The message of the alert that the finding shares. false: this function has recovered, and others have not. */
bool finding_group_write_message(
    const struct findings *findings, const struct finding *finding, struct reason *message);
/* Once a round for each finding that has an alert: decide whether it shares that in the next round. */
void findings_join_group(struct findings *findings, const struct finding *finding, bool may_join);
/* "LINK:DIRECTION:NAME", the subject of a finding about a function. */
struct reason finding_subject_of_function(const struct finding *finding);

/* Report "WHAT: ERROR" about this bridge, unless `error` is NULL or empty. `remedy` may be NULL. */
void findings_report_error(struct admin_bridge *admin, enum finding_kind kind, const char *what,
    const char *error, const char *remedy);

/*
 * Whether a reload has added this federation and link name, and the link has not been up yet. One side of a peering has its link first, and may
 * wait for the other side for days.
 */
bool findings_is_new_partner(const struct findings *findings, const struct bridge_link_stats *link);

/* Whether the link is up and not silent. Otherwise the partner can tell nothing about its flows. */
bool findings_is_link_heard(const struct bridge_link_stats *link);

/* The party that has caused the link's last break, also if the link is up again. It is our bridge while one of our files is expired or unusable. */
enum finding_party findings_party_of_end(
    const struct admin_bridge *admin, const struct bridge_link_stats *link);

/* By link: the party, times and refused dial of its last outage. Later findings need them, and the session forgets them once it is up. */
struct link_outage {
    enum finding_party party; /* PARTY_OF_ROW: the link has not been down */
    struct instant since;     /* when its traffic stopped; .ns 0: something else has carried that */
    struct instant until;
    struct span refused_dial; /* the error of the dial that has decided the party; or empty */
    struct finding_code dial_code;
};

const struct link_outage *findings_last_outage(const struct findings *findings, struct span link);

/* Whether the link counts as down. One that keeps breaking does until a connection has lasted for a moment. */
bool findings_is_link_down(const struct findings *findings, const struct bridge_link_stats *link);
/* The link with this name. false: there is none. */
bool findings_find_link(
    const struct admin_bridge *admin, struct span name, struct bridge_link_stats *link);

/* The code of the session's last end. */
struct finding_code findings_code_of_end(const struct link_session_stats *stats);

void findings_end_round(struct admin_bridge *admin);

/* The notes of the last round. If that round has lacked memory, this fails the task (json_memory.h). */
const struct note_set *findings_shown(const struct findings *findings);
void findings_destroy(struct findings *findings);

/* finding_memory.c: since when each round has asked this for the finding. */
struct instant findings_first_seen(
    struct findings *findings, const struct finding *finding, enum finding_timer timer);
/* An earlier time on the monotonic clock, which reaches back only to the host's start. */
struct instant findings_instant_of(struct now now, struct wall then);
/* The finding is shown and fails as if each round had found it from its `since` on. */
void findings_backdate(struct findings *findings, const struct finding *finding);
/* Whether findings_first_seen() is at least `seconds` ago. */
bool findings_has_lasted(struct findings *findings, const struct finding *finding,
    enum finding_timer timer, uint32_t seconds);

/* The party of a finding that outlasts its cause: that of the last round if `keeps`, else `party`. Each round must ask. */
enum finding_party findings_keep_party(
    struct findings *findings, const struct finding *about, enum finding_party party, bool keeps);

/* Mark a subject, for a check that may meet it twice. false: this round has marked it already. */
bool findings_mark(struct findings *findings, enum finding_kind kind, struct span subject);

/* Whether calls that failed have stopped doing so: the last failure is some seconds old, and a success has followed. */
bool findings_has_recovered(
    const struct findings *findings, struct span subject, uint64_t successes, uint64_t failures);

/* finding_causes.c: note an outage. Returns the finding's `explained_by`, or NULL. */
const char *findings_explain(struct findings *findings, const struct finding *finding,
    const struct finding_standing *standing);

/* The note of a missed import, by its name. At a hub, an outage of `link` explains its exports. */
struct lost_source {
    struct span link;
};

/* By the function's name and link: the finding about its calls, which explains its open breakers. */
struct failing_function {
    const char *finding_id;
};

/* At the start of a round: note the siblings' outages that harm the whole federation, so that they explain symptoms here too. */
void findings_note_sibling_outages(struct admin_bridge *admin);

/* The checks of a round, each in the file of its name. */
void findings_check_cluster(struct admin_bridge *admin);
void findings_check_dialects(struct admin_bridge *admin);
void findings_check_unshared(struct admin_bridge *admin);

/*
 * Whether this process has never reached a server or node, while siblings carry the traffic of all its open links. Such a bridge
 * cannot defer, since it may have no connection with them in the cluster.
 */
bool findings_is_covered_outside_cluster(const struct admin_bridge *admin);

/* The next round reports this member as silent, unless it is connected. */
void findings_recall_member(struct findings *findings, struct span url);

/* findings_entry.c */
void findings_check_entry(struct admin_bridge *admin);
/* Add why the last dial has failed at each address of the member. */
void findings_add_dial_errors(struct reason *cause, const struct member_node *node);
/* For a server that cannot be dialed; NULL for a node. */
const char *findings_address_remedy(
    const struct member_node *node, const struct member_config *config);
/* Make the finding our bridge's fault if a seed answers with another cluster_id. `cause` then gets the finding's text. */
void findings_blame_foreign_seed(
    const struct admin_bridge *admin, struct finding *finding, struct reason *cause);

void findings_update_known_partners(struct admin_bridge *admin);
void findings_check_link(struct admin_bridge *admin, uint32_t index);
void findings_check_path(
    struct admin_bridge *admin, const struct bridge_link_stats *session, const char *label);
void findings_check_process(struct admin_bridge *admin);
void findings_check_certificates(struct admin_bridge *admin);
/* Whether the previous round has found our certificate for this link expired. */
bool findings_has_expired_certificate(const struct findings *findings, struct span link);
void findings_check_counters(struct admin_bridge *admin);
/* Also notes when the counters of topics last grew. */
void findings_check_topics(struct admin_bridge *admin, struct now now);
void findings_check_backlogs(struct admin_bridge *admin, const struct admin_link *link);
/* Whether a backlog that is nearly full waits for a subscriber, here or on the sibling that sends. */
bool findings_is_backlog_unread(const struct admin_link *link, const struct backlog_view *stream);
void findings_check_backlog_files(struct admin_bridge *admin);
void findings_check_records(struct admin_bridge *admin, struct now now);
void ledger_findings_evaluate(struct admin_state *state, struct now now);
/* Report `failures` with the party of its link's last refusal. Refusals that are usual for their function have no other finding. */
void ledger_findings_report_sum(struct admin_bridge *admin, struct finding sum);

/* Report a clock that differs by more than 5 s. `about` has the subject and the link, and for a sibling its name as `party_link`; `whose` follows "the clock of". */
void findings_report_clock(
    struct admin_bridge *admin, struct finding about, const char *whose, int64_t offset_ns);

/* /v1/findings, with those of siblings; `self` is a struct admin_bridge. */
void findings_serve(void *self, const struct admin_call *call);

/* findings_json.c: an item of /v1/findings, and those of this bridge alone. */
json_t *finding_encode(const struct finding_item *item);
json_t *findings_encode_own(const struct findings *findings);
/* The texts borrow from `json`. NULL gives a warning of an unknown kind, without texts. */
struct finding_item finding_decode(const json_t *json);
/* `views` is zeroed, or has earlier ones. Without memory the task fails (json_memory.h). */
void sibling_views_read(struct sibling_views *views, const struct admin_bridge *admin);
void sibling_views_destroy(struct sibling_views *views);
/* The running processes with this name, ours included. There are several after a host was copied. */
uint32_t sibling_views_count_named(
    const struct sibling_views *views, const struct admin_bridge *admin, struct span name);
/* NULL: the sibling has no such finding. */
const struct finding_item *findings_find_at_sibling(
    const struct sibling_view *sibling, enum finding_kind kind, struct span subject);

/* What a sibling has said of one partner. The maps have the digests of policies as keys. */
struct sibling_partner {
    bool is_known, is_unblocked;
    const json_t *policies, *working; /* of all its links to the partner, and of those that work */
    const json_t *unshared;           /* admin_partners_list_unshared() */
};

struct sibling_partner sibling_partner_of(const json_t *partners, struct span federation);

/* findings_merge.c: the findings of this bridge and its siblings as items of /v1/findings, causes first. */
json_t *findings_encode_all(const struct admin_bridge *admin);

/* verdict_describe() for those findings. Error messages need `token`, which may be NULL. */
json_t *findings_describe_verdict(
    const struct admin_bridge *admin, const struct admin_token *token, struct wall now);
/* The verdict of /v1/status. It calls no traffic interrupted before the siblings could say whether they carry it. */
json_t *findings_describe_status(const struct admin_bridge *admin, const struct admin_call *call);

/* findings_metrics.c */
void findings_count_series(
    struct findings *findings, const struct finding *finding, const char *explained_by);
void findings_add_metrics(struct admin_metrics *metrics, const struct findings *findings);

#endif
