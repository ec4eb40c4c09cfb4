/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_head.c - the head of one request: request line, then fields.
 */
#include "host/ws/http_head.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/ascii.h"

#define LENGTH_DIGITS_MAX 18u

static bool
is_token_byte(uint8_t byte)
{
    return ascii_is_word(byte) || (byte != '\0' && strchr("!#$%&'*+-.^_`|~", byte) != NULL);
}

static bool
is_token(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (!is_token_byte(text.data[i])) {
            return false;
        }
    }
    return text.size > 0;
}

static bool
is_word(struct span text, const char *word)
{
    return ascii_equal_any_case(text, span_from_text(word));
}

/* A fold in a value counts as white space (RFC 9112 5.2). */
static bool
is_blank_or_fold(int byte)
{
    return ascii_is_blank(byte) || byte == '\r' || byte == '\n';
}

/* Take what stands before `mark` from *rest, and the mark. */
static struct span
take_part(struct span *rest, uint8_t mark)
{
    return ascii_trim(span_take_until(rest, mark), is_blank_or_fold);
}

bool
http_list_has(struct span list, const char *word)
{
    while (list.size > 0) {
        if (is_word(take_part(&list, ','), word)) {
            return true;
        }
    }
    return false;
}

/* Take one line, without its end, from *rest. false: it is not whole. */
static bool
take_line(struct span *rest, struct span *line)
{
    size_t end = span_find(*rest, '\n');
    if (end == rest->size) {
        return false;
    }
    *line = span_part(*rest, 0, end);
    *rest = span_after(*rest, end + 1);
    if (line->size > 0 && line->data[line->size - 1] == '\r') {
        line->size--;
    }
    return true;
}

/* A control character that is no tab would let one reader see a line where another sees none. */
static bool
is_clean(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if ((text.data[i] < ' ' && text.data[i] != '\t') || text.data[i] == 0x7f) {
            return false;
        }
    }
    return true;
}

/* ---- The request line ---- */

static enum http_head_result
read_method(struct span name, struct http_head *head)
{
    static const struct {
        const char *name;
        enum http_method method;
    } methods[] = { { "GET", HTTP_GET }, { "HEAD", HTTP_GET }, { "POST", HTTP_POST },
        { "PUT", HTTP_OTHER }, { "PATCH", HTTP_OTHER }, { "DELETE", HTTP_OTHER },
        { "OPTIONS", HTTP_OPTIONS } };
    for (size_t i = 0; i < COUNT_OF(methods); i++) {
        if (span_is(name, methods[i].name)) {
            head->method = methods[i].method;
            head->is_head = span_is(name, "HEAD");
            return HTTP_HEAD_OK;
        }
    }
    return HTTP_HEAD_UNKNOWN_METHOD;
}

/* "/path?query", "http://host/path?query", or "*". */
static enum http_head_result
read_target(struct span target, struct http_head *head)
{
    static const char scheme[] = "http://";
    size_t scheme_size = sizeof(scheme) - 1;
    if (target.size > scheme_size && is_word(span_part(target, 0, scheme_size), scheme)) {
        struct span rest = span_after(target, scheme_size);
        size_t end = 0;
        while (end < rest.size && rest.data[end] != '/' && rest.data[end] != '?') {
            end++;
        }
        head->host = span_part(rest, 0, end);
        target = end == rest.size ? SPAN("/") : span_after(rest, end);
    }
    size_t mark = span_find(target, '?');
    head->path = mark == 0 ? SPAN("/") : span_part(target, 0, mark);
    head->query = mark == target.size ? SPAN_NONE : span_after(target, mark + 1);
    bool known = head->path.size > 0 && (head->path.data[0] == '/' || span_is(head->path, "*"));
    return known ? HTTP_HEAD_OK : HTTP_HEAD_MALFORMED;
}

static enum http_head_result
read_version(struct span version, struct http_head *head)
{
    bool known = version.size == 8 && span_starts_with(version, SPAN("HTTP/")) &&
                 version.data[6] == '.' && version.data[7] >= '0' && version.data[7] <= '9';
    if (!known) {
        return HTTP_HEAD_MALFORMED;
    }
    head->is_http_1_0 = version.data[7] == '0';
    return version.data[5] == '1' ? HTTP_HEAD_OK : HTTP_HEAD_BAD_VERSION;
}

static enum http_head_result
read_request_line(struct span line, struct http_head *head)
{
    size_t first = span_find(line, ' ');
    struct span rest = first == line.size ? SPAN_NONE : span_after(line, first + 1);
    size_t second = span_find(rest, ' ');
    if (second == rest.size || !is_clean(line) || !is_token(span_part(line, 0, first))) {
        return HTTP_HEAD_MALFORMED;
    }
    enum http_head_result result = read_version(span_after(rest, second + 1), head);
    if (result == HTTP_HEAD_OK) {
        result = read_method(span_part(line, 0, first), head);
    }
    return result == HTTP_HEAD_OK ? read_target(span_part(rest, 0, second), head) : result;
}

/* ---- Fields ---- */

/* What "Connection" and "Upgrade" say must come together. */
struct upgrade_words {
    bool connection;
    bool protocol;
};

/* What the fields say together. */
struct fields {
    struct span host;
    size_t host_count;
    bool says_close;
    struct span coding; /* of the body */
    size_t coding_count;
    bool has_other_expectation;
    struct upgrade_words upgrade;
};

/* Several equal ones are allowed, as proxies make them (RFC 9110 8.6); different ones are an attack. */
static bool
read_length(struct span value, struct http_head *head)
{
    uint64_t length = 0;
    bool good = ascii_read_decimal(value, UINT64_MAX, &length) && value.size <= LENGTH_DIGITS_MAX &&
                (!head->has_length || head->content_length == length);
    head->has_length = true;
    head->content_length = length;
    return good;
}

static void
read_upgrade(
    struct span name, struct span value, struct upgrade_words *words, struct http_upgrade *upgrade)
{
    if (is_word(name, "connection")) {
        words->connection = words->connection || http_list_has(value, "upgrade");
    } else if (is_word(name, "upgrade")) {
        words->protocol = words->protocol || http_list_has(value, "websocket");
    } else if (is_word(name, "sec-websocket-key")) {
        upgrade->key = value;
    } else if (is_word(name, "sec-websocket-accept")) {
        upgrade->accept = value;
    } else if (is_word(name, "sec-websocket-version")) {
        upgrade->version = value;
    } else if (is_word(name, "sec-websocket-protocol")) {
        upgrade->protocols = value;
    } else if (is_word(name, "sec-websocket-extensions")) {
        upgrade->extensions = value;
    }
    upgrade->is_wanted = words->connection && words->protocol;
}

/* Take a line apart. false: it breaks the grammar. */
static bool
split_field(struct span line, struct span *name, struct span *value)
{
    size_t colon = span_find(line, ':');
    *name = span_part(line, 0, colon);
    /* Also refuses white space at the beginning, which once continued the line before. */
    if (colon == line.size || !is_token(*name) || !is_clean(line)) {
        return false;
    }
    *value = ascii_trim(span_after(line, colon + 1), ascii_is_blank);
    return true;
}

/* false: it breaks the grammar. */
static bool
read_field(struct span line, struct fields *fields, struct http_head *head)
{
    struct span name;
    struct span value;
    if (!split_field(line, &name, &value)) {
        return false;
    }
    read_upgrade(name, value, &fields->upgrade, &head->upgrade);
    if (is_word(name, "host")) {
        fields->host = value;
        fields->host_count++;
    } else if (is_word(name, "accept")) {
        head->accept = value;
    } else if (is_word(name, "origin")) {
        head->origin = value;
    } else if (is_word(name, "authorization")) {
        head->authorization = value;
    } else if (is_word(name, "x-api-key")) {
        head->api_key = value;
    } else if (is_word(name, "content-type")) {
        head->content_type = value;
    } else if (is_word(name, "mpreg-turn")) {
        head->turn = value;
    } else if (is_word(name, "content-length")) {
        return read_length(value, head);
    } else if (is_word(name, "transfer-encoding")) {
        fields->coding = value;
        fields->coding_count++;
    } else if (is_word(name, "connection")) {
        fields->says_close = fields->says_close || http_list_has(value, "close");
    } else if (is_word(name, "expect")) {
        head->expects_continue = is_word(value, "100-continue");
        fields->has_other_expectation = !head->expects_continue;
    }
    return true;
}

/* Two readers must not see different ends of a body: RFC 9112 6.1 and 6.3. */
static enum http_head_result
judge_coding(const struct fields *fields, bool is_old, struct http_head *head)
{
    if (fields->coding_count == 0) {
        return HTTP_HEAD_OK;
    }
    if (is_old || head->has_length) {
        return HTTP_HEAD_MALFORMED;
    }
    head->in_chunks = fields->coding_count == 1 && is_word(fields->coding, "chunked");
    return head->in_chunks ? HTTP_HEAD_OK : HTTP_HEAD_UNKNOWN_CODING;
}

static enum http_head_result
judge_fields(const struct fields *fields, struct http_head *head)
{
    bool is_old = head->is_http_1_0;
    if (fields->host_count > 1 || (fields->host_count == 0 && !is_old)) {
        return HTTP_HEAD_MALFORMED;
    }
    head->host = head->host.size == 0 ? fields->host : head->host;
    head->closes = is_old || fields->says_close;
    /* HTTP/1.0 has no interim answers. */
    head->expects_continue = head->expects_continue && !is_old;
    if (fields->has_other_expectation) {
        return HTTP_HEAD_BAD_EXPECT;
    }
    return judge_coding(fields, is_old, head);
}

/* What has come is no whole head. */
static enum http_head_result
judge_part(struct span bytes)
{
    return bytes.size >= HTTP_HEAD_SIZE_MAX ? HTTP_HEAD_TOO_LARGE : HTTP_HEAD_PART;
}

enum http_head_result
http_head_read(struct span bytes, struct http_head *head)
{
    struct span rest =
        span_part(bytes, 0, bytes.size < HTTP_HEAD_SIZE_MAX ? bytes.size : HTTP_HEAD_SIZE_MAX);
    struct span line = SPAN_NONE;
    struct fields fields = { .host_count = 0 };
    *head = (struct http_head){ .size = 0 };
    do { /* Empty lines before a request are left over from the last one's body (RFC 9112 2.2). */
        if (!take_line(&rest, &line)) {
            return judge_part(bytes);
        }
    } while (line.size == 0);
    enum http_head_result result = read_request_line(line, head);
    while (result == HTTP_HEAD_OK) {
        if (!take_line(&rest, &line)) {
            return judge_part(bytes);
        }
        if (line.size == 0) {
            head->size = (size_t)(rest.data - bytes.data);
            return judge_fields(&fields, head);
        }
        result = read_field(line, &fields, head) ? HTTP_HEAD_OK : HTTP_HEAD_MALFORMED;
    }
    return result;
}

/* "HTTP/1.1 101 Switching Protocols" */
static enum http_head_result
read_status_line(struct span line, struct http_answer_head *head)
{
    uint64_t status;
    if (line.size < 12 || !span_starts_with(line, SPAN("HTTP/")) || !is_clean(line) ||
        !ascii_read_decimal(span_part(line, 9, 3), 999, &status)) {
        return HTTP_HEAD_MALFORMED;
    }
    head->status = (uint16_t)status;
    return span_starts_with(line, SPAN("HTTP/1.")) ? HTTP_HEAD_OK : HTTP_HEAD_BAD_VERSION;
}

/* Add a folded line to the value before it. false: it breaks the grammar. */
static bool
extend_field(struct span line, struct span name, struct span *value)
{
    if (name.size == 0 || !is_clean(line)) {
        return false;
    }
    const uint8_t *start = name.data + name.size + 1;
    *value = span_from(start, (size_t)(line.data + line.size - start));
    return true;
}

/* Consume one answer's head, which may be an interim one. */
static enum http_head_result
read_answer(struct span *rest, struct http_answer_head *head)
{
    struct span line;
    struct span name = SPAN_NONE;
    struct span value = SPAN_NONE;
    struct upgrade_words words = { .connection = false };
    *head = (struct http_answer_head){ .status = 0 };
    if (!take_line(rest, &line)) {
        return HTTP_HEAD_PART;
    }
    enum http_head_result result = read_status_line(line, head);
    while (result == HTTP_HEAD_OK) {
        if (!take_line(rest, &line)) {
            return HTTP_HEAD_PART;
        }
        if (line.size == 0) {
            return HTTP_HEAD_OK;
        }
        if (ascii_is_blank(line.data[0]) ? !extend_field(line, name, &value)
                                         : !split_field(line, &name, &value)) {
            return HTTP_HEAD_MALFORMED;
        }
        if (rest->size > 0 && ascii_is_blank(rest->data[0])) {
            continue;
        }
        value = ascii_trim(value, is_blank_or_fold);
        read_upgrade(name, value, &words, &head->upgrade);
        head->location = is_word(name, "location") ? value : head->location;
        head->retry_after = is_word(name, "retry-after") ? value : head->retry_after;
        head->date = is_word(name, "date") ? value : head->date;
    }
    return result;
}

enum http_head_result
http_answer_head_read(struct span bytes, struct http_answer_head *head)
{
    struct span rest =
        span_part(bytes, 0, bytes.size < HTTP_HEAD_SIZE_MAX ? bytes.size : HTTP_HEAD_SIZE_MAX);
    const size_t size = rest.size;
    enum http_head_result result;
    do {
        result = read_answer(&rest, head);
    } while (result == HTTP_HEAD_OK && head->status / 100 == 1 && head->status != 101);
    head->size = size - rest.size;
    return result == HTTP_HEAD_PART ? judge_part(bytes) : result;
}

/* "Sun, 06 Nov 1994 08:49:37 GMT". 0: it is no such time. */
static time_t
read_date(struct span value)
{
    char text[32];
    struct tm parts = { .tm_isdst = 0 };
    (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(value));
    return strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &parts) == NULL ? 0 : timegm(&parts);
}

uint64_t
http_answer_retry_after_s(const struct http_answer_head *head)
{
    uint64_t seconds = 0;
    if (ascii_read_decimal(head->retry_after, UINT64_MAX, &seconds)) {
        return seconds;
    }
    time_t sent = read_date(head->date);
    time_t from = sent > 0 ? sent : time(NULL);
    time_t until = read_date(head->retry_after);
    return until > from ? (uint64_t)(until - from) : 0;
}

void
http_head_join(struct span bytes, const char *name, struct buf *list)
{
    struct span line;
    struct span found;
    struct span value;
    while (take_line(&bytes, &line)) {
        if (split_field(line, &found, &value) && is_word(found, name) && value.size > 0) {
            buf_add_text(list, list->size > 0 ? ", " : "");
            buf_add(list, value);
        }
    }
}

/* ---- Accept: media ranges, each with a weight ---- */

/* Of weights, which have three digits behind the point at most. */
#define WEIGHT_ONE 1000u

/* "0.25" */
static uint32_t
read_weight(struct span text)
{
    uint32_t weight = 0;
    uint32_t unit = WEIGHT_ONE;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] >= '0' && text.data[i] <= '9') {
            weight += (uint32_t)(text.data[i] - '0') * unit;
            unit /= 10;
        }
    }
    return weight < WEIGHT_ONE ? weight : WEIGHT_ONE;
}

/* How exactly a range means this type: 3 by its name, 2 by "text" and a star, 1 by two stars; 0: not at all. */
static uint32_t
match(struct span range, const char *type)
{
    size_t group = strcspn(type, "/") + 1;
    bool same_group = ascii_starts_with_any_case(range, span_from(type, group));
    if (is_word(range, type)) {
        return 3;
    }
    if (same_group && range.size == group + 1 && range.data[group] == '*') {
        return 2;
    }
    return span_is(range, "*/*") ? 1 : 0;
}

/* The most exact range counts. */
static uint32_t
weight_of(struct span accept, const char *type)
{
    uint32_t best = 0;
    uint32_t weight = 0;
    while (accept.size > 0) {
        struct span item = take_part(&accept, ',');
        uint32_t exactness = match(take_part(&item, ';'), type);
        uint32_t item_weight = WEIGHT_ONE;
        while (item.size > 0) {
            struct span parameter = take_part(&item, ';');
            if (parameter.size > 2 && (parameter.data[0] | 0x20) == 'q' &&
                parameter.data[1] == '=') {
                item_weight = read_weight(span_after(parameter, 2));
            }
        }
        if (exactness > best) {
            best = exactness;
            weight = item_weight;
        }
    }
    return weight;
}

bool
http_accept_prefers(struct span accept, const char *type, const char *other)
{
    return weight_of(accept, type) > weight_of(accept, other);
}

/* ---- Escapes ---- */

bool
http_unescape(struct span text, uint8_t *room, struct span *plain)
{
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.data[i];
        if (byte == '%') {
            int high = i + 2 < text.size ? ascii_hex_value(text.data[i + 1]) : -1;
            int low = i + 2 < text.size ? ascii_hex_value(text.data[i + 2]) : -1;
            if (high < 0 || low < 0) {
                return false;
            }
            byte = (uint8_t)(high * 16 + low);
            i += 2;
        }
        room[size++] = byte;
    }
    *plain = span_from(room, size);
    return true;
}

bool
http_arguments_read(struct span query, struct http_arguments *arguments)
{
    uint8_t *room = arguments->texts;
    arguments->count = 0;
    if (query.size > sizeof(arguments->texts)) {
        return false;
    }
    while (query.size > 0) {
        struct span written = span_take_until(&query, '&');
        size_t equals = span_find(written, '=');
        if (equals == written.size) {
            continue;
        }
        if (arguments->count == HTTP_ARGUMENTS_MAX) {
            return false;
        }
        struct http_argument *argument = &arguments->items[arguments->count++];
        if (!http_unescape(span_part(written, 0, equals), room, &argument->name) ||
            !http_unescape(span_after(written, equals + 1), &room[equals], &argument->value)) {
            return false;
        }
        room += written.size;
    }
    return true;
}

struct span
http_argument(const struct http_arguments *arguments, const char *name)
{
    for (size_t i = 0; i < arguments->count; i++) {
        if (span_is(arguments->items[i].name, name)) {
            return arguments->items[i].value;
        }
    }
    return SPAN_NONE;
}

struct span
http_bearer_token(struct span authorization)
{
    const struct span scheme = SPAN("Bearer ");
    return ascii_starts_with_any_case(authorization, scheme)
               ? ascii_trim(span_after(authorization, scheme.size), ascii_is_blank)
               : SPAN_NONE;
}
