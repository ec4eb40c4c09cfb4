/* SPDX-License-Identifier: Apache-2.0 */
/* self_query.c - see self_query.h. */
#include "core/wire/self_query.h"

#include "core/wire/message_fields.h"
#include "core/wire/rpc.h"

void
self_query_encode(struct buf *out, enum dialect dialect)
{
    const struct rpc_command command = {
        .name = dialect_label(BUILT_IN_CLUSTER_MAP_V2),
        .function = dialect_command(dialect, BUILT_IN_CLUSTER_MAP_V2),
        .args = SPAN("[{\"scope\":\"local\"}]"),
    };
    rpc_encode(out, &command, SPAN("bridge-self-query"), SPAN_NONE);
}

enum dialect
self_query_dialect(struct span message, struct message_scratch *scratch)
{
    struct json_doc doc;
    return dialect_of_message(json_scan(message, NULL, 0, scratch->tape, &doc, NULL) == JSON_OK &&
                              json_kind_of(&doc, 0) == JSON_KIND_OBJECT &&
                              json_member(&doc, 0, SPAN("headers")) != 0);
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
        { FIELD_GROUP(dialect_label_text(BUILT_IN_CLUSTER_MAP_V2), map), FIELD_REQUIRED },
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
