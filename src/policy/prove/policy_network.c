/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_network.c - a chain is proved as an assert is, with a target for each of its steps.
 */
#include "policy/prove/policy_network.h"

#include <assert.h>

#include "policy/prove/prove_parts.h"

static_assert(2 * POLICY_NETWORK_STEPS_MAX <= PROVE_STEPS_MAX, "two chains have their views");

/* ---- One chain, or two that are compared ---- */

struct crossing {
    struct prover prover;
    struct prove_search search;
    const struct policy_network *network;
    const struct policy_chain *chain;
    const struct policy_chain_pair
        *pair; /* NULL: one chain. Else the steps of the other chain follow those of the first */
    bool (*is_wanted)(const struct policy_network *network, const struct policy_chain *chain,
        const uint32_t *rules);
    uint32_t step_count;           /* of all; the prover's is of the part that is tried */
    struct policy_patterns barred; /* prove_barred_names() */
    bool is_done;                  /* the wanted example was found */
    bool wants_reject;             /* the last step that is tried should reject */
    uint32_t difference_count;
    uint64_t looks;
    uint32_t tries;
    struct arena *out;
    struct policy_passage *passage;
};

static bool
is_barred(const struct crossing *crossing, struct span name)
{
    return pattern_match_any(crossing->barred.items, crossing->barred.count, name, NULL);
}

/* The number of steps that the example passes. */
static uint32_t
count_passed(const struct crossing *crossing, const struct prove_trail *trail)
{
    uint32_t count = 0;
    while (count < trail->count && trail->verdicts[count].action == POLICY_ACCEPT &&
           !is_barred(crossing, trail->verdicts[count].out.identity.name)) {
        count++;
    }
    return count;
}

/* Whether their targets decide the first `count` steps. */
static bool
hits_targets(const struct prover *prover, const struct prove_trail *trail, uint32_t count)
{
    uint32_t step = 0;
    while (step < count && trail->verdicts[step].rule == prover->steps[step].target) {
        step++;
    }
    return step == count;
}

static void
keep(struct crossing *crossing, const struct prove_case *proven, const struct prove_trail *trail)
{
    struct policy_passage *passage = crossing->passage;
    *passage =
        (struct policy_passage){ .passing = POLICY_PASSES, .in = proven->in, .at = proven->at };
    bool kept = prove_keep(crossing->out, &passage->in);
    for (uint32_t i = 0; i < trail->count; i++) {
        passage->rules[i] = trail->verdicts[i].rule;
        passage->rule_ids[i] = trail->verdicts[i].rule_id;
        passage->names[i] = trail->verdicts[i].out.identity.name;
        kept = kept && prove_keep_text(crossing->out, &passage->names[i]);
    }
    if (!kept) {
        *passage =
            (struct policy_passage){ .passing = POLICY_PASSES_UNDECIDED, .doubt = PROVE_NO_MEMORY };
    }
}

static bool
has_wanted_rules(const struct crossing *crossing, const struct prove_trail *trail)
{
    uint32_t rules[POLICY_NETWORK_STEPS_MAX];
    for (uint32_t i = 0; i < trail->count; i++) {
        rules[i] = trail->verdicts[i].rule;
    }
    return crossing->is_wanted == NULL ||
           crossing->is_wanted(crossing->network, crossing->chain, rules);
}

/* Report the example if the second chain treats it otherwise than the first, which it has passed. */
static bool
report_difference(struct crossing *crossing, const struct prove_case *proven,
    const struct prove_trail *trail, uint32_t passed)
{
    const uint32_t first_count = crossing->chain->step_count;
    struct policy_difference difference = { .name = proven->in.identity.name,
        .at = proven->at,
        .arrives_as = trail->verdicts[first_count - 1].out.identity.name };
    if (passed < trail->count) {
        const struct policy_verdict *verdict = &trail->verdicts[passed];
        difference.step = passed - first_count;
        difference.rule_id =
            verdict->action == POLICY_ACCEPT ? SPAN(POLICY_RESERVED_ID) : verdict->rule_id;
    } else {
        difference.other_name = trail->verdicts[passed - 1].out.identity.name;
        if (passed < crossing->step_count ||
            span_equal(difference.other_name, difference.arrives_as)) {
            return false;
        }
    }
    crossing->difference_count++;
    crossing->pair->visit(crossing->pair->host, &difference);
    return true;
}

/* true ends the search with the present targets: the example is wanted, or it shows that these targets can be met. */
static bool
examine(void *host, const struct prove_case *proven, const struct prove_trail *trail)
{
    struct crossing *crossing = host;
    const struct prover *prover = &crossing->prover;
    const uint32_t first_count = crossing->chain->step_count;
    const uint32_t passed = count_passed(crossing, trail);
    if (prover->step_count > first_count) {
        crossing->is_done = passed >= first_count && hits_targets(prover, trail, first_count) &&
                            report_difference(crossing, proven, trail, passed);
    } else if (passed == crossing->step_count && has_wanted_rules(crossing, trail)) {
        keep(crossing, proven, trail);
        crossing->is_done = true;
    }
    return crossing->is_done ||
           (!crossing->wants_reject && passed == prover->step_count &&
               (passed < crossing->step_count || hits_targets(prover, trail, passed)));
}

/* Whether an example meets the targets of the steps so far. What it needs is not demanded of the rest. */
static bool
has_example(struct crossing *crossing, const struct prove_case *proven, bool wants_reject)
{
    struct prove_case example = *proven;
    crossing->search.found = false;
    crossing->wants_reject = wants_reject;
    if (prove_solve(&crossing->prover, &example) == PROVE_MET) {
        prove_search(&crossing->search, &example);
    }
    return crossing->search.found;
}

/* Demand that the name after the steps so far is none that a section refuses. */
static bool
avoid_barred(struct crossing *crossing, struct prove_case *proven)
{
    const struct prove_demand allowed = {
        .kind = PROVE_MATCHES_NOT, .part = PROVE_NAME, .patterns = crossing->barred
    };
    return crossing->barred.count == 0 ||
           prove_require(&crossing->prover, proven, proven->view_count - 1, &allowed) == PROVE_MET;
}

/* A glance is enough to see that the pattern cannot match. */
static bool
is_apart(const struct prove_text *name, const struct policy_patterns *patterns, uint32_t place)
{
    if (patterns->count == 0 || name->kind == PROVE_TEXT_LOST) {
        return false;
    }
    const struct pattern *pattern = &patterns->items[place];
    if (name->kind == PROVE_TEXT_FIXED) {
        return !pattern_match(pattern, name->before, NULL);
    }
    struct span end = pattern->part_count == 0 ? pattern->prefix : pattern->suffix;
    return !pattern_ends_meet(name->before, name->behind, pattern->prefix, end);
}

/* Look for a name that the last step renames to a barred one, which the section then rejects. */
static void
seek_barred(struct crossing *crossing, const struct prove_case *proven)
{
    for (uint32_t i = 0; i < crossing->barred.count && !crossing->is_done; i++) {
        struct prove_case barred = *proven;
        const struct prove_demand demand = {
            .kind = PROVE_MATCHES, .part = PROVE_NAME, .patterns = { &crossing->barred.items[i], 1 }
        };
        if (prove_require(&crossing->prover, &barred, barred.view_count - 1, &demand) ==
            PROVE_MET) {
            (void)has_example(crossing, &barred, true);
        }
    }
}

static void advance(struct crossing *crossing, const struct prove_case *proven);

/* The next step is decided by a rule, by its patterns at these places. */
static void
advance_by(struct crossing *crossing, const struct prove_case *proven,
    const struct policy_rule *rule, const uint32_t places[2])
{
    struct prover *prover = &crossing->prover;
    uint32_t step = proven->view_count - 1;
    struct prove_case next = *proven;
    prover->step_count = step + 1;
    if (prove_fulfil(prover, &next, step, rule) != PROVE_MET) {
        return;
    }
    if (rule->action == POLICY_REJECT) {
        if (prove_match(prover, &next, step, rule, places) == PROVE_MET) {
            (void)has_example(crossing, &next, true);
        }
        return;
    }
    if (prove_accept(prover, &next, rule, places) != PROVE_MET) {
        return;
    }
    if (step >= crossing->chain->step_count && rule->rewrites->function.part_count > 0) {
        seek_barred(crossing, &next);
    }
    if (crossing->is_done || !avoid_barred(crossing, &next) ||
        prove_solve(prover, &next) != PROVE_MET || !has_example(crossing, &next, false) ||
        crossing->is_done || step + 1 == crossing->step_count) {
        return;
    }
    const bool restarts = prover->steps[step + 1].restarts;
    if (restarts) {
        next.views[step + 1] = next.views[0];
    }
    advance(crossing, &next);
    /* Each series of rules in the first chain gets an example of its own. */
    if (restarts && crossing->difference_count < POLICY_DIFFERENCES_MAX) {
        crossing->is_done = false;
    }
}

/* Rule by rule, until the wanted example is found. As deep as there are steps. */
static void
advance(struct crossing *crossing, const struct prove_case *proven)
{
    struct prover *prover = &crossing->prover;
    uint32_t step = proven->view_count - 1;
    const struct prove_text *name = &proven->views[step].name;
    struct prove_step *at = &prover->steps[step];
    const struct policy_rules *rules = &at->policy->rules[at->direction];
    const bool may_reject = step >= crossing->chain->step_count;
    for (uint32_t i = 0; i < rules->count && !crossing->is_done; i++) {
        const struct policy_rule *rule = rules->items[i];
        at->target = i;
        if (crossing->looks >= POLICY_NETWORK_LOOKS_MAX ||
            crossing->tries >= POLICY_NETWORK_TRIES_MAX) {
            (void)prove_doubt(prover, PROVE_TOO_MANY_STEPS);
            return;
        }
        uint32_t count = rule->action == POLICY_ACCEPT || may_reject
                             ? prove_choices(&rule->functions) * prove_choices(&rule->function_ids)
                             : 0;
        crossing->looks += count;
        for (uint32_t j = 0; j < count && !crossing->is_done; j++) {
            uint32_t places[] = { j / prove_choices(&rule->function_ids),
                j % prove_choices(&rule->function_ids) };
            if (!is_apart(name, &rule->functions, places[0])) {
                crossing->tries++;
                advance_by(crossing, proven, rule, places);
            }
        }
    }
    if (may_reject && !crossing->is_done) {
        at->target = POLICY_NO_RULE;
        prover->step_count = step + 1;
        (void)has_example(crossing, proven, true);
    }
}

const struct policy *
policy_chain_section(
    const struct policy_network *network, const struct policy_chain *chain, uint32_t step)
{
    return policy_section(network->members[chain->members[step]].policy, chain->subject);
}

/*
 * Append the steps of a chain. The search follows only rules, so a step gets a section as rules of functions, and the barred names
 * become demands. false: no memory.
 */
static bool
add_steps(struct crossing *crossing, const struct policy_chain *chain)
{
    struct policy *plain = arena_take(&crossing->prover.arena, chain->step_count * sizeof(*plain));
    for (uint32_t i = 0; plain != NULL && i < chain->step_count; i++) {
        const struct policy *section = policy_chain_section(crossing->network, chain, i);
        if (section != NULL) {
            plain[i] = *section;
            plain[i].subject = POLICY_FUNCTIONS;
            plain[i].passes_reserved = section->subject != POLICY_FUNCTIONS;
        }
        crossing->prover.steps[crossing->step_count] = (struct prove_step){
            .policy = &plain[i],
            .direction = policy_chain_direction(i),
            .path = policy_chain_path(chain, i),
            .restarts = i == 0 && crossing->step_count > 0,
        };
        crossing->step_count++;
    }
    return plain != NULL;
}

/* Returns the doubt that remains. */
static enum prove_doubt
cross(struct crossing *crossing, struct mem *mem)
{
    const struct policy_chain *chain = crossing->chain;
    const struct policy_border border = { .own = chain->federations[0],
        .since = crossing->network->since };
    const struct text_list barred = prove_barred_names(chain->subject);
    const struct prove_demand own_only = {
        .kind = PROVE_COUNT, .part = PROVE_PATH, .count_min = 1, .count_max = 1
    };
    struct prover *prover = &crossing->prover;
    struct prove_case first;
    CHECK(chain->step_count > 0);
    CHECK(chain->step_count <= POLICY_NETWORK_STEPS_MAX);
    *prover = (struct prover){ .subject = chain->subject, .border = &border };
    crossing->search =
        (struct prove_search){ .prover = prover, .is_wanted = examine, .host = crossing };
    arena_init(&prover->arena, mem);
    arena_init(&prover->scratch, mem);
    crossing->barred =
        (struct policy_patterns){ pattern_compile_all(barred.items, barred.count, &prover->arena),
            barred.count };
    if (crossing->barred.items == NULL || !add_steps(crossing, chain) ||
        (crossing->pair != NULL && !add_steps(crossing, crossing->pair->other))) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
    } else if (prove_begin(prover, &first) && prove_demand(prover, &first, &own_only) &&
               avoid_barred(crossing, &first)) {
        advance(crossing, &first);
    }
    arena_destroy(&prover->scratch);
    arena_destroy(&prover->arena);
    prover->border = NULL;
    return prover->doubt;
}

void
policy_network_find(const struct policy_network *network, const struct policy_chain *chain,
    bool (*is_wanted)(const struct policy_network *network, const struct policy_chain *chain,
        const uint32_t *rules),
    struct arena *arena, struct policy_passage *passage)
{
    struct crossing crossing = {
        .network = network, .chain = chain, .is_wanted = is_wanted, .out = arena, .passage = passage
    };
    const enum prove_doubt doubt = cross(&crossing, arena->mem);
    if (!crossing.is_done) {
        *passage = (struct policy_passage){
            .passing = doubt == PROVE_SURE ? POLICY_PASSES_NOTHING : POLICY_PASSES_UNDECIDED,
            .doubt = doubt,
        };
    }
}

void
policy_network_prove(const struct policy_network *network, const struct policy_chain *chain,
    struct arena *arena, struct policy_passage *passage)
{
    policy_network_find(network, chain, NULL, arena, passage);
}

enum prove_doubt
policy_network_compare(
    const struct policy_network *network, const struct policy_chain_pair *pair, struct mem *mem)
{
    struct crossing crossing = { .network = network, .chain = pair->chain, .pair = pair };
    return cross(&crossing, mem);
}

/* ---- All chains ---- */

bool
policy_member_leads(const struct policy_member *member, struct span from, struct span to)
{
    return span_equal(member->federation, from) && text_list_has(&member->far, to);
}

static bool
has_member(const struct policy_network *network, struct span from, struct span to)
{
    bool found = false;
    for (uint32_t i = 0; i < network->member_count && !found; i++) {
        found = policy_member_leads(&network->members[i], from, to);
    }
    return found;
}

/* Every choice of members for the steps from `step` on, until something passes. As deep as a chain has steps. */
static void
prove_by_members(const struct policy_tour *tour, struct policy_chain *chain, uint32_t step,
    struct policy_passage *passage)
{
    const struct policy_network *network = tour->network;
    if (step == chain->step_count) {
        struct policy_passage one;
        policy_network_prove(network, chain, tour->arena, &one);
        /* What passes is better than what is undecided, and that than nothing. */
        bool better = one.passing == POLICY_PASSES || passage->passing == POLICY_PASSES_NOTHING;
        *passage = better ? one : *passage;
        return;
    }
    struct span here = chain->federations[step / 2];
    struct span there = chain->federations[step / 2 + 1];
    bool is_export = step % 2 == 0;
    for (uint32_t i = 0; i < network->member_count && passage->passing != POLICY_PASSES; i++) {
        bool right = is_export ? policy_member_leads(&network->members[i], here, there)
                               : policy_member_leads(&network->members[i], there, here);
        bool allowed =
            step > 0 || tour->first_member == POLICY_ANY_MEMBER || tour->first_member == i;
        if (right && allowed) {
            chain->members[step] = i;
            prove_by_members(tour, chain, step + 1, passage);
        }
    }
}

bool
policy_network_is_first(const struct policy_network *network, uint32_t member)
{
    uint32_t first = 0;
    while (!span_equal(network->members[first].federation, network->members[member].federation)) {
        first++;
    }
    return first == member;
}

static bool
has_passed(const struct policy_chain *chain, struct span federation)
{
    struct text_list passed = { .items = chain->federations, .count = chain->federation_count };
    return text_list_has(&passed, federation);
}

/* One border more, to each federation in turn. As deep as a chain has borders. false: too many chains. */
static bool
go_further(struct policy_tour *tour, const struct policy_chain *chain)
{
    const struct policy_network *network = tour->network;
    struct span here = chain->federations[chain->federation_count - 1];
    bool whole = true;
    for (uint32_t i = 0; i < network->member_count && whole; i++) {
        struct span next = network->members[i].federation;
        bool is_loop = has_passed(chain, next);
        if (!policy_network_is_first(network, i) || span_equal(next, here) ||
            !has_member(network, here, next) || !has_member(network, next, here)) {
            continue;
        }
        if (tour->chain_count == POLICY_CHAINS_MAX) {
            return false;
        }
        tour->chain_count++;
        struct policy_chain longer = *chain;
        struct policy_passage passage = { .passing = POLICY_PASSES_NOTHING };
        longer.federations[longer.federation_count] = next;
        longer.federation_count++;
        longer.step_count += 2;
        prove_by_members(tour, &longer, 0, &passage);
        tour->visit(tour->host, &longer, &passage, is_loop);
        if (!is_loop && passage.passing != POLICY_PASSES_NOTHING &&
            longer.federation_count <= POLICY_NETWORK_HOPS_MAX) {
            whole = go_further(tour, &longer);
        }
    }
    return whole;
}

bool
policy_network_tour(struct policy_tour *tour, struct span federation)
{
    struct policy_chain chain = {
        .subject = tour->subject, .federations = { federation }, .federation_count = 1
    };
    return go_further(tour, &chain);
}

const char *
policy_passing_name(enum policy_passing passing)
{
    switch (passing) {
    case POLICY_PASSES:
        return "passes";
    case POLICY_PASSES_NOTHING:
        return "nothing";
    case POLICY_PASSES_UNDECIDED:
        return "undecided";
    }
    return "unknown";
}
