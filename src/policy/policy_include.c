/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_include.c - whether earlier rules hide a rule, and whether two renames collide.
 */
#include "policy/policy_include.h"

#include "core/wire/version_range.h"
#include "policy/pattern_search.h"
#include "policy/policy_made.h"
#include "policy/policy_rules.h"

/* ---- Views ---- */

static bool
compile_patterns(const struct text_list *texts, struct arena *arena,
    const struct pattern **patterns, uint32_t *count)
{
    struct span everything = SPAN("**");
    *count = texts->count == 0 ? 1 : texts->count;
    *patterns = pattern_compile_all(texts->count == 0 ? &everything : texts->items, *count, arena);
    return *patterns != NULL;
}

/* A pattern has a name in common with itself. NULL: no memory. */
static const struct span *
find_samples(const struct pattern *patterns, uint32_t count, struct arena *arena)
{
    struct span *samples = arena_take(arena, count * sizeof(*samples));
    struct arena scratch;
    bool done = samples != NULL;
    arena_init(&scratch, arena->mem);
    for (uint32_t i = 0; done && i < count; i++) {
        struct span found;
        done = pattern_find_common(&patterns[i], &patterns[i], &scratch, &found) == PATTERN_FOUND;
        samples[i] = done ? arena_copy(arena, found) : SPAN_NONE;
        done = samples[i].data != NULL;
        arena_reset(&scratch);
    }
    arena_destroy(&scratch);
    return done ? samples : NULL;
}

bool
policy_rule_view_init(const struct policy_rule_source *source, enum policy_direction direction,
    struct arena *arena, struct policy_rule_view *view)
{
    *view = (struct policy_rule_view){
        .source = source,
        .takes_transit =
            direction == POLICY_IMPORT || source->transit || source->action == POLICY_REJECT,
    };
    if (!compile_patterns(&source->functions, arena, &view->functions, &view->function_count) ||
        !compile_patterns(
            &source->function_ids, arena, &view->function_ids, &view->function_id_count)) {
        return false;
    }
    view->sample_names = find_samples(view->functions, view->function_count, arena);
    view->sample_ids = find_samples(view->function_ids, view->function_id_count, arena);
    if (view->sample_names == NULL || view->sample_ids == NULL) {
        return false;
    }
    bool parsed =
        source->version.size == 0 || version_constraint_parse(source->version, &view->version);
    CHECK(parsed);
    if (source->set_function.size == 0) {
        return true;
    }
    enum pattern_result result =
        pattern_template_compile(source->set_function, arena, &view->set_function);
    CHECK(result == PATTERN_OK || result == PATTERN_NO_MEMORY);
    return result == PATTERN_OK;
}

static bool
has_set_condition(const struct policy_set_match *match)
{
    return match->all.count > 0 || match->any.count > 0 || match->none.count > 0;
}

bool
policy_rule_is_unconditional(const struct policy_rule_view *view)
{
    const struct policy_rule_source *source = view->source;
    return !(source->function_ids.count > 0 || source->version.size > 0 ||
             has_set_condition(&source->tags) || has_set_condition(&source->resources) ||
             source->scopes.count > 0 || source->origins.count > 0 || source->has_max_hops ||
             source->spec_digests.count > 0 || source->path_includes.count > 0 ||
             source->path_excludes.count > 0 || source->has_valid_from || source->has_valid_until);
}

bool
policy_rule_is_catch_all(const struct policy_rule_view *view)
{
    bool found = false;
    for (uint32_t i = 0; i < view->function_count; i++) {
        found = found || pattern_is_catch_all(&view->functions[i]);
    }
    return found && view->takes_transit && policy_rule_is_unconditional(view);
}

/* ---- Conditions ---- */

static bool
version_includes(const struct version_constraint *whole, const struct version_constraint *part)
{
    struct version_range outer = version_range_of(whole);
    struct version_range inner = version_range_of(part);
    return version_range_includes(&outer, &inner);
}

/* Whoever is one of `part` is one of `whole`; an empty list is no condition. */
static bool
choice_includes(const struct text_list *whole, const struct text_list *part)
{
    return whole->count == 0 || (part->count > 0 && text_list_includes(whole, part));
}

static bool
set_includes(const struct policy_set_match *whole, const struct policy_set_match *part)
{
    bool any_holds =
        policy_lists_meet(&part->all, &whole->any) || choice_includes(&whole->any, &part->any);
    return text_list_includes(&part->all, &whole->all) && any_holds &&
           text_list_includes(&part->none, &whole->none);
}

static bool
names_include(const struct pattern *whole, uint32_t whole_count, const struct pattern *part,
    uint32_t part_count, struct arena *scratch)
{
    struct pattern *near = arena_take(scratch, whole_count * sizeof(*near));
    bool included = near != NULL;
    for (uint32_t i = 0; i < part_count && included; i++) {
        struct span witness;
        uint32_t near_count = 0;
        for (uint32_t j = 0; j < whole_count; j++) {
            if (pattern_ends_meet(
                    whole[j].prefix, whole[j].suffix, part[i].prefix, part[i].suffix)) {
                near[near_count] = whole[j];
                near_count++;
            }
        }
        included =
            pattern_find_outside(near, near_count, &part[i], scratch, &witness) == PATTERN_NOWHERE;
    }
    return included;
}

/* Of patterns: longer lists are not compared, since that would take minutes. */
#define PAIRS_MAX ((uint64_t)4 * 1000 * 1000)

static bool
are_comparable(const struct policy_rule_view *a, const struct policy_rule_view *b)
{
    return (uint64_t)a->function_count * b->function_count <= PAIRS_MAX &&
           (uint64_t)a->function_id_count * b->function_id_count <= PAIRS_MAX;
}

static bool
matches_samples(const struct pattern *patterns, uint32_t count, const struct span *samples,
    uint32_t sample_count)
{
    bool matches = true;
    for (uint32_t i = 0; i < sample_count && matches; i++) {
        matches = pattern_match_any(patterns, count, samples[i], NULL);
    }
    return matches;
}

static bool
validity_includes(const struct policy_rule_source *whole, const struct policy_rule_source *part)
{
    bool from_holds = !whole->has_valid_from ||
                      (part->has_valid_from && part->valid_from.ns >= whole->valid_from.ns);
    bool until_holds = !whole->has_valid_until ||
                       (part->has_valid_until && part->valid_until.ns <= whole->valid_until.ns);
    return from_holds && until_holds;
}

bool
policy_rule_includes(const struct policy_rule_view *earlier, const struct policy_rule_view *later,
    struct arena *scratch)
{
    const struct policy_rule_source *whole = earlier->source;
    const struct policy_rule_source *part = later->source;
    bool transit_holds = earlier->takes_transit || !later->takes_transit;
    bool hops_hold =
        !whole->has_max_hops || (part->has_max_hops && part->max_hops <= whole->max_hops);
    /* The samples first: they decide most questions. */
    return are_comparable(earlier, later) &&
           matches_samples(earlier->functions, earlier->function_count, later->sample_names,
               later->function_count) &&
           matches_samples(earlier->function_ids, earlier->function_id_count, later->sample_ids,
               later->function_id_count) &&
           version_includes(&earlier->version, &later->version) &&
           set_includes(&whole->tags, &part->tags) &&
           set_includes(&whole->resources, &part->resources) &&
           choice_includes(&whole->scopes, &part->scopes) &&
           choice_includes(&whole->origins, &part->origins) &&
           choice_includes(&whole->spec_digests, &part->spec_digests) && hops_hold &&
           transit_holds && validity_includes(whole, part) &&
           text_list_includes(&part->path_includes, &whole->path_includes) &&
           text_list_includes(&part->path_excludes, &whole->path_excludes) &&
           names_include(earlier->functions, earlier->function_count, later->functions,
               later->function_count, scratch) &&
           names_include(earlier->function_ids, earlier->function_id_count, later->function_ids,
               later->function_id_count, scratch);
}

const char *
policy_rule_contradiction(const struct policy_rule_view *view)
{
    const struct policy_rule_source *source = view->source;
    struct version_range versions = version_range_of(&view->version);
    if (version_range_is_empty(&versions)) {
        return "version";
    }
    if (policy_set_is_barred(&source->tags, &source->tags.none)) {
        return "tags";
    }
    if (policy_set_is_barred(&source->resources, &source->resources.none)) {
        return "resources";
    }
    return policy_lists_meet(&source->path_includes, &source->path_excludes) ? "path" : NULL;
}

/* ---- Earlier rules ----
 *
 * A rule is looked up as if it were a function: one with a name, tags and so on that the rule asks for. Whatever matches all
 * that the rule does, matches these too.
 */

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

/* ---- Two rules that rename, and a name that both can make ----
 *
 * What a rule makes is a language too: its template, with a wildcard for each capture. A name in both languages is
 * taken back through each rule to a function it may come from, and only if each rule makes that name of its
 * function indeed, and the two functions differ, there is a collision.
 */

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
        collision->from[i] = policy_made_source(
            sides[i].made, sides[i].pattern, &sides[i].output, &sides[i].filling, name, scratch);
    }
    return collision->from[0].data != NULL && collision->from[1].data != NULL &&
           !span_equal(collision->from[0], collision->from[1]);
}
