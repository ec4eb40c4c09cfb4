/* SPDX-License-Identifier: Apache-2.0 */
/* function_rename.c - see function_rename.h. */
#include "core/wire/function_rename.h"

#include "base/ascii.h"
#include "core/json/json_scan.h"
#include "core/json/json_write.h"
#include "core/limits.h"

struct replacement {
    struct span from;
    struct span to;
    bool inside; /* also inside longer strings */
};

struct renaming {
    struct replacement replacements[3];
    struct span only_key;
    struct arena *arena;
    struct buf out;
    bool changed;
};

static struct replacement
replacement_of(struct span from, struct span to)
{
    bool disclosed = false;
    for (size_t at = 0; at < to.size && !disclosed; at++) {
        disclosed = span_starts_with(span_after(to, at), from);
    }
    return (struct replacement){ .from = from, .to = to, .inside = !disclosed };
}

static struct span
with_spaces(struct span name, uint8_t room[static NAME_SIZE_MAX])
{
    size_t size = name.size < NAME_SIZE_MAX ? name.size : NAME_SIZE_MAX;
    for (size_t i = 0; i < size; i++) {
        room[i] = name.data[i] == '_' ? ' ' : name.data[i];
    }
    return span_from(room, size);
}

/* The longest replacement that applies at this offset, or NULL. */
static const struct replacement *
match_at(const struct renaming *renaming, struct span text, size_t at)
{
    const struct replacement *found = NULL;
    if (at > 0 && ascii_is_word(text.data[at - 1])) {
        return NULL;
    }
    for (size_t i = 0; i < COUNT_OF(renaming->replacements); i++) {
        const struct replacement *replacement = &renaming->replacements[i];
        size_t size = replacement->from.size;
        if (size > (found == NULL ? 0 : found->from.size) &&
            (replacement->inside || size == text.size) &&
            span_starts_with(span_after(text, at), replacement->from) &&
            (at + size == text.size || !ascii_is_word(text.data[at + size]))) {
            found = replacement;
        }
    }
    return found;
}

static void
write_renamed(struct renaming *renaming, struct span text)
{
    size_t written = 0;
    for (size_t at = 0; at < text.size && !renaming->out.overflowed;) {
        const struct replacement *replacement = match_at(renaming, text, at);
        if (replacement == NULL) {
            at++;
            continue;
        }
        json_add_escaped(&renaming->out, span_part(text, written, at - written));
        json_add_escaped(&renaming->out, replacement->to);
        renaming->changed = true;
        at += replacement->from.size;
        written = at;
    }
    json_add_escaped(&renaming->out, span_after(text, written));
}

static bool
write_document(struct renaming *renaming, const struct json_doc *doc)
{
    size_t written = 0;
    for (uint32_t i = 0; i < doc->count; i++) {
        const struct json_token *token = &doc->tokens[i];
        bool chosen =
            renaming->only_key.size == 0 ||
            (i > 0 && json_is_key(doc, i - 1) && json_text_is(doc, i - 1, renaming->only_key));
        if (!chosen || token->kind != JSON_KIND_STRING || json_is_key(doc, i)) {
            continue;
        }
        struct span text = json_read_text(doc, i, renaming->arena);
        if (text.data == NULL) {
            return false;
        }
        buf_add(&renaming->out, span_part(doc->text, written, token->offset + 1 - written));
        write_renamed(renaming, text);
        written = (size_t)token->offset + token->size - 1;
    }
    buf_add(&renaming->out, span_after(doc->text, written));
    return !renaming->out.overflowed;
}

struct span
function_rename_json(struct span json, struct span only_key, const struct function_identity *from,
    const struct function_identity *to, struct arena *arena)
{
    if (json.size == 0 ||
        (span_equal(from->name, to->name) && span_equal(from->function_id, to->function_id))) {
        return json;
    }
    uint8_t old_summary[NAME_SIZE_MAX];
    uint8_t new_summary[NAME_SIZE_MAX];
    struct renaming renaming = {
        .replacements = {
            replacement_of(from->name, to->name),
            replacement_of(from->function_id, to->function_id),
            replacement_of(with_spaces(from->name, old_summary), with_spaces(to->name, new_summary)),
        },
        .only_key = only_key,
        .arena = arena,
    };
    struct json_tape tape;
    struct json_doc doc;
    struct span result = SPAN_NONE;
    json_tape_init(&tape, arena->mem);
    buf_init(&renaming.out, arena->mem, MESSAGE_SIZE_MAX);
    if (json_scan(json, NULL, 0, &tape, &doc, NULL) == JSON_OK && write_document(&renaming, &doc)) {
        result = renaming.changed ? arena_copy(arena, buf_span(&renaming.out)) : json;
    }
    buf_destroy(&renaming.out);
    json_tape_destroy(&tape);
    return result;
}
