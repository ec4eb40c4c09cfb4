/* SPDX-License-Identifier: Apache-2.0 */
/* stream_gaps.c - see stream_gaps.h. */
#include "bridge/topics/stream_gaps.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/sibling_notes.h"
#include "bridge/topics/streams.h"
#include "core/member/topics/publication_hold.h"

/* The note is one u64: covered_since() of its sender. */
#define NOTE_TOPIC "mpreg.bridge.coverage"

/* After the process knows its cluster, the notes of all siblings arrive within this time. */
#define HEARING_NS (3 * SEC_NS)

/* A node says that it has held publications on its own connection, which may open after the process knows its cluster. */
#define HANDOVER_NS SEC_NS

/* A process that has run for this long has reported its gap, so a sibling that starts later does not report it again. */
#define SETTLED_NS (300 * SEC_NS)

const char *
stream_gap_text(enum gap_cause cause)
{
    return cause == GAP_NEW_WAY
               ? "the partner has changed to this way after its standby had run out"
               : "no exporting bridge was connected";
}

void
stream_gaps_report(struct bridge *bridge, struct link *link, struct wall from, struct wall until,
    enum gap_cause cause)
{
    link->topics.streams.gap = (struct stream_gap){ from, until, bridge->now.mono, cause };
    LOG_WARN(bridge->log, "topics.gap", LOG_SPAN("link", link_name(link)),
        LOG_U64("from_ms", (uint64_t)from.ns / MS_NS),
        LOG_U64("until_ms", (uint64_t)until.ns / MS_NS),
        LOG_TEXT("reason", stream_gap_text(cause)));
}

/* ---- Between two processes ---- */

bool
stream_gaps_knows_handover(const struct bridge *bridge)
{
    return publication_hold_has_resumed(bridge->member) ||
           instant_between(bridge->topics.coverage.known_at, bridge->now.mono) >= HANDOVER_NS;
}

/* The stamp since which some bridge of the cluster has run without a break; 0: no break is known. */
static uint64_t
covered_since(const struct bridge *bridge)
{
    const struct coverage *coverage = &bridge->topics.coverage;
    uint64_t own = publication_hold_has_resumed(bridge->member)
                       ? 0
                       : wall_between((struct wall){ 0 }, bridge->topics.joined_at);
    return coverage->has_sibling_note ? min_u64(own, coverage->heard_since) : own;
}

static bool
is_settled(const struct bridge *bridge)
{
    return bridge->topics.knows_cluster &&
           instant_between(bridge->topics.coverage.known_at, bridge->now.mono) > SETTLED_NS;
}

/* A sibling before 0.6.0 sends no note, and counts as having run all the time. */
static void
judge_start(struct bridge *bridge, struct link *link)
{
    const struct coverage *coverage = &bridge->topics.coverage;
    uint64_t from = link->topics.streams.resumed_stamp;
    if (from == 0 || !stream_gaps_knows_handover(bridge) ||
        (coverage->had_sibling_at_start &&
            (!coverage->has_sibling_note ||
                instant_between(coverage->known_at, bridge->now.mono) < HEARING_NS))) {
        return;
    }
    link->topics.streams.resumed_stamp = 0;
    if (from < covered_since(bridge)) {
        stream_gaps_report(bridge, link, (struct wall){ (int64_t)from },
            (struct wall){ (int64_t)covered_since(bridge) }, GAP_NO_EXPORTER);
    }
}

void
stream_gaps_note_first_term(
    struct bridge *bridge, struct link *link, const struct checkpoint *checkpoint)
{
    link->topics.streams.resumed_stamp = positions_newest(&checkpoint->positions);
    judge_start(bridge, link);
}

void
stream_gaps_receive_note(
    struct bridge *bridge, const struct pubsub_publish *message, struct span from_url)
{
    struct coverage *coverage = &bridge->topics.coverage;
    struct cursor cursor =
        cursor_over(sibling_notes_read(bridge, SPAN(NOTE_TOPIC), message, from_url));
    uint64_t since = cursor_u64(&cursor);
    if (!cursor.failed &&
        (!coverage->has_sibling_note || (since < coverage->heard_since && !is_settled(bridge)))) {
        coverage->has_sibling_note = true;
        coverage->heard_since = since;
        coverage->is_note_sent = false;
    }
}

/* ---- Within one process ---- */

/* The cluster may have been down as a whole, and then nothing was published. So this gap raises no alert. */
static void
follow_cut(struct bridge *bridge)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (bridge->health.is_cut_off && coverage->cut_from.ns == 0) {
        coverage->cut_from.ns =
            (int64_t)max_u64(bridge->topics.stamp, (uint64_t)bridge->topics.joined_at.ns);
    }
    if (bridge->health.is_cut_off || coverage->cut_from.ns == 0) {
        return;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.sides[POLICY_EXPORT].accepts &&
            !streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS)) {
            stream_gaps_report(bridge, link, coverage->cut_from, bridge->now.wall, GAP_CUT_OFF);
        }
    }
    coverage->cut_from.ns = 0;
}

void
stream_gaps_review(struct bridge *bridge)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (!bridge->topics.knows_cluster || bridge->topics.exporting_count == 0) {
        return;
    }
    follow_cut(bridge);
    BRIDGE_EACH_LINK (bridge, link) {
        judge_start(bridge, link);
    }
    if (!coverage->is_note_sent) {
        buf_reset(&bridge->out);
        buf_add_u64(&bridge->out, is_settled(bridge) ? 0 : covered_since(bridge));
        coverage->is_note_sent =
            sibling_notes_send(bridge, SPAN(NOTE_TOPIC), bridge->config.federation);
    }
}
