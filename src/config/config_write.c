/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_write.c - groups are written as blocks, what stands in lists in one line each.
 */
#include "config/config_write.h"

#include <inttypes.h>
#include <string.h>

#include "base/redact.h"
#include "config/yaml/yaml_format.h"
#include "config/yaml/yaml_scalar.h"

#define INDENT 2

/* ---- Values ---- */

/* `any_type`: a text that reads as a number, say, needs no quotes. */
static void
write_text(FILE *out, const char *text, bool any_type)
{
    struct mem mem;
    struct buf scalar;
    if (any_type && !yaml_has_special_characters(text, YAML_STYLE_LISTING)) {
        (void)fputs(text, out);
        return;
    }
    mem_init(&mem, YAML_MEMORY_MAX);
    buf_init(&scalar, &mem, YAML_MEMORY_MAX);
    yaml_write_styled(text, YAML_STYLE_LISTING, &scalar);
    (void)fprintf(out, "%.*s", SPAN_ARGS(buf_span(&scalar)));
    buf_destroy(&scalar);
}

static uint64_t
number_at(const void *field, size_t size)
{
    CHECK(size == sizeof(uint16_t) || size == sizeof(uint32_t) || size == sizeof(uint64_t));
    return size == sizeof(uint16_t)   ? *(const uint16_t *)field
           : size == sizeof(uint32_t) ? *(const uint32_t *)field
                                      : *(const uint64_t *)field;
}

static const char *
choice_name(const struct yaml_choice *choices, int value)
{
    while (choices->name != NULL && choices->value != value) {
        choices++;
    }
    CHECK(choices->name != NULL);
    return choices->name;
}

/* A value that has no type of its own, as the file has it. As deep as the file is: YAML_DEPTH_MAX. */
static void
write_node(FILE *out, const struct yaml_node *node)
{
    const char *separator = "";
    if (node->kind == YAML_SCALAR) {
        bool typed = !node->quoted && !yaml_is_text_when_plain(span_from_text(node->text));
        if (node->no_value || typed) {
            (void)fputs(node->no_value ? "null" : node->text, out);
        } else {
            write_text(out, node->text, false);
        }
        return;
    }
    (void)fputc(node->kind == YAML_SEQUENCE ? '[' : '{', out);
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        (void)fputs(separator, out);
        separator = ", ";
        if (item->key != NULL) {
            write_text(out, item->key->text, false);
            (void)fputs(": ", out);
        }
        write_node(out, item);
    }
    (void)fputc(node->kind == YAML_SEQUENCE ? ']' : '}', out);
}

static void
write_value(FILE *out, const struct yaml_key *key, const void *field)
{
    const char *const *text = field;
    const struct yaml_pair *pair = field;
    switch (key->type) {
    case YAML_TYPE_TEXT:
        write_text(out, key->secret ? redact_url(*text).text : *text, key->any_type);
        break;
    case YAML_TYPE_BOOLEAN:
        (void)fputs(*(const bool *)field ? "true" : "false", out);
        break;
    case YAML_TYPE_NUMBER:
    case YAML_TYPE_DURATION:
    case YAML_TYPE_SIZE:
        (void)fputs(value_write((enum value_kind)key->type, number_at(field, key->size)).text, out);
        break;
    case YAML_TYPE_ADDRESS:
        write_text(out, value_write_address(field).text, false);
        break;
    case YAML_TYPE_URL:
        write_text(out, ((const struct value_url *)field)->text, false);
        break;
    case YAML_TYPE_CHOICE:
        (void)fputs(choice_name(key->choices, *(const int *)field), out);
        break;
    case YAML_TYPE_RATE:
        (void)fputs(value_write_rate(field).text, out);
        break;
    case YAML_TYPE_MAPPING:
        config_write_item(out, key->shape, field);
        break;
    case YAML_TYPE_NODE:
        write_node(out, *(const struct yaml_node *const *)field);
        break;
    case YAML_TYPE_PERCENT:
        (void)fprintf(out, "%" PRIu64 "%%", number_at(field, key->size));
        break;
    case YAML_TYPE_TIME:
        (void)fputs(value_write_time(*(const struct wall *)field).text, out);
        break;
    case YAML_TYPE_PAIR:
        write_text(out, pair->key, false);
        (void)fputs(": ", out);
        write_text(out, pair->value, false);
        break;
    }
}

/* ---- Which keys are written ---- */

static bool
group_is_there(const struct yaml_shape *shape, const uint8_t *base)
{
    const struct yaml_node *node = config_pointer_at(base, shape->node_at);
    bool demanding = false;
    bool has_value = false;
    for (size_t i = 0; node == NULL && i < shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(shape, i);
        demanding = demanding || key.required;
        has_value = has_value || config_has_value(&key, base);
    }
    return node != NULL || (has_value && !demanding);
}

bool
config_has_value(const struct yaml_key *key, const void *config)
{
    const uint8_t *base = config;
    const void *field = &base[key->at];
    /* Each configuration struct begins with its node. */
    if (key->omit_absent && yaml_find(config_pointer_at(base, 0), key->name) == NULL) {
        return false;
    }
    /* In a policy an absent key has no value: "cost: 0" differs from no cost. */
    if (key->on_reload == YAML_UNSAID && (key->type != YAML_TYPE_MAPPING || key->is_list)) {
        return yaml_find(config_pointer_at(base, 0), key->name) != NULL ||
               (key->is_list && config_count_at(key, base) > 0);
    }
    if (key->is_list) {
        return config_count_at(key, base) > 0 || key->required;
    }
    switch (key->type) {
    case YAML_TYPE_TEXT:
    case YAML_TYPE_NODE:
        return config_pointer_at(base, key->at) != NULL;
    case YAML_TYPE_ADDRESS:
        return ((const struct value_address *)field)->port != 0;
    case YAML_TYPE_URL:
        return ((const struct value_url *)field)->text != NULL;
    case YAML_TYPE_MAPPING:
        return group_is_there(key->shape, field);
    case YAML_TYPE_BOOLEAN:
    case YAML_TYPE_NUMBER:
    case YAML_TYPE_DURATION:
    case YAML_TYPE_SIZE:
    case YAML_TYPE_RATE:
    case YAML_TYPE_PERCENT:
    case YAML_TYPE_TIME:
    case YAML_TYPE_CHOICE:
    case YAML_TYPE_PAIR:
        return true;
    }
    return true;
}

/* ---- Mappings and lists ---- */

void
config_write_value(FILE *out, const struct yaml_key *key, const void *config)
{
    const uint8_t *base = config;
    if (!key->is_list) {
        write_value(out, key, &base[key->at]);
        return;
    }
    const uint8_t *items = config_pointer_at(base, key->at);
    (void)fputc(key->type == YAML_TYPE_PAIR ? '{' : '[', out);
    for (size_t i = 0; i < config_count_at(key, base); i++) {
        (void)fputs(i == 0 ? "" : ", ", out);
        write_value(out, key, &items[i * key->size]);
    }
    (void)fputc(key->type == YAML_TYPE_PAIR ? '}' : ']', out);
}

void
config_write_item(FILE *out, const struct yaml_shape *shape, const void *base)
{
    const char *separator = "";
    (void)fputc('{', out);
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(shape, i);
        if (config_has_value(&key, base)) {
            (void)fprintf(out, "%s%s: ", separator, key.name);
            separator = ", ";
            config_write_value(out, &key, base);
        }
    }
    (void)fputc('}', out);
}

/* A list of mappings: one line each. */
static void
write_items(FILE *out, const struct yaml_key *key, const uint8_t *base, int depth)
{
    const uint8_t *items = config_pointer_at(base, key->at);
    size_t count = config_count_at(key, base);
    (void)fputc('\n', out);
    for (size_t i = 0; i < count; i++) {
        (void)fprintf(out, "%*s- ", depth + INDENT, "");
        config_write_item(out, key->shape, &items[i * key->size]);
        (void)fputc('\n', out);
    }
}

static void
write_mapping(FILE *out, const struct yaml_shape *shape, const uint8_t *base, int depth)
{
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(shape, i);
        if (!config_has_value(&key, base)) {
            continue;
        }
        (void)fprintf(out, "%*s%s:", depth, "", key.name);
        if (key.type != YAML_TYPE_MAPPING) {
            (void)fputc(' ', out);
            config_write_value(out, &key, base);
            (void)fputc('\n', out);
        } else if (key.is_list) {
            write_items(out, &key, base, depth);
        } else {
            (void)fputc('\n', out);
            write_mapping(out, key.shape, &base[key.at], depth + INDENT);
        }
    }
}

void
config_write(FILE *out, const struct yaml_shape *shape, const void *config)
{
    write_mapping(out, shape, config, 0);
}
