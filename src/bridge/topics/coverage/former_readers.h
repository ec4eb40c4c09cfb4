/* SPDX-License-Identifier: Apache-2.0 */
/*
 * former_readers.h - the patterns that have had a reader of kept topics (docs/internals/keep.md).
 *
 * A publication without a reader holds up the later ones of its stream. That is worth a wait if its
 * reader only restarts, but not if nobody has ever read the topic. An exporter knows the partner's
 * patterns only as entries of a filter, so both sides store them in that form.
 */
#ifndef BRIDGE_TOPICS_COVERAGE_FORMER_READERS_H
#define BRIDGE_TOPICS_COVERAGE_FORMER_READERS_H

#include "bridge/protocol/link_codec.h"
#include "core/limits.h"

/* A full table forgets the pattern that was read longest ago. */
#define FORMER_READERS_MAX (2 * LINK_INTEREST_COUNT_MAX)

/* A zeroed table is empty. */
struct former_readers {
    struct former_reader *items; /* in the order of their last addition */
    uint32_t count;
    uint32_t capacity;
};

/* A kept publication whose topic has no reader now. */
struct unread_publication {
    struct span topic;
    uint64_t age_ns;
    uint64_t age_max_ns; /* keep.for */
    bool holds_others;   /* the wait is limited only from then on */
};

enum reader_absence {
    READER_UNKNOWN = 0, /* the topic has had none, or its wait began more than keep.for ago */
    READER_OVERDUE,     /* the publication is skipped, and counts as lost */
    READER_AWAITED,
};

void former_readers_destroy(struct former_readers *readers, struct mem *mem);

/* Each entry of the filter has a reader until now, and gets a new wait. */
void former_readers_add_filter(struct former_readers *readers, struct mem *mem, struct span filter);
void former_readers_add_pattern(
    struct former_readers *readers, struct mem *mem, struct span pattern);

/* Append the entries whose wait has not run out, as a filter. */
void former_readers_encode(
    const struct former_readers *readers, struct instant now, struct buf *filter);

/* Whether the publication waits. The first one that holds up others begins its pattern's wait. */
enum reader_absence former_readers_await(
    struct former_readers *readers, const struct unread_publication *unread, struct instant now);

/* The topic has a reader. true: it was awaited, and further ones still have SUBSCRIBERS_WAIT_NS. */
bool former_readers_await_further(
    struct former_readers *readers, struct span topic, struct instant now);

#endif
