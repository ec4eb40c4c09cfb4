/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoints.c - see checkpoints.h. */
#include "bridge/topics/streams/checkpoints.h"

#include "base/minmax.h"
#include "bridge/topics/carrier/carriers.h"
#include "bridge/topics/coverage/lapses.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/topics.h"

/* A partner decides how often its checkpoint changes, so siblings get it no more often than this. */
#define RELAY_PAUSE_NS (20 * MS_NS)

/* ---- The table ---- */

void
checkpoints_init(struct bridge *bridge)
{
    list_init(&bridge->topics.checkpoints);
    for (size_t i = 0; i < COUNT_OF(bridge->topics.checkpoints_by_federation); i++) {
        map_init_by_text(&bridge->topics.checkpoints_by_federation[i], &bridge->mem,
            offsetof(struct checkpoint, federation));
    }
}

void
checkpoints_destroy(struct bridge *bridge)
{
    CHECK(list_empty(&bridge->topics.checkpoints));
    for (size_t i = 0; i < COUNT_OF(bridge->topics.checkpoints_by_federation); i++) {
        map_destroy(&bridge->topics.checkpoints_by_federation[i]);
    }
}

static struct checkpoint *
find_checkpoint(
    const struct bridge *bridge, struct span federation, enum policy_direction direction)
{
    return map_find(&bridge->topics.checkpoints_by_federation[direction],
        hash_bytes(&bridge->hash_key, federation), &federation);
}

/* NULL: no memory. */
static struct checkpoint *
ensure_checkpoint(struct bridge *bridge, struct span federation, enum policy_direction direction)
{
    struct checkpoint *checkpoint = find_checkpoint(bridge, federation, direction);
    if (checkpoint != NULL) {
        return checkpoint;
    }
    checkpoint = map_insert_new(&bridge->topics.checkpoints_by_federation[direction],
        hash_bytes(&bridge->hash_key, federation), sizeof(*checkpoint), federation);
    if (checkpoint != NULL) {
        checkpoint->id = link_origin_id(federation);
        checkpoint->direction = direction;
        list_push(&bridge->topics.checkpoints, &checkpoint->in_all);
    }
    return checkpoint;
}

static void
free_checkpoint(struct bridge *bridge, struct checkpoint *checkpoint)
{
    map_remove(&bridge->topics.checkpoints_by_federation[checkpoint->direction],
        hash_bytes(&bridge->hash_key, checkpoint->federation), &checkpoint->federation);
    list_remove(&checkpoint->in_all);
    positions_destroy(&checkpoint->positions, &bridge->mem);
    mem_give_copy(&bridge->mem, checkpoint->is.origins);
    mem_give(&bridge->mem, checkpoint, sizeof(*checkpoint) + checkpoint->federation.size);
}

bool
checkpoints_assign(
    struct bridge *bridge, struct link *link, enum policy_direction direction, bool is_used)
{
    struct checkpoint *former = link->topics.checkpoints[direction];
    struct checkpoint *fresh =
        is_used ? ensure_checkpoint(bridge, link_federation(link), direction) : NULL;
    if (fresh != NULL) {
        fresh->link_count++;
    }
    if (former != NULL && --former->link_count == 0) {
        free_checkpoint(bridge, former);
    }
    link->topics.checkpoints[direction] = fresh;
    return fresh != NULL || !is_used;
}

/* ---- Changes ---- */

uint64_t
checkpoints_draw_term(struct bridge *bridge)
{
    return hash_fold(&bridge->hash_key, ++bridge->topics.checkpoint_serial,
               bridge->config.member.instance_id) |
           1;
}

uint64_t
checkpoint_next_epoch(const struct checkpoint *checkpoint)
{
    return min_u64(checkpoint->is.epoch + 1, LINK_EPOCH_MAX);
}

bool
checkpoint_write(struct bridge *bridge, struct checkpoint *checkpoint,
    const struct link_checkpoint *fresh, struct instant break_at)
{
    bool has_new_origins = !span_equal(fresh->origins, checkpoint->is.origins);
    const struct span origins =
        has_new_origins ? mem_copy(&bridge->mem, fresh->origins) : checkpoint->is.origins;
    if (origins.size < fresh->origins.size ||
        !positions_assign(
            &checkpoint->positions, &bridge->mem, fresh->positions, fresh->position_count)) {
        mem_give_copy(&bridge->mem, has_new_origins ? origins : SPAN_NONE);
        return false;
    }
    if (has_new_origins) {
        mem_give_copy(&bridge->mem, checkpoint->is.origins);
        checkpoint->origins_version = ++bridge->topics.checkpoint_serial;
    }
    /* Progress within a term spreads with the next review. */
    if (fresh->term != checkpoint->is.term || fresh->state != checkpoint->is.state ||
        has_new_origins) {
        topics_wake(bridge);
    }
    checkpoint->is = *fresh;
    checkpoint->is.origins = origins;
    checkpoint->is.positions = checkpoint->positions.items;
    checkpoint->is_own = true;
    checkpoint->break_at = break_at;
    checkpoint->changed_at = bridge->now.mono;
    checkpoint->version = ++bridge->topics.checkpoint_serial;
    return true;
}

static bool
is_newer(const struct link_checkpoint *a, const struct link_checkpoint *b)
{
    if (a->epoch != b->epoch) {
        return a->epoch > b->epoch;
    }
    return a->term != b->term ? a->term > b->term : a->revision > b->revision;
}

/*
 * Whether a sibling has replaced a hub's carrier while that was cut off, or still carries beside it. The carrier may have begun its
 * next term already. A frame that has waited in a silent connection gives a `break_at` that is too late.
 */
static bool
has_missed_term(const struct bridge *bridge, const struct checkpoint *known,
    const struct link_checkpoint *heard, struct instant break_at)
{
    const struct bridge_topics *topics = &bridge->topics;
    if (known->direction != POLICY_IMPORT || !known->is_own || !topics->transit.has_rules ||
        !topics->has_met_sibling || heard->break_term == known->is.break_term ||
        (streams_has_live_sibling(bridge) &&
            instant_between(break_at, bridge->now.mono) < TOPICS_REVIEW_NS)) {
        return false;
    }
    const struct carrier *carrier = carriers_find(bridge, known->federation);
    bool is_replaced = break_at.ns > known->break_at.ns && carrier != NULL &&
                       instant_between(carrier->able_since, break_at) < TOPICS_REVIEW_NS;
    return is_replaced ||
           (topics->coverage.left.until.ns != 0 &&
               instant_between(topics->coverage.left.until, bridge->now.mono) < SIBLINGS_HEARD_NS);
}

static struct instant
break_of(const struct link_checkpoint *frame, struct instant encoded_at)
{
    return (struct instant){ encoded_at.ns - min_u64(encoded_at.ns, frame->break_age_ms * MS_NS) };
}

/* true: the checkpoint is the one that was heard, so its sender need not get it back. */
static bool
adopt(struct bridge *bridge, struct checkpoint *checkpoint, const struct link_checkpoint *heard)
{
    if (checkpoint == NULL) {
        return false;
    }
    const struct instant break_at = break_of(heard, bridge->now.mono);
    if (has_missed_term(bridge, checkpoint, heard, break_at)) {
        lapses_note_missed_term(bridge, break_at.ns > checkpoint->break_at.ns
                                            ? instant_earlier(break_at, checkpoint->changed_at)
                                            : checkpoint->changed_at);
    }
    if (!is_newer(heard, &checkpoint->is)) {
        return !is_newer(&checkpoint->is, heard);
    }
    bool is_written = checkpoint_write(bridge, checkpoint, heard, break_at);
    checkpoint->is_own = checkpoint->is_own && !is_written;
    return is_written;
}

static void
append_frame(struct buf *out, const struct checkpoint *checkpoint, struct instant now)
{
    struct link_checkpoint frame = checkpoint->is;
    frame.is_of_exports = checkpoint->direction == POLICY_EXPORT;
    frame.break_age_ms =
        (uint32_t)min_u64(instant_between(checkpoint->break_at, now) / MS_NS, UINT32_MAX);
    link_encode_checkpoint(out, &frame);
}

/* The frame, in bridge->out. */
static void
encode(struct bridge *bridge, const struct checkpoint *checkpoint)
{
    buf_reset(&bridge->out);
    append_frame(&bridge->out, checkpoint, bridge->now.mono);
}

/* ---- On the links ---- */

void
checkpoints_receive(
    struct bridge *bridge, struct session *session, const struct link_checkpoint *heard)
{
    enum policy_direction direction = heard->is_of_exports ? POLICY_IMPORT : POLICY_EXPORT;
    struct checkpoint *checkpoint = session->link->topics.checkpoints[direction];
    if (adopt(bridge, checkpoint, heard)) {
        session->topics.checkpoint_versions[direction] = checkpoint->version;
    } else if (checkpoint != NULL && heard->term != checkpoint->is.term) {
        /* A bridge forgets the checkpoint while it has no rule for it. Its next term has to exceed our epoch. */
        session->topics.checkpoint_versions[direction] = 0;
    }
}

bool
checkpoints_send(struct bridge *bridge, struct session *session)
{
    if (!link_session_is_greeted(&session->protocol)) {
        return true;
    }
    for (enum policy_direction direction = POLICY_EXPORT; direction <= POLICY_IMPORT; direction++) {
        const struct checkpoint *checkpoint = session->link->topics.checkpoints[direction];
        uint64_t *version = &session->topics.checkpoint_versions[direction];
        if (checkpoint == NULL || checkpoint->version == 0 || checkpoint->version == *version) {
            continue;
        }
        encode(bridge, checkpoint);
        if (!bridge_send_table(bridge, session)) {
            return false;
        }
        *version = checkpoint->version;
    }
    return true;
}

/* ---- Between siblings ---- */

/* false: a connected sibling has not got it. */
static bool
share(struct bridge *bridge, const struct checkpoint *checkpoint)
{
    encode(bridge, checkpoint);
    return sibling_notes_send(bridge, SIBLING_NOTE_CHECKPOINT, checkpoint->federation);
}

void
checkpoints_share(struct bridge *bridge)
{
    LIST_EACH (struct checkpoint, checkpoint, &bridge->topics.checkpoints, in_all) {
        struct instant due = instant_after(checkpoint->shared_at, RELAY_PAUSE_NS);
        if (checkpoint->shared_version == checkpoint->version) {
            continue;
        }
        if (!checkpoint->is_own && !instant_reached(due, bridge->now.mono)) {
            topics_review_by(bridge, due);
        } else if (share(bridge, checkpoint)) {
            checkpoint->shared_version = checkpoint->version;
            checkpoint->shared_at = bridge->now.mono;
        }
    }
}

void
checkpoints_reshare(struct bridge *bridge)
{
    LIST_EACH (struct checkpoint, checkpoint, &bridge->topics.checkpoints, in_all) {
        checkpoint->shared_version = 0;
    }
    bridge->topics.coverage.has_new_sibling = true;
    bridge->topics.coverage.owes_awaited = true;
    bridge->topics.transit.note_digest = 0;
    topics_wake(bridge);
}

/* Between siblings, a checkpoint is a note with the CHECKPOINT frame. Its subject is the partner's federation. */
void
checkpoints_receive_shared(struct bridge *bridge, const struct sibling_note *note)
{
    struct link_frame frame;
    if (link_decode(note->bytes, &bridge->arena, &frame) != LINK_OK ||
        frame.type != LINK_FRAME_CHECKPOINT) {
        return;
    }
    struct checkpoint *checkpoint = find_checkpoint(
        bridge, note->subject, frame.checkpoint.is_of_exports ? POLICY_EXPORT : POLICY_IMPORT);
    if (adopt(bridge, checkpoint, &frame.checkpoint)) {
        checkpoint->shared_version = checkpoint->version;
    }
}

/* ---- Between processes ---- */

bool
bridge_encode_unsent_checkpoint(
    const struct bridge *bridge, uint32_t link, struct instant now, struct buf *out)
{
    const struct checkpoint *checkpoint =
        bridge_link(bridge, link)->topics.checkpoints[POLICY_IMPORT];
    if (checkpoint == NULL || checkpoint->positions.count == 0) {
        return false;
    }
    LINK_EACH_SESSION (bridge_link(bridge, link), session) {
        if (!bridge->left && session->reachability.state == REACHABILITY_WORKING) {
            return false;
        }
    }
    append_frame(out, checkpoint, now);
    return !out->overflowed;
}

void
bridge_restore_checkpoint(
    struct bridge *bridge, uint32_t link, struct span frame, struct instant encoded_at)
{
    struct link_frame stored;
    if (link_decode(frame, &bridge->arena, &stored) != LINK_OK ||
        stored.type != LINK_FRAME_CHECKPOINT ||
        !checkpoints_assign(bridge, bridge_link(bridge, link), POLICY_IMPORT, true)) {
        return;
    }
    struct checkpoint *checkpoint = bridge_link(bridge, link)->topics.checkpoints[POLICY_IMPORT];
    if (checkpoint_write(
            bridge, checkpoint, &stored.checkpoint, break_of(&stored.checkpoint, encoded_at))) {
        checkpoint->is_own = false;
    }
}
