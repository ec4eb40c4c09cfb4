/* SPDX-License-Identifier: Apache-2.0 */
/* arrivals.c - see arrivals.h. */
#include "admin/stability/arrivals.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/stability/record_parts.h"
#include "core/limits.h"

/* More could overflow. */
#define DIGITS_MAX 15u

struct arrival {
    struct span entry; /* with its comma */
    struct span version;
    int64_t at_ms;
};

/* Take the first one from `rest`. false: there is none, or it is damaged. */
static bool
take_next(struct span *rest, struct arrival *arrival)
{
    const uint8_t *comma = rest->size == 0 ? NULL : memchr(rest->data, ',', rest->size);
    size_t end = comma == NULL ? 0 : (size_t)(comma - rest->data);
    size_t digits = 0;
    arrival->at_ms = 0;
    for (; digits < end && digits < DIGITS_MAX && rest->data[digits] >= '0' &&
           rest->data[digits] <= '9';
         digits++) {
        arrival->at_ms = 10 * arrival->at_ms + (rest->data[digits] - '0');
    }
    if (arrival->at_ms == 0 || rest->data[digits] != ' ') {
        return false;
    }
    arrival->entry = span_part(*rest, 0, end + 1);
    arrival->version = span_part(*rest, digits + 1, end - digits - 1);
    *rest = span_part(*rest, end + 1, rest->size - end - 1);
    return true;
}

int64_t
arrivals_find(const struct record_subject *function, struct span version)
{
    struct arrival arrival;
    for (struct span rest = function->arrivals; take_next(&rest, &arrival);) {
        if (span_equal(arrival.version, version)) {
            return arrival.at_ms;
        }
    }
    return INT64_MAX;
}

void
arrivals_add(
    struct record *record, struct record_subject *function, struct span version, int64_t at_ms)
{
    if (version.size == 0 || arrivals_find(function, version) != INT64_MAX) {
        return;
    }
    char text[NAME_SIZE_MAX + 1];
    int size = snprintf(text, sizeof(text), "%.*s%" PRId64 " %.*s,", SPAN_ARGS(function->arrivals),
        at_ms, SPAN_ARGS(version));
    if (size > 0 && (size_t)size < sizeof(text)) {
        record_set_text(record, function, &function->arrivals, span_from(text, (size_t)size));
        record_note_change(record, function);
    }
}

void
arrivals_keep(
    struct record *record, struct record_subject *function, arrivals_test *stays, const void *owner)
{
    uint8_t text[NAME_SIZE_MAX];
    size_t size = 0;
    struct arrival arrival;
    for (struct span rest = function->arrivals; take_next(&rest, &arrival);) {
        if (stays(owner, function, arrival.version)) {
            memcpy(&text[size], arrival.entry.data, arrival.entry.size);
            size += arrival.entry.size;
        }
    }
    if (size < function->arrivals.size) {
        record_set_text(record, function, &function->arrivals, span_from(text, size));
        record_note_change(record, function);
    }
}
