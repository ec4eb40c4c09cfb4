/* SPDX-License-Identifier: Apache-2.0 */
/* link_gate.c - see link_gate.h. */
#include "host/link/link_gate.h"

#include <string.h>

#define SHARES 10u

static uint64_t
share_of(uint64_t limit)
{
    return limit < SHARES ? 1 : limit / SHARES;
}

void
link_gate_init(struct link_gate *gate, const struct link_gate_limits *limits, struct hash_key key)
{
    memset(gate, 0, sizeof(*gate));
    gate->open_max = limits->open_max;
    gate->key = key;
    token_bucket_init(&gate->total, limits->rate.count, limits->rate.period_ns, limits->burst);
    token_bucket_init(&gate->full_share, limits->rate.count, limits->rate.period_ns * SHARES,
        share_of(limits->burst));
    gate->reserve = gate->total;
}

uint64_t
link_gate_source(const struct link_gate *gate, const struct link_ip *ip)
{
    return hash_bytes(&gate->key, span_from(ip->bytes, link_ip_is_v4(ip) ? 16 : 8)) | UINT64_C(1)
                                                                                          << 63;
}

enum link_gate_result
link_gate_enter(
    struct link_gate *gate, uint64_t source, size_t open, size_t open_of_source, struct instant now)
{
    struct link_gate_source *known = &gate->sources[source % LINK_GATE_SOURCES];
    if (open >= (open_of_source < share_of(gate->open_max) ? 2 : 1) * gate->open_max) {
        return LINK_GATE_BUSY;
    }
    if (known->id != source) {
        *known = (struct link_gate_source){ .id = source, .share = gate->full_share };
    }
    bool is_within_share = token_bucket_take(&known->share, now);
    if (token_bucket_take(&gate->total, now)) {
        return LINK_GATE_OK;
    }
    if (!is_within_share || !token_bucket_take(&gate->reserve, now)) {
        return LINK_GATE_LIMITED;
    }
    token_bucket_spend(&gate->total, 1, now, gate->total.step_ns + SEC_NS);
    return LINK_GATE_OK;
}
