/* SPDX-License-Identifier: Apache-2.0 */
/* child_reading.h - whether a program waits for input, found out without sending it any. */
#ifndef HOST_LOOP_CHILD_READING_H
#define HOST_LOOP_CHILD_READING_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * Whether a thread of this process or of a descendant is blocked in a read of the pipe that we
 * have as `descriptor`. Also false where /proc does not show that.
 */
bool child_is_reading(pid_t pid, int descriptor);

#endif
