/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_tree.c - see ctl_tree.h. */
#include "ctl/common/ctl_tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "core/json/json_scan.h"

/* The decoded string. .data NULL: it has a NUL, which would cut it short for C's functions, or there is no memory. */
static struct span
read_string(const struct json_doc *doc, uint32_t index, struct arena *arena)
{
    const struct span text = json_read_text(doc, index, arena);
    bool has_nul = doc->tokens[index].escaped && text.data != NULL &&
                   memchr(text.data, '\0', text.size) != NULL;
    return has_nul ? (struct span){ .data = NULL } : text;
}

/* `raw` is inside a container, so a delimiter follows it. NULL: it is out of range. */
static json_t *
build_number(struct span raw)
{
    const char *text = (const char *)raw.data;
    char *end = NULL;
    errno = 0;
    long long integer = strtoll(text, &end, 10);
    if (end != text + raw.size) {
        return json_real(strtod(text, NULL));
    }
    return errno == 0 ? json_integer(integer) : NULL;
}

/* The scanner has limited the depth to JSON_DEPTH_MAX. */
static json_t *
build_value(const struct json_doc *doc, uint32_t index, struct arena *arena)
{
    json_t *value = NULL;
    bool is_whole = true;
    switch (json_kind_of(doc, index)) {
    case JSON_KIND_NULL:
        return json_null();
    case JSON_KIND_FALSE:
        return json_false();
    case JSON_KIND_TRUE:
        return json_true();
    case JSON_KIND_NUMBER:
        return build_number(json_raw(doc, index));
    case JSON_KIND_STRING: {
        const struct span text = read_string(doc, index, arena);
        return json_stringn_nocheck((const char *)text.data, text.size);
    }
    case JSON_KIND_ARRAY:
        value = json_array();
        JSON_EACH_ITEM (doc, index, item) {
            is_whole = is_whole && json_array_append_new(value, build_value(doc, item, arena)) == 0;
        }
        break;
    case JSON_KIND_OBJECT:
        value = json_object();
        JSON_EACH_MEMBER (doc, index, key, member) {
            const struct span name = read_string(doc, key, arena);
            is_whole = is_whole && name.data != NULL &&
                       json_object_setn_new_nocheck(value, (const char *)name.data, name.size,
                           build_value(doc, member, arena)) == 0;
        }
        break;
    }
    if (!is_whole) {
        json_decref(value);
        return NULL;
    }
    return value;
}

json_t *
ctl_tree_parse(struct span text)
{
    struct mem mem;
    struct json_tape tape;
    struct arena arena;
    struct json_doc doc;
    mem_init(&mem, SIZE_MAX);
    json_tape_init(&tape, &mem);
    arena_init(&arena, &mem);
    bool is_scanned = json_scan(text, NULL, 0, &tape, &doc, NULL) == JSON_OK &&
                      json_kind_of(&doc, 0) >= JSON_KIND_ARRAY;
    /* jansson also accepts more values and more depth than the scanner. */
    json_t *tree = is_scanned ? build_value(&doc, 0, &arena) : admin_parse(text);
    arena_destroy(&arena);
    json_tape_destroy(&tape);
    return tree;
}
