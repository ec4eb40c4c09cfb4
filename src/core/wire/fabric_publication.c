/* SPDX-License-Identifier: Apache-2.0 */
/* fabric_publication.c - writing a published message for another node (cluster-protocol.md 7). The contract is in fabric.h. */
#include "core/wire/fabric.h"
#include "core/wire/message_fields.h"

static void
write_headers(struct json_writer *writer, const struct fabric_headers *headers)
{
    json_begin_object(writer);
    message_write_text(writer, "correlation_id", headers->correlation_id);
    message_write_optional(writer, "source_cluster", headers->source_cluster);
    message_write_optional(writer, "target_cluster", headers->target_cluster);
    message_write_list(writer, "routing_path", &headers->routing_path);
    message_write_list(writer, "federation_path", &headers->federation_path);
    json_write_key(writer, "hop_budget");
    if (headers->has_hop_budget) {
        json_write_i64(writer, headers->hop_budget);
    } else {
        json_write_null(writer);
    }
    json_write_part(writer, SPAN(",\"priority\":\"normal\",\"metadata\":{}"), true);
    json_end_object(writer);
}

void
fabric_publication_encode(struct buf *out, const struct fabric_publication *publication)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    message_write_text(&writer, "role", SPAN("fabric-message"));
    json_write_key(&writer, "payload");
    json_begin_object(&writer);
    message_write_text(&writer, "message_id", publication->headers.correlation_id);
    message_write_text(&writer, "topic", publication->published.topic);
    message_write_text(&writer, "message_type", SPAN("pubsub"));
    message_write_text(&writer, "delivery", SPAN("broadcast"));
    json_write_key(&writer, "payload");
    json_write_raw(&writer, publication->published.message);
    json_write_key(&writer, "headers");
    write_headers(&writer, &publication->headers);
    json_write_key(&writer, "timestamp");
    json_write_seconds(&writer, publication->published.timestamp.ns);
    json_end_object(&writer);
    json_end_object(&writer);
}
