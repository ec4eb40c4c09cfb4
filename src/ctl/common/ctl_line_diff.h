/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_line_diff.h - the difference between two texts, in the unified format that `patch` reads. */
#ifndef CTL_COMMON_CTL_LINE_DIFF_H
#define CTL_COMMON_CTL_LINE_DIFF_H

#include "base/buf.h"

/* Append the hunks, without the two lines that name the files. The time grows with the square of the longest changed run. */
void ctl_line_diff(struct span before, struct span after, struct buf *out);

#endif
