/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_before.c - looks up a sample advertisement of a rule in the index.
 *
 * A rule is looked up as if it were a function: one with a name, tags and so on that the rule asks for. Whatever matches all
 * that the rule does, matches these too.
 */
#include "policy/policy_before.h"

/* An advertisement satisfies the term if it has this many of the term's first texts. */
static uint32_t
required_count(const struct policy_term *term)
{
    switch (term->row->comparison) {
    case POLICY_HAS_ALL:
        return term->texts.count;
    case POLICY_HAS_ANY:
        return 1;
    case POLICY_HAS_NONE:
    case POLICY_IN_RANGE:
    case POLICY_MAX_HOPS:
        break;
    }
    return 0;
}

/* Give the sample the texts that the terms require. false: no memory. */
static bool
fill_sample(const struct policy_terms *terms, struct arena *scratch, struct advertisement *sample)
{
    size_t capacity = 0;
    for (uint32_t i = 0; i < terms->count; i++) {
        capacity += required_count(&terms->items[i]);
    }
    struct span *items = arena_take(scratch, capacity * sizeof(*items));
    for (size_t i = 0; items != NULL && i < POLICY_ATTRIBUTE_COUNT; i++) {
        const struct policy_attribute_row *attribute = &policy_attributes[i];
        uint32_t count = 0;
        for (uint32_t j = 0; j < terms->count; j++) {
            const struct policy_term *term = &terms->items[j];
            for (uint32_t k = 0; term->row->attribute == attribute && k < required_count(term);
                 k++) {
                items[count++] = term->texts.items[k];
            }
        }
        if (count > 0) {
            policy_attribute_set(
                attribute, sample, (struct text_list){ .items = items, .count = count });
            items += count;
        }
    }
    return items != NULL;
}

bool
policy_before_begin(struct policy_before *before, const struct policy *policy,
    enum policy_direction direction, uint32_t rule, const struct policy_rule_view *view,
    struct arena *scratch)
{
    struct advertisement sample = {
        .identity = { .name = view->sample_names[0], .function_id = view->sample_ids[0] },
    };
    if (!fill_sample(&view->terms, scratch, &sample)) {
        return false;
    }
    before->end = rule;
    policy_index_begin(&before->search, &policy->rules[direction], &sample);
    return true;
}

void
policy_before_begin_name(struct policy_before *before, const struct policy *policy,
    enum policy_direction direction, uint32_t rule, struct span name)
{
    struct advertisement sample = { .identity = { .name = name } };
    before->end = rule;
    policy_index_begin(&before->search, &policy->rules[direction], &sample);
}

uint32_t
policy_before_next(struct policy_before *before)
{
    uint32_t rule = policy_index_next(&before->search);
    return rule < before->end ? rule : POLICY_NO_RULE;
}
