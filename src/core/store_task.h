/* SPDX-License-Identifier: Apache-2.0 */
/*
 * store_task.h - what the bridge's engine asks of a disk, and the answer (docs/internals/keep.md).
 *
 * A store has one file for each key. A file has a *summary* and *blocks*, which are opaque to the store. The engine has one task
 * under way at a time, and does not touch it meanwhile, so another thread may read it.
 */
#ifndef CORE_STORE_TASK_H
#define CORE_STORE_TASK_H

#include "base/reason.h"
#include "base/span.h"

/* The most blocks that one task writes, and that it reads. */
#define STORE_BLOCKS_MAX 1024u

/* The key of the file that all backlogs share for their newest records. */
#define STORE_JOURNAL_KEY UINT64_C(0)

struct store_block {
    uint64_t end; /* its key in the file: the number after its last record */
    struct span bytes;
};

/* The store does these in order, and does nothing after a failed erasure. It reads also after a failed write. */
struct store_task {
    uint64_t key;
    bool erases; /* remove the file */
    bool
        sets_aside; /* with `erases`: keep it under another name, since the engine has not read it */
    /* Unless the summary is empty: write it and the blocks, durably and as a whole. Delete the blocks with end <= first. */
    struct span summary;
    const struct store_block *blocks;
    uint32_t block_count;
    uint64_t first;
    /* Read the first intact blocks with read_from < end <= read_until, until they have read_size bytes. */
    uint64_t read_from;
    uint64_t read_until;
    size_t read_size;
};

struct store_result {
    bool is_erased;
    bool is_written;
    bool has_garbage; /* deleting is done in parts, and the next summary continues it */
    bool is_read;     /* without blocks: none in the range is intact */
    const struct store_block *blocks;
    uint32_t block_count;
    uint64_t took_ns;    /* for its writing and reading */
    struct reason fault; /* empty: all has worked */
};

#endif
