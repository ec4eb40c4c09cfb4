/* SPDX-License-Identifier: Apache-2.0 */
/* child_reading.h - whether a program waits for input, found out without sending it any. */
#ifndef HOST_LOOP_CHILD_READING_H
#define HOST_LOOP_CHILD_READING_H

#include <sys/types.h>

enum child_reading {
    CHILD_IS_BUSY = 0,
    CHILD_IS_READING,
    CHILD_IS_HIDDEN, /* /proc does not show all of its threads, as those of another user */
};

/*
 * Whether a thread of this process or of a descendant waits for the pipe that we have as
 * `descriptor`: in read, select, poll or epoll.
 */
enum child_reading child_check_reading(pid_t pid, int descriptor);

#endif
