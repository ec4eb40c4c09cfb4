/* SPDX-License-Identifier: Apache-2.0 */
/* quick_same.h - the fast path for calls (core/wire/quick.h), held against the general decoders. */
#ifndef TESTS_SUPPORT_QUICK_SAME_H
#define TESTS_SUPPORT_QUICK_SAME_H

#include "core/wire/quick.h"
#include "tests/support/wire_codec.h"

enum quick_verdict { QUICK_LEAVES_IT = 0, QUICK_READS_THE_SAME, QUICK_DIFFERS };

#define SAME_TEXT(member_) span_equal(a->member_, b->member_)
#define SAME_LIST(member_) quick_same_list(&a->member_, &b->member_)

static inline bool
quick_same_list(const struct text_list *a, const struct text_list *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++) {
        same = SAME_TEXT(items[i]);
    }
    return same;
}

static inline bool
quick_same_headers(const struct fabric_headers *a, const struct fabric_headers *b)
{
    return SAME_TEXT(correlation_id) && SAME_TEXT(source_cluster) && SAME_TEXT(target_cluster) &&
           SAME_LIST(routing_path) && SAME_LIST(federation_path) && SAME_TEXT(traceparent) &&
           a->has_hop_budget == b->has_hop_budget && a->hop_budget == b->hop_budget;
}

static inline bool
quick_same_request(const struct fabric_request *a, const struct fabric_request *b)
{
    return quick_same_headers(&a->headers, &b->headers) && SAME_TEXT(request_id) &&
           SAME_TEXT(command) && SAME_TEXT(args) && SAME_TEXT(kwargs) && SAME_LIST(resources) &&
           SAME_TEXT(function_id) && SAME_TEXT(version_constraint) && SAME_TEXT(target_cluster) &&
           SAME_TEXT(target_node) && SAME_TEXT(reply_to);
}

static inline bool
quick_same_response(const struct fabric_response *a, const struct fabric_response *b)
{
    return quick_same_headers(&a->headers, &b->headers) && SAME_TEXT(request_id) &&
           a->success == b->success && SAME_TEXT(result) && SAME_TEXT(error) &&
           SAME_TEXT(responder) && SAME_TEXT(reply_to) && SAME_TEXT(reply_cluster) &&
           SAME_LIST(routing_path);
}

static inline bool
quick_same_publication(const struct fabric_publication *a, const struct fabric_publication *b)
{
    return quick_same_headers(&a->headers, &b->headers) && SAME_TEXT(published.topic) &&
           SAME_TEXT(published.message_id) && SAME_TEXT(published.publisher) &&
           SAME_TEXT(published.message) && SAME_TEXT(published.payload) &&
           SAME_TEXT(published.headers) && a->published.timestamp.ns == b->published.timestamp.ns &&
           a->published.portable == b->published.portable;
}

static inline bool
quick_same_fabric(const struct fabric *a, const struct fabric *b)
{
    return a->kind == b->kind && SAME_TEXT(message_id) && SAME_TEXT(topic) &&
           (a->kind == FABRIC_REQUEST ? quick_same_request(&a->request, &b->request)
               : a->kind == FABRIC_PUBLICATION
                   ? quick_same_publication(&a->publication, &b->publication)
                   : quick_same_response(&a->response, &b->response));
}

static inline bool
quick_same_rpc(const struct rpc_request *a, const struct rpc_request *b)
{
    return SAME_TEXT(u) && SAME_TEXT(traceparent) && a->command_count == 1 &&
           b->command_count == 1 &&
           a->return_intermediate_results == b->return_intermediate_results &&
           a->include_execution_summary == b->include_execution_summary &&
           SAME_TEXT(commands->name) && SAME_TEXT(commands->function) &&
           SAME_TEXT(commands->args) && SAME_TEXT(commands->kwargs) &&
           SAME_LIST(commands->resources) && SAME_TEXT(commands->function_id) &&
           SAME_TEXT(commands->version_constraint) && SAME_TEXT(commands->target_cluster);
}

static inline enum quick_verdict
quick_compare(struct wire *wire, struct span message)
{
    struct fabric fabric;
    struct rpc_request rpc;
    struct decoded decoded;
    bool is_fabric = quick_fabric(message, &wire->arena, &fabric);
    if (!is_fabric && !quick_rpc(message, &wire->arena, &rpc)) {
        return QUICK_LEAVES_IT;
    }
    bool same = wire_scan(wire, message) == MESSAGE_OK &&
                wire->envelope.kind == (is_fabric ? ENVELOPE_FABRIC : ENVELOPE_RPC) &&
                wire_decode(wire, (struct wall){ 0 }, &decoded) == MESSAGE_OK &&
                (is_fabric ? quick_same_fabric(&fabric, &decoded.fabric)
                           : quick_same_rpc(&rpc, &decoded.rpc));
    return same ? QUICK_READS_THE_SAME : QUICK_DIFFERS;
}

#endif
