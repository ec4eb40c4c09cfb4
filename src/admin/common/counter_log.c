/* SPDX-License-Identifier: Apache-2.0 */
/* counter_log.c - see counter_log.h. */
#include "admin/common/counter_log.h"

void
counter_log_begin_round(struct counter_log *log)
{
    log->next = json_object();
}

void
counter_log_end_round(struct counter_log *log)
{
    json_decref(log->last);
    *log = (struct counter_log){ .last = log->next };
}

void
counter_log_destroy(struct counter_log *log)
{
    json_decref(log->last);
    json_decref(log->next);
}

static uint64_t
number_at(const json_t *note, size_t index)
{
    return (uint64_t)json_integer_value(json_array_get(note, index));
}

struct counter_growth
counter_log_read(const struct counter_log *log, const char *key, uint64_t count, uint64_t quiet_ns,
    struct instant now)
{
    if (count == 0) {
        return (struct counter_growth){ .age_ns = UINT64_MAX };
    }
    const json_t *note = json_object_get(log->last, key);
    uint64_t noted = number_at(note, 0);
    struct instant changed_at = { number_at(note, 1) };
    uint64_t before_burst = number_at(note, 2);
    if (count < noted) {
        before_burst = 0; /* another link has taken the name */
    } else if (count > noted && instant_between(changed_at, now) >= quiet_ns) {
        before_burst = noted;
    }
    changed_at = count == noted ? changed_at : now;
    if (log->next != NULL) {
        /* Without memory for the note, the next round takes the counter for one that has just grown. */
        (void)json_object_set_new_nocheck(log->next, key,
            json_pack(
                "[I,I,I]", (json_int_t)count, (json_int_t)changed_at.ns, (json_int_t)before_burst));
    }
    return (struct counter_growth){ instant_between(changed_at, now), count - before_burst };
}
