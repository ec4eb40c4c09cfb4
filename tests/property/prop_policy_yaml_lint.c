/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_policy_yaml_lint.c - the index finds what comparing each rule with every one before it does: the same rules that
 * can never match, behind the same rule, and the same functions that get one name. Random files of few words.
 */
#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "config/policy/policy_yaml.h"
#include "config/policy/policy_yaml_keys.h"
#include "policy/policy_collision.h"
#include "policy/policy_include.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"

#define SEED_COUNT   150u
#define FILES        6u
#define RULES_MAX    14u
#define FINDINGS_MAX (2u * RULES_MAX)
#define TEXT_SIZE    512u

static const char *const functions[] = { "\"a.*\"", "\"a.**\"", "a.b", "\"*.b\"", "\"{x}.b\"",
    "\"{x}.{y}\"", "[\"a.{x}\", \"b.{x}\"]", "[a.b, b.a]", "\"**\"", "\"*.c.*\"", "\"a.{x}.c\"",
    "\"{x**}\"", "[\"{x}.b\", a]", "ab.c" };
static const char *const templates[] = { "one", "us.one", "\"us.{x}\"", "\"{x}.us\"",
    "\"us.a.{x}\"", "\"{x}\"", "\"us.{x}.a\"", "\"u{x}\"", "\"us.{x}.{x}\"" };
static const char *const conditions[] = { "function_id: \"a*\"", "version: \">=1.5.0\"",
    "version: \"<2.0.0\"", "tags: {all: [r]}", "tags: {any: [r, s]}", "tags: {all: [r, s]}",
    "tags: {any: s, none: t}", "resources: {any: [g, h]}", "resources: {all: h}",
    "scope: [zone, region]", "scope: zone" };
static const char *const import_conditions[] = { "origin: [us, ap]", "origin: ap",
    "path: {includes: ap}", "path: {includes: [ap, us], max_hops: 3}" };
static const char *const times[] = { "valid: {until: 2026-12-01}", "valid: {from: 2026-12-01}",
    "valid: {from: 2026-06-01, until: 2027-01-01}" };

struct scene {
    struct prng prng;
    struct mem mem;
    struct buf text;
    struct arena views_arena;
    struct arena scratch;
    struct policy_rule_view views[RULES_MAX];
    bool never[RULES_MAX];
    char wanted[FINDINGS_MAX][TEXT_SIZE]; /* a part of its message */
    uint32_t wanted_lines[FINDINGS_MAX];
    uint32_t wanted_count;
    uint32_t hidden_count; /* of all files, as the next */
    uint32_t collision_count;
};

#define DRAW(scene_, texts_) (texts_)[prng_below(&(scene_)->prng, COUNT_OF(texts_))]

/* ---- Files ---- */

static bool
uses_capture(const char *template)
{
    return strchr(template, '{') != NULL;
}

static void
add_rule(struct scene *scene, uint32_t index, enum policy_direction direction)
{
    const char *function = DRAW(scene, functions);
    bool renames = prng_chance(&scene->prng, 500);
    const char *made = DRAW(scene, templates);
    /* A list captures x in each of its patterns or is not drawn for it. */
    bool captures = strstr(function, "{x") != NULL && strstr(function, ", a]") == NULL;
    buf_add_text(&scene->text, "    - {id: r");
    buf_add_decimal(&scene->text, index);
    buf_add_text(&scene->text, ", match: {function: ");
    buf_add_text(&scene->text, function);
    if (prng_chance(&scene->prng, 400)) {
        buf_add_text(&scene->text, ", ");
        buf_add_text(&scene->text, DRAW(scene, conditions));
    }
    if (direction == POLICY_IMPORT && prng_chance(&scene->prng, 200)) {
        buf_add_text(&scene->text, ", ");
        buf_add_text(&scene->text, DRAW(scene, import_conditions));
    }
    buf_add_text(&scene->text, "}, ");
    if (prng_chance(&scene->prng, 150)) {
        buf_add_text(&scene->text, DRAW(scene, times));
        buf_add_text(&scene->text, ", ");
    }
    if (renames && (captures || !uses_capture(made))) {
        buf_add_text(&scene->text, "set: {function: ");
        buf_add_text(&scene->text, made);
        buf_add_text(&scene->text, "}, ");
        if (direction == POLICY_EXPORT && prng_chance(&scene->prng, 400)) {
            buf_add_text(&scene->text, "merge: true, ");
        }
        buf_add_text(&scene->text, "action: accept}\n");
    } else {
        buf_add_text(&scene->text,
            prng_chance(&scene->prng, 500) ? "action: accept}\n" : "action: reject}\n");
    }
}

/* ---- Every pair of rules ---- */

static char *
want(struct scene *scene, const struct policy_yaml *loaded, enum policy_direction direction,
    uint32_t rule)
{
    CHECK(scene->wanted_count < FINDINGS_MAX);
    scene->wanted_lines[scene->wanted_count] =
        policy_yaml_rule_place(&loaded->source.rules[direction][rule]).line;
    return scene->wanted[scene->wanted_count++];
}

static bool
is_hidden(struct scene *scene, const struct policy_yaml *loaded, enum policy_direction direction,
    uint32_t rule)
{
    for (uint32_t i = 0; i < rule; i++) {
        bool hidden = policy_rule_includes(&scene->views[i], &scene->views[rule], &scene->scratch);
        arena_reset(&scene->scratch);
        /* The loading has warned of a late reject, in other words. */
        bool is_late =
            loaded->file->sections[POLICY_FUNCTIONS].sides[direction].rules[rule].is_late;
        if (hidden && !policy_rule_is_catch_all(&scene->views[i]) && !is_late) {
            (void)snprintf(want(scene, loaded, direction, rule), TEXT_SIZE, "rule 'r%u' before", i);
            scene->hidden_count++;
        }
        if (hidden) {
            return true;
        }
    }
    return false;
}

static bool
is_taken_before(const struct scene *scene, uint32_t rule, struct span name)
{
    bool taken = false;
    for (uint32_t i = 0; i < rule && !taken; i++) {
        const struct policy_rule_view *view = &scene->views[i];
        for (uint32_t j = 0; j < view->function_count; j++) {
            taken = taken || pattern_match(&view->functions[j], name, NULL);
        }
        taken = taken && (view->takes_transit || !scene->views[rule].takes_transit) &&
                policy_rule_is_unconditional(view);
    }
    return taken;
}

static bool
may_share_names(const struct scene *scene, uint32_t first, uint32_t second)
{
    const struct policy_rule_source *a = scene->views[first].source;
    const struct policy_rule_source *b = scene->views[second].source;
    return (a->merge && b->merge) || scene->never[first] || scene->never[second] ||
           (a->has_valid_until && b->has_valid_from && a->valid_until.ns <= b->valid_from.ns) ||
           (b->has_valid_until && a->has_valid_from && b->valid_until.ns <= a->valid_from.ns);
}

static bool
collides(struct scene *scene, const struct policy_yaml *loaded, enum policy_direction direction,
    uint32_t first, uint32_t second)
{
    const struct policy_rule_view *a = &scene->views[first];
    const struct policy_rule_view *b = &scene->views[second];
    bool found = false;
    for (uint32_t j = 0; j < b->function_count && !found; j++) {
        for (uint32_t i = 0; i < (first == second ? j + 1 : a->function_count) && !found; i++) {
            struct policy_collision collision;
            found = policy_rules_collide(a, i, b, j, &scene->scratch, &collision) &&
                    !is_taken_before(scene, first, collision.from[0]) &&
                    !is_taken_before(scene, second, collision.from[1]);
            if (found) {
                (void)snprintf(want(scene, loaded, direction, second), TEXT_SIZE,
                    first == second ? "get one name: '%.*s' and"
                                    : "get one name: '%.*s' by rule 'r%u' and",
                    SPAN_ARGS(collision.from[0]), first);
            }
            arena_reset(&scene->scratch);
        }
    }
    scene->collision_count += found;
    return found;
}

static void
compare_pairs(
    struct scene *scene, const struct policy_yaml *loaded, enum policy_direction direction)
{
    uint32_t count = loaded->source.rule_count[direction];
    for (uint32_t i = 0; i < count; i++) {
        const struct policy_rule_source *source = &loaded->source.rules[direction][i];
        bool viewed =
            policy_rule_view_init(source, direction, &scene->views_arena, &scene->views[i]);
        CHECK(viewed);
    }
    for (uint32_t i = 0; i < count; i++) {
        bool contradicts = policy_rule_contradiction(&scene->views[i]) != NULL;
        scene->never[i] = is_hidden(scene, loaded, direction, i) || contradicts;
        bool found = scene->views[i].set_function.part_count == 0;
        for (uint32_t j = 0; j <= i && !found; j++) {
            found = scene->views[j].set_function.part_count > 0 && !may_share_names(scene, j, i) &&
                    collides(scene, loaded, direction, j, i);
        }
    }
    arena_reset(&scene->views_arena);
}

/* ---- Both say the same ---- */

static bool
is_about_pairs(const struct yaml_error *error)
{
    return strstr(error->message, "before it matches all") != NULL ||
           strstr(error->message, "several functions get one name") != NULL;
}

static bool
says_what_is_wanted(const struct scene *scene, const struct yaml_errors *errors)
{
    uint32_t said = 0;
    bool right = true;
    for (size_t i = 0; i < errors->count; i++) {
        said += is_about_pairs(&errors->list[i]);
    }
    for (uint32_t i = 0; i < scene->wanted_count && right; i++) {
        right = false;
        for (size_t j = 0; j < errors->count && !right; j++) {
            right = errors->list[j].place.line == scene->wanted_lines[i] &&
                    strstr(errors->list[j].message, scene->wanted[i]) != NULL;
        }
        if (!right) {
            printf("line %u: wanted \"%s\"\n", scene->wanted_lines[i], scene->wanted[i]);
        }
    }
    return right && said == scene->wanted_count && errors->more == 0;
}

static bool
file_is_right(struct scene *scene, enum policy_direction direction)
{
    static const struct yaml_environment nothing = { .lookup = NULL };
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    buf_reset(&scene->text);
    buf_add_text(&scene->text, direction == POLICY_EXPORT
                                   ? "policy: p\nlinks: [eu]\nexport:\n  rules:\n"
                                   : "policy: p\nlinks: [eu]\nimport:\n  rules:\n");
    uint64_t count = 2 + prng_below(&scene->prng, RULES_MAX - 1);
    for (uint32_t i = 0; i < count; i++) {
        add_rule(scene, i, direction);
    }
    struct span text = buf_span(&scene->text);
    struct policy_yaml *loaded = policy_yaml_load_text("p", text, &nothing, &scene->mem, &errors);
    bool right = loaded != NULL;
    if (right) {
        scene->wanted_count = 0;
        compare_pairs(scene, loaded, direction);
        policy_yaml_lint(loaded, &scene->mem, &errors);
        right = says_what_is_wanted(scene, &errors);
    }
    if (!right) {
        yaml_errors_print(&errors, stdout);
        printf("%.*s", SPAN_ARGS(text));
    }
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    return right;
}

static bool
index_finds_what_every_pair_shows(uint64_t seed)
{
    static struct scene scene;
    scene = (struct scene){ .prng = { .state = seed } };
    mem_init(&scene.mem, (size_t)64 * 1024 * 1024);
    arena_init(&scene.views_arena, &scene.mem);
    arena_init(&scene.scratch, &scene.mem);
    buf_init(&scene.text, &scene.mem, YAML_FILE_SIZE_MAX);
    bool right = true;
    for (uint32_t i = 0; right && i < FILES; i++) {
        right = file_is_right(&scene, i % 2 == 0 ? POLICY_EXPORT : POLICY_IMPORT);
    }
    buf_destroy(&scene.text);
    arena_destroy(&scene.scratch);
    arena_destroy(&scene.views_arena);
    CHECK(scene.mem.used == 0);
    CHECK(!right || scene.hidden_count + scene.collision_count > 0);
    return right;
}

static const struct property properties[] = {
    { "index_finds_what_every_pair_shows", index_finds_what_every_pair_shows },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
