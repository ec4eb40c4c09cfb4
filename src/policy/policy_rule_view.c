/* SPDX-License-Identifier: Apache-2.0 */
/* policy_rule_view.c - compiles the texts of one rule, and finds a sample name for each pattern. */
#include "policy/policy_rule_view.h"

#include "policy/pattern_search.h"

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
    struct span bad_text;
    enum policy_result compiled = policy_terms_compile(source, arena, &view->terms, &bad_text);
    CHECK(compiled == POLICY_OK || compiled == POLICY_NO_MEMORY);
    if (compiled != POLICY_OK) {
        return false;
    }
    if (source->set_function.size == 0) {
        return true;
    }
    enum pattern_result result =
        pattern_template_compile(source->set_function, arena, &view->set_function);
    CHECK(result == PATTERN_OK || result == PATTERN_NO_MEMORY);
    return result == PATTERN_OK;
}

bool
policy_rule_is_unconditional(const struct policy_rule_view *view)
{
    const struct policy_rule_source *source = view->source;
    return source->function_ids.count == 0 && view->terms.count == 0 && !source->has_valid_from &&
           !source->has_valid_until;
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
