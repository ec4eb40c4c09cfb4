/* SPDX-License-Identifier: Apache-2.0 */
/*
 * verdict.c - see verdict.h.
 *
 * The *lead* is the first of the gravest findings, or among functions the oldest. It gives the harm. The outage that explains it, or else the lead itself, is the
 * *cause*, and gives the party. A last sentence names the next function or topic that is harmed for another reason.
 */
#include "admin/health/verdict.h"

#include <inttypes.h>

#include "base/minmax.h"
#include "config/value/value.h"

#define DAY_SECONDS 86400u

static bool
is(const char *name, const char *other)
{
    return strcmp(name, other) == 0;
}

/* A link that waits for its first connection has carried nothing, so it is only a warning. */
static enum finding_severity
weigh(const struct finding_item *finding)
{
    return is(finding->explained_by, FINDING_NEW_PARTNER) ? FINDING_SEVERITY_WARNING
                                                          : finding->severity;
}

static enum finding_harm
harm_of(const struct finding_item *finding)
{
    return finding_row(finding->kind)->harm;
}

/* A member whose clock differs drops the bridge's advertisements. That raises its own alert, so it has no `explained_by`. */
static bool
explains(const struct finding_item *finding, const struct finding_item *lead)
{
    if (harm_of(lead) == HARM_CLUSTER) {
        return finding->kind == FINDING_CLOCK_DIFFERS && is(finding->subject, lead->subject);
    }
    /* A function that is still lost after its outage has stopped has a cause of its own. */
    if (lead->kind == FINDING_FUNCTION_LOST && finding->has_stopped && !lead->has_stopped) {
        return false;
    }
    bool is_of_other_function = !is(finding->function, "") && !is(lead->function, "") &&
                                !is(lead->function, "(other)") &&
                                !is(finding->function, lead->function);
    bool is_of_source = is(lead->direction, "export") && is(finding->link, lead->party_link);
    return finding != lead && is(lead->explained_by, finding->id) && !is_of_other_function &&
           (is(finding->link, lead->link) || is(finding->link, "") || is_of_source);
}

static const struct finding_item *
find_cause(const struct finding_item *findings, const struct finding_item *lead)
{
    EACH_FINDING (finding, findings) {
        bool is_of_all_bridges = finding_row(finding->kind)->impact == FINDING_TRAFFIC_FAILS;
        if ((is_of_all_bridges || is(finding->bridge, lead->bridge)) && explains(finding, lead)) {
            return finding;
        }
    }
    return lead;
}

/*
 * `failures` only sums up a link's refusals, so a function that has got them tells their party, direction and start. Else the lead.
 * After an outage, the function counts as recovered some seconds before the sum does.
 */
static const struct finding_item *
find_refused_function(const struct finding_item *findings, const struct finding_item *lead)
{
    bool is_sum = lead->kind == FINDING_FAILURES && find_cause(findings, lead) == lead;
    bool is_aftermath = !is(lead->explained_by, "");
    EACH_FINDING (finding, is_sum ? findings : NULL) {
        if (finding->kind == FINDING_CALLS_REFUSED && is(finding->link, lead->link) &&
            (is_aftermath ? is(finding->explained_by, lead->explained_by)
                          : finding->has_stopped == lead->has_stopped)) {
            return finding;
        }
    }
    return lead;
}

/* The name of the function or topic that a finding is about; or "". */
static const char *
flow_of(const struct finding_item *finding)
{
    return is(finding->topic, "") ? finding->function : finding->topic;
}

/* Whether both have the same harm, link and direction, and the same party. A finding that only counts functions has not looked for theirs. */
static bool
is_same_event(const struct finding_item *finding, const struct finding_item *lead)
{
    return harm_of(finding) == harm_of(lead) && is(finding->link, lead->link) &&
           is(finding->direction, lead->direction) && finding->has_stopped == lead->has_stopped &&
           (flow_of(finding)[0] == '\0' ||
               (finding->party == lead->party && is(finding->party_link, lead->party_link) &&
                   (finding->kind == FINDING_FUNCTION_LOST) ==
                       (lead->kind == FINDING_FUNCTION_LOST)));
}

/* The subject of `cluster-lost` is its bridge, so the list has one for each bridge that has lost the cluster. */
static bool
is_same_loss_of_cluster(const struct finding_item *finding, const struct finding_item *lead)
{
    return lead->kind == FINDING_CLUSTER_LOST && finding != lead && finding->kind == lead->kind &&
           !finding->has_stopped;
}

/* A bridge defers at once for a member that it misses, but needs longer to name that member. Redundancy was lost at the deferral. */
static bool
is_deferral_of(const struct finding_item *finding, const struct finding_item *lead)
{
    return finding->kind == FINDING_DEFERRED && harm_of(lead) == HARM_CLUSTER && lead->is_covered &&
           is(finding->bridge, lead->bridge);
}

/* Whether the lead's event has this function or topic. It may have findings of other kinds too. */
static bool
has_flow(const struct finding_item *findings, const struct finding_item *lead, const char *flow)
{
    bool has = is(flow, flow_of(lead));
    EACH_FINDING (finding, findings) {
        has |= is(flow, flow_of(finding)) && weigh(finding) >= FINDING_SEVERITY_WARNING &&
               is_same_event(finding, lead);
    }
    return has;
}

/* The functions or topics of the lead's event. */
struct extent {
    size_t function_count;
    struct wall since; /* the earliest */
};

/*
 * Count the functions or topics of the event of `lead`, and find its start. `said` is a finding that the verdict has named already,
 * or NULL. The functions and topics of its event are left out, so that none is counted twice.
 */
static struct extent
measure(const struct finding_item *findings, const struct finding_item *lead,
    const struct finding_item *said)
{
    struct extent extent = { .since = lead->since };
    json_t *names = json_object();
    bool has_flows = !is(lead->direction, "") || !is(lead->topic, "");
    EACH_FINDING (finding, findings) {
        if (weigh(finding) >= FINDING_SEVERITY_WARNING &&
            (has_flows ? is_same_event(finding, lead)
                       : is_same_loss_of_cluster(finding, lead) || is_deferral_of(finding, lead))) {
            const struct wall since = finding->since;
            bool is_milder = finding->is_covered && !lead->is_covered;
            if (!is_milder && since.ns != 0 && since.ns < extent.since.ns) {
                extent.since = since;
            }
            extent.function_count = max_u64(extent.function_count, finding->function_count);
            if (flow_of(finding)[0] != '\0' &&
                (said == NULL || !has_flow(findings, said, flow_of(finding)))) {
                (void)json_object_set_new(names, flow_of(finding), json_true());
            }
        }
    }
    extent.function_count = max_u64(extent.function_count, json_object_size(names));
    json_decref(names);
    return extent;
}

static const char *
effect_of(const struct finding_item *finding, const char *usual)
{
    const char *effect = finding_row(finding->kind)->effect;
    return effect != NULL ? effect : usual;
}

static void
add_functions(struct reason *text, const struct finding_item *lead, size_t count, const char *state)
{
    bool is_export = is(lead->direction, "export");
    const char *link = !is_export && is(lead->origin, lead->party_link) && !is(lead->origin, "")
                           ? lead->origin
                           : lead->link;
    if (count == 1) {
        reason_add(text, "%s", lead->function);
    } else if (count > 1) {
        reason_add(text, "%zu functions", count);
    } else {
        reason_add(text, "Functions");
    }
    /* The usual prefix of an import names the link already. */
    size_t size = strlen(link);
    bool is_prefixed = count == 1 && !is_export && strncmp(lead->function, link, size) == 0 &&
                       lead->function[size] == '.';
    if (size > 0 && !is_prefixed) {
        reason_add(text, " %s %s", is_export ? "for" : "of", link);
    }
    static const char *const verbs[2][2] = { { "are", "is" }, { "were", "was" } };
    reason_add(text, " %s %s", verbs[lead->has_stopped][count == 1], state);
}

static void
add_topics(struct reason *text, const struct finding_item *lead, size_t count)
{
    const char *link = lead->link;
    static const char *const verbs[2][2] = { { "are", "were" }, { "may be", "may have been" } };
    if (is(lead->origin, "")) {
        /*
         * Say "stopped" for publications that a rule denies, since LOST in `mpregctl topics` does not count them. A partner reports
         * losses and denials with one flag, so its report gets both words.
         */
        reason_add(text, "Publications%s%s %s %s", link[0] == '\0' ? "" : " over link ", link,
            verbs[lead->is_uncertain][lead->has_stopped], effect_of(lead, "lost"));
    } else if (count == 1) {
        reason_add(text, "Topic %s of %s does not arrive", flow_of(lead), lead->origin);
    } else {
        reason_add(text, "Topics of %s do not arrive", lead->origin);
    }
}

/* The other bridges with the lead's fault. */
static size_t
count_other_bridges(const struct finding_item *findings, const struct finding_item *lead)
{
    size_t count = 0;
    for (const struct finding_item *other = lead->also_on; other != NULL; other = other->also_on) {
        count++;
    }
    EACH_FINDING (finding, findings) {
        count += is_same_loss_of_cluster(finding, lead);
    }
    return count;
}

/* Whether a sibling may carry traffic although it is no cover: the lead's bridge cannot ask it, or it has another policy and no such fault. */
static bool
may_sibling_carry(const struct finding_item *findings, const struct finding_item *lead)
{
    bool may_carry = false;
    EACH_FINDING (finding, findings) {
        enum finding_kind kind = finding->kind;
        may_carry |= (kind == FINDING_SIBLING_UNREACHABLE && is(finding->bridge, lead->bridge)) ||
                     (kind == FINDING_SIBLINGS_DIFFER && count_other_bridges(findings, lead) == 0);
    }
    return may_carry;
}

/* false: the lead harms no traffic, or does not say so. */
static bool
add_harm(struct reason *text, const struct finding_item *findings, const struct finding_item *lead,
    size_t function_count)
{
    const char *link = lead->link;
    bool has_failed = weigh(lead) == FINDING_SEVERITY_FAILED;
    size_t other_count = count_other_bridges(findings, lead);
    const char *cluster_state = effect_of(lead, "interrupted");
    /* A finding about one member says nothing of the others. */
    const char *cluster_part =
        lead->kind == FINDING_CLUSTER_LOST ? "our cluster" : "a member of our cluster";
    switch (harm_of(lead)) {
    case HARM_NONE:
        if (lead->kind == FINDING_TOPIC_UNREAD) {
            reason_add(text, "Topic %s has no subscriber", flow_of(lead));
        } else if (lead->kind == FINDING_BACKLOG_FILLING) {
            reason_add(text, "A backlog for %s is filling", link);
        } else if (finding_row(lead->kind)->headline != NULL) {
            reason_add(text, "%s", finding_row(lead->kind)->headline);
        }
        break;
    case HARM_CLUSTER:
        if (has_failed && other_count > 0) {
            reason_add(text, "Traffic between %s and %zu bridges is %s", cluster_part,
                other_count + 1, cluster_state);
        } else if (has_failed) {
            reason_add(
                text, "Traffic between %s and %s is %s", cluster_part, lead->bridge, cluster_state);
        }
        break;
    case HARM_LINK:
        if (has_failed && may_sibling_carry(findings, lead)) {
            reason_add(text, "Traffic between %s and %s is interrupted", lead->bridge, link);
        } else if (has_failed) {
            reason_add(text, "Traffic with %s is interrupted", link);
        }
        break;
    case HARM_CALLS:
        if (lead->kind == FINDING_FAILURES) {
            /* The sum counts both directions, so the functions may be ours. */
            reason_add(
                text, "Calls over link %s %s failing", link, lead->has_stopped ? "were" : "are");
        } else {
            add_functions(text, lead, function_count, "failing");
        }
        break;
    case HARM_SPEED:
        add_functions(text, lead, function_count, "slow");
        break;
    case HARM_TOPICS:
        add_topics(text, lead, function_count);
        break;
    }
    return text->text[0] != '\0';
}

/* ", since 09:42 UTC (4 min)" */
static void
add_since(struct reason *text, struct wall since, bool is_over, struct wall now)
{
    if (since.ns == 0) {
        return;
    }
    /* A sibling's clock may be ahead. */
    uint64_t age_s = since.ns < now.ns ? (uint64_t)(now.ns - since.ns) / SEC_NS : 0;
    const struct value_text time = value_write_time(since);
    if (age_s >= 2 * DAY_SECONDS) {
        reason_add(text, ", since %.10s (%" PRIu64 " days)", time.text, age_s / DAY_SECONDS);
        return;
    }
    uint64_t minute = (uint64_t)since.ns / SEC_NS % DAY_SECONDS / 60;
    reason_add(text, ", since %02" PRIu64 ":%02" PRIu64 " UTC (", minute / 60, minute % 60);
    if (is_over) {
        reason_add(text, "that has stopped)");
    } else if (age_s < 120) {
        reason_add(text, "%" PRIu64 " s)", age_s);
    } else if (age_s < 7200) {
        reason_add(text, "%" PRIu64 " min)", age_s / 60);
    } else {
        reason_add(text, "%" PRIu64 " h)", age_s / 3600);
    }
}

/* Whether `party_link` is the name of one of our bridges. */
static bool
names_bridge(const struct finding_item *cause)
{
    enum finding_kind kind = cause->kind;
    return (kind == FINDING_CLOCK_DIFFERS || kind == FINDING_STILL_SHARED ||
               kind == FINDING_SIBLING_UNREACHABLE ||
               (kind == FINDING_FUNCTION_LOST && cause->party == PARTY_BRIDGE)) &&
           !is(cause->party_link, "");
}

static const char *
party_link_of(const struct finding_item *cause)
{
    bool has_own = !is(cause->party_link, "") && !names_bridge(cause);
    return has_own ? cause->party_link : cause->link;
}

/* A sibling that cannot be asked, whose clock differs, that still shares, or that fails to cover a drain, has the fault, not the bridge that reports it. */
static const char *
party_bridge_of(const struct finding_item *cause)
{
    enum finding_kind kind = cause->kind;
    /* The `bridge` of a clone's finding is the address of its reporter, which may be the original. */
    bool is_subject = kind == FINDING_BRIDGE_CLONED || finding_row(kind)->is_about_bridge;
    return names_bridge(cause) ? cause->party_link : is_subject ? cause->subject : cause->bridge;
}

/* No bridge can tell whose files are the right ones. `also_on` has a sibling once for each of its differences. */
static void
add_differing_siblings(struct reason *text, const struct finding_item *cause)
{
    for (const struct finding_item *last = cause, *other = cause->also_on; other != NULL;
         last = other, other = other->also_on) {
        if (last == cause || !is(other->bridge, last->bridge)) {
            reason_add(text, " or %s", other->bridge);
        }
    }
    reason_add(text, "%s", cause->also_on == NULL ? " or a sibling" : "");
}

static bool
has_link_fault(const struct finding_item *findings, const struct finding_item *cause)
{
    bool has = false;
    EACH_FINDING (finding, findings) {
        has |= finding_row(finding->kind)->impairs_link && is(finding->link, cause->link);
    }
    return has;
}

static void
add_party(
    struct reason *text, const struct finding_item *findings, const struct finding_item *cause)
{
    const char *partner = party_link_of(cause)[0] == '\0' ? "a partner" : party_link_of(cause);
    switch (cause->party) {
    case PARTY_OF_ROW:
    case PARTY_BRIDGE:
        reason_add(text, "The fault is in our bridge %s%s", party_bridge_of(cause),
            is(cause->error_type, "deadline_exceeded") ? ", whose rule has too short a timeout"
                                                       : "");
        /* Siblings with different authorities refuse each other, and neither can tell which authority is the right one. */
        if (cause->kind == FINDING_SIBLING_UNREACHABLE && cause->code.cause == CAUSE_UNTRUSTED) {
            reason_add(text, " or %s", cause->bridge);
        } else if (cause->kind == FINDING_SIBLINGS_DIFFER) {
            add_differing_siblings(text, cause);
        } else if (cause->kind == FINDING_TOPICS_BLOCKED && !is(cause->party_link, "")) {
            reason_add(text, ", or in the import rules of %s", partner);
        } else if (cause->code.side == SIDE_PARTNER) {
            reason_add(text, ", or in the certificate of %s", partner);
        } else if (cause->code.cause == CAUSE_JUST_STARTED) {
            reason_add(text, ", or on the path to %s", partner);
        }
        break;
    case PARTY_CLUSTER:
        reason_add(text, "The fault is in our cluster");
        break;
    case PARTY_PATH:
        reason_add(text, "The fault is on the path to %s, or at its bridge", partner);
        break;
    case PARTY_PARTNER_BRIDGE:
        reason_add(text, "The fault is at the bridge of %s%s", partner,
            cause->code.side == SIDE_OURS ? ", or in our certificate" : "");
        /* The partner's report names no cause, and it also loses publications to a slow link. */
        if (cause->kind == FINDING_PARTNER_TOPICS_FAILING && flow_of(cause)[0] == '\0') {
            reason_add(text, ", or on the path to it");
        }
        break;
    case PARTY_PARTNER_CLUSTER:
        reason_add(text, "%s fault is %s %s",
            has_link_fault(findings, cause) ? "The" : "The link is fine; the",
            (!is(cause->origin, "") && is(cause->party_federation, "")) || cause->is_uncertain
                ? "at or behind"
                : "in the cluster of",
            partner);
        break;
    }
}

static void
add_detail(struct reason *text, const struct finding_item *cause, size_t function_count,
    const json_t *messages)
{
    const char *type = cause->error_type;
    const char *message = admin_get_text(json_object_get(messages, cause->subject), type);
    if (cause->is_covered &&
        (cause->kind == FINDING_LINK_DOWN || cause->kind == FINDING_CLUSTER_LOST)) {
        /* Other bridges have the link or cluster, and they may be where the operator reads this. */
        reason_add(text, ": on %s, %s", cause->bridge, cause->cause);
    } else if (type[0] == '\0') {
        reason_add(text, ": %s", cause->cause);
    } else {
        reason_add(text, ". Last error%s%s: %s%s%s", function_count > 1 ? " of " : "",
            function_count > 1 ? cause->function : "", type, message[0] == '\0' ? "" : ": ",
            message);
    }
}

/*
 * The harm of the first function or topic that is no part of the lead's event, that no outage explains, and that reads
 * differently from `said`. Empty: there is none.
 */
static struct reason
describe_other_harm(
    const struct finding_item *findings, const struct finding_item *lead, const char *said)
{
    EACH_FINDING (finding, findings) {
        struct reason text = { "" };
        if (weigh(finding) >= FINDING_SEVERITY_WARNING && flow_of(finding)[0] != '\0' &&
            !finding->has_stopped && is(finding->explained_by, "") &&
            !is_same_event(finding, lead) && !has_flow(findings, lead, flow_of(finding)) &&
            add_harm(&text, findings, finding, measure(findings, finding, lead).function_count) &&
            strcmp(text.text, said) != 0) {
            return text;
        }
    }
    return (struct reason){ "" };
}

/* End a text that has filled its room with a whole word and a mark, so that no half of a number or name is taken for the whole. */
static void
mark_cut(struct reason *text)
{
    static const char mark[] = " ...";
    if (strlen(text->text) == sizeof(text->text) - 1) {
        text->text[sizeof(text->text) - sizeof(mark) + 1] = '\0';
        char *space = strrchr(text->text, ' ');
        if (space != NULL) {
            memcpy(space, mark, sizeof(mark));
        }
    }
}

/* `lead` and `cause` are NULL for a verdict without a finding. */
static json_t *
encode(const char *state, const struct reason *text, struct wall since,
    const struct finding_item *lead, const struct finding_item *cause)
{
    const struct finding_item none = finding_decode(NULL);
    const char *party = cause == NULL ? NULL : finding_party_name(cause->party);
    lead = lead != NULL ? lead : &none;
    cause = cause != NULL ? cause : &none;
    return json_pack("{s:s,s:o,s:o,s:s?,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "state", state, "text",
        admin_string(text->text), "since", admin_time_or_null(since), "party", party, "bridge",
        admin_string_or_null(cause->bridge), "link", admin_string_or_null(party_link_of(cause)),
        "finding", admin_string_or_null(cause->id), "origin", admin_string_or_null(lead->origin),
        "function", admin_string_or_null(lead->function), "topic",
        admin_string_or_null(lead->topic), "party_federation",
        admin_string_or_null(cause->party_federation));
}

static json_t *
describe_problem(const struct finding_item *findings, const struct finding_item *lead,
    const json_t *messages, struct wall now)
{
    const struct finding_item *harmed = find_refused_function(findings, lead);
    const struct finding_item *cause = find_cause(findings, harmed);
    struct extent extent = measure(findings, lead, NULL);
    if (harmed->since.ns != 0 && harmed->since.ns < extent.since.ns) {
        extent.since = harmed->since;
    }
    struct reason text = { "" };
    if (lead->is_covered || lead->kind == FINDING_ADDRESS_FAILING) {
        reason_add(&text, "Traffic passes with less redundancy");
    } else if (lead->kind == FINDING_BREAKERS_OPEN) {
        /* A breaker outlasts the repair until a call tries its provider, so this names no harm. */
        bool is_named = flow_of(lead)[0] != '\0';
        reason_add(&text, "A breaker of %s%s is open", is_named ? "" : "link ",
            is_named ? flow_of(lead) : lead->link);
    } else if (!add_harm(&text, findings, harmed, extent.function_count)) {
        reason_add(&text, "Bridge %s needs attention", party_bridge_of(lead));
    }
    const struct reason other = describe_other_harm(findings, lead, text.text);
    add_since(&text, extent.since, harmed->has_stopped, now);
    reason_add(&text, ". ");
    /* Callers may see no fault at all during such an outage, so the verdict names stale answers whatever its lead is. */
    const struct finding_item *stale = findings;
    while (stale != NULL && stale->kind != FINDING_STALE_ANSWERS) {
        stale = stale->next;
    }
    if (stale != NULL && stale != cause) {
        reason_add(&text, "%s. ", stale->cause);
    }
    add_party(&text, findings, cause);
    add_detail(&text, cause, extent.function_count, messages);
    if (other.text[0] != '\0') {
        reason_add(&text, ". Also: %s", other.text);
    }
    mark_cut(&text);
    return encode(finding_severity_name(weigh(lead)), &text, extent.since, lead, cause);
}

/* Whether a function or topic is harmed, or the finding is urgent by its row or by an alert that is graver than a warning. */
static bool
cannot_wait(const struct finding_item *finding)
{
    const struct finding_row *row = finding_row(finding->kind);
    return row->is_urgent || (flow_of(finding)[0] != '\0' && row->harm != HARM_NONE) ||
           (row->severity != NULL && !is(row->severity, "warning") && !finding->is_covered);
}

/* Each bridge lists its own findings first, so among functions the order must not count. Else siblings would say different things. */
static bool
leads_before(const struct finding_item *finding, const struct finding_item *lead)
{
    if (weigh(finding) != weigh(lead)) {
        return weigh(finding) > weigh(lead);
    }
    if (finding->has_stopped != lead->has_stopped) {
        return lead->has_stopped;
    }
    /* "Traffic passes" tells the operator that the repair can wait, so it must hide nothing urgent. */
    if (lead->is_covered || lead->kind == FINDING_ADDRESS_FAILING) {
        return cannot_wait(finding) && is(finding->explained_by, "");
    }
    /* A missing seed does not say whether traffic passes. */
    if (lead->kind == FINDING_SEED_NOT_JOINED) {
        return finding->kind == FINDING_CLUSTER_LOST && is(finding->bridge, lead->bridge) &&
               finding->is_covered;
    }
    /* Another way had replaced this link, so the harm began when that way lost the origin. */
    if (lead->kind == FINDING_LINK_DOWN && !is(lead->origin, "")) {
        return flow_of(finding)[0] != '\0' && is(finding->origin, lead->origin) &&
               !is(finding->link, lead->link);
    }
    /* "May be lost" must hide no loss that is certain. */
    if (finding->kind == lead->kind && lead->is_uncertain) {
        return !finding->is_uncertain;
    }
    if (finding->kind != lead->kind || is(finding->function, "")) {
        return false;
    }
    int64_t since_ns = finding->since.ns;
    return since_ns != lead->since.ns ? since_ns != 0 && since_ns < lead->since.ns
                                      : strcmp(finding->subject, lead->subject) < 0;
}

static const struct finding_item *
find_root(const struct finding_item *findings, const struct finding_item *symptom)
{
    return find_cause(findings, find_refused_function(findings, symptom));
}

static bool
has_listed_cause(const struct finding_item *findings, const struct finding_item *symptom)
{
    const struct finding_item *cause = find_root(findings, symptom);
    return cause != find_refused_function(findings, symptom) &&
           weigh(cause) >= FINDING_SEVERITY_WARNING;
}

json_t *
verdict_describe(const struct finding_item *findings, const json_t *messages, struct span starting,
    struct wall now)
{
    const struct finding_item *lead = NULL;
    const struct finding_item *known = NULL;
    size_t count = 0;
    EACH_FINDING (finding, findings) {
        known = known == NULL && weigh(finding) == FINDING_SEVERITY_ACKNOWLEDGED ? finding : known;
        if (weigh(finding) >= FINDING_SEVERITY_WARNING) {
            lead = lead == NULL || leads_before(finding, lead) ? finding : lead;
            count += is(finding->explained_by, "") || !has_listed_cause(findings, finding);
        }
    }
    enum finding_kind root = lead == NULL ? FINDING_UNKNOWN : find_root(findings, lead)->kind;
    bool waits = starting.size > 0 && (root == FINDING_LINK_DOWN || root == FINDING_CLUSTER_LOST);
    struct reason text = { "The bridges report no problem." };
    if (waits) {
        reason_set(&text, "Bridge %.*s has just started, and waits for its siblings and partners.",
            SPAN_ARGS(starting));
    } else if (known != NULL) {
        reason_set(&text, "The bridges report only acknowledged or silenced problems, such as: %s",
            known->cause);
    }
    json_t *verdict = lead != NULL && !waits
                          ? describe_problem(findings, lead, messages, now)
                          : encode(waits ? "warning" : "ok", &text, (struct wall){}, NULL, NULL);
    (void)json_object_set_new(
        verdict, "count", admin_u64(waits ? 1 : max_u64(count, lead != NULL)));
    return verdict;
}
