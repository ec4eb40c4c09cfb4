/* SPDX-License-Identifier: Apache-2.0 */
/* sibling_notes.c - see sibling_notes.h. */
#include "bridge/siblings/sibling_notes.h"

#include "base/ascii.h"

#define RELAY_HEAD "{\"frame\":"

static const char *const note_topics[] = {
#define ROW(kind, topic) topic,
    SIBLING_NOTE_TABLE(ROW)
#undef ROW
};

/* The content of bridge->out as a JSON string, which lives for the step. Empty: no memory. */
static struct span
write_hex_string(struct bridge *bridge)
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
    const struct span payload = write_hex_string(bridge);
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
sibling_notes_send(struct bridge *bridge, enum sibling_note_kind kind, struct span subject)
{
    const struct span topic = span_from_text(note_topics[kind]);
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

struct pubsub_publish
sibling_notes_compose_relay(struct bridge *bridge, struct span payload)
{
    const struct span text = write_hex_string(bridge);
    return (struct pubsub_publish){
        .topic = span_from_text(note_topics[SIBLING_NOTE_RELAY]),
        .message_id = SPAN("relay"),
        .publisher = bridge->config.federation,
        .timestamp = bridge->now.wall,
        .payload = payload,
        .headers = text.size == 0 ? SPAN_NONE
                                  : ARENA_JOIN(&bridge->arena, SPAN(RELAY_HEAD), text, SPAN("}")),
    };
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

/* The JSON string in the headers of a relay, or empty. */
static struct span
unwrap_relay(struct span headers)
{
    const struct span head = SPAN(RELAY_HEAD);
    return headers.size > head.size && span_starts_with(headers, head)
               ? span_part(headers, head.size, headers.size - head.size - 1)
               : SPAN_NONE;
}

bool
sibling_notes_read(struct bridge *bridge, const struct pubsub_publish *message,
    struct span from_url, struct sibling_note *note)
{
    uint32_t kind = 0;
    while (kind < COUNT_OF(note_topics) && !span_is(message->topic, note_topics[kind])) {
        kind++;
    }
    /* A client can publish on these topics too, and servers relay that. Bridges relay nothing. */
    if (kind == COUNT_OF(note_topics) || !member_is_bridge(bridge->member, from_url) ||
        !span_equal(member_source_cluster(bridge->member, from_url, SPAN_NONE),
            bridge->config.member.cluster_id)) {
        return false;
    }
    bool is_relay = kind == SIBLING_NOTE_RELAY;
    *note = (struct sibling_note){
        .kind = (enum sibling_note_kind)kind,
        .from_url = from_url,
        .sent_at = message->timestamp,
        .subject = message->publisher,
        .bytes = read_hex_string(
            &bridge->arena, is_relay ? unwrap_relay(message->headers) : message->payload),
        .payload = is_relay ? message->payload : SPAN_NONE,
    };
    return note->bytes.size > 0;
}
