/* SPDX-License-Identifier: Apache-2.0 */
/* function_spec.c - a spec by itself: its rules, its copy, and how a worker tells it. */
#include "core/wire/function_spec.h"

#include "core/wire/function_type.h"
#include "core/wire/message_fields.h"

const char *
parameter_kind_name(enum parameter_kind kind)
{
    switch (kind) {
    case PARAMETER_ORDINARY:
        return "positional_or_keyword";
    case PARAMETER_PLACED:
        return "positional_only";
    case PARAMETER_REST:
        return "var_positional";
    case PARAMETER_NAMED:
        return "keyword_only";
    case PARAMETER_OTHERS:
        return "var_keyword";
    }
    return "";
}

bool
parameter_kind_read(struct span name, enum parameter_kind *kind)
{
    for (unsigned i = 0; i < PARAMETER_KIND_COUNT; i++) {
        if (span_is(name, parameter_kind_name((enum parameter_kind)i))) {
            *kind = (enum parameter_kind)i;
            return true;
        }
    }
    return false;
}

static bool
has_default(const struct function_parameter *parameter)
{
    return parameter->default_value.size > 0 || parameter->default_text.size > 0;
}

bool
parameter_is_required(const struct function_parameter *parameter)
{
    return !has_default(parameter) && parameter->kind != PARAMETER_REST &&
           parameter->kind != PARAMETER_OTHERS;
}

/* ---- Its rules ---- */

/* The order in which they stand in a signature. */
static unsigned
rank_of(enum parameter_kind kind)
{
    switch (kind) {
    case PARAMETER_PLACED:
        return 0;
    case PARAMETER_ORDINARY:
        return 1;
    case PARAMETER_REST:
        return 2;
    case PARAMETER_NAMED:
        return 3;
    case PARAMETER_OTHERS:
        return 4;
    }
    return 0;
}

static const char *
explain_parameter(const struct function_parameter *parameter)
{
    bool gathers = parameter->kind == PARAMETER_REST || parameter->kind == PARAMETER_OTHERS;
    if (parameter->name.size == 0) {
        return "has no name";
    }
    if (gathers && has_default(parameter)) {
        return "takes what is left, and has no default";
    }
    if (parameter->default_value.size > FUNCTION_DEFAULT_SIZE_MAX ||
        parameter->default_text.size > FUNCTION_DEFAULT_SIZE_MAX) {
        return "has a default of more than 4 KiB";
    }
    return function_type_fault(parameter->type);
}

/* Of one that stands behind `before`. */
static const char *
explain_order(const struct function_parameter *before, const struct function_parameter *parameter)
{
    unsigned rank = rank_of(parameter->kind);
    if (rank < rank_of(before->kind)) {
        return "stands behind a parameter of a later kind; the order is positional_only, "
               "positional_or_keyword, var_positional, keyword_only, var_keyword";
    }
    if (rank == rank_of(before->kind) &&
        (parameter->kind == PARAMETER_REST || parameter->kind == PARAMETER_OTHERS)) {
        return "takes what is left, which another one takes already";
    }
    if (rank <= rank_of(PARAMETER_ORDINARY) && has_default(before) && !has_default(parameter)) {
        return "has no default, but one before it has";
    }
    return span_equal(before->name, parameter->name) ? "is there twice" : NULL;
}

const char *
function_spec_fault(const struct function_spec *spec, const struct function_parameter **parameter)
{
    *parameter = NULL;
    if (spec->parameter_count > FUNCTION_PARAMETERS_MAX) {
        return "more than 256 parameters";
    }
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        *parameter = &spec->parameters[i];
        const char *fault = explain_parameter(*parameter);
        for (uint32_t j = 0; fault == NULL && j < i; j++) {
            fault = explain_order(&spec->parameters[j], *parameter);
        }
        if (fault != NULL) {
            return fault;
        }
    }
    *parameter = NULL;
    return function_type_fault(spec->returns);
}

static bool
parameter_equal(const struct function_parameter *a, const struct function_parameter *b)
{
    return a->kind == b->kind && span_equal(a->name, b->name) && span_equal(a->type, b->type) &&
           span_equal(a->default_value, b->default_value) &&
           span_equal(a->default_text, b->default_text) && span_equal(a->doc, b->doc);
}

bool
function_spec_equal(const struct function_spec *a, const struct function_spec *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    bool equal = a->parameter_count == b->parameter_count && span_equal(a->doc, b->doc) &&
                 span_equal(a->returns, b->returns) && span_equal(a->returns_doc, b->returns_doc) &&
                 a->types_unchecked == b->types_unchecked;
    for (uint32_t i = 0; equal && i < a->parameter_count; i++) {
        equal = parameter_equal(&a->parameters[i], &b->parameters[i]);
    }
    return equal;
}

/* ---- Its copy ---- */

static size_t
parameter_text_size(const struct function_parameter *parameter)
{
    return parameter->name.size + parameter->type.size + parameter->default_value.size +
           parameter->default_text.size + parameter->doc.size;
}

struct function_spec *
function_spec_copy(struct mem *mem, const struct function_spec *spec, size_t *size)
{
    size_t parameters_size = spec->parameter_count * sizeof(*spec->parameters);
    *size = sizeof(*spec) + parameters_size + spec->doc.size + spec->returns.size +
            spec->returns_doc.size;
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        *size += parameter_text_size(&spec->parameters[i]);
    }
    struct function_spec *copy = mem_take(mem, *size);
    if (copy == NULL) {
        *size = 0;
        return NULL;
    }
    struct packer packer = pack_into(copy + 1, *size - sizeof(*copy));
    struct function_parameter *parameters = pack_room(&packer, parameters_size);
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        const struct function_parameter *from = &spec->parameters[i];
        parameters[i] = (struct function_parameter){
            .name = pack_text(&packer, from->name),
            .kind = from->kind,
            .type = pack_text(&packer, from->type),
            .default_value = pack_text(&packer, from->default_value),
            .default_text = pack_text(&packer, from->default_text),
            .doc = pack_text(&packer, from->doc),
        };
    }
    *copy = (struct function_spec){
        .doc = pack_text(&packer, spec->doc),
        .parameters = parameters,
        .parameter_count = spec->parameter_count,
        .returns = pack_text(&packer, spec->returns),
        .returns_doc = pack_text(&packer, spec->returns_doc),
        .types_unchecked = spec->types_unchecked,
    };
    pack_done(&packer);
    return copy;
}

/* ---- How a worker tells it ---- */

static enum message_result
tidy_type(const struct message_reader *reader, struct span *type)
{
    if (type->size == 0) {
        return MESSAGE_OK;
    }
    *type = function_type_tidy(*type, reader->arena);
    return type->data == NULL ? message_refuse(reader, MESSAGE_NO_MEMORY, "type") : MESSAGE_OK;
}

static enum message_result
read_parameter(const struct message_reader *reader, uint32_t object, void *item)
{
    struct function_parameter *parameter = item;
    struct span kind = SPAN("positional_or_keyword");
    const struct field fields[] = {
        { FIELD_NAME("name", &parameter->name), FIELD_REQUIRED },
        { FIELD_TEXT("kind", &kind) },
        { FIELD_TEXT("type", &parameter->type) },
        { FIELD_RAW("default", &parameter->default_value) },
        { FIELD_PROSE("default_text", &parameter->default_text) },
        { FIELD_PROSE("doc", &parameter->doc) },
    };
    enum message_result result =
        message_read(reader, object, "parameters", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && !parameter_kind_read(kind, &parameter->kind)) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "kind");
    }
    return result == MESSAGE_OK ? tidy_type(reader, &parameter->type) : result;
}

/* "int", or {"type":"int","doc":"…"}. */
static enum message_result
read_returns(const struct message_reader *reader, uint32_t value, struct function_spec *spec)
{
    if (value == 0 || json_kind_of(reader->doc, value) == JSON_KIND_NULL) {
        return MESSAGE_OK;
    }
    const struct field fields[] = {
        { FIELD_TEXT("type", &spec->returns) },
        { FIELD_PROSE("doc", &spec->returns_doc) },
    };
    enum message_result result =
        json_kind_of(reader->doc, value) == JSON_KIND_STRING
            ? message_read_text(reader, value, "returns", &spec->returns)
            : message_read(reader, value, "returns", fields, COUNT_OF(fields));
    return result == MESSAGE_OK ? tidy_type(reader, &spec->returns) : result;
}

enum message_result
function_spec_read(const struct json_doc *doc, uint32_t object, struct arena *arena,
    struct function_spec *spec, struct message_fault *fault)
{
    const struct message_reader reader = { .doc = doc, .arena = arena, .fault = fault };
    uint32_t parameters = 0;
    uint32_t returns = 0;
    bool check_types = true;
    const struct field fields[] = {
        { FIELD_PROSE("doc", &spec->doc) },
        { FIELD_ARRAY("parameters", &parameters, FUNCTION_PARAMETERS_MAX) },
        { FIELD_TOKEN("returns", &returns) },
        { FIELD_FLAG("check_types", &check_types) },
    };
    *spec = (struct function_spec){ .parameter_count = 0 };
    enum message_result result = message_read(&reader, object, "spec", fields, COUNT_OF(fields));
    spec->types_unchecked = !check_types;
    if (result == MESSAGE_OK && parameters != 0) {
        spec->parameters = message_read_items(&reader, parameters, "parameters",
            sizeof(*spec->parameters), read_parameter, &spec->parameter_count);
        result = spec->parameters == NULL ? fault->result : MESSAGE_OK;
    }
    return result == MESSAGE_OK ? read_returns(&reader, returns, spec) : result;
}
