/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_doctor.h - what the parts of `mpregctl doctor` share: the bridge that is looked at, and the findings so far.
 *
 * Each part looks at one kind of trouble, in the order in which they stand in each other's way, and goes on when
 * something is wrong: what else is wrong is worth knowing too.
 */
#ifndef CTL_CTL_DOCTOR_H
#define CTL_CTL_DOCTOR_H

#include "base/reason.h"
#include "config/config_bridge.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_ask.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/show/ctl_view.h"

/* Clocks that differ by more are a warning in the log of a bridge, too. */
#define DOCTOR_CLOCK_SECONDS 5.0

enum doctor_state {
    DOCTOR_OK = 0,
    DOCTOR_SKIPPED, /* it cannot be known, or not yet; `help` says from when on */
    DOCTOR_NOTE,    /* a caution: always shown, but it leaves the exit code alone */
    DOCTOR_WARNING, /* it works, but not as it should, or not for long */
    DOCTOR_FAULT,
};

struct doctor {
    struct ctl *ctl;
    const char *path;     /* of bridge.yaml */
    const char *call[64]; /* a function and its arguments */
    size_t call_size;
    const char
        *user; /* as whom the bridge runs; NULL: the packaged service's, if these are its files */
    struct config_node *node; /* in place of `config`, for a node's file */
    struct config_bridge *config;
    const struct config_bridge
        *broken_config;      /* what could be read, if `config` is NULL; or NULL */
    struct tls_context *tls; /* of the links; NULL: there are none, or their files are wrong */
    json_t *status;          /* of the running bridge; NULL: it does not run */
    json_t *links;           /* likewise: an array */
    json_t *siblings;        /* likewise: /v1/siblings */
    bool has_findings;       /* the running bridge has listed them */
    bool is_blocked;         /* somebody has its port: perhaps itself, and does not tell us */
    const char *group;       /* "files"; printed with its first finding */
    bool group_is_printed;
    json_t *findings; /* for -o json; else NULL */
    json_t *report;   /* /v1/findings of the running bridge, with the verdict; or NULL */
    bool is_verbose;
    bool hides_passed; /* only notes, warnings and faults are printed */
    size_t hidden_count;
    size_t symptom_count; /* hidden findings that a shown one explains */
    size_t known_count;   /* findings that are silenced or acknowledged */
    size_t warnings;
    size_t faults;
};

/* Findings from now on belong to this group. */
void doctor_begin(struct doctor *doctor, const char *group);

/* One finding. `help` says what to do; NULL: nothing. */
void doctor_find(struct doctor *doctor, enum doctor_state state, const char *help,
    const char *format, ...) PRINTF(4);

/* A finding of this state for each problem of config_check(). */
void doctor_check(struct doctor *doctor, enum doctor_state state, struct config_check check);

/* A finding for each error and warning. */
void doctor_find_errors(struct doctor *doctor, struct yaml_errors *errors);

/*
 * A page of the running bridge, from where the configuration says unless --admin says otherwise; for json_decref(). NULL:
 * there is no answer, and nobody is told.
 */
MUST_CHECK json_t *doctor_ask(const struct doctor *doctor, const char *page);

/* Append all pages of one side of /v1/functions. false: the bridge did not answer. */
bool doctor_list_functions(
    const struct doctor *doctor, const char *link, const char *side, json_t *functions);

/* ctl_ask_init() for a call at a node, with the TLS files of the cluster. */
void doctor_prepare_ask(const struct doctor *doctor, struct ctl_ask *ask,
    const struct value_url *node, const char *function);

/* What the running bridge says of a link; NULL: it does not run, or does not know the link. */
const json_t *doctor_link(const struct doctor *doctor, const char *name);

/* Whether calls can go over it now. */
bool doctor_link_is_up(const struct doctor *doctor, const char *name);

/* How findings name an item of `links`: "eu", or "eu (bridge eu-2)" if the link has several sessions. */
struct reason doctor_session_label(const struct doctor *doctor, const json_t *session);

/* Whether an operator of this bridge has disabled or drained a link of doctor_link(). */
bool doctor_link_is_closed(const json_t *link);

/* ---- The parts ---- */

/* Reads the configuration. false: there is none to go on with. */
MUST_CHECK bool doctor_look_at_files(struct doctor *doctor);

/* Whether the bridge's user can read its files, and the authority's key. */
void doctor_look_at_access(struct doctor *doctor);

/* Finds out whether the bridge runs. */
void doctor_find_running(struct doctor *doctor);
void doctor_show_findings(struct doctor *doctor);

/* The files have errors, but the bridge may run with their previous version. */
void doctor_show_findings_without_files(struct doctor *doctor);
void doctor_look_at_ports(struct doctor *doctor);

/* The version of each server of the running bridge or node. */
void doctor_look_at_dialects(struct doctor *doctor);
/* The seed has closed our connection as for a missing token. */
void doctor_report_turned_away(struct doctor *doctor, const char *seed);

/* Ask a server of MPREG 0.3 for its namespace, and compare it with the configured one. */
void doctor_check_namespace(struct doctor *doctor, const struct value_url *server);

/* The functions that an upgrade of the servers would expose, hide or rename. They are items of /v1/functions. */
void doctor_look_at_upgrade(struct doctor *doctor, const char *link, const json_t *functions);

void doctor_look_at_names(struct doctor *doctor);
void doctor_look_at_clocks(struct doctor *doctor);
void doctor_look_at_certificates(struct doctor *doctor);
void doctor_look_at_policies(struct doctor *doctor);

/* Functions that the running bridge exports although its operator hardly meant it to; once for each policy file. */
void doctor_look_at_exports(struct doctor *doctor);

/* Providers that make mpreg_caller unreliable. `functions` has the items of /v1/functions with a "caller". */
void doctor_look_at_caller(struct doctor *doctor, const json_t *functions);

/* Keys of the policies that cannot have their effect in this installation. */
void doctor_look_at_keys(struct doctor *doctor);
void doctor_look_at_state(struct doctor *doctor);
void doctor_look_at_siblings(struct doctor *doctor);
void doctor_look_at_topics(struct doctor *doctor);
void doctor_look_at_paths(struct doctor *doctor);
void doctor_look_at_calls(struct doctor *doctor);

/* Call doctor->call at the first of these members that accepts a connection. */
void doctor_call(struct doctor *doctor, const struct value_url *urls, size_t url_count);

/* All checks of a node. */
bool doctor_is_node_file(const char *path);
void doctor_check_node(struct doctor *doctor);

#endif
