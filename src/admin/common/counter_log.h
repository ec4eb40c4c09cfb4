/* SPDX-License-Identifier: Apache-2.0 */
/*
 * counter_log.h - when counters last grew. Each round of the findings notes the counters that it reads, and forgets the others.
 */
#ifndef ADMIN_COMMON_COUNTER_LOG_H
#define ADMIN_COMMON_COUNTER_LOG_H

#include <jansson.h>

#include "base/instant.h"

struct counter_log {
    json_t *last; /* {key: [count, time of its last change, count before its burst]} */
    json_t *next; /* the same of the open round; NULL between rounds */
};

struct counter_growth {
    uint64_t age_ns; /* since the counter last changed; UINT64_MAX if it is 0 */
    uint64_t burst;  /* its growth since it last stood still for the quiet time */
};

void counter_log_begin_round(struct counter_log *log);
void counter_log_end_round(struct counter_log *log);
void counter_log_destroy(struct counter_log *log);

/* During a round, this also notes the counter. */
struct counter_growth counter_log_read(const struct counter_log *log, const char *key,
    uint64_t count, uint64_t quiet_ns, struct instant now);

#endif
