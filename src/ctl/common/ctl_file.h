/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_file.h - whole files that mpregctl reads and writes. */
#ifndef CTL_CTL_FILE_H
#define CTL_CTL_FILE_H

#include <sys/types.h>

#include "base/buf.h"

/* Append all of a file. false: errno says why; EFBIG: it does not fit. */
MUST_CHECK bool ctl_file_read(const char *path, struct buf *into);

/*
 * Write a file aside and put it into place, so that nobody ever reads half of it. `replace`: also when there is one already.
 * false: errno says why; EEXIST: there is one.
 */
MUST_CHECK bool ctl_file_write(const char *path, struct span text, mode_t mode, bool replace);

#endif
