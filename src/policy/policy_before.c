/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_before.c - looks up a sample advertisement of a rule in the index.
 *
 * A rule is looked up as if it were a function: one with a name, tags and so on that the rule asks for. Whatever matches all
 * that the rule does, matches these too.
 */
#include "policy/policy_before.h"

static struct span
sample_text(const struct text_list *any)
{
    return any->count > 0 ? any->items[0] : SPAN_NONE;
}

/* All that must be there, and one of those of which one must. .items NULL: no memory. */
static struct text_list
sample_texts(const struct text_list *all, const struct text_list *any, struct arena *scratch)
{
    struct text_list sample = text_list_append(scratch, all, sample_text(any));
    sample.count -= any->count == 0;
    return sample;
}

bool
policy_before_begin(struct policy_before *before, const struct policy *policy,
    enum policy_direction direction, uint32_t rule, const struct policy_rule_view *view,
    struct arena *scratch)
{
    const struct policy_rule_source *source = view->source;
    struct advertisement sample = {
        .identity = { .name = view->sample_names[0], .function_id = view->sample_ids[0] },
        .tags = sample_texts(&source->tags.all, &source->tags.any, scratch),
        .resources = sample_texts(&source->resources.all, &source->resources.any, scratch),
        .scope = sample_text(&source->scopes),
        .origin = sample_text(&source->origins),
        .spec_digest = sample_text(&source->spec_digests),
        .path = source->path_includes,
    };
    if (sample.tags.items == NULL || sample.resources.items == NULL) {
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
