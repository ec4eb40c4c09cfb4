/* SPDX-License-Identifier: Apache-2.0 */
/* policy_edit_steps.c - see policy_edit_steps.h. */
#include "config/policy/policy_edit_steps.h"

#include <inttypes.h>
#include <string.h>

#include "base/ascii.h"
#include "config/yaml/yaml_edit.h"

/* The part of an id that comes from the name. It leaves room for a start and a number. */
#define ID_NAME_SIZE_MAX 40u

#define COPY_COMMENT                                                                               \
    "# Copy of a stored unshare. Only mpregctl share ends that; tests and asserts ignore it."

struct reason
editing_name_rule(const struct policy_rule_source *rule)
{
    struct reason name;
    reason_set(&name, "rule '%.*s' (%s)", SPAN_ARGS(rule->id), rule->file);
    return name;
}

void
editing_list_rule(const struct editing *editing, uint32_t rule, struct reason *list)
{
    reason_add(list, "%s%s", list->text[0] == '\0' ? "" : ", ",
        editing_name_rule(rule_at(editing, rule)).text);
}

bool
editing_refuse(const struct editing *editing, uint32_t rule, const char *what)
{
    reason_set(
        &editing->edit->remark, "%s %s", editing_name_rule(rule_at(editing, rule)).text, what);
    return false;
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

static size_t
count_comment_signs(struct span text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        count += text.data[i] == '#';
    }
    return count;
}

/* Put a comment above the new copy, where that begins a line. `old` is the text without it. */
static void
comment_on_copy(const struct editing *editing, struct span old, struct buf *text)
{
    const struct span edited = buf_span(text);
    size_t at = 0;
    while (at < old.size && at < edited.size && old.data[at] == edited.data[at]) {
        at++;
    }
    while (at > 0 && edited.data[at - 1] != '\n') {
        at--;
    }
    const uint8_t *id =
        memmem(&edited.data[at], edited.size - at, editing->stored_id, strlen(editing->stored_id));
    const uint8_t *end = id == NULL ? NULL : memrchr(edited.data, '\n', (size_t)(id - edited.data));
    if (end == NULL || end == edited.data) {
        return;
    }
    const struct span line = span_after(edited, (size_t)(end - edited.data) + 1);
    size_t indent = 0;
    while (line.data[indent] == ' ') {
        indent++;
    }
    if (!span_starts_with(span_after(line, indent), SPAN("- "))) {
        return;
    }
    struct buf commented;
    buf_init(&commented, editing->edit->mem, 2 * YAML_FILE_SIZE_MAX);
    buf_add(&commented, span_from(edited.data, edited.size - line.size + indent));
    buf_add_text(&commented, COPY_COMMENT);
    buf_add_text(&commented, end[-1] == '\r' ? "\r\n" : "\n");
    buf_add(&commented, line);
    if (commented.overflowed) {
        buf_destroy(&commented);
    } else {
        buf_destroy(text);
        *text = commented;
    }
}

bool
editing_step(struct editing *editing, uint32_t rule, const char *below, const char *value)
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
    bool is_edited = yaml_edit(yaml_doc_text(doc), path.text, value, &text) &&
                     (!editing->keeps_comments || count_comment_signs(buf_span(&text)) ==
                                                      count_comment_signs(yaml_doc_text(doc)));
    if (is_edited && editing->stored_id != NULL) {
        comment_on_copy(editing, yaml_doc_text(doc), &text);
    }
    struct policy_yaml *next = is_edited ? load_with(edit, doc, buf_span(&text)) : NULL;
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

static bool
has_id(const struct editing *editing, const char *id)
{
    bool is_taken = strcmp(id, "default") == 0 || strcmp(id, POLICY_RESERVED_ID) == 0;
    for (uint32_t i = 0; !is_taken && i < rule_count(editing); i++) {
        is_taken = span_is(rule_at(editing, i)->id, id);
    }
    return is_taken;
}

/* `start` and the words of the scope: stock.* gives "stock". */
static struct reason
name_scope(const struct policy_scope *scope, const char *start)
{
    const char *origin = scope->origin;
    const char *name = origin != NULL ? origin : scope->pattern;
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
    return id;
}

struct reason
policy_edit_name_unshare(const struct policy_scope *scope, uint64_t number)
{
    struct reason id = name_scope(scope, POLICY_UNSHARED_PREFIX);
    id.text[POLICY_YAML_ID_SIZE_MAX - POLICY_UNSHARED_DIGITS - 1] = '\0';
    reason_add(&id, ".%0*" PRIx64, (int)POLICY_UNSHARED_DIGITS,
        number >> (64 - 4 * POLICY_UNSHARED_DIGITS));
    return id;
}

/* An unused id that begins with name_scope(). */
static struct reason
choose_id(const struct editing *editing, const char *start)
{
    struct reason id = name_scope(&editing->scope, start);
    size_t size = strlen(id.text);
    for (unsigned number = 2; has_id(editing, id.text); number++) {
        id.text[size] = '\0';
        reason_add(&id, "-%u", number);
    }
    return id;
}

bool
editing_step_with_value(struct editing *editing, uint32_t rule, const char *below)
{
    buf_add_u8(&editing->value, '\0');
    reason_set(&editing->edit->remark, "there is no memory for the rule");
    return !editing->value.overflowed &&
           editing_step(editing, rule, below, (const char *)editing->value.data);
}

bool
editing_insert_rule(
    struct editing *editing, uint32_t place, enum policy_action action, const char *prefix)
{
    const struct reason id =
        choose_id(editing, action == POLICY_REJECT ? POLICY_UNSHARED_PREFIX : "");
    const struct policy_draft draft = { .subject = editing->scope.subject,
        .id = editing->stored_id != NULL ? editing->stored_id : id.text,
        .pattern = editing->scope.pattern,
        .origin = editing->scope.origin,
        .prefix = prefix,
        .action = action };
    buf_reset(&editing->value);
    policy_draft_write(&draft, &editing->value);
    return editing_step_with_value(editing, place, "");
}

/* The node at the same place in another reading of its document. */
static const struct yaml_node *
find_twin(const struct yaml_doc *doc, const struct yaml_node *node)
{
    if (node->parent == NULL) {
        return yaml_doc_root(doc);
    }
    const struct yaml_node *parent = find_twin(doc, node->parent);
    return node->key != NULL ? yaml_find(parent, node->key->text)
                             : yaml_item(parent, node->position);
}

bool
editing_has_reference(const struct editing *editing, uint32_t rule)
{
    const struct yaml_node *node = node_at(editing, rule);
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *written = yaml_load_text("", yaml_doc_text(node->doc), NULL, &errors);
    const struct yaml_node *match =
        written == NULL ? NULL : yaml_find(find_twin(written, node), "match");
    bool has =
        written == NULL ||
        (match != NULL && (policy_draft_has_variable(match) || policy_draft_has_definition(match)));
    yaml_doc_free(written);
    yaml_errors_destroy(&errors);
    return has;
}

bool
editing_copy_rule(struct editing *editing, uint32_t rule, uint32_t place, const char *prefix)
{
    const struct yaml_node *node = node_at(editing, rule);
    const char *noun = policy_subject_noun(editing->scope.subject);
    const struct reason id = choose_id(editing, "");
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *written = yaml_load_text("", yaml_doc_text(node->doc), NULL, &errors);
    const struct policy_draft draft = { .subject = editing->scope.subject,
        .id = id.text,
        .pattern = prefix == NULL ? NULL : editing->scope.pattern,
        .prefix = prefix,
        .action = rule_at(editing, rule)->action,
        .model = written == NULL ? NULL : find_twin(written, node) };
    const char *fault = draft.model == NULL ? "cannot be read again" : NULL;
    if (policy_draft_has_variable(yaml_find(yaml_find(draft.model, "match"), noun)) ||
        policy_draft_has_variable(yaml_find(yaml_find(draft.model, "set"), noun)) ||
        policy_draft_has_variable(yaml_find(draft.model, "action"))) {
        fault = "has a variable in its names or its action, and cannot be split; edit it";
    }
    buf_reset(&editing->value);
    policy_draft_write(&draft, &editing->value);
    yaml_doc_free(written);
    yaml_errors_destroy(&errors);
    return fault == NULL ? editing_step_with_value(editing, place, "")
                         : editing_refuse(editing, rule, fault);
}

bool
editing_raise_rule(struct editing *editing, uint32_t rule, uint32_t place)
{
    struct reason id;
    reason_set(&id, "%.*s", SPAN_ARGS(rule_at(editing, rule)->id));
    if (!editing_copy_rule(editing, rule, place, NULL)) {
        return false;
    }
    editing->keeps_comments = true;
    bool is_moved = node_at(editing, place)->doc == node_at(editing, rule + 1)->doc &&
                    editing_step(editing, rule + 1, "", NULL);
    editing->keeps_comments = false;
    if (!is_moved) {
        editing_list_rule(editing, rule + 1, &editing->edit->copied);
        return true;
    }
    buf_reset(&editing->value);
    policy_draft_write_text(id.text, &editing->value);
    return editing_step_with_value(editing, place, ".id");
}
