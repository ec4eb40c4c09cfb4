/* SPDX-License-Identifier: Apache-2.0 */
/* function_share.c - both directions read the whole, so that nothing of a stranger's is passed on as it came. */
#include "core/wire/function_share.h"

#include "base/ascii.h"
#include "base/sha256.h"
#include "core/wire/function_type.h"
#include "core/wire/message_fields.h"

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
