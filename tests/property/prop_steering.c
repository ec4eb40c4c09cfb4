/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_steering.c - the shares of calls through real engines, against a model that knows no routes, classes or offers.
 *
 * A call may go to each provider that every policy on its way allows. Among those, each bridge chooses by health, preference and
 * weight, the caller's bridge first. The callers are at the hub, at the shop behind it, and at the till behind both.
 * A seed has FUNCTIONS functions, each with its own rules. They are called, changed and called again, and then ap is cut off.
 */
#include <math.h>

#include "base/prng.h"
#include "bridge/calls/calls_view.h"
#include "tests/support/property.h"
#include "tests/support/provider_terms.h"

constexpr uint32_t FUNCTIONS = 10;
constexpr uint32_t WEIGHTED_CALLS = 120;
constexpr uint32_t OTHER_CALLS = 8;
constexpr double TOLERANCE = 0.05;

static const uint32_t servers[] = { 0, 1, 2, AT_AP, AT_AP + 1, AT_HUB };
static const enum border later_borders[] = { HUB_IMPORT, HUB_EXPORT, SHOP_IMPORT, SHOP_EXPORT,
    TILL_IMPORT };
static const enum site callers[] = { HUB, SHOP, TILL };

static struct function {
    struct span name;
    struct model_rule rules[ALL_BORDER_COUNT][MODEL_RULES];
    bool is_served[SERVER_COUNT];
    struct traits providers[SERVER_COUNT];
    bool has_two_ids;    /* ap has another one */
    enum border limited; /* whose first rule admits one call on each link; ALL_BORDER_COUNT: none */
} functions[FUNCTIONS];

/* A provider as one caller can reach it. Sets of ways are masks. */
struct way {
    uint32_t server;
    const struct model_rule *rules[ALL_BORDER_COUNT]; /* NULL: it does not cross that border */
    uint32_t calls;
};

static struct trial {
    const struct function *function;
    enum site caller;
    struct way ways[COUNT_OF(servers)];
    uint32_t way_count;
    uint32_t calls;
    uint32_t failures;
} trial;

static struct prng prng;
static bool is_ap_cut;
static bool has_failed;
static struct {
    uint64_t functions, calls, shares;
    double worst;
} totals;

#define EACH_WAY(set_, way_)                                                                       \
    for (const struct way *way_ = trial.ways; (way_) < &trial.ways[trial.way_count]; (way_)++)     \
        if ((bit_of(way_) & (set_)) != 0)

static uint32_t
bit_of(const struct way *way)
{
    return 1u << (way - trial.ways);
}

static uint8_t
draw(uint32_t count)
{
    return (uint8_t)prng_below(&prng, count);
}

static void
describe_way(const struct way *way)
{
    const uint8_t *of = trial.function->providers[way->server].of;
    printf("  server %2u, version %u, red %u, blue %u: %3u of %u calls; rule/preference/weight",
        way->server, of[VERSION] + 1u, of[RED], of[BLUE], way->calls, trial.calls);
    for (size_t i = 0; i < COUNT_OF(later_borders); i++) {
        const struct model_rule *rule = way->rules[later_borders[i]];
        if (rule != NULL) {
            printf(" %td/%u/%d", rule - trial.function->rules[later_borders[i]], rule->preference,
                rule->has_weight ? (int)rule->weight : -1);
        }
    }
    printf("\n");
}

static void
expect(bool holds, const char *error)
{
    if (!holds && !has_failed) {
        printf("%.*s, called at %s: %s\n", SPAN_ARGS(trial.function->name),
            plans[trial.caller].federation, error);
        EACH_WAY (UINT32_MAX, way) {
            describe_way(way);
        }
    }
    has_failed |= !holds;
}

/* Drawing. */

static void
draw_rules(struct function *function, enum border border)
{
    static const enum trait tested[] = { RED, RED, BLUE, VERSION, ORIGIN, ORIGIN };
    static const uint32_t weights[] = { 0, 25, 100, 300 };
    const bool is_open = draw(border == HUB_IMPORT ? 8 : 2) == 0;
    const bool has_weights = is_import(border) && !is_open && draw(2) == 0;
    for (uint32_t i = 0; i < MODEL_RULES; i++) {
        const bool is_last = is_open || i + 1 == MODEL_RULES;
        struct model_rule *rule = &function->rules[border][i];
        *rule = (struct model_rule){
            .tested = is_last ? TRAIT_COUNT : tested[draw(COUNT_OF(tested))],
            .wanted = draw(2),
            .changed = !is_import(border) && !is_last && draw(6) == 0 ? RED : TRAIT_COUNT,
            .accepts = is_last || draw(5) > 0,
            .has_weight = has_weights && (!is_last || draw(2) == 0),
            .preference = is_open || draw(4) > 0 ? 100 : 50u + 150u * draw(2),
        };
        rule->weight = rule->has_weight ? weights[draw(COUNT_OF(weights))] : 100;
        rule->changed = rule->accepts ? rule->changed : TRAIT_COUNT;
    }
}

static struct policy_rule_source
write_rule(const struct function *function, enum border border, uint32_t index)
{
    const struct model_rule *rule = &function->rules[border][index];
    struct policy_rule_source source = {
        .functions = { &function->name, 1 },
        .action = rule->accepts ? POLICY_ACCEPT : POLICY_REJECT,
        .transit = border == HUB_EXPORT || border == SHOP_EXPORT,
        .remove_tags = { &tags[RED], rule->changed == RED },
        /* Writing the key lets functions with different ids stand in for each other. */
        .has_preference = is_import(border) && (rule->preference != 100 || function->has_two_ids),
        .preference = rule->preference,
        .has_weight = rule->has_weight,
        .weight = rule->weight,
    };
    if (border == function->limited && index == 0 && rule->accepts) {
        source.limits =
            (struct policy_call_limits){ .rate = 1, .rate_per_ns = 3600 * SEC_NS, .burst = 1 };
    }
    add_condition(&source, rule->tested, rule->wanted);
    return source;
}

static void
load_policy(enum border border)
{
    struct policy_rule_source rules[FUNCTIONS * MODEL_RULES];
    for (uint32_t i = 0; i < COUNT_OF(rules); i++) {
        rules[i] = write_rule(&functions[i / MODEL_RULES], border, i % MODEL_RULES);
        rules[i].id = numbered("r", i);
    }
    const enum policy_direction direction = is_import(border) ? POLICY_IMPORT : POLICY_EXPORT;
    struct policy_source source = { .name = SPAN("drawn") };
    source.rules[direction] = rules;
    source.rule_count[direction] = COUNT_OF(rules);
    struct policy *policy = rib_rig_policy_with(&rig.wire.mem, &source);
    world_set_policy(border, policy);
    policy_unref(policy);
}

static void
provide(const struct function *function, uint32_t server, bool begins)
{
    struct provider provider = write_provider(function->name, function->providers[server]);
    provider.facts.id = function->has_two_ids && site_of(server) == AP
                            ? text_of(numbered("other", (uint32_t)(function - functions)))
                            : NULL;
    if (function->is_served[server]) {
        world_provide(server, provider, begins);
    }
}

static void
redeploy(struct function *function, uint32_t server)
{
    provide(function, server, false);
    struct traits *traits = &function->providers[server];
    traits->of[RED] = draw(2);
    traits->of[BLUE] = draw(3) == 0;
    traits->of[VERSION] = draw(4) == 0;
    traits->of[ORIGIN] = (uint8_t)(EU - site_of(server));
    function->is_served[server] =
        server == AT_HUB ? draw(6) == 0 && !function->has_two_ids : draw(4) > 0;
    provide(function, server, true);
}

/* The model. */

static uint8_t
version_of(const struct way *way)
{
    return trial.function->providers[way->server].of[VERSION];
}

/* Step 0 is the hub's import, 1 the shop's and 2 the till's. NULL: the hub's own provider at step 0. */
static const struct model_rule *
rule_at(const struct way *way, uint32_t step)
{
    return way->rules[later_borders[(size_t)2 * step]];
}

static uint32_t
preference_at(const struct way *way, uint32_t step)
{
    return rule_at(way, step) == NULL ? 100 : rule_at(way, step)->preference;
}

static uint32_t
weight_at(const struct way *way, uint32_t step)
{
    return rule_at(way, step) == NULL ? 100 : rule_at(way, step)->weight;
}

static bool
has_same_link(const struct way *a, const struct way *b, uint32_t step)
{
    return step > 0 || site_of(a->server) == site_of(b->server);
}

static void
find_ways(uint32_t last_step)
{
    const struct function *function = trial.function;
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        const uint32_t first = servers[i] == AT_HUB;
        const struct model_rule *policies[MODEL_PATH_MAX];
        const uint32_t count = 2 * last_step + 1 - first;
        for (uint32_t k = 0; k < count; k++) {
            policies[k] = function->rules[later_borders[first + k]];
        }
        const struct journey journey =
            model_follow(function->providers[servers[i]], policies, count);
        if (function->is_served[servers[i]] && journey.is_allowed) {
            struct way *way = &trial.ways[trial.way_count++];
            way->server = servers[i];
            for (uint32_t k = 0; k < count; k++) {
                way->rules[later_borders[first + k]] = journey.rules[k];
            }
        }
    }
}

static uint32_t
calls_of(uint32_t set)
{
    uint32_t calls = 0;
    EACH_WAY (set, way) {
        calls += way->calls;
    }
    return calls;
}

static bool
has_weight(uint32_t set, uint32_t step)
{
    bool is_found = false;
    EACH_WAY (set, way) {
        is_found |= rule_at(way, step) != NULL && rule_at(way, step)->has_weight;
    }
    return is_found;
}

/* The ways that the bridge at this step may choose among. */
static uint32_t
keep_preferred(uint32_t set, uint32_t step)
{
    uint32_t best = set;
    EACH_WAY (set, way) {
        EACH_WAY (set, own) {
            bool hides = step == 0 && own->server == AT_HUB && own != way &&
                         version_of(own) == version_of(way);
            best &= hides ? ~bit_of(way) : UINT32_MAX;
        }
    }
    set = best;
    EACH_WAY (set, way) {
        EACH_WAY (set, other) {
            best &=
                preference_at(other, step) > preference_at(way, step) ? ~bit_of(way) : UINT32_MAX;
        }
    }
    return best;
}

static uint32_t
keep_weighty(uint32_t best, uint32_t step)
{
    uint32_t weighty = 0;
    EACH_WAY (best, way) {
        weighty |= weight_at(way, step) > 0 ? bit_of(way) : 0;
    }
    return weighty != 0 ? weighty : best;
}

static uint32_t
group_of(uint32_t set, const struct way *first, uint32_t step, bool by_weight)
{
    uint32_t group = 0;
    EACH_WAY (set, way) {
        bool is_like = has_same_link(way, first, step) &&
                       (!by_weight || (rule_at(way, step) == rule_at(first, step) &&
                                          version_of(way) == version_of(first)));
        group |= is_like ? bit_of(way) : 0;
    }
    return group;
}

/* Check the choice of one bridge among these ways, and those of the bridges behind it. */
static void
check_step(uint32_t set, uint32_t step)
{
    const uint32_t preferred = keep_preferred(set, step);
    const uint32_t best = keep_weighty(preferred, step);
    const bool is_weighted = has_weight(preferred, step);
    expect(calls_of(set & ~best) == 0, "a call has missed a preference, or taken a weight of 0");
    uint32_t groups[COUNT_OF(servers)];
    double weights[COUNT_OF(servers)];
    uint32_t count = 0;
    double total = 0;
    for (uint32_t rest = best; rest != 0; count++) {
        const struct way *first = &trial.ways[__builtin_ctz(rest)];
        groups[count] = group_of(rest, first, step, is_weighted);
        weights[count] = weight_at(first, step) > 0 ? weight_at(first, step) : 1;
        total += weights[count];
        rest &= ~groups[count];
    }
    for (uint32_t i = 0; i < count; i++) {
        if (is_weighted && count > 1) {
            const double error =
                fabs(calls_of(groups[i]) - calls_of(best) * weights[i] / total) / trial.calls;
            totals.shares++;
            totals.worst = error > totals.worst ? error : totals.worst;
            expect(error <= TOLERANCE, "a share is not that of its weight");
        }
        if (step > 0) {
            check_step(groups[i], step - 1);
        }
    }
}

/* Without any keys, the newest version gets the calls. */
static void
check_versions(uint32_t set, uint32_t last_step)
{
    uint32_t newest = 0;
    bool has_keys = false;
    EACH_WAY (set, way) {
        newest |= version_of(way) > 0 ? bit_of(way) : 0;
        for (uint32_t step = 0; step <= last_step; step++) {
            has_keys |= preference_at(way, step) != 100 || has_weight(set, step);
        }
    }
    expect(has_keys || newest == 0 || calls_of(set & ~newest) == 0,
        "a call has missed the newest version");
}

/* A call that the limit refuses takes another way of the same link and version, if each bridge before leaves it that choice. */
static void
check_limit(uint32_t set, uint32_t last_step)
{
    const enum border border = trial.function->limited;
    const struct model_rule *limited = &trial.function->rules[border][0];
    const uint32_t step = border == HUB_IMPORT ? 0 : 1;
    bool may_fail = set == 0;
    EACH_WAY (set, way) {
        if (way->rules[border] != limited) {
            continue;
        }
        uint32_t under_limit = 0;
        bool has_stand_in = false;
        EACH_WAY (group_of(set, way, step, false), other) {
            bool may_stand_in =
                other->rules[border] != limited && version_of(other) == version_of(way) &&
                (step == last_step || site_of(other->server) == site_of(way->server));
            for (uint32_t k = 0; k <= last_step; k++) {
                may_stand_in &= k <= step ? weight_at(other, k) > 0
                                          : rule_at(other, k) == rule_at(way, k) &&
                                                other->rules[later_borders[2 * k - 1]] ==
                                                    way->rules[later_borders[2 * k - 1]];
            }
            has_stand_in |= may_stand_in;
            under_limit += other->rules[border] == limited ? other->calls : 0;
        }
        expect(under_limit <= 1, "a limit was exceeded");
        may_fail |= !has_stand_in;
    }
    expect(may_fail || trial.failures == 0,
        "a limit has refused a call that another class could serve");
}

/* What `explain` says of each origin and version is what the calls have done, where weights decide. */
static void
check_explained(uint32_t set)
{
    const struct bridge *bridge = bridge_at(trial.caller);
    const struct catalog_query query = { .function = trial.function->name };
    double explained[2] = {};
    bool is_weighted = false;
    for (const struct rib_offer *offer = NULL;
         (offer = rib_next_fitting_offer(bridge->rib, &query, true, offer)) != NULL;) {
        LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
            struct bridge_call_share share;
            bridge_call_share(bridge, import, &share);
            is_weighted |= share.is_weighted;
            explained[span_equal(rib_offer_identity(offer).version_text, versions[1])] +=
                share.part;
        }
    }
    uint32_t newest = 0;
    EACH_WAY (set, way) {
        newest += version_of(way) > 0 ? way->calls : 0;
    }
    expect(!is_weighted || fabs(explained[1] - (double)newest / trial.calls) <= TOLERANCE,
        "a version's share is not the explained one");
}

static void
call_function(uint32_t last_step)
{
    trial.calls = OTHER_CALLS;
    for (uint32_t step = 0; step <= last_step; step++) {
        trial.calls =
            has_weight(UINT32_MAX, step) && trial.way_count > 1 ? WEIGHTED_CALLS : trial.calls;
    }
    for (uint32_t i = 0; i < trial.calls; i++) {
        const uint32_t server = world_call(text_of(trial.function->name));
        uint32_t way = 0;
        while (way < trial.way_count && trial.ways[way].server != server) {
            way++;
        }
        expect(
            way < trial.way_count || server == FAILED, "a call has reached a forbidden provider");
        (void)(way < trial.way_count ? trial.ways[way].calls++ : trial.failures++);
    }
    totals.calls += trial.calls;
}

static void
check_function(const struct function *function, uint32_t last_step)
{
    trial = (struct trial){ .function = function, .caller = callers[last_step] };
    find_ways(last_step);
    uint32_t healthy = 0;
    EACH_WAY (UINT32_MAX, way) {
        healthy |= is_ap_cut && site_of(way->server) == AP ? 0 : bit_of(way);
    }
    /* The hub's own provider is called without its bridge. A call without a healthy way would wait. */
    if ((last_step == 0 && function->is_served[AT_HUB]) || (is_ap_cut && healthy == 0)) {
        return;
    }
    /* A limit that is spent can leave only ap, for which the call would wait too. */
    if (is_ap_cut && function->limited != ALL_BORDER_COUNT) {
        return;
    }
    world_call_from(trial.caller);
    call_function(last_step);
    expect(calls_of(~healthy) == 0, "a call has taken a broken way");
    if (function->limited != ALL_BORDER_COUNT) {
        check_limit(healthy, last_step);
        return;
    }
    expect(trial.failures == (healthy == 0 ? trial.calls : 0), "a call has failed");
    if (healthy != 0) {
        check_step(healthy, last_step);
        check_versions(healthy, last_step);
    }
    if (last_step > 0) {
        check_explained(healthy);
    }
}

static void
check_functions(void)
{
    world_pass(500);
    for (uint32_t i = 0; i < FUNCTIONS * COUNT_OF(callers); i++) {
        check_function(&functions[i / COUNT_OF(callers)], i % COUNT_OF(callers));
    }
}

static void
draw_function(struct function *function, uint32_t number)
{
    *function = (struct function){ .name = numbered("f", number), .has_two_ids = draw(5) == 0 };
    function->limited = draw(6) > 0 ? ALL_BORDER_COUNT : draw(2) == 0 ? HUB_IMPORT : SHOP_IMPORT;
    function->rules[EU_EXPORT][0] = function->rules[EU_EXPORT][1] = function->rules[EU_EXPORT][2] =
        (struct model_rule){ .tested = TRAIT_COUNT, .changed = TRAIT_COUNT, .accepts = true };
    memcpy(function->rules[AP_EXPORT], function->rules[EU_EXPORT], sizeof(function->rules[0]));
    for (size_t i = 0; i < COUNT_OF(later_borders); i++) {
        draw_rules(function, later_borders[i]);
    }
}

static bool
each_bridge_steers_the_calls_that_pass_it(uint64_t seed)
{
    prng.state = seed;
    has_failed = is_ap_cut = false;
    rig_open(&rig);
    world_open_sites(SITE_COUNT);
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        draw_function(&functions[i], i);
    }
    load_policy(EU_EXPORT);
    load_policy(AP_EXPORT);
    for (size_t i = 0; i < COUNT_OF(later_borders); i++) {
        load_policy(later_borders[i]);
    }
    for (uint32_t i = 0; i < FUNCTIONS * COUNT_OF(servers); i++) {
        redeploy(&functions[i % FUNCTIONS], servers[(seed + i / FUNCTIONS) % COUNT_OF(servers)]);
    }
    check_functions();
    const enum border changed = later_borders[draw(COUNT_OF(later_borders))];
    for (uint32_t i = 0; i < FUNCTIONS; i++) {
        draw_rules(&functions[i], changed);
        redeploy(&functions[i], servers[draw(COUNT_OF(servers))]);
    }
    load_policy(changed);
    if (draw(2) == 0) {
        is_ap_cut = true;
        world_cut_ap();
        world_pass(3000);
    }
    check_functions();
    totals.functions += FUNCTIONS;
    return rig_close(&rig) && !has_failed;
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "each_bridge_steers_the_calls_that_pass_it", each_bridge_steers_the_calls_that_pass_it },
    };
    int status = property_main(argc, argv, properties, COUNT_OF(properties), 20);
    if (argc > 2) {
        fprintf(stderr,
            "%" PRIu64 " functions, %" PRIu64 " calls, %" PRIu64
            " shares, the worst %.1f points off\n",
            totals.functions, totals.calls, totals.shares, 100 * totals.worst);
    }
    return status;
}
