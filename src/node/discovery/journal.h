/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h - the last things of one kind that happened, each as the JSON object that is told of it. */
#ifndef NODE_JOURNAL_H
#define NODE_JOURNAL_H

#include "base/list.h"
#include "base/mem.h"
#include "base/span.h"

/* As many as the reference keeps, and at most so many bytes of them. */
#define JOURNAL_COUNT_MAX 500u
#define JOURNAL_SIZE_MAX  ((size_t)1024 * 1024)

struct journal {
    struct mem *mem;
    struct list entries; /* the oldest first */
    uint32_t count;
    size_t size;
};

void journal_init(struct journal *journal, struct mem *mem);
void journal_destroy(struct journal *journal);

/* The oldest make room. One that is too large for all of it, or for the memory left, is not kept. */
void journal_add(struct journal *journal, struct span json);

struct json_writer;

/* An array of the last `limit`. */
void journal_write(const struct journal *journal, uint64_t limit, struct json_writer *writer);

#endif
