/* SPDX-License-Identifier: Apache-2.0 */
/* value.c - parses and formats values. Times are in value_time.c, error messages in value_explain.c. */
#include "config/value/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <arpa/inet.h>
#include <stddef.h>
#include <stdint.h>

#include "base/ascii.h"
#include "base/instant.h"
#include "base/minmax.h"
#include "config/value/value_units.h"

/* More digits after the point than any quantity of 2^63 can use. */
#define FRACTION_DIGITS_MAX 18
#define HTTPS_PORT          443
#define PORT_MAX            65535
#define LABEL_SIZE_MAX      63

/* Ascending, so that value_write() finds the largest from the end. */
static const struct value_unit duration_units[] = {
    { "ns", 1 },
    { "us", US_NS },
    { "ms", MS_NS },
    { "s", SEC_NS },
    { "m", 60 * SEC_NS },
    { "h", 3600 * SEC_NS },
    { "d", 86400 * SEC_NS },
};

static const struct value_unit size_units[] = {
    { "B", 1 },
    { "KB", UINT64_C(1000) },
    { "KiB", UINT64_C(1) << 10 },
    { "MB", UINT64_C(1000000) },
    { "MiB", UINT64_C(1) << 20 },
    { "GB", UINT64_C(1000000000) },
    { "GiB", UINT64_C(1) << 30 },
};

static const struct value_unit rate_units[] = {
    { "/s", SEC_NS },
    { "/m", 60 * SEC_NS },
    { "/h", 3600 * SEC_NS },
};

static const struct value_unit percent_units[] = {
    { "%", 1 },
};

static const struct value_unit no_units[] = {
    { "", 1 },
};

struct value_units
value_units_of(enum value_kind kind)
{
    switch (kind) {
    case VALUE_DURATION:
        return (struct value_units){ duration_units, COUNT_OF(duration_units) };
    case VALUE_SIZE:
        return (struct value_units){ size_units, COUNT_OF(size_units) };
    case VALUE_RATE:
        return (struct value_units){ rate_units, COUNT_OF(rate_units) };
    case VALUE_PERCENT:
        return (struct value_units){ percent_units, COUNT_OF(percent_units) };
    case VALUE_NUMBER:
        return (struct value_units){ no_units, COUNT_OF(no_units) };
    case VALUE_BOOLEAN:
    case VALUE_TIME:
    case VALUE_ADDRESS:
    case VALUE_URL:
        break;
    }
    return (struct value_units){ no_units, 0 };
}

static const struct value_unit *
find_unit(struct value_units units, const char *name)
{
    for (size_t i = 0; i < units.count; i++) {
        if (strcmp(units.list[i].name, name) == 0) {
            return &units.list[i];
        }
    }
    return NULL;
}

enum value_result
value_read_boolean(const char *text, bool *value)
{
    static const char *const trues[] = { "true", "True", "TRUE" };
    static const char *const falses[] = { "false", "False", "FALSE" };
    bool is_true = span_is_one_of(span_from_text(text), trues, COUNT_OF(trues));
    if (!is_true && !span_is_one_of(span_from_text(text), falses, COUNT_OF(falses))) {
        return VALUE_MALFORMED;
    }
    *value = is_true;
    return VALUE_OK;
}

static size_t
count_digits(const char *text)
{
    return strspn(text, "0123456789");
}

/* The first `count` digits of `text`. VALUE_OK, or VALUE_TOO_LARGE. */
static enum value_result
read_digits(const char *text, size_t count, uint64_t *value)
{
    uint64_t sum = 0;
    if (!ascii_read_decimal(span_from(text, count), UINT64_MAX, &sum)) {
        return VALUE_TOO_LARGE;
    }
    *value = sum;
    return VALUE_OK;
}

/* Digits without a leading zero: 010 is eight to some readers, so it is nothing here. */
static size_t
count_whole_digits(const char *text)
{
    size_t count = count_digits(text);
    return count > 1 && text[0] == '0' ? 0 : count;
}

enum value_result
value_read_number(const char *text, uint64_t *value)
{
    size_t count = count_whole_digits(text);
    if (count == 0 || text[count] != '\0') {
        return VALUE_MALFORMED;
    }
    return read_digits(text, count, value);
}

/* `count` digits after a point, times `factor`; VALUE_TOO_FINE unless that is whole. */
static enum value_result
scale_fraction(const char *digits, size_t count, uint64_t factor, uint64_t *value)
{
    while (count > 0 && digits[count - 1] == '0') {
        count--;
    }
    if (count > FRACTION_DIGITS_MAX) {
        return VALUE_TOO_FINE;
    }
    uint64_t fraction = 0;
    uint64_t power = 1;
    for (size_t i = 0; i < count; i++) {
        fraction = fraction * 10 + (uint64_t)(digits[i] - '0');
        power *= 10;
    }
    /* What the factor does not cancel of the power of ten, the digits must: so nothing overflows. */
    uint64_t shared = common_divisor(factor, power);
    if (fraction % (power / shared) != 0) {
        return VALUE_TOO_FINE;
    }
    *value = factor / shared * (fraction / (power / shared));
    return VALUE_OK;
}

/* digits [ . digits ] unit, in units of factor 1. */
static enum value_result
read_quantity(const char *text, struct value_units units, uint64_t *quantity)
{
    size_t whole_count = count_whole_digits(text);
    if (whole_count == 0) {
        return VALUE_MALFORMED;
    }
    const char *fraction = text + whole_count;
    size_t fraction_count = 0;
    const char *name = fraction;
    if (fraction[0] == '.') {
        fraction++;
        fraction_count = count_digits(fraction);
        if (fraction_count == 0) {
            return VALUE_MALFORMED;
        }
        name = fraction + fraction_count;
    }
    if (name[0] == '\0') {
        return VALUE_NO_UNIT;
    }
    const struct value_unit *unit = find_unit(units, name);
    if (unit == NULL) {
        return VALUE_BAD_UNIT;
    }
    uint64_t whole = 0;
    enum value_result result = read_digits(text, whole_count, &whole);
    if (result != VALUE_OK || whole > VALUE_QUANTITY_MAX / unit->factor) {
        return VALUE_TOO_LARGE;
    }
    uint64_t part = 0;
    result = scale_fraction(fraction, fraction_count, unit->factor, &part);
    if (result != VALUE_OK) {
        return result;
    }
    if (part > VALUE_QUANTITY_MAX - whole * unit->factor) {
        return VALUE_TOO_LARGE;
    }
    *quantity = whole * unit->factor + part;
    return VALUE_OK;
}

/* One quantity, or as Go writes them: 1h30m0s, 250µs. */
enum value_result
value_read_duration(const char *text, uint64_t *duration_ns)
{
    static const struct value_unit micro[] = { { "\u00b5s", US_NS } };
    enum value_result whole = read_quantity(text, value_units_of(VALUE_DURATION), duration_ns);
    uint64_t sum_ns = 0;
    if (whole != VALUE_BAD_UNIT) {
        return whole;
    }
    while (text[0] != '\0') {
        char part[64] = "";
        uint64_t part_ns = 0;
        size_t size = strspn(text, "0123456789.");
        size += strcspn(&text[size], "0123456789");
        memcpy(part, text, size < sizeof(part) ? size : 0);
        if (read_quantity(part, value_units_of(VALUE_DURATION), &part_ns) != VALUE_OK &&
            read_quantity(part, (struct value_units){ micro, COUNT_OF(micro) }, &part_ns) !=
                VALUE_OK) {
            return whole;
        }
        if (part_ns > VALUE_QUANTITY_MAX - sum_ns) {
            return VALUE_TOO_LARGE;
        }
        sum_ns += part_ns;
        text += size;
    }
    *duration_ns = sum_ns;
    return VALUE_OK;
}

enum value_result
value_read_size(const char *text, uint64_t *size)
{
    static const struct value_unit kubernetes[] = { { "k", 1000 }, { "M", 1000000 },
        { "G", 1000000000 }, { "Ki", UINT64_C(1) << 10 }, { "Mi", UINT64_C(1) << 20 },
        { "Gi", UINT64_C(1) << 30 } };
    enum value_result result = read_quantity(text, value_units_of(VALUE_SIZE), size);
    return result != VALUE_BAD_UNIT
               ? result
               : read_quantity(
                     text, (struct value_units){ kubernetes, COUNT_OF(kubernetes) }, size);
}

enum value_result
value_read_bandwidth(const char *text, uint64_t *size_per_second)
{
    static const struct value_unit units[] = { { "kbit", 125 }, { "kbit/s", 125 }, { "kbps", 125 },
        { "Mbit", 125000 }, { "Mbit/s", 125000 }, { "Mbps", 125000 }, { "mbit", 125000 },
        { "Gbit", 125000000 }, { "Gbit/s", 125000000 }, { "Gbps", 125000000 },
        { "gbit", 125000000 }, { "KB/s", 1000 }, { "MB/s", 1000000 }, { "KiB/s", 1024 },
        { "MiB/s", 1048576 } };
    return read_quantity(text, (struct value_units){ units, COUNT_OF(units) }, size_per_second);
}

/* digits unit: what comes in whole numbers only. */
static enum value_result
read_count(const char *text, struct value_units units, uint64_t *count, uint64_t *factor)
{
    size_t digit_count = count_whole_digits(text);
    if (digit_count == 0) {
        return VALUE_MALFORMED;
    }
    if (text[digit_count] == '\0') {
        return VALUE_NO_UNIT;
    }
    const struct value_unit *unit = find_unit(units, text + digit_count);
    if (unit == NULL) {
        return text[digit_count] == '.' ? VALUE_TOO_FINE : VALUE_BAD_UNIT;
    }
    *factor = unit->factor;
    return read_digits(text, digit_count, count);
}

enum value_result
value_read_rate(const char *text, struct rate *rate)
{
    struct rate read;
    enum value_result result =
        read_count(text, value_units_of(VALUE_RATE), &read.count, &read.period_ns);
    if (result == VALUE_OK) {
        *rate = read;
    }
    return result;
}

enum value_result
value_read_percent(const char *text, uint32_t *percent)
{
    uint64_t count = 0;
    uint64_t factor = 0;
    enum value_result result = read_count(text, value_units_of(VALUE_PERCENT), &count, &factor);
    if (result == VALUE_OK && count > VALUE_PERCENT_MAX) {
        return VALUE_TOO_LARGE;
    }
    if (result == VALUE_OK) {
        *percent = (uint32_t)count;
    }
    return result;
}

static enum value_result
read_port(const char *text, uint16_t *port)
{
    uint64_t value = 0;
    if (value_read_number(text, &value) != VALUE_OK || value == 0 || value > PORT_MAX) {
        return VALUE_BAD_PORT;
    }
    *port = (uint16_t)value;
    return VALUE_OK;
}

/* Labels between dots; '_' is no letter of the RFCs, but container networks use it in names. */
static bool
is_host_name(const char *host)
{
    while (true) {
        size_t size = 0;
        while (ascii_is_word(host[size]) || host[size] == '-') {
            size++;
        }
        if (size == 0 || size > LABEL_SIZE_MAX || host[0] == '-' || host[size - 1] == '-') {
            return false;
        }
        if (host[size] == '\0') {
            /* A last label of digits only is a mistyped IPv4 address, not a name. */
            return count_digits(host) != size;
        }
        if (host[size] != '.') {
            return false;
        }
        host += size + 1;
    }
}

static bool
is_host(const char *host, bool is_ipv6)
{
    struct in6_addr ipv6;
    struct in_addr ipv4;
    if (is_ipv6) {
        return inet_pton(AF_INET6, host, &ipv6) == 1;
    }
    return inet_pton(AF_INET, host, &ipv4) == 1 || is_host_name(host);
}

enum value_result
value_read_address(const char *text, struct value_address *address)
{
    struct value_address read = { .is_ipv6 = text[0] == '[' };
    const char *host = read.is_ipv6 ? text + 1 : text;
    size_t host_size = strcspn(host, read.is_ipv6 ? "]" : ":");
    const char *after = host + host_size;

    if (strstr(text, "://") != NULL) {
        return VALUE_IS_URL;
    }
    if (read.is_ipv6 && after[0] == ']') {
        after++;
    } else if (read.is_ipv6) {
        return VALUE_BAD_HOST;
    } else if (after[0] == ':' && strchr(after + 1, ':') != NULL) {
        return VALUE_NO_BRACKETS;
    }
    if (host_size > VALUE_HOST_SIZE_MAX) {
        return VALUE_BAD_HOST;
    }
    memcpy(read.host, host, host_size);
    if (!is_host(read.host, read.is_ipv6)) {
        return VALUE_BAD_HOST;
    }
    if (after[0] == '\0') {
        return VALUE_NO_PORT;
    }
    if (after[0] != ':') {
        return VALUE_BAD_HOST;
    }
    enum value_result result = read_port(after + 1, &read.port);
    if (result == VALUE_OK) {
        *address = read;
    }
    return result;
}

/* RFC 3986 3.3. */
static bool
is_path(const char *path)
{
    for (const char *at = path; *at != '\0'; at++) {
        bool is_escape = at[0] == '%' && ascii_hex_value((uint8_t)at[1]) >= 0 &&
                         ascii_hex_value((uint8_t)at[2]) >= 0;
        if (!is_escape && !ascii_is_word(*at) && strchr("/-.~!$&'()*+,;=:@", *at) == NULL) {
            return false;
        }
    }
    return strlen(path) <= VALUE_PATH_SIZE_MAX;
}

enum value_result
value_read_link_address(const char *text, struct value_address *address)
{
    char authority[VALUE_HOST_SIZE_MAX + sizeof("[]:65535")];
    if (strncasecmp(text, "wss://", strlen("wss://")) != 0) {
        return strstr(text, "://") != NULL ? VALUE_NOT_WSS : value_read_address(text, address);
    }
    const char *rest = &text[strlen("wss://")];
    size_t size = strcspn(rest, "/?#@");
    if (rest[size] == '@' || !is_path(&rest[size])) {
        return VALUE_BAD_PATH;
    }
    if (snprintf(authority, sizeof(authority), "%.*s", (int)size, rest) >= (int)sizeof(authority)) {
        return VALUE_BAD_HOST;
    }
    /* A final dot keeps the resolver from trying its search domains (RFC 3986 3.2.2). */
    size_t host_size = strcspn(authority, ":");
    bool is_absolute =
        host_size > 1 && host_size <= VALUE_HOST_SIZE_MAX && authority[host_size - 1] == '.';
    if (is_absolute) {
        memmove(&authority[host_size - 1], &authority[host_size], size - host_size + 1);
    }
    enum value_result result = value_read_address(authority, address);
    if (result == VALUE_NO_PORT) {
        size_t used = strlen(authority);
        (void)snprintf(&authority[used], sizeof(authority) - used, ":%d", HTTPS_PORT);
        result = value_read_address(authority, address);
    }
    if (result == VALUE_OK && is_absolute) {
        if (!is_host_name(address->host)) {
            return VALUE_BAD_HOST;
        }
        memcpy(&address->host[host_size - 1], ".", sizeof("."));
    }
    if (result == VALUE_OK) {
        address->path = rest[size] == '\0' ? "/" : &rest[size];
    }
    return result;
}

enum value_result
value_read_url(const char *text, struct value_url *url)
{
    struct value_url read = { .text = text, .secure = strncasecmp(text, "wss://", 6) == 0 };
    if (!read.secure && strncasecmp(text, "ws://", 5) != 0) {
        return VALUE_BAD_SCHEME;
    }
    const char *rest = text + (read.secure ? 6 : 5);
    if (strpbrk(rest, "/?#@") != NULL) {
        return VALUE_NOT_BARE;
    }
    enum value_result result = value_read_address(rest, &read.address);
    if (result == VALUE_OK) {
        *url = read;
    }
    return result;
}

struct value_text
value_write(enum value_kind kind, uint64_t value)
{
    struct value_units units = value_units_of(kind);
    struct value_text written;
    size_t best = kind == VALUE_DURATION && value == 0 ? 3 : 0;
    for (size_t i = 0; i < units.count && value != 0; i++) {
        best = value % units.list[i].factor == 0 ? i : best;
    }
    CHECK(kind == VALUE_NUMBER || kind == VALUE_DURATION || kind == VALUE_SIZE);
    snprintf(written.text, sizeof(written.text), "%" PRIu64 "%s", value / units.list[best].factor,
        units.list[best].name);
    return written;
}

struct value_text
value_write_rate(const struct rate *rate)
{
    struct value_units units = value_units_of(VALUE_RATE);
    struct value_text written;
    size_t i = 0;
    while (units.list[i].factor != rate->period_ns) {
        i++;
        CHECK(i < units.count);
    }
    snprintf(written.text, sizeof(written.text), "%" PRIu64 "%s", rate->count, units.list[i].name);
    return written;
}

struct value_address_text
value_write_address(const struct value_address *address)
{
    struct value_address_text written;
    char port[sizeof(":65535")] = "";
    bool is_url = address->path != NULL;
    if (!is_url || address->port != HTTPS_PORT) {
        (void)snprintf(port, sizeof(port), ":%u", (unsigned)address->port);
    }
    (void)snprintf(written.text, sizeof(written.text), address->is_ipv6 ? "%s[%s]%s%s" : "%s%s%s%s",
        is_url ? "wss://" : "", address->host, port, is_url ? address->path : "");
    return written;
}
