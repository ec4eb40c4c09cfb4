/* SPDX-License-Identifier: Apache-2.0 */
/* redact.c - see redact.h. */
#include "base/redact.h"

#define HIDDEN "***"

/* "user:password" without the rest of its URL is not. */
static bool
is_host_and_port(struct span text)
{
    size_t bracket = span_find(text, ']');
    struct span rest = span_after(text, bracket < text.size ? bracket : 0);
    for (size_t i = span_find(rest, ':') + 1; i < rest.size; i++) {
        if (rest.data[i] < '0' || rest.data[i] > '9') {
            return false;
        }
    }
    return span_find(text, ' ') == text.size;
}

/* The size of the leading "scheme://"; 0: there is none. */
static size_t
scheme_size(struct span url)
{
    size_t colon = span_find(url, ':');
    bool is_there =
        colon < span_find(url, '/') && span_starts_with(span_after(url, colon), SPAN("://"));
    return is_there ? colon + 3 : 0;
}

struct reason
redact_url(const char *url)
{
    struct reason shown;
    const struct span whole = span_from(url, strlen(url));
    const size_t begin = scheme_size(whole);
    size_t host_begin = begin;
    size_t end = begin;
    for (; end < whole.size && url[end] != '/' && url[end] != '?' && url[end] != '#'; end++) {
        host_begin = url[end] == '@' ? end + 1 : host_begin;
    }
    const struct span host = span_part(whole, host_begin, end - host_begin);
    const struct span path = span_after(whole, end);
    reason_set(&shown, "%.*s", (int)begin, url);
    /* An @ after a slash may end a password that has an unescaped slash. */
    if (span_find(path, '@') < path.size || !is_host_and_port(host)) {
        reason_add(&shown, HIDDEN);
    } else {
        reason_add(&shown, "%s%.*s%s", host_begin > begin ? HIDDEN "@" : "", SPAN_ARGS(host),
            path.size > 1 ? "/" HIDDEN : &url[end]);
    }
    return shown;
}

bool
redact_is_needed(const char *text)
{
    const struct span whole = span_from_text(text);
    return scheme_size(whole) > 0 &&
           (span_find(whole, '@') < whole.size || span_find(whole, '?') < whole.size ||
               span_starts_with(whole, SPAN("http")));
}
