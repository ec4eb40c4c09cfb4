/* SPDX-License-Identifier: Apache-2.0 */
/* headers_file.h - a file with secret HTTP headers for a WebSocket request: one "Name: value" on each line. */
#ifndef HOST_SYSTEM_HEADERS_FILE_H
#define HOST_SYSTEM_HEADERS_FILE_H

#include "base/reason.h"

/* The limit of all headers together, as they are sent. */
#define HEADERS_FILE_SIZE_MAX ((size_t)8 * 1024)

/*
 * Read the headers into `lines`, each with CRLF. Empty lines, and those that begin with #, are skipped.
 * false: *reason says what is wrong, and quotes nothing of the file.
 */
MUST_CHECK bool headers_file_read(
    const char *path, char lines[static HEADERS_FILE_SIZE_MAX + 1], struct reason *reason);

#endif
