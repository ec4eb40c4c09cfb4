/* SPDX-License-Identifier: Apache-2.0 */
/* policy_yaml_summary.c - see policy_yaml_summary.h. */
#include "config/policy/policy_yaml_summary.h"

#include <string.h>

#include "base/printable.h"
#include "base/reason.h"
#include "config/policy/policy_yaml_keys.h"

/* A longer text is cut, since a definition may put a thousand names into each rule. */
#define TEXT_SIZE_MAX 2000u

struct writer {
    struct arena *arena;
    struct buf text;
    const struct yaml_node
        *skipped; /* the patterns or the new name, which are shown without their key */
    bool has_failed;
};

static void
add_text(struct writer *writer, const char *text)
{
    if (writer->text.size <= TEXT_SIZE_MAX) {
        buf_add_text(&writer->text, text);
    }
}

/* A scalar, or the items of a list. */
static void
add_value(struct writer *writer, const struct yaml_node *node)
{
    add_text(writer, node->text);
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        add_text(writer, item == node->first ? "" : ", ");
        add_text(writer, item->text);
    }
}

/* Add "PATH.KEY: VALUE" for each value below `node`, which may be NULL. */
static void
add_keys(struct writer *writer, const char *path, const struct yaml_node *node)
{
    if (node == NULL || node == writer->skipped) {
        return;
    }
    if (node->kind != YAML_MAPPING) {
        add_text(writer, writer->text.size == 0 ? "" : "; ");
        add_text(writer, path);
        add_text(writer, ": ");
        add_value(writer, node);
        return;
    }
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        struct reason below;
        reason_set(&below, "%s%s%s", path, path[0] == '\0' ? "" : ".", item->key->text);
        add_keys(writer, below.text, item);
    }
}

static struct span
keep(struct writer *writer, struct span text)
{
    const struct span copy = text.size == 0 ? SPAN_NONE : arena_copy(writer->arena, text);
    writer->has_failed |= copy.size != text.size;
    return copy;
}

static struct span
take_text(struct writer *writer)
{
    if (writer->text.size > TEXT_SIZE_MAX) {
        writer->text.size = printable_cut(buf_span(&writer->text), TEXT_SIZE_MAX).size;
        buf_add_text(&writer->text, "...");
    }
    writer->has_failed |= writer->text.overflowed;
    const struct span text = keep(writer, buf_span(&writer->text));
    buf_reset(&writer->text);
    return text;
}

static struct span
describe_match(struct writer *writer, const struct yaml_node *rule, const char *noun)
{
    writer->skipped = yaml_find(yaml_find(rule, "match"), noun);
    if (writer->skipped == NULL) {
        add_text(writer, "**");
    } else {
        add_value(writer, writer->skipped);
    }
    add_keys(writer, "", yaml_find(rule, "match"));
    add_keys(writer, "valid", yaml_find(rule, "valid"));
    add_keys(writer, "transit", yaml_find(rule, "transit"));
    return take_text(writer);
}

static struct span
describe_options(struct writer *writer, const struct yaml_node *rule, const char *noun)
{
    writer->skipped = yaml_find(yaml_find(rule, "set"), noun);
    for (size_t i = 0; i < POLICY_ACTION_COUNT; i++) {
        const char *key = policy_action_rows[i].key;
        add_keys(writer, i == POLICY_ACTION_LIMITS ? "" : key, yaml_find(rule, key));
    }
    add_keys(writer, "set", yaml_find(rule, "set"));
    return take_text(writer);
}

/* Complete a summary that has its subject, direction and index. */
static void
describe_rule(
    struct writer *writer, const struct policy_yaml *loaded, struct policy_rule_summary *summary)
{
    const char *noun = policy_subject_noun(summary->subject);
    const struct policy_rule_source *rule =
        &policy_source_section(&loaded->source, summary->subject)
             ->rules[summary->direction][summary->index];
    const struct yaml_node *node = loaded->file->sections[summary->subject]
                                       .sides[summary->direction]
                                       .rules[summary->index]
                                       .yaml;
    summary->action = rule->action;
    summary->valid.from = rule->has_valid_from ? rule->valid_from : summary->valid.from;
    summary->valid.until = rule->has_valid_until ? rule->valid_until : summary->valid.until;
    summary->id = keep(writer, rule->id);
    summary->match = describe_match(writer, node, noun);
    summary->rename = keep(writer, rule->set_function);
    summary->options = describe_options(writer, node, noun);
    summary->reason = keep(writer, rule->reason);
}

/* Append the rules of one direction at `end`. Returns the new end of the list. */
static struct policy_rule_summary **
append_side(struct writer *writer, const struct policy_yaml *loaded, enum policy_subject subject,
    enum policy_direction direction, struct policy_rule_summary **end)
{
    uint32_t count = policy_source_section(&loaded->source, subject)->rule_count[direction];
    for (uint32_t i = 0; i <= count && (count > 0 || subject == POLICY_FUNCTIONS); i++) {
        struct policy_rule_summary *summary = arena_take(writer->arena, sizeof(*summary));
        if (summary == NULL) {
            writer->has_failed = true;
            break;
        }
        *summary = (struct policy_rule_summary){ .subject = subject,
            .direction = direction,
            .index = i < count ? i : POLICY_NO_RULE,
            .action = POLICY_REJECT,
            .id = SPAN("default"),
            .valid = { POLICY_VALID_FROM_EVER, POLICY_VALID_FOR_EVER },
            .match = SPAN("**") };
        if (i < count) {
            describe_rule(writer, loaded, summary);
        }
        *end = summary;
        end = &summary->next;
    }
    return end;
}

struct policy_rule_summary *
policy_yaml_summarize(const struct policy_yaml *loaded, struct arena *arena)
{
    struct writer writer = { .arena = arena };
    struct policy_rule_summary *first = NULL;
    struct policy_rule_summary **end = &first;
    struct mem mem;
    mem_init(&mem, YAML_MEMORY_MAX);
    buf_init(&writer.text, &mem, YAML_MEMORY_MAX);
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        end = append_side(&writer, loaded, subject, POLICY_EXPORT, end);
        end = append_side(&writer, loaded, subject, POLICY_IMPORT, end);
    }
    buf_destroy(&writer.text);
    return writer.has_failed ? NULL : first;
}
