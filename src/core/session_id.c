/* SPDX-License-Identifier: Apache-2.0 */
/* session_id.c - the names of sessions. */
#include "core/session_id.h"

#include <string.h>

#include "base/check.h"

#define SUFFIX_SIZE_MAX 3u

static_assert(LINK_SESSIONS_MAX < 100, "a number has two digits at most");

struct span
session_name_format(struct session_name *buffer, struct span link, uint32_t id)
{
    uint32_t shown = session_id_number(id) + 1;
    if (shown == 1 || link.size == 0) {
        return link;
    }
    CHECK(link.size + SUFFIX_SIZE_MAX < sizeof(buffer->text));
    size_t size = link.size;
    memcpy(buffer->text, link.data, size);
    buffer->text[size++] = SESSION_NAME_MARK;
    if (shown >= 10) {
        buffer->text[size++] = (char)('0' + shown / 10);
    }
    buffer->text[size++] = (char)('0' + shown % 10);
    buffer->text[size] = '\0';
    return span_from(buffer->text, size);
}

uint32_t
session_name_number(struct span name)
{
    size_t link_size = session_name_link(name).size;
    if (link_size == name.size) {
        return 0;
    }
    const struct span digits = span_after(name, link_size + 1);
    uint32_t shown = 0;
    for (size_t i = 0; i < digits.size && shown <= LINK_SESSIONS_MAX; i++) {
        if (digits.data[i] < (i == 0 ? '1' : '0') || digits.data[i] > '9') {
            return SESSION_NONE;
        }
        shown = shown * 10 + (uint32_t)(digits.data[i] - '0');
    }
    return shown >= 2 && shown <= LINK_SESSIONS_MAX ? shown - 1 : SESSION_NONE;
}
