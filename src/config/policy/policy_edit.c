/* SPDX-License-Identifier: Apache-2.0 */
/* policy_edit.c - chooses the steps of a change. Each step loads the policy again, so pointers to rules do not outlive one. */
#include "config/policy/policy_edit.h"

#include <inttypes.h>

#include "base/ascii.h"
#include "config/yaml/yaml_edit.h"
#include "policy/pattern_search.h"
#include "policy/policy_rule_view.h"

/* The start of the id of a rejecting rule that unshare has written, and that share may therefore remove. */
#define UNSHARED "unshared-"

/* The part of an id that comes from the name. It leaves room for a start and a number. */
#define ID_NAME_SIZE_MAX 40u

struct editing {
    struct policy_edit *edit;
    struct policy_scope scope;
    struct policy_edit_terms terms;
    struct arena arena;
    struct buf value; /* of the next step */
};

/* ---- Rules ---- */

static uint32_t
rule_count(const struct editing *editing)
{
    return policy_scope_rules(&editing->scope, editing->edit->loaded).count;
}

static const struct policy_rule_source *
rule_at(const struct editing *editing, uint32_t rule)
{
    return &policy_scope_rules(&editing->scope, editing->edit->loaded).items[rule];
}

static const struct yaml_node *
node_at(const struct editing *editing, uint32_t rule)
{
    return policy_scope_rule_node(&editing->scope, editing->edit->loaded, rule);
}

static struct reason
name_rule(const struct policy_rule_source *rule)
{
    struct reason name;
    reason_set(&name, "rule '%.*s' (%s:%" PRIu32 ")", SPAN_ARGS(rule->id), rule->file, rule->line);
    return name;
}

static bool
refuse_for_rule(const struct editing *editing, uint32_t rule, const char *what)
{
    reason_set(&editing->edit->remark, "%s %s", name_rule(rule_at(editing, rule)).text, what);
    return false;
}

static bool
is_unshared(const struct policy_rule_source *rule)
{
    return rule->action == POLICY_REJECT && span_starts_with(rule->id, SPAN(UNSHARED));
}

static bool
is_only(struct text_list list, const char *text)
{
    return list.count == 1 && span_is(list.items[0], text);
}

/* Whether the patterns of `whole` match every name that `part` matches. No patterns stand for all names. */
static bool
includes(struct editing *editing, struct text_list whole, struct span part)
{
    struct span witness;
    struct arena arena;
    arena_init(&arena, editing->edit->mem);
    const struct pattern *outer = pattern_compile_all(whole.items, whole.count, &arena);
    const struct pattern *inner = pattern_compile_all(&part, 1, &arena);
    bool holds = whole.count == 0 || (outer != NULL && inner != NULL &&
                                         pattern_find_outside(outer, whole.count, inner, &arena,
                                             &witness) == PATTERN_NOWHERE);
    arena_destroy(&arena);
    return holds;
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

/* As policy_scope_find_deciders(). NULL: the remark says why. */
static const bool *
find_deciders(struct editing *editing, bool is_local)
{
    struct policy_scope scope = editing->scope;
    scope.is_local = is_local && scope.direction == POLICY_EXPORT && scope.origin == NULL;
    const bool *decides =
        policy_scope_find_deciders(&scope, editing->edit->loaded, &editing->arena);
    if (decides == NULL) {
        reason_set(&editing->edit->remark, "the prover cannot tell which rules decide it; edit %s",
            yaml_doc_name(editing->edit->loaded->doc));
    }
    return decides;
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

/* ---- Steps ---- */

/* The policy with `text` in place of that of `doc`. NULL: the remark has the first error. */
static struct policy_yaml *
load_with(struct policy_edit *edit, const struct yaml_doc *doc, struct span text)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    struct policy_yaml_sent sent = policy_yaml_texts(edit->loaded, parts);
    struct yaml_errors errors;
    sent.text = doc == edit->loaded->doc ? text : sent.text;
    for (size_t i = 0; i < sent.include_count; i++) {
        parts[i].text = doc == edit->loaded->included[i] ? text : parts[i].text;
    }
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        policy_yaml_load_sent(&sent, &yaml_process_environment, edit->mem, &errors);
    for (size_t i = errors.count; i-- > 0;) {
        const struct yaml_error *error = &errors.list[i];
        if (error->severity == YAML_ERROR) {
            reason_set(&edit->remark, "the policy would have an error: %s%s%s", error->message,
                HINT_GAP(error->hint), error->hint);
        }
    }
    yaml_errors_destroy(&errors);
    return loaded;
}

/*
 * Apply yaml_edit() at the place of a rule, followed by the path `below`. The place rule_count() is the end of the policy's own
 * file. false: the policy is as before, and the remark says why.
 */
static bool
step(struct editing *editing, uint32_t rule, const char *below, const char *value)
{
    struct policy_edit *edit = editing->edit;
    const struct yaml_node *node = rule < rule_count(editing) ? node_at(editing, rule) : NULL;
    const struct yaml_doc *doc = node == NULL ? edit->loaded->doc : node->doc;
    struct reason path;
    struct buf text;
    reason_set(&path, "%s.rules.%" PRIu32 "%s",
        policy_side_name(editing->scope.subject, editing->scope.direction),
        node == NULL ? rule : node->position, below);
    reason_set(&edit->remark,
        "the edit would change more than that, as through an anchor or a merge key; edit %s",
        yaml_doc_name(doc));
    buf_init(&text, edit->mem, 2 * YAML_FILE_SIZE_MAX);
    struct policy_yaml *next = yaml_edit(yaml_doc_text(doc), path.text, value, &text)
                                   ? load_with(edit, doc, buf_span(&text))
                                   : NULL;
    buf_destroy(&text);
    struct arena scratch;
    arena_init(&scratch, edit->mem);
    bool done =
        next != NULL && policy_scope_confines(&editing->scope, edit->loaded, next, &scratch);
    arena_destroy(&scratch);
    policy_yaml_free(done ? edit->loaded : next);
    edit->loaded = done ? next : edit->loaded;
    return done;
}

/* ---- New rules ---- */

struct policy_renaming
policy_edit_renaming(const char *pattern, const char *prefix)
{
    struct policy_renaming renaming = { .match = { "" } };
    reason_set(&renaming.template, "%s", prefix);
    for (unsigned part = 1; pattern[0] != '\0'; part++) {
        int size = (int)strcspn(pattern, "*");
        size_t stars = strspn(&pattern[size], "*");
        reason_add(&renaming.match, "%.*s", size, pattern);
        reason_add(&renaming.template, "%.*s", size, pattern);
        if (stars > 0) {
            reason_add(&renaming.match, "{part%u%s}", part, stars > 1 ? "**" : "");
            reason_add(&renaming.template, "{part%u}", part);
        }
        pattern += (size_t)size + stars;
    }
    return renaming;
}

/* The text with {x} in place of {x**}, which mean the same in a template. */
static struct reason
shorten_captures(struct span text)
{
    struct reason shortened = { "" };
    for (size_t i = 0; i < text.size; i++) {
        i += span_starts_with(span_after(text, i), SPAN("**}")) ? 2 : 0;
        reason_add(&shortened, "%c", text.data[i]);
    }
    return shortened;
}

bool
policy_edit_find_prefix(const struct policy_rule_source *rule, struct reason *prefix)
{
    *prefix = shorten_captures(rule->set_function);
    if (rule->set_function.size == 0 || rule->functions.count != 1) {
        return rule->set_function.size == 0;
    }
    const struct reason name = shorten_captures(rule->functions.items[0]);
    size_t size = strlen(prefix->text);
    if (size < strlen(name.text) ||
        strcmp(&prefix->text[size - strlen(name.text)], name.text) != 0) {
        return false;
    }
    prefix->text[size - strlen(name.text)] = '\0';
    return strchr(prefix->text, '{') == NULL;
}

static bool
has_id(const struct editing *editing, const char *id)
{
    bool is_taken = strcmp(id, "default") == 0 || strcmp(id, POLICY_RESERVED_ID) == 0;
    for (uint32_t i = 0; !is_taken && i < rule_count(editing); i++) {
        is_taken = span_is(rule_at(editing, i)->id, id);
    }
    return is_taken;
}

/* An unused id of `start` and the words of the scope: stock.* gives "stock". */
static struct reason
choose_id(const struct editing *editing, const char *start)
{
    const char *origin = editing->scope.origin;
    const char *name = origin != NULL ? origin : editing->scope.pattern;
    struct reason words = { "" };
    struct reason id;
    for (size_t i = 0; name[i] != '\0' && i < ID_NAME_SIZE_MAX; i++) {
        if (ascii_is_word((uint8_t)name[i])) {
            bool has_gap = words.text[0] != '\0' && !ascii_is_word((uint8_t)name[i - 1]);
            reason_add(&words, "%s%c", has_gap ? "-" : "", name[i]);
        }
    }
    reason_set(&id, "%s%s%s", start, origin != NULL ? "transit-" : "",
        words.text[0] == '\0' ? "names" : words.text);
    size_t size = strlen(id.text);
    for (unsigned number = 2; has_id(editing, id.text); number++) {
        id.text[size] = '\0';
        reason_add(&id, "-%u", number);
    }
    return id;
}

/* In a rule, a single @ would begin the name of a definition. */
static void
add_scalar(struct buf *out, const char *text)
{
    struct reason escaped;
    reason_set(&escaped, "%s%s", text[0] == '@' ? "@" : "", text);
    yaml_write_scalar(escaped.text, out);
}

static void
add_name(struct buf *out, const char *before, const char *key, const char *name)
{
    buf_add_text(out, before);
    buf_add_text(out, key);
    buf_add_text(out, ": ");
    add_scalar(out, name);
    buf_add_u8(out, '}');
}

/* Copy a node in flow style, behind its key if it has one. */
static void
add_node(struct buf *out, const struct yaml_node *node)
{
    if (node->key != NULL) {
        buf_add_text(out, node->key->text);
        buf_add_text(out, ": ");
    }
    if (node->kind == YAML_SCALAR) {
        bool is_flag = strcmp(node->text, "true") == 0 || strcmp(node->text, "false") == 0;
        (is_flag ? buf_add_text : add_scalar)(out, node->text);
        return;
    }
    buf_add_u8(out, node->kind == YAML_MAPPING ? '{' : '[');
    for (const struct yaml_node *child = node->first; child != NULL; child = child->next) {
        buf_add_text(out, child == node->first ? "" : ", ");
        add_node(out, child);
    }
    buf_add_u8(out, node->kind == YAML_MAPPING ? '}' : ']');
}

/* Insert a rule for the scope at `place`. It gets the further keys of the rule `model`, unless that is NULL. */
static bool
insert_rule(struct editing *editing, uint32_t place, enum policy_action action, const char *prefix,
    const struct yaml_node *model)
{
    static const char *const own_keys[] = { "id", "match", "set", "action" };
    const struct policy_scope *scope = &editing->scope;
    const char *noun = policy_subject_noun(scope->subject);
    struct buf *out = &editing->value;
    buf_reset(out);
    buf_add_text(out, "{id: ");
    add_scalar(out, choose_id(editing, action == POLICY_REJECT ? UNSHARED : "").text);
    if (scope->origin != NULL) {
        add_name(out, ", match: {", "origin", scope->origin);
        buf_add_text(out, action == POLICY_ACCEPT ? ", transit: true" : "");
    } else if (prefix == NULL || prefix[0] == '\0') {
        add_name(out, ", match: {", noun, scope->pattern);
    } else {
        const struct policy_renaming renaming = policy_edit_renaming(scope->pattern, prefix);
        add_name(out, ", match: {", noun, renaming.match.text);
        add_name(out, ", set: {", noun, renaming.template.text);
    }
    for (const struct yaml_node *value = model == NULL ? NULL : model->first; value != NULL;
         value = value->next) {
        if (!span_is_one_of(span_from_text(value->key->text), own_keys, COUNT_OF(own_keys))) {
            buf_add_text(out, ", ");
            add_node(out, value);
        }
    }
    buf_add_text(out, action == POLICY_ACCEPT ? ", action: accept}" : ", action: reject}");
    buf_add_u8(out, '\0');
    reason_set(&editing->edit->remark, "there is no memory for the rule");
    return !out->overflowed && step(editing, place, "", (const char *)out->data);
}

/* ---- Terms ---- */

/* Whether the rule's `cache` or `keep` is as wanted. */
static bool
has_time(const struct yaml_node *rule, const char *key, const char *wanted)
{
    const struct yaml_node *time = yaml_find(yaml_find(rule, key), "for");
    return wanted == NULL || strcmp(wanted, time == NULL ? POLICY_EDIT_OFF : time->text) == 0;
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
    return step(editing, rule, path.text, removes ? NULL : wanted);
}

static bool
has_terms(const struct editing *editing, uint32_t rule)
{
    return has_time(node_at(editing, rule), "cache", editing->terms.cache) &&
           has_time(node_at(editing, rule), "keep", editing->terms.keep) &&
           (!editing->terms.replies || rule_at(editing, rule)->replies);
}

/* Whether a mapping is absent, or has no other key than the name. */
static bool
has_only_name(const struct editing *editing, const struct yaml_node *mapping)
{
    return mapping == NULL ||
           mapping->count ==
               (yaml_find(mapping, policy_subject_noun(editing->scope.subject)) == NULL ? 0u : 1u);
}

/* Put a copy of a wider rule above it, for the scope alone. A copy of `limits` would let more pass in all. */
static bool
split_rule(struct editing *editing, uint32_t rule)
{
    const struct yaml_node *node = node_at(editing, rule);
    struct reason prefix;
    if (editing->scope.pattern == NULL || yaml_find(node, "limits") != NULL ||
        !has_only_name(editing, yaml_find(node, "match")) ||
        !has_only_name(editing, yaml_find(node, "set")) ||
        !policy_edit_find_prefix(rule_at(editing, rule), &prefix) ||
        !includes(
            editing, rule_at(editing, rule)->functions, span_from_text(editing->scope.pattern))) {
        return refuse_for_rule(editing, rule,
            "accepts it together with other names, and cannot be split; give the rule's whole "
            "pattern, or edit it");
    }
    return insert_rule(editing, rule, POLICY_ACCEPT, prefix.text, node);
}

/* Give the terms to the part of the scope that this rule accepts. */
static bool
apply_terms(struct editing *editing, uint32_t rule)
{
    const struct policy_edit_terms *terms = &editing->terms;
    struct reason prefix;
    if (terms->prefix != NULL && (!policy_edit_find_prefix(rule_at(editing, rule), &prefix) ||
                                     strcmp(prefix.text, terms->prefix) != 0)) {
        return refuse_for_rule(editing, rule,
            "accepts it under another name, which may be in use; leave out --prefix, or first "
            "unshare the rule's whole pattern");
    }
    return has_terms(editing, rule) ||
           ((is_rule_inside(editing, rule_at(editing, rule)) || split_rule(editing, rule)) &&
               set_time(editing, rule, "cache", terms->cache) &&
               set_time(editing, rule, "keep", terms->keep) &&
               (!terms->replies || step(editing, rule, ".replies", "true")) &&
               (has_terms(editing, rule) ||
                   refuse_for_rule(editing, rule, "has that key from a merge key; edit it")));
}

/* ---- share ---- */

static bool
undo_unshare(struct editing *editing)
{
    const struct policy_scope *scope = &editing->scope;
    bool done = true;
    for (uint32_t i = rule_count(editing); done && i-- > 0;) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        if (is_unshared(rule) &&
            (scope->origin != NULL ? is_only(rule->origins, scope->origin)
                                   : is_only(rule->functions, scope->pattern))) {
            done = step(editing, i, "", NULL);
        }
    }
    return done;
}

/* The place of the default. A last rule of the policy's own file that rejects everything only gives the default a reason. */
static uint32_t
find_default(struct editing *editing)
{
    struct policy_rule_view view;
    uint32_t count = rule_count(editing);
    const struct policy_rule_source *last = count == 0 ? NULL : rule_at(editing, count - 1);
    bool is_default =
        last != NULL && last->action == POLICY_REJECT &&
        node_at(editing, count - 1)->doc == editing->edit->loaded->doc &&
        policy_rule_view_init(last, editing->scope.direction, &editing->arena, &view) &&
        policy_rule_is_catch_all(&view);
    return count - is_default;
}

/* Set the remark to the rejecting rules among the deciders. Returns whether any rule accepts. */
static bool
name_rejecting_rules(struct editing *editing, const bool *decides)
{
    struct reason *remark = &editing->edit->remark;
    bool accepts = first_accepting(editing, decides) < rule_count(editing);
    remark->text[0] = '\0';
    for (uint32_t i = 0; i < rule_count(editing); i++) {
        const struct policy_rule_source *rule = rule_at(editing, i);
        if (!decides[i] || rule->action != POLICY_REJECT) {
            continue;
        }
        reason_add(remark, "%s%s rejects %s", remark->text[0] == '\0' ? "" : "; ",
            name_rule(rule).text, accepts ? "a part of it" : "it");
        if (rule->reason.size > 0) {
            reason_add(remark, ": %.*s", SPAN_ARGS(rule->reason));
        } else if (is_unshared(rule) && rule->functions.count == 1) {
            reason_add(remark, ", until you share %.*s", SPAN_ARGS(rule->functions.items[0]));
        }
    }
    if (!accepts && remark->text[0] == '\0') {
        reason_set(remark, editing->scope.subject == POLICY_SERVICES
                               ? "a service is written NAME.NAMESPACE"
                               : "MPREG reserves that name, so it cannot cross");
    }
    return accepts;
}

static bool
share(struct editing *editing)
{
    const bool *decides = undo_unshare(editing) ? find_deciders(editing, true) : NULL;
    uint32_t end = find_default(editing);
    if (decides == NULL ||
        (decides[end] && !insert_rule(editing, end, POLICY_ACCEPT, editing->terms.prefix, NULL))) {
        return false;
    }
    /* A split moves the rules below it, so the terms are applied from the bottom up. */
    for (uint32_t i = end + 1; i-- > 0;) {
        if (decides[i] && rule_at(editing, i)->action == POLICY_ACCEPT &&
            !apply_terms(editing, i)) {
            return false;
        }
    }
    decides = find_deciders(editing, true);
    return decides != NULL && name_rejecting_rules(editing, decides);
}

/* ---- unshare ---- */

/* Remove the rule, or its patterns, inside the scope. A step fails for an anchor or a definition, and a rejecting rule then covers that. */
static void
remove_inside(struct editing *editing, uint32_t rule)
{
    if (is_rule_inside(editing, rule_at(editing, rule))) {
        (void)step(editing, rule, "", NULL);
        return;
    }
    for (uint32_t i = rule_at(editing, rule)->functions.count; i-- > 0;) {
        const struct text_list names = rule_at(editing, rule)->functions;
        if (i < names.count && is_pattern_inside(editing, names.items[i])) {
            struct reason path;
            reason_set(&path, ".match.%s.%" PRIu32, policy_subject_noun(editing->scope.subject), i);
            (void)step(editing, rule, path.text, NULL);
        }
    }
}

/* Set *rule to first_accepting(). false: the remark says why it is unknown. */
static bool
find_accepting(struct editing *editing, uint32_t *rule)
{
    const bool *decides = find_deciders(editing, false);
    *rule = decides == NULL ? 0 : first_accepting(editing, decides);
    return decides != NULL;
}

static bool
unshare(struct editing *editing)
{
    uint32_t first = 0;
    if (!find_accepting(editing, &first)) {
        return false;
    }
    if (first == rule_count(editing)) {
        return true;
    }
    /* An included file always gets a rejecting rule, since another policy may have a wider rule below that file. */
    bool is_included = node_at(editing, first)->doc != editing->edit->loaded->doc;
    if (is_included && !insert_rule(editing, first, POLICY_REJECT, NULL, NULL)) {
        return false;
    }
    uint32_t top = is_included ? first + 1 : first - node_at(editing, first)->position;
    for (uint32_t i = rule_count(editing); i-- > top;) {
        const struct yaml_doc *doc = node_at(editing, i)->doc;
        if ((doc == editing->edit->loaded->doc || doc == node_at(editing, first)->doc) &&
            (rule_at(editing, i)->action == POLICY_ACCEPT || is_unshared(rule_at(editing, i)))) {
            remove_inside(editing, i);
        }
    }
    return find_accepting(editing, &first) &&
           (first == rule_count(editing) ||
               (insert_rule(editing, first, POLICY_REJECT, NULL, NULL) &&
                   find_accepting(editing, &first) &&
                   (first == rule_count(editing) ||
                       refuse_for_rule(editing, first, "would still accept it; edit that rule"))));
}

static bool
run(struct editing *editing, bool (*change)(struct editing *editing))
{
    struct pattern pattern;
    const char *text = editing->scope.pattern;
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
    return run(&(struct editing){ .edit = edit, .scope = scope, .terms = terms }, share);
}

bool
policy_edit_unshare(struct policy_edit *edit, struct policy_scope scope)
{
    return run(&(struct editing){ .edit = edit, .scope = scope }, unshare);
}
