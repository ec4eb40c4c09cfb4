/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_solve.c - demands are gathered, and met: version, tags, resources, scope, time.
 */
#include "base/buf.h"
#include "core/limits.h"
#include "policy/prove/prove_parts.h"

/* What an example has where nothing is demanded. */
#define USUAL_VERSION ((struct version){ .major = 1 })

enum prove_fit
prove_doubt(struct prover *prover, enum prove_doubt doubt)
{
    prover->doubt = prover->doubt == PROVE_SURE ? doubt : prover->doubt;
    return PROVE_DOUBTFUL;
}

bool
prove_demand(struct prover *prover, struct prove_case *proven, const struct prove_demand *demand)
{
    struct prove_demand *copy = arena_take(&prover->arena, sizeof(*copy));
    if (copy == NULL) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
        return false;
    }
    *copy = *demand;
    copy->next = proven->demands[demand->part];
    proven->demands[demand->part] = copy;
    proven->unsolved |= 1u << demand->part;
    return true;
}

bool
prove_begin(struct prover *prover, struct prove_case *proven)
{
    *proven = (struct prove_case){
        .unsolved = (1u << PROVE_PART_COUNT) - 1,
        .views = { { .has_own_id = true } },
        .view_count = 1,
        .in = { .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
            .preference = ADVERTISEMENT_PREFERENCE_DEFAULT,
            .ttl_ns = UINT64_MAX },
    };
    return prove_solve(prover, proven) == PROVE_MET;
}

/* ---- Texts ---- */

static bool
is_mentioned(const struct prove_demand *demands, const struct text_list *others, struct span text)
{
    bool found = text_list_has(others, text);
    for (; demands != NULL && !found; demands = demands->next) {
        found = text_list_has(&demands->texts, text);
    }
    return found;
}

struct span
prove_fresh_text(
    struct prover *prover, const struct prove_demand *demands, const struct text_list *others)
{
    uint8_t *bytes = arena_take(&prover->arena, NAME_SIZE_MAX);
    struct span text = { .data = bytes, .size = 0 };
    if (bytes == NULL) {
        (void)prove_doubt(prover, PROVE_NO_MEMORY);
        return SPAN_NONE;
    }
    do {
        bytes[text.size] = 'x';
        text.size++;
    } while (text.size < NAME_SIZE_MAX && is_mentioned(demands, others, text));
    return text;
}

/* Add the first of `texts` that no demand forbids, unless the list has one of them. PROVE_DOUBTFUL: the list is full. */
static enum prove_fit
add_one_of(const struct prove_demand *demands, const struct text_list *texts, struct span *items,
    uint32_t *count)
{
    if (policy_lists_meet(texts, &(struct text_list){ items, *count })) {
        return PROVE_MET;
    }
    uint32_t allowed = 0;
    while (allowed < texts->count && prove_is_forbidden(demands, texts->items[allowed])) {
        allowed++;
    }
    if (allowed == texts->count || *count == LIST_COUNT_MAX) {
        return allowed == texts->count ? PROVE_CONTRADICTION : PROVE_DOUBTFUL;
    }
    items[(*count)++] = texts->items[allowed];
    return PROVE_MET;
}

/* Tags, resources: what is demanded, and nothing else. */
static enum prove_fit
solve_set(struct prover *prover, const struct prove_demand *demands, struct text_list *list)
{
    *list = (struct text_list){ .count = 0 };
    if (demands == NULL) {
        return PROVE_MET;
    }
    struct span *items = arena_take(&prover->arena, LIST_COUNT_MAX * sizeof(*items));
    if (items == NULL) {
        return prove_doubt(prover, PROVE_NO_MEMORY);
    }
    list->items = items;
    for (const struct prove_demand *each = demands; each != NULL; each = each->next) {
        for (uint32_t i = 0; each->kind == PROVE_HAS_ALL && i < each->texts.count; i++) {
            const struct text_list one = { .items = &each->texts.items[i], .count = 1 };
            /* More than a list can have may be demanded one by one: nothing has them all. */
            if (add_one_of(demands, &one, items, &list->count) != PROVE_MET) {
                return PROVE_CONTRADICTION;
            }
        }
    }
    enum prove_fit fit = PROVE_MET;
    for (const struct prove_demand *each = demands; each != NULL; each = each->next) {
        if (each->kind == PROVE_HAS_ANY && fit == PROVE_MET) {
            fit = add_one_of(demands, &each->texts, items, &list->count);
        }
    }
    return fit == PROVE_DOUBTFUL ? prove_doubt(prover, PROVE_LONG_LIST) : fit;
}

/* The first text that a demand lists and that all demands allow. */
static bool
find_listed(const struct prove_demand *demands, struct span *text)
{
    for (const struct prove_demand *each = demands; each != NULL; each = each->next) {
        for (uint32_t i = 0; each->kind == PROVE_IS_ONE && i < each->texts.count; i++) {
            if (prove_may_be(demands, each->texts.items[i])) {
                *text = each->texts.items[i];
                return true;
            }
        }
    }
    return false;
}

/* Our cluster makes any other scope one of the four; another bridge may send what it likes. */
static enum prove_fit
solve_scope(struct prover *prover, const struct prove_demand *demands, struct span *scope)
{
    const struct span usual[] = { SPAN("zone"), SPAN("local"), SPAN("region"), SPAN("global") };
    static const struct text_list nothing = { .count = 0 };
    for (size_t i = 0; i < COUNT_OF(usual); i++) {
        if (prove_may_be(demands, usual[i])) {
            *scope = usual[i];
            return PROVE_MET;
        }
    }
    if (prover->steps[0].direction == POLICY_EXPORT) {
        return PROVE_CONTRADICTION;
    }
    if (find_listed(demands, scope)) {
        return PROVE_MET;
    }
    *scope = prove_fresh_text(prover, demands, &nothing);
    if (scope->data == NULL) {
        return PROVE_DOUBTFUL;
    }
    return prove_may_be(demands, *scope) ? PROVE_MET : PROVE_CONTRADICTION;
}

/* An attribute without a solver of its own. It stays empty if the demands allow that. */
static enum prove_fit
solve_attribute(
    struct prover *prover, struct prove_case *proven, const struct policy_attribute_row *attribute)
{
    const struct prove_demand *demands = proven->demands[attribute->id];
    struct span text = SPAN("");
    struct text_list texts = { .items = &text, .count = 1 };
    enum prove_fit fit = PROVE_MET;
    if (policy_attribute_is_route(attribute)) {
        return PROVE_MET; /* prove_solve_path() sets it */
    }
    if (attribute->is_list) {
        fit = solve_set(prover, demands, &texts);
    } else if (!prove_may_be(demands, text) && !find_listed(demands, &text)) {
        fit = PROVE_CONTRADICTION;
    }
    policy_attribute_set(attribute, &proven->in, texts);
    return fit;
}

/* ---- Numbers ---- */

#define VERSION_TEXT_SIZE_MAX 64

static enum prove_fit
solve_version(
    struct prover *prover, const struct prove_demand *demands, struct function_identity *identity)
{
    struct version_range range = version_range_all();
    for (; demands != NULL; demands = demands->next) {
        range = version_range_both(range, demands->versions);
    }
    if (version_range_is_empty(&range)) {
        return PROVE_CONTRADICTION;
    }
    struct version version = version_range_has(&range, USUAL_VERSION) ? USUAL_VERSION : range.first;
    struct buf text;
    buf_init(&text, prover->arena.mem, VERSION_TEXT_SIZE_MAX);
    buf_add_decimal(&text, version.major);
    buf_add_u8(&text, '.');
    buf_add_decimal(&text, version.minor);
    buf_add_u8(&text, '.');
    buf_add_decimal(&text, version.patch);
    identity->version = version;
    identity->version_text =
        text.overflowed ? SPAN_NONE : arena_copy(&prover->arena, buf_span(&text));
    buf_destroy(&text);
    return identity->version_text.data == NULL ? prove_doubt(prover, PROVE_NO_MEMORY) : PROVE_MET;
}

static enum prove_fit
solve_time(const struct prover *prover, const struct prove_demand *demands, struct wall *at)
{
    struct policy_period period = { .from = prover->border->since, .until = POLICY_VALID_FOR_EVER };
    for (; demands != NULL; demands = demands->next) {
        period.from = demands->period.from.ns > period.from.ns ? demands->period.from : period.from;
        period.until =
            demands->period.until.ns < period.until.ns ? demands->period.until : period.until;
    }
    *at = period.from;
    return period.from.ns < period.until.ns ? PROVE_MET : PROVE_CONTRADICTION;
}

static enum prove_fit
solve_part(struct prover *prover, struct prove_case *proven, enum prove_part part)
{
    const struct prove_demand *demands = proven->demands[part];
    switch (part) {
    case PROVE_NAME:
        return prove_solve_name(prover, proven);
    case PROVE_ID:
        return prove_solve_id(prover, proven);
    case PROVE_VERSION:
        return solve_version(prover, demands, &proven->in.identity);
    case PROVE_SCOPE:
        return solve_scope(prover, demands, &proven->in.scope);
    case PROVE_PATH:
        return prove_solve_path(prover, proven);
    case PROVE_TIME:
        return solve_time(prover, demands, &proven->at);
    case PROVE_TAGS:
    case PROVE_RESOURCES:
    case PROVE_PART_COUNT:
    default:
        break;
    }
    CHECK((size_t)part < POLICY_ATTRIBUTE_COUNT);
    return solve_attribute(prover, proven, &policy_attributes[part]);
}

enum prove_fit
prove_solve(struct prover *prover, struct prove_case *proven)
{
    enum prove_fit fit = PROVE_MET;
    /* Without demands of its own, the id follows the name. */
    if ((proven->unsolved & 1u << PROVE_NAME) != 0) {
        proven->unsolved |= 1u << PROVE_ID;
    }
    for (int part = 0; fit == PROVE_MET && part < PROVE_PART_COUNT; part++) {
        if ((proven->unsolved & 1u << part) != 0) {
            fit = solve_part(prover, proven, (enum prove_part)part);
        }
    }
    proven->unsolved = 0;
    return fit;
}

/* ---- What stays ---- */

bool
prove_keep_text(struct arena *arena, struct span *text)
{
    *text = text->size == 0 ? SPAN("") : arena_copy(arena, *text);
    return text->data != NULL;
}

static bool
keep_list(struct arena *arena, struct text_list *list)
{
    struct span *items = arena_take(arena, list->count * sizeof(*items));
    bool kept = items != NULL;
    for (uint32_t i = 0; kept && i < list->count; i++) {
        items[i] = list->items[i];
        kept = prove_keep_text(arena, &items[i]);
    }
    list->items = items;
    return kept;
}

bool
prove_keep(struct arena *arena, struct advertisement *advertisement)
{
    struct function_identity *identity = &advertisement->identity;
    bool kept =
        prove_keep_text(arena, &identity->name) && prove_keep_text(arena, &identity->function_id);
    for (size_t i = 0; kept && i < POLICY_ATTRIBUTE_COUNT; i++) {
        struct text_list texts = policy_attribute_get(&policy_attributes[i], advertisement);
        kept = keep_list(arena, &texts);
        if (kept) {
            policy_attribute_set(&policy_attributes[i], advertisement, texts);
        }
    }
    return kept;
}
