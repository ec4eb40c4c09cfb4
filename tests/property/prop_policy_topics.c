/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_policy_topics.c - the subscription patterns of a topic rule cover every name that it matches and every name that it
 * makes, and no reserved topic is accepted. Proofs about a section agree with its verdicts.
 * Random rules, with names built from their patterns.
 */
#include "base/buf.h"
#include "base/prng.h"
#include "bridge/topics/rules/topic_filter.h"
#include "core/wire/pubsub.h"
#include "policy/pattern.h"
#include "policy/prove/policy_prove.h"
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
    uint64_t accepted_count; /* names that were accepted, or asserts that hold */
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

/* A subscription that wants `made` asks for `name`. It is `made` with wildcards in place of some segments, and between them. */
static bool
is_asked_for(struct scene *scene, const struct policy *section, struct span name, struct span made)
{
    static const char *const wildcards[] = { "*.", "#.", "#.*." };
    struct text_list patterns;
    struct buf text;
    bool is_asked = false;
    buf_init(&text, &scene->mem, 4096);
    for (size_t at = 0; at <= made.size; at += span_find(span_after(made, at), '.') + 1) {
        if (prng_below(&scene->prng, 3) == 0) {
            buf_add_text(&text, PICK(scene, wildcards));
        } else {
            buf_add(&text, span_part(made, at, span_find(span_after(made, at), '.')));
            buf_add_text(&text, prng_below(&scene->prng, 6) == 0 ? ".#." : ".");
        }
    }
    const struct span wanted = span_from(text.data, text.size - 1);
    CHECK(policy_rule_topics_for(section, POLICY_EXPORT, 0, wanted, &scene->arena, &patterns));
    for (uint32_t i = 0; i < patterns.count; i++) {
        is_asked = is_asked || pubsub_topic_matches(patterns.items[i], name, false);
    }
    is_asked =
        is_asked &&
        topic_filter_passes(topic_filter_encode(&patterns, &(struct topic_filter){ { 0 } }), name);
    if (!is_asked) {
        printf("'%.*s' wants '%.*s', but does not ask for '%.*s'\n", SPAN_ARGS(wanted),
            SPAN_ARGS(made), SPAN_ARGS(name));
    }
    buf_destroy(&text);
    return is_asked;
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
        struct policy_verdict verdict;
        struct span name = text_of(scene, &shapes[i % 2], true);
        CHECK(policy_evaluate_name(section, POLICY_EXPORT, name, AT, &scene->arena, &verdict) ==
              POLICY_EVALUATED);
        right = covers(scene, section, POLICY_TOPICS_MATCHED, name);
        if (right && verdict.action == POLICY_ACCEPT) {
            scene->accepted_count++;
            right = covers(scene, section, POLICY_TOPICS_RESULTING, verdict.out.identity.name) &&
                    is_asked_for(scene, section, name, verdict.out.identity.name) &&
                    !is_reserved(name) && !is_reserved(verdict.out.identity.name);
        }
    }
    policy_unref(policy);
    arena_reset(&scene->arena);
    return right;
}

static bool
matches(struct scene *scene, struct span text, struct span name)
{
    struct pattern pattern;
    CHECK(pattern_compile(text, &scene->arena, &pattern) == PATTERN_OK);
    return pattern_match(&pattern, name, NULL);
}

/* Whether the verdict on this name contradicts the assert. */
static bool
breaks(struct scene *scene, const struct policy *policy, const struct policy_assert *assert,
    struct span name)
{
    const struct policy_query *query = &assert->query;
    struct policy_verdict verdict;
    CHECK(policy_evaluate_name(policy_section(policy, assert->subject), assert->direction, name, AT,
              &scene->arena, &verdict) == POLICY_EVALUATED);
    size_t dot = span_find(name, '.');
    bool exists = assert->subject == POLICY_TOPICS || (dot > 0 && dot + 1 < name.size);
    if (!exists || !matches(scene, query->match.functions.items[0], name)) {
        return false;
    }
    if (assert->claim == POLICY_ALWAYS) {
        return verdict.action == POLICY_REJECT;
    }
    return verdict.action == POLICY_ACCEPT &&
           (query->as_functions.count == 0 ||
               matches(scene, query->as_functions.items[0], verdict.out.identity.name));
}

static bool
one_proof_agrees(struct scene *scene)
{
    static const char *const patterns[] = { "{x**}", "a.{x**}", "{x}", "{x}.b", "mpreg{x**}",
        "reply.{x**}", "a.{x}", "ech{x}" };
    static const char *const templates[] = { "", "", "a.{x}", "mpreg.{x}", "m{x}", "reply.{x}",
        "a.b", "echo" };
    static const char *const names[] = { "a", "a.", ".a", "a.a", "a.b", "a.b.c", "x.b", "echo",
        "preg", "preg.b", "mpreg", "mpreg.b", "mpregs", "a.preg", "reply.a", "reply.mpreg-bridge.a",
        "a.mpreg-bridge.a", "mpreg-bridge.b" };
    struct span texts[5];
    struct policy_rule_source rules[3];
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        texts[i] = span_from_text(PICK(scene, patterns));
    }
    for (size_t i = 0; i < COUNT_OF(rules); i++) {
        bool accepts = prng_below(&scene->prng, 4) > 0;
        rules[i] = (struct policy_rule_source){ .id = span_from(&"abc"[i], 1),
            .functions = { .items = &texts[i], .count = 1 },
            .set_function = span_from_text(accepts ? PICK(scene, templates) : ""),
            .action = accepts ? POLICY_ACCEPT : POLICY_REJECT };
    }
    struct policy_assert assert = {
        .claim = prng_below(&scene->prng, 2) == 0 ? POLICY_NEVER : POLICY_ALWAYS,
        .subject = prng_below(&scene->prng, 2) == 0 ? POLICY_TOPICS : POLICY_SERVICES,
        .direction = prng_below(&scene->prng, 2) == 0 ? POLICY_EXPORT : POLICY_IMPORT,
        .query.match.functions = { .items = &texts[3], .count = 1 },
    };
    assert.query.as_functions = (struct text_list){ &texts[4],
        assert.claim == POLICY_NEVER &&prng_below(&scene->prng, 2) == 0 };
    uint32_t count = (uint32_t)prng_below(&scene->prng, COUNT_OF(rules) + 1);
    const struct policy_source section = {
        .subject = assert.subject, .rules = { rules, rules }, .rule_count = { count, count }
    };
    struct policy_source source = { .name = SPAN("p") };
    source.sections[assert.subject] = count == 0 ? NULL : &section;
    struct policy_fault fault;
    struct policy_proof proof;
    struct policy *policy = policy_create(&source, &scene->mem, &fault);
    CHECK(policy != NULL);
    policy_prove(policy, &assert, &(struct policy_border){ .since = AT }, &scene->arena, &proof);
    bool right =
        proof.result == PROVE_HOLDS ||
        (proof.result == PROVE_BROKEN && breaks(scene, policy, &assert, proof.in.identity.name));
    for (size_t i = 0; right && proof.result == PROVE_HOLDS && i < COUNT_OF(names); i++) {
        right = !breaks(scene, policy, &assert, span_from_text(names[i]));
    }
    scene->accepted_count += proof.result == PROVE_HOLDS;
    policy_unref(policy);
    arena_reset(&scene->arena);
    return right;
}

static bool
holds_for_many(uint64_t seed, bool (*holds_once)(struct scene *scene))
{
    struct scene scene = { .prng = { .state = seed } };
    mem_init(&scene.mem, (size_t)16 * 1024 * 1024);
    arena_init(&scene.arena, &scene.mem);
    bool right = true;
    for (uint32_t i = 0; right && i < RULES; i++) {
        right = holds_once(&scene);
    }
    arena_destroy(&scene.arena);
    CHECK(scene.mem.used == 0);
    CHECK(!right || scene.accepted_count > 0);
    return right;
}

static bool
subscriptions_cover_what_a_rule_accepts(uint64_t seed)
{
    return holds_for_many(seed, one_rule_is_covered);
}

static bool
proofs_agree_with_verdicts(uint64_t seed)
{
    return holds_for_many(seed, one_proof_agrees);
}

static const struct property properties[] = {
    { "proofs_agree_with_verdicts", proofs_agree_with_verdicts },
    { "subscriptions_cover_what_a_rule_accepts", subscriptions_cover_what_a_rule_accepts },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
