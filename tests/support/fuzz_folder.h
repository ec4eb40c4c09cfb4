/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_folder.h - a temporary folder for fuzz targets whose subject reads files. It is removed when the process exits. */
#ifndef TESTS_SUPPORT_FUZZ_FOLDER_H
#define TESTS_SUPPORT_FUZZ_FOLDER_H

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/reason.h"
#include "base/span.h"

static struct reason fuzz_folder_path;

static inline int
fuzz_folder_remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    return place->level == 0 ? 0 : remove(path);
}

static inline void
fuzz_folder_clear(void)
{
    CHECK(nftw(fuzz_folder_path.text, fuzz_folder_remove_entry, 4, FTW_DEPTH | FTW_PHYS) == 0);
}

static inline void
fuzz_folder_remove(void)
{
    fuzz_folder_clear();
    (void)rmdir(fuzz_folder_path.text);
}

/* The folder is in memory if possible, since the subjects call fsync(). */
static inline const char *
fuzz_folder(void)
{
    if (fuzz_folder_path.text[0] == '\0') {
        reason_set(&fuzz_folder_path, "%s/mpreg-fuzz-XXXXXX",
            access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
        CHECK(mkdtemp(fuzz_folder_path.text) != NULL && atexit(fuzz_folder_remove) == 0);
    }
    return fuzz_folder_path.text;
}

/* Returns the file's path. */
static inline struct reason
fuzz_folder_write(const char *name, struct span bytes)
{
    struct reason path;
    reason_set(&path, "%s/%s", fuzz_folder(), name);
    FILE *file = fopen(path.text, "we");
    CHECK(file != NULL);
    CHECK(bytes.size == 0 || fwrite(bytes.data, bytes.size, 1, file) == 1);
    CHECK(fclose(file) == 0);
    return path;
}

#endif
