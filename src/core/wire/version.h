/* SPDX-License-Identifier: Apache-2.0 */
/*
 * version.h - function versions and the constraints callers put on them (cluster-protocol.md 4.2, 6.2).
 *
 * A version is `v?N(.N(.N)?)?`, missing parts are 0; "1.2.3-beta" is none. A constraint is a comma list of >=X <=X >X <X ==X
 * =X X, all of which must hold; parentheses and the word "version" are tolerated, as the reference does.
 */
#ifndef CORE_WIRE_VERSION_H
#define CORE_WIRE_VERSION_H

#include <stdint.h>

#include "base/span.h"

struct version {
    uint64_t major;
    uint64_t minor;
    uint64_t patch;
};

/* 19 digits, which hold a Unix time in nanoseconds. */
#define VERSION_PART_MAX UINT64_C(9999999999999999999)

/* A constraint keeps only its strictest minimum and maximum, or one exact version. */
#define VERSION_CONSTRAINTS_MAX 2u

enum version_relation {
    VERSION_EQUAL = 0,
    VERSION_LESS,
    VERSION_LESS_OR_EQUAL,
    VERSION_GREATER,
    VERSION_GREATER_OR_EQUAL,
};

struct version_constraint {
    uint32_t count; /* 0: every version */
    struct {
        enum version_relation relation;
        struct version version;
    } terms[VERSION_CONSTRAINTS_MAX];
};

/* false: not a version; *version is untouched. Parts above VERSION_PART_MAX are none. */
MUST_CHECK bool version_parse(struct span text, struct version *version);

/* <0, 0, >0 */
int version_compare(struct version a, struct version b);

/* false: not a constraint, or longer than NAME_SIZE_MAX. An empty text is no constraint. */
MUST_CHECK bool version_constraint_parse(struct span text, struct version_constraint *constraint);

/* Why version_constraint_parse() refused `text`, in the reference's words. */
struct reason;
void version_constraint_explain(struct span text, struct reason *why);

bool version_satisfies(struct version version, const struct version_constraint *constraint);

#endif
