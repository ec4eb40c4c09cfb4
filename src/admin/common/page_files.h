/* SPDX-License-Identifier: Apache-2.0 */
/* page_files.h - the files of src/admin/page and the pages of the manual, which the build puts into the program (cmake/embed.cmake). */
#ifndef ADMIN_PAGE_FILES_H
#define ADMIN_PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *name;
    const unsigned char *data;
    size_t size;
};

extern const struct page_file page_files[];
extern const size_t page_file_count;

#endif
