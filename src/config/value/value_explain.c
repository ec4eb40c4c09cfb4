/* SPDX-License-Identifier: Apache-2.0 */
/* value_explain.c - the message and the hint for a text that a reader of value.h has refused. */
#include "config/value/value.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/redact.h"
#include "base/utf8.h"
#include "config/value/suggest.h"
#include "config/value/value_units.h"

struct value_quoted
value_quote(const char *text)
{
    struct value_quoted quoted;
    /* A URL under the wrong key is as secret as under the right one. */
    const struct reason redacted = redact_url(text);
    text = redact_is_needed(text) ? redacted.text : text;
    size_t size = strlen(text);
    size_t kept = 0;
    while (kept < size) {
        size_t step = utf8_size(span_from(text + kept, size - kept));
        if (step == 0 || kept + step > VALUE_QUOTED_SIZE_MAX) {
            break;
        }
        kept += step;
    }
    snprintf(
        quoted.text, sizeof(quoted.text), "'%.*s'%s", (int)kept, text, kept < size ? "..." : "");
    return quoted;
}

struct kind_words {
    const char *name;
    const char *claim; /* follows a text that is not of this kind */
    const char *unit;  /* proposed for a bare number */
};

static struct kind_words
words_of(enum value_kind kind)
{
    switch (kind) {
    case VALUE_BOOLEAN:
        return (struct kind_words){ "true or false", "is neither true nor false", "" };
    case VALUE_NUMBER:
        return (struct kind_words){ "a whole number", "is not a whole number", "" };
    case VALUE_DURATION:
        return (struct kind_words){ "a duration such as 30s", "is not a duration", "s" };
    case VALUE_SIZE:
        return (struct kind_words){ "a size such as 256KiB", "is not a size", "B" };
    case VALUE_RATE:
        return (struct kind_words){ "a rate such as 500/s", "is not a rate", "/s" };
    case VALUE_PERCENT:
        return (struct kind_words){ "a percentage such as 20%", "is not a percentage", "%" };
    case VALUE_TIME:
        return (struct kind_words){ "a time such as 2026-12-01T08:00:00Z, or a date alone",
            "is not a time", "" };
    case VALUE_ADDRESS:
        return (struct kind_words){ "an address such as 127.0.0.1:9101", "is not an address", "" };
    case VALUE_URL:
        return (struct kind_words){ "a URL such as ws://127.0.0.1:9101", "is not a URL", "" };
    }
    return (struct kind_words){ "a value", "is not valid", "" };
}

const char *
value_kind_words(enum value_kind kind)
{
    return words_of(kind).name;
}

static PRINTF(2) void add_hint(struct value_words *words, const char *format, ...)
{
    size_t size = strlen(words->hint);
    va_list arguments;
    va_start(arguments, format);
    int written = vsnprintf(words->hint + size, sizeof(words->hint) - size, format, arguments);
    va_end(arguments);
    CHECK(written >= 0);
    CHECK((size_t)written < sizeof(words->hint) - size);
}

/* "(allowed: ns, us, ...)" for kinds that have units. */
static void
add_units(enum value_kind kind, struct value_words *words)
{
    struct value_units units = value_units_of(kind);
    for (size_t i = 0; i < units.count && kind != VALUE_NUMBER; i++) {
        const char *before = i > 0 ? ", " : words->hint[0] == '\0' ? "(allowed: " : " (allowed: ";
        add_hint(words, "%s%s%s", before, units.list[i].name, i + 1 == units.count ? ")" : "");
    }
}

static void
explain_malformed(enum value_kind kind, const char *text, struct value_words *words)
{
    struct suggest suggest;
    switch (kind) {
    case VALUE_BOOLEAN:
        suggest_init(&suggest, text);
        suggest_offer(&suggest, "true");
        suggest_offer(&suggest, "false");
        if (suggest.best != NULL) {
            add_hint(words, "did you mean '%s'? ", suggest.best);
        }
        add_hint(words, "(allowed: true, false)");
        return;
    case VALUE_NUMBER:
        add_hint(words, "write digits only, without a sign or a leading zero");
        return;
    case VALUE_DURATION:
    case VALUE_SIZE:
    case VALUE_RATE:
    case VALUE_PERCENT:
        add_hint(words, "write a number and a unit: %s", value_kind_words(kind));
        add_units(kind, words);
        return;
    case VALUE_TIME:
    case VALUE_ADDRESS:
    case VALUE_URL:
        add_hint(words, "write %s", value_kind_words(kind));
        return;
    }
}

/* Whether `written` can only mean `unit`. A merely similar unit would change the quantity. */
static bool
means_unit(const char *written, const char *unit)
{
    static const char *const words[][2] = { { "msec", "ms" }, { "sec", "s" }, { "second", "s" },
        { "min", "m" }, { "minute", "m" }, { "hr", "h" }, { "hour", "h" }, { "day", "d" },
        { "byte", "B" } };
    size_t slash = written[0] == '/' && unit[0] == '/';
    for (size_t i = 0; i < COUNT_OF(words); i++) {
        size_t size = strlen(words[i][0]);
        if (strcmp(&unit[slash], words[i][1]) == 0 &&
            strncasecmp(&written[slash], words[i][0], size) == 0 &&
            (written[slash + size] == '\0' || strcasecmp(&written[slash + size], "s") == 0)) {
            return true;
        }
    }
    /* "Mb" may be megabits, and "M" months. */
    bool is_ambiguous =
        strcmp(written, "M") == 0 || (strspn(written, "KMG") == 1 && strcmp(&written[1], "b") == 0);
    return !is_ambiguous && strcasecmp(written, unit) == 0;
}

/* Proposes the text's own number: with a unit near to what was written, or with the usual one. */
static void
explain_unit(enum value_kind kind, const char *text, struct value_words *words)
{
    size_t number_size = strspn(text, "0123456789.");
    const char *name = text + number_size + strspn(text + number_size, " ");
    struct value_units units = value_units_of(kind);
    const char *meant = NULL;
    for (size_t i = 0; i < units.count; i++) {
        meant = means_unit(name, units.list[i].name) ? units.list[i].name : meant;
    }
    if (number_size <= VALUE_QUOTED_SIZE_MAX && meant != NULL) {
        add_hint(words, "did you mean '%.*s%s'?", (int)number_size, text, meant);
    } else if (number_size <= VALUE_QUOTED_SIZE_MAX && name[0] == '\0') {
        add_hint(words, "add a unit, such as %s%s", text, words_of(kind).unit);
    }
    add_units(kind, words);
}

static void
explain_too_large(enum value_kind kind, struct value_words *words)
{
    if (kind == VALUE_PERCENT) {
        add_hint(words, "the most is %d%%", VALUE_PERCENT_MAX);
        return;
    }
    bool is_number = kind != VALUE_DURATION && kind != VALUE_SIZE;
    uint64_t most = is_number ? UINT64_MAX : VALUE_QUANTITY_MAX;
    add_hint(words, "the most is %s", value_write(is_number ? VALUE_NUMBER : kind, most).text);
}

/* Writes the hint. Returns what follows the quoted text. */
static const char *
explain(enum value_kind kind, enum value_result result, const char *text, struct value_words *words)
{
    switch (result) {
    case VALUE_OK:
    case VALUE_MALFORMED:
        break;
    case VALUE_NO_UNIT:
    case VALUE_BAD_UNIT:
        explain_unit(kind, text, words);
        return result == VALUE_NO_UNIT ? "has no unit" : "has an unknown unit";
    case VALUE_TOO_FINE:
        add_hint(words, kind == VALUE_TIME ? "write at most nine digits after the point"
                                           : "write a whole number");
        add_units(kind, words);
        return kind == VALUE_RATE || kind == VALUE_PERCENT ? "is not a whole number"
               : kind == VALUE_TIME                        ? "is finer than a nanosecond"
                                                           : "is finer than the smallest unit";
    case VALUE_NO_OFFSET:
        add_hint(words, "add Z for UTC, or an offset from it such as +01:00");
        return "has no time zone";
    case VALUE_BAD_DATE:
        add_hint(
            words, "(allowed: the days of the years %d to %d)", VALUE_YEAR_MIN, VALUE_YEAR_MAX);
        return "has an invalid date";
    case VALUE_BAD_CLOCK:
        add_hint(words, "(allowed: 00:00:00 to 23:59:59, and offsets from -23:59 to +23:59)");
        return "has an invalid time of day or offset";
    case VALUE_TOO_LARGE:
        explain_too_large(kind, words);
        return "is too large";
    case VALUE_BAD_PORT:
        add_hint(words, "a port is a number from 1 to 65535");
        return "has no valid port";
    case VALUE_BAD_HOST:
    case VALUE_NO_BRACKETS:
        add_hint(
            words, "a host is a name, an IPv4 address, or an IPv6 address in brackets: [::1]:9101");
        return result == VALUE_BAD_HOST ? "has no valid host"
                                        : "looks like an IPv6 address without brackets";
    case VALUE_IS_URL:
        add_hint(words, "write HOST:PORT, without a scheme or a path");
        return "is a URL";
    case VALUE_NOT_WSS:
        add_hint(
            words, "write HOST:PORT, without a scheme, or wss://HOST/PATH for an HTTPS front end");
        return "is a URL";
    case VALUE_BAD_PATH:
        add_hint(words,
            "write wss://HOST/PATH with a path of at most %d characters; credentials belong in "
            "wss_headers_file",
            VALUE_PATH_SIZE_MAX);
        return "has a user, a query or an invalid path";
    case VALUE_NO_PORT:
    case VALUE_BAD_SCHEME:
    case VALUE_NOT_BARE:
        add_hint(words, "write %s", value_kind_words(kind));
        return result == VALUE_NO_PORT      ? "has no port"
               : result == VALUE_BAD_SCHEME ? "begins with neither ws:// nor wss://"
                                            : "has more than a scheme, a host and a port";
    }
    explain_malformed(kind, text, words);
    return words_of(kind).claim;
}

struct value_words
value_explain(enum value_kind kind, enum value_result result, const char *text)
{
    struct value_words words = { .message = "" };
    CHECK(result != VALUE_OK);
    const char *claim = explain(kind, result, text, &words);
    snprintf(words.message, sizeof(words.message), "%s %s", value_quote(text).text, claim);
    return words;
}
