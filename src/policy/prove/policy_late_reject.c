/* SPDX-License-Identifier: Apache-2.0 */
/* policy_late_reject.c - see policy_late_reject.h. Start at check_pattern(). */
#include "policy/prove/policy_late_reject.h"

#include "core/limits.h"
#include "policy/pattern_search.h"
#include "policy/policy_index.h"
#include "policy/prove/prove_parts.h"

/* The unit of work is one comparison with a pattern. */
#define WORK_BASE        ((int64_t)20 * 1000 * 1000)
#define WORK_PER_PATTERN 2000
#define WORK_PER_EXAMPLE 200

struct checker {
    const struct policy_late_search *question;
    struct policy plain; /* the section, evaluated as rules of functions */
    const struct policy_rules *rules;
    struct policy_patterns barred;
    uint32_t *conditional; /* the accepting rules so far that test more than the name */
    uint32_t conditional_count;
    uint32_t accept_end; /* one past the last accepting rule */
    int64_t work_left;
    struct prover prover;
    struct policy_search candidates;
    /* The pattern being checked. */
    struct policy_rule reject; /* the rule, with only that pattern */
    bool is_of_transit;
    struct policy_late_reject late;
    uint8_t example[NAME_SIZE_MAX];
};

/* ---- Examples ---- */

/* Charge the work of evaluating an example up to the rule `end`. Returns whether an earlier rule could match it. */
static bool
charge_candidates(struct checker *checker, const struct advertisement *example, uint32_t end)
{
    bool has_candidate = false;
    policy_index_begin(&checker->candidates, checker->rules, example);
    for (uint32_t rule; (rule = policy_index_next(&checker->candidates)) < end;) {
        const struct policy_rule *candidate = checker->rules->items[rule];
        checker->work_left -=
            2 + (int64_t)candidate->functions.count + candidate->function_ids.count;
        has_candidate = true;
    }
    return has_candidate;
}

/* Record the first accepting rule. The search ends when the target decides an example, or the work is spent. */
static bool
visit_example(void *host, const struct prove_case *proven, const struct prove_trail *trail)
{
    struct checker *checker = host;
    const struct policy_verdict *verdict = &trail->verdicts[0];
    struct span name = proven->in.identity.name;
    checker->work_left -= WORK_PER_EXAMPLE;
    (void)charge_candidates(checker, &proven->in, verdict->rule + 1);
    if (verdict->action == POLICY_ACCEPT && verdict->rule < checker->late.accepting_rule) {
        CHECK(name.size <= sizeof(checker->example));
        checker->late.accepting_rule = verdict->rule;
        checker->late.example =
            span_from(memcpy(checker->example, name.data, name.size), name.size);
    }
    return verdict->rule == checker->prover.steps[0].target || checker->work_left < 0;
}

/* Require that `rule`, which has at most one name pattern, matches by its id pattern at `id_place`. */
static enum prove_fit
require_rule(struct prover *prover, struct prove_case *proven, const struct policy_rule *rule,
    uint32_t id_place)
{
    enum prove_fit fit = prove_match(prover, proven, 0, rule, (uint32_t[]){ 0, id_place });
    return fit == PROVE_MET ? prove_fulfil(prover, proven, 0, rule) : fit;
}

/* Solve a case that the pattern being checked matches. */
static enum prove_fit
begin_case(struct checker *checker, uint32_t id_place, struct prove_case *proven)
{
    struct prover *prover = &checker->prover;
    const struct prove_demand allowed = {
        .kind = PROVE_MATCHES_NOT, .part = PROVE_NAME, .patterns = checker->barred
    };
    const struct prove_demand path = { .kind = PROVE_COUNT,
        .part = PROVE_PATH,
        .count_min = checker->is_of_transit ? 2 : 1,
        .count_max = checker->is_of_transit ? PATH_COUNT_MAX : 1 };
    if (!prove_begin(prover, proven) ||
        (checker->barred.count > 0 && !prove_demand(prover, proven, &allowed)) ||
        (checker->question->direction == POLICY_EXPORT && !prove_demand(prover, proven, &path))) {
        return PROVE_DOUBTFUL;
    }
    enum prove_fit fit = require_rule(prover, proven, &checker->reject, id_place);
    return fit == PROVE_MET ? prove_solve(prover, proven) : fit;
}

/* Whether `target` decides some example of a solved case. Also true if the work is spent. */
static bool
reaches_rule(struct checker *checker, struct prove_case *proven, uint32_t target)
{
    struct prove_search search = {
        .prover = &checker->prover, .is_wanted = visit_example, .host = checker
    };
    checker->prover.steps[0].target = target;
    prove_search(&search, proven);
    return search.found;
}

/* ---- A pattern that never decides ---- */

enum reach {
    REACH_NO_MATCH = 0, /* the pattern and the rule's conditions match nothing */
    REACH_SHADOWED,
    REACH_DECIDES, /* or it is not known */
};

static enum reach
find_reach(struct checker *checker)
{
    struct prover *prover = &checker->prover;
    enum reach reach = REACH_NO_MATCH;
    uint32_t rule = checker->late.rule;
    for (uint32_t i = 0; reach != REACH_DECIDES && i < prove_choices(&checker->reject.function_ids);
         i++) {
        struct prove_case proven;
        if (begin_case(checker, i, &proven) == PROVE_MET) {
            bool decides = !charge_candidates(checker, &proven.in, rule) ||
                           reaches_rule(checker, &proven, rule);
            reach = decides ? REACH_DECIDES : REACH_SHADOWED;
        }
        reach = prover->doubt == PROVE_SURE ? reach : REACH_DECIDES;
        arena_reset(&prover->arena);
    }
    return reach;
}

/* ---- A pattern behind a wider one with conditions ---- */

/* Whether `outer` matches every name that `inner` does, and more. */
static bool
is_wider(struct checker *checker, const struct pattern *outer, const struct pattern *inner)
{
    struct arena *scratch = &checker->prover.scratch;
    struct span witness;
    if (prove_patterns_apart(outer, inner)) {
        return false;
    }
    checker->work_left -= WORK_PER_EXAMPLE;
    bool wider = pattern_find_outside(outer, 1, inner, scratch, &witness) == PATTERN_NOWHERE &&
                 pattern_find_outside(inner, 1, outer, scratch, &witness) == PATTERN_FOUND;
    arena_reset(scratch);
    return wider;
}

static bool
has_wider_pattern(struct checker *checker, const struct policy_rule *accept)
{
    const struct pattern *own = &checker->reject.functions.items[0];
    bool found = accept->functions.count == 0 && !pattern_is_catch_all(own);
    checker->work_left -= prove_choices(&accept->functions);
    for (uint32_t i = 0; !found && i < accept->functions.count; i++) {
        found = is_wider(checker, &accept->functions.items[i], own);
    }
    return found;
}

static bool
is_searching(const struct checker *checker)
{
    return checker->late.accepting_rule == POLICY_NO_RULE && checker->work_left >= 0;
}

/* Search for an example of the pattern that meets the conditions of the rule `target`, whose names include the pattern. */
static void
search_accepted(struct checker *checker, uint32_t target)
{
    struct prover *prover = &checker->prover;
    struct policy_rule accept = *checker->rules->items[target];
    accept.functions.count = 0;
    for (uint32_t i = 0; i < prove_choices(&checker->reject.function_ids); i++) {
        for (uint32_t j = 0; is_searching(checker) && j < prove_choices(&accept.function_ids);
             j++) {
            struct prove_case proven;
            checker->work_left -= WORK_PER_EXAMPLE;
            if (begin_case(checker, i, &proven) == PROVE_MET &&
                require_rule(prover, &proven, &accept, j) == PROVE_MET &&
                prove_solve(prover, &proven) == PROVE_MET) {
                (void)reaches_rule(checker, &proven, target);
            }
            arena_reset(&prover->arena);
        }
    }
}

/* ---- Rules ---- */

/* Whether the rule demands a federation as the origin or in the path. */
static bool
names_federation(const struct policy_rule *rule)
{
    const struct policy_terms *terms = policy_rule_terms(rule);
    for (uint32_t i = 0; i < terms->count; i++) {
        const struct policy_condition_row *row = terms->items[i].row;
        if (policy_attribute_is_route(row->attribute) &&
            (row->comparison == POLICY_HAS_ALL || row->comparison == POLICY_HAS_ANY)) {
            return true;
        }
    }
    return false;
}

/* Whether the pattern in checker->reject is late. If so, checker->late has the accepting rule and the example. */
static bool
check_pattern(struct checker *checker)
{
    const struct policy_late_search *question = checker->question;
    bool may_be_transit =
        question->direction == POLICY_EXPORT && names_federation(&checker->reject);
    checker->work_left += WORK_PER_PATTERN;
    checker->prover.doubt = PROVE_SURE;
    checker->prover.examples = 0;
    checker->late.accepting_rule = POLICY_NO_RULE;
    /* If the policy does not name its own federation, a federation in a rule is taken to be another one. */
    checker->is_of_transit = may_be_transit && question->border->own.size == 0;
    enum reach reach = find_reach(checker);
    if (reach == REACH_NO_MATCH && may_be_transit && !checker->is_of_transit) {
        checker->is_of_transit = true;
        reach = find_reach(checker);
    }
    if (reach == REACH_DECIDES) {
        bool is_trailing =
            checker->late.rule >= checker->accept_end && checker->reject.functions.count > 0;
        checker->late.accepting_rule = POLICY_NO_RULE;
        for (uint32_t i = 0; is_trailing && is_searching(checker) && i < checker->conditional_count;
             i++) {
            if (has_wider_pattern(checker, checker->rules->items[checker->conditional[i]])) {
                search_accepted(checker, checker->conditional[i]);
            }
        }
    }
    return checker->late.accepting_rule != POLICY_NO_RULE;
}

static bool
has_conditions(const struct policy_rule *rule)
{
    return rule->more != NULL || rule->function_ids.count > 0;
}

/* false: the work or the memory ran out. */
static bool
check_rule(struct checker *checker, uint32_t index)
{
    const struct policy_rule *rule = checker->rules->items[index];
    const struct policy_patterns *names = &rule->functions;
    for (uint32_t i = 0; i < prove_choices(names); i++) {
        if (!has_conditions(rule) &&
            (names->count == 0 || pattern_is_catch_all(&names->items[i]))) {
            continue;
        }
        checker->reject = *rule;
        checker->late = (struct policy_late_reject){ .rule = index };
        if (names->count > 1) {
            checker->reject.functions = (struct policy_patterns){ &names->items[i], 1 };
            checker->late.pattern = names->items[i].text;
        }
        if (check_pattern(checker)) {
            checker->question->visit(checker->question->host, &checker->late);
            break;
        }
        if (checker->work_left < 0 || checker->prover.doubt == PROVE_NO_MEMORY) {
            return false;
        }
    }
    return true;
}

/* Returns as policy_find_late_rejects(). */
static uint32_t
check_rules(struct checker *checker)
{
    bool follows_accept = false;
    for (uint32_t i = 0; i < checker->rules->count; i++) {
        if (checker->rules->items[i]->action == POLICY_ACCEPT) {
            checker->accept_end = i + 1;
        }
    }
    for (uint32_t i = 0; i < checker->question->rule_count; i++) {
        const struct policy_rule *rule = checker->rules->items[i];
        if (rule->action == POLICY_REJECT && follows_accept && !check_rule(checker, i)) {
            return i;
        }
        if (rule->action == POLICY_ACCEPT && has_conditions(rule)) {
            checker->conditional[checker->conditional_count++] = i;
        }
        follows_accept = follows_accept || rule->action == POLICY_ACCEPT;
    }
    return POLICY_NO_RULE;
}

uint32_t
policy_find_late_rejects(const struct policy_late_search *search)
{
    if (search->rule_count < 2) {
        return POLICY_NO_RULE;
    }
    const struct text_list barred = prove_barred_names(search->subject);
    struct arena arena;
    arena_init(&arena, search->mem);
    struct checker *checker = arena_take(&arena, sizeof(*checker));
    uint32_t *conditional = arena_take(&arena, search->rule_count * sizeof(*conditional));
    const struct pattern *patterns = pattern_compile_all(barred.items, barred.count, &arena);
    uint32_t unchecked = 0;
    if (checker != NULL && conditional != NULL && patterns != NULL) {
        *checker = (struct checker){ .question = search,
            .plain = *policy_section(search->policy, search->subject),
            .rules = &checker->plain.rules[search->direction],
            .barred = { patterns, barred.count },
            .conditional = conditional,
            .work_left = WORK_BASE,
            .prover = { .subject = search->subject,
                .border = search->border,
                .steps = { { .policy = &checker->plain, .direction = search->direction } },
                .step_count = 1 } };
        checker->plain.subject = POLICY_FUNCTIONS;
        arena_init(&checker->prover.arena, search->mem);
        arena_init(&checker->prover.scratch, search->mem);
        unchecked = check_rules(checker);
        arena_destroy(&checker->prover.scratch);
        arena_destroy(&checker->prover.arena);
    }
    arena_destroy(&arena);
    return unchecked;
}
