/* SPDX-License-Identifier: Apache-2.0 */
/* policy_edit.c - chooses the steps of a change. */
#include "config/policy/policy_edit.h"

#include "config/policy/policy_edit_steps.h"
#include "config/value/value.h"
#include "policy/pattern.h"
#include "policy/policy_rule_view.h"

/* ---- Rules ---- */

static bool
is_only(struct text_list list, const char *text)
{
    return list.count == 1 && span_is(list.items[0], text);
}

static bool
includes(struct editing *editing, struct text_list whole, struct span part)
{
    return policy_scope_includes(whole, part, editing->edit->mem);
}

static bool
is_pattern_inside(struct editing *editing, struct span pattern)
{
    const struct span whole = span_from_text(editing->scope.pattern);
    return whole.size > 0 &&
           includes(editing, (struct text_list){ .items = &whole, .count = 1 }, pattern);
}

static bool
is_rule_inside(struct editing *editing, const struct policy_rule_source *rule)
{
    if (editing->scope.origin != NULL) {
        return is_only(rule->origins, editing->scope.origin);
    }
    bool is_inside = rule->functions.count > 0 || is_pattern_inside(editing, SPAN("**"));
    for (uint32_t i = 0; is_inside && i < rule->functions.count; i++) {
        is_inside = is_pattern_inside(editing, rule->functions.items[i]);
    }
    return is_inside;
}

/* The scope without names in transit, which a new rule for a pattern does not accept. */
static struct policy_scope
local_scope(const struct editing *editing)
{
    struct policy_scope scope = editing->scope;
    scope.is_local = scope.direction == POLICY_EXPORT && scope.origin == NULL;
    return scope;
}

static struct policy_scope
before_unshares(struct policy_scope scope)
{
    scope.skips_unshared = true;
    return scope;
}

/* As policy_scope_find_deciders(). NULL: the remark says why. */
static const bool *
find_deciders(struct editing *editing, struct policy_scope scope)
{
    const bool *decides =
        policy_scope_find_deciders(&scope, editing->edit->loaded, &editing->arena);
    if (decides == NULL) {
        reason_set(&editing->edit->remark, "the prover cannot tell which rules decide it; edit %s",
            yaml_doc_name(editing->edit->loaded->doc));
    }
    return decides;
}

/* The first accepting rule from `rule` on that meets the scope; rule_count() if there is none. */
static uint32_t
next_meeting(const struct editing *editing, struct policy_scope scope, uint32_t rule)
{
    while (rule < rule_count(editing) &&
           !(rule_at(editing, rule)->action == POLICY_ACCEPT &&
               policy_scope_meets(&scope, editing->edit->loaded, rule, editing->edit->mem))) {
        rule++;
    }
    return rule;
}

/* Whether unshare has written the rule, and nobody has added a condition since. */
static bool
is_plain_unshare(const struct editing *editing, uint32_t rule)
{
    const struct yaml_node *match = yaml_find(node_at(editing, rule), "match");
    return policy_rule_is_unshared(rule_at(editing, rule)) && match != NULL && match->count == 1 &&
           yaml_find(node_at(editing, rule), "valid") == NULL;
}

static bool
is_own_unshare(const struct editing *editing, uint32_t rule)
{
    const struct policy_scope *scope = &editing->scope;
    return is_plain_unshare(editing, rule) &&
           (scope->origin != NULL ? is_only(rule_at(editing, rule)->origins, scope->origin)
                                  : is_only(rule_at(editing, rule)->functions, scope->pattern));
}

/* The rule of the last unshare of exactly this scope that holds by itself; rule_count() if there is none. */
static uint32_t
find_own_unshare(const struct editing *editing)
{
    uint32_t rule = 0;
    while (rule < rule_count(editing) &&
           (!is_own_unshare(editing, rule) ||
               policy_scope_is_copy(&editing->scope, editing->edit->loaded, rule))) {
        rule++;
    }
    return rule;
}

/* Remove the rules of exactly this scope that were written for stored unshares. With `keeps_unknown`, only the scope's copies. */
static bool
remove_copies(struct editing *editing, bool keeps_unknown)
{
    bool done = true;
    for (uint32_t i = rule_count(editing); done && i-- > 0;) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        done = !is_own_unshare(editing, i) ||
               !(keeps_unknown ? policy_scope_is_copy(&editing->scope, editing->edit->loaded, i)
                               : policy_id_is_of_stored_unshare(rule->id)) ||
               editing_step(editing, i, "", NULL);
    }
    return done;
}

/* The first deciding rule that accepts; rule_count() if there is none. */
static uint32_t
first_accepting(const struct editing *editing, const bool *decides)
{
    uint32_t rule = 0;
    while (rule < rule_count(editing) &&
           !(decides[rule] && rule_at(editing, rule)->action == POLICY_ACCEPT)) {
        rule++;
    }
    return rule;
}

/* ---- Terms ---- */

static bool
has_any_option(const struct policy_edit_terms *terms)
{
    return terms->cache != NULL || terms->keep != NULL || terms->replies;
}

/* Whether the rule's `cache` or `keep` is as wanted. */
static bool
has_time(const struct yaml_node *rule, const char *key, const char *wanted)
{
    const struct yaml_node *time = yaml_find(yaml_find(rule, key), "for");
    uint64_t present_ns = 0;
    uint64_t wanted_ns = 0;
    if (wanted == NULL || time == NULL) {
        return wanted == NULL || strcmp(wanted, POLICY_EDIT_OFF) == 0;
    }
    return value_read_duration(time->text, &present_ns) == VALUE_OK &&
           value_read_duration(wanted, &wanted_ns) == VALUE_OK && present_ns == wanted_ns;
}

static bool
set_time(struct editing *editing, uint32_t rule, const char *key, const char *wanted)
{
    struct reason path;
    if (has_time(node_at(editing, rule), key, wanted)) {
        return true;
    }
    bool removes = strcmp(wanted, POLICY_EDIT_OFF) == 0;
    reason_set(&path, ".%s%s", key, removes ? "" : ".for");
    return editing_step(editing, rule, path.text, removes ? NULL : wanted);
}

static bool
has_terms(const struct editing *editing, uint32_t rule)
{
    return has_time(node_at(editing, rule), "cache", editing->terms.cache) &&
           has_time(node_at(editing, rule), "keep", editing->terms.keep) &&
           (!editing->terms.replies || rule_at(editing, rule)->replies);
}

/*
 * Insert a copy of a wider rule at `place`, for the scope alone and with the same conditions.
 * A rule with `limits` is refused, since two rules would together admit twice as much,
 * unless the unshare at `place` suspends all of it.
 */
static bool
split_rule(struct editing *editing, uint32_t rule, uint32_t place)
{
    const struct yaml_node *node = node_at(editing, rule);
    const struct policy_rule_source *source = rule_at(editing, rule);
    const struct text_list stopped = rule_at(editing, place)->functions;
    struct reason prefix;
    bool is_suspended =
        place != rule && (source->functions.count > 0 || includes(editing, stopped, SPAN("**")));
    for (uint32_t i = 0; is_suspended && i < source->functions.count; i++) {
        is_suspended = includes(editing, stopped, source->functions.items[i]);
    }
    if (editing->scope.pattern == NULL || (!is_suspended && yaml_find(node, "limits") != NULL) ||
        source->set_function_id.size > 0 || !policy_draft_find_prefix(source, &prefix) ||
        !includes(editing, source->functions, span_from_text(editing->scope.pattern))) {
        return editing_refuse(editing, rule,
            "accepts it together with other names, and cannot be split; give the rule's whole "
            "pattern, or edit it");
    }
    if (!editing_copy_rule(editing, rule, place, prefix.text)) {
        return false;
    }
    editing_list_rule(editing, rule + 1, &editing->edit->copied);
    return true;
}

/* Set the name below the key `match` or `set` of a rule. */
static bool
set_name(struct editing *editing, uint32_t rule, const char *key, const char *name)
{
    struct reason path;
    reason_set(&path, ".%s.%s", key, policy_subject_noun(editing->scope.subject));
    buf_reset(&editing->value);
    policy_draft_write_text(name, &editing->value);
    return editing_step_with_value(editing, rule, path.text);
}

static bool
set_prefix(struct editing *editing, uint32_t rule)
{
    const struct policy_rule_source *source = rule_at(editing, rule);
    const char *wanted = editing->terms.prefix;
    struct reason text;
    bool has_prefix = policy_draft_find_prefix(source, &text);
    if (wanted == NULL || (has_prefix && strcmp(text.text, wanted) == 0)) {
        return true;
    }
    if (!editing->may_rename || !is_rule_inside(editing, source)) {
        return editing_refuse(editing, rule,
            "accepts it under another name, which may be in use; leave out --prefix, or first "
            "unshare the rule's whole pattern");
    }
    if (!has_prefix || source->functions.count != 1) {
        return editing_refuse(editing, rule,
            "can get a new prefix only if it has one pattern, and renames by no more than a "
            "prefix; leave out --prefix, or edit it");
    }
    if (source->set_function.size > 0) {
        const struct span name = span_after(source->set_function, strlen(text.text));
        reason_set(&text, "%s%.*s", wanted, SPAN_ARGS(name));
        return set_name(editing, rule, "set", text.text);
    }
    const struct policy_renaming renaming = policy_draft_renaming(
        policy_draft_without_captures(source->functions.items[0]).text, wanted);
    return set_name(editing, rule, "match", renaming.match.text) &&
           set_name(editing, rule, "set", renaming.template.text);
}

/* Give the terms to the part of the scope that this rule accepts. */
static bool
apply_terms(struct editing *editing, uint32_t rule)
{
    const struct policy_edit_terms *terms = &editing->terms;
    if (!set_prefix(editing, rule)) {
        return false;
    }
    return has_terms(editing, rule) ||
           ((is_rule_inside(editing, rule_at(editing, rule)) || split_rule(editing, rule, rule)) &&
               set_time(editing, rule, "cache", terms->cache) &&
               set_time(editing, rule, "keep", terms->keep) &&
               (!terms->replies || editing_step(editing, rule, ".replies", "true")) &&
               (has_terms(editing, rule) ||
                   editing_refuse(editing, rule, "has that key from a merge key; edit it")));
}

/* ---- share ---- */

/* The place of the default. A last rule of the policy's own file that rejects everything only gives the default a reason. */
static uint32_t
find_default(struct editing *editing)
{
    struct policy_rule_view view;
    uint32_t count = rule_count(editing);
    const struct policy_rule_source *last = count == 0 ? NULL : rule_at(editing, count - 1);
    bool is_default =
        last != NULL && last->action == POLICY_REJECT && !policy_rule_is_unshared(last) &&
        node_at(editing, count - 1)->doc == editing->edit->loaded->doc &&
        policy_rule_view_init(last, editing->scope.direction, &editing->arena, &view) &&
        policy_rule_is_catch_all(&view);
    return count - is_default;
}

/* Whether a rule below this one would accept a part of the scope without the unshares. */
static bool
hides_accepting_rule(struct editing *editing, uint32_t rule)
{
    const struct policy_scope scope = before_unshares(editing->scope);
    const bool *decides =
        policy_scope_find_deciders(&scope, editing->edit->loaded, &editing->arena);
    bool hides = decides == NULL;
    for (uint32_t i = rule + 1; !hides && i < rule_count(editing); i++) {
        hides = decides[i] && rule_at(editing, i)->action == POLICY_ACCEPT;
    }
    return hides;
}

/*
 * Set the remark to the rejecting rules among the deciders, but for those that decide only imports which no rule would pass on.
 * `local` are the deciders of local_scope(). Returns whether any rule accepts.
 */
static bool
name_rejecting_rules(struct editing *editing, const bool *decides, const bool *local)
{
    struct reason *remark = &editing->edit->remark;
    bool accepts = first_accepting(editing, decides) < rule_count(editing);
    remark->text[0] = '\0';
    for (uint32_t i = 0; i < rule_count(editing); i++) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        if (!decides[i] || rule->action != POLICY_REJECT ||
            (!local[i] && !policy_scope_has_transit_below(
                              &editing->scope, editing->edit->loaded, i, editing->edit->mem))) {
            continue;
        }
        bool decides_alone = memchr(local, true, i) == NULL &&
                             memchr(&local[i + 1], true, rule_count(editing) - i) == NULL;
        reason_add(remark, "%s%s rejects %s", remark->text[0] == '\0' ? "" : "; ",
            editing_name_rule(rule).text, !accepts && decides_alone ? "it" : "a part of it");
        if (rule->reason.size > 0) {
            reason_add(remark, ": %.*s", SPAN_ARGS(rule->reason));
        } else if (policy_rule_is_unshared(rule) && accepts && !hides_accepting_rule(editing, i)) {
            reason_add(remark, ", which is also outside the conditions of the accepting rules");
        } else if (policy_rule_is_unshared(rule) && rule->functions.count == 1) {
            reason_add(remark, ", until you share %.*s", SPAN_ARGS(rule->functions.items[0]));
        } else if (policy_rule_is_unshared(rule) && rule->origins.count == 1) {
            reason_add(
                remark, ", until you share --transit %.*s", SPAN_ARGS(rule->origins.items[0]));
        }
    }
    return accepts;
}

/* Set the remark to why a part of the scope does not cross. Returns whether another part does. */
static bool
explain_rest(struct editing *editing, struct policy_scope scope)
{
    struct reason *remark = &editing->edit->remark;
    struct policy_scope own = local_scope(editing);
    own.cluster = scope.cluster;
    const bool *local = find_deciders(editing, own);
    const bool *decides = local == NULL ? NULL : find_deciders(editing, scope);
    if (decides == NULL) {
        return false;
    }
    bool accepts = name_rejecting_rules(editing, decides, local);
    const struct span name = scope.pattern == NULL ? SPAN_NONE : span_from_text(scope.pattern);
    if (!accepts && remark->text[0] == '\0' && policy_cluster_may_qualify(scope.cluster) &&
        scope.subject == POLICY_FUNCTIONS && spelling_is_bare(name) && dialect_is_built_in(name)) {
        reason_set(remark,
            "MPREG reserves that name; an application's own function of MPREG 0.3 crosses as "
            "%.*s.%s",
            SPAN_ARGS(scope.cluster.namespace), scope.pattern);
    } else if (local[find_default(editing)]) {
        reason_add(remark,
            "%s%s; a share with only these names and --add-rule would add a rule for all of it",
            remark->text[0] == '\0' ? "" : "; ",
            accepts ? "the rules accept only a part of it" : "no rule accepts it now");
    } else if (!accepts && remark->text[0] == '\0') {
        reason_set(remark, editing->scope.subject == POLICY_SERVICES
                               ? "a service is written NAME.NAMESPACE"
                               : "MPREG reserves that name, so it cannot cross");
    }
    return accepts;
}

/* Insert a rule without conditions, and note the accepting rules whose conditions it gets around. */
static bool
add_rule(struct editing *editing, uint32_t place)
{
    const struct policy_scope scope = local_scope(editing);
    for (uint32_t i = 0; (i = next_meeting(editing, scope, i)) < rule_count(editing); i++) {
        const struct text_list *origins = &rule_at(editing, i)->origins;
        const struct span own = editing->edit->federation;
        struct policy_rule_view view;
        if (scope.is_local && origins->count > 0 && own.size > 0 && !text_list_has(origins, own)) {
            continue; /* it is for transit alone */
        }
        if (scope.origin != NULL ||
            !policy_rule_view_init(rule_at(editing, i), scope.direction, &editing->arena, &view) ||
            !policy_rule_is_unconditional(&view)) {
            editing_list_rule(editing, i, &editing->edit->bypassed);
        }
    }
    for (uint32_t i = 0; editing->edit->bypassed.text[0] != '\0' && i < place; i++) {
        if (policy_rule_is_unshared(rule_at(editing, i)) &&
            policy_scope_meets(&scope, editing->edit->loaded, i, editing->edit->mem)) {
            reason_add(&editing->edit->bypassed, "; more will cross once '%.*s' is undone",
                SPAN_ARGS(rule_at(editing, i)->id));
        }
    }
    return editing_insert_rule(editing, place, POLICY_ACCEPT, editing->terms.prefix);
}

/* Whether the rule is from an unshare of a pattern that includes the whole scope. */
static bool
is_wider_unshare(struct editing *editing, uint32_t rule)
{
    const struct text_list names = rule_at(editing, rule)->functions;
    return is_plain_unshare(editing, rule) && editing->scope.pattern != NULL && names.count > 0 &&
           includes(editing, names, span_from_text(editing->scope.pattern));
}

/* An operator who has not seen the rule's reason may not mean to lift it. */
static void
note_lifted(struct editing *editing, uint32_t unshare)
{
    const struct span reason = rule_at(editing, unshare)->reason;
    if (reason.size > 0) {
        editing_list_rule(editing, unshare, &editing->edit->lifted);
        reason_add(&editing->edit->lifted, ": %.*s", SPAN_ARGS(reason));
    }
}

/*
 * Except the scope from the wider unshare at `place`: the rules that decided it before are copied
 * above that rule. A copy must not overtake another unshare, or a rejecting rule that cannot be
 * narrowed to the scope, so these cases are refused.
 */
static bool
add_exception(struct editing *editing, uint32_t place)
{
    const bool *local = find_deciders(editing, before_unshares(local_scope(editing)));
    const bool *decides =
        local == NULL ? NULL : find_deciders(editing, before_unshares(editing->scope));
    uint32_t end = find_default(editing);
    uint32_t added = 0;
    if (decides == NULL) {
        return false;
    }
    for (uint32_t i = place + 1; i < end; i++) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        if (policy_scope_is_copy(&editing->scope, editing->edit->loaded, i)) {
            continue;
        }
        if (policy_rule_is_unshared(rule)
                ? !is_wider_unshare(editing, i) && policy_scope_meets(&editing->scope,
                                                       editing->edit->loaded, i, editing->edit->mem)
                : decides[i] && rule->action == POLICY_REJECT && !is_rule_inside(editing, rule) &&
                      !includes(editing, rule->functions, span_from_text(editing->scope.pattern))) {
            return true; /* explain_rest() names the unshare to undo */
        }
        if (!decides[i] && rule->action == POLICY_REJECT && editing_has_reference(editing, i)) {
            return editing_refuse(editing, i,
                "rejects by a variable or a definition, which an exception above it would get "
                "around; undo the wider unshare, or edit the policy");
        }
    }
    note_lifted(editing, place);
    /* The conditions of a rule for the whole scope hold for the exception too. */
    const struct policy_scope own = local_scope(editing);
    bool may_add = local[end] && !editing->terms.adds_no_rule;
    for (uint32_t i = 0; may_add && i < end; i++) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        may_add = rule->action != POLICY_ACCEPT ||
                  !policy_scope_meets(&own, editing->edit->loaded, i, editing->edit->mem) ||
                  !includes(editing, rule->functions, span_from_text(editing->scope.pattern));
    }
    const uint32_t count = rule_count(editing);
    editing->edit->has_widened_include |=
        may_add && node_at(editing, place)->doc != editing->edit->loaded->doc;
    for (uint32_t i = place + 1; i < end; i++) {
        uint32_t rule = i + rule_count(editing) - count;
        editing->edit->has_widened_include |=
            decides[i] && node_at(editing, rule)->doc != node_at(editing, place)->doc;
        if (decides[i] && !(is_rule_inside(editing, rule_at(editing, rule))
                                  ? editing_raise_rule(editing, rule, place + added)
                                  : split_rule(editing, rule, place + added))) {
            return false;
        }
        added += decides[i];
    }
    return !may_add || add_rule(editing, place + added);
}

/* Accept more of a scope that was not unshared. An option lifts no wider unshare. */
static bool
widen(struct editing *editing)
{
    const bool *decides = find_deciders(editing, local_scope(editing));
    uint32_t end = find_default(editing);
    if (decides == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < end; i++) {
        if (decides[i] && is_wider_unshare(editing, i)) {
            return has_any_option(&editing->terms) || add_exception(editing, i);
        }
    }
    return !decides[end] || editing->terms.adds_no_rule || add_rule(editing, end);
}

static bool
is_on(const char *time)
{
    return time != NULL && strcmp(time, POLICY_EDIT_OFF) != 0;
}

/* A wider rule that accepts only transit is left alone if the pattern has local rules. */
static bool
apply_terms_to_all(struct editing *editing)
{
    const bool *local = find_deciders(editing, local_scope(editing));
    const bool *decides = local == NULL ? NULL : find_deciders(editing, editing->scope);
    const bool *uncached = decides == NULL ? NULL
                                           : policy_scope_find_uncached(&editing->scope,
                                                 editing->edit->loaded, decides, &editing->arena);
    bool done = uncached != NULL;
    bool has_local = done && first_accepting(editing, local) < rule_count(editing);
    /* A split moves the rules below it, so the terms are applied from the bottom up. */
    for (uint32_t i = rule_count(editing); done && i-- > 0;) {
        if (decides[i] && rule_at(editing, i)->action == POLICY_ACCEPT &&
            (local[i] || !has_local || is_rule_inside(editing, rule_at(editing, i)))) {
            if (uncached[i] && is_on(editing->terms.cache)) {
                editing_list_rule(editing, i, &editing->edit->newly_cached);
            }
            done = apply_terms(editing, i);
        }
    }
    return done;
}

/* Before any edit: refuse a new prefix for the rules that accept a part of the scope now, and allow it for all others. */
static bool
check_prefix_in_use(struct editing *editing)
{
    if (editing->terms.prefix == NULL || editing->terms.is_stopped) {
        editing->may_rename = true;
        return true;
    }
    const bool *decides = find_deciders(editing, editing->scope);
    bool fits = decides != NULL;
    for (uint32_t i = 0; fits && i < rule_count(editing); i++) {
        fits =
            !decides[i] || rule_at(editing, i)->action != POLICY_ACCEPT || set_prefix(editing, i);
    }
    editing->may_rename = fits;
    return fits;
}

static bool
share(struct editing *editing)
{
    const struct policy_edit_terms *terms = &editing->terms;
    const struct policy_edit_state state = policy_edit_find_state(editing->edit, editing->scope);
    bool has_option = has_any_option(terms);
    bool turns_on = is_on(terms->cache) || is_on(terms->keep) || terms->replies;
    bool keeps_reach =
        terms->keeps_reach ||
        (has_option && (state.crosses || state.has_rules || state.is_unshared || !turns_on));
    bool undoes = !keeps_reach && state.is_unshared;
    /* An unshare of 0.7.0 has deleted the accepting rules, so there may be none to return to. */
    bool widens = !keeps_reach && !(undoes && state.has_rules);
    editing->edit->requested =
        widens && !terms->adds_no_rule ? local_scope(editing) : editing->scope;
    editing->edit->requested.cluster = editing->cluster;
    if (!check_prefix_in_use(editing) || (!keeps_reach && !remove_copies(editing, true))) {
        return false;
    }
    if (undoes) {
        note_lifted(editing, find_own_unshare(editing));
    }
    if ((undoes && !editing_step(editing, find_own_unshare(editing), "", NULL)) ||
        (widens && !widen(editing)) || !apply_terms_to_all(editing)) {
        return false;
    }
    bool crosses = explain_rest(editing, editing->edit->requested);
    if (!crosses && turns_on) {
        reason_add(&editing->edit->remark, "; --cache, --keep and --replies do not change that");
    }
    return crosses || undoes || terms->adds_no_rule;
}

static bool
explain(struct editing *editing)
{
    return explain_rest(editing, editing->scope);
}

/* ---- unshare ---- */

/*
 * The first rule up to `first` that has ever accepted a part of the scope, so that renewing its period lifts no unshare.
 * Only the file of `first` counts, since another one may belong to other partners too.
 */
static uint32_t
first_ever_accepting(struct editing *editing, uint32_t first)
{
    struct policy_scope scope = before_unshares(editing->scope);
    scope.since.ns = 0;
    const bool *decided =
        policy_scope_find_deciders(&scope, editing->edit->loaded, &editing->arena);
    for (uint32_t rule = 0; decided != NULL && first < rule_count(editing) && rule < first;
         rule++) {
        if (decided[rule] && rule_at(editing, rule)->action == POLICY_ACCEPT &&
            node_at(editing, rule)->doc == node_at(editing, first)->doc) {
            return rule;
        }
    }
    return first;
}

/* Other unshares do not count, so this one still holds after they are undone. */
static bool
unshare(struct editing *editing)
{
    /* A copy holds nothing once its unshare is lifted, which a command without a bridge cannot know. */
    if (editing->stored_id == NULL && !remove_copies(editing, false)) {
        return false;
    }
    const bool *decides = find_deciders(editing, before_unshares(editing->scope));
    if (decides == NULL) {
        return false;
    }
    uint32_t first = first_accepting(editing, decides);
    /* An expired rule is suspended too, or the next share would add a rule without conditions. */
    if (first == rule_count(editing)) {
        first = next_meeting(editing, editing->scope, 0);
    }
    return find_own_unshare(editing) <= first ||
           editing_insert_rule(editing, first_ever_accepting(editing, first), POLICY_REJECT, NULL);
}

struct policy_edit_state
policy_edit_find_state(struct policy_edit *edit, struct policy_scope scope)
{
    struct editing editing = { .edit = edit, .scope = scope };
    arena_init(&editing.arena, edit->mem);
    struct policy_edit_state state = { .crosses = false };
    struct pattern pattern;
    if (scope.pattern == NULL ||
        pattern_compile(span_from_text(scope.pattern), &editing.arena, &pattern) == PATTERN_OK) {
        const bool *decides = find_deciders(&editing, scope);
        state.crosses =
            decides == NULL || first_accepting(&editing, decides) < rule_count(&editing);
        state.is_unshared = find_own_unshare(&editing) < rule_count(&editing);
        state.has_rules = next_meeting(&editing, scope, 0) < rule_count(&editing);
    }
    arena_destroy(&editing.arena);
    return state;
}

static bool
run(struct editing *editing, bool (*change)(struct editing *editing))
{
    struct pattern pattern;
    const char *text = editing->scope.pattern;
    editing->edit->bypassed.text[0] = '\0';
    editing->edit->lifted.text[0] = '\0';
    editing->edit->copied.text[0] = '\0';
    editing->edit->newly_cached.text[0] = '\0';
    arena_init(&editing->arena, editing->edit->mem);
    buf_init(&editing->value, editing->edit->mem, YAML_FILE_SIZE_MAX);
    enum pattern_result result =
        text == NULL ? PATTERN_OK
                     : pattern_compile(span_from_text(text), &editing->arena, &pattern);
    if (result != PATTERN_OK) {
        reason_set(&editing->edit->remark, "the pattern %s", pattern_result_text(result));
    }
    bool done = result == PATTERN_OK && change(editing);
    buf_destroy(&editing->value);
    arena_destroy(&editing->arena);
    return done;
}

bool
policy_edit_share(
    struct policy_edit *edit, struct policy_scope scope, struct policy_edit_terms terms)
{
    /* The edit follows the names as they are written. Only its result is judged for the cluster. */
    struct editing editing = {
        .edit = edit, .scope = scope, .terms = terms, .cluster = scope.cluster
    };
    editing.scope.cluster = (struct policy_cluster){};
    return run(&editing, share);
}

bool
policy_edit_explain(struct policy_edit *edit, struct policy_scope scope)
{
    return run(&(struct editing){ .edit = edit, .scope = scope }, explain);
}

bool
policy_edit_unshare(struct policy_edit *edit, struct policy_scope scope, const char *stored_id)
{
    /* The rule must still hold when the servers change their version. */
    scope.cluster.names = POLICY_NAMES_UNKNOWN;
    scope.stored = NULL; /* the copy of an earlier unshare serves for this one too */
    return run(&(struct editing){ .edit = edit, .scope = scope, .stored_id = stored_id }, unshare);
}
