/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_proxy.c - PROXY headers, responses to CONNECT, networks, and the handshake limits of a source. */
#include <stdlib.h>

#include "host/link/link_gate.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define BYTES(text_)                                                                               \
    {                                                                                              \
        (const uint8_t *)(text_), sizeof(text_) - 1                                                \
    }
#define V2  "\r\n\r\n\0\r\nQUIT\n"
#define IP6 "\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\1"

static struct link_network
network(const char *text)
{
    struct link_network read;
    ck_assert_msg(link_network_read(text, &read), "%s", text);
    return read;
}

static const struct {
    const char *name;
    struct span bytes;
    const char *source; /* with port 258; "": none; NULL: malformed */
} headers[] = {
    { "1, IPv4", BYTES("PROXY TCP4 192.0.2.1 192.0.2.2 258 1\r\n"), "192.0.2.1" },
    { "1, IPv6", BYTES("PROXY TCP6 2001:db8::1 ::1 258 1\r\n"), "2001:db8::1" },
    { "1, unknown", BYTES("PROXY UNKNOWN anything\r\n"), "" },
    { "1, wrong family", BYTES("PROXY TCP4 ::1 ::1 258 1\r\n"), NULL },
    { "1, large port", BYTES("PROXY TCP4 192.0.2.1 192.0.2.2 65536 1\r\n"), NULL },
    { "1, no CR", BYTES("PROXY TCP4 192.0.2.1 192.0.2.2 258 1\n"), NULL },
    { "2, IPv4 and an extension", BYTES(V2 "\x21\x11\0\x0f\xc0\0\2\1\xc0\0\2\2\1\2\0\1\4\0\0"),
        "192.0.2.1" },
    { "2, IPv6", BYTES(V2 "\x21\x21\0\x24" IP6 IP6 "\1\2\0\1"), "2001:db8::1" },
    { "2, local", BYTES(V2 "\x20\0\0\0"), "" },
    { "2, short", BYTES(V2 "\x21\x11\0\1\0"), NULL },
    { "2, too long", BYTES(V2 "\x21\x11\xff\xff"), NULL },
    { "version 3", BYTES(V2 "\x31\x11\0\0"), NULL },
    { "TLS", BYTES("\x16"), NULL },
};

TEST_LOOP(headers_name_their_source, 0, COUNT_OF(headers))
{
    struct link_proxy_header header;
    const char *source = headers[_i].source;
    enum link_proxy_result result = link_proxy_read_header(headers[_i].bytes, &header);
    ck_assert_msg(
        result == (source == NULL ? LINK_PROXY_MALFORMED : LINK_PROXY_OK), "%s", headers[_i].name);
    ck_assert(source == NULL ||
              (header.size == headers[_i].bytes.size && header.has_source == (source[0] != '\0')));
    if (source != NULL && header.has_source) {
        struct link_network one = network(source);
        ck_assert(link_network_has(&one, &header.source));
        ck_assert_uint_eq(header.port, 258);
    }
}

static const struct {
    const char *text;
    enum link_proxy_result result;
    unsigned status;
} responses[] = {
    { "HTTP/1.0 200 Connection established\r\nVia: x\r\n\r\n", LINK_PROXY_OK, 200 },
    { "HTTP/1.1 100 Continue\n\nHTTP/1.1 407\n\n", LINK_PROXY_OK, 407 },
    { "HTTP/1.1 200 OK\r\n", LINK_PROXY_INCOMPLETE, 0 },
    { "HTTP/1.1 2000 OK\r\n\r\n", LINK_PROXY_MALFORMED, 0 },
    { "SSH-", LINK_PROXY_MALFORMED, 0 },
};

TEST_LOOP(responses_give_their_final_status, 0, COUNT_OF(responses))
{
    struct link_proxy_response response = { .status = 0 };
    ck_assert_int_eq(link_proxy_read_response(span_from_text(responses[_i].text), &response),
        responses[_i].result);
    ck_assert_uint_eq(response.status, responses[_i].status);
}

TEST(a_network_ends_at_its_prefix)
{
    struct link_network net = network("10.16.0.0/12");
    const struct link_network last = network("10.31.255.255");
    const struct link_network next = network("10.32.0.0");
    ck_assert(link_network_has(&net, &last.ip) && !link_network_has(&net, &next.ip));
    ck_assert(!link_network_read("10.0.0.0/33", &net) && !link_network_read("10.0.0.0/", &net));
}

static struct link_gate gate;
static const struct link_gate_limits limits = { .rate = { 100, SEC_NS },
    .burst = 200,
    .open_max = 128 };

TEST(a_flood_leaves_others_their_share)
{
    unsigned flooded = 0;
    link_gate_init(&gate, &limits, (struct hash_key){ 1, 2 });
    for (struct instant now = { SEC_NS }; now.ns < 11 * SEC_NS; now.ns += MS_NS) {
        flooded += link_gate_enter(&gate, 1, 0, 0, now) == LINK_GATE_OK;
        ck_assert_int_eq(link_gate_enter(&gate, 1, 128, 128, now), LINK_GATE_BUSY);
        ck_assert(
            now.ns % (100 * MS_NS) != 0 || link_gate_enter(&gate, 2, 128, 0, now) == LINK_GATE_OK);
    }
    /* The burst and ten seconds of the rate, less what the other has taken. */
    ck_assert(flooded >= 1095 && flooded <= 1105);
}

TEST(any_number_of_sources_gets_twice_the_limits)
{
    unsigned entered = 0;
    const struct link_network ips[] = { network("2001:db8::1"), network("2001:db8::2"),
        network("2001:db8:0:1::1") };
    link_gate_init(&gate, &limits, (struct hash_key){ 1, 2 });
    ck_assert(link_gate_source(&gate, &ips[0].ip) == link_gate_source(&gate, &ips[1].ip));
    ck_assert(link_gate_source(&gate, &ips[0].ip) != link_gate_source(&gate, &ips[2].ip));
    ck_assert_int_eq(link_gate_enter(&gate, 1, 256, 0, (struct instant){ SEC_NS }), LINK_GATE_BUSY);
    for (uint64_t source = 1; source < 5000; source++) {
        entered += link_gate_enter(&gate, source, 0, 0, (struct instant){ SEC_NS }) == LINK_GATE_OK;
    }
    ck_assert_uint_eq(entered, 400);
}

static const struct {
    const char *list;
    const char *dialer;
} forwarded[] = {
    { "", "10.0.0.1" },
    { "192.0.2.1", "192.0.2.1" },
    { "192.0.2.9, 192.0.2.1", "192.0.2.1" },
    { "192.0.2.9,192.0.2.1 , 10.0.0.2", "192.0.2.1" },
    { "192.0.2.1:4711", "192.0.2.1" },
    { "2001:db8::1", "2001:db8::1" },
    { "[2001:db8::1]:4711", "2001:db8::1" },
    { "192.0.2.1, unknown", "10.0.0.1" },
    { "192.0.2.1,", "10.0.0.1" },
};

TEST_LOOP(the_dialer_is_the_last_forwarded_address_that_is_no_front_end, 0, COUNT_OF(forwarded))
{
    char text[64];
    const struct link_network trusted = network("10.0.0.0/8");
    struct link_ip ip = network("10.0.0.1").ip;
    (void)link_proxy_read_forwarded(span_from_text(forwarded[_i].list), &trusted, 1, &ip);
    link_ip_show(&ip, 0, text, sizeof(text));
    ck_assert_str_eq(text, forwarded[_i].dialer);
}
