/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_rules.c - each condition of policy_evaluate.c once as it is, and once turned around.
 */

#include "core/limits.h"
#include "policy/prove/prove_parts.h"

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

/* A path of at most `max` federations, or with `is_turned` a longer one. */
static void
add_count(struct prove_demands *demands, uint32_t max, bool is_turned)
{
    struct prove_demand demand = { .kind = PROVE_COUNT,
        .part = PROVE_PATH,
        .count_min = is_turned ? max + 1 : 1,
        .count_max = is_turned ? PATH_COUNT_MAX : max };
    if (max < PATH_COUNT_MAX) {
        add(demands, &demand);
    }
}

/* ---- Conditions as demands ---- */

/* Those of wish_more(), and the one of transit. */
#define WISHES_MAX 15u

static void
wish_set(struct prove_demands *demands, enum prove_part part, const struct policy_set_match *match)
{
    add_texts(demands, part, PROVE_HAS_ALL, &match->all);
    add_texts(demands, part, PROVE_HAS_ANY, &match->any);
    add_texts(demands, part, PROVE_HAS_NONE, &match->none);
}

static void
wish_more(struct prove_demands *demands, const struct policy_conditions *more)
{
    const struct policy_period period = { .from = more->valid_from, .until = more->valid_until };
    wish_set(demands, PROVE_TAGS, &more->tags);
    wish_set(demands, PROVE_RESOURCES, &more->resources);
    if (more->version.count > 0) {
        add(demands, &(struct prove_demand){ .kind = PROVE_VERSIONS,
                         .part = PROVE_VERSION,
                         .versions = version_range_of(&more->version) });
    }
    add_texts(demands, PROVE_SCOPE, PROVE_IS_ONE, &more->scopes);
    add_texts(demands, PROVE_SPEC, PROVE_IS_ONE, &more->spec_digests);
    add(demands,
        &(struct prove_demand){ .kind = PROVE_PERIOD, .part = PROVE_TIME, .period = period });
    add_texts(demands, PROVE_PATH, PROVE_IS_ONE, &more->origins);
    add_texts(demands, PROVE_PATH, PROVE_HAS_ALL, &more->path_includes);
    add_texts(demands, PROVE_PATH, PROVE_HAS_NONE, &more->path_excludes);
    add_count(demands, more->hops_max, false);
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
    struct prove_demand items[WISHES_MAX];
    struct prove_demands wishes = { .items = items };
    enum prove_fit fit = PROVE_MET;
    add_count(&wishes, hops_without_transit(rule, prover->steps[view].direction), false);
    if (rule->more != NULL) {
        wish_more(&wishes, rule->more);
    }
    CHECK(wishes.count <= WISHES_MAX);
    for (uint32_t i = 0; i < wishes.count && fit == PROVE_MET; i++) {
        fit = prove_require(prover, proven, view, &items[i]);
    }
    return fit;
}

/* ---- Conditions turned around ---- */

/* One of all is missing. */
static void
turn_all(struct prove_demands *turning, enum prove_part part, const struct text_list *texts)
{
    for (uint32_t i = 0; i < texts->count; i++) {
        struct text_list one = { .items = &texts->items[i], .count = 1 };
        add_texts(turning, part, PROVE_HAS_NONE, &one);
    }
}

static void
turn_set(struct prove_demands *turning, enum prove_part part, const struct policy_set_match *match)
{
    turn_all(turning, part, &match->all);
    add_texts(turning, part, PROVE_HAS_NONE, &match->any);
    add_texts(turning, part, PROVE_HAS_ANY, &match->none);
}

static void
turn_patterns(
    struct prove_demands *turning, enum prove_part part, const struct policy_patterns *patterns)
{
    struct prove_demand demand = { .kind = PROVE_MATCHES_NOT, .part = part, .patterns = *patterns };
    if (patterns->count > 0) {
        add(turning, &demand);
    }
}

static void
turn_version(struct prove_demands *turning, const struct version_constraint *version)
{
    struct version_range range = version_range_of(version);
    struct version_range around[] = { version_range_below(&range), version_range_above(&range) };
    for (size_t i = 0; i < COUNT_OF(around); i++) {
        struct prove_demand demand = {
            .kind = PROVE_VERSIONS, .part = PROVE_VERSION, .versions = around[i]
        };
        if (version->count > 0 && !version_range_is_empty(&around[i])) {
            add(turning, &demand);
        }
    }
}

static void
turn_time(struct prove_demands *turning, const struct policy_conditions *more)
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
            add(turning, &demand);
        }
    }
}

static void
turn_more(struct prove_demands *turning, const struct policy_conditions *more)
{
    turn_set(turning, PROVE_TAGS, &more->tags);
    turn_set(turning, PROVE_RESOURCES, &more->resources);
    add_texts(turning, PROVE_SCOPE, PROVE_IS_NONE, &more->scopes);
    add_texts(turning, PROVE_SPEC, PROVE_IS_NONE, &more->spec_digests);
    turn_version(turning, &more->version);
    turn_time(turning, more);
    add_texts(turning, PROVE_PATH, PROVE_IS_NONE, &more->origins);
    turn_all(turning, PROVE_PATH, &more->path_includes);
    add_texts(turning, PROVE_PATH, PROVE_HAS_ANY, &more->path_excludes);
    add_count(turning, more->hops_max, true);
}

/* Of conditions that have no lists: two each of versions and times, one each of names, ids, hops and transit. */
#define SINGLE_ESCAPES 8u

static uint32_t
escape_count_max(const struct policy_rule *rule)
{
    const struct policy_conditions *more = rule->more;
    /* A list that has to be there in full may miss any of its texts; any other list counts as one. */
    return more == NULL ? SINGLE_ESCAPES
                        : more->tags.all.count + more->resources.all.count +
                              more->path_includes.count + SINGLE_ESCAPES + 8;
}

bool
prove_escapes_of(struct prover *prover, const struct policy_rule *rule,
    enum policy_direction direction, struct prove_demands *escapes)
{
    struct prove_demands turning = {
        .items = arena_take(&prover->arena, escape_count_max(rule) * sizeof(*turning.items)),
    };
    if (turning.items == NULL) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
        return false;
    }
    if (rule->more != NULL) {
        turn_more(&turning, rule->more);
    }
    add_count(&turning, hops_without_transit(rule, direction), true);
    turn_patterns(&turning, PROVE_ID, &rule->function_ids);
    turn_patterns(&turning, PROVE_NAME, &rule->functions);
    CHECK(turning.count <= escape_count_max(rule));
    *escapes = turning;
    return true;
}
