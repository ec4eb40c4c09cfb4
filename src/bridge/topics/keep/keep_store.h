/* SPDX-License-Identifier: Apache-2.0 */
/* keep_store.h - the life of a kept stream on disk: the tasks that save and load its blocks. keep_view.h has the host's part. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_STORE_H
#define BRIDGE_TOPICS_KEEP_KEEP_STORE_H

#include "bridge/topics/keep/keep_books.h"

/* A stream without a link or records. NULL: no memory. */
MUST_CHECK struct kept_stream *keep_store_create(
    struct bridge *bridge, uint64_t key, uint64_t id, struct span rule_id);

/* NULL: no stream has this key. */
struct kept_stream *keep_store_find(const struct bridge *bridge, uint64_t key);

void keep_store_free(struct bridge *bridge, struct kept_stream *stream);

/* A record was appended to a tail of `tail_size` bytes: have it saved, and bound the memory of what is not saved yet. */
void keep_store_note_append(struct bridge *bridge, struct kept_stream *stream, size_t tail_size);

/* Once a second: a reader that has waited too long for the disk continues after the stored part. */
void keep_store_review(struct bridge *bridge, struct kept_stream *stream);

/* The bytes that all windows may have together, and likewise all tails. */
size_t keep_store_memory_max(const struct bridge *bridge);

#endif
