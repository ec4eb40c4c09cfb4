/* SPDX-License-Identifier: Apache-2.0 */
/* origin_samples.c - see origin_samples.h. */
#include "bridge/topics/origins/origin_samples.h"

#include "base/cursor.h"
#include "bridge/topics/origins/origin_marks.h"
#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/topic_rules.h"
#include "bridge/topics/transit/transit_demand.h"

#define MISSING_MAX 8u

static void
free_missing(struct bridge *bridge, struct origin *origin, struct missing_topic *missing)
{
    list_remove(&missing->in_origin);
    origin->missing_count--;
    mem_give(&bridge->mem, missing, sizeof(*missing) + missing->topic.size + missing->partner.size);
}

void
origin_samples_expire(struct bridge *bridge, struct origin *origin, struct instant now)
{
    LIST_EACH (struct missing_topic, missing, &origin->missing, in_origin) {
        if (instant_between(missing->sampled_at, now) >= ORIGIN_MISSING_NS ||
            origin_marks_cover(bridge, origin, missing->birth)) {
            free_missing(bridge, origin, missing);
        }
    }
}

/* `topic` has its name in our cluster, and `partner` has offered it. */
static void
check_sample(struct bridge *bridge, struct origin *origin, struct link_birth birth,
    struct span topic, struct span partner)
{
    /* The marks may not reach back to the sample. */
    if (origin->holder == NULL || origin->troubled_since.ns != INSTANT_NEVER.ns ||
        instant_between(origin->taken_at, bridge->now.mono) < PUBLICATION_WAIT_MAX_NS ||
        origin_marks_cover(bridge, origin, birth)) {
        return;
    }
    LIST_EACH (struct missing_topic, known, &origin->missing, in_origin) {
        if (span_equal(known->topic, topic)) {
            free_missing(bridge, origin, known);
        }
    }
    if (origin->missing_count == MISSING_MAX) {
        free_missing(bridge, origin, LIST_FIRST(struct missing_topic, &origin->missing, in_origin));
    }
    struct missing_topic *missing =
        mem_take(&bridge->mem, sizeof(*missing) + topic.size + partner.size);
    if (missing != NULL) {
        struct packer packer = pack_into(missing + 1, topic.size + partner.size);
        missing->topic = pack_text(&packer, topic);
        missing->partner = pack_text(&packer, partner);
        missing->birth = birth;
        missing->sampled_at = bridge->now.mono;
        list_push(&origin->missing, &missing->in_origin);
        origin->missing_count++;
    }
}

void
origin_samples_receive(
    struct bridge *bridge, struct session *session, const struct link_sample *sample)
{
    const struct span partner = link_federation(session->link);
    struct origin *origin = origins_find(
        bridge, link_origin_id(sample->path.count > 0 ? sample->path.items[0] : partner));
    if (origin == NULL ||
        !origin_samples_take_turn(bridge, &session->link->topics.sample_paces[POLICY_IMPORT])) {
        return;
    }
    struct link_way_names names;
    const struct link_way way = provenance_extend(
        session->link, &(struct link_way){ .path = sample->path, .hops_left = 1 }, &names);
    struct crossing crossing = { .session = session,
        .direction = POLICY_IMPORT,
        .topic = sample->topic,
        .way = sample->path.count == 0 ? SPAN_NONE : provenance_store(bridge, &way) };
    if ((sample->path.count > 0 && crossing.way.size == 0) ||
        topic_judge(bridge, &crossing) != TOPIC_PASSED) {
        return;
    }
    const struct span topic = crossing.verdict.out.identity.name;
    if (subscriptions_match(&bridge->topics.subscribers.table, topic) == NULL &&
        !transit_demands(bridge, origin, topic)) {
        return;
    }
    check_sample(bridge, origin, sample->birth, topic, partner);
    if (origin->is_held_by_sibling) {
        buf_reset(&bridge->out);
        buf_add_u64(&bridge->out, sample->birth.key);
        buf_add_u64(&bridge->out, sample->birth.stamp);
        buf_add_u16(&bridge->out, (uint16_t)partner.size);
        buf_add(&bridge->out, partner);
        buf_add(&bridge->out, topic);
        (void)sibling_notes_send(bridge, SIBLING_NOTE_SAMPLE, origin->federation);
    }
}

/* The subject of the note is the origin. It has the birth, and the partner behind its u16 size; the rest is the topic. */
void
origin_samples_receive_shared(struct bridge *bridge, const struct sibling_note *note)
{
    struct cursor cursor = cursor_over(note->bytes);
    struct link_birth birth = { .key = cursor_u64(&cursor) };
    birth.stamp = cursor_u64(&cursor);
    const struct span partner = cursor_bytes(&cursor, cursor_u16(&cursor));
    struct origin *origin = cursor.failed || cursor.rest.size > NAME_SIZE_MAX
                                ? NULL
                                : origins_find(bridge, link_origin_id(note->subject));
    if (origin != NULL) {
        check_sample(bridge, origin, birth, cursor.rest, partner);
    }
}
