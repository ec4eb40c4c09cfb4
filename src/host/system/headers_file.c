/* SPDX-License-Identifier: Apache-2.0 */
/* headers_file.c - see headers_file.h. */
#include "host/system/headers_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "base/decode.h"
#include "host/system/whole_file.h"

/* The file may be larger than its headers, by comments and by UTF-16. */
#define FILE_SIZE_MAX (8 * HEADERS_FILE_SIZE_MAX)

/* Whether a header of this name would break the upgrade. */
static bool
is_reserved(struct span name)
{
    static const char *const names[] = { "host", "upgrade", "connection", "content-length",
        "transfer-encoding", "expect" };
    bool found = ascii_starts_with_any_case(name, SPAN("sec-websocket-"));
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        found = found || ascii_equal_any_case(name, span_from_text(names[i]));
    }
    return found;
}

/* The fault of a header. NULL: it is valid. */
static const char *
find_fault(struct span name, struct span value)
{
    bool is_header = name.size > 0 && value.size > 0;
    for (size_t i = 0; i < name.size; i++) {
        is_header = is_header &&
                    (ascii_is_word(name.data[i]) || name.data[i] == '-' || name.data[i] == '.');
    }
    if (!is_header) {
        return "is not of the form 'Name: value'";
    }
    for (size_t i = 0; i < value.size; i++) {
        if (value.data[i] < ' ' || value.data[i] > '~') {
            return "has a character that is not printable ASCII";
        }
    }
    return is_reserved(name) ? "sets a header that belongs to the WebSocket upgrade" : NULL;
}

static bool
parse(struct span text, char lines[static HEADERS_FILE_SIZE_MAX + 1], struct reason *reason)
{
    size_t size = 0;
    uint8_t line_end = span_find(text, '\n') < text.size ? '\n' : '\r';
    for (unsigned number = 1; text.size > 0; number++) {
        struct span line = ascii_trim(span_take_until(&text, line_end), ascii_is_space);
        if (line.size == 0 || line.data[0] == '#') {
            continue;
        }
        const struct span name = ascii_trim(span_take_until(&line, ':'), ascii_is_blank);
        const struct span value = ascii_trim(line, ascii_is_blank);
        const char *fault = find_fault(name, value);
        if (fault != NULL) {
            reason_set(reason, "line %u %s", number, fault);
            return false;
        }
        size += (size_t)snprintf(&lines[size], HEADERS_FILE_SIZE_MAX + 1 - size, "%.*s: %.*s\r\n",
            SPAN_ARGS(name), SPAN_ARGS(value));
        if (size > HEADERS_FILE_SIZE_MAX) {
            reason_set(reason, "the headers are longer than %zu bytes", HEADERS_FILE_SIZE_MAX);
            return false;
        }
    }
    if (size == 0) {
        reason_set(reason, "the file has no header");
    }
    return size > 0;
}

bool
headers_file_read(
    const char *path, char lines[static HEADERS_FILE_SIZE_MAX + 1], struct reason *reason)
{
    struct mem mem;
    struct buf text;
    struct buf decoded;
    mem_init(&mem, 8 * FILE_SIZE_MAX);
    buf_init(&text, &mem, FILE_SIZE_MAX);
    buf_init(&decoded, &mem, DECODED_SIZE_MAX(FILE_SIZE_MAX));
    bool is_read = whole_file_read_watched(path, &text);
    if (!is_read) {
        reason_set(reason, "cannot read the file: %s", whole_file_error_text(errno));
    }
    bool done = is_read && parse(decode_text(buf_span(&text), &decoded), lines, reason);
    buf_destroy(&decoded);
    buf_destroy(&text);
    return done;
}
