/* SPDX-License-Identifier: Apache-2.0 */
/* stored_json.c - JSON documents on their way to and from the database, and the links that they name. */
#include <stdlib.h>

#include "admin/store/admin_state_parts.h"
#include "base/ascii.h"

int64_t
stored_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

bool
stored_session(const struct admin_state *state, struct span name, uint32_t *session)
{
    uint32_t link = 0;
    uint32_t number = session_name_number(name);
    bool found = number != SESSION_NONE && stored_link(state, session_name_link(name), &link);
    *session = found ? session_id(link, number) : SESSION_NONE;
    return found;
}

bool
stored_link(const struct admin_state *state, struct span name, uint32_t *link)
{
    const json_t *index = json_object_getn(state->link_indexes, (const char *)name.data, name.size);
    *link = (uint32_t)json_integer_value(index);
    return index != NULL;
}

void
stored_put(
    struct state_batch *batch, enum state_statement statement, const char *name, json_t *json)
{
    char *text = admin_dump_text(json);
    if (text == NULL) {
        batch->bytes.overflowed = true;
    } else {
        STATE_ADD(batch, statement, STATE_TEXT(name), STATE_TEXT(text));
    }
    free(text);
    json_decref(json);
}

static void
add_row(void *owner, const struct state_value *columns)
{
    json_t **all = owner;
    json_t *value = json_loadb(
        (const char *)columns[1].bytes.data, columns[1].bytes.size, JSON_ALLOW_NUL, NULL);
    if (json_object_setn_new(
            *all, (const char *)columns[0].bytes.data, columns[0].bytes.size, value) != 0) {
        json_decref(*all);
        *all = NULL;
    }
}

json_t *
stored_get(struct state *disk, enum state_statement statement)
{
    json_t *all = json_object();
    state_read(disk, statement, add_row, &all);
    return json_memory_keep(all);
}

bool
stored_add_link(json_t *links, const char *name, const char *federation)
{
    json_t *known = json_object_get(links, name);
    if (json_is_object(known) && federation[0] != '\0') {
        return json_object_set_new(known, federation, json_true()) == 0;
    }
    return json_object_set_new(links, name,
               federation[0] == '\0' ? json_true() : json_pack("{s:b}", federation, true)) == 0;
}

void
stored_set_hex(json_t *object, struct span key, struct span bytes, struct mem *mem)
{
    char *text = mem_take(mem, 2 * bytes.size);
    if (text == NULL) {
        return;
    }
    for (size_t i = 0; i < bytes.size; i++) {
        ascii_write_hex(&text[2 * i], bytes.data[i], 2);
    }
    (void)json_object_setn_new(
        object, (const char *)key.data, key.size, json_stringn(text, 2 * bytes.size));
    mem_give(mem, text, 2 * bytes.size);
}

bool
stored_read_hex(const json_t *text, struct buf *bytes)
{
    const struct span digits = span_from(json_string_value(text), json_string_length(text));
    uint64_t byte;
    buf_reset(bytes);
    for (size_t at = 0; at + 1 < digits.size && ascii_read_hex(span_part(digits, at, 2), &byte);
         at += 2) {
        buf_add_u8(bytes, (uint8_t)byte);
    }
    return 2 * bytes->size == digits.size;
}
