/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_read.c - the readers of single values, then mappings by their tables. Members are written with
 * memcpy: the table knows where and how large they are, and the macros have checked their types.
 */
#include "config/yaml/yaml_read.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/redact.h"
#include "config/value/suggest.h"
#include "config/yaml/yaml_name.h"

/* ---- Words ---- */

/* "a duration such as 30s" for kinds of values, and the like for the others. */
static const char *
type_words(enum yaml_type type)
{
    return type <= YAML_TYPE_URL      ? value_kind_words((enum value_kind)type)
           : type == YAML_TYPE_TEXT   ? "a text"
           : type == YAML_TYPE_CHOICE ? "one word"
           : type == YAML_TYPE_NODE   ? "a value"
                                      : "a mapping";
}

/* `choices` may be NULL. */
static void
hint_choices(const struct yaml_choice *choices, struct yaml_errors *errors)
{
    for (const struct yaml_choice *choice = choices; choice != NULL && choice->name != NULL;
         choice++) {
        yaml_errors_hint(errors, "%s%s%s", choice == choices ? "(allowed: " : ", ", choice->name,
            choice[1].name == NULL ? ")" : "");
    }
}

static void
report_kind(const struct yaml_node *node, const char *wanted, struct yaml_errors *errors)
{
    struct yaml_path path = yaml_path(node);
    if (node->no_value) {
        YAML_FAIL(errors, node, "%s has no value", path.text);
        yaml_errors_hint(errors, "give it %s, or remove it", wanted);
    } else {
        YAML_FAIL(errors, node, "%s must be %s, not %s", path.text, wanted, yaml_kind_words(node));
    }
}

/* "(allowed: 1s to 1h)", of what value_write() can write. */
static void
hint_range(enum value_kind kind, uint64_t min, uint64_t max, struct yaml_errors *errors)
{
    if (max == 0) {
        yaml_errors_hint(errors, "(allowed: %s or more)", value_write(kind, min).text);
    } else {
        yaml_errors_hint(errors, "(allowed: %s to %s)", value_write(kind, min).text,
            value_write(kind, max).text);
    }
}

/* ---- Single values ---- */

/* What a value reader said about the node's text. */
static bool
judge(const struct yaml_node *node, enum value_kind kind, enum value_result result,
    struct yaml_errors *errors)
{
    if (result == VALUE_OK) {
        return true;
    }
    struct value_words words = value_explain(kind, result, node->text);
    YAML_FAIL(errors, node, "%s: %s", yaml_path(node).text, words.message);
    yaml_errors_hint(errors, "%s", words.hint);
    return false;
}

/* Whether a key takes this much: all but 0, perhaps. */
static bool
judge_zero(const struct yaml_node *node, const struct yaml_key *key, uint64_t value,
    struct yaml_errors *errors)
{
    if (value > 0 || key->zero == NULL) {
        return true;
    }
    YAML_FAIL(errors, node, "%s cannot be %s", yaml_path(node).text, value_quote(node->text).text);
    yaml_errors_hint(errors, "%s", key->zero);
    return false;
}

static void
store_number(void *field, size_t size, uint64_t value)
{
    uint16_t small = (uint16_t)value;
    uint32_t middle = (uint32_t)value;
    if (size == sizeof(small)) {
        memcpy(field, &small, sizeof(small));
    } else if (size == sizeof(middle)) {
        memcpy(field, &middle, sizeof(middle));
    } else {
        CHECK(size == sizeof(value));
        memcpy(field, &value, sizeof(value));
    }
}

static bool
read_text(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *field)
{
    const char *text = node->text;
    if (text[0] == '\0' && !key->may_be_empty) {
        YAML_FAIL(errors, node, "%s must not be empty", yaml_path(node).text);
        return false;
    }
    bool is_name = key->check != NULL && !key->free_text;
    if (is_name && !yaml_judge_name(node, node, text, errors)) {
        return false;
    }
    const char *claim = key->check == NULL ? NULL : key->check(text);
    if (claim != NULL) {
        YAML_FAIL(errors, node, "%s: %s %s", yaml_path(node).text,
            value_quote(key->secret ? redact_url(text).text : text).text, claim);
        return false;
    }
    if (is_name && key->is_list && key->type == YAML_TYPE_TEXT) {
        yaml_joined_warn(node, errors);
    } else if (is_name) {
        yaml_joined_warn_single(node, errors);
    }
    memcpy(field, &text, sizeof(text));
    return true;
}

/* A number, a size, or a duration in nanoseconds. */
static bool
read_amount(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *field)
{
    enum value_kind kind = (enum value_kind)key->type;
    uint64_t most = key->size < sizeof(uint64_t) ? (UINT64_C(1) << 8 * key->size) - 1 : UINT64_MAX;
    uint64_t max = key->max == 0 && kind == VALUE_NUMBER ? most : key->max;
    uint64_t value = 0;
    CHECK(max <= most);
    enum value_result result = kind == VALUE_NUMBER ? value_read_number(node->text, &value)
                               : kind == VALUE_SIZE ? value_read_size(node->text, &value)
                                                    : value_read_duration(node->text, &value);
    if (!judge(node, kind, result, errors)) {
        return false;
    }
    if (value < key->min || (max != 0 && value > max)) {
        YAML_FAIL(errors, node, "%s: %s is out of range", yaml_path(node).text,
            value_quote(node->text).text);
        hint_range(kind, key->min, max, errors);
        return false;
    }
    if (!judge_zero(node, key, value, errors)) {
        return false;
    }
    store_number(field, key->size, value);
    return true;
}

static bool
read_rate(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *field)
{
    struct rate rate;
    if (!judge(node, VALUE_RATE, value_read_rate(node->text, &rate), errors) ||
        !judge_zero(node, key, rate.count, errors)) {
        return false;
    }
    memcpy(field, &rate, sizeof(rate));
    return true;
}

static bool
read_url(const struct yaml_node *node, struct yaml_errors *errors, struct value_url *url)
{
    const char *text = node->text;
    struct value_url read;
    if (!judge(node, VALUE_URL, value_read_url(text, &read), errors)) {
        return false;
    }
    /* The URL is a node's id, which the cluster compares byte by byte. */
    const char *scheme = read.secure ? "wss" : "ws";
    size_t size = strlen(text) + 1;
    char *written = yaml_doc_take(node->doc, size);
    if (written == NULL) {
        YAML_FAIL(errors, node, "%s needs too much memory", yaml_path(node).text);
        return false;
    }
    memcpy(written, text, size);
    memcpy(written, scheme, strlen(scheme));
    read.text = written;
    *url = read;
    return true;
}

static bool
read_choice(const struct yaml_node *node, const struct yaml_choice *choices,
    struct yaml_errors *errors, void *field)
{
    const char *text = node->text;
    struct suggest suggest;
    suggest_init(&suggest, text);
    for (const struct yaml_choice *choice = choices; choice->name != NULL; choice++) {
        if (strcmp(choice->name, text) == 0) {
            memcpy(field, &choice->value, sizeof(choice->value));
            return true;
        }
        suggest_offer(&suggest, choice->name);
    }
    YAML_FAIL(errors, node, "%s cannot be %s", yaml_path(node).text, value_quote(text).text);
    if (suggest.best != NULL) {
        yaml_errors_hint(errors, "did you mean '%s'? ", suggest.best);
    }
    hint_choices(choices, errors);
    return false;
}

static bool
read_pair(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *field)
{
    struct yaml_pair pair = { .key = node->key->text };
    bool good = read_text(node, key, errors, &pair.value) &&
                yaml_judge_name(node->key, node->parent, pair.key, errors);
    if (good) {
        memcpy(field, &pair, sizeof(pair));
    }
    return good;
}

bool
yaml_read_value(const struct yaml_node *node, const struct yaml_key *key,
    struct yaml_errors *errors, void *field)
{
    bool takes_scalar = key->type != YAML_TYPE_MAPPING && key->type != YAML_TYPE_NODE;
    if (takes_scalar && node->faulty) {
        return false;
    }
    if (takes_scalar && (node->kind != YAML_SCALAR || node->no_value)) {
        report_kind(
            node, type_words(key->type == YAML_TYPE_PAIR ? YAML_TYPE_TEXT : key->type), errors);
        return false;
    }
    switch (key->type) {
    case YAML_TYPE_TEXT:
        return read_text(node, key, errors, field);
    case YAML_TYPE_BOOLEAN:
        return judge(node, VALUE_BOOLEAN, value_read_boolean(node->text, field), errors);
    case YAML_TYPE_NUMBER:
    case YAML_TYPE_DURATION:
    case YAML_TYPE_SIZE:
        return read_amount(node, key, errors, field);
    case YAML_TYPE_RATE:
        return read_rate(node, key, errors, field);
    case YAML_TYPE_PERCENT:
        return judge(node, VALUE_PERCENT, value_read_percent(node->text, field), errors);
    case YAML_TYPE_TIME:
        return judge(node, VALUE_TIME, value_read_time(node->text, field), errors);
    case YAML_TYPE_ADDRESS:
        return judge(node, VALUE_ADDRESS,
            key->or_wss ? value_read_link_address(node->text, field)
                        : value_read_address(node->text, field),
            errors);
    case YAML_TYPE_URL:
        return read_url(node, errors, field);
    case YAML_TYPE_CHOICE:
        return read_choice(node, key->choices, errors, field);
    case YAML_TYPE_PAIR:
        return read_pair(node, key, errors, field);
    case YAML_TYPE_MAPPING:
        CHECK(key->size == key->shape->size);
        yaml_read_mapping(node, key->shape, errors, field);
        return true;
    case YAML_TYPE_NODE:
        memcpy(field, &node, sizeof(node));
        return true;
    }
    return false;
}

/* ---- Mappings ---- */

/* `into` is the struct that the key is in. */
static uint8_t *
member(void *into, size_t at)
{
    return (uint8_t *)into + at;
}

/* Whether `node` is what a list may be read from; false: reported. */
static bool
judge_list(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors)
{
    bool is_pairs = key->type == YAML_TYPE_PAIR;
    enum yaml_kind wanted = is_pairs ? YAML_MAPPING : YAML_SEQUENCE;
    uint64_t count = node->kind == YAML_SCALAR ? 1 : node->count;

    if (node->faulty) {
        return false;
    }
    if (node->kind != wanted && (is_pairs || !key->or_one)) {
        report_kind(node, is_pairs ? "a mapping" : "a list", errors);
        if (!is_pairs && node->kind == YAML_SCALAR && !node->no_value) {
            yaml_errors_hint(errors, "write [%s]", value_quote(node->text).text);
        }
        return false;
    }
    if (count < key->min || (key->max != 0 && count > key->max)) {
        YAML_FAIL(errors, node, "%s has %" PRIu64 " item%s", yaml_path(node).text, count,
            count == 1 ? "" : "s");
        hint_range(VALUE_NUMBER, key->min, key->max, errors);
        return false;
    }
    return true;
}

/* `node` is a container, or with or_one the only item. */
static void
read_list(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *into)
{
    bool is_alone = key->type != YAML_TYPE_PAIR && node->kind != YAML_SEQUENCE;
    size_t count = is_alone ? 1 : node->count;
    uint8_t *items = count == 0 ? NULL : yaml_doc_take(node->doc, count * key->size);
    const struct yaml_node *item = is_alone ? node : node->first;
    bool good = true;

    if (count > 0 && items == NULL) {
        YAML_FAIL(errors, node, "%s needs too much memory", yaml_path(node).text);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        /* All are read even if one was refused: their faults are wanted too. */
        good = yaml_read_value(item, key, errors, &items[i * key->size]) && good;
        item = is_alone ? NULL : item->next;
    }
    if (good) {
        memcpy(member(into, key->at), &items, sizeof(items));
        memcpy(member(into, key->count_at), &count, sizeof(count));
    }
}

static void
read_key(const struct yaml_node *node, const struct yaml_key *key, struct yaml_errors *errors,
    void *into)
{
    if (!key->is_list) {
        (void)yaml_read_value(node, key, errors, member(into, key->at));
    } else if (judge_list(node, key, errors)) {
        read_list(node, key, errors, into);
    }
}

static void
set_fallback(
    struct yaml_doc *doc, const struct yaml_key *key, struct yaml_errors *errors, void *into)
{
    struct yaml_node written = { .doc = doc, .text = key->fallback };
    size_t error_count = errors->error_count;
    CHECK(!key->required);
    CHECK(key->type != YAML_TYPE_MAPPING);
    CHECK(key->type != YAML_TYPE_PAIR);
    CHECK(key->type != YAML_TYPE_NODE);
    if (key->is_list) {
        /* The file may have used up the memory for it, which is then reported. */
        read_list(&written, key, errors, into);
    } else {
        (void)yaml_read_value(&written, key, errors, member(into, key->at));
        /* A default that its own key refuses is a slip in the table. */
        CHECK(errors->error_count == error_count);
    }
}

/* The struct as it is when nothing is said. */
static void
set_defaults(
    struct yaml_doc *doc, const struct yaml_shape *shape, struct yaml_errors *errors, void *into)
{
    memset(into, 0, shape->size);
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key *key = &shape->keys[i];
        if (key->fallback != NULL) {
            set_fallback(doc, key, errors, into);
        } else if (key->type == YAML_TYPE_MAPPING && !key->is_list) {
            CHECK(key->size == key->shape->size);
            set_defaults(doc, key->shape, errors, member(into, key->at));
        }
    }
}

static bool
is_known(const struct yaml_shape *shape, const char *name)
{
    for (size_t i = 0; i < shape->key_count; i++) {
        if (strcmp(shape->keys[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void
report_unknown(
    const struct yaml_node *name, const struct yaml_shape *shape, struct yaml_errors *errors)
{
    struct suggest suggest;
    YAML_FAIL(errors, name, "unknown key %s in %s", value_quote(name->text).text, shape->name);
    if (errors->last == NULL) {
        return;
    }
    for (const struct yaml_stray *stray = shape->strays; stray != NULL && stray->name != NULL;
         stray++) {
        if (strcmp(stray->name, name->text) == 0) {
            yaml_errors_hint(errors, "%s", stray->hint);
            return;
        }
    }
    suggest_init(&suggest, name->text);
    for (size_t i = 0; i < shape->key_count; i++) {
        suggest_offer(&suggest, shape->keys[i].name);
    }
    if (suggest.best != NULL) {
        yaml_errors_hint(errors, "did you mean '%s'? ", suggest.best);
    }
    for (size_t i = 0; i < shape->key_count; i++) {
        yaml_errors_hint(errors, "%s%s", i == 0 ? "(allowed: " : ", ", shape->keys[i].name);
    }
    yaml_errors_hint(errors, ")");
}

static void
report_missing(const struct yaml_node *node, const struct yaml_key *key,
    const struct yaml_shape *shape, struct yaml_errors *errors)
{
    bool is_listed = key->is_list && key->type != YAML_TYPE_PAIR;
    YAML_FAIL(errors, node, "key '%s' is missing in %s", key->name, shape->name);
    yaml_errors_hint(errors, "give it %s%s", is_listed ? "a list" : type_words(key->type),
        key->choices == NULL ? "" : " ");
    hint_choices(key->choices, errors);
}

void
yaml_read_mapping(const struct yaml_node *node, const struct yaml_shape *shape,
    struct yaml_errors *errors, void *into)
{
    set_defaults(node->doc, shape, errors, into);
    memcpy(member(into, shape->node_at), &node, sizeof(node));
    if (node->faulty) {
        return;
    }
    if (node->kind != YAML_MAPPING && shape->shorthand != NULL) {
        read_key(node, shape->shorthand, errors, into);
        return;
    }
    if (node->kind != YAML_MAPPING) {
        report_kind(node, "a mapping", errors);
        return;
    }
    for (const struct yaml_node *value = node->first; value != NULL; value = value->next) {
        if (!value->key->faulty && !is_known(shape, value->key->text)) {
            report_unknown(value->key, shape, errors);
        }
    }
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key *key = &shape->keys[i];
        const struct yaml_node *value = yaml_find(node, key->name);
        if (value != NULL) {
            read_key(value, key, errors, into);
        } else if (key->required) {
            report_missing(node, key, shape, errors);
        }
    }
}
