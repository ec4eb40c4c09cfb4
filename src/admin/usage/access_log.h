/* SPDX-License-Identifier: Apache-2.0 */
/* access_log.h - the file with one line for each call (docs/reference/usage.md). */
#ifndef ADMIN_USAGE_ACCESS_LOG_H
#define ADMIN_USAGE_ACCESS_LOG_H

#include "admin/usage/usage.h"
#include "base/prng.h"
#include "host/loop/log_sink.h"
#include "state/line_file.h"

struct access_log {
    const struct admin_bridge *admin;
    char *path; /* NULL: it is off */
    struct line_file
        *file; /* stays once it exists; NULL: it was never on, or there was no memory */
    uint32_t sample;
    bool errors_only;
    struct prng prng;
    struct buf line;
    int64_t time_ms; /* of `time` */
    struct log_sink_time time;
};

void access_log_init(struct access_log *log, const struct admin_bridge *admin, struct mem *mem);
void access_log_destroy(struct access_log *log);
void access_log_follow(struct access_log *log, const struct config_access_log *config);

/* While it is on. `row` is the one that counted the call, or NULL. */
void access_log_write(struct access_log *log, const struct call_record *call,
    const struct usage_row *row, struct now now);

struct line_file_status access_log_status(const struct access_log *log);

#endif
