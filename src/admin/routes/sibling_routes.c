/* SPDX-License-Identifier: Apache-2.0 */
/* sibling_routes.c - /v1/partners and /v1/siblings: what this bridge tells its siblings, and what they have told it. */
#include <stdlib.h>

#include "admin/health/flows.h"
#include "admin/views/admin_bridge.h"

struct waiting {
    struct http_stream http;
    struct admin_bridge *admin;
    uint64_t round; /* whose end the client waits for */
};

static void
release(struct http_stream *http)
{
    free(CONTAINER_OF(http, struct waiting, http));
}

static json_t *
describe_bridge(const struct admin_bridge *admin)
{
    json_t *json = admin_partners_describe(admin);
    (void)json_object_update_new(
        json, json_pack("{s:o,s:o,s:O*}", "findings", findings_encode_own(&admin->alerts.findings),
                  "sends", admin_alerts_list_sent(&admin->alerts), "runs",
                  admin->alerts.findings.shown.runs));
    return json;
}

void
admin_partners_serve(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    json_t *answer = describe_bridge(admin);
    (void)json_object_set_new(answer, "flows", flows_describe(admin, call->now.mono));
    (void)json_object_set(answer, "former_urls", admin->siblings.former_urls);
    if (admin_token_is_given(call->token)) {
        (void)json_object_set(answer, "error_messages", admin->alerts.findings.shown.messages);
    }
    admin_reply_json(call->response, answer);
}

static bool
send_list(struct http_stream *http, struct buf *body)
{
    const struct waiting *waiting = CONTAINER_OF(http, struct waiting, http);
    const struct admin_siblings *siblings = &waiting->admin->siblings;
    if (siblings->rounds_ended < waiting->round) {
        http->pause_ms = SIBLINGS_POLL_MS;
        return true;
    }
    json_memory_begin_task();
    json_t *bridges = json_pack("[o]", describe_bridge(waiting->admin));
    SIBLINGS_EACH (i, siblings) {
        (void)json_array_append(bridges, siblings->slots[i].entry);
    }
    if (siblings->is_full) {
        (void)json_array_append_new(bridges, json_pack("{s:s,s:s}", "bridge", "(further bridges)",
                                                 "error", "too many members claim to be bridges"));
    }
    body->overflowed |= !admin_dump(body,
        json_pack("{s:o,s:o}", "bridges", bridges, "differences",
            siblings->differences == NULL ? json_array() : json_incref(siblings->differences)));
    return false;
}

void
admin_siblings_serve(void *self, const struct admin_call *call)
{
    struct admin_siblings *siblings = &((struct admin_bridge *)self)->siblings;
    uint64_t fresh = 0;
    struct waiting *waiting = admin_query_number(call, "fresh", 1, &fresh)
                                  ? admin_reply_later(call, sizeof(*waiting), send_list, release)
                                  : NULL;
    if (waiting == NULL) {
        return;
    }
    waiting->admin = self;
    if (fresh == 1) {
        waiting->round = admin_siblings_want_round(siblings);
    }
}
