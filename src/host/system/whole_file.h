/* SPDX-License-Identifier: Apache-2.0 */
/* whole_file.h - reading and writing whole files. */
#ifndef HOST_SYSTEM_WHOLE_FILE_H
#define HOST_SYSTEM_WHOLE_FILE_H

#include <sys/types.h>

#include "base/buf.h"

/* Append all of a file. false: errno says why; EFBIG: `into` is full. */
MUST_CHECK bool whole_file_read(const char *path, struct buf *into);
MUST_CHECK bool whole_file_read_from(int descriptor, struct buf *into);

/* The same for a file that is read again and again. A named pipe that has not ended after half a second fails with ESPIPE. */
MUST_CHECK bool whole_file_read_watched(const char *path, struct buf *into);

/* As strerror(), for the errno of whole_file_read_watched(). */
const char *whole_file_error_text(int error);

/* Whether `path`, which may be NULL, leads to a pipe. A library that opens one can wait for good. */
bool whole_file_is_pipe(const char *path);

/* Whether both paths lead to one existing file. Either may be NULL. */
bool whole_file_is_same(const char *a, const char *b);

/* Write all of `text`, and wait until it is on the disk. false: errno says why. */
MUST_CHECK bool whole_file_write_to(int descriptor, struct span text);

/*
 * Write a file aside and put it into place, so that nobody ever reads half of it. `replace`: also when there is one already.
 * false: errno says why; EEXIST: there is one.
 */
MUST_CHECK bool whole_file_write(const char *path, struct span text, mode_t mode, bool replace);

/*
 * Make the folder of `path` the working directory of the process, and return the file's name there. Reads and writes of that name
 * then stay in this folder, also if the owner of a parent folder renames it. NULL: errno says why.
 */
MUST_CHECK const char *whole_file_enter_folder(const char *path);

#endif
