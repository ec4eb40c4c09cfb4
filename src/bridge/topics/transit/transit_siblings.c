/* SPDX-License-Identifier: Apache-2.0 */
/* transit_siblings.c - see transit_siblings.h. */
#include "bridge/topics/transit/transit_siblings.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/streams/streams.h"
#include "bridge/topics/topics.h"

/* ---- The table ---- */

static void
free_sibling(struct bridge *bridge, struct transit_sibling *sibling)
{
    list_remove(&sibling->in_all);
    mem_give_copy(&bridge->mem, sibling->note);
    mem_give(&bridge->mem, sibling, sizeof(*sibling) + sibling->url.size);
}

void
transit_siblings_destroy(struct bridge *bridge)
{
    LIST_EACH (struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        free_sibling(bridge, sibling);
    }
}

/* 0: it is not connected. */
static uint64_t
instance_of(const struct bridge *bridge, struct span url)
{
    const struct member_contact contact = member_contact_of(bridge->member, url);
    return contact.is_connected ? claims_hash_instance(bridge, contact.instance_id) : 0;
}

static bool
has_transit_link(const struct bridge *bridge, uint64_t partner)
{
    BRIDGE_EACH_LINK (bridge, link) {
        const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
        if (checkpoint != NULL && checkpoint->id == partner &&
            link->topics.sides[POLICY_EXPORT].passes_through) {
            return true;
        }
    }
    return false;
}

/* Siblings send no relays to a stalled bridge, and no later relay may come to show that. */
static void
note_own_stall(struct bridge *bridge)
{
    uint64_t pause_ns = instant_between(bridge->topics.reviewed_at, bridge->now.mono);
    if (pause_ns <= LIVENESS_STALL_NS || list_empty(&bridge->topics.transit.siblings)) {
        return;
    }
    uint64_t now = wall_between((struct wall){ 0 }, bridge->now.wall);
    BRIDGE_EACH_LINK (bridge, link) {
        keep_note_missed_relays(bridge, link, now - min_u64(now, pause_ns));
    }
}

void
transit_siblings_expire(struct bridge *bridge)
{
    if (bridge->topics.reviewed_at.ns != 0) {
        note_own_stall(bridge);
    }
    LIST_EACH (struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        uint64_t instance = instance_of(bridge, sibling->url);
        sibling->is_compared = false;
        /* The connection of a stalled sibling lasts 40 s, and its fence would hold up every stream for as long. */
        if (!transit_sibling_is_running(bridge, sibling)) {
            feeds_abandon(bridge->member, sibling->url);
        }
        if (instance == 0 ? siblings_state_of(bridge, sibling->url) == SIBLING_DOWN
                          : instance != sibling->instance) {
            free_sibling(bridge, sibling);
        }
    }
}

bool
transit_sibling_is_running(const struct bridge *bridge, const struct transit_sibling *sibling)
{
    enum sibling_state state = siblings_state_of(bridge, sibling->url);
    return state != SIBLING_SILENT && state != SIBLING_RESTARTING && state != SIBLING_DOWN &&
           feeds_can_reach(bridge->member, sibling->url);
}

bool
transit_siblings_serve(const struct bridge *bridge, const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    LIST_EACH (const struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        struct cursor cursor = cursor_over(sibling->partners);
        while (checkpoint != NULL && cursor.rest.size > 0 && !cursor.failed) {
            if (cursor_u64(&cursor) == checkpoint->id &&
                transit_sibling_is_running(bridge, sibling)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether the sibling has a partner that no link of ours serves. The answer is kept until the next review. */
static bool
has_other_partner(const struct bridge *bridge, struct transit_sibling *sibling)
{
    struct cursor cursor = cursor_over(sibling->is_compared ? SPAN_NONE : sibling->partners);
    sibling->has_other_partner = sibling->has_other_partner && sibling->is_compared;
    sibling->is_compared = true;
    while (cursor.rest.size > 0 && !cursor.failed && !sibling->has_other_partner) {
        sibling->has_other_partner = !has_transit_link(bridge, cursor_u64(&cursor));
    }
    return sibling->has_other_partner;
}

bool
transit_siblings_are_divided(struct bridge *bridge)
{
    LIST_EACH (struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        if (has_other_partner(bridge, sibling)) {
            return true;
        }
    }
    return false;
}

/* ---- Notes ---- */

/* The part has begun at `start`, with room for its size. The next one begins at the result. */
static size_t
next_part(struct buf *out, size_t start)
{
    size_t end = out->size;
    if (start > 0 && !out->overflowed) {
        buf_put_u32(out, start, (uint32_t)(end - start - sizeof(uint32_t)));
    }
    buf_add_u32(out, 0);
    return end;
}

static void
compose_note(struct bridge *bridge, struct span rerouted)
{
    const struct bridge_transit *transit = &bridge->topics.transit;
    struct buf *out = &bridge->out;
    buf_reset(out);
    buf_add_u8(out, transit->has_rules && transit->wants_all);
    size_t start = next_part(out, 0);
    for (uint32_t i = 0; transit->has_rules && i < transit->own_demand_count; i++) {
        buf_add_u16(out, (uint16_t)transit->demand.items[i].size);
        buf_add(out, transit->demand.items[i]);
    }
    start = next_part(out, start);
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        if (transit->has_rules && origin->own_distance != LINK_DISTANCE_NONE) {
            link_origin_encode(out,
                (struct link_origin){
                    .id = origin->id, .use = LINK_ORIGIN_TAKEN, .distance = origin->own_distance });
        }
    }
    start = next_part(out, start);
    BRIDGE_EACH_LINK (bridge, link) {
        const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
        if (checkpoint != NULL && link->topics.sides[POLICY_EXPORT].passes_through) {
            buf_add_u64(out, checkpoint->id);
        }
    }
    start = next_part(out, start);
    BRIDGE_EACH_ORIGIN (bridge, origin) {
        buf_add(out, origin->has_own_way ? origin->way : SPAN_NONE);
    }
    start = next_part(out, start);
    buf_add(out, rerouted);
    (void)next_part(out, start);
}

void
transit_siblings_share(struct bridge *bridge, struct span rerouted)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    if (!bridge->topics.has_met_sibling || (!transit_is_used(transit) && !transit->has_sent_note)) {
        return;
    }
    compose_note(bridge, rerouted);
    uint64_t digest = hash_bytes(&bridge->hash_key, buf_span(&bridge->out)) | 1;
    if (digest != transit->note_digest &&
        sibling_notes_send(bridge, SIBLING_NOTE_TRANSIT, bridge->config.federation)) {
        transit->note_digest = digest;
        transit->has_sent_note = true;
    }
}

/* false: the note is malformed. */
static bool
read_note(struct transit_sibling *sibling)
{
    struct cursor cursor = cursor_over(sibling->note);
    sibling->wants_all = cursor_u8(&cursor) != 0;
    sibling->patterns = cursor_bytes(&cursor, cursor_u32(&cursor));
    sibling->wanted = cursor_bytes(&cursor, cursor_u32(&cursor));
    sibling->partners = cursor_bytes(&cursor, cursor_u32(&cursor));
    sibling->ways = cursor_bytes(&cursor, cursor_u32(&cursor));
    sibling->ways = link_ways_check(sibling->ways) == LINK_OK ? sibling->ways : SPAN_NONE;
    sibling->rerouted =
        cursor.rest.size == 0 ? SPAN_NONE : cursor_bytes(&cursor, cursor_u32(&cursor));
    return !cursor.failed;
}

/* The note is u8 wants_all, and the five spans of struct transit_sibling, each behind its u32 size. */
void
transit_siblings_receive_note(struct bridge *bridge, const struct sibling_note *note)
{
    struct list *siblings = &bridge->topics.transit.siblings;
    struct transit_sibling *fresh = mem_take(&bridge->mem, sizeof(*fresh) + note->from_url.size);
    if (fresh == NULL) {
        return;
    }
    struct packer packer = pack_into(fresh + 1, note->from_url.size);
    fresh->url = pack_text(&packer, note->from_url);
    fresh->note = mem_copy(&bridge->mem, note->bytes);
    fresh->instance = instance_of(bridge, note->from_url);
    list_push(siblings, &fresh->in_all);
    if (!read_note(fresh)) {
        free_sibling(bridge, fresh);
        return;
    }
    LIST_EACH (struct transit_sibling, sibling, siblings, in_all) {
        if (span_equal(sibling->url, note->from_url) && sibling != fresh) {
            free_sibling(bridge, sibling);
        }
    }
    /* Two bridges without transit rules must not keep each other's ways alive. */
    if (fresh->partners.size == 0 && (fresh->ways.size == 0 || !bridge->topics.transit.has_rules)) {
        free_sibling(bridge, fresh);
    }
    topics_wake(bridge);
}

/* ---- Relays ---- */

/* The note of a relay is a PUBLISH frame without the payload. Its term is the origin's serial number. */
static struct feed_publication
compose_relay(struct bridge *bridge, struct session *session, const struct link_publish *frame)
{
    struct link_publish head = *frame;
    head.payload = SPAN_NONE;
    buf_reset(&bridge->out);
    link_encode_publish_head(&bridge->out, &head);
    buf_add(&bridge->out, head.headers);
    return (struct feed_publication){
        .message = sibling_notes_compose_relay(bridge, frame->payload),
        .label = RELAY_LABEL,
        .account = &session->topics.feed,
        .may_queue =
            link_session_has_topic_capacity(&session->protocol, session->topics.feed.queued_size,
                session->link->topics.streams.log.size, frame->payload.size),
    };
}

static bool
send_relay(struct bridge *bridge, struct span url, const struct feed_publication *relay)
{
    return relay->message.headers.size > 0 &&
           feeds_send(bridge->member, url, relay) == MEMBER_CALL_OK;
}

enum topic_result
transit_siblings_relay(struct bridge *bridge, struct session *session, struct origin *origin,
    const struct link_publish *frame)
{
    enum topic_result result = TOPIC_NO_INTEREST;
    struct feed_publication relay = { .account = NULL };
    LIST_EACH (struct transit_sibling, sibling, &bridge->topics.transit.siblings, in_all) {
        if (sibling->partners.size == 0) {
            continue;
        }
        if (relay.account == NULL) {
            struct link_publish numbered = *frame;
            numbered.term = ++origin->relay_serial;
            relay = compose_relay(bridge, session, &numbered);
        }
        if (transit_sibling_is_running(bridge, sibling) &&
            send_relay(bridge, sibling->url, &relay)) {
            result = result == TOPIC_NO_INTEREST ? TOPIC_PASSED : result;
        } else if (has_other_partner(bridge, sibling)) {
            result = TOPIC_NODE_DOWN;
        }
    }
    return result;
}

enum topic_result
transit_siblings_return(struct bridge *bridge, struct session *session, struct span url,
    const struct link_publish *reply)
{
    const struct feed_publication relay = compose_relay(bridge, session, reply);
    return send_relay(bridge, url, &relay) ? TOPIC_PASSED : TOPIC_NODE_DOWN;
}

/* A partner that a sibling serves loses nothing by a missing relay, but for a backlog that this bridge sends later. */
static void
count_missed(struct bridge *bridge, const struct origin *origin, uint64_t count)
{
    BRIDGE_EACH_LINK (bridge, link) {
        const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
        const struct link_origin listed =
            link_origins_find(checkpoint == NULL ? SPAN_NONE : checkpoint->is.origins, origin->id);
        if (listed.use != LINK_ORIGIN_TAKEN || listed.distance == LINK_DISTANCE_NONE) {
            continue;
        }
        keep_note_missed_relays(bridge, link, origin->heard_stamp);
        if (!streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS)) {
            const struct crossing crossing = { .session = streams_counting_session(link),
                .direction = POLICY_EXPORT,
                .verdict.rule = POLICY_NO_RULE };
            topic_count_many(bridge, &crossing, TOPIC_UNCERTAIN, count);
        }
    }
}

static void
follow_serial(struct bridge *bridge, const struct link_publish *frame, struct span from_url)
{
    struct origin *origin = origins_ensure(bridge, frame->path.items[0], NULL);
    uint64_t instance = instance_of(bridge, from_url);
    if (origin == NULL) {
        return;
    }
    if (origin->heard_instance == instance && frame->term > origin->heard_serial + 1) {
        count_missed(bridge, origin, frame->term - origin->heard_serial - 1);
    }
    origin->heard_instance = instance;
    origin->heard_serial = frame->term;
    origin->heard_stamp =
        max_u64(bridge->topics.stamp + 1, wall_between((struct wall){ 0 }, bridge->now.wall));
}

bool
transit_siblings_read_relay(
    struct bridge *bridge, const struct sibling_note *note, struct link_publish *frame)
{
    struct link_frame decoded;
    if (link_decode(note->bytes, &bridge->arena, &decoded) != LINK_OK ||
        decoded.type != LINK_FRAME_PUBLISH) {
        return false;
    }
    *frame = decoded.publish;
    frame->payload = note->payload;
    if (frame->answers == 0 && frame->path.count > 0) {
        follow_serial(bridge, frame, note->from_url);
    }
    return frame->answers != 0 || (frame->path.count > 0 && frame->birth.stamp != 0);
}
