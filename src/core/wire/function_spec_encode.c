/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_spec_encode.c - a spec as the reference shows it. Its digest is that of the whole spec without the digest, with
 * sorted members (json_sorted.h).
 */
#include "base/ascii.h"
#include "base/sha256.h"
#include "core/json/json_sorted.h"
#include "core/wire/delta.h"
#include "core/wire/function_spec.h"
#include "core/wire/function_type.h"
#include "core/wire/message_fields.h"

#define SPEC_VERSION "1"

/* Nothing is in one text twice that is not in the spec: sorted, each byte may take six. */
#define SORTED_SIZE_MAX (6 * FUNCTION_SPEC_SIZE_MAX)

static bool
is_line_end(int byte)
{
    return byte == '\n' || byte == '\r';
}

static bool
is_blank(int byte)
{
    return byte == ' ' || byte == '\t' || is_line_end(byte);
}

/* The next line that is not empty, without white space around it. Empty: there is none. */
static struct span
next_line(struct span *rest)
{
    size_t end = 0;
    *rest = ascii_trim(*rest, is_blank);
    while (end < rest->size && !is_line_end(rest->data[end])) {
        end++;
    }
    struct span line = span_part(*rest, 0, end);
    *rest = span_after(*rest, end);
    return ascii_trim(line, is_blank);
}

/* The lines behind the summary, joined by spaces. */
static void
write_description(struct json_writer *writer, struct span rest, struct arena *arena)
{
    uint8_t *text = arena_take(arena, rest.size + 1);
    size_t size = 0;
    struct span line;
    while (text != NULL && (line = next_line(&rest)).size > 0) {
        if (size > 0) {
            text[size++] = ' ';
        }
        memcpy(&text[size], line.data, line.size);
        size += line.size;
    }
    json_write_string(writer, text == NULL ? SPAN_NONE : span_from(text, size));
    writer->buf->overflowed = writer->buf->overflowed || text == NULL;
}

/* What the reference says of a function without a word: its name, with spaces for underscores. */
static struct span
summary_from_name(struct span name, struct arena *arena)
{
    struct span copy = arena_copy(arena, name);
    uint8_t *text = arena_take(arena, copy.size);
    for (size_t i = 0; text != NULL && i < copy.size; i++) {
        text[i] = copy.data[i] == '_' ? ' ' : copy.data[i];
    }
    struct span rest = text == NULL ? SPAN_NONE : span_from(text, copy.size);
    return next_line(&rest);
}

struct encoding {
    const struct function_spec *spec;
    const struct function_subject *subject;
    struct span summary;
    struct span description; /* its lines */
    struct span namespace;
    struct arena *arena;
    struct json_writer writer;
};

static void
write_documentation(struct encoding *encoding)
{
    struct json_writer *writer = &encoding->writer;
    const struct function_spec *spec = encoding->spec;
    json_put_object(writer, "doc");
    json_put_string(writer, "summary", encoding->summary);
    json_write_key(writer, "description");
    write_description(writer, encoding->description, encoding->arena);
    json_put_array(writer, "param_docs");
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        if (spec->parameters[i].doc.size > 0) {
            json_begin_object(writer);
            json_put_string(writer, "name", spec->parameters[i].name);
            json_put_string(writer, "description", spec->parameters[i].doc);
            json_end_object(writer);
        }
    }
    json_end_array(writer);
    json_put_string(writer, "return_doc", spec->returns_doc);
    json_end_object(writer);
}

static void
write_default(struct json_writer *writer, const struct function_parameter *parameter)
{
    bool is_json = parameter->default_value.size > 0;
    bool is_text = !is_json && parameter->default_text.size > 0;
    json_put_object(writer, "default");
    json_put_bool(writer, "has_default", is_json || is_text);
    json_put_text(writer, "encoding", is_json ? "json" : is_text ? "repr" : "none");
    if (is_json) {
        json_put_raw(writer, "json_value", parameter->default_value);
    } else if (is_text) {
        json_put_string(writer, "repr_value", parameter->default_text);
    }
    json_end_object(writer);
}

static void
write_parameters(struct encoding *encoding)
{
    struct json_writer *writer = &encoding->writer;
    json_put_array(writer, "parameters");
    for (uint32_t i = 0; i < encoding->spec->parameter_count; i++) {
        const struct function_parameter *parameter = &encoding->spec->parameters[i];
        json_begin_object(writer);
        json_put_string(writer, "name", parameter->name);
        json_put_text(writer, "kind", parameter_kind_name(parameter->kind));
        json_write_key(writer, "type_spec");
        function_type_encode(writer, parameter->type);
        json_put_bool(writer, "required", parameter_is_required(parameter));
        write_default(writer, parameter);
        json_put_string(writer, "doc", parameter->doc);
        json_end_object(writer);
    }
    json_end_array(writer);
}

/* As a set: in their order, each once. */
static void
write_set(struct encoding *encoding, const char *key, const struct text_list *list)
{
    struct json_writer *writer = &encoding->writer;
    const void **sorted = arena_take(encoding->arena, list->count * sizeof(*sorted));
    uint32_t count = 0;
    for (; sorted != NULL && count < list->count; count++) {
        sorted[count] = &list->items[count];
    }
    message_write_sorted(writer, key, sorted, count);
    writer->buf->overflowed = writer->buf->overflowed || sorted == NULL;
}

/* All but the digest, and the object stays open. */
static void
write_spec(struct encoding *encoding)
{
    static const struct text_list none = { .count = 0 };
    struct json_writer *writer = &encoding->writer;
    const struct function_subject *subject = encoding->subject;
    json_begin_object(writer);
    json_write_key(writer, "identity");
    function_identity_encode(writer, subject->identity);
    json_put_string(writer, "namespace", encoding->namespace);
    write_documentation(encoding);
    write_parameters(encoding);
    json_put_object(writer, "return_spec");
    json_write_key(writer, "type_spec");
    function_type_encode(writer, encoding->spec->returns);
    json_put_string(writer, "doc", encoding->spec->returns_doc);
    json_end_object(writer);
    write_set(encoding, "resources", subject->resources);
    write_set(encoding, "tags", subject->tags);
    json_put_string(writer, "scope", subject->scope);
    write_set(encoding, "capabilities", &subject->capabilities);
    message_write_list(writer, "examples", &none);
    json_put_text(writer, "spec_version", SPEC_VERSION);
}

/* Of the spec in `text`, which is an open object. .data NULL: no memory. */
static struct span
make_digest(struct buf *text, struct mem *mem, struct arena *arena)
{
    struct json_tape tape;
    struct json_doc doc;
    struct buf sorted;
    char digest[SHA256_TEXT_SIZE];
    size_t size = text->size;
    struct span made = SPAN_NONE;
    json_tape_init(&tape, mem);
    buf_init(&sorted, mem, SORTED_SIZE_MAX);
    buf_add_u8(text, '}');
    if (!text->overflowed && json_scan(buf_span(text), NULL, 0, &tape, &doc, NULL) == JSON_OK) {
        json_write_sorted(&sorted, &doc, JSON_FORM_ASCII, SPAN_NONE, arena);
        sha256_write(buf_span(&sorted), digest);
        made = sorted.overflowed ? SPAN_NONE : arena_copy(arena, span_from(digest, sizeof(digest)));
    }
    text->size = size;
    buf_destroy(&sorted);
    json_tape_destroy(&tape);
    return made;
}

static struct span
encode_summary(struct encoding *encoding, struct span digest)
{
    const struct function_spec *spec = encoding->spec;
    struct buf *text = encoding->writer.buf;
    uint64_t required = 0;
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        required += parameter_is_required(&spec->parameters[i]);
    }
    struct json_writer writer = json_write_anew(text);
    json_begin_object(&writer);
    json_write_key(&writer, "identity");
    function_identity_encode(&writer, encoding->subject->identity);
    json_put_string(&writer, "namespace", encoding->namespace);
    json_put_string(&writer, "summary", encoding->summary);
    json_put_u64(&writer, "parameter_count", spec->parameter_count);
    json_put_u64(&writer, "required_parameter_count", required);
    json_write_key(&writer, "return_type");
    function_type_encode(&writer, spec->returns);
    json_put_text(&writer, "spec_version", SPEC_VERSION);
    json_put_string(&writer, "spec_digest", digest);
    json_end_object(&writer);
    return text->overflowed ? SPAN_NONE : arena_copy(encoding->arena, buf_span(text));
}

bool
function_spec_encode(const struct function_spec *spec, const struct function_subject *subject,
    struct mem *mem, struct arena *arena, struct function_texts *texts)
{
    struct buf text;
    struct span name = subject->identity->name;
    buf_init(&text, mem, FUNCTION_SPEC_SIZE_MAX);
    struct encoding encoding = {
        .spec = spec,
        .subject = subject,
        .description = spec->doc,
        .namespace = subject->namespace.size > 0 ? subject->namespace : function_namespace(name),
        .arena = arena,
        .writer = json_write_into(&text),
    };
    encoding.summary = next_line(&encoding.description);
    if (encoding.summary.size == 0) {
        encoding.summary = summary_from_name(name, arena);
    }
    write_spec(&encoding);
    texts->digest = subject->digest.size > 0 ? subject->digest : make_digest(&text, mem, arena);
    json_put_string(&encoding.writer, "spec_digest", texts->digest);
    json_end_object(&encoding.writer);
    texts->spec = text.overflowed ? SPAN_NONE : arena_copy(arena, buf_span(&text));
    texts->summary = encode_summary(&encoding, texts->digest);
    buf_destroy(&text);
    return texts->digest.data != NULL && texts->spec.data != NULL && texts->summary.data != NULL;
}
