/* SPDX-License-Identifier: Apache-2.0 */
/* node_url.c - see node_url.h. */
#include "core/wire/node_url.h"

#include "base/ascii.h"

bool
node_url_is_secure(struct span url)
{
    return ascii_starts_with_any_case(url, SPAN("wss://"));
}

struct node_url
node_url_split(struct span url)
{
    size_t start = node_url_is_secure(url)                          ? 6
                   : ascii_starts_with_any_case(url, SPAN("ws://")) ? 5
                                                                    : 0;
    size_t end = url.size;
    while (end > start && url.data[end - 1] != ':') {
        end--;
    }
    end = end > start ? end - 1 : url.size;
    return (struct node_url){
        .scheme = span_part(url, 0, start),
        .host = span_part(url, start, end - start),
        .rest = span_after(url, end),
    };
}

bool
node_url_is_wildcard(struct span url)
{
    const struct span host = node_url_split(url).host;
    return span_is(host, "0.0.0.0") || span_is(host, "::") || span_is(host, "[::]");
}

bool
node_url_is_loopback(struct span url)
{
    const struct span host = node_url_split(url).host;
    return span_starts_with(host, SPAN("127.")) || span_is(host, "localhost") ||
           span_is(host, "::1") || span_is(host, "[::1]");
}
