/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_topics.h - what nodes and far bridges of the rig say about topics and services.
 * Failures are CHECKs, so that fuzz targets can use it.
 */
#ifndef TESTS_SUPPORT_BRIDGE_TOPICS_H
#define TESTS_SUPPORT_BRIDGE_TOPICS_H

#include "core/member/topics/subscribers.h"
#include "tests/support/bridge_peers.h"

static inline void
rig_far_interest(struct rig *rig, uint32_t conn, struct link_interest interest)
{
    rig_far_send(
        rig, conn, &(struct link_frame){ .type = LINK_FRAME_INTEREST, .interest = interest });
}

/* Empty headers, payload and message_id get defaults. So does the position, except in a reply. */
static inline void
rig_far_publish(struct rig *rig, uint32_t conn, struct link_publish publish)
{
    if (publish.answers == 0 && publish.position.source == 0) {
        publish.position = (struct link_position){ .source = 1,
            .stamp = (uint64_t)rig->now.wall.ns + ++rig->numbers };
    }
    publish.headers = publish.headers.data == NULL ? SPAN("{}") : publish.headers;
    publish.payload = publish.payload.data == NULL ? SPAN("1") : publish.payload;
    publish.message_id = publish.message_id.data == NULL ? SPAN("m") : publish.message_id;
    rig_far_send(rig, conn, &(struct link_frame){ .type = LINK_FRAME_PUBLISH, .publish = publish });
}

/* Write the ids of the records in a JSON array; with a federation, each as a change that has its record. false: it is no array. */
static inline bool
rig_write_records(struct rig *rig, struct span records, const char *federation)
{
    struct buf *out = &rig->wire.out;
    struct json_doc doc;
    const char *separator = "";
    if (json_scan(records, NULL, 0, &rig->wire.tape, &doc, NULL) != JSON_OK ||
        json_kind_of(&doc, 0) != JSON_KIND_ARRAY) {
        return false;
    }
    JSON_EACH_ITEM (&doc, 0, item) {
        const struct span record = json_raw(&doc, item);
        unsigned long id = hash_bytes(&(struct hash_key){}, record) >> 11;
        char head[160];
        if (federation == NULL) {
            snprintf(head, sizeof(head), "%s%lu", separator, id);
            buf_add_text(out, head);
        } else {
            snprintf(head, sizeof(head),
                "%s{\"id\":%lu,\"provider\":%lu,\"path\":[\"%s\"],\"hops_left\":5,\"record\":",
                separator, id, id, federation);
            buf_add_text(out, head);
            buf_add(out, record);
            buf_add_text(out, "}");
        }
        separator = ",";
    }
    return true;
}

/* The SERVICES by which a federation replaces its own records, from one JSON array to another. If `records` is no array, it is returned. */
static inline struct span
rig_service_changes(
    struct rig *rig, const char *federation, struct span former, struct span records)
{
    buf_reset(&rig->wire.out);
    buf_add_text(&rig->wire.out, "{\"gone\":[");
    (void)rig_write_records(rig, former, NULL);
    buf_add_text(&rig->wire.out, "],\"records\":[");
    bool is_array = rig_write_records(rig, records, federation);
    buf_add_text(&rig->wire.out, "],\"complete\":\"all\"}");
    return is_array ? rig_keep(rig, buf_span(&rig->wire.out)) : records;
}

static inline void
rig_far_services(struct rig *rig, uint32_t conn, struct span records)
{
    rig_far_send(
        rig, conn, &(struct link_frame){ .type = LINK_FRAME_SERVICES, .services = records });
}

/* The peer advertises an item with these members, and gets its key. */
static inline struct item_key
rig_peer_advertise(
    struct rig *rig, const struct rig_peer *peer, enum item_kind kind, struct span members)
{
    struct catalog_item item = {
        .key.node_id = peer->url,
        .cluster_id = rig->bridges[peer->bridge].config.federation,
        .advertised_at = wall_after(rig->now.wall, ++rig->numbers * US_NS),
        .ttl_ns = 3600 * SEC_NS,
    };
    struct json_doc doc;
    struct message_fault fault;
    members = rig_keep(rig, members);
    buf_reset(&rig->wire.out);
    item_encode(&rig->wire.out, members, &item);
    enum json_result scanned =
        json_scan(rig_keep(rig, buf_span(&rig->wire.out)), NULL, 0, &rig->wire.tape, &doc, NULL);
    CHECK(scanned == JSON_OK);
    enum message_result result = item_decode(&doc, kind, &rig->wire.arena, &item, &fault);
    CHECK(result == MESSAGE_OK);
    rig_peer_gossip(rig, peer, &(struct delta){ .items = &item, .item_count = 1 });
    return item.key;
}

static inline void
rig_peer_unadvertise(struct rig *rig, const struct rig_peer *peer, struct item_key key)
{
    rig_peer_gossip(rig, peer, &(struct delta){ .item_removals = &key, .item_removal_count = 1 });
}

static inline struct item_key
rig_peer_subscribe(struct rig *rig, const struct rig_peer *peer, const char *id,
    struct text_list patterns, struct text_list tags)
{
    buf_reset(&rig->wire.out);
    subscribers_write_item(&rig->wire.out, span_from_text(id), &patterns, &tags);
    return rig_peer_advertise(rig, peer, ITEM_TOPIC, buf_span(&rig->wire.out));
}

/* A publication of one of the peer's clients. An empty path, id, headers and payload get defaults. */
static inline void
rig_peer_publish(
    struct rig *rig, const struct rig_peer *peer, struct fabric_publication publication)
{
    struct fabric_headers *headers = &publication.headers;
    struct pubsub_publish *message = &publication.published;
    headers->source_cluster = rig->bridges[peer->bridge].config.federation;
    headers->correlation_id =
        headers->correlation_id.size == 0 ? SPAN("c") : headers->correlation_id;
    if (headers->routing_path.count == 0) {
        headers->routing_path = (struct text_list){ &peer->url, 1 };
    }
    message->message_id = SPAN("m");
    message->headers = message->headers.size == 0 ? SPAN("{}") : message->headers;
    buf_reset(&rig->wire.out);
    fabric_publication_encode_head(&rig->wire.out, &publication);
    pubsub_message_encode_head(&rig->wire.out, message);
    buf_add(&rig->wire.out, message->payload.size == 0 ? SPAN("1") : message->payload);
    pubsub_message_encode_tail(&rig->wire.out, message);
    fabric_publication_encode_tail(&rig->wire.out, &publication);
    rig_peer_say(rig, peer);
}

/* Whether this message from a bridge is a publication. Any message must be valid. */
static inline bool
rig_read_publication(struct rig *rig, struct span bytes, struct fabric_publication *publication)
{
    struct decoded decoded;
    enum message_result result = wire_scan(&rig->wire, bytes);
    CHECK(result == MESSAGE_OK);
    result = wire_decode(&rig->wire, rig->now.wall, &decoded);
    CHECK(result == MESSAGE_OK);
    if (rig->wire.envelope.kind != ENVELOPE_FABRIC || decoded.fabric.kind != FABRIC_PUBLICATION) {
        return false;
    }
    *publication = decoded.fabric.publication;
    CHECK(publication->published.portable);
    return true;
}

#endif
