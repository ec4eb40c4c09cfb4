/* SPDX-License-Identifier: Apache-2.0 */
/* prove_rules.c - expresses what a rule tests as demands: once so that the rule matches, and once negated. */
#include "core/limits.h"
#include "policy/prove/prove_parts.h"

static enum prove_part
part_of(const struct policy_term *term)
{
    const struct policy_attribute_row *attribute = term->row->attribute;
    return policy_attribute_is_route(attribute) ? PROVE_PATH : (enum prove_part)attribute->id;
}

static void
add(struct prove_demands *demands, const struct prove_demand *demand)
{
    demands->items[demands->count] = *demand;
    demands->count++;
}

/* The texts all at once. An empty list of texts is no condition. */
static void
add_texts(struct prove_demands *demands, enum prove_part part, enum prove_demand_kind kind,
    const struct text_list *texts)
{
    if (texts->count > 0) {
        add(demands, &(struct prove_demand){ .kind = kind, .part = part, .texts = *texts });
    }
}

/* A path of at most `max` federations, or with `is_negated` a longer one. */
static void
add_count(struct prove_demands *demands, uint32_t max, bool is_negated)
{
    struct prove_demand demand = { .kind = PROVE_COUNT,
        .part = PROVE_PATH,
        .count_min = is_negated ? max + 1 : 1,
        .count_max = is_negated ? PATH_COUNT_MAX : max };
    if (max < PATH_COUNT_MAX) {
        add(demands, &demand);
    }
}

/* Require that the term's attribute has one of its texts, or with `is_wanted` false none of them. */
static void
add_membership(struct prove_demands *demands, const struct policy_term *term, bool is_wanted)
{
    enum prove_demand_kind of_list = is_wanted ? PROVE_HAS_ANY : PROVE_HAS_NONE;
    enum prove_demand_kind of_text = is_wanted ? PROVE_IS_ONE : PROVE_IS_NONE;
    add_texts(
        demands, part_of(term), term->row->attribute->is_list ? of_list : of_text, &term->texts);
}

/* ---- Conditions as demands ---- */

/* One for each term, one for the period and one for transit. */
#define REQUIRED_MAX (POLICY_CONDITION_ROW_COUNT + 2u)

static void
add_term(struct prove_demands *demands, const struct policy_term *term)
{
    switch (term->row->comparison) {
    case POLICY_HAS_ALL:
        add_texts(demands, part_of(term), PROVE_HAS_ALL, &term->texts);
        break;
    case POLICY_HAS_ANY:
        add_membership(demands, term, true);
        break;
    case POLICY_HAS_NONE:
        add_membership(demands, term, false);
        break;
    case POLICY_IN_RANGE:
        add(demands, &(struct prove_demand){ .kind = PROVE_VERSIONS,
                         .part = PROVE_VERSION,
                         .versions = version_range_of(term->constraint) });
        break;
    case POLICY_MAX_HOPS:
        add_count(demands, term->max_hops, false);
        break;
    }
}

static void
add_conditions(struct prove_demands *demands, const struct policy_conditions *more)
{
    const struct policy_period period = { .from = more->valid_from, .until = more->valid_until };
    for (uint32_t i = 0; i < more->terms.count; i++) {
        add_term(demands, &more->terms.items[i]);
    }
    add(demands,
        &(struct prove_demand){ .kind = PROVE_PERIOD, .part = PROVE_TIME, .period = period });
}

/* An export of what another federation serves needs a rule that says so. */
static uint32_t
hops_without_transit(const struct policy_rule *rule, enum policy_direction direction)
{
    bool own_only = direction == POLICY_EXPORT && rule->action == POLICY_ACCEPT && !rule->transit;
    return own_only ? 1 : PATH_COUNT_MAX;
}

enum prove_fit
prove_fulfil(
    struct prover *prover, struct prove_case *proven, uint32_t view, const struct policy_rule *rule)
{
    struct prove_demand items[REQUIRED_MAX];
    struct prove_demands required = { .items = items };
    enum prove_fit fit = PROVE_MET;
    add_count(&required, hops_without_transit(rule, prover->steps[view].direction), false);
    if (rule->more != NULL) {
        add_conditions(&required, rule->more);
    }
    CHECK(required.count <= REQUIRED_MAX);
    for (uint32_t i = 0; i < required.count && fit == PROVE_MET; i++) {
        fit = prove_require(prover, proven, view, &items[i]);
    }
    return fit;
}

/* ---- Negated conditions ---- */

/* One of all is missing. */
static void
negate_all(struct prove_demands *negated, enum prove_part part, const struct text_list *texts)
{
    for (uint32_t i = 0; i < texts->count; i++) {
        struct text_list one = { .items = &texts->items[i], .count = 1 };
        add_texts(negated, part, PROVE_HAS_NONE, &one);
    }
}

static void
negate_patterns(
    struct prove_demands *negated, enum prove_part part, const struct policy_patterns *patterns)
{
    struct prove_demand demand = { .kind = PROVE_MATCHES_NOT, .part = part, .patterns = *patterns };
    if (patterns->count > 0) {
        add(negated, &demand);
    }
}

static void
negate_version(struct prove_demands *negated, const struct version_constraint *version)
{
    struct version_range range = version_range_of(version);
    struct version_range around[] = { version_range_below(&range), version_range_above(&range) };
    for (size_t i = 0; i < COUNT_OF(around); i++) {
        struct prove_demand demand = {
            .kind = PROVE_VERSIONS, .part = PROVE_VERSION, .versions = around[i]
        };
        if (version->count > 0 && !version_range_is_empty(&around[i])) {
            add(negated, &demand);
        }
    }
}

static void
negate_time(struct prove_demands *negated, const struct policy_conditions *more)
{
    struct policy_period around[] = {
        { .from = POLICY_VALID_FROM_EVER, .until = more->valid_from },
        { .from = more->valid_until, .until = POLICY_VALID_FOR_EVER },
    };
    for (size_t i = 0; i < COUNT_OF(around); i++) {
        struct prove_demand demand = {
            .kind = PROVE_PERIOD, .part = PROVE_TIME, .period = around[i]
        };
        if (around[i].from.ns < around[i].until.ns) {
            add(negated, &demand);
        }
    }
}

/* Add each way in which the term can fail. */
static void
negate_term(struct prove_demands *demands, const struct policy_term *term)
{
    switch (term->row->comparison) {
    case POLICY_HAS_ALL:
        negate_all(demands, part_of(term), &term->texts);
        break;
    case POLICY_HAS_ANY:
        add_membership(demands, term, false);
        break;
    case POLICY_HAS_NONE:
        add_membership(demands, term, true);
        break;
    case POLICY_IN_RANGE:
        negate_version(demands, term->constraint);
        break;
    case POLICY_MAX_HOPS:
        add_count(demands, term->max_hops, true);
        break;
    }
}

/* The order in which the search tries to make a rule fail. It decides which counterexample is shown. */
enum escape_rank {
    RANK_TEXTS = 0,
    RANK_VERSION,
    RANK_TIME,
    RANK_ROUTE,
    RANK_HOPS,
    RANK_COUNT,
};

static enum escape_rank
rank_of(const struct policy_term *term)
{
    switch (term->row->comparison) {
    case POLICY_HAS_ALL:
    case POLICY_HAS_ANY:
    case POLICY_HAS_NONE:
        break;
    case POLICY_IN_RANGE:
        return RANK_VERSION;
    case POLICY_MAX_HOPS:
        return RANK_HOPS;
    }
    return policy_attribute_is_route(term->row->attribute) ? RANK_ROUTE : RANK_TEXTS;
}

static void
negate_conditions(struct prove_demands *negated, const struct policy_conditions *more)
{
    for (enum escape_rank rank = 0; rank < RANK_COUNT; rank++) {
        if (rank == RANK_TIME) {
            negate_time(negated, more);
        }
        for (uint32_t i = 0; i < more->terms.count; i++) {
            if (rank_of(&more->terms.items[i]) == rank) {
                negate_term(negated, &more->terms.items[i]);
            }
        }
    }
}

/* Besides those of terms: two for the period, and one each for names, ids and transit. */
#define OTHER_ESCAPES 5u

static uint32_t
escape_count_max(const struct policy_rule *rule)
{
    const struct policy_terms *terms = policy_rule_terms(rule);
    uint32_t count = OTHER_ESCAPES;
    for (uint32_t i = 0; i < terms->count; i++) {
        /* Any text of a required list may be missing. Other terms fail in at most two ways. */
        const struct policy_term *term = &terms->items[i];
        count += term->row->comparison == POLICY_HAS_ALL ? term->texts.count : 2;
    }
    return count;
}

bool
prove_escapes_of(struct prover *prover, const struct policy_rule *rule,
    enum policy_direction direction, struct prove_demands *escapes)
{
    struct prove_demands negated = {
        .items = arena_take(&prover->arena, escape_count_max(rule) * sizeof(*negated.items)),
    };
    if (negated.items == NULL) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
        return false;
    }
    if (rule->more != NULL) {
        negate_conditions(&negated, rule->more);
    }
    add_count(&negated, hops_without_transit(rule, direction), true);
    negate_patterns(&negated, PROVE_ID, &rule->function_ids);
    negate_patterns(&negated, PROVE_NAME, &rule->functions);
    CHECK(negated.count <= escape_count_max(rule));
    *escapes = negated;
    return true;
}
