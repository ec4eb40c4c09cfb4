/* SPDX-License-Identifier: Apache-2.0 */
/*
 * version.c - reading versions and constraints as the reference does (cluster-protocol.md 4.2, 6.2).
 */
#include "core/wire/version.h"

#include "base/ascii.h"
#include "base/reason.h"
#include "core/limits.h"

/* The number of digits in VERSION_PART_MAX. */
#define PART_DIGITS_MAX 19u

static bool
is_parenthesis(int byte)
{
    return byte == '(' || byte == ')';
}

/* One number off the front of *rest. Leading zeros count for nothing, as in the reference. */
static bool
take_part(struct span *rest, uint64_t *part)
{
    size_t size = 0;
    uint64_t value = 0;
    uint32_t digits = 0;
    while (size < rest->size && ascii_is_digit(rest->data[size])) {
        digits += value > 0 || rest->data[size] != '0';
        if (digits > PART_DIGITS_MAX) {
            return false;
        }
        value = value * 10 + (uint64_t)(rest->data[size] - '0');
        size++;
    }
    *rest = span_after(*rest, size);
    *part = value;
    return size > 0;
}

bool
version_parse(struct span text, struct version *version)
{
    uint64_t parts[3] = { 0 };
    struct span rest = ascii_trim(text, ascii_is_space);
    if (rest.size > 0 && rest.data[0] == 'v') {
        rest = span_after(rest, 1);
    }
    for (size_t i = 0; i < 3; i++) {
        if (!take_part(&rest, &parts[i])) {
            return false;
        }
        if (rest.size == 0) {
            *version = (struct version){ parts[0], parts[1], parts[2] };
            return true;
        }
        if (rest.data[0] != '.') {
            return false;
        }
        rest = span_after(rest, 1);
    }
    return false;
}

int
version_compare(struct version a, struct version b)
{
    if (a.major != b.major) {
        return a.major < b.major ? -1 : 1;
    }
    if (a.minor != b.minor) {
        return a.minor < b.minor ? -1 : 1;
    }
    return (a.patch > b.patch) - (a.patch < b.patch);
}

/* Copy `text` without the word "version"; *kept names the copy in `room`. false: too long for a constraint. */
static bool
drop_word(struct span text, uint8_t room[NAME_SIZE_MAX], struct span *kept)
{
    const struct span word = SPAN("version");
    size_t size = 0;
    if (text.size > NAME_SIZE_MAX) {
        return false;
    }
    for (size_t at = 0; at < text.size;) {
        if (span_starts_with(span_after(text, at), word)) {
            at += word.size;
        } else {
            room[size] = text.data[at];
            size++;
            at++;
        }
    }
    *kept = span_from(room, size);
    return true;
}

/* The relation at the front of *term, which is taken off; a version alone means equal. */
static enum version_relation
take_relation(struct span *term)
{
    static const struct {
        struct span sign;
        enum version_relation relation;
    } relations[] = {
        /* The longer sign first. */
        { { (const uint8_t *)">=", 2 }, VERSION_GREATER_OR_EQUAL },
        { { (const uint8_t *)"<=", 2 }, VERSION_LESS_OR_EQUAL },
        { { (const uint8_t *)"==", 2 }, VERSION_EQUAL },
        { { (const uint8_t *)"=", 1 }, VERSION_EQUAL },
        { { (const uint8_t *)"<", 1 }, VERSION_LESS },
        { { (const uint8_t *)">", 1 }, VERSION_GREATER },
    };
    for (size_t i = 0; i < COUNT_OF(relations); i++) {
        if (span_starts_with(*term, relations[i].sign)) {
            *term = span_after(*term, relations[i].sign.size);
            return relations[i].relation;
        }
    }
    return VERSION_EQUAL;
}

static bool
is_minimum(enum version_relation relation)
{
    return relation == VERSION_GREATER || relation == VERSION_GREATER_OR_EQUAL;
}

/*
 * Why the reference refuses a term after those before it, or NULL: an exact version stands alone, a minimum only rises, a
 * maximum only falls. What it refuses would cost us the connection if we sent it on (cluster-protocol.md 6.1).
 */
static const char *
term_conflict(
    const struct version_constraint *before, enum version_relation relation, struct version version)
{
    for (uint32_t i = 0; i < before->count; i++) {
        enum version_relation other = before->terms[i].relation;
        if (relation == VERSION_EQUAL) {
            return "Exact version cannot be combined with range";
        }
        if (other == VERSION_EQUAL) {
            return is_minimum(relation) ? "Min version cannot be combined with exact version"
                                        : "Max version cannot be combined with exact version";
        }
        int order = version_compare(version, before->terms[i].version);
        bool loosens = is_minimum(relation) ? order < 0 : order > 0;
        if (is_minimum(relation) == is_minimum(other) && loosens) {
            return is_minimum(relation) ? "Min version would be downgraded"
                                        : "Max version would be upgraded";
        }
    }
    return NULL;
}

static bool
refuse(struct reason *why, const char *text, struct span part)
{
    if (why != NULL) {
        reason_set(why, "%s%s", text, reason_escape(part).text);
    }
    return false;
}

static bool
add_term(struct version_constraint *constraint, struct span term, struct reason *why)
{
    struct version version;
    enum version_relation relation = take_relation(&term);
    if (!version_parse(term, &version)) {
        return refuse(why, "Invalid semantic version: ", ascii_trim(term, ascii_is_space));
    }
    const char *conflict = term_conflict(constraint, relation, version);
    if (conflict != NULL) {
        return refuse(why, conflict, SPAN_NONE);
    }
    /* Without a conflict, a bound is at least as strict as an earlier one of its side, unless that excludes the same version. */
    uint32_t slot = 0;
    while (slot < constraint->count &&
           is_minimum(constraint->terms[slot].relation) != is_minimum(relation)) {
        slot++;
    }
    CHECK(slot < VERSION_CONSTRAINTS_MAX);
    if (slot == constraint->count || relation == VERSION_LESS || relation == VERSION_GREATER ||
        version_compare(version, constraint->terms[slot].version) != 0) {
        constraint->terms[slot].relation = relation;
        constraint->terms[slot].version = version;
    }
    constraint->count += slot == constraint->count;
    return true;
}

/* `why` may be NULL. */
static bool
parse_constraint(struct span text, struct version_constraint *constraint, struct reason *why)
{
    uint8_t room[NAME_SIZE_MAX];
    struct version_constraint parsed = { .count = 0 };
    struct span rest = ascii_trim(ascii_trim(text, ascii_is_space), is_parenthesis);
    if (!drop_word(rest, room, &rest)) {
        return refuse(why, "Version constraint is too long", SPAN_NONE);
    }
    while (rest.size > 0) {
        struct span term = ascii_trim(span_take_until(&rest, ','), ascii_is_space);
        if (term.size > 0 && !add_term(&parsed, term, why)) {
            return false;
        }
    }
    *constraint = parsed;
    return true;
}

bool
version_constraint_parse(struct span text, struct version_constraint *constraint)
{
    if (text.size == 0) {
        constraint->count = 0; /* as in most calls */
        return true;
    }
    return parse_constraint(text, constraint, NULL);
}

void
version_constraint_explain(struct span text, struct reason *why)
{
    struct version_constraint constraint;
    bool valid = parse_constraint(text, &constraint, why);
    CHECK(!valid);
}

static bool
term_holds(int order, enum version_relation relation)
{
    switch (relation) {
    case VERSION_EQUAL:
        return order == 0;
    case VERSION_LESS:
        return order < 0;
    case VERSION_LESS_OR_EQUAL:
        return order <= 0;
    case VERSION_GREATER:
        return order > 0;
    case VERSION_GREATER_OR_EQUAL:
        return order >= 0;
    }
    CHECK(relation <= VERSION_GREATER_OR_EQUAL);
    return false;
}

bool
version_satisfies(struct version version, const struct version_constraint *constraint)
{
    for (uint32_t i = 0; i < constraint->count; i++) {
        int order = version_compare(version, constraint->terms[i].version);
        if (!term_holds(order, constraint->terms[i].relation)) {
            return false;
        }
    }
    return true;
}
