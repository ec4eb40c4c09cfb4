/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_scope.c - asks the prover whether certain rules decide anything.
 *
 * The prover only knows what a policy accepts. So it gets a *probe*: a policy with the same conditions, in which the rules in
 * question accept and all others reject.
 */
#include "config/policy/policy_scope.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "config/policy/policy_yaml_keys.h"
#include "policy/pattern_search.h"
#include "policy/policy_overlay.h"
#include "policy/prove/prove_accepting.h"
#include "policy/prove/prove_qualified.h"

struct policy_scope_rules
policy_scope_rules(const struct policy_scope *scope, const struct policy_yaml *loaded)
{
    const struct policy_source *section = policy_source_section(&loaded->source, scope->subject);
    return (struct policy_scope_rules){ section->rules[scope->direction],
        section->rule_count[scope->direction] };
}

const struct yaml_node *
policy_scope_rule_node(
    const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule)
{
    return loaded->file->sections[scope->subject].sides[scope->direction].rules[rule].yaml;
}

bool
policy_scope_is_copy(
    const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule)
{
    return policy_overlay_replaces(
        scope->stored, policy_section(loaded->policy, scope->subject), scope->direction, rule);
}

static bool
skips(const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule)
{
    return (scope->skips_unshared &&
               policy_rule_is_unshared(&policy_scope_rules(scope, loaded).items[rule])) ||
           policy_scope_is_copy(scope, loaded, rule);
}

/* ---- Probes ---- */

struct probe {
    const struct policy_scope *scope;
    const struct policy_yaml *loaded;
    struct arena *arena;
    struct policy_rule_source *rules;
    char (*ids)[sizeof("4294967295")];
    uint32_t count;
    struct text_list except; /* patterns of names that do not count */
};

static bool
probe_reserve(struct probe *probe, size_t count)
{
    probe->rules = arena_take(probe->arena, count * sizeof(*probe->rules));
    probe->ids = arena_take(probe->arena, count * sizeof(*probe->ids));
    return probe->rules != NULL && probe->ids != NULL;
}

/* Append a rejecting rule that matches what `source` matches. */
static struct policy_rule_source *
probe_add(struct probe *probe, const struct policy_rule_source *source)
{
    struct policy_rule_source *rule = &probe->rules[probe->count];
    bool is_export = probe->scope->direction == POLICY_EXPORT;
    *rule = *source;
    (void)snprintf(probe->ids[probe->count], sizeof(*probe->ids), "%" PRIu32, probe->count);
    rule->id = span_from_text(probe->ids[probe->count++]);
    if (is_export && source->action == POLICY_ACCEPT && !source->transit) {
        rule->max_hops = source->has_max_hops && source->max_hops == 0 ? 0 : 1;
        rule->has_max_hops = true;
    }
    rule->transit = is_export;
    rule->action = POLICY_REJECT;
    rule->set_function = rule->set_function_id = SPAN_NONE;
    return rule;
}

/* Which of the probe's rules accept something that `match` matches. The flags live in its arena. NULL: the prover cannot tell. */
static const bool *
probe_find_accepting(const struct probe *probe, const struct policy_rule_source *match)
{
    const struct policy_scope *scope = probe->scope;
    const struct policy_border border = policy_assert_border(probe->loaded, scope->since);
    const struct policy_assert never = { .claim = POLICY_NEVER,
        .subject = scope->subject,
        .direction = scope->direction,
        .query = { .match = *match, .except = probe->except } };
    struct policy_source section = { .name = SPAN("probe"), .subject = scope->subject };
    struct policy_source whole = { .name = section.name };
    struct policy_fault fault;
    section.rules[scope->direction] = probe->rules;
    section.rule_count[scope->direction] = probe->count;
    whole.sections[scope->subject] = &section;
    struct policy *policy = policy_create(
        scope->subject == POLICY_FUNCTIONS ? &section : &whole, probe->arena->mem, &fault);
    bool *accepts = arena_take(probe->arena, probe->count * sizeof(*accepts));
    bool is_known = policy != NULL && accepts != NULL &&
                    policy_find_accepting(policy, &never, &border, probe->arena, accepts);
    policy_unref(policy);
    return is_known ? accepts : NULL;
}

/* Whether it is proved that the probe accepts nothing that `match` matches. */
static bool
probe_is_closed(const struct probe *probe, const struct policy_rule_source *match)
{
    const bool *accepts = probe_find_accepting(probe, match);
    return accepts != NULL && memchr(accepts, true, probe->count) == NULL;
}

/* The scope as the conditions of a rule, which borrows *text. */
static struct policy_rule_source
match_of(const struct policy_scope *scope, struct span *text)
{
    struct policy_rule_source match = { .has_max_hops = scope->is_local, .max_hops = 1 };
    *text = span_from_text(scope->pattern != NULL ? scope->pattern : scope->origin);
    *(scope->pattern != NULL ? &match.functions : &match.origins) =
        (struct text_list){ .items = text, .count = 1 };
    return match;
}

/* Whether the scope may have functions with two spellings. */
static bool
has_qualified(const struct policy_scope *scope)
{
    return policy_cluster_may_qualify(scope->cluster) && scope->subject == POLICY_FUNCTIONS &&
           scope->direction == POLICY_EXPORT && scope->pattern != NULL;
}

/* Add the rules that decide on the functions with two spellings. false: the prover cannot tell. */
static bool
add_qualified_deciders(struct probe *probe, const struct policy_rule_source *match, bool *decides)
{
    const struct policy_scope *scope = probe->scope;
    const struct policy_scope_rules rules = policy_scope_rules(scope, probe->loaded);
    const struct policy_border border = policy_assert_border(probe->loaded, scope->since);
    bool *is_skipped = arena_take(probe->arena, rules.count * sizeof(*is_skipped));
    for (uint32_t i = 0; is_skipped != NULL && i < rules.count; i++) {
        is_skipped[i] = skips(scope, probe->loaded, i);
    }
    /* In transit, the same names have one spelling. */
    if (scope->is_local && !policy_cluster_may_be_bare(scope->cluster)) {
        probe->except = policy_two_spellings(scope->cluster.namespace, probe->arena);
    }
    return is_skipped != NULL && policy_find_qualified_deciders(probe->loaded->policy, match,
                                     &border, scope->cluster.namespace, is_skipped, decides);
}

bool *
policy_scope_find_deciders(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena)
{
    static const struct policy_rule_source everything;
    const struct policy_scope_rules rules = policy_scope_rules(scope, loaded);
    struct probe probe = { .scope = scope, .loaded = loaded, .arena = arena };
    struct span text;
    const struct policy_rule_source match = match_of(scope, &text);
    bool *decides = arena_take(arena, (size_t)rules.count + 1);
    uint32_t *positions = arena_take(arena, ((size_t)rules.count + 1) * sizeof(*positions));
    if (decides == NULL || positions == NULL || !probe_reserve(&probe, (size_t)rules.count + 1)) {
        return NULL;
    }
    for (uint32_t i = 0; i <= rules.count; i++) {
        const struct policy_rule_source *source = i < rules.count ? &rules.items[i] : &everything;
        if (i == rules.count || !skips(scope, loaded, i)) {
            positions[probe.count] = i;
            probe_add(&probe, source)->action = POLICY_ACCEPT;
        }
    }
    if (has_qualified(scope) && !add_qualified_deciders(&probe, &match, decides)) {
        return NULL;
    }
    const bool *accepts = probe_find_accepting(&probe, &match);
    for (uint32_t i = 0; accepts != NULL && i < probe.count; i++) {
        decides[positions[i]] |= accepts[i];
    }
    return accepts != NULL ? decides : NULL;
}

bool
policy_scope_includes(struct text_list whole, struct span part, struct mem *mem)
{
    struct span witness;
    struct arena arena;
    arena_init(&arena, mem);
    const struct pattern *outer = pattern_compile_all(whole.items, whole.count, &arena);
    const struct pattern *inner = pattern_compile_all(&part, 1, &arena);
    bool holds = whole.count == 0 || (outer != NULL && inner != NULL &&
                                         pattern_find_outside(outer, whole.count, inner, &arena,
                                             &witness) == PATTERN_NOWHERE);
    arena_destroy(&arena);
    return holds;
}

static bool
has_cache(const struct policy_scope *scope, const struct policy_yaml *loaded, uint32_t rule)
{
    return yaml_find(policy_scope_rule_node(scope, loaded, rule), "cache") != NULL;
}

bool *
policy_scope_find_uncached(const struct policy_scope *scope, const struct policy_yaml *loaded,
    const bool *decides, struct arena *arena)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, loaded);
    bool *uncached = arena_take(arena, (rules.count + 1) * sizeof(bool));
    /* The deciding rules below rule `i` that have `cache`. */
    uint32_t *cached = arena_take(arena, (rules.count + 1) * sizeof(*cached));
    uint32_t cached_count = 0;
    if (uncached == NULL || cached == NULL) {
        return NULL;
    }
    for (uint32_t i = rules.count; i-- > 0;) {
        const struct text_list names = rules.items[i].functions;
        if (decides[i] && has_cache(scope, loaded, i)) {
            cached[cached_count++] = i;
            continue;
        }
        bool is_narrower =
            cached_count > 0 && decides[i] && rules.items[i].action == POLICY_ACCEPT &&
            names.count > 0 &&
            (scope->pattern == NULL ||
                !policy_scope_includes(names, span_from_text(scope->pattern), arena->mem));
        for (uint32_t wide = 0; is_narrower && !uncached[i] && wide < cached_count; wide++) {
            uncached[i] = true;
            for (uint32_t name = 0; uncached[i] && name < names.count; name++) {
                uncached[i] = policy_scope_includes(
                    rules.items[cached[wide]].functions, names.items[name], arena->mem);
            }
        }
    }
    return uncached;
}

bool
policy_scope_meets(const struct policy_scope *scope, const struct policy_yaml *loaded,
    uint32_t rule, struct mem *mem)
{
    struct arena arena;
    struct probe probe = { .scope = scope, .loaded = loaded, .arena = &arena };
    struct span text;
    const struct policy_rule_source match = match_of(scope, &text);
    bool meets = true;
    arena_init(&arena, mem);
    if (probe_reserve(&probe, 1)) {
        struct policy_rule_source *alone =
            probe_add(&probe, &policy_scope_rules(scope, loaded).items[rule]);
        alone->action = POLICY_ACCEPT;
        alone->has_valid_from = alone->has_valid_until = false;
        meets = !probe_is_closed(&probe, &match);
    }
    arena_destroy(&arena);
    return meets;
}

bool
policy_scope_has_transit_below(const struct policy_scope *scope, const struct policy_yaml *loaded,
    uint32_t rule, struct mem *mem)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, loaded);
    bool has = false;
    for (uint32_t i = rule + 1; !has && i < rules.count; i++) {
        has = rules.items[i].action == POLICY_ACCEPT && rules.items[i].transit &&
              policy_scope_meets(scope, loaded, i, mem);
    }
    return has;
}

static struct policy_proof
prove_never(const struct policy_scope *scope, const struct policy_yaml *loaded,
    const struct policy_query *query, struct arena *arena)
{
    const struct policy_border border = policy_assert_border(loaded, scope->since);
    const struct policy_assert never = { .claim = POLICY_NEVER,
        .subject = scope->subject,
        .direction = scope->direction,
        .query = *query };
    struct policy_proof proof = { .result = PROVE_HOLDS };
    if (!has_qualified(scope) || policy_cluster_may_be_bare(scope->cluster)) {
        policy_prove(loaded->policy, &never, &border, arena, &proof);
    }
    if (has_qualified(scope) && proof.result == PROVE_HOLDS) {
        policy_prove_qualified(
            loaded->policy, &never, &border, scope->cluster.namespace, arena, &proof);
    }
    return proof;
}

struct policy_proof
policy_scope_prove_closed(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena)
{
    struct span text;
    return prove_never(
        scope, loaded, &(struct policy_query){ .match = match_of(scope, &text) }, arena);
}

struct policy_proof
policy_scope_prove_no_result(
    const struct policy_scope *scope, const struct policy_yaml *loaded, struct arena *arena)
{
    const struct span pattern = span_from_text(scope->pattern);
    const struct policy_query query = { .as_functions = { .items = &pattern, .count = 1 } };
    return prove_never(scope, loaded, &query, arena);
}

/* ---- Comparing ---- */

/* A hash of the scalars below `node` and of their places, without `omitted` and without lists of rules. Empty containers add nothing. */
static uint64_t
hash_values(const struct yaml_node *node, const struct yaml_node *omitted, uint64_t place)
{
    const struct hash_key key = { .k0 = place };
    uint64_t hash = node->kind == YAML_SCALAR ? hash_bytes(&key, span_from_text(node->text)) : 0;
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        const struct span name = span_from_text(item->key == NULL ? "" : item->key->text);
        if (item != omitted && !(span_is(name, "rules") && item->kind == YAML_SEQUENCE)) {
            hash += hash_values(
                item, omitted, hash_fold(&key, item->key == NULL ? item->position : 0, name));
        }
    }
    return hash;
}

static uint64_t
hash_settings(const struct policy_yaml *loaded)
{
    uint64_t hash = hash_values(yaml_doc_root(loaded->doc), NULL, 0);
    for (size_t i = 0; i < loaded->included_count; i++) {
        hash += hash_values(yaml_doc_root(loaded->included[i]), NULL, i + 1);
    }
    return hash;
}

/*
 * Fill a probe with `first`, and then with one rule for each pattern of each rule of the policy. Returns a hash for each, which
 * covers all keys of its rule. NULL: no memory.
 */
static uint64_t *
probe_each_pattern(struct probe *probe, const struct policy_rule_source *first)
{
    const struct policy_scope_rules rules = policy_scope_rules(probe->scope, probe->loaded);
    size_t room = 1;
    for (uint32_t i = 0; i < rules.count; i++) {
        room += (size_t)rules.items[i].functions.count + 1;
    }
    uint64_t *hashes = arena_take(probe->arena, room * sizeof(*hashes));
    if (hashes == NULL || !probe_reserve(probe, room)) {
        return NULL;
    }
    (void)probe_add(probe, first);
    for (uint32_t i = 0; i < rules.count; i++) {
        const struct text_list names = rules.items[i].functions;
        const struct yaml_node *node = policy_scope_rule_node(probe->scope, probe->loaded, i);
        const struct hash_key rest = {
            .k0 = hash_values(node,
                yaml_find(yaml_find(node, "match"), policy_subject_noun(probe->scope->subject)), 0)
        };
        for (uint32_t k = 0; k == 0 || k < names.count; k++) {
            hashes[probe->count] = hash_bytes(&rest, names.count == 0 ? SPAN("") : names.items[k]);
            probe_add(probe, &rules.items[i])->functions =
                names.count == 0 ? names
                                 : (struct text_list){ .items = &names.items[k], .count = 1 };
        }
    }
    return hashes;
}

/* The two lists begin and end alike. The rules between must decide nothing that gets past the scope, or must not exist. */
static bool
confines_side(struct probe probes[2], bool may_differ)
{
    static const struct policy_rule_source everything;
    struct span text;
    const struct policy_rule_source match = match_of(probes[0].scope, &text);
    const uint64_t *before = probe_each_pattern(&probes[0], &match);
    const uint64_t *after = probe_each_pattern(&probes[1], &match);
    if (before == NULL || after == NULL) {
        return false;
    }
    uint32_t same = 1;
    while (same < probes[0].count && same < probes[1].count && before[same] == after[same]) {
        same++;
    }
    while (same < probes[0].count && same < probes[1].count &&
           before[probes[0].count - 1] == after[probes[1].count - 1]) {
        probes[0].count--;
        probes[1].count--;
    }
    bool holds = true;
    for (struct probe *probe = probes; holds && probe < &probes[2]; probe++) {
        for (uint32_t i = same; i < probe->count; i++) {
            probe->rules[i].action = POLICY_ACCEPT;
        }
        holds = probe->count == same || (may_differ && probe_is_closed(probe, &everything));
    }
    return holds;
}

bool
policy_scope_confines(const struct policy_scope *scope, const struct policy_yaml *before,
    const struct policy_yaml *after, struct arena *arena)
{
    struct policy_scope side = *scope;
    bool holds = hash_settings(before) == hash_settings(after);
    for (side.subject = 0; side.subject < POLICY_SUBJECT_COUNT; side.subject++) {
        for (side.direction = 0; holds && side.direction <= POLICY_IMPORT; side.direction++) {
            struct probe probes[2] = { { .scope = &side, .loaded = before, .arena = arena },
                { .scope = &side, .loaded = after, .arena = arena } };
            holds = confines_side(
                probes, side.subject == scope->subject && side.direction == scope->direction);
        }
    }
    return holds;
}
