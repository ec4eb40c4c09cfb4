/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_links.c - what passes over each link: clocks that agree, both policies, and a call. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include <sys/timex.h>

#include "admin/common/admin_json.h"
#include "ctl/common/ctl_ask.h"
#include "ctl/doctor/ctl_doctor.h"

#define CALL_TIMEOUT_NS (10 * SEC_NS)

/* ---- Clocks ---- */

static void
look_at_offset(struct doctor *doctor, const char *whose, const char *name, const json_t *offset)
{
    double seconds = json_number_value(offset);
    if (json_is_number(offset) && fabs(seconds) <= DOCTOR_CLOCK_SECONDS) {
        doctor_find(
            doctor, DOCTOR_OK, NULL, "the clock of %s %s agrees with this one", whose, name);
    }
}

void
doctor_look_at_clocks(struct doctor *doctor)
{
    struct timex time = { .modes = 0 };
    doctor_begin(doctor, "clocks");
    int state = adjtimex(&time); /* negative: a sandbox does not let us know */
    if (state == TIME_ERROR) {
        doctor_find(doctor, DOCTOR_SKIPPED,
            "enable NTP (for a container, on its host): timedatectl set-ntp true",
            "the clock of this host is not synchronised");
    } else if (state >= 0) {
        doctor_find(doctor, DOCTOR_OK, NULL, "the clock of this host is synchronised");
    }
    CTL_EACH (item, ctl_at(doctor->status, "cluster.nodes")) {
        look_at_offset(doctor, "node", ctl_text(item, "url"), ctl_at(item, "clock_offset_seconds"));
    }
    CTL_EACH (item, doctor->links) {
        /* A session keeps the last offset of a bridge that has left. */
        if (ctl_is(item, "state", "up")) {
            look_at_offset(doctor, "the partner's bridge of link",
                doctor_session_label(doctor, item).text,
                ctl_at(item, "health.clock_offset_seconds"));
        }
    }
}

/* ---- Policies ---- */

static bool
accepts(
    const struct policy_file *file, enum policy_subject subject, enum policy_direction direction)
{
    const struct policy_source *source = policy_source_section(&file->loaded->source, subject);
    for (uint32_t i = 0; i < source->rule_count[direction]; i++) {
        if (source->rules[direction][i].action == POLICY_ACCEPT) {
            return true;
        }
    }
    return false;
}

/* The own policy, as it is in the files. */
static void
look_at_file(struct doctor *doctor, size_t index)
{
    const char *name = doctor->config->links[index].name;
    const struct policy_file *file = doctor->config->policy_set.of_link[index];
    if (file == NULL) {
        doctor_find(doctor, DOCTOR_WARNING,
            "name a file under `policies` (docs/reference/policy.md)",
            "link %s has no policy, so nothing passes", name);
        return;
    }
    if (file->loaded->assert_count + file->loaded->test_count > 0 && file->proved.until.ns == 0) {
        return; /* the check of the files has reported it, and the link may not be using it */
    }
    bool any = false;
    for (enum policy_subject subject = POLICY_SUBJECT_COUNT; subject-- > 0;) {
        bool out = accepts(file, subject, POLICY_EXPORT);
        bool in = accepts(file, subject, POLICY_IMPORT);
        any = any || out || in;
        if (subject != POLICY_FUNCTIONS && !out && !in) {
            continue;
        }
        doctor_find(doctor, any ? DOCTOR_OK : DOCTOR_WARNING,
            any ? NULL
                : "write rules that accept something (docs/reference/policy.md); in a policy of "
                  "mpregctl init, remove the # before them",
            "link %s: our policy lets %s %s", name, policy_subject_name(subject),
            out && in ? "out and in"
            : out     ? "out, and none in"
            : in      ? "in, and none out"
                      : "neither out nor in");
    }
}

/* "eu accepts 3 of 4 functions": what the other policy makes of what the first one let through. */
static void
look_at_side(struct doctor *doctor, const char *name, const json_t *side, const char *who)
{
    json_int_t announced = ctl_integer(side, "announced");
    json_int_t accepted = ctl_integer(side, "accepted");
    char help[256];
    (void)snprintf(help, sizeof(help), "the rules that reject them: mpregctl link agree %s", name);
    doctor_find(doctor, accepted == announced ? DOCTOR_OK : DOCTOR_WARNING,
        accepted == announced ? NULL : help,
        "link %s: %s %" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT " functions", name, who,
        accepted, announced);
}

/* Both policies, as they are in use. */
static void
look_at_agreement(struct doctor *doctor, const char *name)
{
    char page[256];
    (void)snprintf(
        page, sizeof(page), "/v1/links/%s/agreement", ctl_text(doctor_link(doctor, name), "name"));
    json_t *answer = doctor_ask(doctor, page);
    const json_t *out = ctl_at(answer, "export");
    /* The far bridge reports with a delay, so its counts can be of an earlier table. */
    bool outdated = ctl_integer(out, "rejected") == 0 &&
                    ctl_integer(out, "accepted") != ctl_integer(out, "announced");
    if (answer != NULL && (outdated || json_is_null(ctl_at(out, "told_seconds_ago")))) {
        doctor_find(doctor, DOCTOR_SKIPPED, NULL,
            "link %s: the partner's bridge has not said yet what it accepts", name);
    } else if (answer != NULL) {
        look_at_side(doctor, name, out, "the partner accepts");
    }
    if (answer != NULL) {
        look_at_side(doctor, name, ctl_at(answer, "import"), "we accept");
    }
    json_decref(answer);
}

void
doctor_look_at_policies(struct doctor *doctor)
{
    doctor_begin(doctor, "policies");
    for (size_t i = 0; i < doctor->config->link_count; i++) {
        const char *name = doctor->config->links[i].name;
        look_at_file(doctor, i);
        if (doctor_link_is_up(doctor, name)) {
            look_at_agreement(doctor, name);
        }
    }
}

/* ---- Calls ---- */

static void
look_at_probes(struct doctor *doctor, const json_t *link)
{
    CTL_EACH (probe, ctl_at(link, "probes")) {
        if (!ctl_flag(probe, "failing")) {
            doctor_find(doctor, DOCTOR_OK, NULL, "link %s: the probe %s says: %s",
                doctor_session_label(doctor, link).text, ctl_text(probe, "function"),
                ctl_text(probe, "result"));
        }
    }
}

/* The advice for a call that a bridge has refused, by its error type. */
/* clang-format off */
static const char *const call_remedies[][2] = {
    { "rate_limited", "call less often, or raise limits.rate of that rule" },
    { "payload_too_large", "send or return less, or raise limits.args or limits.result of the rule" },
    { "deadline_exceeded", "see what is slow with mpregctl top, or raise limits.timeout of the rule" },
    { "overloaded", "call later, add providers, or raise limits.in_flight of the rule" },
    { "link_down", "mpregctl links shows why the link is down" },
    { "breaker_open", "mpregctl links shows why the link is down" },
    { "draining", "wait for that bridge, or start it" },
    { "loop", "check `transit` in the policies on the call's path" },
    { "remote_failed", "ask the partner to check the node that serves the function" },
};
/* clang-format on */

static void
report_failure(struct doctor *doctor, const struct ctl_ask *ask)
{
    const struct ctl_ask_failure *failure = &ask->failure;
    json_t *details = admin_parse(failure->details);
    const char *bridge = ctl_text(details, "hop");
    const char *rule = ctl_text(details, "rule");
    const char *help = "to find the cause, see docs/runbook/symptoms.md#a-function-is-not-found";
    struct reason where = { "failed" };
    if (bridge[0] != '\0') {
        reason_set(
            &where, "was refused by bridge %s%s%s", bridge, rule[0] == '\0' ? "" : ", rule ", rule);
    }
    for (size_t i = 0; i < COUNT_OF(call_remedies); i++) {
        help = span_is(failure->type, call_remedies[i][0]) ? call_remedies[i][1] : help;
    }
    doctor_find(doctor, DOCTOR_FAULT, help, "%s %s: %.*s (%" PRId64 ")", ask->function, where.text,
        SPAN_ARGS(failure->message), failure->code);
    json_decref(details);
}

static void
report_call(struct doctor *doctor, const struct ctl_ask *ask, enum ctl_ask_result result)
{
    switch (result) {
    case CTL_ASK_VALUE:
        doctor_find(doctor, DOCTOR_OK, NULL, "%s answers", ask->function);
        return;
    case CTL_ASK_FAILURE:
        report_failure(doctor, ask);
        return;
    case CTL_ASK_NOT_CONNECTED:
        doctor_find(doctor, DOCTOR_FAULT,
            ask->is_distrusted
                ? "correct the certificates: docs/node/configuration.md#tls-and-client-certificates"
                : "start the node",
            "%s was not called: %s", ask->function, ask->reason.text);
        return;
    case CTL_ASK_TIMED_OUT:
    case CTL_ASK_NO_ANSWER:
        doctor_find(doctor, DOCTOR_FAULT, "see mpregctl top, and the log of the node",
            "%s did not answer: %s", ask->function, ask->reason.text);
        return;
    }
}

void
doctor_call(struct doctor *doctor, const struct value_url *urls, size_t url_count)
{
    struct ctl_ask ask;
    if (url_count == 0) {
        doctor_find(doctor, DOCTOR_SKIPPED, "mpregctl call --url URL",
            "%s was not called: cluster.seeds names no node to ask", doctor->call[0]);
        return;
    }
    doctor_prepare_ask(doctor, &ask, &urls[0], doctor->call[0]);
    ask.spare_urls = urls + 1;
    ask.spare_count = url_count - 1;
    ask.timeout_ns = CALL_TIMEOUT_NS;
    struct json_writer args = json_write_into(&ask.args);
    json_begin_array(&args);
    for (size_t i = 1; i < doctor->call_size; i++) {
        ctl_ask_add_argument(&ask, &args, doctor->call[i]);
    }
    json_end_array(&args);
    report_call(doctor, &ask, ctl_ask(&ask));
    ctl_ask_destroy(&ask);
}

/* A full link cannot turn to another bridge behind a balancer when its own cannot serve. */
static void
check_capacity(struct doctor *doctor, const struct config_link *link)
{
    int64_t count = ctl_integer(doctor_link(doctor, link->name), "partner_bridges");
    if (link->bridge != NULL || link->connect_count == 0 || link->connect[0].path == NULL ||
        count <= link->bridge_max || link->bridge_max == LINK_SESSIONS_MAX) {
        return;
    }
    struct reason remedy;
    reason_set(&remedy,
        "set max_bridges: %" PRId64 " in this link, so that calls go on when one bridge cannot "
        "serve; if it is meant for one bridge, name that in `bridge`",
        count < LINK_SESSIONS_MAX ? count : LINK_SESSIONS_MAX);
    doctor_find(doctor, DOCTOR_WARNING, remedy.text,
        "link %s: the partner has %" PRId64 " bridges, but max_bridges is %u", link->name, count,
        (unsigned)link->bridge_max);
}

/* A balancer can hide a bridge without any dial failing. */
static void
check_reach(struct doctor *doctor, const struct config_link *link)
{
    int64_t count = 0;
    int64_t reached = 0;
    for (size_t i = 0; i < json_array_size(doctor->links); i++) {
        const json_t *row = json_array_get(doctor->links, i);
        if (ctl_is(row, "link", link->name) && ctl_is(row, "state", "up")) {
            int64_t reported = ctl_integer(row, "partner_bridges");
            count = reported > count ? reported : count;
            reached++;
        }
    }
    if (link->bridge == NULL && link->connect_count > 0 &&
        (link->connect[0].path != NULL || (int64_t)link->connect_count < count) &&
        reached < count && reached < link->bridge_max) {
        doctor_find(doctor, DOCTOR_NOTE,
            "if this lasts, have the partner check that each bridge has the link enabled, and "
            "that its addresses or its balancer lead to all of them",
            "link %s reaches %" PRId64 " of the partner's %" PRId64 " bridges", link->name, reached,
            count);
    }
}

void
doctor_look_at_calls(struct doctor *doctor)
{
    doctor_begin(doctor, "calls");
    for (size_t i = 0; doctor->config != NULL && i < doctor->config->link_count; i++) {
        check_capacity(doctor, &doctor->config->links[i]);
        check_reach(doctor, &doctor->config->links[i]);
    }
    CTL_EACH (link, doctor->links) {
        if (!doctor_link_is_closed(link) && !ctl_flag(link, "spare")) {
            look_at_probes(doctor, link);
        }
    }
    if (doctor->status == NULL && doctor->is_blocked) {
        doctor_find(doctor, DOCTOR_SKIPPED, "see ports, above",
            "nothing was called, since this bridge cannot be asked");
    } else if (doctor->status == NULL) {
        doctor_find(doctor, DOCTOR_SKIPPED, "start it, then run this again",
            "nothing can be called before the bridge runs");
    } else if (doctor->call_size > 0) {
        doctor_call(doctor, doctor->config->cluster.seeds, doctor->config->cluster.seed_count);
    } else {
        doctor_find(doctor, DOCTOR_SKIPPED,
            "name a function of the partner after the file: mpregctl doctor bridge.yaml FUNCTION",
            "no function was called");
    }
}
