/* SPDX-License-Identifier: Apache-2.0 */
/* function_share.c - both directions read the whole, so that nothing of a stranger's is passed on as it came. */
#include "core/wire/function_share.h"

#include "base/ascii.h"
#include "base/sha256.h"
#include "core/wire/function_type.h"
#include "core/wire/message_fields.h"

/* ---- From a RpcSpec ---- */

/* What Python displays may be more than a type: then it is any. */
static enum message_result
read_type(const struct message_reader *reader, uint32_t object, struct span *type)
{
    const struct field fields[] = { { FIELD_PROSE("display", type) } };
    if (object == 0) {
        return MESSAGE_OK;
    }
    enum message_result result =
        message_read(reader, object, "type_spec", fields, COUNT_OF(fields));
    bool good = result == MESSAGE_OK && type->size > 0 && function_type_fault(*type) == NULL;
    *type = good ? function_type_tidy(*type, reader->arena) : SPAN_NONE;
    return result;
}

static enum message_result
read_default(
    const struct message_reader *reader, uint32_t object, struct function_parameter *parameter)
{
    bool has_default = false;
    struct span encoding = SPAN_NONE;
    struct span value = SPAN_NONE;
    struct span text = SPAN_NONE;
    const struct field fields[] = {
        { FIELD_FLAG("has_default", &has_default) },
        { FIELD_TEXT("encoding", &encoding) },
        { FIELD_RAW("json_value", &value) },
        { FIELD_PROSE("repr_value", &text) },
    };
    if (object == 0) {
        return MESSAGE_OK;
    }
    enum message_result result = message_read(reader, object, "default", fields, COUNT_OF(fields));
    if (has_default && span_is(encoding, "json")) {
        parameter->default_value = value.size == 0 ? SPAN("null") : value;
    } else if (has_default) {
        parameter->default_text = text.size == 0 ? SPAN("...") : text;
    }
    return result;
}

static enum message_result
read_parameter(const struct message_reader *reader, uint32_t object, void *item)
{
    struct function_parameter *parameter = item;
    struct span kind = SPAN("positional_or_keyword");
    uint32_t type = 0;
    uint32_t default_value = 0;
    const struct field fields[] = {
        { FIELD_NAME("name", &parameter->name), FIELD_REQUIRED },
        { FIELD_TEXT("kind", &kind) },
        { FIELD_OBJECT("type_spec", &type) },
        { FIELD_OBJECT("default", &default_value) },
        { FIELD_PROSE("doc", &parameter->doc) },
    };
    bool good =
        message_read(reader, object, "parameters", fields, COUNT_OF(fields)) == MESSAGE_OK &&
        parameter_kind_read(kind, &parameter->kind) &&
        read_type(reader, type, &parameter->type) == MESSAGE_OK;
    return good ? read_default(reader, default_value, parameter)
                : message_refuse(reader, MESSAGE_BAD_VALUE, "parameters");
}

/* The summary, and the description below it. */
static bool
read_doc(const struct message_reader *reader, uint32_t object, struct function_spec *spec)
{
    struct span summary = SPAN_NONE;
    struct span description = SPAN_NONE;
    const struct field fields[] = {
        { FIELD_PROSE("summary", &summary) },
        { FIELD_PROSE("description", &description) },
    };
    if (object == 0) {
        return true;
    }
    if (message_read(reader, object, "doc", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        return false;
    }
    struct span line_end = description.size > 0 ? SPAN("\n") : SPAN_NONE;
    spec->doc = ARENA_JOIN(reader->arena, summary, line_end, description);
    return spec->doc.data != NULL;
}

static bool
read_spec(const struct message_reader *reader, struct function_spec *spec)
{
    uint32_t documentation = 0;
    uint32_t parameters = 0;
    uint32_t returns = 0;
    uint32_t type = 0;
    const struct function_parameter *faulty;
    const struct field fields[] = {
        { FIELD_OBJECT("doc", &documentation) },
        { FIELD_ARRAY("parameters", &parameters, FUNCTION_PARAMETERS_MAX) },
        { FIELD_OBJECT("return_spec", &returns) },
    };
    const struct field return_fields[] = {
        { FIELD_OBJECT("type_spec", &type) },
        { FIELD_PROSE("doc", &spec->returns_doc) },
    };
    if (message_read(reader, 0, "rpc_spec", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        !read_doc(reader, documentation, spec)) {
        return false;
    }
    spec->parameters = message_read_items(reader, parameters, "parameters",
        sizeof(*spec->parameters), read_parameter, &spec->parameter_count);
    if (returns != 0 && message_read(reader, returns, "return_spec", return_fields,
                            COUNT_OF(return_fields)) != MESSAGE_OK) {
        return false;
    }
    return spec->parameters != NULL && read_type(reader, type, &spec->returns) == MESSAGE_OK &&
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
write_spec(struct json_writer *writer, const struct function_spec *spec)
{
    json_begin_object(writer);
    json_put_nonempty(writer, "doc", spec->doc);
    json_put_array(writer, "parameters");
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        write_parameter(writer, &spec->parameters[i]);
    }
    json_end_array(writer);
    json_put_object(writer, "returns");
    json_put_nonempty(writer, "type", spec->returns);
    json_put_nonempty(writer, "doc", spec->returns_doc);
    json_end_object(writer);
    json_end_object(writer);
}

struct span
function_share_spec(struct span rpc_spec, struct mem *mem, struct arena *arena)
{
    struct json_tape tape;
    struct json_doc doc;
    struct buf text;
    struct message_fault fault;
    struct function_spec spec = { .parameter_count = 0 };
    const struct message_reader reader = { .doc = &doc, .arena = arena, .fault = &fault };
    json_tape_init(&tape, mem);
    buf_init(&text, mem, FUNCTION_SPEC_SIZE_MAX);
    struct json_writer writer = json_write_into(&text);
    bool good = rpc_spec.size <= FUNCTION_SPEC_SIZE_MAX &&
                json_scan(rpc_spec, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                read_spec(&reader, &spec);
    if (good) {
        write_spec(&writer, &spec);
    }
    struct span shared = good && !text.overflowed ? arena_copy(arena, buf_span(&text)) : SPAN_NONE;
    buf_destroy(&text);
    json_tape_destroy(&tape);
    return shared;
}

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
    json_tape_init(&tape, mem);
    bool good = spec.size <= FUNCTION_SPEC_SIZE_MAX &&
                json_scan(spec, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                function_spec_read(&doc, 0, arena, &read, &fault) == MESSAGE_OK &&
                function_spec_fault(&read, &faulty) == NULL &&
                function_spec_encode(&read, subject, mem, arena, texts);
    json_tape_destroy(&tape);
    return good;
}
