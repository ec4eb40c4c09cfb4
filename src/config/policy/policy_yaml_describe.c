/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_describe.c - from the file's keys to the description that policy_create() compiles.
 */
#include <string.h>

#include "config/policy/policy_yaml_parts.h"

bool
policy_yaml_describe_texts(struct policy_yaml_loader *loader, const struct policy_yaml_texts *texts,
    struct text_list *list)
{
    return yaml_doc_texts(loader->doc, texts->items, texts->count, list);
}

#define KEY_OFFSET(constant_, key_, ...)            offsetof(struct policy_yaml_match, key_),
#define SUBKEY_OFFSET(constant_, group_, key_, ...) offsetof(struct policy_yaml_match, group_.key_),

/* Where the value of each of policy_condition_rows is in struct policy_yaml_match. */
/* clang-format off */
static const size_t value_offsets[POLICY_CONDITION_ROW_COUNT] = {
    POLICY_CONDITION_TABLE(KEY_OFFSET, POLICY_CONDITION_FLATTEN, SUBKEY_OFFSET)
};
/* clang-format on */

static bool
describe_conditions(struct policy_yaml_loader *loader, const struct policy_yaml_match *match,
    struct policy_rule_source *source)
{
    for (size_t i = 0; i < POLICY_CONDITION_ROW_COUNT; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        const union policy_yaml_value *value =
            (const void *)((const uint8_t *)match + value_offsets[i]);
        union policy_operand operand;
        bool is_written = false;
        switch (row->comparison) {
        case POLICY_HAS_ALL:
        case POLICY_HAS_ANY:
        case POLICY_HAS_NONE:
            is_written = value->texts.count > 0;
            if (is_written && !policy_yaml_describe_texts(loader, &value->texts, &operand.texts)) {
                return false;
            }
            break;
        case POLICY_IN_RANGE:
            is_written = value->text != NULL;
            operand.constraint = span_from_text(value->text);
            break;
        case POLICY_MAX_HOPS:
            is_written = policy_yaml_find_condition(match->yaml, row) != NULL;
            operand.max_hops = value->number;
            break;
        }
        if (is_written) {
            policy_condition_set(row, source, &operand);
        }
    }
    return true;
}

static bool
describe_renames(struct policy_yaml_loader *loader, const struct policy_yaml_resources *resources,
    struct policy_rule_source *source)
{
    size_t count = resources->rename_count;
    struct policy_rename *renames = yaml_doc_take(loader->doc, count * sizeof(*renames));
    if (renames == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        renames[i].from = span_from_text(resources->renames[i].key);
        renames[i].to = span_from_text(resources->renames[i].value);
    }
    source->rename_resources = renames;
    source->rename_resource_count = (uint32_t)count;
    return true;
}

bool
policy_yaml_describe_rule(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    struct policy_rule_source *source)
{
    const struct policy_yaml_match *match = &rule->match;
    const struct policy_yaml_rewrite *set = &rule->set;
    *source = (struct policy_rule_source){
        .id = span_from_text(rule->id),
        .file = yaml_place(rule->yaml).file,
        .line = rule->yaml->line,
        .column = rule->yaml->column,
        .has_valid_from = yaml_find(rule->valid.yaml, "from") != NULL,
        .valid_from = rule->valid.from,
        .has_valid_until = yaml_find(rule->valid.yaml, "until") != NULL,
        .valid_until = rule->valid.until,
        .transit = rule->transit,
        .set_function = span_from_text(set->function),
        .set_function_id = span_from_text(set->function_id),
        .set_scope = span_from_text(set->scope),
        .has_cost = yaml_find(set->yaml, "cost") != NULL,
        .cost = set->cost,
        .has_preference = yaml_find(set->yaml, "preference") != NULL,
        .preference = set->preference,
        .has_weight = yaml_find(set->yaml, "weight") != NULL,
        .weight = set->weight,
        .ttl_ns = set->ttl_ns,
        .action = rule->action == POLICY_YAML_ACCEPT ? POLICY_ACCEPT : POLICY_REJECT,
        .reason = span_from_text(rule->reason),
    };
    return policy_yaml_describe_actions(loader, rule, source) &&
           policy_yaml_describe_texts(loader, &match->functions, &source->functions) &&
           policy_yaml_describe_texts(loader, &match->function_ids, &source->function_ids) &&
           describe_conditions(loader, match, source) &&
           policy_yaml_describe_texts(loader, &set->tags.add, &source->add_tags) &&
           policy_yaml_describe_texts(loader, &set->tags.remove, &source->remove_tags) &&
           policy_yaml_describe_texts(loader, &set->resources.add, &source->add_resources) &&
           describe_renames(loader, &set->resources, source);
}

static bool
describe_side(struct policy_yaml_loader *loader, enum policy_direction direction,
    struct policy_source *source)
{
    const struct policy_yaml_side *side = &loader->file.sections[source->subject].sides[direction];

    struct policy_rule_source *rules =
        yaml_doc_take(loader->doc, side->rule_count * sizeof(*rules));
    if (rules == NULL) {
        return false;
    }
    for (size_t i = 0; i < side->rule_count; i++) {
        if (!policy_yaml_describe_rule(loader, &side->rules[i], &rules[i])) {
            return false;
        }
    }
    source->rules[direction] = rules;
    source->rule_count[direction] = (uint32_t)side->rule_count;
    return true;
}

/* A section without rules is left out. */
static bool
describe_section(
    struct policy_yaml_loader *loader, enum policy_subject subject, struct policy_source *whole)
{
    const struct policy_yaml_side *sides = loader->file.sections[subject].sides;
    if (sides[POLICY_EXPORT].rule_count + sides[POLICY_IMPORT].rule_count == 0) {
        return true;
    }
    struct policy_source *section = yaml_doc_take(loader->doc, sizeof(*section));
    if (section == NULL) {
        return false;
    }
    *section = (struct policy_source){ .name = whole->name, .subject = subject };
    whole->sections[subject] = section;
    return describe_side(loader, POLICY_EXPORT, section) &&
           describe_side(loader, POLICY_IMPORT, section);
}

static bool
describe_links(struct policy_yaml_loader *loader, struct policy_yaml *loaded)
{
    const struct policy_yaml_texts *links = &loader->file.links;
    const struct yaml_node *list = yaml_find(loader->file.yaml, "links");
    const struct yaml_node *mapping = yaml_find(loader->file.yaml, "link_federations");
    struct yaml_place *places = yaml_doc_take(loader->doc, links->count * sizeof(*places));
    struct yaml_place *said = yaml_doc_take(loader->doc, links->count * sizeof(*said));
    struct span *federations = yaml_doc_take(loader->doc, links->count * sizeof(*federations));
    if (places == NULL || said == NULL || federations == NULL) {
        return false;
    }
    for (size_t i = 0; i < links->count; i++) {
        const struct yaml_node *federation = yaml_find(mapping, links->items[i]);
        places[i] = yaml_place(policy_yaml_text_node(list, i));
        federations[i] = span_from_text(federation == NULL ? links->items[i] : federation->text);
        said[i] = federation == NULL ? (struct yaml_place){ .line = 0 } : yaml_place(federation);
    }
    loaded->link_places = places;
    loaded->link_federation_places = said;
    loaded->link_federations =
        (struct text_list){ .items = federations, .count = (uint32_t)links->count };
    return policy_yaml_describe_texts(loader, links, &loaded->links);
}

static struct policy_import_limits
import_limits(const struct policy_yaml_import_limits *limits)
{
    struct policy_import_limits described = {
        .updates = {
            .rate = limits->updates.rate.count,
            .rate_per_ns = limits->updates.rate.period_ns,
            .burst = limits->updates.burst,
        },
        .name_size = limits->name_size,
    };
    for (uint32_t kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
        described.table[kind] = (struct policy_table_limit){
            .max = limits->table[kind].max,
            .action = limits->table[kind].action,
        };
    }
    return described;
}

bool
policy_yaml_describe_rules(struct policy_yaml_loader *loader, struct policy_yaml *loaded)
{
    const struct policy_yaml_file *file = &loader->file;
    const struct policy_yaml_side *import = &file->sections[POLICY_FUNCTIONS].sides[POLICY_IMPORT];
    const struct yaml_node *federation = yaml_find(file->yaml, "federation");
    loaded->source = (struct policy_source){
        .name = span_from_text(file->name),
        .import_limits = import_limits(&import->limits),
        .overlap = import->overlap,
        .report = import->report,
        .has_withdraw_max = file->guard.yaml != NULL,
        .withdraw_max_percent = file->guard.withdraw_max_percent,
    };
    if (federation != NULL) {
        loaded->federation = span_from_text(file->federation);
        loaded->federation_place = yaml_place(federation);
    }
    return describe_links(loader, loaded) &&
           describe_side(loader, POLICY_EXPORT, &loaded->source) &&
           describe_side(loader, POLICY_IMPORT, &loaded->source) &&
           describe_section(loader, POLICY_TOPICS, &loaded->source) &&
           describe_section(loader, POLICY_SERVICES, &loaded->source);
}
