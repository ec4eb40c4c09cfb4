/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_prove.c - the search for an advertisement that breaks a promise.
 *
 * A "never" is asked of each rule that accepts: is there an advertisement of the question that it is the first to match? An
 * "always" is asked of each rule that rejects, and of the default behind all of them.
 */
#include "policy/prove/policy_prove.h"

#include "policy/pattern_search.h"
#include "policy/prove/prove_accepting.h"
#include "policy/prove/prove_parts.h"

struct proving {
    struct prover prover;
    struct prove_search search;
    const struct policy_rules *rules;
    enum policy_claim claim;
    struct policy *question; /* the query's conditions, as the only rule of a policy */
    const struct policy_rule *asked;
    const struct prove_bounds *bounds;
    struct policy_patterns except;
    struct policy_patterns as_functions;
    struct policy_patterns as_except;
    struct arena *out;
    struct policy_proof *proof;
};

/* ---- The question ---- */

static bool
compile_patterns(
    struct proving *proving, const struct text_list *texts, struct policy_patterns *patterns)
{
    *patterns =
        (struct policy_patterns){ pattern_compile_all(texts->items, texts->count, proving->out),
            texts->count };
    return patterns->items != NULL;
}

struct policy *
prove_create_question(
    const struct policy_query *query, enum policy_direction direction, struct mem *mem)
{
    struct policy_rule_source rule = query->match;
    struct policy_source source = { .name = SPAN("question") };
    struct policy_fault fault;
    /* Only its conditions; transit, so that it has none of its own. */
    rule.id = SPAN("question");
    rule.action = POLICY_ACCEPT;
    rule.transit = true;
    rule.set_function = SPAN_NONE;
    rule.set_function_id = SPAN_NONE;
    source.rules[direction] = &rule;
    source.rule_count[direction] = 1;
    struct policy *question = policy_create(&source, mem, &fault);
    if (question == NULL) {
        CHECK(fault.result == POLICY_NO_MEMORY);
        return NULL;
    }
    question->passes_reserved = true;
    return question;
}

/* false: no memory. */
static bool
compile_question(struct proving *proving, const struct policy_query *query)
{
    enum policy_direction direction = proving->prover.steps[0].direction;
    proving->question = prove_create_question(query, direction, proving->out->mem);
    if (proving->question == NULL) {
        return false;
    }
    proving->asked = proving->question->rules[direction].items[0];
    return compile_patterns(proving, &query->except, &proving->except) &&
           compile_patterns(proving, &query->as_functions, &proving->as_functions) &&
           compile_patterns(proving, &query->as_except, &proving->as_except);
}

/* The question asks about what gets this name. */
static bool
asks_about_made(const struct proving *proving, struct span name)
{
    const struct policy_patterns *asked = &proving->as_functions;
    return (asked->count == 0 || pattern_match_any(asked->items, asked->count, name, NULL)) &&
           !pattern_match_any(proving->as_except.items, proving->as_except.count, name, NULL);
}

/* ---- One example ---- */

static bool
asks_about_path(const struct proving *proving)
{
    return policy_settings(proving->question)->route_freedom != ROUTE_ANY_ORIGIN;
}

/* Another rule would decide if no federation were named. */
static bool
path_decides(struct proving *proving, const struct prove_case *proven, uint32_t rule)
{
    struct prove_case nowhere = *proven;
    struct prove_trail trail;
    nowhere.in.origin = SPAN_NONE;
    nowhere.in.path.count = 0;
    return !prove_judge(&proving->prover, &nowhere, &trail) || trail.verdicts[0].rule != rule;
}

/* Take what was found out of the memory that it was found in. */
static void
keep(struct proving *proving, const struct prove_case *proven, const struct policy_verdict *verdict)
{
    struct policy_proof *proof = proving->proof;
    *proof = (struct policy_proof){
        .result = PROVE_BROKEN,
        .subject = proving->prover.subject,
        .in = proven->in,
        .at = proven->at,
        .action = verdict->action,
        .rule = verdict->rule,
        .rule_id = verdict->rule_id,
        .becomes = verdict->action == POLICY_ACCEPT ? verdict->out.identity.name : SPAN_NONE,
    };
    bool kept =
        prove_keep(proving->out, &proof->in) && prove_keep_text(proving->out, &proof->becomes);
    proof->path_matters = asks_about_path(proving) || path_decides(proving, proven, verdict->rule);
    if (!kept) {
        proof->result = PROVE_UNDECIDED;
        proof->doubt = PROVE_NO_MEMORY;
    }
}

/* The verdict breaks the promise: then it is the proof. */
static bool
breaks(void *host, const struct prove_case *proven, const struct prove_trail *trail)
{
    struct proving *proving = host;
    const struct policy_verdict *verdict = &trail->verdicts[0];
    bool rejected = verdict->rule == POLICY_NO_RULE ||
                    proving->rules->items[verdict->rule]->action == POLICY_REJECT;
    bool broken = proving->claim == POLICY_ALWAYS
                      ? rejected
                      : verdict->action == POLICY_ACCEPT &&
                            asks_about_made(proving, verdict->out.identity.name);
    if (broken && proving->bounds->accepts != NULL) {
        proving->bounds->accepts[verdict->rule] = true;
        return verdict->rule == proving->prover.steps[0].target;
    }
    if (broken) {
        keep(proving, proven, verdict);
    }
    return broken;
}

/* ---- Where to search ---- */

static enum prove_fit
apply_bounds(struct proving *proving, struct prove_case *proven)
{
    struct prover *prover = &proving->prover;
    const struct prove_bounds *bounds = proving->bounds;
    const struct prove_demand length = { .kind = PROVE_COUNT,
        .part = PROVE_PATH,
        .count_min = bounds->path_min,
        .count_max = bounds->path_max };
    if (bounds->path_min > 0 && !prove_demand(prover, proven, &length)) {
        return PROVE_DOUBTFUL;
    }
    if (bounds->also == NULL) {
        return PROVE_MET;
    }
    const enum prove_fit fit = prove_match(prover, proven, 0, bounds->also, (uint32_t[]){ 0, 0 });
    return fit == PROVE_MET ? prove_fulfil(prover, proven, 0, bounds->also) : fit;
}

/* The question by one of its patterns on names and one on ids. Not solved. */
static enum prove_fit
begin(struct proving *proving, const uint32_t places[2], struct prove_case *proven)
{
    struct prover *prover = &proving->prover;
    struct prove_demand except = {
        .kind = PROVE_MATCHES_NOT, .part = PROVE_NAME, .patterns = proving->except
    };
    /* What others serve is rejected unless a rule says transit: who promises to export all of it will say so. */
    struct prove_demand own_only = {
        .kind = PROVE_COUNT, .part = PROVE_PATH, .count_min = 1, .count_max = 1
    };
    bool is_own_only = proving->claim == POLICY_ALWAYS &&
                       prover->steps[0].direction == POLICY_EXPORT && !asks_about_path(proving);
    if (!prove_begin(prover, proven)) {
        return PROVE_DOUBTFUL;
    }
    enum prove_fit fit = prove_match(prover, proven, 0, proving->asked, places);
    if (fit == PROVE_MET &&
        ((except.patterns.count > 0 && !prove_demand(prover, proven, &except)) ||
            (is_own_only && !prove_demand(prover, proven, &own_only)))) {
        fit = PROVE_DOUBTFUL;
    }
    fit = fit == PROVE_MET ? apply_bounds(proving, proven) : fit;
    return fit == PROVE_MET ? prove_fulfil(prover, proven, 0, proving->asked) : fit;
}

static void
search_solved(struct proving *proving, struct prove_case *proven)
{
    if (prove_solve(&proving->prover, proven) == PROVE_MET) {
        prove_search(&proving->search, proven);
    }
}

/* What no rule matches, by each pair of the question's patterns. */
static void
search_default(struct proving *proving, struct prove_search *search, bool ends_at_doubt)
{
    struct prover *prover = &proving->prover;
    const uint32_t id_choices = prove_choices(&proving->asked->function_ids);
    const uint32_t choices = prove_choices(&proving->asked->functions) * id_choices;
    prover->steps[0].target = POLICY_NO_RULE;
    for (uint32_t i = 0;
         i < choices && !search->found && (!ends_at_doubt || prover->doubt == PROVE_SURE); i++) {
        struct prove_case proven;
        if (begin(proving, (uint32_t[]){ i / id_choices, i % id_choices }, &proven) == PROVE_MET &&
            prove_solve(prover, &proven) == PROVE_MET) {
            prove_search(search, &proven);
        }
        arena_reset(&prover->arena);
    }
}

/* ---- How far it gets ----
 *
 * What a question asks about is often all taken by one rule or a few. None of it gets to the rules behind the last of them,
 * so these need no search, however many they are.
 */

/* Examples that are judged for it: rules that take a question apart into more pieces do not say it soon. */
#define REACH_EXAMPLES_MAX 32u

struct reach {
    const struct prover *prover;
    uint32_t examples;
    uint32_t last;
};

/* Wanted is the end of this search: something gets past all rules, or may do so. */
static bool
gets_past(void *host, const struct prove_case *proven, const struct prove_trail *trail)
{
    struct reach *reach = host;
    uint32_t rule = trail->verdicts[0].rule;
    (void)proven;
    reach->examples++;
    reach->last = rule > reach->last ? rule : reach->last;
    return rule == POLICY_NO_RULE || reach->examples == REACH_EXAMPLES_MAX ||
           reach->prover->doubt != PROVE_SURE;
}

/* The last rule that anything of the question gets to; POLICY_NO_RULE: the default, or it is not known. */
static uint32_t
find_reach(struct proving *proving)
{
    struct prover *prover = &proving->prover;
    struct reach reach = { .prover = prover };
    struct prove_search search = { .prover = prover, .is_wanted = gets_past, .host = &reach };
    search_default(proving, &search, true);
    bool known = !search.found && prover->doubt == PROVE_SURE;
    /* Nothing is decided by what was not found here. */
    prover->doubt = PROVE_SURE;
    prover->examples = 0;
    return known ? reach.last : POLICY_NO_RULE;
}

/* ---- Renames that cannot be followed ---- */

/* Names that are made, of which some is asked about: names that it is made of are guessed, and tried. */
struct guessing {
    struct proving *proving;
    const struct prove_case *proven;
    const struct pattern_template *made;
    const struct pattern *pattern;
    const struct pattern *output;
};

/* A name of which the rule makes `name`. */
static void
try_source(const struct guessing *guessing, struct span name)
{
    const struct policy_made_filling filling = { .segment = SPAN("x"), .anything = SPAN("") };
    struct prover *prover = &guessing->proving->prover;
    struct prove_case one = *guessing->proven;
    struct pattern *literal = arena_take(&prover->arena, sizeof(*literal));
    struct span source = policy_made_source(
        guessing->made, guessing->pattern, guessing->output, &filling, name, &prover->arena);
    if (literal == NULL || source.data == NULL) {
        return;
    }
    *literal = prove_literal(source);
    struct prove_demand demand = {
        .kind = PROVE_MATCHES, .part = PROVE_NAME, .patterns = { .items = literal, .count = 1 }
    };
    if (prove_demand(prover, &one, &demand)) {
        search_solved(guessing->proving, &one);
    }
}

/* false: no name is ever made that the question asks about by its pattern `as_function`. */
static bool
guess(const struct guessing *guessing, uint32_t as_function)
{
    struct proving *proving = guessing->proving;
    struct prover *prover = &proving->prover;
    uint32_t most = 2 + proving->as_except.count + POLICY_PROVE_NAMES_MAX;
    struct pattern_demand *demands = arena_take(&prover->arena, most * sizeof(*demands));
    struct pattern_question question = { .demands = demands };
    if (demands == NULL) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
        return true;
    }
    demands[question.count++].pattern = guessing->output;
    if (proving->as_functions.count > 0) {
        demands[question.count++].pattern = &proving->as_functions.items[as_function];
    }
    for (uint32_t i = 0; i < proving->as_except.count; i++) {
        const struct pattern *pattern = &proving->as_except.items[i];
        demands[question.count++] = (struct pattern_demand){ .pattern = pattern, .excluded = true };
    }
    for (uint32_t i = 0; i < POLICY_PROVE_NAMES_MAX && !proving->search.found; i++) {
        struct pattern *literal = arena_take(&prover->arena, sizeof(*literal));
        struct span name;
        enum pattern_answer answer = pattern_search(&question, &prover->arena, &name);
        if (answer == PATTERN_SEARCH_OVER || literal == NULL) {
            (void)prove_doubt(prover, PROVE_HARD_PATTERNS);
            return true;
        }
        if (answer == PATTERN_NOWHERE) {
            return i > 0;
        }
        try_source(guessing, name);
        *literal = prove_literal(name);
        demands[question.count++] = (struct pattern_demand){ .pattern = literal, .excluded = true };
    }
    return true;
}

static void
search_lost(struct proving *proving, struct prove_case *proven, uint32_t function)
{
    const struct policy_rule *rule = proving->rules->items[proving->prover.steps[0].target];
    struct guessing guessing = { .proving = proving,
        .proven = proven,
        .made = &rule->rewrites->function,
        .pattern = &rule->functions.items[function],
        .output = proven->views[1].name.pattern };
    bool possible = proving->as_functions.count == 0 && proving->as_except.count == 0;
    for (uint32_t i = 0; !possible && i < prove_choices(&proving->as_functions); i++) {
        possible = guess(&guessing, i);
    }
    if (possible && !proving->search.found) {
        search_solved(proving, proven);
    }
}

/* ---- Targets ---- */

/* The name that is made: one of the patterns that the question asks about, and none of its exceptions. */
static void
search_made(struct proving *proving, const struct prove_case *proven)
{
    struct prover *prover = &proving->prover;
    struct prove_demand except = {
        .kind = PROVE_MATCHES_NOT, .part = PROVE_NAME, .patterns = proving->as_except
    };
    for (uint32_t i = 0; i < prove_choices(&proving->as_functions) && !proving->search.found; i++) {
        struct prove_case one = *proven;
        struct prove_demand matches = { .kind = PROVE_MATCHES, .part = PROVE_NAME };
        enum prove_fit fit = PROVE_MET;
        if (proving->as_functions.count > 0) {
            matches.patterns.items = &proving->as_functions.items[i];
            matches.patterns.count = 1;
            fit = prove_require(prover, &one, 1, &matches);
        }
        if (fit == PROVE_MET && except.patterns.count > 0) {
            fit = prove_require(prover, &one, 1, &except);
        }
        if (fit == PROVE_MET) {
            search_solved(proving, &one);
        }
    }
}

/* The question, by the patterns at these places, and the target's patterns at those. */
static void
search_places(struct proving *proving, const struct prove_case *base, const uint32_t places[2])
{
    struct prover *prover = &proving->prover;
    const struct policy_rule *rule = proving->rules->items[prover->steps[0].target];
    struct prove_case proven = *base;
    if (prove_accept(prover, &proven, rule, places) != PROVE_MET) {
        return;
    }
    if (proven.views[1].name.kind == PROVE_TEXT_LOST) {
        search_lost(proving, &proven, places[0]);
    } else {
        search_made(proving, &proven);
    }
}

/* One of the question's patterns on names and one on ids, against one rule. */
static void
search_target(struct proving *proving, const uint32_t asked_places[2])
{
    struct prover *prover = &proving->prover;
    const struct policy_rule *asked = proving->asked;
    const struct policy_rule *rule = proving->rules->items[prover->steps[0].target];
    struct prove_case base;
    bool begun = false;
    for (uint32_t i = 0; i < prove_choices(&rule->functions) && !proving->search.found; i++) {
        if (prove_places_apart(&asked->functions, asked_places[0], &rule->functions, i) ||
            prove_made_apart(&proving->as_functions, rule, i)) {
            continue;
        }
        if (!begun && (begin(proving, asked_places, &base) != PROVE_MET ||
                          prove_fulfil(prover, &base, 0, rule) != PROVE_MET ||
                          prove_solve(prover, &base) != PROVE_MET)) {
            break;
        }
        begun = true;
        for (uint32_t j = 0; j < prove_choices(&rule->function_ids) && !proving->search.found;
             j++) {
            if (!prove_places_apart(
                    &asked->function_ids, asked_places[1], &rule->function_ids, j)) {
                search_places(proving, &base, (uint32_t[]){ i, j });
            }
        }
    }
    arena_reset(&prover->arena);
}

static void
search_rule(struct proving *proving, uint32_t rule)
{
    const struct policy_rule *asked = proving->asked;
    const struct policy_rule *target = proving->rules->items[rule];
    enum policy_action action = proving->claim == POLICY_ALWAYS ? POLICY_REJECT : POLICY_ACCEPT;
    proving->prover.steps[0].target = rule;
    if (target->action != action || prove_sets_apart(asked, target)) {
        return;
    }
    for (uint32_t i = 0; i < prove_choices(&asked->functions) && !proving->search.found; i++) {
        for (uint32_t j = 0; j < prove_choices(&asked->function_ids) && !proving->search.found;
             j++) {
            search_target(proving, (uint32_t[]){ i, j });
        }
    }
}

/* Each example starts a new budget. The search for a later rule may find one for a rule in doubt, so a doubt is checked again. */
static void
search_accepting(struct proving *proving, uint32_t end)
{
    struct prover *prover = &proving->prover;
    bool has_news;
    do {
        has_news = false;
        prover->doubt = PROVE_SURE;
        prover->examples = 0;
        for (uint32_t rule = 0; rule < end; rule++) {
            const enum prove_doubt doubt = prover->doubt;
            if (!proving->bounds->accepts[rule]) {
                search_rule(proving, rule);
            }
            if (proving->search.found) {
                proving->search.found = false;
                prover->doubt = doubt;
                prover->examples = 0;
                has_news = true;
            }
        }
    } while (has_news && prover->doubt != PROVE_SURE);
}

static void
search_all(struct proving *proving)
{
    uint32_t reach = find_reach(proving);
    uint32_t end = reach < proving->rules->count ? reach + 1 : proving->rules->count;
    if (proving->bounds->accepts != NULL) {
        search_accepting(proving, end);
        return;
    }
    for (uint32_t rule = 0; rule < end && !proving->search.found; rule++) {
        search_rule(proving, rule);
    }
    if (proving->claim == POLICY_ALWAYS && reach == POLICY_NO_RULE && !proving->search.found) {
        search_default(proving, &proving->search, false);
    }
}

/* ---- Promises ---- */

/* A NULL policy stands for one that accepts all that the question asks about. */
static void
prove_within(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, const struct prove_bounds *bounds, struct arena *arena,
    struct policy_proof *proof)
{
    struct proving proving = {
        .prover = { .subject = assert->subject,
            .border = border,
            .steps = { { .direction = assert->direction } },
            .step_count = 1 },
        .claim = assert->claim,
        .bounds = bounds,
        .out = arena,
        .proof = proof,
    };
    struct prover *prover = &proving.prover;
    proving.search =
        (struct prove_search){ .prover = prover, .is_wanted = breaks, .host = &proving };
    arena_init(&prover->arena, arena->mem);
    arena_init(&prover->scratch, arena->mem);
    if (!compile_question(&proving, &assert->query)) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
    } else {
        prover->steps[0].policy = policy == NULL ? proving.question : policy;
        proving.rules = &prover->steps[0].policy->rules[assert->direction];
        search_all(&proving);
    }
    policy_unref(proving.question);
    arena_destroy(&prover->scratch);
    arena_destroy(&prover->arena);
    if (!proving.search.found) {
        *proof = (struct policy_proof){
            .result = prover->doubt == PROVE_SURE ? PROVE_HOLDS : PROVE_UNDECIDED,
            .doubt = prover->doubt,
        };
    }
}

/* Append `more` to a list. false: no memory. */
static bool
extend(struct text_list *list, const struct text_list *more, struct arena *arena)
{
    struct span *items = arena_take(arena, (list->count + more->count) * sizeof(*items));
    for (uint32_t i = 0; items != NULL && i < list->count + more->count; i++) {
        items[i] = i < list->count ? list->items[i] : more->items[i - list->count];
    }
    *list = (struct text_list){ .items = items, .count = list->count + more->count };
    return items != NULL;
}

#define LITERAL(text_)                                                                             \
    {                                                                                              \
        (const uint8_t *)(text_), sizeof(text_) - 1                                                \
    }

struct text_list
prove_barred_names(enum policy_subject subject)
{
    static const struct span reserved[] = { LITERAL("mpreg"), LITERAL("mpreg.**"),
        LITERAL("reply.mpreg-bridge.**") };
    static const struct span incomplete[] = { LITERAL("*"), LITERAL("*."), LITERAL(".**") };
    return (struct text_list){ .items = subject == POLICY_TOPICS ? reserved : incomplete,
        .count = subject == POLICY_FUNCTIONS ? 0 : 3 };
}

/*
 * policy_evaluate() bars some names of a section whatever its rules say. The search follows only rules, so it gets them as
 * rules of functions, and the barred names as parts of the question.
 */
static void
prove_section(const struct policy *section, const struct policy_assert *assert,
    const struct policy_border *border, const struct prove_bounds *bounds, struct arena *arena,
    struct policy_proof *proof)
{
    bool of_topics = assert->subject == POLICY_TOPICS;
    const struct text_list barred = prove_barred_names(assert->subject);
    struct policy plain = section == NULL ? (struct policy){ .holders = 0 } : *section;
    struct policy_assert asked = *assert;
    struct policy_verdict verdict;
    plain.subject = POLICY_FUNCTIONS;
    plain.passes_reserved = true;
    *proof = (struct policy_proof){ .result = PROVE_HOLDS };
    bool extended =
        extend(&asked.query.except, &barred, arena) &&
        (asked.claim == POLICY_ALWAYS || extend(&asked.query.as_except, &barred, arena));
    if (!extended) {
        *proof = (struct policy_proof){ .result = PROVE_UNDECIDED, .doubt = PROVE_NO_MEMORY };
    } else if (section != NULL) {
        prove_within(&plain, &asked, border, bounds, arena, proof);
    }
    if (assert->claim != POLICY_ALWAYS || proof->result != PROVE_HOLDS) {
        return;
    }
    /* A rename to a barred name breaks "always" too, and so does any name if there is no section. */
    asked.claim = POLICY_NEVER;
    asked.query.as_functions = section == NULL ? asked.query.as_functions : barred;
    prove_within(section == NULL ? NULL : &plain, &asked, border, bounds, arena, proof);
    if (of_topics && proof->result == PROVE_HOLDS) {
        /* So does a reserved topic in the question. An incomplete service name does not, since no service has it. */
        asked.query.except = assert->query.except;
        asked.query.as_functions = barred;
        prove_within(NULL, &asked, border, bounds, arena, proof);
    }
    if (proof->result == PROVE_BROKEN) {
        bool judged = policy_evaluate(section, assert->direction, &proof->in, proof->at, arena,
                          &verdict) == POLICY_EVALUATED;
        CHECK(!judged || verdict.action == POLICY_REJECT);
        proof->action = POLICY_REJECT;
        proof->rule = verdict.rule;
        proof->rule_id = verdict.rule_id;
    }
}

/* No rule makes a reserved name, so a question about resulting names leaves those out. */
void
prove_functions(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, const struct prove_bounds *bounds, struct arena *arena,
    struct policy_proof *proof)
{
    const struct text_list reserved = prove_reserved_functions();
    struct policy_assert asked = *assert;
    bool asks_reserved = false;
    for (uint32_t i = 0; i < asked.query.as_functions.count; i++) {
        asks_reserved |= dialect_is_reserved(asked.query.as_functions.items[i]);
    }
    if (asks_reserved && !extend(&asked.query.as_except, &reserved, arena)) {
        *proof = (struct policy_proof){ .result = PROVE_UNDECIDED, .doubt = PROVE_NO_MEMORY };
    } else {
        prove_within(policy, &asked, border, bounds, arena, proof);
    }
}

/* For any claim but POLICY_ONLY. */
static void
prove_subject(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, const struct prove_bounds *bounds, struct arena *arena,
    struct policy_proof *proof)
{
    if (assert->subject == POLICY_FUNCTIONS) {
        prove_functions(policy, assert, border, bounds, arena, proof);
    } else {
        prove_section(
            policy_section(policy, assert->subject), assert, border, bounds, arena, proof);
    }
}

bool
policy_find_accepting(const struct policy *policy, const struct policy_assert *never,
    const struct policy_border *border, struct arena *arena, bool *accepts)
{
    struct policy_proof proof;
    CHECK(never->claim == POLICY_NEVER);
    prove_subject(
        policy, never, border, &(struct prove_bounds){ .accepts = accepts }, arena, &proof);
    return proof.result == PROVE_HOLDS;
}

void
policy_prove(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, struct arena *arena, struct policy_proof *proof)
{
    if (assert->claim != POLICY_ONLY) {
        prove_subject(policy, assert, border, &(struct prove_bounds){}, arena, proof);
        return;
    }
    struct span reaches = SPAN_NONE;
    for (uint32_t i = 0; reaches.size == 0 && i < border->far.count; i++) {
        bool allowed = text_list_has(&assert->federations, border->far.items[i]);
        reaches = allowed ? SPAN_NONE : border->far.items[i];
    }
    struct policy_assert nothing = { .claim = POLICY_NEVER, .direction = assert->direction };
    *proof = (struct policy_proof){ .result = PROVE_HOLDS };
    for (;
         reaches.size > 0 && proof->result == PROVE_HOLDS && nothing.subject < POLICY_SUBJECT_COUNT;
         nothing.subject++) {
        policy_prove(policy, &nothing, border, arena, proof);
    }
    proof->reaches = proof->result == PROVE_BROKEN ? reaches : SPAN_NONE;
}

const char *
prove_result_name(enum prove_result result)
{
    switch (result) {
    case PROVE_HOLDS:
        return "holds";
    case PROVE_BROKEN:
        return "broken";
    case PROVE_UNDECIDED:
        return "undecided";
    }
    return "unknown";
}

const char *
prove_doubt_text(enum prove_doubt doubt)
{
    switch (doubt) {
    case PROVE_SURE:
        return "nothing is in doubt";
    case PROVE_TOO_MANY_STEPS:
        return "there are too many cases";
    case PROVE_TOO_DEEP:
        return "too many rules depend on each other";
    case PROVE_TOO_MANY_NAMES:
        return "too many names were tried without a result";
    case PROVE_HARD_PATTERNS:
        return "the patterns are too hard to compare";
    case PROVE_HARD_TEMPLATE:
        return "a rename that leaves out, doubles or swaps captures cannot be followed";
    case PROVE_LONG_NAME:
        return "only a name longer than 512 bytes would be an example";
    case PROVE_LONG_LIST:
        return "only a function with more than 64 tags or resources would be an example";
    case PROVE_NO_MEMORY:
        return "it needs too much memory";
    }
    return "unknown";
}
