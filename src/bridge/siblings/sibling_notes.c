/* SPDX-License-Identifier: Apache-2.0 */
/* sibling_notes.c - see sibling_notes.h. */
#include "bridge/siblings/sibling_notes.h"

#include "base/ascii.h"

struct span
sibling_notes_encode(struct bridge *bridge)
{
    const struct span bytes = buf_span(&bridge->out);
    size_t size = 2 * bytes.size + 2;
    char *text = bridge->out.overflowed ? NULL : arena_take_raw(&bridge->arena, size);
    if (text == NULL) {
        return SPAN_NONE;
    }
    text[0] = text[size - 1] = '"';
    for (size_t i = 0; i < bytes.size; i++) {
        ascii_write_hex(&text[1 + 2 * i], bytes.data[i], 2);
    }
    return span_from(text, size);
}

/* The whole message, which lives for the step. Empty: no memory. */
static struct span
compose(struct bridge *bridge, struct span topic, struct span subject)
{
    const struct member_config *own = &bridge->config.member;
    const struct span payload = sibling_notes_encode(bridge);
    if (payload.size == 0) {
        return SPAN_NONE;
    }
    const struct fabric_publication publication = {
        .headers = {
            .correlation_id = SPAN(FEED_ID_PREFIX "note"),
            .source_cluster = own->cluster_id,
            .routing_path = { &own->url, 1 },
            .federation_path = { &own->cluster_id, 1 },
            .has_hop_budget = true,
        },
        .published = {
            .topic = topic,
            .message_id = SPAN("note"),
            .publisher = subject,
            .timestamp = bridge->now.wall,
            .headers = SPAN("{}"),
        },
    };
    buf_reset(&bridge->out);
    fabric_publication_encode_head(&bridge->out, &publication);
    pubsub_message_encode_head(&bridge->out, &publication.published);
    buf_add(&bridge->out, payload);
    pubsub_message_encode_tail(&bridge->out, &publication.published);
    fabric_publication_encode_tail(&bridge->out, &publication);
    return bridge_composed(bridge);
}

bool
sibling_notes_send(struct bridge *bridge, struct span topic, struct span subject)
{
    struct span message = SPAN_NONE;
    bool is_shared = true;
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        struct conn_id conn = subscribers_connection(bridge->member, sibling->url);
        /* Any client can give a subscription the id of a claim, which makes its server look like a sibling. */
        if (conn.v == 0 || !member_is_bridge(bridge->member, sibling->url)) {
            continue;
        }
        message = message.size == 0 && is_shared ? compose(bridge, topic, subject) : message;
        is_shared = message.size > 0 &&
                    member_post(bridge->member, conn, message) == MEMBER_CALL_OK && is_shared;
    }
    return is_shared;
}

/* The bytes of a JSON string of hexadecimal digits. Empty: it is none, or there is no memory. */
static struct span
read_hex_string(struct arena *arena, struct span json)
{
    size_t size = json.size < 4 || json.data[0] != '"' ? 0 : json.size / 2 - 1;
    uint8_t *bytes = size == 0 ? NULL : arena_take_raw(arena, size);
    for (size_t i = 0; bytes != NULL && i < size; i++) {
        uint64_t value;
        if (!ascii_read_hex(span_part(json, 1 + 2 * i, 2), &value)) {
            return SPAN_NONE;
        }
        bytes[i] = (uint8_t)value;
    }
    return bytes == NULL ? SPAN_NONE : span_from(bytes, size);
}

struct span
sibling_notes_read(struct bridge *bridge, struct span topic, const struct pubsub_publish *message,
    struct span from_url)
{
    /* A client can publish on this topic too, and servers relay that. Bridges relay nothing. */
    bool is_note = span_equal(message->topic, topic) &&
                   member_is_bridge(bridge->member, from_url) &&
                   span_equal(member_source_cluster(bridge->member, from_url, SPAN_NONE),
                       bridge->config.member.cluster_id);
    return is_note ? read_hex_string(&bridge->arena, message->payload) : SPAN_NONE;
}
