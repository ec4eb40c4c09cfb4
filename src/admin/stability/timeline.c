/* SPDX-License-Identifier: Apache-2.0 */
/*
 * timeline.c - see timeline.h.
 *
 * Runs and the marks of a link become segments, which say who serves the link. A walk combines
 * these with the marks of one function, so an outage of a link needs no mark in its functions.
 */
#include "admin/stability/timeline.h"

#include <stdlib.h>

/* A function that goes and returns with its link does so within this time of it. */
#define WITH_LINK_MS 1000

/* The start or end of a run. */
struct edge {
    int64_t at_ms;
    uint8_t witness;
    int8_t change;
    bool ends_record;
};

/* A part of the timeline, which lasts until the next. The masks have a bit for each witness. */
struct segment {
    int64_t at_ms;
    uint64_t running;
    uint64_t serving;
    struct record_state state;
};

/* The last mark of each witness. */
struct reader {
    const struct record_subject *subject;
    uint32_t next;
    int64_t next_ms;
    uint64_t known;
    uint64_t up;
    uint64_t held;
    uint64_t absent;
    bool is_retired;
    struct record_state states[RECORD_WITNESSES_MAX];
    int64_t marked_ms[RECORD_WITNESSES_MAX];
    int64_t held_since_ms[RECORD_WITNESSES_MAX];
};

static uint64_t
with_bit(uint64_t mask, uint8_t witness, bool is_set)
{
    return (mask & ~(UINT64_C(1) << witness)) | (uint64_t)is_set << witness;
}

static void
read_marks(struct reader *reader, int64_t until_ms)
{
    const struct record_subject *subject = reader->subject;
    for (; reader->next < subject->mark_count && subject->marks[reader->next].at_ms <= until_ms;
         reader->next++) {
        const struct record_mark *mark = &subject->marks[reader->next];
        uint8_t witness = mark->witness;
        if (mark->state.reason == RECORD_RETIRED) {
            reader->is_retired = true;
            continue;
        }
        if ((reader->held >> witness & 1) == 0) {
            reader->held_since_ms[witness] = mark->at_ms;
        }
        reader->marked_ms[witness] = mark->at_ms;
        reader->states[witness] = mark->state;
        reader->known = with_bit(reader->known, witness, true);
        reader->up = with_bit(reader->up, witness, mark->state.reason == RECORD_UP);
        reader->held = with_bit(reader->held, witness, record_state_is_held(mark->state));
        reader->absent = with_bit(reader->absent, witness, mark->state.reason == RECORD_ABSENT);
    }
    reader->next_ms =
        reader->next < subject->mark_count ? subject->marks[reader->next].at_ms : INT64_MAX;
}

/* Where witnesses disagree, the lowest rank explains the outage. All siblings choose alike. */
static uint32_t
rank_of(struct record_state state)
{
    uint32_t vagueness = state.reason == RECORD_ABSENT        ? 5
                         : state.reason == RECORD_BRIDGE_DOWN ? 4
                         : state.reason == PRUNE_UNKNOWN      ? 3
                         : state.party == RECORD_PARTY_BRIDGE
                             ? 2
                             : state.reason == PRUNE_WITHDRAWN || state.reason == PRUNE_LINK_DOWN;
    return vagueness << 16 | (uint32_t)state.reason << 8 | state.party;
}

/* `witnesses` is not 0. */
static int
best_witness(const struct reader *reader, uint64_t witnesses)
{
    int best = __builtin_ctzll(witnesses);
    while ((witnesses &= witnesses - 1) != 0) {
        int other = __builtin_ctzll(witnesses);
        best = rank_of(reader->states[other]) < rank_of(reader->states[best]) ? other : best;
    }
    return best;
}

static uint64_t
marked_since(const struct reader *reader, uint64_t witnesses, int64_t since_ms)
{
    for (uint64_t rest = witnesses; rest != 0; rest &= rest - 1) {
        uint8_t witness = (uint8_t)__builtin_ctzll(rest);
        witnesses = with_bit(witnesses, witness, reader->marked_ms[witness] >= since_ms);
    }
    return witnesses;
}

/*
 * The witnesses that have a mark since the last of them got the function. An older mark is about
 * an earlier loss, as that of a sibling whose newer marks are still under way.
 */
static uint64_t
witnesses_of_last_loss(const struct reader *reader, uint64_t witnesses)
{
    int64_t returned_ms = 0;
    for (uint64_t rest = witnesses; rest != 0; rest &= rest - 1) {
        returned_ms = later_ms(returned_ms, reader->held_since_ms[__builtin_ctzll(rest)]);
    }
    return marked_since(reader, witnesses, returned_ms);
}

/* ---- Segments ---- */

static int
compare_edges(const void *left, const void *right)
{
    const struct edge *a = left;
    const struct edge *b = right;
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

static void
sort_edges(struct record *record)
{
    uint64_t live = record->live;
    buf_reset(&record->edges);
    for (uint32_t i = record->run_count; i-- > 0;) {
        const struct record_run *run = &record->runs[i];
        bool continues = (live >> run->witness & 1) != 0 && !run->ends_record;
        const struct edge edges[] = { { run->since_ms, run->witness, 1, false },
            { run->until_ms, run->witness, -1, run->ends_record } };
        buf_add(&record->edges, span_from(edges, (continues ? 1 : 2) * sizeof(*edges)));
        live = with_bit(live, run->witness, false);
    }
    if (record->edges.size > 0) {
        qsort(record->edges.data, record->edges.size / sizeof(struct edge), sizeof(struct edge),
            compare_edges);
    }
}

/* `segment` has its time and who runs. *is_removed: the last bridge that knew the link had removed it. */
static void
evaluate_link(
    struct segment *segment, const struct reader *reader, bool is_recorded, bool *is_removed)
{
    uint64_t witnesses = segment->running & reader->known;
    /* Where the link's past was dropped, its functions keep theirs. */
    segment->serving =
        segment->running & (segment->at_ms < reader->subject->floor_ms ? UINT64_MAX : reader->up);
    if (segment->serving != 0 || witnesses != 0) {
        segment->state = segment->serving != 0 ? RECORD_STATE(RECORD_UP, NONE)
                                               : reader->states[best_witness(reader, witnesses)];
        *is_removed = segment->state.reason == RECORD_ABSENT;
    } else {
        segment->state = *is_removed || !is_recorded ? RECORD_STATE(RECORD_ABSENT, NONE)
                                                     : RECORD_STATE(RECORD_BRIDGE_DOWN, BRIDGE);
    }
}

static void
build_segments(struct record *record, const struct record_link *link)
{
    if (record->edges.size == 0 || record->edges.overflowed) {
        sort_edges(record);
    }
    const struct edge *edges = (const void *)record->edges.data;
    size_t edge_count = record->edges.size / sizeof(*edges);
    struct reader reader = { .subject = link->subject };
    struct segment segment = { .at_ms = 0 };
    int runs[RECORD_WITNESSES_MAX] = { 0 };
    bool is_removed = true;
    bool is_recorded = false;
    buf_reset(&record->segments);
    for (size_t next = 0; segment.at_ms != INT64_MAX;) {
        for (; next < edge_count && edges[next].at_ms <= segment.at_ms; next++) {
            uint8_t witness = edges[next].witness;
            runs[witness] += edges[next].change;
            segment.running = with_bit(segment.running, witness, runs[witness] > 0);
            is_recorded = is_recorded && !edges[next].ends_record;
        }
        is_recorded = is_recorded || segment.running != 0;
        read_marks(&reader, segment.at_ms);
        evaluate_link(&segment, &reader, is_recorded, &is_removed);
        buf_add(&record->segments, span_from(&segment, sizeof(segment)));
        int64_t next_ms =
            earlier_ms(reader.next_ms, next < edge_count ? edges[next].at_ms : INT64_MAX);
        segment.at_ms = segment.at_ms < link->subject->floor_ms
                            ? earlier_ms(next_ms, link->subject->floor_ms)
                            : next_ms;
    }
    record->segments_of = record->segments.overflowed || record->edges.overflowed ? NULL : link;
}

/* ---- Walks ---- */

struct walk {
    struct reader reader;
    struct window window;
    timeline_visit *visit;
    void *owner;
    bool has_crossed;     /* a witness has had it, even if unreachable, with a working link */
    bool is_absent;       /* or retired: outages of its link do not count for it */
    struct period period; /* the present one; its reason is RECORD_ABSENT if there is none */
    struct record_state stretch; /* the present state within an outage */
    int64_t served_ms;           /* the end of the last time in which it was served */
    int64_t stretch_ms;
    int64_t longest_ms;
    int64_t alone_ms; /* the part of the outage in which the link had none */
};

/*
 * Whether these witnesses already rejected the function by policy while a sibling served it, and
 * a running sibling without the link knows more. Their rejection then does not explain the loss:
 * siblings never lose or regain a link in the same millisecond.
 */
static bool
is_earlier_rejection(const struct walk *walk, const struct segment *segment, uint64_t witnesses)
{
    const struct reader *reader = &walk->reader;
    uint64_t others = segment->running & ~segment->serving & reader->known & ~reader->absent;
    for (uint64_t rest = witnesses; rest != 0; rest &= rest - 1) {
        if (reader->states[__builtin_ctzll(rest)].reason != PRUNE_POLICY_REJECTED) {
            return false;
        }
    }
    return marked_since(reader, witnesses, walk->served_ms) == 0 &&
           ((others & reader->held) | marked_since(reader, others, walk->served_ms)) != 0;
}

/* The state of a function that nobody serves. */
static struct record_state
evaluate_function(const struct walk *walk, const struct segment *segment, int64_t *held_since_ms)
{
    const struct reader *reader = &walk->reader;
    uint64_t witnesses = segment->serving & reader->known;
    bool is_current = witnesses != 0 && !is_earlier_rejection(walk, segment, witnesses);
    witnesses = is_current ? witnesses : segment->running & reader->known;
    if (reader->is_retired || (is_current && (witnesses & reader->absent) != 0) ||
        (witnesses != 0 && (witnesses & ~reader->absent) == 0)) {
        return RECORD_STATE(RECORD_RETIRED, NONE);
    }
    if (walk->period.state.is_gone) {
        return walk->period.state;
    }
    if (witnesses != 0 && (witnesses & reader->held) == 0) {
        /* Without the link, a mark counts only if nobody has served the function since. */
        witnesses = is_current ? witnesses_of_last_loss(reader, witnesses)
                               : marked_since(reader, witnesses, walk->served_ms);
        if (witnesses != 0) {
            int best = best_witness(reader, witnesses);
            *held_since_ms = reader->held_since_ms[best];
            return reader->states[best];
        }
    }
    if (is_current) {
        return reader->states[best_witness(reader, witnesses & reader->held)];
    }
    if (segment->serving == 0) {
        return segment->state;
    }
    /* The link is served only by bridges that never had the function, or that reject it. */
    return walk->period.state.reason == RECORD_ABSENT ? walk->period.state
                                                      : RECORD_STATE(RECORD_UNREACHABLE, BRIDGE);
}

static void
end_period(struct walk *walk, int64_t at_ms)
{
    walk->period.until_ms = at_ms;
    if (walk->period.state.reason != RECORD_ABSENT && at_ms >= walk->window.since_ms &&
        walk->period.since_ms < walk->window.until_ms) {
        walk->visit(walk->owner, &walk->period);
    }
}

static bool
is_outage(struct record_state state)
{
    return state.reason != RECORD_UP && state.reason != RECORD_ABSENT;
}

static bool
may_follow_link(struct record_state state)
{
    return !state.is_gone || state.reason == PRUNE_LINK_DOWN ||
           state.reason == PRUNE_STALE_TIMEOUT || state.reason == PRUNE_OPERATOR ||
           state.reason == PRUNE_LIMIT_EXCEEDED;
}

/* The silence before a break belongs to the break. */
static void
extend_outage(struct walk *walk, struct record_state state, int64_t length_ms)
{
    bool continues = state.reason == walk->stretch.reason ||
                     (state.reason == PRUNE_LINK_DOWN && walk->stretch.reason == RECORD_STALLED);
    walk->stretch = state;
    walk->stretch_ms = (continues ? walk->stretch_ms : 0) + length_ms;
    if (walk->stretch_ms >= walk->longest_ms || state.is_gone) {
        walk->longest_ms = walk->stretch_ms;
        walk->period.state = state;
    }
}

/* Add a time in which neither the segment nor a mark changes. */
static void
add_time(struct walk *walk, const struct segment *segment, int64_t since_ms, int64_t until_ms)
{
    struct period *period = &walk->period;
    struct record_state state = segment->state;
    int64_t held_since_ms = since_ms;
    if ((segment->serving & walk->reader.up) != 0) {
        walk->served_ms = until_ms;
        walk->reader.is_retired = false;
    } else if (walk->reader.subject->key.kind != RECORD_LINK) {
        state = evaluate_function(walk, segment, &held_since_ms);
    }
    /* An import that another link brings has returned too. */
    bool is_back =
        state.reason == RECORD_UP || (state.reason == RECORD_RETIRED && !walk->reader.is_retired);
    walk->is_absent = state.reason == RECORD_RETIRED ||
                      (walk->is_absent && state.reason != RECORD_UP && !state.is_gone);
    walk->has_crossed |= (segment->serving & walk->reader.held) != 0;
    state = walk->has_crossed && !walk->is_absent ? state : RECORD_STATE(RECORD_ABSENT, NONE);
    if (state.reason != period->state.reason && !(is_outage(state) && is_outage(period->state))) {
        period->has_returned = period->state.is_gone && is_back;
        end_period(walk, since_ms);
        *period = (struct period){ .since_ms = since_ms, .state = state };
        walk->stretch_ms = walk->longest_ms = walk->alone_ms = 0;
    }
    if (is_outage(state)) {
        if (state.is_gone && period->pruned_ms == 0) {
            period->pruned_ms = since_ms;
            period->held_ms = since_ms - held_since_ms;
        }
        walk->alone_ms += is_outage(segment->state) ? 0 : until_ms - since_ms;
        period->is_of_link = (period->is_of_link || is_outage(segment->state)) &&
                             walk->alone_ms < WITH_LINK_MS && may_follow_link(state);
        extend_outage(walk, state, until_ms - since_ms);
    }
}

/* The segment that has this time. The first one begins at 0. */
static size_t
find_segment(const struct segment *segments, size_t count, int64_t at_ms)
{
    size_t low = 0;
    while (low + 1 < count) {
        size_t middle = low + (count - low) / 2;
        if (segments[middle].at_ms <= at_ms) {
            low = middle;
        } else {
            count = middle;
        }
    }
    return low;
}

void
timeline_walk(struct record *record, const struct record_subject *subject, struct window window,
    timeline_visit *visit, void *owner)
{
    if (record->segments_of != subject->link) {
        build_segments(record, subject->link);
    }
    if (record->segments_of == NULL || subject->mark_count == 0) {
        return;
    }
    const struct segment *segments = (const void *)record->segments.data;
    size_t count = record->segments.size / sizeof(*segments);
    int64_t at_ms =
        later_ms(later_ms(subject->floor_ms, record->floor_ms), subject->marks[0].at_ms);
    struct walk walk = { .reader.subject = subject,
        .window = window,
        .visit = visit,
        .owner = owner,
        .period.state.reason = RECORD_ABSENT };
    size_t index = find_segment(segments, count, at_ms);
    while (at_ms <= record->now_ms && (at_ms < window.until_ms || is_outage(walk.period.state))) {
        if (at_ms >= walk.reader.next_ms) {
            read_marks(&walk.reader, at_ms);
            /* Before the window, only the time since the subject was last served matters. */
            size_t last = find_segment(segments, count,
                earlier_ms(earlier_ms(window.since_ms, record->now_ms), walk.reader.next_ms) - 1);
            while (last > index && (segments[last].serving & walk.reader.up) == 0) {
                last--;
            }
            index = last > index ? last : index;
            at_ms = later_ms(at_ms, segments[index].at_ms);
        }
        int64_t end_ms = index + 1 < count ? segments[index + 1].at_ms : INT64_MAX;
        int64_t next_ms = earlier_ms(end_ms, walk.reader.next_ms);
        add_time(&walk, &segments[index], at_ms, earlier_ms(next_ms, record->now_ms));
        index += next_ms == end_ms;
        at_ms = next_ms;
    }
    walk.period.is_open = at_ms > record->now_ms;
    end_period(&walk, earlier_ms(at_ms, record->now_ms));
}

/* ---- Results ---- */

static void
keep_period(void *last, const struct period *period)
{
    *(struct period *)last = *period;
}

bool
timeline_find_outage(
    struct record *record, const struct record_subject *subject, struct period *outage)
{
    *outage = (struct period){ .is_open = false };
    if (subject != NULL) {
        timeline_walk(
            record, subject, (struct window){ record->now_ms, INT64_MAX }, keep_period, outage);
    }
    return outage->is_open && is_outage(outage->state);
}

struct summing {
    struct window window;
    struct timeline_sums sums;
};

static void
add_period(void *owner, const struct period *period)
{
    struct summing *summing = owner;
    struct timeline_sums *sums = &summing->sums;
    int64_t length_ms = window_overlap_ms(summing->window, period);
    sums->recorded_ms += length_ms;
    sums->returns += period->has_returned && window_has(summing->window, period->until_ms);
    if (!window_has_outage(summing->window, period)) {
        return;
    }
    sums->down_ms += length_ms;
    sums->outages++;
    if (!period->is_of_link) {
        int64_t at_ms = later_ms(period->since_ms, summing->window.since_ms);
        sums->own =
            (struct window){ sums->own_outages == 0 ? at_ms : sums->own.since_ms, at_ms + 1 };
        sums->own_outages++;
    }
    sums->flaps += period->state.reason == PRUNE_LINK_DOWN;
    sums->stalls += period->state.reason == RECORD_STALLED;
    if (period->state.is_gone && window_has(summing->window, period->pruned_ms)) {
        sums->prunes[period->state.reason]++;
    }
}

/* `has_carried`: no earlier fold has counted the outage that goes on at its start. */
static void
add_fold(struct timeline_sums *sums, const struct record_fold *fold, bool has_carried)
{
    sums->recorded_ms += fold->recorded_ms;
    sums->down_ms += fold->down_ms;
    sums->folded_outages += fold->outages + has_carried;
    sums->folded_own_outages +=
        fold->own_outages + (has_carried && fold->carried == FOLD_CARRIES_OWN);
    sums->flaps += fold->flaps + (has_carried && fold->carried_reason == PRUNE_LINK_DOWN);
    sums->stalls += fold->stalls + (has_carried && fold->carried_reason == RECORD_STALLED);
    sums->returns += fold->returns;
    for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
        sums->prunes[i] += fold->prunes[i];
    }
}

struct timeline_sums
timeline_sum(struct record *record, const struct record_subject *subject, struct window window)
{
    struct summing summing = { .window = window, .sums.gap = subject->lost };
    struct timeline_sums *sums = &summing.sums;
    timeline_walk(record, subject, window, add_period, &summing);
    for (uint32_t i = 0; i < subject->fold_count; i++) {
        const struct record_fold *fold = &subject->folds[i];
        if (window_includes(window, fold->time)) {
            add_fold(sums, fold,
                fold->carried != FOLD_CARRIES_NONE && fold->time.since_ms == window.since_ms);
        } else if (fold->time.since_ms < window.until_ms && fold->time.until_ms > window.since_ms) {
            sums->gap = window_join(sums->gap, fold->time);
        }
    }
    sums->outages += sums->folded_outages;
    sums->own_outages += sums->folded_own_outages;
    return summing.sums;
}
