/* SPDX-License-Identifier: Apache-2.0 */
/*
 * counter_log.h - when counters last grew. Each round of the findings notes the counters that it reads, and forgets the others.
 */
#ifndef ADMIN_COMMON_COUNTER_LOG_H
#define ADMIN_COMMON_COUNTER_LOG_H

#include "admin/common/round_notes.h"
#include "base/instant.h"

struct counter_log {
    struct round_notes notes;
    struct counter_log
        *writable; /* itself during a round, which notes through const views; else NULL */
};

struct counter_growth {
    uint64_t age_ns; /* since the counter last changed; UINT64_MAX if it is 0 */
    uint64_t burst;  /* its growth since it last stood still for the quiet time */
};

void counter_log_begin_round(struct counter_log *log);
void counter_log_end_round(struct counter_log *log);
void counter_log_destroy(struct counter_log *log);

/* During a round, this also notes the counter. */
struct counter_growth counter_log_read(const struct counter_log *log, const char *name,
    struct span subject, uint64_t count, uint64_t quiet_ns, struct instant now);

#endif
