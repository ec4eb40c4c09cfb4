/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_collision.c - searches for a name that two renaming rules can both produce.
 *
 * What a rule makes is a language too: its template, with a wildcard for each capture. A name in both languages is
 * taken back through each rule to a function it may come from, and only if each rule makes that name of its
 * function indeed, and the two functions differ, there is a collision.
 */
#include "policy/policy_collision.h"

#include "policy/pattern_search.h"
#include "policy/policy_made.h"

static struct span
literal_of(const struct pattern_part *part)
{
    return part->kind == PATTERN_LITERAL ? part->text : SPAN_NONE;
}

/* No name begins, or ends, as both templates do. */
static bool
are_apart(const struct pattern_template *a, const struct pattern_template *b)
{
    return !pattern_ends_meet(literal_of(&a->parts[0]), literal_of(&a->parts[a->part_count - 1]),
        literal_of(&b->parts[0]), literal_of(&b->parts[b->part_count - 1]));
}

struct side {
    const struct pattern_template *made;
    const struct pattern *pattern;
    struct pattern output;
    struct policy_made_filling
        filling; /* different for each, so that two functions come out if there can be two */
};

/* A function of which the side makes `name`. An empty filling of a bare `**` would give the empty name, which no function has. */
static struct span
find_source(struct side *side, struct span name, struct arena *scratch)
{
    struct span source =
        policy_made_source(side->made, side->pattern, &side->output, &side->filling, name, scratch);
    if (source.data == NULL || source.size > 0) {
        return source;
    }
    side->filling.anything = side->filling.segment;
    return policy_made_source(
        side->made, side->pattern, &side->output, &side->filling, name, scratch);
}

bool
policy_rules_collide(const struct policy_rule_view *first, uint32_t first_pattern,
    const struct policy_rule_view *second, uint32_t second_pattern, struct arena *scratch,
    struct policy_collision *collision)
{
    CHECK(first->set_function.part_count > 0);
    CHECK(second->set_function.part_count > 0);
    struct side sides[2] = {
        { .made = &first->set_function,
            .pattern = &first->functions[first_pattern],
            .filling = { .segment = SPAN("x"), .anything = SPAN("") } },
        { .made = &second->set_function,
            .pattern = &second->functions[second_pattern],
            .filling = { .segment = SPAN("y"), .anything = SPAN("y") } },
    };
    struct span name;
    *collision = (struct policy_collision){ .looked_closely = false };
    if (are_apart(sides[0].made, sides[1].made)) {
        return false;
    }
    collision->looked_closely = true;
    if (!policy_made_pattern(sides[0].made, sides[0].pattern, scratch, &sides[0].output) ||
        !policy_made_pattern(sides[1].made, sides[1].pattern, scratch, &sides[1].output) ||
        pattern_find_common(&sides[0].output, &sides[1].output, scratch, &name) != PATTERN_FOUND) {
        return false;
    }
    collision->name = name;
    for (size_t i = 0; i < COUNT_OF(sides); i++) {
        collision->from[i] = find_source(&sides[i], name, scratch);
    }
    return collision->from[0].data != NULL && collision->from[1].data != NULL &&
           !span_equal(collision->from[0], collision->from[1]);
}
