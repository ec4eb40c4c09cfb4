/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_qualified.c - rewrites a policy for the qualified spelling, and asks the ordinary prover.
 *
 * A pattern P matches the bare name x if and only if `app.P` matches `app.x`. So each rule becomes at
 * most three rules about `app.x`, one for each role that it can have. Ids get both forms of each
 * pattern, which is a little too wide; so the real policy judges each example before it is shown.
 */
#include "policy/prove/prove_qualified.h"

#include "policy/policy_index.h"
#include "policy/policy_spelling.h"
#include "policy/prove/prove_parts.h"

enum role {
    ROLE_VETO =
        0, /* rejects by an explicit pattern, ahead of all rules that accept the bare name */
    ROLE_REJECTS,
    ROLE_ACCEPTS_BARE, /* and keeps the name */
    ROLE_RENAMES_BARE, /* accepts it under another name */
    ROLE_ACCEPTS_EXPLICIT,
};

#define ROLE(role_) (1u << (role_))
#define ROLES_BARE  (ROLE(ROLE_ACCEPTS_BARE) | ROLE(ROLE_RENAMES_BARE))

/* Which forms of some patterns to take. */
enum forms {
    FORMS_PREFIXED = 1, /* those that can match a bare name, behind the namespace */
    FORMS_EXPLICIT = 2,
    FORMS_WRITTEN = 4, /* all, as they are */
};

struct derived_rule {
    struct policy_rule rule;
    enum role role;
    uint32_t source; /* its number in the real policy */
};

struct derivation {
    const struct policy *real;
    const struct policy_border *border;
    struct span namespace;
    struct arena *arena;
    struct derived_rule *rules; /* vetoes first */
    uint32_t count;
    uint32_t veto_count;
    bool has_failed; /* no memory, or a pattern became too long */
};

/* ---- Deriving ---- */

static void *
take(struct derivation *derivation, size_t size)
{
    void *taken = arena_take(derivation->arena, size);
    derivation->has_failed |= taken == NULL;
    return taken;
}

/* `texts` has room for two more. */
static void
add_forms(struct derivation *derivation, struct span pattern, unsigned forms, struct span *texts,
    uint32_t *count)
{
    if ((forms & FORMS_PREFIXED) != 0 && spelling_is_bare(pattern)) {
        texts[*count] = ARENA_JOIN(derivation->arena, derivation->namespace, SPAN("."), pattern);
        derivation->has_failed |= texts[(*count)++].data == NULL;
    }
    if ((forms & FORMS_WRITTEN) != 0 ||
        ((forms & FORMS_EXPLICIT) != 0 &&
            policy_pattern_is_explicit(pattern, derivation->namespace))) {
        texts[(*count)++] = pattern;
    }
}

static struct text_list
derive_texts(struct derivation *derivation, struct text_list patterns, unsigned forms)
{
    struct span *texts = take(derivation, 2 * patterns.count * sizeof(*texts));
    uint32_t count = 0;
    for (uint32_t i = 0; i < patterns.count && !derivation->has_failed; i++) {
        add_forms(derivation, patterns.items[i], forms, texts, &count);
    }
    return (struct text_list){ texts, count };
}

static struct policy_patterns
derive_patterns(struct derivation *derivation, struct policy_patterns patterns, unsigned forms)
{
    struct span *texts = take(derivation, 2 * patterns.count * sizeof(*texts));
    uint32_t count = 0;
    for (uint32_t i = 0; i < patterns.count && !derivation->has_failed; i++) {
        add_forms(derivation, patterns.items[i].text, forms, texts, &count);
    }
    const struct pattern *items =
        derivation->has_failed ? NULL : pattern_compile_all(texts, count, derivation->arena);
    derivation->has_failed |= items == NULL;
    return (struct policy_patterns){ items, items == NULL ? 0 : count };
}

/* Append the rule in this role, unless none of its patterns has it. */
static void
derive_rule(struct derivation *derivation, uint32_t source, enum role role)
{
    const struct policy_rule *real = derivation->real->rules[POLICY_EXPORT].items[source];
    const bool is_explicit = role == ROLE_VETO || role == ROLE_ACCEPTS_EXPLICIT;
    const bool has_names = real->functions.count > 0;
    const unsigned forms = is_explicit            ? FORMS_EXPLICIT
                           : role == ROLE_REJECTS ? FORMS_PREFIXED | FORMS_WRITTEN
                                                  : FORMS_PREFIXED;
    struct policy_rule rule = *real;
    rule.functions = derive_patterns(derivation, real->functions, forms);
    rule.function_ids = derive_patterns(derivation, real->function_ids,
        is_explicit && !has_names ? FORMS_EXPLICIT : FORMS_PREFIXED | FORMS_WRITTEN);
    if (has_names ? rule.functions.count > 0 : !is_explicit || rule.function_ids.count > 0) {
        derivation->rules[derivation->count++] = (struct derived_rule){ rule, role, source };
    }
}

/* `is_skipped` may be NULL. */
static void
derive(struct derivation *derivation, const bool *is_skipped)
{
    const struct policy_rules *real = &derivation->real->rules[POLICY_EXPORT];
    derivation->rules = take(derivation, 2 * real->count * sizeof(*derivation->rules));
    for (uint32_t i = 0; i < real->count && !derivation->has_failed; i++) {
        if (real->items[i]->action == POLICY_REJECT && (is_skipped == NULL || !is_skipped[i])) {
            derive_rule(derivation, i, ROLE_VETO);
        }
    }
    derivation->veto_count = derivation->count;
    for (uint32_t i = 0; i < real->count && !derivation->has_failed; i++) {
        if (real->items[i]->action == POLICY_ACCEPT) {
            bool renames = real->items[i]->rewrites->function.part_count > 0;
            derive_rule(derivation, i, renames ? ROLE_RENAMES_BARE : ROLE_ACCEPTS_BARE);
            derive_rule(derivation, i, ROLE_ACCEPTS_EXPLICIT);
        } else if (is_skipped == NULL || !is_skipped[i]) {
            derive_rule(derivation, i, ROLE_REJECTS);
        }
    }
}

/* A policy of the derived rules from `first` on, of which those with a role in `accepting` accept. It lives in the arena. */
static struct policy
assemble(struct derivation *derivation, uint32_t first, unsigned accepting)
{
    struct policy policy = *derivation->real;
    struct policy_rules *rules = &policy.rules[POLICY_EXPORT];
    rules->count = derivation->count - first;
    rules->items = take(derivation, rules->count * sizeof(struct policy_rule *));
    for (uint32_t i = 0; i < rules->count && !derivation->has_failed; i++) {
        struct derived_rule *derived = &derivation->rules[first + i];
        derived->rule.action =
            (accepting & ROLE(derived->role)) != 0 ? POLICY_ACCEPT : POLICY_REJECT;
        rules->items[i] = &derived->rule;
    }
    derivation->has_failed =
        derivation->has_failed || !policy_index_build(rules, derivation->arena, &rules->index);
    return policy;
}

struct text_list
policy_two_spellings(struct span namespace, struct arena *arena)
{
    struct span *texts = arena_take(arena, 2 * sizeof(*texts));
    const struct span qualified = ARENA_JOIN(arena, namespace, SPAN(".*"));
    if (texts == NULL || qualified.data == NULL) {
        return (struct text_list){ .items = NULL };
    }
    texts[0] = SPAN("*");
    texts[1] = qualified;
    return (struct text_list){ texts, 2 };
}

/* The question about `app.x`. false: it is about no bare function. */
static bool
derive_query(struct derivation *derivation, struct policy_query *query)
{
    const struct span namespace = derivation->namespace;
    const struct span all = SPAN("*");
    /* Names with a further dot have one spelling, and `mpreg` is reserved. */
    const struct span others[] = { ARENA_JOIN(derivation->arena, namespace, SPAN(".**.**")),
        ARENA_JOIN(derivation->arena, namespace, SPAN(".")),
        ARENA_JOIN(derivation->arena, namespace, SPAN(".mpreg")) };
    struct policy_rule_source *match = &query->match;
    match->functions = derive_texts(derivation,
        match->functions.count > 0 ? match->functions : (struct text_list){ &all, 1 },
        FORMS_PREFIXED | FORMS_EXPLICIT);
    match->function_ids =
        derive_texts(derivation, match->function_ids, FORMS_PREFIXED | FORMS_WRITTEN);
    query->except = derive_texts(derivation, query->except, FORMS_PREFIXED | FORMS_EXPLICIT);
    for (size_t i = 0; i < COUNT_OF(others) && !derivation->has_failed; i++) {
        query->except = text_list_append(derivation->arena, &query->except, others[i]);
        derivation->has_failed = others[i].data == NULL || query->except.items == NULL;
    }
    /* The prover takes only patterns that compile. */
    const struct text_list lists[] = { match->functions, match->function_ids, query->except };
    for (size_t i = 0; i < COUNT_OF(lists) && !derivation->has_failed; i++) {
        derivation->has_failed =
            pattern_compile_all(lists[i].items, lists[i].count, derivation->arena) == NULL;
    }
    return match->functions.count > 0 || derivation->has_failed;
}

/* ---- Asserts ---- */

/* One assert, proved in parts. */
struct parts {
    struct derivation derivation;
    const struct policy_assert *real;
    struct policy_assert derived;
    struct policy_proof *proof; /* the worst result so far */
};

static void
add_result(struct parts *parts, const struct policy_proof *proof)
{
    if (proof->result == PROVE_BROKEN || parts->proof->result == PROVE_HOLDS) {
        *parts->proof = *proof;
    }
}

static bool
is_asked_about(const struct parts *parts, const struct policy_proof *proof)
{
    struct arena *arena = parts->derivation.arena;
    struct policy *question = prove_create_question(&parts->real->query, POLICY_EXPORT, arena->mem);
    struct policy_verdict verdict;
    bool accepts = policy_evaluate(question, POLICY_EXPORT, &proof->in, proof->at, arena,
                       &verdict) == POLICY_EVALUATED &&
                   verdict.action == POLICY_ACCEPT;
    policy_unref(question);
    return accepts;
}

/* Turn the example `app.x` into the function x, and let the real policy decide on it. */
static void
confirm(const struct parts *parts, struct policy_proof *proof)
{
    const struct derivation *derivation = &parts->derivation;
    struct policy_verdict verdict;
    proof->in = policy_as_registered(&proof->in, derivation->namespace);
    bool is_judged = policy_evaluate(derivation->real, POLICY_EXPORT, &proof->in, proof->at,
                         derivation->arena, &verdict) != POLICY_OUT_OF_MEMORY;
    if (!is_judged || !is_asked_about(parts, proof) ||
        (verdict.action == POLICY_ACCEPT) != (parts->real->claim == POLICY_NEVER)) {
        *proof = (struct policy_proof){ .result = PROVE_UNDECIDED, .doubt = PROVE_HARD_PATTERNS };
        return;
    }
    proof->action = verdict.action;
    proof->rule = verdict.rule;
    proof->rule_id = verdict.rule_id;
    proof->becomes = verdict.action == POLICY_ACCEPT ? verdict.out.identity.name : SPAN_NONE;
}

static void
prove_derived(struct parts *parts, const struct policy *policy, const struct policy_assert *assert,
    const struct policy_rule *also)
{
    const struct derivation *derivation = &parts->derivation;
    struct policy_proof proof = { .result = PROVE_UNDECIDED, .doubt = PROVE_NO_MEMORY };
    if (parts->proof->result == PROVE_BROKEN) {
        return;
    }
    if (!derivation->has_failed) {
        const struct prove_bounds bounds = { .path_min = 1, .path_max = 1, .also = also };
        prove_functions(policy, assert, derivation->border, &bounds, derivation->arena, &proof);
    }
    if (proof.result == PROVE_BROKEN) {
        confirm(parts, &proof);
    }
    add_result(parts, &proof);
}

static void
prove_never(struct parts *parts)
{
    struct derivation *derivation = &parts->derivation;
    struct policy policy =
        assemble(derivation, derivation->veto_count, ROLE(ROLE_ACCEPTS_EXPLICIT));
    prove_derived(parts, &policy, &parts->derived, NULL);
    policy = assemble(derivation, 0, ROLE(ROLE_RENAMES_BARE));
    prove_derived(parts, &policy, &parts->derived, NULL);

    /* These rules leave `app.x` here, where the real ones leave x. */
    struct policy_assert unrenamed = parts->derived;
    struct policy_query *query = &unrenamed.query;
    const bool asks_all = query->as_functions.count == 0;
    query->as_functions = derive_texts(derivation, query->as_functions, FORMS_PREFIXED);
    query->as_except = derive_texts(derivation, query->as_except, FORMS_PREFIXED);
    if (asks_all || query->as_functions.count > 0) {
        policy = assemble(derivation, 0, ROLE(ROLE_ACCEPTS_BARE));
        prove_derived(parts, &policy, &unrenamed, NULL);
    }
}

/* No veto may match a function that a rule accepts by its bare name. */
static void
prove_unvetoed(struct parts *parts)
{
    struct derivation *derivation = &parts->derivation;
    const struct policy policy = assemble(derivation, derivation->veto_count, ROLES_BARE);
    struct policy_assert never = parts->derived;
    never.claim = POLICY_NEVER;
    for (uint32_t i = 0; i < derivation->veto_count; i++) {
        const struct policy_rule *veto = &derivation->rules[i].rule;
        const uint32_t id_choices = prove_choices(&veto->function_ids);
        for (uint32_t k = 0; k < prove_choices(&veto->functions) * id_choices; k++) {
            struct policy_rule one = *veto;
            one.functions.items += k / id_choices;
            one.function_ids.items += k % id_choices;
            prove_derived(parts, &policy, &never, &one);
        }
    }
}

static void
prove_always(struct parts *parts)
{
    struct derivation *derivation = &parts->derivation;
    const struct policy policy =
        assemble(derivation, derivation->veto_count, ROLES_BARE | ROLE(ROLE_ACCEPTS_EXPLICIT));
    prove_derived(parts, &policy, &parts->derived, NULL);
    prove_unvetoed(parts);
}

/* The functions with one spelling: the cluster's own with other names, and all in transit. */
static void
prove_others(struct parts *parts)
{
    struct derivation *derivation = &parts->derivation;
    const struct text_list spelled = policy_two_spellings(derivation->namespace, derivation->arena);
    struct policy_assert own = *parts->real;
    struct policy_proof proof;
    derivation->has_failed = spelled.items == NULL;
    for (uint32_t i = 0; i < spelled.count && !derivation->has_failed; i++) {
        own.query.except = text_list_append(derivation->arena, &own.query.except, spelled.items[i]);
        derivation->has_failed = own.query.except.items == NULL;
    }
    if (derivation->has_failed) {
        return; /* the next part reports it */
    }
    prove_functions(derivation->real, &own, derivation->border,
        &(struct prove_bounds){ .path_min = 1, .path_max = 1 }, derivation->arena, parts->proof);
    if (parts->proof->result != PROVE_BROKEN) {
        prove_functions(derivation->real, parts->real, derivation->border,
            &(struct prove_bounds){ .path_min = 2, .path_max = PATH_COUNT_MAX }, derivation->arena,
            &proof);
        add_result(parts, &proof);
    }
}

/* The cluster's clients call an import `app.x` as x, so a question about the resulting name x has both. */
static void
prove_import(struct parts *parts)
{
    struct derivation *derivation = &parts->derivation;
    struct text_list *as = &parts->derived.query.as_functions;
    *as = derive_texts(derivation, *as, FORMS_PREFIXED | FORMS_WRITTEN);
    *parts->proof = (struct policy_proof){ .result = PROVE_UNDECIDED, .doubt = PROVE_NO_MEMORY };
    if (!derivation->has_failed &&
        pattern_compile_all(as->items, as->count, derivation->arena) != NULL) {
        policy_prove(
            derivation->real, &parts->derived, derivation->border, derivation->arena, parts->proof);
    }
}

void
policy_prove_qualified(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, struct span namespace, struct arena *arena,
    struct policy_proof *proof)
{
    struct parts parts = {
        .derivation = { .real = policy, .border = border, .namespace = namespace, .arena = arena },
        .real = assert,
        .derived = *assert,
        .proof = proof,
    };
    if (policy_assert_has_spellings(assert) && assert->direction == POLICY_IMPORT) {
        prove_import(&parts);
        return;
    }
    if (!policy_assert_has_spellings(assert) ||
        !derive_query(&parts.derivation, &parts.derived.query)) {
        policy_prove(policy, assert, border, arena, proof);
        return;
    }
    *proof = (struct policy_proof){ .result = PROVE_HOLDS };
    if (!parts.derivation.has_failed) {
        prove_others(&parts);
    }
    derive(&parts.derivation, NULL);
    (assert->claim == POLICY_NEVER ? prove_never : prove_always)(&parts);
}

/* ---- Deciders ---- */

/* Set is_first[i] for each derived rule from `first` on that is the first to match something of the query. */
static bool
find_first_matches(
    struct derivation *derivation, const struct policy_query *query, uint32_t first, bool *is_first)
{
    const struct policy policy = assemble(derivation, first, UINT32_MAX);
    const struct policy_assert never = { .claim = POLICY_NEVER, .query = *query };
    const struct prove_bounds bounds = {
        .path_min = 1, .path_max = 1, .accepts = &is_first[first]
    };
    struct policy_proof proof = { .result = PROVE_UNDECIDED };
    if (!derivation->has_failed) {
        prove_functions(&policy, &never, derivation->border, &bounds, derivation->arena, &proof);
    }
    return proof.result == PROVE_HOLDS;
}

static bool
find_deciders(struct derivation *derivation, const struct policy_query *query, bool *decides)
{
    bool *plain = take(derivation, derivation->count * sizeof(*plain));
    bool *vetoed = take(derivation, derivation->count * sizeof(*vetoed));
    if (derivation->has_failed ||
        !find_first_matches(derivation, query, derivation->veto_count, plain) ||
        !find_first_matches(derivation, query, 0, vetoed)) {
        return false;
    }
    bool accepts_bare = false;
    for (uint32_t i = derivation->count; i-- > 0;) {
        const struct derived_rule *derived = &derivation->rules[i];
        const bool is_bare = (ROLE(derived->role) & ROLES_BARE) != 0;
        accepts_bare |= is_bare && plain[i];
        decides[derived->source] |= is_bare                      ? vetoed[i]
                                    : derived->role == ROLE_VETO ? vetoed[i] && accepts_bare
                                                                 : plain[i];
    }
    /* With all rules accepting, only the default rejects. */
    const struct policy policy = assemble(derivation, derivation->veto_count, UINT32_MAX);
    const struct policy_assert always = { .claim = POLICY_ALWAYS, .query = *query };
    struct policy_proof proof = { .result = PROVE_UNDECIDED };
    if (!derivation->has_failed) {
        prove_functions(&policy, &always, derivation->border,
            &(struct prove_bounds){ .path_min = 1, .path_max = 1 }, derivation->arena, &proof);
    }
    decides[derivation->real->rules[POLICY_EXPORT].count] |= proof.result == PROVE_BROKEN;
    return proof.result != PROVE_UNDECIDED;
}

bool
policy_find_qualified_deciders(const struct policy *policy, const struct policy_rule_source *match,
    const struct policy_border *border, struct span namespace, const bool *is_skipped,
    bool *decides)
{
    struct arena arena;
    arena_init(&arena, policy->arena.mem);
    struct derivation derivation = {
        .real = policy, .border = border, .namespace = namespace, .arena = &arena
    };
    struct policy_query query = { .match = *match };
    bool is_known = !derive_query(&derivation, &query);
    if (!is_known) {
        derive(&derivation, is_skipped);
        is_known = find_deciders(&derivation, &query, decides);
    }
    arena_destroy(&arena);
    return is_known;
}
