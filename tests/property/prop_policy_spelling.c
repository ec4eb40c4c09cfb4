/* SPDX-License-Identifier: Apache-2.0 */
/* prop_policy_spelling.c - export rules on a name with two spellings, in the namespace `a` of the prover's small world. */
#include "policy/policy_explain.h"
#include "policy/policy_spelling.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"
#include "tests/support/prove_world.h"

constexpr uint32_t SEED_COUNT = 200;
constexpr uint32_t POLICY_COUNT = 20;

static struct policy_verdict
judge(struct prove_world *world, const struct policy *policy, const struct advertisement *in)
{
    struct policy_verdict verdict;
    CHECK(policy_evaluate(policy, POLICY_EXPORT, in, AT, &world->judging, &verdict) !=
          POLICY_OUT_OF_MEMORY);
    return verdict;
}

static bool
has_explicit(const struct text_list *patterns)
{
    bool found = false;
    for (uint32_t i = 0; i < patterns->count; i++) {
        found |= span_starts_with(patterns->items[i], SPAN("a."));
    }
    return found;
}

/* An upgrade exports nothing new, and renames nothing, except by a pattern that names the namespace. */
static bool
is_safe(const struct policy_rule_source *rules, const struct policy_verdict *before,
    const struct policy_verdict *after)
{
    return after->action == POLICY_REJECT || has_explicit(&rules[after->rule].functions) ||
           has_explicit(&rules[after->rule].function_ids) ||
           (before->rule == after->rule &&
               span_equal(before->out.identity.name, after->out.identity.name));
}

static bool
policy_is_right(struct prove_world *world)
{
    static const struct span own = { (const uint8_t *)"us", 2 };
    struct policy_rule_source rules[PROVE_WORLD_RULES_MAX];
    struct policy_source source = { .name = SPAN("drawn") };
    struct policy_fault fault;
    prove_world_draw_side(world, POLICY_EXPORT, rules, &source);
    struct policy *policy = policy_create(&source, &world->mem, &fault);
    CHECK(policy != NULL);
    bool right = true;
    for (uint32_t name = 0; right && name < world->name_count; name++) {
        struct advertisement in =
            prove_world_at(world, (uint32_t)prng_below(&world->prng, PROVE_WORLD_SIZE), name);
        in.path = (struct text_list){ &own, 1 };
        in.origin = own;
        const struct advertisement upgraded = policy_as_registered(&in, SPAN("a"));
        const struct policy_verdict before = judge(world, policy, &in);
        const struct policy_verdict after = judge(world, policy, &upgraded);
        struct policy_explanation explanation;
        CHECK(policy_explain(&source, POLICY_EXPORT, &upgraded, AT, &world->judging, &explanation));
        right = explanation.rule == after.rule &&
                (!spelling_is_bare(in.identity.name) || is_safe(rules, &before, &after));
        if (!right) {
            printf("'%.*s': rule %u before, %u after, %u explained\n", SPAN_ARGS(in.identity.name),
                before.rule, after.rule, explanation.rule);
        }
        arena_reset(&world->judging);
    }
    policy_unref(policy);
    arena_reset(&world->arena);
    return right;
}

static bool
verdicts_are_safe_and_explained(uint64_t seed)
{
    static struct prove_world world;
    bool right = true;
    prove_world_init(&world, seed);
    for (uint32_t i = 0; right && i < POLICY_COUNT; i++) {
        right = policy_is_right(&world);
    }
    prove_world_destroy(&world);
    return right;
}

static const struct property properties[] = {
    { "verdicts_are_safe_and_explained", verdicts_are_safe_and_explained },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
