/* SPDX-License-Identifier: Apache-2.0 */
/* admin_traces.c - /v1/traces: the last traced calls of the cluster over links, and the way that they took. ?id=TRACE */
#include "admin/views/admin_bridge.h"
#include "bridge/calls/calls_view.h"
#include "bridge/protocol/link_codec.h"

static json_t *
describe_hops(struct span hops)
{
    struct link_hop hop;
    json_t *list = json_array();
    while (hops.size > 0 && link_hop_next(&hops, &hop)) {
        (void)json_array_append_new(
            list, json_pack("{s:o,s:o,s:o,s:o}", "bridge", admin_text(hop.bridge), "rule",
                      admin_text_or_null(hop.rule), "took_seconds",
                      admin_seconds((uint64_t)hop.took_us * US_NS), "next_seconds",
                      admin_seconds((uint64_t)hop.next_us * US_NS)));
    }
    return list;
}

/* NULL: the function has no `cache`. */
static json_t *
describe_cache(const struct cache_note *note)
{
    bool was_stored = note->use == CACHE_HIT || note->use == CACHE_STALE;
    return note->use == CACHE_UNUSED
               ? NULL
               : json_pack("{s:s,s:o,s:o}", "result", cache_use_name(note->use), "age_seconds",
                     was_stored ? admin_seconds(note->age_ms * MS_NS) : json_null(),
                     "saved_seconds", admin_seconds(note->saved_us * US_NS));
}

void
admin_bridge_serve_traces(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct span id;
    bool all = !admin_query(call, "id", &id);
    json_t *list = json_array();
    for (const struct call_trace *trace = fifo_newest(bridge_traces(admin->bridge)); trace != NULL;
         trace = fifo_older(trace)) {
        if ((all || span_equal(trace->id, id)) &&
            bridge_link_is_there(admin->bridge, session_id_link(trace->session))) {
            (void)json_array_append_new(list,
                json_pack("{s:o,s:o,s:o,s:o,s:s,s:o,s:o*}", "id", admin_text(trace->id), "at",
                    admin_time(trace->at), "function", admin_text(trace->function), "link",
                    admin_bridge_session_name(admin, trace->session), "result", trace->result,
                    "hops", describe_hops(trace->hops), "cache", describe_cache(&trace->cached)));
        }
    }
    bool has_more = false;
    for (uint32_t link = 0; all && admin_bridge_seek_link(admin, &link); link++) {
        has_more |= fifo_first_after_drop(bridge_traces(admin->bridge), link) != NULL;
    }
    admin_reply_json(call->response, json_pack("{s:o,s:b}", "traces", list, "more", has_more));
}
