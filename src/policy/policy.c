/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy.c - compiling a policy: every text checked and copied, patterns and templates made ready.
 *
 * Each step fills in one part of a rule and answers with a result; a step that fails has said in
 * `fault.text` what was wrong, and policy_create adds where.
 *
 * All of it is done twice: at first to see whether it can be done and how much memory it takes, then into one
 * block of that size, in which what belongs to one rule lies side by side.
 */
#include "policy/policy.h"

#include "base/hash.h"
#include "base/map.h"
#include "policy/pattern.h"
#include "policy/policy_index.h"
#include "policy/policy_overlay.h"
#include "policy/policy_rules.h"

struct compiler {
    struct arena *arena;
    struct map ids;                   /* of the direction's rules so far: struct policy_rule */
    uint32_t change_count;            /* times in the `valid` keys so far */
    enum route_freedom route_freedom; /* the most that the conditions so far allow */
    bool has_purge_topics;            /* in the rules so far */
    struct policy_fault fault;
};

/* Whoever writes a policy owns the bridge: its rule ids need no secret key. */
static const struct hash_key id_key = { .k0 = 0, .k1 = 0 };

/* Note the fault. Returns false, as each step of the compiler does after one. */
static bool
fail(struct compiler *compiler, enum policy_result result, struct span text)
{
    compiler->fault.result = result;
    compiler->fault.text = text;
    return false;
}

/* NULL: no memory, which is noted. */
static void *
take(struct compiler *compiler, size_t size)
{
    void *taken = arena_take(compiler->arena, size);
    if (taken == NULL) {
        (void)fail(compiler, POLICY_NO_MEMORY, SPAN_NONE);
    }
    return taken;
}

static bool
copy_text(struct compiler *compiler, struct span text, struct span *copy)
{
    if (text.size == 0) {
        *copy = SPAN("");
        return true;
    }
    *copy = arena_copy(compiler->arena, text);
    return copy->data != NULL || fail(compiler, POLICY_NO_MEMORY, text);
}

/* An absent list stays without items. */
static bool
copy_list(struct compiler *compiler, const struct text_list *list, struct text_list *copy)
{
    if (list->count == 0) {
        return true;
    }
    struct span *items = take(compiler, list->count * sizeof(*items));
    bool done = items != NULL;
    for (uint32_t i = 0; done && i < list->count; i++) {
        done = copy_text(compiler, list->items[i], &items[i]);
    }
    *copy = (struct text_list){ .items = items, .count = list->count };
    return done;
}

static bool
compile_patterns(
    struct compiler *compiler, const struct text_list *texts, struct policy_patterns *patterns)
{
    if (texts->count == 0) {
        return true;
    }
    struct pattern *items = take(compiler, texts->count * sizeof(*items));
    if (items == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < texts->count; i++) {
        enum pattern_result result = pattern_compile(texts->items[i], compiler->arena, &items[i]);
        if (result != PATTERN_OK) {
            bool memory = result == PATTERN_NO_MEMORY;
            return fail(compiler, memory ? POLICY_NO_MEMORY : POLICY_BAD_PATTERN, texts->items[i]);
        }
    }
    *patterns = (struct policy_patterns){ .items = items, .count = texts->count };
    return true;
}

static uint32_t
count_capturing(const struct policy_patterns *patterns, struct span name)
{
    uint32_t count = 0;
    for (uint32_t i = 0; patterns != NULL && i < patterns->count; i++) {
        count += pattern_find_capture(&patterns->items[i], name) != NULL;
    }
    return count;
}

/*
 * An absent template stays without parts. `others` (NULL: none) are patterns whose captures it may use as well; which of
 * two captures it means must be clear, whichever patterns match.
 */
static bool
compile_template(struct compiler *compiler, struct span text,
    const struct policy_patterns *patterns, const struct policy_patterns *others,
    struct pattern_template *made)
{
    if (text.size == 0) {
        return true;
    }
    enum pattern_result result = pattern_template_compile(text, compiler->arena, made);
    if (result != PATTERN_OK) {
        bool memory = result == PATTERN_NO_MEMORY;
        return fail(compiler, memory ? POLICY_NO_MEMORY : POLICY_BAD_TEMPLATE, text);
    }
    for (uint32_t i = 0; i < made->part_count; i++) {
        const struct pattern_part *part = &made->parts[i];
        if (part->kind == PATTERN_LITERAL) {
            continue;
        }
        uint32_t own = count_capturing(patterns, part->text);
        uint32_t other = count_capturing(others, part->text);
        bool known = own > 0 && own == patterns->count;
        bool known_to_others = other > 0 && other == others->count;
        if (!known && !known_to_others) {
            return fail(compiler, POLICY_UNKNOWN_CAPTURE, text);
        }
        if (own > 0 && other > 0) {
            return fail(compiler, POLICY_AMBIGUOUS_CAPTURE, text);
        }
    }
    return true;
}

static bool
check_name(struct compiler *compiler, struct span name)
{
    return policy_is_name(name) || fail(compiler, POLICY_BAD_TEMPLATE, name);
}

/* Tags, or resources. */
static bool
compile_names(
    struct compiler *compiler, const struct text_list *names, bool are_tags, struct text_list *copy)
{
    for (uint32_t i = 0; i < names->count; i++) {
        struct span name = names->items[i];
        if (are_tags && span_starts_with(name, SPAN(ADVERTISEMENT_TAG_RESERVED))) {
            return fail(compiler, POLICY_RESERVED_TAG, name);
        }
        if (!check_name(compiler, name)) {
            return false;
        }
    }
    return copy_list(compiler, names, copy);
}

static bool
compile_renames(struct compiler *compiler, const struct policy_rule_source *source,
    struct policy_rewrites *rewrites)
{
    uint32_t count = source->rename_resource_count;
    if (count == 0) {
        return true;
    }
    struct policy_rename *renames = take(compiler, count * sizeof(*renames));
    if (renames == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct policy_rename *from = &source->rename_resources[i];
        if (!check_name(compiler, from->to) || !copy_text(compiler, from->from, &renames[i].from) ||
            !copy_text(compiler, from->to, &renames[i].to)) {
            return false;
        }
    }
    rewrites->rename_resources = renames;
    rewrites->rename_resource_count = count;
    return true;
}

static bool
compile_conditions(
    struct compiler *compiler, const struct policy_rule_source *source, struct policy_rule *rule)
{
    struct policy_terms terms;
    struct span bad_text = SPAN_NONE;
    enum policy_result result = policy_terms_compile(source, compiler->arena, &terms, &bad_text);
    if (result != POLICY_OK) {
        return fail(compiler, result, bad_text);
    }
    if (terms.count == 0 && !source->has_valid_from && !source->has_valid_until) {
        return true;
    }
    struct policy_conditions *more = take(compiler, sizeof(*more));
    if (more == NULL) {
        return false;
    }
    more->terms = terms;
    more->valid_from = source->has_valid_from ? source->valid_from : POLICY_VALID_FROM_EVER;
    more->valid_until = source->has_valid_until ? source->valid_until : POLICY_VALID_FOR_EVER;
    compiler->change_count += (uint32_t)source->has_valid_from + (uint32_t)source->has_valid_until;
    rule->more = more;
    bool done = true;
    for (uint32_t i = 0; done && i < terms.count; i++) {
        struct policy_term *term = &terms.items[i];
        if (policy_condition_has_texts(term->row)) {
            const struct text_list borrowed = term->texts;
            done = copy_list(compiler, &borrowed, &term->texts);
        }
        if (term->row->attribute->route_freedom < compiler->route_freedom) {
            compiler->route_freedom = term->row->attribute->route_freedom;
        }
    }
    return done;
}

static bool
compile_rewrites(struct compiler *compiler, const struct policy_rule_source *source,
    const struct policy_rule *rule, struct policy_rewrites *rewrites)
{
    rewrites->has_cost = source->has_cost;
    rewrites->cost = source->cost;
    rewrites->has_preference = source->has_preference;
    rewrites->preference = source->preference;
    rewrites->ttl_ns = source->ttl_ns > 0 ? source->ttl_ns : UINT64_MAX;
    return compile_template(
               compiler, source->set_function, &rule->functions, NULL, &rewrites->function) &&
           compile_template(compiler, source->set_function_id, &rule->functions,
               &rule->function_ids, &rewrites->function_id) &&
           (source->set_scope.size == 0 || check_name(compiler, source->set_scope)) &&
           copy_text(compiler, source->set_scope, &rewrites->scope) &&
           compile_names(compiler, &source->add_tags, true, &rewrites->add_tags) &&
           compile_names(compiler, &source->remove_tags, true, &rewrites->remove_tags) &&
           compile_renames(compiler, source, rewrites) &&
           compile_names(compiler, &source->add_resources, false, &rewrites->add_resources);
}

static bool
rewrites_nothing(const struct policy_rule_source *source)
{
    return source->set_function.size == 0 && source->set_function_id.size == 0 &&
           source->set_scope.size == 0 && source->add_tags.count == 0 &&
           source->remove_tags.count == 0 && source->rename_resource_count == 0 &&
           source->add_resources.count == 0 && !source->has_cost && !source->has_preference &&
           source->ttl_ns == 0;
}

/* The rules that rewrite nothing have one set of rewrites in common. */
static bool
compile_set(
    struct compiler *compiler, const struct policy_rule_source *source, struct policy_rule *rule)
{
    static const struct policy_rewrites nothing = { .ttl_ns = UINT64_MAX };
    rule->rewrites = &nothing;
    if (rewrites_nothing(source)) {
        return true;
    }
    struct policy_rewrites *rewrites = take(compiler, sizeof(*rewrites));
    rule->rewrites = rewrites;
    return rewrites != NULL && compile_rewrites(compiler, source, rule, rewrites);
}

/* The rules without actions share one empty set. */
static bool
compile_actions(
    struct compiler *compiler, const struct policy_rule_source *source, struct policy_rule *rule)
{
    static const struct policy_actions none = { .present = 0 };
    struct policy_actions found = none;
    rule->actions = &none;
    for (uint32_t i = 0; i < POLICY_ACTION_COUNT; i++) {
        const struct policy_action_row *row = &policy_action_rows[i];
        const void *member = (const uint8_t *)source + row->source_offset;
        if (!row->is_set(member)) {
            continue;
        }
        found.present |= UINT32_C(1) << i;
        memcpy((uint8_t *)&found + row->offset, member, row->size);
        struct span *text = (void *)((uint8_t *)&found + row->text_offset);
        if (row->text_offset != 0 && !copy_text(compiler, *text, text)) {
            return false;
        }
        if (row->texts_offset != 0 &&
            !copy_list(compiler,
                (const void *)((const uint8_t *)member + row->texts_offset - row->offset),
                (void *)((uint8_t *)&found + row->texts_offset))) {
            return false;
        }
    }
    if (found.present == 0) {
        return true;
    }
    struct policy_actions *actions = take(compiler, sizeof(*actions));
    if (actions == NULL) {
        return false;
    }
    *actions = found;
    rule->actions = actions;
    compiler->has_purge_topics |= found.cache.purge_on.count > 0;
    return true;
}

static bool
check_id(struct compiler *compiler, struct span id)
{
    if (id.size == 0) {
        return fail(compiler, POLICY_MISSING_ID, id);
    }
    bool taken = map_find(&compiler->ids, hash_bytes(&id_key, id), &id) != NULL;
    bool fine = !taken && !span_equal(id, SPAN(POLICY_DEFAULT_ID));
    return fine || fail(compiler, POLICY_DUPLICATE_ID, id);
}

/* The id is fine. */
static bool
compile_id(struct compiler *compiler, struct span id, struct policy_rule *rule)
{
    return copy_text(compiler, id, &rule->id) &&
           (map_insert(&compiler->ids, hash_bytes(&id_key, id), rule) ||
               fail(compiler, POLICY_NO_MEMORY, id));
}

/* The rule, its patterns and all else of it, one after the other. */
static bool
compile_rule(
    struct compiler *compiler, const struct policy_rule_source *source, struct policy_rule **made)
{
    struct policy_rule *rule = take(compiler, sizeof(*rule));
    if (rule == NULL) {
        return false;
    }
    *made = rule;
    rule->action = source->action;
    rule->transit = source->transit;
    rule->has_weight = source->has_weight;
    rule->weight = source->has_weight ? source->weight : POLICY_WEIGHT_DEFAULT;
    return check_id(compiler, source->id) &&
           compile_patterns(compiler, &source->functions, &rule->functions) &&
           compile_patterns(compiler, &source->function_ids, &rule->function_ids) &&
           compile_conditions(compiler, source, rule) && compile_set(compiler, source, rule) &&
           compile_actions(compiler, source, rule) &&
           copy_text(compiler, source->reason, &rule->reason) &&
           compile_id(compiler, source->id, rule);
}

static bool
compile_direction(struct compiler *compiler, const struct policy_source *source,
    enum policy_direction direction, struct policy_rules *rules)
{
    uint32_t count = source->rule_count[direction];
    compiler->fault.direction = direction;
    rules->items = take(compiler, count * sizeof(*rules->items));
    rules->count = count;
    bool done = rules->items != NULL;
    map_init_by_text(&compiler->ids, compiler->arena->mem, offsetof(struct policy_rule, id));
    for (uint32_t i = 0; done && i < count; i++) {
        compiler->fault.rule = i;
        done = compile_rule(compiler, &source->rules[direction][i], &rules->items[i]);
    }
    map_destroy(&compiler->ids);
    return done && (policy_index_build(rules, compiler->arena, &rules->index) ||
                       fail(compiler, POLICY_NO_MEMORY, SPAN_NONE));
}

static bool
compile_changes(
    struct compiler *compiler, const struct policy_source *source, struct policy *policy)
{
    struct wall *changes = take(compiler, compiler->change_count * sizeof(*changes));
    if (changes == NULL) {
        return false;
    }
    uint32_t count = 0;
    for (int direction = POLICY_EXPORT; direction <= POLICY_IMPORT; direction++) {
        for (uint32_t i = 0; i < source->rule_count[direction]; i++) {
            const struct policy_rule_source *rule = &source->rules[direction][i];
            if (rule->has_valid_from) {
                changes[count++] = rule->valid_from;
            }
            if (rule->has_valid_until) {
                changes[count++] = rule->valid_until;
            }
        }
    }
    policy->changes = changes;
    policy->change_count = count;
    return true;
}

static bool
tests_classes(const struct policy_source *source, enum policy_direction direction)
{
    for (uint32_t i = 0; i < source->rule_count[direction]; i++) {
        if (policy_rule_tests_classes(&source->rules[direction][i])) {
            return true;
        }
    }
    return false;
}

static struct policy_settings
settings_of(const struct policy_source *source, enum route_freedom route_freedom)
{
    struct policy_settings settings = {
        .import_limits = source->import_limits,
        .overlap = source->overlap,
        .report = source->report,
        .withdraw_max_percent = source->has_withdraw_max ? source->withdraw_max_percent : 100,
        .tests_classes = { tests_classes(source, POLICY_EXPORT),
            tests_classes(source, POLICY_IMPORT) },
        .route_freedom = route_freedom,
    };
    for (uint32_t i = 0; i < source->rule_count[POLICY_EXPORT]; i++) {
        const struct policy_rule_source *rule = &source->rules[POLICY_EXPORT][i];
        settings.passes_through |= rule->transit && rule->action == POLICY_ACCEPT;
    }
    return settings;
}

/* POLICY_OK: *policy is filled in. Otherwise *fault, and the arena may have been taken from. */
static enum policy_result
compile(const struct policy_source *source, struct policy *policy, struct policy_fault *fault)
{
    struct compiler compiler = {
        .arena = &policy->arena, .route_freedom = ROUTE_ANY_ORIGIN, .fault.subject = source->subject
    };
    bool done =
        copy_text(&compiler, source->name, &policy->name) &&
        compile_direction(&compiler, source, POLICY_EXPORT, &policy->rules[POLICY_EXPORT]) &&
        compile_direction(&compiler, source, POLICY_IMPORT, &policy->rules[POLICY_IMPORT]) &&
        compile_changes(&compiler, source, policy);
    policy->settings = settings_of(source, compiler.route_freedom);
    policy->settings.has_purge_topics = compiler.has_purge_topics;
    policy->subject = source->subject;
    *fault = done ? (struct policy_fault){ .result = POLICY_OK } : compiler.fault;
    return fault->result;
}

/* Bytes that the policy takes, compiled and thrown away; 0: *fault says why it cannot be. */
static size_t
measure(const struct policy_source *source, struct mem *mem, struct policy_fault *fault)
{
    struct policy trial;
    memset(&trial, 0, sizeof(trial));
    arena_init(&trial.arena, mem);
    size_t size = compile(source, &trial, fault) == POLICY_OK ? arena_used(&trial.arena) : 0;
    arena_destroy(&trial.arena);
    return size;
}

struct policy *
policy_create(const struct policy_source *source, struct mem *mem, struct policy_fault *fault)
{
    size_t size = measure(source, mem, fault);
    if (size == 0) {
        return NULL;
    }
    struct policy *policy = mem_take(mem, sizeof(*policy));
    if (policy == NULL) {
        *fault = (struct policy_fault){ .result = POLICY_NO_MEMORY };
        return NULL;
    }
    policy->holders = 1;
    arena_init(&policy->arena, mem);
    *fault = (struct policy_fault){ .result = POLICY_NO_MEMORY };
    if (!arena_reserve(&policy->arena, size) || compile(source, policy, fault) != POLICY_OK) {
        policy_unref(policy);
        return NULL;
    }
    CHECK(arena_used(&policy->arena) == size);
    for (int subject = POLICY_TOPICS; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct policy_source *section = source->sections[subject];
        if (section == NULL) {
            continue;
        }
        CHECK((int)section->subject == subject);
        policy->sections[subject] = policy_create(section, mem, fault);
        if (policy->sections[subject] == NULL) {
            policy_unref(policy);
            return NULL;
        }
    }
    return policy;
}

struct policy *
policy_ref(struct policy *policy)
{
    if (policy != NULL) {
        CHECK(policy->holders > 0);
        policy->holders++;
    }
    return policy;
}

uint32_t
policy_holders(const struct policy *policy)
{
    return policy->holders;
}

void
policy_unref(struct policy *policy)
{
    if (policy == NULL) {
        return;
    }
    CHECK(policy->holders > 0);
    policy->holders--;
    if (policy->holders > 0) {
        return;
    }
    for (int subject = POLICY_TOPICS; subject < POLICY_SUBJECT_COUNT; subject++) {
        policy_unref(policy->sections[subject]);
    }
    struct mem *mem = policy->arena.mem;
    arena_destroy(&policy->arena);
    policy_unref(policy->base);
    policy_overlay_unref(policy->overlay);
    mem_give(mem, policy, sizeof(*policy));
}

const struct policy *
policy_section(const struct policy *policy, enum policy_subject subject)
{
    return policy == NULL || subject == POLICY_FUNCTIONS ? policy : policy->sections[subject];
}

const struct policy_source *
policy_source_section(const struct policy_source *source, enum policy_subject subject)
{
    static const struct policy_source empty[] = { { .subject = POLICY_FUNCTIONS },
        { .subject = POLICY_TOPICS }, { .subject = POLICY_SERVICES } };
    const struct policy_source *section =
        subject == POLICY_FUNCTIONS ? source : source->sections[subject];
    return section == NULL ? &empty[subject] : section;
}

struct span
policy_name(const struct policy *policy)
{
    return policy->name;
}

uint32_t
policy_rule_count(const struct policy *policy, enum policy_direction direction)
{
    return policy->rules[direction].count;
}

struct span
policy_rule_id(const struct policy *policy, enum policy_direction direction, uint32_t rule)
{
    if (rule == POLICY_NO_RULE) {
        return SPAN(POLICY_DEFAULT_ID);
    }
    CHECK(rule < policy->rules[direction].count);
    return policy->rules[direction].items[rule]->id;
}

const struct policy_actions *
policy_rule_actions(const struct policy *policy, enum policy_direction direction, uint32_t rule)
{
    CHECK(rule < policy->rules[direction].count);
    return policy->rules[direction].items[rule]->actions;
}

const struct policy_call_limits *
policy_rule_limits(const struct policy *policy, enum policy_direction direction, uint32_t rule)
{
    const struct policy_actions *actions = policy_rule_actions(policy, direction, rule);
    return policy_actions_have(actions, POLICY_ACTION_LIMITS) ? &actions->limits : NULL;
}

struct policy_keep
policy_rule_keep(const struct policy *section, enum policy_direction direction, uint32_t rule)
{
    return policy_rule_actions(section, direction, rule)->keep;
}

struct span
policy_rule_origin_header(const struct policy *section, uint32_t rule)
{
    return policy_rule_actions(section, POLICY_IMPORT, rule)->origin_header;
}

bool
policy_rule_passes_through(const struct policy *section, uint32_t rule)
{
    CHECK(rule < section->rules[POLICY_EXPORT].count);
    const struct policy_rule *compiled = section->rules[POLICY_EXPORT].items[rule];
    return compiled->transit && compiled->action == POLICY_ACCEPT;
}

const struct policy_cache *
policy_rule_cache(const struct policy *policy, enum policy_direction direction, uint32_t rule)
{
    const struct policy_actions *actions = policy_rule_actions(policy, direction, rule);
    return policy_actions_have(actions, POLICY_ACTION_CACHE) ? &actions->cache : NULL;
}

const struct policy_settings *
policy_settings(const struct policy *policy)
{
    static const struct policy_settings none = { .withdraw_max_percent = 100 };
    return policy == NULL ? &none : &policy->settings;
}

struct policy_period
policy_period(const struct policy *policy, struct wall at)
{
    struct policy_period period = { .from = POLICY_VALID_FROM_EVER,
        .until = POLICY_VALID_FOR_EVER };
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct policy *section = policy_section(policy, subject);
        for (uint32_t i = 0; section != NULL && i < section->change_count; i++) {
            struct wall change = section->changes[i];
            if (change.ns > at.ns && change.ns < period.until.ns) {
                period.until = change;
            } else if (change.ns <= at.ns && change.ns > period.from.ns) {
                period.from = change;
            }
        }
    }
    return period;
}

const char *
policy_subject_name(enum policy_subject subject)
{
    static const char *const names[] = { "functions", "topics", "services" };
    return names[subject];
}

const char *
policy_subject_noun(enum policy_subject subject)
{
    static const char *const nouns[] = { "function", "topic", "service" };
    return nouns[subject];
}

const char *
policy_side_name(enum policy_subject subject, enum policy_direction direction)
{
    static const char *const names[][2] = { { "export", "import" },
        { "topics.export", "topics.import" }, { "services.export", "services.import" } };
    return names[subject][direction];
}

const char *
policy_limit_kind_name(enum policy_limit_kind kind)
{
    switch (kind) {
    case POLICY_LIMIT_FUNCTIONS:
        return "functions";
    case POLICY_LIMIT_BYTES:
        return "bytes";
    }
    return "unknown";
}

const char *
policy_limit_action_name(enum policy_limit_action action)
{
    switch (action) {
    case POLICY_LIMIT_WARN:
        return "warn";
    case POLICY_LIMIT_BLOCK:
        return "block";
    case POLICY_LIMIT_RESTART:
        return "restart";
    case POLICY_LIMIT_DISABLE:
        return "disable";
    }
    return "unknown";
}

const char *
policy_report_name(enum policy_report report)
{
    switch (report) {
    case POLICY_REPORT_COUNTS:
        return "counts";
    case POLICY_REPORT_NONE:
        return "none";
    case POLICY_REPORT_NAMES:
        return "names";
    }
    return "unknown";
}
