/* SPDX-License-Identifier: Apache-2.0 */
/* gap_list.c - see gap_list.h. */
#include "bridge/topics/coverage/gap_list.h"

#include "base/minmax.h"

static const struct {
    uint8_t weight;
    const char *text; /* follows the members, if the gap has any */
} causes[] = {
    [GAP_NO_EXPORTER] = { 3, "no exporting bridge was connected" },
    [GAP_CUT_OFF] = { 0, "no exporting bridge was connected" },
    [GAP_BESIDE_SIBLING] = { 3, "this bridge was away, and no sibling has sent in its place" },
    [GAP_NEW_WAY] = { 3, "the partner has changed to this way after its standby had run out" },
    [GAP_NEW_TOPICS] = { 0, "the servers' cached routes lacked topics that a policy had added" },
    [GAP_LOST_BACKLOG] = { 4, "an exporting bridge has returned without its backlog" },
    [GAP_REFUSED_WAY] = { 3, "the hub has changed to a path that the import policy refuses" },
    [GAP_SUBSCRIBERS_APART] = { 1,
        "it and its subscribers were cut off from the importing bridge" },
    [GAP_MEMBER_DOWN] = { 1, "it had failed or just started, and sent to no exporting bridge" },
    [GAP_MEMBER_SILENT] = { 1, "it has fallen silent, and this gap may last until it returns" },
    [GAP_MEMBER_APART] = { 2, "it was cut off from the exporting bridges" },
    [GAP_MEMBER_CLOCK] = { 2, "its clock ran ahead, which hides a bridge's subscription from it" },
};

struct reason
stream_gap_text(const struct stream_gap *gap)
{
    struct reason text = { "" };
    if (gap->members.text[0] != '\0') {
        reason_set(&text, "%s %s: ", gap->cause == GAP_REFUSED_WAY ? "origin" : "member",
            gap->members.text);
    } else if (gap->cause >= GAP_MEMBER_DOWN) {
        reason_set(&text, "a member: ");
    }
    reason_add(&text, "%s", causes[gap->cause].text);
    return text;
}

enum gap_cause
gap_cause_join(enum gap_cause a, enum gap_cause b)
{
    return causes[a].weight > causes[b].weight ? a : b;
}

struct gap_members
gap_members_of(struct span name)
{
    struct gap_members members = { "" };
    memcpy(members.text, name.data, min_u64(name.size, sizeof(members.text) - 1));
    return members;
}

static bool
names(struct span list, struct span member)
{
    for (size_t at = 0; at < list.size; at += span_find(span_after(list, at), ',') + 2) {
        const struct span rest = span_after(list, at);
        if (span_starts_with(rest, member) &&
            (rest.size == member.size || rest.data[member.size] == ',')) {
            return true;
        }
    }
    return false;
}

void
gap_members_join(struct gap_members *sum, const struct gap_members *other)
{
    const struct span known = span_from_text(sum->text);
    struct span added = span_from_text(other->text);
    if (known.size == 0 || added.size == 0) {
        sum->text[0] = '\0';
        return;
    }
    if (names(known, added) || names(known, SPAN("...")) ||
        known.size + sizeof(", ...") > sizeof(sum->text)) {
        return;
    }
    added = known.size + added.size + sizeof(", , ...") > sizeof(sum->text) ? SPAN("...") : added;
    sum->text[known.size] = ',';
    sum->text[known.size + 1] = ' ';
    memcpy(&sum->text[known.size + 2], added.data, added.size);
    sum->text[known.size + 2 + added.size] = '\0';
}

struct stream_gap
gap_list_newest(const struct link_topics *topics)
{
    return topics->streams.gap_count == 0 ? (struct stream_gap){ .from.ns = 0 }
                                          : topics->streams.gaps[0];
}

/* A full list forgets the oldest gap that raises no finding, or else the oldest. Without memory, only the log has the gap. */
static void
add(struct bridge *bridge, struct link_streams *streams, const struct stream_gap *gap)
{
    streams->gaps = streams->gaps != NULL
                        ? streams->gaps
                        : mem_take(&bridge->mem, GAPS_MAX * sizeof(*streams->gaps));
    if (streams->gaps == NULL) {
        return;
    }
    uint32_t slot = (uint32_t)min_u64(streams->gap_count, GAPS_MAX - 1);
    for (uint32_t i = 0; streams->gap_count == GAPS_MAX && i < GAPS_MAX; i++) {
        slot = causes[streams->gaps[i].cause].weight == 0 ? i : slot;
    }
    memmove(&streams->gaps[1], &streams->gaps[0], slot * sizeof(*gap));
    streams->gaps[0] = *gap;
    streams->gap_count += streams->gap_count < GAPS_MAX;
}

static bool
is_of_imports(const struct stream_gap *gap)
{
    return gap->cause == GAP_REFUSED_WAY || gap->cause == GAP_SUBSCRIBERS_APART;
}

/* The gap of a clock can reach hours ahead, and must not absorb the events of that time. */
static bool
are_of_one_kind(const struct stream_gap *a, const struct stream_gap *b)
{
    return is_of_imports(a) == is_of_imports(b) &&
           (a->cause == GAP_MEMBER_CLOCK) == (b->cause == GAP_MEMBER_CLOCK);
}

void
gap_list_report(struct bridge *bridge, struct link *link, struct stream_gap gap)
{
    struct link_streams *streams = &link->topics.streams;
    struct stream_gap *newest = streams->gaps;
    const struct reason text = stream_gap_text(&gap);
    gap.noticed_at = bridge->now.wall;
    if (gap.from.ns <= 0) {
        return; /* nothing was promised before it */
    }
    LOG_WARN(bridge->log, "topics.gap", LOG_SPAN("link", link_name(link)),
        LOG_U64("from_ms", (uint64_t)gap.from.ns / MS_NS),
        LOG_U64("until_ms", (uint64_t)gap.until.ns / MS_NS), LOG_TEXT("reason", text.text));
    if (newest == NULL || gap.from.ns > newest->until.ns || gap.until.ns < newest->from.ns ||
        !are_of_one_kind(newest, &gap)) {
        add(bridge, streams, &gap);
        return;
    }
    newest->from = gap.from.ns < newest->from.ns ? gap.from : newest->from;
    newest->until = gap.until.ns > newest->until.ns ? gap.until : newest->until;
    newest->noticed_at = gap.noticed_at;
    newest->cause = gap_cause_join(newest->cause, gap.cause);
    gap_members_join(&newest->members, &gap.members);
}

void
bridge_restore_gap(struct bridge *bridge, uint32_t link, struct stream_gap gap)
{
    add(bridge, &bridge_link(bridge, link)->topics.streams, &gap);
}

void
gap_list_destroy(struct bridge *bridge, struct link *link)
{
    struct link_streams *streams = &link->topics.streams;
    mem_give(
        &bridge->mem, streams->gaps, streams->gaps == NULL ? 0 : GAPS_MAX * sizeof(*streams->gaps));
    streams->gaps = NULL;
    streams->gap_count = 0;
}
