/* SPDX-License-Identifier: Apache-2.0 */
/* self_query.c - see self_query.h. */
#include "core/wire/self_query.h"

#include "core/wire/message_fields.h"
#include "core/wire/rpc.h"

void
self_query_encode(struct buf *out)
{
    const struct rpc_command command = {
        .function = SPAN(SELF_QUERY_COMMAND),
        .args = SPAN("[{\"scope\":\"local\"}]"),
    };
    rpc_encode(out, &command, SPAN("bridge-self-query"), SPAN_NONE);
}

bool
self_query_decode(struct span message, struct message_scratch *scratch, struct node_key *server)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, scratch->arena, &fault };
    uint32_t nodes = 0;
    const struct field map[] = {
        { FIELD_ARRAY("nodes", &nodes, 1), FIELD_REQUIRED },
    };
    const struct field result[] = {
        { FIELD_GROUP(SELF_QUERY_COMMAND, map), FIELD_REQUIRED },
    };
    const struct field answer[] = {
        { FIELD_GROUP("r", result), FIELD_REQUIRED },
    };
    const struct field node[] = {
        { FIELD_NAME("node_id", &server->node_id), FIELD_REQUIRED },
        { FIELD_TEXT("cluster_id", &server->cluster_id), FIELD_REQUIRED },
    };
    if (json_scan(message, NULL, 0, scratch->tape, &doc, NULL) != JSON_OK ||
        message_read(&reader, 0, "answer", answer, COUNT_OF(answer)) != MESSAGE_OK) {
        return false;
    }
    bool is_named = false;
    JSON_EACH_ITEM (&doc, nodes, item) {
        is_named = message_read(&reader, item, "nodes", node, COUNT_OF(node)) == MESSAGE_OK;
    }
    return is_named;
}
