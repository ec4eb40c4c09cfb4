/* SPDX-License-Identifier: Apache-2.0 */
/* worker_program.h - an exec worker as the configuration describes it. */
#ifndef HOST_LOOP_WORKER_PROGRAM_H
#define HOST_LOOP_WORKER_PROGRAM_H

#include <stdint.h>

#define WORKER_PROCESSES_MAX   64u
#define WORKER_CONCURRENCY_MAX 65536u
#define WORKER_NAME_SIZE       96u

struct worker_program {
    char name[WORKER_NAME_SIZE];  /* unique in its configuration; arguments may be secret */
    const char *const *arguments; /* NULL-terminated */
    const char *directory;
    uint32_t process_count;
    uint32_t concurrency; /* open calls of a process; 0: no limit */
    uint64_t stamp;       /* program_stamp() when the configuration was read */
};

#endif
