/* SPDX-License-Identifier: Apache-2.0 */
/* state_batch.c - a command is its statement and count; a value is its type, a number or size, and its bytes. */
#include "state/state_batch.h"

#include <stdlib.h>

#define BATCH_SIZE_MAX ((size_t)256 * 1024 * 1024)

struct state_batch *
state_batch_create(void)
{
    struct state_batch *batch = malloc(sizeof(*batch));
    if (batch != NULL) {
        list_init(&batch->link);
        mem_init(&batch->mem, SIZE_MAX);
        buf_init(&batch->bytes, &batch->mem, BATCH_SIZE_MAX);
    }
    return batch;
}

void
state_batch_free(struct state_batch *batch)
{
    if (batch != NULL) {
        buf_destroy(&batch->bytes);
        free(batch);
    }
}

void
state_batch_add(struct state_batch *batch, enum state_statement statement,
    const struct state_value *values, size_t count)
{
    CHECK(count <= STATE_VALUES_MAX);
    buf_add_u8(&batch->bytes, (uint8_t)statement);
    buf_add_u8(&batch->bytes, (uint8_t)count);
    for (size_t i = 0; i < count; i++) {
        const struct state_value *value = &values[i];
        int64_t number =
            value->type == STATE_TYPE_NUMBER ? value->number : (int64_t)value->bytes.size;
        buf_add_u8(&batch->bytes, (uint8_t)value->type);
        buf_add(&batch->bytes, span_from(&number, sizeof(number)));
        buf_add(&batch->bytes, value->bytes);
    }
}

static struct span
take(const struct state_batch *batch, size_t *offset, size_t size)
{
    CHECK(size <= batch->bytes.size - *offset);
    *offset += size;
    return span_from(&batch->bytes.data[*offset - size], size);
}

bool
state_batch_next(const struct state_batch *batch, size_t *offset, struct state_command *command)
{
    if (*offset == batch->bytes.size) {
        return false;
    }
    command->statement = take(batch, offset, 1).data[0];
    command->count = take(batch, offset, 1).data[0];
    for (int i = 0; i < command->count; i++) {
        struct state_value *value = &command->values[i];
        value->type = take(batch, offset, 1).data[0];
        memcpy(&value->number, take(batch, offset, sizeof(int64_t)).data, sizeof(int64_t));
        value->bytes =
            take(batch, offset, value->type == STATE_TYPE_NUMBER ? 0 : (size_t)value->number);
    }
    return true;
}
