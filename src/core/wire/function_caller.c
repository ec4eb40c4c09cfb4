/* SPDX-License-Identifier: Apache-2.0 */
/* function_caller.c - see function_caller.h. */
#include "core/wire/function_caller.h"

#include "base/utf8.h"
#include "core/json/json_scan.h"
#include "core/json/json_write.h"

static bool
member_is(const struct json_doc *doc, uint32_t object, const char *key, const char *text)
{
    uint32_t value = json_member(doc, object, span_from_text(key));
    return value != 0 && json_kind_of(doc, value) == JSON_KIND_STRING &&
           json_text_is(doc, value, span_from_text(text));
}

static bool
has_default(const struct json_doc *doc, uint32_t parameter)
{
    uint32_t object = json_member(doc, parameter, SPAN("default"));
    uint32_t flag = object == 0 ? 0 : json_member(doc, object, SPAN("has_default"));
    return flag != 0 && json_kind_of(doc, flag) == JSON_KIND_TRUE;
}

static enum caller_parameter
evaluate_parameters(
    const struct json_doc *doc, uint32_t parameters, bool is_tagged, uint32_t *position)
{
    bool takes_any_keyword = false;
    uint32_t index = 0;
    JSON_EACH_ITEM (doc, parameters, parameter) {
        if (!member_is(doc, parameter, "name", CALLER_KEYWORD)) {
            takes_any_keyword |= member_is(doc, parameter, "kind", "var_keyword");
            index++;
        } else if (!is_tagged) {
            *position = member_is(doc, parameter, "kind", "keyword_only") ? *position : index;
            return CALLER_PARAMETER_UNTAGGED;
        } else if (member_is(doc, parameter, "kind", "keyword_only")) {
            return has_default(doc, parameter) ? CALLER_PARAMETER_UNSAFE : CALLER_PARAMETER_PROVEN;
        } else if (member_is(doc, parameter, "kind", "positional_or_keyword")) {
            return CALLER_PARAMETER_UNSAFE;
        } else {
            return CALLER_PARAMETER_POSITIONAL;
        }
    }
    if (!is_tagged) {
        return CALLER_PARAMETER_NONE;
    }
    return takes_any_keyword ? CALLER_PARAMETER_PROVEN : CALLER_PARAMETER_MISSING;
}

/* A search of the text, which spares other specs and arguments a scan. */
static bool
mentions_keyword(struct span text)
{
    for (size_t at; (at = span_find(text, 'm')) < text.size; text = span_after(text, at + 1)) {
        if (span_starts_with(span_after(text, at), SPAN(CALLER_KEYWORD))) {
            return true;
        }
    }
    return false;
}

enum caller_parameter
caller_parameter_of(
    const struct function_endpoint *endpoint, struct mem *scratch, uint32_t *position)
{
    *position = CALLER_NO_POSITION;
    bool is_tagged = text_list_has(&endpoint->tags, SPAN(FUNCTION_TAG_CALLER));
    enum caller_parameter result = is_tagged ? CALLER_PARAMETER_PROVEN : CALLER_PARAMETER_UNKNOWN;
    if (is_tagged && endpoint->spec_digest.size > 0) {
        result = CALLER_PARAMETER_PENDING;
    }
    if (endpoint->rpc_spec.size == 0) {
        return result;
    }
    if (!is_tagged && !mentions_keyword(endpoint->rpc_spec)) {
        return CALLER_PARAMETER_NONE;
    }
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, scratch);
    if (json_scan(endpoint->rpc_spec, NULL, 0, &tape, &doc, NULL) == JSON_OK) {
        uint32_t parameters = json_member(&doc, 0, SPAN("parameters"));
        if (parameters != 0 && json_kind_of(&doc, parameters) == JSON_KIND_ARRAY) {
            result = evaluate_parameters(&doc, parameters, is_tagged, position);
        }
    }
    json_tape_destroy(&tape);
    return result;
}

const char *
caller_parameter_name(enum caller_parameter parameter)
{
    switch (parameter) {
    case CALLER_PARAMETER_NONE:
    case CALLER_PARAMETER_UNKNOWN:
        return NULL;
    case CALLER_PARAMETER_PROVEN:
        return "proven";
    case CALLER_PARAMETER_PENDING:
        return "pending";
    case CALLER_PARAMETER_MISSING:
        return "missing";
    case CALLER_PARAMETER_UNSAFE:
    case CALLER_PARAMETER_POSITIONAL:
        return "unsafe";
    case CALLER_PARAMETER_UNTAGGED:
        return "untagged";
    }
    return NULL;
}

const char *
caller_parameter_error(enum caller_parameter parameter)
{
    switch (parameter) {
    case CALLER_PARAMETER_NONE:
    case CALLER_PARAMETER_UNKNOWN:
    case CALLER_PARAMETER_PROVEN:
        return NULL;
    case CALLER_PARAMETER_PENDING:
        return "has the tag " FUNCTION_TAG_CALLER
               ", and gets no call of a partner until the bridge has read its spec";
    case CALLER_PARAMETER_MISSING:
        return "has the tag " FUNCTION_TAG_CALLER " but no parameter " CALLER_KEYWORD
               ", so the calls of partners fail";
    case CALLER_PARAMETER_UNSAFE:
        return "has an unsafe signature: " CALLER_KEYWORD
               " must be keyword-only, without a default";
    case CALLER_PARAMETER_POSITIONAL:
        return "has an unsafe signature: a partner's argument would fill " CALLER_KEYWORD
               ", so the bridge refuses its calls";
    case CALLER_PARAMETER_UNTAGGED:
        return "has the parameter " CALLER_KEYWORD " but not the tag " FUNCTION_TAG_CALLER
               ", so it does not learn its caller";
    }
    return NULL;
}

/* Set *members to the object up to the end of its last member. Keys are compared after decoding. */
static enum caller_result
scan_members(struct span kwargs, struct mem *mem, struct span *members)
{
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, mem);
    enum json_result scanned = json_scan(kwargs, NULL, 0, &tape, &doc, NULL);
    enum caller_result result = scanned == JSON_NO_MEMORY ? CALLER_NO_MEMORY : CALLER_TOO_LARGE;
    if (scanned == JSON_OK) {
        result = CALLER_OK;
        JSON_EACH_MEMBER (&doc, 0, key, value) {
            result = json_text_is(&doc, key, SPAN(CALLER_KEYWORD)) ? CALLER_GIVEN : result;
            *members = span_part(kwargs, 0, doc.tokens[value].offset + doc.tokens[value].size);
        }
    }
    json_tape_destroy(&tape);
    return result;
}

/* CALLER_GIVEN if the array has an item at `position`. */
static enum caller_result
scan_items(struct span args, uint32_t position, struct mem *mem)
{
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, mem);
    enum json_result scanned = json_scan(args, NULL, 0, &tape, &doc, NULL);
    enum caller_result result = scanned == JSON_NO_MEMORY ? CALLER_NO_MEMORY : CALLER_TOO_LARGE;
    if (scanned == JSON_OK) {
        uint32_t count = 0;
        JSON_EACH_ITEM (&doc, 0, item) {
            count++;
        }
        result = count > position ? CALLER_GIVEN : CALLER_OK;
    }
    json_tape_destroy(&tape);
    return result;
}

enum caller_result
caller_check_absent(struct span args, struct span kwargs, uint32_t position, struct mem *scratch)
{
    struct span members;
    /* An escape can spell any letter of the keyword. */
    bool may_have_keyword = mentions_keyword(kwargs) || span_find(kwargs, '\\') < kwargs.size;
    enum caller_result result =
        may_have_keyword ? scan_members(kwargs, scratch, &members) : CALLER_OK;
    return result == CALLER_OK && position != CALLER_NO_POSITION
               ? scan_items(args, position, scratch)
               : result;
}

enum caller_result
caller_append(struct span *kwargs, const struct text_list *path, struct arena *arena)
{
    struct span members = SPAN_NONE;
    enum caller_result result = scan_members(*kwargs, arena->mem, &members);
    struct buf tail;
    buf_init(&tail, arena->mem, SIZE_MAX / 2);
    buf_add_text(&tail, members.size > 0 ? "," : "{");
    buf_add_text(&tail, "\"" CALLER_KEYWORD "\":\"");
    for (uint32_t i = path->count; i > 0 && result == CALLER_OK; i--) {
        const struct span name = path->items[i - 1];
        if (name.size == 0 || span_find(name, '/') < name.size || !utf8_valid(name)) {
            result = CALLER_BAD_PATH;
        } else {
            json_add_escaped(&tail, name);
            buf_add_text(&tail, i > 1 ? "/" : "\"}");
        }
    }
    if (result == CALLER_OK) {
        *kwargs = tail.overflowed ? SPAN_NONE : ARENA_JOIN(arena, members, buf_span(&tail));
        result = kwargs->size > 0 ? CALLER_OK : CALLER_NO_MEMORY;
    }
    buf_destroy(&tail);
    return result;
}
