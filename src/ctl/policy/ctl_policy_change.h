/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_change.h - what the verbs of `mpregctl policy` share that ask a running bridge for a change: their
 * command line, sending it, waiting for its end, and telling how it ended.
 */
#ifndef CTL_CTL_POLICY_CHANGE_H
#define CTL_CTL_POLICY_CHANGE_H

#include <jansson.h>

#include "base/instant.h"
#include "base/reason.h"
#include "config/value/value.h"
#include "core/limits.h"
#include "ctl/common/ctl_http.h"
#include "ctl/policy/ctl_policy.h"

/* Files of one change: a bridge needs at most one for each of its links. */
#define CTL_POLICY_FILES_MAX RIB_LINKS_MAX

#define CTL_POLICY_AUTHOR_SIZE_MAX 64

struct ctl_policy_change {
    const char *arguments[CTL_POLICY_FILES_MAX];
    size_t argument_count;
    size_t argument_max;
    char author[CTL_POLICY_AUTHOR_SIZE_MAX + 1]; /* --author, else user@host */
    const char *since;                           /* --since; NULL: not given */
    uint64_t confirm_within_ns;                  /* 0: no confirmation is wanted */
    bool force;
    bool dry_run;
};

/* As ctl_read(), with at most `argument_max` arguments. */
MUST_CHECK bool ctl_policy_change_read(
    struct ctl *ctl, size_t argument_max, struct ctl_policy_change *change);

/* {"author", "force", "confirm_within_seconds"}, for apply and reload. */
json_t *ctl_policy_change_body(const struct ctl_policy_change *change);

/* Errors or warnings that a program found, on stderr: "FILE:LINE:COLUMN: [label]what is wrong; what to do". */
void ctl_policy_change_print_faults(const json_t *list, const char *label);

/* POST a body, which is taken, and wait until the bridge has done that: its answer (GET /v1/policy). NULL: reported. */
MUST_CHECK json_t *ctl_policy_change_perform(const struct ctl *ctl, const char *page, json_t *body);

/* GET /v1/policy/differences and print them: APP_OK or APP_DIFFERENT. APP_FAILED: reported. */
int ctl_policy_change_compare(const struct ctl *ctl);

/*
 * Send `body` to /v1/policy/ and the command's name, and wait. Print how it ended and, except for confirm, what it changes.
 * APP_OK when it is applied, confirmed or not, or when rollback has taken back what waited.
 */
int ctl_policy_change_run(const struct ctl *ctl, json_t *body);

/* After a change: name the rules in use that accept what is unshared. */
void ctl_policy_warn_of_overruled(const struct ctl *ctl);

struct ctl_reload_request {
    const char *author;
    bool force; /* ignore guard.withdraw_max */
    bool dry_run;
    bool replaces_workers;
};

/* Reload, and wait for the end. The answer of /v1/reload; NULL: reported. */
MUST_CHECK json_t *ctl_reload_run(const struct ctl *ctl, const struct ctl_reload_request *request);

/* As ctl_policy_change_compare(), followed by the recorded calls that the files of `change` would have refused. */
int ctl_policy_replay(const struct ctl *ctl, const struct ctl_policy_change *change);

/* ---- How a change ended, from what a bridge says of it in GET /v1/policy (ctl_policy_outcome.c) ---- */

enum ctl_policy_end {
    CTL_POLICY_UNDER_WAY = 0, /* loading, comparing, applying, or going back */
    CTL_POLICY_COMPARED,      /* nothing was to be changed */
    CTL_POLICY_APPLIED,
    CTL_POLICY_UNCONFIRMED, /* applied, and goes back unless somebody confirms it */
    CTL_POLICY_GUARDED,     /* refused: too many functions would vanish */
    CTL_POLICY_REVERTED,    /* nobody confirmed it in time, or somebody took it back */
    CTL_POLICY_NO_MEMORY,
    CTL_POLICY_INVALID,  /* the files have errors, or their tests or asserts fail */
    CTL_POLICY_BLOCKED,  /* the engine was at another change */
    CTL_POLICY_SHADOWED, /* compared from now on */
    CTL_POLICY_UNKNOWN,  /* nothing was asked for yet, or a word of a newer bridge */
};

struct ctl_policy_outcome {
    enum ctl_policy_end end;
    const char *name;        /* "guarded": for JSON */
    struct value_text until; /* UNCONFIRMED: when it goes back; else "" */
    struct reason text; /* a sentence without its full stop: what is in use now, and what to do */
};

/* `now`: when the bridge said so. */
struct ctl_policy_outcome ctl_policy_outcome(const json_t *policy, struct wall now);

#endif
