/* SPDX-License-Identifier: Apache-2.0 */
/*
 * spelling.h - the two spellings of a function's name.
 *
 * A *bare* name has no dot. MPREG 0.3 *qualifies* it with the cluster's namespace, so `add` becomes
 * `app.add`. An id that equals the name is the default id, and follows the name. With an empty
 * namespace, as in a cluster of 0.1, each name has one spelling.
 */
#ifndef CORE_WIRE_SPELLING_H
#define CORE_WIRE_SPELLING_H

#include "core/limits.h"
#include "core/wire/function.h"

#define SPELLING_NAMESPACE_DEFAULT "app"

constexpr size_t SPELLING_NAMESPACE_SIZE_MAX = 128;

/* Holds a qualified name. */
struct spelling_room {
    uint8_t text[SPELLING_NAMESPACE_SIZE_MAX + 1 + NAME_SIZE_MAX];
};

bool spelling_is_bare(struct span name);

/* `add` for `app.add`. Any other name is returned as it is. */
struct span spelling_bare(struct span namespace, struct span name);

/* `app.add` for `add`, in `room`. Any other name is returned as it is. */
struct span spelling_qualified(struct span namespace, struct span name, struct spelling_room *room);

/* `add` for `app.add`, and the reverse. Empty: the name has one spelling. */
struct span spelling_other(struct span namespace, struct span name, struct spelling_room *room);

/* Whether this is the qualified spelling of a bare name. */
static inline bool
spelling_is_qualified(struct span namespace, struct span name)
{
    return namespace.size > 0 && spelling_bare(namespace, name).size != name.size;
}

/* The identity under another spelling of its name. */
struct function_identity spelling_rename(
    const struct function_identity *identity, struct span name);

#endif
