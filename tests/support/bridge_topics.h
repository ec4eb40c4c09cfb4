/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_topics.h - what nodes and far bridges of the rig say about topics and services. The rig needs a fragment_size.
 * Failures are CHECKs, so that fuzz targets can use it.
 */
#ifndef TESTS_SUPPORT_BRIDGE_TOPICS_H
#define TESTS_SUPPORT_BRIDGE_TOPICS_H

#include "core/member/topics/subscribers.h"
#include "tests/support/bridge_peers.h"

#define RIG_TOPIC_FEATURES (LINK_FEATURE_FRAGMENTS | LINK_FEATURE_SEGMENTS | LINK_FEATURE_TOPICS)

/* As rig_far_join(), with these features agreed. */
static inline uint32_t
rig_far_join_with(
    struct rig *rig, uint32_t bridge, const char *federation, const char *name, uint64_t features)
{
    uint32_t conn = rig_far_connect(rig, bridge, federation, name);
    rig_far_greet(rig, conn, federation, name, (struct link_hello){ .features = features });
    rig_far_send(rig, conn, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
    return conn;
}

/* The far bridge has topics, but no streams. */
static inline uint32_t
rig_far_join_topics(struct rig *rig, uint32_t bridge, const char *federation, const char *name)
{
    return rig_far_join_with(rig, bridge, federation, name, RIG_TOPIC_FEATURES);
}

static inline void
rig_far_interest(struct rig *rig, uint32_t conn, struct link_interest interest)
{
    rig_far_send(
        rig, conn, &(struct link_frame){ .type = LINK_FRAME_INTEREST, .interest = interest });
}

/* Empty headers, payload and message_id get defaults. */
static inline void
rig_far_publish(struct rig *rig, uint32_t conn, struct link_publish publish)
{
    publish.headers = publish.headers.data == NULL ? SPAN("{}") : publish.headers;
    publish.payload = publish.payload.data == NULL ? SPAN("1") : publish.payload;
    publish.message_id = publish.message_id.data == NULL ? SPAN("m") : publish.message_id;
    rig_far_send(rig, conn, &(struct link_frame){ .type = LINK_FRAME_PUBLISH, .publish = publish });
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
