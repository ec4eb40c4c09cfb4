/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_providers.c - calls through real engines against provider_model.h, while policies are
 * reloaded and servers are replaced. A seed has 20 functions, each with its own rules.
 *
 * A call reaches only an allowed provider, succeeds if there is one, takes the highest preference,
 * and is charged to that provider's rules. The explainer, the shares and the prover must agree with the model.
 */
#include "base/prng.h"
#include "bridge/calls/calls_view.h"
#include "policy/policy_explain.h"
#include "policy/prove/policy_prove.h"
#include "tests/support/property.h"
#include "tests/support/provider_terms.h"

#define FUNCTIONS 20u
#define ROUNDS    4u
#define CALLS     4u

static const uint32_t servers[] = { 0, 1, 2, 3, AT_AP, AT_AP + 1, AT_HUB };

static const struct path {
    enum site origin;
    uint32_t length;
    enum border borders[MODEL_PATH_MAX];
} paths[] = {
    { EU, 4, { EU_EXPORT, HUB_IMPORT, HUB_EXPORT, SHOP_IMPORT } },
    { AP, 4, { AP_EXPORT, HUB_IMPORT, HUB_EXPORT, SHOP_IMPORT } },
    { AP, 2, { AP_TO_SHOP, SHOP_IMPORT } },
    { HUB, 2, { HUB_EXPORT, SHOP_IMPORT } },
};

struct way {
    uint32_t server;
    const struct path *path;
    struct journey journey;
};

static struct function {
    struct span names[2]; /* its own, and that of a rule which renames */
    struct model_rule rules[BORDER_COUNT][MODEL_RULES];
    bool is_served[SERVER_COUNT];
    struct traits providers[SERVER_COUNT];
    struct way ways[2 * SERVER_COUNT];
    struct way *ways_end;
} functions[FUNCTIONS];

static struct policy_rule_source sources[BORDER_COUNT][FUNCTIONS * MODEL_RULES];
static struct policy *policies[BORDER_COUNT];
static struct prng prng;
static struct arena scratch;
static uint32_t server_count;
static bool has_failed;
static struct {
    uint64_t functions, calls, served;
} totals;

static uint8_t
draw(uint32_t count)
{
    return (uint8_t)prng_below(&prng, count);
}

static void
expect(bool holds, const struct function *function, const char *error)
{
    if (!holds && !has_failed) {
        printf(
            "%.*s: %s %.*s\n", SPAN_ARGS(function->names[0]), error, SPAN_ARGS(world.answer.error));
    }
    has_failed |= !holds;
}

/* From the model's terms to the product's. */

static enum policy_direction
direction_of(enum border border)
{
    return is_import(border) ? POLICY_IMPORT : POLICY_EXPORT;
}

static struct policy_rule_source
write_rule(const struct function *function, enum border border, const struct model_rule *rule)
{
    struct policy_rule_source source = {
        .functions = { function->names, 1 },
        .action = rule->accepts ? POLICY_ACCEPT : POLICY_REJECT,
        .transit = border == HUB_EXPORT,
        .set_function = rule->renames ? function->names[1] : SPAN_NONE,
        .set_scope = rule->changed == SCOPE ? scopes[rule->value] : SPAN_NONE,
        .add_resources = { &gpu, rule->changed == GPU },
        .has_preference = direction_of(border) == POLICY_IMPORT,
        .preference = rule->preference,
        .limits.in_flight = rule->has_limit,
    };
    add_condition(&source, rule->tested, rule->wanted);
    if (rule->changed <= BLUE) {
        append(rule->value ? &source.add_tags : &source.remove_tags, tags[rule->changed]);
    }
    return source;
}

static struct policy_source
source_of(enum border border)
{
    struct policy_source source = { .name = SPAN("drawn") };
    source.rules[direction_of(border)] = sources[border];
    source.rule_count[direction_of(border)] = FUNCTIONS * MODEL_RULES;
    return source;
}

/* Drawing. */

/* `first` is the lowest trait that the rule may test. */
static struct model_rule
draw_rule(enum border border, enum trait first, bool is_last)
{
    struct model_rule rule = { .tested = TRAIT_COUNT, .changed = TRAIT_COUNT };
    if (!is_last && first < TRAIT_COUNT) {
        rule.tested = (enum trait)(first + draw(TRAIT_COUNT - first));
    }
    rule.wanted = draw(2);
    rule.accepts = draw(rule.tested == TRAIT_COUNT ? 16 : 4) > 0;
    if (rule.accepts && draw(4) == 0) {
        rule.changed = draw(5) == 0 ? GPU : (enum trait)draw(SCOPE + 1);
        rule.value = rule.changed == GPU ? 1 : draw(2);
    }
    rule.renames = rule.accepts && border == SHOP_IMPORT && draw(6) == 0;
    rule.has_limit = rule.accepts && draw(2) == 0;
    rule.preference = draw(2) == 0 ? 100 : 50u + 150u * draw(2);
    return rule;
}

/* Some policies test no class, and some test nothing but names. */
static void
reload(enum border border)
{
    static const enum trait firsts[] = { RED, RED, RED, RED, VERSION, TRAIT_COUNT };
    enum trait first = firsts[draw(COUNT_OF(firsts))];
    for (uint32_t i = 0; i < FUNCTIONS * MODEL_RULES; i++) {
        struct function *function = &functions[i / MODEL_RULES];
        struct model_rule *rule = &function->rules[border][i % MODEL_RULES];
        if (policies[border] == NULL || rule->tested < first || draw(2) == 0) {
            *rule = draw_rule(border, first, (i + 1) % MODEL_RULES == 0);
            rule->accepts &= border != AP_TO_SHOP || i < FUNCTIONS;
        }
        sources[border][i] = write_rule(function, border, rule);
        sources[border][i].id = numbered("r", i);
    }
    const struct policy_source source = source_of(border);
    policy_unref(policies[border]);
    policies[border] = rib_rig_policy_with(&rig.wire.mem, &source);
    world_set_policy(border, policies[border]);
}

static void
redeploy(struct function *function, uint32_t server)
{
    struct traits *traits = &function->providers[server];
    if (function->is_served[server]) {
        world_provide(server, write_provider(function->names[0], *traits), false);
    }
    for (uint32_t trait = 0; trait < ORIGIN; trait++) {
        traits->of[trait] = draw(trait < VERSION ? 2 : 5) == 0;
    }
    traits->of[ORIGIN] = (uint8_t)(EU - site_of(server));
    function->is_served[server] = server == AT_HUB ? draw(8) == 0 : draw(5) > 0;
    if (function->is_served[server]) {
        world_provide(server, write_provider(function->names[0], *traits), true);
    }
}

/* Checks. */

static void
find_ways(struct function *function)
{
    function->ways_end = function->ways;
    for (const struct path *path = paths; path < &paths[COUNT_OF(paths)]; path++) {
        const struct model_rule *rules[MODEL_PATH_MAX];
        for (uint32_t i = 0; i < path->length; i++) {
            rules[i] = function->rules[path->borders[i]];
        }
        for (uint32_t server = 0; server < SERVER_COUNT; server++) {
            if (function->is_served[server] && site_of(server) == path->origin) {
                *function->ways_end++ = (struct way){ server, path,
                    model_follow(function->providers[server], rules, path->length) };
            }
        }
    }
}

/* The shop's preference for the provider under this name; 0: it is not allowed. */
static uint32_t
preference_of(const struct way *way, bool is_renamed)
{
    const struct model_rule *last = way->journey.rules[way->journey.length - 1];
    return way->journey.is_allowed && last->renames == is_renamed ? last->preference : 0;
}

/* The accepted imports of a name, one after the other. */
static const struct rib_import *
import_at(enum site site, struct span name, uint32_t index)
{
    const struct catalog_query query = { .function = name };
    const struct rib_offer *offer = NULL;
    while ((offer = rib_next_fitting_offer(bridge_at(site)->rib, &query, true, offer)) != NULL) {
        LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
            if (index-- == 0) {
                return import;
            }
        }
    }
    return NULL;
}

/* Replace each of `counts` by what its rule has admitted beyond it. */
static void
count_charges(const struct function *function, uint64_t counts[BORDER_COUNT][MODEL_RULES])
{
    size_t first = (size_t)(function - functions) * MODEL_RULES;
    for (enum border border = 0; border < BORDER_COUNT; border++) {
        for (uint32_t i = 0; i < MODEL_RULES; i++) {
            counts[border][i] =
                world_charged(border, sources[border][first + i].id) - counts[border][i];
        }
    }
}

static bool
is_charged(const struct function *function, const struct way *way,
    uint64_t counts[BORDER_COUNT][MODEL_RULES])
{
    uint64_t wanted[BORDER_COUNT][MODEL_RULES] = { { 0 } };
    for (uint32_t i = 0; i < way->path->length; i++) {
        const struct model_rule *rule = way->journey.rules[i];
        enum border border = way->path->borders[i];
        wanted[border][rule - function->rules[border]] = rule->has_limit;
    }
    return memcmp(wanted, counts, sizeof(wanted)) == 0;
}

/* Among providers of eu that the later policies treat alike, the hub's preference decides. */
static void
check_hub_preference(const struct function *function, const struct journey *taken)
{
    for (const struct way *way = function->ways; way < function->ways_end; way++) {
        const struct journey *other = &way->journey;
        bool is_rival = other->is_allowed && other->rules[2] == taken->rules[2] &&
                        other->rules[3] == taken->rules[3] &&
                        other->seen[2].of[VERSION] == taken->seen[2].of[VERSION] &&
                        other->seen[2].of[GPU] == taken->seen[2].of[GPU];
        expect(!is_rival || other->rules[1]->preference <= taken->rules[1]->preference, function,
            "a call has missed the hub's preference");
    }
}

/* The imports with a share have the preference that the call has got, and add up to all calls. */
static void
check_shares(const struct function *function, bool is_renamed, uint32_t preference)
{
    const struct rib_import *import;
    double sum = 0;
    for (uint32_t i = 0; (import = import_at(SHOP, function->names[is_renamed], i)) != NULL; i++) {
        struct bridge_call_share share;
        bridge_call_share(bridge_at(SHOP), import, &share);
        sum += share.lost_by == NULL && rib_import_out(import).preference <= preference ? share.part
                                                                                        : 0;
    }
    expect((sum > 0.999 && sum < 1.001) == (preference > 0), function, "the shares are wrong");
}

/* While announcements are delayed, a call may fail, but must still reach no forbidden provider. */
static bool
check_call(const struct function *function, bool is_renamed, bool is_settled)
{
    uint64_t charges[BORDER_COUNT][MODEL_RULES] = { { 0 } };
    uint32_t runs = world.runs;
    count_charges(function, charges);
    uint32_t server = world_call(text_of(function->names[is_renamed]));
    count_charges(function, charges);
    bool is_allowed = server == FAILED;
    uint32_t reached = 0;
    for (const struct way *way = function->ways; way < function->ways_end; way++) {
        uint32_t preference = way->server == server ? preference_of(way, is_renamed) : 0;
        is_allowed |= preference > 0;
        if (preference > 0 && is_settled && servers[server_count - 1] < AT_AP) {
            check_hub_preference(function, &way->journey);
        }
        reached = preference > reached && is_charged(function, way, charges) ? preference : reached;
    }
    totals.calls++;
    totals.served += server != FAILED;
    expect(is_allowed, function, "a call has reached a forbidden provider");
    expect(world.runs == runs + (server != FAILED), function, "a call has run in vain");
    if (is_settled) {
        expect(server == FAILED || reached > 0, function, "a call was charged to other rules");
        for (const struct way *way = function->ways; way < function->ways_end; way++) {
            expect(preference_of(way, is_renamed) <= reached, function,
                server == FAILED ? "a call has failed" : "a call has missed a higher preference");
        }
        check_shares(function, is_renamed, reached);
    }
    return server != FAILED;
}

/* The explainer and the prover, on the provider as the policy at this step sees it. */
static void
check_tools(const struct function *function, const struct way *way, uint32_t step)
{
    const enum border border = way->path->borders[step];
    const struct traits traits = way->journey.seen[step];
    const struct model_rule *rule = way->journey.rules[step];
    const struct provider provider = write_provider(function->names[0], traits);
    const struct advertisement one = {
        .identity = rib_rig_identity(provider.facts.name, NULL, provider.facts.version),
        .tags = provider.facts.tags,
        .resources = provider.facts.resources,
        .scope = scopes[traits.of[SCOPE]],
        .spec_digest = digests[traits.of[SIGNATURE]],
        .origin = origins[traits.of[ORIGIN]],
    };
    const struct policy_source source = source_of(border);
    struct policy_explanation explanation;
    arena_reset(&scratch);
    CHECK(policy_explain(&source, direction_of(border), &one, AT, &scratch, &explanation));
    expect(&function->rules[border][explanation.rule % MODEL_RULES] == rule, function,
        "the explainer names another rule");
    struct policy_assert never = { .direction = direction_of(border),
        .query.match.functions = { function->names, 1 } };
    for (enum trait trait = 0; trait < TRAIT_COUNT; trait++) {
        add_condition(&never.query.match, trait, traits.of[trait]);
    }
    struct policy_proof proof;
    policy_prove(
        policies[border], &never, &(struct policy_border){ .since = AT }, &scratch, &proof);
    expect(proof.result == (rule->accepts ? PROVE_BROKEN : PROVE_HOLDS), function,
        "the prover disagrees");
}

static void
check_function(struct function *function, bool is_settled)
{
    find_ways(function);
    for (uint32_t name = 0; name < 2; name++) {
        for (uint32_t i = 1; check_call(function, name, is_settled) && is_settled && i < CALLS;
             i++) {
        }
    }
    if (is_settled && function->ways_end > function->ways) {
        const struct way *way =
            &function->ways[draw((uint32_t)(function->ways_end - function->ways))];
        check_tools(function, way, draw(way->journey.length));
    }
}

/* A reload, and the next step of a rolling deployment. */
static void
run_round(uint32_t round)
{
    reload((enum border)draw(BORDER_COUNT));
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        if (round > 0 && draw(3) > 0) {
            redeploy(&functions[i], servers[(round + i) % server_count]);
        }
        check_function(&functions[i], false);
    }
    world_pass(500);
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        check_function(&functions[i], true);
    }
}

static bool
run_world(uint64_t seed, uint32_t count)
{
    prng.state = seed * SERVER_COUNT + count;
    rig_open(&rig);
    arena_init(&scratch, &rig.wire.mem);
    server_count = count;
    has_failed = false;
    rig.advertisement_interval_ns = draw(2) * (200 * MS_NS);
    world_open(draw(2));
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        functions[i] = (struct function){ .names = { numbered("f", i), numbered("renamed", i) } };
    }
    for (enum border border = 0; border < BORDER_COUNT; border++) {
        reload(border);
    }
    for (uint32_t i = 0; i < FUNCTIONS * count; i++) {
        redeploy(&functions[i % FUNCTIONS], servers[(seed + i / FUNCTIONS) % count]);
    }
    for (uint32_t round = 0; round < ROUNDS; round++) {
        run_round(round);
    }
    for (enum border border = 0; border < BORDER_COUNT; border++) {
        policy_unref(policies[border]);
        policies[border] = NULL;
    }
    totals.functions += FUNCTIONS;
    arena_destroy(&scratch);
    return rig_close(&rig) && !has_failed;
}

static bool
calls_of_one_origin_follow_the_model(uint64_t seed)
{
    return run_world(seed, 4);
}

static bool
calls_of_several_origins_follow_the_model(uint64_t seed)
{
    return run_world(seed, COUNT_OF(servers));
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "calls_of_one_origin_follow_the_model", calls_of_one_origin_follow_the_model },
        { "calls_of_several_origins_follow_the_model", calls_of_several_origins_follow_the_model },
    };
    int status = property_main(argc, argv, properties, COUNT_OF(properties), 20);
    if (argc > 2) {
        fprintf(stderr, "%" PRIu64 " functions, %" PRIu64 " calls, %" PRIu64 " served\n",
            totals.functions, totals.calls, totals.served);
    }
    return status;
}
