/* SPDX-License-Identifier: Apache-2.0 */
/* policy_digest.c - see policy_digest.h. */
#include "policy/policy_digest.h"

#include "base/hash.h"
#include "policy/policy_overlay.h"
#include "policy/policy_rules.h"

static uint64_t
digest_rule(const struct policy_rule *rule, struct hash_key key)
{
    const uint64_t renamed = hash_bytes(&key, rule->rewrites->function.text);
    uint64_t digest = renamed;
    for (uint32_t i = 0; i < rule->functions.count; i++) {
        digest += hash_fold(&key, renamed, rule->functions.items[i].text);
    }
    return digest;
}

uint64_t
policy_digest_names(const struct policy *section, enum policy_direction direction,
    const struct text_list *path, struct wall at)
{
    const struct advertisement routed = { .origin = path->items[0], .path = *path };
    uint64_t accepted = 0;
    /* By the stored unshares and the rules so far, which narrow each later rule. */
    uint64_t rejected = section == NULL ? 0 : policy_overlay_digest(section, direction);
    for (uint32_t i = 0; section != NULL && i < section->rules[direction].count; i++) {
        const struct policy_rule *rule = section->rules[direction].items[i];
        if (rule->more != NULL &&
            (at.ns < rule->more->valid_from.ns || at.ns >= rule->more->valid_until.ns)) {
            continue;
        }
        if (policy_rule_admits_path(section, direction, i, path)) {
            accepted += digest_rule(rule, (struct hash_key){ direction, rejected });
        } else if (rule->action == POLICY_REJECT &&
                   policy_terms_match(policy_rule_terms(rule), &routed)) {
            rejected += digest_rule(rule, (struct hash_key){ .k0 = 0 });
        }
    }
    return accepted;
}
