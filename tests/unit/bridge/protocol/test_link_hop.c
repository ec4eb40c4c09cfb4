/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_hop.c - hops of a traced call in one REPLY, one after the other. */
#include "bridge/protocol/link_codec.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST(hops_are_read_as_they_were_written)
{
    struct mem mem;
    struct buf out;
    struct link_hop hop;
    const struct link_hop hops[] = {
        { .took_us = 9000, .next_us = 8999, .bridge = SPAN("us-1"), .rule = SPAN("names") },
        { .took_us = UINT32_MAX, .next_us = 0, .bridge = SPAN("eu-1"), .rule = SPAN_NONE },
    };
    mem_init(&mem, 4096);
    buf_init(&out, &mem, 4096);
    link_hop_encode(&out, &hops[0]);
    link_hop_encode(&out, &hops[1]);
    struct span left = buf_span(&out);
    for (size_t i = 0; i < COUNT_OF(hops); i++) {
        ck_assert(link_hop_next(&left, &hop));
        ck_assert_uint_eq(hop.took_us, hops[i].took_us);
        ck_assert_uint_eq(hop.next_us, hops[i].next_us);
        ck_assert(span_equal(hop.bridge, hops[i].bridge));
        ck_assert(span_equal(hop.rule, hops[i].rule));
    }
    ck_assert_uint_eq(left.size, 0);
    ck_assert(!link_hop_next(&left, &hop));
    /* 4 + 4 + 2 + 4 + 2 + 5 bytes are the first one. */
    for (size_t size = 0; size < 21; size++) {
        struct span cut = span_part(buf_span(&out), 0, size);
        ck_assert(!link_hop_next(&cut, &hop));
    }
    buf_destroy(&out);
}
