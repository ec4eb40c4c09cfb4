/* SPDX-License-Identifier: Apache-2.0 */
/* fabric_publication.c - writing a published message for another node (cluster-protocol.md 7). The contract is in fabric.h. */
#include "core/wire/fabric.h"
#include "core/wire/message_fields.h"

static void
write_headers(struct json_writer *writer, const struct fabric_headers *headers)
{
    json_begin_object(writer);
    json_put_string(writer, "correlation_id", headers->correlation_id);
    json_put_optional(writer, "source_cluster", headers->source_cluster);
    json_put_optional(writer, "target_cluster", headers->target_cluster);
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
fabric_publication_encode_head(struct buf *out, const struct fabric_publication *publication)
{
    buf_add_inline(out, SPAN("{\"role\":\"fabric-message\",\"payload\":{\"message_id\":"));
    json_add_string(out, publication->headers.correlation_id);
    buf_add_inline(out, SPAN(",\"topic\":"));
    json_add_string(out, publication->published.topic);
    buf_add_inline(
        out, SPAN(",\"message_type\":\"pubsub\",\"delivery\":\"broadcast\",\"payload\":"));
}

void
fabric_publication_encode_tail(struct buf *out, const struct fabric_publication *publication)
{
    struct json_writer writer = json_write_into(out);
    json_write_part(&writer, SPAN(",\"headers\":"), false);
    write_headers(&writer, &publication->headers);
    json_write_part(&writer, SPAN(",\"timestamp\":"), false);
    json_write_seconds(&writer, publication->published.timestamp.ns);
    buf_add_inline(out, SPAN("}}"));
}

void
fabric_publication_encode(struct buf *out, const struct fabric_publication *publication)
{
    fabric_publication_encode_head(out, publication);
    buf_add(out, publication->published.message);
    fabric_publication_encode_tail(out, publication);
}
