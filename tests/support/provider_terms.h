/* SPDX-License-Identifier: Apache-2.0 */
/* provider_terms.h - the traits of provider_model.h as conditions of rules, and as providers of class_world.h. */
#ifndef TESTS_SUPPORT_PROVIDER_TERMS_H
#define TESTS_SUPPORT_PROVIDER_TERMS_H

#include "tests/support/class_world.h"
#include "tests/support/provider_model.h"

static const struct span tags[] = { T("red"), T("blue") };
static const struct span scopes[] = { T("zone"), T("region") };
static const struct span digests[] = { T(DIGEST("0")), T(DIGEST("1")) };
static const struct span versions[] = { T("1.0.0"), T("2.0.0") };
static const struct span constraints[] = { T("<2.0.0"), T(">=2.0.0") };
static const struct span origins[] = { T("eu"), T("ap"), T("hub") };
static const struct span gpu = T("gpu");

static inline void
append(struct text_list *list, struct span text)
{
    *list = text_list_append(&rig.wire.arena, list, text);
}

static inline void
add_condition(struct policy_rule_source *rule, enum trait trait, uint8_t value)
{
    switch (trait) {
    case RED:
    case BLUE:
        append(value ? &rule->tags.all : &rule->tags.none, tags[trait]);
        break;
    case SCOPE:
        append(&rule->scopes, scopes[value]);
        break;
    case SIGNATURE:
        append(&rule->spec_digests, digests[value]);
        break;
    case VERSION:
        rule->version = constraints[value];
        break;
    case GPU:
        append(value ? &rule->resources.any : &rule->resources.none, gpu);
        break;
    case ORIGIN:
        append(&rule->origins, origins[value]);
        break;
    case TRAIT_COUNT:
        break;
    }
}

static inline const char *
text_of(struct span terminated)
{
    return (const char *)terminated.data;
}

static inline struct provider
write_provider(struct span name, struct traits traits)
{
    const uint8_t *of = traits.of;
    return (struct provider){
        .facts = { .name = text_of(name),
            .version = text_of(versions[of[VERSION]]),
            .tags = { &tags[!of[RED]], (uint32_t)of[RED] + of[BLUE] },
            .resources = { &gpu, of[GPU] } },
        .scope = text_of(scopes[of[SCOPE]]),
        .digest = text_of(digests[of[SIGNATURE]]),
    };
}

#endif
