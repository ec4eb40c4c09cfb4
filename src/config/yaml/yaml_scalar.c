/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_scalar.c - see yaml_scalar.h. */
#include "config/yaml/yaml_scalar.h"

#include <stdio.h>

#include "base/ascii.h"
#include "base/utf8.h"
#include "config/yaml/yaml_format.h"

/* The characters other than letters and digits that need no quotes, by their position. */
static const struct {
    const char *first;
    const char *inner;
    const char *last;
    bool prefers_single_quotes;
} styles[] = {
    [YAML_STYLE_CANONICAL] = { "_", "_.-/ ", "_", false },
    [YAML_STYLE_LISTING] = { "/", "_.-/:", "_.-/", false },
    [YAML_STYLE_FILE] = { "_.", "_.-", "_.-", true },
    [YAML_STYLE_RULE] = { "_.", "_.-/", "_.-", true },
};

bool
yaml_has_special_characters(const char *text, enum yaml_style style)
{
    for (const char *at = text; *at != '\0'; at++) {
        const char *plain = at == text      ? styles[style].first
                            : at[1] == '\0' ? styles[style].last
                                            : styles[style].inner;
        if ((*at == '_' || !ascii_is_word((uint8_t)*at)) && strchr(plain, *at) == NULL) {
            return true;
        }
    }
    return text[0] == '\0';
}

/* Consume one character, or one byte that is not UTF-8, as in a path. */
static struct span
next_character(struct span *rest)
{
    size_t size = utf8_sequence_size(*rest, 0);
    const struct span character = span_part(*rest, 0, size == 0 ? 1 : size);
    *rest = span_after(*rest, character.size);
    return character;
}

static uint32_t
code_of(struct span character)
{
    return character.size == 1 ? character.data[0] : utf8_decode(character);
}

/* Whether YAML reads the character as a line break, or does not allow it unescaped. */
static bool
needs_escape(uint32_t character)
{
    return character < 0x20 || (character >= 0x7f && character < 0xa0) || character == 0x2028 ||
           character == 0x2029 || character == 0xfeff || (character & 0xfffe) == 0xfffe;
}

static void
add_character(struct buf *out, struct span character)
{
    char escaped[16];
    uint32_t decoded = code_of(character);
    if (decoded == '"' || decoded == '\\') {
        buf_add_text(out, "\\");
        buf_add(out, character);
    } else if (decoded == '\n') {
        buf_add_text(out, "\\n");
    } else if (decoded == '\t') {
        buf_add_text(out, "\\t");
    } else if (needs_escape(decoded)) {
        (void)snprintf(escaped, sizeof(escaped), "\\U%08x", decoded);
        buf_add_text(out, escaped);
    } else {
        buf_add(out, character);
    }
}

void
yaml_write_styled(const char *text, enum yaml_style style, struct buf *out)
{
    bool is_single = styles[style].prefers_single_quotes;
    if (!yaml_has_special_characters(text, style) &&
        yaml_is_text_when_plain(span_from_text(text))) {
        buf_add_text(out, text);
        return;
    }
    for (struct span rest = span_from_text(text); is_single && rest.size > 0;) {
        is_single = !needs_escape(code_of(next_character(&rest)));
    }
    buf_add_u8(out, is_single ? '\'' : '"');
    buf_add_text(out, style == YAML_STYLE_RULE && text[0] == '@' ? "@" : "");
    for (struct span rest = span_from_text(text); rest.size > 0;) {
        const struct span character = next_character(&rest);
        if ((is_single && span_is(character, "'")) ||
            (style != YAML_STYLE_CANONICAL && span_is(character, "$"))) {
            buf_add(out, character);
        }
        if (is_single) {
            buf_add(out, character);
        } else {
            add_character(out, character);
        }
    }
    buf_add_u8(out, is_single ? '\'' : '"');
}

void
yaml_write_scalar(const char *text, struct buf *out)
{
    yaml_write_styled(text, YAML_STYLE_FILE, out);
}
