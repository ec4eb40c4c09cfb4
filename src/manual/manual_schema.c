/* SPDX-License-Identifier: Apache-2.0 */
/* manual_schema.c - see manual_schema.h. Each function mirrors a reader of yaml_read.c. */
#include "manual/manual_schema.h"

#include <string.h>

#include "base/reason.h"

#define WHOLE   "(0|[1-9][0-9]*)"
#define DECIMAL WHOLE "(\\.[0-9]+)?"
#define ADDRESS "(\\[[^/]+\\]|[^:/]+):[0-9]+"
/* Any value may come from the environment, and is then unknown to an editor. */
#define VARIABLE "\\$\\{"

static json_t *describe_key(
    const struct manual_config_file *file, const struct yaml_key *key, const char *path);

static void
set(json_t *object, const char *name, json_t *value)
{
    int result = json_object_set_new(object, name, value);
    CHECK(result == 0);
}

static void
append(json_t *array, json_t *value)
{
    int result = json_array_append_new(array, value);
    CHECK(result == 0);
}

static json_t *
either(json_t *first, json_t *second)
{
    return json_pack("{s:[o,o]}", "anyOf", first, second);
}

static json_t *
describe_text(const char *pattern)
{
    return json_pack("{s:s,s:s++}", "type", "string", "pattern", "^(", pattern, ")$|" VARIABLE);
}

static json_t *
describe_number(const struct yaml_key *key)
{
    uint64_t widest = key->size < sizeof(uint64_t) ? (UINT64_C(1) << 8 * key->size) - 1 : 0;
    uint64_t max = key->max != 0 ? key->max : widest;
    uint64_t min = key->min == 0 && key->zero != NULL ? 1 : key->min;
    json_t *number = json_pack("{s:s,s:I}", "type", "integer", "minimum", (json_int_t)min);
    if (max != 0) {
        set(number, "maximum", json_integer((json_int_t)max));
    }
    return either(number, describe_text(WHOLE));
}

static json_t *
describe_choice(const struct yaml_choice *choices)
{
    json_t *names = json_array();
    for (const struct yaml_choice *choice = choices; choice->name != NULL; choice++) {
        append(names, json_string(choice->name));
        /* An editor parses these two words as booleans. */
        if (strcmp(choice->name, "true") == 0 || strcmp(choice->name, "false") == 0) {
            append(names, json_boolean(choice->name[0] == 't'));
        }
    }
    return either(json_pack("{s:o}", "enum", names),
        json_pack("{s:s,s:s}", "type", "string", "pattern", VARIABLE));
}

/* Add the default, and the text that an editor shows for the key. */
static void
annotate(json_t *schema, const struct yaml_key *key)
{
    enum value_kind kind = (enum value_kind)key->type;
    struct reason text;
    reason_set(&text, "%s%s", key->is_list ? "a list; each item is " : "",
        key->type <= YAML_TYPE_URL       ? value_kind_words(kind)
        : key->type == YAML_TYPE_MAPPING ? "a section"
        : key->type == YAML_TYPE_NODE    ? "any value"
                                         : "a text");
    if (!key->is_list && key->min != 0) {
        reason_add(&text, "; at least %s", value_write(kind, key->min).text);
    }
    if (!key->is_list && key->max != 0) {
        reason_add(&text, "; at most %s", value_write(kind, key->max).text);
    }
    if (key->fallback != NULL) {
        bool is_literal = key->type == YAML_TYPE_BOOLEAN || key->type == YAML_TYPE_NUMBER;
        reason_add(&text, "; by default %s", key->fallback);
        set(schema, "default",
            is_literal ? json_loads(key->fallback, JSON_DECODE_ANY, NULL)
                       : json_string(key->fallback));
    }
    if (key->on_reload == YAML_RESTART) {
        reason_add(&text, "; a change needs a restart");
    }
    set(schema, "description", json_string(text.text));
}

static bool
may_be_empty(const struct manual_config_file *file, const char *path)
{
    const char *const *listed = file->may_be_empty;
    while (*listed != NULL && strcmp(*listed, path) != 0) {
        listed++;
    }
    return *listed != NULL;
}

static json_t *
describe_mapping(
    const struct manual_config_file *file, const struct yaml_shape *shape, const char *path)
{
    json_t *properties = json_object();
    json_t *required = json_array();
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(shape, i);
        struct reason key_path;
        reason_set(&key_path, "%s%s%s", path, path[0] == '\0' ? "" : ".", key.name);
        json_t *schema = describe_key(file, &key, key_path.text);
        if (may_be_empty(file, key_path.text)) {
            schema = either(schema, json_pack("{s:s}", "type", "null"));
        }
        annotate(schema, &key);
        set(properties, key.name, schema);
        if (key.required) {
            append(required, json_string(key.name));
        }
    }
    json_t *mapping = json_pack("{s:s,s:b,s:o,s:o}", "type", "object", "additionalProperties",
        false, "required", required, "properties", properties);
    return shape->shorthand == NULL ? mapping
                                    : either(mapping, describe_key(file, shape->shorthand, path));
}

/* A single value, or one item of a list. The loader ignores quotes, so "5" is a number too. */
static json_t *
describe_value(const struct manual_config_file *file, const struct yaml_key *key, const char *path)
{
    switch (key->type) {
    case YAML_TYPE_BOOLEAN:
        return either(json_pack("{s:s}", "type", "boolean"),
            describe_text("true|True|TRUE|false|False|FALSE"));
    case YAML_TYPE_NUMBER:
        return describe_number(key);
    case YAML_TYPE_DURATION:
        return describe_text("(" DECIMAL "(ns|us|\u00b5s|ms|s|m|h|d))+");
    case YAML_TYPE_SIZE:
        return describe_text(DECIMAL "(B|[KMG]i?B|[KMG]i|[kMG])");
    case YAML_TYPE_RATE:
        return describe_text(WHOLE "/[smh]");
    case YAML_TYPE_PERCENT:
        return describe_text(WHOLE "%");
    case YAML_TYPE_ADDRESS:
        return describe_text(key->or_wss ? ADDRESS "|[wW][sS][sS]://.+" : ADDRESS);
    case YAML_TYPE_URL:
        return describe_text("[wW][sS][sS]?://" ADDRESS);
    case YAML_TYPE_CHOICE:
        return describe_choice(key->choices);
    case YAML_TYPE_MAPPING:
        return describe_mapping(file, key->shape, path);
    case YAML_TYPE_NODE:
        return json_object();
    case YAML_TYPE_TIME:
    case YAML_TYPE_TEXT:
    case YAML_TYPE_PAIR:
        break;
    }
    if (key->choices != NULL) {
        return describe_choice(key->choices);
    }
    return json_pack("{s:[s,s,s],s:i}", "type", "string", "number", "boolean", "minLength",
        key->may_be_empty ? 0 : 1);
}

static json_t *
describe_key(const struct manual_config_file *file, const struct yaml_key *key, const char *path)
{
    json_t *value = describe_value(file, key, path);
    if (!key->is_list) {
        return value;
    }
    if (key->type == YAML_TYPE_PAIR) {
        return json_pack("{s:s,s:o}", "type", "object", "additionalProperties", value);
    }
    json_t *list = json_pack("{s:s,s:o}", "type", "array", "items", value);
    if (key->min != 0) {
        set(list, "minItems", json_integer((json_int_t)key->min));
    }
    if (key->max != 0) {
        set(list, "maxItems", json_integer((json_int_t)key->max));
    }
    return key->or_one ? either(list, describe_value(file, key, path)) : list;
}

json_t *
manual_schema_create(const struct manual_config_file *file)
{
    json_t *schema =
        json_pack("{s:s,s:s+,s:{s:{}}}", "$schema", "http://json-schema.org/draft-07/schema#",
            "title", "The configuration of mpreg-", file->name, "patternProperties", "^x-");
    int result = json_object_update_new(schema, describe_mapping(file, file->shape, ""));
    CHECK(result == 0);
    return schema;
}
