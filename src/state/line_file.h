/* SPDX-License-Identifier: Apache-2.0 */
/*
 * line_file.h - appends lines to a file on a thread of its own. Lines that the disk does not take in time are dropped and
 * counted. When the path leads to another file or to none, as after logrotate, it is opened again.
 */
#ifndef STATE_LINE_FILE_H
#define STATE_LINE_FILE_H

#include "base/reason.h"

struct line_file;

/* NULL: no memory or thread. */
MUST_CHECK struct line_file *line_file_create(const char *path);

/* Waits some seconds for what is not written yet. NULL is allowed. */
void line_file_free(struct line_file *file);

void line_file_move(struct line_file *file, const char *path);

/* A line with its end. An empty one stands for a line that could not be composed, and counts as dropped. */
void line_file_put(struct line_file *file, struct span line);

struct line_file_status {
    uint64_t written;
    uint64_t dropped;
    struct reason fault;  /* empty: the disk works */
    bool has_lost_opener; /* the fault is that the child of log_opener.h has ended */
};
struct line_file_status line_file_status(struct line_file *file);

#endif
