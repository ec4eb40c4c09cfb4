/* SPDX-License-Identifier: Apache-2.0 */
/* member_descriptor.c - the node descriptor that this process advertises for itself. */
#include "core/json/json_put.h"
#include "core/member/member_state.h"

static struct node_descriptor
own_descriptor(struct member *member, struct arena *arena)
{
    struct span url = member->config.url;
    bool secure = span_starts_with(url, SPAN("wss://"));
    struct span place = span_after(url, secure ? 6 : 5);
    size_t colon = place.size;
    while (colon > 0 && place.data[colon - 1] != ':') {
        colon--;
    }
    struct buf text;
    buf_init(&text, member->mem, 4 * NAME_SIZE_MAX);
    struct json_writer writer = json_write_into(&text);
    json_begin_array(&writer);
    json_begin_object(&writer);
    json_put_text(&writer, "connection_type", "internal");
    json_put_text(&writer, "protocol", secure ? "wss" : "ws");
    json_put_string(&writer, "host", span_part(place, 0, colon == 0 ? place.size : colon - 1));
    json_put_raw(&writer, "port", colon == 0 ? SPAN("0") : span_after(place, colon));
    json_put_string(&writer, "endpoint", url);
    json_end_object(&writer);
    json_end_array(&writer);
    struct span endpoints = text.overflowed ? SPAN("[]") : arena_copy(arena, buf_span(&text));
    buf_destroy(&text);
    return (struct node_descriptor){
        .key = { .cluster_id = member->config.cluster_id, .node_id = url },
        .region = member->config.region,
        .scope = SPAN("zone"),
        .tags = member->config.tags,
        .resources = member->config.resources,
        .capabilities = member->config.capabilities,
        .transport_endpoints = endpoints,
        .advertised_at = member_advertising_time(member),
        .ttl_ns = MEMBER_TTL_NS,
    };
}

void
member_flush_descriptor(struct member *member)
{
    struct node_descriptor self = own_descriptor(member, member->actions->arena);
    const struct catalog_hearing hearing = member_own_hearing(*member->now);
    enum catalog_result result = catalog_put_node(member->catalog, &self, &hearing);
    if (result != CATALOG_OK && result != CATALOG_REFRESHED) {
        LOG_WARN(member->log, "member.not_described", LOG_SPAN("node", member->config.url),
            LOG_TEXT("reason", catalog_result_name(result)));
    }
    member_send_descriptor(member, &self);
    member->describe = false;
    member->refreshes_descriptor = false;
}
