/* SPDX-License-Identifier: Apache-2.0 */
/* policy_late_reject.c - see policy_late_reject.h. Start at check_pattern(). */
#include "policy/prove/policy_late_reject.h"

#include "base/order.h"
#include "core/limits.h"
#include "policy/policy_index.h"
#include "policy/prove/prove_parts.h"

/* The unit of work is one comparison with a pattern. */
#define WORK_BASE        ((int64_t)20 * 1000 * 1000)
#define WORK_PER_PATTERN 2000
#define WORK_PER_EXAMPLE 200

/* Marking a rule as near costs about this much less than a comparison. */
#define MARKS_PER_WORK 32

/* The literal with which a name pattern of an accepting rule begins. It is empty for a rule without patterns. */
struct head {
    struct span prefix;
    uint32_t rule;
};

struct checker {
    const struct policy_late_search *question;
    struct policy plain; /* the section, evaluated as rules of functions */
    const struct policy_rules *rules;
    struct policy_patterns barred;
    uint32_t *wide; /* the accepting rules so far that have a wildcard, or no name pattern */
    uint32_t wide_count;
    uint32_t accept_end; /* one past the last accepting rule */
    const void **heads;  /* each a struct head, sorted by prefix */
    size_t head_count;
    int64_t work_left;
    struct prover prover;
    struct policy_search candidates;
    /* The pattern being checked. */
    struct policy_rule reject; /* the rule, with only that pattern */
    bool *is_near;             /* by rule; see mark_near_rules() */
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

static bool
has_ended(const struct checker *checker, uint32_t rule)
{
    const struct policy_conditions *more = checker->rules->items[rule]->more;
    return more != NULL && more->valid_until.ns <= checker->question->now.ns;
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
    if (verdict->action == POLICY_ACCEPT && verdict->rule < checker->late.accepting_rule &&
        !has_ended(checker, verdict->rule)) {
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

/* Solve a case that `rule` matches, as in require_rule(). On export it is of the local cluster, or of transit. */
static enum prove_fit
begin_case(struct checker *checker, const struct policy_rule *rule, uint32_t id_place,
    struct prove_case *proven)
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
    enum prove_fit fit = require_rule(prover, proven, rule, id_place);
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
        if (begin_case(checker, &checker->reject, i, &proven) == PROVE_MET) {
            bool decides = !charge_candidates(checker, &proven.in, rule) ||
                           reaches_rule(checker, &proven, rule);
            reach = decides ? REACH_DECIDES : REACH_SHADOWED;
        }
        reach = prover->doubt == PROVE_SURE ? reach : REACH_DECIDES;
        arena_reset(&prover->arena);
    }
    return reach;
}

/* ---- The accepting rules near a pattern ---- */

static struct span
prefix_of(const struct policy_rule *rule, uint32_t place)
{
    return rule->functions.count == 0 ? SPAN_NONE : rule->functions.items[place].prefix;
}

static uint32_t
count_heads(const struct policy_rule *rule)
{
    return rule->action == POLICY_ACCEPT ? prove_choices(&rule->functions) : 0;
}

/* false: no memory. */
static bool
sort_heads(struct checker *checker, struct arena *arena)
{
    const struct policy_rules *rules = checker->rules;
    size_t count = 0;
    for (uint32_t i = 0; i < rules->count; i++) {
        count += count_heads(rules->items[i]);
    }
    struct head *heads = arena_take(arena, count * sizeof(*heads));
    checker->heads = arena_take(arena, count * sizeof(*checker->heads));
    checker->is_near = arena_take(arena, rules->count * sizeof(*checker->is_near));
    if (heads == NULL || checker->heads == NULL || checker->is_near == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < rules->count; i++) {
        for (uint32_t place = 0; place < count_heads(rules->items[i]); place++) {
            *heads = (struct head){ prefix_of(rules->items[i], place), i };
            checker->heads[checker->head_count++] = heads++;
            checker->accept_end = i + 1;
        }
    }
    order_sort(checker->heads, count, order_texts);
    return true;
}

/* The first head that does not sort before `prefix`. */
static size_t
find_head(const struct checker *checker, struct span prefix)
{
    size_t low = 0;
    for (size_t high = checker->head_count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (order_texts(checker->heads[middle], &prefix) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Mark the rules with a head that begins the prefix of the pattern being checked, or continues it. No others can overlap the pattern. */
static void
mark_near_rules(struct checker *checker)
{
    const struct span own = prefix_of(&checker->reject, 0);
    int64_t marks = 0;
    memset(checker->is_near, 0, checker->rules->count * sizeof(*checker->is_near));
    for (size_t size = 0; size <= own.size; size++) {
        const struct span start = span_from(own.data, size);
        for (size_t i = find_head(checker, start); i < checker->head_count; i++, marks++) {
            const struct head *head = checker->heads[i];
            if (!(size < own.size ? span_equal : span_starts_with)(head->prefix, start)) {
                break;
            }
            checker->is_near[head->rule] = true;
        }
    }
    checker->work_left -= marks / MARKS_PER_WORK;
}

/* ---- A pattern that changes no verdict ---- */

static bool
has_conditions(const struct policy_rule *rule)
{
    return rule->more != NULL || rule->function_ids.count > 0;
}

/* The rule with only its name pattern at `place`. */
static struct policy_rule
narrow_rule(const struct policy_rule *rule, uint32_t place)
{
    struct policy_rule narrow = *rule;
    if (rule->functions.count > 1) {
        narrow.functions = (struct policy_patterns){ &rule->functions.items[place], 1 };
    }
    return narrow;
}

/* A quick test that no name matches both the pattern being checked and the rule's pattern at `place`. */
static bool
is_apart(struct checker *checker, const struct policy_rule *rule, uint32_t place)
{
    const struct policy_patterns *own = &checker->reject.functions;
    checker->work_left--;
    return own->count > 0 && rule->functions.count > 0 &&
           prove_patterns_apart(&own->items[0], &rule->functions.items[place]);
}

/* Whether something may match both the pattern being checked and the rule's pattern at `place`. */
static bool
may_overlap(struct checker *checker, const struct policy_rule *rule, uint32_t place)
{
    if (is_apart(checker, rule, place)) {
        return false;
    }
    struct prover *prover = &checker->prover;
    const struct policy_rule accept = narrow_rule(rule, place);
    const uint32_t id_choices = prove_choices(&accept.function_ids);
    const uint64_t choices = (uint64_t)prove_choices(&checker->reject.function_ids) * id_choices;
    enum prove_fit fit = PROVE_CONTRADICTION;
    for (uint64_t i = 0; fit == PROVE_CONTRADICTION && i < choices; i++) {
        struct prove_case proven;
        checker->work_left -= WORK_PER_EXAMPLE;
        fit = checker->work_left >= 0 && prove_begin(prover, &proven)
                  ? require_rule(prover, &proven, &checker->reject, (uint32_t)(i / id_choices))
                  : PROVE_DOUBTFUL;
        fit = fit == PROVE_MET ? require_rule(prover, &proven, &accept, (uint32_t)(i % id_choices))
                               : fit;
        fit = fit == PROVE_MET ? prove_solve(prover, &proven) : fit;
        arena_reset(&prover->arena);
    }
    return fit != PROVE_CONTRADICTION;
}

/* Whether the pattern may keep something from a later accepting rule. Also true if the work is spent. */
static bool
may_guard_later_rule(struct checker *checker)
{
    for (uint32_t i = checker->late.rule + 1; i < checker->accept_end; i++) {
        const struct policy_rule *rule = checker->rules->items[i];
        uint32_t count = checker->is_near[i] ? count_heads(rule) : 0;
        for (uint32_t place = 0; place < count; place++) {
            if (may_overlap(checker, rule, place)) {
                return true;
            }
        }
        if (--checker->work_left < 0) {
            return true;
        }
    }
    return false;
}

/* Whether `accept` matches something outside the pattern being checked. If not, it is a deliberate exception to the pattern. */
static bool
reaches_outside(struct checker *checker, const struct policy_rule *accept)
{
    struct prover *prover = &checker->prover;
    bool found = false;
    for (uint32_t i = 0;
         !found && checker->work_left >= 0 && i < prove_choices(&accept->function_ids); i++) {
        struct prove_case inside;
        struct prove_demands escapes;
        checker->work_left -= WORK_PER_EXAMPLE;
        bool is_ready =
            begin_case(checker, accept, i, &inside) == PROVE_MET &&
            prove_escapes_of(prover, &checker->reject, checker->question->direction, &escapes);
        for (uint32_t j = 0; is_ready && !found && j < escapes.count; j++) {
            struct prove_case outside = inside;
            checker->work_left -= WORK_PER_EXAMPLE;
            found = prove_require(prover, &outside, 0, &escapes.items[j]) == PROVE_MET &&
                    prove_solve(prover, &outside) == PROVE_MET;
        }
        arena_reset(&prover->arena);
    }
    return found;
}

static bool
is_searching(const struct checker *checker)
{
    return checker->late.accepting_rule == POLICY_NO_RULE && checker->work_left >= 0;
}

/* Search for an example of the pattern that the rule `target` accepts by its pattern at `place`, unless that is an exception. */
static void
search_accepted(struct checker *checker, uint32_t target, uint32_t place)
{
    struct prover *prover = &checker->prover;
    const struct policy_rule accept = narrow_rule(checker->rules->items[target], place);
    if (!reaches_outside(checker, &accept)) {
        return;
    }
    for (uint32_t i = 0; i < prove_choices(&checker->reject.function_ids); i++) {
        for (uint32_t j = 0; is_searching(checker) && j < prove_choices(&accept.function_ids);
             j++) {
            struct prove_case proven;
            checker->work_left -= WORK_PER_EXAMPLE;
            if (begin_case(checker, &checker->reject, i, &proven) == PROVE_MET &&
                require_rule(prover, &proven, &accept, j) == PROVE_MET &&
                prove_solve(prover, &proven) == PROVE_MET) {
                (void)reaches_rule(checker, &proven, target);
            }
            arena_reset(&prover->arena);
        }
    }
}

/* Search the earlier accepting rules, if the pattern changes no verdict. */
static void
search_overlaps(struct checker *checker)
{
    /* An exact name is either apart from a pattern without conditions, or an exception to it. */
    bool needs_all = has_conditions(&checker->reject);
    uint32_t count = needs_all ? checker->late.rule : checker->wide_count;
    if (count == 0) {
        return;
    }
    mark_near_rules(checker);
    if (may_guard_later_rule(checker)) {
        return;
    }
    for (uint32_t i = 0; is_searching(checker) && i < count; i++) {
        uint32_t target = needs_all ? i : checker->wide[i];
        const struct policy_rule *rule = checker->rules->items[target];
        uint32_t places = checker->is_near[target] ? count_heads(rule) : 0;
        checker->work_left -= places == 0 ? 1 : 0;
        for (uint32_t place = 0; is_searching(checker) && place < places; place++) {
            if (may_overlap(checker, rule, place)) {
                search_accepted(checker, target, place);
            }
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
        checker->late.accepting_rule = POLICY_NO_RULE;
        checker->late.is_overlap = true;
        search_overlaps(checker);
    }
    return checker->late.accepting_rule != POLICY_NO_RULE;
}

static bool
is_wide(const struct policy_rule *rule)
{
    bool found = rule->functions.count == 0;
    for (uint32_t i = 0; !found && i < rule->functions.count; i++) {
        const struct pattern *pattern = &rule->functions.items[i];
        found = pattern->prefix.size != pattern->text.size;
    }
    return found;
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
        checker->reject = narrow_rule(rule, i);
        checker->late = (struct policy_late_reject){ .rule = index };
        if (names->count > 1) {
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
    for (uint32_t i = 0; i < checker->question->rule_count; i++) {
        const struct policy_rule *rule = checker->rules->items[i];
        if (rule->action == POLICY_REJECT && follows_accept && !check_rule(checker, i)) {
            return i;
        }
        if (rule->action == POLICY_ACCEPT && is_wide(rule)) {
            checker->wide[checker->wide_count++] = i;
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
    uint32_t *wide = arena_take(&arena, search->rule_count * sizeof(*wide));
    const struct pattern *patterns = pattern_compile_all(barred.items, barred.count, &arena);
    uint32_t unchecked = 0;
    if (checker != NULL && wide != NULL && patterns != NULL) {
        *checker = (struct checker){ .question = search,
            .plain = *policy_section(search->policy, search->subject),
            .rules = &checker->plain.rules[search->direction],
            .barred = { patterns, barred.count },
            .wide = wide,
            .work_left = WORK_BASE,
            .prover = { .subject = search->subject,
                .border = search->border,
                .steps = { { .policy = &checker->plain, .direction = search->direction } },
                .step_count = 1 } };
        checker->plain.subject = POLICY_FUNCTIONS;
        checker->plain.passes_reserved = search->subject != POLICY_FUNCTIONS;
        arena_init(&checker->prover.arena, search->mem);
        arena_init(&checker->prover.scratch, search->mem);
        unchecked = sort_heads(checker, &arena) ? check_rules(checker) : 0;
        arena_destroy(&checker->prover.scratch);
        arena_destroy(&checker->prover.arena);
    }
    arena_destroy(&arena);
    return unchecked;
}
