/* SPDX-License-Identifier: Apache-2.0 */
/*
 * provider_model.h - what policies allow, for one provider at a time. It knows no routes, classes
 * or offers, and uses no code of the product.
 */
#ifndef TESTS_SUPPORT_PROVIDER_MODEL_H
#define TESTS_SUPPORT_PROVIDER_MODEL_H

#include <stddef.h>
#include <stdint.h>

#define MODEL_RULES    3u
#define MODEL_PATH_MAX 6u

/* Each trait of a provider is 0 or 1, but its origin may also be 2. */
enum trait { RED, BLUE, SCOPE, SIGNATURE, VERSION, GPU, ORIGIN, TRAIT_COUNT };

struct traits {
    uint8_t of[TRAIT_COUNT];
};

struct model_rule {
    enum trait tested; /* TRAIT_COUNT: it matches all providers */
    uint8_t wanted;
    enum trait changed; /* TRAIT_COUNT: none */
    uint8_t value;
    bool accepts;
    bool renames;
    bool has_limit;
    bool has_weight;
    uint32_t preference;
    uint32_t weight;
};

/* One provider's way through the policies of one path. */
struct journey {
    bool is_allowed;
    uint32_t length; /* the policies that have seen it; the last one may have rejected it */
    struct traits seen[MODEL_PATH_MAX + 1];         /* by each policy, and after the last one */
    const struct model_rule *rules[MODEL_PATH_MAX]; /* that matched, or NULL */
};

/* Each policy has MODEL_RULES rules. */
static inline struct journey
model_follow(struct traits provider, const struct model_rule *const *policies, uint32_t count)
{
    struct journey journey = { .is_allowed = true, .seen = { provider } };
    while (journey.is_allowed && journey.length < count) {
        const struct model_rule *match = NULL;
        for (uint32_t i = 0; match == NULL && i < MODEL_RULES; i++) {
            const struct model_rule *rule = &policies[journey.length][i];
            match = rule->tested == TRAIT_COUNT || provider.of[rule->tested] == rule->wanted ? rule
                                                                                             : NULL;
        }
        journey.is_allowed = match != NULL && match->accepts;
        if (journey.is_allowed && match->changed != TRAIT_COUNT) {
            provider.of[match->changed] = match->value;
        }
        journey.rules[journey.length++] = match;
        journey.seen[journey.length] = provider;
    }
    return journey;
}

#endif
