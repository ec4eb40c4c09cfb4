/* SPDX-License-Identifier: Apache-2.0 */
/* config_spec.c - builds a function's spec from its keys, and converts the defaults of parameters from YAML to JSON. */
#include "config/config_spec.h"

#include "config/yaml/yaml_format.h"
#include "core/limits.h"
#include "core/wire/function_type.h"

/* Of one spec while it is made. */
#define SPEC_SCRATCH_SIZE_MAX ((size_t)16 * 1024 * 1024)

/* NULL: it is written. Else what is wrong with the value, and *at is where. Depth: the document's, YAML_DEPTH_MAX at most. */
static const char *
write_default(struct json_writer *writer, const struct yaml_node *node, struct json_tape *tape,
    const struct yaml_node **at)
{
    struct span text = span_from_text(node->text);
    bool is_mapping = node->kind == YAML_MAPPING;
    enum json_kind kind;
    const char *fault = NULL;
    *at = node;
    if (node->kind != YAML_SCALAR) {
        (is_mapping ? json_begin_object : json_begin_array)(writer);
        for (const struct yaml_node *item = node->first; fault == NULL && item != NULL;
             item = item->next) {
            if (is_mapping) {
                json_write_key_span(writer, span_from_text(item->key->text));
            }
            fault = write_default(writer, item, tape, at);
        }
        (is_mapping ? json_end_object : json_end_array)(writer);
    } else if (node->no_value) {
        json_write_null(writer);
    } else if (node->quoted || yaml_is_text_when_plain(text)) {
        json_write_string(writer, text);
    } else if (json_check(text, tape, &kind) == JSON_OK) {
        json_write_raw(writer, text);
    } else {
        fault = "is a number or a boolean in YAML, but not in JSON";
    }
    return fault;
}

struct making {
    struct yaml_doc *doc;
    struct yaml_errors *errors;
    struct mem mem;
    struct arena arena;
    struct json_tape tape;
    bool whole; /* there was memory for all of it */
};

static struct span
keep(struct making *making, struct span text)
{
    struct span copy =
        text.data == NULL && text.size > 0 ? SPAN_NONE : yaml_doc_copy(making->doc, text);
    making->whole = making->whole && copy.data != NULL;
    return copy;
}

static struct span
make_type(struct making *making, const char *type)
{
    return type == NULL ? SPAN_NONE
                        : keep(making, function_type_tidy(span_from_text(type), &making->arena));
}

static struct span
make_default(struct making *making, const struct yaml_node *node)
{
    struct buf text;
    const struct yaml_node *at;
    if (node == NULL) {
        return SPAN_NONE;
    }
    buf_init(&text, &making->mem, FUNCTION_SPEC_SIZE_MAX);
    struct json_writer writer = json_write_into(&text);
    const char *fault = write_default(&writer, node, &making->tape, &at);
    if (fault != NULL) {
        YAML_FAIL(making->errors, at, "%s: '%s' %s", yaml_path(at).text, at->text, fault);
        yaml_errors_hint(making->errors, "put a text in quotes; write numbers as 12, 1.5 or 1e3");
    }
    struct span kept = keep(making, text.overflowed ? SPAN("0") : buf_span(&text));
    buf_destroy(&text);
    return kept;
}

static void
make_parameters(struct making *making, const struct config_spec *from, struct function_spec *spec)
{
    struct function_parameter *parameters =
        yaml_doc_take(making->doc, (from->parameter_count + 1) * sizeof(*parameters));
    making->whole = making->whole && parameters != NULL;
    for (size_t i = 0; making->whole && i < from->parameter_count; i++) {
        const struct config_parameter *parameter = &from->parameters[i];
        parameters[i] = (struct function_parameter){
            .name = span_from_text(parameter->name),
            .kind = parameter->kind,
            .type = make_type(making, parameter->type),
            .default_value = make_default(making, parameter->default_value),
            .doc = span_from_text(parameter->doc),
        };
    }
    spec->parameters = parameters;
    spec->parameter_count = (uint32_t)from->parameter_count;
}

/* What only all parameters together can have wrong. */
static void
judge_spec(struct making *making, const struct config_spec *from, const struct function_spec *spec)
{
    const struct function_parameter *parameter;
    const char *fault = function_spec_fault(spec, &parameter);
    if (fault == NULL || parameter == NULL) {
        return; /* a type that is at fault was reported by its key */
    }
    const struct config_parameter *at = &from->parameters[parameter - spec->parameters];
    YAML_FAIL(
        making->errors, at->yaml, "parameter '%s' %s", at->name == NULL ? "" : at->name, fault);
}

const struct function_spec *
config_spec_make(const struct config_spec *spec, struct yaml_errors *errors)
{
    if (spec->yaml == NULL) {
        return NULL;
    }
    struct making making = { .doc = spec->yaml->doc, .errors = errors, .whole = true };
    size_t error_count = errors->error_count;
    struct function_spec *made = yaml_doc_take(making.doc, sizeof(*made));
    making.whole = made != NULL;
    mem_init(&making.mem, SPEC_SCRATCH_SIZE_MAX);
    arena_init(&making.arena, &making.mem);
    json_tape_init(&making.tape, &making.mem);
    if (making.whole) {
        made->doc = span_from_text(spec->doc);
        made->returns = make_type(&making, spec->returns.type);
        made->returns_doc = span_from_text(spec->returns.doc);
        made->types_unchecked = !spec->check_types;
        make_parameters(&making, spec, made);
    }
    if (!making.whole) {
        YAML_FAIL(errors, spec->yaml, "%s needs too much memory", yaml_path(spec->yaml).text);
    } else if (errors->error_count == error_count) {
        judge_spec(&making, spec, made);
    }
    json_tape_destroy(&making.tape);
    arena_destroy(&making.arena);
    return errors->error_count == error_count ? made : NULL;
}
