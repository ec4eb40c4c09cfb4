/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_link_tunnel.c - what the link port reads before authentication, and what a dialer reads of a front end, of any bytes:
 * a tunnel gives the same result however they arrive, and returns its memory.
 */
#include "base/minmax.h"
#include "host/link/link_proxy.h"
#include "host/link/link_tunnel.h"
#include "tests/support/check_failed.h"

#define INPUT_SIZE_MAX ((size_t)128 * 1024)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct link_tunnel *
feed(struct buf *wire, bool is_client, struct span input, size_t step)
{
    static const struct link_tunnel_request request = {
        .host = "gateway", .port = 443, .path = "/"
    };
    struct link_tunnel *tunnel =
        link_tunnel_create(wire->mem, wire, NULL, is_client ? &request : NULL);
    CHECK(tunnel != NULL);
    /* The seeds cannot know the answer to a random key. */
    memcpy(tunnel->accept, "known", sizeof("known"));
    for (size_t at = 0; at < input.size; at += step) {
        link_tunnel_receive(tunnel, span_part(input, at, min_u64(step, input.size - at)));
    }
    link_tunnel_close(tunnel);
    return tunnel;
}

static void
check_forwarded(struct span list)
{
    struct link_network trusted;
    struct link_network stranger;
    CHECK(link_network_read("10.0.0.0/8", &trusted) && link_network_read("192.0.2.1", &stranger));
    struct link_ip ip = trusted.ip;
    CHECK(link_proxy_read_forwarded(list, &trusted, 1, &ip) || link_network_has(&trusted, &ip));
    CHECK(!link_proxy_read_forwarded(list, &trusted, 1, &stranger.ip));
}

static void
check_side(bool is_client, struct span input)
{
    struct mem mem;
    struct buf wire;
    mem_init(&mem, 64 * INPUT_SIZE_MAX);
    buf_init(&wire, &mem, 8 * INPUT_SIZE_MAX);
    struct link_tunnel *whole = feed(&wire, is_client, input, input.size);
    struct link_tunnel *pieces = feed(&wire, is_client, input, 1 + input.size / 16);
    CHECK(whole->state == pieces->state && strcmp(whole->reason.text, pieces->reason.text) == 0);
    CHECK(span_equal(buf_span(&whole->received), buf_span(&pieces->received)));
    CHECK(whole->was_open || whole->received.size == 0);
    check_forwarded(buf_span(&whole->forwarded_for));
    link_tunnel_free(whole);
    link_tunnel_free(pieces);
    buf_destroy(&wire);
    CHECK(mem.used == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span input = span_from(data, min_u64(size, INPUT_SIZE_MAX));
    enum link_opening early = link_tunnel_classify(span_part(input, 0, input.size / 2));
    enum link_opening late = link_tunnel_classify(input);
    CHECK(early == LINK_OPENING_INCOMPLETE || early == late);
    CHECK(late != LINK_OPENING_INCOMPLETE || input.size < TLS_RECORD_SIZE_MAX + 5);
    check_side(false, input);
    check_side(true, input);
    return 0;
}
