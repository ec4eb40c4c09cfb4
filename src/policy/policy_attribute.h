/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_attribute.h - the attributes of an advertisement that conditions can test, besides its name and id.
 *
 * The table also gives the keys with which policy tests, `mpregctl policy explain` and the prover's examples describe
 * an advertisement.
 */
#ifndef POLICY_POLICY_ATTRIBUTE_H
#define POLICY_POLICY_ATTRIBUTE_H

#include "core/limits.h"
#include "policy/advertisement.h"

/*
 * ROW(constant, key, member, type, syntax, count_max, route_freedom)
 *
 *   constant   of enum policy_attribute, without POLICY_ATTRIBUTE_
 *   member     of struct advertisement
 *   type       TEXT (struct span) or LIST (struct text_list)
 *   syntax     of enum policy_syntax, without POLICY_SYNTAX_
 *
 * The other columns are members of struct policy_attribute_row. Messages and `policy fmt` show the order of the rows.
 */
/* clang-format off */
#define POLICY_ATTRIBUTE_TABLE(ROW)                                                                \
    ROW(VERSION, version, identity.version_text, TEXT, VERSION, 1, ROUTE_ANY_ORIGIN)               \
    ROW(TAGS, tags, tags, LIST, LABEL, LIST_COUNT_MAX, ROUTE_ANY_ORIGIN)                           \
    ROW(RESOURCES, resources, resources, LIST, LABEL, LIST_COUNT_MAX, ROUTE_ANY_ORIGIN)            \
    ROW(SCOPE, scope, scope, TEXT, SCOPE, 1, ROUTE_ANY_ORIGIN)                                     \
    ROW(ORIGIN, origin, origin, TEXT, LABEL, 1, ROUTE_ANY_PATH)                                    \
    ROW(SPEC_DIGEST, spec_digest, spec_digest, TEXT, DIGEST, 1, ROUTE_ANY_ORIGIN)                  \
    ROW(PATH, path, path, LIST, LABEL, PATH_COUNT_MAX, ROUTE_AS_ANNOUNCED)
/* clang-format on */

#define POLICY_ATTRIBUTE_CONSTANT(constant_, ...) POLICY_ATTRIBUTE_##constant_,

enum policy_attribute {
    POLICY_ATTRIBUTE_TABLE(POLICY_ATTRIBUTE_CONSTANT) POLICY_ATTRIBUTE_COUNT,
};

/* Which texts are valid values of an attribute. */
enum policy_syntax {
    POLICY_SYNTAX_LABEL = 0, /* any name that a user chooses */
    POLICY_SYNTAX_VERSION,
    POLICY_SYNTAX_SCOPE,
    POLICY_SYNTAX_DIGEST,
};

struct policy_attribute_row {
    enum policy_attribute id;
    const char *key; /* in policy tests, on the command line and in JSON */
    size_t offset;   /* in struct advertisement */
    bool is_list;
    enum policy_syntax syntax;
    uint32_t count_max; /* of its texts */
    enum route_freedom
        route_freedom; /* the most that a policy allows if a rule tests this attribute */
};

/* Indexed by enum policy_attribute. */
extern const struct policy_attribute_row policy_attributes[POLICY_ATTRIBUTE_COUNT];

/* Whether the attribute depends on the route of the advertisement, as its origin and path do. */
static inline bool
policy_attribute_is_route(const struct policy_attribute_row *attribute)
{
    return attribute->route_freedom != ROUTE_ANY_ORIGIN;
}

/* Whether the providers behind one route can differ in the attribute. */
static inline bool
policy_attribute_is_class(const struct policy_attribute_row *attribute)
{
    return attribute->id == POLICY_ATTRIBUTE_TAGS || attribute->id == POLICY_ATTRIBUTE_SCOPE ||
           attribute->id == POLICY_ATTRIBUTE_SPEC_DIGEST;
}

/* A single text gives a list of one, even if it is empty. The result borrows from the advertisement. */
static inline struct text_list
policy_attribute_get(
    const struct policy_attribute_row *attribute, const struct advertisement *advertisement)
{
    const void *member = (const uint8_t *)advertisement + attribute->offset;
    return attribute->is_list ? *(const struct text_list *)member
                              : (struct text_list){ .items = member, .count = 1 };
}

/*
 * The advertisement borrows the texts. An attribute that is no list gets the first text, or none. Setting the version's
 * text does not update identity.version.
 */
void policy_attribute_set(const struct policy_attribute_row *attribute,
    struct advertisement *advertisement, struct text_list texts);

#endif
