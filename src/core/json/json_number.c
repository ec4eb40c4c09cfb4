/* SPDX-License-Identifier: Apache-2.0 */
/* json_number.c - see json_number.h. The C library converts; no program sets a locale. */
#include "core/json/json_number.h"

#include <float.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/ascii.h"

/* The decimal exponents of the numbers that are written without one. */
constexpr int PLAIN_EXPONENT_MIN = -5;
constexpr int PLAIN_EXPONENT_MAX = 15;

/* digits * 10^exponent */
struct decimal {
    uint64_t digits;
    int exponent;
};

static bool
reads_as(struct decimal decimal, double value)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "%" PRIu64 "e%d", decimal.digits, decimal.exponent);
    const double read = strtod(text, NULL);
    return read <= value && read >= value;
}

static struct decimal
round_to(double value, int digit_count)
{
    char text[32];
    struct decimal rounded = { .digits = 0 };
    (void)snprintf(text, sizeof(text), "%.*e", digit_count - 1, value);
    const char *at = text;
    for (; *at != 'e'; at++) {
        rounded.digits = *at == '.' ? rounded.digits : 10 * rounded.digits + (uint64_t)(*at - '0');
    }
    rounded.exponent = (int)strtol(at + 1, NULL, 10) - (digit_count - 1);
    return rounded;
}

/* The shortest decimal of a positive value. Any text of up to DBL_DIG digits survives a normal double, so fewer need no trial. */
static struct decimal
find_shortest(double value)
{
    for (int count = value < DBL_MIN ? 1 : DBL_DIG;; count++) {
        struct decimal found = round_to(value, count);
        bool fits = reads_as(found, value);
        if (!fits) {
            /* Above a power of two the doubles are twice as far apart, so the farther neighbour may fit. */
            found.digits++;
            fits = reads_as(found, value);
        }
        for (; fits && found.digits % 10 == 0; found.digits /= 10) {
            found.exponent++;
        }
        if (fits) {
            return found;
        }
    }
}

static void
add_zeros(struct buf *out, int count)
{
    for (int i = 0; i < count; i++) {
        buf_add_u8(out, '0');
    }
}

static void
add_decimal(struct buf *out, struct decimal decimal)
{
    char text[24];
    const int count = snprintf(text, sizeof(text), "%" PRIu64, decimal.digits);
    const struct span digits = span_from_text(text);
    const int whole_count = count + decimal.exponent; /* of digits before the point */
    if (whole_count - 1 < PLAIN_EXPONENT_MIN || whole_count - 1 > PLAIN_EXPONENT_MAX) {
        buf_add(out, span_part(digits, 0, 1));
        buf_add_text(out, count > 1 ? "." : "");
        buf_add(out, span_after(digits, 1));
        (void)snprintf(text, sizeof(text), "e%+d", whole_count - 1);
        buf_add_text(out, text);
    } else if (whole_count <= 0) {
        buf_add_text(out, "0.");
        add_zeros(out, -whole_count);
        buf_add(out, digits);
    } else if (whole_count >= count) {
        buf_add(out, digits);
        add_zeros(out, whole_count - count);
        buf_add_text(out, ".0");
    } else {
        buf_add(out, span_part(digits, 0, (size_t)whole_count));
        buf_add_u8(out, '.');
        buf_add(out, span_after(digits, (size_t)whole_count));
    }
}

void
json_add_reread_number(struct buf *out, struct span raw, struct arena *arena)
{
    const bool is_negative = raw.data[0] == '-';
    const struct span magnitude = span_after(raw, is_negative);
    uint64_t integer;
    if (ascii_read_decimal(magnitude, is_negative ? UINT64_C(1) << 63 : UINT64_MAX, &integer)) {
        buf_add(out, integer == 0 ? magnitude : raw);
        return;
    }
    char *text = arena_take(arena, magnitude.size + 1);
    if (text == NULL) {
        out->overflowed = true;
        return;
    }
    memcpy(text, magnitude.data, magnitude.size);
    const double value = strtod(text, NULL);
    CHECK(value <= DBL_MAX); /* json_scan() refuses larger ones */
    buf_add_text(out, is_negative ? "-" : "");
    add_decimal(out, value > 0 ? find_shortest(value) : (struct decimal){ .digits = 0 });
}
