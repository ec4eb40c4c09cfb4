/* SPDX-License-Identifier: Apache-2.0 */
/*
 * value_time.c - RFC 3339 date-times: 2026-12-01T08:00:00.5+01:00, or a date alone. Read strictly, with T and Z in
 * capitals, and computed in UTC, so that no time zone of the host has a say.
 */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "base/ascii.h"
#include "config/value/value.h"

#define MINUTE_SECONDS 60
#define HOUR_SECONDS   3600
#define FRACTION_SIZE  9 /* digits: ns */

/* As many digits as there are in `shape`, and its other characters as they are. */
static bool
has_shape(const char *text, const char *shape)
{
    for (; *shape != '\0'; text++, shape++) {
        bool fits = *shape == '0' ? ascii_is_digit(*text) : *text == *shape;
        if (!fits) {
            return false;
        }
    }
    return true;
}

static int64_t
digits(const char *text, size_t count)
{
    int64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        sum = sum * 10 + (text[i] - '0');
    }
    return sum;
}

/* "2026-12-01", which has that shape, in seconds. */
static enum value_result
read_date(const char *text, int64_t *seconds)
{
    const int64_t year = digits(&text[0], 4);
    const int month = (int)digits(&text[5], 2) - 1;
    struct tm date = {
        .tm_year = (int)year - 1900, .tm_mon = month, .tm_mday = (int)digits(&text[8], 2)
    };
    *seconds = timegm(&date);
    /* timegm() moves a day that does not exist into another month. */
    return year < VALUE_YEAR_MIN || year > VALUE_YEAR_MAX || date.tm_mon != month ? VALUE_BAD_DATE
                                                                                  : VALUE_OK;
}

/* ".5", or nothing: in ns. *rest is behind it. */
static enum value_result
read_fraction(const char *text, const char **rest, int64_t *ns)
{
    size_t count = 0;
    int64_t sum = 0;
    int64_t unit = (int64_t)SEC_NS;
    *rest = text;
    *ns = 0;
    if (text[0] != '.') {
        return VALUE_OK;
    }
    text++;
    for (; ascii_is_digit(text[count]); count++) {
        bool too_fine = count >= FRACTION_SIZE && text[count] != '0';
        if (too_fine) {
            return VALUE_TOO_FINE;
        }
        unit /= 10;
        sum += (text[count] - '0') * unit;
    }
    *rest = &text[count];
    *ns = sum;
    return count == 0 ? VALUE_MALFORMED : VALUE_OK;
}

/* "Z", "+01:00" or "-01:00", and nothing behind it, in seconds. */
static enum value_result
read_offset(const char *text, int64_t *seconds)
{
    bool is_utc = text[0] == 'Z' && text[1] == '\0';
    bool has_sign = text[0] == '+' || text[0] == '-';
    *seconds = 0;
    if (text[0] == '\0') {
        return VALUE_NO_OFFSET;
    }
    if (is_utc) {
        return VALUE_OK;
    }
    if (!has_sign || !has_shape(&text[1], "00:00") || text[6] != '\0') {
        return VALUE_MALFORMED;
    }
    int64_t hours = digits(&text[1], 2);
    int64_t minutes = digits(&text[4], 2);
    int64_t size = hours * HOUR_SECONDS + minutes * MINUTE_SECONDS;
    *seconds = text[0] == '-' ? -size : size;
    return hours > 23 || minutes > 59 ? VALUE_BAD_CLOCK : VALUE_OK;
}

/* "08:00:00", which has that shape, and what stands behind it. */
static enum value_result
read_clock(const char *text, bool zone_is_optional, int64_t *seconds, int64_t *ns)
{
    const char *rest = NULL;
    int64_t hours = digits(&text[0], 2);
    int64_t minutes = digits(&text[3], 2);
    int64_t whole = digits(&text[6], 2);
    int64_t offset = 0;
    enum value_result result = read_fraction(&text[8], &rest, ns);
    if (result == VALUE_OK && (rest[0] != '\0' || !zone_is_optional)) {
        result = read_offset(rest, &offset);
    }
    if (result == VALUE_OK && (hours > 23 || minutes > 59 || whole > 59)) {
        result = VALUE_BAD_CLOCK;
    }
    *seconds = hours * HOUR_SECONDS + minutes * MINUTE_SECONDS + whole - offset;
    return result;
}

enum value_result
value_read_time(const char *text, struct wall *time)
{
    int64_t date = 0;
    int64_t clock = 0;
    int64_t ns = 0;
    bool is_date = has_shape(text, "0000-00-00") && text[10] == '\0';
    /* As PyYAML writes it. Without a zone, YAML takes it for UTC. */
    bool is_yaml = has_shape(text, "0000-00-00 00:00:00");
    if (!is_date && !is_yaml && !has_shape(text, "0000-00-00T00:00:00")) {
        return VALUE_MALFORMED;
    }
    enum value_result result = is_date ? VALUE_OK : read_clock(&text[11], is_yaml, &clock, &ns);
    if (result == VALUE_OK) {
        result = read_date(text, &date);
    }
    if (result != VALUE_OK) {
        return result;
    }
    int64_t seconds = date + clock;
    if (seconds < 0 ||
        seconds >= timegm(&(struct tm){ .tm_year = VALUE_YEAR_MAX + 1 - 1900, .tm_mday = 1 })) {
        return VALUE_BAD_DATE;
    }
    *time = (struct wall){ .ns = seconds * (int64_t)SEC_NS + ns };
    return VALUE_OK;
}

struct value_text
value_write_time(struct wall time)
{
    CHECK(time.ns >= 0);
    const time_t seconds = time.ns / (int64_t)SEC_NS;
    const int64_t ns = time.ns % (int64_t)SEC_NS;
    struct tm date;
    struct value_text written;
    CHECK(gmtime_r(&seconds, &date) != NULL);
    int size = (int)strftime(written.text, sizeof(written.text), "%Y-%m-%dT%H:%M:%S", &date);
    if (ns > 0) {
        size +=
            snprintf(&written.text[size], sizeof(written.text) - (size_t)size, ".%09" PRId64, ns);
        while (written.text[size - 1] == '0') {
            size--;
        }
    }
    (void)snprintf(&written.text[size], sizeof(written.text) - (size_t)size, "Z");
    return written;
}
