/* SPDX-License-Identifier: Apache-2.0 */
/* function_share.c - both directions read the whole, so that nothing of a stranger's is passed on as it came. */
#include "core/wire/function_share.h"

#include "base/ascii.h"
#include "base/sha256.h"
#include "core/wire/function_caller.h"
#include "core/wire/function_rename.h"
#include "core/wire/function_type.h"
#include "core/wire/message_fields.h"

/* write_spec() puts the namespace first. */
#define NAMESPACE_START "{\"namespace\":"

static enum message_result
read_capability(const struct message_reader *reader, uint32_t value, void *item)
{
    const struct field field = { FIELD_PROSE("capabilities", item), FIELD_REQUIRED };
    return message_read_field(reader, value, &field);
}

/* The namespace and the capabilities, which a RpcSpec and a shared spec write alike. */
static bool
read_labels(const struct message_reader *reader, struct function_subject *subject)
{
    uint32_t capabilities = 0;
    const struct field fields[] = {
        { FIELD_PROSE("namespace", &subject->namespace) },
        { FIELD_ARRAY("capabilities", &capabilities, UINT32_MAX) },
    };
    if (message_read(reader, 0, "spec", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    subject->capabilities.items = message_read_items(reader, capabilities, "capabilities",
        sizeof(struct span), read_capability, &subject->capabilities.count);
    return subject->capabilities.items != NULL;
}

/* ---- From a RpcSpec ---- */

/* What Python displays may be more than a type: then it is any. */
static struct span
usable_type(struct span display, struct arena *arena)
{
    bool is_type = display.size > 0 && function_type_fault(display) == NULL;
    return is_type ? function_type_tidy(display, arena) : SPAN_NONE;
}

static enum message_result
read_parameter(const struct message_reader *reader, uint32_t object, void *item)
{
    struct function_parameter *parameter = item;
    struct span kind = SPAN("positional_or_keyword");
    bool has_default = false;
    struct span encoding = SPAN_NONE;
    struct span value = SPAN("null");
    struct span text = SPAN_NONE;
    const struct field type_fields[] = { { FIELD_PROSE("display", &parameter->type) } };
    const struct field default_fields[] = {
        { FIELD_FLAG("has_default", &has_default) },
        { FIELD_TEXT("encoding", &encoding) },
        { FIELD_RAW("json_value", &value) },
        { FIELD_PROSE("repr_value", &text) },
    };
    const struct field fields[] = {
        { FIELD_NAME("name", &parameter->name), FIELD_REQUIRED },
        { FIELD_TEXT("kind", &kind) },
        { FIELD_GROUP("type_spec", type_fields) },
        { FIELD_GROUP("default", default_fields) },
        { FIELD_PROSE("doc", &parameter->doc) },
    };
    if (message_read(reader, object, "parameters", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        !parameter_kind_read(kind, &parameter->kind)) {
        return message_refuse(reader, MESSAGE_BAD_VALUE, "parameters");
    }
    parameter->type = usable_type(parameter->type, reader->arena);
    if (has_default && span_is(encoding, "json")) {
        parameter->default_value = value;
    } else if (has_default) {
        parameter->default_text = text.size == 0 ? SPAN("...") : text;
    }
    return MESSAGE_OK;
}

static bool
read_spec(const struct message_reader *reader, struct function_spec *spec)
{
    struct span summary = SPAN_NONE;
    struct span description = SPAN_NONE;
    uint32_t parameters = 0;
    const struct function_parameter *faulty;
    const struct field doc_fields[] = {
        { FIELD_PROSE("summary", &summary) },
        { FIELD_PROSE("description", &description) },
    };
    const struct field type_fields[] = { { FIELD_PROSE("display", &spec->returns) } };
    const struct field return_fields[] = {
        { FIELD_GROUP("type_spec", type_fields) },
        { FIELD_PROSE("doc", &spec->returns_doc) },
    };
    const struct field fields[] = {
        { FIELD_GROUP("doc", doc_fields) },
        { FIELD_ARRAY("parameters", &parameters, FUNCTION_PARAMETERS_MAX) },
        { FIELD_GROUP("return_spec", return_fields) },
    };
    if (message_read(reader, 0, "rpc_spec", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    /* The summary, and the description below it. */
    struct span line_end = description.size > 0 ? SPAN("\n") : SPAN_NONE;
    spec->doc = ARENA_JOIN(reader->arena, summary, line_end, description);
    spec->parameters = message_read_items(reader, parameters, "parameters",
        sizeof(*spec->parameters), read_parameter, &spec->parameter_count);
    spec->returns = usable_type(spec->returns, reader->arena);
    return spec->doc.data != NULL && spec->parameters != NULL &&
           function_spec_fault(spec, &faulty) == NULL;
}

/* ---- As workers tell it ---- */

static void
write_parameter(struct json_writer *writer, const struct function_parameter *parameter)
{
    json_begin_object(writer);
    json_put_string(writer, "name", parameter->name);
    if (parameter->kind != PARAMETER_ORDINARY) {
        json_put_text(writer, "kind", parameter_kind_name(parameter->kind));
    }
    json_put_nonempty(writer, "type", parameter->type);
    if (parameter->default_value.size > 0) {
        json_put_raw(writer, "default", parameter->default_value);
    }
    json_put_nonempty(writer, "default_text", parameter->default_text);
    json_put_nonempty(writer, "doc", parameter->doc);
    json_end_object(writer);
}

static void
write_spec(struct json_writer *writer, const struct function_spec *spec,
    const struct function_subject *labels, bool hides_caller)
{
    json_begin_object(writer);
    json_put_nonempty(writer, "namespace", labels->namespace);
    if (labels->capabilities.count > 0) {
        message_write_list(writer, "capabilities", &labels->capabilities);
    }
    json_put_nonempty(writer, "doc", spec->doc);
    json_put_array(writer, "parameters");
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        if (!hides_caller || !span_is(spec->parameters[i].name, CALLER_KEYWORD)) {
            write_parameter(writer, &spec->parameters[i]);
        }
    }
    json_end_array(writer);
    json_put_object(writer, "returns");
    json_put_nonempty(writer, "type", spec->returns);
    json_put_nonempty(writer, "doc", spec->returns_doc);
    json_end_object(writer);
    json_end_object(writer);
}

struct span
function_share_spec(struct span rpc_spec, bool hides_caller, struct mem *mem, struct arena *arena)
{
    struct json_tape tape;
    struct json_doc doc;
    struct buf text;
    struct message_fault fault;
    struct function_spec spec = { .parameter_count = 0 };
    struct function_subject labels = { .identity = NULL };
    const struct message_reader reader = { .doc = &doc, .arena = arena, .fault = &fault };
    json_tape_init(&tape, mem);
    buf_init(&text, mem, FUNCTION_SPEC_SIZE_MAX);
    struct json_writer writer = json_write_into(&text);
    bool good = rpc_spec.size <= FUNCTION_SPEC_SIZE_MAX &&
                json_scan(rpc_spec, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                read_spec(&reader, &spec) && read_labels(&reader, &labels);
    if (good) {
        struct span name =
            message_find_text(&reader, json_member(&doc, 0, SPAN("identity")), "name");
        labels.namespace =
            span_equal(labels.namespace, function_namespace(name)) ? SPAN_NONE : labels.namespace;
        write_spec(&writer, &spec, &labels, hides_caller);
    }
    struct span shared = good && !text.overflowed ? arena_copy(arena, buf_span(&text)) : SPAN_NONE;
    buf_destroy(&text);
    json_tape_destroy(&tape);
    return shared;
}

/* ---- Renaming ---- */

static bool
adds_prefix(struct span old_name, struct span new_name)
{
    return new_name.size >= old_name.size &&
           span_equal(span_after(new_name, new_name.size - old_name.size), old_name);
}

/* `value` is the namespace as it stands in `spec`. */
static struct span
replace_namespace(struct span spec, struct span value, struct span prefix, struct arena *arena)
{
    struct buf text;
    size_t at = (size_t)(value.data - spec.data);
    buf_init(&text, arena->mem, FUNCTION_SPEC_SIZE_MAX);
    buf_add(&text, span_part(spec, 0, at));
    if (prefix.size > 0) {
        buf_add_u8(&text, '"');
        json_add_escaped(&text, prefix);
        buf_add(&text, span_after(spec, at + 1));
    } else {
        buf_add_text(&text, "null");
        buf_add(&text, span_after(spec, at + value.size));
    }
    struct span result = text.overflowed ? SPAN_NONE : arena_copy(arena, buf_span(&text));
    buf_destroy(&text);
    return result;
}

struct span
function_share_move_namespace(
    struct span spec, struct span old_name, struct span new_name, struct arena *arena)
{
    if (spec.size == 0 || span_equal(old_name, new_name)) {
        return spec;
    }
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, arena->mem);
    bool scanned = json_scan(spec, NULL, 0, &tape, &doc, NULL) == JSON_OK;
    uint32_t value = scanned ? json_member(&doc, 0, SPAN("namespace")) : 0;
    struct span result = scanned ? spec : SPAN_NONE;
    if (value != 0 && json_kind_of(&doc, value) == JSON_KIND_STRING) {
        size_t prefix_size = adds_prefix(old_name, new_name) ? new_name.size - old_name.size : 0;
        result = replace_namespace(
            spec, json_raw(&doc, value), span_part(new_name, 0, prefix_size), arena);
    }
    json_tape_destroy(&tape);
    return result;
}

struct span
function_share_rename(struct span spec, const struct function_identity *from,
    const struct function_identity *to, struct arena *arena)
{
    return function_share_move_namespace(
        function_rename_json(spec, SPAN("doc"), from, to, arena), from->name, to->name, arena);
}

const char *
function_share_loss(struct span spec, struct span old_name, struct span new_name)
{
    if (span_is(spec, "null")) {
        return "crosses without summary, spec, namespace and capabilities: its spec is above "
               "64 KiB or cannot be read";
    }
    bool is_lost =
        span_starts_with(spec, SPAN(NAMESPACE_START "null")) ||
        (span_starts_with(spec, SPAN(NAMESPACE_START)) && !adds_prefix(old_name, new_name));
    return is_lost ? "its own namespace is replaced by that of its new name; only a rule that "
                     "adds a prefix keeps it"
                   : NULL;
}

/* ---- On the other side ---- */

bool
function_share_is_digest(struct span text)
{
    uint64_t ignored;
    return text.size == SHA256_TEXT_SIZE && ascii_read_hex(text, &ignored);
}

bool
function_share_restore(struct span spec, const struct function_subject *subject, struct mem *mem,
    struct arena *arena, struct function_texts *texts)
{
    struct json_tape tape;
    struct json_doc doc;
    struct message_fault fault;
    struct function_spec read;
    const struct function_parameter *faulty;
    struct function_subject labelled = *subject;
    const struct message_reader reader = { .doc = &doc, .arena = arena, .fault = &fault };
    json_tape_init(&tape, mem);
    bool good = spec.size <= FUNCTION_SPEC_SIZE_MAX &&
                json_scan(spec, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                function_spec_read(&doc, 0, arena, &read, &fault) == MESSAGE_OK &&
                function_spec_fault(&read, &faulty) == NULL && read_labels(&reader, &labelled) &&
                function_spec_encode(&read, &labelled, mem, arena, texts);
    json_tape_destroy(&tape);
    return good;
}
