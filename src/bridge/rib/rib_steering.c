/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_steering.c - the choice that the hubs behind a link would make, among the providers that this bridge allows.
 *
 * Each hub discloses its preference and weight with each class (policy/steering.h). So the caller's bridge applies the order of
 * rib_choice.h once for each hub, the nearest first, to what the bridges before it have left. Only this bridge sees all versions that
 * fit the call, and it must know the route for its limits, its cache and its books. The call tells the hubs what was drawn, as its *wish*.
 *
 * A hub's *depth* is its distance from here: 1 for the neighbour.
 */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"
#include "policy/steering.h"

/* The sum of a choice's shares. */
constexpr double SHARES = 1 << 30;

/* One trail of one import. Sets of options are masks, and further ones get no calls. */
struct option {
    const struct rib_import *import;
    const struct text_list *path;
    struct span trail;
    double share;
    uint8_t index; /* of the import in the choice */
    uint8_t depth; /* as in struct rib_wish */
};

struct options {
    const struct rib_choice *choice;
    struct option items[RIB_CHOICE_MAX];
    const struct rib_offer *named;
    uint32_t count;
    bool is_weighted;
};

static_assert(RIB_CHOICE_MAX <= 64, "a set of options fits 64 bits");

#define EACH_OPTION(options_, set_, option_)                                                       \
    for (uint64_t rest_##option_ = (set_); rest_##option_ != 0;                                    \
         rest_##option_ &= rest_##option_ - 1)                                                     \
        for (struct option *option_ = &(options_)->items[__builtin_ctzll(rest_##option_)];         \
             (option_) != NULL; (option_) = NULL)

/* A relation between two options, as the hub at this depth sees them. */
typedef bool relation(const struct option *a, const struct option *b, uint32_t depth);

static uint64_t
bit_of(const struct options *options, const struct option *option)
{
    return UINT64_C(1) << (option - options->items);
}

/* The index in its path of the federation at this depth; 0 also beyond the origin. */
static uint32_t
place_of(const struct option *option, uint32_t depth)
{
    return option->path->count > depth ? option->path->count - depth : 0;
}

static struct steering_keys
keys_of(const struct option *option, uint32_t depth)
{
    const uint32_t place = place_of(option, depth);
    return steering_keys_at(place == 0 ? SPAN_NONE : option->trail, place);
}

/* Steps 2 and 3. */

static bool
is_preferred(const struct option *a, const struct option *b, uint32_t depth)
{
    return keys_of(a, depth).preference > keys_of(b, depth).preference;
}

static bool
outweighs(const struct option *a, const struct option *b, uint32_t depth)
{
    return keys_of(a, depth).weight > 0 && keys_of(b, depth).weight == 0;
}

static bool
costs_less(const struct option *a, const struct option *b, uint32_t)
{
    return kept_attributes(&a->import->in)->cost < kept_attributes(&b->import->in)->cost;
}

/* `beats` must rank all options. */
static uint64_t
keep_best(struct options *options, uint64_t set, uint32_t depth, relation *beats)
{
    const struct option *best = &options->items[__builtin_ctzll(set)];
    EACH_OPTION (options, set, option) {
        best = beats(option, best, depth) ? option : best;
    }
    EACH_OPTION (options, set, option) {
        set &= beats(best, option, depth) ? ~bit_of(options, option) : UINT64_MAX;
    }
    return set;
}

/* A hub's own providers take the calls of their route. */
static uint64_t
keep_visible(struct options *options, uint64_t set, uint32_t depth)
{
    EACH_OPTION (options, set, own) {
        EACH_OPTION (options, place_of(own, depth) == 0 ? set : 0, other) {
            bool is_hidden = place_of(other, depth) > 0 &&
                             other->import->announced_id == own->import->announced_id;
            set &= is_hidden ? ~bit_of(options, other) : UINT64_MAX;
        }
    }
    return set;
}

/* Groups. */

static bool
has_same_neighbour(const struct option *a, const struct option *b, uint32_t depth)
{
    if (depth == 0) {
        return rib_import_link(a->import) == rib_import_link(b->import);
    }
    const uint32_t a_place = place_of(a, depth);
    const uint32_t b_place = place_of(b, depth);
    return a_place == 0 || b_place == 0
               ? a_place == b_place
               : span_equal(a->path->items[a_place - 1], b->path->items[b_place - 1]);
}

static bool
shares_weight(const struct option *a, const struct option *b, uint32_t depth)
{
    return depth == 0 ? rib_share_weight(a->import, b->import)
                      : has_same_neighbour(a, b, depth) &&
                            keys_of(a, depth).rule == keys_of(b, depth).rule &&
                            rib_compare_versions(a->import->offer, b->import->offer) == 0;
}

/* Take the first option off the set, with those like it. */
static uint64_t
take_group(struct options *options, uint64_t *set, uint32_t depth, relation *is_like)
{
    const struct option *first = &options->items[__builtin_ctzll(*set)];
    uint64_t group = 0;
    EACH_OPTION (options, *set, option) {
        group |= is_like(first, option, depth) ? bit_of(options, option) : 0;
    }
    *set &= ~group;
    return group;
}

/* Shares. Each function gives the options of a set shares that add up to 1. */

static void
scale(struct options *options, uint64_t set, double factor)
{
    EACH_OPTION (options, set, option) {
        option->share *= factor;
    }
}

static void
note_depth(struct options *options, uint64_t set, uint32_t depth)
{
    EACH_OPTION (options, set, option) {
        option->depth = (uint8_t)depth;
    }
}

/* The options whose imports win steps 4 and 5. */
static uint64_t
find_nearest(struct options *options, uint64_t set)
{
    struct rib_choice among;
    among.rib = options->choice->rib;
    among.rank = options->choice->rank;
    among.count = 0;
    EACH_OPTION (options, set, option) {
        among.imports[among.count++] = option->import;
    }
    rib_keep_nearest(&among, options->named);
    uint64_t nearest = 0;
    EACH_OPTION (options, set, option) {
        for (uint32_t i = 0; i < among.count; i++) {
            nearest |= among.imports[i] == option->import ? bit_of(options, option) : 0;
        }
    }
    return nearest;
}

static void divide(struct options *options, uint64_t set, uint32_t depth);

/* Each neighbour chooses among its own options. Those neighbours take turns whose choice is the nearest. */
static void
divide_by_neighbour(struct options *options, uint64_t set, uint32_t depth)
{
    uint64_t chosen = 0;
    for (uint64_t rest = set; rest != 0;) {
        divide(options, take_group(options, &rest, depth, has_same_neighbour), depth + 1);
    }
    EACH_OPTION (options, set, option) {
        chosen |= option->share > 0 ? bit_of(options, option) : 0;
    }
    const uint64_t nearest = find_nearest(options, chosen);
    uint32_t winners = 0;
    for (uint64_t rest = set; rest != 0;) {
        const uint64_t group = take_group(options, &rest, depth, has_same_neighbour);
        winners += (group & nearest) != 0;
        scale(options, group, (group & nearest) != 0);
    }
    scale(options, set, 1.0 / winners);
}

static void
divide_by_weight(struct options *options, uint64_t set, uint32_t depth)
{
    set = keep_best(options, keep_best(options, set, depth, outweighs), depth, costs_less);
    double total = 0;
    options->is_weighted = true;
    note_depth(options, set, depth);
    for (uint64_t rest = set; rest != 0;) {
        const uint16_t weight = keys_of(&options->items[__builtin_ctzll(rest)], depth).weight;
        const uint64_t group = take_group(options, &rest, depth, shares_weight);
        divide(options, group, depth + 1);
        /* A weight of 0 is left only if all have it. */
        scale(options, group, weight > 0 ? weight : 1);
        total += weight > 0 ? weight : 1;
    }
    scale(options, set, 1 / total);
}

/* The choice of the hub at this depth, among options that all pass it. */
static void
divide(struct options *options, uint64_t set, uint32_t depth)
{
    bool has_hub = false;
    EACH_OPTION (options, set, option) {
        has_hub |= place_of(option, depth) > 0;
    }
    if (!has_hub) {
        const uint64_t nearest = find_nearest(options, set);
        double count = 0;
        EACH_OPTION (options, nearest, option) {
            option->share = 1;
            count++;
        }
        scale(options, nearest, 1 / count);
        return;
    }
    const uint64_t visible = keep_visible(options, set, depth);
    set = keep_best(options, visible, depth, is_preferred);
    /* The neighbour follows its own preference without being told. */
    if (set != visible && depth > 1) {
        note_depth(options, set, depth);
    }
    bool has_weight = false;
    EACH_OPTION (options, set, option) {
        has_weight |= keys_of(option, depth).has_weight;
    }
    (has_weight ? divide_by_weight : divide_by_neighbour)(options, set, depth);
}

/* From imports to options, and back. */

static void
add_option(struct options *options, uint32_t index, struct span trail)
{
    /* Each later import keeps room for one. */
    bool is_new = options->count + options->choice->count - index <= RIB_CHOICE_MAX;
    for (uint32_t i = options->count; is_new && i > 0 && options->items[i - 1].index == index;
         i--) {
        is_new = !span_equal(options->items[i - 1].trail, trail);
    }
    if (is_new) {
        const struct rib_import *import = options->choice->imports[index];
        options->items[options->count++] = (struct option){
            .import = import,
            .path = &kept_attributes(&import->in)->path,
            .trail = trail,
            .index = (uint8_t)index,
        };
    }
}

static void
add_options(struct options *options, uint32_t index)
{
    struct provider_classes classes;
    provider_classes_begin(&classes, kept_attributes(&options->choice->imports[index]->out));
    do {
        struct span steering = classes.one.steering;
        do {
            add_option(options, index, steering_take_trail(&steering));
        } while (steering.size > 0);
    } while (provider_classes_next(&classes));
}

/* This bridge's weights have given each import a share. Each group's hubs divide the sum anew. */
static void
divide_own_weights(struct options *options, uint64_t set)
{
    const struct rib_choice *choice = options->choice;
    double total = 0;
    for (uint64_t rest = set; rest != 0;) {
        const struct rib_import *first = options->items[__builtin_ctzll(rest)].import;
        const uint64_t group = take_group(options, &rest, 0, shares_weight);
        double weight = 0;
        for (uint32_t i = 0; i < choice->count; i++) {
            weight += rib_share_weight(choice->imports[i], first) ? choice->shares[i] : 0;
        }
        divide(options, group, 1);
        scale(options, group, weight);
        total += weight;
    }
    scale(options, set, 1 / total);
}

void
rib_follow_hubs(struct rib_choice *choice, const struct rib_offer *named)
{
    struct options options = {
        .choice = choice, .named = named, .is_weighted = choice->is_weighted
    };
    for (uint32_t i = 0; i < choice->count; i++) {
        add_options(&options, i);
    }
    CHECK(options.count > 0);
    const uint64_t all = UINT64_MAX >> (64 - options.count);
    if (choice->is_weighted) {
        divide_own_weights(&options, all);
    } else {
        divide_by_neighbour(&options, all, 0);
    }
    choice->is_steered = true;
    choice->is_weighted = options.is_weighted;
    choice->count = 0;
    EACH_OPTION (&options, all, option) {
        if (option->share > 0) {
            choice->shares[choice->count] = (uint32_t)(option->share * SHARES) + 1;
            choice->wishes[choice->count] = (struct rib_wish){ option->trail, option->depth };
            choice->imports[choice->count++] = option->import;
        }
    }
}

bool
rib_import_is_wished(const struct rib_import *import, const struct link_call *call)
{
    const struct text_list *path = &kept_attributes(&import->in)->path;
    const uint32_t count = call->wish.count;
    const struct steering_keys keys = steering_keys_at(call->wished_trail, path->count);
    return count <= path->count &&
           text_list_equal(
               &call->wish, &(struct text_list){ &path->items[path->count - count], count }) &&
           keys.preference == kept_attributes(&import->out)->preference &&
           keys.has_weight == import->has_weight &&
           (keys.rule == STEERING_NO_RULE || keys.rule == (uint16_t)import->rule);
}
