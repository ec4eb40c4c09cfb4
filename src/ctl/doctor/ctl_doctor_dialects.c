/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_dialects.c - the versions of the cluster's servers, their namespace and secrets, and what their upgrade would change. */
#include "config/config_node.h"
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

constexpr uint64_t ASK_TIMEOUT_NS = 3 * SEC_NS;

/* No application has this function. Asking for it leaves one line in the server's log. */
#define ABSENT_NAME "mpregctl_doctor_asks_for_the_namespace"

/* With the file's, and with that of the running program, which keeps its own until a restart. */
static void
compare_namespace(struct doctor *doctor, const struct value_url *server, struct span namespace)
{
    const char *configured =
        (doctor->node == NULL ? &doctor->config->cluster : &doctor->node->node)->namespace;
    const char *in_use = ctl_text(doctor->status, "cluster.namespace");
    const bool is_file_right = span_is(namespace, configured);
    struct reason help = { "restart it" };
    if (is_file_right && (in_use[0] == '\0' || span_is(namespace, in_use))) {
        return;
    }
    if (!is_file_right) {
        reason_set(&help, "set %s.namespace to %s, and restart",
            doctor->node == NULL ? "cluster" : "node", reason_escape(namespace).text);
    }
    doctor_find(doctor, DOCTOR_FAULT, help.text,
        "the server %s has the namespace '%s', and %s has '%s': names without a dot are "
        "not recognised, also by rules that reject them",
        server->text, reason_escape(namespace).text,
        is_file_right ? "the running program" : "this file", is_file_right ? in_use : configured);
}

void
doctor_check_namespace(struct doctor *doctor, const struct value_url *server)
{
    struct ctl_ask ask;
    doctor_prepare_ask(doctor, &ask, server, ABSENT_NAME);
    ask.timeout_ns = ASK_TIMEOUT_NS;
    /* A server advertises no namespace, but its error ends with the qualified name. */
    bool has_error = ctl_ask(&ask) == CTL_ASK_FAILURE && ask.failure.details.size > 0;
    json_t *details = has_error ? json_loadb((const char *)ask.failure.details.data,
                                      ask.failure.details.size, JSON_DECODE_ANY, NULL)
                                : NULL;
    const char *word = json_is_string(details) ? strrchr(json_string_value(details), ' ') : NULL;
    const struct span name = word == NULL ? SPAN_NONE : span_from_text(word + 1);
    const struct span namespace = function_namespace(name);
    if (namespace.size > 0 && span_is(span_after(name, namespace.size + 1), ABSENT_NAME)) {
        compare_namespace(doctor, server, namespace);
    }
    /* A server that has dialed a node is joined all the same, and the node's clients would call past its token. */
    if (ask.is_turned_away) {
        doctor_report_turned_away(doctor, server->text);
    }
    json_decref(details);
    ctl_ask_destroy(&ask);
}

void
doctor_report_turned_away(struct doctor *doctor, const char *seed)
{
    struct reason help;
    reason_set(&help, "if the servers have rpc_auth_token, set %s.token_file to a file with it",
        doctor->node == NULL ? "cluster" : "node");
    doctor_find(doctor, DOCTOR_FAULT, help.text, "the seed %s: " MEMBER_DIAL_TURNED_AWAY, seed);
}

static void
check_settings_beside_node(struct doctor *doctor, const json_t *member, const char *url)
{
    for (enum gossip_signature i = GOSSIP_SIGNATURE_UNEXPECTED; i < GOSSIP_SIGNATURE_COUNT; i++) {
        if (ctl_is(member, "gossip_signature", gossip_signature_name(i))) {
            doctor_find(doctor, DOCTOR_FAULT,
                "give all members the same secret, or none: node.gossip_secret_file, and the "
                "servers' fabric_gossip_hmac_secret",
                "the member %s %s", url, gossip_signature_text(i));
        }
    }
    if (ctl_flag(member, "is_drained")) {
        doctor_find(doctor, DOCTOR_WARNING, "end the drain, or stop the server",
            "the server %s is drained, so it gets no calls", url);
    }
}

static void
check_server(struct doctor *doctor, const json_t *member)
{
    const char *url = ctl_text(member, "url");
    const char *dialect = ctl_text(member, "dialect");
    const bool is_unknown = strcmp(dialect, "unknown") == 0;
    /* A bridge reports the same as findings, which doctor has shown. */
    if (doctor->node != NULL && is_unknown) {
        doctor_find(doctor, DOCTOR_WARNING, "run a version of mpreg-node that knows this MPREG",
            "the server %s lists other built-in commands than MPREG 0.1 and 0.3", url);
    }
    if (doctor->node != NULL && ctl_flag(member, "keeps_closing")) {
        doctor_find(doctor, DOCTOR_WARNING, "the server's log says why",
            "the connection to the server %s keeps closing", url);
    }
    if (doctor->node != NULL && ctl_is(member, "state", "up")) {
        check_settings_beside_node(doctor, member, url);
    }
    if (dialect[0] != '\0' && !is_unknown && ctl_is(member, "state", "up")) {
        doctor_find(doctor, DOCTOR_OK, NULL, "the server %s runs MPREG %s", url, dialect);
    }
}

void
doctor_look_at_dialects(struct doctor *doctor)
{
    CTL_EACH (member, ctl_at(doctor->status, "cluster.nodes")) {
        check_server(doctor, member);
    }
}

void
doctor_look_at_upgrade(struct doctor *doctor, const char *link, const json_t *functions)
{
    json_t *reported = json_object();
    CTL_EACH (function, functions) {
        const json_t *after = ctl_at(function, "after_upgrade");
        const bool is_exported = ctl_is(function, "side", "exported");
        const char *name = ctl_text(function, is_exported ? "source_name" : "name");
        if (after == NULL || json_object_get(reported, name) != NULL) {
            continue;
        }
        (void)json_object_set_new(reported, name, json_true());
        struct reason now = { "not exported" };
        struct reason then = { "reject it" };
        if (is_exported) {
            reason_set(&now, "exported as '%s'", ctl_text(function, "name"));
        }
        if (ctl_text(after, "name")[0] != '\0') {
            reason_set(&then, "export it as '%s'", ctl_text(after, "name"));
        }
        doctor_find(doctor, DOCTOR_WARNING,
            "give it a rule of its own before you upgrade the servers: "
            "docs/tasks/mpreg-versions.md",
            "'%s' is %s to %s, but with MPREG 0.3 rule '%s' would %s", name, now.text, link,
            ctl_text(after, "rule"), then.text);
    }
    json_decref(reported);
}
