/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_policy_topics.c - the subscription patterns of a topic rule cover every name that it matches and every name that it
 * makes, and no reserved topic is accepted. Random rules, with names built from their patterns.
 */
#include "base/buf.h"
#include "base/prng.h"
#include "core/wire/pubsub.h"
#include "policy/policy.h"
#include "tests/support/at.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"

#define SEED_COUNT 100u
#define RULES      100u
#define NAMES      20u
#define PARTS_MAX  6u

static const char *const literals[] = { "a", "b", ".", ".", "mpreg", "reply.mpreg-bridge." };
static const char *const segments[] = { "a", "ab", "mpreg", "#", "*" };
static const char *const anythings[] = { "", "a", ".", "a.b", ".a.", "mpreg.x", "#.*" };

struct scene {
    struct prng prng;
    struct mem mem;
    struct arena arena;
    uint64_t accepted_count;
};

#define PICK(scene_, list_) ((list_)[prng_below(&(scene_)->prng, COUNT_OF(list_))])

/* One piece of a pattern or template. */
struct piece {
    const char *written;
    enum { LITERAL, SEGMENT, ANYTHING } kind;
};

struct shape {
    struct piece pieces[PARTS_MAX];
    uint32_t count;
};

/* It always captures x, once. A wildcard without a name never follows another one, which would be a run of stars. */
static struct shape
random_shape(struct scene *scene, bool is_template)
{
    static const struct piece captures[] = { { "{x}", SEGMENT }, { "{x**}", ANYTHING } };
    static const struct piece stars[] = { { "*", SEGMENT }, { "**", ANYTHING } };
    struct shape shape = { .count = 1 + (uint32_t)prng_below(&scene->prng, PARTS_MAX) };
    uint64_t capture_at = prng_below(&scene->prng, shape.count);
    for (uint32_t i = 0; i < shape.count; i++) {
        bool after_star = i > 0 && shape.pieces[i - 1].written[0] == '*';
        if (i == capture_at) {
            shape.pieces[i] = PICK(scene, captures);
        } else if (!is_template && !after_star && prng_below(&scene->prng, 4) == 0) {
            shape.pieces[i] = PICK(scene, stars);
        } else {
            shape.pieces[i] = (struct piece){ PICK(scene, literals), LITERAL };
        }
    }
    return shape;
}

/* The shape as it is written, or a name that it matches. */
static struct span
text_of(struct scene *scene, const struct shape *shape, bool filled)
{
    struct buf text;
    buf_init(&text, &scene->mem, 1024);
    for (uint32_t i = 0; i < shape->count; i++) {
        const struct piece *piece = &shape->pieces[i];
        if (!filled || piece->kind == LITERAL) {
            buf_add_text(&text, piece->written);
        } else {
            buf_add_text(
                &text, piece->kind == SEGMENT ? PICK(scene, segments) : PICK(scene, anythings));
        }
    }
    struct span copy = arena_copy(&scene->arena, buf_span(&text));
    buf_destroy(&text);
    return copy;
}

static bool
covers(struct scene *scene, const struct policy *section, enum policy_topic_side side,
    struct span name)
{
    struct text_list patterns;
    CHECK(policy_rule_topics(section, POLICY_EXPORT, 0, side, &scene->arena, &patterns));
    for (uint32_t i = 0; i < patterns.count; i++) {
        if (pubsub_topic_matches(patterns.items[i], name, false)) {
            return true;
        }
    }
    printf("'%.*s' is not covered by '%.*s'\n", SPAN_ARGS(name), SPAN_ARGS(patterns.items[0]));
    return false;
}

static bool
is_reserved(struct span name)
{
    return pubsub_topic_matches(SPAN("mpreg.#"), name, false) ||
           pubsub_topic_matches(SPAN("reply.mpreg-bridge.*.#"), name, false);
}

static bool
one_rule_is_covered(struct scene *scene)
{
    const struct shape shapes[] = { random_shape(scene, false), random_shape(scene, false),
        random_shape(scene, true) };
    const struct span patterns[] = { text_of(scene, &shapes[0], false),
        text_of(scene, &shapes[1], false) };
    const struct policy_rule_source rule = {
        .id = SPAN("r"),
        .functions = { .items = patterns, .count = 2 },
        .set_function =
            prng_below(&scene->prng, 4) == 0 ? SPAN_NONE : text_of(scene, &shapes[2], false),
        .action = POLICY_ACCEPT,
    };
    const struct policy_source topics = {
        .subject = POLICY_TOPICS, .rules = { &rule }, .rule_count = { 1 }
    };
    const struct policy_source source = { .sections[POLICY_TOPICS] = &topics };
    struct policy_fault fault;
    struct policy *policy = policy_create(&source, &scene->mem, &fault);
    CHECK(policy != NULL);
    const struct policy *section = policy_section(policy, POLICY_TOPICS);
    bool right = true;
    for (uint32_t i = 0; right && i < NAMES; i++) {
        struct policy_name_verdict verdict;
        struct span name = text_of(scene, &shapes[i % 2], true);
        CHECK(policy_evaluate_name(section, POLICY_EXPORT, name, AT, &scene->arena, &verdict) ==
              POLICY_EVALUATED);
        right = covers(scene, section, POLICY_TOPICS_MATCHED, name);
        if (right && verdict.action == POLICY_ACCEPT) {
            scene->accepted_count++;
            right = covers(scene, section, POLICY_TOPICS_RESULTING, verdict.name) &&
                    !is_reserved(name) && !is_reserved(verdict.name);
        }
    }
    policy_unref(policy);
    arena_reset(&scene->arena);
    return right;
}

static bool
subscriptions_cover_what_a_rule_accepts(uint64_t seed)
{
    struct scene scene = { .prng = { .state = seed } };
    mem_init(&scene.mem, (size_t)16 * 1024 * 1024);
    arena_init(&scene.arena, &scene.mem);
    bool right = true;
    for (uint32_t i = 0; right && i < RULES; i++) {
        right = one_rule_is_covered(&scene);
    }
    arena_destroy(&scene.arena);
    CHECK(scene.mem.used == 0);
    CHECK(!right || scene.accepted_count > 0);
    return right;
}

static const struct property properties[] = {
    { "subscriptions_cover_what_a_rule_accepts", subscriptions_cover_what_a_rule_accepts },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
