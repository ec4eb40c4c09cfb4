/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unshares_json.h - the stored unshares of a federation, which siblings exchange (docs/internals/failover.md#unshares).
 *
 * A set is one JSON object, in the same form in memory, in state_dir, in requests and on the sibling channel:
 *
 *     {PARTNER: {ID: {"section", "direction", "pattern" or "origin", "author", "bridge", "at",
 *                     "except": {PATTERN: {"author", "at"}}, "lifted": {"author", "at"}}}}
 *
 * An unshare only ever gains exceptions and its end, so merging is commutative and idempotent. A `share` changes the unshares that its
 * bridge knows, and so an unshare wins over every `share` that was made without knowing it. A change is a set too, with the entries
 * that it adds or alters.
 */
#ifndef ADMIN_COMMON_UNSHARES_JSON_H
#define ADMIN_COMMON_UNSHARES_JSON_H

#include "admin/common/admin_json.h"
#include "base/reason.h"
#include "config/policy/policy_scope.h"
#include "policy/policy_overlay.h"

/* Unshares that hold at one time. Each sibling gets the whole set in every round. */
#define UNSHARES_MAX 512u
/* Lifted ones that are kept, those lifted last. A dropped one that an old backup or file still has holds again. */
#define UNSHARES_LIFTED_MAX 512u

/* The key after `key`, or with NULL the first. NULL: there is none, or `object` is no object. */
const char *unshares_next_key(const json_t *object, const char *key);

/* Each member of an object on any level of a set. Declares `key_` and `value_`. */
#define UNSHARES_EACH(object_, key_, value_)                                                       \
    for (const char *key_ = NULL; (key_ = unshares_next_key(object_, key_)) != NULL;)              \
        for (json_t *value_ = json_object_get(object_, key_); value_ != NULL; value_ = NULL)

static inline bool
unshare_is_lifted(const json_t *unshare)
{
    return json_object_get(unshare, "lifted") != NULL;
}

/* The names of an unshare. The scope borrows from it. That of an origin stands for all subjects. */
struct policy_scope unshare_scope(const json_t *unshare);

/* "export of functions orders.*, except orders.get", and "unshared by ann@host on us-1 at TIME". */
struct reason unshare_describe_names(const json_t *unshare);
struct reason unshare_describe_author(const json_t *unshare);

bool unshare_has_scope(const json_t *unshare, const struct policy_scope *scope);

/* Whether it holds, and stops all names of the scope, or with `in_part` any of them. */
bool unshare_stops(const json_t *unshare, const struct policy_scope *scope, bool in_part);

/* Whether each entry of a set is valid. */
bool unshares_are_valid(const json_t *set);

size_t unshares_count_holding(const json_t *set);

/* A new set with the entries of both. Those of `other` that are not valid are ignored. Either may be NULL. NULL: no memory. */
MUST_CHECK json_t *unshares_merge(const json_t *set, const json_t *other);

/* An operator's command for one partner. It reads `set`, and adds to `change`. */
struct unshares_command {
    const json_t *set;
    json_t *change;
    const char *partner;
    const char *author;
    const char *bridge;
    struct wall at;
};

/* Unshare a scope under a new id, in place of its earlier unshares. */
void unshares_add(
    const struct unshares_command *command, const struct policy_scope *scope, const char *id);

/*
 * Lift the unshares of exactly this scope, and except it from wider ones. Returns whether there is one, also if an earlier share
 * has done that already.
 */
bool unshares_lift(const struct unshares_command *command, const struct policy_scope *scope);

/* The unshares and lifts of `after` that `before` lacks, as a new array of {partner, author, text}. */
MUST_CHECK json_t *unshares_list_news(const json_t *before, const json_t *after);

/* The unshares that hold, as a new array of {partner, rule, names, author, bridge, at}. */
MUST_CHECK json_t *unshares_list_holding(const json_t *set);

/* For the links of one partner. *overlay is NULL if `partner` is. false: no memory. */
MUST_CHECK bool unshares_create_overlay(
    const json_t *partner, struct mem *mem, struct policy_overlay **overlay);

#endif
