/* SPDX-License-Identifier: Apache-2.0 */
/* keep_marks.c - see keep_marks.h. */
#include "bridge/topics/keep/keep_marks.h"

#include "base/minmax.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/streams/streams.h"

/* A sibling that has sent publications this much newer than a record will not send that record. */
#define PASSED_OVER_NS (60 * SEC_NS)

/* After a search of more records, the next checkpoint waits this long for each. So a partner cannot keep the bridge searching. */
#define FREE_SEARCH_COUNT 4096u
#define SEARCH_PAUSE_NS   200u

void
keep_marks_destroy(struct bridge *bridge, struct kept_stream *stream)
{
    mem_give(&bridge->mem, stream->marks, stream->mark_count * sizeof(*stream->marks));
    stream->marks = NULL;
    stream->mark_count = 0;
    stream->missing_count = 0;
}

/* NULL: the source has no position. */
static struct keep_mark *
find_mark(const struct kept_stream *stream, uint64_t source)
{
    uint32_t low = 0;
    uint32_t high = stream->mark_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (stream->marks[middle].position.source == source) {
            return &stream->marks[middle];
        }
        if (stream->marks[middle].position.source < source) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return NULL;
}

/* Replace the marks by the stream's positions. *new_count of them were not known. false: no memory. */
static bool
take_positions(struct bridge *bridge, struct kept_stream *stream, const struct positions *positions,
    uint32_t *new_count)
{
    uint32_t count = 0;
    uint32_t missing_count = 0;
    for (uint32_t i = 0; i < positions->count; i++) {
        count += positions->items[i].stream == stream->id;
    }
    struct keep_mark *marks = count == 0 ? NULL : mem_take(&bridge->mem, count * sizeof(*marks));
    if (marks == NULL && count > 0) {
        return false;
    }
    stream->newest_mark = 0;
    for (uint32_t i = 0, taken = 0; taken < count; i++) {
        const struct link_position *position = &positions->items[i];
        if (position->stream != stream->id) {
            continue;
        }
        const struct keep_mark *former = find_mark(stream, position->source);
        bool is_known =
            former != NULL && memcmp(&former->position, position, sizeof(*position)) == 0;
        marks[taken] = is_known ? *former
                                : (struct keep_mark){ .position = *position,
                                      .known_at = stream->spool.next.number };
        *new_count += !is_known;
        missing_count += marks[taken++].found_end == 0;
        stream->newest_mark = max_u64(stream->newest_mark, position->stamp);
    }
    keep_marks_destroy(bridge, stream);
    stream->marks = marks;
    stream->mark_count = count;
    stream->missing_count = missing_count;
    return true;
}

/* ---- Searching ---- */

struct search {
    uint64_t found_end; /* the highest of the marks that it has found */
    uint64_t own_end; /* likewise, of those that name a record which the present reader has sent */
    size_t visited;
};

/* A publisher may repeat itself exactly. `record` becomes its last copy after the cursor that is not newer than `stamp`. */
static void
find_last_copy(const struct spool *spool, struct spool_cursor cursor, uint64_t stamp,
    struct spool_record *record, struct search *search)
{
    struct spool_record next;
    while (spool_peek_any(spool, &cursor, &next) && next.publication.stamp <= stamp) {
        spool_pass(&cursor, &next);
        search->visited++;
        if (next.publication.source == record->publication.source &&
            next.publication.digest == record->publication.digest) {
            *record = next;
        }
    }
}

/* Move the cursor until `count` more marks are found, or up to the record with the number `end`. */
static void
search_records(struct kept_stream *stream, struct spool_cursor *cursor, uint64_t end,
    uint32_t count, struct search *search)
{
    struct spool_record record;
    while (count > 0 && spool_peek_any(&stream->spool, cursor, &record) && record.number < end) {
        struct keep_mark *mark = find_mark(stream, record.publication.source);
        spool_pass(cursor, &record);
        search->visited++;
        if (mark == NULL || mark->found_end != 0 ||
            mark->position.digest != record.publication.digest) {
            continue;
        }
        find_last_copy(&stream->spool, *cursor, mark->position.stamp, &record, search);
        bool is_sent = record.number < stream->spool.sending.place.number;
        mark->found_end = record.number + 1;
        search->found_end = max_u64(search->found_end, mark->found_end);
        if (is_sent && mark->position.stamp == record.publication.stamp) {
            search->own_end = max_u64(search->own_end, mark->found_end);
        }
        stream->missing_count--;
        count--;
    }
}

/* The probable result of a record that a sibling has sent: TOPIC_PASSED if the policy accepts it and the partner wants it. */
static enum topic_result
guess_result(
    struct bridge *bridge, const struct kept_stream *stream, const struct spool_record *record)
{
    struct crossing crossing = keep_crossing(stream, record);
    enum topic_result result = topic_judge(bridge, &crossing);
    if (result != TOPIC_PASSED) {
        return result == TOPIC_DENIED ? TOPIC_DENIED : TOPIC_PASSED;
    }
    return interest_of_link(bridge, stream->link, crossing.verdict.out.identity.name) ==
                       INTEREST_UNWANTED ||
                   interest_filters_out(stream->link, crossing.verdict.out.identity.name)
               ? TOPIC_NO_INTEREST
               : TOPIC_PASSED;
}

/* Whether the record's file was away while the stream went on. A later position then does not show that the partner has it. */
static bool
is_put_back(const struct kept_stream *stream, const struct spool_record *record)
{
    return record->publication.stamp <= stream->settled_stamp;
}

/* Sending such a record moves the partner's position back. Beside a sibling, that would repeat what the sibling has sent. */
static bool
is_sent_late(const struct bridge *bridge, const struct kept_stream *stream,
    const struct spool_record *record)
{
    return is_put_back(stream, record) && !bridge->topics.has_met_sibling;
}

void
keep_marks_confirm(
    struct bridge *bridge, struct kept_stream *stream, const struct spool_record *record)
{
    uint64_t stamp = record->publication.stamp;
    enum topic_result result =
        record->number < stream->sent_end ? TOPIC_PASSED : guess_result(bridge, stream, record);
    bool is_skipped = record->number >= stream->sent_end &&
                      (is_put_back(stream, record) ||
                          (stream->skipped.from < stamp && stamp <= stream->skipped.until));
    keep_settle(
        bridge, stream, record, is_skipped && result == TOPIC_PASSED ? TOPIC_UNCERTAIN : result);
}

static void
confirm_found(struct bridge *bridge, struct kept_stream *stream, struct search *search)
{
    struct spool_cursor cursor = stream->spool.head;
    struct spool_record record;
    while (spool_peek(&stream->spool, &cursor, &record) && record.number < search->found_end) {
        const struct keep_mark *mark = find_mark(stream, record.publication.source);
        /* One reader sends in order, so its position also covers sources that a full checkpoint has forgotten. */
        if (record.number < search->own_end || (mark != NULL && record.number < mark->found_end)) {
            keep_marks_confirm(bridge, stream, &record);
        }
        spool_pass(&cursor, &record);
        search->visited++;
    }
}

/* ---- Positions that are not found ---- */

static bool
is_all_in_window(const struct spool *spool)
{
    return spool_window_end(spool).number == spool->next.number;
}

/* Whether the window is too short to tell that a position is not near its head. */
static bool
awaits_disk(const struct spool *spool)
{
    return !is_all_in_window(spool) && spool->window_size < spool->window_size_max / 2;
}

/* Whether the record is from before a gap, and the stamp is not. The bridge has then missed that publication. */
static bool
is_before_gap(const struct kept_stream *stream, const struct spool_record *record, uint64_t stamp)
{
    bool is_before = false;
    for (uint32_t i = 0; i <= stream->gap_count; i++) {
        const struct keep_gap *gap = i < stream->gap_count ? &stream->gaps[i] : &stream->last_gap;
        is_before = is_before || (record->publication.stamp <= gap->from && gap->from < stamp);
    }
    return is_before;
}

/* Whether the stamps put the record before the mark. A position from the future shows that this bridge's clock is behind. */
static bool
seems_covered(const struct bridge *bridge, const struct kept_stream *stream,
    const struct keep_mark *mark, const struct spool_record *record)
{
    const struct spool *spool = &stream->spool;
    uint64_t stamp = mark->position.stamp;
    return record->number < mark->known_at && stamp <= keep_now(bridge) + STAMP_MARGIN_NS &&
           (record->publication.stamp + STAMP_MARGIN_NS < stamp ||
               (!is_all_in_window(spool) && spool->window_stamp < stamp) ||
               is_before_gap(stream, record, stamp));
}

enum keep_coverage
keep_marks_evaluate(const struct bridge *bridge, const struct kept_stream *stream,
    const struct spool_record *record)
{
    const struct spool *spool = &stream->spool;
    const struct keep_mark *mark =
        stream->missing_count == 0 ? NULL : find_mark(stream, record->publication.source);
    if (mark == NULL || mark->found_end != 0) {
        return KEEP_NOT_COVERED;
    }
    if (awaits_disk(spool)) {
        return record->publication.stamp - min_u64(record->publication.stamp, STAMP_MARGIN_NS) <=
                       mark->position.stamp
                   ? KEEP_UNDECIDED
                   : KEEP_NOT_COVERED;
    }
    if (!is_sent_late(bridge, stream, record) && seems_covered(bridge, stream, mark, record)) {
        return KEEP_COVERED;
    }
    return streams_awaits_node(bridge, stream->link, record->publication.node_id)
               ? KEEP_UNDECIDED
               : KEEP_NOT_COVERED;
}

/* Only a sibling has positions beyond a record that this bridge has not sent. It has dropped that record, or never had it. */
static bool
is_passed_over(const struct bridge *bridge, const struct kept_stream *stream,
    const struct spool_record *record)
{
    const struct keep_gap *gap = &stream->sibling.last_gap;
    uint64_t stamp = record->publication.stamp;
    /* The sibling sends what it has of its gap, and then leaves the rest of that time to this bridge. */
    stamp = gap->from < stamp ? max_u64(stamp, gap->until) : stamp;
    return stream->reader.session == NULL && !awaits_disk(&stream->spool) &&
           !is_sent_late(bridge, stream, record) &&
           stream->newest_mark <= keep_now(bridge) + STAMP_MARGIN_NS &&
           stamp + PASSED_OVER_NS < stream->newest_mark;
}

/* The kept stream of the rule that accepts a record now, or NULL. */
static const struct kept_stream *
stream_of_rule(const struct kept_stream *stream, const struct crossing *crossing)
{
    return stream->link->topics.sides[POLICY_EXPORT].rules[crossing->verdict.rule].kept;
}

/*
 * Siblings reload in turn. If the sending one has renamed a rule first, it has sent this bridge's last records of the former rule in the
 * stream of the new one. That holds for a record after that sibling's last gap, once its own former backlog is gone.
 */
static bool
is_sent_under_new_rule(
    struct bridge *bridge, const struct kept_stream *stream, const struct spool_record *record)
{
    if (stream->rule != POLICY_NO_RULE ||
        instant_between(stream->sibling.heard_at, bridge->now.mono) < SIBLINGS_HEARD_NS) {
        return false;
    }
    struct crossing crossing = keep_crossing(stream, record);
    const struct kept_stream *successor =
        topic_judge(bridge, &crossing) == TOPIC_PASSED ? stream_of_rule(stream, &crossing) : NULL;
    const struct keep_mark *mark =
        successor == NULL ? NULL : find_mark(successor, record->publication.source);
    return mark != NULL && mark->found_end != 0 &&
           mark->position.stamp > record->publication.stamp &&
           successor->kept_elsewhere_since != 0 &&
           !instant_reached(successor->kept_elsewhere_until, bridge->now.mono) &&
           record->publication.stamp >
               max_u64(successor->kept_elsewhere_since, stream->sibling.last_gap.until);
}

/* Longer than this bridge needs to take over from a sibling that hangs, or whose host is silent. */
#define TAKEOVER_NS (4 * SIBLINGS_HEARD_NS)

/*
 * Siblings stop keeping in turn. Whether the sending one has stopped first, and has taken the record into its log, whose positions
 * confirm no backlog. That holds for a record after that sibling's last gap, once its own backlog is empty. A young record stays, since
 * the sibling may yet fail before it has sent it.
 */
static bool
is_sent_without_keep(
    struct bridge *bridge, const struct kept_stream *stream, const struct spool_record *record)
{
    const struct checkpoint *checkpoint = stream->link->topics.checkpoints[POLICY_EXPORT];
    uint64_t stamp = record->publication.stamp;
    if ((stream->rule != POLICY_NO_RULE && stream->consent_ns > 0) ||
        stream->reader.session != NULL || record->number < stream->sent_end || checkpoint == NULL ||
        stream->kept_elsewhere_since == 0 || stream->sibling.oldest_stamp != 0 ||
        stamp <= max_u64(stream->kept_elsewhere_since, stream->sibling.last_gap.until) ||
        keep_age_of(stream, record, bridge->now) < TAKEOVER_NS) {
        return false;
    }
    struct crossing crossing = keep_crossing(stream, record);
    if (topic_judge(bridge, &crossing) != TOPIC_PASSED) {
        return false;
    }
    const struct kept_stream *successor = stream_of_rule(stream, &crossing);
    if (successor != NULL && successor->consent_ns > 0) {
        return false;
    }
    const struct positions *positions = &checkpoint->positions;
    for (uint32_t i = positions_seek(positions, record->publication.source, LINK_ALL_STREAMS);
         i < positions->count && positions->items[i].source == record->publication.source; i++) {
        /* The sibling has stamped its copy itself. */
        if (!link_position_is_kept(&positions->items[i]) &&
            positions->items[i].stamp > stamp - STAMP_MARGIN_NS) {
            return true;
        }
    }
    return false;
}

/*
 * Whether the policy denies a record that the sending sibling no longer had at its last note.
 * No position follows a denied record, and one after a change of policy would call it delivered.
 */
static bool
is_withheld(
    struct bridge *bridge, const struct kept_stream *stream, const struct spool_record *record)
{
    const struct keep_sibling *sibling = &stream->sibling;
    return stream->reader.session == NULL &&
           !instant_reached(stream->kept_elsewhere_until, sibling->heard_at) &&
           (sibling->oldest_stamp == 0 ||
               sibling->oldest_stamp > record->publication.stamp + STAMP_MARGIN_NS) &&
           keep_age_of(stream, record, bridge->now) >
               instant_between(sibling->heard_at, bridge->now.mono) &&
           guess_result(bridge, stream, record) == TOPIC_DENIED;
}

/* Settle the head by the stamps. true: it has moved. */
static bool
settle_head(struct bridge *bridge, struct kept_stream *stream)
{
    struct spool_cursor cursor = stream->spool.head;
    struct spool_record record;
    if (!spool_peek(&stream->spool, &cursor, &record)) {
        return false;
    }
    enum keep_coverage coverage = keep_marks_evaluate(bridge, stream, &record);
    if (coverage == KEEP_COVERED || is_sent_under_new_rule(bridge, stream, &record)) {
        keep_marks_confirm(bridge, stream, &record);
    } else if (coverage == KEEP_NOT_COVERED && is_passed_over(bridge, stream, &record)) {
        enum topic_result result = guess_result(bridge, stream, &record);
        keep_settle(bridge, stream, &record, result == TOPIC_PASSED ? TOPIC_UNCERTAIN : result);
    } else if (is_sent_without_keep(bridge, stream, &record)) {
        keep_settle(bridge, stream, &record, TOPIC_NOT_CARRIER);
    } else if (is_withheld(bridge, stream, &record)) {
        /* The sibling has counted the loss, unless it never had the record. */
        const struct keep_gap *gap = &stream->sibling.last_gap;
        uint64_t stamp = record.publication.stamp;
        keep_settle(bridge, stream, &record,
            record.number < stream->sent_end           ? TOPIC_UNCERTAIN
            : gap->from < stamp && stamp <= gap->until ? TOPIC_DISCARDED
                                                       : TOPIC_DENIED);
    } else {
        return false;
    }
    keep_advance(bridge, stream);
    return true;
}

bool
keep_marks_follow(struct bridge *bridge, struct kept_stream *stream)
{
    const struct checkpoint *checkpoint = stream->link->topics.checkpoints[POLICY_EXPORT];
    struct spool *spool = &stream->spool;
    struct search search = { .visited = 0 };
    if (checkpoint != NULL && checkpoint->version != stream->checkpoint_version) {
        struct spool_cursor cursor = spool->head;
        uint32_t new_count = 0;
        /* The positions may cover records that a sibling has passed over while this bridge was away. */
        if (stream->restored_count > 0 &&
            (!bridge->topics.knows_cluster || keep_awaits_first_note(bridge, stream))) {
            return false;
        }
        if (!instant_reached(stream->search_at, bridge->now.mono)) {
            keep_wake_at(bridge, stream->search_at);
            return false;
        }
        if (!take_positions(bridge, stream, &checkpoint->positions, &new_count)) {
            return false;
        }
        stream->checkpoint_version = checkpoint->version;
        if (new_count > 0) {
            stream->live_term = 0;
            stream->yields_since.ns = 0;
        }
        search_records(stream, &cursor, spool->searched.place.number, new_count, &search);
    }
    /* A head that moves lets the window grow, so the search goes on. */
    do {
        search_records(stream, &spool->searched, UINT64_MAX, stream->missing_count, &search);
        if (search.found_end != 0) {
            confirm_found(bridge, stream, &search);
            keep_advance(bridge, stream);
            search.found_end = 0;
        }
    } while ((stream->missing_count > 0 &&
                 spool->searched.place.number < spool_window_end(spool).number) ||
             ((stream->mark_count > 0 || stream->rule == POLICY_NO_RULE ||
                  stream->reader.session == NULL) &&
                 settle_head(bridge, stream)));
    if (search.visited > FREE_SEARCH_COUNT) {
        stream->search_at = instant_after(bridge->now.mono, search.visited * SEARCH_PAUSE_NS);
    }
    return true;
}
