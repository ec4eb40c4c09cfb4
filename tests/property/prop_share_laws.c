/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_share_laws.c - the laws of share and unshare on generated policies.
 *
 * The model is the drawn rules with a table of the names that each pattern matches. It uses neither
 * the pattern matcher nor the prover. The evaluator reads the edited text, and must agree with it.
 */
#include "base/prng.h"
#include "config/policy/policy_edit.h"
#include "tests/support/at.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"

#define SEED_COUNT   400u
#define RULES_MAX    5u
#define UNSHARES_MAX 3u
#define YEAR_NS      (INT64_C(365) * 24 * 3600 * (int64_t)SEC_NS)

static const char *const names[] = { "a.get", "a.put", "b.get", "a.x.get", "c.d" };

/* The sets have one bit for each of `names`: as it is, and with the prefix "eu-". */
static const struct {
    const char *text;
    const char *captured;
    unsigned names;
    unsigned prefixed_names;
} patterns[] = {
    { "a.get", "a.get", 0x01, 0 },
    { "a.put", "a.put", 0x02, 0 },
    { "a.*", "a.{x}", 0x03, 0 },
    { "a.**", "a.{x**}", 0x0b, 0 },
    { "*.get", "{x}.get", 0x05, 0x05 },
    { "**", "{x**}", 0x1f, 0x1f },
    { "eu-a.*", "eu-a.{x}", 0, 0x03 },
};

/* In place of a pattern: all names of the federation ap. */
#define TRANSIT ((unsigned)COUNT_OF(patterns))

/* Attributes of a sample. A rule demands some of them. */
enum { PUBLIC = 1, VERSION_2 = 2, OF_AP = 4, THIS_YEAR = 8, ATTRIBUTE_SETS = 16 };

/* A sample is a number: the index of its name times ATTRIBUTE_SETS, plus its attributes. */
#define SAMPLE_COUNT (ATTRIBUTE_SETS * COUNT_OF(names))

struct outcome {
    bool crosses;
    bool is_prefixed;
    uint64_t rate;
    uint64_t seconds; /* of cache or keep */
    bool replies;
};

struct rule {
    unsigned pattern;
    unsigned demands;
    bool is_expired;
    bool transit;
    struct outcome outcome;
};

struct scene {
    struct prng prng;
    struct mem mem;
    struct arena arena;
    struct policy_scope side;
    struct rule rules[RULES_MAX];
    unsigned rule_count;
    unsigned unshared; /* one bit for each pattern, and for TRANSIT */
    struct policy_yaml *first;
    struct policy_edit edit;
};

/* ---- The model ---- */

static bool
covers(unsigned pattern, unsigned sample)
{
    return pattern == TRANSIT ? (sample & OF_AP) != 0
                              : (patterns[pattern].names >> (sample / ATTRIBUTE_SETS) & 1) != 0;
}

static bool
is_in_transit(const struct scene *scene, unsigned sample)
{
    return scene->side.direction == POLICY_EXPORT && (sample & OF_AP) != 0;
}

/* A pattern promises nothing for names in transit. */
static bool
is_requested(const struct scene *scene, unsigned pattern, unsigned sample)
{
    return covers(pattern, sample) && (pattern == TRANSIT || !is_in_transit(scene, sample));
}

static struct outcome
predict(const struct scene *scene, unsigned sample)
{
    for (unsigned pattern = 0; pattern <= TRANSIT; pattern++) {
        if ((scene->unshared >> pattern & 1) != 0 && covers(pattern, sample)) {
            return (struct outcome){ .crosses = false };
        }
    }
    for (const struct rule *rule = scene->rules; rule < &scene->rules[scene->rule_count]; rule++) {
        if (covers(rule->pattern, sample) && (rule->demands & ~sample) == 0 && !rule->is_expired &&
            (!rule->outcome.crosses || rule->transit || !is_in_transit(scene, sample))) {
            return rule->outcome;
        }
    }
    return (struct outcome){ .crosses = false };
}

static bool
predicts_any(const struct scene *scene, unsigned pattern)
{
    bool crosses = false;
    for (unsigned sample = 0; sample < SAMPLE_COUNT; sample++) {
        crosses = crosses || (covers(pattern, sample) && predict(scene, sample).crosses);
    }
    return crosses;
}

/* ---- Policies ---- */

static unsigned
below(struct scene *scene, size_t count)
{
    return (unsigned)prng_below(&scene->prng, count);
}

static struct rule
draw_rule(struct scene *scene, unsigned number)
{
    struct rule rule = { .pattern = below(scene, TRANSIT - 1),
        .demands = below(scene, ATTRIBUTE_SETS) };
    rule.demands &= below(scene, ATTRIBUTE_SETS);
    rule.demands &= scene->side.subject == POLICY_FUNCTIONS ? ~0u : (unsigned)(OF_AP | THIS_YEAR);
    rule.is_expired = below(scene, 10) == 0;
    rule.outcome.crosses = below(scene, 4) > 0;
    if (rule.outcome.crosses) {
        bool has_traffic = scene->side.subject != POLICY_SERVICES;
        rule.transit = scene->side.direction == POLICY_EXPORT &&
                       ((rule.demands & OF_AP) != 0 || below(scene, 4) == 0);
        rule.outcome.is_prefixed = below(scene, 3) == 0;
        rule.outcome.rate = has_traffic && below(scene, 3) == 0 ? number + 1 : 0;
        rule.outcome.seconds = has_traffic && below(scene, 3) == 0 ? 3600 : 0;
    }
    return rule;
}

static void
write_rule(const struct scene *scene, unsigned number, struct buf *out)
{
    const struct rule *rule = &scene->rules[number];
    const char *noun = policy_subject_noun(scene->side.subject);
    const char *captured = patterns[rule->pattern].captured;
    struct reason text;
    reason_set(&text, "    - {id: r%u, match: {%s: '%s'%s%s%s}", number, noun,
        rule->outcome.is_prefixed ? captured : patterns[rule->pattern].text,
        rule->demands & PUBLIC ? ", tags: {any: [public]}" : "",
        rule->demands & VERSION_2 ? ", version: '>=2.0.0'" : "",
        rule->demands & OF_AP ? ", origin: ap, path: {max_hops: 2}" : "");
    if (rule->is_expired || (rule->demands & THIS_YEAR) != 0) {
        reason_add(
            &text, ", valid: {until: %s-01-01T00:00:00Z}", rule->is_expired ? "2020" : "2027");
    }
    if (rule->outcome.is_prefixed) {
        reason_add(&text, ", set: {%s: 'eu-%s'}", noun, captured);
    }
    if (rule->outcome.rate > 0) {
        reason_add(&text, ", limits: {rate: %u/s}", (unsigned)rule->outcome.rate);
    }
    if (rule->outcome.seconds > 0) {
        reason_add(
            &text, ", %s: {for: 1h}", scene->side.subject == POLICY_TOPICS ? "keep" : "cache");
    }
    reason_add(&text, "%s, action: %s}\n", rule->transit ? ", transit: true" : "",
        rule->outcome.crosses ? "accept" : "reject");
    buf_add_text(out, text.text);
}

static struct span
write_file(struct scene *scene, const char *head, unsigned first, unsigned end)
{
    static const char *const sections[] = { "", "topics:\n ", "services:\n " };
    struct buf text;
    buf_init(&text, &scene->mem, YAML_FILE_SIZE_MAX);
    buf_add_text(&text, head);
    buf_add_text(&text, sections[scene->side.subject]);
    buf_add_text(&text,
        scene->side.direction == POLICY_EXPORT ? "export:\n  rules:\n" : "import:\n  rules:\n");
    for (unsigned i = first; i < end; i++) {
        scene->rules[i] = draw_rule(scene, i);
        write_rule(scene, i, &text);
    }
    const struct span copy = arena_copy(&scene->arena, buf_span(&text));
    buf_destroy(&text);
    return copy;
}

static void
draw_policy(struct scene *scene)
{
    struct yaml_errors errors;
    struct reason head;
    scene->side.subject = below(scene, POLICY_SUBJECT_COUNT);
    scene->side.direction = below(scene, 3) == 0 ? POLICY_IMPORT : POLICY_EXPORT;
    scene->rule_count = 1 + below(scene, RULES_MAX);
    unsigned included = below(scene, scene->rule_count + 1);
    reason_set(
        &head, "policy: p\nfederation: us\nlinks: eu\n%s", included > 0 ? "include: i.yaml\n" : "");
    const struct policy_yaml_part part = { "i.yaml", write_file(scene, "", 0, included) };
    const struct policy_yaml_sent sent = { "p.yaml",
        write_file(scene, head.text, included, scene->rule_count), &part, included > 0 };
    yaml_errors_init(&errors);
    scene->first = policy_yaml_load_sent(&sent, NULL, &scene->mem, &errors);
    scene->edit.loaded = policy_yaml_load_sent(&sent, NULL, &scene->mem, &errors);
    if (scene->first == NULL) {
        yaml_errors_print(&errors, stderr);
    }
    CHECK(scene->first != NULL && scene->edit.loaded != NULL);
    yaml_errors_destroy(&errors);
}

/* ---- The edited policy ---- */

static struct outcome
observe(struct scene *scene, unsigned sample)
{
    const enum policy_direction direction = scene->side.direction;
    const struct policy *section = policy_section(scene->edit.loaded->policy, scene->side.subject);
    const struct span path[] = { SPAN("ap"), direction == POLICY_EXPORT ? SPAN("us") : SPAN("eu") };
    const struct span tag = SPAN("public");
    const struct wall at = { .ns = AT.ns + (sample & THIS_YEAR ? 0 : YEAR_NS) };
    struct advertisement in =
        policy_test_advertisement(span_from_text(names[sample / ATTRIBUTE_SETS]));
    struct policy_verdict verdict;
    in.path = (struct text_list){ .items = &path[sample & OF_AP ? 0 : 1],
        .count = sample & OF_AP ? 2 : 1 };
    in.origin = in.path.items[0];
    in.tags = (struct text_list){ .items = &tag, .count = sample & PUBLIC };
    in.identity.version.major = sample & VERSION_2 ? 2 : 1;
    CHECK(
        policy_evaluate(section, direction, &in, at, &scene->arena, &verdict) == POLICY_EVALUATED);
    if (verdict.action == POLICY_REJECT) {
        return (struct outcome){ .crosses = false };
    }
    const struct policy_call_limits *limits = policy_rule_limits(section, direction, verdict.rule);
    const struct policy_cache *cache = policy_rule_cache(section, direction, verdict.rule);
    const struct policy_keep keep = policy_rule_keep(section, direction, verdict.rule);
    return (struct outcome){ .crosses = true,
        .is_prefixed = span_starts_with(verdict.out.identity.name, SPAN("eu-")),
        .rate = limits == NULL ? 0 : limits->rate,
        .replies = direction == POLICY_EXPORT && verdict.replies,
        .seconds = cache != NULL ? cache->terms.for_ms / 1000 : keep.for_ns / SEC_NS };
}

static bool
is_equal(struct outcome a, struct outcome b)
{
    return a.crosses == b.crosses && a.is_prefixed == b.is_prefixed && a.rate == b.rate &&
           a.seconds == b.seconds && a.replies == b.replies;
}

static bool
agrees_with_model(struct scene *scene)
{
    bool agrees = true;
    for (unsigned sample = 0; agrees && sample < SAMPLE_COUNT; sample++) {
        agrees = is_equal(observe(scene, sample), predict(scene, sample));
    }
    return agrees;
}

static unsigned
draw_pattern(struct scene *scene)
{
    return below(scene, TRANSIT + (scene->side.direction == POLICY_EXPORT));
}

static struct policy_scope
scope_of(const struct scene *scene, unsigned pattern)
{
    struct policy_scope scope = scene->side;
    scope.pattern = pattern == TRANSIT ? NULL : patterns[pattern].text;
    scope.origin = pattern == TRANSIT ? "ap" : NULL;
    return scope;
}

static bool
unshare(struct scene *scene, unsigned pattern)
{
    scene->unshared |= 1u << pattern;
    return policy_edit_unshare(&scene->edit, scope_of(scene, pattern), NULL) &&
           agrees_with_model(scene);
}

static bool
share(struct scene *scene, unsigned pattern)
{
    return policy_edit_share(
        &scene->edit, scope_of(scene, pattern), (struct policy_edit_terms){ 0 });
}

static bool
has_remark(const struct scene *scene, const char *words)
{
    return strstr(scene->edit.remark.text, words) != NULL;
}

/* ---- The laws ---- */

static bool
check_option(struct scene *scene)
{
    unsigned pattern = draw_pattern(scene);
    bool is_off = below(scene, 3) == 0;
    bool is_topic = scene->side.subject == POLICY_TOPICS;
    struct policy_edit_terms terms = { .replies = is_topic && !is_off &&
                                                  scene->side.direction == POLICY_EXPORT &&
                                                  below(scene, 2) == 0 };
    *(is_topic ? &terms.keep : &terms.cache) = is_off ? POLICY_EDIT_OFF : "2h";
    bool was_shared = predicts_any(scene, pattern);
    bool holds = below(scene, 3) > 0 || unshare(scene, draw_pattern(scene));
    if (scene->side.subject == POLICY_SERVICES || (!is_off && !was_shared)) {
        return holds;
    }
    if (!policy_edit_share(&scene->edit, scope_of(scene, pattern), terms)) {
        return holds && (has_remark(scene, "cannot be split") || !predicts_any(scene, pattern));
    }
    for (unsigned sample = 0; holds && sample < SAMPLE_COUNT; sample++) {
        const struct outcome was = predict(scene, sample);
        const struct outcome is = observe(scene, sample);
        struct outcome wanted = was;
        if (was.crosses && covers(pattern, sample)) {
            wanted.seconds = is_off ? 0 : 7200;
            wanted.replies = terms.replies;
        }
        holds =
            is_equal(is, wanted) || (!is_requested(scene, pattern, sample) && is_equal(is, was));
    }
    return holds;
}

/* Several unshares are undone in any order. */
static bool
check_undo(struct scene *scene)
{
    unsigned drawn[UNSHARES_MAX];
    unsigned count = 0;
    unsigned taken = 0;
    bool holds = true;
    for (unsigned i = 0; i < UNSHARES_MAX; i++) {
        unsigned pattern = draw_pattern(scene);
        if ((taken >> pattern & 1) == 0 && predicts_any(scene, pattern)) {
            taken |= 1u << pattern;
            drawn[count++] = pattern;
        }
    }
    for (unsigned i = 0; holds && i < 2 * count; i++) {
        holds = unshare(scene, drawn[i % count]);
    }
    while (holds && count > 0) {
        unsigned at = below(scene, count);
        scene->unshared &= ~(1u << drawn[at]);
        holds = share(scene, drawn[at]) && agrees_with_model(scene);
        drawn[at] = drawn[--count];
    }
    const struct policy_yaml *last = scene->edit.loaded;
    /* Policies that are equal outside each of two separate scopes are equal everywhere. */
    for (unsigned pattern = 0; holds && pattern < 2; pattern++) {
        const struct policy_scope scope = scope_of(scene, pattern);
        holds = policy_scope_confines(&scope, scene->first, last, &scene->arena);
    }
    return holds && span_equal(yaml_doc_text(scene->first->doc), yaml_doc_text(last->doc)) &&
           (last->included_count == 0 || span_equal(yaml_doc_text(scene->first->included[0]),
                                             yaml_doc_text(last->included[0])));
}

/* Whether an accepting rule for the sample's name and route exists, whatever else it demands. */
static bool
has_rule_for(const struct scene *scene, unsigned sample)
{
    bool is_found = false;
    for (const struct rule *rule = scene->rules; rule < &scene->rules[scene->rule_count]; rule++) {
        is_found =
            is_found || (rule->outcome.crosses && covers(rule->pattern, sample) &&
                            (is_in_transit(scene, sample) ? rule->transit
                                                          : !is_in_transit(scene, rule->demands)));
    }
    return is_found;
}

/* A plain share, also inside or around an earlier unshare of another pattern. */
static bool
check_share(struct scene *scene)
{
    const struct scene original = *scene;
    unsigned pattern = draw_pattern(scene);
    unsigned other = draw_pattern(scene);
    bool holds = other == pattern || !predicts_any(scene, other) || unshare(scene, other);
    if (!share(scene, pattern)) {
        return holds && has_remark(scene, "rule '");
    }
    for (unsigned sample = 0; holds && sample < SAMPLE_COUNT; sample++) {
        const struct outcome is = observe(scene, sample);
        const struct outcome was = predict(scene, sample);
        if (was.crosses || !covers(pattern, sample)) {
            holds = is_equal(is, was);
        } else if (!is.crosses) {
            holds = !is_requested(scene, pattern, sample) || has_remark(scene, "rule");
        } else if (predict(&original, sample).crosses) {
            holds = is_equal(is, predict(&original, sample));
        } else {
            holds = is_requested(scene, pattern, sample) &&
                    (!has_rule_for(scene, sample) || scene->edit.bypassed.text[0] != '\0');
        }
    }
    return holds;
}

static bool
check_rename(struct scene *scene)
{
    unsigned pattern = below(scene, 2) == 0 ? TRANSIT - 1 : below(scene, TRANSIT);
    const struct policy_scope scope = scope_of(scene, pattern);
    bool holds = unshare(scene, pattern);
    bool remains = false;
    for (unsigned sample = 0; sample < SAMPLE_COUNT; sample++) {
        remains = remains ||
                  (predict(scene, sample).is_prefixed &&
                      (patterns[pattern].prefixed_names >> (sample / ATTRIBUTE_SETS) & 1) != 0);
    }
    return holds &&
           (!remains ||
               policy_scope_prove_no_result(&scope, scene->edit.loaded, &scene->arena).result ==
                   PROVE_BROKEN);
}

static bool
holds_for(uint64_t seed, bool (*check)(struct scene *scene))
{
    struct scene scene = { .prng = { .state = seed }, .side.since = AT, .edit.mem = &scene.mem };
    mem_init(&scene.mem, (size_t)256 * 1024 * 1024);
    arena_init(&scene.arena, &scene.mem);
    draw_policy(&scene);
    bool holds = agrees_with_model(&scene) && check(&scene);
    const struct policy_yaml *last = scene.edit.loaded;
    if (!holds) {
        const struct span included =
            last->included_count > 0 ? yaml_doc_text(last->included[0]) : SPAN("");
        printf("%.*s%.*s%s\n", SPAN_ARGS(included), SPAN_ARGS(yaml_doc_text(last->doc)),
            scene.edit.remark.text);
    }
    policy_yaml_free(scene.first);
    policy_yaml_free(scene.edit.loaded);
    arena_destroy(&scene.arena);
    CHECK(scene.mem.used == 0);
    return holds;
}

static bool
an_option_keeps_the_reach(uint64_t seed)
{
    return holds_for(seed, check_option);
}

static bool
share_undoes_unshare_exactly(uint64_t seed)
{
    return holds_for(seed, check_undo);
}

static bool
share_reports_each_surprise(uint64_t seed)
{
    return holds_for(seed, check_share);
}

static bool
a_renamed_name_is_found(uint64_t seed)
{
    return holds_for(seed, check_rename);
}

static const struct property properties[] = {
    { "an_option_keeps_the_reach", an_option_keeps_the_reach },
    { "share_undoes_unshare_exactly", share_undoes_unshare_exactly },
    { "share_reports_each_surprise", share_reports_each_surprise },
    { "a_renamed_name_is_found", a_renamed_name_is_found },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
