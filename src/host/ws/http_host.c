/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_host.c - names of hosts and origins, compared as RFC 3986 and RFC 6454 have it: in any case, and a port that is
 * the scheme's own may be left out.
 */
#include "host/ws/http_host.h"

#include "base/ascii.h"

#include <string.h>

#include <arpa/inet.h>

#define ADDRESS_SIZE_MAX 64

/* The host without port and brackets. An IPv6 address may stand without brackets when it stands alone. */
static struct span
name_of(struct span host)
{
    if (host.size > 0 && host.data[0] == '[') {
        host = span_after(host, 1);
        return span_part(host, 0, span_find(host, ']'));
    }
    size_t colon = span_find(host, ':');
    bool has_port =
        colon < host.size && span_find(span_after(host, colon + 1), ':') == host.size - colon - 1;
    return has_port ? span_part(host, 0, colon) : host;
}

bool
http_host_is(struct span host, const char *name)
{
    return ascii_equal_any_case(name_of(host), name_of(span_from_text(name)));
}

struct address {
    int family; /* 0: it is none */
    struct in_addr v4;
    struct in6_addr v6;
};

static struct address
address_of(struct span name)
{
    struct address address = { .family = 0 };
    char text[ADDRESS_SIZE_MAX] = "";
    if (name.size == 0 || name.size >= sizeof(text)) {
        return address;
    }
    memcpy(text, name.data, name.size);
    if (inet_pton(AF_INET, text, &address.v4) == 1) {
        address.family = AF_INET;
    } else if (inet_pton(AF_INET6, text, &address.v6) == 1) {
        address.family = AF_INET6;
    }
    return address;
}

static bool
is_localhost(struct span name)
{
    static const struct span below = { (const uint8_t *)".localhost", 10 };
    return ascii_equal_any_case(name, span_after(below, 1)) ||
           (name.size > below.size &&
               ascii_equal_any_case(span_after(name, name.size - below.size), below));
}

bool
http_host_is_loopback(struct span host)
{
    struct span name = name_of(host);
    struct address address = address_of(name);
    if (address.family == AF_INET) {
        return ntohl(address.v4.s_addr) >> 24 == 127;
    }
    if (address.family == AF_INET6) {
        return IN6_IS_ADDR_LOOPBACK(&address.v6) ||
               (IN6_IS_ADDR_V4MAPPED(&address.v6) && address.v6.s6_addr[12] == 127);
    }
    return is_localhost(name);
}

/* ---- Origins ---- */

/* Without the port if that is the one that `scheme` has anyway. */
static struct span
without_usual_port(struct span authority, struct span scheme)
{
    struct span port = ascii_equal_any_case(scheme, SPAN("https")) ? SPAN(":443") : SPAN(":80");
    bool has_it = authority.size > port.size &&
                  span_equal(span_after(authority, authority.size - port.size), port);
    return has_it ? span_part(authority, 0, authority.size - port.size) : authority;
}

/* Take "https" and "host:port" from "https://host:port". false: it is "null" or something else. */
static bool
take_apart(struct span origin, struct span *scheme, struct span *authority)
{
    static const struct span mark = { (const uint8_t *)"://", 3 };
    size_t colon = span_find(origin, ':');
    if (!span_starts_with(span_after(origin, colon), mark)) {
        return false;
    }
    *scheme = span_part(origin, 0, colon);
    *authority = without_usual_port(span_after(origin, colon + mark.size), *scheme);
    return true;
}

static bool
same_origin(struct span a, struct span b)
{
    struct span schemes[2];
    struct span authorities[2];
    if (!take_apart(a, &schemes[0], &authorities[0]) ||
        !take_apart(b, &schemes[1], &authorities[1])) {
        return ascii_equal_any_case(a, b);
    }
    return ascii_equal_any_case(schemes[0], schemes[1]) &&
           ascii_equal_any_case(authorities[0], authorities[1]);
}

bool
http_origin_may_call(const struct http_visitor *visitor, const struct http_origins *allowed)
{
    struct span scheme;
    struct span authority;
    if (visitor->origin.size == 0) {
        return true;
    }
    for (size_t i = 0; i < allowed->count; i++) {
        if (strcmp(allowed->items[i], "*") == 0 ||
            same_origin(visitor->origin, span_from_text(allowed->items[i]))) {
            return true;
        }
    }
    if (!take_apart(visitor->origin, &scheme, &authority) || authority.size == 0 ||
        !ascii_equal_any_case(authority, without_usual_port(visitor->host, scheme))) {
        return false;
    }
    struct span name = name_of(authority);
    return !visitor->is_loopback || address_of(name).family != 0 || is_localhost(name) ||
           span_find(name, '.') == name.size;
}
