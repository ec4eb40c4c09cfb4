/* SPDX-License-Identifier: Apache-2.0 */
/* state_batch.h - statements with copies of their parameters, collected on one thread and run on another. */
#ifndef STATE_STATE_BATCH_H
#define STATE_STATE_BATCH_H

#include "base/buf.h"
#include "base/list.h"
#include "state/state_sql.h"

#define STATE_VALUES_MAX 12

enum state_type {
    STATE_TYPE_NUMBER = 0,
    STATE_TYPE_TEXT,
    STATE_TYPE_BLOB,
};

struct state_value {
    enum state_type type;
    int64_t number;
    struct span bytes;
};

#define STATE_NUMBER(number_) ((struct state_value){ .number = (int64_t)(number_) })
#define STATE_SPAN(span_)     ((struct state_value){ .type = STATE_TYPE_TEXT, .bytes = (span_) })
#define STATE_TEXT(text_)     STATE_SPAN(span_from_text(text_))
#define STATE_BLOB(span_)     ((struct state_value){ .type = STATE_TYPE_BLOB, .bytes = (span_) })

struct state_batch {
    struct list link;
    struct mem mem;
    struct buf bytes; /* overflowed: the batch is incomplete, and is not run */
};

/* NULL: no memory. */
MUST_CHECK struct state_batch *state_batch_create(void);
void state_batch_free(struct state_batch *batch);

void state_batch_add(struct state_batch *batch, enum state_statement statement,
    const struct state_value *values, size_t count);

#define STATE_ADD(batch_, statement_, ...)                                                         \
    do {                                                                                           \
        const struct state_value values_[] = { __VA_ARGS__ };                                      \
        state_batch_add((batch_), (statement_), values_, COUNT_OF(values_));                       \
    } while (0)

struct state_command {
    enum state_statement statement;
    int count;
    struct state_value values[STATE_VALUES_MAX]; /* they borrow from the batch */
};

/* Iterate: *offset starts as 0. false: there is no more. */
bool state_batch_next(
    const struct state_batch *batch, size_t *offset, struct state_command *command);

#endif
