/* SPDX-License-Identifier: Apache-2.0 */
/* worker_message.h - reads and writes the JSON lines of exec workers. Private to the files worker*.c. */
#ifndef HOST_LOOP_WORKER_MESSAGE_H
#define HOST_LOOP_WORKER_MESSAGE_H

#include "base/buf.h"
#include "core/json/json_scan.h"
#include "host/loop/worker.h"

struct worker_reader {
    struct json_tape tape;
    struct arena arena;
};

enum worker_message_kind {
    WORKER_MESSAGE_OTHER = 0,
    WORKER_MESSAGE_ANSWER,
    WORKER_MESSAGE_EMPTY_ANSWER, /* without result and error, which means null */
    WORKER_MESSAGE_ECHO,         /* of a request */
};

/* For an answer, *result is set. It borrows from the line and from the reader's arena. */
enum worker_message_kind worker_message_read_answer(
    struct worker_reader *reader, struct span line, struct worker_result *result);

/* What a process has told of itself so far. */
struct worker_told {
    bool wants_cancellations;
    bool has_registered;
};

/* Whether the line is about the worker's functions or options. It may change *told. */
bool worker_message_read_said(
    struct worker_reader *reader, struct span line, struct worker_told *told);

/* Append the call, with its line end. */
void worker_message_write_call(struct buf *bytes, const struct worker_question *question);

#endif
