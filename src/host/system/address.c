/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address.c - see address.h.
 */
#include "host/system/address.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

bool
address_parse(const char *host, uint16_t port, union address *address)
{
    return uv_ip4_addr(host, port, &address->v4) == 0 || uv_ip6_addr(host, port, &address->v6) == 0;
}

socklen_t
address_size(const union address *address)
{
    return address->any.sa_family == AF_INET ? sizeof(address->v4) : sizeof(address->v6);
}

uint16_t
address_port(const union address *address)
{
    return ntohs(address->any.sa_family == AF_INET ? address->v4.sin_port : address->v6.sin6_port);
}

struct reason
address_join(const char *host, uint16_t port)
{
    struct reason text;
    reason_set(&text, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
    return text;
}

bool
address_show_host(const struct sockaddr *address, char *text, size_t size)
{
    const void *any = address;
    return (address->sa_family == AF_INET && uv_ip4_name(any, text, size) == 0) ||
           (address->sa_family == AF_INET6 && uv_ip6_name(any, text, size) == 0);
}

void
address_show(const union address *address, char text[static ADDRESS_TEXT_SIZE])
{
    char host[INET6_ADDRSTRLEN] = "?";
    unsigned port =
        address_show_host(&address->any, host, sizeof(host)) ? address_port(address) : 0;
    (void)snprintf(text, ADDRESS_TEXT_SIZE,
        address->any.sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host, port);
}
