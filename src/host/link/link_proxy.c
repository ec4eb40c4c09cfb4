/* SPDX-License-Identifier: Apache-2.0 */
/* link_proxy.c - see link_proxy.h. The formats are those of RFC 9110 section 9.3.6 and HAProxy's proxy-protocol.txt. */
#include "host/link/link_proxy.h"

#include <stdio.h>
#include <string.h>

#include <arpa/inet.h>

#include <openssl/evp.h>

#include "base/ascii.h"
#include "base/cursor.h"
#include "host/system/address.h"

#define V1_SIGNATURE SPAN("PROXY ")
#define V1_SIZE_MAX  ((size_t)107)
#define V2_SIGNATURE SPAN("\r\n\r\n\0\r\nQUIT\n")
#define V2_LOCAL     0x20
#define V2_PROXY     0x21
#define V2_TCP4      0x11
#define V2_TCP6      0x21

static struct span
at_most(struct span input, size_t size)
{
    return input.size > size ? span_part(input, 0, size) : input;
}

static bool
may_begin_with(struct span input, struct span signature)
{
    return span_starts_with(signature, at_most(input, signature.size));
}

/* ---- Addresses ---- */

struct link_ip
link_ip_from_v4(const void *four_bytes)
{
    struct link_ip ip = { .bytes = { [10] = 0xff, [11] = 0xff } };
    memcpy(&ip.bytes[12], four_bytes, 4);
    return ip;
}

bool
link_ip_is_v4(const struct link_ip *ip)
{
    struct link_ip mapped = link_ip_from_v4(&ip->bytes[12]);
    return memcmp(mapped.bytes, ip->bytes, sizeof(ip->bytes)) == 0;
}

void
link_ip_show(const struct link_ip *ip, uint16_t port, char *text, size_t size)
{
    char name[INET6_ADDRSTRLEN] = "";
    bool is_v4 = link_ip_is_v4(ip);
    (void)inet_ntop(is_v4 ? AF_INET : AF_INET6, &ip->bytes[is_v4 ? 12 : 0], name, sizeof(name));
    if (port == 0) {
        (void)snprintf(text, size, "%s", name);
    } else {
        (void)snprintf(text, size, is_v4 ? "%s:%u" : "[%s]:%u", name, (unsigned)port);
    }
}

static bool
read_ip(struct span text, bool is_v4, struct link_ip *ip)
{
    char copy[INET6_ADDRSTRLEN] = "";
    if (text.size == 0 || text.size >= sizeof(copy) || span_find(text, 0) < text.size) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    if (inet_pton(is_v4 ? AF_INET : AF_INET6, copy, ip->bytes) != 1) {
        return false;
    }
    if (is_v4) {
        *ip = link_ip_from_v4(ip->bytes);
    }
    return true;
}

bool
link_network_read(const char *text, struct link_network *network)
{
    struct span rest = span_from_text(text);
    bool is_v4 = strchr(text, ':') == NULL;
    uint64_t bits = is_v4 ? 32 : 128;
    bool done = read_ip(span_take_until(&rest, '/'), is_v4, &network->ip) &&
                (strchr(text, '/') == NULL || ascii_read_decimal(rest, bits, &bits));
    network->prefix_bits = (unsigned)(is_v4 ? 96 + bits : bits);
    return done;
}

bool
link_network_has(const struct link_network *network, const struct link_ip *ip)
{
    unsigned whole = network->prefix_bits / 8;
    unsigned rest = network->prefix_bits % 8;
    return memcmp(network->ip.bytes, ip->bytes, whole) == 0 &&
           (rest == 0 || (network->ip.bytes[whole] ^ ip->bytes[whole]) >> (8 - rest) == 0);
}

bool
link_networks_have(const struct link_network *networks, size_t count, const struct link_ip *ip)
{
    for (size_t i = 0; i < count; i++) {
        if (link_network_has(&networks[i], ip)) {
            return true;
        }
    }
    return false;
}

/* ---- X-Forwarded-For ---- */

/* Some front ends write a port after the address. */
static bool
read_forwarded_item(struct span item, struct link_ip *ip)
{
    if (span_starts_with(item, SPAN("["))) {
        return read_ip(span_after(span_take_until(&item, ']'), 1), false, ip);
    }
    return read_ip(item, false, ip) || read_ip(span_take_until(&item, ':'), true, ip);
}

bool
link_proxy_read_forwarded(
    struct span list, const struct link_network *trusted, size_t count, struct link_ip *ip)
{
    bool has_changed = false;
    while (list.size > 0 && link_networks_have(trusted, count, ip)) {
        struct link_ip client;
        size_t start = list.size;
        while (start > 0 && list.data[start - 1] != ',') {
            start--;
        }
        if (!read_forwarded_item(ascii_trim(span_after(list, start), ascii_is_blank), &client)) {
            break;
        }
        *ip = client;
        has_changed = true;
        list.size = start == 0 ? 0 : start - 1;
    }
    return has_changed;
}

/* ---- The PROXY protocol ---- */

static enum link_proxy_result
read_v1(struct span input, struct link_proxy_header *header)
{
    struct link_ip destination;
    uint64_t port = 0;
    uint64_t destination_port = 0;
    size_t end = span_find(input, '\n');
    if (end == input.size) {
        return input.size < V1_SIZE_MAX ? LINK_PROXY_INCOMPLETE : LINK_PROXY_MALFORMED;
    }
    if (input.data[end - 1] != '\r') {
        return LINK_PROXY_MALFORMED;
    }
    struct span rest = span_after(span_part(input, 0, end - 1), V1_SIGNATURE.size);
    struct span protocol = span_take_until(&rest, ' ');
    bool is_v4 = span_is(protocol, "TCP4");
    header->size = end + 1;
    header->has_source = (is_v4 || span_is(protocol, "TCP6")) &&
                         read_ip(span_take_until(&rest, ' '), is_v4, &header->source) &&
                         read_ip(span_take_until(&rest, ' '), is_v4, &destination) &&
                         ascii_read_decimal(span_take_until(&rest, ' '), UINT16_MAX, &port) &&
                         ascii_read_decimal(rest, UINT16_MAX, &destination_port);
    header->port = (uint16_t)port;
    return header->has_source || span_is(protocol, "UNKNOWN") ? LINK_PROXY_OK
                                                              : LINK_PROXY_MALFORMED;
}

static enum link_proxy_result
read_v2(struct span input, struct link_proxy_header *header)
{
    struct cursor cursor = cursor_over(input);
    (void)cursor_bytes(&cursor, V2_SIGNATURE.size);
    uint8_t command = cursor_u8(&cursor);
    uint8_t protocol = cursor_u8(&cursor);
    uint16_t size = cursor_u16(&cursor);
    header->size = V2_SIGNATURE.size + 4 + size;
    if (!cursor.failed &&
        ((command != V2_LOCAL && command != V2_PROXY) || header->size > LINK_PROXY_HEADER_MAX)) {
        return LINK_PROXY_MALFORMED;
    }
    struct cursor body = cursor_over(cursor_bytes(&cursor, size));
    if (cursor.failed) {
        return LINK_PROXY_INCOMPLETE;
    }
    header->has_source = command == V2_PROXY && (protocol == V2_TCP4 || protocol == V2_TCP6);
    if (!header->has_source) {
        return LINK_PROXY_OK;
    }
    struct span addresses = cursor_bytes(&body, protocol == V2_TCP4 ? 8 : 32);
    header->port = cursor_u16(&body);
    (void)cursor_u16(&body);
    if (body.failed) {
        return LINK_PROXY_MALFORMED;
    }
    if (protocol == V2_TCP4) {
        header->source = link_ip_from_v4(addresses.data);
    } else {
        memcpy(header->source.bytes, addresses.data, sizeof(header->source.bytes));
    }
    return LINK_PROXY_OK;
}

enum link_proxy_result
link_proxy_read_header(struct span input, struct link_proxy_header *header)
{
    *header = (struct link_proxy_header){ .size = 0 };
    if (may_begin_with(input, V1_SIGNATURE)) {
        return read_v1(at_most(input, V1_SIZE_MAX), header);
    }
    return may_begin_with(input, V2_SIGNATURE) ? read_v2(input, header) : LINK_PROXY_MALFORMED;
}

/* ---- HTTP CONNECT ---- */

void
link_proxy_write_connect(struct buf *out, const char *host, uint16_t port, struct span credentials)
{
    uint8_t base64[(LINK_PROXY_CREDENTIALS_MAX + 2) / 3 * 4 + 1];
    CHECK(credentials.size <= LINK_PROXY_CREDENTIALS_MAX);
    buf_add_text(out, "CONNECT ");
    buf_add_text(out, address_join(host, port).text);
    buf_add_text(out, " HTTP/1.1\r\nHost: ");
    buf_add_text(out, address_join(host, port).text);
    if (credentials.size > 0) {
        int size = EVP_EncodeBlock(base64, credentials.data, (int)credentials.size);
        buf_add_text(out, "\r\nProxy-Authorization: Basic ");
        buf_add(out, span_from(base64, (size_t)size));
    }
    buf_add_text(out, "\r\n\r\n");
}

enum link_proxy_result
link_proxy_read_response(struct span input, struct link_proxy_response *response)
{
    input = at_most(input, LINK_PROXY_HEADER_MAX);
    struct span rest = input;
    uint64_t status = 0; /* 0: the next line is a status line */
    while (status != 0 || may_begin_with(rest, SPAN("HTTP/1."))) {
        if (span_find(rest, '\n') == rest.size) {
            return input.size < LINK_PROXY_HEADER_MAX ? LINK_PROXY_INCOMPLETE
                                                      : LINK_PROXY_MALFORMED;
        }
        struct span line = span_take_until(&rest, '\n');
        line.size -= line.size > 0 && line.data[line.size - 1] == '\r';
        if (status == 0) {
            (void)span_take_until(&line, ' ');
            if (!ascii_read_decimal(span_take_until(&line, ' '), 999, &status) || status < 100) {
                break;
            }
        } else if (line.size == 0 && status < 200) {
            status = 0;
        } else if (line.size == 0) {
            *response = (struct link_proxy_response){ .size = input.size - rest.size,
                .status = (unsigned)status };
            return LINK_PROXY_OK;
        }
    }
    return LINK_PROXY_MALFORMED;
}
