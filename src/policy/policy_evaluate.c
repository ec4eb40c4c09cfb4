/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_evaluate.c - judging one advertisement: deny, unless the first rule that matches accepts.
 */
#include "base/minmax.h"
#include "core/limits.h"
#include "policy/pattern.h"
#include "policy/policy.h"
#include "policy/policy_class_rule.h"
#include "policy/policy_index.h"
#include "policy/policy_overlay.h"
#include "policy/policy_rules.h"
#include "policy/policy_spelling.h"

#define REASON_DEFAULT   SPAN("no rule matches it")
#define REASON_MALFORMED SPAN("its name or id is empty, too long or not plain text")
#define REASON_EMPTY     SPAN("the rule would make an empty name or id")
#define REASON_LISTS     SPAN("the rule would leave too many tags or resources")
#define REASON_MEMORY    SPAN("no memory to judge it")
#define REASON_TOO_LONG  SPAN("the rule would make a name or id that is too long")
#define REASON_RESERVED  SPAN("the name is reserved for servers and bridges")
#define REASON_UNSHARED  SPAN("an operator has unshared it")
#define REASON_NAMESPACE SPAN("the service would lack a name or a namespace")

static bool
name_matches(const struct policy_patterns *patterns, struct span name)
{
    return patterns->count == 0 || pattern_match_any(patterns->items, patterns->count, name, NULL);
}

static bool
more_matches(
    const struct policy_conditions *more, const struct advertisement *advertisement, struct wall at)
{
    return policy_terms_match(&more->terms, advertisement) && at.ns >= more->valid_from.ns &&
           at.ns < more->valid_until.ns;
}

/* What another federation serves is let through only by a rule that says so. */
static bool
transit_matches(const struct policy_rule *rule, enum policy_direction direction,
    const struct advertisement *advertisement)
{
    bool passes_through = direction == POLICY_EXPORT && advertisement->path.count > 1;
    return !passes_through || rule->transit || rule->action == POLICY_REJECT;
}

static bool
rule_matches(const struct policy_rule *rule, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at)
{
    const struct function_identity *identity = &advertisement->identity;
    return name_matches(&rule->functions, identity->name) &&
           name_matches(&rule->function_ids, identity->function_id) &&
           transit_matches(rule, direction, advertisement) &&
           (rule->more == NULL || more_matches(rule->more, advertisement, at));
}

/* ---- The rule that decides ---- */

static bool
explicit_matches(const struct policy_patterns *patterns, struct span namespace, struct span text)
{
    for (uint32_t i = 0; i < patterns->count; i++) {
        if (policy_pattern_is_explicit(patterns->items[i].text, namespace) &&
            pattern_match(&patterns->items[i], text, NULL)) {
            return true;
        }
    }
    return false;
}

/* Whether a rule that matches the qualified spelling does so by an explicit pattern. */
static bool
is_explicit(
    const struct policy_rule *rule, struct span namespace, const struct function_identity *identity)
{
    return rule->functions.count > 0
               ? explicit_matches(&rule->functions, namespace, identity->name)
               : span_equal(identity->function_id, identity->name) &&
                     explicit_matches(&rule->function_ids, namespace, identity->function_id);
}

/* The rule that decides on a function with a namespace, of whose bare name `first` is the first match. */
static uint32_t
decide_qualified(const struct policy_rules *rules, const struct advertisement *bare, struct wall at,
    uint32_t first, bool *is_qualified)
{
    struct spelling_room room;
    struct policy_search search;
    const struct advertisement qualified = policy_qualify(bare, &room);
    const bool accepts_bare =
        first != POLICY_NO_RULE && rules->items[first]->action == POLICY_ACCEPT;
    policy_index_begin(&search, rules, &qualified);
    for (uint32_t index; (index = policy_index_next(&search)) != POLICY_NO_RULE;) {
        const struct policy_rule *rule = rules->items[index];
        const bool rejects = rule->action == POLICY_REJECT;
        if (index >= first && !accepts_bare) {
            break;
        }
        if ((index < first || rejects) && rule_matches(rule, POLICY_EXPORT, &qualified, at) &&
            ((index < first && rejects) ||
                is_explicit(rule, bare->namespace, &qualified.identity))) {
            *is_qualified = true;
            return index;
        }
    }
    return first;
}

/* `search` has begun. *is_qualified: the rule has matched the qualified spelling. */
static uint32_t
decide(struct policy_search *search, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at, bool *is_qualified)
{
    const struct policy_rules *rules = search->rules;
    uint32_t index;
    do {
        index = policy_index_next(search);
    } while (index != POLICY_NO_RULE &&
             !rule_matches(rules->items[index], direction, advertisement, at));
    *is_qualified = false;
    return advertisement->namespace.size == 0
               ? index
               : decide_qualified(rules, advertisement, at, index, is_qualified);
}

/* ---- Accepting ---- */

/* The rewriting of one accepted advertisement. A step that cannot be done says why, and is the last. */
struct judge {
    enum policy_subject subject;
    enum policy_direction direction;
    const struct policy_rule *rule;
    const struct advertisement *in;
    bool passes_reserved;
    bool is_qualified; /* the rule has matched the qualified spelling */
    struct arena *arena;
    enum policy_evaluation evaluation;
    struct span reason; /* empty: nothing speaks against it */
};

static bool
refuse(struct judge *judge, enum policy_evaluation evaluation, struct span reason)
{
    judge->evaluation = evaluation;
    judge->reason = reason;
    return false;
}

static bool
expand(struct judge *judge, const struct pattern_template *made,
    const struct pattern_captures *captures, struct span *text)
{
    size_t size = pattern_template_size(made, captures);
    if (size == 0) {
        return refuse(judge, POLICY_EVALUATED, REASON_EMPTY);
    }
    if (size > NAME_SIZE_MAX) {
        return refuse(judge, POLICY_NAME_TOO_LONG, REASON_TOO_LONG);
    }
    *text = pattern_template_expand(made, captures, judge->arena);
    return text->data != NULL || refuse(judge, POLICY_OUT_OF_MEMORY, REASON_MEMORY);
}

static bool
rewrite_identity(struct judge *judge, struct function_identity *identity)
{
    const struct policy_rule *rule = judge->rule;
    bool rename = rule->rewrites->function.part_count > 0;
    bool identify = rule->rewrites->function_id.part_count > 0;
    struct pattern_captures captures;
    captures.count = 0;
    if ((rename || identify) && rule->functions.count > 0) {
        bool matched = pattern_match_any(
            rule->functions.items, rule->functions.count, identity->name, &captures);
        CHECK(matched);
    }
    if (identify && rule->function_ids.count > 0) {
        struct pattern_captures of_id;
        bool matched = pattern_match_any(
            rule->function_ids.items, rule->function_ids.count, identity->function_id, &of_id);
        CHECK(matched);
        pattern_captures_add(&captures, &of_id);
    }
    struct span old_name = identity->name;
    if (rename && !expand(judge, &rule->rewrites->function, &captures, &identity->name)) {
        return false;
    }
    /* Name and id are 1:1 in the cluster that receives them (cluster-protocol.md 4.2): with the id it had,
     * the new name could meet that id under another name there, and would be dropped in silence. */
    if (!span_equal(identity->name, old_name)) {
        identity->function_id = identity->name;
    }
    return !identify ||
           expand(judge, &rule->rewrites->function_id, &captures, &identity->function_id);
}

static bool
qualify_identity(struct judge *judge, struct function_identity *identity)
{
    const struct span name =
        ARENA_JOIN(judge->arena, judge->in->namespace, SPAN("."), identity->name);
    if (name.data == NULL) {
        return refuse(judge, POLICY_OUT_OF_MEMORY, REASON_MEMORY);
    }
    *identity = spelling_rename(identity, name);
    return true;
}

/* The name and id under which a function crosses. */
static bool
spell_identity(struct judge *judge, struct function_identity *identity)
{
    if ((judge->is_qualified && !qualify_identity(judge, identity)) ||
        !rewrite_identity(judge, identity)) {
        return false;
    }
    /* An application of 0.3 may have its own `echo`, which no cluster could import under that name. */
    bool is_taken = judge->in->namespace.size > 0 &&
                    judge->rule->rewrites->function.part_count == 0 &&
                    dialect_find_command(identity->name) != BUILT_IN_NONE;
    if (is_taken && !qualify_identity(judge, identity)) {
        return false;
    }
    return judge->passes_reserved || !dialect_is_reserved(identity->name) ||
           refuse(judge, POLICY_EVALUATED, REASON_RESERVED);
}

static bool
tag_stays(const struct judge *judge, struct span tag)
{
    bool reserved = span_starts_with(tag, SPAN(ADVERTISEMENT_TAG_RESERVED));
    return !(reserved && judge->direction == POLICY_EXPORT) &&
           !text_list_has(&judge->rule->rewrites->remove_tags, tag);
}

static struct span
renamed_resource(const struct policy_rewrites *rewrites, struct span resource)
{
    for (uint32_t i = 0; i < rewrites->rename_resource_count; i++) {
        if (span_equal(rewrites->rename_resources[i].from, resource)) {
            return rewrites->rename_resources[i].to;
        }
    }
    return resource;
}

/* Tags or resources: those that stay, under their new names, and then those that the rule adds. Each once. */
static bool
rewrite_list(struct judge *judge, bool of_tags, struct text_list *list)
{
    const struct policy_rewrites *rewrites = judge->rule->rewrites;
    const struct text_list *added = of_tags ? &rewrites->add_tags : &rewrites->add_resources;
    struct span scratch[LIST_COUNT_MAX];
    struct text_list made = { .items = scratch };
    for (uint32_t i = 0; i < list->count + added->count; i++) {
        bool is_added = i >= list->count;
        struct span text = is_added ? added->items[i - list->count] : list->items[i];
        text = is_added || of_tags ? text : renamed_resource(rewrites, text);
        if ((of_tags && !is_added && !tag_stays(judge, text)) || text_list_has(&made, text)) {
            continue;
        }
        if (made.count == LIST_COUNT_MAX) {
            return refuse(judge, POLICY_EVALUATED, REASON_LISTS);
        }
        scratch[made.count++] = text;
    }
    struct span *items = arena_take(judge->arena, made.count * sizeof(*items));
    if (items == NULL) {
        return refuse(judge, POLICY_OUT_OF_MEMORY, REASON_MEMORY);
    }
    *list = (struct text_list){ memcpy(items, scratch, made.count * sizeof(*items)), made.count };
    return true;
}

static uint32_t
long_timeout_ms(const struct policy_call_limits *limits)
{
    uint64_t timeout_ms = limits->timeout_ns / MS_NS;
    if (timeout_ms <= ADVERTISEMENT_TIMEOUT_DEFAULT_MS) {
        return 0;
    }
    return timeout_ms < UINT32_MAX ? (uint32_t)timeout_ms : UINT32_MAX;
}

/* The consent begins with the export rule of the function's own federation. Each later rule can only narrow it. */
static struct cache_terms
narrow_cache(const struct judge *judge)
{
    const struct cache_terms *own = &judge->rule->actions->cache.terms;
    const struct cache_terms *before = &judge->in->cache;
    if (own->is_allowed && judge->direction == POLICY_EXPORT && judge->in->path.count <= 1) {
        return *own;
    }
    if (!own->is_allowed || !before->is_allowed) {
        return (struct cache_terms){ .is_allowed = false };
    }
    return (struct cache_terms){
        .for_ms = (uint32_t)min_u64(own->for_ms, before->for_ms),
        .stale_ms = (uint32_t)min_u64(own->stale_ms, before->stale_ms),
        .is_allowed = true,
        .until_seconds = before->until_seconds,
    };
}

static bool
rewrite(struct judge *judge, struct advertisement *out)
{
    const struct policy_rewrites *rewrites = judge->rule->rewrites;
    *out = *judge->in;
    out->namespace = SPAN_NONE;
    out->cost = rewrites->has_cost ? rewrites->cost : out->cost;
    out->preference = rewrites->has_preference ? rewrites->preference : out->preference;
    out->ttl_ns = out->ttl_ns < rewrites->ttl_ns ? out->ttl_ns : rewrites->ttl_ns;
    out->scope = rewrites->scope.size > 0 ? rewrites->scope : out->scope;
    out->uncompressed = out->uncompressed || judge->rule->actions->uncompressed;
    out->cache = narrow_cache(judge);
    if (judge->direction == POLICY_EXPORT) {
        out->timeout_ms = long_timeout_ms(&judge->rule->actions->limits);
    }
    return spell_identity(judge, &out->identity) && rewrite_list(judge, true, &out->tags) &&
           rewrite_list(judge, false, &out->resources);
}

/* A rule can change only the name of a topic or service. */
static bool
rewrite_name(struct judge *judge, struct advertisement *out)
{
    *out = *judge->in;
    if (!rewrite_identity(judge, &out->identity)) {
        return false;
    }
    struct span name = out->identity.name;
    size_t dot = judge->subject == POLICY_SERVICES ? span_find(name, '.') : 0;
    return judge->subject != POLICY_SERVICES || (dot > 0 && dot + 1 < name.size) ||
           refuse(judge, POLICY_EVALUATED, REASON_NAMESPACE);
}

static enum policy_evaluation
deny_reserved(struct policy_verdict *verdict)
{
    verdict->rule = POLICY_NO_RULE;
    verdict->rule_id = SPAN(POLICY_RESERVED_ID);
    verdict->reason = REASON_RESERVED;
    return POLICY_EVALUATED;
}

/* `verdict` is a reject by this rule; turn it into an accept if all can be done. */
static enum policy_evaluation
accept(struct judge *judge, struct policy_verdict *verdict)
{
    struct advertisement out;
    if (!(judge->subject == POLICY_FUNCTIONS ? rewrite(judge, &out) : rewrite_name(judge, &out))) {
        verdict->reason = judge->reason;
        return judge->evaluation;
    }
    if (!judge->passes_reserved && policy_is_reserved(judge->subject, out.identity.name)) {
        return deny_reserved(verdict);
    }
    verdict->action = POLICY_ACCEPT;
    verdict->merge = judge->rule->actions->merge;
    verdict->retries = judge->rule->actions->retries;
    verdict->weight = judge->rule->weight;
    verdict->has_weight = judge->rule->has_weight;
    verdict->has_preference = judge->rule->rewrites->has_preference;
    verdict->uncompressed = judge->rule->actions->uncompressed;
    verdict->replies = judge->rule->actions->replies;
    verdict->out = out;
    return POLICY_EVALUATED;
}

/* Whether the rule that decides at that time allows answers as old as `terms` does. */
static bool
allows_cache(const struct policy_rules *rules, const struct judge *judge, struct wall at,
    const struct cache_terms *terms)
{
    struct policy_search search;
    policy_index_begin(&search, rules, judge->in);
    bool is_qualified;
    const uint32_t index = decide(&search, judge->direction, judge->in, at, &is_qualified);
    const struct policy_rule *rule = index == POLICY_NO_RULE ? NULL : rules->items[index];
    return rule != NULL && rule->action == POLICY_ACCEPT && rule->actions->cache.terms.is_allowed &&
           rule->actions->cache.terms.for_ms >= terms->for_ms &&
           rule->actions->cache.terms.stale_ms >= terms->stale_ms;
}

/*
 * End the consent when the periods of the rules end it. The partner has to know that time in
 * advance, since no withdrawal reaches it during an outage.
 */
static void
limit_cache_period(const struct policy *policy, const struct judge *judge, struct wall at,
    struct cache_terms *terms)
{
    do {
        at = policy_next_change(policy, judge->direction, judge->in, at);
    } while (at.ns != POLICY_VALID_FOR_EVER.ns &&
             allows_cache(&policy->rules[judge->direction], judge, at, terms));
    uint64_t seconds = max_u64((uint64_t)at.ns / SEC_NS, 1);
    if (seconds < (terms->until_seconds == 0 ? UINT32_MAX : terms->until_seconds)) {
        terms->until_seconds = (uint32_t)seconds;
    }
}

enum policy_evaluation
policy_evaluate(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at, struct arena *arena,
    struct policy_verdict *verdict)
{
    *verdict = (struct policy_verdict){
        .action = POLICY_REJECT,
        .rule = POLICY_NO_RULE,
        .rule_id = SPAN(POLICY_DEFAULT_ID),
        .reason = REASON_DEFAULT,
    };
    if (policy == NULL) {
        return POLICY_EVALUATED;
    }
    if (!policy->passes_reserved &&
        policy_is_reserved(policy->subject, advertisement->identity.name)) {
        return deny_reserved(verdict);
    }
    /* The rules it leads to come from memory while the texts are looked at. */
    const struct policy_rules *rules = &policy->rules[direction];
    struct policy_search search;
    policy_index_begin(&search, rules, advertisement);
    const struct function_identity *identity = &advertisement->identity;
    if (!policy_is_name(identity->name) ||
        (policy->subject == POLICY_FUNCTIONS && !policy_is_name(identity->function_id))) {
        verdict->reason = REASON_MALFORMED;
        return POLICY_EVALUATED;
    }
    const struct span unshare =
        policy->overlay == NULL ? SPAN_NONE : policy_overlay_find(policy, direction, advertisement);
    if (unshare.size > 0) {
        verdict->rule_id = unshare;
        verdict->reason = REASON_UNSHARED;
        return POLICY_EVALUATED;
    }
    bool is_qualified;
    const uint32_t index = decide(&search, direction, advertisement, at, &is_qualified);
    if (index == POLICY_NO_RULE) {
        return POLICY_EVALUATED;
    }
    const struct policy_rule *rule = rules->items[index];
    verdict->rule = index;
    verdict->rule_id = rule->id;
    if (rule->action == POLICY_REJECT) {
        verdict->reason = rule->reason;
        return POLICY_EVALUATED;
    }
    verdict->reason = SPAN_NONE;
    struct judge judge = { .subject = policy->subject,
        .direction = direction,
        .rule = rule,
        .in = advertisement,
        .passes_reserved = policy->passes_reserved,
        .is_qualified = is_qualified,
        .arena = arena };
    enum policy_evaluation evaluation = accept(&judge, verdict);
    if (verdict->out.cache.is_allowed) {
        limit_cache_period(policy, &judge, at, &verdict->out.cache);
    }
    return evaluation;
}

static struct advertisement
advertisement_of(struct policy_item item)
{
    struct advertisement named = { .identity = { .name = item.name } };
    if (item.path != NULL && item.path->count > 0) {
        named.path = *item.path;
        named.origin = item.path->items[0];
    }
    return named;
}

enum policy_evaluation
policy_evaluate_item(const struct policy *section, enum policy_direction direction,
    struct policy_item item, struct wall at, struct arena *arena, struct policy_verdict *verdict)
{
    const struct advertisement named = advertisement_of(item);
    return policy_evaluate(section, direction, &named, at, arena, verdict);
}

enum policy_evaluation
policy_evaluate_name(const struct policy *section, enum policy_direction direction,
    struct span name, struct wall at, struct arena *arena, struct policy_verdict *verdict)
{
    return policy_evaluate_item(
        section, direction, (struct policy_item){ .name = name }, at, arena, verdict);
}

bool
policy_goes_by_name(
    const struct policy *policy, enum policy_direction direction, const struct advertisement *named)
{
    struct spelling_room room;
    const struct span name = named->identity.name;
    const struct span other = spelling_other(named->namespace, name, &room);
    const struct policy_rules *rules = &policy->rules[direction];
    for (uint32_t i = 0; i < rules->count; i++) {
        const struct policy_rule *rule = rules->items[i];
        const bool matches = name_matches(&rule->functions, name);
        const bool is_plain = rule->more == NULL && rule->function_ids.count == 0;
        /* With two spellings, a later rule can decide too. */
        if (!is_plain && (matches || (other.size > 0 && name_matches(&rule->functions, other)))) {
            return false;
        }
        if (matches && other.size == 0) {
            return true;
        }
    }
    return other.size > 0;
}

/* Whether the rule rejects every name that has this origin and path, at all times. */
static bool
rejects_path(const struct policy_rule *rule, const struct advertisement *routed)
{
    const struct policy_patterns *names = &rule->functions;
    return rule->action == POLICY_REJECT && rule->more != NULL &&
           (names->count == 0 || span_is(names->items[0].text, "**")) &&
           rule->more->valid_from.ns == POLICY_VALID_FROM_EVER.ns &&
           rule->more->valid_until.ns == POLICY_VALID_FOR_EVER.ns &&
           policy_terms_match(&rule->more->terms, routed);
}

bool
policy_rule_admits_path(const struct policy *section, enum policy_direction direction,
    uint32_t rule, const struct text_list *path)
{
    CHECK(rule < section->rules[direction].count);
    const struct policy_rule *compiled = section->rules[direction].items[rule];
    const struct advertisement routed = advertisement_of((struct policy_item){ .path = path });
    bool admits = compiled->action == POLICY_ACCEPT &&
                  transit_matches(compiled, direction, &routed) &&
                  policy_terms_match(policy_rule_terms(compiled), &routed) &&
                  policy_overlay_find(section, direction, &routed).size == 0;
    for (uint32_t i = 0; i < rule && admits; i++) {
        admits = !rejects_path(section->rules[direction].items[i], &routed);
    }
    return admits;
}

static struct wall
next_change_of(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at)
{
    struct wall next = POLICY_VALID_FOR_EVER;
    struct policy_search search;
    if (policy == NULL || policy->change_count == 0) {
        return next;
    }
    policy_index_begin(&search, &policy->rules[direction], advertisement);
    for (uint32_t index; (index = policy_index_next(&search)) != POLICY_NO_RULE;) {
        const struct policy_rule *rule = policy->rules[direction].items[index];
        const struct policy_conditions *more = rule->more;
        if (more != NULL && rule_matches(rule, direction, advertisement, more->valid_from)) {
            struct wall edge = more->valid_from.ns > at.ns ? more->valid_from : more->valid_until;
            next = edge.ns > at.ns && edge.ns < next.ns ? edge : next;
        }
    }
    return next;
}

struct wall
policy_next_change(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at)
{
    const struct wall next = next_change_of(policy, direction, advertisement, at);
    if (advertisement->namespace.size == 0) {
        return next;
    }
    struct spelling_room room;
    const struct advertisement qualified = policy_qualify(advertisement, &room);
    const struct wall other = next_change_of(policy, direction, &qualified, at);
    return other.ns < next.ns ? other : next;
}

/* Whether the rule matches but for its conditions on classes. *tests_classes: it has such. */
static bool
matches_route(const struct policy_rule *rule, enum policy_direction direction,
    const struct advertisement *route, struct wall at, bool *tests_classes)
{
    const struct policy_terms *terms = policy_rule_terms(rule);
    bool matches = name_matches(&rule->functions, route->identity.name) &&
                   name_matches(&rule->function_ids, route->identity.function_id) &&
                   transit_matches(rule, direction, route) &&
                   (rule->more == NULL ||
                       (at.ns >= rule->more->valid_from.ns && at.ns < rule->more->valid_until.ns));
    *tests_classes = false;
    for (uint32_t i = 0; matches && i < terms->count; i++) {
        if (policy_attribute_is_class(terms->items[i].row->attribute)) {
            *tests_classes = true;
        } else {
            matches = policy_terms_match(
                &(struct policy_terms){ .items = &terms->items[i], .count = 1 }, route);
        }
    }
    return matches;
}

/* A walk over the rules that could decide on some class of a route. */
struct class_walk {
    const struct policy *policy;
    uint32_t next;
    const struct policy_rule *rule; /* NULL: the default */
    bool tests_classes;             /* false: it decides on all classes that are left */
};

static void
next_class_rule(struct class_walk *walk, enum policy_direction direction,
    const struct advertisement *route, struct wall at)
{
    const struct policy_rules *rules = &walk->policy->rules[direction];
    while (walk->next < rules->count) {
        walk->rule = rules->items[walk->next++];
        if (matches_route(walk->rule, direction, route, at, &walk->tests_classes)) {
            return;
        }
    }
    walk->rule = NULL;
    walk->tests_classes = false;
}

uint32_t
policy_find_unenforced_rule(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *route, struct wall at)
{
    if (policy == NULL || route->has_classes || !policy->settings.tests_classes[direction]) {
        return POLICY_NO_RULE;
    }
    struct class_walk walk = { .policy = policy };
    next_class_rule(&walk, direction, route, at);
    return walk.tests_classes ? walk.next - 1 : POLICY_NO_RULE;
}

static bool
is_accepting(const struct class_walk *walk)
{
    return walk->rule != NULL && walk->rule->action == POLICY_ACCEPT;
}

/* Whether the rule of `whole` takes the action of `part` for each class that `part` matches. */
static bool
covers(const struct class_walk *whole, const struct class_walk *part)
{
    return whole->tests_classes && part->tests_classes &&
           is_accepting(whole) == is_accepting(part) &&
           policy_terms_include(policy_rule_terms(whole->rule), policy_rule_terms(part->rule));
}

static bool
narrows_classes(const struct policy *before, const struct policy *after,
    enum policy_direction direction, const struct advertisement *route, struct wall at)
{
    if (before == NULL || after == NULL || before == after || !route->has_classes ||
        !after->settings.tests_classes[direction]) {
        return false;
    }
    struct class_walk old = { .policy = before };
    struct class_walk new = { .policy = after };
    next_class_rule(&old, direction, route, at);
    do {
        next_class_rule(&new, direction, route, at);
        bool is_kept = is_accepting(&new) ? covers(&new, &old) : covers(&old, &new);
        if (is_kept) {
            next_class_rule(&old, direction, route, at);
        } else if (!is_accepting(&new)) {
            return old.tests_classes || is_accepting(&old);
        }
    } while (new.tests_classes);
    return false;
}

bool
policy_narrows_classes(const struct policy *before, const struct policy *after,
    enum policy_direction direction, const struct advertisement *route, struct wall at)
{
    struct spelling_room room;
    const struct advertisement qualified = policy_qualify(route, &room);
    return narrows_classes(before, after, direction, route, at) ||
           (route->namespace.size > 0 && narrows_classes(before, after, direction, &qualified, at));
}
