/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_policy_edit.c - share and unshare on random policies in many styles. The evaluator judges the result, so that the editor's
 * own proof is not trusted.
 */
#include "base/prng.h"
#include "config/policy/policy_edit.h"
#include "policy/pattern.h"
#include "tests/support/at.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"

#define SEED_COUNT 200u
#define EDITS      6u
#define COMMENT    "# caf\xc3\xa9 - [a, b]: \xf0\x9f\x99\x82"

#define PICK(scene_, list_) ((list_)[prng_below(&(scene_)->prng, COUNT_OF(list_))])

static const char *const names[] = { "a.get", "a.put", "b.get", "a.x.get", "c.d" };
static const char *const patterns[] = { "a.get", "a.put", "a.*", "a.**", "*.get", "c.d", "**" };
static const char *const matches[] = { "a.get", "'a.*'", "\"**\"", "[a.put, 'b.*']",
    "['*.get', c.d, a.put,]", "'@some'", "*listed" };

struct scene {
    struct prng prng;
    struct mem mem;
    struct arena arena;
    struct buf text;
    const char *newline;
    unsigned indent;
    struct policy_edit edit;
};

static bool
chance(struct scene *scene, uint32_t per_mille)
{
    return prng_chance(&scene->prng, per_mille);
}

static void
add_line(struct scene *scene, unsigned column, const char *text)
{
    struct reason line;
    reason_set(&line, "%s%*s%s", scene->newline, (int)column, "", text);
    buf_add_text(&scene->text, line.text);
}

/* `gap` stands between the keys. */
static struct reason
draw_rule(struct scene *scene, const struct policy_scope *side, unsigned number, const char *gap)
{
    struct reason rule;
    bool accepts = chance(scene, 750);
    reason_set(&rule, "id: r%u%smatch: {%s: %s%s}%s", number, gap,
        policy_subject_noun(side->subject), PICK(scene, matches),
        chance(scene, 150) ? ", origin: ap" : "", gap);
    if (accepts && side->direction == POLICY_EXPORT && chance(scene, 300)) {
        reason_add(&rule, "transit: true%s", gap);
    }
    if (accepts && side->subject == POLICY_FUNCTIONS && chance(scene, 300)) {
        reason_add(
            &rule, "%s%s", chance(scene, 500) ? "cache: {for: 1s}" : "limits: {rate: 5/s}", gap);
    }
    reason_add(&rule, "action: %s", accepts ? "accept" : "reject");
    return rule;
}

static void
add_block_rules(
    struct scene *scene, const struct policy_scope *side, unsigned count, unsigned column)
{
    buf_add_text(&scene->text, chance(scene, 200) ? " " COMMENT : "");
    for (unsigned i = 0; i < count; i++) {
        struct reason gap;
        bool is_flow = chance(scene, 500);
        reason_set(&gap, "%s%*s", scene->newline, (int)column + 2, "");
        if (chance(scene, 300)) {
            add_line(scene, column, chance(scene, 700) ? COMMENT : "");
        }
        add_line(scene, column, is_flow ? "- {" : "- ");
        buf_add_text(&scene->text, draw_rule(scene, side, i, is_flow ? ", " : gap.text).text);
        buf_add_text(&scene->text, is_flow ? "}" : "");
        buf_add_text(&scene->text, chance(scene, 200) ? " # of this rule" : "");
    }
}

static void
add_flow_rules(
    struct scene *scene, const struct policy_scope *side, unsigned count, unsigned column)
{
    bool has_lines = chance(scene, 500);
    buf_add_text(&scene->text, " [");
    for (unsigned i = 0; i < count; i++) {
        if (has_lines) {
            add_line(scene, column, COMMENT);
            add_line(scene, column, "");
        }
        buf_add_text(&scene->text, "{");
        buf_add_text(&scene->text, draw_rule(scene, side, i, ", ").text);
        buf_add_text(&scene->text, i + 1 < count || chance(scene, 200) ? "}, " : "}");
    }
    if (has_lines && chance(scene, 500)) {
        add_line(scene, column, "");
    }
    buf_add_text(&scene->text, "]");
}

static void
add_side(struct scene *scene, const struct policy_scope *side, unsigned column)
{
    static const char *const empty[] = { "", " ~", " {}", " {rules: []}", " {rules: }" };
    unsigned count = (unsigned)prng_below(&scene->prng, 4);
    add_line(scene, column, side->direction == POLICY_EXPORT ? "export:" : "import:");
    if (chance(scene, 150)) {
        buf_add_text(&scene->text, PICK(scene, empty));
        return;
    }
    column += scene->indent;
    add_line(scene, column, count > 0 && chance(scene, 100) ? "rules: &unused-list" : "rules:");
    if (chance(scene, 350)) {
        add_flow_rules(scene, side, count, column + scene->indent);
    } else {
        add_block_rules(scene, side, count, column + (chance(scene, 300) ? 0 : scene->indent));
    }
}

static struct policy_yaml *
load(struct scene *scene, struct span text)
{
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        policy_yaml_load_text("p.yaml", text, &yaml_process_environment, &scene->mem, &errors);
    if (loaded == NULL) {
        yaml_errors_print(&errors, stderr);
    }
    yaml_errors_destroy(&errors);
    CHECK(loaded != NULL);
    return loaded;
}

static void
draw_policy(struct scene *scene)
{
    static const char *const head[] = { "policy: p", "federation: us", "links: eu",
        "x-names: &listed [b.get, a.get]", "define: {some: [c.d, 'a.x.*']}" };
    struct policy_scope side = { .subject = POLICY_FUNCTIONS };
    scene->newline = chance(scene, 300) ? "\r\n" : "\n";
    scene->indent = chance(scene, 300) ? 4 : 2;
    buf_add_text(&scene->text, COMMENT);
    for (size_t i = 0; i < COUNT_OF(head); i++) {
        add_line(scene, 0, head[i]);
    }
    for (; side.subject < POLICY_SUBJECT_COUNT && chance(scene, 850); side.subject++) {
        if (side.subject != POLICY_FUNCTIONS) {
            add_line(scene, 0, side.subject == POLICY_TOPICS ? "topics:" : "services:");
        }
        for (side.direction = 0; side.direction <= POLICY_IMPORT; side.direction++) {
            if (chance(scene, 850)) {
                add_side(scene, &side, side.subject == POLICY_FUNCTIONS ? 0 : scene->indent);
            }
        }
    }
    buf_add_text(&scene->text, chance(scene, 700) ? scene->newline : "");
    scene->edit = (struct policy_edit){ load(scene, buf_span(&scene->text)), .mem = &scene->mem };
}

/* ---- Judging ---- */

struct change {
    struct policy_scope scope;
    struct policy_edit_terms terms;
    bool shares;
    bool undoes; /* a share after an unshare of the same scope */
};

struct sample {
    enum policy_subject subject;
    enum policy_direction direction;
    const char *name;
    bool is_of_ap;
};

static struct policy_verdict
judge(struct scene *scene, const struct policy_yaml *policy, const struct sample *sample)
{
    const struct span path[] = { SPAN("ap"),
        sample->direction == POLICY_EXPORT ? SPAN("us") : SPAN("eu") };
    struct advertisement in = policy_test_advertisement(span_from_text(sample->name));
    struct policy_verdict verdict;
    in.path =
        (struct text_list){ .items = &path[!sample->is_of_ap], .count = 1u + sample->is_of_ap };
    in.origin = in.path.items[0];
    CHECK(policy_evaluate(policy_section(policy->policy, sample->subject), sample->direction, &in,
              AT, &scene->arena, &verdict) == POLICY_EVALUATED);
    verdict.out.path = (struct text_list){ .count = 0 };
    return verdict;
}

static bool
is_named(struct scene *scene, const struct policy_scope *scope, const struct sample *sample)
{
    struct pattern pattern;
    CHECK(scope->pattern == NULL ||
          pattern_compile(span_from_text(scope->pattern), &scene->arena, &pattern) == PATTERN_OK);
    return scope->subject == sample->subject && scope->direction == sample->direction &&
           (scope->pattern == NULL ? sample->is_of_ap
                                   : pattern_match(&pattern, span_from_text(sample->name), NULL));
}

static uint32_t
cache_ms(const struct policy_yaml *policy, const struct sample *sample,
    const struct policy_verdict *verdict)
{
    const struct policy_cache *cache =
        sample->subject == POLICY_FUNCTIONS && verdict->action == POLICY_ACCEPT
            ? policy_rule_cache(policy->policy, sample->direction, verdict->rule)
            : NULL;
    return cache == NULL ? 0 : cache->terms.for_ms;
}

static bool
is_right(struct scene *scene, const struct policy_yaml *before, const struct change *change,
    const struct sample *sample)
{
    const struct policy_yaml *after = scene->edit.loaded;
    const struct policy_verdict was = judge(scene, before, sample);
    const struct policy_verdict is = judge(scene, after, sample);
    bool stays =
        was.action == is.action &&
        (is.action == POLICY_REJECT || span_equal(was.out.identity.name, is.out.identity.name));
    if (!is_named(scene, &change->scope, sample)) {
        return stays && span_equal(was.rule_id, is.rule_id) &&
               cache_ms(before, sample, &was) == cache_ms(after, sample, &is);
    }
    if (!change->shares) {
        return is.action == POLICY_REJECT;
    }
    bool was_unshared = span_starts_with(was.rule_id, SPAN("unshared-"));
    if (sample->is_of_ap && sample->direction == POLICY_EXPORT && change->scope.origin == NULL) {
        return stays || was_unshared;
    }
    if (is.action == POLICY_REJECT) {
        struct reason named;
        reason_set(&named, "rule '%.*s'", SPAN_ARGS(is.rule_id));
        /* An option or an undo adds no rule, and says that the default keeps the rest. */
        return stays && (strstr(scene->edit.remark.text, named.text) != NULL ||
                            ((change->terms.cache != NULL || change->undoes) &&
                                strstr(scene->edit.remark.text, "would add a rule") != NULL));
    }
    const struct policy_scope_rules rules = policy_scope_rules(&change->scope, before);
    bool was_default = was.rule == POLICY_NO_RULE ||
                       (was.rule + 1 == rules.count &&
                           text_list_has(&rules.items[was.rule].functions, SPAN("**")) &&
                           rules.items[was.rule].origins.count == 0);
    const char *cache = change->terms.cache;
    return (stays || (was.action == POLICY_REJECT && (was_default || was_unshared))) &&
           span_starts_with(is.out.identity.name, span_from_text(change->terms.prefix)) &&
           (cache == NULL ||
               cache_ms(after, sample, &is) == (strcmp(cache, "9s") == 0 ? 9000u : 0u));
}

static size_t
count_of(struct span text, const char *part)
{
    size_t count = 0;
    for (; text.size > 0; text = span_after(text, 1)) {
        count += span_starts_with(text, span_from_text(part));
    }
    return count;
}

static bool
keeps_style(const struct scene *scene, struct span before, struct span after)
{
    return count_of(before, COMMENT) == count_of(after, COMMENT) &&
           count_of(after, "\n") == count_of(after, scene->newline) &&
           (before.data[before.size - 1] != '\n' || after.data[after.size - 1] == '\n');
}

static bool
perform(struct scene *scene, const struct change *change)
{
    return change->shares ? policy_edit_share(&scene->edit, change->scope, change->terms)
                          : policy_edit_unshare(&scene->edit, change->scope, NULL);
}

static struct change
draw_change(struct scene *scene)
{
    static const char *const caches[] = { NULL, NULL, "9s", POLICY_EDIT_OFF };
    struct change change = { .scope.since = AT, .shares = chance(scene, 500) };
    struct policy_scope *scope = &change.scope;
    scope->subject = chance(scene, 500)
                         ? POLICY_FUNCTIONS
                         : (enum policy_subject)prng_below(&scene->prng, POLICY_SUBJECT_COUNT);
    scope->direction = chance(scene, 600) ? POLICY_EXPORT : POLICY_IMPORT;
    scope->origin = scope->direction == POLICY_EXPORT && chance(scene, 200) ? "ap" : NULL;
    scope->pattern = scope->origin == NULL ? PICK(scene, patterns) : NULL;
    change.terms.prefix = scope->direction == POLICY_IMPORT && chance(scene, 400) ? "eu-" : NULL;
    change.terms.cache = scope->subject == POLICY_FUNCTIONS ? PICK(scene, caches) : NULL;
    change.undoes = change.shares && policy_edit_find_state(&scene->edit, *scope).is_unshared;
    return change;
}

static bool
changes_what_is_named(struct scene *scene)
{
    const struct change change = draw_change(scene);
    struct policy_yaml *before = load(scene, yaml_doc_text(scene->edit.loaded->doc));
    bool done = perform(scene, &change);
    const struct span text = arena_copy(&scene->arena, yaml_doc_text(scene->edit.loaded->doc));
    /* Only share may refuse, and only for a rule that it names or an option without a rule. */
    bool holds = done ? keeps_style(scene, yaml_doc_text(before->doc), text)
                      : change.shares &&
                            (strncmp(scene->edit.remark.text, "rule '", 6) == 0 ||
                                (change.terms.cache != NULL &&
                                    strncmp(scene->edit.remark.text, "no rule accepts", 15) == 0));
    for (unsigned i = 0; done && holds && i < 12 * COUNT_OF(names); i++) {
        const struct sample sample = { i % 3, i / 3 % 2, names[i / 12], i / 6 % 2 == 1 };
        holds = is_right(scene, before, &change, &sample);
    }
    holds =
        holds &&
        (!done || change.undoes ||
            (perform(scene, &change) && span_equal(text, yaml_doc_text(scene->edit.loaded->doc))));
    if (!holds) {
        printf("%s %s %s: %s\n%.*s\n---\n%.*s\n", change.shares ? "share" : "unshare",
            policy_side_name(change.scope.subject, change.scope.direction),
            change.scope.pattern == NULL ? "transit" : change.scope.pattern,
            scene->edit.remark.text, SPAN_ARGS(yaml_doc_text(before->doc)), SPAN_ARGS(text));
    }
    policy_yaml_free(before);
    return holds;
}

/* A name is unshared and shared again: below a wildcard, or after a share has added its rule. */
static bool
is_undone_exactly(struct scene *scene)
{
    struct change change = { .scope = draw_change(scene).scope };
    change.scope.origin = NULL;
    change.scope.pattern = "a.new";
    struct sample sample = { change.scope.subject, change.scope.direction, "a.new", true };
    enum policy_action of_ap = judge(scene, scene->edit.loaded, &sample).action;
    sample.is_of_ap = false;
    const struct policy_verdict was = judge(scene, scene->edit.loaded, &sample);
    change.shares = was.action == POLICY_REJECT;
    if (policy_scope_rules(&change.scope, scene->edit.loaded).count == 0 ||
        (change.shares && (was.rule != POLICY_NO_RULE || of_ap == POLICY_ACCEPT))) {
        return true;
    }
    if (change.shares && !perform(scene, &change)) {
        return false;
    }
    const struct span text = arena_copy(&scene->arena, yaml_doc_text(scene->edit.loaded->doc));
    change.shares = false;
    bool holds =
        perform(scene, &change) && !span_equal(text, yaml_doc_text(scene->edit.loaded->doc));
    change.shares = !change.shares;
    holds = holds && perform(scene, &change) &&
            span_equal(text, yaml_doc_text(scene->edit.loaded->doc));
    if (!holds) {
        printf("%.*s\n---\n%.*s\n", SPAN_ARGS(text),
            SPAN_ARGS(yaml_doc_text(scene->edit.loaded->doc)));
    }
    return holds;
}

static bool
holds_for_edits(uint64_t seed, bool (*property)(struct scene *scene))
{
    struct scene scene = { .prng = { .state = seed } };
    mem_init(&scene.mem, (size_t)256 * 1024 * 1024);
    arena_init(&scene.arena, &scene.mem);
    buf_init(&scene.text, &scene.mem, YAML_FILE_SIZE_MAX);
    draw_policy(&scene);
    bool holds = true;
    for (unsigned i = 0; holds && i < EDITS; i++) {
        holds = property(&scene);
    }
    policy_yaml_free(scene.edit.loaded);
    buf_destroy(&scene.text);
    arena_destroy(&scene.arena);
    CHECK(scene.mem.used == 0);
    return holds;
}

static bool
edits_change_exactly_what_is_named(uint64_t seed)
{
    return holds_for_edits(seed, changes_what_is_named);
}

static bool
the_reverse_edit_restores_each_byte(uint64_t seed)
{
    return holds_for_edits(seed, is_undone_exactly);
}

static const struct property properties[] = {
    { "edits_change_exactly_what_is_named", edits_change_exactly_what_is_named },
    { "the_reverse_edit_restores_each_byte", the_reverse_edit_restores_each_byte },
};

int
main(int argc, char **argv)
{
    return property_main(argc, argv, properties, COUNT_OF(properties), SEED_COUNT);
}
