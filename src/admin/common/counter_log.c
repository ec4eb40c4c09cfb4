/* SPDX-License-Identifier: Apache-2.0 */
/* counter_log.c - see counter_log.h. */
#include "admin/common/counter_log.h"

struct counter_notes {
    uint64_t count;
    uint64_t before_burst;
    struct instant changed_at;
};

void
counter_log_begin_round(struct counter_log *log)
{
    log->writable = log;
}

void
counter_log_end_round(struct counter_log *log)
{
    round_notes_end_round(&log->notes);
    log->writable = NULL;
}

void
counter_log_destroy(struct counter_log *log)
{
    round_notes_destroy(&log->notes);
}

struct counter_growth
counter_log_read(const struct counter_log *log, const char *name, struct span subject,
    uint64_t count, uint64_t quiet_ns, struct instant now)
{
    if (count == 0) {
        return (struct counter_growth){ .age_ns = UINT64_MAX };
    }
    struct counter_notes noted =
        *NOTED_LAST(log, counter_notes, subject, .detail = span_from_text(name));
    if (count < noted.count) {
        noted.before_burst = 0; /* another link has taken the name */
    } else if (count > noted.count && instant_between(noted.changed_at, now) >= quiet_ns) {
        noted.before_burst = noted.count;
    }
    noted.changed_at = count == noted.count ? noted.changed_at : now;
    noted.count = count;
    if (log->writable != NULL) {
        *NOTE(log->writable, counter_notes, subject, .detail = span_from_text(name)) = noted;
    }
    return (struct counter_growth){ instant_between(noted.changed_at, now),
        count - noted.before_burst };
}
