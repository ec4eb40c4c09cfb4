/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_silences.h - silences: for a time, faults of a partner, function, topic or bridge raise no alert on any sibling.
 *
 * The set is one JSON object, in the same form in memory, in state_dir and on the sibling channel:
 *
 *     {ID: {"kind", "name", "until_ms", "author", "comment", "ended"}}
 *
 * Only "ended" ever changes, and only to true, so merging is a union. An entry is dropped at its `until_ms`, by the wall clock.
 * A bridge ignores entries of a kind that it does not know.
 */
#ifndef ADMIN_FEDERATION_ADMIN_SILENCES_H
#define ADMIN_FEDERATION_ADMIN_SILENCES_H

#include "admin/admin.h"

/* Ended silences count until their time is over. */
#define SILENCES_MAX     200u
#define SILENCE_DAYS_MAX 30u

/* The longest name in a silence, in bytes. A longer author or comment is truncated. */
#define SILENCE_TEXT_SIZE_MAX 255u

struct admin_bridge;

struct admin_silences {
    json_t *set;
    json_t *active; /* {"KIND NAME": true}, with "link NAME" for each link of a silenced partner */
};

/* Before the first step. Without memory, no silence can be added. */
void admin_silences_begin(struct admin_bridge *admin);
void admin_silences_end(struct admin_silences *silences);

/* At the start of each round of alerts: drop the expired entries, and find out what is silenced. */
void admin_silences_update(struct admin_bridge *admin, struct wall now);

/* The subject of a finding or alert, against which silences are matched. Each member may be empty. */
struct silence_subject {
    struct span link;
    struct span function;
    struct span topic; /* or a pattern, which a silence must cover as a whole */
    struct span sibling;
};

/* As of the last admin_silences_update(). A silence of this bridge covers all its faults. */
bool admin_silences_cover(const struct admin_bridge *admin, struct silence_subject subject);

/* Whether a silence names this function itself, not just its link or bridge. */
bool admin_silences_name_function(const struct admin_bridge *admin, struct span name);

/* Add the set of the sibling `via`, or that of state_dir if `via` is NULL. Invalid entries are ignored. `self` is a struct admin_bridge. */
void admin_silences_merge(void *self, json_t *other, const char *via);

struct silence {
    const char *id;
    const char *kind; /* "partner", "function", "topic" or "bridge" */
    struct span name;
    int64_t until_ms;
    const json_t *source; /* an object that may have "author" and "comment" */
};

/* Add a silence, or end one that is in the set. false: no memory. */
MUST_CHECK bool admin_silences_insert(
    struct admin_silences *silences, const struct silence *silence);
MUST_CHECK bool admin_silences_cancel(struct admin_silences *silences, const char *id);

/* The item of /v1/silences for an id of the set, and the list of those in force. */
json_t *admin_silences_describe(const struct admin_silences *silences, const char *id);
json_t *admin_silences_list(const struct admin_silences *silences, struct wall now);

/* The members "subject" and "difference" of an audit record, for an item of /v1/silences. */
json_t *admin_silences_describe_change(const json_t *silence);

/* admin_silence_routes.c: GET /v1/silences, and POST /v1/silences/add and /end; `self` is a struct admin_bridge. */
void admin_silences_serve(void *self, const struct admin_call *call);
void admin_silences_serve_add(void *self, const struct admin_call *call);
void admin_silences_serve_end(void *self, const struct admin_call *call);

#endif
